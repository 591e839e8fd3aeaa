#include "supervisor/banks/common/gpg.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <rnp/rnp.h>
#include <rnp/rnp_err.h>

#include "proto/base/units.h"
#include "supervisor/banks/common/secret.h"

#define ZIP_LEVEL 6 /* As GnuPG's. Records of 94 characters become a tenth. */
#define SECOND_MS 1000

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

/* Names with a dot in front are those of editors and orchestrators. */
static bool import_all(struct ring *g)
{
    char dir[2 * PATH_SIZE_MAX];
    size_t count = 0;
    if (!secret_path(g->node->secrets_dir, g->settings->keys, dir, sizeof dir, g->why, sizeof g->why)) {
        return false;
    }
    DIR *d = opendir(dir);
    if (d == NULL) {
        (void)snprintf(
            g->why, sizeof g->why,
            "cannot open the key directory %.*s in this node's secrets_dir. Put the endpoint's keys there",
            (int)g->settings->keys.n, (const char *)g->settings->keys.p);
        return false;
    }
    for (const struct dirent *e; (e = readdir(d)) != NULL && count < GPG_KEY_FILES_MAX;) {
        if (e->d_name[0] != '.') {
            count++;
            import(g, dir, e->d_name);
        }
    }
    (void)closedir(d);
    return true;
}

/* --- One key -------------------------------------------------------------------------------- */

static bool refuse(struct ring *g, const char *fingerprint, const char *what)
{
    (void)snprintf(g->why, sizeof g->why, "key %.40s %.200s", fingerprint, what);
    return false;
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
        return refuse(g, fingerprint, "has an invalid self-signature. Ask the key's owner for a new export");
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
        char what[64];
        (void)snprintf(what, sizeof what, "cannot %s, or its subkey for that has expired", usage);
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
static rnp_result_t encrypt(const struct ring *g, rnp_op_encrypt_t op)
{
    rnp_result_t err = rnp_op_encrypt_set_cipher(op, "AES256");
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
        err = encrypt(&g, op);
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

bool gpg_decrypt(const struct endpoint_settings *e, struct span keys, const struct bank_node *node,
                 struct span data, struct bytes *out, char *why, size_t why_size)
{
    struct gpg_settings settings = {.keys = keys, .passphrase = e->gpg.passphrase};
    struct ring g;
    rnp_input_t input = NULL;
    rnp_output_t output = NULL;
    uint8_t *made = NULL;
    size_t size = 0;
    rnp_result_t err = RNP_ERROR_GENERIC;
    bool is_open = ring_open(&g, &settings, node);
    if (is_open) {
        err = rnp_ffi_set_pass_provider(g.ffi, give_passphrase, &g);
        err = err == RNP_SUCCESS ? rnp_input_from_memory(&input, data.p, data.n, false) : err;
        err = err == RNP_SUCCESS ? rnp_output_to_memory(&output, INBOUND_SIZE_MAX_BYTES) : err;
        err = err == RNP_SUCCESS ? rnp_decrypt(g.ffi, input, output) : err;
        err = err == RNP_SUCCESS ? rnp_output_memory_get_buf(output, &made, &size, false) : err;
    }
    if (err == RNP_SUCCESS) {
        bytes_append(out, made, size);
    } else if (err == RNP_ERROR_WRITE) {
        (void)snprintf(why, why_size,
                       "the decrypted file is larger than %u MiB. Ask the bank for smaller files",
                       INBOUND_SIZE_MAX_BYTES >> 20);
    } else {
        (void)snprintf(why, why_size, "cannot decrypt the file with the keys in %.*s: %.140s", (int)keys.n,
                       (const char *)keys.p, is_open ? rnp_result_to_string(err) : g.why);
    }
    (void)rnp_input_destroy(input);
    (void)rnp_output_destroy(output);
    ring_release(&g);
    return err == RNP_SUCCESS;
}
