/* What a service manager hears of a node. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "supervisor/daemon/notify.h"
#include "tests/support/test_dir.h"
#include "tests/support/test_loop.h"

#define TIMEOUT_MS 30000

struct manager {
    struct test_dir dir;
    int fd;
    struct test_loop *lanes[2];
    struct notify notify;
};

/* "" when nothing waits. */
static const char *heard(const struct manager *m)
{
    static char text[64];
    ssize_t n = recv(m->fd, text, sizeof text - 1, MSG_DONTWAIT);
    text[n > 0 ? n : 0] = '\0';
    return text;
}

static void manager_begin(struct manager *m)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    test_dir_make(&m->dir);
    (void)snprintf(at.sun_path, sizeof at.sun_path, "%.90s/notify", m->dir.path);
    m->fd = socket(AF_UNIX, SOCK_DGRAM, 0);
    assert_int_equal(bind(m->fd, (const struct sockaddr *)&at, sizeof at), 0);
    (void)setenv("NOTIFY_SOCKET", at.sun_path, 1);
    (void)setenv("WATCHDOG_USEC", "30000000", 1);
    m->lanes[0] = test_loop_new(1);
    m->lanes[1] = test_loop_new(2);
}

static void manager_end(struct manager *m)
{
    test_loop_free(m->lanes[0]);
    test_loop_free(m->lanes[1]);
    (void)close(m->notify.fd);
    (void)close(m->fd);
    (void)unsetenv("NOTIFY_SOCKET");
    (void)unsetenv("WATCHDOG_USEC");
    test_dir_remove(&m->dir);
}

static bool open_both(struct manager *m)
{
    struct loop *const loops[] = {test_loop_seam(m->lanes[0]), test_loop_seam(m->lanes[1])};
    return notify_open(&m->notify, loops, 2);
}

static void a_lane_that_stands_still_is_noticed(void **state)
{
    struct manager m;
    (void)state;
    manager_begin(&m);
    assert_true(open_both(&m));
    notify_ready(&m.notify);
    assert_string_equal(heard(&m), "READY=1");
    assert_string_equal(heard(&m), "");
    for (unsigned i = 0; i < 10; i++) {
        test_loop_advance(m.lanes[1], TIMEOUT_MS / 3);
        test_loop_advance(m.lanes[0], TIMEOUT_MS / 3);
        assert_string_equal(heard(&m), "WATCHDOG=1");
        while (heard(&m)[0] != '\0') {
        }
    }
    test_loop_advance(m.lanes[0], 10ull * TIMEOUT_MS); /* The other one stands still. */
    assert_string_equal(heard(&m), "");
    test_loop_advance(m.lanes[1], TIMEOUT_MS / 3);
    test_loop_advance(m.lanes[0], TIMEOUT_MS / 3);
    assert_string_equal(heard(&m), "WATCHDOG=1");
    while (heard(&m)[0] != '\0') {
    }
    notify_stopping(&m.notify);
    assert_string_equal(heard(&m), "STOPPING=1");
    manager_end(&m);
}

static void nobody_asks(void **state)
{
    struct manager m;
    (void)state;
    manager_begin(&m);
    (void)setenv("WATCHDOG_PID", "1", 1); /* It is another process that is watched. */
    assert_true(open_both(&m));
    notify_ready(&m.notify);
    test_loop_advance(m.lanes[0], TIMEOUT_MS);
    assert_string_equal(heard(&m), "READY=1");
    assert_string_equal(heard(&m), "");
    (void)unsetenv("WATCHDOG_PID");
    (void)close(m.notify.fd);
    (void)unsetenv("NOTIFY_SOCKET");
    assert_true(open_both(&m));
    notify_ready(&m.notify);
    assert_int_equal(test_loop_armed(m.lanes[0]), 0);
    (void)setenv("NOTIFY_SOCKET", "/nowhere/notify", 1);
    assert_false(open_both(&m));
    manager_end(&m);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_lane_that_stands_still_is_noticed),
        cmocka_unit_test(nobody_asks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
