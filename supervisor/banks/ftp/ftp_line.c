#include "supervisor/banks/ftp/ftp_line_impl.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "proto/base/mem.h"
#include "supervisor/banks/common/curl_library.h"
#include "supervisor/banks/common/proxy.h"
#include "supervisor/banks/common/tcp_connect.h"

#define URL_SIZE_MAX (HOST_SIZE_MAX + 32 + 3 * (FTP_PATH_SIZE_MAX + 2))
#define SEND_BYTES (256u << 10) /* libcurl's buffer. */
#define DRAIN_LOOK_MS 200
#define POLL_LOOK_MS 1000

/* --- Time ---------------------------------------------------------------------------------- */

static void renew(struct ftp_line *l)
{
    if (!l->is_login) {
        l->deadline_ms = tcp_now_ms() + l->timeout_ms;
    }
}

static bool is_late(const struct ftp_line *l)
{
    return tcp_now_ms() >= l->deadline_ms;
}

/* Called once a second at least. */
static int on_progress(void *arg, curl_off_t down_all, curl_off_t down, curl_off_t up_all, curl_off_t up)
{
    struct ftp_line *l = arg;
    (void)down_all;
    (void)up_all;
    if (down + up != l->moved) {
        l->moved = down + up;
        renew(l);
    }
    return is_late(l);
}

/* --- Sockets --------------------------------------------------------------------------------- */

/* libcurl asks for a socket to connect, and gets one that is connected: so that addresses,
 * deadlines and what is said of them are as with every other kind of endpoint. */
static curl_socket_t on_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *to)
{
    struct ftp_line *l = arg;
    char port[8];
    int fd = l->control;
    (void)purpose;
    if (fd >= 0) {
        l->control = -1;
        l->taken = fd;
        return fd;
    }
    if (!l->may_connect ||
        getnameinfo(&to->addr, (socklen_t)to->addrlen, NULL, 0, port, sizeof port, NI_NUMERICSERV) != 0) {
        return CURL_SOCKET_BAD; /* The control connection was lost: not anew by itself. */
    }
    l->may_connect = l->is_port_known = false;
    l->server.port = (uint32_t)strtoul(port, NULL, 10);
    fd = proxy_connect(&l->server, l->node, l->deadline_ms, l->why, sizeof l->why);
    l->data = fd;
    return fd < 0 ? CURL_SOCKET_BAD : fd;
}

static int on_connect(void *arg, curl_socket_t fd, curlsocktype purpose)
{
    (void)arg;
    (void)fd;
    (void)purpose;
    return CURL_SOCKOPT_ALREADY_CONNECTED;
}

/* After the last byte of a file: until the server replies or ends the data connection, or nothing
 * moves any more. libcurl waits for the server's word a minute at most, which is short for what
 * lies in buffers before a slow line. */
static void drain(struct ftp_line *l, int fd)
{
    int before = INT32_MAX;
    (void)shutdown(fd, SHUT_WR);
    while (!is_late(l)) {
        struct pollfd p[] = {{.fd = fd, .events = POLLIN}, {.fd = l->taken, .events = POLLIN}};
        uint8_t sink[512];
        int left = 0;
        if (poll(p, 2, DRAIN_LOOK_MS) > 0 && (p[1].revents != 0 || recv(fd, sink, sizeof sink, 0) <= 0)) {
            return;
        }
        if (ioctl(fd, TIOCOUTQ, &left) != 0) {
            return;
        }
        if (left < before) {
            before = left;
            renew(l);
        }
    }
}

static int on_close(void *arg, curl_socket_t fd)
{
    struct ftp_line *l = arg;
    l->taken = fd == l->taken ? -1 : l->taken;
    if (fd == l->data) {
        if (l->pace.data.n > 0 && l->moved == (curl_off_t)l->pace.data.n) {
            drain(l, fd);
        }
        l->data = -1;
    }
    return close(fd);
}

/* --- What is said --------------------------------------------------------------------------------- */

/* libcurl shows here what it sends and gets, the password, too: nothing is kept but the answers
 * to what was asked through this module. */
static int on_trace(CURL *curl, curl_infotype type, char *text, size_t n, void *arg)
{
    struct ftp_line *l = arg;
    (void)curl;
    if (type == CURLINFO_HEADER_OUT) {
        l->may_connect |= n >= 4 && (memcmp(text, "EPSV", 4) == 0 || memcmp(text, "PASV", 4) == 0);
        ftp_talk_sent(&l->talk, span_of(text, n));
    } else if (type == CURLINFO_HEADER_IN) {
        renew(l);
        l->is_port_known |=
            l->may_connect && n >= 3 && (memcmp(text, "229", 3) == 0 || memcmp(text, "227", 3) == 0);
        ftp_talk_came(&l->talk, span_of(text, n));
    }
    return 0;
}

static size_t on_header(char *p, size_t size, size_t count, void *arg)
{
    (void)p;
    (void)arg;
    return size * count; /* on_trace() has it. */
}

static size_t on_send(char *out, size_t size, size_t count, void *arg)
{
    struct ftp_line *l = arg;
    struct span part = pace_next(&l->pace, size * count);
    if (l->pace.is_withdrawn) {
        (void)snprintf(l->why, sizeof l->why, "the request was canceled before the write finished");
        return CURL_READFUNC_ABORT;
    }
    if (part.n > 0) {
        memcpy(out, part.p, part.n);
    }
    return part.n;
}

static size_t on_receive(char *p, size_t size, size_t count, void *arg)
{
    struct ftp_line *l = arg;
    bool is_taken = l->take != NULL && l->take(l->take_arg, span_of(p, size * count));
    return is_taken ? size * count : 0;
}

/* --- One request ------------------------------------------------------------------------------------- */

void ftp_line_url(struct ftp_line *l, const char *path)
{
    static const char hex[] = "0123456789ABCDEF";
    char url[URL_SIZE_MAX];
    size_t n = (size_t)snprintf(url, sizeof url, "%s://%s:%u/", l->scheme, l->host, l->port);
    for (const char *p = path; *p != '\0' && n + 4 < sizeof url; p++) {
        uint8_t c = (uint8_t)*p;
        url[n++] = '%';
        url[n++] = hex[c >> 4];
        url[n++] = hex[c & 15];
    }
    url[n] = '\0';
    SET(l, CURLOPT_URL, url);
}

static void note_error(struct ftp_line *l, CURLcode code)
{
    if (l->why[0] != '\0') { /* What kept a connection for data from being made. */
        return;
    }
    if (code == CURLE_ABORTED_BY_CALLBACK || code == CURLE_OPERATION_TIMEDOUT) {
        (void)snprintf(l->why, sizeof l->why, "no response within request_timeout");
        return;
    }
    (void)snprintf(l->why, sizeof l->why, "%s", l->error[0] != '\0' ? l->error : curl_easy_strerror(code));
    for (char *p = l->why; *p != '\0'; p++) {
        *p = *p >= ' ' && *p <= '~' ? *p : '?';
    }
}

/* As curl_easy_perform(), which after the server has named a port for data may sleep for a second
 * before it goes on. */
static CURLcode run(struct ftp_line *l)
{
    CURLcode code = CURLE_FAILED_INIT;
    int running = 0;
    int left = 0;
    CHECK(curl_multi_add_handle(l->multi, l->curl) == CURLM_OK);
    while (curl_multi_perform(l->multi, &running) == CURLM_OK && running > 0) {
        uint64_t now = tcp_now_ms();
        uint64_t wait_ms = l->deadline_ms > now ? l->deadline_ms - now : 0;
        wait_ms = l->is_port_known ? 1 : wait_ms;
        (void)curl_multi_poll(l->multi, NULL, 0, wait_ms < POLL_LOOK_MS ? (int)wait_ms : POLL_LOOK_MS, NULL);
    }
    for (CURLMsg *m; (m = curl_multi_info_read(l->multi, &left)) != NULL;) {
        code = m->msg == CURLMSG_DONE ? m->data.result : code;
    }
    return code;
}

CURLcode ftp_line_perform(struct ftp_line *l, const char *const *commands, size_t count,
                          struct ftp_reply *replies)
{
    curl_socket_t fd = CURL_SOCKET_BAD;
    ftp_talk_begin(&l->talk, commands, count, replies);
    l->may_connect = l->is_port_known = false;
    l->moved = 0;
    l->error[0] = l->why[0] = '\0';
    renew(l);
    CURLcode code = run(l);
    /* After a transfer that was refused libcurl may be an answer behind, and would take each one
     * for that to the next command. */
    l->stands = code == CURLE_OK && ftp_talk_is_even(&l->talk) &&
                curl_easy_getinfo(l->curl, CURLINFO_ACTIVESOCKET, &fd) == CURLE_OK && fd != CURL_SOCKET_BAD;
    (void)curl_multi_remove_handle(l->multi, l->curl);
    if (code != CURLE_OK) {
        note_error(l, code);
    }
    return code;
}

void ftp_line_ask(struct ftp_line *l, const char *const *commands, size_t count, struct ftp_reply *replies)
{
    struct curl_slist *list = NULL;
    if (l->talk.is_ascii) { /* Since a listing; sizes are told of binary files only. */
        list = curl_slist_append(list, "TYPE I");
    }
    for (size_t i = 0; i < count; i++) {
        char line[FTP_PATH_SIZE_MAX + 16];
        (void)snprintf(line, sizeof line, "*%s", commands[i]); /* Go on when it is refused. */
        list = curl_slist_append(list, line);
    }
    SET(l, CURLOPT_QUOTE, list);
    SET(l, CURLOPT_NOBODY, 1L);
    ftp_line_url(l, "/");
    (void)ftp_line_perform(l, commands, count, replies);
    SET(l, CURLOPT_QUOTE, NULL);
    curl_slist_free_all(list);
}

void ftp_line_store(struct ftp_line *l, const char *path, struct bank_request *r, struct span data,
                    struct ftp_reply *reply)
{
    char command[FTP_PATH_SIZE_MAX + 8];
    const char *const commands[] = {command};
    (void)snprintf(command, sizeof command, "STOR %s", path);
    pace_begin(&l->pace, r, data, SEND_BYTES);
    SET(l, CURLOPT_NOBODY, 0L);
    SET(l, CURLOPT_UPLOAD, 1L);
    SET(l, CURLOPT_INFILESIZE_LARGE, (curl_off_t)data.n);
    ftp_line_url(l, path);
    (void)ftp_line_perform(l, commands, 1, reply);
    SET(l, CURLOPT_UPLOAD, 0L);
    l->pace = (struct pace){.request = NULL};
}

static void receive(struct ftp_line *l, const char *command, ftp_take *take, void *arg,
                    struct ftp_reply *reply)
{
    l->take = take;
    l->take_arg = arg;
    SET(l, CURLOPT_NOBODY, 0L);
    (void)ftp_line_perform(l, &command, 1, reply);
    l->take = NULL;
}

void ftp_line_read(struct ftp_line *l, const char *path, uint64_t from, ftp_take *take, void *arg,
                   struct ftp_reply *reply)
{
    char command[FTP_PATH_SIZE_MAX + 8];
    (void)snprintf(command, sizeof command, "RETR %s", path);
    ftp_line_url(l, path);
    SET(l, CURLOPT_RESUME_FROM_LARGE, (curl_off_t)from);
    receive(l, command, take, arg, reply);
    SET(l, CURLOPT_RESUME_FROM_LARGE, (curl_off_t)0);
}

static void list_dir(struct ftp_line *l, const char *dir, bool names_only, ftp_take *take, void *arg,
                     struct ftp_reply replies[static 2])
{
    char command[FTP_PATH_SIZE_MAX + 8];
    const char *const commands[] = {command};
    (void)snprintf(command, sizeof command, "CWD %s", dir);
    ftp_line_ask(l, commands, 1, &replies[0]);
    replies[1] = (struct ftp_reply){.code = 0};
    if (!ftp_is_done(&replies[0]) || !l->stands) {
        return;
    }
    /* libcurl goes there, too, unless it believes to be there; then it is, since now. */
    char path[FTP_PATH_SIZE_MAX + 2];
    (void)snprintf(path, sizeof path, "%s/", dir);
    SET(l, CURLOPT_FTP_FILEMETHOD, (long)CURLFTPMETHOD_SINGLECWD);
    SET(l, CURLOPT_DIRLISTONLY, (long)names_only);
    ftp_line_url(l, path);
    receive(l, names_only ? "NLST" : "LIST", take, arg, &replies[1]);
    SET(l, CURLOPT_DIRLISTONLY, 0L);
    SET(l, CURLOPT_FTP_FILEMETHOD, (long)CURLFTPMETHOD_NOCWD);
}

void ftp_line_names(struct ftp_line *l, const char *dir, ftp_take *take, void *arg,
                    struct ftp_reply replies[static 2])
{
    list_dir(l, dir, true, take, arg, replies);
}

void ftp_line_details(struct ftp_line *l, const char *dir, ftp_take *take, void *arg,
                      struct ftp_reply replies[static 2])
{
    l->has_listed_details = true;
    list_dir(l, dir, false, take, arg, replies);
}

bool ftp_line_has_listed_details(const struct ftp_line *l)
{
    return l->has_listed_details;
}

static void set_callbacks(struct ftp_line *l)
{
    SET(l, CURLOPT_NOSIGNAL, 1L);
    SET(l, CURLOPT_PROXY, ""); /* None from the environment. */
    SET(l, CURLOPT_ERRORBUFFER, l->error);
    SET(l, CURLOPT_VERBOSE, 1L);
    SET(l, CURLOPT_DEBUGFUNCTION, on_trace);
    SET(l, CURLOPT_DEBUGDATA, l);
    SET(l, CURLOPT_HEADERFUNCTION, on_header);
    SET(l, CURLOPT_NOPROGRESS, 0L);
    SET(l, CURLOPT_XFERINFOFUNCTION, on_progress);
    SET(l, CURLOPT_XFERINFODATA, l);
    SET(l, CURLOPT_OPENSOCKETFUNCTION, on_socket);
    SET(l, CURLOPT_OPENSOCKETDATA, l);
    SET(l, CURLOPT_SOCKOPTFUNCTION, on_connect);
    SET(l, CURLOPT_CLOSESOCKETFUNCTION, on_close);
    SET(l, CURLOPT_CLOSESOCKETDATA, l);
    SET(l, CURLOPT_READFUNCTION, on_send);
    SET(l, CURLOPT_READDATA, l);
    SET(l, CURLOPT_WRITEFUNCTION, on_receive);
    SET(l, CURLOPT_WRITEDATA, l);
    SET(l, CURLOPT_UPLOAD_BUFFERSIZE, (long)SEND_BYTES);
    SET(l, CURLOPT_FTP_FILEMETHOD, (long)CURLFTPMETHOD_NOCWD);
    SET(l, CURLOPT_FTP_SKIP_PASV_IP, 1L);
}

struct ftp_line *ftp_line_new(const struct ftp_settings *s)
{
    curl_library_prepare();
    struct ftp_line *l = mem_zalloc(1, sizeof *l);
    bool is_six = memchr(s->host.p, ':', s->host.n) != NULL;

    l->memory = ARENA_INIT;
    l->control = l->taken = l->data = -1;
    l->scheme = s->tls == FTP_TLS_IMPLICIT ? "ftps" : "ftp";
    l->port = s->port;
    (void)snprintf(l->host, sizeof l->host, "%s%.*s%s", is_six ? "[" : "", (int)s->host.n,
                   (const char *)s->host.p, is_six ? "]" : "");
    l->timeout_ms = (uint64_t)s->request_timeout_ms;
    l->is_login = true;
    l->deadline_ms = tcp_now_ms() + (uint64_t)s->connect_timeout_ms;
    l->talk.is_ascii = true; /* Every connection begins so. */
    l->curl = curl_easy_init();
    l->multi = curl_multi_init();
    mem_require(l->curl != NULL && l->multi != NULL);
    set_callbacks(l);
    return l;
}

void ftp_line_close(struct ftp_line *l)
{
    l->is_login = true;
    l->deadline_ms = 0; /* Nothing is waited for. */
    if (l->taken >= 0) {
        /* Nor by libcurl, which says QUIT and would wait two minutes for an answer to that. */
        (void)shutdown(l->taken, SHUT_RD);
    }
    curl_easy_cleanup(l->curl);
    (void)curl_multi_cleanup(l->multi);
    if (l->control >= 0) {
        (void)close(l->control);
    }
    arena_release(&l->memory);
    mem_free(l);
}

const char *ftp_line_home(const struct ftp_line *l)
{
    return l->home;
}

bool ftp_line_stands(const struct ftp_line *l)
{
    return l->stands;
}

const char *ftp_line_why(const struct ftp_line *l)
{
    return l->why;
}
