/* The status function and the table of actions, without rows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/state/transfers/actions.h"

#define DATED 20780
#define UPLOADED \
    .state = TRANSFER_SEALED, .file.state = FILE_UPLOADED, .file.was_attempted = true, .effective = {DATED}
#define EXPECT(status, ...) \
    assert_string_equal(payment_status_name(payment_status(&(struct payment_facts){__VA_ARGS__})), status)
#define ALLOWS(action, ...) assert_true(allows(action, (struct payment_facts){__VA_ARGS__}))
#define REFUSES(action, ...) assert_false(allows(action, (struct payment_facts){__VA_ARGS__}))
#define RETURNED(code) UPLOADED, .is_returned = true, .return_reason = ach_reason_of(span_str(code))

static bool allows(enum payment_action action, struct payment_facts f)
{
    struct arena a = ARENA_INIT;
    bool is_allowed = action_refusal(action, &f, &a) == NULL;
    arena_release(&a);
    return is_allowed;
}

static void before_the_bank_has_it(void **state)
{
    (void)state;
    EXPECT("scheduled", .state = TRANSFER_PENDING);
    EXPECT("held", .state = TRANSFER_PENDING, .is_stopped = true);
    EXPECT("held", .state = TRANSFER_QUARANTINED);
    EXPECT("cancelled", .state = TRANSFER_CANCELLED, .file.state = FILE_ABANDONED);
    EXPECT("cancelled", .state = TRANSFER_CANCELLED, .file.state = FILE_ABANDONED,
           .file.answer = FILE_ANSWER_REJECTED);
    EXPECT("unknown", .state = TRANSFER_CANCELLED, .file.state = FILE_ABANDONED,
           .file.answer = FILE_ANSWER_ACKNOWLEDGED);
    EXPECT("unknown", .state = TRANSFER_CANCELLED, .file.state = FILE_ABANDONED, .file.is_forwarded = true);
    EXPECT("unknown", .state = TRANSFER_PENDING, .is_former_file_accepted = true);
    EXPECT("sending", .state = TRANSFER_SEALED);
    EXPECT("sending", .state = TRANSFER_SEALED, .file.state = FILE_STAGED, .file.was_attempted = true);
    EXPECT("held", .state = TRANSFER_SEALED, .file.state = FILE_HOLD);
    EXPECT("unknown", .state = TRANSFER_SEALED, .file.state = FILE_HOLD, .file.was_attempted = true);
    EXPECT("sending", .state = TRANSFER_SEALED, .file.state = FILE_SEALED, .file.is_never_uploaded = true);
    EXPECT("sending", .state = TRANSFER_SEALED, .file.state = FILE_SEALED, .file.is_taken = true);
    EXPECT("unknown", .state = TRANSFER_HELD, .is_restored = true);
    EXPECT("paid_elsewhere", .state = TRANSFER_CANCELLED, .is_paid_elsewhere = true, .is_restored = true);
}

static void by_the_answers_of_the_bank(void **state)
{
    (void)state;
    EXPECT("sent", UPLOADED, .today = DAY_NONE);
    EXPECT("sent", UPLOADED, .today = {DATED - 1});
    EXPECT("settled", UPLOADED, .today = {DATED});
    EXPECT("pended", UPLOADED, .file.answer = FILE_ANSWER_PENDED);
    EXPECT("sent", UPLOADED, .file.answer = FILE_ANSWER_PENDED, .has_noc = true);
    EXPECT("rejected", UPLOADED, .file.answer = FILE_ANSWER_REJECTED, .today = {DATED});
    EXPECT("rejected", UPLOADED, .file.answer = FILE_ANSWER_REJECTED, .file.is_echoed = true);
    EXPECT("unknown", UPLOADED, .file.answer = FILE_ANSWER_REJECTED, .file.is_forwarded = true);
    EXPECT("unknown", UPLOADED, .file.answer = FILE_ANSWER_REJECTED, .file.is_answer_ambiguous = true);
    EXPECT("unknown", UPLOADED, .file.answer = FILE_ANSWER_PARTLY);
    EXPECT("sent", UPLOADED, .file.answer = FILE_ANSWER_PARTLY, .has_noc = true);
    EXPECT("sent", UPLOADED, .file.answer = FILE_ANSWER_PARTLY, .answer = FILE_ANSWER_ACKNOWLEDGED);
    EXPECT("rejected", UPLOADED, .file.answer = FILE_ANSWER_ACKNOWLEDGED, .answer = FILE_ANSWER_REJECTED);
    EXPECT("unknown", UPLOADED, .answer = FILE_ANSWER_REJECTED, .has_noc = true);
    EXPECT("unknown", UPLOADED, .has_return_exception = true);
    EXPECT("unknown", UPLOADED, .is_former_file_accepted = true);
    EXPECT("unknown", UPLOADED, .is_former_file_accepted = true, .answer = FILE_ANSWER_ACKNOWLEDGED);
}

static void by_the_payments_made_from_it(void **state)
{
    (void)state;
    for (enum payment_status s = PAYMENT_NONE; s < PAYMENT_STATUSES; s++) {
        bool has_moved =
            s == PAYMENT_SENT || s == PAYMENT_SETTLED || s == PAYMENT_DISPUTED || s == PAYMENT_PAID_ELSEWHERE;
        bool may_have = s == PAYMENT_UNKNOWN || s == PAYMENT_PENDED;
        EXPECT(has_moved ? "reversed" : may_have ? "unknown" : "sent", UPLOADED, .reversal = s);
        EXPECT(has_moved ? "disputed" : may_have ? "unknown" : "returned", RETURNED("R01"), .dishonor = s);
        EXPECT("returned", RETURNED("R01"), .dishonor = s, .is_contested = true);
    }
    EXPECT("unknown", RETURNED("R01"), .dishonor = PAYMENT_SENT, .reversal = PAYMENT_PENDED);
    EXPECT("reversed", RETURNED("R01"), .dishonor = PAYMENT_SENT, .reversal = PAYMENT_SENT);
}

/* The columns are the actions, in the order of their enum. */
static void every_status_against_every_action(void **state)
{
    (void)state;
    static const struct {
        enum payment_status status;
        const char *allowed;
        struct payment_facts facts;
    } rows[] = {
        {PAYMENT_SCHEDULED, "y-y----y---------", {.state = TRANSFER_PENDING}},
        {PAYMENT_HELD, "yyy----y-------yy", {.state = TRANSFER_HELD}},
        {PAYMENT_SENDING, "-------y------y--", {.state = TRANSFER_SEALED, .file.state = FILE_STAGED}},
        {PAYMENT_CANCELLED, "-------y-------yy", {.state = TRANSFER_CANCELLED}},
        {PAYMENT_SENDING,
         "-------y------yy-",
         {.state = TRANSFER_SEALED, .file.state = FILE_SEALED, .file.is_taken = true}},
        {PAYMENT_UNKNOWN, "yyy----y--y----yy", {.state = TRANSFER_HELD, .is_restored = true}},
        {PAYMENT_PAID_ELSEWHERE,
         "-------y---------",
         {.state = TRANSFER_CANCELLED, .is_paid_elsewhere = true}},
        {PAYMENT_REJECTED, "--y----yy-yyy----", {UPLOADED, .file.answer = FILE_ANSWER_REJECTED}},
        {PAYMENT_UNKNOWN, "-------y-y-yy--y-", {UPLOADED, .file.answer = FILE_ANSWER_PARTLY}},
        {PAYMENT_UNKNOWN,
         "-------y--y----y-",
         {.state = TRANSFER_SEALED, .file.state = FILE_HOLD, .file.was_attempted = true}},
        {PAYMENT_PENDED, "-------y---yy----", {UPLOADED, .file.answer = FILE_ANSWER_PENDED}},
        {PAYMENT_SENT, "---yy--y-yyyyy---", {UPLOADED}},
        {PAYMENT_SENT,
         "---y-y-y---y-y---",
         {UPLOADED, .has_noc = true, .file.is_forwarded = true, .fetches_returns = true}},
        {PAYMENT_SETTLED, "---yy--y-yyyyy---", {UPLOADED, .today = {DATED}}},
        {PAYMENT_RETURNED, "----yyyy---y-----", {UPLOADED, .is_returned = true, .has_noc = true}},
        {PAYMENT_DISPUTED,
         "-------y---------",
         {UPLOADED, .is_returned = true, .has_noc = true, .dishonor = PAYMENT_SENT}},
        {PAYMENT_REVERSED, "-----y-y---------", {UPLOADED, .has_noc = true, .reversal = PAYMENT_SENT}},
    };
    unsigned walked = 1u << PAYMENT_NONE;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        char found[ACTIONS + 1] = "";
        for (enum payment_action action = ACTION_HOLD; action < ACTIONS; action++) {
            found[action] = allows(action, rows[i].facts) ? 'y' : '-';
        }
        assert_int_equal(payment_status(&rows[i].facts), rows[i].status);
        assert_string_equal(found, rows[i].allowed);
        assert_int_equal(payment_status_parse(span_str(payment_status_name(rows[i].status))), rows[i].status);
        walked |= 1u << rows[i].status;
    }
    assert_int_equal(walked, (1u << PAYMENT_STATUSES) - 1);
}

/* A rejected follow-up counts too, because it can be requeued. */
static void repairs_exclude_each_other(void **state)
{
    (void)state;
    for (enum payment_status s = PAYMENT_NONE; s < PAYMENT_STATUSES; s++) {
        const struct {
            enum payment_action action;
            struct payment_facts facts;
        } cases[] = {
            {ACTION_REVERSE, {UPLOADED, .reversal = s}},
            {ACTION_REVERSE, {UPLOADED, .dishonor = s}},
            {ACTION_REVERSE, {UPLOADED, .retries = {{s, NULL, false}}}},
            {ACTION_RETRY, {RETURNED("R01"), .dishonor = s}},
            {ACTION_RETRY, {RETURNED("R01"), .reversal = s}},
            {ACTION_RETRY, {RETURNED("R01"), .replacement = s}},
            {ACTION_CORRECT, {RETURNED("R03"), .has_noc = true, .dishonor = s}},
            {ACTION_CORRECT, {RETURNED("R03"), .has_noc = true, .replacement = s}},
            {ACTION_DISHONOR, {RETURNED("R03"), .replacement = s}},
            {ACTION_DISHONOR, {RETURNED("R01"), .retries = {{PAYMENT_NONE, NULL, false}, {s, NULL, false}}}},
            {ACTION_DISHONOR_EXCEPTION, {UPLOADED, .retries = {{s, NULL, false}}}},
        };
        for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
            assert_int_equal(allows(cases[i].action, cases[i].facts),
                             s == PAYMENT_NONE || s == PAYMENT_CANCELLED);
        }
    }
    ALLOWS(ACTION_RETRY, RETURNED("R01"), .dishonor = PAYMENT_SENT, .is_contested = true);
}

static void return_codes_decide(void **state)
{
    (void)state;
    const struct retry_facts unpaid = {PAYMENT_RETURNED, ach_reason_of(span_str("R09")), false};
    const struct retry_facts closed = {PAYMENT_RETURNED, ach_reason_of(span_str("R02")), false};
    REFUSES(ACTION_RETRY, RETURNED("R02"));
    ALLOWS(ACTION_RETRY, RETURNED("R01"), .fetches_returns = true, .retries = {unpaid});
    REFUSES(ACTION_RETRY, RETURNED("R01"), .retries = {closed});
    REFUSES(ACTION_RETRY, RETURNED("R01"), .retries = {{PAYMENT_RETURNED, unpaid.return_reason, true}});
    REFUSES(ACTION_RETRY, RETURNED("R01"), .retries = {unpaid, unpaid});
    REFUSES(ACTION_RETRY, RETURNED("R01"), .fetches_returns = true, .retries = {{PAYMENT_SENT, NULL, false}});
    REFUSES(ACTION_RETRY, RETURNED("R01"), .retries = {{PAYMENT_REJECTED, NULL, false}});
    REFUSES(ACTION_CORRECT, RETURNED("R01"), .has_noc = true);
    REFUSES(ACTION_CORRECT, RETURNED("R10"), .has_noc = true);
}

static void consent_and_corrections(void **state)
{
    (void)state;
    const struct retry_facts waiting[] = {
        {PAYMENT_SCHEDULED, NULL, false}, {PAYMENT_HELD, NULL, false}, {PAYMENT_SENDING, NULL, false}};
    REFUSES(ACTION_RETRY, RETURNED("R08"));
    ALLOWS(ACTION_RETRY, RETURNED("R08"), .has_consent = true);
    REFUSES(ACTION_RETRY, RETURNED("R07"), .has_consent = true);
    ALLOWS(ACTION_CORRECT, RETURNED("R11"));
    REFUSES(ACTION_CORRECT, RETURNED("R03"));
    REFUSES(ACTION_CORRECT, RETURNED("R03"), .has_noc = true, .retries = {{PAYMENT_SENT, NULL, false}});
    for (size_t i = 0; i < sizeof waiting / sizeof waiting[0]; i++) {
        ALLOWS(ACTION_RETRY, RETURNED("R01"), .retries = {waiting[i]});
        REFUSES(ACTION_RETRY, RETURNED("R01"), .fetches_returns = true, .retries = {waiting[i]});
    }
}

/* Wrong advice pays twice too. NULL: the refusal gives the status and no next step. */
static void advice_follows_the_status(void **state)
{
    (void)state;
    static const struct {
        enum payment_action action;
        const char *advice;
        struct payment_facts facts;
    } rows[] = {
        {ACTION_REVERSE, "transfers cancel", {.state = TRANSFER_PENDING}},
        {ACTION_REVERSE, "files cancel", {.state = TRANSFER_SEALED, .file.state = FILE_SEALED}},
        {ACTION_REVERSE, "files cancel", {.state = TRANSFER_SEALED, .file.state = FILE_HOLD}},
        {ACTION_REVERSE, NULL, {.state = TRANSFER_CANCELLED}},
        {ACTION_REVERSE, "files requeue", {UPLOADED, .file.answer = FILE_ANSWER_REJECTED}},
        {ACTION_REVERSE, "When the bank decides", {UPLOADED, .file.answer = FILE_ANSWER_PENDED}},
        {ACTION_REVERSE, "Ask the bank, and record", {UPLOADED, .file.answer = FILE_ANSWER_PARTLY}},
        {ACTION_REVERSE, "exceptions list", {UPLOADED, .has_return_exception = true}},
        {ACTION_REVERSE, "A restore", {.state = TRANSFER_HELD, .is_restored = true}},
        {ACTION_REVERSE,
         "Record what the bank has",
         {.state = TRANSFER_SEALED, .file.state = FILE_HOLD, .file.was_attempted = true}},
        {ACTION_REVERSE,
         "Its file was canceled",
         {.state = TRANSFER_CANCELLED, .file.state = FILE_ABANDONED, .file.is_forwarded = true}},
        {ACTION_RETRY, "mark-paid", {.state = TRANSFER_PENDING, .is_former_file_accepted = true}},
        {ACTION_RETRY, "paid twice", {UPLOADED, .is_former_file_accepted = true}},
        {ACTION_RETRY, NULL, {.state = TRANSFER_PENDING}},
        {ACTION_RETRY, NULL, {.state = TRANSFER_SEALED, .file.state = FILE_HOLD}},
        {ACTION_PAID_ELSEWHERE, "transfers hold", {.state = TRANSFER_PENDING}},
        {ACTION_PAID_ELSEWHERE, NULL, {UPLOADED}},
        {ACTION_RESEND, "windows release", {.state = TRANSFER_SEALED, .file.state = FILE_HOLD}},
        {ACTION_TAKE, "windows release", {.state = TRANSFER_SEALED, .file.state = FILE_HOLD}},
        {ACTION_TAKE, NULL, {UPLOADED}},
        {ACTION_REQUEUE, "--reason", {UPLOADED}},
        {ACTION_REQUEUE, "--reason", {UPLOADED, .today = {DATED}}},
        {ACTION_REQUEUE, NULL, {UPLOADED, .file.answer = FILE_ANSWER_ACKNOWLEDGED}},
        {ACTION_REQUEUE, NULL, {UPLOADED, .is_returned = true}},
    };
    struct arena a = ARENA_INIT;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const char *meaning = payment_status_meaning(payment_status(&rows[i].facts));
        const char *refusal = action_refusal(rows[i].action, &rows[i].facts, &a);
        assert_non_null(refusal);
        const char *at = strstr(refusal, meaning);
        assert_non_null(at);
        const char *advice = at + strlen(meaning);
        if (rows[i].advice == NULL ? advice[0] != '\0'
                                   : advice[0] != '.' || strstr(advice, rows[i].advice) == NULL) {
            fail_msg("row %zu: %s", i, refusal);
        }
    }
    arena_release(&a);
}

static void recorded_facts_outrank_an_operator(void **state)
{
    (void)state;
    REFUSES(ACTION_REQUEUE_REPORTED, UPLOADED, .file.answer = FILE_ANSWER_ACKNOWLEDGED);
    REFUSES(ACTION_REQUEUE_REPORTED, UPLOADED, .file.answer = FILE_ANSWER_PARTLY,
            .answer = FILE_ANSWER_ACKNOWLEDGED);
    REFUSES(ACTION_REQUEUE_REPORTED, UPLOADED, .has_return_exception = true);
    REFUSES(ACTION_REQUEUE_REPORTED, UPLOADED, .is_past_rejection = true);
    ALLOWS(ACTION_REQUEUE_REPORTED, UPLOADED, .is_past_rejection = true, .file.answer = FILE_ANSWER_PARTLY);
    ALLOWS(ACTION_REVERSE, UPLOADED, .is_former_file_accepted = true);
    REFUSES(ACTION_REVERSE, UPLOADED, .is_former_file_accepted = true, .file.answer = FILE_ANSWER_REJECTED);
    REFUSES(ACTION_RETRY, RETURNED("R01"), .is_former_file_accepted = true);
    REFUSES(ACTION_RESEND, UPLOADED, .file.is_confirmed = true);
    REFUSES(ACTION_RESEND, UPLOADED, .file.is_echoed = true);
    REFUSES(ACTION_RESEND, UPLOADED, .file.has_rejected_entries = true);
    ALLOWS(ACTION_RESEND, UPLOADED, .file.has_rejected_entries = true, .file.answer = FILE_ANSWER_REJECTED);
    ALLOWS(ACTION_RESEND, UPLOADED, .file.is_echoed = true, .file.answer = FILE_ANSWER_REJECTED);
    REFUSES(ACTION_RESEND, UPLOADED, .file.has_requeued = true, .file.answer = FILE_ANSWER_REJECTED);
}

static bool code_fits(const char *code, enum item_fault fault, enum payment_status reversal)
{
    const struct item_row item = {.fault = fault, .item = {.day = {DATED}}};
    return action_dishonor_code_refusal(span_str(code), &item, &(struct payment_facts){.reversal = reversal},
                                        false) == NULL;
}

static void dishonor_codes_agree_with_the_facts(void **state)
{
    (void)state;
    assert_false(code_fits("R68", ITEM_FAULT_NONE, PAYMENT_NONE));
    assert_true(code_fits("R68", ITEM_FAULT_LATE, PAYMENT_NONE));
    assert_false(code_fits("R67", ITEM_FAULT_NONE, PAYMENT_NONE));
    assert_true(code_fits("R67", ITEM_FAULT_AGAIN, PAYMENT_NONE));
    assert_false(code_fits("R62", ITEM_FAULT_NONE, PAYMENT_CANCELLED));
    assert_true(code_fits("R62", ITEM_FAULT_REVERSED, PAYMENT_SENT));
    assert_true(code_fits("R61", ITEM_FAULT_NONE, PAYMENT_NONE));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(before_the_bank_has_it),
        cmocka_unit_test(by_the_answers_of_the_bank),
        cmocka_unit_test(by_the_payments_made_from_it),
        cmocka_unit_test(every_status_against_every_action),
        cmocka_unit_test(repairs_exclude_each_other),
        cmocka_unit_test(return_codes_decide),
        cmocka_unit_test(consent_and_corrections),
        cmocka_unit_test(advice_follows_the_status),
        cmocka_unit_test(recorded_facts_outrank_an_operator),
        cmocka_unit_test(dishonor_codes_agree_with_the_facts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
