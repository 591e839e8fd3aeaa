#include "supervisor/banks/common/gpg.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include <rnp/rnp.h>
#include <rnp/rnp_err.h>

#include "proto/base/units.h"
#include "shard/ach/inbound/wrapping.h"
#include "supervisor/banks/common/pgp_packets.h"
#include "supervisor/banks/common/secret.h"

#define ZIP_LEVEL 6 /* As GnuPG's. Records of 94 characters become a tenth. */
#define SECOND_MS 1000
#define SHA1_KEY \
    "is self-signed with SHA-1, which is insecure. Ask its owner for a new key, or set legacy_keys: true"

/* The keys of one endpoint, while one request needs them. */
struct ring {
    const struct gpg_settings *settings;
    const struct bank_node *node;
    rnp_ffi_t ffi;
    rnp_key_handle_t recipients[GPG_RECIPIENTS_MAX];
    size_t recipients_count;
    rnp_key_handle_t signer; /* NULL: files are not signed. */
    struct bank_key first;   /* Of these, the one that ends first. */
    char bad[144];           /* The first file that holds no key; "": all do. */
    char why[BANK_TEXT_SIZE];
};

/* --- Files with keys ---------------------------------------------------------------------- */

static void note_bad(struct ring *g, const char *name, const char *why)
{
    if (g->bad[0] == '\0') {
        (void)snprintf(g->bad, sizeof g->bad, "; the file %.48s %.80s", name, why);
    }
}

/* The library tells standard error of anything else. */
static bool is_key(const struct secret *file)
{
    uint8_t first = (uint8_t)file->text[0];
    unsigned tag = (first & 0x40u) != 0 ? first & 0x3fu : (first & 0x3fu) >> 2; /* RFC 4880, 4.2 */
    bool is_binary = (first & 0x80u) != 0 && (tag == 5 || tag == 6);
    return is_binary || strstr(file->text, "-----BEGIN PGP ") != NULL;
}

static void import(struct ring *g, const char *dir, const char *name)
{
    struct secret key;
    rnp_input_t input = NULL;
    char why[BANK_TEXT_SIZE];
    if (!secret_read_bytes(dir, span_str(name), &key, why, sizeof why)) {
        note_bad(g, name, "is unreadable, or other users can read it (run 'chmod o= FILE')");
        return;
    }
    if (!is_key(&key) ||
        rnp_input_from_memory(&input, (const uint8_t *)key.text, key.n, false) != RNP_SUCCESS ||
        rnp_import_keys(g->ffi, input, RNP_LOAD_SAVE_PUBLIC_KEYS | RNP_LOAD_SAVE_SECRET_KEYS, NULL) !=
            RNP_SUCCESS) {
        note_bad(g, name, "is not a key in the format of 'gpg --export'");
    }
    (void)rnp_input_destroy(input);
    secret_release(&key);
}

/* Import the files whose names begin with prefix, and return how many there are, or -1 if dir cannot be opened. Names with
 * a dot in front are those of editors and orchestrators. */
static int import_files(struct ring *g, const char *dir, const char *prefix)
{
    int count = 0;
    DIR *d = opendir(dir);
    if (d == NULL) {
        return -1;
    }
    for (const struct dirent *e; (e = readdir(d)) != NULL && count < GPG_KEY_FILES_MAX;) {
        if (e->d_name[0] != '.' && strncmp(e->d_name, prefix, strlen(prefix)) == 0) {
            count++;
            import(g, dir, e->d_name);
        }
    }
    (void)closedir(d);
    return count;
}

static bool import_all(struct ring *g)
{
    const struct span keys = g->settings->keys;
    char dir[2 * PATH_SIZE_MAX];
    char prefix[SECRET_NAME_SIZE_MAX + 2];
    if (!secret_path(g->node->secrets_dir, keys, dir, sizeof dir, g->why, sizeof g->why)) {
        return false;
    }
    (void)snprintf(prefix, sizeof prefix, SPAN_FMT "_", SPAN_ARG(keys));
    if (import_files(g, dir, "") >= 0 || import_files(g, g->node->secrets_dir, prefix) > 0) {
        return true;
    }
    (void)snprintf(
        g->why, sizeof g->why,
        "cannot open the key directory %.*s in this node's secrets_dir. Put the endpoint's keys there",
        (int)keys.n, (const char *)keys.p);
    return false;
}

/* --- One key -------------------------------------------------------------------------------- */

static bool refuse(struct ring *g, const char *fingerprint, const char *what)
{
    (void)snprintf(g->why, sizeof g->why, "key %.40s %.200s", fingerprint, what);
    return false;
}

/* Destroys the handle. */
static bool is_sha1(rnp_signature_handle_t signature)
{
    char *hash = NULL;
    bool is_so = signature != NULL && rnp_signature_get_hash_alg(signature, &hash) == RNP_SUCCESS &&
                 strcmp(hash, RNP_ALGNAME_SHA1) == 0;
    rnp_buffer_destroy(hash);
    (void)rnp_signature_handle_destroy(signature);
    return is_so;
}

/* Return true if the setting legacy_keys may be all that this key lacks. */
static bool needs_legacy(const struct ring *g, rnp_key_handle_t primary)
{
    rnp_uid_handle_t user = NULL;
    rnp_signature_handle_t signature = NULL;
    size_t count = 0;
    if (rnp_key_get_uid_handle_at(primary, 0, &user) == RNP_SUCCESS) {
        (void)rnp_uid_get_signature_at(user, 0, &signature); /* It stays NULL if there is none. */
        (void)rnp_uid_handle_destroy(user);
    }
    bool has_sha1 = is_sha1(signature);
    (void)rnp_key_get_subkey_count(primary, &count);
    for (size_t i = 0; i < count; i++) {
        rnp_key_handle_t subkey = NULL;
        if (rnp_key_get_subkey_at(primary, i, &subkey) == RNP_SUCCESS) {
            signature = NULL;
            (void)rnp_key_get_signature_at(subkey, 0, &signature);
            has_sha1 = is_sha1(signature) || has_sha1;
            (void)rnp_key_handle_destroy(subkey);
        }
    }
    return has_sha1 && !g->settings->has_legacy_keys;
}

/* Until when key can be used, primary and subkey together; the first of all is remembered. */
static bool is_in_time(struct ring *g, rnp_key_handle_t key, const char *fingerprint)
{
    uint64_t until_s = 0;
    bool is_revoked = false;
    char text[TIME_TEXT_SIZE];
    char what[TIME_TEXT_SIZE + 64];
    if (rnp_key_is_revoked(key, &is_revoked) == RNP_SUCCESS && is_revoked) {
        return refuse(g, fingerprint, "was revoked by its owner. Exchange new keys with the bank");
    }
    if (rnp_key_valid_till64(key, &until_s) != RNP_SUCCESS || until_s == 0) {
        return refuse(g, fingerprint,
                      needs_legacy(g, key)
                          ? SHA1_KEY
                          : "has an invalid self-signature. Ask the key's owner for a new export");
    }
    if (until_s == UINT64_MAX || until_s > INT64_MAX / SECOND_MS) {
        return true;
    }
    int64_t until_ms = (int64_t)until_s * SECOND_MS;
    if (until_s <= (uint64_t)time(NULL)) {
        (void)snprintf(what, sizeof what,
                       "expired at %s. Exchange new keys, or install a copy with a later expiration date",
                       time_text(until_ms, text));
        return refuse(g, fingerprint, what);
    }
    if (g->first.until_ms == 0 || until_ms < g->first.until_ms) {
        g->first.until_ms = until_ms;
        (void)snprintf(g->first.fingerprint, sizeof g->first.fingerprint, "%s", fingerprint);
    }
    return true;
}

/* The key, or that of its subkeys, which is for this usage. NULL: why says what is wrong with it. */
static rnp_key_handle_t find(struct ring *g, struct span name, const char *usage)
{
    char fingerprint[GPG_FINGERPRINT_SIZE + 1];
    rnp_key_handle_t primary = NULL;
    rnp_key_handle_t key = NULL;
    bool is_primary = false;
    bool has_secret = false;
    (void)span_cstr(name, fingerprint, sizeof fingerprint);
    if (rnp_locate_key(g->ffi, "fingerprint", fingerprint, &primary) != RNP_SUCCESS || primary == NULL) {
        (void)snprintf(g->why, sizeof g->why, "key %s is not in %.*s in this node's secrets_dir%s",
                       fingerprint, (int)g->settings->keys.n, (const char *)g->settings->keys.p, g->bad);
        return NULL;
    }
    if (rnp_key_is_primary(primary, &is_primary) != RNP_SUCCESS || !is_primary) {
        (void)refuse(g, fingerprint, "is a subkey. Use the fingerprint of its primary key");
    } else if (is_in_time(g, primary, fingerprint) &&
               (rnp_key_get_default_key(primary, usage, 0, &key) != RNP_SUCCESS || key == NULL)) {
        char what[128];
        (void)snprintf(what, sizeof what, "cannot %s, or its subkey for that has expired%s", usage,
                       needs_legacy(g, primary) ? " or is bound with SHA-1 (see legacy_keys)" : "");
        bool is_bare = strcmp(usage, "sign") == 0 &&
                       (rnp_key_have_secret(primary, &has_secret) != RNP_SUCCESS || !has_secret);
        (void)refuse(g, fingerprint,
                     is_bare ? "has no secret key. Export it with 'gpg --export-secret-keys'" : what);
    } else if (key != NULL && !is_in_time(g, key, fingerprint)) {
        (void)rnp_key_handle_destroy(key);
        key = NULL;
    }
    (void)rnp_key_handle_destroy(primary);
    return key;
}

/* Ours, which find() gives with its secret part only. */
static bool unlock(struct ring *g)
{
    const struct gpg_settings *s = g->settings;
    char fingerprint[GPG_FINGERPRINT_SIZE + 1];
    struct secret passphrase = {.text = NULL};
    bool is_protected = false;
    (void)span_cstr(s->sign_with, fingerprint, sizeof fingerprint);
    if (rnp_key_is_protected(g->signer, &is_protected) != RNP_SUCCESS || !is_protected) {
        return true;
    }
    if (s->passphrase.n == 0) {
        return refuse(g, fingerprint, "needs a passphrase. Set gpg: passphrase to the file that contains it");
    }
    if (!secret_read(g->node->secrets_dir, s->passphrase, &passphrase, g->why, sizeof g->why)) {
        return false;
    }
    bool is_open = rnp_key_unlock(g->signer, passphrase.text) == RNP_SUCCESS;
    secret_release(&passphrase);
    return is_open || refuse(g, fingerprint,
                             "cannot be unlocked with the passphrase in its passphrase file. Correct that "
                             "file in this node's secrets_dir");
}

/* --- All of them ------------------------------------------------------------------------------- */

static void ring_release(struct ring *g)
{
    for (size_t i = 0; i < g->recipients_count; i++) {
        (void)rnp_key_handle_destroy(g->recipients[i]);
    }
    (void)rnp_key_handle_destroy(g->signer);
    (void)rnp_ffi_destroy(g->ffi);
}

/* false: why says what is missing. Release it in any case. */
static bool ring_open(struct ring *g, const struct gpg_settings *s, const struct bank_node *node)
{
    *g = (struct ring){.settings = s, .node = node};
    if (rnp_ffi_create(&g->ffi, RNP_KEYSTORE_GPG, RNP_KEYSTORE_GPG) != RNP_SUCCESS) {
        (void)snprintf(g->why, sizeof g->why, "cannot initialize the OpenPGP library");
        return false;
    }
    /* What it has to say goes to standard error by itself. */
    int nowhere = open("/dev/null", O_WRONLY | O_CLOEXEC);
    if (nowhere >= 0) {
        (void)rnp_ffi_set_log_fd(g->ffi, nowhere);
    }
    if (s->has_legacy_keys && rnp_remove_security_rule(g->ffi, RNP_FEATURE_HASH_ALG, RNP_ALGNAME_SHA1, 0,
                                                       RNP_SECURITY_REMOVE_ALL, 0, NULL) != RNP_SUCCESS) {
        (void)snprintf(g->why, sizeof g->why, "the OpenPGP library does not allow legacy_keys");
        return false;
    }
    if (!import_all(g)) {
        return false;
    }
    for (size_t i = 0; i < s->encrypt_to_count && i < GPG_RECIPIENTS_MAX; i++) {
        rnp_key_handle_t key = find(g, s->encrypt_to[i], "encrypt");
        if (key == NULL) {
            return false;
        }
        g->recipients[g->recipients_count++] = key;
    }
    if (s->sign_with.n == 0) {
        return true;
    }
    g->signer = find(g, s->sign_with, "sign");
    return g->signer != NULL && unlock(g);
}

static void fail(struct bank_request *r, const char *why)
{
    r->answer = BANK_FAILED;
    (void)snprintf(r->text, sizeof r->text, "cannot encrypt files: %.210s", why);
}

void gpg_probe(struct bank_request *r, const struct bank_node *node)
{
    struct ring g;
    if (ring_open(&g, &r->endpoint->gpg, node)) {
        r->key = g.first;
    } else {
        fail(r, g.why);
        r->found = BANK_CLASS_UNKNOWN;
    }
    ring_release(&g);
}

/* --- Encrypting ----------------------------------------------------------------------------------- */

/* What every OpenPGP program of the last fifteen years reads. */
static rnp_result_t encrypt(const struct ring *g, rnp_op_encrypt_t op, struct span name)
{
    static const char *const ciphers[] = {[GPG_AES256] = RNP_ALGNAME_AES_256,
                                          [GPG_AES128] = RNP_ALGNAME_AES_128,
                                          [GPG_3DES] = RNP_ALGNAME_TRIPLEDES,
                                          [GPG_CAST5] = RNP_ALGNAME_CAST5};
    char text[BANK_NAME_SIZE];
    rnp_result_t err = rnp_op_encrypt_set_cipher(op, ciphers[g->settings->cipher]);
    if (err == RNP_SUCCESS && name.n > 0) {
        err = rnp_op_encrypt_set_file_name(op, span_cstr(bank_unpacked_name(name), text, sizeof text));
    }
    for (size_t i = 0; err == RNP_SUCCESS && i < g->recipients_count; i++) {
        err = rnp_op_encrypt_add_recipient(op, g->recipients[i]);
    }
    if (err == RNP_SUCCESS) {
        err = rnp_op_encrypt_set_hash(op, "SHA256");
    }
    if (err == RNP_SUCCESS && g->signer != NULL) {
        err = rnp_op_encrypt_add_signature(op, g->signer, NULL);
    }
    if (err == RNP_SUCCESS) {
        err = rnp_op_encrypt_set_compression(op, "ZIP", ZIP_LEVEL);
    }
    if (err == RNP_SUCCESS) {
        err = rnp_op_encrypt_set_armor(op, g->settings->armor);
    }
    return err == RNP_SUCCESS ? rnp_op_encrypt_execute(op) : err;
}

void gpg_encrypt(struct bank_request *r, const struct bank_node *node)
{
    struct ring g;
    rnp_input_t input = NULL;
    rnp_output_t output = NULL;
    rnp_op_encrypt_t op = NULL;
    uint8_t *made = NULL;
    size_t size = 0;
    if (!ring_open(&g, &r->endpoint->gpg, node)) {
        fail(r, g.why);
        ring_release(&g);
        return;
    }
    rnp_result_t err = rnp_input_from_memory(&input, r->data.p, r->data.n, false);
    if (err == RNP_SUCCESS) {
        err = rnp_output_to_memory(&output, ENCRYPTED_SIZE_MAX_BYTES);
    }
    if (err == RNP_SUCCESS) {
        err = rnp_op_encrypt_create(&op, g.ffi, input, output);
    }
    if (err == RNP_SUCCESS) {
        err = encrypt(&g, op, r->is_named ? span_str(r->name) : SPAN_NONE);
    }
    if (err == RNP_SUCCESS) {
        err = rnp_output_memory_get_buf(output, &made, &size, false);
    }
    if (err == RNP_SUCCESS && size > 0) {
        bytes_set(&r->content, span_of(made, size));
        r->sha256 = sha256_of(span_bytes(&r->content));
        r->answer = BANK_OK;
        r->text[0] = '\0';
    } else {
        fail(r, rnp_result_to_string(err));
    }
    (void)rnp_op_encrypt_destroy(op);
    (void)rnp_input_destroy(input);
    (void)rnp_output_destroy(output);
    ring_release(&g);
}

/* --- Decrypting ------------------------------------------------------------------------------------ */

/* Asked by the library for a key that is locked. */
static bool give_passphrase(rnp_ffi_t ffi, void *context, rnp_key_handle_t key, const char *purpose,
                            char *out, size_t out_size)
{
    const struct ring *g = context;
    struct secret passphrase = {.text = NULL};
    char why[BANK_TEXT_SIZE];
    (void)ffi;
    (void)key;
    (void)purpose;
    bool is_there = g->settings->passphrase.n > 0 &&
                    secret_read(g->node->secrets_dir, g->settings->passphrase, &passphrase, why, sizeof why);
    bool fits = is_there && passphrase.n < out_size;
    if (fits) {
        memcpy(out, passphrase.text, passphrase.n + 1);
    }
    secret_release(&passphrase);
    return fits;
}

/* One attempt to read a message. */
struct reading {
    rnp_input_t input;
    rnp_output_t output;
    rnp_op_verify_t op;
};

static void reading_release(struct reading *x)
{
    (void)rnp_op_verify_destroy(x->op);
    (void)rnp_input_destroy(x->input);
    (void)rnp_output_destroy(x->output);
    *x = (struct reading){.op = NULL};
}

/* Signatures are judged afterward, so that a bad one is not an error here. */
static rnp_result_t read_message(struct ring *g, struct span message, struct reading *x)
{
    reading_release(x);
    rnp_result_t err = rnp_input_from_memory(&x->input, message.p, message.n, false);
    err = err == RNP_SUCCESS ? rnp_output_to_memory(&x->output, INBOUND_SIZE_MAX_BYTES) : err;
    err = err == RNP_SUCCESS ? rnp_op_verify_create(&x->op, g->ffi, x->input, x->output) : err;
    err = err == RNP_SUCCESS ? rnp_op_verify_set_flags(x->op, RNP_VERIFY_IGNORE_SIGS_ON_DECRYPT) : err;
    return err == RNP_SUCCESS ? rnp_op_verify_execute(x->op) : err;
}

/* A hidden recipient has a key ID of zeros. Each of our secret keys is tried in its place. */
static rnp_result_t read_hidden(struct ring *g, struct bytes *message, struct reading *x)
{
    rnp_identifier_iterator_t ids = NULL;
    struct bytes named = BYTES_NONE;
    const char *id = NULL;
    if (rnp_identifier_iterator_create(g->ffi, &ids, "keyid") != RNP_SUCCESS) {
        return RNP_ERROR_NO_SUITABLE_KEY;
    }
    rnp_result_t err = RNP_ERROR_NO_SUITABLE_KEY;
    while (err != RNP_SUCCESS && rnp_identifier_iterator_next(ids, &id) == RNP_SUCCESS && id != NULL) {
        bytes_set(&named, span_bytes(message));
        if (pgp_name_recipient(&named, strtoull(id, NULL, 16)) &&
            read_message(g, span_bytes(&named), x) == RNP_SUCCESS) {
            err = RNP_SUCCESS;
        }
    }
    (void)rnp_identifier_iterator_destroy(ids);
    bytes_release(message); /* x may still refer to named. */
    *message = named;
    return err;
}

/* Set out to the packets of a message, without armor. A cleartext signed message keeps its armor. */
static void unwrap(struct span text, struct bytes *out)
{
    rnp_input_t input = NULL;
    rnp_output_t output = NULL;
    uint8_t *packets = NULL;
    size_t size = 0;
    bool is_decoded = wrapping_of(text) == WRAPPING_PGP_ARMOR &&
                      rnp_input_from_memory(&input, text.p, text.n, false) == RNP_SUCCESS &&
                      rnp_output_to_memory(&output, text.n) == RNP_SUCCESS &&
                      rnp_dearmor(input, output) == RNP_SUCCESS &&
                      rnp_output_memory_get_buf(output, &packets, &size, false) == RNP_SUCCESS && size > 0;
    bytes_set(out, is_decoded ? span_of(packets, size) : text); /* Reading it names what is wrong. */
    (void)rnp_input_destroy(input);
    (void)rnp_output_destroy(output);
}

static void explain(struct ring *g, const struct reading *x, rnp_result_t err,
                    char why[static BANK_TEXT_SIZE])
{
    rnp_recipient_handle_t recipient = NULL;
    char *id = NULL;
    char cause[160];
    if (err == RNP_ERROR_WRITE) {
        (void)snprintf(why, BANK_TEXT_SIZE,
                       "the decrypted file is larger than %u MiB. Ask the bank for smaller files",
                       INBOUND_SIZE_MAX_BYTES >> 20);
        return;
    }
    if (err == RNP_ERROR_NO_SUITABLE_KEY) {
        bool has_id = x->op != NULL && rnp_op_verify_get_recipient_at(x->op, 0, &recipient) == RNP_SUCCESS &&
                      rnp_recipient_get_keyid(recipient, &id) == RNP_SUCCESS;
        (void)snprintf(cause, sizeof cause,
                       "it is encrypted to %s%.16s, whose secret key is not there. Add that key, or give the "
                       "bank your current one",
                       has_id ? "key " : "a key", has_id ? id : "");
        rnp_buffer_destroy(id);
    } else if (err == RNP_ERROR_BAD_PASSWORD) {
        (void)snprintf(cause, sizeof cause,
                       "the passphrase is missing or wrong. Check the endpoint's gpg: passphrase");
    } else {
        (void)snprintf(cause, sizeof cause, "it is damaged or truncated (%.60s). Ask the bank to resend it",
                       rnp_result_to_string(err));
    }
    (void)snprintf(why, BANK_TEXT_SIZE, "cannot decrypt the file with the keys in %.*s: %s",
                   (int)(g->settings->keys.n < 48 ? g->settings->keys.n : 48),
                   (const char *)g->settings->keys.p, cause);
}

/* --- Verifying ------------------------------------------------------------------------------------- */

/* Write the fingerprint of the signer's primary key, or "" if the directory lacks that key. */
static void name_signer(rnp_op_verify_signature_t signature, char out[static GPG_FINGERPRINT_SIZE + 1])
{
    rnp_key_handle_t key = NULL;
    char *fingerprint = NULL;
    bool is_primary = false;
    out[0] = '\0';
    if (rnp_op_verify_signature_get_key(signature, &key) != RNP_SUCCESS || key == NULL) {
        return;
    }
    if (rnp_key_is_primary(key, &is_primary) == RNP_SUCCESS &&
        (is_primary ? rnp_key_get_fprint(key, &fingerprint)
                    : rnp_key_get_primary_fprint(key, &fingerprint)) == RNP_SUCCESS &&
        fingerprint != NULL) {
        (void)snprintf(out, GPG_FINGERPRINT_SIZE + 1, "%s", fingerprint);
    }
    rnp_buffer_destroy(fingerprint);
    (void)rnp_key_handle_destroy(key);
}

/* Return true if the signature is valid and made by a key of signed_by. Otherwise g->why says what is wrong. */
static bool is_by_bank(struct ring *g, const struct inbound_settings *d, rnp_op_verify_signature_t signature)
{
    char signer[GPG_FINGERPRINT_SIZE + 1];
    rnp_signature_handle_t handle = NULL;
    rnp_key_handle_t primary = NULL;
    char *id = NULL;
    bool is_listed = false;
    name_signer(signature, signer);
    for (size_t i = 0; i < d->signed_by_count; i++) {
        is_listed = is_listed || span_is(d->signed_by[i], signer);
    }
    if (rnp_op_verify_signature_get_handle(signature, &handle) == RNP_SUCCESS) {
        (void)rnp_signature_get_keyid(handle, &id); /* It stays NULL if the signature names no key. */
    }
    bool has_sha1 = is_sha1(handle) && !d->has_legacy_keys;
    bool is_good = false;
    if (signer[0] == '\0') {
        (void)refuse(
            g, id != NULL ? id : "of the signer",
            "is not in the decrypt directory. If the bank confirms its fingerprint, add it there and "
            "to signed_by");
    } else if (!is_listed) {
        (void)refuse(g, signer, "is not in signed_by. If the bank confirms this fingerprint, add it");
    } else if (rnp_locate_key(g->ffi, "fingerprint", signer, &primary) != RNP_SUCCESS || primary == NULL) {
        (void)refuse(g, signer, "is missing its primary key. Ask the bank for a new export");
    } else if (is_in_time(g, primary, signer)) {
        is_good =
            rnp_op_verify_signature_get_status(signature) == RNP_SUCCESS ||
            refuse(g, signer,
                   has_sha1 ? "signed it with SHA-1, which is insecure. Ask the bank for SHA-256, or set "
                              "legacy_keys: true"
                            : "has no valid signature of this content, so the file may have been "
                              "altered. Ask the bank to resend it");
    }
    (void)rnp_key_handle_destroy(primary);
    rnp_buffer_destroy(id);
    return is_good;
}

static bool verify(struct ring *g, const struct inbound_settings *d, rnp_op_verify_t op,
                   struct gpg_opened *out)
{
    size_t count = 0;
    if (out->is_signed || d->signed_by_count == 0 ||
        rnp_op_verify_get_signature_count(op, &count) != RNP_SUCCESS) {
        return true;
    }
    for (size_t i = 0; i < count && !out->is_signed; i++) {
        rnp_op_verify_signature_t signature = NULL;
        out->is_signed =
            rnp_op_verify_get_signature_at(op, i, &signature) == RNP_SUCCESS && is_by_bank(g, d, signature);
    }
    (void)snprintf(out->why, sizeof out->why, "cannot verify the file's signature: %.210s", g->why);
    return out->is_signed || count == 0;
}

bool gpg_open(const struct bank_request *r, const struct bank_node *node, struct span data,
              struct gpg_opened *out)
{
    const struct inbound_settings *d = r->inbound;
    const struct gpg_settings settings = {
        .keys = d->decrypt, .passphrase = r->endpoint->gpg.passphrase, .has_legacy_keys = d->has_legacy_keys};
    struct ring g;
    struct reading x = {.op = NULL};
    struct bytes message = BYTES_NONE;
    uint8_t *made = NULL;
    size_t size = 0;
    if (!ring_open(&g, &settings, node)) {
        (void)snprintf(out->why, sizeof out->why, "cannot decrypt the file: %.210s", g.why);
        ring_release(&g);
        return false;
    }
    unwrap(data, &message);
    rnp_result_t err = rnp_ffi_set_pass_provider(g.ffi, give_passphrase, &g);
    err = err == RNP_SUCCESS ? read_message(&g, span_bytes(&message), &x) : err;
    err = err == RNP_ERROR_NO_SUITABLE_KEY ? read_hidden(&g, &message, &x) : err;
    /* A message that is only signed fails if no signature is valid. verify() then names the cause. */
    bool is_unverified = err == RNP_ERROR_SIGNATURE_INVALID;
    bool good = (err == RNP_SUCCESS || is_unverified) && verify(&g, d, x.op, out);
    if (good && is_unverified) {
        (void)snprintf(
            out->why, sizeof out->why,
            "cannot verify the file's signature. Add the bank's public key to the decrypt directory, "
            "or ask the bank to resend the file");
        good = false;
    } else if (good) {
        err = rnp_output_memory_get_buf(x.output, &made, &size, false);
        good = err == RNP_SUCCESS;
        bytes_append(&out->content, made, good ? size : 0);
    }
    if (err != RNP_SUCCESS && !is_unverified) {
        explain(&g, &x, err, out->why);
    }
    reading_release(&x);
    bytes_release(&message);
    ring_release(&g);
    return good;
}
