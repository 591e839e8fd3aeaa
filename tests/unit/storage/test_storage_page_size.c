/* A store keeps the page size of the machine that created it, and opens on any other. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "storage/lmdb/lmdb_pages.h"
#include "tests/support/test_lmdb.h"

#define ROWS 300
#define AT_PAGE_SIZE 40

static void put_at(int fd, size_t at, uint64_t value, size_t size)
{
    uint16_t v16 = (uint16_t)value;
    uint32_t v32 = (uint32_t)value;
    const void *p = size == 2 ? (const void *)&v16 : size == 4 ? (const void *)&v32 : (const void *)&value;
    assert_int_equal(pwrite(fd, p, size, (off_t)at), size);
}

/* Write the two meta pages of an empty store, as LMDB does on a machine with this page size. */
static void create_empty(const struct test_lmdb *f, size_t page_size)
{
    assert_int_equal(mkdir(f->store, 0700), 0);
    int fd = open(f->data, O_WRONLY | O_CREAT, 0600);
    assert_int_equal(ftruncate(fd, (off_t)(2 * page_size)), 0);
    for (size_t page = 0; page < 2; page++) {
        size_t at = page * page_size;
        put_at(fd, at, page, 8);
        put_at(fd, at + 10, 0x08, 2);       /* A meta page. */
        put_at(fd, at + 16, 0xBEEFC0DE, 4); /* Magic and version. */
        put_at(fd, at + 20, 1, 4);
        put_at(fd, at + AT_PAGE_SIZE, page_size, 4);
        put_at(fd, at + 44, 0x08, 2);       /* The free list has integer keys. */
        put_at(fd, at + 80, UINT64_MAX, 8); /* Neither tree has a root. */
        put_at(fd, at + 128, UINT64_MAX, 8);
        put_at(fd, at + 136, 1, 8); /* The last page. */
    }
    assert_int_equal(close(fd), 0);
}

static enum sg_err check(struct test_lmdb *f, size_t page_size)
{
    struct lmdb_pages pages;
    assert_int_equal(lmdb_pages_open(f->store, &pages, f->why, sizeof f->why), SG_OK);
    assert_int_equal(pages.page_size, page_size);
    enum sg_err err = lmdb_pages_check(&pages, f->why, sizeof f->why);
    lmdb_pages_close(&pages);
    return err;
}

static void fill_and_read(struct test_lmdb *f)
{
    static const uint8_t value[300];
    struct kv_txn *txn;
    char key[16];
    test_lmdb_open(f);
    assert_int_equal(kv_begin(&f->kv, true, &txn), SG_OK);
    for (int i = 0; i < ROWS; i++) {
        (void)snprintf(key, sizeof key, "row %d", i);
        assert_int_equal(kv_put(&f->kv, txn, KV_STATE, span_str(key), span_of(value, sizeof value)), SG_OK);
    }
    assert_int_equal(kv_commit(&f->kv, txn), SG_OK);
    kv_close(&f->kv);
    test_lmdb_open(f);
    for (int i = 0; i <= ROWS; i++) {
        (void)snprintf(key, sizeof key, "row %d", i);
        assert_int_equal(test_lmdb_get(&f->kv, key), i < ROWS ? SG_OK : SG_NOTFOUND);
    }
    kv_close(&f->kv);
}

static void any_page_size_opens(void **state)
{
    (void)state;
    for (size_t page_size = 4096; page_size <= 32768; page_size *= 2) {
        void *made;
        assert_int_equal(test_lmdb_make(&made), 0);
        struct test_lmdb *f = made;
        create_empty(f, page_size);
        fill_and_read(f);
        assert_int_equal(check(f, page_size), SG_OK);

        /* The rebuild must still find the pages when the recorded size is damaged. */
        int fd = open(f->data, O_WRONLY);
        put_at(fd, AT_PAGE_SIZE, page_size | 1, 4);
        assert_int_equal(check(f, page_size), SG_CORRUPT);
        put_at(fd, page_size, 0, 8);
        assert_int_equal(check(f, page_size), SG_CORRUPT);
        assert_int_equal(close(fd), 0);
        assert_int_equal(test_lmdb_drop(&made), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(any_page_size_opens)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
