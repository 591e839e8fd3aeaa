/* A shard whose data is older than its last upload, as after a reverted disk snapshot (docs/design/upload.md).
 *
 * Before a leader delivers a file, it leaves a marker at the bank that names the upload attempt. A marker that the rows
 * cannot account for comes from a history that this shard has lost. The shard then seals and uploads nothing, until an
 * operator has started a recovery and that has put every waiting payment on hold.
 *
 * Each recovery, also that of a restore, begins a new generation, and markers of earlier generations no longer count.
 *
 * All functions return SG_CORRUPT and SG_IO from the rows. */
#ifndef SHARD_STATE_HOLDS_ROLLBACK_H
#define SHARD_STATE_HOLDS_ROLLBACK_H

#include "shard/state/rows/effect.h"

#define MARKER_SUFFIX ".mark"
#define MARKER_TEXT_SIZE 72

struct upload_marker {
    uint64_t attempt, file, generation;
};

/* Write the end of the marker's file name, "ATTEMPT-FILE-GENERATION.mark". Return out. */
const char *marker_text(const struct upload_marker *m, char out[MARKER_TEXT_SIZE]);
/* Return false if marker_text() does not write this text. */
MUST_USE bool marker_parse(const char *text, struct upload_marker *out);

/* Numbers are stored: append only. */
enum rollback_phase { ROLLBACK_NONE, ROLLBACK_FOUND, ROLLBACK_RECOVERING, ROLLBACK_PHASES };

struct rollback_row {
    uint64_t generation;
    enum rollback_phase phase;
    /* Unless the phase is ROLLBACK_NONE: */
    struct upload_marker marker; /* The one that was found, */
    uint64_t found_index;        /* by this log entry. */
    int64_t found_ms;
    enum recovery_step step; /* As in struct recovery. */
    uint64_t after;
};

/* A shard without the row is in generation 0 and phase ROLLBACK_NONE. */
MUST_USE enum sg_err rollback_get(struct rows *r, struct rollback_row *out);
MUST_USE enum sg_err rollback_put(struct apply *a, const struct rollback_row *row);
/* Begin a generation above any that a history can have reached by this time. */
void rollback_next_generation(struct rollback_row *row, int64_t time_ms);
/* Find out whether a rollback keeps the shard from sealing and uploading files. */
MUST_USE enum sg_err rollback_is_pending(struct rows *r, bool *is_pending);
/* Find out whether the rows account for this marker. */
MUST_USE enum sg_err rollback_knows(struct rows *r, const struct upload_marker *m, bool *is_known);

#endif
