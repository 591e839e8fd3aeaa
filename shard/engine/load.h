/* Everything a group has in the store, checked before libraft sees it. */
#ifndef SHARD_ENGINE_LOAD_H
#define SHARD_ENGINE_LOAD_H

#include "shard/engine/engine.h"

/* group.h says how to get one. */
struct group_stored {
    enum sg_err err; /* The rest, but for why, only with SG_OK. */
    char why[256];
    struct log_hard_state hard_state;
    struct log_mark mark; /* index 0: none. conf points into mark_conf. */
    struct bytes mark_conf;
    struct log_bounds bounds;      /* Empty: first = last + 1. */
    uint64_t loss_last, loss_term; /* struct log_loss; 0: nothing is missing. */
    bool is_unverified;            /* survey.c */
    bool joins;                    /* Began with nothing and got no snapshot since. */
    uint64_t applied;
    struct digest digest;
    uint64_t set;
    bool has_set;
    bool has_leftovers; /* Something lies at the place that is not the rows', or is of an older log. */
    char *distrust;     /* Why the rows are not to be believed; NULL: they are. */
    struct raft_entry *entries; /* Of libraft's heap; terms, types, and changes behind the mark. */
    size_t entries_count;
    struct conf_change *changes; /* Those behind the mark: what entries point into. */
    size_t changes_count;
    uint64_t log_bytes; /* Payload behind the mark. */
};

#endif
