#include "shard/duties/judge.h"

#include <string.h>

#include "proto/transfer_wire.h"
#include "shard/ach/rules/admit.h"
#include "shard/ach/import/intake.h"
#include "shard/ach/rules/validate.h"
#include "shard/duties/note.h"
#include "shard/duties/reversal.h"

bool judge_packs_account(struct transfer *t, struct arena *a)
{
    if (t->account.n == 0 || t->account.n > ACCOUNT_TYPED_SIZE_MAX ||
        memchr(t->account.p, ' ', t->account.n) == NULL) {
        return false;
    }
    uint8_t *packed = arena_room(a, t->account.n);
    size_t n = 0;
    for (size_t i = 0; i < t->account.n; i++) {
        packed[n] = t->account.p[i];
        n += packed[n] != ' ' ? 1 : 0;
    }
    t->account = span_of(packed, n);
    return true;
}

/* false also where the rows can't be read. */
static bool is_new(struct submitter *q, struct span id)
{
    struct duty_read r;
    struct arena a = ARENA_INIT;
    struct transfer_row row;
    struct removed_transfer removed;
    if (duty_read_begin(&r, q->env->kv, q->env->routing_number.n) != SG_OK) {
        return false;
    }
    bool is_unknown = state_transfer_by_id(&r.rows, id, &a, &row) == SG_NOTFOUND &&
                      state_transfer_removed(&r.rows, id, &removed) == SG_NOTFOUND;
    duty_read_end(&r);
    arena_release(&a);
    return is_unknown;
}

bool judge_awaits_rows(struct submitter *q, const struct transfer *t, uint64_t index)
{
    if (q->shown_index >= index || q->env->flush == NULL || transfer_original(t).n == 0 ||
        !transfer_is_bounded(t) || !is_new(q, transfer_original(t))) {
        return false;
    }
    q->awaited_index = index;
    q->env->flush(q->env->impl);
    return true;
}

/* An id that was accepted has its answer, whatever the rules are by now: apply gives it (I-5). It
 * also judges what can't be looked up here. */
static bool may_have_answer(struct submitter *q, const struct transfer *t)
{
    if (t->cipher.n > 0 || !transfer_is_bounded(t)) {
        return false;
    }
    q->lookups_left -= q->lookups_left > 0 ? 1 : 0;
    return !is_new(q, t->id);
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
