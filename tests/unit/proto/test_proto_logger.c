#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "proto/base/logger.h"
#include "proto/base/logger_json.h"

struct capture {
    char line[4096];
    enum log_level level;
    unsigned count;
};

static void capture_line(void *impl, enum log_level level, const char *line)
{
    struct capture *c = impl;
    (void)snprintf(c->line, sizeof(c->line), "%s", line);
    c->level = level;
    c->count++;
}

static int64_t fixed_clock_ms(void *impl)
{
    (void)impl;
    return 1795446000000;
}

static void test_line(void **state)
{
    struct capture *c = *state;
    struct log_scope scope = {.node = "n1", .group = 11000015, .has_group = 1, .term = 4};
    logger_line(LOG_INFO, &scope, "leader.elected", "took_ms=%d", 12);
    assert_string_equal(c->line, "2026-11-23T15:00:00.000Z info  leader.elected node=n1 aba=011000015 "
                                 "term=4 took_ms=12");
    logger_line(LOG_WARN, NULL, "disk.slow", "%s", "");
    assert_string_equal(c->line, "2026-11-23T15:00:00.000Z warn  disk.slow ");
    assert_int_equal(c->level, LOG_WARN);
}

static void test_empty_fields_are_left_out(void **state)
{
    struct capture *c = *state;
    struct log_scope catalog = {.has_group = 1};
    struct log_scope nothing = {0};
    static const char *const empty = "";
    logger_line(LOG_ERROR, &catalog, "x", "%s=1", "a");
    assert_string_equal(c->line, "2026-11-23T15:00:00.000Z error x group=catalog a=1");
    logger_line(LOG_INFO, &nothing, "y", "%s", empty);
    assert_string_equal(c->line, "2026-11-23T15:00:00.000Z info  y ");
}

static void test_level(void **state)
{
    struct capture *c = *state;
    logger_line(LOG_DEBUG, NULL, "hidden", "n=%d", 1);
    assert_int_equal(c->count, 0);
    logger_set_level(LOG_DEBUG);
    logger_line(LOG_DEBUG, NULL, "shown", "n=%d", 1);
    assert_int_equal(c->count, 1);
    logger_set_level(LOG_ERROR);
    logger_line(LOG_WARN, NULL, "hidden", "n=%d", 1);
    assert_int_equal(c->count, 1);
    logger_set_level(LOG_INFO);
}

static void test_texts(void **state)
{
    static const struct {
        const char *why, *text, *shown;
    } rows[] = {
        {"plain", "no room: /mnt/a b", "\"no room: /mnt/a b\""},
        {"nothing is a value, too", "", "\"\""},
        {"a quote would end it", "a \"b\" why=\"c", "\"a \\\"b\\\" why=\\\"c\""},
        {"a backslash would take the quote behind it", "dir\\", "\"dir\\\\\""},
        {"a line end would forge a line", "a\nb\r\n", "\"a\\nb\\x0d\\n\""},
        {"a terminal would obey", "\x1b[2J\x7f", "\"\\x1b[2J\\x7f\""},
        {"what is not ASCII depends on who reads it", "\xc3\xa9\x9b", "\"\\xc3\\xa9\\x9b\""},
    };
    struct capture *c = *state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char line[256];
        logger_line(LOG_INFO, NULL, "x", "why=%s n=1", LOG_TEXT(rows[i].text));
        (void)snprintf(line, sizeof line, "2026-11-23T15:00:00.000Z info  x why=%s n=1", rows[i].shown);
        if (strcmp(c->line, line) != 0) {
            fail_msg("%s: %s", rows[i].why, c->line);
        }
    }
}

/* Whatever is cut, the quotes close and no escape is cut in two. */
static void test_long_text_is_cut(void **state)
{
    static const char *const wholes[] = {"x", "\\\\", "\\x07"};
    static const char raw[] = {'x', '\\', '\a'};
    (void)state;
    for (size_t i = 0; i < sizeof raw; i++) {
        for (size_t n = LOG_TEXT_SIZE / 4 - 3; n < LOG_TEXT_SIZE + 2; n++) {
            char text[LOG_TEXT_SIZE + 2];
            size_t whole = strlen(wholes[i]);
            memset(text, raw[i], n);
            text[n] = '\0';
            const char *shown = LOG_TEXT(text);
            bool fits = n * whole + 2 + 3 < LOG_TEXT_SIZE;
            const char *end = fits ? "\"" : "...\"";
            size_t inner = strlen(shown) - 1 - strlen(end);
            assert_int_equal(shown[0], '"');
            assert_string_equal(shown + 1 + inner, end);
            assert_int_equal(inner % whole, 0);
            assert_int_equal(fits ? inner : 0, fits ? n * whole : 0);
            assert_memory_equal(shown + 1 + inner - whole, wholes[i], whole);
        }
    }
}

static void test_no_forged_lines(void **state)
{
    struct capture *c = *state;
    logger_line(LOG_INFO, NULL, "transfer.rejected", "id=%s", "a\n2026 info fake\x1b[2J\x7f");
    assert_null(strchr(c->line, '\n'));
    assert_non_null(strstr(c->line, "id=a?2026 info fake?[2J?"));
}

static void test_long_line_is_cut(void **state)
{
    struct capture *c = *state;
    char text[3000];
    memset(text, 'x', sizeof(text) - 1);
    text[sizeof(text) - 1] = '\0';
    logger_line(LOG_INFO, NULL, "long", "%s", text);
    assert_true(strlen(c->line) < 2100);
    assert_string_equal(c->line + strlen(c->line) - 5, "xx...");
}

/* What job writes to file descriptor 2; at most what a pipe holds. */
static void stderr_of(void (*job)(void), char *text, size_t size)
{
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    int saved = dup(STDERR_FILENO);
    assert_true(saved >= 0);
    assert_true(dup2(ends[1], STDERR_FILENO) >= 0);
    logger_set_sink(NULL, NULL, fixed_clock_ms);
    job();
    assert_true(dup2(saved, STDERR_FILENO) >= 0);
    (void)close(ends[1]);
    size_t n = 0;
    for (ssize_t got = 1; got > 0 && n < size - 1; n += (size_t)got) {
        got = read(ends[0], text + n, size - 1 - n);
        assert_true(got >= 0);
    }
    text[n] = '\0';
    (void)close(saved);
    (void)close(ends[0]);
}

static void one_line(void)
{
    logger_line(LOG_INFO, NULL, "to.stderr", "n=%d", 1);
}

/* Without a sink a line is one write to file descriptor 2, newline included. */
static void test_stderr(void **state)
{
    char text[256];
    (void)state;
    stderr_of(one_line, text, sizeof text);
    assert_string_equal(text, "2026-11-23T15:00:00.000Z info  to.stderr n=1\n");
}

static void lines_as_json(void)
{
    static const struct log_settings json = {.level = LOG_INFO, .is_json = true, .has_priority = true};
    const struct log_scope scope = {.node = "n1", .group = 11000015, .has_group = 1};
    logger_set(&json);
    logger_line(LOG_WARN, &scope, "upload.retry", "n=%d why=%s", 3, LOG_TEXT("a \"b\" c:\\d\n\xc3"));
    logger_line(LOG_ERROR, NULL, "x", "two words path=C:\\\"d ");
    logger_line(LOG_INFO, NULL, "y", "%s", "");
}

/* What a program reads there is what was logged, whatever stands in it. */
static void test_json(void **state)
{
    char text[1024];
    (void)state;
    stderr_of(lines_as_json, text, sizeof text);
    assert_string_equal(
        text,
        "<4>{\"time\":\"2026-11-23T15:00:00.000Z\",\"level\":\"warn\",\"event\":\"upload.retry\",\"node\":"
        "\"n1\","
        "\"aba\":\"011000015\",\"n\":\"3\",\"why\":\"a \\\"b\\\" c:\\\\d\\u000a\\u00c3\"}\n"
        "<3>{\"time\":\"2026-11-23T15:00:00.000Z\",\"level\":\"error\",\"event\":\"x\",\"two\":\"\","
        "\"words\":\"\",\"path\":\"C:\\\\\\\"d\"}\n"
        "<6>{\"time\":\"2026-11-23T15:00:00.000Z\",\"level\":\"info\",\"event\":\"y\"}\n");
}

/* The longest line, of bytes that take most room: as much as LOG_JSON_SIZE foresees. */
static void test_longest_json(void **state)
{
    static const char *const units[] = {" \xff", "\xff", " a=\"", "\"", "\\", " a", "="};
    char line[LOG_LINE_SIZE + 1];
    char out[LOG_JSON_SIZE];
    (void)state;
    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
        size_t unit = strlen(units[i]);
        size_t n = 0;
        for (; n + unit < sizeof line; n += unit) {
            memcpy(line + n, units[i], unit);
        }
        line[n] = '\0';
        assert_true(logger_json(line, out) <= sizeof out);
    }
}

static void many_lines(void)
{
    static const struct log_settings few = {.level = LOG_INFO, .same_max = 2};
    logger_set(&few);
    for (int i = 0; i < 5; i++) {
        logger_line(LOG_INFO, NULL, "a.flood", "i=%d", i);
        logger_line(LOG_INFO, NULL, i == 0 ? "b.once" : "a.flood", "i=%d", i);
    }
    logger_tell_dropped(NULL);
    logger_line(LOG_INFO, NULL, "a.flood", "again=1");
    logger_tell_dropped(NULL); /* Nothing was dropped since. */
}

static void test_what_is_dropped_is_told(void **state)
{
    static const char *const lines[] = {"info  a.flood i=0", "info  b.once i=0", "info  a.flood i=1",
                                        "warn  log.dropped event=a.flood lines=7", "info  a.flood again=1"};
    char text[1024];
    char wanted[1024] = "";
    struct bytes kept = BYTES_NONE;
    (void)state;
    stderr_of(many_lines, text, sizeof text);
    for (size_t i = 0, n = 0; i < sizeof lines / sizeof lines[0]; i++) {
        n += (size_t)snprintf(wanted + n, sizeof wanted - n, "2026-11-23T15:00:00.000Z %s\n", lines[i]);
    }
    assert_string_equal(text, wanted);
    logger_recent(&kept);
    assert_true(kept.n >= strlen(wanted));
    assert_memory_equal(kept.p + kept.n - strlen(wanted), wanted, strlen(wanted));
    bytes_release(&kept);
}

/* The oldest lines make room, and none is there in part. */
static void test_newest_lines_are_kept(void **state)
{
    struct bytes kept = BYTES_NONE;
    char last[64];
    FILE *f = tmpfile();
    (void)state;
    assert_non_null(f);
    int saved = dup(STDERR_FILENO);
    assert_true(dup2(fileno(f), STDERR_FILENO) >= 0);
    logger_set_sink(NULL, NULL, fixed_clock_ms);
    for (unsigned i = 0; i < LOG_KEPT_BYTES / 40; i++) {
        logger_line(LOG_INFO, NULL, "fill", "i=%06u", i);
    }
    assert_true(dup2(saved, STDERR_FILENO) >= 0);
    (void)close(saved);
    (void)fclose(f);
    logger_recent(&kept);
    size_t n = (size_t)snprintf(last, sizeof last, "2026-11-23T15:00:00.000Z info  fill i=%06u\n",
                                (unsigned)(LOG_KEPT_BYTES / 40 - 1));
    assert_true(kept.n <= LOG_KEPT_BYTES && kept.n > LOG_KEPT_BYTES - 2 * n);
    assert_int_equal(kept.n % n, 0);
    assert_memory_equal(kept.p, last, strlen("2026-11-23T15:00:00.000Z info  fill i="));
    assert_memory_equal(kept.p + kept.n - n, last, n);
    bytes_release(&kept);
}

static void test_parts_have_levels(void **state)
{
    static const struct log_settings settings = {
        .level = LOG_WARN, .parts = {{"upload", LOG_DEBUG}, {"peer", LOG_ERROR}}, .parts_count = 2};
    static const struct {
        const char *event;
        enum log_level level;
        unsigned count;
    } rows[] = {{"upload.retry", LOG_DEBUG, 1}, {"uploads.x", LOG_INFO, 0}, {"upload", LOG_DEBUG, 1},
                {"peer.down", LOG_WARN, 0},     {"peer.x", LOG_ERROR, 1},   {"leader.lost", LOG_INFO, 0},
                {"leader.lost", LOG_WARN, 1}};
    struct capture *c = *state;
    logger_set(&settings);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        c->count = 0;
        logger_line(rows[i].level, NULL, rows[i].event, "n=%zu", i);
        assert_int_equal(c->count, rows[i].count);
    }
}

static int setup(void **state)
{
    static struct capture capture;
    memset(&capture, 0, sizeof(capture));
    *state = &capture;
    logger_set_sink(capture_line, &capture, fixed_clock_ms);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    logger_set_sink(NULL, NULL, NULL);
    logger_set_level(LOG_INFO);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_line, setup, teardown),
        cmocka_unit_test_setup_teardown(test_empty_fields_are_left_out, setup, teardown),
        cmocka_unit_test_setup_teardown(test_level, setup, teardown),
        cmocka_unit_test_setup_teardown(test_texts, setup, teardown),
        cmocka_unit_test(test_long_text_is_cut),
        cmocka_unit_test_setup_teardown(test_no_forged_lines, setup, teardown),
        cmocka_unit_test_setup_teardown(test_long_line_is_cut, setup, teardown),
        cmocka_unit_test_setup_teardown(test_stderr, setup, teardown),
        cmocka_unit_test_setup_teardown(test_json, setup, teardown),
        cmocka_unit_test(test_longest_json),
        cmocka_unit_test_setup_teardown(test_what_is_dropped_is_told, setup, teardown),
        cmocka_unit_test_setup_teardown(test_newest_lines_are_kept, setup, teardown),
        cmocka_unit_test_setup_teardown(test_parts_have_levels, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
