#include "supervisor/banks/common/probe.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "supervisor/banks/common/strays.h"
#include "supervisor/banks/common/tcp_connect.h"

/* --- The test upload -------------------------------------------------------------------- */

struct test_file {
    enum bank_class promise;
    char name[BANK_NAME_SIZE];
    char renamed[BANK_NAME_SIZE];
    enum bank_answer answer; /* To the last step. */
};

static void step_init(struct bank_request *step, const struct probe *p, const struct test_file *f,
                      enum bank_op op, enum bank_place place, const char *name)
{
    static const uint8_t zeros[BANK_PROBE_BYTES];
    *step = (struct bank_request){.op = op,
                                  .endpoint = p->request->endpoint,
                                  .place = place,
                                  .to_place = BANK_STAGING,
                                  .promise = f->promise,
                                  .answer = BANK_DOUBT};
    (void)snprintf(step->name, sizeof step->name, "%s", name);
    memcpy(step->to_name, f->renamed, sizeof step->to_name);
    if (op == BANK_CREATE) {
        step->data = span_of(zeros, sizeof zeros);
        step->sha256 = sha256_of(step->data);
    }
}

static const char *contradiction(enum bank_op op, enum bank_answer answer)
{
    if (answer == BANK_EXISTS) {
        return "the name of the probe's test file is already taken in staging_dir";
    }
    return op == BANK_STAT && answer == BANK_OK
               ? "the server reports a file that was renamed or never created, or reports a wrong size"
               : "the probe's test file disappeared from staging_dir, so the bank may have taken it";
}

static bool expect(struct probe *p, struct test_file *f, enum bank_op op, enum bank_place place,
                   const char *name, enum bank_answer wanted)
{
    struct bank_request *r = p->request;
    struct bank_request step;
    step_init(&step, p, f, op, place, name);
    enum probe_refusal refusal = p->execute(p, &step);
    bool has_size = op == BANK_STAT && step.answer == BANK_OK;
    f->answer = step.answer;
    if (step.answer == wanted && (!has_size || step.size_bytes == BANK_PROBE_BYTES)) {
        return true;
    }
    p->failed_op = op;
    r->answer = BANK_FAILED;
    if (step.answer == BANK_FAILED || step.answer == BANK_DOUBT) {
        p->refusal = refusal;
        memcpy(r->text, step.text, sizeof r->text);
    } else {
        p->refusal = PROBE_DENIED;
        p->is_file_taken = step.answer == BANK_ABSENT;
        r->found = step.answer == BANK_EXISTS ? r->found : BANK_CLASS_NONE;
        (void)snprintf(r->text, sizeof r->text, "%s. Tell the bank", contradiction(op, step.answer));
    }
    return false;
}

static enum bank_answer remove_test_file(void *impl, const char *name)
{
    struct probe *p = impl;
    const struct test_file f = {.promise = BANK_CLASS_HOLD};
    struct bank_request step;
    step_init(&step, p, &f, BANK_REMOVE, BANK_STAGING, name);
    (void)p->execute(p, &step);
    return step.answer;
}

/* A file that cannot be removed does not stop an upload, so it does not fail the probe either. */
void probe_discard(struct probe *p, const char *name, bool was_created)
{
    strays_discard(p->request, (struct strays_remover){remove_test_file, p}, name, was_created);
}

/* A probe that has begun to write may finish its search for settings. */
bool probe_may_write(struct probe *p)
{
    if (!p->has_written) {
        strays_sweep(p->request, (struct strays_remover){remove_test_file, p});
        p->has_written = strays_allow_writing(p->request);
    }
    return p->has_written;
}

static bool upload_once(struct probe *p, struct test_file *f)
{
    strays_renamed(f->name, f->renamed);
    bool has_passed = expect(p, f, BANK_CREATE, BANK_STAGING, f->name, BANK_OK);
    const bool was_created = p->is_stored;
    has_passed = has_passed && expect(p, f, BANK_STAT, BANK_STAGING, f->name, BANK_OK) &&
                 expect(p, f, BANK_RENAME, BANK_STAGING, f->name, BANK_OK) &&
                 expect(p, f, BANK_SYNC, BANK_STAGING, f->name, BANK_OK) &&
                 expect(p, f, BANK_STAT, BANK_STAGING, f->name, BANK_ABSENT) &&
                 expect(p, f, BANK_STAT, BANK_STAGING, f->renamed, BANK_OK);
    probe_discard(p, f->name, was_created);
    return has_passed;
}

bool probe_upload(struct probe *p, enum bank_class promise)
{
    struct test_file f = {.promise = promise};
    memcpy(f.name, p->request->name, sizeof f.name);
    if (p->request->strays == NULL || p->request->strays->count == 0) {
        bool has_passed = upload_once(p, &f);
        if (has_passed || f.answer != BANK_EXISTS) {
            return has_passed;
        }
    }
    /* An earlier probe left its file. Use a new name, because that file may stay, or another probe may be removing it. */
    (void)snprintf(f.name, sizeof f.name, "%" PRIu64 "-%.*s", tcp_now_ms(), BANK_NAME_SIZE - 32,
                   p->request->name);
    p->refusal = PROBE_NOT_REFUSED;
    p->failed_op = BANK_PROBE;
    return upload_once(p, &f);
}

bool probe_check_drop(struct probe *p)
{
    struct test_file f = {.promise = BANK_CLASS_HOLD};
    return expect(p, &f, BANK_STAT, BANK_DROP, p->request->name, BANK_ABSENT);
}

void probe_found_direct(struct probe *p)
{
    bank_found(p->request, BANK_CLASS_DIRECT,
               "files are written directly to drop_dir, because the endpoint's rename setting turns renames "
               "off. Write permission is untested");
}

/* --- Settings that would work ------------------------------------------------------------- */

enum change { NO_MODE, CONFIRM_BY_SIZE, NO_REQUIRED_FSYNC, NO_FSYNC, PLAIN_RENAME, CHANGES };

static const char *const change_texts[CHANGES] = {
    [NO_MODE] = "remove mode",
    [CONFIRM_BY_SIZE] = "set confirm: size",
    [NO_REQUIRED_FSYNC] = "set fsync: auto",
    [NO_FSYNC] = "set fsync: off",
    [PLAIN_RENAME] = "set rename: v3",
};

static void changes_possible(const struct endpoint_settings *e, bool out[static CHANGES])
{
    bool is_sftp = e->kind == ENDPOINT_SFTP;
    out[NO_MODE] = e->mode != 0;
    out[CONFIRM_BY_SIZE] = e->confirm == CONFIRM_HASH || e->confirm == CONFIRM_READBACK;
    out[NO_REQUIRED_FSYNC] = e->fsync == FLUSH_REQUIRE;
    out[NO_FSYNC] = is_sftp && e->fsync == FLUSH_AUTO;
    out[PLAIN_RENAME] = e->rename == RENAME_POSIX || (is_sftp && e->rename == RENAME_AUTO);
}

static bool passes(struct probe *p, const struct endpoint_settings *e)
{
    struct bank_request *real = p->request;
    struct bank_request trial = {.op = BANK_PROBE,
                                 .endpoint = e,
                                 .place = BANK_STAGING,
                                 .answer = BANK_DOUBT,
                                 .is_manual = real->is_manual,
                                 .strays = real->strays};
    memcpy(trial.name, real->name, sizeof trial.name);
    p->request = &trial;
    p->attempt(p);
    p->request = real;
    return trial.answer == BANK_OK;
}

static bool passes_with(struct probe *p, const bool changes[static CHANGES])
{
    struct endpoint_settings e = *p->request->endpoint;
    e.mode = changes[NO_MODE] ? 0 : e.mode;
    e.confirm = changes[CONFIRM_BY_SIZE] ? CONFIRM_SIZE : e.confirm;
    e.fsync = changes[NO_REQUIRED_FSYNC] ? FLUSH_AUTO : changes[NO_FSYNC] ? FLUSH_OFF : e.fsync;
    e.rename = changes[PLAIN_RENAME] ? RENAME_V3 : e.rename;
    return passes(p, &e);
}

/* End the request's text with the remedy. If both do not fit, drop the last clauses of the cause. */
static void advise(struct bank_request *r, const char *remedy)
{
    const size_t room = sizeof r->text - strlen(remedy) - sizeof ". ";
    size_t n = strlen(r->text);
    if (n > room) {
        n = room;
        while (n > 0 && memcmp(r->text + n, ". ", 2) != 0 && memcmp(r->text + n, ", ", 2) != 0) {
            n--;
        }
        n = n > 0 ? n : room;
    }
    (void)snprintf(r->text + n, sizeof r->text - n, ". %s", remedy);
}

/* Make every change, and then undo those that are not needed. Return false if the changes do not help. */
static bool advise_staged(struct probe *p)
{
    bool changes[CHANGES];
    char remedy[BANK_TEXT_SIZE / 2] = "";
    size_t n = 0;
    changes_possible(p->request->endpoint, changes);
    if (memchr(changes, true, sizeof changes) == NULL || !passes_with(p, changes)) {
        return false;
    }
    for (size_t i = 0; i < CHANGES; i++) {
        if (changes[i]) {
            changes[i] = false;
            changes[i] = !passes_with(p, changes);
        }
        if (changes[i]) {
            n += (size_t)snprintf(remedy + n, sizeof remedy - n, "%s %s",
                                  n == 0 ? "The probe passes if you" : " and", change_texts[i]);
            CHECK(n < sizeof remedy);
        }
    }
    if (n > 0) { /* Otherwise the failure was temporary. */
        advise(p->request, remedy);
    }
    return true;
}

static void advise_direct(struct probe *p, bool is_staging_missing)
{
    struct endpoint_settings e = *p->request->endpoint;
    char remedy[BANK_TEXT_SIZE / 2];
    bool is_read_back = e.confirm == CONFIRM_HASH || e.confirm == CONFIRM_READBACK;
    e.rename = RENAME_NONE;
    e.write_only = false;
    if (!passes(p, &e)) {
        e.write_only = true;
        if (!passes(p, &e)) {
            return;
        }
    }
    bool may_share = is_staging_missing && !e.write_only;
    (void)snprintf(remedy, sizeof remedy, "%s set %srename: none%s",
                   may_share ? "Or stage in drop_dir with a temp_suffix that the bank ignores, or"
                             : "To upload without staging,",
                   is_read_back ? "confirm: size and " : "", e.write_only ? " and write_only: true" : "");
    advise(p->request, remedy);
}

static void advise_settings(struct probe *p)
{
    struct bank_request *r = p->request;
    if (r->found == BANK_CLASS_NONE && p->refusal == PROBE_NOT_REFUSED &&
        r->endpoint->rename == RENAME_POSIX) {
        (void)advise_staged(p);
        return;
    }
    if (p->refusal == PROBE_NOT_REFUSED) {
        return;
    }
    /* A direct upload would hit a full disk too, and its probe could not show that. */
    bool may_be_full = p->failed_op == BANK_CREATE && p->refusal == PROBE_ERROR;
    bool is_staging_missing = p->is_staging_missing;
    bool may_stage = r->endpoint->rename != RENAME_NONE && !p->is_file_taken;
    if (!(may_stage && advise_staged(p)) && !may_be_full) {
        advise_direct(p, is_staging_missing);
    }
}

/* Reading a delivered file could take it out of a read-once mailbox. */
static void warn_of_no_read_back(struct bank_request *r)
{
    size_t n = strlen(r->text);
    if (r->endpoint->confirm == CONFIRM_HASH || r->endpoint->confirm == CONFIRM_READBACK) {
        (void)snprintf(r->text + n, sizeof r->text - n,
                       "; files are not read back, despite the setting confirm");
    }
}

void probe_run(struct probe *p)
{
    struct bank_request *r = p->request;
    p->failed_op = BANK_PROBE;
    p->attempt(p);
    const bool is_paused = !p->has_written && r->endpoint->rename != RENAME_NONE && strays_are_at_limit(r);
    if (is_paused) {
        return;
    }
    if (r->answer != BANK_OK) {
        advise_settings(p);
    } else if (r->found == BANK_CLASS_DIRECT) {
        warn_of_no_read_back(r);
    }
    if (p->has_written) {
        strays_note_result(r);
    }
}
