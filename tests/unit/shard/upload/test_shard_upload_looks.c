/* What the upload protocol looks at again: both copies seen together, the endpoint
 * after a doubt. What it waits for: the log is not the bank. And what alarms at once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "shard/state/rows/store.h"
#include "tests/support/duty_world.h"

static struct world *world_with_file(void)
{
    struct world *w = world_new(1);
    world_submit_samples(w, "t");
    world_close(w, "M1");
    return w;
}

static bool is_about(const struct bank_request *r, enum bank_op op, const char *suffix)
{
    const char *dot = strrchr(r->name, '.');
    return r->op == op && strcmp(r->place == BANK_DROP || dot == NULL ? "" : dot, suffix) == 0;
}

static unsigned looks; /* At F. */

/* Somebody's file stands under our name at the first and at the third look. */
static enum world_verdict come_and_go(struct world *w, const struct world_leader *l,
                                      const struct bank_request *r)
{
    (void)l;
    if (is_about(r, BANK_STAT, "")) {
        looks++;
        if (looks % 2 == 1 && looks < 4) {
            world_put(w, BANK_DROP, r->name, "of somebody else");
        } else if (world_find(w, BANK_DROP, r->name) != NULL) {
            world_purge(w, BANK_DROP);
        }
    }
    return is_about(r, BANK_RENAME, ".part") && looks < 3 ? WORLD_LOST : WORLD_RUN;
}

/* F and T together twice in a row are another file under our name; seen together,
 * then F gone, then together again is a bank where files come and go. */
static void test_both_there_but_not_in_a_row(void **state)
{
    (void)state;
    struct world *w = world_with_file();
    size_t others;
    looks = 0;
    w->on_request = come_and_go;
    (void)world_elect(w);
    world_run(w, 60ull * 1000);
    assert_int_equal(looks, 4);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_int_equal(world_delivered(w, 1, &others), 1);
    world_free(w);
}

static bool is_heard;

static enum world_verdict unheard_once(struct world *w, const struct world_leader *l,
                                       const struct bank_request *r)
{
    (void)w;
    (void)l;
    if (!is_heard && is_about(r, BANK_CREATE, ".part")) {
        is_heard = true;
        return WORLD_RUN_UNHEARD;
    }
    return WORLD_RUN;
}

/* A server that left something in doubt may keep its promises no more. */
static void test_doubt_asks_for_a_probe(void **state)
{
    static const char wanted[] =
        "A:probe A:list.mark A:create.wit A:create.part A:probe A:create.wit A:create.part A:stat.F";
    (void)state;
    struct world *w = world_with_file();
    is_heard = false;
    w->on_request = unheard_once;
    (void)world_elect(w);
    world_run(w, 60ull * 1000);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_true(w->trace.n >= sizeof wanted - 1);
    assert_memory_equal(w->trace.p, wanted, sizeof wanted - 1);
    world_free(w);
}

static enum world_verdict log_stands_still(struct world *w, const struct world_leader *l,
                                           const struct bank_request *r)
{
    (void)l;
    w->is_log_held = w->is_log_held || is_about(r, BANK_CREATE, ".part");
    return WORLD_RUN;
}

/* A bank that has answered is not told as one that hangs while the log has no quorum. */
static void test_slow_log_is_not_the_bank(void **state)
{
    struct shard_upload_status status;
    (void)state;
    struct world *w = world_with_file();
    w->on_request = log_stands_still;
    struct world_leader *l = world_elect(w);
    world_run(w, 10ull * BANK_SLOW_MS);
    assert_true(w->is_log_held);
    assert_int_equal(uploads_status(&l->duties.uploads, &status, 1), 1);
    assert_string_equal(status.step, "record");
    assert_string_equal(status.last_error, "");
    w->is_log_held = false;
    w->on_request = NULL;
    loop_after(w->loop, &w->apply, 0);
    world_run(w, 60ull * 1000);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_int_equal(world_events(w, "alert"), 0);
    world_free(w);
}

static enum world_verdict refuse_rename(struct world *w, const struct world_leader *l,
                                        const struct bank_request *r)
{
    (void)w;
    (void)l;
    return r->op == BANK_RENAME ? WORLD_FAIL : WORLD_RUN;
}

/* The bank's answer to a rename decides nothing, and people are told what it was: a right that
 * is missing in the drop directory shows nowhere else. */
static void test_refused_rename_is_told(void **state)
{
    struct shard_upload_status status;
    (void)state;
    struct world *w = world_with_file();
    w->on_request = refuse_rename;
    struct world_leader *l = world_elect(w);
    world_run(w, 10ull * 1000);
    assert_int_equal(uploads_status(&l->duties.uploads, &status, 1), 1);
    assert_string_equal(status.last_error, "the staged copy is still there after the rename: in a test");
    w->on_request = NULL;
    world_run(w, 120ull * 1000);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_free(w);
}

/* Other settings are applied in front of the claim. */
static enum sg_err move_endpoint(struct world *w)
{
    const struct upload *u = w->current == NULL ? NULL : w->current->duties.uploads.head;
    while (u != NULL && (u->file != 1 || u->step != UPLOAD_CLAIM)) {
        u = u->next;
    }
    if (u != NULL) {
        w->on_propose = NULL;
        w->settings->endpoint.staging_dir = span_str(WORLD_STAGING_2_DIR);
        world_apply_settings(w, 2);
    }
    return SG_OK;
}

static unsigned copies_in_old_place;

static enum world_verdict count_copies(struct world *w, const struct world_leader *l,
                                       const struct bank_request *r)
{
    (void)w;
    (void)l;
    copies_in_old_place += r->op == BANK_CREATE && !span_is(r->endpoint->staging_dir, WORLD_STAGING_2_DIR);
    return WORLD_RUN;
}

/* The endpoint moves while the claim is under way: its row says the new place, where
 * nothing of it is, and so there is another one. As long as this leader has not read
 * the new settings that happens again, and must not fill the log. */
static void test_claim_while_the_endpoint_moves(void **state)
{
    (void)state;
    struct world *w = world_with_file();
    struct arena a = ARENA_INIT;
    w->on_propose = move_endpoint;
    w->on_request = count_copies;
    copies_in_old_place = 0;
    (void)world_elect(w);
    world_run(w, 60ull * 1000);
    assert_null(w->on_propose);
    struct file_row f = world_file_row(w, 1, &a);
    assert_int_equal(f.state, FILE_CLAIMED);
    assert_in_range(f.attempts_count, 2, 20);
    duty_wake(&w->current->duties.env, DUTY_CONFIGURE); /* It reads them. */
    world_run(w, 10ull * 60 * 1000);
    f = world_file_row(w, 1, &a);
    assert_int_equal(f.state, FILE_UPLOADED);
    assert_int_equal(copies_in_old_place, 0);
    arena_release(&a);
    world_free(w);
}

/* The row says another digest than the file has. */
static enum sg_err spoil_seal(struct world *w)
{
    struct arena a = ARENA_INIT;
    struct digester digester;
    struct kv_txn *txn;
    struct rows rows;
    const struct upload *u = w->current->duties.uploads.head;
    if (u != NULL && u->step == UPLOAD_CLAIM) {
        struct file_row f = world_file_row(w, 1, &a);
        f.seal.sha256.b[SHA256_SIZE - 1] ^= 1;
        assert_int_equal(kv_begin(&w->kv, true, &txn), SG_OK);
        rows_init(&rows, &w->kv, txn, w->settings->shard.routing_number.n);
        digester_init(&digester);
        rows.digester = &digester;
        assert_int_equal(store_put_file(&rows, &f), SG_OK);
        rows_release(&rows);
        assert_int_equal(kv_commit(&w->kv, txn), SG_OK);
        w->on_propose = NULL;
    }
    arena_release(&a);
    return SG_OK;
}

/* Bytes that are not those of the seal are not staged, and a person is asked at once. */
static void test_other_bytes_alarm_at_once(void **state)
{
    (void)state;
    struct world *w = world_with_file();
    w->on_propose = spoil_seal;
    struct world_leader *l = world_elect(w);
    world_run(w, 1000);
    assert_null(w->on_propose);
    assert_non_null(l->duties.uploads.head);
    assert_true(l->duties.uploads.head->alerted);
    assert_true(world_events(w, "alert") > 0);
    assert_int_equal(world_file_state(w, 1), FILE_CLAIMED);
    world_free(w);
}

static enum world_verdict hold_copy(struct world *w, const struct world_leader *l,
                                    const struct bank_request *r)
{
    (void)w;
    (void)l;
    return is_about(r, BANK_CREATE, ".part") ? WORLD_HOLD : WORLD_RUN;
}

/* A rate limit makes a large file slow, not the bank. */
static void test_rate_limit_takes_its_time(void **state)
{
    (void)state;
    struct world *w = world_with_file();
    w->settings->endpoint.rate_limit_bytes = 10;
    world_apply_settings(w, 2);
    w->on_request = hold_copy;
    (void)world_elect(w);
    world_run(w, BANK_SLOW_MS + 20ull * 1000); /* A file has ten lines of 95 bytes at least. */
    assert_int_equal(world_events(w, "alert"), 0);
    world_run(w, 30ull * 60 * 1000);
    assert_int_equal(world_events(w, "alert"), 1);
    world_free(w);
}

static unsigned refused_copies, lost_renames;

static enum world_verdict hard_way(struct world *w, const struct world_leader *l,
                                   const struct bank_request *r)
{
    (void)w;
    (void)l;
    if (is_about(r, BANK_CREATE, ".part") && refused_copies < UPLOAD_ALERT_TRIES - 1) {
        refused_copies++;
        return WORLD_FAIL;
    }
    if (is_about(r, BANK_RENAME, ".part") && lost_renames < UPLOAD_ALERT_TRIES - 1) {
        lost_renames++;
        return WORLD_LOST;
    }
    return WORLD_RUN;
}

/* What failed before the copy was there says nothing about its delivery. */
static void test_troubles_end_with_the_staged_copy(void **state)
{
    (void)state;
    struct world *w = world_with_file();
    refused_copies = 0;
    lost_renames = 0;
    w->on_request = hard_way;
    (void)world_elect(w);
    world_run(w, 60ull * 60 * 1000);
    assert_int_equal(lost_renames, UPLOAD_ALERT_TRIES - 1);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_int_equal(world_events(w, "alert"), 0);
    world_free(w);
}

/* A leader that lost its office and got it back looks at the endpoint anew. */
static void test_each_office_probes(void **state)
{
    (void)state;
    struct world *w = world_with_file();
    struct world_leader *l = world_elect(w);
    world_run(w, 60ull * 1000);
    assert_true(l->duties.uploads.ways->is_probed);
    world_tell(l);
    w->on_request = hold_copy;
    duties_role(&l->duties, true, true, ++w->term);
    assert_null(l->duties.uploads.ways);
    world_run(w, 60ull * 1000);
    CHECK(l->duties.uploads.ways != NULL);
    assert_true(l->duties.uploads.ways->is_probed);
    world_free(w);
}

/* Rows like the first file's, in this state. */
static void copy_file(struct world *w, uint64_t from, uint64_t to, enum file_state as)
{
    struct arena a = ARENA_INIT;
    struct file_row f = world_file_row(w, 1, &a);
    struct digester digester;
    struct kv_txn *txn;
    struct rows rows;
    assert_int_equal(kv_begin(&w->kv, true, &txn), SG_OK);
    rows_init(&rows, &w->kv, txn, w->settings->shard.routing_number.n);
    digester_init(&digester);
    rows.digester = &digester;
    f.state = as;
    f.staged_attempt = 0;
    f.attempts_count = 0;
    for (f.seal.file = from; f.seal.file <= to; f.seal.file++) {
        assert_int_equal(store_put_file(&rows, &f), SG_OK);
        assert_int_equal(store_mark(&rows, key_number(TABLE_FILE_WORK, f.seal.file), SPAN_NONE), SG_OK);
    }
    rows_release(&rows);
    assert_int_equal(kv_commit(&w->kv, txn), SG_OK);
    arena_release(&a);
}

static bool is_taken_up(const struct uploads *us, uint64_t file)
{
    const struct upload *u = us->head;
    while (u != NULL && u->file != file) {
        u = u->next;
    }
    return u != NULL;
}

/* Files that wait for the end of verify_window leave places for those that are to go
 * out, and take a place when one is free. */
static void test_ended_files_leave_places(void **state)
{
    (void)state;
    struct world *w = world_with_file();
    struct world_leader *l = world_elect(w);
    world_run(w, 60ull * 1000);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    copy_file(w, 2, 2 * UPLOADS_OPEN_MAX + 10, FILE_UPLOADED);
    uploads_look(&l->duties.uploads);
    assert_true(l->duties.uploads.count <= UPLOADS_OPEN_MAX);
    assert_true(l->duties.uploads.has_more);
    copy_file(w, 2 * UPLOADS_OPEN_MAX + 11, 2 * UPLOADS_OPEN_MAX + 11, FILE_SEALED);
    w->on_request = hold_copy;
    uploads_look(&l->duties.uploads);
    assert_true(is_taken_up(&l->duties.uploads, 2 * UPLOADS_OPEN_MAX + 11));
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_both_there_but_not_in_a_row),
        cmocka_unit_test(test_doubt_asks_for_a_probe),
        cmocka_unit_test(test_slow_log_is_not_the_bank),
        cmocka_unit_test(test_refused_rename_is_told),
        cmocka_unit_test(test_claim_while_the_endpoint_moves),
        cmocka_unit_test(test_other_bytes_alarm_at_once),
        cmocka_unit_test(test_rate_limit_takes_its_time),
        cmocka_unit_test(test_troubles_end_with_the_staged_copy),
        cmocka_unit_test(test_each_office_probes),
        cmocka_unit_test(test_ended_files_leave_places),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
