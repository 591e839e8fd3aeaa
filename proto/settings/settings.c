#include "proto/settings/settings.h"

#include "proto/level.h"
#include "proto/settings/keys.h"

#define ROWS_AS_LEVELS
#include "proto/settings/endpoint.def"
#include "proto/settings/hook.def"
#include "proto/settings/shard.def"
#undef ROWS_AS_LEVELS

#define SSH_LEGACY_ROW(name, bit, text, method) {name, text, method},
const struct ssh_legacy_row ssh_legacy_rows[SSH_LEGACY_ROWS] = {SSH_LEGACY_TABLE(SSH_LEGACY_ROW)};

const struct key *settings_find_newer_key(const struct settings *s)
{
    const struct key *key = keys_find_newer(shard_settings_keys, &s->shard, s->level, NULL);
    for (size_t i = 0; i < s->hooks_count; i++) {
        key = keys_find_newer(hook_settings_keys, &s->hooks[i], s->level, key);
    }
    return keys_find_newer(endpoint_settings_keys, &s->endpoint, s->level, key);
}

const char *bank_class_name(enum bank_class c)
{
    static const char *const names[BANK_CLASSES] = {
        [BANK_CLASS_UNKNOWN] = "unknown", [BANK_CLASS_FULL] = "full", [BANK_CLASS_HOLD] = "hold",
        [BANK_CLASS_DIRECT] = "direct",   [BANK_CLASS_NONE] = "none",
    };
    return (unsigned)c < BANK_CLASSES ? names[c] : names[BANK_CLASS_UNKNOWN];
}

bool endpoint_has_classes(const struct endpoint_settings *e)
{
    return e->rename != RENAME_AUTO || e->on_doubt != ON_DOUBT_HOLD || e->final_exists != FINAL_EXISTS_HOLD ||
           e->fsync != FLUSH_AUTO || e->dir_fsync != FLUSH_AUTO || e->temp_suffix.n > 0;
}

bool endpoint_suffix_is_good(struct span suffix)
{
    static const char *const others[] = {".wit", ".dead", ".probe"};
    bool is_good = suffix.n >= 2 && suffix.n <= TEMP_SUFFIX_SIZE_MAX && suffix.p[0] == '.';
    for (size_t i = 1; i < suffix.n; i++) {
        uint8_t c = suffix.p[i];
        is_good = is_good && ((c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
                              c == '-' || c == '_' || c == '.');
    }
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        is_good = is_good && !span_is(suffix, others[i]);
    }
    return is_good;
}

bool endpoint_has_one_folder(const struct endpoint_settings *e)
{
    bool is_server = e->sftp.host.n > 0 || e->ftp.host.n > 0;
    return is_server && e->temp_suffix.n > 0 && span_eq(e->staging_dir, e->drop_dir);
}

bool endpoint_is_same_place(const struct endpoint_settings *a, const struct endpoint_settings *b)
{
    /* In one folder, the suffix takes the place of the staging directory. */
    if ((endpoint_has_one_folder(a) || endpoint_has_one_folder(b)) &&
        !span_eq(a->temp_suffix, b->temp_suffix)) {
        return false;
    }
    return a->kind == b->kind && span_eq(a->drop_dir, b->drop_dir) &&
           span_eq(a->staging_dir, b->staging_dir) && span_eq(a->sftp.host, b->sftp.host) &&
           a->sftp.port == b->sftp.port && span_eq(a->sftp.user, b->sftp.user) &&
           span_eq(a->ftp.host, b->ftp.host) && a->ftp.port == b->ftp.port &&
           span_eq(a->ftp.user, b->ftp.user);
}

struct sftp_settings settings_server(const struct ftp_settings *s)
{
    return (struct sftp_settings){.host = s->host,
                                  .port = s->port,
                                  .user = s->user,
                                  .source_address = s->source_address,
                                  .source_addresses = s->source_addresses,
                                  .source_addresses_count = s->source_addresses_count,
                                  .proxy = s->proxy,
                                  .connect_timeout_ms = s->connect_timeout_ms,
                                  .request_timeout_ms = s->request_timeout_ms,
                                  .connections = s->connections};
}

struct span settings_source(const struct sftp_settings *s, const char *node)
{
    for (size_t i = 0; i < s->source_addresses_count; i++) {
        if (span_is(s->source_addresses[i].node, node)) {
            return s->source_addresses[i].address;
        }
    }
    return s->source_address;
}

const char *inbound_kind_name(enum inbound_kind k)
{
    static const char *const names[INBOUND_KINDS] = {"auto", "returns", "reconciliation", "incoming", "acks"};
    return k < INBOUND_KINDS ? names[k] : "";
}

const char *rate_kind_name(enum rate_kind k)
{
    static const char *const names[RATE_KINDS] = {[RATE_UNAUTHORIZED] = "unauthorized",
                                                  [RATE_ADMINISTRATIVE] = "administrative",
                                                  [RATE_OVERALL] = "overall"};
    return (unsigned)k < RATE_KINDS ? names[k] : "";
}

const char *file_answer_name(enum file_answer a)
{
    static const char *const names[FILE_ANSWERS] = {
        [FILE_ANSWER_NONE] = "",
        [FILE_ANSWER_PENDED] = "pended",
        [FILE_ANSWER_REJECTED] = "rejected",
        [FILE_ANSWER_ACKNOWLEDGED] = "acknowledged",
        [FILE_ANSWER_PARTLY] = "partly",
    };
    return (unsigned)a < FILE_ANSWERS ? names[a] : "";
}

const char *confirm_with_name(enum confirm_with w)
{
    static const char *const names[] = {"none", "manual", "totals-file", "ack"};
    return (unsigned)w < sizeof names / sizeof names[0] ? names[w] : "";
}

int window_exception_order(const struct window_exception *a, const struct window_exception *b)
{
    int order = (a->day.n > b->day.n) - (a->day.n < b->day.n);
    return order != 0 ? order : span_cmp(a->window, b->window);
}

/* What may become of a file that was handed in, and files of the bank's (shard/state/files/receipt.h). */
static bool is_of_files(struct span kind)
{
    static const char *const known[] = {"file.uploaded",    "file.abandoned",       "transfer.cancelled",
                                        "transfer.refused", "transfer.quarantined", "inbound.done"};
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (span_is(kind, known[i])) {
            return true;
        }
    }
    return false;
}

bool hook_wants(const struct hook_settings *h, struct span kind)
{
    bool wants = h->kinds_count == 0;
    if (h->form == HOOK_FORM_ACHGATEWAY && !is_of_files(kind)) {
        return false;
    }
    for (size_t i = 0; !wants && i < h->kinds_count; i++) {
        struct span k = h->kinds[i];
        wants = kind.n >= k.n && span_eq(k, span_of(kind.p, k.n)) && (kind.n == k.n || kind.p[k.n] == '.');
    }
    return wants;
}

static bool hook_hears(const struct hook_settings *h, struct aba routing_number)
{
    char aba[ABA_TEXT_SIZE];
    bool hears = h->routing_numbers_count == 0;
    (void)aba_text(routing_number, aba);
    for (size_t i = 0; !hears && i < h->routing_numbers_count; i++) {
        hears = span_is(h->routing_numbers[i], aba);
    }
    return hears;
}

size_t hooks_of(const struct cluster_settings *c, struct aba routing_number, struct hook_settings *out)
{
    size_t count = 0;
    for (size_t i = 0; i < c->hooks_count; i++) {
        if (hook_hears(&c->hooks[i], routing_number)) {
            out[count] = c->hooks[i];
            out[count++].routing_numbers_count = 0;
        }
    }
    return count;
}

const struct originator_settings *settings_originator(const struct settings *s, struct span name)
{
    for (size_t i = 0; i < s->originators_count; i++) {
        if (span_eq(s->originators[i].name, name)) {
            return &s->originators[i];
        }
    }
    return NULL;
}

bool shard_fetches_returns(const struct shard_settings *s)
{
    for (size_t i = 0; i < s->inbound_count; i++) {
        if (s->inbound[i].kind == INBOUND_AUTO || s->inbound[i].kind == INBOUND_RETURNS) {
            return true;
        }
    }
    return false;
}
