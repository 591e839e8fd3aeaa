/* What the files that encode settings share. Private to proto/. */
#ifndef PROTO_SETTINGS_SETTINGS_WIRE_H
#define PROTO_SETTINGS_SETTINGS_WIRE_H

#include "proto/codec/wire.h"
#include "proto/settings/settings.h"

#define MINUTES_A_DAY 1440

/* Of an endpoint. */
extern const struct wire_message sftp_settings_message, ftp_settings_message, gpg_settings_message;
/* Of a shard. */
extern const struct wire_message window_settings_message, exposure_settings_message, hold_rule_message,
    stream_settings_message, screening_settings_message, inbound_settings_message, ack_form_message;
/* Of a cluster. */
extern const struct wire_message hook_settings_message;

/* Without control characters. */
bool settings_is_text(struct span s);

#endif
