/* The log is kept for the receiver of a snapshot, so that one snapshot is enough under steady load. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "shard/engine/engine.h"
#include "tests/support/engine_cluster.h"

static bool drop_chunks(void *arg, size_t from, size_t to, const struct message *m)
{
    (void)arg;
    (void)from;
    (void)to;
    return m->kind != MESSAGE_SNAPSHOT_CHUNK;
}

/* 200 entries a second. */
static void load(struct cluster *c, size_t leader, unsigned seconds)
{
    for (unsigned i = 0; i < 200 * seconds; i++) {
        assert_true(cluster_propose(c, leader, 16));
        cluster_advance(c, 5);
    }
}

/* A follower needs a snapshot, whose chunks are held up while the log grows by several compactions. */
static struct cluster *slow_snapshot(size_t *leader, size_t *follower)
{
    struct cluster *c = cluster_new(&(struct cluster_options){.seed = 1, .nodes_count = 3});
    *leader = cluster_wait_leader(c, 10000);
    *follower = (*leader + 1) % 3;
    cluster_stop(c, *follower);
    load(c, *leader, 3);
    cluster_set_filter(c, drop_chunks, NULL);
    assert_int_equal(cluster_start(c, *follower), SG_OK);
    load(c, *leader, 5);
    return c;
}

static uint64_t log_length(struct cluster *c, size_t node)
{
    struct group_status s = cluster_status(c, node);
    return s.last_index - s.first_index;
}

static uint64_t snapshots_needed(void)
{
    size_t leader;
    size_t follower;
    struct cluster *c = slow_snapshot(&leader, &follower);
    cluster_set_filter(c, NULL, NULL);
    load(c, leader, 3);
    assert_true(cluster_settle(c, 60000));
    assert_in_range(log_length(c, leader), 1, 3ull * TRAILING_ENTRIES_MIN + 50);
    uint64_t count = cluster_status(c, follower).snapshots_installed;
    assert_null(cluster_violation(c));
    cluster_free(c);
    return count;
}

static void one_snapshot_is_enough(void **state)
{
    (void)state;
    assert_int_equal(snapshots_needed(), 1);
    fault_set_bugs("log-not-kept");
    assert_true(snapshots_needed() > 1);
    fault_set_bugs("");
}

static void the_log_is_kept_within_limits(void **state)
{
    enum { TOO_LARGE, DISK_FULL, RECEIVER_GONE, CAUSES };
    (void)state;
    for (int cause = 0; cause < CAUSES; cause++) {
        size_t leader;
        size_t follower;
        struct cluster *c = slow_snapshot(&leader, &follower);
        uint64_t first = cluster_status(c, leader).first_index;
        assert_true(log_length(c, leader) > 4 * (uint64_t)TRAILING_ENTRIES_MIN);
        if (cause == TOO_LARGE) {
            cluster_group(c, leader)->log_bytes = LOG_SIZE_KEPT_BYTES + 1;
        } else if (cause == DISK_FULL) {
            mem_kv_set_free_bytes(cluster_disk(c, leader), STORE_FREE_SPACE_MIN_BYTES);
        } else {
            cluster_stop(c, follower);
        }
        cluster_advance(c, cause == RECEIVER_GONE ? 2ull * SNAPSHOT_INSTALL_WAIT_MS : 1000);
        assert_true(cluster_status(c, leader).first_index > first);
        cluster_free(c);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_snapshot_is_enough),
        cmocka_unit_test(the_log_is_kept_within_limits),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
