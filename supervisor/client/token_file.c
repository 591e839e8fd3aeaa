#include "supervisor/client/token_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum sg_err token_file_read(const char *path, char out[TOKEN_TEXT_SIZE], char *why, size_t why_size)
{
    char text[TOKEN_TEXT_SIZE + 2] = ""; /* A line end, and one more to see that there is nothing else. */
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    struct stat st;
    struct token token;

    out[0] = '\0';
    if (fd < 0 || fstat(fd, &st) != 0) {
        (void)snprintf(why, why_size, "token %s: %s", path, strerror(errno));
        if (fd >= 0) {
            (void)close(fd);
        }
        return SG_IO;
    }
    if ((st.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
        (void)close(fd);
        (void)snprintf(why, why_size,
                       "token file %s is accessible to other users. Run 'chmod 600' on it, and replace the "
                       "token if it may have been read",
                       path);
        return SG_REFUSED;
    }
    ssize_t n = read(fd, text, sizeof text - 1);
    (void)close(fd);
    text[n == TOKEN_TEXT_SIZE && text[n - 1] == '\n' ? (size_t)n - 1 : n > 0 ? (size_t)n : 0] = '\0';
    if (!token_read(span_str(text), &token)) {
        (void)snprintf(why, why_size,
                       "token file %s does not contain a token. Create one with 'shardgate tokens create'",
                       path);
        explicit_bzero(text, sizeof text);
        return SG_INVALID;
    }
    memcpy(out, text, TOKEN_TEXT_SIZE);
    explicit_bzero(text, sizeof text);
    return SG_OK;
}
