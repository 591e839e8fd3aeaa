/* REVIEW: what the leader's review has found (review.h), and an operator's acknowledgment of an open item. */
#include <inttypes.h>

#include "shard/state/families.h"
#include "shard/state/files/outcome.h"
#include "shard/state/holds/apply_rollback.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/open/items.h"
#include "shard/state/open/review.h"
#include "shard/state/rows/file_money.h"
#include "shard/state/rows/store.h"

static enum sg_err report(struct apply *a)
{
    const struct command *c = a->command;
    a->has_effect = true;
    return c->review.money.count == 0 ? report_remove(a, c->review.kind, 0)
                                      : report_put(a, c->review.kind, 0, c->review.money, c->review.reason);
}

/* The report shows only if the withdrawal fails, or cannot be tried. */
static enum sg_err review_file(struct apply *a)
{
    const struct command *c = a->command;
    struct file_row f;
    enum file_fate fate = FATE_NOTHING;
    enum sg_err err = store_get_file(a->rows, c->review.number, a->arena, &f);
    err = err == SG_OK ? review_file_fate(a->rows, &f, c->review.money, a->arena, &fate) : err;
    if (err == SG_NOTFOUND || (err == SG_OK && fate == FATE_NOTHING)) {
        return apply_same(a, "all payments of this file may still be sent, so its upload was left as it is");
    }
    if (err != SG_OK) {
        return err;
    }
    a->has_effect = true;
    err = fate == FATE_RESUME
              ? report_remove(a, OPEN_NOT_WITHDRAWN, f.seal.file)
              : report_put(a, OPEN_NOT_WITHDRAWN, f.seal.file, c->review.money, c->review.reason);
    if (err != SG_OK || fate == FATE_REPORT) {
        return err;
    }
    f.is_stopped = fate == FATE_STOP;
    if (fate != FATE_WITHDRAW) {
        return store_put_file(a->rows, &f);
    }
    f.is_withdrawn = true;
    f.reason = apply_text(a, c->review.reason, REASON_SIZE_MAX);
    return f.state == FILE_STAGED ? file_want_cancel(a, &f, f.reason) : file_abandon(a, &f, "plain");
}

static enum sg_err tell_opened(struct apply *a, const struct open_item *item)
{
    struct aba shard = {(uint32_t)a->rows->group};
    const char *text = arena_printf(a->arena, "%s. Run: %s", open_item_text(item, shard, a->arena),
                                    open_item_command(item, shard, a->arena));
    enum sg_err err = open_item_note(a, item, false);
    return err != SG_OK ? err
                        : apply_event(a, EVENT_OPEN_ITEM_OPENED, span_str(open_item_id(item, a->arena)),
                                      EVENT_FIELDS(event_text("kind", open_kinds[item->kind].name),
                                                   event_number("count", item->money.count),
                                                   event_cents("debit", item->money.debit),
                                                   event_cents("credit", item->money.credit),
                                                   event_text("reason", text)));
}

static enum sg_err announce(struct apply *a)
{
    const struct command *c = a->command;
    struct state_key key = key_open_item(TABLE_NOTICES, c->review.kind, c->review.number);
    struct open_item item;
    struct span notice;
    enum sg_err err = open_item_get(a->rows, c->review.kind, c->review.number, a->arena, &item);
    if (err != SG_NOTFOUND) {
        return err != SG_OK ? err
               : item.is_announced
                   ? apply_same(a, "an event has already announced this open item, so nothing changed")
                   : tell_opened(a, &item);
    }
    err = rows_get(a->rows, key_span(&key), &notice);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? apply_same(a, "the open item is already closed") : err;
    }
    bool was_acknowledged = notice.n > 8 && notice.p[8] != 0;
    item = (struct open_item){.kind = c->review.kind, .number = c->review.number};
    a->has_effect = true;
    err = store_unmark(a->rows, key);
    return err != SG_OK || was_acknowledged
               ? err
               : apply_event(a, EVENT_OPEN_ITEM_CLOSED, span_str(open_item_id(&item, a->arena)),
                             EVENT_FIELDS(event_text("kind", open_kinds[item.kind].name),
                                          event_number("resolved", 1)));
}

static enum sg_err acknowledge(struct apply *a)
{
    const struct command *c = a->command;
    struct span reason = apply_text(a, c->review.reason, REASON_SIZE_MAX);
    struct open_item item;
    enum sg_err err = open_item_get(a->rows, c->review.kind, c->review.number, a->arena, &item);
    if (err != SG_OK) {
        return err == SG_NOTFOUND
                   ? apply_refuse(a, SG_NOTFOUND,
                                  "there is no such open item. Run 'shardgate open-items list'")
                   : err;
    }
    if (reason.n == 0) {
        return apply_refuse(a, SG_INVALID, "acknowledging an open item needs a reason (--reason)");
    }
    if (item.kind == OPEN_ROLLED_BACK) {
        return apply_refuse(a, SG_CONFLICT,
                            "cannot acknowledge this item, because it stops all uploads. Run: %s",
                            open_item_command(&item, (struct aba){(uint32_t)a->rows->group}, a->arena));
    }
    a->result.money = item.money;
    if (item.is_acknowledged) {
        return apply_same(a, "the open item is already acknowledged");
    }
    err = open_item_note(a, &item, true);
    if (err == SG_OK &&
        (item.kind == OPEN_UNSCREENED || item.kind == OPEN_INBOUND)) { /* Nothing else ends these. */
        err = report_remove(a, item.kind, item.number);
    }
    return err != SG_OK ? err
                        : apply_event(a, EVENT_OPEN_ITEM_CLOSED, span_str(open_item_id(&item, a->arena)),
                                      EVENT_FIELDS(event_text("kind", open_kinds[item.kind].name),
                                                   event_span("reason", reason), event_span("by", c->by)));
}

static enum sg_err settle(struct apply *a)
{
    struct file_row f;
    char date[DAY_TEXT_SIZE];
    enum sg_err err = store_get_file(a->rows, a->command->review.number, a->arena, &f);
    if (err == SG_NOTFOUND ||
        (err == SG_OK && (!file_is_settling(&f) || file_first_day(&f).n > a->command->review.day.n))) {
        return apply_same(
            a, "no entry of this file has reached its effective date, so no settlement was recorded");
    }
    if (err != SG_OK) {
        return err;
    }
    (void)day_text(file_first_day(&f), date);
    f.settle_days &= f.settle_days - 1;
    err = store_put_file(a->rows, &f);
    return err != SG_OK
               ? err
               : apply_event(a, EVENT_FILE_SETTLED, f.seal.name,
                             EVENT_FIELDS(event_number("file", f.seal.file), event_text("date", date)));
}

enum sg_err apply_review(struct apply *a)
{
    const struct command *c = a->command;
    bool needs_kind = c->review.step == REVIEW_REPORT || c->review.step == REVIEW_ANNOUNCE ||
                      c->review.step == REVIEW_ACKNOWLEDGE;
    if (c->level < LEVEL_STATUS || (needs_kind && c->review.kind == OPEN_NONE) ||
        c->review.number > UINT64_MAX >> 8) {
        return apply_refuse(a, SG_INVALID,
                            "this command needs Shardgate's format version %u and a valid open item (see "
                            "'shardgate upgrade status' and 'shardgate open-items list')",
                            LEVEL_STATUS);
    }
    switch (c->review.step) {
    case REVIEW_REPORT:
        return report(a);
    case REVIEW_FILE:
        return review_file(a);
    case REVIEW_ANNOUNCE:
        return announce(a);
    case REVIEW_SETTLE:
        return settle(a);
    case REVIEW_ACKNOWLEDGE:
        return acknowledge(a);
    case REVIEW_MARKER:
        return apply_rollback_found(a);
    case REVIEW_RECOVER:
        return apply_rollback_step(a);
    case REVIEW_STEPS:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a decoded command has an unknown step");
}
