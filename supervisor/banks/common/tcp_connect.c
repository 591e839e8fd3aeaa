#define _GNU_SOURCE /* strerrordesc_np() */
#include "supervisor/banks/common/tcp_connect.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/limits.h"

uint64_t tcp_now_ms(void)
{
    struct timespec t;
    (void)clock_gettime(CLOCK_MONOTONIC, &t);
    return (uint64_t)t.tv_sec * 1000u + (uint64_t)t.tv_nsec / 1000000u;
}

static const char *advice(int err)
{
    switch (err) {
    case ECONNREFUSED:
        return "Check host and port, or ask the bank";
    case ETIMEDOUT:
        return "Check firewalls, and ask the bank whether this node's address is on its allowlist";
    case EADDRNOTAVAIL:
        return "Set source_address to an address of this node";
    case ENETUNREACH:
    case EHOSTUNREACH:
        return "Check this node's network";
    default:
        return "Check the network between this node and the bank";
    }
}

int tcp_wait(int fd, short events, uint64_t deadline_ms)
{
    for (;;) {
        uint64_t now = tcp_now_ms();
        struct pollfd p = {.fd = fd, .events = events};
        if (now >= deadline_ms) {
            return ETIMEDOUT;
        }
        int n = poll(&p, 1, (int)(deadline_ms - now < 60000 ? deadline_ms - now : 60000));
        if (n > 0 || (n < 0 && errno != EINTR)) {
            return n > 0 ? 0 : errno;
        }
    }
}

static int wait_connected(int fd, uint64_t deadline_ms)
{
    int err = tcp_wait(fd, POLLOUT, deadline_ms);
    socklen_t size = sizeof err;
    return err != 0 || getsockopt(fd, SOL_SOCKET, SO_ERROR, &err, &size) == 0 ? err : errno;
}

/* The source address in the family of the one to reach; 0, or an errno. */
static int bind_to(int fd, int family, const char *source)
{
    struct addrinfo hints = {.ai_family = family, .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
    struct addrinfo *from = NULL;
    if (source[0] == '\0') {
        return 0;
    }
    if (getaddrinfo(source, NULL, &hints, &from) != 0) {
        return EADDRNOTAVAIL;
    }
    int err = bind(fd, from->ai_addr, from->ai_addrlen) == 0 ? 0 : errno;
    freeaddrinfo(from);
    return err;
}

/* A line that stands idle, through a firewall that forgets it or to a machine that lost its
 * power: found out within a minute instead of the system's two hours. */
static void keep_alive(int fd)
{
    static const int idle_s = TCP_KEEP_ALIVE_S, every_s = TCP_KEEP_ALIVE_S / 3, count = 3, on = 1;
    (void)setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &every_s, sizeof every_s);
    (void)setsockopt(fd, IPPROTO_TCP, TCP_KEEPCNT, &count, sizeof count);
}

/* A socket, or -1 with *err. */
static int try_address(const struct addrinfo *a, const char *source, uint64_t deadline_ms, int *err)
{
    int one = 1;
    int fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0) {
        *err = errno;
        return -1;
    }
    (void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    keep_alive(fd);
    *err = bind_to(fd, a->ai_family, source);
    if (*err == 0 && connect(fd, a->ai_addr, a->ai_addrlen) != 0) {
        *err = errno == EINPROGRESS ? wait_connected(fd, deadline_ms) : errno;
    }
    if (*err != 0) {
        (void)close(fd);
        return -1;
    }
    return fd;
}

static void say_not_allowed(const struct addrinfo *a, const char *host, char *why, size_t why_size)
{
    char address[INET6_ADDRSTRLEN] = "?";
    (void)getnameinfo(a->ai_addr, a->ai_addrlen, address, sizeof address, NULL, 0, NI_NUMERICHOST);
    (void)snprintf(why, why_size,
                   "cannot connect to %.80s: %s is not in this node's allowed_addresses. Correct the "
                   "endpoint's host, or add the bank's network to the node file",
                   host, address);
}

/* One after the other. -1: why says it of the last that was worth saying. */
static int try_all(const struct tcp_way *way, const struct addrinfo *found, const char *host, char *why,
                   size_t why_size)
{
    char from[ADDRESS_SIZE_MAX + 1];
    uint64_t left = 0;
    int fd = -1;
    (void)span_cstr(way->source, from, sizeof from);
    for (const struct addrinfo *a = found; a != NULL; a = a->ai_next) {
        left++;
    }
    why[0] = '\0';
    for (const struct addrinfo *a = found; a != NULL && fd < 0; a = a->ai_next, left--) {
        uint64_t now = tcp_now_ms();
        uint64_t share = way->deadline_ms > now ? (way->deadline_ms - now) / left : 0;
        int err = 0;
        if (way->allowed != NULL && !networks_hold(way->allowed, a->ai_addr)) {
            say_not_allowed(a, host, why, why_size);
            continue;
        }
        fd = try_address(a, from, now + share, &err);
        /* That it has no address of this family to come from says little beside another failure. */
        if (fd < 0 && (err != EADDRNOTAVAIL || why[0] == '\0')) {
            (void)snprintf(
                why, why_size, "cannot connect to %.80s port %u: %s. %s", host, (unsigned)way->port,
                err == ETIMEDOUT ? "no response within connect_timeout" : strerrordesc_np(err), advice(err));
        }
    }
    return fd;
}

int tcp_connect(const struct tcp_way *way, char *why, size_t why_size)
{
    char name[ADDRESS_SIZE_MAX + 1];
    char service[16];
    struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICSERV};
    struct addrinfo *found = NULL;

    (void)span_cstr(way->host, name, sizeof name);
    (void)snprintf(service, sizeof service, "%u", (unsigned)way->port);
    int unknown = getaddrinfo(name, service, &hints, &found);
    if (unknown != 0) {
        (void)snprintf(
            why, why_size,
            "cannot resolve host %.80s: %s. Correct the endpoint's host, or check DNS on this node", name,
            gai_strerror(unknown));
        return -1;
    }
    int fd = try_all(way, found, name, why, why_size);
    freeaddrinfo(found);
    return fd;
}
