/* However a bank has saved a return file, it has the same items, wherever a leader stops and resumes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "shard/ach/inbound/inbound.h"
#include "tests/support/test_charset.h"

#define RECORDS 10
#define ENTRY_AT 2
#define NINES "9999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999999"
#define ITEMS "R03 152075 4410023 NO SUCH ACCOUNT 2026-11-26; C01 0 770091 77-0092 2026-11-26; "

static const char *const records[RECORDS] = {
    "101 122105278 0910000192611251000A094101ORIGIN BANK            DEST BANK NA                   ",
    "5200NORTHWIND LLC                       1987654321PPDPAYROLL         2611243301091000010000001",
    "6211221052784410023          0000152075EMP0001        MARIA LOPEZ             1091000010000077",
    "799R03122105270000001      02100002NO SUCH ACCOUNT                             091000010000077",
    "621122105278770091           0000000000EMP0002        KEN ITO                 1091000010000079",
    "798C01122105270000002      0114015377-0092                                     091000010000079",
    "820000000400122105270000000000000000001520751987654321                         091000010000001",
    "9000001000001000000040012210527000000000000000000152075                                       ",
    NINES,
    NINES};

static const struct form {
    const char *before, *ending, *behind;
} forms[] = {
    {"", "\n", ""},
    {"", "\r", ""},
    {"", "\r\r\n", ""},
    {"", "", ""},
    {"", "", "\r\n\x1a"},
    {"", "    \r\n", ""},
    {"", "      ", ""},
    {"\n\n", "\n\n", "\x1a"},
    {"$$ADD ID=NORTHWIND BID='RETURNS'\n", "\n", "$$END\n"},
    {"$$ADD ID=NORTHWIND\r\n", "", ""},
};

/* entry replaces the first entry. */
static struct bytes save(const struct form *f, struct span entry)
{
    struct bytes out = BYTES_NONE;
    bytes_printf(&out, "%s", f->before);
    for (size_t i = 0; i < RECORDS; i++) {
        bytes_append_span(&out, i == ENTRY_AT ? entry : span_str(records[i]));
        bytes_printf(&out, "%s", f->ending);
    }
    bytes_printf(&out, "%s", f->behind);
    return out;
}

static struct span part(struct span file, uint64_t from, size_t size)
{
    size_t left = file.n - (size_t)from;
    return span_of(file.p + from, left < size ? left : size);
}

/* Describe an item by its records, which are read again from their offset as the views do. */
static void note(struct span file, const struct inbound_place *place, const struct ach_item *item,
                 struct bytes *out)
{
    struct bytes data = BYTES_NONE;
    struct ach_inbound r;
    struct ach_item again;
    char day[DAY_TEXT_SIZE];
    if (item->kind == ITEM_UNREADABLE) {
        bytes_printf(out, "%d %s; ", (int)item->bad_line, ach_rule_name(item->rule));
        return;
    }
    bytes_set(&data, part(file, item->offset, ach_inbound_records_size(place)));
    ach_inbound_records(place, &data);
    struct span rest = span_bytes(&data);
    ach_inbound_begin_entry(&r, false);
    assert_true(ach_inbound_next(&r, &rest, true, &again));
    assert_true(span_eq(again.name, item->name));
    bytes_printf(out, SPAN_FMT " %d " SPAN_FMT " " SPAN_FMT " %s; ", SPAN_ARG(item->reason),
                 (int)item->amount.n, SPAN_ARG(again.account), SPAN_ARG(again.text),
                 day_text(item->settled, day));
    bytes_set(&data, part(file, item->batch_offset, ach_inbound_records_size(place)));
    ach_inbound_records(place, &data);
    assert_memory_equal(data.p, records[1], ACH_RECORD_SIZE);
    bytes_release(&data);
}

/* Read in pieces. A new reader takes over after each item, and after each piece that has ended a line. */
static void read_all(struct span file, size_t piece, bool uses_form, struct bytes *out)
{
    struct inbound_place place = {.offset = 0};
    for (bool is_over = false; !is_over;) {
        struct ach_inbound r;
        struct ach_item item;
        bool has_enough = false;
        ach_inbound_resume(&r, &place, part(file, 0, ACH_INBOUND_FRONT_BYTES),
                           part(file, place.batch, ACH_INBOUND_FRONT_BYTES));
        r.strict = SLIP_BLOCKING;
        if (uses_form) {
            ach_inbound_use_form(&r);
        }
        for (uint64_t at = place.offset; !has_enough && !is_over; at += piece) {
            struct span data = part(file, at, piece);
            bool is_last = at + piece >= file.n;
            while (!has_enough && ach_inbound_next(&r, &data, is_last, &item)) {
                const struct inbound_place now = ach_inbound_place(&r);
                note(file, &now, &item, out);
                has_enough = now.offset < file.n;
            }
            is_over = is_last && !has_enough;
            has_enough = has_enough || ach_inbound_place(&r).line > place.line;
        }
        place = ach_inbound_place(&r);
    }
}

/* Releases the file. */
static void assert_items(struct bytes file, bool uses_form, const char *wanted)
{
    static const size_t pieces[] = {1, 7, 95, 333, 4096};
    for (size_t i = 0; i < sizeof pieces / sizeof pieces[0]; i++) {
        struct bytes found = BYTES_NONE;
        read_all(span_bytes(&file), pieces[i], uses_form, &found);
        bytes_append(&found, "", 1);
        assert_string_equal(found.p, wanted);
        bytes_release(&found);
    }
    bytes_release(&file);
}

static void test_every_form_in_every_encoding(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        struct bytes file = save(&forms[i], span_str(records[ENTRY_AT]));
        for (enum test_charset c = TEST_UTF16_LE; c < TEST_CHARSETS; c++) {
            assert_items(test_charset_encode(span_bytes(&file), c), true, ITEMS);
        }
        assert_items(file, true, ITEMS);
    }
}

static void test_accents_and_nuls_shift_no_field(void **state)
{
    static const char in_characters[] = "6211221052784410023          0000152075EMP0001        MAR\xc3\x8d"
                                        "A L\xc3\x93PEZ             1091000010000077";
    static const char in_bytes[] = "6211221052784410023          0000152075EMP0001        MAR\xc3\x8d"
                                   "A L\xc3\x93PEZ           1091000010000077";
    static const char in_neither[] = "6211221052784410023          0000152075EMP0001        MAR\xc3\x8d"
                                     "A L\xc3\x93PEZ            1091000010000077";
    static const char nuls[] =
        "6211221052784410023          0000152075EMP0001        MARIA LOPEZ           \0\0"
        "1091000010000077";
    (void)state;
    assert_items(save(&forms[0], span_str(in_characters)), true, ITEMS);
    assert_items(save(&forms[0], span_str(in_bytes)), true, ITEMS);
    assert_items(save(&forms[0], span_of(nuls, sizeof nuls - 1)), true, ITEMS);
    assert_items(save(&forms[0], span_str(in_neither)), true,
                 "3 record-length; C01 0 770091 77-0092 2026-11-26; ");
}

static void test_plain_text_is_reported_once(void **state)
{
    static const char *const texts[] = {"No returns today.\n", "Report\nof returns\n\n2026-11-25\nnone\n"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct bytes file = BYTES_NONE;
        bytes_printf(&file, "%s", texts[i]);
        assert_items(file, true, "1 file-header; ");
    }
}

static void test_released_levels_read_as_they_did(void **state)
{
    const struct form with_header = {"$$ADD\n", "\n", ""};
    (void)state;
    assert_items(save(&with_header, span_str(records[ENTRY_AT])), false, "1 file-header; ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_form_in_every_encoding),
        cmocka_unit_test(test_accents_and_nuls_shift_no_field),
        cmocka_unit_test(test_plain_text_is_reported_once),
        cmocka_unit_test(test_released_levels_read_as_they_did),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
