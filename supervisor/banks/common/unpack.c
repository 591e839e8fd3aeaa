#include "supervisor/banks/common/unpack.h"

#include <stdio.h>
#include <string.h>

#include <zlib.h>

#include "supervisor/banks/common/gpg.h"

#define DEPTH 4 /* A file in an archive in an encrypted file: no bank goes further. */
/* With the archives in it: an empty one takes as long as others. */
#define TAKEN_MAX ((size_t)DEPTH * INBOUND_PACKED_FILES_MAX)
#define TOO_LARGE "the archive expands to more than 256 MiB. Ask the bank to split it"
#define CHUNK_BYTES (256u << 10)
#define GZIP_BITS (16 + MAX_WBITS) /* As zlib's manual has it. */
#define RAW_BITS (-MAX_WBITS)

struct unpacking {
    struct bank_request *request;
    const struct bank_node *node;
    size_t taken_count, files_count, total_bytes;
};

static bool fail(const struct unpacking *u, const char *why)
{
    u->request->answer = BANK_FAILED;
    (void)snprintf(u->request->text, sizeof u->request->text, "%s", why);
    return false;
}

static bool take(struct unpacking *u, const char *name, struct span data, unsigned steps);

/* --- zlib -------------------------------------------------------------------------------------- */

/* Some banks fill their files up to whole blocks. */
static bool is_filler(const z_stream *z)
{
    size_t i = 0;
    while (i < z->avail_in && z->next_in[i] == 0) {
        i++;
    }
    return i == z->avail_in;
}

static bool inflate_all(struct unpacking *u, struct span data, int bits, struct bytes *out)
{
    z_stream z = {.next_in = (Bytef *)(uintptr_t)data.p, .avail_in = (uInt)data.n};
    int status = inflateInit2(&z, bits);
    if (status != Z_OK) {
        return fail(u, "there is not enough memory to unpack the archive. Free up memory on this node");
    }
    do {
        z.next_out = bytes_extend(out, CHUNK_BYTES);
        z.avail_out = CHUNK_BYTES;
        status = inflate(&z, Z_NO_FLUSH);
        out->n -= z.avail_out;
        if (status == Z_STREAM_END && bits == GZIP_BITS && !is_filler(&z)) {
            status = inflateReset(&z); /* gzip files may stand in a row. */
        }
    } while (status == Z_OK && out->n + u->total_bytes <= INBOUND_SIZE_MAX_BYTES);
    (void)inflateEnd(&z);
    if (status == Z_OK) {
        return fail(u, TOO_LARGE);
    }
    return status == Z_STREAM_END ||
           fail(u, "the archive is damaged or truncated. Ask the bank to resend it");
}

static bool take_gzip(struct unpacking *u, const char *name, struct span data, unsigned steps)
{
    struct bytes out = BYTES_NONE;
    bool good = inflate_all(u, data, GZIP_BITS, &out) && take(u, name, span_bytes(&out), steps);
    bytes_release(&out);
    return good;
}

/* --- zip: APPNOTE.TXT 4.3 ------------------------------------------------------------------------- */

#define END_SIZE 22
#define ENTRY_SIZE 46
#define LOCAL_SIZE 30
enum { METHOD_STORED = 0, METHOD_DEFLATED = 8 };

static uint32_t le(const uint8_t *p, size_t n)
{
    uint32_t out = 0;
    while (n > 0) {
        out = out << 8 | p[--n];
    }
    return out;
}

/* The list of all files stands at the end, behind it only a comment. */
static const uint8_t *find_end(struct span zip)
{
    for (size_t back = END_SIZE; back <= zip.n && back <= END_SIZE + UINT16_MAX; back++) {
        const uint8_t *p = zip.p + zip.n - back;
        if (memcmp(p, "PK\5\6", 4) == 0) {
            return p;
        }
    }
    return NULL;
}

/* entry: of the list. */
static bool take_entry(struct unpacking *u, struct span zip, const uint8_t *entry, unsigned steps)
{
    char name[BANK_NAME_SIZE];
    struct bytes out = BYTES_NONE;
    uint32_t method = le(entry + 10, 2), crc = le(entry + 16, 4), size = le(entry + 20, 4),
             at = le(entry + 42, 4);
    struct span path = span_of(entry + ENTRY_SIZE, le(entry + 28, 2));
    if (path.n == 0 || path.p[path.n - 1] == '/') {
        return true; /* A directory. */
    }
    for (size_t i = 0; i < path.n; i++) {
        if (path.p[i] == '/' || path.p[i] == '\\') {
            path = span_of(path.p + i + 1, path.n - i - 1);
            i = SIZE_MAX;
        }
    }
    (void)span_cstr(path, name, sizeof name);
    if ((le(entry + 8, 2) & 1u) != 0) {
        return fail(u, "the archive is password protected. Ask the bank for an unprotected archive, or for "
                       "OpenPGP encryption (setting decrypt)");
    }
    bool fits = zip.n >= LOCAL_SIZE && at <= zip.n - LOCAL_SIZE && memcmp(zip.p + at, "PK\3\4", 4) == 0;
    size_t from = fits ? at + LOCAL_SIZE + le(zip.p + at + 26, 2) + le(zip.p + at + 28, 2) : zip.n;
    if (!fits || from > zip.n || size > zip.n - from ||
        (method != METHOD_STORED && method != METHOD_DEFLATED)) {
        return fail(u, "the archive is damaged or has an unsupported format. Ask the bank for gzip");
    }
    struct span data = span_of(zip.p + from, size);
    if (method == METHOD_DEFLATED) {
        if (!inflate_all(u, data, RAW_BITS, &out)) {
            bytes_release(&out);
            return false;
        }
        data = span_bytes(&out);
    }
    bool is_same = crc32(0, data.p, (uInt)data.n) == crc;
    bool good =
        is_same ? take(u, name, data, steps) : fail(u, "the archive is damaged. Ask the bank to resend it");
    bytes_release(&out);
    return good;
}

static bool take_zip(struct unpacking *u, struct span zip, unsigned steps)
{
    const uint8_t *end = find_end(zip);
    uint32_t count = end == NULL ? 0 : le(end + 10, 2);
    size_t at = end == NULL ? 0 : le(end + 16, 4);
    if (end == NULL) {
        return fail(u, "the archive is truncated. Ask the bank to resend it");
    }
    for (uint32_t i = 0; i < count; i++) {
        size_t left = at <= zip.n ? zip.n - at : 0;
        const uint8_t *entry = zip.p + at;
        if (left < ENTRY_SIZE || memcmp(entry, "PK\1\2", 4) != 0 || le(entry + 28, 2) > left - ENTRY_SIZE) {
            return fail(u, "the archive is damaged. Ask the bank to resend it");
        }
        if (!take_entry(u, zip, entry, steps)) {
            return false;
        }
        at += ENTRY_SIZE + le(entry + 28, 2) + le(entry + 30, 2) + le(entry + 32, 2);
    }
    return true;
}

/* --- Any of them -------------------------------------------------------------------------------------- */

static bool take_encrypted(struct unpacking *u, const char *name, struct span data, unsigned steps)
{
    const struct bank_request *r = u->request;
    struct bytes out = BYTES_NONE;
    char why[BANK_TEXT_SIZE];
    bool good =
        r->dir.n == 0
            ? fail(u,
                   "the file is encrypted, but its inbound directory has no 'decrypt' setting with your keys")
            : gpg_decrypt(r->endpoint, r->dir, u->node, data, &out, why, sizeof why) || fail(u, why);
    good = good && take(u, name, span_bytes(&out), steps);
    bytes_release(&out);
    return good;
}

static bool take(struct unpacking *u, const char *name, struct span data, unsigned steps)
{
    if (steps > DEPTH || u->files_count == INBOUND_PACKED_FILES_MAX || u->taken_count++ == TAKEN_MAX) {
        return fail(u, steps > DEPTH ? "the archives are nested too deeply. Ask the bank for the plain files"
                                     : "the archive contains more than 100 files. Ask the bank to split it");
    }
    if (data.n > INBOUND_SIZE_MAX_BYTES - u->total_bytes) { /* Its files may be the same bytes of it. */
        return fail(u, TOO_LARGE);
    }
    if (data.n >= 4 && data.p[0] == 0x1f && data.p[1] == 0x8b) {
        return take_gzip(u, name, data, steps + 1);
    }
    if (data.n >= 4 && memcmp(data.p, "PK\3\4", 4) == 0) {
        return take_zip(u, data, steps + 1);
    }
    if (bank_is_message(data)) {
        return take_encrypted(u, name, data, steps + 1);
    }
    u->files_count++;
    u->total_bytes += data.n;
    bank_member_add(&u->request->content, name, data);
    return true;
}

void unpack(struct bank_request *r, const struct bank_node *node)
{
    struct unpacking u = {.request = r, .node = node};
    r->text[0] = '\0';
    bytes_clear(&r->content);
    if (take(&u, "", r->data, 0)) {
        r->answer = BANK_OK;
    } else {
        bytes_release(&r->content);
    }
}
