/* The keys of a shard and of a hook in the cluster file. */
#ifndef SUPERVISOR_CONFIG_SHARD_YAML_H
#define SUPERVISOR_CONFIG_SHARD_YAML_H

#include "supervisor/config/keys_yaml.h"

extern const struct key shard_settings_keys[], hook_settings_keys[];

/* Row functions for "sec: [PPD, CCD]", stored as one bit for each enum sec. The row's invalid refuses an empty list. */
bool secs_yaml_read(const struct key_input *in);
void secs_yaml_print(struct yaml_writer *w, const struct key *key, const void *object);

#endif
