/* The keys of an endpoint in the cluster file. */
#ifndef SUPERVISOR_CONFIG_ENDPOINT_YAML_H
#define SUPERVISOR_CONFIG_ENDPOINT_YAML_H

#include "proto/settings/keys.h"

extern const struct key endpoint_settings_keys[];

#endif
