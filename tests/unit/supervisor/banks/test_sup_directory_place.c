/* The directories of an endpoint, told apart by what they are and not by their names. */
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

#include "proto/base/hash.h"
#include "supervisor/banks/directory/directory.h"
#include "tests/support/test_dir.h"

#define PATH_SIZE (TEST_DIR_SIZE + 64)

static void make_dir(const struct test_dir *d, const char *name)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", d->path, name);
    assert_int_equal(mkdir(path, 0700), 0);
}

static void make_file(const struct test_dir *d, const char *name)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", d->path, name);
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    assert_int_equal(close(fd), 0);
}

static struct bank_request ask(const struct endpoint_settings *e, enum bank_op op)
{
    struct bank_request r = {.op = op, .endpoint = e, .place = BANK_STAGING, .to_place = BANK_DROP};
    (void)snprintf(r.name, sizeof r.name, "T");
    r.data = span_str("0123456789");
    r.sha256 = sha256_of(r.data);
    return r;
}

static void test_places_are_told_apart_by_what_they_are(void **state)
{
    (void)state;
    static const struct {
        const char *staging, *drop, *text; /* NULL: sound. */
    } rows[] = {
        {"x/../inbox", "inbox", "and drop_dir are the same directory"},
        {"link", "inbox", "and drop_dir are the same directory"},
        {"inbox", "link", "and drop_dir are the same directory"},
        {"inbox/staging", "inbox", "is inside drop_dir"},
        {"link/deep", "inbox", "is inside drop_dir"},
        {"n1/staging", "inbox", "staging_dir is inside a node's data directory"},
        {"x/../n1/a", "inbox", "staging_dir is inside a node's data directory"},
        {"x/staging", "n1/a", "drop_dir is inside a node's data directory"},
        {"x/staging", "n1", "drop_dir is inside a node's data directory"},
        {"x/staging", "inbox", NULL},
        {"x", "x/inbox", NULL}, /* The other way round shows the bank nothing. */
    };
    static const char *const dirs[] = {"x", "x/inbox", "inbox", "n1", "n1/lane-0", "n1/a"};
    struct test_dir dir;
    char staging[PATH_SIZE];
    char drop[PATH_SIZE];

    hash_init();
    test_dir_make(&dir);
    for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
        make_dir(&dir, dirs[i]);
    }
    make_file(&dir, "n1/lane-0/data.mdb");
    (void)snprintf(staging, sizeof staging, "%s/link", dir.path);
    (void)snprintf(drop, sizeof drop, "%s/inbox", dir.path);
    assert_int_equal(symlink(drop, staging), 0);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        static const enum bank_op ops[] = {BANK_PROBE, BANK_CREATE};
        (void)snprintf(staging, sizeof staging, "%s/%s", dir.path, rows[i].staging);
        (void)snprintf(drop, sizeof drop, "%s/%s", dir.path, rows[i].drop);
        const struct endpoint_settings e = {.kind = ENDPOINT_DIRECTORY,
                                            .staging_dir = span_str(staging),
                                            .drop_dir = span_str(drop),
                                            .confirm = CONFIRM_HASH};
        for (size_t k = 0; k < 2; k++) {
            struct bank_request r = ask(&e, ops[k]);
            directory_execute(&r);
            if (rows[i].text == NULL ? r.answer != BANK_OK
                                     : r.answer != BANK_FAILED || strstr(r.text, rows[i].text) == NULL) {
                fail_msg("staging %s, drop %s: %s \"%s\"", rows[i].staging, rows[i].drop,
                         bank_answer_name(r.answer), r.text);
            }
        }
    }
    /* Nothing was left where a bank looks. */
    (void)snprintf(drop, sizeof drop, "%s/inbox", dir.path);
    assert_int_equal(rmdir(drop), 0);
    test_dir_remove(&dir);
}

static void link_to(const struct test_dir *d, const char *target, const char *name)
{
    char path[PATH_SIZE];
    char to[PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", d->path, name);
    (void)snprintf(to, sizeof to, "%s/%s", d->path, target);
    (void)unlink(path);
    assert_int_equal(symlink(to, path), 0);
}

static void allow(struct allowed *a, const struct test_dir *d, const char *name)
{
    char dirs[1][ADDRESS_SIZE_MAX + 1];
    (void)snprintf(dirs[0], sizeof dirs[0], "%.200s/%.40s", d->path, name);
    assert_true(allowed_init(a, (const char(*)[ADDRESS_SIZE_MAX + 1]) dirs, 1, "/nowhere/n1"));
}

/* The directories that the names lead to decide, not the names, and nothing is made elsewhere. */
static void test_endpoints_stay_where_they_may(void **state)
{
    (void)state;
    static const struct {
        const char *staging, *drop, *text; /* NULL: may be. */
    } rows[] = {
        {"ok/staging", "ok/inbox", NULL},
        {"ok/new", "ok/inbox", NULL},
        {"ok/new/", "ok/inbox", NULL},
        {"out/../ok/staging", "ok/inbox", NULL},
        {"ok/staging", "inner/inbox", NULL}, /* A link from outside to inside. */
        {"ok/staging", "out", "drop_dir resolves to a path outside"},
        {"ok/staging", "ok/link", "drop_dir resolves to a path outside"},
        {"ok/link/new", "ok/inbox", "staging_dir resolves to a path outside"},
        {"out/new", "ok/inbox", "staging_dir resolves to a path outside"},
        {"ok/../out", "ok/inbox", "staging_dir resolves to a path outside"},
    };
    static const char *const dirs[] = {"ok", "ok/inbox", "ok/staging", "out"};
    struct allowed allowed;
    struct test_dir dir;
    char staging[PATH_SIZE];
    char drop[PATH_SIZE];

    hash_init();
    test_dir_make(&dir);
    for (size_t i = 0; i < sizeof dirs / sizeof dirs[0]; i++) {
        make_dir(&dir, dirs[i]);
    }
    link_to(&dir, "out", "ok/link");
    link_to(&dir, "ok", "inner");
    allow(&allowed, &dir, "ok");
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        (void)snprintf(staging, sizeof staging, "%s/%s", dir.path, rows[i].staging);
        (void)snprintf(drop, sizeof drop, "%s/%s", dir.path, rows[i].drop);
        const struct endpoint_settings e = {.kind = ENDPOINT_DIRECTORY,
                                            .staging_dir = span_str(staging),
                                            .drop_dir = span_str(drop),
                                            .confirm = CONFIRM_HASH};
        struct bank_request r = ask(&e, BANK_PROBE);
        directory_execute_within(&allowed, &r);
        if (rows[i].text == NULL ? r.answer != BANK_OK
                                 : r.answer != BANK_FAILED || strstr(r.text, rows[i].text) == NULL ||
                                       strstr(r.text, "allowed_dirs") == NULL) {
            fail_msg("staging %s, drop %s: %s \"%s\"", rows[i].staging, rows[i].drop,
                     bank_answer_name(r.answer), r.text);
        }
    }
    (void)snprintf(drop, sizeof drop, "%s/out", dir.path);
    assert_int_equal(rmdir(drop), 0);
    test_dir_remove(&dir);
}

/* Between two requests a directory becomes a link to somewhere else. */
static void test_a_link_swapped_later_leads_nowhere(void **state)
{
    (void)state;
    struct allowed allowed;
    struct test_dir dir;
    char staging[PATH_SIZE];
    char drop[PATH_SIZE];

    hash_init();
    test_dir_make(&dir);
    make_dir(&dir, "ok");
    make_dir(&dir, "ok/inbox");
    make_dir(&dir, "out");
    link_to(&dir, "ok/inbox", "ok/link");
    allow(&allowed, &dir, "ok");
    (void)snprintf(staging, sizeof staging, "%s/ok/staging", dir.path);
    (void)snprintf(drop, sizeof drop, "%s/ok/link", dir.path);
    const struct endpoint_settings e = {.kind = ENDPOINT_DIRECTORY,
                                        .staging_dir = span_str(staging),
                                        .drop_dir = span_str(drop),
                                        .confirm = CONFIRM_HASH};
    struct bank_request r = ask(&e, BANK_CREATE);
    directory_execute_within(&allowed, &r);
    assert_int_equal(r.answer, BANK_OK);
    link_to(&dir, "out", "ok/link");
    struct bank_request swapped = ask(&e, BANK_RENAME);
    (void)snprintf(swapped.to_name, sizeof swapped.to_name, "F");
    directory_execute_within(&allowed, &swapped);
    assert_int_equal(swapped.answer, BANK_FAILED);
    assert_non_null(strstr(swapped.text, "drop_dir resolves to a path outside"));
    (void)snprintf(drop, sizeof drop, "%s/out", dir.path);
    assert_int_equal(rmdir(drop), 0);
    test_dir_remove(&dir);
}

static void test_names_are_judged_as_paths(void **state)
{
    (void)state;
    static const struct {
        const char *path, *text; /* NULL: allowed. */
    } rows[] = {
        {"in", NULL},
        {"./a//b/", NULL},
        {"a/../b", NULL},
        {"/srv", NULL},
        {"/srv/x", NULL},
        {"/var/spool/../spool/x", NULL},
        {"/srvx", "outside the directories"},
        {"/srv/../etc", "outside the directories"},
        {"../../../../../../../../../etc/cron.d", "outside the directories"},
        {"/etc", "allowed_dirs in the node files"},
        {"/proc/self", "(/"},
        {"/", "outside the directories"},
        {"", "is not a valid path"},
        {"var/n1", "is inside this node's data directory"},
        {"in/../var/n1/spool", "is inside this node's data directory"},
        {"var/n10", NULL},
    };
    struct allowed a;
    char why[512];

    assert_true(allowed_init(&a, NULL, 0, "var/n1"));
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        bool may = allowed_name(&a, span_str(rows[i].path), why, sizeof why);
        if (may != (rows[i].text == NULL) || (!may && strstr(why, rows[i].text) == NULL)) {
            fail_msg("%s: %d \"%s\"", rows[i].path, may, why);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_places_are_told_apart_by_what_they_are),
        cmocka_unit_test(test_endpoints_stay_where_they_may),
        cmocka_unit_test(test_a_link_swapped_later_leads_nowhere),
        cmocka_unit_test(test_names_are_judged_as_paths),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
