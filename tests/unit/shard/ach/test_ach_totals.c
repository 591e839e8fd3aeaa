/* Control totals as a text of their own. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "shard/ach/build/totals.h"

static struct command_seal seal_of_sample(void)
{
    struct command_seal s = {.window = {.day = day_of(2026, 11, 23), .name = "SD1"},
                             .file = 7,
                             .name = span_str("F-A.ach"),
                             .modifier = 'A',
                             .creation_day = day_of(2026, 11, 23),
                             .creation_minute = 9 * 60 + 5,
                             .size_bytes = 950,
                             .totals = {.batches = 2,
                                        .entries = 3,
                                        .addenda = 1,
                                        .lines = 11,
                                        .debit = {2599},
                                        .credit = {1501905},
                                        .hash = 37567319}};
    memset(s.sha256.b, 0xab, sizeof s.sha256.b);
    return s;
}

static struct settings settings_of(struct span name, struct span *lines, size_t count)
{
    struct settings s = {.level = LEVEL_CONFIRM};
    s.shard.routing_number.n = 91000019;
    s.shard.origin = span_str("121042882");
    s.shard.file_name = span_str("F-{date}-{modifier}.ach");
    s.shard.line_ends = LINE_ENDS_LF;
    s.endpoint.totals_name = name;
    s.endpoint.totals_lines = lines;
    s.endpoint.totals_lines_count = count;
    return s;
}

static void writes_every_placeholder(void **state)
{
    struct span lines[] = {
        span_str(
            "{file_name} {routing_number} {origin} {date:%m/%d/%y} {time} {window} {modifier} {sequence}"),
        span_str("{batches} {entries} {addenda} {entries_and_addenda} {blocks} {size}"),
        span_str("{debit} {credit} {debit_cents} {credit_cents} {hash}"), span_str("{sha256}")};
    struct settings s = settings_of(span_str("{file_name}.ctl"), lines, 4);
    struct command_seal seal = seal_of_sample();
    struct bytes text = BYTES_NONE;
    char why[256] = "";
    (void)state;
    assert_int_equal(totals_text(&s, &seal, &text, why, sizeof why), SG_OK);
    bytes_append(&text, "", 1);
    assert_string_equal(text.p, "F-A.ach 091000019 121042882 11/23/26 0905 SD1 A 7\n"
                                "2 3 1 4 2 950\n"
                                "25.99 15019.05 2599 1501905 0037567319\n"
                                "abababababababababababababababababababababababababababababababab\n");
    bytes_clear(&text);
    s.shard.line_ends = LINE_ENDS_CRLF;
    s.endpoint.totals_lines_count = 1;
    lines[0] = span_str("/ {entries}");
    assert_int_equal(totals_text(&s, &seal, &text, why, sizeof why), SG_OK);
    assert_true(span_is(span_bytes(&text), "/ 3\r\n"));
    bytes_release(&text);
}

static void names_it(void **state)
{
    static const struct {
        const char *name;
        const char *out; /* NULL: refused, and */
        const char *why;
    } rows[] = {
        {"{file_name}.ctl", "F-A.ach.ctl", NULL},
        {"C{date:%y%j}{modifier}", "C26327A", NULL},
        {"totals", NULL, "names would repeat"},
        {"{file_name}", NULL, "must differ from the name of the ACH file"},
        {"{file_name} x", NULL, "totals_file.name: a name cannot contain the character 0x20"},
        {"{file_name}.{entries}", NULL, "unknown placeholder {entries}"},
    };
    struct span line = span_str("x");
    struct command_seal seal = seal_of_sample();
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct settings s = settings_of(span_str(rows[i].name), &line, 1);
        char out[ACH_NAME_SIZE];
        char why[256] = "";
        print_message("%s\n", rows[i].name);
        assert_int_equal(totals_name(&s, &seal, out, why, sizeof why),
                         rows[i].out != NULL ? SG_OK : SG_INVALID);
        assert_string_equal(out, rows[i].out != NULL ? rows[i].out : "");
        assert_true(rows[i].why == NULL || strstr(why, rows[i].why) != NULL);
        assert_int_equal(totals_check(&s, why, sizeof why), rows[i].out != NULL ? SG_OK : SG_INVALID);
    }
}

/* What would fit today and not on another day is refused when it is configured. */
static void checks_the_longest(void **state)
{
    char long_line[TOTALS_LINE_SIZE_MAX - 4];
    char why[256] = "";
    (void)state;
    struct span line = span_str("x");
    struct settings s = settings_of(span_str("{file_name}.ctl"), &line, 1);
    s.shard.file_name =
        span_str("F-{date}-{modifier}-{window}-{sequence}-xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"
                 "xxxxxxxxxxxxxxxxxxxxxxxxxxxx");
    assert_int_equal(totals_check(&s, why, sizeof why), SG_INVALID);
    assert_non_null(strstr(why, "more than 128"));
    s.shard.file_name = span_str("F-{date}-{modifier}");
    memset(long_line, 'x', sizeof long_line);
    static const char field[8] = {'{', 'c', 'r', 'e', 'd', 'i', 't', '}'};
    memcpy(long_line, field, sizeof field);
    line = span_of(long_line, sizeof long_line);
    assert_int_equal(totals_check(&s, why, sizeof why), SG_INVALID);
    assert_non_null(strstr(why, "more than 256"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(writes_every_placeholder),
        cmocka_unit_test(names_it),
        cmocka_unit_test(checks_the_longest),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
