#define _GNU_SOURCE /* O_DIRECT, statx() */

#include "storage/journal/file_disk.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "proto/base/logger.h"
#include "proto/base/mem.h"

#define WRITE_STEP_BYTES (256u << 10)

struct file_disk {
    int fd;
    int direct_fd; /* The same file past the system's cache, for writing; -1: the file system has no such way. */
    uint8_t *room; /* WRITE_STEP_BYTES and a sector: such writes want memory that begins with one. */
    char *path;
    dev_t device; /* Of the file that is open. */
    ino_t inode;
    uint64_t size;
};

static enum sg_err failed(const struct file_disk *f, const char *op)
{
    char text[128];
    LOG(JOURNAL_FAILED, NULL, "file=%s op=%s error=%s", LOG_TEXT(f->path), op,
        LOG_TEXT(strerror_r(errno, text, sizeof(text))));
    return SG_IO;
}

static uint64_t file_size(void *impl)
{
    return ((const struct file_disk *)impl)->size;
}

/* Past the cache a write and its flush take half the time. data NULL: zeros. */
static bool write_all(const struct file_disk *f, uint64_t at, const uint8_t *data, uint64_t size)
{
    uint8_t *sectors = f->room + (DISK_SECTOR_BYTES - (uintptr_t)f->room % DISK_SECTOR_BYTES);
    for (uint64_t done = 0; done < size;) {
        size_t n = size - done < WRITE_STEP_BYTES ? (size_t)(size - done) : WRITE_STEP_BYTES;
        if (data == NULL) {
            memset(sectors, 0, n);
        } else {
            memcpy(sectors, data + done, n);
        }
        ssize_t written = f->direct_fd < 0 ? -1 : pwrite(f->direct_fd, sectors, n, (off_t)(at + done));
        if (f->direct_fd < 0 ||
            (written < 0 && errno == EINVAL)) { /* Larger sectors, or behind a short write. */
            written = pwrite(f->fd, sectors, n, (off_t)(at + done));
        }
        if (written < 0 && errno != EINTR) {
            return false;
        }
        done += written > 0 ? (uint64_t)written : 0;
    }
    return true;
}

/* Written and not only allocated: a flush of a block then changes no list of extents. */
static enum sg_err file_grow(void *impl, uint64_t size)
{
    struct file_disk *f = impl;
    if (!write_all(f, f->size, NULL, size > f->size ? size - f->size : 0) || fsync(f->fd) != 0) {
        return failed(f, "grow");
    }
    f->size = size;
    return SG_OK;
}

static enum sg_err file_read(void *impl, uint64_t at, void *out, size_t n)
{
    const struct file_disk *f = impl;
    if (at > f->size || n > f->size - at) {
        return SG_INVALID;
    }
    for (size_t done = 0; done < n;) {
        ssize_t got = pread(f->fd, (uint8_t *)out + done, n - done, (off_t)(at + done));
        if (got == 0 || (got < 0 && errno != EINTR)) {
            return failed(f, "read");
        }
        done += got > 0 ? (size_t)got : 0;
    }
    return SG_OK;
}

static enum sg_err file_write(void *impl, uint64_t at, struct span data)
{
    const struct file_disk *f = impl;
    CHECK(at % DISK_SECTOR_BYTES == 0);
    CHECK(data.n % DISK_SECTOR_BYTES == 0);
    CHECK(at + data.n <= f->size);
    /* From the end: a process that is killed between two steps leaves the first sector as it was. A kill also
     * interrupts a write to the cache between any two pages, so there that sector is a step of its own. */
    for (size_t end = data.n; end > 0;) {
        size_t from = (end - 1) / WRITE_STEP_BYTES * WRITE_STEP_BYTES;
        from = from == 0 && f->direct_fd < 0 && end > DISK_SECTOR_BYTES ? DISK_SECTOR_BYTES : from;
        if (!write_all(f, at + from, data.p + from, end - from)) {
            return failed(f, "write");
        }
        end = from;
    }
    return SG_OK;
}

/* The system goes on writing to a file that has no name any more, and reports success. The question is not about the
 * file's times: after such a one Linux notes the next write's time exactly, and its flush writes the inode, too. */
static bool is_in_place(const struct file_disk *f)
{
    struct statx st;
    return statx(AT_FDCWD, f->path, 0, STATX_INO, &st) == 0 &&
           makedev(st.stx_dev_major, st.stx_dev_minor) == f->device && st.stx_ino == f->inode;
}

static enum sg_err file_flush(void *impl)
{
    const struct file_disk *f = impl;
    if (fdatasync(f->fd) != 0) {
        return failed(f, "flush");
    }
    if (!is_in_place(f)) {
        LOG(JOURNAL_LOST, NULL, "file=%s", LOG_TEXT(f->path));
        return SG_IO;
    }
    return SG_OK;
}

static void file_close(void *impl)
{
    struct file_disk *f = impl;
    (void)close(f->fd);
    if (f->direct_fd >= 0) {
        (void)close(f->direct_fd);
    }
    mem_free(f->room);
    mem_free(f->path);
    mem_free(f);
}

static const struct disk_ops file_ops = {
    .size = file_size,
    .grow = file_grow,
    .read = file_read,
    .write = file_write,
    .flush = file_flush,
    .close = file_close,
};

/* A new file is on the disk before its name is. */
static bool sync_name(const char *dir)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    bool is_done = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return is_done;
}

enum sg_err file_disk_open(const char *dir, const char *name, bool read_only, struct disk *out, char *why,
                           size_t why_size)
{
    char path[PATH_MAX];
    char text[128] = "";
    struct stat st;
    int n = snprintf(path, sizeof(path), "%s/%s", dir, name);
    if (n < 0 || (size_t)n >= sizeof(path)) {
        (void)snprintf(why, why_size, "%.80s...: the path is too long", dir);
        return SG_IO;
    }
    int fd = open(path, (read_only ? O_RDONLY : O_RDWR | O_CREAT) | O_CLOEXEC, 0600);
    enum sg_err err = fd < 0 && read_only && errno == ENOENT ? SG_NOTFOUND : SG_IO;
    if (fd < 0 || fstat(fd, &st) != 0 || (!read_only && !sync_name(dir))) {
        (void)snprintf(why, why_size, "%s: %s", path, strerror_r(errno, text, sizeof(text)));
        if (fd >= 0) {
            (void)close(fd);
        }
        return err;
    }
    struct file_disk *f = mem_zalloc(1, sizeof(*f));
    f->fd = fd;
    f->direct_fd = read_only ? -1 : open(path, O_WRONLY | O_DIRECT | O_CLOEXEC);
    f->room = read_only ? NULL : mem_alloc(WRITE_STEP_BYTES + DISK_SECTOR_BYTES);
    f->path = mem_strdup(path);
    f->device = st.st_dev;
    f->inode = st.st_ino;
    f->size = (uint64_t)st.st_size / DISK_SECTOR_BYTES * DISK_SECTOR_BYTES;
    *out = (struct disk){&file_ops, f};
    return SG_OK;
}
