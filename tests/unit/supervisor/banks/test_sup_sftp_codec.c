/* The SFTP codec: against OpenSSH's own server, and against answers that no server
 * should give. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/mem.h"
#include "supervisor/banks/sftp/sftp_call.h"
#include "supervisor/banks/sftp/sftp_together.h"
#include "supervisor/banks/sftp/sftp_work.h"
#include "tests/support/sftp_child.h"
#include "tests/support/test_dir.h"

#define PATH_SIZE (TEST_DIR_SIZE + 64)
#define BIG_BYTES ((3u << 20) + 17)

/* --- A real server -------------------------------------------------------------------- */

struct rig {
    struct test_dir dir;
    struct sftp_child child;
    struct sftp s;
    char path[PATH_SIZE];
};

static void rig_make(struct rig *r, bool read_only)
{
    test_dir_make(&r->dir);
    sftp_child_start(&r->child, read_only);
    sftp_init(&r->s, r->child.stream);
    assert_int_equal(sftp_begin(&r->s), SFTP_OK);
}

static void rig_release(struct rig *r)
{
    sftp_release(&r->s);
    sftp_child_end(&r->child);
    test_dir_remove(&r->dir);
}

/* One at a time is in use. */
static const char *in(struct rig *r, const char *name)
{
    (void)snprintf(r->path, sizeof r->path, "%s/%s", r->dir.path, name);
    return r->path;
}

static void create(struct rig *r, const char *name, struct span data)
{
    struct sftp_handle h;
    assert_int_equal(sftp_create(&r->s, in(r, name), 0640, &h), SFTP_OK);
    assert_int_equal(sftp_write(&r->s, &h, 0, data), SFTP_OK);
    assert_int_equal(sftp_fsync(&r->s, &h), SFTP_OK);
    assert_int_equal(sftp_close(&r->s, &h), SFTP_OK);
}

static void test_what_openssh_offers(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, false);
    assert_int_equal(r.s.extensions, SFTP_POSIX_RENAME | SFTP_FSYNC | SFTP_STATVFS | SFTP_LIMITS);
    assert_int_equal(r.s.write_bytes, BANK_PIECE_BYTES);
    rig_release(&r);
}

static void test_a_file_comes_back_as_it_went(void **state)
{
    (void)state;
    struct rig r;
    struct sftp_handle h;
    struct sftp_attrs a;
    size_t got;
    uint8_t *data = mem_alloc(BIG_BYTES);
    uint8_t *back = mem_alloc(BIG_BYTES + 1);
    for (size_t i = 0; i < BIG_BYTES; i++) {
        data[i] = (uint8_t)(i * 2654435761u >> 13);
    }
    rig_make(&r, false);
    create(&r, "big", span_of(data, BIG_BYTES));
    assert_int_equal(sftp_lstat(&r.s, in(&r, "big"), &a), SFTP_OK);
    assert_int_equal(a.size_bytes, BIG_BYTES);
    assert_int_equal(a.permissions & 0777u, 0640);
    assert_int_equal(sftp_open(&r.s, in(&r, "big"), &h), SFTP_OK);
    struct sftp_call look;
    sftp_fstat_send(&r.s, &look, &h, &a);
    assert_int_equal(sftp_call_wait(&r.s, &look), SFTP_OK);
    assert_int_equal(a.size_bytes, BIG_BYTES);
    /* One more than there is: where it ends is found out. */
    assert_int_equal(sftp_read(&r.s, &h, 0, back, BIG_BYTES + 1, &got), SFTP_OK);
    assert_int_equal(got, BIG_BYTES);
    assert_memory_equal(back, data, BIG_BYTES);
    assert_int_equal(sftp_read(&r.s, &h, BIG_BYTES, back, 1, &got), SFTP_OK);
    assert_int_equal(got, 0);
    assert_int_equal(sftp_close(&r.s, &h), SFTP_OK);
    rig_release(&r);
    mem_free(data);
    mem_free(back);
}

static void test_names(void **state)
{
    (void)state;
    struct rig r;
    struct sftp_handle h;
    struct sftp_attrs a;
    struct sftp_look look;
    struct sftp_space space;
    char to[PATH_SIZE];
    char real[PATH_SIZE];
    rig_make(&r, false);
    create(&r, "T", span_str("token"));
    assert_int_equal(sftp_create(&r.s, in(&r, "T"), 0640, &h), SFTP_FAILURE); /* Never twice. */
    assert_int_equal(sftp_lstat(&r.s, in(&r, "F"), &a), SFTP_NO_SUCH_FILE);
    create(&r, "F", SPAN_NONE);
    (void)snprintf(to, sizeof to, "%s/F", r.dir.path);
    assert_int_equal(sftp_posix_rename(&r.s, in(&r, "T"), to), SFTP_OK); /* Replaces: v3's own does not. */
    assert_int_equal(sftp_lstat(&r.s, to, &a), SFTP_OK);
    assert_int_equal(a.size_bytes, 5);
    assert_int_equal(sftp_posix_rename(&r.s, in(&r, "T"), to), SFTP_NO_SUCH_FILE);
    assert_int_equal(sftp_look(&r.s, r.dir.path, in(&r, "T"), &look), SFTP_OK);
    assert_int_equal(look.file, SFTP_NO_SUCH_FILE);
    assert_true(look.before == SFTP_OK && look.after == SFTP_OK && sftp_is_dir(&look.dir_after));
    assert_int_equal(sftp_mkdir(&r.s, in(&r, "below"), 0700), SFTP_OK);
    assert_int_equal(sftp_mkdir(&r.s, in(&r, "below"), 0700), SFTP_FAILURE);
    assert_int_equal(sftp_realpath(&r.s, in(&r, "below/../below/."), real, sizeof real), SFTP_OK);
    assert_string_equal(real, in(&r, "below"));
    assert_int_equal(sftp_open(&r.s, in(&r, "below"), &h), SFTP_OK); /* A directory, to flush it. */
    assert_int_equal(sftp_fsync(&r.s, &h), SFTP_OK);
    assert_int_equal(sftp_close(&r.s, &h), SFTP_OK);
    assert_int_equal(sftp_open_dir(&r.s, in(&r, "below"), &h), SFTP_OK);
    assert_int_equal(sftp_close(&r.s, &h), SFTP_OK);
    assert_int_equal(sftp_statvfs(&r.s, r.dir.path, &space), SFTP_OK);
    assert_true(space.block_bytes > 0);
    assert_false(space.is_read_only);
    assert_int_equal(sftp_remove(&r.s, to), SFTP_OK);
    assert_int_equal(sftp_remove(&r.s, to), SFTP_NO_SUCH_FILE);
    assert_string_equal(r.s.text, "No such file");
    rig_release(&r);
}

static void test_a_read_only_server(void **state)
{
    (void)state;
    struct rig r;
    struct sftp_handle h;
    rig_make(&r, true);
    assert_int_equal(sftp_create(&r.s, in(&r, "T"), 0640, &h), SFTP_PERMISSION_DENIED);
    assert_int_equal(sftp_mkdir(&r.s, in(&r, "d"), 0700), SFTP_PERMISSION_DENIED);
    assert_false(r.s.is_broken);
    rig_release(&r);
}

static void test_a_cut_line(void **state)
{
    (void)state;
    struct rig r;
    struct sftp_attrs a;
    rig_make(&r, false);
    sftp_child_cut(&r.child);
    assert_int_equal(sftp_lstat(&r.s, r.dir.path, &a), SFTP_BROKEN);
    assert_int_equal(sftp_remove(&r.s, in(&r, "T")), SFTP_BROKEN);
    assert_int_equal(sftp_posix_rename(&r.s, in(&r, "T"), r.dir.path), SFTP_BROKEN);
    rig_release(&r);
}

/* --- Answers that were made up ------------------------------------------------------------ */

/* What the server "sends", in pieces of one byte. */
struct canned {
    const uint8_t *p;
    size_t n;
};

static bool canned_write(void *impl, const void *p, size_t n)
{
    (void)impl;
    (void)p;
    (void)n;
    return true;
}

static size_t canned_read(void *impl, void *p, size_t n)
{
    struct canned *c = impl;
    if (c->n == 0 || n == 0) {
        return 0;
    }
    *(uint8_t *)p = *c->p++;
    c->n--;
    return 1;
}

#define VERSION_3 "\0\0\0\5\2\0\0\0\3"

static const struct {
    const char *reason;
    const char *bytes;
    size_t n;
    enum sftp_status begin; /* Of sftp_begin(). */
    enum sftp_status open;  /* Then of sftp_open(), whose id is 0. */
    const char *text;
} rows[] = {
#define ROW(reason, bytes, begin, open, text)               \
    {                                                       \
        reason, bytes, sizeof(bytes) - 1, begin, open, text \
    }
    ROW("nothing", "", SFTP_BROKEN, SFTP_BROKEN, "the connection was lost while waiting for a response"),
    ROW("a login script's text", "Welcome to the bank\n", SFTP_BROKEN, SFTP_BROKEN, "is not SFTP"),
    ROW("an empty packet", "\0\0\0\0", SFTP_BROKEN, SFTP_BROKEN, "is not SFTP"),
    ROW("a longer packet than any", "\0\4\4\1", SFTP_BROKEN, SFTP_BROKEN, "is not SFTP"),
    ROW("another version", "\0\0\0\5\2\0\0\0\2", SFTP_BROKEN, SFTP_BROKEN, "version 3"),
    ROW("no version", "\0\0\0\5\145\0\0\0\3", SFTP_BROKEN, SFTP_BROKEN, "version 3"),
    ROW("half an extension", "\0\0\0\7\2\0\0\0\3\0\0", SFTP_BROKEN, SFTP_BROKEN, "extensions"),
    ROW("an extension longer than the packet", "\0\0\0\12\2\0\0\0\3\377\377\377\377x", SFTP_BROKEN,
        SFTP_BROKEN, "extensions"),
    ROW("an extension without data", "\0\0\0\12\2\0\0\0\3\0\0\0\1x", SFTP_BROKEN, SFTP_BROKEN, "extensions"),
    ROW("a handle", VERSION_3 "\0\0\0\12\146\0\0\0\0\0\0\0\1h", SFTP_OK, SFTP_OK, ""),
    ROW("an id of no request", VERSION_3 "\0\0\0\12\146\0\0\0\1\0\0\0\1h", SFTP_OK, SFTP_BROKEN,
        "unexpected response"),
    ROW("a handle longer than the packet", VERSION_3 "\0\0\0\12\146\0\0\0\0\0\0\0\2h", SFTP_OK, SFTP_BROKEN,
        "malformed"),
    ROW("another kind", VERSION_3 "\0\0\0\12\147\0\0\0\0\0\0\0\1h", SFTP_OK, SFTP_BROKEN,
        "unexpected packet type"),
    ROW("success without a handle", VERSION_3 "\0\0\0\11\145\0\0\0\0\0\0\0\0", SFTP_OK, SFTP_BROKEN,
        "invalid status"),
    ROW("a status without its number", VERSION_3 "\0\0\0\5\145\0\0\0\0", SFTP_OK, SFTP_BROKEN,
        "invalid status"),
    ROW("a status without words", VERSION_3 "\0\0\0\11\145\0\0\0\0\0\0\0\2", SFTP_OK, SFTP_NO_SUCH_FILE,
        "status 2"),
    ROW("a status of a later version", VERSION_3 "\0\0\0\11\145\0\0\0\0\0\0\0\16", SFTP_OK, SFTP_OTHER,
        "status 14"),
    ROW("words that no terminal should see", VERSION_3 "\0\0\0\21\145\0\0\0\0\0\0\0\4\0\0\0\4\33[2J", SFTP_OK,
        SFTP_FAILURE, "?[2J"),
    ROW("words longer than the packet", VERSION_3 "\0\0\0\15\145\0\0\0\0\0\0\0\4\0\1\0\0", SFTP_OK,
        SFTP_FAILURE, "status 4"),
    ROW("the end in the middle", VERSION_3 "\0\0\0\12\146\0\0", SFTP_OK, SFTP_BROKEN, "was lost"),
};

static void test_answers_that_make_no_sense(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct canned c = {(const uint8_t *)rows[i].bytes, rows[i].n};
        struct sftp s;
        struct sftp_handle h;
        sftp_init(&s, (struct sftp_stream){canned_write, canned_read, &c});
        enum sftp_status begin = sftp_begin(&s);
        enum sftp_status open = sftp_open(&s, "/x", &h);
        if (begin != rows[i].begin || open != rows[i].open || strstr(s.text, rows[i].text) == NULL) {
            fail_msg("%s: %d %d \"%s\"", rows[i].reason, (int)begin, (int)open, s.text);
        }
        sftp_release(&s);
    }
}

/* Limits as a server says them, and what is made of them: 0 of a row is "none of its own". */
static void test_limits(void **state)
{
    (void)state;
    static const struct {
        uint64_t packet, read, write;
        enum sftp_status begin;
        uint32_t read_bytes, write_bytes;
    } limits[] = {
        {0, 0, 0, SFTP_OK, BANK_PIECE_BYTES, BANK_PIECE_BYTES},
        {UINT64_MAX, UINT64_MAX, UINT64_MAX, SFTP_OK, BANK_PIECE_BYTES, BANK_PIECE_BYTES},
        {34000, 32768, 16384, SFTP_OK, 32768, 16384},
        {20000, 32768, 32768, SFTP_OK, 20000 - 1024, 20000 - 1024},
        {34000, 1, 1, SFTP_OK, 1, 1},
        {1024, 1, 1, SFTP_BROKEN, 0, 0},
    };
    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++) {
        static const char hello[] = "\0\0\0\40\2\0\0\0\3\0\0\0\22limits@openssh.com\0\0\0\1"
                                    "1";
        uint8_t bytes[128];
        size_t n = sizeof hello - 1;
        struct sftp s;
        memcpy(bytes, hello, n);
        be32_put(bytes + n, 37);
        bytes[n + 4] = 201;
        be32_put(bytes + n + 5, 0);
        be64_put(bytes + n + 9, limits[i].packet);
        be64_put(bytes + n + 17, limits[i].read);
        be64_put(bytes + n + 25, limits[i].write);
        be64_put(bytes + n + 33, 0);
        struct canned c = {bytes, n + 41};
        sftp_init(&s, (struct sftp_stream){canned_write, canned_read, &c});
        assert_int_equal(sftp_begin(&s), limits[i].begin);
        if (limits[i].begin == SFTP_OK) {
            assert_int_equal(s.read_bytes, limits[i].read_bytes);
            assert_int_equal(s.write_bytes, limits[i].write_bytes);
        }
        sftp_release(&s);
    }
}

/* A server that gives one byte, then more than it was asked for: the second is refused. */
static void test_data(void **state)
{
    (void)state;
    static const char bytes[] = VERSION_3 "\0\0\0\12\147\0\0\0\0\0\0\0\1a"
                                          "\0\0\0\14\147\0\0\0\1\0\0\0\3bcd";
    struct canned c = {(const uint8_t *)bytes, sizeof bytes - 1};
    struct sftp s;
    struct sftp_handle h = {.n = 0};
    uint8_t room[3] = {0, 0, 'z'};
    size_t got;
    sftp_init(&s, (struct sftp_stream){canned_write, canned_read, &c});
    assert_int_equal(sftp_begin(&s), SFTP_OK);
    assert_int_equal(sftp_read(&s, &h, 0, room, 2, &got), SFTP_BROKEN);
    assert_int_equal(room[0], 'a');
    assert_int_equal(room[2], 'z');
    sftp_release(&s);
}

/* "No such file" is believed of a file whose directory was there before and after: T that is absent with
 * its directory would be taken for a delivery. */
static void test_a_directory_that_comes_and_goes(void **state)
{
#define IS_DIR(id) "\0\0\0\15\151\0\0\0" id "\0\0\0\4\0\0\101\300"
#define IS_GONE(id) "\0\0\0\11\145\0\0\0" id "\0\0\0\2"
    static const struct {
        const char *reason, *bytes;
        size_t n;
        enum bank_answer answer;
    } looks[] = {
#define LOOK(reason, bytes, answer) {reason, bytes, sizeof(bytes) - 1, answer}
        LOOK("it is there", VERSION_3 IS_DIR("\0") IS_GONE("\1") IS_DIR("\2"), BANK_ABSENT),
        LOOK("it came meanwhile", VERSION_3 IS_GONE("\0") IS_GONE("\1") IS_DIR("\2"), BANK_FAILED),
        LOOK("it went meanwhile", VERSION_3 IS_DIR("\0") IS_GONE("\1") IS_GONE("\2"), BANK_FAILED),
    };
    (void)state;
    for (size_t i = 0; i < sizeof looks / sizeof looks[0]; i++) {
        struct endpoint_settings e = {
            .kind = ENDPOINT_SFTP, .staging_dir = span_str("/staging"), .drop_dir = span_str("/inbox")};
        struct bank_request r = {.op = BANK_STAT, .endpoint = &e, .place = BANK_STAGING, .name = "T"};
        struct canned c = {(const uint8_t *)looks[i].bytes, looks[i].n};
        struct sftp s;
        print_message("%s\n", looks[i].reason);
        sftp_init(&s, (struct sftp_stream){canned_write, canned_read, &c});
        assert_int_equal(sftp_begin(&s), SFTP_OK);
        sftp_work(&r, &s);
        assert_int_equal(r.answer, looks[i].answer);
        sftp_release(&s);
    }
}

/* Without them nothing is sent and nothing is broken. */
static void test_extensions_not_offered(void **state)
{
    (void)state;
    struct canned c = {(const uint8_t *)VERSION_3, sizeof VERSION_3 - 1};
    struct sftp s;
    struct sftp_handle h = {.n = 0};
    struct sftp_space space;
    sftp_init(&s, (struct sftp_stream){canned_write, canned_read, &c});
    assert_int_equal(sftp_begin(&s), SFTP_OK);
    assert_int_equal(sftp_posix_rename(&s, "/a", "/b"), SFTP_UNSUPPORTED);
    assert_string_equal(s.text, "the server does not support posix-rename@openssh.com");
    assert_int_equal(sftp_fsync(&s, &h), SFTP_UNSUPPORTED);
    assert_int_equal(sftp_statvfs(&s, "/", &space), SFTP_UNSUPPORTED);
    assert_false(s.is_broken);
    sftp_release(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_openssh_offers),
        cmocka_unit_test(test_a_file_comes_back_as_it_went),
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_a_read_only_server),
        cmocka_unit_test(test_a_cut_line),
        cmocka_unit_test(test_answers_that_make_no_sense),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_data),
        cmocka_unit_test(test_a_directory_that_comes_and_goes),
        cmocka_unit_test(test_extensions_not_offered),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
