/* The bytes of files that a replica keeps beside its state. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "proto/base/hash.h"
#include "proto/base/logger.h"
#include "storage/kept.h"
#include "storage/log.h"
#include "storage/memory/mem_kv.h"

static void quiet(void *impl, enum log_level level, const char *line)
{
    (void)impl;
    (void)level;
    (void)line;
}

static void put(struct kv *kv, uint64_t group, uint64_t number, const char *bytes)
{
    struct kv_txn *txn;
    assert_int_equal(kv_begin(kv, true, &txn), SG_OK);
    assert_int_equal(kept_put(kv, txn, group, number, 0, span_str(bytes), 0), SG_OK);
    assert_int_equal(kv_commit(kv, txn), SG_OK);
}

static void keeps_by_group_and_number(void **state)
{
    (void)state;
    struct mem_kv *disk = mem_kv_new("kept");
    struct kv kv;
    struct kv_txn *txn;
    struct span value;
    struct bytes groups = BYTES_NONE;
    uint64_t mark = 9;
    bool is_encrypted = true;
    mem_kv_open(disk, &kv);
    put(&kv, 7, 1, "one");
    put(&kv, 7, 2, "two");
    put(&kv, 8, 1, "other");
    assert_int_equal(kv_begin(&kv, false, &txn), SG_OK);
    assert_int_equal(kept_mark(&kv, txn, 7, &mark), SG_OK);
    assert_int_equal(mark, 2);
    assert_int_equal(kept_mark(&kv, txn, 9, &mark), SG_OK);
    assert_int_equal(mark, 0);
    assert_int_equal(kept_get(&kv, txn, 7, 2, 0, &value, &is_encrypted), SG_OK);
    assert_true(span_is(value, "two"));
    assert_int_equal(kept_get(&kv, txn, 8, 1, 0, &value, &is_encrypted), SG_OK);
    assert_true(span_is(value, "other"));
    assert_int_equal(kept_get(&kv, txn, 8, 2, 0, &value, &is_encrypted), SG_NOTFOUND);
    assert_int_equal(log_groups(&kv, txn, &groups), SG_OK); /* They are no groups. */
    assert_int_equal(groups.n, 0);
    kv_abort(&kv, txn);

    logger_set_sink(quiet, NULL, NULL);
    for (size_t i = 0; i < mem_kv_count(disk, KV_META); i++) {
        assert_true(mem_kv_flip_bit_at(disk, KV_META, i, 3));
    }
    assert_int_equal(kv_begin(&kv, false, &txn), SG_OK);
    assert_int_equal(kept_get(&kv, txn, 7, 2, 0, &value, &is_encrypted), SG_CORRUPT);
    assert_int_equal(kept_mark(&kv, txn, 7, &mark), SG_CORRUPT);
    kv_abort(&kv, txn);
    logger_set_sink(NULL, NULL, NULL);
    kv_close(&kv);
    mem_kv_free(disk);
}

static void drop(struct kv *kv, uint64_t group, uint64_t upto, size_t count)
{
    struct kv_txn *txn;
    assert_int_equal(kv_begin(kv, true, &txn), SG_OK);
    assert_int_equal(kept_drop(kv, txn, group, upto, count), SG_OK);
    assert_int_equal(kv_commit(kv, txn), SG_OK);
}

static uint64_t first_of(struct kv *kv, uint64_t group)
{
    struct kv_txn *txn;
    uint64_t first = 99;
    assert_int_equal(kv_begin(kv, false, &txn), SG_OK);
    assert_int_equal(kept_first(kv, txn, group, &first), SG_OK);
    kv_abort(kv, txn);
    return first;
}

/* From the first one on, some at a time, damaged ones as well; the mark and other groups stay. */
static void the_first_ones_go(void **state)
{
    (void)state;
    struct mem_kv *disk = mem_kv_new("dropped");
    struct kv kv;
    struct kv_txn *txn;
    struct span value;
    uint64_t mark = 0;
    bool is_encrypted = true;
    mem_kv_open(disk, &kv);
    assert_int_equal(first_of(&kv, 7), 0);
    for (uint64_t i = 1; i <= 5; i++) {
        put(&kv, 7, i, "a file");
    }
    put(&kv, 8, 1, "other");
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(kept_rekey(&kv, txn, 7, 1, 0, span_str("encrypted"), 3), SG_OK);
    assert_int_equal(kv_commit(&kv, txn), SG_OK);
    assert_int_equal(first_of(&kv, 7), 1);
    drop(&kv, 7, 3, 2);
    assert_int_equal(first_of(&kv, 7), 3);
    logger_set_sink(quiet, NULL, NULL);
    for (size_t i = 0; i < mem_kv_count(disk, KV_META); i++) {
        assert_true(mem_kv_flip_bit_at(disk, KV_META, i, 3));
    }
    drop(&kv, 7, 3, 9);
    assert_int_equal(first_of(&kv, 7), 4);
    for (size_t i = 0; i < mem_kv_count(disk, KV_META); i++) {
        assert_true(mem_kv_flip_bit_at(disk, KV_META, i, 3));
    }
    logger_set_sink(NULL, NULL, NULL);
    assert_int_equal(kv_begin(&kv, false, &txn), SG_OK);
    assert_int_equal(kept_mark(&kv, txn, 7, &mark), SG_OK);
    assert_int_equal(mark, 5);
    assert_int_equal(kept_get(&kv, txn, 7, 3, 0, &value, &is_encrypted), SG_NOTFOUND);
    assert_int_equal(kept_get(&kv, txn, 7, 4, 0, &value, &is_encrypted), SG_OK);
    kv_abort(&kv, txn);
    assert_int_equal(first_of(&kv, 8), 1);
    drop(&kv, 7, 9, 9);
    assert_int_equal(first_of(&kv, 7), 0);
    kv_close(&kv);
    mem_kv_free(disk);
}

static void put_piece(struct kv *kv, uint32_t piece, const char *bytes, uint32_t key)
{
    struct kv_txn *txn;
    assert_int_equal(kv_begin(kv, true, &txn), SG_OK);
    assert_int_equal(key == 0 ? kept_put(kv, txn, 7, 1, piece, span_str(bytes), 0)
                              : kept_rekey(kv, txn, 7, 1, piece, span_str(bytes), key),
                     SG_OK);
    assert_int_equal(kv_commit(kv, txn), SG_OK);
}

static void assert_piece(struct kv *kv, uint32_t piece, const char *bytes, bool is_encrypted)
{
    struct kv_txn *txn;
    struct span value;
    bool was_encrypted = !is_encrypted;
    assert_int_equal(kv_begin(kv, false, &txn), SG_OK);
    assert_int_equal(kept_get(kv, txn, 7, 1, piece, &value, &was_encrypted),
                     bytes == NULL ? SG_NOTFOUND : SG_OK);
    assert_true(bytes == NULL || (span_is(value, bytes) && was_encrypted == is_encrypted));
    kv_abort(kv, txn);
}

/* A large file lies in several records, of which the first is written last: only then is it there. Each
 * gets another key by itself, and all of them go with the file. */
static void a_file_in_pieces(void **state)
{
    (void)state;
    struct mem_kv *disk = mem_kv_new("pieces");
    struct kv kv;
    struct kv_txn *txn;
    uint64_t mark = 9;
    uint64_t number = 0;
    uint32_t key = 0;
    mem_kv_open(disk, &kv);
    put_piece(&kv, 2, "three", 0);
    put_piece(&kv, 1, "two", 0);
    assert_int_equal(kv_begin(&kv, false, &txn), SG_OK);
    assert_int_equal(kept_mark(&kv, txn, 7, &mark), SG_OK);
    assert_int_equal(mark, 0);
    kv_abort(&kv, txn);
    put_piece(&kv, 0, "one", 0);
    put(&kv, 7, 2, "another file");
    assert_piece(&kv, 0, "one", false);
    assert_piece(&kv, 2, "three", false);
    assert_piece(&kv, 3, NULL, false);
    put_piece(&kv, 2, "THREE", 5);
    assert_piece(&kv, 1, "two", false);
    assert_piece(&kv, 2, "THREE", true);
    put_piece(&kv, 1, "TWO", 5);
    put_piece(&kv, 0, "ONE", 5);
    assert_piece(&kv, 0, "ONE", true);
    assert_piece(&kv, 1, "TWO", true);
    assert_int_equal(kv_begin(&kv, false, &txn), SG_OK);
    assert_int_equal(kept_mark(&kv, txn, 7, &mark), SG_OK);
    assert_int_equal(mark, 2);
    assert_int_equal(kept_keyed(&kv, txn, 7, &key, &number), SG_OK);
    assert_int_equal(key, 5);
    assert_int_equal(number, 1);
    kv_abort(&kv, txn);
    drop(&kv, 7, 1, 2);
    assert_int_equal(first_of(&kv, 7), 1);
    drop(&kv, 7, 1, 2);
    assert_int_equal(first_of(&kv, 7), 2);
    kv_close(&kv);
    mem_kv_free(disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(keeps_by_group_and_number),
                                       cmocka_unit_test(the_first_ones_go),
                                       cmocka_unit_test(a_file_in_pieces)};
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
