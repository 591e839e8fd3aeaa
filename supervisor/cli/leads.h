/* What each node leads, by its own word: for verbs about leaders of the whole cluster. */
#ifndef SUPERVISOR_CLI_LEADS_H
#define SUPERVISOR_CLI_LEADS_H

#include "supervisor/cli/each.h"

struct leads {
    json_t *nodes; /* As in 'nodes list'. */
    struct node_answer answers[NODES_MAX];
    size_t count;
};

/* Asks all nodes, or (only not NULL) this one. CLI_DONE, or said why; then there is nothing to release. */
enum cli_exit leads_ask(struct cli *c, const char *only, struct leads *out);
/* The same for all nodes, but refuse a caller who would see only some of the shards. */
enum cli_exit leads_ask_whole(struct cli *c, struct leads *out);
void leads_release(struct leads *l);
/* The groups that the i-th of them leads, an array; NULL: it did not answer. */
const json_t *leads_of(const struct leads *l, size_t i);
/* A text of an object, "" when there is none. */
const char *leads_text(const json_t *o, const char *key);
/* Is this name in the list? */
bool leads_has(const json_t *list, const char *name);

#endif
