#include "shard/ach/rules/admit.h"

#include <stdio.h>

#include "proto/level.h"
#include "shard/ach/rules/validate.h"

/* Who has a list sends nothing beside it. */
static bool is_allowed(uint32_t bits, unsigned one)
{
    return bits == 0 || (bits & 1u << one) != 0;
}

enum sg_err ach_admit(const struct settings *s, const struct transfer *t, struct day today, char *why,
                      size_t why_size)
{
    const struct originator_settings *o = settings_originator(s, t->originator);
    char name[NAME_SIZE_MAX + 1];
    char last[DAY_TEXT_SIZE];

    /* What takes a payment back is about one that the bank has. */
    if (s->shard.retired && !transfer_is_answer(t)) {
        (void)snprintf(
            why, why_size,
            "routing_number: it is retired and takes no new payments (its key retired): send this one by "
            "another routing number");
        return SG_INVALID;
    }
    if (sec_is_passed(t->sec) && t->dishonors == 0 && !s->shard.pass_foreign) {
        (void)snprintf(why, why_size, "sec: this routing number takes no %s (its key foreign_batches)",
                       sec_name(t->sec));
        return SG_INVALID;
    }
    if (t->trace_sequence != 0 && !s->shard.keep_traces) {
        (void)snprintf(
            why, why_size,
            "trace_sequence: this routing number gives trace numbers anew (its key trace_numbers)");
        return SG_INVALID;
    }
    if (s->level >= LEVEL_MICRO_ADMIT && ach_micro_debit_check(t, why, why_size) != SG_OK) {
        return SG_INVALID;
    }
    if (o == NULL || transfer_is_answer(t)) {
        return SG_OK;
    }
    (void)span_cstr(o->name, name, sizeof name);
    if (!is_allowed(o->secs, t->sec)) {
        (void)snprintf(why, why_size, "sec: originator %s may not send %s (its key sec)", name,
                       sec_name(t->sec));
        return SG_INVALID;
    }
    if (!is_allowed(o->sides, t->side)) {
        (void)snprintf(why, why_size, "side: originator %s may not send a %s (its key sides)", name,
                       side_name(t->side));
        return SG_INVALID;
    }
    if (s->shard.max_ahead_days == 0 || day_is_none(today) || day_is_none(t->effective_date) ||
        t->effective_date.n - today.n <= (int32_t)s->shard.max_ahead_days) {
        return SG_OK;
    }
    (void)snprintf(
        why, why_size,
        "effective_date: further ahead than this routing number takes (max_ahead: %ud): today %s is the "
        "last one; submit it later",
        (unsigned)s->shard.max_ahead_days,
        day_text((struct day){today.n + (int32_t)s->shard.max_ahead_days}, last));
    return SG_INVALID;
}
