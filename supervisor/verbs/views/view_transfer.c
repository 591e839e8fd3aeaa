/* Transfers as JSON. */
#include <stdio.h>
#include <string.h>

#include "supervisor/base/shell.h"
#include "supervisor/verbs/views/view_parts.h"
#include "proto/traceparent.h"

#define MASK "******"
#define MASKED_SIZE_MIN 8 /* Of a shorter account the last four would be most of it. */
#define MASK_SHOWN 4

/* As many stars for every account, so that they do not tell its length. */
json_t *view_account(struct span account, bool reveal)
{
    char masked[sizeof MASK + MASK_SHOWN];
    int shown = account.n < MASKED_SIZE_MIN ? 0 : MASK_SHOWN;

    if (reveal) {
        return view_text(account);
    }
    (void)snprintf(masked, sizeof masked, MASK "%.*s", shown,
                   shown == 0 ? "" : (const char *)account.p + account.n - MASK_SHOWN);
    return view_text(span_str(masked));
}

enum sg_err view_content(const struct view *v, const struct transfer_row *row, struct arena *a,
                         struct transfer *t)
{
    enum sg_err err = transfer_decode(row->encoded, a, t);
    if (err == SG_OK && v->rows->keys != NULL) {
        err = transfer_decrypt(t, v->rows->keys, a);
    }
    return err == SG_OK || err == SG_NOKEY ? SG_OK : SG_CORRUPT;
}

static void add_optional(const struct view *v, json_t *o, const struct transfer *t)
{
    char day[DAY_TEXT_SIZE];

    if (t->individual_id.n > 0) {
        view_add(o, "individual_id", view_text(t->individual_id));
    }
    if (t->check_serial.n > 0) {
        view_add(o, "check_serial", view_text(t->check_serial));
    }
    if (t->terminal_city.n > 0) {
        view_add(o, "terminal_city", view_text(t->terminal_city));
        view_add(o, "terminal_state", view_text(t->terminal_state));
    }
    if (t->discretionary.n > 0) {
        view_add(o, "discretionary", view_text(t->discretionary));
    }
    if (t->payment_type != 0) {
        view_add(o, "payment_type", view_text(span_of(&t->payment_type, 1)));
    }
    if (t->prenote) {
        view_add(o, "prenote", json_true());
    }
    if (t->hold) {
        view_add(o, "hold", json_true());
    }
    if (t->same_day) {
        view_add(o, "same_day", json_true());
    }
    if (!day_is_none(t->effective_date)) {
        view_add(o, "effective_date", json_string(day_text(t->effective_date, day)));
    }
    if (t->reverses.n > 0) {
        view_add(o, "reverses", view_text(t->reverses));
    }
    if (t->retries.n > 0) {
        view_add(o, "retries", view_text(t->retries));
    }
    if (t->corrects.n > 0) {
        view_add(o, "corrects", view_text(t->corrects));
    }
    if (t->after_prenote.n > 0) {
        view_add(o, "after_prenote", view_text(t->after_prenote));
    }
    if (t->dishonors != 0) {
        view_add(o, "dishonors", view_number(t->dishonors));
    }
    if (t->cipher.n > 0) {
        view_add(o, "encrypted_with", json_integer(transfer_key(t)));
    }
    /* Whole records tell names and accounts. */
    if (t->addenda_count > 0 && t->cipher.n == 0 && (v->reveal || !sec_is_passed(t->sec))) {
        json_t *list = json_array();
        for (size_t i = 0; i < t->addenda_count; i++) {
            view_append(list, view_text(t->addenda[i]));
        }
        view_add(o, "addenda", list);
    }
    if (t->metadata.n > 0) {
        json_t *metadata = json_loadb((const char *)t->metadata.p, t->metadata.n, JSON_DECODE_ANY, NULL);
        view_add(o, "metadata", metadata == NULL ? view_text(t->metadata) : metadata);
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
        later.state != TRANSFER_CANCELLED && transfer_decode(later.encoded, &a, &t) == SG_OK) {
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
    json_t *retries = json_array();

    if (reversal != NULL) {
        view_add(o, "reversed_by", reversal);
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

json_t *view_transfer_row(const struct view *v, const struct transfer_row *row, const struct transfer *t)
{
    char aba[ABA_TEXT_SIZE];
    char day[DAY_TEXT_SIZE];
    json_t *o = json_object();

    view_add(o, "id", view_text(t->id));
    view_add(o, "routing_number", json_string(aba_text(t->routing_number, aba)));
    view_add(o, "state", json_string(transfer_state_text(row, t)));
    view_add(o, "seq", view_number(row->seq));
    view_add(o, "index", view_number(row->index));
    view_add(o, "accepted_at", view_time(row->accepted_ms));
    view_add(o, "originator", view_text(t->originator));
    view_add(o, "sec", json_string(sec_name(t->sec)));
    view_add(o, "entry_description", view_text(t->entry_description));
    view_add(o, "side", json_string(side_name(t->side)));
    view_add(o, "account_type", json_string(account_type_name(t->account_type)));
    view_add(o, "rdfi", json_string(aba_text(t->rdfi, aba)));
    view_add(o, "account", view_account(t->account, v->reveal && t->cipher.n == 0));
    view_add(o, "amount", json_integer(t->amount.n));
    view_add(o, "name", view_text(t->cipher.n == 0 ? t->name : span_str(MASK)));
    add_optional(v, o, t);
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
        view_add(o, "held_why", view_text(row->held_why));
        if (row->held_until_ms != 0) {
            view_add(o, "held_until", view_time(row->held_until_ms));
        }
    } else if (row->refused) {
        view_add(o, "refused_why", view_text(row->held_why));
    }
    add_later(v, o, row);
    view_came_back(v, o, row);
    view_former_files(v, o, row);
    return o;
}

/* SG_CONFLICT, so that whoever looks for its shard knows that it is this one. */
static bool fail_missing(struct view *v, struct span id, const char *text)
{
    struct removed_transfer was;
    char aba[ABA_TEXT_SIZE];
    char time[TIME_TEXT_SIZE];
    char file[48] = "cancelled";
    char word[SHELL_WORD_SIZE(TRANSFER_ID_SIZE_MAX)];
    enum sg_err err = state_transfer_removed(v->rows, id, &was);

    (void)aba_text(v->routing_number, aba);
    if (err != SG_OK) {
        return err == SG_NOTFOUND
                   ? view_fail(v, err, "shard %s has accepted no transfer with the id %s", aba, text)
                   : view_fail(v, err, "transfer %s cannot be read", text);
    }
    if (was.ahead_ms != 0) {
        return view_fail(v, SG_CONFLICT,
                         "transfer %s never came to shard %s: its file was cancelled before, on %s", text,
                         aba, time_text(was.ahead_ms, time));
    }
    if (was.file != 0) {
        (void)snprintf(file, sizeof file, "%s file %llu",
                       was.state == TRANSFER_SEALED ? "sent in" : "not sent with",
                       (unsigned long long)was.file);
    }
    return view_fail(
        v, SG_CONFLICT,
        "transfer %s was accepted by shard %s, %s, and removed from every replica after its retention: "
        "'shardgate transfers trace --archive DIR %s%s' finds it in an archive",
        text, aba, file, text[0] == '-' ? "-- " : "", shell_word(text, word, sizeof word));
}

bool view_transfer_find(struct view *v, struct span id, struct arena *a, struct transfer_row *row,
                        struct transfer *t)
{
    char text[TRANSFER_ID_SIZE_MAX + 1];
    enum sg_err err = state_transfer_by_id(v->rows, id, a, row);

    if (err == SG_OK) {
        err = view_content(v, row, a, t);
    }
    if (err == SG_NOTFOUND) {
        return fail_missing(v, id, span_cstr(id, text, sizeof text));
    }
    return err == SG_OK || view_fail(v, err, "transfer %s cannot be read", span_cstr(id, text, sizeof text));
}

json_t *view_transfer(struct view *v, struct span id)
{
    struct arena a = ARENA_INIT;
    struct transfer_row row = {.seq = 0};
    struct transfer t = {.id = SPAN_NONE};
    json_t *o = NULL;

    if (view_transfer_find(v, id, &a, &row, &t)) {
        o = view_transfer_row(v, &row, &t);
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
                     "state: %s is none of pending, in_file, cancelled, held, quarantined, returned, "
                     "prenote_failed, changed, reconciled",
                     span_cstr(text, word, sizeof word));
}

json_t *view_transfers(struct view *v, uint64_t after_seq, struct span state_text)
{
    struct arena a = ARENA_INIT;
    struct transfer_row *rows;
    enum transfer_state state;
    bool is_part;
    size_t count;
    json_t *list = json_array();
    struct page page = {.after = after_seq, .rows_max = view_limit(v)};
    enum sg_err err;

    if (!state_parse(v, state_text, &state, &is_part)) {
        goto err_after_list;
    }
    err = state_transfers_page(v->rows, &page, state, &a, &rows, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        struct transfer t;
        err = view_content(v, &rows[i], &a, &t);
        if (err == SG_OK && (!is_part || span_is(state_text, transfer_state_text(&rows[i], &t)))) {
            view_append(list, view_transfer_row(v, &rows[i], &t));
        }
    }
    if (err != SG_OK) {
        (void)view_fail(v, err, "the transfers cannot be read");
        goto err_after_list;
    }
    arena_release(&a);
    return view_page("transfers", list, page.more ? page.next : 0, page.more);

err_after_list:
    arena_release(&a);
    json_decref(list);
    return NULL;
}
