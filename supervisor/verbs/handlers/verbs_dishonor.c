/* returns dishonor, returns contest: what our bank sends back is made of the return's own records, and goes into the next file as any
 * payment does. */
#include <stdio.h>

#include "proto/level.h"
#include "proto/proposal.h"
#include "shard/state/inbound/returns.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

bool dishonor_refuses(struct call *c)
{
    for (size_t i = 0; i < c->request.transfers_count; i++) {
        if (c->request.transfers[i].dishonors != 0) {
            call_fail(
                c, SG_REFUSED,
                "a dishonored return cannot be submitted as a payment. Use 'shardgate returns dishonor'");
            return true;
        }
    }
    return false;
}

static void answer(struct call *c, const char *outcome, const struct transfer *t,
                   const struct submit_result *r)
{
    char day[DAY_TEXT_SIZE];
    bool is_dated = r != NULL && r->effective_day != 0;
    call_document(c, json_pack("{s:i,s:s,s:o,s:o,s:o,s:o,s:o}", "v", 1, "outcome", outcome, "id",
                               view_text(t->id), "item", view_number(t->dishonors), "window",
                               r == NULL || r->window.n == 0 ? json_null() : view_text(r->window),
                               "effective_date",
                               is_dated ? json_string(day_text((struct day){(int32_t)r->effective_day}, day))
                                        : json_null(),
                               "held", r != NULL && r->held ? view_text(r->reason) : json_null()));
}

static void submitted(struct shard_submit *submit, enum sg_err err, const struct submit_result *results)
{
    struct call *c = CONTAINER_OF(submit, struct call, exec.submit);
    char why[512];
    if (err != SG_OK) {
        call_retry(c, err, sg_err_text(err));
    } else if (results[0].outcome == OUTCOME_REJECTED) {
        call_fail(c, SG_CONFLICT, "%s", span_cstr(results[0].reason, why, sizeof why));
    } else {
        answer(c, outcome_name(results[0].outcome), submit->transfers, &results[0]);
    }
}

/* "2026-11-30,2026-12-01", or nothing. false: the call has been answered. */
static bool take_days(struct call *c, struct day *settled, struct day *returned)
{
    const size_t size = DAY_TEXT_SIZE - 1;
    struct span text = request_arg(&c->request, "date");
    *settled = *returned = DAY_NONE;
    if (text.n > 0 && (text.n != 2 * size + 1 || text.p[size] != ',' ||
                       day_parse(span_of(text.p, size), settled) != SG_OK ||
                       day_parse(span_of(text.p + size + 1, size), returned) != SG_OK)) {
        call_fail(c, SG_INVALID,
                  "date: give the day the entry settled and the day your bank returned it, such as "
                  "2026-11-30,2026-12-01");
        return false;
    }
    return true;
}

/* false: the call has been answered. */
static bool make(struct call *c, struct lane_slot *s, uint64_t item, struct transfer *out)
{
    struct call_view v;
    char why[256] = "";
    struct span code = request_arg(&c->request, "as");
    struct day settled, returned;
    if (!take_days(c, &settled, &returned) || !call_view_init(c, &v, s->lane, s->group)) {
        return false;
    }
    enum sg_err err = call_view_begin(&v);
    if (err == SG_OK) {
        err =
            c->request.kind == REQUEST_RETURNS_CONTEST
                ? state_contest(&v.rows, item, code, settled, returned, &c->exec.arena, out, why, sizeof why)
                : state_dishonor(&v.rows, item, code, request_arg(&c->request, "reason"), &c->exec.arena, out,
                                 why, sizeof why);
        call_view_end(&v);
    }
    if (err == SG_EXISTS) {
        answer(c, "folded", out, NULL);
    } else if (err != SG_OK) {
        call_fail(c, err, "%s",
                  why[0] != '\0' ? why
                                 : "the shard's leader cannot read the return from its replica. Try again");
    }
    return err == SG_OK;
}

/* Now the rows show all that anybody was told. */
static void rows_confirmed(struct group_read *read, enum sg_err err)
{
    struct call *c = CONTAINER_OF(read, struct call, exec.read);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    uint64_t item;
    if (err != SG_OK || s == NULL || s->shard == NULL) {
        call_retry(c, SG_NOTLEADER, "the leader could not reach a quorum of replicas in time");
        return;
    }
    arena_reset(&c->exec.arena); /* It may be tried many times. */
    struct transfer *t = arena_alloc(&c->exec.arena, sizeof *t);
    if (call_number(c, "id", 0, &item) && make(c, s, item, t)) {
        t->hold = (c->four_eyes & 1u << EYES_RELEASE) != 0; /* A second person lets it go. */
        c->exec.submit = (struct shard_submit){.transfers = t, .transfers_count = 1, .done = submitted};
        shard_submit(s->shard, &c->exec.submit);
    }
}

void verb_returns_dishonor(struct call *c, struct lane_slot *s)
{
    if (c->lane->level < LEVEL_DISHONOR) {
        call_fail(c, SG_REFUSED,
                  "this command needs format version %u of Shardgate's data, which the cluster does not use "
                  "yet. See 'shardgate upgrade status'",
                  LEVEL_DISHONOR);
        return;
    }
    c->exec.read = (struct group_read){.done = rows_confirmed};
    enum sg_err err = group_read(shard_group(s->shard), &c->exec.read);
    if (err != SG_OK) {
        call_retry(c, err == SG_BUSY ? SG_BUSY : SG_NOTLEADER, "the shard's leader is busy or has changed");
    }
}
