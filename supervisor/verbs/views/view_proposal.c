/* What waits for a second person on a shard. */
#include <stdlib.h>

#include "proto/proposal.h"
#include "supervisor/base/verb.h"
#include "supervisor/verbs/table.h"
#include "supervisor/verbs/views/view_parts.h"

/* The bank may have taken the others: so which they are is what somebody approves. */
static void say_payments(const struct view *v, uint64_t file, const uint64_t *members, size_t count,
                         struct arena *a, struct bytes *words)
{
    bytes_printf(words, "file %llu: %s", (unsigned long long)file,
                 count > 0 ? "only payments" : "all payments");
    for (size_t i = 0; i < count; i++) {
        struct transfer_row row;
        struct transfer t;
        bytes_printf(words, i == 0 ? " " : ", ");
        if (state_transfer_by_seq(v->rows, members[i], a, &row) == SG_OK &&
            transfer_decode(row.encoded, a, &t) == SG_OK) {
            bytes_append_span(words, t.id);
        } else {
            bytes_printf(words, "(a payment that this node cannot read)");
        }
    }
}

static void say_inbound(const struct command *c, struct bytes *words)
{
    char sum[2 * SHA256_SIZE + 1];
    bytes_printf(words, "inbound file ");
    bytes_append_span(words, c->inbound.name);
    bytes_printf(words, ", %llu bytes, SHA-256 %s", (unsigned long long)c->inbound.size_bytes,
                 hex_text(span_of(&c->inbound.sha256, SHA256_SIZE), sum));
    if (c->inbound.kind != INBOUND_AUTO) {
        bytes_printf(words, ", to be read as %s", inbound_kind_name(c->inbound.kind));
    }
}

static void say_bulk(const struct command *c, struct bytes *words)
{
    bytes_printf(
        words, "all payments held%s%s" SPAN_FMT "%s" SPAN_FMT, c->bulk.is_restored ? " by a restore" : "",
        c->bulk.originator.n > 0 ? ", from originator " : "", SPAN_ARG(c->bulk.originator),
        c->bulk.submitted_file.n > 0 ? ", from submitted file " : "", SPAN_ARG(c->bulk.submitted_file));
}

/* What would be done, in words: the numbers that whoever approves must compare. Ids and reasons are as
 * somebody typed them, so it is text only when view_text() has made it so. */
static json_t *act_text(const struct view *v, const struct proposal_row *p)
{
    struct arena a = ARENA_INIT;
    struct bytes words = BYTES_NONE;
    struct command c;
    struct span reason = SPAN_NONE;

    if (command_decode(p->act, &a, &c) != SG_OK) {
        bytes_printf(&words, "unreadable");
    } else if (c.kind == COMMAND_SCREEN) {
        bytes_printf(&words, "payment ");
        bytes_append_span(&words, c.screen.id);
        reason = c.screen.reason;
    } else if (c.kind == COMMAND_RELEASE && c.release.file != 0) {
        bytes_printf(&words, "file %llu", (unsigned long long)c.release.file);
        reason = c.release.reason;
    } else if (c.kind == COMMAND_RELEASE && c.release.stream.n > 0) {
        bytes_printf(&words, "stream " SPAN_FMT, SPAN_ARG(c.release.stream));
        reason = c.release.reason;
    } else if (c.kind == COMMAND_RELEASE) {
        bytes_printf(&words, "%s%s", c.release.shard ? "shard" : "window ",
                     c.release.shard               ? ""
                     : c.release.window[0] == '\0' ? "all on hold"
                                                   : c.release.window);
        reason = c.release.reason;
    } else if (c.kind == COMMAND_DECIDE) {
        bytes_printf(&words, "%s %llu%s", c.decide.allows ? "the account of return" : "exception",
                     (unsigned long long)c.decide.item,
                     c.decide.allows        ? " may be paid again"
                     : c.decide.is_accepted ? " as accepted"
                                            : ", leaving its payment unchanged");
        reason = c.decide.reason;
    } else if (c.kind == COMMAND_INBOUND) {
        say_inbound(&c, &words);
    } else if (c.kind == COMMAND_REQUEUE) {
        say_payments(v, c.requeue.file, c.requeue.members, c.requeue.members_count, &a, &words);
        bytes_printf(&words, " go into the next file");
        reason = c.requeue.reason;
    } else if (c.kind == COMMAND_ANSWER) {
        say_payments(v, c.answer.file, c.answer.members, c.answer.members_count, &a, &words);
        bytes_printf(&words, " count as %s",
                     c.answer.answer == FILE_ANSWER_REJECTED ? "rejected" : "accepted");
        reason = c.answer.reason;
    } else if (c.kind == COMMAND_BULK) {
        say_bulk(&c, &words);
        reason = c.bulk.reason;
    } else if (c.kind == COMMAND_TAKE) {
        bytes_printf(&words, "file %llu is %s", (unsigned long long)c.file.file,
                     c.file.undo ? "given back" : "taken");
        reason = c.file.reason;
    } else {
        bytes_printf(&words, "file %llu%s", (unsigned long long)c.file.file,
                     c.kind != COMMAND_RESOLVE ? ""
                     : c.file.as_uploaded      ? " as uploaded"
                                               : " as abandoned");
        reason = c.file.reason;
    }
    if (reason.n > 0) {
        bytes_printf(&words, ": ");
        bytes_append_span(&words, reason);
    }
    json_t *text = view_text(span_bytes(&words));
    bytes_release(&words);
    arena_release(&a);
    return text;
}

static json_t *proposal_json(const struct view *v, const struct proposal_row *p)
{
    char aba[ABA_TEXT_SIZE];
    bool is_over = p->state == PROPOSAL_OPEN && v->now_ms >= p->expires_ms;
    enum request_kind verb = (enum request_kind)p->verb;
    return json_pack("{s:o,s:s,s:s,s:o,s:o,s:o,s:o,s:s,s:[o]}", "id",
                     json_sprintf("%s-%llu", aba_text(v->routing_number, aba), (unsigned long long)p->number),
                     "verb", request_kind_name(verb), "state",
                     is_over ? "expired" : proposal_state_name((enum proposal_state)p->state), "by",
                     view_text(p->by), "made", view_time(p->made_ms), "expires", view_time(p->expires_ms),
                     "decided_by", view_text(p->decided_by), "role", verb_right_name(verb_facts(verb)->right),
                     "changes", act_text(v, p));
}

json_t *view_proposals(struct view *v)
{
    struct arena a = ARENA_INIT;
    struct proposal_row *rows;
    size_t count;
    json_t *list = json_array();
    enum sg_err err = state_proposals(v->rows, &a, &rows, &count);

    for (size_t i = 0; err == SG_OK && i < count; i++) {
        view_append(list, proposal_json(v, &rows[i]));
    }
    arena_release(&a);
    if (err != SG_OK) {
        json_decref(list);
        (void)view_fail(v, err,
                        "cannot read the shard's proposals (changes that wait for approval) from this node's "
                        "replica" VIEW_CHECK_DAMAGE);
        return NULL;
    }
    return json_pack("{s:i,s:o}", "v", 1, "proposals", list);
}

json_t *view_proposal(struct view *v, struct span id)
{
    struct arena a = ARENA_INIT;
    struct proposal_row row;
    char text[21];
    char *end;
    uint64_t number = strtoull(span_cstr(id, text, sizeof text), &end, 10);
    bool is_number = id.n < sizeof text && text[0] >= '1' && text[0] <= '9' && *end == '\0';
    enum sg_err err = is_number ? state_proposal(v->rows, number, &a, &row) : SG_NOTFOUND;
    json_t *o = err == SG_OK ? proposal_json(v, &row) : NULL;
    if (o != NULL) {
        view_add(o, "v", json_integer(1));
    }
    arena_release(&a);
    if (o == NULL) {
        (void)view_fail(
            v, err, "%s",
            err == SG_NOTFOUND
                ? "there is no such proposal. List them with 'shardgate proposals list'"
                : "cannot read the proposal on this node. Check for damage with 'shardgate status'");
    }
    return o;
}
