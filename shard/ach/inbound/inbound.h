/* Reading what banks send back: returns and changes of entries, and entries themselves, ours or others'.
 *
 * Fed with a file's bytes piece by piece, in constant memory. Each entry with its addenda is an item, and so is each
 * record that can't be understood: with its line, its column and the rule, and the rest of the file goes on. Banks may
 * slip where the meaning is plain (enum inbound_slip), unless the reader is strict about that slip. Never guessed are digits, and which record belongs to which.
 *
 * Pure: no clock, no memory of its own. ach_parse() gives a file as a tree, ach_check() all that is wrong in one. */
#ifndef SHARD_ACH_INBOUND_INBOUND_H
#define SHARD_ACH_INBOUND_INBOUND_H

#include "proto/command.h"
#include "proto/settings/settings.h"
#include "shard/ach/verify/check.h"
#include "shard/ach/format/records.h"

/* The end of a why: no entry is lost by this. */
#define ACH_INBOUND_HARMLESS "; it is read all the same"

/* Texts are without the blanks at their ends, and good until the next call. */
struct ach_item {
    enum item_kind kind;
    uint64_t line;   /* Of its first record, 1-based: ascending from item to item. */
    uint64_t offset; /* And that one's place in the file, in bytes. */

    /* UNREADABLE: where, and what. */
    uint64_t bad_line;
    unsigned column; /* 1-based; 0: the whole line. */
    enum ach_rule rule;
    const char *why; /* One sentence without a name or account of anybody; a literal. */

    /* Of the batch. */
    uint64_t batch_offset; /* Of its header in the file. */
    struct span sec, company_id;
    uint32_t odfi;      /* Eight digits. */
    struct day settled; /* Or, where the operator did not write it, the file's creation date; NONE. */

    /* Of the entry. */
    unsigned code; /* 21: transaction code. */
    enum side side;
    uint32_t rdfi; /* Eight digits: of what comes back this is our own bank. */
    struct span account, individual_id, name;
    struct cents amount;
    uint64_t trace;

    /* Of addenda 98 and 99. */
    struct span reason; /* "R03", "C01" */
    uint64_t original_trace;
    uint32_t original_rdfi; /* Eight digits; 0: not told. */
    struct day death;       /* NONE: not told. */
    struct span text;       /* What the bank adds; or the corrected data (ach_correct()). */
    struct span
        reject; /* PASSED: the code, such as "REJ06030", of an entry of ours that the bank has rejected. */
    uint64_t return_trace; /* DISHONORED, CONTESTED: of the return; 0: not told. */
};

struct ach_fault {
    uint64_t line; /* 0: there is none. */
    unsigned column;
    enum ach_rule rule;
    const char *why;
};

/* Opaque but for strict. */
struct ach_inbound {
    uint32_t
        strict; /* enum inbound_slip: those that make an item UNREADABLE. The caller's, once it has begun or resumed. */
    bool uses_form;
    struct ach_form form;
    uint64_t form_records; /* Taken so far. Only the remainder by the blocking factor counts. */
    /* The line that is being taken. */
    uint8_t text[ACH_RECORD_SIZE + 1];
    size_t size; /* Of all its characters, also those that have no room. */
    uint64_t line, offset, next_offset;
    bool has_record; /* It is whole, and waits to be looked at. */
    bool has_no_ends, is_begun, is_other, is_over, is_strange, is_skipped;
    /* Read batches without a file header, and entries that the bank marks as rejected. The caller sets it, as strict. */
    bool takes_bank_variants;
    bool is_headless; /* The batches have no file header, so the file may end behind any of them. */
    int place;        /* ACH_BEFORE to ACH_BEHIND (check.h). */
    struct day creation;
    uint8_t header[ACH_RECORD_SIZE]; /* Of the batch. */
    uint64_t batch_offset;           /* Of that header; 0: in no batch. */
    bool is_passed;                  /* Its class has addenda of its own. */
    uint64_t records_count;          /* Entries and addenda of it. */
    /* The last entry, until its addenda are known. */
    uint8_t entry[ACH_RECORD_SIZE];
    uint64_t entry_line;                  /* 0: there is none. */
    uint64_t entry_offset, entry_records; /* records_count before it. */
    uint8_t addenda[ACH_RECORD_SIZE];     /* 98 or 99. */
    uint64_t addenda_line;                /* 0: it has none. */
    struct ach_fault fault;               /* The first one of it and its addenda. */
};

void ach_inbound_begin(struct ach_inbound *r);
/* How far a file is read: behind the last item. To be asked when that was given, or data is used up. */
struct inbound_place ach_inbound_place(const struct ach_inbound *r);
/* To go on from there: with the file's first bytes, ACH_INBOUND_FRONT_BYTES of them or all, and as many from the header
 * of the batch on, where the place is in one. The next data begins at place->offset. */
#define ACH_INBOUND_FRONT_BYTES ((size_t)2 * ACH_RECORD_SIZE)
void ach_inbound_resume(struct ach_inbound *r, const struct inbound_place *place, struct span front,
                        struct span batch);
/* Read the file in any form that form.h takes, as LEVEL_FORM does. Call it after beginning or resuming. A file that was
 * begun without it is finished without it. */
void ach_inbound_use_form(struct ach_inbound *r);
/* Return how many bytes to read from a record's offset, to get it and the next one. read is how far the file was read. */
size_t ach_inbound_records_size(const struct inbound_place *read);
/* Replace those bytes with plain lines that hold the two records. Without ach_inbound_use_form() they are plain. */
void ach_inbound_records(const struct inbound_place *read, struct bytes *data);
/* To read one entry once more, from its place in the file on; is_passed: it was not interpreted. */
void ach_inbound_begin_entry(struct ach_inbound *r, bool is_passed);
/* Takes from the front of data what it needs. true: out is the next item. false: data is used up; or, where that is
 * the file's end (is_last), the file is over. */
bool ach_inbound_next(struct ach_inbound *r, struct span *data, bool is_last, struct ach_item *out);

/* What a change asks for; empty or zero where it says nothing of that. */
struct ach_correction {
    struct span account, rdfi, name, individual_id;
    unsigned code;      /* Transaction code. */
    bool is_unreadable; /* The data have no safe reading, and all else is empty. */
};
struct ach_correction ach_correct(struct span reason, struct span corrected);

#endif
