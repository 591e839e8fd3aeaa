#include "shard/state/rows/file_batches.h"

#include <string.h>

void file_batches_keep(struct file_row *f, struct arena *a)
{
    size_t count = f->seal.batches.n / SEAL_BATCH_SIZE;
    uint8_t *ranges = arena_array(a, count, BATCH_RANGE_SIZE);

    for (size_t i = 0; i < count; i++) {
        memcpy(ranges + i * BATCH_RANGE_SIZE, f->seal.batches.p + i * SEAL_BATCH_SIZE, BATCH_RANGE_SIZE);
    }
    f->batches = span_of(ranges, count * BATCH_RANGE_SIZE);
    f->seal.batches = SPAN_NONE;
}

enum file_answer file_batch_answer(const struct file_row *f, uint32_t trace)
{
    size_t count = f->answer == FILE_ANSWER_PARTLY ? f->batches.n / BATCH_RANGE_SIZE : 0;

    for (size_t i = 0; i < count && i < f->batch_answers.n; i++) {
        const uint8_t *range = f->batches.p + i * BATCH_RANGE_SIZE;
        if (trace >= be32_get(range + 4) && trace <= be32_get(range + 8)) {
            return (enum file_answer)f->batch_answers.p[i];
        }
    }
    return FILE_ANSWER_NONE;
}

struct batch_changes file_batches_answer(struct file_row *f, struct span answers, struct arena *a)
{
    struct batch_changes changes = {.has_changed = false};
    size_t count = f->batches.n / BATCH_RANGE_SIZE;
    uint8_t *known = arena_array(a, count, 1);

    for (size_t i = 0; i < count; i++) {
        known[i] = i < f->batch_answers.n ? f->batch_answers.p[i] : FILE_ANSWER_NONE;
        for (size_t at = 0; at + BATCH_ANSWER_SIZE <= answers.n; at += BATCH_ANSWER_SIZE) {
            uint8_t answer = answers.p[at + 4];
            bool is_final = answer == FILE_ANSWER_REJECTED || answer == FILE_ANSWER_ACKNOWLEDGED;
            if (be32_get(answers.p + at) == be32_get(f->batches.p + i * BATCH_RANGE_SIZE) && is_final &&
                answer > known[i]) {
                changes.has_changed = true;
                changes.is_contradicted = changes.is_contradicted || known[i] == FILE_ANSWER_REJECTED;
                known[i] = answer;
            }
        }
    }
    f->batch_answers = changes.has_changed ? span_of(known, count) : f->batch_answers;
    return changes;
}
