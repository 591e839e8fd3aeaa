/* Payments by what people remember of them. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/verbs/views/view_parts.h"

/* Up to so many digits and nothing else. */
static bool number_parse(const char *text, size_t digits_max, uint64_t *out)
{
    char *end;
    size_t n = 0;
    while (text[n] >= '0' && text[n] <= '9') {
        n++;
    }
    *out = strtoull(text, &end, 10);
    return n > 0 && n <= digits_max && text[n] == '\0';
}

bool view_dollars(struct span text, struct cents *out)
{
    char dollars[24];
    uint64_t n = 0;
    uint64_t cents = 0;
    char *dot;

    (void)span_cstr(text, dollars, sizeof dollars);
    dot = strchr(dollars, '.');
    bool has_cents = dot != NULL && strlen(dot) == 3 && number_parse(dot + 1, 2, &cents);
    if (dot != NULL) {
        *dot = '\0';
    }
    if ((dot != NULL && !has_cents) || !number_parse(dollars, 10, &n) || n + cents == 0) {
        return false;
    }
    out->n = (int64_t)(n * 100 + cents);
    return true;
}

static bool amount_parse(struct view *v, struct span text, struct cents *out)
{
    *out = (struct cents){0};
    return text.n == 0 || view_dollars(text, out) ||
           view_fail(v, SG_INVALID, "amount: expected dollars, such as 1250 or 1250.75");
}

/* Transfers of a day lie together: the ledger says where. Those of a time before there was one are told
 * by their own time. */
static enum sg_err narrow(struct view *v, int64_t from_ms, int64_t until_ms, struct transfer_query *q)
{
    struct ledger_row from, until;
    int64_t since_ms = 0;
    enum sg_err err = state_ledger_since(v->rows, &since_ms);
    if (err == SG_OK) {
        err = state_ledger_at(v->rows, from_ms, &from);
    }
    if (err == SG_OK) {
        err = state_ledger_at(v->rows, until_ms, &until);
    }
    if (err == SG_OK) {
        bool is_known = from_ms >= since_ms;
        q->first_seq = is_known ? from.accepted.count + 1 : 1;
        q->last_seq = until.accepted.count;
        q->from_ms = is_known ? 0 : from_ms;
        q->until_ms = is_known || until_ms == INT64_MAX ? 0 : until_ms;
    }
    return err;
}

static enum sg_err add_rows(struct view *v, struct page *page, const struct transfer_query *q, json_t *list)
{
    struct arena a = ARENA_INIT;
    struct payment_viewer viewer = {.arena = &a};
    struct transfer_row *rows = NULL;
    size_t count = 0;
    enum sg_err err = state_transfers_find(v->rows, page, q, &a, &rows, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        struct transfer t;
        json_t *o = NULL;
        err = view_content(v, &rows[i], &a, &t);
        err = err == SG_OK ? view_payment(v, &viewer, &rows[i], &t, PAYMENT_NONE, &o) : err;
        if (err == SG_OK) {
            view_append(list, o);
        }
    }
    arena_release(&a);
    return err;
}

/* Of 15 digits the first eight are those of the ODFI that the file was made with. */
static enum sg_err is_of_odfi(struct view *v, const struct file_row *f, uint64_t trace, bool *out)
{
    uint32_t sequence = (uint32_t)(trace % ((uint64_t)TRACE_SEQUENCE_MAX + 1));
    uint64_t whole = 0;
    enum sg_err err = state_trace_number(v->rows, &f->seal, sequence, &whole);
    *out = err == SG_OK && (trace == sequence || trace == whole);
    return err;
}

/* A payment that keeps its trace number has had it in each file that the bank rejected: the newest file alone tells of it. */
static enum sg_err is_newest(struct view *v, uint64_t file, uint64_t seq, uint32_t trace, bool *out)
{
    struct arena a = ARENA_INIT;
    struct transfer_row row = {.file = 0};
    struct former_row *formers = NULL;
    size_t count = 0;
    enum sg_err err = state_transfer_by_seq(v->rows, seq, &a, &row);
    err = err == SG_OK ? state_formers(v->rows, seq, &a, &formers, &count) : err;
    *out = row.file <= file || row.trace != trace;
    for (size_t i = 0; i < count; i++) {
        *out = *out && (formers[i].file <= file || formers[i].trace != trace);
    }
    arena_release(&a);
    return err == SG_NOTFOUND ? SG_OK : err; /* It was removed after its retention. */
}

/* It names one payment, or in years a second one; what else is asked for must be so of it, too. */
static enum sg_err add_traced(struct view *v, struct page *page, uint64_t trace, struct transfer_query *q,
                              json_t *list)
{
    struct arena a = ARENA_INIT;
    struct file_row f;
    struct page one = {.rows_max = 1};
    uint64_t seq = 0;
    bool is_it = false;
    page->rows_max = 1;
    uint32_t sequence = (uint32_t)(trace % ((uint64_t)TRACE_SEQUENCE_MAX + 1));
    enum sg_err err = state_file_of_trace(v->rows, page, sequence, &a, &f, &seq);
    if (err == SG_OK && seq >= q->first_seq && seq <= q->last_seq) {
        err = is_of_odfi(v, &f, trace, &is_it);
    }
    err = err == SG_OK && is_it ? is_newest(v, f.seal.file, seq, sequence, &is_it) : err;
    if (err == SG_OK && is_it) {
        q->first_seq = seq;
        q->last_seq = seq;
        err = add_rows(v, &one, q, list);
    }
    arena_release(&a);
    return err;
}

static bool trace_parse(struct view *v, struct span text, uint64_t *out)
{
    char digits[24];
    *out = 0;
    return text.n == 0 ||
           (number_parse(span_cstr(text, digits, sizeof digits), 15, out) &&
            *out % ((uint64_t)TRACE_SEQUENCE_MAX + 1) != 0) ||
           view_fail(v, SG_INVALID, "trace: expected all 15 digits of a trace number, or its last 7");
}

json_t *view_find(struct view *v, const struct view_args *args)
{
    struct transfer_query q = {.name = args->name};
    struct page page = {.after = args->from, .rows_max = view_limit(v)};
    uint64_t trace;
    int64_t from_ms;
    int64_t until_ms;

    if (!amount_parse(v, args->amount, &q.amount) || !trace_parse(v, args->trace, &trace) ||
        !view_day(v, args->date, &from_ms, &until_ms)) {
        return NULL;
    }
    json_t *list = json_array();
    enum sg_err err = narrow(v, from_ms, until_ms, &q);
    if (err == SG_OK) {
        err = trace != 0 ? add_traced(v, &page, trace, &q, list) : add_rows(v, &page, &q, list);
    }
    if (err != SG_OK) {
        json_decref(list);
        (void)view_fail(v, err,
                        err == SG_NOKEY
                            ? "cannot search by name: names are encrypted, and the key is not available here"
                            : "cannot read the payments from this node's replica");
        return NULL;
    }
    return view_page("transfers", list, page.more ? page.next : 0, page.more);
}
