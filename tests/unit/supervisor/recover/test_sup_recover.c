/* Backups, and a cluster that goes on from one: what comes back, what waits for a person, and what is refused. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "supervisor/cli/cli.h"
#include "supervisor/daemon/jobs/backups.h"
#include "supervisor/recover/load.h"
#include "supervisor/recover/shelf.h"
#include "tests/support/node_check.h"
#include "tests/support/recover_world.h"

static struct keyring *key, *other_key;

static struct keyring *ring_of(uint8_t first)
{
    const uint8_t secret[KEY_SIZE] = {first};
    struct keyring *r = keyring_new();
    keyring_add(r, KEY_OUTER, secret);
    return r;
}

static void lose_bank(struct node_world *w, bool lost)
{
    for (size_t i = 0; i < NODES; i++) {
        node_world_lose_bank(w, i, lost);
    }
}

static size_t leader_of(struct node_world *w)
{
    size_t leader = node_world_leader(w, ABA_A, 20000);
    assert_true(leader < NODES);
    return leader;
}

static void pay(struct node_world *w, const char *id)
{
    node_check_ok(node_check_submit(w, leader_of(w), id, ABA_A));
}

static void cut_off(struct node_world *w)
{
    node_check_ok(node_world_verb(w, leader_of(w), REQUEST_WINDOWS_CLOSE, ABA_A, NULL));
    node_world_advance(w, 10000);
}

static void assert_shows(struct node_world *w, enum request_kind kind, const char *text, bool is_there)
{
    const struct reply *r = node_world_verb(w, leader_of(w), kind, ABA_A, NULL);
    node_check_ok(r);
    if (node_check_has(r->json, text) != is_there) {
        fail_msg("%s: %.*s", text, (int)r->json.n, (const char *)r->json.p);
    }
}

/* --- Tests ----------------------------------------------------------------------------------------- */

/* The old cluster goes on for a while behind the backup: it sends one file that was sealed then, and one payment that
 * waited. Neither goes a second time, and what is new does. */
static void nothing_goes_twice(void **state)
{
    (void)state;
    struct test_dir dir;
    char path[PATH_SIZE];
    const char *const paths[] = {path};
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/backup", dir.path);
    struct node_world *w = node_check_serving(LANES);
    lose_bank(w, false);
    pay(w, "sent-before");
    cut_off(w);
    assert_int_equal(node_world_delivered(w), 1);
    lose_bank(w, true);
    pay(w, "sealed");
    cut_off(w);
    pay(w, "waiting");
    node_world_advance(w, 2000);
    struct take_result taken = recover_take(w, leader_of(w), path, false, key);
    assert_string_equal(taken.head.cluster, "test");

    lose_bank(w, false);
    node_world_advance(w, 120000);
    cut_off(w);
    assert_int_equal(node_world_delivered(w), 3);

    recover_kill(w);
    json_t *p = recover_plan(paths, 1, key);
    struct refound_counts counts = recover_all(w, &dir, p, paths, 1, key);
    assert_int_equal(counts.files, 1);
    assert_int_equal(counts.transfers, 1);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 20000));
    assert_shows(w, REQUEST_FILES_LIST, "\"state\":\"hold\"", true);
    assert_shows(w, REQUEST_TRANSFERS_LIST, "\"id\":\"waiting\"", true);
    node_world_advance(w, 120000);
    cut_off(w);
    assert_int_equal(node_world_delivered(w), 3);
    pay(w, "new");
    cut_off(w);
    assert_int_equal(node_world_delivered(w), 4);
    /* The replicas are equal: a leader that goes is followed by one with the same rows. */
    node_world_kill(w, leader_of(w));
    pay(w, "newer");
    cut_off(w);
    assert_int_equal(node_world_delivered(w), 5);
    json_decref(p);
    node_world_free(w);
    test_dir_remove(&dir);
}

/* Of three, one is left, which was a follower: what it had acknowledged comes back, though it had not heard that it was
 * committed. */
static void a_survivor_gives_all_that_it_had(void **state)
{
    (void)state;
    struct test_dir dir;
    char path[PATH_SIZE];
    const char *const paths[] = {path};
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/survivor", dir.path);
    struct node_world *w = node_check_serving(LANES);
    size_t survivor = (leader_of(w) + 1) % NODES;
    pay(w, "accepted");
    recover_kill(w);
    (void)recover_take(w, survivor, path, true, NULL);
    json_t *p = recover_plan(paths, 1, NULL);
    const json_t *group = json_array_get(json_object_get(p, "groups"), 2);
    assert_non_null(strstr(plan_text(group, "may_be_lost"), "what the other replicas had"));
    struct refound_counts counts = recover_all(w, &dir, p, paths, 1, NULL);
    assert_int_equal(counts.transfers, 1);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 20000));
    assert_shows(w, REQUEST_TRANSFERS_LIST, "\"id\":\"accepted\"", true);
    json_decref(p);
    node_world_free(w);
    test_dir_remove(&dir);
}

/* Payments come back as they were encrypted, and are read with the key that the new nodes are given. */
static void encrypted_payments_come_back(void **state)
{
    (void)state;
    static const uint8_t secret[KEY_SIZE] = {7};
    struct test_dir dir;
    char path[PATH_SIZE];
    const char *const paths[] = {path};
    const char *const reveal[] = {"reveal", "true", NULL};
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/backup", dir.path);
    struct node_world *w = node_world_new(NODES, LANES);
    node_world_set_key(w, secret);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 5000));
    node_check_ok(node_world_apply(w, 0, SHARDS_AB));
    node_world_advance(w, 10000);
    pay(w, "secret");
    recover_kill(w);
    (void)recover_take(w, 0, path, true, key);
    assert_true(keyring_has(key, 1)); /* By the catalog: the one that payments are under. */
    json_t *p = recover_plan(paths, 1, key);
    (void)recover_all(w, &dir, p, paths, 1, key);
    node_world_start_all(w);
    assert_true(node_world_formed(w, 20000));
    const struct reply *r = node_world_verb(w, leader_of(w), REQUEST_TRANSFERS_LIST, ABA_A, reveal);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "\"account\":\"123456789\""));
    json_decref(p);
    node_world_free(w);
    test_dir_remove(&dir);
}

/* With two of three nothing that was accepted can be missing, and the plan says so. */
static void a_majority_has_everything(void **state)
{
    (void)state;
    struct test_dir dir;
    char first[PATH_SIZE];
    char second[PATH_SIZE];
    const char *const paths[] = {first, second};
    test_dir_make(&dir);
    (void)snprintf(first, sizeof first, "%s/first", dir.path);
    (void)snprintf(second, sizeof second, "%s/second", dir.path);
    struct node_world *w = node_check_serving(LANES);
    pay(w, "accepted");
    recover_kill(w);
    (void)recover_take(w, 0, first, true, NULL);
    (void)recover_take(w, 2, second, true, NULL);
    json_t *p = recover_plan(paths, 2, NULL);
    size_t i;
    json_t *group;
    json_array_foreach(json_object_get(p, "groups"), i, group)
    {
        assert_string_equal(plan_text(group, "may_be_lost"), "nothing");
    }
    assert_int_equal(i, 4); /* Catalog, audit trail, two shards. */
    json_decref(p);
    node_world_free(w);
    test_dir_remove(&dir);
}

static void assert_refused(enum sg_err err, enum sg_err wanted, const char *why, const char *part)
{
    assert_int_equal(err, wanted);
    if (strstr(why, part) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", part, why);
    }
}

static void others_are_refused(void **state)
{
    (void)state;
    struct test_dir dir;
    char path[PATH_SIZE];
    char why[ARCHIVE_WHY_SIZE] = "";
    const char *const paths[] = {path};
    struct refound_counts counts;
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/backup", dir.path);
    struct node_world *w = node_check_serving(LANES);
    recover_kill(w);
    (void)recover_take(w, 0, path, true, NULL);
    json_t *p = recover_plan(paths, 1, NULL);
    struct node_config *config = recover_config(&dir, 0);

    (void)snprintf(config->cluster, sizeof config->cluster, "production");
    assert_refused(recover_follow(p, paths, 1, NULL, config, &counts, why), SG_REFUSED, why,
                   "the plan is for cluster test");
    (void)snprintf(config->cluster, sizeof config->cluster, "test");
    (void)snprintf(config->founders[2].name, sizeof config->founders[2].name, "n4");
    assert_refused(recover_follow(p, paths, 1, NULL, config, &counts, why), SG_REFUSED, why,
                   "must list the same names");
    (void)snprintf(config->founders[2].name, sizeof config->founders[2].name, "n3");

    /* Followed once, and not again: the node may have voted since. */
    assert_int_equal(recover_follow(p, paths, 1, NULL, config, &counts, why), SG_OK);
    assert_refused(recover_follow(p, paths, 1, NULL, config, &counts, why), SG_REFUSED, why,
                   "already applied here");

    /* Another plan moves what is there aside, and removes nothing. */
    json_t *next = recover_plan(paths, 1, NULL);
    assert_int_equal(recover_follow(next, paths, 1, NULL, config, &counts, why), SG_OK);
    assert_int_equal(access(counts.aside, F_OK), 0);

    /* The power is lost between the names of two lanes: who says it again goes on. */
    for (unsigned i = 0; i < 2; i++) {
        char lane[ADDRESS_SIZE_MAX + 64];
        char made[ADDRESS_SIZE_MAX + 64];
        const struct refound_options o = {
            .plan = next, .paths = paths, .paths_count = 1, .config = config, .may_move_aside = i == 0};
        (void)snprintf(lane, sizeof lane, "%s/lane-0", config->data_dir);
        (void)snprintf(made, sizeof made, "%s/recovering", config->data_dir);
        assert_int_equal(mkdir(made, 0700), 0);
        (void)snprintf(made, sizeof made, "%s/recovering/lane-0", config->data_dir);
        assert_int_equal(rename(lane, made), 0);
        assert_int_equal(refound_node(&o, &counts, why, sizeof why), SG_OK);
        assert_int_equal(access(lane, F_OK), 0);
    }

    char *text = json_dumps(p, JSON_INDENT(2));
    json_t *parsed = NULL;
    assert_int_equal(plan_parse(span_str(text), &parsed, why, sizeof why), SG_OK);
    json_decref(parsed);
    char *reason = strstr(text, "\"test\"");
    assert_non_null(reason);
    reason[1] = 'T';
    assert_refused(plan_parse(span_str(text), &parsed, why, sizeof why), SG_REFUSED, why, "was modified");
    free(text);
    json_decref(next);
    json_decref(p);
    mem_free(config);
    node_world_free(w);
    test_dir_remove(&dir);
}

static enum sg_err verify(const char *path, const struct keyring *secret, char *why)
{
    static const struct load_events events = {.seen = NULL};
    return load_archive(path, secret, &events, NULL, why, ARCHIVE_WHY_SIZE);
}

static void flip(const char *path, off_t at)
{
    uint8_t b;
    int fd = open(path, O_RDWR);
    assert_true(fd >= 0);
    assert_int_equal(pread(fd, &b, 1, at), 1);
    b ^= 1;
    assert_int_equal(pwrite(fd, &b, 1, at), 1);
    (void)close(fd);
}

/* In clear and encrypted: a changed byte, a cut end, another key. */
static void damage_is_found(void **state)
{
    (void)state;
    struct test_dir dir;
    char path[PATH_SIZE];
    char why[ARCHIVE_WHY_SIZE] = "";
    struct stat st;
    test_dir_make(&dir);
    struct node_world *w = node_check_serving(LANES);
    recover_kill(w);
    for (unsigned i = 0; i < 2; i++) {
        struct keyring *secret = i == 0 ? NULL : key;
        (void)snprintf(path, sizeof path, "%s/backup-%u", dir.path, i);
        (void)recover_take(w, 0, path, true, secret);
        assert_int_equal(verify(path, secret, why), SG_OK);
        assert_int_equal(stat(path, &st), 0);
        for (off_t at = 0; at < st.st_size; at += 1 + st.st_size / 97) {
            flip(path, at);
            assert_int_not_equal(verify(path, secret, why), SG_OK);
            flip(path, at);
        }
        assert_int_equal(verify(path, secret, why), SG_OK);
        assert_int_equal(truncate(path, st.st_size - 1), 0);
        assert_refused(verify(path, secret, why), SG_CORRUPT, why, "truncated");
    }
    assert_refused(verify(path, other_key, why), SG_NOKEY, why, "a different key");
    assert_refused(verify(path, NULL, why), SG_NOKEY, why, "--key-file");
    node_world_free(w);
    test_dir_remove(&dir);
}

/* Each start of a node may leave one behind, and in the end there is no room for whole ones. */
static void halves_go(void **state)
{
    (void)state;
    static const struct timespec long_ago[2] = {{.tv_sec = 1}, {.tv_sec = 1}};
    static const char *const names[] = {"old" ARCHIVE_SUFFIX ARCHIVE_PART, "new" ARCHIVE_SUFFIX ARCHIVE_PART,
                                        ("whole" ARCHIVE_SUFFIX)};
    struct test_dir dir;
    char path[PATH_SIZE];
    test_dir_make(&dir);
    for (size_t i = 0; i < 3; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", dir.path, names[i]);
        int fd = open(path, O_WRONLY | O_CREAT, 0600);
        assert_true(fd >= 0);
        assert_int_equal(i == 1 ? 0 : futimens(fd, long_ago), 0);
        (void)close(fd);
    }
    shelf_sweep(dir.path);
    for (size_t i = 0; i < 3; i++) {
        (void)snprintf(path, sizeof path, "%s/%s", dir.path, names[i]);
        assert_int_equal(access(path, F_OK), i == 0 ? -1 : 0);
    }
    test_dir_remove(&dir);
}

static void the_oldest_go(void **state)
{
    (void)state;
    struct test_dir dir;
    struct arena a = ARENA_INIT;
    struct shelf_item *items;
    size_t count;
    char why[ARCHIVE_WHY_SIZE];
    test_dir_make(&dir);
    for (unsigned i = 0; i < 5; i++) {
        struct archive_head head = {.cluster = "test", .taken_ms = NOW_MS + (int64_t)i};
        struct archive_writer *writer;
        char path[PATH_SIZE];
        (void)snprintf(head.node, sizeof head.node, i == 0 ? "n2" : "n1");
        (void)snprintf(path, sizeof path, "%s/%u" ARCHIVE_SUFFIX, dir.path, 9 - i);
        assert_int_equal(archive_create(path, NULL, &head, &writer, why, sizeof why), SG_OK);
        assert_int_equal(archive_close(writer, true, why, sizeof why), SG_OK);
    }
    assert_int_equal(shelf_trim(dir.path, "test", "n1", 2, why, sizeof why), SG_OK);
    assert_int_equal(shelf_list(dir.path, &a, &items, &count, why, sizeof why), SG_OK);
    assert_int_equal(count, 3);
    assert_string_equal(items[0].head.node, "n2"); /* Another node's stays. */
    assert_int_equal(items[1].head.taken_ms, NOW_MS + 3);
    assert_int_equal(items[2].head.taken_ms, NOW_MS + 4);
    arena_release(&a);
    test_dir_remove(&dir);
}

/* --- The tool --------------------------------------------------------------------------------------- */

/* words: with blanks between them. */
static void run(enum cli_exit wanted, const char *words)
{
    char *argv[16] = {"shardgate"};
    int argc = 1;
    char *copy = mem_strdup(words);
    char *rest = copy;
    for (char *word; (word = strtok_r(rest, " ", &rest)) != NULL;) {
        argv[argc++] = word;
    }
    enum cli_exit status = cli_main(argc, argv);
    if (status != wanted) {
        fail_msg("%s: status %d", words, (int)status);
    }
    mem_free(copy);
}

static void write_config(const char *path)
{
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    (void)fprintf(
        f, "cluster: test\nnode: n1\ndata_dir: data-0\npeer: tcp://127.0.0.1:1\nclient: tcp://127.0.0.1:2\n"
           "lanes: 2\nmap_size: 1GiB\nbackup: {dir: here, every: 6h}\nnodes:\n");
    for (unsigned i = 1; i <= NODES; i++) {
        (void)fprintf(f, "  n%u: {peer: \"tcp://127.0.0.1:%u\", client: \"tcp://127.0.0.1:%u\"}\n", i,
                      2 * i - 1, 2 * i);
    }
    assert_int_equal(fclose(f), 0);
}

/* In a directory of its own, as people type it there. */
static void the_tool_does_all_of_it(void **state)
{
    (void)state;
    struct test_dir dir;
    char path[PATH_SIZE];
    const char *const paths[] = {path};
    struct refound_counts counts;
    char why[ARCHIVE_WHY_SIZE] = "";
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/first", dir.path);
    struct node_world *w = node_check_serving(LANES);
    pay(w, "waiting");
    node_world_advance(w, 2000);
    recover_kill(w);
    (void)recover_take(w, 0, path, true, NULL);
    json_t *p = recover_plan(paths, 1, NULL);
    struct node_config *config = recover_config(&dir, 0);
    assert_int_equal(recover_follow(p, paths, 1, NULL, config, &counts, why), SG_OK);

    assert_int_equal(chdir(dir.path), 0);
    write_config("n1.yaml");
    run(CLI_DONE, "recover verify --data-dir data-0");
    run(CLI_USAGE, "backup take --data-dir data-0");
    run(CLI_FAILED, "backup take --data-dir data-1 --out .");
    assert_int_equal(access("data-0/last-backup", F_OK), -1);
    run(CLI_DONE, "backup take --data-dir data-0 --out .");
    assert_int_equal(access("data-0/last-backup", F_OK), 0); /* 'doctor' looks at its time. */
    run(CLI_DONE, "backup list .");
    run(CLI_DONE, "recover collect --data-dir data-0 --out left");
    run(CLI_REFUSED, "recover collect --data-dir data-0 --out left"); /* It is there. */
    run(CLI_DONE, "backup verify left -o json");
    run(CLI_USAGE, "recover plan plan.json left");
    run(CLI_DONE, "recover plan plan.json left --reason test");
    run(CLI_REFUSED, "recover plan plan.json left --reason test");
    run(CLI_REFUSED, "backup restore plan.json left --config n1.yaml");  /* The directory is in use. */
    run(CLI_DONE, "recover apply plan.json left left --config n1.yaml"); /* Copies may lie there. */
    run(CLI_REFUSED, "recover apply plan.json left --config n1.yaml");
    run(CLI_DONE, "recover verify --data-dir data-0");
    assert_int_equal(chdir("/"), 0);
    mem_free(config);
    json_decref(p);
    node_world_free(w);
    test_dir_remove(&dir);
}

/* --- By the node itself ------------------------------------------------------------------------------ */

static struct test_loop *own_loop; /* Never freed: what a process has for life hangs on it. */

static size_t backups_in(const char *dir)
{
    struct arena a = ARENA_INIT;
    struct shelf_item *items;
    size_t count;
    char why[ARCHIVE_WHY_SIZE];
    assert_int_equal(shelf_list(dir, &a, &items, &count, why, sizeof why), SG_OK);
    arena_release(&a);
    return count;
}

/* The disks of a node that stands still are the stores of one that runs. */
static void a_node_takes_them_itself(void **state)
{
    (void)state;
    struct test_dir dir;
    struct kv kvs[LANES];
    struct node_world *w = node_check_serving(LANES);
    struct node_options options = {.lanes_count = LANES};
    test_dir_make(&dir);
    struct node_config *config = recover_config(&dir, 0);
    config->backup = (struct backup_config){.every_ms = 3600000, .keep = 2};
    (void)snprintf(config->backup.dir, sizeof config->backup.dir, "%.200s/shelf", dir.path);
    own_loop = test_loop_new(1);
    node_world_kill(w, 0);
    for (size_t i = 0; i < LANES; i++) {
        mem_kv_open(node_world_disk(w, 0, i), &kvs[i]);
        options.lanes[i] = (struct lane_seams){.loop = test_loop_seam(own_loop), .kv = &kvs[i]};
    }
    backups_begin(config, &options, node_world_node(w, 1));
    test_loop_advance(own_loop, BACKUP_LOOK_MS);
    const struct reply *r = node_world_verb(w, 1, REQUEST_STATUS, 0, NULL);
    node_check_ok(r);
    assert_true(node_check_has(r->json, "shelf: No such file or directory"));
    assert_int_equal(mkdir(config->backup.dir, 0700), 0);
    test_loop_advance(own_loop, 2 * BACKUP_LOOK_MS);
    assert_int_equal(backups_in(config->backup.dir), 1);
    test_loop_advance(own_loop, 3600000);
    assert_int_equal(backups_in(config->backup.dir), 2);
    test_loop_advance(own_loop, 5ull * 3600000);
    assert_int_equal(backups_in(config->backup.dir), 2);
    r = node_world_verb(w, 1, REQUEST_STATUS, 0, NULL);
    assert_false(node_check_has(r->json, "shelf"));
    for (size_t i = 0; i < LANES; i++) {
        kv_close(&kvs[i]);
    }
    node_world_free(w);
    test_dir_remove(&dir); /* config is borrowed for the life of the process. */
}

int main(void)
{
    hash_init();
    key = ring_of(7);
    other_key = ring_of(8);
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_goes_twice),
        cmocka_unit_test(a_survivor_gives_all_that_it_had),
        cmocka_unit_test(a_majority_has_everything),
        cmocka_unit_test(encrypted_payments_come_back),
        cmocka_unit_test(others_are_refused),
        cmocka_unit_test(damage_is_found),
        cmocka_unit_test(the_oldest_go),
        cmocka_unit_test(halves_go),
        cmocka_unit_test(the_tool_does_all_of_it),
        cmocka_unit_test(a_node_takes_them_itself),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    keyring_free(key);
    keyring_free(other_key);
    return failed;
}
