/* A journal that marks its end never passes for complete when it has lost a record, and always does after a kill. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "proto/base/mem.h"
#include "storage/journal/log_change.h"
#include "storage/journal/replay.h"
#include "storage/memory/mem_disk.h"
#include "storage/memory/mem_kv.h"
#include "tests/support/test_random.h"

#define EPOCH 77
#define GROUP 231380104u
#define SEGMENT_BYTES ((size_t)8 * DISK_SECTOR_BYTES)

struct rig {
    struct test_random random;
    struct mem_disk *m;
    struct disk disk;
    struct journal *j;
    uint64_t told, stored; /* Records that were acknowledged, and that the store has. */
    uint64_t ops_left;     /* Until the process is killed. */
};

static enum sg_err write_batch(struct rig *r)
{
    static const uint8_t data[9000];
    struct journal_batch batch = {0};
    uint64_t last = 0;
    for (uint64_t i = 1 + test_random_below(&r->random, 4); i > 0; i--) {
        size_t size = (size_t)test_random_below(&r->random, i == 3 ? sizeof data : 200);
        struct log_entry entry = {r->told + batch.count + 1, 1, 1, span_of(data, size)};
        log_change_record(&(struct log_change){.group = GROUP, .entries = &entry, .entries_count = 1},
                          &batch);
    }
    enum sg_err err = journal_write(r->j, &batch, &last);
    r->told = err == SG_OK ? last : r->told;
    journal_batch_release(&batch);
    return err;
}

/* Up to 30 batches, with the store some way behind. Segments are used again. */
static void begin(struct rig *r, uint64_t seed)
{
    *r = (struct rig){.random = {seed}, .m = mem_disk_new()};
    mem_disk_open(r->m, &r->disk);
    r->j = journal_new(&(struct journal_options){
        .disk = &r->disk, .epoch = EPOCH, .segment_bytes = SEGMENT_BYTES, .has_end_mark = true});
    assert_int_equal(journal_prepare(r->j), SG_OK);
    for (uint64_t i = seed % 31; i > 0; i--) {
        r->stored = test_random_below(&r->random, 6) == 0 ? r->told : r->stored;
        journal_release(r->j, r->stored);
        assert_int_equal(write_batch(r), SG_OK);
    }
}

static void reopen(struct rig *r)
{
    r->disk.ops->close(r->disk.impl);
    mem_disk_open(r->m, &r->disk);
}

static void end(struct rig *r)
{
    journal_free(r->j);
    r->disk.ops->close(r->disk.impl);
    mem_disk_free(r->m);
}

static enum sg_err take(void *impl, const struct journal_record *record)
{
    assert_int_equal(record->number, ++*(uint64_t *)impl);
    return SG_OK;
}

static bool is_complete(struct rig *r, uint64_t *last)
{
    bool result = false;
    *last = r->stored;
    reopen(r);
    assert_int_equal(journal_read_marked(&r->disk, EPOCH, r->stored, take, last, &result), SG_OK);
    return result;
}

/* Return whether the damage cost a record. */
static bool check_damaged(struct rig *r)
{
    uint64_t last = 0;
    bool passes = is_complete(r, &last);
    assert_false(passes && last < r->told);
    return last < r->told;
}

static void write_at(struct rig *r, uint64_t at, const uint8_t *data, size_t size)
{
    assert_int_equal(r->disk.ops->write(r->disk.impl, at, span_of(data, size)), SG_OK);
    assert_int_equal(r->disk.ops->flush(r->disk.impl), SG_OK);
}

static void no_loss_goes_unnoticed(void **state)
{
    size_t losses = 0;
    (void)state;
    for (uint64_t seed = 1; seed <= 31; seed += 3) {
        struct rig r;
        begin(&r, seed);
        size_t size = (size_t)mem_disk_size(r.m);
        uint8_t *whole = mem_alloc(size);
        uint8_t *zeros = mem_zalloc(1, size);
        assert_int_equal(r.disk.ops->read(r.disk.impl, 0, whole, size), SG_OK);
        for (size_t at = 0; at < size; at += DISK_SECTOR_BYTES) {
            mem_disk_flip_bit(r.m, at + test_random_below(&r.random, 60), 3);
            losses += check_damaged(&r);
            write_at(&r, at, zeros, DISK_SECTOR_BYTES);
            losses += check_damaged(&r);
            write_at(&r, at, zeros, size - at);
            losses += check_damaged(&r);
            mem_disk_wipe(r.m); /* Cut here. */
            reopen(&r);
            assert_int_equal(r.disk.ops->grow(r.disk.impl, at), SG_OK);
            write_at(&r, 0, whole, at);
            losses += check_damaged(&r);
            assert_int_equal(r.disk.ops->grow(r.disk.impl, size), SG_OK);
            write_at(&r, 0, whole, size);
        }
        mem_free(whole);
        mem_free(zeros);
        end(&r);
    }
    assert_true(losses > 100);
}

static enum sg_err kill_soon(void *impl, enum mem_disk_op op)
{
    struct rig *r = impl;
    (void)op;
    return r->ops_left-- == 0 ? SG_IO : SG_OK;
}

static void a_kill_raises_no_doubt(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 300; seed++) {
        struct rig r;
        uint64_t last = 0;
        begin(&r, seed);
        r.ops_left = test_random_below(&r.random, 6);
        mem_disk_set_fault(r.m, kill_soon, &r);
        while (write_batch(&r) == SG_OK) {
        }
        mem_disk_set_fault(r.m, NULL, NULL);
        assert_true(is_complete(&r, &last));
        assert_true(last >= r.told);
        end(&r);
    }
}

/* As after an upgrade of the format version. */
static void marks_can_begin_at_any_write(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < 20; seed++) {
        struct rig r = {.random = {seed}, .m = mem_disk_new()};
        uint64_t last = 0;
        mem_disk_open(r.m, &r.disk);
        r.j = journal_new(
            &(struct journal_options){.disk = &r.disk, .epoch = EPOCH, .segment_bytes = SEGMENT_BYTES});
        for (uint64_t i = 0; i < seed; i++) {
            assert_int_equal(write_batch(&r), SG_OK);
        }
        journal_mark_end(r.j);
        assert_false(journal_is_marked(r.j, r.told));
        assert_int_equal(write_batch(&r), SG_OK);
        assert_true(journal_is_marked(r.j, r.told));
        assert_true(is_complete(&r, &last));
        end(&r);
    }
}

/* Replay into a store with one group, and return whether its log is unverified afterward. */
static bool replays_unverified(struct rig *r, bool is_marked)
{
    struct mem_kv *store = mem_kv_new("test");
    struct kv kv;
    struct kv_txn *txn;
    char why[200];
    uint64_t count = 0;
    bool is_unverified = false;
    mem_kv_open(store, &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(log_hard_state_put(&kv, txn, GROUP, (struct log_hard_state){1, 0}), SG_OK);
    assert_int_equal(replay_note(&kv, txn, EPOCH, 0), SG_OK);
    assert_int_equal(replay_note_marked(&kv, txn, is_marked ? EPOCH : EPOCH - 1), SG_OK);
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    for (int start = 0; start < 2; start++) { /* A node may die before it begins its next journal. */
        assert_int_equal(replay(&kv, &r->disk, &count, why, sizeof why), SG_OK);
    }
    assert_int_equal(kv_begin(&kv, false, &txn), SG_OK);
    assert_int_equal(log_unverified_get(&kv, txn, GROUP, &is_unverified), SG_OK);
    kv_abort(&kv, txn);
    kv_close(&kv);
    mem_kv_free(store);
    return is_unverified;
}

static void replay_marks_the_logs(void **state)
{
    struct rig r;
    (void)state;
    begin(&r, 1);
    assert_false(replays_unverified(&r, true));
    mem_disk_flip_bit(r.m, 50, 0);
    assert_true(replays_unverified(&r, true));
    assert_false(replays_unverified(&r, false)); /* An earlier release has run since. */
    assert_int_equal(write_batch(&r), SG_OK);
    assert_true(replays_unverified(&r, true)); /* A gap. */
    end(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_loss_goes_unnoticed),
        cmocka_unit_test(a_kill_raises_no_doubt),
        cmocka_unit_test(marks_can_begin_at_any_write),
        cmocka_unit_test(replay_marks_the_logs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
