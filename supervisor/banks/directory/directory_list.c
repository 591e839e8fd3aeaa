#define _GNU_SOURCE /* statx() */
#include "supervisor/banks/directory/directory_list.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "supervisor/banks/directory/directory_answer.h"

#define PIECE_BYTES 16384

/* A network file system may remember names, present or absent, for as long as it believes that their
 * directory has not changed. To ask its server for the directory itself settles that. */
static void look_anew(int dir)
{
    struct statx now;
    (void)statx(dir, "", AT_EMPTY_PATH | AT_STATX_FORCE_SYNC, STATX_MTIME | STATX_CTIME, &now);
}

void directory_stat(struct bank_request *r, int in, const char *path)
{
    struct stat st;
    look_anew(in);
    if (fstatat(in, r->name, &st, AT_SYMLINK_NOFOLLOW) == 0) {
        r->size_bytes = (uint64_t)st.st_size;
        r->changed_ms = (int64_t)st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000;
        r->answer = BANK_OK;
    } else if (errno == ENOENT) {
        r->answer = BANK_ABSENT;
    } else {
        directory_answer_errno(r, directory_answer_for(errno), errno, "cannot check for a file in", path);
    }
}

/* Links count as files: what they lead to is not looked at. */
static bool is_directory(int dir, const struct dirent *e)
{
    struct stat st;
    if (e->d_type != DT_UNKNOWN) {
        return e->d_type == DT_DIR;
    }
    return fstatat(dir, e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISDIR(st.st_mode);
}

void directory_list(struct bank_request *r, int in, const char *path)
{
    int fd = openat(in, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC); /* With a place of its own. */
    DIR *dir = fd >= 0 ? fdopendir(fd) : NULL;
    const struct dirent *e = NULL;
    unsigned seen = 0;
    int err = errno;

    bank_list_begin(r);
    if (dir != NULL) {
        while ((errno = 0, e = readdir(dir)) != NULL && seen++ < BANK_VISITS_MAX) {
            if (is_directory(fd, e)) {
                bank_list_add_directory(r, span_str(e->d_name));
            } else {
                bank_list_add(r, span_str(e->d_name));
            }
        }
        err = e == NULL ? errno : 0;
        r->is_cut = e != NULL;
        (void)closedir(dir);
    } else if (fd >= 0) {
        (void)close(fd);
    }
    if (err != 0) {
        bank_list_drop(r);
        directory_answer_errno(r, BANK_FAILED, err, "cannot list", path);
        return;
    }
    bank_list_end(r);
    r->answer = BANK_OK;
}

void directory_read(struct bank_request *r, int in, const char *path)
{
    int fd = openat(in, r->name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    int err = fd < 0 ? errno : 0;
    size_t wanted = bank_read_max(r);
    ssize_t n = 1;
    while (err == 0 && n > 0 && r->content.n <= wanted) {
        uint8_t piece[PIECE_BYTES];
        n = pread(fd, piece, sizeof piece, (off_t)(r->from + r->content.n));
        err = n < 0 && errno != EINTR ? errno : 0;
        bytes_append(&r->content, piece, n > 0 ? (size_t)n : 0);
        n = n < 0 && err == 0 ? 1 : n;
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    r->is_cut = r->content.n > wanted;
    r->content.n = r->is_cut ? wanted : r->content.n;
    if (err == ENOENT) {
        r->answer = BANK_ABSENT;
    } else if (err != 0) {
        bytes_release(&r->content);
        directory_answer_errno(r, directory_answer_for(err), err, "cannot read a file in", path);
    } else {
        r->answer = BANK_OK;
    }
}
