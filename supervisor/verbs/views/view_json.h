/* An object of JSON, written once: as a tree for who goes on working with it, or as text for who only sends it, which
 * takes a tenth of the time. */
#ifndef SUPERVISOR_VERBS_VIEWS_VIEW_JSON_H
#define SUPERVISOR_VERBS_VIEWS_VIEW_JSON_H

#include <jansson.h>

#include "proto/base/bytes.h"

/* One of both. */
struct json_out {
    json_t *tree;
    struct bytes *text;
};

/* Of the object itself, or of one within it, by its key. */
struct json_out json_out_begin(struct json_out *in, const char *key);
void json_out_end(struct json_out *object);
/* Begin an array of objects under a key. Each object begins with json_out_item() and ends with json_out_end(). */
struct json_out json_out_begin_list(struct json_out *in, const char *key);
struct json_out json_out_item(struct json_out *list);
void json_out_end_list(struct json_out *list);

/* What can't be printed becomes a question mark, as in view_text(). */
void json_out_text(struct json_out *o, const char *key, struct span value);
void json_out_null(struct json_out *o, const char *key);
void json_out_number(struct json_out *o, const char *key, uint64_t value);

#endif
