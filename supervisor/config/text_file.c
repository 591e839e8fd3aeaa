#include "supervisor/config/text_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/limits.h"

enum sg_err text_file_read(const char *path, struct bytes *out, char *why, size_t why_size)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    int error = errno;
    ssize_t n;

    if (fd < 0) {
        (void)snprintf(why, why_size, "%s: %s", path, strerror(error));
        return error == ENOENT ? SG_NOTFOUND : SG_IO;
    }
    do {
        uint8_t piece[4096];
        n = read(fd, piece, sizeof piece);
        if (n > 0) {
            bytes_append(out, piece, (size_t)n);
        }
    } while (n > 0 && out->n <= CONFIG_SIZE_MAX_BYTES);
    if (n < 0) {
        (void)snprintf(why, why_size, "%s: %s", path, strerror(errno));
    }
    (void)close(fd);
    return n < 0 ? SG_IO : SG_OK;
}

bool text_file_is_guarded(const char *path, char *why, size_t why_size)
{
    struct stat st;
    if (stat(path, &st) != 0 || (st.st_mode & S_IWOTH) == 0) {
        return true;
    }
    (void)snprintf(why, why_size,
                   "%s: the file is world-writable. Run 'chmod o-w' on it, and check its contents", path);
    return false;
}
