/* The Federal Reserve's directory of ACH participants as a table, from either form in which it is given: the FedACH
 * text (a line of fixed width for each) and the JSON of its download. Either may be in any encoding of
 * proto/base/charset.h, with any line ending or none. Pure. */
#ifndef SUPERVISOR_DAEMON_JOBS_PARTICIPANTS_READ_H
#define SUPERVISOR_DAEMON_JOBS_PARTICIPANTS_READ_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"
#include "shard/duties/participant.h"

struct participant_row {
    uint32_t rdfi;
    uint32_t now; /* Its new routing number; 0: it has none. */
};

struct participant_table {
    struct participant_row *rows; /* Ascending by rdfi. */
    size_t count;
};

/* SG_INVALID: it is neither, or cut off, or empty; why is a sentence, and there is no table. */
MUST_USE enum sg_err participants_read(struct span text, struct participant_table *out, char *why,
                                       size_t why_size);
void participants_release(struct participant_table *t);
struct participant participants_find(const struct participant_table *t, struct aba rdfi);

#endif
