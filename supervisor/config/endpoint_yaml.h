/* One endpoint of the cluster configuration. For cluster_yaml.c and cluster_print.c only. */
#ifndef SUPERVISOR_CONFIG_ENDPOINT_YAML_H
#define SUPERVISOR_CONFIG_ENDPOINT_YAML_H

#include "proto/settings/settings.h"
#include "supervisor/config/yaml_tree.h"

/* With defaults, and the keys of its kind only. */
bool endpoint_yaml_read(struct yaml_reader *r, const struct yaml_pair *pair, struct endpoint_settings *out);

/* The keys below the endpoint's name, such that reading them gives the same; appended to out. */
void endpoint_yaml_print(const struct endpoint_settings *e, struct bytes *out);

/* What an endpoint may say of the way to its server, and the mode of files that any may
 * have (endpoint_way.c). */
bool endpoint_way_read(struct yaml_reader *r, const struct yaml_node *endpoint, struct sftp_settings *out);
void endpoint_way_print(const struct sftp_settings *s, struct bytes *out);
bool endpoint_mode_read(struct yaml_reader *r, const struct yaml_node *endpoint, uint32_t *out);
void endpoint_mode_print(uint32_t mode, struct bytes *out);

/* endpoint_gpg.c: the key gpg, which every kind may have. */
bool endpoint_gpg_read(struct yaml_reader *r, const struct yaml_node *endpoint, struct gpg_settings *out);
void endpoint_gpg_print(const struct gpg_settings *s, struct bytes *out);

/* endpoint_ftp.c: kinds ftp and ftps. Their keys, with those that every kind has. */
extern const char *const endpoint_ftp_keys[];
extern const char *const endpoint_ftps_keys[];
bool endpoint_ftp_read(struct yaml_reader *r, const struct yaml_node *n, enum endpoint_kind kind,
                       struct ftp_settings *out);
void endpoint_ftp_print(const struct ftp_settings *s, struct bytes *out);

/* Shared with cluster_print.c: a text as a double-quoted scalar, safe whatever stands in it; a
 * line "key: value" unless value is empty; a line with a list unless there is none. */
void yaml_print_text(struct bytes *out, struct span s);
void yaml_print_field(struct bytes *out, const char *indent, const char *key, struct span value);
void yaml_print_list(struct bytes *out, const char *key, const struct span *items, size_t count);

#endif
