/* One calendar of the cluster configuration. For cluster_yaml.c and cluster_print.c only. */
#ifndef SUPERVISOR_CONFIG_CALENDAR_YAML_H
#define SUPERVISOR_CONFIG_CALENDAR_YAML_H

#include "proto/settings/settings.h"
#include "supervisor/config/yaml_tree.h"

bool calendar_yaml_read(struct yaml_reader *r, const struct yaml_pair *pair, struct calendar_settings *out);
/* The keys below the calendar's name, such that reading them gives the same; appended to out. */
void calendar_yaml_print(const struct calendar_settings *c, struct bytes *out);

#endif
