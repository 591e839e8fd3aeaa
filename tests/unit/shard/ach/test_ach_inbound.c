#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "shard/ach/inbound/inbound.h"
#include "shard/ach/format/reason.h"

#define HEADER \
    "101 122105278 0910000192611251000A094101ORIGIN BANK            DEST BANK NA                   \n"
#define BATCH \
    "5200NORTHWIND LLC                       1987654321PPDPAYROLL         2611243301091000010000001\n"
#define CHANGES \
    "5220NORTHWIND LLC                       1987654321CORPAYROLL         2611243301091000010000002\n"
#define ENTRY \
    "6211221052784410023          0000152075EMP0001        MARIA LOPEZ             1091000010000077\n"
#define RETURN \
    "799R03122105270000001      02100002NO SUCH ACCOUNT                             091000010000077\n"
#define CHANGED \
    "621122105278770091           0000000000EMP0002        KEN ITO                 1091000010000079\n"
#define CHANGE \
    "798C01122105270000002      0114015377-0092                                     091000010000079\n"
#define CONTROL(count) \
    "82000" count "00122105270000000000000000001520751987654321                         091000010000001\n"
#define END "9000001000001000000020012210527000000000000000000152075                                       \n"

static struct span part(struct span file, uint64_t from, size_t size)
{
    size_t left = from < file.n ? file.n - (size_t)from : 0;
    return span_of(file.p + (file.n - left), left < size ? left : size);
}

/* Another leader goes on behind an item, and gives the file's bytes from there on. */
static void go_on(struct ach_inbound *r, struct span file, size_t end, struct span *data)
{
    struct inbound_place place = ach_inbound_place(r);
    ach_inbound_resume(r, &place, part(file, 0, ACH_INBOUND_FRONT_BYTES),
                       part(file, place.batch, ACH_INBOUND_FRONT_BYTES));
    r->takes_bank_variants = true;
    *data = part(file, place.offset, end - (size_t)place.offset);
}

/* "line kind reason original-trace cents" or "line.column rule". */
static size_t put_item(const struct ach_item *item, char *out, size_t room)
{
    int n =
        item->kind == ITEM_UNREADABLE
            ? snprintf(out, room, "%d.%u %s; ", (int)item->bad_line, item->column, ach_rule_name(item->rule))
            : snprintf(out, room, "%d %s %.*s %llu %lld; ", (int)item->line, item_kind_name(item->kind),
                       (int)item->reason.n, item->reason.n > 0 ? (const char *)item->reason.p : "",
                       (unsigned long long)item->original_trace, (long long)item->amount.n);
    return (size_t)n;
}

/* All items of a file. */
static const char *items(struct span file, size_t piece, bool again, char out[2048])
{
    struct ach_inbound r;
    struct ach_item item;
    size_t n = 0;
    out[0] = '\0';
    ach_inbound_begin(&r);
    r.takes_bank_variants = true;
    for (size_t at = 0; at < file.n || at == 0; at += piece) {
        bool is_last = file.n - at <= piece;
        size_t end = is_last ? file.n : at + piece;
        struct span data = part(file, at, end - at);
        while (ach_inbound_next(&r, &data, is_last, &item)) {
            n += put_item(&item, out + n, 2048 - n);
            if (again && ach_inbound_place(&r).offset < file.n) {
                go_on(&r, file, end, &data);
            }
        }
        assert_int_equal(data.n, 0);
    }
    assert_true(ach_inbound_place(&r).line <= file.n);
    return out;
}

static const struct {
    const char *why;
    const char *file;
    const char *items;
} cases[] = {
    {"a return", HEADER BATCH ENTRY RETURN CONTROL("00002") END, "3 return R03 122105270000001 152075; "},
    {"a change, with a zero amount", HEADER CHANGES CHANGED CHANGE CONTROL("00002") END,
     "3 change C01 122105270000002 0; "},
    {"an entry as it was sent",
     HEADER BATCH "6220210000214410023          0000152075EMP0001        MARIA LOPEZ             "
                  "0122105270000001\n" CONTROL("00001") END,
     "3 entry  0 152075; "},
    {"an addenda trace that is not the entry's, and lower case",
     HEADER BATCH ENTRY "799r03122105270000001      02100002                                            "
                        "091000010000099\n" CONTROL("00002") END,
     "3 return R03 122105270000001 152075; "},
    {"the rest goes on behind an entry that can't be read",
     HEADER BATCH "62112210527X4410023          0000152075EMP0001        MARIA LOPEZ             "
                  "1091000010000077\n" RETURN "621122105278441002\n" RETURN ENTRY RETURN CONTROL("00006") END,
     "3 return R03 122105270000001 152075; 5.30 amount; 7 return R03 122105270000001 152075; "},
    {"a code with something else than digits, at its column",
     HEADER BATCH "6X11221052784410023          0000152075EMP0001        MARIA LOPEZ             "
                  "1091000010000077\n" RETURN CONTROL("00002") END,
     "3.2 transaction-code; "},
    {"a return without its reason", HEADER BATCH ENTRY CONTROL("00001") END, "3.2 addenda; "},
    {"a reason that is none",
     HEADER BATCH ENTRY "799X03122105270000001      02100002                                            "
                        "091000010000077\n" CONTROL("00002") END,
     "4.4 addenda; "},
    {"an original trace that is none",
     HEADER BATCH ENTRY "799R03               1     02100002                                            "
                        "091000010000077\n" CONTROL("00002") END,
     "4.7 trace-number; "},
    {"more than 94 characters may have shifted a field",
     HEADER BATCH "6 211221052784410023          0000152075EMP0001        MARIA LOPEZ             "
                  "1091000010000077\n" RETURN CONTROL("00002") END,
     "3.95 record-length; "},
    {"an entry is missing", HEADER BATCH ENTRY RETURN CONTROL("00004") END,
     "3 return R03 122105270000001 152075; 5.5 count; "},
    {"a file that is cut off", HEADER BATCH ENTRY RETURN,
     "3 return R03 122105270000001 152075; 5.0 record-order; "},
    {"strange lines in a row are told once", HEADER "hello\nworld\n" BATCH ENTRY RETURN CONTROL("00002") END,
     "2.1 record-order; 5 return R03 122105270000001 152075; "},
    {"a file of another kind is told once", "name,amount\n1,2\n5,6\n", "1.1 file-header; "},
    {"batches without a file header",
     BATCH ENTRY RETURN ENTRY RETURN CONTROL("00004") CHANGES CHANGED CHANGE CONTROL("00002"),
     "2 return R03 122105270000001 152075; 4 return R03 122105270000001 152075; 8 change C01 122105270000002 "
     "0; "},
    {"such a batch that is cut off", BATCH ENTRY RETURN,
     "2 return R03 122105270000001 152075; 4.0 record-order; "},
    {"an entry that the bank has rejected",
     HEADER BATCH "6220210000214410023          0000152075EMP0001        MARIA LOPEZ             "
                  "0REJ060300000001\n" CONTROL("00001") END,
     "3 not_interpreted  91000010000001 152075; "},
    {"an empty file", "", "1.0 record-order; "},
    {"two files in one",
     HEADER BATCH ENTRY RETURN CONTROL("00002") END HEADER BATCH ENTRY RETURN CONTROL("00002") END,
     "3 return R03 122105270000001 152075; 9 return R03 122105270000001 152075; "},
    {"dishonored, with the return's trace",
     HEADER BATCH ENTRY "799R68122105270000001      02100002   09100001000004433003                     "
                        "091000010000077\n" CONTROL("00002") END,
     "3 dishonored R68 122105270000001 152075; "},
    {"contested",
     HEADER BATCH ENTRY "799R73122105270000001261124021000023280910000100000443300312210527000000933068 "
                        "091000010000077\n" CONTROL("00002") END,
     "3 contested R73 122105270000001 152075; "},
    {"international returns are not interpreted",
     HEADER "5200                FF3               US1987654321IATPAYROLL   USDUSD2611243301091000010000001\n"
            "6211221052780007             0000152075441002                               "
            "  1091000010000077\n" RETURN CONTROL("00002") END,
     "3 not_interpreted R03 122105270000001 152075; "},
};

static void test_items(void **state)
{
    (void)state;
    char found[2048];
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct span file = span_str(cases[i].file);
        items(file, file.n + 1, false, found);
        if (strcmp(found, cases[i].items) != 0) {
            fail_msg("%s: %s instead of %s", cases[i].why, found, cases[i].items);
        }
        /* However its bytes come. */
        for (size_t piece = 1; piece < 200; piece += 31) {
            assert_string_equal(items(file, piece, false, found), cases[i].items);
        }
        assert_string_equal(items(file, file.n + 1, true, found), cases[i].items);
        for (size_t piece = 200; piece < 1000; piece += 97) {
            assert_string_equal(items(file, piece, true, found), cases[i].items);
        }
    }
}

static void test_line_ends(void **state)
{
    (void)state;
    static const char file[] = HEADER BATCH ENTRY RETURN CONTROL("00002") END;
    struct bytes crlf = BYTES_NONE;
    struct bytes none = BYTES_NONE;
    struct bytes bare = BYTES_NONE; /* Without the blanks at the ends of lines. */
    char found[2048];
    for (const char *at = file; *at != '\0'; at++) {
        if (*at == '\n') {
            while (bare.n > 0 && bare.p[bare.n - 1] == ' ') {
                bare.n--;
            }
            bytes_append(&crlf, "\r", 1);
        } else {
            bytes_append(&none, at, 1);
        }
        bytes_append(&crlf, at, 1);
        bytes_append(&bare, at, 1);
    }
    const struct span files[] = {span_bytes(&crlf), span_bytes(&none), span_bytes(&bare)};
    for (size_t i = 0; i < 3; i++) {
        for (size_t piece = 1; piece < 1000; piece += 93) {
            assert_string_equal(items(files[i], piece, piece % 2 == 0, found),
                                "3 return R03 122105270000001 152075; ");
        }
    }
    bytes_release(&crlf);
    bytes_release(&none);
    bytes_release(&bare);
}

static void test_fields(void **state)
{
    (void)state;
    struct ach_inbound r;
    struct ach_item item;
    struct span file = span_str(HEADER BATCH ENTRY RETURN CONTROL("00002") END);
    struct span rest = file;
    ach_inbound_begin(&r);
    assert_true(ach_inbound_next(&r, &rest, true, &item));
    assert_true(span_is(item.sec, "PPD"));
    assert_true(span_is(item.company_id, "1987654321"));
    assert_true(span_is(item.account, "4410023"));
    assert_true(span_is(item.name, "MARIA LOPEZ"));
    assert_true(span_is(item.individual_id, "EMP0001"));
    assert_true(span_is(item.text, "NO SUCH ACCOUNT"));
    assert_int_equal(item.odfi, 9100001);
    assert_int_equal(item.rdfi, 12210527);
    assert_int_equal(item.original_rdfi, 2100002);
    assert_int_equal(item.trace, 91000010000077);
    assert_int_equal(item.side, SIDE_CREDIT);
    assert_int_equal(item.settled.n, day_of(2026, 11, 26).n); /* Day 330. */
    assert_int_equal(memcmp(file.p + item.offset, "621", 3), 0);

    /* The same once more, from its place on. */
    struct ach_item again;
    rest = span_of(file.p + item.offset, 190);
    ach_inbound_begin_entry(&r, false);
    assert_true(ach_inbound_next(&r, &rest, true, &again));
    assert_int_equal(again.kind, ITEM_RETURN);
    assert_true(span_is(again.text, "NO SUCH ACCOUNT"));

    /* Also where the bank writes no line ends. */
    char bare[2 * ACH_RECORD_SIZE + 4];
    memcpy(bare, ENTRY, ACH_RECORD_SIZE);
    memcpy(bare + ACH_RECORD_SIZE, RETURN, ACH_RECORD_SIZE);
    memcpy(bare + (size_t)2 * ACH_RECORD_SIZE, ENTRY, 4);
    rest = span_of(bare, sizeof bare);
    ach_inbound_begin_entry(&r, false);
    assert_true(ach_inbound_next(&r, &rest, true, &again));
    assert_int_equal(again.kind, ITEM_RETURN);
    assert_true(span_is(again.text, "NO SUCH ACCOUNT"));
}

static void test_corrections(void **state)
{
    (void)state;
    struct ach_correction c = ach_correct(span_str("C03"), span_str("021000021   77-0092"));
    assert_true(span_is(c.rdfi, "021000021") && span_is(c.account, "77-0092") && c.name.n == 0);
    c = ach_correct(span_str("C07"), span_str("02100002177-0092          32"));
    assert_true(span_is(c.rdfi, "021000021") && span_is(c.account, "77-0092"));
    assert_int_equal(c.code, 32);
    c = ach_correct(span_str("C06"), span_str("77-0092             32"));
    assert_true(span_is(c.account, "77-0092") && c.rdfi.n == 0);
    assert_int_equal(c.code, 32);
    c = ach_correct(span_str("C05"), span_str("3"));
    assert_int_equal(c.code, 0);
    c = ach_correct(span_str("C99"), span_str("77-0092"));
    assert_int_equal(c.account.n, 0);
}

static void corrected_data_are_never_cut(void **state)
{
    (void)state;
    static const struct {
        const char *reason, *data, *rdfi, *account;
        unsigned code;
    } readable[] = {
        {"C03", "091000019 99887766", "091000019", "99887766", 0},
        {"C03", "09100001999887766", "091000019", "99887766", 0},
        {"C06", "99887766 37", "", "99887766", 37},
        {"C07", "09100001999887766          37", "091000019", "99887766", 37},
        {"C07", "091000019 99887766 37", "091000019", "99887766", 37},
        {"C07", "0910000191234567890123456732", "091000019", "12345678901234567", 32},
        {"C01", "   99887766", "", "99887766", 0},
    };
    static const char *const unreadable[][2] = {
        {"C03", "091000018   99887766"},
        {"C03", "091000019"},
        {"C06", "9988776637"},
        {"C06", "99887766 99"},
        {"C01", "123456789012345678"},
        {"C01", "99887766 37"},
        {"C01", ""},
        {"C02", "091000019 5"},
    };
    for (size_t i = 0; i < sizeof readable / sizeof readable[0]; i++) {
        struct ach_correction c = ach_correct(span_str(readable[i].reason), span_str(readable[i].data));
        assert_false(c.is_unreadable);
        assert_true(span_is(c.rdfi, readable[i].rdfi));
        assert_true(span_is(c.account, readable[i].account));
        assert_int_equal(c.code, readable[i].code);
    }
    for (size_t i = 0; i < sizeof unreadable / sizeof unreadable[0]; i++) {
        struct ach_correction c = ach_correct(span_str(unreadable[i][0]), span_str(unreadable[i][1]));
        assert_true(c.is_unreadable);
        assert_int_equal(c.account.n + c.rdfi.n + c.code, 0);
    }
}

static void test_reasons(void **state)
{
    (void)state;
    assert_string_equal(ach_reason_text(span_str("R01")), "Insufficient Funds");
    assert_true(ach_reason_of(span_str("R10"))->is_long);
    assert_string_equal(ach_reason_text(span_str("C01")), "Incorrect DFI Account Number");
    assert_string_equal(ach_reason_text(span_str("R85")), "Incorrectly Coded Outbound International Payment");
    assert_string_equal(ach_reason_text(span_str("R99")), "");
    assert_string_equal(ach_reason_text(span_str("R1")), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_items),   cmocka_unit_test(test_line_ends),
        cmocka_unit_test(test_fields),  cmocka_unit_test(test_corrections),
        cmocka_unit_test(test_reasons), cmocka_unit_test(corrected_data_are_never_cut),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
