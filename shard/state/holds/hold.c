#include "shard/state/holds/hold.h"

#include <inttypes.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/ach/calendar/deadline.h"
#include "shard/ach/rules/stream.h"
#include "shard/state/families.h"
#include "shard/state/files/push.h"
#include "shard/state/holds/rollback.h"
#include "shard/state/rows/attempts.h"

/* --- Rows ------------------------------------------------------------------------------- */

/* --- Holds of a shard with several streams ----------------------------------------- */

/* A hold of the shard may be about some streams alone: nothing goes their way to the bank. One that waits for a window
 * which never closes goes on waiting for its payments: with streams they are in whichever windows have those next, and
 * these may be several. */

static bool is_among(const struct hold_row *h, struct span stream)
{
    for (size_t i = 0; i < h->streams_count; i++) {
        if (span_eq(h->streams[i], stream)) {
            return true;
        }
    }
    return false;
}

/* Is the shard's hold h about this file? */
static bool hold_is_about(const struct hold_row *h, const struct file_row *f)
{
    if (h->file != 0) {
        return (h->file == f->seal.file || h->file == f->totals_of) && !FAULT_BUG("file-hold-overlooked");
    }
    return h->is_shard && (h->streams_count == 0 || is_among(h, f->seal.stream));
}

/* Whose payments it has waited for so far. */
static bool has_waited(const struct hold_row *h, const struct shard_settings *before,
                       const struct stream_settings *stream)
{
    return h->window[0] != '\0' ? stream_has_window(before, stream, span_str(h->window))
                                : h->streams_count == 0 || is_among(h, stream->name);
}

/* h waits for a window that never closes: it waits for those with its payments from now on, which go by the settings
 * `after` and went by `before`. What was of no stream, or of one that is gone, may be in any. */
static void hold_follow(struct apply *a, const struct settings *before, const struct settings *after,
                        struct hold_row *h)
{
    size_t count = after->shard.streams_count;
    size_t had = before->shard.streams_count;
    struct span *streams = arena_array(a->arena, count, sizeof *streams);
    size_t streams_count = 0;
    bool is_any = had == 0;
    for (size_t i = 0; i < had; i++) {
        const struct stream_settings *stream = &before->shard.streams[i];
        is_any = is_any ||
                 (has_waited(h, &before->shard, stream) && stream_find(&after->shard, stream->name) == NULL);
    }
    for (size_t i = 0; i < count; i++) {
        struct span name = after->shard.streams[i].name;
        const struct stream_settings *was = is_any ? NULL : stream_find(&before->shard, name);
        if (is_any || (was != NULL && has_waited(h, &before->shard, was))) {
            streams[streams_count++] = name;
        }
    }
    h->window[0] = '\0';
    h->streams = streams;
    h->streams_count = streams_count;
}

/* Does h, which waits for no window by name, wait for payments that this one has? Then h->streams are those that it still
 * waits for behind it; *is_over: none is left. */
static bool hold_meets(struct apply *a, const struct settings *s, const struct window_id *id,
                       struct hold_row *h, bool *is_over)
{
    struct span *left = arena_array(a->arena, h->streams_count, sizeof *left);
    size_t left_count = 0;
    for (size_t i = 0; i < h->streams_count; i++) {
        const struct stream_settings *stream = stream_find(&s->shard, h->streams[i]);
        if (!stream_has_window(&s->shard, stream, span_str(id->name))) {
            left[left_count++] = h->streams[i];
        }
    }
    bool is_met = left_count < h->streams_count || h->streams_count == 0;
    h->streams = left;
    h->streams_count = left_count;
    *is_over = left_count == 0;
    return is_met;
}

/* Would files of the one window have payments that the other one has as well? */
static bool hold_windows_meet(const struct settings *s, const char *a, const char *b)
{
    bool has_common = s->shard.streams_count == 0;
    for (size_t i = 0; i < s->shard.streams_count; i++) {
        const struct stream_settings *stream = &s->shard.streams[i];
        has_common = has_common || (stream_has_window(&s->shard, stream, span_str(a)) &&
                                    stream_has_window(&s->shard, stream, span_str(b)));
    }
    return has_common;
}

/* --- Hold rows --------------------------------------------------------------------- */

static enum sg_err put(struct apply *a, const struct hold_row *row)
{
    struct state_key key = key_number(TABLE_HOLDS, row->index);
    struct bytes value = BYTES_NONE;
    hold_row_encode(row, &value);
    enum sg_err err = rows_put(a->rows, key_span(&key), span_bytes(&value));
    bytes_release(&value);
    return err;
}

enum sg_err state_holds(struct rows *r, struct arena *a, struct hold_row **out, size_t *count)
{
    struct store_walk walk;
    struct span value;
    uint64_t index = 0;
    enum sg_err err;
    *out = arena_array(a, HOLDS_MAX, sizeof **out);
    *count = 0;
    store_walk(&walk, r, TABLE_HOLDS, 0);
    while ((err = store_walk_next(&walk, &index, &value)) == SG_OK && *count < HOLDS_MAX) {
        struct state_key key = key_number(TABLE_HOLDS, index);
        struct hold_row *row = &(*out)[(*count)++];
        err = store_decoded(r, &key, "the stored record of a hold",
                            hold_row_decode(arena_dup(a, value), a, row));
        if (err != SG_OK) {
            break;
        }
    }
    store_walk_release(&walk);
    return err == SG_NOTFOUND ? SG_OK : err;
}

bool hold_has_same_way(const struct hold_row *a, const struct hold_row *b)
{
    return a->file == b->file && a->streams_count == b->streams_count &&
           (a->streams_count == 0 || span_eq(a->streams[0], b->streams[0]));
}

bool hold_has_met(const struct hold_row *h)
{
    return h->closed.name[0] != '\0';
}

/* Before there are any: none of anything. */
static enum sg_err settings_now(struct apply *a, struct settings *out)
{
    enum sg_err err = state_settings(a->rows, a->command->level, a->arena, out);
    if (err == SG_NOTFOUND) {
        *out = (struct settings){.version = 0};
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* --- What it keeps ------------------------------------------------------------------------- */

/* One that was missed is held by the shard's settings, and so until a person lets it go: the hold that it
 * meets has no time of its own any more. One that waits on for what others have of its payments leaves a hold of
 * this window behind, which ends with its own time. */
enum sg_err hold_close(struct apply *a, struct window_row *w)
{
    struct hold_row *rows;
    struct hold_row left = {.expires_ms = 0};
    struct settings s;
    size_t count;
    bool is_missed = w->hold;
    enum sg_err err = state_holds(a->rows, a->arena, &rows, &count);
    err = err == SG_OK ? settings_now(a, &s) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        struct hold_row *h = &rows[i];
        bool is_over = true;
        bool is_its = !h->is_shard && !hold_has_met(h) &&
                      (h->window[0] == '\0' ? hold_meets(a, &s, &w->id, h, &is_over)
                                            : strcmp(h->window, w->id.name) == 0);
        if (is_its && is_missed && is_over) {
            err = store_unmark(a->rows, key_number(TABLE_HOLDS, h->index));
        } else if (is_its) {
            if (is_over) {
                h->closed = w->id;
            } else if (!is_missed && h->expires_ms > left.expires_ms) {
                left = *h;
            }
            w->hold = true;
            err = put(a, h);
        }
    }
    if (err == SG_OK && left.expires_ms != 0 && count < HOLDS_MAX) {
        left.index = a->index;
        left.closed = w->id;
        left.streams_count = 0;
        err = put(a, &left);
    }
    return err;
}

enum sg_err hold_settings(struct apply *a, const struct settings *s)
{
    struct hold_row *rows;
    struct settings before;
    size_t count;
    enum sg_err err = state_holds(a->rows, a->arena, &rows, &count);
    err = err == SG_OK ? settings_now(a, &before) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        bool stays = rows[i].is_shard || hold_has_met(&rows[i]) ||
                     (rows[i].window[0] == '\0' && rows[i].streams_count == 0);
        for (size_t k = 0; !stays && k < s->shard.windows_count; k++) {
            stays = span_is(s->shard.windows[k].name, rows[i].window);
        }
        if (!stays) {
            hold_follow(a, &before, s, &rows[i]);
            err = put(a, &rows[i]);
        }
    }
    return err;
}

/* Its payments go with whichever window closes next, and so does the hold. */
enum sg_err hold_missed(struct apply *a, const struct window_id *id)
{
    struct hold_row *rows;
    struct settings s;
    size_t count;
    enum sg_err err = state_holds(a->rows, a->arena, &rows, &count);
    err = err == SG_OK ? settings_now(a, &s) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (!rows[i].is_shard && !hold_has_met(&rows[i]) && strcmp(rows[i].window, id->name) == 0) {
            hold_follow(a, &s, &s, &rows[i]);
            err = put(a, &rows[i]);
        }
    }
    return err;
}

enum sg_err hold_refuse_close(struct apply *a, const struct window_id *id, bool *refused)
{
    struct hold_row *rows;
    size_t count;
    const char *other = NULL;
    bool is_held = false;
    struct settings s;
    enum sg_err err = state_holds(a->rows, a->arena, &rows, &count);
    err = err == SG_OK ? settings_now(a, &s) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (!rows[i].is_shard && !hold_has_met(&rows[i])) {
            bool is_its = rows[i].window[0] == '\0' || strcmp(rows[i].window, id->name) == 0;
            is_held = is_held || is_its;
            other = is_its || !hold_windows_meet(&s, rows[i].window, id->name) ? other : rows[i].window;
        }
    }
    *refused = err == SG_OK && other != NULL && !is_held;
    return !*refused ? err
                     : apply_refuse(
                           a, SG_CONFLICT,
                           "window %s is on hold, and a manual cutoff now would send its payments anyway. To "
                           "keep its files on hold, add --window %s. To send them, release the window first",
                           other, other);
}

/* The bank has the payments, and waits for their totals alone. */
static enum sg_err is_awaited(struct rows *r, const struct file_row *f, bool *awaited)
{
    struct arena a = ARENA_INIT;
    struct file_row payments = {.state = FILE_SEALED};
    struct state_key key = key_number(TABLE_FILES, f->totals_of);
    enum sg_err err =
        f->totals_of == 0 ? SG_OK : store_must(r, &key, store_get_file(r, f->totals_of, &a, &payments));
    *awaited = err == SG_OK && payments.state == FILE_UPLOADED;
    arena_release(&a);
    return err;
}

/* Would a hold keep it from the bank? hold.h says why that ends with its token. */
static enum sg_err can_wait(struct rows *r, const struct file_row *f, bool *can)
{
    struct attempt_row attempt = {.pushed = false};
    bool has_begun = f->state == FILE_STAGED;
    bool is_last = false;
    *can = false;
    if ((f->state != FILE_SEALED && f->state != FILE_CLAIMED && !has_begun) || f->cancel_wanted) {
        return SG_OK;
    }
    enum sg_err err = is_awaited(r, f, &is_last);
    if (err == SG_OK && !is_last && has_begun) {
        struct state_key key = key_attempt(f->seal.file, f->staged_attempt);
        err = store_must(r, &key, attempt_get(r, f->seal.file, f->staged_attempt, &attempt));
    }
    *can = err == SG_OK && !is_last && (!has_begun || (push_is_once(&attempt) && !attempt.pushed));
    return err;
}

enum sg_err state_file_is_held(struct rows *r, const struct file_row *f, bool *held)
{
    struct arena a = ARENA_INIT;
    struct hold_row *holds;
    size_t count = 0;
    bool stands = false;
    *held = false;
    enum sg_err err = rollback_is_pending(r, &stands);
    err = err == SG_OK ? state_holds(r, &a, &holds, &count) : err;
    for (size_t i = 0; err == SG_OK && i < count && !FAULT_BUG("hold-overlooked"); i++) {
        stands = stands || hold_is_about(&holds[i], f);
    }
    arena_release(&a);
    return err == SG_OK && stands ? can_wait(r, f, held) : err;
}

enum sg_err hold_file_ended(struct apply *a, const struct file_row *f)
{
    struct hold_row *rows;
    size_t count;
    enum sg_err err = state_holds(a->rows, a->arena, &rows, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (rows[i].file == f->seal.file) {
            err = store_unmark(a->rows, key_number(TABLE_HOLDS, rows[i].index));
        }
    }
    return err;
}

enum sg_err hold_refuse(struct apply *a, const struct file_row *f, const char *what, bool *held)
{
    enum sg_err err = state_file_is_held(a->rows, f, held);
    return err == SG_OK && *held
               ? apply_refuse(a, SG_CONFLICT, "cannot %s: an operator has paused the file or its shard", what)
               : err;
}

bool hold_is_unseen(const struct apply *a, uint64_t index)
{
    return a->command->proposal != 0 && index > a->command->proposal;
}

enum sg_err hold_refuse_unseen(struct apply *a)
{
    return apply_refuse(a, SG_REFUSED,
                        "a new hold was placed after the release was proposed, so the proposal no longer "
                        "applies. Reject it, and propose the release again");
}

/* --- Holding ---------------------------------------------------------------------------------- */

/* Are there such a window and such a stream, if they are named? */
static enum sg_err judge_names(struct apply *a, const char *name, struct span stream, bool *good)
{
    struct settings s;
    enum sg_err err = state_settings(a->rows, a->command->level, a->arena, &s);
    *good = name[0] == '\0' && (stream.n == 0 || (err == SG_OK && stream_find(&s.shard, stream) != NULL));
    for (size_t i = 0; err == SG_OK && i < s.shard.windows_count; i++) {
        *good = *good || span_is(s.shard.windows[i].name, name);
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* A hold that could not keep the file would tell its person a lie. If not good, the command is refused. */
static enum sg_err judge_file(struct apply *a, uint64_t number, struct file_row *f, bool *good)
{
    *good = false;
    enum sg_err err = store_get_file(a->rows, number, a->arena, f);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? apply_refuse(a, SG_NOTFOUND,
                                                 "there is no file %" PRIu64
                                                 ". List the files with 'shardgate files list ABA'",
                                                 number)
                                  : err;
    }
    if (f->totals_of != 0) {
        return apply_refuse(a, SG_INVALID,
                            "this is the totals file of file %" PRIu64
                            ", and is not uploaded before that file. Hold that file instead",
                            f->totals_of);
    }
    if (f->stays) {
        return apply_refuse(
            a, SG_CONFLICT,
            "the file's stream is configured with 'upload: never', so there is no upload to pause");
    }
    err = can_wait(a->rows, f, good);
    *good = *good || file_is_held_with_window(f);
    if (err != SG_OK || *good) {
        return err;
    }
    if (f->state == FILE_STAGED && !f->cancel_wanted) {
        return apply_refuse(a, SG_CONFLICT,
                            "too late: the file is staged at the bank, and may be delivered at any moment. "
                            "To try to withdraw it, use 'shardgate files cancel FILE'");
    }
    return apply_refuse(a, SG_CONFLICT, "too late: the file is %s",
                        f->cancel_wanted        ? "being canceled"
                        : f->state == FILE_HOLD ? "on hold, and the bank may have it"
                                                : file_state_name(f->state));
}

/* One for the same that stands already makes room, and with it go its reason and its time. Unless that is longer: to
 * end it sooner is a release, and may need a second person. */
static enum sg_err make_room(struct apply *a, const struct hold_row *h, bool *has_room)
{
    char until[DEADLINE_TEXT_SIZE];
    struct hold_row *rows;
    size_t count;
    size_t same = 0;
    size_t of_files = 0;
    enum sg_err err = state_holds(a->rows, a->arena, &rows, &count);
    *has_room = false;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        of_files += rows[i].file != 0 ? 1 : 0;
        if (rows[i].is_shard != h->is_shard || hold_has_met(&rows[i]) ||
            strcmp(rows[i].window, h->window) != 0 || !hold_has_same_way(&rows[i], h)) {
            continue;
        }
        if (rows[i].expires_ms > h->expires_ms) {
            return apply_refuse(a, SG_CONFLICT, "a longer hold already exists, until %s. Release it first",
                                deadline_text(NULL, rows[i].expires_ms, a->command->time_ms, until));
        }
        rows[same++] = rows[i];
    }
    if (err == SG_OK && same == 0 && h->file != 0 && of_files >= FILE_HOLDS_MAX) {
        return apply_refuse(a, SG_BUSY,
                            "%d files are already held. Release some, or hold the whole shard with "
                            "'shardgate shards hold ABA --reason TEXT'",
                            FILE_HOLDS_MAX);
    }
    if (err == SG_OK && same == 0 && count >= HOLDS_MAX) {
        return apply_refuse(
            a, SG_BUSY, "%d holds already exist, which is the limit for paused uploads. Release some first",
            HOLDS_MAX);
    }
    for (size_t i = 0; err == SG_OK && i < same; i++) {
        err = store_unmark(a->rows, key_number(TABLE_HOLDS, rows[i].index));
    }
    *has_room = err == SG_OK;
    return err;
}

const char *hold_subject(struct apply *a, const struct hold_row *h)
{
    char aba[ABA_TEXT_SIZE];
    (void)aba_text((struct aba){(uint32_t)a->rows->group}, aba);
    return h->streams_count == 0
               ? arena_printf(a->arena, "%s", aba)
               : arena_printf(a->arena, "%s stream " SPAN_FMT, aba, SPAN_ARG(h->streams[0]));
}

enum sg_err hold_tell(struct apply *a, const struct hold_row *h, const char *subject)
{
    char until[TIME_TEXT_SIZE];
    const struct event_field fields[] = {event_text("until", time_text(h->expires_ms, until)),
                                         event_span("reason", h->reason), event_span("by", h->by)};
    return h->file != 0  ? apply_event(a, EVENT_FILE_HELD, span_str(subject), fields, 3)
           : h->is_shard ? apply_event(a, EVENT_SHARD_HELD, span_str(subject), fields, 3)
                         : apply_event(a, EVENT_WINDOW_HELD, span_str(subject), fields, 3);
}

enum sg_err apply_suspend(struct apply *a)
{
    const struct command *c = a->command;
    bool good = false;
    struct file_row f = {.state = FILE_SEALED};
    struct hold_row h = {.file = c->suspend.shard ? c->suspend.file : 0,
                         .index = a->index,
                         .is_shard = c->suspend.shard,
                         .closed.day = DAY_NONE,
                         .by = apply_text(a, c->by, CALLER_SIZE - 1),
                         .reason = apply_text(a, c->suspend.reason, REASON_SIZE_MAX),
                         .made_ms = c->time_ms,
                         .expires_ms = c->time_ms + c->suspend.for_ms};
    struct span stream = h.is_shard && h.file == 0 ? c->suspend.stream : SPAN_NONE;
    if (!h.is_shard) { /* A shard's is of no window, whatever was asked for beside it. */
        memcpy(h.window, c->suspend.window, sizeof h.window);
    }
    h.streams = &stream;
    h.streams_count = stream.n > 0 ? 1 : 0;
    if (h.reason.n == 0) {
        return apply_refuse(a, SG_INVALID,
                            "a hold needs a reason (--reason), which 'shardgate status' shows for as long as "
                            "uploads are paused");
    }
    enum sg_err err = judge_names(a, h.window, stream, &good);
    if (err == SG_OK && !good) {
        return h.is_shard
                   ? apply_refuse(a, SG_NOTFOUND,
                                  "the shard has no stream " SPAN_FMT
                                  ". 'shardgate config export' lists its streams",
                                  SPAN_ARG(stream))
                   : apply_refuse(a, SG_NOTFOUND,
                                  "the shard has no window %s. Name one of its windows, or omit --window to "
                                  "hold the next one",
                                  h.window);
    }
    err = err == SG_OK && h.file != 0 ? judge_file(a, h.file, &f, &good) : err;
    err = err == SG_OK && good ? make_room(a, &h, &good) : err;
    if (err != SG_OK || !good) {
        return err;
    }
    err = put(a, &h);
    if (err != SG_OK) {
        return err;
    }
    if (h.file != 0) {
        return hold_tell(a, &h, arena_cstr(a->arena, f.seal.name));
    }
    return hold_tell(a, &h, h.is_shard ? hold_subject(a, &h) : h.window[0] == '\0' ? "the next" : h.window);
}
