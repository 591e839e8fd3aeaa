/* However a NACHA file was saved, it has the same records and the same payments. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "shard/ach/import/intake.h"
#include "shard/ach/rules/validate.h"
#include "tests/support/ach_sample.h"
#include "tests/support/test_charset.h"

#define RECORDS 10

/* How a file is saved. findings: those of 'ach check', as line:rule. */
struct form {
    const char *name, *before, *ending, *behind;
    unsigned records_per_line; /* 0: one. */
    bool is_trimmed;
    const char *findings;
};

static const struct form harmless[] = {
    {"LF", "", "\n", "\n", 0, false, ""},
    {"CRLF", "", "\r\n", "\r\n", 0, false, ""},
    {"no ending on the last line", "", "\r\n", "", 0, false, ""},
    {"no endings", "", "", "", 0, false, ""},
    {"CR", "", "\r", "\r", 0, false, "1:line-end "},
    {"one line", "", "", "\n", 0, false, "10:line-end "},
    {"blocks of five", "", "\r\n", "\r\n", 5, false, "5:line-end 10:line-end "},
    {"another ending at the end", "", "\n", "\r\n", 0, false, "10:line-end "},
    {"BOM", "\xef\xbb\xbf", "\n", "\n", 0, false, "1:characters "},
    {"BOM without endings", "\xef\xbb\xbf", "", "\x1a", 0, false, "1:characters 11:record-length "},
    {"an empty first line", "\n", "\n", "\n", 0, false, "1:record-length "},
    {"a blank last line", "", "\n", "\n   \n", 0, false, "11:record-length "},
    {"Ctrl-Z behind the last record", "", "\n", "\x1a", 0, false, "10:record-length "},
    {"Windows", "\xef\xbb\xbf", "\r\n", "\r\n\r\n\x1a\x1a", 0, false,
     "1:characters 11:record-length 12:record-length "},
    {"a transmission header", "$$ADD ID=ACME BID='NWFACH'\n", "\n", "\n", 0, false, "1:record-order "},
    {"other transmission lines", "/*LOGON ACME\r\nHDR 1\r\n", "\r\n", "\r\n/*EOF\r\n", 0, false,
     "1:record-order 2:record-order 13:record-order "},
    {"a trailer without endings", "", "", "$$END", 0, false, "11:record-order "},
    {"NEL", "", "\x85", "\x85", 0, false, "1:line-end "},
    {"NEL in UTF-8", "", "\xc2\x85", "\xc2\x85", 0, false, "1:line-end "},
    {"CR CR LF", "", "\r\r\n", "\r\r\n", 0, false, NULL},
    {"padded records without endings", "", "      ", "      ", 0, false, NULL},
    {"tabs behind column 94", "", "\t\n", "\n", 0, false, NULL},
    {"trimmed lines", "", "\n", "\n", 0, true, "1:record-length 5:record-length "},
    {"blanks behind column 94", "", "  \n", "\n", 0, false, NULL},
    {"double spacing", "", "\n\n", "\n", 0, false, NULL},
};

static struct bytes clean_file(void)
{
    const struct settings *s = ach_sample_settings();
    const struct originator_settings *o = &s->originators[0];
    struct bytes out = BYTES_NONE;
    char text[ABA_TEXT_SIZE];
    char odfi[BH_ODFI_SIZE + 1];
    const char *aba = aba_text(s->shard.routing_number, text);
    ach_odfi(&s->shard, odfi);
    bytes_printf(&out, "101 %s %s261130    A094101%-23s%-31s", aba, aba, "FABLE BANK", "ACME");
    bytes_printf(&out, "5220%-16.*s%-20.*s%-10.*sPPDPayroll         261201   1%s0000001",
                 (int)o->company_name.n, (const char *)o->company_name.p, (int)o->discretionary.n,
                 o->discretionary.n > 0 ? (const char *)o->discretionary.p : "", (int)o->company_id.n,
                 (const char *)o->company_id.p, odfi);
    bytes_printf(&out, "622091000019%-17s0000012345%-15s%-24s0%s0000001", "7001", "E1", "GOLDIE LOCKS", odfi);
    bytes_printf(&out, "82200000010009100001%012d%012d%-35.*s%s0000001", 0, 12345, (int)o->company_id.n,
                 (const char *)o->company_id.p, odfi);
    bytes_printf(&out, "9000001000001000000010009100001%012d%012d%39s", 0, 12345, "");
    memset(bytes_extend(&out, (size_t)5 * ACH_RECORD_SIZE), '9', (size_t)5 * ACH_RECORD_SIZE);
    assert_int_equal(out.n, RECORDS * ACH_RECORD_SIZE);
    return out;
}

static struct bytes save(struct span records, const struct form *f)
{
    struct bytes out = BYTES_NONE;
    bytes_append_span(&out, span_str(f->before));
    for (size_t i = 1; i <= RECORDS; i++) {
        struct span record = span_of(records.p + (i - 1) * ACH_RECORD_SIZE, ACH_RECORD_SIZE);
        while (f->is_trimmed && record.p[record.n - 1] == ' ') {
            record.n--;
        }
        bool ends = f->records_per_line == 0 || i % f->records_per_line == 0;
        bytes_append_span(&out, record);
        bytes_append_span(&out, span_str(i == RECORDS ? f->behind : ends ? f->ending : ""));
    }
    return out;
}

static void note(void *told, const struct ach_finding *f)
{
    if (f->rule != ACH_RULE_BATCH_HEADER || !f->is_harmless) { /* Every sample says Payroll. */
        bytes_printf(told, "%llu:%s ", (unsigned long long)f->line, ach_rule_name(f->rule));
    }
}

static void assert_told(const char *name, struct bytes *told, const char *wanted)
{
    if (wanted != NULL ? !span_is(span_bytes(told), wanted) : told->n == 0) {
        fail_msg("%s: findings '%.*s', wanted '%s'", name, (int)told->n, (const char *)told->p,
                 wanted != NULL ? wanted : "any");
    }
    bytes_release(told);
}

static void test_the_records_are_the_same_in_pieces_of_any_size(void **state)
{
    struct bytes clean = clean_file();
    (void)state;
    for (size_t i = 0; i < sizeof harmless / sizeof harmless[0]; i++) {
        struct bytes file = save(span_bytes(&clean), &harmless[i]);
        assert_true(ach_form_is_nacha(span_bytes(&file)));
        for (size_t piece = 1; piece <= file.n; piece += piece < 200 ? 1 : 97) {
            struct bytes records = BYTES_NONE;
            struct bytes told = BYTES_NONE;
            struct ach_check check;
            struct ach_line line;
            ach_check_begin(&check, DAY_NONE, note, &told);
            for (size_t at = 0; at < file.n; at += piece) {
                struct span data = span_of(file.p + at, file.n - at < piece ? file.n - at : piece);
                while (ach_check_next(&check, &data, at + piece >= file.n, &line)) {
                    bytes_append_span(&records, line.record);
                }
            }
            ach_check_end(&check);
            assert_told(harmless[i].name, &told, harmless[i].findings);
            assert_true(span_eq(span_bytes(&records), span_bytes(&clean)));
            bytes_release(&records);
        }
        bytes_release(&file);
    }
    bytes_release(&clean);
}

static enum sg_err take(struct span file, struct arena *a, struct ach_intake *in, struct bytes *told)
{
    enum sg_err err = ach_intake_open(in, (struct ach_content){.all = file}, 0, note, told);
    return err == SG_OK ? ach_intake_payments(in, ach_sample_settings(), a) : err;
}

static void test_the_payments_are_the_same(void **state)
{
    struct bytes clean = clean_file();
    struct bytes told = BYTES_NONE;
    struct arena a = ARENA_INIT;
    struct ach_intake wanted;
    (void)state;
    assert_int_equal(take(span_bytes(&clean), &a, &wanted, &told), SG_OK);
    assert_non_null(strstr(wanted.id, "-2611300000A"));
    assert_true(ach_intake_is_first(wanted.transfers[0].id));
    assert_true(span_is(wanted.transfers[0].entry_description, "PAYROLL"));
    for (size_t i = 0; i < sizeof harmless / sizeof harmless[0]; i++) {
        struct bytes file = save(span_bytes(&clean), &harmless[i]);
        struct ach_intake in;
        enum sg_err err = take(span_bytes(&file), &a, &in, &told);
        assert_told(harmless[i].name, &told, "");
        assert_int_equal(err, SG_OK);
        assert_int_equal(in.count, 1);
        assert_true(span_eq(in.transfers[0].id, wanted.transfers[0].id));
        assert_true(span_eq(in.transfers[0].metadata, wanted.transfers[0].metadata));
        assert_int_equal(in.transfers[0].amount.n, 12345);
        bytes_release(&file);
    }
    arena_release(&a);
    bytes_release(&clean);
}

static void note_first_text(void *told, const struct ach_finding *f)
{
    if (((struct bytes *)told)->n == 0) {
        bytes_append(told, f->text, strlen(f->text) + 1);
    }
}

static void assert_same_in_encoding(struct span clean, const struct form *form, enum test_charset charset)
{
    struct bytes plain = save(clean, form);
    struct bytes file = test_charset_encode(span_bytes(&plain), charset);
    struct bytes told = BYTES_NONE;
    struct arena a = ARENA_INIT;
    struct ach_intake wanted;
    struct ach_intake in;
    assert_true(ach_form_is_nacha(span_bytes(&file)));
    assert_int_equal(take(clean, &a, &wanted, &told), SG_OK);
    if (take(span_bytes(&file), &a, &in, &told) != SG_OK) {
        fail_msg("%s in encoding %d: " SPAN_FMT, form->name, (int)charset, SPAN_ARG(span_bytes(&told)));
    }
    assert_true(span_eq(in.transfers[0].id, wanted.transfers[0].id));
    assert_true(span_eq(in.transfers[0].metadata, wanted.transfers[0].metadata));
    assert_true(span_eq(in.transfers[0].name, wanted.transfers[0].name));
    for (size_t piece = 1; piece < 200; piece += 13) {
        struct ach_check check;
        ach_check_begin(&check, DAY_NONE, note_first_text, &told);
        for (size_t at = 0; at < file.n; at += piece) {
            ach_check_feed(&check, span_of(file.p + at, file.n - at < piece ? file.n - at : piece));
        }
        ach_check_end(&check);
        assert_int_equal(check.total.credit, 12345);
        assert_non_null(strstr((const char *)told.p, charset == TEST_EBCDIC ? "EBCDIC" : "UTF-16"));
        bytes_release(&told);
    }
    arena_release(&a);
    bytes_release(&file);
    bytes_release(&plain);
}

static void test_every_form_is_read_in_every_encoding(void **state)
{
    struct bytes clean = clean_file();
    (void)state;
    for (size_t i = 0; i < sizeof harmless / sizeof harmless[0]; i++) {
        bool is_ascii = (uint8_t)harmless[i].before[0] < 0x80 && (uint8_t)harmless[i].ending[0] < 0x80;
        for (enum test_charset c = TEST_UTF16_LE; c < TEST_CHARSETS && is_ascii; c++) {
            assert_same_in_encoding(span_bytes(&clean), &harmless[i], c);
        }
    }
    bytes_release(&clean);
}

static void test_a_file_padded_with_nuls_is_read_and_reported(void **state)
{
    struct bytes file = clean_file();
    struct bytes told = BYTES_NONE;
    struct arena a = ARENA_INIT;
    struct ach_intake in;
    struct ach_check check;
    (void)state;
    memset(file.p + (size_t)5 * ACH_RECORD_SIZE - 39, 0, 39);
    memset(bytes_extend(&file, 84), 0, 84);
    assert_int_equal(take(span_bytes(&file), &a, &in, &told), SG_OK);
    ach_check_begin(&check, DAY_NONE, note, &told);
    ach_check_feed(&check, span_bytes(&file));
    ach_check_end(&check);
    assert_told("NULs", &told, "5:characters 10:record-length ");
    arena_release(&a);
    bytes_release(&file);
}

static void test_what_may_hide_or_shift_a_field_is_refused_at_its_line(void **state)
{
    static const struct {
        const char *name;
        size_t record, column, removed;
        const char *inserted, *first_finding;
    } damages[] = {
        {"an entry lost a character", 3, 60, 1, "", "4:record-length "},
        {"an entry gained a blank", 3, 20, 0, " ", "4:record-length "},
        {"text behind column 94", 3, 94, 0, "  x", "4:record-length "},
        {"Ctrl-Z within a name", 3, 56, 1, "\x1a", "4:characters "},
        {"a line break within a name", 3, 56, 0, "\r", "4:record-length "},
        {"a record behind Ctrl-Z", 10, 94, 0, "\n\x1a\n1", "13:record-length "},
        {"an entry behind a trailer", 10, 94, 0, "\n$$END\n622", "13:record-length "},
        {"an accented letter", 3, 56, 1, "\xc3\x84", "4:characters "},
        {"a transmission header within the file", 2, 94, 0, "\n$$ADD", "4:record-length "},
        {"half a creation time", 1, 29, 2, "09", "2:characters "},
        {"the file control is cut within its totals", 5, 50, 44, "", "6:record-length "},
    };
    struct bytes clean = clean_file();
    struct bytes whole =
        save(span_bytes(&clean), &(struct form){.before = "\n", .ending = "\n", .behind = "\n"});
    (void)state;
    for (size_t i = 0; i < sizeof damages / sizeof damages[0]; i++) {
        size_t at = 1 + (damages[i].record - 1) * (ACH_RECORD_SIZE + 1) + damages[i].column;
        struct bytes file = BYTES_NONE;
        struct bytes told = BYTES_NONE;
        struct arena a = ARENA_INIT;
        struct ach_intake in;
        bytes_append(&file, whole.p, at);
        bytes_append_span(&file, span_str(damages[i].inserted));
        bytes_append(&file, whole.p + at + damages[i].removed, whole.n - at - damages[i].removed);
        assert_int_equal(take(span_bytes(&file), &a, &in, &told), SG_INVALID);
        told.n = told.n < strlen(damages[i].first_finding) ? told.n : strlen(damages[i].first_finding);
        assert_told(damages[i].name, &told, damages[i].first_finding);
        arena_release(&a);
        bytes_release(&file);
    }
    bytes_release(&whole);
    bytes_release(&clean);
}

/* Only blanks may be missing, never a digit of the totals. */
static void test_a_trimmed_file_control_has_all_its_totals(void **state)
{
    static const char control[] = "9000001000001000000010009100001000000000000000000012345";
    (void)state;
    for (size_t size = 54; size <= 55; size++) {
        struct ach_form form = {.lines_count = 0};
        struct span data = span_of(control, size);
        struct ach_line line;
        assert_true(ach_form_next(&form, &data, true, &line));
        assert_int_equal(line.record.n, size == 55 ? ACH_RECORD_SIZE : size);
    }
}

static void test_a_file_header_that_counts_characters_keeps_its_fields(void **state)
{
    static const struct {
        int name_size, rest_size; /* In bytes. */
    } paddings[] = {{24, 31}, {23, 31}, {23, 37}};
    (void)state;
    for (size_t i = 0; i < sizeof paddings / sizeof paddings[0]; i++) {
        struct ach_form form = {.lines_count = 0};
        struct bytes text = BYTES_NONE;
        struct ach_line line;
        bytes_printf(&text, "101 231380104 2313801042611300900A094101%-*s%-*s\n", paddings[i].name_size,
                     "BANCO M\xc3\x89XICO", paddings[i].rest_size, "ACME");
        struct span data = span_bytes(&text);
        assert_true(ach_form_next(&form, &data, true, &line));
        assert_int_equal(line.record.n, ACH_RECORD_SIZE);
        assert_memory_equal(line.record.p + 62, " ACME ", 6);
        bytes_release(&text);
    }
}

static void note_text(void *told, const struct ach_finding *f)
{
    bytes_printf(told, "%s\n", f->is_harmless ? "" : f->text);
}

static void test_a_line_of_the_wrong_length_is_explained(void **state)
{
    static const char *const rows[][2] = {{"\n0 END\n", "only filler records (all nines)"},
                                          {"\nM\xc3\x84RA\n", "column 2 is not printable"}};
    struct bytes clean = clean_file();
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes file =
            save(span_bytes(&clean), &(struct form){.before = "", .ending = "\n", .behind = rows[i][0]});
        struct bytes told = BYTES_NONE;
        struct ach_check check;
        ach_check_begin(&check, DAY_NONE, note_text, &told);
        ach_check_feed(&check, span_bytes(&file));
        ach_check_end(&check);
        bytes_append(&told, "", 1);
        assert_non_null(strstr((const char *)told.p, rows[i][1]));
        assert_null(strstr((const char *)told.p, "lacks"));
        bytes_release(&told);
        bytes_release(&file);
    }
    bytes_release(&clean);
}

static void test_other_files_are_not_taken_for_nacha(void **state)
{
    static const char *const others[] = {"",
                                         "\n\n",
                                         "\xef\xbb\xbf{\"id\":\"101\"}",
                                         "$$ADD\n",
                                         " 101",
                                         "10",
                                         "id,amount\n101,25.00\n",
                                         "101;25,00\n",
                                         "Payroll\n1017 GOLDIE\n"};
    (void)state;
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_false(ach_form_is_nacha(span_str(others[i])));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_records_are_the_same_in_pieces_of_any_size),
        cmocka_unit_test(test_the_payments_are_the_same),
        cmocka_unit_test(test_every_form_is_read_in_every_encoding),
        cmocka_unit_test(test_a_file_padded_with_nuls_is_read_and_reported),
        cmocka_unit_test(test_what_may_hide_or_shift_a_field_is_refused_at_its_line),
        cmocka_unit_test(test_a_line_of_the_wrong_length_is_explained),
        cmocka_unit_test(test_a_file_header_that_counts_characters_keeps_its_fields),
        cmocka_unit_test(test_a_trimmed_file_control_has_all_its_totals),
        cmocka_unit_test(test_other_files_are_not_taken_for_nacha),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
