/* Prepares the addresses that a node listens on. */
#ifndef SUPERVISOR_NET_LISTEN_H
#define SUPERVISOR_NET_LISTEN_H

#include <stddef.h>

#include "proto/base/err.h"
#include "supervisor/base/address.h"

/* Replace the host of an address by the numeric address to listen on; a path stays. Blocks while a name is resolved.
 *
 * A name stands for its first IPv4 address that belongs to this machine, or else for its first such IPv6 address.
 * NET_HOST_ANY stands for every IPv4 interface. So does a name that resolves to 127.0.1.1, which is what Debian
 * writes into /etc/hosts for a machine's own name.
 *
 * SG_INVALID: the name does not resolve, or none of its addresses is this machine's; why is a sentence. */
MUST_USE enum sg_err listen_resolve(struct net_address *a, char *why, size_t why_size);
/* Open a nonblocking socket that listens at "tcp://HOST:PORT". Blocks while a name is resolved.
 *
 * SG_INVALID: malformed, or not an address of this machine. SG_EXISTS: in use. SG_IO. why is a sentence. */
MUST_USE enum sg_err listen_tcp(const char *text, int *fd, char *why, size_t why_size);
/* Return true if something other than a socket is at path. A listener must not remove it. */
bool listen_path_is_taken(const char *path);
/* Remove the local socket of a process that has ended. A socket that is in use stays, and so does any other file. */
void listen_remove_stale(const struct net_address *a);

#endif
