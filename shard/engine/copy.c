/* A replica passes to another store of its node.
 *
 * Nothing runs of it meanwhile, and nothing is told: to the others it is one whose process stands still. All that the store
 * has of it is copied as it is, log, term, vote, marks, rows and files; so whoever opens the copy goes on as after a restart,
 * and Raft does not notice. Which of the two counts is for the owner to say (supervisor/node/control/relocate.c). */
#include <string.h>

#include "proto/base/mem.h"
#include "shard/engine/engine.h"

struct part {
    enum kv_table table;
    char kind;     /* Of a key in KV_META: it stands before the group; 0: none does. */
    uint64_t bits; /* Set in the group's number. */
};

/* Keys are those of storage/log.c, storage/kept.h, storage/leaders.c and rows_place(). Term and vote come first: so a copy that is not whole is a
 * group that can be removed (group_remove()). */
static const struct part parts[] = {
    {KV_META, 'h', 0}, {KV_LOG, 0, 1ull << 63}, {KV_META, 'u', 0},         {KV_META, 'm', 0},
    {KV_META, 'd', 0}, {KV_META, 'l', 0},       {KV_META, 'o', 0},         {KV_META, 'f', 0},
    {KV_META, 't', 0}, {KV_LOG, 0, 0},          {KV_STATE, 0, 1ull << 62}, {KV_STATE, 0, 1ull << 63},
    {KV_STATE, 0, 0},
};
#define PARTS (sizeof parts / sizeof parts[0])

static struct span part_prefix(const struct part *p, uint64_t id, uint8_t buffer[9])
{
    buffer[0] = (uint8_t)p->kind;
    be64_put(buffer + 1, id | p->bits);
    return p->kind != 0 ? span_of(buffer, 9) : span_of(buffer + 1, 8);
}

/* Of one part, from where c stands; SG_OK: as much as may be; SG_NOTFOUND: to its end. */
static enum sg_err copy_part(const struct group_store *from, const struct group_store *to, uint64_t id,
                             struct group_copy *c, size_t *records, size_t *bytes)
{
    uint8_t buffer[9];
    struct kv_cursor cursor;
    struct bytes next = BYTES_NONE;
    enum sg_err err = SG_OK;

    kv_cursor_init(&cursor, from->kv, from->txn, parts[c->part].table,
                   part_prefix(&parts[c->part], id, buffer));
    if (c->key_size > 0) {
        kv_cursor_from(&cursor, span_of(c->key, c->key_size));
    }
    while (err == SG_OK && *records > 0 && *bytes > 0) {
        err = kv_next(&cursor);
        if (err == SG_OK) {
            err = kv_put(to->kv, to->txn, parts[c->part].table, cursor.key, cursor.value);
            bytes_set(&next, cursor.key);
            (void)kv_key_step(&next, false);
            --*records;
            *bytes -= cursor.value.n < *bytes ? cursor.value.n : *bytes;
        }
    }
    if (next.n > 0) {
        CHECK(next.n <= sizeof c->key);
        memcpy(c->key, next.p, next.n);
        c->key_size = next.n;
    }
    bytes_release(&next);
    kv_cursor_release(&cursor);
    return err;
}

enum sg_err group_copy(const struct group_store *from, const struct group_store *to, uint64_t id,
                       struct group_copy *c, size_t records, size_t bytes)
{
    while (c->part < PARTS && records > 0 && bytes > 0) {
        enum sg_err err = copy_part(from, to, id, c, &records, &bytes);
        if (err != SG_OK && err != SG_NOTFOUND) {
            return err;
        }
        if (err == SG_NOTFOUND) {
            c->part++;
            c->key_size = 0;
        }
    }
    c->is_over = c->part == PARTS;
    return SG_OK;
}
