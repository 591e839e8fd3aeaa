/* A connection to an SSH server with its sftp subsystem at the other end. The only part
 * of the program that knows libssh.
 *
 * A server is known by its pinned keys and by nothing else: no file of known hosts, no
 * trust on first use, no configuration of the machine's ssh. Secrets are read from
 * files at each login and wiped afterwards; no text of this module holds one.
 *
 * Calling sequence: ssh_line_open(), ssh_line_stream() any number of times,
 * ssh_line_close(). A line belongs to one thread at a time; it may move between threads. */
#ifndef SUPERVISOR_BANKS_SFTP_SSH_LINE_H
#define SUPERVISOR_BANKS_SFTP_SSH_LINE_H

#include "proto/settings/settings.h"
#include "supervisor/banks/agent/bank_node.h"
#include "supervisor/banks/sftp/sftp_codec.h"

struct ssh_line;

/* Connects, compares the server's key, logs in, asks for the sftp subsystem; all within
 * s->connect_timeout_ms (name resolution may add the resolver's own). Blocks.
 *
 * NULL: nothing was done at the server but trying to log in; why is a sentence for
 * people: what was tried, what came of it, what to do. s is not kept. */
struct ssh_line *ssh_line_open(const struct sftp_settings *s, const struct bank_node *node, char *why,
                               size_t why_size);

/* What keys the server has, whether they are pinned or not: a line each, "ssh-ed25519 AAAA...",
 * appended to out. One connection a type of key, without logging in. Blocks. false: none; why. */
bool ssh_line_learn(const struct sftp_settings *s, const struct bank_node *node, struct bytes *out, char *why,
                    size_t why_size);

/* For sftp_init(). Fails when an answer takes longer than s->request_timeout_ms from its
 * request or from the answer before it, however many bytes of it come meanwhile. */
struct sftp_stream ssh_line_stream(struct ssh_line *l);
/* Why the stream failed; "" when it did not. Valid as long as the line. */
const char *ssh_line_why(const struct ssh_line *l);

/* Blocks for a moment at most: what can't be sent at once is not waited for. */
void ssh_line_close(struct ssh_line *l);

#endif
