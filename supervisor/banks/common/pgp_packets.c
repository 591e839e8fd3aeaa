#define _GNU_SOURCE /* memmem() */
#include "supervisor/banks/common/pgp_packets.h"

#include <string.h>

enum {
    TAG_SESSION_KEY = 1,
    TAG_SIGNATURE,
    TAG_PASSWORD_KEY,
    TAG_ONE_PASS,
    TAG_MARKER = 10,
    TAG_PADDING = 21
};
enum { COMPRESSED_ZIP = 1, COMPRESSED_ZLIB, COMPRESSED_BZIP2 };

#define OPEN_COMPRESSED 0xa3 /* The header of a compressed packet that states no length. */
#define SESSION_KEY_VERSION 3

struct packet {
    unsigned tag;
    size_t body, end; /* Offsets in the message. */
};

/* Add size bytes at *at to *value, most significant first. Return false if the message ends before them. */
static bool take_number(struct span message, size_t *at, size_t size, uint64_t *value)
{
    if (size > message.n - *at) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        *value = *value << 8 | message.p[(*at)++];
    }
    return true;
}

/* A length in the current format. A partial one is followed by another after its bytes. */
static bool take_length(struct span message, size_t *at, uint64_t *length, bool *is_partial)
{
    uint64_t first = 0;
    if (!take_number(message, at, 1, &first)) {
        return false;
    }
    *is_partial = first >= 224 && first < 255;
    if (first < 192 || *is_partial) {
        *length = *is_partial ? UINT64_C(1) << (first & 31u) : first;
        return true;
    }
    *length = first == 255 ? 0 : first - 192;
    bool is_whole = take_number(message, at, first == 255 ? 4 : 1, length);
    *length += first == 255 ? 0 : 192;
    return is_whole;
}

/* Return false if no complete packet begins at this offset. */
static bool read_packet(struct span message, size_t at, struct packet *out)
{
    if (at >= message.n || (message.p[at] & 0x80u) == 0) {
        return false;
    }
    const unsigned first = message.p[at++];
    const bool is_legacy = (first & 0x40u) == 0;
    *out = (struct packet){.tag = is_legacy ? (first & 0x3cu) >> 2 : first & 0x3fu};
    for (bool has_more = true; has_more;) {
        uint64_t length = 0;
        bool has_length = true;
        has_more = false;
        if (!is_legacy) {
            has_length = take_length(message, &at, &length, &has_more);
        } else if ((first & 3u) == 3) { /* It runs to the end of the file. */
            length = message.n - at;
        } else {
            has_length = take_number(message, &at, (size_t)1 << (first & 3u), &length);
        }
        if (!has_length || length > message.n - at) {
            return false;
        }
        out->body = out->body != 0 ? out->body : at;
        at += (size_t)length;
    }
    out->end = at;
    return true;
}

/* A bzip2 stream is not decoded. It is taken to end where another such packet begins. */
static size_t bzip2_size(struct span data)
{
    static const char block[] = "1AY&SY"; /* Follows "BZh" and a digit. */
    for (size_t at = 0; at + 6 + sizeof block <= data.n; at++) {
        if (data.p[at] == OPEN_COMPRESSED && memcmp(data.p + at + 1, "\3BZh", 4) == 0 &&
            memcmp(data.p + at + 6, block, sizeof block - 1) == 0) {
            return at;
        }
    }
    return data.n;
}

/* GnuPG writes a message that is only signed as one compressed packet without a length. */
static size_t open_compressed_size(struct span packet, pgp_deflated_size *deflated_size)
{
    const struct span stream = span_of(packet.p + 2, packet.n - 2);
    switch (packet.p[1]) {
    case COMPRESSED_ZIP:
        return 2 + deflated_size(stream, false);
    case COMPRESSED_ZLIB:
        return 2 + deflated_size(stream, true);
    case COMPRESSED_BZIP2:
        return 2 + bzip2_size(stream);
    default:
        return packet.n;
    }
}

/* A message has one data packet, followed by a signature for each one-pass packet before it (section 10.3). */
size_t pgp_message_size(struct span data, pgp_deflated_size *deflated_size)
{
    struct packet packet;
    size_t at = 0;
    size_t signatures_count = 0;
    bool has_data = false;
    while (!has_data || signatures_count > 0) {
        if (!read_packet(data, at, &packet)) {
            return data.n;
        }
        if (data.p[at] == OPEN_COMPRESSED && data.n - at > 2) {
            packet.end = at + open_compressed_size(span_of(data.p + at, data.n - at), deflated_size);
        }
        signatures_count += packet.tag == TAG_ONE_PASS ? 1 : 0;
        signatures_count -= has_data && packet.tag == TAG_SIGNATURE ? 1 : 0;
        has_data =
            has_data || (packet.tag > TAG_ONE_PASS && packet.tag != TAG_MARKER && packet.tag != TAG_PADDING);
        at = packet.end;
    }
    return read_packet(data, at, &packet) && packet.tag == TAG_PADDING ? packet.end : at;
}

/* In signed text, a line that begins with a dash is escaped (section 7.2), so it cannot be the end. */
size_t pgp_armor_size(struct span text)
{
    static const char last[] = "\n-----END PGP ";
    static const char dashes[] = "-----";
    const uint8_t *end = memmem(text.p, text.n, last, sizeof last - 1);
    if (end != NULL) {
        end += sizeof last - 1;
        end = memmem(end, text.n - (size_t)(end - text.p), dashes, sizeof dashes - 1);
    }
    return end != NULL ? (size_t)(end - text.p) + sizeof dashes - 1 : text.n;
}

bool pgp_name_recipient(struct bytes *message, uint64_t key_id)
{
    struct packet packet;
    bool has_hidden = false;
    for (size_t at = 0; read_packet(span_bytes(message), at, &packet); at = packet.end) {
        uint8_t *body = message->p + packet.body;
        if (packet.tag == TAG_SESSION_KEY && packet.end - packet.body > 1 + sizeof key_id &&
            body[0] == SESSION_KEY_VERSION && be64_get(body + 1) == 0) {
            be64_put(body + 1, key_id);
            has_hidden = true;
        }
    }
    return has_hidden;
}
