/* files requeue and files answer: which payments of the file are meant. */
#include <string.h>

#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

/* "ID,TRACE,...", as people or the bank name them. *bad: the first one that is no payment of the file. */
static enum sg_err find_entries(struct view *v, struct span rest, uint64_t file, uint64_t *members,
                                size_t *count, struct span *bad)
{
    enum sg_err err = SG_OK;
    while (err == SG_OK && rest.n > 0) {
        const uint8_t *comma = memchr(rest.p, ',', rest.n);
        *bad = comma == NULL ? rest : span_of(rest.p, (size_t)(comma - rest.p));
        rest = comma == NULL ? SPAN_NONE : span_of(comma + 1, rest.n - bad->n - 1);
        err = *count == REQUEUE_ENTRIES ? SG_TOOBIG : view_entry_find(v, file, *bad, &members[*count]);
        *count += err == SG_OK ? 1 : 0;
    }
    return err;
}

/* false: the call has been answered. */
static bool take_entries(struct call *c, struct lane_slot *s, uint64_t file, uint64_t **members,
                         size_t *count)
{
    struct span entries = request_arg(&c->request, "entries");
    struct span bad = SPAN_NONE;
    struct call_view v;
    char text[TRANSFER_ID_SIZE_MAX + 1];
    if (entries.n == 0) {
        return true;
    }
    *members = arena_array(&c->exec.arena, REQUEUE_ENTRIES, sizeof **members);
    if (!call_view_init(c, &v, s->lane, s->group)) {
        return false;
    }
    enum sg_err err = call_view_begin(&v);
    if (err == SG_OK) {
        err = find_entries(&v.view, entries, file, *members, count, &bad);
        call_view_end(&v);
    }
    if (err == SG_TOOBIG) {
        call_fail(c, SG_INVALID,
                  "entries: at most %d are allowed at once. Run the command again for the rest",
                  REQUEUE_ENTRIES);
    } else if (err == SG_NOTFOUND) {
        call_fail(c, err, "entries: %s is not the ID or trace number of a payment in this file",
                  span_cstr(bad, text, sizeof text));
    } else if (err != SG_OK) {
        call_fail(c, err, "the leader cannot read the payments of this file. Try again");
    }
    return err == SG_OK;
}

bool requeue_fill(struct call *c, struct lane_slot *s, struct command *out)
{
    uint64_t number = verb_file_number(c, s);
    if (number == 0) {
        return false; /* With the answer the call is gone, and out lies in it. */
    }
    out->kind = COMMAND_REQUEUE;
    out->by = span_str(c->name);
    out->requeue.file = number;
    out->requeue.reason = request_arg(&c->request, "reason");
    return take_entries(c, s, number, &out->requeue.members, &out->requeue.members_count);
}

bool answer_fill(struct call *c, struct lane_slot *s, struct command *out)
{
    struct span as = request_arg(&c->request, "as");
    struct span amount = request_arg(&c->request, "amount");
    if (!span_is(as, "accepted") && !span_is(as, "rejected")) {
        call_fail(c, SG_INVALID, "as: give accepted or rejected, whichever the bank answered");
        return false;
    }
    if (amount.n > 0 && !view_dollars(amount, &out->answer.total)) {
        call_fail(c, SG_INVALID, "amount: give dollars, such as 1250 or 1250.75");
        return false;
    }
    uint64_t number = verb_file_number(c, s);
    if (number == 0) {
        return false;
    }
    out->kind = COMMAND_ANSWER;
    out->by = span_str(c->name);
    out->answer.file = number;
    out->answer.answer = span_is(as, "accepted") ? FILE_ANSWER_ACKNOWLEDGED : FILE_ANSWER_REJECTED;
    out->answer.reason = request_arg(&c->request, "reason");
    return take_entries(c, s, number, &out->answer.members, &out->answer.members_count);
}
