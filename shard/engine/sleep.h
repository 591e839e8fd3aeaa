/* The dormitory of a lane: its groups that sleep, and the beats that stand in for their heartbeats (sleep.c).
 *
 *   d = dormitory_new(...)       group_options.dormitory of each group that may sleep
 *   dormitory_begin(d)           when all nodes know of sleep; until then no group does
 *   dormitory_hear(), dormitory_link() as beats come and connections come and go
 *   dormitory_free(d)            when its groups have stopped
 *
 * Threads: on the lane's loop. */
#ifndef SHARD_ENGINE_SLEEP_H
#define SHARD_ENGINE_SLEEP_H

#include "proto/base/loop.h"
#include "shard/ports/transport.h"

struct dormitory;
struct group;

struct dormitory_options {
    struct loop *loop;                          /* Borrowed, */
    struct transport *transport;                /* as this. */
    uint32_t lane;                              /* Below LANES_MAX. */
    unsigned heartbeat_ms, election_timeout_ms; /* As its groups have them. */
};

struct dormitory *dormitory_new(const struct dormitory_options *options);
void dormitory_free(struct dormitory *d);
/* A second call does nothing. */
void dormitory_begin(struct dormitory *d);
/* No more beats leave. */
void dormitory_end(struct dormitory *d);

/* The connection to this node stands, so that beats go to it; or has broken. */
void dormitory_link(struct dormitory *d, uint64_t node, bool is_up);
/* A beat of one of this node's lanes. */
void dormitory_hear(struct dormitory *d, uint64_t node, const struct message_beat *beat);
/* A group of this lane can't do any more what its sleeping replicas on other nodes believe, and can't tell them. All
 * groups of the lane wake, and all that rely on it elsewhere. A group that stops calls it by itself. */
void dormitory_alarm(struct dormitory *d);
/* Groups that sleep now. */
size_t dormitory_count(const struct dormitory *d);

bool group_is_asleep(const struct group *g);
/* Its timers run again, and its leader hears of that. Nothing happens to a group that is awake. Who proposes, or hands a
 * message over, need not call it. */
void group_wake(struct group *g);

#endif
