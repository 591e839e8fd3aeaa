#include "shard/ports/bank.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"

const char *bank_answer_name(enum bank_answer a)
{
    switch (a) {
    case BANK_OK:
        return "ok";
    case BANK_ABSENT:
        return "absent";
    case BANK_EXISTS:
        return "exists";
    case BANK_FAILED:
        return "failed";
    case BANK_DOUBT:
        return "doubt";
    default:
        return "none";
    }
}

struct bank_dirs bank_dirs_of(const struct bank_request *r)
{
    struct bank_dirs d = {.staging = r->endpoint->staging_dir,
                          .drop = r->endpoint->drop_dir,
                          .staging_key = "staging_dir",
                          .drop_key = "drop_dir"};
    if (r->place == BANK_RECEIPTS) {
        d.drop = r->endpoint->receipt_dir;
        d.drop_key = "receipt_dir";
    } else if (r->place == BANK_INBOUND || r->place == BANK_TAKEN) {
        d.drop = r->dir;
        d.drop_key = "inbound dir";
        d.staging = r->to_dir.n > 0 ? r->to_dir : r->dir;
        d.staging_key = "the move destination of inbound 'after'";
    }
    return d;
}

/* --- Lists ------------------------------------------------------------------------- */

/* A star that fails is tried again one character later; those before it never need it. */
static bool matches(const char *pattern, const char *name)
{
    const char *star = NULL;
    const char *from = NULL;
    while (*name != '\0') {
        if (*pattern == '*') {
            star = ++pattern;
            from = name;
        } else if (*pattern == *name) {
            pattern++;
            name++;
        } else if (star != NULL) {
            pattern = star;
            name = ++from;
        } else {
            return false;
        }
    }
    return pattern[strspn(pattern, "*")] == '\0';
}

/* The server's word: what can't be asked for by name is no file of ours. */
static bool is_name(struct span name)
{
    for (size_t i = 0; i < name.n; i++) {
        if (name.p[i] <= ' ' || name.p[i] > '~' || name.p[i] == '/') {
            return false;
        }
    }
    return name.n > 0 && name.n < BANK_NAME_SIZE && !span_is(name, ".") && !span_is(name, "..");
}

void bank_list_begin(struct bank_request *r)
{
    r->names = NULL;
    r->names_count = 0;
    r->has_more = false;
    r->is_cut = false;
}

static int by_text(const void *a, const void *b)
{
    return strcmp(((const struct bank_name *)a)->text, ((const struct bank_name *)b)->text);
}

void bank_list_end(struct bank_request *r)
{
    if (r->names_count > 1) {
        qsort(r->names, r->names_count, sizeof *r->names, by_text);
    }
    if (r->names_count > BANK_LIST_MAX) {
        r->names_count = BANK_LIST_MAX;
        r->has_more = true;
    }
}

/* Servers list in no order, so a page is known only behind the last name. Until then two pages are kept at most. */
void bank_list_add(struct bank_request *r, struct span name)
{
    struct bank_name found;
    if (!is_name(name) || span_cmp(name, r->after) <= 0 ||
        !matches(r->name, span_cstr(name, found.text, sizeof found.text))) {
        return;
    }
    if (r->names_count == 2 * (size_t)BANK_LIST_MAX) {
        bank_list_end(r);
    }
    if (r->has_more && by_text(&found, &r->names[BANK_LIST_MAX - 1]) > 0) {
        return;
    }
    if ((r->names_count & (r->names_count - 1)) == 0) { /* Full at each power of two. */
        size_t room = r->names_count > 0 ? 2 * r->names_count : 1;
        r->names = mem_realloc(r->names, room * sizeof *r->names);
    }
    r->names[r->names_count++] = found;
}

void bank_list_drop(struct bank_request *r)
{
    mem_free(r->names);
    bank_list_begin(r);
}

/* --- Unpacked -------------------------------------------------------------------------- */

/* RFC 9580, 4.2: the first bit of the first byte says so, and that of texts with a byte order mark, of pictures and of old
 * spreadsheets, too. But the bits behind it say of what kind the packet is, and not every kind begins a message. */
bool bank_is_message(struct span data)
{
    static const char armor[] = "-----BEGIN PGP MESSAGE";
    static const unsigned char first[] = {1, 3, 4, 8, 9, 10, 18, 20};
    unsigned byte = data.n >= sizeof armor ? data.p[0] : 0;
    unsigned kind = (byte & 0x40u) != 0 ? byte & 0x3fu : (byte & 0x3cu) >> 2;
    bool is_binary = (byte & 0x80u) != 0 && memchr(first, (int)kind, sizeof first) != NULL;
    return is_binary || (byte == '-' && memcmp(data.p, armor, sizeof armor - 1) == 0);
}

/* Name(BANK_NAME_SIZE) SHA-256 size(8) data. */
void bank_member_add(struct bytes *out, const char *name, struct span data)
{
    char text[BANK_NAME_SIZE] = {0};
    (void)snprintf(text, sizeof text, "%s", name);
    const struct sha256 sha256 = sha256_of(data);
    bytes_append(out, text, sizeof text);
    bytes_append(out, sha256.b, SHA256_SIZE);
    be64_put(bytes_extend(out, 8), data.n);
    bytes_append_span(out, data);
}

bool bank_member_next(struct span *content, struct bank_member *out)
{
    const size_t head = BANK_NAME_SIZE + SHA256_SIZE + 8;
    uint64_t size = content->n >= head ? be64_get(content->p + head - 8) : 0;
    if (content->n < head || size > content->n - head || content->p[BANK_NAME_SIZE - 1] != 0) {
        return false;
    }
    memcpy(out->name, content->p, BANK_NAME_SIZE);
    memcpy(out->sha256.b, content->p + BANK_NAME_SIZE, SHA256_SIZE);
    out->data = span_of(content->p + head, (size_t)size);
    *content = span_of(content->p + head + size, content->n - head - (size_t)size);
    return true;
}

/* --- Probes ------------------------------------------------------------------------ */

void bank_found(struct bank_request *r, enum bank_class found, const char *why)
{
    enum rename_kind rename = r->endpoint->rename;
    enum bank_class most = rename == RENAME_NONE ? BANK_CLASS_DIRECT
                           : rename == RENAME_V3 ? BANK_CLASS_HOLD
                                                 : BANK_CLASS_FULL;
    bool is_refused = rename == RENAME_POSIX && found != BANK_CLASS_FULL;
    char text[BANK_TEXT_SIZE];

    (void)snprintf(
        text, sizeof text, "%s%.200s", is_refused ? "rename: posix is set, but the server lacks it: " : "",
        found < most ? "the endpoint's rename setting limits its class (its delivery guarantee)" : why);
    memcpy(r->text, text, sizeof text);
    r->found = is_refused ? BANK_CLASS_NONE : found < most ? most : found;
    r->answer = is_refused ? BANK_FAILED : BANK_OK;
}
