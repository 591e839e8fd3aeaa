#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

/* Random windows, whole: order, split, build, verify, parse, and compare with
 * what went in. */
#include <ctype.h>

#include "shard/ach/build/build.h"
#include "shard/ach/import/intake.h"
#include "shard/ach/build/order.h"
#include "shard/ach/format/parse.h"
#include "shard/ach/rules/validate.h"
#include "shard/ach/verify/verify.h"
#include "tests/support/ach_sample.h"
#include "tests/support/test_random.h"
#include "proto/level.h"

#define COUNT_MAX 400

struct sums {
    uint64_t entries, addenda;
    int64_t debit, credit;
};

/* 1 to size characters; the first and the last are not blank. */
static struct span random_text(struct test_random *r, struct arena *a, size_t size)
{
    size_t n = 1 + test_random_below(r, size);
    uint8_t *p = arena_alloc(a, n);
    for (size_t i = 0; i < n; i++) {
        bool inner = i > 0 && i + 1 < n;
        p[i] = (uint8_t)(inner ? 0x20 + test_random_below(r, 0x7F - 0x20) : 'a' + test_random_below(r, 26));
    }
    return span_of(p, n);
}

static struct aba random_aba(struct test_random *r)
{
    uint32_t first = 1000000 + (uint32_t)test_random_below(r, 11000000);
    return (struct aba){first * 10 + aba_check_digit(first)};
}

static void random_addenda(struct test_random *r, struct arena *a, struct transfer *t)
{
    static const size_t max[SECS] = {[SEC_PPD] = 1, [SEC_CCD] = 1, [SEC_CTX] = 7, [SEC_WEB] = 1};
    t->addenda_count = test_random_below(r, max[t->sec] + 1);
    if (t->addenda_count > 0 && (t->sec == SEC_CCD || t->sec == SEC_CTX) && test_random_below(r, 8) == 0 &&
        !(t->account_type == ACCOUNT_LOAN && t->side == SIDE_DEBIT)) {
        t->amount.n = 0; /* Remittance data alone. */
    }
    t->addenda = arena_array(a, t->addenda_count + 1, sizeof *t->addenda);
    for (size_t i = 0; i < t->addenda_count; i++) {
        t->addenda[i] = random_text(r, a, ADDENDA_TEXT_SIZE);
    }
}

static bool is_check(enum sec sec)
{
    return sec >= SEC_ARC;
}

static void random_check(struct test_random *r, struct arena *a, struct transfer *t)
{
    t->individual_id = SPAN_NONE;
    t->check_serial = random_text(r, a, t->sec == SEC_POP ? 9 : 15);
    t->prenote = false;
    t->amount.n = 1 + (int64_t)test_random_below(r, t->sec == SEC_RCK ? 249999 : 2500000);
    if (t->sec == SEC_RCK) {
        t->entry_description = span_str("REDEPCHECK");
    } else if (test_random_below(r, 2) == 0) {
        t->name = SPAN_NONE;
    }
    if (t->sec == SEC_POP) {
        t->terminal_city = random_text(r, a, 4);
        t->terminal_state = span_str("NY");
    }
}

/* Some are taken back. */
static void random_reversal(struct test_random *r, struct transfer *t)
{
    if (t->amount.n > 0 && test_random_below(r, 10) == 0) {
        t->reverses = span_str("another");
        t->entry_description = span_str("REVERSAL");
        t->side = t->side == SIDE_DEBIT ? SIDE_CREDIT : SIDE_DEBIT;
    }
}

static struct transfer random_transfer(struct test_random *r, struct arena *a)
{
    static const char *const descriptions[] = {"PAYROLL", "Bills", "bills", "PURCHASE"};
    struct transfer t = ach_sample_transfer(0);
    t.originator = span_str(test_random_below(r, 3) == 0 ? "southwind" : "northwind");
    t.entry_description = span_str(descriptions[test_random_below(r, 4)]);
    t.sec = (enum sec)(1 + test_random_below(r, SECS - 1));
    t.side = t.sec == SEC_TEL || is_check(t.sec) ? SIDE_DEBIT : (enum side)(1 + test_random_below(r, 2));
    t.account_type = (enum account_type)(1 + test_random_below(r, t.side == SIDE_DEBIT ? 3 : 4));
    t.rdfi = random_aba(r);
    t.account = random_text(r, a, 17);
    t.prenote = test_random_below(r, 10) == 0;
    t.amount.n = t.prenote ? 0 : 1 + (int64_t)test_random_below(r, AMOUNT_MAX_CENTS);
    t.name = random_text(r, a, t.sec == SEC_CTX ? 16 : 22);
    t.individual_id = random_text(r, a, 15);
    t.payment_type = t.sec == SEC_WEB || (t.sec == SEC_TEL && test_random_below(r, 2) == 0) ? 'R' : 0;
    t.discretionary = t.sec == SEC_WEB || t.sec == SEC_TEL ? SPAN_NONE : random_text(r, a, 2);
    random_addenda(r, a, &t);
    if (is_check(t.sec)) {
        random_check(r, a, &t);
    }
    random_reversal(r, &t);
    return t;
}

enum form { AS_IT_CAME, PACKED, UPPER };

/* As it must stand in the file, without the blanks at its end. */
static void assert_text(struct span found, struct span given, enum form form)
{
    size_t n = 0;
    for (size_t i = 0; i < given.n; i++) {
        if (form == PACKED && given.p[i] == ' ') {
            continue;
        }
        assert_true(n < found.n);
        assert_int_equal(found.p[n++], form == UPPER ? toupper(given.p[i]) : given.p[i]);
    }
    assert_int_equal(n, found.n);
}

static void assert_same(const struct ach_parsed_entry *e, const struct transfer *t)
{
    char type[2] = {t->payment_type, '\0'};
    assert_int_equal(e->code, ach_transaction_code(t));
    assert_int_equal(e->rdfi, t->rdfi.n);
    assert_text(e->account, t->account, PACKED);
    assert_true(e->amount.n == t->amount.n);
    assert_text(e->name, t->name, UPPER);
    if (t->sec == SEC_POP) {
        char text[16];
        (void)snprintf(text, sizeof text, "%-9.*s%-4.*s%.*s", (int)t->check_serial.n, t->check_serial.p,
                       (int)t->terminal_city.n, t->terminal_city.p, (int)t->terminal_state.n,
                       t->terminal_state.p);
        assert_text(e->individual_id, span_str(text), AS_IT_CAME);
    } else {
        assert_text(e->individual_id, is_check(t->sec) ? t->check_serial : t->individual_id, AS_IT_CAME);
    }
    assert_text(e->discretionary, t->payment_type != 0 ? span_str(type) : t->discretionary, AS_IT_CAME);
    assert_int_equal(e->addenda_count, t->addenda_count);
    for (size_t i = 0; i < t->addenda_count; i++) {
        assert_text(e->addenda[i].text, t->addenda[i], AS_IT_CAME);
        assert_int_equal(e->addenda[i].sequence, i + 1);
    }
}

static void assert_batch(const struct ach_parsed_batch *b, const struct settings *s,
                         const struct ach_entry *first, bool has_offset)
{
    const struct originator_settings *o = settings_originator(s, first->transfer->originator);
    assert_text(b->company_name, o->company_name, UPPER);
    assert_text(b->company_id, o->company_id, AS_IT_CAME);
    assert_text(b->description, first->transfer->entry_description, UPPER);
    assert_true(span_is(b->sec, sec_name(first->transfer->sec)));
    assert_int_equal(b->service_class, has_offset ? 200 : first->transfer->side == SIDE_CREDIT ? 220 : 225);
    assert_int_equal(b->odfi, 12210527);
}

/* The same cents as all others of the batch, the other way, on the originator's own account. */
static void assert_offset(const struct ach_parsed_batch *b, enum side side, uint64_t trace)
{
    const struct ach_parsed_entry *e = &b->entries[b->entries_count - 1];
    int64_t cents = 0;
    for (size_t i = 0; i + 1 < b->entries_count; i++) {
        cents += b->entries[i].amount.n;
    }
    assert_true(cents > 0 && e->amount.n == cents);
    assert_int_equal(e->code, side == SIDE_CREDIT ? 27 : 22);
    assert_int_equal(e->rdfi, 91000019);
    assert_true(span_is(e->account, "7001-23") && span_is(e->name, "OFFSET"));
    assert_int_equal(e->addenda_count, 0);
    assert_true(e->trace == trace);
}

/* Every entry of the file is the transfer it was made from, in the order given,
 * with the next trace number; an offset ends each batch that moves money. What those come
 * to is taken out of sums. */
static uint32_t assert_file(struct span file, const struct settings *s, const struct ach_entry *entries,
                            size_t count, uint32_t trace_start, struct sums *sums)
{
    struct arena a = ARENA_INIT;
    struct ach_parsed f;
    char why[200] = "";
    uint32_t offsets = 0;
    size_t n = 0;
    if (ach_parse(file, &a, &f, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    for (size_t i = 0; i < f.batches_count; i++) {
        const struct ach_parsed_batch *b = &f.batches[i];
        bool has_offset = s->shard.balanced && b->control_debit.n > 0;
        assert_true(n < count);
        if (s->shard.balanced && s->level >= LEVEL_STATUS && sec_rules(entries[n].transfer->sec)->is_debit &&
            b->control_debit.n + b->control_credit.n > 0) {
            const struct ach_parsed_batch *own = &f.batches[++i];
            assert_true(i < f.batches_count && own->entries_count == 1 && span_is(own->sec, "CCD"));
            assert_true(span_eq(own->effective, b->effective) && span_eq(own->company_id, b->company_id));
            assert_true(own->control_debit.n == b->control_credit.n &&
                        own->control_credit.n == b->control_debit.n);
            assert_true(own->entries[0].trace == 122105270000000 + trace_start + count + offsets++);
            sums->debit -= own->control_debit.n;
            sums->credit -= own->control_credit.n;
            sums->entries--;
            has_offset = false;
        }
        assert_batch(b, s, &entries[n], has_offset);
        if (has_offset) {
            enum side side = entries[n].transfer->side;
            assert_offset(b, side, 122105270000000 + trace_start + count + offsets++);
            *(side == SIDE_CREDIT ? &sums->debit : &sums->credit) -=
                b->entries[b->entries_count - 1].amount.n;
            sums->entries--;
        }
        for (size_t j = 0; j + (has_offset ? 1 : 0) < b->entries_count; j++, n++) {
            assert_true(n < count);
            assert_same(&b->entries[j], entries[n].transfer);
            assert_true(b->entries[j].trace == 122105270000000 + trace_start + n);
        }
    }
    assert_int_equal(n, count);
    arena_release(&a);
    return offsets;
}

static void add(struct sums *sums, const struct ach_totals *t)
{
    sums->entries += t->entries;
    sums->addenda += t->addenda;
    sums->debit += t->debit.n;
    sums->credit += t->credit.n;
}

/* One file of the leading entries; how many went in. */
static size_t one_file(const struct settings *s, const struct ach_entry *entries, size_t count,
                       uint32_t *trace_start, struct sums *sums)
{
    struct ach_file_header header = ach_sample_header();
    struct bytes out = BYTES_NONE;
    struct bytes again = BYTES_NONE;
    struct ach_totals totals;
    struct ach_totals found;
    char why[200] = "";
    size_t n = ach_fit(s, entries, count, *trace_start);
    assert_true(n > 0);
    header.trace_start = *trace_start;
    assert_int_equal(ach_build(s, &header, entries, n, &out, &totals), SG_OK);
    if (ach_verify(span_bytes(&out), VERIFY_ALL, &found, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    assert_true(ach_totals_eq(&totals, &found));
    assert_true(totals.blocks * 10 <= s->shard.max_lines);
    assert_true(totals.debit.n <= s->shard.max_file_cents.n);
    assert_true(totals.credit.n <= s->shard.max_file_cents.n);
    assert_true(!s->shard.balanced || totals.debit.n == totals.credit.n);
    add(sums, &totals);
    uint32_t offsets = assert_file(span_bytes(&out), s, entries, n, *trace_start, sums);
    assert_int_equal(totals.offsets_count, offsets);
    assert_int_equal(ach_trace_sequence(totals.trace_first), *trace_start);
    assert_int_equal(ach_trace_sequence(totals.trace_last), *trace_start + n + offsets - 1);
    assert_int_equal(ach_build(s, &header, entries, n, &again, &found), SG_OK);
    assert_true(span_eq(span_bytes(&out), span_bytes(&again)));
    *trace_start += (uint32_t)n + offsets;
    bytes_release(&out);
    bytes_release(&again);
    return n;
}

/* Cents in are cents out (I-9), over however many files. */
static void one_window(struct test_random *r)
{
    struct arena a = ARENA_INIT;
    struct settings *s = test_random_below(r, 3) == 0 ? ach_sample_balanced() : ach_sample_settings();
    size_t count = 1 + test_random_below(r, COUNT_MAX);
    struct transfer *transfers = arena_array(&a, count, sizeof *transfers);
    struct ach_entry *entries = arena_array(&a, count, sizeof *entries);
    struct sums in = {0};
    struct sums out = {0};
    char why[200] = "";
    s->shard.max_lines = 20 + (uint32_t)test_random_below(r, 400);
    s->shard.max_file_cents.n = AMOUNT_MAX_CENTS * (1 + (int64_t)test_random_below(r, 50));
    s->shard.line_ends = test_random_below(r, 2) == 0 ? LINE_ENDS_LF : LINE_ENDS_CRLF;
    for (size_t i = 0; i < count; i++) {
        transfers[i] = random_transfer(r, &a);
        if (ach_validate(s, &transfers[i], why, sizeof why) != SG_OK) {
            fail_msg("%s", why);
        }
        in.entries++;
        in.addenda += transfers[i].addenda_count;
        *(transfers[i].side == SIDE_DEBIT ? &in.debit : &in.credit) += transfers[i].amount.n;
    }
    ach_sample_entries(transfers, count, entries);
    ach_order(s, entries, count);
    uint32_t trace = 1 + (uint32_t)test_random_below(r, 9000000);
    for (size_t done = 0; done < count;) {
        done += one_file(s, entries + done, count - done, &trace, &out);
    }
    assert_memory_equal(&in, &out, sizeof in);
    arena_release(&a);
}

static void test_random_windows(void **state)
{
    (void)state;
    struct test_random r = {20261123};
    for (int round = 0; round < 150; round++) {
        one_window(&r);
    }
}

static void found(void *impl, const struct ach_finding *f)
{
    (void)impl;
    fail_msg("line %u, column %u: %s: %s", (unsigned)f->line, f->column, ach_rule_name(f->rule), f->text);
}

/* --- Whatever comes, what is accepted can be written ------------------------------------------------ */

/* What people type, what they must not, and what differs from it by one. */
static const char *const texts[] = {"",
                                    "0",
                                    "000000000",
                                    " ",
                                    " x",
                                    "x",
                                    "a b",
                                    "a  ",
                                    "0 0",
                                    "PAYROLL",
                                    "payroll",
                                    "REVERSAL",
                                    "Reversal",
                                    "REVERSAL ",
                                    "REDEPCHECK",
                                    "ACCTVERIFY",
                                    "RETRY PYMT",
                                    "RETURN FEE",
                                    "NY",
                                    "R",
                                    "S",
                                    "\x7f",
                                    "\xe9",
                                    "123456789",
                                    "1234567890",
                                    "123456789012345",
                                    "1234567890123456",
                                    "12345678901234567",
                                    "123456789012345678",
                                    "1234567890123456789012",
                                    "12345678901234567890123"};
static const int64_t amounts[] = {-1,
                                  0,
                                  1,
                                  99,
                                  100,
                                  198,
                                  199,
                                  249999,
                                  250000,
                                  2500000,
                                  2500001,
                                  9999998,
                                  AMOUNT_MAX_CENTS,
                                  AMOUNT_MAX_CENTS + 1};

static struct span some_text(struct test_random *r)
{
    return span_str(texts[test_random_below(r, sizeof texts / sizeof texts[0])]);
}

/* A good payment of which some fields were replaced by whatever there is. */
static struct transfer odd_transfer(struct test_random *r, struct arena *a)
{
    struct transfer t = random_transfer(r, a);
    struct span *const fields[] = {&t.entry_description, &t.account,      &t.name,          &t.individual_id,
                                   &t.discretionary,     &t.check_serial, &t.terminal_city, &t.terminal_state,
                                   &t.reverses,          &t.originator};
    t.id = span_str("odd");
    for (unsigned i = (unsigned)test_random_below(r, 4); i > 0; i--) {
        *fields[test_random_below(r, sizeof fields / sizeof fields[0])] = some_text(r);
    }
    if (test_random_below(r, 3) == 0) {
        t.amount.n = amounts[test_random_below(r, sizeof amounts / sizeof amounts[0])];
    }
    if (test_random_below(r, 6) == 0) {
        t.sec = (enum sec)(1 + test_random_below(r, SECS - 1));
    }
    if (test_random_below(r, 6) == 0) {
        t.side = (enum side)test_random_below(r, SIDES);
    }
    if (test_random_below(r, 6) == 0) {
        t.account_type = (enum account_type)test_random_below(r, ACCOUNT_TYPES);
    }
    t.prenote ^= test_random_below(r, 8) == 0;
    t.payment_type = test_random_below(r, 8) == 0 ? "RSX"[test_random_below(r, 3)] : t.payment_type;
    t.rdfi.n ^= test_random_below(r, 12) == 0 ? 1 : 0;
    return t;
}

static void test_accepted_is_buildable(void **state)
{
    (void)state;
    struct test_random r = {20261225};
    unsigned accepted = 0;
    for (unsigned round = 0; round < 100000; round++) {
        struct arena a = ARENA_INIT;
        struct settings *s = round % 3 == 0 ? ach_sample_balanced() : ach_sample_settings();
        struct transfer t = odd_transfer(&r, &a);
        const struct ach_file_header header = ach_sample_header();
        struct ach_entry entry;
        struct bytes file = BYTES_NONE;
        struct ach_totals totals;
        struct ach_totals found;
        char why[320] = "";
        s->shard.keep_case = round % 2 == 0;
        if (transfer_check(s->level, &t, why, sizeof why) == SG_OK &&
            ach_validate(s, &t, why, sizeof why) == SG_OK) {
            accepted++;
            ach_sample_entries(&t, 1, &entry);
            ach_order(s, &entry, 1);
            assert_int_equal(ach_build(s, &header, &entry, 1, &file, &totals), SG_OK);
            if (ach_verify(span_bytes(&file), VERIFY_ALL, &found, why, sizeof why) != SG_OK) {
                fail_msg("round %u: %s\n%.*s", round, why, (int)file.n, (const char *)file.p);
            }
            assert_true(ach_totals_eq(&totals, &found));
        }
        bytes_release(&file);
        arena_release(&a);
    }
    assert_in_range(accepted, 10000, 90000);
}

/* As many as fit one file. */
static size_t build(const struct settings *s, struct ach_entry *entries, size_t count, struct bytes *out,
                    struct ach_totals *totals)
{
    const struct ach_file_header header = ach_sample_header();
    ach_order(s, entries, count);
    size_t n = ach_fit(s, entries, count, header.trace_start);
    assert_int_equal(ach_build(s, &header, entries, n, out, totals), SG_OK);
    return n;
}

static void one_comes_back(struct test_random *r)
{
    struct arena a = ARENA_INIT;
    const struct settings *s = ach_sample_settings();
    size_t count = 1 + test_random_below(r, COUNT_MAX);
    struct transfer *transfers = arena_array(&a, count, sizeof *transfers);
    struct ach_entry *entries = arena_array(&a, count, sizeof *entries);
    struct bytes file = BYTES_NONE;
    struct bytes copy = BYTES_NONE;
    struct bytes again = BYTES_NONE;
    struct ach_totals totals;
    struct ach_intake in;
    for (size_t i = 0; i < count;) { /* What reverses another can't be told from the file alone. */
        transfers[i] = random_transfer(r, &a);
        i += transfers[i].reverses.n == 0 ? 1 : 0;
    }
    ach_sample_entries(transfers, count, entries);
    count = build(s, entries, count, &file, &totals);
    bytes_append_span(&copy, span_bytes(&file));
    assert_int_equal(ach_intake_open(&in, (struct ach_content){.all = span_bytes(&copy)}, 0, found, NULL),
                     SG_OK);
    assert_int_equal(ach_intake_payments(&in, s, &a), SG_OK);
    assert_int_equal(in.count, count);
    assert_true(in.debit.n == totals.debit.n && in.credit.n == totals.credit.n);
    ach_sample_entries(in.transfers, count, entries);
    assert_int_equal(build(s, entries, count, &again, &totals), count);
    assert_true(span_eq(span_bytes(&again), span_bytes(&file)));
    bytes_release(&file);
    bytes_release(&copy);
    bytes_release(&again);
    arena_release(&a);
}

/* Taken in as payments, a file of ours makes the same file again, byte by byte. */
static void test_files_come_back(void **state)
{
    (void)state;
    struct test_random r = {20261224};
    hash_init();
    for (int round = 0; round < 100; round++) {
        one_comes_back(&r);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_random_windows),
                                       cmocka_unit_test(test_accepted_is_buildable),
                                       cmocka_unit_test(test_files_come_back)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
