#include "supervisor/banks/common/unpack.h"

#include <stdio.h>
#include <string.h>

#include <zip.h>
#include <zlib.h>

#include "proto/base/charset.h"
#include "shard/ach/inbound/wrapping.h"
#include "supervisor/banks/common/gpg.h"
#include "supervisor/banks/common/pgp_packets.h"

#define DEPTH 4 /* A file in an archive in an encrypted file: no bank goes further. */
/* With the archives in it: an empty one takes as long as others. */
#define TAKEN_MAX ((size_t)DEPTH * INBOUND_PACKED_FILES_MAX)
#define TOO_LARGE "the archive expands to more than 256 MiB. Ask the bank to split it"
#define CHUNK_BYTES (256u << 10)
#define GZIP_BITS (16 + MAX_WBITS) /* As zlib's manual has it. */

struct unpacking {
    struct bank_request *request;
    const struct bank_node *node;
    bool is_signed; /* A layer around the current data has the bank's signature. */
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

static bool inflate_all(struct unpacking *u, struct span data, struct bytes *out)
{
    z_stream z = {.next_in = (Bytef *)(uintptr_t)data.p, .avail_in = (uInt)data.n};
    int status = inflateInit2(&z, GZIP_BITS);
    if (status != Z_OK) {
        return fail(u, "there is not enough memory to unpack the archive. Free up memory on this node");
    }
    do {
        z.next_out = bytes_extend(out, CHUNK_BYTES);
        z.avail_out = CHUNK_BYTES;
        status = inflate(&z, Z_NO_FLUSH);
        out->n -= z.avail_out;
        if (status == Z_STREAM_END && !is_filler(&z)) {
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

static size_t deflated_size(struct span data, bool has_zlib_header)
{
    uint8_t ignored[4096];
    z_stream z = {.next_in = (Bytef *)(uintptr_t)data.p, .avail_in = (uInt)data.n};
    int status = inflateInit2(&z, has_zlib_header ? MAX_WBITS : -MAX_WBITS);
    while (status == Z_OK && z.total_out <= 2ul * INBOUND_SIZE_MAX_BYTES) {
        z.next_out = ignored;
        z.avail_out = sizeof ignored;
        status = inflate(&z, Z_NO_FLUSH);
    }
    (void)inflateEnd(&z);
    return status == Z_STREAM_END ? data.n - z.avail_in : data.n;
}

static bool take_gzip(struct unpacking *u, const char *name, struct span data, unsigned steps)
{
    struct bytes out = BYTES_NONE;
    bool good = inflate_all(u, data, &out) && take(u, name, span_bytes(&out), steps);
    bytes_release(&out);
    return good;
}

/* --- zip ---------------------------------------------------------------------------------------- */

static bool fail_zip(const struct unpacking *u, zip_error_t *error)
{
    char why[BANK_TEXT_SIZE];
    int code = zip_error_code_zip(error);
    if (code == ZIP_ER_NOPASSWD || code == ZIP_ER_ENCRNOTSUPP) {
        return fail(u, "the archive is password protected. Ask the bank for an unprotected archive, or for "
                       "OpenPGP encryption (setting decrypt)");
    }
    if (code == ZIP_ER_COMPNOTSUPP) {
        return fail(u,
                    "the archive uses an unsupported compression method. Ask the bank for deflate or gzip");
    }
    (void)snprintf(why, sizeof why, "the archive is damaged or truncated (%.100s). Ask the bank to resend it",
                   zip_error_strerror(error));
    return fail(u, why);
}

/* The library checks the CRC when it reaches the end. The size that the archive states is not trusted. */
static bool read_entry(struct unpacking *u, zip_t *zip, zip_uint64_t index, struct bytes *out)
{
    zip_file_t *file = zip_fopen_index(zip, index, 0);
    zip_int64_t n = 1;
    if (file == NULL) {
        return fail_zip(u, zip_get_error(zip));
    }
    while (n > 0 && out->n + u->total_bytes <= INBOUND_SIZE_MAX_BYTES) {
        n = zip_fread(file, bytes_extend(out, CHUNK_BYTES), CHUNK_BYTES);
        out->n -= CHUNK_BYTES - (n > 0 ? (size_t)n : 0);
    }
    bool good = n == 0 || (n > 0 ? fail(u, TOO_LARGE) : fail_zip(u, zip_file_get_error(file)));
    (void)zip_fclose(file);
    return good;
}

static bool take_entry(struct unpacking *u, zip_t *zip, zip_uint64_t index, unsigned steps)
{
    struct bytes out = BYTES_NONE;
    const char *name = zip_get_name(zip, index, ZIP_FL_ENC_RAW);
    if (name == NULL) {
        return fail_zip(u, zip_get_error(zip));
    }
    for (const char *slash; (slash = strpbrk(name, "/\\")) != NULL;) {
        name = slash + 1;
    }
    bool good = read_entry(u, zip, index, &out);
    bool is_directory = name[0] == '\0' && out.n == 0;
    good = good && (is_directory || take(u, name, span_bytes(&out), steps));
    bytes_release(&out);
    return good;
}

static size_t little_endian(const uint8_t *p, size_t size)
{
    size_t value = 0;
    while (size > 0) {
        value = value << 8 | p[--size];
    }
    return value;
}

/* Of several archives in a row, the library would read only one. So return where the first one ends: at the end record
 * that directly follows the directory it describes (APPNOTE 4.3.16). Without such a record, return the size of data. */
static size_t zip_size(struct span data)
{
    enum { END_SIZE = 22, ZIP64_END_SIZE = 56 + 20 };
    for (size_t at = 0; at + END_SIZE <= data.n; at++) {
        const uint8_t *p = data.p + at;
        if (p[0] != 'P' || memcmp(p, "PK\5\6", 4) != 0) {
            continue;
        }
        size_t directory_end = little_endian(p + 12, 4) + little_endian(p + 16, 4);
        size_t end = at + END_SIZE + little_endian(p + 20, 2);
        if ((directory_end == at || directory_end + ZIP64_END_SIZE == at) && end <= data.n) {
            return end;
        }
    }
    return data.n;
}

static bool take_zip(struct unpacking *u, struct span data, unsigned steps)
{
    zip_error_t error;
    zip_error_init(&error);
    zip_source_t *source = zip_source_buffer_create(data.p, data.n, 0, &error);
    zip_t *zip = source != NULL ? zip_open_from_source(source, ZIP_RDONLY, &error) : NULL;
    bool good = zip != NULL || fail_zip(u, &error);
    zip_error_fini(&error);
    if (zip == NULL) {
        zip_source_free(source);
        return false;
    }
    for (zip_int64_t i = 0; good && i < zip_get_num_entries(zip, 0); i++) {
        good = take_entry(u, zip, (zip_uint64_t)i, steps);
    }
    zip_discard(zip);
    return good;
}

/* --- Any of them -------------------------------------------------------------------------------------- */

static bool take_encrypted(struct unpacking *u, const char *name, struct span data, unsigned steps)
{
    const struct bank_request *r = u->request;
    struct gpg_opened opened = {.is_signed = u->is_signed};
    const bool was_signed = u->is_signed;
    if (r->inbound == NULL || r->inbound->decrypt.n == 0) {
        return fail(u, "the file is an OpenPGP message, but its inbound directory has no 'decrypt' setting "
                       "with your keys. Add it, and run 'shardgate inbound retry ABA N'");
    }
    bool good = gpg_open(r, u->node, data, &opened) || fail(u, opened.why);
    u->is_signed = opened.is_signed;
    good = good && take(u, name, span_bytes(&opened.content), steps);
    u->is_signed = was_signed;
    bytes_release(&opened.content);
    return good;
}

/* Take the message or archive that data begins with, and then whatever follows it, except a transmission trailer. */
static bool take_wrapped(struct unpacking *u, const char *name, struct span data, enum wrapping wrapping,
                         unsigned steps)
{
    const struct inbound_settings *d = u->request->inbound;
    bool is_archive = wrapping == WRAPPING_GZIP || wrapping == WRAPPING_ZIP;
    if (is_archive && steps == 0 && d != NULL && !d->unpacks && d->signed_by_count == 0) {
        return fail(
            u, "the file is a zip or gzip archive, but its inbound directory lacks 'unpack: true'. Add it, "
               "and run 'shardgate inbound retry ABA N'");
    }
    data = wrapping_skip_header(data);
    if (wrapping == WRAPPING_GZIP) {
        return take_gzip(u, name, data, steps + 1);
    }
    size_t size = is_archive                 ? zip_size(data)
                  : wrapping == WRAPPING_PGP ? pgp_message_size(data, deflated_size)
                                             : pgp_armor_size(data);
    const struct span first = span_of(data.p, size);
    const struct span rest = span_of(data.p + size, data.n - size);
    return (is_archive ? take_zip(u, first, steps + 1) : take_encrypted(u, name, first, steps + 1)) &&
           (wrapping_skip_header(rest).n == 0 || take(u, name, rest, steps));
}

/* Armor is text, which an editor or a transfer may have converted. */
static bool take_converted(struct unpacking *u, const char *name, struct span data, enum wrapping wrapping,
                           unsigned steps)
{
    struct bytes buffer = BYTES_NONE;
    const struct span text = charset_plain(data, &buffer);
    for (size_t i = 0; i + 1 < buffer.n; i++) {
        if (buffer.p[i] == 0xc2 && buffer.p[i + 1] == 0x85) { /* NEL, the line ending of EBCDIC. */
            buffer.p[i] = '\r';
            buffer.p[i + 1] = '\n';
        }
    }
    bool good = take_wrapped(u, name, text, wrapping, steps);
    bytes_release(&buffer);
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
    const enum wrapping wrapping = wrapping_of(data);
    const bool is_text = wrapping == WRAPPING_PGP_ARMOR || wrapping == WRAPPING_PGP_CLEARTEXT;
    if (is_text && charset_detect(data) != CHARSET_ASCII) {
        return take_converted(u, name, data, wrapping, steps);
    }
    if (wrapping != WRAPPING_NONE) {
        return take_wrapped(u, name, data, wrapping, steps);
    }
    if (u->request->inbound != NULL && u->request->inbound->signed_by_count > 0 && !u->is_signed) {
        return fail(u,
                    "the file is not signed, but its inbound directory has signed_by. It may not be from the "
                    "bank. Ask the bank whether it sent the file, and to sign it");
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
