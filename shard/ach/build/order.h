/* Which entries share a batch, in which order, and how many share a file.
 *
 * Calling sequence: fill entries, ach_order() once, then until none is left
 * ach_fit(), ach_build() of that many, advance. */
#ifndef SHARD_ACH_BUILD_ORDER_H
#define SHARD_ACH_BUILD_ORDER_H

#include "shard/ach/format/file.h"

/* So that a million entries take 40 bytes each: what they share with others of their batch is kept once. */
struct ach_slims;
/* What is kept lies in the arena, as long as the entries are used. */
struct ach_slims *ach_slims_new(struct arena *a);
void ach_slims_free(struct ach_slims *s); /* NULL is allowed. The entries stay good. */
/* The same entry, slim; e and its transfer are not needed any more. */
struct ach_entry ach_slim(struct ach_slims *s, const struct ach_entry *e);

/* Sort entries by batch, then by seq. A batch is what one batch header says:
 * company name, identification, discretionary data and status, SEC, entry description, descriptive date,
 * side, effective date, same-day flag; batches are ordered by these, in this order
 * (texts as they are written, by their bytes, the rest by number). So "RENT",
 * "Rent" and "Rent " are one batch, unless the settings keep the case. Sets batch
 * of each. The result depends on the content only, not on the order given, and on
 * nothing that is encrypted: of batches that are passed on, ach_goes_on() tells one from the next.
 *
 * A submitted batch that stays whole (transfer.batch_first) has both sides, shares its header with no other, and follows
 * all other batches. Sets is_covered of each entry too.
 *
 * Entries that keep their trace numbers (all or none do) stay in the order of seq, and a batch ends where its header changes.
 *
 * Before LEVEL_WRITTEN: by the originator's name in the configuration and the
 * description as it came instead. An originator that is not in the settings is
 * one without texts. */
void ach_order(const struct settings *s, struct ach_entry *entries, size_t count);
/* Does e stand behind last in that order? It is strict: where each stands behind the one before, none
 * is there twice. */
bool ach_is_behind(const struct settings *s, const struct ach_entry *e, const struct ach_entry *last);

/* Return the company discretionary data of t's batch header. */
static inline struct span ach_company_data(const struct originator_settings *o, const struct transfer *t)
{
    return t->company_data.n > 0 ? t->company_data : o->discretionary;
}

/* Return true if the file balances e's batch with an offset entry on the originator's account. */
static inline bool ach_needs_offset(const struct settings *s, const struct ach_entry *e)
{
    return s->shard.balanced && !e->is_covered;
}

/* Within one file: does e belong to the batch that first began, whose entries before e come to
 * cents? A batch that gets an offset has one side, and ends before its offset would have more than ten digits; one that is
 * passed on ends where another header came. */
bool ach_goes_on(const struct settings *s, const struct ach_entry *first, const struct ach_entry *e,
                 int64_t cents);

/* Return true if the offset for a batch of this class goes into a CCD batch of its own, right after it. The rules allow
 * no such entry among debit-only entries, dishonored returns or contested returns. */
bool ach_has_offset_batch(const struct settings *s, enum sec sec);

/* How many of the leading entries (ordered by ach_order()) fit into one file:
 * max_lines with filler counted, max_file_cents for debits and for credits, and
 * trace numbers from trace_start (1 to TRACE_SEQUENCE_MAX, CHECKed) without
 * wrapping; in a balanced file with room for an offset entry in each batch. A file never ends among the covered entries of
 * one unit. 0 when count is 0, or when the first entry or its unit alone fits no file under
 * these settings: leave it out, ach_validate() says why. */
size_t ach_fit(const struct settings *s, const struct ach_entry *entries, size_t count, uint32_t trace_start);
/* The same, and the records of that file, but for its filler. */
size_t ach_fit_lines(const struct settings *s, const struct ach_entry *entries, size_t count,
                     uint32_t trace_start, size_t *lines);

/* How many entries the files of one day hold at most, by their modifiers and lines. */
uint64_t ach_day_entries_max(uint32_t max_lines);

#endif
