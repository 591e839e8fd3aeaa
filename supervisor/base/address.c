#include "supervisor/base/address.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/un.h>

#define LOCAL_PATH_SIZE sizeof(((struct sockaddr_un *)NULL)->sun_path)

static bool is_port(const char *text)
{
    size_t n = strspn(text, "0123456789");
    unsigned long port = strtoul(text, NULL, 10);
    return n > 0 && n <= 5 && text[n] == '\0' && port >= 1 && port <= 65535;
}

bool net_address_parse_host_port(const char *text, struct net_address *out)
{
    const char *colon = strrchr(text, ':');
    *out = (struct net_address){.host = NET_HOST_ANY};
    if (colon == NULL || !is_port(colon + 1) || strlen(text) > ADDRESS_SIZE_MAX) {
        return false;
    }
    (void)snprintf(out->port, sizeof out->port, "%s", colon + 1);
    size_t n = (size_t)(colon - text);
    if (n == 0) {
        return true;
    }
    if (text[0] == '[' && text[n - 1] == ']') {
        text++;
        n -= 2;
    }
    (void)snprintf(out->host, sizeof out->host, "%.*s", (int)n, text);
    return n > 0;
}

bool net_address_parse(const char *text, struct net_address *out)
{
    *out = (struct net_address){.is_local = strncmp(text, "ipc://", 6) == 0};
    if (out->is_local) {
        (void)snprintf(out->host, sizeof out->host, "%s", text + 6);
        return out->host[0] != '\0' && strlen(out->host) < LOCAL_PATH_SIZE;
    }
    return strncmp(text, "tcp://", 6) == 0 && net_address_parse_host_port(text + 6, out);
}

const char *net_address_text(const struct net_address *a, char out[NET_ADDRESS_TEXT_SIZE])
{
    bool is_ipv6 = strchr(a->host, ':') != NULL;
    (void)snprintf(out, NET_ADDRESS_TEXT_SIZE, "tcp://%s%s%s:%s", is_ipv6 ? "[" : "", a->host,
                   is_ipv6 ? "]" : "", a->port);
    return out;
}

bool net_host_is_loopback(const char *host)
{
    struct in_addr v4;
    struct in6_addr v6;
    if (inet_pton(AF_INET, host, &v4) == 1) {
        return ntohl(v4.s_addr) >> 24 == IN_LOOPBACKNET;
    }
    return inet_pton(AF_INET6, host, &v6) == 1 ? IN6_IS_ADDR_LOOPBACK(&v6)
                                               : strcasecmp(host, "localhost") == 0;
}
