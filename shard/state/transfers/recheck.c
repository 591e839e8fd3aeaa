#include "shard/state/transfers/recheck.h"

#include <inttypes.h>

#include "proto/base/fault.h"
#include "shard/ach/calendar/calendar.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/transfers/receiver.h"
#include "shard/ach/format/text.h"
#include "shard/state/transfers/unit.h"

static bool may_be_blocked(const struct settings *s, const struct transfer_row *row, const struct transfer *t)
{
    return s->shard.refuse_after_count > 0 && row->receiver.n > 0 && !t->prenote && !transfer_is_answer(t);
}

bool recheck_applies(const struct settings *s, const struct transfer_row *row, const struct transfer *t)
{
    return s->level >= LEVEL_STATUS && (transfer_original(t).n > 0 || t->dishonors != 0 || row->unit != 0 ||
                                        row->requeued_index != 0 || may_be_blocked(s, row, t));
}

struct day recheck_prenote_day(const struct settings *s, const struct transfer_row *prenote)
{
    /* A shard that has chosen a shorter wait keeps its dates: the payment goes on the banking day before. */
    uint32_t wait_days = s->shard.prenote_wait_days == 0 ? PRENOTE_WAIT_DAYS : s->shard.prenote_wait_days;
    uint32_t days = wait_days - 1 < RETURN_BANKING_DAYS ? wait_days - 1 : RETURN_BANKING_DAYS;
    return days == 0 || s->level < LEVEL_STATUS ? DAY_NONE
                                                : calendar_next(&s->calendar, prenote->effective, days);
}

static struct recheck stopped(const struct fact_reader *r, const char *field, struct span id, const char *why,
                              bool needs_person)
{
    return why == NULL
               ? (struct recheck){.why = NULL}
               : (struct recheck){arena_printf(r->arena, "%s " SPAN_FMT ": %s", field, SPAN_ARG(id), why),
                                  needs_person};
}

static const char *prenote_refusal(const struct fact_reader *r, const struct transfer_row *prenote,
                                   const struct payment_facts *f, bool *needs_person)
{
    char day[DAY_TEXT_SIZE];
    struct day first = day_is_none(prenote->effective) ? DAY_NONE : recheck_prenote_day(r->settings, prenote);
    if (day_is_none(first) && payment_status(f) == PAYMENT_SENDING) {
        return NULL; /* With a wait of one day, it goes right behind the prenote's file. */
    }
    const char *why = action_refusal(ACTION_FOLLOW_PRENOTE, f, r->arena);
    if (why != NULL) {
        return why;
    }
    *needs_person = false;
    return r->today.n < first.n
               ? arena_printf(r->arena, "it can be returned until the morning of %s", day_text(first, day))
               : NULL;
}

static const char *reversal_refusal(const struct fact_reader *r, const struct transfer_row *original,
                                    const struct payment_facts *f)
{
    const char *why = action_refusal(ACTION_REVERSE, f, r->arena);
    if (why != NULL ||
        r->today.n <= calendar_next(&r->settings->calendar, original->effective, REVERSAL_BANKING_DAYS).n) {
        return why;
    }
    return "the five banking days for a reversal are over. Cancel the reversal, and ask the receiver for the "
           "money";
}

/* Nacha requires the original's company identification and name. Case does not count. */
static enum sg_err company_refusal(const struct fact_reader *r, const struct transfer_row *original,
                                   const struct transfer *t, const char **why)
{
    struct file_row file;
    struct settings sent;
    enum sg_err err =
        original->file == 0 ? SG_NOTFOUND : store_get_file(r->rows, original->file, r->arena, &file);

    if (err != SG_OK || file.seal.settings_version == r->settings->version) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    err = state_settings_of_file(r->rows, &file.seal, r->settings->level, r->arena, &sent);
    const struct originator_settings *then = err == SG_OK ? settings_originator(&sent, t->originator) : NULL;
    const struct originator_settings *now = settings_originator(r->settings, t->originator);
    if (then != NULL && now != NULL &&
        (!span_eq(then->company_id, now->company_id) ||
         text_cmp_written(then->company_name, now->company_name, true) != 0)) {
        *why = "its originator's company_id or company_name has changed since it was sent. Restore the old "
               "values until this payment is sent, or cancel it";
    }
    return err;
}

static enum sg_err recheck_original(const struct fact_reader *r, const struct transfer_row *row,
                                    const struct transfer *t, struct recheck *out)
{
    struct transfer_row original;
    struct payment_facts f;
    const char *why = NULL;
    enum sg_err err = state_transfer_by_id(r->rows, transfer_original(t), r->arena, &original);
    err = err == SG_OK ? facts_of_payment(r, &original, &f) : err;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err; /* Retention has removed it. */
    }
    f.has_consent = t->consent;
    enum payment_status s = payment_status(&f);
    bool needs_person = s != PAYMENT_SCHEDULED && s != PAYMENT_HELD && s != PAYMENT_SENDING;
    if (t->after_prenote.n > 0) {
        /* A payment that did not name its prenote does not need one, and a stream that uploads nothing sends none. */
        bool is_moot = (s == PAYMENT_CANCELLED && row->prenote.n > 0) || f.file.is_never_uploaded;
        why =
            is_moot || FAULT_BUG("prenote-in-vain") ? NULL : prenote_refusal(r, &original, &f, &needs_person);
    } else if (t->reverses.n > 0) {
        why = FAULT_BUG("reversal-unchecked") ? NULL : reversal_refusal(r, &original, &f);
    } else if (t->retries.n > 0) {
        why = action_refusal(ACTION_RETRY, &f, r->arena);
    } else if (original.returned != 0 && row->index > original.returned_index) {
        why = action_refusal(ACTION_CORRECT, &f,
                             r->arena); /* Any other correction is simply the next payment. */
    }
    if (why == NULL && t->reverses.n + t->retries.n > 0) {
        needs_person = true;
        err = company_refusal(r, &original, t, &why);
    }
    *out = stopped(r, transfer_original_key(t), transfer_original(t), why, needs_person);
    return err;
}

static enum sg_err recheck_dishonor(const struct fact_reader *r, const struct transfer *t,
                                    struct recheck *out)
{
    struct item_row item;
    const char *why = NULL;
    enum sg_err err = state_item(r->rows, t->dishonors, r->arena, &item);
    err = err == SG_OK ? facts_refuse_dishonor(r, &item, &why) : err;
    *out = stopped(r, "dishonor", t->id, why, true);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err recheck_requeued(const struct fact_reader *r, const struct transfer_row *row,
                                    const struct transfer *t, struct recheck *out)
{
    struct payment_facts f;
    enum sg_err err = facts_of_payment(r, row, &f);
    if (err == SG_OK && payment_status(&f) == PAYMENT_UNKNOWN && !FAULT_BUG("requeued-unchecked")) {
        *out = stopped(r, "payment", t->id, action_refusal(ACTION_REQUEUE, &f, r->arena), true);
    }
    return err;
}

/* A payment that was accepted although its account was blocked was held then, and a person has released it. */
static enum sg_err recheck_account(const struct fact_reader *r, const struct transfer_row *row,
                                   const struct transfer *t, struct recheck *out)
{
    struct item_row item;
    char aba[ABA_TEXT_SIZE];
    uint64_t number = 0;
    enum sg_err err = receiver_blocked_by(r->rows, row, &number);
    if (err != SG_OK || number == 0) {
        return err;
    }
    err = state_item(r->rows, number, r->arena, &item);
    if (err == SG_OK && item.index > row->index) {
        const char *why =
            arena_printf(r->arena,
                         "its account has been blocked by a return with " SPAN_FMT ". Cancel it, or use "
                         "'shardgate receivers allow %s %" PRIu64 "'",
                         SPAN_ARG(item.item.reason), aba_text(t->routing_number, aba), number);
        *out = stopped(r, "payment", t->id, why, true);
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err recheck_unit(const struct fact_reader *r, const struct transfer_row *row,
                                struct recheck *out)
{
    struct unit u;
    enum sg_err err = unit_get(r->rows, row->unit, &u);

    out->why = err == SG_OK ? unit_refusal(&u, &out->needs_person) : NULL;
    return err;
}

enum sg_err recheck_payment(const struct fact_reader *r, const struct transfer_row *row,
                            const struct transfer *t, struct recheck *out)
{
    struct fact_reader without = *r;
    *out = (struct recheck){.why = NULL};
    if (!recheck_applies(r->settings, row, t)) {
        return SG_OK;
    }
    without.rechecked_seq = row->seq;
    enum sg_err err = row->requeued_index != 0 ? recheck_requeued(r, row, t, out) : SG_OK;
    if (err == SG_OK && out->why == NULL && row->unit != 0) {
        err = recheck_unit(r, row, out);
    }
    if (err == SG_OK && out->why == NULL && may_be_blocked(r->settings, row, t)) {
        err = recheck_account(r, row, t, out);
    }
    if (err != SG_OK || out->why != NULL) {
        return err;
    }
    if (t->dishonors != 0) {
        return recheck_dishonor(&without, t, out);
    }
    return transfer_original(t).n > 0 ? recheck_original(&without, row, t, out) : SG_OK;
}

static struct day returnable_until(const struct calendar_settings *calendar, const struct transfer_row *row,
                                   const struct transfer *t)
{
    bool is_consumer_debit =
        t->side == SIDE_DEBIT && t->amount.n > 0 && t->sec != SEC_CCD && t->sec != SEC_CTX;
    return is_consumer_debit ? calendar_next(calendar, (struct day){row->effective.n + RETURN_LONG_DAYS}, 1)
                             : calendar_next(calendar, row->effective, RETURN_BANKING_DAYS);
}

enum sg_err recheck_report(const struct fact_reader *r, const struct transfer_row *row,
                           const struct transfer *t, struct payment_report *out)
{
    struct transfer waiting = *t;
    struct recheck check = {.why = NULL};
    struct payment_facts f;
    waiting.after_prenote = row->prenote.n > 0 ? row->prenote : t->after_prenote;
    enum sg_err err = row->state == TRANSFER_PENDING ? recheck_payment(r, row, &waiting, &check) : SG_OK;
    err = err == SG_OK ? facts_of_payment(r, row, &f) : err;
    if (err != SG_OK) {
        return err;
    }
    f.is_stopped = check.why != NULL;
    enum payment_status s = payment_status(&f);
    bool is_returnable = s == PAYMENT_SENT || s == PAYMENT_SETTLED;
    *out = (struct payment_report){
        s, check.why, is_returnable ? returnable_until(&r->settings->calendar, row, t) : DAY_NONE};
    return SG_OK;
}
