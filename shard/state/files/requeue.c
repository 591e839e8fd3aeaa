#include "shard/state/files/requeue.h"

#include <inttypes.h>

#include "proto/base/fault.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/rows/counters.h"
#include "shard/state/families.h"
#include "shard/state/rows/life.h"
#include "shard/state/inbound/rates.h"
#include "shard/state/transfers/waiting.h"

/* --- Where a payment was before --------------------------------------------------------------------- */

static enum sg_err former_of(struct rows *r, const struct kv_cursor *c, struct former_row *out)
{
    return former_row_decode(c->value, out) == SG_OK
               ? SG_OK
               : kv_corrupt(r->kv, KV_STATE, rows_key(c), "row of a payment in a rejected file");
}

static void take_former(struct transfer_row *row, const struct former_row *f)
{
    row->state = TRANSFER_SEALED;
    row->file = f->file;
    row->trace = f->trace;
    row->effective = f->effective;
    row->returned = 0; /* Whatever the bank has said since is about the one that goes now. */
    row->returned_index = 0;
    row->reconciled = 0;
}

enum sg_err requeue_row_in(struct rows *r, uint64_t file, struct transfer_row *row)
{
    struct state_key key = key_former(row->seq, file);
    struct former_row former;
    struct span value;
    if (row->file == file) {
        return SG_OK;
    }
    enum sg_err err = row->requeued_index == 0 ? SG_NOTFOUND : rows_get(r, key_span(&key), &value);
    if (err == SG_OK) {
        err =
            store_decoded(r, &key, "row of a payment in a rejected file", former_row_decode(value, &former));
    }
    if (err == SG_OK) {
        take_former(row, &former);
    }
    return err;
}

enum sg_err state_formers(struct rows *r, uint64_t seq, struct arena *a, struct former_row **out,
                          size_t *count)
{
    struct state_key key = key_former(seq, 0);
    struct bytes found = BYTES_NONE;
    struct former_row former;
    struct kv_cursor c;
    enum sg_err err = SG_OK;
    rows_cursor(r, &c, key_span(&key));
    while (err == SG_OK && (err = kv_next(&c)) == SG_OK) {
        err = former_of(r, &c, &former);
        bytes_append(&found, &former, sizeof former);
    }
    kv_cursor_release(&c);
    *count = found.n / sizeof former;
    *out = arena_array(a, *count, sizeof **out);
    for (size_t i = 0; i < *count; i++) {
        (*out)[i] = ((const struct former_row *)(const void *)found.p)[i];
    }
    bytes_release(&found);
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err requeue_row_of_trace(struct rows *r, uint32_t trace, struct transfer_row *row)
{
    struct arena a = ARENA_INIT;
    struct former_row *formers = NULL;
    size_t count = 0;
    enum sg_err err =
        row->requeued_index == 0 ? SG_NOTFOUND : state_formers(r, row->seq, &a, &formers, &count);
    while (err == SG_OK && count > 0 && formers[count - 1].trace != trace) {
        count--;
    }
    if (err == SG_OK && count > 0) {
        take_former(row, &formers[count - 1]);
    }
    arena_release(&a);
    return err == SG_OK && count == 0 ? SG_NOTFOUND : err;
}

enum sg_err requeue_row_at(struct rows *r, uint64_t index, struct arena *a, struct transfer_row *row)
{
    struct former_row *formers = NULL;
    size_t count = 0;
    enum sg_err err = row->requeued_index <= index ? SG_OK : state_formers(r, row->seq, a, &formers, &count);
    if (err == SG_OK && count > 0) {
        take_former(row, &formers[count - 1]);
    }
    return err;
}

enum sg_err state_member(struct rows *r, uint64_t file, uint64_t seq, struct arena *a,
                         struct transfer_row *out)
{
    enum sg_err err = store_get_transfer(r, seq, a, out);
    return err == SG_OK ? requeue_row_in(r, file, out) : err;
}

enum sg_err requeue_forget(struct apply *a, uint64_t file, uint64_t seq)
{
    bool is_there = false;
    enum sg_err err = store_has(a->rows, key_former(seq, file), &is_there);
    if (err != SG_OK || !is_there) {
        return err == SG_OK ? SG_NOTFOUND : err;
    }
    return store_unmark(a->rows, key_former(seq, file));
}

/* --- Files that have to do with each other -------------------------------------------------------------- */

static enum sg_err link_count(struct apply *a, uint64_t file, uint64_t other)
{
    struct state_key key = key_link(file, other);
    struct span value;
    uint8_t count[8];
    enum sg_err err = rows_get(a->rows, key_span(&key), &value);
    if (err == SG_OK && value.n != 8) {
        return store_corrupt(a->rows, &key, "no count of payments between two files");
    }
    be64_put(count, err == SG_OK ? be64_get(value.p) + 1 : 1);
    return err == SG_OK || err == SG_NOTFOUND
               ? rows_put(a->rows, key_span(&key), span_of(count, sizeof count))
               : err;
}

enum sg_err requeue_link(struct apply *a, const struct transfer_row *row, uint64_t file)
{
    struct state_key key = key_former(row->seq, 0);
    struct former_row former;
    struct kv_cursor c;
    if (row->requeued_index == 0) {
        return SG_OK;
    }
    rows_cursor(a->rows, &c, key_span(&key));
    kv_cursor_backwards(&c); /* The newest one: numbers of files ascend. */
    enum sg_err err = kv_next(&c);
    err = err == SG_OK ? former_of(a->rows, &c, &former) : err;
    kv_cursor_release(&c);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err; /* That file has stood for its retention. */
    }
    err = link_count(a, former.file, file);
    return err == SG_OK ? link_count(a, file, former.file) : err;
}

enum sg_err state_links(struct rows *r, uint64_t file, struct arena *a, struct file_link **out, size_t *count)
{
    struct state_key key = key_number(TABLE_LINKS, file);
    struct kv_cursor c;
    enum sg_err err = SG_OK;
    *out = arena_array(a, LINKS_MAX, sizeof **out);
    *count = 0;
    rows_cursor(r, &c, key_span(&key));
    while (*count < LINKS_MAX && (err = kv_next(&c)) == SG_OK) {
        struct span at = rows_key(&c);
        if (at.n != 17 || c.value.n != 8) {
            err = kv_corrupt(r->kv, KV_STATE, at, "no count of payments between two files");
            break;
        }
        (*out)[(*count)++] = (struct file_link){be64_get(at.p + 9), be64_get(c.value.p)};
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* --- May they go? ---------------------------------------------------------------------------------------- */

/* By the bank's own word, or by what a person says that it has written. Who is wrong here pays twice. */
static const char *judge_answer(const struct file_row *f, bool is_named, bool is_said)
{
    const char *told =
        !is_named && f->is_told
            ? "the bank has told of payments in it: name those that it has rejected (--entries)"
            : NULL;
    switch (f->answer) {
    case FILE_ANSWER_ACKNOWLEDGED:
        return "the bank has accepted it, and would pay twice";
    case FILE_ANSWER_PENDED:
        return "the bank has it, and has yet to decide";
    case FILE_ANSWER_PARTLY:
        return is_named ? NULL
                        : "the bank has accepted the rest of it: name those that it has not (--entries)";
    case FILE_ANSWER_REJECTED:
        return f->resent.n > 0 && !is_said ? "it was sent more than once: ask the bank which time it means, "
                                             "and say what it has written "
                                             "(--reason)"
                                           : told;
    case FILE_ANSWER_NONE:
        return is_said
                   ? told
                   : "the bank has not rejected it, as far as is known here: if it has written so to you, "
                     "say what (--reason)";
    case FILE_ANSWERS:
        break;
    }
    check_failed(__FILE__, __LINE__, "a decoded row has an answer");
}

static const char *judge_file(const struct file_row *f, bool is_named, bool is_said)
{
    if (f->totals_of != 0) {
        return "it tells the totals of another file, and has no payments";
    }
    if (f->stays) {
        return "its stream has upload: never, and no bank has seen it";
    }
    switch (f->state) {
    case FILE_SEALED:
    case FILE_CLAIMED:
    case FILE_STAGED:
        return "it is on its way to the bank; 'shardgate files cancel' stops it";
    case FILE_HOLD:
        return "say first what the bank has: 'shardgate files resolve --as uploaded', if it got the file";
    case FILE_ABANDONED:
        return "its transfers are cancelled: submit those that must still go with new ids";
    case FILE_UPLOADED:
        return FAULT_BUG("requeue-unasked") ? NULL : judge_answer(f, is_named, is_said);
    case FILE_STATES:
        break;
    }
    check_failed(__FILE__, __LINE__, "a decoded row has a state");
}

/* What of it can be at the bank all the same. */
static bool is_told(const struct transfer_row *row)
{
    return row->returned != 0 || row->reconciled != 0;
}

/* Those that a person names must all be there; *left: so many have not gone yet. */
static enum sg_err judge_named(struct apply *a, const struct file_row *f, size_t *left, const char **why)
{
    const struct command *c = a->command;
    *left = 0;
    for (size_t i = 0; i < c->requeue.members_count; i++) {
        struct transfer_row row;
        enum sg_err err = store_get_transfer(a->rows, c->requeue.members[i], a->arena, &row);
        bool is_in = err == SG_OK && row.file == f->seal.file;
        err = err == SG_OK ? requeue_row_in(a->rows, f->seal.file, &row) : err;
        if (err == SG_NOTFOUND || (is_in && is_told(&row))) {
            *why = arena_printf(a->arena,
                                err == SG_OK ? "the bank has told of transfer %" PRIu64 ", and has it"
                                             : "transfer %" PRIu64 " is not in it",
                                c->requeue.members[i]);
            return SG_OK;
        }
        if (err != SG_OK) {
            return err;
        }
        *left += is_in ? 1 : 0;
    }
    return SG_OK;
}

/* --- They go ----------------------------------------------------------------------------------------------- */

/* As if it were newly due: who seals the next file dates it. */
static enum sg_err put_back(struct apply *a, struct file_row *f, uint64_t seq, struct arena *scratch,
                            struct rates_count *rates)
{
    struct transfer_row row;
    struct transfer t;
    struct bytes value = BYTES_NONE;
    struct state_key key = key_number(TABLE_TRANSFERS, seq);
    enum sg_err err = store_must(a->rows, &key, store_get_transfer(a->rows, seq, scratch, &row));
    err = err == SG_OK ? store_content(a->rows, &row, scratch, &t) : err;
    if (err != SG_OK || row.file != f->seal.file || row.state != TRANSFER_SEALED || is_told(&row)) {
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
    transfer_move(&row, TRANSFER_PENDING);
    counters_move(&a->counters, TRANSFER_SEALED, TRANSFER_PENDING, t.side, t.amount);
    waiting_add(a, row.stream, t.side, t.amount);
    money_count(&f->requeued, t.side, t.amount);
    rates_sent(a, rates, &t);
    err = err == SG_OK ? store_put_transfer(a->rows, &row, &a->scratch) : err;
    return err == SG_OK ? store_mark(a->rows, key_number(TABLE_PENDING, seq), SPAN_NONE) : err;
}

static enum sg_err put_back_all(struct apply *a, struct file_row *f, const uint64_t *seqs, size_t count)
{
    struct arena scratch = ARENA_INIT;
    struct rates_count rates = {.first = NULL};
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        err = put_back(a, f, seqs[i], &scratch, &rates);
        arena_reset(&scratch);
    }
    arena_release(&scratch);
    a->has_effect = true;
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
        return store_corrupt(r, &key, "no place in a file whose payments are put back");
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

static enum sg_err go_on(struct apply *a, struct file_row *f, struct begun *b)
{
    struct members_row members;
    bool was_owed = file_is_unconfirmed(f);
    bool was_begun = b->place > 0;
    struct state_key key = key_number(TABLE_MEMBERS, f->seal.file);
    enum sg_err err =
        store_must(a->rows, &key, store_get_members_at(a->rows, f->seal.file, b->place, a->arena, &members));
    if (err != SG_OK || b->place < members.first || b->place - members.first >= members.count) {
        return err == SG_OK ? store_corrupt(a->rows, &key, "not as many members as its file has entries")
                            : err;
    }
    size_t at = (size_t)(b->place - members.first);
    size_t count = members.count - at < REQUEUE_MEMBERS ? members.count - at : REQUEUE_MEMBERS;
    err = put_back_all(a, f, members.seqs + at, count);
    err = err == SG_OK ? settle(a, f, was_owed) : err;
    b->place += count;
    if (err != SG_OK || b->place < f->seal.totals.entries) {
        return err == SG_OK ? begun_put(a, f->seal.file, b) : err;
    }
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
    struct command next;
    enum sg_err err = state_requeue_next(a->rows, &next);
    while (err == SG_OK) {
        err = store_unmark(a->rows, key_number(TABLE_REQUEUES, next.requeue.file));
        err = err == SG_OK ? state_requeue_next(a->rows, &next) : err;
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* --- REQUEUE --------------------------------------------------------------------------------------------------- */

static enum sg_err step(struct apply *a, struct file_row *f)
{
    struct begun b = {0};
    enum sg_err err = begun_get(a->rows, f->seal.file, a->arena, &b);
    if (err == SG_NOTFOUND || (err == SG_OK && b.place != a->command->requeue.from)) {
        return apply_refuse(a, SG_CONFLICT, "the payments of this file have not come to this step");
    }
    if (err == SG_OK && answer_tells(f)) { /* It has said so meanwhile. The others stay where they are. */
        err = store_unmark(a->rows, key_number(TABLE_REQUEUES, f->seal.file));
        return err == SG_OK ? tell(a, f, b.reason, b.by) : err;
    }
    return err == SG_OK ? go_on(a, f, &b) : err;
}

static enum sg_err requeue_named(struct apply *a, struct file_row *f, struct span reason, struct span by)
{
    bool was_owed = file_is_unconfirmed(f);
    enum sg_err err = put_back_all(a, f, a->command->requeue.members, a->command->requeue.members_count);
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
        return apply_refuse(a, SG_NOTFOUND, "there is no file %" PRIu64, c->requeue.file);
    }
    a->result.file = c->requeue.file;
    if (err != SG_OK || c->requeue.is_step) {
        return err == SG_OK ? step(a, &f) : err;
    }
    struct span reason = apply_text(a, c->requeue.reason, REASON_SIZE_MAX);
    struct span by = apply_text(a, c->by, CALLER_SIZE - 1);
    err = requeue_is_open(a->rows, c->requeue.file, &is_open);
    if (err != SG_OK || is_open || file_is_requeued(&f)) {
        return err == SG_OK ? apply_same(a, "its payments wait for the next file already") : err;
    }
    const char *why = judge_file(&f, is_named, reason.n > 0);
    err = why == NULL && is_named ? judge_named(a, &f, &left, &why) : SG_OK;
    if (err != SG_OK || why != NULL) {
        return err != SG_OK ? err
                            : apply_refuse(a, SG_CONFLICT, "requeue refused: file " SPAN_FMT ": %s",
                                           SPAN_ARG(f.seal.name), why);
    }
    if (is_named) {
        return left == 0 ? apply_same(a, "these wait for the next file already")
                         : requeue_named(a, &f, reason, by);
    }
    struct begun b = {.place = 0, .by = by, .reason = reason};
    return go_on(a, &f, &b);
}
