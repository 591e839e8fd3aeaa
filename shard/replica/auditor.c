#include "shard/replica/auditor.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/base/limits.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "shard/state/state.h"
#include "storage/kept.h"

#define EVENTS_A_LOOK 256

enum step { STEP_CREATE, STEP_RENAME, STEP_REMOVE, STEP_REMOVE_OLD };

struct auditor {
    struct auditor_options o;
    struct endpoint_settings endpoint; /* The directory, as the bank seam takes it. */
    char sent[PATH_SIZE_MAX + 1];
    char writing[PATH_SIZE_MAX + 1];
    struct task look;
    bool stopped;
    bool at_work;    /* A read, a request or a write is under way. */
    bool is_woken;   /* And somebody asked to look again. */
    uint64_t cursor; /* Of the events; 0: the store knows. */
    unsigned tries;
    char trouble[BANK_TEXT_SIZE];
    /* The copy at hand. */
    struct work read;
    struct writer_job job;
    struct bank_request request;
    enum sg_err err;
    bool is_found, is_more;
    uint64_t next_cursor;
    char name[BANK_NAME_SIZE - 8];
    struct bytes data[2];    /* The file, and its record. */
    uint64_t counted_bytes;  /* Of it, among the node's. */
    struct sha256 sha256[2]; /* Of these. */
    unsigned part;           /* Which of them is on its way. */
    enum step step;
};

static void again_after(struct auditor *a, uint64_t ms)
{
    if (!a->stopped) {
        loop_after(a->o.loop, &a->look, ms);
    }
}

static void end(struct auditor *a)
{
    if (a->counted_bytes > 0) {
        (void)atomic_fetch_sub(a->o.copies_bytes, a->counted_bytes);
        a->counted_bytes = 0;
    }
    bytes_release(&a->data[0]);
    bytes_release(&a->data[1]);
    a->at_work = false;
}

/* Told once, and again after it went well. */
static void fail(struct auditor *a, const char *why)
{
    struct log_scope scope = {.group = (uint32_t)a->o.group, .has_group = true};
    uint64_t wait_ms = (uint64_t)AUDIT_RETRY_MIN_MS << (a->tries < 8 ? a->tries : 8);
    if (a->tries++ == 0) {
        LOG(AUDIT_FAILED, &scope, "file=%s why=%s", a->name, LOG_TEXT(why));
    }
    (void)snprintf(a->trouble, sizeof a->trouble, "%s", why);
    end(a);
    again_after(a, wait_ms < AUDIT_RETRY_MAX_MS ? wait_ms : AUDIT_RETRY_MAX_MS);
}

/* --- What to copy --------------------------------------------------------------------- */

static void put_time(struct bytes *out, const char *key, int64_t time_ms)
{
    char text[TIME_TEXT_SIZE];
    bytes_printf(out, "%s: %s\n", key, time_ms == 0 ? "-" : time_text(time_ms, text));
}

static void put_text(struct bytes *out, const char *key, struct span text)
{
    bytes_printf(out, "%s: ", key);
    bytes_append_span(out, text);
    bytes_append(out, "\n", 1);
}

/* A line a fact; texts of people last. */
static void put_record(const struct file_row *f, uint64_t group, uint64_t term, struct bytes *out)
{
    char aba[ABA_TEXT_SIZE];
    char sha256[2 * SHA256_SIZE + 1];
    const struct file_totals control = seal_control(&f->seal);
    const struct file_totals *t = &control;
    put_text(out, "name", f->seal.name);
    bytes_printf(out, "routing_number: %s\nfile: %" PRIu64 "\nsize_bytes: %" PRIu64 "\nsha256: %s\n",
                 aba_text((struct aba){(uint32_t)group}, aba), f->seal.file, f->seal.size_bytes,
                 hex_text(span_of(&f->seal.sha256, SHA256_SIZE), sha256));
    bytes_printf(
        out, "entries: %u\ndebit_cents: %" PRId64 "\ncredit_cents: %" PRId64 "\nentry_hash: %" PRIu64 "\n",
        t->entries, t->debit.n, t->credit.n, t->hash);
    put_text(out, "built_by", f->seal.built_by);
    put_time(out, "sealed_at", f->sealed_ms);
    put_text(out, "sent_by", f->claimed_by);
    bytes_printf(out, "attempt: %" PRIu64 "\nterm: %" PRIu64 "\nattempts: %u\n", f->staged_attempt, term,
                 f->attempts_count);
    put_time(out, "uploaded_at", f->uploaded_ms);
    bytes_printf(out, "evidence: %s\n", file_evidence(f));
    put_time(out, "confirmed_at", f->confirmed_ms);
    put_text(out, "confirmed_why", f->confirmed_why);
    put_text(out, "reason", f->reason);
}

/* What went to a bank that wants it encrypted is another file. Its bytes are for the bank's key. */
static enum sg_err put_encrypted(struct rows *rows, const struct file_row *f, struct bytes *out)
{
    struct encrypted_row row;
    char sha256[2 * SHA256_SIZE + 1];
    enum sg_err err = f->encrypted != 0 ? state_encrypted(rows, f->seal.file, &row) : SG_NOTFOUND;
    if (err != SG_OK) {
        return f->encrypted != 0 ? err : SG_OK;
    }
    bytes_printf(out, "encrypted_bytes: %" PRIu64 "\nencrypted_sha256: %s\n", row.size_bytes,
                 hex_text(span_of(&row.sha256, SHA256_SIZE), sha256));
    return SG_OK;
}

static enum sg_err load(struct auditor *a, struct rows *rows, struct span name, struct arena *arena)
{
    struct file_row f;
    struct attempt_row attempt = {.term = 0};
    char aba[ABA_TEXT_SIZE];
    char file[FILE_NAME_SIZE_MAX + 1];
    char why[BANK_TEXT_SIZE];
    enum sg_err err = state_file_by_name(rows, name, arena, &f);
    if (err == SG_OK && f.staged_attempt != 0) {
        err = state_attempt(rows, f.seal.file, f.staged_attempt, &attempt);
    }
    if (err != SG_OK) {
        return err;
    }
    (void)snprintf(a->name, sizeof a->name, "%s-%06" PRIu64 "-%s",
                   aba_text((struct aba){(uint32_t)a->o.group}, aba), f.seal.file,
                   span_cstr(f.seal.name, file, sizeof file));
    put_record(&f, a->o.group, attempt.term, &a->data[1]);
    err = put_encrypted(rows, &f, &a->data[1]);
    err = err == SG_OK ? state_file_bytes(rows, f.seal.file, &a->data[0], why, sizeof why) : err;
    a->sha256[0] = f.seal.sha256;
    a->sha256[1] = sha256_of(span_bytes(&a->data[1]));
    return err;
}

/* The first event behind the cursor that tells of a file which is at the bank. */
static enum sg_err find(struct auditor *a, struct rows *rows)
{
    struct arena arena = ARENA_INIT;
    struct event_row *events = NULL;
    size_t count = 0;
    enum sg_err err = state_events(rows, a->next_cursor, EVENTS_A_LOOK, &arena, &events, &count);
    a->is_more = count == EVENTS_A_LOOK;
    for (size_t i = 0; err == SG_OK && !a->is_found && i < count; i++) {
        a->is_found = span_is(events[i].kind, "file.uploaded") || span_is(events[i].kind, "file.resolved");
        err = a->is_found ? load(a, rows, events[i].subject, &arena) : SG_OK;
        if (err == SG_NOTFOUND) { /* Removed after its retention: this directory came too late. */
            a->is_found = false;
            err = SG_OK;
        }
        a->next_cursor = events[i].cursor;
    }
    arena_release(&arena);
    return err;
}

static void read_run(struct work *work)
{
    struct auditor *a = CONTAINER_OF(work, struct auditor, read);
    struct kv_txn *txn;
    struct rows rows;
    a->is_found = false;
    a->is_more = false;
    a->next_cursor = a->cursor;
    a->err = kv_begin(a->o.kv, false, &txn);
    if (a->err != SG_OK) {
        return;
    }
    rows_init(&rows, a->o.kv, txn, a->o.group);
    rows.level_built_min = a->o.level_built_min;
    rows.keys = a->o.keys;
    if (a->next_cursor == 0) {
        a->err = kept_copied(a->o.kv, txn, a->o.group, &a->next_cursor);
    }
    a->err = a->err == SG_OK ? find(a, &rows) : a->err;
    rows_release(&rows);
    kv_abort(a->o.kv, rows.txn);
}

/* --- Copying -------------------------------------------------------------------------------- */

static void send(struct auditor *a, enum step step);

static enum sg_err write_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct auditor *a = CONTAINER_OF(job, struct auditor, job);
    return kept_copied_put(kv, txn, a->o.group, a->next_cursor);
}

static void write_done(struct writer_job *job, enum sg_err err)
{
    struct auditor *a = CONTAINER_OF(job, struct auditor, job);
    CHECK(err == SG_OK); /* A store that fails ends the node. */
    a->cursor = a->next_cursor;
    a->tries = 0;
    a->trouble[0] = '\0';
    end(a);
    again_after(a, 0);
}

/* One part stands under its name: the record goes second, and says that the file is whole. */
static void part_done(struct auditor *a)
{
    if (++a->part < 2) {
        send(a, STEP_CREATE);
        return;
    }
    writer_submit(a->o.writer, &a->job);
}

static void answered(struct bank_request *r)
{
    struct auditor *a = CONTAINER_OF(r, struct auditor, request);
    bool is_done = r->answer == BANK_OK;
    if (a->stopped) {
        end(a);
    } else if (a->step == STEP_CREATE && r->answer == BANK_EXISTS) {
        send(a, STEP_REMOVE_OLD); /* Of a process that ended here. */
    } else if (a->step == STEP_REMOVE_OLD && (is_done || r->answer == BANK_ABSENT)) {
        send(a, STEP_CREATE);
    } else if (a->step == STEP_CREATE && is_done) {
        send(a, STEP_RENAME);
    } else if (a->step == STEP_RENAME && r->answer == BANK_EXISTS) {
        send(a,
             STEP_REMOVE); /* Copied before, and not noted; or by another node that shares the directory. */
    } else if ((a->step == STEP_RENAME && is_done) ||
               (a->step == STEP_REMOVE && (is_done || r->answer == BANK_ABSENT))) {
        part_done(a);
    } else {
        fail(a, r->text[0] != '\0' ? r->text : bank_answer_name(r->answer));
    }
}

static void send(struct auditor *a, enum step step)
{
    static const enum bank_op ops[] = {
        [STEP_CREATE] = BANK_CREATE,
        [STEP_RENAME] = BANK_RENAME,
        [STEP_REMOVE] = BANK_REMOVE,
        [STEP_REMOVE_OLD] = BANK_REMOVE,
    };
    struct bank_request *r = &a->request;
    const char *suffix = a->part == 0 ? "" : ".record";
    *r = (struct bank_request){.op = ops[step],
                               .endpoint = &a->endpoint,
                               .place = BANK_STAGING,
                               .to_place = BANK_DROP,
                               .is_audit_copy = true,
                               .done = answered};
    a->step = step;
    r->data = span_bytes(&a->data[a->part]);
    r->sha256 = a->sha256[a->part];
    (void)snprintf(r->name, sizeof r->name, "%.150s%s.%.20s", a->name, suffix, a->o.node_name);
    (void)snprintf(r->to_name, sizeof r->to_name, "%s%s", a->name, suffix);
    bank_send(a->o.bank, r);
}

static void read_done(struct work *work)
{
    struct auditor *a = CONTAINER_OF(work, struct auditor, read);
    if (a->stopped) {
        end(a);
    } else if (a->err != SG_OK) {
        fail(a, sg_err_text(a->err));
    } else if (a->is_found) {
        if (a->o.copies_bytes != NULL) {
            a->counted_bytes = a->data[0].n;
            (void)atomic_fetch_add(a->o.copies_bytes, a->counted_bytes);
        }
        a->part = 0;
        send(a, STEP_CREATE);
    } else {
        bool again = a->is_more || a->is_woken;
        a->cursor = a->next_cursor;
        end(a);
        if (again) {
            again_after(a, 0);
        }
    }
}

static void look_run(struct task *task)
{
    struct auditor *a = CONTAINER_OF(task, struct auditor, look);
    if (a->at_work || a->stopped) {
        return;
    }
    if (a->o.copies_bytes != NULL && atomic_load(a->o.copies_bytes) >= NODE_COPIES_BYTES_MAX) {
        again_after(a, FILE_ROOM_LOOK_MS);
        return;
    }
    a->at_work = true;
    a->is_woken = false;
    loop_elsewhere(a->o.loop, WORKER_FILE, &a->read);
}

/* --- From outside ------------------------------------------------------------------------ */

struct auditor *auditor_new(const struct auditor_options *options)
{
    if (options->dir == NULL || options->dir[0] == '\0') {
        return NULL;
    }
    struct auditor *a = mem_zalloc(1, sizeof *a);
    a->o = *options;
    (void)snprintf(a->sent, sizeof a->sent, "%s/sent", a->o.dir);
    (void)snprintf(a->writing, sizeof a->writing, "%s/writing", a->o.dir);
    a->endpoint = (struct endpoint_settings){.name = span_str("audit_dir"),
                                             .kind = ENDPOINT_DIRECTORY,
                                             .drop_dir = span_str(a->sent),
                                             .staging_dir = span_str(a->writing),
                                             .confirm = CONFIRM_HASH};
    a->look.run = look_run;
    a->read.run = read_run;
    a->read.done = read_done;
    a->job.run = write_run;
    a->job.done = write_done;
    return a;
}

void auditor_look(struct auditor *a)
{
    if (a != NULL) {
        a->is_woken = true;
    }
    if (a != NULL && !a->at_work && a->tries == 0) {
        again_after(a, 0);
    }
}

const char *auditor_trouble(const struct auditor *a)
{
    return a == NULL ? "" : a->trouble;
}

void auditor_stop(struct auditor *a)
{
    if (a != NULL) {
        a->stopped = true;
        loop_cancel(a->o.loop, &a->look);
    }
}

bool auditor_is_idle(const struct auditor *a)
{
    return a == NULL || !a->at_work;
}

void auditor_free(struct auditor *a)
{
    CHECK(a == NULL || a->stopped);
    CHECK(auditor_is_idle(a));
    mem_free(a);
}
