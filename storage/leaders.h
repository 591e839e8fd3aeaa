/* The recent leader changes of a group, as one replica saw them.
 *
 * The record is local to the replica and only for inspection. It is not replicated, and nothing is decided by it. */
#ifndef STORAGE_LEADERS_H
#define STORAGE_LEADERS_H

#include "storage/kv.h"

/* The numbers are stored. A higher one is more specific: only the old leader knows why it handed over. */
enum leader_cause {
    LEADER_UNKNOWN, /* The replica missed the election. */
    LEADER_STARTUP, /* The replica had seen no leader since it started. */
    LEADER_TIMEOUT,
    LEADER_DISCONNECTED,
    LEADER_HANDOVER, /* A leadership transfer. The causes below say why. */
    LEADER_SHUTDOWN,
    LEADER_DRAINED,
    LEADER_OPERATOR,
    LEADER_PINNED,
    LEADER_PREFERRED,
    LEADER_SPREAD,
    LEADER_LANE,
    LEADER_SLOW,
    LEADER_CLOCK,
    LEADER_KEY,
    LEADER_ENDPOINT,
    LEADER_SPACE,
    LEADER_CAUSES
};

const char *leader_cause_name(enum leader_cause cause);
/* Return LEADER_UNKNOWN for a name that this program does not know. */
enum leader_cause leader_cause_named(struct span name);

struct leader_change {
    uint64_t term;
    int64_t time_ms;       /* Unix time at which the replica learned of the leader. */
    uint32_t leader, from; /* Node IDs; from is 0 if the previous leader is unknown. */
    enum leader_cause cause;
};

#define LEADERS_KEPT 8
struct leaders {
    struct leader_change changes[LEADERS_KEPT]; /* Newest term first. */
    size_t count;
};

/* Add a change, and drop the oldest if the list is full. Of two changes in one term, keep the more specific. */
void leaders_add(struct leaders *all, const struct leader_change *change);

/* Add the group's stored changes, if it has any, to all. Return SG_CORRUPT or SG_IO, with all unchanged, on failure. */
MUST_USE enum sg_err leaders_read(struct kv *kv, struct kv_txn *txn, uint64_t group, struct leaders *all);
/* Replace the group's stored changes. Return SG_IO on failure. */
MUST_USE enum sg_err leaders_put(struct kv *kv, struct kv_txn *txn, uint64_t group,
                                 const struct leaders *all);

#endif
