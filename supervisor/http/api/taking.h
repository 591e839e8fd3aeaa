/* A NACHA file on its way into its shard, for routes that take one (files.c, gateway_files.c).
 *
 * It is judged by the leader's settings before anything of it is sent, and its first payment goes alone
 * (supervisor/input/ach_submission.h). http_taking_begin() is the last thing that a route does: the visit is answered by
 * refused() or done(), or here, when the file could not be judged at all. */
#ifndef SUPERVISOR_HTTP_API_TAKING_H
#define SUPERVISOR_HTTP_API_TAKING_H

#include "supervisor/http/visit.h"
#include "supervisor/input/ach_submission.h"

struct http_taking {
    /* Of the route, before http_taking_begin(). */
    struct aba shard;      /* For a file whose head says none; 0: not said. */
    struct span name, key; /* What its sender calls it, and whom it is for; empty: it is known by its head. */
    ach_rule_set forgiven;
    bool is_dry; /* It is judged only, and done() says so by no results. */
    /* Findings say what is wrong. */
    void (*refused)(struct http_visit *v, struct http_taking *t);
    /* Is it meant so? It may add findings by http_taking_find(). NULL: it is. */
    void (*look)(struct http_visit *v, struct http_taking *t, const struct settings *s);
    void (*done)(struct http_visit *v, struct http_taking *t);

    /* What is known of it, from refused() or done() on. */
    struct ach_intake intake;
    json_t *findings;
    struct ach_submission payments;

    /* Its own. */
    struct bytes text;
    struct submit_batch *batch; /* That is being sent, */
    size_t at, asked;           /* up to here, and so many were sent last. */
    uint64_t until_ms;          /* Nothing is sent after this. */
};

/* t lies in the arena of the visit, and is over with it. */
void http_taking_init(struct http_visit *v, struct http_taking *t);
/* text is taken over. */
void http_taking_begin(struct http_visit *v, struct http_taking *t, struct bytes *text);
/* Something more is wrong, at this line and column (0: the whole line). */
void http_taking_find(struct http_taking *t, uint64_t line, unsigned column, enum ach_rule rule,
                      const char *text);

#endif
