/* Walks over a table of numbers. Payments that share a row (block.h) are met as if each had its own. */
#include "shard/state/rows/store.h"

static void begin(struct store_walk *w, struct rows *r, enum state_table table)
{
    struct state_key prefix = key_table(table);
    *w = (struct store_walk){
        .rows = r, .table = table, .has_blocks = table == TABLE_TRANSFERS || table == TABLE_PENDING};
    rows_cursor(r, &w->cursor, key_span(&prefix));
}

void store_walk(struct store_walk *w, struct rows *r, enum state_table table, uint64_t after)
{
    struct state_key from = key_number(table, after == UINT64_MAX ? after : after + 1);
    begin(w, r, table);
    rows_cursor_from(&w->cursor, key_span(&from));
    if (w->has_blocks) {
        block_walk(&w->blocks, r, after);
    }
}

void store_walk_backwards(struct store_walk *w, struct rows *r, enum state_table table, uint64_t before)
{
    struct state_key from = key_number(table, before - 1);
    begin(w, r, table);
    kv_cursor_backwards(&w->cursor);
    if (before != 0) {
        rows_cursor_from(&w->cursor, key_span(&from));
    }
    if (w->has_blocks) {
        block_walk_backwards(&w->blocks, r, before);
    }
}

static enum sg_err next_row(struct store_walk *w, uint64_t *number, struct span *value)
{
    enum sg_err err = kv_next(&w->cursor);
    if (err != SG_OK) {
        return err;
    }
    if (!key_number_of(rows_key(&w->cursor), number)) {
        return kv_corrupt(w->rows->kv, KV_STATE, rows_key(&w->cursor),
                          "the key of a stored record is damaged: it lacks its number");
    }
    *value = w->cursor.value;
    return SG_OK;
}

/* What the next one's own row would say. */
static struct span row_in_block(struct store_walk *w)
{
    struct transfer_row row;
    if (w->table == TABLE_PENDING) {
        return SPAN_NONE;
    }
    block_walk_row(&w->blocks, &row);
    bytes_clear(&w->row);
    transfer_row_encode(&row, &w->row);
    return span_bytes(&w->row);
}

enum sg_err store_walk_next(struct store_walk *w, uint64_t *number, struct span *value)
{
    uint64_t in_block = 0;
    if (!w->has_blocks) {
        return next_row(w, number, value);
    }
    if (!w->is_read) {
        w->err = next_row(w, &w->number, &w->value);
    }
    w->is_read = w->err == SG_OK || w->err == SG_NOTFOUND;
    enum sg_err err = w->is_read ? block_walk_at(&w->blocks, &in_block) : w->err;
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    bool is_own = w->err == SG_OK && (err == SG_NOTFOUND ||
                                      (w->blocks.is_backwards ? w->number > in_block : w->number < in_block));
    if (is_own) {
        w->is_read = false;
        *number = w->number;
        *value = w->value;
        return SG_OK;
    }
    if (err == SG_OK) {
        *number = in_block;
        *value = row_in_block(w);
        block_walk_step(&w->blocks);
    }
    return err;
}

void store_walk_release(struct store_walk *w)
{
    kv_cursor_release(&w->cursor);
    if (w->has_blocks) {
        block_walk_release(&w->blocks);
        bytes_release(&w->row);
    }
}
