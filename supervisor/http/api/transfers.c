/* POST /v1/transfers: payments to their shards, as 'shardgate transfers submit' sends them.
 *
 * One that comes alone is answered by the status: 201 when it is accepted, 200 when it folded, a problem when it was not
 * taken. Of a list, also of one, the document tells of each, and the status is 200 when all were taken, else 207.
 * A dry run has the same statuses, but 200 in place of 201.
 * A CSV file is answered as a list, and is submitted whole or not at all (supervisor/input/csv_submission.h). */
#include <stdio.h>
#include <string.h>

#include "supervisor/http/http.h"
#include "supervisor/http/routes.h"
#include "supervisor/input/csv_submission.h"
#include "supervisor/verbs/views/view.h"

struct posted {
    struct submission all;
    bool is_csv;
    bool is_checking; /* The dry run that comes before a CSV file is submitted. */
    struct csv_file csv;
    struct submit_batch *batches;
    size_t batches_count;
    size_t *at;        /* Of each batch: how far it has got, */
    size_t *asked;     /* and how many were sent last. */
    size_t next;       /* The batch that begins next. */
    size_t under_way;  /* Batches that wait for an answer. */
    uint64_t until_ms; /* Nothing is sent after this: nobody waits for an answer for ever. */
};

/* --- What became of one ----------------------------------------------------------------------------------- */

/* Its row is the document, whose "state" says so when it folded and was not paid. */
static void give_one(struct http_visit *v, struct posted *p, json_t *row)
{
    const struct result *r = &p->all.results[0];
    struct http_problem problem = {.status = 422,
                                   .code = reject_code_name(r->code),
                                   .title = "the payment was not accepted",
                                   .more = row};
    char text[HTTP_DETAIL_SIZE];

    if (r->verdict == ACCEPTED || r->verdict == FOLDED || r->verdict == VALID) {
        http_give_json(v, r->verdict == ACCEPTED ? 201 : 200, row);
        return;
    }
    if (r->verdict == REJECTED && r->code == REJECT_TOO_OLD) {
        problem =
            (struct http_problem){.status = 410,
                                  .code = reject_code_name(r->code),
                                  .title = "the ID belongs to a payment that is past its retention period",
                                  .more = row};
    } else if (r->verdict == REJECTED && r->code == REJECT_ID_USED) {
        problem = (struct http_problem){.status = 409,
                                        .code = reject_code_name(r->code),
                                        .title = "the ID is already used by a different payment",
                                        .more = row};
    } else if (r->verdict == REFUSED) {
        problem = (struct http_problem){.status = 403,
                                        .code = "refused",
                                        .title = "the payment was refused and not submitted",
                                        .more = row};
    } else if (r->verdict == UNAVAILABLE) {
        problem = (struct http_problem){.status = 503,
                                        .code = "unavailable",
                                        .title = "the payment was not submitted; send it again",
                                        .more = row};
    } else if (r->verdict == UNKNOWN) {
        problem = (struct http_problem){
            .status = 504,
            .code = "unknown",
            .title = "the outcome is unknown; send the same payment again, which is idempotent",
            .more = row};
    }
    http_give_problem(v, &problem, span_cstr(r->reason, text, sizeof text));
}

/* By the form of what was sent: a program that sends lists, now and then with one payment, reads lists. */
static bool is_one(const struct http_visit *v, const struct posted *p)
{
    const char *type = http_header(v->x, "Content-Type");
    bool is_json = type != NULL && strcspn(type, "; ") == strlen("application/json"); /* And not jsonl. */
    return p->all.list.count == 1 && !p->all.list.is_array && is_json;
}

static void give_csv(struct http_visit *v, struct posted *p)
{
    size_t counts[VERDICTS] = {0};
    json_t *rows = json_array();

    csv_submission_explain(&p->csv, &p->all, &v->arena);
    submission_rows(&p->all, rows, counts);
    json_t *document = submission_document(rows, counts);
    if (p->all.is_dry_run) {
        submission_mark_dry_run(document, counts);
    }
    csv_submission_describe(&p->csv, counts, document);
    http_give_json(v, counts[ACCEPTED] + counts[FOLDED] + counts[VALID] == p->all.list.count ? 200 : 207,
                   document);
}

static void finish(struct http_visit *v, struct posted *p)
{
    if (p->is_csv) {
        give_csv(v, p);
    } else if (is_one(v, p)) {
        size_t counts[VERDICTS] = {0};
        json_t *rows = json_array();
        submission_rows(&p->all, rows, counts);
        json_t *row = json_incref(json_array_get(rows, 0));
        json_decref(rows);
        if (p->all.is_dry_run) {
            view_add(row, "dry_run", json_true());
        }
        give_one(v, p, row);
    } else {
        struct bytes text = BYTES_NONE;
        bool are_taken = submission_text(&p->all, &text) == p->all.list.count;
        http_give_json_text(v, are_taken ? 200 : 207, &text);
    }
}

static void release_batches(struct posted *p)
{
    for (size_t i = 0; i < p->batches_count; i++) {
        arena_release(&p->batches[i].arena);
    }
}

static void release(void *work)
{
    struct posted *p = work;
    release_batches(p);
    csv_file_release(&p->csv);
    transfer_list_release(&p->all.list);
}

/* --- On their way --------------------------------------------------------------------------------------------- */

static void answered(struct http_visit *v, const struct reply *r, size_t number);

static void send_part(struct http_visit *v, struct posted *p, size_t number)
{
    struct request part;
    p->asked[number] = submission_part(&p->all, &p->batches[number], p->at[number], &part);
    http_ask(v, &part, answered, number);
    submission_part_release(&part);
}

static bool is_late(const struct http_visit *v, const struct posted *p)
{
    return http_now_ms(v) >= p->until_ms;
}

static void leave(struct posted *p, size_t number)
{
    submission_leave(&p->all, &p->batches[number], p->at[number],
                     "not submitted, because earlier payments took too long. Send it again");
}

static void group(struct http_visit *v, struct posted *p)
{
    release_batches(p);
    submission_group(&p->all, &v->arena, &p->batches, &p->batches_count);
    p->at = arena_array(&v->arena, p->batches_count, sizeof *p->at);
    p->asked = arena_array(&v->arena, p->batches_count, sizeof *p->asked);
    p->next = 0;
}

/* The transfers of a routing number go in their order, those of some of them at once. */
static void send_more(struct http_visit *v, struct posted *p)
{
    while (p->next < p->batches_count && is_late(v, p)) {
        leave(p, p->next++);
    }
    while (p->under_way < SUBMIT_SHARDS_INFLIGHT_MAX && p->next < p->batches_count) {
        p->under_way++;
        send_part(v, p, p->next++);
    }
}

static void go_on(struct http_visit *v, struct posted *p)
{
    send_more(v, p);
    if (p->under_way == 0 && p->is_checking) {
        p->is_checking = false;
        if (csv_submission_goes_on(&p->csv, &p->all)) {
            group(v, p);
            send_more(v, p);
        }
    }
    if (p->under_way == 0) {
        finish(v, p);
    }
}

static void answered(struct http_visit *v, const struct reply *r, size_t number)
{
    struct posted *p = v->work;
    struct submit_batch *b = &p->batches[number];
    p->at[number] = submission_take(&p->all, b, p->at[number], p->asked[number], r);
    if (p->at[number] < b->count && !is_late(v, p)) {
        send_part(v, p, number);
        return;
    }
    if (p->at[number] < b->count) {
        leave(p, number);
    }
    p->under_way--;
    go_on(v, p);
}

/* Of a draft of the IETF: what makes a repeated POST the same one. Here ids do that already. */
static struct span key_of(const struct http_visit *v)
{
    const char *text = http_header(v->x, "Idempotency-Key");
    struct span key = text == NULL ? SPAN_NONE : span_str(text);
    bool is_quoted = key.n >= 2 && key.p[0] == '"' && key.p[key.n - 1] == '"';
    return is_quoted ? span_of(key.p + 1, key.n - 2) : key;
}

/* The router has refused any value but true and false. */
static struct span arg_of(const struct http_visit *v, const char *name)
{
    for (size_t i = 0; i < v->target.args_count; i++) {
        if (span_is(v->target.args[i].name, name)) {
            return v->target.args[i].value;
        }
    }
    return SPAN_NONE;
}

static bool has_flag(const struct http_visit *v, const char *name)
{
    for (size_t i = 0; i < v->target.args_count; i++) {
        if (span_is(v->target.args[i].name, name) && !span_is(v->target.args[i].value, "false")) {
            return true;
        }
    }
    return false;
}

static bool has_invalid(const struct transfer_list *list)
{
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].reason.n > 0) {
            return true;
        }
    }
    return false;
}

static enum sg_err read_body(struct http_visit *v, struct posted *p, char why[CSV_WHY_SIZE])
{
    const struct transfer_usual usual = {.id = key_of(v), .count_max = HTTP_TRANSFERS_MAX};
    const struct csv_options o = {.columns = arg_of(v, "columns"),
                                  .defaults = arg_of(v, "defaults"),
                                  .unit = arg_of(v, "unit"),
                                  .date_order = arg_of(v, "date_order"),
                                  .cuts_names = has_flag(v, "cut_names"),
                                  .payments_max = HTTP_TRANSFERS_MAX};

    p->is_csv = http_has_type(v, HTTP_CSV);
    if (p->is_csv) {
        p->is_checking = !p->all.is_dry_run;
        p->all.is_dry_run = true;
        return csv_file_read(span_bytes(&v->x->body), &o, &v->arena, &p->csv, &p->all.list, why);
    }
    if (csv_has_options(&o)) {
        (void)snprintf(
            why, CSV_WHY_SIZE,
            "columns, defaults, unit, date_order and cut_names work only with 'Content-Type: " HTTP_CSV "'");
        return SG_INVALID;
    }
    return transfer_json_parse(span_bytes(&v->x->body), &usual, &v->arena, &p->all.list, why, CSV_WHY_SIZE);
}

void http_run_submit(struct http_visit *v)
{
    uint32_t patience_ms = http_options_of(v)->patience_ms;
    struct posted *p = arena_alloc(&v->arena, sizeof *p);
    char why[CSV_WHY_SIZE];

    v->work = p;
    v->release = release;
    p->all.is_dry_run = has_flag(v, "dry_run");
    enum sg_err err = read_body(v, p, why);
    if (err != SG_OK || has_invalid(&p->all.list)) {
        http_trace_invalid(v);
    }
    if (err == SG_TOOBIG) {
        http_fail_large(v, why);
        return;
    }
    if (err != SG_OK) {
        bool names_option = p->is_csv && strstr(why, " --") != NULL;
        http_fail(v, err, "%s%s", why,
                  names_option ? ". Over HTTP, options are query parameters, as in ?date_order=mdy" : "");
        return;
    }
    p->until_ms = http_now_ms(v) + (patience_ms != 0 ? patience_ms : HTTP_SUBMIT_MS);
    group(v, p);
    go_on(v, p);
}
