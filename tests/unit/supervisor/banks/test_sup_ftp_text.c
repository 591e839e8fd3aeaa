/* Reading what FTP servers write. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "supervisor/banks/ftp/ftp_text.h"

static void test_answers(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        int code; /* 0: none, or not the last line of a final one. */
        const char *text;
    } rows[] = {
        {"213 1234\r\n", 213, "1234"},
        {"550 No such file\n", 550, "No such file"},
        {"226 \r\n", 226, ""},
        {"250-First line\r\n", 0, ""},
        {" 250 within\r\n", 0, ""},
        {"150 Here it comes\r\n", 0, ""},
        {"250\r\n", 0, ""},
        {"650 protected\r\n", 0, ""},
        {"2x0 text\r\n", 0, ""},
        {"257 \x01\xff\t\"\r\n", 257, "???\""},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct ftp_reply r = {.code = 0};
        assert_int_equal(ftp_reply_read(span_str(rows[i].line), &r), rows[i].code != 0);
        assert_int_equal(r.code, rows[i].code);
        assert_string_equal(r.text, rows[i].text);
    }
}

static void test_sizes(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        bool is_size;
        uint64_t size;
    } rows[] = {
        {"0", true, 0},
        {"1234", true, 1234},
        {"95 bytes", true, 95},
        {"18446744073709551615", true, UINT64_MAX},
        {"18446744073709551616", false, 0},
        {"", false, 0},
        {"-1", false, 0},
        {" 1", false, 0},
        {"12k", false, 0},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        uint64_t size = 0;
        if (ftp_size_read(rows[i].text, &size) != rows[i].is_size ||
            (rows[i].is_size && size != rows[i].size)) {
            fail_msg("\"%s\"", rows[i].text);
        }
    }
}

static void test_paths(void **state)
{
    (void)state;
    static const struct {
        const char *text, *path; /* NULL: none. */
    } rows[] = {
        {"\"/in\" is the current directory", "/in"},
        {"\"/\"", "/"},
        {"\"/a \"\"b\"\" c\" it is", "/a \"b\" c"},
        {"/in", NULL},
        {"\"/in", NULL},
        {"\"\"", NULL},
        {"\"/0123456789abcdef\"", NULL}, /* Longer than the room for it. */
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char path[16];
        bool is_path = ftp_path_read(rows[i].text, path, sizeof path);
        assert_int_equal(is_path, rows[i].path != NULL);
        assert_true(!is_path || rows[i].path == NULL || strcmp(path, rows[i].path) == 0);
    }
}

static void sent(struct ftp_talk *t, const char *line)
{
    ftp_talk_sent(t, span_str(line));
}
static void came(struct ftp_talk *t, const char *line)
{
    ftp_talk_came(t, span_str(line));
}

/* A library goes on after a refused transfer before it has read the refusal, and from then on takes
 * each answer for that to the next command. Here each stays with its own. */
static void test_answers_stay_with_their_commands(void **state)
{
    (void)state;
    static const char *const commands[] = {"STOR /x", "SIZE /x"};
    struct ftp_reply replies[2];
    struct ftp_talk t = {.is_ascii = true};
    ftp_talk_begin(&t, commands, 2, replies);
    came(&t, "220 Welcome\r\n"); /* Nobody asked. */
    sent(&t, "EPSV\r\n");
    came(&t, "229 Entering Extended Passive Mode (|||7741|)\r\n");
    sent(&t, "TYPE I\r\n");
    came(&t, "200 Binary\r\n");
    assert_false(t.is_ascii);
    assert_true(ftp_talk_is_even(&t));
    sent(&t, "STOR /x\r\n");
    assert_true(replies[0].is_asked);
    came(&t, "150 Go on\r\n");
    sent(&t, "PASV\r\n");
    came(&t, "550-No\r\n");
    came(&t, "550 No such directory\r\n");
    assert_int_equal(replies[0].code, 550);
    assert_false(ftp_talk_is_even(&t));
    assert_false(replies[1].is_asked);
    sent(&t, "SIZE /x\r\n");
    came(&t, "227 Entering Passive Mode (127,0,0,1,1,1)\r\n");
    assert_true(replies[1].is_asked);
    assert_int_equal(replies[1].code, 0);
    came(&t, "213 7\r\n");
    assert_int_equal(replies[1].code, 213);
    assert_true(ftp_talk_is_even(&t));
}

static void test_commands_without_answers(void **state)
{
    (void)state;
    static const char *const commands[] = {"NOOP"};
    struct ftp_reply reply;
    struct ftp_talk t = {.is_ascii = true};
    ftp_talk_begin(&t, commands, 1, &reply);
    for (int i = 0; i <= FTP_WAITING_MAX; i++) {
        sent(&t, "FEAT\r\n");
    }
    sent(&t, "NOOP\r\n");
    for (int i = 0; i <= FTP_WAITING_MAX + 1; i++) {
        came(&t, "200 Yes\r\n");
    }
    assert_int_equal(reply.code, 0); /* Nobody knows which one was its. */
    assert_false(ftp_talk_is_even(&t));
}

static void collect(void *arg, struct span name)
{
    struct bytes *all = arg;
    bytes_append_span(all, name);
    bytes_append(all, "|", 1);
}

static void test_listings(void **state)
{
    (void)state;
    static const char text[] = "a\r\n/in/dir/b.part\r\n\r\n./c\nd e\r\nlast";
    for (size_t step = 1; step <= sizeof text; step++) { /* However it is cut in parts. */
        struct bytes all = BYTES_NONE;
        struct ftp_names names = {.take = collect, .arg = &all};
        for (size_t at = 0; at < sizeof text - 1; at += step) {
            size_t left = sizeof text - 1 - at;
            ftp_names_take(&names, span_of(text + at, left < step ? left : step));
        }
        ftp_names_end(&names);
        assert_true(span_is(span_bytes(&all), "a|b.part|c|d e|last|"));
        bytes_release(&all);
    }
}

static void test_a_name_without_end(void **state)
{
    (void)state;
    struct bytes all = BYTES_NONE;
    struct ftp_names names = {.take = collect, .arg = &all};
    for (size_t i = 0; i < (size_t)2 * FTP_LINE_SIZE_MAX; i++) {
        ftp_names_take(&names, span_str("x"));
    }
    ftp_names_take(&names, span_str("\r\nshort\r\n"));
    ftp_names_end(&names);
    assert_true(span_is(span_bytes(&all), "short|"));
    bytes_release(&all);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_answers),
        cmocka_unit_test(test_sizes),
        cmocka_unit_test(test_paths),
        cmocka_unit_test(test_answers_stay_with_their_commands),
        cmocka_unit_test(test_commands_without_answers),
        cmocka_unit_test(test_listings),
        cmocka_unit_test(test_a_name_without_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
