/* The cluster configuration as YAML (apply -f, export). */
#ifndef SUPERVISOR_CONFIG_CLUSTER_YAML_H
#define SUPERVISOR_CONFIG_CLUSTER_YAML_H

#include "proto/settings/keys.h"
#include "proto/settings/settings.h"

/* The rows of cluster.def (proto/settings/keys.h). */
extern const struct key cluster_settings_keys[];

/* Defaults are filled in (line ends lf, max_lines, confirm hash, verify_window
 * 24h, windows on banking-days ...); names are not resolved and nothing is
 * judged beyond its own key. unknown_routing_number is 0 when not given.
 *
 * source names the text in messages ("cluster.yaml"). SG_INVALID: why is one
 * sentence with source and line, what is wrong, what to do; an unknown key names
 * the nearest known one. Everything lives in the arena. */
MUST_USE enum sg_err cluster_yaml_parse(struct span text, const char *source, struct arena *a,
                                        struct cluster_settings *out, char *why, size_t why_size);

/* The same form; parsing it gives the same settings. Appends to out. */
void cluster_yaml_print(const struct cluster_settings *c, struct bytes *out);

/* The lines of that form which only one of the two has, in their order: "- text: upper" of before,
 * "+ text: keep" of after; appended to out. For one object each: its time is the product of their lines. */
void cluster_yaml_compare(const struct cluster_settings *before, const struct cluster_settings *after,
                          struct bytes *out);

#endif
