/* A node's certificates, read at moments that are not good ones. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "supervisor/daemon/certificates.h"
#include "tests/support/certs.h"

static void name_files(const struct certs_files *from, struct tls_config *to)
{
    *to = (struct tls_config){.crl = ""};
    (void)snprintf(to->cert, sizeof to->cert, "%s", from->files.cert);
    (void)snprintf(to->key, sizeof to->key, "%s", from->files.key);
    (void)snprintf(to->ca, sizeof to->ca, "%s", from->files.ca);
    (void)snprintf(to->client_ca, sizeof to->client_ca, "%s", from->files.ca);
}

/* A node that can't start gives back what it has all the same. */
static void test_nothing_stays_of_a_failed_start(void **state)
{
    (void)state;
    struct certs certs;
    struct certs_files files;
    struct tls_config config;
    struct certificates c;
    char why[512] = "";
    certs_init(&certs);
    certs_write(&certs, "shardgate://test/node/n1", CERTS_GOOD, &files);
    name_files(&files, &config);
    (void)snprintf(config.client_ca, sizeof config.client_ca, "/nowhere-ca.pem");
    assert_int_equal(certificates_open(&config, &c, why, sizeof why), SG_IO);
    assert_non_null(strstr(why, "/nowhere-ca.pem"));
    certificates_close(&c);
    certs_remove(&files);
    certs_release(&certs);
}

/* What could not be read is read again, also when nobody touches the files any more: without
 * descriptors, or while others than this user may read them. */
static void test_files_that_could_not_be_read_are_read_later(void **state)
{
    (void)state;
    struct certs certs;
    struct certs_files files;
    struct tls_config config;
    struct certificates c;
    struct rlimit many;
    char why[512] = "";
    certs_init(&certs);
    certs_write(&certs, "shardgate://test/node/n1", CERTS_GOOD, &files);
    name_files(&files, &config);
    assert_int_equal(certificates_open(&config, &c, why, sizeof why), SG_OK);
    assert_int_equal(certificates_renew(&c, why, sizeof why), SG_EXISTS);
    const struct tls_identity *old = c.nodes;
    certs_remove(&files);
    certs_write(&certs, "shardgate://test/node/n1", CERTS_GOOD, &files);

    assert_int_equal(getrlimit(RLIMIT_NOFILE, &many), 0);
    const struct rlimit none = {.rlim_cur = 0, .rlim_max = many.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &none), 0);
    enum sg_err err = certificates_renew(&c, why, sizeof why);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &many), 0);
    assert_int_equal(err, SG_IO);
    assert_ptr_equal(c.nodes, old);
    assert_int_equal(certificates_renew(&c, why, sizeof why), SG_OK);
    assert_int_equal(certificates_renew(&c, why, sizeof why), SG_EXISTS);
    certificates_close(&c);
    certs_remove(&files);
    certs_release(&certs);
}

/* Does who shows this identity get in where own is shown? why as the node says. */
static bool is_let_in(struct tls_identity *own, struct tls_identity *theirs, char *why, size_t why_size)
{
    struct tls *server = tls_new(own, &(struct tls_rules){.is_server = true, .cluster = "test"});
    struct tls *client = tls_new(theirs, &(struct tls_rules){.wants_node = true});
    struct bytes there = BYTES_NONE;
    struct bytes back = BYTES_NONE;
    struct bytes clear = BYTES_NONE;
    enum tls_state state = TLS_SHAKING;
    tls_begin(client, &there);
    while (there.n > 0 && state == TLS_SHAKING) {
        state = tls_take(server, span_bytes(&there), &clear, &back);
        bytes_clear(&there);
        (void)tls_take(client, span_bytes(&back), &clear, &there);
        bytes_clear(&back);
    }
    (void)snprintf(why, why_size, "%s", tls_why(server));
    bytes_release(&there);
    bytes_release(&back);
    bytes_release(&clear);
    tls_free(client);
    tls_free(server);
    return state == TLS_UP;
}

/* Each of the files that a node names counts, and where it is meant to. */
static void test_each_file_counts(void **state)
{
    (void)state;
    static const struct {
        const char *reason;
        enum certs_kind kind;
        int64_t crl_age_days;         /* 0: there is no list. */
        const char *client_why, *why; /* At the port for clients, and for nodes; NULL: let in. */
    } rows[] = {
        {"good", CERTS_GOOD, 0, NULL, NULL},
        {"good, with a list", CERTS_GOOD, 1, NULL, NULL},
        {"of the clients' CA", CERTS_OTHER_CA, 0, NULL, "a different CA"},
        {"taken back", CERTS_REVOKED, 0, "revoked", "revoked"},
        {"good, with a list whose time is over", CERTS_GOOD, 4000, NULL, NULL},
        {"taken back by a list whose time is over", CERTS_REVOKED, 4000, "revoked", "revoked"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct certs certs;
        struct certs_files files;
        struct tls_config config;
        struct certificates c;
        char path[100];
        char why[512] = "";
        certs_init(&certs);
        struct tls_identity *alice = certs_load(&certs, "shardgate://test/user/alice", rows[i].kind);
        if (rows[i].crl_age_days > 0) {
            int64_t then_s = (int64_t)time(NULL) - rows[i].crl_age_days * CERTS_DAY_S;
            assert_int_equal(tls_revoke(&certs.ca, SPAN_NONE, then_s, &certs.crl, why, sizeof why), SG_OK);
        }
        certs_write(&certs, "shardgate://test/node/n1", CERTS_GOOD, &files);
        name_files(&files, &config);
        (void)snprintf(config.crl, sizeof config.crl, "%s", files.files.crl != NULL ? files.files.crl : "");
        if (rows[i].kind == CERTS_OTHER_CA) {
            (void)snprintf(path, sizeof path, "%s/other-ca.pem", certs.dir);
            int fd = open(path, O_CREAT | O_WRONLY | O_CLOEXEC, 0600);
            assert_int_equal(write(fd, certs.other_ca.cert.p, certs.other_ca.cert.n), certs.other_ca.cert.n);
            assert_int_equal(close(fd), 0);
            (void)snprintf(config.client_ca, sizeof config.client_ca, "%s", path);
        }
        assert_int_equal(certificates_open(&config, &c, why, sizeof why), SG_OK);
        bool in = is_let_in(c.clients, alice, why, sizeof why);
        if (in != (rows[i].client_why == NULL) || (!in && strstr(why, rows[i].client_why) == NULL)) {
            fail_msg("%s, clients: '%s'", rows[i].reason, why);
        }
        in = is_let_in(c.nodes, alice, why, sizeof why);
        if (in != (rows[i].why == NULL) || (!in && strstr(why, rows[i].why) == NULL)) {
            fail_msg("%s, nodes: '%s'", rows[i].reason, why);
        }
        if (rows[i].kind == CERTS_OTHER_CA) {
            assert_int_equal(unlink(path), 0);
        }
        certificates_close(&c);
        tls_identity_unref(alice);
        certs_remove(&files);
        certs_release(&certs);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_nothing_stays_of_a_failed_start),
        cmocka_unit_test(test_files_that_could_not_be_read_are_read_later),
        cmocka_unit_test(test_each_file_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
