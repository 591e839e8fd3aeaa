/* Calls over connections of the client library, whose ends are counted. */
#ifndef TESTS_SUPPORT_TALLY_H
#define TESTS_SUPPORT_TALLY_H

#include <pthread.h>

#include "proto/base/err.h"
#include "supervisor/client/connection.h"

struct tls_identity;

struct tally {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    unsigned changes;        /* Of the connection. */
    unsigned ended[SG_ERRS]; /* By the reply's error, or the call's own. */
    unsigned total, wrong;
};

struct probe {
    struct connection_call call;
    struct tally *tally;
    char echo[16];
};

void tally_init(struct tally *t);
/* Has this counter of t reached the value, within 20 s? */
bool tally_wait(struct tally *t, const unsigned *counter, unsigned value);
/* A connection that stands. tls: to a node of the cluster "test"; NULL: in clear. */
struct connection *tally_connect(const char *address, struct tls_identity *tls, struct tally *t);
/* The same, where the node may have closed the connection again already. */
struct connection *tally_dial(const char *address, struct tls_identity *tls, struct tally *t);
/* A ping with the number as argument "echo", which fake_node_echo() gives back: another answer is wrong.
 * p stays until the call has ended. */
void tally_ask(struct connection *c, struct tally *t, struct probe *p, unsigned number, uint32_t timeout_ms);
/* As the end of such a call. */
void tally_done(struct connection_call *call, enum sg_err err, struct span data);
/* As struct connection_options wants it; impl is the tally. */
void tally_changed(void *impl);

#endif
