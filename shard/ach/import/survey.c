#include "shard/ach/import/survey.h"

#include "shard/ach/import/fingerprint.h"

static int64_t net_of(const struct batch_survey *b)
{
    return b->cents[SIDE_CREDIT] - b->cents[SIDE_DEBIT];
}

/* Return how many of the leading batches make a unit, or 0. */
static size_t unit_extent(const struct batch_survey *batches, size_t count)
{
    int64_t net = 0;

    if (batches[0].cents[SIDE_CREDIT] + batches[0].cents[SIDE_DEBIT] == 0) {
        return 0;
    }
    for (size_t i = 0; i < count && i < UNIT_BATCHES_MAX && batches[i].company == batches[0].company; i++) {
        net += net_of(&batches[i]);
        if (net == 0) {
            return i + 1;
        }
    }
    return 0;
}

static void find_units(struct batch_survey *batches, size_t count)
{
    for (size_t at = 0; at < count;) {
        struct batch_survey *first = &batches[at];
        size_t n = unit_extent(first, count - at);
        for (size_t i = 0; i < n; i++) {
            first->unit.first = first->first;
            first->unit.count += first[i].count;
            first->unit.records += first[i].records;
            first->unit.cents += first[i].cents[SIDE_DEBIT];
        }
        for (size_t i = 1; i < n; i++) {
            first[i].unit = first->unit;
        }
        at += n > 0 ? n : 1;
    }
}

void survey_file(struct ach_content file, bool wants_hashes, struct bytes *out)
{
    struct ach_walk *walk = ach_walk_new(file);
    const struct ach_parsed_batch *batch;
    const struct ach_parsed_entry *entry;
    struct batch_survey b = {.first = 1};
    char why[1]; /* Not read: the pass that takes the payments reports it. */

    while (ach_walk_next(walk, &batch, &entry, why, sizeof why) == SG_OK) {
        if (entry == NULL) {
            b.line = batch->line;
            b.records += 2;
            b.company = checksum_of(batch->company_id, batch->company_name, batch->effective);
            bytes_append(out, &b, sizeof b);
            b = (struct batch_survey){.first = b.first + b.count};
            continue;
        }
        enum side side = entry->code % 10 >= 5 ? SIDE_DEBIT : SIDE_CREDIT;
        b.count++;
        b.records += 1 + entry->addenda_count;
        b.cents[side] += entry->amount.n;
        b.has_side[side] = true;
        if (wants_hashes) {
            fingerprint_add(&b.hash, batch, entry);
        }
    }
    ach_walk_free(walk);
    find_units((struct batch_survey *)(void *)out->p, out->n / sizeof b);
}
