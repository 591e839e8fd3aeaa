/* Programs of others hear of every event, in order, however slow, dead or forgetful they are and whoever leads; and
 * what they say of payments is done once. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ports/poster.h"
#include "tests/support/ach_sample.h"
#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS (60 * MINUTE_MS)
#define SEEN_MAX 4000

/* --- Programs ------------------------------------------------------------------------------------ */

enum manner { ANSWERS, REFUSES, IS_DEAD, TAKES_AND_DIES, DECIDES, ECHOES };

struct program {
    const char *secret; /* By which it is known here. */
    enum manner manner;
    uint64_t slow_ms;
    uint32_t retry_after_ms;
    uint64_t seen[SEEN_MAX]; /* Cursors, each when it came first. */
    size_t seen_count, requests_count, repeated_count;
};

struct outside {
    struct loop *loop;
    struct poster poster;
    struct program programs[3];
    size_t open_count;
};

struct visit {
    struct task task;
    struct outside *outside;
    struct program *program;
    struct post *post;
};

static void take(struct program *p, const struct post *post)
{
    for (size_t i = 0; i < post->events_count; i++) {
        uint64_t cursor = post->events[i].cursor;
        assert_true(i == 0 || cursor > post->events[i - 1].cursor);
        if (p->seen_count > 0 && cursor <= p->seen[p->seen_count - 1]) {
            p->repeated_count++;
            continue;
        }
        assert_true(p->seen_count < SEEN_MAX);
        p->seen[p->seen_count++] = cursor;
    }
}

static void decide(const struct post *post)
{
    for (size_t i = 0; i < post->questions_count; i++) {
        struct post_question *q = &post->questions[i];
        char last = (char)q->transfer.id.p[q->transfer.id.n - 1];
        q->verdict = last == '1'   ? SCREEN_RELEASE
                     : last == '2' ? SCREEN_REFUSE
                     : last == '3' ? SCREEN_HOLD
                                   : 0;
        (void)snprintf(q->reason, sizeof q->reason, "list %c", last);
    }
}

/* All are left to people, for the reason that came with them. */
static void echo(const struct post *post)
{
    for (size_t i = 0; i < post->questions_count; i++) {
        post->questions[i].verdict = SCREEN_HOLD;
        (void)snprintf(post->questions[i].reason, sizeof post->questions[i].reason, "%s", HELD_FOR_SCREENING);
    }
}

static void on_visit(struct task *t)
{
    struct visit *v = CONTAINER_OF(t, struct visit, task);
    struct post *post = v->post;
    enum manner manner = v->program->manner;
    v->outside->open_count--;
    v->program->requests_count++;
    if (manner == ANSWERS || manner == TAKES_AND_DIES || manner == DECIDES) {
        take(v->program, post);
    }
    if (manner == DECIDES) {
        decide(post);
    } else if (manner == ECHOES) {
        echo(post);
    }
    post->is_taken = manner == ANSWERS || manner == DECIDES || manner == ECHOES;
    (void)snprintf(post->text, sizeof post->text, "%s", manner == REFUSES ? "status 500" : "no answer");
    post->retry_after_ms = v->program->retry_after_ms;
    mem_free(v);
    post->done(post);
}

static void on_send(void *impl, struct post *post)
{
    struct outside *o = impl;
    struct visit *v = mem_zalloc(1, sizeof *v);
    size_t i = 0;
    while (!span_is(post->to->secret, o->programs[i].secret)) {
        i++;
        assert_true(i < sizeof o->programs / sizeof o->programs[0]);
    }
    *v = (struct visit){.task.run = on_visit, .outside = o, .program = &o->programs[i], .post = post};
    o->open_count++;
    loop_after(o->loop, &v->task, v->program->slow_ms);
}

/* --- The shard --------------------------------------------------------------------------------------- */

static struct hook_settings hooks[2];
static struct span only_files;

static struct world *world_with(struct outside *o)
{
    struct world *w = world_new(1);
    *o = (struct outside){.loop = w->loop,
                          .programs = {{.secret = "all"}, {.secret = "files"}, {.secret = "screen"}}};
    o->poster = (struct poster){on_send, o};
    only_files = span_str("file");
    hooks[0] = (struct hook_settings){
        .name = span_str("all"), .way = {.url = span_str("https://a.example"), .secret = span_str("all")}};
    hooks[1] =
        (struct hook_settings){.name = span_str("files"),
                               .way = {.url = span_str("https://b.example"), .secret = span_str("files")},
                               .kinds = &only_files,
                               .kinds_count = 1,
                               .retry_for_ms = (int64_t)HOUR_MS};
    w->poster = &o->poster;
    w->settings->hooks = hooks;
    w->settings->hooks_count = 2;
    world_apply_settings(w, 2);
    return w;
}

static void end(struct world *w, const struct outside *o)
{
    for (size_t i = 0; i < w->leaders_count; i++) {
        duties_stop(&w->leaders[i].duties);
    }
    world_run(w, HOUR_MS); /* What is under way comes back, and finds nobody. */
    assert_int_equal(o->open_count, 0);
    world_free(w);
}

/* What happens is applied, and the leader hears that rows show it. */
static void happen(struct world *w, unsigned number)
{
    char prefix[16];
    (void)snprintf(prefix, sizeof prefix, "t%u-", number);
    world_submit_samples(w, prefix);
    if (w->current != NULL) {
        duties_applied(&w->current->duties);
    }
}

static uint64_t newest(struct world *w)
{
    struct duty_read r;
    struct counters_row c;
    assert_int_equal(duty_read_begin(&r, &w->kv, w->settings->shard.routing_number.n), SG_OK);
    assert_int_equal(state_counters(&r.rows, &c), SG_OK);
    duty_read_end(&r);
    return c.next_event - 1;
}

static struct hook_row row_of(struct world *w, const char *name, struct arena *a)
{
    struct duty_read r;
    struct hook_row row;
    assert_int_equal(duty_read_begin(&r, &w->kv, w->settings->shard.routing_number.n), SG_OK);
    assert_int_equal(state_hook(&r.rows, span_str(name), a, &row), SG_OK);
    duty_read_end(&r);
    return row;
}

/* Each event from the one that named it on, once at least and in order. */
static void must_have_all(struct world *w, const struct program *p)
{
    assert_true(p->seen_count > 0);
    for (size_t i = 1; i < p->seen_count; i++) {
        assert_true(p->seen[i] == p->seen[i - 1] + 1);
    }
    assert_true(p->seen[p->seen_count - 1] == newest(w));
}

/* --- Tests --------------------------------------------------------------------------------------------- */

static void test_a_slow_one_keeps_nobody(void **state)
{
    (void)state;
    struct outside o;
    struct arena a = ARENA_INIT;
    struct world *w = world_with(&o);
    o.programs[0].slow_ms = 3 * SECOND_MS;
    (void)world_elect(w);
    for (unsigned i = 0; i < 50; i++) {
        happen(w, i);
        world_run(w, 100);
    }
    size_t early = o.programs[0].requests_count;
    assert_in_range(early, 1, 2);
    world_close(w, "M1");
    duties_told(&w->current->duties, COMMAND_CLOSE);
    world_run(w, 10 * SECOND_MS);
    assert_true(o.programs[1].seen_count >= 4); /* Sealed, claimed, staged, uploaded. */
    world_run(w, MINUTE_MS);
    must_have_all(w, &o.programs[0]);
    assert_int_equal(o.programs[0].repeated_count, 0);
    assert_true(row_of(w, "all", &a).cursor == newest(w));
    assert_true(row_of(w, "files", &a).taken_count == o.programs[1].seen_count);
    arena_release(&a);
    end(w, &o);
}

/* It took them, and the leader died before the log said so: they come once more, and nothing else does. */
static void test_a_leader_dies_before_it_is_noted(void **state)
{
    (void)state;
    struct outside o;
    struct world *w = world_with(&o);
    for (unsigned i = 0; i < 5; i++) {
        (void)world_elect(w);
        happen(w, i);
        w->is_log_held = true;
        world_run(w, SECOND_MS);
        size_t seen = o.programs[0].seen_count;
        assert_true(seen > i);
        world_kill(w->current);
        w->is_log_held = false;
    }
    (void)world_elect(w);
    world_run(w, MINUTE_MS);
    must_have_all(w, &o.programs[0]);
    assert_in_range(o.programs[0].repeated_count, 5, 5 * 6 + 5);
    end(w, &o);
}

static const struct trouble {
    const char *reason;
    enum manner manner;
} troubles[] = {
    {"it answers with an error", REFUSES},
    {"it does not answer", IS_DEAD},
    {"it takes them and does not say so", TAKES_AND_DIES},
};

static void test_trouble_passes(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof troubles / sizeof troubles[0]; i++) {
        struct outside o;
        struct arena a = ARENA_INIT;
        struct world *w = world_with(&o);
        print_message("%s\n", troubles[i].reason);
        o.programs[0].manner = troubles[i].manner;
        (void)world_elect(w);
        happen(w, 1);
        world_run(w, 30 * MINUTE_MS);
        assert_int_equal(world_events(w, "webhook.failing"), 1);
        assert_true(row_of(w, "all", &a).failing_ms != 0);
        assert_in_range(o.programs[0].requests_count, 20, 80); /* Less and less often. */
        world_kill(w->current);
        (void)world_elect(w);
        world_run(w, 2 * MINUTE_MS);
        o.programs[0].manner = ANSWERS;
        world_run(w, 2 * MINUTE_MS);
        assert_int_equal(world_events(w, "webhook.recovered"), 1);
        must_have_all(w, &o.programs[0]);
        arena_release(&a);
        end(w, &o);
    }
}

/* After its time an event is given up; a person sends it again. */
static void test_given_up_and_sent_again(void **state)
{
    (void)state;
    struct outside o;
    struct arena a = ARENA_INIT;
    struct world *w = world_with(&o);
    o.programs[1].manner = IS_DEAD;
    (void)world_elect(w);
    happen(w, 1);
    world_close(w, "M1");
    duties_told(&w->current->duties, COMMAND_CLOSE);
    world_run(w, HOUR_MS / 2);
    assert_int_equal(row_of(w, "files", &a).lost_count, 0);
    w->clock.verdict = DUTY_CLOCK_UNKNOWN; /* Days may seem to have passed. */
    world_run(w, HOUR_MS);
    assert_int_equal(row_of(w, "files", &a).lost_count, 0);
    w->clock.verdict = DUTY_CLOCK_GOOD;
    world_run(w, HOUR_MS);
    uint64_t lost = row_of(w, "files", &a).lost_count;
    assert_in_range(lost, 3, 10);
    assert_int_equal(world_events(w, "webhook.given_up"), 1);
    o.programs[1].manner = ANSWERS;
    struct command c = {.kind = COMMAND_HOOK, .hook = {.step = HOOK_RESET, .name = span_str("files")}};
    assert_int_equal(world_apply(w, &c), SG_OK);
    duties_told(&w->current->duties, COMMAND_HOOK);
    world_run(w, SECOND_MS);
    assert_true(o.programs[1].seen_count >= lost);
    assert_int_equal(row_of(w, "files", &a).lost_count, 0);
    arena_release(&a);
    end(w, &o);
}

/* A person resets it while rows are looked at: what was found in them is of before. */
static void test_reset_while_it_looks(void **state)
{
    (void)state;
    struct outside o;
    struct world *w = world_with(&o);
    (void)world_elect(w);
    happen(w, 1);
    world_close(w, "M1");
    duties_told(&w->current->duties, COMMAND_CLOSE);
    world_run(w, MINUTE_MS);
    size_t seen = o.programs[1].seen_count;
    assert_true(seen >= 4);
    test_loop_hold_done(w->t, WORKER_READ);
    happen(w, 2); /* Nothing for it. */
    world_run(w, SECOND_MS);
    assert_true(test_loop_ran(w->t, WORKER_READ) > 0);
    struct command c = {.kind = COMMAND_HOOK,
                        .hook = {.step = HOOK_RESET, .name = span_str("files"), .is_from = true}};
    assert_int_equal(world_apply(w, &c), SG_OK);
    duties_told(&w->current->duties, COMMAND_HOOK);
    test_loop_release(w->t, WORKER_READ);
    world_run(w, MINUTE_MS);
    assert_true(o.programs[1].repeated_count >= seen);
    end(w, &o);
}

/* Nobody is told anything: nothing is asked, and nothing written. */
static void test_rest(void **state)
{
    (void)state;
    struct outside o;
    struct world *w = world_with(&o);
    (void)world_elect(w);
    happen(w, 1);
    world_run(w, MINUTE_MS);
    size_t requests = o.programs[0].requests_count;
    size_t proposed = w->proposed_count;
    world_run(w, HOUR_MS);
    assert_int_equal(o.programs[0].requests_count, requests);
    assert_int_equal(w->proposed_count, proposed);
    end(w, &o);
}

/* --- Screening --------------------------------------------------------------------------------------------- */

static enum transfer_state state_of(struct world *w, const char *id)
{
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct transfer_row row;
    assert_int_equal(duty_read_begin(&r, &w->kv, w->settings->shard.routing_number.n), SG_OK);
    assert_int_equal(state_transfer_by_id(&r.rows, span_str(id), &a, &row), SG_OK);
    duty_read_end(&r);
    arena_release(&a);
    return row.state;
}

static struct world *world_screened(struct outside *o, enum screening_policy otherwise)
{
    struct world *w = world_with(o);
    w->settings->shard.screening = (struct screening_settings){
        .way = {.url = span_str("https://s.example"), .secret = span_str("screen")},
        .deadline_ms = (int64_t)MINUTE_MS,
        .otherwise = otherwise};
    world_apply_settings(w, 3);
    return w;
}

/* The sample's transfers end with 1 to 4: let go, refused, left to a person, not mentioned. */
static void test_answers_decide(void **state)
{
    (void)state;
    struct outside o;
    struct world *w = world_screened(&o, SCREENING_ACCEPT);
    o.programs[2].manner = DECIDES;
    (void)world_elect(w);
    happen(w, 0);
    assert_int_equal(state_of(w, "t0-1"), TRANSFER_HELD);
    world_run(w, 10 * SECOND_MS);
    assert_int_equal(state_of(w, "t0-1"), TRANSFER_PENDING);
    assert_int_equal(state_of(w, "t0-2"), TRANSFER_CANCELLED);
    assert_int_equal(state_of(w, "t0-3"), TRANSFER_HELD);
    assert_int_equal(state_of(w, "t0-4"), TRANSFER_HELD);
    world_kill(w->current);
    (void)world_elect(w);
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(state_of(w, "t0-3"), TRANSFER_HELD); /* Of a person. */
    assert_int_equal(state_of(w, "t0-4"), TRANSFER_PENDING);
    end(w, &o);
}

static void test_the_deadline_decides(void **state)
{
    static const enum transfer_state expected[] = {
        [SCREENING_HOLD] = TRANSFER_HELD,
        [SCREENING_ACCEPT] = TRANSFER_PENDING,
        [SCREENING_REFUSE] = TRANSFER_CANCELLED,
    };
    (void)state;
    for (enum screening_policy p = SCREENING_HOLD; p <= SCREENING_REFUSE; p++) {
        struct outside o;
        struct world *w = world_screened(&o, p);
        o.programs[2].manner = IS_DEAD;
        o.programs[2].slow_ms = 5 * SECOND_MS;
        (void)world_elect(w);
        happen(w, 0);
        world_run(w, 50 * SECOND_MS);
        assert_int_equal(state_of(w, "t0-1"), TRANSFER_HELD);
        world_run(w, 30 * SECOND_MS);
        assert_int_equal(state_of(w, "t0-1"), expected[p]);
        size_t requests = o.programs[2].requests_count;
        o.programs[2].manner = DECIDES;
        world_run(w, MINUTE_MS);
        assert_int_equal(o.programs[2].requests_count, requests); /* Nothing is left to ask. */
        assert_int_equal(state_of(w, "t0-1"), expected[p]);
        end(w, &o);
    }
}

/* The pause holds back events and screening requests, and does not move the screening deadline. */
static void test_retry_after(void **state)
{
    (void)state;
    struct outside o;
    struct world *w = world_screened(&o, SCREENING_ACCEPT);
    o.programs[0].manner = o.programs[2].manner = REFUSES;
    o.programs[0].retry_after_ms = o.programs[2].retry_after_ms = (uint32_t)(10 * MINUTE_MS);
    (void)world_elect(w);
    happen(w, 0);
    world_run(w, 9 * MINUTE_MS);
    assert_int_equal(o.programs[0].requests_count, 1);
    assert_int_equal(o.programs[2].requests_count, 1);
    assert_int_equal(state_of(w, "t0-1"), TRANSFER_PENDING);
    assert_int_equal(world_events(w, "webhook.failing"), 1);
    o.programs[0].manner = ANSWERS;
    world_run(w, 2 * MINUTE_MS);
    must_have_all(w, &o.programs[0]);
    end(w, &o);
}

/* A leader whose clock nobody has confirmed does not know what is over. */
static void test_no_deadline_ends_by_an_unknown_clock(void **state)
{
    (void)state;
    struct outside o;
    struct world *w = world_screened(&o, SCREENING_ACCEPT);
    o.programs[2].manner = IS_DEAD;
    (void)world_elect(w);
    happen(w, 0);
    w->clock.verdict = DUTY_CLOCK_UNKNOWN;
    world_run(w, 3 * MINUTE_MS);
    assert_int_equal(state_of(w, "t0-1"), TRANSFER_HELD);
    w->clock.verdict = DUTY_CLOCK_GOOD;
    world_run(w, 3 * MINUTE_MS);
    assert_int_equal(state_of(w, "t0-1"), TRANSFER_PENDING);
    end(w, &o);
}

/* However long it was gone: no payment goes by its deadline when it could have been asked about. */
static void test_one_that_is_back_is_asked(void **state)
{
    (void)state;
    struct outside o;
    struct world *w = world_screened(&o, SCREENING_ACCEPT);
    w->settings->shard.screening.deadline_ms = 5 * (int64_t)SECOND_MS;
    world_apply_settings(w, 4);
    o.programs[2].manner = IS_DEAD;
    (void)world_elect(w);
    for (unsigned i = 0; i < 100; i++) {
        happen(w, i);
        world_run(w, 2 * SECOND_MS);
    }
    o.programs[2].manner = DECIDES;
    happen(w, 100);
    world_run(w, 10 * SECOND_MS);
    assert_int_equal(state_of(w, "t0-2"), TRANSFER_PENDING);
    assert_int_equal(state_of(w, "t100-2"), TRANSFER_CANCELLED);
    end(w, &o);
}

static void test_a_reason_that_comes_back(void **state)
{
    (void)state;
    struct outside o;
    struct world *w = world_screened(&o, SCREENING_ACCEPT);
    o.programs[2].manner = ECHOES;
    o.programs[2].slow_ms = SECOND_MS;
    (void)world_elect(w);
    happen(w, 0);
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(state_of(w, "t0-1"), TRANSFER_HELD); /* Of a person. */
    assert_int_equal(o.programs[2].requests_count, 1);
    end(w, &o);
}

static size_t refused_count;

static enum sg_err refuse_all(struct world *w)
{
    (void)w;
    refused_count++;
    return SG_NOTLEADER;
}

/* As while leadership moves: what can't be noted is tried again in a moment, and not without end. */
static void test_decisions_that_are_refused_wait(void **state)
{
    (void)state;
    struct outside o;
    struct world *w = world_screened(&o, SCREENING_ACCEPT);
    o.programs[2].manner = IS_DEAD;
    (void)world_elect(w);
    happen(w, 0);
    world_run(w, 50 * SECOND_MS);
    w->on_propose = refuse_all;
    refused_count = 0;
    world_run(w, MINUTE_MS);
    assert_in_range(refused_count, 4, 400);
    assert_int_equal(state_of(w, "t0-1"), TRANSFER_HELD);
    w->on_propose = NULL;
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(state_of(w, "t0-1"), TRANSFER_PENDING);
    end(w, &o);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_slow_one_keeps_nobody),
        cmocka_unit_test(test_a_leader_dies_before_it_is_noted),
        cmocka_unit_test(test_trouble_passes),
        cmocka_unit_test(test_given_up_and_sent_again),
        cmocka_unit_test(test_reset_while_it_looks),
        cmocka_unit_test(test_rest),
        cmocka_unit_test(test_answers_decide),
        cmocka_unit_test(test_the_deadline_decides),
        cmocka_unit_test(test_retry_after),
        cmocka_unit_test(test_no_deadline_ends_by_an_unknown_clock),
        cmocka_unit_test(test_one_that_is_back_is_asked),
        cmocka_unit_test(test_a_reason_that_comes_back),
        cmocka_unit_test(test_decisions_that_are_refused_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
