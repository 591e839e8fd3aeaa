/* The functions that the calendar's rows in cluster.def name. */
#ifndef SUPERVISOR_CONFIG_CALENDAR_YAML_H
#define SUPERVISOR_CONFIG_CALENDAR_YAML_H

#include "supervisor/config/keys_yaml.h"

/* Must run first, even if the key is absent: it allocates the closed days, to which exceptions add. */
bool calendar_yaml_read_extra(const struct key_input *in);
bool calendar_yaml_read_exceptions(const struct key_input *in);
void calendar_yaml_print_extra(struct yaml_writer *w, const struct key *key, const void *object);
void calendar_yaml_print_exceptions(struct yaml_writer *w, const struct key *key, const void *object);

#endif
