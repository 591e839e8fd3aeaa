/* FTP servers that lie, stumble or stop: what is concluded from them. A server of our own, since no
 * real one does it when it is wanted. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <arpa/inet.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/check.h"
#include "supervisor/banks/ftp/ftp.h"
#include "supervisor/banks/common/tcp_connect.h"
#include "tests/support/test_dir.h"

enum trick {
    HONEST,
    CUTS_DATA,       /* Half of a file arrives, and all is well, it says. */
    REPEATS_SECRETS, /* It refuses a password and tells which. */
    DIES_RENAMING,   /* Renamed or not, the connection ends. */
    DIES_BEFORE,     /* The same before it could. */
    HIDES,           /* A listing has a name whose size it refuses to tell. */
    ADDS_LINE_ENDS,  /* It keeps more than it got. */
    LISTS_FOR_EVER,  /* The name comes behind more others than anybody reads. */
    NAMES_A_DEAD_PORT,
    STOPS_READING,
    GOES_DOWN,    /* "421" to what it is asked. */
    DIES_STORING, /* It has the whole file, and the connection ends before it says so. */
    KEEPS_DATA_OPEN,
    REFUSES_EMPTY, /* "550" to NLST, and LIST shows no file. */
    REFUSES_NAMES, /* "550" to NLST, but LIST shows a file. */
};

struct server {
    enum trick trick;
    int fd, data; /* Listening. */
    int kept;     /* A data connection that is left open, or -1. */
    uint16_t port;
    pthread_t thread;
    size_t size_bytes; /* Of the one file that it has; SIZE_MAX: none. */
};

static int listen_anywhere(uint16_t *port)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof a;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    CHECK(fd >= 0);
    CHECK(bind(fd, (struct sockaddr *)&a, sizeof a) == 0 && listen(fd, 8) == 0);
    CHECK(getsockname(fd, (struct sockaddr *)&a, &size) == 0);
    *port = ntohs(a.sin_port);
    return fd;
}

static void list_names(const struct server *s, int fd)
{
    static char others[7 * 8192]; /* "other" and a line's end, again and again. */
    size_t left = s->trick == LISTS_FOR_EVER ? 2ull * FTP_LISTING_MAX_BYTES / sizeof others : 0;
    for (size_t i = 0; i < sizeof others; i++) {
        others[i] = "other\r\n"[i % 7];
    }
    while (left > 0 && write(fd, others, sizeof others) == (ssize_t)sizeof others) {
        left--;
    }
    bool has_name = s->trick == HIDES || s->trick == LISTS_FOR_EVER;
    ssize_t n = has_name ? 10 : 7; /* Capitals are no difference. */
    CHECK(write(fd, "other\r\nt\r\n", (size_t)n) == n || s->trick == LISTS_FOR_EVER);
}

static void take_file(struct server *s, FILE *control)
{
    char block[1000];
    int fd = accept(s->data, NULL, NULL);
    size_t most = s->trick == CUTS_DATA ? 500 : SIZE_MAX;
    (void)fprintf(control, "150 Go on\r\n");
    s->size_bytes = 0;
    for (ssize_t n; s->trick != STOPS_READING && s->size_bytes < most;) {
        size_t room = most - s->size_bytes < sizeof block ? most - s->size_bytes : sizeof block;
        n = read(fd, block, room);
        if (n <= 0) {
            break;
        }
        s->size_bytes += (size_t)n;
    }
    if (s->trick == STOPS_READING) {
        while (read(fileno(control), block, 1) > 0) { /* Until the other side gives up. */
        }
    }
    if (s->trick == KEEPS_DATA_OPEN) {
        s->kept = fd;
    } else {
        (void)shutdown(fd, SHUT_WR);
        while (read(fd, block, sizeof block) > 0) { /* What was cut off goes nowhere. */
        }
        (void)close(fd);
    }
    if (s->trick != DIES_STORING) {
        (void)fprintf(control, "226 Transfer complete\r\n");
    }
}

static void list(const struct server *s, FILE *control, bool names_only)
{
    int fd = accept(s->data, NULL, NULL);
    bool is_refused = names_only && (s->trick == REFUSES_EMPTY || s->trick == REFUSES_NAMES);
    (void)fprintf(control, is_refused ? "550 No files found.\r\n" : "150 Here\r\n");
    if (!names_only) {
        (void)dprintf(fd, "total 4\r\ndrwxr-xr-x 2 bank bank 4096 Jan 1 00:00 old\r\n%s",
                      s->trick == REFUSES_NAMES ? "-rw-r--r-- 1 bank bank 10 Jan 1 00:00 T\r\n" : "");
    } else if (!is_refused) {
        list_names(s, fd);
    }
    (void)close(fd);
    (void)close(s->data);
    if (!is_refused) {
        (void)fprintf(control, "226 All\r\n");
    }
}

/* false: the connection ends. */
static bool answer(struct server *s, FILE *control, const char *line)
{
    uint16_t port;
    if (s->trick == GOES_DOWN && strncmp(line, "SIZE", 4) == 0) {
        (void)fprintf(control, "421 Going down\r\n");
        return false;
    }
    if (strncmp(line, "PASS", 4) == 0 && s->trick == REPEATS_SECRETS) {
        (void)fprintf(control, "530 Wrong password: %s\r\n", line + 5);
    } else if (strncmp(line, "USER", 4) == 0) {
        (void)fprintf(control, "331 Password\r\n");
    } else if (strncmp(line, "PWD", 3) == 0) {
        (void)fprintf(control, "257 \"/\"\r\n");
    } else if (strncmp(line, "EPSV", 4) == 0 || strncmp(line, "PASV", 4) == 0) {
        s->data = listen_anywhere(&port);
        if (s->trick == NAMES_A_DEAD_PORT) {
            (void)close(s->data);
        }
        (void)fprintf(control, line[0] == 'E' ? "229 Yes (|||%u|)\r\n" : "227 Yes (127,0,0,1,%u,%u)\r\n",
                      line[0] == 'E' ? port : port >> 8, port & 255u);
    } else if (strncmp(line, "STOR", 4) == 0) {
        take_file(s, control);
        (void)close(s->data);
        return s->trick != DIES_STORING;
    } else if (strncmp(line, "NLST", 4) == 0 || strncmp(line, "LIST", 4) == 0) {
        list(s, control, line[0] == 'N');
    } else if (strncmp(line, "SIZE", 4) == 0 && s->size_bytes == SIZE_MAX) {
        (void)fprintf(control, "550 No\r\n");
    } else if (strncmp(line, "SIZE", 4) == 0) {
        (void)fprintf(control, "213 %zu\r\n", s->size_bytes + (s->trick == ADDS_LINE_ENDS ? 10 : 0));
    } else if (strncmp(line, "DELE", 4) == 0) {
        s->size_bytes = SIZE_MAX;
        (void)fprintf(control, "250 Gone\r\n");
    } else if (strncmp(line, "RNFR", 4) == 0) {
        if (s->trick == DIES_BEFORE) {
            return false;
        }
        (void)fprintf(control, "350 To what?\r\n");
    } else if (strncmp(line, "RNTO", 4) == 0) {
        return false;
    } else {
        (void)fprintf(control, "200 Yes\r\n");
    }
    return true;
}

static void *serve(void *arg)
{
    struct server *s = arg;
    for (int fd; (fd = accept(s->fd, NULL, NULL)) >= 0;) {
        char line[512];
        FILE *control = fdopen(fd, "r+");
        CHECK(control != NULL);
        setvbuf(control, NULL, _IONBF, 0);
        (void)fprintf(control, "220 Welcome\r\n");
        while (fgets(line, sizeof line, control) != NULL && answer(s, control, line)) {
        }
        (void)fclose(control);
    }
    return NULL;
}

struct rig {
    struct test_dir dir;
    struct server server;
    struct endpoint_settings endpoint;
    struct bank_node node;
    void *session;
};

static void rig_make(struct rig *r, enum trick trick)
{
    char path[TEST_DIR_SIZE + 16];
    hash_init();
    (void)signal(SIGPIPE, SIG_IGN); /* As the daemon does. */
    *r = (struct rig){.session = NULL};
    test_dir_make(&r->dir);
    r->node = (struct bank_node){.name = "n1", .secrets_dir = r->dir.path};
    (void)snprintf(path, sizeof path, "%s/password", r->dir.path);
    FILE *f = fopen(path, "w");
    assert_non_null(f);
    (void)fputs("open-sesame", f);
    (void)fclose(f);
    assert_int_equal(chmod(path, 0600), 0);
    r->server = (struct server){.trick = trick, .kept = -1, .size_bytes = SIZE_MAX};
    r->server.fd = listen_anywhere(&r->server.port);
    assert_int_equal(pthread_create(&r->server.thread, NULL, serve, &r->server), 0);
    r->endpoint = (struct endpoint_settings){.kind = ENDPOINT_FTP,
                                             .staging_dir = span_str("staging"),
                                             .drop_dir = span_str("inbox"),
                                             .confirm = CONFIRM_SIZE,
                                             .ftp = {.host = span_str("127.0.0.1"),
                                                     .port = r->server.port,
                                                     .user = span_str("bank"),
                                                     .password = span_str("password"),
                                                     .connect_timeout_ms = 5000,
                                                     .request_timeout_ms = 1000,
                                                     .connections = 1}};
}

static void rig_release(struct rig *r)
{
    if (r->session != NULL) {
        ftp_hang_up(r->session);
    }
    (void)shutdown(r->server.fd, SHUT_RDWR);
    assert_int_equal(pthread_join(r->server.thread, NULL), 0);
    (void)close(r->server.fd);
    if (r->server.kept >= 0) {
        (void)close(r->server.kept);
    }
    test_dir_remove(&r->dir);
}

static void test_tricks(void **state)
{
    (void)state;
    static const struct {
        const char *what;
        enum trick trick;
        enum bank_op op;
        enum bank_answer answer;
        const char *text;
    } rows[] = {
        {"a file", HONEST, BANK_CREATE, BANK_OK, ""},
        {"only its size proves a file", CUTS_DATA, BANK_CREATE, BANK_DOUBT, "500 of 3000000 bytes"},
        {"no secret in a text", REPEATS_SECRETS, BANK_STAT, BANK_FAILED, "rejected the login of user bank"},
        {"a rename that may have happened", DIES_RENAMING, BANK_RENAME, BANK_DOUBT,
         "cannot rename a file into"},
        {"a rename that was never asked for", DIES_BEFORE, BANK_RENAME, BANK_FAILED,
         "cannot rename a file into"},
        {"a name that is listed is not absent", HIDES, BANK_STAT, BANK_DOUBT, "does not report its size"},
        {"a file that has grown", ADDS_LINE_ENDS, BANK_CREATE, BANK_DOUBT, "3000010 of 3000000 bytes"},
        {"a listing without an end", LISTS_FOR_EVER, BANK_STAT, BANK_DOUBT, "cannot list /staging"},
        {"a port where nobody listens", NAMES_A_DEAD_PORT, BANK_CREATE, BANK_FAILED, "Connection refused"},
        {"a file that nobody reads", STOPS_READING, BANK_CREATE, BANK_DOUBT,
         "no response within request_timeout"},
        {"a server that goes down", GOES_DOWN, BANK_STAT, BANK_DOUBT, "421 Going down"},
        {"an empty directory", REFUSES_EMPTY, BANK_STAT, BANK_ABSENT, ""},
        {"nothing to fetch", REFUSES_EMPTY, BANK_LIST, BANK_OK, ""},
        {"a refusal alone is not emptiness", REFUSES_NAMES, BANK_STAT, BANK_FAILED, "cannot list /staging"},
    };
    static const uint8_t data[3000000];
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct rig r;
        rig_make(&r, rows[i].trick);
        struct bank_request q = {.op = rows[i].op,
                                 .endpoint = &r.endpoint,
                                 .place = BANK_STAGING,
                                 .name = "T",
                                 .to_place = BANK_DROP,
                                 .to_name = "F",
                                 .promise = BANK_CLASS_HOLD,
                                 .data = span_of(data, sizeof data)};
        uint64_t begun_ms = tcp_now_ms();
        ftp_execute(&q, &r.session, &r.node);
        if (q.answer != rows[i].answer || strstr(q.text, rows[i].text) == NULL ||
            strstr(q.text, "sesame") != NULL) {
            fail_msg("%s: %s \"%s\"", rows[i].what, bank_answer_name(q.answer), q.text);
        }
        if (rows[i].trick != LISTS_FOR_EVER) { /* A limit of bytes ends that one, and not a timeout. */
            assert_in_range(tcp_now_ms() - begun_ms, 0, 9000);
        }
        rig_release(&r);
    }
}

static void test_only_a_short_file_is_removed_from_drop_dir(void **state)
{
    (void)state;
    static const uint8_t data[950];
    static const struct {
        enum trick trick;
        enum bank_answer answer;
        size_t size_bytes; /* That the server is left with. */
    } rows[] = {{CUTS_DATA, BANK_DOUBT, SIZE_MAX},
                {DIES_STORING, BANK_DOUBT, sizeof data},
                {ADDS_LINE_ENDS, BANK_DOUBT, sizeof data},
                {KEEPS_DATA_OPEN, BANK_OK, sizeof data}};
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct rig r;
        rig_make(&r, rows[i].trick);
        r.endpoint.ftp.request_timeout_ms = 60000;
        uint64_t begun_ms = tcp_now_ms();
        struct bank_request q = {.op = BANK_WRITE,
                                 .endpoint = &r.endpoint,
                                 .place = BANK_DROP,
                                 .name = "F",
                                 .not_after_ms = begun_ms + 600000,
                                 .data = span_of(data, sizeof data)};
        ftp_execute(&q, &r.session, &r.node);
        rig_release(&r);
        assert_int_equal(q.answer, rows[i].answer);
        assert_int_equal(r.server.size_bytes, rows[i].size_bytes);
        assert_in_range(tcp_now_ms() - begun_ms, 0, 30000);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_tricks),
        cmocka_unit_test(test_only_a_short_file_is_removed_from_drop_dir),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
