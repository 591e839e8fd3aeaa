/* What must not come late: whoever stood still between being allowed to give a file to the bank and
 * doing it finds that others may have decided meanwhile, and sends nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "supervisor/banks/directory/directory.h"
#include "supervisor/banks/common/pace.h"
#include "supervisor/banks/sftp/sftp_work.h"
#include "supervisor/net/uv_loop.h"
#include "tests/support/sftp_child.h"
#include "tests/support/test_dir.h"

#define PATH_SIZE (TEST_DIR_SIZE + 64)
#define MINUTE_MS 60000

static uint64_t now_ms(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

/* It is told a time of the loop, and reads a clock of its own. */
static void test_its_clock_is_the_loops(void **state)
{
    (void)state;
    struct uvloop *u = uvloop_new("pace");
    uint64_t now_ms = loop_now_ms(uvloop_seam(u));
    static const struct {
        const char *reason;
        int64_t after_ms;
        bool is_late;
    } rows[] = {{"its time is to come", MINUTE_MS, false}, {"its time is over", -2, true}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bank_request r = {.not_after_ms = (uint64_t)((int64_t)now_ms + rows[i].after_ms)};
        if (pace_is_late(&r) != rows[i].is_late) {
            fail_msg("%s", rows[i].reason);
        }
        assert_int_equal(r.answer, rows[i].is_late ? BANK_FAILED : 0);
    }
    struct bank_request whenever = {.not_after_ms = 0};
    assert_false(pace_is_late(&whenever));
    uvloop_free(u);
}

struct place {
    struct test_dir dir;
    char staging[PATH_SIZE], drop[PATH_SIZE];
    struct endpoint_settings endpoint;
    struct sftp_child child;
    struct sftp sftp;
};

static struct bank_request request_of(struct place *p, enum bank_op op, const char *name,
                                      uint64_t not_after_ms)
{
    struct bank_request r = {.op = op,
                             .endpoint = &p->endpoint,
                             .place = op == BANK_WRITE ? BANK_DROP : BANK_STAGING,
                             .to_place = BANK_DROP,
                             .to_name = "F",
                             .promise = BANK_CLASS_HOLD,
                             .data = span_str("0123456789"),
                             .not_after_ms = not_after_ms};
    (void)snprintf(r.name, sizeof r.name, "%s", name);
    r.sha256 = sha256_of(r.data);
    return r;
}

static void carry_out(struct place *p, struct bank_request *r)
{
    if (p->endpoint.kind == ENDPOINT_SFTP) {
        sftp_work(r, &p->sftp);
    } else {
        directory_execute(r);
    }
}

static struct bank_request ask(struct place *p, enum bank_op op, const char *name, uint64_t not_after_ms)
{
    struct bank_request r = request_of(p, op, name, not_after_ms);
    carry_out(p, &r);
    return r;
}

static bool is_there(const char *dir, const char *name)
{
    char path[2 * PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", dir, name);
    return access(path, F_OK) == 0;
}

static const enum endpoint_kind kinds[] = {ENDPOINT_DIRECTORY, ENDPOINT_SFTP};
#define KINDS (sizeof kinds / sizeof kinds[0])

static void place_make(struct place *p, enum endpoint_kind kind)
{
    *p = (struct place){.endpoint.kind = kind};
    test_dir_make(&p->dir);
    (void)snprintf(p->staging, sizeof p->staging, "%s/staging", p->dir.path);
    (void)snprintf(p->drop, sizeof p->drop, "%s/inbox", p->dir.path);
    assert_int_equal(mkdir(p->drop, 0700), 0);
    assert_int_equal(mkdir(p->staging, 0700), 0);
    p->endpoint.staging_dir = span_str(p->staging);
    p->endpoint.drop_dir = span_str(p->drop);
    sftp_child_start(&p->child, false);
    sftp_init(&p->sftp, p->child.stream);
    assert_int_equal(sftp_begin(&p->sftp), SFTP_OK);
}

static void place_release(struct place *p)
{
    sftp_release(&p->sftp);
    sftp_child_end(&p->child);
    test_dir_remove(&p->dir);
}

static void test_nothing_is_sent_late(void **state)
{
    (void)state;
    for (size_t i = 0; i < KINDS; i++) {
        struct place p;
        place_make(&p, kinds[i]);
        assert_int_equal(ask(&p, BANK_CREATE, "T", 0).answer, BANK_OK);
        struct bank_request late[] = {ask(&p, BANK_RENAME, "T", 1), ask(&p, BANK_WRITE, "G", 1)};
        for (size_t k = 0; k < 2; k++) {
            assert_int_equal(late[k].answer, BANK_FAILED);
            assert_non_null(strstr(late[k].text, "not sent"));
        }
        assert_true(is_there(p.staging, "T"));
        assert_false(is_there(p.drop, "F"));
        assert_false(is_there(p.drop, "G"));
        assert_int_equal(ask(&p, BANK_RENAME, "T", UINT64_MAX).answer, BANK_OK);
        assert_int_equal(ask(&p, BANK_WRITE, "G", UINT64_MAX).answer, BANK_OK);
        place_release(&p);
    }
}

/* --- A write that ends after its time ------------------------------------------------------ */

struct slow {
    struct place *place;
    struct bank_request request;
};

static void *write_slowly(void *arg)
{
    struct slow *w = arg;
    carry_out(w->place, &w->request);
    return NULL;
}

static off_t size_of(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 ? st.st_size : 0;
}

/* A leader stands still in the middle of writing a final name. The bank has thrown the half away and
 * has it again, from another leader, when this one wakes and learns that nobody needs it any more.
 * What stands under the name is not its own now. In time, its half goes. */
static void test_what_others_wrote_stays(void **state)
{
    (void)state;
    static char data[8000];
    for (size_t i = 0; i < 2 * KINDS; i++) {
        bool is_late = i % 2 == 0;
        struct place p;
        pthread_t thread;
        char path[2 * PATH_SIZE];
        place_make(&p, kinds[i / 2]);
        p.endpoint.rate_limit_bytes = 2000; /* Four seconds: it is caught in the middle. */
        struct slow w = {.place = &p,
                         .request = request_of(&p, BANK_WRITE, "F", is_late ? now_ms() + 500 : UINT64_MAX)};
        w.request.data = span_of(data, sizeof data);
        (void)snprintf(path, sizeof path, "%s/F", p.drop);
        assert_int_equal(pthread_create(&thread, NULL, write_slowly, &w), 0);
        uint64_t until_ms = now_ms() + MINUTE_MS;
        while (size_of(path) == 0 && now_ms() < until_ms) {
            (void)sched_yield();
        }
        assert_true(size_of(path) > 0);
        if (is_late) {
            assert_int_equal(unlink(path), 0);
            FILE *f = fopen(path, "w");
            assert_non_null(f);
            (void)fputs("whole", f);
            (void)fclose(f);
            while (now_ms() <= w.request.not_after_ms) {
                (void)sched_yield();
            }
        }
        atomic_store(&w.request.is_withdrawn, true);
        assert_int_equal(pthread_join(thread, NULL), 0);
        assert_int_equal(w.request.answer, BANK_DOUBT);
        assert_int_equal(size_of(path), is_late ? 5 : 0);
        place_release(&p);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_its_clock_is_the_loops),
        cmocka_unit_test(test_nothing_is_sent_late),
        cmocka_unit_test(test_what_others_wrote_stays),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
