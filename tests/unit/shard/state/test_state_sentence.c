/* What apply stores keeps its wording, and people read today's. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/ach/calendar/zone_rule.h"
#include "shard/state/rows/event.h"
#include "shard/state/rows/reason_show.h"

#define NOON_MS INT64_C(1795453200000) /* 2026-11-23 12:00 in New York. */

static void assert_shown(const struct event_row *e, const struct zone *zone, const char *expected)
{
    char text[EVENT_TEXT_SIZE_MAX];
    struct bytes out = BYTES_NONE;
    event_show(e, zone, &out);
    assert_string_equal(span_cstr(span_bytes(&out), text, sizeof text), expected);
    bytes_release(&out);
}

static void test_a_stored_sentence_is_reworded(void **state)
{
    (void)state;
    static const char *const rows[][3] = {
        {"transfer.accepted", "1 transfers accepted: debit 0.00, credit 2002510.28",
         "1 payment accepted: debits $0.00, credits $2,002,510.28"},
        {"window.closed", "closed by hand with 2 transfers pending: a: b, [c] {d}",
         "closed manually with 2 payments pending: a: b, [c] {d}"},
        {"file.hold", "an operator must decide: its window was missed and is on hold",
         "on hold until an operator decides: its window missed the cutoff and is on hold"},
        /* What does not match is shown as it is. */
        {"transfer.accepted", "1 transfers accepted: debit 0.0", "1 transfers accepted: debit 0.0"},
        {"settings.changed", "settings version 99999999999999999999",
         "settings version 99999999999999999999"},
        {"file.newer", "anything", "anything"},
        {"alert", "", ""},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct event_row e = {.kind = span_str(rows[i][0]), .text = span_str(rows[i][1])};
        assert_shown(&e, NULL, rows[i][2]);
    }
}

static void test_times_are_in_the_zone(void **state)
{
    (void)state;
    struct zone eastern = {.count = 0};
    struct event_field fields[] = {event_text("until", "2026-11-23T21:15:00.000Z"),
                                   event_text("by", "user/ann"), event_text("reason", "audit")};
    const struct event_row e = {
        .time_ms = NOON_MS, .kind = span_str("shard.held"), .fields = fields, .fields_count = 3};
    assert_true(zone_rule_parse(span_str("EST5EDT,M3.2.0,M11.1.0"), &eastern.rule));
    assert_shown(&e, &eastern, "uploads are paused by user/ann until 4:15 PM ET: audit");
    fields[0] = event_text("until", "2026-11-24T21:15:00.000Z");
    assert_shown(&e, NULL, "uploads are paused by user/ann until Nov 24 9:15 PM UTC: audit");
    fields[0] = event_text("until", "soon");
    assert_shown(&e, &eastern, "uploads are paused by user/ann until soon: audit");
}

static void test_reasons(void **state)
{
    (void)state;
    static const char *const rows[][2] = {
        {"rule big, more than 25000.00, more than 1 payments to this account in a day",
         "rule big, more than $25,000.00, more than 1 payment to this account in a day"},
        {"exposure daily: acme would have 1000.01 accepted (credit) within 1 day, and the limit is 1000.00",
         "exposure daily: acme would reach $1,000.01 (credit) within 1 day, which is over the limit of "
         "$1,000.00"},
        {"recovered by plan 7: it may have been sent, ask the bank; before: its sender has asked for it",
         "recovered by plan 7: the payment may already have been sent, so ask the bank. It was already held: "
         "the submitter asked for a review"},
        {"the payment came back before", "the payment was already returned"},
        {"rule 7 of our policy, says Ann", "rule 7 of our policy, says Ann"},
        {"it is being screened by Ann", "it is being screened by Ann"},
        {"", ""},
    };
    struct arena a = ARENA_INIT;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        assert_string_equal(reason_shown(span_str(rows[i][0]), &a), rows[i][1]);
    }
    arena_release(&a);
}

/* Every field of a stored wording gets a value, so each template is walked to its end. */
static void test_every_stored_wording_matches_itself(void **state)
{
    (void)state;
#define STORED_EVENT(id, sentence) sentence,
#define STORED_REASON(stored, shown) stored,
    static const char *const templates[] = {
#include "shard/state/rows/stored_events.def"
#include "shard/state/rows/stored_reasons.def"
    };
    for (size_t i = 0; i < sizeof templates / sizeof templates[0]; i++) {
        struct sentence_values given = {.count = 0}, found = {.count = 0};
        struct bytes text = BYTES_NONE, again = BYTES_NONE;
        for (const char *s = strpbrk(templates[i], "{["); s != NULL; s = strpbrk(s + 1, "{[")) {
            assert_true(given.count < EVENT_FIELDS_MAX);
            given.fields[given.count++] =
                (struct event_field){span_of(s + 1, strcspn(s + 1, "#.?}")), span_str("x"), 1234};
        }
        sentence_fill(templates[i], &given, &text);
        assert_true(sentence_match(templates[i], span_bytes(&text), &found));
        sentence_fill(templates[i], &found, &again);
        assert_true(span_eq(span_bytes(&text), span_bytes(&again)));
        bytes_release(&text);
        bytes_release(&again);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_stored_sentence_is_reworded),
        cmocka_unit_test(test_times_are_in_the_zone),
        cmocka_unit_test(test_reasons),
        cmocka_unit_test(test_every_stored_wording_matches_itself),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
