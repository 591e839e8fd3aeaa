/* A node: everything of one shardgated process except how it reaches the world.
 *
 * The seams come in with the options, so the same code runs in the daemon
 * (libuv, LMDB, NNG, directories) and in the simulator (virtual time, memory).
 *
 * Calling sequence: node_new(), node_start(); node_frame(), node_peer_up/down()
 * and node_request() as they come; node_leave() for an orderly end, then
 * node_free() once on_left was called.
 *
 * Threads: all functions on the loop of lane 0, except where said. */
#ifndef SUPERVISOR_NODE_NODE_H
#define SUPERVISOR_NODE_NODE_H

#include "proto/client.h"
#include "proto/frame.h"
#include "proto/base/hash.h"
#include "proto/base/loop.h"
#include "shard/ach/calendar/zone.h"
#include "shard/ports/bank.h"
#include "storage/journal/disk.h"
#include "storage/kv.h"
#include "supervisor/config/founder.h"
#include "supervisor/node/lane/link.h"

struct node;
struct poster;
struct verb;

struct lane_seams {
    struct loop *loop;
    struct kv *kv;
    struct bank *bank;
    struct poster *poster; /* NULL: programs of others are not told or asked anything. */
    struct disk *journal;  /* NULL: whatever must be durable waits for a commit of kv. */
};

struct node_options {
    const char *cluster;
    const char *name; /* One of the founders, unless it joins. */
    const struct founder *founders;
    size_t founders_count; /* REPLICAS_MIN to REPLICAS_MAX: all hold the catalog. */
    bool joins;            /* It is no founder: it founds nothing, and waits until the founders take it in. */
    const char *node_zone; /* What fails with it: a rack, a room; NULL or "": its file says nothing. */
    struct lane_seams lanes[LANES_MAX];
    size_t lanes_count;
    size_t
        own_lanes_count; /* Of these the last ones: each for a group that has it for itself. The number of the others is
                             * fixed for the life of a data directory. */
    struct link *link;
    /* What can be asked, by kind: REQUEST_KINDS of them (supervisor/verbs/table.h); one
     * whose run is NULL is not known here. Borrowed for the node's life. */
    const struct verb *verbs;
    const struct zone *(*zone)(void *impl, struct span name);
    void *zone_impl;
    /* May an endpoint's directory have this name? false: why ends a sentence about it.
     * Does not block. Called with impl; NULL: any may. */
    bool (*place)(void *impl, struct span path, char *why, size_t why_size);
    /* What this machine is like: calls found() for each thing that it looks at, with state "OK", "WARN" or "FAIL".
     * Blocks. On a worker; NULL: nobody knows. */
    void (*machine)(const void *impl,
                    void (*found)(void *to, const char *state, const char *check, const char *text),
                    void *to);
    const void *machine_impl;
    /* As in shard_options. Called with impl, on any lane's thread; NULL: there is no directory. */
    struct participant (*participant)(void *impl, struct span file, struct aba rdfi);
    /* Signs with this node's key, and appends the certificate for it; false: it has none. Called with impl;
     * NULL: the same. */
    bool (*sign)(void *impl, struct span data, struct bytes *signature, struct bytes *certificate);
    /* This node leads a shard from now on, or does no more. Called with impl, on any lane's thread; must not block.
     * NULL: nobody wants to know. */
    void (*leads)(void *impl, struct aba shard, bool leads);
    /* Who records traces; borrowed. NULL: nobody. */
    const struct tracer *tracer;
    /* What is unsafe in its setup, for status; borrowed. */
    const char *warnings[FINDINGS_MAX];
    size_t warnings_count;
    bool is_legacy;        /* 0.1.0 created its data directory, so it delivers through unsafe directories, */
    bool tolerates_places; /* and takes a drop_dir or staging_dir that place() refuses. */
    const char *spool_dir; /* NULL: memory only. */
    const char *audit_dir; /* As in shard_options; borrowed. */
    uint64_t trailing_entries;      /* >= inflight_entries. */
    uint64_t scrub_every_ms;        /* 0: SCRUB_EVERY_MS. */
    unsigned inflight_entries;      /* 0: INFLIGHT_ENTRIES_MAX. */
    size_t snapshot_chunk_bytes;    /* 0: SNAPSHOT_CHUNK_BYTES. */
    uint32_t patience_us;           /* 0: PATIENCE_US. */
    size_t send_turn_bytes;         /* 0: SEND_TURN_BYTES. */
    size_t install_slice_rows;      /* 0: INSTALL_SLICE_ROWS. */
    size_t journal_segment_bytes;   /* 0: JOURNAL_SEGMENT_BYTES. */
    uint32_t seal_step_members;     /* 0: SEAL_STEP_USUAL. */
    uint32_t encrypted_piece_bytes; /* 0: ENCRYPTED_PIECE_BYTES. */
    unsigned election_timeout_ms;
    unsigned heartbeat_ms;
    int64_t clock_off_max_ms; /* 0: CLOCK_OFF_MAX_MS. */
    uint32_t level_max; /* The highest level it speaks; 0: LEVEL_MAX. Less: an earlier program, for tests. */
    uint32_t level_built_min; /* As in shard_options. */
    bool
        moved_by_hand; /* Replicas are changed in the groups themselves, and nobody puts them right: for tests. */
    const uint8_t *key;  /* The key-encryption key, KEY_SIZE bytes, which opens the catalog's keys;
                               * NULL: this node has none. Copied. */
    struct digest build; /* Of the program, for others to compare; zeros: unknown. */
    /* The node can't go on (its store failed): end the process. */
    void (*on_fatal)(void *impl, enum sg_err err, const char *why);
    void (*on_left)(void *impl); /* node_leave() is complete. */
    void *impl;
};

/* SG_INVALID (options), SG_REFUSED (the data directory belongs to another node,
 * cluster or lane count), SG_CORRUPT, SG_IO; why says which and what to do. The
 * options' strings and arrays are copied, the seams are borrowed. */
MUST_USE enum sg_err node_new(const struct node_options *options, struct node **out, char *why,
                              size_t why_size);
void node_start(struct node *n);

/* A frame from the link; taken over. from: as the link has proved, 0: it has not. Returns the
 * node that it was proved to come from, 0: nobody knows. */
uint64_t node_frame(struct node *n, uint64_t from, struct bytes *frame);
void node_peer_up(struct node *n, uint64_t peer);
void node_peer_down(struct node *n, uint64_t peer);

/* An encoded request of a client (borrowed). who: as it has proved, "user/alice" or by a token
 * (proto/settings/token.h); "": nobody knows; NULL: this machine's own, who may do everything. from: its address,
 * "" on this machine. reply is called exactly once, on
 * this loop, with an encoded reply that is taken over, perhaps before this returns. */
void node_request(struct node *n, const char *who, const char *from, struct span request,
                  void (*reply)(void *token, struct bytes *reply), void *token);

/* Does the catalog know this token (token_caller())? SG_OK; SG_REFUSED; SG_UNAVAILABLE: this node
 * does not know the catalog yet. why is a sentence. */
MUST_USE enum sg_err node_login(const struct node *n, const char *who, char *why, size_t why_size);

/* The certificate that this node shows: when it expires (Unix time in seconds), and why a new one
 * was not taken ("": it was). For status; a node that is never told speaks in clear. */
void node_certificate(struct node *n, int64_t expires_s, const char *why);

/* Where copies of the audit trail go; why they don't ("": they do). For status. */
enum exporter_to { EXPORTER_FILE, EXPORTER_SYSLOG, EXPORTERS };
void node_export_trouble(struct node *n, enum exporter_to to, const char *why);

/* Why there is no new backup though it is time; "": there is. For status. */
void node_backup_trouble(struct node *n, const char *why);
/* Unix time of the newest backup of this node. For its age in the metrics. */
void node_backup_taken(struct node *n, int64_t taken_ms);

/* What keeps files from being taken in as payments, or was refused; "": nothing. For status. */
void node_intake_trouble(struct node *n, const char *why);

/* Why the directory of participants is not read; "": it is. For status. */
void node_participants_trouble(struct node *n, const char *why);

/* Hand leadership over, finish what is being written, close the groups. */
void node_leave(struct node *n);
/* Frees at once. After on_left, or (simulator) when the whole world of this
 * node is gone with it: nothing pending on its loops may run afterwards. */
void node_free(struct node *n);

enum node_state { NODE_FORMING = 1, NODE_RUNNING, NODE_REFUSED, NODE_LEAVING, NODE_LEFT, NODE_STATES };
const char *node_state_name(enum node_state s);
enum node_state node_state(const struct node *n);

#endif
