#include "supervisor/input/ach_submission.h"

#include "proto/base/mem.h"
#include <stdio.h>

bool ach_submission_settings(const struct reply *r, struct arena *a, struct settings *out)
{
    json_t *document = json_loadb(r->json.n == 0 ? "" : (const char *)r->json.p, r->json.n, 0, NULL);
    const json_t *exact = json_object_get(document, "shard_level");
    json_int_t level = json_integer_value(exact != NULL ? exact : json_object_get(document, "level"));
    json_decref(document);
    if (level < LEVEL_MIN || settings_decode(r->data, a, out) != SG_OK) {
        return false;
    }
    out->level = level < LEVEL_MAX ? (uint32_t)level : LEVEL_MAX;
    return true;
}

void ach_submission_begin(struct ach_submission *s, const struct ach_intake *in, struct aba shard,
                          struct arena *a)
{
    struct transfer_list *list = &s->all.list;
    size_t *items = arena_array(a, in->count, sizeof *items);
    list->items = mem_zalloc(in->count, sizeof *list->items);
    list->count = in->count;
    s->all.results = arena_array(a, list->count, sizeof *s->all.results);
    for (size_t i = 0; i < list->count; i++) {
        list->items[i] = (struct transfer_item){.line = in->lines[i], .transfer = in->transfers[i]};
        items[i] = i;
    }
    s->first = (struct submit_batch){.shard = shard, .items = items, .count = 1, .arena = ARENA_INIT};
    s->rest = (struct submit_batch){
        .shard = shard, .items = items + 1, .count = list->count - 1, .arena = ARENA_INIT};
}

void ach_submission_probe(struct ach_submission *s, struct ach_intake *in, const struct settings *settings,
                          struct arena *a)
{
    struct transfer_list *list = &s->all.list;
    struct ach_payments *payments = ach_payments_new(in, settings);
    struct transfer t;
    uint64_t line;

    *s = (struct ach_submission){.all.is_dry_run = true};
    while (settings->level >= LEVEL_STATUS && ach_payments_next(payments, a, &t, &line)) {
        *transfer_list_add(list) = (struct transfer_item){.line = line, .transfer = t};
        if (!transfer_is_file_reversal(&t)) { /* Each of these has an original of its own. */
            ach_payments_skip_batch(payments);
        }
    }
    ach_payments_free(payments);
    size_t *items = arena_array(a, list->count, sizeof *items);
    for (size_t i = 0; i < list->count; i++) {
        items[i] = i;
    }
    s->all.results = arena_array(a, list->count, sizeof *s->all.results);
    s->rest = (struct submit_batch){
        .shard = settings->shard.routing_number, .items = items, .count = list->count, .arena = ARENA_INIT};
}

const struct result *ach_submission_report(const struct ach_submission *s, ach_found found, void *impl)
{
    char text[512];

    for (size_t i = 0; i < s->all.list.count; i++) {
        const struct result *r = &s->all.results[i];
        if (r->verdict == UNAVAILABLE || r->verdict == REFUSED) {
            return r;
        }
        bool is_barred = r->verdict == REJECTED && transfer_is_file_reversal(&s->all.list.items[i].transfer);
        if (is_barred || (r->duplicate_of.n > 0 && r->verdict != FOLDED)) {
            (void)snprintf(text, sizeof text, "%s" SPAN_FMT,
                           r->held ? "it would be held as a duplicate: " : "", SPAN_ARG(r->reason));
            found(impl, &(struct ach_finding){
                            .line = s->all.list.items[i].line, .rule = ACH_RULE_PAYMENT, .text = text});
        }
    }
    return NULL;
}

bool ach_is_other_company(struct span more_errors)
{
    enum transfer_field field;
    struct span message;

    return rejection_next(&more_errors, &field, &message) && field == FIELD_ORIGINATOR;
}

/* Is the file over with its first payment? That was cancelled, by itself or with the file that it went into. One that
 * alone was refused, by a program that screens payments, say, was of this file all the same. */
static bool is_over(const struct result *first)
{
    return first->state != SUBMIT_STATE_NONE && !first->refused;
}

struct result ach_result_of_rest(struct result *first, const struct ach_intake *in, struct arena *a)
{
    if ((first->verdict == ACCEPTED || first->verdict == FOLDED) && !is_over(first)) {
        return (struct result){.verdict = NOT_SENT};
    }
    struct span reason = span_str("not sent, because the file's first payment was not accepted");
    enum verdict verdict = first->verdict == UNKNOWN ? UNAVAILABLE : first->verdict;
    if (is_over(first)) {
        reason = span_str(arena_printf(
            a,
            "not sent, because the file's first payment is %s. Payments accepted from this file earlier will "
            "still be sent, unless you cancel them with 'shardgate transfers cancel %s'",
            submit_state_name(first->state), in->id));
        verdict = REJECTED;
    } else if (first->verdict == REJECTED && first->code == REJECT_TOO_OLD) {
        /* No word of another modifier: under that the same file would be paid again. */
        reason = span_str(
            REASON_TOO_OLD
            "not sent, because this file was already accepted; see its first payment's result for details");
        return (struct result){.verdict = REJECTED, .reason = reason, .code = REJECT_TOO_OLD};
    } else if (first->code == REJECT_ID_USED && ach_is_other_company(first->more_errors)) {
        first->reason = span_str(REASON_ID_USED "with other content: " ACH_OTHER_COMPANY);
    } else if (first->verdict == REJECTED && first->duplicate_of.n == 0) {
        const char *ids =
            in->shard_key[0] != '\0'
                ? "a retry needs the same payments and shard key, and a different file needs a new ID. "
                  "Before you send a corrected file with a new ID"
                : "payment IDs come from the file's origin, date, time and modifier, so a different file "
                  "needs a new modifier. Before you send a corrected file with a new modifier";
        first->reason =
            span_str(arena_printf(a, "%.*s (%s, run 'shardgate transfers cancel %s')", (int)first->reason.n,
                                  (const char *)first->reason.p, ids, in->id));
    }
    return (struct result){.verdict = verdict, .reason = reason};
}

bool ach_submission_goes_on(struct ach_submission *s, const struct ach_intake *in, struct arena *a)
{
    s->rest.stop = ach_result_of_rest(&s->all.results[0], in, a);
    (void)submission_skip(&s->all, &s->rest, 0);
    return s->rest.stop.verdict == NOT_SENT;
}

const char *ach_outcome_of(const struct result *first, const size_t counts[VERDICTS])
{
    size_t all = 0;
    for (size_t i = 0; i < VERDICTS; i++) {
        all += counts[i];
    }
    size_t taken = counts[ACCEPTED] + counts[FOLDED];
    return is_over(first)                           ? submit_state_name(first->state)
           : counts[FOLDED] == all                  ? "folded"
           : taken == all                           ? "accepted"
           : taken > 0                              ? "incomplete"
           : counts[UNKNOWN] > 0                    ? "unknown"
           : counts[REJECTED] + counts[REFUSED] > 0 ? "refused"
                                                    : "unavailable";
}

const char *ach_submission_outcome(const struct ach_submission *s)
{
    size_t counts[VERDICTS] = {0};
    for (size_t i = 0; i < s->all.list.count; i++) {
        counts[s->all.results[i].verdict]++;
    }
    return ach_outcome_of(&s->all.results[0], counts);
}

void ach_submission_release(struct ach_submission *s)
{
    transfer_list_release(&s->all.list);
    arena_release(&s->first.arena);
    arena_release(&s->rest.arena);
}
