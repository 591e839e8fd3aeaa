/* The way of one transfer from acceptance to the bank.
 *
 * What happened stands in the shard's events: its window's closing, and all that was done with its file,
 * each with its log index, time and sentence. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/state/rows/event.h"
#include "supervisor/verbs/views/view_parts.h"

static void step(json_t *steps, const char *what, int64_t time_ms, uint64_t index, struct span text)
{
    view_append(steps, json_pack("{s:s,s:o,s:o,s:o}", "what", what, "time", view_time(time_ms), "index",
                                 index == 0 ? json_null() : view_number(index), "text", view_text(text)));
}

/* "file.sealed" is a step "sealed". */
static void step_event(const struct view *v, json_t *steps, const struct event_row *e)
{
    struct bytes text = BYTES_NONE;
    char kind[NAME_SIZE_MAX + 1];
    const char *dot = strchr(span_cstr(e->kind, kind, sizeof kind), '.');
    event_show(e, view_zone(v), &text);
    step(steps, dot == NULL ? kind : dot + 1, e->time_ms, e->index, span_bytes(&text));
    bytes_release(&text);
}

static bool has_step(const json_t *steps, const char *what)
{
    size_t i;
    json_t *one;
    json_array_foreach(steps, i, one)
    {
        if (strcmp(json_string_value(json_object_get(one, "what")), what) == 0) {
            return true;
        }
    }
    return false;
}

/* Events about subject from this log index on, behind the cursor *seen. *more: a busy shard has so many
 * that not all were looked at. */
static enum sg_err add_events(struct view *v, json_t *steps, struct span subject, uint64_t index,
                              uint64_t *seen, bool *more)
{
    struct page page = {.rows_max = LIST_ROWS_DEFAULT};
    struct arena a = ARENA_INIT;
    struct event_row *events = NULL;
    size_t count = 0;
    enum sg_err err = state_events_before(v->rows, index, &page.after);
    page.after = page.after < *seen ? *seen : page.after;
    if (err == SG_OK) {
        err = state_events_about(v->rows, &page, subject, &a, &events, &count);
    }
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        step_event(v, steps, &events[i]);
    }
    *seen = page.next;
    *more = page.more;
    arena_release(&a);
    return err;
}

/* From its sealing on, and, when a busy shard has too much in between, from its last attempt on. */
static enum sg_err add_file(struct view *v, json_t *steps, const struct file_row *f)
{
    uint64_t seen = 0;
    bool more = false;
    size_t first = json_array_size(steps);
    enum sg_err err = add_events(v, steps, f->seal.name, f->seal_index, &seen, &more);
    if (err == SG_OK && more) {
        err = add_events(v, steps, f->seal.name, f->attempt, &seen, &more);
    }
    if (err == SG_OK && f->state == FILE_UPLOADED && !has_step(steps, "uploaded") &&
        !has_step(steps, "resolved")) {
        step(steps, "uploaded", f->uploaded_ms, 0, span_str(file_evidence_plain(f)));
    }
    /* The texts of a file's events have its totals, which include the payments of others. */
    for (size_t i = first; v->submitter.n > 0 && i < json_array_size(steps); i++) {
        view_add(json_array_get(steps, i), "text", json_string(""));
    }
    return err;
}

static enum sg_err add_window(struct view *v, json_t *steps, const struct file_row *f)
{
    struct window_row w;
    char text[160];
    enum sg_err err = state_window(v->rows, &f->seal.window, &w);
    if (err == SG_OK) {
        (void)snprintf(text, sizeof text, "window %s%s%s", w.id.name, w.manual ? ", closed manually" : "",
                       w.late ? ", late" : "");
        step(steps, "closed", w.closed_ms, w.index, span_str(text));
    }
    return err;
}

/* Where it stands in the file: as its bytes say, which are what the bank has. */
static void add_place(struct view *v, json_t *o, const struct transfer_row *row, const struct file_row *f)
{
    struct arena a = ARENA_INIT;
    uint64_t trace = 0;
    const struct batch_start *batch = view_batch_of(view_batch_starts(v, f, &a), row->trace, &trace);
    view_add(o, "file_name", view_text(f->seal.name));
    view_add(o, "file_state", json_string(file_state_text(f)));
    view_add(o, "window", view_window_name(&f->seal.window));
    view_add(o, "batch", batch == NULL ? json_null() : json_integer(batch->number));
    view_add(o, "trace_number", batch == NULL ? json_null() : view_trace_number(trace));
    view_add(o, "attempts", json_integer(f->attempts_count));
    view_add(o, "uploaded_at", view_time(f->uploaded_ms));
    arena_release(&a);
}

/* In a file, or in one that is being sealed in steps. */
static enum sg_err trace_sealed(struct view *v, json_t *o, json_t *steps, const struct transfer_row *row)
{
    struct arena a = ARENA_INIT;
    struct file_row f;
    struct draft_row draft;
    int64_t removed_ms = 0;
    enum sg_err err = state_file(v->rows, row->file, &a, &f);
    if (err == SG_NOTFOUND && state_draft(v->rows, &a, &draft) == SG_OK && draft.seal.file == row->file) {
        step(steps, "sealing", draft.time_ms, draft.index, span_str("its file is being built"));
        err = SG_OK;
    } else if (err == SG_NOTFOUND && state_file_removed(v->rows, row->file, &removed_ms) == SG_OK) {
        step(steps, "removed", removed_ms, 0, span_str("its file passed the retention period"));
        err = SG_OK;
    } else if (err == SG_OK) {
        add_place(v, o, row, &f);
        err = add_window(v, steps, &f);
        err = err == SG_OK ? add_file(v, steps, &f) : err;
    }
    arena_release(&a);
    return err;
}

/* Held and let go, once or more often; where a busy shard has too much in between, only of late. */
static enum sg_err add_holds(struct view *v, json_t *steps, const struct transfer_row *row, struct span id,
                             uint64_t *seen)
{
    const uint64_t from[] = {row->index, row->held_index, row->released_index};
    bool more = row->held_index != 0;
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && more && i < sizeof from / sizeof from[0] && from[i] != 0; i++) {
        err = add_events(v, steps, id, from[i], seen, &more);
    }
    return err;
}

/* The files that it was in before: the bank had rejected them. */
static enum sg_err add_formers(struct view *v, json_t *steps, const struct transfer_row *row)
{
    struct arena a = ARENA_INIT;
    struct former_row *formers = NULL;
    size_t count = 0;
    enum sg_err err =
        row->requeued_index == 0 ? SG_OK : state_formers(v->rows, row->seq, &a, &formers, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        struct file_row f;
        char text[FILE_NAME_SIZE_MAX + 160];
        char name[FILE_NAME_SIZE_MAX + 1];
        err = state_file(v->rows, formers[i].file, &a, &f);
        if (err == SG_OK) {
            (void)snprintf(text, sizeof text, "file %" PRIu64 ", window %s", f.seal.file, f.seal.window.name);
            step(steps, "sealed", f.sealed_ms, f.seal_index, span_str(text));
            (void)snprintf(text, sizeof text,
                           "the bank rejected file %" PRIu64
                           " (%s), in which the trace number ended in %07" PRIu32
                           ". The payment goes into the next file",
                           f.seal.file, span_cstr(f.seal.name, name, sizeof name), formers[i].trace);
            step(steps, "requeued", formers[i].time_ms, formers[i].index, span_str(text));
        }
        err = err == SG_NOTFOUND ? SG_OK : err; /* That file has stood for its retention. */
    }
    arena_release(&a);
    return err;
}

/* What the bank said of it later. */
static enum sg_err add_answers(struct view *v, json_t *steps, const struct transfer_row *row, struct span id,
                               uint64_t *seen)
{
    struct arena a = ARENA_INIT;
    struct item_row change = {.index = 0};
    bool more = false;
    enum sg_err err = row->changed == 0 ? SG_NOTFOUND : state_item(v->rows, row->changed, &a, &change);
    err = err == SG_NOTFOUND ? SG_OK : err;
    uint64_t from = row->returned_index;
    from = change.index != 0 && (from == 0 || change.index < from) ? change.index : from;
    if (err == SG_OK && from != 0) {
        err = add_events(v, steps, id, from, seen, &more);
    }
    if (err == SG_OK && more && row->returned_index > from) {
        err = add_events(v, steps, id, row->returned_index, seen, &more);
    }
    arena_release(&a);
    return err;
}

json_t *view_trace(struct view *v, struct span id)
{
    struct arena a = ARENA_INIT;
    struct transfer_row row = {.seq = 0};
    struct transfer t = {.id = SPAN_NONE};
    uint64_t seen = 0;
    bool more = false;
    enum sg_err err = SG_OK;
    json_t *o = NULL;

    o = view_transfer_find(v, id, &a, &row, &t) ? view_one_payment(v, &row, &t, &a) : NULL;
    if (o != NULL) {
        json_t *steps = json_array();
        view_add(o, "v", json_integer(1));
        step(steps, "accepted", row.accepted_ms, row.index,
             span_str("stored on a majority of the shard's replicas"));
        err = add_holds(v, steps, &row, t.id, &seen);
        err = err == SG_OK ? add_formers(v, steps, &row) : err;
        if (err == SG_OK && row.file != 0) {
            err = trace_sealed(v, o, steps, &row);
            err = err == SG_OK ? add_answers(v, steps, &row, t.id, &seen) : err;
        } else if (err == SG_OK && row.cancelled_index != 0) {
            err = add_events(v, steps, t.id, row.cancelled_index, &seen, &more);
        }
        view_add(o, "steps", steps);
    }
    arena_release(&a);
    if (err != SG_OK) {
        (void)view_fail(v, err,
                        "cannot read the payment's history from this node's replica" VIEW_CHECK_DAMAGE);
        json_decref(o);
        return NULL;
    }
    return o;
}
