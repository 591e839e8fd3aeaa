/* The leader's review: when a fact has arrived, check every payment that waits, or has just gone, again. It only reads, in bounded
 * slices and without keys, and gives the REVIEW commands that bring the rows up to date. Errors: SG_CORRUPT, SG_IO. */
#ifndef SHARD_STATE_OPEN_REVIEW_H
#define SHARD_STATE_OPEN_REVIEW_H

#include "shard/ach/calendar/zone.h"
#include "shard/state/state.h"

struct review_sum {
    uint64_t file;
    struct money money;
    char why[REASON_SIZE_MAX]; /* Of its first payment. */
};

enum review_phase { PHASE_FILES, PHASE_SENT, PHASE_PENDING, PHASE_HELD, PHASE_DONE };

/* Zero it to begin. */
struct review_scan {
    enum review_phase phase;
    uint64_t file, after; /* Where the phase continues. */
    bool is_sealing;      /* A closed window has not taken its payments yet, so none counts as late. */
    struct review_sum stopped, late, duplicate;
    struct review_sum files[REVIEW_FILES_MAX];
    size_t files_count;
};

struct review_clock {
    const struct zone *zone;
    int64_t now_ms;
};

/* Check the next payments, at most SEALING_VISITS_MAX. Repeat until the phase is PHASE_DONE. */
MUST_USE enum sg_err review_scan(struct rows *r, struct review_clock clock, struct review_scan *scan);
/* Fill out with the next command that is due. Its texts point into scan, which is finished or NULL. SG_NOTFOUND: none is,
 * and *settle_day is the next day on which a file settles, or DAY_NONE. */
MUST_USE enum sg_err review_next(struct rows *r, struct review_clock clock, const struct review_scan *scan,
                                 struct command *out, struct day *settle_day);

enum file_fate {
    FATE_NOTHING,
    FATE_WITHDRAW,
    FATE_STOP,   /* An operator holds the file. It is withdrawn when that hold ends. */
    FATE_RESUME, /* It was stopped, and all its payments are allowed again. */
    FATE_REPORT  /* The bank has it, or may have it. */
};
/* Decide what follows for a file in which these payments are no longer allowed. */
MUST_USE enum sg_err review_file_fate(struct rows *r, const struct file_row *f, struct money money,
                                      struct arena *a, enum file_fate *out);

#endif
