#include <stdio.h>
#include <string.h>

#include "supervisor/banks/sftp/sftp_visit.h"

#define PROBE_BYTES 4096

static bool refuse(struct sftp_visit *w, const char *text)
{
    sftp_visit_answer(w->request, BANK_FAILED, text);
    return false;
}

/* It was looked at, and can promise nothing. */
static bool refuse_for_good(struct sftp_visit *w, const char *text)
{
    w->request->found = BANK_CLASS_NONE;
    return refuse(w, text);
}

static bool offers(const struct sftp_visit *w, enum sftp_extension extension)
{
    return (w->s->extensions & (unsigned)extension) != 0;
}

static bool are_dirs_there(struct sftp_visit *w)
{
    struct sftp_attrs found;
    if (!sftp_visit_is_dir_there(w, "cannot access drop_dir", w->drop)) {
        return false;
    }
    if (sftp_stat(w->s, w->staging, &found) == SFTP_NO_SUCH_FILE && !sftp_visit_make_staging(w)) {
        return false;
    }
    return sftp_visit_is_dir_there(w, "cannot access staging_dir", w->staging);
}

/* Whatever links their names go through. */
static bool are_apart(struct sftp_visit *w)
{
    char staging[SFTP_VISIT_PATH_SIZE];
    char drop[SFTP_VISIT_PATH_SIZE];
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

static bool probe_create(struct sftp_visit *w, const char *path, struct span data)
{
    struct sftp_handle h;
    const char *what = "cannot create a file in";
    enum sftp_status status = sftp_create(w->s, path, BANK_FILE_MODE, &h);
    if (status == SFTP_OK) {
        what = "cannot write a file in"; /* A full disk shows here, before any claim. */
        status = sftp_write(w->s, &h, 0, data);
        status = status == SFTP_OK && sftp_visit_flushes_files(w) ? sftp_fsync(w->s, &h) : status;
        enum sftp_status closed = sftp_close(w->s, &h);
        status = status == SFTP_OK ? closed : status;
    }
    if (status != SFTP_OK) {
        sftp_visit_say(w, BANK_FAILED, status, what, w->staging);
        if (status == SFTP_FAILURE) {
            sftp_visit_explain(w, BANK_STAGING);
        }
    }
    return status == SFTP_OK;
}

/* from becomes to, which is then of that size, and from is gone. */
static bool probe_rename(struct sftp_visit *w, const char *from, const char *to, uint64_t size_bytes)
{
    struct sftp_attrs gone, there;
    enum sftp_status status = sftp_visit_rename(w, from, to);
    if (status == SFTP_UNSUPPORTED) {
        bank_found(w->request, BANK_CLASS_DIRECT, "this server does not support renames");
        return false;
    }
    if (status != SFTP_OK) {
        sftp_visit_say(w, BANK_FAILED, status, "cannot rename a file in", w->staging);
        return false;
    }
    if (sftp_lstat(w->s, from, &gone) != SFTP_NO_SUCH_FILE || sftp_lstat(w->s, to, &there) != SFTP_OK ||
        there.size_bytes != size_bytes) {
        return refuse_for_good(w, "cannot use this server: a rename leaves the old name or loses the file, "
                                  "so uploads are not safe. Tell the bank");
    }
    return true;
}

static bool probe_names(struct sftp_visit *w, const char *from, const char *to)
{
    static const uint8_t block[PROBE_BYTES];
    struct sftp_handle h;
    if (!probe_create(w, from, span_of(block, sizeof block))) {
        return false;
    }
    enum sftp_status again = sftp_create(w->s, from, BANK_FILE_MODE, &h);
    if (again == SFTP_OK) {
        return refuse_for_good(
            w, "cannot use this server: the same name can be created twice in staging_dir, so a file could "
               "be uploaded twice. Ask the bank for a server with exclusive create");
    }
    if (again == SFTP_BROKEN || !probe_rename(w, from, to, PROBE_BYTES)) {
        return false;
    }
    /* Onto a name that is there, too: only the real one replaces. */
    return !offers(w, SFTP_POSIX_RENAME) || w->request->endpoint->rename == RENAME_V3 ||
           (probe_create(w, from, SPAN_NONE) && probe_rename(w, from, to, 0));
}

/* A directory that can't be flushed lowers the promise; one that is gone has none. The server and
 * the user's rights say it with one number. */
static bool probe_flush(struct sftp_visit *w, const char *key, const char *dir)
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
    } else {
        bank_found(r, BANK_CLASS_HOLD, r->text);
    }
    return false;
}

/* It can be used. What can it promise, and why is that not all? */
static void say_promise(struct sftp_visit *w)
{
    struct bank_request *r = w->request;
    if (!offers(w, SFTP_POSIX_RENAME)) {
        bank_found(r, BANK_CLASS_HOLD,
                   "this server does not support posix-rename@openssh.com, so a rename may not be atomic. "
                   "Ask the bank for a server that does");
    } else if (!offers(w, SFTP_FSYNC) && r->endpoint->fsync == FLUSH_AUTO) {
        bank_found(r, BANK_CLASS_HOLD,
                   "this server does not support fsync@openssh.com, so a power failure could lose an upload. "
                   "Ask the bank for a server that does");
    } else if (probe_flush(w, "staging_dir", w->staging) && probe_flush(w, "drop_dir", w->drop)) {
        bank_found(r, BANK_CLASS_FULL, "");
    }
}

/* Nothing can be tried where every file is taken for one of ours. */
static void probe_direct(struct sftp_visit *w)
{
    if (sftp_visit_is_dir_there(w, "cannot access drop_dir", w->drop)) {
        bank_found(w->request, BANK_CLASS_DIRECT,
                   "files are written directly to drop_dir, because the endpoint's rename setting turns "
                   "renames off");
    }
}

void sftp_visit_probe(struct sftp_visit *w)
{
    struct bank_request *r = w->request;
    char name[BANK_NAME_SIZE];
    char from[SFTP_VISIT_PATH_SIZE];
    char to[SFTP_VISIT_PATH_SIZE];
    (void)snprintf(name, sizeof name, "%.*s.2", BANK_NAME_SIZE - 3, r->name);
    sftp_visit_path(w, BANK_STAGING, r->name, from);
    sftp_visit_path(w, BANK_STAGING, name, to);
    if (r->endpoint->rename == RENAME_NONE) {
        probe_direct(w);
        return;
    }
    if (r->endpoint->fsync == FLUSH_REQUIRE && !offers(w, SFTP_FSYNC)) {
        (void)refuse_for_good(
            w, "the endpoint's setting 'fsync: require' needs fsync@openssh.com, which this server does not "
               "support. Ask the bank for a server that does, or set fsync: auto");
        return;
    }
    r->promise = BANK_CLASS_HOLD; /* To see what it can do at its best. */
    if (!are_dirs_there(w) || !are_apart(w) || !is_one_file_system(w)) {
        return;
    }
    /* Left by a probe that died. */
    (void)sftp_remove(w->s, from);
    (void)sftp_remove(w->s, to);
    bool passed = probe_names(w, from, to);
    (void)sftp_remove(w->s, from);
    (void)sftp_remove(w->s, to);
    if (passed) {
        say_promise(w);
    }
}
