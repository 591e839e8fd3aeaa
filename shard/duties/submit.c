#include "shard/duties/submit.h"

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/duties/dry_run.h"
#include "shard/duties/encrypt.h"
#include "shard/duties/judge.h"
#include "shard/duties/note.h"
#include "shard/duties/reversal.h"
#include "shard/duties/tracing.h"
#include "shard/duties/replay.h"
#include "shard/state/transfers/originals.h"

#define TRANSFER_OVERHEAD_BYTES (96 + CIPHER_OVERHEAD_BYTES) /* All but texts, of an encoded one, at most. */

/* What stands behind shard_submit.checked: the answers and their texts. */
struct answers {
    struct arena texts;
    enum sg_err err;          /* The first failure; the submission ends with it. */
    unsigned entries_count;   /* Entries with a part of it that the engine took. */
    uint64_t after_index;     /* The queue's answered_index when it came. */
    bool is_kept;             /* By who asked: submitter_keep(). */
    size_t more_errors_bytes; /* Of its results so far. */
    bool
        is_in_review; /* It is in the queue a second time, for its payments whose ids are taken (replay.h). */
    struct submit_result results[];
};

/* Consecutive transfers of one submission in an entry, by their places. Those
 * refused here have no place. */
struct part {
    struct shard_submit *submit;
    size_t first, count; /* Into entry.places. */
};

struct aside {
    unsigned notes;
    uint64_t twin; /* twins_hash(); 0: it is meant to repeat a payment. */
};

struct submit_entry {
    struct submitter *queue;
    struct proposal proposal;
    struct bytes encoded;
    struct part *parts;
    size_t parts_count, parts_cap;
    size_t *places;       /* Which transfer of its submission. */
    struct aside *asides; /* Beside places. */
    size_t count, cap;
    size_t size_bytes;
    struct transfer *transfers; /* While it is filled. */
    int64_t proposed_ms;        /* Unix time. */
};

static void end_run(struct task *t);
static void more_run(struct task *t);

void submitter_init(struct submitter *q, struct duty_env *env, const struct windows *windows)
{
    *q = (struct submitter){.env = env, .windows = windows, .twins.day = DAY_NONE};
    q->ended_tail = &q->ended;
    q->end.run = end_run;
    q->more.run = more_run;
}

static struct answers *answers_of(struct shard_submit *s)
{
    return CONTAINER_OF(s->checked, struct answers, results);
}

static size_t transfer_size_bytes(const struct transfer *t)
{
    size_t n = TRANSFER_OVERHEAD_BYTES + transfer_texts_size(t);
    for (size_t i = 0; i < t->addenda_count; i++) {
        n += t->addenda[i].n + 4;
    }
    return n;
}

/* Past the limit a result keeps only its first error. */
static void limit_errors(struct answers *a, struct submit_result *r)
{
    a->more_errors_bytes += r->more_errors.n;
    if (a->more_errors_bytes > REJECTION_MORE_TOTAL_BYTES) {
        r->more_errors = SPAN_NONE;
    }
}

/* --- Ending a submission -------------------------------------------------- */

static void answers_free(struct answers *a)
{
    arena_release(&a->texts);
    mem_free(a);
}

void submitter_keep(struct shard_submit *s)
{
    answers_of(s)->is_kept = true;
}

void submitter_release(struct shard_submit *s)
{
    CHECK(answers_of(s)->is_kept);
    answers_free(answers_of(s));
    s->checked = NULL;
}

static void end_run(struct task *task)
{
    struct submitter *q = CONTAINER_OF(task, struct submitter, end);
    struct shard_submit *s = q->ended;
    q->ended = NULL;
    q->ended_tail = &q->ended;
    while (s != NULL) {
        struct shard_submit *next = s->next;
        struct answers *a = answers_of(s);
        s->done(s, a->err, a->err == SG_OK ? a->results : NULL);
        if (!a->is_kept) {
            answers_free(a);
        }
        s = next;
    }
}

static void queue_push(struct submitter *q, struct shard_submit *s)
{
    s->next = NULL;
    q->queue_bytes += s->size_bytes;
    if (q->tail != NULL) {
        q->tail->next = s;
    } else {
        q->head = s;
    }
    q->tail = s;
    duty_wake(q->env, DUTY_SUBMIT);
}

static bool needs_review(const struct submitter *q, struct shard_submit *s)
{
    const struct answers *a = answers_of(s);
    bool has_conflict = false;

    for (size_t i = 0; !has_conflict && i < s->transfers_count; i++) {
        has_conflict = a->results[i].code == REJECT_ID_USED;
    }
    return has_conflict && q->leads && a->err == SG_OK && !a->is_in_review;
}

static void end_soon(struct submitter *q, struct shard_submit *s)
{
    if (needs_review(q, s)) {
        answers_of(s)->is_in_review = true;
        answers_of(s)->after_index = q->answered_index;
        s->proposed_count = 0;
        s->answered_count = 0;
        s->size_bytes = 0;
        queue_push(q, s);
        return;
    }
    s->next = NULL;
    *q->ended_tail = s;
    q->ended_tail = &s->next;
    loop_after(q->env->loop, &q->end, 0);
}

/* Nothing of s is under way and nothing of it will be. */
static bool is_complete(struct shard_submit *s)
{
    if (s->answered_count < s->proposed_count) {
        return false;
    }
    return answers_of(s)->err != SG_OK || s->proposed_count == s->transfers_count;
}

/* Ends the submission with err. What is under way is waited for, because its
 * entry still points to it; an outcome that may be partly there is unknown. */
static void fail(struct shard_submit *s, enum sg_err err)
{
    struct answers *a = answers_of(s);
    if (a->err == SG_OK) {
        a->err = a->entries_count > 0 ? SG_UNKNOWN : err;
    }
}

/* --- The queue ------------------------------------------------------------ */

static void queue_pop(struct submitter *q)
{
    struct shard_submit *s = q->head;
    dry_run_close(q->dry_run);
    q->dry_run = NULL;
    originals_free(q->originals);
    q->originals = NULL;
    q->head = s->next;
    if (q->head == NULL) {
        q->tail = NULL;
    }
    CHECK(q->queue_bytes >= s->size_bytes);
    q->queue_bytes -= s->size_bytes;
    s->next = NULL;
}

static void queue_fail(struct submitter *q, enum sg_err err)
{
    while (q->head != NULL) {
        struct shard_submit *s = q->head;
        queue_pop(q);
        fail(s, err);
        if (is_complete(s)) {
            end_soon(q, s);
        }
    }
}

void submitter_add(struct submitter *q, struct shard_submit *s)
{
    s->next = NULL;
    s->proposed_count = 0;
    s->answered_count = 0;
    s->size_bytes = 0;
    struct answers *a = mem_zalloc(1, sizeof *a + s->transfers_count * sizeof a->results[0]);
    a->after_index = q->answered_index;
    s->checked = a->results;
    for (size_t i = 0; i < s->transfers_count; i++) {
        s->size_bytes += transfer_size_bytes(&s->transfers[i]);
    }
    if (!q->leads) {
        a->err = SG_NOTLEADER;
    } else if (q->queue_bytes + s->size_bytes > SUBMIT_QUEUE_MAX_BYTES && !FAULT_BUG("queue-unlimited")) {
        a->err = SG_BUSY;
    }
    if (a->err != SG_OK || s->transfers_count == 0) {
        end_soon(q, s);
        return;
    }
    queue_push(q, s);
}

/* --- One entry ------------------------------------------------------------ */

static struct submit_entry *entry_new(struct submitter *q)
{
    struct submit_entry *e = mem_zalloc(1, sizeof *e);
    e->queue = q;
    return e;
}

static void entry_free(struct submit_entry *e)
{
    bytes_release(&e->encoded);
    mem_free(e->parts);
    mem_free(e->places);
    mem_free(e->asides);
    mem_free(e->transfers);
    mem_free(e);
}

/* Must the next one of s wait for a later turn? This one has judged and looked up enough. */
static bool is_for_later(const struct submitter *q, const struct shard_submit *s)
{
    return (q->lookups_left == 0 || q->judged_left == 0) && s->proposed_count < s->transfers_count;
}

/* Does the next one of s fit? A large one goes alone. */
static bool entry_has_room(const struct submit_entry *e, const struct shard_submit *s)
{
    return e->count == 0 ||
           (e->count < SUBMIT_BATCH_TRANSFERS_MAX &&
            e->size_bytes + transfer_size_bytes(&s->transfers[s->proposed_count]) <= SUBMIT_BATCH_SIZE_BYTES);
}

static void entry_add(struct submit_entry *e, const struct transfer *t, size_t place, unsigned notes)
{
    if (e->count == e->cap) {
        e->cap = e->cap == 0 ? 16 : e->cap * 2;
        e->places = mem_realloc(e->places, e->cap * sizeof e->places[0]);
        e->asides = mem_realloc(e->asides, e->cap * sizeof e->asides[0]);
        e->transfers = mem_realloc(e->transfers, e->cap * sizeof e->transfers[0]);
    }
    e->transfers[e->count] = *t;
    e->asides[e->count] = (struct aside){notes, t->retries.n > 0 ? 0 : twins_hash(t)};
    e->places[e->count++] = place;
}

static void entry_add_part(struct submit_entry *e, struct shard_submit *s, size_t first)
{
    if (e->parts_count == e->parts_cap) {
        e->parts_cap = e->parts_cap == 0 ? 4 : e->parts_cap * 2;
        e->parts = mem_realloc(e->parts, e->parts_cap * sizeof e->parts[0]);
    }
    e->parts[e->parts_count++] = (struct part){s, first, e->count - first};
}

/* Return true if rows do not show all that was answered before s came. submitter_applied() then wakes the queue. */
static bool awaits_rows(struct submitter *q, struct shard_submit *s)
{
    if (q->shown_index >= answers_of(s)->after_index || q->env->flush == NULL) {
        return false;
    }
    q->awaited_index = answers_of(s)->after_index;
    q->env->flush(q->env->impl);
    return true;
}

/* Return true if t, at place i of a submission in review, is to be proposed again. Otherwise its answer is final. */
static bool review(struct submitter *q, struct shard_submit *s, size_t i, struct transfer *t)
{
    if (s->checked[i].code != REJECT_ID_USED) {
        return false;
    }
    q->lookups_left -= q->lookups_left > 0 ? 1 : 0;
    if (!replay_review(q->env, t, &answers_of(s)->texts, &s->checked[i])) {
        limit_errors(answers_of(s), &s->checked[i]);
        return false;
    }
    s->checked[i] = (struct submit_result){.id = t->id};
    return true;
}

/* Return false if t is a reversal from a NACHA file and cannot be proposed yet. If the rows cannot be read, s fails. */
static bool find_original(struct submitter *q, struct shard_submit *s, struct transfer *t)
{
    enum sg_err err = SG_OK;

    if (!transfer_is_file_reversal(t) || q->env->level < LEVEL_AS_SUBMITTED) {
        return true;
    }
    if (awaits_rows(q, s) || !judge_finds_original(q, s, t, &answers_of(s)->texts, &err)) {
        return false;
    }
    if (err != SG_OK) {
        fail(s, SG_UNAVAILABLE);
        s->answered_count += s->transfers_count - s->proposed_count;
        s->proposed_count = s->transfers_count;
    }
    return err == SG_OK;
}

/* Take from s what fits; refused ones are answered on the way. */
static void entry_take(struct submitter *q, struct submit_entry *e, struct shard_submit *s)
{
    size_t first = e->count;
    bool is_in_review = answers_of(s)->is_in_review;

    if (is_in_review && awaits_rows(q, s)) {
        return;
    }
    while (s->proposed_count < s->transfers_count && entry_has_room(e, s) && !is_for_later(q, s) &&
           !judge_awaits_rows(q, &s->transfers[s->proposed_count], answers_of(s)->after_index)) {
        struct transfer t = s->transfers[s->proposed_count];
        if (!is_in_review && !find_original(q, s, &t)) {
            break;
        }
        size_t i = s->proposed_count++;
        size_t size = is_in_review ? 0 : transfer_size_bytes(&s->transfers[i]);
        s->size_bytes -= size;
        q->queue_bytes -= size;
        unsigned notes = judge_packs_account(&t, &answers_of(s)->texts) ? NOTE_BLANKS : 0;
        q->judged_left--;
        if (is_in_review && !review(q, s, i, &t)) {
            s->answered_count++;
            continue;
        }
        if (transfer_original(&t).n > 0) { /* With streams, the original is read again for its stream. */
            unsigned lookups = q->env->settings->s.shard.streams_count > 0 ? 2 : 1;
            q->lookups_left -= lookups < q->lookups_left ? lookups : q->lookups_left;
        }
        if (judge_refuses(q, &t, &answers_of(s)->texts, &s->checked[i]) ||
            (!is_in_review && !judge_applies_nocs(q, &t, &answers_of(s)->texts, &s->checked[i]))) {
            limit_errors(answers_of(s), &s->checked[i]);
            s->answered_count++;
            continue;
        }
        notes |= note_content(q, &t);
        entry_add(e, &t, i, notes | note_outlook(q, &t, &answers_of(s)->texts, &s->checked[i]));
        e->size_bytes += transfer_size_bytes(&t); /* A reversal has grown. */
    }
    if (e->count > first) {
        entry_add_part(e, s, first);
    }
}

static void entry_fill(struct submitter *q, struct submit_entry *e)
{
    while (q->head != NULL && !q->head->is_dry_run) {
        struct shard_submit *s = q->head;
        entry_take(q, e, s);
        if (s->proposed_count < s->transfers_count) {
            break;
        }
        queue_pop(q);
        if (is_complete(s)) {
            end_soon(q, s); /* All of it was refused here. */
        }
    }
}

static void part_answer(struct submit_entry *e, const struct part *p, const struct submit_result *results,
                        const char *crowd)
{
    struct shard_submit *s = p->submit;
    for (size_t i = p->first; i < p->first + p->count; i++) {
        struct submit_result *r = &s->checked[e->places[i]];
        const struct submit_result outlook = *r;
        *r = results[i];
        if (s->is_dry_run && dry_run_made(e->queue->dry_run, r->index)) {
            r->index = 0;
        }
        if (r->outcome == OUTCOME_ACCEPTED) {
            r->note = outlook.note;
        }
        if (r->outcome == OUTCOME_ACCEPTED && !r->held) { /* When that goes, nobody knows. */
            r->window = outlook.window;
            r->closes_ms = outlook.closes_ms;
            r->effective_day = outlook.effective_day;
        }
        if (r->outcome == OUTCOME_ACCEPTED && r->prenote.n > 0) {
            note_behind_prenote(e->queue, &s->transfers[e->places[i]], &answers_of(s)->texts, r);
        }
        r->id = s->transfers[e->places[i]].id;
        r->shard = e->queue->env->routing_number;
        r->reason = s->is_dry_run
                        ? dry_run_reason(e->queue->dry_run, results[i].reason, &answers_of(s)->texts)
                        : arena_dup(&answers_of(s)->texts, results[i].reason);
        r->more_errors = arena_dup(&answers_of(s)->texts, results[i].more_errors);
        r->prenote = SPAN_NONE;
        r->duplicate_of = arena_dup(&answers_of(s)->texts, results[i].duplicate_of);
        limit_errors(answers_of(s), r);
        r->stream = arena_dup(&answers_of(s)->texts, results[i].stream);
        r->note = note_text(e->queue, e->asides[i].notes, e->asides[i].twin, r, crowd, &answers_of(s)->texts);
    }
}

/* The answers of an applied entry; its error when it was refused as a whole. */
static enum sg_err entry_answer(struct submit_entry *e, struct span encoded)
{
    struct arena a = ARENA_INIT;
    struct command_result result;
    enum sg_err err = command_result_decode(encoded, &a, &result);
    CHECK(err == SG_OK); /* Our own apply wrote it. */
    err = result.err;
    if (err == SG_OK) {
        const char *crowd = note_crowd(e->queue);
        CHECK(result.results_count == e->count);
        for (size_t i = 0; i < e->parts_count; i++) {
            part_answer(e, &e->parts[i], result.results, crowd);
        }
    }
    arena_release(&a);
    return err;
}

static void entry_end(struct submit_entry *e, enum sg_err err)
{
    struct submitter *q = e->queue;
    for (size_t i = 0; i < e->parts_count; i++) {
        struct shard_submit *s = e->parts[i].submit;
        if (err != SG_OK) {
            fail(s, err);
        }
        s->answered_count += e->parts[i].count;
        if (is_complete(s) && s != q->head) {
            end_soon(q, s);
        }
    }
    entry_free(e);
    /* A failed submission whose rest still waits: not worth proposing. */
    if (q->head != NULL && answers_of(q->head)->err != SG_OK) {
        struct shard_submit *s = q->head;
        queue_pop(q);
        if (is_complete(s)) {
            end_soon(q, s);
        }
    }
}

static void entry_taken(struct submit_entry *e, bool taken)
{
    for (size_t i = 0; i < e->parts_count; i++) {
        struct answers *a = answers_of(e->parts[i].submit);
        CHECK_IMPLIES(!taken, a->entries_count > 0);
        a->entries_count = taken ? a->entries_count + 1 : a->entries_count - 1;
    }
}

static void entry_done(struct proposal *p, enum sg_err err)
{
    struct submit_entry *e = CONTAINER_OF(p, struct submit_entry, proposal);
    struct submitter *q = e->queue;
    CHECK(q->entries_count > 0);
    q->entries_count--;
    q->env->outstanding_count--;
    bool applied = err == SG_OK;
    for (size_t i = 0; i < e->parts_count; i++) {
        tracing_committed(q->env, e->parts[i].submit->trace, e->proposed_ms, err);
    }
    if (applied) {
        q->answered_index = p->index;
        err = entry_answer(e, p->result);
    } else if (err != SG_NOTLEADER) {
        err = SG_UNKNOWN; /* It was taken: a group that stopped says no more than that. */
    }
    if (err == SG_NOTLEADER || (applied && err != SG_OK)) {
        entry_taken(e, false); /* Nothing of it happened. */
    }
    entry_end(e, err);
    duty_wake(q->env, DUTY_SUBMIT);
    end_run(&q->end);
}

/* With the entry that is not proposed yet: nobody must do that once its sender hears that nothing was done. */
static void queue_end(struct submitter *q, enum sg_err err)
{
    struct submit_entry *e = q->stalled;
    q->stalled = NULL;
    if (e != NULL) {
        entry_end(e, err);
    }
    queue_fail(q, err);
}

/* Hand it to the engine. An entry that finds the engine busy waits for one of
 * ours to end; with none under way there is nothing to wait for. */
static bool entry_propose(struct submitter *q, struct submit_entry *e)
{
    CHECK(!e->parts[0].submit->is_dry_run);
    e->proposal = (struct proposal){
        .command = span_bytes(&e->encoded), .is_early = true, .leaves_room = true, .done = entry_done};
    enum sg_err err = q->env->propose(q->env->impl, &e->proposal);
    CHECK(err != SG_TOOBIG);
    if (err == SG_OK) {
        e->proposed_ms = loop_wall_ms(q->env->loop);
        bytes_release(&e->encoded);
        entry_taken(e, true);
        q->entries_count++;
        q->env->outstanding_count++;
        return true;
    }
    q->stalled = e;
    if (err != SG_BUSY || q->entries_count == 0) {
        queue_end(q, err == SG_BUSY ? SG_BUSY : SG_NOTLEADER);
    }
    return false;
}

static bool counts_days(const struct duty_settings *d)
{
    return d != NULL && d->s.shard.exposure_count + d->s.shard.hold_when_count > 0;
}

/* What is counted for a wrong day stays wrong: days never go back. */
static bool knows_today(const struct duty_env *e)
{
    const char *wrong;
    return !counts_days(e->settings) || duty_clock_serves(e, &wrong);
}

/* What of the entry came with a request that says where it comes from. */
static void trace(const struct submit_entry *e, struct command *c, struct arena *a)
{
    c->submit.traced = arena_array(a, e->parts_count, sizeof *c->submit.traced);
    for (size_t i = 0; i < e->parts_count && c->level >= LEVEL_TRACED; i++) {
        const struct part *p = &e->parts[i];
        if (p->submit->trace.n > 0) {
            c->submit.traced[c->submit.traced_count++] =
                (struct command_traced){(uint32_t)p->first, (uint32_t)p->count, p->submit->trace};
        }
    }
}

/* Name the submitters of the entry's transfers. Consecutive requests of one submitter share a range. */
static void add_submitters(const struct submit_entry *e, struct command *c, struct arena *a)
{
    struct command_submitter *last = NULL;
    c->submit.submitters = arena_array(a, e->parts_count, sizeof *c->submit.submitters);
    for (size_t i = 0; i < e->parts_count && c->level >= LEVEL_CALLERS; i++) {
        const struct part *p = &e->parts[i];
        if (p->submit->submitter.n == 0) {
            last = NULL;
        } else if (last != NULL && span_eq(last->name, p->submit->submitter)) {
            last->count += (uint32_t)p->count;
        } else {
            last = &c->submit.submitters[c->submit.submitters_count++];
            *last = (struct command_submitter){(uint32_t)p->first, (uint32_t)p->count, p->submit->submitter};
        }
    }
}

static enum sg_err entry_encode(struct submit_entry *e)
{
    struct arena a = ARENA_INIT;
    struct command c = {
        .kind = COMMAND_SUBMIT, .level = e->queue->env->level, .time_ms = duty_stamp_ms(e->queue->env)};
    c.node = span_str(e->queue->env->node_name);
    c.submit.transfers = e->transfers;
    c.submit.transfers_count = e->count;
    c.submit.leaves_day = reversal_leaves_day(e->queue->windows, e->transfers, e->count);
    const struct duty_settings *d = e->queue->env->settings;
    if (counts_days(d) && d->zone != NULL) {
        c.submit.day = (uint32_t)zone_local(d->zone, c.time_ms).day.n; /* knows_today() */
    }
    trace(e, &c, &a);
    add_submitters(e, &c, &a);
    enum sg_err err = encrypt_submit(e->queue->env, e->queue->key, &c, &a);
    if (err == SG_OK) {
        command_encode(&c, &e->encoded);
    }
    arena_release(&a);
    mem_free(e->transfers);
    e->transfers = NULL;
    return err;
}

static struct submit_entry *next_entry(struct submitter *q)
{
    struct submit_entry *e = q->stalled;
    q->stalled = NULL;
    if (e != NULL) {
        return e;
    }
    e = entry_new(q);
    entry_fill(q, e);
    if (e->count == 0) {
        entry_free(e);
        return NULL;
    }
    if (entry_encode(e) != SG_OK) { /* The rows could not be read, or not here. */
        entry_end(e, SG_UNAVAILABLE);
        queue_fail(q, SG_UNAVAILABLE);
        return NULL;
    }
    return e;
}

/* Answer an entry of a dry run as apply would. */
static enum sg_err entry_try(struct submitter *q, struct submit_entry *e)
{
    struct bytes result = BYTES_NONE;
    enum sg_err err = entry_encode(e);
    if (err == SG_OK && q->dry_run == NULL) {
        err = dry_run_open(q->env, &q->dry_run);
    }
    if (err == SG_OK) {
        err = dry_run_apply(q->dry_run, span_bytes(&e->encoded), &result);
    }
    if (err == SG_OK) {
        err = entry_answer(e, span_bytes(&result));
    }
    bytes_release(&result);
    return err == SG_OK ? SG_OK : SG_UNAVAILABLE;
}

/* Check one entry's worth of the dry run at the head of the queue. It reads rows, so they must first show all payments that
 * were answered before it came. */
static void dry_run_step(struct submitter *q)
{
    struct shard_submit *s = q->head;
    if (awaits_rows(q, s)) {
        return;
    }
    struct submit_entry *e = entry_new(q);
    entry_take(q, e, s);
    entry_end(e, e->count == 0 ? SG_OK : entry_try(q, e));
    if (s == q->head && is_complete(s)) {
        queue_pop(q);
        end_soon(q, s);
    }
}

bool submitter_take_key(struct submitter *q, uint32_t key)
{
    if (key == q->key) {
        return true;
    }
    bool is_rekeying = q->rekeying != 0 && q->rekeying != key;
    if (q->shown_index < q->answered_index || is_rekeying || q->entries_count > 0 || q->stalled != NULL) {
        return false;
    }
    q->key = key;
    return true;
}

void submitter_applied(struct submitter *q, uint64_t index)
{
    /* Another key waits for all that was answered. */
    uint64_t awaited = q->shown_index < q->awaited_index ? q->awaited_index : q->answered_index;
    bool was_behind = q->shown_index < awaited;
    q->shown_index = index;
    if (was_behind && index >= awaited && q->head != NULL) {
        duty_wake(q->env, DUTY_SUBMIT);
    }
}

void submitter_rekeys(struct submitter *q, uint32_t key)
{
    q->rekeying = key;
    duty_wake(q->env, DUTY_SUBMIT);
}

static void more_run(struct task *t)
{
    struct submitter *q = CONTAINER_OF(t, struct submitter, more);
    duty_wake(q->env, DUTY_SUBMIT);
}

/* One entry a turn: judging, encrypting and encoding its payments takes milliseconds, and others of this
 * loop wait for that. A request of thousands goes on in the next turns. */
void submitter_pump(struct submitter *q)
{
    if (!q->env->is_ready || q->more.armed) {
        return; /* Elected but not ready: what came waits for that. */
    }
    uint32_t key = 0;
    if (q->env->settings == NULL || duty_key(q->env, &key) != SG_OK || !knows_today(q->env)) {
        queue_end(q, SG_UNAVAILABLE); /* Without the key, or a clock: somebody else leads soon. */
        return;
    }
    if (q->head != NULL && q->env->level >= LEVEL_STATUS) {
        judge_find_nocs(q);
    }
    q->lookups_left = SUBMIT_LOOKUPS_MAX;
    q->judged_left = SUBMIT_BATCH_TRANSFERS_MAX;
    while ((q->head != NULL || q->stalled != NULL) && q->entries_count < SUBMIT_ENTRIES_MAX) {
        if (q->stalled == NULL && q->shown_index < q->awaited_index) {
            break; /* submitter_applied() wakes us. */
        }
        if (q->stalled == NULL && is_for_later(q, q->head)) {
            loop_after(q->env->loop, &q->more, 0);
            break;
        }
        if (q->stalled == NULL && !submitter_take_key(q, key)) {
            break; /* The last one under way wakes us. */
        }
        struct submit_entry *e = NULL;
        if (q->stalled == NULL && q->head->is_dry_run) {
            dry_run_step(q);
        } else {
            e = next_entry(q);
        }
        q->judged_left = 0; /* The next one is for another turn, also when this one is small but full. */
        if (e != NULL && !entry_propose(q, e)) {
            break;
        }
    }
}

void submitter_role(struct submitter *q, bool leads)
{
    q->leads = leads;
    twins_clear(&q->twins); /* What others accept in between is not known here. */
    if (!leads) {
        loop_cancel(q->env->loop, &q->more);
        queue_end(q, SG_NOTLEADER);
    }
}

bool submitter_is_idle(const struct submitter *q)
{
    return q->head == NULL && q->stalled == NULL && q->entries_count == 0 && q->ended == NULL;
}
