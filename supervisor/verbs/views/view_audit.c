/* The audit trail as JSON. */
#include <string.h>

#include "supervisor/audit/audit.h"
#include "supervisor/verbs/views/view_parts.h"

/* Without a wanted text, or with one that is this. */
static bool is_asked_for(struct span wanted, struct span text)
{
    return wanted.n == 0 || span_eq(wanted, text);
}

static bool is_wanted(const struct view *v, const struct view_args *args, const struct audit_record *r)
{
    char time[TIME_TEXT_SIZE];
    return (v->sight == NULL || sight_has(v->sight, r->routing_number)) && r->kind != AUDIT_OUTCOME &&
           r->kind != AUDIT_SIGNED && is_asked_for(args->by, r->who) && is_asked_for(args->verb, r->verb) &&
           (args->since.n == 0 || span_cmp(span_str(time_text(r->time_ms, time)), args->since) >= 0);
}

static void add_outcome(json_t *o, const struct audit_record *r)
{
    view_add(o, "outcome", json_string(r->outcome == SG_OK ? "done" : sg_err_name(r->outcome)));
    view_add(o, "text", view_text(r->text));
}

static json_t *record_json(const struct audit_link *l)
{
    const struct audit_record *r = &l->record;
    char aba[ABA_TEXT_SIZE];
    char digest[2 * DIGEST_SIZE + 1];
    return json_pack(
        "{s:o,s:o,s:s,s:o,s:o,s:o,s:o,s:s,s:o,s:o,s:s}", "number", view_number(l->number), "time",
        view_time(r->time_ms), "kind", audit_kind_name(r->kind), "node", view_text(r->node), "who",
        view_text(r->who), "from", view_text(r->from), "verb", view_text(r->verb), "routing_number",
        r->routing_number.n == 0 ? "" : aba_text(r->routing_number, aba), "subject", view_text(r->subject),
        "reason", view_text(r->reason), "arguments", hex_text(r->arguments, digest));
}

/* A record, and of an act what became of it. */
static enum sg_err add_record(struct view *v, struct arena *a, const struct audit_link *l, json_t *list)
{
    struct audit_link outcome;
    uint64_t number = 0;
    enum sg_err err = l->record.kind == AUDIT_ACT ? audit_outcome(v->rows, l->number, &number) : SG_OK;
    if (err == SG_OK && number != 0) {
        err = audit_link(v->rows, number, a, &outcome);
    }
    if (err != SG_OK) {
        return err;
    }
    json_t *o = record_json(l);
    if (number != 0) {
        add_outcome(o, &outcome.record);
    } else if (l->record.kind == AUDIT_ACT) {
        view_add(o, "outcome", json_string("unknown"));
        view_add(o, "text", json_string(""));
    } else {
        add_outcome(o, &l->record);
        view_add(o, "count", view_number(l->record.count));
    }
    view_append(list, o);
    return SG_OK;
}

/* Times are compared as text, so since may stop anywhere after the year. */
static bool is_time_prefix(struct span since)
{
    static const char form[] = "0000-00-00T00:00:00";
    size_t n = since.n - (since.p[since.n - 1] == 'Z');
    bool is_valid = n >= strlen("0000");
    struct day day;

    for (size_t i = 0; is_valid && i < n && form[i] != '\0'; i++) {
        is_valid = form[i] == '0' ? since.p[i] >= '0' && since.p[i] <= '9' : since.p[i] == (uint8_t)form[i];
    }
    return is_valid &&
           (n < DAY_TEXT_SIZE - 1 || day_parse(span_of(since.p, DAY_TEXT_SIZE - 1), &day) == SG_OK);
}

bool view_is_caller(struct span who)
{
    const struct span token = span_str("token ");
    return span_is(who, CALLER_LOCAL) || (who.n > 0 && memchr(who.p, '/', who.n) != NULL) ||
           (who.n >= token.n && span_eq(span_of(who.p, token.n), token));
}

json_t *view_audit(struct view *v, const struct view_args *args)
{
    if (args->by.n > 0 && !view_is_caller(args->by)) {
        (void)view_fail(v, SG_INVALID,
                        "by: expected a caller such as user/alice, service/payroll or " CALLER_LOCAL);
        return NULL;
    }
    if (args->since.n > 0 && !is_time_prefix(args->since)) {
        (void)view_fail(v, SG_INVALID,
                        "since: expected a day or time in UTC, such as 2026-11-30 or 2026-11-30T14:00:00Z");
        return NULL;
    }
    struct arena a = ARENA_INIT;
    struct audit_state s;
    json_t *list = json_array();
    size_t bytes = 0;
    enum sg_err err = audit_state(v->rows, &s);
    uint64_t at = err == SG_OK && (args->from == 0 || args->from > s.next) ? s.next : args->from;

    for (size_t n = 0; err == SG_OK && at > s.first && n < LIST_VISITS_MAX && bytes < LIST_SIZE_SOFT_BYTES &&
                       json_array_size(list) < view_limit(v);
         n++) {
        struct audit_link l;
        arena_reset(&a);
        err = audit_link(v->rows, --at, &a, &l);
        if (err == SG_OK && is_wanted(v, args, &l.record)) {
            bytes += l.encoded.n;
            err = add_record(v, &a, &l, list);
        }
    }
    arena_release(&a);
    if (err != SG_OK) {
        (void)view_fail(v, err, "cannot read audit record %llu on this node" VIEW_CHECK_DAMAGE,
                        (unsigned long long)at);
        json_decref(list);
        return NULL;
    }
    return view_page("records", list, at, at > s.first);
}

/* --- From the oldest on ----------------------------------------------------------------- */

/* Links behind a number, as many as one answer takes. f adds one to what it makes. */
struct walk {
    struct view *view;
    struct audit_state state;
    uint64_t at;         /* The last that was looked at. */
    struct digest chain; /* Of it. */
    size_t bytes;
    json_t *list, *other;
    enum sg_err (*f)(struct walk *w, struct arena *a, const struct audit_link *l);
};

/* What the first link must follow from. */
static enum sg_err walk_begin(struct walk *w, struct arena *a, uint64_t after)
{
    struct audit_link before;
    enum sg_err err = audit_state(w->view->rows, &w->state);
    bool is_first = after + 1 <= w->state.first;
    w->at = is_first ? w->state.first - 1 : after < w->state.next ? after : w->state.next - 1;
    w->chain = w->state.before;
    if (err == SG_OK && !is_first && w->at >= w->state.first) {
        err = audit_link(w->view->rows, w->at, a, &before);
        w->chain = before.chain;
    }
    return err;
}

static json_t *walk_fail(struct walk *w, enum sg_err err)
{
    (void)view_fail(w->view, err, "cannot read audit record %llu on this node" VIEW_CHECK_DAMAGE,
                    (unsigned long long)w->at);
    json_decref(w->list);
    json_decref(w->other);
    return NULL;
}

static enum sg_err walk_on(struct walk *w, struct arena *a, size_t rows_max)
{
    enum sg_err err = SG_OK;
    for (size_t n = 0;
         err == SG_OK && w->at + 1 < w->state.next && n < rows_max && w->bytes < LIST_SIZE_SOFT_BYTES; n++) {
        struct audit_link l;
        arena_reset(a);
        err = audit_link(w->view->rows, ++w->at, a, &l);
        if (err == SG_OK) {
            err = w->f(w, a, &l);
            w->chain = l.chain;
        }
    }
    return err;
}

static json_t *hex_json(struct span s)
{
    struct bytes text = BYTES_NONE;
    (void)hex_text(s, (char *)bytes_extend(&text, 2 * s.n + 1));
    json_t *value = json_string((const char *)text.p);
    bytes_release(&text);
    return value;
}

static void add_fault(struct walk *w, uint64_t number, const char *text)
{
    view_append(w->list, json_pack("{s:o,s:s}", "number", view_number(number), "text", text));
}

static enum sg_err check_link(struct walk *w, struct arena *a, const struct audit_link *l)
{
    const struct audit_record *r = &l->record;
    struct audit_link head;
    struct digest chain = audit_chain(&w->chain, l->number, l->encoded);
    enum sg_err err = SG_OK;
    if (memcmp(&chain, &l->chain, sizeof chain) != 0) {
        add_fault(w, l->number,
                  "does not match the hash of the previous record, so one of the two was changed");
    }
    if (r->kind == AUDIT_SIGNED) {
        if (r->head >= w->state.first) {
            err = r->head < l->number ? audit_link(w->view->rows, r->head, a, &head) : SG_CORRUPT;
            if (err == SG_OK && !span_eq(span_of(head.chain.b, DIGEST_SIZE), r->head_chain)) {
                add_fault(
                    w, r->head,
                    "does not match its later signature, so the record was changed after it was signed");
            }
        }
        w->bytes += r->certificate.n + r->signature.n;
        view_append(w->other, json_pack("{s:o,s:o,s:o,s:o,s:o,s:o}", "number", view_number(l->number),
                                        "cluster", view_text(r->subject), "head", view_number(r->head),
                                        "chain", hex_json(r->head_chain), "signature", hex_json(r->signature),
                                        "certificate", hex_json(r->certificate)));
    }
    return err;
}

json_t *view_audit_check(struct view *v, uint64_t after)
{
    struct arena a = ARENA_INIT;
    struct walk w = {.view = v, .list = json_array(), .other = json_array(), .f = check_link};
    enum sg_err err = walk_begin(&w, &a, after);
    uint64_t from = w.at;
    err = err == SG_OK ? walk_on(&w, &a, LIST_VISITS_MAX) : err;
    arena_release(&a);
    if (err != SG_OK) {
        return walk_fail(&w, err);
    }
    bool more = w.at + 1 < w.state.next;
    if (!more && memcmp(&w.chain, &w.state.head, sizeof w.chain) != 0) {
        add_fault(
            &w, w.at,
            "is not the last record that was written, so the end of the audit trail was changed or removed");
    }
    return json_pack("{s:i,s:o,s:o,s:o,s:o,s:o,s:o,s:b}", "v", 1, "first", view_number(w.state.first), "last",
                     view_number(w.state.next - 1), "checked", view_number(w.at - from), "faults", w.list,
                     "signatures", w.other, "next", view_number(w.at), "more", more);
}

static enum sg_err add_link(struct walk *w, struct arena *a, const struct audit_link *l)
{
    json_t *o = record_json(l);
    (void)a;
    add_outcome(o, &l->record);
    if (l->record.kind == AUDIT_ACT) { /* It has a record of its own. */
        view_add(o, "outcome", json_string(""));
    }
    view_add(o, "count", view_number(l->record.count));
    view_add(o, "process", hex_json(span_of(&l->record.process, sizeof l->record.process)));
    view_add(o, "sequence", view_number(l->record.sequence));
    view_add(o, "act", view_number(l->record.act));
    view_add(o, "chain", hex_json(span_of(l->chain.b, DIGEST_SIZE)));
    view_add(o, "record", hex_json(l->encoded));
    view_append(w->list, o);
    w->bytes += l->encoded.n;
    return SG_OK;
}

json_t *view_audit_links(struct view *v, uint64_t after)
{
    struct arena a = ARENA_INIT;
    struct walk w = {.view = v, .list = json_array(), .f = add_link};
    enum sg_err err = walk_begin(&w, &a, after);
    err = err == SG_OK ? walk_on(&w, &a, view_limit(v)) : err;
    arena_release(&a);
    return err != SG_OK ? walk_fail(&w, err) : view_page("records", w.list, w.at, w.at + 1 < w.state.next);
}
