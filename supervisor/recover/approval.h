/* Four eyes for a plan, where no node runs that could take a proposal.
 *
 * A person approves by signing the plan's digest with the key of his certificate, on his own machine. The signatures stand in
 * the plan, outside of the digest. Each machine judges them as its node would judge a request: the certificate by the CA and
 * the list of revoked ones that the node's file names, its owner by the users of the catalog that comes back. Nothing that
 * the plan says of itself is believed, since anybody can write a plan.
 *
 * A token can't approve. The catalog has its hash, which proves nothing to who can read the catalog; and a token that is
 * shown to the one who applies the plan is his afterwards, for any other plan. */
#ifndef SUPERVISOR_RECOVER_APPROVAL_H
#define SUPERVISOR_RECOVER_APPROVAL_H

#include "supervisor/net/tls.h"
#include "supervisor/recover/refound.h"

/* Adds this identity's approval to the plan, in place of an earlier one of the same name; who gets that name, "user/alice".
 * SG_REFUSED: it has no certificate, or none of a person of this cluster, or the plan has PLAN_APPROVALS_MAX;
 * the plan is as it was. why. */
MUST_USE enum sg_err approval_add(json_t *plan, const struct tls_identity *signer, char who[CALLER_SIZE],
                                  char *why, size_t why_size);

/* May the plan be followed? SG_OK: by gets the names of the two who have approved it, or "" where the catalog asks for no
 * second person. SG_REFUSED: approvals are missing; and errors of plan_read_catalog() and tls_identity_load(). why. Reads the
 * backup that has the catalog, and writes nothing. */
MUST_USE enum sg_err approval_judge(const struct refound_options *o, char by[2][CALLER_SIZE], char *why,
                                    size_t why_size);

#endif
