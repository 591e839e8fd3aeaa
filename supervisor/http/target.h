/* What a request is for, by its first line: "/v1/transfers/231380104?limit=10&reveal=true". Pure. */
#ifndef SUPERVISOR_HTTP_TARGET_H
#define SUPERVISOR_HTTP_TARGET_H

#include "proto/base/arena.h"
#include "proto/client.h"

struct http_target {
    struct span parts[HTTP_PARTS_MAX]; /* "v1", "transfers", "231380104" */
    size_t parts_count;
    bool is_folder;                            /* It ends with a '/', behind its last part: "/ui/". */
    struct request_arg args[REQUEST_ARGS_MAX]; /* In their order, each name once. */
    size_t args_count;
};

/* %XX stands for a byte, and in arguments '+' for a blank. Control characters, empty parts of a path and names that come
 * twice are refused: false, and why is a sentence. Spans lie in a. */
MUST_USE bool http_target_read(struct span text, struct arena *a, struct http_target *out, const char **why);
/* What a form has sent, as a page's address would have it behind the '?': sets out's arguments. */
MUST_USE bool http_target_read_form(struct span text, struct arena *a, struct http_target *out,
                                    const char **why);

#endif
