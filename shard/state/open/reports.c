#include "shard/state/open/reports.h"

#include "shard/state/rows/counters.h"
#include "shard/state/rows/store.h"

#define HEAD_SIZE 40 /* Count, debit, credit, since_ms and version. The reason follows. */

bool open_item_of_key(uint64_t key, struct open_item *out)
{
    *out = (struct open_item){.kind = (enum open_kind)(key >> 56), .number = key & (UINT64_MAX >> 8)};
    return out->kind > OPEN_NONE && out->kind < OPEN_KINDS;
}

enum sg_err report_of(struct rows *r, uint64_t key, struct span value, struct arena *a, struct open_item *out)
{
    if (!open_item_of_key(key, out) || value.n < HEAD_SIZE) {
        struct state_key whole = key_number(TABLE_REPORTS, key);
        return store_corrupt(r, &whole, "the stored record of an open item is damaged");
    }
    out->money = (struct money){
        be64_get(value.p), {(int64_t)be64_get(value.p + 8)}, {(int64_t)be64_get(value.p + 16)}};
    out->since_ms = (int64_t)be64_get(value.p + 24);
    out->version = be64_get(value.p + 32);
    out->why = arena_dup(a, span_of(value.p + HEAD_SIZE, value.n - HEAD_SIZE));
    return SG_OK;
}

enum sg_err report_get(struct rows *r, enum open_kind kind, uint64_t number, struct arena *a,
                       struct open_item *out)
{
    struct state_key key = key_open_item(TABLE_REPORTS, kind, number);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    *out = (struct open_item){.kind = kind, .number = number};
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    return report_of(r, be64_get(key.b + 1), value, a, out);
}

enum sg_err report_put(struct apply *a, enum open_kind kind, uint64_t number, struct money money,
                       struct span why)
{
    struct open_item old;
    struct bytes value = BYTES_NONE;
    enum sg_err err = report_get(a->rows, kind, number, a->arena, &old);
    if (err != SG_OK) {
        return err;
    }
    uint8_t *head = bytes_extend(&value, HEAD_SIZE);
    be64_put(head, money.count);
    be64_put(head + 8, (uint64_t)money.debit.n);
    be64_put(head + 16, (uint64_t)money.credit.n);
    be64_put(head + 24, (uint64_t)(old.money.count > 0 ? old.since_ms : a->command->time_ms));
    be64_put(head + 32, money.count > old.money.count || kind == OPEN_INBOUND ? a->index : old.version);
    bytes_append_span(&value, apply_text(a, why, REASON_SIZE_MAX));
    err = store_mark(a->rows, key_open_item(TABLE_REPORTS, kind, number), span_bytes(&value));
    bytes_release(&value);
    a->has_effect = true;
    return err;
}

enum sg_err report_add(struct apply *a, enum open_kind kind, const struct transfer *t, struct span why)
{
    struct open_item item;
    enum sg_err err = report_get(a->rows, kind, 0, a->arena, &item);
    money_count(&item.money, t->side, t->amount);
    return err == SG_OK ? report_put(a, kind, 0, item.money, why) : err;
}

enum sg_err report_remove(struct apply *a, enum open_kind kind, uint64_t number)
{
    return store_index(a->rows, key_open_item(TABLE_REPORTS, kind, number), false);
}
