/* A page that leads out of the store ends the process; its last line says which. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "storage/lmdb/lmdb_trap.h"
#include "tests/support/test_dir.h"

/* Touches what is not there in a child; its stderr comes back. suspect: the file that it leaves. */
static int die(bool inside, const char *suspect, char *line, size_t size)
{
    const struct lmdb_place place = {"lane-7", suspect};
    int ends[2];
    assert_int_equal(pipe(ends), 0);
    pid_t pid = fork();
    if (pid == 0) {
        struct rlimit none = {0, 0};
        (void)setrlimit(RLIMIT_CORE, &none);
        (void)dup2(ends[1], STDERR_FILENO);
        volatile uint8_t *page = mmap(NULL, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
        lmdb_trap_begin(&place, "get", KV_STATE, span_str("\x01key"));
        if (!inside) {
            lmdb_trap_end();
        }
        _exit(page[7]);
    }
    (void)close(ends[1]);
    size_t n = 0;
    for (ssize_t got; n < size - 1 && (got = read(ends[0], line + n, size - 1 - n)) > 0;) {
        n += (size_t)got;
    }
    line[n] = '\0';
    (void)close(ends[0]);
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_true(WIFSIGNALED(status)); /* As without the trap: a service manager sees it. */
    return WTERMSIG(status);
}

static void the_last_line_names_the_store(void **state)
{
    (void)state;
    char line[1024];
    char suspect[TEST_DIR_SIZE + 16];
    struct test_dir dir;
    test_dir_make(&dir);
    (void)snprintf(suspect, sizeof suspect, "%s/suspect", dir.path);
    assert_int_equal(die(false, suspect, line, sizeof line), SIGSEGV);
    assert_int_equal(access(suspect, F_OK), -1);
    assert_int_equal(die(true, suspect, line, sizeof line), SIGSEGV);
    assert_int_equal(access(suspect, F_OK), 0); /* The next process looks at the store. */
    test_dir_remove(&dir);
    assert_non_null(strstr(line, "Z error store.damaged store=lane-7 op=get table=state key=016b6579 "
                                 "signal=SIGSEGV why="));
    assert_int_equal(line[strlen(line) - 1], '\n');
    assert_true(strlen(line) > 24 && line[10] == 'T' && line[23] == 'Z');
}

static void a_trap_elsewhere_is_none_of_the_store(void **state)
{
    (void)state;
    char line[1024];
    assert_int_equal(die(false, NULL, line, sizeof line), SIGSEGV);
    assert_null(strstr(line, "store.damaged"));
}

/* What LMDB wrote over the heap shows anywhere, as an abort. */
static void an_abort_suspects_what_is_open(void **state)
{
    (void)state;
    char suspect[TEST_DIR_SIZE + 16];
    struct test_dir dir;
    test_dir_make(&dir);
    (void)snprintf(suspect, sizeof suspect, "%s/suspect", dir.path);
    const struct lmdb_place place = {"lane-7", suspect};
    for (int is_open = 0; is_open < 2; is_open++) {
        int status = 0;
        pid_t pid = fork();
        if (pid == 0) {
            struct rlimit none = {0, 0};
            (void)setrlimit(RLIMIT_CORE, &none);
            lmdb_trap_begin(&place, "get", KV_STATE, SPAN_NONE);
            lmdb_trap_end();
            lmdb_trap_watch(&place);
            if (!is_open) {
                lmdb_trap_unwatch(&place);
            }
            abort();
        }
        assert_int_equal(waitpid(pid, &status, 0), pid);
        assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT);
        assert_int_equal(access(suspect, F_OK), is_open ? 0 : -1);
    }
    test_dir_remove(&dir);
}

enum moment { DIES_OPEN, CLOSES, CLOSES_WITH_A_REASON };

/* In a child: what the process has of it is for good. */
static void live_without_signals(const struct lmdb_place *place, enum moment moment)
{
    struct sigaction now;
    lmdb_trap_without_signals();
    lmdb_trap_begin(place, "get", KV_STATE, SPAN_NONE);
    lmdb_trap_end();
    lmdb_trap_watch(place);
    if (moment == CLOSES_WITH_A_REASON) {
        lmdb_suspect(place);
    }
    if (moment != DIES_OPEN) {
        lmdb_trap_unwatch(place);
    }
    bool is_untouched = sigaction(SIGSEGV, NULL, &now) == 0 && now.sa_handler == SIG_DFL;
    _exit(is_untouched ? EXIT_SUCCESS : EXIT_FAILURE);
}

static void without_signals_an_open_store_is_suspected(void **state)
{
    (void)state;
    char suspect[TEST_DIR_SIZE + 16];
    struct test_dir dir;
    test_dir_make(&dir);
    (void)snprintf(suspect, sizeof suspect, "%s/suspect", dir.path);
    const struct lmdb_place place = {"lane-7", suspect};
    for (enum moment moment = DIES_OPEN; moment <= CLOSES_WITH_A_REASON; moment++) {
        int status = 0;
        pid_t pid = fork();
        if (pid == 0) {
            (void)signal(SIGSEGV, SIG_DFL); /* A sanitizer has one of its own. */
            live_without_signals(&place, moment);
        }
        assert_int_equal(waitpid(pid, &status, 0), pid);
        assert_true(WIFEXITED(status) && WEXITSTATUS(status) == EXIT_SUCCESS);
        assert_int_equal(access(suspect, F_OK), moment == CLOSES ? -1 : 0);
        (void)unlink(suspect);
    }
    test_dir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_last_line_names_the_store),
        cmocka_unit_test(a_trap_elsewhere_is_none_of_the_store),
        cmocka_unit_test(an_abort_suspects_what_is_open),
        cmocka_unit_test(without_signals_an_open_store_is_suspected),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
