#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/state/rows/life.h"
#include "shard/upload/steps.h"

/* --- 0: what the log says ------------------------------------------------------- */

/* The troubles on the way to the end are over. */
static void choose_ended(struct upload *u, const struct file_row *f)
{
    if (u->ended_ms == 0) {
        u->tries = 0;
        u->last_error[0] = '\0';
        u->alerted = false;
    }
    u->is_proved = f->staged_attempt != 0;
    u->ended_ms = f->state == FILE_ABANDONED ? f->abandoned_ms : f->uploaded_ms;
    upload_move(u, f->verified ? UPLOAD_ENDED : UPLOAD_CLEAN);
}

static void choose(struct upload *u, const struct file_row *f, bool is_held)
{
    if (f->state != FILE_UPLOADED && f->state != FILE_ABANDONED) {
        u->ended_ms = 0; /* It may have ended before, and be sent again. */
        u->is_over = false;
    }
    u->cancel = f->cancel_wanted;
    u->is_resolving = f->resolve != FILE_RESOLVE_NONE;
    u->size_bytes = f->seal.size_bytes;
    u->sha256 = f->seal.sha256;
    (void)span_cstr(f->seal.name, u->name, sizeof u->name);
    if (f->state == FILE_UPLOADED || f->state == FILE_ABANDONED) {
        choose_ended(u, f);
    } else if (f->state == FILE_HOLD || file_waits(f) || is_held) {
        upload_move(u, UPLOAD_ENDED);
    } else if (u->attempt != 0 && u->is_pushed && !u->cancel) {
        upload_move(u, u->promise == BANK_CLASS_DIRECT ? UPLOAD_LOOK_PUSHED : UPLOAD_SYNC); /* Only looks. */
    } else if (u->attempt != 0 && u->cancel) {
        upload_move(u, UPLOAD_RENAME);
    } else if (u->attempt != 0) {
        upload_compare_first(u); /* The same T, whoever staged it. */
    } else {
        upload_move(u, UPLOAD_PROBE);
    }
}

/* The live token, or of a file that has ended the last one there was; version: the
 * settings that it was claimed under, 0 when there is none. */
static enum sg_err read_token(struct upload *u, struct rows *rows, const struct file_row *f, struct arena *a,
                              uint64_t *version)
{
    struct attempt_row *attempts;
    size_t count = 0;
    bool has_ended = f->state == FILE_UPLOADED || f->state == FILE_ABANDONED;
    u->attempt = f->staged_attempt;
    u->promise = BANK_CLASS_UNKNOWN;
    u->is_pushed = false;
    *version = 0;
    if (u->attempt == 0 && !has_ended) {
        return SG_OK;
    }
    enum sg_err err = state_attempts_all(rows, u->file, a, &attempts, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (has_ended && attempts[i].staged && attempts[i].attempt > u->attempt) {
            u->attempt = attempts[i].attempt;
        }
        if (attempts[i].attempt == u->attempt) {
            *version = attempts[i].settings_version;
            u->promise = attempts[i].promise;
            u->is_pushed = attempts[i].pushed;
            if (attempts[i].resends_count > u->resends_count) {
                u->resends_count = attempts[i].resends_count;
            }
        }
    }
    return err;
}

/* When it should be at the bank: of all files of the node those go first whose time is nearest. */
static enum sg_err read_time(struct upload *u, struct rows *rows, const struct file_row *f)
{
    struct window_row w;
    enum sg_err err = state_window(rows, &f->seal.window, &w);
    if (err == SG_OK) {
        u->upload_by_ms = w.upload_by_ms != 0 ? w.upload_by_ms : w.closed_ms;
    }
    return err;
}

static enum sg_err start_read(struct upload *u, struct duty_read *r)
{
    struct arena a = ARENA_INIT;
    struct file_row f = {.seal_index = 0};
    struct promise_row promise = {.promise = BANK_CLASS_UNKNOWN};
    uint64_t version = 0;
    bool is_held = false;
    enum sg_err err = u->file == 0 ? state_promise(&r->rows, span_str(u->way->stream), &a, &promise)
                                   : state_file(&r->rows, u->file, &a, &f);
    if (err == SG_OK && u->file != 0) {
        err = read_token(u, &r->rows, &f, &a, &version);
    }
    if (err == SG_OK && u->file != 0) {
        err = state_file_is_held(&r->rows, &f, &is_held);
    }
    if (err == SG_OK && u->file != 0) {
        err = read_time(u, &r->rows, &f);
    }
    u->attempt_settings = version;
    bool is_wanted = u->file != 0 || upload_way_is_wanted(u->way); /* Else no settings need have it. */
    if (err == SG_OK && is_wanted) {
        err = upload_take_settings(u, r, version);
    }
    if (err == SG_OK && u->file != 0) {
        choose(u, &f, is_held);
        err = upload_take_form(u, &r->rows, &f);
    } else if (err == SG_OK) {
        u->way->logged = promise.promise == BANK_CLASS_UNKNOWN ? BANK_CLASS_FULL : promise.promise;
        upload_move(u, is_wanted ? UPLOAD_PROBE : UPLOAD_ENDED);
    }
    arena_release(&a);
    return err;
}

static void start_enter(struct upload *u)
{
    struct duty_env *e = u->uploads->env;
    u->decided = e->applied(e->impl); /* At least what the rows below show. */
    struct duty_read r;
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (err == SG_OK) {
        err = start_read(u, &r);
        duty_read_end(&r);
    }
    if (err != SG_OK) {
        duty_judge(e, err, kv_damage());
        upload_retry(u, UPLOAD_START, sg_err_text(err));
    }
}

/* --- Can the endpoint keep the promise? -------------------------------------------- */

static void probe_enter(struct upload *u)
{
    if (u->file != 0) {
        upload_compare_first(u); /* Picked only once the endpoint is probed. */
        return;
    }
    struct duty_env *e = u->uploads->env;
    char suffix[NAME_SIZE_MAX + 32];
    unsigned number = 0; /* Several ways may lead to one endpoint, and are tried at once. */
    for (const struct upload_way *w = u->uploads->ways; w != u->way; w = w->next) {
        number++;
    }
    (void)snprintf(suffix, sizeof suffix, number == 0 ? "-%s.probe" : "-%s-%u.probe", e->node_name, number);
    struct bank_request *r = upload_request(u, BANK_PROBE, NULL);
    r->place = BANK_STAGING;
    upload_name(u, e->term, suffix, r->name);
    upload_send(u, r, NULL);
}

/* What may have to go out before the next probe: files that wait, and a line for each transfer that
 * is in none yet. */
static uint64_t pending_bytes(const struct uploads *us)
{
    struct duty_env *e = us->env;
    struct duty_read r;
    struct counters_row counters;
    uint64_t bytes = uploads_totals(us).size_bytes;
    if (duty_read_begin(&r, e->kv, e->routing_number.n) == SG_OK) {
        if (state_counters(&r.rows, &counters) == SG_OK) {
            bytes += counters.pending_count * (ACH_RECORD_SIZE + 1);
        }
        duty_read_end(&r);
    }
    return bytes;
}

/* Who was told that it can't be used is told that it can; and nobody waits for the disk to
 * be full. */
static void tell_of_probe(struct upload *u, const struct bank_request *r)
{
    struct duty_env *e = u->uploads->env;
    if (u->is_reported_down) {
        u->is_reported_down = false;
        duty_alert(e, 0, "the endpoint passed its probe, and is usable again");
    }
    uint64_t wanted = pending_bytes(u->uploads);
    if (r->free_bytes != 0 && r->free_bytes < BANK_FREE_SPACE_MIN_BYTES + wanted) {
        char text[BANK_TEXT_SIZE];
        (void)snprintf(text, sizeof text,
                       "the bank's file system has %" PRIu64 " KiB free, and this shard has %" PRIu64
                       " KiB to upload. Have space freed there before the cutoff",
                       r->free_bytes >> 10, wanted >> 10);
        duty_alert(e, 0, text);
    }
    upload_tell_key(u->way, &r->key);
}

static void probe_judge(struct upload *u, const char *why, bool is_usable)
{
    if (!is_usable) {
        u->is_reported_down = true;
        upload_retry(u, UPLOAD_PROBE, why);
        return;
    }
    u->way->is_probed = true;
    upload_move(u, UPLOAD_ENDED);
}

/* What it promises is in the log before any claim relies on it. */
static void probe_log(struct upload *u, const struct bank_request *r)
{
    struct command c = {.kind = COMMAND_PROMISE};
    (void)snprintf(u->last_error, sizeof u->last_error, "%s", r->text);
    c.file.promise = r->found;
    c.file.stream = span_str(u->way->stream);
    c.file.reason = span_str(u->last_error);
    upload_commit(u, &c);
}

static void probe_answered(struct upload *u, const struct bank_request *r)
{
    struct upload_way *w = u->way;
    uint32_t level = u->uploads->env->level;
    const struct duty_settings *today = upload_way_today(w);
    bool is_known = r->found == BANK_CLASS_FULL || level >= LEVEL_CLASSES;
    if (!upload_way_is_wanted(w) || (today != NULL && u->settings != today)) {
        upload_move(u, UPLOAD_START); /* It says nothing about other directories, or another way to rename. */
        return;
    }
    if (r->answer == BANK_OK && is_known) {
        tell_of_probe(u, r);
    }
    if (r->found != BANK_CLASS_UNKNOWN) {
        w->found = r->found;
    }
    if (r->found != BANK_CLASS_UNKNOWN && r->found != w->logged && level >= LEVEL_CLASSES) {
        probe_log(u, r);
        return;
    }
    u->alerted = u->is_reported_down; /* An alert about something else must not hide this failure. */
    probe_judge(u, r->text[0] != '\0' ? r->text : bank_answer_name(r->answer),
                r->answer == BANK_OK && is_known);
}

static void probe_applied(struct upload *u, const struct command_result *result)
{
    struct upload_way *w = u->way;
    char why[BANK_TEXT_SIZE];
    (void)result;
    (void)snprintf(why, sizeof why, "%s", u->last_error);
    w->logged = w->found;
    u->alerted = w->found == BANK_CLASS_NONE; /* By the entry itself. */
    probe_judge(u, why, w->found != BANK_CLASS_NONE);
}

/* --- 1: a claim, for bytes that are at hand ------------------------------------------ */

static void rebuild_enter(struct upload *u)
{
    upload_rebuild(u);
}

static void rebuild_rebuilt(struct upload *u, enum sg_err err, const char *why)
{
    if (err == SG_OK) {
        CHECK(u->data.n == u->size_bytes);
        upload_move(u, u->may_push ? UPLOAD_WRITE : u->must_encrypt ? UPLOAD_ENCRYPT : UPLOAD_CLAIM);
        return;
    }
    if (err == SG_CONFLICT) {
        u->tries = UPLOAD_ALERT_TRIES; /* The bytes differ from the seal: never uploaded, a person looks. */
    }
    duty_judge(u->uploads->env, err, why);
    upload_retry(u, UPLOAD_START, why[0] != '\0' ? why : sg_err_text(err));
}

/* What the endpoint promises now is what the attempt relies on for its life. */
static void claim_enter(struct upload *u)
{
    struct command c = {.kind = COMMAND_CLAIM};
    u->promise = u->way->found;
    c.file.promise = u->promise == BANK_CLASS_FULL ? BANK_CLASS_UNKNOWN : u->promise;
    upload_commit(u, &c);
}

/* The attempt's names belong where its row says: the settings in force when it was
 * applied. Were others applied while it was under way, a new one is claimed under
 * those; of this one nothing is at the bank. */
static enum sg_err claimed_under(struct upload *u, uint64_t *version)
{
    struct duty_env *e = u->uploads->env;
    struct duty_read r;
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (err != SG_OK) {
        return err;
    }
    struct attempt_row row;
    err = state_attempt(&r.rows, u->file, u->attempt, &row);
    *version = err == SG_OK ? row.settings_version : 0;
    duty_read_end(&r);
    return err == SG_NOTFOUND ? SG_CORRUPT : err;
}

static void claim_applied(struct upload *u, const struct command_result *result)
{
    uint64_t version;
    u->attempt = result->index;
    u->resends_count = 0;
    u->is_dead_there = false; /* What was seen of an earlier attempt's names says nothing of these. */
    u->were_both_there = false;
    FAULT_POINT("upload.claimed");
    enum sg_err err = claimed_under(u, &version);
    if (err != SG_OK) {
        duty_judge(u->uploads->env, err, kv_damage());
        upload_retry(u, UPLOAD_START, sg_err_text(err));
    } else if (version != 0 && version != u->settings->s.version) {
        /* Not at once: as long as the leader can't read the new ones, it comes here again. */
        upload_retry(u, UPLOAD_START,
                     "the settings changed while the upload was starting, so it starts again");
    } else {
        upload_place(u, version);
        upload_move(u, u->promise == BANK_CLASS_DIRECT ? UPLOAD_LOOK_FINAL : UPLOAD_WITNESS);
    }
}

/* --- 2, 3: the witness, then the staged copy ------------------------------------------ */

/* Whatever is not plainly done is in doubt: the next try has a name of its own. */
static void doubt(struct upload *u, const struct bank_request *r)
{
    uploads_need_probe(u->way);
    upload_unclear(u, UPLOAD_START, r);
}

static void witness_enter(struct upload *u)
{
    struct duty_env *e = u->uploads->env;
    char aba[ABA_TEXT_SIZE];
    struct bytes text = BYTES_NONE;
    bytes_printf(&text, "shardgate %s %s file %llu attempt %llu\n%s\n", e->cluster,
                 aba_text(e->routing_number, aba), (unsigned long long)u->file,
                 (unsigned long long)u->attempt, u->name);
    struct sha256 sha256 = sha256_of(span_bytes(&text));
    upload_create(u, ".wit", &text, &sha256);
}

static void witness_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer != BANK_OK) {
        doubt(u, r);
        return;
    }
    FAULT_POINT("upload.witness");
    upload_move(u, UPLOAD_PUT);
}

static void put_enter(struct upload *u)
{
    if (FAULT_BUG("drained-buffer") && u->tries > 0) {
        bytes_clear(&u->data);
    }
    upload_create(u, ".part", &u->data, &u->sha256);
}

static void put_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer != BANK_OK) {
        doubt(u, r);
        return;
    }
    FAULT_POINT("upload.put");
    upload_move(u, UPLOAD_RECORD);
}

/* --- 4: STAGED, applied here -------------------------------------------------------------- */

static void record_enter(struct upload *u)
{
    if (FAULT_BUG("upload-without-staged")) {
        upload_move(u, UPLOAD_LOOK_FINAL);
        return;
    }
    struct command c = {.kind = COMMAND_STAGED};
    c.file.attempt = u->attempt;
    c.file.size_bytes = u->size_bytes;
    c.file.sha256 = u->sha256;
    upload_commit(u, &c);
}

static void record_applied(struct upload *u, const struct command_result *result)
{
    (void)result;
    FAULT_POINT("upload.staged");
    u->tries = 0;
    u->last_error[0] = '\0';
    upload_move(u, UPLOAD_LOOK_FINAL);
}

const struct upload_step_ops upload_start_ops = {.enter = start_enter};
const struct upload_step_ops upload_probe_ops = {
    .enter = probe_enter, .answered = probe_answered, .applied = probe_applied};
const struct upload_step_ops upload_rebuild_ops = {.enter = rebuild_enter, .rebuilt = rebuild_rebuilt};
const struct upload_step_ops upload_claim_ops = {.enter = claim_enter, .applied = claim_applied};
const struct upload_step_ops upload_witness_ops = {.enter = witness_enter, .answered = witness_answered};
const struct upload_step_ops upload_put_ops = {.enter = put_enter, .answered = put_answered};
const struct upload_step_ops upload_record_ops = {.enter = record_enter, .applied = record_applied};
