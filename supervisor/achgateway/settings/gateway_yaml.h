/* The keys compat and achgateway of a node's file. For node_config.c only. */
#ifndef SUPERVISOR_ACHGATEWAY_SETTINGS_GATEWAY_YAML_H
#define SUPERVISOR_ACHGATEWAY_SETTINGS_GATEWAY_YAML_H

#include "supervisor/achgateway/settings/gateway.h"
#include "supervisor/config/yaml_tree.h"

/* has_http: the node has a port for it. */
bool gateway_yaml_read(struct yaml_reader *r, const struct yaml_node *root, bool has_http,
                       struct gateway_config *out);

#endif
