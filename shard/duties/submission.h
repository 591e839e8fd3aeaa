/* What a client submits to a shard: shard_submit() takes it, duties/submit answers it. */
#ifndef SHARD_DUTIES_SUBMISSION_H
#define SHARD_DUTIES_SUBMISSION_H

#include "proto/client.h"

/* A submission of one client: all its transfers, one answer each, in order.
 * Caller-allocated, the caller's again in done(). The transfers and what they
 * point to must stay valid until then. */
struct shard_submit {
    const struct transfer *transfers;
    size_t transfers_count;
    struct span
        trace; /* Where the request comes from (proto/traceparent.h), as valid as these; empty: not told. */
    /* Check only: the results are those of a real submission, but nothing is proposed or stored. Payments that it would
     * accept have the index 0. */
    bool is_dry_run;
    struct span submitter; /* Recorded with each new payment, and as valid as these; may be empty. */
    /* SG_OK: results (transfers_count of them, borrowed for the call, or kept by shard_submit_keep()) are set.
     * SG_NOTLEADER, SG_BUSY, SG_UNAVAILABLE (no settings yet): nothing was taken.
     * SG_UNKNOWN: ask again with the same ids; they fold. */
    void (*done)(struct shard_submit *s, enum sg_err err, const struct submit_result *results);
    struct shard_submit *next; /* The shard's. */
    struct submit_result *checked;
    size_t proposed_count, answered_count, size_bytes;
};

#endif
