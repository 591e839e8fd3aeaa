/* FTP endpoints against vsftpd and proftpd on loopback: a file's way, protection, what people read
 * when something is wrong, sessions that end between and within requests. */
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
#include "supervisor/banks/ftp/ftp.h"
#include "supervisor/banks/common/tcp_connect.h"
#include "tests/support/ftpd.h"
#include "tests/support/test_dir.h"

#define PATH_SIZE (TEST_DIR_SIZE + 64)

struct rig {
    struct test_dir dir;
    struct ftpd ftpd;
    struct endpoint_settings endpoint;
    struct bank_node node;
    void *session;
};

static void rig_make(struct rig *r, enum ftpd_kind kind, enum ftp_tls tls, const char *more)
{
    char path[PATH_SIZE];
    hash_init();
    (void)signal(SIGPIPE, SIG_IGN); /* As the daemon does. */
    *r = (struct rig){.session = NULL};
    test_dir_make(&r->dir);
    r->node = (struct bank_node){.name = "n1", .secrets_dir = r->dir.path};
    ftpd_start(&r->ftpd, kind, r->dir.path, tls != FTP_TLS_NONE, more);
    (void)snprintf(path, sizeof path, "%s/home/inbox", r->dir.path);
    assert_int_equal(mkdir(path, 0700), 0);
    /* Relative ones begin where the server puts the user. */
    r->endpoint = (struct endpoint_settings){.kind = tls == FTP_TLS_NONE ? ENDPOINT_FTP : ENDPOINT_FTPS,
                                             .staging_dir = span_str("staging"),
                                             .drop_dir = span_str("inbox"),
                                             .confirm = CONFIRM_HASH,
                                             .ftp = {.host = span_str("127.0.0.1"),
                                                     .port = r->ftpd.port,
                                                     .user = span_str(r->ftpd.user),
                                                     .password = span_str("password"),
                                                     .tls = tls,
                                                     .connect_timeout_ms = 10000,
                                                     .request_timeout_ms = 10000,
                                                     .connections = 4}};
    if (tls != FTP_TLS_NONE) {
        r->endpoint.ftp.ca = span_str("server.crt");
    }
}

static void hang_up(struct rig *r)
{
    if (r->session != NULL) {
        ftp_hang_up(r->session);
        r->session = NULL;
    }
}

static void rig_release(struct rig *r)
{
    hang_up(r);
    ftpd_stop(&r->ftpd);
    test_dir_remove(&r->dir);
}

static struct bank_request ask_with(struct rig *r, enum bank_op op, enum bank_place place, const char *name,
                                    struct span data)
{
    struct bank_request q = {.op = op,
                             .endpoint = &r->endpoint,
                             .place = place,
                             .to_place = BANK_DROP,
                             .to_name = "F",
                             .promise = BANK_CLASS_HOLD,
                             .data = data};
    (void)snprintf(q.name, sizeof q.name, "%s", name);
    q.sha256 = sha256_of(q.data);
    ftp_execute(&q, &r->session, &r->node);
    assert_null(strstr(q.text, FTPD_PASSWORD)); /* No secret in a text. */
    return q;
}

static struct bank_request ask(struct rig *r, enum bank_op op, const char *name)
{
    return ask_with(r, op, BANK_STAGING, name, span_str("0123456789"));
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

static bool is_there(const struct rig *r, const char *path, off_t size)
{
    char whole[PATH_SIZE];
    struct stat st;
    (void)snprintf(whole, sizeof whole, "%s/home/%s", r->dir.path, path);
    return stat(whole, &st) == 0 && st.st_size == size;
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

/* --- A file's way ------------------------------------------------------------------------- */

static const struct {
    const char *what;
    enum ftpd_kind kind;
    enum ftp_tls tls;
    const char *more;
} servers[] = {
    {"vsftpd, explicit TLS", FTPD_VSFTPD, FTP_TLS_EXPLICIT, ""},
    {"vsftpd, implicit TLS", FTPD_VSFTPD, FTP_TLS_IMPLICIT, "implicit_ssl=YES"},
    {"vsftpd, in clear", FTPD_VSFTPD, FTP_TLS_NONE, ""},
    {"proftpd, explicit TLS", FTPD_PROFTPD, FTP_TLS_EXPLICIT, ""},
    {"proftpd, implicit TLS", FTPD_PROFTPD, FTP_TLS_IMPLICIT, "TLSOptions UseImplicitSSL"},
    {"proftpd, in clear", FTPD_PROFTPD, FTP_TLS_NONE, ""},
};

static void go_all_the_way(struct rig *r)
{
    struct bank_request q = ask(r, BANK_PROBE, "probe");
    assert_text(q, BANK_OK, "FTP does not guarantee that a rename is atomic");
    assert_int_equal(q.found, BANK_CLASS_HOLD);
    assert_int_equal(strstr(q.text, "sent unencrypted") != NULL, r->endpoint.ftp.tls == FTP_TLS_NONE);
    void *first = r->session;
    assert_non_null(first);
    assert_answer(ask(r, BANK_CREATE, "T"), BANK_OK);
    assert_answer(ask(r, BANK_CREATE, "T"), BANK_EXISTS);
    q = ask(r, BANK_STAT, "T");
    assert_answer(q, BANK_OK);
    assert_int_equal(q.size_bytes, 10);
    assert_answer(ask(r, BANK_RENAME, "T"), BANK_OK);
    assert_true(is_there(r, "inbox/F", 10));
    assert_answer(ask(r, BANK_SYNC, "T"), BANK_OK);
    assert_answer(ask(r, BANK_STAT, "T"), BANK_ABSENT);
    assert_answer(ask(r, BANK_RENAME, "T"), BANK_EXISTS); /* F is there. */
    assert_answer(ask_with(r, BANK_REMOVE, BANK_DROP, "F", SPAN_NONE), BANK_OK);
    assert_answer(ask(r, BANK_RENAME, "T"), BANK_ABSENT); /* T is not. */
    assert_answer(ask_with(r, BANK_REMOVE, BANK_DROP, "F", SPAN_NONE), BANK_ABSENT);
    assert_answer(ask_with(r, BANK_WRITE, BANK_DROP, "G", span_str("abc")), BANK_OK);
    assert_true(is_there(r, "inbox/G", 3));
    assert_answer(ask_with(r, BANK_WRITE, BANK_DROP, "G", span_str("abcd")), BANK_EXISTS);
    assert_true(is_there(r, "inbox/G", 3));
    assert_ptr_equal(r->session, first); /* One login for all. */
    r->endpoint.receipt_dir = span_str("inbox");
    q = ask_with(r, BANK_LIST, BANK_RECEIPTS, "G*", SPAN_NONE);
    assert_answer(q, BANK_OK);
    assert_int_equal(q.names_count, 1);
    assert_string_equal(q.names[0].text, "G");
    mem_free(q.names);
    q = ask_with(r, BANK_READ, BANK_RECEIPTS, "G", SPAN_NONE);
    assert_answer(q, BANK_OK);
    assert_true(span_is(span_bytes(&q.content), "abc"));
    bytes_release(&q.content);
    assert_answer(ask_with(r, BANK_READ, BANK_RECEIPTS, "H", SPAN_NONE), BANK_ABSENT);
}

static void test_a_file_goes_its_way(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof servers / sizeof servers[0]; i++) {
        struct rig r;
        print_message("%s\n", servers[i].what);
        rig_make(&r, servers[i].kind, servers[i].tls, servers[i].more);
        go_all_the_way(&r);
        hang_up(&r);
        unsigned fds = count_fds(); /* The first login has opened what libraries keep open. */
        r.endpoint.ftp.without_epsv = true;
        assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
        hang_up(&r);
        assert_int_equal(count_fds(), fds);
        rig_release(&r);
    }
}

/* Its sender stood still until others could decide about the file. */
static void test_what_comes_late_is_not_sent(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, FTPD_VSFTPD, FTP_TLS_EXPLICIT, "");
    assert_answer(ask(&r, BANK_CREATE, "T"), BANK_OK);
    for (int op = 0; op < 2; op++) {
        struct bank_request q = {.op = op == 0 ? BANK_RENAME : BANK_WRITE,
                                 .endpoint = &r.endpoint,
                                 .place = op == 0 ? BANK_STAGING : BANK_DROP,
                                 .name = "T",
                                 .to_place = BANK_DROP,
                                 .to_name = "F",
                                 .promise = BANK_CLASS_HOLD,
                                 .data = span_str("0123456789"),
                                 .not_after_ms = 1};
        ftp_execute(&q, &r.session, &r.node);
        assert_text(q, BANK_FAILED, "not sent");
    }
    assert_true(is_there(&r, "staging/T", 10));
    assert_false(is_there(&r, "inbox/F", 10));
    assert_false(is_there(&r, "inbox/T", 10));
    r.endpoint.rename = RENAME_NONE;
    assert_int_equal(ask(&r, BANK_PROBE, "probe").found, BANK_CLASS_DIRECT);
    r.endpoint.rename = RENAME_POSIX;
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "rename: posix is set, but the server lacks it");
    rig_release(&r);
}

/* More than sockets hold, up and read back. */
static void test_a_large_file(void **state)
{
    (void)state;
    enum { LARGE = 20 << 20 };
    struct rig r;
    struct bytes data = BYTES_NONE;
    uint8_t *p = bytes_extend(&data, LARGE);
    for (size_t i = 0; i < LARGE; i++) {
        p[i] = (uint8_t)(i * 2654435761u >> 11);
    }
    for (size_t i = 0; i < sizeof servers / sizeof servers[0]; i++) {
        rig_make(&r, servers[i].kind, servers[i].tls, servers[i].more);
        uint64_t begun_ms = tcp_now_ms();
        assert_answer(ask_with(&r, BANK_CREATE, BANK_STAGING, "T", span_bytes(&data)), BANK_OK);
        print_message("%s: %llu ms\n", servers[i].what, (unsigned long long)(tcp_now_ms() - begun_ms));
        assert_true(is_there(&r, "staging/T", LARGE));
        rig_release(&r);
    }
    bytes_release(&data);
}

/* --- What people read ------------------------------------------------------------------------ */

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

static void test_a_login_that_is_refused(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, FTPD_VSFTPD, FTP_TLS_EXPLICIT, "");
    write_secret(&r, "wrong", "open-sesame-not", 0600);
    r.endpoint.ftp.password = span_str("wrong");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED,
                "rejected the login of user anonymous. Correct the user, or the password file wrong");
    r.endpoint.ftp.password = span_str("absent");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "secret absent in secrets_dir: No such file");
    write_secret(&r, "open", FTPD_PASSWORD, 0644);
    r.endpoint.ftp.password = span_str("open");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "other users cannot read");
    write_secret(&r, "absent", FTPD_PASSWORD, 0600); /* A new file serves from the next connection on. */
    r.endpoint.ftp.password = span_str("absent");
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    rig_release(&r);
}

static void test_certificates(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, FTPD_VSFTPD, FTP_TLS_EXPLICIT, "");
    r.endpoint.ftp.ca = SPAN_NONE; /* Whom the system trusts. */
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "cannot verify the certificate of 127.0.0.1");
    ftpd_certificate(r.dir.path, "other", "IP:127.0.0.1", false);
    r.endpoint.ftp.ca = span_str("other.crt");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "cannot verify the certificate of 127.0.0.1");
    r.endpoint.ftp.ca = span_str("absent.crt");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "cannot read absent.crt in secrets_dir");
    write_secret(&r, "text", "no certificate", 0600);
    r.endpoint.ftp.ca = span_str("text");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "not signed by a trusted CA");
    ftpd_stop(&r.ftpd);
    ftpd_certificate(r.dir.path, "server", "IP:127.0.0.1", true);
    ftpd_again(&r.ftpd);
    r.endpoint.ftp.ca = span_str("server.crt");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "expired");
    ftpd_stop(&r.ftpd);
    ftpd_certificate(r.dir.path, "server", "DNS:ftp.example.net", false);
    ftpd_again(&r.ftpd);
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "cannot verify the certificate of 127.0.0.1");
    rig_release(&r);
}

/* The server wants to know who we are, by a certificate. */
static void test_a_certificate_of_ours(void **state)
{
    (void)state;
    struct rig r;
    char more[2 * PATH_SIZE];
    rig_make(&r, FTPD_VSFTPD, FTP_TLS_EXPLICIT, "");
    ftpd_stop(&r.ftpd);
    ftpd_certificate(r.dir.path, "ours", "DNS:us.example.net", false);
    (void)snprintf(more, sizeof more, "require_cert=YES\nvalidate_cert=YES\nca_certs_file=%s/ours.crt",
                   r.dir.path);
    ftpd_start(&r.ftpd, FTPD_VSFTPD, r.dir.path, true, more);
    r.endpoint.ftp.port = r.ftpd.port;
    assert_int_not_equal(ask(&r, BANK_PROBE, "probe").answer, BANK_OK);
    r.endpoint.ftp.certificate = span_str("ours.crt");
    r.endpoint.ftp.key = span_str("ours.key");
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    rig_release(&r);
}

static void test_protection_that_does_not_fit(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, FTPD_VSFTPD, FTP_TLS_NONE, "");
    r.endpoint.ftp.tls = FTP_TLS_EXPLICIT;
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "cannot negotiate TLS with 127.0.0.1");
    r.endpoint.ftp.connect_timeout_ms = 2000; /* Both wait for the other one's word. */
    r.endpoint.ftp.tls = FTP_TLS_IMPLICIT;
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "127.0.0.1 port");
    rig_release(&r);
}

static void test_servers_that_cannot_be_reached(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, FTPD_VSFTPD, FTP_TLS_NONE, "");
    ftpd_stop(&r.ftpd);
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "Connection refused");
    r.endpoint.ftp.host =
        span_str("no-such-bank..invalid"); /* The empty label keeps the query off the network. */
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "cannot resolve host no-such-bank..invalid");
    r.endpoint.ftp.host = span_str("127.0.0.1");
    r.endpoint.ftp.source_address = span_str("192.0.2.1");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "source_address");
    r.endpoint.ftp.source_address = span_str("127.0.0.1");
    ftpd_again(&r.ftpd);
    assert_answer(ask(&r, BANK_PROBE, "probe"), BANK_OK);
    rig_release(&r);
}

static void test_directories_that_cannot_be_used(void **state)
{
    (void)state;
    for (int kind = FTPD_VSFTPD; kind <= FTPD_PROFTPD; kind++) {
        struct rig r;
        rig_make(&r, (enum ftpd_kind)kind, FTP_TLS_EXPLICIT, "");
        r.endpoint.drop_dir = span_str("mail");
        assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "cannot open drop_dir");
        assert_text(ask_with(&r, BANK_STAT, BANK_DROP, "T", SPAN_NONE), BANK_FAILED, "cannot open drop_dir");
        /* Nothing is made where drop_dir is gone, too: it may be a mount that is missing. */
        assert_text(ask(&r, BANK_CREATE, "T"), BANK_FAILED, "cannot open drop_dir");
        assert_false(is_there(&r, "staging/T", 10));
        assert_text(ask(&r, BANK_STAT, "T"), BANK_FAILED, "cannot open staging_dir");
        r.endpoint.drop_dir = span_str("inbox");
        r.endpoint.staging_dir = span_str("inbox/staging");
        assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "the same as drop_dir or inside it");
        r.endpoint.staging_dir = span_str("inbox/../inbox");
        assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "the same as drop_dir or inside it");
        rig_release(&r);
    }
}

static void test_a_read_only_server(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, FTPD_VSFTPD, FTP_TLS_EXPLICIT, "write_enable=NO");
    assert_text(ask(&r, BANK_PROBE, "probe"), BANK_FAILED, "cannot create staging_dir");
    assert_text(ask(&r, BANK_CREATE, "T"), BANK_FAILED, "cannot create staging_dir");
    rig_release(&r);
}

static void test_a_server_that_renames_nothing(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, FTPD_VSFTPD, FTP_TLS_EXPLICIT, "cmds_denied=RNFR,RNTO");
    struct bank_request q = ask(&r, BANK_PROBE, "probe");
    assert_text(q, BANK_OK, "does not allow renames");
    assert_int_equal(q.found, BANK_CLASS_DIRECT);
    rig_release(&r);
}

/* --- Sessions that end ---------------------------------------------------------------------- */

static void test_a_server_that_started_again(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, FTPD_VSFTPD, FTP_TLS_EXPLICIT, "");
    assert_answer(ask(&r, BANK_CREATE, "T"), BANK_OK);
    ftpd_stop(&r.ftpd);
    ftpd_again(&r.ftpd);
    /* Used a moment ago, so it is trusted: nothing was done, and a new connection for the next one. */
    struct bank_request q = ask(&r, BANK_RENAME, "T");
    assert_true(q.answer == BANK_DOUBT || q.answer == BANK_FAILED);
    assert_null(r.session);
    assert_false(is_there(&r, "inbox/F", 10));
    assert_answer(ask(&r, BANK_RENAME, "T"), BANK_OK);
    rig_release(&r);
}

/* It holds its connections and says nothing. */
static void test_a_server_that_hangs(void **state)
{
    (void)state;
    struct rig r;
    rig_make(&r, FTPD_VSFTPD, FTP_TLS_EXPLICIT, "");
    r.endpoint.ftp.request_timeout_ms = 300;
    r.endpoint.ftp.connect_timeout_ms = 2000;
    assert_answer(ask(&r, BANK_CREATE, "T"), BANK_OK);
    ftpd_signal(&r.ftpd, SIGSTOP);
    uint64_t begun_ms = tcp_now_ms();
    assert_text(ask(&r, BANK_STAT, "T"), BANK_DOUBT, "no response within request_timeout");
    assert_in_range(tcp_now_ms() - begun_ms, 300, 2000);
    r.endpoint.ftp.connect_timeout_ms = 300;
    begun_ms = tcp_now_ms();
    assert_text(ask(&r, BANK_STAT, "T"), BANK_FAILED, "no response within connect_timeout");
    assert_in_range(tcp_now_ms() - begun_ms, 300, 2000);
    ftpd_signal(&r.ftpd, SIGCONT);
    r.endpoint.ftp.connect_timeout_ms = 10000;
    assert_answer(ask(&r, BANK_STAT, "T"), BANK_OK);
    ftpd_signal(&r.ftpd, SIGSTOP); /* Nobody waits for a good-bye, either. */
    begun_ms = tcp_now_ms();
    hang_up(&r);
    assert_in_range(tcp_now_ms() - begun_ms, 0, 2000);
    ftpd_signal(&r.ftpd, SIGCONT);
    rig_release(&r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_file_goes_its_way),
        cmocka_unit_test(test_what_comes_late_is_not_sent),
        cmocka_unit_test(test_a_large_file),
        cmocka_unit_test(test_a_login_that_is_refused),
        cmocka_unit_test(test_certificates),
        cmocka_unit_test(test_a_certificate_of_ours),
        cmocka_unit_test(test_protection_that_does_not_fit),
        cmocka_unit_test(test_servers_that_cannot_be_reached),
        cmocka_unit_test(test_directories_that_cannot_be_used),
        cmocka_unit_test(test_a_read_only_server),
        cmocka_unit_test(test_a_server_that_renames_nothing),
        cmocka_unit_test(test_a_server_that_started_again),
        cmocka_unit_test(test_a_server_that_hangs),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
