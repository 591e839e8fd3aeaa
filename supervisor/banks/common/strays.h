/* A limit on the test files that probes leave at an endpoint.
 *
 * A test file is a stray if the probe could not remove it: the bank took it, the server refused, or the connection broke.
 * The next probe tries again. With BANK_PROBE_STRAYS_MAX strays, an automatic probe writes nothing, and repeats the
 * result of the last probe that did. An operator's probe always writes, and resets the count if it passes.
 *
 * The agent lends each probe a copy of the endpoint's record, in bank_request.strays. A transport then calls:
 *
 *   strays_sweep()
 *   if strays_allow_writing():
 *       strays_discard() for each test file
 *       strays_note_result()
 *
 * A request without a record has no limit. */
#ifndef SUPERVISOR_BANKS_COMMON_STRAYS_H
#define SUPERVISOR_BANKS_COMMON_STRAYS_H

#include "shard/ports/bank.h"

struct strays {
    uint32_t count;
    uint32_t lent_count; /* Of a copy: count when it was made. */
    struct bytes names;  /* A struct bank_name for each stray that may still be there. */
    /* The result of the last probe that wrote. answer is 0 if there is none. */
    enum bank_answer answer;
    enum bank_class found;
    char text[BANK_TEXT_SIZE];
    bool has_written; /* Of a copy: that result is its own. */
};

/* --- The agent, on its loop ----------------------------------------------------------------- */

/* Return a copy of the record for these settings, and create the record if needed. records holds those of one place.
 * The copy takes the names, so that only one probe removes each file. */
struct strays *strays_lend(struct bytes *records, const struct endpoint_settings *e);
/* Merge the copy of an answered probe into its record, and free the copy. */
void strays_return(struct bytes *records, struct bank_request *r);
/* Free all records of a place. */
void strays_release(struct bytes *records);

/* --- Transports ------------------------------------------------------------------------------- */

/* Removes a file from staging_dir, and answers as BANK_REMOVE does. */
struct strays_remover {
    enum bank_answer (*remove)(void *impl, const char *name);
    void *impl;
};

/* Write the name that a test file has after its rename. */
void strays_renamed(const char *name, char out[static BANK_NAME_SIZE]);
/* Try to remove the strays of earlier probes. */
void strays_sweep(const struct bank_request *r, struct strays_remover remover);
/* Return true if the limit forbids this probe to write. */
bool strays_are_at_limit(const struct bank_request *r);
/* Return true if the probe may write test files. Otherwise answer it with the last result. */
bool strays_allow_writing(struct bank_request *r);
/* Remove a test file under both of its names. If that fails and was_created is true, count it as a stray. */
void strays_discard(const struct bank_request *r, struct strays_remover remover, const char *name,
                    bool was_created);
/* Remember the answer of a probe that has tried to write. */
void strays_note_result(const struct bank_request *r);

#endif
