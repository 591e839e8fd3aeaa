#include "supervisor/config/cluster_yaml.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/proposal.h"
#include "proto/settings/token.h"
#include "supervisor/base/verb.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/config/calendar_yaml.h"
#include "supervisor/config/common_yaml.h"
#include "supervisor/config/endpoint_yaml.h"
#include "supervisor/config/hook_yaml.h"
#include "supervisor/config/inbound_yaml.h"
#include "supervisor/config/limits_yaml.h"
#include "supervisor/config/stream_yaml.h"

static const char *const day_words[] = {"banking-days", "every-day", NULL};
static const char *const line_end_words[] = {"lf", "crlf", "none", NULL};
static const char *const text_words[] = {"upper", "keep", NULL};
static const char *const foreign_words[] = {"refuse", "pass", NULL};
static const char *const trace_words[] = {"anew", "keep", NULL};
static const char *const required_words[] = {"no", "yes", NULL};
static const char *const unknown_words[] = {"refuse", "create", "park", NULL};

/* Runs read() on each named object of a section; counts and room come first. */
static size_t section_count(struct yaml_reader *r, const struct yaml_node *root, const char *key,
                            const struct yaml_node **section)
{
    *section = r->failed ? NULL : yaml_get(root, key);
    if (*section == NULL) {
        return 0;
    }
    if ((*section)->kind != YAML_MAP) {
        (void)yaml_fail(r, (*section)->line, "%s: names with their settings are expected", key);
        *section = NULL;
        return 0;
    }
    return (*section)->count;
}

static bool name_is_good(struct yaml_reader *r, const struct yaml_pair *pair, const char *what)
{
    char name[NAME_SIZE_MAX + 1];
    if (r->failed || catalog_is_name(pair->key)) {
        return !r->failed;
    }
    return yaml_fail(r, pair->line,
                     "%s %s: a name has 1 to %d of A-Z a-z 0-9 - _ . and begins with a letter or digit", what,
                     span_cstr(pair->key, name, sizeof name), NAME_SIZE_MAX);
}

/* The account that balances its batches. */
static bool read_offset(struct yaml_reader *r, const struct yaml_node *originator,
                        struct offset_settings *out)
{
    static const char *const known[] = {"rdfi", "account", "account_type", NULL};
    static const char *const types[] = {"checking", "savings", "ledger", NULL};
    const struct yaml_node *n = yaml_get(originator, "offset");
    struct span rdfi = SPAN_NONE;
    const char *why = "";
    int type = 0;

    if (n == NULL) {
        return true;
    }
    if (!yaml_keys(r, n, "offset", known) || !yaml_text(r, n, "rdfi", true, ABA_TEXT_SIZE - 1, &rdfi) ||
        !yaml_text(r, n, "account", true, ACCOUNT_SIZE_MAX, &out->account) ||
        !yaml_choice(r, n, "account_type", types, &type)) {
        return false;
    }
    out->account_type = type == 0 ? ACCOUNT_CHECKING : (enum account_type)type;
    return aba_parse(rdfi, &out->rdfi, &why) == SG_OK || yaml_fail(r, n->line, "offset: rdfi: %s", why);
}

static bool read_sides(struct yaml_reader *r, const struct yaml_node *originator, uint32_t *out)
{
    struct span *names = NULL;
    size_t count = 0;
    bool is_good = true;

    if (!yaml_texts(r, originator, "sides", SIDES, NAME_SIZE_MAX, &names, &count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        bool is_credit = span_is(names[i], side_name(SIDE_CREDIT));
        is_good = is_good && (is_credit || span_is(names[i], side_name(SIDE_DEBIT)));
        *out |= 1u << (is_credit ? SIDE_CREDIT : SIDE_DEBIT);
    }
    return (is_good && (count > 0 || yaml_get(originator, "sides") == NULL)) ||
           yaml_fail(r, yaml_get(originator, "sides")->line, "sides: credit, debit or both are expected");
}

static bool read_originator(struct yaml_reader *r, const struct yaml_pair *pair,
                            struct originator_settings *out)
{
    static const char *const known[] = {"company_name", "company_id", "discretionary", "federal_agency",
                                        "offset",       "sec",        "sides",         NULL};

    *out = (struct originator_settings){.name = pair->key};
    return name_is_good(r, pair, "originator") && yaml_keys(r, pair->value, "originator", known) &&
           yaml_text(r, pair->value, "company_name", true, 16, &out->company_name) &&
           yaml_text(r, pair->value, "company_id", true, 10, &out->company_id) &&
           yaml_text(r, pair->value, "discretionary", false, 20, &out->discretionary) &&
           yaml_bool(r, pair->value, "federal_agency", &out->federal_agency) &&
           read_offset(r, pair->value, &out->offset) &&
           secs_yaml_read(r, pair->value,
                          "an originator that may send nothing is taken out of the shard's originators",
                          &out->secs) &&
           read_sides(r, pair->value, &out->sides);
}

/* --- Shards ----------------------------------------------------------------------------------- */

/* The names that closes by hand take (shard/duties/windows.c): a scheduled close of that
 * name would find its window closed already. Only what people bring in is judged:
 * a shard that has such a window goes on. */
static bool is_name_by_hand(struct span name)
{
    for (size_t i = 1; i < name.n; i++) {
        if (name.p[i] < '0' || name.p[i] > '9') {
            return false;
        }
    }
    return name.n >= 2 && name.p[0] == 'M';
}

static bool read_window_name(struct yaml_reader *r, const struct yaml_node *n, struct span *out)
{
    char name[NAME_SIZE_MAX + 1];
    if (!yaml_text(r, n, "name", true, 16, out)) {
        return false;
    }
    return !is_name_by_hand(*out) ||
           yaml_fail(r, yaml_get(n, "name")->line,
                     "window %s: M and a number is the name of a close by hand, which would take this one's "
                     "place: name it otherwise (SD1, ND)",
                     span_cstr(*out, name, sizeof name));
}

static bool read_window(struct yaml_reader *r, const struct yaml_node *n, struct window_settings *out)
{
    static const char *const known[] = {"name", "close_at", "upload_by", "settles_at", NULL};

    out->upload_by_minute = -1;
    return yaml_keys(r, n, "window", known) && read_window_name(r, n, &out->name) &&
           yaml_clock(r, n, "close_at", true, &out->close_minute) &&
           yaml_clock(r, n, "upload_by", false, &out->upload_by_minute) &&
           yaml_clock(r, n, "settles_at", false, &out->settles_minute);
}

static bool read_windows(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out)
{
    static const char *const known[] = {"zone", "on", "calendar", "at", NULL};
    const struct yaml_node *n = yaml_get(shard, "windows");
    const struct yaml_node *at;
    int on = 1;

    if (n == NULL) {
        return yaml_fail(r, shard->line, "shard: the key windows is missing here");
    }
    if (!yaml_keys(r, n, "windows", known) || !yaml_text(r, n, "zone", true, 63, &out->zone) ||
        !yaml_choice(r, n, "on", day_words, &on) ||
        !yaml_text(r, n, "calendar", false, NAME_SIZE_MAX, &out->calendar)) {
        return false;
    }
    out->every_day = on == 2;
    at = yaml_get(n, "at");
    if (at == NULL) {
        return true; /* Closed by hand only. */
    }
    if (at->kind != YAML_LIST || at->count > WINDOWS_MAX) {
        return yaml_fail(r, at->line, "at: a list of at most %d windows is expected", WINDOWS_MAX);
    }
    for (size_t i = 0; i < at->count; i++) {
        if (!read_window(r, at->items[i], &out->windows[out->windows_count++])) {
            return false;
        }
    }
    return true;
}

/* "upload_late_until 17:00", "next_window" or "hold". */
static bool read_missed(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out)
{
    static const char late[] = "upload_late_until ";
    const struct yaml_node *n = yaml_get(shard, "missed_window");
    struct span text = n == NULL ? SPAN_NONE : n->text;
    out->missed = MISSED_NEXT_WINDOW;
    if (n == NULL || span_is(text, "next_window")) {
        return true;
    }
    if (span_is(text, "hold")) {
        out->missed = MISSED_HOLD;
        return true;
    }
    if (text.n != sizeof late - 1 + 5 || memcmp(text.p, late, sizeof late - 1) != 0 ||
        !yaml_clock_text(span_of(text.p + sizeof late - 1, 5), &out->late_until_minute)) {
        return yaml_fail(r, n->line,
                         "missed_window: next_window, hold or \"upload_late_until HH:MM\" is expected");
    }
    out->missed = MISSED_UPLOAD_LATE_UNTIL;
    return true;
}

static bool read_output(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out)
{
    static const char *const known[] = {"line_ends", "encoding", "filler", NULL};
    static const char *const encodings[] = {"none", "base64", NULL};
    const struct yaml_node *n = yaml_get(shard, "output");
    int ends = LINE_ENDS_LF;
    int encoding = 1;
    bool has_filler = true;

    if (n != NULL &&
        (!yaml_keys(r, n, "output", known) || !yaml_choice(r, n, "line_ends", line_end_words, &ends) ||
         !yaml_choice(r, n, "encoding", encodings, &encoding) || !yaml_bool(r, n, "filler", &has_filler))) {
        return false;
    }
    out->line_ends = (enum line_ends)ends;
    out->base64 = encoding == 2;
    out->without_filler = !has_filler;
    return true;
}

/* Zero stands for "not set", and nothing goes out on the same day before 00:01. */
static bool read_same_day_deadline(struct yaml_reader *r, const struct yaml_node *shard,
                                   struct shard_settings *out)
{
    const struct yaml_node *n = yaml_get(shard, "same_day_deadline");
    if (!yaml_clock(r, shard, "same_day_deadline", false, &out->same_day_deadline_minute)) {
        return false;
    }
    return n == NULL || out->same_day_deadline_minute > 0 ||
           yaml_fail(r, n->line, "same_day_deadline: a time from 00:01 to 23:59 is expected");
}

/* lead_days: {credit: 1, debit: 1} */
static bool read_lead_days(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out)
{
    static const char *const known[] = {"credit", "debit", NULL};
    const struct yaml_node *n = yaml_get(shard, "lead_days");
    uint64_t credit = LEAD_DAYS_CREDIT;
    uint64_t debit = LEAD_DAYS_DEBIT;

    if (n != NULL &&
        (!yaml_keys(r, n, "lead_days", known) || !yaml_number(r, n, "credit", 0, LEAD_DAYS_CREDIT, &credit) ||
         !yaml_number(r, n, "debit", 0, LEAD_DAYS_DEBIT, &debit))) {
        return false;
    }
    out->credit_later_days = LEAD_DAYS_CREDIT - (uint32_t)credit;
    out->debit_later_days = LEAD_DAYS_DEBIT - (uint32_t)debit;
    return true;
}

static bool read_replicas(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out)
{
    struct span *names = NULL;
    if (!yaml_texts(r, shard, "replicas", REPLICAS_MAX, NAME_SIZE_MAX, &names, &out->replicas_count)) {
        return false;
    }
    for (size_t i = 0; i < out->replicas_count; i++) {
        out->replicas[i] = names[i];
    }
    return true;
}

/* One node, or a list of two, of which the second leads while the first can't. */
static bool read_preferred(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out)
{
    struct span *names = NULL;
    size_t count = 0;
    if (!yaml_texts(r, shard, "preferred", 2, NAME_SIZE_MAX, &names, &count)) {
        return false;
    }
    out->preferred = count > 0 ? names[0] : SPAN_NONE;
    out->preferred_else = count > 1 ? names[1] : SPAN_NONE;
    return true;
}

static const char *const shard_keys[] = {
    "endpoint",      "destination_name",  "origin",       "origin_name",
    "odfi",          "originators",       "replicas",     "preferred",
    "windows",       "missed_window",     "file_name",    "output",
    "limits",        "balanced",          "text",         "foreign_batches",
    "trace_numbers", "same_day_deadline", "probe_before", "reference",
    "prenote_wait",  "lead_days",         "max_ahead",    "hold",
    "exposure",      "hold_when",         "refuse_after", "return_rates",
    "streams",       "screening",         "retired",      "test",
    "inbound",       "inbound_lenient",   "ack_forms",    NULL};

static bool read_shard(struct yaml_reader *r, const struct yaml_pair *pair, struct shard_settings *out)
{
    const char *why = "";
    int letters = 1;
    int foreign = 1;
    int traces = 1;
    uint64_t prenote_wait = 0;

    *out = (struct shard_settings){.line = (uint32_t)pair->line};
    if (aba_parse(pair->key, &out->routing_number, &why) != SG_OK) {
        char text[32];
        return yaml_fail(r, pair->line, "shard %s: %s", span_cstr(pair->key, text, sizeof text), why);
    }
    if (!yaml_keys(r, pair->value, "shard", shard_keys)) {
        return false;
    }
    out->file_name = span_str("ACH-{routing_number}-{date:%Y%m%d}-{window}-{modifier}.ach");
    (void)yaml_text(r, pair->value, "endpoint", true, NAME_SIZE_MAX, &out->endpoint);
    (void)yaml_text(r, pair->value, "destination_name", true, 23, &out->destination_name);
    (void)yaml_text(r, pair->value, "origin", true, 10, &out->origin);
    (void)yaml_text(r, pair->value, "origin_name", true, 23, &out->origin_name);
    (void)yaml_text(r, pair->value, "odfi", false, 8, &out->odfi);
    (void)yaml_text(r, pair->value, "file_name", false, FILE_NAME_SIZE_MAX, &out->file_name);
    (void)yaml_text(r, pair->value, "reference", false, REFERENCE_SIZE_MAX, &out->reference);
    (void)yaml_number(r, pair->value, "prenote_wait", 1, PRENOTE_WAIT_DAYS_MAX, &prenote_wait);
    (void)yaml_bool(r, pair->value, "balanced", &out->balanced);
    (void)yaml_bool(r, pair->value, "retired", &out->retired);
    (void)yaml_bool(r, pair->value, "test", &out->test);
    (void)yaml_choice(r, pair->value, "text", text_words, &letters);
    (void)yaml_choice(r, pair->value, "foreign_batches", foreign_words, &foreign);
    (void)yaml_choice(r, pair->value, "trace_numbers", trace_words, &traces);
    (void)yaml_duration(r, pair->value, "probe_before", &out->probe_before_ms);
    (void)yaml_days(r, pair->value, "max_ahead", 1, MAX_AHEAD_DAYS_MAX, &out->max_ahead_days);
    out->keep_case = letters == 2;
    out->pass_foreign = foreign == 2;
    out->keep_traces = traces == 2;
    out->prenote_wait_days = (uint32_t)prenote_wait;
    return yaml_texts(r, pair->value, "originators", SHARD_ORIGINATORS_MAX, NAME_SIZE_MAX, &out->originators,
                      &out->originators_count) &&
           yaml_texts(r, pair->value, "hold", SHARD_ORIGINATORS_MAX, NAME_SIZE_MAX, &out->hold,
                      &out->hold_count) &&
           exposure_yaml_read(r, pair->value, out) && hold_when_yaml_read(r, pair->value, out) &&
           yaml_texts(r, pair->value, "refuse_after", REFUSE_AFTER_MAX, ITEM_REASON_SIZE, &out->refuse_after,
                      &out->refuse_after_count) &&
           return_rates_yaml_read(r, pair->value, out) && streams_yaml_read(r, pair->value, out) &&
           screening_yaml_read(r, pair->value, out) && inbound_yaml_read(r, pair->value, out) &&
           ack_forms_yaml_read(r, pair->value, out) && read_replicas(r, pair->value, out) &&
           read_preferred(r, pair->value, out) && read_windows(r, pair->value, out) &&
           read_missed(r, pair->value, out) && read_output(r, pair->value, out) &&
           limits_yaml_read(r, pair->value, out) && read_same_day_deadline(r, pair->value, out) &&
           read_lead_days(r, pair->value, out);
}

/* Sections users and services: who their names' certificates may be. */
static bool read_user(struct yaml_reader *r, const struct yaml_pair *pair, const char *kind,
                      struct user_settings *out)
{
    static const char *const known[] = {"roles", "routing_numbers", "disabled", NULL};
    struct span *roles = NULL;
    size_t count = 0;
    char name[NAME_SIZE_MAX + 1];

    *out = (struct user_settings){.line = (uint32_t)pair->line};
    if (!name_is_good(r, pair, kind) || !yaml_keys(r, pair->value, kind, known) ||
        !yaml_bool(r, pair->value, "disabled", &out->disabled) ||
        !yaml_texts(r, pair->value, "roles", RIGHTS, NAME_SIZE_MAX, &roles, &count) ||
        !yaml_texts(r, pair->value, "routing_numbers", USER_SHARDS_MAX, ABA_TEXT_SIZE - 1,
                    &out->routing_numbers, &out->routing_numbers_count)) {
        return false;
    }
    (void)span_cstr(pair->key, name, sizeof name);
    out->name = span_str(arena_printf(r->arena, "%s/%s", kind, name));
    if (out->name.n > NAME_SIZE_MAX) {
        return yaml_fail(r, pair->line, "%s: the name is too long", name);
    }
    for (size_t i = 0; i < count; i++) {
        enum verb_right right = verb_right_of(roles[i]);
        if (right == RIGHT_NONE) {
            return yaml_fail(
                r, yaml_get(pair->value, "roles")->line,
                "roles: %s: submit, read, reveal, operate, release, configure, audit or admin is "
                "expected",
                span_cstr(roles[i], name, sizeof name));
        }
        out->roles |= 1u << right;
    }
    return true;
}

static void read_users(struct yaml_reader *r, const struct yaml_node *root, struct cluster_settings *out)
{
    const struct yaml_node *users;
    const struct yaml_node *services;
    size_t count = section_count(r, root, "users", &users);
    count += section_count(r, root, "services", &services);

    out->users = arena_array(r->arena, count, sizeof *out->users);
    for (size_t i = 0; users != NULL && i < users->count && !r->failed; i++) {
        (void)read_user(r, &users->pairs[i], "user", &out->users[out->users_count++]);
    }
    for (size_t i = 0; services != NULL && i < services->count && !r->failed; i++) {
        (void)read_user(r, &services->pairs[i], "service", &out->users[out->users_count++]);
    }
}

/* As export prints them: a cluster that is built anew lets in the same programs. */
static bool read_token(struct yaml_reader *r, const struct yaml_pair *pair, struct token_settings *out)
{
    static const char *const known[] = {"owner", "hash", "expires", NULL};
    struct span hash = SPAN_NONE;
    struct span last = SPAN_NONE;

    *out = (struct token_settings){.name = pair->key, .line = (uint32_t)pair->line};
    if (!yaml_keys(r, pair->value, "token", known) ||
        !yaml_text(r, pair->value, "owner", true, NAME_SIZE_MAX, &out->owner) ||
        !yaml_text(r, pair->value, "hash", true, 2 * (size_t)SHA256_SIZE, &hash) ||
        !yaml_text(r, pair->value, "expires", true, DAY_TEXT_SIZE, &last)) {
        return false;
    }
    if (!token_is_id(pair->key) || !token_hash_read(hash, &out->hash)) {
        return yaml_fail(r, pair->line,
                         "tokens: %d hexadecimal digits as name and %d as hash are expected, as 'shardgate "
                         "export' prints them; 'shardgate tokens create' makes a token",
                         TOKEN_ID_SIZE - 1, 2 * SHA256_SIZE);
    }
    return day_parse(last, &out->last) == SG_OK ||
           yaml_fail(r, pair->line, "expires: a day as YYYY-MM-DD is expected");
}

static bool read_template(struct yaml_reader *r, const struct yaml_node *defaults, struct aba *out)
{
    struct span text = SPAN_NONE;
    const char *why = "";
    return yaml_text(r, defaults, "template", false, ABA_TEXT_SIZE, &text) &&
           (text.n == 0 || aba_parse(text, out, &why) == SG_OK ||
            yaml_fail(r, yaml_get(defaults, "template")->line, "template: %s", why));
}

static bool read_all(struct yaml_reader *r, const struct yaml_node *root, struct cluster_settings *out)
{
    static const char *const known[] = {"endpoints",      "originators", "calendars", "users",
                                        "services",       "tokens",      "four_eyes", "shards",
                                        "defaults",       "hooks",       "retention", "retention_export",
                                        "rdfi_directory", NULL};
    static const char *const known_defaults[] = {"unknown_routing_number", "finalize_upgrade_after",
                                                 "audit_required", "template", NULL};
    const struct yaml_node *n;
    int unknown = 0;
    int audit = 0;

    if (!yaml_keys(r, root, "cluster configuration", known)) {
        return false;
    }
    out->endpoints = arena_array(r->arena, section_count(r, root, "endpoints", &n), sizeof *out->endpoints);
    for (size_t i = 0; n != NULL && i < n->count && !r->failed; i++) {
        (void)(name_is_good(r, &n->pairs[i], "endpoint") &&
               endpoint_yaml_read(r, &n->pairs[i], &out->endpoints[out->endpoints_count++]));
    }
    out->originators =
        arena_array(r->arena, section_count(r, root, "originators", &n), sizeof *out->originators);
    for (size_t i = 0; n != NULL && i < n->count && !r->failed; i++) {
        (void)read_originator(r, &n->pairs[i], &out->originators[out->originators_count++]);
    }
    out->calendars = arena_array(r->arena, section_count(r, root, "calendars", &n), sizeof *out->calendars);
    for (size_t i = 0; n != NULL && i < n->count && !r->failed; i++) {
        (void)(name_is_good(r, &n->pairs[i], "calendar") &&
               calendar_yaml_read(r, &n->pairs[i], &out->calendars[out->calendars_count++]));
    }
    read_users(r, root, out);
    out->tokens = arena_array(r->arena, section_count(r, root, "tokens", &n), sizeof *out->tokens);
    for (size_t i = 0; n != NULL && i < n->count && !r->failed; i++) {
        (void)read_token(r, &n->pairs[i], &out->tokens[out->tokens_count++]);
    }
    out->shards = arena_array(r->arena, section_count(r, root, "shards", &n), sizeof *out->shards);
    for (size_t i = 0; n != NULL && i < n->count && !r->failed; i++) {
        (void)read_shard(r, &n->pairs[i], &out->shards[out->shards_count++]);
    }
    (void)(!r->failed && common_yaml_read(r, root, out) && hooks_yaml_read(r, root, out));
    n = r->failed ? NULL : yaml_get(root, "defaults");
    if (n != NULL && yaml_keys(r, n, "defaults", known_defaults)) {
        (void)yaml_choice(r, n, "unknown_routing_number", unknown_words, &unknown);
        (void)yaml_duration(r, n, "finalize_upgrade_after", &out->finalize_after_ms);
        (void)yaml_choice(r, n, "audit_required", required_words, &audit);
        (void)read_template(r, n, &out->template);
    }
    out->audit = (enum audit_need)audit;
    out->unknown_routing_number = (enum unknown_policy)unknown;
    return !r->failed;
}

static int by_key_and_line(const void *a, const void *b)
{
    const struct yaml_pair *x = *(const struct yaml_pair *const *)a;
    const struct yaml_pair *y = *(const struct yaml_pair *const *)b;
    int order = span_cmp(x->key, y->key);
    return order != 0 ? order : (x->line > y->line) - (x->line < y->line);
}

static bool names_once_in(struct yaml_reader *r, const struct yaml_node *section)
{
    const struct yaml_pair **sorted = arena_array(r->arena, section->count, sizeof(*sorted));

    for (size_t i = 0; i < section->count; i++) {
        sorted[i] = &section->pairs[i];
    }
    if (section->count > 0) {
        qsort(sorted, section->count, sizeof(*sorted), by_key_and_line);
    }
    for (size_t i = 1; i < section->count; i++) {
        char name[NAME_SIZE_MAX + 1];
        if (span_eq(sorted[i - 1]->key, sorted[i]->key)) {
            return yaml_fail(r, sorted[i]->line, "%s stands here for the second time (first in line %zu)",
                             span_cstr(sorted[i]->key, name, sizeof name), sorted[i - 1]->line);
        }
    }
    return true;
}

/* Names twice under one section come as a map with a key twice. */
static bool names_once(struct yaml_reader *r, const struct yaml_node *root)
{
    for (size_t s = 0; s < root->count; s++) {
        const struct yaml_node *section = root->pairs[s].value;
        if (section->kind == YAML_MAP && !names_once_in(r, section)) {
            return false;
        }
    }
    return true;
}

enum sg_err cluster_yaml_parse(struct span text, const char *source, struct arena *a,
                               struct cluster_settings *out, char *why, size_t why_size)
{
    struct yaml_reader r = {.source = source, .arena = a, .why = why, .why_size = why_size};
    const struct yaml_node *root = yaml_load(&r, text);

    *out = (struct cluster_settings){0};
    if (root == NULL || !read_all(&r, root, out) || !names_once(&r, root)) {
        return SG_INVALID;
    }
    return SG_OK;
}
