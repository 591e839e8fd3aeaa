/* Upload markers: a shard that is older than its last upload holds its files, and no other shard does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "shard/state/holds/rollback.h"
#include "shard/state/open/items.h"
#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)

static const enum bank_class classes[] = {BANK_CLASS_FULL, BANK_CLASS_HOLD, BANK_CLASS_DIRECT};

static void send_file(struct world *w, const char *name)
{
    world_submit_samples(w, name);
    world_close(w, name);
    duty_wake(&w->current->duties.env, DUTY_SEALING);
    world_run(w, 5 * SECOND_MS);
}

static void elect_and_run(struct world *w)
{
    if (w->current != NULL) {
        world_kill(w->current);
    }
    (void)world_elect(w);
    world_run(w, 5 * SECOND_MS);
}

/* Replace the staging directory of `to` with that of `from`. */
static void copy_staging(struct world *from, struct world *to)
{
    world_purge(to, BANK_STAGING);
    for (size_t i = 0; i < WORLD_FILES_MAX; i++) {
        if (from->files[i].place == BANK_STAGING) {
            world_put(to, BANK_STAGING, from->files[i].name, "x");
        }
    }
}

/* A shard with four waiting payments, which another history of it has uploaded. */
static struct world *reverted(enum bank_class promise)
{
    struct world *lost = world_promising(promise);
    elect_and_run(lost);
    assert_int_equal(world_file_state(lost, 1), FILE_UPLOADED);
    struct world *w = world_promising(promise);
    copy_staging(lost, w);
    world_free(lost);
    return w;
}

/* Return the number of payments in the open item; 0: there is none. */
static uint64_t item_count(struct world *w, enum open_kind kind)
{
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct open_item item;
    assert_int_equal(duty_read_begin(&r, &w->kv, w->leaders[0].duties.env.routing_number.n), SG_OK);
    enum sg_err err = open_item_get(&r.rows, kind, 0, &a, &item);
    duty_read_end(&r);
    arena_release(&a);
    assert_true(err == SG_OK || err == SG_NOTFOUND);
    return err == SG_OK ? item.money.count : 0;
}

static size_t at_the_bank(struct world *w)
{
    size_t count = w->taken_count;
    for (size_t i = 0; i < WORLD_FILES_MAX; i++) {
        count += w->files[i].place == BANK_DROP;
    }
    return count;
}

static enum sg_err release_shard(struct world *w)
{
    struct command c = {.kind = COMMAND_RELEASE, .release = {.shard = true, .reason = span_str("asked")}};
    return world_apply(w, &c);
}

static enum sg_err release_payments(struct world *w)
{
    struct command c = {
        .kind = COMMAND_BULK,
        .bulk = {.verdict = SCREEN_RELEASE, .reason = span_str("asked"), .is_restored = true}};
    return world_apply(w, &c);
}

static void test_names(void **state)
{
    (void)state;
    static const char *const others[] = {"",
                                         "7.mark",
                                         "7-2.mark",
                                         "7-2-0.wit",
                                         "7-2-0.mark.2",
                                         "07-2-0.mark",
                                         "7-2--1.mark",
                                         "7-2-0-1.mark",
                                         " 7-2-0.mark",
                                         "7-2-18446744073709551615.mark"};
    struct upload_marker m;
    assert_true(marker_parse("7-2-1500.mark", &m));
    assert_true(m.attempt == 7 && m.file == 2 && m.generation == 1500);
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_false(marker_parse(others[i], &m));
    }
}

static void test_a_reverted_shard_holds_its_files(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof classes / sizeof classes[0]; i++) {
        struct world *w = reverted(classes[i]);
        struct command acknowledge = {
            .kind = COMMAND_REVIEW,
            .review = {.step = REVIEW_ACKNOWLEDGE, .kind = OPEN_ROLLED_BACK, .reason = span_str("seen")}};
        elect_and_run(w);
        assert_int_equal(item_count(w, OPEN_ROLLED_BACK), 4);
        send_file(w, "W2");
        elect_and_run(w);
        assert_int_equal(item_count(w, OPEN_ROLLED_BACK), 8);
        assert_int_equal(world_events(w, "file.sealed"), 1);
        assert_int_equal(world_apply(w, &acknowledge), SG_CONFLICT);
        assert_int_equal(release_payments(w), SG_CONFLICT);
        assert_int_equal(at_the_bank(w), 0);

        assert_int_equal(release_shard(w), SG_OK);
        elect_and_run(w); /* Any leader finishes the recovery. */
        assert_int_equal(item_count(w, OPEN_ROLLED_BACK), 0);
        assert_int_equal(item_count(w, OPEN_RESTORED), 8);
        assert_int_equal(world_file_state(w, 1), FILE_ABANDONED);
        assert_int_equal(at_the_bank(w), 0);

        assert_int_equal(release_payments(w), SG_OK);
        send_file(w, "W3");
        assert_int_equal(at_the_bank(w), 1);
        assert_int_equal(item_count(w, OPEN_ROLLED_BACK), 0);
        assert_int_equal(world_staged(w, ".mark"), 1);

        struct world *again = world_promising(classes[i]); /* The same snapshot, a second time. */
        copy_staging(w, again);
        world_free(w);
        elect_and_run(again);
        assert_int_equal(item_count(again, OPEN_ROLLED_BACK), 4);
        world_free(again);
    }
}

/* A snapshot with the machine's memory resumes in the same term. */
static void test_a_running_leader_compares_before_each_file(void **state)
{
    (void)state;
    struct world *lost = world_promising(BANK_CLASS_FULL);
    struct world *w = world_promising(BANK_CLASS_FULL);
    elect_and_run(lost);
    elect_and_run(w);
    send_file(lost, "W2");
    copy_staging(lost, w);
    world_free(lost);
    send_file(w, "W2");
    assert_int_equal(item_count(w, OPEN_ROLLED_BACK), 4);
    assert_int_equal(at_the_bank(w), 1);
    world_free(w);
}

static enum world_verdict hold_marker(struct world *w, const struct world_leader *l,
                                      const struct bank_request *r)
{
    (void)w;
    (void)l;
    return r->op == BANK_CREATE && strstr(r->name, ".mark") != NULL ? WORLD_HOLD : WORLD_RUN;
}

static void test_no_delivery_before_its_marker(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof classes / sizeof classes[0]; i++) {
        struct world *w = world_promising(classes[i]);
        w->on_request = hold_marker;
        elect_and_run(w);
        assert_int_equal(at_the_bank(w), 0);
        assert_int_equal(world_release(w), 1);
        world_run(w, SECOND_MS);
        world_must_deliver_once(w, 1);
        world_free(w);
    }
}

static void test_markers_do_not_pile_up_and_may_be_missing(void **state)
{
    (void)state;
    struct world *w = world_promising(BANK_CLASS_FULL);
    elect_and_run(w);
    send_file(w, "W2");
    elect_and_run(w);
    send_file(w, "W3");
    assert_int_equal(world_staged(w, ".mark"), 1);
    world_purge(w, BANK_STAGING);
    send_file(w, "W4");
    assert_int_equal(at_the_bank(w), 4);
    assert_int_equal(world_staged(w, ".mark"), 1);
    world_free(w);
}

static enum world_verdict refuse_op(struct world *w, const struct world_leader *l,
                                    const struct bank_request *r)
{
    (void)l;
    return r->op == *(enum bank_op *)w->impl && strstr(r->name, ".mark") != NULL ? WORLD_FAIL : WORLD_RUN;
}

static void test_a_server_without_markers_gets_its_files(void **state)
{
    (void)state;
    struct {
        enum bank_op refused;
        size_t markers;
    } rows[] = {{BANK_LIST, 0}, {BANK_CREATE, 0}, {BANK_REMOVE, 3}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w = world_promising(BANK_CLASS_FULL);
        w->on_request = refuse_op;
        w->impl = &rows[i].refused;
        w->page_names = 2;
        elect_and_run(w);
        send_file(w, "W2");
        send_file(w, "W3");
        send_file(w, "W4");
        assert_int_equal(at_the_bank(w), 4);
        assert_int_equal(world_staged(w, ".mark"), rows[i].markers);
        world_free(w);
    }
}

static void test_no_markers_where_the_bank_may_look(void **state)
{
    (void)state;
    static const struct {
        enum rename_kind rename;
        const char *staging_dir;
        bool has_markers;
    } rows[] = {{RENAME_NONE, "staging", false},
                {RENAME_AUTO, "inbox", false},
                {RENAME_AUTO, "./inbox/.tmp", false},
                {RENAME_AUTO, "inbox-staging", true}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w =
            world_promising(rows[i].rename == RENAME_NONE ? BANK_CLASS_DIRECT : BANK_CLASS_FULL);
        w->settings->endpoint.rename = rows[i].rename;
        w->settings->endpoint.staging_dir = span_str(rows[i].staging_dir);
        world_apply_settings(w, 2);
        elect_and_run(w);
        world_must_deliver_once(w, 1);
        bytes_append(&w->trace, "", 1);
        assert_int_equal(strstr((char *)w->trace.p, ".mark") != NULL, rows[i].has_markers);
        world_free(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names),
        cmocka_unit_test(test_a_reverted_shard_holds_its_files),
        cmocka_unit_test(test_a_running_leader_compares_before_each_file),
        cmocka_unit_test(test_no_delivery_before_its_marker),
        cmocka_unit_test(test_markers_do_not_pile_up_and_may_be_missing),
        cmocka_unit_test(test_a_server_without_markers_gets_its_files),
        cmocka_unit_test(test_no_markers_where_the_bank_may_look),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
