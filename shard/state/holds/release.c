/* RELEASE: holds end, by a person's word or because their time is over (hold.h). */
#include <inttypes.h>
#include <string.h>

#include "shard/state/families.h"
#include "shard/state/holds/apply_rollback.h"
#include "shard/state/holds/hold.h"
#include "shard/state/rows/life.h"
#include "shard/state/rows/file_money.h"

#define DAY_MS INT64_C(86400000)
#define LATEST_ZONE_MS \
    (DAY_MS / 3) /* Apply knows no time zones. A day has passed when it is over in California. */

static bool is_same_window(const struct window_id *a, const struct window_id *b)
{
    return a->day.n == b->day.n && strcmp(a->name, b->name) == 0;
}

/* What a RELEASE is about. */
struct release {
    const char *window;           /* "": all. */
    const struct window_id *only; /* Not by its name; NULL: by that. */
    uint64_t count;               /* That were let go. */
    struct hold_row *holds;       /* All that stand. */
    size_t holds_count;
    struct file_row *files; /* That have not ended. */
    size_t files_count;
    struct window_row *held; /* Closed windows that it lets go. */
    size_t held_count;
};

static bool is_named(const struct release *r, const struct window_row *w)
{
    if (r->only != NULL) {
        return w->hold && is_same_window(&w->id, r->only);
    }
    return w->hold && (r->window[0] == '\0' || strcmp(r->window, w->id.name) == 0);
}

static const char *name_of(const struct hold_row *h)
{
    return hold_has_met(h) ? h->closed.name : h->window;
}

static bool is_wanted(const struct release *r, const struct hold_row *h)
{
    return !h->is_shard && (r->window[0] == '\0' || strcmp(r->window, name_of(h)) == 0);
}

static enum sg_err tell_released(struct apply *a, const char *window)
{
    struct span reason = apply_text(a, a->command->release.reason, REASON_SIZE_MAX);
    return apply_event(a, EVENT_WINDOW_RELEASED, span_str(window),
                       EVENT_FIELDS(event_span("reason", reason),
                                    event_number("expired", a->command->release.expired),
                                    event_span("by", a->command->by)));
}

static enum sg_err release_window(struct apply *a, struct window_row *w, struct release *r)
{
    w->hold = false;
    r->count++;
    enum sg_err err = store_put_window(a->rows, w);
    return err == SG_OK ? tell_released(a, apply_window_text(a, &w->id)) : err;
}

/* A file that was sealed on hold, with its window, was never claimed: nothing of it
 * is at the bank. */
static enum sg_err release_file(struct apply *a, struct file_row *f)
{
    char day[DAY_TEXT_SIZE];
    struct day first = file_first_day(f);
    if (!day_is_none(first) && first.n < (a->command->time_ms - LATEST_ZONE_MS) / DAY_MS) {
        a->result.reason = span_str(arena_printf(a->arena,
                                                 "warning: file %" PRIu64
                                                 " has entries dated %s, which has passed. The bank will "
                                                 "settle them at its next opportunity, or reject them",
                                                 f->seal.file, day_text(first, day)));
    }
    f->reason = SPAN_NONE;
    file_move(f, FILE_SEALED);
    return store_put_file(a->rows, f);
}

static bool is_found(const struct release *r, const struct window_id *id)
{
    for (size_t i = 0; i < r->held_count; i++) {
        if (is_same_window(&r->held[i].id, id)) {
            return true;
        }
    }
    return false;
}

static enum sg_err find_window(struct apply *a, struct release *r, const struct window_id *id)
{
    struct window_row *w = &r->held[r->held_count];
    struct state_key key = key_window(id);
    if (is_found(r, id)) {
        return SG_OK;
    }
    enum sg_err err = store_must(a->rows, &key, store_get_window(a->rows, id, w));
    r->held_count += err == SG_OK && is_named(r, w);
    return err;
}

/* Windows with files that wait, and those whose files are still to be made. */
static enum sg_err find_closed(struct apply *a, struct release *r)
{
    struct window_row *open = NULL;
    size_t open_count = 0;
    enum sg_err err = state_files_open_work(a->rows, a->arena, &r->files, &r->files_count);
    err = err == SG_OK ? state_windows_open_work(a->rows, a->arena, &open, &open_count) : err;
    if (err != SG_OK) {
        return err;
    }
    r->held = arena_array(a->arena, r->files_count + open_count + 1, sizeof *r->held);
    for (size_t i = 0; err == SG_OK && i < r->files_count; i++) {
        err = find_window(a, r, &r->files[i].seal.window);
    }
    for (size_t i = 0; err == SG_OK && i < open_count; i++) {
        err = find_window(a, r, &open[i].id);
    }
    return err;
}

static enum sg_err release_closed(struct apply *a, struct release *r)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < r->files_count; i++) {
        if (file_is_held_with_window(&r->files[i]) && is_found(r, &r->files[i].seal.window)) {
            err = release_file(a, &r->files[i]);
        }
    }
    for (size_t i = 0; err == SG_OK && i < r->held_count; i++) {
        err = release_window(a, &r->held[i], r);
    }
    return err;
}

/* Those that are on hold by a person's word are so since that; the others since they were closed. */
static bool has_unseen(const struct apply *a, const struct release *r)
{
    bool found = false;
    for (size_t i = 0; i < r->holds_count; i++) {
        found = found || (is_wanted(r, &r->holds[i]) && hold_is_unseen(a, r->holds[i].index));
    }
    for (size_t i = 0; !found && i < r->held_count; i++) {
        bool is_persons = false;
        for (size_t k = 0; k < r->holds_count; k++) {
            is_persons = is_persons || is_same_window(&r->holds[k].closed, &r->held[i].id);
        }
        found = !is_persons && hold_is_unseen(a, r->held[i].index);
    }
    return found;
}

/* Holds that wait for a close are let go by the same words. Those that have met a window end with it, also
 * where it has nothing left that could go. */
static enum sg_err end_holds(struct apply *a, struct release *r)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < r->holds_count; i++) {
        const struct hold_row *h = &r->holds[i];
        struct window_row w = {.hold = true};
        if (h->is_shard) {
            continue;
        }
        if (hold_has_met(h)) {
            struct state_key key = key_window(&h->closed);
            err = store_must(a->rows, &key, store_get_window(a->rows, &h->closed, &w));
        }
        if (err == SG_OK && (is_wanted(r, h) || !w.hold)) {
            err = store_unmark(a->rows, key_number(TABLE_HOLDS, h->index));
        }
        if (err == SG_OK && is_wanted(r, h) && w.hold) {
            r->count++;
            err = tell_released(a, name_of(h)[0] == '\0' ? "the next" : name_of(h));
        }
    }
    return err;
}

static enum sg_err end_shard(struct apply *a, const struct hold_row *h)
{
    struct span reason = apply_text(a, a->command->release.reason, REASON_SIZE_MAX);
    const struct event_field fields[] = {event_span("reason", reason),
                                         event_number("expired", a->command->release.expired),
                                         event_span("by", a->command->by)};
    struct file_row f;
    enum sg_err err = store_unmark(a->rows, key_number(TABLE_HOLDS, h->index));
    if (err != SG_OK || h->file == 0) {
        return err != SG_OK ? err
                            : apply_event(a, EVENT_SHARD_RELEASED, span_str(hold_subject(a, h)), fields, 3);
    }
    err = store_get_file(a->rows, h->file, a->arena, &f);
    if (err == SG_NOTFOUND) { /* The name is for people alone, and no reason to stop a shard. */
        f.seal.name = span_str(arena_printf(a->arena, "file %" PRIu64, h->file));
    }
    return err == SG_OK || err == SG_NOTFOUND ? apply_event(a, EVENT_FILE_RELEASED, f.seal.name, fields, 3)
                                              : err;
}

/* No person holds this file for itself: say what does keep it, if anything. */
static enum sg_err refuse_file(struct apply *a, uint64_t number)
{
    struct file_row f;
    bool is_held = false;
    enum sg_err err = store_get_file(a->rows, number, a->arena, &f);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_NOTFOUND,
                            "there is no file %" PRIu64 ". List the files with 'shardgate files list ABA'",
                            number);
    }
    err = err == SG_OK ? state_file_is_held(a->rows, &f, &is_held) : err;
    if (err != SG_OK) {
        return err;
    }
    if (file_is_held_with_window(&f)) {
        return apply_refuse(
            a, SG_NOTFOUND,
            "the file is on hold with window %s. Release it with 'shardgate windows release ABA'",
            f.seal.window.name);
    }
    return apply_refuse(a, SG_NOTFOUND, "file %" PRIu64 " is not on hold%s", number,
                        is_held ? " individually. 'shardgate shards show ABA' lists the hold that covers it"
                                : "");
}

static enum sg_err release_shard(struct apply *a)
{
    struct hold_row *rows = NULL;
    size_t count = 0;
    struct hold_row *h = NULL;
    struct span stream = a->command->release.stream;
    uint64_t file = a->command->release.file;
    const struct hold_row wanted = {
        .file = file, .streams = &stream, .streams_count = stream.n > 0 && file == 0 ? 1 : 0};
    bool has_parts = false;
    struct rollback_row rollback;
    enum sg_err err = rollback_get(a->rows, &rollback);
    if (err == SG_OK && rollback.phase == ROLLBACK_FOUND && file == 0 && stream.n == 0) {
        return apply_rollback_release(a, &rollback);
    }
    err = err == SG_OK ? state_holds(a->rows, a->arena, &rows, &count) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        has_parts = has_parts || (rows[i].is_shard && rows[i].streams_count > 0);
        h = rows[i].is_shard && hold_has_same_way(&rows[i], &wanted) ? &rows[i] : h;
    }
    if (err != SG_OK) {
        return err;
    }
    if (h == NULL && file != 0) {
        return refuse_file(a, file);
    }
    if (h == NULL) {
        return stream.n == 0
                   ? apply_refuse(a, SG_NOTFOUND, "the shard is not on hold%s",
                                  has_parts ? " as a whole. Name the held stream with --stream" : "")
                   : apply_refuse(a, SG_NOTFOUND,
                                  "stream " SPAN_FMT " was not put on hold separately. If the whole shard is "
                                  "on hold, release it without --stream",
                                  SPAN_ARG(stream));
    }
    return hold_is_unseen(a, h->index) ? hold_refuse_unseen(a) : end_shard(a, h);
}

/* Of those that have met the same window, the one that lasts longest; NULL: there is no other. */
static const struct hold_row *other_of(const struct release *r, const struct hold_row *h)
{
    const struct hold_row *other = NULL;
    for (size_t i = 0; hold_has_met(h) && i < r->holds_count; i++) {
        const struct hold_row *o = &r->holds[i];
        bool is_other = o->index != h->index && is_same_window(&o->closed, &h->closed);
        other = is_other && (other == NULL || o->expires_ms > other->expires_ms) ? o : other;
    }
    return other;
}

/* By the time of its leader's command, and exactly this one: a person may have put another in its place. */
static enum sg_err release_expired(struct apply *a, struct release *r)
{
    size_t i = 0;
    while (i < r->holds_count && r->holds[i].index != a->command->release.expired) {
        i++;
    }
    if (i == r->holds_count || a->command->time_ms < r->holds[i].expires_ms) {
        return apply_refuse(a, SG_CONFLICT,
                            "the hold has not expired or no longer exists, so no uploads were resumed");
    }
    const struct hold_row *h = &r->holds[i];
    const struct hold_row *other = other_of(r, h);
    if (h->is_shard) {
        return end_shard(a, h);
    }
    enum sg_err err = store_unmark(a->rows, key_number(TABLE_HOLDS, h->index));
    if (err == SG_OK && other != NULL) {
        return hold_tell(a, other, apply_window_text(a, &other->closed));
    }
    r->only = &h->closed;
    err = err == SG_OK && hold_has_met(h) ? find_closed(a, r) : err;
    err = err == SG_OK ? release_closed(a, r) : err;
    if (err != SG_OK || r->count > 0) {
        return err;
    }
    return tell_released(a, h->window[0] == '\0' ? "the next" : h->window);
}

enum sg_err apply_release(struct apply *a)
{
    struct release r = {.window = a->command->release.window};
    if (a->command->release.payments) {
        return apply_holds_over(a);
    }
    if (a->command->release.expired == 0 && a->command->release.shard) {
        return release_shard(a);
    }
    enum sg_err err = state_holds(a->rows, a->arena, &r.holds, &r.holds_count);
    if (err == SG_OK && a->command->release.expired != 0) {
        return release_expired(a, &r);
    }
    err = err == SG_OK ? find_closed(a, &r) : err;
    if (err == SG_OK && has_unseen(a, &r)) {
        return hold_refuse_unseen(a);
    }
    err = err == SG_OK ? release_closed(a, &r) : err;
    err = err == SG_OK ? end_holds(a, &r) : err;
    if (err != SG_OK || r.count > 0) {
        return err;
    }
    return apply_refuse(a, SG_NOTFOUND, "no window%s%s is on hold", r.window[0] != 0 ? " " : "", r.window);
}
