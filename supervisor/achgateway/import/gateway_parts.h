/* What the files of the importer share: reading achgateway's YAML, and the parts of the output. Pure. */
#ifndef SUPERVISOR_ACHGATEWAY_IMPORT_GATEWAY_PARTS_H
#define SUPERVISOR_ACHGATEWAY_IMPORT_GATEWAY_PARTS_H

#include <jansson.h>

#include "proto/base/bytes.h"
#include "supervisor/config/yaml_tree.h"

/* --- gateway_read.c --- */

/* Return the value at a path of keys such as "PreUpload.GPG", which match in any case. NULL: it is absent or null. */
const struct yaml_node *gateway_get(const struct yaml_node *map, const char *path);
/* Return the scalar at this path, or an empty span. */
struct span gateway_text(const struct yaml_node *map, const char *path);
/* Return true if the value at this path is neither absent nor one of Go's zero values (empty, false, 0). */
bool gateway_is_set(const struct yaml_node *map, const char *path);
bool gateway_has_value(const struct yaml_node *n);
/* Return the number of items in a list, or 0 for NULL and for anything else. */
size_t gateway_count(const struct yaml_node *list);
/* Compare without regard to case. */
bool gateway_is_same(struct span a, struct span b);
/* Append head, then text and more as one quoted YAML string, then tail. */
void gateway_put(struct bytes *out, const char *head, struct span text, const char *more, const char *tail);

/* --- gateway_keys.c --- */

/* Append a row to keys for each key below root. For each setting that has no equivalent and needs a decision, append a
 * top-level key to placeholders, which 'shardgate apply' refuses. */
void gateway_keys(const struct yaml_node *root, json_t *keys, struct bytes *placeholders);

/* --- gateway_endpoints.c --- */

/* Return the upload agent of a shard, or NULL if it does not exist. */
const struct yaml_node *gateway_agent(const struct yaml_node *gateway, const struct yaml_node *shard);
/* Return true if the shard's files are meant to be encrypted. */
bool gateway_encrypts(const struct yaml_node *shard);
/* Append the quoted name of the shard's endpoint. */
void gateway_put_endpoint_name(struct bytes *out, const struct yaml_node *gateway,
                               const struct yaml_node *shard);
/* Append the section "endpoints". */
void gateway_put_endpoints(struct bytes *out, const struct yaml_node *gateway);

/* --- gateway_template.c --- */

/* Append the line "file_name" of a shard, or a placeholder if its Go template has no equivalent. */
void gateway_put_file_name(struct bytes *out, const struct yaml_node *shard);

#endif
