/* How files get to a bank: servers, who logs in there, and what encrypts. Encodings. */
#include "proto/settings/settings_wire.h"
#include "settings.pb-c.h"

#define SAME_NUMBER(a, b) _Static_assert((int)(a) == (int)(b), "the schema's number is the program's")
SAME_NUMBER(FTP_TLS_IMPLICIT, SHARDGATE__V1__FTP_TLS__FTP_TLS_OF_IMPLICIT);
SAME_NUMBER(AUTH_KEY, SHARDGATE__V1__AUTH_KIND__AUTH_KIND_KEY);
SAME_NUMBER(AUTH_KEYBOARD, SHARDGATE__V1__AUTH_KIND__AUTH_KIND_KEYBOARD);

bool settings_is_text(struct span s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] < 0x20 || s.p[i] == 0x7f) {
            return false;
        }
    }
    return true;
}

#define AUTH_AT(member) offsetof(struct auth_settings, member)
static const struct wire_field auth_fields[] = {
    {1, WIRE_ENUM, AUTH_AT(kind), AUTH_KEY, AUTH_KEYBOARD},
    {2, WIRE_SPAN, AUTH_AT(secret), 1, SECRET_NAME_SIZE_MAX},
    {3, WIRE_SPAN, AUTH_AT(passphrase), 0, SECRET_NAME_SIZE_MAX},
    {4, WIRE_SPAN, AUTH_AT(certificate), 0, SECRET_NAME_SIZE_MAX},
};

static bool auth_is_valid(const void *in)
{
    const struct auth_settings *s = in;
    return settings_is_text(s->secret) && settings_is_text(s->passphrase) && settings_is_text(s->certificate);
}

static const struct wire_message auth_message = {
    &shardgate__v1__auth_settings__descriptor,
    WIRE_TABLE(auth_fields),
    .size = sizeof(struct auth_settings),
    .is_input = true,
    .is_valid = auth_is_valid,
};

#define SOURCE_AT(member) offsetof(struct node_address, member)
static const struct wire_field source_fields[] = {
    {1, WIRE_SPAN, SOURCE_AT(node), 1, NAME_SIZE_MAX},
    {2, WIRE_SPAN, SOURCE_AT(address), 1, NAME_SIZE_MAX},
};

static bool source_is_valid(const void *in)
{
    const struct node_address *s = in;
    return settings_is_text(s->node) && settings_is_text(s->address);
}

static const struct wire_message source_message = {
    &shardgate__v1__node_address__descriptor,
    WIRE_TABLE(source_fields),
    .size = sizeof(struct node_address),
    .is_input = true,
    .is_valid = source_is_valid,
};

#define PROXY_AT(member) offsetof(struct proxy_settings, member)
static const struct wire_field proxy_fields[] = {
    {1, WIRE_ENUM, PROXY_AT(kind), PROXY_SOCKS5, PROXY_HTTP},
    {2, WIRE_SPAN, PROXY_AT(host), 1, HOST_SIZE_MAX},
    {3, WIRE_U32, PROXY_AT(port), 1, UINT16_MAX},
    {4, WIRE_SPAN, PROXY_AT(user), 0, USER_SIZE_MAX},
    {5, WIRE_SPAN, PROXY_AT(password), 0, SECRET_NAME_SIZE_MAX},
};

static bool proxy_is_valid(const void *in)
{
    const struct proxy_settings *s = in;
    return settings_is_text(s->host) && settings_is_text(s->user) && settings_is_text(s->password) &&
           (s->user.n > 0) == (s->password.n > 0);
}

static const struct wire_message proxy_message = {
    &shardgate__v1__proxy_settings__descriptor,
    WIRE_TABLE(proxy_fields),
    .size = sizeof(struct proxy_settings),
    .is_input = true,
    .is_valid = proxy_is_valid,
};

#define SSH_LEGACY_ROW(name, bit, text, method) {name, text, method},
const struct ssh_legacy_row ssh_legacy_rows[SSH_LEGACY_ROWS] = {SSH_LEGACY_TABLE(SSH_LEGACY_ROW)};

#define SFTP_AT(member) offsetof(struct sftp_settings, member)
static const struct wire_field sftp_fields[] = {
    {1, WIRE_SPAN, SFTP_AT(host), 1, HOST_SIZE_MAX},
    {2, WIRE_U32, SFTP_AT(port), 1, UINT16_MAX},
    {3, WIRE_SPAN, SFTP_AT(user), 1, USER_SIZE_MAX},
    {4, WIRE_MANY, SFTP_AT(auth), 1, AUTH_MAX, &auth_message, SFTP_AT(auth_count)},
    {5, WIRE_SPANS, SFTP_AT(host_keys), 0, HOST_KEYS_MAX, .beside = SFTP_AT(host_keys_count)},
    {6, WIRE_SPAN, SFTP_AT(source_address), 0, NAME_SIZE_MAX},
    {7, WIRE_I64, SFTP_AT(connect_timeout_ms), BANK_TIMEOUT_MIN_MS, BANK_TIMEOUT_MAX_MS},
    {8, WIRE_I64, SFTP_AT(request_timeout_ms), BANK_TIMEOUT_MIN_MS, BANK_TIMEOUT_MAX_MS},
    {9, WIRE_U32, SFTP_AT(connections), 1, BANK_SERVER_REQUESTS_MAX},
    {10, WIRE_MANY, SFTP_AT(source_addresses), 0, NODES_MAX, &source_message,
     SFTP_AT(source_addresses_count)},
    {11, WIRE_ONE, SFTP_AT(proxy), 0, 1, &proxy_message, SFTP_AT(proxy.host)},
    {12, WIRE_U32, SFTP_AT(legacy), 0, SSH_LEGACY_ALL},
    {13, WIRE_BOOL, SFTP_AT(without_mkdir), 0, 1},
};

static bool sftp_is_valid(const void *in)
{
    const struct sftp_settings *s = in;
    for (size_t i = 0; i < s->host_keys_count; i++) {
        if (s->host_keys[i].n == 0 || s->host_keys[i].n > HOST_KEY_SIZE_MAX ||
            !settings_is_text(s->host_keys[i])) {
            return false;
        }
    }
    return settings_is_text(s->host) && settings_is_text(s->user) && settings_is_text(s->source_address);
}

const struct wire_message sftp_settings_message = {
    &shardgate__v1__sftp_settings__descriptor,
    WIRE_TABLE(sftp_fields),
    .size = sizeof(struct sftp_settings),
    .is_input = true,
    .is_valid = sftp_is_valid,
};

#define FTP_AT(member) offsetof(struct ftp_settings, member)
static const struct wire_field ftp_fields[] = {
    {1, WIRE_SPAN, FTP_AT(host), 1, HOST_SIZE_MAX},
    {2, WIRE_U32, FTP_AT(port), 1, UINT16_MAX},
    {3, WIRE_SPAN, FTP_AT(user), 1, USER_SIZE_MAX},
    {4, WIRE_SPAN, FTP_AT(password), 1, SECRET_NAME_SIZE_MAX},
    {5, WIRE_ENUM, FTP_AT(tls), FTP_TLS_NONE, FTP_TLS_IMPLICIT},
    {6, WIRE_SPAN, FTP_AT(ca), 0, SECRET_NAME_SIZE_MAX},
    {7, WIRE_SPAN, FTP_AT(certificate), 0, SECRET_NAME_SIZE_MAX},
    {8, WIRE_SPAN, FTP_AT(key), 0, SECRET_NAME_SIZE_MAX},
    {9, WIRE_SPAN, FTP_AT(passphrase), 0, SECRET_NAME_SIZE_MAX},
    {10, WIRE_BOOL, FTP_AT(without_epsv), 0, 1},
    {11, WIRE_BOOL, FTP_AT(insecure), 0, 1},
    {12, WIRE_SPAN, FTP_AT(source_address), 0, NAME_SIZE_MAX},
    {13, WIRE_I64, FTP_AT(connect_timeout_ms), BANK_TIMEOUT_MIN_MS, BANK_TIMEOUT_MAX_MS},
    {14, WIRE_I64, FTP_AT(request_timeout_ms), BANK_TIMEOUT_MIN_MS, BANK_TIMEOUT_MAX_MS},
    {15, WIRE_U32, FTP_AT(connections), 1, BANK_SERVER_REQUESTS_MAX},
    {16, WIRE_MANY, FTP_AT(source_addresses), 0, NODES_MAX, &source_message, FTP_AT(source_addresses_count)},
    {17, WIRE_ONE, FTP_AT(proxy), 0, 1, &proxy_message, FTP_AT(proxy.host)},
};

static bool ftp_is_valid(const void *in)
{
    const struct ftp_settings *s = in;
    return settings_is_text(s->host) && settings_is_text(s->user) && settings_is_text(s->password) &&
           settings_is_text(s->ca) && settings_is_text(s->certificate) && settings_is_text(s->key) &&
           settings_is_text(s->passphrase) && settings_is_text(s->source_address);
}

const struct wire_message ftp_settings_message = {
    &shardgate__v1__ftp_settings__descriptor,
    WIRE_TABLE(ftp_fields),
    .size = sizeof(struct ftp_settings),
    .is_input = true,
    .is_valid = ftp_is_valid,
};

#define GPG_AT(member) offsetof(struct gpg_settings, member)
static const struct wire_field gpg_fields[] = {
    {1, WIRE_SPANS, GPG_AT(encrypt_to), 1, GPG_RECIPIENTS_MAX, .beside = GPG_AT(encrypt_to_count)},
    {2, WIRE_SPAN, GPG_AT(sign_with), 0, GPG_FINGERPRINT_SIZE},
    {3, WIRE_SPAN, GPG_AT(keys), 1, SECRET_NAME_SIZE_MAX},
    {4, WIRE_SPAN, GPG_AT(passphrase), 0, SECRET_NAME_SIZE_MAX},
    {5, WIRE_BOOL, GPG_AT(armor), 0, 1},
};

static bool is_fingerprint(struct span s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (!((s.p[i] >= '0' && s.p[i] <= '9') || (s.p[i] >= 'A' && s.p[i] <= 'F'))) {
            return false;
        }
    }
    return s.n == GPG_FINGERPRINT_SIZE;
}

static bool gpg_is_valid(const void *in)
{
    const struct gpg_settings *s = in;
    for (size_t i = 0; i < s->encrypt_to_count; i++) {
        if (!is_fingerprint(s->encrypt_to[i])) {
            return false;
        }
    }
    return (s->sign_with.n == 0 || is_fingerprint(s->sign_with)) && settings_is_text(s->keys) &&
           settings_is_text(s->passphrase);
}

const struct wire_message gpg_settings_message = {
    &shardgate__v1__gpg_settings__descriptor,
    WIRE_TABLE(gpg_fields),
    .size = sizeof(struct gpg_settings),
    .is_input = true,
    .is_valid = gpg_is_valid,
};

struct digest gpg_settings_digest(const struct gpg_settings *s)
{
    struct digest out = {{0}};
    struct gpg_settings what = *s;
    struct bytes text = BYTES_NONE;
    if (s->encrypt_to_count == 0) {
        return out;
    }
    what.keys = SPAN_NONE; /* Where they lie on each node changes no file. */
    what.passphrase = SPAN_NONE;
    wire_encode(&gpg_settings_message, &what, &text);
    out = digest_of(span_bytes(&text));
    bytes_release(&text);
    return out;
}
