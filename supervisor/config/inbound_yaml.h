/* The key inbound of a shard in the cluster configuration: directories from which files are fetched. */
#ifndef SUPERVISOR_CONFIG_INBOUND_YAML_H
#define SUPERVISOR_CONFIG_INBOUND_YAML_H

#include "proto/settings/settings.h"
#include "supervisor/config/yaml_tree.h"

/* Without the key there is nothing to read. */
bool inbound_yaml_read(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out);
void inbound_yaml_print(const struct shard_settings *s, struct bytes *out);
/* The key ack_forms: how the bank writes what became of our files. */
bool ack_forms_yaml_read(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out);
void ack_forms_yaml_print(const struct shard_settings *s, struct bytes *out);

#endif
