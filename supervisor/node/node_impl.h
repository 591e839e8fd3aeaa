/* The inside of a node, for the parts of it: forming, members, reconcile, route,
 * and for the verbs that tell of it. What is not said otherwise belongs to the
 * loop of lane 0. */
#ifndef SUPERVISOR_NODE_NODE_IMPL_H
#define SUPERVISOR_NODE_NODE_IMPL_H

#include "proto/base/logger.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/node/requests/audit.h"
#include "supervisor/node/cluster/known.h"
#include "supervisor/node/lane/lane.h"
#include "supervisor/node/cluster/members.h"
#include "supervisor/node/cluster/progress.h"
#include "supervisor/node/node.h"
#include "supervisor/node/control/placing.h"
#include "supervisor/node/cluster/reach.h"
#include "supervisor/node/control/relocate.h"
#include "supervisor/node/requests/route.h"

/* How a lane's leaving goes to and fro between its loop and lane 0. */
struct left_note {
    struct task task;
    struct node *node;
    struct lane *lane;
};

struct node {
    struct node_options options;
    struct founder founders[NODES_MAX]; /* All nodes that there ever were, by id - 1 (known.h). */
    _Atomic size_t known_count;
    struct founder own;
    const struct founder *self; /* That. */
    enum node_state state;
    struct identity identity;
    struct progress progress;
    bool formed;
    void (*on_formed)(struct node *n); /* Called once, when formed becomes true in this process. */
    uint64_t started_wall_ms;
    char refusal[256];
    uint64_t refused_ms;                   /* Monotonic, when that was last said. */
    struct node_member members[NODES_MAX]; /* By id - 1; our own is unused. */
    struct lane lanes[LANES_MAX];
    struct route routes[LANES_MAX];       /* One a lane, on its loop. */
    struct own_lanes own_lanes;           /* As the first store has them, */
    _Atomic uint64_t own_lane[LANES_MAX]; /* and their groups, for other threads to read. */
    struct relocation relocation;
    struct arena frame_arena;
    struct batch_cache *batch_cache; /* For the views of its calls. */
    struct task heartbeat;
    struct group *catalog;
    struct catalog_model *model;  /* Never NULL once running. */
    struct digest catalog_digest; /* Of its objects, at the model's version. */
    uint64_t catalog_set;         /* The set hash of the rows that the model was read from; 0: not known. */
    uint64_t catalog_told;        /* The version of the catalog that the lanes have their orders of; */
    uint32_t catalog_told_level;  /* and its level. 0: none yet. */
    struct bytes turns_told;      /* struct turn_told of each shard, ascending (reconcile.c). */
    char catalog_why[256];        /* Of catalog_failed. */
    uint64_t catalog_leader;
    bool catalog_ready;        /* This node leads it. */
    uint64_t catalog_ready_ms; /* Monotonic: since when. */
    struct salvage catalog_salvage;
    bool catalog_failed; /* Its replica here has stopped; the shards go on. */
    bool catalog_registering;
    struct audit audit;
    struct placing placing;
    /* This data directory is a later one: the others take it in, from this version of the catalog on. */
    uint64_t since;
    bool awaits_catalog; /* And have not told it the catalog yet. */
    char spool_dir[512];
    char cluster[NAME_SIZE_MAX + 1], zone[NAME_SIZE_MAX + 1];
    struct keyring *keys;     /* Of the catalog, as far as this node can open them (node_keys.h). */
    _Atomic uint32_t keyless; /* Nodes that lack the newest, a bit each (id - 1). */
    bool steers;              /* The lanes were told of a drain, a pin or the pause (steer.h). */
    struct lead_board board;  /* What each node leads. */
    struct clock_board clocks;
    enum duty_clock clock_verdict; /* On ours, as last told. */
    struct left_note left_notes[LANES_MAX];
    size_t lanes_left, lanes_drained;
    _Atomic uint32_t snapshot_senders;  /* Of all lanes. */
    struct shard_memory files;          /* The same. */
    size_t shared_bytes;                /* Frames that lanes above 0 have not looked at. */
    struct rehearsal_probe *rehearsals; /* Under way (rehearse.c). */
    size_t rehearsals_count;
    size_t rehearsal_at;             /* The shard that is looked at next. */
    struct reach reach[NODES_MAX];   /* By id - 1, ours among them. */
    uint8_t reach_told[REACH_SIZE];  /* In the last heartbeat: of what others can't reach. */
    uint64_t reach_lost_ms;          /* Monotonic: some node missed an endpoint then; 0: none did. */
    size_t calls_count, calls_bytes; /* Requests taken and not answered. */
    uint64_t calls_number;           /* Of the newest that began here. */
    int64_t certificate_expires_s;   /* 0: in clear. */
    char certificate_why[320];       /* A new one was not taken. */
    char backup_why[640];            /* There is no new backup. */
    int64_t backup_ms;               /* Unix time of the newest one; 0: there is none, or none is wanted. */
    uint64_t frames_count;           /* Of other nodes, that were taken since the start. */
    /* Payments that leaders here have refused since the start, by what was wrong (verbs/refusals.h). */
    _Atomic uint64_t refusals[REFUSAL_CAUSES_MAX];
    char intake_why[640];       /* Files that are not taken in. */
    char participants_why[640]; /* The directory of participants is not read. */
    uint64_t dropped_logged_ms; /* Of frames that are not for us. */
};

/* --- context.c --- */

struct log_scope node_scope(const struct node *n);
void node_number_calls(struct node *n);
/* The highest level that this node speaks. Any thread. */
uint32_t node_level_max(const struct node *n);
const struct founder *node_founder(const struct node *n, uint64_t id);
const struct founder *node_founder_named(const struct node *n, struct span name);
/* Return the highest node id in use. Any thread. */
size_t node_known_count(const struct node *n);
/* The member with the next higher id, from 0 on; 0: there is none. */
uint64_t node_after(const struct node *n, uint64_t id);
/* All but this one, at most so many, each node from another beginning; returns how many. */
size_t node_others(const struct node *n, uint64_t *out, size_t most);
/* It has a data directory. */
bool node_has_come(const struct node *n, uint64_t id);
/* It follows on another site. */
bool node_is_standby(const struct node *n, uint64_t id);
/* Members that count for a majority: they have come, and are no standbys. */
size_t node_members_count(const struct node *n);
bool node_is_counted(const struct node *n, uint64_t id);

/* Set which groups have a lane of their own, as the first store records it. */
void node_set_own_lanes(struct node *n, const struct own_lanes *own_lanes);
/* The lane that the group has for itself; 0: it shares one. Any thread. */
unsigned relocate_own_lane(const struct node *n, uint64_t group);
struct lane *node_lane_of(struct node *n, uint64_t group);
/* Any thread. */
void node_fatal(struct node *n, enum sg_err err, const char *why);

/* Another node's words before they go into JSON and logs: what is not printable
 * ASCII becomes '?'. Returns text. */
char *node_clean_text(char *text);

/* --- cluster/members.c --- */

/* Tell every lane on its own loop. */
void node_lanes_tell(struct node *n, uint64_t peer, void (*tell)(struct lane *l, uint64_t peer));
/* What frames to this peer must show from now on, on every lane. */
void node_lanes_prove(struct node *n, uint64_t peer, const struct proof *proof);

/* --- lifecycle.c --- */

/* All groups found in the stores are opened; the catalog last, because its
 * orders are for groups that are open or not there. */
void node_run(struct node *n);
/* A lane is through with leaving; on its own loop. */
void node_lane_left(void *impl, struct lane *l);

#endif
