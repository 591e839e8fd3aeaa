#include "shard/state/holds/recovery.h"

#include <inttypes.h>

#include "proto/base/fault.h"
#include "shard/state/admin/proposal.h"
#include "shard/state/families.h"
#include "shard/state/files/requeue.h"
#include "shard/state/holds/restored.h"
#include "shard/state/rows/life.h"
#include "shard/state/rows/modifier.h"

#define DAY_MS INT64_C(86400000)

/* As a person would write it to the bank, with what that counts. */
static struct span file_question(struct apply *a, const struct file_row *f, struct span why)
{
    const struct file_totals t = seal_control(&f->seal);
    return apply_text(
        a,
        span_str(arena_printf(
            a->arena,
            SPAN_FMT ": it may have been sent. Ask the bank: does it have this file (entries "
                     "%" PRIu32 ", debit %" PRId64 ".%02" PRId64 ", credit %" PRId64 ".%02" PRId64 ")?",
            SPAN_ARG(why), t.entries, t.debit.n / 100, t.debit.n % 100, t.credit.n / 100, t.credit.n % 100)),
        REASON_SIZE_MAX);
}

static enum sg_err hold_file(struct apply *a, struct file_row *f, struct span why)
{
    f->cancel_wanted = false; /* Decided in the old cluster, which may have gone another way. */
    f->taken_ms = 0;
    f->resolve = FILE_RESOLVE_NONE;
    f->attempts_count += f->attempts_count == 0;
    f->reason = file_question(a, f, why);
    if (f->state != FILE_HOLD) {
        file_move(f, FILE_HOLD);
    }
    enum sg_err err = store_put_file(a->rows, f);
    return err == SG_OK
               ? apply_event(a, EVENT_FILE_HOLD, f->seal.name, EVENT_FIELDS(event_span("reason", f->reason)))
               : err;
}

bool recovery_file_is_open(const struct file_row *f)
{
    return f->state != FILE_UPLOADED && f->state != FILE_ABANDONED;
}

/* Half of what is left of today's modifiers: today is one of two days, whichever zone the shard goes by. */
static enum sg_err leave_modifiers(struct apply *a, int64_t time_ms)
{
    enum sg_err err = SG_OK;
    for (int64_t ms = time_ms - DAY_MS / 2; err == SG_OK && ms <= time_ms + DAY_MS / 2; ms += DAY_MS) {
        struct day day = {(int32_t)(ms / DAY_MS)};
        uint64_t mask = 0;
        err = store_get_modifiers(a->rows, day, &mask);
        unsigned left = FILE_MODIFIERS - (unsigned)__builtin_popcountll(mask);
        for (unsigned i = 0; i < left / 2; i++) {
            mask |= modifier_bit(modifier_first_free(mask));
        }
        err = err == SG_OK ? store_put_modifiers(a->rows, day, mask) : err;
    }
    return err;
}

/* The old cluster may have given the next numbers to payments and files that we know nothing of. */
static enum sg_err leave_numbers(struct apply *a, int64_t time_ms)
{
    uint32_t away = TRACE_SEQUENCE_MAX / 3; /* They go round. */
    a->counters.next_trace = (a->counters.next_trace - 1 + away) % TRACE_SEQUENCE_MAX + 1;
    a->counters.next_event += RECOVERY_AWAY; /* Receivers know events by their numbers. */
    a->has_effect = true;
    return leave_modifiers(a, time_ms);
}

static enum sg_err hold_files(struct apply *a, struct recovery *x)
{
    struct file_row *files;
    size_t count = 0;
    enum sg_err err = state_files_open_work(a->rows, a->arena, &files, &count);
    for (uint64_t life = 0; err == SG_OK && life <= x->lives_between; life++) {
        err = leave_numbers(a, x->time_ms);
    }
    a->counters.restored_file = a->command->level >= LEVEL_STATUS ? a->counters.next_file : 0;
    err = err == SG_OK ? proposals_reject(a, span_str("recovery")) : err;
    err = err == SG_OK ? requeue_stop(a) : err;
    err = err == SG_OK ? store_index(a->rows, key_table(TABLE_BULK), false) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (recovery_file_is_open(&files[i])) {
            x->files++;
            err = hold_file(a, &files[i], x->why);
        }
    }
    x->step++;
    return err;
}

static enum sg_err keep_transfers(struct apply *a, struct recovery *x)
{
    enum transfer_state state = x->step == RECOVERY_HELD          ? TRANSFER_HELD
                                : x->step == RECOVERY_QUARANTINED ? TRANSFER_QUARANTINED
                                                                  : TRANSFER_PENDING;
    struct page page = {.after = x->after, .rows_max = RECOVERY_TRANSFERS};
    struct transfer_row *rows;
    size_t count = 0;
    enum sg_err err = state_transfers_page(a->rows, &page, state, a->arena, &rows, &count);
    for (size_t i = 0; err == SG_OK && i < count && !FAULT_BUG("recovered-unasked"); i++) {
        const char *before = rows[i].held_why.n > 0 && transfer_is_kept(rows[i].state) ? RESTORE_BEFORE : "";
        const char *why = arena_printf(a->arena, SPAN_FMT RESTORE_WORDS "%s" SPAN_FMT, SPAN_ARG(x->why),
                                       before, SPAN_ARG(before[0] == '\0' ? SPAN_NONE : rows[i].held_why));
        x->transfers++;
        err = apply_keep(a, &rows[i], apply_text(a, span_str(why), REASON_SIZE_MAX));
    }
    x->after = page.next;
    if (!page.more) {
        x->after = 0;
        x->step++;
    }
    return err;
}

enum sg_err recovery_advance(struct apply *a, struct recovery *x)
{
    return x->step == RECOVERY_FILES ? hold_files(a, x) : keep_transfers(a, x);
}
