#define _GNU_SOURCE /* renameat2() */
#include "supervisor/banks/directory/directory.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "proto/base/fault.h"
#include "supervisor/banks/agent/kind.h"
#include "supervisor/banks/common/pace.h"
#include "supervisor/banks/common/strays.h"
#include "supervisor/banks/directory/directory_answer.h"
#include "supervisor/banks/directory/directory_file.h"
#include "supervisor/banks/directory/directory_list.h"
#include "supervisor/banks/directory/directory_mount.h"
#include "supervisor/banks/directory/directory_place.h"

#define PROBE_BYTES 4096

/* One request at work. */
struct visit {
    struct bank_request *request;
    const struct allowed *allowed; /* NULL: all. */
    char staging_path[PATH_MAX];
    char drop_path[PATH_MAX];
    int staging, drop; /* Descriptors. */
    bool made_staging;
};

/* --- The two directories ------------------------------------------------------------ */

static int dir_of(const struct visit *v, enum bank_place place)
{
    return bank_is_staging(place) ? v->staging : v->drop;
}

static const char *path_of(const struct visit *v, enum bank_place place)
{
    return bank_is_staging(place) ? v->staging_path : v->drop_path;
}

static bool path_copy(struct bank_request *r, struct span path, const char *key, char *out)
{
    if (path.n == 0 || path.n >= PATH_MAX || memchr(path.p, 0, path.n) != NULL) {
        r->answer = BANK_FAILED;
        (void)snprintf(r->text, sizeof r->text,
                       "the endpoint's %s is missing or not a valid path. Correct the endpoint", key);
        return false;
    }
    (void)span_cstr(path, out, PATH_MAX);
    return true;
}

static int open_dir(const char *path)
{
    return open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

static bool may_make_staging(const struct bank_request *r)
{
    return r->op == BANK_CREATE || r->op == BANK_PROBE;
}

/* In its parent, if that is allowed: a name may lead anywhere. */
static bool make_staging(struct visit *v)
{
    struct bank_request *r = v->request;
    char parent[PATH_MAX];
    char *name;
    size_t n = (size_t)snprintf(parent, sizeof parent, "%s", v->staging_path);
    int dir;

    while (n > 1 && parent[n - 1] == '/') {
        parent[--n] = '\0';
    }
    name = strrchr(parent, '/');
    dir = open_dir(name == NULL ? "." : name == parent ? "/" : (*name = '\0', parent));
    name = name == NULL ? parent : name + 1;
    if (dir >= 0 && !directory_place_is_allowed(v->allowed, dir, "staging_dir", r->text, sizeof r->text)) {
        r->answer = BANK_FAILED;
        (void)close(dir);
        return false;
    }
    v->made_staging = dir >= 0 && mkdirat(dir, name, 0700) == 0;
    if (!v->made_staging && errno != EEXIST) {
        directory_answer_errno(r, BANK_FAILED, errno,
                               r->is_audit_copy ? "cannot create the directory" : "cannot create staging_dir",
                               v->staging_path);
    }
    if (dir >= 0) {
        int err = errno;
        (void)close(dir);
        errno = err;
    }
    return v->made_staging || errno == EEXIST;
}

static bool open_staging(struct visit *v)
{
    struct bank_request *r = v->request;
    v->staging = open_dir(v->staging_path);
    if (v->staging < 0 && errno == ENOENT && may_make_staging(r)) {
        if (!make_staging(v)) {
            return false;
        }
        v->staging = open_dir(v->staging_path);
    }
    if (v->staging < 0) {
        directory_answer_errno(r, BANK_FAILED, errno,
                               r->is_audit_copy ? "cannot open the directory" : "cannot open staging_dir",
                               v->staging_path);
        return false;
    }
    return true;
}

static bool on_one_device(struct visit *v)
{
    struct stat staging, drop;
    if (fstat(v->staging, &staging) != 0 || fstat(v->drop, &drop) != 0) {
        directory_answer_errno(v->request, BANK_FAILED, errno, "cannot stat", v->drop_path);
        return false;
    }
    if (staging.st_dev != drop.st_dev) {
        directory_answer_errno(v->request, BANK_FAILED, EXDEV, "cannot rename files out of", v->staging_path);
        return false;
    }
    return true;
}

/* The settings were judged by names: links may lead two of them to one directory since. */
static bool are_apart(struct visit *v)
{
    struct bank_request *r = v->request;
    if (directory_places_are_sound(v->allowed, v->staging, v->drop, r->text, sizeof r->text)) {
        return true;
    }
    r->answer = BANK_FAILED;
    if (v->made_staging) {
        (void)rmdir(v->staging_path);
    }
    return false;
}

static void visit_end(struct visit *v)
{
    if (v->staging >= 0) {
        (void)close(v->staging);
    }
    if (v->drop >= 0) {
        (void)close(v->drop);
    }
}

/* A directory of the bank's, in the place of one of the endpoint's two. -1: the request is answered. */
static int open_other(struct visit *v, struct span path, const char *key, char *out)
{
    struct bank_request *r = v->request;
    if (!path_copy(r, path, key, out)) {
        return -1;
    }
    int dir = open_dir(out);
    if (dir < 0) {
        char what[BANK_TEXT_SIZE];
        (void)snprintf(what, sizeof what, "opening %s", key);
        directory_answer_errno(r, BANK_FAILED, errno, what, out);
    } else if (!directory_place_is_allowed(v->allowed, dir, key, r->text, sizeof r->text)) {
        r->answer = BANK_FAILED;
        (void)close(dir);
        return -1;
    }
    return dir;
}

/* false: the request is answered. */
static bool visit_begin(struct visit *v)
{
    struct bank_request *r = v->request;
    if (r->place > BANK_DROP) {
        const struct bank_dirs d = bank_dirs_of(r);
        v->drop = open_other(v, d.drop, d.drop_key, v->drop_path);
        if (v->drop >= 0 && r->to_dir.n > 0) {
            v->staging = open_other(v, d.staging, d.staging_key, v->staging_path);
        }
        return v->drop >= 0 && (r->to_dir.n == 0 || v->staging >= 0);
    }
    if (!path_copy(r, r->endpoint->staging_dir, "staging_dir", v->staging_path) ||
        !path_copy(r, r->endpoint->drop_dir, "drop_dir", v->drop_path)) {
        return false;
    }
    v->drop = open_dir(v->drop_path);
    if (v->drop < 0) {
        directory_answer_errno(r, BANK_FAILED, errno,
                               r->is_audit_copy ? "cannot open the directory" : "cannot open drop_dir",
                               v->drop_path);
        return false;
    }
    return open_staging(v) && are_apart(v) && on_one_device(v);
}

/* Some network and user-space file systems flush no directories: they are of class hold. */
static bool is_unable_to_flush(int err)
{
    return err == EINVAL || err == EOPNOTSUPP || err == ENOSYS;
}

/* 0, or -1 with errno. */
static int flush_dir(const struct visit *v, int dir)
{
    int result = v->request->endpoint->dir_fsync == FLUSH_OFF ? 0 : fsync(dir);
    bool is_enough = result != 0 && v->request->promise == BANK_CLASS_HOLD && is_unable_to_flush(errno);
    return is_enough ? 0 : result;
}

/* --- The requests --------------------------------------------------------------------- */

static void do_create(struct visit *v)
{
    struct bank_request *r = v->request;
    struct stat drop;
    if (fstat(v->drop, &drop) != 0) {
        directory_answer_errno(r, BANK_FAILED, errno, "cannot stat", v->drop_path);
        return;
    }
    if (!directory_file_create(r, dir_of(v, r->place), path_of(v, r->place), drop.st_gid)) {
        return;
    }
    if (flush_dir(v, dir_of(v, r->place)) != 0) {
        directory_answer_errno(r, BANK_DOUBT, errno, "cannot fsync", path_of(v, r->place));
    }
}

/* The bank may have taken it by now, so that nothing of it is looked at by its name. */
static void do_write(struct visit *v)
{
    struct bank_request *r = v->request;
    struct stat drop;
    if (fstat(v->drop, &drop) != 0) {
        directory_answer_errno(r, BANK_FAILED, errno, "cannot stat", v->drop_path);
        return;
    }
    if (!pace_is_late(r) && directory_file_create(r, v->drop, v->drop_path, drop.st_gid) &&
        flush_dir(v, v->drop) != 0) {
        directory_answer_errno(r, BANK_DOUBT, errno, "cannot fsync", v->drop_path);
    }
}

/* Where the file system knows no rename that refuses to replace. F was seen
 * absent just now, and names are unique: nobody of ours can make it meanwhile. */
static int rename_plain(const struct visit *v)
{
    const struct bank_request *r = v->request;
    struct stat st;
    if (fstatat(dir_of(v, r->to_place), r->to_name, &st, AT_SYMLINK_NOFOLLOW) == 0) {
        errno = EEXIST;
        return -1;
    }
    if (errno != ENOENT) {
        return -1;
    }
    return renameat(dir_of(v, r->place), r->name, dir_of(v, r->to_place), r->to_name);
}

/* What SFTP version 3 servers do, planted to show that tests find it. */
static int rename_in_two_steps(const struct visit *v)
{
    const struct bank_request *r = v->request;
    if (linkat(dir_of(v, r->place), r->name, dir_of(v, r->to_place), r->to_name, 0) != 0) {
        return -1;
    }
    FAULT_POINT("upload.between-link-and-unlink");
    return unlinkat(dir_of(v, r->place), r->name, 0);
}

static int rename_once(const struct visit *v)
{
    const struct bank_request *r = v->request;
    if (FAULT_BUG("v3-rename")) {
        return rename_in_two_steps(v);
    }
    if (r->replaces) {
        return renameat(dir_of(v, r->place), r->name, dir_of(v, r->to_place), r->to_name);
    }
    int result =
        renameat2(dir_of(v, r->place), r->name, dir_of(v, r->to_place), r->to_name, RENAME_NOREPLACE);
    if (result != 0 && (errno == ENOSYS || errno == EINVAL || errno == EOPNOTSUPP)) {
        result = rename_plain(v);
    }
    return result;
}

static void do_rename(struct visit *v)
{
    struct bank_request *r = v->request;
    if (pace_is_late(r)) {
        return;
    }
    if (rename_once(v) == 0) {
        r->answer = BANK_OK;
    } else if (errno == EEXIST) {
        r->answer = BANK_EXISTS;
    } else if (errno == ENOENT) {
        r->answer = BANK_ABSENT;
    } else {
        directory_answer_errno(r, directory_answer_for(errno), errno, "cannot rename a file into",
                               path_of(v, r->to_place));
    }
}

static void do_sync(struct visit *v)
{
    struct bank_request *r = v->request;
    if (flush_dir(v, v->staging) != 0) {
        directory_answer_errno(r, BANK_DOUBT, errno, "cannot fsync", v->staging_path);
    } else if (flush_dir(v, v->drop) != 0) {
        directory_answer_errno(r, BANK_DOUBT, errno, "cannot fsync", v->drop_path);
    } else {
        r->answer = BANK_OK;
    }
}

static void do_remove(struct visit *v)
{
    struct bank_request *r = v->request;
    if (unlinkat(dir_of(v, r->place), r->name, 0) == 0) {
        r->answer = BANK_OK;
    } else if (errno == ENOENT) {
        r->answer = BANK_ABSENT;
    } else {
        directory_answer_errno(r, directory_answer_for(errno), errno, "cannot remove a file in",
                               path_of(v, r->place));
    }
}

/* --- The probe --------------------------------------------------------------------------- */

static bool probe_create_twice(struct visit *v, const char *name, bool *is_created)
{
    int flags = O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC;
    int fd = openat(v->staging, name, flags, 0600);
    *is_created = fd >= 0;
    if (fd < 0) {
        directory_answer_errno(v->request, BANK_FAILED, errno, "cannot create a file in", v->staging_path);
        return false;
    }
    static const uint8_t block[PROBE_BYTES];
    ssize_t written = write(fd, block, sizeof block); /* A full disk shows here, before any claim. */
    int result = written == (ssize_t)sizeof block ? fsync(fd) : -1;
    int err = written >= 0 && written < (ssize_t)sizeof block ? ENOSPC : errno;
    (void)close(fd);
    if (result != 0) {
        directory_answer_errno(v->request, BANK_FAILED, err, "cannot write a file in", v->staging_path);
        return false;
    }
    fd = openat(v->staging, name, flags, 0600);
    if (fd >= 0) {
        (void)close(fd);
        v->request->found = BANK_CLASS_NONE;
        directory_answer(v->request, BANK_FAILED,
                         "cannot use this file system: the same name can be created twice in staging_dir, so "
                         "a file could be uploaded twice. Use a file system with exclusive create (O_EXCL)");
        return false;
    }
    return true;
}

static bool probe_is_there(const struct visit *v, const char *name)
{
    struct stat st;
    return fstatat(v->staging, name, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

static bool probe_rename(struct visit *v, const char *from, const char *to)
{
    struct bank_request *r = v->request;
    (void)snprintf(r->to_name, sizeof r->to_name, "%s", to);
    r->to_place = BANK_STAGING;
    if (rename_once(v) != 0) {
        directory_answer_errno(r, BANK_FAILED, errno, "cannot rename a file in", v->staging_path);
        return false;
    }
    if (probe_is_there(v, from) || !probe_is_there(v, to)) {
        r->found = BANK_CLASS_NONE;
        directory_answer(r, BANK_FAILED,
                         "cannot use this file system: the old name still exists after a rename in "
                         "staging_dir. Use a file system with atomic renames");
        return false;
    }
    return true;
}

/* The last of the probe: answers it when all went well. */
static bool probe_drop(struct visit *v)
{
    struct bank_request *r = v->request;
    if (faccessat(v->drop, ".", W_OK | X_OK, AT_EACCESS) != 0) {
        directory_answer_errno(r, BANK_FAILED, errno, "cannot write to drop_dir", v->drop_path);
        return false;
    }
    bool is_done = flush_dir(v, v->staging) == 0 && flush_dir(v, v->drop) == 0;
    if (!is_done && !is_unable_to_flush(errno)) {
        directory_answer_errno(r, BANK_FAILED, errno, "cannot fsync the directory", v->drop_path);
        return false;
    }
    bank_found(
        r, is_done ? BANK_CLASS_FULL : BANK_CLASS_HOLD,
        is_done ? "" : "this file system cannot fsync directories, so a power failure could undo an upload");
    return true;
}

/* What no try on one node can show. */
static void probe_mount(struct visit *v)
{
    struct bank_request *r = v->request;
    struct directory_mount m = directory_mount_of(v->drop);
    if (r->found == BANK_CLASS_FULL && m.why[0] != '\0') {
        bank_found(r, m.most, m.why);
    }
}

static enum bank_answer remove_test_file(void *impl, const char *name)
{
    const struct visit *v = impl;
    return unlinkat(v->staging, name, 0) == 0 ? BANK_OK : errno == ENOENT ? BANK_ABSENT : BANK_DOUBT;
}

static void do_probe(struct visit *v)
{
    struct bank_request *r = v->request;
    const struct strays_remover remover = {remove_test_file, v};
    char to[BANK_NAME_SIZE];
    bool is_created = false;
    r->place = BANK_STAGING;
    strays_sweep(r, remover);
    if (!strays_allow_writing(r)) {
        return;
    }
    strays_renamed(r->name, to);
    strays_discard(r, remover, r->name, false); /* Left by a probe that died. */
    if (probe_create_twice(v, r->name, &is_created) && probe_rename(v, r->name, to) && probe_drop(v)) {
        probe_mount(v);
        struct statvfs fs;
        bool is_told = fstatvfs(v->staging, &fs) == 0;
        r->free_bytes = is_told ? (uint64_t)fs.f_bavail * fs.f_frsize : 0;
    }
    strays_discard(r, remover, r->name, is_created);
    strays_note_result(r);
}

/* --- One request ----------------------------------------------------------------------------- */

static bool is_file_name(const char *name)
{
    return name[0] != '\0' && strchr(name, '/') == NULL && strcmp(name, ".") != 0 && strcmp(name, "..") != 0;
}

static void act(struct visit *v)
{
    switch (v->request->op) {
    case BANK_CREATE:
        do_create(v);
        break;
    case BANK_STAT:
        directory_stat(v->request, dir_of(v, v->request->place), path_of(v, v->request->place));
        break;
    case BANK_RENAME:
        do_rename(v);
        break;
    case BANK_SYNC:
        do_sync(v);
        break;
    case BANK_REMOVE:
        do_remove(v);
        break;
    case BANK_PROBE:
        do_probe(v);
        break;
    case BANK_WRITE:
        do_write(v);
        break;
    case BANK_KEYS:
        directory_answer(v->request, BANK_FAILED,
                         "a directory endpoint has no host keys. Only SFTP endpoints have them");
        break;
    case BANK_ENCRYPT: /* Not asked of an endpoint (carrier.c). */
    case BANK_UNPACK:
    case BANK_CLOSE: /* No file stays open. */
        break;
    case BANK_LIST:
        directory_list(v->request, dir_of(v, v->request->place), path_of(v, v->request->place));
        break;
    case BANK_READ:
        directory_read(v->request, dir_of(v, v->request->place), path_of(v, v->request->place));
        break;
    case BANK_OPS:
        break;
    }
}

void directory_execute(struct bank_request *r)
{
    directory_execute_within(NULL, r);
}

void directory_execute_within(const struct allowed *allowed, struct bank_request *r)
{
    struct visit v = {.request = r, .allowed = allowed, .staging = -1, .drop = -1};
    r->text[0] = '\0';
    r->size_bytes = 0;
    r->answer = BANK_DOUBT;
    CHECK(is_file_name(r->name));
    CHECK_IMPLIES(r->op == BANK_RENAME, is_file_name(r->to_name));
    if (visit_begin(&v)) {
        act(&v);
    }
    r->is_entry_fault = r->place == BANK_INBOUND; /* Uploads do not depend on an inbound directory. */
    visit_end(&v);
}

/* --- The kind ----------------------------------------------------------------------------------- */

static void key(const struct endpoint_settings *e, struct bytes *out)
{
    bytes_append_span(out, e->staging_dir);
    bytes_append(out, "", 1);
    bytes_append_span(out, e->drop_dir);
}

static void execute(struct bank_request *r, void **session, const struct bank_node *node)
{
    (void)session;
    (void)node;
    directory_execute(r);
}

const struct bank_kind bank_directory = {.key = key, .execute = execute};
