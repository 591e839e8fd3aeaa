/* A follower that lost acknowledged entries gets them again, and counts as behind until then. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/base/fault.h"
#include "shard/engine/engine.h"
#include "tests/support/engine_rig.h"

/* Node 1 leads, and both followers have acknowledged its whole log. */
static struct rig *leader_of_three(void)
{
    struct rig *r = rig_new(3);
    assert_int_equal(rig_open(r), SG_OK);
    rig_lead(r);
    for (int i = 0; i < 5; i++) {
        assert_true(rig_propose(r));
    }
    rig_run(r);
    rig_ack(r, 2, rig_status(r).term, rig_status(r).last_index);
    rig_ack(r, 3, rig_status(r).term, rig_status(r).last_index);
    rig_run(r);
    return r;
}

/* After a heartbeat, node 2 says that it lacks the last three entries. */
static void reject(struct rig *r)
{
    struct group_status s = rig_status(r);
    struct message m = {.kind = MESSAGE_APPEND_ENTRIES_RESULT};
    m.append_entries_result = (struct message_append_entries_result){.version = 1,
                                                                     .term = s.term,
                                                                     .rejected = s.last_index,
                                                                     .last_log_index = s.last_index - 3,
                                                                     .features = 1};
    rig_advance(r, HEARTBEAT_MS);
    rig_ack(r, 3, s.term, s.last_index);
    rig_receive(r, 2, &m);
    rig_run(r);
}

static bool is_near(struct rig *r)
{
    struct group_status s = rig_status(r);
    return group_replica_is_near(&s, &s.replicas[1]);
}

static size_t entries_resent(struct rig *r)
{
    size_t count = 0;
    rig_forget_sent(r);
    for (int i = 0; i < RESEND_REJECTIONS + 2; i++) {
        reject(r);
    }
    for (const struct message *m; (m = rig_take(r, MESSAGE_APPEND_ENTRIES)) != NULL;) {
        count = m->append_entries.entries_count > count ? m->append_entries.entries_count : count;
    }
    return count;
}

static void lost_entries_are_sent_again(void **state)
{
    (void)state;
    struct rig *r = leader_of_three();
    struct group_status before = rig_status(r);
    assert_true(is_near(r));
    assert_int_equal(entries_resent(r), 3);
    assert_int_equal(rig_status(r).commit_index, before.commit_index);
    rig_ack(r, 2, before.term, before.last_index - 1);
    assert_false(is_near(r));
    rig_ack(r, 2, before.term, before.last_index);
    assert_true(is_near(r));
    rig_free(r);

    fault_set_bugs("lost-entries-not-resent");
    r = leader_of_three();
    assert_int_equal(entries_resent(r), 0);
    fault_set_bugs("");
    rig_free(r);
}

static void late_rejections_change_nothing(void **state)
{
    (void)state;
    struct rig *r = leader_of_three();
    struct group_status before = rig_status(r);
    for (int i = 0; i < 3 * RESEND_REJECTIONS; i++) {
        reject(r);
        assert_int_equal(rig_status(r).replicas[1].match_index, before.last_index);
        rig_ack(r, 2, before.term, before.last_index);
    }
    assert_true(is_near(r));
    rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lost_entries_are_sent_again),
        cmocka_unit_test(late_rejections_change_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
