#include "shard/ach/rules/validate.h"

#include <stdio.h>

#include "proto/level.h"
#include "proto/settings/keys.h"
#include "shard/ach/inbound/ack.h"
#include "shard/ach/build/name.h"
#include "shard/ach/format/form.h"
#include "shard/ach/format/reason.h"
#include "shard/ach/format/records.h"
#include "shard/ach/rules/stream.h"
#include "shard/ach/format/text.h"
#include "shard/ach/build/totals.h"

static bool is_plain_name(struct span name, size_t size_max)
{
    for (size_t i = 0; i < name.n; i++) {
        uint8_t c = name.p[i];
        bool alnum = (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9');
        if (!alnum && c != '-' && c != '_') {
            return false;
        }
    }
    return name.n >= 1 && name.n <= size_max;
}

static enum sg_err windows_check(const struct shard_settings *s, char *why, size_t why_size)
{
    for (size_t i = 0; i < s->windows_count; i++) {
        const struct window_settings *w = &s->windows[i];
        if (!is_plain_name(w->name, WINDOW_NAME_SIZE_MAX)) {
            return text_fail(why, why_size, "windows: a name must be 1 to 16 letters, digits, '-' or '_'");
        }
        if (w->close_minute < 0 || w->close_minute >= 1440 || w->upload_by_minute >= 1440) {
            return text_fail(why, why_size,
                             "windows: close_at and upload_by must be times from 00:00 to 23:59");
        }
        for (size_t j = 0; j < i; j++) {
            if (span_eq(w->name, s->windows[j].name)) {
                return text_fail(why, why_size, "windows: two windows have the same name");
            }
            if (w->close_minute == s->windows[j].close_minute) {
                return text_fail(why, why_size, "windows: two windows have the same close_at");
            }
        }
    }
    if (s->missed == MISSED_UPLOAD_LATE_UNTIL && (s->late_until_minute < 0 || s->late_until_minute >= 1440)) {
        return text_fail(why, why_size, "missed_window: upload_late_until needs a time from 00:00 to 23:59");
    }
    return SG_OK;
}

static enum sg_err limits_check(const struct shard_settings *s, char *why, size_t why_size)
{
    if (s->max_lines < ACH_BLOCKING_FACTOR || s->max_lines > FILE_LINES_MAX) {
        (void)snprintf(why, why_size, "limits.max_lines: must be from %d to %d", ACH_BLOCKING_FACTOR,
                       FILE_LINES_MAX);
        return SG_INVALID;
    }
    if (s->max_file_cents.n < 1 || s->max_file_cents.n > FILE_CENTS_MAX) {
        (void)snprintf(why, why_size, "limits.max_file_cents: must be from 1 to %lld", FILE_CENTS_MAX);
        return SG_INVALID;
    }
    if (s->same_day_max.n < 0 || s->same_day_max.n > AMOUNT_MAX_CENTS) {
        (void)snprintf(why, why_size, "limits.same_day_max_cents: must be from 0 to %lld", AMOUNT_MAX_CENTS);
        return SG_INVALID;
    }
    return SG_OK;
}

static enum sg_err offset_check(const struct originator_settings *o, char *why, size_t why_size)
{
    const struct offset_settings *f = &o->offset;
    const struct text_rule rules[] = {{"offset.account", f->account, ED_ACCOUNT_SIZE, true}};
    char name[NAME_SIZE_MAX + 1];
    if (f->rdfi.n == 0) {
        (void)snprintf(
            why, why_size,
            "balanced: originator %s has no offset account. Add offset: {rdfi, account, account_type}",
            span_cstr(o->name, name, sizeof name));
        return SG_INVALID;
    }
    if (f->rdfi.n > ABA_MAX || aba_check_digit(f->rdfi.n / 10) != f->rdfi.n % 10) {
        return text_fail(why, why_size, "offset.rdfi: the check digit is wrong");
    }
    if (f->account_type == ACCOUNT_NONE || f->account_type >= ACCOUNT_LOAN) {
        return text_fail(why, why_size, "offset.account_type: must be checking, savings or ledger");
    }
    return text_check_all(rules, 1, why, why_size);
}

static enum sg_err originators_check(const struct settings *s, char *why, size_t why_size)
{
    for (size_t i = 0; i < s->shard.originators_count; i++) {
        const struct originator_settings *o = settings_originator(s, s->shard.originators[i]);
        if (o == NULL) {
            char name[NAME_SIZE_MAX + 1];
            (void)snprintf(
                why, why_size,
                "originators: there is no originator %s. Define it in the top-level originators section",
                span_cstr(s->shard.originators[i], name, sizeof name));
            return SG_INVALID;
        }
        const struct text_rule rules[] = {
            {"company_name", o->company_name, BH_COMPANY_NAME_SIZE, true},
            {"company_id", o->company_id, BH_COMPANY_ID_SIZE, true},
            {"discretionary",
             s->level >= LEVEL_AS_SUBMITTED ? text_unindented(o->discretionary) : o->discretionary,
             BH_DISCRETIONARY_SIZE, false},
        };
        enum sg_err err = text_check_all(rules, sizeof rules / sizeof *rules, why, why_size);
        if (err == SG_OK && s->shard.balanced) {
            err = offset_check(o, why, why_size);
        }
        if (err != SG_OK) {
            return err;
        }
    }
    return SG_OK;
}

/* Key names some of the shard's originators. */
static enum sg_err named_check(const struct shard_settings *s, const char *key, const struct span *named,
                               size_t count, char *why, size_t why_size)
{
    for (size_t i = 0; i < count; i++) {
        size_t k = 0;
        while (k < s->originators_count && !span_eq(s->originators[k], named[i])) {
            k++;
        }
        if (k == s->originators_count) {
            char name[NAME_SIZE_MAX + 1];
            (void)snprintf(why, why_size,
                           "%s: %s is not an originator of this shard. Add it to the shard's originators",
                           key, span_cstr(named[i], name, sizeof name));
            return SG_INVALID;
        }
    }
    return SG_OK;
}

static enum sg_err exposure_check(const struct shard_settings *s, char *why, size_t why_size)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < s->exposure_count; i++) {
        const struct exposure_settings *e = &s->exposure[i];
        for (size_t k = 0; k < i; k++) {
            if (span_eq(e->name, s->exposure[k].name)) {
                return text_fail(why, why_size, "exposure: two limits have the same name");
            }
        }
        if (e->soft.n == 0 && e->hard.n == 0) {
            return text_fail(why, why_size, "exposure: a limit needs soft_cents, hard_cents or both");
        }
        if (e->soft.n != 0 && e->hard.n != 0 && e->soft.n >= e->hard.n) {
            return text_fail(why, why_size, "exposure: soft_cents must be less than hard_cents");
        }
        if (e->stream.n > 0 && stream_find(s, e->stream) == NULL) {
            return text_fail(why, why_size, "exposure: stream: the shard has no stream with this name");
        }
        err = named_check(s, "exposure", e->originators, e->originators_count, why, why_size);
    }
    return err;
}

static enum sg_err rules_check(const struct shard_settings *s, char *why, size_t why_size)
{
    for (size_t i = 0; i < s->hold_when_count; i++) {
        const struct hold_rule *rule = &s->hold_when[i];
        for (size_t k = 0; k < i; k++) {
            if (span_eq(rule->name, s->hold_when[k].name)) {
                return text_fail(why, why_size, "hold_when: two rules have the same name");
            }
        }
        if (rule->over.n == 0 && rule->a_day == 0 && rule->days_past == 0 && !rule->first_payment &&
            !rule->changed_account) {
            return text_fail(
                why, why_size,
                "hold_when: a rule needs amount_over, days_past, first_payment, changed_account or "
                "per_receiver_per_day. To hold all payments of an originator, use the setting hold");
        }
    }
    return SG_OK;
}

static enum sg_err refuse_after_check(const struct shard_settings *s, uint32_t level, char *why,
                                      size_t why_size)
{
    for (size_t i = 0; i < s->refuse_after_count; i++) {
        if (ach_reason_at(s->refuse_after[i], level) == NULL &&
            ach_reason_at(s->refuse_after[i], LEVEL_MAX) != NULL) {
            return text_fail(why, why_size,
                             "refuse_after: R90 needs format version 3 of Shardgate. Run 'shardgate upgrade "
                             "finalize' first");
        }
        if (ach_reason_at(s->refuse_after[i], level) == NULL || s->refuse_after[i].p[0] != 'R') {
            return text_fail(why, why_size, "refuse_after: expected return codes, such as R02");
        }
    }
    return SG_OK;
}

static bool has_headers(const struct settings *s)
{
    bool has = s->shard.reference.n > 0;
    for (size_t i = 0; i < s->shard.windows_count; i++) {
        has = has || s->shard.windows[i].settles_minute != 0;
    }
    for (size_t i = 0; i < s->originators_count; i++) {
        has = has || s->originators[i].federal_agency || s->originators[i].offset.rdfi.n != 0;
    }
    return has;
}

/* Our own files must stay readable, so the line must be one that the reader skips. */
static enum sg_err check_transmission(const char *key, struct span text, char *why, size_t why_size)
{
    CHECK_STATIC(TRANSMISSION_SIZE_MAX <= ACH_RECORD_SIZE, "the builder has room for one record");
    const struct text_rule rule = {key, text, TRANSMISSION_SIZE_MAX, false};
    enum sg_err err = text_check_all(&rule, 1, why, why_size);
    if (err == SG_OK && text.n > 0 && !ach_is_transmission(text)) {
        (void)snprintf(why, why_size,
                       "%s: could be mistaken for a NACHA record, JSON or base64. It must not begin with a "
                       "digit, '{' or '['",
                       key);
        return SG_INVALID;
    }
    return err;
}

static enum sg_err header_check(const struct settings *settings, char *why, size_t why_size)
{
    const struct shard_settings *s = &settings->shard;
    bool is_zeros_origin = settings->level >= LEVEL_ORIGIN_ZEROS && text_is_digits(s->origin);
    const struct text_rule rules[] = {
        {"destination_name", s->destination_name, FH_DESTINATION_NAME_SIZE, false},
        {"origin_name", s->origin_name, FH_ORIGIN_NAME_SIZE, false},
        {"origin", s->origin, FH_ORIGIN_SIZE, !is_zeros_origin},
        {"reference", s->reference, FH_REFERENCE_SIZE, false},
    };
    if (s->routing_number.n == 0 || s->routing_number.n > ABA_MAX ||
        aba_check_digit(s->routing_number.n / 10) != s->routing_number.n % 10) {
        return text_fail(why, why_size,
                         "routing_number: the check digit is wrong. Check the number with the bank");
    }
    if (s->odfi.n != 0 &&
        (s->odfi.n != BH_ODFI_SIZE || !text_is_digits(s->odfi) || text_is_blank_or_zero(s->odfi))) {
        return text_fail(why, why_size, "odfi: must be eight digits and not all zeros, or omitted");
    }
    if (s->origin.n != FH_ORIGIN_SIZE && (s->origin.n != FH_ORIGIN_SIZE - 1 || !text_is_digits(s->origin))) {
        return text_fail(why, why_size,
                         "origin: must be nine digits, or the ten characters that the bank assigned");
    }
    if (s->line_ends < LINE_ENDS_LF || s->line_ends > LINE_ENDS_NONE) {
        return text_fail(why, why_size, "output.line_ends: must be lf, crlf or none");
    }
    if (check_transmission("output.transmission_header", s->transmission_header, why, why_size) != SG_OK ||
        check_transmission("output.transmission_trailer", s->transmission_trailer, why, why_size) != SG_OK) {
        return SG_INVALID;
    }
    if (s->balanced && settings->level < LEVEL_BALANCED) {
        return text_fail(why, why_size,
                         "balanced: true is not supported; the bank must accept unbalanced files (it books "
                         "the offset itself)");
    }
    if (s->balanced && s->keep_traces) {
        return text_fail(why, why_size,
                         "trace_numbers: keep cannot be combined with balanced: true, because offset entries "
                         "need trace numbers");
    }
    if (s->balanced && s->pass_foreign) {
        return text_fail(why, why_size,
                         "foreign_batches: pass cannot be combined with balanced: true, because pass-through "
                         "batches cannot be balanced");
    }
    return text_check_all(rules, sizeof rules / sizeof *rules, why, why_size);
}

static bool has_limited_originator(const struct settings *s)
{
    for (size_t i = 0; i < s->originators_count; i++) {
        if (s->originators[i].secs != 0 || s->originators[i].sides != 0) {
            return true;
        }
    }
    return false;
}

/* Refuse what nodes of an earlier level would not understand. */
static enum sg_err level_check(const struct settings *s, char *why, size_t why_size)
{
    /* Conditions that are not one key of a shard, an endpoint or a hook. They share their ranks with those keys. */
    const struct {
        bool is_used;
        uint32_t since;
        unsigned rank;
        const char *reason;
    } others[] = {
        {has_headers(s), LEVEL_HEADERS, 1, "reference, settles_at, federal_agency and offset are"},
        {s->calendar.exceptions_count > 0, LEVEL_TIMES, 4, "window exceptions in a calendar are"},
        {s->rdfi.unknown != RDFI_UNSET, LEVEL_TIMES, 6, "rdfi_directory is"},
        {has_limited_originator(s), LEVEL_TIMES, 7, "sec and sides of an originator are"},
        {s->hooks_count > 0, LEVEL_HOOKS, 17, "hooks are"},
        {s->endpoint.kind == ENDPOINT_SFTP, LEVEL_SFTP, 23, "endpoint: kind: sftp is"},
        {s->endpoint.kind == ENDPOINT_PROGRAM, LEVEL_PROGRAM, 27, "endpoint: kind: program is"},
    };
    const struct key *key = settings_find_newer_key(s);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        if (others[i].is_used && s->level < others[i].since && key_is_outranked(key, others[i].rank)) {
            (void)snprintf(why, why_size, "%s not available before format version %u", others[i].reason,
                           (unsigned)others[i].since);
            return SG_INVALID;
        }
    }
    if (key == NULL) {
        return SG_OK;
    }
    (void)snprintf(why, why_size, "%s%s not available before format version %u",
                   key->reason != NULL ? key->reason : key->name, key->reason != NULL ? "" : " is",
                   (unsigned)key->since);
    return SG_INVALID;
}

/* --- Streams ------------------------------------------------------------------------- */

static bool has_match(const struct stream_settings *s)
{
    return s->originators_count > 0 || s->same_day != STREAM_ANY_DAY || s->side != SIDE_NONE || s->secs != 0;
}

/* Is every window of the settings one of some stream? */
static enum sg_err stream_windows_check(const struct shard_settings *s, char *why, size_t why_size)
{
    char name[WINDOW_NAME_SIZE_MAX + 1];
    for (size_t i = 0; i < s->windows_count; i++) {
        size_t k = 0;
        while (k < s->streams_count && !stream_has_window(s, &s->streams[k], s->windows[i].name)) {
            k++;
        }
        if (k == s->streams_count) {
            (void)snprintf(why, why_size,
                           "streams: no stream uses window %s. Add the window to a stream, or remove it",
                           span_cstr(s->windows[i].name, name, sizeof name));
            return SG_INVALID;
        }
    }
    return SG_OK;
}

/* What a stream names must be there, and every payment must find one that takes it. */
static enum sg_err stream_check(const struct shard_settings *s, size_t i, char *why, size_t why_size)
{
    const struct stream_settings *stream = &s->streams[i];
    bool is_last = i + 1 == s->streams_count;
    char name[WINDOW_NAME_SIZE_MAX + 1];
    if (!is_plain_name(stream->name, STREAM_NAME_SIZE_MAX)) {
        return text_fail(why, why_size, "a name must be 1 to 32 letters, digits, '-' or '_'");
    }
    if (stream_find(s, stream->name) != stream) {
        return text_fail(why, why_size, "two streams have this name");
    }
    if (has_match(stream) == is_last) {
        return text_fail(
            why, why_size,
            is_last
                ? "the last stream takes all remaining payments. Remove its match key"
                : "only the last stream can omit match, because a stream without match takes all payments");
    }
    if (stream->stays && stream->endpoint.n > 0) {
        return text_fail(why, why_size,
                         "a stream with upload: never cannot have an endpoint. Remove its endpoint");
    }
    for (size_t w = 0; w < stream->windows_count; w++) {
        size_t k = 0;
        while (k < s->windows_count && !span_eq(s->windows[k].name, stream->windows[w])) {
            k++;
        }
        if (k == s->windows_count) {
            (void)snprintf(why, why_size, "windows: the shard has no window %s",
                           span_cstr(stream->windows[w], name, sizeof name));
            return SG_INVALID;
        }
    }
    return named_check(s, "match", stream->originators, stream->originators_count, why, why_size);
}

/* What depends on how files are called and where they go. */
static enum sg_err way_check(const struct settings *s, char *why, size_t why_size)
{
    enum sg_err err = name_check(s, why, why_size);
    if (err == SG_OK && s->endpoint.confirm_with == CONFIRM_WITH_TOTALS_FILE) {
        err = totals_check(s, why, why_size);
    }
    bool has_ack = s->endpoint.confirm_with == CONFIRM_WITH_ACK;
    return err == SG_OK && has_ack ? ack_check(&s->endpoint, why, why_size) : err;
}

static enum sg_err streams_check(const struct settings *settings, char *why, size_t why_size)
{
    const struct shard_settings *s = &settings->shard;
    struct settings ways[STREAMS_MAX];
    char name[STREAM_NAME_SIZE_MAX + 1], text[224];
    CHECK(s->streams_count <= STREAMS_MAX); /* Who reads them sees to it. */
    for (size_t i = 0; i < s->streams_count; i++) {
        (void)span_cstr(s->streams[i].name, name, sizeof name);
        ways[i] = *settings;
        enum sg_err err = stream_check(s, i, text, sizeof text);
        if (err == SG_OK && !stream_take(&ways[i], s->streams[i].name)) {
            err = text_fail(
                text, sizeof text,
                "the stream cannot be found in the shard's own settings. This is a bug; please report it");
        }
        err = err == SG_OK ? header_check(&ways[i], text, sizeof text) : err;
        err = err == SG_OK ? level_check(&ways[i], text, sizeof text) : err;
        err = err == SG_OK ? way_check(&ways[i], text, sizeof text) : err;
        for (size_t k = 0; err == SG_OK && k < i; k++) {
            if (name_may_be_shared(&ways[k].shard, &ways[i].shard)) {
                err = text_fail(text, sizeof text,
                                "file_name: two streams could produce the same file name. Begin each "
                                "file_name with a different word");
            }
        }
        if (err != SG_OK) {
            (void)snprintf(why, why_size, "streams: %s: %s", name, text);
            return err;
        }
    }
    return s->streams_count > 0 ? stream_windows_check(s, why, why_size) : SG_OK;
}

/* What we lay somewhere for the bank is not what it has for us, and no file is fetched twice. */
static enum sg_err inbound_check(const struct settings *settings, char *why, size_t why_size)
{
    const struct shard_settings *s = &settings->shard;
    const struct endpoint_settings *e = &settings->endpoint;
    for (size_t i = 0; i < s->inbound_count; i++) {
        const struct inbound_settings *d = &s->inbound[i];
        if (span_eq(d->dir, e->drop_dir) || span_eq(d->dir, e->staging_dir)) {
            return text_fail(why, why_size,
                             "inbound: dir: this directory is used for outgoing files. Use the directory "
                             "where the bank puts its files for you");
        }
        if (span_eq(d->dir, d->move_to)) {
            return text_fail(why, why_size,
                             "inbound: after: files must be moved to a directory other than dir, the one "
                             "that they are fetched from");
        }
        for (size_t k = 0; k < i; k++) {
            if (span_eq(d->dir, s->inbound[k].dir) && span_eq(d->match, s->inbound[k].match)) {
                return text_fail(why, why_size,
                                 "inbound: two entries have the same dir and match. Remove one of them from "
                                 "the inbound list");
            }
        }
    }
    return SG_OK;
}

enum sg_err ach_settings_check(const struct settings *s, char *why, size_t why_size)
{
    CHECK(s->level >= LEVEL_MIN);
    enum sg_err err = header_check(s, why, why_size);
    if (err == SG_OK) {
        err = level_check(s, why, why_size);
    }
    if (err == SG_OK) {
        err = limits_check(&s->shard, why, why_size);
    }
    if (err == SG_OK) {
        err = windows_check(&s->shard, why, why_size);
    }
    if (err == SG_OK) {
        err = originators_check(s, why, why_size);
    }
    if (err == SG_OK) {
        err = named_check(&s->shard, "hold", s->shard.hold, s->shard.hold_count, why, why_size);
    }
    if (err == SG_OK) {
        err = exposure_check(&s->shard, why, why_size);
    }
    if (err == SG_OK) {
        err = rules_check(&s->shard, why, why_size);
    }
    if (err == SG_OK) {
        err = refuse_after_check(&s->shard, s->level, why, why_size);
    }
    if (err == SG_OK) {
        err = way_check(s, why, why_size);
    }
    if (s->stream.n > 0) {
        return err; /* A stream's endpoint and names stand in place of the shard's: the rest would be misjudged. */
    }
    if (err == SG_OK) {
        err = inbound_check(s, why, why_size);
    }
    for (size_t i = 0; err == SG_OK && i < s->shard.ack_forms_count; i++) {
        err = ack_form_check(&s->shard.ack_forms[i], why, why_size);
    }
    return err == SG_OK ? streams_check(s, why, why_size) : err;
}
