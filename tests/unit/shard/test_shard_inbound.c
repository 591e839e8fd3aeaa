/* What the bank has for us is fetched once, whoever leads, when it is still and whole; and its copy there goes only
 * when a majority has the rows that say so. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/state/inbound/inbound.h"
#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)
#define MINUTE_MS (60 * SECOND_MS)
#define LARGE_BYTES (2 * INBOUND_PIECE_BYTES + 1000)

static struct inbound_settings dir;

static struct world *world_with_inbound(bool deletes, const char *move_to)
{
    struct world *w = world_new(1);
    dir = (struct inbound_settings){.dir = span_str("outbox"),
                                    .kind = INBOUND_RETURNS,
                                    .match = span_str("R*"),
                                    .move_to = move_to != NULL ? span_str(move_to) : SPAN_NONE,
                                    .deletes = deletes,
                                    .every_ms = 60000};
    w->settings->shard.inbound = &dir;
    w->settings->shard.inbound_count = 1;
    world_apply_settings(w, 2);
    return w;
}

/* What the rows say of file number n, be it that somebody has read it since it was stored. state 0: there is none.
 * content NULL: nobody asks. */
static enum inbound_state look(struct world *w, uint64_t n, const char *content)
{
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct inbound_row f = {.number = 0};
    struct bytes found = BYTES_NONE;
    assert_int_equal(duty_read_begin(&r, &w->kv, w->settings->shard.routing_number.n), SG_OK);
    enum sg_err err = state_inbound(&r.rows, n, &a, &f);
    for (size_t before = SIZE_MAX; err == SG_OK && content != NULL && found.n != before;) {
        before = found.n;
        err = state_inbound_read(&r.rows, &f, found.n, &found);
    }
    assert_true(err == SG_OK || err == SG_NOTFOUND);
    assert_true(content == NULL || span_is(span_bytes(&found), content));
    duty_read_end(&r);
    bytes_release(&found);
    arena_release(&a);
    return f.state == INBOUND_READING || f.state == INBOUND_DONE ? INBOUND_STORED : f.state;
}

static const char *large(char letter)
{
    static char text[LARGE_BYTES + 1];
    memset(text, letter, LARGE_BYTES);
    return text;
}

/* An ACH file as far as this one looks: with its control record, or not. */
static const char *ach(bool is_whole)
{
    static char text[3 * (ACH_RECORD_SIZE + 1) + 1];
    (void)snprintf(text, sizeof text, "%-94s\n%-94s\n%-94s\n", "101 RETURNS", "5225",
                   is_whole ? "9000001000001000000010009100001900000000010000000000000"
                            : "6260910000190000000000");
    return text;
}

/* --- The bank's copy --------------------------------------------------------------------- */

static void test_the_copy_stays_goes_or_moves(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        struct world *w = world_with_inbound(i == 1, i == 2 ? "taken" : NULL);
        (void)world_elect(w);
        world_put(w, BANK_INBOUND, "R1", large('a'));
        world_put(w, BANK_INBOUND, "other", "not ours");
        world_put(w, BANK_TAKEN, "R1", "yesterday's");
        world_run(w, 2 * MINUTE_MS);
        assert_int_equal(look(w, 1, large('a')), INBOUND_STORED);
        assert_int_equal(look(w, 2, NULL), 0);
        assert_int_equal(world_events(w, "inbound.stored"), 1);
        assert_int_equal(world_find(w, BANK_INBOUND, "R1") != NULL, i == 0);
        assert_int_equal(world_find(w, BANK_TAKEN, "R1.1") != NULL, i == 2);
        size_t proposed = w->proposed_count;
        world_run(w, 30 * MINUTE_MS);
        assert_int_equal(w->proposed_count, proposed); /* What stays is known. */
        world_free(w);
    }
}

/* Rows that only this replica may have are no reason to take anything from the bank. */
static void test_a_majority_first(void **state)
{
    struct world *w = world_with_inbound(true, NULL);
    (void)state;
    w->confirms_upto = 0;
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", "abc");
    world_run(w, 5 * MINUTE_MS);
    assert_int_equal(look(w, 1, "abc"), INBOUND_STORED);
    assert_non_null(world_find(w, BANK_INBOUND, "R1"));
    w->confirms_upto = UINT64_MAX;
    duties_confirmed(&w->current->duties);
    world_run(w, SECOND_MS);
    assert_null(world_find(w, BANK_INBOUND, "R1"));
    world_free(w);
}

/* --- Still, whole, new --------------------------------------------------------------------- */

static void test_one_that_grows(void **state)
{
    struct world *w = world_with_inbound(true, NULL);
    char text[64] = "";
    (void)state;
    (void)world_elect(w);
    for (int i = 0; i < 20; i++) {
        text[i] = (char)('a' + i);
        world_put(w, BANK_INBOUND, "R1", text);
        world_run(w, 3 * SECOND_MS);
        assert_int_equal(look(w, 1, NULL), 0);
    }
    world_run(w, MINUTE_MS);
    assert_int_equal(look(w, 1, text), INBOUND_STORED);
    world_free(w);
}

static void test_one_from_before_all_time(void **state)
{
    struct world *w = world_with_inbound(true, NULL);
    (void)state;
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", "abc");
    world_find(w, BANK_INBOUND, "R1")->changed_ms = -1000; /* Shown as 31 December 1969. */
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 1, "abc"), INBOUND_STORED);
    assert_null(world_find(w, BANK_INBOUND, "R1"));
    world_free(w);
}

static void test_the_same_again(void **state)
{
    struct world *w = world_with_inbound(false, NULL);
    (void)state;
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", "abc");
    world_run(w, 2 * MINUTE_MS);
    world_put(w, BANK_INBOUND, "R2", "abc");
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 2, NULL), INBOUND_SAME);
    world_put(w, BANK_INBOUND, "R1", "abcd");
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 3, "abcd"), INBOUND_STORED);
    assert_int_equal(look(w, 1, "abc"), INBOUND_STORED);
    assert_int_equal(world_events(w, "inbound.changed"), 1);
    world_free(w);
}

static void test_empty_and_half_ones(void **state)
{
    struct world *w = world_with_inbound(true, NULL);
    (void)state;
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", "");
    world_put(w, BANK_INBOUND, "R2", ach(false));
    world_run(w, 10 * MINUTE_MS);
    assert_int_equal(look(w, 1, NULL), INBOUND_FETCHING); /* R2, which was opened. */
    assert_int_equal(look(w, 2, NULL), 0);
    world_run(w, 30 * MINUTE_MS);
    assert_int_equal(look(w, 1, NULL), INBOUND_FAILED);
    assert_int_equal(look(w, 2, NULL), INBOUND_FAILED);
    world_kill(w->current);
    (void)world_elect(w); /* Who knows it, too. */
    world_run(w, 60 * MINUTE_MS);
    assert_int_equal(world_events(w, "inbound.failed"), 2);
    struct command c = {.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_RETRY, .number = 1}};
    assert_int_equal(world_apply(w, &c), SG_OK);
    duties_told(&w->current->duties, COMMAND_INBOUND);
    world_put(w, BANK_INBOUND, "R1", ach(true));
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 3, NULL), INBOUND_STORED);
    assert_int_equal(look(w, 4, NULL), INBOUND_STORED);
    assert_null(world_find(w, BANK_INBOUND, "R1"));
    assert_null(world_find(w, BANK_INBOUND, "R2"));
    world_free(w);
}

static void test_whole_ones_without_line_ends(void **state)
{
    static const char *const ends[] = {"", "\n", "\r\n"};
    char text[3 * ACH_RECORD_SIZE + 3];
    (void)state;
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        struct world *w = world_with_inbound(true, NULL);
        (void)snprintf(text, sizeof text, "%-94s%-94s%-94s%s", "101 RETURNS", "5225",
                       "9000001000001000000010009100001900000000010000000000000", ends[i]);
        (void)world_elect(w);
        world_put(w, BANK_INBOUND, "R1", text);
        world_run(w, 2 * MINUTE_MS);
        assert_int_equal(look(w, 1, text), INBOUND_STORED);
        world_free(w);
    }
}

/* --- Whoever leads --------------------------------------------------------------------------- */

/* A leader dies at each point of the way: the next one ends it, and reads no piece into the log again. */
static void test_the_next_leader_goes_on(void **state)
{
    static const char *const moments[] = {"inbound.begun", "inbound.piece", "inbound.stored", NULL};
    (void)state;
    if (!world_has_faults()) {
        skip();
    }
    for (size_t i = 0; moments[i] != NULL; i++) {
        print_message("%s\n", moments[i]);
        struct world *w = world_with_inbound(true, NULL);
        w->kill_at = moments[i];
        (void)world_elect(w);
        world_put(w, BANK_INBOUND, "R1", large('k'));
        world_run(w, 2 * MINUTE_MS);
        assert_null(w->current);
        assert_non_null(world_find(w, BANK_INBOUND, "R1"));
        (void)world_elect(w);
        world_run(w, 2 * MINUTE_MS);
        assert_int_equal(look(w, 1, large('k')), INBOUND_STORED);
        assert_int_equal(look(w, 2, NULL), 0);
        assert_int_equal(world_events(w, "inbound.stored"), 1);
        assert_null(world_find(w, BANK_INBOUND, "R1"));
        /* Two BEGINs, three pieces, two that were lost with their leader, STORED, REMOVED, and what stands in it. */
        assert_in_range(w->proposed_count - w->reviews_count, 8, 12);
        world_free(w);
    }
}

/* The bank tells no times, and calls each day's file the same: that of yesterday was stored and not removed. */
static void test_the_next_day_without_times(void **state)
{
    (void)state;
    if (!world_has_faults()) {
        skip();
    }
    struct world *w = world_with_inbound(true, NULL);
    w->kill_at = "inbound.stored";
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", "abc");
    world_find(w, BANK_INBOUND, "R1")->changed_ms = 0;
    world_run(w, 2 * MINUTE_MS);
    assert_null(w->current);
    world_put(w, BANK_INBOUND, "R1", "xyz");
    world_find(w, BANK_INBOUND, "R1")->changed_ms = 0;
    (void)world_elect(w);
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 1, "abc"), INBOUND_STORED);
    assert_int_equal(look(w, 2, "xyz"), INBOUND_STORED);
    assert_null(world_find(w, BANK_INBOUND, "R1"));
    world_free(w);
}

/* One directory that can't be read keeps no other waiting, and people hear of it. */
static enum world_verdict refuse_first(struct world *w, const struct world_leader *l,
                                       const struct bank_request *r)
{
    (void)w;
    (void)l;
    return r->place == BANK_INBOUND && span_is(r->dir, "outbox") ? WORLD_FAIL : WORLD_RUN;
}

static void test_a_directory_that_is_not_there(void **state)
{
    struct world *w = world_with_inbound(false, NULL);
    (void)state;
    struct inbound_settings two[] = {dir, dir};
    two[1].dir = span_str("second");
    w->settings->shard.inbound = two;
    w->settings->shard.inbound_count = 2;
    world_apply_settings(w, 3);
    w->on_request = refuse_first;
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", "abc");
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 1, "abc"), INBOUND_STORED);
    world_run(w, 10 * MINUTE_MS);
    assert_int_equal(world_events(w, "alert"), 1);
    world_free(w);
}

/* The bank is away for so long that the half of a file counts no more; then it is there as it was. */
static void test_half_way_for_hours(void **state)
{
    (void)state;
    if (!world_has_faults()) {
        skip();
    }
    struct world *w = world_with_inbound(true, NULL);
    w->kill_at = "inbound.piece";
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", large('k'));
    world_run(w, 2 * MINUTE_MS);
    w->on_request = refuse_first;
    (void)world_elect(w);
    world_run(w, 150 * MINUTE_MS);
    assert_int_equal(look(w, 1, NULL), INBOUND_FAILED);
    w->on_request = NULL;
    world_run(w, 10 * MINUTE_MS);
    assert_int_equal(look(w, 2, large('k')), INBOUND_STORED);
    assert_null(world_find(w, BANK_INBOUND, "R1"));
    world_free(w);
}

/* --- Mailboxes that deliver a file once -------------------------------------------------------- */

static struct world *world_with_mailbox(enum world_mailbox mailbox)
{
    struct world *w = world_with_inbound(false, NULL);
    w->mailbox = mailbox;
    return w;
}

static void test_a_large_file_is_read_in_one_pass(void **state)
{
    char *text = mem_zalloc(1, BANK_PART_MAX_BYTES + 1000);
    (void)state;
    memset(text, 'a', BANK_PART_MAX_BYTES + 999);
    for (enum world_mailbox m = WORLD_KEEPS; m <= WORLD_REMOVES_AT_OPEN; m++) {
        struct world *w = world_with_mailbox(m);
        (void)world_elect(w);
        world_put(w, BANK_INBOUND, "R1", text);
        world_run(w, 5 * MINUTE_MS);
        assert_int_equal(look(w, 1, text), INBOUND_STORED);
        assert_int_equal(w->reads_count, 1);
        assert_int_equal(w->closes_count, m == WORLD_REMOVES_AT_CLOSE);
        world_put(w, BANK_INBOUND, "R1", "the next day's");
        world_run(w, 5 * MINUTE_MS);
        assert_int_equal(look(w, 2, "the next day's"), INBOUND_STORED);
        assert_int_equal(world_events(w, "inbound.changed"), m == WORLD_KEEPS);
        world_free(w);
    }
    mem_free(text);
}

static void test_a_file_is_closed_after_a_majority_has_it(void **state)
{
    struct world *w = world_with_mailbox(WORLD_REMOVES_AT_CLOSE);
    (void)state;
    w->confirms_upto = 0;
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", "abc");
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 1, "abc"), INBOUND_STORED);
    assert_int_equal(w->closes_count, 0);
    w->confirms_upto = UINT64_MAX;
    duties_confirmed(&w->current->duties);
    world_run(w, SECOND_MS);
    assert_int_equal(w->closes_count, 1);
    world_free(w);
}

/* A mailbox that waits for the CLOSE loses nothing. One that does not loses the file, and that is reported. */
static void test_the_leader_dies_with_a_file_open(void **state)
{
    static const char *const moments[] = {"inbound.read", "inbound.begun", "inbound.piece"};
    (void)state;
    if (!world_has_faults()) {
        skip();
    }
    for (size_t i = 0; i < 2 * sizeof moments / sizeof *moments; i++) {
        bool is_lost = i % 2 == 1;
        struct world *w = world_with_mailbox(is_lost ? WORLD_REMOVES_AT_OPEN : WORLD_REMOVES_AT_CLOSE);
        w->kill_at = moments[i / 2];
        (void)world_elect(w);
        world_put(w, BANK_INBOUND, "R1", large('k'));
        world_run(w, 2 * MINUTE_MS);
        assert_null(w->current);
        (void)world_elect(w);
        world_run(w, 65 * MINUTE_MS);
        assert_int_equal(look(w, 1, is_lost ? NULL : large('k')), is_lost ? INBOUND_FAILED : INBOUND_STORED);
        assert_int_equal(look(w, 2, NULL), 0);
        assert_int_equal(world_events(w, "inbound.failed"), is_lost);
        world_free(w);
    }
}

static void test_an_incomplete_file_is_not_closed(void **state)
{
    struct world *w = world_with_mailbox(WORLD_REMOVES_AT_CLOSE);
    (void)state;
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", ach(false));
    world_run(w, 5 * MINUTE_MS);
    assert_int_equal(w->reads_count, 1);
    assert_int_equal(w->closes_count, 0);
    world_put(w, BANK_INBOUND, "R1", ach(true));
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 1, ach(true)), INBOUND_STORED);
    assert_int_equal(world_events(w, "inbound.failed"), 0);
    world_free(w);
}

static void test_an_incomplete_file_that_vanishes_is_kept(void **state)
{
    struct world *w = world_with_mailbox(WORLD_REMOVES_AT_OPEN);
    struct command retry = {.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_RETRY, .number = 1}};
    (void)state;
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", ach(false));
    world_run(w, 7 * SECOND_MS);
    assert_int_equal(w->reads_count, 1);
    world_apply_settings(w, 3); /* New settings do not make the leader forget it. */
    assert_int_equal(duty_settings_load(&w->current->duties.env), SG_OK);
    world_run(w, MINUTE_MS);
    assert_int_equal(look(w, 1, ach(false)), INBOUND_FAILED);
    assert_int_equal(world_events(w, "inbound.failed"), 1);
    assert_int_equal(world_apply(w, &retry), SG_OK);
    assert_int_equal(look(w, 1, ach(false)), INBOUND_STORED);
    world_free(w);
}

static enum world_verdict lose_the_content(struct world *w, const struct world_leader *l,
                                           const struct bank_request *r)
{
    (void)w;
    (void)l;
    return r->op == BANK_READ && strcmp(r->name, "R1") == 0 ? WORLD_RUN_UNHEARD : WORLD_RUN;
}

static void test_a_file_that_vanishes_unread_is_reported(void **state)
{
    struct world *w = world_with_mailbox(WORLD_REMOVES_AT_OPEN);
    (void)state;
    w->on_request = lose_the_content;
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", "abc");
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 1, NULL), INBOUND_FAILED);
    assert_int_equal(look(w, 2, NULL), 0);
    assert_int_equal(world_events(w, "inbound.failed"), 1);
    world_free(w);
}

static enum sg_err refuse_after_a_read(struct world *w)
{
    return w->reads_count > 0 ? SG_BUSY : SG_OK;
}

static void test_a_file_outlasts_a_refused_commit(void **state)
{
    struct world *w = world_with_mailbox(WORLD_REMOVES_AT_OPEN);
    (void)state;
    (void)world_elect(w);
    w->on_propose = refuse_after_a_read;
    world_put(w, BANK_INBOUND, "R1", "abc");
    world_run(w, MINUTE_MS);
    assert_int_equal(look(w, 1, NULL), INBOUND_FETCHING);
    w->on_propose = NULL;
    world_run(w, 5 * MINUTE_MS);
    assert_int_equal(look(w, 1, "abc"), INBOUND_STORED);
    world_free(w);
}

/* --- Entries that cannot be fetched ------------------------------------------------------------- */

static void test_each_entry_is_taken_or_reported_once(void **state)
{
    static const char *const taken[] = {"R 1.ach", "R\303\274ck.ach", "R\374ck.ach", "r-lower", "Rz"};
    static const char *const reported[] = {"Ra\nb", "Rdenied", "daily"};
    struct world *w = world_with_inbound(false, NULL);
    (void)state;
    for (size_t i = 0; i < 8; i++) {
        const char *name = i < 5 ? taken[i] : reported[i - 5];
        world_put(w, BANK_INBOUND, name, name);
    }
    world_find(w, BANK_INBOUND, "Rdenied")->is_unreadable = true;
    world_find(w, BANK_INBOUND, "daily")->is_directory = true;
    for (int leaders = 0; leaders < 2; leaders++) {
        (void)world_elect(w);
        world_run(w, 100 * MINUTE_MS);
        assert_int_equal(world_events(w, "inbound.stored"), 5);
        assert_int_equal(world_events(w, "inbound.failed"), 3);
        assert_int_equal(look(w, 9, NULL), 0);
    }
    world_find(w, BANK_INBOUND, "Rdenied")->is_unreadable = false;
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 9, "Rdenied"), INBOUND_STORED);
    world_free(w);
}

static void test_a_file_that_breaks_the_connection_blocks_no_other(void **state)
{
    struct world *w = world_with_inbound(false, NULL);
    (void)state;
    w->on_request = lose_the_content;
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", "abc");
    world_put(w, BANK_INBOUND, "R2", "xyz");
    world_run(w, MINUTE_MS);
    assert_int_equal(look(w, 2, "xyz"), INBOUND_STORED);
    world_free(w);
}

static void test_a_missing_directory_is_reported_once_for_each_outage(void **state)
{
    struct world *w = world_with_inbound(false, NULL);
    (void)state;
    (void)world_elect(w);
    for (size_t outage = 1; outage <= 2; outage++) {
        w->is_inbound_missing = true;
        world_run(w, 30 * MINUTE_MS);
        assert_int_equal(look(w, outage, NULL), INBOUND_FAILED);
        assert_int_equal(world_events(w, "inbound.failed"), outage);
        w->is_inbound_missing = false;
        world_run(w, 10 * MINUTE_MS);
    }
    world_free(w);
}

/* --- Archives ----------------------------------------------------------------------------------- */

/* What is in an archive becomes a file of its own, once, whenever its leader dies. */
static void test_an_archive(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 12; i++) {
        struct world *w = world_with_inbound(true, NULL);
        char text[LARGE_BYTES + 5];
        dir.unpacks = true;
        world_apply_settings(w, 3);
        (void)snprintf(text, sizeof text, "PK\3\4%s", large('z'));
        (void)world_elect(w);
        world_put(w, BANK_INBOUND, "R1.zip", text);
        if (i > 0) {
            world_run(w, 5 * SECOND_MS + i);
            world_kill(w->current);
            (void)world_elect(w);
        }
        world_run(w, 5 * MINUTE_MS);
        assert_int_equal(look(w, 1, text), INBOUND_STORED);
        assert_int_equal(look(w, 2, large('z')), INBOUND_STORED);
        assert_int_equal(look(w, 3, NULL), 0);
        assert_int_equal(world_events(w, "inbound.failed"), 0);
        assert_null(world_find(w, BANK_INBOUND, "R1.zip"));
        dir.unpacks = false;
        world_free(w);
    }
}

static uint64_t slow_ms(struct world *w)
{
    (void)w;
    return 100;
}

/* Settings that come while the first archive of all is read make nobody forget to unpack it. */
static void test_an_archive_and_new_settings(void **state)
{
    (void)state;
    unsigned moments_count = 0;
    for (uint64_t moment_ms = 0; moment_ms < 30 * SECOND_MS; moment_ms += 50) {
        struct world *w = world_with_inbound(false, NULL);
        dir.unpacks = true;
        world_apply_settings(w, 3);
        (void)world_elect(w);
        w->delay_ms = slow_ms;
        world_put(w, BANK_INBOUND, "R1.zip", "PK\3\4content");
        world_run(w, moment_ms);
        if (w->current->duties.inbound.errand != NULL && look(w, 1, NULL) == 0) {
            moments_count++;
            world_apply_settings(w, 4);
            assert_int_equal(duty_settings_load(&w->current->duties.env), SG_OK);
            world_run(w, 3 * MINUTE_MS);
            assert_int_equal(look(w, 2, "content"), INBOUND_STORED);
        }
        dir.unpacks = false;
        world_free(w);
    }
    assert_true(moments_count > 5);
}

static uint64_t slower_ms(struct world *w)
{
    (void)w;
    return 2 * SECOND_MS;
}

/* A directory that is due again as soon as it was looked through does not keep what came from it waiting. */
static void test_archives_come_before_the_next_look(void **state)
{
    (void)state;
    enum { FILES = 20, ARCHIVES = 5 };
    struct world *w = world_with_inbound(false, NULL);
    char name[16];
    char content[32];
    dir.unpacks = true;
    dir.every_ms = INBOUND_EVERY_MIN_MS;
    world_apply_settings(w, 3);
    (void)world_elect(w);
    w->delay_ms = slower_ms;
    for (int i = 0; i < FILES; i++) {
        bool is_archive = i >= FILES - ARCHIVES;
        (void)snprintf(name, sizeof name, "R%02d", i);
        (void)snprintf(content, sizeof content, is_archive ? "PK\3\4member%d" : "file %d", i);
        world_put(w, BANK_INBOUND, name, content);
    }
    for (int i = 0; i < 600 && look(w, FILES, NULL) != INBOUND_STORED; i++) {
        world_run(w, SECOND_MS);
    }
    assert_int_equal(look(w, FILES + 1, NULL), 0);
    world_run(w, FILES * 2 * SECOND_MS); /* To look at all files once more takes as long. */
    assert_int_equal(look(w, FILES + ARCHIVES, "member19"), INBOUND_STORED);
    dir.unpacks = false;
    world_free(w);
}

/* --- What a person brings ------------------------------------------------------------------------ */

/* The first file of all comes when new settings are in force, by which nobody has looked yet. */
static void test_the_first_by_hand_and_new_settings(void **state)
{
    (void)state;
    const struct span file = span_str("content");
    const struct sha256 sha256 = sha256_of(file);
    struct bytes piece = BYTES_NONE;
    struct world *w = world_new(1);
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    world_apply_settings(w, 3);
    assert_int_equal(duty_settings_load(&w->current->duties.env), SG_OK);
    struct command c = {.kind = COMMAND_INBOUND,
                        .inbound = {.step = INBOUND_STEP_BEGIN, .size_bytes = file.n, .sha256 = sha256}};
    c.inbound.name = span_str("R1");
    assert_int_equal(world_apply(w, &c), SG_OK);
    state_inbound_pack(NULL, 0, 0, &sha256, 0, file, &piece);
    c = (struct command){.kind = COMMAND_INBOUND,
                         .inbound = {.step = INBOUND_STEP_PIECE, .number = 1, .sha256 = sha256}};
    c.inbound.data = span_bytes(&piece);
    assert_int_equal(world_apply(w, &c), SG_OK);
    duties_told(&w->current->duties, COMMAND_INBOUND);
    world_run(w, MINUTE_MS);
    assert_int_equal(look(w, 1, "content"), INBOUND_STORED);
    bytes_release(&piece);
    world_free(w);
}

/* Files that stay at the bank hide none behind them. A file in a later page is still as soon as one in the first. */
static void test_more_files_than_a_page(void **state)
{
    (void)state;
    for (int deletes = 0; deletes < 2; deletes++) {
        struct world *w = world_with_inbound(deletes, NULL);
        char name[16];
        w->page_names = 3;
        for (int i = 10; i < 20; i++) {
            (void)snprintf(name, sizeof name, "R%d", i);
            world_put(w, BANK_INBOUND, name, name);
        }
        (void)world_elect(w);
        world_run(w, MINUTE_MS / 2);
        assert_int_equal(world_events(w, "inbound.stored"), 10);
        world_put(w, BANK_INBOUND, "R0", "in the first page, while the last page has nothing new");
        world_run(w, MINUTE_MS);
        assert_int_equal(world_events(w, "inbound.stored"), 11);
        world_free(w);
    }
}

static enum world_verdict first_page_only(struct world *w, const struct world_leader *l,
                                          const struct bank_request *r)
{
    (void)w;
    (void)l;
    return r->op == BANK_LIST && r->after.n > 0 ? WORLD_FAIL : WORLD_RUN;
}

static void test_a_page_that_always_fails_hides_none_before_it(void **state)
{
    (void)state;
    struct world *w = world_with_inbound(false, NULL);
    w->page_names = 1;
    w->on_request = first_page_only;
    world_put(w, BANK_INBOUND, "R1", "in the first page");
    world_put(w, BANK_INBOUND, "R2", "in the second one");
    (void)world_elect(w);
    world_run(w, 60 * MINUTE_MS);
    assert_int_equal(look(w, 1, "in the first page"), INBOUND_STORED);
    assert_int_equal(world_events(w, "alert"), 1);
    world_free(w);
}

/* --- The tests see what they should ------------------------------------------------------------- */

static void test_planted_bugs_are_found(void **state)
{
    (void)state;
    if (!world_has_faults()) {
        skip();
    }
    world_set_bugs("inbound-removed-early");
    struct world *w = world_with_inbound(true, NULL);
    w->kill_at = "inbound.piece";
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", large('k'));
    world_run(w, 2 * MINUTE_MS);
    (void)world_elect(w);
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(look(w, 1, NULL), INBOUND_FETCHING); /* And the rest of it is nowhere. */
    assert_null(world_find(w, BANK_INBOUND, "R1"));
    world_free(w);

    world_set_bugs("inbound-twice");
    w = world_with_inbound(false, NULL);
    (void)world_elect(w);
    world_put(w, BANK_INBOUND, "R1", "abc");
    world_put(w, BANK_INBOUND, "R2", "abc");
    world_run(w, 2 * MINUTE_MS);
    assert_int_equal(world_events(w, "inbound.stored"), 2);
    world_free(w);
    world_set_bugs("");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_copy_stays_goes_or_moves),
        cmocka_unit_test(test_a_majority_first),
        cmocka_unit_test(test_more_files_than_a_page),
        cmocka_unit_test(test_a_page_that_always_fails_hides_none_before_it),
        cmocka_unit_test(test_one_that_grows),
        cmocka_unit_test(test_one_from_before_all_time),
        cmocka_unit_test(test_the_same_again),
        cmocka_unit_test(test_empty_and_half_ones),
        cmocka_unit_test(test_whole_ones_without_line_ends),
        cmocka_unit_test(test_the_next_leader_goes_on),
        cmocka_unit_test(test_the_next_day_without_times),
        cmocka_unit_test(test_a_directory_that_is_not_there),
        cmocka_unit_test(test_half_way_for_hours),
        cmocka_unit_test(test_a_large_file_is_read_in_one_pass),
        cmocka_unit_test(test_a_file_is_closed_after_a_majority_has_it),
        cmocka_unit_test(test_the_leader_dies_with_a_file_open),
        cmocka_unit_test(test_an_incomplete_file_is_not_closed),
        cmocka_unit_test(test_an_incomplete_file_that_vanishes_is_kept),
        cmocka_unit_test(test_a_file_that_vanishes_unread_is_reported),
        cmocka_unit_test(test_a_file_outlasts_a_refused_commit),
        cmocka_unit_test(test_each_entry_is_taken_or_reported_once),
        cmocka_unit_test(test_a_file_that_breaks_the_connection_blocks_no_other),
        cmocka_unit_test(test_a_missing_directory_is_reported_once_for_each_outage),
        cmocka_unit_test(test_an_archive),
        cmocka_unit_test(test_an_archive_and_new_settings),
        cmocka_unit_test(test_archives_come_before_the_next_look),
        cmocka_unit_test(test_the_first_by_hand_and_new_settings),
        cmocka_unit_test(test_planted_bugs_are_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
