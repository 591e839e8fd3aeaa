/* Which request to a bank goes next. No thread, clock or connection of its own.
 *
 * A request waits at its endpoint: the place that it is about. Endpoints of one server
 * (host, port, user) share its limit of requests at once. Of all that may begin, what
 * should be at the bank soonest goes first; of equals, endpoints take turns.
 *
 * An endpoint that did not answer yet, or failed BANK_TRIAL_FAILURES times in a row, is on
 * trial: one request at a time until it answers. After a failure on trial nothing is tried
 * for a pause that grows, so that a server that is down, or counts wrong passwords, is not
 * asked by a thousand shards.
 *
 * Of requests that move on, BANK_WORKERS are at work at once. One that stands still (no
 * answer, no byte sent for BANK_STILL_MS) keeps its thread, and gives its turn to others: so
 * banks that hang hold none of those that don't. */
#ifndef SUPERVISOR_BANKS_AGENT_TURNS_H
#define SUPERVISOR_BANKS_AGENT_TURNS_H

#include "shard/ports/bank.h"
#include "supervisor/banks/common/known.h"

struct turn;

/* What connections and limits belong to. */
struct bank_server {
    struct bank_server *next;
    struct bytes key;
    uint64_t key_sum;
    unsigned pending_count, running_count;
    unsigned open_count;      /* Connections that are held for an open file. They count as running. */
    unsigned connections_max; /* The least that those of its endpoints allow that have requests. */
    bool is_writing;          /* A file, under a rate limit. */
};

/* Kept for the life of the agent: there are few. */
struct bank_endpoint {
    struct bank_endpoint *next;
    struct bank_endpoint *next_waiting;
    struct bytes key;
    uint64_t key_sum;
    struct bank_server *server;
    struct turn *head; /* Those that wait: soonest first, equals as they came. */
    unsigned running_count;
    bool has_answered;
    uint32_t failures;     /* In a row. */
    uint64_t pause_end_ms; /* Monotonic: on trial, nothing is tried before. */
    struct known known;    /* The agent's. */
    struct bytes strays;   /* The records of strays.h. */
};

/* One request; part of its owner's. */
struct turn {
    struct turn *next;
    struct bank_request *request;
    struct bank_endpoint *endpoint;
    bool is_still;
    uint64_t seen_bytes, seen_ms; /* That it was last seen to have sent, and when (monotonic). */
};

#define TURNS_BUCKETS 256

struct turns {
    struct bank_endpoint *endpoints[TURNS_BUCKETS];
    struct bank_server *servers[TURNS_BUCKETS];
    struct bank_endpoint *waiting; /* That have requests; the next one to take a turn first. */
    struct turn *working[BANK_THREADS];
    size_t working_count, still_count;
};

/* The endpoint with this key; NULL: nothing was asked of it yet. */
struct bank_endpoint *turns_find(const struct turns *t, struct span key);
/* The same, made when there is none. Keys are borrowed. */
struct bank_endpoint *turns_endpoint(struct turns *t, struct span key, struct span server_key);
void turns_release(struct turns *t);

/* May a request for this endpoint wait for its turn? false: it failed a moment ago, and again and
 * again before that; what it is asked now is answered by that. */
bool turns_may_wait(const struct bank_endpoint *e, const struct bank_request *r, uint64_t now_ms);
/* turn has request and endpoint; connections: what its endpoint allows of its server. */
void turns_add(struct turns *t, struct turn *turn, unsigned connections);
/* The next one that may begin now, which is at work from then on; NULL: none. */
struct turn *turns_next(struct turns *t, uint64_t now_ms);
/* Something waits only because too many are at work: in BANK_STILL_MS some may stand still. */
bool turns_are_full(const struct turns *t);
/* One that is at work is back. */
void turns_end(struct turns *t, struct turn *turn);
/* What came of it: was the endpoint reached? chance: a random number, for the pause. */
void turns_judge(struct bank_endpoint *e, bool is_reached, uint64_t now_ms, uint64_t chance);
bool turns_is_on_trial(const struct bank_endpoint *e);
/* Take back one that waits and is wanted by pick(); NULL: there is none (any more). */
struct turn *turns_take_back(struct turns *t, struct bank_endpoint *e,
                             bool (*pick)(const struct turn *turn, const void *impl), const void *impl);

#endif
