/* Parses addresses as users write them: tcp://HOST:PORT and ipc:///PATH. Does no I/O. */
#ifndef SUPERVISOR_BASE_ADDRESS_H
#define SUPERVISOR_BASE_ADDRESS_H

#include <stdbool.h>

#include "proto/base/limits.h"

#define NET_HOST_ANY "*" /* A listener's host that stands for every interface. */
#define NET_ADDRESS_TEXT_SIZE (ADDRESS_SIZE_MAX + 20)

struct net_address {
    bool is_local;
    char host[ADDRESS_SIZE_MAX + 1]; /* Without the brackets of IPv6. For a local socket, its path. */
    char port[8];
};

/* Parse "tcp://HOST:PORT" or "ipc:///PATH". An empty host becomes NET_HOST_ANY. Return false if text is neither. */
bool net_address_parse(const char *text, struct net_address *out);
/* Parse "HOST:PORT", where an IPv6 host is in brackets. Return false if text has another form. */
bool net_address_parse_host_port(const char *text, struct net_address *out);
/* Write a TCP address as net_address_parse() reads it, and return out. */
const char *net_address_text(const struct net_address *a, char out[NET_ADDRESS_TEXT_SIZE]);
/* Return true if only this machine can reach the host: "localhost", 127.0.0.0/8 or ::1. Resolves no name. */
bool net_host_is_loopback(const char *host);

#endif
