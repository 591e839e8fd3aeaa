#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/level.h"
#include "shard/ach/build/build.h"
#include "shard/ach/build/order.h"
#include "shard/ach/format/parse.h"
#include "shard/ach/import/fingerprint.h"
#include "shard/ach/verify/verify.h"
#include "tests/support/ach_sample.h"
#include "shard/ach/rules/validate.h"
#include "shard/ach/build/dishonor.h"

#define LINE_SIZE (ACH_RECORD_SIZE + 1)
#define ENTRIES_MAX 16

/* A file of count transfers under s. */
static enum sg_err build(const struct settings *s, const struct transfer *transfers, size_t count,
                         struct bytes *out, struct ach_totals *totals)
{
    struct ach_entry entries[ENTRIES_MAX];
    struct ach_file_header header = ach_sample_header();
    assert_true(count <= ENTRIES_MAX);
    ach_sample_entries(transfers, count, entries);
    ach_order(s, entries, count);
    return ach_build(s, &header, entries, count, out, totals);
}

static struct bytes build_ok(const struct settings *s, const struct transfer *transfers, size_t count)
{
    struct bytes out = BYTES_NONE;
    struct ach_totals totals;
    struct ach_totals found;
    char why[200] = "";
    assert_int_equal(build(s, transfers, count, &out, &totals), SG_OK);
    if (ach_verify_built(s, span_bytes(&out), &found, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    assert_true(ach_totals_eq(&totals, &found));
    return out;
}

static void samples(struct transfer *out)
{
    for (size_t i = 0; i < ACH_SAMPLE_TRANSFERS; i++) {
        out[i] = ach_sample_transfer(i);
    }
}

/* Columns first to last (1-based) of a line (1-based) hold this text. */
static void assert_columns(const struct bytes *file, size_t line, size_t first, size_t last, const char *text)
{
    const uint8_t *p = file->p + (line - 1) * LINE_SIZE + first - 1;
    assert_true(line * LINE_SIZE <= file->n);
    assert_int_equal(last - first + 1, strlen(text));
    assert_memory_equal(p, text, strlen(text));
}

static void assert_golden(const struct settings *s, const char *path)
{
    char golden[8192];
    struct transfer transfers[ACH_SAMPLE_TRANSFERS];
    FILE *file = fopen(path, "rb");
    assert_non_null(file);
    size_t size = fread(golden, 1, sizeof golden, file);
    (void)fclose(file);
    samples(transfers);
    struct bytes out = build_ok(s, transfers, ACH_SAMPLE_TRANSFERS);
    assert_int_equal(out.n, size);
    assert_memory_equal(out.p, golden, size);
    bytes_release(&out);
}

static void test_golden_example(void **state)
{
    (void)state;
    assert_golden(ach_sample_settings(), SHARDGATE_TEST_DIR "/golden/nacha_example.ach");
    assert_golden(ach_sample_balanced(), SHARDGATE_TEST_DIR "/golden/balanced.ach");
}

/* An offset has ten digits, too: what comes to more is two batches, with an offset each. */
static void test_balanced_is_split(void **state)
{
    (void)state;
    struct transfer t[3] = {ach_sample_transfer(0), ach_sample_transfer(0), ach_sample_transfer(0)};
    struct ach_totals totals;
    struct bytes out = BYTES_NONE;
    t[0].amount.n = AMOUNT_MAX_CENTS - 1;
    t[1].amount.n = 1; /* Just fits. */
    t[2].amount.n = 5;
    assert_int_equal(build(ach_sample_balanced(), t, 3, &out, &totals), SG_OK);
    assert_int_equal(totals.batches, 2);
    assert_int_equal(totals.entries, 5);
    assert_int_equal(totals.offsets_count, 2);
    assert_int_equal(totals.offsets_hash, 2 * 9100001);
    assert_int_equal(totals.debit.n, AMOUNT_MAX_CENTS + 5);
    assert_int_equal(totals.credit.n, AMOUNT_MAX_CENTS + 5);
    assert_columns(&out, 5, 1, 3, "627");
    assert_columns(&out, 5, 30, 39, "9999999999");
    assert_columns(&out, 5, 88, 94, "0000004");
    assert_columns(&out, 7, 88, 94, "0000002");
    assert_columns(&out, 9, 30, 39, "0000000005");
    assert_columns(&out, 9, 88, 94, "0000005");
    bytes_release(&out);
}

/* Two originators of one company: one batch header, two accounts. */
static void test_balanced_by_account(void **state)
{
    (void)state;
    struct settings *s = ach_sample_balanced();
    struct originator_settings originators[2] = {s->originators[0], s->originators[0]};
    struct transfer t[2] = {ach_sample_transfer(0), ach_sample_transfer(0)};
    originators[1].name = s->originators[1].name;
    originators[1].offset.account = span_str("7001-24");
    s->originators = originators;
    t[1].originator = originators[1].name;
    struct bytes out = build_ok(s, t, 2);
    assert_columns(&out, 4, 13, 19, "7001-23");
    assert_columns(&out, 8, 13, 19, "7001-24");
    bytes_release(&out);
}

/* An offset over the limit of the day would settle on the next one. */
static void test_balanced_same_day(void **state)
{
    (void)state;
    struct settings *s = ach_sample_balanced();
    struct transfer t[2] = {ach_sample_transfer(0), ach_sample_transfer(0)};
    struct ach_entry entries[2];
    s->shard.same_day_max.n = t[0].amount.n + t[1].amount.n - 1;
    ach_sample_entries(t, 2, entries);
    entries[0].batch = entries[1].batch = 0;
    assert_true(ach_goes_on(s, &entries[0], &entries[1], t[0].amount.n));
    entries[0].same_day = entries[1].same_day = true;
    assert_false(ach_goes_on(s, &entries[0], &entries[1], t[0].amount.n));
}

static void test_balanced_debit_only(void **state)
{
    (void)state;
    struct settings *s = ach_sample_balanced();
    struct transfer t = ach_sample_transfer(0);
    t.sec = SEC_TEL;
    t.side = SIDE_DEBIT;
    s->level = LEVEL_STATUS;
    struct bytes out = build_ok(s, &t, 1);
    assert_columns(&out, 2, 1, 4, "5225");
    assert_columns(&out, 4, 1, 10, "8225000001");
    assert_columns(&out, 5, 51, 63, "CCDOFFSET    ");
    assert_columns(&out, 6, 1, 3, "622");
    assert_columns(&out, 6, 88, 94, "0000002");
    bytes_release(&out);
    s->level = LEVEL_STATUS - 1;
    out = build_ok(s, &t, 1);
    assert_columns(&out, 2, 1, 4, "5200");
    assert_columns(&out, 4, 1, 3, "622");
    bytes_release(&out);
}

static void test_balanced_dishonor(void **state)
{
    (void)state;
    struct settings *s = ach_sample_balanced();
    struct arena a = ARENA_INIT;
    const struct transfer payment = ach_sample_transfer(0);
    const struct command_item item = {.side = SIDE_DEBIT,
                                      .amount = {2599},
                                      .reason = span_str("R01"),
                                      .day = DAY_NONE,
                                      .original_trace = 122105270000004,
                                      .trace = 91000010000001};
    const struct dishonor d = {.settings = s,
                               .payment = &payment,
                               .item = &item,
                               .code = span_str("R68"),
                               .entry =
                                   span_str("626122105278123456789        0000002599               PAT DOE")};
    struct transfer t;
    char why[200];
    assert_int_equal(dishonor_write(&d, &a, &t, why, sizeof why), SG_OK);
    t.dishonors = 1;
    s->level = LEVEL_STATUS - 1;
    assert_int_equal(ach_validate(s, &t, why, sizeof why), SG_INVALID);
    s->level = LEVEL_STATUS;
    assert_int_equal(ach_validate(s, &t, why, sizeof why), SG_OK);
    struct bytes out = build_ok(s, &t, 1);
    assert_columns(&out, 5, 1, 10, "8225000002");
    assert_columns(&out, 7, 1, 3, "622");
    assert_columns(&out, 7, 30, 39, "0000002599");
    bytes_release(&out);
    arena_release(&a);
}

/* Nothing moves, so there is nothing to balance. */
static void test_balanced_prenotes(void **state)
{
    (void)state;
    struct transfer t = ach_sample_transfer(0);
    t.prenote = true;
    t.amount.n = 0;
    struct bytes out = build_ok(ach_sample_balanced(), &t, 1);
    assert_columns(&out, 2, 1, 4, "5220");
    assert_columns(&out, 4, 1, 10, "8220000001");
    bytes_release(&out);
}

static void test_totals(void **state)
{
    (void)state;
    struct transfer transfers[ACH_SAMPLE_TRANSFERS];
    struct bytes out = BYTES_NONE;
    struct ach_totals t;
    samples(transfers);
    assert_int_equal(build(ach_sample_settings(), transfers, 4, &out, &t), SG_OK);
    assert_int_equal(t.batches, 3);
    assert_int_equal(t.entries, 4);
    assert_int_equal(t.addenda, 1);
    assert_int_equal(t.lines, 13);
    assert_int_equal(t.blocks, 2);
    assert_int_equal(t.debit.n, 2599);
    assert_int_equal(t.credit.n, 1501975);
    assert_int_equal(t.hash, 37567319);
    assert_true(t.trace_first == 122105270000001);
    assert_true(t.trace_last == 122105270000004);
    assert_int_equal(ach_trace_sequence(t.trace_last), 4);
    bytes_release(&out);
}

static void test_crlf(void **state)
{
    (void)state;
    struct transfer transfers[ACH_SAMPLE_TRANSFERS];
    struct settings *s = ach_sample_settings();
    samples(transfers);
    struct bytes lf = build_ok(s, transfers, ACH_SAMPLE_TRANSFERS);
    s->shard.line_ends = LINE_ENDS_CRLF;
    struct bytes crlf = build_ok(s, transfers, ACH_SAMPLE_TRANSFERS);
    assert_int_equal(crlf.n, lf.n + 20);
    for (size_t i = 0; i < 20; i++) {
        assert_memory_equal(crlf.p + i * 96, lf.p + i * LINE_SIZE, ACH_RECORD_SIZE);
        assert_memory_equal(crlf.p + i * 96 + ACH_RECORD_SIZE, "\r\n", 2);
    }
    bytes_release(&lf);
    bytes_release(&crlf);
}

/* The batches that a seal records of this file are those of the plain file. */
static void assert_same_batches(const struct bytes *file, const struct bytes *plain)
{
    struct arena a = ARENA_INIT;
    struct span wanted = fingerprint_batches(span_bytes(plain), UINT32_MAX, NULL, &a);
    assert_int_equal(wanted.n, 3 * SEAL_BATCH_SIZE);
    assert_true(span_eq(fingerprint_batches(span_bytes(file), UINT32_MAX, NULL, &a), wanted));
    arena_release(&a);
}

static void test_transmission_lines(void **state)
{
    static const char *const endings[] = {
        [LINE_ENDS_LF] = "\n", [LINE_ENDS_CRLF] = "\r\n", [LINE_ENDS_NONE] = ""};
    struct transfer transfers[ACH_SAMPLE_TRANSFERS];
    struct ach_totals found;
    char why[200];
    (void)state;
    samples(transfers);
    for (enum line_ends ends = LINE_ENDS_LF; ends <= LINE_ENDS_NONE; ends++) {
        struct settings *s = ach_sample_settings();
        struct bytes wanted = BYTES_NONE;
        int width = ends == LINE_ENDS_NONE ? ACH_RECORD_SIZE : 0;
        s->shard.line_ends = ends;
        struct bytes plain = build_ok(s, transfers, ACH_SAMPLE_TRANSFERS);
        s->shard.transmission_header = span_str("HDR id='acme'");
        s->shard.transmission_trailer = span_str("$$END");
        struct bytes file = build_ok(s, transfers, ACH_SAMPLE_TRANSFERS);
        bytes_printf(&wanted, "%-*s%s" SPAN_FMT "%-*s%s", width, "HDR id='acme'", endings[ends],
                     SPAN_ARG(span_bytes(&plain)), width, "$$END", endings[ends]);
        assert_true(span_eq(span_bytes(&file), span_bytes(&wanted)));
        assert_same_batches(&file, &plain);
        assert_int_equal(ach_verify(span_bytes(&file), verify_leave_of(s), &found, why, sizeof why),
                         SG_INVALID);
        assert_int_equal(ach_verify_built(s, span_bytes(&plain), &found, why, sizeof why), SG_INVALID);
        assert_string_equal(why, "the transmission header is missing or differs from the setting");
        file.n--;
        assert_int_equal(ach_verify_built(s, span_bytes(&file), &found, why, sizeof why), SG_INVALID);
        assert_string_equal(why, "the transmission trailer is missing or differs from the setting");
        s->shard.base64 = true;
        struct bytes encoded = build_ok(s, transfers, ACH_SAMPLE_TRANSFERS);
        assert_same_batches(&encoded, &plain);
        s->shard.transmission_trailer = span_str("9 END");
        assert_int_equal(ach_settings_check(s, why, sizeof why), SG_INVALID);
        assert_non_null(strstr(why, "output.transmission_trailer: could be mistaken"));
        bytes_release(&encoded);
        bytes_release(&file);
        bytes_release(&plain);
        bytes_release(&wanted);
    }
}

static void test_outputs(void **state)
{
    (void)state;
    struct transfer transfers[ACH_SAMPLE_TRANSFERS];
    struct settings *s = ach_sample_settings();
    struct ach_totals found;
    char why[200];
    samples(transfers);
    struct bytes usual = build_ok(s, transfers, ACH_SAMPLE_TRANSFERS);
    s->shard.without_filler = true;
    struct bytes unfilled = build_ok(s, transfers, ACH_SAMPLE_TRANSFERS);
    assert_int_equal(unfilled.n, 13 * LINE_SIZE);
    assert_memory_equal(unfilled.p, usual.p, unfilled.n); /* The block count, too. */
    assert_int_equal(ach_verify(span_bytes(&unfilled), VERIFY_ALL, &found, why, sizeof why), SG_INVALID);
    s->shard.line_ends = LINE_ENDS_NONE;
    struct bytes one_line = build_ok(s, transfers, ACH_SAMPLE_TRANSFERS);
    assert_int_equal(one_line.n, 13 * ACH_RECORD_SIZE);
    for (size_t i = 0; i < 13; i++) {
        assert_memory_equal(one_line.p + i * ACH_RECORD_SIZE, usual.p + i * LINE_SIZE, ACH_RECORD_SIZE);
    }
    s->shard.base64 = true;
    struct bytes text = build_ok(s, transfers, ACH_SAMPLE_TRANSFERS);
    struct bytes decoded = BYTES_NONE;
    assert_int_equal(base64_decode(span_bytes(&text), &decoded), SG_OK);
    assert_true(span_eq(span_bytes(&decoded), span_bytes(&one_line)));
    struct arena a = ARENA_INIT;
    struct ach_parsed parsed;
    assert_int_equal(ach_parse(span_bytes(&text), &a, &parsed, why, sizeof why), SG_OK);
    assert_int_equal(parsed.batches_count, 3);
    assert_int_equal(parsed.batches[2].entries[0].amount.n, 2599);
    arena_release(&a);
    text.p[5] = '-';
    assert_int_equal(ach_verify(span_bytes(&text), verify_leave_of(s), &found, why, sizeof why), SG_INVALID);
    assert_string_equal(why, "the file is not valid base64");
    bytes_release(&usual);
    bytes_release(&unfilled);
    bytes_release(&one_line);
    bytes_release(&text);
    bytes_release(&decoded);
}

/* The layouts that the example does not show. */
static void test_ctx(void **state)
{
    (void)state;
    struct span addenda[3] = {span_str("isa*one"), span_str(""), span_str("se~*3\\")};
    struct transfer t = ach_sample_transfer(2);
    t.sec = SEC_CTX;
    t.name = span_str("SIXTEEN LETTERS.");
    t.discretionary = span_str("x1");
    t.addenda = addenda;
    t.addenda_count = 3;
    struct bytes out = build_ok(ach_sample_settings(), &t, 1);
    assert_columns(&out, 2, 51, 53, "CTX");
    assert_columns(&out, 3, 55, 58, "0003");
    assert_columns(&out, 3, 59, 76, "SIXTEEN LETTERS.  ");
    assert_columns(&out, 3, 77, 79, "x11");
    assert_columns(&out, 4, 1, 10, "705isa*one");
    assert_columns(&out, 5, 84, 94, "00020000001");
    assert_columns(&out, 6, 4, 9, "se~*3\\");
    assert_columns(&out, 7, 5, 10, "000004");
    bytes_release(&out);
}

static void test_ctx_without_addenda(void **state)
{
    (void)state;
    struct transfer t = ach_sample_transfer(2);
    t.sec = SEC_CTX;
    t.addenda_count = 0;
    struct bytes out = build_ok(ach_sample_settings(), &t, 1);
    assert_columns(&out, 3, 55, 58, "0000");
    assert_columns(&out, 3, 79, 79, "0");
    bytes_release(&out);
}

static void test_tel_and_prenote(void **state)
{
    (void)state;
    struct transfer t[2] = {ach_sample_transfer(3), ach_sample_transfer(0)};
    t[0].sec = SEC_TEL;
    t[0].payment_type = 0;
    t[1].prenote = true;
    t[1].amount.n = 0;
    struct bytes out = build_ok(ach_sample_settings(), t, 2);
    assert_columns(&out, 3, 1, 3, "623"); /* The prenote's batch: PPD comes first. */
    assert_columns(&out, 3, 30, 39, "0000000000");
    assert_columns(&out, 4, 11, 20, "0002100002"); /* It counts in the hash. */
    assert_columns(&out, 5, 51, 53, "TEL");
    assert_columns(&out, 6, 77, 78, "  ");
    bytes_release(&out);
}

static struct transfer converted(enum sec sec)
{
    struct transfer t = ach_sample_transfer(3);
    t.sec = sec;
    t.payment_type = 0;
    t.individual_id = SPAN_NONE;
    t.check_serial = span_str("000123456");
    return t;
}

/* A check's number stands where others have their own reference. */
static void test_converted_checks(void **state)
{
    (void)state;
    struct transfer t[4] = {converted(SEC_ARC), converted(SEC_BOC), converted(SEC_POP), converted(SEC_RCK)};
    t[0].check_serial = span_str("123456789012345");
    t[1].name = SPAN_NONE;
    t[2].terminal_city = span_str("NYC");
    t[2].terminal_state = span_str("NY");
    t[3].entry_description = span_str("REDEPCHECK");
    struct bytes out = build_ok(ach_sample_settings(), t, 4);
    assert_columns(&out, 2, 51, 63, "ARCPURCHASE  ");
    assert_columns(&out, 3, 1, 3, "627");
    assert_columns(&out, 3, 40, 61, "123456789012345PAT DOE");
    assert_columns(&out, 5, 51, 53, "BOC");
    assert_columns(&out, 6, 40, 79, "000123456                              0");
    assert_columns(&out, 8, 51, 53, "POP");
    assert_columns(&out, 9, 40, 61, "000123456NYC NYPAT DOE");
    assert_columns(&out, 11, 51, 63, "RCKREDEPCHECK");
    assert_columns(&out, 12, 40, 61, "000123456      PAT DOE");
    bytes_release(&out);
}

/* One entry fills a file. */
static void test_all_addenda(void **state)
{
    (void)state;
    struct settings *s = ach_sample_settings();
    struct transfer t = ach_sample_transfer(2);
    struct span *texts = mem_zalloc(TRANSFER_ADDENDA_MAX, sizeof *texts);
    for (size_t i = 0; i < TRANSFER_ADDENDA_MAX; i++) {
        texts[i] = span_str("RMR*IV*0007**12500.00\\");
    }
    t.sec = SEC_CTX;
    t.addenda = texts;
    t.addenda_count = TRANSFER_ADDENDA_MAX;
    s->shard.max_lines = FILE_LINES_MAX;
    struct bytes out = build_ok(s, &t, 1);
    assert_int_equal(out.n, 10010 * LINE_SIZE);
    assert_columns(&out, 3, 55, 58, "9999");
    assert_columns(&out, 10002, 84, 94, "99990000001");
    assert_columns(&out, 10003, 1, 10, "8220010000");
    mem_free(texts);
    bytes_release(&out);
}

/* What is told without money: both sides have codes of their own, and totals of zero. */
static void test_zero_dollar(void **state)
{
    (void)state;
    struct transfer t[2] = {ach_sample_transfer(2), ach_sample_transfer(2)};
    t[0].amount.n = t[1].amount.n = 0;
    t[1].side = SIDE_DEBIT;
    t[1].account_type = ACCOUNT_SAVINGS;
    struct bytes out = build_ok(ach_sample_settings(), t, 2);
    assert_columns(&out, 3, 1, 3, "624");
    assert_columns(&out, 3, 30, 39, "0000000000");
    assert_columns(&out, 4, 1, 10, "705RMR*IV*");
    assert_columns(&out, 5, 21, 44, "000000000000000000000000");
    assert_columns(&out, 7, 1, 3, "639");
    bytes_release(&out);
}

static void test_header_forms(void **state)
{
    (void)state;
    struct settings *s = ach_sample_settings();
    struct transfer t = ach_sample_transfer(0);
    t.originator = span_str("southwind");
    s->shard.origin = span_str("a123456789"); /* As assigned: all ten places. */
    s->shard.odfi = SPAN_NONE;                /* Default: the routing number's first eight. */
    struct bytes out = build_ok(s, &t, 1);
    assert_columns(&out, 1, 4, 23, " 091000019a123456789");
    assert_columns(&out, 2, 5, 50, "SOUTHWIND INC   EXTRA               1123456789");
    assert_columns(&out, 2, 80, 87, "09100001");
    assert_columns(&out, 3, 80, 94, "091000010000001");
    bytes_release(&out);
}

/* What banks ask for by setting: a reference, when same-day entries shall settle, status 2. */
static void test_headers_by_setting(void **state)
{
    (void)state;
    struct settings *s = ach_sample_settings();
    struct transfer t[2] = {ach_sample_transfer(0), ach_sample_transfer(0)};
    struct ach_file_header header = ach_sample_header();
    struct originator_settings agency = s->originators[0];
    struct ach_entry entries[2];
    struct bytes out = BYTES_NONE;
    struct ach_totals totals;
    ach_sample_entries(t, 2, entries);
    entries[1].same_day = true;
    entries[1].effective = header.creation_day;
    agency.federal_agency = true;
    s->originators = &agency;
    s->originators_count = s->shard.originators_count = 1;
    s->shard.reference = span_str("REF 7");
    s->shard.windows[0].settles_minute = 13 * 60;
    for (int i = 0; i < 3; i++) { /* Of this window, of one that does not say it, of one closed by hand. */
        header.window = (const char *[]){"SD1", "ND", "M1"}[i];
        ach_order(s, entries, 2);
        assert_int_equal(ach_build(s, &header, entries, 2, &out, &totals), SG_OK);
        assert_columns(&out, 1, 87, 94, "REF 7   ");
        assert_columns(&out, 2, 64, 79, i == 0 ? "SD1300261123   2" : "      261123   2");
        assert_columns(&out, 5, 64, 79, "      261124   2");
    }
    bytes_release(&out);
}

/* An account is somebody else's sign: it goes out as it came, but for blanks. So do
 * identifications and remittance data. Names and descriptions are put in upper case. */
static void test_case(void **state)
{
    (void)state;
    struct settings *s = ach_sample_settings();
    struct transfer t = ach_sample_transfer(2);
    struct span addenda = span_str("RMR*IV*abC\\");
    t.account = span_str("ab 12CD34ef");
    t.individual_id = span_str("inv7x");
    t.discretionary = span_str("q");
    t.entry_description = span_str("Invoice");
    t.name = span_str("Toolworks Inc");
    t.addenda = &addenda;
    for (int keep = 0; keep <= 1; keep++) {
        s->shard.keep_case = keep != 0;
        struct bytes out = build_ok(s, &t, 1);
        assert_columns(&out, 1, 41, 52, keep ? "Dest Bank NA" : "DEST BANK NA");
        assert_columns(&out, 2, 5, 17, keep ? "Northwind LLC" : "NORTHWIND LLC");
        assert_columns(&out, 2, 54, 60, keep ? "Invoice" : "INVOICE");
        assert_columns(&out, 3, 13, 29, "ab12CD34ef       ");
        assert_columns(&out, 3, 40, 45, "inv7x ");
        assert_columns(&out, 3, 55, 67, keep ? "Toolworks Inc" : "TOOLWORKS INC");
        assert_columns(&out, 3, 77, 78, "q ");
        assert_columns(&out, 4, 4, 14, "RMR*IV*abC\\");
        bytes_release(&out);
    }
}

/* A file sealed under the first level is built again as it was: all in upper case. */
static void test_case_of_the_first_level(void **state)
{
    (void)state;
    struct transfer t = ach_sample_transfer(0);
    struct ach_file_header header = ach_sample_header();
    struct ach_entry entry;
    struct bytes out = BYTES_NONE;
    struct ach_totals totals;
    t.account = span_str("ab12CD34ef");
    t.individual_id = span_str("emp1");
    ach_sample_entries(&t, 1, &entry);
    struct settings *s = ach_sample_settings();
    s->level = LEVEL_WRITTEN - 1;
    ach_order(s, &entry, 1);
    assert_int_equal(ach_build(s, &header, &entry, 1, &out, &totals), SG_OK);
    assert_columns(&out, 3, 13, 29, "AB12CD34EF       ");
    assert_columns(&out, 3, 40, 43, "EMP1");
    bytes_release(&out);
}

/* A file of exactly ten records has one block and no filler. */
static void test_no_filler(void **state)
{
    (void)state;
    struct transfer t[6];
    for (size_t i = 0; i < 6; i++) {
        t[i] = ach_sample_transfer(0);
    }
    struct bytes out = build_ok(ach_sample_settings(), t, 6);
    assert_int_equal(out.n, 10 * LINE_SIZE);
    assert_columns(&out, 10, 1, 13, "9000001000001");
    bytes_release(&out);
}

static void test_hash_keeps_ten_digits(void **state)
{
    (void)state;
    static struct transfer t[400];
    static struct ach_entry entries[400];
    struct ach_file_header header = ach_sample_header();
    struct bytes out = BYTES_NONE;
    struct ach_totals totals;
    struct ach_totals found;
    for (size_t i = 0; i < 400; i++) {
        t[i] = ach_sample_transfer(2);
        t[i].addenda_count = 0;
    }
    ach_sample_entries(t, 400, entries);
    ach_order(ach_sample_settings(), entries, 400);
    assert_int_equal(ach_build(ach_sample_settings(), &header, entries, 400, &out, &totals), SG_OK);
    assert_true(totals.hash == 32227162ull * 400 - 10000000000ull);
    assert_int_equal(ach_verify(span_bytes(&out), VERIFY_ALL, &found, NULL, 0), SG_OK);
    assert_true(ach_totals_eq(&totals, &found));
    bytes_release(&out);
}

static void test_refusals(void **state)
{
    (void)state;
    static const struct {
        const char *reason;
        size_t count;
        struct ach_file_header header;
        const char *originator;
        uint32_t max_lines;
        bool balanced;
        enum sg_err err;
    } rows[] = {
        {"fine", 1, {'Z', {20000}, 0, 1}, "northwind", 10, false, SG_OK},
        {"the last trace number is usable", 1, {'9', {20000}, 1439, 9999999}, "northwind", 10, false, SG_OK},
        {"no entries, no file", 0, {'A', {20000}, 0, 1}, "northwind", 10, false, SG_INVALID},
        {"a small modifier", 1, {'a', {20000}, 0, 1}, "northwind", 10, false, SG_INVALID},
        {"no modifier", 1, {0, {20000}, 0, 1}, "northwind", 10, false, SG_INVALID},
        {"no creation day", 1, {'A', {INT32_MIN}, 0, 1}, "northwind", 10, false, SG_INVALID},
        {"minute 1440", 1, {'A', {20000}, 1440, 1}, "northwind", 10, false, SG_INVALID},
        {"trace numbers begin at 1", 1, {'A', {20000}, 0, 0}, "northwind", 10, false, SG_INVALID},
        {"trace numbers end at seven digits",
         1,
         {'A', {20000}, 0, 10000000},
         "northwind",
         10,
         false,
         SG_INVALID},
        {"an unknown originator", 1, {'A', {20000}, 0, 1}, "eastwind", 10, false, SG_INVALID},
        {"settings that allow no file", 1, {'A', {20000}, 0, 1}, "northwind", 9, false, SG_INVALID},
        {"balanced files need an account", 1, {'A', {20000}, 0, 1}, "northwind", 10, true, SG_INVALID},
        {"more than ach_fit() allows", 7, {'A', {20000}, 0, 1}, "northwind", 10, false, SG_TOOBIG},
        {"would pass the last trace number",
         2,
         {'A', {20000}, 0, 9999999},
         "northwind",
         10,
         false,
         SG_TOOBIG},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct settings *s = ach_sample_settings();
        struct transfer t[8];
        struct ach_entry entries[8];
        struct bytes out = BYTES_NONE;
        struct ach_totals totals = {.lines = 1};
        s->shard.max_lines = rows[i].max_lines;
        s->shard.balanced = rows[i].balanced;
        for (size_t j = 0; j < 8; j++) {
            t[j] = ach_sample_transfer(0);
            t[j].originator = span_str(rows[i].originator);
        }
        ach_sample_entries(t, 8, entries);
        ach_order(s, entries, 8);
        enum sg_err err = ach_build(s, &rows[i].header, entries, rows[i].count, &out, &totals);
        if (err != rows[i].err) {
            fail_msg("%s: %s", rows[i].reason, sg_err_name(err));
        }
        assert_int_equal(out.n > 0, err == SG_OK);
        assert_int_equal(totals.lines > 0, err == SG_OK);
        bytes_release(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_golden_example),
        cmocka_unit_test(test_balanced_is_split),
        cmocka_unit_test(test_balanced_by_account),
        cmocka_unit_test(test_balanced_same_day),
        cmocka_unit_test(test_balanced_debit_only),
        cmocka_unit_test(test_balanced_dishonor),
        cmocka_unit_test(test_balanced_prenotes),
        cmocka_unit_test(test_totals),
        cmocka_unit_test(test_crlf),
        cmocka_unit_test(test_outputs),
        cmocka_unit_test(test_transmission_lines),
        cmocka_unit_test(test_ctx),
        cmocka_unit_test(test_ctx_without_addenda),
        cmocka_unit_test(test_tel_and_prenote),
        cmocka_unit_test(test_converted_checks),
        cmocka_unit_test(test_all_addenda),
        cmocka_unit_test(test_zero_dollar),
        cmocka_unit_test(test_headers_by_setting),
        cmocka_unit_test(test_header_forms),
        cmocka_unit_test(test_case),
        cmocka_unit_test(test_case_of_the_first_level),
        cmocka_unit_test(test_no_filler),
        cmocka_unit_test(test_hash_keeps_ten_digits),
        cmocka_unit_test(test_refusals),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
