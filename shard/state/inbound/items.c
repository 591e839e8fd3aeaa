/* Questions about what came back, and what of it goes. */
#include "shard/ach/inbound/inbound.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/rows/effect.h"

#define EXPIRY_LOOKS 1000 /* At items that wait for a person, by one command. */

static enum sg_err item_of(struct rows *r, uint64_t number, struct span value, struct arena *a,
                           struct item_row *out)
{
    struct state_key key = key_number(TABLE_ITEMS, number);
    enum sg_err err = item_row_decode(value, a, out);
    return store_decoded(r, &key, "the stored record of an inbound item",
                         err == SG_OK && out->number != number ? SG_INVALID : err);
}

enum sg_err state_item(struct rows *r, uint64_t number, struct arena *a, struct item_row *out)
{
    struct state_key key = key_number(TABLE_ITEMS, number);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    return err == SG_OK ? item_of(r, number, value, a, out) : err;
}

enum sg_err items_put(struct apply *a, const struct item_row *row)
{
    struct state_key key = key_number(TABLE_ITEMS, row->number);
    bytes_clear(&a->scratch);
    item_row_encode(row, &a->scratch);
    return rows_put(a->rows, key_span(&key), span_bytes(&a->scratch));
}

static bool is_in(enum item_list list, const struct item_row *row)
{
    bool is_change = row->item.kind == ITEM_CHANGE || row->item.kind == ITEM_CHANGE_REFUSED;
    return list == ITEMS_OPEN || is_change == (list == ITEMS_CHANGES);
}

enum sg_err state_items_page(struct rows *r, struct page *page, enum item_list list, struct arena *a,
                             struct item_row **out, size_t *count)
{
    struct store_walk walk;
    struct span value;
    size_t max = page->rows_max < LIST_ROWS_MAX ? page->rows_max : LIST_ROWS_MAX;
    enum sg_err err = SG_OK;
    *out = arena_array(a, max, sizeof **out);
    *count = 0;
    page->next = page->after;
    store_walk_backwards(&walk, r, list == ITEMS_OPEN ? TABLE_EXCEPTIONS : TABLE_ITEMS, page->after);
    for (size_t i = 0; i < LIST_VISITS_MAX && *count < max; i++) {
        struct item_row *row = &(*out)[*count];
        err = store_walk_next(&walk, &page->next, &value);
        if (err != SG_OK) {
            break;
        }
        struct state_key key = key_number(TABLE_ITEMS, page->next);
        err = list == ITEMS_OPEN ? store_must(r, &key, state_item(r, page->next, a, row))
                                 : item_of(r, page->next, value, a, row);
        if (err != SG_OK) {
            break;
        }
        *count += is_in(list, row);
    }
    store_walk_release(&walk);
    page->more = err == SG_OK;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err state_item_records(struct rows *r, const struct item_row *item, struct bytes *out)
{
    return items_records_at(r, item, item->item.offset, out);
}

enum sg_err items_records_at(struct rows *r, const struct item_row *item, uint64_t offset, struct bytes *out)
{
    struct inbound_row f;
    struct arena arena = ARENA_INIT;
    enum sg_err err = state_inbound(r, item->inbound, &arena, &f);
    size_t wanted = err == SG_OK ? ach_inbound_records_size(&f.read) : 0;
    bytes_clear(out);
    for (size_t before = 1; err == SG_OK && out->n < wanted && out->n != before;) {
        before = out->n;
        err = state_inbound_read(r, &f, offset + out->n, out);
    }
    out->n = out->n < wanted ? out->n : wanted;
    if (err == SG_OK) {
        ach_inbound_records(&f.read, out);
    }
    arena_release(&arena);
    return err;
}

/* --- What goes -------------------------------------------------------------------------------------- */

/* The next one behind *number that may go. They go in the order of their numbers; those that wait for a person stay, and keep
 * those behind them only if there are many such: looks tells how many may still be passed over. SG_NOTFOUND: all stay. */
static enum sg_err next_leaving(struct rows *r, int64_t before_ms, uint64_t up_to, struct arena *a,
                                unsigned *looks, uint64_t *number)
{
    struct store_walk walk;
    struct span value;
    struct item_row row = {.time_ms = 0};
    enum sg_err err = SG_OK;
    bool is_open = true;
    store_walk(&walk, r, TABLE_ITEMS, *number);
    while (err == SG_OK && is_open && *looks > 0) {
        err = store_walk_next(&walk, number, &value);
        err = err == SG_OK ? item_of(r, *number, value, a, &row) : err;
        is_open = err == SG_OK && row.fault != ITEM_FAULT_NONE && row.decided_ms == 0;
        *looks -= is_open;
    }
    store_walk_release(&walk);
    return err == SG_OK && (is_open || row.time_ms >= before_ms || *number > up_to) ? SG_NOTFOUND : err;
}

/* One that waits for a person is in an archive as it stands: its decision is an event, which a later archive has. */
enum sg_err items_to_export(struct rows *r, const struct counters_row *c, int64_t before_ms, uint64_t *last)
{
    struct arena arena = ARENA_INIT;
    struct item_row row = {.time_ms = 0};
    enum sg_err err = SG_OK;
    bool stays = false;
    for (size_t i = 0; err == SG_OK && !stays && *last < c->items_count && i < EXPORT_ROWS; i++) {
        arena_reset(&arena);
        err = state_item(r, *last + 1, &arena, &row);
        stays = err == SG_OK && row.time_ms >= before_ms;
        err = err == SG_NOTFOUND ? SG_OK : err;
        *last += err == SG_OK && !stays;
    }
    arena_release(&arena);
    return err;
}

enum sg_err items_have_expired(struct rows *r, int64_t before_ms, uint64_t up_to, bool *any)
{
    struct arena arena = ARENA_INIT;
    unsigned looks = EXPIRY_LOOKS;
    uint64_t number = 0;
    enum sg_err err = next_leaving(r, before_ms, up_to, &arena, &looks, &number);
    arena_release(&arena);
    *any = err == SG_OK;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err items_expire(struct apply *a, int64_t before_ms, uint64_t up_to, uint32_t *left)
{
    struct arena arena = ARENA_INIT;
    unsigned looks = EXPIRY_LOOKS;
    uint64_t number = 0;
    enum sg_err err = SG_OK;
    while (err == SG_OK && *left > 0) {
        err = next_leaving(a->rows, before_ms, up_to, &arena, &looks, &number);
        if (err == SG_OK) {
            err = store_unmark(a->rows, key_number(TABLE_ITEMS, number));
            a->has_effect = true;
            *left -= 1;
        }
        arena_reset(&arena);
    }
    arena_release(&arena);
    return err == SG_NOTFOUND ? SG_OK : err;
}
