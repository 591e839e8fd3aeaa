#define _GNU_SOURCE /* strerrordesc_np() */
#include "supervisor/banks/common/proxy.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "proto/base/hash.h"
#include "supervisor/banks/common/secret.h"
#include "supervisor/banks/common/tcp_connect.h"

/* Room that need not grow, so that no part of a secret stays in memory that was left. */
static struct bytes room_for(size_t n)
{
    struct bytes b = BYTES_NONE;
    (void)bytes_extend(&b, n);
    bytes_clear(&b);
    return b;
}

static void wipe(struct bytes *b)
{
    explicit_bzero(b->p, b->n);
    bytes_release(b);
}

/* One passage at work. */
struct passage {
    int fd;
    uint64_t deadline_ms;
    const struct proxy_settings *proxy;
    struct span host;
    uint32_t port;
    struct secret password; /* Empty: it asks for none. */
    char *why;
    size_t why_size;
};

static bool refuse(const struct passage *p, const char *what, const char *advice)
{
    (void)snprintf(p->why, p->why_size, "cannot connect through proxy %.*s port %u: %s. %s",
                   tcp_shown(p->proxy->host), (const char *)p->proxy->host.p, (unsigned)p->proxy->port, what,
                   advice);
    return false;
}

static bool broke(const struct passage *p, int err)
{
    const char *what = err == ETIMEDOUT ? "no response within connect_timeout"
                       : err == 0       ? "the proxy closed the connection"
                                        : strerrordesc_np(err);
    return refuse(p, what, "Check the proxy and the endpoint's proxy setting");
}

static bool say(const struct passage *p, const void *data, size_t n)
{
    const uint8_t *at = data;
    while (n > 0) {
        ssize_t sent = send(p->fd, at, n, MSG_NOSIGNAL);
        int err = sent < 0 ? errno : 0;
        if (err == EAGAIN || err == EINTR) {
            err = tcp_wait(p->fd, POLLOUT, p->deadline_ms);
            sent = 0;
        }
        if (err != 0) {
            return broke(p, err);
        }
        at += sent;
        n -= (size_t)sent;
    }
    return true;
}

/* Exactly n: what follows is the server's. */
static bool hear(const struct passage *p, void *out, size_t n)
{
    uint8_t *at = out;
    while (n > 0) {
        ssize_t got = recv(p->fd, at, n, 0);
        int err = got < 0 ? errno : 0;
        if (err == EAGAIN || err == EINTR) {
            err = tcp_wait(p->fd, POLLIN, p->deadline_ms);
        } else if (got == 0) {
            return broke(p, 0);
        }
        if (err != 0) {
            return broke(p, err);
        }
        at += got > 0 ? got : 0;
        n -= got > 0 ? (size_t)got : 0;
    }
    return true;
}

/* --- SOCKS 5: RFC 1928, and 1929 for user and password ----------------------------------- */

enum { SOCKS_VERSION = 5, SOCKS_OPEN = 0, SOCKS_PASSWORD = 2, SOCKS_CONNECT = 1 };
enum { SOCKS_IPV4 = 1, SOCKS_NAME = 3, SOCKS_IPV6 = 4 };

static const char *socks_error(uint8_t code)
{
    static const char *const texts[] = {"",
                                        "general SOCKS server failure",
                                        "the proxy's rules do not allow this server as a destination",
                                        "the server's network is unreachable",
                                        "the server is unreachable",
                                        "the server refused the connection",
                                        "the proxy timed out on the way to the server (TTL expired)",
                                        "the proxy does not support CONNECT",
                                        "the proxy does not support this address type"};
    return code < sizeof texts / sizeof texts[0] ? texts[code] : "the proxy refused for an unknown reason";
}

static bool socks_log_in(const struct passage *p)
{
    const struct span user = p->proxy->user;
    size_t size = strlen(p->password.text);
    uint8_t answer[2] = {0, 1};
    if (size > UINT8_MAX) {
        return refuse(p, "the password is longer than the SOCKS limit of 255 characters",
                      "Correct the secret on this node");
    }
    struct bytes out = room_for(3 + user.n + size);
    bytes_append(&out, (const uint8_t[]){1, (uint8_t)user.n}, 2);
    bytes_append_span(&out, user);
    *bytes_extend(&out, 1) = (uint8_t)size;
    bytes_append(&out, p->password.text, size);
    bool is_heard = say(p, out.p, out.n) && hear(p, answer, sizeof answer);
    wipe(&out);
    return is_heard &&
           (answer[1] == 0 || refuse(p, "the proxy rejected the user or password",
                                     "Correct the endpoint's proxy setting or the secret on this node"));
}

static void put_target(const struct passage *p, struct bytes *out)
{
    char host[HOST_SIZE_MAX + 1];
    uint8_t address[16];
    (void)span_cstr(p->host, host, sizeof host);
    if (inet_pton(AF_INET, host, address) == 1) {
        *bytes_extend(out, 1) = SOCKS_IPV4;
        bytes_append(out, address, 4);
    } else if (inet_pton(AF_INET6, host, address) == 1) {
        *bytes_extend(out, 1) = SOCKS_IPV6;
        bytes_append(out, address, 16);
    } else {
        bytes_append(out, (const uint8_t[]){SOCKS_NAME, (uint8_t)strlen(host)}, 2);
        bytes_append(out, host, strlen(host));
    }
    be16_put(bytes_extend(out, 2), (uint16_t)p->port);
}

/* The answer names the address that it connects from, which nobody wants. */
static bool socks_skip_address(const struct passage *p, uint8_t kind)
{
    uint8_t rest[UINT8_MAX + 2];
    uint8_t size = kind == SOCKS_IPV4 ? 4 : 16;
    if (kind == SOCKS_NAME && !hear(p, &size, 1)) {
        return false;
    }
    return hear(p, rest, size + 2u);
}

static bool socks(const struct passage *p)
{
    uint8_t method = p->password.text != NULL ? SOCKS_PASSWORD : SOCKS_OPEN;
    const uint8_t hello[] = {SOCKS_VERSION, 1, method};
    uint8_t answer[4] = {0};
    if (!say(p, hello, sizeof hello) || !hear(p, answer, 2)) {
        return false;
    }
    if (answer[0] != SOCKS_VERSION) {
        return refuse(p, "the proxy does not support SOCKS 5",
                      "Correct the kind, host or port of the endpoint's proxy");
    }
    if (answer[1] != method) {
        return refuse(p,
                      method == SOCKS_OPEN ? "the proxy requires a user and password"
                                           : "the proxy does not accept password authentication",
                      "Correct the user and password of the endpoint's proxy");
    }
    if (method == SOCKS_PASSWORD && !socks_log_in(p)) {
        return false;
    }
    struct bytes out = BYTES_NONE;
    bytes_append(&out, (const uint8_t[]){SOCKS_VERSION, SOCKS_CONNECT, 0}, 3);
    put_target(p, &out);
    bool is_heard = say(p, out.p, out.n) && hear(p, answer, sizeof answer);
    bytes_release(&out);
    if (is_heard && answer[1] != 0) {
        return refuse(p, socks_error(answer[1]),
                      "Ask the proxy's administrator, or correct the endpoint's host");
    }
    return is_heard && socks_skip_address(p, answer[3]);
}

/* --- HTTP CONNECT: RFC 9110, 9.3.6 ---------------------------------------------------------- */

static void put_request(const struct passage *p, struct bytes *out)
{
    bool is_ipv6 = memchr(p->host.p, ':', p->host.n) != NULL;
    struct bytes where = BYTES_NONE;
    bytes_printf(&where, "%s%.*s%s:%u", is_ipv6 ? "[" : "", (int)p->host.n, (const char *)p->host.p,
                 is_ipv6 ? "]" : "", (unsigned)p->port);
    bytes_printf(out, "CONNECT %.*s HTTP/1.1\r\nHost: %.*s\r\n", (int)where.n, (const char *)where.p,
                 (int)where.n, (const char *)where.p);
    bytes_release(&where);
    if (p->password.text != NULL) {
        struct bytes plain = room_for(p->proxy->user.n + 1 + strlen(p->password.text));
        bytes_append_span(&plain, p->proxy->user);
        bytes_append(&plain, ":", 1);
        bytes_append(&plain, p->password.text, strlen(p->password.text));
        bytes_printf(out, "Proxy-Authorization: Basic ");
        base64_text(span_bytes(&plain), out);
        bytes_append(out, "==", (3 - plain.n % 3) % 3);
        bytes_printf(out, "\r\n");
        wipe(&plain);
    }
    bytes_printf(out, "\r\n");
}

/* The status line of an answer that is read to its end and not beyond it. */
static bool hear_header(const struct passage *p, char line[static PROXY_LINE_SIZE])
{
    uint32_t last = 0; /* The last four characters. */
    size_t at = 0;
    bool is_first = true;
    for (size_t n = 0; last != 0x0d0a0d0a; n++) {
        uint8_t c;
        if (n == PROXY_ANSWER_MAX_BYTES) {
            return refuse(p, "the proxy's response is too long for an HTTP CONNECT reply",
                          "Check that the endpoint's proxy is an HTTP proxy");
        }
        if (!hear(p, &c, 1)) {
            return false;
        }
        last = last << 8 | c;
        is_first = is_first && c != '\r' && c != '\n';
        if (is_first && at < PROXY_LINE_SIZE - 1) {
            line[at++] = c >= ' ' && c <= '~' ? (char)c : '?';
        }
    }
    line[at] = '\0';
    return true;
}

static bool http(const struct passage *p)
{
    struct bytes out = room_for(PROXY_ANSWER_MAX_BYTES + 2 * p->password.size);
    char line[PROXY_LINE_SIZE];
    put_request(p, &out);
    bool is_heard = say(p, out.p, out.n) && hear_header(p, line);
    wipe(&out);
    if (!is_heard) {
        return false;
    }
    const char *status = strncmp(line, "HTTP/1.", 7) == 0 ? strchr(line, ' ') : NULL;
    if (status == NULL) {
        return refuse(p, "the proxy's response is not HTTP",
                      "Correct the kind, host or port of the endpoint's proxy");
    }
    if (status[1] == '2') {
        return true;
    }
    bool is_login = strncmp(status + 1, "407", 3) == 0;
    return refuse(p, status + 1,
                  is_login ? "Correct the user and password of the endpoint's proxy"
                           : "Ask the proxy's administrator, or correct the endpoint's host");
}

bool proxy_pass(int fd, const struct proxy_settings *proxy, struct span host, uint32_t port,
                const char *secrets_dir, uint64_t deadline_ms, char *why, size_t why_size)
{
    struct passage p = {.fd = fd,
                        .deadline_ms = deadline_ms,
                        .proxy = proxy,
                        .host = host,
                        .port = port,
                        .why = why,
                        .why_size = why_size};
    if (proxy->password.n > 0 && !secret_read(secrets_dir, proxy->password, &p.password, why, why_size)) {
        return false;
    }
    bool is_through = proxy->kind == PROXY_SOCKS5 ? socks(&p) : http(&p);
    secret_release(&p.password);
    return is_through;
}

int proxy_connect(const struct sftp_settings *s, const struct bank_node *node, uint64_t deadline_ms,
                  char *why, size_t why_size)
{
    const struct proxy_settings *proxy = s->proxy.host.n > 0 ? &s->proxy : NULL;
    size_t n = proxy != NULL ? (size_t)snprintf(why, why_size, "proxy: ") : 0;
    struct tcp_way way = {.host = proxy != NULL ? proxy->host : s->host,
                          .port = proxy != NULL ? proxy->port : s->port,
                          .source = settings_source(s, node->name),
                          .allowed = node->allowed,
                          .deadline_ms = deadline_ms};
    int fd = tcp_connect(&way, why + n, why_size - n);
    if (fd >= 0 && proxy != NULL &&
        !proxy_pass(fd, proxy, s->host, s->port, node->secrets_dir, deadline_ms, why, why_size)) {
        (void)close(fd);
        return -1;
    }
    return fd;
}
