#include "shard/state/transfers/reversal.h"

#include <string.h>

#include "proto/base/fault.h"
#include "proto/transfer_field.h"
#include "shard/ach/calendar/calendar.h"
#include "shard/ach/inbound/inbound.h"
#include "shard/ach/format/reason.h"
#include "shard/ach/format/text.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/transfers/facts.h"
#include "shard/ach/rules/stream.h"
#include "shard/state/transfers/noc.h"

#define NOBODY "this routing number has no payment with this ID"

static bool is_retry(const struct transfer *t)
{
    return t->retries.n > 0;
}

static bool is_reversal(const struct transfer *t)
{
    return t->reverses.n > 0;
}

static bool is_correction(const struct transfer *t)
{
    return t->corrects.n > 0;
}

/* Return the first field in which t differs from its original though it must not, or FIELD_NONE. A field that either
 * leaves out or has encrypted is not compared. A field in clear is reported before one that may be encrypted, so that the
 * reason is the same with and without a key. */
static enum transfer_field different_field(const struct transfer *t, const struct transfer *original)
{
    unsigned must_equal = is_correction(t) ? FIELD_KEPT : FIELD_FIXED;
    enum transfer_field found = FIELD_NONE;
    for (size_t i = 0; i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        if ((f->flags & must_equal) == 0 || !transfer_field_is_set(f, t) ||
            !transfer_field_is_set(f, original) || transfer_field_equals(f, t, original)) {
            continue;
        }
        if ((f->flags & FIELD_ENCRYPTED) == 0) {
            return f->field;
        }
        found = found == FIELD_NONE ? f->field : found;
    }
    return found != FIELD_NONE || (t->side == original->side) == !is_reversal(t) ? found : FIELD_SIDE;
}

/* Can anything of this kind come back unpaid, or be taken back? */
static const char *kind_fault(const struct transfer *t, const struct transfer *original)
{
    if (t->after_prenote.n > 0) {
        return original->prenote ? NULL
                                 : "the payment that it names is not a prenote. Give the ID of a prenote";
    }
    if (original->amount.n == 0 && !is_correction(t)) {
        return "the original payment moved no money, so there is nothing to reverse or retry";
    }
    if (sec_is_passed(original->sec) && !t->from_file) {
        return "Shardgate passes entries of the original's SEC code through unchanged, and cannot reverse "
               "them. Submit the reversal in a NACHA file";
    }
    if (is_correction(t)) {
        return NULL;
    }
    if (is_reversal(t)) {
        return original->reverses.n > 0
                   ? "the named payment is itself a reversal. Submit a new payment instead"
                   : NULL;
    }
    if (original->reverses.n > 0 || original->retries.n > 0) {
        return "the named payment is a reversal or a retry. Name the original payment instead";
    }
    if (original->side != SIDE_DEBIT) {
        return "only a returned debit can be retried. Submit the credit as a new payment";
    }
    return sec_rules(original->sec)->description != NULL
               ? "a re-presented check cannot be retried, because a retry needs the description RETRY PYMT "
                 "and its SEC code requires another. Submit it as a new payment"
               : NULL;
}

/* Return why t does not fit its original, or NULL. *field changes only if the reason is about another field than the one
 * that names the original. */
static const char *content_fault(const struct transfer *t, const struct transfer *original, struct arena *a,
                                 enum transfer_field *field)
{
    const char *fault = kind_fault(t, original);
    enum transfer_field different = different_field(t, original);
    if (fault != NULL) {
        return arena_printf(a, "%s: %s", transfer_original_key(t), fault);
    }
    if (different == FIELD_NONE) {
        return NULL;
    }
    *field = different;
    return arena_printf(a,
                        different != FIELD_SIDE ? "%s: must match the payment named in %s. Omit the field"
                        : is_reversal(t)
                            ? "%s: a reversal must go in the opposite direction of the payment named in %s"
                            : "%s: must match the payment named in %s",
                        transfer_field_name(different), transfer_original_key(t));
}

/* --- By the leader ----------------------------------------------------------------------- */

/* An entry of a NACHA file leaves nothing out. */
static void take_rest(struct transfer *t, const struct transfer *from)
{
    for (size_t i = 0; !t->from_file && i < transfer_fields_count; i++) {
        const struct transfer_field_info *f = &transfer_fields[i];
        if ((f->flags & FIELD_INHERITED) != 0 && !transfer_field_is_set(f, t)) {
            memcpy(transfer_field_at(f, t), transfer_field_in(f, from), f->size);
        }
    }
}

/* t came before: what it took then stands in its own row, whatever became of its original. If that
 * row was removed, too, apply compares what t says itself. */
static enum sg_err fill_again(struct rows *r, struct transfer *t, struct arena *a)
{
    struct transfer_row row;
    struct transfer first;
    enum sg_err err = state_transfer_by_id(r, t->id, a, &row);
    if (err == SG_OK) {
        err = store_content(r, &row, a, &first);
    }
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    t->side = t->side == SIDE_NONE ? first.side : t->side;
    t->entry_description = t->entry_description.n == 0 ? first.entry_description : t->entry_description;
    take_rest(t, &first);
    return SG_OK;
}

/* original becomes what the bank wants it to be. SG_INVALID: out says why nobody knows that. */
static enum sg_err take_correction(struct rows *r, const struct transfer_row *row, struct transfer *original,
                                   struct arena *a, struct rejection *out)
{
    struct counters_row counters;
    struct item_row change;
    struct transfer receiver;
    struct nocs all = {.count = 0};
    enum sg_err err = store_get_counters(r, &counters);

    if (err != SG_OK) {
        return err;
    }
    bool is_by_status = state_level(&counters) >= LEVEL_STATUS;
    if (row->changed != 0) {
        err = state_item(r, row->changed, a, &change);
        err = err == SG_OK ? noc_apply(r, &change, original, a) : err;
    } else if (is_by_status && row->returned != 0) {
        /* Only R11 needs no NOC. Apply cannot be left to refuse the others: a NOC may reach it first, and this payment
         * would then be accepted without the NOC's data. */
        err = state_item(r, row->returned, a, &change);
        err = err == SG_OK && !span_is(change.item.reason, "R11") ? SG_NOTFOUND : err;
    } else {
        err = SG_NOTFOUND;
    }
    if (err == SG_OK && is_by_status) {
        err = store_content(r, row, a, &receiver);
        err = err == SG_OK ? nocs_apply(r, &receiver, NOC_VISITS_MAX, original, a, &all) : err;
    }
    if (err == SG_INVALID || all.unreadable != 0) {
        rejection_add(out, FIELD_CORRECTS,
                      "corrects: the corrected data in the original payment's NOC is ambiguous. Ask the bank "
                      "or the receiver, and submit a new payment with all its fields");
        return SG_INVALID;
    }
    if (err == SG_NOTFOUND) {
        rejection_add(out, FIELD_CORRECTS, "corrects: %s",
                      row->changed == 0 ? "the bank has sent no NOC for this payment ('shardgate nocs list')"
                                        : "the inbound file with its NOC is no longer stored. Submit a new "
                                          "payment with all its fields");
        return SG_INVALID;
    }
    return err;
}

static struct span upper_copy(struct arena *a, struct span text)
{
    uint8_t *copy = arena_array(a, text.n, 1);
    for (size_t i = 0; i < text.n; i++) {
        copy[i] = text_upper(text.p[i]);
    }
    return span_of(copy, text.n);
}

/* Make the original's texts what the bank has of them. */
static enum sg_err as_sent(struct rows *r, const struct transfer_row *row, struct transfer *original,
                           struct arena *a)
{
    struct counters_row counters;
    struct file_row file;
    enum sg_err err = store_get_counters(r, &counters);
    if (err != SG_OK || state_level(&counters) < LEVEL_AS_SENT || row->file == 0) {
        return err;
    }
    err = store_get_file(r, row->file, a, &file);
    if (err == SG_OK && file.level < LEVEL_WRITTEN && !FAULT_BUG("reversed-as-submitted")) {
        original->account = upper_copy(a, original->account);
        original->name = upper_copy(a, original->name);
        original->individual_id = upper_copy(a, original->individual_id);
        original->discretionary = upper_copy(a, original->discretionary);
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* Give a retry the description of the debit that it repeats. If that is gone, the submitter must give one. */
static enum sg_err first_description(struct rows *r, struct transfer *retry, struct arena *a)
{
    struct transfer_row row;
    struct transfer first;

    if (!is_retry(retry)) {
        return SG_OK;
    }
    enum sg_err err = state_transfer_by_id(r, retry->retries, a, &row);
    err = err == SG_OK ? store_content(r, &row, a, &first) : err;
    retry->entry_description = err == SG_OK ? first.entry_description : SPAN_NONE;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err reversal_fill(struct rows *r, struct transfer *t, struct arena *a, struct rejection *out)
{
    struct transfer_row row;
    struct transfer original;
    struct fold_row fold;
    enum transfer_field field = transfer_original_field(t);
    enum sg_err err = store_get_fold(r, t->id, &fold);
    if (err != SG_NOTFOUND) {
        return err == SG_OK ? fill_again(r, t, a) : err;
    }
    err = state_transfer_by_id(r, transfer_original(t), a, &row);
    if (err == SG_NOTFOUND) {
        rejection_add(out, field, "%s: " NOBODY, transfer_original_key(t));
        return SG_INVALID;
    }
    if (err == SG_OK) {
        err = store_content(r, &row, a, &original);
    }
    if (err != SG_OK) {
        return err;
    }
    struct span submitted = original.account;
    err = as_sent(r, &row, &original, a);
    if (err != SG_OK) {
        return err;
    }
    original.account = span_eq(t->account, submitted) ? submitted : original.account;
    if (is_correction(t)) {
        err = take_correction(r, &row, &original, a, out);
        if (err == SG_OK && t->amount.n == 0 && row.returned == 0) {
            rejection_add(out, FIELD_AMOUNT,
                          "amount is missing: the payment named in corrects was paid, so this is a further "
                          "payment and needs its own amount");
            err = SG_INVALID;
        }
        if (err != SG_OK) {
            return err;
        }
    }
    enum side other = original.side == SIDE_DEBIT ? SIDE_CREDIT : SIDE_DEBIT;
    if (t->side == SIDE_NONE) {
        t->side = is_reversal(t) ? other : original.side;
    }
    if (t->entry_description.n == 0) {
        err = is_correction(t) ? first_description(r, &original, a) : SG_OK;
        if (err != SG_OK) {
            return err;
        }
        t->entry_description = is_reversal(t) ? span_str("REVERSAL")
                               : is_retry(t)  ? span_str("RETRY PYMT")
                                              : original.entry_description;
    }
    const char *fault = content_fault(t, &original, a, &field);
    if (fault != NULL) {
        rejection_add(out, field, "%s", fault);
        return SG_INVALID;
    }
    take_rest(t, &original);
    return SG_OK;
}

/* --- By every replica ---------------------------------------------------------------------- */

/* The account of a payment of level 1 has two spellings: as it was submitted, and as it was sent. */
static void accept_spelling(const struct transfer *t, struct transfer *original)
{
    if (text_cmp_written(t->account, original->account, true) == 0) {
        original->account = t->account;
    }
}

/* Has the bank got it? Before, there are better ways to stop it. */
static const char *way_fault(const struct transfer *t, const struct transfer_row *row,
                             const struct file_row *file)
{
    if (is_correction(t)) {
        return row->changed != 0 ? NULL : "the bank has sent no NOC for this payment";
    }
    if (row->state == TRANSFER_CANCELLED) {
        return "the original was never sent, because it was canceled or its file was abandoned";
    }
    if (t->after_prenote.n > 0) {
        return row->returned != 0
                   ? "the receiving bank returned this prenote. Ask the receiver for the correct account"
               : row->changed != 0 ? REVERSAL_PRENOTE_CHANGED
                                   : NULL;
    }
    if (transfer_waits(row->state)) {
        return is_retry(t) ? "the original is not in a file yet, so there is no return to retry"
                           : "the original is not in a file yet. Cancel it instead with 'shardgate transfers "
                             "cancel ID'";
    }
    if (file->state == FILE_UPLOADED) {
        return NULL;
    }
    return is_retry(t) ? "the bank does not have the original's file yet, so there is no return to retry"
                       : "the bank does not have the original's file yet. Stop the file instead with "
                         "'shardgate files cancel FILE'";
}

/* The receiver's bank has a reversal within so many banking days of the original's settlement, and
 * a retry within so many days. */
static const char *time_fault(const struct apply *a, const struct settings *s, const struct transfer *t,
                              const struct transfer_row *row)
{
    char settled[DAY_TEXT_SIZE];
    char last[DAY_TEXT_SIZE];
    struct day limit = is_retry(t) ? (struct day){row->effective.n + RETRY_DAYS}
                                   : calendar_next(&s->calendar, row->effective, REVERSAL_BANKING_DAYS);
    uint32_t leaves = a->command->submit.leaves_day;
    if (leaves == 0) {
        return "the leader cannot tell today's date, because it lacks this shard's time zone or its clock is "
               "wrong. Fix that on the leader, and try again";
    }
    if (leaves <= (uint32_t)limit.n) {
        return NULL;
    }
    return arena_printf(a->arena,
                        "too late: the original settled on %s, so a %s had to be sent by %s, and the next "
                        "window closes after that. Ask the receiver for the money",
                        day_text(row->effective, settled), is_retry(t) ? "retry" : "reversal",
                        day_text(limit, last));
}

/* The receiver's bank knows a reversal by the company's identification. */
static enum sg_err company_fault(struct apply *a, const struct settings *s, struct reversal_past *past,
                                 const struct file_row *file, const struct transfer *t, const char **why)
{
    uint64_t version = file->seal.settings_version;
    if (past->version != version) {
        struct state_key key = key_number(TABLE_SETTINGS, version);
        enum sg_err err = store_must(
            a->rows, &key, state_settings_at(a->rows, version, a->command->level, a->arena, &past->settings));
        if (err != SG_OK) {
            return err;
        }
        past->version = version;
    }
    const struct originator_settings *then = settings_originator(&past->settings, t->originator);
    const struct originator_settings *now = settings_originator(s, t->originator);
    if (then == NULL || now == NULL || !span_eq(then->company_id, now->company_id)) {
        *why = "the originator's company_id has changed since the original was paid, so the receiving bank "
               "could not match this entry to it. Restore the old company_id first";
    }
    return SG_OK;
}

/* The log index of the transfer with this seq; 0: there is none, or it was cancelled and did nothing
 * (such a one may have been removed since). */
static enum sg_err live_index(struct apply *a, uint64_t seq, uint64_t *index)
{
    struct transfer_row row;
    *index = 0;
    if (seq == 0) {
        return SG_OK;
    }
    enum sg_err err = store_get_transfer(a->rows, seq, a->arena, &row);
    *index = err == SG_OK && (row.state != TRANSFER_CANCELLED || row.is_paid_elsewhere) ? row.index : 0;
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err twice_fault(struct apply *a, const struct transfer *t, const struct transfer_row *row,
                               const char **why)
{
    uint64_t reversed = 0;
    uint64_t retried = 0;
    unsigned retries = 0;
    enum sg_err err = FAULT_BUG("reversed-twice") ? SG_OK : live_index(a, row->reversed_by, &reversed);
    for (size_t i = 0; err == SG_OK && i < RETRIES_MAX; i++) {
        uint64_t index = 0;
        err = live_index(a, row->retried_by[i], &index);
        retried = index > retried ? index : retried;
        retries += index != 0 ? 1 : 0;
    }
    if (reversed != 0) {
        *why = arena_printf(a->arena,
                            "the original was already reversed by the entry accepted at log index %llu",
                            (unsigned long long)reversed);
    } else if (retried != 0 && !is_retry(t)) {
        *why = arena_printf(a->arena,
                            "the original was returned, and then retried by the entry accepted at log index "
                            "%llu. Reverse the retry instead",
                            (unsigned long long)retried);
    } else if (retries == RETRIES_MAX && !FAULT_BUG("retried-thrice")) {
        *why = "the original has been retried twice, which is all that the Nacha rules allow";
    }
    return err;
}

/* What was paid may have any number of next ones. What came back is made anew once, and not where the
 * rules have another way, or none. */
static enum sg_err corrected_fault(struct apply *a, const struct transfer_row *row, const char **why)
{
    struct item_row item;
    uint64_t corrected = 0;
    enum sg_err err = state_item(a->rows, row->returned, a->arena, &item);
    const struct ach_reason *reason = err == SG_OK ? ach_reason_of(item.item.reason) : NULL;
    err = err == SG_OK || err == SG_NOTFOUND ? live_index(a, row->corrected_by, &corrected) : err;
    if (reason != NULL && reason->may_retry) {
        *why = "the original was returned for lack of funds. Retry it with the field retries instead of "
               "corrects";
    } else if (reason != NULL && reason->is_unauthorized) {
        *why = "the original was returned as unauthorized. The receiver must authorize a new payment first";
    } else if (corrected > row->returned_index) { /* Those before it were next ones. */
        *why = arena_printf(
            a->arena,
            "the original was returned, and was already replaced by the payment accepted at log index %llu",
            (unsigned long long)corrected);
    }
    return err;
}

/* May the debit that came back as this item be tried again? */
static enum sg_err code_fault(struct apply *a, uint64_t returned, const char *subject, const char **why)
{
    struct item_row item;
    enum sg_err err = state_item(a->rows, returned, a->arena, &item);
    const struct ach_reason *reason = err == SG_OK ? ach_reason_of(item.item.reason) : NULL;
    if (reason != NULL && !reason->may_retry) {
        *why = arena_printf(
            a->arena, "%s was returned with %s (%s). Only a debit returned with R01 or R09 may be retried",
            subject, reason->code, reason->text);
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* Each try before this one must have come back for lack of money. Where no returns are read, the submitter answers for that. */
static enum sg_err retry_fault(struct apply *a, const struct settings *s, const struct transfer_row *row,
                               const char **why)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && *why == NULL && i <= RETRIES_MAX; i++) {
        const char *subject = i == 0 ? "the original" : "its retry";
        struct transfer_row before = *row;
        if (i > 0) {
            uint64_t seq = row->retried_by[i - 1];
            err = seq == 0 ? SG_NOTFOUND : store_get_transfer(a->rows, seq, a->arena, &before);
        }
        if (err != SG_OK || before.state == TRANSFER_CANCELLED) {
            err = err == SG_NOTFOUND ? SG_OK : err;
        } else if (before.returned != 0) {
            err = code_fault(a, before.returned, subject, why);
        } else if (shard_fetches_returns(&s->shard)) {
            *why = arena_printf(a->arena,
                                "%s has not been returned, so the receiver would pay twice. If the bank has "
                                "sent a return file, load it with 'shardgate inbound put'",
                                subject);
        }
    }
    return err;
}

/* What came back has moved no money, and says whether the rules allow to try it again. */
static enum sg_err returned_fault(struct apply *a, const struct settings *s, const struct transfer *t,
                                  const struct transfer_row *row, const char **why)
{
    if (is_retry(t)) {
        return retry_fault(a, s, row, why);
    }
    if (row->returned == 0 && row->doubts_count > 0 && t->reverses.n > 0) {
        *why = REVERSAL_DOUBTED;
        return SG_OK;
    }
    if (row->returned == 0 || t->after_prenote.n > 0) {
        return SG_OK;
    }
    if (is_correction(t)) {
        return corrected_fault(a, row, why);
    }
    *why = "the original was returned, so there is nothing to reverse ('shardgate transfers show ID' shows "
           "the return)";
    return SG_OK;
}

/* From LEVEL_STATUS on this takes the place of way_fault(), returned_fault() and twice_fault(). */
static enum sg_err status_fault(struct apply *a, const struct settings *s, const struct transfer *t,
                                const struct transfer_row *row, const char **why)
{
    const struct fact_reader r = fact_reader_of(a, s);
    struct payment_facts f;
    enum sg_err err = facts_of_payment(&r, row, &f);
    enum payment_action action = is_reversal(t) ? ACTION_REVERSE
                                 : is_retry(t)  ? ACTION_RETRY
                                                : ACTION_CORRECT;
    f.has_consent = t->consent;
    *why = err == SG_OK ? action_refusal(action, &f, a->arena) : NULL;
    return err;
}

enum sg_err reversal_judge(struct apply *a, const struct settings *s, struct reversal_past *past,
                           const struct transfer *t, struct transfer_row *row, enum transfer_field *field,
                           const char **why)
{
    struct transfer original;
    struct file_row file = {.state = 0};
    enum sg_err err = state_transfer_by_id(a->rows, transfer_original(t), a->arena, row);
    *why = NULL;
    *field = transfer_original_field(t);
    if (err == SG_NOTFOUND) {
        *why = arena_printf(a->arena, "%s: " NOBODY, transfer_original_key(t));
        return SG_OK;
    }
    if (err == SG_OK) {
        struct state_key key = key_number(TABLE_TRANSFERS, row->seq);
        err = store_decoded(a->rows, &key, "transfer", transfer_decode(row->encoded, a->arena, &original));
    }
    if (err == SG_OK && row->file != 0) { /* None yet: it is being sealed in steps. */
        err = store_get_file(a->rows, row->file, a->arena, &file);
        err = err == SG_NOTFOUND ? SG_OK : err;
    }
    if (err != SG_OK) {
        return err;
    }
    bool is_by_status = a->command->level >= LEVEL_STATUS && t->after_prenote.n == 0;
    const char *fault = is_by_status ? NULL : way_fault(t, row, &file);
    err = is_by_status ? status_fault(a, s, t, row, &fault) : SG_OK;
    if (err != SG_OK) {
        return err;
    }
    if (a->command->level >= LEVEL_AS_SENT && file.level < LEVEL_WRITTEN) {
        accept_spelling(t, &original);
    }
    if (fault == NULL) {
        *why = content_fault(t, &original, a->arena, field);
    }
    if (fault == NULL && *why == NULL && t->after_prenote.n > 0) {
        return SG_OK;
    }
    if (is_correction(t)) {
        err = fault == NULL && *why == NULL && !is_by_status ? returned_fault(a, s, t, row, &fault) : SG_OK;
        *why = fault != NULL ? arena_printf(a->arena, "corrects: %s", fault) : *why;
        return err;
    }
    if (fault == NULL && *why == NULL) {
        fault = time_fault(a, s, t, row);
    }
    if (fault == NULL && *why == NULL) {
        err = company_fault(a, s, past, &file, t, &fault);
    }
    if (err == SG_OK && fault == NULL && *why == NULL && !is_by_status) {
        err = returned_fault(a, s, t, row, &fault);
        err = err == SG_OK && fault == NULL ? twice_fault(a, t, row, &fault) : err;
    }
    *why = fault != NULL ? arena_printf(a->arena, "%s: %s", transfer_original_key(t), fault) : *why;
    return err;
}

/* In the place of one that was cancelled, if all are taken. */
static enum sg_err retry_store(struct apply *a, struct transfer_row *original, uint64_t seq)
{
    size_t free = 0;
    uint64_t index = 1;
    enum sg_err err = live_index(a, original->retried_by[0], &index);
    for (size_t i = 1; err == SG_OK && index != 0 && i < RETRIES_MAX; i++) {
        free = i;
        err = live_index(a, original->retried_by[i], &index);
    }
    original->retried_by[free] = seq;
    return err;
}

enum sg_err reversal_store(struct apply *a, const struct transfer *t, struct transfer_row *original,
                           uint64_t seq)
{
    enum sg_err err = SG_OK;
    if (t->after_prenote.n > 0) {
        return SG_OK;
    }
    if (is_correction(t)) {
        original->corrected_by = seq;
    } else if (is_retry(t)) {
        err = retry_store(a, original, seq);
    } else {
        original->reversed_by = seq;
    }
    return err == SG_OK ? store_put_transfer(a->rows, original, &a->scratch) : err;
}

enum sg_err reversal_original(struct rows *r, const struct transfer *t, struct arena *a,
                              struct transfer_row *out)
{
    struct removed_transfer was;
    struct file_row file;
    enum sg_err err = state_transfer_by_id(r, transfer_original(t), a, out);
    if (err == SG_NOTFOUND) { /* Removed for its age: its tag says what became of it. */
        err = state_transfer_removed(r, transfer_original(t), &was);
        *out = (struct transfer_row){.state = err == SG_OK ? was.state : TRANSFER_SEALED};
    } else if (err == SG_OK && t->after_prenote.n == 0 && out->state == TRANSFER_SEALED) {
        err = store_get_file(r, out->file, a, &file);
        if (err == SG_OK && file.state != FILE_UPLOADED) {
            out->state = TRANSFER_PENDING; /* Its file is being sent again: t waits for that. */
        }
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err reversal_stream(struct rows *r, const struct settings *s, const struct transfer *t,
                            struct arena *a, struct span *stream, const char **why)
{
    struct transfer_row row = {.file = 0};
    struct file_row file = {.stays = false};
    struct item_row item;
    enum sg_err err = SG_OK;

    *stream = SPAN_NONE;
    *why = NULL;
    if (s->level < LEVEL_STATUS || s->shard.streams_count == 0 || !(transfer_is_answer(t) || is_retry(t))) {
        return SG_OK;
    }
    if (t->dishonors == 0) {
        err = state_transfer_by_id(r, transfer_original(t), a, &row);
    } else if ((err = state_item(r, t->dishonors, a, &item)) == SG_OK && item.item.seq != 0) {
        err = store_get_transfer(r, item.item.seq, a, &row);
    }
    err = err == SG_OK && row.file != 0 ? store_get_file(r, row.file, a, &file) : err;
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    const struct stream_settings *taken = stream_of(s, file.seal.stream, t);
    if (taken != NULL && taken->stays && !file.stays) {
        *why = arena_printf(a,
                            "the payment would go into stream " SPAN_FMT
                            ", which is configured with 'upload: never', and would not reach the bank. "
                            "Configure a stream that uploads it, and submit it again",
                            SPAN_ARG(taken->name));
    }
    *stream = file.seal.stream;
    return SG_OK;
}

void reversal_date(const struct settings *s, const struct transfer_row *original, struct transfer *t)
{
    if (s->level >= LEVEL_STATUS && is_reversal(t) && t->effective_date.n < original->effective.n &&
        !FAULT_BUG("reversed-early")) {
        t->effective_date = original->effective;
    }
}

bool reversal_is_due(const struct settings *s, const struct transfer_row *original, struct transfer *t)
{
    uint32_t days = s->shard.prenote_wait_days == 0 ? PRENOTE_WAIT_DAYS : s->shard.prenote_wait_days;
    if (transfer_waits(original->state)) {
        return false;
    }
    reversal_date(s, original, t);
    /* One whose file was abandoned keeps its day: a file that is sealed in steps asks twice. */
    if (t->after_prenote.n == 0 || FAULT_BUG("prenote-in-vain") ||
        (original->state == TRANSFER_CANCELLED && original->file == 0)) {
        return true;
    }
    struct day first = calendar_next(&s->calendar, original->effective, days);
    if (t->effective_date.n < first.n) {
        t->effective_date = first;
    }
    return true;
}
