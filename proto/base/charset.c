#include "proto/base/charset.h"

#define REPLACEMENT 0xfffd

/* Code page 037 to Latin-1. Where 037 and 1047 differ (^, [ and ]), only one of the two characters is ASCII, and that one
 * is taken. NL becomes a line feed. So does an ASCII line feed, and Ctrl-Z stays: file transfers add these unconverted. */
static const uint8_t of_ebcdic[256] = {
    0x00, 0x01, 0x02, 0x03, 0x9c, 0x09, 0x86, 0x7f, 0x97, 0x8d, 0x0a, 0x0b, 0x0c, 0x0d, 0x0e, 0x0f,
    0x10, 0x11, 0x12, 0x13, 0x9d, 0x0a, 0x08, 0x87, 0x18, 0x19, 0x1a, 0x8f, 0x1c, 0x1d, 0x1e, 0x1f,
    0x80, 0x81, 0x82, 0x83, 0x84, 0x0a, 0x17, 0x1b, 0x88, 0x89, 0x8a, 0x8b, 0x8c, 0x05, 0x06, 0x07,
    0x90, 0x91, 0x16, 0x93, 0x94, 0x95, 0x96, 0x04, 0x98, 0x99, 0x9a, 0x9b, 0x14, 0x15, 0x9e, 0x1a,
    0x20, 0xa0, 0xe2, 0xe4, 0xe0, 0xe1, 0xe3, 0xe5, 0xe7, 0xf1, 0xa2, 0x2e, 0x3c, 0x28, 0x2b, 0x7c,
    0x26, 0xe9, 0xea, 0xeb, 0xe8, 0xed, 0xee, 0xef, 0xec, 0xdf, 0x21, 0x24, 0x2a, 0x29, 0x3b, 0x5e,
    0x2d, 0x2f, 0xc2, 0xc4, 0xc0, 0xc1, 0xc3, 0xc5, 0xc7, 0xd1, 0xa6, 0x2c, 0x25, 0x5f, 0x3e, 0x3f,
    0xf8, 0xc9, 0xca, 0xcb, 0xc8, 0xcd, 0xce, 0xcf, 0xcc, 0x60, 0x3a, 0x23, 0x40, 0x27, 0x3d, 0x22,
    0xd8, 0x61, 0x62, 0x63, 0x64, 0x65, 0x66, 0x67, 0x68, 0x69, 0xab, 0xbb, 0xf0, 0xfd, 0xfe, 0xb1,
    0xb0, 0x6a, 0x6b, 0x6c, 0x6d, 0x6e, 0x6f, 0x70, 0x71, 0x72, 0xaa, 0xba, 0xe6, 0xb8, 0xc6, 0xa4,
    0xb5, 0x7e, 0x73, 0x74, 0x75, 0x76, 0x77, 0x78, 0x79, 0x7a, 0xa1, 0xbf, 0xd0, 0x5b, 0xde, 0xae,
    0x5e, 0xa3, 0xa5, 0xb7, 0xa9, 0xa7, 0xb6, 0xbc, 0xbd, 0xbe, 0x5b, 0x5d, 0xaf, 0x5d, 0xb4, 0xd7,
    0x7b, 0x41, 0x42, 0x43, 0x44, 0x45, 0x46, 0x47, 0x48, 0x49, 0xad, 0xf4, 0xf6, 0xf2, 0xf3, 0xf5,
    0x7d, 0x4a, 0x4b, 0x4c, 0x4d, 0x4e, 0x4f, 0x50, 0x51, 0x52, 0xb9, 0xfb, 0xfc, 0xf9, 0xfa, 0xff,
    0x5c, 0xf7, 0x53, 0x54, 0x55, 0x56, 0x57, 0x58, 0x59, 0x5a, 0xb2, 0xd4, 0xd6, 0xd2, 0xd3, 0xd5,
    0x30, 0x31, 0x32, 0x33, 0x34, 0x35, 0x36, 0x37, 0x38, 0x39, 0xb3, 0xdb, 0xdc, 0xd9, 0xda, 0x9f};

static bool is_ebcdic_capital_or_digit(uint8_t byte)
{
    uint8_t c = of_ebcdic[byte];
    return (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z');
}

/* ASCII text has spaces and digits, and UTF-8 has continuation bytes. The start of an EBCDIC bank file has neither. */
static bool is_ebcdic(struct span front)
{
    size_t count = 0;
    for (size_t i = 0; i < front.n; i++) {
        uint8_t byte = front.p[i];
        if (byte == ' ' || (byte >= '0' && byte <= '9') || (byte >= 0x80 && byte < 0xc0)) {
            return false;
        }
        count += is_ebcdic_capital_or_digit(byte) ? 1 : 0;
    }
    return count >= 3 && 3 * count >= front.n;
}

/* Return true if the first two characters are ASCII, with their zero bytes at this place. */
static bool is_unmarked_utf16(struct span front, size_t zero_at)
{
    const uint8_t *p = front.p;
    return front.n >= 4 && p[zero_at] == 0 && p[zero_at + 2] == 0 && p[1 - zero_at] > 0 &&
           p[1 - zero_at] < 0x80 && p[3 - zero_at] > 0 && p[3 - zero_at] < 0x80;
}

enum charset charset_detect(struct span front)
{
    front.n = front.n < CHARSET_FRONT_BYTES ? front.n : CHARSET_FRONT_BYTES;
    if (front.n < 2) {
        return CHARSET_ASCII;
    }
    if (charset_unit(CHARSET_UTF16_LE, front.p) == CHARSET_MARK || is_unmarked_utf16(front, 1)) {
        return CHARSET_UTF16_LE;
    }
    if (charset_unit(CHARSET_UTF16_BE, front.p) == CHARSET_MARK || is_unmarked_utf16(front, 0)) {
        return CHARSET_UTF16_BE;
    }
    return is_ebcdic(front) ? CHARSET_EBCDIC : CHARSET_ASCII;
}

const char *charset_name(enum charset c)
{
    return c == CHARSET_ASCII ? "ASCII" : c == CHARSET_EBCDIC ? "EBCDIC" : "UTF-16";
}

uint16_t charset_unit(enum charset c, const uint8_t *p)
{
    switch (c) {
    case CHARSET_UTF16_LE:
        return (uint16_t)(p[1] << 8 | p[0]);
    case CHARSET_UTF16_BE:
        return be16_get(p);
    case CHARSET_EBCDIC:
        return of_ebcdic[p[0]];
    case CHARSET_ASCII:
        break;
    }
    return p[0];
}

static void put_utf8(uint32_t code, struct bytes *out)
{
    static const uint8_t leads[] = {0x00, 0xc0, 0xe0, 0xf0};
    size_t more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
    uint8_t *p = bytes_extend(out, more + 1);
    for (size_t i = more; i > 0; i--, code >>= 6) {
        p[i] = (uint8_t)(0x80 | (code & 0x3f));
    }
    p[0] = (uint8_t)(leads[more] | code);
}

/* Decode the character at *at, and advance *at. */
static uint32_t take_character(enum charset c, struct span text, size_t *at)
{
    size_t unit_size = charset_unit_size(c);
    if (text.n - *at < unit_size) {
        *at = text.n;
        return text.p[text.n - 1] == CHARSET_CTRL_Z ? CHARSET_CTRL_Z : REPLACEMENT;
    }
    uint32_t high = charset_unit(c, text.p + *at);
    *at += unit_size;
    if ((high & 0xf800) != 0xd800) {
        return high;
    }
    uint32_t low = text.n - *at >= unit_size ? charset_unit(c, text.p + *at) : 0;
    if (high >= 0xdc00 || (low & 0xfc00) != 0xdc00) {
        return REPLACEMENT;
    }
    *at += unit_size;
    return 0x10000 + ((high & 0x3ff) << 10 | (low & 0x3ff));
}

void charset_decode(enum charset c, struct span *text, size_t size_max, struct bytes *out)
{
    size_t size = text->n < size_max ? text->n : size_max;
    size_t at = 0;
    if (size == 0) {
        return;
    }
    if (c == CHARSET_ASCII) {
        bytes_append(out, text->p, size);
        at = size;
    }
    while (at < size) {
        put_utf8(take_character(c, *text, &at), out);
    }
    *text = span_of(text->p + at, text->n - at);
}

static bool may_follow_ctrl_z(uint8_t c)
{
    return c == CHARSET_CTRL_Z || c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

struct span charset_plain(struct span file, struct bytes *buffer)
{
    enum charset c = charset_detect(file);
    if (c != CHARSET_ASCII) {
        charset_decode(c, &file, file.n, buffer);
        file = span_bytes(buffer);
    }
    size_t mark_size = charset_mark_size(file);
    size_t size = file.n;
    for (size_t n = file.n; n > 0 && may_follow_ctrl_z(file.p[n - 1]); n--) {
        size = file.p[n - 1] == CHARSET_CTRL_Z ? n - 1 : size;
    }
    return size == 0 ? SPAN_NONE : span_of(file.p + mark_size, size - mark_size);
}
