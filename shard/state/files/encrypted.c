#include "shard/state/files/encrypted.h"

#include <string.h>

#include "proto/base/fault.h"
#include "shard/state/files/outcome.h"

CHECK_STATIC(ENCRYPTED_PIECE_BYTES < ENTRY_SIZE_MAX_BYTES / 2, "a piece is one entry");
CHECK_STATIC(ENCRYPTED_SIZE_MAX_BYTES > FILE_LINES_MAX * (ACH_RECORD_SIZE + 2ull) * 16 / 9,
             "the largest file fits, in base64, encrypted and as text");

/* --- Rows ----------------------------------------------------------------------------- */

static enum sg_err get(struct rows *r, uint64_t file, struct encrypted_row *out)
{
    struct state_key key = key_number(TABLE_ENCRYPTED, file);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err;
    }
    err = encrypted_row_decode(value, out);
    return store_decoded(r, &key, "the stored record of an encrypted file",
                         err == SG_OK && out->file != file ? SG_INVALID : err);
}

static enum sg_err put(struct rows *r, const struct encrypted_row *row)
{
    struct state_key key = key_number(TABLE_ENCRYPTED, row->file);
    struct bytes value = BYTES_NONE;
    encrypted_row_encode(row, &value);
    enum sg_err err = rows_put(r, key_span(&key), span_bytes(&value));
    bytes_release(&value);
    return err;
}

static enum sg_err piece_at(struct rows *r, const struct encrypted_row *row, uint64_t from,
                            struct span *piece)
{
    struct state_key key = key_piece(row->file, from);
    enum sg_err err = store_must(r, &key, rows_get(r, key_span(&key), piece));
    if (err == SG_OK && (piece->n == 0 || piece->n > row->stored_bytes - from)) {
        err = store_corrupt(r, &key, "a stored piece of an encrypted file has the wrong size");
    }
    return err;
}

/* What is stored of it, appended. */
static enum sg_err gather(struct rows *r, const struct encrypted_row *row, struct bytes *out)
{
    enum sg_err err = SG_OK;
    struct span piece;
    for (uint64_t from = 0; err == SG_OK && from < row->stored_bytes; from += piece.n) {
        err = piece_at(r, row, from, &piece);
        if (err == SG_OK) {
            bytes_append_span(out, piece);
        }
    }
    return err;
}

/* A piece of an earlier encryption of the file that begins within these bytes goes: the new one stands
 * over them. Where it is shorter some may be left behind its end. They are never read, and go with the
 * file. */
static enum sg_err drop_covered(struct rows *r, uint64_t file, uint64_t from, uint64_t upto)
{
    struct state_key prefix = key_number(TABLE_PIECES, file);
    struct state_key first = key_piece(file, from + 1);
    struct kv_cursor c;
    enum sg_err err = SG_OK;
    rows_cursor(r, &c, key_span(&prefix));
    rows_cursor_from(&c, key_span(&first));
    for (unsigned i = 0; err == SG_OK && i < ENCRYPTED_PIECES_DROPPED; i++) {
        err = kv_next(&c);
        if (err == SG_OK && be64_get(rows_key(&c).p + 9) < upto) {
            struct state_key old = key_piece(file, be64_get(rows_key(&c).p + 9));
            err = rows_del(r, key_span(&old));
        } else {
            break;
        }
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static bool is_whole(const struct encrypted_row *row)
{
    return row->stored_bytes == row->size_bytes;
}

static bool is_for(const struct encrypted_row *row, const struct digest *keys)
{
    return memcmp(&row->keys, keys, sizeof *keys) == 0;
}

/* --- One piece ---------------------------------------------------------------------------- */

/* For which keys its endpoint wants it today; zeros: for none. */
static enum sg_err keys_of_today(struct apply *a, const struct file_row *f, struct digest *keys)
{
    struct settings s;
    struct state_key key = key_number(TABLE_SETTINGS, a->counters.settings_version);
    enum sg_err err = store_must(
        a->rows, &key, state_settings_to_send(a->rows, &f->seal, 0, a->command->level, a->arena, &s));
    if (err == SG_OK) {
        *keys = gpg_settings_digest(&s.endpoint.gpg);
    }
    return err;
}

/* Why this piece must not count, or NULL. row: what is stored; of file 0: nothing. */
static const char *judge(const struct apply *a, const struct encrypted_row *row, const struct digest *keys)
{
    const struct command *c = a->command;
    if (digest_is_none(keys)) {
        return "the file's endpoint does not use encryption";
    }
    if (row->file != 0 && is_whole(row) && is_for(row, keys) && !FAULT_BUG("encrypted-anew")) {
        return "the file is already encrypted, and every upload attempt must send the same bytes";
    }
    if (c->file.size_bytes == 0 || c->file.size_bytes > ENCRYPTED_SIZE_MAX_BYTES || c->file.data.n == 0 ||
        c->file.from > c->file.size_bytes || c->file.data.n > c->file.size_bytes - c->file.from) {
        return "a piece of the encrypted data lies outside the file";
    }
    if (c->file.from == 0) {
        return c->file.settings_version == a->counters.settings_version
                   ? NULL
                   : "the settings changed while the file was being encrypted";
    }
    bool is_next = row->file != 0 && c->file.attempt == row->index && c->file.from == row->stored_bytes &&
                   c->file.size_bytes == row->size_bytes && is_for(row, keys) &&
                   memcmp(&c->file.sha256, &row->sha256, sizeof row->sha256) == 0;
    return is_next ? NULL : "a piece of the encrypted data arrived out of order";
}

/* The last piece is there only with the right bytes before it. */
static const char *judge_last(const struct apply *a, const struct encrypted_row *row)
{
    const struct command *c = a->command;
    struct sha256_part hashed = c->file.from == 0 ? sha256_begin() : row->hashed;
    sha256_add(&hashed, c->file.data);
    struct sha256 sha256 = sha256_end(&hashed);
    return memcmp(&sha256, &c->file.sha256, sizeof sha256) == 0
               ? NULL
               : "the stored pieces do not match the encrypted file's SHA-256";
}

/* What was made before, and is not whole or for other keys, counts no more. A T that was written of it can be
 * staged no more: as with a claim of an older term. */
static enum sg_err begin(struct apply *a, struct file_row *f, struct encrypted_row *row,
                         const struct digest *keys)
{
    *row = (struct encrypted_row){.file = f->seal.file,
                                  .index = a->index,
                                  .size_bytes = a->command->file.size_bytes,
                                  .sha256 = a->command->file.sha256,
                                  .keys = *keys,
                                  .hashed = sha256_begin()};
    if (f->state != FILE_CLAIMED) {
        return SG_OK;
    }
    f->claim_term = 0;
    return store_put_file(a->rows, f);
}

/* The next piece, in the place of what lay there. */
static enum sg_err store_piece(struct apply *a, struct encrypted_row *row)
{
    const struct command *c = a->command;
    struct state_key key = key_piece(row->file, c->file.from);
    row->stored_bytes = c->file.from + c->file.data.n;
    sha256_add(&row->hashed, c->file.data);
    enum sg_err err = rows_put(a->rows, key_span(&key), c->file.data);
    if (err == SG_OK) {
        err = drop_covered(a->rows, row->file, c->file.from, is_whole(row) ? UINT64_MAX : row->stored_bytes);
    }
    return err == SG_OK ? put(a->rows, row) : err;
}

enum sg_err apply_encrypted(struct apply *a, struct file_row *f)
{
    const struct command *c = a->command;
    struct encrypted_row row = {.file = 0};
    struct digest keys;
    if (f->state != FILE_SEALED && f->state != FILE_CLAIMED) {
        return upload_refuse(a, f, "store the encrypted file");
    }
    enum sg_err err = get(a->rows, f->seal.file, &row);
    if (err == SG_OK || err == SG_NOTFOUND) {
        err = keys_of_today(a, f, &keys);
    }
    if (err != SG_OK) {
        return err;
    }
    const char *why = judge(a, &row, &keys);
    if (why == NULL && c->file.from + c->file.data.n == c->file.size_bytes) {
        why = judge_last(a, &row);
    }
    if (why != NULL) {
        return apply_refuse(a, SG_CONFLICT, "cannot store the encrypted file: %s", why);
    }
    if (c->file.from == 0) {
        err = begin(a, f, &row, &keys);
    }
    err = err == SG_OK ? store_piece(a, &row) : err;
    if (err != SG_OK || !is_whole(&row)) {
        a->has_effect = true;
        return err;
    }
    return apply_event(a, EVENT_FILE_ENCRYPTED, f->seal.name,
                       EVENT_FIELDS(event_number("size", row.size_bytes), event_span("by", c->node)));
}

/* --- What claims make of it ----------------------------------------------------------------- */

enum sg_err encrypted_claim(struct apply *a, struct file_row *f, const char **why)
{
    struct encrypted_row row = {.file = 0};
    struct digest keys;
    f->encrypted = 0;
    enum sg_err err = keys_of_today(a, f, &keys); /* None under levels below LEVEL_GPG. */
    if (err != SG_OK || digest_is_none(&keys) || FAULT_BUG("sent-in-clear")) {
        return err;
    }
    err = get(a->rows, f->seal.file, &row);
    if (err == SG_NOTFOUND || (err == SG_OK && !(is_whole(&row) && is_for(&row, &keys)))) {
        *why = "the file is not encrypted with the endpoint's keys yet";
        return SG_OK;
    }
    f->encrypted = row.index;
    return err;
}

enum sg_err encrypted_is_sent(struct apply *a, const struct file_row *f, uint64_t size_bytes,
                              const struct sha256 *sha256, bool *is_it)
{
    struct encrypted_row row = {.size_bytes = f->seal.size_bytes, .sha256 = f->seal.sha256};
    struct state_key key = key_number(TABLE_ENCRYPTED, f->seal.file);
    enum sg_err err = f->encrypted != 0 ? store_must(a->rows, &key, get(a->rows, f->seal.file, &row)) : SG_OK;
    *is_it = size_bytes == row.size_bytes && memcmp(sha256, &row.sha256, sizeof *sha256) == 0;
    return err;
}

/* --- Questions -------------------------------------------------------------------------------- */

enum sg_err state_encrypted(struct rows *r, uint64_t file, struct encrypted_row *out)
{
    return get(r, file, out);
}

bool state_is_encrypted_for(const struct encrypted_row *row, const struct gpg_settings *gpg)
{
    struct digest keys = gpg_settings_digest(gpg);
    return is_whole(row) && is_for(row, &keys);
}

enum sg_err state_encrypted_bytes(struct rows *r, uint64_t file, struct bytes *out)
{
    struct state_key key = key_number(TABLE_ENCRYPTED, file);
    struct encrypted_row row;
    bytes_clear(out);
    enum sg_err err = get(r, file, &row);
    if (err == SG_OK && !is_whole(&row)) {
        err = SG_NOTFOUND;
    }
    if (err == SG_OK) {
        err = gather(r, &row, out);
    }
    if (err == SG_OK) {
        struct sha256 sha256 = sha256_of(span_bytes(out));
        bool is_same = memcmp(&sha256, &row.sha256, sizeof sha256) == 0;
        err = is_same ? SG_OK
                      : store_corrupt(r, &key,
                                      "the stored encrypted file is damaged: it does not match its SHA-256");
    }
    return err;
}
