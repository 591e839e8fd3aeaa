/* Whichever bit of the rows' tree is wrong, a read gives the true result or SG_CORRUPT.
 *
 * FLIPS in the environment sets the number of random bits. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#include "proto/base/logger.h"
#include "storage/lmdb/lmdb_layout.h"
#include "storage/lmdb/lmdb_pages.h"
#include "tests/support/test_lmdb.h"

#define ROWS 240
#define PER_PREFIX 10
#define PREFIX_SIZE 10
#define KEY_ROOM 420
#define LARGE_SIZE 5000
#define FILE_BYTES (8u << 20) /* More than is used, so that no wrong offset leaves the file. */
#define PAGES_MAX 256

struct tree {
    struct test_lmdb *f;
    uint8_t *file;
    size_t page_size;
    size_t record_at; /* Of LMDB's record of the table. */
    size_t pages[PAGES_MAX];
    size_t pages_count;
    char keys[2 * ROWS][KEY_ROOM]; /* In order. Those at even places are stored. */
    unsigned noticed;
};

/* Some long keys make the tree three levels deep. */
static void keys_make(struct tree *t)
{
    for (unsigned i = 0; i < 2 * ROWS; i++) {
        (void)snprintf(t->keys[i], KEY_ROOM, "group-0/%02u%04u%0*d", i / 2 / PER_PREFIX, i / 2 * 2 + i % 2,
                       i / 2 / PER_PREFIX % 3 == 0 ? 1 + (int)(i / 2 % 2) : 400, 0);
    }
}

static struct span value_of(size_t row, uint8_t version, uint8_t out[LARGE_SIZE])
{
    size_t size = row % 50 == 7 ? LARGE_SIZE : 8;
    memset(out, version, size);
    be32_put(out, (uint32_t)row);
    return span_of(out, size);
}

/* Every row is written twice, so free pages hold old versions. The log's pages hold records of another table. */
static void fill(struct tree *t)
{
    struct kv *kv = &t->f->kv;
    uint8_t value[LARGE_SIZE];
    test_lmdb_open(t->f);
    for (uint8_t version = 0; version <= 1; version++) {
        struct kv_txn *txn;
        assert_int_equal(kv_begin(kv, true, &txn), SG_OK);
        for (size_t row = 0; row < ROWS; row++) {
            struct span key = span_str(t->keys[2 * row]);
            assert_int_equal(kv_put(kv, txn, KV_STATE, key, value_of(row, version, value)), SG_OK);
            assert_int_equal(row % 9 == 0 ? SG_OK : kv_put(kv, txn, KV_LOG, key, span_str("entry")), SG_OK);
        }
        assert_int_equal(kv_commit(kv, txn), SG_OK);
    }
}

static void collect(struct tree *t, uint64_t number)
{
    const uint8_t *p = t->file + number * t->page_size;
    assert_true(t->pages_count < PAGES_MAX);
    t->pages[t->pages_count++] = number * t->page_size;
    for (size_t i = 0; u16(p + 10) == BRANCH && i < nodes_count(p); i++) {
        collect(t, size_of(node_at(p, i)));
    }
}

static int tree_make(void **state)
{
    static struct tree t;
    void *f;
    assert_int_equal(test_lmdb_make(&f), 0);
    t = (struct tree){.f = f};
    keys_make(&t);
    fill(&t);
    int fd = open(t.f->data, O_RDWR);
    assert_int_equal(ftruncate(fd, FILE_BYTES), 0);
    t.file = mmap(NULL, FILE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    assert_true(t.file != MAP_FAILED);
    assert_int_equal(close(fd), 0);
    t.page_size = u32(t.file + 40);
    const uint8_t *meta = t.file + (u64(t.file + t.page_size + 144) > u64(t.file + 144) ? t.page_size : 0);
    struct span name = key_of(node_at(t.file + u64(meta + 128) * t.page_size, KV_TABLES - 1));
    assert_true(span_is(name, lmdb_table_names[KV_STATE]));
    t.record_at = (size_t)(name.p + name.n - t.file);
    collect(&t, u64(t.file + t.record_at + 40));
    *state = &t;
    return 0;
}

static int tree_drop(void **state)
{
    struct tree *t = *state;
    void *f = t->f;
    assert_int_equal(munmap(t->file, FILE_BYTES), 0);
    kv_close(&t->f->kv);
    return test_lmdb_drop(&f);
}

/* row: ROWS or more if there must be none. Return true if the read neither failed nor ended. */
static bool expect(struct tree *t, enum sg_err err, struct span value, size_t row)
{
    uint8_t wanted[LARGE_SIZE];
    t->noticed += err == SG_CORRUPT;
    if (err != SG_CORRUPT) {
        assert_int_equal(err, row < ROWS ? SG_OK : SG_NOTFOUND);
        assert_true(row >= ROWS || span_eq(value, value_of(row, 1, wanted)));
    }
    return err == SG_OK;
}

/* Walk the rows with the prefix of row first, from that row on. */
static void walk(struct tree *t, struct kv_txn *txn, size_t first, size_t prefix_size, bool backwards)
{
    struct kv_cursor c;
    size_t row = first;
    kv_cursor_init(&c, &t->f->kv, txn, KV_STATE, span_of(t->keys[2 * first], prefix_size));
    if (backwards) {
        kv_cursor_backwards(&c);
    }
    for (bool goes_on = true; goes_on; row += backwards ? SIZE_MAX : 1) {
        enum sg_err err = kv_next(&c);
        goes_on =
            expect(t, err, c.value, prefix_size == 0 || row / PER_PREFIX == first / PER_PREFIX ? row : ROWS);
    }
    kv_cursor_release(&c);
}

static void read_all(struct tree *t)
{
    struct kv_txn *txn;
    assert_int_equal(kv_begin(&t->f->kv, false, &txn), SG_OK);
    for (size_t i = 0; i < (size_t)2 * ROWS; i++) {
        struct span value = SPAN_NONE;
        enum sg_err err = kv_get(&t->f->kv, txn, KV_STATE, span_str(t->keys[i]), &value);
        (void)expect(t, err, value, i % 2 == 0 ? i / 2 : ROWS);
    }
    for (size_t row = 0; row < ROWS; row += PER_PREFIX) {
        walk(t, txn, row, PREFIX_SIZE, false);
        walk(t, txn, row + PER_PREFIX - 1, PREFIX_SIZE, true);
    }
    walk(t, txn, 0, 0, false);
    kv_abort(&t->f->kv, txn);
}

static void try_bit(struct tree *t, size_t at, unsigned bit)
{
    t->file[at] ^= (uint8_t)(1u << bit);
    read_all(t);
    t->file[at] ^= (uint8_t)(1u << bit);
}

static void an_intact_tree_raises_no_alarm(void **state)
{
    struct tree *t = *state;
    read_all(t);
    assert_int_equal(t->noticed, 0);
}

/* Other tables' pages and old versions of a page are one bit away from it. */
static void a_wrong_page_number_is_noticed(void **state)
{
    struct tree *t = *state;
    const uint8_t *root = t->file + t->pages[0];
    for (unsigned bit = 0; bit < 8; bit++) {
        try_bit(t, t->record_at + 6, bit);
        try_bit(t, t->record_at + 40, bit);
        for (size_t i = 0; i < nodes_count(root); i++) {
            try_bit(t, (size_t)(node_at(root, i) - t->file), bit);
        }
    }
    assert_true(t->noticed > 0);
}

static void an_old_version_of_a_leaf_is_refused(void **state)
{
    struct tree *t = *state;
    uint8_t *branch = t->file + t->pages[u16(t->file + t->record_at + 6) - 2];
    uint8_t *pointer = branch + u16(branch + HEAD_SIZE);
    for (uint16_t page = ENDS; page < PAGES_MAX; page++) {
        memcpy(pointer, &page, sizeof page);
        read_all(t);
    }
}

/* A checksum finds what is wrong in a value, so these bits are in headers, pointers and keys. */
static void no_flipped_bit_gives_a_false_result(void **state)
{
    struct tree *t = *state;
    const char *flips = getenv("FLIPS");
    unsigned seed = 1;
    for (unsigned long n = flips != NULL ? strtoul(flips, NULL, 10) : 600; n > 0; n--) {
        const uint8_t *page = t->file + t->pages[(size_t)rand_r(&seed) % t->pages_count];
        size_t i = (size_t)rand_r(&seed) % nodes_count(page);
        size_t byte = (size_t)rand_r(&seed);
        const uint8_t *places[] = {
            page + 10 + byte % 6, page + HEAD_SIZE + 2 * i + byte % 2, node_at(page, i) + byte % NODE_SIZE,
            node_at(page, i) + NODE_SIZE + byte % 15, node_at(page, i) + NODE_SIZE + 8 + byte % 7};
        try_bit(t, (size_t)(places[n % 5] - t->file), (unsigned)rand_r(&seed) % 8);
    }
    assert_true(t->noticed > 0);
}

/* Only its group has to be rebuilt, and the process goes on. */
static void a_wrong_key_damages_only_its_record(void **state)
{
    struct tree *t = *state;
    const uint8_t *leaf = t->file + t->pages[t->pages_count - 1];
    for (size_t i = 0; i < nodes_count(leaf); i += 3) {
        for (unsigned bit = 0; bit < 8; bit++) {
            t->noticed = 0;
            try_bit(t, (size_t)(node_at(leaf, i) - t->file) + NODE_SIZE + 12, bit);
            assert_true(t->noticed > 0);
        }
    }
    assert_false(kv_is_broken(&t->f->kv));
}

/* The last row of a prefix can take the next prefix and still be in order. */
static void a_row_that_leaves_its_prefix_is_missed(void **state)
{
    struct tree *t = *state;
    for (size_t n = 0; n < t->pages_count; n++) {
        const uint8_t *page = t->file + t->pages[n];
        for (size_t i = 0; u16(page + 10) == LEAF && i < nodes_count(page); i++) {
            const uint8_t *key = key_of(node_at(page, i)).p;
            if (key[PREFIX_SIZE + 3] == '8' || key[PREFIX_SIZE + 3] == '0') {
                try_bit(t, (size_t)(key - t->file) + PREFIX_SIZE - 1, 0);
            }
        }
    }
    assert_true(t->noticed > 0);
}

/* Ended readers are kept for reuse, with their cursors and checked leaves. */
static void a_reused_reader_sees_the_newest_commit(void **state)
{
    struct tree *t = *state;
    struct kv *kv = &t->f->kv;
    struct span key = span_str(t->keys[2]);
    for (uint8_t version = 0; version < 4; version++) {
        struct kv_txn *txn;
        struct span value;
        assert_int_equal(kv_begin(kv, true, &txn), SG_OK);
        for (enum kv_table table = 0; table < KV_TABLES; table++) {
            assert_int_equal(kv_put(kv, txn, table, key, span_of(&version, 1)), SG_OK);
        }
        assert_int_equal(kv_commit(kv, txn), SG_OK);
        assert_int_equal(kv_begin(kv, false, &txn), SG_OK);
        for (enum kv_table table = 0; table < KV_TABLES; table++) {
            assert_int_equal(kv_get(kv, txn, table, key, &value), SG_OK);
            assert_true(span_eq(value, span_of(&version, 1)));
        }
        kv_abort(kv, txn);
    }
}

static void quiet(void *impl, enum log_level level, const char *line)
{
    (void)impl;
    (void)level;
    (void)line;
}

int main(void)
{
    logger_set_sink(quiet, NULL, NULL);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(an_intact_tree_raises_no_alarm, tree_make, tree_drop),
        cmocka_unit_test_setup_teardown(a_wrong_page_number_is_noticed, tree_make, tree_drop),
        cmocka_unit_test_setup_teardown(an_old_version_of_a_leaf_is_refused, tree_make, tree_drop),
        cmocka_unit_test_setup_teardown(no_flipped_bit_gives_a_false_result, tree_make, tree_drop),
        cmocka_unit_test_setup_teardown(a_wrong_key_damages_only_its_record, tree_make, tree_drop),
        cmocka_unit_test_setup_teardown(a_row_that_leaves_its_prefix_is_missed, tree_make, tree_drop),
        cmocka_unit_test_setup_teardown(a_reused_reader_sees_the_newest_commit, tree_make, tree_drop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
