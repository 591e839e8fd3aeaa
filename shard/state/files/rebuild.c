#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/ach/build/build.h"
#include "shard/ach/calendar/effective.h"
#include "shard/ach/build/order.h"
#include "shard/ach/build/totals.h"
#include "shard/ach/rules/validate.h"
#include "shard/state/files/member.h"
#include "shard/state/files/former.h"
#include "shard/state/rows/store.h"
#include "shard/state/transfers/unit.h"
#include "storage/kept.h"

#define WHY_SIZE 256

/* A sealed file and what it is made of, all from rows. */
struct file_rebuild {
    struct file_row file;
    struct window_row window;
    struct settings settings;
    uint64_t *members;
    struct ach_entry *entries; /* Slim. */
    size_t count;
};

static enum sg_err differs(char *why, size_t why_size, const char *what)
{
    (void)snprintf(why, why_size, "%s", what);
    return SG_CONFLICT;
}

static uint32_t file_level(const struct file_row *f)
{
    return f->level == 0 ? LEVEL_MIN : f->level;
}

static enum sg_err load(struct rows *r, uint64_t file, struct arena *a, struct file_rebuild *b)
{
    struct state_key key = key_number(TABLE_FILES, file);
    enum sg_err err = store_get_file(r, file, a, &b->file);
    if (err != SG_OK) {
        return err;
    }
    err = store_must(r, &key, store_get_window(r, &b->file.seal.window, &b->window));
    if (err == SG_OK) {
        err = state_settings_of_file(r, &b->file.seal, file_level(&b->file), a, &b->settings);
    }
    if (err == SG_OK) {
        err = store_must(r, &key, store_get_members(r, file, a, &b->members, &b->count));
    }
    return err;
}

/* A reversal, or a payment behind a prenote, was dated by its original, which may be gone: its row says how. */
static bool is_dated(const struct file_rebuild *b, const struct transfer_row *row, const struct transfer *t,
                     struct effective *out)
{
    struct processing p = member_processing(&b->window, &b->file.seal, b->settings.level);
    struct transfer dated = *t;
    bool is_due = effective_entry_date(&b->settings, t, p, out);
    if (is_due && (t->after_prenote.n > 0 || t->reverses.n > 0) && out->day.n < row->effective.n) {
        dated.effective_date = row->effective;
        is_due = effective_entry_date(&b->settings, &dated, p, out);
    }
    return is_due && out->day.n == row->effective.n;
}

/* The same judgement as when the file was sealed; what came out then stands in the row. Rules of input
 * that became stricter since a member was accepted do not count. */
static bool is_as_sealed(const struct file_rebuild *b, const struct transfer_row *row,
                         const struct transfer *t, const struct transfer *dated, size_t i,
                         struct effective *effective)
{
    char why[WHY_SIZE];
    return row->file == b->file.seal.file && row->trace == member_trace(&b->file.seal, i, t) &&
           is_dated(b, row, dated, effective) && ach_validate(&b->settings, t, why, sizeof(why)) == SG_OK;
}

/* Their content is read here to be judged, and once more to be written: all of a large file is more than this
 * node should hold. */
static enum sg_err load_entries(struct rows *r, struct arena *a, struct file_rebuild *b, char *why,
                                size_t why_size)
{
    struct ach_slims *slims = ach_slims_new(a);
    struct file_source source;
    enum sg_err err = SG_OK;
    file_source_init(&source, r);
    b->entries = arena_array(a, b->count, sizeof(*b->entries));
    for (size_t i = 0; err == SG_OK && i < b->count; i++) {
        struct transfer t;
        struct effective effective;
        err = file_source_next(&source, b->members[i], &t);
        err = err == SG_OK ? requeue_row_in(r, b->file.seal.file, &source.row) : err;
        if (err != SG_OK && err != SG_NOTFOUND) {
            break;
        }
        struct transfer dated = t;
        uint64_t index = 0;
        enum sg_err followed = unit_follow(r, &b->settings, &source.row, &dated, &index);
        if (followed != SG_OK) {
            err = followed;
        } else if (t.cipher.n > 0) {
            err = SG_NOKEY; /* Nobody gave a keyring. */
        } else if (!is_as_sealed(b, &source.row, &t, &dated, i, &effective)) {
            err = differs(why, why_size, "a payment has changed since the file was sealed");
        } else {
            const struct ach_entry whole = {.transfer = &t,
                                            .seq = source.row.seq,
                                            .effective = effective.day,
                                            .same_day = effective.same_day};
            b->entries[i] = ach_slim(slims, &whole);
        }
    }
    file_source_release(&source);
    ach_slims_free(slims);
    return err;
}

static bool is_in_order(const struct file_rebuild *b)
{
    for (size_t i = 0; i < b->count; i++) {
        if (b->entries[i].seq != b->members[i]) {
            return false;
        }
    }
    return true;
}

static bool totals_match(const struct command_seal *seal, const struct ach_totals *built)
{
    struct file_totals t = seal_control(seal);
    return t.batches == built->batches && t.entries == built->entries && t.addenda == built->addenda &&
           t.lines == built->lines && t.debit.n == built->debit.n && t.credit.n == built->credit.n &&
           t.hash == built->hash;
}

static bool is_sealed(const struct file_row *file, struct span bytes)
{
    struct sha256 sha256 = sha256_of(bytes);
    return bytes.n == file->seal.size_bytes &&
           span_eq(span_of(&sha256, SHA256_SIZE), span_of(&file->seal.sha256, SHA256_SIZE));
}

static enum sg_err build(struct rows *r, struct file_rebuild *b, struct bytes *out, char *why,
                         size_t why_size)
{
    const struct command_seal *seal = &b->file.seal;
    struct ach_file_header header = {
        .modifier = seal->modifier,
        .creation_day = seal->creation_day,
        .creation_minute = seal->creation_minute,
        .trace_start = seal->trace_start,
        .window = seal->window.name,
    };
    struct ach_totals totals;
    struct file_source source;
    ach_order(&b->settings, b->entries, b->count);
    if (!is_in_order(b)) {
        return differs(why, why_size, "the file's payments are out of order");
    }
    header.creation_minute ^= FAULT_BUG("builds-otherwise") ? 1 : 0;
    file_source_init(&source, r);
    enum sg_err err =
        ach_build_slim(&b->settings, &header, b->entries, b->count, &source.source, out, &totals);
    file_source_release(&source);
    if (err == SG_IO || err == SG_BUSY || err == SG_CORRUPT) {
        return err;
    }
    if (err != SG_OK) {
        return differs(why, why_size, "the file cannot be rebuilt from its payments");
    }
    if (!totals_match(seal, &totals)) {
        return differs(why, why_size, "the rebuilt totals differ from the sealed ones");
    }
    if (!is_sealed(&b->file, span_bytes(out))) {
        return differs(why, why_size, "the rebuilt bytes differ from the sealed ones");
    }
    return SG_OK;
}

/* A totals file is made of the row of the file that it tells of. */
static enum sg_err build_totals(struct rows *r, const struct file_row *f, struct arena *a, struct bytes *out,
                                char *why, size_t why_size)
{
    struct file_row payments;
    struct settings settings;
    struct state_key key = key_number(TABLE_FILES, f->totals_of);
    enum sg_err err = store_must(r, &key, store_get_file(r, f->totals_of, a, &payments));
    if (err == SG_OK) {
        err = state_settings_of_file(r, &f->seal, file_level(f), a, &settings);
    }
    if (err != SG_OK) {
        return err;
    }
    if (totals_text(&settings, &payments.seal, out, why, why_size) != SG_OK ||
        !is_sealed(f, span_bytes(out))) {
        return differs(why, why_size, "the rebuilt totals file differs from the sealed one");
    }
    return SG_OK;
}

enum sg_err state_file_rebuild(struct rows *r, uint64_t file, struct bytes *out, char *why, size_t why_size)
{
    struct arena arena = ARENA_INIT;
    struct file_rebuild b;
    bytes_clear(out);
    (void)snprintf(why, why_size, "%s", "");
    enum sg_err err = load(r, file, &arena, &b);
    if (err == SG_OK && file_level(&b.file) < r->level_built_min) {
        (void)snprintf(why, why_size, "this release cannot build files of format version %u",
                       file_level(&b.file));
        err = SG_UNSUPPORTED;
    }
    if (err == SG_OK && b.file.totals_of != 0) {
        err = build_totals(r, &b.file, &arena, out, why, why_size);
    } else if (err == SG_OK) {
        err = load_entries(r, &arena, &b, why, why_size);
        err = err == SG_OK ? build(r, &b, out, why, why_size) : err;
    }
    if (err != SG_OK) {
        bytes_clear(out);
    }
    if (err == SG_NOKEY) {
        (void)snprintf(why, why_size, "the file's payments are encrypted with a key that is not available");
    }
    arena_release(&arena);
    return err;
}

enum sg_err state_file_compare(struct rows *r, uint64_t file, struct span bytes, uint64_t *size_bytes)
{
    struct arena arena = ARENA_INIT;
    struct file_row row;
    enum sg_err err = store_get_file(r, file, &arena, &row);
    if (err == SG_OK) {
        *size_bytes = row.seal.size_bytes;
        err = is_sealed(&row, bytes) ? SG_OK : SG_CONFLICT;
    }
    arena_release(&arena);
    return err;
}

/* --- As they are kept ------------------------------------------------------------- */

#define KEPT_CONTEXT_SIZE 20

static struct span kept_context(uint64_t group, uint64_t file, uint32_t piece,
                                uint8_t context[KEPT_CONTEXT_SIZE])
{
    be64_put(context, group);
    be64_put(context + 8, file);
    be32_put(context + 16, piece);
    return span_of(context, piece > 0 ? KEPT_CONTEXT_SIZE : KEPT_CONTEXT_SIZE - 4);
}

/* Appended. On an error out is as it was. */
static enum sg_err read_piece(struct rows *r, uint64_t file, uint32_t piece, struct bytes *out)
{
    uint8_t context[KEPT_CONTEXT_SIZE];
    struct span kept;
    bool is_encrypted = false;
    size_t before = out->n;
    enum sg_err err = kept_get(r->kv, r->txn, r->group, file, piece, &kept, &is_encrypted);
    if (err != SG_OK || !is_encrypted) {
        bytes_append_span(out, err == SG_OK ? kept : SPAN_NONE);
        return err;
    }
    if (kept.n < CIPHER_OVERHEAD_BYTES) {
        return SG_CORRUPT;
    }
    uint8_t *bytes = bytes_extend(out, kept.n - CIPHER_OVERHEAD_BYTES);
    err = keyring_decrypt(r->keys, kept_context(r->group, file, piece, context), kept, bytes);
    out->n = err == SG_OK ? out->n : before;
    return err == SG_INVALID ? SG_CORRUPT : err;
}

enum sg_err state_kept_read(struct rows *r, uint64_t file, struct bytes *out)
{
    enum sg_err err = SG_OK;
    bytes_clear(out);
    for (uint32_t piece = 0; err == SG_OK && out->n == (size_t)piece * KEPT_PIECE_BYTES; piece++) {
        err = read_piece(r, file, piece, out);
        if (err == SG_NOTFOUND && piece > 0) { /* The one before it was full, and the last. */
            return SG_OK;
        }
    }
    if (err != SG_OK) {
        bytes_clear(out);
    }
    return err;
}

enum sg_err state_kept_part(struct rows *r, uint64_t file, uint64_t offset, size_t max, struct bytes *out)
{
    size_t skip = (size_t)(offset % KEPT_PIECE_BYTES);
    bytes_clear(out);
    enum sg_err err = read_piece(r, file, (uint32_t)(offset / KEPT_PIECE_BYTES), out);
    if (err == SG_OK) {
        size_t left = skip < out->n ? out->n - skip : 0;
        out->n = left < max ? left : max;
        if (skip > 0 && out->n > 0) {
            memmove(out->p, out->p + skip, out->n);
        }
    }
    return err;
}

void state_kept_encrypt(const struct rows *r, uint64_t file, uint32_t piece, uint32_t key, struct span data,
                        struct bytes *out)
{
    uint8_t context[KEPT_CONTEXT_SIZE];
    bytes_clear(out);
    keyring_encrypt(r->keys, key, kept_context(r->group, file, piece, context), data,
                    bytes_extend(out, data.n + CIPHER_OVERHEAD_BYTES));
}

/* false: nothing, or not what was sealed; out is empty. */
static bool is_kept(struct rows *r, const struct file_row *file, struct bytes *out)
{
    bytes_clear(out);
    (void)bytes_extend(out, file->seal.size_bytes); /* Room for all of them, once. */
    if (state_kept_read(r, file->seal.file, out) == SG_OK && is_sealed(file, span_bytes(out))) {
        return true;
    }
    bytes_clear(out);
    return false;
}

enum sg_err state_file_bytes(struct rows *r, uint64_t file, struct bytes *out, char *why, size_t why_size)
{
    struct arena arena = ARENA_INIT;
    struct file_row row;
    (void)snprintf(why, why_size, "%s", "");
    enum sg_err err = store_get_file(r, file, &arena, &row);
    bool kept = err == SG_OK && is_kept(r, &row, out);
    arena_release(&arena);
    if (err != SG_OK || kept) {
        return err;
    }
    return state_file_rebuild(r, file, out, why, why_size);
}

enum sg_err state_file_confirm(struct rows *r, uint64_t file, struct bytes *bytes, char *why, size_t why_size)
{
    uint64_t size_bytes;
    bool is_right = bytes->n > 0 && state_file_compare(r, file, span_bytes(bytes), &size_bytes) == SG_OK;
    return is_right ? SG_OK : state_file_bytes(r, file, bytes, why, why_size);
}
