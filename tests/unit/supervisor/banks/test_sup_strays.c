/* Automatic probes leave a bounded number of test files, whatever the server does with them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/base/loop.h"
#include "supervisor/banks/common/probe.h"
#include "supervisor/banks/common/strays.h"

enum { FILES_MAX = 64, ROUNDS = 20 };
enum habit { WORKS, TAKES, KEEPS, IS_FULL, HANGS_UP };

struct server {
    struct probe probe;
    enum habit habit;
    bool is_broken;
    unsigned created_count, stored_count, probes_count;
    char files[FILES_MAX][BANK_NAME_SIZE];
    struct endpoint_settings endpoint;
    struct bytes records;
};

static char *find(struct server *s, const char *name)
{
    for (size_t i = 0; i < FILES_MAX; i++) {
        if (strcmp(s->files[i], name) == 0) {
            return s->files[i];
        }
    }
    return NULL;
}

static enum bank_answer create(struct server *s, const char *name)
{
    if (s->habit == IS_FULL) {
        return BANK_DOUBT;
    }
    s->probe.is_stored = true;
    s->created_count++;
    if (s->habit != TAKES) {
        s->stored_count++;
        assert_true(s->stored_count <= FILES_MAX);
        memcpy(find(s, ""), name, BANK_NAME_SIZE);
    }
    s->is_broken = s->habit == HANGS_UP;
    return s->is_broken ? BANK_DOUBT : BANK_OK;
}

static enum probe_refusal execute(struct probe *p, struct bank_request *step)
{
    struct server *s = CONTAINER_OF(p, struct server, probe);
    char *file = find(s, step->name);
    p->is_stored = false;
    step->size_bytes = BANK_PROBE_BYTES;
    step->answer = file != NULL || step->op == BANK_SYNC ? BANK_OK : BANK_ABSENT;
    if (s->is_broken) {
        step->answer = BANK_DOUBT;
    } else if (step->op == BANK_CREATE) {
        step->answer = create(s, step->name);
    } else if (step->op == BANK_RENAME && file != NULL) {
        memcpy(file, step->to_name, BANK_NAME_SIZE);
    } else if (step->op == BANK_REMOVE && s->habit == KEEPS) {
        step->answer = BANK_FAILED;
    } else if (step->op == BANK_REMOVE && file != NULL) {
        file[0] = '\0';
        s->stored_count--;
    }
    return PROBE_NOT_REFUSED;
}

static void attempt(struct probe *p)
{
    if (p->request->endpoint->rename == RENAME_NONE) {
        probe_found_direct(p);
    } else if (probe_may_write(p) && probe_upload(p, BANK_CLASS_HOLD)) {
        bank_found(p->request, BANK_CLASS_HOLD, "as tested");
    }
}

static struct bank_request probe(struct server *s, bool is_manual)
{
    struct bank_request r = {.op = BANK_PROBE, .endpoint = &s->endpoint, .is_manual = is_manual};
    (void)snprintf(r.name, sizeof r.name, "%u.probe", s->probes_count++);
    r.strays = strays_lend(&s->records, r.endpoint);
    s->probe = (struct probe){.execute = execute, .attempt = attempt, .request = &r};
    s->is_broken = false;
    probe_run(&s->probe);
    s->probe.request = NULL;
    strays_return(&s->records, &r);
    return r;
}

static void test_a_bank_that_takes_every_file(void **state)
{
    struct server s = {.habit = TAKES};
    (void)state;
    for (unsigned i = 0; i < ROUNDS; i++) {
        struct bank_request r = probe(&s, false);
        assert_int_equal(r.answer, BANK_FAILED);
        assert_non_null(strstr(r.text, "the bank may have taken it"));
        assert_non_null(strstr(r.text, "set rename: none"));
        assert_int_equal(strstr(r.text, "probes are paused") != NULL, i >= BANK_PROBE_STRAYS_MAX);
    }
    assert_int_equal(s.created_count, BANK_PROBE_STRAYS_MAX);

    assert_int_equal(probe(&s, true).answer, BANK_FAILED); /* It writes, and lifts no limit. */
    assert_int_equal(probe(&s, false).answer, BANK_FAILED);
    assert_int_equal(s.created_count, BANK_PROBE_STRAYS_MAX + 1);

    s.endpoint.rename = RENAME_NONE;
    assert_int_equal(probe(&s, false).found, BANK_CLASS_DIRECT);
    s.endpoint.rename = RENAME_AUTO;

    s.habit = WORKS;
    assert_int_equal(probe(&s, false).answer, BANK_FAILED);
    assert_int_equal(probe(&s, true).answer, BANK_OK);
    assert_int_equal(probe(&s, false).answer, BANK_OK);
    assert_int_equal(s.created_count, BANK_PROBE_STRAYS_MAX + 3);
    strays_release(&s.records);
}

static void test_a_server_that_removes_nothing_stays_usable(void **state)
{
    struct server s = {.habit = KEEPS};
    (void)state;
    for (unsigned i = 0; i < ROUNDS; i++) {
        struct bank_request r = probe(&s, false);
        assert_int_equal(r.answer, BANK_OK);
        assert_int_equal(r.found, BANK_CLASS_HOLD);
        assert_string_equal(r.text, "as tested");
    }
    assert_int_equal(s.stored_count, BANK_PROBE_STRAYS_MAX);
    strays_release(&s.records);
}

static void test_an_outage_needs_no_operator(void **state)
{
    (void)state;
    for (enum habit habit = IS_FULL; habit <= HANGS_UP; habit++) {
        struct server s = {.habit = habit};
        for (unsigned i = 0; i < ROUNDS; i++) {
            assert_int_equal(probe(&s, false).answer, BANK_FAILED);
            assert_int_equal(s.stored_count, habit == HANGS_UP);
        }
        s.habit = WORKS;
        assert_int_equal(probe(&s, false).answer, BANK_OK);
        assert_int_equal(s.stored_count, 0);
        strays_release(&s.records);
    }
}

static void test_a_direct_endpoint_says_that_it_reads_nothing_back(void **state)
{
    struct server s = {.endpoint = {.rename = RENAME_NONE, .confirm = CONFIRM_SIZE}};
    (void)state;
    struct bank_request r = probe(&s, true);
    assert_null(strstr(r.text, "read back"));
    s.endpoint.confirm = CONFIRM_HASH;
    r = probe(&s, true);
    assert_int_equal(r.answer, BANK_OK);
    assert_non_null(strstr(r.text, "files are not read back, despite the setting confirm"));
    strays_release(&s.records);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_bank_that_takes_every_file),
        cmocka_unit_test(test_a_server_that_removes_nothing_stays_usable),
        cmocka_unit_test(test_an_outage_needs_no_operator),
        cmocka_unit_test(test_a_direct_endpoint_says_that_it_reads_nothing_back),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
