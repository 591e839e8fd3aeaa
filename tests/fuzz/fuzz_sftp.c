/* An SFTP server that answers anything: what is asked ends, one way or another, and no
 * answer gets past the room that was made for it. */
#include <string.h>

#include "proto/base/check.h"
#include "shard/ports/bank.h"
#include "supervisor/banks/sftp/sftp_call.h"
#include "supervisor/banks/sftp/sftp_together.h"
#include "tests/fuzz/fuzz.h"

static bool swallow(void *impl, const void *p, size_t n)
{
    (void)impl;
    (void)p;
    (void)n;
    return true;
}

static size_t serve(void *impl, void *p, size_t n)
{
    struct span *in = impl;
    n = n < in->n ? n : in->n;
    if (n > 0) {
        memcpy(p, in->p, n);
        in->p += n;
        in->n -= n;
    }
    return n;
}

static void take_name(void *arg, struct span name, bool is_dir)
{
    static struct bank_request r = {.name = "*"};
    (void)arg;
    (void)is_dir;
    bank_list_add(&r, name);
    if (r.has_more) {
        bank_list_drop(&r);
    }
}

/* Data that is not a multiple of what goes in one packet. */
#define DATA_BYTES 100001

static void ask(struct sftp *s, unsigned what)
{
    static uint8_t data[DATA_BYTES];
    struct sftp_handle h = {.n = 0};
    struct sftp_attrs a;
    struct sftp_call call;
    struct sftp_look look;
    struct sftp_space space;
    char path[16];
    size_t got = 0;
    switch (what) {
    case 0:
        if (sftp_create(s, "/x", 0640, &h) == SFTP_OK) {
            (void)sftp_write(s, &h, 0, span_of(data, sizeof data));
            (void)sftp_fsync(s, &h);
            sftp_fstat_send(s, &call, &h, &a);
            (void)sftp_call_wait(s, &call);
            (void)sftp_close(s, &h);
        }
        break;
    case 1:
        if (sftp_open(s, "/x", &h) == SFTP_OK) {
            (void)sftp_read(s, &h, 0, data, sizeof data, &got);
            CHECK(got <= sizeof data);
        }
        break;
    case 2:
        (void)sftp_look(s, "/", "/x", &look);
        break;
    case 3:
        if (sftp_realpath(s, ".", path, sizeof path) == SFTP_OK) {
            CHECK(strlen(path) < sizeof path);
        }
        break;
    case 4:
        (void)sftp_statvfs(s, "/", &space);
        (void)sftp_posix_rename(s, "/x", "/y");
        break;
    default:
        (void)sftp_remove(s, "/x");
        (void)sftp_mkdir(s, "/d", 0700);
        if (sftp_open_dir(s, "/d", &h) == SFTP_OK) {
            while (sftp_read_dir(s, &h, take_name, NULL) == SFTP_OK) {
            }
        }
        break;
    }
    CHECK(memchr(s->text, 0, sizeof s->text) != NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span in = span_of(data, size);
    struct sftp s;

    fuzz_begin();
    unsigned what = fuzz_choose(&in, 6);
    sftp_init(&s, (struct sftp_stream){swallow, serve, &in});
    if (sftp_begin(&s) == SFTP_OK) {
        ask(&s, what);
        ask(&s, what); /* Over a connection that was broken, too. */
    }
    sftp_release(&s);
    return 0;
}
