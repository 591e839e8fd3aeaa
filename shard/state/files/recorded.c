/* An operator records what the bank has said, by phone or mail, about an uploaded file or about entries of it. */
#include <inttypes.h>

#include "shard/state/families.h"
#include "shard/state/files/former.h"
#include "shard/state/files/outcome.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/transfers/facts.h"
#include "shard/state/rows/file_money.h"

static bool is_rejection(const struct apply *a)
{
    return a->command->answer.answer == FILE_ANSWER_REJECTED;
}

static enum payment_action action_of(const struct apply *a)
{
    return is_rejection(a) ? ACTION_RECORD_REJECTED : ACTION_RECORD_ACCEPTED;
}

/* The total guards against a mistyped file number: a rejection lets the payments be sent again. */
static const char *total_refusal(const struct apply *a, const struct file_row *f,
                                 const struct payment_facts *facts)
{
    int64_t given = a->command->answer.total.n;
    int64_t total = f->seal.totals.debit.n + f->seal.totals.credit.n;
    if (given != 0) {
        return given == total
                   ? NULL
                   : "--amount is not the sum of the file's debits and credits. Check the file number";
    }
    bool is_late =
        facts->is_past_rejection && f->answer != FILE_ANSWER_REJECTED && f->answer != FILE_ANSWER_PENDED;
    return is_rejection(a) && is_late && total > 0
               ? "the file settled more than two banking days ago. To confirm that you mean this file, give "
                 "the sum of its debits and credits with --amount"
               : NULL;
}

static enum sg_err judge_entries(struct apply *a, const struct fact_reader *r, const struct file_row *f,
                                 const char **why)
{
    const struct command *c = a->command;
    for (size_t i = 0; *why == NULL && i < c->answer.members_count; i++) {
        struct transfer_row row;
        enum sg_err err = store_get_transfer(a->rows, c->answer.members[i], a->arena, &row);
        bool has_left = err == SG_OK && row.file != f->seal.file;
        err = err == SG_OK ? requeue_row_in(a->rows, f->seal.file, &row) : err;
        if (err != SG_OK && err != SG_NOTFOUND) {
            return err;
        }
        const char *refusal = err == SG_NOTFOUND ? "it is not in this file" : NULL;
        if (err == SG_OK && !has_left) {
            const struct payment_facts facts = facts_of_member(r, f, &row);
            refusal = action_refusal(action_of(a), &facts, a->arena);
        }
        *why = refusal == NULL
                   ? NULL
                   : arena_printf(a->arena, "payment %" PRIu64 ": %s", c->answer.members[i], refusal);
    }
    return SG_OK;
}

static enum sg_err record_entries(struct apply *a, struct file_row *f)
{
    const struct command *c = a->command;
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < c->answer.members_count; i++) {
        struct transfer_row row;
        struct state_key key = key_number(TABLE_TRANSFERS, c->answer.members[i]);
        err = store_must(a->rows, &key, store_get_transfer(a->rows, c->answer.members[i], a->arena, &row));
        struct transfer t;
        err = err == SG_OK ? store_content(a->rows, &row, a->arena, &t) : err;
        if (err == SG_OK && row.file == f->seal.file) {
            file_note_entry(f, &row, &t, c->answer.answer);
            err = store_put_transfer(a->rows, &row, &a->scratch);
        } else if (err == SG_OK) { /* It was requeued. The word counts for all that were. */
            f->contradicted_index = is_rejection(a) ? 0 : a->index;
        }
    }
    f->answered_ms = is_rejection(a) ? file_time(a) : f->answered_ms;
    if (!is_rejection(a)) { /* The file must not be resent or requeued as a whole any more. */
        f->is_told = true;
        f->is_only_echoed = false;
    }
    return err;
}

static void record_file(struct apply *a, struct file_row *f, struct span reason)
{
    enum file_answer before = f->answer;
    f->answer = a->command->answer.answer;
    f->answered_ms = file_time(a);
    f->answer_why = reason;
    f->answer_inbound = 0;
    f->batch_answers = SPAN_NONE;
    answer_note_contradiction(a, f, before);
}

enum sg_err apply_recorded_answer(struct apply *a)
{
    const struct command *c = a->command;
    struct span reason = apply_text(a, c->answer.reason, REASON_SIZE_MAX);
    bool is_whole = c->answer.members_count == 0;
    struct settings s = {.version = 0};
    struct file_row f;
    struct payment_facts facts;
    if (c->level < LEVEL_STATUS || reason.n == 0) {
        return apply_refuse(
            a, SG_INVALID,
            "recording the bank's answer needs a reason (--reason) and Shardgate's format version %u",
            LEVEL_STATUS);
    }
    enum sg_err err = store_get_file(a->rows, c->answer.file, a->arena, &f);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_NOTFOUND,
                            "there is no file %" PRIu64 ". List the files with 'shardgate files list ABA'",
                            c->answer.file);
    }
    const struct fact_reader r = fact_reader_of(a, &s);
    a->result.file = c->answer.file;
    err = err == SG_OK ? state_settings(a->rows, c->level, a->arena, &s) : err;
    err = err == SG_OK ? facts_of_file(&r, &f, &facts) : err;
    if (err != SG_OK) {
        return err;
    }
    const char *why = action_refusal(action_of(a), &facts, a->arena);
    if (why == NULL && is_whole && is_rejection(a) && facts.file.is_forwarded) {
        why = "the bank has forwarded some of its payments to receiving banks, so it did not reject the "
              "whole file. Name the rejected ones with --entries";
    }
    why = why != NULL ? why : total_refusal(a, &f, &facts);
    err = judge_entries(a, &r, &f, &why);
    if (err != SG_OK || why != NULL) {
        return err != SG_OK
                   ? err
                   : apply_refuse(a, SG_CONFLICT, "cannot record an answer for file " SPAN_FMT ": %s",
                                  SPAN_ARG(f.seal.name), why);
    }
    if (is_whole) {
        record_file(a, &f, reason);
    } else {
        err = record_entries(a, &f);
    }
    err = err == SG_OK ? store_put_file(a->rows, &f) : err;
    if (err == SG_OK) {
        err = apply_event(a, EVENT_FILE_ANSWER_RECORDED, f.seal.name,
                          EVENT_FIELDS(event_text("answer", is_rejection(a) ? "rejected" : "accepted"),
                                       event_number("entries", c->answer.members_count),
                                       event_span("reason", reason), event_span("by", c->by)));
    }
    return err == SG_OK && !is_rejection(a) && file_is_unconfirmed(&f) ? file_confirm(a, &f, reason) : err;
}
