#include <stdio.h>

#include "proto/base/fault.h"
#include "shard/state/rows/counters.h"
#include "shard/state/families.h"
#include "shard/state/transfers/ledger.h"
#include "shard/state/admin/proposal.h"
#include "shard/state/transfers/waiting.h"

static enum sg_err apply_kind(struct apply *a)
{
    switch (a->command->kind) {
    case COMMAND_SUBMIT:
        return apply_submit(a);
    case COMMAND_CANCEL:
        return apply_cancel(a);
    case COMMAND_SCREEN:
        return apply_screen(a);
    case COMMAND_QUARANTINE:
        return apply_quarantine(a);
    case COMMAND_SETTINGS:
        return apply_settings(a);
    case COMMAND_CLOSE:
        return apply_close(a);
    case COMMAND_MISSED:
        return apply_missed(a);
    case COMMAND_SEAL:
        return apply_seal(a);
    case COMMAND_SEAL_STEP:
        return apply_seal_step(a);
    case COMMAND_WINDOW_DONE:
        return apply_window_done(a);
    case COMMAND_SUSPEND:
        return apply_suspend(a);
    case COMMAND_RELEASE:
        return apply_release(a);
    case COMMAND_HOOK:
        return apply_hook(a);
    case COMMAND_INBOUND:
        return apply_inbound(a);
    case COMMAND_RETURNS:
        return apply_returns(a);
    case COMMAND_DECIDE:
        return apply_decide(a);
    case COMMAND_REQUEUE:
        return apply_requeue(a);
    case COMMAND_ANSWER:
        return apply_recorded_answer(a);
    case COMMAND_BULK:
        return apply_bulk(a);
    case COMMAND_REVIEW:
        return apply_review(a);
    case COMMAND_PROPOSE:
        return apply_propose(a);
    case COMMAND_REJECT:
        return apply_reject(a);
    /* clang-format off */
    case COMMAND_CLAIM: case COMMAND_STAGED: case COMMAND_UPLOADED: case COMMAND_ABANDONED: case COMMAND_HOLD:
    case COMMAND_VERIFIED: case COMMAND_FILE_CANCEL: case COMMAND_RESOLVE: case COMMAND_ALERT: case COMMAND_PUSHING:
    case COMMAND_RESEND: case COMMAND_PROMISE: case COMMAND_ENCRYPTED: case COMMAND_TAKE:
        /* clang-format on */
        return apply_file(a);
    case COMMAND_LEVEL:
        return apply_level(a);
    case COMMAND_REKEY:
        return apply_rekey(a);
    case COMMAND_EXPIRE:
        return apply_expire(a);
    case COMMAND_NONE:
    case COMMAND_KINDS:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a decoded command has an unknown kind");
}

/* Its proposer went by a level that is not in this log yet: a bug, and the same
 * answer on every replica. */
static enum sg_err refuse_level(struct apply *a)
{
    return apply_refuse(a, SG_CONFLICT,
                        "the command needs format version %u, but this shard is at format version %u. Run "
                        "'shardgate upgrade status'",
                        a->command->level, state_level(&a->counters));
}

/* The first thing that a new leader does tells who it is. */
static enum sg_err note_leader(struct apply *a)
{
    if (a->command->level < LEVEL_STEERING || a->term == a->counters.term) {
        return SG_OK;
    }
    a->counters.term = a->term;
    return apply_event(a, EVENT_LEADER_CHANGED, a->command->node,
                       EVENT_FIELDS(event_span("by", a->command->node), event_number("term", a->term)));
}

enum sg_err apply_settle(struct apply *a, const struct counters_row *before)
{
    CHECK(a->result.err == SG_OK);
    a->rows->level = state_level(&a->counters);
    counters_check(&a->counters);
    enum sg_err err = waiting_write(a);
    a->counters.wants_close = a->counters.wants_close && a->command->kind != COMMAND_CLOSE;
    err = err == SG_OK ? note_leader(a) : err;
    err = err == SG_OK ? ledger_note(a, before) : err;
    return err == SG_OK ? store_put_counters(a->rows, &a->counters) : err;
}

static enum sg_err apply_decoded(struct apply *a)
{
    enum sg_err err = store_get_counters(a->rows, &a->counters);
    a->rows->level = err == SG_OK ? state_level(&a->counters) : a->rows->level;
    if (err == SG_OK && state_level(&a->counters) > a->rows->level_max) {
        err = state_newer(a->rows, "this shard", state_level(&a->counters), SPAN_NONE);
    }
    if (err == SG_OK && a->command->level > state_level(&a->counters)) {
        return refuse_level(a);
    }
    const struct counters_row before = a->counters;
    if (err == SG_OK) {
        const struct command *own = a->command;
        struct command today = *own;
        today.level = FAULT_BUG("rules-of-today") ? a->rows->level_max : own->level;
        a->command = &today;
        err = is_approval(own) ? apply_approved(a, apply_kind) : apply_kind(a);
        a->command = own;
    }
    return err != SG_OK || !a->has_effect ? err : apply_settle(a, &before);
}

enum sg_err state_apply(struct rows *rows, uint64_t index, uint64_t term, struct span command,
                        struct bytes *result)
{
    struct arena arena = ARENA_INIT;
    struct command decoded;
    char what[48];
    struct apply a = {
        .rows = rows,
        .index = index,
        .term = term,
        .command = &decoded,
        .arena = &arena,
        .result = {.err = SG_OK, .index = index},
    };
    enum sg_err err = command_decode(command, &arena, &decoded);
    if (err == SG_OK && decoded.level <= rows->level_max) {
        rows->is_bulk = decoded.kind == COMMAND_RETURNS || decoded.kind == COMMAND_INBOUND ||
                        decoded.kind == COMMAND_SEAL_STEP;
        err = apply_decoded(&a);
    } else if (FAULT_BUG("unknown-is-nothing")) {
        a.result.err = SG_INVALID;
        err = SG_OK;
    } else {
        /* The record is whole (the log checks that), so its writer knew more than we do. */
        (void)snprintf(what, sizeof(what), "log entry %llu", (unsigned long long)index);
        err = state_newer(rows, what, err == SG_INVALID ? 0 : decoded.level, SPAN_NONE);
    }
    CHECK(err == SG_OK || err == SG_CORRUPT || err == SG_IO || err == SG_UNSUPPORTED);
    if (err == SG_OK && !rows->is_unasked) {
        command_result_encode(&a.result, result);
    }
    bytes_release(&a.scratch);
    arena_release(&arena);
    return err;
}
