/* An FTP server that writes anything: each answer is given to one command at most, what is read fits
 * its room, and a listing has the same names however it is cut in parts. */
#include <string.h>

#include "proto/base/check.h"
#include "supervisor/banks/ftp/ftp_text.h"
#include "tests/fuzz/fuzz.h"

static struct span next_line(struct span *in)
{
    const uint8_t *end = in->n > 0 ? memchr(in->p, '\n', in->n) : NULL;
    size_t n = end == NULL ? in->n : (size_t)(end - in->p) + 1;
    struct span line = span_of(in->p, n);
    *in = span_of(in->p + n, in->n - n);
    return line;
}

/* Lines that begin with '>' are sent, the others come. */
static void talk(struct span in)
{
    static const char *const commands[] = {"SIZE /x", "PWD"};
    struct ftp_reply replies[2];
    struct ftp_talk t = {.is_ascii = true};
    char path[16];
    uint64_t size;

    ftp_talk_begin(&t, commands, 2, replies);
    while (in.n > 0) {
        struct span line = next_line(&in);
        if (line.p[0] == '>') {
            ftp_talk_sent(&t, span_of(line.p + 1, line.n - 1));
        } else {
            ftp_talk_came(&t, line);
        }
    }
    for (size_t i = 0; i < 2; i++) {
        CHECK(memchr(replies[i].text, 0, sizeof replies[i].text) != NULL);
        CHECK_IMPLIES(replies[i].code != 0, replies[i].is_asked);
        (void)ftp_size_read(replies[i].text, &size);
        if (ftp_path_read(replies[i].text, path, sizeof path)) {
            CHECK(strlen(path) < sizeof path);
        }
    }
}

static void collect(void *arg, struct span name)
{
    struct bytes *all = arg;
    CHECK(name.n > 0 && memchr(name.p, '/', name.n) == NULL && memchr(name.p, '\n', name.n) == NULL);
    bytes_append_span(all, name);
    bytes_append(all, "\n", 1);
}

static void list(struct span in, size_t part, struct bytes *all)
{
    struct ftp_names names = {.take = collect, .arg = all};
    while (in.n > 0) {
        size_t n = in.n < part ? in.n : part;
        ftp_names_take(&names, span_of(in.p, n));
        in = span_of(in.p + n, in.n - n);
    }
    ftp_names_end(&names);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span in = span_of(data, size);
    struct bytes whole = BYTES_NONE;
    struct bytes parts = BYTES_NONE;

    fuzz_begin();
    size_t part = 1 + fuzz_choose(&in, 7);
    talk(in);
    list(in, SIZE_MAX, &whole);
    list(in, part, &parts);
    CHECK(span_eq(span_bytes(&whole), span_bytes(&parts)));
    bytes_release(&whole);
    bytes_release(&parts);
    return 0;
}
