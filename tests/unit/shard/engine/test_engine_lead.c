/* What a leader sends to a replica that lags, to whom it gives its leadership, and how
 * its log gets shorter. One replica, peers played by the test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "proto/base/mem.h"
#include "shard/engine/engine.h"
#include "tests/support/engine_rig.h"
#include "tests/support/guard_check.h"

/* Node 3 has nothing behind this index. */
static void lags(struct rig *r, uint64_t last_index)
{
    struct message m = {.kind = MESSAGE_APPEND_ENTRIES_RESULT};
    m.append_entries_result = (struct message_append_entries_result){.version = 1,
                                                                     .term = rig_status(r).term,
                                                                     .rejected = rig_status(r).last_index -
                                                                                 1, /* Before the barrier. */
                                                                     .last_log_index = last_index,
                                                                     .features = 1};
    rig_receive(r, 3, &m);
    rig_run(r);
}

/* Follows node 2, which has committed entries 2 to last, all of term 1. */
static void follow(struct rig *r, uint64_t last)
{
    enum { PIECE = 250 };
    static uint64_t terms[PIECE];
    for (size_t i = 0; i < PIECE; i++) {
        terms[i] = 1;
    }
    for (uint64_t at = 1; at < last;) {
        size_t n = last - at < PIECE ? (size_t)(last - at) : PIECE;
        rig_append(r, 2, 1, at, 1, at + n, terms, n);
        rig_run(r);
        at += n;
    }
    rig_advance(r, 100);
    assert_int_equal(rig_status(r).applied_index, last);
}

/* Four entries of a megabyte each, of terms 1, 2, 2, 2: they go out in pieces of two, and each
 * piece tells the term of the entry before it, or it would be refused. */
static void a_piece_says_the_term_before_it(void **state)
{
    static const uint64_t terms[] = {1, 2, 2, 2};
    struct kv_txn *txn;
    (void)state;
    struct rig *r = rig_new(3);
    uint8_t *large = mem_zalloc(1, ENTRY_SIZE_MAX_BYTES);
    assert_int_equal(kv_begin(&r->kv, true, &txn), SG_OK);
    for (size_t i = 0; i < 4; i++) {
        struct log_entry e = {2 + i, terms[i], RAFT_COMMAND, span_of(large, ENTRY_SIZE_MAX_BYTES - 64)};
        assert_int_equal(log_append(&r->kv, txn, RIG_GROUP, &e, 1), SG_OK);
    }
    assert_int_equal(kv_commit(&r->kv, txn), SG_OK);
    mem_free(large);
    rig_store_hard_state(r, 2, 2);
    assert_int_equal(rig_open(r), SG_OK);
    rig_lead(r);
    rig_forget_sent(r);
    lags(r, 1);
    size_t pieces = 0;
    for (const struct message *m; (m = rig_take(r, MESSAGE_APPEND_ENTRIES)) != NULL;) {
        uint64_t prev = m->append_entries.prev_log_index;
        if (prev >= 1 && prev <= 5 && m->append_entries.entries_count > 0) {
            assert_int_equal(m->append_entries.prev_log_term, prev == 1 ? 1 : terms[prev - 2]);
            pieces += prev > 1 ? 1 : 0;
        }
    }
    assert_true(pieces >= 1);
    rig_free(r);
}

/* Else nobody leads until the one that was chosen has caught up. */
static void leadership_goes_to_who_is_furthest(void **state)
{
    (void)state;
    for (uint64_t first = 2; first <= 3; first++) {
        struct rig *r = rig_new(3);
        assert_int_equal(rig_open(r), SG_OK);
        rig_lead(r);
        uint64_t term = rig_status(r).term;
        rig_ack(r, 5 - first, term, rig_status(r).last_index);
        rig_run(r);
        assert_true(rig_propose(r));
        rig_run(r);
        rig_ack(r, first, term, rig_status(r).last_index);
        rig_run(r);
        assert_int_equal(group_transfer(r->group, 0), SG_OK);
        assert_int_equal(rig_status(r).transferee, first);
        rig_free(r);
    }
}

static void wants_rows(struct rig *r, uint64_t from, uint64_t index)
{
    struct message m = {.kind = MESSAGE_COMPARE};
    m.compare =
        (struct message_compare){.kind = COMPARE_ROWS_WANTED, .term = rig_status(r).term, .index = index};
    rig_receive(r, from, &m);
    rig_run(r);
}

/* One without rows would give it away again: it gets it only if nobody else is there. */
static void leadership_goes_to_who_has_rows(void **state)
{
    (void)state;
    for (uint64_t without = 2; without <= 3; without++) {
        struct rig *r = rig_new(3);
        assert_int_equal(rig_open(r), SG_OK);
        rig_lead(r);
        uint64_t term = rig_status(r).term;
        rig_ack(r, 5 - without, term, rig_status(r).last_index);
        rig_run(r);
        assert_true(rig_propose(r));
        rig_run(r);
        rig_ack(r, without, term, rig_status(r).last_index); /* It is further. */
        wants_rows(r, without, 1);
        assert_int_equal(rig_status(r).transferee, 0);
        assert_int_equal(group_transfer(r->group, 0), SG_OK);
        assert_int_equal(rig_status(r).transferee, 5 - without);
        rig_free(r);
    }
}

/* A replica that waits for an entry that never was needs another term. Whoever else asks, or
 * asks for what there is, must not depose anybody; nor when nobody could be elected. */
static void a_new_term_is_begun_for_a_replica_only(void **state)
{
    static const struct {
        uint64_t from, behind;
        bool is_heard, begins;
    } rows[] = {{3, 1, true, true}, {3, 0, true, false}, {4, 1, true, false}, {3, 1, false, false}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct rig *r = rig_new(3);
        assert_int_equal(rig_open(r), SG_OK);
        rig_lead(r);
        uint64_t term = rig_status(r).term;
        uint64_t last = rig_status(r).last_index;
        rig_ack(r, 3, term, last);
        rig_run(r);
        for (int k = 0; k < 10; k++) { /* Node 3 answers all the time. */
            rig_advance(r, HEARTBEAT_MS);
            rig_ack(r, rows[i].is_heard ? 2 : 3, term, last);
            rig_run(r);
        }
        wants_rows(r, rows[i].from, last + rows[i].behind);
        assert_true(rig_status(r).is_leader);
        assert_int_equal(rig_status(r).transferee, rows[i].begins ? 2 : 0);
        rig_free(r);
    }
}

/* However long it is: a transaction deletes so many entries, and the next one goes on. */
static void a_log_is_trimmed_to_its_end(void **state)
{
    struct log_bounds bounds;
    struct kv_txn *txn;
    (void)state;
    struct rig *r = rig_new(3);
    assert_int_equal(rig_open(r), SG_OK);
    r->group->o.trailing_entries = 3ull * TRIM_ENTRIES_MAX;
    follow(r, 6ull * TRIM_ENTRIES_MAX);
    assert_int_equal(rig_status(r).first_index, 1);
    r->group->o.trailing_entries = TRAILING_ENTRIES_MIN;
    r->group->log_bytes = LOG_SIZE_SOFT_BYTES + 1;
    rig_append(r, 2, 1, rig_status(r).last_index, 1, rig_status(r).last_index, NULL, 0);
    rig_advance(r, 100);
    uint64_t first = rig_status(r).first_index;
    assert_true(first > 3ull * TRIM_ENTRIES_MAX);
    assert_int_equal(kv_begin(&r->kv, false, &txn), SG_OK);
    assert_int_equal(log_bounds(&r->kv, txn, RIG_GROUP, &bounds), SG_OK);
    kv_abort(&r->kv, txn);
    assert_int_equal(bounds.first, first);
    rig_free(r);
}

static void put_mark(struct rig *r, uint64_t index, uint64_t trim_upto)
{
    struct log_entry first;
    struct bytes conf = BYTES_NONE;
    struct log_mark mark = {.index = index, .term = 1, .conf_index = 1};
    struct kv_txn *txn;
    assert_int_equal(kv_begin(&r->kv, true, &txn), SG_OK);
    if (trim_upto > 0) {
        assert_int_equal(log_get(&r->kv, txn, RIG_GROUP, 1, &first), SG_OK);
        bytes_set(&conf, first.data);
    } else {
        assert_int_equal(log_mark_get(&r->kv, txn, RIG_GROUP, &mark), SG_OK);
        bytes_set(&conf, mark.conf);
        mark.index = index;
    }
    mark.conf = span_bytes(&conf);
    assert_int_equal(log_mark_put(&r->kv, txn, RIG_GROUP, &mark), SG_OK);
    assert_int_equal(log_trim(&r->kv, txn, RIG_GROUP, trim_upto, SIZE_MAX, NULL), SG_OK);
    assert_int_equal(kv_commit(&r->kv, txn), SG_OK);
    bytes_release(&conf);
}

/* An entry that neither the log has nor the snapshot stands for is lost. */
static void a_log_begins_where_its_mark_ends(void **state)
{
    (void)state;
    struct rig *r = rig_new(3);
    assert_int_equal(rig_open(r), SG_OK);
    follow(r, 6);
    rig_close(r);
    put_mark(r, 3, 3);
    assert_int_equal(rig_open(r), SG_OK);
    assert_int_equal(rig_status(r).first_index, 4);
    rig_close(r);
    put_mark(r, 2, 0);
    assert_int_equal(rig_open(r), SG_CORRUPT);
    rig_free(r);
}

/* Rows that a leader does not believe itself are nobody's snapshot. */
static void distrusted_rows_are_not_handed_on(void **state)
{
    (void)state;
    for (int distrusts = 0; distrusts < 2; distrusts++) {
        struct rig *r = rig_new(3);
        assert_int_equal(rig_open(r), SG_OK);
        follow(r, 4ull * TRAILING_ENTRIES_MIN);
        assert_true(rig_status(r).first_index > 2);
        rig_lead(r);
        if (distrusts == 1) {
            group_rows_lost(r->group, "in a test");
            rig_run(r);
            assert_true(rig_status(r).is_rebuilding);
            assert_true(rig_status(r).is_leader);
        }
        rig_forget_sent(r);
        lags(r, 1);
        rig_advance(r, HEARTBEAT_MS);
        assert_int_equal(rig_count_sent(r, MESSAGE_SNAPSHOT_CHUNK) > 0, distrusts == 0);
        rig_free(r);
    }
}

/* What was applied here was perhaps answered: rows of less are of no use, nor are those
 * of an index that this log has not or has of another term. */
static void rows_never_go_back(void **state)
{
    (void)state;
    struct rig *r = rig_new(3);
    assert_int_equal(rig_open(r), SG_OK);
    follow(r, 5);
    rig_append(r, 2, 1, 5, 1, 5, (const uint64_t[]){1}, 1); /* 6 is not committed. */
    rig_run(r);
    assert_false(rebuild_fits(r->group, 5, 1)); /* Its own are good. */
    group_rows_lost(r->group, "in a test");
    rig_run(r);
    assert_false(rebuild_fits(r->group, 4, 1));
    assert_true(rebuild_fits(r->group, 5, 1));
    assert_false(rebuild_fits(r->group, 5, 2));
    assert_true(rebuild_fits(r->group, 6, 1));
    assert_false(rebuild_fits(r->group, 7, 1));
    rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_piece_says_the_term_before_it),
        cmocka_unit_test(leadership_goes_to_who_is_furthest),
        cmocka_unit_test(leadership_goes_to_who_has_rows),
        cmocka_unit_test(a_new_term_is_begun_for_a_replica_only),
        cmocka_unit_test(a_log_is_trimmed_to_its_end),
        cmocka_unit_test(a_log_begins_where_its_mark_ends),
        cmocka_unit_test(distrusted_rows_are_not_handed_on),
        cmocka_unit_test(rows_never_go_back),
    };
    guard_be_quiet();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
