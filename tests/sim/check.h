/* What the checkers share among themselves: what is known of each group, and
 * what each replica looked like after the last event. */
#ifndef TESTS_SIM_CHECK_H
#define TESTS_SIM_CHECK_H

#include "shard/engine/engine.h"
#include "tests/sim/sim.h"

struct truth_entry {
    uint64_t term, hash;
    uint64_t by_term; /* Of whoever knew it committed first. */
};

/* Of an applied index: the state (shard/engine/compare.c) that the replicas have there
 * whose rows are not rotten, and the one that a rotten one had as it acted on it. 0: not known. */
struct truth_state {
    uint64_t state, acted;
    uint8_t actor;
};

/* (index, term) of any log, committed or not, and what stood there: equal
 * everywhere for ever. Open addressing. */
struct seen_entry {
    uint64_t index, term, hash;
};

/* A change of configuration, wherever it was seen. */
struct seen_conf {
    uint64_t index, term, hash;
};

struct truth {
    struct truth_entry *committed; /* By index; [0] is unused. */
    uint64_t commit, commit_cap;
    uint64_t *digests; /* By index; 0: nobody stopped there yet. */
    uint64_t digests_cap;
    struct truth_state *states; /* By index. */
    uint64_t states_cap;
    uint8_t *leaders; /* By term: host + 1. */
    uint64_t leaders_cap;
    struct seen_entry *seen;
    size_t seen_count, seen_cap;
    uint32_t home;        /* Nodes it began with: bit n for node n. */
    uint32_t holders;     /* Nodes that have it on their disks, likewise. */
    uint64_t voters_seen; /* Bit v for each set v of voters it had, bit n - 1 of v for node n. */
    struct seen_conf *confs;
    size_t confs_count, confs_cap;
};

/* A replica as it was after the last event. */
struct replica {
    uint64_t overslept_us; /* Since then it sleeps though it has a reason to wake; 0: it does not. */
    struct group *group;
    uint64_t commit, applied, last_index, last_term, term, installed;
    uint64_t rebuilds;
    uint64_t raft_commit; /* libraft's own. */
    unsigned state;
    bool failed;
};

/* In memory. */
struct kept {
    uint64_t bytes, blocks;
};

struct way_out {
    struct sim_lane *lane;
    struct transport inner;
};

struct checker {
    struct truth truth[SIM_GROUPS_MAX];
    struct replica replicas[SIM_NODES_MAX][SIM_GROUPS_MAX];
    struct way_out ways_out[SIM_NODES_MAX][SIM_LANES_MAX];
    struct kept kept[SIM_NODES_MAX]; /* When all was done. */
};

/* What stands at an index; found false: nothing can be read there. */
struct found {
    bool found;
    uint64_t term, hash;
    uint64_t conf; /* Hash of its data when it is a configuration, else 0. */
};

/* The group's id; number 0 is the catalog, SIM_AUDIT the audit trail. */
uint64_t check_group_id(unsigned number);
/* From 0 to the number behind the last, which is SIM_GROUPS_MAX. */
unsigned check_next(const struct sim *s, unsigned number);

/* --- check_conf.c -------------------------------------------------------------------------- */

/* An entry with a configuration was seen for the first time. */
void conf_saw(struct truth *t, uint64_t index, const struct found *f);
/* A new entry stands in a replica's log. */
void conf_appended(struct sim_host *h, unsigned number, struct group *g, uint64_t index,
                   const struct found *f);
/* libraft's configurations against the log. */
void conf_look(struct sim_host *h, unsigned number, struct group *g);

/* --- check_sleep.c ------------------------------------------------------------------------- */

/* Often. */
void check_sleep(struct sim *s);

/* --- rot.c ---------------------------------------------------------------------------------- */

/* A sound replica has applied what is behind from. */
void rot_states_look(struct sim_host *h, unsigned number, const struct group *g, uint64_t from);
/* A request of this leader is on its way to a bank: I-17. */
void rot_act(struct sim_host *h, unsigned number, const struct group *g, const struct bank_request *r);
/* It leads, or has led until now, with rotten rows. */
void rot_led(struct sim_host *h, unsigned number);
/* All its rows were replaced. */
void rot_replaced(struct sim_host *h, unsigned number);

/* --- truth.c ------------------------------------------------------------------------------- */

uint64_t truth_hash(uint64_t h, struct span data);
/* Zeroed room for p[index]. */
void *truth_grow(void *p, uint64_t *cap, uint64_t index, size_t size);
/* From memory or, when it is there no more, from the store. */
struct found truth_entry_find(struct sim_host *h, struct group *g, uint64_t index);
/* Log matching: the same index and term is the same entry, wherever it stands. */
void truth_matches(struct sim_host *h, unsigned number, uint64_t index, const struct found *f);
/* A committed entry never changes; what is committed is on a quorum's disks:
 * I-4. To be called when the commit index has changed. */
void truth_commit(struct sim_host *h, unsigned number, struct group *g, struct replica *r);

#endif
