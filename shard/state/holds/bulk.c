/* BULK: release many held payments, or record them as paid elsewhere, in bounded steps. One row keeps the command and its
 * progress, so that any leader finishes it. */
#include "shard/state/families.h"
#include "shard/state/holds/restored.h"
#include "shard/state/holds/rollback.h"
#include "shard/state/rows/counters.h"
#include "shard/state/rows/store.h"
#include "shard/state/transfers/decide.h"
#include "shard/state/transfers/filter.h"

#define HEAD_SIZE 9

struct bulk {
    bool is_done;
    uint64_t seen_index;    /* Later holds are not its business. */
    struct command command; /* With its progress in bulk.after and bulk.sum. */
};

static enum sg_err bulk_get(struct rows *r, struct arena *a, struct bulk *out)
{
    struct state_key key = key_table(TABLE_BULK);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err;
    }
    value = arena_dup(a, value);
    if (value.n <= HEAD_SIZE ||
        command_decode(span_of(value.p + HEAD_SIZE, value.n - HEAD_SIZE), a, &out->command) != SG_OK) {
        return store_corrupt(r, &key, "the stored record of a bulk release is damaged");
    }
    out->is_done = value.p[0] != 0;
    out->seen_index = be64_get(value.p + 1);
    return SG_OK;
}

static enum sg_err bulk_put(struct apply *a, const struct bulk *b)
{
    struct bytes value = BYTES_NONE;
    *bytes_extend(&value, 1) = b->is_done;
    be64_put(bytes_extend(&value, 8), b->seen_index);
    command_encode(&b->command, &value);
    enum sg_err err = store_mark(a->rows, key_table(TABLE_BULK), span_bytes(&value));
    bytes_release(&value);
    a->has_effect = true;
    return err;
}

static struct payment_filter filter_of(const struct command *c)
{
    return (struct payment_filter){c->bulk.originator, c->bulk.submitted_file};
}

/* A bulk release never overrides screening, and with --restored it ends no hold but the restore's. */
static bool is_selected(const struct bulk *b, const struct transfer_row *row, const struct transfer *t)
{
    const struct command *c = &b->command;
    bool is_release = c->bulk.verdict == SCREEN_RELEASE;
    enum restore_note note = transfer_restore_note(row);
    if (row->held_index > b->seen_index || row->held_again_index > b->seen_index ||
        (is_release && transfer_awaits_screening(row))) {
        return false;
    }
    if (c->bulk.is_restored && (note == RESTORE_NONE || (is_release && note == RESTORE_HELD_BEFORE))) {
        return false;
    }
    return filter_selects(filter_of(c), t);
}

static enum sg_err decide(struct apply *a, struct bulk *b, struct transfer_row *row)
{
    struct transfer t;
    struct span reason = apply_text(a, b->command.bulk.reason, REASON_SIZE_MAX);
    enum sg_err err = store_content(a->rows, row, a->arena, &t);
    if (err != SG_OK || !is_selected(b, row, &t)) {
        return err;
    }
    money_count(&b->command.bulk.sum, t.side, t.amount);
    return b->command.bulk.verdict == SCREEN_RELEASE ? decide_release(a, row, t.id, reason)
                                                     : decide_paid(a, row, &t, reason);
}

static enum sg_err step(struct apply *a, struct bulk *b)
{
    const struct command *own = a->command;
    struct command as_begun = *own;
    struct page page = {.after = b->command.bulk.after, .rows_max = BULK_PAYMENTS};
    struct transfer_row *rows = NULL;
    size_t count = 0;
    enum sg_err err = state_transfers_page(a->rows, &page, TRANSFER_HELD, a->arena, &rows, &count);
    as_begun.by = b->command.by; /* The events name the operator, also in the leader's steps. */
    a->command = &as_begun;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        err = decide(a, b, &rows[i]);
    }
    a->command = own;
    b->is_done = !page.more;
    b->command.bulk.after = page.next;
    a->result.money = b->command.bulk.sum;
    a->result.next = page.more ? page.next : 0;
    return err == SG_OK ? bulk_put(a, b) : err;
}

enum sg_err apply_bulk(struct apply *a)
{
    const struct command *c = a->command;
    struct bulk b = {.is_done = true};
    enum sg_err err = bulk_get(a->rows, a->arena, &b);
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    if (c->bulk.is_step) {
        a->result.money = b.command.bulk.sum;
        return b.is_done ? apply_same(a, "%s", "") : step(a, &b);
    }
    if (c->level < LEVEL_STATUS || c->bulk.reason.n == 0 ||
        (c->bulk.verdict != SCREEN_RELEASE && c->bulk.verdict != SCREEN_PAID_ELSEWHERE)) {
        return apply_refuse(a, SG_INVALID,
                            "a bulk command needs a reason (--reason) and Shardgate's format version %u",
                            LEVEL_STATUS);
    }
    if (!b.is_done) {
        return apply_refuse(a, SG_CONFLICT, "another bulk command is still running. Try again in a moment");
    }
    bool is_rolled_back = false;
    err = rollback_is_pending(a->rows, &is_rolled_back);
    if (err != SG_OK || is_rolled_back) {
        return err != SG_OK
                   ? err
                   : apply_refuse(a, SG_CONFLICT,
                                  "the shard's data was rolled back, and its payments are not all on hold "
                                  "yet. Run 'shardgate shards release ABA' once, and try again in a moment");
    }
    const char *why = NULL;
    err = filter_check(a->rows, filter_of(c), a->arena, &why);
    if (err != SG_OK || why != NULL) {
        return err != SG_OK ? err : apply_refuse(a, SG_NOTFOUND, "%s", why);
    }
    b = (struct bulk){.seen_index = c->proposal != 0 ? c->proposal : a->index, .command = *c};
    return step(a, &b);
}

enum sg_err state_bulk_next(struct rows *r, struct command *c)
{
    struct arena a = ARENA_INIT;
    struct bulk b = {.is_done = true};
    enum sg_err err = bulk_get(r, &a, &b);
    arena_release(&a);
    *c = (struct command){.kind = COMMAND_BULK, .bulk.is_step = true};
    return err == SG_OK && b.is_done ? SG_NOTFOUND : err;
}
