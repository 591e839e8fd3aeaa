/* Questions about files that came from the bank, and what of them goes. */
#include <string.h>

#include "shard/state/rows/effect.h"
#include "shard/state/inbound/inbound.h"

#define INBOUND_EXPIRY_LOOKS 16 /* Of the oldest files, one after the other, until one has ended. */

/* --- Rows -------------------------------------------------------------------------------------- */

static enum sg_err decode(struct rows *r, uint64_t number, struct span value, struct arena *a,
                          struct inbound_row *out)
{
    struct state_key key = key_number(TABLE_INBOUND, number);
    enum sg_err err = inbound_row_decode(value, a, out);
    return store_decoded(r, &key, "row of an inbound file",
                         err == SG_OK && out->number != number ? SG_INVALID : err);
}

enum sg_err state_inbound(struct rows *r, uint64_t number, struct arena *a, struct inbound_row *out)
{
    struct state_key key = key_number(TABLE_INBOUND, number);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    return err == SG_OK ? decode(r, number, value, a, out) : err;
}

enum sg_err state_inbound_page(struct rows *r, struct page *page, struct arena *a, struct inbound_row **out,
                               size_t *count)
{
    struct store_walk walk;
    struct span value;
    size_t max = page->rows_max < LIST_ROWS_MAX ? page->rows_max : LIST_ROWS_MAX;
    enum sg_err err = SG_OK;
    *out = arena_array(a, max, sizeof **out);
    *count = 0;
    page->next = page->after;
    store_walk_backwards(&walk, r, TABLE_INBOUND, page->after);
    while (*count < max && (err = store_walk_next(&walk, &page->next, &value)) == SG_OK) {
        err = decode(r, page->next, value, a, &(*out)[*count]);
        if (err != SG_OK) {
            break;
        }
        ++*count;
    }
    store_walk_release(&walk);
    page->more = err == SG_OK;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum work { WORK_FETCHED, WORK_READ, WORK_UNPACKED };

static enum work work_of(const struct inbound_row *f)
{
    return f->state == INBOUND_FETCHING ? WORK_FETCHED : f->is_packed ? WORK_UNPACKED : WORK_READ;
}

/* The next of those that have not ended, and are to be fetched, read, or unpacked. */
static enum sg_err next_of_work(struct rows *r, uint64_t after, enum work wanted, struct arena *a,
                                struct inbound_row *out)
{
    struct store_walk walk;
    struct span value;
    uint64_t number = 0;
    bool found = false;
    enum sg_err err = SG_OK;
    store_walk(&walk, r, TABLE_INBOUND_WORK, after);
    while (!found && (err = store_walk_next(&walk, &number, &value)) == SG_OK) {
        struct state_key key = key_number(TABLE_INBOUND, number);
        err = store_must(r, &key, state_inbound(r, number, a, out));
        found = err != SG_OK || work_of(out) == wanted;
    }
    store_walk_release(&walk);
    return err;
}

enum sg_err state_inbound_next(struct rows *r, uint64_t after, struct arena *a, struct inbound_row *out)
{
    return next_of_work(r, after, WORK_READ, a, out);
}

enum sg_err state_inbound_fetching(struct rows *r, uint64_t after, struct arena *a, struct inbound_row *out)
{
    return next_of_work(r, after, WORK_FETCHED, a, out);
}

enum sg_err state_inbound_packed(struct rows *r, uint64_t after, struct arena *a, struct inbound_row *out)
{
    return next_of_work(r, after, WORK_UNPACKED, a, out);
}

/* --- Pieces ------------------------------------------------------------------------------------- */

#define CONTEXT_SIZE (8 + SHA256_SIZE + 8)

static struct span context_of(uint64_t group, const struct sha256 *sha256, uint64_t from,
                              uint8_t context[CONTEXT_SIZE])
{
    be64_put(context, group);
    memcpy(context + 8, sha256, sizeof *sha256);
    be64_put(context + 8 + SHA256_SIZE, from);
    return span_of(context, CONTEXT_SIZE);
}

void state_inbound_pack(const struct keyring *keys, uint32_t key, uint64_t group, const struct sha256 *sha256,
                        uint64_t from, struct span data, struct bytes *out)
{
    uint8_t context[CONTEXT_SIZE];
    bytes_clear(out);
    if (key == 0) {
        be32_put(bytes_extend(out, 4), 0);
        bytes_append_span(out, data);
        return;
    }
    keyring_encrypt(keys, key, context_of(group, sha256, from, context), data,
                    bytes_extend(out, data.n + CIPHER_OVERHEAD_BYTES));
}

/* A whole piece, appended. */
static enum sg_err read_piece(struct rows *r, const struct inbound_row *f, uint64_t from, struct bytes *out)
{
    uint8_t context[CONTEXT_SIZE];
    struct state_key key = key_inbound_piece(f->number, from);
    struct span value;
    size_t before = out->n;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err == SG_NOTFOUND && f->kept_bytes == f->stored_bytes ? store_must(r, &key, err) : err;
    }
    if (value.n >= 4 && be32_get(value.p) == 0) {
        bytes_append(out, value.p + 4, value.n - 4);
        return SG_OK;
    }
    if (value.n < CIPHER_OVERHEAD_BYTES) {
        return store_corrupt(r, &key, "piece of an inbound file");
    }
    uint8_t *text = bytes_extend(out, value.n - CIPHER_OVERHEAD_BYTES);
    err = r->keys == NULL
              ? SG_NOKEY
              : keyring_decrypt(r->keys, context_of(r->group, &f->sha256, from, context), value, text);
    out->n = err == SG_OK ? out->n : before;
    return err == SG_INVALID ? store_corrupt(r, &key, "piece of an inbound file, or another's") : err;
}

enum sg_err state_inbound_read(struct rows *r, const struct inbound_row *f, uint64_t from, struct bytes *out)
{
    size_t before = out->n;
    size_t skip = (size_t)(from % INBOUND_PIECE_BYTES);
    if (from >= f->stored_bytes) {
        return SG_OK;
    }
    enum sg_err err = read_piece(r, f, from - skip, out);
    if (err == SG_OK && skip > 0) {
        CHECK(out->n - before > skip);
        memmove(out->p + before, out->p + before + skip, out->n - before - skip);
        out->n -= skip;
    }
    return err;
}

enum sg_err state_inbound_compare(struct rows *r, const struct inbound_row *f)
{
    struct sha256_part hashed = sha256_begin();
    struct bytes piece = BYTES_NONE;
    enum sg_err err = SG_OK;
    for (uint64_t from = 0; err == SG_OK && from < f->size_bytes; from += INBOUND_PIECE_BYTES) {
        bytes_clear(&piece);
        err = read_piece(r, f, from, &piece);
        sha256_add(&hashed, span_bytes(&piece));
    }
    bytes_release(&piece);
    struct sha256 sha256 = sha256_end(&hashed);
    return err == SG_OK && memcmp(&sha256, &f->sha256, sizeof sha256) != 0 ? SG_CONFLICT : err;
}

/* --- What goes -------------------------------------------------------------------------------------- */

/* A file of which something goes: its pieces, and with has_row its row, too. */
struct leaving {
    uint64_t number;
    bool is_marked; /* In DROPS. */
    bool has_row;
};

static enum sg_err first_of(struct rows *r, enum state_table table, uint64_t after, uint64_t *number)
{
    struct state_key prefix = key_table(table);
    struct state_key from = key_number(table, after + 1);
    struct kv_cursor c;
    rows_cursor(r, &c, key_span(&prefix));
    rows_cursor_from(&c, key_span(&from));
    enum sg_err err = kv_next(&c);
    if (err == SG_OK) {
        struct span key = rows_key(&c);
        CHECK(key.n >= 9); /* The table's checksum is over its key, too. */
        *number = be64_get(key.p + 1);
    }
    kv_cursor_release(&c);
    return err;
}

/* The oldest that has something in this table and ended before this time. One that nobody has read yet keeps
 * those behind it only if there are many such. SG_NOTFOUND. */
static enum sg_err first_ended(struct rows *r, enum state_table table, int64_t before_ms, struct arena *a,
                               uint64_t *number)
{
    struct inbound_row f = {.ended_ms = 0};
    enum sg_err err = SG_OK;
    *number = 0;
    for (unsigned i = 0; err == SG_OK && f.ended_ms == 0 && i < INBOUND_EXPIRY_LOOKS; i++) {
        err = first_of(r, table, *number, number);
        struct state_key key = key_number(TABLE_INBOUND, *number);
        err = err == SG_OK ? store_must(r, &key, state_inbound(r, *number, a, &f)) : err;
    }
    return err == SG_OK && (f.ended_ms == 0 || f.ended_ms >= before_ms) ? SG_NOTFOUND : err;
}

/* SG_NOTFOUND: everything stays. */
static enum sg_err next_leaving(struct rows *r, const struct counters_row *c, int64_t before_ms,
                                uint64_t up_to, struct arena *a, struct leaving *out)
{
    uint64_t number = 0;
    enum sg_err err = first_of(r, TABLE_INBOUND_DROPS, 0, &number);
    if (err != SG_NOTFOUND) {
        *out = (struct leaving){.number = number, .is_marked = true};
        return err;
    }
    /* For a new file the bytes of the oldest go, and their rows stay. */
    if (c->inbound_bytes > INBOUND_KEPT_MAX_BYTES - INBOUND_SIZE_MAX_BYTES) {
        err = first_ended(r, TABLE_INBOUND_PIECES, INT64_MAX, a, &number);
        if (err != SG_NOTFOUND) {
            *out = (struct leaving){.number = number};
            return err;
        }
    }
    err = first_ended(r, TABLE_INBOUND, before_ms, a, &number);
    *out = (struct leaving){.number = number, .has_row = true};
    return err == SG_OK && number > up_to ? SG_NOTFOUND : err;
}

enum sg_err inbound_to_export(struct rows *r, const struct counters_row *c, int64_t before_ms, uint64_t *last)
{
    struct arena arena = ARENA_INIT;
    struct inbound_row f = {.ended_ms = 0};
    enum sg_err err = SG_OK;
    bool stays = false;
    for (size_t i = 0; err == SG_OK && !stays && *last < c->inbound_count && i < EXPORT_FILES; i++) {
        arena_reset(&arena);
        err = state_inbound(r, *last + 1, &arena, &f);
        stays = err == SG_OK && (f.ended_ms == 0 || f.ended_ms >= before_ms);
        err = err == SG_NOTFOUND ? SG_OK : err; /* It went before archives were asked for. */
        *last += err == SG_OK && !stays;
    }
    arena_release(&arena);
    return err;
}

enum sg_err inbound_has_expired(struct rows *r, const struct counters_row *c, int64_t before_ms,
                                uint64_t up_to, bool *any)
{
    struct arena arena = ARENA_INIT;
    struct leaving leaving;
    enum sg_err err = next_leaving(r, c, before_ms, up_to, &arena, &leaving);
    arena_release(&arena);
    *any = err == SG_OK;
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* Its pieces, from the first on. */
static enum sg_err drop_pieces(struct apply *a, struct inbound_row *f, uint32_t piece_cost, uint32_t *left)
{
    enum sg_err err = SG_OK;
    uint64_t from = f->stored_bytes - f->kept_bytes;
    bool had_pieces = f->kept_bytes > 0;
    while (err == SG_OK && f->kept_bytes > 0 && *left > 0) {
        uint64_t size = f->kept_bytes < INBOUND_PIECE_BYTES ? f->kept_bytes : INBOUND_PIECE_BYTES;
        err = store_unmark(a->rows, key_inbound_piece(f->number, from));
        from += size;
        f->kept_bytes -= size;
        a->counters.inbound_bytes -= size;
        *left -= piece_cost < *left ? piece_cost : *left;
    }
    a->has_effect = true;
    if (err == SG_OK && had_pieces && f->kept_bytes == 0) {
        err = inbound_unkeyed(a, f);
    }
    return err == SG_OK ? store_put_inbound(a->rows, f) : err;
}

/* An index entry goes if it is about this file. */
static enum sg_err forget(struct apply *a, struct state_key key, uint64_t number)
{
    struct span value;
    enum sg_err err = rows_get(a->rows, key_span(&key), &value);
    if (err == SG_NOTFOUND) {
        return SG_OK;
    }
    return err == SG_OK && value.n == 8 && be64_get(value.p) == number ? store_unmark(a->rows, key) : err;
}

/* What came with these bytes stays known for ever: the bank may still have its copy, and nothing may follow from it
 * again. */
static enum sg_err drop_row(struct apply *a, const struct inbound_row *f, uint32_t *left)
{
    enum sg_err err = forget(a, key_inbound_name(f->dir, f->name), f->number);
    err = err == SG_OK ? store_unmark(a->rows, key_number(TABLE_INBOUND, f->number)) : err;
    *left -= 1;
    return err;
}

enum sg_err inbound_expire(struct apply *a, int64_t before_ms, uint64_t up_to, uint32_t piece_cost,
                           uint32_t *left)
{
    enum sg_err err = SG_OK;
    while (err == SG_OK && *left > 0) {
        struct leaving leaving;
        struct inbound_row f = {.ended_ms = 0};
        err = next_leaving(a->rows, &a->counters, before_ms, up_to, a->arena, &leaving);
        if (err == SG_NOTFOUND) {
            return SG_OK;
        }
        struct state_key key = key_number(TABLE_INBOUND, leaving.number);
        err = err == SG_OK ? store_must(a->rows, &key, state_inbound(a->rows, leaving.number, a->arena, &f))
                           : err;
        err = err == SG_OK ? drop_pieces(a, &f, piece_cost, left) : err;
        if (err == SG_OK && f.kept_bytes == 0 && leaving.is_marked) {
            err = store_unmark(a->rows, key_number(TABLE_INBOUND_DROPS, f.number));
        } else if (err == SG_OK && f.kept_bytes == 0 && leaving.has_row && *left > 0) {
            err = drop_row(a, &f, left);
        }
    }
    return err;
}
