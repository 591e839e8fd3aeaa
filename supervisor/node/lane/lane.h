/* A lane: the groups of one loop, one writer and one store.
 *
 * It knows shards and peers, and neither the node it is part of nor requests:
 * what concerns its owner goes through lane_events.
 *
 * Calling sequence: lane_init(); lane_open_all(); lane_order(), lane_message(),
 * lane_peer_up/down() as they come; lane_leave() and, once left() was called,
 * lane_halt(), then lane_release().
 *
 * Threads: on the lane's loop, except where said. */
#ifndef SUPERVISOR_NODE_LANE_LANE_H
#define SUPERVISOR_NODE_LANE_LANE_H

#include <stdatomic.h>

#include "proto/base/logger.h"
#include "proto/audit.h"
#include "proto/catalog.h"
#include "shard/shard.h"
#include "storage/leaders.h"
#include "storage/writer.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/node/clocks.h"
#include "supervisor/node/node.h"
#include "supervisor/node/lane/outbox.h"
#include "supervisor/node/lane/slow.h"

struct lane;
struct lane_loading;
struct lane_times;

#define LANE_GUESTS (AUDIT_GROUP + 1) /* No routing numbers. */

/* What a lane tells and asks its owner; on the lane's loop, but for fatal(). */
struct lane_events {
    /* It can't go on (its store failed). From any thread. */
    void (*fatal)(void *impl, enum sg_err err, const char *why);
    void (*tick)(void *impl, struct lane *l); /* Now and then. */
    /* A group's leader changed, or a group opened: what waits may go on. */
    void (*changed)(void *impl, struct lane *l);
    void (*peer_down)(void *impl, struct lane *l, uint64_t peer);
    /* Its groups take nothing any more (leaving): there will be no tick for what waits. */
    void (*stopped)(void *impl, struct lane *l);
    /* While leaving: does the owner still wait for something of this lane? */
    bool (*is_idle)(void *impl, const struct lane *l);
    void (*left)(void *impl, struct lane *l); /* Leaving is complete. */
    /* Is this the lane in which the group's replica lies? Else what its store has of it is left over. */
    bool (*is_home)(void *impl, const struct lane *l, uint64_t group);
    /* Record in the store that it has a journal. Runs on the writer's thread, within txn. */
    enum sg_err (*note_journal)(struct kv *kv, struct kv_txn *txn);
    /* How far a group that an operation waits for is, by its leader here. */
    void (*placed)(void *impl, struct lane *l, const struct message_placing *p);
};

/* Of a group whose log is damaged (lane_salvage.c). */
struct salvage {
    struct writer_job job;
    struct lane *lane;
    uint64_t group;
    struct group_known known; /* Of a group that stopped in this process. */
    char why[256];
    bool is_under_way;
    uint64_t tried_ms; /* Monotonic; 0: never. */
    /* SG_OK: it can be opened. Else nothing was changed, and only a person can help. */
    void (*done)(struct salvage *s, enum sg_err err);
};

/* Which nodes reach the endpoint of a group, a bit each (id - 1); reach.h. */
struct lane_reach {
    uint32_t can, cannot;
    char endpoint[NAME_SIZE_MAX + 1];
};

/* Is there a replica? */
enum slot_stage {
    SLOT_HERE,   /* Or it is being founded. */
    SLOT_AWAITS, /* It is wanted, and the group's leader has not said that it may begin. */
    SLOT_LEAVES, /* It is not wanted any more, and is being removed. */
    SLOT_MOVES,  /* It stands still, and goes to another lane of this node. */
    SLOT_LOADS,  /* It comes from a backup. */
    SLOT_IS_AWAY
};

/* What a slot's replica begins or ends with (lane_place.c). */
struct replica_job {
    struct writer_job job;
    uint64_t founders[REPLICAS_MAX];
    size_t founders_count; /* 0: the group runs, and says: */
    struct group_floor floor;
    bool is_over;
    bool is_unverified; /* This node may have had the replica before, in writes that it has lost. */
};

/* What the lanes of a node share about who leads. Any thread. */
struct lead_board {
    _Atomic uint32_t leaders[NODES_MAX]; /* Shards that each node leads, by id - 1, as last heard. */
    _Atomic uint32_t slow;               /* Nodes that are slow or low on space, a bit each (id - 1); */
    _Atomic uint32_t slow_lanes;         /* of this node, the lanes that are slow, */
    _Atomic uint64_t took_ms;            /* and how long something took there. */
    _Atomic uint32_t full_lanes; /* Lanes of this node that are too low on space to accept payments. */
    _Atomic uint64_t moved_ms;   /* Monotonic: this node last moved a leader where it is wanted. */
    _Atomic uint64_t elections;  /* That replicas of this node have won since its start. */
};
#define LEADERS_UNKNOWN UINT32_MAX
/* Return true if this node is slow or low on space. Its heartbeats then ask the others to give it no leadership. */
bool lead_board_is_impaired(const struct lead_board *board);

/* Leadership is given to somebody, and comes back: ever less often, then. Zero it before the first time. */
struct lane_pause {
    uint64_t given_ms, gap_ms; /* Monotonic: last; and how long this node leads before the next time. */
};
uint64_t lane_pause_ms(const struct lane_pause *p, uint64_t least_ms);
/* It is given now, by a node that has led since back_ms, or tried it then. */
void lane_pause_grow(struct lane_pause *p, uint64_t back_ms, uint64_t now_ms, uint64_t least_ms);

struct lane {
    const struct node_options *options; /* Borrowed for the lane's life. */
    const struct founder *founders;     /* All nodes, by id - 1 (known.h). Borrowed. */
    const struct founder *self;
    struct lane_events events;
    void *impl; /* Of events. */
    unsigned number;
    struct loop *loop;
    struct kv *kv;
    struct bank *bank;
    struct poster *poster;
    struct writer *writer;
    struct disk *journal;          /* NULL: this lane has none. */
    struct writer_job journal_job; /* Notes in the store that there is one. */
    struct outbox *outbox;
    struct dormitory *dormitory;
    struct transport transport;
    _Atomic uint32_t *snapshot_senders; /* Running on the node. */
    struct rows_memory memory;          /* Its writer's. */
    struct shard_memory *files;         /* Of the node's shards. */
    const struct keyring *keys;         /* The node's. */
    const _Atomic uint32_t *keyless;    /* Nodes without the newest key, a bit each (id - 1). */
    struct lane_slot **slots;           /* Ascending by group. */
    size_t slots_count, slots_cap;
    struct lane_slot **stirred; /* Those of them that ticks look at, in no order. */
    size_t stirred_count, stirred_cap;
    struct lane_slot *to_open, *to_open_last; /* First in, first out. */
    size_t openings_count;                    /* Read at this moment; at most OPENINGS_MAX. */
    /* Groups that its owner runs here, by number: the catalog and the audit trail; NULL: not open. */
    struct group *guests[LANE_GUESTS];
    uint64_t guests_heard_ms[LANE_GUESTS];       /* As lane_slot.heard_ms. */
    struct lane_pause guests_given[LANE_GUESTS]; /* Away, by this node while it was drained. */
    struct task tick;
    struct task lost; /* Goes on with lost_peers, some groups a turn. */
    uint64_t lost_peers[NODES_MAX];
    size_t lost_next[NODES_MAX];
    size_t lost_count;
    bool linked[NODES_MAX];        /* By id - 1. */
    bool peer_leaves[NODES_MAX];   /* It said so: it is given no leadership. */
    uint64_t linked_ms[NODES_MAX]; /* Monotonic: since when. */
    struct lead_board *board;      /* The node's. */
    uint32_t drained;              /* Nodes that are to lead nothing, a bit each (id - 1). */
    bool drain_is_forced;          /* Ours waits for no cut-off. */
    bool is_paused;                /* Leaders go nowhere to be where they are preferred. */
    /* By id - 1: for how long this standby has lacked something of what is led here, and 1 more; 0: nothing that it
     * follows is. For other threads to read. */
    _Atomic uint32_t behind_ms[NODES_MAX];
    struct writer_stats written;                 /* As of the last look; */
    struct slowness slowness;                    /* and what that found. */
    uint64_t spread_ms;                          /* Monotonic: a node came, or its drain ended; 0: never. */
    size_t spread_next, drain_next;              /* The slot that is looked at next. */
    uint64_t opened_ms;                          /* The store. */
    bool is_moving;                              /* An operation waits for some group here, or one leaves. */
    uint64_t placed_ms;                          /* When what operations wait for was last looked at. */
    uint64_t each_second_ms;                     /* When store and preferred leaders were last looked at. */
    _Atomic uint32_t leaders, replicas, stopped; /* For other threads to read, */
    _Atomic uint32_t asleep;                     /* as this, which is a second old. */
    uint32_t level; /* Where the catalog stands, as this node knows it; 0: not known yet. */
    char level_program[NAME_SIZE_MAX + 1]; /* The first that speaks it. */
    _Atomic uint64_t files_missing;        /* Sealed, and their bytes not stored yet. */
    _Atomic uint32_t level_lowest;         /* Of the shards led here; 0: none. For other threads to read. */
    _Atomic uint64_t rekey_left;           /* As shard_rekey_left(), of all; */
    _Atomic uint32_t keyed;                /* and the oldest shard_keyed(); 0: one of them says 0. */
    uint32_t key_told;                     /* By lane_keys(); the keyring may be ahead. */
    const struct clock_board *clocks;      /* The node's. */
    enum duty_clock clock_verdict;         /* As last seen by lane_lead_tick(). */
    uint32_t clocks_off;                   /* And the members that are off, a bit each. */
    _Atomic bool has_written;              /* A Raft log has changed since lane 0 last cleared this. */
    uint32_t without_key;                  /* Those that lack the newest key, as last seen. */
    /* Going down: handing over, then stopping, then left. */
    bool leaving, leaving_stopped, left;
    uint64_t leave_deadline_ms;
};

/* founders and self are borrowed for the lane's life, events is copied. */
struct lane_owner {
    const struct node_options *options;
    const struct founder *founders;
    const struct founder *self;
    struct identity identity;           /* Of the data directory. */
    _Atomic uint32_t *snapshot_senders; /* Shared by all lanes of a node. Borrowed. */
    struct shard_memory *files;         /* The same. */
    const struct clock_board *clocks;   /* The same. */
    const struct keyring *keys;         /* And these. */
    const _Atomic uint32_t *keyless;
    struct lead_board *board;
    struct lane_events events;
    void *impl;
};
void lane_init(struct lane *l, const struct lane_owner *owner, unsigned number);

/* Begin to open every group that this lane's store holds (guests excepted), and to
 * tick. */
void lane_open_all(struct lane *l);
/* The catalog's level has become known: from LEVEL_JOURNAL on the lane uses its journal. */
void lane_journal_look(struct lane *l);
struct lane_slot *lane_slot(struct lane *l, uint64_t group);
void lane_message(struct lane *l, uint64_t from, const struct message *m);
void lane_peer_up(struct lane *l, uint64_t peer);
void lane_peer_down(struct lane *l, uint64_t peer);
/* Until its connection breaks or comes up anew. */
void lane_peer_leaving(struct lane *l, uint64_t peer);
/* Tick at the end of this turn, for what waits. */
void lane_tick_soon(struct lane *l);

/* What the catalog wants of one shard. */
struct shard_order {
    struct task task;
    struct lane *lane;
    uint64_t group;
    struct catalog_place place;
    uint64_t preferred, preferred_else;
    struct bytes settings;
    uint64_t settings_version;
    uint32_t origin_turn, origin_turns; /* See shard_options.origin_turn. */
    struct bytes inbound_sharers;       /* See shard_options.inbound_sharers. */
    bool is_unverified;                 /* See replica_job.is_unverified. */
};
/* From the loop of lane 0; takes the order and its settings over. */
void lane_order(struct shard_order *order);

/* --- The table of slots (lane_slot.c) --------------------------------------------------- */

/* The leader changes that a slot has seen since the node started (lane_history.c). */
struct lane_history {
    struct leaders leaders;
    uint64_t election_term, transfer_term; /* The newest terms with a vote, and with a leadership transfer. */
    uint64_t heard_term, heard_leader; /* The newest term in which a leader spoke to this node, and who. */
    uint64_t intent_term;              /* This node is handing over the leadership of that term, */
    enum leader_cause intent;          /* for this cause. */
    bool is_changed, is_writing;
    struct leaders writing; /* The job's copy. */
    struct writer_job job;
};

/* A shard of a lane. */
struct lane_slot {
    uint64_t group;
    struct lane *lane;
    struct shard *shard; /* NULL while opening or when it could not be opened. */
    bool opening;        /* It is being made, read, or waits for that. */
    struct lane_slot *next_to_open;
    bool is_unverified;    /* Its log was marked as unverified while it was opening. */
    struct bytes settings; /* By the catalog; empty: not known yet. */
    uint64_t settings_version;
    uint32_t origin_turn, origin_turns;
    struct bytes inbound_sharers;
    uint64_t preferred, preferred_else;   /* Node ids; 0: none. */
    uint64_t pinned;                      /* The same; it goes before. */
    struct lane_pause returned;           /* To where it is wanted, */
    struct lane_pause relieved;           /* and to somebody who is not slow. */
    uint64_t drained_ms;                  /* The same: last given away as this node is drained. */
    char stays[192];                      /* Why it leads still, though it is drained; "": no reason. */
    uint64_t leader, term;                /* As last seen; leader 0: unknown. */
    uint64_t heard_ms;                    /* Monotonic: a leader of it last spoke to this node. */
    uint64_t led_since_ms;                /* Monotonic, when this node leads and is ready; else 0. */
    struct lane_reach reach;              /* As last told, */
    uint64_t reach_ms;                    /* then (monotonic). Silence means that all is well. */
    uint64_t given_ms;                    /* Monotonic: when it was given to one that reaches the endpoint, */
    int64_t given_close_ms;               /* for the window that closes then; 0: there was none. */
    bool stands_first;                    /* Made just now, and this replica should be its first leader. */
    uint64_t reopen_ms, reopen_gap_ms;    /* Could not be opened: tried again then (monotonic). */
    bool counted_leader, counted_stopped; /* In the lane's figures. */
    char why[256];                        /* Why it is not open, or stopped. */
    enum sg_err open_err;                 /* With shard NULL. */
    struct salvage salvage;
    struct lane_history history;
    enum slot_stage stage;
    uint64_t
        counted_ms; /* Monotonic: its group may have counted on it then, though it is to go; 0: it is not. */
    struct catalog_place place; /* By the catalog, when is_ordered. */
    bool is_ordered;
    bool is_placed;  /* Of a leader: at its last look the replicas were those. */
    bool is_stirred; /* lane_rest.c */
    struct replica_job replica_job;
    uint64_t judged_floor;        /* The replica is known not to be below it (place.floor). */
    struct lane_loading *loading; /* With SLOT_LOADS. */
    struct group_read invitation; /* While is_inviting: a majority says that we lead. */
    uint64_t invited;             /* The node that is to begin a replica, */
    uint64_t invited_version;     /* by this place.version. */
    bool is_inviting;
    struct message_placing placing; /* As last told. */
    uint64_t
        snapshot_left_bytes; /* Of the one on its way to placing.node, behind the last chunk that left. */
    struct standby_mark {
        uint64_t node;
        uint64_t index, at_ms;  /* The log ended there then (monotonic). */
        uint64_t level_ms;      /* It has all that there was then. */
    } standbys[STANDBYS_MAX];   /* Of a leader. */
    struct lane_times *times;   /* Of its submissions; NULL: it had none of late. */
    struct transport transport; /* Of its replica: the lane's, except in a drill (lane_drill.c). */
    uint64_t silent_until_ms;   /* Monotonic; 0: there was none. */
    bool dies;                  /* And is freed when it is idle. */
    bool hears;                 /* And says nothing. */
};
/* Add a slot for a group that has none. */
struct lane_slot *lane_slot_add(struct lane *l, uint64_t group);
/* It counts in the lane's figures while it is here. */
void lane_slot_stage(struct lane_slot *s, enum slot_stage stage);
/* It may count otherwise in the lane's figures now. */
void lane_slot_count(struct lane_slot *s);
bool lane_slot_is_silent(const struct lane_slot *s);
void lane_slot_receive(struct lane_slot *s, uint64_t from, const struct message *m);
struct log_scope lane_scope(const struct lane *l);
/* For a group that the owner runs on this lane. */
struct group_options lane_group_options(struct lane *l, uint64_t group);

/* --- Leader changes and their causes (lane_history.c) ----------------------------------- */

/* Call with each message for the slot, before its shard gets it. */
void lane_history_hear(struct lane_slot *s, uint64_t from, const struct message *m);
/* Call when this node starts a leadership transfer. */
void lane_history_intend(struct lane_slot *s, enum leader_cause cause);
/* Call when s->leader or s->term may have changed. */
void lane_history_note(struct lane_slot *s);

/* --- Replicas that come and go (lane_place.c) ------------------------------------------- */

/* What the catalog wants of this slot has changed, or it was just made. */
void lane_slot_placed(struct lane_slot *s, const struct shard_order *order);
/* A leader says that the replica of this group may begin. */
void lane_joined(struct lane *l, uint64_t from, const struct message *m);
/* Towards what the catalog wants: each second of all groups, and in between of those that an operation waits
 * for. */
void lane_place_tick(struct lane *l, bool is_second);
/* Of silent nodes (struct group_placing) the one to invite after this one, of those that are linked; 0: none. */
uint64_t lane_next_silent(const struct lane *l, uint32_t silent, uint64_t after);

/* Each second: how far standbys are behind (lane_standby.c). */
void lane_standby_tick(struct lane *l);

/* --- Replicas that go to another lane of the node (lane_move.c; relocate.h) ------------------- */

/* It gives leadership away and stops. SG_OK: nothing of it runs, and the store has committed all that it has of it. SG_BUSY: not
 * yet, ask again. SG_REFUSED: it goes on here, why ends a sentence. is_late: it has had time enough. */
MUST_USE enum sg_err lane_slot_quiets(struct lane *l, uint64_t group, bool is_late, char *why,
                                      size_t why_size);
/* Has the store nothing of the group? Then no replica of it begins here any more, until lane_slot_is_left(). */
MUST_USE bool lane_slot_is_vacant(struct lane *l, uint64_t group);
/* What this lane's store has of the group counts for nothing and is removed, some rows at a time. */
void lane_slot_is_left(struct lane *l, uint64_t group);
/* The store has the group's replica, whole: it runs here from now on. */
void lane_slot_arrives(struct lane *l, uint64_t group);

/* --- A shard that is restored (lane_restore.c) ------------------------------------------------ */

/* What the catalog wants of it has changed: a replica below the floor stops at once. */
void lane_slot_fence(struct lane_slot *s);
/* Such a replica goes, and so does what has come of a backup that nobody goes on with. true: nothing else is to be done
 * with the slot now. */
bool lane_slot_restore_tick(struct lane_slot *s);
/* Of the backup that the catalog names (shard/replica/restore.h). Caller-allocated; the caller's again in done(). */
struct lane_piece {
    struct span data;
    struct digest next;
    /* SG_OK: it is durable. Else it makes no sense (why), and all that had come is given up. */
    void (*done)(struct lane_piece *p, enum sg_err err);
    char why[256];
};
/* Does it take one now, and which, from 0? */
bool lane_slot_wants_piece(const struct lane_slot *s, uint64_t *number);
/* That one. SG_OK: done() will come. SG_INVALID: it is another. SG_BUSY: the store has no room. */
MUST_USE enum sg_err lane_slot_load(struct lane_slot *s, struct lane_piece *p);

/* --- Which slots a tick looks at (lane_rest.c) ------------------------------------------------ */

void lane_slot_stir(struct lane_slot *s);
void lane_stir_all(struct lane *l);
/* Each second, behind all looks: those that need none are left out from now on. */
void lane_rest(struct lane *l);

/* --- How long submissions take (lane_times.c) --------------------------------------------------- */

struct lane_quantiles {
    bool is_known; /* false: there was no submission within SUBMIT_TIMES_IDLE_MS. */
    uint64_t p50_us, p99_us;
};
/* This node has answered a submission as the leader. Allocates only for the first one of an idle shard. */
void lane_slot_submitted(struct lane_slot *s, uint64_t took_us);
void lane_slot_times_tick(struct lane_slot *s, uint64_t now_ms); /* Once a second. */
/* Of the newest interval of SUBMIT_TIMES_MS that had submissions; until the first has ended, of that one. */
struct lane_quantiles lane_slot_quantiles(const struct lane_slot *s);

/* --- Drills (lane_drill.c) ------------------------------------------------------------------ */

enum lane_drill {
    LANE_DRILL_DIES,  /* It neither says nor hears anything, and begins again from its disk afterwards. */
    LANE_DRILL_HANGS, /* The same, and it goes on as if nothing had been. */
    LANE_DRILL_CUT,   /* It hears all, and nobody hears it. */
};
/* For so long that becomes of its replica, which is open. SG_BUSY: something does already, or the node leaves. */
MUST_USE enum sg_err lane_slot_drill(struct lane_slot *s, enum lane_drill what, uint64_t for_ms);
void lane_slot_drill_tick(struct lane_slot *s); /* Once a second. */

/* The catalog stands at this level. From the loop of lane 0. */
void lane_level(struct lane *l, const struct level_settings *level);

/* The node's keyring has more keys, or wants them. From the loop of lane 0. */
void lane_keys(struct lane *l);

/* What people want of who leads, for now (steer.h). */
struct lane_steering {
    struct task task;
    struct lane *lane;
    uint32_t drained; /* A bit each (id - 1). */
    bool is_forced;   /* This node's own drain. */
    bool is_paused;
    size_t pins_count;
    struct lane_pin {
        uint64_t group, node;
    } pins[];
};
/* From the loop of lane 0; takes it over (lane_steer.c). */
void lane_steer(struct lane_steering *s);

/* Some of its replicas' nodes can't reach the endpoint of this group. From the loop of lane 0. */
void lane_reached(struct lane *l, uint64_t group, const struct lane_reach *view);

/* Open what the store has of its group, soon. */
void lane_slot_open(struct lane_slot *s);
/* Once a second: a replica whose log is damaged begins anew (lane_salvage.c). */
void lane_slot_salvage(struct lane_slot *s);
/* The group of this lane's store that s names, which must not be open: drop its log.
 * false: not now, or it was tried a moment ago; else s->done() is called. */
bool lane_salvage(struct lane *l, struct salvage *s, const char *why);
/* Did this group stop over a damaged log? Fills in what s needs of it. */
bool salvage_is_due(struct salvage *s, const struct group *g);

/* --- A store that is an old copy (lane_unverify.c) ------------------------------------- */

/* Caller-allocated; the caller's again in done(), which runs on reply_to once the marks are durable. */
struct lane_unverify {
    struct lane *lane;
    struct loop *reply_to;
    void (*done)(struct lane_unverify *request);
    struct task task;
    struct writer_job job;
};
/* Have every replica of the lane verify its log. From any loop. The lane must get no Raft message until done(). */
void lane_unverify(struct lane_unverify *request);

/* --- Who leads (lane_lead.c) --------------------------------------------------------- */

/* Of a group that this node leads, the replica to hand it to: linked, heard from,
 * staying, of these one whose clock is right, and of these the furthest. 0: there is none. */
uint64_t lane_heir(const struct lane *l, const struct group_status *status);
/* The same of some nodes, a bit each (id - 1). */
uint64_t lane_heir_among(const struct lane *l, const struct group_status *status, uint32_t among);
/* lost does not lead any more. Of the replicas that may still be alive, one should stand
 * first: the highest hash of group and node, so that leaders spread, and of drained ones none while there is
 * another. Is it ours? */
bool lane_is_likeliest(const struct lane *l, const struct group_status *status, uint64_t lost);
/* Each second: leadership goes away from this node while its clock
 * is off, or it lacks the key that payments are encrypted with, or, once a window, when it can't
 * reach the bank and another one can; what waited for a clock goes on. */
void lane_lead_tick(struct lane *l);
/* Is there nothing that speaks against this node as leader of s: it is here and stays, keeps its replica, is neither drained
 * nor slow, has the key, a right clock, and a way to the bank as far as is known? */
bool lane_may_lead(const struct lane_slot *s, uint64_t node, uint64_t now_ms);
/* May it lead s instead of this node, which should not? The same, but where neither reaches the bank that is no reason to stay. */
bool lane_may_relieve(const struct lane_slot *s, uint64_t node, uint64_t now_ms);
/* Hands s over, and says so in the log; why: one word. */
void lane_hand_over(struct lane_slot *s, uint64_t to, enum leader_cause cause);

/* --- Who is wanted to lead (lane_steer.c) ---------------------------------------------- */

/* Each tick, while this node is drained: leadership of some groups goes to others. */
void lane_drain_step(struct lane *l);
/* Each second: one leader of the node goes where it is pinned or preferred; or, when nodes came and nobody cares,
 * from who leads much to who leads little. */
void lane_wanted_tick(struct lane *l);
/* Of a group that this node leads: the nodes that vote (voters), and of these those that are here, stay and lack next to
 * nothing; a bit each (id - 1). */
uint32_t lane_fit(const struct lane *l, const struct group_status *status, uint32_t *voters);
/* Why this node leads a guest still, though it is drained; "": it is not; NULL: it does not lead it. */
const char *lane_guest_stays(const struct lane *l, size_t guest);

/* --- The end (lane_leave.c) ---------------------------------------------------------- */

/* Leadership first, then writes, then the groups; left() is called when there is
 * nothing under way. */
void lane_leave(struct lane *l);
/* One step of it, at each tick. For lane.c. */
void lane_leave_step(struct lane *l);
/* After left(): nothing of this lane runs any more. */
void lane_halt(struct lane *l);
void lane_release(struct lane *l);

#endif
