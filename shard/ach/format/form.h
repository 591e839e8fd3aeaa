/* The one reader for the form in which a NACHA file was saved.
 *
 * Editors, transfers and other software add things around the records: a byte order mark, any kind of line ending or
 * none, empty lines, a Ctrl-Z. This reader splits the bytes into lines, finds the record in each, and notes what it had
 * to leave out or fill in. It never changes a record's fields, and judges none of them. Pure, in constant memory. */
#ifndef SHARD_ACH_FORMAT_FORM_H
#define SHARD_ACH_FORMAT_FORM_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/base/bytes.h"
#include "shard/ach/format/records.h"

/* What a bank may refuse in a line, although the line's meaning is certain. */
enum ach_deviation {
    ACH_FORM_MARK = 1 << 0, /* The file begins with a UTF-8 byte order mark. */
    ACH_FORM_TRANSMISSION =
        1 << 1,               /* The line is a transmission header, such as $$ADD, before the first record. */
    ACH_FORM_EMPTY = 1 << 2,  /* The line is empty or blank. */
    ACH_FORM_PADDED = 1 << 3, /* Blanks follow column 94. */
    ACH_FORM_TRIMMED = 1 << 4, /* A file header or file control has lost its trailing blanks. */
    ACH_FORM_CTRL_Z = 1 << 5,  /* The line ends with the end-of-file character of DOS. */
    ACH_FORM_CR = 1 << 6,      /* The first line ends with a carriage return alone. */
    ACH_FORM_MIXED = 1 << 7,   /* The line ends differently from the first one. */
};

struct ach_line {
    uint64_t number; /* From 1. In a file without line endings, each record counts as a line. */
    uint64_t size;   /* As saved, without byte order mark, Ctrl-Z and line ending. */
    /* Empty if the line holds no record. Exactly ACH_RECORD_SIZE bytes if it holds a whole one. Any other size means
     * that the line is too short or too long; a long one is cut. Valid until the next call, and while the data is. */
    struct span record;
    unsigned deviations; /* A set of enum ach_deviation. */
};

enum ach_line_ending { ACH_ENDING_NONE, ACH_ENDING_LF, ACH_ENDING_CRLF, ACH_ENDING_CR };

/* Opaque. Initialize it with zeros. */
struct ach_form {
    uint64_t lines_count;
    enum ach_line_ending first_ending;
    bool has_records;
    bool is_unlined; /* Records follow each other without line endings. */
    /* The line that is being read. */
    uint8_t held[2 * ACH_RECORD_SIZE];
    uint64_t size;
    uint64_t text_size;   /* Up to its last byte that is neither a blank nor Ctrl-Z. */
    uint64_t ctrl_z_size; /* Up to the first Ctrl-Z behind that. */
    bool has_mark, has_ctrl_z, has_cr;
    uint8_t record[ACH_RECORD_SIZE];
};

/* Take the next line from the front of *data. Return false if *data is used up first; a partial line is kept for the
 * next call. is_last says that the file ends with *data. */
bool ach_form_next(struct ach_form *f, struct span *data, bool is_last, struct ach_line *out);

/* Return how much of a line has been read without finding its end. */
static inline uint64_t ach_form_partial_size(const struct ach_form *f)
{
    return f->size;
}

/* Return true if the first record of this file begins as a file header does. */
bool ach_form_is_nacha(struct span file);

/* Return true if any byte is less than a blank. */
bool ach_has_control(struct span text);

/* Return the size of the UTF-8 byte order mark at the start of text, or 0. */
static inline size_t ach_mark_size(struct span text)
{
    return text.n >= 3 && text.p[0] == 0xef && text.p[1] == 0xbb && text.p[2] == 0xbf ? 3 : 0;
}

/* A whole file that may be larger than memory. */
struct ach_content {
    struct span all;
    /* Called now and then: what lies before this offset is not needed until the file is read again. May be NULL. */
    void (*passed)(void *impl, size_t offset_bytes);
    void *impl;
};

/* Tell the source how far it has been read, if this line is one of those after which that is due. */
void ach_content_pass(const struct ach_content *s, uint64_t line, struct span rest);

#endif
