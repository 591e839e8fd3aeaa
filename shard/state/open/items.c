#include "shard/state/open/items.h"

#include <inttypes.h>

#include "shard/state/holds/recovery.h"
#include "shard/state/holds/restored.h"
#include "shard/state/holds/rollback.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/rows/counters.h"
#include "shard/state/rows/file_money.h"
#include "shard/state/rows/store.h"

#define NOTICE_SIZE 9 /* The version, and whether it is acknowledged. */

/* --- Causes. Each function returns SG_NOTFOUND if there is none. ------------------------------------------ */

static enum sg_err of_file(struct rows *r, const struct counters_row *c, uint64_t file, struct arena *a,
                           struct open_item *out)
{
    struct file_row f;
    enum sg_err err = store_get_file(r, file, a, &f);
    if (err != SG_OK) {
        return err;
    }
    *out = (struct open_item){.number = file};
    out->kind = file_open_item(&f, &out->money);
    out->is_of_entries = out->kind == OPEN_REJECTED && f.answer != FILE_ANSWER_REJECTED;
    bool is_answer = out->kind != OPEN_TAKEN && out->kind != OPEN_NEVER_UPLOADED && f.answered_ms != 0;
    out->why = is_answer ? f.answer_why : f.reason;
    out->since_ms = is_answer ? f.answered_ms : f.taken_ms != 0 ? f.taken_ms : f.sealed_ms;
    out->version = (uint64_t)out->since_ms;
    return out->kind == OPEN_NONE || (is_answer && f.answered_ms < c->items_since_ms) ? SG_NOTFOUND : SG_OK;
}

/* A restore holds every waiting payment, so its payments are the held ones but for a few newer ones. */
static enum sg_err of_restore(struct rows *r, const struct counters_row *c, struct arena *a,
                              struct open_item *out)
{
    struct store_walk walk;
    struct span value;
    struct transfer_row row = {.seq = 0};
    uint64_t seq = 0;
    enum sg_err err = c->held.count > 0 ? SG_OK : SG_NOTFOUND;
    bool is_found = false;
    *out = (struct open_item){.kind = OPEN_RESTORED, .money = c->held};
    store_walk_backwards(&walk, r, TABLE_HELD, 0);
    for (size_t i = 0; err == SG_OK && !is_found && i < OPEN_ITEM_VISITS_MAX; i++) {
        struct transfer t;
        struct money one = {.count = 0};
        err = store_walk_next(&walk, &seq, &value);
        err = err == SG_OK ? store_get_transfer(r, seq, a, &row) : err;
        is_found = err == SG_OK && transfer_restore_note(&row) != RESTORE_NONE;
        if (err == SG_OK && !is_found && transfer_decode(row.encoded, a, &t) == SG_OK) {
            money_count(&one, t.side, t.amount);
            out->money = money_minus(out->money, one);
        }
    }
    store_walk_release(&walk);
    if (err == SG_OK && !is_found) { /* Many newer holds: the oldest one tells. */
        store_walk(&walk, r, TABLE_HELD, 0);
        err = store_walk_next(&walk, &seq, &value);
        store_walk_release(&walk);
        err = err == SG_OK ? store_get_transfer(r, seq, a, &row) : err;
    }
    out->since_ms = row.accepted_ms;
    out->version = row.held_index;
    return err == SG_OK && transfer_restore_note(&row) == RESTORE_NONE ? SG_NOTFOUND : err;
}

/* The lost history may have sent whatever waits, in a file or not. */
static enum sg_err of_rollback(struct rows *r, const struct counters_row *c, struct arena *a,
                               struct open_item *out)
{
    struct rollback_row row;
    struct file_row *files = NULL;
    size_t count = 0;
    enum sg_err err = rollback_get(r, &row);
    if (err != SG_OK || row.phase == ROLLBACK_NONE) {
        return err != SG_OK ? err : SG_NOTFOUND;
    }
    *out = (struct open_item){.kind = OPEN_ROLLED_BACK,
                              .money = {c->pending_count, c->pending_debit, c->pending_credit},
                              .since_ms = row.found_ms,
                              .version = row.found_index,
                              .why = span_str(arena_printf(
                                  a, "staging_dir has a marker of file %" PRIu64 ", upload attempt %" PRIu64,
                                  row.marker.file, row.marker.attempt))};
    err = state_files_open_work(r, a, &files, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (recovery_file_is_open(&files[i]) && files[i].totals_of == 0) {
            out->money = money_plus(out->money, file_money(&files[i]));
        }
    }
    return err;
}

static enum sg_err of_exceptions(struct rows *r, const struct counters_row *c, struct arena *a,
                                 struct open_item *out)
{
    struct page page = {.rows_max = OPEN_ITEM_VISITS_MAX};
    struct item_row *rows = NULL;
    size_t count = 0;
    enum sg_err err =
        c->exceptions_count > 0 ? state_items_page(r, &page, ITEMS_OPEN, a, &rows, &count) : SG_OK;
    if (err != SG_OK || count == 0) {
        return err != SG_OK ? err : SG_NOTFOUND;
    }
    *out = (struct open_item){.kind = OPEN_EXCEPTIONS,
                              .is_lower_bound = count < c->exceptions_count,
                              .since_ms = rows[count - 1].time_ms,
                              .version = rows[0].number};
    for (size_t i = 0; i < count; i++) {
        money_count(&out->money, rows[i].item.side, rows[i].item.amount);
    }
    out->money.count = c->exceptions_count;
    return SG_OK;
}

/* The bank has corrected a failed file when its name has a newer one. */
static enum sg_err check_inbound(struct rows *r, uint64_t number, struct arena *a)
{
    struct inbound_row f;
    struct inbound_row newest = {.number = 0};
    enum sg_err err = state_inbound(r, number, a, &f);
    if (err == SG_OK && f.state == INBOUND_FAILED) {
        err = state_inbound_named(r, f.dir, f.name, a, &newest);
    }
    bool is_listed_again = err == SG_OK && f.removed_ms != 0 && span_is(f.name, INBOUND_DIRECTORY_NAME);
    return err == SG_OK && (newest.number != number || is_listed_again) ? SG_NOTFOUND : err;
}

static enum sg_err check_report(struct rows *r, const struct open_item *item, struct arena *a)
{
    struct file_row f;
    if (item->money.count == 0) {
        return SG_NOTFOUND;
    }
    if (item->kind != OPEN_NOT_WITHDRAWN) {
        return item->kind == OPEN_INBOUND ? check_inbound(r, item->number, a) : SG_OK;
    }
    enum sg_err err = store_get_file(r, item->number, a, &f);
    bool is_unpaid = err == SG_OK && (f.is_withdrawn || f.is_stopped || f.state == FILE_ABANDONED ||
                                      f.answer == FILE_ANSWER_REJECTED);
    return is_unpaid ? SG_NOTFOUND : err;
}

/* --- Notices ------------------------------------------------------------------------------------------------ */

static enum sg_err read_notice(struct rows *r, struct open_item *item)
{
    struct state_key key = key_open_item(TABLE_NOTICES, item->kind, item->number);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err == SG_OK && value.n != NOTICE_SIZE) {
        return store_corrupt(r, &key, "the stored notice of an open item is damaged");
    }
    item->is_announced = err == SG_OK && be64_get(value.p) >= item->version;
    item->is_acknowledged = item->is_announced && value.p[8] != 0;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err open_item_note(struct apply *a, const struct open_item *item, bool is_acknowledged)
{
    uint8_t value[NOTICE_SIZE] = {[8] = is_acknowledged};
    be64_put(value, item->version);
    return store_mark(a->rows, key_open_item(TABLE_NOTICES, item->kind, item->number),
                      span_of(value, sizeof value));
}

/* --- Finding them -------------------------------------------------------------------------------------------- */

enum sg_err open_item_get(struct rows *r, enum open_kind kind, uint64_t number, struct arena *a,
                          struct open_item *out)
{
    struct counters_row c;
    enum sg_err err = store_get_counters(r, &c);
    if (err != SG_OK) {
        return err;
    }
    if (kind <= OPEN_TAKEN) {
        err = of_file(r, &c, number, a, out);
    } else if (kind == OPEN_ROLLED_BACK) {
        err = of_rollback(r, &c, a, out);
    } else if (kind == OPEN_RESTORED || kind == OPEN_EXCEPTIONS) {
        err = kind == OPEN_RESTORED ? of_restore(r, &c, a, out) : of_exceptions(r, &c, a, out);
    } else {
        err = report_get(r, kind, number, a, out);
        err = err == SG_OK ? check_report(r, out, a) : err;
    }
    err = err == SG_OK && (out->kind != kind || out->number != number) ? SG_NOTFOUND : err;
    return err == SG_OK ? read_notice(r, out) : err;
}

struct open_list {
    struct rows *rows;
    struct arena *arena;
    struct counters_row counters;
    struct bytes items;
};

/* found: the result of looking for the item's cause. */
static enum sg_err add(struct open_list *l, enum sg_err found, struct open_item *item)
{
    enum sg_err err = found == SG_OK ? read_notice(l->rows, item) : found;
    if (err == SG_OK && !item->is_acknowledged) {
        bytes_append(&l->items, item, sizeof *item);
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err add_table(struct open_list *l, enum state_table table)
{
    struct store_walk walk;
    struct span value;
    struct open_item item;
    uint64_t key = 0;
    enum sg_err err = SG_OK;
    store_walk(&walk, l->rows, table, 0);
    while (err == SG_OK && l->items.n < OPEN_ITEMS_MAX * sizeof item &&
           (err = store_walk_next(&walk, &key, &value)) == SG_OK) {
        if (table == TABLE_FILE_ITEMS) {
            err = of_file(l->rows, &l->counters, key, l->arena, &item);
        } else {
            err = report_of(l->rows, key, value, l->arena, &item);
            err = err == SG_OK ? check_report(l->rows, &item, l->arena) : err;
        }
        err = add(l, err, &item);
    }
    store_walk_release(&walk);
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err state_open_items(struct rows *r, struct arena *a, struct open_item **out, size_t *count)
{
    struct open_list l = {.rows = r, .arena = a, .items = BYTES_NONE};
    struct open_item item;
    enum sg_err err = store_get_counters(r, &l.counters);
    err = err == SG_OK ? add(&l, of_rollback(r, &l.counters, a, &item), &item) : err;
    err = err == SG_OK ? add(&l, of_restore(r, &l.counters, a, &item), &item) : err;
    err = err == SG_OK ? add(&l, of_exceptions(r, &l.counters, a, &item), &item) : err;
    err = err == SG_OK ? add_table(&l, TABLE_FILE_ITEMS) : err;
    err = err == SG_OK ? add_table(&l, TABLE_REPORTS) : err;
    *count = err == SG_OK ? l.items.n / sizeof item : 0;
    *out = arena_array(a, *count, sizeof item);
    for (size_t i = 0; i < *count; i++) {
        (*out)[i] = ((const struct open_item *)(const void *)l.items.p)[i];
    }
    bytes_release(&l.items);
    return err;
}

enum sg_err open_item_first_gone(struct rows *r, struct arena *a, struct open_item *out)
{
    struct store_walk walk;
    struct span value;
    struct open_item now;
    uint64_t key = 0;
    enum sg_err err = SG_OK;
    bool is_gone = false;
    store_walk(&walk, r, TABLE_NOTICES, 0);
    while (err == SG_OK && (err = store_walk_next(&walk, &key, &value)) == SG_OK) {
        struct state_key whole = key_number(TABLE_NOTICES, key);
        if (!open_item_of_key(key, out) || value.n != NOTICE_SIZE) {
            err = store_corrupt(r, &whole, "the stored notice of an open item is damaged");
            break;
        }
        out->is_acknowledged = value.p[8] != 0;
        err = open_item_get(r, out->kind, out->number, a, &now);
        is_gone = err == SG_NOTFOUND;
    }
    store_walk_release(&walk);
    return is_gone ? SG_OK : err;
}

enum sg_err open_items_adopt(struct apply *a)
{
    struct page page = {.rows_max = ATTENTION_FILES_MAX};
    struct file_row *files = NULL;
    struct inbound_row *inbound = NULL;
    size_t count = 0;
    int64_t since_ms =
        a->command->time_ms > INBOUND_TROUBLE_MS ? a->command->time_ms - INBOUND_TROUBLE_MS : 0;
    a->counters.items_since_ms = a->counters.next_file > 1 ? since_ms : 0;
    enum sg_err err = a->counters.inbound_count > 0
                          ? state_files(a->rows, ATTENTION_FILES_MAX, a->arena, &files, &count)
                          : SG_OK;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        bool is_reported = files[i].answered_ms > since_ms && files[i].requeued.count == 0;
        err = is_reported ? store_put_file(a->rows, &files[i]) : SG_OK;
    }
    count = 0;
    err = err == SG_OK && a->counters.inbound_count > 0
              ? state_inbound_page(a->rows, &page, a->arena, &inbound, &count)
              : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (inbound[i].state == INBOUND_FAILED && inbound[i].ended_ms > since_ms) {
            err =
                report_put(a, OPEN_INBOUND, inbound[i].number, (struct money){.count = 1}, inbound[i].reason);
        }
    }
    return err;
}

/* --- Words -------------------------------------------------------------------------------------------------- */

static const char *fill(const char *template, const struct open_item *item, struct aba shard, struct arena *a)
{
    struct bytes text = BYTES_NONE;
    char aba[ABA_TEXT_SIZE];
    for (const char *p = template; *p != '\0'; p++) {
        if (*p == '#') {
            bytes_printf(&text, "%" PRIu64, item->number);
        } else if (*p == '@') {
            bytes_printf(&text, "%s", aba_text(shard, aba));
        } else {
            bytes_append(&text, p, 1);
        }
    }
    const char *out = arena_cstr(a, span_bytes(&text));
    bytes_release(&text);
    return out;
}

const char *open_item_id(const struct open_item *item, struct arena *a)
{
    const char *name = open_kinds[item->kind].name;
    return item->number == 0 ? name : arena_printf(a, "%s-%" PRIu64, name, item->number);
}

const char *open_item_command(const struct open_item *item, struct aba shard, struct arena *a)
{
    return arena_printf(a, "shardgate %s%s", fill(open_kinds[item->kind].command, item, shard, a),
                        item->is_of_entries ? " --entries ID[,ID...]" : "");
}

const char *open_item_text(const struct open_item *item, struct aba shard, struct arena *a)
{
    char dollars[DOLLARS_TEXT_SIZE];
    const struct money *m = &item->money;
    const char *what = fill(open_kinds[item->kind].what, item, shard, a);
    const char *noun = item->kind == OPEN_EXCEPTIONS ? "exception" : "payment";
    if (item->kind == OPEN_INBOUND) {
        return what;
    }
    return arena_printf(a, "%" PRIu64 " %s%s (%s%s) %s", m->count, noun, m->count == 1 ? "" : "s",
                        item->is_lower_bound ? "at least " : "",
                        dollars_text((struct cents){m->debit.n + m->credit.n}, dollars), what);
}
