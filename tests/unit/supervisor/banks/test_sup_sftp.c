/* SFTP endpoints over SSH against OpenSSH's sshd on loopback: ways to log in, what people read
 * when one fails, sessions that end between and within requests. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/mem.h"
#include "supervisor/banks/agent/bank_agent.h"
#include "supervisor/banks/sftp/sftp.h"
#include "supervisor/banks/common/tcp_connect.h"
#include "tests/support/sshd.h"
#include "tests/support/test_dir.h"
#include "tests/support/test_loop.h"

#define PATH_SIZE (TEST_DIR_SIZE + 64)
#define KEY_TEXT_SIZE (SSHD_PATH_SIZE * 4)

struct rig {
    struct test_dir dir;
    struct sshd sshd;
    char staging[PATH_SIZE], drop[PATH_SIZE];
    char host_key[KEY_TEXT_SIZE];
    struct span pinned;
    struct auth_settings auth[2];
    struct endpoint_settings endpoint;
    struct bank_node node;
    void *session;
};

static void rig_make(struct rig *r, const char *more)
{
    hash_init();
    (void)signal(SIGPIPE, SIG_IGN); /* As the daemon does. */
    *r = (struct rig){.session = NULL};
    test_dir_make(&r->dir);
    sshd_start(&r->sshd, r->dir.path, more);
    (void)snprintf(r->staging, sizeof r->staging, "%s/staging", r->dir.path);
    (void)snprintf(r->drop, sizeof r->drop, "%s/inbox", r->dir.path);
    assert_int_equal(mkdir(r->drop, 0700), 0);
    sshd_public_key(r->dir.path, "host_ed25519", r->host_key);
    r->pinned = span_str(r->host_key);
    r->auth[0] = (struct auth_settings){.kind = AUTH_KEY, .secret = span_str("key")};
    r->node = (struct bank_node){.name = "n1", .secrets_dir = r->dir.path};
    r->endpoint = (struct endpoint_settings){.kind = ENDPOINT_SFTP,
                                             .staging_dir = span_str(r->staging),
                                             .drop_dir = span_str(r->drop),
                                             .confirm = CONFIRM_HASH,
                                             .sftp = {.host = span_str("127.0.0.1"),
                                                      .port = r->sshd.port,
                                                      .user = span_str(r->sshd.user),
                                                      .auth = r->auth,
                                                      .auth_count = 1,
                                                      .host_keys = &r->pinned,
                                                      .host_keys_count = 1,
                                                      .connect_timeout_ms = 60000,
                                                      .request_timeout_ms = 60000,
                                                      .connections = 4}};
}

static void hang_up(struct rig *r)
{
    if (r->session != NULL) {
        sftp_hang_up(r->session);
        r->session = NULL;
    }
}

static void rig_release(struct rig *r)
{
    hang_up(r);
    sshd_stop(&r->sshd);
    test_dir_remove(&r->dir);
}

static struct bank_request ask(struct rig *r, enum bank_op op, const char *name)
{
    struct bank_request q = {
        .op = op, .endpoint = &r->endpoint, .place = BANK_STAGING, .to_place = BANK_DROP, .to_name = "F"};
    (void)snprintf(q.name, sizeof q.name, "%s", name);
    q.data = span_str("0123456789");
    q.sha256 = sha256_of(q.data);
    sftp_execute(&q, &r->session, &r->node);
    return q;
}

static void assert_text(struct bank_request q, enum bank_answer wanted, const char *part)
{
    if (q.answer != wanted || strstr(q.text, part) == NULL) {
        fail_msg("%s \"%s\", not %s with \"%s\"", bank_answer_name(q.answer), q.text,
                 bank_answer_name(wanted), part);
    }
}

static void assert_answer(struct bank_request q, enum bank_answer wanted)
{
    assert_text(q, wanted, "");
}

static void write_secret(struct rig *r, const char *name, const char *text, mode_t mode)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", r->dir.path, name);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    (void)fputs(text, f);
    (void)fclose(f);
    assert_int_equal(chmod(path, mode), 0);
}

static unsigned count_fds(void)
{
    unsigned count = 0;
    for (int fd = 0; fd < 256; fd++) {
        char path[64];
        (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
        count += access(path, F_OK) == 0;
    }
    return count;
}

static void test_a_file_goes_its_way(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "");
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    hang_up(&r);
    unsigned fds = count_fds(); /* The first login has opened what libraries keep open. */
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    void *first = r.session;
    assert_answer(ask(&r, BANK_CREATE, "T"), BANK_OK);
    assert_answer(ask(&r, BANK_RENAME, "T"), BANK_OK);
    assert_answer(ask(&r, BANK_SYNC, "T"), BANK_OK);
    assert_answer(ask(&r, BANK_STAT, "T"), BANK_ABSENT);
    assert_ptr_equal(r.session, first); /* One login for all. */
    char path[PATH_SIZE + 8];
    (void)snprintf(path, sizeof path, "%s/F", r.drop);
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_size, 10);
    hang_up(&r);
    assert_int_equal(count_fds(), fds);
    rig_release(&r);
}

/* Many packets both ways, more than a window of the channel holds. */
static void test_a_large_file(void **state)
{
    (void)state;
    enum { LARGE = 9 << 20 };
    struct rig r;
    struct bytes data = BYTES_NONE;
    rig_make(&r, "");
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    uint8_t *p = bytes_extend(&data, LARGE);
    for (size_t i = 0; i < LARGE; i++) {
        p[i] = (uint8_t)(i * 2654435761u >> 11);
    }
    struct bank_request q = {.op = BANK_CREATE, .endpoint = &r.endpoint, .place = BANK_STAGING, .name = "T"};
    q.data = span_bytes(&data);
    q.sha256 = sha256_of(q.data);
    sftp_execute(&q, &r.session, &r.node);
    assert_answer(q, BANK_OK);
    bytes_release(&data);
    rig_release(&r);
}

/* --- Ways to log in -------------------------------------------------------------------- */

static const struct {
    const char *reason;
    const char *const keygen[16];
    const char *passphrase;
} keys[] = {
    {"ed25519", {"-t", "ed25519", "-N", "", "-f", "other", NULL}, NULL},
    {"ed25519 with a passphrase", {"-t", "ed25519", "-N", "open it", "-f", "other", NULL}, "open it\n"},
    {"rsa", {"-t", "rsa", "-b", "2048", "-N", "", "-f", "other", NULL}, NULL},
    {"rsa with a passphrase", {"-t", "rsa", "-b", "3072", "-N", "x", "-f", "other", NULL}, "x"},
    {"rsa in PEM form", {"-t", "rsa", "-m", "PEM", "-N", "", "-f", "other", NULL}, NULL},
    {"ecdsa 256", {"-t", "ecdsa", "-b", "256", "-N", "", "-f", "other", NULL}, NULL},
    {"ecdsa 384", {"-t", "ecdsa", "-b", "384", "-N", "", "-f", "other", NULL}, NULL},
    {"ecdsa 521", {"-t", "ecdsa", "-b", "521", "-N", "", "-f", "other", NULL}, NULL},
};

static void authorize(struct rig *r, const char *name, const char *before)
{
    char path[PATH_SIZE], pub[KEY_TEXT_SIZE];
    sshd_public_key(r->dir.path, name, pub);
    (void)snprintf(path, sizeof path, "%s/authorized", r->dir.path);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    (void)fprintf(f, "%s%s\n", before, pub);
    (void)fclose(f);
}

static void remove_key(struct rig *r, const char *name)
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", r->dir.path, name);
    (void)unlink(path);
    (void)snprintf(path, sizeof path, "%s/%s.pub", r->dir.path, name);
    (void)unlink(path);
}

static void test_kinds_of_keys(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "");
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        sshd_keygen(r.dir.path, keys[i].keygen);
        authorize(&r, "other", "");
        r.auth[0] = (struct auth_settings){.kind = AUTH_KEY, .secret = span_str("other")};
        if (keys[i].passphrase != NULL) {
            struct bank_request without = ask(&r, BANK_PROBE, "probe");
            assert_text(without, BANK_FAILED, "cannot read secret other in secrets_dir as a private key");
            write_secret(&r, "phrase", keys[i].passphrase, 0600);
            r.auth[0].passphrase = span_str("phrase");
        }
        struct bank_request q = ask(&r, BANK_PROBE, "probe");
        if (q.answer != BANK_OK) {
            fail_msg("%s: %s", keys[i].reason, q.text);
        }
        hang_up(&r);
        remove_key(&r, "other");
    }
    rig_release(&r);
}

static void test_kinds_of_host_keys(void **state)
{
    (void)state;
    struct rig r;
    char rsa[KEY_TEXT_SIZE];
    rig_make(&r, "");
    sshd_public_key(r.dir.path, "host_rsa", rsa);
    r.pinned = span_str(rsa);
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    hang_up(&r);
    struct span both[2] = {
        span_str("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq"),
        span_str(r.host_key)};
    r.endpoint.sftp.host_keys = both; /* Any of them will do. */
    r.endpoint.sftp.host_keys_count = 2;
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    rig_release(&r);
}

static void test_a_certificate(void **state)
{
    (void)state;
    struct rig r;
    char more[PATH_SIZE + 64];
    rig_make(&r, "");
    sshd_stop(&r.sshd);
    sshd_keygen(r.dir.path, (const char *[]){"-t", "ed25519", "-N", "", "-f", "ca", NULL});
    sshd_keygen(r.dir.path, (const char *[]){"-t", "ed25519", "-N", "", "-f", "other", NULL});
    sshd_keygen(r.dir.path, (const char *[]){"-s", "ca", "-I", "node", "-n", r.sshd.user, "other.pub", NULL});
    (void)snprintf(more, sizeof more, "%s/sshd_config", r.dir.path);
    FILE *f = fopen(more, "a");
    assert_non_null(f);
    (void)fprintf(f, "TrustedUserCAKeys %s/ca.pub\n", r.dir.path);
    (void)fclose(f);
    sshd_again(&r.sshd);
    r.auth[0] = (struct auth_settings){.kind = AUTH_KEY, .secret = span_str("other")};
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "rejected the login of user");
    r.auth[0].certificate = span_str("other-cert.pub");
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    hang_up(&r);
    r.auth[0].certificate = span_str("other.pub");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "as an OpenSSH certificate");
    rig_release(&r);
}

/* --- What people read -------------------------------------------------------------------- */

static void test_an_unknown_host_key(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "");
    r.pinned = span_str("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIKqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqqq");
    struct bank_request q = ask(&r, BANK_CREATE, "T");
    assert_text(q, BANK_FAILED, "not in host_keys (ssh-ed25519 SHA256:");
    assert_null(r.session);
    assert_int_equal(access(r.staging, F_OK), -1);
    rig_release(&r);
}

static void test_a_login_that_is_refused(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "");
    sshd_keygen(r.dir.path, (const char *[]){"-t", "ed25519", "-N", "", "-f", "other", NULL});
    write_secret(&r, "password", "a wrong password\n", 0600);
    r.auth[0].secret = span_str("other");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "accepted 0 of 1 auth methods");
    r.auth[0] = (struct auth_settings){.kind = AUTH_PASSWORD, .secret = span_str("password")};
    struct bank_request q = ask(&r, BANK_PROBE, "probe");
    assert_text(q, BANK_FAILED, "rejected the login of user");
    assert_null(strstr(q.text, "wrong password")); /* No secret in a text. */
    r.auth[0].kind = AUTH_KEYBOARD;
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "rejected the login of user");
    /* The next way is tried when the first is refused. */
    r.auth[1] = (struct auth_settings){.kind = AUTH_KEY, .secret = span_str("key")};
    r.endpoint.sftp.auth_count = 2;
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    rig_release(&r);
}

static void test_two_ways_together(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "AuthenticationMethods publickey,publickey");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "accepted 1 of 1 auth methods and requires key");
    char path[PATH_SIZE], one[KEY_TEXT_SIZE], two[KEY_TEXT_SIZE];
    sshd_keygen(r.dir.path, (const char *[]){"-t", "ed25519", "-N", "", "-f", "other", NULL});
    sshd_public_key(r.dir.path, "key", one);
    sshd_public_key(r.dir.path, "other", two);
    (void)snprintf(path, sizeof path, "%s/authorized", r.dir.path);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    (void)fprintf(f, "%s\n%s\n", one, two);
    (void)fclose(f);
    r.auth[1] = (struct auth_settings){.kind = AUTH_KEY, .secret = span_str("other")};
    r.endpoint.sftp.auth_count = 2;
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    rig_release(&r);
}

static void test_secrets_that_cannot_be_used(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "");
    r.auth[0].secret = span_str("absent");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "secret absent in secrets_dir: No such file");
    write_secret(&r, "open", "x", 0644);
    r.auth[0].secret = span_str("open");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "other users cannot read");
    write_secret(&r, "empty", "\n", 0600);
    r.auth[0].secret = span_str("empty");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "is empty");
    write_secret(&r, "text", "no key\n", 0600);
    r.auth[0].secret = span_str("text");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "as a private key");
    r.auth[0].secret = span_str("../key");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "without a directory");
    struct bank_request q = {.op = BANK_PROBE, .endpoint = &r.endpoint, .place = BANK_STAGING, .name = "p"};
    sftp_execute(&q, &r.session, &bank_node_bare);
    assert_text(q, BANK_FAILED, "no secrets_dir");
    /* A new file serves from the next connection on. */
    r.auth[0].secret = span_str("key");
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    rig_release(&r);
}

static void test_servers_that_cannot_be_reached(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "");
    sshd_stop(&r.sshd);
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "Connection refused");
    r.endpoint.sftp.host =
        span_str("no-such-bank..invalid"); /* The empty label keeps the query off the network. */
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "cannot resolve host no-such-bank..invalid");
    r.endpoint.sftp.host = span_str("127.0.0.1");
    r.endpoint.sftp.source_address = span_str("192.0.2.1");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "source_address");
    r.endpoint.sftp.source_address = span_str("127.0.0.2");
    sshd_again(&r.sshd);
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    rig_release(&r);
}

/* --- Sessions that end ---------------------------------------------------------------------- */

static void test_a_server_that_started_again(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "");
    assert_answer(ask(&r, BANK_CREATE, "T"), BANK_OK);
    sshd_stop(&r.sshd);
    sshd_again(&r.sshd);
    /* Used a moment ago, so it is trusted: doubt, and a new connection for the next one. */
    assert_text(ask(&r, BANK_STAT, "T"), BANK_DOUBT, "127.0.0.1: ");
    assert_null(r.session);
    assert_answer(ask(&r, BANK_STAT, "T"), BANK_OK);
    rig_release(&r);
}

/* It holds its connections and says nothing. */
static void test_a_server_that_hangs(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "");
    r.endpoint.sftp.request_timeout_ms = 300;
    r.endpoint.sftp.connect_timeout_ms = 2000;
    assert_answer(ask(&r, BANK_CREATE, "T"), BANK_OK);
    sshd_signal(&r.sshd, SIGSTOP);
    uint64_t begun_ms = tcp_now_ms();
    assert_text(ask(&r, BANK_STAT, "T"), BANK_DOUBT, "no response within request_timeout");
    assert_in_range(tcp_now_ms() - begun_ms, 300, 2000);
    r.endpoint.sftp.connect_timeout_ms = 300;
    begun_ms = tcp_now_ms();
    assert_text(ask(&r, BANK_STAT, "T"), BANK_FAILED, "no response within connect_timeout");
    assert_in_range(tcp_now_ms() - begun_ms, 300, 2000);
    sshd_signal(&r.sshd, SIGCONT);
    r.endpoint.sftp.connect_timeout_ms = 60000;
    assert_answer(ask(&r, BANK_STAT, "T"), BANK_OK);
    rig_release(&r);
}

static void test_a_read_only_server(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "ForceCommand internal-sftp -R");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "Ask the bank for permission");
    assert_int_equal(mkdir(r.staging, 0700), 0);
    assert_text(ask(&r, BANK_CREATE, "T"), BANK_FAILED, "Ask the bank for permission");
    rig_release(&r);
}

static void test_a_server_without_sftp(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, "ForceCommand echo Welcome to the bank");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "not SFTP");
    rig_release(&r);
}

/* --- The agent ------------------------------------------------------------------------------- */

struct asked {
    struct bank_request request;
    unsigned done_count;
};

static void on_done(struct bank_request *r)
{
    CONTAINER_OF(r, struct asked, request)->done_count++;
}

static void send(struct bank *bank, struct rig *r, struct asked *a, enum bank_op op)
{
    *a = (struct asked){
        .request = {.op = op, .endpoint = &r->endpoint, .place = BANK_STAGING, .name = "T", .done = on_done}};
    bank_send(bank, &a->request);
}

/* sshd sees the end of a connection a moment after it. */
static void assert_connections(const struct rig *r, unsigned wanted)
{
    uint64_t end_ms = tcp_now_ms() + 10000;
    while (sshd_connections(&r->sshd) != wanted && tcp_now_ms() < end_ms) {
    }
    assert_int_equal(sshd_connections(&r->sshd), wanted);
}

static void test_agent_keeps_connections(void **state)
{
    (void)state;
    enum { ASKED = 12 };
    struct rig r;
    struct asked a[ASKED];
    rig_make(&r, "");
    assert_int_equal(mkdir(r.staging, 0700), 0);
    r.endpoint.sftp.connections = 2;
    struct test_loop *t = test_loop_new(1);
    struct bank_agent *agent =
        bank_agent_new(test_loop_seam(t), &carrier_real, carrier_new(test_loop_seam(t), &r.node));
    struct bank *bank = bank_agent_desk(agent, test_loop_seam(t));
    send(bank, &r, &a[0], BANK_STAT); /* It has answered: no trial. */
    (void)test_loop_run(t);
    test_loop_hold(t, WORKER_BANK);
    for (size_t i = 0; i < ASKED; i++) {
        send(bank, &r, &a[i], BANK_STAT);
    }
    assert_int_equal(test_loop_waiting(t, WORKER_BANK), 2); /* Never more at once than the setting says. */
    test_loop_release(t, WORKER_BANK);
    (void)test_loop_run(t);
    for (size_t i = 0; i < ASKED; i++) {
        assert_int_equal(a[i].done_count, 1);
        assert_text(a[i].request, BANK_ABSENT, "");
    }
    assert_connections(&r, 2); /* For all twelve. */
    test_loop_advance(t, BANK_SESSION_IDLE_MS / 2);
    send(bank, &r, &a[0], BANK_STAT); /* One of the two is used again. */
    (void)test_loop_run(t);
    test_loop_advance(t, BANK_SESSION_IDLE_MS / 2 + 1);
    assert_connections(&r, 1);
    test_loop_advance(t, BANK_SESSION_IDLE_MS);
    assert_connections(&r, 0);
    send(bank, &r, &a[0], BANK_STAT);
    (void)test_loop_run(t);
    assert_text(a[0].request, BANK_ABSENT, "");
    r.endpoint.sftp.user = span_str("nobody-of-that-name"); /* Another login is another connection. */
    send(bank, &r, &a[0], BANK_STAT);
    (void)test_loop_run(t);
    assert_text(a[0].request, BANK_FAILED, "rejected the login of user nobody-of-that-name");
    bank_agent_free(agent);
    assert_connections(&r, 0);
    test_loop_free(t);
    rig_release(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_file_goes_its_way),
        cmocka_unit_test(test_a_large_file),
        cmocka_unit_test(test_kinds_of_keys),
        cmocka_unit_test(test_kinds_of_host_keys),
        cmocka_unit_test(test_a_certificate),
        cmocka_unit_test(test_an_unknown_host_key),
        cmocka_unit_test(test_a_login_that_is_refused),
        cmocka_unit_test(test_two_ways_together),
        cmocka_unit_test(test_secrets_that_cannot_be_used),
        cmocka_unit_test(test_servers_that_cannot_be_reached),
        cmocka_unit_test(test_a_server_that_started_again),
        cmocka_unit_test(test_a_server_that_hangs),
        cmocka_unit_test(test_a_read_only_server),
        cmocka_unit_test(test_a_server_without_sftp),
        cmocka_unit_test(test_agent_keeps_connections),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
