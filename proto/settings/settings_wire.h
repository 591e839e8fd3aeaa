/* What other encodings need of those in settings_wire.c. Private to proto/. */
#ifndef PROTO_SETTINGS_SETTINGS_WIRE_H
#define PROTO_SETTINGS_SETTINGS_WIRE_H

#include "proto/codec/wire.h"
#include "proto/settings/settings.h"

extern const struct wire_message hook_settings_message;

#endif
