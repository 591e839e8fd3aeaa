/* A snapshot is installed in slices beside the rows that it replaces. */
#include <string.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shard/engine/engine.h"
#include "shard/engine/snapshot.h"
#include "tests/support/engine_rig.h"

#define ROWS 50u
#define SLICE 8u
#define INDEX 20u

static const uint64_t ones[] = {1, 1, 1};

static void append_row(struct bytes *out, struct digester *d, struct span key, struct span value)
{
    size_t from = out->n;
    be32_put(bytes_extend(out, 4), (uint32_t)key.n);
    be32_put(bytes_extend(out, 4), (uint32_t)value.n);
    bytes_append_span(out, key);
    bytes_append_span(out, value);
    digester_add(d, span_of(out->p + from, out->n - from));
}

static struct span row_key(uint32_t n, uint8_t key[5])
{
    key[0] = 2;
    be32_put(key + 1, n);
    return span_of(key, 5);
}

/* What applied_row_put() makes of it. */
static void encode_applied(const struct applied_row *row, struct bytes *out)
{
    struct rig *r = rig_new(0);
    struct kv_txn *txn;
    struct rows rows;
    struct span value;
    uint8_t key[APPLIED_KEY_SIZE];
    assert_int_equal(kv_begin(&r->kv, true, &txn), SG_OK);
    rows_init(&rows, &r->kv, txn, RIG_GROUP);
    assert_int_equal(applied_row_put(&rows, row), SG_OK);
    assert_int_equal(kv_get(&r->kv, txn, KV_STATE, applied_row_key(RIG_GROUP, key), &value), SG_OK);
    bytes_set(out, value);
    rows_release(&rows);
    kv_abort(&r->kv, txn);
    rig_free(r);
}

/* has_set: of a leader at level 2 or higher. */
static void send_snapshot(struct rig *r, bool has_set)
{
    static const uint64_t nodes[] = {1, 2, 3};
    struct bytes conf = BYTES_NONE;
    struct bytes spool = BYTES_NONE;
    struct bytes applied = BYTES_NONE;
    struct digester d;
    struct message m = {.kind = MESSAGE_SNAPSHOT_CHUNK, .group = RIG_GROUP};
    uint8_t key[5];
    conf_encode(nodes, 3, &conf);
    struct applied_row row = {
        .index = INDEX, .term = 2, .conf_index = 1, .conf = span_bytes(&conf), .has_set = has_set};
    for (uint32_t i = 0; i < ROWS && has_set; i++) {
        row.set += row_hash(RIG_GROUP, row_key(i, key), span_str("new"));
    }
    encode_applied(&row, &applied);
    digester_init(&d);
    append_row(&spool, &d, span_of("", 1), span_bytes(&applied));
    for (uint32_t i = 0; i < ROWS; i++) {
        append_row(&spool, &d, row_key(i, key), span_str("new"));
    }
    m.snapshot_chunk = (struct message_snapshot_chunk){.version = SNAPSHOT_VERSION,
                                                       .term = 2,
                                                       .transfer_id = 1,
                                                       .last_index = INDEX,
                                                       .last_term = 2,
                                                       .conf_index = 1,
                                                       .conf = span_bytes(&conf),
                                                       .total_size = spool.n,
                                                       .checksum = snapshot_checksum(&d),
                                                       .data = span_bytes(&spool)};
    rig_append(r, 2, 2, 3, 1, 3, NULL, 0); /* It leads. */
    rig_receive(r, 2, &m);
    bytes_release(&conf);
    bytes_release(&spool);
    bytes_release(&applied);
}

/* Entries 2 and 3 are applied: a row of its own. */
static struct rig *with_rows(size_t slice_rows)
{
    struct rig *r = rig_new(3);
    r->install_slice_rows = slice_rows;
    assert_int_equal(rig_open(r), SG_OK);
    rig_append(r, 2, 1, 1, 1, 3, ones, 2);
    rig_run(r);
    assert_int_equal(rig_status(r).applied_index, 3);
    return r;
}

struct seen {
    uint64_t applied;
    size_t rows;
    size_t elsewhere; /* At the place that is not the rows'. */
};

static struct seen look(struct rig *r)
{
    struct seen seen = {0};
    struct applied_row row;
    struct kv_cursor c;
    struct kv_txn *txn;
    struct rows rows;
    uint64_t place = 0;
    uint8_t prefix[8];
    assert_int_equal(kv_begin(&r->kv, false, &txn), SG_OK);
    rows_init(&rows, &r->kv, txn, RIG_GROUP);
    assert_int_equal(applied_row_get(&rows, &row), SG_OK);
    seen.applied = row.index;
    rows_cursor(&rows, &c, SPAN_NONE);
    while (kv_next(&c) == SG_OK) {
        seen.rows++;
    }
    kv_cursor_release(&c);
    assert_int_equal(rows_place(&rows, &place), SG_OK);
    be64_put(prefix, rows_place_other(place));
    kv_cursor_init(&c, &r->kv, txn, KV_STATE, span_of(prefix, sizeof prefix));
    while (kv_next(&c) == SG_OK) {
        seen.elsewhere++;
    }
    kv_cursor_release(&c);
    rows_release(&rows);
    kv_abort(&r->kv, txn);
    return seen;
}

/* One batch of the writer, and what follows on the loop. */
static bool one_batch(struct rig *r)
{
    bool any = test_loop_step(r->loop, WORKER_STORE);
    while (test_loop_turn(r->loop) > 0) {
    }
    return any;
}

static void old_rows_are_there_until_the_new_ones_are(void **state)
{
    (void)state;
    struct rig *r = with_rows(SLICE);
    size_t batches = 0;
    size_t most = 0;
    test_loop_hold(r->loop, WORKER_STORE);
    send_snapshot(r, true);
    while (test_loop_turn(r->loop) > 0) {
    }
    while (r->installed == 0 && one_batch(r)) {
        struct seen seen = look(r);
        assert_true(seen.applied == 3 || seen.applied == INDEX);
        assert_int_equal(seen.rows, seen.applied == 3 ? 1 : ROWS);
        assert_true(seen.elsewhere < most + SLICE + 1);
        most = seen.elsewhere > most ? seen.elsewhere : most;
        batches++;
    }
    assert_int_equal(r->installed, INDEX);
    assert_true(batches >= ROWS / SLICE);
    assert_int_equal(most, ROWS + 1);
    test_loop_release(r->loop, WORKER_STORE);
    rig_run(r);
    assert_int_equal(look(r).elsewhere, 0);
    rig_append(r, 2, 2, INDEX, 2, INDEX + 1, (const uint64_t[]){2}, 1); /* It goes on from there. */
    rig_run(r);
    assert_int_equal(look(r).applied, INDEX + 1);
    assert_int_equal(look(r).rows, ROWS + 1);
    rig_close(r);
    assert_int_equal(rig_open(r), SG_OK);
    assert_int_equal(rig_status(r).applied_index, INDEX + 1);
    rig_free(r);
}

/* After each number of slices (the one that the writer has is still written): as
 * before, and nothing is left of it. */
static void an_end_between_slices_leaves_the_old(void **state)
{
    (void)state;
    size_t before = 0;
    for (size_t n = 0; n < ROWS / SLICE + 6; n++) {
        struct rig *r = with_rows(SLICE);
        test_loop_hold(r->loop, WORKER_STORE);
        send_snapshot(r, true);
        while (test_loop_turn(r->loop) > 0) {
        }
        for (size_t i = 0; i < n; i++) {
            (void)one_batch(r);
        }
        rig_close(r);
        bool is_there = look(r).applied == INDEX;
        before += is_there ? 0 : 1;
        assert_int_equal(rig_open(r), SG_OK);
        rig_run(r);
        struct seen seen = look(r);
        assert_int_equal(seen.applied, is_there ? INDEX : 3);
        assert_int_equal(seen.rows, is_there ? ROWS : 1);
        assert_int_equal(seen.elsewhere, 0);
        if (!is_there) {
            send_snapshot(r, true);
            rig_run(r);
        }
        assert_int_equal(rig_status(r).applied_index, INDEX);
        assert_int_equal(look(r).rows, ROWS);
        rig_free(r);
    }
    assert_true(before >= ROWS / SLICE);
}

/* The log that a snapshot replaces is removed in slices, too, also by the next process; the new one goes on beside it. */
static void the_old_log_goes_in_slices(void **state)
{
    (void)state;
    static const uint64_t more[3 * SLICE] = {1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1, 1};
    for (int ends = 0; ends < 2; ends++) {
        struct rig *r = with_rows(SLICE);
        rig_append(r, 2, 1, 3, 1, 3, more, 12);
        rig_run(r);
        size_t before = mem_kv_count(r->disk, KV_LOG);
        test_loop_hold(r->loop, WORKER_STORE);
        send_snapshot(r, true);
        while (test_loop_turn(r->loop) > 0) {
        }
        while (r->installed == 0) {
            assert_true(one_batch(r));
        }
        assert_int_equal(mem_kv_count(r->disk, KV_LOG), before);
        if (ends == 1) {
            rig_close(r);
            assert_int_equal(mem_kv_count(r->disk, KV_LOG), before);
            assert_int_equal(rig_open(r), SG_OK);
            test_loop_hold(r->loop, WORKER_STORE);
        }
        rig_append(r, 2, 2, INDEX, 2, INDEX, (const uint64_t[]){2}, 1);
        while (one_batch(r)) {
            size_t now = mem_kv_count(r->disk, KV_LOG);
            assert_true(now + SLICE >= before);
            before = now;
        }
        test_loop_release(r->loop, WORKER_STORE);
        rig_run(r);
        assert_int_equal(mem_kv_count(r->disk, KV_LOG), 2); /* The new entry; term and vote. */
        assert_int_equal(rig_status(r).last_index, INDEX + 1);
        rig_free(r);
    }
}

/* Whatever lies where the new rows are to come is in the way. */
static void the_place_is_cleared_first(void **state)
{
    (void)state;
    struct rig *r = with_rows(SLICE);
    struct kv_txn *txn;
    uint8_t key[16] = {0};
    be64_put(key, rows_place_other(rows_place_first(RIG_GROUP)));
    key[8] = 3;
    assert_int_equal(kv_begin(&r->kv, true, &txn), SG_OK);
    for (uint8_t i = 0; i < 3 * SLICE; i++) {
        key[9] = i;
        assert_int_equal(kv_put(&r->kv, txn, KV_STATE, span_of(key, 10), span_str("old")), SG_OK);
    }
    assert_int_equal(kv_commit(&r->kv, txn), SG_OK);
    send_snapshot(r, true);
    rig_run(r);
    assert_int_equal(r->installed, INDEX);
    assert_int_equal(look(r).rows, ROWS);
    assert_int_equal(look(r).elsewhere, 0);
    rig_free(r);
}

/* Programs of level 1 read one place only: there it is one job, as it was. */
static void under_level_1_it_is_one_job(void **state)
{
    (void)state;
    struct rig *r = with_rows(SLICE);
    send_snapshot(r, false);
    rig_run(r);
    assert_int_equal(r->installed, INDEX);
    struct kv_txn *txn;
    struct rows rows;
    uint64_t place = 0;
    assert_int_equal(kv_begin(&r->kv, false, &txn), SG_OK);
    rows_init(&rows, &r->kv, txn, RIG_GROUP);
    assert_int_equal(rows_place(&rows, &place), SG_OK);
    assert_true(place == rows_place_first(RIG_GROUP));
    rows_release(&rows);
    kv_abort(&r->kv, txn);
    assert_int_equal(look(r).rows, ROWS);
    rig_free(r);
}

/* Where the rows are is not known any more, whether the record of it rots or can't be
 * found: they are taken for lost, and replaced. */
static void a_lost_place_is_lost_rows(void **state)
{
    (void)state;
    for (int how = 0; how < 2; how++) {
        struct rig *r = with_rows(SLICE);
        send_snapshot(r, true);
        rig_run(r);
        /* The record's key is the lowest when the second place holds the rows. */
        assert_int_equal(mem_kv_count(r->disk, KV_STATE), 1 + 1 + ROWS);
        assert_true(how == 0 ? mem_kv_flip_bit_at(r->disk, KV_STATE, 0, 3)
                             : mem_kv_vanish(r->disk, KV_STATE, 0, 1));
        rig_close(r);
        assert_int_equal(rig_open(r), SG_OK);
        assert_true(rig_status(r).is_rebuilding);
        rig_free(r);
    }
}

/* The log begins behind the snapshot, and its mark says what the snapshot's head says. */
static void the_mark_is_the_head(void **state)
{
    struct log_mark mark;
    struct kv_txn *txn;
    (void)state;
    struct rig *r = with_rows(SLICE);
    send_snapshot(r, true);
    rig_run(r);
    rig_advance(r, 100);
    assert_int_equal(kv_begin(&r->kv, false, &txn), SG_OK);
    assert_int_equal(log_mark_get(&r->kv, txn, RIG_GROUP, &mark), SG_OK);
    assert_int_equal(mark.index, INDEX);
    assert_int_equal(mark.term, 2);
    assert_int_equal(mark.conf_index, 1);
    kv_abort(&r->kv, txn);
    rig_free(r);
}

/* New rows are believed, also after a restart. */
static void distrust_ends_with_new_rows(void **state)
{
    (void)state;
    struct rig *r = with_rows(SLICE);
    group_rows_lost(r->group, "in a test");
    rig_run(r);
    assert_true(rig_status(r).is_rebuilding);
    send_snapshot(r, true);
    rig_run(r);
    rig_advance(r, 100);
    assert_int_equal(rig_status(r).applied_index, INDEX);
    for (int life = 0; life < 2; life++) {
        assert_false(rig_status(r).is_rebuilding);
        rig_close(r);
        assert_int_equal(rig_open(r), SG_OK);
    }
    rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(old_rows_are_there_until_the_new_ones_are),
        cmocka_unit_test(an_end_between_slices_leaves_the_old),
        cmocka_unit_test(the_old_log_goes_in_slices),
        cmocka_unit_test(the_place_is_cleared_first),
        cmocka_unit_test(under_level_1_it_is_one_job),
        cmocka_unit_test(a_lost_place_is_lost_rows),
        cmocka_unit_test(the_mark_is_the_head),
        cmocka_unit_test(distrust_ends_with_new_rows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
