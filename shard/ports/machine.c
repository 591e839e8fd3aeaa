#include "shard/ports/machine.h"

#define GROUP_SIZE 8
#define PLACE_BIT (1ull << 63)        /* Of a key's first eight bytes: at the second place. */
#define PLACE_RECORD_BIT (1ull << 62) /* The key of the record that tells the place. */

enum row_change { ROW_PUT = 1, ROW_DEL = 2 };

void rows_init(struct rows *r, struct kv *kv, struct kv_txn *txn, uint64_t group)
{
    *r = (struct rows){.kv = kv,
                       .txn = txn,
                       .group = group,
                       .level_max = LEVEL_MAX,
                       .level_built_min = LEVEL_BUILT_MIN,
                       .level = LEVEL_MAX};
}

void rows_release(struct rows *r)
{
    bytes_release(&r->key_buffer);
    rows_forget(r);
    arena_release(&r->noted_arena);
}

void *rows_note(struct rows *r, size_t size)
{
    arena_reset(&r->noted_arena);
    r->noted = arena_alloc(&r->noted_arena, size);
    return r->noted;
}

void rows_forget(struct rows *r)
{
    r->noted = NULL;
}

enum sg_err rows_renew(struct rows *r)
{
    CHECK(r->digester == NULL);
    kv_abort(r->kv, r->txn);
    r->txn = NULL;
    r->is_placed = false;
    rows_forget(r);
    enum sg_err err = kv_begin(r->kv, false, &r->txn);
    r->txn = err == SG_OK ? r->txn : NULL;
    return err;
}

/* --- The place ------------------------------------------------------------------ */

uint64_t rows_place_first(uint64_t group)
{
    return group;
}

uint64_t rows_place_other(uint64_t place)
{
    return place ^ PLACE_BIT;
}

static struct span place_key(uint64_t group, uint8_t key[GROUP_SIZE])
{
    be64_put(key, group | PLACE_RECORD_BIT);
    return span_of(key, GROUP_SIZE);
}

enum sg_err rows_place(struct rows *r, uint64_t *place)
{
    uint8_t key[GROUP_SIZE];
    struct span value = SPAN_NONE;
    /* A list of shards goes from group to group with one r. */
    if (!r->is_placed || (r->place & ~PLACE_BIT) != r->group) {
        CHECK((r->group & (PLACE_BIT | PLACE_RECORD_BIT)) == 0);
        enum sg_err err = kv_get(r->kv, r->txn, KV_STATE, place_key(r->group, key), &value);
        if (err == SG_OK && (value.n != 1 || value.p[0] > 1)) {
            err = kv_corrupt(r->kv, KV_STATE, place_key(r->group, key),
                             "the record that locates the shard's rows in the store is damaged");
        }
        if (err != SG_OK && err != SG_NOTFOUND) {
            return err;
        }
        r->place = rows_place_first(r->group) | (err == SG_OK && value.p[0] == 1 ? PLACE_BIT : 0);
        r->is_placed = true;
    }
    *place = r->place;
    return SG_OK;
}

enum sg_err rows_place_put(struct rows *r, uint64_t place)
{
    uint8_t key[GROUP_SIZE];
    uint8_t value = (place & PLACE_BIT) != 0 ? 1 : 0;
    r->place = place;
    r->is_placed = true;
    return kv_put(r->kv, r->txn, KV_STATE, place_key(r->group, key), span_of(&value, 1));
}

enum sg_err rows_place_del(struct kv *kv, struct kv_txn *txn, uint64_t group)
{
    uint8_t key[GROUP_SIZE];
    return kv_del(kv, txn, KV_STATE, place_key(group, key));
}

/* --- Rows ----------------------------------------------------------------------- */

static enum sg_err full_key(struct rows *r, struct span key, struct span *full)
{
    uint64_t place = 0;
    /* The engine's own row is not the machine's to see. */
    CHECK(key.n > 0);
    CHECK(key.p[0] != 0);
    enum sg_err err = rows_place(r, &place);
    if (err != SG_OK) {
        return err;
    }
    bytes_clear(&r->key_buffer);
    be64_put(bytes_extend(&r->key_buffer, GROUP_SIZE), place);
    bytes_append_span(&r->key_buffer, key);
    *full = span_bytes(&r->key_buffer);
    return SG_OK;
}

enum sg_err rows_get(struct rows *r, struct span key, struct span *value)
{
    struct span full = SPAN_NONE;
    enum sg_err err = full_key(r, key, &full);
    return err == SG_OK ? kv_get(r->kv, r->txn, KV_STATE, full, value) : err;
}

/* Lengths go in too, so that no two different writes look the same. */
static void digest_change(struct rows *r, enum row_change change, struct span key, struct span value,
                          uint64_t hash)
{
    CHECK(r->digester != NULL);
    uint8_t head[9];
    head[0] = (uint8_t)change;
    if (r->is_summed) {
        be64_put(head + 1, hash);
        digester_add(r->digester, span_of(head, sizeof(head)));
        return;
    }
    be32_put(head + 1, (uint32_t)key.n);
    be32_put(head + 5, (uint32_t)value.n);
    digester_add(r->digester, span_of(head, sizeof(head)));
    digester_add(r->digester, key);
    digester_add(r->digester, value);
}

/* The group goes in, so that equal rows of two groups don't have equal parts. */
static uint64_t hash_again(uint64_t group, struct span key, struct span value, uint64_t *of_value)
{
    uint8_t number[GROUP_SIZE];
    be64_put(number, group);
    return checksum_again(span_of(number, sizeof(number)), key, value, of_value);
}

uint64_t row_hash(uint64_t group, struct span key, struct span value)
{
    uint64_t of_value = 0;
    return hash_again(group, key, value, &of_value);
}

static void change_set(struct rows *r, struct span key, uint64_t delta)
{
    r->set += delta;
    if (r->changes != NULL) {
        uint8_t *p = bytes_extend(r->changes, 10);
        be64_put(p, delta);
        be16_put(p + 8, (uint16_t)key.n);
        bytes_append_span(r->changes, key);
    }
}

/* before: the hash of what was there; 0: nothing. */
static enum sg_err put(struct rows *r, struct span key, struct span full, struct span value, uint64_t before)
{
    uint64_t of_value = 0;
    uint64_t hash = hash_again(r->group, key, value, &of_value);
    digest_change(r, ROW_PUT, key, value, hash);
    change_set(r, key, hash - before);
    return kv_put_summed(r->kv, r->txn, KV_STATE, full, value, &of_value);
}

enum sg_err rows_put(struct rows *r, struct span key, struct span value)
{
    struct span full = SPAN_NONE;
    struct span old = SPAN_NONE;
    enum sg_err err = full_key(r, key, &full);
    if (err != SG_OK) {
        return err;
    }
    err = kv_get(r->kv, r->txn, KV_STATE, full, &old);
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    uint64_t before = err == SG_OK ? row_hash(r->group, key, old) : 0;
    return put(r, key, full, value, before);
}

enum sg_err rows_add(struct rows *r, struct span key, struct span value)
{
    struct span full = SPAN_NONE;
    enum sg_err err = full_key(r, key, &full);
    return err == SG_OK ? put(r, key, full, value, 0) : err;
}

enum sg_err rows_del(struct rows *r, struct span key)
{
    struct span full = SPAN_NONE;
    struct span old = SPAN_NONE;
    enum sg_err err = full_key(r, key, &full);
    if (err != SG_OK) {
        return err;
    }
    err = kv_get(r->kv, r->txn, KV_STATE, full, &old);
    if (err == SG_NOTFOUND) {
        return kv_corrupt(r->kv, KV_STATE, full, "a row that other stored data refers to is missing");
    }
    if (err != SG_OK) {
        return err;
    }
    uint64_t before = row_hash(r->group, key, old);
    digest_change(r, ROW_DEL, key, SPAN_NONE, before);
    change_set(r, key, 0 - before);
    return kv_del(r->kv, r->txn, KV_STATE, full);
}

void rows_cursor(struct rows *r, struct kv_cursor *c, struct span prefix)
{
    uint64_t place = 0;
    enum sg_err err = rows_place(r, &place);
    bytes_clear(&r->key_buffer);
    be64_put(bytes_extend(&r->key_buffer, GROUP_SIZE), place);
    bytes_append_span(&r->key_buffer, prefix);
    kv_cursor_init(c, r->kv, r->txn, KV_STATE, span_bytes(&r->key_buffer));
    if (prefix.n == 0) {
        rows_cursor_from(c, span_of("\x01", 1));
    }
    if (err != SG_OK) {
        kv_cursor_fail(c, err);
    }
}

void rows_cursor_from(struct kv_cursor *c, struct span from)
{
    struct bytes key = BYTES_NONE;
    CHECK(c->prefix.n >= GROUP_SIZE);
    bytes_append(&key, c->prefix.p, GROUP_SIZE);
    bytes_append_span(&key, from);
    kv_cursor_from(c, span_bytes(&key));
    bytes_release(&key);
}

struct span rows_key(const struct kv_cursor *c)
{
    CHECK(c->key.n > GROUP_SIZE);
    return span_of(c->key.p + GROUP_SIZE, c->key.n - GROUP_SIZE);
}

enum sg_err rows_set_of(struct rows *r, uint64_t *set)
{
    struct kv_cursor c;
    enum sg_err err;
    *set = 0;
    rows_cursor(r, &c, SPAN_NONE);
    while ((err = kv_next(&c)) == SG_OK) {
        *set += row_hash(r->group, rows_key(&c), c.value);
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err rows_expect_set(struct rows *r, uint64_t set)
{
    uint8_t key[GROUP_SIZE];
    uint64_t found;
    enum sg_err err = rows_set_of(r, &found);
    if (err != SG_OK || found == set) {
        return err;
    }
    be64_put(key, r->group);
    return kv_corrupt(r->kv, KV_STATE, span_of(key, sizeof key),
                      "the replica's stored rows do not match their checksum, so some are missing or extra");
}
