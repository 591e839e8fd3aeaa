/* Transfers on their way to their shards, whoever sends them: what goes with what, and what is known of each one in the
 * end. Pure.
 *
 *   submission_group()            once
 *   for each batch, from 0 on, as long as submission_part() tells some: send them, submission_take()
 *   submission_rows(), submission_document() */
#ifndef SUPERVISOR_INPUT_SUBMISSION_H
#define SUPERVISOR_INPUT_SUBMISSION_H

#include <jansson.h>

#include "proto/client.h"
#include "supervisor/input/transfer_json.h"

enum verdict { NOT_SENT, ACCEPTED, FOLDED, REJECTED, UNAVAILABLE, REFUSED, UNKNOWN, VALID, VERDICTS };
/* For programs. With UNAVAILABLE and REFUSED nothing was done: the first may be sent again, the second not before who
 * sends it has the right. VALID stands for ACCEPTED in a dry run. */
const char *verdict_name(enum verdict v);

struct result {
    enum verdict verdict;
    uint64_t index;
    struct span reason;
    enum submit_state state; /* FOLDED, and not paid. */
    struct span note;
    bool held;          /* Until somebody lets it go; reason says why. */
    struct span window; /* This and what follows as in struct submit_result. */
    int64_t closes_ms;
    uint32_t effective_day;
    struct span stream;
    bool refused;
    enum reject_code code;
    enum transfer_field field;
    struct span more_errors;
    struct span duplicate_of;
};

struct submission {
    struct transfer_list list;
    struct result *results; /* One an item. */
    bool is_dry_run;        /* The leaders check the transfers and submit none. */
};

/* Transfers of one routing number, in their order. */
struct submit_batch {
    struct aba shard;
    const size_t *items; /* Positions in the list. */
    size_t count;
    struct arena arena; /* In which results point to texts. */
    struct result
        stop; /* Unless NOT_SENT: nothing more is sent to the shard, and this is the result of the rest. */
};

/* Rejects the bad ones and puts the others into batches, ascending by routing number. All of it lies in a, but for the
 * arenas of the batches, which are to be released. */
void submission_group(struct submission *s, struct arena *a, struct submit_batch **batches, size_t *count);
/* Make out the request with as many of a batch, from there on, as fit, and return how many: at least one. Release it
 * with submission_part_release(). */
size_t submission_part(const struct submission *s, const struct submit_batch *b, size_t from,
                       struct request *out);
void submission_part_release(struct request *part);
/* What the answer to that request, of n transfers, says of each; reply is borrowed. Returns where to go on: the
 * end of the batch also when the rest need not be tried. */
size_t submission_take(struct submission *s, struct submit_batch *b, size_t from, size_t n,
                       const struct reply *reply);

/* If the batch is stopped, give its transfers from there on that result. Return where to go on. */
size_t submission_skip(struct submission *s, const struct submit_batch *b, size_t from);
/* The batch's transfers from there on are not sent, which is no fault of theirs; why is a constant. */
void submission_leave(struct submission *s, const struct submit_batch *b, size_t from, const char *why);

/* Return the result of one transfer as a new object. Of item it reads the line, the id and the routing number. */
json_t *submission_row(const struct transfer_item *item, const struct result *r);
/* Appends a row for each transfer, in their order, none of which is NOT_SENT, and counts their verdicts. */
void submission_rows(const struct submission *s, json_t *rows, size_t counts[VERDICTS]);
/* All of it, with rows (taken); NULL: the caller prints them. */
json_t *submission_document(json_t *rows, const size_t counts[VERDICTS]);
/* Add to such a document what a dry run says in addition. */
void submission_mark_dry_run(json_t *document, const size_t counts[VERDICTS]);
/* Both at once, appended as text. Returns how many were accepted, folded or valid. */
size_t submission_text(const struct submission *s, struct bytes *out);

#endif
