/* Parts of a shard in the cluster configuration. */
#ifndef SUPERVISOR_CONFIG_LIMITS_YAML_H
#define SUPERVISOR_CONFIG_LIMITS_YAML_H

#include "proto/settings/settings.h"
#include "supervisor/config/yaml_tree.h"

/* The key exposure of a shard; without it there is nothing to read. */
bool exposure_yaml_read(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out);
void exposure_yaml_print(const struct shard_settings *s, struct bytes *out);
/* The same of the key hold_when. */
bool hold_when_yaml_read(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out);
void hold_when_yaml_print(const struct shard_settings *s, struct bytes *out);

/* The same of the key return_rates. */
bool return_rates_yaml_read(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out);
void return_rates_yaml_print(const struct shard_settings *s, struct bytes *out);

/* The key limits; without it the defaults. */
bool limits_yaml_read(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out);

#endif
