/* What an endpoint's bank waits for, as people write it: read, printed, and what is wrong
 * said with its line. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/cluster_yaml.h"

#define HEAD "endpoints:\n  a:\n    kind: directory\n    drop_dir: x\n    staging_dir: y\n"

static const struct {
    const char *what;
    const char *yaml;
    unsigned line;
    const char *part;
} bad[] = {
    {"a word without a time", HEAD "    confirm_with: manual\n", 6, "missing required key confirm_by"},
    {"a time without a word", HEAD "    confirm_by: 2h\n", 6, "allowed only with confirm_with"},
    {"a time for no word", HEAD "    confirm_with: none\n    confirm_by: 2h\n", 7,
     "allowed only with confirm_with"},
    {"a word of no kind", HEAD "    confirm_with: hash\n", 6, "one of none, manual, totals-file, ack"},
    {"by a time that is none", HEAD "    confirm_with: manual\n    confirm_by: noon\n", 7,
     "a duration such as"},
    {"in no time", HEAD "    confirm_with: manual\n    confirm_by: 0s\n", 7, "greater than 0"},
    {"at midnight, which would have meant no time",
     HEAD "    confirm_with: manual\n    confirm_by: \"00:00\"\n", 7, "from 00:01"},
    {"totals that nobody wants", HEAD "    totals_file: {send: after}\n", 6,
     "allowed only with confirm_with: totals-file"},
    {"totals without a line",
     HEAD "    confirm_with: totals-file\n    confirm_by: 1h\n    totals_file: {lines: []}\n", 8,
     "at least one"},
    {"an acknowledgement without a name",
     HEAD "    confirm_with: ack\n    confirm_by: 1h\n    receipt_dir: o\n", 3, "missing required key ack"},
    {"an acknowledgement that lies nowhere",
     HEAD "    confirm_with: ack\n    confirm_by: 1h\n    ack: {name: \"{file_name}.ack\"}\n", 3,
     "missing required key receipt_dir"},
    {"an acknowledgement that nobody wants", HEAD "    receipt_dir: o\n", 6,
     "allowed only with confirm_with: ack"},
    {"totals sent at some time",
     HEAD "    confirm_with: totals-file\n    confirm_by: 1h\n    totals_file: {send: now}\n", 8,
     "one of after, before"},
};

static void refuses(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct arena a = ARENA_INIT;
        struct cluster_settings c;
        char why[640] = "";
        char at[16];
        print_message("%s\n", bad[i].what);
        assert_int_equal(cluster_yaml_parse(span_str(bad[i].yaml), "t", &a, &c, why, sizeof why), SG_INVALID);
        (void)snprintf(at, sizeof at, "t:%u:", bad[i].line);
        assert_non_null(strstr(why, at));
        assert_non_null(strstr(why, bad[i].part));
        arena_release(&a);
    }
}

/* A time of day, a span, and neither; and the same again from what is printed. */
static void reads_and_prints(void **state)
{
    static const char yaml[] =
        "endpoints:\n"
        "  a: {kind: directory, drop_dir: x, staging_dir: y, confirm_with: manual, confirm_by: \"17:30\"}\n"
        "  b: {kind: directory, drop_dir: x, staging_dir: z, confirm: size, confirm_with: manual, "
        "confirm_by: 90m}\n"
        "  c: {kind: directory, drop_dir: x, staging_dir: t, confirm_with: none}\n"
        "  d: {kind: directory, drop_dir: x, staging_dir: u, confirm_with: totals-file, confirm_by: 1h}\n"
        "  e: {kind: directory, drop_dir: x, staging_dir: v, confirm_with: totals-file, confirm_by: 1h, "
        "totals_file: "
        "{name: \"C{file_name}\", lines: [\"{entries} entries\", x], send: before}}\n"
        "  f: {kind: directory, drop_dir: x, staging_dir: w, confirm_with: ack, confirm_by: 1h, receipt_dir: "
        "o, ack: "
        "{name: \"{file_name}*\", text: OK}}\n";
    struct bytes text = BYTES_NONE;
    (void)state;
    bytes_printf(&text, "%s", yaml);
    for (int again = 0; again < 2; again++) {
        struct arena a = ARENA_INIT;
        struct cluster_settings c;
        char why[640] = "";
        assert_int_equal(cluster_yaml_parse(span_bytes(&text), "t", &a, &c, why, sizeof why), SG_OK);
        assert_int_equal(c.endpoints_count, 6);
        assert_int_equal(c.endpoints[0].confirm_with, CONFIRM_WITH_MANUAL);
        assert_int_equal(c.endpoints[0].confirm, CONFIRM_HASH);
        assert_int_equal(c.endpoints[0].confirm_by_minute, 17 * 60 + 30);
        assert_int_equal(c.endpoints[0].confirm_within_ms, 0);
        assert_int_equal(c.endpoints[1].confirm, CONFIRM_SIZE);
        assert_int_equal(c.endpoints[1].confirm_by_minute, 0);
        assert_int_equal(c.endpoints[1].confirm_within_ms, 5400000);
        assert_int_equal(c.endpoints[2].confirm_with, CONFIRM_WITH_NONE);
        assert_true(span_is(c.endpoints[3].totals_name, "{file_name}.totals"));
        assert_int_equal(c.endpoints[3].totals_lines_count, 5);
        assert_false(c.endpoints[3].totals_first);
        assert_true(span_is(c.endpoints[4].totals_name, "C{file_name}"));
        assert_int_equal(c.endpoints[4].totals_lines_count, 2);
        assert_true(span_is(c.endpoints[4].totals_lines[0], "{entries} entries"));
        assert_true(c.endpoints[4].totals_first);
        assert_true(span_is(c.endpoints[5].receipt_dir, "o"));
        assert_true(span_is(c.endpoints[5].ack_name, "{file_name}*"));
        assert_true(span_is(c.endpoints[5].ack_text, "OK"));
        bytes_clear(&text);
        cluster_yaml_print(&c, &text);
        arena_release(&a);
    }
    bytes_release(&text);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(refuses),
        cmocka_unit_test(reads_and_prints),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
