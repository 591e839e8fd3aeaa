/* POST /v1/files: a NACHA file as payments, as 'shardgate transfers submit FILE.ach' takes it: as a whole or not at all. */
#include <string.h>

#include "supervisor/http/routes.h"
#include "supervisor/http/api/taking.h"
#include "supervisor/verbs/views/view.h"

static json_t *document_of(const struct http_taking *t, const char *outcome)
{
    char aba[ABA_TEXT_SIZE];
    json_t *o = json_pack("{s:i,s:s?,s:s,s:s,s:I,s:I,s:I}", "v", 1, "routing_number",
                          t->shard.n == 0 ? NULL : aba_text(t->shard, aba), "id", t->intake.id, "outcome",
                          outcome, "entries", (json_int_t)t->intake.count, "debit_cents",
                          (json_int_t)t->intake.debit.n, "credit_cents", (json_int_t)t->intake.credit.n);
    CHECK(o != NULL);
    return o;
}

static void refuse(struct http_visit *v, struct http_taking *t)
{
    json_t *more = document_of(t, "refused");
    http_trace_invalid(v);
    view_add(more, "findings", json_incref(t->findings));
    const struct http_problem p = {
        .status = 422, .code = "rejected", .title = "the file was not accepted", .more = more};
    http_give_problem(v, &p, "no payments were submitted. The findings list each error by line and rule");
}

/* Only what was not taken: a file may have as many payments as an answer has no room for. */
static void add_results(const struct http_taking *t, json_t *o)
{
    size_t counts[VERDICTS] = {0};
    json_t *all = json_array();
    json_t *left = json_array();
    submission_rows(&t->payments.all, all, counts);
    for (size_t i = 0; i < json_array_size(all); i++) {
        enum verdict verdict = t->payments.all.results[i].verdict;
        if (verdict != ACCEPTED && verdict != FOLDED && json_array_size(left) < ACH_FINDINGS_MAX) {
            CHECK(json_array_append(left, json_array_get(all, i)) == 0);
        }
    }
    json_decref(all);
    json_t *document = submission_document(left, counts);
    CHECK(json_object_update_missing(o, document) == 0);
    json_decref(document);
}

static void finish(struct http_visit *v, struct http_taking *t)
{
    static const struct row {
        const char *outcome;
        unsigned status;
        const char *code, *title;
    } rows[] = {
        {"accepted", 201, NULL, NULL},
        {"folded", 200, NULL, NULL},
        {"incomplete", 207, NULL, NULL},
        {"cancelled", 409, "conflict", "the file was canceled"},
        {"abandoned", 409, "conflict", "the outbound file with its payments was abandoned"},
        {"refused", 409, "conflict", "the file was rejected because its first payment was rejected"},
        {"unavailable", 503, "unavailable", "nothing was submitted. Send the file again"},
        {"unknown", 504, "unknown",
         "the outcome is unknown. Send the same file again; no payment is accepted twice"},
    };
    if (t->is_dry) {
        http_give_json(v, 200, document_of(t, "right"));
        return;
    }
    const char *outcome = ach_submission_outcome(&t->payments);
    const struct row *row = rows;
    while (strcmp(row->outcome, outcome) != 0) {
        row++;
        CHECK(row < rows + sizeof rows / sizeof rows[0]);
    }
    json_t *o = document_of(t, outcome);
    add_results(t, o);
    if (row->code == NULL) {
        http_give_json(v, row->status, o);
        return;
    }
    char why[HTTP_DETAIL_SIZE];
    const struct result *first = &t->payments.all.results[0];
    bool has_no_right = first->verdict == REFUSED;
    const struct http_problem p = {.status = has_no_right ? 403 : row->status,
                                   .code = has_no_right ? "refused" : row->code,
                                   .title = row->title,
                                   .more = o};
    http_give_problem(v, &p, span_cstr(first->reason, why, sizeof why));
}

static struct span arg_of(const struct http_visit *v, const char *name)
{
    for (size_t i = 0; i < v->target.args_count; i++) {
        if (span_is(v->target.args[i].name, name)) {
            return v->target.args[i].value;
        }
    }
    return SPAN_NONE;
}

void http_run_files(struct http_visit *v)
{
    struct http_taking *t = arena_alloc(&v->arena, sizeof *t);
    struct span shard = arg_of(v, "routing_number");
    struct span lenient = arg_of(v, "lenient");
    char text[HTTP_DETAIL_SIZE];
    const char *why = "";

    http_taking_init(v, t);
    t->is_dry = arg_of(v, "dry_run").n > 0;
    t->refused = refuse;
    t->done = finish;
    if (shard.n > 0 && aba_parse(shard, &t->shard, &why) != SG_OK) {
        http_fail(v, SG_INVALID, "routing_number: %s", why);
        return;
    }
    if (lenient.n > 0 && ach_leniencies_parse(lenient, &t->forgiven, text, sizeof text) != SG_OK) {
        http_fail(v, SG_INVALID, "lenient: %s", text);
        return;
    }
    http_taking_begin(v, t, &v->x->body); /* It is large, and nobody else reads it. */
}
