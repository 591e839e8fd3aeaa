/* The control plane's state (group 0): the replicated configuration.
 *
 * catalog_apply() is the machine's pure function; the model is what a node
 * keeps in memory of it; the plan says what a configuration file would change. */
#ifndef SUPERVISOR_CATALOG_CATALOG_H
#define SUPERVISOR_CATALOG_CATALOG_H

#include "proto/base/keyring.h"
#include "proto/operation.h"
#include "proto/proposal.h"
#include "shard/ports/machine.h"

/* Which of the shards with its immediate origin a shard is, by routing number from 0, and of how many. With streams a
 * shard has several origins: then it is among all shards that have one of them, and so on. */
struct origin_turn {
    uint32_t turn, turns;
};
/* out[i]: of shards[i], in any order. */
void catalog_origin_turns(const struct shard_settings *shards, size_t count, struct arena *a,
                          struct origin_turn *out);

/* A shard with what the nodes need to know, resolved. */
struct catalog_shard {
    struct shard_settings settings;
    uint64_t version;                /* Of the newest object that it uses. */
    uint64_t replicas[REPLICAS_MAX]; /* Node ids. */
    size_t replicas_count;
    uint64_t preferred, preferred_else; /* Node ids; 0: none. */
    struct origin_turn origin;
};

struct catalog_model {
    struct arena arena;
    uint64_t version;            /* Log index of the last change; 0: never changed. */
    struct level_settings level; /* Where the cluster stands (proto/level.h). */
    struct cluster_settings cluster;
    struct node_settings *nodes; /* The members, by name. */
    size_t nodes_count;
    struct node_settings *removed; /* Those that were; their ids stay theirs. */
    size_t removed_count;
    struct key_settings *keys; /* In no order. */
    size_t keys_count;
    struct catalog_shard *shards;        /* As in cluster.shards, ascending by routing number. */
    struct proposal_settings *proposals; /* Ascending by name. */
    size_t proposals_count;
    struct operation_settings *operations; /* Ascending by name. */
    size_t operations_count;
    struct steering_settings *drains, *pins; /* Ascending by name. */
    size_t drains_count, pins_count;
    struct past_settings *pasts; /* Ascending by version; the last one made what there is. */
    size_t pasts_count;
    struct steering_settings pause; /* made_ms 0: leaders move by themselves, as ever. */
    uint64_t *endpoint_versions, *originator_versions, *calendar_versions;
    uint64_t defaults_version; /* If they have something that shards use; else 0. */
};

struct catalog_model *catalog_model_new(void);
void catalog_model_free(struct catalog_model *m);
/* Read everything anew. SG_CORRUPT, SG_IO, SG_UNSUPPORTED (the catalog stands at a
 * level that rows->level_max does not reach): m is as before. */
MUST_USE enum sg_err catalog_model_load(struct catalog_model *m, struct rows *rows);
/* Of everything the catalog holds: equal on nodes that go by the same. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err catalog_digest(struct rows *rows, struct digest *out);
/* NULL: no such shard. */
const struct catalog_shard *catalog_model_shard(const struct catalog_model *m, struct aba routing_number);
/* A routing number that differs in one or two digits, or a swap; 0: none. */
struct aba catalog_model_nearest(const struct catalog_model *m, struct aba routing_number);
/* Of objects that have their name at this offset: " (did you mean n2?)" for the one that a mistyped name is nearest to,
 * or "". Returns out. */
#define CATALOG_MEANT_SIZE (NAME_SIZE_MAX + 24)
const char *catalog_meant(const void *objects, size_t count, size_t size, size_t name_at, struct span name,
                          char out[CATALOG_MEANT_SIZE]);
/* The same of the cluster's nodes. */
const char *catalog_meant_node(const struct catalog_model *m, struct span name, char out[CATALOG_MEANT_SIZE]);
/* Everything this shard needs, encoded (appended to out). */
void catalog_model_compose(const struct catalog_model *m, const struct catalog_shard *s, const char *cluster,
                           struct bytes *out);

/* --- Who holds what (place.c) ----------------------------------------------------------- */

/* What a node has to do with a group. */
struct catalog_place {
    /* Version of the catalog from which on it wants this. Whoever makes it true tells of it by this number,
     * so that nothing that was true of an earlier wish is taken for this one. */
    uint64_t version;
    /* Ids of the nodes that are to vote, and behind them of those that get everything and do not vote. */
    uint64_t voters[NODES_AT_ONCE_MAX];
    size_t voters_count, listeners_count;
    /* This node holds a replica, or is to hold one; or it did until now, and an operation under way has not
     * taken it away yet. */
    bool is_held;
    /* If it has none yet: it writes the group's first entry, with these; 0: the group runs, and takes it in. */
    uint64_t founders[REPLICAS_MAX];
    size_t founders_count;
    bool is_watched; /* An operation waits until it is true. */
    uint64_t floor;  /* As in struct shard_settings. */
    /* This node is to be given the backup of this digest; zeros: none. Then the founders begin with that, as of
     * restored_ms (Unix time), and not with a first entry. */
    struct digest backup;
    int64_t restored_ms;
};
void catalog_place(const struct catalog_model *m, const struct catalog_shard *s, uint64_t node,
                   struct catalog_place *out);
/* Does this operation end only when the shard's replicas are where they should be? */
bool catalog_concerns(const struct catalog_model *m, const struct operation_settings *o,
                      const struct shard_settings *s);
/* Of the groups that every node holds: the catalog and the audit trail. */
void catalog_place_shared(const struct catalog_model *m, struct catalog_place *out);
/* NULL: there is none. */
const struct node_settings *catalog_model_node(const struct catalog_model *m, uint64_t id);
const struct node_settings *catalog_node_named(const struct catalog_model *m, struct span name);
/* Its data directory is lost, or it has had none, and it has no other one yet. */
bool catalog_is_gone(const struct node_settings *n);

/* One more node for a shard. */
struct catalog_search {
    const struct span *replicas; /* Names of the nodes that hold it. */
    size_t count;
    struct span without; /* It is not to be this one. */
    const size_t *load;  /* Replicas on each of the model's nodes; NULL: that counts for nothing. */
    uint32_t turn;       /* Any number: of equals it is another one for each shard. */
};
/* NULL: all that stay in the cluster hold one. */
const struct node_settings *catalog_choose(const struct catalog_model *m, const struct catalog_search *s);
/* Of these replicas' nodes one that is in node's zone; NULL: none is. */
const struct node_settings *catalog_zone_neighbour(const struct catalog_model *m,
                                                   const struct node_settings *node,
                                                   const struct span *replicas, size_t count);
/* Counts the shard's replicas in. */
void catalog_count_load(const struct catalog_model *m, const struct shard_settings *s, size_t *load);

/* Adds the catalog's keys to a ring, those that its key-encryption key opens; it wants the newest.
 * Returns the first that another one would open; 0: none. */
uint32_t catalog_keys_open(const struct catalog_model *m, struct keyring *keys);
uint32_t catalog_keys_newest(const struct catalog_model *m); /* 0: there is none. */
/* A new key as an object of the catalog (key_settings_encode()), appended. once: a text that is
 * used for no other key. CHECKs that the ring has the key-encryption key. */
void catalog_key_make(const struct keyring *keys, uint32_t number, struct span once, int64_t now_ms,
                      struct bytes *out);

/* See machine_ops.apply. result gets catalog_result_encode(). */
MUST_USE enum sg_err catalog_apply(struct rows *rows, uint64_t index, uint64_t term, struct span command,
                                   struct bytes *result);

/* Every node has another data directory, by id - 1 (zeros: it had not come yet), as if the cluster were founded with them.
 * Of the shards that has() does not know (NULL: it knows all) nothing is left: their replicas' nodes begin with them.
 * Not for a catalog that somebody runs: of one whose cluster was lost (supervisor/recover). SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err catalog_refound(struct rows *rows, uint64_t index, const struct catalog_model *m,
                                     const struct identity *identities,
                                     bool (*has)(const void *impl, struct aba shard), const void *impl);

/* 1 to NAME_SIZE_MAX of A-Z a-z 0-9 - _ . with a letter or digit in front: what a
 * cluster, node, endpoint, originator or calendar may be called. */
bool catalog_is_name(struct span s);

/* By the rules of a level, do these objects fit together: names, references, limits, replicas among the
 * nodes, an ODFI not shared by two shards (their trace numbers would collide),
 * file name templates, a drop_dir in which no two shards' files can have one
 * name and which is nobody's staging_dir? The objects need not be in order.
 * SG_INVALID: why says which object and what to do, after its line ("line 7: ")
 * when that is known. */
MUST_USE enum sg_err catalog_check(uint32_t level, const struct cluster_settings *c,
                                   const struct node_settings *nodes, size_t nodes_count, char *why,
                                   size_t why_size);

/* How dangerous a change is, the worst first. */
enum catalog_risk {
    CATALOG_RISK_STOPS,  /* Payments are refused from then on or stay behind, or what was kept goes. */
    CATALOG_RISK_MONEY,  /* Where payments go, in whose name, or who has to look at them first. */
    CATALOG_RISK_ACCESS, /* Who may do what. */
    CATALOG_RISK_TIMES,  /* When things happen, and all else of what is there. */
    CATALOG_RISK_ADDS,   /* Something new, which nothing used until now. */
    CATALOG_RISKS
};
const char *catalog_risk_name(enum catalog_risk risk); /* "stops" ... */
/* Of an object as it is and as it will be (its struct); before NULL: it is new. */
enum catalog_risk catalog_risk_of(enum catalog_kind kind, const void *before, const void *after);

/* Shards, endpoints, originators and calendars that a file says nothing of: they stay as they are, which who wrote
 * the file may not expect. */
#define CATALOG_UNNAMED_TOLD 5
struct catalog_unnamed {
    struct span first[CATALOG_UNNAMED_TOLD]; /* "shard 231380104"; in the arena. */
    size_t count;                            /* Of all. */
};
void catalog_unnamed(const struct catalog_model *m, const struct cluster_settings *wanted, struct arena *a,
                     struct catalog_unnamed *out);

/* What bringing wanted into the catalog would change. Objects that the file
 * does not name stay as they are. Shards without replicas get some: three nodes,
 * spread. lines: one a changed object, for people ("+ shard 231380104 ...").
 * SG_INVALID (catalog_check() of the outcome), SG_REFUSED (a change that would
 * need data to move): why says what. Arrays live in the arena. */
struct catalog_plan {
    struct catalog_change *changes;
    size_t changes_count;
    struct catalog_change *before; /* Of each change, what there is; new: not encoded. NULL: not told. */
    struct span *lines;
    size_t lines_count;
    enum catalog_risk *risks; /* Of each line. NULL: not told. */
    struct span *differences; /* Of each line, what differs within its object, for people. NULL: not told. */
    struct aba *shards;       /* Those that get other settings, also through what they refer to. */
    size_t shards_count;
    struct span *warnings; /* What a person should know before it is done. */
    size_t warnings_count;
    struct aba *affected; /* The shards that a warning about accepted payments names. */
    size_t affected_count;
    struct aba retiring; /* A shard that would take no new payments from then on; 0: none. */
    size_t retiring_count;
    const struct catalog_unnamed *unnamed; /* NULL: not told. */
};
MUST_USE enum sg_err catalog_plan(const struct catalog_model *m, const struct cluster_settings *wanted,
                                  struct arena *a, struct catalog_plan *out, char *why, size_t why_size);
/* One more shard: as another one is, and what can't be the same is left out. */
struct shard_settings catalog_shard_like(const struct shard_settings *other, struct aba routing_number);
/* Does this shard poll exactly the inbound directories of the catch-all's template? template may be NULL. */
bool catalog_shares_inbound(uint32_t level, const struct shard_settings *template,
                            const struct shard_settings *s);
/* Give a shard that the catch-all creates its template's inbound directories. It removes no file from them. */
void catalog_inherit_inbound(uint32_t level, const struct shard_settings *template, struct shard_settings *s,
                             struct arena *a);
/* Append the ODFI (4 bytes) of each other shard that shares those directories with s. */
void catalog_inbound_sharers(const struct catalog_model *m, const struct shard_settings *s,
                             struct bytes *out);
/* Somebody pays to a routing number that no shard has: one is made for it, if the defaults want that. Without changes:
 * it is refused. */
void catalog_plan_unknown(const struct catalog_model *m, struct aba routing_number, struct arena *a,
                          struct catalog_plan *out);
/* Those that were made that way, and nobody has configured since. */
size_t catalog_unconfigured(const struct catalog_model *m);
/* The objects that sound changes leave behind, as if they were all there is: for people, who want to see what
 * they approve. In a. */
void catalog_changed_settings(const struct catalog_change *changes, size_t count, struct arena *a,
                              struct cluster_settings *out);

/* --- Earlier versions (past.c) --------------------------------------------------------------- */

/* The version that this change made. */
uint64_t catalog_past_version(const struct past_settings *p);
/* What differs between two versions, as the changes that lead from one to the other; to 0: the present one. They
 * are for people: nobody applies them. SG_NOTFOUND. */
MUST_USE enum sg_err catalog_past_compare(const struct catalog_model *m, uint64_t from, uint64_t to,
                                          struct arena *a, struct catalog_plan *out, char *why,
                                          size_t why_size);
/* The configuration as it was then. SG_NOTFOUND. */
MUST_USE enum sg_err catalog_past_settings(const struct catalog_model *m, uint64_t version, struct arena *a,
                                           struct cluster_settings *out, char *why, size_t why_size);
/* What bringing it back would change: a plan as catalog_plan()'s, whose errors it has, too. Who may come in, where
 * replicas are and what was added since stays. SG_NOTFOUND. */
MUST_USE enum sg_err catalog_plan_rollback(const struct catalog_model *m, uint64_t version, struct arena *a,
                                           struct catalog_plan *out, char *why, size_t why_size);

/* --- Operations (operate.c) --------------------------------------------------------------- */

/* What somebody wants to have moved. */
struct catalog_wish {
    enum operation_kind kind;
    struct aba routing_number; /* 0: of a node. */
    struct span from, to;      /* As in struct operation_settings. */
    struct span by, reason;
    struct span peer, client, zone; /* OPERATION_JOIN: of the node. */
    bool is_standby;                /* The same: it is on another site. */
    bool is_forced;                 /* Fewer nodes may fail afterwards. */
    /* OPERATION_REPLACE: the node has an empty data directory, and not the one that the catalog names. */
    bool is_empty;
    int64_t now_ms;
};
/* What beginning it would change; name: of the operation. Without changes it is under way already, or (name
 * empty) there is nothing to do. SG_NOTFOUND, SG_INVALID; SG_REFUSED: not now, or not without force. */
MUST_USE enum sg_err catalog_plan_operation(const struct catalog_model *m, const struct catalog_wish *wish,
                                            struct arena *a, struct catalog_plan *out, struct span *name,
                                            char *why, size_t why_size);
/* Back to what was before. Without changes it is on its way back already. SG_NOTFOUND; SG_REFUSED. */
MUST_USE enum sg_err catalog_plan_cancel(const struct catalog_model *m, struct span name, struct arena *a,
                                         struct catalog_plan *out, char *why, size_t why_size);
/* It is done, or wholly undone. */
void catalog_plan_end(const struct catalog_model *m, const struct operation_settings *o, int64_t now_ms,
                      struct arena *a, struct catalog_plan *out);
/* No group counts on the lost data directory of node o->to any more: this one takes its place. zone: as the node
 * says; empty: it stays as it was. */
void catalog_plan_return(const struct catalog_model *m, const struct operation_settings *o,
                         const struct identity *identity, struct span zone, struct arena *a,
                         struct catalog_plan *out);

/* --- A shard that comes back from a backup (restore.c) -------------------------------------- */

/* What a node says of its replica. */
struct catalog_seen {
    bool is_sound; /* It runs, and has its log and its rows. */
    bool leads;
    uint64_t term, last; /* Of its last entry: the index. */
    uint32_t voters;     /* By its own log, a bit each (id - 1). */
};
struct catalog_restore {
    struct aba routing_number;
    struct span by, reason;
    int64_t now_ms;    /* > 0 */
    bool is_forced;    /* Nodes that do not answer are off, and what others have beyond the backup may go. */
    bool needs_second; /* A second person. */
    /* Of the backup: */
    struct digest backup;
    uint64_t term, last;
    struct span identities;          /* Of the nodes that it knows, one behind the other. */
    uint64_t oldest_key, newest_key; /* Its payments may be encrypted with these and all between. */
    /* Of the nodes, a bit each (id - 1): those that were just asked, and those that wait with an empty data directory. */
    uint32_t answering, empty;
    struct catalog_seen seen[NODES_MAX]; /* By id - 1. */
};
/* What beginning it would change. Without changes it has begun already. name: of the operation; empty: the changes
 * begin nothing, and are for a second person to approve. SG_NOTFOUND, SG_BUSY; SG_REFUSED: why says what to do. */
MUST_USE enum sg_err catalog_plan_restore(const struct catalog_model *m, const struct catalog_restore *wish,
                                          struct arena *a, struct catalog_plan *out, struct span *name,
                                          char *why, size_t why_size);
/* Of the nodes that held the shard before, those that must still hear of the restore: they could be a majority.
 * knowing: those that have, or have no replica any more; a bit each (id - 1). */
uint32_t catalog_restore_awaits(const struct catalog_model *m, const struct operation_settings *o,
                                uint32_t knowing);

/* --- Nodes that come and go (nodes.c) ------------------------------------------------------- */

/* The next step in emptying the node that o removes: some of its replicas go to others, or, when is_empty (no group
 * counts on it any more), it is no node any more. Without changes: what is under way must end first. */
void catalog_plan_leaving(const struct catalog_model *m, const struct operation_settings *o, bool is_empty,
                          int64_t now_ms, struct arena *a, struct catalog_plan *out);
/* Shards that it still holds, or whose groups may count on it still: they are on their way from it, or were to come and
 * were called back. */
size_t catalog_held_count(const struct catalog_model *m, struct span node);
/* From now on the node is there; client empty: as it was. Without changes: it is so. SG_NOTFOUND, SG_INVALID. */
MUST_USE enum sg_err catalog_plan_address(const struct catalog_model *m, struct span node, struct span peer,
                                          struct span client, struct arena *a, struct catalog_plan *out,
                                          char *why, size_t why_size);

/* What removing this user, service or token (kind) would change: with somebody go his tokens.
 * SG_NOTFOUND; SG_INVALID: nobody could change this any more. */
MUST_USE enum sg_err catalog_plan_removal(const struct catalog_model *m, enum catalog_kind kind,
                                          struct span name, struct arena *a, struct catalog_plan *out,
                                          char *why, size_t why_size);

/* What a drain, a pin or the pause of this name would change, or (wanted NULL) its end, which is nothing when there is
 * none; one that stands gets the new reason and time. SG_NOTFOUND: there is no such node or shard; SG_REFUSED: a shard
 * would have nobody who may lead it; SG_INVALID: why says what. */
MUST_USE enum sg_err catalog_plan_steering(const struct catalog_model *m, enum catalog_kind kind,
                                           struct span name, const struct steering_settings *wanted,
                                           struct arena *a, struct catalog_plan *out, char *why,
                                           size_t why_size);
/* Is this node drained? NULL: no. */
const struct steering_settings *catalog_model_drain(const struct catalog_model *m, struct span node);

#endif
