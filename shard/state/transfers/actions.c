#include "shard/state/transfers/actions.h"

#include "proto/base/fault.h"
#include <string.h>

#define IN(status) (1u << PAYMENT_##status)
#define AT_BANK (IN(SENT) | IN(SETTLED))
#define ANSWERABLE (AT_BANK | IN(PENDED) | IN(REJECTED) | IN(UNKNOWN))

#define ALREADY_REVERSED "it already has a reversal ('shardgate transfers show' names it)"
#define ALREADY_DISHONORED                                                                                 \
    "its return has been dishonored, so the money would move twice. Cancel the dishonor first, if it has " \
    "not been sent"
#define ALREADY_REPLACED "it was returned and has already been paid again, by a retry or a correction"
#define RESOLVE_FIRST \
    "the outcome of its upload is not known. Record what the bank has with 'shardgate files resolve'"

static bool is_code(const struct ach_reason *reason, const char *code)
{
    return reason != NULL && strcmp(reason->code, code) == 0;
}

static unsigned live_retries(const struct payment_facts *f)
{
    unsigned count = 0;
    for (size_t i = 0; i < RETRIES_MAX; i++) {
        count += payment_is_live(f->retries[i].status) ? 1 : 0;
    }
    return count;
}

/* May a dishonor still move the money, or has it? */
static bool is_dishonored(const struct payment_facts *f)
{
    return payment_is_live(f->dishonor) && !f->is_contested;
}

static const char *reverse_refusal(const struct payment_facts *f, enum payment_status s, struct arena *a)
{
    (void)s;
    (void)a;
    if (payment_is_live(f->reversal) && !FAULT_BUG("reversed-twice")) {
        return ALREADY_REVERSED;
    }
    if (is_dishonored(f)) {
        return ALREADY_DISHONORED;
    }
    return live_retries(f) > 0 ? "it was returned and then retried. Reverse the retry instead" : NULL;
}

/* Each earlier attempt must have been returned for lack of funds. Where the shard fetches no returns, the submitter
 * vouches for those that it has no return for. */
static const char *attempt_refusal(const struct payment_facts *f, const char *subject,
                                   struct retry_facts attempt, struct arena *a)
{
    const unsigned unanswered = AT_BANK | IN(SCHEDULED) | IN(HELD) | IN(SENDING);
    const struct ach_reason *reason = attempt.return_reason;
    if (attempt.is_dishonored) {
        return "the return of its last retry is dishonored, so the receiver would pay twice. Cancel the "
               "dishonor first, if it has not been sent";
    }
    if (attempt.status == PAYMENT_RETURNED && is_code(reason, "R08")) {
        return f->has_consent ? NULL
                              : arena_printf(a,
                                             "%s was returned with R08 (payment stopped). If the receiver "
                                             "has agreed to a retry, submit it with \"consent\": true",
                                             subject);
    }
    if (attempt.status == PAYMENT_RETURNED) {
        return reason == NULL || reason->may_retry
                   ? NULL
                   : arena_printf(
                         a,
                         "%s was returned with %s (%s). Only a debit returned with R01 or R09 may be retried",
                         subject, reason->code, reason->text);
    }
    if ((unanswered & (1u << attempt.status)) == 0) {
        return arena_printf(a, "%s has the status %s, and is not known to be returned", subject,
                            payment_status_name(attempt.status));
    }
    return !f->fetches_returns
               ? NULL
               : arena_printf(a,
                              "%s has not been returned, so the receiver would pay twice. If the bank has "
                              "sent a return file, load it with 'shardgate inbound put'",
                              subject);
}

static const char *retry_refusal(const struct payment_facts *f, enum payment_status s, struct arena *a)
{
    const char *why = attempt_refusal(f, "it", (struct retry_facts){s, f->return_reason, false}, a);
    for (size_t i = 0; why == NULL && i < RETRIES_MAX; i++) {
        why =
            payment_is_live(f->retries[i].status) ? attempt_refusal(f, "its retry", f->retries[i], a) : NULL;
    }
    if (why != NULL) {
        return why;
    }
    if (is_dishonored(f) && !FAULT_BUG("retried-and-dishonored")) {
        return ALREADY_DISHONORED;
    }
    if (payment_is_live(f->reversal)) {
        return ALREADY_REVERSED;
    }
    if (payment_is_live(f->replacement)) {
        return ALREADY_REPLACED;
    }
    return live_retries(f) == RETRIES_MAX && !FAULT_BUG("retried-thrice")
               ? "it has been retried twice, which is all that the Nacha rules allow"
               : NULL;
}

/* A payment that was paid may have any number of next ones. A returned one is paid again once. */
static const char *correct_refusal(const struct payment_facts *f, enum payment_status s, struct arena *a)
{
    (void)a;
    bool is_r11 =
        s == PAYMENT_RETURNED && is_code(f->return_reason, "R11"); /* The authorization still stands. */

    if (!f->has_noc && !is_r11) {
        return "the bank has sent no NOC for it";
    }
    if (s != PAYMENT_RETURNED) {
        return NULL;
    }
    if (f->return_reason != NULL && f->return_reason->may_retry) {
        return "it was returned for lack of funds. Use 'shardgate transfers retry'";
    }
    if (f->return_reason != NULL && f->return_reason->is_unauthorized && !is_r11) {
        return "it was returned as unauthorized. The receiver must authorize a new payment first";
    }
    if (is_dishonored(f)) {
        return ALREADY_DISHONORED;
    }
    return payment_is_live(f->replacement) || live_retries(f) > 0 ? ALREADY_REPLACED : NULL;
}

static const char *dishonor_refusal(const struct payment_facts *f, enum payment_status s, struct arena *a)
{
    (void)s;
    (void)a;
    return payment_is_live(f->replacement) || live_retries(f) > 0 ? ALREADY_REPLACED
               ". Cancel that first, if it has not been sent"
                                                                  : NULL;
}

static const char *record_accepted_refusal(const struct payment_facts *f, enum payment_status s,
                                           struct arena *a)
{
    (void)s;
    (void)a;
    return f->file.state != FILE_UPLOADED ? RESOLVE_FIRST : NULL;
}

static const char *record_rejected_refusal(const struct payment_facts *f, enum payment_status s,
                                           struct arena *a)
{
    if (f->has_noc) {
        return "a return or a NOC shows that the bank has forwarded it to the receiving bank";
    }
    if (f->has_return_exception) {
        return "an open exception says that it was returned, so the bank may have forwarded it. If that "
               "return is about another entry, such as the one from before a requeue, resolve the exception "
               "first ('shardgate exceptions list')";
    }
    return record_accepted_refusal(f, s, a);
}

static const char *requeue_reported_refusal(const struct payment_facts *f, enum payment_status s,
                                            struct arena *a)
{
    const char *why = record_rejected_refusal(f, s, a);
    if (why != NULL) {
        return why;
    }
    if (f->answer == FILE_ANSWER_ACKNOWLEDGED || f->file.answer == FILE_ANSWER_ACKNOWLEDGED ||
        f->file.answer == FILE_ANSWER_PENDED) {
        return "the bank has accepted it, and would pay twice. If the bank has rejected it since, record "
               "that with "
               "'shardgate files answer'";
    }
    return f->file.answer == FILE_ANSWER_NONE && f->is_past_rejection
               ? "it settled more than two banking days ago. If the bank did reject it, record that with "
                 "'shardgate "
                 "files answer'"
               : NULL;
}

static const char *resend_refusal(const struct payment_facts *f, enum payment_status s, struct arena *a)
{
    (void)s;
    (void)a;
    const struct file_facts *file = &f->file;
    bool is_rejected = file->answer == FILE_ANSWER_REJECTED;
    if (file->has_requeued && !FAULT_BUG("resent-after-requeue")) {
        return "some of its payments were requeued into another file, and would be paid twice";
    }
    if (file->answer != FILE_ANSWER_NONE && !is_rejected) {
        return "the bank reports that it has the file, and could pay it twice";
    }
    if (file->has_rejected_entries && !is_rejected) {
        return "the bank has rejected only some of its payments, and would pay the others twice. Use "
               "'shardgate files requeue --entries'";
    }
    if (file->is_confirmed) {
        return "the bank has confirmed that it has the file, and could pay it twice";
    }
    return file->is_forwarded || (file->is_echoed && !is_rejected)
               ? "the bank has reported payments in this file, so it has them and could pay them twice"
               : NULL;
}

static const char *record_delivery_refusal(const struct payment_facts *f, enum payment_status s,
                                           struct arena *a)
{
    (void)a;
    return s == PAYMENT_SENDING && !f->file.is_taken && !f->file.is_never_uploaded
               ? "it may still be uploaded. To deliver it by hand, first take it with 'shardgate files take'"
               : NULL;
}

static const char *paid_elsewhere_refusal(const struct payment_facts *f, enum payment_status s,
                                          struct arena *a)
{
    (void)s;
    (void)a;
    return f->state == TRANSFER_SEALED
               ? "it is in a file. Record what the bank has with 'shardgate files resolve' or 'files answer'"
               : NULL;
}

static const char *waiting_refusal(const struct payment_facts *f, enum payment_status s, struct arena *a)
{
    (void)a;
    if (transfer_waits(f->state) || s == PAYMENT_REJECTED) {
        return NULL;
    }
    return f->state == TRANSFER_SEALED ? "it is in a file" : "it is canceled";
}

static const char *release_refusal(const struct payment_facts *f, enum payment_status s, struct arena *a)
{
    return f->state == TRANSFER_PENDING
               ? "no operator or rule has put it on hold. 'shardgate transfers show' says what it waits for"
               : waiting_refusal(f, s, a);
}

const struct action_rule action_rules[ACTIONS] = {
    [ACTION_HOLD] = {"hold", IN(SCHEDULED) | IN(HELD) | IN(UNKNOWN),
                     "The payment is not in a file yet, and its window has not closed.", waiting_refusal},
    [ACTION_RELEASE] = {"release", IN(HELD) | IN(UNKNOWN),
                        "An operator, a rule, screening or a restore has put the payment on hold.",
                        release_refusal},
    [ACTION_CANCEL] = {"cancel", IN(SCHEDULED) | IN(HELD) | IN(UNKNOWN) | IN(REJECTED),
                       "The payment is not in a file yet, and its window has not closed. A rejected payment "
                       "can also be canceled, and is then never requeued or resent.",
                       waiting_refusal},
    [ACTION_REVERSE] =
        {"reverse", AT_BANK,
         "The payment has not been reversed or retried, and no return of it has been dishonored. The "
         "reversal must be sent within five banking days of settlement, and is never dated before the "
         "payment. If the bank has both files of a requeued payment, the newer entry may be reversed.",
         reverse_refusal},
    [ACTION_RETRY] =
        {"retry", IN(RETURNED) | AT_BANK,
         "The payment and each earlier retry were returned with R01 or R09, or with R08 if the retry has "
         "`consent`. A shard that does not download returns cannot check this. At most two retries are "
         "allowed. The payment has not been reversed or corrected, and its return has not been dishonored.",
         retry_refusal},
    [ACTION_CORRECT] =
        {"correct", AT_BANK | IN(REVERSED) | IN(RETURNED),
         "The payment has a NOC, or was returned with R11. A returned payment can be corrected only once, "
         "and not after a dishonor or a return for lack of funds or authorization.",
         correct_refusal},
    [ACTION_DISHONOR] = {"dishonor its return", IN(RETURNED),
                         "The payment has not been retried or corrected, and the dishonor code fits the "
                         "return. For example, R68 needs a late return.",
                         dishonor_refusal},
    [ACTION_DISHONOR_EXCEPTION] = {"dishonor a return that is an exception", ~0u,
                                   "The payment has not been retried or corrected.", dishonor_refusal},
    [ACTION_REQUEUE] = {"requeue", IN(REJECTED), "", NULL},
    [ACTION_REQUEUE_REPORTED] =
        {"requeue with `--reason`, or with `--entries` after a rejection", AT_BANK | IN(UNKNOWN),
         "The bank has not accepted the payment, and has sent no return or NOC for it. If the bank has not "
         "answered at all, at most two banking days have passed since settlement.",
         requeue_reported_refusal},
    [ACTION_RESEND] =
        {"resend its file", AT_BANK | IN(REJECTED) | IN(UNKNOWN),
         "Nothing shows that the bank has the file, and none of the file's payments was requeued.",
         resend_refusal},
    [ACTION_RECORD_ACCEPTED] = {"record that the bank accepted it", ANSWERABLE | IN(RETURNED),
                                "The payment's file is uploaded.", record_accepted_refusal},
    [ACTION_RECORD_REJECTED] = {"record that the bank rejected it", ANSWERABLE,
                                "The payment's file is uploaded, and the payment has no return or NOC.",
                                record_rejected_refusal},
    [ACTION_FOLLOW_PRENOTE] = {"send a payment that waits for it as a prenote", AT_BANK,
                               "The time in which the prenote can be returned has ended. With `prenote_wait: "
                               "1`, the prenote only has to be in a file.",
                               NULL},
    [ACTION_TAKE] =
        {"take its file for delivery by hand", IN(SENDING),
         "If a copy of the file is in the bank's staging directory, Shardgate withdraws that copy first.",
         NULL},
    [ACTION_RECORD_DELIVERY] =
        {"record that its file was delivered", IN(SENDING) | IN(HELD) | IN(UNKNOWN) | IN(CANCELLED),
         "The file is taken for delivery by hand, on hold or canceled, or its stream has `upload: never`.",
         record_delivery_refusal},
    [ACTION_PAID_ELSEWHERE] = {"record it as paid elsewhere", IN(HELD) | IN(UNKNOWN) | IN(CANCELLED),
                               "The payment is not in a file, or its file was canceled.",
                               paid_elsewhere_refusal},
};

static const char *unknown_advice(const struct payment_facts *f)
{
    if (f->is_restored) {
        return "A restore put it on hold, because it may already have been sent. Ask the bank, then use "
               "'shardgate transfers release' or 'transfers mark-paid'";
    }
    if (f->is_former_file_accepted) {
        return f->state != TRANSFER_SEALED
                   ? "The payment was requeued, but the bank now reports that it has the original file. If "
                     "the bank paid that file, use 'shardgate transfers mark-paid'; if not, use 'shardgate "
                     "files answer'"
                   : "The payment was requeued, but the bank has the original file as well. Ask the bank, "
                     "and reverse the payment if it was paid twice";
    }
    if (f->has_return_exception) {
        return "An exception says that it was returned. Resolve that first ('shardgate exceptions list')";
    }
    if (f->file.state == FILE_HOLD) {
        return "Record what the bank has with 'shardgate files resolve'";
    }
    return f->file.state == FILE_ABANDONED
               ? "Its file was canceled, and the bank has it. Record that with 'shardgate files resolve --as "
                 "uploaded'"
               : "Ask the bank, and record its answer with 'shardgate files answer'";
}

/* Return the next step for someone whom this status stops, or "". */
static const char *advice(enum payment_action action, const struct payment_facts *f, enum payment_status s)
{
    if (s == PAYMENT_UNKNOWN) {
        return unknown_advice(f);
    }
    if (s == PAYMENT_PENDED) {
        return "When the bank decides, record its answer with 'shardgate files answer'";
    }
    if (s == PAYMENT_REJECTED) {
        return "No money has moved. 'shardgate files requeue' sends it again";
    }
    if (action == ACTION_REVERSE && transfer_waits(f->state)) {
        return "Cancel it instead with 'shardgate transfers cancel'";
    }
    if (action == ACTION_REVERSE && (s == PAYMENT_SENDING || s == PAYMENT_HELD)) {
        return "Stop the file instead with 'shardgate files cancel'";
    }
    if (action == ACTION_PAID_ELSEWHERE && s == PAYMENT_SCHEDULED) {
        return "Hold it first with 'shardgate transfers hold'";
    }
    if ((action == ACTION_RESEND || action == ACTION_TAKE) && s == PAYMENT_HELD) {
        return "Its window is on hold: 'shardgate windows release' sends it";
    }
    return action == ACTION_REQUEUE && (s == PAYMENT_SENT || s == PAYMENT_SETTLED) &&
                   f->file.answer == FILE_ANSWER_NONE
               ? "If the bank has told you that it rejected the payment, record its words with --reason"
               : "";
}

const char *action_refusal(enum payment_action action, const struct payment_facts *f, struct arena *a)
{
    const struct action_rule *rule = &action_rules[action];
    struct payment_facts newest = *f;
    if (action == ACTION_REVERSE && f->state == TRANSFER_SEALED) {
        newest.is_former_file_accepted =
            false; /* Reversing the newer entry is the remedy for a double payment. */
        f = &newest;
    }
    enum payment_status s = payment_status(f);
    if ((rule->statuses & (1u << s)) != 0) {
        return rule->refusal != NULL ? rule->refusal(f, s, a) : NULL;
    }
    const char *next = advice(action, f, s);
    return arena_printf(a, "its status is %s: %s%s%s", payment_status_name(s), payment_status_meaning(s),
                        next[0] != '\0' ? ". " : "", next);
}

const char *action_dishonor_code_refusal(struct span code, const struct item_row *item,
                                         const struct payment_facts *f, bool is_reversal)
{
    bool is_ordinary = item->fault == ITEM_FAULT_NONE;
    if (span_is(code, "R68") && is_ordinary && !day_is_none(item->item.day)) {
        return "as: R68 is for a late return, and this one came in time";
    }
    if (span_is(code, "R67") && is_ordinary) {
        return "as: R67 is for a duplicate return, and this is the payment's first return";
    }
    return span_is(code, "R62") && !is_reversal && !payment_is_live(f->reversal)
               ? "as: R62 is for a payment that was both returned and reversed, and this payment has no "
                 "reversal"
               : NULL;
}
