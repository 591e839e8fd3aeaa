/* A lane's store is opened: one that is to be believed no more is made anew, with what was promised. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "storage/lmdb/lmdb_trap.h"
#include "storage/log.h"
#include "supervisor/daemon/store.h"
#include "supervisor/node/cluster/identity.h"
#include "tests/support/test_lmdb.h"

#define GROUP 231380104u

static void fill(struct test_lmdb *f)
{
    struct kv_txn *txn;
    test_lmdb_open(f);
    assert_int_equal(kv_begin(&f->kv, true, &txn), SG_OK);
    assert_int_equal(meta_keep(&f->kv, txn, META_IDENTITY, span_str("it is me")), SG_OK);
    assert_int_equal(log_hard_state_put(&f->kv, txn, GROUP, (struct log_hard_state){7, 2}), SG_OK);
    assert_int_equal(kv_put(&f->kv, txn, KV_STATE, span_str("row"), span_str("value")), SG_OK);
    assert_int_equal(kv_commit(&f->kv, txn), SG_OK);
}

static bool has(const struct test_lmdb *f, const char *name)
{
    char path[sizeof f->store + 32];
    (void)snprintf(path, sizeof path, "%s/%s", f->store, name);
    return access(path, F_OK) == 0;
}

/* is_certain: as lane.c says it of a store whose pages were all found whole, and which has damage all the same. */
static void a_look_is_believed_until_somebody_knows_better(void **state)
{
    (void)state;
    for (int is_certain = 0; is_certain <= 1; is_certain++) {
        void *made;
        struct disk journal;
        struct kv_txn *txn;
        struct log_hard_state hs;
        assert_int_equal(test_lmdb_make(&made), 0);
        struct test_lmdb *f = made;
        const struct lmdb_options options = {.dir = f->store, .name = "lane-0"};
        fill(f);
        kv_suspect(&f->kv, is_certain != 0);
        kv_close(&f->kv);
        assert_true(has(f, LMDB_SUSPECT_NAME));
        assert_int_equal(store_open(&options, "n1", &f->kv, &journal, f->why, sizeof f->why), SG_OK);
        assert_true(f->kv.was_looked_at);
        assert_int_equal(has(f, "damaged.mdb"), is_certain);
        assert_false(has(f, LMDB_SUSPECT_NAME));
        assert_false(has(f, LMDB_DISTRUST_NAME));
        assert_int_equal(test_lmdb_get(&f->kv, "row"), is_certain ? SG_NOTFOUND : SG_OK);
        assert_int_equal(kv_begin(&f->kv, false, &txn), SG_OK);
        assert_int_equal(log_hard_state_get(&f->kv, txn, GROUP, &hs), SG_OK);
        assert_int_equal(hs.term, 7);
        assert_int_equal(hs.voted_for, 2);
        kv_abort(&f->kv, txn);
        journal.ops->close(journal.impl);
        kv_close(&f->kv);
        assert_int_equal(test_lmdb_drop(&made), 0);
    }
}

/* Every version of the record, and not its copy. */
static void spoil_identity(const struct test_lmdb *f)
{
    static const char record[] = "n" META_IDENTITY "it is me";
    char at[sizeof record - 1];
    size_t found = 0;
    int fd = open(f->data, O_RDWR);
    assert_true(fd >= 0);
    for (off_t from = 0; pread(fd, at, sizeof at, from) == (ssize_t)sizeof at; from++) {
        if (memcmp(at, record, sizeof at) == 0) {
            assert_int_equal(pwrite(fd, "I", 1, from + (off_t)sizeof "n" META_IDENTITY - 1), 1);
            found++;
        }
    }
    assert_true(found > 0);
    assert_int_equal(close(fd), 0);
}

/* Nobody else could tell it, and a directory without it is one that has promised nothing. */
static void a_damaged_identity_has_a_copy(void **state)
{
    struct test_lmdb *f = *state;
    const struct lmdb_options options = {.dir = f->store, .name = "lane-0"};
    struct disk journal;
    struct kv_txn *txn;
    struct span value;
    fill(f);
    kv_suspect(&f->kv, true);
    kv_close(&f->kv);
    spoil_identity(f);
    for (int is_anew = 0; is_anew <= 1; is_anew++) {
        enum sg_err err = is_anew ? store_open(&options, "n1", &f->kv, &journal, f->why, sizeof f->why)
                                  : test_lmdb_open_as(f, false, &f->kv);
        assert_int_equal(err, SG_OK);
        assert_int_equal(kv_begin(&f->kv, false, &txn), SG_OK);
        assert_int_equal(meta_get(&f->kv, txn, META_IDENTITY, &value), SG_OK);
        assert_true(span_is(value, "it is me"));
        kv_abort(&f->kv, txn);
        kv_close(&f->kv);
    }
    journal.ops->close(journal.impl);
    assert_true(has(f, "damaged.mdb"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_look_is_believed_until_somebody_knows_better),
        cmocka_unit_test_setup_teardown(a_damaged_identity_has_a_copy, test_lmdb_make, test_lmdb_drop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
