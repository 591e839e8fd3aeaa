/* A node within this process: started, asked without a socket, stopped, and started again. The others of its cluster never
 * come, so that it waits for them all the time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shardgate/node.h"
#include "tests/support/test_dir.h"

#define CONFIG_ROOM 4096

static _Atomic unsigned lines_count;

static void on_log(void *impl, int level, const char *line)
{
    (void)impl;
    (void)level;
    assert_null(strchr(line, '\n'));
    lines_count++;
}

static void describe(const struct test_dir *dir, const char *more, char out[CONFIG_ROOM])
{
    const char *d = dir->path;
    (void)snprintf(
        out, CONFIG_ROOM,
        "cluster: test\nnode: n1\ndata_dir: %s/n1\npeer: \"ipc://%s/p1\"\nclient: \"ipc://%s/c1\"\n"
        "nodes:\n"
        "  n1: {peer: \"ipc://%s/p1\", client: \"ipc://%s/c1\"}\n"
        "  n2: {peer: \"ipc://%s/p2\", client: \"ipc://%s/c2\"}\n"
        "  n3: {peer: \"ipc://%s/p3\", client: \"ipc://%s/c3\"}\n%s",
        d, d, d, d, d, d, d, d, d, more);
}

static void ask(struct shardgate_node *n)
{
    struct shardgate_client *c = shardgate_node_client(n);
    struct shardgate_error error = SHARDGATE_ERROR_INIT;
    struct shardgate_transfer t = SHARDGATE_TRANSFER_INIT;
    struct shardgate_result result = SHARDGATE_RESULT_INIT;
    char *json = NULL;
    assert_int_equal(shardgate_client_query(c, "ping", NULL, NULL, 0, &json, NULL, NULL, &error),
                     SHARDGATE_OK);
    assert_non_null(strstr(json, "n1"));
    shardgate_free(json);
    t.id = "no-routing-number";
    assert_int_equal(shardgate_client_submit(c, &t, 1, &result, &error), SHARDGATE_OK);
    assert_int_equal(result.outcome, SHARDGATE_REJECTED);
}

/* Leaves the process as it was. */
static void lives_twice(void **state)
{
    (void)state;
    static const int signals[] = {SIGSEGV, SIGBUS, SIGABRT, SIGPIPE, SIGTERM, SIGINT, SIGHUP};
    struct sigaction before[sizeof signals / sizeof signals[0]];
    struct test_dir dir;
    char config[CONFIG_ROOM];
    test_dir_make(&dir);
    describe(&dir, "", config);
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        assert_int_equal(sigaction(signals[i], NULL, &before[i]), 0);
    }
    for (int life = 0; life < 2; life++) {
        struct shardgate_node_options o = SHARDGATE_NODE_OPTIONS_INIT;
        struct shardgate_error error = SHARDGATE_ERROR_INIT;
        struct shardgate_node *n = NULL;
        struct shardgate_node *second = NULL;
        o.config_text = config;
        o.log = on_log;
        lines_count = 0;
        assert_int_equal(shardgate_node_start(&o, &n, &error), SHARDGATE_OK);
        assert_true(lines_count > 0);
        assert_int_equal(shardgate_node_start(&o, &second, &error), SHARDGATE_EXISTS);
        assert_null(second);
        ask(n);
        assert_int_equal(shardgate_node_stop(n, &error), SHARDGATE_OK);
    }
    for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++) {
        struct sigaction now;
        assert_int_equal(sigaction(signals[i], NULL, &now), 0);
        assert_ptr_equal(now.sa_handler, before[i].sa_handler);
    }
    test_dir_remove(&dir);
}

static int start_in_vain(const char *config, const char *part)
{
    struct shardgate_node_options o = SHARDGATE_NODE_OPTIONS_INIT;
    struct shardgate_error error = SHARDGATE_ERROR_INIT;
    struct shardgate_node *n = NULL;
    o.config_text = config;
    int err = shardgate_node_start(&o, &n, &error);
    assert_null(n);
    assert_non_null(strstr(error.text, part));
    return err;
}

/* Said to the program, and not on stderr; nothing is in the way of the next try. */
static void says_why_it_does_not_start(void **state)
{
    (void)state;
    struct test_dir dir;
    char config[CONFIG_ROOM];
    char said[TEST_DIR_SIZE + 16];
    struct stat st;
    test_dir_make(&dir);
    (void)snprintf(said, sizeof said, "%s/stderr", dir.path);
    int own = dup(STDERR_FILENO);
    int fd = open(said, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_true(own >= 0 && fd >= 0 && dup2(fd, STDERR_FILENO) >= 0);
    int without = start_in_vain(NULL, "one of config_file and config_text");
    describe(&dir, "colour: red\n", config);
    int unknown = start_in_vain(config, "config_text:10:");
    describe(&dir, "secrets_dir: /nowhere\nkey_file: none.key\n", config);
    int unopened = start_in_vain(config, "key");
    (void)dup2(own, STDERR_FILENO);
    (void)close(own);
    (void)close(fd);
    assert_int_equal(without, SHARDGATE_INVALID);
    assert_int_equal(unknown, SHARDGATE_INVALID);
    assert_int_equal(unopened, SHARDGATE_IO);
    assert_int_equal(stat(said, &st), 0);
    assert_int_equal(st.st_size, 0);
    test_dir_remove(&dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lives_twice),
        cmocka_unit_test(says_why_it_does_not_start),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
