/* Files that came from the bank are encrypted anew, too, when there is a newer key: a piece with each REKEY, which
 * the leader makes and apply puts in place of the one that is there. INBOUND_KEYS tells which file still has
 * pieces under an older one, so that no key is retired that something needs. */
#include "shard/state/rows/effect.h"
#include "shard/state/families.h"
#include "shard/state/inbound/inbound.h"

static struct state_key key_of(const struct inbound_row *f)
{
    struct state_key k = key_inbound_piece(f->key, f->number);
    k.b[0] = TABLE_INBOUND_KEYS;
    return k;
}

enum sg_err inbound_keyed(struct apply *a, struct inbound_row *f, uint32_t key)
{
    f->key = key;
    return store_mark(a->rows, key_of(f), SPAN_NONE);
}

enum sg_err inbound_unkeyed(struct apply *a, const struct inbound_row *f)
{
    return store_unmark(a->rows, key_of(f));
}

/* Where the next piece begins that is not under this key. */
static uint64_t next_piece(const struct inbound_row *f, uint32_t key)
{
    uint64_t first = f->stored_bytes - f->kept_bytes; /* Those before it went. */
    return f->next_key == key && f->rekeyed_bytes > first ? f->rekeyed_bytes : first;
}

static uint64_t piece_size(const struct inbound_row *f, uint64_t from)
{
    uint64_t left = f->stored_bytes - from;
    return left < INBOUND_PIECE_BYTES ? left : INBOUND_PIECE_BYTES;
}

enum sg_err apply_rekey_inbound(struct apply *a)
{
    const struct command *c = a->command;
    struct inbound_row f;
    uint32_t key = c->rekey.key;
    enum sg_err err = state_inbound(a->rows, c->rekey.inbound, a->arena, &f);
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    bool is_next = err == SG_OK && f.state != INBOUND_FETCHING && f.kept_bytes > 0 && f.key < key &&
                   key >= a->counters.key && c->rekey.from == next_piece(&f, key) &&
                   keyring_number(c->rekey.data) == key &&
                   c->rekey.data.n == piece_size(&f, c->rekey.from) + CIPHER_OVERHEAD_BYTES;
    if (!is_next) {
        return apply_refuse(a, SG_CONFLICT, "it is not the next piece to be encrypted with key %u", key);
    }
    struct state_key at = key_inbound_piece(f.number, c->rekey.from);
    err = rows_put(a->rows, key_span(&at), c->rekey.data);
    f.next_key = key;
    f.rekeyed_bytes = c->rekey.from + piece_size(&f, c->rekey.from);
    if (err == SG_OK && f.rekeyed_bytes == f.stored_bytes) {
        err = inbound_unkeyed(a, &f);
        err = err == SG_OK ? inbound_keyed(a, &f, key) : err;
        f.next_key = 0;
        f.rekeyed_bytes = 0;
    }
    a->has_effect = true;
    return err == SG_OK ? store_put_inbound(a->rows, &f) : err;
}

/* The next file that has pieces under a key before this one. SG_NOTFOUND: none has. */
static enum sg_err next_older(uint32_t key, struct kv_cursor *c, uint64_t *number)
{
    enum sg_err err = kv_next(c);
    if (err == SG_OK) {
        struct span found = rows_key(c);
        CHECK(found.n == 17); /* The table's checksum is over its key, too. */
        *number = be64_get(found.p + 9);
        err = be64_get(found.p + 1) < key ? SG_OK : SG_NOTFOUND;
    }
    return err;
}

enum sg_err state_inbound_older(struct rows *r, uint32_t key, uint64_t *count)
{
    struct state_key prefix = key_table(TABLE_INBOUND_KEYS);
    struct kv_cursor c;
    uint64_t number;
    enum sg_err err;
    *count = 0;
    rows_cursor(r, &c, key_span(&prefix));
    while ((err = next_older(key, &c, &number)) == SG_OK) {
        ++*count;
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err state_inbound_rekey(struct rows *r, uint32_t key, struct arena *a, struct command *out)
{
    struct state_key prefix = key_table(TABLE_INBOUND_KEYS);
    struct inbound_row f = {.state = INBOUND_FETCHING};
    struct kv_cursor c;
    uint64_t number = 0;
    bool any = false;
    enum sg_err err = SG_OK;
    rows_cursor(r, &c, key_span(&prefix));
    while (f.state == INBOUND_FETCHING && (err = next_older(key, &c, &number)) == SG_OK) {
        struct state_key row = key_number(TABLE_INBOUND, number);
        any = true;
        err = store_must(r, &row, state_inbound(r, number, a, &f));
        if (err != SG_OK) {
            break;
        }
    }
    kv_cursor_release(&c);
    if (err != SG_OK) {
        return err == SG_NOTFOUND && any ? SG_BUSY : err;
    }
    struct bytes piece = BYTES_NONE, packed = BYTES_NONE;
    uint64_t from = next_piece(&f, key);
    err = state_inbound_read(r, &f, from, &piece);
    if (err == SG_OK) {
        state_inbound_pack(r->keys, key, r->group, &f.sha256, from, span_bytes(&piece), &packed);
        *out =
            (struct command){.kind = COMMAND_REKEY, .rekey = {.key = key, .inbound = number, .from = from}};
        out->rekey.data = arena_dup(a, span_bytes(&packed));
    }
    bytes_release(&piece);
    bytes_release(&packed);
    return err;
}
