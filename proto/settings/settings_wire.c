/* The encodings of settings, and the rules that their ranges cannot express. */
#include "proto/settings/settings_wire.h"

#include "proto/settings/keys.h"
#include "settings.pb-c.h"

#define SETTINGS_VERSION 1

#define SAME_NUMBER(a, b) _Static_assert((int)(a) == (int)(b), "the schema's number is the program's")
SAME_NUMBER(ENDPOINT_DIRECTORY, SHARDGATE__V1__ENDPOINT_KIND__ENDPOINT_KIND_DIRECTORY);
SAME_NUMBER(ENDPOINT_PROGRAM, SHARDGATE__V1__ENDPOINT_KIND__ENDPOINT_KIND_PROGRAM);
SAME_NUMBER(CONFIRM_SIZE, SHARDGATE__V1__CONFIRM__CONFIRM_BY_SIZE);
SAME_NUMBER(CONFIRM_NONE, SHARDGATE__V1__CONFIRM__CONFIRM_BY_NOTHING);
SAME_NUMBER(CONFIRM_WITH_ACK, SHARDGATE__V1__CONFIRM_WITH__CONFIRM_WITH_AN_ACK);
SAME_NUMBER(RENAME_NONE, SHARDGATE__V1__RENAME__RENAME_BY_NONE);
SAME_NUMBER(ON_DOUBT_RESEND, SHARDGATE__V1__ON_DOUBT__ON_DOUBT_IS_RESEND);
SAME_NUMBER(FINAL_EXISTS_OVERWRITE, SHARDGATE__V1__FINAL_EXISTS__FINAL_EXISTS_IS_OVERWRITE);
SAME_NUMBER(FLUSH_REQUIRE, SHARDGATE__V1__FLUSH__FLUSH_IS_REQUIRED);
SAME_NUMBER(FLUSH_OFF, SHARDGATE__V1__FLUSH__FLUSH_IS_OFF);
SAME_NUMBER(MISSED_NEXT_WINDOW, SHARDGATE__V1__MISSED_POLICY__MISSED_POLICY_NEXT_WINDOW);
SAME_NUMBER(MISSED_HOLD, SHARDGATE__V1__MISSED_POLICY__MISSED_POLICY_HOLD);
SAME_NUMBER(LINE_ENDS_CRLF, SHARDGATE__V1__LINE_ENDS__LINE_ENDS_OF_CRLF);
SAME_NUMBER(LINE_ENDS_NONE, SHARDGATE__V1__LINE_ENDS__LINE_ENDS_OF_NONE);
SAME_NUMBER(FTP_TLS_IMPLICIT, SHARDGATE__V1__FTP_TLS__FTP_TLS_OF_IMPLICIT);
SAME_NUMBER(AUTH_KEY, SHARDGATE__V1__AUTH_KIND__AUTH_KIND_KEY);
SAME_NUMBER(AUTH_KEYBOARD, SHARDGATE__V1__AUTH_KIND__AUTH_KIND_KEYBOARD);

static bool is_text(struct span s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] < 0x20 || s.p[i] == 0x7f) {
            return false;
        }
    }
    return true;
}

/* Return true if no text field of the message has a control character. */
static bool fields_are_text(const struct wire_message *m, const void *in)
{
    for (const struct wire_field *f = m->fields; f < m->fields + m->fields_count; f++) {
        if (f->type == WIRE_SPAN &&
            !is_text(*(const struct span *)(const void *)((const uint8_t *)in + f->offset))) {
            return false;
        }
    }
    return true;
}

static bool is_name(struct span s)
{
    return s.n > 0 && s.n <= NAME_SIZE_MAX && is_text(s);
}

static bool are_names(const struct span *names, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!is_name(names[i])) {
            return false;
        }
    }
    return true;
}

static bool are_exposures(const struct exposure_settings *e, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!is_name(e[i].name) || !are_names(e[i].originators, e[i].originators_count)) {
            return false;
        }
    }
    return true;
}

static bool are_rules(const struct hold_rule *rules, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!is_name(rules[i].name)) {
            return false;
        }
    }
    return true;
}

/* --- Parts of an endpoint ------------------------------------------------ */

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
    return is_text(s->secret) && is_text(s->passphrase) && is_text(s->certificate);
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
    return is_text(s->node) && is_text(s->address);
}

static const struct wire_message source_message = {
    &shardgate__v1__node_address__descriptor,
    WIRE_TABLE(source_fields),
    .size = sizeof(struct node_address),
    .is_input = true,
    .is_valid = source_is_valid,
};

#define ROWS_AS_WIRE
#include "proto/settings/endpoint.def"
#include "proto/settings/hook.def"
#include "proto/settings/shard.def"
#undef ROWS_AS_WIRE

static bool proxy_is_valid(const void *in)
{
    const struct proxy_settings *s = in;
    return fields_are_text(&proxy_settings_message, s) && (s->user.n > 0) == (s->password.n > 0);
}

const struct wire_message proxy_settings_message = {
    &shardgate__v1__proxy_settings__descriptor,
    WIRE_TABLE(proxy_settings_fields),
    .size = sizeof(struct proxy_settings),
    .is_input = true,
    .is_valid = proxy_is_valid,
};

static bool sftp_is_valid(const void *in)
{
    const struct sftp_settings *s = in;
    for (size_t i = 0; i < s->host_keys_count; i++) {
        if (s->host_keys[i].n == 0 || s->host_keys[i].n > HOST_KEY_SIZE_MAX || !is_text(s->host_keys[i])) {
            return false;
        }
    }
    return fields_are_text(&sftp_settings_message, s);
}

const struct wire_message sftp_settings_message = {
    &shardgate__v1__sftp_settings__descriptor,
    WIRE_TABLE(sftp_settings_fields),
    .size = sizeof(struct sftp_settings),
    .is_input = true,
    .is_valid = sftp_is_valid,
};

static bool ftp_is_valid(const void *in)
{
    return fields_are_text(&ftp_settings_message, in);
}

const struct wire_message ftp_settings_message = {
    &shardgate__v1__ftp_settings__descriptor,
    WIRE_TABLE(ftp_settings_fields),
    .size = sizeof(struct ftp_settings),
    .is_input = true,
    .is_valid = ftp_is_valid,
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
    return (s->sign_with.n == 0 || is_fingerprint(s->sign_with)) && fields_are_text(&gpg_settings_message, s);
}

const struct wire_message gpg_settings_message = {
    &shardgate__v1__gpg_settings__descriptor,
    WIRE_TABLE(gpg_settings_fields),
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

/* --- Endpoint ------------------------------------------------------------ */

static const uint8_t endpoint_last[] = {0, 9, 30, 31};
CHECK_STATIC(sizeof(endpoint_last) == LEVEL_MAX + 1, "a number for each level");

static bool totals_are_valid(const struct endpoint_settings *s)
{
    bool has_file = s->confirm_with == CONFIRM_WITH_TOTALS_FILE;
    for (size_t i = 0; i < s->totals_lines_count; i++) {
        if (s->totals_lines[i].n > TOTALS_LINE_SIZE_MAX || !is_text(s->totals_lines[i])) {
            return false;
        }
    }
    return has_file == (s->totals_name.n > 0) && has_file == (s->totals_lines_count > 0);
}

static bool ack_is_valid(const struct endpoint_settings *s)
{
    bool has_ack = s->confirm_with == CONFIRM_WITH_ACK;
    return has_ack == (s->receipt_dir.n > 0) && has_ack == (s->ack_name.n > 0);
}

static bool endpoint_is_valid(const void *in)
{
    const struct endpoint_settings *s = in;
    return fields_are_text(&endpoint_settings_message, s) &&
           (s->kind == ENDPOINT_SFTP) == (s->sftp.host.n > 0) && totals_are_valid(s) && ack_is_valid(s) &&
           s->dir_fsync != FLUSH_REQUIRE && (!s->write_only || s->rename == RENAME_NONE) &&
           (s->temp_suffix.n == 0 || endpoint_suffix_is_good(s->temp_suffix)) &&
           (s->confirm_with != CONFIRM_WITH_NONE) ==
               (s->confirm_by_minute != 0 || s->confirm_within_ms != 0) &&
           (s->kind == ENDPOINT_FTP || s->kind == ENDPOINT_FTPS) == (s->ftp.host.n > 0) &&
           (s->kind == ENDPOINT_FTPS) == (s->ftp.tls != FTP_TLS_NONE);
}

const struct wire_message endpoint_settings_message = {
    &shardgate__v1__endpoint_settings__descriptor,
    WIRE_TABLE(endpoint_settings_fields),
    .size = sizeof(struct endpoint_settings),
    .version = LEVEL_MAX,
    .is_level = true,
    .last = endpoint_last,
    .is_input = true,
    .is_valid = endpoint_is_valid,
};

/* --- Originator ---------------------------------------------------------- */

#define ORIGINATOR_AT(member) offsetof(struct originator_settings, member)
static const struct wire_field originator_fields[] = {
    {2, WIRE_SPAN, ORIGINATOR_AT(name), 1, NAME_SIZE_MAX},
    {3, WIRE_SPAN, ORIGINATOR_AT(company_name), 0, COMPANY_NAME_SIZE_MAX},
    {4, WIRE_SPAN, ORIGINATOR_AT(company_id), 0, COMPANY_ID_SIZE_MAX},
    {5, WIRE_SPAN, ORIGINATOR_AT(discretionary), 0, COMPANY_DISCRETIONARY_SIZE_MAX},
    {6, WIRE_BOOL, ORIGINATOR_AT(federal_agency), 0, 1},
    {7, WIRE_U32, ORIGINATOR_AT(offset.rdfi), 0, ABA_MAX},
    {8, WIRE_SPAN, ORIGINATOR_AT(offset.account), 0, ACCOUNT_SIZE_MAX},
    {9, WIRE_U32, ORIGINATOR_AT(offset.account_type), 0, ACCOUNT_TYPES - 1},
    {10, WIRE_U32, ORIGINATOR_AT(secs), 0, (1u << SECS_ALL) - 1},
    {11, WIRE_U32, ORIGINATOR_AT(sides), 0, (1u << SIDES) - 1},
};

static bool originator_is_valid(const void *in)
{
    const struct originator_settings *s = in;
    return is_text(s->name) && is_text(s->company_name) && is_text(s->company_id) &&
           is_text(s->discretionary) && is_text(s->offset.account);
}

static const struct wire_message originator_message = {
    &shardgate__v1__originator_settings__descriptor,
    WIRE_TABLE(originator_fields),
    .size = sizeof(struct originator_settings),
    .version = SETTINGS_VERSION,
    .is_level = true,
    .is_input = true,
    .is_valid = originator_is_valid,
};

/* --- Calendar ------------------------------------------------------------ */

#define EXCEPTION_AT(member) offsetof(struct window_exception, member)
static const struct wire_field exception_fields[] = {
    {1, WIRE_DAY, EXCEPTION_AT(day), 1, WIRE_DAY_MAX},
    {2, WIRE_SPAN, EXCEPTION_AT(window), 1, WINDOW_NAME_SIZE_MAX},
    {3, WIRE_MINUTE, EXCEPTION_AT(close_minute), 0, MINUTES_A_DAY},
};

static bool exception_is_valid(const void *in)
{
    const struct window_exception *e = in;
    return is_text(e->window);
}

static const struct wire_message exception_message = {
    &shardgate__v1__window_exception__descriptor,
    WIRE_TABLE(exception_fields),
    .size = sizeof(struct window_exception),
    .is_input = true,
    .is_valid = exception_is_valid,
};

#define CALENDAR_AT(member) offsetof(struct calendar_settings, member)
static const struct wire_field calendar_fields[] = {
    {2, WIRE_SPAN, CALENDAR_AT(name), 1, NAME_SIZE_MAX},
    {3, WIRE_BOOL, CALENDAR_AT(federal_reserve), 0, 1},
    {4, WIRE_DAYS, CALENDAR_AT(extra), 0, CALENDAR_EXTRA_MAX, .beside = CALENDAR_AT(extra_count)},
    {5, WIRE_MANY, CALENDAR_AT(exceptions), 0, CALENDAR_EXCEPTIONS_MAX, &exception_message,
     CALENDAR_AT(exceptions_count)},
};

static bool calendar_is_valid(const void *in)
{
    const struct calendar_settings *s = in;
    for (size_t i = 1; i < s->exceptions_count; i++) {
        if (window_exception_order(&s->exceptions[i - 1], &s->exceptions[i]) >= 0) {
            return false;
        }
    }
    for (size_t i = 1; i < s->extra_count; i++) {
        if (s->extra[i].n <= s->extra[i - 1].n) {
            return false;
        }
    }
    return is_text(s->name);
}

static const struct wire_message calendar_message = {
    &shardgate__v1__calendar_settings__descriptor,
    WIRE_TABLE(calendar_fields),
    .size = sizeof(struct calendar_settings),
    .version = SETTINGS_VERSION,
    .is_level = true,
    .is_input = true,
    .is_valid = calendar_is_valid,
};

/* --- User ---------------------------------------------------------------- */

#define USER_AT(member) offsetof(struct user_settings, member)
static const struct wire_field user_fields[] = {
    {2, WIRE_SPAN, USER_AT(name), 1, NAME_SIZE_MAX},
    {3, WIRE_U32, USER_AT(roles), 0, ROLES_MAX},
    {4, WIRE_SPANS, USER_AT(routing_numbers), 0, USER_SHARDS_MAX, .beside = USER_AT(routing_numbers_count)},
    {5, WIRE_BOOL, USER_AT(disabled), 0, 1},
};

static bool user_is_valid(const void *in)
{
    const struct user_settings *s = in;
    return is_text(s->name) && are_names(s->routing_numbers, s->routing_numbers_count);
}

static const struct wire_message user_message = {
    &shardgate__v1__user_settings__descriptor,
    WIRE_TABLE(user_fields),
    .size = sizeof(struct user_settings),
    .version = SETTINGS_VERSION,
    .is_level = true,
    .is_input = true,
    .is_valid = user_is_valid,
};

/* --- Hooks, and parts of a shard ------------------------------------------ */

static bool window_is_valid(const void *in)
{
    const struct window_settings *window = in;
    for (size_t i = 0; i < window->name.n; i++) {
        uint8_t c = window->name.p[i];
        bool ok = (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || c == '-' ||
                  c == '_';
        if (!ok) {
            return false;
        }
    }
    return true;
}

const struct wire_message window_settings_message = {
    &shardgate__v1__window_settings__descriptor,
    WIRE_TABLE(window_settings_fields),
    .size = sizeof(struct window_settings),
    .is_input = true,
    .is_valid = window_is_valid,
};

const struct wire_message exposure_settings_message = {
    &shardgate__v1__exposure_settings__descriptor,
    WIRE_TABLE(exposure_settings_fields),
    .size = sizeof(struct exposure_settings),
    .is_input = true,
};

const struct wire_message hold_rule_message = {
    &shardgate__v1__hold_rule__descriptor,
    WIRE_TABLE(hold_rule_fields),
    .size = sizeof(struct hold_rule),
    .is_input = true,
};

static bool stream_is_valid(const void *in)
{
    const struct stream_settings *s = in;
    bool good = fields_are_text(&stream_settings_message, s);
    for (size_t i = 0; i < s->windows_count; i++) {
        good = good && s->windows[i].n <= WINDOW_NAME_SIZE_MAX && is_text(s->windows[i]);
    }
    for (size_t i = 0; i < s->originators_count; i++) {
        good = good && s->originators[i].n <= NAME_SIZE_MAX && is_text(s->originators[i]);
    }
    return good;
}

const struct wire_message stream_settings_message = {
    &shardgate__v1__stream_settings__descriptor,
    WIRE_TABLE(stream_settings_fields),
    .size = sizeof(struct stream_settings),
    .is_input = true,
    .is_valid = stream_is_valid,
};

static bool hook_is_valid(const void *in)
{
    const struct hook_settings *h = in;
    bool good = fields_are_text(&hook_settings_message, h);
    for (size_t i = 0; i < h->kinds_count; i++) {
        good = good && h->kinds[i].n <= NAME_SIZE_MAX && is_text(h->kinds[i]);
    }
    for (size_t i = 0; i < h->routing_numbers_count; i++) {
        good = good && h->routing_numbers[i].n < ABA_TEXT_SIZE && is_text(h->routing_numbers[i]);
    }
    return good;
}

const struct wire_message hook_settings_message = {
    &shardgate__v1__hook_settings__descriptor,
    WIRE_TABLE(hook_settings_fields),
    .size = sizeof(struct hook_settings),
    .is_input = true,
    .is_valid = hook_is_valid,
};

static bool screening_is_valid(const void *in)
{
    return fields_are_text(&screening_settings_message, in);
}

const struct wire_message screening_settings_message = {
    &shardgate__v1__screening_settings__descriptor,
    WIRE_TABLE(screening_settings_fields),
    .size = sizeof(struct screening_settings),
    .is_input = true,
    .is_valid = screening_is_valid,
};

static bool inbound_is_valid(const void *in)
{
    const struct inbound_settings *d = in;
    for (size_t i = 0; i < d->signed_by_count; i++) {
        if (!is_fingerprint(d->signed_by[i])) {
            return false;
        }
    }
    return fields_are_text(&inbound_settings_message, in);
}

const struct wire_message inbound_settings_message = {
    &shardgate__v1__inbound_settings__descriptor,
    WIRE_TABLE(inbound_settings_fields),
    .size = sizeof(struct inbound_settings),
    .is_input = true,
    .is_valid = inbound_is_valid,
};

const struct wire_message ack_form_message = {
    &shardgate__v1__ack_form__descriptor,
    WIRE_TABLE(ack_form_fields),
    .size = sizeof(struct ack_form),
    .is_input = true,
};

/* --- Shard --------------------------------------------------------------- */

static bool is_odfi(struct span s)
{
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] < '0' || s.p[i] > '9') {
            return false;
        }
    }
    return s.n == ODFI_SIZE || s.n == 0;
}

static bool shard_is_valid(const void *in)
{
    const struct shard_settings *s = in;
    return fields_are_text(&shard_settings_message, s) && is_odfi(s->odfi) &&
           are_names(s->originators, s->originators_count) && are_names(s->replicas, s->replicas_count) &&
           are_names(s->hold, s->hold_count) && are_exposures(s->exposure, s->exposure_count) &&
           are_rules(s->hold_when, s->hold_when_count);
}

const struct wire_message shard_settings_message = {
    &shardgate__v1__shard_settings__descriptor,
    WIRE_TABLE(shard_settings_fields),
    .size = sizeof(struct shard_settings),
    .version = SETTINGS_VERSION,
    .is_level = true,
    .is_input = true,
    .is_valid = shard_is_valid,
};

/* --- All of one shard ---------------------------------------------------- */

#define SETTINGS_AT(member) offsetof(struct settings, member)
static const struct wire_field settings_fields[] = {
    {2, WIRE_U64, SETTINGS_AT(version), 0, UINT64_MAX},
    {3, WIRE_SPAN, SETTINGS_AT(cluster), 0, NAME_SIZE_MAX},
    {4, WIRE_ONE, SETTINGS_AT(shard), 1, 1, &shard_settings_message},
    {5, WIRE_ONE, SETTINGS_AT(endpoint), 0, 1, &endpoint_settings_message, SETTINGS_AT(endpoint.name)},
    {6, WIRE_MANY, SETTINGS_AT(originators), 0, SHARD_ORIGINATORS_MAX, &originator_message,
     SETTINGS_AT(originators_count)},
    {7, WIRE_ONE, SETTINGS_AT(calendar), 0, 1, &calendar_message, SETTINGS_AT(calendar.name)},
    {8, WIRE_U32, SETTINGS_AT(retention_days), 0, RETENTION_MAX_DAYS},
    {9, WIRE_SPAN, SETTINGS_AT(rdfi.file), 0, PATH_SIZE_MAX},
    {10, WIRE_ENUM, SETTINGS_AT(rdfi.unknown), RDFI_UNSET, RDFI_REFUSE},
    {15, WIRE_MANY, SETTINGS_AT(hooks), 0, HOOKS_MAX, &hook_settings_message, SETTINGS_AT(hooks_count)},
    {16, WIRE_MANY, SETTINGS_AT(stream_endpoints), 0, STREAMS_MAX, &endpoint_settings_message,
     SETTINGS_AT(stream_endpoints_count)},
    {20, WIRE_ENUM, SETTINGS_AT(exported), EXPORT_UNSET, EXPORT_NONE},
};

static bool settings_are_valid(const void *in)
{
    const struct settings *s = in;
    return is_text(s->cluster);
}

static const struct wire_message settings_message = {
    &shardgate__v1__settings__descriptor,
    WIRE_TABLE(settings_fields),
    .size = sizeof(struct settings),
    .version = SETTINGS_VERSION,
    .is_level = true,
    .is_input = true,
    .is_valid = settings_are_valid,
};

void endpoint_settings_encode(const struct endpoint_settings *s, struct bytes *out)
{
    wire_encode(&endpoint_settings_message, s, out);
}

enum sg_err endpoint_settings_decode(struct span data, struct arena *a, struct endpoint_settings *out)
{
    return wire_decode(&endpoint_settings_message, data, WIRE_KNOWN, a, out, NULL);
}

void originator_settings_encode(const struct originator_settings *s, struct bytes *out)
{
    wire_encode(&originator_message, s, out);
}

enum sg_err originator_settings_decode(struct span data, struct arena *a, struct originator_settings *out)
{
    return wire_decode(&originator_message, data, WIRE_KNOWN, a, out, NULL);
}

void calendar_settings_encode(const struct calendar_settings *s, struct bytes *out)
{
    wire_encode(&calendar_message, s, out);
}

enum sg_err calendar_settings_decode(struct span data, struct arena *a, struct calendar_settings *out)
{
    return wire_decode(&calendar_message, data, WIRE_KNOWN, a, out, NULL);
}

void user_settings_encode(const struct user_settings *s, struct bytes *out)
{
    wire_encode(&user_message, s, out);
}

enum sg_err user_settings_decode(struct span data, struct arena *a, struct user_settings *out)
{
    return wire_decode(&user_message, data, WIRE_KNOWN, a, out, NULL);
}

void shard_settings_encode(const struct shard_settings *s, struct bytes *out)
{
    wire_encode(&shard_settings_message, s, out);
}

enum sg_err shard_settings_decode(struct span data, struct arena *a, struct shard_settings *out)
{
    return wire_decode(&shard_settings_message, data, WIRE_KNOWN, a, out, NULL);
}

void settings_encode(const struct settings *s, struct bytes *out)
{
    wire_encode(&settings_message, s, out);
}

enum sg_err settings_decode(struct span data, struct arena *a, struct settings *out)
{
    return data.n > SETTINGS_SIZE_MAX_BYTES ? SG_INVALID
                                            : wire_decode(&settings_message, data, WIRE_KNOWN, a, out, NULL);
}
