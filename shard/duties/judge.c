#include "shard/duties/judge.h"

#include <string.h>
#include <inttypes.h>

#include "proto/transfer_wire.h"
#include "shard/ach/rules/admit.h"
#include "shard/ach/import/intake.h"
#include "shard/duties/note.h"
#include "shard/duties/reversal.h"
#include "shard/ach/format/records.h"
#include "shard/state/transfers/noc.h"
#include "shard/state/transfers/originals.h"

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

/* Return the day that limits how far ahead t may be dated, or DAY_NONE. Nobody is refused by a wrong clock. A NACHA file is
 * taken as a whole, and was checked by the day on which it was made. */
static struct day today_for(const struct duty_env *e, const struct transfer *t)
{
    const struct duty_settings *d = e->settings;
    const char *wrong;
    bool asks_today = d->s.shard.max_ahead_days > 0 && d->zone != NULL && !ach_intake_is_payment(t->id) &&
                      duty_clock_serves(e, &wrong);
    return asks_today ? zone_local(d->zone, duty_now_ms(e)).day : DAY_NONE;
}

/* Return the name of the shard's own file that t is the first payment of, or an empty span. */
static struct span find_own_file(struct submitter *q, const struct transfer *t, struct arena *texts,
                                 struct rejection *out)
{
    struct span wanted = fingerprint_in(t, FINGERPRINT_FILE_KEY);
    struct span name = SPAN_NONE;
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct counters_row counters;

    if (wanted.n < FH_DATE_SIZE) {
        return name;
    }
    enum sg_err err = duty_read_begin(&r, q->env->kv, q->env->routing_number.n);
    if (err == SG_OK) {
        err = state_counters(&r.rows, &counters);
        for (uint64_t i = 1; err == SG_OK && name.n == 0 && i <= OWN_FILE_VISITS_MAX &&
                             counters.removed_file + i < counters.next_file;
             i++) {
            struct file_row f;
            char own[FINGERPRINT_FILE_SIZE];
            arena_reset(&a);
            err = state_file(&r.rows, counters.next_file - i, &a, &f);
            if (err == SG_OK && f.totals_of == 0) {
                fingerprint_of_seal(&f.seal, own);
                name = span_is(wanted, own) ? arena_dup(texts, f.seal.name) : SPAN_NONE;
                err =
                    memcmp(own, wanted.p, FH_DATE_SIZE) < 0 ? SG_NOTFOUND : SG_OK; /* The others are older. */
            }
        }
        duty_read_end(&r);
    }
    arena_release(&a);
    if (name.n > 0) {
        rejection_add(out, FIELD_NONE,
                      "Shardgate built this file, as " SPAN_FMT
                      ", so its payments would be paid twice. If the bank rejected it, use 'shardgate files "
                      "requeue FILE'",
                      SPAN_ARG(name));
    } else if (err != SG_OK && err != SG_NOTFOUND) {
        rejection_add(out, FIELD_NONE,
                      "the leader cannot read its files to check for a duplicate. Submit the file again");
    }
    return name;
}

bool judge_finds_original(struct submitter *q, const struct shard_submit *s, struct transfer *t,
                          struct arena *texts, enum sg_err *err)
{
    struct arena a = ARENA_INIT;
    struct duty_read r;

    if (q->originals == NULL) {
        q->originals = originals_new(s->transfers, s->transfers_count, duty_now_ms(q->env));
    }
    bool is_searching = !originals_are_found(q->originals);
    *err = duty_read_begin(&r, q->env->kv, q->env->routing_number.n);
    if (*err == SG_OK) {
        const struct fact_reader reader = {
            .rows = &r.rows, .settings = &q->env->settings->s, .today = DAY_NONE, .arena = &a};
        r.rows.keys = q->env->keys;
        *err = is_searching ? originals_search(q->originals, &r.rows)
                            : originals_match(q->originals, &reader, t);
        t->reverses = arena_dup(texts, t->reverses);
        duty_judge(q->env, *err, kv_damage());
        duty_read_end(&r);
    }
    arena_release(&a);
    q->lookups_left = is_searching || q->lookups_left == 0 ? 0 : q->lookups_left - 1;
    return !is_searching || *err != SG_OK;
}

bool judge_refuses(struct submitter *q, struct transfer *t, struct arena *texts, struct submit_result *out)
{
    struct rejection r;
    rejection_init(&r);
    if (t->cipher.n > 0) {
        rejection_add(&r, FIELD_CIPHER,
                      "cipher: only nodes may set this field. Submit the payment without it");
    } else if (reversal_complete(q->env, t, texts, &r) == SG_OK &&
               (transfer_admit(&q->env->settings->s, t, today_for(q->env, t), &r) ||
                !rejection_has(&r, FIELD_RDFI))) {
        note_participant(q, t, texts, out, &r);
    }
    struct span own = r.code == REJECT_NONE ? find_own_file(q, t, texts, &r) : SPAN_NONE;
    if (r.code == REJECT_NONE || may_have_answer(q, t)) {
        return false;
    }
    *out = (struct submit_result){.id = t->id, .shard = q->env->routing_number};
    submit_result_reject(out, &r, texts);
    out->duplicate_of = own;
    return true;
}

void judge_find_nocs(struct submitter *q)
{
    struct duty_read r;
    bool any = true;

    if (duty_read_begin(&r, q->env->kv, q->env->routing_number.n) == SG_OK) {
        any = noc_any(&r.rows, &any) != SG_OK || any;
        duty_read_end(&r);
    }
    q->has_nocs = any;
}

bool judge_applies_nocs(struct submitter *q, struct transfer *t, struct arena *texts,
                        struct submit_result *out)
{
    const struct settings *s = &q->env->settings->s;
    struct transfer corrected = *t;
    struct nocs nocs = {.count = 0};
    struct duty_read r;
    struct rejection faults;

    if (!q->has_nocs || transfer_original(t).n > 0 || t->dishonors != 0 || sec_is_passed(t->sec)) {
        return true;
    }
    enum sg_err err = duty_read_begin(&r, q->env->kv, q->env->routing_number.n);
    if (err == SG_OK) {
        r.rows.keys = q->env->keys;
        err = nocs_apply(&r.rows, t, NOC_VISITS_MAX, &corrected, texts, &nocs);
        duty_judge(q->env, err, kv_damage());
        duty_read_end(&r);
    }
    size_t lookups = nocs.count + (++q->noc_probes_count % NOC_PROBES_PER_LOOKUP == 0 ? 1 : 0);
    q->lookups_left -= lookups < q->lookups_left ? (unsigned)lookups : q->lookups_left;
    if (err != SG_OK && s->shard.apply_nocs && !may_have_answer(q, t)) {
        rejection_init(&faults);
        rejection_add(&faults, FIELD_NONE,
                      "the leader cannot read its NOCs (apply_nocs), so the payment was not accepted. Submit "
                      "the payment again");
        *out = (struct submit_result){.id = t->id, .shard = q->env->routing_number};
        submit_result_reject(out, &faults, texts);
        return false;
    }
    if (err != SG_OK || nocs.count == 0) {
        return true;
    }
    bool applies =
        s->shard.apply_nocs && nocs.unreadable == 0 && transfer_admit(s, &corrected, DAY_NONE, &faults);
    *t = applies ? corrected : *t;
    out->note = span_str(
        arena_printf(texts, "%s (item %" PRIu64 " of 'shardgate nocs list'): update your records%s" SPAN_FMT,
                     applies ? "the payment was corrected by a NOC"
                             : "the payment's receiver has a NOC that was not applied",
                     nocs.newest, out->note.n > 0 ? "; " : "", SPAN_ARG(out->note)));
    return true;
}
