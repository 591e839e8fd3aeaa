#include "supervisor/http/api/taking.h"

#include <stdio.h>

#include "proto/level.h"
#include "shard/ach/format/records.h"
#include "supervisor/http/http.h"
#include "supervisor/verbs/views/view.h"

static void release(void *work)
{
    struct http_taking *t = work;
    bytes_release(&t->text);
    json_decref(t->findings);
    ach_submission_release(&t->payments);
}

void http_taking_init(struct http_visit *v, struct http_taking *t)
{
    *t = (struct http_taking){.findings = json_array()};
    v->work = t;
    v->release = release;
}

void http_taking_find(struct http_taking *t, uint64_t line, unsigned column, enum ach_rule rule,
                      const char *text)
{
    view_ach_finding(t->findings,
                     &(struct ach_finding){.line = line, .column = column, .rule = rule, .text = text});
}

static void answered(struct http_visit *v, const struct reply *r, size_t number);

static void send_part(struct http_visit *v, struct http_taking *t)
{
    struct request part;
    t->asked = submission_part(&t->payments.all, t->batch, t->at, &part);
    http_ask(v, &part, answered, 0);
    submission_part_release(&part);
}

static void probe_next(struct http_visit *v, struct http_taking *t)
{
    if (t->at < t->batch->count) {
        send_part(v, t);
        return;
    }
    const struct result *unchecked = ach_submission_report(&t->payments, view_ach_finding, t->findings);
    if (unchecked != NULL) {
        http_fail(v, unchecked->verdict == REFUSED ? SG_REFUSED : SG_UNAVAILABLE, SPAN_FMT,
                  SPAN_ARG(unchecked->reason));
        return;
    }
    ach_submission_release(&t->payments);
    t->payments = (struct ach_submission){.all.results = NULL};
    (json_array_size(t->findings) > 0 ? t->refused : t->done)(v, t);
}

/* The first payment alone, which has the file's id; then the others. */
static void answered(struct http_visit *v, const struct reply *r, size_t number)
{
    struct http_taking *t = v->work;
    struct ach_submission *s = &t->payments;
    (void)number;
    t->at = submission_take(&s->all, t->batch, t->at, t->asked, r);
    if (t->is_dry) {
        probe_next(v, t);
        return;
    }
    if (t->batch == &s->first) {
        if (!ach_submission_goes_on(s, &t->intake, &v->arena)) {
            t->done(v, t);
            return;
        }
        t->batch = &s->rest;
        t->at = 0;
    }
    if (t->at < t->batch->count && http_now_ms(v) >= t->until_ms) {
        submission_leave(&s->all, t->batch, t->at,
                         "not submitted, because earlier payments took too long. Send the file again");
        t->at = t->batch->count;
    }
    if (t->at < t->batch->count) {
        send_part(v, t);
    } else {
        t->done(v, t);
    }
}

/* By which the leader judges. */
static void judge(struct http_visit *v, const struct reply *r, size_t number)
{
    struct http_taking *t = v->work;
    struct settings s;
    (void)number;
    if (r->err != SG_OK) {
        http_give_reply(v, r);
        return;
    }
    if (!ach_submission_settings(r, &v->arena, &s)) {
        http_fail(v, SG_UNAVAILABLE,
                  "cannot validate the file on this node, because the shard's leader runs a newer version. "
                  "Try another node");
        return;
    }
    enum sg_err err = ach_intake_payments(&t->intake, &s, &v->arena);
    if (err == SG_OK && t->look != NULL) {
        t->look(v, t, &s);
    }
    if (err != SG_OK || json_array_size(t->findings) > 0) {
        t->refused(v, t);
        return;
    }
    if (t->is_dry) {
        ach_submission_probe(&t->payments, &t->intake, &s, &v->arena);
        t->batch = &t->payments.rest;
        probe_next(v, t);
        return;
    }
    ach_submission_begin(&t->payments, &t->intake, t->shard, &v->arena);
    t->batch = &t->payments.first;
    send_part(v, t);
}

void http_taking_begin(struct http_visit *v, struct http_taking *t, struct bytes *text)
{
    uint32_t patience_ms = http_options_of(v)->patience_ms;
    t->until_ms = http_now_ms(v) + (patience_ms != 0 ? patience_ms : HTTP_SUBMIT_MS);
    t->text = *text;
    *text = BYTES_NONE;
    enum sg_err err = ach_intake_open(&t->intake, (struct ach_content){.all = span_bytes(&t->text)},
                                      t->forgiven, view_ach_finding, t->findings);
    if (err == SG_OK && t->name.n > 0 && t->intake.destination.n != 0 &&
        t->intake.destination.n != t->shard.n) {
        http_taking_find(t, 1, FH_DESTINATION_AT + 1, ACH_RULE_DESTINATION,
                         "the immediate destination differs from the routing number that the shard key is "
                         "mapped to. Correct the file header, or use another shard key");
        err = SG_INVALID;
    }
    t->shard = t->intake.destination.n != 0 ? t->intake.destination : t->shard;
    if (err == SG_OK && t->name.n > 0 && !ach_intake_name(&t->intake, t->name, t->key)) {
        http_fail(
            v, SG_INVALID,
            "the file ID may have up to %d characters and the shard key up to %d, from A-Z a-z 0-9 - _ .",
            ACH_INTAKE_NAME_SIZE_MAX, ACH_INTAKE_KEY_SIZE_MAX);
        return;
    }
    if (err == SG_OK && t->shard.n == 0) {
        http_taking_find(t, 1, FH_DESTINATION_AT + 1, ACH_RULE_DESTINATION,
                         "the immediate destination is not a routing number. Name the shard with "
                         "routing_number in the query string");
        err = SG_INVALID;
    }
    if (err != SG_OK) {
        t->refused(v, t);
        return;
    }
    if (t->intake.entries_count > HTTP_TRANSFERS_MAX) { /* Each takes much more than its line. */
        char why[HTTP_DETAIL_SIZE];
        (void)snprintf(why, sizeof why,
                       "the file has %zu payments, and the limit for one request is %d. Submit it with "
                       "'shardgate transfers submit FILE', or put it in a node's intake directory",
                       t->intake.entries_count, HTTP_TRANSFERS_MAX);
        http_fail_large(v, why);
        return;
    }
    const struct request r = {.kind = REQUEST_SHARDS_SETTINGS, .routing_number = t->shard};
    http_ask(v, &r, judge, 0);
}
