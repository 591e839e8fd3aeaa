/* When something may go to a bank: a file in parts, no faster than the endpoint's rate limit,
 * and what must not come late. */
#ifndef SUPERVISOR_BANKS_COMMON_PACE_H
#define SUPERVISOR_BANKS_COMMON_PACE_H

#include <stdbool.h>

#include "shard/ports/bank.h"

/* write(impl, offset, part) for one part of r's data after the other, of part_bytes at most
 * and at least two of them, until one fails. Under the endpoint's rate limit the parts are
 * smaller and it waits between them. Tells in r how much was sent. Blocks. false: a part
 * failed, or r was withdrawn (errno ECANCELED) and what was written stays half. */
bool pace_write(struct bank_request *r, size_t part_bytes,
                bool (*write)(void *impl, uint64_t offset, struct span part), void *impl);

/* The same for a library that asks for the parts when it wants them, and for any data. */
struct pace {
    struct bank_request *request;
    struct span data;
    size_t at, before; /* How much was given, and how much before the last part. */
    size_t part_bytes;
    uint64_t begun_ns;
    bool is_withdrawn;
};
void pace_begin(struct pace *p, struct bank_request *r, struct span data, size_t part_bytes);
/* The next part, of max bytes at most, when its time has come. Blocks. Empty: that was all, or
 * is_withdrawn. */
struct span pace_next(struct pace *p, size_t max);

/* Asked right before the one request that gives a file to the bank. true: its sender stood still
 * for so long that others may count on it no more, and r is answered. */
bool pace_is_late(struct bank_request *r);
/* May what was written by half be removed by its name? A staged copy has a name of its own for ever.
 * A final name is the sender's only while it may push: later another leader's file may stand there,
 * whole and recorded as uploaded. */
bool pace_may_remove(const struct bank_request *r);

#endif
