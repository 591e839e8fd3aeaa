/* company.c: what companies' own systems hand in, and what banks see of it. */
#ifndef TESTS_SIM_COMPANY_H
#define TESTS_SIM_COMPANY_H

#include "shard/ach/format/parse.h"
#include "shard/state/state.h"
#include "tests/sim/sim.h"

#define SIM_PRENOTE_DAYS 1 /* That what comes behind a prenote waits. */

void company_begin(struct sim *s);
/* In the calm: every file is handed in once more, as a whole. */
void company_repeat_all(struct sim *s);
/* Files that somebody cancelled are cancelled again: payments may have come behind the first time. */
void company_cancel_again(struct sim *s);

/* A new payment, if the plan wants any, becomes a prenote, or one that waits for its days. */
void company_prenote(struct sim *s, struct promise *p);

/* The payment of a file with this id; NULL: there is none. */
struct promise *company_promise(struct sim *s, unsigned shard, struct span id);
/* Of those that take a whole file back, which nobody submitted one by one. */
bool company_is_reversal(const struct sim *s, struct span id);
/* Nobody hands it in any more: its file was cancelled before it came. */
bool company_is_void(const struct promise *p);

/* A file that the bank took. Offsets balance their batches, on the account of who sent them, and entries of
 * submitted files are as their companies wrote them (I-9). */
void company_check_file(struct sim *s, const struct delivery *d, const struct ach_parsed *file);
/* Does the entry balance its batch? */
bool company_is_offset(const struct ach_parsed_entry *e);
/* An entry that takes a payment back with its whole file. false: it is none. I-31. */
bool company_takes_back(struct sim *s, const struct delivery *d, const struct ach_parsed_batch *b,
                        const struct ach_parsed_entry *e, struct promise *p);
/* At the end, by one replica's row of p. */
void company_settle(struct sim *s, struct rows *rows, const struct promise *p, const struct transfer_row *row,
                    struct arena *a);

#endif
