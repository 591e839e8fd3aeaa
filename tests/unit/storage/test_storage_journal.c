/* The journal: what was told of is there after any crash, a torn tail is cut off, and
 * damage is not taken for one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "proto/base/fault.h"
#include "proto/base/hash.h"
#include "proto/base/limits.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "storage/journal/file_disk.h"
#include "storage/journal/journal.h"
#include "storage/memory/mem_disk.h"
#include "tests/support/test_dir.h"
#include "tests/support/test_random.h"

#define EPOCH 0x5eed0fe90c4u
#define SEGMENT_BYTES ((size_t)8 * DISK_SECTOR_BYTES)

struct fixture {
    struct mem_disk *m;
    struct disk disk;
    struct journal *j;
    struct journal_batch batch;
    char why[200];
};

static int setup(void **state)
{
    struct fixture *f = mem_zalloc(1, sizeof(*f));
    f->m = mem_disk_new();
    mem_disk_open(f->m, &f->disk);
    f->j = journal_new(
        &(struct journal_options){.disk = &f->disk, .epoch = EPOCH, .segment_bytes = SEGMENT_BYTES});
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    journal_batch_release(&f->batch);
    journal_free(f->j);
    f->disk.ops->close(f->disk.impl);
    mem_disk_free(f->m);
    mem_free(f);
    return 0;
}

/* A record says its own number, so that whoever reads it knows whether it is the right one. */
static void add(struct journal_batch *b, uint64_t number, size_t size)
{
    uint8_t data[3 * DISK_SECTOR_BYTES];
    uint8_t head[8];
    be64_put(head, number);
    memset(data, (int)number, size);
    journal_add(b, span_of(head, sizeof head), span_of(data, size));
}

static enum sg_err write_records(struct fixture *f, uint64_t from, size_t count, size_t size)
{
    uint64_t last = 0;
    journal_clear(&f->batch);
    for (size_t i = 0; i < count; i++) {
        add(&f->batch, from + i, size);
    }
    enum sg_err err = journal_write(f->j, &f->batch, &last);
    assert_true(err != SG_OK || last == from + count - 1);
    return err;
}

struct reader {
    uint64_t next; /* 0: any order. */
    size_t count;
};

static enum sg_err take(void *impl, const struct journal_record *found)
{
    struct reader *r = impl;
    struct span record = found->data;
    uint64_t number = found->number;
    assert_true(record.n >= 8);
    assert_int_equal(be64_get(record.p), number);
    for (size_t i = 8; i < record.n; i++) {
        assert_int_equal(record.p[i], (uint8_t)number);
    }
    assert_true(r->next == 0 || number == r->next++);
    r->count++;
    return SG_OK;
}

static enum sg_err read_behind(struct fixture *f, uint64_t epoch, uint64_t after, uint64_t *last)
{
    struct reader r = {.next = after + 1};
    struct disk disk;
    mem_disk_open(f->m, &disk); /* As the next process does. */
    enum sg_err err = journal_read(&disk, epoch, after, take, &r, last, f->why, sizeof f->why);
    assert_int_equal(r.count, err == SG_OK ? *last - after : 0);
    disk.ops->close(disk.impl);
    return err;
}

static void records_come_back_in_order(void **state)
{
    struct fixture *f = *state;
    uint64_t last = 0;
    assert_int_equal(write_records(f, 1, 3, 10), SG_OK);
    assert_int_equal(write_records(f, 4, 40, 700), SG_OK); /* Two segments. */
    assert_int_equal(write_records(f, 44, 1, 0), SG_OK);
    assert_int_equal(read_behind(f, EPOCH, 0, &last), SG_OK);
    assert_int_equal(last, 44);
    assert_int_equal(read_behind(f, EPOCH, 20, &last), SG_OK); /* From within a block. */
    assert_int_equal(last, 44);
    assert_int_equal(read_behind(f, EPOCH, 44, &last), SG_OK);
    assert_int_equal(last, 44);
    assert_int_equal(read_behind(f, EPOCH + 1, 0, &last), SG_OK); /* Another process's. */
    assert_int_equal(last, 0);
}

/* Another process's journal comes over this one, right before the reader's so-manieth read. */
struct exchange {
    struct disk *ours, *theirs;
    size_t left;
};

static enum sg_err exchange(void *impl, enum mem_disk_op op)
{
    struct exchange *x = impl;
    uint8_t sector[DISK_SECTOR_BYTES];
    if (op != MEM_DISK_READ || x->left == 0 || --x->left > 0) {
        return SG_OK;
    }
    for (uint64_t at = 0; at < x->theirs->ops->size(x->theirs->impl); at += sizeof sector) {
        assert_int_equal(x->theirs->ops->read(x->theirs->impl, at, sector, sizeof sector), SG_OK);
        assert_int_equal(x->ours->ops->write(x->ours->impl, at, span_of(sector, sizeof sector)), SG_OK);
    }
    return SG_OK;
}

/* Who only looks reads beside a living node: its records have the same numbers and places, and are no part of what was
 * found before. */
static void a_place_that_is_written_meanwhile_is_not_read(void **state)
{
    struct fixture *f = *state;
    struct mem_disk *m = mem_disk_new();
    struct disk theirs;
    struct journal_batch batch = {0};
    static const uint8_t data[300] = {0xee}; /* take() would see it. */
    uint8_t number[8];
    uint64_t last = 0;
    size_t counts[SG_ERRS] = {0};
    mem_disk_open(m, &theirs);
    struct journal *j = journal_new(
        &(struct journal_options){.disk = &theirs, .epoch = EPOCH + 1, .segment_bytes = SEGMENT_BYTES});
    be64_put(number, 1);
    journal_add(&batch, span_of(number, sizeof number), span_of(data, sizeof data));
    assert_int_equal(journal_write(j, &batch, &last), SG_OK);
    assert_int_equal(write_records(f, 1, 1, sizeof data), SG_OK);
    assert_int_equal(mem_disk_size(f->m), mem_disk_size(m));
    struct bytes before = BYTES_NONE;
    size_t size = (size_t)mem_disk_size(m);
    assert_int_equal(f->disk.ops->read(f->disk.impl, 0, bytes_extend(&before, size), size), SG_OK);
    for (size_t reads = 1; reads <= size / DISK_SECTOR_BYTES + 1; reads++) {
        struct exchange x = {&f->disk, &theirs, reads};
        struct reader r = {.next = 1};
        mem_disk_set_fault(f->m, exchange, &x);
        enum sg_err err = journal_read(&f->disk, EPOCH, 0, take, &r, &last, f->why, sizeof f->why);
        mem_disk_set_fault(f->m, NULL, NULL);
        assert_int_equal(x.left, 0);
        assert_true(err == SG_BUSY ? r.count == 0 : err == SG_OK && r.count == last);
        counts[err]++;
        assert_int_equal(f->disk.ops->write(f->disk.impl, 0, span_bytes(&before)), SG_OK);
    }
    assert_true(counts[SG_BUSY] > 0);
    assert_true(counts[SG_OK] > 0); /* It came before anything was found. */
    bytes_release(&before);
    journal_batch_release(&batch);
    journal_free(j);
    theirs.ops->close(theirs.impl);
    mem_disk_free(m);
}

static enum sg_err count_only(void *impl, const struct journal_record *record)
{
    (void)record;
    ++*(size_t *)impl;
    return SG_OK;
}

/* What somebody put into a payment is no block, even if it looks like the next one. */
static void a_block_in_a_record_is_none(void **state)
{
    struct fixture *f = *state;
    enum { HEADS = 48 + 4 + 8 }; /* Before a block's first record. */
    uint8_t data[2 * DISK_SECTOR_BYTES - HEADS] = {0};
    uint64_t last = 0;
    size_t count = 0;
    assert_int_equal(write_records(f, 1, 1, 5), SG_OK);
    assert_int_equal(write_records(f, 2, 1, 5), SG_OK);
    assert_int_equal(f->disk.ops->read(f->disk.impl, DISK_SECTOR_BYTES, data + DISK_SECTOR_BYTES - HEADS,
                                       DISK_SECTOR_BYTES),
                     SG_OK);
    void *other_state = NULL;
    assert_int_equal(setup(&other_state), 0);
    struct fixture *other = other_state;
    journal_add(&other->batch, span_of("\0\0\0\0\0\0\0\1", 8), span_of(data, sizeof data));
    assert_int_equal(journal_write(other->j, &other->batch, &last), SG_OK);
    assert_int_equal(journal_read(&other->disk, EPOCH, 0, count_only, &count, &last, f->why, sizeof f->why),
                     SG_OK);
    assert_int_equal(last, 1);
    assert_int_equal(count, 1);
    mem_disk_flip_bit(other->m, 0, 0); /* Without what is around it, it would be one. */
    count = 0;
    assert_int_equal(journal_read(&other->disk, EPOCH, 1, count_only, &count, &last, f->why, sizeof f->why),
                     SG_OK);
    assert_int_equal(last, 2);
    assert_int_equal(teardown(&other_state), 0);
}

/* --- Room -------------------------------------------------------------------------------------- */

static void a_place_is_used_again_when_the_store_has_it(void **state)
{
    struct fixture *f = *state;
    uint64_t number = 1;
    uint64_t last = 0;
    enum sg_err err = SG_OK;
    while ((err = write_records(f, number, 2, 2000)) == SG_OK) {
        number += 2;
    }
    assert_int_equal(err, SG_BUSY);
    assert_true(number > JOURNAL_SEGMENTS_MAX);
    assert_int_equal(mem_disk_size(f->m), JOURNAL_SEGMENTS_MAX * SEGMENT_BYTES);
    struct journal_figures figures = journal_figures(f->j);
    assert_int_equal(figures.records, number - 1);
    assert_int_equal(figures.waiting, number - 1);

    journal_release(f->j, number / 2);
    for (int i = 0; i < 1000; i++) {
        assert_int_equal(write_records(f, number, 2, 2000), SG_OK);
        number += 2;
        journal_release(f->j, number - 10);
    }
    assert_int_equal(mem_disk_size(f->m), JOURNAL_SEGMENTS_MAX * SEGMENT_BYTES);
    assert_int_equal(read_behind(f, EPOCH, number - 10, &last), SG_OK);
    assert_int_equal(last, number - 1);
}

/* --- Crashes ------------------------------------------------------------------------------------- */

struct chance {
    struct test_random *random;
    unsigned percent;
};

static bool keep(void *impl)
{
    const struct chance *c = impl;
    return test_random_below(c->random, 100) < c->percent;
}

/* One life: batches of any size, the store behind them, and a crash in the middle of the last
 * write. All that was told of must be there, in order, and nothing may be called damage. */
static bool survives(uint64_t seed)
{
    struct test_random random = {seed};
    void *state = NULL;
    uint64_t told = 0;
    uint64_t stored = 0;
    uint64_t last = 0;
    assert_int_equal(setup(&state), 0);
    struct fixture *f = state;
    mem_disk_set_manual_flush(f->m, true);
    for (uint64_t i = test_random_below(&random, 60); i > 0; i--) {
        size_t count = 1 + (size_t)test_random_below(&random, 12);
        size_t size = (size_t)test_random_below(&random, test_random_below(&random, 4) == 0 ? 9000 : 200);
        enum sg_err err = write_records(f, told + 1, count, size);
        if (err == SG_BUSY) {
            stored = told;
        } else {
            assert_int_equal(err, SG_OK);
            mem_disk_settle(f->m);
            told += count;
            stored = test_random_below(&random, 5) == 0
                         ? stored + test_random_below(&random, told - stored + 1)
                         : stored;
        }
        journal_release(f->j, stored);
    }
    bool is_interrupted =
        write_records(f, told + 1, 1 + (size_t)test_random_below(&random, 40), 1500) == SG_OK;
    struct chance chance = {&random, (unsigned)test_random_below(&random, 101)};
    mem_disk_crash(f->m, keep, &chance);
    enum sg_err err = read_behind(f, EPOCH, stored, &last);
    bool is_whole = err == SG_OK && last >= told && (is_interrupted || last == told);
    if (!is_whole) {
        print_message("seed %llu: %s, records up to %llu, told up to %llu: %s\n", (unsigned long long)seed,
                      sg_err_name(err), (unsigned long long)last, (unsigned long long)told, f->why);
    }
    assert_int_equal(teardown(&state), 0);
    return is_whole;
}

static void what_was_told_survives_any_crash(void **state)
{
    (void)state;
    for (uint64_t seed = 1; seed <= 400; seed++) {
        assert_true(survives(seed));
    }
}

static void finds_planted_bugs(void **state)
{
    static const char *const bugs[] = {"journal-unflushed", "journal-reused"};
    (void)state;
    for (size_t i = 0; i < sizeof bugs / sizeof bugs[0]; i++) {
        bool is_found = false;
        fault_set_bugs(bugs[i]);
        for (uint64_t seed = 1; seed <= 400 && !is_found; seed++) {
            is_found = !survives(seed);
        }
        fault_set_bugs("");
        if (!is_found) {
            fail_msg("%s was not found", bugs[i]);
        }
    }
}

/* --- Damage ------------------------------------------------------------------------------------- */

static void a_torn_tail_is_cut_and_damage_is_not(void **state)
{
    struct fixture *f = *state;
    uint64_t last = 0;
    assert_int_equal(write_records(f, 1, 2, 10), SG_OK); /* A sector each. */
    assert_int_equal(write_records(f, 3, 2, 10), SG_OK);
    assert_int_equal(write_records(f, 5, 2, 10), SG_OK);
    mem_disk_flip_bit(f->m, 2 * DISK_SECTOR_BYTES + 60, 3);
    assert_int_equal(read_behind(f, EPOCH, 0, &last), SG_OK); /* The last write: as if it was torn. */
    assert_int_equal(last, 4);
    mem_disk_flip_bit(f->m, 2 * DISK_SECTOR_BYTES + 60, 3);
    for (uint64_t at = DISK_SECTOR_BYTES; at < DISK_SECTOR_BYTES + 80; at++) {
        mem_disk_flip_bit(f->m, at, (unsigned)at);
        assert_int_equal(read_behind(f, EPOCH, 0, &last), SG_CORRUPT);
        assert_string_equal(f->why, "cannot read journal records 3 to 4");
        assert_int_equal(read_behind(f, EPOCH, 4, &last), SG_OK); /* The store has them. */
        mem_disk_flip_bit(f->m, at, (unsigned)at);
    }
}

/* --- Failures ------------------------------------------------------------------------------------- */

struct failing {
    enum mem_disk_op op;
    int after; /* -1: nothing fails. */
};

static enum sg_err on_op(void *impl, enum mem_disk_op op)
{
    struct failing *x = impl;
    return x->after >= 0 && op == x->op && x->after-- == 0 ? SG_IO : SG_OK;
}

static void each_operation_fails_once(void **state)
{
    struct fixture *f = *state;
    static const enum mem_disk_op ops[] = {MEM_DISK_GROW, MEM_DISK_WRITE, MEM_DISK_FLUSH};
    uint64_t number = 1;
    for (size_t i = 0; i < sizeof ops / sizeof ops[0]; i++) {
        struct failing x = {ops[i], 0};
        mem_disk_set_fault(f->m, on_op, &x);
        while (x.after >= 0) { /* Growing is rare. */
            uint64_t before = journal_figures(f->j).records;
            enum sg_err err = write_records(f, number, 1, 3000);
            assert_int_equal(err, x.after >= 0 ? SG_OK : SG_IO);
            assert_int_equal(journal_figures(f->j).records, err == SG_OK ? before + 1 : before);
            number += err == SG_OK ? 1 : 0;
        }
        mem_disk_set_fault(f->m, NULL, NULL);
    }
}

/* --- On a file ------------------------------------------------------------------------------------- */

static bool writes_are_short; /* The system may take a part of what it is given. */
static bool flush_fails;

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset)
{
    struct iovec part = {.iov_base = (void *)(uintptr_t)data,
                         .iov_len = writes_are_short && size > 1 ? size / 2 : size};
    return pwritev(fd, &part, 1, offset);
}

int fdatasync(int fd)
{
    errno = EIO;
    return flush_fails ? -1 : (int)syscall(SYS_fdatasync, fd);
}

static void a_file_keeps_them(void **state)
{
    struct fixture *f = *state;
    struct test_dir dir;
    struct disk disk;
    uint64_t last = 0;
    test_dir_make(&dir);
    assert_int_equal(file_disk_open(dir.path, "journal", true, &disk, f->why, sizeof f->why), SG_NOTFOUND);
    assert_int_equal(file_disk_open(dir.path, "journal", false, &disk, f->why, sizeof f->why), SG_OK);
    struct journal *j = journal_new(&(struct journal_options){.disk = &disk, .epoch = EPOCH});
    assert_int_equal(journal_prepare(j), SG_OK);
    add(&f->batch, 1, 100);
    add(&f->batch, 2, 9000);
    writes_are_short = true;
    assert_int_equal(journal_write(j, &f->batch, &last), SG_OK);
    writes_are_short = false;
    journal_clear(&f->batch);
    add(&f->batch, 3, 100);
    flush_fails = true;
    assert_int_equal(journal_write(j, &f->batch, &last), SG_IO);
    flush_fails = false;
    journal_free(j);
    disk.ops->close(disk.impl);

    struct reader r = {.next = 1};
    assert_int_equal(file_disk_open(dir.path, "journal", true, &disk, f->why, sizeof f->why), SG_OK);
    assert_int_equal(disk.ops->size(disk.impl), JOURNAL_SEGMENT_BYTES);
    assert_int_equal(journal_read(&disk, EPOCH, 0, take, &r, &last, f->why, sizeof f->why), SG_OK);
    assert_int_equal(r.count, 3); /* The last one may be there or not; here the machine lives on. */
    disk.ops->close(disk.impl);
    test_dir_remove(&dir);
}

/* The system writes on to a file without a name: nobody would find what was told of. */
static void a_file_that_is_gone_takes_nothing(void **state)
{
    struct fixture *f = *state;
    struct test_dir dir;
    struct disk disk;
    char path[TEST_DIR_SIZE + 16];
    uint64_t last = 0;
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/journal", dir.path);
    assert_int_equal(file_disk_open(dir.path, "journal", false, &disk, f->why, sizeof f->why), SG_OK);
    struct journal *j = journal_new(&(struct journal_options){.disk = &disk, .epoch = EPOCH});
    add(&f->batch, 1, 100);
    assert_int_equal(journal_write(j, &f->batch, &last), SG_OK);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(journal_write(j, &f->batch, &last), SG_IO);
    journal_free(j);
    disk.ops->close(disk.impl);
    test_dir_remove(&dir);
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
        cmocka_unit_test_setup_teardown(records_come_back_in_order, setup, teardown),
        cmocka_unit_test_setup_teardown(a_place_that_is_written_meanwhile_is_not_read, setup, teardown),
        cmocka_unit_test_setup_teardown(a_block_in_a_record_is_none, setup, teardown),
        cmocka_unit_test_setup_teardown(a_place_is_used_again_when_the_store_has_it, setup, teardown),
        cmocka_unit_test(what_was_told_survives_any_crash),
        cmocka_unit_test(finds_planted_bugs),
        cmocka_unit_test_setup_teardown(a_torn_tail_is_cut_and_damage_is_not, setup, teardown),
        cmocka_unit_test_setup_teardown(each_operation_fails_once, setup, teardown),
        cmocka_unit_test_setup_teardown(a_file_keeps_them, setup, teardown),
        cmocka_unit_test_setup_teardown(a_file_that_is_gone_takes_nothing, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
