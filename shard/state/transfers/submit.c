#include "proto/base/fault.h"
#include "shard/ach/rules/admit.h"
#include "shard/ach/rules/stream.h"
#include "shard/state/families.h"
#include "shard/state/rows/counters.h"
#include "shard/state/inbound/dishonor.h"
#include "shard/state/rows/reason_show.h"
#include "shard/state/transfers/exposure.h"
#include "shard/state/transfers/facts.h"
#include "shard/state/transfers/receiver.h"
#include "shard/state/transfers/reversal.h"
#include "shard/state/rows/tag.h"
#include "shard/state/transfers/waiting.h"
#include "shard/state/transfers/duplicate.h"
#include "shard/ach/import/intake.h"
#include "shard/ach/calendar/effective.h"
#include "shard/state/transfers/unit.h"
#include "shard/state/open/reports.h"
#include "shard/state/holds/restored.h"

/* What one SUBMIT has done so far. */
struct state_submission {
    size_t known_at;     /* The next of command.submit.known, */
    size_t traced_at;    /* and of command.submit.traced. */
    size_t submitter_at; /* The next of command.submit.submitters. */
    struct settings settings;
    struct reversal_past past;
    struct exposure exposure;
    struct receivers receivers;
    struct duplicates duplicates;
    struct unit unit;            /* Of the transfer at hand; seq 0: none. */
    struct span duplicate_of;    /* Of the transfer at hand. */
    struct span original_stream; /* Of the payment that the transfer at hand answers or retries. */
    struct day original_day;     /* That payment's effective date, if the transfer at hand reverses it. */
    bool repairs_restored;       /* That payment was sent before a restore. */
    struct span first_stale;     /* The id of the first that was accepted with a stale date, */
    uint64_t stale_count;        /* and how many were. */
    size_t place;                /* Of the transfer at hand. */
    struct bytes scratch;
    struct span encoded;      /* Of the transfer at hand. */
    struct block_draft block; /* Of those before it. */
    struct span stream;       /* That takes it; empty: the shard has none. */
    uint64_t count, held_count;
    struct cents debit, credit;
};

/* why is a constant or lies in the command's arena. */
static void reject(struct submit_result *result, enum reject_code code, enum transfer_field field,
                   const char *why)
{
    result->outcome = OUTCOME_REJECTED;
    result->code = code;
    result->field = field;
    result->reason = span_str(why);
}

/* The first answer stands, but nobody should believe that it was paid. */
static void answer_unpaid(struct apply *a, const struct fold_row *fold, struct submit_result *result,
                          enum submit_state state)
{
    result->state = state;
    if (fold->seq == 0) {
        result->reason = span_str(arena_printf(
            a->arena,
            "the payment's NACHA file was canceled at log index %llu, before the payment arrived, so it will "
            "not be paid. Give a corrected file a different file ID modifier",
            (unsigned long long)fold->index));
        return;
    }
    result->reason = span_str(arena_printf(a->arena,
                                           "this ID was accepted at log index %llu and %s, so it will not be "
                                           "paid. Give a new payment its own ID",
                                           (unsigned long long)result->index,
                                           result->refused                   ? "refused in review"
                                           : state == SUBMIT_STATE_CANCELLED ? "canceled"
                                                                             : "its file was abandoned"));
}

/* It is accepted, and waits for a person or for the program that screens payments. */
static void answer_held(struct apply *a, struct submit_result *result, struct span why)
{
    result->held = true;
    if (a->command->level >= LEVEL_STATUS && span_is(why, HELD_FOR_SCREENING)) {
        result->reason = span_str(
            "the payment is being screened, and goes into a file when the screening service accepts it");
        return;
    }
    result->reason = span_str(arena_printf(
        a->arena, "the payment is held until an operator runs 'shardgate transfers release ABA ID': %s",
        reason_shown(why, a->arena)));
}

/* Only a payment that is known to be unpaid gets the advice to use a new id. */
static enum sg_err answer_status(struct apply *a, const struct transfer_row *row,
                                 struct submit_result *result, bool *is_unknown)
{
    struct settings s = {.version = 0};
    struct payment_facts f;
    const struct fact_reader r = fact_reader_of(a, &s);
    enum sg_err err = state_settings(a->rows, a->command->level, a->arena, &s);
    err = err == SG_OK ? facts_of_payment(&r, row, &f) : err;
    *is_unknown = err == SG_OK && payment_status(&f) == PAYMENT_UNKNOWN;
    if (*is_unknown) {
        result->reason =
            span_str("the payment was canceled in Shardgate, but the bank reports that it has a file with "
                     "this payment, so it may be paid. Ask the bank before you pay it again");
    }
    return err;
}

/* What became of the first one, when that is not a payment. The transfers of a file
 * that was abandoned are cancelled, and still say which file it was. */
static enum sg_err answer_folded(struct apply *a, const struct fold_row *fold, struct submit_result *result)
{
    struct transfer_row row = {.state = TRANSFER_CANCELLED};
    struct state_key key = key_number(TABLE_TRANSFERS, fold->seq);
    result->outcome = OUTCOME_FOLDED;
    result->index = fold->index;
    enum sg_err err = fold->seq == 0
                          ? SG_OK
                          : store_must(a->rows, &key, store_get_transfer(a->rows, fold->seq, a->arena, &row));
    bool is_unknown = false;
    if (err == SG_OK && row.is_paid_elsewhere) {
        result->reason = span_str(
            "an operator has recorded that the payment was paid outside this cluster. Do not pay it again");
        result->stream = row.stream;
        return SG_OK;
    }
    if (err == SG_OK && row.state == TRANSFER_CANCELLED && row.file + row.requeued_index != 0 &&
        a->command->level >= LEVEL_STATUS) {
        err = answer_status(a, &row, result, &is_unknown);
    }
    if (err == SG_OK && row.state == TRANSFER_CANCELLED && !is_unknown && !FAULT_BUG("cancelled-is-paid")) {
        result->refused = row.refused;
        answer_unpaid(a, fold, result, row.file != 0 ? SUBMIT_STATE_ABANDONED : SUBMIT_STATE_CANCELLED);
    } else if (err == SG_OK && transfer_is_kept(row.state)) {
        answer_held(a, result, row.held_why);
        result->duplicate_of = row.duplicate_of;
    }
    result->stream = err == SG_OK ? row.stream : SPAN_NONE;
    return err;
}

static bool is_same(const struct digest *a, const struct digest *b)
{
    return b != NULL && span_eq(span_of(a, DIGEST_SIZE), span_of(b, DIGEST_SIZE));
}

/* I-5: the first answer, or a refusal to give the id to something else. known: the content
 * that the proposer found to be the same under another key. Its row may have been encrypted
 * with the one in use since then: either will do. */
static enum sg_err answer_known(struct apply *a, const struct fold_row *fold, struct span encoded,
                                const struct digest *known, struct submit_result *result)
{
    const struct digest content = digest_of(encoded);
    struct digest first = {.b = {0}};
    bool is_ahead = fold->seq == 0; /* Whatever it is, it is cancelled. */
    enum sg_err err = is_ahead ? SG_OK : store_fold_content(a->rows, fold, &first);
    if (err != SG_OK) {
        return err;
    }
    if (is_ahead || is_same(&first, &content) || is_same(&first, known) || FAULT_BUG("fold-any-content")) {
        return answer_folded(a, fold, result);
    }
    reject(result, REJECT_ID_USED, FIELD_ID,
           arena_printf(a->arena,
                        REASON_ID_USED
                        "with other content: it was accepted at log index %llu. Give this payment its own ID",
                        (unsigned long long)fold->index));
    return SG_OK;
}

/* I-5 behind the retention: nothing is left to compare the content with, so whatever comes under the id is refused. A
 * refusal invites people to try another id, so the reason begins with what became of the payment. SG_NOTFOUND: the id is
 * new. */
static enum sg_err answer_too_old(struct apply *a, struct span id, struct submit_result *result)
{
    struct removed_transfer was;
    if (a->counters.removed_sealed_count + a->counters.removed_cancelled_count == 0) {
        return SG_NOTFOUND; /* A shard pays for the second look-up only once it has tags. */
    }
    enum sg_err err = tag_get(a->rows, id, &was);
    if (err != SG_OK) {
        return err;
    }
    bool is_plain = was.status == PAYMENT_NONE || was.status == PAYMENT_SENT ||
                    was.status == PAYMENT_SETTLED || was.status == PAYMENT_CANCELLED;
    const char *fate =
        !is_plain ? arena_printf(a->arena, "ended with the status %s: %s", payment_status_name(was.status),
                                 payment_status_meaning(was.status))
        : was.state == TRANSFER_SEALED
            ? arena_printf(a->arena, "paid, in file %llu. Do not submit that payment under another ID",
                           (unsigned long long)was.file)
        : was.file != 0 ? arena_printf(a->arena, "not paid, because file %llu was abandoned",
                                       (unsigned long long)was.file)
                        : "canceled, so it was not paid";
    reject(result, REJECT_TOO_OLD, FIELD_NONE,
           arena_printf(a->arena,
                        REASON_TOO_OLD
                        "this ID was accepted before and %s. It was removed after its retention period. To "
                        "find it, run 'shardgate transfers trace ID --archive DIR'",
                        fate));
    return SG_OK;
}

/* Why it is accepted as held; empty: it is not. */
static struct span held_why(struct apply *a, const struct state_submission *s, const struct transfer *t)
{
    if (FAULT_BUG("hold-forgotten")) {
        return SPAN_NONE;
    }
    if (s->repairs_restored) {
        return span_str(RESTORE_REPAIR);
    }
    /* What takes a payment back has five banking days to be at the bank, and says nothing new. */
    for (size_t i = 0; !transfer_is_answer(t) && i < s->settings.shard.hold_count; i++) {
        if (span_eq(s->settings.shard.hold[i], t->originator)) {
            return span_str(arena_printf(a->arena, "the settings hold all of originator " SPAN_FMT,
                                         SPAN_ARG(t->originator)));
        }
    }
    return t->hold ? span_str("its sender has asked for it") : SPAN_NONE;
}

/* Before LEVEL_STATUS only payments that nothing else held were screened. */
static bool is_to_be_screened(const struct state_submission *s, const struct transfer *t, struct span held)
{
    return s->settings.shard.screening.way.url.n > 0 && (held.n == 0 || s->settings.level >= LEVEL_STATUS) &&
           !transfer_is_answer(t) && !FAULT_BUG("unscreened");
}

/* Where the request of the transfer at hand comes from; empty: not told. */
static struct span traced(const struct apply *a, struct state_submission *s)
{
    const struct command *c = a->command;
    const struct command_traced *t = c->submit.traced;
    while (s->traced_at < c->submit.traced_count &&
           t[s->traced_at].place + t[s->traced_at].count <= s->place && !FAULT_BUG("trace-of-another")) {
        s->traced_at++;
    }
    bool is_of_it = s->traced_at < c->submit.traced_count &&
                    (t[s->traced_at].place <= s->place || FAULT_BUG("trace-of-another"));
    return is_of_it ? t[s->traced_at].trace : SPAN_NONE;
}

/* Return who submitted the transfer at hand, or an empty span if the command does not say. */
static struct span submitter(const struct apply *a, struct state_submission *s)
{
    const struct command_submitter *all = a->command->submit.submitters;
    size_t count = a->command->level >= LEVEL_CALLERS ? a->command->submit.submitters_count : 0;
    while (s->submitter_at < count && all[s->submitter_at].place + all[s->submitter_at].count <= s->place) {
        s->submitter_at++;
    }
    return s->submitter_at < count && all[s->submitter_at].place <= s->place ? all[s->submitter_at].name
                                                                             : SPAN_NONE;
}

/* Most are: nothing is known of such a one but how it came. */
static bool is_like_others(const struct apply *a, const struct transfer *t, const struct transfer_row *row)
{
    return a->command->level >= LEVEL_BLOCKS && row->state == TRANSFER_PENDING &&
           transfer_original(t).n == 0 && row->prenote.n == 0 && row->traced.n == 0 && row->unit == 0 &&
           row->encoded.n <= BLOCK_SIZE_MAX_BYTES / 4;
}

static enum sg_err add_to_block(struct apply *a, struct state_submission *s, const struct transfer_row *row,
                                uint32_t key)
{
    if (block_add(&s->block, row, key, a->arena)) {
        return SG_OK;
    }
    enum sg_err err = block_store(a->rows, &s->block, &a->scratch);
    bool is_first = block_add(&s->block, row, key, a->arena);
    CHECK(is_first);
    return err;
}

/* With prenote_wait a payment waits for its account's prenote without naming it. *id: that one's; empty: there is none whose
 * days still run. One that was cancelled, or that the bank has answered, has no more days. */
static enum sg_err find_prenote(struct apply *a, struct state_submission *s, const struct transfer *t,
                                struct span *id)
{
    struct transfer_row row;
    struct transfer dated = {.effective_date = DAY_NONE};
    enum sg_err err = receivers_prenote(a, &s->receivers, t, id);
    if (err != SG_OK || id->n == 0) {
        return err;
    }
    err = block_store(a->rows, &s->block, &a->scratch); /* It may have come with this command. */
    err = err == SG_OK ? state_transfer_by_id(a->rows, *id, a->arena, &row) : err;
    dated.after_prenote = *id;
    bool runs = err == SG_OK && row.state != TRANSFER_CANCELLED && row.returned + row.changed == 0 &&
                (!reversal_is_due(&s->settings, &row, &dated) || dated.effective_date.n > s->receivers.day.n);
    *id = runs ? *id : SPAN_NONE;
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err store_accepted(struct apply *a, struct state_submission *s, const struct transfer *t,
                                  struct span held, struct span prenote)
{
    struct transfer_row row = {
        .seq = a->counters.next_seq,
        .index = a->index,
        .accepted_ms = a->command->time_ms,
        .state = held.n > 0 ? TRANSFER_HELD : TRANSFER_PENDING,
        .effective = DAY_NONE,
        .encoded = s->encoded,
        .held_index = held.n > 0 ? a->index : 0,
        .held_why = held,
        .receiver = s->receivers.print,
        .stream = s->stream,
        .traced = traced(a, s),
        .prenote = prenote,
        .submitter = submitter(a, s),
        .duplicate_of = s->duplicate_of,
        .unit = s->unit.seq,
        .is_unscreened = a->command->level >= LEVEL_STATUS && is_to_be_screened(s, t, held),
    };
    struct fold_row fold = {.seq = row.seq, .index = a->index};
    if (a->command->level < LEVEL_BLOCKS) {
        fold.content = digest_of(s->encoded);
    }
    a->counters.next_seq++;
    if (row.state == TRANSFER_PENDING) {
        waiting_add(a, row.stream, t->side, t->amount);
    }
    if (is_like_others(a, t, &row)) {
        enum sg_err added = add_to_block(a, s, &row, transfer_key(t));
        return added == SG_OK ? store_add_fold(a->rows, t->id, &fold) : added;
    }
    enum sg_err err = store_add_transfer(a->rows, &row, &a->scratch);
    if (err == SG_OK) {
        err = store_add_fold(a->rows, t->id, &fold);
    }
    if (err == SG_OK) {
        err = store_mark(a->rows, key_number(key_table_of(row.state), row.seq), SPAN_NONE);
    }
    if (err == SG_OK && a->command->level >= LEVEL_STATUS && transfer_original(t).n + prenote.n > 0) {
        err = store_mark(a->rows, key_number(TABLE_FOLLOW_UPS, row.seq), SPAN_NONE);
    }
    if (err == SG_OK && row.duplicate_of.n > 0) {
        err = report_add(a, OPEN_DUPLICATE, t, SPAN_NONE);
    }
    return err == SG_OK && held.n > 0
               ? apply_event(a, EVENT_TRANSFER_HELD, t->id,
                             EVENT_FIELDS(event_span("reason", held), apply_traced(a, &row)))
               : err;
}

/* A file is refused by its first payment. Once that is accepted, a later batch can only be held. */
static enum sg_err check_duplicate(struct apply *a, struct state_submission *s, const char **refused,
                                   struct span *held)
{
    enum sg_err err =
        duplicates_check(a, &s->settings, &s->duplicates, &s->block, s->place, &s->duplicate_of);

    if (err != SG_OK || s->duplicate_of.n == 0) {
        return err;
    }
    const char *why =
        arena_printf(a->arena, "its batch has the same entries and effective date as one of file " SPAN_FMT,
                     SPAN_ARG(s->duplicate_of));
    if (s->settings.shard.duplicate_files == DUPLICATES_REFUSE && s->duplicates.place == 1) {
        *refused =
            arena_printf(a->arena, "duplicate file: %s. To pay it again, change its effective date", why);
    }
    *held = span_str(why);
    return SG_OK;
}

/* A transfer of a unit takes the stream of that. */
static enum sg_err find_unit(struct apply *a, struct state_submission *s, const struct transfer *t)
{
    enum sg_err err = unit_find(a, t, s->stream, &s->unit);

    if (err == SG_OK && s->unit.seq != 0) {
        s->stream = arena_dup(a->arena, span_str(s->unit.stream));
    }
    return err;
}

/* Count an accepted transfer in its NACHA batch. */
static enum sg_err add_to_batch(struct apply *a, struct state_submission *s, const struct transfer *t,
                                bool is_held)
{
    enum sg_err err =
        s->unit.seq == 0 ? SG_OK : unit_add(a, &s->settings, &s->unit, t, s->original_day, is_held);

    return err == SG_OK ? duplicates_add(a, &s->duplicates, t) : err;
}

static void count_stale(const struct apply *a, struct state_submission *s, const struct transfer *t)
{
    if (a->command->level >= LEVEL_STATUS && effective_days_past(t, s->receivers.day) > STALE_DAYS &&
        s->stale_count++ == 0) {
        s->first_stale = t->id;
    }
}

static enum sg_err accept(struct apply *a, struct state_submission *s, const struct transfer *t,
                          struct submit_result *result)
{
    struct cents *sum = t->side == SIDE_DEBIT ? &s->debit : &s->credit;
    struct span held = held_why(a, s, t);
    const struct stream_settings *stream = stream_of(&s->settings, s->original_stream, t);
    const char *refused = NULL;
    s->stream = stream != NULL ? stream->name : SPAN_NONE;
    enum sg_err err = check_duplicate(a, s, &refused, &held);
    result->duplicate_of = s->duplicate_of;
    err = err == SG_OK ? find_unit(a, s, t) : err;
    err = err == SG_OK ? receivers_judge(a, &s->receivers, t, s->place, &refused, &held) : err;
    /* An account that a return has blocked is the first reason that receivers_judge() gives. */
    bool is_blocked =
        refused != NULL && s->receivers.shut_by != 0 && s->settings.shard.refuse_after_count > 0;
    if (err == SG_OK && refused == NULL) {
        err = exposure_judge(a, &s->exposure, t, s->stream, &refused, &held);
    }
    if (err != SG_OK) {
        return err;
    }
    if (refused != NULL) {
        reject(result, REJECT_RULE, is_blocked ? FIELD_ACCOUNT : FIELD_NONE,
               reason_shown(span_str(refused), a->arena));
        return SG_OK;
    }
    held = held.n == 0 && is_to_be_screened(s, t, held) ? span_str(HELD_FOR_SCREENING) : held;
    if (!counters_accept(&a->counters, t->side, t->amount)) {
        reject(result, REJECT_RULE, FIELD_AMOUNT,
               "amount: the payment was not accepted, because the total of all payments in this shard would "
               "exceed the largest number that it can store");
        return SG_OK;
    }
    s->count++;
    sum->n += t->amount.n; /* Less than what counters_accept() found to fit. */
    result->outcome = OUTCOME_ACCEPTED;
    result->index = a->index;
    result->stream = s->stream;
    exposure_add(&s->exposure, t, s->stream);
    if (held.n > 0) {
        counters_move(&a->counters, TRANSFER_PENDING, TRANSFER_HELD, t->side, t->amount);
        s->held_count++;
        answer_held(a, result, held);
    }
    count_stale(a, s, t);
    err = receivers_count(a, &s->receivers, held.n > 0);
    err = err == SG_OK ? add_to_batch(a, s, t, held.n > 0) : err;
    if (err == SG_OK) {
        err = apply_key(a, transfer_key(t));
    }
    struct span prenote = SPAN_NONE;
    err = err == SG_OK ? find_prenote(a, s, t, &prenote) : err;
    if (prenote.n > 0 && held.n == 0) {
        result->prenote = prenote;
        result->reason = span_str(
            arena_printf(a->arena, "the payment is sent after the waiting period of prenote " SPAN_FMT,
                         SPAN_ARG(prenote)));
    }
    return err == SG_OK ? store_accepted(a, s, t, held, prenote) : err;
}

static enum sg_err accept_reversal(struct apply *a, struct state_submission *s, const struct transfer *t,
                                   struct submit_result *result)
{
    struct transfer_row original;
    enum transfer_field field = FIELD_NONE;
    const char *why = NULL;
    enum sg_err err = block_store(a->rows, &s->block, &a->scratch); /* The original may be in it. */
    err = err == SG_OK ? reversal_judge(a, &s->settings, &s->past, t, &original, &field, &why) : err;
    if (err == SG_OK && why == NULL) {
        err = reversal_stream(a->rows, &s->settings, t, a->arena, &s->original_stream, &why);
    }
    if (err == SG_OK && why != NULL) {
        reject(result, REJECT_RULE, field, why);
        return SG_OK;
    }
    uint64_t seq = a->counters.next_seq;
    s->original_day = err == SG_OK && t->reverses.n > 0 ? original.effective : DAY_NONE;
    if (err == SG_OK && t->after_prenote.n == 0 && (t->corrects.n == 0 || original.returned != 0)) {
        s->repairs_restored = file_predates_restore(&a->counters, original.file);
    }
    err = err == SG_OK ? accept(a, s, t, result) : err;
    return err == SG_OK && result->outcome == OUTCOME_ACCEPTED ? reversal_store(a, t, &original, seq) : err;
}

static enum sg_err accept_dishonor(struct apply *a, struct state_submission *s, const struct transfer *t,
                                   struct submit_result *result)
{
    struct item_row item;
    const char *why = NULL;
    enum sg_err err = block_store(a->rows, &s->block, &a->scratch); /* What has sent it back may be in it. */
    err = err == SG_OK ? dishonor_judge(a, &s->settings, t, &item, &why) : err;
    if (err == SG_OK && why == NULL) {
        err = reversal_stream(a->rows, &s->settings, t, a->arena, &s->original_stream, &why);
    }
    if (err == SG_OK && why != NULL) {
        reject(result, REJECT_RULE, FIELD_NONE, why);
        return SG_OK;
    }
    uint64_t seq = a->counters.next_seq;
    if (err == SG_OK && a->counters.restored_file != 0 && item.item.seq != 0) {
        struct transfer_row original;
        err = store_get_transfer(a->rows, item.item.seq, a->arena, &original);
        s->repairs_restored = err == SG_OK && file_predates_restore(&a->counters, original.file);
        err = err == SG_NOTFOUND ? SG_OK : err;
    }
    err = err == SG_OK ? accept(a, s, t, result) : err;
    return err == SG_OK && result->outcome == OUTCOME_ACCEPTED ? dishonor_store(a, &item, seq) : err;
}

/* Of the transfer at this place; NULL: nothing was said. */
static const struct digest *known_of(const struct apply *a, struct state_submission *s, size_t place)
{
    const struct command *c = a->command;
    while (s->known_at < c->submit.known_count && c->submit.known[s->known_at].place < place) {
        s->known_at++;
    }
    bool is_there = s->known_at < c->submit.known_count && c->submit.known[s->known_at].place == place;
    return is_there ? &c->submit.known[s->known_at].content : NULL;
}

static enum sg_err submit_one(struct apply *a, struct state_submission *s, const struct transfer *t,
                              const struct digest *known, struct submit_result *result)
{
    struct fold_row fold;
    struct rejection rejection;
    s->encoded = t->as_read;
    if (s->encoded.n == 0) {
        bytes_clear(&s->scratch);
        transfer_encode(t, &s->scratch);
        s->encoded = arena_dup(a->arena, span_bytes(&s->scratch));
    }

    *result = (struct submit_result){.id = t->id, .shard = t->routing_number};
    enum sg_err err = store_get_fold(a->rows, t->id, &fold);
    if (err == SG_OK) {
        err = block_store(a->rows, &s->block, &a->scratch); /* It may have come before in the same command. */
        return err == SG_OK ? answer_known(a, &fold, s->encoded, known, result) : err;
    }
    err = err == SG_NOTFOUND ? answer_too_old(a, t->id, result) : err;
    if (err != SG_NOTFOUND) {
        return err;
    }
    /* The proposer is never trusted: what could not be built must not be accepted. */
    if (!transfer_admit(&s->settings, t, DAY_NONE, &rejection)) {
        submit_result_reject(result, &rejection, a->arena);
        return SG_OK;
    }
    return t->dishonors != 0            ? accept_dishonor(a, s, t, result)
           : transfer_original(t).n > 0 ? accept_reversal(a, s, t, result)
                                        : accept(a, s, t, result);
}

static enum sg_err submit_all(struct apply *a, struct state_submission *s)
{
    const struct command *c = a->command;
    size_t count = c->submit.transfers_count;
    struct submit_result *results = arena_array(a->arena, count, sizeof(*results));
    for (size_t i = 0; i < count; i++) {
        s->place = i;
        s->original_stream = SPAN_NONE;
        s->original_day = DAY_NONE;
        s->repairs_restored = false;
        enum sg_err err = submit_one(a, s, &c->submit.transfers[i], known_of(a, s, i), &results[i]);
        if (err != SG_OK) {
            return err;
        }
    }
    a->result.results = results;
    a->result.results_count = count;
    enum sg_err err = block_store(a->rows, &s->block, &a->scratch);
    err = err == SG_OK ? duplicates_end(a, &s->duplicates) : err;
    if (err == SG_OK && s->stale_count > 0) {
        err = apply_event(
            a, EVENT_TRANSFER_STALE, s->first_stale,
            EVENT_FIELDS(event_number("count", s->stale_count), event_number("days", STALE_DAYS)));
    }
    if (err != SG_OK || s->count == 0) {
        return err;
    }
    return apply_event(a, EVENT_TRANSFER_ACCEPTED, SPAN_NONE,
                       EVENT_FIELDS(event_number("count", s->count), event_cents("debit", s->debit),
                                    event_cents("credit", s->credit), event_number("held", s->held_count)));
}

/* Nothing goes back to an older key, or into clear, once a newer one is in use: it would be
 * nobody's task any more to encrypt it. */
static bool has_old_key(const struct apply *a)
{
    const struct command *c = a->command;
    for (size_t i = 0; i < c->submit.transfers_count; i++) {
        if (transfer_key(&c->submit.transfers[i]) < a->counters.key) {
            return true;
        }
    }
    return false;
}

enum sg_err apply_submit(struct apply *a)
{
    struct state_submission s = {.count = 0};
    if (has_old_key(a) && !FAULT_BUG("account-in-clear")) {
        return apply_refuse(a, SG_UNAVAILABLE,
                            "the shard switched to encryption key %u during the submission, so the payments "
                            "were not accepted. Try again",
                            a->counters.key);
    }
    enum sg_err err = apply_settings_now(a, &s.settings);
    if (err == SG_NOTFOUND) {
        return apply_refuse(a, SG_UNAVAILABLE, "this routing number has no settings yet. Try again");
    }
    if (err == SG_OK) {
        s.exposure = exposure_begin(a, &s.settings);
        if (!receivers_begin(a, &s.settings, s.exposure.day, &s.receivers)) {
            return apply_refuse(a, SG_UNAVAILABLE,
                                "the shard's rules for receivers (such as hold_when) changed during the "
                                "submission, so the payments were not accepted. Try again");
        }
        err = submit_all(a, &s);
    }
    if (err == SG_OK) {
        err = exposure_end(a, &s.exposure);
    }
    bytes_release(&s.scratch);
    return err;
}
