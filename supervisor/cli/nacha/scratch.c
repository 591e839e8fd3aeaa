#define _GNU_SOURCE /* mkostemp() */
#include "supervisor/cli/nacha/scratch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shard/ach/format/form.h"
#include "supervisor/cli/verbs.h"

#define COPY_BYTES (64u << 10)
#define DROP_BYTES (2u << 20) /* A multiple of any size of pages. */

static const char *scratch_dir(void)
{
    const char *dir = getenv("TMPDIR");
    return dir != NULL && dir[0] != '\0' ? dir : "/var/tmp";
}

/* NULL: errno says why. */
static FILE *scratch_file(void)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/shardgate-XXXXXX", scratch_dir());
    int fd = mkostemp(path, O_CLOEXEC);
    FILE *f = fd >= 0 && unlink(path) == 0 ? fdopen(fd, "w+b") : NULL;
    if (f == NULL && fd >= 0) {
        int error = errno;
        (void)close(fd);
        errno = error;
    }
    return f;
}

struct spool *scratch_spool_new(void)
{
    return spool_new(access(scratch_dir(), W_OK | X_OK) == 0 ? scratch_dir() : NULL);
}

enum cli_exit scratch_fail(const struct cli *c, const char *why)
{
    return cli_fail(c, CLI_FAILED,
                    "cannot use a scratch file in %s: %s. Set TMPDIR to a directory with free space",
                    scratch_dir(), why);
}

FILE *scratch_open(const struct cli *c)
{
    FILE *f = scratch_file();
    if (f == NULL) {
        (void)scratch_fail(c, strerror(errno));
    }
    return f;
}

enum cli_exit scratch_rewind(const struct cli *c, FILE *f)
{
    if (fflush(f) != 0 || fseeko(f, 0, SEEK_SET) != 0) {
        return scratch_fail(c, strerror(errno));
    }
    return ferror(f) != 0 ? scratch_fail(c, "a write to it was incomplete") : CLI_DONE;
}

/* --- Inputs ------------------------------------------------------------------------------------ */

/* How the system says that a mapped file has become shorter, or that its disk has failed. */
static void on_bus(int number)
{
    static const char text[] =
        "\nshardgate: a file was truncated or became unreadable while in use. The output is incomplete. "
        "Check the input file and the disk, and run the command again\n";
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

static enum cli_exit fail_size(const struct cli *c, const struct input *in)
{
    return cli_fail(c, CLI_FAILED, "%s is larger than %llu GiB. Split it into smaller files", in->name,
                    INPUT_SIZE_MAX_BYTES >> 30);
}

/* Read until the end, or until memory holds more than size_max. */
static enum cli_exit read_some(const struct cli *c, int fd, size_t size_max, struct input *in, bool *is_end)
{
    while (!*is_end && in->memory.n <= size_max) {
        ssize_t n = read(fd, bytes_extend(&in->memory, COPY_BYTES), COPY_BYTES);
        in->memory.n -= COPY_BYTES - (n > 0 ? (size_t)n : 0);
        *is_end = n == 0;
        if (n < 0 && errno != EINTR) {
            return cli_fail(c, CLI_FAILED, "%s: %s", in->name, strerror(errno));
        }
    }
    return CLI_DONE;
}

/* Write what memory holds, and the rest of fd, to scratch. */
static enum cli_exit copy_to(const struct cli *c, int fd, struct input *in, FILE *scratch)
{
    enum cli_exit status = CLI_DONE;
    bool is_end = false;
    for (uint64_t size = in->memory.n; status == CLI_DONE && in->memory.n > 0; size += in->memory.n) {
        if (size > INPUT_SIZE_MAX_BYTES) {
            return fail_size(c, in);
        }
        if (fwrite(in->memory.p, 1, in->memory.n, scratch) != in->memory.n) {
            return scratch_fail(c, strerror(errno));
        }
        bytes_clear(&in->memory);
        status = read_some(c, fd, 0, in, &is_end);
    }
    return status == CLI_DONE ? input_replace(c, in, scratch) : status;
}

static enum cli_exit copy(const struct cli *c, int fd, struct input *in)
{
    bool is_end = false;
    enum cli_exit status = read_some(c, fd, INPUT_SMALL_BYTES, in, &is_end);
    FILE *scratch = status == CLI_DONE && !is_end ? scratch_file() : NULL;
    int error = errno;
    if (scratch != NULL) {
        status = copy_to(c, fd, in, scratch);
        (void)fclose(scratch);
        return status;
    }
    status = status == CLI_DONE ? read_some(c, fd, INPUT_MEMORY_MAX_BYTES - COPY_BYTES, in, &is_end) : status;
    in->all = span_bytes(&in->memory);
    return status == CLI_DONE && !is_end ? scratch_fail(c, strerror(error)) : status;
}

static enum cli_exit convert_large(const struct cli *c, enum charset charset, struct input *in)
{
    struct bytes text = BYTES_NONE;
    FILE *scratch = scratch_open(c);
    if (scratch == NULL) {
        return CLI_FAILED;
    }
    for (struct span rest = in->all; rest.n > 0; bytes_clear(&text)) {
        charset_decode(charset, &rest, COPY_BYTES, &text);
        (void)fwrite(text.p, 1, text.n, scratch); /* input_replace() reports an error. */
        input_passed(in, in->all.n - rest.n);
    }
    enum cli_exit status = input_replace(c, in, scratch);
    (void)fclose(scratch);
    bytes_release(&text);
    return status;
}

/* Convert the input to UTF-8. A NACHA file stays as it is, because its reader counts columns in the file's encoding. */
static enum cli_exit convert(const struct cli *c, struct input *in)
{
    enum charset charset = charset_detect(in->all);
    struct bytes text = BYTES_NONE;
    struct span rest = in->all;
    if (charset == CHARSET_ASCII || ach_form_is_nacha(in->all)) {
        return CLI_DONE;
    }
    if (in->all.n > INPUT_SMALL_BYTES) {
        return convert_large(c, charset, in);
    }
    charset_decode(charset, &rest, rest.n, &text);
    input_close(in);
    in->memory = text;
    in->all = span_bytes(&text);
    return CLI_DONE;
}

static enum cli_exit open_input(const struct cli *c, const char *path, bool is_copied, struct input *out)
{
    struct stat st;
    bool is_stdin = strcmp(path, "-") == 0;
    int fd = is_stdin ? STDIN_FILENO : open(path, O_RDONLY | O_CLOEXEC);
    *out = (struct input){.name = is_stdin ? "standard input" : path};
    if (fd < 0) {
        return cli_fail(c, CLI_FAILED, "%s: %s", path, strerror(errno));
    }
    bool is_plain = fstat(fd, &st) == 0 && S_ISREG(st.st_mode);
    enum cli_exit status = is_plain && !is_stdin && !is_copied                       ? map(c, fd, out)
                           : is_plain && (uint64_t)st.st_size > INPUT_SIZE_MAX_BYTES ? fail_size(c, out)
                                                                                     : copy(c, fd, out);
    if (!is_stdin) {
        (void)close(fd);
    }
    status = status == CLI_DONE ? convert(c, out) : status;
    if (status != CLI_DONE) {
        input_close(out);
    }
    return status;
}

enum cli_exit input_open(const struct cli *c, const char *path, struct input *out)
{
    return open_input(c, path, false, out);
}

enum cli_exit input_open_copy(const struct cli *c, const char *path, struct input *out)
{
    return open_input(c, path, true, out);
}

void input_passed(struct input *in, size_t offset_bytes)
{
    size_t before = offset_bytes - offset_bytes % DROP_BYTES;
    /* Advice: where it is not taken, the system drops the pages when it must. */
    if (before != in->dropped_bytes && in->memory.p == NULL) {
        (void)madvise((void *)(uintptr_t)in->all.p, before < in->dropped_bytes ? in->all.n : before,
                      MADV_DONTNEED);
    }
    in->dropped_bytes = before;
}

void input_close(struct input *in)
{
    if (in->all.n > 0 && in->memory.p == NULL) {
        (void)munmap((void *)(uintptr_t)in->all.p, in->all.n);
    }
    bytes_release(&in->memory);
    *in = (struct input){.name = in->name};
}
