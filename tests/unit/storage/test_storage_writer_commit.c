/* Jobs of a writer with a journal go on while the store commits earlier ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "proto/base/hash.h"
#include "proto/base/limits.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "storage/memory/mem_disk.h"
#include "storage/memory/mem_kv.h"
#include "storage/writer.h"
#include "tests/support/test_loop.h"

struct fixture {
    struct test_loop *t;
    struct mem_kv *store;
    struct kv kv;
    struct mem_disk *m;
    struct disk disk;
    struct writer *w;
    bool has_failed, has_no_reader, fails_commits;
};

/* Adds one to a counter, and may write some more. */
struct count {
    struct writer_job job;
    uint64_t found;
    size_t more_bytes;
    enum sg_err answer;
    bool is_bulk, has_run, is_done;
};

static uint64_t counter(struct kv *kv, struct kv_txn *txn)
{
    struct span value;
    enum sg_err err = kv_get(kv, txn, KV_STATE, span_str("counter"), &value);
    CHECK(err == SG_OK || err == SG_NOTFOUND);
    return err == SG_OK ? be64_get(value.p) : 0;
}

static enum sg_err count_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct count *c = CONTAINER_OF(job, struct count, job);
    uint8_t *value = mem_zalloc(1, 8 + c->more_bytes);
    c->found = counter(kv, txn);
    job->is_bulk = c->is_bulk;
    be64_put(value, c->found + 1);
    CHECK(kv_put(kv, txn, KV_STATE, span_str("counter"), span_of(value, 8)) == SG_OK);
    CHECK(kv_put(kv, txn, KV_LOG, span_of(value, 8), span_of(value, c->more_bytes)) == SG_OK);
    mem_free(value);
    return c->answer;
}

static void count_ran(struct writer_job *job)
{
    CONTAINER_OF(job, struct count, job)->has_run = true;
}

static void count_done(struct writer_job *job, enum sg_err err)
{
    struct count *c = CONTAINER_OF(job, struct count, job);
    CHECK(err == c->answer);
    c->is_done = true;
}

static void submit(struct fixture *f, struct count *c, bool lazy)
{
    c->job = (struct writer_job){.run = count_run, .ran = count_ran, .done = count_done, .lazy = lazy};
    writer_submit(f->w, &c->job);
    (void)test_loop_run(f->t);
}

static uint64_t stored(struct fixture *f)
{
    struct kv_txn *txn;
    assert_int_equal(kv_begin(&f->kv, false, &txn), SG_OK);
    uint64_t n = counter(&f->kv, txn);
    kv_abort(&f->kv, txn);
    return n;
}

static void on_failure(void *impl, enum sg_err err)
{
    (void)err;
    ((struct fixture *)impl)->has_failed = true;
}

static enum sg_err fault(void *impl, enum mem_kv_op op)
{
    const struct fixture *f = impl;
    return op == MEM_KV_BEGIN_READ && f->has_no_reader ? SG_BUSY
           : op == MEM_KV_COMMIT && f->fails_commits   ? SG_IO
                                                       : SG_OK;
}

static int setup(void **state)
{
    struct fixture *f = mem_zalloc(1, sizeof(*f));
    f->store = mem_kv_new("test");
    f->m = mem_disk_new();
    mem_kv_open(f->store, &f->kv);
    mem_kv_set_fault(f->store, fault, f);
    mem_disk_open(f->m, &f->disk);
    f->t = test_loop_new(1);
    f->w = writer_new(test_loop_seam(f->t), &f->kv, on_failure, f);
    writer_journal(f->w, &(struct journal_options){.disk = &f->disk, .epoch = 1});
    (void)test_loop_run(f->t);
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    writer_free(f->w);
    kv_close(&f->kv);
    f->disk.ops->close(f->disk.impl);
    test_loop_free(f->t);
    mem_kv_free(f->store);
    mem_disk_free(f->m);
    mem_free(f);
    return 0;
}

static void release(struct fixture *f)
{
    test_loop_release(f->t, WORKER_COMMIT);
    (void)test_loop_run(f->t);
}

static void a_job_sees_what_is_being_committed(void **state)
{
    struct fixture *f = *state;
    struct count a = {0}, b = {0}, c = {0};
    test_loop_hold(f->t, WORKER_COMMIT);
    submit(f, &a, false);
    submit(f, &b, true);
    assert_true(b.has_run);
    assert_int_equal(b.found, 1);
    assert_int_equal(stored(f), 0);
    assert_false(a.is_done);
    release(f);
    assert_true(a.is_done);
    assert_false(b.is_done); /* That commit did not have it. */
    assert_int_equal(stored(f), 1);
    submit(f, &c, false);
    assert_true(b.is_done && c.is_done);
    assert_int_equal(stored(f), 3);
}

/* The jobs of a large commit are told in several turns, and the next one begins in the first of them. */
static void a_job_sees_the_commit_behind_a_large_one(void **state)
{
    struct fixture *f = *state;
    enum { MANY = 3 * WRITER_DONE_JOBS };
    static struct count many[MANY];
    struct count b = {0}, c = {0};
    test_loop_hold_done(f->t, WORKER_COMMIT);
    for (size_t i = 0; i < MANY; i++) {
        submit(f, &many[i], i + 1 < MANY);
    }
    submit(f, &b, false);
    test_loop_release(f->t, WORKER_COMMIT);
    test_loop_hold(f->t, WORKER_COMMIT);
    (void)test_loop_run(f->t);
    assert_true(many[MANY - 1].is_done);
    assert_false(b.is_done);
    submit(f, &c, false);
    assert_int_equal(c.found, MANY + 1);
    release(f);
}

static void damage_takes_back_its_own_job_alone(void **state)
{
    struct fixture *f = *state;
    struct count a = {0}, b = {0}, bad = {.answer = SG_CORRUPT}, c = {0};
    test_loop_hold(f->t, WORKER_COMMIT);
    submit(f, &a, false);
    submit(f, &b, true);
    submit(f, &bad, true);
    submit(f, &c, false);
    assert_false(bad.has_run);
    assert_int_equal(c.found, 2);
    release(f);
    assert_true(bad.is_done && c.is_done);
    assert_int_equal(stored(f), 3);
}

static void no_job_runs_while_two_memtables_are_full(void **state)
{
    struct fixture *f = *state;
    enum { EACH = 1 << 20, FITS = MEMTABLE_MAX_BYTES / EACH };
    struct count jobs[2 * FITS + 1];
    test_loop_hold(f->t, WORKER_COMMIT);
    for (size_t i = 0; i < 2 * FITS + 1; i++) {
        jobs[i] = (struct count){.more_bytes = EACH};
        submit(f, &jobs[i], true);
        assert_int_equal(jobs[i].has_run, i < 2 * FITS);
    }
    release(f);
    test_loop_advance(f->t, WRITER_LATE_MS);
    assert_int_equal(stored(f), 2 * FITS + 1);
}

static void a_slow_commit_makes_the_next_one_later(void **state)
{
    struct fixture *f = *state;
    struct count a = {0}, b = {0}, c = {0};
    test_loop_hold(f->t, WORKER_COMMIT);
    submit(f, &a, false);
    test_loop_advance(f->t, 700);
    assert_int_equal(writer_busy_ms(f->w), 700);
    release(f);
    submit(f, &b, true);
    test_loop_advance(f->t, WRITER_LATE_MAX_MS - 1);
    assert_false(b.is_done);
    test_loop_advance(f->t, 1);
    assert_true(b.is_done);
    submit(f, &c, true);
    test_loop_advance(f->t, WRITER_LATE_MS);
    assert_true(c.is_done);
}

/* Counted from its first job, though more follow; and what comes behind that commit has its usual time. */
static void bulk_work_is_committed_in_small_portions(void **state)
{
    struct fixture *f = *state;
    for (unsigned round = 0; round < 2; round++) {
        struct count a = {.is_bulk = true}, b = {.is_bulk = true}, c = {0};
        submit(f, &a, true);
        test_loop_advance(f->t, WRITER_LATE_BULK_MS - 1);
        submit(f, &b, true);
        assert_false(a.is_done);
        test_loop_advance(f->t, 1);
        assert_true(a.is_done && b.is_done);
        submit(f, &c, true);
        test_loop_advance(f->t, WRITER_LATE_MS - 1);
        assert_false(c.is_done);
        test_loop_advance(f->t, 1);
        assert_true(c.is_done);
    }
}

static void jobs_wait_for_a_reader(void **state)
{
    struct fixture *f = *state;
    struct count a = {0}, b = {0};
    f->has_no_reader = true;
    submit(f, &a, false);
    submit(f, &b, true);
    test_loop_advance(f->t, 50);
    assert_false(a.has_run || f->has_failed);
    f->has_no_reader = false;
    test_loop_advance(f->t, WRITER_LAZY_MS);
    assert_true(a.is_done);
    assert_int_equal(b.found, 1);
    test_loop_advance(f->t, WRITER_LATE_MS);
}

static void a_failed_commit_is_final(void **state)
{
    struct fixture *f = *state;
    struct count a = {0}, b = {0};
    test_loop_hold(f->t, WORKER_COMMIT);
    submit(f, &a, false);
    test_loop_hold_done(f->t, WORKER_STORE);
    submit(f, &b, false);
    f->fails_commits = true;
    release(f);
    assert_false(f->has_failed); /* A worker has a job still. */
    test_loop_release(f->t, WORKER_STORE);
    f->fails_commits = false;
    test_loop_advance(f->t, WRITER_LATE_MAX_MS);
    assert_true(f->has_failed);
    assert_false(a.is_done || b.is_done);
    assert_int_equal(stored(f), 0);
}

static enum sg_err clear_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    size_t left = 10;
    (void)job;
    return kv_clear(kv, txn, KV_STATE, SPAN_NONE, &left);
}

/* In LMDB no deletion by its key would find it. */
static void a_record_with_a_rotten_key_is_removed_in_the_store_itself(void **state)
{
    struct fixture *f = *state;
    struct count a = {0}, b = {0};
    struct count clear = {.job = {.run = clear_run, .done = count_done, .lazy = true}};
    submit(f, &a, false);
    assert_true(mem_kv_rename(f->store, KV_STATE, 0, 3));
    test_loop_hold(f->t, WORKER_COMMIT);
    writer_submit(f->w, &clear.job);
    submit(f, &b, false);
    assert_true(clear.is_done && b.is_done);
    assert_int_equal(mem_kv_count(f->store, KV_STATE), 1);
    assert_int_equal(stored(f), 1);
}

static void quiet(void *impl, enum log_level level, const char *line)
{
    (void)impl;
    (void)level;
    (void)line;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    hash_init();
    logger_set_sink(quiet, NULL, NULL);
    const struct CMUnitTest tests[] = {
        TEST(a_job_sees_what_is_being_committed),
        TEST(damage_takes_back_its_own_job_alone),
        TEST(no_job_runs_while_two_memtables_are_full),
        TEST(a_slow_commit_makes_the_next_one_later),
        TEST(bulk_work_is_committed_in_small_portions),
        TEST(jobs_wait_for_a_reader),
        TEST(a_failed_commit_is_final),
        TEST(a_record_with_a_rotten_key_is_removed_in_the_store_itself),
        TEST(a_job_sees_the_commit_behind_a_large_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
