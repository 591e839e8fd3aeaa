/* TLS with those who are no program of ours: other versions, new keys, a second handshake, and
 * certificates whose name is nearly right. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

#include "tests/support/certs.h"

#define TLS_1_2 "NORMAL:-VERS-ALL:+VERS-TLS1.2"
#define TLS_1_3 "NORMAL:-VERS-ALL:+VERS-TLS1.3"

/* A node, and GnuTLS itself as its client. */
struct meeting {
    struct certs certs;
    struct tls *server;
    enum tls_state state;
    struct bytes clear; /* What the node read. */
    gnutls_certificate_credentials_t credentials;
    gnutls_session_t client;
    struct bytes to_client, to_server;
    size_t taken; /* Of to_client. */
};

static ssize_t push(gnutls_transport_ptr_t ptr, const void *data, size_t size)
{
    struct meeting *m = ptr;
    bytes_append(&m->to_server, data, size);
    return (ssize_t)size;
}

static ssize_t pull(gnutls_transport_ptr_t ptr, void *data, size_t size)
{
    struct meeting *m = ptr;
    size_t left = m->to_client.n - m->taken;
    size_t n = size < left ? size : left;
    if (n == 0) {
        gnutls_transport_set_errno(m->client, EAGAIN);
        return -1;
    }
    memcpy(data, m->to_client.p + m->taken, n);
    m->taken += n;
    return (ssize_t)n;
}

static int pull_timeout(gnutls_transport_ptr_t ptr, unsigned ms)
{
    const struct meeting *m = ptr;
    (void)ms;
    return m->taken < m->to_client.n;
}

/* All that the client has said, in one piece. */
static void hear(struct meeting *m)
{
    struct bytes said = m->to_server;
    m->to_server = BYTES_NONE;
    m->state = tls_take(m->server, span_bytes(&said), &m->clear, &m->to_client);
    bytes_release(&said);
}

static int shake(struct meeting *m)
{
    int rc = GNUTLS_E_AGAIN;
    while (rc != 0 && gnutls_error_is_fatal(rc) == 0 && m->state < TLS_ENDED) {
        rc = gnutls_handshake(m->client);
        if (m->to_server.n > 0) {
            hear(m);
        }
    }
    return rc;
}

static void meet(struct meeting *m, const char *priority)
{
    struct certs_files f;
    *m = (struct meeting){.state = TLS_SHAKING};
    certs_init(&m->certs);
    struct tls_identity *node = certs_load(&m->certs, "shardgate://demo/node/n1", CERTS_GOOD);
    m->server = tls_new(node, &(struct tls_rules){.is_server = true, .cluster = "demo"});
    tls_identity_unref(node);
    certs_write(&m->certs, "shardgate://demo/user/alice", CERTS_GOOD, &f);
    assert_int_equal(gnutls_certificate_allocate_credentials(&m->credentials), 0);
    assert_true(gnutls_certificate_set_x509_key_file(m->credentials, f.files.cert, f.files.key,
                                                     GNUTLS_X509_FMT_PEM) >= 0);
    certs_remove(&f);
    assert_int_equal(gnutls_init(&m->client, GNUTLS_CLIENT | GNUTLS_NONBLOCK), 0);
    assert_int_equal(gnutls_priority_set_direct(m->client, priority, NULL), 0);
    assert_int_equal(gnutls_credentials_set(m->client, GNUTLS_CRD_CERTIFICATE, m->credentials), 0);
    gnutls_transport_set_ptr(m->client, m);
    gnutls_transport_set_push_function(m->client, push);
    gnutls_transport_set_pull_function(m->client, pull);
    gnutls_transport_set_pull_timeout_function(m->client, pull_timeout);
}

static void part(struct meeting *m)
{
    gnutls_deinit(m->client);
    gnutls_certificate_free_credentials(m->credentials);
    tls_free(m->server);
    bytes_release(&m->clear);
    bytes_release(&m->to_client);
    bytes_release(&m->to_server);
    certs_release(&m->certs);
}

static void test_versions(void **state)
{
    (void)state;
    static const struct {
        const char *priority;
        enum tls_state state;
    } rows[] = {
        {TLS_1_3, TLS_UP},
        {TLS_1_2, TLS_UP},
        {"NORMAL:-VERS-ALL:+VERS-TLS1.1", TLS_FAILED},
        {"NORMAL:-VERS-ALL:+VERS-TLS1.0", TLS_FAILED},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct meeting m;
        meet(&m, rows[i].priority);
        (void)shake(&m);
        if (m.state != rows[i].state) {
            fail_msg("%s: state %d, why '%s'", rows[i].priority, m.state, tls_why(m.server));
        }
        part(&m);
    }
}

/* Some libraries do so after so many records. What comes behind it, in the same piece, counts. */
static void test_new_keys_between_two_messages(void **state)
{
    (void)state;
    struct meeting m;
    char answer[16];
    meet(&m, TLS_1_3);
    assert_int_equal(shake(&m), 0);
    assert_int_equal(gnutls_record_send(m.client, "before", 6), 6);
    assert_int_equal(gnutls_session_key_update(m.client, GNUTLS_KU_PEER), 0);
    assert_int_equal(gnutls_record_send(m.client, ", behind", 8), 8);
    hear(&m);
    assert_int_equal(m.state, TLS_UP);
    assert_true(span_is(span_bytes(&m.clear), "before, behind"));
    tls_give(m.server, span_str("heard"), &m.to_client); /* Under new keys as well. */
    ssize_t n = GNUTLS_E_AGAIN;
    while (n == GNUTLS_E_AGAIN && m.taken < m.to_client.n) {
        n = gnutls_record_recv(m.client, answer, sizeof answer);
    }
    assert_int_equal(n, 5);
    assert_memory_equal(answer, "heard", 5);
    part(&m);
}

/* Who is at the other end is judged once, in the first handshake. */
static void test_a_second_handshake_is_refused(void **state)
{
    (void)state;
    struct meeting m;
    meet(&m, TLS_1_2);
    assert_int_equal(shake(&m), 0);
    assert_int_equal(gnutls_handshake(m.client), GNUTLS_E_AGAIN);
    hear(&m);
    assert_int_equal(m.state, TLS_FAILED);
    part(&m);
}

/* The certificate in these files gets these names in place of its own. */
static void give_names(const struct certs *c, const struct tls_files *files, const struct span *uris,
                       size_t count)
{
    gnutls_x509_crt_t ca;
    gnutls_x509_crt_t own;
    gnutls_x509_privkey_t key;
    gnutls_datum_t pem;
    const gnutls_datum_t ca_cert = {c->ca.cert.p, (unsigned)c->ca.cert.n};
    const gnutls_datum_t ca_key = {c->ca.key.p, (unsigned)c->ca.key.n};
    assert_int_equal(gnutls_x509_crt_init(&ca) + gnutls_x509_crt_init(&own) + gnutls_x509_privkey_init(&key),
                     0);
    assert_int_equal(gnutls_x509_crt_import(ca, &ca_cert, GNUTLS_X509_FMT_PEM), 0);
    assert_int_equal(gnutls_x509_privkey_import(key, &ca_key, GNUTLS_X509_FMT_PEM), 0);
    assert_int_equal(gnutls_load_file(files->cert, &pem), 0);
    assert_int_equal(gnutls_x509_crt_import(own, &pem, GNUTLS_X509_FMT_PEM), 0);
    gnutls_free(pem.data);
    uint8_t names[128] = {0x30}; /* A sequence. By hand: GnuTLS writes no wrong ones. */
    size_t n = 2;
    for (size_t i = 0; i < count && uris[i].p != NULL; i++) {
        names[n++] = 0x86; /* A URI. */
        names[n++] = (uint8_t)uris[i].n;
        memcpy(names + n, uris[i].p, uris[i].n);
        n += uris[i].n;
    }
    names[1] = (uint8_t)(n - 2);
    assert_int_equal(gnutls_x509_crt_set_extension_by_oid(own, "2.5.29.17", names, n, 0), 0);
    assert_int_equal(gnutls_x509_crt_sign2(own, ca, key, GNUTLS_DIG_SHA256, 0), 0);
    assert_int_equal(gnutls_x509_crt_export2(own, GNUTLS_X509_FMT_PEM, &pem), 0);
    int fd = open(files->cert, O_WRONLY | O_TRUNC | O_CLOEXEC);
    assert_int_equal(write(fd, pem.data, pem.size), pem.size);
    assert_int_equal(close(fd), 0);
    gnutls_free(pem.data);
    gnutls_x509_privkey_deinit(key);
    gnutls_x509_crt_deinit(own);
    gnutls_x509_crt_deinit(ca);
}

#define URI(text)                                 \
    {                                             \
        (const uint8_t *)(text), sizeof(text) - 1 \
    }

static void test_names_that_are_nearly_right(void **state)
{
    (void)state;
    static const struct {
        const char *reason;
        struct span uris[2];
        const char *peer; /* NULL: refused. */
    } rows[] = {
        {"right", {URI("shardgate://demo/user/alice")}, "user/alice"},
        {"beside another kind of URI",
         {URI("spiffe://bank/alice"), URI("shardgate://demo/user/alice")},
         "user/alice"},
        {"of a cluster with a shorter name", {URI("shardgate://dem/user/alice")}, NULL},
        {"of a cluster with a longer name", {URI("shardgate://demo2/user/alice")}, NULL},
        {"of no cluster", {URI("shardgate:///user/alice")}, NULL},
        {"another case", {URI("shardgate://Demo/user/alice")}, NULL},
        {"behind something", {URI("x-shardgate://demo/user/alice")}, NULL},
        {"a zero in it", {URI("shardgate://demo/user/alice\0bob")}, NULL},
        {"a zero behind it", {URI("shardgate://demo/user/alice\0")}, NULL},
        {"of another kind", {URI("shardgate://demo/users/alice")}, NULL},
        {"without a name", {URI("shardgate://demo/user/")}, NULL},
        {"with more behind the name", {URI("shardgate://demo/user/alice/node/n1")}, NULL},
        {"with a line end", {URI("shardgate://demo/user/alice\nuser/bob")}, NULL},
        {"two persons", {URI("shardgate://demo/user/alice"), URI("shardgate://demo/user/bob")}, NULL},
        {"a person and a node", {URI("shardgate://demo/user/alice"), URI("shardgate://demo/node/n2")}, NULL},
        {"a node and a person", {URI("shardgate://demo/node/n2"), URI("shardgate://demo/user/alice")}, NULL},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct meeting m;
        struct certs_files f;
        meet(&m, TLS_1_3);
        certs_write(&m.certs, "shardgate://demo/user/alice", CERTS_GOOD, &f);
        give_names(&m.certs, &f.files, rows[i].uris, 2);
        gnutls_certificate_free_keys(m.credentials);
        assert_true(gnutls_certificate_set_x509_key_file(m.credentials, f.files.cert, f.files.key,
                                                         GNUTLS_X509_FMT_PEM) >= 0);
        certs_remove(&f);
        (void)shake(&m);
        if (m.state != (rows[i].peer != NULL ? TLS_UP : TLS_FAILED) ||
            (rows[i].peer != NULL && strcmp(rows[i].peer, tls_peer(m.server)) != 0)) {
            fail_msg("%s: state %d, peer '%s', why '%s'", rows[i].reason, m.state, tls_peer(m.server),
                     tls_why(m.server));
        }
        part(&m);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_versions),
        cmocka_unit_test(test_new_keys_between_two_messages),
        cmocka_unit_test(test_a_second_handshake_is_refused),
        cmocka_unit_test(test_names_that_are_nearly_right),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
