/* Keys, integers big-endian:
 *
 *   KV_META  'f' group(8)            ->  number(8): the mark
 *   KV_META  'f' group(8) number(8)  ->  the bytes, or their first piece
 *   KV_META  'f' group(8) number(8) 'e'  ->  the same, encrypted; one of the two is there
 *   KV_META  'f' group(8) number(8) 'p' piece(4)  ->  a later piece
 *   KV_META  'f' group(8) number(8) 'e' piece(4)  ->  the same, encrypted
 *   KV_META  'f' group(8) 'c'        ->  cursor(8): copied up to there
 *   KV_META  'f' group(8) 'k'        ->  key(4) number(8): up to that one encrypted with this key
 */
#include "storage/kept.h"

#include <string.h>

#include "proto/base/limits.h"

#define KEPT_KEY_SIZE 22
#define NUMBER_END 17 /* Of a key with a file's number. */
#define KEYED_SIZE 12

static struct span mark_key(uint8_t key[KEPT_KEY_SIZE], uint64_t group)
{
    key[0] = 'f';
    be64_put(key + 1, group);
    return span_of(key, 9);
}

static struct span piece_key(uint8_t key[KEPT_KEY_SIZE], uint64_t group, uint64_t number, uint32_t piece,
                             bool is_encrypted)
{
    (void)mark_key(key, group);
    be64_put(key + 9, number);
    key[NUMBER_END] = is_encrypted ? 'e' : 'p';
    be32_put(key + NUMBER_END + 1, piece);
    return span_of(key, piece > 0 ? KEPT_KEY_SIZE : is_encrypted ? NUMBER_END + 1 : NUMBER_END);
}

enum sg_err kept_get(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t number, uint32_t piece,
                     struct span *value, bool *is_encrypted)
{
    uint8_t key[KEPT_KEY_SIZE];
    enum sg_err err = kv_get(kv, txn, KV_META, piece_key(key, group, number, piece, true), value);
    *is_encrypted = err != SG_NOTFOUND;
    return *is_encrypted ? err : kv_get(kv, txn, KV_META, piece_key(key, group, number, piece, false), value);
}

enum sg_err kept_mark(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *number)
{
    uint8_t key[KEPT_KEY_SIZE];
    struct span value;
    enum sg_err err = kv_get(kv, txn, KV_META, mark_key(key, group), &value);
    *number = 0;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (value.n != 8) {
        return kv_corrupt(kv, KV_META, mark_key(key, group),
                          "the stored record of which ACH files this node has cached is damaged");
    }
    *number = be64_get(value.p);
    return SG_OK;
}

/* The first record of a file: numbers stand between the mark and the other records. key: room for
 * its key; empty: there is none. */
static enum sg_err first_file(struct kv *kv, struct kv_txn *txn, uint64_t group, uint8_t key[KEPT_KEY_SIZE],
                              struct span *found)
{
    struct kv_cursor c;
    kv_cursor_init(&c, kv, txn, KV_META, mark_key(key, group));
    kv_cursor_from(&c, piece_key(key, group, 0, 0, false));
    enum sg_err err = kv_next(&c);
    bool is_file = c.key.n >= NUMBER_END;
    *found = SPAN_NONE;
    if ((err == SG_OK || err == SG_CORRUPT) && is_file &&
        c.key.n <= KEPT_KEY_SIZE) { /* Damaged or not, it is there. */
        memcpy(key, c.key.p, c.key.n);
        *found = span_of(key, c.key.n);
    }
    kv_cursor_release(&c);
    return err == SG_IO || err == SG_BUSY ? err : SG_OK;
}

enum sg_err kept_first(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *number)
{
    uint8_t key[KEPT_KEY_SIZE];
    struct span found;
    enum sg_err err = first_file(kv, txn, group, key, &found);
    *number = err == SG_OK && found.n > 0 ? be64_get(found.p + 9) : 0;
    return err;
}

enum sg_err kept_drop(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t upto, size_t count)
{
    uint8_t key[KEPT_KEY_SIZE];
    struct span found;
    enum sg_err err = first_file(kv, txn, group, key, &found);
    while (err == SG_OK && count-- > 0 && found.n > 0 && be64_get(found.p + 9) <= upto) {
        err = kv_del(kv, txn, KV_META, found);
        err = err == SG_OK ? first_file(kv, txn, group, key, &found) : err;
    }
    return err;
}

/* One of a group's other records. */
static struct span other_key(uint8_t key[KEPT_KEY_SIZE], uint64_t group, char which)
{
    (void)mark_key(key, group);
    key[9] = (uint8_t)which;
    return span_of(key, 10);
}

enum sg_err kept_keyed(struct kv *kv, struct kv_txn *txn, uint64_t group, uint32_t *key, uint64_t *number)
{
    uint8_t at[KEPT_KEY_SIZE];
    struct span value;
    enum sg_err err = kv_get(kv, txn, KV_META, other_key(at, group, 'k'), &value);
    *key = 0;
    *number = 0;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (value.n != KEYED_SIZE) {
        return kv_corrupt(kv, KV_META, other_key(at, group, 'k'),
                          "a stored key in this node's cache of ACH files is damaged");
    }
    *key = be32_get(value.p);
    *number = be64_get(value.p + 4);
    return SG_OK;
}

static enum sg_err keyed_put(struct kv *kv, struct kv_txn *txn, uint64_t group, uint32_t key, uint64_t number)
{
    uint8_t at[KEPT_KEY_SIZE];
    uint8_t keyed[KEYED_SIZE];
    be32_put(keyed, key);
    be64_put(keyed + 4, number);
    return kv_put(kv, txn, KV_META, other_key(at, group, 'k'), span_of(keyed, sizeof(keyed)));
}

/* The first piece is the last one that is written: with it the file is there. */
static enum sg_err mark_put(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t number, uint32_t key)
{
    uint8_t at[KEPT_KEY_SIZE];
    uint8_t mark[8];
    uint32_t last_key = 0;
    uint64_t last = 0;
    be64_put(mark, number);
    enum sg_err err = kv_put(kv, txn, KV_META, mark_key(at, group), span_of(mark, sizeof(mark)));
    if (err != SG_OK || key == 0) {
        return err;
    }
    err = kept_keyed(kv, txn, group, &last_key, &last);
    bool goes_on = last + 1 == number && (last_key == key || last == 0);
    return err == SG_OK && goes_on ? keyed_put(kv, txn, group, key, number) : err == SG_CORRUPT ? SG_OK : err;
}

enum sg_err kept_put(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t number, uint32_t piece,
                     struct span value, uint32_t key)
{
    uint8_t at[KEPT_KEY_SIZE];
    enum sg_err err = kv_put(kv, txn, KV_META, piece_key(at, group, number, piece, key != 0), value);
    return err == SG_OK && piece == 0 ? mark_put(kv, txn, group, number, key) : err;
}

enum sg_err kept_rekey(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t number, uint32_t piece,
                       struct span value, uint32_t key)
{
    uint8_t at[KEPT_KEY_SIZE];
    struct span old;
    enum sg_err err = kv_get(kv, txn, KV_META, piece_key(at, group, number, piece, false), &old);
    if (err == SG_OK || err == SG_CORRUPT) { /* Damaged or not, it goes. */
        err = kv_del(kv, txn, KV_META, piece_key(at, group, number, piece, false));
    }
    if (err == SG_OK || err == SG_NOTFOUND) {
        err = kv_put(kv, txn, KV_META, piece_key(at, group, number, piece, true), value);
    }
    return err == SG_OK && piece == 0 ? keyed_put(kv, txn, group, key, number) : err;
}

enum sg_err kept_copied(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *cursor)
{
    uint8_t key[KEPT_KEY_SIZE];
    struct span value;
    enum sg_err err = kv_get(kv, txn, KV_META, other_key(key, group, 'c'), &value);
    *cursor = 0;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (value.n != 8) {
        return kv_corrupt(kv, KV_META, other_key(key, group, 'c'),
                          "the stored record of which files were copied to audit_dir is damaged");
    }
    *cursor = be64_get(value.p);
    return SG_OK;
}

enum sg_err kept_copied_put(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t cursor)
{
    uint8_t key[KEPT_KEY_SIZE];
    uint8_t value[8];
    be64_put(value, cursor);
    return kv_put(kv, txn, KV_META, other_key(key, group, 'c'), span_of(value, sizeof(value)));
}
