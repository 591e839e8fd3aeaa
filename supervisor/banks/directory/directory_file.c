#define _GNU_SOURCE
#include "supervisor/banks/directory/directory_file.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "supervisor/banks/common/pace.h"
#include "supervisor/banks/directory/directory_answer.h"

/* --- Writing -------------------------------------------------------------------------- */

static int write_all(int fd, struct span data)
{
    while (data.n > 0) {
        ssize_t n = write(fd, data.p, data.n);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n <= 0) {
            errno = n == 0 ? EIO : errno;
            return -1;
        }
        data.p += n;
        data.n -= (size_t)n;
    }
    return 0;
}

static bool write_part(void *impl, uint64_t offset, struct span part)
{
    const int *fd = impl;
    (void)offset; /* Where the last part ended. */
    return write_all(*fd, part) == 0;
}

/* --- Confirming ------------------------------------------------------------------------- */

static int read_all(int dir, const char *name, size_t size, struct bytes *out)
{
    int fd = openat(dir, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) {
        return -1;
    }
    uint8_t *p = bytes_extend(out, size + 1); /* One more: a longer file is found out. */
    out->n = 0;
    while (out->n <= size) {
        ssize_t n = read(fd, p + out->n, size + 1 - out->n);
        if (n < 0 && errno == EINTR) {
            continue;
        }
        if (n < 0) {
            int err = errno;
            (void)close(fd);
            errno = err;
            return -1;
        }
        if (n == 0) {
            break;
        }
        out->n += (size_t)n;
    }
    (void)close(fd);
    return 0;
}

static bool is_content_right(struct bank_request *r, int dir, const char *path)
{
    struct bytes found = BYTES_NONE;
    bool right = false;
    if (read_all(dir, r->name, r->data.n, &found) != 0) {
        directory_answer_errno(r, BANK_DOUBT, errno, "cannot read back a file in", path);
    } else if (r->endpoint->confirm == CONFIRM_READBACK) {
        right = span_eq(span_bytes(&found), r->data);
    } else {
        struct sha256 sha = sha256_of(span_bytes(&found));
        right = memcmp(sha.b, r->sha256.b, sizeof sha.b) == 0;
    }
    if (!right && r->text[0] == '\0') {
        directory_answer(r, BANK_DOUBT,
                         "the data read back differs from the data written. Check the disk or mount");
    }
    bytes_release(&found);
    return right;
}

static bool is_confirmed(struct bank_request *r, int dir, const char *path)
{
    struct stat st;
    switch (r->endpoint->confirm) {
    case CONFIRM_NONE:
        return true;
    case CONFIRM_SIZE:
        if (fstatat(dir, r->name, &st, AT_SYMLINK_NOFOLLOW) != 0) {
            directory_answer_errno(r, BANK_DOUBT, errno, "cannot stat a file in", path);
            return false;
        }
        if ((uint64_t)st.st_size != r->data.n) {
            directory_answer(r, BANK_DOUBT,
                             "the file has the wrong size after writing. Check the disk or mount");
            return false;
        }
        return true;
    case CONFIRM_HASH:
    case CONFIRM_READBACK:
    default:
        return is_content_right(r, dir, path);
    }
}

/* --- One file ------------------------------------------------------------------------------ */

static int write_and_flush(int fd, struct bank_request *r)
{
    int result = pace_write(r, BANK_PIECE_BYTES, write_part, &fd) ? 0 : -1;
    if (result == 0 && r->endpoint->fsync != FLUSH_OFF) {
        result = fsync(fd);
    }
    int err = errno;
    if (close(fd) != 0 && result == 0) {
        return -1;
    }
    errno = err;
    return result;
}

/* The file is for whoever reads the drop directory, and staging may be of another
 * group. Without the right to give it away the mode alone has to do. */
static int give_group(int fd, gid_t group, mode_t mode)
{
    struct stat st;
    if (fstat(fd, &st) != 0 || fchmod(fd, mode) != 0) { /* Whatever the umask. */
        return -1;
    }
    if (st.st_gid != group && fchown(fd, (uid_t)-1, group) != 0 && errno != EPERM) {
        return -1;
    }
    return 0;
}

/* What is left of a try that failed. Nobody was told that it is whole: a full disk must not be filled
 * further, and the bank must not find half a file. A whole one under its final name may be delivered. */
static void take_away(const struct bank_request *r, int dir)
{
    struct stat st;
    bool may_be_delivered = r->op == BANK_WRITE && (fstatat(dir, r->name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
                                                    (uint64_t)st.st_size >= r->data.n);
    if (!may_be_delivered && pace_may_remove(r)) {
        (void)unlinkat(dir, r->name, 0);
    }
}

bool directory_file_create(struct bank_request *r, int dir, const char *path, gid_t group)
{
    mode_t mode = r->endpoint->mode != 0 ? r->endpoint->mode : BANK_FILE_MODE;
    int fd = openat(dir, r->name, O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, mode);
    if (fd < 0) {
        directory_answer_errno(r, errno == EEXIST ? BANK_EXISTS : directory_answer_for(errno), errno,
                               "cannot create a file in", path);
        return false;
    }
    if (give_group(fd, group, mode) != 0) { /* Before the flush, which makes it last. */
        directory_answer_errno(r, BANK_DOUBT, errno, "cannot set the group of a file in", path);
        (void)close(fd);
        take_away(r, dir);
        return false;
    }
    if (write_and_flush(fd, r) != 0) {
        directory_answer_errno(r, BANK_DOUBT, errno, "cannot write a file in", path);
        take_away(r, dir);
        return false;
    }
    if (r->op != BANK_WRITE && !is_confirmed(r, dir, path)) {
        return false;
    }
    r->answer = BANK_OK;
    return true;
}
