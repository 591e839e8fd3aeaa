/* Everything that is wrong in an ACH file of anybody's making, not the first fault alone.
 *
 * Fed in pieces and in constant memory, so the size of a file is no matter. It
 * judges what operators and receiving banks do (Nacha Operating Rules, appendices 1 to 3;
 * for returns and changes, 4 and 5), forward files as well as what banks send back.
 * ach_verify() is the strict judge of this program's own files; ach_parse() the forgiving
 * reader. The three share the field table (records.h), this one and the strict one what its fields take, and dates. */
#ifndef SHARD_ACH_VERIFY_CHECK_H
#define SHARD_ACH_VERIFY_CHECK_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/base/bytes.h"
#include "proto/base/limits.h"
#include "proto/base/units.h"
#include "shard/ach/format/form.h"

/* name: what scripts may rely on. */
#define ACH_RULES(X)                                  \
    X(ACH_RULE_LENGTH, "record-length")               \
    X(ACH_RULE_LINE_END, "line-end")                  \
    X(ACH_RULE_ORDER, "record-order")                 \
    X(ACH_RULE_BLOCKING, "blocking")                  \
    X(ACH_RULE_CHARACTERS, "characters")              \
    X(ACH_RULE_FILE_HEADER, "file-header")            \
    X(ACH_RULE_BATCH_HEADER, "batch-header")          \
    X(ACH_RULE_BATCH_NUMBER, "batch-number")          \
    X(ACH_RULE_SERVICE_CLASS, "service-class")        \
    X(ACH_RULE_ENTRY_CLASS, "entry-class")            \
    X(ACH_RULE_EFFECTIVE, "effective-date")           \
    X(ACH_RULE_CODE, "transaction-code")              \
    X(ACH_RULE_CHECK_DIGIT, "check-digit")            \
    X(ACH_RULE_AMOUNT, "amount")                      \
    X(ACH_RULE_MANDATORY, "mandatory-field")          \
    X(ACH_RULE_TRACE, "trace-number")                 \
    X(ACH_RULE_ADDENDA, "addenda")                    \
    X(ACH_RULE_CONTROL, "control-record")             \
    X(ACH_RULE_COUNT, "count")                        \
    X(ACH_RULE_HASH, "entry-hash")                    \
    X(ACH_RULE_TOTAL, "totals")                       \
    /* Of what is taken in as payments (intake.h): */ \
    X(ACH_RULE_DESTINATION, "destination")            \
    X(ACH_RULE_FOREIGN, "foreign-batch")              \
    X(ACH_RULE_COMPANY, "company")                    \
    X(ACH_RULE_ODFI, "originating-dfi")               \
    X(ACH_RULE_PAYMENT, "payment")

#define ACH_RULE_ENUM(id, name) id,
enum ach_rule { ACH_RULES(ACH_RULE_ENUM) ACH_RULES_COUNT };
#undef ACH_RULE_ENUM
const char *ach_rule_name(enum ach_rule rule);

struct ach_finding {
    uint64_t line;   /* 1-based. */
    unsigned column; /* 1-based; 0: the whole line. */
    enum ach_rule rule;
    const char *text; /* One sentence without a name or account of anybody; valid during the call. */
    bool is_harmless; /* It is about how the file was saved: the payments in it are certain all the same. */
};
typedef void (*ach_found)(void *impl, const struct ach_finding *finding);

struct ach_class; /* What a standard entry class asks for (class.h). */

struct ach_check_sums {
    uint64_t records, hash, debit, credit; /* Entries and addenda; cents. */
};

/* Opaque but for the last part. */
struct ach_check {
    ach_found found;
    void *impl;
    struct ach_bounds bounds[ACH_RECORD_KINDS];
    struct day as_of, creation;
    enum { ACH_BEFORE, ACH_IN_FILE, ACH_IN_BATCH, ACH_BEHIND } place;
    bool is_other; /* The first record is not that of an ACH file, so the rest is not judged. */
    struct ach_form form;
    uint64_t transmission_lines[TRANSMISSION_LINES_MAX]; /* Reported when a NACHA record follows them. */
    size_t transmission_count;
    uint64_t records_count;
    bool is_cut;                     /* The line has not 94 characters: what its fields say is not judged. */
    uint8_t header[ACH_RECORD_SIZE]; /* Of the batch. */
    uint64_t header_line, batch_number;
    const struct ach_class *class;
    unsigned service_class;
    bool is_reversal, has_forward, has_inbound; /* The batch, so far. */
    uint64_t
        micro_debit_line; /* Of the batch's first micro-entry debit that only an offset may be; 0: none. */
    struct ach_check_sums batch;
    uint8_t entry[ACH_RECORD_SIZE]; /* The last one, */
    uint64_t entry_line;            /* 0: there is none whose addenda may follow. */
    uint64_t addenda;               /* behind it. */
    bool is_entry_cut;
    bool has_reason; /* An addenda record of type 98 or 99 follows that entry. */
    bool has_trace;
    uint8_t trace[15];
    uint64_t hash_sum; /* Of the batches' hash fields. */

    bool
        is_for_operator; /* The caller's: the file goes on as it is, so a date too far ahead is wrong, too. */
    uint64_t line, findings_count;
    uint64_t batches_count, entries_count;
    struct ach_check_sums total;
};

/* as_of: the day on which the file goes to the bank; DAY_NONE: that on which it was made. */
void ach_check_begin(struct ach_check *c, struct day as_of, ach_found found, void *impl);
/* Check the next line, as ach_form_next() takes it from *data. *out is set before its findings are told. */
bool ach_check_next(struct ach_check *c, struct span *data, bool is_last, struct ach_line *out);
/* Check the next piece of the file, which may begin and end anywhere. */
void ach_check_feed(struct ach_check *c, struct span data);
/* The same, followed by a line feed. */
void ach_check_line(struct ach_check *c, struct span line);
/* The file is over. */
void ach_check_end(struct ach_check *c);

#endif
