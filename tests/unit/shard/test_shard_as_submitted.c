/* A company's NACHA file, from its bytes through a leader to the bytes that the bank gets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "shard/ach/import/intake.h"
#include "shard/state/rows/file_batches.h"
#include "tests/support/ach_sample.h"
#include "tests/support/duty_world.h"

#define TEXT_SIZE 2048

/* Files are written as rows, each followed by '|'. A batch is "5", service class, SEC code, ':', description, ':',
 * descriptive date, ':' and discretionary data. An entry is "6", transaction code, ':', account, ':', cents, ':' and its
 * payment type or discretionary data. */
struct bench {
    struct world *w;
    struct shard_submit submit;
    const char *effective; /* Of the files that are written. */
    char modifier;
    unsigned windows_count;
    uint64_t files_count;
    char outcomes[TEXT_SIZE]; /* A letter for each payment of the last file: accepted, folded, rejected. */
    char said[TEXT_SIZE];     /* Its findings, reasons and notes. */
    char sent[TEXT_SIZE];
};

static void add(char text[TEXT_SIZE], struct span more)
{
    size_t n = strlen(text);

    (void)span_cstr(more, text + n, TEXT_SIZE - n);
}

static const char *next_part(char **row)
{
    char *part = *row;
    size_t n = strcspn(part, ":");

    *row = part + n + (part[n] != '\0' ? 1 : 0);
    part[n] = '\0';
    return part;
}

struct sums {
    unsigned batches, entries;
    long long debit, credit;
};

static void write_control(struct bytes *out, const char *service_class, struct sums *batch, struct sums *all)
{
    if (batch->entries > 0) {
        bytes_printf(out, "8%.3s%06u%010llu%012lld%012lld1987654321%25s12210527%07u\n", service_class,
                     batch->entries, 2100002ull * batch->entries, batch->debit, batch->credit, "",
                     all->batches);
    }
    all->entries += batch->entries;
    all->debit += batch->debit;
    all->credit += batch->credit;
    *batch = (struct sums){.entries = 0};
}

static void write_file(const struct bench *b, const char *rows, struct bytes *out)
{
    struct sums batch = {.entries = 0};
    struct sums all = {.entries = 0};
    char service_class[4] = "";
    char text[80];

    bytes_printf(out, "101 091000019 1221052782611200905%c094101%-54s\n", b->modifier, "DEST BANK NA");
    for (; *rows != '\0'; rows += strcspn(rows, "|") + 1) {
        char *row = span_cstr(span_of(rows, strcspn(rows, "|")), text, sizeof text);
        const char *parts[4];
        for (size_t i = 0; i < 4; i++) {
            parts[i] = next_part(&row);
        }
        if (text[0] == '5') {
            write_control(out, service_class, &batch, &all);
            memcpy(service_class, text + 1, 3);
            bytes_printf(out, "5%sNORTHWIND LLC   %-20s1987654321%s%-10s%-6s%s   112210527%07u\n",
                         service_class, parts[3], text + 4, parts[1], parts[2], b->effective, ++all.batches);
            continue;
        }
        long long cents = strtoll(parts[2], NULL, 10);
        *(text[2] >= '5' ? &batch.debit : &batch.credit) += cents;
        bytes_printf(out, "%s021000021%-17s%010lld%-15s%-22s%-2s012210527%07u\n", text, parts[1], cents,
                     "1001", "PAT DOE", parts[3], all.entries + ++batch.entries);
    }
    write_control(out, service_class, &batch, &all);
    unsigned lines = 2 + 2 * all.batches + all.entries;
    bytes_printf(out, "9%06u%06u%08u%010llu%012lld%012lld%39s\n", all.batches, (lines + 9) / 10, all.entries,
                 2100002ull * all.entries, all.debit, all.credit, "");
    for (; lines % 10 != 0; lines++) {
        memset(bytes_extend(out, ACH_RECORD_SIZE), '9', ACH_RECORD_SIZE);
        bytes_printf(out, "\n");
    }
}

static void read_file(struct span file, struct bytes *out)
{
    struct arena a = ARENA_INIT;
    struct ach_parsed parsed;
    char why[200];

    assert_int_equal(ach_parse(file, &a, &parsed, why, sizeof why), SG_OK);
    for (size_t i = 0; i < parsed.batches_count; i++) {
        const struct ach_parsed_batch *b = &parsed.batches[i];
        bytes_printf(out, "5%u" SPAN_FMT ":" SPAN_FMT, b->service_class, SPAN_ARG(b->sec),
                     SPAN_ARG(b->description));
        if (b->descriptive_date.n + b->discretionary.n > 0) {
            bytes_printf(out, ":%s:%s", arena_cstr(&a, b->descriptive_date),
                         arena_cstr(&a, b->discretionary));
        }
        for (size_t k = 0; k < b->entries_count; k++) {
            const struct ach_parsed_entry *e = &b->entries[k];
            bytes_printf(out, "|6%u:" SPAN_FMT ":%lld%s%s", e->code, SPAN_ARG(e->account),
                         (long long)e->amount.n, e->discretionary.n > 0 ? ":" : "",
                         arena_cstr(&a, e->discretionary));
        }
        bytes_printf(out, "|");
    }
    arena_release(&a);
}

static void on_finding(void *impl, const struct ach_finding *f)
{
    add(((struct bench *)impl)->said, span_str(f->text));
}

static void on_done(struct shard_submit *s, enum sg_err err, const struct submit_result *results)
{
    struct bench *b = CONTAINER_OF(s, struct bench, submit);

    assert_int_equal(err, SG_OK);
    for (size_t i = 0; i < s->transfers_count; i++) {
        add(b->outcomes, span_of(outcome_name(results[i].outcome), 1));
        add(b->said, results[i].reason);
        add(b->said, results[i].note);
    }
}

static const char *submit_payments(struct bench *b, const struct transfer *transfers, size_t count)
{
    b->outcomes[0] = '\0';
    b->submit = (struct shard_submit){.transfers = transfers, .transfers_count = count, .done = on_done};
    submitter_add(&b->w->current->duties.submitter, &b->submit);
    world_run(b->w, 1000);
    return b->outcomes;
}

/* Submit a file as a program of this level reads it. Return the outcomes, or "" if the whole file is refused. */
static const char *submit_at(struct bench *b, const char *rows, uint32_t level)
{
    struct settings s = *b->w->settings;
    struct bytes file = BYTES_NONE;
    struct arena a = ARENA_INIT;
    struct ach_intake in;

    s.level = level;
    b->outcomes[0] = b->said[0] = '\0';
    write_file(b, rows, &file);
    if (ach_intake_open(&in, (struct ach_content){.all = span_bytes(&file)}, 0, on_finding, b) == SG_OK &&
        ach_intake_payments(&in, &s, &a) == SG_OK) {
        (void)submit_payments(b, in.transfers, in.count);
    }
    arena_release(&a);
    bytes_release(&file);
    return b->outcomes;
}

static const char *submit(struct bench *b, const char *rows)
{
    b->modifier++;
    return submit_at(b, rows, LEVEL_MAX);
}

/* Close a window, and return its files with a '/' between them. Each must come out the same when it is rebuilt. */
static const char *send(struct bench *b)
{
    struct bytes rows = BYTES_NONE;
    struct bytes file = BYTES_NONE;
    struct duty_read r;
    char text[200];

    (void)snprintf(text, sizeof text, "M%u", ++b->windows_count);
    world_close(b->w, text);
    (void)world_elect(b->w);
    world_run(b->w, 120000);
    assert_int_equal(duty_read_begin(&r, &b->w->kv, b->w->settings->shard.routing_number.n), SG_OK);
    while (b->files_count < world_events(b->w, "file.sealed")) {
        if (state_file_rebuild(&r.rows, ++b->files_count, &file, text, sizeof text) != SG_OK) {
            fail_msg("%s", text);
        }
        bytes_printf(&rows, "%s", rows.n > 0 ? "/" : "");
        read_file(span_bytes(&file), &rows);
    }
    duty_read_end(&r);
    (void)span_cstr(span_bytes(&rows), b->sent, sizeof b->sent);
    bytes_release(&rows);
    bytes_release(&file);
    return b->sent;
}

/* It is Monday, November 23, 2026. */
static void begin(struct bench *b, bool is_balanced, uint32_t max_lines)
{
    struct originator_settings *with_offset = ach_sample_balanced()->originators;

    *b = (struct bench){.w = world_new(1), .effective = "261124", .modifier = 'A'};
    world_set_clock(b->w, 23, 9, 0, 0);
    b->w->settings->originators = with_offset;
    b->w->settings->shard.balanced = is_balanced;
    b->w->settings->shard.max_lines = max_lines;
    world_apply_settings(b->w, 2);
    (void)world_elect(b->w);
    world_run(b->w, 100);
}

#define PAYROLL "5200PPD:PAYROLL|622:A:100|622:B:200|627:OWN:300|"
#define APART "5220PPD:PAYROLL|622:A:100|622:B:200|5225CCD:FUNDING|627:OWN:300|"
#define MICRO "5200PPD:ACCTVERIFY|622:A:31|622:A:47|622:B:88|622:B:91|627:OWN:257|"

static void test_what_was_submitted_reaches_the_bank(void **state)
{
    static const struct {
        const char *what;
        bool is_balanced; /* The shard's setting. */
        const char *file;
        const char *sent; /* NULL: the same. */
        const char *note; /* NULL: there is none. */
    } rows[] = {
        {"descriptive dates", false, "5220PPD:PAYROLL:DEC 26:|622:A:100|5220PPD:PAYROLL:JAN 27:|622:B:100|"},
        {"discretionary data", false,
         "5220PPD:PAYROLL::  run 27|622:A:100|5220PPD:PAYROLL::RUN 26|622:B:100|"},
        {"payment types", false,
         "5225WEB:BILL|627:A:1:R|627:B:2:S|627:C:3:ST|627:D:4|5225TEL:BILL|627:E:5:ST|"},
        {"a mixed batch", false, "5200CCD:NETTING|622:A:100|627:B:50|622:C:7|"},
        {"an own offset", false, PAYROLL},
        {"an own offset gets none", true, PAYROLL},
        {"an own offset that comes first", true, "5200PPD:PAYROLL|627:OWN:300|622:A:100|622:B:200|"},
        {"an own offset in another batch", true, APART},
        {"two batches with own offsets", true, PAYROLL "5200PPD:PAYROLL|622:C:5|627:OWN:5|"},
        {"micro-entries", true, MICRO},
        {"only the batch without an offset gets one", true, PAYROLL "5220CCD:RENT|622:C:5|",
         "5200CCD:RENT|622:C:5|627:7001-23:5|" PAYROLL},
        {"an offset among TEL debits", true, "5200TEL:BILL|627:A:125:S|622:OWN:125|",
         "5225TEL:BILL|627:A:125:S|5220CCD:OFFSET|622:OWN:125|", "CCD batch"},
        {"an offset over the limit of checks", false,
         "5200ARC:BILL|627:A:2000000|627:B:2000000|622:OWN:4000000|",
         "5225ARC:BILL|627:A:2000000|627:B:2000000|5220CCD:OFFSET|622:OWN:4000000|", "CCD batch"},
        {"a mixed batch that needs offsets", true, "5200CCD:NETTING|622:A:100|627:B:50|",
         "5200CCD:NETTING|622:A:100|627:7001-23:100|5200CCD:NETTING|627:B:50|622:7001-23:50|",
         "separate batches"},
        {"a description in mixed case", false, "5220PPD:Payroll|622:A:100|", "5220PPD:PAYROLL|622:A:100|",
         "upper case"},
        {"a reversal of another system's payment", false, "5225PPD:REVERSAL|627:A:100|", NULL, "no original"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        struct bench b;
        print_message("%s\n", rows[i].what);
        begin(&b, rows[i].is_balanced, FILE_LINES_DEFAULT);
        size_t count = strspn(submit(&b, rows[i].file), "a");
        if (rows[i].note == NULL ? b.said[0] != '\0' : strstr(b.said, rows[i].note) == NULL) {
            fail_msg("the submitter is told \"%s\"", b.said);
        }
        assert_true(count > 0);
        assert_string_equal(send(&b), rows[i].sent != NULL ? rows[i].sent : rows[i].file);
        assert_int_equal(strspn(submit_at(&b, rows[i].file, LEVEL_MAX), "f"), count);
        world_free(b.w);
    }
}

static void test_an_offset_leaves_on_the_day_of_its_entries(void **state)
{
    struct bench b;
    (void)state;
    begin(&b, false, FILE_LINES_DEFAULT);
    b.effective = "261125";
    assert_string_equal(submit(&b, APART), "aaa");
    assert_string_equal(send(&b), "");
    world_set_clock(b.w, 24, 9, 0, 0);
    assert_string_equal(send(&b), APART);
    world_free(b.w);
}

static void test_a_full_file_does_not_end_before_an_offset(void **state)
{
    struct bench b;
    (void)state;
    begin(&b, false, 10);
    assert_string_equal(
        submit(&b, "5220CCD:RENT|622:C:1|622:D:2|622:E:3|622:F:4|622:G:5|622:H:6|622:I:7|622:J:8|622:K:9|"),
        "aaaaaaaaa");
    assert_string_equal(submit(&b, APART), "aaa");
    assert_string_equal(submit(&b, MICRO), "aaaaa");
    assert_string_equal(send(&b), "5220CCD:RENT|622:C:1|622:D:2|622:E:3|622:F:4|622:G:5|622:H:6|/"
                                  "5220CCD:RENT|622:I:7|622:J:8|622:K:9|/" APART "/" MICRO);
    assert_string_equal(submit(&b, "5200CCD:RENT|622:C:1|622:D:1|622:E:1|622:F:1|622:G:1|622:H:1|627:OWN:6|"),
                        "");
    assert_non_null(strstr(b.said, "limits.max_lines"));
    world_free(b.w);
}

/* The first batch's offset is numbered behind the payment of the second. */
static void test_a_rejected_batch_has_only_its_own_payments(void **state)
{
    static const uint8_t answer[BATCH_ANSWER_SIZE] = {0, 0, 0, 1, FILE_ANSWER_REJECTED};
    struct arena a = ARENA_INIT;
    struct bench b;
    (void)state;
    begin(&b, true, FILE_LINES_DEFAULT);
    assert_string_equal(submit(&b, "5220CCD:RENT|622:C:5|" PAYROLL), "aaaa");
    (void)send(&b);
    struct file_row f = world_file_row(b.w, 1, &a);
    f.answer = FILE_ANSWER_PARTLY;
    assert_true(file_batches_answer(&f, span_of(answer, sizeof answer), &a).has_changed);
    assert_int_equal(file_batch_answer(&f, 1), FILE_ANSWER_REJECTED);
    assert_int_equal(file_batch_answer(&f, 2), FILE_ANSWER_NONE);
    arena_release(&a);
    world_free(b.w);
}

static void test_a_canceled_entry_stops_its_offset(void **state)
{
    struct command cancel = {.kind = COMMAND_CANCEL, .cancel.id = span_str("ach-122105278-2611200905B-2")};
    struct bench b;
    (void)state;
    begin(&b, false, FILE_LINES_DEFAULT);
    assert_string_equal(submit(&b, APART), "aaa");
    assert_int_equal(world_apply(b.w, &cancel), SG_OK);
    assert_string_equal(send(&b), "");
    world_free(b.w);
}

static void test_a_file_folds_whichever_release_reads_it(void **state)
{
    static const char file[] = "5200PPD:PAYROLL:DEC 26|622:A:100|627:OWN:100|";
    (void)state;
    for (uint32_t first = 2; first <= 3; first++) {
        struct bench b;
        begin(&b, false, FILE_LINES_DEFAULT);
        assert_string_equal(submit_at(&b, file, first), "aa");
        assert_string_equal(submit_at(&b, file, 5 - first), "ff");
        assert_string_equal(submit_at(&b, "5200PPD:PAYROLL:JAN 27|622:A:100|627:OWN:100|", 3), "rr");
        world_free(b.w);
    }
}

static const char *reverse_by_id(struct bench *b, const char *id)
{
    const struct transfer t = {.id = span_str("back"),
                               .routing_number = b->w->settings->shard.routing_number,
                               .effective_date = DAY_NONE,
                               .reverses = span_str(id)};

    return submit_payments(b, &t, 1);
}

static void test_nothing_is_reversed_twice(void **state)
{
    static const char reversal[] = "5200PPD:REVERSAL|627:A:100|627:B:200|622:OWN:300|";
    struct bench b;
    (void)state;
    begin(&b, true, FILE_LINES_DEFAULT);
    assert_string_equal(submit(&b, PAYROLL), "aaa");
    assert_string_equal(submit(&b, reversal), "rrr"); /* The bank does not have the originals yet. */
    assert_string_equal(send(&b), PAYROLL);
    assert_string_equal(submit(&b, reversal), "aaa");
    assert_non_null(strstr(b.said, "matched to its original"));
    assert_string_equal(submit_at(&b, reversal, LEVEL_MAX), "fff");
    assert_string_equal(reverse_by_id(&b, "ach-122105278-2611200905B-1"), "r");
    assert_string_equal(send(&b), reversal);
    b.effective = "261125";
    assert_string_equal(submit(&b, reversal), "rrr");
    assert_non_null(strstr(b.said, "reversed"));
    world_free(b.w);
}

static void test_each_of_two_equal_payments_is_reversed_once(void **state)
{
    struct bench b;
    (void)state;
    begin(&b, false, FILE_LINES_DEFAULT);
    assert_string_equal(submit(&b, "5220PPD:PAYROLL|622:A:100|622:A:100|622:A:100|"), "aaa");
    (void)send(&b);
    assert_string_equal(reverse_by_id(&b, "ach-122105278-2611200905B-3"), "a");
    assert_string_equal(submit(&b, "5225PPD:REVERSAL|627:A:100|627:A:100|627:A:100|"), "aar");
    world_free(b.w);
}

static void test_an_earlier_run_is_not_reversed_instead(void **state)
{
    struct bench b;
    (void)state;
    begin(&b, false, FILE_LINES_DEFAULT);
    assert_string_equal(submit(&b, "5220PPD:PAYROLL|622:A:100|"), "a");
    b.effective = "261125";
    assert_string_equal(submit(&b, "5220PPD:PAYROLL|622:A:100|"), "a");
    (void)send(&b);
    assert_string_equal(reverse_by_id(&b, "ach-122105278-2611200905C-1"), "a");
    assert_string_equal(submit(&b, "5225PPD:REVERSAL|627:A:100|"), "r");
    world_free(b.w);
}

static void test_the_offset_of_reversed_checks_finds_its_original(void **state)
{
    struct bench b;
    (void)state;
    begin(&b, false, FILE_LINES_DEFAULT);
    assert_string_equal(submit(&b, "5200ARC:BILL|627:A:125|622:OWN:125|"), "aa");
    (void)send(&b);
    assert_string_equal(submit(&b, "5200ARC:Reversal|622:A:125|627:OWN:125|"), "aa");
    assert_null(strstr(b.said, "no original"));
    assert_string_equal(send(&b), "5220ARC:REVERSAL|622:A:125|5225CCD:REVERSAL|627:OWN:125|");
    world_free(b.w);
}

/* The search takes several turns, and goes on in the files when it comes to payments that were accepted long ago. */
static void test_an_original_that_was_accepted_long_ago_is_found(void **state)
{
    static struct transfer others[REVERSAL_SEARCH_VISITS + 1];
    struct arena a = ARENA_INIT;
    struct bench b;
    (void)state;
    begin(&b, false, FILE_LINES_DEFAULT);
    b.effective = "261229";
    assert_string_equal(submit(&b, "5220PPD:PAYROLL|622:A:100|622:B:100|622:C:100|"), "aaa");
    world_set_clock(b.w, 30 + 28, 9, 0, 0);
    assert_string_equal(send(&b), "5220PPD:PAYROLL|622:A:100|622:B:100|622:C:100|");
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        others[i] = ach_sample_transfer(0);
        others[i].id = span_str(arena_printf(&a, "other-%zu", i));
    }
    assert_int_equal(strspn(submit_payments(&b, others, sizeof others / sizeof *others), "a"),
                     sizeof others / sizeof *others);
    assert_string_equal(submit(&b, "5225PPD:REVERSAL|627:A:100|627:C:100|"), "aa");
    assert_null(strstr(b.said, "no original"));
    arena_release(&a);
    world_free(b.w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_was_submitted_reaches_the_bank),
        cmocka_unit_test(test_an_offset_leaves_on_the_day_of_its_entries),
        cmocka_unit_test(test_a_full_file_does_not_end_before_an_offset),
        cmocka_unit_test(test_a_rejected_batch_has_only_its_own_payments),
        cmocka_unit_test(test_a_canceled_entry_stops_its_offset),
        cmocka_unit_test(test_a_file_folds_whichever_release_reads_it),
        cmocka_unit_test(test_nothing_is_reversed_twice),
        cmocka_unit_test(test_each_of_two_equal_payments_is_reversed_once),
        cmocka_unit_test(test_an_earlier_run_is_not_reversed_instead),
        cmocka_unit_test(test_the_offset_of_reversed_checks_finds_its_original),
        cmocka_unit_test(test_an_original_that_was_accepted_long_ago_is_found),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
