/* Endpoints without an atomic rename (class hold) or without any (class direct).
 *
 * There a staged copy is no token: two renames of one T can both deliver it, and what is written
 * under the final name is there for whoever writes it. So what is counted is not the copy but the
 * push. PUSHING(attempt) is applied before it and only once for an attempt, and only a claim of
 * the same term can come so far. Whoever finds it applied, the same leader included, looks and
 * never pushes: the push may have run, may run now, or may have died with its sender.
 *
 * Who could do harm, moment by moment:
 *
 * - A leader that stands still before PUSHING is applied: it is never applied for it, because the
 *   next one has a newer term. After a cancel it is refused, so that a cancel ends the file at
 *   once while nothing was pushed, and is refused itself afterwards.
 * - A leader that stands still between PUSHING and its push: its right ends after settle
 *   (push_until_ms, looked at right before the request is sent). The next one looks, waits settle,
 *   looks again and asks a person; so by the time that anybody answers, nobody pushes any more.
 * - A push that is queued at the server: a person's word (resolve, resend) takes T back before it
 *   counts, and what is queued finds nothing to rename.
 * - What nobody can close: two requests for one T that the server carries out in the same moment
 *   (a push that was queued for more than settle, and T being taken back), and with class direct a
 *   write that was queued for so long. docs/design/upload.md tells operators.
 *
 * A file that was staged under one class and meets another keeps its own: nobody pushes it by the
 * rules of a class that its earlier leaders don't know. Before it is staged nothing is lost by a
 * new claim, which is made under the class of today. */
#include <inttypes.h>
#include <stdio.h>

#include "proto/base/fault.h"
#include "shard/upload/steps.h"

/* --- The right to push, and its use ------------------------------------------------------ */

static void pushing_enter(struct upload *u)
{
    if (FAULT_BUG("pushing-forgotten")) {
        u->may_push = true;
        upload_move(u, u->promise == BANK_CLASS_DIRECT ? UPLOAD_WRITE : UPLOAD_RENAME);
        return;
    }
    upload_commit_attempt(u, COMMAND_PUSHING);
}

static void pushing_applied(struct upload *u, const struct command_result *result)
{
    (void)result;
    FAULT_POINT("upload.pushing");
    u->may_push = true;
    u->push_until_ms = loop_now_ms(u->uploads->env->loop) + (uint64_t)u->settings->s.endpoint.settle_ms;
    upload_mark_first(u);
}

struct bank_request *upload_push(struct upload *u, enum bank_op op, const char *suffix)
{
    CHECK(u->may_push);
    struct bank_request *r = upload_request(u, op, suffix);
    r->not_after_ms = u->push_until_ms;
    u->may_push = false;
    u->is_settled = false;
    u->is_strangers = false;
    return r;
}

void upload_pushed(struct upload *u, const struct bank_request *r)
{
    /* Of one that is sent again (without an end) the first may have come through meanwhile. */
    u->is_strangers = r->answer == BANK_EXISTS && r->not_after_ms != 0;
}

static void write_enter(struct upload *u)
{
    struct bank_request *r = upload_push(u, BANK_WRITE, NULL);
    r->sha256 = u->sha256;
    u->refusal[0] = '\0';
    upload_send(u, r, &u->data);
}

/* Every byte was acknowledged, and the close: there is no better evidence, since the bank may
 * have taken it by now. */
static void write_answered(struct upload *u, const struct bank_request *r)
{
    FAULT_POINT("upload.renamed");
    if (r->text[0] != '\0') {
        (void)snprintf(u->refusal, sizeof u->refusal, ": %.250s", r->text);
    }
    upload_pushed(u, r);
    bool is_heard = r->answer == BANK_OK && !FAULT_BUG("acknowledged-in-vain");
    upload_move(u, is_heard ? UPLOAD_UPLOADED : UPLOAD_LOOK_PUSHED);
}

/* --- Before it --------------------------------------------------------------------------- */

/* T is there, F is not. */
bool upload_choose_push(struct upload *u)
{
    enum bank_class found = u->way->found;
    if (u->promise == BANK_CLASS_HOLD && found == BANK_CLASS_DIRECT) {
        upload_retry(u, UPLOAD_ABANDONED,
                     "the bank's server no longer supports rename, so the file is written directly under its "
                     "final name");
        return true;
    }
    if (u->promise == BANK_CLASS_HOLD) {
        upload_move(u, UPLOAD_PUSHING);
        return true;
    }
    if (found <= BANK_CLASS_FULL) {
        return false;
    }
    /* Any leader of old may move T at any moment, and counts on an atomic rename. */
    if (!u->is_settled) {
        u->is_settled = true;
        uploads_need_probe(u->way);
        upload_move(u, UPLOAD_LOOK_FINAL);
        u->due_ms = loop_now_ms(u->uploads->env->loop) + (uint64_t)u->settings->s.endpoint.settle_ms;
        return true;
    }
    (void)snprintf(
        u->reason, sizeof u->reason,
        "it was staged for an atomic rename, which the endpoint no longer supports. It is not at the bank");
    upload_move(u, UPLOAD_HOLD);
    return true;
}

/* --- After it: only looks ----------------------------------------------------------------- */

/* The first look may have come in the middle of it. */
static void settle(struct upload *u)
{
    struct duty_env *e = u->uploads->env;
    int64_t settle_ms = u->settings->s.endpoint.settle_ms;
    u->is_settled = true;
    (void)snprintf(u->last_error, sizeof u->last_error,
                   "it is not known yet whether the bank has the file. The next check is in %" PRId64
                   " ms%.150s",
                   settle_ms, u->refusal);
    if (u->promise == BANK_CLASS_HOLD) {
        upload_move(u, UPLOAD_SYNC);
    }
    u->due_ms = loop_now_ms(e->loop) + (uint64_t)settle_ms;
}

/* The bank has said that it rejects duplicates. */
static void push_once_more(struct upload *u)
{
    u->resends_count++;
    u->may_push = true;
    u->push_until_ms = 0; /* A late one does no harm either. */
    upload_retry(u, u->promise == BANK_CLASS_DIRECT ? UPLOAD_REBUILD : UPLOAD_RENAME,
                 "it is not known whether the bank has the file, so it is sent again (on_doubt: resend)");
}

/* The log counts resends, so that a new leader does not start again from zero. */
static void resend(struct upload *u)
{
    if (u->uploads->env->level < LEVEL_DROP_BOXES || FAULT_BUG("push-again")) {
        push_once_more(u);
        return;
    }
    struct command c = {.kind = COMMAND_PUSHING};
    c.file.attempt = u->attempt;
    c.file.again = true;
    upload_commit(u, &c);
}

static void resend_applied(struct upload *u, const struct command_result *result)
{
    (void)result;
    push_once_more(u);
}

static void ask_a_person(struct upload *u, const struct bank_request *r)
{
    if (r->answer == BANK_OK) {
        (void)snprintf(u->reason, sizeof u->reason,
                       "the file at the bank has %" PRIu64 " of its %" PRIu64 " bytes%.150s", r->size_bytes,
                       u->size_bytes, u->refusal);
    } else if (u->resends_count > 0) {
        (void)snprintf(u->reason, sizeof u->reason,
                       "the file was sent %u times, and it is not known whether the bank received it%.150s",
                       u->resends_count + 1, u->refusal);
    } else {
        (void)snprintf(u->reason, sizeof u->reason,
                       "the file was sent once, and it is not known whether the bank received it%.150s",
                       u->refusal);
    }
    upload_move(u, UPLOAD_HOLD);
}

static void look_pushed_answered(struct upload *u, const struct bank_request *r)
{
    bool is_whole = r->answer == BANK_OK && r->size_bytes == u->size_bytes;
    bool is_again = u->settings->s.endpoint.on_doubt == ON_DOUBT_RESEND || FAULT_BUG("push-again");
    if (u->is_strangers) {
        upload_is_in_the_way(u);
    } else if (r->answer != BANK_OK && r->answer != BANK_ABSENT) {
        upload_unclear(u, UPLOAD_LOOK_PUSHED, r);
    } else if (is_whole) {
        upload_move(u, u->promise == BANK_CLASS_DIRECT ? UPLOAD_UPLOADED : UPLOAD_FINISH);
    } else if (!u->is_settled) {
        settle(u);
    } else if (is_again && r->answer == BANK_ABSENT && u->resends_count < UPLOAD_RESENDS_MAX) {
        resend(u);
    } else {
        ask_a_person(u, r);
    }
}

/* A missing file proves nothing, because the bank may have taken it. A write-only drop box proves just as little. */
static void look_pushed_enter(struct upload *u)
{
    if (upload_is_write_only(u)) {
        look_pushed_answered(u, &(const struct bank_request){.answer = BANK_ABSENT});
    } else {
        upload_stat(u, NULL);
    }
}

/* F is there, whole: the rename did its first step, and has died before the second or is about to
 * do it. With T gone the evidence is that of every other upload. */
static void finish_enter(struct upload *u)
{
    upload_send(u, upload_request(u, BANK_REMOVE, ".part"), NULL);
}

static void finish_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer != BANK_OK && r->answer != BANK_ABSENT) {
        upload_unclear(u, UPLOAD_FINISH, r);
        return;
    }
    upload_move(u, UPLOAD_SYNC);
}

const struct upload_step_ops upload_pushing_ops = {.enter = pushing_enter, .applied = pushing_applied};
const struct upload_step_ops upload_write_ops = {.enter = write_enter, .answered = write_answered};
const struct upload_step_ops upload_look_pushed_ops = {
    .enter = look_pushed_enter, .answered = look_pushed_answered, .applied = resend_applied};
const struct upload_step_ops upload_finish_ops = {.enter = finish_enter, .answered = finish_answered};
