/* A replica whose store has a journal before it: what others may rely on waits for the journal,
 * what acts and what answers questions for the store. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "shard/engine/engine.h"
#include "tests/support/engine_rig.h"

static const uint64_t ones[] = {1, 1, 1, 1, 1, 1};

static struct rig *opened(void)
{
    struct rig *r = rig_new(3);
    rig_journal(r);
    assert_int_equal(rig_open(r), SG_OK);
    rig_run(r);
    return r;
}

static bool is_stored(struct rig *r, uint64_t index)
{
    struct kv_txn *txn;
    struct log_entry e;
    assert_int_equal(kv_begin(&r->kv, false, &txn), SG_OK);
    enum sg_err err = log_get(&r->kv, txn, RIG_GROUP, index, &e);
    kv_abort(&r->kv, txn);
    return err == SG_OK;
}

static void votes_and_entries_wait_for_the_journal_alone(void **state)
{
    (void)state;
    struct rig *r = opened();
    struct message ask = {.kind = MESSAGE_REQUEST_VOTE};
    ask.request_vote = (struct message_request_vote){
        .version = 2, .term = 5, .candidate_id = 2, .last_log_index = 1, .last_log_term = 1};
    test_loop_hold(r->loop, WORKER_STORE);
    test_loop_hold(r->loop, WORKER_JOURNAL);
    rig_receive(r, 2, &ask);
    rig_run(r);
    assert_null(rig_take(r, MESSAGE_REQUEST_VOTE_RESULT));
    test_loop_release(r->loop, WORKER_JOURNAL);
    rig_run(r);
    const struct message *m = rig_take(r, MESSAGE_REQUEST_VOTE_RESULT);
    assert_non_null(m);
    assert_true(m->request_vote_result.vote_granted);
    rig_forget_sent(r);

    rig_append(r, 2, 5, 1, 1, 1, ones, 3);
    rig_run(r);
    uint64_t highest = 0;
    while ((m = rig_take(r, MESSAGE_APPEND_ENTRIES_RESULT)) != NULL) {
        highest = m->append_entries_result.last_log_index;
    }
    assert_int_equal(highest, 4);
    assert_false(is_stored(r, 4));
    assert_non_null(cache_get(&r->group->cache, 4)); /* Where else would it be read? */
    test_loop_release(r->loop, WORKER_STORE);
    rig_advance(r, WRITER_LATE_MS);
    assert_true(is_stored(r, 4));
    rig_free(r);
}

/* It was told of. So it must be found by whoever drops the log, or this replica would believe
 * that it has everything again too early. */
static void what_was_told_of_is_written_into_a_damaged_log(void **state)
{
    (void)state;
    struct rig *r = opened();
    test_loop_hold(r->loop, WORKER_STORE);
    rig_append(r, 2, 1, 1, 1, 1, ones, 3);
    rig_run(r);
    assert_int_equal(r->group->raft.last_stored, 4);
    r->group->damaged = true; /* As a job of the writer finds. */
    test_loop_release(r->loop, WORKER_STORE);
    rig_advance(r, WRITER_LATE_MS);
    assert_true(is_stored(r, 4));
    rig_free(r);
}

struct question {
    struct group_read read;
    bool is_answered;
};

static void read_done(struct group_read *read, enum sg_err err)
{
    assert_int_equal(err, SG_OK);
    CONTAINER_OF(read, struct question, read)->is_answered = true;
}

/* Payments are answered before the store commits them. Who asks for them then does not wait
 * until it would have done so by itself. */
static void a_question_makes_the_store_commit(void **state)
{
    (void)state;
    struct rig *r = opened();
    rig_lead(r);
    uint64_t last = rig_status(r).last_index;
    assert_true(rig_propose(r));
    rig_run(r);
    rig_ack(r, 2, rig_status(r).term, last + 1);
    (void)test_loop_run(r->loop);
    struct question q = {.read.done = read_done};
    assert_int_equal(group_read(r->group, &q.read), SG_OK);
    (void)test_loop_run(r->loop);
    const struct message *m = NULL;
    struct message answer = {.kind = 0};
    while ((m = rig_take(r, MESSAGE_READ)) != NULL) {
        answer = *m;
    }
    assert_int_equal(answer.kind, MESSAGE_READ);
    answer.read.is_answer = true;
    rig_receive(r, 2, &answer);
    (void)test_loop_run(r->loop);
    assert_true(q.is_answered);
    assert_int_equal(rig_status(r).applied_index, last + 1);
    rig_free(r);
}

/* Node 2 leads term 1 and hands over entries 2 to 4, of which 1 is known to be committed. No time passes from here on. */
static struct rig *told_to_stand(void)
{
    struct rig *r = opened();
    struct message stand = {.kind = MESSAGE_TIMEOUT_NOW};
    stand.timeout_now = (struct message_timeout_now){.term = 1, .last_log_index = 4, .last_log_term = 1};
    rig_append(r, 2, 1, 1, 1, 1, ones, 3);
    rig_run(r);
    rig_receive(r, 2, &stand);
    (void)test_loop_run(r->loop);
    assert_int_equal(r->group->raft.state, RAFT_CANDIDATE);
    return r;
}

static void tell_committed(struct rig *r, uint64_t index, uint64_t index_term)
{
    struct message m = {.kind = MESSAGE_COMPARE};
    m.compare = (struct message_compare){
        .kind = COMPARE_QUESTION, .term = 1, .index = index, .index_term = index_term};
    rig_receive(r, 2, &m);
    (void)test_loop_run(r->loop);
}

static void elect(struct rig *r)
{
    struct message vote = {.kind = MESSAGE_REQUEST_VOTE_RESULT};
    vote.request_vote_result =
        (struct message_request_vote_result){.version = 2, .term = 2, .vote_granted = true};
    rig_forget_sent(r);
    rig_receive(r, 2, &vote);
    (void)test_loop_run(r->loop);
    assert_true(rig_status(r).is_leader);
}

static void an_heir_commits_its_store_during_its_election(void **state)
{
    (void)state;
    struct rig *r = told_to_stand();
    tell_committed(r, 4, 0); /* Another entry than the one here. */
    assert_int_equal(rig_status(r).commit_index, 1);
    tell_committed(r, 4, 1);
    assert_int_equal(rig_status(r).applied_index, 4);

    test_loop_hold(r->loop, WORKER_COMMIT);
    elect(r);
    const struct message *first = rig_take(r, MESSAGE_APPEND_ENTRIES);
    assert_int_equal(first->append_entries.prev_log_index, 4);
    assert_int_equal(first->append_entries.entries_count, 1);
    assert_false(rig_status(r).is_ready); /* I-8: not before its own entry is committed. */
    rig_ack(r, 2, 2, 5);
    (void)test_loop_run(r->loop);
    assert_true(rig_status(r).is_ready);
    assert_int_equal(rig_status(r).applied_index, 4);
    test_loop_release(r->loop, WORKER_COMMIT);
    rig_free(r);
}

/* Duties read the store, and not the memtable. */
static void a_leader_is_not_ready_before_its_store_has_the_inherited_rows(void **state)
{
    (void)state;
    struct rig *r = told_to_stand();
    test_loop_hold(r->loop, WORKER_COMMIT);
    elect(r);
    rig_ack(r, 2, 2, 5);
    (void)test_loop_run(r->loop);
    assert_int_equal(rig_status(r).ran_index, 5);
    assert_false(rig_status(r).is_ready);
    test_loop_release(r->loop, WORKER_COMMIT);
    (void)test_loop_run(r->loop);
    assert_true(rig_status(r).is_ready);
    rig_free(r);
}

static void a_leader_tells_its_heir_once_that_all_is_committed(void **state)
{
    (void)state;
    struct rig *r = opened();
    rig_lead(r);
    uint64_t last = rig_status(r).last_index + 1;
    assert_true(rig_propose(r));
    assert_int_equal(group_transfer(r->group, 2), SG_OK);
    (void)test_loop_run(r->loop);
    assert_int_equal(rig_count_sent(r, MESSAGE_COMPARE), 0);
    for (uint64_t node = 2; node <= 3; node++) {
        rig_ack(r, node, rig_status(r).term, last);
        (void)test_loop_run(r->loop);
    }
    assert_int_equal(rig_count_sent(r, MESSAGE_COMPARE), 1);
    assert_int_equal(rig_take(r, MESSAGE_COMPARE)->compare.index, last);
    rig_free(r);
}

struct ordered {
    struct proposal proposal;
    size_t *answered;
    size_t place; /* Among the answers, from 1; 0: it has none. */
};

static void ordered_done(struct proposal *p, enum sg_err err)
{
    struct ordered *o = CONTAINER_OF(p, struct ordered, proposal);
    CHECK(err == SG_OK);
    o->place = ++*o->answered;
}

/* Payments are applied and answered while the store commits. Behind a command that must be durable here they are applied,
 * and answered with it. */
static void answers_keep_their_order_beside_a_commit(void **state)
{
    (void)state;
    struct rig *r = opened();
    struct ordered all[4];
    size_t answered = 0;
    rig_lead(r);
    test_loop_hold(r->loop, WORKER_COMMIT);
    for (size_t i = 0; i < 4; i++) {
        all[i] = (struct ordered){
            {.command = span_str("a command of 16 bytes"), .is_early = i != 1, .done = ordered_done},
            &answered};
        assert_int_equal(group_propose(r->group, &all[i].proposal), SG_OK);
        (void)test_loop_run(r->loop);
        rig_ack(r, 2, rig_status(r).term, all[i].proposal.index);
        (void)test_loop_run(r->loop);
        assert_int_equal(rig_status(r).ran_index, all[i].proposal.index);
        assert_int_equal(answered, 1);
    }
    test_loop_release(r->loop, WORKER_COMMIT);
    (void)test_loop_run(r->loop);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(all[i].place, i + 1);
    }
    rig_free(r);
}

static enum sg_err damaged_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    (void)job;
    (void)kv;
    (void)txn;
    return SG_CORRUPT;
}

static void damaged_done(struct writer_job *job, enum sg_err err)
{
    (void)job;
    assert_int_equal(err, SG_CORRUPT);
}

/* Entries that are read from the log end a job where it finds them too large. Another group's damage makes it run again. */
static void an_apply_that_runs_again_ends_where_it_did(void **state)
{
    (void)state;
    static const uint8_t large[APPLY_SIZE_MAX_BYTES * 3 / 4];
    struct writer_job other = {.run = damaged_run, .done = damaged_done};
    struct rig *r = rig_new(3);
    struct kv_txn *txn;
    assert_int_equal(kv_begin(&r->kv, true, &txn), SG_OK);
    for (uint64_t index = 2; index <= 4; index++) {
        const struct log_entry e = {index, 1, RAFT_COMMAND, span_of(large, sizeof large)};
        assert_int_equal(log_append(&r->kv, txn, RIG_GROUP, &e, 1), SG_OK);
    }
    assert_int_equal(kv_commit(&r->kv, txn), SG_OK);
    rig_journal(r);
    assert_int_equal(rig_open(r), SG_OK);
    rig_append(r, 2, 1, 4, 1, 4, ones, 0);
    (void)test_loop_run(r->loop);
    assert_int_equal(rig_status(r).ran_index, 4);
    assert_int_equal(rig_status(r).applied_index, 0);
    writer_submit(r->writer, &other);
    rig_run(r);
    assert_false(rig_status(r).is_rebuilding);
    assert_int_equal(rig_status(r).applied_index, 4);
    rig_free(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(votes_and_entries_wait_for_the_journal_alone),
        cmocka_unit_test(what_was_told_of_is_written_into_a_damaged_log),
        cmocka_unit_test(answers_keep_their_order_beside_a_commit),
        cmocka_unit_test(a_question_makes_the_store_commit),
        cmocka_unit_test(an_heir_commits_its_store_during_its_election),
        cmocka_unit_test(a_leader_is_not_ready_before_its_store_has_the_inherited_rows),
        cmocka_unit_test(a_leader_tells_its_heir_once_that_all_is_committed),
        cmocka_unit_test(an_apply_that_runs_again_ends_where_it_did),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
