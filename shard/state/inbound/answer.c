#include "shard/state/inbound/answer.h"

#include <inttypes.h>

#include "proto/base/fault.h"
#include "shard/state/files/outcome.h"
#include "shard/state/files/push.h"
#include "shard/state/rows/attempts.h"
#include "shard/state/rows/file_batches.h"

void answer_forget(struct file_row *f)
{
    f->answer = FILE_ANSWER_NONE;
    f->answered_ms = 0;
    f->answer_why = SPAN_NONE;
    f->answer_inbound = 0;
    f->batch_answers = SPAN_NONE;
}

bool answer_tells(const struct file_row *f)
{
    /* Of one that was never sent it can't: that is about another payment, whose trace number came again. */
    return file_is_acknowledged(f) || (f->is_told && f->attempts_count > 0);
}

enum sg_err answer_refuse(struct apply *a, const struct file_row *f, const char *what)
{
    a->result.file = f->seal.file;
    return apply_refuse(
        a, SG_CONFLICT, "cannot %s: the bank %s file " SPAN_FMT ", so abandoning it could pay them twice",
        what, file_is_acknowledged(f) ? "says that it has the payments of" : "has reported payments in",
        SPAN_ARG(f->seal.name));
}

void answer_note_contradiction(const struct apply *a, struct file_row *f, enum file_answer before)
{
    if (a->command->level < LEVEL_STATUS || f->requeued.count == 0) {
        return;
    }
    /* "Partly" agrees with a requeue of named entries, and whatever follows it is about the other entries. */
    bool agrees = before == FILE_ANSWER_PARTLY ||
                  (f->answer == FILE_ANSWER_PARTLY && before != FILE_ANSWER_REJECTED && !file_is_requeued(f));
    if (f->answer == FILE_ANSWER_REJECTED) {
        f->contradicted_index = 0;
    } else if (!agrees) {
        f->contradicted_index = a->index;
    }
}

/* --- What people must hear of ----------------------------------------------------------------------- */

static enum sg_err alert(struct apply *a, const struct file_row *f, const char *text, struct span why)
{
    const char *reason = arena_printf(a->arena, "%s%s" SPAN_FMT, text, why.n > 0 ? ": " : "", SPAN_ARG(why));
    return apply_event(a, EVENT_ALERT, f->seal.name, EVENT_FIELDS(event_text("reason", reason)));
}

/* Why a person must look at this answer, or NULL. */
static const char *needs_person(const struct file_row *f, enum file_answer before)
{
    if (before == FILE_ANSWER_PARTLY) {
        return "the bank has not accepted further payments of this file";
    }
    if (f->requeued.count > 0 && file_is_acknowledged(f)) {
        return "the bank has this file, and payments of it are in another one: stop that "
               "('shardgate files show' names it), or they are paid twice";
    }
    if (f->answer == FILE_ANSWER_REJECTED) {
        return file_is_requeued(f) ? NULL
               : f->resent.n > 0
                   ? "the bank has rejected this file, which was sent more than once: ask which time it "
                     "means before anything is sent again"
                   : "the bank has rejected this file: its payments are not made";
    }
    if (before == FILE_ANSWER_REJECTED) {
        return "the bank has this file, which it had rejected: what was submitted again meanwhile is paid "
               "twice";
    }
    if (f->state == FILE_ABANDONED) {
        return "the bank has this file, which was given up here: ask it before its payments are submitted "
               "again";
    }
    if (f->state == FILE_HOLD) {
        return "the bank has this file, which is on hold here: 'shardgate files resolve --as uploaded' says "
               "so";
    }
    return f->answer == FILE_ANSWER_PARTLY ? "the bank has not accepted all payments of this file" : NULL;
}

/* --- One answer ---------------------------------------------------------------------------------------- */

/* A copy that is staged once more. Of class full any leader can deliver it at any moment, or just has, which is what the
 * bank may speak of: it is taken back, if it is still there, and then on hold. */
static enum sg_err stop_staged(struct apply *a, struct file_row *f)
{
    struct attempt_row attempt;
    struct state_key key = key_attempt(f->seal.file, f->staged_attempt);
    enum sg_err err =
        store_must(a->rows, &key, attempt_get(a->rows, f->seal.file, f->staged_attempt, &attempt));
    if (err != SG_OK || attempt.pushed) {
        return err;
    }
    if (push_is_once(&attempt)) {
        return answer_hold(a, f);
    }
    f->reason = span_str(FILE_WAS_THERE);
    f->cancel_wanted = true;
    return apply_event(a, EVENT_FILE_CANCEL_WANTED, f->seal.name,
                       EVENT_FIELDS(event_span("reason", f->reason)));
}

/* It is about to be sent (again), and was there before: nobody may go on before a person has decided. */
static enum sg_err stop(struct apply *a, struct file_row *f)
{
    if (!file_is_acknowledged(f)) {
        return SG_OK;
    }
    if (f->state == FILE_STAGED && f->resent.n > 0 && !f->cancel_wanted) {
        return stop_staged(a, f);
    }
    return f->state == FILE_SEALED || f->state == FILE_CLAIMED ? answer_hold(a, f) : SG_OK;
}

/* That counts once it has ended as uploaded, as when a person says it of one on hold. */
static void confirm_early(struct file_row *f)
{
    bool is_early = f->confirmed_ms == 0 && (f->state == FILE_STAGED || f->state == FILE_HOLD);
    if (is_early && f->answer >= FILE_ANSWER_ACKNOWLEDGED && f->confirm_with != CONFIRM_WITH_NONE) {
        f->confirmed_ms = f->answered_ms;
        f->confirmed_why = span_str("the bank's answer");
    }
}

static enum sg_err answered(struct apply *a, struct file_row *f, const struct command_answer *x,
                            uint64_t inbound)
{
    enum file_answer before = f->answer;
    f->answer = x->answer;
    f->answered_ms = a->command->time_ms > 0 ? a->command->time_ms : 1;
    const char *both =
        arena_printf(a->arena, SPAN_FMT "; " SPAN_FMT, SPAN_ARG(x->why), SPAN_ARG(f->answer_why));
    f->answer_why = apply_text(a, before == FILE_ANSWER_PARTLY ? span_str(both) : x->why, REASON_SIZE_MAX);
    f->answer_inbound = inbound;
    answer_note_contradiction(a, f, before);
    const struct event_field fields[] = {event_text("answer", file_answer_name(f->answer)),
                                         event_span("reason", f->answer_why),
                                         event_number("inbound", inbound), event_number("line", x->line)};
    const size_t count = sizeof fields / sizeof fields[0];
    enum sg_err err = apply_event(a, EVENT_FILE_ANSWERED, f->seal.name, fields, count);
    err = err == SG_OK ? stop(a, f) : err;
    confirm_early(f);
    err = err == SG_OK ? store_put_file(a->rows, f) : err;
    const char *text = needs_person(f, before);
    if (err == SG_OK && text != NULL) {
        err = alert(a, f, text, f->answer_why);
    }
    return err == SG_OK && f->answer >= FILE_ANSWER_ACKNOWLEDGED && file_is_unconfirmed(f)
               ? file_confirm(a, f, span_str("the bank's answer"))
               : err;
}

static bool is_within(struct span part, struct span text)
{
    bool is_found = part.n == 0;
    for (size_t at = 0; !is_found && at + part.n <= text.n; at++) {
        is_found = span_eq(span_of(text.p + at, part.n), part);
    }
    return is_found;
}

/* What was said before, or counts less, changes nothing: a list that banks send each day tells old things, too. why: this is
 * for a person. */
static enum sg_err take(struct apply *a, const struct command_answer *x, uint64_t inbound, struct span *why)
{
    struct file_row f;
    *why = x->why.n > 0 ? x->why : span_str("it is not understood");
    if (x->file == 0 || x->answer == FILE_ANSWER_NONE) {
        return SG_OK;
    }
    enum sg_err err = store_get_file(a->rows, x->file, a->arena, &f);
    /* Someone may have downloaded a file, canceled it here and delivered it by hand. */
    bool may_be_at_bank = err == SG_OK && (f.attempts_count > 0 ||
                                           (a->command->level >= LEVEL_STATUS && f.state == FILE_ABANDONED));
    if (!may_be_at_bank) {
        *why = span_str(err == SG_OK ? "this file was never sent" : "this file is not there any more");
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    bool is_contrary = x->answer == FILE_ANSWER_REJECTED && x->answer < f.answer;
    if (is_contrary && !FAULT_BUG("rejected-after-all")) {
        *why = span_str("it is rejected now, and was accepted before: ask the bank which of them counts");
        return SG_OK;
    }
    *why = SPAN_NONE;
    if (x->is_of_batch && x->answer == FILE_ANSWER_PARTLY && f.answer == FILE_ANSWER_REJECTED) {
        return SG_OK; /* That batch is rejected with all the others. */
    }
    bool is_further = x->answer == FILE_ANSWER_PARTLY && f.answer == FILE_ANSWER_PARTLY &&
                      !is_within(apply_text(a, x->why, REASON_SIZE_MAX), f.answer_why); /* Another batch. */
    struct batch_changes batches = file_batches_answer(&f, x->batches, a->arena);
    if (batches.is_contradicted && f.requeued.count > 0) {
        f.contradicted_index = a->index;
    }
    if (x->answer > f.answer || is_contrary || is_further) {
        return answered(a, &f, x, inbound);
    }
    a->has_effect = a->has_effect || batches.has_changed;
    return batches.has_changed ? store_put_file(a->rows, &f) : SG_OK;
}

enum sg_err answer_apply(struct apply *a, const struct inbound_row *f, uint64_t *odd)
{
    const struct command *c = a->command;
    const struct command_answer *first = NULL;
    struct span first_why = SPAN_NONE;
    uint64_t count = 0;
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < c->returns.answers_count; i++) {
        struct span why;
        err = take(a, &c->returns.answers[i], f->number, &why);
        first_why = first == NULL ? why : first_why;
        first = first == NULL && why.n > 0 ? &c->returns.answers[i] : first;
        count += why.n > 0 ? 1 : 0;
    }
    if (err != SG_OK || count == 0) {
        return err;
    }
    *odd += count;
    struct span subject = apply_text(a, first->subject, FILE_NAME_SIZE_MAX);
    struct span why = apply_text(a, first_why, REASON_SIZE_MAX);
    const char *text = arena_printf(a->arena,
                                    "answers about our files without effect: %" PRIu64
                                    "; the first, in line %" PRIu64 ", is about " SPAN_FMT ": " SPAN_FMT,
                                    count, first->line, SPAN_ARG(subject), SPAN_ARG(why));
    return apply_event(a, EVENT_ALERT, f->name, EVENT_FIELDS(event_text("reason", text)));
}
