/* Each fault is found where it is, under its rule, and nothing else is; what stands beside
 * it and is right is not told of. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "shard/ach/verify/check.h"

#define LINE_SIZE (ACH_RECORD_SIZE + 1)
#define LINES 20

/* Lines: 1 header, 2 batch PPD, 3 4 entries, 5 control, 6 batch CCD, 7 entry, 8 addenda,
 * 9 control, 10 batch WEB, 11 entry, 12 control, 13 file control, 14 to 20 nines. */
static char golden[LINES * LINE_SIZE + 1];
/* The same payments, each batch with its offset: 5, 10 and 14; file control 16. */
static char balanced[LINES * LINE_SIZE + 1];

static bool read_all(const char *path, char *out)
{
    FILE *file = fopen(path, "rb");
    if (file == NULL) {
        return false;
    }
    size_t n = fread(out, 1, sizeof golden, file);
    (void)fclose(file);
    return n == sizeof golden - 1;
}

static int load(void **state)
{
    (void)state;
    return read_all(SHARDGATE_TEST_DIR "/golden/nacha_example.ach", golden) &&
                   read_all(SHARDGATE_TEST_DIR "/golden/balanced.ach", balanced)
               ? 0
               : -1;
}

/* "LINE:COLUMN rule", one after the other. */
struct told {
    char text[2000];
};

static void note(void *impl, const struct ach_finding *f)
{
    struct told *t = impl;
    size_t n = strlen(t->text);
    assert_true(f->text[0] != '\0');
    (void)snprintf(t->text + n, sizeof t->text - n, "%s%u:%u %s", n == 0 ? "" : ", ", (unsigned)f->line,
                   f->column, ach_rule_name(f->rule));
}

static void check_as_of(const char *file, size_t lines, struct day as_of, struct told *told)
{
    struct ach_check c;
    told->text[0] = '\0';
    ach_check_begin(&c, as_of, note, told);
    for (size_t i = 0; i < lines; i++) {
        const char *line = file + i * LINE_SIZE;
        const char *end = memchr(line, '\n', LINE_SIZE);
        ach_check_line(&c, span_of(line, end == NULL ? ACH_RECORD_SIZE : (size_t)(end - line)));
    }
    ach_check_end(&c);
}

struct edit {
    size_t line, position;
    const char *text;
};

struct fault {
    const char *what;
    struct edit edits[5];
    const char *told;
};

static const struct fault faults[] = {
    {"nothing", {{0}}, ""},
    {"priority", {{1, 2, "02"}}, "1:2 file-header"},
    {"destination with a wrong check digit", {{1, 4, " 091000018"}}, "1:5 check-digit"},
    {"destination missing", {{1, 4, "          "}}, "1:5 check-digit, 1:4 mandatory-field"},
    {"destination as banks assign them", {{1, 4, "0910000191"}}, ""},
    {"origin with letters", {{1, 14, "A12210527x"}}, ""},
    {"31 November", {{1, 24, "261131"}}, "1:24 file-header"},
    {"24:00", {{1, 30, "2400"}}, "1:30 file-header"},
    {"23:59", {{1, 30, "2359"}}, ""},
    {"modifier in lower case", {{1, 34, "a"}}, "1:34 file-header"},
    {"modifier 9", {{1, 34, "9"}}, ""},
    {"record size", {{1, 35, "095"}}, "1:35 file-header"},
    {"a letter among digits", {{1, 38, "1O"}}, "1:39 characters, 1:35 file-header"},
    {"a control character", {{3, 60, "\t"}}, "3:60 characters"},
    {"a reserved field", {{5, 75, "x"}}, "5:75 characters"},
    {"a message authentication code", {{5, 55, "1A2B3C4D"}}, ""},
    {"a control character in that code", {{5, 55, "\t"}}, "5:55 characters"},
    {"addenda indicator 2", {{3, 79, "2"}}, "3:79 addenda"},
    {"addenda type 07", {{8, 2, "07"}}, "8:2 addenda"},
    {"addenda type with a control character", {{8, 2, "\t"}}, "8:2 characters, 8:2 addenda"},
    {"a return's code on a forward credit", {{7, 2, "21"}}, "8:2 addenda, 7:2 transaction-code"},
    {"a return's code on a forward debit", {{11, 2, "26"}}, "11:2 transaction-code"},
    {"a payment in a batch of NOCs", {{10, 51, "COR"}}, "11:2 transaction-code, 11:30 amount"},
    {"no such record",
     {{4, 1, "4"}},
     "4:1 record-order, 5:5 count, 5:11 entry-hash, 5:33 totals, 13:14 count, "
     "13:44 totals"},
    {"service class 210", {{2, 2, "210"}, {5, 2, "210"}}, "2:2 service-class"},
    {"credits in a batch of debits", {{2, 2, "225"}, {5, 2, "225"}}, "3:2 service-class, 4:2 service-class"},
    {"credits in a mixed batch", {{2, 2, "200"}, {5, 2, "200"}}, ""},
    {"control of another class", {{5, 2, "200"}}, "5:2 control-record"},
    {"no company name", {{2, 5, "                "}}, "2:5 mandatory-field"},
    {"company id of zeros", {{2, 41, "0000000000"}, {5, 45, "0000000000"}}, "2:41 mandatory-field"},
    {"control of another company", {{5, 45, "1987654322"}}, "5:45 control-record"},
    {"no description", {{2, 54, "          "}}, "2:54 mandatory-field"},
    {"Payroll", {{2, 54, "Payroll   "}}, "2:54 batch-header"},
    {"Rent", {{2, 54, "Rent      "}}, ""},
    {"entry class in lower case", {{2, 51, "ppd"}}, "2:51 entry-class"},
    {"payments as acknowledgments",
     {{2, 51, "ATX"}},
     "3:2 transaction-code, 3:30 amount, 4:2 transaction-code, 4:30 amount"},
    {"entry class of others", {{2, 51, "CIE"}}, ""},
    {"a Saturday", {{2, 70, "261128"}}, "2:70 effective-date"},
    {"Thanksgiving", {{2, 70, "261126"}}, "2:70 effective-date"},
    {"the Friday after it", {{2, 70, "261127"}}, ""},
    {"before the file was made", {{2, 70, "261120"}}, "2:70 effective-date"},
    {"no date", {{2, 70, "      "}}, "2:70 characters, 2:70 effective-date"},
    {"settlement date on a forward batch", {{2, 76, "328"}}, "2:76 batch-header"},
    {"originator status", {{2, 79, "3"}}, "2:79 batch-header"},
    {"a federal agency", {{2, 79, "2"}}, ""},
    {"batch number twice", {{6, 88, "0000001"}, {9, 88, "0000001"}}, "6:88 batch-number"},
    {"batch number with a gap", {{10, 88, "0000009"}, {12, 88, "0000009"}}, ""},
    {"control of another batch", {{5, 88, "0000002"}}, "5:88 control-record"},
    {"transaction code 20", {{3, 2, "20"}}, "3:2 transaction-code, 5:33 totals, 13:44 totals"},
    {"a debit among credits",
     {{3, 2, "27"}},
     "3:2 service-class, 5:21 totals, 5:33 totals, 13:32 totals, 13:44 totals"},
    {"a loan is debited", {{11, 2, "55"}}, "11:2 transaction-code"},
    {"a loan is credited", {{3, 2, "52"}}, ""},
    {"zero-dollar entry of PPD", {{3, 2, "24"}}, "3:2 transaction-code, 3:30 amount"},
    {"prenote with an amount", {{3, 2, "23"}}, "3:30 amount"},
    {"check digit", {{3, 12, "2"}}, "3:12 check-digit"},
    {"no account", {{3, 13, "                 "}}, "3:13 mandatory-field"},
    {"account behind a blank", {{3, 13, " 123             "}}, "3:13 mandatory-field"},
    {"account of letters", {{3, 13, "ab-12            "}}, ""},
    {"no amount", {{3, 30, "0000000000"}}, "3:30 amount, 5:33 totals, 13:44 totals"},
    {"no name", {{3, 55, "                      "}}, "3:55 mandatory-field"},
    {"payment type of WEB, blank", {{11, 77, "  "}}, ""},
    {"payment type of WEB, standing", {{11, 77, "ST"}}, ""},
    {"trace of another bank", {{3, 80, "99999999"}}, "3:80 trace-number, 4:80 trace-number"},
    {"trace twice", {{4, 80, "122105270000001"}}, "4:80 trace-number"},
    {"addenda told, none there", {{3, 79, "1"}}, "3:79 addenda"},
    {"addenda there, none told", {{7, 79, "0"}}, "7:79 addenda"},
    {"addenda out of number", {{8, 84, "0002"}}, "8:84 addenda"},
    {"addenda of another entry", {{8, 88, "0000004"}}, "8:88 addenda"},
    {"TEL takes no addenda",
     {{6, 51, "TEL"}, {7, 2, "27"}},
     "7:2 service-class, 7:79 addenda, 9:21 totals, 9:33 totals, 13:32 totals, 13:44 totals"},
    {"RCK of more than it takes",
     {{6, 51, "RCKREDEPCHECK"}},
     "7:2 transaction-code, 7:30 amount, 7:79 addenda"},
    {"ARC", {{10, 51, "ARC"}}, ""},
    {"ARC without the check's number",
     {{10, 51, "ARC"}, {11, 40, "               "}},
     "11:40 mandatory-field"},
    {"ARC without a name", {{10, 51, "ARC"}, {11, 55, "                      "}}, ""},
    {"RCK without a name",
     {{10, 51, "RCKREDEPCHECK"}, {11, 55, "                      "}},
     "11:55 mandatory-field"},
    {"BOC of 25,000.00",
     {{10, 51, "BOC"}, {11, 30, "0002500000"}, {12, 21, "000002500000"}, {13, 32, "000002500000"}},
     ""},
    {"BOC of a cent more",
     {{10, 51, "BOC"}, {11, 30, "0002500001"}, {12, 21, "000002500001"}, {13, 32, "000002500001"}},
     "11:30 amount"},
    {"RCK of 2,499.99",
     {{10, 51, "RCKREDEPCHECK"}, {11, 30, "0000249999"}, {12, 21, "000000249999"}, {13, 32, "000000249999"}},
     ""},
    {"RCK of a cent more",
     {{10, 51, "RCKREDEPCHECK"}, {11, 30, "0000250000"}, {12, 21, "000000250000"}, {13, 32, "000000250000"}},
     "11:30 amount"},
    {"RCK under another description", {{10, 51, "RCK"}}, "10:54 batch-header"},
    {"RCK taken back", {{10, 51, "RCKREVERSAL  "}}, ""},
    {"RCK in small letters", {{10, 51, "RCKRedepcheck"}}, "10:54 batch-header"},
    {"POP", {{10, 51, "POP"}, {11, 40, "000012345NYC NY"}}, ""},
    {"POP without the check's number",
     {{10, 51, "POP"}, {11, 40, "         NYC NY"}},
     "11:40 mandatory-field"},
    {"POP without the terminal's city",
     {{10, 51, "POP"}, {11, 40, "000012345    NY"}},
     "11:49 mandatory-field"},
    {"POP without its state", {{10, 51, "POP"}, {11, 40, "000012345NYC   "}}, "11:49 mandatory-field"},
    {"remittance data without money",
     {{7, 2, "24"}, {7, 30, "0000000000"}, {9, 33, "000000000000"}, {13, 44, "000000251975"}},
     ""},
    {"remittance data with money under the code for none", {{7, 2, "24"}}, "7:30 amount"},
    {"no money, and no remittance data",
     {{2, 51, "CCD"}, {3, 2, "24"}, {3, 30, "0000000000"}, {5, 33, "000000099900"}, {13, 44, "000001349900"}},
     "3:79 addenda"},
    {"count of a batch", {{5, 5, "000003"}}, "5:5 count"},
    {"hash of a batch", {{5, 11, "0003240156"}}, "5:11 entry-hash, 13:22 entry-hash"},
    {"credits of a batch", {{5, 33, "000000251976"}}, "5:33 totals"},
    {"batch count", {{13, 2, "000004"}}, "13:2 count"},
    {"block count", {{13, 8, "000003"}}, "13:8 count"},
    {"count of the file", {{13, 14, "00000006"}}, "13:14 count"},
    {"hash of the file", {{13, 22, "0000000001"}}, "13:22 entry-hash"},
    {"debits of the file", {{13, 32, "000000000001"}}, "13:32 totals"},
    {"filler of something else", {{15, 30, "8"}}, "15:30 record-order"},
    {"a line that is cut", {{4, 60, "\n"}}, "4:0 record-length"},
};

static const struct fault balanced_faults[] = {
    {"nothing", {{0}}, ""},
    {"an offset of another amount", {{5, 30, "0000251974"}}, "6:21 totals, 16:32 totals"},
    {"an offset on the same side", {{5, 2, "22"}}, "6:21 totals, 6:33 totals, 16:32 totals, 16:44 totals"},
    {"credits only, with a debit", {{2, 2, "220"}, {6, 2, "220"}}, "5:2 service-class"},
    {"an offset numbered as another entry", {{5, 80, "122105270000002"}}, "5:80 trace-number"},
    {"an offset without an account", {{5, 13, "       "}}, "5:13 mandatory-field"},
    {"TEL with its credit", {{12, 51, "TEL"}}, "14:2 transaction-code"},
    {"TEL with a credit that balances nothing",
     {{12, 51, "TEL"}, {14, 30, "0000002598"}, {15, 33, "000000002598"}, {16, 44, "000001504573"}},
     "14:2 transaction-code"},
    {"checks with their offset, which is none", {{12, 51, "ARC"}}, "14:2 transaction-code"},
    {"checks without a number",
     {{12, 51, "ARC"}, {13, 40, "               "}},
     "13:40 mandatory-field, 14:2 transaction-code"},
};

static void look_for(const struct fault *faults_of, size_t count, const char *base)
{
    for (size_t i = 0; i < count; i++) {
        char file[sizeof golden];
        struct told told;
        memcpy(file, base, sizeof golden);
        for (size_t k = 0; k < 5 && faults_of[i].edits[k].text != NULL; k++) {
            const struct edit *e = &faults_of[i].edits[k];
            memcpy(file + (e->line - 1) * LINE_SIZE + e->position - 1, e->text, strlen(e->text));
        }
        check_as_of(file, LINES, DAY_NONE, &told);
        if (strcmp(told.text, faults_of[i].told) != 0) {
            fail_msg("%s: told \"%s\", wanted \"%s\"", faults_of[i].what, told.text, faults_of[i].told);
        }
    }
}

static void test_faults(void **state)
{
    (void)state;
    look_for(faults, sizeof faults / sizeof *faults, golden);
    look_for(balanced_faults, sizeof balanced_faults / sizeof *balanced_faults, balanced);
}

/* Files that end early, or have records where none belongs. */
static void test_order(void **state)
{
    (void)state;
    static const struct {
        size_t from, lines;
        const char *told;
    } parts[] = {
        {0, 0, "0:0 record-order"}, {0, 1, "1:0 record-order"}, {0, 12, "12:0 record-order"},
        {0, 13, "13:0 blocking"},   {0, 19, "19:0 blocking"},   {1, 19, "1:1 record-order, 19:0 blocking"},
    };
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        struct told told;
        check_as_of(golden + parts[i].from * LINE_SIZE, parts[i].lines, DAY_NONE, &told);
        assert_string_equal(told.text, parts[i].told);
    }
}

static void test_as_of(void **state)
{
    (void)state;
    struct told told;
    check_as_of(golden, LINES, day_of(2026, 11, 24), &told);
    assert_string_equal(told.text, "");
    check_as_of(golden, LINES, day_of(2026, 11, 25), &told);
    assert_string_equal(told.text, "2:70 effective-date, 6:70 effective-date, 10:70 effective-date");
}

static void check_text(const char *const *lines, struct told *told)
{
    struct ach_check c;
    told->text[0] = '\0';
    ach_check_begin(&c, DAY_NONE, note, told);
    for (size_t i = 0; lines[i] != NULL; i++) {
        ach_check_line(&c, span_str(lines[i]));
    }
    ach_check_end(&c);
}

/* A return as a bank sends it: settlement date, code 26, addenda 99; short of its filler. */
static void test_a_banks_return(void **state)
{
    (void)state;
    static const char *const file[] = {
        "101 122105278 0910000192612010900A094101ORIGIN BANK            DEST BANK NA                   ",
        "5225NORTHWIND LLC                       1987654321WEBPURCHASE        2611303341091000010000001",
        "626122105278123456789        0000002599               PAT DOE               S 1091000010000001",
        "799R01122105270000004      02100002                                            091000010000001",
        "822500000200122105270000000025990000000000001987654321                         091000010000001",
        "9000001000001000000020012210527000000002599000000000000                                       ",
        NULL};
    struct told told;
    check_text(file, &told);
    assert_string_equal(told.text, "6:0 blocking");
}

static void test_line_ends(void **state)
{
    (void)state;
    struct told told;
    struct ach_check c;
    char line[ACH_RECORD_SIZE + 1];
    told.text[0] = '\0';
    ach_check_begin(&c, DAY_NONE, note, &told);
    for (size_t i = 0; i < LINES; i++) {
        memcpy(line, golden + i * LINE_SIZE, ACH_RECORD_SIZE);
        line[ACH_RECORD_SIZE] = '\r';
        ach_check_line(&c, span_of(line, sizeof line - (i == 6 ? 1 : 0)));
    }
    ach_check_end(&c);
    assert_string_equal(told.text, "7:95 line-end");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_faults),         cmocka_unit_test(test_order),     cmocka_unit_test(test_as_of),
        cmocka_unit_test(test_a_banks_return), cmocka_unit_test(test_line_ends),
    };
    return cmocka_run_group_tests(tests, load, NULL);
}
