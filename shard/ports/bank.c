#include "shard/ports/bank.h"

#include <inttypes.h>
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
        d.staging_key = "the directory that the inbound setting 'after: move' names";
    }
    return d;
}

/* --- Lists ------------------------------------------------------------------------- */

static bool is_same_character(uint8_t a, uint8_t b, bool ignores_case)
{
    bool is_letter = (a >= 'a' && a <= 'z') || (a >= 'A' && a <= 'Z');
    return a == b || (ignores_case && is_letter && (a ^ b) == ('a' ^ 'A'));
}

/* A star that fails is tried again one character later; those before it never need it. */
bool bank_name_matches(struct span pattern, struct span name, bool ignores_case)
{
    size_t p = 0, n = 0;
    size_t after_star = 0, from = 0;
    while (n < name.n) {
        if (p < pattern.n && pattern.p[p] == '*') {
            after_star = ++p;
            from = n;
        } else if (p < pattern.n && is_same_character(pattern.p[p], name.p[n], ignores_case)) {
            p++;
            n++;
        } else if (after_star != 0) {
            p = after_star;
            n = ++from;
        } else {
            return false;
        }
    }
    while (p < pattern.n && pattern.p[p] == '*') {
        p++;
    }
    return p == pattern.n;
}

void bank_name_label(struct span name, char out[static BANK_NAME_SIZE])
{
    enum { SUFFIX_SIZE = sizeof "~0123456789abcdef" };
    struct bytes label = BYTES_NONE;
    for (size_t i = 0; i < name.n; i++) {
        bool is_plain = name.p[i] >= ' ' && name.p[i] <= '~' && name.p[i] != '/';
        if (is_plain) {
            bytes_append(&label, name.p + i, 1);
        } else {
            bytes_printf(&label, "%%%02X", name.p[i]);
        }
    }
    if (label.n >= BANK_NAME_SIZE) {
        label.n = BANK_NAME_SIZE - SUFFIX_SIZE;
        bytes_printf(&label, "~%016" PRIx64, checksum_of(name, SPAN_NONE, SPAN_NONE));
    }
    (void)span_cstr(span_bytes(&label), out, BANK_NAME_SIZE);
    bytes_release(&label);
}

/* A control character could end an FTP command, and a slash would leave the directory. */
static bool is_usable(struct span name, bool must_be_plain)
{
    for (size_t i = 0; i < name.n; i++) {
        if (name.p[i] < ' ' || name.p[i] == '/' || (must_be_plain && (name.p[i] == ' ' || name.p[i] > '~'))) {
            return false;
        }
    }
    return name.n < BANK_NAME_SIZE;
}

void bank_list_begin(struct bank_request *r)
{
    r->names = NULL;
    r->names_count = 0;
    r->unmatched_count = 0;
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
static void add_entry(struct bank_request *r, struct span name, enum bank_entry kind)
{
    struct bank_name found = {.kind = kind};
    if (kind == BANK_ENTRY_UNUSABLE) {
        bank_name_label(name, found.text);
    } else {
        (void)span_cstr(name, found.text, sizeof found.text);
    }
    if (span_cmp(span_str(found.text), r->after) <= 0) {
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

void bank_list_add(struct bank_request *r, struct span name)
{
    bool is_inbound = r->place == BANK_INBOUND;
    if (name.n == 0 || span_is(name, ".") || span_is(name, "..")) {
        return;
    }
    if (!bank_name_matches(span_str(r->name), name, is_inbound)) {
        if (is_inbound && r->unmatched_count++ == 0) {
            bank_name_label(name, r->unmatched.text);
        }
    } else if (is_usable(name, !is_inbound)) {
        add_entry(r, name, BANK_ENTRY_FILE);
    } else if (is_inbound) {
        add_entry(r, name, BANK_ENTRY_UNUSABLE);
    }
}

/* Hidden directories belong to the server, such as .ssh and .snapshot. */
void bank_list_add_directory(struct bank_request *r, struct span name)
{
    if (r->place == BANK_INBOUND && name.n > 0 && name.p[0] != '.') {
        add_entry(r, name, is_usable(name, false) ? BANK_ENTRY_DIRECTORY : BANK_ENTRY_UNUSABLE);
    }
}

void bank_list_drop(struct bank_request *r)
{
    mem_free(r->names);
    bank_list_begin(r);
}

/* --- Unpacked -------------------------------------------------------------------------- */

struct span bank_unpacked_name(struct span name)
{
    static const char *const ends[] = {".pgp", ".gpg", ".asc", ".gz", ".zip"};
    for (size_t i = 0; i < sizeof ends / sizeof *ends; i++) {
        size_t n = strlen(ends[i]);
        name.n -= name.n > n && memcmp(name.p + name.n - n, ends[i], n) == 0 ? n : 0;
    }
    return name;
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
        found < most ? "the endpoint's rename setting allows only a weaker delivery guarantee (class)" : why);
    memcpy(r->text, text, sizeof text);
    r->found = is_refused ? BANK_CLASS_NONE : found < most ? most : found;
    r->answer = is_refused ? BANK_FAILED : BANK_OK;
}
