/* One bank request, carried out over an SFTP connection that stands.
 *
 * What a server says by number is coarse: OpenSSH answers SFTP_FAILURE to a name that
 * exists, to a full disk and to a second file system, and "no such file" also when the
 * directory is gone. So nothing is believed that a look can't confirm:
 *
 * - BANK_ABSENT: the file was not there, and its directory was there before and after.
 * - BANK_EXISTS: the server refused, and the name is there.
 * - BANK_FAILED: the server refused for a reason that can't have changed anything.
 * - BANK_DOUBT: anything else; also a connection that broke (s->is_broken).
 *
 * The rename is posix-rename@openssh.com: the protocol's own one is two steps at OpenSSH and
 * delivers a file twice now and then, when two push it. It is sent only where the request
 * relies on no more (class hold) and the server has no other. A directory is flushed by
 * opening it as a file, which OpenSSH allows, else as a directory. What a server can't do,
 * BANK_PROBE says. */
#ifndef SUPERVISOR_BANKS_SFTP_SFTP_WORK_H
#define SUPERVISOR_BANKS_SFTP_SFTP_WORK_H

#include "shard/ports/bank.h"
#include "supervisor/banks/sftp/sftp_codec.h"

/* Any thread; blocks as long as the stream does, and with a rate limit as long as that
 * takes. Fills answer, size_bytes and text; done() is not called. */
void sftp_work(struct bank_request *r, struct sftp *s);

#endif
