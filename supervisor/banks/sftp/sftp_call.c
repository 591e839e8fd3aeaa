#include "supervisor/banks/sftp/sftp_call.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/check.h"

enum sftp_status sftp_broken(struct sftp *s, const char *why)
{
    if (!s->is_broken) {
        s->is_broken = true;
        (void)snprintf(s->text, sizeof s->text, "%s", why);
    }
    s->calls = NULL;
    return SFTP_BROKEN;
}

/* --- Reading a packet's fields: past the end, in->p is NULL from then on --------------- */

struct span sftp_take(struct span *in, size_t n)
{
    struct span field = SPAN_NONE;
    if (in->p == NULL || n > in->n) {
        *in = SPAN_NONE;
        return field;
    }
    field = span_of(in->p, n);
    in->p += n;
    in->n -= n;
    return field;
}

uint32_t sftp_take_u32(struct span *in)
{
    struct span f = sftp_take(in, 4);
    return f.p != NULL ? be32_get(f.p) : 0;
}

uint64_t sftp_take_u64(struct span *in)
{
    struct span f = sftp_take(in, 8);
    return f.p != NULL ? be64_get(f.p) : 0;
}

struct span sftp_take_string(struct span *in)
{
    uint32_t n = sftp_take_u32(in);
    return sftp_take(in, n);
}

/* --- Packets out ------------------------------------------------------------------------ */

void sftp_put_u32(struct sftp *s, uint32_t v)
{
    be32_put(bytes_extend(&s->out, 4), v);
}

void sftp_put_u64(struct sftp *s, uint64_t v)
{
    be64_put(bytes_extend(&s->out, 8), v);
}

void sftp_put_string(struct sftp *s, struct span v)
{
    sftp_put_u32(s, (uint32_t)v.n);
    bytes_append_span(&s->out, v);
}

void sftp_put_path(struct sftp *s, const char *path)
{
    struct span p = span_str(path);
    CHECK(p.n <= SFTP_PATH_SIZE_MAX);
    sftp_put_string(s, p);
}

void sftp_put_handle(struct sftp *s, const struct sftp_handle *h)
{
    sftp_put_string(s, span_of(h->p, h->n));
}

void sftp_packet_begin(struct sftp *s, uint8_t kind, uint32_t word)
{
    bytes_clear(&s->out);
    sftp_put_u32(s, 0); /* The length, when it is known. */
    *bytes_extend(&s->out, 1) = kind;
    sftp_put_u32(s, word);
}

void sftp_packet_send(struct sftp *s)
{
    be32_put(s->out.p, (uint32_t)(s->out.n - 4));
    if (!s->is_broken && !s->stream.write(s->stream.impl, s->out.p, s->out.n)) {
        (void)sftp_broken(s, "the connection was lost while sending a request");
    }
}

void sftp_call_begin(struct sftp *s, struct sftp_call *c, uint8_t kind)
{
    c->id = s->next_id++;
    c->next = NULL;
    c->is_done = false;
    c->status = SFTP_BROKEN;
    sftp_packet_begin(s, kind, c->id);
}

void sftp_extended_begin(struct sftp *s, struct sftp_call *c, const char *name)
{
    sftp_call_begin(s, c, FXP_EXTENDED);
    sftp_put_string(s, span_str(name));
}

void sftp_call_send(struct sftp *s, struct sftp_call *c)
{
    struct sftp_call **at = &s->calls;
    sftp_packet_send(s);
    if (s->is_broken) {
        return;
    }
    while (*at != NULL) {
        at = &(*at)->next;
    }
    *at = c;
}

/* --- Packets in ---------------------------------------------------------------------------- */

static bool read_all(struct sftp *s, uint8_t *p, size_t n)
{
    while (n > 0) {
        size_t got = s->stream.read(s->stream.impl, p, n);
        CHECK(got <= n);
        if (got == 0) {
            (void)sftp_broken(s, "the connection was lost while waiting for a response");
            return false;
        }
        p += got;
        n -= got;
    }
    return true;
}

bool sftp_packet_receive(struct sftp *s, uint8_t *kind, struct span *body)
{
    uint8_t length[4];
    if (s->is_broken || !read_all(s, length, sizeof length)) {
        return false;
    }
    uint32_t n = be32_get(length);
    if (n < 5 || n > SFTP_PACKET_MAX_BYTES) { /* Text of a login script is a length of a gigabyte, too. */
        (void)sftp_broken(s, "the server's response is not SFTP. Its sftp subsystem is missing, or this "
                             "user's login script prints text");
        return false;
    }
    bytes_clear(&s->in);
    uint8_t *p = bytes_extend(&s->in, n);
    if (!read_all(s, p, n)) {
        return false;
    }
    if (s->stream.answered != NULL) {
        s->stream.answered(s->stream.impl);
    }
    *kind = p[0];
    *body = span_of(p + 1, n - 1);
    return true;
}

static enum sftp_status status_of(uint32_t code)
{
    switch (code) {
    case 0:
        return SFTP_OK;
    case 1:
        return SFTP_EOF;
    case 2:
        return SFTP_NO_SUCH_FILE;
    case 3:
        return SFTP_PERMISSION_DENIED;
    case 4:
        return SFTP_FAILURE;
    case 5:
        return SFTP_BAD_MESSAGE;
    case 8:
        return SFTP_UNSUPPORTED;
    default:
        return SFTP_OTHER; /* 6 and 7 never come from a server. */
    }
}

/* The server's words, of which old servers send none, as one line for people. */
static void take_text(struct sftp *s, uint32_t code, struct span body)
{
    struct span said = sftp_take_string(&body);
    if (said.n == 0) {
        (void)snprintf(s->text, sizeof s->text, "status %u", (unsigned)code);
        return;
    }
    (void)span_cstr(said, s->text, sizeof s->text);
    for (char *p = s->text; *p != '\0'; p++) {
        *p = *p >= ' ' && *p <= '~' ? *p : '?';
    }
}

static struct sftp_call *call_take(struct sftp *s, uint32_t id)
{
    for (struct sftp_call **at = &s->calls; *at != NULL; at = &(*at)->next) {
        struct sftp_call *c = *at;
        if (c->id == id) {
            *at = c->next;
            return c;
        }
    }
    return NULL;
}

static void answer_receive(struct sftp *s)
{
    uint8_t kind;
    struct span body;
    if (!sftp_packet_receive(s, &kind, &body)) {
        return;
    }
    struct sftp_call *c = call_take(s, sftp_take_u32(&body));
    if (c == NULL) {
        (void)sftp_broken(s, "the server sent an unexpected response that matches no SFTP request");
        return;
    }
    if (kind == FXP_STATUS) {
        uint32_t code = sftp_take_u32(&body);
        c->status = status_of(code);
        if (body.p == NULL || (c->wants != 0 && c->status == SFTP_OK)) {
            c->status = sftp_broken(s, "the server sent an invalid status for this SFTP request");
        } else if (c->status != SFTP_OK) {
            take_text(s, code, body);
        }
    } else if (kind == c->wants) {
        c->status = SFTP_OK;
        c->take(c, &body);
        if (body.p == NULL) {
            c->status = sftp_broken(s, "the server's response is malformed and is not valid SFTP");
        }
    } else {
        c->status = sftp_broken(s, "the server sent an unexpected packet type for this SFTP request");
    }
    c->is_done = true;
}

enum sftp_status sftp_call_wait(struct sftp *s, struct sftp_call *c)
{
    while (!c->is_done && !s->is_broken) {
        answer_receive(s);
    }
    return c->is_done ? c->status : SFTP_BROKEN;
}

enum sftp_status sftp_call_ask(struct sftp *s, struct sftp_call *c)
{
    sftp_call_send(s, c);
    return sftp_call_wait(s, c);
}
