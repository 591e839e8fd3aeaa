/* The bank's own files about ours: what is plain is believed, and nothing else. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)

/* One file, uploaded or on its way; its leader waits for "<name>.*.ack". */
static struct world *world_with_acks(void)
{
    struct world *w = world_new(1);
    struct endpoint_settings *e = &w->settings->endpoint;
    e->confirm_with = CONFIRM_WITH_ACK;
    e->confirm_within_ms = (int64_t)(3600 * SECOND_MS);
    e->receipt_dir = span_str("out");
    e->ack_name = span_str("{file_name}.*.ack");
    e->ack_text = span_str("ACCEPTED");
    world_apply_settings(w, 2);
    world_submit_samples(w, "t");
    world_close(w, "M1");
    return w;
}

static void lay_down(struct world *w, const char *suffix, const char *text)
{
    struct arena a = ARENA_INIT;
    struct file_row f = world_file_row(w, 1, &a);
    char file[FILE_NAME_SIZE_MAX + 1];
    char name[BANK_NAME_SIZE];
    (void)snprintf(name, sizeof name, "%s%s", span_cstr(f.seal.name, file, sizeof file), suffix);
    world_put(w, BANK_RECEIPTS, name, text);
    arena_release(&a);
}

static bool is_confirmed(struct world *w)
{
    struct arena a = ARENA_INIT;
    bool confirmed = world_file_row(w, 1, &a).confirmed_ms != 0;
    arena_release(&a);
    return confirmed;
}

#define OTHER_SHA "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static char long_text[BANK_READ_MAX_BYTES + 16];

static void test_what_is_believed(void **state)
{
    (void)snprintf(long_text, sizeof long_text, "%-*s", (int)sizeof long_text - 1, "ACCEPTED");
    static const struct {
        const char *reason;
        const char *suffix[2];
        const char *text;
        bool confirms;
        size_t alerts;
    } rows[] = {
        {"one that says yes", {".1.ack", NULL}, "STATUS ACCEPTED\n", true, 0},
        {"none", {NULL, NULL}, "", false, 0},
        {"one about another file", {"x.1.ack", NULL}, "ACCEPTED\n", false, 0},
        {"one that does not say yes", {".1.ack", NULL}, "REJECTED\n", false, 1},
        {"two", {".1.ack", ".2.ack"}, "ACCEPTED\n", false, 1},
        {"one so long that its end is not read", {".1.ack", NULL}, long_text, false, 1},
        {"one about other bytes", {".1.ack", NULL}, "ACCEPTED " OTHER_SHA "\n", false, 1},
        {"digits that are no SHA-256", {".1.ack", NULL}, "ACCEPTED 0" OTHER_SHA "\n", true, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        print_message("%s\n", rows[i].reason);
        struct world *w = world_with_acks();
        (void)world_elect(w);
        world_run(w, 10 * SECOND_MS);
        assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
        assert_false(is_confirmed(w));
        for (size_t k = 0; k < 2 && rows[i].suffix[k] != NULL; k++) {
            lay_down(w, rows[i].suffix[k], rows[i].text);
        }
        world_run(w, 5ull * ACK_LOOK_MS);
        assert_int_equal(is_confirmed(w), rows[i].confirms);
        assert_int_equal(world_events(w, "alert"), rows[i].alerts); /* Once. */
        world_free(w);
    }
}

static void test_ours_is_named(void **state)
{
    struct world *w = world_with_acks();
    struct arena a = ARENA_INIT;
    char hex[2 * SHA256_SIZE + 1];
    char text[128];
    (void)state;
    (void)world_elect(w);
    world_run(w, 10 * SECOND_MS);
    struct file_row f = world_file_row(w, 1, &a);
    (void)snprintf(text, sizeof text, "%s ACCEPTED", hex_text(span_of(&f.seal.sha256, SHA256_SIZE), hex));
    for (char *p = text; *p != ' '; p++) {
        *p = (char)(*p >= 'a' && *p <= 'f' ? *p - 'a' + 'A' : *p);
    }
    lay_down(w, ".1.ack", text);
    size_t asked = w->trace.n;
    world_run(w, 2ull * ACK_LOOK_MS);
    assert_true(is_confirmed(w));
    /* It is no reason to try the endpoint anew, nor to begin anew what waits. */
    bytes_append(&w->trace, "", 1);
    assert_null(strstr((char *)w->trace.p + asked, "probe"));
    w->trace.n--;
    arena_release(&a);
    world_free(w);
}

/* Nobody has seen the others: one may say REJECTED, and ours may be among them. */
static void test_a_full_directory(void **state)
{
    (void)state;
    for (int is_there = 0; is_there < 2; is_there++) {
        struct world *w = world_with_acks();
        w->is_list_cut = true;
        (void)world_elect(w);
        world_run(w, 10 * SECOND_MS);
        if (is_there) {
            lay_down(w, ".1.ack", "ACCEPTED\n");
        }
        world_run(w, 5ull * ACK_LOOK_MS);
        assert_false(is_confirmed(w));
        assert_int_equal(world_events(w, "alert"), 1);
        world_free(w);
    }
}

/* The bank's name for it was mistyped, or its server has another key by now. */
static void test_todays_settings_count(void **state)
{
    struct world *w = world_with_acks();
    (void)state;
    (void)world_elect(w);
    world_run(w, 10 * SECOND_MS);
    w->settings->endpoint.ack_name = span_str("{file_name}.ok");
    world_change_settings(w, 3);
    lay_down(w, ".ok", "ACCEPTED\n");
    world_run(w, 3ull * ACK_LOOK_MS);
    assert_true(is_confirmed(w));
    world_free(w);
}

static enum world_verdict refuse_receipts(struct world *w, const struct world_leader *l,
                                          const struct bank_request *r)
{
    (void)l;
    return w->impl == NULL && r->place == BANK_RECEIPTS ? WORLD_FAIL : WORLD_RUN;
}

/* A bank that can't be heard is not one that says nothing. */
static void test_receipts_that_cannot_be_read(void **state)
{
    struct world *w = world_with_acks();
    (void)state;
    w->on_request = refuse_receipts;
    (void)world_elect(w);
    world_run(w, 2ull * ACK_LOOK_MS);
    assert_int_equal(world_events(w, "alert"), 0);
    world_run(w, 20ull * ACK_LOOK_MS);
    assert_int_equal(world_events(w, "alert"), 1);
    w->impl = w;
    lay_down(w, ".1.ack", "ACCEPTED\n");
    world_run(w, 2ull * ACK_LOOK_MS);
    assert_true(is_confirmed(w));
    world_free(w);
}

static enum world_verdict keep_rename(struct world *w, const struct world_leader *l,
                                      const struct bank_request *r)
{
    (void)w;
    return r->op == BANK_RENAME && l->number == 0 ? WORLD_HOLD : WORLD_RUN;
}

/* Staging was purged: nobody can know, and the bank says it. */
static void test_ends_a_hold(void **state)
{
    struct world *w = world_with_acks();
    (void)state;
    w->on_request = keep_rename;
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_STAGED);
    world_purge(w, BANK_STAGING);
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_HOLD);
    lay_down(w, ".1.ack", "ACCEPTED\n");
    world_run(w, 3ull * ACK_LOOK_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_true(is_confirmed(w));
    world_free(w);
}

static enum world_verdict keep_write(struct world *w, const struct world_leader *l,
                                     const struct bank_request *r)
{
    (void)w;
    return r->op == BANK_WRITE && l->number == 0 ? WORLD_HOLD : WORLD_RUN;
}

/* It was sent once, to an endpoint that can't tell what came of it. */
static void test_ends_the_doubt_of_a_push(void **state)
{
    struct world *w = world_with_acks();
    (void)state;
    w->promise = BANK_CLASS_DIRECT;
    w->on_request = keep_write;
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    (void)world_elect(w);
    world_run(w, 200 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_HOLD);
    lay_down(w, ".1.ack", "ACCEPTED\n");
    world_run(w, 3ull * ACK_LOOK_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_true(is_confirmed(w));
    world_free(w);
}

/* The bank has what a person has given up: its payments are cancelled here, and may be sent anew. */
static void test_a_word_about_an_abandoned_file(void **state)
{
    struct world *w = world_with_acks();
    struct command c = {.kind = COMMAND_RESOLVE};
    (void)state;
    w->on_request = keep_rename;
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    world_purge(w, BANK_STAGING);
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_HOLD);
    c.file.file = 1;
    c.file.reason = span_str("the bank has nothing");
    assert_int_equal(world_apply(w, &c), SG_OK);
    duties_told(&w->current->duties, COMMAND_RESOLVE);
    world_run(w, 3ull * ACK_LOOK_MS);
    assert_int_equal(world_file_state(w, 1), FILE_ABANDONED);
    assert_int_equal(world_events(w, "alert"), 0);
    lay_down(w, ".1.ack", "ACCEPTED\n");
    world_run(w, 5ull * ACK_LOOK_MS);
    assert_int_equal(world_file_state(w, 1), FILE_ABANDONED);
    assert_int_equal(world_events(w, "alert"), 1);
    world_free(w);
}

/* Another file stands under its name, and ours was not moved: the word may be about that one. */
static void test_a_stranger_is_no_word(void **state)
{
    struct world *w = world_with_acks();
    struct arena a = ARENA_INIT;
    char name[FILE_NAME_SIZE_MAX + 1];
    (void)state;
    w->on_request = keep_rename;
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    struct file_row f = world_file_row(w, 1, &a);
    world_put(w, BANK_DROP, span_cstr(f.seal.name, name, sizeof name), "not ours\n");
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_HOLD);
    lay_down(w, ".1.ack", "ACCEPTED\n");
    world_run(w, 3ull * ACK_LOOK_MS);
    assert_int_equal(world_file_state(w, 1), FILE_HOLD);
    arena_release(&a);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_is_believed),
        cmocka_unit_test(test_ours_is_named),
        cmocka_unit_test(test_a_full_directory),
        cmocka_unit_test(test_todays_settings_count),
        cmocka_unit_test(test_receipts_that_cannot_be_read),
        cmocka_unit_test(test_ends_a_hold),
        cmocka_unit_test(test_ends_the_doubt_of_a_push),
        cmocka_unit_test(test_a_word_about_an_abandoned_file),
        cmocka_unit_test(test_a_stranger_is_no_word),
    };
    hash_init();
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
