#define _GNU_SOURCE /* strerrordesc_np() */
#include "supervisor/banks/common/secret.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/limits.h"
#include "proto/base/mem.h"

bool secret_path(const char *dir, struct span name, char *out, size_t size, char *why, size_t why_size)
{
    if (dir[0] == '\0') {
        (void)snprintf(why, why_size, "this node has no secrets_dir. Set it in the node file");
        return false;
    }
    if (name.n == 0 || name.n > SECRET_NAME_SIZE_MAX || memchr(name.p, '/', name.n) != NULL ||
        memchr(name.p, 0, name.n) != NULL || span_is(name, ".") || span_is(name, "..")) {
        (void)snprintf(why, why_size,
                       "a secret must be the name of a file in secrets_dir, without a directory");
        return false;
    }
    int n = snprintf(out, size, "%s/%.*s", dir, (int)name.n, (const char *)name.p);
    if (n < 0 || (size_t)n >= size) {
        (void)snprintf(why, why_size, "the secrets_dir path is too long. Set a shorter one in the node file");
        return false;
    }
    return true;
}

static bool refuse(char *why, size_t why_size, struct span name, const char *what)
{
    (void)snprintf(why, why_size, "cannot use secret %.*s in secrets_dir: %s. Fix the file on this node",
                   (int)name.n, (const char *)name.p, what);
    return false;
}

static bool read_whole(int fd, struct secret *out)
{
    size_t n = 0;
    while (n < out->size) {
        ssize_t got = read(fd, out->text + n, out->size - n);
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got < 0) {
            return false;
        }
        if (got == 0) {
            break;
        }
        n += (size_t)got;
    }
    if (n == out->size) {
        errno = EFBIG;
        return false;
    }
    out->text[n] = '\0';
    out->n = n;
    return true;
}

bool secret_read_bytes(const char *dir, struct span name, struct secret *out, char *why, size_t why_size)
{
    char path[2 * PATH_SIZE_MAX];
    struct stat st;
    *out = (struct secret){.text = NULL};
    if (!secret_path(dir, name, path, sizeof path, why, why_size)) {
        return false;
    }
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    if (fd < 0) {
        return refuse(why, why_size, name, strerrordesc_np(errno));
    }
    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode) || (st.st_mode & S_IRWXO) != 0) {
        (void)close(fd);
        return refuse(why, why_size, name,
                      "it must be a regular file that other users cannot read ('chmod o= FILE')");
    }
    out->size = SECRET_SIZE_MAX_BYTES + 1;
    out->text = mem_alloc(out->size);
    bool is_read = read_whole(fd, out);
    int err = errno;
    (void)close(fd);
    if (!is_read || out->n == 0) {
        secret_release(out);
        return refuse(why, why_size, name, is_read ? "it is empty" : strerrordesc_np(err));
    }
    return true;
}

bool secret_read(const char *dir, struct span name, struct secret *out, char *why, size_t why_size)
{
    if (!secret_read_bytes(dir, name, out, why, why_size)) {
        return false;
    }
    out->n -= out->text[out->n - 1] == '\n';
    out->n -= out->n > 0 && out->text[out->n - 1] == '\r';
    out->text[out->n] = '\0';
    if (out->text[0] == '\0') {
        secret_release(out);
        return refuse(why, why_size, name, "it is empty");
    }
    return true;
}

void secret_release(struct secret *s)
{
    if (s->text != NULL) {
        explicit_bzero(s->text, s->size);
        mem_free(s->text);
    }
    *s = (struct secret){.text = NULL};
}
