/* The character encodings in which people and mainframes save text files, and their conversion to UTF-8. Pure. */
#ifndef PROTO_BASE_CHARSET_H
#define PROTO_BASE_CHARSET_H

#include "proto/base/bytes.h"

/* Numbers are stored: append only. */
enum charset {
    CHARSET_ASCII, /* Or any encoding that extends it, such as UTF-8. */
    CHARSET_UTF16_LE,
    CHARSET_UTF16_BE,
    CHARSET_EBCDIC /* Code page 037 or 1047. */
};

/* How much of the start of a file charset_detect() looks at. */
#define CHARSET_FRONT_BYTES 16
#define CHARSET_MARK 0xfeff /* The byte order mark. */
#define CHARSET_CTRL_Z 0x1a

/* Detect the encoding from the start of a file. UTF-16 needs a byte order mark, or must begin with ASCII characters.
 * EBCDIC must begin mostly with digits and capitals, as bank files do. */
enum charset charset_detect(struct span front);

/* Return "ASCII", "UTF-16" or "EBCDIC". */
const char *charset_name(enum charset c);

/* Return the size of one code unit in bytes. */
static inline size_t charset_unit_size(enum charset c)
{
    return c == CHARSET_UTF16_LE || c == CHARSET_UTF16_BE ? 2 : 1;
}

/* Return the code unit at p as a UTF-16 code unit. For CHARSET_ASCII, return the byte. */
uint16_t charset_unit(enum charset c, const uint8_t *p);

/* Append the characters that begin in the first size_max bytes of *text to out as UTF-8, and advance *text past them.
 * *text must extend to the end of the file. Half a character becomes U+FFFD. CHARSET_ASCII is copied unchanged. */
void charset_decode(enum charset c, struct span *text, size_t size_max, struct bytes *out);

/* Return a whole file as UTF-8, without a byte order mark at its start or Ctrl-Z at its end. The result points into
 * file if that needs no conversion, and otherwise into buffer, which must be empty and which the caller releases. */
struct span charset_plain(struct span file, struct bytes *buffer);

/* Return the size of the UTF-8 byte order mark at the start of text, or 0. */
static inline size_t charset_mark_size(struct span text)
{
    return text.n >= 3 && text.p[0] == 0xef && text.p[1] == 0xbb && text.p[2] == 0xbf ? 3 : 0;
}

#endif
