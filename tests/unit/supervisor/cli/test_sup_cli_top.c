/* top on a terminal of its own: what it draws, in a window that changes, and how it leaves. That Ctrl-C ends it as well:
 * tests/cluster/test_apply.py. */
#define _GNU_SOURCE /* posix_openpt() */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include "tests/support/cli_run.h"

struct terminal {
    int master, slave, saved[2];
    char written[64u << 10];
    size_t size, seen;
};

static void terminal_open(struct terminal *t)
{
    memset(t, 0, sizeof *t);
    t->master = posix_openpt(O_RDWR | O_NOCTTY);
    assert_true(t->master >= 0 && grantpt(t->master) == 0 && unlockpt(t->master) == 0);
    t->slave = open(ptsname(t->master), O_RDWR | O_NOCTTY);
    assert_true(t->slave >= 0);
    for (int fd = 0; fd < 2; fd++) {
        t->saved[fd] = dup(fd);
    }
}

static void resize(const struct terminal *t, unsigned short rows, unsigned short columns)
{
    const struct winsize size = {.ws_row = rows, .ws_col = columns};
    assert_int_equal(ioctl(t->master, TIOCSWINSZ, &size), 0);
}

/* Waits until this was written, behind what was waited for before; returns it. */
static const char *expect(struct terminal *t, const char *text)
{
    const char *from = t->written + t->seen;
    while (strstr(from, text) == NULL) {
        ssize_t n = read(t->master, t->written + t->size, sizeof t->written - 1 - t->size);
        assert_true(n > 0 && t->size + (size_t)n < sizeof t->written - 1);
        t->size += (size_t)n;
    }
    const char *found = strstr(from, text);
    t->seen = (size_t)(found - t->written) + strlen(text);
    return found;
}

static void *run(void *arg)
{
    char *words[] = {(char *)(uintptr_t) "shardgate", (char *)(uintptr_t) "top", NULL};
    *(enum cli_exit *)arg = cli_main(2, words);
    return NULL;
}

static void the_terminal_is_as_it_was(void **state)
{
    struct cli_run *f = *state;
    struct termios before;
    struct termios within;
    struct termios after;
    struct terminal t;
    enum cli_exit status = CLI_FAILED;
    pthread_t thread;

    f->json[REQUEST_STATUS] = "{\"v\":1,\"cluster\":\"demo\",\"health\":\"degraded\",\"shards\":{\"total\":2,"
                              "\"without_leader\":1},\"nodes\":"
                              "[{\"name\":\"n1\",\"state\":\"up\"}],\"attention\":[{\"kind\":\"node\","
                              "\"subject\":\"n3\",\"text\":\"does not "
                              "answer\\u001b[2J, and that takes quite some words to tell\"}]}";
    terminal_open(&t);
    resize(&t, 30, 100);
    assert_int_equal(tcgetattr(t.slave, &before), 0);
    assert_true(dup2(t.slave, 0) == 0 && dup2(t.slave, 1) == 1);
    assert_int_equal(pthread_create(&thread, NULL, run, &status), 0);

    (void)expect(&t, "\x1b[?1049h");
    (void)expect(&t, "demo: degraded, 2 shards, 1 without a leader");
    (void)expect(&t, "does not answer?[2J"); /* What a node says plays no tricks. */
    (void)expect(&t, "\x1b[J");
    assert_int_equal(tcgetattr(t.slave, &within), 0);
    assert_int_equal(within.c_lflag & (ICANON | ECHO), 0);

    resize(&t, 3, 20);
    assert_int_equal(pthread_kill(thread, SIGWINCH), 0);
    const char *drawn = expect(&t, "demo: degraded, 2 sh\x1b[K");
    (void)expect(&t, "\x1b[J");
    assert_null(strstr(drawn, "does not answer"));

    assert_int_equal(write(t.master, "xq", 2), 2);
    (void)expect(&t, "\x1b[?25h\x1b[?1049l");
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_true(dup2(t.saved[0], 0) == 0 && dup2(t.saved[1], 1) == 1);
    assert_int_equal(status, CLI_DONE);
    assert_int_equal(tcgetattr(t.slave, &after), 0);
    assert_memory_equal(&after, &before, sizeof before);
    (void)close(t.master);
    (void)close(t.slave);
    (void)close(t.saved[0]);
    (void)close(t.saved[1]);
}

static void a_pipe_is_no_terminal(void **state)
{
    struct cli_run *f = *state;
    assert_int_equal(cli_run(f, (const char *const[]){"top", NULL}), CLI_USAGE);
    assert_non_null(strstr(f->errors, "'shardgate status'"));
    assert_string_equal(f->output, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_terminal_is_as_it_was, cli_run_make, cli_run_drop),
        cmocka_unit_test_setup_teardown(a_pipe_is_no_terminal, cli_run_make, cli_run_drop),
    };
    return cmocka_run_group_tests(tests, cli_run_open, cli_run_close);
}
