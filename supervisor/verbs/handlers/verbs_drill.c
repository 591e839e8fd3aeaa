/* drill: a test shard's leader dies or hangs, on purpose. On the shard's lane, this node leads.
 *
 * What is done stands in the shard's events first, and what came of it, by the word of who asked, behind: they are the
 * history of its drills. */
#include <stdio.h>
#include <string.h>

#include "supervisor/base/drill_note.h"
#include "supervisor/verbs/json.h"
#include "supervisor/verbs/verbs.h"

static const char *const names[] = {
    [LANE_DRILL_DIES] = "leader-kill", [LANE_DRILL_HANGS] = "pause", [LANE_DRILL_CUT] = "partition"};
#define DRILLS (sizeof names / sizeof names[0])

/* DRILLS: none. */
static size_t drill_of(const struct call *c)
{
    size_t i = 0;
    while (i < DRILLS && !span_is(request_arg(&c->request, "what"), names[i])) {
        i++;
    }
    return i;
}

static void is_under_way(struct call *c)
{
    call_fail(c, SG_REFUSED, "a drill is already running on this shard. Wait for it to finish");
}

static void begin(struct call *c, struct lane_slot *s)
{
    char aba[ABA_TEXT_SIZE];
    if (lane_slot_drill(s, (enum lane_drill)drill_of(c), c->exec.number) != SG_OK) {
        is_under_way(c);
        return;
    }
    call_document(c, json_pack("{s:i,s:s,s:s,s:I}", "v", 1, "routing_number",
                               aba_text(c->request.routing_number, aba), "node", c->node->self->name,
                               "for_ms", (json_int_t)c->exec.number));
}

static void noted(struct shard_command *command, enum sg_err err, const struct command_result *result)
{
    struct call *c = CONTAINER_OF(command, struct call, exec.command);
    struct lane_slot *s = lane_slot(c->lane, c->request.routing_number.n);
    char reason[512];

    if (err != SG_OK || s->shard == NULL) {
        call_retry(c, err == SG_OK ? SG_NOTLEADER : err, sg_err_text(err));
    } else if (result->err != SG_OK) {
        call_fail(c, result->err, "%s", span_cstr(result->reason, reason, sizeof reason));
    } else if (c->request.kind == REQUEST_DRILL) {
        begin(c, s);
    } else {
        call_document(c, json_pack("{s:i,s:b}", "v", 1, "noted", true));
    }
}

/* By its settings, which whoever may configure has given it. false: the call has been answered. */
static bool is_test_shard(struct call *c, const struct lane_slot *s)
{
    struct arena a = ARENA_INIT;
    struct settings settings;
    bool is_test = settings_decode(span_bytes(&s->settings), &a, &settings) == SG_OK && settings.shard.test;
    char aba[ABA_TEXT_SIZE];

    arena_release(&a);
    if (!is_test) {
        call_fail(c, SG_REFUSED,
                  "cannot run a drill on %s: it is not a test shard, and a drill interrupts payments. Set "
                  "'test: true' on a shard with 'shardgate apply -f FILE'",
                  aba_text(c->request.routing_number, aba));
    }
    return is_test;
}

static void note(struct call *c, struct lane_slot *s, const struct bytes *text)
{
    memset(&c->exec.command, 0, sizeof c->exec.command);
    c->exec.command.done = noted;
    c->exec.command.command.kind = COMMAND_ALERT;
    c->exec.command.command.file.reason =
        span_of(text->p, text->n < REASON_SIZE_MAX ? text->n : REASON_SIZE_MAX);
    shard_command(s->shard, &c->exec.command); /* Encodes it. */
}

void verb_drill(struct call *c, struct lane_slot *s)
{
    size_t what = drill_of(c);
    struct span reason = request_arg(&c->request, "reason");
    struct bytes text = BYTES_NONE;

    if (!is_test_shard(c, s) || !call_number(c, "for_ms", DRILL_MS, &c->exec.number)) {
        return;
    }
    if (lane_slot_is_silent(s)) { /* What it proposes now reaches nobody. */
        is_under_way(c);
        return;
    }
    if (what == DRILLS || c->exec.number < 1 || c->exec.number > DRILL_MAX_MS) {
        call_fail(c, SG_INVALID, "the drill must be leader-kill, pause or partition, and last at most %d ms",
                  DRILL_MAX_MS);
        return;
    }
    drill_note_begin(&text);
    bytes_printf(&text, "%s on %s for %llu ms%s", names[what], c->node->self->name,
                 (unsigned long long)c->exec.number, reason.n > 0 ? ": " : "");
    bytes_append_span(&text, reason);
    note(c, s, &text);
    bytes_release(&text);
}

void verb_drill_note(struct call *c, struct lane_slot *s)
{
    struct bytes text = BYTES_NONE;
    if (!is_test_shard(c, s)) {
        return;
    }
    drill_note_begin(&text);
    bytes_append_span(&text, request_arg(&c->request, "text"));
    note(c, s, &text);
    bytes_release(&text);
}
