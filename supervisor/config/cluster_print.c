/* The cluster configuration as YAML text, in the form that apply takes. */
#include <string.h>

#include "proto/proposal.h"
#include "proto/settings/token.h"
#include "supervisor/base/verb.h"
#include "supervisor/config/calendar_yaml.h"
#include "supervisor/config/cluster_yaml.h"
#include "supervisor/config/endpoint_yaml.h"
#include "supervisor/config/hook_yaml.h"
#include "supervisor/config/inbound_yaml.h"
#include "supervisor/config/limits_yaml.h"
#include "supervisor/config/stream_yaml.h"

static void name_line(struct bytes *out, struct span name)
{
    bytes_printf(out, "  ");
    yaml_print_text(out, name);
    bytes_printf(out, ":\n");
}

/* What an originator may send, where that is not all. */
static void print_allowed(const struct originator_settings *o, struct bytes *out)
{
    struct span names[SECS_ALL];
    size_t count = 0;

    for (unsigned i = SEC_NONE + 1; i < SECS_ALL; i++) {
        if ((o->secs & 1u << i) != 0) {
            names[count++] = span_str(sec_name((enum sec)i));
        }
    }
    yaml_print_list(out, "sec", names, count);
    count = 0;
    for (unsigned i = SIDE_NONE + 1; i < SIDES; i++) {
        if ((o->sides & 1u << i) != 0) {
            names[count++] = span_str(side_name((enum side)i));
        }
    }
    yaml_print_list(out, "sides", names, count);
}

static void print_windows(const struct shard_settings *s, struct bytes *out)
{
    bytes_printf(out, "    windows:\n");
    yaml_print_field(out, "      ", "zone", s->zone);
    bytes_printf(out, "      on: %s\n", s->every_day ? "every-day" : "banking-days");
    yaml_print_field(out, "      ", "calendar", s->calendar);
    bytes_printf(out, "%s", s->windows_count > 0 ? "      at:\n" : "");
    for (size_t i = 0; i < s->windows_count; i++) {
        const struct window_settings *w = &s->windows[i];
        bytes_printf(out, "        - {name: ");
        yaml_print_text(out, w->name);
        bytes_printf(out, ", close_at: \"%02d:%02d\"", w->close_minute / 60, w->close_minute % 60);
        if (w->upload_by_minute >= 0) {
            bytes_printf(out, ", upload_by: \"%02d:%02d\"", w->upload_by_minute / 60,
                         w->upload_by_minute % 60);
        }
        if (w->settles_minute > 0) {
            bytes_printf(out, ", settles_at: \"%02d:%02d\"", w->settles_minute / 60, w->settles_minute % 60);
        }
        bytes_printf(out, "}\n");
    }
}

static void print_shard(const struct shard_settings *s, struct bytes *out)
{
    static const char *const line_ends[] = {"", "lf", "crlf", "none"};
    char aba[ABA_TEXT_SIZE];

    name_line(out, span_str(aba_text(s->routing_number, aba)));
    yaml_print_field(out, "    ", "endpoint", s->endpoint);
    yaml_print_field(out, "    ", "destination_name", s->destination_name);
    yaml_print_field(out, "    ", "origin", s->origin);
    yaml_print_field(out, "    ", "origin_name", s->origin_name);
    yaml_print_field(out, "    ", "odfi", s->odfi);
    yaml_print_list(out, "originators", s->originators, s->originators_count);
    yaml_print_list(out, "hold", s->hold, s->hold_count);
    exposure_yaml_print(s, out);
    hold_when_yaml_print(s, out);
    yaml_print_list(out, "refuse_after", s->refuse_after, s->refuse_after_count);
    return_rates_yaml_print(s, out);
    screening_yaml_print(s, out);
    yaml_print_list(out, "replicas", s->replicas, s->replicas_count);
    if (s->preferred_else.n > 0) {
        yaml_print_list(out, "preferred", (const struct span[]){s->preferred, s->preferred_else}, 2);
    } else {
        yaml_print_field(out, "    ", "preferred", s->preferred);
    }
    print_windows(s, out);
    streams_yaml_print(s, out);
    inbound_yaml_print(s, out);
    ack_forms_yaml_print(s, out);
    if (s->missed == MISSED_UPLOAD_LATE_UNTIL) {
        bytes_printf(out, "    missed_window: upload_late_until %02d:%02d\n", s->late_until_minute / 60,
                     s->late_until_minute % 60);
    } else {
        bytes_printf(out, "    missed_window: %s\n", s->missed == MISSED_HOLD ? "hold" : "next_window");
    }
    yaml_print_field(out, "    ", "file_name", s->file_name);
    bytes_printf(out, "    output: {line_ends: %s, encoding: %s%s}\n", line_ends[s->line_ends],
                 s->base64 ? "base64" : "none", s->without_filler ? ", filler: false" : "");
    bytes_printf(out, "    limits: {max_lines: %u, max_file_cents: %lld, same_day_max_cents: %lld}\n",
                 s->max_lines, (long long)s->max_file_cents.n, (long long)s->same_day_max.n);
    if (s->same_day_deadline_minute > 0) {
        bytes_printf(out, "    same_day_deadline: \"%02d:%02d\"\n", s->same_day_deadline_minute / 60,
                     s->same_day_deadline_minute % 60);
    }
    if (s->probe_before_ms > 0) {
        bytes_printf(out, "    probe_before: %lldms\n", (long long)s->probe_before_ms);
    }
    if (s->prenote_wait_days > 0) {
        bytes_printf(out, "    prenote_wait: %u\n", s->prenote_wait_days);
    }
    if (s->credit_later_days + s->debit_later_days > 0) {
        bytes_printf(out, "    lead_days: {credit: %u, debit: %u}\n", LEAD_DAYS_CREDIT - s->credit_later_days,
                     LEAD_DAYS_DEBIT - s->debit_later_days);
    }
    if (s->max_ahead_days > 0) {
        bytes_printf(out, "    max_ahead: %ud\n", s->max_ahead_days);
    }
    bytes_printf(out, "    text: %s\n", s->keep_case ? "keep" : "upper");
    bytes_printf(out, "%s", s->keep_traces ? "    trace_numbers: keep\n" : "");
    if (s->pass_foreign) {
        bytes_printf(out, "    foreign_batches: pass\n");
    }
    yaml_print_field(out, "    ", "reference", s->reference);
    bytes_printf(out, "    balanced: %s\n", s->balanced ? "true" : "false");
    bytes_printf(out, "%s%s", s->retired ? "    retired: true\n" : "", s->test ? "    test: true\n" : "");
}

/* kind: "user/"; its section, if there is anybody of that kind. */
static void print_users(const struct cluster_settings *c, const char *section, const char *kind,
                        struct bytes *out)
{
    bool is_first = true;

    for (size_t i = 0; i < c->users_count; i++) {
        const struct user_settings *u = &c->users[i];
        size_t n = strlen(kind);
        if (u->name.n <= n || memcmp(u->name.p, kind, n) != 0) {
            continue;
        }
        bytes_printf(out, "%s", is_first ? section : "");
        is_first = false;
        name_line(out, span_of(u->name.p + n, u->name.n - n));
        bytes_printf(out, "    roles: [");
        const char *comma = "";
        for (unsigned right = RIGHT_NONE + 1; right < RIGHTS; right++) {
            if ((u->roles & 1u << right) != 0) {
                bytes_printf(out, "%s%s", comma, verb_right_name((enum verb_right)right));
                comma = ", ";
            }
        }
        bytes_printf(out, "]\n%s", u->disabled ? "    disabled: true\n" : "");
        yaml_print_list(out, "routing_numbers", u->routing_numbers, u->routing_numbers_count);
    }
}

static void print_tokens(const struct cluster_settings *c, struct bytes *out)
{
    bytes_printf(out, "%s", c->tokens_count > 0 ? "tokens:\n" : "");
    for (size_t i = 0; i < c->tokens_count; i++) {
        const struct token_settings *t = &c->tokens[i];
        char hash[2 * SHA256_SIZE + 1];
        char last[DAY_TEXT_SIZE];
        name_line(out, t->name);
        yaml_print_field(out, "    ", "owner", t->owner);
        bytes_printf(out, "    hash: \"%s\"\n    expires: %s\n",
                     hex_text(span_of(t->hash.b, SHA256_SIZE), hash), day_text(t->last, last));
    }
}

static void print_defaults(const struct cluster_settings *c, struct bytes *out)
{
    char aba[ABA_TEXT_SIZE];
    bytes_printf(out, "defaults: {unknown_routing_number: %s",
                 c->unknown_routing_number == UNKNOWN_PARK     ? "park"
                 : c->unknown_routing_number == UNKNOWN_CREATE ? "create"
                                                               : "refuse");
    if (c->template.n != 0) {
        bytes_printf(out, ", template: \"%s\"", aba_text(c->template, aba));
    }
    if (c->finalize_after_ms != 0) {
        bytes_printf(out, ", finalize_upgrade_after: %lldms", (long long)c->finalize_after_ms);
    }
    if (c->audit != AUDIT_NEED_UNSET) {
        bytes_printf(out, ", audit_required: %s", c->audit == AUDIT_REQUIRED ? "yes" : "no");
    }
    bytes_printf(out, "}\n");
}

void cluster_yaml_print(const struct cluster_settings *c, struct bytes *out)
{
    bytes_printf(out, "%s", c->endpoints_count > 0 ? "endpoints:\n" : "");
    for (size_t i = 0; i < c->endpoints_count; i++) {
        name_line(out, c->endpoints[i].name);
        endpoint_yaml_print(&c->endpoints[i], out);
    }
    bytes_printf(out, "%s", c->originators_count > 0 ? "originators:\n" : "");
    for (size_t i = 0; i < c->originators_count; i++) {
        const struct originator_settings *o = &c->originators[i];
        name_line(out, o->name);
        yaml_print_field(out, "    ", "company_name", o->company_name);
        yaml_print_field(out, "    ", "company_id", o->company_id);
        yaml_print_field(out, "    ", "discretionary", o->discretionary);
        if (o->offset.rdfi.n != 0) {
            char rdfi[ABA_TEXT_SIZE];
            bytes_printf(out, "    offset: {rdfi: \"%s\", account: ", aba_text(o->offset.rdfi, rdfi));
            yaml_print_text(out, o->offset.account);
            bytes_printf(out, ", account_type: %s}\n", account_type_name(o->offset.account_type));
        }
        bytes_printf(out, "%s", o->federal_agency ? "    federal_agency: true\n" : "");
        print_allowed(o, out);
    }
    bytes_printf(out, "%s", c->calendars_count > 0 ? "calendars:\n" : "");
    for (size_t i = 0; i < c->calendars_count; i++) {
        name_line(out, c->calendars[i].name);
        calendar_yaml_print(&c->calendars[i], out);
    }
    print_users(c, "users:\n", "user/", out);
    print_users(c, "services:\n", "service/", out);
    print_tokens(c, out);
    for (unsigned k = 0; k < EYES_CLASSES && c->four_eyes != 0; k++) {
        bool is_first = (c->four_eyes & ((1u << k) - 1)) == 0;
        if ((c->four_eyes & 1u << k) != 0) {
            bytes_printf(out, "%s%s", is_first ? "four_eyes: [" : ", ", eyes_class_name((enum eyes_class)k));
        }
    }
    bytes_printf(out, "%s", c->four_eyes != 0 ? "]\n" : "");
    if (c->retention_days != 0) {
        bytes_printf(out, "retention: %ud\n", c->retention_days);
    }
    if (c->exported != EXPORT_UNSET) {
        bytes_printf(out, "retention_export: %s\n", c->exported == EXPORT_NONE ? "none" : "first");
    }
    if (c->rdfi.unknown == RDFI_OFF) {
        bytes_printf(out, "rdfi_directory: off\n");
    } else if (c->rdfi.unknown != RDFI_UNSET) {
        bytes_printf(out, "rdfi_directory: {file: ");
        yaml_print_text(out, c->rdfi.file);
        bytes_printf(out, ", unknown: %s}\n", c->rdfi.unknown == RDFI_HINT ? "hint" : "refuse");
    }
    hooks_yaml_print(c, out);
    bytes_printf(out, "%s", c->shards_count > 0 ? "shards:\n" : "");
    for (size_t i = 0; i < c->shards_count; i++) {
        print_shard(&c->shards[i], out);
    }
    print_defaults(c, out);
}
