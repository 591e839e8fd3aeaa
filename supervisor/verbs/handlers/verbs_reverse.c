/* files reverse: each payment of a file is taken back by a reversal of its own, some at a time. Their ids
 * follow from the file, so whoever asks again, of any leader, goes on where it ended: what is taken back already is found
 * in the rows, and nothing is written for it.
 *
 * A file may have more payments than one request has time for. So it answers in half of that how far it is, and is asked
 * again from there on, as a list is. */
#include <stdio.h>

#include "proto/level.h"
#include "shard/state/state.h"
#include "supervisor/node/requests/rights.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"
#include "shard/state/transfers/filter.h"
#include "shard/state/rows/counters.h"

/* Lies in the call's arena, as what it points to. */
struct file_reversal {
    struct work work; /* Reads the next members. */
    struct call *call;
    struct call_view v;
    struct transfer *next; /* Of them, those to submit: in the arena of the present try. */
    size_t next_count;
    uint64_t file;
    size_t members_count, place; /* Of the file, and the one that comes next. */
    uint64_t until_ms;           /* Then it answers. */
    size_t without_money;        /* Prenotes and remittance data: there is nothing to take back. */
    size_t requeued; /* The bank has rejected them here: they are in another file, or wait for one. */
    size_t outcomes[OUTCOMES];
    struct span metadata;           /* Of each reversal: the reason. */
    struct transfer *originals;     /* Beside next. */
    struct money reversals;         /* That were accepted. */
    struct submit_result *rejected; /* With room for those of one submission more than it answers with. */
};

static void reply_how_far(struct call *c, const struct file_reversal *r)
{
    char aba[ABA_TEXT_SIZE];
    json_t *refused = json_array();
    for (size_t i = 0; i < r->outcomes[OUTCOME_REJECTED]; i++) {
        view_append(refused, json_pack("{s:o,s:o}", "id", view_text(r->rejected[i].id), "reason",
                                       view_text(r->rejected[i].reason)));
    }
    call_document(c, json_pack("{s:i,s:s,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:o,s:b,s:o,s:b}", "v", 1,
                               "routing_number", aba_text(c->request.routing_number, aba), "file",
                               view_number(r->file), "accepted", view_number(r->outcomes[OUTCOME_ACCEPTED]),
                               "folded", view_number(r->outcomes[OUTCOME_FOLDED]), "rejected",
                               view_number(r->outcomes[OUTCOME_REJECTED]), "without_money",
                               view_number(r->without_money), "requeued", view_number(r->requeued), "refused",
                               refused, "entries", view_number(r->members_count), "next",
                               view_number(r->place), "more", r->place < r->members_count, "payments",
                               view_money(r->reversals), "dry_run", call_flag(c, "dry_run")));
}

/* Is this payment taken back by the reversal of this id, which goes or has gone? */
static enum sg_err is_taken_back(struct rows *rows, const struct transfer_row *row, struct span id,
                                 struct arena *a, bool *is_it)
{
    struct transfer_row later;
    struct transfer t;
    *is_it = false;
    if (row->reversed_by == 0) {
        return SG_OK;
    }
    enum sg_err err = state_transfer_by_seq(rows, row->reversed_by, a, &later);
    if (err == SG_OK) {
        err = transfer_decode(later.encoded, a, &t);
        *is_it = err == SG_OK && later.state != TRANSFER_CANCELLED && span_eq(t.id, id);
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

static struct payment_filter filter_of(const struct request *request)
{
    return (struct payment_filter){request_arg(request, "originator"),
                                   request_arg(request, "submitted_file")};
}

static struct span reason_metadata(struct call *c)
{
    struct span reason = request_arg(&c->request, "reason");
    if (reason.n == 0) {
        return SPAN_NONE;
    }
    json_t *o =
        json_pack("{s:o}", "reason",
                  view_text(span_of(reason.p, reason.n < REASON_SIZE_MAX ? reason.n : REASON_SIZE_MAX)));
    size_t size = json_dumpb(o, NULL, 0, JSON_COMPACT | JSON_ENSURE_ASCII);
    char *text = arena_array(&c->arena, size, 1);
    size = json_dumpb(o, text, size, JSON_COMPACT | JSON_ENSURE_ASCII);
    json_decref(o);
    return span_of(text, size);
}

/* The reversal of the member with this seq, if there is anything left to take back. */
static enum sg_err reversal_of(struct file_reversal *r, uint64_t seq, struct transfer *out, bool *is_wanted)
{
    struct rows *rows = &r->v.rows;
    struct arena *a = &r->call->exec.arena;
    struct transfer_row row;
    struct transfer t;
    bool is_done = false;
    enum sg_err err = state_transfer_by_seq(rows, seq, a, &row);
    err = err == SG_OK ? transfer_decode(row.encoded, a, &t) : err;
    if (err != SG_OK) {
        return err;
    }
    if (!filter_selects(filter_of(&r->call->request), &t)) {
        return SG_OK;
    }
    r->originals[r->next_count] = t;
    *out = (struct transfer){.metadata = r->metadata,
                             .id = span_str(arena_printf(a, "reversal-%llu-%llu", (unsigned long long)r->file,
                                                         (unsigned long long)seq)),
                             .routing_number = t.routing_number,
                             .effective_date = DAY_NONE,
                             .reverses = t.id};
    err = is_taken_back(rows, &row, out->id, a, &is_done);
    bool is_here = row.file == r->file;
    is_done = is_done && is_here;
    *is_wanted = err == SG_OK && t.amount.n > 0 && !is_done && is_here;
    r->requeued += is_here ? 0 : 1;
    r->without_money += is_here && t.amount.n == 0 ? 1 : 0;
    r->outcomes[OUTCOME_FOLDED] += is_done ? 1 : 0;
    return err;
}

/* The next members, FILE_REVERSE_TRANSFERS at most, and those of them to submit. On a read worker: many who ask may have
 * waited for a leader, and then all begin in one turn of its loop. */
static void take(struct work *w)
{
    struct file_reversal *r = CONTAINER_OF(w, struct file_reversal, work);
    struct arena *a = &r->call->exec.arena;
    struct file_row file = {.state = FILE_SEALED};
    uint64_t *members = NULL;
    size_t members_count = 0;

    arena_reset(a);
    r->next = arena_array(a, FILE_REVERSE_TRANSFERS, sizeof *r->next);
    r->originals = arena_array(a, FILE_REVERSE_TRANSFERS, sizeof *r->originals);
    r->next_count = 0;
    if (call_view_begin(&r->v) != SG_OK) {
        return;
    }
    r->file = view_file_number(&r->v.view, request_arg(&r->call->request, "file"));
    enum sg_err err = r->file != 0 ? state_file(&r->v.rows, r->file, a, &file) : r->v.view.err;
    const char *why = NULL;
    if (err == SG_OK && r->place == 0) {
        err = filter_check(&r->v.rows, filter_of(&r->call->request), a, &why);
    }
    if (why != NULL) {
        r->v.view.err = err = SG_NOTFOUND;
        (void)snprintf(r->v.view.why, sizeof r->v.view.why, "%s", why);
    }
    if (err == SG_OK) {
        r->members_count = file.seal.totals.entries;
        err = state_file_members_from(&r->v.rows, r->file, r->place, a, &members, &members_count);
    }
    for (size_t i = 0; err == SG_OK && i < members_count && i < FILE_REVERSE_TRANSFERS; i++) {
        bool is_wanted = false;
        err = reversal_of(r, members[i], &r->next[r->next_count], &is_wanted);
        r->next_count += is_wanted ? 1 : 0;
        r->place += err == SG_OK ? 1 : 0;
    }
    r->members_count =
        err == SG_OK && members_count == 0 ? r->place : r->members_count; /* Whatever its totals say. */
    call_view_end(&r->v);
    if (err != SG_OK && r->v.view.err == SG_OK) {
        r->v.view.err = err;
        (void)snprintf(r->v.view.why, sizeof r->v.view.why,
                       "the leader cannot read the payments of this file. Try again");
    }
}

static void submit_next(struct call *c, struct lane_slot *s);

static void go_on(struct call *c)
{
    const struct file_reversal *r = c->exec.reversal;
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    bool is_full = r->outcomes[OUTCOME_REJECTED] >= FILE_REVERSE_REFUSED;

    if (r->place >= r->members_count || is_full || loop_now_ms(c->lane->loop) >= r->until_ms) {
        reply_how_far(c, r);
    } else if (s == NULL || s->shard == NULL || c->lane->leaving_stopped) {
        call_retry(c, SG_UNKNOWN,
                   "only some payments were reversed. Run the command again; no payment is reversed twice");
    } else {
        submit_next(c, s);
    }
}

static void some_done(struct shard_submit *submit, enum sg_err err, const struct submit_result *results)
{
    struct call *c = CONTAINER_OF(submit, struct call, exec.submit);
    struct file_reversal *r = c->exec.reversal;

    if (err != SG_OK) {
        call_retry(c, err, sg_err_text(err));
        return;
    }
    for (size_t i = 0; i < submit->transfers_count; i++) {
        /* One that was there and did nothing, for it was cancelled, is not taken back either. */
        bool is_refused = results[i].outcome == OUTCOME_REJECTED || results[i].state != SUBMIT_STATE_NONE;
        if (is_refused) {
            r->rejected[r->outcomes[OUTCOME_REJECTED]] =
                (struct submit_result){.id = arena_dup(&c->arena, submit->transfers[i].reverses),
                                       .reason = arena_dup(&c->arena, results[i].reason)};
        }
        if (!is_refused && results[i].outcome == OUTCOME_ACCEPTED) {
            money_count(&r->reversals, r->originals[i].side == SIDE_DEBIT ? SIDE_CREDIT : SIDE_DEBIT,
                        r->originals[i].amount);
        }
        r->outcomes[is_refused ? OUTCOME_REJECTED : results[i].outcome]++;
    }
    go_on(c);
}

static void taken(struct work *w)
{
    struct file_reversal *r = CONTAINER_OF(w, struct file_reversal, work);
    struct call *c = r->call;
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);

    if (s == NULL || s->shard == NULL) {
        /* What was read may be what it has left behind: no member, as if all were done. */
        call_retry(c, SG_UNKNOWN,
                   "only some payments were reversed. Run the command again; no payment is reversed twice");
    } else if (r->v.view.err != SG_OK) { /* With the answer the call is gone, and r lies in it. */
        call_fail(c, r->v.view.err, "%s", r->v.view.why);
    } else if (r->next_count == 0) {
        go_on(c);
    } else {
        c->exec.submit = (struct shard_submit){.transfers = r->next,
                                               .transfers_count = r->next_count,
                                               .is_dry_run = call_flag(c, "dry_run"),
                                               .submitter = rights_submitter(c),
                                               .done = some_done};
        shard_submit(s->shard, &c->exec.submit);
    }
}

static void submit_next(struct call *c, struct lane_slot *s)
{
    struct file_reversal *r = c->exec.reversal;
    if (call_view_init(c, &r->v, s->lane, s->group)) {
        r->work = (struct work){.run = take, .done = taken};
        loop_elsewhere(c->lane->loop, WORKER_READ, &r->work);
    }
}

/* Now the rows show all that anybody was told: else what is taken back already would be submitted again. */
static void rows_confirmed(struct group_read *read, enum sg_err err)
{
    struct call *c = CONTAINER_OF(read, struct call, exec.read);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    if (err == SG_OK && s != NULL && s->shard != NULL) {
        submit_next(c, s);
    } else {
        call_retry(c, SG_NOTLEADER, "the leader could not reach a quorum of replicas in time");
    }
}

void verb_files_reverse(struct call *c, struct lane_slot *s)
{
    uint64_t now_ms = loop_now_ms(c->lane->loop);
    uint64_t from;
    if (!call_number(c, "from", 0, &from)) {
        return;
    }
    struct file_reversal *r = c->exec.reversal;
    if (r == NULL) { /* Else of an earlier try, of which there may be hundreds. */
        r = arena_alloc(&c->arena, sizeof *r);
        r->rejected =
            arena_array(&c->arena, FILE_REVERSE_REFUSED + FILE_REVERSE_TRANSFERS, sizeof *r->rejected);
        r->metadata = reason_metadata(c);
        c->exec.reversal = r;
    }
    *r = (struct file_reversal){.call = c, .place = from, .rejected = r->rejected, .metadata = r->metadata};
    r->until_ms = now_ms + (c->deadline_ms > now_ms ? (c->deadline_ms - now_ms) / 2 : 0);
    if (c->lane->level < LEVEL_READ) { /* Programs of a lower level send no rounds back. */
        submit_next(c, s);
        return;
    }
    c->exec.read = (struct group_read){.done = rows_confirmed};
    enum sg_err err = group_read(shard_group(s->shard), &c->exec.read);
    if (err != SG_OK) {
        call_retry(c, err == SG_BUSY ? SG_BUSY : SG_NOTLEADER, "the shard's leader is busy or has changed");
    }
}
