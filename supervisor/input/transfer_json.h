/* Transfers as people write them: one JSON object, an array of them, or one
 * object a line.
 *
 * Strict: unknown keys, keys that come twice, numbers that are no whole cents and
 * everything that transfer_check() can judge make that one transfer bad; the rest
 * goes on. */
#ifndef SUPERVISOR_INPUT_TRANSFER_JSON_H
#define SUPERVISOR_INPUT_TRANSFER_JSON_H

#include "proto/base/arena.h"
#include "proto/transfer.h"

struct transfer_item {
    size_t line;              /* Where it begins, from 1. */
    struct transfer transfer; /* Complete only when reason is empty. */
    struct span reason; /* Why it is bad: what, why, what to do (without the line). Empty: it is fine. */
    enum transfer_field field; /* That reason is about. */
    struct span more_errors;   /* After reason, for rejection_next(). */
};

struct transfer_list {
    struct transfer_item *items; /* In the order of the text. */
    size_t count;
    size_t room;
    bool is_array; /* Of the text: it is one, however many are in it. */
};

/* What stands for keys that a transfer does not have, and how many there may be. */
struct transfer_usual {
    struct aba routing_number; /* 0: each must name its own. */
    struct span id;            /* For one that comes alone, in a faultless text; empty: it must have one. */
    size_t count_max;          /* 0: any number. */
};

/* Spans live in a; text may go.
 *
 * SG_INVALID: the text as a whole is no such thing (why is a sentence);
 * SG_TOOBIG: there are more than count_max;
 * SG_UNSUPPORTED: it is a NACHA file. out is empty then. */
MUST_USE enum sg_err transfer_json_parse(struct span text, const struct transfer_usual *usual,
                                         struct arena *a, struct transfer_list *out, char *why,
                                         size_t why_size);
/* Append an item that is not initialized. Earlier items may move. */
struct transfer_item *transfer_list_add(struct transfer_list *l);
void transfer_list_release(struct transfer_list *l);

/* The same one transfer after the other, for texts that have millions. Errors as above. */
struct json_split;
MUST_USE enum sg_err transfer_json_begin(struct span text, struct json_split *split, char *why,
                                         size_t why_size);
/* false: there is no more. */
bool transfer_json_next(struct json_split *split, struct aba routing_number, struct arena *a,
                        struct transfer_item *item);

/* One object (json_split.h finds them) into item->transfer or item->reason. */
void transfer_json_read(struct span object, const struct transfer_usual *usual, struct arena *a,
                        struct transfer_item *item);

#endif
