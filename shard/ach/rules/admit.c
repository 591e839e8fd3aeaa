#include "shard/ach/rules/admit.h"

#include "proto/level.h"
#include "proto/transfer_check.h"
#include "shard/ach/rules/validate.h"
#include "shard/ach/format/text.h"
#include "shard/ach/import/intake.h"

/* Who has a list sends nothing beside it. */
static bool is_allowed(uint32_t bits, unsigned one)
{
    return bits == 0 || (bits & 1u << one) != 0;
}

static void admit_to_shard(const struct settings *s, const struct transfer *t, struct rejection *r)
{
    /* What takes a payment back is about one that the bank has. */
    if (s->shard.retired && !transfer_is_answer(t)) {
        rejection_add(r, FIELD_ROUTING_NUMBER,
                      "routing_number: this routing number is retired and accepts no new payments (setting "
                      "retired). Use a different routing number");
    }
    if (sec_is_passed(t->sec) && t->dishonors == 0 && !s->shard.pass_foreign) {
        rejection_add(r, FIELD_SEC, "sec: this routing number does not accept %s (setting foreign_batches)",
                      sec_name(t->sec));
    }
    if (t->trace_sequence != 0 && !s->shard.keep_traces) {
        rejection_add(r, FIELD_TRACE_SEQUENCE,
                      "trace_sequence: this routing number assigns its own trace numbers (setting "
                      "trace_numbers), so the payment cannot keep its own");
    }
    if (t->from_file && !ach_intake_is_payment(t->id)) {
        rejection_add(r, FIELD_ID,
                      "id: an entry of a NACHA file must have the ID FILE-N: the file's ID, a dash, and the "
                      "entry's number in the file");
    }
    if (s->level >= LEVEL_MICRO_ADMIT) {
        ach_micro_debit_check(t, r);
    }
    if (s->level >= LEVEL_STATUS && !transfer_is_answer(t) && !sec_is_passed(t->sec) && t->account.n > 0 &&
        text_is_blank_or_zero(t->account) && !rejection_has(r, FIELD_ACCOUNT)) {
        rejection_add(r, FIELD_ACCOUNT, "account: must not be all zeros; give the receiver's account number");
    }
}

static void admit_from(const struct originator_settings *o, const struct transfer *t, struct rejection *r)
{
    if (!is_allowed(o->secs, t->sec)) {
        rejection_add(r, FIELD_SEC, "sec: originator " SPAN_FMT " is not allowed to send %s (setting sec)",
                      SPAN_ARG(o->name), sec_name(t->sec));
    }
    if (!is_allowed(o->sides, t->side)) {
        rejection_add(r, FIELD_SIDE,
                      "side: originator " SPAN_FMT " is not allowed to send a %s (setting sides)",
                      SPAN_ARG(o->name), side_name(t->side));
    }
}

static void admit_date(const struct shard_settings *s, const struct transfer *t, struct day today,
                       struct rejection *r)
{
    char last[DAY_TEXT_SIZE];
    if (s->max_ahead_days == 0 || day_is_none(today) || day_is_none(t->effective_date) ||
        t->effective_date.n - today.n <= (int32_t)s->max_ahead_days) {
        return;
    }
    rejection_add(r, FIELD_EFFECTIVE_DATE,
                  "effective_date: too far in the future (max_ahead: %ud). The latest date accepted today is "
                  "%s. Submit the payment later",
                  (unsigned)s->max_ahead_days,
                  day_text((struct day){today.n + (int32_t)s->max_ahead_days}, last));
}

void ach_admit(const struct settings *s, const struct transfer *t, struct day today, struct rejection *r)
{
    const struct originator_settings *o = settings_originator(s, t->originator);
    admit_to_shard(s, t, r);
    if (transfer_is_answer(t)) {
        return;
    }
    if (o != NULL) {
        admit_from(o, t, r);
    }
    admit_date(&s->shard, t, today, r);
}

bool transfer_admit(const struct settings *s, const struct transfer *t, struct day today,
                    struct rejection *out)
{
    rejection_init(out);
    transfer_check_all(s->level, t, out);
    ach_validate_all(s, t, out);
    ach_admit(s, t, today, out);
    return out->code == REJECT_NONE;
}
