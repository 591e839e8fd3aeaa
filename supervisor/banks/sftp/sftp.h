/* The bank seam on SFTP servers: connections kept from request to request, and made anew
 * when they broke.
 *
 * A request that could not be begun, because the server can't be reached or refuses the
 * login, is BANK_FAILED: nothing was changed. One whose connection broke or whose answer did
 * not come in time is BANK_DOUBT, and it may still be carried out. */
#ifndef SUPERVISOR_BANKS_SFTP_SFTP_H
#define SUPERVISOR_BANKS_SFTP_SFTP_H

#include "supervisor/banks/agent/kind.h"

/* The operations of bank_sftp (kind.h). */
void sftp_execute(struct bank_request *r, void **session, const struct bank_node *node);
void sftp_hang_up(void *session);

#endif
