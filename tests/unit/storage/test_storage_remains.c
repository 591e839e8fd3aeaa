/* A real store is damaged, page by page and bit by bit: what must not be forgotten is still
 * found, and whatever LMDB can't bear is noticed. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "proto/base/check.h"
#include "proto/base/limits.h"
#include "proto/base/mem.h"
#include "storage/journal/log_change.h"
#include "storage/memory/mem_disk.h"
#include "storage/memory/mem_kv.h"
#include "storage/lmdb/remains.h"
#include "storage/journal/replay.h"
#include "tests/support/test_lmdb.h"
#include "tests/support/test_random.h"

#define GROUPS 4
#define TERMS 4
#define ENTRIES 5 /* A term. */
#define PAGE 4096
#define ENDS 2 /* Pages that are no tree's. */

static const uint64_t groups[GROUPS] = {0, 11000015, 21000021, 999999992};

/* Whom a group votes for in a term. */
static uint64_t vote_of(size_t group, uint64_t term)
{
    return (group + term) % 3 + 1;
}

static uint64_t last_of(size_t group)
{
    return (uint64_t)TERMS * ENTRIES + group;
}

static void put_entries(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t first, uint64_t count,
                        uint64_t term)
{
    static const uint8_t data[6000] = {1};
    for (uint64_t i = first; i < first + count; i++) {
        struct log_entry e = {i, term, 1, span_of(data, i % 13 == 0 ? sizeof data : 40 + i)};
        assert_int_equal(log_append(kv, txn, group, &e, 1), SG_OK);
    }
}

/* What was replaced by a later term's leader does not count, however far it went. */
static void replace_entries(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t last, uint64_t term)
{
    put_entries(kv, txn, group, last + 1, 9, term);
    assert_int_equal(kv_commit(kv, txn), SG_OK);
    assert_int_equal(kv_begin(kv, true, &txn), SG_OK);
    assert_int_equal(log_truncate(kv, txn, group, last + 1), SG_OK);
    assert_int_equal(kv_commit(kv, txn), SG_OK);
}

/* Terms and entries of all groups in many commits, so that old versions lie about. */
static void fill(struct test_lmdb *f)
{
    struct kv_txn *txn;
    test_lmdb_open(f);
    for (uint64_t term = 1; term <= TERMS; term++) {
        for (size_t g = 0; g < GROUPS; g++) {
            for (uint64_t vote = 0; vote <= 1; vote++) {
                assert_int_equal(kv_begin(&f->kv, true, &txn), SG_OK);
                struct log_hard_state hs = {term, vote * vote_of(g, term)};
                assert_int_equal(log_hard_state_put(&f->kv, txn, groups[g], hs), SG_OK);
                if (vote == 1) {
                    uint64_t count = ENTRIES + (term == TERMS ? g : 0);
                    put_entries(&f->kv, txn, groups[g], (term - 1) * ENTRIES + 1, count, term);
                }
                for (int i = 0; i < 20; i++) { /* Rows, for a tree with branches. */
                    char key[64];
                    (void)snprintf(key, sizeof key, "row %zu %llu %d", g, (unsigned long long)term, i);
                    assert_int_equal(kv_put(&f->kv, txn, KV_STATE, span_str(key), span_of(key, sizeof key)),
                                     SG_OK);
                }
                assert_int_equal(meta_put(&f->kv, txn, "identity", span_str("it is me")), SG_OK);
                assert_int_equal(kv_commit(&f->kv, txn), SG_OK);
            }
            if (term == TERMS - 1) {
                assert_int_equal(kv_begin(&f->kv, true, &txn), SG_OK);
                replace_entries(&f->kv, txn, groups[g], (TERMS - 1ull) * ENTRIES, term);
            }
        }
    }
    kv_close(&f->kv);
}

static struct bytes file_read(const char *path)
{
    struct bytes b = BYTES_NONE;
    uint8_t piece[1 << 16];
    ssize_t n;
    int fd = open(path, O_RDONLY);
    assert_true(fd >= 0);
    while ((n = read(fd, piece, sizeof piece)) > 0) {
        bytes_append(&b, piece, (size_t)n);
    }
    assert_int_equal(close(fd), 0);
    return b;
}

static struct lmdb_pages pages_of(const struct bytes *b)
{
    return (struct lmdb_pages){b->p, b->n, PAGE};
}

/* All that was promised must come back. */
static void expect_all_of(const struct lmdb_pages *pages, bool is_last_exact)
{
    struct mem_kv *disk = mem_kv_new("anew");
    struct kv kv;
    struct kv_txn *txn;
    struct remains r;
    struct span value;
    char why[200] = "";
    mem_kv_open(disk, &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    enum sg_err err = remains_copy(pages, NULL, &kv, txn, &r, why, sizeof why);
    assert_string_equal(why, "");
    assert_int_equal(err, SG_OK);
    assert_int_equal(r.count, GROUPS);
    for (size_t g = 0; g < GROUPS; g++) {
        struct log_hard_state hs;
        assert_int_equal(r.groups[g].id, groups[g]);
        assert_int_equal(log_hard_state_get(&kv, txn, groups[g], &hs), SG_OK);
        assert_int_equal(hs.term, TERMS);
        assert_int_equal(hs.voted_for, vote_of(g, TERMS));
        assert_true(r.groups[g].last >= last_of(g));
        assert_true(!is_last_exact || r.groups[g].last == last_of(g));
    }
    assert_int_equal(meta_get(&kv, txn, "identity", &value), SG_OK);
    assert_true(span_is(value, "it is me"));
    remains_release(&r);
    kv_abort(&kv, txn);
    kv_close(&kv);
    mem_kv_free(disk);
}

static void expect_all(const struct bytes *file, bool is_last_exact)
{
    struct lmdb_pages pages = pages_of(file);
    expect_all_of(&pages, is_last_exact);
}

/* The newest vote and the newest entry are often there only. The store's note of how far it
 * has come is not taken over: what comes from here on is another journal's. */
static void the_journal_remembers_more(void **state)
{
    struct test_lmdb *f = *state;
    struct mem_disk *m = mem_disk_new();
    struct mem_kv *anew = mem_kv_new("anew");
    struct journal_batch batch = {.count = 0};
    struct log_entry entry = {500, TERMS + 5, 1, span_str("entry")};
    struct log_change change = {groups[1], true, {TERMS + 5, 2}, 0, 0, &entry, 1};
    struct log_hard_state hs;
    struct kv_txn *txn;
    struct remains r;
    struct disk disk;
    struct kv kv;
    char why[200] = "";
    uint64_t number = 0;
    fill(f);
    test_lmdb_open(f);
    assert_int_equal(kv_begin(&f->kv, true, &txn), SG_OK);
    assert_int_equal(replay_note(&f->kv, txn, 7, 3), SG_OK);
    assert_int_equal(kv_commit(&f->kv, txn), SG_OK);
    kv_close(&f->kv);
    struct bytes file = file_read(f->data);
    struct lmdb_pages pages = pages_of(&file);

    mem_kv_open(anew, &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(remains_copy(&pages, NULL, &kv, txn, &r, why, sizeof why), SG_CORRUPT);
    assert_string_equal(why,
                        "the journal is missing, along with votes and log entries that other nodes rely on");
    remains_release(&r);
    kv_abort(&kv, txn);
    kv_close(&kv);

    mem_disk_open(m, &disk);
    struct journal *j = journal_new(&(struct journal_options){.disk = &disk, .epoch = 7});
    log_change_record(&change, &batch);
    assert_int_equal(journal_write(j, &batch, &number), SG_OK);
    mem_kv_open(anew, &kv);
    assert_int_equal(kv_begin(&kv, true, &txn), SG_OK);
    assert_int_equal(remains_copy(&pages, &disk, &kv, txn, &r, why, sizeof why), SG_OK);
    assert_int_equal(log_hard_state_get(&kv, txn, groups[1], &hs), SG_OK);
    assert_int_equal(hs.term, TERMS + 5);
    assert_int_equal(hs.voted_for, 2);
    assert_int_equal(r.groups[1].last, 500);
    assert_int_equal(r.groups[2].last, last_of(2));
    assert_int_equal(replay_known(&kv, txn, &number, &number), SG_NOTFOUND);
    remains_release(&r);
    kv_abort(&kv, txn);
    kv_close(&kv);
    mem_kv_free(anew);
    journal_free(j);
    journal_batch_release(&batch);
    disk.ops->close(disk.impl);
    mem_disk_free(m);
    bytes_release(&file);
}

static enum sg_err check(const struct bytes *file)
{
    struct lmdb_pages pages = pages_of(file);
    char why[200] = "";
    enum sg_err err = lmdb_pages_check(&pages, why, sizeof why);
    assert_true(err == SG_OK || why[0] != '\0');
    return err;
}

/* Headers and pointers of each page in turn: ends, branches, leaves, large values, free lists. */
static void a_broken_header_hides_nothing(void **state)
{
    struct test_lmdb *f = *state;
    fill(f);
    struct bytes file = file_read(f->data);
    unsigned kinds = 0;
    size_t noticed = 0;
    assert_int_equal(check(&file), SG_OK);
    for (size_t at = 0; at < file.n; at += PAGE) {
        uint8_t head[24];
        memcpy(head, file.p + at, sizeof head);
        kinds |= head[10];
        memset(file.p + at, 0xa5, sizeof head);
        enum sg_err err = check(&file);
        assert_int_not_equal(err, SG_UNKNOWN); /* All records are there. */
        noticed += err == SG_CORRUPT;
        expect_all(&file, true);
        memcpy(file.p + at, head, sizeof head);
    }
    assert_int_equal(kinds & 0x0f, 0x0f); /* The test has met all kinds. */
    assert_true(noticed > 10);
    bytes_release(&file);
}

/* A page of which nothing is left: terms and votes stand in another one, too. How far a
 * log went does not, so then the store is not made anew. */
static void a_lost_page_takes_no_vote(void **state)
{
    struct test_lmdb *f = *state;
    fill(f);
    struct bytes file = file_read(f->data);
    size_t lost = 0;
    for (size_t at = (size_t)2 * PAGE; at < file.n; at += PAGE) {
        uint8_t page[PAGE];
        memcpy(page, file.p + at, PAGE);
        memset(file.p + at, 0, PAGE);
        enum sg_err err = check(&file);
        lost += err == SG_UNKNOWN;
        if (err == SG_CORRUPT) { /* No records were there. */
            expect_all(&file, true);
        }
        memcpy(file.p + at, page, PAGE);
    }
    assert_true(lost > 5);
    bytes_release(&file);
}

/* In a child, which may die of it. */
static void open_quietly(struct test_lmdb *f)
{
    struct rlimit none = {0, 0};
    int nowhere = open("/dev/null", O_WRONLY);
    static const int signals[] = {SIGABRT, SIGBUS, SIGFPE, SIGSEGV};
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        (void)signal(signals[i], SIG_DFL); /* cmocka would go on with the test. */
    }
    (void)setrlimit(RLIMIT_CORE, &none);
    (void)dup2(nowhere, STDERR_FILENO);
    if (test_lmdb_open_as(f, false, &f->kv) != SG_OK) {
        _exit(1);
    }
}

/* In a child: open it, read everything, write something. */
static void use(struct test_lmdb *f)
{
    struct kv_txn *txn;
    struct kv_cursor c;
    enum sg_err err;
    open_quietly(f);
    if (kv_begin(&f->kv, true, &txn) != SG_OK) {
        _exit(1);
    }
    for (enum kv_table table = 0; table < KV_TABLES; table++) {
        kv_cursor_init(&c, &f->kv, txn, table, SPAN_NONE);
        while ((err = kv_next(&c)) == SG_OK || (err == SG_CORRUPT && c.key.n > 0)) {
        }
        kv_cursor_release(&c);
        if (err != SG_NOTFOUND) {
            _exit(1);
        }
    }
    for (uint64_t i = 0; i < 90; i++) {
        char key[64];
        (void)snprintf(key, sizeof key, "row %llu more", (unsigned long long)i);
        if (kv_put(&f->kv, txn, (enum kv_table)(i % KV_TABLES), span_str(key), span_str(key)) != SG_OK) {
            _exit(1);
        }
    }
    _exit(kv_commit(&f->kv, txn) == SG_OK ? 0 : 1);
}

static int wait_for(pid_t pid)
{
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status;
}

static void a_flipped_bit_is_noticed_when_it_matters(void **state)
{
    struct test_lmdb *f = *state;
    struct test_random random = {.state = 7};
    char path[sizeof f->data];
    size_t died = 0;
    fill(f);
    struct bytes file = file_read(f->data);
    CHECK(file.n >= PAGE);
    (void)snprintf(path, sizeof path, "%s", f->data);
    for (int i = 0; i < 400; i++) {
        /* Half of them where headers and pointers are. */
        size_t page = (size_t)test_random_below(&random, file.n / PAGE);
        size_t at = page * PAGE + (size_t)test_random_below(&random, i % 2 == 0 ? 64 : PAGE);
        uint8_t bit = (uint8_t)(1u << test_random_below(&random, 8));
        file.p[at] ^= bit;
        int fd = open(path, O_WRONLY | O_TRUNC);
        assert_int_equal(write(fd, file.p, file.n), file.n);
        assert_int_equal(close(fd), 0);
        pid_t pid = fork();
        if (pid == 0) {
            use(f);
        }
        int status = wait_for(pid);
        if (status != 0) {
            died++;
            if (check(&file) == SG_OK) {
                fail_msg("byte %zu of page %zu, bit %#x: LMDB can't use it (status %#x)", at % PAGE, page,
                         bit, status);
            }
        }
        expect_all(&file, false);
        file.p[at] ^= bit;
    }
    print_message("%zu of 400\n", died);
    assert_true(died > 10);
    bytes_release(&file);
}

/* In a child: bits flip in the pages that LMDB has mapped, and it goes on writing. */
static void write_on(struct test_lmdb *f, struct test_random random, size_t pages_count)
{
    static const uint8_t data[20000] = {7};
    open_quietly(f);
    int fd = open(f->data, O_RDWR);
    for (int flips = 0; flips < 4; flips++) {
        uint8_t byte;
        uint64_t page = ENDS + test_random_below(&random, pages_count - ENDS);
        off_t at = (off_t)(page * PAGE + test_random_below(&random, flips % 2 == 0 ? 64 : PAGE));
        if (pread(fd, &byte, 1, at) != 1) {
            _exit(1);
        }
        byte ^= (uint8_t)(1u << test_random_below(&random, 8));
        if (pwrite(fd, &byte, 1, at) != 1) {
            _exit(1);
        }
    }
    for (int i = 0; i < 150; i++) {
        struct kv_txn *txn;
        char key[64];
        enum kv_table table = (enum kv_table)(i % KV_TABLES);
        enum sg_err err = kv_begin(&f->kv, true, &txn);
        for (int k = 0; err == SG_OK && k < 12; k++) {
            size_t size = test_random_below(&random, test_random_below(&random, 9) == 0 ? sizeof data : 300);
            (void)snprintf(key, sizeof key, "row %d %d %d", (int)test_random_below(&random, GROUPS),
                           (int)test_random_below(&random, TERMS + 1), (int)test_random_below(&random, 20));
            err = test_random_below(&random, 3) == 0
                      ? kv_del(&f->kv, txn, table, span_str(key))
                      : kv_put(&f->kv, txn, table, span_str(key), span_of(data, size));
        }
        if (err != SG_OK || kv_commit(&f->kv, txn) != SG_OK) {
            _exit(1);
        }
    }
    _exit(0);
}

/* LMDB makes other damage of the first: pages that are used twice, sizes that are true by now. A store that is
 * found whole is whole: else a node would end and start again and again. */
static void a_store_that_was_written_on_is_looked_at_well(void **state)
{
    struct test_lmdb *f = *state;
    bool is_long = getenv("LONG") != NULL;
    struct test_random random = {.state = is_long ? (uint64_t)getpid() : 3};
    size_t found = 0;
    int count = is_long ? 3000 : 100;
    fill(f);
    struct bytes file = file_read(f->data);
    for (int i = 0; i < count; i++) {
        int fd = open(f->data, O_WRONLY | O_TRUNC);
        assert_int_equal(write(fd, file.p, file.n), file.n);
        assert_int_equal(close(fd), 0);
        struct test_random own = {.state = test_random_next(&random)};
        pid_t pid = fork();
        if (pid == 0) {
            write_on(f, own, file.n / PAGE);
        }
        (void)wait_for(pid);
        struct lmdb_pages pages;
        char why[400] = "";
        if (lmdb_pages_open(f->store, &pages, why, sizeof why) != SG_OK) {
            fail_msg("seed %llu: %s", (unsigned long long)own.state, why);
        }
        enum sg_err err = lmdb_pages_check(&pages, why, sizeof why);
        lmdb_pages_close(&pages);
        found += err != SG_OK;
        if (err == SG_OK) {
            pid = fork();
            if (pid == 0) {
                use(f);
            }
            int status = wait_for(pid);
            if (status != 0) {
                fail_msg("seed %llu: LMDB can't use it (status %#x)", (unsigned long long)own.state, status);
            }
        }
    }
    print_message("%zu of %d\n", found, count);
    assert_true(found > 10);
    bytes_release(&file);
}

/* A size that rotted becomes a true one when LMDB moves the record: what reads it refuses it for good, and nothing in
 * the pages is wrong but that nobody writes such records. */
static void a_record_of_an_impossible_size_is_noticed(void **state)
{
    struct test_lmdb *f = *state;
    struct kv_txn *txn;
    struct lmdb_pages pages;
    size_t size = RECORD_SIZE_MAX_BYTES + KV_CHECKSUM_SIZE;
    uint8_t *data = mem_zalloc(size + 1, 1);
    char why[400] = "";
    fill(f);
    for (size_t more = 0; more <= 1; more++) {
        test_lmdb_open(f);
        assert_int_equal(kv_begin(&f->kv, true, &txn), SG_OK);
        assert_int_equal(
            f->kv.ops->put(f->kv.impl, txn, KV_STATE, span_str("large"), span_of(data, size + more)), SG_OK);
        assert_int_equal(kv_commit(&f->kv, txn), SG_OK);
        kv_close(&f->kv);
        assert_int_equal(lmdb_pages_open(f->store, &pages, why, sizeof why), SG_OK);
        assert_int_equal(lmdb_pages_check(&pages, why, sizeof why), more == 0 ? SG_OK : SG_CORRUPT);
        lmdb_pages_close(&pages);
    }
    assert_non_null(strstr(why, "exceeds the maximum size"));
    mem_free(data);
}

/* A free page whose number rotted is written there. */
static void a_page_far_away_is_read_quickly(void **state)
{
    struct test_lmdb *f = *state;
    struct lmdb_pages pages;
    char why[400] = "";
    fill(f);
    struct bytes file = file_read(f->data);
    int fd = open(f->data, O_WRONLY);
    assert_int_equal(pwrite(fd, file.p + 2 * PAGE, PAGE, 1ll << 43), PAGE);
    assert_int_equal(close(fd), 0);
    assert_int_equal(lmdb_pages_open(f->store, &pages, why, sizeof why), SG_OK);
    assert_true(pages.n >= file.n && pages.n < file.n + (1u << 20));
    expect_all_of(&pages, true);
    lmdb_pages_close(&pages);
    bytes_release(&file);
}

/* LMDB would say that there is no such table, and the store would pass for a foreign one. */
static void a_damaged_name_of_a_table_is_noticed(void **state)
{
    struct test_lmdb *f = *state;
    fill(f);
    struct bytes file = file_read(f->data);
    size_t found = 0;
    for (size_t at = 0; at + 7 < file.n; at++) {
        if (memcmp(file.p + at, "state.1", 7) == 0) {
            file.p[at + 1] ^= 0x04;
            found++;
        }
    }
    assert_true(found > 0);
    struct lmdb_pages pages = pages_of(&file);
    char why[200] = "";
    assert_int_equal(lmdb_pages_check_ends(&pages, why, sizeof why), SG_CORRUPT);
    assert_non_null(strstr(why, "the name of a table"));
    expect_all(&file, true);
    bytes_release(&file);
}

/* As a damaged number of pages leaves it: reading 60 GB of nothing would take minutes. */
static void a_store_that_ends_in_nothing_is_read_quickly(void **state)
{
    struct test_lmdb *f = *state;
    struct lmdb_pages pages;
    char why[400] = "";
    fill(f);
    struct bytes file = file_read(f->data);
    assert_int_equal(truncate(f->data, 60ll << 30), 0);
    assert_int_equal(lmdb_pages_open(f->store, &pages, why, sizeof why), SG_OK);
    assert_true(pages.n >= file.n && pages.n < file.n + (1u << 20));
    assert_int_equal(lmdb_pages_check(&pages, why, sizeof why), SG_OK);
    lmdb_pages_close(&pages);
    bytes_release(&file);
}

/* Whatever is put and deleted: no whole store passes for a damaged one. */
static void a_whole_store_is_whole(void **state)
{
    struct test_lmdb *f = *state;
    struct test_random random = {.state = 11};
    static const uint8_t data[20000] = {7};
    test_lmdb_open(f);
    for (int i = 0; i < 300; i++) {
        struct kv_txn *txn;
        assert_int_equal(kv_begin(&f->kv, true, &txn), SG_OK);
        for (int k = 0; k < 40; k++) {
            uint8_t key[300];
            memset(key, 'k', sizeof key);
            be64_put(key, test_random_below(&random, 700));
            struct span name = span_of(key, 8 + be64_get(key) % 290);
            enum kv_table table = (enum kv_table)(be64_get(key) % KV_TABLES);
            size_t size = test_random_below(&random, test_random_below(&random, 9) == 0 ? sizeof data : 300);
            if (test_random_below(&random, i % 100 < 50 ? 3 : 2) == 0) {
                assert_int_equal(kv_del(&f->kv, txn, table, name), SG_OK);
            } else {
                assert_int_equal(kv_put(&f->kv, txn, table, name, span_of(data, size)), SG_OK);
            }
        }
        assert_int_equal(kv_commit(&f->kv, txn), SG_OK);
        if (i % 10 == 0) {
            struct bytes file = file_read(f->data);
            struct lmdb_pages pages = pages_of(&file);
            char why[200] = "";
            enum sg_err err = lmdb_pages_check(&pages, why, sizeof why);
            assert_string_equal(why, "");
            assert_int_equal(err, SG_OK);
            bytes_release(&file);
        }
    }
    kv_close(&f->kv);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_whole_store_is_whole, test_lmdb_make, test_lmdb_drop),
        cmocka_unit_test_setup_teardown(the_journal_remembers_more, test_lmdb_make, test_lmdb_drop),
        cmocka_unit_test_setup_teardown(a_broken_header_hides_nothing, test_lmdb_make, test_lmdb_drop),
        cmocka_unit_test_setup_teardown(a_lost_page_takes_no_vote, test_lmdb_make, test_lmdb_drop),
        cmocka_unit_test_setup_teardown(a_store_that_ends_in_nothing_is_read_quickly, test_lmdb_make,
                                        test_lmdb_drop),
        cmocka_unit_test_setup_teardown(a_damaged_name_of_a_table_is_noticed, test_lmdb_make, test_lmdb_drop),
        cmocka_unit_test_setup_teardown(a_flipped_bit_is_noticed_when_it_matters, test_lmdb_make,
                                        test_lmdb_drop),
        cmocka_unit_test_setup_teardown(a_record_of_an_impossible_size_is_noticed, test_lmdb_make,
                                        test_lmdb_drop),
        cmocka_unit_test_setup_teardown(a_page_far_away_is_read_quickly, test_lmdb_make, test_lmdb_drop),
        cmocka_unit_test_setup_teardown(a_store_that_was_written_on_is_looked_at_well, test_lmdb_make,
                                        test_lmdb_drop),
    };
    if (getenv("TMPDIR") == NULL && access("/dev/shm", W_OK) == 0) { /* Nothing here need be durable. */
        assert_int_equal(setenv("TMPDIR", "/dev/shm", 1), 0);
    }
    return cmocka_run_group_tests(tests, NULL, NULL);
}
