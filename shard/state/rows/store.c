#include "shard/state/rows/store.h"

#include <string.h>

#include "proto/base/fault.h"
#include "shard/ach/rules/stream.h"
#include "shard/state/rows/file_money.h"

/* --- Index entries ----------------------------------------------------------- */

static enum sg_err put_and_release(struct rows *r, const struct state_key *key, struct bytes *value)
{
    enum sg_err err = rows_put(r, key_span(key), span_bytes(value));
    bytes_release(value);
    return err;
}

/* Is any row there? The counters are written with the first that is. */
static enum sg_err has_rows(struct rows *r, bool *any)
{
    struct kv_cursor c;
    rows_cursor(r, &c, SPAN_NONE);
    enum sg_err err = kv_next(&c);
    kv_cursor_release(&c);
    *any = err == SG_OK;
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* --- Counters ------------------------------------------------------------------ */

enum sg_err store_get_counters(struct rows *r, struct counters_row *out)
{
    struct state_key key = key_table(TABLE_COUNTERS);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err == SG_NOTFOUND) {
        bool any = false;
        *out = (struct counters_row){.next_seq = 1, .next_file = 1, .next_trace = 1, .next_event = 1};
        err = has_rows(r, &any);
        return any ? store_corrupt(r, &key, "the stored record of the shard's counters is missing") : err;
    }
    if (err != SG_OK) {
        return err;
    }
    return store_decoded(r, &key, "the stored record of the shard's counters",
                         counters_row_decode(value, out));
}

enum sg_err store_put_counters(struct rows *r, const struct counters_row *c)
{
    struct state_key key = key_table(TABLE_COUNTERS);
    struct bytes value = BYTES_NONE;
    counters_row_encode(c, &value);
    return put_and_release(r, &key, &value);
}

/* --- Settings ---------------------------------------------------------------------- */

uint32_t state_level(const struct counters_row *counters)
{
    return counters->level == 0 ? LEVEL_MIN : counters->level;
}

static enum sg_err settings_at(struct rows *r, uint64_t version, uint32_t level, struct arena *a,
                               struct settings *out)
{
    struct state_key key = key_number(TABLE_SETTINGS, version);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err == SG_OK) {
        err = store_decoded(r, &key, "settings", settings_decode(arena_dup(a, value), a, out));
    }
    out->level = level;
    return err;
}

enum sg_err state_settings_at(struct rows *r, uint64_t version, uint32_t level, struct arena *a,
                              struct settings *out)
{
    struct counters_row counters;
    enum sg_err err = level != 0 ? SG_OK : store_get_counters(r, &counters);
    if (err != SG_OK) {
        return err;
    }
    return settings_at(r, version, level != 0 ? level : state_level(&counters), a, out);
}

enum sg_err state_settings(struct rows *r, uint32_t level, struct arena *a, struct settings *out)
{
    struct counters_row counters;
    enum sg_err err = store_get_counters(r, &counters);
    if (err != SG_OK) {
        return err;
    }
    if (counters.settings_version == 0) {
        return SG_NOTFOUND;
    }
    struct state_key key = key_number(TABLE_SETTINGS, counters.settings_version);
    return store_must(
        r, &key,
        settings_at(r, counters.settings_version, level != 0 ? level : state_level(&counters), a, out));
}

enum sg_err store_get_window_settings(struct rows *r, const struct window_row *w, uint32_t level,
                                      struct arena *a, struct settings *out)
{
    struct state_key key = key_number(TABLE_SETTINGS, w->settings_version);
    return store_must(r, &key, state_settings_at(r, w->settings_version, level, a, out));
}

enum sg_err state_settings_of_file(struct rows *r, const struct command_seal *file, uint32_t level,
                                   struct arena *a, struct settings *out)
{
    struct state_key key = key_number(TABLE_SETTINGS, file->settings_version);
    enum sg_err err = store_must(r, &key, state_settings_at(r, file->settings_version, level, a, out));
    if (err == SG_OK && !stream_take(out, file->stream)) {
        err = store_corrupt(
            r, &key,
            "the stored settings are damaged: they lack the stream of a file that was built with them");
    }
    return err;
}

enum sg_err state_settings_to_send(struct rows *r, const struct command_seal *file, uint64_t version,
                                   uint32_t level, struct arena *a, struct settings *out)
{
    enum sg_err err =
        version == 0 ? state_settings(r, level, a, out) : state_settings_at(r, version, level, a, out);
    const struct stream_settings *stream = err == SG_OK ? stream_find(&out->shard, file->stream) : NULL;
    bool has_way = stream != NULL && !stream->stays;
    if (err != SG_OK || file->stream.n == 0 || (has_way && stream_take(out, file->stream))) {
        return err;
    }
    version = out->version;
    err = state_settings_of_file(r, file, level, a, out);
    out->version = version;
    return err;
}

/* The counters say which numbers were given, and what may have been removed after its
 * retention: a number that was given, has no row and should have one is damage. */
static enum sg_err judge_missing(struct rows *r, const struct state_key *key, uint64_t number,
                                 bool (*is_there)(const struct counters_row *c, uint64_t number))
{
    struct counters_row counters;
    enum sg_err err = store_get_counters(r, &counters);
    if (err != SG_OK) {
        return err;
    }
    return is_there(&counters, number)
               ? store_corrupt(r, key, "a row that other stored data refers to is missing")
               : SG_NOTFOUND;
}

/* Transfers go with their files, in no order of their own. By its id the fold row knows. */
static bool has_transfer(const struct counters_row *c, uint64_t seq)
{
    return seq > 0 && seq < c->next_seq && c->removed_sealed_count + c->removed_cancelled_count == 0;
}

static bool has_file(const struct counters_row *c, uint64_t file)
{
    return file > c->removed_file && file < c->next_file;
}

/* --- Transfers ------------------------------------------------------------------- */

/* A payment's row stays as it is when its file is abandoned, or recorded as delivered after that. The file's own row says so
 * for all its payments, from one entry of the log on. */
static enum sg_err follow_file(struct rows *r, struct transfer_row *t)
{
    struct state_key key = key_number(TABLE_ABANDONED, t->file);
    struct span value;
    if (t->file == 0 || FAULT_BUG("abandoned-in-file")) {
        return SG_OK;
    }
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (value.n != 8 && value.n != 16) {
        return store_corrupt(r, &key, "the stored index of an abandoned file is damaged");
    }
    bool is_revived = value.n == 16;
    t->state = is_revived ? TRANSFER_SEALED : TRANSFER_CANCELLED;
    t->cancelled_index = is_revived ? 0 : be64_get(value.p);
    t->is_paid_elsewhere = t->is_paid_elsewhere && !is_revived;
    return SG_OK;
}

enum sg_err store_transfer_of(struct rows *r, uint64_t seq, struct span value, struct arena *a,
                              struct transfer_row *out)
{
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    enum sg_err err = transfer_row_decode(value, a, out);
    if (err == SG_OK && out->seq != seq) {
        err = SG_INVALID;
    }
    err = store_decoded(r, &key, "the stored record of a payment", err);
    return err == SG_OK ? follow_file(r, out) : err;
}

enum sg_err store_get_transfer(struct rows *r, uint64_t seq, struct arena *a, struct transfer_row *out)
{
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    struct span value;
    enum sg_err err = block_is_at_hand(r, seq) ? SG_NOTFOUND : rows_get(r, key_span(&key), &value);
    if (err == SG_OK) {
        return store_transfer_of(r, seq, value, a, out);
    }
    err = err == SG_NOTFOUND ? block_get(r, seq, a, out) : err;
    return err == SG_NOTFOUND ? judge_missing(r, &key, seq, has_transfer) : err;
}

static enum sg_err put_row(struct rows *r, const struct transfer_row *row, struct bytes *scratch)
{
    struct state_key key = key_number(TABLE_TRANSFERS, row->seq);
    bytes_clear(scratch);
    transfer_row_encode(row, scratch);
    return rows_put(r, key_span(&key), span_bytes(scratch));
}

/* Its first change takes it out of its block. *was_in: it was in one, and in no index. */
static enum sg_err leave_block(struct rows *r, uint64_t seq, bool *was_in)
{
    bool has_row = false;
    enum sg_err err =
        block_is_at_hand(r, seq) ? SG_OK : store_has(r, key_number(TABLE_TRANSFERS, seq), &has_row);
    *was_in = false;
    return err != SG_OK || has_row ? err : block_leave(r, seq, was_in);
}

enum sg_err store_add_transfer(struct rows *r, const struct transfer_row *row, struct bytes *scratch)
{
    return put_row(r, row, scratch);
}

enum sg_err store_put_transfer(struct rows *r, const struct transfer_row *row, struct bytes *scratch)
{
    bool was_in = false;
    enum sg_err err = leave_block(r, row->seq, &was_in);
    err = err == SG_OK ? put_row(r, row, scratch) : err;
    return err == SG_OK && was_in ? store_mark(r, key_number(TABLE_PENDING, row->seq), SPAN_NONE) : err;
}

enum sg_err store_move_transfer(struct rows *r, const struct transfer_row *row, enum transfer_state from,
                                struct bytes *scratch)
{
    bool was_in = false;
    enum sg_err err = leave_block(r, row->seq, &was_in);
    err = err == SG_OK ? put_row(r, row, scratch) : err;
    if (err == SG_OK && !was_in) {
        err = store_unmark(r, key_number(key_table_of(from), row->seq));
    }
    return err == SG_OK && transfer_waits(row->state)
               ? store_mark(r, key_number(key_table_of(row->state), row->seq), SPAN_NONE)
               : err;
}

enum sg_err store_remove_transfer(struct rows *r, uint64_t seq, struct bytes *scratch)
{
    enum sg_err err = store_unmark(r, key_number(TABLE_TRANSFERS, seq));
    return err == SG_OK ? block_remove(r, seq, scratch) : err;
}

enum sg_err store_content(struct rows *r, const struct transfer_row *row, struct arena *a,
                          struct transfer *out)
{
    struct state_key key = key_number(TABLE_TRANSFERS, row->seq);
    enum sg_err err = transfer_decode(row->encoded, a, out);
    if (err == SG_OK && r->keys != NULL) {
        err = transfer_decrypt(out, r->keys, a);
        return err == SG_NOKEY ? err : store_decoded(r, &key, "the encrypted part of a stored payment", err);
    }
    return store_decoded(r, &key, "transfer", err);
}

enum sg_err store_member_content(struct rows *r, const struct transfer_row *row, struct arena *a,
                                 struct transfer *out)
{
    enum sg_err err = store_content(r, row, a, out);
    if (err == SG_OK && row->prenote.n > 0) {
        out->after_prenote = row->prenote;
    }
    return err;
}

enum sg_err store_get_fold(struct rows *r, struct span id, struct fold_row *out)
{
    struct span value;
    if (id.n == 0 || id.n > TRANSFER_ID_SIZE_MAX) {
        return SG_NOTFOUND;
    }
    struct state_key key = key_text(TABLE_FOLDS, id);
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err;
    }
    return store_decoded(r, &key, "the stored record of a payment ID", fold_row_decode(value, out));
}

enum sg_err store_fold_content(struct rows *r, const struct fold_row *fold, struct digest *out)
{
    struct state_key key = key_number(TABLE_TRANSFERS, fold->seq);
    struct arena a = ARENA_INIT;
    struct transfer_row row = {.encoded = SPAN_NONE};
    *out = fold->content;
    if (!digest_is_none(out)) {
        return SG_OK;
    }
    enum sg_err err = store_must(r, &key, store_get_transfer(r, fold->seq, &a, &row));
    if (err == SG_OK) {
        *out = digest_of(row.encoded);
    }
    arena_release(&a);
    return err;
}

enum sg_err store_add_fold(struct rows *r, struct span id, const struct fold_row *row)
{
    struct state_key key = key_text(TABLE_FOLDS, id);
    struct bytes value = BYTES_NONE;
    fold_row_encode(row, &value);
    enum sg_err err = rows_add(r, key_span(&key), span_bytes(&value));
    bytes_release(&value);
    return err;
}

enum sg_err store_put_fold(struct rows *r, struct span id, const struct fold_row *row)
{
    struct state_key key = key_text(TABLE_FOLDS, id);
    struct bytes value = BYTES_NONE;
    fold_row_encode(row, &value);
    return put_and_release(r, &key, &value);
}

/* --- Windows ----------------------------------------------------------------------- */

static enum sg_err window_by_key(struct rows *r, const struct state_key *key, struct window_row *out)
{
    struct span value;
    enum sg_err err = rows_get(r, key_span(key), &value);
    if (err != SG_OK) {
        return err;
    }
    return store_decoded(r, key, "the stored record of a window", window_row_decode(value, out));
}

enum sg_err store_get_window(struct rows *r, const struct window_id *id, struct window_row *out)
{
    if (id->name[0] == 0) {
        return SG_NOTFOUND;
    }
    struct state_key key = key_window(id);
    return window_by_key(r, &key, out);
}

enum sg_err store_window_of(struct rows *r, struct span tail, struct window_row *out)
{
    struct state_key key = key_table(TABLE_WINDOWS);
    if (tail.n > 4 + WINDOW_NAME_SIZE_MAX) {
        return store_corrupt(r, &key, "the stored index of windows is damaged");
    }
    memcpy(key.b + key.n, tail.p, tail.n);
    key.n += tail.n;
    return store_must(r, &key, window_by_key(r, &key, out));
}

enum sg_err store_put_window(struct rows *r, const struct window_row *row)
{
    struct state_key key = key_window(&row->id);
    struct bytes value = BYTES_NONE;
    window_row_encode(row, &value);
    return put_and_release(r, &key, &value);
}

/* --- Files --------------------------------------------------------------------------- */

enum sg_err store_file_of(struct rows *r, uint64_t file, struct span value, struct arena *a,
                          struct file_row *out)
{
    struct state_key key = key_number(TABLE_FILES, file);
    enum sg_err err = file_row_decode(value, a, out);
    if (err == SG_OK && out->seal.file != file) {
        err = SG_INVALID;
    }
    return store_decoded(r, &key, "the stored record of a file", err);
}

enum sg_err store_get_file(struct rows *r, uint64_t file, struct arena *a, struct file_row *out)
{
    struct state_key key = key_number(TABLE_FILES, file);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err == SG_NOTFOUND) {
        return judge_missing(r, &key, file, has_file);
    }
    return err == SG_OK ? store_file_of(r, file, value, a, out) : err;
}

enum sg_err store_index(struct rows *r, struct state_key key, bool is_wanted)
{
    bool is_there = false;
    enum sg_err err = store_has(r, key, &is_there);
    if (err != SG_OK || is_there == is_wanted) {
        return err;
    }
    return is_wanted ? store_mark(r, key, SPAN_NONE) : store_unmark(r, key);
}

enum sg_err store_put_file(struct rows *r, const struct file_row *row)
{
    struct state_key key = key_number(TABLE_FILES, row->seal.file);
    struct bytes value = BYTES_NONE;
    struct money money;
    file_row_encode(row, &value);
    enum sg_err err = put_and_release(r, &key, &value);
    if (err != SG_OK || r->level < LEVEL_STATUS) {
        return err;
    }
    err = store_index(r, key_number(TABLE_FILE_ITEMS, row->seal.file),
                      file_open_item(row, &money) != OPEN_NONE);
    return err == SG_OK ? store_index(r, key_number(TABLE_SETTLING, row->seal.file), file_is_settling(row))
                        : err;
}

enum sg_err state_file_removed(struct rows *r, uint64_t file, int64_t *time_ms)
{
    struct state_key key = key_number(TABLE_REMOVED, file);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err == SG_OK && value.n != 8 && value.n != REMOVED_FILE_SIZE) {
        return store_corrupt(r, &key, "the stored time of a removed file is damaged");
    }
    *time_ms = err == SG_OK ? (int64_t)be64_get(value.p) : 0;
    return err;
}

enum sg_err store_get_removed_file(struct rows *r, uint64_t file, struct file_row *out)
{
    struct state_key key = key_number(TABLE_REMOVED, file);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    bool has_end = err == SG_OK && value.n == REMOVED_FILE_SIZE;
    *out = (struct file_row){.state = has_end ? (enum file_state)value.p[8] : FILE_UPLOADED,
                             .answer = has_end ? (enum file_answer)value.p[9] : FILE_ANSWER_NONE};
    return err;
}

enum sg_err store_get_draft(struct rows *r, struct arena *a, struct draft_row *out)
{
    struct state_key key = key_table(TABLE_DRAFT);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err;
    }
    uint8_t *copy = arena_room(a, value.n);
    memcpy(copy, value.p, value.n);
    return store_decoded(r, &key, "the stored record of a partly built file",
                         draft_row_decode(span_of(copy, value.n), a, out));
}

enum sg_err store_put_draft(struct rows *r, const struct draft_row *row)
{
    struct state_key key = key_table(TABLE_DRAFT);
    struct bytes value = BYTES_NONE;
    draft_row_encode(row, &value);
    return put_and_release(r, &key, &value);
}

static struct state_key key_promise(struct span stream)
{
    return stream.n > 0 ? key_text(TABLE_PROMISE, stream) : key_table(TABLE_PROMISE);
}

enum sg_err store_get_promise(struct rows *r, struct span stream, struct arena *a, struct promise_row *out)
{
    struct state_key key = key_promise(stream);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err;
    }
    uint8_t *copy = arena_room(a, value.n);
    memcpy(copy, value.p, value.n);
    return store_decoded(r, &key, "the stored record of the endpoint's class",
                         promise_row_decode(span_of(copy, value.n), a, out));
}

enum sg_err store_put_promise(struct rows *r, const struct promise_row *row)
{
    struct state_key key = key_promise(row->stream);
    struct bytes value = BYTES_NONE;
    promise_row_encode(row, &value);
    return put_and_release(r, &key, &value);
}

enum sg_err store_get_proposal(struct rows *r, uint64_t number, struct arena *a, struct proposal_row *out)
{
    struct state_key key = key_number(TABLE_PROPOSALS, number);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err;
    }
    return store_decoded(r, &key, "the stored record of a proposal",
                         proposal_row_decode(arena_dup(a, value), a, out));
}

enum sg_err store_put_proposal(struct rows *r, const struct proposal_row *row)
{
    struct state_key key = key_number(TABLE_PROPOSALS, row->number);
    struct bytes value = BYTES_NONE;
    proposal_row_encode(row, &value);
    return put_and_release(r, &key, &value);
}

/* --- Members ------------------------------------------------------------------------- */

static enum sg_err members_of(struct rows *r, struct span key, struct span value, struct arena *a,
                              struct members_row *out)
{
    bool is_first = key.n == 9;
    if (value.n % 8 != 0 || value.n / 8 > SEAL_MEMBERS_MAX || (!is_first && key.n != 17)) {
        return kv_corrupt(r->kv, KV_STATE, key, "the stored list of a file's payments is damaged");
    }
    *out = (struct members_row){.first = is_first ? 0 : be64_get(key.p + 9), .count = value.n / 8};
    out->seqs = arena_array(a, out->count, sizeof(*out->seqs));
    for (size_t i = 0; i < out->count; i++) {
        out->seqs[i] = be64_get(value.p + 8 * i);
    }
    return SG_OK;
}

enum sg_err store_get_members_at(struct rows *r, uint64_t file, uint64_t place, struct arena *a,
                                 struct members_row *out)
{
    struct state_key key = key_members(file, 0);
    struct state_key from = key_members(file, place);
    struct kv_cursor c;
    rows_cursor(r, &c, key_span(&key));
    kv_cursor_backwards(&c);
    rows_cursor_from(&c, key_span(&from));
    enum sg_err err = kv_next(&c);
    err = err == SG_OK ? members_of(r, rows_key(&c), c.value, a, out) : err;
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? judge_missing(r, &key, file, has_file) : err;
}

enum sg_err store_get_members(struct rows *r, uint64_t file, struct arena *a, uint64_t **out, size_t *count)
{
    struct state_key key = key_members(file, 0);
    struct arena scratch = ARENA_INIT;
    struct bytes all = BYTES_NONE;
    struct members_row row = {.count = 0};
    struct kv_cursor c;
    size_t rows_count = 0;
    enum sg_err err = SG_OK;
    rows_cursor(r, &c, key_span(&key));
    while (err == SG_OK && (err = kv_next(&c)) == SG_OK) {
        err = members_of(r, rows_key(&c), c.value, &scratch, &row);
        if (err == SG_OK && row.first != all.n / sizeof(**out)) {
            err = kv_corrupt(r->kv, KV_STATE, rows_key(&c),
                             "the stored list of the file's payments lacks its earlier part");
        }
        if (err == SG_OK) {
            bytes_append(&all, row.seqs, row.count * sizeof(**out));
        }
        rows_count++;
        arena_reset(&scratch);
    }
    kv_cursor_release(&c);
    arena_release(&scratch);
    if (err == SG_NOTFOUND) {
        *count = all.n / sizeof(**out);
        *out = (uint64_t *)(uintptr_t)arena_dup(a, span_bytes(&all)).p;
        err = rows_count > 0 ? SG_OK : judge_missing(r, &key, file, has_file);
    }
    bytes_release(&all);
    return err;
}

enum sg_err store_put_members(struct rows *r, uint64_t file, uint64_t first, const uint64_t *members,
                              size_t count)
{
    struct state_key key = key_members(file, first);
    struct bytes value = BYTES_NONE;
    uint8_t *p = bytes_extend(&value, count * 8);
    for (size_t i = 0; i < count; i++) {
        be64_put(p + 8 * i, members[i]);
    }
    return put_and_release(r, &key, &value);
}

/* --- Modifiers ------------------------------------------------------------------------ */

enum sg_err store_put_inbound(struct rows *r, const struct inbound_row *row)
{
    struct state_key key = key_number(TABLE_INBOUND, row->number);
    struct bytes value = BYTES_NONE;
    inbound_row_encode(row, &value);
    return put_and_release(r, &key, &value);
}

enum sg_err store_get_modifiers(struct rows *r, struct day day, uint64_t *mask)
{
    struct state_key key = key_modifiers(day);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    *mask = 0;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (value.n != 8) {
        return store_corrupt(r, &key, "the stored record of used file ID modifiers is damaged");
    }
    *mask = be64_get(value.p);
    return SG_OK;
}

enum sg_err store_put_modifiers(struct rows *r, struct day day, uint64_t mask)
{
    struct state_key key = key_modifiers(day);
    uint8_t value[8];
    be64_put(value, mask);
    return rows_put(r, key_span(&key), span_of(value, sizeof(value)));
}

/* --- Events ----------------------------------------------------------------------------- */

enum sg_err store_event_of(struct rows *r, uint64_t cursor, struct span value, struct arena *a,
                           struct event_row *out)
{
    struct state_key key = key_number(TABLE_EVENTS, cursor);
    enum sg_err err = event_row_decode(value, a, out);
    if (err == SG_OK && out->cursor != cursor) {
        err = SG_INVALID;
    }
    return store_decoded(r, &key, "the stored record of an event", err);
}
