#include "shard/state/holds/apply_rollback.h"

#include <inttypes.h>

#include "shard/state/files/outcome.h"
#include "shard/state/holds/hold.h"
#include "shard/state/holds/recovery.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/rows/store.h"

#define WHY "the shard's data was rolled back"

static const char *shard_text(const struct apply *a, char out[ABA_TEXT_SIZE])
{
    return aba_text((struct aba){(uint32_t)a->rows->group}, out);
}

enum sg_err apply_rollback_found(struct apply *a)
{
    struct rollback_row row;
    struct upload_marker marker;
    bool is_known = false;
    if (!marker_parse(arena_cstr(a->arena, a->command->review.reason), &marker)) {
        return apply_refuse(a, SG_INVALID,
                            "cannot check an upload marker (a file in staging_dir that records an upload), "
                            "because its name is invalid");
    }
    enum sg_err err = rollback_get(a->rows, &row);
    err = err == SG_OK ? rollback_knows(a->rows, &marker, &is_known) : err;
    if (err != SG_OK) {
        return err;
    }
    if (is_known || row.phase != ROLLBACK_NONE) {
        return apply_same(a, "the shard already knows the upload that this marker file in staging_dir "
                             "records, so nothing changed");
    }
    row = (struct rollback_row){.generation = row.generation,
                                .phase = ROLLBACK_FOUND,
                                .marker = marker,
                                .found_index = a->index,
                                .found_ms = a->command->time_ms};
    const char *text =
        arena_printf(a->arena,
                     "uploads are stopped: the bank's staging directory shows an upload of file "
                     "%" PRIu64 " that this shard has no record of, so its data may be an old copy. "
                     "Ask the bank what it has received, and see 'shardgate open-items list'",
                     marker.file);
    err = rollback_put(a, &row);
    return err == SG_OK ? apply_event(a, EVENT_ALERT, SPAN_NONE, EVENT_FIELDS(event_text("reason", text)))
                        : err;
}

enum sg_err apply_rollback_release(struct apply *a, struct rollback_row *row)
{
    char aba[ABA_TEXT_SIZE];
    if (hold_is_unseen(a, row->found_index)) {
        return hold_refuse_unseen(a);
    }
    row->phase = ROLLBACK_RECOVERING;
    rollback_next_generation(row, a->command->time_ms);
    a->result.reason =
        span_str(arena_printf(a->arena,
                              "payments that were waiting go on hold, because the bank may have "
                              "them. Compare 'shardgate transfers list %s --state held' with the "
                              "bank's records",
                              shard_text(a, aba)));
    enum sg_err err = rollback_put(a, row);
    struct span reason = apply_text(a, a->command->release.reason, REASON_SIZE_MAX);
    return err != SG_OK
               ? err
               : apply_event(a, EVENT_SHARD_RELEASED, span_str(shard_text(a, aba)),
                             EVENT_FIELDS(event_span("reason", reason), event_span("by", a->command->by)));
}

/* A file that an operator has paused or taken stays whole, and goes on hold as after a restore. */
static bool can_withdraw(const struct file_row *f, const struct hold_row *holds, size_t holds_count)
{
    bool can = (f->state == FILE_SEALED || f->state == FILE_CLAIMED) && f->totals_of == 0 && !f->stays &&
               f->taken_ms == 0 && !answer_tells(f);
    for (size_t i = 0; i < holds_count; i++) {
        can = can && holds[i].file != f->seal.file;
    }
    return can;
}

/* A file that was built since the rollback may mix paid payments with new ones, so they are decided one by one. */
static enum sg_err withdraw_files(struct apply *a)
{
    struct file_row *files = NULL;
    struct hold_row *holds = NULL;
    size_t count = 0;
    size_t holds_count = 0;
    enum sg_err err = state_files_open_work(a->rows, a->arena, &files, &count);
    err = err == SG_OK ? state_holds(a->rows, a->arena, &holds, &holds_count) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (can_withdraw(&files[i], holds, holds_count)) {
            files[i].is_withdrawn = true;
            files[i].reason = span_str(WHY);
            err = file_abandon(a, &files[i], "plain");
        }
    }
    return err;
}

enum sg_err rollback_next(struct rows *r, struct command *c)
{
    struct rollback_row row;
    bool has_draft = false;
    enum sg_err err = rollback_get(r, &row);
    if (err != SG_OK || row.phase != ROLLBACK_RECOVERING) {
        return err != SG_OK ? err : SG_NOTFOUND;
    }
    err = store_has(r, key_table(TABLE_DRAFT), &has_draft);
    err = err == SG_OK && !has_draft ? state_requeue_next(r, c) : err;
    if (err != SG_NOTFOUND) {
        return err != SG_OK ? err : SG_NOTFOUND;
    }
    *c = (struct command){.kind = COMMAND_REVIEW, .review.step = REVIEW_RECOVER};
    return SG_OK;
}

enum sg_err apply_rollback_step(struct apply *a)
{
    struct rollback_row row;
    struct command due;
    enum sg_err err = rollback_next(a->rows, &due);
    if (err == SG_NOTFOUND) {
        return apply_same(
            a, "the shard is not at a step of its recovery from an old copy of its data, so nothing changed");
    }
    err = err == SG_OK ? rollback_get(a->rows, &row) : err;
    if (err != SG_OK) {
        return err;
    }
    struct recovery x = {
        .why = span_str(WHY), .time_ms = a->command->time_ms, .step = row.step, .after = row.after};
    err = x.step == RECOVERY_FILES ? withdraw_files(a) : SG_OK;
    err = err == SG_OK ? recovery_advance(a, &x) : err;
    row.step = x.step;
    row.after = x.after;
    if (x.step == RECOVERY_DONE) {
        row = (struct rollback_row){.generation = row.generation};
    }
    return err == SG_OK ? rollback_put(a, &row) : err;
}
