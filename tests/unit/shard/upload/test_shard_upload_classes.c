/* Endpoints that promise less than all (classes hold and direct): one push in a file's life,
 * whoever dies, stands still or says something, and at which moment. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define HOUR_MS (60 * MINUTE_MS)

static enum sg_err say(struct world *w, enum command_kind kind, bool as_uploaded, const char *reason)
{
    struct command c = {.kind = kind};
    c.file.file = 1;
    c.file.as_uploaded = as_uploaded;
    c.file.reason = span_str(reason);
    enum sg_err err = world_apply(w, &c);
    if (w->current != NULL) {
        duties_told(&w->current->duties, kind);
    }
    return err;
}

static void assert_reason(struct world *w, const char *part)
{
    struct arena a = ARENA_INIT;
    char reason[REASON_SIZE_MAX + 1];
    struct file_row f = world_file_row(w, 1, &a);
    (void)span_cstr(f.reason, reason, sizeof reason);
    if (strstr(reason, part) == NULL) {
        fail_msg("\"%s\" does not say \"%s\"", reason, part);
    }
    arena_release(&a);
}

static void assert_trace(struct world *w, const char *expected)
{
    bytes_append(&w->trace, "", 1);
    assert_string_equal((char *)w->trace.p, expected);
}

/* --- The plain way ------------------------------------------------------------------------ */

static void test_steps_of_hold(void **state)
{
    (void)state;
    struct world *w = world_promising(BANK_CLASS_HOLD);
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    /* Seen between the two steps of the rename, T goes at once: F is there, whole. */
    assert_trace(w, "A:probe A:list.mark A:create.wit A:create.part A:stat.F A:stat.part A:create.mark "
                    "A:rename.part A:sync A:stat.part "
                    "A:stat.F A:remove.part A:sync A:stat.part A:stat.dead A:stat.wit");
    assert_int_equal(world_events(w, "file.pushing"), 1);
    assert_int_equal(world_events(w, "alert"), 1); /* The endpoint's class. */
    world_run(w, 25 * HOUR_MS);
    assert_int_equal(world_staged(w, ""), 0);
    assert_int_equal(world_events(w, "alert"), 1);
    world_free(w);
}

static void test_steps_of_direct(void **state)
{
    (void)state;
    struct world *w = world_promising(BANK_CLASS_DIRECT);
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    assert_trace(w, "A:probe A:list.mark A:stat.F A:create.mark A:write.F");
    world_run(w, 25 * HOUR_MS);
    assert_int_equal(world_events(w, "file.verified"), 1);
    world_free(w);
}

/* --- What the next leader finds --------------------------------------------------------------- */

static void bank_takes(struct world *w)
{
    world_take(w);
}

static void half_written(struct world *w)
{
    for (size_t i = 0; i < WORLD_FILES_MAX; i++) {
        if (w->files[i].place == BANK_DROP) {
            w->files[i].content.n /= 2;
        }
    }
}

static void staging_purged(struct world *w)
{
    world_purge(w, BANK_STAGING);
}

/* The server is as it was before the rename. */
static void rolled_back(struct world *w)
{
    char name[BANK_NAME_SIZE] = "";
    for (size_t i = 0; i < WORLD_FILES_MAX; i++) {
        const char *end = w->files[i].place == BANK_STAGING ? strstr(w->files[i].name, ".wit") : NULL;
        if (end != NULL) {
            (void)snprintf(name, sizeof name, "%.*s.part", (int)(end - w->files[i].name), w->files[i].name);
        }
    }
    world_end_halves(w);
    world_take(w);
    world_put(w, BANK_STAGING, name, "as it was staged");
}

static void operator_cancels(struct world *w)
{
    assert_int_equal(say(w, COMMAND_FILE_CANCEL, false, "x"), SG_OK);
}

static void operator_cancels_in_vain(struct world *w)
{
    assert_int_equal(say(w, COMMAND_FILE_CANCEL, false, "x"), SG_CONFLICT);
}

static void becomes_full(struct world *w)
{
    w->promise = BANK_CLASS_FULL;
}

static void becomes_hold(struct world *w)
{
    w->promise = BANK_CLASS_HOLD;
}

static void becomes_direct(struct world *w)
{
    w->promise = BANK_CLASS_DIRECT;
}

static void somebody_else_at_f(struct world *w)
{
    struct arena a = ARENA_INIT;
    struct file_row f = world_file_row(w, 1, &a);
    char name[FILE_NAME_SIZE_MAX + 1];
    world_put(w, BANK_DROP, span_cstr(f.seal.name, name, sizeof name), "not ours\n");
    arena_release(&a);
}

static const struct {
    const char *reason;
    enum bank_class promise;
    const char *kill_at;
    bool is_torn; /* The server died between the two steps of its rename. */
    void (*meanwhile)(struct world *w);
    enum file_state state;
    size_t delivered, others;
    uint32_t attempts;
} finds[] = {
    {"hold: after CLAIM", BANK_CLASS_HOLD, "upload.claimed", false, NULL, FILE_UPLOADED, 1, 0, 2},
    {"hold: T whole, STAGED not committed", BANK_CLASS_HOLD, "upload.put", false, NULL, FILE_UPLOADED, 1, 0,
     2},
    {"hold: staged, nobody was allowed to push: the same T", BANK_CLASS_HOLD, "upload.staged", false, NULL,
     FILE_UPLOADED, 1, 0, 1},
    {"hold: PUSHING, the rename not sent: nobody can know", BANK_CLASS_HOLD, "upload.pushing", false, NULL,
     FILE_HOLD, 0, 0, 1},
    {"hold: killed right before the rename", BANK_CLASS_HOLD, "upload.before-rename", false, NULL, FILE_HOLD,
     0, 0, 1},
    {"hold: renamed", BANK_CLASS_HOLD, "upload.renamed", false, NULL, FILE_UPLOADED, 1, 0, 1},
    {"hold: renamed, the bank took F", BANK_CLASS_HOLD, "upload.renamed", false, bank_takes, FILE_UPLOADED, 1,
     0, 1},
    {"hold: half a rename, F is there: T goes", BANK_CLASS_HOLD, "upload.renamed", true, NULL, FILE_UPLOADED,
     1, 0, 1},
    {"hold: half a rename, and the bank took F: T says that it was not sent", BANK_CLASS_HOLD,
     "upload.renamed", true, bank_takes, FILE_HOLD, 1, 0, 1},
    {"hold: renamed, taken, and a roll-back brought T again", BANK_CLASS_HOLD, "upload.renamed", false,
     rolled_back, FILE_HOLD, 1, 0, 1},
    {"hold: half a rename that copied half a file", BANK_CLASS_HOLD, "upload.renamed", true, half_written,
     FILE_HOLD, 0, 1, 1},
    {"hold: staging purged after the rename", BANK_CLASS_HOLD, "upload.renamed", false, staging_purged,
     FILE_HOLD, 1, 0, 1},
    {"hold: staging purged before PUSHING: it was not sent", BANK_CLASS_HOLD, "upload.staged", false,
     staging_purged, FILE_UPLOADED, 1, 0, 2},
    {"hold: a stranger's file at F", BANK_CLASS_HOLD, "upload.staged", false, somebody_else_at_f, FILE_HOLD,
     0, 1, 1},
    {"hold: cancelled while nobody may push", BANK_CLASS_HOLD, "upload.staged", false, operator_cancels,
     FILE_ABANDONED, 0, 0, 1},
    {"hold: cancelled too late", BANK_CLASS_HOLD, "upload.renamed", false, operator_cancels_in_vain,
     FILE_UPLOADED, 1, 0, 1},
    {"direct: after CLAIM", BANK_CLASS_DIRECT, "upload.claimed", false, NULL, FILE_UPLOADED, 1, 0, 2},
    {"direct: PUSHING, not written", BANK_CLASS_DIRECT, "upload.pushing", false, NULL, FILE_HOLD, 0, 0, 1},
    {"direct: written", BANK_CLASS_DIRECT, "upload.renamed", false, NULL, FILE_UPLOADED, 1, 0, 1},
    {"direct: half written", BANK_CLASS_DIRECT, "upload.renamed", false, half_written, FILE_HOLD, 0, 1, 1},
    {"direct: written, the bank took it: nobody can know", BANK_CLASS_DIRECT, "upload.renamed", false,
     bank_takes, FILE_HOLD, 1, 0, 1},
    {"direct: a stranger's file at F", BANK_CLASS_DIRECT, "file.sealed", false, somebody_else_at_f, FILE_HOLD,
     0, 1, 1},
    {"claimed under full, now hold: claimed anew", BANK_CLASS_FULL, "upload.put", false, becomes_hold,
     FILE_UPLOADED, 1, 0, 2},
    {"staged under full, now hold: any old leader may still move T", BANK_CLASS_FULL, "upload.staged", false,
     becomes_hold, FILE_HOLD, 0, 0, 1},
    {"staged under hold, now full: pushed once all the same", BANK_CLASS_HOLD, "upload.staged", false,
     becomes_full, FILE_UPLOADED, 1, 0, 1},
    {"staged under hold, now direct: nobody pushed it, so anew", BANK_CLASS_HOLD, "upload.staged", false,
     becomes_direct, FILE_UPLOADED, 1, 0, 2},
    {"pushed under hold, now full: only looked for", BANK_CLASS_HOLD, "upload.pushing", false, becomes_full,
     FILE_HOLD, 0, 0, 1},
};

static void test_next_leader(void **state)
{
    (void)state;
    if (!world_has_faults()) {
        skip();
    }
    for (size_t i = 0; i < sizeof finds / sizeof finds[0]; i++) {
        print_message("%s\n", finds[i].reason);
        size_t others;
        struct arena a = ARENA_INIT;
        struct world *w = world_promising(finds[i].promise);
        w->kill_at = finds[i].kill_at;
        w->is_torn = finds[i].is_torn;
        (void)world_elect(w);
        world_run(w, SECOND_MS);
        assert_int_equal(w->passed_count, 1);
        w->is_torn = false;
        if (finds[i].meanwhile != NULL) {
            finds[i].meanwhile(w);
        }
        (void)world_elect(w);
        world_run(w, 3 * MINUTE_MS);
        assert_int_equal(world_file_state(w, 1), finds[i].state);
        assert_int_equal(world_delivered(w, 1, &others), finds[i].delivered);
        assert_int_equal(others, finds[i].others);
        assert_int_equal(world_file_row(w, 1, &a).attempts_count, finds[i].attempts);
        arena_release(&a);
        world_free(w);
    }
}

/* --- Doubt ----------------------------------------------------------------------------------------- */

static enum bank_op lost_op;
static unsigned lost_left;

static enum world_verdict lose(struct world *w, const struct world_leader *l, const struct bank_request *r)
{
    (void)w;
    (void)l;
    bool is_it = r->op == lost_op && lost_left > 0;
    lost_left -= is_it;
    return is_it ? WORLD_LOST : WORLD_RUN;
}

/* Nobody is asked before settle has passed, and then only for what a second look leaves open. */
static void test_a_push_that_is_lost(void **state)
{
    (void)state;
    static const struct {
        enum bank_class promise;
        enum bank_op op;
    } rows[] = {{BANK_CLASS_HOLD, BANK_RENAME}, {BANK_CLASS_DIRECT, BANK_WRITE}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        size_t others;
        struct world *w = world_promising(rows[i].promise);
        lost_op = rows[i].op;
        lost_left = 1;
        w->on_request = lose;
        (void)world_elect(w);
        world_run(w, 59 * SECOND_MS);
        assert_int_equal(world_file_state(w, 1), FILE_STAGED);
        world_run(w, 2 * SECOND_MS);
        assert_int_equal(world_file_state(w, 1), FILE_HOLD);
        assert_reason(w, "it is not known whether the bank received it");
        world_run(w, 3 * HOUR_MS);
        assert_int_equal(world_delivered(w, 1, &others), 0);
        world_free(w);
    }
}

static void test_on_doubt_resend(void **state)
{
    (void)state;
    static const struct {
        enum bank_class promise;
        enum bank_op op;
    } rows[] = {{BANK_CLASS_HOLD, BANK_RENAME}, {BANK_CLASS_DIRECT, BANK_WRITE}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w = world_promising(rows[i].promise);
        w->settings->endpoint.on_doubt = ON_DOUBT_RESEND;
        world_apply_settings(w, 2);
        lost_op = rows[i].op;
        lost_left = 2;
        w->on_request = lose;
        (void)world_elect(w);
        world_run(w, 3 * MINUTE_MS);
        assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
        world_must_deliver_once(w, 1);
        world_free(w);
    }
}

/* The limit holds across leaders, of which each has time for one resend. */
static void test_resends_are_capped(void **state)
{
    (void)state;
    static const struct {
        enum bank_class promise;
        enum bank_op op;
        uint64_t term_ms;
    } rows[] = {{BANK_CLASS_HOLD, BANK_RENAME, HOUR_MS},
                {BANK_CLASS_DIRECT, BANK_WRITE, HOUR_MS},
                {BANK_CLASS_HOLD, BANK_RENAME, 90 * SECOND_MS},
                {BANK_CLASS_DIRECT, BANK_WRITE, 90 * SECOND_MS}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w = world_promising(rows[i].promise);
        w->settings->endpoint.on_doubt = ON_DOUBT_RESEND;
        world_apply_settings(w, 2);
        lost_op = rows[i].op;
        lost_left = 100;
        w->on_request = lose;
        for (int term = 0; term < UPLOAD_RESENDS_MAX + 2; term++) {
            struct world_leader *l = world_elect(w);
            world_run(w, rows[i].term_ms);
            world_kill(l);
        }
        assert_int_equal(100 - lost_left, 1 + UPLOAD_RESENDS_MAX);
        assert_int_equal(world_file_state(w, 1), FILE_HOLD);
        assert_reason(w, "the file was sent 4 times");
        world_free(w);
    }
}

static void test_a_write_only_drop_box(void **state)
{
    (void)state;
    for (unsigned is_lost = 0; is_lost < 2; is_lost++) {
        size_t others;
        struct world *w = world_promising(BANK_CLASS_DIRECT);
        w->settings->endpoint.rename = RENAME_NONE;
        w->settings->endpoint.write_only = true;
        world_apply_settings(w, 2);
        lost_op = BANK_WRITE;
        lost_left = is_lost;
        w->on_request = lose;
        (void)world_elect(w);
        world_run(w, 25 * HOUR_MS);
        assert_int_equal(world_file_state(w, 1), is_lost ? FILE_HOLD : FILE_UPLOADED);
        assert_int_equal(world_delivered(w, 1, &others), 1 - is_lost);
        bytes_append(&w->trace, "", 1);
        assert_null(strstr((char *)w->trace.p, "stat"));
        world_free(w);
    }
}

/* An endpoint that never failed a probe is not announced as usable again. */
static void test_no_recovery_without_a_failure(void **state)
{
    (void)state;
    struct world *w = world_new(1);
    w->confirms_upto = 0;
    struct world_leader *l = world_elect(w);
    world_run(w, 2 * (uint64_t)CONFIRM_SLOW_MS);
    assert_int_equal(world_events(w, "alert"), 1); /* The wait for a quorum. */
    w->confirms_upto = UINT64_MAX;
    duties_confirmed(&l->duties);
    world_run(w, SECOND_MS);
    assert_trace(w, "A:probe");
    assert_int_equal(world_events(w, "alert"), 1);
    world_free(w);
}

/* A person changes something between PUSHING and the push: the right is kept, not asked for anew. */
static void test_settings_come_between(void **state)
{
    (void)state;
    struct world *w = world_promising(BANK_CLASS_HOLD);
    struct world_leader *l = world_elect(w);
    while (world_events(w, "file.staged") == 0) {
        (void)test_loop_turn(w->t);
    }
    w->confirms_upto = w->index; /* The push waits for a majority that has the rows of PUSHING. */
    world_run(w, SECOND_MS);
    assert_int_equal(world_events(w, "file.pushing"), 1);
    assert_int_equal(world_staged(w, ".part"), 1);
    duty_wake(&l->duties.env, DUTY_RETRY);
    world_run(w, SECOND_MS);
    w->confirms_upto = UINT64_MAX;
    duties_confirmed(&l->duties);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_free(w);
}

static enum sg_err refuse_after_write(struct world *w)
{
    bytes_append(&w->trace, "", 1);
    bool is_written = strstr((char *)w->trace.p, "write.F") != NULL;
    w->trace.n--;
    return is_written && w->impl != NULL ? SG_NOTLEADER : SG_OK;
}

/* While leadership is being handed over nothing gets into the log. If that comes to nothing, the
 * leader still knows that all was written, and nobody else can see it: the bank has taken it. */
static void test_what_was_heard_is_said_again(void **state)
{
    (void)state;
    struct world *w = world_promising(BANK_CLASS_DIRECT);
    w->is_bank_quick = true;
    w->impl = w;
    w->on_propose = refuse_after_write;
    struct world_leader *l = world_elect(w);
    world_run(w, 10 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_STAGED);
    duty_wake(&l->duties.env, DUTY_RETRY);
    world_run(w, SECOND_MS);
    w->impl = NULL;
    world_run(w, 3 * MINUTE_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_free(w);
}

/* The bank gets another server in the middle of a leader's term. What that one refuses is no trouble
 * that passes by itself, so the endpoint is probed again, and a person learns what became of it. */
static void test_a_server_that_is_replaced(void **state)
{
    (void)state;
    struct world *w = world_promising(BANK_CLASS_FULL);
    (void)world_elect(w);
    while (world_events(w, "file.staged") == 0) {
        (void)test_loop_turn(w->t);
    }
    w->promise = BANK_CLASS_HOLD;
    world_run(w, 10 * MINUTE_MS);
    assert_int_equal(world_file_state(w, 1), FILE_HOLD);
    assert_reason(w, "it was staged for an atomic rename");
    assert_int_equal(say(w, COMMAND_RESEND, false, "the bank has nothing"), SG_OK);
    world_run(w, MINUTE_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_free(w);
}

/* --- What operators say ---------------------------------------------------------------------------- */

static enum world_verdict hold_push(struct world *w, const struct world_leader *l,
                                    const struct bank_request *r)
{
    (void)w;
    bool is_push = r->op == BANK_WRITE || (r->op == BANK_RENAME && r->to_place == BANK_DROP);
    return is_push && l->number == 0 ? WORLD_HOLD : WORLD_RUN;
}

static const struct {
    const char *reason;
    enum bank_class promise;
    enum command_kind kind;
    bool as_uploaded, is_released_before;
    enum file_state state;
    size_t delivered;
} words[] = {
    {"hold: abandoned, then the queued push runs", BANK_CLASS_HOLD, COMMAND_RESOLVE, false, false,
     FILE_ABANDONED, 0},
    {"hold: brought by hand, then the queued push runs", BANK_CLASS_HOLD, COMMAND_RESOLVE, true, false,
     FILE_UPLOADED, 0},
    {"hold: the push ran before the word: the evidence overrules", BANK_CLASS_HOLD, COMMAND_RESOLVE, false,
     true, FILE_UPLOADED, 1},
    {"hold: sent again, then the queued push runs", BANK_CLASS_HOLD, COMMAND_RESEND, false, false,
     FILE_UPLOADED, 1},
    {"hold: the push ran before the word: not sent again", BANK_CLASS_HOLD, COMMAND_RESEND, false, true,
     FILE_UPLOADED, 1},
    {"direct: abandoned", BANK_CLASS_DIRECT, COMMAND_RESOLVE, false, false, FILE_ABANDONED, 0},
    {"direct: sent again", BANK_CLASS_DIRECT, COMMAND_RESEND, false, false, FILE_UPLOADED, 1},
};

static void test_words_end_a_hold(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        print_message("%s\n", words[i].reason);
        size_t others;
        struct world *w = world_promising(words[i].promise);
        w->on_request = hold_push;
        (void)world_elect(w);
        world_run(w, SECOND_MS);
        (void)world_elect(w);
        world_run(w, 2 * MINUTE_MS);
        assert_int_equal(world_file_state(w, 1), FILE_HOLD);
        if (words[i].is_released_before) {
            assert_int_equal(world_release(w), 1);
            world_run(w, SECOND_MS);
        }
        assert_int_equal(say(w, words[i].kind, words[i].as_uploaded, "asked the bank"), SG_OK);
        world_run(w, 10 * SECOND_MS);
        assert_int_equal(world_file_state(w, 1), words[i].state);
        /* What a write that is queued for minutes does, nobody can help (docs/design/upload.md). */
        if (words[i].promise == BANK_CLASS_HOLD && !words[i].is_released_before) {
            assert_int_equal(world_release(w), 1);
        }
        world_run(w, 10 * SECOND_MS);
        assert_int_equal(world_delivered(w, 1, &others), words[i].delivered);
        assert_int_equal(others, 0);
        world_free(w);
    }
}

/* --- Sent again ------------------------------------------------------------------------------------- */

static const struct {
    const char *reason;
    enum bank_class promise;
    const char *kill_at; /* Where it stands when the operator comes. */
    enum sg_err err;
} states[] = {
    {"on its way", BANK_CLASS_FULL, "upload.staged", SG_CONFLICT},
    {"claimed", BANK_CLASS_FULL, "upload.claimed", SG_CONFLICT},
    {"sealed", BANK_CLASS_FULL, "file.sealed", SG_CONFLICT},
    {"being pushed", BANK_CLASS_HOLD, "upload.pushing", SG_CONFLICT},
    {"uploaded", BANK_CLASS_FULL, "upload.uploaded", SG_OK},
};

static void test_resend_by_state(void **state)
{
    (void)state;
    if (!world_has_faults()) {
        skip();
    }
    for (size_t i = 0; i < sizeof states / sizeof states[0]; i++) {
        print_message("%s\n", states[i].reason);
        struct world *w = world_promising(states[i].promise);
        w->kill_at = states[i].kill_at;
        (void)world_elect(w);
        world_run(w, SECOND_MS);
        assert_int_equal(w->passed_count, 1);
        assert_int_equal(say(w, COMMAND_RESEND, false, "J. Doe says they have nothing"), states[i].err);
        assert_int_equal(say(w, COMMAND_RESEND, false, ""), SG_INVALID);
        world_free(w);
    }
    struct world *w = world_promising(BANK_CLASS_FULL);
    world_run(w, SECOND_MS);
    w->kill_at = "file.sealed";
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    operator_cancels(w);
    assert_int_equal(say(w, COMMAND_RESEND, false, "x"), SG_CONFLICT); /* Its transfers are cancelled. */
    world_free(w);
}

/* The bank has lost what it got: the same bytes under the same name, by new names in staging; and the
 * same words again send nothing. */
static void test_resend_an_uploaded_file(void **state)
{
    (void)state;
    size_t others;
    struct world *w = world_promising(BANK_CLASS_FULL);
    w->is_bank_quick = true;
    (void)world_elect(w);
    world_run(w, 30 * HOUR_MS); /* Looked after to the end, too. */
    assert_int_equal(world_events(w, "file.verified"), 1);
    assert_int_equal(say(w, COMMAND_RESEND, false, "J. Doe, 10:42"), SG_OK);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_int_equal(world_delivered(w, 1, &others), 2);
    assert_int_equal(others, 0);
    assert_int_equal(say(w, COMMAND_RESEND, false, "J. Doe, 10:42"), SG_OK);
    world_run(w, SECOND_MS);
    assert_int_equal(world_delivered(w, 1, &others), 2);
    assert_int_equal(say(w, COMMAND_RESEND, false, "J. Doe, 11:15"), SG_OK);
    world_run(w, SECOND_MS);
    assert_int_equal(world_delivered(w, 1, &others), 3);
    world_run(w, 30 * HOUR_MS);
    assert_int_equal(world_events(w, "file.verified"), 2);
    assert_int_equal(world_staged(w, ""), 0);
    assert_int_equal(world_events(w, "alert"), 0);
    world_free(w);
}

/* It still stands where the bank should have taken it: the bank has it, whatever it says. */
static void test_resend_while_it_is_there(void **state)
{
    (void)state;
    struct world *w = world_promising(BANK_CLASS_FULL);
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(say(w, COMMAND_RESEND, false, "x"), SG_OK);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_HOLD);
    assert_reason(w, "is already at the bank, so this one was not");
    world_must_deliver_once(w, 1);
    world_free(w);
}

/* --- The class itself ----------------------------------------------------------------------------------- */

static enum bank_class logged(struct world *w)
{
    struct duty_read r;
    struct arena a = ARENA_INIT;
    struct promise_row row;
    assert_int_equal(duty_read_begin(&r, &w->kv, w->settings->shard.routing_number.n), SG_OK);
    assert_int_equal(state_promise(&r.rows, SPAN_NONE, &a, &row), SG_OK);
    duty_read_end(&r);
    arena_release(&a);
    return row.promise;
}

static void test_a_class_is_told_when_it_changes(void **state)
{
    (void)state;
    static const struct {
        enum bank_class found, logged;
        size_t alerts;
    } rows[] = {
        {BANK_CLASS_FULL, BANK_CLASS_UNKNOWN, 0},  {BANK_CLASS_HOLD, BANK_CLASS_HOLD, 1},
        {BANK_CLASS_HOLD, BANK_CLASS_HOLD, 1},     {BANK_CLASS_NONE, BANK_CLASS_NONE, 2},
        {BANK_CLASS_DIRECT, BANK_CLASS_DIRECT, 3}, {BANK_CLASS_FULL, BANK_CLASS_FULL, 4},
    };
    struct world *w = world_new(1);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        w->promise = rows[i].found;
        (void)world_elect(w);
        world_run(w, SECOND_MS);
        assert_int_equal(logged(w), rows[i].logged);
        assert_int_equal(world_events(w, "alert"), rows[i].alerts);
    }
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_steps_of_hold),
        cmocka_unit_test(test_steps_of_direct),
        cmocka_unit_test(test_next_leader),
        cmocka_unit_test(test_a_push_that_is_lost),
        cmocka_unit_test(test_on_doubt_resend),
        cmocka_unit_test(test_resends_are_capped),
        cmocka_unit_test(test_a_write_only_drop_box),
        cmocka_unit_test(test_no_recovery_without_a_failure),
        cmocka_unit_test(test_settings_come_between),
        cmocka_unit_test(test_what_was_heard_is_said_again),
        cmocka_unit_test(test_a_server_that_is_replaced),
        cmocka_unit_test(test_words_end_a_hold),
        cmocka_unit_test(test_resend_by_state),
        cmocka_unit_test(test_resend_an_uploaded_file),
        cmocka_unit_test(test_resend_while_it_is_there),
        cmocka_unit_test(test_a_class_is_told_when_it_changes),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
