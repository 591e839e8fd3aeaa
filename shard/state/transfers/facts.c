#include "shard/state/transfers/facts.h"

#include "shard/ach/calendar/calendar.h"
#include "shard/state/inbound/returns.h"
#include "proto/level.h"
#include "shard/state/holds/restored.h"
#include "shard/state/rows/file_batches.h"

#define DAY_MS 86400000

struct fact_reader fact_reader_of(const struct apply *a, const struct settings *s)
{
    return (struct fact_reader){.rows = a->rows,
                                .settings = s,
                                .today = {(int32_t)(a->command->time_ms / DAY_MS)},
                                .arena = a->arena};
}

static enum sg_err ok_if_missing(enum sg_err err)
{
    return err == SG_NOTFOUND ? SG_OK : err;
}

static struct file_facts file_facts_of(const struct file_row *f)
{
    /* A file that was never sent cannot be reported on: such a report is about an earlier use of a trace number. */
    bool is_reported = f->is_told && f->attempts_count > 0;
    return (struct file_facts){.state = f->state,
                               .answer = f->answer,
                               .is_never_uploaded = f->stays,
                               .is_taken = f->taken_ms != 0,
                               .was_attempted = f->attempts_count > 0,
                               .is_answer_ambiguous = f->resent.n > 0 && f->answer_inbound != 0,
                               .is_confirmed = f->state == FILE_UPLOADED && f->confirmed_ms != 0 &&
                                               !f->confirmed_by_totals,
                               .is_echoed = is_reported && f->is_only_echoed,
                               .is_forwarded = is_reported && !f->is_only_echoed,
                               .has_requeued = f->requeued.count > 0,
                               .has_rejected_entries = f->rejected.count > 0};
}

struct payment_facts facts_of_member(const struct fact_reader *r, const struct file_row *f,
                                     const struct transfer_row *row)
{
    bool is_settled = !day_is_none(row->effective) && r->today.n > row->effective.n;
    return (struct payment_facts){
        .state = row->state,
        .file = file_facts_of(f),
        .answer = row->answer != FILE_ANSWER_NONE ? row->answer : file_batch_answer(f, row->trace),
        .is_restored = transfer_restore_note(row) != RESTORE_NONE,
        .is_paid_elsewhere = row->is_paid_elsewhere,
        .has_noc = row->changed != 0,
        .has_return_exception = row->doubts_count > 0,
        .is_returned = row->returned != 0,
        .is_contested = row->is_contested,
        .effective = row->effective,
        .today = r->today,
        .is_past_rejection =
            is_settled &&
            r->today.n > calendar_next(&r->settings->calendar, row->effective, REJECTION_BANKING_DAYS).n,
        .fetches_returns = shard_fetches_returns(&r->settings->shard)};
}

enum sg_err facts_of_file(const struct fact_reader *r, const struct file_row *f, struct payment_facts *out)
{
    struct members_row members = {.count = 0};
    struct transfer_row first = {.effective = f->seal.creation_day};
    enum sg_err err =
        f->totals_of != 0 ? SG_OK : store_get_members_at(r->rows, f->seal.file, 0, r->arena, &members);
    if (err == SG_OK && members.count > 0) {
        err = state_member(r->rows, f->seal.file, members.seqs[0], r->arena, &first);
    }
    const struct transfer_row plain = {.state =
                                           f->state == FILE_ABANDONED ? TRANSFER_CANCELLED : TRANSFER_SEALED,
                                       .effective = err == SG_OK ? first.effective : f->seal.creation_day};
    *out = facts_of_member(r, f, &plain);
    return ok_if_missing(err); /* Retention is removing the file. */
}

static enum sg_err read_former_files(const struct fact_reader *r, const struct transfer_row *row,
                                     struct payment_facts *out)
{
    struct former_row *formers = NULL;
    size_t count = 0;
    enum sg_err err =
        row->requeued_index == 0 ? SG_OK : state_formers(r->rows, row->seq, r->arena, &formers, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        struct file_row f;
        err = store_get_file(r->rows, formers[i].file, r->arena, &f);
        if (err == SG_OK && f.contradicted_index > formers[i].index) {
            out->is_former_file_accepted = true;
        }
        err = ok_if_missing(err);
    }
    return err;
}

/* The payment's own facts and those of its files. */
static enum sg_err read_delivery(const struct fact_reader *r, const struct transfer_row *row,
                                 struct payment_facts *out)
{
    struct file_row f = {.state = 0};
    enum sg_err err = row->file == 0 ? SG_OK : store_get_file(r->rows, row->file, r->arena, &f);
    if (err == SG_NOTFOUND) { /* The newest file is still being built, and an old one is being removed. */
        err = store_get_removed_file(r->rows, row->file, &f);
        f.state = err == SG_OK && row->state == TRANSFER_SEALED ? f.state : 0;
        err = ok_if_missing(err);
    }
    *out = facts_of_member(r, &f, row);
    return err == SG_OK ? read_former_files(r, row, out) : err;
}

/* SG_NOTFOUND: there is none, or it is left out. */
static enum sg_err read_follow_up(const struct fact_reader *r, uint64_t seq, struct transfer_row *out)
{
    enum sg_err err =
        seq == 0 || seq == r->rechecked_seq ? SG_NOTFOUND : store_get_transfer(r->rows, seq, r->arena, out);
    bool is_behind =
        err == SG_OK && r->rechecked_seq != 0 && seq > r->rechecked_seq && transfer_waits(out->state);
    return is_behind ? SG_NOTFOUND : err;
}

/* The same as read_delivery(), with its return and the dishonor of that. */
static enum sg_err read_return(const struct fact_reader *r, const struct transfer_row *row,
                               struct payment_facts *out)
{
    struct item_row item = {.dishonored_by = 0};
    struct transfer_row dishonor;
    struct payment_facts of_dishonor;
    enum sg_err err = read_delivery(r, row, out);
    if (err == SG_OK && row->returned != 0) {
        err = state_item(r->rows, row->returned, r->arena, &item);
        out->return_reason = err == SG_OK ? ach_reason_at(item.item.reason, LEVEL_STATUS) : NULL;
        item.dishonored_by = err == SG_OK ? item.dishonored_by : 0;
        err = ok_if_missing(err);
    }
    /* Level 2 noted a dishonor only with the return. */
    err = err == SG_OK ? read_follow_up(r, row->dishonored_by != 0 ? row->dishonored_by : item.dishonored_by,
                                        &dishonor)
                       : err;
    err = err == SG_OK ? read_delivery(r, &dishonor, &of_dishonor) : err;
    out->dishonor = err == SG_OK ? payment_status(&of_dishonor) : PAYMENT_NONE;
    if (err == SG_OK && of_dishonor.is_former_file_accepted && dishonor.state == TRANSFER_SEALED) {
        out->is_contested = false; /* The bank may have the dishonor twice, and a contest undoes only one. */
    }
    return ok_if_missing(err);
}

/* Leave *out alone if there is no such payment, or if it was accepted before the log index since. */
static enum sg_err read_status(const struct fact_reader *r, uint64_t seq, uint64_t since,
                               struct retry_facts *out)
{
    struct transfer_row row;
    struct payment_facts f;
    enum sg_err err = read_follow_up(r, seq, &row);
    if (err != SG_OK || row.index < since) {
        return ok_if_missing(err);
    }
    err = read_return(r, &row, &f);
    if (err == SG_OK) {
        *out = (struct retry_facts){payment_status(&f), f.return_reason,
                                    payment_is_live(f.dishonor) && !f.is_contested};
    }
    return err;
}

/* Find what else pays the debt of a retry or correction that came back: a later retry, which is noted with the first debit,
 * or the original itself, if the bank has accepted a file that it was requeued from. */
static enum sg_err read_other_attempt(const struct fact_reader *r, const struct transfer_row *row,
                                      struct retry_facts *out)
{
    struct state_key key = key_number(TABLE_TRANSFERS, row->seq);
    struct transfer t;
    struct transfer_row first;
    enum sg_err err = store_decoded(r->rows, &key, "transfer", transfer_decode(row->encoded, r->arena, &t));
    if (err != SG_OK || t.retries.n + t.corrects.n == 0) {
        return err;
    }
    struct payment_facts of_first = {.is_former_file_accepted = false};
    err = state_transfer_by_id(r->rows, transfer_original(&t), r->arena, &first);
    err = err == SG_OK && first.returned != 0 ? read_former_files(r, &first, &of_first) : err;
    out->status = of_first.is_former_file_accepted ? PAYMENT_UNKNOWN : out->status;
    for (size_t i = 0; err == SG_OK && t.retries.n > 0 && i < RETRIES_MAX && !payment_is_live(out->status);
         i++) {
        err = first.retried_by[i] > row->seq ? read_status(r, first.retried_by[i], 0, out) : SG_OK;
    }
    return ok_if_missing(err);
}

enum sg_err facts_of_payment(const struct fact_reader *r, const struct transfer_row *row,
                             struct payment_facts *out)
{
    struct retry_facts reversal = {.status = PAYMENT_NONE};
    struct retry_facts replacement = {.status = PAYMENT_NONE};
    enum sg_err err = read_return(r, row, out);
    err = err == SG_OK ? read_status(r, row->reversed_by, 0, &reversal) : err;
    for (size_t i = 0; err == SG_OK && i < RETRIES_MAX; i++) {
        err = read_status(r, row->retried_by[i], 0, &out->retries[i]);
    }
    if (err == SG_OK &&
        row->returned != 0) { /* A correction from before the return is simply the next payment. */
        err = read_status(r, row->corrected_by, row->returned_index, &replacement);
    }
    if (err == SG_OK && (row->returned != 0 || row->doubts_count > 0)) {
        err = read_other_attempt(r, row, &replacement);
    }
    out->reversal = reversal.status;
    out->replacement = replacement.status;
    return err;
}

enum sg_err facts_refuse(struct apply *a, enum payment_action action, const struct transfer_row *row,
                         const char **why)
{
    struct settings s = {.version = 0};
    struct payment_facts facts;
    const struct fact_reader r = fact_reader_of(a, &s);
    enum sg_err err = state_settings(a->rows, a->command->level, a->arena, &s);
    err = err == SG_OK ? facts_of_payment(&r, row, &facts) : err;
    *why = err == SG_OK ? action_refusal(action, &facts, a->arena) : NULL;
    return err;
}

enum sg_err facts_refuse_file(struct apply *a, enum payment_action action, const struct file_row *f,
                              const char **why)
{
    struct settings s = {.version = 0};
    struct payment_facts facts;
    const struct fact_reader r = fact_reader_of(a, &s);
    enum sg_err err = state_settings(a->rows, a->command->level, a->arena, &s);
    err = err == SG_OK ? facts_of_file(&r, f, &facts) : err;
    *why = err == SG_OK ? action_refusal(action, &facts, a->arena) : NULL;
    return err;
}

enum sg_err facts_refuse_dishonor(const struct fact_reader *r, const struct item_row *item, const char **why)
{
    struct transfer_row row;
    struct payment_facts f;
    *why = NULL;
    if (!item_dishonor_restores_payment(item)) {
        return SG_OK;
    }
    enum sg_err err = store_get_transfer(r->rows, item->item.seq, r->arena, &row);
    err = err == SG_OK ? facts_of_payment(r, &row, &f) : err;
    if (err == SG_OK) {
        *why = action_refusal(row.returned == item->number ? ACTION_DISHONOR : ACTION_DISHONOR_EXCEPTION, &f,
                              r->arena);
    }
    return ok_if_missing(err);
}
