#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "shard/ach/build/name.h"
#include "tests/support/ach_sample.h"

static struct ach_name sample_name(void)
{
    return (struct ach_name){.day = day_of(2026, 3, 8),
                             .minute = 9 * 60 + 5,
                             .window = span_str("SD1"),
                             .index = 2,
                             .modifier = 'B',
                             .sequence = 42};
}

static void test_render(void **state)
{
    (void)state;
    static const struct {
        const char *file_name, *want;
    } rows[] = {
        {"ACH-{routing_number}-{date:%Y%m%d}-{window}-{modifier}.ach", "ACH-091000019-20260308-SD1-B.ach"},
        {"{date}{modifier}", "20260308B"},
        {"{date:%d.%m.%y}{modifier}", "08.03.26B"},
        {"{date:%Y%j}-{modifier}", "2026067-B"},
        {"{origin}_{sequence}_{date}_{modifier}", "122105278_42_20260308_B"},
        {"{date:%Y}/{modifier}", NULL},
        {"{date}-{time}-{modifier}", "20260308-0905-B"},
        {"{date:%y%m%d%H%M}{modifier:lower}", "2603080905b"},
        {"{window:lower}{index}.{sequence}", "sd12.42"},
        {"{originator:upper}-{endpoint}-{sequence}", "NORTHWIND-bank-a-42"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct settings *s = ach_sample_settings();
        struct ach_name n = sample_name();
        char out[ACH_NAME_SIZE];
        char why[200] = "";
        s->shard.originators_count = 1;
        s->shard.endpoint = span_str("bank-a");
        s->shard.file_name = span_str(rows[i].file_name);
        enum sg_err err = name_render(&s->shard, &n, out, why, sizeof why);
        assert_int_equal(err, rows[i].want != NULL ? SG_OK : SG_INVALID);
        assert_string_equal(out, rows[i].want != NULL ? rows[i].want : "");
        assert_int_equal(name_check(s, why, sizeof why), err);
    }
}

static void test_refused_templates(void **state)
{
    (void)state;
    static const struct {
        const char *file_name, *why;
    } rows[] = {
        {"", "names would repeat"},
        {"ACH.txt", "names would repeat"},
        {"ACH-{date}.txt", "names would repeat"},
        {"ACH-{modifier}.txt", "names would repeat"},
        {"{date:%Y%m}{modifier}", "names would repeat"},
        {"{date:%m%d}{modifier}", "names would repeat"},
        {"{date:%d%j}{modifier}", "names would repeat"},
        {"{date}{modifier}{hour}", "{hour}"},
        {"{date}{modifier}{originator}", "payments of 2 originators"},
        {"{date}{modifier}{}", "{}"},
        {"{Date}{modifier}", "{Date}"},
        {"{date:%Y%m%d%S}{modifier}", "%S"},
        {"{date:%Y%m%d%%}{modifier}", "%%"},
        {"{date:}{modifier}", "{date:}"},
        {"{date}{modifier", "without '}'"},
        {"{date}modifier}", "without '{'"},
        {"in/{date}{modifier}", "0x2F"},
        {"..{date}{modifier}", "begin with '.'"},
        {"{date:../%Y%m%d}{modifier}", "begin with '.'"},
        {"a b{date}{modifier}", "0x20"},
        {"a\nb{date}{modifier}", "0x0A"},
        {"a\\{date}{modifier}", "0x5C"},
        {"\xC3\xA4{date}{modifier}", "0xC3"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct settings *s = ach_sample_settings();
        char why[200] = "";
        s->shard.file_name = span_str(rows[i].file_name);
        if (name_check(s, why, sizeof why) != SG_INVALID || strstr(why, rows[i].why) == NULL) {
            fail_msg("%s: %s", rows[i].file_name, why);
        }
    }
}

static void test_length(void **state)
{
    (void)state;
    struct settings *s = ach_sample_settings();
    struct ach_name n = sample_name();
    char file_name[200];
    char out[ACH_NAME_SIZE];
    char why[200];
    n.window = span_str("1234567890123456");
    /* 128 characters with the longest window, then 129. */
    for (int x = 103; x <= 104; x++) {
        (void)snprintf(file_name, sizeof file_name, "{date}{window}{modifier}%0*d", x, 0);
        s->shard.file_name = span_str(file_name);
        enum sg_err want = x == 103 ? SG_OK : SG_INVALID;
        assert_int_equal(name_check(s, why, sizeof why), want);
        assert_int_equal(name_render(&s->shard, &n, out, why, sizeof why), want);
        assert_int_equal(strlen(out), want == SG_OK ? FILE_NAME_SIZE_MAX : 0);
    }
}

/* What the settings or the log should never hold, and a name must not. */
static void test_refused_values(void **state)
{
    (void)state;
    struct settings *s = ach_sample_settings();
    struct ach_name n = sample_name();
    char out[ACH_NAME_SIZE];
    char why[200];
    n.modifier = '/';
    assert_int_equal(name_render(&s->shard, &n, out, why, sizeof why), SG_INVALID);
    n = sample_name();
    n.window = span_str("../x");
    assert_int_equal(name_render(&s->shard, &n, out, why, sizeof why), SG_INVALID);
    s->shard.file_name = span_str("{origin}{date}{modifier}");
    s->shard.origin = span_str("1234/67890");
    assert_int_equal(name_check(s, why, sizeof why), SG_INVALID);
}

/* What nodes of level 1 don't know is refused there, too. */
static void test_levels(void **state)
{
    static const char *const later[] = {"{date}{time}{modifier}", "{date}{modifier}{index}", "{sequence}",
                                        "{date}{modifier}{window:lower}", "{date}{modifier}{endpoint}"};
    (void)state;
    for (size_t i = 0; i < sizeof later / sizeof *later; i++) {
        struct settings *s = ach_sample_settings();
        char why[200] = "";
        s->shard.endpoint = span_str("bank-a");
        s->shard.file_name = span_str(later[i]);
        assert_int_equal(name_check(s, why, sizeof why), SG_OK);
        s->level = 1;
        assert_int_equal(name_check(s, why, sizeof why), SG_INVALID);
        assert_non_null(strstr(why, "not available before format version 2"));
    }
}

static void test_what_people_bring_in(void **state)
{
    static const struct {
        const char *file_name, *why; /* NULL: taken. */
    } rows[] = {
        {"ACH-{routing_number}-{date:%Y%m%d}-{window}-{modifier}.ach", NULL},
        {"{date}{modifier}{window}", NULL},
        {"{window}{sequence}", "{window} runs into {sequence}"},
        {"{window}-{date}{sequence}", NULL},           /* No window has a '-' in it. */
        {"{window}D{sequence}", "{window} runs into"}, /* Both have a 'D'. */
        {"{window}d{sequence}", "{window} runs into"},
        {"{window}.{sequence}-{index}", NULL},
        {"{sequence}{index}", "{sequence} runs into"},
        {"{sequence}7{window}", "{sequence} runs into"},
        {"{sequence}{date}-{index}", "{sequence} runs into"},
        {"{date}{modifier}#", NULL},
        {"{date}{modifier}({window}{sequence})", NULL},
        {"{window}{date}{modifier}{sequence}", "{window} runs into"},
        {"{date}{modifier}$(x)", "only letters, digits"},
        {"{date}{modifier};1", "only letters, digits"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct settings *s = ach_sample_settings();
        char why[320] = "";
        s->shard.file_name = span_str(rows[i].file_name);
        assert_int_equal(name_check(s, why, sizeof why), SG_OK);
        enum sg_err err = name_judge(&s->shard, why, sizeof why);
        if ((err == SG_OK) != (rows[i].why == NULL) || (err != SG_OK && strstr(why, rows[i].why) == NULL)) {
            fail_msg("%s: %s", rows[i].file_name, why);
        }
    }
}

struct names {
    char (*all)[ACH_NAME_SIZE];
    size_t count;
};

static int by_text(const void *a, const void *b)
{
    return strcmp(a, b);
}

/* 400 days with three files in each window, and some that are closed by hand: no two names alike. */
static void test_a_year_of_names(void **state)
{
    static const char *const templates[] = {"ACH-{routing_number}-{date:%Y%m%d}-{window}-{modifier}.ach",
                                            "{window}-{sequence}", "{sequence}_{window}",
                                            "{window:lower}{date:%y%j}{modifier:lower}",
                                            "{index}.{window}.{date:%d%m%y}{modifier}"};
    static const char *const by_hand[] = {"M1", "M2", "M11", "M12"};
    (void)state;
    for (size_t k = 0; k < sizeof templates / sizeof *templates; k++) {
        struct settings *s = ach_sample_settings();
        struct names n = {calloc((size_t)400 * 18, ACH_NAME_SIZE), 0};
        char why[320];
        s->shard.file_name = span_str(templates[k]);
        assert_int_equal(name_judge(&s->shard, why, sizeof why), SG_OK);
        for (int day = 0; day < 400; day++) {
            for (unsigned i = 0; i < 18; i++) {
                struct ach_name one = {.day = {day_of(2026, 11, 23).n + day},
                                       .window = i / 3 < 2 ? s->shard.windows[i / 3].name
                                                           : span_str(by_hand[i / 3 - 2]),
                                       .index = i % 3 + 1,
                                       .modifier = (char)('A' + (char)i),
                                       .sequence = n.count + 1};
                assert_int_equal(name_render(&s->shard, &one, n.all[n.count++], why, sizeof why), SG_OK);
            }
        }
        qsort(n.all, n.count, ACH_NAME_SIZE, by_text);
        for (size_t i = 1; i < n.count; i++) {
            assert_string_not_equal(n.all[i - 1], n.all[i]);
        }
        free(n.all);
    }
}

static void test_names_of_one_shard_that_meet(void **state)
{
    static const struct {
        const char *a, *b;
        bool meet;
    } rows[] = {
        {"P{sequence}", "P{sequence}1", true}, /* 1 and 1, 11. */
        {"P{sequence}", "P{sequence}.totals", false},
        {"P{sequence}", "Q{sequence}", false},
        {"P{sequence}", "P1{sequence}", true},
        {"P{sequence}", "p{sequence}", false},
        {"{date}{modifier}", "{date}{modifier}T", false}, /* Never as long. */
        {"{date}{modifier}", "{date:%Y%m}{modifier}{date:%d}", true},
        {"{date}{modifier}", "{date:%Y-%m-%d}", false},
        {"TOT{date}{modifier}", "{date:%y%m%d}{modifier}-{sequence}", false},
        {"{sequence}-{window}", "{sequence}-{window}D", true},  /* As in a window's name, */
        {"{sequence}-{window}", "{sequence}-{window}T", false}, /* and in none. */
        {"{window:lower}{date}{modifier}", "m{date}{modifier}", true},
        {"{routing_number}-{sequence}", "091000019-{sequence}", true},
        {"{routing_number}-{sequence}", "091000018-{sequence}", false},
        {"ACH-{routing_number}-{date:%Y%m%d}-{window}-{modifier}.ach",
         "ACH-{routing_number}-{date:%Y%m%d}-{window}-{modifier}.ach.totals", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const struct shard_settings *s = &ach_sample_settings()->shard;
        if (name_may_meet(s, span_str(rows[i].a), span_str(rows[i].b)) != rows[i].meet ||
            name_may_meet(s, span_str(rows[i].b), span_str(rows[i].a)) != rows[i].meet) {
            fail_msg("%s and %s", rows[i].a, rows[i].b);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names_of_one_shard_that_meet),
        cmocka_unit_test(test_render),
        cmocka_unit_test(test_refused_templates),
        cmocka_unit_test(test_length),
        cmocka_unit_test(test_refused_values),
        cmocka_unit_test(test_levels),
        cmocka_unit_test(test_what_people_bring_in),
        cmocka_unit_test(test_a_year_of_names),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
