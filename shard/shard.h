/* One routing number put together: its group, its state machine, and what only
 * its leader does (take submissions, close windows, build files, upload).
 *
 * Everything on the shard's loop. Memory of callbacks' arguments is borrowed
 * for the call unless said otherwise. */
#ifndef SHARD_SHARD_H
#define SHARD_SHARD_H

#include "proto/client.h"
#include "shard/ach/calendar/zone.h"
#include "shard/duties/clock.h"
#include "shard/duties/participant.h"
#include "shard/duties/submission.h"
#include "shard/engine/group.h"
#include "shard/state/state.h"
#include "shard/ports/bank.h"
#include "shard/upload/status.h"

struct poster;
struct tracer;
struct shard;

struct shard_options {
    struct group_options group; /* machine is set by shard_open(). */
    struct bank *bank;
    struct poster *poster;       /* NULL: programs of others are not told or asked anything. */
    const struct tracer *tracer; /* NULL: nobody records traces. */
    const char *cluster;         /* Part of attempt names; must outlive the shard. */
    const char *(*name_of)(void *impl, uint64_t node); /* A node's, for people. */
    /* A time zone by name, or NULL when there is no such zone; valid for ever. */
    const struct zone *(*zone)(void *impl, struct span name);
    /* The settings this shard should have by the catalog as this node knows it,
     * encoded, and their version; SPAN_NONE: not known yet. */
    struct span (*settings)(void *impl, struct aba routing_number, uint64_t *version);
    /* Of the shards that send with this one's immediate origin, which is it (from 0), and of
     * how many? So their files are never of one minute. NULL: it is the only one. */
    uint32_t (*origin_turn)(void *impl, uint32_t *turns);
    /* The ODFIs, 4 bytes each, of other shards that fetch the same files from the bank. NULL: there are none. */
    struct span (*inbound_sharers)(void *impl);
    /* The level that the catalog stands at as this node knows it (0: not known yet), and
     * the first program that speaks it. */
    uint32_t (*level)(void *impl, struct span *program);
    /* How this node's wall clock compares with the others'. NULL: it is always good.
     * shard_clock_changed() follows. */
    struct duty_clock_view (*clock)(void *impl);
    /* What the directory of participants in this file says of a bank; does not block. Asked of 0 by each
     * leader that begins, with an empty file if none is named: so it is read before it is needed.
     * NULL: this node reads none. */
    struct participant (*participant)(void *impl, struct span file, struct aba rdfi);
    /* The highest level that this replica speaks; 0: LEVEL_MAX. Less: a replica of an
     * earlier program, for tests. */
    uint32_t level_max;
    /* The lowest level whose files this program builds by itself; 0: LEVEL_BUILT_MIN. More:
     * a replica of a later program, for tests. */
    uint32_t level_built_min;
    /* What encrypts accounts and names before they get into the log; the shard's level must be
     * LEVEL_CIPHER. NULL: nothing does. Keys may be added: shard_keys_changed(). */
    const struct keyring *keys;
    const char *audit_dir;          /* Where copies of uploaded files go (auditor.h); NULL or "": nowhere. */
    struct shard_memory *memory;    /* Of all shards of the node; NULL: this one is alone. */
    uint32_t seal_step_members;     /* 0: SEAL_STEP_USUAL; SEAL_STEP_MEMBERS at most. */
    uint32_t encrypted_piece_bytes; /* 0: ENCRYPTED_PIECE_BYTES, the most. */
    void (*changed)(void *impl, struct shard *s); /* Role, leader or failure changed. */
    void (*woken)(void *impl);                    /* As in machine_ops. */
    void *impl;
};

/* Read what the store has of this group and take part in it. The options are
 * copied; what they point to must outlive the shard. changed() is never called
 * from within.
 * As group_open(), and SG_INVALID: the cluster's name can't be part of a file
 * name. Unless SG_OK there is no shard, and why (why_size bytes) is one sentence
 * for people. */
MUST_USE enum sg_err shard_open(const struct shard_options *options, struct shard **out, char *why,
                                size_t why_size);
/* A message of this group from an admitted node; m is borrowed for the call. */
void shard_receive(struct shard *s, uint64_t from, const struct message *m);
/* Its group, for the replicas' care; the shard keeps it. */
struct group *shard_group(struct shard *s);
/* Sealed files whose bytes this replica has not stored yet (keeper.h). */
uint64_t shard_files_missing(const struct shard *s);
/* How far its payments and files are encrypted with the newest key (keeper.h). */
uint64_t shard_rekey_left(const struct shard *s);
uint32_t shard_keyed(const struct shard *s);
/* Of a ready leader: the level in force; else 0. */
uint32_t shard_level(const struct shard *s);
/* Of a ready leader: the version of the settings in force, which a majority has; 0: there are none. */
uint64_t shard_settings_version(const struct shard *s);
/* The catalog's settings or level may have changed: the leader brings them into the log. */
void shard_settings_changed(struct shard *s);
/* options.keys has more keys now, or wants them: what waited for one goes on. */
void shard_keys_changed(struct shard *s);
/* Of a ready leader: the key that its node lacks, so that another one must lead; 0: none. */
uint32_t shard_key_missing(const struct shard *s);
/* What options.clock says may be another now: what waited for it goes on. */
void shard_clock_changed(struct shard *s);

/* done() is called exactly once, never from within. While this replica is
 * elected and not yet ready, what comes waits for that. */
void shard_submit(struct shard *s, struct shard_submit *submit);
/* In done(), with SG_OK: the results stay until shard_submit_release(), in a later turn, also when the shard is gone.
 * Another thread may read them meanwhile. */
void shard_submit_keep(struct shard_submit *submit);
void shard_submit_release(struct shard_submit *submit);

/* Of a leader: tell people, through the replicated events. */
void shard_alert(struct shard *s, const char *text);

/* Of a leader: look for what the bank has for us now, and not when it is due. */
void shard_look_inbound(struct shard *s);

/* Any other command a person gives: CANCEL, CLOSE, FILE_CANCEL, RESOLVE. The
 * shard stamps time and node. CLOSE closes a window of today: the one that
 * close.window.name names, or with "" a cut-off right now, which gets a name
 * ("M1", "M2", ...); command.close.window says which once done() is called.
 * Caller-allocated; done() is called exactly once, never from within, as for a
 * proposal, with the decoded result (borrowed) when SG_OK. What is refused
 * before it is proposed looks the same: SG_OK with result->err and its reason. */
struct shard_command {
    struct command command;
    void (*done)(struct shard_command *c, enum sg_err err, const struct command_result *result);
    bool is_dry_run;          /* Find its result, and change nothing. */
    struct proposal proposal; /* The shard's. */
    struct bytes encoded;
    struct shard *shard;
    struct shard_command *next; /* The shard's. */
    enum sg_err err;            /* The shard's: why it was not proposed. */
    char why[256];              /* The shard's: with a refusal. */
};
void shard_command(struct shard *s, struct shard_command *c);

/* One of its streams. */
struct shard_stream_status {
    char name[STREAM_NAME_SIZE_MAX + 1];
    char next_window[WINDOW_NAME_SIZE_MAX + 1]; /* That takes payments of it; "": none. */
    int64_t next_close_ms;
};

struct shard_status {
    struct group_status group;
    bool has_settings;
    uint64_t settings_version;
    uint32_t level;               /* In force here; 0: the rows can't be read. */
    struct window_id next_window; /* "" name: none. */
    int64_t next_close_ms;
    struct shard_stream_status streams[STREAMS_MAX]; /* Of a leader, by shard_streams_status(). */
    size_t streams_count;
    struct shard_upload_status uploads[UPLOADS_AT_ONCE];
    struct shard_upload_totals uploads_total;
    size_t parked_count; /* Windows whose sealing waits for new settings (shard/duties/sealing.h). */
    size_t uploads_count;
    size_t submit_queue_bytes;
    const char *ledger_trouble; /* Of a leader: what does not add up (shard/duties/recount.h); "": nothing. */
    const char *audit_trouble;  /* Why a copy for the audit directory is not made; "": nothing is wrong. */
};
/* Texts are borrowed until the loop goes on. */
void shard_status(struct shard *s, struct shard_status *out);
/* Fills in the streams of a status: it looks into the calendar for each, so not for thousands of shards at once. */
void shard_streams_status(const struct shard *s, struct shard_status *out);

/* Of a leader: is this a bad moment to hand over for no other reason than a wish? A
 * window closes within CUTOFF_NEAR_MS, or a file is being made or on its way to the bank: the next
 * leader would begin it anew. One whose upload has failed since is none: another
 * node may do better. why (when true) says which. */
bool shard_is_near_cutoff(struct shard *s, char *why, size_t why_size);

/* Take no more events; submissions and commands end with SG_NOTLEADER or
 * SG_UNKNOWN. What is under way elsewhere comes back first: free when idle. */
void shard_stop(struct shard *s);
bool shard_is_idle(const struct shard *s);
/* The shard must be stopped and idle. */
void shard_free(struct shard *s);

#endif
