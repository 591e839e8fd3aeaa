#include "shard/state/files/by_hand.h"

#include <inttypes.h>

#include "shard/state/files/outcome.h"
#include "shard/state/files/push.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/rows/counters.h"
#include "shard/state/rows/file_money.h"
#include "shard/state/rows/life.h"
#include "shard/state/rows/store.h"
#include "shard/state/transfers/facts.h"

static enum sg_err refuse(struct apply *a, const char *action, const struct file_row *f, const char *why)
{
    return apply_refuse(a, SG_CONFLICT, "cannot %s file " SPAN_FMT ": %s", action, SPAN_ARG(f->seal.name),
                        why);
}

static enum sg_err give_back(struct apply *a, struct file_row *f, struct span reason)
{
    if (f->resolve == FILE_RESOLVE_TAKEN) {
        f->resolve = FILE_RESOLVE_RESEND; /* Its copy is being withdrawn. A new attempt follows. */
    } else if (f->taken_ms == 0) {
        return apply_same(a, "the file was not taken for delivery by hand, so there is nothing to give back");
    } else if (f->state == FILE_UPLOADED) {
        return refuse(a, "give back", f, "it is already recorded as delivered");
    } else if (f->state != FILE_SEALED || answer_tells(f)) {
        return refuse(a, "give back", f,
                      "the bank has it. Record that with 'shardgate files resolve --as uploaded'");
    }
    f->taken_ms = 0;
    enum sg_err err = store_put_file(a->rows, f);
    return err != SG_OK ? err
                        : apply_event(a, EVENT_FILE_TAKEN, f->seal.name,
                                      EVENT_FIELDS(event_number("undo", 1), event_span("reason", reason),
                                                   event_span("by", a->command->by)));
}

/* Any leader, also a deposed one, can still deliver a copy that is staged under class full. */
static enum sg_err take_staged(struct apply *a, struct file_row *f)
{
    struct attempt_row attempt;
    enum sg_err err = file_get_attempt(a, f, f->staged_attempt, &attempt);
    if (err != SG_OK) {
        return err;
    }
    if (attempt.pushed) {
        return refuse(a, "take", f,
                      "its upload has begun, and the bank may have it. Wait until it is uploaded or on hold");
    }
    if (push_is_once(&attempt)) {
        return file_fence(a, f);
    }
    f->resolve = FILE_RESOLVE_TAKEN;
    f->cancel_wanted = true;
    err = store_put_file(a->rows, f);
    return err != SG_OK ? err
                        : apply_event(a, EVENT_FILE_CANCEL_WANTED, f->seal.name,
                                      EVENT_FIELDS(event_span("reason", f->reason)));
}

enum sg_err apply_take(struct apply *a, struct file_row *f)
{
    struct span reason = apply_text(a, a->command->file.reason, REASON_SIZE_MAX);
    const char *why = NULL;
    if (a->command->level < LEVEL_STATUS || reason.n == 0) {
        return apply_refuse(
            a, SG_INVALID,
            "taking a file for delivery by hand needs a reason (--reason) and Shardgate's format version %u",
            LEVEL_STATUS);
    }
    a->result.money = file_money(f);
    if (a->command->file.undo) {
        return give_back(a, f, reason);
    }
    if ((f->taken_ms != 0 && f->state == FILE_SEALED) || f->resolve == FILE_RESOLVE_TAKEN) {
        return apply_same(
            a,
            "the file was already taken for delivery by hand. Make sure that nobody else has delivered it");
    }
    enum sg_err err = facts_refuse_file(a, ACTION_TAKE, f, &why);
    if (f->is_withdrawn || f->is_stopped) {
        why = "it has a payment that is no longer allowed, so a new file replaces it. Take that file instead "
              "('shardgate files list')";
    } else if (f->cancel_wanted) {
        why = "Shardgate is still removing its undelivered copy from the bank's server. Try again when that "
              "has finished";
    }
    if (err != SG_OK || why != NULL) {
        return err != SG_OK ? err : refuse(a, "take", f, why);
    }
    f->reason = reason;
    return f->state == FILE_STAGED ? take_staged(a, f) : file_fence(a, f);
}

/* Undo the file's cancellation for all its payments at once. SG_NOTFOUND: level 1 has canceled them one by one. */
static enum sg_err revive(struct apply *a, struct file_row *f)
{
    struct state_key key = key_number(TABLE_ABANDONED, f->seal.file);
    struct span value;
    uint8_t indexes[16];
    enum sg_err err = rows_get(a->rows, key_span(&key), &value);
    if (err != SG_OK || value.n != 8) {
        return err != SG_OK
                   ? err
                   : store_corrupt(a->rows, &key, "the stored index of an abandoned file is damaged");
    }
    be64_put(indexes, be64_get(value.p));
    be64_put(indexes + 8, a->index);
    counters_revive(&a->counters, &f->seal.totals);
    a->counters.paid_elsewhere = money_minus(a->counters.paid_elsewhere, f->paid_elsewhere);
    const char *why = "this file had been canceled, but is now recorded as delivered, so its payments count "
                      "as sent. Cancel or reverse any that were submitted again under new IDs";
    if (f->paid_elsewhere.count > 0) {
        why = arena_printf(a->arena,
                           "%s. Payments that were recorded as paid elsewhere (%" PRIu64
                           ") are paid twice, unless that meant this file",
                           why, f->paid_elsewhere.count);
    }
    a->result.reason = span_str(arena_printf(a->arena, "warning: %s", why));
    f->paid_elsewhere = (struct money){.count = 0};
    f->abandoned_ms = 0;
    err = store_mark(a->rows, key, span_of(indexes, sizeof indexes));
    return err == SG_OK ? apply_event(a, EVENT_ALERT, f->seal.name, EVENT_FIELDS(event_text("reason", why)))
                        : err;
}

enum sg_err apply_delivered(struct apply *a, struct file_row *f)
{
    const char *why = NULL;
    enum sg_err err = facts_refuse_file(a, ACTION_RECORD_DELIVERY, f, &why);
    if (err == SG_OK && why == NULL && f->state == FILE_ABANDONED && f->totals_of == 0) {
        err = revive(a, f);
        why = err == SG_NOTFOUND ? "Shardgate 0.1.0 canceled it, and that cannot be undone. Use 'shardgate "
                                   "transfers mark-paid' on its payments"
                                 : NULL;
    }
    if (why != NULL || err != SG_OK) {
        return why != NULL ? refuse(a, "record the delivery of", f, why) : err;
    }
    if (f->state == FILE_SEALED || f->state == FILE_CLAIMED) {
        file_move(f, FILE_HOLD);
    }
    f->stays = false;
    f->attempts_count += f->attempts_count == 0;
    f->reason = apply_text(a, a->command->file.reason, REASON_SIZE_MAX);
    err = store_index(a->rows, key_number(TABLE_FILE_WORK, f->seal.file), true);
    return err == SG_OK ? file_resolve_uploaded(a, f, "by_hand") : err;
}
