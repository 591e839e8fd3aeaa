/* Transfers as JSON. */
#include <stdio.h>
#include <string.h>

#include "proto/transfer_field.h"
#include "shard/ach/calendar/zone.h"
#include "supervisor/base/shell.h"
#include "supervisor/verbs/views/view_parts.h"
#include "proto/traceparent.h"

enum sg_err view_content(const struct view *v, const struct transfer_row *row, struct arena *a,
                         struct transfer *t)
{
    enum sg_err err = transfer_decode(row->encoded, a, t);
    if (err == SG_OK && v->rows->keys != NULL) {
        err = transfer_decrypt(t, v->rows->keys, a);
    }
    return err == SG_OK || err == SG_NOKEY ? SG_OK : SG_CORRUPT;
}

static json_t *view_texts(const struct span *texts, size_t count)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        view_append(list, view_text(texts[i]));
    }
    return list;
}

static json_t *view_value(const struct transfer_field_info *f, const struct transfer *t)
{
    const void *at = transfer_field_in(f, t);
    char aba[ABA_TEXT_SIZE];
    char day[DAY_TEXT_SIZE];

    switch (f->type) {
    case FIELD_TYPE_TEXT:
        return view_text(*(const struct span *)at);
    case FIELD_TYPE_TEXTS:
        return view_texts(t->addenda, t->addenda_count);
    case FIELD_TYPE_JSON: {
        const struct span *text = at;
        json_t *value = json_loadb((const char *)text->p, text->n, JSON_DECODE_ANY, NULL);
        return value == NULL ? view_text(*text) : value;
    }
    case FIELD_TYPE_ABA:
        return json_string(aba_text(*(const struct aba *)at, aba));
    case FIELD_TYPE_DAY:
        return json_string(day_text(*(const struct day *)at, day));
    case FIELD_TYPE_CENTS:
        return json_integer(((const struct cents *)at)->n);
    case FIELD_TYPE_FLAG:
        return json_boolean(*(const bool *)at);
    case FIELD_TYPE_SEC:
        return json_string(sec_name(t->sec));
    case FIELD_TYPE_SIDE:
        return json_string(side_name(t->side));
    case FIELD_TYPE_ACCOUNT_TYPE:
        return json_string(account_type_name(t->account_type));
    case FIELD_TYPE_PAYMENT_TYPE:
        return view_text(span_of(at, 1));
    case FIELD_TYPE_BYTES:
    case FIELD_TYPE_U32:
    case FIELD_TYPE_U64:
        break;
    }
    check_failed(__FILE__, __LINE__,
                 "an input field has a type with no JSON form. This is a bug; please report it");
}

/* Add the fields that were submitted, after id and routing_number. */
static void add_fields(const struct view *v, json_t *o, const struct transfer *t)
{
    bool is_clear = t->cipher.n == 0;
    /* The addenda of a class that is passed on are whole records, with names and accounts. */
    bool shows_addenda = is_clear && (v->reveal || !sec_is_passed(t->sec));

    for (size_t i = 0; i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        if (!f->is_input || f->field <= FIELD_ROUTING_NUMBER ||
            (f->field == FIELD_ADDENDA && !shows_addenda)) {
            continue;
        }
        if (f->field == FIELD_ACCOUNT) {
            view_add(o, f->name, view_account(t->account, v->reveal && is_clear));
        } else if (f->field == FIELD_NAME && !is_clear) {
            view_add(o, f->name, json_string(MASK));
        } else if ((f->flags & FIELD_REQUIRED) != 0 || transfer_field_is_set(f, t)) {
            view_add(o, f->name, view_value(f, t));
        }
    }
    if (t->dishonors != 0) {
        view_add(o, "dishonors", view_number(t->dishonors));
    }
    if (!is_clear) {
        view_add(o, "encrypted_with", json_integer(transfer_key(t)));
    }
}

/* The id of the transfer with this seq, which is about the one that is shown; NULL: there is none,
 * or it was cancelled. */
static json_t *later_id(const struct view *v, uint64_t seq)
{
    struct arena a = ARENA_INIT;
    struct transfer_row later;
    struct transfer t;
    json_t *id = NULL;

    if (seq != 0 && state_transfer_by_seq(v->rows, seq, &a, &later) == SG_OK &&
        (later.state != TRANSFER_CANCELLED || later.is_paid_elsewhere) &&
        transfer_decode(later.encoded, &a, &t) == SG_OK) {
        id = view_text(t.id);
    }
    arena_release(&a);
    return id;
}

/* What takes it back, tries it again, or was made of it as the bank wants it. */
static void add_later(const struct view *v, json_t *o, const struct transfer_row *row)
{
    json_t *reversal = later_id(v, row->reversed_by);
    json_t *correction = later_id(v, row->corrected_by);
    json_t *dishonor = later_id(v, row->dishonored_by);
    json_t *retries = json_array();

    if (reversal != NULL) {
        view_add(o, "reversed_by", reversal);
    }
    if (dishonor != NULL) {
        view_add(o, "dishonored_by", dishonor);
    }
    if (correction != NULL) {
        view_add(o, "corrected_by", correction);
    }
    for (size_t i = 0; i < RETRIES_MAX; i++) {
        json_t *id = later_id(v, row->retried_by[i]);
        if (id != NULL) {
            view_append(retries, id);
        }
    }
    if (json_array_size(retries) > 0) {
        view_add(o, "retried_by", retries);
    } else {
        json_decref(retries);
    }
}

json_t *view_transfer_row(const struct view *v, const struct transfer_row *row, const struct transfer *t,
                          const struct payment_report *report)
{
    char aba[ABA_TEXT_SIZE];
    char day[DAY_TEXT_SIZE];
    json_t *o = json_object();

    view_add(o, "id", view_text(t->id));
    view_add(o, "routing_number", json_string(aba_text(t->routing_number, aba)));
    view_add(o, "state", json_string(transfer_state_text(row, t)));
    view_add(o, "status", json_string(payment_status_name(report->status)));
    if (report->why != NULL) {
        view_add(o, "status_why", view_text(span_str(report->why)));
    }
    if (!day_is_none(report->returnable_until)) {
        view_add(o, "returnable_until", json_string(day_text(report->returnable_until, day)));
    }
    view_add(o, "seq", view_number(row->seq));
    view_add(o, "index", view_number(row->index));
    view_add(o, "accepted_at", view_time(row->accepted_ms));
    add_fields(v, o, t);
    if (row->prenote.n > 0) {
        view_add(o, "after_prenote", view_text(row->prenote));
    }
    if (row->stream.n > 0) {
        view_add(o, "stream", view_text(row->stream));
    }
    if (row->traced.n > 0) {
        char traceparent[TRACEPARENT_SIZE];
        view_add(o, ARG_TRACEPARENT, json_string(traceparent_write(row->traced, traceparent)));
    }
    if (row->file != 0) {
        view_add(o, "file", view_number(row->file));
        view_add(o, "trace", json_integer(row->trace));
        view_add(o, "effective_entry_date", json_string(day_text(row->effective, day)));
    }
    if (row->cancelled_index != 0) {
        view_add(o, "cancelled_index", view_number(row->cancelled_index));
    }
    if (transfer_is_kept(row->state)) {
        view_add(o, "held_index", view_number(row->held_index));
        view_add(o, "held_why", view_reason(row->held_why));
        if (row->held_until_ms != 0) {
            view_add(o, "held_until", view_time(row->held_until_ms));
        }
    } else if (row->is_paid_elsewhere) {
        view_add(o, "status_why", view_reason(row->held_why));
    } else if (row->refused) {
        view_add(o, "refused_why", view_reason(row->held_why));
    }
    if (row->duplicate_of.n > 0) {
        view_add(o, "duplicate_of", view_text(row->duplicate_of));
    }
    add_later(v, o, row);
    view_came_back(v, o, row);
    view_former_files(v, o, row);
    return o;
}

enum sg_err view_payment(const struct view *v, struct payment_viewer *p, const struct transfer_row *row,
                         const struct transfer *t, enum payment_status only, json_t **out)
{
    struct arena a = ARENA_INIT;
    struct payment_report report;
    enum sg_err err = SG_OK;
    *out = NULL;
    if (p->settings == NULL) {
        p->settings = arena_alloc(p->arena, sizeof *p->settings);
        err = state_settings(v->rows, 0, p->arena, p->settings);
        const struct zone *zone =
            err != SG_OK || v->zone == NULL ? NULL : v->zone(v->zone_impl, p->settings->shard.zone);
        p->today = zone == NULL || v->now_ms == 0 ? DAY_NONE : zone_local(zone, v->now_ms).day;
    }
    const struct fact_reader r = {.rows = v->rows, .settings = p->settings, .today = p->today, .arena = &a};
    err = err == SG_OK ? recheck_report(&r, row, t, &report) : err;
    if (err == SG_OK && (only == PAYMENT_NONE || only == report.status)) {
        *out = view_transfer_row(v, row, t, &report);
    }
    arena_release(&a);
    return err;
}

json_t *view_one_payment(struct view *v, const struct transfer_row *row, const struct transfer *t,
                         struct arena *a)
{
    json_t *o = NULL;
    enum sg_err err = view_payment(v, &(struct payment_viewer){.arena = a}, row, t, PAYMENT_NONE, &o);
    if (err != SG_OK) {
        (void)view_fail(v, err,
                        "cannot read the payment's status from this node's replica" VIEW_CHECK_DAMAGE);
    }
    return o;
}

/* SG_CONFLICT, so that whoever looks for its shard knows that it is this one. */
static bool fail_missing(struct view *v, struct span id, const char *text)
{
    struct removed_transfer was;
    char aba[ABA_TEXT_SIZE];
    char time[TIME_TEXT_SIZE];
    char file[96] = "canceled";
    char word[SHELL_WORD_SIZE(TRANSFER_ID_SIZE_MAX)];
    enum sg_err err = state_transfer_removed(v->rows, id, &was);

    (void)aba_text(v->routing_number, aba);
    if (err != SG_OK) {
        return err == SG_NOTFOUND
                   ? view_fail(v, err,
                               "shard %s has no payment with ID %s. Check the ID and the routing number", aba,
                               text)
                   : view_fail(v, err, "cannot read payment %s from this node's replica" VIEW_CHECK_DAMAGE,
                               text);
    }
    if (was.ahead_ms != 0) {
        return view_fail(
            v, SG_CONFLICT,
            "payment %s never reached shard %s, because its submitted file was canceled first, on %s", text,
            aba, time_text(was.ahead_ms, time));
    }
    if (was.file != 0) {
        (void)snprintf(file, sizeof file, "%s file %llu",
                       was.state == TRANSFER_SEALED ? "sent in" : "not sent with",
                       (unsigned long long)was.file);
    }
    if (was.status != PAYMENT_NONE) {
        size_t n = was.file != 0 ? strlen(file) : 0;
        (void)snprintf(file + n, sizeof file - n, "%swith the final status %s", n > 0 ? ", " : "",
                       payment_status_name(was.status));
    }
    return view_fail(
        v, SG_CONFLICT,
        "payment %s was accepted by shard %s, %s, and deleted from every replica after its retention period. "
        "Find it in an archive with 'shardgate transfers trace --archive DIR %s%s'",
        text, aba, file, text[0] == '-' ? "-- " : "", shell_word(text, word, sizeof word));
}

/* A payment inherits fields from its original, which may have one too. Return false with v->err unless v->submitter
 * submitted all of them. An original that retention has removed counts as another caller's. */
static bool check_originals(struct view *v, const struct transfer *t)
{
    struct arena a = ARENA_INIT;
    struct transfer next = *t;
    enum sg_err err = SG_OK;

    for (size_t n = 0; err == SG_OK && transfer_original(&next).n > 0; n++) {
        struct transfer_row row;
        err = n < LIST_VISITS_MAX ? state_transfer_by_id(v->rows, transfer_original(&next), &a, &row)
                                  : SG_NOTFOUND;
        if (err == SG_OK) {
            err =
                span_eq(row.submitter, v->submitter) ? transfer_decode(row.encoded, &a, &next) : SG_NOTFOUND;
        }
    }
    arena_release(&a);
    if (err == SG_NOTFOUND) {
        return view_fail(v, SG_REFUSED,
                         "This payment takes its details from an earlier one that is not recorded as "
                         "submitted by " SPAN_FMT ". Reading it needs the role read.",
                         SPAN_ARG(v->submitter));
    }
    return err == SG_OK || view_fail(v, err,
                                     "cannot read the original payment that this one refers to from this "
                                     "node's replica" VIEW_CHECK_DAMAGE);
}

bool view_transfer_find(struct view *v, struct span id, struct arena *a, struct transfer_row *row,
                        struct transfer *t)
{
    char text[TRANSFER_ID_SIZE_MAX + 1];
    enum sg_err err = state_transfer_by_id(v->rows, id, a, row);

    /* Another caller's payment gets the same answer as one that does not exist. */
    if (v->submitter.n > 0 &&
        (err == SG_NOTFOUND || (err == SG_OK && !span_eq(row->submitter, v->submitter)))) {
        return view_fail(
            v, SG_NOTFOUND,
            SPAN_FMT " has submitted no payment with this id. Reading other payments needs the role read.",
            SPAN_ARG(v->submitter));
    }
    if (err == SG_OK) {
        err = view_content(v, row, a, t);
    }
    if (err == SG_OK && v->submitter.n > 0) {
        return check_originals(v, t);
    }
    if (err == SG_NOTFOUND) {
        return fail_missing(v, id, span_cstr(id, text, sizeof text));
    }
    return err == SG_OK ||
           view_fail(v, err, "cannot read payment %s from this node's replica" VIEW_CHECK_DAMAGE,
                     span_cstr(id, text, sizeof text));
}

/* Set *out to a payment's 15-digit trace number, or leave it if there is none. Return false with v->err. */
static bool find_trace_number(struct view *v, const struct transfer_row *row, struct arena *a, uint64_t *out)
{
    struct file_row f;
    enum sg_err err = row->file == 0 ? SG_NOTFOUND : state_file(v->rows, row->file, a, &f);
    err = err == SG_OK ? state_trace_number(v->rows, &f.seal, row->trace, out) : err;
    /* SG_NOTFOUND: its file is still being sealed, or retention has removed it. */
    return err == SG_OK || err == SG_NOTFOUND ||
           view_fail(v, err, "cannot read the payment's file from this node's replica" VIEW_CHECK_DAMAGE);
}

json_t *view_transfer(struct view *v, struct span id)
{
    struct arena a = ARENA_INIT;
    struct transfer_row row = {.seq = 0};
    struct transfer t = {.id = SPAN_NONE};
    uint64_t trace_number = 0;
    json_t *o = NULL;

    if (view_transfer_find(v, id, &a, &row, &t) && find_trace_number(v, &row, &a, &trace_number)) {
        o = view_one_payment(v, &row, &t, &a);
    }
    if (o != NULL) {
        if (trace_number != 0) {
            view_add(o, "trace_number", view_trace_number(trace_number));
        }
        view_add(o, "v", json_integer(1));
    }
    arena_release(&a);
    return o;
}

/* *is_part: of those in files only the ones of which the bank has said this. */
static bool state_parse(struct view *v, struct span text, enum transfer_state *out, bool *is_part)
{
    char word[32];

    *is_part = transfer_state_is_told(text);
    *out = *is_part ? TRANSFER_SEALED : 0;
    if (text.n == 0 || *is_part) {
        return true;
    }
    for (enum transfer_state s = TRANSFER_PENDING; s < TRANSFER_STATES; s++) {
        if (span_is(text, transfer_state_name(s))) {
            *out = s;
            return true;
        }
    }
    return view_fail(v, SG_INVALID,
                     "state: %s is not one of pending, in_file, cancelled, held, quarantined, returned, "
                     "prenote_failed, changed, reconciled",
                     span_cstr(text, word, sizeof word));
}

json_t *view_transfers(struct view *v, uint64_t after_seq, struct span state_text, struct span status_text)
{
    struct arena a = ARENA_INIT;
    struct payment_viewer viewer = {.arena = &a};
    enum payment_status status = payment_status_parse(status_text);
    struct transfer_row *rows;
    enum transfer_state state;
    bool is_part;
    size_t count;
    json_t *list = json_array();
    struct page page = {.after = after_seq, .rows_max = view_limit(v)};
    enum sg_err err;

    if (status_text.n > 0 && status == PAYMENT_NONE) {
        (void)view_fail(v, SG_INVALID, "status: expected one of %s", PAYMENT_STATUS_CHOICES);
        goto err_after_list;
    }
    if (!state_parse(v, state_text, &state, &is_part)) {
        goto err_after_list;
    }
    err = state_transfers_page(v->rows, &page, state, &a, &rows, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        struct transfer t;
        json_t *o = NULL;
        err = view_content(v, &rows[i], &a, &t);
        if (err == SG_OK && (!is_part || span_is(state_text, transfer_state_text(&rows[i], &t)))) {
            err = view_payment(v, &viewer, &rows[i], &t, status, &o);
        }
        if (o != NULL) {
            view_append(list, o);
        }
    }
    if (err != SG_OK) {
        (void)view_fail(v, err, "cannot read the payments from this node's replica" VIEW_CHECK_DAMAGE);
        goto err_after_list;
    }
    arena_release(&a);
    return view_page("transfers", list, page.more ? page.next : 0, page.more);

err_after_list:
    arena_release(&a);
    json_decref(list);
    return NULL;
}
