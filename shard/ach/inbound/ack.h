/* What a bank's text says of our files, by a form that the settings describe (ack_forms).
 *
 * Each bank writes these texts in its own way. A form names the lines that say something, as patterns:
 *
 *   {name}      our file, as it was named at the bank; what stands before a last slash is left out
 *   {origin} {date} {modifier}  or these of its header: the origin with or without dashes; YYYY-MM-DD, MM/DD/YYYY,
 *               MM/DD/YY, YYYYMMDD or YYMMDD
 *   {batch}     in the first pattern: the answer is about this batch alone, and one that is rejected makes the file PARTLY
 *   {answer}    what became of it: one of the form's words
 *   {reason}    why
 *   *           anything
 *
 * Letters may differ in case, and blanks in number. A placeholder takes as little as the pattern lets it. What fits
 * the first pattern begins what is said of a file, and it goes on up to the next such line: so nothing that is missing is
 * ever taken from the file before or behind it.
 *
 * The Federal Reserve's "Acknowledgement of ACH File Deposits" may come as it goes to a printer, without line ends. */
#ifndef SHARD_ACH_INBOUND_ACK_H
#define SHARD_ACH_INBOUND_ACK_H

#include "proto/settings/settings.h"

/* Spans lie in the reader's arena. */
struct ack_said {
    uint64_t line;
    struct span name; /* Of the file; empty: the next three are there. */
    struct span origin;
    struct day date;
    char modifier;
    enum file_answer answer;
    bool is_of_batch;
    uint32_t batch;                /* Its number, or 0 if the text has none. */
    enum file_answer batch_answer; /* About that batch alone. */
    struct span reason;
    const char *fault; /* What is wrong, of which nothing may follow; NULL: all is there. */
};

struct ack_reader {
    const struct ack_form *form;
    struct span text; /* That is left. */
    struct arena *arena;
    uint64_t line;   /* Lines before that. */
    bool is_printed; /* The reader's own. */
};

/* What is said of the next file. false: nothing more. */
MUST_USE bool ack_next(struct ack_reader *r, struct ack_said *out);

/* SG_INVALID, with a sentence in why. */
MUST_USE enum sg_err ack_form_check(const struct ack_form *form, char *why, size_t why_size);

#endif
