#include "shard/trial.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/command.h"
#include "proto/receiver.h"
#include "shard/ach/rules/admit.h"
#include "shard/ach/rules/validate.h"
#include "shard/ach/calendar/window.h"
#include "shard/duties/sealing.h"
#include "shard/state/state.h"
#include "shard/state/rows/store.h"

#define NODE "trial"
#define TERM 1u

struct trial {
    struct kv *kv;
    enum sg_err (*pause)(void *impl, uint64_t sealed_count);
    void *impl;
    struct kv_txn *txn; /* Of the commands since the last commit; NULL: there are none. */
    unsigned finds_count;
    uint64_t sealed_count;
    uint64_t group, index;
    const struct zone *zone;
    int64_t at_ms;
    char window[WINDOW_NAME_SIZE_MAX + 1];
    bool is_manual;
    struct arena arena; /* Of settings. */
    struct settings settings;
};

/* --- A log of one replica, applied as it is written ----------------------------------------- */

/* Before anything is read. */
static enum sg_err commit(struct trial *t)
{
    struct kv_txn *txn = t->txn;
    t->txn = NULL;
    enum sg_err err = txn == NULL ? SG_OK : kv_commit(t->kv, txn);
    return err == SG_OK ? t->pause(t->impl, t->sealed_count) : err;
}

static enum sg_err apply_encoded(struct trial *t, struct span command, char *why, size_t why_size)
{
    struct bytes result = BYTES_NONE;
    struct arena a = ARENA_INIT;
    struct command_result decoded = {.err = SG_OK};
    struct digester digester;
    struct rows rows;
    enum sg_err err = t->txn != NULL ? SG_OK : kv_begin(t->kv, true, &t->txn);
    if (err == SG_OK) {
        digester_init(&digester);
        rows_init(&rows, t->kv, t->txn, t->group);
        rows.digester = &digester;
        err = state_apply(&rows, ++t->index, TERM, command, &result);
        rows_release(&rows);
    }
    if (err == SG_OK && t->index % TRIAL_COMMIT_COMMANDS == 0) {
        err = commit(t);
    }
    if (err == SG_OK) {
        err = command_result_decode(span_bytes(&result), &a, &decoded);
    }
    if (err == SG_OK && decoded.err == SG_OK && decoded.results_count == 1 &&
        decoded.results[0].outcome == OUTCOME_REJECTED) {
        decoded.err = SG_INVALID;
        decoded.reason = decoded.results[0].reason;
    }
    if (err == SG_OK && decoded.results_count == 1 && decoded.results[0].outcome == OUTCOME_FOLDED) {
        err = SG_EXISTS;
    }
    if (decoded.err != SG_OK) {
        err = decoded.err;
        (void)span_cstr(decoded.reason, why, why_size);
    } else if (err != SG_OK) {
        (void)snprintf(why, why_size, "%s", sg_err_text(err));
    }
    arena_release(&a);
    bytes_release(&result);
    return err;
}

static enum sg_err apply(struct trial *t, struct command *c, char *why, size_t why_size)
{
    struct bytes encoded = BYTES_NONE;
    c->level = c->kind == COMMAND_LEVEL ? LEVEL_MIN : LEVEL_MAX;
    c->time_ms = t->at_ms;
    c->node = span_str(NODE);
    command_encode(c, &encoded);
    enum sg_err err = apply_encoded(t, span_bytes(&encoded), why, why_size);
    bytes_release(&encoded);
    return err;
}

/* --- Life -------------------------------------------------------------------------------------- */

/* As if files had been made earlier: they have used modifiers of that day, and trace numbers. */
static enum sg_err use_numbers(struct trial *t, const struct trial_options *o)
{
    struct counters_row counters;
    struct kv_txn *txn;
    struct rows rows;
    struct digester digester;
    enum sg_err err = kv_begin(t->kv, true, &txn);
    if (err != SG_OK) {
        return err;
    }
    digester_init(&digester);
    rows_init(&rows, t->kv, txn, t->group);
    rows.digester = &digester;
    err = store_put_modifiers(&rows, zone_local(t->zone, t->at_ms).day, (UINT64_C(1) << o->files_today) - 1);
    err = err == SG_OK ? store_get_counters(&rows, &counters) : err;
    if (err == SG_OK && o->first_trace != 0) {
        counters.next_trace = o->first_trace;
        err = store_put_counters(&rows, &counters);
    }
    rows_release(&rows);
    if (err != SG_OK) {
        kv_abort(t->kv, txn);
        return err;
    }
    return kv_commit(t->kv, txn);
}

/* Nobody lets a payment go here, and nobody knows receivers or what came before: it has no holds, no screening, no rules and no
 * limits of exposure. SG_INVALID: apply says what is wrong with them. */
static enum sg_err take_settings(struct trial *t, struct span wanted, struct bytes *out)
{
    enum sg_err err = settings_decode(arena_dup(&t->arena, wanted), &t->arena, &t->settings);
    if (err != SG_OK) {
        bytes_append_span(out, wanted);
        return err;
    }
    t->settings.shard.hold_count = 0;
    t->settings.shard.hold_when_count = 0;
    t->settings.shard.refuse_after_count = 0;
    t->settings.shard.exposure_count = 0;
    t->settings.shard.screening = (struct screening_settings){.way.url = SPAN_NONE};
    settings_encode(&t->settings, out);
    t->settings.level = LEVEL_MAX;
    return SG_OK;
}

static enum sg_err choose_window(struct trial *t, const char *name, char *why, size_t why_size)
{
    const struct shard_settings *s = &t->settings.shard;
    struct day day = zone_local(t->zone, t->at_ms).day;
    for (size_t i = 0; i < s->windows_count; i++) {
        bool closes =
            window_is_day(&t->settings, day) && window_close_ms(&t->settings, t->zone, day, i) == t->at_ms;
        if (name != NULL ? span_is(s->windows[i].name, name) : closes) {
            (void)span_cstr(s->windows[i].name, t->window, sizeof t->window);
            return SG_OK;
        }
    }
    if (name != NULL) {
        (void)snprintf(why, why_size, "this routing number has no window %s", name);
        return SG_INVALID;
    }
    t->is_manual = true;
    (void)snprintf(t->window, sizeof t->window, "M1");
    return SG_OK;
}

enum sg_err trial_new(const struct trial_options *o, struct trial **out, char *why, size_t why_size)
{
    struct trial *t = mem_zalloc(1, sizeof *t);
    struct command level = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_MAX}};
    struct bytes encoded = BYTES_NONE;
    CHECK(o->files_today <= FILE_MODIFIERS);
    t->kv = o->kv;
    t->pause = o->pause;
    t->impl = o->impl;
    t->group = o->routing_number.n;
    t->zone = o->zone;
    t->at_ms = o->at_ms;
    t->arena = ARENA_INIT;
    enum sg_err taken = take_settings(t, o->settings, &encoded);
    struct command settings = {.kind = COMMAND_SETTINGS, .settings = {.encoded = span_bytes(&encoded)}};
    enum sg_err err = apply(t, &level, why, why_size);
    err = err == SG_OK ? apply(t, &settings, why, why_size) : err;
    err = err == SG_OK ? taken : err;
    bytes_release(&encoded);
    err = err == SG_OK ? choose_window(t, o->window, why, why_size) : err;
    err = err == SG_OK ? commit(t) : err;
    err = err == SG_OK ? use_numbers(t, o) : err;
    if (err != SG_OK) {
        trial_free(t);
        return err;
    }
    *out = t;
    return SG_OK;
}

void trial_free(struct trial *t)
{
    if (t->txn != NULL) {
        kv_abort(t->kv, t->txn);
    }
    arena_release(&t->arena);
    mem_free(t);
}

/* --- Transfers and files --------------------------------------------------------------------------- */

enum sg_err trial_submit(struct trial *t, const struct transfer *transfer, char *why, size_t why_size)
{
    struct transfer copy = *transfer;
    copy.hold = false;
    struct command c = {.kind = COMMAND_SUBMIT, .submit = {.transfers = &copy, .transfers_count = 1}};
    uint8_t print[RECEIVER_SIZE];
    struct rejection rejection;
    if (transfer_original(transfer).n > 0) {
        (void)snprintf(why, why_size, "%s: the original payment can be looked up only in a running cluster",
                       transfer_original_key(transfer));
        return SG_INVALID;
    }
    if (!transfer_admit(&t->settings, transfer, zone_local(t->zone, t->at_ms).day, &rejection)) {
        return rejection_why(&rejection, why, why_size);
    }
    if (shard_knows_receivers(&t->settings.shard)) { /* For prenote_wait. */
        receiver_print(transfer, NULL, 0, print);
        c.submit.receivers = span_of(print, sizeof print);
    }
    return apply(t, &c, why, why_size);
}

struct last_file {
    uint64_t number;
    void (*found)(void *impl, const struct trial_file *file);
    void *impl;
};

/* The files behind the last one that was shown. */
static enum sg_err show_files(struct trial *t, struct last_file *last, char *why, size_t why_size)
{
    struct duty_read r;
    struct arena a = ARENA_INIT;
    struct file_row row;
    enum sg_err err = duty_read_begin(&r, t->kv, t->group);
    if (err != SG_OK) {
        return err;
    }
    while ((err = state_file(&r.rows, last->number + 1, &a, &row)) == SG_OK) {
        struct bytes bytes = BYTES_NONE;
        char name[FILE_NAME_SIZE_MAX + 1];
        err = state_file_rebuild(&r.rows, row.seal.file, &bytes, why, why_size);
        if (err == SG_OK) {
            struct trial_file file = {.name = span_cstr(row.seal.name, name, sizeof name),
                                      .stream = row.seal.stream,
                                      .entries_count = row.seal.totals.entries,
                                      .debit = row.seal.totals.debit,
                                      .credit = row.seal.totals.credit,
                                      .bytes = span_bytes(&bytes)};
            last->found(last->impl, &file);
            t->sealed_count += row.seal.totals.entries;
        }
        bytes_release(&bytes);
        if (err != SG_OK) {
            break;
        }
        last->number++;
        arena_reset(&a);
    }
    arena_release(&a);
    duty_read_end(&r);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err count_left(struct trial *t, uint64_t *count)
{
    struct duty_read r;
    struct counters_row counters;
    enum sg_err err = duty_read_begin(&r, t->kv, t->group);
    if (err != SG_OK) {
        return err;
    }
    err = state_counters(&r.rows, &counters);
    *count = err == SG_OK ? counters.pending_count : 0;
    duty_read_end(&r);
    return err;
}

/* A leader would set it aside and go on. Who tries a file beforehand wants to hear of it. */
static enum sg_err tell_misfits(const struct sealing_job *j, char *why, size_t why_size)
{
    struct arena a = ARENA_INIT;
    struct command c;
    char text[REASON_SIZE_MAX + 1];
    enum sg_err err = command_decode(span_bytes(&j->command), &a, &c);
    CHECK(err == SG_OK); /* Encoded just now. */
    (void)snprintf(why, why_size,
                   "%zu of the payments cannot be put into a file, starting with payment %llu: %s",
                   j->misfits_count, (unsigned long long)c.quarantine.misfits[0].seq,
                   span_cstr(c.quarantine.misfits[0].why, text, sizeof text));
    arena_release(&a);
    return SG_INVALID;
}

/* The command of a job, and those that follow it. */
static enum sg_err apply_job(struct trial *t, const struct sealing_job *j, char *why, size_t why_size)
{
    struct span next = span_bytes(&j->command);
    size_t at = 0;
    enum sg_err err;
    do {
        err = apply_encoded(t, next, why, why_size);
    } while (err == SG_OK && sealing_next(&j->further, &at, &next));
    return err == SG_OK ? commit(t) : err;
}

/* As the duty of a leader does it (duties/sealing.c), one step after the other. */
static enum sg_err seal_all(struct trial *t, struct last_file *last, char *why, size_t why_size)
{
    struct sealing_job job = {.walk = {.after = 0}};
    enum sg_err err = SG_OK;
    bool has_sealed = false; /* Since the walk began. */
    for (bool is_done = false; err == SG_OK && !is_done;) {
        job = (struct sealing_job){.group = t->group,
                                   .kv = t->kv,
                                   .level = LEVEL_MAX,
                                   .step_members = SEAL_STEP_MEMBERS,
                                   .now_ms = t->at_ms,
                                   .zone = t->zone,
                                   .node_name = NODE,
                                   .walk_window = job.window,
                                   .walk = job.walk};
        sealing_run(&job);
        switch (job.outcome) {
        case SEALING_FILE:
        case SEALING_STEP:
            err = apply_job(t, &job, why, why_size);
            has_sealed = true;
            break;
        case SEALING_WINDOW_DONE:
            err = apply_job(t, &job, why, why_size);
            if (err == SG_CONFLICT &&
                has_sealed) { /* A prenote in a file has made a payment due that the walk had passed. */
                job.walk = (struct member_walk){.after = 0};
                has_sealed = false;
                err = commit(t);
            }
            break;
        case SEALING_MORE:
            break;
        case SEALING_NOTHING:
            is_done = true;
            break;
        case SEALING_QUARANTINE:
            err = tell_misfits(&job, why, why_size);
            break;
        case SEALING_NO_MODIFIER:
            (void)snprintf(
                why, why_size,
                "all %d file ID modifiers of the day are used, so no further file can be built that day",
                FILE_MODIFIERS);
            err = SG_INVALID;
            break;
        case SEALING_BROKEN:
        case SEALING_ERROR:
            (void)snprintf(why, why_size, "%s", job.why);
            err = job.outcome == SEALING_BROKEN ? SG_INVALID : job.err;
            break;
        }
        bytes_release(&job.command);
        bytes_release(&job.further);
        bytes_release(&job.built);
        err = err == SG_OK ? show_files(t, last, why, why_size) : err;
    }
    return err;
}

enum sg_err trial_close(struct trial *t, void (*found)(void *impl, const struct trial_file *file), void *impl,
                        uint64_t *left_count, char *why, size_t why_size)
{
    struct last_file last = {.found = found, .impl = impl};
    struct command c = {.kind = COMMAND_CLOSE};
    c.close.window.day = zone_local(t->zone, t->at_ms).day;
    (void)snprintf(c.close.window.name, sizeof c.close.window.name, "%s", t->window);
    c.close.manual = t->is_manual;
    c.close.scheduled_ms = t->is_manual ? 0 : t->at_ms;
    c.close.processing_day = c.close.window.day;
    enum sg_err err = apply(t, &c, why, why_size);
    err = err == SG_OK ? commit(t) : err;
    err = err == SG_OK ? seal_all(t, &last, why, why_size) : err;
    return err == SG_OK ? count_left(t, left_count) : err;
}

enum sg_err trial_find(struct trial *t, struct span id, uint64_t *file, uint32_t *trace)
{
    struct duty_read r;
    struct arena a = ARENA_INIT;
    struct transfer_row row = {.file = 0};
    enum sg_err err = ++t->finds_count % TRIAL_COMMIT_COMMANDS == 0 ? commit(t) : SG_OK;
    err = err == SG_OK ? duty_read_begin(&r, t->kv, t->group) : err;
    if (err == SG_OK) {
        err = state_transfer_by_id(&r.rows, id, &a, &row);
        duty_read_end(&r);
    }
    *file = row.file;
    *trace = row.trace;
    arena_release(&a);
    return err;
}
