/* Bank requests over SFTP against OpenSSH's own server: each answer for what it says, a line
 * that is cut at every packet, and a staged file that two nodes push while the bank takes it.
 *
 *   test_sup_sftp_work [ROUNDS]   of that race; 1,000 without */
#define _GNU_SOURCE
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "supervisor/banks/sftp/sftp_work.h"
#include "tests/support/sftp_child.h"
#include "tests/support/test_dir.h"

#define PATH_SIZE (TEST_DIR_SIZE + 64)

struct place {
    struct test_dir dir;
    char staging[PATH_SIZE], drop[PATH_SIZE];
    struct endpoint_settings endpoint;
};

static void place_make(struct place *p)
{
    hash_init();
    test_dir_make(&p->dir);
    (void)snprintf(p->staging, sizeof p->staging, "%s/staging", p->dir.path);
    (void)snprintf(p->drop, sizeof p->drop, "%s/inbox", p->dir.path);
    assert_int_equal(mkdir(p->drop, 0700), 0);
    p->endpoint = (struct endpoint_settings){.kind = ENDPOINT_SFTP,
                                             .staging_dir = span_str(p->staging),
                                             .drop_dir = span_str(p->drop),
                                             .confirm = CONFIRM_HASH};
}

struct server {
    struct sftp_child child;
    struct sftp sftp;
};

static void server_start(struct server *s)
{
    sftp_child_start(&s->child, false);
    sftp_init(&s->sftp, s->child.stream);
    assert_int_equal(sftp_begin(&s->sftp), SFTP_OK);
}

static void server_end(struct server *s)
{
    sftp_release(&s->sftp);
    sftp_child_end(&s->child);
}

static struct bank_request ask(const struct place *p, enum bank_op op, enum bank_place where,
                               const char *name)
{
    struct bank_request r = {.op = op, .endpoint = &p->endpoint, .place = where, .to_place = BANK_DROP};
    (void)snprintf(r.name, sizeof r.name, "%s", name);
    (void)snprintf(r.to_name, sizeof r.to_name, "F");
    r.data = span_str("0123456789");
    r.sha256 = sha256_of(r.data);
    return r;
}

static struct bank_request asked(struct server *s, const struct place *p, enum bank_op op,
                                 enum bank_place where, const char *name)
{
    struct bank_request r = ask(p, op, where, name);
    sftp_work(&r, &s->sftp);
    return r;
}

static void assert_text(struct bank_request r, enum bank_answer wanted, const char *part)
{
    if (r.answer != wanted || strstr(r.text, part) == NULL) {
        fail_msg("%s \"%s\", not %s with \"%s\"", bank_answer_name(r.answer), r.text,
                 bank_answer_name(wanted), part);
    }
}

static void write_file(const char *dir, const char *name, const char *text)
{
    char path[PATH_SIZE + 64];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    (void)fputs(text, f);
    (void)fclose(f);
}

/* --- One request after the other ------------------------------------------------------- */

static const struct {
    const char *reason;
    enum bank_op op;
    enum bank_place place;
    const char *name;
    enum bank_answer answer;
} life[] = {
    {"a new endpoint keeps the promise", BANK_PROBE, BANK_STAGING, "probe", BANK_OK},
    {"nothing is there yet", BANK_STAT, BANK_STAGING, "T", BANK_ABSENT},
    {"nothing to rename", BANK_RENAME, BANK_STAGING, "T", BANK_ABSENT},
    {"nothing to remove", BANK_REMOVE, BANK_STAGING, "T", BANK_ABSENT},
    {"made", BANK_CREATE, BANK_STAGING, "T", BANK_OK},
    {"never made twice", BANK_CREATE, BANK_STAGING, "T", BANK_EXISTS},
    {"there", BANK_STAT, BANK_STAGING, "T", BANK_OK},
    {"moved", BANK_RENAME, BANK_STAGING, "T", BANK_OK},
    {"made last", BANK_SYNC, BANK_STAGING, "T", BANK_OK},
    {"gone from staging", BANK_STAT, BANK_STAGING, "T", BANK_ABSENT},
    {"there at the bank", BANK_STAT, BANK_DROP, "F", BANK_OK},
    {"another one", BANK_CREATE, BANK_STAGING, "T2", BANK_OK},
    {"F is never replaced", BANK_RENAME, BANK_STAGING, "T2", BANK_EXISTS},
    {"and what was to be moved is still there", BANK_STAT, BANK_STAGING, "T2", BANK_OK},
    {"removed", BANK_REMOVE, BANK_STAGING, "T2", BANK_OK},
    {"the final name itself, where there is no rename", BANK_WRITE, BANK_DROP, "F2", BANK_OK},
    {"there", BANK_STAT, BANK_DROP, "F2", BANK_OK},
    {"written once", BANK_WRITE, BANK_DROP, "F2", BANK_EXISTS},
    {"a probe beside all that leaves nothing", BANK_PROBE, BANK_STAGING, "probe", BANK_OK},
    {"nothing left of it", BANK_STAT, BANK_STAGING, "probe", BANK_ABSENT},
    {"nor of its second name", BANK_STAT, BANK_STAGING, "probe.2", BANK_ABSENT},
};

static void test_life(void **state)
{
    (void)state;
    static const enum confirm_kind kinds[] = {CONFIRM_SIZE, CONFIRM_HASH, CONFIRM_READBACK, CONFIRM_NONE};
    for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
        struct place p;
        struct server s;
        place_make(&p);
        server_start(&s);
        p.endpoint.confirm = kinds[k];
        for (size_t i = 0; i < sizeof life / sizeof life[0]; i++) {
            struct bank_request r = asked(&s, &p, life[i].op, life[i].place, life[i].name);
            if (r.answer != life[i].answer) {
                fail_msg("confirm %d: %s: %s \"%s\"", (int)kinds[k], life[i].reason,
                         bank_answer_name(r.answer), r.text);
            }
        }
        server_end(&s);
        test_dir_remove(&p.dir);
    }
}

static void test_missing_directories(void **state)
{
    (void)state;
    struct place p;
    struct server s;
    place_make(&p);
    server_start(&s);
    /* Never "absent": it may be a lost mount. */
    assert_text(asked(&s, &p, BANK_STAT, BANK_STAGING, "T"), BANK_FAILED, "staging_dir");
    assert_text(asked(&s, &p, BANK_RENAME, BANK_STAGING, "T"), BANK_FAILED, "staging_dir");
    assert_text(asked(&s, &p, BANK_REMOVE, BANK_STAGING, "T"), BANK_FAILED, "staging_dir");
    assert_int_equal(access(p.staging, F_OK), -1);
    /* Both gone: not mounted. What is made there would hide beneath the mount. */
    assert_int_equal(rmdir(p.drop), 0);
    assert_text(asked(&s, &p, BANK_CREATE, BANK_STAGING, "T"), BANK_FAILED, "cannot access drop_dir");
    assert_int_equal(access(p.staging, F_OK), -1);
    assert_int_equal(mkdir(p.drop, 0700), 0);
    assert_int_equal(asked(&s, &p, BANK_CREATE, BANK_STAGING, "T").answer, BANK_OK);
    assert_int_equal(access(p.staging, F_OK), 0);
    assert_int_equal(rmdir(p.drop), 0);
    assert_text(asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe"), BANK_FAILED, "cannot access drop_dir");
    assert_text(asked(&s, &p, BANK_STAT, BANK_DROP, "F"), BANK_FAILED, "drop_dir");
    assert_text(asked(&s, &p, BANK_RENAME, BANK_STAGING, "T"), BANK_FAILED, "drop_dir");
    assert_text(asked(&s, &p, BANK_SYNC, BANK_STAGING, "T"), BANK_DOUBT, "No such file");
    /* A file in its place is no directory either. */
    write_file(p.dir.path, "inbox", "x");
    assert_text(asked(&s, &p, BANK_STAT, BANK_DROP, "F"), BANK_FAILED, "drop_dir");
    assert_text(asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe"), BANK_FAILED, "not a directory");
    assert_int_equal(asked(&s, &p, BANK_STAT, BANK_STAGING, "T").answer, BANK_OK);
    server_end(&s);
    test_dir_remove(&p.dir);
}

/* drop_dir goes before any packet of the probe: what is missing is said, until it has passed. */
static void test_a_drop_dir_that_goes(void **state)
{
    (void)state;
    unsigned at = 0;
    bool was_flushing = false;
    struct bank_request r;
    do {
        struct place p;
        struct server s;
        place_make(&p);
        server_start(&s);
        s.child.remove_dir = p.drop;
        s.child.remove_at = s.child.writes_count + ++at;
        r = asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe");
        server_end(&s);
        test_dir_remove(&p.dir);
        if (r.answer != BANK_OK && r.answer != BANK_FAILED) {
            fail_msg("at packet %u: %s \"%s\"", at, bank_answer_name(r.answer), r.text);
        }
        was_flushing = was_flushing || strstr(r.text, "cannot fsync drop_dir") != NULL;
    } while (r.answer != BANK_OK);
    assert_true(was_flushing);
}

static void test_places_that_cannot_be(void **state)
{
    (void)state;
    struct place p;
    struct server s;
    char path[PATH_SIZE + 32];
    place_make(&p);
    server_start(&s);
    p.endpoint.staging_dir = SPAN_NONE;
    assert_text(asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe"), BANK_FAILED, "staging_dir is missing");
    (void)snprintf(path, sizeof path, "%s/gone/staging", p.dir.path);
    p.endpoint.staging_dir = span_str(path);
    assert_text(asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe"), BANK_FAILED, "cannot create staging_dir");
    (void)snprintf(path, sizeof path, "%s/below", p.drop);
    p.endpoint.staging_dir = span_str(path);
    assert_text(asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe"), BANK_FAILED, "or inside it");
    (void)snprintf(path, sizeof path, "%s/link", p.dir.path); /* Names tell nothing. */
    p.endpoint.staging_dir = span_str(path);
    assert_int_equal(symlink(p.drop, path), 0);
    assert_text(asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe"), BANK_FAILED, "is the same as drop_dir");
    server_end(&s);
    test_dir_remove(&p.dir);
}

/* A file that stands in the way is replaced when asked for, and only by one that is there. */
static void test_a_rename_that_replaces(void **state)
{
    (void)state;
    struct place p;
    struct server s;
    place_make(&p);
    server_start(&s);
    assert_int_equal(asked(&s, &p, BANK_CREATE, BANK_STAGING, "T").answer, BANK_OK);
    write_file(p.drop, "F", "in the way");
    struct bank_request r = ask(&p, BANK_RENAME, BANK_STAGING, "T");
    r.replaces = true;
    sftp_work(&r, &s.sftp);
    assert_int_equal(r.answer, BANK_OK);
    sftp_work(&r, &s.sftp);
    assert_int_equal(r.answer, BANK_ABSENT);
    assert_int_equal(asked(&s, &p, BANK_STAT, BANK_DROP, "F").answer, BANK_OK);
    server_end(&s);
    test_dir_remove(&p.dir);
}

static void test_links_are_not_followed(void **state)
{
    (void)state;
    struct place p;
    struct server s;
    char path[PATH_SIZE + 8];
    place_make(&p);
    server_start(&s);
    assert_int_equal(mkdir(p.staging, 0700), 0);
    (void)snprintf(path, sizeof path, "%s/T", p.staging);
    assert_int_equal(symlink("/nowhere/at/all", path), 0);
    assert_int_equal(asked(&s, &p, BANK_CREATE, BANK_STAGING, "T").answer, BANK_EXISTS);
    assert_int_equal(asked(&s, &p, BANK_STAT, BANK_STAGING, "T").answer, BANK_OK); /* The link itself. */
    server_end(&s);
    test_dir_remove(&p.dir);
}

static void test_wrong_content_is_doubt(void **state)
{
    (void)state;
    struct place p;
    struct server s;
    place_make(&p);
    server_start(&s);
    struct bank_request r = ask(&p, BANK_CREATE, BANK_STAGING, "T");
    r.sha256.b[0] ^= 1;
    sftp_work(&r, &s.sftp);
    assert_text(r, BANK_DOUBT, "read back differ");
    server_end(&s);
    test_dir_remove(&p.dir);
}

static void test_extensions_it_wants(void **state)
{
    (void)state;
    struct place p;
    struct server s;
    place_make(&p);
    server_start(&s);
    s.sftp.extensions &= ~(unsigned)SFTP_POSIX_RENAME;
    struct bank_request r = asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe");
    assert_text(r, BANK_OK, "posix-rename");
    assert_int_equal(r.found, BANK_CLASS_HOLD);
    s.sftp.extensions |= SFTP_POSIX_RENAME;
    s.sftp.extensions &= ~(unsigned)SFTP_FSYNC;
    r = asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe");
    assert_text(r, BANK_OK, "fsync");
    assert_int_equal(r.found, BANK_CLASS_HOLD);
    server_end(&s);
    test_dir_remove(&p.dir);
}

/* A server that can do less does it for who relies on no more, and for nobody else. */
static void test_less_is_done_only_where_it_will_do(void **state)
{
    (void)state;
    struct place p;
    struct server s;
    place_make(&p);
    server_start(&s);
    s.sftp.extensions = 0;
    struct bank_request r = ask(&p, BANK_CREATE, BANK_STAGING, "T");
    sftp_work(&r, &s.sftp);
    assert_text(r, BANK_DOUBT, "fsync");
    r.promise = BANK_CLASS_HOLD;
    sftp_work(&r, &s.sftp);
    assert_int_equal(r.answer, BANK_OK);
    r = ask(&p, BANK_RENAME, BANK_STAGING, "T");
    sftp_work(&r, &s.sftp);
    assert_text(r, BANK_FAILED, "posix-rename");
    assert_int_equal(asked(&s, &p, BANK_STAT, BANK_STAGING, "T").answer, BANK_OK);
    r.promise = BANK_CLASS_HOLD;
    sftp_work(&r, &s.sftp);
    assert_int_equal(r.answer, BANK_OK);
    assert_text(asked(&s, &p, BANK_SYNC, BANK_STAGING, "T"), BANK_DOUBT, "fsync");
    r.op = BANK_SYNC;
    sftp_work(&r, &s.sftp);
    assert_int_equal(r.answer, BANK_OK);
    /* The final name itself, once. */
    r = asked(&s, &p, BANK_WRITE, BANK_DROP, "F2");
    assert_int_equal(r.answer, BANK_OK);
    r = asked(&s, &p, BANK_STAT, BANK_DROP, "F2");
    assert_true(r.size_bytes == 10);
    assert_int_equal(asked(&s, &p, BANK_WRITE, BANK_DROP, "F2").answer, BANK_EXISTS);
    server_end(&s);
    test_dir_remove(&p.dir);
}

/* A disk that fills: doubt about the file, and nothing left of the try. */
static void test_full_disk(void **state)
{
    (void)state;
    struct place p;
    struct server s;
    char root[PATH_SIZE], staging[PATH_SIZE + 16], drop[PATH_SIZE + 16];
    place_make(&p);
    (void)snprintf(root, sizeof root, "%s/small", p.dir.path);
    assert_int_equal(mkdir(root, 0700), 0);
    if (mount("none", root, "tmpfs", 0, "size=64k") != 0) {
        test_dir_remove(&p.dir);
        print_message("skipped: may not mount a tmpfs\n");
        skip();
    }
    server_start(&s);
    (void)snprintf(staging, sizeof staging, "%s/staging", root);
    (void)snprintf(drop, sizeof drop, "%s/inbox", root);
    struct place small = p;
    small.endpoint.staging_dir = span_str(staging);
    p.endpoint.staging_dir = span_str(staging); /* And the drop directory elsewhere. */
    small.endpoint.drop_dir = span_str(drop);
    bool made = mkdir(drop, 0700) == 0;
    struct bytes data = BYTES_NONE;
    memset(bytes_extend(&data, 100000), 'x', 100000);
    struct bank_request two = asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe");
    struct bank_request r = ask(&small, BANK_CREATE, BANK_STAGING, "T");
    r.data = span_bytes(&data);
    r.sha256 = sha256_of(r.data);
    sftp_work(&r, &s.sftp);
    struct bank_request there = asked(&s, &small, BANK_STAT, BANK_STAGING, "T");
    struct bank_request fits = ask(&small, BANK_CREATE, BANK_STAGING, "S");
    fits.data = span_of(data.p, 64000);
    fits.sha256 = sha256_of(fits.data);
    sftp_work(&fits, &s.sftp);
    struct bank_request probe = asked(&s, &small, BANK_PROBE, BANK_STAGING, "probe");
    server_end(&s);
    bytes_release(&data);
    int unmounted = umount(root);
    test_dir_remove(&p.dir);
    assert_true(made && unmounted == 0);
    assert_text(two, BANK_FAILED, "different file systems");
    assert_int_equal(r.answer, BANK_DOUBT);
    assert_int_equal(there.answer, BANK_ABSENT);
    assert_int_equal(fits.answer, BANK_OK);
    assert_text(probe, BANK_FAILED, "disk is full"); /* Before any claim. */
}

/* --- A line that is cut before its n-th packet ---------------------------------------------- */

/* Never an answer that says more than is known, whichever packet was the last. */
static void test_a_cut_line_is_doubt(void **state)
{
    (void)state;
    static const enum bank_op ops[] = {BANK_CREATE, BANK_STAT,  BANK_RENAME, BANK_SYNC,
                                       BANK_REMOVE, BANK_PROBE, BANK_LIST};
    for (size_t i = 0; i < sizeof ops / sizeof ops[0]; i++) {
        struct place p;
        struct bank_request r;
        unsigned cuts = 0;
        place_make(&p);
        assert_int_equal(mkdir(p.staging, 0700), 0);
        do {
            struct server s;
            char name[16];
            (void)snprintf(name, sizeof name, "T%u", cuts);
            server_start(&s);
            if (ops[i] != BANK_CREATE && ops[i] != BANK_PROBE) {
                write_file(p.staging, name, "0123456789");
            }
            s.child.writes_left = ++cuts;
            r = asked(&s, &p, ops[i], BANK_STAGING, name);
            server_end(&s);
            if (r.answer != BANK_DOUBT && r.answer != BANK_OK) {
                fail_msg("%d, cut at packet %u: %s \"%s\"", (int)ops[i], cuts, bank_answer_name(r.answer),
                         r.text);
            }
            if (r.answer != BANK_OK) {
                assert_null(r.names);
            }
        } while (r.answer != BANK_OK);
        bank_list_drop(&r);
        assert_true(cuts > 1); /* It was cut at least once. */
        test_dir_remove(&p.dir);
    }
}

/* --- Two nodes, one staged file, a quick bank ---------------------------------------------- */

static unsigned rounds = 1000;

struct race {
    struct place place;
    struct server servers[2];
    pthread_barrier_t begin, end;
    atomic_bool stop;
    atomic_uint next;    /* Of the two servers. */
    atomic_uint pushing; /* Nodes that are not through with this round. */
    unsigned taken;      /* In this round, by the bank. */
};

static void *push(void *arg)
{
    struct race *r = arg;
    struct server *s = &r->servers[atomic_fetch_add(&r->next, 1)];
    for (;;) {
        (void)pthread_barrier_wait(&r->begin);
        if (atomic_load(&r->stop)) {
            return NULL;
        }
        for (int i = 0; i < 2; i++) {
            (void)asked(s, &r->place, BANK_RENAME, BANK_STAGING, "T");
        }
        atomic_fetch_sub(&r->pushing, 1);
        (void)pthread_barrier_wait(&r->end);
    }
}

/* Takes F whenever it is there, until both nodes are through and once more. */
static void *take(void *arg)
{
    struct race *r = arg;
    char from[PATH_SIZE + 8], to[PATH_SIZE + 8];
    (void)snprintf(from, sizeof from, "%s/F", r->place.drop);
    (void)snprintf(to, sizeof to, "%s/taken", r->place.dir.path);
    for (;;) {
        (void)pthread_barrier_wait(&r->begin);
        if (atomic_load(&r->stop)) {
            return NULL;
        }
        bool last = false;
        do {
            last = atomic_load(&r->pushing) == 0;
            r->taken += rename(from, to) == 0;
        } while (!last);
        (void)pthread_barrier_wait(&r->end);
    }
}

/* How many of the rounds delivered once; stops at the first that did not. */
static unsigned race(unsigned count)
{
    struct race r = {.taken = 0};
    pthread_t threads[3];
    unsigned good = 0;
    place_make(&r.place);
    assert_int_equal(mkdir(r.place.staging, 0700), 0);
    server_start(&r.servers[0]);
    server_start(&r.servers[1]);
    (void)pthread_barrier_init(&r.begin, NULL, 4);
    (void)pthread_barrier_init(&r.end, NULL, 4);
    (void)pthread_create(&threads[0], NULL, push, &r);
    (void)pthread_create(&threads[1], NULL, push, &r);
    (void)pthread_create(&threads[2], NULL, take, &r);
    bool went_well = true;
    while (good < count && went_well) {
        write_file(r.place.staging, "T", "money\n");
        atomic_store(&r.pushing, 2);
        r.taken = 0;
        (void)pthread_barrier_wait(&r.begin);
        (void)pthread_barrier_wait(&r.end);
        went_well = r.taken == 1;
        good += went_well;
    }
    atomic_store(&r.stop, true);
    (void)pthread_barrier_wait(&r.begin);
    for (int i = 0; i < 3; i++) {
        (void)pthread_join(threads[i], NULL);
    }
    (void)pthread_barrier_destroy(&r.begin);
    (void)pthread_barrier_destroy(&r.end);
    server_end(&r.servers[0]);
    server_end(&r.servers[1]);
    test_dir_remove(&r.place.dir);
    return good;
}

static void test_two_nodes_deliver_once(void **state)
{
    (void)state;
    assert_int_equal(race(rounds), rounds);
}

#ifdef SHARDGATE_FAULTS
/* The rename of SFTP version 3, which OpenSSH does as link and unlink, does not replace: the
 * probe finds it. (So does the race above, but only where the two servers really run at once.) */
static void test_two_step_rename_is_found(void **state)
{
    (void)state;
    struct place p;
    struct server s;
    place_make(&p);
    server_start(&s);
    fault_set_bugs("v3-rename");
    struct bank_request r = asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe");
    assert_text(r, BANK_OK, "does not move a file in one step");
    assert_int_equal(r.found, BANK_CLASS_HOLD);
    fault_set_bugs("");
    assert_int_equal(asked(&s, &p, BANK_PROBE, BANK_STAGING, "probe").found, BANK_CLASS_FULL);
    server_end(&s);
    test_dir_remove(&p.dir);
}
#endif

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_life),
        cmocka_unit_test(test_missing_directories),
        cmocka_unit_test(test_a_drop_dir_that_goes),
        cmocka_unit_test(test_places_that_cannot_be),
        cmocka_unit_test(test_a_rename_that_replaces),
        cmocka_unit_test(test_links_are_not_followed),
        cmocka_unit_test(test_wrong_content_is_doubt),
        cmocka_unit_test(test_extensions_it_wants),
        cmocka_unit_test(test_less_is_done_only_where_it_will_do),
        cmocka_unit_test(test_full_disk),
        cmocka_unit_test(test_a_cut_line_is_doubt),
        cmocka_unit_test(test_two_nodes_deliver_once),
#ifdef SHARDGATE_FAULTS
        cmocka_unit_test(test_two_step_rename_is_found),
#endif
    };
    rounds = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : rounds;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
