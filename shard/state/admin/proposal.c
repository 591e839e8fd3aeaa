#include "shard/state/admin/proposal.h"

#include <inttypes.h>

#include "proto/base/fault.h"
#include "proto/proposal.h"
#include "shard/state/families.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/state.h"

static struct span number_text(struct apply *a, uint64_t number)
{
    return span_str(arena_printf(a->arena, "%" PRIu64, number));
}

enum sg_err state_proposal(struct rows *r, uint64_t number, struct arena *a, struct proposal_row *out)
{
    return store_get_proposal(r, number, a, out);
}

enum sg_err state_proposals(struct rows *r, struct arena *a, struct proposal_row **out, size_t *count)
{
    struct state_key table = key_table(TABLE_PROPOSALS);
    struct kv_cursor c;
    enum sg_err err;

    *out = arena_array(a, PROPOSALS_OPEN_MAX + PROPOSALS_OVER_MAX + 1, sizeof **out);
    *count = 0;
    rows_cursor(r, &c, key_span(&table));
    while ((err = kv_next(&c)) == SG_OK) {
        if (*count > PROPOSALS_OPEN_MAX + PROPOSALS_OVER_MAX ||
            proposal_row_decode(arena_dup(a, c.value), a, &(*out)[*count]) != SG_OK) {
            err = kv_corrupt(r->kv, KV_STATE, c.key, "a stored proposal record is damaged");
            break;
        }
        ++*count;
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* Those that are over make room: after a while, or when they are too many, the oldest first. */
static enum sg_err sweep(struct apply *a, const struct proposal_row *rows, size_t count, size_t open)
{
    enum sg_err err = SG_OK;
    size_t over = count - open;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        bool waits = rows[i].state == PROPOSAL_OPEN && a->command->time_ms < rows[i].expires_ms;
        bool is_old = a->command->time_ms - rows[i].expires_ms > PROPOSAL_KEPT_MS;
        if (!waits && (is_old || over >= PROPOSALS_OVER_MAX)) {
            struct state_key key = key_number(TABLE_PROPOSALS, rows[i].number);
            err = rows_del(a->rows, key_span(&key));
            over--;
        }
    }
    return err;
}

static enum sg_err judge_screen(struct apply *a, const struct command *act, bool *good)
{
    struct transfer_row row;
    enum sg_err err = state_transfer_by_id(a->rows, act->screen.id, a->arena, &row);
    *good = err == SG_OK && (act->screen.verdict == SCREEN_PAID_ELSEWHERE ? row.state != TRANSFER_SEALED
                             : act->screen.verdict == SCREEN_HOLD         ? row.state == TRANSFER_PENDING
                                                                          : transfer_is_kept(row.state));
    if (*good || (err != SG_OK && err != SG_NOTFOUND)) {
        return err;
    }
    return err == SG_NOTFOUND
               ? apply_refuse(
                     a, SG_NOTFOUND,
                     "this routing number has no payment with this ID. Check the ID and the routing number")
               : apply_refuse(a, SG_CONFLICT, "there is nothing to propose because the payment is %s",
                              transfer_state_name(row.state));
}

static enum sg_err judge_decide(struct apply *a, const struct command *act, bool *good)
{
    struct item_row row;
    enum sg_err err = state_item(a->rows, act->decide.item, a->arena, &row);
    bool is_there = err == SG_OK && (act->decide.allows || row.fault != ITEM_FAULT_NONE);
    *good = is_there && (act->decide.allows || row.decided_ms == 0);
    if (*good || (err != SG_OK && err != SG_NOTFOUND)) {
        return err;
    }
    return !is_there ? apply_refuse(a, SG_NOTFOUND, "there is no %s %" PRIu64,
                                    act->decide.allows ? "return" : "exception", act->decide.item)
                     : apply_refuse(a, SG_CONFLICT,
                                    "there is nothing to propose because the exception is already resolved");
}

/* Proposals have little room, and each is some person's work: none is taken for a payment or an item that is not there, or
 * that the act would leave as it is. If not good, the command is refused. */
static enum sg_err judge_act(struct apply *a, bool *good)
{
    struct command act;
    enum sg_err err = command_decode(a->command->propose.act, a->arena, &act);
    *good = true;
    return err != SG_OK                 ? SG_OK
           : act.kind == COMMAND_SCREEN ? judge_screen(a, &act, good)
           : act.kind == COMMAND_DECIDE ? judge_decide(a, &act, good)
                                        : SG_OK;
}

enum sg_err apply_propose(struct apply *a)
{
    const struct command *c = a->command;
    const struct proposal_row row = {.number = a->index,
                                     .act = c->propose.act,
                                     .verb = c->propose.verb,
                                     .by = c->by,
                                     .made_ms = c->time_ms,
                                     .expires_ms = c->propose.expires_ms,
                                     .state = PROPOSAL_OPEN};
    struct proposal_row *rows;
    size_t count;
    size_t open = 0;
    bool good = false;
    if (c->by.n == 0 || c->propose.act.n == 0 || c->propose.verb == 0) {
        return apply_refuse(
            a, SG_INVALID,
            "the proposal was not recorded, because it does not name its proposer or its command");
    }
    enum sg_err err = state_proposals(a->rows, a->arena, &rows, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        open += rows[i].state == PROPOSAL_OPEN && c->time_ms < rows[i].expires_ms;
        if (rows[i].state == PROPOSAL_OPEN && c->time_ms < rows[i].expires_ms && span_eq(rows[i].by, c->by) &&
            span_eq(rows[i].act, c->propose.act)) {
            a->result.file = rows[i].number; /* A lost answer, asked for again. */
            return apply_same(a, "this is already proposed, so no second proposal was made");
        }
    }
    if (err == SG_OK && open >= PROPOSALS_OPEN_MAX) {
        return apply_refuse(
            a, SG_BUSY,
            "%d proposals are already open. Approve or reject some first ('shardgate proposals list')",
            PROPOSALS_OPEN_MAX);
    }
    err = err == SG_OK ? judge_act(a, &good) : err;
    if (err != SG_OK || !good) {
        return err;
    }
    err = sweep(a, rows, count, open);
    if (err == SG_OK) {
        a->result.file = row.number;
        err = store_put_proposal(a->rows, &row);
    }
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_PROPOSAL_MADE, number_text(a, row.number),
                       EVENT_FIELDS(event_span("by", c->by),
                                    event_text("verb", request_kind_name((enum request_kind)row.verb))));
}

/* SG_OK and is_open: it may be decided. Else the command has its result. */
static enum sg_err find_open(struct apply *a, enum proposal_state wanted, struct proposal_row *row,
                             bool *is_open)
{
    const struct command *c = a->command;
    enum sg_err err = store_get_proposal(a->rows, c->proposal, a->arena, row);
    *is_open = false;
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_NOTFOUND,
                            "there is no proposal %" PRIu64
                            ". List the proposals with 'shardgate proposals list'",
                            c->proposal);
    }
    if (err != SG_OK) {
        return err;
    }
    if (row->state == wanted && span_eq(row->decided_by, c->by)) {
        return apply_same(a, "the proposal was already %s at log index %" PRIu64, proposal_state_name(wanted),
                          row->decided_index);
    }
    if (row->state != PROPOSAL_OPEN) {
        return apply_refuse(a, SG_REFUSED, "the proposal was already %s by " SPAN_FMT,
                            proposal_state_name((enum proposal_state)row->state), SPAN_ARG(row->decided_by));
    }
    if (c->time_ms >= row->expires_ms) {
        return apply_refuse(a, SG_REFUSED, "the proposal has expired. Propose it again");
    }
    *is_open = true;
    return SG_OK;
}

static enum sg_err end(struct apply *a, struct proposal_row *row, enum proposal_state state, struct span by)
{
    const struct event_field fields[] = {
        event_span("by", by),
        event_text("verb", request_kind_name((enum request_kind)row->verb)),
    };
    struct span subject = number_text(a, row->number);
    row->state = state;
    row->decided_by = by;
    row->decided_index = a->index;
    enum sg_err err = store_put_proposal(a->rows, row);
    if (err != SG_OK) {
        return err;
    }
    return state == PROPOSAL_APPROVED ? apply_event(a, EVENT_PROPOSAL_APPROVED, subject, fields, 2)
                                      : apply_event(a, EVENT_PROPOSAL_REJECTED, subject, fields, 2);
}

enum sg_err apply_reject(struct apply *a)
{
    struct proposal_row row;
    bool is_open;
    enum sg_err err = find_open(a, PROPOSAL_REJECTED, &row, &is_open);
    return is_open ? end(a, &row, PROPOSAL_REJECTED, a->command->by) : err;
}

enum sg_err proposals_reject(struct apply *a, struct span by)
{
    struct proposal_row *rows;
    size_t count;
    enum sg_err err = state_proposals(a->rows, a->arena, &rows, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        err = rows[i].state == PROPOSAL_OPEN ? end(a, &rows[i], PROPOSAL_REJECTED, by) : SG_OK;
    }
    return err;
}

enum sg_err apply_approved(struct apply *a, enum sg_err (*kind)(struct apply *a))
{
    struct proposal_row row;
    bool is_open;
    enum sg_err err = find_open(a, PROPOSAL_APPROVED, &row, &is_open);
    if (!is_open) {
        return err;
    }
    if (a->command->by.n == 0 || (span_eq(row.by, a->command->by) && !FAULT_BUG("own-approval-counts"))) {
        return apply_refuse(a, SG_REFUSED, SPAN_FMT " made this proposal, so someone else must approve it",
                            SPAN_ARG(row.by));
    }
    struct bytes act = BYTES_NONE;
    command_act(a->command, &act);
    bool is_same = span_eq(span_bytes(&act), row.act);
    bytes_release(&act);
    if (!is_same) {
        return apply_refuse(a, SG_REFUSED,
                            "this command does not match the proposal, so it was not carried out. Reject the "
                            "proposal, and propose the command again");
    }
    err = kind(a);
    /* What is refused today may be done tomorrow: the proposal waits on. */
    return err != SG_OK || a->result.err != SG_OK ? err : end(a, &row, PROPOSAL_APPROVED, a->command->by);
}
