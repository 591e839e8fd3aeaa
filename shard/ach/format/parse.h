/* Reading ACH files, ours and those of banks (returns, changes).
 *
 * Takes every form that form.h reads. It also forgives short lines, missing filler, lower case, and addenda whose
 * trace number differs from the entry's. It never guesses at structure: an unknown record, a letter in a numeric field,
 * text behind column 94, filler in the place of the file control, or a batch that does not end is an error.
 * Controls are read, not judged: ach_verify() does that. */
#ifndef SHARD_ACH_FORMAT_PARSE_H
#define SHARD_ACH_FORMAT_PARSE_H

#include "proto/base/arena.h"
#include "proto/base/units.h"
#include "shard/ach/format/form.h"

/* One record of a file. */
struct ach_record {
    enum ach_record_kind kind;
    size_t line;         /* 1-based. */
    const uint8_t *text; /* ACH_RECORD_SIZE characters, blank filled; valid until the next call. */
};

/* Reads records one after the other; no memory of its own. The layout of an
 * entry follows the batch header before it. */
struct ach_reader {
    struct ach_content source;
    struct span rest;
    struct ach_form form;
    size_t line;
    bool in_ctx, in_passed; /* The batch's class has entries, or addenda, of their own. */
    bool is_begun, done;
    uint8_t text[ACH_RECORD_SIZE];
};

/* The source is borrowed until the last call of ach_reader_next(). */
void ach_reader_init(struct ach_reader *r, struct ach_content source);

/* SG_OK: out is the next record. SG_NOTFOUND: the file is over (the file control
 * was read; filler and blank lines behind it are passed over). SG_INVALID: why
 * (why_size bytes) says what is wrong in which line and column; reading cannot go
 * on. */
MUST_USE enum sg_err ach_reader_next(struct ach_reader *r, struct ach_record *out, char *why,
                                     size_t why_size);

/* A file as a tree. Spans lie in the arena; blanks at their ends are cut off. */
struct ach_parsed_addenda {
    unsigned type;           /* 5, 98 or 99; any in a class that is not interpreted. */
    struct span text;        /* 05: payment related; 98: corrected data; 99: information. */
    struct span reason;      /* 98, 99: change code, return reason ("R03"). */
    uint64_t original_trace; /* 98, 99 */
    uint32_t original_rdfi;  /* 98, 99: eight digits; 0: blank. */
    struct span death;       /* 99: YYMMDD or empty. */
    unsigned sequence;       /* 05 */
    uint64_t trace;          /* 05: seven digits of the entry's; 98, 99: all 15. */
    struct span record;      /* Whole, as it came: of a class that is not interpreted; else empty. */
};

struct ach_parsed_entry {
    size_t line;
    unsigned code;
    uint32_t rdfi; /* Nine digits, check digit included. */
    struct span account;
    struct cents amount;
    struct span individual_id;
    struct span name;
    struct span discretionary;
    bool has_addenda; /* The indicator. */
    uint64_t trace;
    struct ach_parsed_addenda *addenda;
    size_t addenda_count;
    struct span record; /* The same. */
};

struct ach_parsed_batch {
    size_t line;
    unsigned service_class;
    struct span company_name, discretionary, company_id, sec, description, descriptive_date;
    struct span effective;  /* YYMMDD, may be empty or malformed: as received. */
    struct span settlement; /* Empty on origination. */
    char status;
    uint32_t odfi; /* Eight digits. */
    uint32_t number;
    struct ach_parsed_entry *entries;
    size_t entries_count;
    uint32_t control_count; /* As written in the control record. */
    uint64_t control_hash;
    struct cents control_debit, control_credit;
    struct span record; /* The same, of its header. */
};

struct ach_parsed {
    struct span destination, origin; /* Without the leading blank. */
    struct span date, time;          /* YYMMDD, HHMM. */
    char modifier;
    struct span destination_name, origin_name, reference;
    struct ach_parsed_batch *batches;
    size_t batches_count;
    uint32_t control_batches, control_blocks, control_count;
    uint64_t control_hash;
    struct cents control_debit, control_credit;
};

/* Read a whole file. Entries of each batch, and batches, in the file's order.
 * SG_INVALID: why (why_size bytes) is one sentence with the line; out is
 * undefined. Memory: a few times the file's size, from the arena. */
MUST_USE enum sg_err ach_parse(struct span file, struct arena *a, struct ach_parsed *out, char *why,
                               size_t why_size);
/* The same of a file that may have a million entries: of each batch only the first one is there, without
 * its addenda; entries_count is that of all. */
MUST_USE enum sg_err ach_parse_batches(struct span file, struct arena *a, struct ach_parsed *out, char *why,
                                       size_t why_size);

/* Return the file decoded into the arena if it is in base64, and otherwise the file itself. */
struct span ach_without_base64(struct span file, struct arena *a);

/* --- A file of any size, entry by entry -------------------------------------------------------- */

/* Judges as ach_parse() does, and keeps in memory one entry with its addenda. */
struct ach_walk;

/* The source is borrowed for the life of the walk. It must not be in base64. */
struct ach_walk *ach_walk_new(struct ach_content source);
void ach_walk_free(struct ach_walk *w);

/* SG_OK: *entry is the next one, of *batch; or *entry is NULL, and *batch has ended: its counts and controls stand in it
 * now, its entries never. Both are valid until the next call. SG_NOTFOUND: the file is over. SG_INVALID: why, as above;
 * the walk cannot go on. */
MUST_USE enum sg_err ach_walk_next(struct ach_walk *w, const struct ach_parsed_batch **batch,
                                   const struct ach_parsed_entry **entry, char *why, size_t why_size);
/* Header and control as far as they were read, without batches; valid as long as the walk. */
const struct ach_parsed *ach_walk_file(const struct ach_walk *w);

#endif
