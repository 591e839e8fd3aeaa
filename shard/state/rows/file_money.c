#include "shard/state/rows/file_money.h"
#include "shard/state/rows/counters.h"
#include "proto/base/fault.h"

struct money file_money(const struct file_row *f)
{
    const struct file_totals *t = &f->seal.totals;
    return f->totals_of != 0 ? (struct money){.count = 0}
                             : money_minus((struct money){t->entries, t->debit, t->credit}, f->requeued);
}

struct money file_rejected(const struct file_row *f)
{
    if (f->state != FILE_UPLOADED) {
        return (struct money){.count = 0};
    }
    return f->answer == FILE_ANSWER_REJECTED ? file_money(f) : f->rejected;
}

void file_note_entry(struct file_row *f, struct transfer_row *row, const struct transfer *t,
                     enum file_answer answer)
{
    struct money one = {.count = 0};
    money_count(&one, t->side, t->amount);
    f->rejected = row->answer == FILE_ANSWER_REJECTED ? money_minus(f->rejected, one) : f->rejected;
    f->rejected = answer == FILE_ANSWER_REJECTED ? money_plus(f->rejected, one) : f->rejected;
    row->answer = answer;
}

static enum open_kind kind_of(const struct file_row *f)
{
    bool is_at_bank = file_is_acknowledged(f) || (f->is_told && !f->is_only_echoed && f->attempts_count > 0);
    if (f->contradicted_index != 0 || (f->state == FILE_ABANDONED && !f->is_withdrawn && is_at_bank)) {
        return OPEN_CONTRADICTED;
    }
    if (f->state == FILE_ABANDONED) {
        return OPEN_NONE;
    }
    if (f->state != FILE_UPLOADED) {
        return f->taken_ms != 0 ? OPEN_TAKEN : f->has_live_payments ? OPEN_NEVER_UPLOADED : OPEN_NONE;
    }
    if (f->answer == FILE_ANSWER_PARTLY) {
        return OPEN_PARTLY_REJECTED;
    }
    if (f->answer == FILE_ANSWER_PENDED && !FAULT_BUG("pended-in-silence")) {
        return OPEN_PENDED;
    }
    return file_rejected(f).count > 0 ? OPEN_REJECTED : OPEN_NONE;
}

enum open_kind file_open_item(const struct file_row *f, struct money *money)
{
    enum open_kind kind = kind_of(f);
    *money = kind == OPEN_REJECTED        ? file_rejected(f)
             : f->contradicted_index != 0 ? f->requeued
                                          : file_money(f);
    return money->count > 0 ? kind : OPEN_NONE;
}

bool file_is_settling(const struct file_row *f)
{
    return f->settle_days != 0 && f->state == FILE_UPLOADED && !file_is_requeued(f) &&
           (f->answer == FILE_ANSWER_NONE || f->answer == FILE_ANSWER_ACKNOWLEDGED);
}

struct day file_first_day(const struct file_row *f)
{
    return f->settle_days == 0 ? DAY_NONE
                               : (struct day){f->seal.creation_day.n + __builtin_ctzll(f->settle_days)};
}
