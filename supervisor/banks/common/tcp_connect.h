/* A TCP connection by a deadline. */
#ifndef SUPERVISOR_BANKS_COMMON_TCP_CONNECT_H
#define SUPERVISOR_BANKS_COMMON_TCP_CONNECT_H

#include <stdint.h>

#include "supervisor/base/network.h"

/* How many characters of a host's name a text for people has room for ("%.*s"). */
static inline int tcp_shown(struct span host)
{
    return host.n < 80 ? (int)host.n : 80;
}

/* CLOCK_MONOTONIC, for deadlines. */
uint64_t tcp_now_ms(void);

/* Until fd is ready for events (poll()) or has failed. 0, or ETIMEDOUT, or another errno. */
int tcp_wait(int fd, short events, uint64_t deadline_ms);

struct tcp_way {
    struct span host; /* A name or an address, IPv4 or IPv6. */
    uint32_t port;
    struct span source;             /* An address to connect from; empty: the system's choice. */
    const struct networks *allowed; /* Where the server may be; NULL: anywhere. */
    uint64_t deadline_ms;           /* tcp_now_ms() */
};

/* Tries each of the host's addresses in turn, each with its share of the time that is left, so
 * that one behind a silent firewall leaves time for the next. What is allowed is asked of the very
 * address that is connected to: a name may lead elsewhere from one look to the next.
 *
 * The socket does not block, sends at once (TCP_NODELAY) and notices by itself that the other
 * side is gone (SO_KEEPALIVE).
 *
 * Blocks; the resolver's own timeouts come on top, they are the system's. -1: why says
 * what was tried and what to look at. */
int tcp_connect(const struct tcp_way *way, char *why, size_t why_size);

#endif
