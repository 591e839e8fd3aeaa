/* Can a program of others be reached as it is written, and does it wait for what there is? */
#include <stdio.h>
#include <string.h>

#include "proto/settings/keys.h"
#include "shard/ports/poster.h"
#include "shard/state/rows/event.h"
#include "supervisor/catalog/check.h"

/* "https://host/path": nothing that would not be sent as it stands, and no password in it. */
static bool is_url(struct span url, const char *scheme)
{
    size_t n = strlen(scheme);
    size_t host = 0;
    if (url.n <= n || memcmp(url.p, scheme, n) != 0) {
        return false;
    }
    for (size_t i = n; i < url.n; i++) {
        if (url.p[i] <= ' ' || url.p[i] > '~' || url.p[i] == '@' || url.p[i] == '#') {
            return false;
        }
        host += host == i - n && url.p[i] != '/' && url.p[i] != '?' ? 1 : 0;
    }
    return host > 0;
}

static enum sg_err check_way_to(struct judge *j, const struct hook_way *w, const char *what)
{
    if (!is_url(w->url, "https://") && !(w->insecure && is_url(w->url, "http://"))) {
        return judge_refuse(
            j,
            "%s: url: expected https://HOST/PATH, without a user name. 'insecure: true' allows http://, but "
            "anyone on the network path can then read requests and forge responses",
            what);
    }
    if (!check_is_secret_name(w->secret) || (w->ca.n > 0 && !check_is_secret_name(w->ca))) {
        return judge_refuse(
            j,
            "%s: secret and ca must be names of files in secrets_dir, with no directory and no leading dot",
            what);
    }
    return SG_OK;
}

static enum sg_err check_types(struct judge *j, const struct hook_settings *h, const char *what)
{
    char word[NAME_SIZE_MAX + 1];
    if (h->types_count + h->incoming_also_count > 0 && h->form != HOOK_FORM_ACHGATEWAY) {
        return judge_refuse(j, "%s: types and incoming_also need form: achgateway. Use kinds instead", what);
    }
    for (size_t i = 0; i < h->types_count; i++) {
        if (receipt_kind_of(h->types[i]) == RECEIPT_KINDS) {
            return judge_refuse(j,
                                "%s: types: unknown type %s. Use an achgateway event type such as ReturnFile",
                                what, span_cstr(h->types[i], word, sizeof word));
        }
    }
    for (size_t i = 0; i < h->incoming_also_count; i++) {
        enum receipt_kind kind = receipt_kind_of(h->incoming_also[i]);
        if (kind < RECEIPT_RETURNS || kind > RECEIPT_RECONCILIATION) {
            return judge_refuse(
                j,
                "%s: incoming_also: expected ReturnFile, CorrectionFile, PrenoteFile or ReconciliationFile",
                what);
        }
    }
    return SG_OK;
}

static enum sg_err check_hook(struct judge *j, const struct hook_settings *h)
{
    char what[NAME_SIZE_MAX + 8];
    char word[NAME_SIZE_MAX + 1];
    const char *why = "";
    struct aba aba;
    (void)snprintf(what, sizeof what, "hook %s", span_cstr(h->name, word, sizeof word));
    if (!catalog_is_name(h->name)) {
        return judge_refuse(
            j,
            "%s: a name must have 1 to %d letters, digits, '-', '_' or '.', and start with a letter or digit",
            what, NAME_SIZE_MAX);
    }
    for (size_t i = 0; i < h->kinds_count; i++) {
        if (!event_is_kind(h->kinds[i])) {
            return judge_refuse(j,
                                "%s: kinds: unknown event %s. Use an event name such as 'file.hold', or a "
                                "family such as 'file'",
                                what, span_cstr(h->kinds[i], word, sizeof word));
        }
    }
    for (size_t i = 0; i < h->routing_numbers_count; i++) {
        if (aba_parse(h->routing_numbers[i], &aba, &why) != SG_OK) {
            return judge_refuse(j, "%s: routing_numbers: %s: %s", what,
                                span_cstr(h->routing_numbers[i], word, sizeof word), why);
        }
    }
    if (h->retry_for_ms != 0 &&
        (h->retry_for_ms < HOOK_RETRY_FOR_MIN_MS || h->retry_for_ms > HOOK_RETRY_FOR_MAX_MS)) {
        return judge_refuse(j, "%s: retry_for: must be from 1m to 2160h", what);
    }
    enum sg_err err = check_types(j, h, what);
    /* A shard's check covers its hooks, but the catalog also stores a hook that no shard uses. */
    struct hook_settings copy = *h;
    const struct settings alone = {.level = j->level, .hooks = &copy, .hooks_count = 1};
    const struct key *newer = j->level >= LEVEL_HOOKS ? settings_find_newer_key(&alone) : NULL;
    if (err == SG_OK && newer != NULL) {
        return judge_refuse(j,
                            "%s: %s is not available before format version %u. Run: shardgate upgrade status",
                            what, newer->name, (unsigned)newer->since);
    }
    return err == SG_OK ? check_way_to(j, &h->way, what) : err;
}

enum sg_err check_hooks(struct judge *j)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < j->c->hooks_count; i++) {
        err = check_hook(j, &j->c->hooks[i]);
    }
    return err;
}

enum sg_err check_screening(struct judge *j, const struct screening_settings *s, const char *aba)
{
    char what[ABA_TEXT_SIZE + 20];
    if (s->way.url.n == 0) {
        return SG_OK;
    }
    (void)snprintf(what, sizeof what, "shard %s: screening", aba);
    if (s->deadline_ms < SCREENING_DEADLINE_MIN_MS || s->deadline_ms > SCREENING_DEADLINE_MAX_MS) {
        return judge_refuse(j, "%s: deadline: must be from 1s to 168h", what);
    }
    return check_way_to(j, &s->way, what);
}
