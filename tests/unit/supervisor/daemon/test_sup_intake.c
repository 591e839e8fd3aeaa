/* The directory that NACHA files are put into: what is right is submitted and goes to done_dir, what is wrong to
 * failed_dir with its reason, and no file is put aside unread. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/logger.h"
#include "proto/client.h"
#include "supervisor/daemon/jobs/intake.h"
#include "tests/support/ach_sample.h"
#include "tests/support/test_dir.h"
#include "tests/support/test_loop.h"
#include "supervisor/node/bank_dirs.h"

#define GOLDEN SHARDGATE_TEST_DIR "/golden/nacha_example.ach"
#define GOLDEN_SIZE 1900
#define WITHOUT_FILLER 1235
#define PATH_SIZE (TEST_DIR_SIZE + 64)
#define ROUND_MS (2ull * INTAKE_LOOK_MS)

/* The node that takes the payments, for the only one that asks. */
static struct {
    struct test_dir dir;
    struct test_loop *time;
    struct task answer;
    void (*reply)(void *token, struct bytes *reply);
    void *token;
    struct bytes encoded;
    char trouble[640];
    unsigned requests;
    size_t accepted;
    enum submit_state state; /* What became of what comes, which folds if it was anything, */
    bool refused;            /* for what was decided about it alone. */
    unsigned taken_lines;    /* In the log. */
    enum sg_err err;         /* Of every answer. */
    void (*meanwhile)(void); /* Once, before payments are answered. */
    struct node_config config;
    struct intake *intake;
    const char *bank_dir;
} world;

static void answer_run(struct task *t)
{
    struct bytes reply = world.encoded;
    (void)t;
    world.encoded = BYTES_NONE;
    world.reply(world.token, &reply);
}

static void take_payments(const struct request *r, struct reply *out, struct arena *a)
{
    out->results = arena_array(a, r->transfers_count, sizeof *out->results);
    out->results_count = r->transfers_count;
    for (size_t i = 0; i < r->transfers_count; i++) {
        bool is_new = world.state == SUBMIT_STATE_NONE;
        out->results[i] = (struct submit_result){.id = r->transfers[i].id,
                                                 .shard = r->routing_number,
                                                 .outcome = is_new ? OUTCOME_ACCEPTED : OUTCOME_FOLDED,
                                                 .state = world.state,
                                                 .refused = world.refused,
                                                 .index = 7};
    }
    world.accepted += r->transfers_count;
    if (world.meanwhile != NULL) {
        world.meanwhile();
        world.meanwhile = NULL;
    }
}

/* Instead of the node's own. */
void node_request(struct node *n, const char *who, const char *from, struct span request,
                  void (*reply)(void *token, struct bytes *reply), void *token)
{
    struct arena a = ARENA_INIT;
    struct bytes settings = BYTES_NONE;
    struct reply out = {.err = world.err, .text = span_str("no leader")};
    struct request r;
    const char *why;
    (void)n;
    (void)who;
    (void)from;
    assert_int_equal(request_decode(request, &a, &r, &why), SG_OK);
    world.requests++;
    if (world.err == SG_OK && r.kind == REQUEST_SUBMIT) {
        take_payments(&r, &out, &a);
    } else if (world.err == SG_OK) {
        assert_int_equal(r.kind, REQUEST_SHARDS_SETTINGS);
        settings_encode(ach_sample_settings(), &settings);
        out.json = span_str(arena_printf(&a, "{\"v\":1,\"level\":%u}", ach_sample_settings()->level));
        out.data = span_bytes(&settings);
    }
    reply_encode(&out, &world.encoded);
    world.reply = reply;
    world.token = token;
    world.answer.run = answer_run;
    loop_after(test_loop_seam(world.time), &world.answer, 1);
    bytes_release(&settings);
    arena_release(&a);
}

void node_bank_dirs(const struct node *n, struct bytes *out)
{
    (void)n;
    bytes_clear(out);
    if (world.bank_dir != NULL) {
        bytes_append(out, world.bank_dir, strlen(world.bank_dir) + 1);
    }
}

void node_intake_trouble(struct node *n, const char *why)
{
    (void)n;
    (void)snprintf(world.trouble, sizeof world.trouble, "%s", why);
}

static void note_line(void *impl, enum log_level level, const char *line)
{
    (void)impl;
    (void)level;
    world.taken_lines += strstr(line, "intake.taken") != NULL ? 1 : 0;
}

static const char *path_of(const char *name)
{
    static char path[PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", world.dir.path, name);
    return path;
}

static bool is_there(const char *name)
{
    return access(path_of(name), F_OK) == 0;
}

/* The first size bytes of the example, with this letter as file ID modifier. is_old: nobody writes it any more. */
static void put(const char *name, char modifier, size_t size, bool is_old)
{
    char text[GOLDEN_SIZE];
    FILE *in = fopen(GOLDEN, "rb");
    assert_non_null(in);
    assert_int_equal(fread(text, 1, sizeof text, in), sizeof text);
    (void)fclose(in);
    text[33] = modifier;
    FILE *out = fopen(path_of(name), "wb");
    assert_non_null(out);
    assert_int_equal(fwrite(text, 1, size, out), size);
    assert_int_equal(fclose(out), 0);
    const struct timespec times[2] = {{.tv_sec = modifier}, {.tv_sec = modifier}};
    assert_int_equal(is_old ? utimensat(AT_FDCWD, path_of(name), times, 0) : 0, 0);
}

static int make(void **state)
{
    struct intake_config *c = &world.config.intake;
    (void)state;
    memset(&world, 0, sizeof world);
    hash_init();
    test_dir_make(&world.dir);
    world.time = test_loop_new(1);
    (void)snprintf(c->dir, sizeof c->dir, "%.*s", ADDRESS_SIZE_MAX, path_of("in"));
    (void)snprintf(c->done_dir, sizeof c->done_dir, "%.*s", ADDRESS_SIZE_MAX, path_of("done"));
    (void)snprintf(c->failed_dir, sizeof c->failed_dir, "%.*s", ADDRESS_SIZE_MAX, path_of("failed"));
    assert_int_equal(mkdir(c->dir, 0700) + mkdir(c->done_dir, 0700) + mkdir(c->failed_dir, 0700), 0);
    struct stat st; /* The loop's time goes on from that of the files. */
    assert_int_equal(stat(c->dir, &st), 0);
    test_loop_set_wall(world.time, 1000 * ((int64_t)st.st_mtim.tv_sec + 1));
    logger_set_sink(note_line, NULL, NULL);
    return 0;
}

static int drop(void **state)
{
    (void)state;
    if (world.intake != NULL) {
        intake_free(world.intake);
    }
    test_loop_free(world.time);
    test_dir_remove(&world.dir);
    bytes_release(&world.encoded);
    logger_set_sink(NULL, NULL, NULL);
    return 0;
}

static void begin(void)
{
    world.intake = intake_begin(&world.config, test_loop_seam(world.time), NULL);
    test_loop_advance(world.time, ROUND_MS);
}

/* The loop outlives it where a node ends before its process. */
static void nothing_of_it_stays_on_the_loop(void **state)
{
    (void)state;
    begin();
    assert_int_equal(test_loop_armed(world.time), 1);
    intake_free(world.intake);
    world.intake = NULL;
    assert_int_equal(test_loop_armed(world.time), 0);
}

static void right_files_are_taken(void **state)
{
    (void)state;
    put("in/a.ach", 'A', GOLDEN_SIZE, false);
    put("in/.b.ach", 'B', GOLDEN_SIZE, true); /* Still written, its name says. */
    put("done/a.ach", 'C', GOLDEN_SIZE, true);
    begin();
    assert_int_equal(world.requests, 3); /* Settings, the first payment, the rest. */
    assert_int_equal(world.accepted, ACH_SAMPLE_TRANSFERS);
    assert_true(is_there("done/a.ach.2"));
    assert_true(is_there("in/.b.ach"));
    assert_false(is_there("in/a.ach"));
    assert_string_equal(world.trouble, "");
}

static void assert_reason(const char *name, const char *part)
{
    char why[1000] = "";
    FILE *f = fopen(path_of(name), "rb");
    assert_non_null(f);
    assert_true(fread(why, 1, sizeof why - 1, f) > 0);
    (void)fclose(f);
    if (strstr(why, part) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", part, why);
    }
}

static void a_wrong_file_has_its_reason(void **state)
{
    (void)state;
    put("in/cut.ach", 'A', 950, true);
    begin();
    assert_int_equal(world.requests, 0);
    assert_true(is_there("failed/cut.ach"));
    assert_reason("failed/cut.ach.reason",
                  "line 10: record-order: the file control record is missing, so the file may be "
                  "truncated\nthis attempt accepted no payments\nsome of its payments may have been accepted "
                  "earlier. If 'shardgate transfers show ach-122105278-2611231305A-1' finds one,\nrun "
                  "'shardgate transfers cancel ach-122105278-2611231305A' before");
    assert_non_null(strstr(world.trouble, "1 rejected file is in"));
    assert_int_equal(unlink(path_of("failed/cut.ach.reason")), 0);
    test_loop_advance(world.time, ROUND_MS);
    assert_string_equal(world.trouble, "");
}

static void without_a_leader_it_waits(void **state)
{
    (void)state;
    put("in/a.ach", 'A', GOLDEN_SIZE, true);
    world.err = SG_UNAVAILABLE;
    begin();
    assert_true(is_there("in/a.ach"));
    assert_non_null(strstr(world.trouble, "a.ach: no leader"));
    world.err = SG_OK;
    test_loop_advance(world.time, ROUND_MS);
    assert_true(is_there("done/a.ach"));
    assert_int_equal(world.accepted, ACH_SAMPLE_TRANSFERS);
    test_loop_advance(world.time, ROUND_MS);
    assert_string_equal(world.trouble, "");
}

/* Also when what is missing would be forgiven: the rest may come yet. */
static void what_is_written_is_left_alone(void **state)
{
    (void)state;
    world.config.intake.lenient = 1u << ACH_RULE_BLOCKING;
    put("in/a.ach", 'A', 950, false);
    put("in/b.ach", 'B', WITHOUT_FILLER, false);
    put("in/c.ach", 'C', WITHOUT_FILLER, true);
    begin();
    assert_true(is_there("in/a.ach") && is_there("in/b.ach"));
    assert_true(is_there("done/c.ach"));
    assert_string_equal(world.trouble, "");
    put("in/a.ach", 'A', GOLDEN_SIZE, false);
    test_loop_advance(world.time, ROUND_MS);
    assert_true(is_there("done/a.ach") && is_there("in/b.ach"));
}

/* Its date says nothing then, but that it changed does. */
static void a_file_of_tomorrow_is_judged_today(void **state)
{
    struct stat st;
    (void)state;
    put("in/cut.ach", 'A', 950, false);
    assert_int_equal(stat(path_of("in/cut.ach"), &st), 0);
    const struct timespec times[2] = {{.tv_sec = st.st_mtim.tv_sec + 86400},
                                      {.tv_sec = st.st_mtim.tv_sec + 86400}};
    assert_int_equal(utimensat(AT_FDCWD, path_of("in/cut.ach"), times, 0), 0);
    begin();
    assert_true(is_there("in/cut.ach"));
    test_loop_advance(world.time, 1000ull * INTAKE_SETTLE_S + ROUND_MS);
    assert_true(is_there("failed/cut.ach"));
}

/* Every node that watches the directory would need several times its size. */
static void a_very_large_file_is_left_to_people(void **state)
{
    (void)state;
    put("in/a.ach", 'A', GOLDEN_SIZE, true);
    assert_int_equal(truncate(path_of("in/a.ach"), (off_t)INTAKE_SIZE_MAX_BYTES + 1), 0);
    begin();
    assert_true(is_there("in/a.ach")); /* It may still be written. */
    test_loop_advance(world.time, 1000ull * INTAKE_SETTLE_S + ROUND_MS);
    assert_int_equal(world.requests, 0);
    assert_reason("failed/a.ach.reason",
                  "the file is larger than the intake limit of 32 MiB. Submit it with 'shardgate transfers "
                  "submit FILE'\nthis attempt accepted no payments\n");
}

/* As another node, and then who hands files in. */
static void take_and_bring(void)
{
    char from[PATH_SIZE];
    (void)snprintf(from, sizeof from, "%s", path_of("in/a.ach"));
    assert_int_equal(rename(from, path_of("done/a.ach")), 0);
    put("in/a.ach", 'B', GOLDEN_SIZE, true);
}

static void a_new_file_under_an_old_name_is_read(void **state)
{
    (void)state;
    put("in/a.ach", 'A', GOLDEN_SIZE, true);
    world.meanwhile = take_and_bring;
    begin();
    test_loop_advance(world.time, ROUND_MS);
    assert_int_equal(world.accepted, 2 * ACH_SAMPLE_TRANSFERS);
    assert_true(is_there("done/a.ach") && is_there("done/a.ach.2"));
    assert_false(is_there("in/a.ach"));
    assert_int_equal(world.taken_lines, 2); /* Also of the one that was moved by another node. */
}

/* Abandoned: with the file that its first payment went into. */
static void a_cancelled_file_is_not_taken(void **state)
{
    (void)state;
    put("in/a.ach", 'A', GOLDEN_SIZE, true);
    world.state = SUBMIT_STATE_CANCELLED;
    begin();
    assert_int_equal(world.accepted, 1);
    assert_true(is_there("failed/a.ach"));
    assert_reason("failed/a.ach.reason", "line 3: cancelled: ");
    put("in/b.ach", 'B', GOLDEN_SIZE, true);
    world.state = SUBMIT_STATE_ABANDONED;
    test_loop_advance(world.time, ROUND_MS);
    assert_int_equal(world.accepted, 2);
    assert_reason("failed/b.ach.reason", "line 3: abandoned: ");
    put("in/c.ach", 'C', GOLDEN_SIZE, true);
    world.state = SUBMIT_STATE_CANCELLED;
    world.refused = true; /* By who screens payments: the others are as good as before. */
    test_loop_advance(world.time, ROUND_MS);
    assert_int_equal(world.accepted, 2 + ACH_SAMPLE_TRANSFERS);
    assert_true(is_there("done/c.ach"));
}

/* Else it would be submitted again in every round. */
static void what_cant_be_moved_is_not_submitted(void **state)
{
    struct intake_config *c = &world.config.intake;
    char done[sizeof c->done_dir];
    (void)state;
    put("in/a.ach", 'A', GOLDEN_SIZE, true);
    memcpy(done, c->done_dir, sizeof done);
    assert_int_equal(rmdir(done), 0);
    begin();
    assert_non_null(strstr(world.trouble, "/done: No such file or directory"));
    (void)snprintf(c->done_dir, sizeof c->done_dir, "/dev/shm");
    test_loop_advance(world.time, ROUND_MS);
    assert_non_null(strstr(world.trouble, "cannot move files to /dev/shm from "));
    assert_int_equal(world.requests, 0);
    memcpy(c->done_dir, done, sizeof done);
    assert_int_equal(mkdir(done, 0700), 0);
    test_loop_advance(world.time, ROUND_MS);
    assert_true(is_there("done/a.ach"));
}

static void spoil_done(void)
{
    assert_int_equal(rmdir(path_of("done")), 0);
    put("done", 'A', GOLDEN_SIZE, true);
}

static void what_is_stuck_is_tried_seldom(void **state)
{
    (void)state;
    put("in/a.ach", 'A', GOLDEN_SIZE, true);
    world.meanwhile = spoil_done;
    begin();
    assert_true(is_there("in/a.ach"));
    assert_int_equal(world.requests, 3);
    assert_non_null(strstr(world.trouble, "/done: Not a directory"));
    assert_int_equal(unlink(path_of("done")), 0);
    assert_int_equal(mkdir(path_of("done"), 0700), 0);
    test_loop_advance(world.time, INTAKE_STUCK_MS / 2);
    assert_int_equal(world.requests, 3);
    test_loop_advance(world.time, INTAKE_STUCK_MS / 2);
    assert_true(is_there("done/a.ach"));
}

static void a_missing_directory_is_told(void **state)
{
    (void)state;
    assert_int_equal(rmdir(path_of("in")), 0);
    begin();
    assert_non_null(strstr(world.trouble, "/in: No such file or directory"));
}

static void a_drop_dir_is_no_intake_directory(void **state)
{
    char alias[PATH_SIZE];
    (void)state;
    (void)snprintf(alias, sizeof alias, "%s", path_of("done/../in/"));
    world.bank_dir = alias;
    put("in/a.ach", 'A', GOLDEN_SIZE, true);
    begin();
    assert_int_equal(world.requests, 0);
    assert_true(is_there("in/a.ach"));
    assert_non_null(strstr(world.trouble, "Give intake a directory of its own"));
    world.bank_dir = NULL;
    test_loop_advance(world.time, ROUND_MS);
    assert_true(is_there("done/a.ach"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, make, drop)
    const struct CMUnitTest tests[] = {
        TEST(nothing_of_it_stays_on_the_loop),     TEST(right_files_are_taken),
        TEST(a_wrong_file_has_its_reason),         TEST(without_a_leader_it_waits),
        TEST(what_is_written_is_left_alone),       TEST(a_new_file_under_an_old_name_is_read),
        TEST(a_missing_directory_is_told),         TEST(a_cancelled_file_is_not_taken),
        TEST(a_file_of_tomorrow_is_judged_today),  TEST(a_very_large_file_is_left_to_people),
        TEST(what_cant_be_moved_is_not_submitted), TEST(what_is_stuck_is_tried_seldom),
        TEST(a_drop_dir_is_no_intake_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
