/* What the one who submits is told of an accepted transfer, beside its outcome. Private to shard/. */
#ifndef SHARD_DUTIES_NOTE_H
#define SHARD_DUTIES_NOTE_H

#include "shard/duties/submit.h"

enum note {
    NOTE_BLANKS = 1,        /* Its account came with blanks, which are gone. */
    NOTE_OVER_MAX = 2,      /* Same-day, and over same_day_max. */
    NOTE_SAME_DAY_LATE = 4, /* Same-day, and too late for that. */
    NOTE_NO_MONEY = 8,      /* Remittance data alone: perhaps the amount was forgotten. */
    NOTE_STALE = 16,        /* Its effective date is more than STALE_DAYS in the past. */
    NOTE_PAYROLL_MISSING = 32,
    NOTE_PAYROLL_MISUSED = 64,
    NOTE_PURCHASE_MISSING = 128,
    NOTE_PURCHASE_MISUSED = 256,
    NOTE_MATCHED = 512,    /* A reversal from a NACHA file has its original, */
    NOTE_UNMATCHED = 1024, /* or has none. */
    NOTE_REWRITTEN = 2048  /* Multiplied by the bits of enum rewrite. */
};

/* Return the bits of enum note for t's amount, effective date and description. */
unsigned note_content(const struct submitter *q, const struct transfer *t);

/* When does what is proposed now go, as far as is known? Fills window, closes_ms and effective_day of r,
 * with texts from the arena, or leaves them empty: where windows are closed by hand, and behind a prenote, which
 * has a day of its own. Answers bits of enum note. */
unsigned note_outlook(struct submitter *q, const struct transfer *t, struct arena *a,
                      struct submit_result *r);
/* The same anew, when r->prenote says that t waits for a prenote that it has not named. Without a window where the rows do not
 * show that prenote yet. */
void note_behind_prenote(struct submitter *q, const struct transfer *t, struct arena *a,
                         struct submit_result *r);
/* What the Federal Reserve's directory says of t's bank, if the settings ask it: r->note has what its sender should
 * know. If it is refused, an error is added to out. What takes a payment back goes where that went, and one of a
 * NACHA file goes with the others. */
void note_participant(const struct submitter *q, const struct transfer *t, struct arena *a,
                      struct submit_result *r, struct rejection *out);
/* Why not all that is pending can go out today, whoever sent it; "": it can, or the rows can't tell. */
const char *note_crowd(const struct submitter *q);
/* The sentence, in the arena; empty: there is nothing to say. twin: twins_hash() of the transfer. r->note: what
 * else is to be said. */
struct span note_text(struct submitter *q, unsigned notes, uint64_t twin, const struct submit_result *r,
                      const char *crowd, struct arena *a);

#endif
