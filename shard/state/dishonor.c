#include "shard/state/dishonor.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/ach/calendar.h"
#include "shard/ach/dishonor.h"
#include "shard/state/requeue.h"
#include "shard/state/returns.h"

#define DAY_MS 86400000

/* --- By every replica -------------------------------------------------------------------------------- */

/* The one that has sent it back goes still, or has gone. */
static enum sg_err is_dishonored(struct rows *r, const struct item_row *item, struct arena *a,
                                 struct transfer_row *out, bool *is_it)
{
    *is_it = false;
    if (item->dishonored_by == 0) {
        return SG_OK;
    }
    enum sg_err err = store_get_transfer(r, item->dishonored_by, a, out);
    *is_it = err == SG_OK && out->state != TRANSFER_CANCELLED;
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* The operator writes on which day a return has settled; else it is the day on which we heard of it. */
static struct day settled_day(const struct item_row *item)
{
    return day_is_none(item->item.day) ? (struct day){(int32_t)(item->time_ms / DAY_MS)} : item->item.day;
}

static struct day last_day(const struct settings *s, const struct item_row *item)
{
    return calendar_next(&s->calendar, settled_day(item), DISHONOR_BANKING_DAYS);
}

enum sg_err dishonor_is_late(struct rows *r, const struct settings *s, uint64_t number, struct day closes,
                             struct arena *a, bool *late)
{
    struct item_row item;
    enum sg_err err = state_item(r, number, a, &item);
    *late = err != SG_OK || closes.n > last_day(s, &item).n;
    return err == SG_NOTFOUND ? SG_OK : err; /* It has stood for its retention. */
}

static const char *time_fault(struct apply *a, const struct settings *s, const struct item_row *item)
{
    char settled[DAY_TEXT_SIZE];
    char last[DAY_TEXT_SIZE];
    struct day limit = last_day(s, item);
    uint32_t leaves = a->command->submit.leaves_day;
    if (leaves == 0) {
        return "the node that leads does not know the day: it lacks this shard's time zone, or its clock is "
               "wrong";
    }
    if (leaves <= (uint32_t)limit.n) {
        return NULL;
    }
    return arena_printf(
        a->arena,
        "too late: the return settled on %s and could be dishonored until %s, and the next window "
        "closes behind that: your bank must settle it with the receiving one",
        day_text(settled_day(item), settled), day_text(limit, last));
}

enum sg_err dishonor_judge(struct apply *a, const struct settings *s, const struct transfer *t,
                           struct item_row *item, const char **why)
{
    struct transfer_row before;
    bool is_done = false;
    *why = NULL;
    enum sg_err err = state_item(a->rows, t->dishonors, a->arena, item);
    if (err != SG_OK) {
        *why = "dishonors: there is no such return";
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    err = is_dishonored(a->rows, item, a->arena, &before, &is_done);
    if (t->sec != SEC_DISHONOR || item->item.kind != ITEM_RETURN || item->item.amount.n != t->amount.n ||
        item->item.side != t->side) {
        *why = "dishonors: this is not what the return says";
    } else if (is_done) {
        *why = arena_printf(a->arena, "it is dishonored already, by what was accepted at log index %" PRIu64,
                            before.index);
    } else {
        *why = time_fault(a, s, item);
    }
    return err;
}

enum sg_err dishonor_store(struct apply *a, struct item_row *item, uint64_t seq)
{
    item->dishonored_by = seq;
    return items_put(a, item);
}

/* --- By the leader -------------------------------------------------------------------------------------- */

static enum sg_err fail(char *why, size_t why_size, const char *text)
{
    (void)snprintf(why, why_size, "%s", text);
    return SG_INVALID;
}

/* Whose return it is, and by which settings that was sent. */
static enum sg_err payment_of(struct rows *r, const struct command_item *i, struct arena *a,
                              struct transfer *t, struct settings *s)
{
    struct transfer_row row;
    struct file_row f;
    uint32_t trace = (uint32_t)(i->original_trace % ((uint64_t)TRACE_SEQUENCE_MAX + 1));
    enum sg_err err = i->seq == 0 ? SG_NOTFOUND : store_get_transfer(r, i->seq, a, &row);
    if (err == SG_OK &&
        row.trace != trace) { /* Of a file that the bank had rejected, or of another payment. */
        err = requeue_row_of_trace(r, trace, &row);
    }
    err = err == SG_OK ? store_content(r, &row, a, t) : err;
    err = err == SG_OK ? store_get_file(r, row.file, a, &f) : err;
    return err == SG_OK ? state_settings_of_file(r, &f.seal, 0, a, s) : err;
}

enum sg_err state_dishonor(struct rows *r, uint64_t number, struct span code, struct span text,
                           struct arena *a, struct transfer *out, char *why, size_t why_size)
{
    struct item_row item;
    struct transfer_row before = {.seq = 0};
    struct transfer payment;
    struct settings settings;
    struct bytes records = BYTES_NONE;
    bool is_done = false;
    enum sg_err err = state_item(r, number, a, &item);
    if (err == SG_NOTFOUND || (err == SG_OK && item.item.kind != ITEM_RETURN)) {
        return fail(why, why_size,
                    err == SG_OK && item.item.kind == ITEM_CONTESTED
                        ? "the receiving bank has contested it, which ends it here: your bank must settle it "
                          "with that"
                        : "this is no return: 'shardgate returns list' tells their numbers");
    }
    err = err == SG_OK ? payment_of(r, &item.item, a, &payment, &settings) : err;
    if (err == SG_NOTFOUND) {
        return fail(why, why_size, "no payment here has its trace number: have your bank dishonor it");
    }
    err = err == SG_OK ? state_item_records(r, &item, &records) : err;
    if (err == SG_NOTFOUND) {
        return fail(why, why_size, "the bytes of its inbound file are gone: have your bank dishonor it");
    }
    err = err == SG_OK ? is_dishonored(r, &item, a, &before, &is_done) : err;
    if (err == SG_OK && is_done) {
        bytes_release(&records);
        *out = (struct transfer){.dishonors = number};
        return transfer_decode(before.encoded, a, out) == SG_OK ? SG_EXISTS : SG_CORRUPT;
    }
    if (err == SG_OK) {
        const uint8_t *end = memchr(records.p, '\n', records.n);
        size_t n = end != NULL ? (size_t)(end - records.p) : records.n;
        n -= n > 0 && records.p[n - 1] == '\r' ? 1 : 0;
        const struct dishonor d = {.settings = &settings,
                                   .payment = &payment,
                                   .item = &item.item,
                                   .entry = span_of(records.p, n),
                                   .code = code,
                                   .text = text};
        err = dishonor_write(&d, a, out, why, why_size);
    }
    if (err == SG_OK) {
        out->dishonors =
            number; /* Who asks twice at once asks for the same id. One that was cancelled has used its own. */
        out->id = span_str(item.dishonored_by == 0 ? arena_printf(a, "dishonor-%" PRIu64, number)
                                                   : arena_printf(a, "dishonor-%" PRIu64 "-%" PRIu64, number,
                                                                  item.dishonored_by));
    }
    bytes_release(&records);
    return err;
}
