/* The checks of transfer_check(), with an error for each bad field. */
#ifndef PROTO_TRANSFER_CHECK_H
#define PROTO_TRANSFER_CHECK_H

#include "proto/rejection.h"

/* Add to r what is wrong with t by the rules of this level. A rule that depends on a bad field is skipped. */
void transfer_check_all(uint32_t level, const struct transfer *t, struct rejection *r);

/* Add to r what a client can tell without the log. A payment that names an original (transfer_original()) leaves most
 * of its fields to it, so only a few are checked. */
void transfer_check_asked(const struct transfer *t, struct rejection *r);

#endif
