/* What a configuration file says once for the whole cluster: four_eyes, retention, rdfi_directory. */
#ifndef SUPERVISOR_CONFIG_COMMON_YAML_H
#define SUPERVISOR_CONFIG_COMMON_YAML_H

#include "proto/settings/settings.h"
#include "supervisor/config/yaml_tree.h"

/* false: said why. */
bool common_yaml_read(struct yaml_reader *r, const struct yaml_node *root, struct cluster_settings *out);

#endif
