/* The files that a leader would make of some transfers, without a cluster: the same state
 * machine and the same sealing, over a store that is lent to it. One thread; blocks. */
#ifndef SHARD_TRIAL_H
#define SHARD_TRIAL_H

#include "proto/settings/settings.h"
#include "proto/transfer.h"
#include "shard/ach/calendar/zone.h"
#include "storage/kv.h"

struct trial_options {
    struct kv *kv; /* Empty; borrowed until trial_free(). */
    /* Called now and then, when no transaction is open: the store may be closed and opened again. sealed_count: payments
     * that are in files by now. An error ends the trial. */
    enum sg_err (*pause)(void *impl, uint64_t sealed_count);
    void *impl;
    struct aba routing_number;
    struct span settings;    /* settings_encode(); borrowed for the call. */
    const struct zone *zone; /* Of the shard; borrowed until trial_free(). */
    int64_t at_ms;           /* Unix time of the cut-off, and of everything else. */
    const char
        *window; /* Its name; NULL: the one that closes at at_ms, or else one outside of the schedule. */
    uint32_t first_trace; /* Up to TRACE_SEQUENCE_MAX; 0: 1. */
    unsigned files_today; /* So many files of that day went before: their modifiers are used. */
};

struct trial;

/* SG_INVALID: the settings are refused or have no such window, why says over what. */
MUST_USE enum sg_err trial_new(const struct trial_options *o, struct trial **out, char *why, size_t why_size);
void trial_free(struct trial *t);

/* As a submission. SG_EXISTS: the same one came before, and goes once. SG_INVALID, SG_CONFLICT (another one had its id): why.
 * Any other error is the store's, and ends the trial. */
MUST_USE enum sg_err trial_submit(struct trial *t, const struct transfer *transfer, char *why,
                                  size_t why_size);

struct trial_file {
    const char *name;
    struct span stream; /* Whose payments it has; empty: the shard has no streams. */
    uint64_t entries_count;
    struct cents debit, credit;
    struct span bytes;
};
/* Closes the window and calls found() for each of its files; what is passed is valid during
 * the call. left_count: accepted ones that are due another day. SG_INVALID: a file can't be made, why. */
MUST_USE enum sg_err trial_close(struct trial *t, void (*found)(void *impl, const struct trial_file *file),
                                 void *impl, uint64_t *left_count, char *why, size_t why_size);
/* Afterwards, of an accepted transfer. *file: the found() that had it, from 1; 0: it goes with a later window. */
MUST_USE enum sg_err trial_find(struct trial *t, struct span id, uint64_t *file, uint32_t *trace);

#endif
