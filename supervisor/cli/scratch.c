#define _GNU_SOURCE /* mkostemp() */
#include "supervisor/cli/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "supervisor/cli/verbs.h"

#define COPY_BYTES (64u << 10)
#define DROP_BYTES (2u << 20) /* A multiple of any size of pages. */

static const char *scratch_dir(void)
{
    const char *dir = getenv("TMPDIR");
    return dir != NULL && dir[0] != '\0' ? dir : "/var/tmp";
}

enum cli_exit scratch_fail(const struct cli *c, const char *why)
{
    return cli_fail(c, CLI_FAILED, "a scratch file in %s: %s: set TMPDIR to a directory that has room",
                    scratch_dir(), why);
}

FILE *scratch_open(const struct cli *c)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/shardgate-XXXXXX", scratch_dir());
    int fd = mkostemp(path, O_CLOEXEC);
    FILE *f = fd >= 0 && unlink(path) == 0 ? fdopen(fd, "w+b") : NULL;
    if (f == NULL) {
        (void)scratch_fail(c, strerror(errno));
    }
    if (f == NULL && fd >= 0) {
        (void)close(fd);
    }
    return f;
}

enum cli_exit scratch_rewind(const struct cli *c, FILE *f)
{
    if (fflush(f) != 0 || fseeko(f, 0, SEEK_SET) != 0) {
        return scratch_fail(c, strerror(errno));
    }
    return ferror(f) != 0 ? scratch_fail(c, "not all of it could be written") : CLI_DONE;
}

/* --- Inputs ------------------------------------------------------------------------------------ */

/* How the system says that a mapped file has become shorter, or that its disk has failed. */
static void on_bus(int number)
{
    static const char text[] = "\nshardgate: a file was cut short, or could not be read, while it was in "
                               "use: the output is not whole\n";
    (void)number;
    ssize_t written = write(STDERR_FILENO, text, sizeof text - 1);
    (void)written;
    _exit(CLI_FAILED);
}

static enum cli_exit map(const struct cli *c, int fd, struct input *in)
{
    struct stat st;
    void *p = NULL;
    if (fstat(fd, &st) != 0 || (st.st_size > 0 && (p = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE,
                                                            fd, 0)) == MAP_FAILED)) {
        return cli_fail(c, CLI_FAILED, "%s: %s", in->name, strerror(errno));
    }
    CHECK(sigaction(SIGBUS, &(struct sigaction){.sa_handler = on_bus}, NULL) == 0);
    in->all = span_of(p, (size_t)st.st_size);
    return CLI_DONE;
}

enum cli_exit input_replace(const struct cli *c, struct input *in, FILE *scratch)
{
    enum cli_exit status = scratch_rewind(c, scratch);
    input_close(in);
    return status == CLI_DONE ? map(c, fileno(scratch), in) : status;
}

static enum cli_exit copy(const struct cli *c, int fd, struct input *in)
{
    uint8_t data[COPY_BYTES];
    FILE *scratch = scratch_open(c);
    enum cli_exit status = scratch == NULL ? CLI_FAILED : CLI_DONE;
    ssize_t n;
    while (status == CLI_DONE && (n = read(fd, data, sizeof data)) != 0) {
        if (n < 0 && errno != EINTR) {
            status = cli_fail(c, CLI_FAILED, "%s: %s", in->name, strerror(errno));
        } else if (n > 0 && fwrite(data, 1, (size_t)n, scratch) != (size_t)n) {
            status = scratch_fail(c, strerror(errno));
        }
    }
    status = status == CLI_DONE ? input_replace(c, in, scratch) : status;
    if (scratch != NULL) {
        (void)fclose(scratch);
    }
    return status;
}

enum cli_exit input_open(const struct cli *c, const char *path, struct input *out)
{
    struct stat st;
    bool is_stdin = strcmp(path, "-") == 0;
    int fd = is_stdin ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    *out = (struct input){.name = is_stdin ? "standard input" : path};
    if (fd < 0) {
        return cli_fail(c, CLI_FAILED, "%s: %s", path, strerror(errno));
    }
    bool is_plain = !is_stdin && fstat(fd, &st) == 0 && S_ISREG(st.st_mode);
    enum cli_exit status = is_plain ? map(c, fd, out) : copy(c, fd, out);
    if (!is_stdin) {
        (void)close(fd);
    }
    return status;
}

void input_passed(struct input *in, size_t offset_bytes)
{
    size_t before = offset_bytes - offset_bytes % DROP_BYTES;
    if (before !=
        in->dropped_bytes) { /* Advice: where it is not taken, the system drops the pages when it must. */
        (void)madvise((void *)(uintptr_t)in->all.p, before < in->dropped_bytes ? in->all.n : before,
                      MADV_DONTNEED);
    }
    in->dropped_bytes = before;
}

void input_close(struct input *in)
{
    if (in->all.n > 0) {
        (void)munmap((void *)(uintptr_t)in->all.p, in->all.n);
    }
    *in = (struct input){.name = in->name};
}
