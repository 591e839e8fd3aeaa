/* The payments of a NACHA file on their way, whoever sends them. Pure.
 *
 * A file may hold more than one request or one entry of the log takes, so no single step of the cluster takes it
 * in. What is done instead: everything that a leader would refuse is found out before anything is sent, by its own
 * settings and rules (shard/ach/import/intake.h); then the first payment goes alone. Its id is that of the file, and its metadata
 * has the hash of the whole: of two files with one id one wins, whoever sends them, and of the other nothing is taken.
 * The rest follows under ids of its own, so that the same file again completes what a crash has cut off.
 *
 *   ach_submission_begin(); send `first`; if ach_submission_goes_on(), send `rest`; ach_submission_outcome() */
#ifndef SUPERVISOR_INPUT_ACH_SUBMISSION_H
#define SUPERVISOR_INPUT_ACH_SUBMISSION_H

#include "shard/ach/import/intake.h"
#include "supervisor/input/submission.h"

struct ach_submission {
    struct submission all;
    struct submit_batch first, rest;
};

/* Read the leader's answer to REQUEST_SHARDS_SETTINGS into *out, whose texts lie in a. The level is the shard's, or
 * this program's highest if that is lower. Return false if the settings are of a later version and cannot be read. */
MUST_USE bool ach_submission_settings(const struct reply *r, struct arena *a, struct settings *out);
/* in and what lies in a are borrowed for its life. */
void ach_submission_begin(struct ach_submission *s, const struct ach_intake *in, struct aba shard,
                          struct arena *a);
/* false: the first was not taken, and what that says of the others stands. */
MUST_USE bool ach_submission_goes_on(struct ach_submission *s, const struct ach_intake *in, struct arena *a);
/* Of all that was sent: "accepted", "folded", "refused", "cancelled", "abandoned", "incomplete", "unavailable",
 * "unknown". */
const char *ach_submission_outcome(const struct ach_submission *s);
/* Also of one that never began. */
void ach_submission_release(struct ach_submission *s);

/* Begin a dry run of the first payment of each batch of a file that was judged under these settings, to find duplicates, and of
 * each reversal. Send
 * s->rest, which is empty below LEVEL_STATUS. Then ach_submission_report() adds a finding for each duplicate and
 * for each reversal that would be rejected. It returns a
 * result that says why the leader could not check the file, or NULL. */
void ach_submission_probe(struct ach_submission *s, struct ach_intake *in, const struct settings *settings,
                          struct arena *a);
const struct result *ach_submission_report(const struct ach_submission *s, ach_found found, void *impl);

/* Return true if the further errors of a first payment say that the file's id belongs to another company's file. */
bool ach_is_other_company(struct span more_errors);
#define ACH_OTHER_COMPANY                                                                                  \
    "another company's file has the same ID. Do not cancel that file. Give this file a different file ID " \
    "modifier, or a different ID in the achgateway API"

/* The same decisions, for a sender that does not hold the whole file. */

/* Return the result that all other payments have because of the first one's, or NOT_SENT if they are to be sent. May
 * add advice to first->reason. Texts lie in a. */
struct result ach_result_of_rest(struct result *first, const struct ach_intake *in, struct arena *a);
/* As ach_submission_outcome(). counts includes the first payment, whose texts are not read. */
const char *ach_outcome_of(const struct result *first, const size_t counts[VERDICTS]);

#endif
