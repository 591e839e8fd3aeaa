/* Files and windows as JSON. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/ach/rules/stream.h"
#include "shard/ach/verify/verify.h"
#include "supervisor/verbs/views/view_parts.h"

static json_t *hex(struct span s)
{
    char text[2 * SHA256_SIZE + 1];
    CHECK(s.n <= SHA256_SIZE);
    return json_string(hex_text(s, text));
}

json_t *view_window_name(const struct window_id *w)
{
    char day[DAY_TEXT_SIZE];
    char text[DAY_TEXT_SIZE + WINDOW_NAME_SIZE_MAX + 1];
    (void)snprintf(text, sizeof text, "%s %s", day_text(w->day, day), w->name);
    return view_text(span_str(text));
}

/* When the bank should have it, and whether that has passed. */
static bool add_deadline(struct view *v, json_t *o, const struct file_row *f)
{
    struct window_row w;
    bool has_ended = f->state == FILE_UPLOADED || f->state == FILE_ABANDONED;
    int64_t by_ms;
    enum sg_err err = state_window(v->rows, &f->seal.window, &w);

    if (err != SG_OK) {
        return view_fail(
            v, err, "cannot read the cutoff window of file %llu from this node's replica" VIEW_CHECK_DAMAGE,
            (unsigned long long)f->seal.file);
    }
    view_add(o, "upload_by", view_time(w.upload_by_ms));
    by_ms = has_ended ? 0 : w.upload_by_ms;
    by_ms = file_is_unconfirmed(f) ? file_confirm_by_ms(f) : by_ms;
    view_add(o, "overdue",
             by_ms == 0       ? json_false()
             : v->now_ms == 0 ? json_null()
                              : json_boolean(by_ms <= v->now_ms));
    return true;
}

/* What the bank says of it, where it should say anything. */
static void add_confirmation(json_t *o, const struct file_row *f)
{
    bool is_asked = f->confirm_with != CONFIRM_WITH_NONE && f->state != FILE_ABANDONED;
    view_add(o, "confirmation",
             f->confirmed_ms != 0 ? json_string("confirmed")
             : is_asked           ? json_string("waits")
                                  : json_null());
    view_add(o, "confirm_by", view_time(is_asked ? file_confirm_by_ms(f) : 0));
    if (f->answer != FILE_ANSWER_NONE) {
        view_add(o, "answer", json_string(file_answer_name(f->answer)));
    }
}

json_t *view_file_row(struct view *v, const struct file_row *f)
{
    json_t *o = json_object();

    view_add(o, "id", view_number(f->seal.file));
    view_add(o, "name", view_text(f->seal.name));
    view_add(o, "window", view_window_name(&f->seal.window));
    view_add(o, "state", json_string(file_state_text(f)));
    if (f->taken_ms != 0) {
        view_add(o, "taken_at", view_time(f->taken_ms));
    }
    if (f->seal.stream.n > 0) {
        view_add(o, "stream", view_text(f->seal.stream));
    }
    view_add(o, "entries", json_integer(f->seal.totals.entries));
    view_add(o, "batches", json_integer(f->seal.totals.batches));
    view_add(o, "debit_cents", json_integer(f->seal.totals.debit.n));
    view_add(o, "credit_cents", json_integer(f->seal.totals.credit.n));
    view_add(o, "sha256", hex(span_of(f->seal.sha256.b, SHA256_SIZE)));
    view_add(o, "attempts", json_integer(f->attempts_count));
    view_add(o, "built_by", view_text(f->seal.built_by));
    view_add(o, "uploaded_at", view_time(f->uploaded_ms));
    if (!add_deadline(v, o, f)) {
        json_decref(o);
        return NULL;
    }
    add_confirmation(o, f);
    return o;
}

/* What its newest claim sends, or the first one will, if that is not the file as it was sealed. */
static bool has_encrypted(struct view *v, const struct file_row *f, struct encrypted_row *out)
{
    return state_encrypted(v->rows, f->seal.file, out) == SG_OK && out->stored_bytes == out->size_bytes &&
           (out->index == f->encrypted || f->attempts_count == 0);
}

/* The cursor before its first event: who was not told of it asks from there. */
static json_t *events_before(const struct view *v, const struct file_row *f)
{
    uint64_t cursor = 0;
    enum sg_err err = state_events_before(v->rows, f->seal_index, &cursor);
    return err == SG_OK ? view_number(cursor) : json_null();
}

static json_t *file_details(struct view *v, const struct file_row *f)
{
    json_t *o = view_file_row(v, f);
    struct encrypted_row encrypted;
    bool is_encrypted = has_encrypted(v, f, &encrypted);
    char day[DAY_TEXT_SIZE];

    if (o == NULL) {
        return NULL;
    }
    view_add(o, "v", json_integer(1));
    view_add(o, "modifier", view_text(span_of(&f->seal.modifier, 1)));
    view_add(o, "creation_date", json_string(day_text(f->seal.creation_day, day)));
    view_add(o, "creation_time",
             json_sprintf("%02d:%02d", f->seal.creation_minute / 60, f->seal.creation_minute % 60));
    view_add(o, "size_bytes", view_number(f->seal.size_bytes));
    view_add(o, "encrypted_bytes", is_encrypted ? view_number(encrypted.size_bytes) : json_null());
    view_add(o, "encrypted_sha256",
             is_encrypted ? hex(span_of(encrypted.sha256.b, SHA256_SIZE)) : json_null());
    view_add(o, "addenda", json_integer(f->seal.totals.addenda));
    view_add(o, "lines", json_integer(f->seal.totals.lines));
    view_add(o, "entry_hash", view_number(f->seal.totals.hash));
    view_add(o, "offsets", json_integer(f->seal.offsets_count));
    view_add(o, "trace_start", json_integer(f->seal.trace_start));
    view_add(o, "settings_version", view_number(f->seal.settings_version));
    view_add(o, "sealed_at", view_time(f->sealed_ms));
    view_add(o, "sealed_index", view_number(f->seal_index));
    view_add(o, "events_from", events_before(v, f));
    view_add(o, "attempt", view_number(f->attempt));
    view_add(o, "claimed_by", view_text(f->claimed_by));
    view_add(o, "term", f->claim_term == 0 ? json_null() : view_number(f->claim_term));
    view_add(o, "cancel_wanted", json_boolean(f->cancel_wanted));
    view_add(o, "resolve",
             f->resolve == FILE_RESOLVE_NONE ? json_null() : json_string(file_resolve_name(f->resolve)));
    view_add(o, "abandoned_at", view_time(f->abandoned_ms));
    view_add(o, "verified", json_boolean(f->verified));
    view_add(o, "pushing_since", view_time(f->pushing_ms));
    if (f->is_withdrawn || f->is_stopped) {
        view_add(o, "withdrawn", json_true());
    }
    view_add(o, "sent_again", view_text(f->resent));
    view_add(o, "reason", view_reason(f->reason));
    view_add(o, "evidence", f->state == FILE_UPLOADED ? json_string(file_evidence(f)) : json_null());
    view_add(o, "evidence_text",
             f->state == FILE_UPLOADED ? json_string(file_evidence_plain(f)) : json_null());
    view_add(o, "totals_file", f->totals_file == 0 ? json_null() : view_number(f->totals_file));
    view_add(o, "totals_of", f->totals_of == 0 ? json_null() : view_number(f->totals_of));
    view_add(o, "waits_for", f->waits_for == 0 ? json_null() : view_number(f->waits_for));
    view_add(o, "confirm_with", json_string(confirm_with_name(f->confirm_with)));
    view_add(o, "confirmed_at", view_time(f->confirmed_ms));
    view_add(o, "confirmed_why", view_reason(f->confirmed_why));
    view_add(o, "answered_at", view_time(f->answered_ms));
    view_add(o, "answer_reason", view_text(f->answer_why));
    view_add(o, "answer_inbound", f->answer_inbound == 0 ? json_null() : view_number(f->answer_inbound));
    view_add(o, "returned",
             json_pack("{s:o,s:I,s:I}", "entries", view_number(f->returned.count), "debit_cents",
                       (json_int_t)f->returned.debit.n, "credit_cents", (json_int_t)f->returned.credit.n));
    view_add(o, "reconciled", view_number(f->reconciled_count));
    view_requeued(v, f, o);
    view_hold(v, f, o);
    return o;
}

json_t *view_files(struct view *v, uint64_t before)
{
    struct page page = {.after = before, .rows_max = view_limit(v)};
    struct arena a = ARENA_INIT;
    struct file_row *rows;
    size_t count;
    json_t *list;
    enum sg_err err = state_files_page(v->rows, &page, &a, &rows, &count);

    if (err != SG_OK) {
        (void)view_fail(v, err, "cannot read the files from this node's replica" VIEW_CHECK_DAMAGE);
        arena_release(&a);
        return NULL;
    }
    list = json_array();
    for (size_t i = 0; i < count; i++) {
        json_t *row = view_file_row(v, &rows[i]);
        if (row == NULL) {
            json_decref(list);
            arena_release(&a);
            return NULL;
        }
        view_append(list, row);
    }
    arena_release(&a);
    return view_page("files", list, page.more ? page.next : 0, page.more);
}

/* SG_CONFLICT, so that whoever looks for its shard knows that it is this one. */
static bool fail_missing(struct view *v, struct span file, uint64_t number, const char *text)
{
    char aba[ABA_TEXT_SIZE];
    char time[TIME_TEXT_SIZE];
    int64_t removed_ms = 0;
    enum sg_err err = number != 0 ? SG_OK : state_file_number(v->rows, file, &number);

    err = err == SG_OK ? state_file_removed(v->rows, number, &removed_ms) : err;
    (void)aba_text(v->routing_number, aba);
    if (err == SG_OK) {
        return view_fail(v, SG_CONFLICT,
                         "file %s of shard %s passed its retention period and was deleted from every replica "
                         "on %s. A node's audit_dir may have a copy",
                         text, aba, time_text(removed_ms, time));
    }
    return err == SG_NOTFOUND
               ? view_fail(v, err, "shard %s has no file %s. List its files with 'shardgate files list %s'",
                           aba, text, aba)
               : view_fail(v, err, "cannot read file %s from this node's replica" VIEW_CHECK_DAMAGE, text);
}

bool view_file_find(struct view *v, struct span file, struct arena *a, struct file_row *out)
{
    char text[FILE_NAME_SIZE_MAX + 1];
    char *end;
    uint64_t number = strtoull(span_cstr(file, text, sizeof text), &end, 10);
    bool is_number = text[0] >= '1' && text[0] <= '9' && *end == '\0';
    enum sg_err err;

    if (file.n == 0) {
        return view_fail(v, SG_INVALID,
                         "missing file number or name. List the files with 'shardgate files list'");
    }
    err = is_number ? state_file(v->rows, number, a, out) : state_file_by_name(v->rows, file, a, out);
    if (err == SG_NOTFOUND) {
        return fail_missing(v, file, is_number ? number : 0, text);
    }
    return err == SG_OK ||
           view_fail(v, err, "cannot read file %s from this node's replica" VIEW_CHECK_DAMAGE, text);
}

uint64_t view_file_number(struct view *v, struct span file)
{
    struct arena a = ARENA_INIT;
    struct file_row row = {.state = FILE_SEALED};
    uint64_t number = view_file_find(v, file, &a, &row) ? row.seal.file : 0;
    arena_release(&a);
    return number;
}

json_t *view_file(struct view *v, struct span file)
{
    struct arena a = ARENA_INIT;
    struct file_row row = {.state = FILE_SEALED};
    json_t *o = view_file_find(v, file, &a, &row) ? file_details(v, &row) : NULL;
    if (o != NULL) {
        view_add(o, "batch_totals", view_file_batches(v, &row));
    }
    arena_release(&a);
    return o;
}

/* From a file that this replica keeps; the records that it lies in have checksums. false: from the whole,
 * then. */
static bool later_part(struct view *v, uint64_t file, uint64_t from, struct bytes *out)
{
    struct bytes piece = BYTES_NONE;
    enum sg_err err = SG_OK;
    while (err == SG_OK && out->n < FILE_PART_BYTES) {
        err = state_kept_part(v->rows, file, from + out->n, KEPT_PIECE_BYTES, &piece);
        bytes_append_span(out, err == SG_OK ? span_bytes(&piece) : SPAN_NONE);
        err = err == SG_OK && piece.n == 0 ? SG_NOTFOUND : err; /* That was its last piece. */
    }
    bytes_release(&piece);
    bool is_part = out->n > 0 && (err == SG_OK || err == SG_NOTFOUND);
    out->n = is_part ? out->n : 0;
    return is_part;
}

static void cut_part(uint64_t from, struct bytes *out)
{
    size_t at = from < out->n ? (size_t)from : out->n;
    out->n = out->n - at < FILE_PART_BYTES ? out->n - at : FILE_PART_BYTES;
    if (at > 0 && out->n > 0) {
        memmove(out->p, out->p + at, out->n);
    }
}

bool view_file_bytes(struct view *v, struct span file, bool is_sent, uint64_t from, struct bytes *out)
{
    struct arena a = ARENA_INIT;
    struct file_row row = {.state = FILE_SEALED};
    struct encrypted_row encrypted;
    char why[256] = "cannot read the stored copy of the file";
    bool is_found = view_file_find(v, file, &a, &row);
    bool is_encrypted = is_found && is_sent && has_encrypted(v, &row, &encrypted);
    enum sg_err err = SG_OK;

    if (is_found && is_sent && !is_encrypted && row.attempts_count == 0) {
        /* What will go to the bank may have to be encrypted first: nobody should take this for it. */
        is_found =
            view_fail(v, SG_CONFLICT,
                      "the upload of file %llu has not started. Omit --sent to get the file as it was built",
                      (unsigned long long)row.seal.file);
    } else if (is_found && (from == 0 || is_encrypted || !later_part(v, row.seal.file, from, out))) {
        err = is_encrypted ? state_encrypted_bytes(v->rows, row.seal.file, out)
                           : state_file_bytes(v->rows, row.seal.file, out, why, sizeof why);
        cut_part(from, out);
    }
    arena_release(&a);
    return is_found &&
           (err == SG_OK || view_fail(v, err, "file %llu: %s", (unsigned long long)row.seal.file, why));
}

static void check_line(json_t *checks, const char *what, bool ok, const char *text)
{
    view_append(checks,
                json_pack("{s:s,s:b,s:o}", "check", what, "ok", ok, "text", view_text(span_str(text))));
}

json_t *view_file_verify(struct view *v, struct span file)
{
    struct arena a = ARENA_INIT;
    struct bytes data = BYTES_NONE;
    struct file_row row = {.state = FILE_SEALED};
    struct settings settings;
    struct ach_totals totals;
    json_t *checks;
    json_t *o = NULL;
    char why[256] = "";
    bool rebuilt;
    bool parsed = false;
    enum sg_err err;

    if (!view_file_find(v, file, &a, &row)) {
        goto out;
    }
    err = state_file_bytes(v->rows, row.seal.file, &data, why, sizeof why);
    if (err != SG_OK && err != SG_CONFLICT) {
        (void)view_fail(v, err, "cannot rebuild file %llu: %s", (unsigned long long)row.seal.file, why);
        goto out;
    }
    rebuilt = err == SG_OK;
    err = state_settings_of_file(v->rows, &row.seal, row.level == 0 ? LEVEL_MIN : row.level, &a, &settings);
    if (err != SG_OK) {
        (void)view_fail(v, err,
                        "cannot read the settings that file %llu was built with from this node's "
                        "replica" VIEW_CHECK_DAMAGE,
                        (unsigned long long)row.seal.file);
        goto out;
    }
    checks = json_array();
    check_line(checks, "this replica's copy (stored or rebuilt) has the sealed size and SHA-256", rebuilt,
               why);
    if (rebuilt && row.totals_of != 0) {
        parsed = true; /* Its bytes are a text made of the row of another file. */
    } else if (rebuilt) {
        why[0] = '\0';
        parsed = ach_verify_built(&settings, span_bytes(&data), &totals, why, sizeof why) == SG_OK;
        check_line(checks, "the file parses, with correct counts, entry hash, totals and blocking", parsed,
                   why);
    }
    o = view_file_row(v, &row);
    if (o == NULL) {
        json_decref(checks);
        goto out;
    }
    view_add(o, "v", json_integer(1));
    view_add(o, "ok", json_boolean(rebuilt && parsed));
    view_add(o, "size_bytes", view_number(row.seal.size_bytes));
    view_add(o, "checks", checks);
out:
    bytes_release(&data);
    arena_release(&a);
    return o;
}

static json_t *window_json(const struct window_row *w)
{
    char day[DAY_TEXT_SIZE];
    return json_pack("{s:s,s:o,s:s,s:o,s:o,s:b,s:b,s:b,s:I,s:I,s:I,s:I,s:I,s:o}", "day",
                     day_text(w->id.day, day), "name", view_text(span_str(w->id.name)), "state",
                     window_state_name(w->state), "scheduled", view_time(w->scheduled_ms), "closed_at",
                     view_time(w->closed_ms), "manual", w->manual, "late", w->late, "hold", w->hold, "files",
                     (json_int_t)w->files_count, "entries", (json_int_t)w->entries, "debit_cents",
                     (json_int_t)w->debit.n, "credit_cents", (json_int_t)w->credit.n, "index",
                     (json_int_t)w->index, "upload_by", view_time(w->upload_by_ms));
}

/* The streams that have payments in a window, by the settings under which it closed: those of the last one that was
 * asked for, since most windows share them. */
struct window_streams {
    struct arena arena;
    struct settings settings;
};

static enum sg_err add_streams(struct view *v, json_t *o, const struct window_row *w,
                               struct window_streams *last)
{
    enum sg_err err = SG_OK;
    if (last->settings.version != w->settings_version) {
        arena_reset(&last->arena);
        err = state_settings_at(v->rows, w->settings_version, 0, &last->arena, &last->settings);
    }
    const struct shard_settings *s = &last->settings.shard;
    if (err != SG_OK || s->streams_count == 0) {
        return err;
    }
    json_t *list = json_array();
    for (size_t i = 0; i < s->streams_count; i++) {
        if (stream_has_window(s, &s->streams[i], span_str(w->id.name))) {
            view_append(list, view_text(s->streams[i].name));
        }
    }
    view_add(o, "streams", list);
    return SG_OK;
}

json_t *view_windows(struct view *v, uint64_t before)
{
    struct page page = {.after = before, .rows_max = view_limit(v)};
    struct window_streams streams = {.arena = ARENA_INIT};
    struct arena a = ARENA_INIT;
    struct window_row *rows;
    size_t count;
    json_t *list;
    enum sg_err err = state_windows_page(v->rows, &page, &a, &rows, &count);

    if (err != SG_OK) {
        (void)view_fail(v, err, "cannot read the cutoff windows from this node's replica" VIEW_CHECK_DAMAGE);
        arena_release(&a);
        return NULL;
    }
    list = json_array();
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        json_t *o = window_json(&rows[i]);
        err = add_streams(v, o, &rows[i], &streams);
        view_append(list, o);
    }
    arena_release(&streams.arena);
    arena_release(&a);
    if (err != SG_OK) {
        (void)view_fail(v, err,
                        "cannot read the shard's cutoff schedule from this node's replica" VIEW_CHECK_DAMAGE);
        json_decref(list);
        return NULL;
    }
    return view_page("windows", list, page.more ? page.next : 0, page.more);
}
