/* Find the class of an SFTP server. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/loop.h"
#include "supervisor/banks/common/probe.h"
#include "supervisor/banks/common/tcp_connect.h"
#include "supervisor/banks/sftp/sftp_visit.h"

struct sftp_probe {
    struct probe probe;
    struct sftp_visit *visit;
    void (*upload_step)(struct sftp_visit *w);
};

static bool refuse(struct sftp_visit *w, const char *text)
{
    sftp_visit_answer(w->request, BANK_FAILED, text);
    return false;
}

static enum probe_refusal refusal_of(const struct sftp_visit *w)
{
    if (w->s->is_broken || w->refusal == SFTP_OK) {
        return PROBE_NOT_REFUSED;
    }
    if (w->refusal == SFTP_UNSUPPORTED) {
        return PROBE_UNSUPPORTED;
    }
    return sftp_visit_answer_for(w->refusal) == BANK_FAILED ? PROBE_DENIED : PROBE_ERROR;
}

static enum probe_refusal execute(struct probe *p, struct bank_request *step)
{
    const struct sftp_probe *x = CONTAINER_OF(p, struct sftp_probe, probe);
    struct sftp_visit w = *x->visit;
    w.request = step;
    w.refusal = SFTP_OK;
    w.is_stored = false;
    x->upload_step(&w);
    p->is_stored = w.is_stored;
    if (w.is_stored && w.refusal == SFTP_NO_SUCH_FILE) { /* It vanished when it was closed. */
        step->answer = BANK_ABSENT;
    }
    return refusal_of(&w);
}

static bool offers(const struct sftp_visit *w, enum sftp_extension extension)
{
    return (w->s->extensions & (unsigned)extension) != 0;
}

/* --- The directories --------------------------------------------------------------------- */

static bool are_dirs_there(struct probe *p, struct sftp_visit *w)
{
    struct sftp_attrs found;
    if (!sftp_visit_is_dir_there(w, "cannot access drop_dir", w->drop)) {
        return false;
    }
    p->is_staging_missing =
        (sftp_stat(w->s, w->staging, &found) == SFTP_NO_SUCH_FILE && !sftp_visit_make_staging(w)) ||
        !sftp_visit_is_dir_there(w, "cannot access staging_dir", w->staging);
    return !p->is_staging_missing;
}

/* Whatever links their names go through. */
static bool are_apart(struct sftp_visit *w)
{
    char staging[SFTP_VISIT_PATH_SIZE];
    char drop[SFTP_VISIT_PATH_SIZE];
    if (endpoint_has_one_folder(w->request->endpoint)) {
        return true;
    }
    enum sftp_status status = sftp_realpath(w->s, w->staging, staging, sizeof staging);
    if (status == SFTP_OK) {
        status = sftp_realpath(w->s, w->drop, drop, sizeof drop);
    }
    if (status != SFTP_OK) {
        sftp_visit_say(w, BANK_FAILED, status, "cannot resolve the path", w->staging);
        return false;
    }
    size_t n = strlen(drop);
    n -= n > 0 && drop[n - 1] == '/'; /* The root, which all lies in. */
    if (strncmp(staging, drop, n) == 0 && (staging[n] == '\0' || staging[n] == '/')) {
        return refuse(w, "staging_dir is the same as drop_dir or inside it, so the bank could pick up "
                         "partial files. Put it next to drop_dir");
    }
    return true;
}

/* As far as the server tells; where it does not, the rename will. */
static bool is_one_file_system(struct sftp_visit *w)
{
    struct sftp_space staging, drop;
    if (sftp_statvfs(w->s, w->staging, &staging) != SFTP_OK ||
        sftp_statvfs(w->s, w->drop, &drop) != SFTP_OK) {
        return !w->s->is_broken;
    }
    uint64_t free_bytes = 0; /* More than there can be is nothing that one could tell. */
    bool is_told = !__builtin_mul_overflow(staging.free_blocks, staging.block_bytes, &free_bytes);
    w->request->free_bytes = is_told ? free_bytes : 0;
    if (staging.is_read_only || drop.is_read_only) {
        return refuse(w, "the server's file system is read-only. Ask the bank to mount it read-write");
    }
    if (staging.file_system_id != 0 && drop.file_system_id != 0 &&
        staging.file_system_id != drop.file_system_id) {
        return refuse(w, "staging_dir and drop_dir are on different file systems. Put them on the same one");
    }
    return true;
}

/* --- Class full ---------------------------------------------------------------------------- */

/* Each check returns false if the server falls short of class full, and has then answered the request. */
static bool found_hold(struct sftp_visit *w, const char *why)
{
    bank_found(w->request, BANK_CLASS_HOLD, why);
    return false;
}

static bool has_extensions(struct sftp_visit *w)
{
    const struct endpoint_settings *e = w->request->endpoint;
    if (!offers(w, SFTP_POSIX_RENAME)) {
        return found_hold(w, "this server does not support posix-rename@openssh.com, so a rename may not be "
                             "atomic. Ask the bank for a server that does");
    }
    if (!offers(w, SFTP_FSYNC) && e->fsync == FLUSH_AUTO) {
        return found_hold(w, "this server does not support fsync@openssh.com, so a power failure could lose "
                             "an upload. Ask the bank for a server that does");
    }
    return true;
}

/* A directory that can't be flushed lowers the promise; one that is gone has none. The server and
 * the user's rights say it with one number. */
static bool can_flush(struct sftp_visit *w, const char *key, const char *dir)
{
    struct bank_request *r = w->request;
    enum sftp_status status = r->endpoint->dir_fsync == FLUSH_OFF ? SFTP_OK : sftp_visit_flush(w, dir);
    if (status == SFTP_OK) {
        return true;
    }
    (void)snprintf(r->text, sizeof r->text,
                   "cannot fsync %s %.60s (\"%.32s\"), so a power failure could undo an upload. Check read "
                   "access and server support",
                   key, dir, w->s->text);
    if (status == SFTP_NO_SUCH_FILE || status == SFTP_BROKEN) {
        r->answer = BANK_FAILED;
        return false;
    }
    return found_hold(w, r->text);
}

/* Create a test file with one byte in it, and leave it open. */
static bool begin_file(struct sftp_visit *w, const char *path, struct sftp_handle *h)
{
    enum sftp_status status = sftp_create(w->s, path, BANK_FILE_MODE, h);
    w->is_stored = status == SFTP_OK;
    if (status == SFTP_OK) {
        status = sftp_write(w->s, h, 0, span_str("1"));
        if (status != SFTP_OK) {
            (void)sftp_close(w->s, h);
        }
    }
    if (status != SFTP_OK) {
        sftp_visit_say(w, BANK_FAILED, status, "cannot write a file in", w->staging);
    }
    return status == SFTP_OK;
}

/* Some servers refuse a second create only after they have moved the first file away. */
static bool creates_exclusively(struct sftp_visit *w, const char *path)
{
    struct sftp_handle h;
    struct sftp_attrs found;
    if (!begin_file(w, path, &h)) {
        return false;
    }
    (void)sftp_close(w->s, &h); /* The size below shows whether it worked. */
    bool is_created_again = sftp_create(w->s, path, BANK_FILE_MODE, &h) == SFTP_OK;
    if (is_created_again) {
        (void)sftp_close(w->s, &h);
    }
    if (is_created_again || sftp_lstat(w->s, path, &found) != SFTP_OK || found.size_bytes != 1) {
        return found_hold(w, "this server ignores exclusive create, so it may not rename atomically either. "
                             "Ask the bank for a server that supports both");
    }
    return true;
}

/* Advertising posix-rename proves nothing. Link and unlink cannot replace a name. A copy and a delete
 * can, but a later write through an open handle does not reach the copy. */
static bool renames_atomically(struct sftp_visit *w, const char *from, const char *existing)
{
    struct sftp_handle h;
    struct sftp_attrs found;
    if (!begin_file(w, from, &h)) {
        return false;
    }
    w->is_stored = sftp_posix_rename(w->s, from, existing) != SFTP_OK;
    bool is_moved = !w->is_stored && sftp_write(w->s, &h, 1, span_str("2")) == SFTP_OK;
    is_moved = sftp_close(w->s, &h) == SFTP_OK && is_moved &&
               sftp_lstat(w->s, from, &found) == SFTP_NO_SUCH_FILE &&
               sftp_lstat(w->s, existing, &found) == SFTP_OK && found.size_bytes == 2;
    return is_moved || found_hold(w, "this server's rename does not move a file in one step, as on a POSIX "
                                     "file system. Ask the bank for a server that does");
}

static bool has_posix_names(struct probe *p, struct sftp_visit *w)
{
    char names[2][BANK_NAME_SIZE];
    char paths[2][SFTP_VISIT_PATH_SIZE];
    for (int i = 0; i < 2; i++) { /* These names are new, in case an earlier probe left its files. */
        (void)snprintf(names[i], sizeof names[i], "%" PRIu64 "-%d-%.*s", tcp_now_ms(), i, BANK_NAME_SIZE - 40,
                       w->request->name);
        sftp_visit_path(w, BANK_STAGING, names[i], paths[i]);
    }
    bool has_passed = creates_exclusively(w, paths[0]);
    const bool is_first_stored = w->is_stored;
    if (has_passed && !renames_atomically(w, paths[1], paths[0])) {
        has_passed = false;
        probe_discard(p, names[1], w->is_stored);
    }
    probe_discard(p, names[0], is_first_stored);
    return has_passed;
}

/* --- One attempt ----------------------------------------------------------------------------- */

/* The bank would collect a test file, so only the checks before a write can be tried. */
static void probe_direct(struct probe *p, struct sftp_visit *w)
{
    bool is_write_only = w->request->endpoint->write_only;
    if (!sftp_visit_is_dir_there(w, "cannot access drop_dir", w->drop)) {
        p->refusal = refusal_of(w);
        if (!is_write_only || w->refusal == SFTP_NO_SUCH_FILE || w->s->is_broken) {
            return;
        }
    }
    if (is_write_only || probe_check_drop(p)) {
        probe_found_direct(p);
    }
}

static void probe_staged(struct probe *p, struct sftp_visit *w)
{
    struct bank_request *r = w->request;
    bool is_full =
        has_extensions(w) && can_flush(w, "staging_dir", w->staging) && can_flush(w, "drop_dir", w->drop);
    if (is_full && r->endpoint->rename == RENAME_V3) {
        is_full = found_hold(w, "the endpoint's rename setting limits its class (its delivery guarantee)");
    }
    if (r->answer == BANK_FAILED) {
        return;
    }
    /* The class counts only if the test upload passes. */
    char why[BANK_TEXT_SIZE];
    memcpy(why, r->text, sizeof why);
    r->found = BANK_CLASS_UNKNOWN;
    if (!probe_may_write(p)) {
        return;
    }
    bool has_passed = probe_upload(p, is_full ? BANK_CLASS_FULL : BANK_CLASS_HOLD);
    if (!has_passed && is_full && p->refusal == PROBE_UNSUPPORTED) {
        is_full = false;
        memcpy(why, r->text, sizeof why);
        has_passed = probe_upload(p, BANK_CLASS_HOLD);
    }
    if (!has_passed && p->failed_op == BANK_RENAME && p->refusal == PROBE_UNSUPPORTED) {
        bank_found(r, BANK_CLASS_DIRECT, "this server does not support renames");
    } else if (has_passed && !is_full) {
        bank_found(r, BANK_CLASS_HOLD, why);
    } else if (has_passed && has_posix_names(p, w)) {
        bank_found(r, BANK_CLASS_FULL, "");
    }
}

static void attempt(struct probe *p)
{
    struct sftp_visit w = *CONTAINER_OF(p, struct sftp_probe, probe)->visit;
    struct bank_request *r = p->request;
    w.request = r;
    if (r->endpoint->rename == RENAME_NONE) {
        probe_direct(p, &w);
    } else if (r->endpoint->fsync == FLUSH_REQUIRE && !offers(&w, SFTP_FSYNC)) {
        r->found = BANK_CLASS_NONE;
        (void)refuse(
            &w, "the endpoint's setting 'fsync: require' needs fsync@openssh.com, which this server does not "
                "support. Ask the bank for a server that does, or set fsync: auto");
    } else if (!are_dirs_there(p, &w) || !are_apart(&w) || !is_one_file_system(&w)) {
        p->refusal = refusal_of(&w);
    } else if (probe_check_drop(p)) {
        probe_staged(p, &w);
    }
    if (w.s->is_broken) { /* A check that was cut short says nothing about the class. */
        r->found = BANK_CLASS_UNKNOWN;
        r->answer = BANK_DOUBT;
    }
}

void sftp_visit_probe(struct sftp_visit *w, void (*upload_step)(struct sftp_visit *w))
{
    struct sftp_probe x = {.probe = {.execute = execute, .attempt = attempt, .request = w->request},
                           .visit = w,
                           .upload_step = upload_step};
    probe_run(&x.probe);
}
