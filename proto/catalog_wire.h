/* Tables of catalog.c that others build on. Private to proto/. */
#ifndef PROTO_CATALOG_WIRE_H
#define PROTO_CATALOG_WIRE_H

#include "proto/codec/wire.h"

extern const struct wire_message catalog_change_message; /* struct catalog_change */

#endif
