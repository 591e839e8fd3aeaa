#include "shard/state/transfers/status.h"

#define STATUS_ROW(id, name, moved, meaning) [PAYMENT_##id] = {name, meaning},
static const struct {
    const char *name, *meaning;
} statuses[PAYMENT_STATUSES] = {[PAYMENT_NONE] = {"", ""}, PAYMENT_STATUS_TABLE(STATUS_ROW)};
#undef STATUS_ROW

const char *payment_status_name(enum payment_status s)
{
    return (unsigned)s < PAYMENT_STATUSES ? statuses[s].name : "";
}

const char *payment_status_meaning(enum payment_status s)
{
    return (unsigned)s < PAYMENT_STATUSES ? statuses[s].meaning : "";
}

enum payment_status payment_status_parse(struct span name)
{
    for (enum payment_status s = PAYMENT_SCHEDULED; s < PAYMENT_STATUSES; s++) {
        if (span_is(name, statuses[s].name)) {
            return s;
        }
    }
    return PAYMENT_NONE;
}

bool payment_is_live(enum payment_status s)
{
    return s != PAYMENT_NONE && s != PAYMENT_CANCELLED;
}

static bool has_moved_money(enum payment_status s)
{
    return s == PAYMENT_SENT || s == PAYMENT_SETTLED || s == PAYMENT_DISPUTED || s == PAYMENT_PAID_ELSEWHERE;
}

static bool may_have_moved_money(enum payment_status s)
{
    return s == PAYMENT_UNKNOWN || s == PAYMENT_PENDED;
}

/* A payment that is in no file, or whose file was abandoned. */
static enum payment_status status_outside_file(const struct payment_facts *f)
{
    bool bank_has_file = f->file.is_forwarded ||
                         (f->file.answer != FILE_ANSWER_NONE && f->file.answer != FILE_ANSWER_REJECTED);
    if (f->is_paid_elsewhere) {
        return PAYMENT_PAID_ELSEWHERE;
    }
    if (f->is_former_file_accepted || bank_has_file || f->is_restored) {
        return PAYMENT_UNKNOWN;
    }
    if (f->state == TRANSFER_CANCELLED) {
        return PAYMENT_CANCELLED;
    }
    return f->state == TRANSFER_PENDING && !f->is_stopped ? PAYMENT_SCHEDULED : PAYMENT_HELD;
}

static enum payment_status status_before_upload(const struct file_facts *file)
{
    if (file->state == FILE_HOLD) {
        return file->was_attempted ? PAYMENT_UNKNOWN : PAYMENT_HELD;
    }
    return PAYMENT_SENDING;
}

/* Return what the bank's answers make of an uploaded payment: SENT, PENDED, REJECTED or UNKNOWN. */
static enum payment_status status_by_answers(const struct payment_facts *f)
{
    if (f->answer == FILE_ANSWER_REJECTED) {
        return f->has_noc ? PAYMENT_UNKNOWN : PAYMENT_REJECTED;
    }
    if (f->answer == FILE_ANSWER_ACKNOWLEDGED) {
        return PAYMENT_SENT;
    }
    if (f->file.answer == FILE_ANSWER_REJECTED) {
        return f->has_noc || f->file.is_forwarded || f->file.is_answer_ambiguous ? PAYMENT_UNKNOWN
                                                                                 : PAYMENT_REJECTED;
    }
    if (f->file.answer == FILE_ANSWER_PARTLY && !f->has_noc) {
        return PAYMENT_UNKNOWN;
    }
    return f->file.answer == FILE_ANSWER_PENDED && !f->has_noc ? PAYMENT_PENDED : PAYMENT_SENT;
}

enum payment_status payment_status(const struct payment_facts *f)
{
    if (f->state != TRANSFER_SEALED) {
        return status_outside_file(f);
    }
    if (f->is_former_file_accepted) {
        return PAYMENT_UNKNOWN; /* It may be paid twice. */
    }
    if ((may_have_moved_money(f->dishonor) && !f->is_contested) || may_have_moved_money(f->reversal)) {
        return PAYMENT_UNKNOWN;
    }
    if (has_moved_money(f->dishonor) && !f->is_contested) {
        return has_moved_money(f->reversal) ? PAYMENT_REVERSED : PAYMENT_DISPUTED;
    }
    if (f->is_returned) {
        return PAYMENT_RETURNED;
    }
    if (f->file.state != FILE_UPLOADED) {
        return status_before_upload(&f->file);
    }
    enum payment_status s = f->has_return_exception ? PAYMENT_UNKNOWN : status_by_answers(f);
    if (s != PAYMENT_SENT) {
        return s;
    }
    if (has_moved_money(f->reversal)) {
        return PAYMENT_REVERSED;
    }
    return !day_is_none(f->today) && f->today.n >= f->effective.n ? PAYMENT_SETTLED : PAYMENT_SENT;
}
