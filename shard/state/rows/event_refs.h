/* The payments that an event is about.
 *
 * Event rows do not store these references. They are looked up when an event is shown or sent, so events of every
 * format level have them. */
#ifndef SHARD_STATE_ROWS_EVENT_REFS_H
#define SHARD_STATE_ROWS_EVENT_REFS_H

#include "shard/state/state.h"

/* A member is zero or empty if it does not apply, or if retention has removed its row. */
struct event_refs {
    struct span transfer_id;          /* The event is about this one payment. */
    uint64_t trace_number;            /* The payment's 15-digit trace number, if it had one at that time. */
    uint64_t first_seq, last_seq;     /* transfer.accepted: the accepted payments. */
    uint64_t file;                    /* file.sealed: the file's number, */
    uint64_t first_trace, last_trace; /* and the range of its payments' 15-digit trace numbers. */
};

/* Look up the references of count events, given in cursor order. *out has count entries in a.
 * Errors: SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err state_event_refs(struct rows *r, const struct event_row *events, size_t count,
                                      struct arena *a, struct event_refs **out);

/* Set *out to the 15-digit trace number with this sequence part in a file. Errors: SG_NOTFOUND, SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err state_trace_number(struct rows *r, const struct command_seal *file, uint32_t sequence,
                                        uint64_t *out);

#endif
