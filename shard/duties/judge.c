#include "shard/duties/judge.h"

#include "proto/transfer_wire.h"
#include "shard/ach/admit.h"
#include "shard/ach/intake.h"
#include "shard/ach/validate.h"
#include "shard/duties/note.h"
#include "shard/duties/reversal.h"

/* An id that was accepted has its answer, whatever the rules are by now: apply gives it (I-5). It
 * also judges what can't be looked up here. */
static bool may_have_answer(struct submitter *q, const struct transfer *t)
{
    struct duty_read r;
    struct arena a = ARENA_INIT;
    struct transfer_row row;
    struct removed_transfer removed;
    if (t->cipher.n > 0 || !transfer_is_bounded(t)) {
        return false;
    }
    q->lookups_left -= q->lookups_left > 0 ? 1 : 0;
    if (duty_read_begin(&r, q->env->kv, q->env->routing_number.n) != SG_OK) {
        return true;
    }
    bool is_new = state_transfer_by_id(&r.rows, t->id, &a, &row) == SG_NOTFOUND &&
                  state_transfer_removed(&r.rows, t->id, &removed) == SG_NOTFOUND;
    duty_read_end(&r);
    arena_release(&a);
    return !is_new;
}

bool judge_refuses(struct submitter *q, struct transfer *t, struct arena *texts, struct submit_result *out)
{
    char why[256] = "cipher: what is encrypted is so by the nodes alone";
    enum sg_err err = t->cipher.n == 0 ? SG_OK : SG_INVALID;
    if (err == SG_OK) {
        err = reversal_complete(q->env, t, texts, why, sizeof why);
    }
    if (err == SG_OK) {
        err = transfer_check(q->env->level, t, why, sizeof why);
    }
    if (err == SG_OK) {
        err = ach_validate(&q->env->settings->s, t, why, sizeof why);
    }
    if (err == SG_OK) {
        const struct duty_settings *d = q->env->settings;
        const char *wrong; /* By a wrong clock nobody is refused. */
        /* A NACHA file is taken as a whole, and who judged it went by the day on which it was made. */
        bool asks_today = d->s.shard.max_ahead_days > 0 && d->zone != NULL && !ach_intake_is_payment(t->id) &&
                          duty_clock_serves(q->env, &wrong);
        struct day today = asks_today ? zone_local(d->zone, duty_now_ms(q->env)).day : DAY_NONE;
        err = ach_admit(&d->s, t, today, why, sizeof why);
    }
    if (err == SG_OK) {
        err = note_participant(q, t, texts, out, why, sizeof why);
    }
    if (err == SG_OK || may_have_answer(q, t)) {
        return false;
    }
    out->id = t->id;
    out->shard = q->env->routing_number;
    out->outcome = OUTCOME_REJECTED;
    out->reason = arena_dup(texts, span_str(why));
    return true;
}
