/* The keys of an endpoint in the cluster file. */
#ifndef SUPERVISOR_CONFIG_ENDPOINT_YAML_H
#define SUPERVISOR_CONFIG_ENDPOINT_YAML_H

#include "proto/settings/keys.h"

extern const struct key endpoint_settings_keys[];

/* Rewrite *text as 40 uppercase hexadecimal digits. Return false, with an error that names key, if it is no fingerprint. */
bool endpoint_read_fingerprint(const struct key_input *in, const char *key, struct span *text);

#endif
