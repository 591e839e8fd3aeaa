/* One Raft group: a host of libraft's raft_step() for one routing number or
 * the catalog.
 *
 * Everything here runs on the group's loop. Steps go in (a message, a timeout,
 * a proposal, durable writes), and what comes out is carried out: entries, term
 * and vote to the writer, messages through the output gate (I-1), committed
 * entries to the machine in the writer's transaction (I-2).
 *
 * Calling sequence: group_bootstrap() once in the life of the group on each
 * founding replica, group_join() on one that is added later; group_open();
 * group_receive(), group_propose() ...; group_stop(), then group_free() when
 * group_is_idle(); group_remove() when the group goes on without this node. */
#ifndef SHARD_ENGINE_GROUP_H
#define SHARD_ENGINE_GROUP_H

#include "proto/frame.h"
#include "proto/base/logger.h"
#include "proto/base/loop.h"
#include "shard/engine/sleep.h"
#include "shard/ports/machine.h"
#include "shard/ports/transport.h"
#include "storage/writer.h"

struct group;

struct group_options {
    uint64_t id;           /* Routing number as an integer; 0: the catalog. */
    uint64_t node;         /* This node's id, > 0. */
    const char *node_name; /* For log lines. Must outlive the group. */
    struct loop *loop;
    struct kv *kv;
    struct writer *writer;
    struct transport *transport;
    struct machine machine;
    uint64_t trailing_entries;   /* Kept behind a snapshot; >= inflight_entries (G6c). */
    unsigned inflight_entries;   /* To a follower, not acknowledged; 0: INFLIGHT_ENTRIES_MAX, the most. */
    size_t snapshot_chunk_bytes; /* Of a message; 0: SNAPSHOT_CHUNK_BYTES, the most. */
    size_t send_turn_bytes;    /* Of entries in one turn, and in one message; 0: SEND_TURN_BYTES, the most. */
    size_t install_slice_rows; /* Of a writer's job; 0: INSTALL_SLICE_ROWS, the most. */
    unsigned election_timeout_ms;
    unsigned heartbeat_ms;
    /* As long as it may take until all groups that open with this one have their leaders. So long a replica lets another one
     * stand first: the one that led last, or that is told to (group_stand()). A leader waits as long for the answer to
     * a heartbeat before it sends the next one, and half an election timeout at most. */
    uint32_t patience_ms;
    uint64_t scrub_every_ms;            /* All rows are counted about so often; 0: SCRUB_EVERY_MS. */
    const char *spool_dir;              /* For large snapshots; NULL: memory only. */
    _Atomic uint32_t *snapshot_senders; /* Running on this node, of all lanes; <= SNAPSHOT_SENDERS_MAX. */
    _Atomic bool *has_written;   /* Set whenever a term, a vote or entries are stored; NULL: nobody asks. */
    struct rows_memory *memory;  /* Of the lane, for as long as its writer; NULL: none. */
    struct dormitory *dormitory; /* Of the lane, for as long as the group runs; NULL: it never sleeps. */
    bool is_acted_on;            /* Each replica acts on what is applied: it is committed at once. */
    struct group_stored *stored; /* Read before, on another thread; NULL: group_open() reads it. */
};

/* libraft allocates by proto/base/mem.h from here on: by itself it is left half
 * changed when it gets no memory. Once in a process, before the first group and
 * while no other thread uses libraft. */
void group_use_memory(void);

/* Write term 1, no vote, and entry 1 (the configuration with these voters,
 * byte-identical on every replica whatever the order of nodes) in the caller's
 * transaction. SG_EXISTS: the group has been bootstrapped here. SG_INVALID: fewer than
 * REPLICAS_MIN or more than REPLICAS_MAX nodes, or one twice (G5). */
MUST_USE enum sg_err group_bootstrap(struct kv *kv, struct kv_txn *txn, uint64_t id, const uint64_t *nodes,
                                     size_t nodes_count);

/* What the leader of a running group says to a node that it takes in (join.c). */
struct group_floor {
    uint64_t index; /* Committed; 0: this node never had a replica, on any disk. */
    uint64_t term, leader;
};

/* Write, in the caller's transaction, what a replica begins with that a running
 * group has added, or is about to: no entry and no row; all it will know comes from
 * the leader. It votes for nobody who lacks what was committed at the floor, and
 * stands for nothing before it has that itself. SG_EXISTS: the group is here. */
MUST_USE enum sg_err group_join(struct kv *kv, struct kv_txn *txn, uint64_t id, struct group_floor floor);

/* The group has a committed configuration without this node: remove what the store has of it, in the
 * caller's write transaction, at most so many records; again, until is_over. Between two, and after a
 * crash, it is a replica that has lost its log. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err group_remove(struct kv *kv, struct kv_txn *txn, uint64_t id, size_t records,
                                  bool *is_over);

/* --- A group passes to another store of its node (copy.c) --- */

struct group_store {
    struct kv *kv;
    struct kv_txn *txn;
};
/* How far it is; zeroed: at the beginning. */
struct group_copy {
    unsigned part;
    uint8_t key[KEY_SIZE_MAX_BYTES + 1];
    size_t key_size;
    bool is_over;
};
/* In a write transaction of the other store, which has nothing of the group at the beginning: at most so many records and about so
 * many bytes more; again, until is_over. Nobody runs the group meanwhile. SG_CORRUPT: a record is damaged, kv_damage() says
 * which; what was copied is of no use. SG_IO. */
MUST_USE enum sg_err group_copy(const struct group_store *from, const struct group_store *to, uint64_t id,
                                struct group_copy *c, size_t records, size_t bytes);

/* What is known of a group beside its damaged records: by the process in which it ran until then,
 * or by whoever read its remains. 0: not known. */
struct group_known {
    uint64_t last_index;
    uint64_t term, voted_for; /* voted_for goes with a term. */
};

/* Of a group that group_open() calls damaged (SG_CORRUPT), or that stopped so: make, in the
 * caller's write transaction, a replica of it that can be opened. Its log is dropped, and its
 * rows, too, unless they are known to be good. What it has acknowledged is missing then, so
 * it does not stand for election, and votes for those only who must have it, until it has
 * got all of that from a leader (salvage.c); until then it counts as rebuilding.
 * SG_CORRUPT: its term or its vote can't be read and is not known, so nobody knows what it has
 * promised, or a page of the store is damaged: only a person can help; abort the transaction.
 * SG_NOTFOUND: there is no such group here. SG_IO. */
MUST_USE enum sg_err group_salvage(struct kv *kv, struct kv_txn *txn, uint64_t id,
                                   const struct group_known *known, const char *why);

/* The applied row, readable without an engine (offline inspection). */
struct applied_row {
    uint64_t index, term;
    uint64_t conf_index;
    struct span conf;
    struct digest digest; /* Chained over all that was applied. */
    uint64_t set;         /* The set hash of the rows (shard/ports/machine.h). */
    bool has_set;         /* false: written by a version that knew none. */
};
MUST_USE enum sg_err applied_row_get(struct rows *r, struct applied_row *out);
MUST_USE enum sg_err applied_row_put(struct rows *r, const struct applied_row *row);
/* The same where something was applied for certain: a row that is not there is damage. */
MUST_USE enum sg_err applied_row_expect(struct rows *r, struct applied_row *out);

/* --- A group that nobody runs (verify.c, refound.c) --- */

struct group_finding {
    uint64_t id, term, first, last; /* Entries. */
    uint64_t applied;
    bool is_rebuilding; /* It knows that it lacks something: only its log was looked at. */
    char why[96];       /* With SG_CORRUPT: what contradicts what; "": kv_damage() names a record. */
};
/* Reads all that the store has of the group. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err group_verify(struct kv *kv, struct kv_txn *txn, uint64_t id, struct group_finding *out);

/* The rows of a group whose cluster is lost, for changes that no log tells of. */
struct group_edit {
    struct rows rows; /* To be written between begin and end. */
    struct applied_row row;
    struct bytes conf;
    struct digester digester;
};
/* In the caller's write transaction: as if an entry of this index and term were applied. index: behind the applied one.
 * SG_CORRUPT, SG_IO: nothing is to be ended. */
MUST_USE enum sg_err group_edit_begin(struct group_edit *e, struct kv *kv, struct kv_txn *txn, uint64_t id,
                                      uint64_t index, uint64_t term);
/* err: of the changes, and returned if it is not SG_OK: then the transaction is to be aborted. */
MUST_USE enum sg_err group_edit_end(struct group_edit *e, enum sg_err err);
/* The group begins anew from its rows, with these voters and without a log, in a term behind this one and all before it.
 * All voters begin with the same rows; so each majority has them, as if they had come as a snapshot. The store must have
 * no log, term or vote of the group. SG_INVALID: as of group_bootstrap(). SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err group_refound(struct kv *kv, struct kv_txn *txn, uint64_t id, uint64_t term,
                                   const uint64_t *nodes, size_t nodes_count);

/* The group was restored, and goes on behind the term floor. Unless the store has a replica of that life (is_superseded is
 * false then, and nothing was written), whatever it has or gets of the group is one that has lost its log and neither life
 * believes, until group_remove() or log_forget(). Nobody runs it meanwhile. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err group_supersede(struct kv *kv, struct kv_txn *txn, uint64_t id, uint64_t floor,
                                     bool *is_superseded);

/* Everything that the store has of a group: reads the whole log and checks every record of
 * it, which may take long. Any thread; nothing may write to the group meanwhile, nor
 * until group_open() has got it, which tells what was wrong, too. */
struct group_stored *group_stored_read(struct kv *kv, uint64_t id);
/* Only of what group_open() did not get. */
void group_stored_free(struct group_stored *s);

/* Load from the store, or take over options->stored, and start. SG_NOTFOUND: never bootstrapped or joined here. SG_CORRUPT: a record is damaged or
 * contradicts another; why names it. SG_BUSY: too many readers. SG_IO. In each
 * of these cases nothing is running and nothing was written. */
MUST_USE enum sg_err group_open(const struct group_options *options, struct group **out, char *why,
                                size_t why_size);

/* A message of this group from a node. Anything may come: late, twice, out of
 * order, from a term long gone. m is borrowed. */
void group_receive(struct group *g, uint64_t from, const struct message *m);

/* A message of a group that does not run on this node. If kv has nothing of the group either, say so to a replica that
 * is verifying its log. */
void group_receive_absent(struct kv *kv, struct transport *transport, uint64_t from, const struct message *m);

/* A command on its way through the log. Caller-allocated; the caller's again in
 * done(), which is called exactly once, never before group_propose() returns. */
struct proposal {
    struct span command; /* Copied by group_propose(). */
    /* Answer when the entry is applied, without waiting until that is flushed
     * here: it is durable on a quorum, so it will be applied with the same result
     * whatever dies. Rows read right after may not show it yet (ran_index). */
    bool is_early;
    bool leaves_room; /* Refused already when the store has less than STORE_FREE_SPACE_MIN_BYTES left. */
    /* SG_OK: applied and durable here; index and result are set (result is
     *   borrowed for the call).
     * SG_NOTLEADER: not taken; nothing happened.
     * SG_UNKNOWN: leadership was lost with the entry under way: it may or may
     *   not be applied later.
     * SG_STOPPED: the group stopped; like SG_UNKNOWN when it had been taken. */
    void (*done)(struct proposal *p, enum sg_err err);
    uint64_t index;
    struct span result;
    uint64_t term; /* The engine's from here. */
    struct proposal *next;
};

/* SG_OK: taken, done() will come. SG_NOTLEADER, SG_BUSY (PROPOSALS_MAX, the
 * writer is too far behind, or what leaves_room says), SG_TOOBIG, SG_STOPPED: not taken, done() will
 * not come. */
MUST_USE enum sg_err group_propose(struct group *g, struct proposal *p);

/* A question that this leader may answer from its rows when done(SG_OK) comes: they
 * show then whatever anybody was told before group_read() was called, and a majority
 * has said since that nobody leads behind its back. Caller-allocated, the caller's
 * again in done(), which is called exactly once, never before group_read() returns. */
struct group_read {
    /* SG_OK: read now; what is durable here shows it (applied_index).
     * SG_NOTLEADER: leadership was lost: ask the next one.
     * SG_STOPPED. */
    void (*done)(struct group_read *r, enum sg_err err);
    uint64_t term, round, index; /* The engine's. */
    struct group_read *next;
};

/* SG_OK: done() will come; one round of messages answers all reads of a turn, and it is
 * asked for again until a majority hears it, so set a time limit of your own.
 * SG_NOTLEADER, SG_BUSY (READS_MAX), SG_STOPPED: not taken. */
MUST_USE enum sg_err group_read(struct group *g, struct group_read *r);

/* Ask for leadership to move to node (0: the replica that is furthest). It
 * happened when the role changes; it failed when group_status().transferee is 0
 * again and this node still leads. SG_NOTLEADER, SG_INVALID (not a voter),
 * SG_BUSY (a transfer is under way). */
MUST_USE enum sg_err group_transfer(struct group *g, uint64_t node);

/* One step in changing who replicates the group. To move a replica: group_join()
 * and group_open() on the new node; here, on the leader, GROUP_ADD, GROUP_PROMOTE
 * and then, for the old one, GROUP_REMOVE. Half-way it may stop for ever: each
 * step leaves a group that works. */
enum group_change {
    GROUP_ADD,     /* As a standby: it gets everything and does not vote. */
    GROUP_PROMOTE, /* A standby that has caught up becomes a voter. */
    GROUP_DEMOTE,  /* A voter becomes a standby. */
    GROUP_REMOVE,
};

/* SG_OK: it is in the log, and decided when group_status().is_changing is false
 *   again. With the leadership it may be lost: look at the replicas, ask again.
 * SG_NOTLEADER, SG_STOPPED.
 * SG_BUSY: not now: another change or a transfer of leadership is under way, the
 *   leader is new (G4), or the replica to be promoted is behind (G9): the leader
 *   now sees to it that it catches up. Ask again.
 * SG_INVALID: the node has not the part that the change is about; it leads (move
 *   leadership first); fewer than REPLICAS_MIN voters would be left (G5), or more
 *   than REPLICAS_MAX; the group would have too many replicas.
 * Unless SG_OK nothing happened. */
MUST_USE enum sg_err group_change(struct group *g, enum group_change change, uint64_t node);

/* Where a group stands on its way to the replicas that are wanted. Numbers are sent between nodes:
 * append only. */
enum group_step {
    GROUP_WAITS = 1,  /* For an entry, an election, or an answer. */
    GROUP_IS_ADDED,   /* A node gets into the configuration. */
    GROUP_BEGINS,     /* It is in, and says nothing yet. */
    GROUP_CATCHES_UP, /* It gets rows and entries. */
    GROUP_HANDS_OVER, /* The leader is to go: another one leads. */
    GROUP_KEEPS,      /* The one that is to go stays until a majority of the others answers. */
    GROUP_REMOVES,
    GROUP_IS_PLACED, /* The wanted nodes vote or listen, nobody else takes part, and that is committed. */
    GROUP_DEMOTES,   /* A voter only listens from now on. */
    GROUP_STEPS
};
struct group_placing {
    enum group_step step;
    uint64_t node;   /* That it is about; 0: none. */
    uint64_t left;   /* GROUP_CATCHES_UP: entries that it lacks. */
    uint32_t silent; /* Wanted nodes of the configuration that say nothing, a bit each (id - 1). */
};

/* Who is to take part in a group. */
struct group_wish {
    const uint64_t *nodes; /* Ids: first those that vote, then those that get everything and do not vote. */
    size_t voters_count, listeners_count;
};

/* Take the next step towards a group in which these nodes take part, and no other one. Nothing is kept of it: to be called again and again, on whoever leads, until it is placed. First those who are
 * wanted come in and catch up, then the others go, so that at each moment as many can fail as before.
 * may_hand_over: false: this leader stays one for now, even if it is to go. */
struct group_placing group_place(struct group *g, const struct group_wish *wish, bool may_hand_over);

/* The connection to node broke: if it led this group, or nobody is known to,
 * don't wait for the whole election timeout. likeliest: this replica should stand first; the others give
 * it a head start. Never disturbs a leader that is heard. */
void group_peer_lost(struct group *g, uint64_t node, bool likeliest);

/* Right after group_open() of a group that was bootstrapped a moment ago: stand
 * for election now, and again soon while other replicas are still making theirs,
 * instead of waiting for a whole election timeout. To be called on one replica;
 * if that one is down, the others' timeouts end as always. Nothing happens when
 * the group has had an election before. */
void group_stand(struct group *g);

struct group_replica {
    uint64_t node;
    bool is_voter; /* Else a standby. */
    bool is_leader;
    uint64_t match_index; /* Known to the leader only; else 0. */
    bool is_recent;       /* Heard within an election timeout (leader only). */
    bool installing;      /* A snapshot is on its way to it (leader only). */
    bool is_rebuilding;   /* It gets our rows, or entries that it lost (leader only), */
    bool is_new;          /* or it never had any. */
    bool is_distrusted;   /* By a person, and it has not said yet that it wants ours (leader only). */
    bool differs;         /* Its rows are others than ours (leader only), */
    bool has_counted;     /* and right by its own count. */
};

struct group_status {
    uint64_t id, term, voted_for, leader, transferee;
    bool is_leader;     /* libraft's state. */
    bool is_ready;      /* Leader with an entry of its own term applied. */
    bool is_changing;   /* A change of replicas is not decided, or one catches up. */
    bool is_asleep;     /* shard/engine/sleep.c */
    bool stopped;       /* Damaged or broken: see why. */
    enum sg_err failed; /* SG_OK unless it stopped by itself. */
    const char *why;
    uint64_t first_index, last_index, commit_index, applied_index, mark_index;
    uint64_t ran_index;   /* Applied, flushed here or not: early answers reach this far. */
    struct digest digest; /* At applied_index. */
    uint64_t set;         /* The set hash of the rows there (shard/ports/machine.h). */
    struct group_replica replicas[REPLICAS_MAX * 2];
    size_t replicas_count;
    uint64_t elections, snapshots_sent, snapshots_installed;
    uint64_t confirmed_index; /* Of a leader: a majority has its rows up to here (I-17). */
    bool is_rebuilding;       /* This replica's rows are wrong: see why. The leader's are on their way. */
    uint64_t rebuilds;        /* Done since it was opened. */
    bool is_unverified;       /* Its log is being compared with the other voters' (survey.c). */
    bool is_undecided;        /* Of a leader: replicas differ, and no majority says who is right. */
    bool has_counted;         /* Then: its own rows are right by their count. */
};
void group_status(const struct group *g, struct group_status *out);
/* Of a leader: is this other replica heard from, and does it lack so little that it could take over at once? */
bool group_replica_is_near(const struct group_status *status, const struct group_replica *r);

/* The newest index that this replica has applied, flushed or not. */
uint64_t group_ran(const struct group *g);

/* I-17: before a leader acts on what its rows said when group_ran() was index, a
 * majority of replicas, itself included, must have had the same rows at index or
 * behind it. Returns up to where that is known in this term; when it is less than
 * index the others are asked, again and again, and machine_ops.confirmed() follows
 * each time that more is known. Of a replica that does not lead: 0. */
uint64_t group_confirm(struct group *g, uint64_t index);

/* The owner found a damaged record (SG_CORRUPT) among the group's rows: this replica
 * believes none of them any more and gets the leader's, as when the engine finds one;
 * another replica leads meanwhile. Or one of a later program (SG_UNSUPPORTED): the
 * group stops for good. */
void group_damaged(struct group *g, enum sg_err err, const char *why);

/* Of a leader: a person says that the rows of this replica, which may be the leader's own,
 * are not to be believed. It gets the leader's; of the leader, those of the next one.
 * SG_OK: it is told again and again until it says that it wants them (group_replica);
 * the order ends with the leadership. SG_NOTLEADER, SG_STOPPED. SG_INVALID: it is no
 * replica. SG_UNAVAILABLE: it is not heard, or nobody else is who has rows to give. Unless
 * SG_OK nothing happened. */
MUST_USE enum sg_err group_distrust(struct group *g, uint64_t node, const char *reason);

/* The node may have lost entries, terms and votes that it acknowledged. Step down, and verify the log against the other
 * voters' (survey.c). The caller stores the mark (log_unverified_put()). */
void group_unverify(struct group *g);

/* Stop timers and take no more events; proposals end with SG_STOPPED. */
void group_stop(struct group *g);
/* No job is with the writer, no work elsewhere. */
bool group_is_idle(const struct group *g);
/* The group must be stopped and idle. */
void group_free(struct group *g);

/* The node of the n-th other replica, from 0, in the newest configuration; 0: there are no more. */
uint64_t group_replica(const struct group *g, unsigned n);

/* What a log entry is, for people: "command", "barrier", "change". */
const char *group_entry_type_name(uint8_t type);

#endif
