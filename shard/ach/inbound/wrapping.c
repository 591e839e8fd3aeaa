#include "shard/ach/inbound/wrapping.h"

#include <string.h>

#include "proto/base/limits.h"
#include "shard/ach/format/form.h"

#define PGP_SHORTEST_BYTES 23

static bool begins_with(struct span data, const char *start)
{
    return data.n >= strlen(start) && memcmp(data.p, start, strlen(start)) == 0;
}

/* Text in EBCDIC or with accents may begin like a packet header (RFC 9580, section 4.2), but no version number follows. */
static bool is_pgp(struct span data)
{
    enum { SESSION_KEY = 1, SIGNATURE, PASSWORD_KEY, ONE_PASS, COMPRESSED = 8, MARKER = 10, VERSION_MAX = 6 };
    static const uint8_t legacy_length_sizes[] = {1, 2, 4, 0};
    if (data.n < PGP_SHORTEST_BYTES || (data.p[0] & 0x80u) == 0) {
        return false;
    }
    const bool is_legacy = (data.p[0] & 0x40u) == 0;
    const unsigned tag = is_legacy ? (data.p[0] & 0x3cu) >> 2 : data.p[0] & 0x3fu;
    const size_t length_size = is_legacy                             ? legacy_length_sizes[data.p[0] & 3u]
                               : data.p[1] == 255                    ? 5
                               : data.p[1] >= 192 && data.p[1] < 224 ? 2
                                                                     : 1;
    const uint8_t *body = data.p + 1 + length_size;
    if (tag == MARKER) {
        return memcmp(body, "PGP", 3) == 0;
    }
    return body[0] <= VERSION_MAX &&
           (tag == COMPRESSED || (tag >= SESSION_KEY && tag <= ONE_PASS && body[0] >= 2));
}

static enum wrapping wrapping_at(struct span data)
{
    return begins_with(data, "\037\213")                        ? WRAPPING_GZIP
           : begins_with(data, "PK\3\4")                        ? WRAPPING_ZIP
           : begins_with(data, "-----BEGIN PGP MESSAGE")        ? WRAPPING_PGP_ARMOR
           : begins_with(data, "-----BEGIN PGP SIGNED MESSAGE") ? WRAPPING_PGP_CLEARTEXT
           : is_pgp(data)                                       ? WRAPPING_PGP
                                                                : WRAPPING_NONE;
}

static struct span skip_padding(struct span data)
{
    static const char padding[] = " \t\r\n\f\032"; /* Its NUL counts, too. */
    while (data.n > 0) {
        size_t size = memchr(padding, data.p[0], sizeof padding) != NULL ? 1 : charset_mark_size(data);
        if (size == 0) {
            break;
        }
        data = span_of(data.p + size, data.n - size);
    }
    return data;
}

struct span wrapping_skip_header(struct span data)
{
    data = skip_padding(data);
    for (unsigned i = 0; i < TRANSMISSION_LINES_MAX && wrapping_at(data) == WRAPPING_NONE; i++) {
        size_t size = 0;
        while (size < data.n && data.p[size] >= ' ') {
            size++;
        }
        if (size >= (size_t)ACH_FORM_HELD_SIZE || !ach_is_transmission(span_of(data.p, size))) {
            break;
        }
        data = skip_padding(span_of(data.p + size, data.n - size));
    }
    return data;
}

enum wrapping wrapping_of(struct span file)
{
    struct bytes buffer = BYTES_NONE;
    file.n = file.n < INBOUND_FRONT_BYTES ? file.n : INBOUND_FRONT_BYTES;
    enum wrapping found = wrapping_at(wrapping_skip_header(file));
    if (found == WRAPPING_NONE && charset_detect(file) != CHARSET_ASCII) {
        found = wrapping_at(wrapping_skip_header(charset_plain(file, &buffer)));
        found = found == WRAPPING_PGP_ARMOR || found == WRAPPING_PGP_CLEARTEXT ? found : WRAPPING_NONE;
    }
    bytes_release(&buffer);
    return found;
}
