#include "shard/state/files/former.h"

/* --- Where a payment was before --------------------------------------------------------------------- */

static enum sg_err former_of(struct rows *r, const struct kv_cursor *c, struct former_row *out)
{
    return former_row_decode(c->value, out) == SG_OK
               ? SG_OK
               : kv_corrupt(r->kv, KV_STATE, rows_key(c),
                            "the stored record of a payment in a rejected file is damaged");
}

static void take_former(struct transfer_row *row, const struct former_row *f)
{
    row->state = TRANSFER_SEALED;
    row->file = f->file;
    row->trace = f->trace;
    row->effective = f->effective;
    row->returned = 0; /* Whatever the bank has said since is about the one that goes now. */
    row->returned_index = 0;
    row->reconciled = 0;
}

enum sg_err requeue_row_in(struct rows *r, uint64_t file, struct transfer_row *row)
{
    struct state_key key = key_former(row->seq, file);
    struct former_row former;
    struct span value;
    if (row->file == file) {
        return SG_OK;
    }
    enum sg_err err = row->requeued_index == 0 ? SG_NOTFOUND : rows_get(r, key_span(&key), &value);
    if (err == SG_OK) {
        err = store_decoded(r, &key, "the stored record of a payment in a rejected file is damaged",
                            former_row_decode(value, &former));
    }
    if (err == SG_OK) {
        take_former(row, &former);
    }
    return err;
}

enum sg_err state_formers(struct rows *r, uint64_t seq, struct arena *a, struct former_row **out,
                          size_t *count)
{
    struct state_key key = key_former(seq, 0);
    struct bytes found = BYTES_NONE;
    struct former_row former;
    struct kv_cursor c;
    enum sg_err err = SG_OK;
    rows_cursor(r, &c, key_span(&key));
    while (err == SG_OK && (err = kv_next(&c)) == SG_OK) {
        err = former_of(r, &c, &former);
        bytes_append(&found, &former, sizeof former);
    }
    kv_cursor_release(&c);
    *count = found.n / sizeof former;
    *out = arena_array(a, *count, sizeof **out);
    for (size_t i = 0; i < *count; i++) {
        (*out)[i] = ((const struct former_row *)(const void *)found.p)[i];
    }
    bytes_release(&found);
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err requeue_row_of_trace(struct rows *r, uint32_t trace, struct transfer_row *row)
{
    struct arena a = ARENA_INIT;
    struct former_row *formers = NULL;
    size_t count = 0;
    enum sg_err err =
        row->requeued_index == 0 ? SG_NOTFOUND : state_formers(r, row->seq, &a, &formers, &count);
    while (err == SG_OK && count > 0 && formers[count - 1].trace != trace) {
        count--;
    }
    if (err == SG_OK && count > 0) {
        take_former(row, &formers[count - 1]);
    }
    arena_release(&a);
    return err == SG_OK && count == 0 ? SG_NOTFOUND : err;
}

enum sg_err requeue_row_at(struct rows *r, uint64_t index, struct arena *a, struct transfer_row *row)
{
    struct former_row *formers = NULL;
    size_t count = 0;
    enum sg_err err = row->requeued_index <= index ? SG_OK : state_formers(r, row->seq, a, &formers, &count);
    if (err == SG_OK && count > 0) {
        take_former(row, &formers[count - 1]);
    }
    return err;
}

enum sg_err state_member(struct rows *r, uint64_t file, uint64_t seq, struct arena *a,
                         struct transfer_row *out)
{
    enum sg_err err = store_get_transfer(r, seq, a, out);
    return err == SG_OK ? requeue_row_in(r, file, out) : err;
}

enum sg_err requeue_forget(struct apply *a, uint64_t file, uint64_t seq)
{
    bool is_there = false;
    enum sg_err err = store_has(a->rows, key_former(seq, file), &is_there);
    if (err != SG_OK || !is_there) {
        return err == SG_OK ? SG_NOTFOUND : err;
    }
    return store_unmark(a->rows, key_former(seq, file));
}

/* --- Files that have to do with each other -------------------------------------------------------------- */

static enum sg_err link_count(struct apply *a, uint64_t file, uint64_t other)
{
    struct state_key key = key_link(file, other);
    struct span value;
    uint8_t count[8];
    enum sg_err err = rows_get(a->rows, key_span(&key), &value);
    if (err == SG_OK && value.n != 8) {
        return store_corrupt(a->rows, &key, "the stored count of requeued payments is damaged");
    }
    be64_put(count, err == SG_OK ? be64_get(value.p) + 1 : 1);
    return err == SG_OK || err == SG_NOTFOUND
               ? rows_put(a->rows, key_span(&key), span_of(count, sizeof count))
               : err;
}

enum sg_err requeue_link(struct apply *a, const struct transfer_row *row, uint64_t file)
{
    struct state_key key = key_former(row->seq, 0);
    struct former_row former;
    struct kv_cursor c;
    if (row->requeued_index == 0) {
        return SG_OK;
    }
    rows_cursor(a->rows, &c, key_span(&key));
    kv_cursor_backwards(&c); /* The newest one: numbers of files ascend. */
    enum sg_err err = kv_next(&c);
    err = err == SG_OK ? former_of(a->rows, &c, &former) : err;
    kv_cursor_release(&c);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err; /* That file has stood for its retention. */
    }
    err = link_count(a, former.file, file);
    return err == SG_OK ? link_count(a, file, former.file) : err;
}

enum sg_err state_links(struct rows *r, uint64_t file, struct arena *a, struct file_link **out, size_t *count)
{
    struct state_key key = key_number(TABLE_LINKS, file);
    struct kv_cursor c;
    enum sg_err err = SG_OK;
    *out = arena_array(a, LINKS_MAX, sizeof **out);
    *count = 0;
    rows_cursor(r, &c, key_span(&key));
    while (*count < LINKS_MAX && (err = kv_next(&c)) == SG_OK) {
        struct span at = rows_key(&c);
        if (at.n != 17 || c.value.n != 8) {
            err = kv_corrupt(r->kv, KV_STATE, at, "the stored count of requeued payments is damaged");
            break;
        }
        (*out)[(*count)++] = (struct file_link){be64_get(at.p + 9), be64_get(c.value.p)};
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err requeue_begin_withdrawn(struct apply *a, uint64_t file)
{
    static const uint8_t first_place_by_nobody[9] = {0};
    return store_mark(a->rows, key_number(TABLE_REQUEUES, file),
                      span_of(first_place_by_nobody, sizeof first_place_by_nobody));
}
