/* The C library with a token in place of a certificate. */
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

#include "proto/settings/token.h"
#include "shardgate/client.h"
#include "tests/support/certs.h"
#include "tests/support/fake_node.h"
#include "tests/support/public_sample.h"

static void write_token(const char *path, const char *text, mode_t mode)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), strlen(text));
    assert_int_equal(fchmod(fd, mode), 0);
    assert_int_equal(close(fd), 0);
}

/* A program without a certificate: its token lies in a file that nobody else may read. */
static void test_public_client_with_a_token(void **state)
{
    (void)state;
    const uint8_t random[TOKEN_RANDOM_BYTES] = {7};
    char token[TOKEN_TEXT_SIZE];
    struct token read;
    assert_true(token_read(span_str(token_text(random, token)), &read));
    struct certs certs;
    certs_init(&certs);
    struct fake_node n = {.tls = certs_load(&certs, "shardgate://test/node/n1", CERTS_GOOD),
                          .token = read.id};
    struct certs_files files;
    certs_write(&certs, "shardgate://test/user/nobody", CERTS_GOOD, &files);
    char path[sizeof certs.dir + 16];
    (void)snprintf(path, sizeof path, "%s/token", certs.dir);
    fake_node_open(&n, NULL);
    struct shardgate_tls tls = SHARDGATE_TLS_INIT;
    struct shardgate_error error = SHARDGATE_ERROR_INIT;
    struct shardgate_result result = SHARDGATE_RESULT_INIT;
    struct shardgate_transfer t = public_sample("a");
    struct shardgate_client *c = NULL;
    tls.ca = files.files.ca;
    tls.token_file = path;
    static const struct {
        const char *text;
        mode_t mode;
        int err;
        const char *part;
    } bad[] = {{NULL, 0, SHARDGATE_IO, "token"},
               {"nonsense\n", 0600, SHARDGATE_INVALID, "does not contain a token"},
               {"nonsense\n", 0640, SHARDGATE_REFUSED, "chmod 600"}};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        if (bad[i].text != NULL) {
            write_token(path, bad[i].text, bad[i].mode);
        }
        assert_int_equal(shardgate_client_new_tls(n.address, &tls, &c, &error), bad[i].err);
        assert_non_null(strstr(error.text, bad[i].part));
    }
    char line[TOKEN_TEXT_SIZE + 1];
    (void)snprintf(line, sizeof line, "%s\n", token);
    write_token(path, line, 0600);
    assert_int_equal(shardgate_client_new_tls(n.address, &tls, &c, &error), SHARDGATE_OK);
    assert_int_equal(shardgate_client_submit(c, &t, 1, &result, &error), SHARDGATE_OK);
    assert_int_equal(result.outcome, SHARDGATE_ACCEPTED);
    shardgate_client_free(c);
    tls.struct_size = offsetof(struct shardgate_tls, token_file); /* A program from before tokens. */
    assert_int_equal(shardgate_client_new_tls(n.address, &tls, &c, &error), SHARDGATE_INVALID);
    assert_int_equal(unlink(path), 0);
    fake_node_close(&n);
    certs_remove(&files);
    tls_identity_unref(n.tls);
    certs_release(&certs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_public_client_with_a_token)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
