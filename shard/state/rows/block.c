#include "shard/state/rows/block.h"

#include "proto/base/fault.h"
#include "shard/state/rows/store.h"

CHECK_STATIC(BLOCK_TRANSFERS_MAX <= 64, "a bit for each payment of a block");

#define ITEM_OVERHEAD_BYTES 6 /* Number and size of a transfer and of its receiver's print. */

/* A block as it was read last. */
struct block {
    uint64_t group, first;
    struct block_row row;
    uint64_t left; /* Those that have left it, a bit each; */
    bool has_left; /* there is a row of them. */
};

static uint64_t bit_of(uint64_t first, uint64_t seq)
{
    return UINT64_C(1) << (seq - first);
}

static bool has_number(const struct block *b, uint64_t seq)
{
    return seq >= b->first && seq - b->first < b->row.count;
}

static void fill(uint64_t first, const struct block_row *b, size_t place, struct transfer_row *out)
{
    *out = (struct transfer_row){
        .seq = first + place,
        .index = b->index,
        .accepted_ms = b->accepted_ms,
        .state = TRANSFER_PENDING,
        .effective = DAY_NONE,
        .encoded = b->encoded[place],
        .receiver = b->receivers_count > 0 ? b->receivers[place] : SPAN_NONE,
        .stream = b->stream,
        .submitter = b->submitter,
    };
}

/* --- Accepting ------------------------------------------------------------------------ */

bool block_add(struct block_draft *d, const struct transfer_row *row, uint32_t key, struct arena *a)
{
    struct block_row *b = &d->row;
    size_t size = row->encoded.n + row->receiver.n + ITEM_OVERHEAD_BYTES;
    if (b->count == 0) {
        size_t span = sizeof(struct span);
        struct span *encoded = b->encoded != NULL ? b->encoded : arena_array(a, BLOCK_TRANSFERS_MAX, span);
        struct span *receivers =
            b->receivers != NULL ? b->receivers : arena_array(a, BLOCK_TRANSFERS_MAX, span);
        *d = (struct block_draft){.first = row->seq, .key = key, .size = row->submitter.n};
        *b = (struct block_row){.index = row->index,
                                .accepted_ms = row->accepted_ms,
                                .stream = row->stream,
                                .submitter = row->submitter,
                                .encoded = encoded,
                                .receivers = receivers};
    } else if (row->seq != d->first + b->count || b->count == BLOCK_TRANSFERS_MAX ||
               d->size + size > BLOCK_SIZE_MAX_BYTES || d->key != key || !span_eq(b->stream, row->stream) ||
               !span_eq(b->submitter, row->submitter) || (b->receivers_count > 0) != (row->receiver.n > 0)) {
        return false;
    }
    b->encoded[b->count++] = row->encoded;
    if (row->receiver.n > 0) {
        b->receivers[b->receivers_count++] = row->receiver;
    }
    d->size += size;
    return true;
}

enum sg_err block_store(struct rows *r, struct block_draft *d, struct bytes *scratch)
{
    struct state_key key = key_number(TABLE_BLOCKS, d->first);
    if (d->row.count == 0) {
        return SG_OK;
    }
    bytes_clear(scratch);
    block_row_encode(&d->row, scratch);
    d->row.count = 0;
    return rows_put(r, key_span(&key), span_bytes(scratch));
}

/* --- One payment ---------------------------------------------------------------------- */

static enum sg_err read_block(struct rows *r, const struct kv_cursor *c, struct arena *a, uint64_t *first,
                              struct block_row *out)
{
    if (!key_number_of(rows_key(c), first)) {
        return kv_corrupt(r->kv, KV_STATE, rows_key(c),
                          "the key of a stored block of payments is damaged: it lacks its number");
    }
    struct state_key key = key_number(TABLE_BLOCKS, *first);
    return store_decoded(r, &key, "a stored block of payments", block_row_decode(c->value, a, out));
}

/* Those that have left it, a bit each. *any: some have. */
static enum sg_err get_left(struct rows *r, uint64_t first, uint64_t *left, bool *any)
{
    struct state_key key = key_number(TABLE_BLOCKS_LEFT, first);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    *any = err == SG_OK;
    *left = 0;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (value.n != 8) {
        return store_corrupt(r, &key, "the stored bitmap of a block of payments is damaged");
    }
    *left = be64_get(value.p);
    return SG_OK;
}

/* The block that this payment is or was in. Who asks for one asks for its neighbours next, so it stays at hand. */
static enum sg_err find(struct rows *r, uint64_t seq, struct block **out)
{
    struct block *b = r->noted;
    if (b != NULL && b->group == r->group && has_number(b, seq)) {
        *out = b;
        return SG_OK;
    }
    struct state_key prefix = key_table(TABLE_BLOCKS);
    struct state_key from = key_number(TABLE_BLOCKS, seq);
    struct kv_cursor c;
    rows_cursor(r, &c, key_span(&prefix));
    kv_cursor_backwards(&c);
    rows_cursor_from(&c, key_span(&from));
    enum sg_err err = kv_next(&c);
    if (err == SG_OK) {
        b = rows_note(r, sizeof *b);
        b->group = r->group;
        err = read_block(r, &c, &r->noted_arena, &b->first, &b->row);
        err = err == SG_OK && !has_number(b, seq) ? SG_NOTFOUND : err;
        err = err == SG_OK ? get_left(r, b->first, &b->left, &b->has_left) : err;
    }
    if (err != SG_OK) {
        rows_forget(r);
    }
    kv_cursor_release(&c);
    *out = b;
    return err;
}

bool block_is_at_hand(const struct rows *r, uint64_t seq)
{
    const struct block *b = r->noted;
    return b != NULL && b->group == r->group && has_number(b, seq) && (b->left & bit_of(b->first, seq)) == 0;
}

enum sg_err block_get(struct rows *r, uint64_t seq, struct arena *a, struct transfer_row *out)
{
    struct block *b;
    enum sg_err err = find(r, seq, &b);
    if (err != SG_OK) {
        return err;
    }
    if ((b->left & bit_of(b->first, seq)) != 0) {
        return SG_NOTFOUND; /* It is what its own row says, also when that is lost. */
    }
    fill(b->first, &b->row, (size_t)(seq - b->first), out);
    out->encoded = arena_dup(a, out->encoded);
    out->receiver = arena_dup(a, out->receiver);
    out->stream = arena_dup(a, out->stream);
    out->submitter = arena_dup(a, out->submitter);
    return SG_OK;
}

enum sg_err block_leave(struct rows *r, uint64_t seq, bool *was_in)
{
    struct block *b;
    uint8_t value[8];
    enum sg_err err = find(r, seq, &b);
    *was_in = err == SG_OK && (b->left & bit_of(b->first, seq)) == 0;
    if (!*was_in || FAULT_BUG("block-not-left")) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    bool had_left = b->has_left;
    b->left |= bit_of(b->first, seq);
    b->has_left = true;
    struct state_key key = key_number(TABLE_BLOCKS_LEFT, b->first);
    if (b->left != UINT64_MAX >> (64 - b->row.count)) {
        be64_put(value, b->left);
        return store_mark(r, key, span_of(value, sizeof value));
    }
    struct state_key block = key_number(TABLE_BLOCKS, b->first);
    rows_forget(r);
    err = had_left ? store_unmark(r, key) : SG_OK;
    return err == SG_OK ? store_unmark(r, block) : err;
}

enum sg_err block_remove(struct rows *r, uint64_t seq, struct bytes *scratch)
{
    struct block *b;
    enum sg_err err = find(r, seq, &b);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    size_t place = (size_t)(seq - b->first);
    struct state_key key = key_number(TABLE_BLOCKS, b->first);
    b->row.encoded[place] = SPAN_NONE;
    if (b->row.receivers_count > 0) {
        b->row.receivers[place] = SPAN_NONE;
    }
    bytes_clear(scratch);
    block_row_encode(&b->row, scratch);
    return rows_put(r, key_span(&key), span_bytes(scratch));
}

/* --- Walks ------------------------------------------------------------------------------ */

static void begin(struct block_walk *w, struct rows *r, uint64_t bound, bool is_backwards)
{
    struct state_key prefix = key_table(TABLE_BLOCKS);
    *w = (struct block_walk){.rows = r, .bound = bound, .is_backwards = is_backwards};
    rows_cursor(r, &w->cursor, key_span(&prefix));
}

void block_walk(struct block_walk *w, struct rows *r, uint64_t after)
{
    struct block *b = NULL;
    uint64_t next = after == UINT64_MAX ? after : after + 1;
    begin(w, r, after, false);
    /* The walk may begin within a block. */
    enum sg_err err = after == 0 ? SG_NOTFOUND : find(r, next, &b);
    struct state_key from = key_number(TABLE_BLOCKS, err == SG_OK ? b->first : next);
    rows_cursor_from(&w->cursor, key_span(&from));
    if (err != SG_OK && err != SG_NOTFOUND) {
        kv_cursor_fail(&w->cursor, err);
    }
}

void block_walk_backwards(struct block_walk *w, struct rows *r, uint64_t before)
{
    begin(w, r, before, true);
    kv_cursor_backwards(&w->cursor);
    if (before != 0) {
        struct state_key from = key_number(TABLE_BLOCKS, before - 1);
        rows_cursor_from(&w->cursor, key_span(&from));
    }
}

static bool is_passed(const struct block_walk *w)
{
    uint64_t seq = w->first + w->place;
    bool is_outside = w->is_backwards ? w->bound != 0 && seq >= w->bound : seq <= w->bound;
    return is_outside || (w->left & bit_of(w->first, seq)) != 0;
}

enum sg_err block_walk_at(struct block_walk *w, uint64_t *seq)
{
    for (;;) {
        while (w->place < w->row.count && is_passed(w)) {
            block_walk_step(w);
        }
        if (w->place < w->row.count) {
            *seq = w->first + w->place;
            return SG_OK;
        }
        bool any;
        arena_reset(&w->arena);
        w->row.count = 0;
        enum sg_err err = w->is_over ? SG_NOTFOUND : kv_next(&w->cursor);
        w->is_over = err == SG_NOTFOUND;
        err = err == SG_OK ? read_block(w->rows, &w->cursor, &w->arena, &w->first, &w->row) : err;
        err = err == SG_OK ? get_left(w->rows, w->first, &w->left, &any) : err;
        if (err != SG_OK) {
            w->row.count = 0;
            return err;
        }
        w->place = w->is_backwards ? w->row.count - 1 : 0;
    }
}

void block_walk_row(const struct block_walk *w, struct transfer_row *out)
{
    fill(w->first, &w->row, w->place, out);
}

void block_walk_step(struct block_walk *w)
{
    /* Backwards behind the first one: that is no place in it, either. */
    w->place += w->is_backwards ? SIZE_MAX : 1;
}

void block_walk_release(struct block_walk *w)
{
    kv_cursor_release(&w->cursor);
    arena_release(&w->arena);
}
