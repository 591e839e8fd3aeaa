/* What has yet to reach the bank: the next cutoff, and each file with the reason that it waits. */
#include <inttypes.h>

#include "shard/ach/calendar/window.h"
#include "shard/state/rows/event.h"
#include "shard/state/rows/reason_show.h"
#include "supervisor/verbs/views/view_inspect.h"
#include "supervisor/verbs/views/view_parts.h"

#define WAITING_SHOWN 20
#define ALERT_EVENTS_SEARCHED 200

bool view_next_cutoff(struct view *v, const struct view_args *a, json_t *shard)
{
    struct arena arena = ARENA_INIT;
    struct settings s;
    struct counters_row c;
    struct window_id id = a->live != NULL ? a->live->next_window : (struct window_id){.day = DAY_NONE};
    int64_t close_ms = a->live != NULL ? a->live->next_close_ms : 0;
    enum sg_err err = state_settings(v->rows, 0, &arena, &s);

    err = err == SG_OK ? state_counters(v->rows, &c) : err;
    const struct zone *zone = err == SG_OK && v->zone != NULL ? v->zone(v->zone_impl, s.shard.zone) : NULL;
    if (zone != NULL && id.name[0] == '\0') {
        err = view_next_window(v->rows, &s, zone, a->live != NULL ? v->now_ms : a->replica.clock_ms, &id,
                               &close_ms);
    }
    bool has_next = err == SG_OK && id.name[0] != '\0';
    view_add(shard, "zone", zone == NULL ? json_null() : view_text(s.shard.zone));
    view_add(shard, "next_cutoff",
             !has_next ? json_null()
                       : json_pack("{s:o,s:o,s:o}", "name", view_text(span_str(id.name)), "closes_at",
                                   view_time(close_ms), "pending",
                                   view_money((struct money){c.pending_count - c.held.count,
                                                             {c.pending_debit.n - c.held.debit.n},
                                                             {c.pending_credit.n - c.held.credit.n}})));
    arena_release(&arena);
    return err == SG_OK || err == SG_NOTFOUND ||
           view_fail(v, err,
                     "cannot read the shard's next cutoff from this node's replica" VIEW_CHECK_DAMAGE);
}

enum sg_err view_next_window(struct rows *rows, const struct settings *s, const struct zone *zone,
                             int64_t now_ms, struct window_id *id, int64_t *close_ms)
{
    struct window_time next = {.close_ms = now_ms};

    while (window_next(s, zone, next.close_ms, &next) == SG_OK) {
        struct window_id one = {.day = next.day};
        struct window_row row;
        (void)span_cstr(s->shard.windows[next.window].name, one.name, sizeof one.name);
        enum sg_err err = state_window(rows, &one, &row);
        if (err == SG_NOTFOUND) {
            *id = one;
            *close_ms = next.close_ms;
        }
        if (err != SG_OK) {
            return err == SG_NOTFOUND ? SG_OK : err;
        }
        next.close_ms++;
    }
    return SG_NOTFOUND;
}

/* --- Why a file waits ---------------------------------------------------------------------- */

json_t *view_upload_obstacle(const struct view *v, const struct shard_status *live, uint64_t file,
                             struct span stream)
{
    json_t *waits = view_waits(v, live);
    const struct shard_upload_status *cause = NULL;

    for (size_t i = 0; live != NULL && i < live->uploads_count; i++) {
        const struct shard_upload_status *u = &live->uploads[i];
        /* A failing probe or an earlier file holds up the files behind it. */
        bool is_ahead = u->file < file && (u->stream[0] == '\0' || span_is(stream, u->stream));
        if (u->tries > 0 && (u->file == file || (cause == NULL && is_ahead))) {
            cause = u;
        }
    }
    if (!json_is_null(waits) || cause == NULL) {
        return waits;
    }
    struct bytes text = BYTES_NONE;
    if (cause->file == 0) {
        bytes_printf(&text, "the endpoint probe is failing: %s", cause->last_error);
    } else {
        bytes_printf(&text, "the upload of file %" PRIu64 " is failing at step %s: %s", cause->file,
                     cause->step, cause->last_error);
    }
    waits = view_text(span_bytes(&text));
    bytes_release(&text);
    return waits;
}

static void say_progress(const struct view *v, const struct shard_status *live, const struct file_row *f,
                         struct bytes *out)
{
    json_t *obstacle = view_upload_obstacle(v, live, f->seal.file, f->seal.stream);

    bytes_printf(out, "%s", json_is_string(obstacle) ? json_string_value(obstacle) : "");
    json_decref(obstacle);
    for (size_t i = 0; out->n == 0 && i < live->uploads_count; i++) {
        const struct shard_upload_status *u = &live->uploads[i];
        if (u->file == f->seal.file) {
            bytes_printf(out, "uploading (step %s, %" PRIu64 " of %" PRIu64 " bytes sent)%s%s", u->step,
                         u->sent_bytes, u->size_bytes, u->last_error[0] != '\0' ? ". Last error: " : "",
                         u->last_error);
        }
    }
    bytes_printf(out, "%s", out->n == 0 ? "queued for upload" : "");
}

/* The leader's retries are in its memory, but it records an alert when an upload or a probe keeps failing. */
static enum sg_err say_recorded(const struct view *v, const struct file_row *f, struct arena *a,
                                struct bytes *out)
{
    struct counters_row c;
    struct event_row *events = NULL;
    size_t count = 0;
    enum sg_err err = state_counters(v->rows, &c);

    if (err == SG_OK) {
        uint64_t after = c.next_event > ALERT_EVENTS_SEARCHED ? c.next_event - ALERT_EVENTS_SEARCHED : 0;
        err = state_events(v->rows, after, ALERT_EVENTS_SEARCHED, a, &events, &count);
    }
    bytes_printf(out, "not uploaded yet; only the running leader knows how far the upload is");
    for (size_t i = count; err == SG_OK && i > 0; i--) {
        const struct event_row *e = &events[i - 1];
        if (span_is(e->kind, event_kind(EVENT_FILE_UPLOADED)) && e->index < f->seal_index) {
            break; /* The endpoint worked after any older alert. */
        }
        if (span_is(e->kind, event_kind(EVENT_ALERT)) &&
            (e->subject.n == 0 || span_eq(e->subject, f->seal.name))) {
            bytes_printf(out, ". Last alert on %s: ", e->subject.n == 0 ? "the shard" : "the file");
            event_show(e, view_zone(v), out);
            break;
        }
    }
    return err;
}

static enum sg_err say_why(const struct view *v, const struct shard_status *live, const struct file_row *f,
                           struct arena *a, struct bytes *out)
{
    char aba[ABA_TEXT_SIZE];
    struct file_row partner = {.state = FILE_UPLOADED};
    bool is_held = false;
    enum sg_err err = state_file_is_held(v->rows, f, &is_held);

    err = err == SG_OK && f->waits_for != 0 ? state_file(v->rows, f->waits_for, a, &partner) : err;
    if (err != SG_OK) {
        return err;
    }
    (void)aba_text(v->routing_number, aba);
    if (f->taken_ms != 0 && f->state == FILE_SEALED) {
        bytes_printf(out,
                     "taken for delivery by hand, and will not be uploaded. Once the bank has it, run "
                     "'shardgate files resolve %" PRIu64 " --shard %s --as uploaded --reason TEXT'",
                     f->seal.file, aba);
    } else if (file_is_held_with_window(f)) {
        bytes_printf(out, "%s. To send it, run 'shardgate windows release %s --window %s'",
                     reason_shown(f->reason, a), aba, f->seal.window.name);
    } else if (f->state == FILE_HOLD) {
        bytes_printf(out, "on hold: %s. Run 'shardgate files show %" PRIu64 " --shard %s'",
                     reason_shown(f->reason, a), f->seal.file, aba);
    } else if (is_held) {
        bytes_printf(out, "an operator paused its upload, which waits until the hold is released or expires");
    } else if (partner.state != FILE_UPLOADED && f->state == FILE_SEALED) {
        bytes_printf(out, "file %" PRIu64 " must reach the bank first", f->waits_for);
    } else if (live != NULL && live->group.is_leader) {
        say_progress(v, live, f, out);
    } else if (live != NULL && live->group.leader == 0) {
        bytes_printf(out, "the shard has no leader to upload it. Run 'shardgate nodes list'");
    } else {
        return say_recorded(v, f, a, out);
    }
    return SG_OK;
}

static json_t *waiting_json(const struct window_row *w, const struct file_row *f, struct span why)
{
    json_t *o = f == NULL ? json_pack("{s:n,s:s}", "file", "state", "closed")
                          : json_pack("{s:o,s:s,s:o,s:I,s:I}", "file", view_number(f->seal.file), "state",
                                      file_state_text(f), "entries", view_number(f->seal.totals.entries),
                                      "debit_cents", (json_int_t)f->seal.totals.debit.n, "credit_cents",
                                      (json_int_t)f->seal.totals.credit.n);
    view_add(o, "window", view_window_name(&w->id));
    view_add(o, "upload_by", view_time(w->upload_by_ms));
    view_add(o, "why", view_text(why));
    return o;
}

static enum sg_err add_files(const struct view *v, const struct shard_status *live, struct arena *a,
                             json_t *list, size_t *total)
{
    struct file_row *files = NULL;
    size_t count = 0;
    enum sg_err err = state_files_open_work(v->rows, a, &files, &count);

    for (size_t i = 0; err == SG_OK && i < count; i++) {
        const struct file_row *f = &files[i];
        if (f->state == FILE_UPLOADED || f->state == FILE_ABANDONED || ++*total > WAITING_SHOWN) {
            continue;
        }
        struct window_row w;
        struct bytes why = BYTES_NONE;
        err = state_window(v->rows, &f->seal.window, &w);
        err = err == SG_OK ? say_why(v, live, f, a, &why) : err;
        if (err == SG_OK) {
            view_append(list, waiting_json(&w, f, span_bytes(&why)));
        }
        bytes_release(&why);
    }
    return err;
}

bool view_waiting(struct view *v, const struct view_args *a, json_t *shard)
{
    struct arena arena = ARENA_INIT;
    struct window_row *windows = NULL;
    size_t count = 0;
    size_t total = 0;
    char aba[ABA_TEXT_SIZE];
    json_t *list = json_array();
    enum sg_err err = add_files(v, a->live, &arena, list, &total);
    const char *why = a->live != NULL && a->live->parked_count > 0
                          ? "the files of a closed window cannot be built"
                          : "the window is closed, and its files are not all built yet";

    err = err == SG_OK ? state_windows_open_work(v->rows, &arena, &windows, &count) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (++total <= WAITING_SHOWN) {
            const char *text =
                arena_printf(&arena, "%s. See 'shardgate events %s'", why, aba_text(v->routing_number, aba));
            view_append(list, waiting_json(&windows[i], NULL, span_str(text)));
        }
    }
    view_add(shard, "waiting", list);
    view_add(shard, "waiting_count", view_number(total));
    arena_release(&arena);
    return err == SG_OK ||
           view_fail(v, err,
                     "cannot read the shard's waiting files from this node's replica" VIEW_CHECK_DAMAGE);
}
