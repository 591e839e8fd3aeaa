/* Programs of others as JSON: what they are sent, and how far they are. */
#include "proto/traceparent.h"
#include "shard/state/rows/event.h"
#include "supervisor/base/drill_note.h"
#include "shard/ach/format/reason.h"
#include "supervisor/verbs/views/view_parts.h"
#include "shard/state/transfers/status.h"

static void add_refs(json_t *o, const struct event_refs *refs)
{
    if (refs->transfer_id.n > 0) {
        view_add(o, "transfer_id", view_text(refs->transfer_id));
    }
    if (refs->trace_number != 0) {
        view_add(o, "trace_number", view_trace_number(refs->trace_number));
    }
    if (refs->first_seq != 0) {
        view_add(o, "first_seq", view_number(refs->first_seq));
        view_add(o, "last_seq", view_number(refs->last_seq));
    }
    if (refs->file != 0) {
        view_add(o, "file", view_number(refs->file));
    }
    if (refs->first_trace != 0) {
        view_add(o, "first_trace_number", view_trace_number(refs->first_trace));
        view_add(o, "last_trace_number", view_trace_number(refs->last_trace));
    }
}

/* Return the status that the event gives its payment, or the payments of its file. */
static enum payment_status status_after(const struct event_row *e, const json_t *fields)
{
    static const struct {
        const char *kind, *answer;
        enum payment_status status;
    } rows[] = {{"transfer.held", NULL, PAYMENT_HELD},
                {"transfer.quarantined", NULL, PAYMENT_HELD},
                {"transfer.released", NULL, PAYMENT_SCHEDULED},
                {"transfer.cancelled", NULL, PAYMENT_CANCELLED},
                {"transfer.refused", NULL, PAYMENT_CANCELLED},
                {"transfer.paid_elsewhere", NULL, PAYMENT_PAID_ELSEWHERE},
                {"transfer.returned", NULL, PAYMENT_RETURNED},
                {"transfer.prenote_failed", NULL, PAYMENT_RETURNED},
                {"file.sealed", NULL, PAYMENT_SENDING},
                {"file.resend", NULL, PAYMENT_SENDING},
                {"file.uploaded", NULL, PAYMENT_SENT},
                {"file.resolved", NULL, PAYMENT_SENT},
                {"file.hold", NULL, PAYMENT_UNKNOWN},
                {"file.abandoned", NULL, PAYMENT_CANCELLED},
                {"file.requeued", NULL, PAYMENT_SCHEDULED},
                {"file.settled", NULL, PAYMENT_SETTLED},
                {NULL, "rejected", PAYMENT_REJECTED},
                {NULL, "pended", PAYMENT_PENDED},
                {NULL, "partly", PAYMENT_UNKNOWN},
                {NULL, "acknowledged", PAYMENT_SENT},
                {NULL, "accepted", PAYMENT_SENT}};
    const char *answer = json_string_value(json_object_get(fields, "answer"));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if (rows[i].kind != NULL ? span_is(e->kind, rows[i].kind)
                                 : answer != NULL && span_is(span_str(answer), rows[i].answer)) {
            return rows[i].status;
        }
    }
    return PAYMENT_NONE;
}

json_t *view_event(const struct event_row *e, const struct event_refs *refs)
{
    return view_event_in(e, refs, NULL);
}

/* Return a field's text. The reason that format version 2 stored for a return code is shown as Nacha's title. */
static struct span field_text(const struct event_row *e, const struct event_field *f)
{
    for (size_t i = 0; span_is(f->name, "reason") && i < e->fields_count; i++) {
        if (span_is(e->fields[i].name, "code")) {
            return ach_reason_shown(e->fields[i].text, f->text);
        }
    }
    return f->text;
}

json_t *view_event_in(const struct event_row *e, const struct event_refs *refs, const struct zone *zone)
{
    struct bytes text = BYTES_NONE;
    event_show(e, zone, &text);
    json_t *o = json_pack("{s:I,s:I,s:o,s:o,s:o,s:o}", "cursor", (json_int_t)e->cursor, "index",
                          (json_int_t)e->index, "time", view_time(e->time_ms), "kind", view_text(e->kind),
                          "subject", view_text(e->subject), "text", view_text(span_bytes(&text)));
    json_t *fields = json_object();
    for (size_t i = 0; i < e->fields_count; i++) {
        const struct event_field *f = &e->fields[i];
        char name[NAME_SIZE_MAX + 1];
        if (span_is(f->name, ARG_TRACEPARENT)) {
            view_add(o, ARG_TRACEPARENT, view_text(f->text));
        } else if (span_is_printable(f->name) && (f->text.n > 0 || f->number != 0)) {
            view_add(fields, span_cstr(f->name, name, sizeof name),
                     f->text.n > 0 ? view_text(field_text(e, f)) : view_number(f->number));
        }
    }
    struct span drill = span_is(e->kind, "alert") ? drill_note_name(span_bytes(&text)) : SPAN_NONE;
    if (drill.n > 0) {
        view_add(fields, "drill", view_text(drill));
    }
    enum payment_status status = status_after(e, fields);
    view_add(o, "fields", fields);
    if (status != PAYMENT_NONE) {
        view_add(o, "status", json_string(payment_status_name(status)));
    }
    add_refs(o, refs);
    bytes_release(&text);
    return o;
}

json_t *view_question(const struct transfer *t, uint64_t seq, uint64_t index, int64_t accepted_ms)
{
    const struct view all = {.reveal = true};
    const struct transfer_row row = {.seq = seq,
                                     .index = index,
                                     .accepted_ms = accepted_ms,
                                     .state = TRANSFER_HELD,
                                     .effective = DAY_NONE,
                                     .held_index = index,
                                     .held_why = span_str(HELD_FOR_SCREENING)};
    return view_transfer_row(&all, &row, t,
                             &(struct payment_report){.status = PAYMENT_HELD, .returnable_until = DAY_NONE});
}

/* Rows follow the settings: each has its own. Without any it would hear of everything. */
static const struct hook_settings *settings_of(const struct settings *s, struct span name)
{
    static const struct hook_settings none;
    const struct hook_settings *found = &none;
    for (size_t i = 0; i < s->hooks_count; i++) {
        found = span_eq(s->hooks[i].name, name) ? &s->hooks[i] : found;
    }
    return found;
}

/* behind: events that it is still to be sent. Its cursor may stand before others, which it does not want. */
static json_t *hook_json(const struct hook_row *row, const struct hook_settings *set, uint64_t behind)
{
    json_t *kinds = json_array();
    for (size_t i = 0; i < set->kinds_count; i++) {
        view_append(kinds, view_text(set->kinds[i]));
    }
    json_t *o =
        json_pack("{s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o}", "name", view_text(row->name), "state",
                  json_string(row->failing_ms != 0 ? "failing"
                              : behind > 0         ? "behind"
                                                   : "level"),
                  "cursor", view_number(row->cursor), "behind", view_number(behind), "taken",
                  view_number(row->taken_count), "taken_at", view_time(row->taken_ms), "failing_since",
                  view_time(row->failing_ms), "url", view_text(set->way.url), "kinds", kinds);
    view_add(o, "form", json_string(set->form == HOOK_FORM_ACHGATEWAY ? "achgateway" : "events"));
    view_add(o, "why", view_text(row->why));
    view_add(o, "given_up", view_number(row->lost_count));
    if (row->lost_count > 0) {
        view_add(o, "given_up_first", view_number(row->lost_first));
        view_add(o, "given_up_last", view_number(row->lost_last));
    }
    return o;
}

json_t *view_webhooks(struct view *v)
{
    struct arena a = ARENA_INIT;
    struct settings settings = {.hooks_count = 0};
    struct counters_row counters = {.next_event = 1};
    struct hook_row *rows = NULL;
    size_t count = 0;
    json_t *list = json_array();
    enum sg_err err = state_counters(v->rows, &counters);

    err = err == SG_OK ? state_settings(v->rows, 0, &a, &settings) : err;
    err = err == SG_OK ? state_hooks(v->rows, &a, &rows, &count) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        const struct hook_settings *set = settings_of(&settings, rows[i].name);
        uint64_t behind;
        err = state_hook_behind(v->rows, set, rows[i].cursor, counters.next_event - 1, &behind);
        if (err == SG_OK) {
            view_append(list, hook_json(&rows[i], set, behind));
        }
    }
    if (err != SG_OK && err != SG_NOTFOUND) {
        (void)view_fail(
            v, err, "cannot read the webhooks' delivery status from this node's replica" VIEW_CHECK_DAMAGE);
        arena_release(&a);
        json_decref(list);
        return NULL;
    }
    arena_release(&a);
    return view_page("webhooks", list, 0, false);
}
