/* JSON text in which a number has no more digits than it needs: 19.99, where jansson writes 19.989999999999998. */
#ifndef SUPERVISOR_BASE_JSON_TEXT_H
#define SUPERVISOR_BASE_JSON_TEXT_H

#include <stddef.h>

struct json_t;

/* Encode value as json_dumps() does, with these flags. Release the text with free(). Return NULL if jansson fails. */
char *json_text(const struct json_t *value, size_t flags);

#endif
