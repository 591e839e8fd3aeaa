/* An ACH file as payments: each is what its entry says, a file that could not be sent on as it is is refused with the
 * place and the rule, and what is forgiven is forgiven by name. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "shard/ach/build/build.h"
#include "shard/ach/import/intake.h"
#include "shard/ach/build/order.h"
#include "shard/ach/build/passed.h"
#include "shard/ach/rules/validate.h"
#include "shard/ach/verify/verify.h"
#include "tests/support/ach_sample.h"

#define LINE_SIZE (ACH_RECORD_SIZE + 1)
#define LINES 20ul
#define SIZE (LINES * LINE_SIZE)

/* Lines: 1 header, 2 batch PPD, 3 4 entries, 5 control, 6 batch CCD, 7 entry, 8 addenda,
 * 9 control, 10 batch WEB, 11 entry, 12 control, 13 file control, 14 to 20 nines. */
static char golden[SIZE + 1];

static int load(void **state)
{
    (void)state;
    FILE *file = fopen(SHARDGATE_TEST_DIR "/golden/nacha_example.ach", "rb");
    if (file == NULL) {
        return -1;
    }
    size_t n = fread(golden, 1, sizeof golden, file);
    (void)fclose(file);
    hash_init();
    return n == SIZE ? 0 : -1;
}

struct taken {
    struct ach_intake in;
    struct bytes file;
    struct arena arena;
    char told[2000]; /* "LINE:COLUMN rule", one after the other. */
};

static void note(void *impl, const struct ach_finding *f)
{
    struct taken *t = impl;
    size_t n = strlen(t->told);
    assert_true(f->text[0] != '\0');
    (void)snprintf(t->told + n, sizeof t->told - n, "%s%u:%u %s", n == 0 ? "" : ", ", (unsigned)f->line,
                   f->column, ach_rule_name(f->rule));
}

static enum sg_err take_by(struct taken *t, struct span file, const char *lenient, const struct settings *s)
{
    ach_rule_set forgiven = 0;
    char why[300];
    *t = (struct taken){.arena = ARENA_INIT};
    assert_int_equal(ach_leniencies_parse(span_str(lenient), &forgiven, why, sizeof why), SG_OK);
    bytes_append_span(&t->file, file);
    enum sg_err err =
        ach_intake_open(&t->in, (struct ach_content){.all = span_bytes(&t->file)}, forgiven, note, t);
    err = err == SG_OK ? ach_intake_payments(&t->in, s, &t->arena) : err;
    assert_int_equal(err == SG_OK, t->told[0] == '\0');
    return err;
}

static enum sg_err take(struct taken *t, struct span file, const char *lenient)
{
    return take_by(t, file, lenient, ach_sample_settings());
}

static void drop(struct taken *t)
{
    bytes_release(&t->file);
    arena_release(&t->arena);
}

static void assert_text(struct span found, const char *wanted)
{
    char text[400];
    assert_string_equal(span_cstr(found, text, sizeof text), wanted);
}

/* What the leader would refuse refuses the file, as a whole and before. */
static void the_rules_of_the_door_count(void **state)
{
    struct settings *s = ach_sample_settings();
    struct originator_settings limited[2] = {s->originators[0], s->originators[1]};
    struct taken t;
    (void)state;
    limited[0].sides = 1u << SIDE_CREDIT;
    s->originators = limited;
    assert_int_equal(take_by(&t, span_of(golden, SIZE), "", s), SG_INVALID);
    assert_non_null(strstr(t.told, "11:"));
    drop(&t);

    s = ach_sample_settings();
    s->shard.max_ahead_days = 1;
    assert_int_equal(take_by(&t, span_of(golden, SIZE), "", s), SG_OK);
    assert_true(ach_intake_is_payment(t.in.transfers[3].id));
    assert_false(ach_intake_is_payment(span_str(t.in.id)));
    assert_false(ach_intake_is_payment(span_str("pay-17")));
    drop(&t);
}

static void each_entry_is_a_payment(void **state)
{
    struct taken t;
    char metadata[300];
    char sha256[2 * SHA256_SIZE + 1];
    (void)state;
    assert_int_equal(take(&t, span_of(golden, SIZE), ""), SG_OK);
    assert_int_equal(t.in.destination.n, 91000019);
    assert_int_equal(t.in.count, ACH_SAMPLE_TRANSFERS);
    assert_int_equal(t.in.debit.n, 2599);
    assert_int_equal(t.in.credit.n, 1501975);
    for (size_t i = 0; i < ACH_SAMPLE_TRANSFERS; i++) {
        static const uint64_t lines[] = {3, 4, 7, 11};
        const struct transfer wanted = ach_sample_transfer(i);
        const struct transfer *found = &t.in.transfers[i];
        assert_int_equal(t.in.lines[i], lines[i]);
        assert_true(span_eq(found->originator, wanted.originator));
        assert_true(span_eq(found->entry_description, wanted.entry_description));
        assert_true(span_eq(found->individual_id, wanted.individual_id));
        assert_int_equal(found->routing_number.n, wanted.routing_number.n);
        assert_int_equal(found->rdfi.n, wanted.rdfi.n);
        assert_int_equal(found->sec, wanted.sec);
        assert_int_equal(found->side, wanted.side);
        assert_int_equal(found->account_type, wanted.account_type);
        assert_int_equal(found->amount.n, wanted.amount.n);
        assert_int_equal(found->payment_type, wanted.payment_type);
        assert_int_equal(found->addenda_count, wanted.addenda_count);
        assert_int_equal(found->effective_date.n, day_of(2026, 11, 24).n);
        assert_false(found->same_day);
    }
    assert_text(t.in.transfers[0].name, "MARIA LOPEZ");
    assert_text(t.in.transfers[2].account, "900012345");
    assert_text(t.in.transfers[2].addenda[0], "RMR*IV*0007**12500.00\\");
    assert_text(t.in.transfers[3].id, "ach-122105278-2611231305A-4");
    assert_true(ach_intake_is_file(span_str(t.in.id)));
    assert_false(ach_intake_is_file(t.in.transfers[3].id));
    struct sha256_part records = sha256_begin();
    for (size_t at = 0; at < SIZE; at += ACH_RECORD_SIZE + 1) {
        sha256_add(&records, span_of(golden + at, ACH_RECORD_SIZE));
    }
    struct sha256 hash = sha256_end(&records);
    struct span batch = fingerprint_in(&t.in.transfers[3], FINGERPRINT_BATCH_KEY);
    (void)snprintf(
        metadata, sizeof metadata,
        "{\"ach_file\":\"ach-122105278-2611231305A\",\"sha256\":\"%s\",\"entries\":4,\"batch\":3,\"trace\":"
        "\"122105270000004\",\"batch_hash\":\"" SPAN_FMT "\"}",
        hex_text(span_of(hash.b, SHA256_SIZE), sha256), SPAN_ARG(batch));
    assert_int_equal(batch.n, 2 * BATCH_PRINT_SIZE);
    assert_false(span_eq(batch, fingerprint_in(&t.in.transfers[0], FINGERPRINT_BATCH_KEY)));
    assert_text(t.in.transfers[3].metadata, metadata);
    drop(&t);
}

struct edit {
    size_t line, position;
    const char *text;
};

static void edited(char out[SIZE], const struct edit *edits, size_t count)
{
    memcpy(out, golden, SIZE);
    for (size_t i = 0; i < count && edits[i].text != NULL; i++) {
        memcpy(out + (edits[i].line - 1) * LINE_SIZE + edits[i].position - 1, edits[i].text,
               strlen(edits[i].text));
    }
}

static void ids_are_harmless_in_a_shell(void **state)
{
    char file[SIZE];
    struct taken t;
    (void)state;
    edited(file, (const struct edit[]){{1, 14, "A.B $(c);-"}}, 1);
    assert_int_equal(take(&t, span_of(file, SIZE), ""), SG_OK);
    assert_string_equal(t.in.id, "ach-A.B___c__--2611231305A");
    drop(&t);
}

/* lenient: with it the same file is taken; NULL: nothing helps. */
static const struct {
    const char *what;
    struct edit edits[4];
    const char *told;
    const char *lenient;
} rows[] = {
    {"a total that its entries don't make", {{3, 39, "6"}}, "5:33 totals, 13:44 totals", NULL},
    {"a class with a layout of its own", {{2, 51, "IAT"}}, "2:51 foreign-batch", NULL},
    {"a class that is judged and not built", {{2, 51, "POS"}}, "2:51 foreign-batch", NULL},
    {"another bank's file", {{1, 5, "021000021"}}, "1:4 destination", NULL},
    {"a destination as banks assign it", {{1, 4, "0910000191"}}, "", ""},
    {"a company nobody knows", {{2, 41, "9"}, {5, 45, "9"}}, "2:41 company", NULL},
    {"a company under another name", {{2, 5, "S"}}, "2:5 company", "company"},
    {"a company in lower case", {{2, 5, "n"}}, "", ""},
    {"a company with data of its own", {{2, 21, "RUN 7"}}, "", ""},
    {"another originating bank",
     {{2, 80, "09100001"}, {5, 80, "09100001"}, {3, 80, "09100001"}, {4, 80, "09100001"}},
     "2:80 originating-dfi",
     "originating-dfi"},
    {"a federal agency", {{2, 79, "2"}}, "2:79 batch-header", NULL},
    {"a return", {{11, 2, "26"}}, "11:2 transaction-code", NULL},
    {"a reversal", {{2, 54, "REVERSAL  "}}, "", ""},
    {"an identification that begins with a blank", {{3, 40, " "}}, "", ""},
    {"a standing authorization", {{11, 78, "T"}}, "", ""},
    {"a day that has passed", {{2, 70, "261120"}}, "2:70 effective-date", "effective-date"},
    {"a holiday", {{2, 70, "261126"}}, "2:70 effective-date", "effective-date"},
    {"no day", {{2, 70, "      "}}, "2:70 characters, 2:70 effective-date", "effective-date"},
    {"traces that don't ascend", {{4, 94, "1"}}, "4:80 trace-number", "trace-number"},
    {"batches that don't ascend", {{6, 94, "1"}, {9, 94, "1"}}, "6:88 batch-number", "batch-number"},
    {"an entry hash", {{13, 31, "0"}}, "13:22 entry-hash", "entry-hash"},
    {"another record of nines", {{14, 1, "8"}}, "14:1 record-order", NULL},
};

static void what_is_wrong_is_told(void **state)
{
    char file[SIZE];
    struct taken t;
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        print_message("%s\n", rows[i].what);
        edited(file, rows[i].edits, 4);
        (void)take(&t, span_of(file, SIZE), "");
        assert_string_equal(t.told, rows[i].told);
        drop(&t);
        if (rows[i].lenient != NULL) {
            assert_int_equal(take(&t, span_of(file, SIZE), rows[i].lenient), SG_OK);
            assert_int_equal(t.in.count, ACH_SAMPLE_TRANSFERS);
            drop(&t);
        }
    }
}

/* The day of the file itself is a wish for the same day; one that is forgiven is none. */
static void days_are_wishes(void **state)
{
    char file[SIZE];
    struct taken t;
    (void)state;
    edited(file, (const struct edit[]){{2, 70, "261123"}, {6, 70, "261120"}, {10, 70, "000000"}}, 3);
    assert_int_equal(take(&t, span_of(file, SIZE), "effective-date"), SG_OK);
    assert_true(t.in.transfers[0].same_day && t.in.transfers[0].effective_date.n == day_of(2026, 11, 23).n);
    assert_true(!t.in.transfers[2].same_day && t.in.transfers[2].effective_date.n == day_of(2026, 11, 20).n);
    assert_true(!t.in.transfers[3].same_day && day_is_none(t.in.transfers[3].effective_date));
    drop(&t);
}

/* What a batch says and a payment can't stays with it. */
static void nothing_of_a_batch_is_lost(void **state)
{
    char file[SIZE];
    char metadata[400];
    struct taken t;
    (void)state;
    edited(file, (const struct edit[]){{2, 21, "RUN \"7\\"}, {2, 64, "SD1300"}}, 2);
    assert_int_equal(take(&t, span_of(file, SIZE), "company"), SG_OK);
    (void)span_cstr(t.in.transfers[0].metadata, metadata, sizeof metadata);
    assert_non_null(strstr(metadata, "\"descriptive_date\":\"SD1300\",\"company_name\":\"NORTHWIND LLC\","
                                     "\"company_data\":\"RUN \\\"7\\\\\","));
    drop(&t);
}

/* --- Classes that are not interpreted ---------------------------------------------------------- */

/* Two payments abroad of one batch, and a debit at a machine: as their companies' systems write them. */
static const char *const passed_lines[] = {
    "101 091000019 1221052782611231305A094101DEST BANK NA           ORIGIN BANK                    ",
    "5220                FF3               US1987654321IATTRADEPAY  CADUSD261124   1122105270000001",
    "6220210000210002             0000010000GB29NWBK60161331926819                 1122105270000001",
    "710BUS000000000000010000                      BEEZLEBUB LTD                            0000001",
    "711NORTHWIND LLC                      1 MAIN STREET                                    0000001",
    "6220210000210001             0000000250DE89370400440532013000                 1122105270000002",
    "710BUS000000000000000250                      ANTON MEIER                              0000002",
    "822000000500042000040000000000000000000102501987654321                         122105270000001",
    "5225NORTHWIND LLC                       1987654321POSPURCHASE  261120261124   1122105270000002",
    "62702100002155               0000002599ORD55          PAT DOE                 1122105270000003",
    "702REF123    TERM0100012311201 MAIN STREET              NEW YORK       NY      122105270000003",
    "822500000200021000020000000025990000000000001987654321                         122105270000002",
    "9000002000002000000070006300006000000002599000000010250                                       ",
};

static struct bytes passed_file(void)
{
    struct bytes out = BYTES_NONE;
    size_t count = sizeof passed_lines / sizeof passed_lines[0];
    for (size_t i = 0; i < 20; i++) {
        char line[ACH_RECORD_SIZE + 1];
        memset(line, '9', ACH_RECORD_SIZE);
        line[ACH_RECORD_SIZE] = '\0';
        if (i < count) {
            assert_int_equal(strlen(passed_lines[i]), ACH_RECORD_SIZE);
            memcpy(line, passed_lines[i], ACH_RECORD_SIZE);
        }
        bytes_printf(&out, "%s\n", line);
    }
    return out;
}

/* They are payments like others, and in our file say what they said, under our numbers. */
static void foreign_batches_pass(void **state)
{
    struct settings *s = ach_sample_settings();
    struct ach_file_header header = ach_sample_header();
    struct bytes file = passed_file();
    struct bytes built = BYTES_NONE;
    struct bytes again = BYTES_NONE;
    struct ach_entry entries[3];
    struct ach_totals totals;
    struct ach_totals found;
    struct taken t;
    char why[300] = "";
    (void)state;
    assert_int_equal(take_by(&t, span_bytes(&file), "", s), SG_INVALID);
    assert_string_equal(t.told, "2:51 foreign-batch, 9:51 foreign-batch");
    drop(&t);

    s->shard.pass_foreign = true;
    assert_int_equal(take_by(&t, span_bytes(&file), "", s), SG_OK);
    assert_int_equal(t.in.count, 3);
    assert_int_equal(t.in.debit.n, 2599);
    assert_int_equal(t.in.credit.n, 10250);
    assert_text(t.in.transfers[0].account, "WBK60161331926819");
    assert_text(t.in.transfers[0].name, "BEEZLEBUB LTD");
    assert_text(t.in.transfers[2].name, "PAT DOE");
    for (size_t i = 0; i < 3; i++) {
        struct transfer back;
        bytes_clear(&again);
        transfer_encode(&t.in.transfers[i], &again);
        assert_int_equal(transfer_decode(span_bytes(&again), &t.arena, &back), SG_OK);
        assert_true(span_eq(back.records, t.in.transfers[i].records));
    }
    ach_sample_entries(t.in.transfers, 3, entries);
    ach_order(s, entries, 3);
    header.trace_start = 500;
    assert_int_equal(ach_build(s, &header, entries, 3, &built, &totals), SG_OK);
    if (ach_verify(span_bytes(&built), VERIFY_ALL, &found, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    assert_true(ach_totals_eq(&totals, &found));
    assert_int_equal(totals.entries, 3);
    assert_int_equal(totals.addenda, 4);
    const size_t line = 95;                                       /* With its end. */
    assert_memory_equal(built.p + line, passed_lines[1], 69);     /* The header up to its date, */
    assert_memory_equal(built.p + 2 * line, passed_lines[2], 79); /* and all but the trace number. */
    assert_memory_equal(built.p + 2 * line + 79, "122105270000500", 15);
    assert_memory_equal(built.p + 3 * line, passed_lines[3], 87);
    assert_memory_equal(built.p + 10 * line + 79, "122105270000502", 15); /* Addenda 02 have all of it. */
    drop(&t);

    /* Our file is one that others take. */
    assert_int_equal(take_by(&t, span_bytes(&built), "", s), SG_OK);
    assert_int_equal(t.in.count, 3);
    drop(&t);
    bytes_release(&file);
    bytes_release(&built);
    bytes_release(&again);
}

/* Who sends records of his own gets no rule of another class, and no reversal, past those who judge payments. */
static void records_say_what_the_payment_does(void **state)
{
    struct settings *s = ach_sample_settings();
    struct bytes file = passed_file();
    struct taken t;
    char why[300] = "";
    (void)state;
    s->shard.pass_foreign = true;
    assert_int_equal(take_by(&t, span_bytes(&file), "", s), SG_OK);
    struct transfer one = t.in.transfers[0];
    assert_int_equal(ach_validate(s, &one, why, sizeof why), SG_OK);
    one.sec = SEC_POS;
    assert_int_equal(ach_validate(s, &one, why, sizeof why), SG_INVALID);
    one = t.in.transfers[0];
    one.entry_description = span_str("OTHER");
    assert_int_equal(ach_validate(s, &one, why, sizeof why), SG_INVALID);
    one = t.in.transfers[0];
    one.amount.n++;
    assert_int_equal(ach_validate(s, &one, why, sizeof why), SG_INVALID);
    drop(&t);

    file.p[3 * LINE_SIZE + 1] = 'A'; /* Addenda A0, which ach_verify() would not let out again. */
    assert_int_equal(take_by(&t, span_bytes(&file), "", s), SG_INVALID);
    drop(&t);
    file.p[3 * LINE_SIZE + 1] = '1';
    memcpy(file.p + LINE_SIZE + 1, "280", 3); /* Of no payments. */
    memcpy(file.p + (size_t)7 * LINE_SIZE + 1, "280", 3);
    assert_int_equal(take_by(&t, span_bytes(&file), "", s), SG_INVALID);
    drop(&t);
    bytes_release(&file);
}

/* Where others have the receiver's name, SHR has the number of his card: nobody is shown that. */
static void a_card_is_no_name(void **state)
{
    uint8_t record[ACH_RECORD_SIZE];
    struct arena a = ARENA_INIT;
    struct transfer t = {.sec = SEC_SHR};
    (void)state;
    memset(record, ' ', sizeof record);
    const struct ach_parsed_batch b = {.record = span_of(record, sizeof record)};
    const struct ach_parsed_entry e = {.record = b.record, .name = span_str("0000004012888888881881")};
    passed_take(&t, &b, &e, &a);
    assert_int_equal(t.name.n, 0);
    t.sec = SEC_POS;
    passed_take(&t, &b, &e, &a);
    assert_int_equal(t.name.n, 22);
    arena_release(&a);
}

/* Of converted checks the identification is the number, at POP also the place. */
static void checks_keep_their_numbers(void **state)
{
    char file[SIZE];
    struct taken t;
    (void)state;
    edited(file, (const struct edit[]){{10, 51, "ARC"}, {11, 77, "  "}}, 2);
    assert_int_equal(take(&t, span_of(file, SIZE), ""), SG_OK);
    assert_text(t.in.transfers[3].check_serial, "ORD55");
    assert_int_equal(t.in.transfers[3].individual_id.n, 0);
    drop(&t);
    edited(file, (const struct edit[]){{10, 51, "POP"}, {11, 40, "1234     LA  CA"}, {11, 77, "  "}}, 3);
    assert_int_equal(take(&t, span_of(file, SIZE), ""), SG_OK);
    assert_text(t.in.transfers[3].check_serial, "1234");
    assert_text(t.in.transfers[3].terminal_city, "LA");
    assert_text(t.in.transfers[3].terminal_state, "CA");
    drop(&t);
    edited(file, (const struct edit[]){{10, 51, "POP"}, {11, 40, "1234           "}, {11, 77, "  "}}, 3);
    assert_int_equal(take(&t, span_of(file, SIZE), ""), SG_INVALID);
    drop(&t);
}

/* Remittance data without money. */
static void zero_dollar_entries_are_payments(void **state)
{
    char file[SIZE];
    struct taken t;
    (void)state;
    edited(file,
           (const struct edit[]){
               {7, 2, "24"}, {7, 30, "0000000000"}, {9, 33, "000000000000"}, {13, 44, "000000251975"}},
           4);
    assert_int_equal(take(&t, span_of(file, SIZE), ""), SG_OK);
    assert_false(t.in.transfers[2].prenote);
    assert_int_equal(t.in.transfers[2].amount.n, 0);
    assert_int_equal(t.in.transfers[2].addenda_count, 1);
    drop(&t);
}

/* As editors and mail leave them: without blanks at the ends of lines, with empty lines, without filler. */
static void short_lines(void **state)
{
    struct bytes file = BYTES_NONE;
    struct taken t;
    (void)state;
    for (size_t i = 0; i < 13; i++) {
        size_t n = ACH_RECORD_SIZE;
        while (golden[i * LINE_SIZE + n - 1] == ' ') {
            n--;
        }
        bytes_append(&file, golden + i * LINE_SIZE, n);
        bytes_printf(&file, "\r\n");
    }
    bytes_printf(&file, "\r\n\r\n");
    assert_int_equal(take(&t, span_bytes(&file), ""), SG_INVALID);
    assert_string_equal(t.told, "15:0 blocking");
    drop(&t);
    assert_int_equal(take(&t, span_bytes(&file), "blocking"), SG_OK);
    assert_int_equal(t.in.count, ACH_SAMPLE_TRANSFERS);
    drop(&t);
    assert_int_equal(take(&t, span_str("101\n6\n6\n"), "record-length"), SG_INVALID);
    drop(&t);
    bytes_printf(&file, "9999");
    assert_int_equal(take(&t, span_bytes(&file), "blocking"), SG_INVALID);
    drop(&t);
    assert_int_equal(take(&t, span_bytes(&file), "record-length,blocking"), SG_OK);
    drop(&t);
    struct bytes cut = BYTES_NONE; /* Only filler is forgiven its length. */
    bytes_append(&cut, golden, 2 * LINE_SIZE - 2);
    bytes_append(&cut, golden + 2 * LINE_SIZE - 1, SIZE - 2 * LINE_SIZE + 1);
    assert_int_equal(take(&t, span_bytes(&cut), "record-length"), SG_INVALID);
    assert_non_null(strstr(t.told, "2:0 record-length"));
    drop(&t);
    bytes_release(&cut);
    file.n -= 64; /* Cut off in the file control: its totals are not there. */
    assert_int_equal(take(&t, span_bytes(&file), "record-length,blocking"), SG_INVALID);
    drop(&t);
    bytes_release(&file);
}

/* Mail and transfers change them: the same payments under the same ids, which fold. */
static void line_ends_make_no_other_file(void **state)
{
    static const char *const ends[] = {"\n", "\r\n", ""};
    char first[400];
    struct taken t;
    (void)state;
    assert_int_equal(take(&t, span_of(golden, SIZE), ""), SG_OK);
    (void)span_cstr(t.in.transfers[3].metadata, first, sizeof first);
    drop(&t);
    for (size_t k = 0; k < sizeof ends / sizeof ends[0]; k++) {
        struct bytes file = BYTES_NONE;
        for (size_t i = 0; i < LINES; i++) {
            bytes_append(&file, golden + i * LINE_SIZE, ACH_RECORD_SIZE);
            bytes_append(&file, ends[k], i + 1 < LINES ? strlen(ends[k]) : 0);
        }
        assert_int_equal(take(&t, span_bytes(&file), "line-end"), SG_OK);
        assert_int_equal(t.in.lines[3], 11);
        assert_text(t.in.transfers[3].metadata, first);
        drop(&t);
        bytes_release(&file);
    }
}

/* What the bank is told, and whose account balances a batch, would be chance. */
static void which_company_is_never_guessed(void **state)
{
    struct span names[] = {span_str("northwind"), span_str("payroll"), span_str("southwind")};
    struct originator_settings originators[3];
    struct settings *s = ach_sample_settings();
    char renamed[SIZE];
    struct taken t;
    (void)state;
    originators[0] = s->originators[0];
    originators[1] = s->originators[0];
    originators[2] = s->originators[1];
    originators[1].name = names[1];
    s->originators = originators;
    s->originators_count = 3;
    s->shard.originators = names;
    s->shard.originators_count = 3;
    edited(renamed, (const struct edit[]){{2, 5, "S"}}, 1);

    assert_int_equal(take_by(&t, span_of(golden, SIZE), "", s), SG_OK); /* Alike to the bank. */
    drop(&t);
    assert_int_equal(take_by(&t, span_of(renamed, SIZE), "company", s), SG_OK);
    drop(&t);
    s->shard.balanced = true;
    assert_int_equal(take_by(&t, span_of(golden, SIZE), "", s), SG_INVALID);
    assert_string_equal(t.told, "2:5 company, 6:5 company, 10:5 company");
    drop(&t);
    s->shard.balanced = false;
    originators[1].company_name = span_str("Northwind Payroll");
    assert_int_equal(take_by(&t, span_of(golden, SIZE), "company", s), SG_OK); /* One fits exactly. */
    assert_text(t.in.transfers[0].originator, "northwind");
    drop(&t);
    assert_int_equal(take_by(&t, span_of(renamed, SIZE), "company", s), SG_INVALID);
    assert_string_equal(t.told, "2:5 company");
    drop(&t);
}

/* Format version 2 has no place for these, and refuses them. */
static void level_2_refuses_what_it_cannot_send(void **state)
{
    static const struct {
        struct edit edit;
        const char *told;
    } refused[] = {{{2, 21, "RUN 7"}, "2:5 company"},
                   {{2, 54, "REVERSAL  "}, "2:54 payment"},
                   {{3, 40, " "}, "3:40 payment"},
                   {{11, 77, "  "}, "11:77 payment"},
                   {{11, 78, "T"}, "11:77 payment, 11:77 payment"}};
    struct settings *s = ach_sample_settings();
    char file[SIZE];
    struct taken t;
    (void)state;
    s->level = 2;
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        edited(file, &refused[i].edit, 1);
        assert_int_equal(take_by(&t, span_of(file, SIZE), "", s), SG_INVALID);
        assert_string_equal(t.told, refused[i].told);
        drop(&t);
    }
}

static void count_error(void *count, const struct ach_finding *f)
{
    *(size_t *)count += f->is_harmless ? 0 : 1;
}

/* Which bank, companies and classes a shard takes is in its settings, which ach_check() does not have. */
static bool is_by_settings(const char *told)
{
    return strstr(told, "destination") != NULL || strstr(told, "company") != NULL ||
           strstr(told, "originating-dfi") != NULL || strstr(told, "foreign-batch") != NULL ||
           strstr(told, ":79 batch-header") != NULL;
}

/* Return true if both accept the file. */
static bool must_agree(const char file[SIZE], const char *what)
{
    struct ach_check check;
    struct taken t;
    size_t errors = 0;

    ach_check_begin(&check, DAY_NONE, count_error, &errors);
    ach_check_feed(&check, span_of(file, SIZE));
    ach_check_end(&check);
    bool is_taken = take(&t, span_of(file, SIZE), "") == SG_OK;
    if (is_taken != (errors == 0) && (is_taken || !is_by_settings(t.told))) {
        fail_msg("%s: the check finds %zu errors, and submit says \"%s\"", what, errors, t.told);
    }
    drop(&t);
    return is_taken;
}

/* Every character of the last batch of each of these files is replaced with each of a few others. */
static void check_and_submit_agree(void **state)
{
    static const struct edit files[][4] = {
        {{0}},
        {{10, 51, "TEL"}},
        {{10, 51, "ARC"}},
        {{10, 51, "POP"}, {11, 40, "1234     LA  CA"}},
        {{10, 51, "RCKRedepcheck"}},
        {{10, 51, "CTX"}, {11, 55, "0000PAT DOE           "}},
        {{10, 54, "Reversal  "}},
        {{10, 54, "AcctVerify"}},
        {{2, 54, "AcctVerify"}},
        {{10, 54, "RETRY PYMT"}},
        {{8, 4, "X                     "}},
    };
    char file[SIZE];
    char what[80];
    size_t taken_count = 0;
    (void)state;
    for (size_t k = 0; k < sizeof files / sizeof *files; k++) {
        size_t from = k == 0 ? 0 : files[k][0].line - 1;
        for (size_t at = from * LINE_SIZE; at < (k == 0 ? 13 : from + 2) * LINE_SIZE; at++) {
            for (const char *c = " 02a"; *c != '\0' && at % LINE_SIZE < ACH_RECORD_SIZE; c++) {
                edited(file, files[k], 4);
                file[at] = *c;
                (void)snprintf(what, sizeof what, "file %zu with '%c' at %zu:%zu", k, *c, at / LINE_SIZE + 1,
                               at % LINE_SIZE + 1);
                taken_count += must_agree(file, what) ? 1 : 0;
            }
        }
    }
    assert_true(taken_count > 3000);
}

static void leniencies_have_names(void **state)
{
    ach_rule_set forgiven;
    char why[300];
    (void)state;
    assert_int_equal(ach_leniencies_parse(span_str("totals"), &forgiven, why, sizeof why), SG_INVALID);
    assert_string_equal(
        why, "totals is not a rule that can be relaxed. These are: record-length, line-end, blocking, "
             "batch-number, effective-date, trace-number, entry-hash, company, originating-dfi");
    assert_int_equal(ach_leniencies_parse(span_str("blocking,"), &forgiven, why, sizeof why), SG_OK);
    assert_int_equal(ach_leniencies_parse(span_str(",blocking"), &forgiven, why, sizeof why), SG_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_rules_of_the_door_count),
        cmocka_unit_test(each_entry_is_a_payment),
        cmocka_unit_test(what_is_wrong_is_told),
        cmocka_unit_test(days_are_wishes),
        cmocka_unit_test(nothing_of_a_batch_is_lost),
        cmocka_unit_test(foreign_batches_pass),
        cmocka_unit_test(records_say_what_the_payment_does),
        cmocka_unit_test(a_card_is_no_name),
        cmocka_unit_test(checks_keep_their_numbers),
        cmocka_unit_test(zero_dollar_entries_are_payments),
        cmocka_unit_test(short_lines),
        cmocka_unit_test(line_ends_make_no_other_file),
        cmocka_unit_test(which_company_is_never_guessed),
        cmocka_unit_test(ids_are_harmless_in_a_shell),
        cmocka_unit_test(level_2_refuses_what_it_cannot_send),
        cmocka_unit_test(check_and_submit_agree),
        cmocka_unit_test(leniencies_have_names),
    };
    return cmocka_run_group_tests(tests, load, NULL);
}
