#include "supervisor/input/submission.h"

#include <stdlib.h>

#include "proto/transfer_field.h"
#include "shard/ach/rules/refusal.h"
#include "proto/base/mem.h"
#include "proto/rows.h"
#include "supervisor/verbs/views/view_json.h"
#include "supervisor/verbs/views/view.h"

static const char *const verdict_names[VERDICTS] = {"not_sent",    "accepted", "folded",  "rejected",
                                                    "unavailable", "refused",  "unknown", "valid"};

const char *verdict_name(enum verdict v)
{
    return verdict_names[v];
}

/* --- Parts -------------------------------------------------------------------------------- */

struct place {
    struct aba shard;
    size_t item;
};

static int by_shard_and_item(const void *a, const void *b)
{
    const struct place *x = a;
    const struct place *y = b;
    if (x->shard.n != y->shard.n) {
        return x->shard.n < y->shard.n ? -1 : 1;
    }
    return x->item < y->item ? -1 : x->item > y->item;
}

void submission_group(struct submission *s, struct arena *a, struct submit_batch **batches,
                      size_t *batches_count)
{
    struct place *places = arena_array(a, s->list.count, sizeof *places);
    size_t *items = arena_array(a, s->list.count, sizeof *items);
    size_t count = 0;

    *batches_count = 0;
    s->results = arena_array(a, s->list.count, sizeof *s->results);
    *batches = arena_array(a, s->list.count, sizeof **batches);
    for (size_t i = 0; i < s->list.count; i++) {
        const struct transfer_item *item = &s->list.items[i];
        if (item->reason.n > 0) {
            s->results[i] = (struct result){.verdict = REJECTED,
                                            .reason = item->reason,
                                            .field = item->field,
                                            .more_errors = item->more_errors};
        } else {
            places[count++] = (struct place){item->transfer.routing_number, i};
        }
    }
    if (count > 0) {
        qsort(places, count, sizeof *places, by_shard_and_item);
    }
    for (size_t i = 0; i < count; i++) {
        items[i] = places[i].item;
        if (i == 0 || places[i - 1].shard.n != places[i].shard.n) {
            (*batches)[(*batches_count)++] =
                (struct submit_batch){.shard = places[i].shard, .items = &items[i], .arena = ARENA_INIT};
        }
        (*batches)[*batches_count - 1].count++;
    }
}

size_t submission_part(const struct submission *s, const struct submit_batch *b, size_t from,
                       struct request *out)
{
    size_t count = 0;
    size_t size = 0;

    while (from + count < b->count &&
           request_has_room(&s->list.items[b->items[from + count]].transfer, count, &size)) {
        count++;
    }
    struct transfer *transfers = mem_alloc(count * sizeof *transfers);
    for (size_t i = 0; i < count; i++) {
        transfers[i] = s->list.items[b->items[from + i]].transfer;
    }
    *out = (struct request){.kind = REQUEST_SUBMIT, .routing_number = b->shard};
    if (s->is_dry_run) {
        out->dry_run = transfers;
        out->dry_run_count = count;
    } else {
        out->transfers = transfers;
        out->transfers_count = count;
    }
    return count;
}

void submission_part_release(struct request *part)
{
    mem_free(part->transfers);
    mem_free(part->dry_run);
}

/* --- Answers -------------------------------------------------------------------------------- */

static enum verdict verdict_of(const struct submission *s, enum outcome outcome)
{
    switch (outcome) {
    case OUTCOME_ACCEPTED:
        return s->is_dry_run ? VALID : ACCEPTED;
    case OUTCOME_FOLDED:
        return FOLDED;
    case OUTCOME_REJECTED:
        return REJECTED;
    case OUTCOME_NONE:
    case OUTCOMES:
        break;
    }
    return UNKNOWN;
}

/* What an error of a whole request says about each of its transfers. What is not
 * certain to be refused or untouched is unknown. */
static enum verdict verdict_of_err(enum sg_err err)
{
    switch (err) {
    case SG_INVALID:
    case SG_NOTFOUND:
    case SG_TOOBIG:
    case SG_UNSUPPORTED:
        return REJECTED;
    case SG_REFUSED: /* No role for it: the transfers are as good as before. */
        return REFUSED;
    case SG_NOTLEADER:
    case SG_UNAVAILABLE:
    case SG_BUSY:
    case SG_STOPPED:
        return UNAVAILABLE;
    case SG_OK:
    case SG_EXISTS:
    case SG_CONFLICT:
    case SG_IO:
    case SG_CORRUPT:
    case SG_UNKNOWN:
    case SG_TIMEOUT:
    case SG_NOKEY:
    case SG_ERRS:
        break;
    }
    return UNKNOWN;
}

static void decide(struct submission *s, const struct submit_batch *b, size_t from, size_t to,
                   struct result result)
{
    for (size_t i = from; i < to; i++) {
        s->results[b->items[i]] = result;
    }
}

static void take_results(struct submission *s, struct submit_batch *b, size_t from, size_t n,
                         const struct reply *reply)
{
    for (size_t i = 0; i < n; i++) {
        const struct submit_result *r = &reply->results[i];
        size_t item = b->items[from + i];
        bool mine = span_eq(r->id, s->list.items[item].transfer.id);
        s->results[item] =
            mine ? (struct result){.verdict = verdict_of(s, r->outcome),
                                   .index = r->index,
                                   .reason = arena_dup(&b->arena, r->reason),
                                   .state = r->state,
                                   .note = arena_dup(&b->arena, r->note),
                                   .held = r->held,
                                   .window = arena_dup(&b->arena, r->window),
                                   .closes_ms = r->closes_ms,
                                   .effective_day = r->effective_day,
                                   .stream = arena_dup(&b->arena, r->stream),
                                   .refused = r->refused,
                                   .code = r->code,
                                   .field = r->field,
                                   .duplicate_of = arena_dup(&b->arena, r->duplicate_of),
                                   .more_errors = arena_dup(&b->arena, r->more_errors)}
                 : (struct result){.verdict = UNKNOWN,
                                   .reason = span_str(
                                       "the response was for a different ID, so this payment's outcome is "
                                       "unknown. Submit the payment again with the same ID, which is safe")};
    }
}

/* A shard that does not answer is not asked again for each part: that would take
 * as many time-outs. */
size_t submission_take(struct submission *s, struct submit_batch *b, size_t from, size_t n,
                       const struct reply *reply)
{
    if (reply->err == SG_OK && reply->results_count == n) {
        take_results(s, b, from, n, reply);
        return from + n;
    }
    enum verdict verdict = reply->err == SG_OK ? UNKNOWN : verdict_of_err(reply->err);
    struct span why = reply->err == SG_OK ? span_str("the response has the wrong number of results. Submit "
                                                     "the payments again with the same IDs, which is safe")
                                          : arena_dup(&b->arena, reply->text);
    if (s->is_dry_run && (verdict == UNKNOWN || reply->err == SG_INVALID)) {
        /* A dry run leaves nothing in doubt. A node that does not know dry runs takes the request for invalid. */
        verdict = UNAVAILABLE;
        why = span_str(
            reply->err == SG_INVALID
                ? "not checked: a dry run needs version 0.3.0 or later on this node and on the shard's leader"
                : "not checked: the shard's leader did not respond. Try the dry run again");
    }
    decide(s, b, from, from + n, (struct result){.verdict = verdict, .reason = why});
    if (verdict == REFUSED) {
        b->stop = (struct result){.verdict = REFUSED, .reason = why};
    } else if (verdict == UNAVAILABLE || verdict == UNKNOWN) {
        b->stop = (struct result){
            .verdict = UNAVAILABLE,
            .reason =
                span_str("not sent, because the shard did not respond to an earlier part of the submission")};
    }
    return submission_skip(s, b, from + n);
}

size_t submission_skip(struct submission *s, const struct submit_batch *b, size_t from)
{
    if (b->stop.verdict == NOT_SENT) {
        return from;
    }
    decide(s, b, from, b->count, b->stop);
    return b->count;
}

void submission_leave(struct submission *s, const struct submit_batch *b, size_t from, const char *why)
{
    decide(s, b, from, b->count, (struct result){.verdict = UNAVAILABLE, .reason = span_str(why)});
}

/* --- For people and programs ----------------------------------------------------------------- */

static void field_write(enum transfer_field field, struct json_out *o)
{
    const char *name = transfer_field_name(field);
    json_out_text(o, "rule", span_str(ach_rule_name(ach_refusal_rule(field))));
    if (name != NULL) {
        json_out_text(o, "field", span_str(name));
    }
}

static void rejection_write(const struct result *r, struct json_out *o)
{
    enum transfer_field field = r->field;
    struct span message = r->reason;
    struct span more = r->more_errors;

    field_write(field, o);
    json_out_text(o, "code", span_str(reject_code_name(r->code)));
    struct json_out errors = json_out_begin_list(o, "errors");
    do {
        struct json_out error = json_out_item(&errors);
        field_write(field, &error);
        json_out_text(&error, "message", message);
        json_out_end(&error);
    } while (rejection_next(&more, &field, &message));
    json_out_end_list(&errors);
}

static void result_write(const struct transfer_item *item, const struct result *r, struct json_out *o)
{
    char text[TIME_TEXT_SIZE > ABA_TEXT_SIZE ? TIME_TEXT_SIZE : ABA_TEXT_SIZE];

    json_out_text(o, "id", item->transfer.id);
    if (item->transfer.routing_number.n != 0) {
        json_out_text(o, "shard", span_str(aba_text(item->transfer.routing_number, text)));
    } else {
        json_out_null(o, "shard");
    }
    json_out_text(o, "outcome", span_str(verdict_names[r->verdict]));
    json_out_number(o, "index", r->index);
    json_out_number(o, "line", item->line);
    if (r->reason.n > 0) {
        json_out_text(o, "reason", r->reason);
    }
    if (r->verdict == REJECTED) {
        rejection_write(r, o);
    }
    if (r->state != SUBMIT_STATE_NONE || r->held) {
        const char *state = r->held ? transfer_state_name(TRANSFER_HELD) : submit_state_name(r->state);
        json_out_text(o, "state", span_str(state));
    }
    if (r->duplicate_of.n > 0) {
        json_out_text(o, "duplicate_of", r->duplicate_of);
    }
    if (r->note.n > 0) {
        json_out_text(o, "note", r->note);
    }
    if (r->stream.n > 0) {
        json_out_text(o, "stream", r->stream);
    }
    if (r->window.n > 0) {
        struct json_out next = json_out_begin(o, "next_window");
        json_out_text(&next, "name", r->window);
        json_out_text(&next, "closes_at", span_str(time_text(r->closes_ms, text)));
        json_out_end(&next);
        json_out_text(o, "effective_date", span_str(day_text((struct day){(int32_t)r->effective_day}, text)));
    }
}

json_t *submission_row(const struct transfer_item *item, const struct result *r)
{
    struct json_out row = {.tree = json_object()};
    result_write(item, r, &row);
    return row.tree;
}

void submission_rows(const struct submission *s, json_t *rows, size_t counts[VERDICTS])
{
    for (size_t i = 0; i < s->list.count; i++) {
        CHECK(s->results[i].verdict != NOT_SENT);
        counts[s->results[i].verdict]++;
        CHECK(json_array_append_new(rows, submission_row(&s->list.items[i], &s->results[i])) == 0);
    }
}

static void write_counts(struct json_out *document, const size_t counts[VERDICTS])
{
    static const enum verdict told[] = {ACCEPTED, FOLDED, REJECTED, REFUSED, UNAVAILABLE, UNKNOWN};
    for (size_t i = 0; i < sizeof told / sizeof *told; i++) {
        json_out_number(document, verdict_names[told[i]], counts[told[i]]);
    }
}

size_t submission_text(const struct submission *s, struct bytes *out)
{
    size_t counts[VERDICTS] = {0};
    struct json_out document = {.text = out};

    bytes_printf(out, "{\"v\":1,\"results\":[");
    for (size_t i = 0; i < s->list.count; i++) {
        CHECK(s->results[i].verdict != NOT_SENT);
        counts[s->results[i].verdict]++;
        bytes_append(out, i == 0 ? "{" : ",{", i == 0 ? 1 : 2);
        result_write(&s->list.items[i], &s->results[i], &document);
        bytes_append(out, "}", 1);
    }
    bytes_append(out, "]", 1);
    write_counts(&document, counts);
    if (s->is_dry_run) {
        bytes_printf(out, ",\"valid\":%zu,\"dry_run\":true", counts[VALID]);
    }
    bytes_append(out, "}\n", 2);
    return counts[ACCEPTED] + counts[FOLDED] + counts[VALID];
}

json_t *submission_document(json_t *rows, const size_t counts[VERDICTS])
{
    struct json_out document = {.tree = json_pack("{s:i,s:o*}", "v", 1, "results", rows)};
    CHECK(document.tree != NULL);
    write_counts(&document, counts);
    return document.tree;
}

void submission_mark_dry_run(json_t *document, const size_t counts[VERDICTS])
{
    view_add(document, "valid", view_number(counts[VALID]));
    view_add(document, "dry_run", json_true());
}
