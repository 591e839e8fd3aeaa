#include "supervisor/banks/common/pgp_packets.h"

#define TAG_SESSION_KEY 1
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

struct span pgp_without_padding(struct span message)
{
    struct packet packet;
    size_t end = 0;
    while (read_packet(message, end, &packet)) {
        end = packet.end;
    }
    for (size_t i = end; i < message.n; i++) {
        if (message.p[i] > ' ') {
            return message;
        }
    }
    return span_of(message.p, end);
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
