/* Resolves a host name in the background, for one attempt to connect.
 *
 * Each lookup has a thread of its own. Nobody waits for that thread, so a name server that does not answer delays no
 * timeout and no exit. */
#ifndef SUPERVISOR_NET_LOOKUP_H
#define SUPERVISOR_NET_LOOKUP_H

#include <netdb.h>
#include <stdint.h>

#include "supervisor/base/address.h"

#define LOOKUP_HOST_SIZE 64 /* An IPv6 address with its scope. */
#define LOOKUP_WHY_SIZE 128

struct lookup;

struct lookup_result {
    char why[LOOKUP_WHY_SIZE];  /* Why the name did not resolve, or "" if it did. */
    struct net_address address; /* The numeric address for this attempt. */
    uint32_t connect_ms;        /* How long to wait for that address before the next attempt. */
};

/* Return true if the address has a host name rather than a numeric host or a path. */
bool lookup_is_needed(const struct net_address *a);
/* Return the socket address of a numeric host, or NULL for a name. Free it with freeaddrinfo(). */
struct addrinfo *lookup_numeric(const struct net_address *a);
/* Write the host of a socket address in numeric form. */
void lookup_host_text(const struct addrinfo *at, char out[LOOKUP_HOST_SIZE]);

/* Start to resolve a name. Consecutive values of attempt go through its addresses in turn.
 *
 * done is called once, on the lookup's thread, unless lookup_free() comes first. It must not call lookup_free().
 * Return NULL if no thread can be started; done is then never called. */
struct lookup *lookup_start(const struct net_address *a, unsigned attempt,
                            void (*done)(void *impl, const struct lookup_result *result), void *impl);
/* Give up a lookup, finished or not. Waits only for a call of done that has begun. NULL is allowed. */
void lookup_free(struct lookup *l);

#endif
