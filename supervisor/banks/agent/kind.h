/* What the carrier needs of a kind of endpoint: one table of operations a kind. */
#ifndef SUPERVISOR_BANKS_AGENT_KIND_H
#define SUPERVISOR_BANKS_AGENT_KIND_H

#include "shard/ports/bank.h"
#include "supervisor/banks/agent/bank_node.h"

struct bank_kind {
    /* Requests of endpoints with one key are about one place, reached in one way: they share
     * probe and failures. Append what tells it from others. On the agent's loop. */
    void (*key)(const struct endpoint_settings *e, struct bytes *out);
    /* Append what tells the server from others (host, port, user) and return how many requests
     * it may have at once, BANK_SERVER_REQUESTS_MAX at most. On the agent's loop. NULL: each
     * place is its own server, with BANK_DIRECTORY_REQUESTS. */
    unsigned (*server)(const struct endpoint_settings *e, struct bytes *out);
    /* Append what a connection was made with: requests with an equal one may use it, whatever
     * their directories. On the agent's loop. NULL: this kind keeps no connections; with it it
     * has server and hang_up, too. */
    void (*login)(const struct endpoint_settings *e, struct bytes *out);
    /* On a worker; blocks. Fills the answer. *session is what an earlier request with this
     * login left for the next one, or NULL; nobody else uses it meanwhile. */
    void (*execute)(struct bank_request *r, void **session, const struct bank_node *node);
    /* Ends a session that nobody uses. On a worker, or when no loop runs any more. */
    void (*hang_up)(void *session);
};

extern const struct bank_kind bank_directory; /* directory.c */
extern const struct bank_kind bank_sftp;      /* sftp.c */
extern const struct bank_kind bank_ftp;       /* ftp.c */
extern const struct bank_kind bank_program;   /* program.c */

#endif
