/* A shard goes on in another cluster than the one that had it: restored from a backup, or taken over from what is left
 * after a majority was lost (docs/backup.md).
 *
 * Its rows are those of some moment. The old cluster may have gone on behind it, for hours or for one entry, and nobody
 * can ask it. Whatever was on its way at that moment, or waited for its cut-off, it may have sent. That money must not go
 * twice, so from here on only a person lets it go, who has asked the bank (I-38):
 *
 *   - A file that is sealed, claimed, staged or being pushed comes on hold, and says what to ask. So does one that was on hold:
 *     somebody may have released or resolved it since. Only UPLOADED, which rests on evidence, and ABANDONED stay as they are.
 *   - It counts as attempted, though we know of no attempt. Else it would pass for one that is held with its window alone,
 *     of which the bank knows nothing, and would go with the window's release or when its time is over.
 *   - A file that is being sealed in steps is sealed to its end, or given up, as any leader would do; then it is one of these.
 *   - Each payment that waits is held, also one that a closed window has: the window makes no file of it then. One that was
 *     held before is held anew, so that neither an answer to its screening nor a release that was proposed then lets it go.
 *   - Payments of a rejected file that had not gone into another one yet stay in it: somebody asks for it once more.
 *   - What one person had proposed is rejected. "The bank has nothing, send it again" was true then; a second one may have
 *     approved it in the old cluster, too.
 *
 * What it sent since has names and numbers, too, that we know nothing of: trace numbers go on a third of their round further,
 * and of today's file ID modifiers half of those that are left stay unused.
 *
 * What comes later is new: nobody else has it. All of this happens before any process has the rows, so there is no leader
 * that could have acted on them as they were. */
#include "shard/state/families.h"
#include "shard/state/holds/recovery.h"
#include "shard/state/holds/rollback.h"

/* The lost cluster's upload markers are accounted for: all that it may have sent goes on hold. */
static enum sg_err forget_markers(struct apply *a, const struct recovery *x)
{
    struct rollback_row row;
    enum sg_err err = rollback_get(a->rows, &row);
    rollback_next_generation(&row, x->time_ms);
    return err == SG_OK ? rollback_put(a, &(struct rollback_row){.generation = row.generation}) : err;
}

/* What a leader would do by itself, by the same way as its commands. */
static enum sg_err carry_out(struct rows *r, uint64_t index, const struct counters_row *counters,
                             struct command *c, struct arena *a)
{
    struct bytes encoded = BYTES_NONE;
    struct bytes answer = BYTES_NONE;
    struct command_result result = {.err = SG_OK};
    c->level = state_level(counters);
    command_encode(c, &encoded);
    enum sg_err err = state_apply(r, index, counters->term, span_bytes(&encoded), &answer);
    err = err == SG_OK ? command_result_decode(span_bytes(&answer), a, &result) : err;
    if (err == SG_OK && result.err != SG_OK) {
        struct state_key key = key_table(TABLE_COUNTERS);
        err = store_corrupt(r, &key,
                            "the restore cannot finish an operation that the old cluster started, because "
                            "its stored data is inconsistent");
    }
    bytes_release(&encoded);
    bytes_release(&answer);
    return err;
}

/* The cluster stands at this level, and the shard's leader had not said so yet. */
static struct command raise_level(const struct recovery *x)
{
    return (struct command){
        .kind = COMMAND_LEVEL,
        .time_ms = x->time_ms,
        .level_change = {.to = LEVEL_HOLDS, .program = span_str(level_program(LEVEL_HOLDS))}};
}

/* Any leader goes on with a draft that it finds. */
static struct command next_draft_step(const struct recovery *x, const struct draft_row *d)
{
    return (struct command){.kind = COMMAND_SEAL_STEP,
                            .time_ms = x->time_ms,
                            .seal_step = {.file = d->seal.file,
                                          .from = d->judged_count + d->marked_count,
                                          .count = SEAL_STEP_MEMBERS}};
}

enum sg_err state_recover(struct rows *r, uint64_t index, struct recovery *x)
{
    struct arena arena = ARENA_INIT;
    struct command command = {.kind = COMMAND_HOLD, .time_ms = x->time_ms};
    struct apply a = {.rows = r, .index = index, .command = &command, .arena = &arena};
    struct draft_row draft;
    enum sg_err err = store_get_counters(r, &a.counters);
    enum sg_err has_draft = err == SG_OK ? store_get_draft(r, &arena, &draft) : err;
    bool is_low = err == SG_OK && state_level(&a.counters) < LEVEL_HOLDS;
    if (is_low || has_draft == SG_OK) {
        struct command first = is_low ? raise_level(x) : next_draft_step(x, &draft);
        err = carry_out(r, index, &a.counters, &first, &arena);
        goto out;
    }
    if (has_draft != SG_NOTFOUND) {
        err = has_draft;
        goto out;
    }
    struct command withdrawal;
    if (x->step != RECOVERY_FILES && state_requeue_next(r, &withdrawal) == SG_OK) {
        withdrawal.time_ms = x->time_ms; /* Its payments must be back in the queue before they can be held. */
        err = carry_out(r, index, &a.counters, &withdrawal, &arena);
        goto out;
    }
    command.level = state_level(&a.counters);
    r->level = command.level;
    a.counters.wants_close = false;
    const struct counters_row before = a.counters;
    a.term = before.term; /* Nobody leads. */
    err = x->step == RECOVERY_FILES && command.level >= LEVEL_ROLLBACK ? forget_markers(&a, x) : SG_OK;
    err = err == SG_OK && x->step != RECOVERY_DONE ? recovery_advance(&a, x) : err;
    err = err == SG_OK && a.has_effect ? apply_settle(&a, &before) : err;
out:
    bytes_release(&a.scratch);
    arena_release(&arena);
    return err;
}

enum sg_err state_unasked(struct rows *r, uint64_t *files, uint64_t *transfers)
{
    struct arena arena = ARENA_INIT;
    struct file_row *open;
    struct counters_row counters;
    size_t count = 0;
    *files = 0;
    enum sg_err err = store_get_counters(r, &counters);
    err = err == SG_OK ? state_files_open_work(r, &arena, &open, &count) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        *files += recovery_file_is_open(&open[i]) && open[i].state != FILE_HOLD;
    }
    *transfers = err == SG_OK ? counters.pending_count - counters.held.count : 0;
    arena_release(&arena);
    return err;
}
