/* The bank seam on FTP servers, with TLS (ftps) and without (ftp).
 *
 * An FTP server promises little: whether a rename is one step, whether anything outlives its
 * power, whether a name that it refuses to show is absent. So such an endpoint is of class hold, or
 * of class direct where nothing can be renamed (docs/design/upload.md), and no answer is believed that a look
 * can't confirm:
 *
 * - BANK_ABSENT: its size is refused, its directory can be gone to, and a listing is without it.
 * - BANK_OK of a file that was written: the server tells the size that was sent.
 * - BANK_FAILED: nothing was asked, or it was refused before anything could change.
 * - BANK_DOUBT: anything else; also a connection that broke. */
#ifndef SUPERVISOR_BANKS_FTP_FTP_H
#define SUPERVISOR_BANKS_FTP_FTP_H

#include "supervisor/banks/agent/kind.h"

/* The operations of bank_ftp (kind.h), for both kinds. */
void ftp_execute(struct bank_request *r, void **session, const struct bank_node *node);
void ftp_hang_up(void *session);

#endif
