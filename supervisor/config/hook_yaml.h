/* Programs of others in the cluster configuration: the sections hooks, and screening of a shard. */
#ifndef SUPERVISOR_CONFIG_HOOK_YAML_H
#define SUPERVISOR_CONFIG_HOOK_YAML_H

#include "proto/settings/settings.h"
#include "supervisor/config/yaml_tree.h"

/* The key hooks: names with what they want. */
bool hooks_yaml_read(struct yaml_reader *r, const struct yaml_node *root, struct cluster_settings *out);
void hooks_yaml_print(const struct cluster_settings *c, struct bytes *out);

/* The key screening of a shard; without it there is nothing to read. */
bool screening_yaml_read(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out);
void screening_yaml_print(const struct shard_settings *s, struct bytes *out);

#endif
