/* A way through a proxy: what is said to it before the server is at the other end. */
#ifndef SUPERVISOR_BANKS_COMMON_PROXY_H
#define SUPERVISOR_BANKS_COMMON_PROXY_H

#include "proto/settings/settings.h"
#include "supervisor/banks/agent/bank_node.h"

/* fd is connected to the proxy and does not block; afterwards it leads to host and port. A name
 * is resolved by the proxy. secrets_dir: where p->password lies. Blocks until deadline_ms
 * (tcp_now_ms()) at most. false: why is a sentence for people, without anything secret in it. */
bool proxy_pass(int fd, const struct proxy_settings *p, struct span host, uint32_t port,
                const char *secrets_dir, uint64_t deadline_ms, char *why, size_t why_size);

/* To a server, or to the proxy that leads there: a socket as tcp_connect() makes it. Of s only what
 * says how the server is reached. Blocks until deadline_ms. -1 with why. */
int proxy_connect(const struct sftp_settings *s, const struct bank_node *node, uint64_t deadline_ms,
                  char *why, size_t why_size);

#endif
