/* Fetching what the bank has for us. Private to shard/.
 *
 * While this replica is the ready leader it looks into each directory of the shard's `inbound` now and
 * then, and brings every file that is new into the log (shard/state/inbound/inbound.h says what counts as new).
 * One thing is under way at a time: a request to the bank, a command, or a look at rows.
 *
 * - A directory is listed in pages, an errand each. Other directories get their turn between two pages, and a line that
 *   breaks costs one page, so the last name of a large directory is reached.
 * - A file that may still be written is left alone: its size and its time must have been the same for
 *   INBOUND_STILL_MS.
 * - Some mailboxes deliver a file only once. So a file is announced in the log, read in one pass, and closed only when a
 *   majority has stored it. An incomplete file is not closed, and its bytes stay in memory in case it vanishes.
 * - An entry that cannot be fetched gets a failed row, and delays no other.
 * - One that is empty, or ends in the middle, is waited for, and after INBOUND_WAIT_MS people are told.
 * - The bank's copy is touched only when a majority has the rows that say that the file is stored, and only if it
 *   still is that file. A bank that writes between the look and the delete is the one thing that no client can close:
 *   `after: move` keeps even that.
 * - A leader that finds a file half fetched goes on behind the last piece; the bytes are the same ones, or
 *   the SHA-256 says that they are not.
 * - A file that a person brings comes in pieces, too (REQUEST_INBOUND_PUT); it is looked through and counts
 *   when all of them are there. */
#ifndef SHARD_DUTIES_INBOUND_H
#define SHARD_DUTIES_INBOUND_H

#include "shard/duties/duty.h"
#include "shard/ports/bank.h"

struct inbound_errand;
struct inbound_pass;

/* The place behind the directories: files that come by hand. */
#define INBOUND_BY_HAND INBOUNDS_MAX

struct inbound {
    struct duty_env *env;
    struct task timer;
    struct inbound_errand *errand;       /* What is under way; NULL: nothing is. */
    uint64_t version;                    /* Of the settings that the following is about. By directory: */
    uint64_t due_ms[INBOUNDS_MAX + 1];   /* it is looked into next at this time of the loop's clock, */
    uint32_t failures[INBOUNDS_MAX + 1]; /* and so many looks in a row came to nothing. */
    uint32_t unmatched[INBOUNDS_MAX];    /* Files that `match` excludes, as last logged. */
    struct inbound_pass *passes;         /* By directory, too; NULL until one has had a second page. */
    struct bytes watched;                /* struct inbound_watch: files that are not still yet. */
    bool is_full_told, is_cut_told;      /* People know: no room for more; more files than are looked at. */
};

void inbound_init(struct inbound *k, struct duty_env *env);
void inbound_stop(struct inbound *k);
/* A directory may be due, a file whole. */
void inbound_look(struct inbound *k);
/* A person has brought a file, or wants one to be tried again. */
void inbound_told(struct inbound *k);
/* A majority has the rows that were waited for. */
void inbound_confirmed(struct inbound *k);

/* The data of a PIECE, bytes as they came, becomes what its row holds; out keeps it, and the caller releases that.
 * SG_NOKEY: this node lacks the key. */
MUST_USE enum sg_err inbound_pack(const struct duty_env *e, struct command *c, struct bytes *out);

#endif
