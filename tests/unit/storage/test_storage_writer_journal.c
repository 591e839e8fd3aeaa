/* The writer with a journal: what others may rely on waits for one flush of the journal, the
 * store commits later, and after a crash it has all that was told of. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/hash.h"
#include "proto/base/limits.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "storage/journal/log_change.h"
#include "storage/memory/mem_disk.h"
#include "storage/memory/mem_kv.h"
#include "storage/journal/replay.h"
#include "storage/writer.h"
#include "tests/support/test_loop.h"

#define GROUP 7u
#define EPOCH 0x5eed0fe90c4u

struct fixture {
    struct test_loop *t;
    struct mem_kv *store;
    struct kv kv;
    struct mem_disk *m;
    struct disk disk;
    struct writer *w;
    unsigned failures_count;
    uint64_t lives; /* Each has an epoch of its own. */
    char order[64]; /* Of what was told: 'a' is done, 'A' was kept, '0' ran. */
    size_t order_n;
};

struct job {
    struct writer_job job;
    struct fixture *f;
    char name;
    struct log_entry entry;
    enum sg_err answer;
};

static void on_failure(void *impl, enum sg_err err)
{
    struct fixture *f = impl;
    assert_int_not_equal(err, SG_OK);
    f->failures_count++;
}

static void tell(struct job *j, char c)
{
    struct fixture *f = j->f;
    assert_true(f->order_n + 1 < sizeof f->order);
    f->order[f->order_n++] = c;
}

static struct log_change change_of(const struct job *j)
{
    return (struct log_change){.group = GROUP, .entries = &j->entry, .entries_count = 1};
}

static enum sg_err job_run(struct writer_job *base, struct kv *kv, struct kv_txn *txn)
{
    const struct job *j = CONTAINER_OF(base, struct job, job);
    struct log_change change = change_of(j);
    enum sg_err err = log_change_write(kv, txn, &change);
    return err == SG_OK ? j->answer : err;
}

static void job_record(struct writer_job *base, struct journal_batch *out)
{
    struct log_change change = change_of(CONTAINER_OF(base, struct job, job));
    log_change_record(&change, out);
}

static void job_kept(struct writer_job *base)
{
    struct job *j = CONTAINER_OF(base, struct job, job);
    tell(j, (char)(j->name - 'a' + 'A'));
}

static void job_ran(struct writer_job *base)
{
    struct job *j = CONTAINER_OF(base, struct job, job);
    tell(j, (char)(j->name - 'a' + '0'));
}

static void job_done(struct writer_job *base, enum sg_err err)
{
    struct job *j = CONTAINER_OF(base, struct job, job);
    assert_int_equal(err, SG_OK);
    tell(j, j->name);
}

/* An entry of the log; recorded: others may rely on it. */
static struct job job_make(struct fixture *f, char name, bool recorded)
{
    struct job j = {.f = f, .name = name};
    j.entry = (struct log_entry){(uint64_t)name - 'a' + 1, 1, 1, span_str("entry")};
    j.job.run = job_run;
    j.job.done = job_done;
    j.job.size_bytes = 10;
    if (recorded) {
        j.job.record = job_record;
        j.job.kept = job_kept;
    }
    return j;
}

/* A process on the disks as they are; *replayed: what the store got back. */
static void begin(struct fixture *f, uint64_t *replayed)
{
    char why[200];
    mem_kv_open(f->store, &f->kv);
    mem_disk_open(f->m, &f->disk);
    assert_int_equal(replay(&f->kv, &f->disk, replayed, why, sizeof why), SG_OK);
    mem_kv_flush(f->store);
    f->t = test_loop_new(1);
    f->w = writer_new(test_loop_seam(f->t), &f->kv, on_failure, f);
    writer_journal(f->w, &(struct journal_options){.disk = &f->disk, .epoch = EPOCH + f->lives++});
    (void)test_loop_run(f->t);
    mem_kv_flush(f->store);
    assert_non_null(writer_has_journal(f->w));
    memset(f->order, 0, sizeof f->order);
    f->order_n = 0;
}

/* Its memory is gone; here it is given back when nothing is at work. */
static void crash(struct fixture *f)
{
    mem_kv_crash(f->store, MEM_KV_DROP_UNFLUSHED);
    mem_disk_crash(f->m, NULL, NULL);
    mem_kv_set_manual_flush(f->store, false);
    kv_fail(&f->kv);
    test_loop_release(f->t, WORKER_STORE);
    test_loop_release(f->t, WORKER_JOURNAL);
    writer_flush(f->w);
    test_loop_advance(f->t, 2 * WRITER_LATE_MS);
    writer_free(f->w);
    kv_close(&f->kv);
    f->disk.ops->close(f->disk.impl);
    test_loop_free(f->t);
}

static int setup(void **state)
{
    struct fixture *f = mem_zalloc(1, sizeof(*f));
    uint64_t replayed = 0;
    f->store = mem_kv_new("test");
    f->m = mem_disk_new();
    begin(f, &replayed);
    assert_int_equal(replayed, 0);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    crash(f);
    mem_kv_free(f->store);
    mem_disk_free(f->m);
    mem_free(f);
    return 0;
}

static bool is_stored(struct fixture *f, char name)
{
    struct kv_txn *txn;
    struct log_entry e;
    assert_int_equal(kv_begin(&f->kv, false, &txn), SG_OK);
    enum sg_err err = log_get(&f->kv, txn, GROUP, (uint64_t)name - 'a' + 1, &e);
    kv_abort(&f->kv, txn);
    assert_true(err == SG_OK || err == SG_NOTFOUND);
    return err == SG_OK;
}

static void what_the_journal_has_is_told_and_committed_later(void **state)
{
    struct fixture *f = *state;
    struct job a = job_make(f, 'a', true);
    struct job b = job_make(f, 'b', true);
    uint64_t commits = mem_kv_commits(f->store);
    writer_submit(f->w, &a.job);
    writer_submit(f->w, &b.job);
    (void)test_loop_run(f->t);
    assert_string_equal(f->order, "AB");
    assert_int_equal(journal_figures(writer_has_journal(f->w)).flushes, 1);
    assert_int_equal(mem_kv_commits(f->store), commits);
    assert_int_equal(writer_pending_bytes(f->w), 20);
    test_loop_advance(f->t, WRITER_LATE_MS);
    assert_string_equal(f->order, "ABab");
    assert_int_equal(mem_kv_commits(f->store), commits + 1);
    assert_int_equal(journal_figures(writer_has_journal(f->w)).waiting, 0);
    assert_true(writer_is_idle(f->w));
}

/* Records that wait when a commit has ended beside which another job ran. */
static uint64_t waiting_behind_a_commit(struct fixture *f, char first)
{
    struct job a = job_make(f, first, true);
    struct job b = job_make(f, (char)(first + 1), true);
    test_loop_hold(f->t, WORKER_COMMIT);
    writer_submit(f->w, &a.job);
    test_loop_advance(f->t, WRITER_LATE_MS);
    writer_submit(f->w, &b.job);
    writer_flush(f->w);
    (void)test_loop_run(f->t);
    test_loop_release(f->t, WORKER_COMMIT);
    while (!is_stored(f, first) || strchr(f->order, first) == NULL) {
        assert_true(test_loop_turn(f->t));
    }
    uint64_t waiting = journal_figures(writer_has_journal(f->w)).waiting;
    test_loop_advance(f->t, 2 * WRITER_LATE_MS);
    assert_true(writer_is_idle(f->w));
    return waiting;
}

static void the_journal_keeps_what_ran_beside_a_commit(void **state)
{
    assert_int_equal(waiting_behind_a_commit(*state, 'a'), 1);
    fault_set_bugs("released-uncommitted");
    assert_int_equal(waiting_behind_a_commit(*state, 'c'), 0);
    fault_set_bugs("");
}

static void a_start_puts_in_what_ran_beside_the_last_commit(void **state)
{
    struct fixture *f = *state;
    struct job a = job_make(f, 'a', true), b = job_make(f, 'b', true), c = job_make(f, 'c', false);
    uint64_t replayed = 0;
    c.job.lazy = true;
    test_loop_hold(f->t, WORKER_COMMIT);
    writer_submit(f->w, &a.job);
    test_loop_advance(f->t, WRITER_LATE_MS);
    writer_submit(f->w, &b.job);
    writer_submit(f->w, &c.job); /* So that b runs. */
    (void)test_loop_run(f->t);
    test_loop_release(f->t, WORKER_COMMIT);
    (void)test_loop_run(f->t);
    assert_string_equal(f->order, "ABa");
    crash(f);
    begin(f, &replayed);
    assert_int_equal(replayed, 1);
    assert_true(is_stored(f, 'b'));
}

static void the_store_runs_nothing_before_the_journal_has_it(void **state)
{
    struct fixture *f = *state;
    struct job a = job_make(f, 'a', true);
    struct job b = job_make(f, 'b', false);
    b.job.lazy = true;
    b.job.ran = job_ran;
    test_loop_hold(f->t, WORKER_JOURNAL);
    writer_submit(f->w, &a.job);
    writer_submit(f->w, &b.job);
    test_loop_advance(f->t, 2 * WRITER_LATE_MS);
    assert_string_equal(f->order, "");
    test_loop_release(f->t, WORKER_JOURNAL);
    (void)test_loop_run(f->t);
    assert_string_equal(f->order, "A1"); /* It need not wait for a commit to run. */
    assert_false(is_stored(f, 'a'));
    writer_flush(f->w);
    (void)test_loop_run(f->t);
    assert_string_equal(f->order, "A1ab");
    assert_true(is_stored(f, 'a'));
}

/* Else a node would go on leading whose journal stands still. */
static void a_slow_journal_is_seen(void **state)
{
    struct fixture *f = *state;
    struct job a = job_make(f, 'a', true);
    test_loop_hold(f->t, WORKER_JOURNAL);
    writer_submit(f->w, &a.job);
    (void)test_loop_run(f->t);
    test_loop_advance(f->t, 700);
    assert_int_equal(writer_busy_ms(f->w), 700);
    assert_int_equal(writer_stats(f->w).journal_writes, 0);
    test_loop_release(f->t, WORKER_JOURNAL);
    (void)test_loop_run(f->t);
    assert_int_equal(writer_stats(f->w).journal_writes, 1);
    assert_int_equal(writer_stats(f->w).journal_us_total, 700000);
    assert_int_equal(writer_busy_ms(f->w), 0);
    test_loop_advance(f->t, WRITER_LATE_MS);
    assert_string_equal(f->order, "Aa");
}

static void who_waits_for_the_store_takes_all_along(void **state)
{
    struct fixture *f = *state;
    struct job a = job_make(f, 'a', true);
    struct job b = job_make(f, 'b', false);
    writer_submit(f->w, &a.job);
    (void)test_loop_run(f->t);
    writer_submit(f->w, &b.job);
    (void)test_loop_run(f->t);
    assert_string_equal(f->order, "Aab");
}

/* Jobs that were submitted before the journal began, and are not at work, go there first:
 * what stands behind them would be told of before them. */
static void what_waits_as_it_begins_goes_there_first(void **state)
{
    struct fixture *f = *state;
    uint64_t replayed = 0;
    struct job a = job_make(f, 'a', true);
    struct job b = job_make(f, 'b', true);
    crash(f);
    begin(f, &replayed);
    writer_free(f->w);
    f->w = writer_new(test_loop_seam(f->t), &f->kv, on_failure, f);
    test_loop_hold_done(f->t, WORKER_STORE);
    writer_journal(f->w, &(struct journal_options){.disk = &f->disk, .epoch = 99});
    (void)test_loop_run(f->t);
    writer_submit(f->w, &a.job);
    test_loop_release(f->t, WORKER_STORE);
    test_loop_hold(f->t, WORKER_STORE);
    (void)test_loop_run(f->t);
    writer_submit(f->w, &b.job);
    (void)test_loop_run(f->t);
    assert_string_equal(f->order, "AB");
    test_loop_release(f->t, WORKER_STORE);
    test_loop_advance(f->t, WRITER_LATE_MS);
    assert_string_equal(f->order, "ABab");
}

static void after_a_crash_the_store_has_all_that_was_told_of(void **state)
{
    struct fixture *f = *state;
    uint64_t replayed = 0;
    struct job jobs[6];
    mem_kv_set_manual_flush(f->store, true);
    for (int i = 0; i < 6; i++) {
        jobs[i] = job_make(f, (char)('a' + i), true);
        writer_submit(f->w, &jobs[i].job);
        (void)test_loop_run(f->t);
        if (i == 1) { /* Durable: behind it nothing is put in twice. */
            writer_flush(f->w);
            (void)test_loop_run(f->t);
            mem_kv_flush(f->store);
        }
    }
    assert_string_equal(f->order, "ABabCDEF");
    crash(f);
    begin(f, &replayed);
    assert_int_equal(replayed, 4);
    for (const char *c = "abcdef"; *c != '\0'; c++) {
        assert_true(is_stored(f, *c));
    }
    crash(f);
    begin(f, &replayed);
    assert_int_equal(replayed, 0);
}

/* Else the store would pass for one that needs no journal. */
static void one_damaged_note_hides_no_journal(void **state)
{
    struct fixture *f = *state;
    const struct {
        enum kv_table table;
        const char *key;
    } notes[] = {{KV_META, "njournal"}, {KV_LOG, "journal"}};
    for (int i = 0; i < 2; i++) {
        uint64_t replayed = 0;
        struct job a = job_make(f, (char)('a' + i), true);
        mem_kv_set_manual_flush(f->store, true);
        writer_submit(f->w, &a.job);
        (void)test_loop_run(f->t);
        crash(f);
        assert_true(mem_kv_flip_bit(f->store, notes[i].table, span_str(notes[i].key), 13));
        begin(f, &replayed);
        assert_int_equal(replayed, 1);
        assert_true(is_stored(f, (char)('a' + i)));
    }
}

static void a_missing_journal_is_a_forgotten_promise(void **state)
{
    struct fixture *f = *state;
    char why[200];
    uint64_t replayed = 0;
    crash(f);
    mem_disk_wipe(f->m);
    mem_kv_open(f->store, &f->kv);
    mem_disk_open(f->m, &f->disk);
    assert_int_equal(replay(&f->kv, &f->disk, &replayed, why, sizeof why), SG_CORRUPT);
    assert_string_equal(why, "the journal is missing");
    f->disk.ops->close(f->disk.impl);
    kv_close(&f->kv);
    mem_kv_wipe(f->store);
    begin(f, &replayed);
}

/* --- Failures ------------------------------------------------------------------------------- */

struct failing {
    enum mem_disk_op op;
    bool is_on;
};

static enum sg_err on_op(void *impl, enum mem_disk_op op)
{
    const struct failing *x = impl;
    return x->is_on && op == x->op ? SG_IO : SG_OK;
}

static void a_failed_journal_is_final(void **state)
{
    struct fixture *f = *state;
    struct failing x = {MEM_DISK_FLUSH, true};
    struct job a = job_make(f, 'a', true);
    struct job b = job_make(f, 'b', false);
    mem_disk_set_fault(f->m, on_op, &x);
    writer_submit(f->w, &a.job);
    (void)test_loop_run(f->t);
    x.is_on = false;
    writer_submit(f->w, &b.job);
    test_loop_advance(f->t, 2 * WRITER_LATE_MS);
    assert_string_equal(f->order, "");
    assert_int_equal(f->failures_count, 1);
    assert_true(kv_is_failed(&f->kv));
}

/* Their owners free the jobs when they hear of it: no worker may be at one then. */
static void a_failure_is_told_when_nothing_is_at_work(void **state)
{
    struct fixture *f = *state;
    struct failing x = {MEM_DISK_WRITE, true};
    struct job a = job_make(f, 'a', false);
    struct job b = job_make(f, 'b', true);
    mem_disk_set_fault(f->m, on_op, &x);
    test_loop_hold(f->t, WORKER_STORE);
    writer_submit(f->w, &a.job);
    (void)test_loop_run(f->t);
    writer_submit(f->w, &b.job);
    (void)test_loop_run(f->t);
    assert_int_equal(f->failures_count, 0);
    test_loop_release(f->t, WORKER_STORE);
    (void)test_loop_run(f->t);
    assert_int_equal(f->failures_count, 1);
    assert_string_equal(f->order, "");
}

/* A record that the store does not take would be missing once its number is committed. */
static void what_was_told_of_is_never_left_out(void **state)
{
    struct fixture *f = *state;
    struct job a = job_make(f, 'a', true);
    a.answer = SG_CORRUPT;
    writer_submit(f->w, &a.job);
    writer_flush(f->w);
    test_loop_advance(f->t, WRITER_LATE_MS);
    assert_string_equal(f->order, "A");
    assert_true(kv_is_failed(&f->kv));
}

static void quiet(void *impl, enum log_level level, const char *line)
{
    (void)impl;
    (void)level;
    (void)line;
}

int main(void)
{
    hash_init();
    logger_set_sink(quiet, NULL, NULL);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(what_the_journal_has_is_told_and_committed_later, setup, teardown),
        cmocka_unit_test_setup_teardown(the_store_runs_nothing_before_the_journal_has_it, setup, teardown),
        cmocka_unit_test_setup_teardown(the_journal_keeps_what_ran_beside_a_commit, setup, teardown),
        cmocka_unit_test_setup_teardown(a_slow_journal_is_seen, setup, teardown),
        cmocka_unit_test_setup_teardown(who_waits_for_the_store_takes_all_along, setup, teardown),
        cmocka_unit_test_setup_teardown(what_waits_as_it_begins_goes_there_first, setup, teardown),
        cmocka_unit_test_setup_teardown(after_a_crash_the_store_has_all_that_was_told_of, setup, teardown),
        cmocka_unit_test_setup_teardown(one_damaged_note_hides_no_journal, setup, teardown),
        cmocka_unit_test_setup_teardown(a_missing_journal_is_a_forgotten_promise, setup, teardown),
        cmocka_unit_test_setup_teardown(a_failed_journal_is_final, setup, teardown),
        cmocka_unit_test_setup_teardown(a_failure_is_told_when_nothing_is_at_work, setup, teardown),
        cmocka_unit_test_setup_teardown(what_was_told_of_is_never_left_out, setup, teardown),
        cmocka_unit_test_setup_teardown(a_start_puts_in_what_ran_beside_the_last_commit, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
