/* What the duties of one shard's leader have in common. Private to shard/.
 *
 * A duty is something that only a ready leader does: bring settings into the
 * log, close windows, seal files, upload them, tell what is late. Duties act on the world and on
 * the log, never on the rows: they propose, and apply decides.
 *
 * The rule that keeps an old leader harmless (I-8): everything that takes time
 * (a proposal, work elsewhere, a request to the bank) remembers the term it was
 * begun in, and its outcome is looked at only while this replica is still the
 * ready leader of that term. duty_is_current() is that test. */
#ifndef SHARD_DUTIES_DUTY_H
#define SHARD_DUTIES_DUTY_H

#include "proto/command.h"
#include "proto/base/logger.h"
#include "proto/base/loop.h"
#include "shard/ach/calendar/zone.h"
#include "shard/duties/clock.h"
#include "shard/duties/participant.h"
#include "shard/engine/group.h"
#include "shard/state/state.h"

struct bank;
struct poster;
struct tracer;
struct shard_memory;

/* Settings from the log, shared by whoever still works with them. */
struct duty_settings {
    unsigned refs_count;
    struct arena arena;
    struct settings s;
    const struct zone *zone; /* NULL: this node does not know the zone. */
    /* As each stream of s.shard has them (stream_take()). References to one of these are references to all. */
    struct duty_settings *streams;
    struct duty_settings *whole; /* Of such a one: those that it is a part of; else NULL. */
};

/* What duty_wake() asks for. They run once, at the end of the turn, in this order. */
enum duty_bit {
    DUTY_WINDOWS = 1u << 0,
    DUTY_CONFIGURE = 1u << 1,
    DUTY_SEALING = 1u << 2,
    DUTY_UPLOADS = 1u << 3,
    DUTY_RETRY = 1u << 4, /* A person changed something: what was put off is tried again. */
    DUTY_OVERDUE = 1u << 5,
    DUTY_SUBMIT = 1u << 6,
    DUTY_CONFIRMED = 1u << 7, /* A majority has the rows that were waited for. */
    DUTY_REKEY = 1u << 8,
    DUTY_RETENTION = 1u << 9,
    DUTY_HOLDS = 1u << 10,
    DUTY_HOOKS = 1u << 11,
    DUTY_SCREENING = 1u << 12,
    DUTY_INBOUND = 1u << 13,
    DUTY_RETURNS =
        1u << 14,           /* An inbound file is stored, and nobody has read it; or payments leave a file. */
    DUTY_REVIEW = 1u << 15, /* A fact about payments has arrived. */
    DUTY_ANNOUNCE = 1u << 16 /* An open item may have opened or closed, or a file may settle. */
};

/* The duties' view of their shard. Filled by its owner. */
struct duty_env {
    struct loop *loop;
    struct kv *kv;
    struct bank *bank;
    struct poster *poster;          /* NULL: programs of others are not told or asked anything. */
    const struct tracer *tracer;    /* NULL: nobody records traces. */
    uint32_t level_built_min;       /* Of rows that files are built from. */
    const struct keyring *keys;     /* NULL: there are none, and nothing is encrypted. */
    struct shard_memory *memory;    /* As in shard_options. */
    uint32_t seal_step_members;     /* Of a file, judged or taken by one command. */
    uint32_t encrypted_piece_bytes; /* Of an encrypted file, in one command. */
    uint64_t count_every_ms;        /* 0: LEDGER_EVERY_MS (recount.h). */
    struct aba routing_number;
    const char *cluster;
    const char *node_name;
    /* group_propose() or, in tests, a log of one replica. */
    enum sg_err (*propose)(void *impl, struct proposal *p);
    /* The newest index that is applied here, and group_confirm(): up to where a majority
     * has the same rows (I-17). duties_confirmed() follows. */
    uint64_t (*applied)(void *impl);
    uint64_t (*confirm)(void *impl, uint64_t index);
    /* Rows are to show what was answered early, soon. NULL: they always do. */
    void (*flush)(void *impl);
    /* A row is damaged: the shard stops here, so that a replica with good rows
     * leads. What is under way ends as when leadership is lost. */
    void (*damaged)(void *impl, const char *why);
    /* Run these duties at the end of the turn. */
    void (*wake)(struct duty_env *e, unsigned duties);
    const struct zone *(*zone)(void *impl, struct span name);
    struct span (*catalog_settings)(void *impl, struct aba routing_number, uint64_t *version);
    uint32_t (*origin_turn)(void *impl, uint32_t *turns);        /* As shard_options.origin_turn. */
    struct span (*inbound_sharers)(void *impl);                  /* As shard_options.inbound_sharers. */
    uint32_t (*catalog_level)(void *impl, struct span *program); /* As shard_options.level. */
    struct duty_clock_view (*clock)(void *impl);                 /* As shard_options.clock. */
    /* As in shard_options. */
    struct participant (*participant)(void *impl, struct span file, struct aba rdfi);
    void *impl;       /* Of propose, applied, confirm, flush and damaged. */
    void *names_impl; /* Of zone and of what the catalog and the clocks say. */

    bool is_ready;     /* Leads, and an entry of its own term is applied. */
    uint64_t term;     /* Meaningful while is_ready. */
    uint32_t level;    /* In force as this log says it; what is proposed carries it. */
    bool has_inbound;  /* By the log's counters: files came from the bank, */
    bool has_requeued; /* and payments of a rejected one were put back. */
    bool has_payments; /* A withdrawal or a bulk release may be unfinished. */
    uint32_t key;      /* Of the log's counters when this leader became ready; what came since is its own. */
    struct duty_settings *settings; /* While ready; NULL: none in the log yet. */
    size_t outstanding_count;       /* Proposals, works and requests not yet answered. */
    /* The large file that this leader has built last, so that its upload need not build it again. */
    uint64_t built_file;
    struct bytes built;
};

/* Those bytes, the caller's from now on, to be compared with what was sealed. Empty: they are of no file, or of another. */
static inline struct bytes duty_take_built(struct duty_env *e, uint64_t file)
{
    struct bytes taken = e->built_file == file ? e->built : BYTES_NONE;
    e->built = e->built_file == file ? BYTES_NONE : e->built;
    return taken;
}

static inline bool duty_is_current(const struct duty_env *e, uint64_t term)
{
    return e->is_ready && e->term == term;
}

/* The wall clock, as it compares with the other nodes': what is closed, sealed and
 * dated, shown and told goes by this. */
int64_t duty_now_ms(const struct duty_env *e);
/* The latest that it may be: what settings are dated by, so that no window is older than
 * they are that was not theirs. */
int64_t duty_latest_ms(const struct duty_env *e);
/* May anything be closed, sealed or configured by it? If not, why says what is wrong
 * with it (a literal); duties are woken when that has changed. */
MUST_USE bool duty_clock_serves(const struct duty_env *e, const char **why);
/* Nobody knows which of the clocks is right. */
bool duty_clock_is_unsure(const struct duty_env *e);
/* duty_now_ms() as a command may carry it: not before 1970. */
int64_t duty_stamp_ms(const struct duty_env *e);

static inline void duty_wake(struct duty_env *e, unsigned duties)
{
    e->wake(e, duties);
}

/* Wake the review as far as an applied command of this kind calls for it. */
void duty_wake_review(struct duty_env *e, enum command_kind kind);

/* What is accepted now is to be encrypted with this key; 0: with none. SG_NOKEY: this node
 * does not have it (number says which), so it can neither accept payments nor build files. */
MUST_USE enum sg_err duty_key(const struct duty_env *e, uint32_t *number);

struct log_scope duty_scope(const struct duty_env *e);

/* A read transaction over the shard's rows, on the calling thread. */
struct duty_read {
    struct rows rows;
};
/* SG_IO; then there is nothing to end. */
MUST_USE enum sg_err duty_read_begin(struct duty_read *r, struct kv *kv, uint64_t group);
void duty_read_end(struct duty_read *r);

/* After a read, on the loop: does nothing unless err is SG_CORRUPT, which no
 * retry on this replica can mend. why: kv_damage() of the thread that read. */
void duty_judge(struct duty_env *e, enum sg_err err, const char *why);

/* Load the level and the newest settings of the log; env->settings is NULL where
 * there are none. SG_CORRUPT, SG_IO: as before. */
MUST_USE enum sg_err duty_settings_load(struct duty_env *e);
/* The current settings (not NULL) for work that may outlast them. */
struct duty_settings *duty_settings_ref(struct duty_env *e);
/* Those of an earlier version, for what was begun under them; a reference, from r's
 * rows. Version 0, or that of the current ones: these. *out is NULL unless SG_OK. */
MUST_USE enum sg_err duty_settings_at(struct duty_env *e, struct duty_read *r, uint64_t version,
                                      struct duty_settings **out);
/* Those by which this file, which needs no more than its stream and its settings_version here, is sent:
 * state_settings_to_send(). */
MUST_USE enum sg_err duty_settings_to_send(struct duty_env *e, struct duty_read *r,
                                           const struct command_seal *file, uint64_t version,
                                           struct duty_settings **out);
/* As the stream has them; an empty name: as they are. Borrowed; NULL: it is none of theirs, or sends nothing. */
struct duty_settings *duty_settings_of(struct duty_settings *s, struct span stream);
/* One more reference. Returns s. */
struct duty_settings *duty_settings_keep(struct duty_settings *s);
void duty_settings_unref(struct duty_settings *s); /* NULL is allowed. */
void duty_settings_drop(struct duty_env *e);

/* How a proposal of a duty ended. Called on the loop, only while the term in
 * which it was made still holds; else the outcome is dropped, because the next
 * leader starts from the rows.
 *
 * err SG_OK: applied; result is the decoded answer of apply (borrowed), whose
 * own err may be a refusal. Any other err: not taken or unknown. */
typedef void (*duty_done)(void *owner, enum sg_err err, const struct command_result *result);

/* Propose c, stamped with the wall clock (unless c->time_ms is set), the level in
 * force (unless c->level is set) and this node's name. done comes later, never from within. owner must live as long as
 * the term in which it is proposed. */
void duty_propose(struct duty_env *e, struct command *c, duty_done done, void *owner);
/* The same, but done comes as soon as c is applied: the store makes no commit for it, and rows that are read may not show
 * it yet. */
void duty_propose_early(struct duty_env *e, struct command *c, duty_done done, void *owner);
/* The same of a command that was encoded elsewhere, with its time, level and node. is_early: done comes as soon as it
 * is applied, while rows that are read may not show it yet. false: there is too much under way; it was not taken, and
 * done does not come. */
MUST_USE bool duty_propose_encoded(struct duty_env *e, struct span command, bool is_early, duty_done done,
                                   void *owner);

/* Tell people, through the replicated events. file 0: about the shard or its
 * endpoint. Its outcome interests nobody: an alert that is lost is given again
 * by whoever meets the cause next. */
void duty_alert(struct duty_env *e, uint64_t file, const char *reason);

/* Failures in a row to the next wait: doubles from UPLOAD_RETRY_MIN_MS to
 * UPLOAD_RETRY_MAX_MS, the upper half of it by chance. */
uint64_t duty_backoff_ms(struct duty_env *e, uint32_t tries);

static inline struct span duty_inbound_sharers(const struct duty_env *e)
{
    return e->inbound_sharers != NULL ? e->inbound_sharers(e->names_impl) : SPAN_NONE;
}

#endif
