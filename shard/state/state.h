/* The replicated state of a routing number: apply, and questions about it.
 *
 * Pure functions over rows. apply sees no clock, file, socket or random number;
 * time is a field of the command. Refusing a command is a result. */
#ifndef SHARD_STATE_STATE_H
#define SHARD_STATE_STATE_H

#include "proto/rows.h"
#include "shard/ach/calendar/zone.h"
#include "shard/ach/build/build.h"
#include "shard/ach/calendar/effective.h"
#include "shard/ach/build/order.h"
#include "shard/ports/machine.h"

/* See machine_ops.apply. result gets command_result_encode(). */
MUST_USE enum sg_err state_apply(struct rows *rows, uint64_t index, uint64_t term, struct span command,
                                 struct bytes *result);

/* A part of a list. An answer's work is bounded however long the list is and however
 * few of its records are wanted: at most rows_max rows, LIST_VISITS_MAX records
 * looked at, and not many more bytes of them than LIST_SIZE_SOFT_BYTES. */
struct page {
    uint64_t after;  /* Go on behind this record (newest first: below it); 0: at the beginning. */
    size_t rows_max; /* At least 1. */
    uint64_t next;   /* Answer: the last record looked at, `after` of the next page. */
    bool more;       /* Answer: records behind it were not looked at. */
};

/* --- Questions (read or write transactions). Spans and arrays live in the
 * arena. SG_NOTFOUND where there is no such thing; SG_CORRUPT, SG_IO. -------- */

MUST_USE enum sg_err state_counters(struct rows *r, struct counters_row *out);
/* What was accepted for this stream and waits for a cut-off: what is held does not. */
MUST_USE enum sg_err state_waiting(struct rows *r, struct span stream, struct money *out);
/* The newest settings, or those of a version, to be taken by the rules of a
 * level; level 0: that in force. */
MUST_USE enum sg_err state_settings(struct rows *r, uint32_t level, struct arena *a, struct settings *out);
MUST_USE enum sg_err state_settings_at(struct rows *r, uint64_t version, uint32_t level, struct arena *a,
                                       struct settings *out);
/* Those by which a file is made: its window's, as its stream has them. */
MUST_USE enum sg_err state_settings_of_file(struct rows *r, const struct command_seal *file, uint32_t level,
                                            struct arena *a, struct settings *out);
/* Those by which it is sent: of this version, or of the newest (0). A stream that is gone from them, or sends nothing any
 * more, keeps the way that it had as the file was made, under that version's number. */
MUST_USE enum sg_err state_settings_to_send(struct rows *r, const struct command_seal *file, uint64_t version,
                                            uint32_t level, struct arena *a, struct settings *out);
/* The level in force, by which commands are to be made. */
uint32_t state_level(const struct counters_row *counters);

MUST_USE enum sg_err state_transfer_by_seq(struct rows *r, uint64_t seq, struct arena *a,
                                           struct transfer_row *out);
/* SG_NOTFOUND: also of one that was removed (state_transfer_removed()). */
MUST_USE enum sg_err state_transfer_by_id(struct rows *r, struct span id, struct arena *a,
                                          struct transfer_row *out);
/* Up to max transfers with seq > after, in order; state 0: all. count 0 at the end. */
MUST_USE enum sg_err state_transfers(struct rows *r, uint64_t after, enum transfer_state state, size_t max,
                                     struct arena *a, struct transfer_row **out, size_t *count);
/* A page of them. */
MUST_USE enum sg_err state_transfers_page(struct rows *r, struct page *page, enum transfer_state state,
                                          struct arena *a, struct transfer_row **out, size_t *count);

/* What people remember of a payment: all that is given here must be so. */
struct transfer_query {
    struct span name;             /* Part of the receiver's name, in any case. */
    struct cents amount;          /* 0: any. */
    uint64_t first_seq, last_seq; /* Accepted between these, both included. */
    int64_t from_ms, until_ms;    /* And at these times; until_ms 0: at any. */
};
/* A page of them, newest first. SG_NOKEY: names are encrypted, and r->keys can't tell them. */
MUST_USE enum sg_err state_transfers_find(struct rows *r, struct page *page, const struct transfer_query *q,
                                          struct arena *a, struct transfer_row **out, size_t *count);
/* Does the range of this file's trace numbers hold this sequence part? Those of its offsets don't count. */
static inline bool seal_has_trace(const struct command_seal *file, uint32_t trace)
{
    return trace >= file->trace_start &&
           (file->trace_last != 0 ? trace <= file->trace_last
                                  : trace - file->trace_start < file->totals.entries);
}
/* The member that the file gave it to. *seq 0: none. */
MUST_USE enum sg_err state_member_of_trace(struct rows *r, const struct command_seal *file, uint32_t trace,
                                           uint64_t *seq);
/* The newest file (of a page with rows_max 1) that has this trace number, by its sequence part, and
 * whose it is. seq 0: there is none among those looked at. */
MUST_USE enum sg_err state_file_of_trace(struct rows *r, struct page *page, uint32_t trace, struct arena *a,
                                         struct file_row *out, uint64_t *seq);

MUST_USE enum sg_err state_window(struct rows *r, const struct window_id *id, struct window_row *out);
/* Newest first, up to max. */
MUST_USE enum sg_err state_windows(struct rows *r, size_t max, struct arena *a, struct window_row **out,
                                   size_t *count);
MUST_USE enum sg_err state_windows_page(struct rows *r, struct page *page, struct arena *a,
                                        struct window_row **out, size_t *count);
/* The windows that are closed and not yet done (sealing is unfinished), oldest first. */
MUST_USE enum sg_err state_windows_open_work(struct rows *r, struct arena *a, struct window_row **out,
                                             size_t *count);

/* Members of a closed window that have no file yet, dated and in the order of a
 * file that is made then (not before the window's processing day); the settings are
 * those of the window. */
struct member {
    uint64_t seq;
    struct transfer transfer;
    struct day effective;
    bool same_day;       /* With effective: what effective_entry_date() says. */
    struct span stream;  /* Empty: the shard has none. */
    bool is_conditional; /* Whether it may go depends on facts that can change. */
};
MUST_USE enum sg_err state_window_members(struct rows *r, const struct window_row *w,
                                          const struct settings *settings, struct processing p,
                                          struct arena *a, struct member **out, size_t *count);

/* The same for one file, however many members wait: pending transfers are judged in
 * the order of acceptance, until more than one file's lines or cents are found or
 * SEALING_VISITS_MAX were judged. Then it goes on with the next call, if the file is not full.
 * All are of the first one's stream and lot (shard/ach/rules/stream.h), and the settings become those of that stream. */
struct member_walk {
    uint64_t after; /* Go on behind this number: what lies before was judged; 0: begin. In and out. */
    bool more;      /* Answer: not all up to the window's last were judged. */
    /* Pending ones that were due and are no members, because the window's settings take
     * them no more (originator removed, limit lowered); why: of the first. Added to. */
    uint64_t unfit_count;
    uint64_t counted; /* Unfit ones up to here are in unfit_count. */
    char why[256];
};
/* What is gathered for it: slim entries, in the order of acceptance. */
struct file_share {
    struct arena *arena;
    struct ach_slims *slims;
    struct bytes entries; /* struct ach_entry */
    uint32_t trace_last;  /* Of the last one, if it keeps its own; else 0. */
    uint64_t apart;       /* The first one that is for another file: that begins there; 0: none was met. */
    uint64_t lines;
    int64_t sums[SIDES];
    struct bytes
        open_units; /* Those of which only a part was found so far. They are completed beyond the limits. */
    bool is_full;
};
/* What entries share lies in the arena. */
void file_share_init(struct file_share *f, struct arena *a);
void file_share_release(struct file_share *f);
struct ach_entry *file_share_entries(const struct file_share *f, size_t *count);
MUST_USE enum sg_err state_window_file(struct rows *r, const struct window_row *w, struct settings *settings,
                                       struct processing p, struct member_walk *walk, struct file_share *f);
/* The content of such entries, for ach_build_slim(). Renews r now and then (rows_renew()). */
struct file_source {
    struct ach_source source;
    struct rows *rows;
    struct transfer_row row; /* Of the last one. */
    struct arena scratch;
    size_t given_count;
};
void file_source_init(struct file_source *s, struct rows *r);
/* The transfer with this number, good until the next one. SG_CORRUPT, SG_IO, SG_BUSY, SG_NOKEY. */
MUST_USE enum sg_err file_source_next(struct file_source *s, uint64_t seq, struct transfer *out);
void file_source_release(struct file_source *s);

MUST_USE enum sg_err state_file(struct rows *r, uint64_t file, struct arena *a, struct file_row *out);
/* The file that is being sealed in steps (SEAL): it has a number, the next one, and its
 * members may say so, and it is no file yet. SG_NOTFOUND: none is. */
MUST_USE enum sg_err state_draft(struct rows *r, struct arena *a, struct draft_row *out);
MUST_USE enum sg_err state_file_by_name(struct rows *r, struct span name, struct arena *a,
                                        struct file_row *out);
/* Newest first, up to max. */
MUST_USE enum sg_err state_files(struct rows *r, size_t max, struct arena *a, struct file_row **out,
                                 size_t *count);
MUST_USE enum sg_err state_files_page(struct rows *r, struct page *page, struct arena *a,
                                      struct file_row **out, size_t *count);
/* Files that still need something done (all but those that ended and are
 * verified; those on hold need a person), oldest first. */
MUST_USE enum sg_err state_files_open_work(struct rows *r, struct arena *a, struct file_row **out,
                                           size_t *count);
/* What windows with a deadline (upload_by_ms) still owe the bank: their files
 * that have not ended, and windows that are not all in files yet (file 0). And
 * what the bank owes us: files that it should have confirmed by a time.
 * Whether the deadline has passed is for whoever has a clock. Oldest first. */
struct owed {
    struct window_id window;
    struct aba shard;
    int64_t by_ms;
    bool is_unconfirmed; /* By the bank, which has it. */
    uint64_t file;
    struct span name;      /* Of the file; else empty. */
    enum file_state state; /* Of the file; else 0. */
    struct cents amount;   /* The file's debits plus its credits; else 0. */
};
MUST_USE enum sg_err state_owed(struct rows *r, struct arena *a, struct owed **out, size_t *count);
#define OWED_TEXT_SIZE 256
/* Write what is late, with its dollars and its deadline in the zone (NULL means UTC). Return out. */
char *owed_sentence(const struct owed *o, const struct zone *zone, int64_t now_ms, char out[OWED_TEXT_SIZE]);
/* Write the text that follows owed_sentence() in status: the command to run, if that has none. Return out. */
char *owed_advice(const struct owed *o, char out[OWED_TEXT_SIZE]);
/* The reasons of a file that was sealed on hold with its window: by the shard's policy, by a person.
 * Stored text: it must not change. */
#define FILE_HELD_WITH_WINDOW "its window was missed and is on hold"
#define FILE_HELD_BY_PERSON "its window is on hold"
/* Nothing of such a one was ever sent. */
static inline bool file_is_held_with_window(const struct file_row *f)
{
    return f->state == FILE_HOLD && f->attempts_count == 0;
}

/* --- Holds (hold.h) ------------------------------------------------------------------------- */

/* All that stand, oldest first. */
MUST_USE enum sg_err state_holds(struct rows *r, struct arena *a, struct hold_row **out, size_t *count);
/* The payment whose hold ends first, and when (Unix time). SG_NOTFOUND: no hold of a payment has an end. */
MUST_USE enum sg_err state_first_held(struct rows *r, uint64_t *seq, int64_t *until_ms);
/* Must this file wait because a person holds it, or its shard? Not one that may reach the bank already. */
MUST_USE enum sg_err state_file_is_held(struct rows *r, const struct file_row *f, bool *held);

/* --- Screening ------------------------------------------------------------------------------ */

/* Why a payment is held that is being screened, and for no other reason. Stored text: it must not change. */
#define HELD_FOR_SCREENING "it is being screened"
/* Does it wait for the answer of who screens payments? */
static inline bool transfer_is_screened(const struct transfer_row *t)
{
    return t->state == TRANSFER_HELD && t->held_index == t->index && t->held_again_index == 0 &&
           span_is(t->held_why, HELD_FOR_SCREENING);
}

/* Is the screening service still to be asked about it? Something else may hold it too. */
static inline bool transfer_awaits_screening(const struct transfer_row *t)
{
    return transfer_is_screened(t) || (t->state == TRANSFER_HELD && t->is_unscreened);
}

/* A page of those that do, by number. SG_NOKEY: r->keys can't read them. */
struct screened {
    struct transfer transfer;
    uint64_t seq, index;
    int64_t accepted_ms;
};
MUST_USE enum sg_err state_screened(struct rows *r, struct page *page, struct arena *a, struct screened **out,
                                    size_t *count);

/* --- A shard whose cluster was lost (recover.c) --------------------------------------------- */

/* What the rows say was not sent may have been sent by the cluster that they are taken over from. So nothing of them goes
 * to a bank by itself: files without evidence come on hold, payments without a file are held. */
enum recovery_step {
    RECOVERY_FILES,
    RECOVERY_HELD, /* Transfers in this state, from here on. */
    RECOVERY_QUARANTINED,
    RECOVERY_PENDING,
    RECOVERY_DONE
};
struct recovery {
    struct span why; /* "restored from ...": it stands before what a person has to ask. */
    int64_t time_ms;
    uint64_t lives_between;    /* Times that it was restored since these rows, and has given out numbers. */
    enum recovery_step step;   /* 0 to begin with. */
    uint64_t after;            /* Goes on behind this transfer. */
    uint64_t files, transfers; /* That wait for a person now; added up. */
};
/* The next step, in a write transaction with rows->digester, as if an entry of this index were applied; again,
 * until it is done. Nobody may lead the shard meanwhile, and its cluster stands at LEVEL_HOLDS. SG_CORRUPT, SG_IO,
 * SG_UNSUPPORTED. */
MUST_USE enum sg_err state_recover(struct rows *r, uint64_t index, struct recovery *x);
/* What of the rows could go to a bank without a person: files and payments. After a recovery: none. */
MUST_USE enum sg_err state_unasked(struct rows *r, uint64_t *files, uint64_t *transfers);

/* --- Receivers of events (hook.h) ----------------------------------------------------------- */

MUST_USE enum sg_err state_hooks(struct rows *r, struct arena *a, struct hook_row **out, size_t *count);
/* SG_NOTFOUND: none of this name hears of the shard. */
MUST_USE enum sg_err state_hook(struct rows *r, struct span name, struct arena *a, struct hook_row *out);
/* What it is to be sent next, behind a cursor: up to HOOK_EVENTS_MAX, in order. */
struct hook_events {
    struct event_row *events;
    size_t count;
    uint64_t last; /* Up to here all were looked at. */
    bool more;     /* There are others behind it. */
};
MUST_USE enum sg_err state_hook_events(struct rows *r, const struct hook_settings *h, uint64_t after,
                                       struct arena *a, struct hook_events *out);
/* How many events behind a cursor, up to last, it is still to be sent. A leader lets the cursor pass
 * HOOK_PASSED_MAX events that it does not want, so only so many are looked at: those further on all count. */
MUST_USE enum sg_err state_hook_behind(struct rows *r, const struct hook_settings *h, uint64_t cursor,
                                       uint64_t last, uint64_t *count);

/* What of the windows a person should look at: no modifier left, missed, on hold,
 * transfers left behind. files: those of state_files_open_work(). Times are in the zone (NULL means UTC). */
struct attention {
    const char *kind;
    bool is_deliberate; /* An operator wants it so: it is shown, and is not ill health. */
    char text[320];     /* What, why, and the command that helps. */
};
MUST_USE enum sg_err state_attention_list(struct rows *r, const struct file_row *files, size_t files_count,
                                          const struct zone *zone, int64_t now_ms, struct arena *a,
                                          struct attention **out, size_t *count);
/* Sequence numbers of a file's members, in order. */
MUST_USE enum sg_err state_file_members(struct rows *r, uint64_t file, struct arena *a, uint64_t **out,
                                        size_t *count);
/* Some of them, from the one at this place on; none: there are no more. */
MUST_USE enum sg_err state_file_members_from(struct rows *r, uint64_t file, uint64_t place, struct arena *a,
                                             uint64_t **out, size_t *count);
/* The files that a payment was in before, which the bank has rejected, oldest first. */
MUST_USE enum sg_err state_formers(struct rows *r, uint64_t seq, struct arena *a, struct former_row **out,
                                   size_t *count);
/* The row of a payment as it was in this file: one that went into another file since had another trace number there.
 * SG_NOTFOUND: it never was in it. */
MUST_USE enum sg_err state_member(struct rows *r, uint64_t file, uint64_t seq, struct arena *a,
                                  struct transfer_row *out);
/* Files that have payments of a rejected one (of a higher number), or from which payments came because it was rejected.
 * Up to LINKS_MAX, oldest first. */
struct file_link {
    uint64_t file;
    uint64_t count; /* Of payments. */
};
MUST_USE enum sg_err state_links(struct rows *r, uint64_t file, struct arena *a, struct file_link **out,
                                 size_t *count);
/* Fill c with the next step of a bulk release that was begun. SG_NOTFOUND: there is none. */
MUST_USE enum sg_err state_bulk_next(struct rows *r, struct command *c);
/* The next REQUEUE of what was begun. SG_NOTFOUND: there is nothing to go on with. */
MUST_USE enum sg_err state_requeue_next(struct rows *r, struct command *c);
/* All attempts of a file, oldest first. */
MUST_USE enum sg_err state_attempt(struct rows *r, uint64_t file, uint64_t attempt, struct attempt_row *out);
MUST_USE enum sg_err state_attempts_all(struct rows *r, uint64_t file, struct arena *a,
                                        struct attempt_row **out, size_t *count);

/* The bytes of a sealed file, built again from the rows (I-6: the same on every
 * replica), checked against the sealed SHA-256, size and totals.
 * SG_CONFLICT: they differ (why says how): never upload such a file.
 * SG_UNSUPPORTED: files of its level are built by earlier programs only (why says which
 * level): its bytes are with the replicas that were there (shard/replica/keeper.h).
 * SG_NOKEY: r->keys does not have what its payments are encrypted with. */
MUST_USE enum sg_err state_file_rebuild(struct rows *r, uint64_t file, struct bytes *out, char *why,
                                        size_t why_size);
/* The same bytes as this replica keeps them (storage/kept.h), compared with the sealed
 * SHA-256; rebuilt where it does not, or what it keeps is damaged. */
MUST_USE enum sg_err state_file_bytes(struct rows *r, uint64_t file, struct bytes *out, char *why,
                                      size_t why_size);
/* The same, unless bytes are those that were sealed already. */
MUST_USE enum sg_err state_file_confirm(struct rows *r, uint64_t file, struct bytes *bytes, char *why,
                                        size_t why_size);
/* What this replica keeps of a file, decrypted with r->keys, uncompared. SG_NOTFOUND: nothing;
 * SG_CORRUPT, SG_NOKEY, SG_IO: out is empty. */
MUST_USE enum sg_err state_kept_read(struct rows *r, uint64_t file, struct bytes *out);
/* From this byte on, max of them at most; fewer, or none, at the end of a piece. The same errors. */
MUST_USE enum sg_err state_kept_part(struct rows *r, uint64_t file, uint64_t offset, size_t max,
                                     struct bytes *out);
/* What is to be kept of one piece of a file (storage/kept.h): encrypted with this key, which must be in
 * r->keys. */
void state_kept_encrypt(const struct rows *r, uint64_t file, uint32_t piece, uint32_t key, struct span data,
                        struct bytes *out);
/* Are these the bytes that were sealed? size_bytes: how many those are. SG_CONFLICT: others. */
MUST_USE enum sg_err state_file_compare(struct rows *r, uint64_t file, struct span bytes,
                                        uint64_t *size_bytes);

/* A file as it goes to a bank that wants it encrypted (shard/state/files/encrypted.h): what is stored of
 * it, and whether that is all of it and for these keys. SG_NOTFOUND: nothing is. */
MUST_USE enum sg_err state_encrypted(struct rows *r, uint64_t file, struct encrypted_row *out);
bool state_is_encrypted_for(const struct encrypted_row *row, const struct gpg_settings *gpg);
/* All of its bytes, compared with their SHA-256. SG_NOTFOUND: they are not all there. */
MUST_USE enum sg_err state_encrypted_bytes(struct rows *r, uint64_t file, struct bytes *out);

/* --- Return rates (rates.c) -------------------------------------------------------------- */

/* Of an originator, within RATE_DAYS: */
struct rates {
    struct span originator;
    uint64_t debits;               /* that went into files, */
    uint64_t returned[RATE_KINDS]; /* and that came back; OVERALL has them all. */
};
/* Of each that has any, up to this day. */
MUST_USE enum sg_err state_rates(struct rows *r, struct day today, struct arena *a, struct rates **out,
                                 size_t *count);
/* In hundredths of a percent. */
uint32_t rates_limit(const struct shard_settings *s, enum rate_kind kind);
bool rates_is_over(const struct shard_settings *s, const struct rates *r, enum rate_kind kind);

/* --- Encrypted with keys (r->keys) ---------------------------------------------------- */

/* Was this transfer, which is in clear, accepted before, whatever it is encrypted with?
 * content: as the row says that keeps its answer. SG_NOTFOUND: not, or with other content.
 * SG_NOKEY: nobody can say here. */
MUST_USE enum sg_err state_known(struct rows *r, const struct transfer *t, struct digest *content);
/* The next transfers for a REKEY to this key: c->rekey is filled, its arrays lie in the arena.
 * SG_NOTFOUND: all are encrypted with it, and the rows say so. SG_NOKEY. */
MUST_USE enum sg_err state_rekey(struct rows *r, uint32_t key, struct arena *a, struct command *c);

/* --- Retention (retention.c) ------------------------------------------------------------ */

/* What was sent stands so long, and then goes. */
int64_t settings_retention_ms(const struct settings *s);
uint32_t settings_retention_days(const struct settings *s);
/* Has anything stood for its retention at this time, so that an EXPIRE would remove it? */
MUST_USE enum sg_err state_has_expired(struct rows *r, const struct settings *s, int64_t now_ms, bool *any);
/* Does something stay after its retention only because no archive has it? Reads two rows or so. */
MUST_USE enum sg_err state_waits_for_export(struct rows *r, const struct settings *s, int64_t now_ms,
                                            bool *waits);
/* What an archive must have before it may go: behind *from, up to *to. Some at a time: once that is noted, more may be
 * left. */
MUST_USE enum sg_err state_to_export(struct rows *r, const struct settings *s, int64_t now_ms,
                                     struct exported *from, struct exported *to);
/* When this file was removed. SG_NOTFOUND: it was not. */
MUST_USE enum sg_err state_file_removed(struct rows *r, uint64_t file, int64_t *time_ms);
/* The number behind a file's name, also of one that was removed. SG_NOTFOUND. */
MUST_USE enum sg_err state_file_number(struct rows *r, struct span name, uint64_t *file);
/* What is known of an id that has no transfer and gets none any more. */
struct removed_transfer {
    enum transfer_state state; /* SEALED: it was paid; CANCELLED. */
    uint64_t file;             /* That it was in; 0: none. */
    uint8_t status;            /* Its final enum payment_status; 0: it was removed before LEVEL_STATUS. */
    int64_t ahead_ms; /* It was cancelled then, before it came; 0: it came, and stood for its retention. */
};
/* SG_NOTFOUND: the transfer is there, or the id is new. */
MUST_USE enum sg_err state_transfer_removed(struct rows *r, struct span id, struct removed_transfer *out);

/* The class that a stream's endpoint, or (stream empty) the shard's own, was last found to be of; UNKNOWN in *out: never
 * less than full. */
MUST_USE enum sg_err state_promise(struct rows *r, struct span stream, struct arena *a,
                                   struct promise_row *out);

/* SG_NOTFOUND: there is none of this number. */
MUST_USE enum sg_err state_proposal(struct rows *r, uint64_t number, struct arena *a,
                                    struct proposal_row *out);
/* All that are kept, oldest first. */
MUST_USE enum sg_err state_proposals(struct rows *r, struct arena *a, struct proposal_row **out,
                                     size_t *count);

/* --- The ledger -------------------------------------------------------------------------- */

/* The shard's money as the day, or hour, began that begins at time_ms, a full quarter of an hour:
 * what had been accepted by then, and where it was. Of a time to come, and of now: the counters,
 * with index 0. */
MUST_USE enum sg_err state_ledger_at(struct rows *r, int64_t time_ms, struct ledger_row *out);
/* Since when that is known; 0: since the first payment. Later where a program of a lower level
 * accepted payments that it did not note. */
MUST_USE enum sg_err state_ledger_since(struct rows *r, int64_t *time_ms);

/* The money counted anew, from the rows of all transfers and files, against the counters.
 *
 * Each transfer's row says what became of it and when, and forgets nothing. So the rows of
 * later tell the sums of when the count began, and may be read a slice at a time, each in a
 * transaction of its own, while payments go on. */
struct ledger_count {
    uint64_t next_seq, next_file; /* As it began; later ones are left out, */
    uint64_t last_index;          /* and what was cancelled behind this entry was not. */
    struct ledger_row claimed;    /* By the counters. */
    struct ledger_row found;      /* sealed and abandoned: of the transfers' rows. */
    struct money filed;           /* Of the files' rows: all that they were sealed with. */
    struct money rejected;        /* Of them, what had left one by then that the bank had rejected. */
    bool is_held_unsure; /* One was held and let go since then: whether it was held before, nobody knows. */
    uint64_t seq, file;  /* Counted up to here. */
    uint64_t revived_count;
    uint64_t removed_file;                          /* Removed after their retention: files up to this one, */
    struct money removed_sealed, removed_cancelled; /* and these payments, which have no rows; */
    struct money removed_returned;                  /* some of them had come back. */
    bool is_done;
};
/* SG_BUSY: a file is being sealed, removed or put back in steps, or payments are held longer than any event stands; later. */
MUST_USE enum sg_err state_ledger_count_begin(struct rows *r, struct ledger_count *c);
/* The next slice: so many payments or files at most. SG_BUSY: some were removed since it began; from the
 * beginning, later. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err state_ledger_count(struct rows *r, struct ledger_count *c, unsigned rows_max);
#define LEDGER_WHY_SIZE 256
/* Of one that is done. false: why names the first sum that differs. */
MUST_USE bool state_ledger_adds_up(const struct ledger_count *c, char why[LEDGER_WHY_SIZE]);

/* Before what time no further file of a closed window may be sealed: its close,
 * and the sealing of the shard's last file. */
MUST_USE enum sg_err state_sealing_not_before(struct rows *r, const struct window_row *w, int64_t *time_ms);

/* The lowest unused File ID modifier of a creation day: 'A'..'Z','0'..'9'; 0: all 36 are used. */
MUST_USE enum sg_err state_modifier(struct rows *r, struct day creation_day, char *out);

/* Events with cursor > after, oldest first, up to max. */
MUST_USE enum sg_err state_events(struct rows *r, uint64_t after, size_t max, struct arena *a,
                                  struct event_row **out, size_t *count);
MUST_USE enum sg_err state_events_page(struct rows *r, struct page *page, struct arena *a,
                                       struct event_row **out, size_t *count);
/* A page of those about one transfer (its id) or file (its name). */
MUST_USE enum sg_err state_events_about(struct rows *r, struct page *page, struct span subject,
                                        struct arena *a, struct event_row **out, size_t *count);
/* The last event before this log index; 0: there is none. Looks at few of them. */
MUST_USE enum sg_err state_events_before(struct rows *r, uint64_t index, uint64_t *cursor);

#endif
