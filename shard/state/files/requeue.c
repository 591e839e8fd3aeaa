#include "shard/state/files/requeue.h"

#include <inttypes.h>

#include "proto/base/fault.h"
#include "shard/state/files/former.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/rows/counters.h"
#include "shard/state/families.h"
#include "shard/state/rows/life.h"
#include "shard/state/inbound/rates.h"
#include "shard/state/transfers/facts.h"
#include "shard/state/transfers/waiting.h"
#include "shard/state/rows/file_money.h"
#include "shard/state/holds/restored.h"
#include "shard/state/transfers/unit.h"

/* --- May they go? ---------------------------------------------------------------------------------------- */

/* The rules before LEVEL_STATUS. By the bank's own word, or by what a person says that it has written. Who is wrong here pays twice. */
static const char *judge_answer(const struct file_row *f, bool is_named, bool is_said)
{
    const char *told = !is_named && f->is_told
                           ? "the bank has reported payments in this file, so requeuing all of them could "
                             "pay some twice. Name the rejected ones with --entries"
                           : NULL;
    switch (f->answer) {
    case FILE_ANSWER_ACKNOWLEDGED:
        return "the bank has accepted it, and would pay twice if its payments were sent again";
    case FILE_ANSWER_PENDED:
        return "the bank has the file and has not decided yet. Wait for its answer";
    case FILE_ANSWER_PARTLY:
        return is_named ? NULL
                        : "the bank has accepted part of the file. Name the rejected payments with --entries";
    case FILE_ANSWER_REJECTED:
        return f->resent.n > 0 && !is_said ? "the file was sent more than once. Ask the bank which upload it "
                                             "rejected, and record the answer with --reason"
                                           : told;
    case FILE_ANSWER_NONE:
        return is_said ? told
                       : "no rejection is recorded. If the bank has told you that it rejected the file, "
                         "record its words with --reason";
    case FILE_ANSWERS:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a stored file has an unknown answer from the bank");
}

static const char *judge_file(const struct file_row *f, bool is_named, bool is_said)
{
    if (f->totals_of != 0) {
        return "this is the totals file of another file, and has no payments";
    }
    if (f->stays) {
        return "the file's stream is configured with 'upload: never', so no bank has seen it";
    }
    switch (f->state) {
    case FILE_SEALED:
    case FILE_CLAIMED:
    case FILE_STAGED:
        return "the file's upload is still in progress. To stop it, use 'shardgate files cancel FILE'";
    case FILE_HOLD:
        return "the file is on hold. If the bank received it, first record that with 'shardgate files "
               "resolve FILE --as uploaded --reason TEXT'";
    case FILE_ABANDONED:
        return "the file's payments were canceled. Submit those that must still be paid with new IDs";
    case FILE_UPLOADED:
        return FAULT_BUG("requeue-unasked") ? NULL : judge_answer(f, is_named, is_said);
    case FILE_STATES:
        break;
    }
    check_failed(__FILE__, __LINE__, "internal error: a stored file has an unknown state");
}

/* What of it can be at the bank all the same. */
static bool is_told(const struct transfer_row *row)
{
    return row->returned != 0 || row->reconciled != 0;
}

/* Who asks for a requeue, for the table of actions. */
struct requeuer {
    struct settings settings;
    struct fact_reader reader;
    bool is_reported; /* The command itself counts as the report of a rejection. */
};

static enum sg_err requeuer_init(struct apply *a, struct requeuer *q, bool is_reported)
{
    *q = (struct requeuer){.reader = fact_reader_of(a, &q->settings), .is_reported = is_reported};
    return a->command->level >= LEVEL_STATUS
               ? state_settings(a->rows, a->command->level, a->arena, &q->settings)
               : SG_OK;
}

static const char *requeue_refusal(const struct requeuer *q, const struct payment_facts *facts,
                                   struct arena *arena)
{
    bool is_reported = q->is_reported && payment_status(facts) != PAYMENT_REJECTED;
    return FAULT_BUG("requeue-unasked") && facts->file.state == FILE_UPLOADED
               ? NULL
               : action_refusal(is_reported ? ACTION_REQUEUE_REPORTED : ACTION_REQUEUE, facts, arena);
}

/* Return why this payment stays in its file, or NULL. */
static const char *member_refusal(const struct apply *a, const struct requeuer *q, const struct file_row *f,
                                  const struct transfer_row *row, struct arena *arena)
{
    if (a->command->level < LEVEL_STATUS) {
        return is_told(row) ? "" : NULL;
    }
    const struct payment_facts facts = facts_of_member(&q->reader, f, row);
    return f->is_withdrawn ? NULL : requeue_refusal(q, &facts, arena);
}

/* Set *why to the reason that the file's payments may not all leave it, or to NULL. */
static enum sg_err judge_whole(struct apply *a, const struct requeuer *q, const struct file_row *f,
                               const char **why)
{
    struct payment_facts facts;
    enum sg_err err = facts_of_file(&q->reader, f, &facts);
    bool is_split = f->state == FILE_UPLOADED && f->answer != FILE_ANSWER_ACKNOWLEDGED &&
                    (f->answer == FILE_ANSWER_PARTLY || facts.file.is_forwarded);
    *why = err != SG_OK ? NULL
           : is_split
               ? "the bank has accepted some of the file's payments. Name the rejected ones with --entries"
               : requeue_refusal(q, &facts, a->arena);
    return err;
}

/* Those that a person names must all be there; *left: so many have not gone yet. */
static enum sg_err judge_named(struct apply *a, const struct requeuer *q, const struct file_row *f,
                               const uint64_t *members, size_t count, size_t *left, const char **why)
{
    const struct command *c = a->command;
    *left = 0;
    for (size_t i = 0; i < count; i++) {
        struct transfer_row row;
        enum sg_err err = store_get_transfer(a->rows, members[i], a->arena, &row);
        bool is_in = err == SG_OK && row.file == f->seal.file;
        err = err == SG_OK ? requeue_row_in(a->rows, f->seal.file, &row) : err;
        const char *refusal = is_in ? member_refusal(a, q, f, &row, a->arena) : NULL;
        if (refusal != NULL && c->level >= LEVEL_STATUS) {
            *why = arena_printf(a->arena, "payment %" PRIu64 ": %s", members[i], refusal);
            return SG_OK;
        }
        if (err == SG_NOTFOUND || refusal != NULL) {
            *why = arena_printf(a->arena,
                                err == SG_OK ? "the bank has reported payment %" PRIu64
                                               ", so it has that payment and would pay it twice"
                                             : "payment %" PRIu64 " is not in this file",
                                members[i]);
            return SG_OK;
        }
        if (err != SG_OK) {
            return err;
        }
        *left += is_in ? 1 : 0;
    }
    return SG_OK;
}

/* A payment that must stay is named at once if it is among those of the first step. Later steps pass over such ones. */
static enum sg_err judge_all(struct apply *a, struct requeuer *q, const struct file_row *f, const char **why)
{
    struct members_row first;
    struct state_key key = key_number(TABLE_MEMBERS, f->seal.file);
    size_t left = 0;
    if (f->state == FILE_UPLOADED && f->answer != FILE_ANSWER_REJECTED &&
        f->rejected.count + f->requeued.count > 0) {
        *why = "the bank has rejected only some of the file's payments. Name those with --entries. If it has "
               "rejected the whole file, run 'shardgate files answer FILE --as rejected --reason TEXT'";
        return SG_OK;
    }
    enum sg_err err = judge_whole(a, q, f, why);
    q->reader.today = DAY_NONE; /* The file's age counts for all its payments. */
    if (err != SG_OK || *why != NULL) {
        return err;
    }
    err = store_must(a->rows, &key, store_get_members_at(a->rows, f->seal.file, 0, a->arena, &first));
    return err == SG_OK
               ? judge_named(a, q, f, first.seqs,
                             first.count < REQUEUE_MEMBERS ? first.count : REQUEUE_MEMBERS, &left, why)
               : err;
}

/* --- They go ----------------------------------------------------------------------------------------------- */

static bool is_held_for_restore(const struct apply *a, const struct file_row *f)
{
    return a->command->kind == COMMAND_REQUEUE && !f->is_withdrawn &&
           file_predates_restore(&a->counters, f->seal.file);
}

/* As if it were newly due: who seals the next file dates it. */
static enum sg_err put_back(struct apply *a, const struct requeuer *q, struct file_row *f, uint64_t seq,
                            struct arena *scratch, struct rates_count *rates)
{
    struct transfer_row row;
    struct transfer t;
    struct bytes value = BYTES_NONE;
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    enum sg_err err = store_must(a->rows, &key, store_get_transfer(a->rows, seq, scratch, &row));
    err = err == SG_OK ? store_content(a->rows, &row, scratch, &t) : err;
    if (err != SG_OK || row.file != f->seal.file || row.state != TRANSFER_SEALED ||
        member_refusal(a, q, f, &row, scratch) != NULL) {
        return err;
    }
    const struct former_row former = {.file = row.file,
                                      .trace = row.trace,
                                      .effective = row.effective,
                                      .index = a->index,
                                      .time_ms = a->command->time_ms};
    former_row_encode(&former, &value);
    err = store_mark(a->rows, key_former(seq, former.file), span_bytes(&value));
    bytes_release(&value);
    row.file = 0;
    row.trace = 0;
    row.effective = DAY_NONE;
    row.requeued_index = a->index;
    row.reconciled = 0;
    file_note_entry(f, &row, &t, FILE_ANSWER_NONE);
    transfer_move(&row, TRANSFER_PENDING);
    counters_move(&a->counters, TRANSFER_SEALED, TRANSFER_PENDING, t.side, t.amount);
    if (is_held_for_restore(a, f)) {
        row.held_index = a->index;
        row.held_why = span_str(RESTORE_REPAIR);
        transfer_move(&row, TRANSFER_HELD);
        counters_move(&a->counters, TRANSFER_PENDING, TRANSFER_HELD, t.side, t.amount);
        err = err == SG_OK ? unit_move(a, &row, TRANSFER_PENDING, TRANSFER_HELD) : err;
    } else {
        waiting_add(a, row.stream, t.side, t.amount);
    }
    money_count(&f->requeued, t.side, t.amount);
    money_count(&a->result.money, t.side, t.amount);
    rates_sent(a, rates, &t);
    err = err == SG_OK ? store_put_transfer(a->rows, &row, &a->scratch) : err;
    return err == SG_OK ? store_mark(a->rows, key_number(key_table_of(row.state), seq), SPAN_NONE) : err;
}

static enum sg_err put_back_all(struct apply *a, const struct requeuer *q, struct file_row *f,
                                const uint64_t *seqs, size_t count)
{
    struct arena scratch = ARENA_INIT;
    struct rates_count rates = {.first = NULL};
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        err = put_back(a, q, f, seqs[i], &scratch, &rates);
        arena_reset(&scratch);
    }
    arena_release(&scratch);
    a->has_effect = true;
    if (is_held_for_restore(a, f)) {
        a->result.reason = span_str(
            "the payments are on hold, because the lost cluster may have requeued them before the restore. "
            "Ask the bank, then run 'shardgate transfers release ABA --all --restored --reason TEXT'");
    }
    return err == SG_OK ? rates_left_end(a, &rates, f->seal.file) : err;
}

/* Nobody waits for the bank's word about a file that has no payments any more. */
static enum sg_err settle(struct apply *a, struct file_row *f, bool was_owed)
{
    enum sg_err err = store_put_file(a->rows, f);
    return err == SG_OK && f->verified && was_owed && !file_is_unconfirmed(f)
               ? store_unmark(a->rows, key_number(TABLE_FILE_WORK, f->seal.file))
               : err;
}

static enum sg_err tell(struct apply *a, const struct file_row *f, struct span reason, struct span by)
{
    return apply_event(a, EVENT_FILE_REQUEUED, f->seal.name,
                       EVENT_FIELDS(event_number("entries", f->requeued.count),
                                    event_cents("debit", f->requeued.debit),
                                    event_cents("credit", f->requeued.credit), event_span("reason", reason),
                                    event_span("by", by)));
}

/* --- All of a file, some at a time -------------------------------------------------------------------------- */

/* What is noted of one that was begun: the place where it goes on, who asked for it, and why. */
struct begun {
    uint64_t place;
    struct span by, reason;
};

static enum sg_err begun_put(struct apply *a, uint64_t file, const struct begun *b)
{
    struct bytes value = BYTES_NONE;
    be64_put(bytes_extend(&value, 8), b->place);
    *bytes_extend(&value, 1) = (uint8_t)b->by.n;
    bytes_append_span(&value, b->by);
    bytes_append_span(&value, b->reason);
    enum sg_err err = store_mark(a->rows, key_number(TABLE_REQUEUES, file), span_bytes(&value));
    bytes_release(&value);
    return err;
}

static enum sg_err begun_get(struct rows *r, uint64_t file, struct arena *a, struct begun *out)
{
    struct state_key key = key_number(TABLE_REQUEUES, file);
    struct span value;
    enum sg_err err = rows_get(r, key_span(&key), &value);
    if (err != SG_OK) {
        return err;
    }
    if (value.n < 9 || value.n - 9 < value.p[8]) {
        return store_corrupt(r, &key, "the stored progress of a file that is being requeued is damaged");
    }
    value = arena_dup(a, value);
    *out = (struct begun){.place = be64_get(value.p),
                          .by = span_of(value.p + 9, value.p[8]),
                          .reason = span_of(value.p + 9 + value.p[8], value.n - 9 - value.p[8])};
    return SG_OK;
}

enum sg_err requeue_is_open(struct rows *r, uint64_t file, bool *is_open)
{
    return store_has(r, key_number(TABLE_REQUEUES, file), is_open);
}

static enum sg_err go_on(struct apply *a, const struct requeuer *q, struct file_row *f, struct begun *b)
{
    struct members_row members;
    bool was_owed = file_is_unconfirmed(f);
    bool was_begun = b->place > 0 || f->is_withdrawn;
    struct state_key key = key_number(TABLE_MEMBERS, f->seal.file);
    enum sg_err err =
        store_must(a->rows, &key, store_get_members_at(a->rows, f->seal.file, b->place, a->arena, &members));
    if (err != SG_OK || b->place < members.first || b->place - members.first >= members.count) {
        return err == SG_OK ? store_corrupt(a->rows, &key,
                                            "the stored data is inconsistent: the number of payments does "
                                            "not match the file's entry count")
                            : err;
    }
    size_t at = (size_t)(b->place - members.first);
    size_t count = members.count - at < REQUEUE_MEMBERS ? members.count - at : REQUEUE_MEMBERS;
    err = put_back_all(a, q, f, members.seqs + at, count);
    err = err == SG_OK ? settle(a, f, was_owed) : err;
    b->place += count;
    if (err != SG_OK || b->place < f->seal.totals.entries) {
        return err == SG_OK ? begun_put(a, f->seal.file, b) : err;
    }
    a->counters.wants_close = a->counters.wants_close || f->is_withdrawn;
    err = was_begun ? store_unmark(a->rows, key_number(TABLE_REQUEUES, f->seal.file)) : SG_OK;
    return err == SG_OK ? tell(a, f, b->reason, b->by) : err;
}

enum sg_err state_requeue_next(struct rows *r, struct command *c)
{
    struct store_walk walk;
    struct span value;
    uint64_t file = 0;
    store_walk(&walk, r, TABLE_REQUEUES, 0);
    enum sg_err err = store_walk_next(&walk, &file, &value);
    if (err == SG_OK) {
        *c = (struct command){
            .kind = COMMAND_REQUEUE,
            .requeue = {.file = file, .is_step = true, .from = value.n >= 8 ? be64_get(value.p) : 0}};
    }
    store_walk_release(&walk);
    return err;
}

enum sg_err requeue_stop(struct apply *a)
{
    enum sg_err err = SG_OK;
    for (uint64_t file = 0; err == SG_OK;) {
        struct store_walk walk;
        struct span value;
        struct file_row f;
        store_walk(&walk, a->rows, TABLE_REQUEUES, file);
        err = store_walk_next(&walk, &file, &value);
        store_walk_release(&walk);
        struct state_key key = key_number(TABLE_REQUEUES, file);
        err = err == SG_OK ? store_must(a->rows, &key, store_get_file(a->rows, file, a->arena, &f)) : err;
        err = err == SG_OK && !f.is_withdrawn ? store_unmark(a->rows, key) : err;
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err requeue_rejected(struct apply *a, const struct transfer_row *row)
{
    struct requeuer q;
    struct file_row f;
    struct state_key key = key_number(TABLE_FILES, row->file);
    enum sg_err err = requeuer_init(a, &q, false);
    err = err == SG_OK ? store_must(a->rows, &key, store_get_file(a->rows, row->file, a->arena, &f)) : err;
    bool was_owed = err == SG_OK && file_is_unconfirmed(&f);
    err = err == SG_OK ? put_back_all(a, &q, &f, &row->seq, 1) : err;
    return err == SG_OK ? settle(a, &f, was_owed) : err;
}

/* --- REQUEUE --------------------------------------------------------------------------------------------------- */

static enum sg_err step(struct apply *a, struct file_row *f)
{
    struct begun b = {0};
    enum sg_err err = begun_get(a->rows, f->seal.file, a->arena, &b);
    if (err == SG_NOTFOUND || (err == SG_OK && b.place != a->command->requeue.from)) {
        return apply_refuse(a, SG_CONFLICT,
                            "one step of requeuing a file's payments arrived out of order, and was ignored. "
                            "No payment was changed");
    }
    struct requeuer q;
    const char *why = NULL;
    err = err == SG_OK ? requeuer_init(a, &q, true) : err;
    q.reader.today = DAY_NONE; /* Its age was judged when it began. */
    err = err == SG_OK && a->command->level >= LEVEL_STATUS && !f->is_withdrawn ? judge_whole(a, &q, f, &why)
                                                                                : err;
    bool is_accepted = a->command->level >= LEVEL_STATUS ? why != NULL : answer_tells(f);
    if (err == SG_OK && is_accepted) { /* It has said so meanwhile. The others stay where they are. */
        err = store_unmark(a->rows, key_number(TABLE_REQUEUES, f->seal.file));
        return err == SG_OK ? tell(a, f, b.reason, b.by) : err;
    }
    return err == SG_OK ? go_on(a, &q, f, &b) : err;
}

static enum sg_err requeue_named(struct apply *a, const struct requeuer *q, struct file_row *f,
                                 struct span reason, struct span by)
{
    bool was_owed = file_is_unconfirmed(f);
    enum sg_err err = put_back_all(a, q, f, a->command->requeue.members, a->command->requeue.members_count);
    err = err == SG_OK ? settle(a, f, was_owed) : err;
    return err == SG_OK ? tell(a, f, reason, by) : err;
}

/* The same words once more, because their answer was lost, move nothing twice: what has gone is not in the file. */
enum sg_err apply_requeue(struct apply *a)
{
    const struct command *c = a->command;
    struct file_row f;
    bool is_open = false;
    bool is_named = c->requeue.members_count > 0;
    size_t left = 0;
    enum sg_err err = store_get_file(a->rows, c->requeue.file, a->arena, &f);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_NOTFOUND,
                            "there is no file %" PRIu64 ". List the files with 'shardgate files list ABA'",
                            c->requeue.file);
    }
    a->result.file = c->requeue.file;
    if (err != SG_OK || c->requeue.is_step) {
        return err == SG_OK ? step(a, &f) : err;
    }
    struct span reason = apply_text(a, c->requeue.reason, REASON_SIZE_MAX);
    struct span by = apply_text(a, c->by, CALLER_SIZE - 1);
    err = requeue_is_open(a->rows, c->requeue.file, &is_open);
    if (err != SG_OK || is_open || file_is_requeued(&f)) {
        return err == SG_OK ? apply_same(a, "the file's payments are already requeued") : err;
    }
    /* Where the bank has rejected the file or a part of it, naming entries says which ones. */
    bool is_answered =
        f.answer == FILE_ANSWER_PARTLY || (f.answer == FILE_ANSWER_REJECTED && f.resent.n == 0);
    struct requeuer q;
    const char *why =
        c->level < LEVEL_STATUS || f.totals_of != 0 ? judge_file(&f, is_named, reason.n > 0) : NULL;
    err = requeuer_init(a, &q, reason.n > 0 || (is_named && is_answered));
    if (err == SG_OK && why == NULL && is_named) {
        err = judge_named(a, &q, &f, c->requeue.members, c->requeue.members_count, &left, &why);
    } else if (err == SG_OK && why == NULL && c->level >= LEVEL_STATUS) {
        err = judge_all(a, &q, &f, &why);
    }
    if (err != SG_OK || why != NULL) {
        return err != SG_OK ? err
                            : apply_refuse(a, SG_CONFLICT, "cannot requeue file " SPAN_FMT ": %s",
                                           SPAN_ARG(f.seal.name), why);
    }
    if (is_named) {
        return left == 0 ? apply_same(a, "these payments are already requeued")
                         : requeue_named(a, &q, &f, reason, by);
    }
    struct begun b = {.place = 0, .by = by, .reason = reason};
    struct money all = file_money(&f);
    err = go_on(a, &q, &f, &b);
    a->result.money = all;
    return err;
}
