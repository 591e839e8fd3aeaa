/* The one reader for the form in which a NACHA file was saved.
 *
 * Editors, transfers and other software change the encoding and add things around the records: a byte order mark, any
 * kind of line ending or none, empty lines, a Ctrl-Z, a transmission header. This reader splits the bytes into lines,
 * finds the record in each, and notes what it had to leave out or fill in. A record has one byte per character. The
 * reader never moves a field, and judges none. Pure, in constant memory. */
#ifndef SHARD_ACH_FORMAT_FORM_H
#define SHARD_ACH_FORMAT_FORM_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/base/bytes.h"
#include "proto/base/charset.h"
#include "shard/ach/format/records.h"

/* What a bank may refuse in a line, although the line's meaning is certain. */
enum ach_deviation {
    ACH_FORM_MARK = 1 << 0,         /* The line begins with a byte order mark. */
    ACH_FORM_TRANSMISSION = 1 << 1, /* The line is a transmission header, such as $$ADD. */
    ACH_FORM_EMPTY = 1 << 2,        /* The line is empty or blank. */
    ACH_FORM_PADDED = 1 << 3,       /* Blanks follow column 94. */
    ACH_FORM_TRIMMED = 1 << 4,      /* A file header or file control has lost its trailing blanks. */
    ACH_FORM_CTRL_Z = 1 << 5,       /* The line ends with the end-of-file character of DOS. */
    ACH_FORM_CR = 1 << 6,           /* The first line ends with a carriage return alone, or with NEL. */
    ACH_FORM_MIXED = 1 << 7,        /* The line ends differently from the first one. */
    ACH_FORM_UTF16 = 1 << 8,        /* The file is in UTF-16. Set for the first line. */
    ACH_FORM_EBCDIC = 1 << 9,       /* The file is in EBCDIC. Set for the first line. */
    ACH_FORM_TRAILER = 1 << 10,     /* The line is a transmission trailer, behind the file control. */
    ACH_FORM_NULS = 1 << 11,        /* NULs or tabs take the place of the record's trailing blanks. */
};

struct ach_line {
    uint64_t number; /* From 1. In a file without line endings, each record counts as a line. */
    uint64_t offset; /* Of its first byte in the file. */
    uint64_t size;   /* In characters, without byte order mark, Ctrl-Z and line ending. */
    /* Empty if the line holds no record. Exactly ACH_RECORD_SIZE bytes if it holds a whole one. Any other size means
     * that the line is too short or too long; a long one is cut. Valid until the next call, and while the data is. */
    struct span record;
    unsigned deviations; /* A set of enum ach_deviation. */
};

enum ach_line_ending { ACH_ENDING_NONE, ACH_ENDING_LF, ACH_ENDING_CRLF, ACH_ENDING_CR };

#define ACH_FORM_HELD_SIZE (2 * ACH_RECORD_SIZE)

/* The characters of a file, one byte each. Private to form_input.c. */
struct ach_form_input {
    enum charset charset;
    bool is_detected;
    uint8_t raw[CHARSET_FRONT_BYTES]; /* Bytes that wait for detection, or for the rest of their code unit. */
    size_t raw_size;
    uint16_t ahead[ACH_FORM_HELD_SIZE]; /* Characters that were put back; the next one is last. */
    size_t ahead_count;
    uint64_t offset; /* Of the next character. */
};

/* Opaque but for the first five members. Initialize it with zeros. */
struct ach_form {
    uint64_t lines_count;
    uint64_t offset; /* Of the next line. */
    bool has_records;
    bool is_unlined;             /* Records follow each other without line endings. */
    unsigned transmission_count; /* Transmission lines since the last record. */
    struct ach_form_input input;
    enum ach_line_ending first_ending;
    bool is_behind; /* The last record was a file control or filler. */
    /* The line that is being read. */
    uint8_t held[ACH_FORM_HELD_SIZE];
    uint64_t size;
    uint64_t text_size;   /* Up to its last character that is neither padding nor Ctrl-Z. */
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

/* Return what the reader has learned about the file, as a number that may be stored. */
uint8_t ach_form_state(const struct ach_form *f);

/* Initialize f to continue at a line in the middle of a file. state is what ach_form_state() returned before that line.
 * A later state of the same file serves to read a record again. */
void ach_form_resume(struct ach_form *f, uint8_t state, uint64_t offset, uint64_t lines_count);

/* Return true if the first record of this file begins as a file header does. file may be just its start. */
bool ach_form_is_nacha(struct span file);

/* Return true if this text is read as a transmission header or trailer when it is a line before or behind the records. */
bool ach_is_transmission(struct span text);

/* Return true if text begins as a NACHA file in base64 does. */
bool ach_is_base64(struct span text);

/* Return true if any byte is less than a blank. */
bool ach_has_control(struct span text);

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
