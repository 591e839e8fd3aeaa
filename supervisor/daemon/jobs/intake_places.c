#define _GNU_SOURCE /* renameat2(), statx(), strerrordesc_np() */
#include "supervisor/daemon/jobs/intake_places.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* A directory that files can be put into and taken from. */
static bool is_usable(const char *path, struct statx *st, struct bytes *why)
{
    bool is_known = statx(AT_FDCWD, path, 0, STATX_TYPE | STATX_MNT_ID, st) == 0;
    bool is_other = is_known && !S_ISDIR(st->stx_mode);
    if (is_known && !is_other && faccessat(AT_FDCWD, path, W_OK | X_OK, AT_EACCESS) == 0) {
        return true;
    }
    bytes_printf(why, "%s: %s", path, strerrordesc_np(is_other ? ENOTDIR : errno));
    return false;
}

/* One file system that is mounted twice, as for a unit with a sandbox, is two to rename(). */
static bool is_one_mount(const struct statx *a, const struct statx *b)
{
    return a->stx_dev_major == b->stx_dev_major && a->stx_dev_minor == b->stx_dev_minor &&
           a->stx_mnt_id == b->stx_mnt_id;
}

bool intake_places_check(const struct intake_config *c, struct bytes *why)
{
    const char *const others[] = {c->done_dir, c->failed_dir};
    struct statx dir;
    struct statx other;
    if (!is_usable(c->dir, &dir, why)) {
        return false;
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        if (!is_usable(others[i], &other, why)) {
            return false;
        }
        if (!is_one_mount(&dir, &other)) {
            bytes_printf(why,
                         "cannot move files to %s from %s, which is on a different file system or mount. Put "
                         "all intake directories on the same mount",
                         others[i], c->dir);
            return false;
        }
    }
    return true;
}

unsigned intake_reasons_count(const struct intake_config *c)
{
    DIR *dir = opendir(c->failed_dir);
    const struct dirent *e;
    unsigned count = 0;
    while (dir != NULL && (e = readdir(dir)) != NULL) {
        size_t n = strlen(e->d_name);
        bool is_longer = n > strlen(INTAKE_REASON);
        count += is_longer && strcmp(e->d_name + n - strlen(INTAKE_REASON), INTAKE_REASON) == 0 ? 1 : 0;
    }
    if (dir != NULL) {
        (void)closedir(dir);
    }
    return count;
}

/* false: errno says why not. */
static bool move(const char *from, const char *dir, const char *name, char to[INTAKE_PATH_SIZE])
{
    (void)snprintf(to, INTAKE_PATH_SIZE, "%s/%s", dir, name);
    for (unsigned i = 2; i <= INTAKE_SAME_NAME_MAX; i++) {
        struct stat st;
        int result = renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE);
        if (result != 0 && (errno == EINVAL || errno == ENOSYS)) { /* A file system that can't, as NFS. */
            bool is_taken = lstat(to, &st) == 0;
            result = is_taken ? -1 : rename(from, to);
            errno = is_taken ? EEXIST : errno;
        }
        if (result == 0 || errno != EEXIST) {
            return result == 0;
        }
        (void)snprintf(to, INTAKE_PATH_SIZE, "%s/%s.%u", dir, name, i);
    }
    return false;
}

static bool is_as_read(const char *path, const struct stat *read)
{
    struct stat st;
    return lstat(path, &st) == 0 && st.st_size == read->st_size &&
           st.st_mtim.tv_sec == read->st_mtim.tv_sec && st.st_mtim.tv_nsec == read->st_mtim.tv_nsec;
}

/* Looked at before, so that a new file stays where it was put; and after, as it may have come in between: then it goes
 * back. */
enum sg_err intake_move(const struct intake_config *c, const char *to_dir, const char *name,
                        const struct stat *read, char moved[INTAKE_PATH_SIZE], struct bytes *why)
{
    char from[INTAKE_PATH_SIZE];
    char back[INTAKE_PATH_SIZE];
    (void)snprintf(from, sizeof from, "%s/%s", c->dir, name);
    if (!is_as_read(from, read)) {
        return SG_NOTFOUND;
    }
    if (!move(from, to_dir, name, moved)) {
        if (errno == ENOENT) {
            return SG_NOTFOUND;
        }
        bytes_printf(why, "cannot move the file to %s: %s", to_dir, strerrordesc_np(errno));
        return SG_IO;
    }
    if (is_as_read(moved, read)) {
        return SG_OK;
    }
    if (!move(moved, c->dir, name, back)) {
        bytes_printf(why,
                     "%s was moved by mistake: it replaced a file of the same name during intake. It was not "
                     "processed, and cannot be moved back to the intake directory: %s",
                     moved, strerrordesc_np(errno));
        return SG_IO;
    }
    return SG_NOTFOUND;
}
