/* The streams of a shard in the cluster configuration. */
#ifndef SUPERVISOR_CONFIG_STREAM_YAML_H
#define SUPERVISOR_CONFIG_STREAM_YAML_H

#include "proto/settings/settings.h"
#include "supervisor/config/yaml_tree.h"

/* The key streams; without it there is nothing to read. */
bool streams_yaml_read(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out);
void streams_yaml_print(const struct shard_settings *s, struct bytes *out);

/* "sec: [PPD, CCD]" of an originator or a match, as a bit for each enum sec; 0: the key is not there. if_none: what
 * to do instead of writing an empty list. */
bool secs_yaml_read(struct yaml_reader *r, const struct yaml_node *n, const char *if_none, uint32_t *out);

#endif
