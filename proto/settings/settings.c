#include "proto/settings/settings_wire.h"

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

static bool is_name(struct span s)
{
    return s.n > 0 && s.n <= NAME_SIZE_MAX && settings_is_text(s);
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

/* --- Endpoint ------------------------------------------------------------ */

#define ENDPOINT_AT(member) offsetof(struct endpoint_settings, member)
static const struct wire_field endpoint_fields[] = {
    {2, WIRE_SPAN, ENDPOINT_AT(name), 1, NAME_SIZE_MAX},
    {3, WIRE_ENUM, ENDPOINT_AT(kind), ENDPOINT_NONE, ENDPOINT_PROGRAM},
    {4, WIRE_SPAN, ENDPOINT_AT(drop_dir), 0, PATH_SIZE_MAX},
    {5, WIRE_SPAN, ENDPOINT_AT(staging_dir), 0, PATH_SIZE_MAX},
    {6, WIRE_U64, ENDPOINT_AT(rate_limit_bytes), 0, UINT64_MAX},
    {7, WIRE_ENUM, ENDPOINT_AT(confirm), CONFIRM_SIZE, CONFIRM_NONE},
    {8, WIRE_I64, ENDPOINT_AT(verify_window_ms), 0, DURATION_MAX_MS},
    {9, WIRE_I64, ENDPOINT_AT(settle_ms), 0, DURATION_MAX_MS},
    {10, WIRE_ONE, ENDPOINT_AT(sftp), 0, 1, &sftp_settings_message, ENDPOINT_AT(sftp.host)},
    {11, WIRE_ENUM, ENDPOINT_AT(rename), RENAME_AUTO, RENAME_KINDS - 1},
    {12, WIRE_ENUM, ENDPOINT_AT(on_doubt), ON_DOUBT_HOLD, ON_DOUBT_POLICIES - 1},
    {13, WIRE_ENUM, ENDPOINT_AT(final_exists), FINAL_EXISTS_HOLD, FINAL_EXISTS_POLICIES - 1},
    {14, WIRE_ENUM, ENDPOINT_AT(fsync), FLUSH_AUTO, FLUSH_KINDS - 1},
    {15, WIRE_ENUM, ENDPOINT_AT(dir_fsync), FLUSH_AUTO, FLUSH_KINDS - 1},
    {16, WIRE_U32, ENDPOINT_AT(mode), 0, BANK_FILE_MODE_MAX},
    {17, WIRE_ONE, ENDPOINT_AT(ftp), 0, 1, &ftp_settings_message, ENDPOINT_AT(ftp.host)},
    {20, WIRE_ENUM, ENDPOINT_AT(confirm_with), CONFIRM_WITH_NONE, CONFIRM_WITH_ACK},
    {21, WIRE_U32, ENDPOINT_AT(confirm_by_minute), 0, MINUTES_A_DAY - 1},
    {22, WIRE_I64, ENDPOINT_AT(confirm_within_ms), 0, DURATION_MAX_MS},
    {23, WIRE_SPAN, ENDPOINT_AT(totals_name), 0, FILE_NAME_SIZE_MAX},
    {24, WIRE_SPANS, ENDPOINT_AT(totals_lines), 0, TOTALS_LINES_MAX,
     .beside = ENDPOINT_AT(totals_lines_count)},
    {25, WIRE_BOOL, ENDPOINT_AT(totals_first), 0, 1},
    {26, WIRE_SPAN, ENDPOINT_AT(receipt_dir), 0, PATH_SIZE_MAX},
    {27, WIRE_SPAN, ENDPOINT_AT(ack_name), 0, ACK_NAME_SIZE_MAX},
    {28, WIRE_SPAN, ENDPOINT_AT(ack_text), 0, TOTALS_LINE_SIZE_MAX},
    {29, WIRE_ONE, ENDPOINT_AT(gpg), 0, 1, &gpg_settings_message, ENDPOINT_AT(gpg.keys)},
    {30, WIRE_SPAN, ENDPOINT_AT(temp_suffix), 0, TEMP_SUFFIX_SIZE_MAX},
};
static const uint8_t endpoint_last[] = {0, 9, 30, 30};
CHECK_STATIC(sizeof(endpoint_last) == LEVEL_MAX + 1, "a number for each level");

static bool totals_are_valid(const struct endpoint_settings *s)
{
    bool has_file = s->confirm_with == CONFIRM_WITH_TOTALS_FILE;
    for (size_t i = 0; i < s->totals_lines_count; i++) {
        if (s->totals_lines[i].n > TOTALS_LINE_SIZE_MAX || !settings_is_text(s->totals_lines[i])) {
            return false;
        }
    }
    return settings_is_text(s->totals_name) && has_file == (s->totals_name.n > 0) &&
           has_file == (s->totals_lines_count > 0);
}

static bool ack_is_valid(const struct endpoint_settings *s)
{
    bool has_ack = s->confirm_with == CONFIRM_WITH_ACK;
    return settings_is_text(s->receipt_dir) && settings_is_text(s->ack_name) &&
           settings_is_text(s->ack_text) && has_ack == (s->receipt_dir.n > 0) &&
           has_ack == (s->ack_name.n > 0);
}

static bool endpoint_is_valid(const void *in)
{
    const struct endpoint_settings *s = in;
    return settings_is_text(s->name) && settings_is_text(s->drop_dir) && settings_is_text(s->staging_dir) &&
           (s->kind == ENDPOINT_SFTP) == (s->sftp.host.n > 0) && totals_are_valid(s) && ack_is_valid(s) &&
           s->dir_fsync != FLUSH_REQUIRE &&
           (s->temp_suffix.n == 0 || endpoint_suffix_is_good(s->temp_suffix)) &&
           (s->confirm_with != CONFIRM_WITH_NONE) ==
               (s->confirm_by_minute != 0 || s->confirm_within_ms != 0) &&
           (s->kind == ENDPOINT_FTP || s->kind == ENDPOINT_FTPS) == (s->ftp.host.n > 0) &&
           (s->kind == ENDPOINT_FTPS) == (s->ftp.tls != FTP_TLS_NONE);
}

static const struct wire_message endpoint_message = {
    &shardgate__v1__endpoint_settings__descriptor,
    WIRE_TABLE(endpoint_fields),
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
    return settings_is_text(s->name) && settings_is_text(s->company_name) &&
           settings_is_text(s->company_id) && settings_is_text(s->discretionary) &&
           settings_is_text(s->offset.account);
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
    return settings_is_text(e->window);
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
    return settings_is_text(s->name);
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
    return settings_is_text(s->name) && are_names(s->routing_numbers, s->routing_numbers_count);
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

/* --- Shard --------------------------------------------------------------- */

#define SHARD_AT(member) offsetof(struct shard_settings, member)
static const struct wire_field shard_fields[] = {
    {2, WIRE_U32, SHARD_AT(routing_number), 1, ABA_MAX},
    {3, WIRE_SPAN, SHARD_AT(endpoint), 0, NAME_SIZE_MAX},
    {4, WIRE_SPANS, SHARD_AT(originators), 0, SHARD_ORIGINATORS_MAX, .beside = SHARD_AT(originators_count)},
    {5, WIRE_SPAN, SHARD_AT(destination_name), 0, BANK_NAME_SIZE_MAX},
    {6, WIRE_SPAN, SHARD_AT(origin), 0, ORIGIN_SIZE_MAX},
    {7, WIRE_SPAN, SHARD_AT(origin_name), 0, BANK_NAME_SIZE_MAX},
    {8, WIRE_SPAN, SHARD_AT(odfi), 0, ODFI_SIZE},
    {9, WIRE_SPANS, SHARD_AT(replicas), 0, REPLICAS_MAX, .beside = SHARD_AT(replicas_count),
     .in_place = true},
    {10, WIRE_SPAN, SHARD_AT(preferred), 0, NAME_SIZE_MAX},
    {11, WIRE_SPAN, SHARD_AT(zone), 0, NAME_SIZE_MAX},
    {12, WIRE_SPAN, SHARD_AT(calendar), 0, NAME_SIZE_MAX},
    {13, WIRE_BOOL, SHARD_AT(every_day), 0, 1},
    {14, WIRE_MANY, SHARD_AT(windows), 0, WINDOWS_MAX, &window_settings_message, SHARD_AT(windows_count),
     true},
    {15, WIRE_ENUM, SHARD_AT(missed), MISSED_NEXT_WINDOW, MISSED_HOLD},
    {16, WIRE_MINUTE, SHARD_AT(late_until_minute), 0, MINUTES_A_DAY},
    {17, WIRE_SPAN, SHARD_AT(file_name), 0, FILE_NAME_SIZE_MAX},
    {18, WIRE_ENUM, SHARD_AT(line_ends), LINE_ENDS_LF, LINE_ENDS_NONE},
    {19, WIRE_U32, SHARD_AT(max_lines), FILE_LINES_MIN, FILE_LINES_MAX},
    {20, WIRE_I64, SHARD_AT(max_file_cents), 1, FILE_CENTS_MAX},
    {21, WIRE_I64, SHARD_AT(same_day_max), 0, AMOUNT_MAX_CENTS},
    {22, WIRE_BOOL, SHARD_AT(balanced), 0, 1},
    {23, WIRE_U32, SHARD_AT(same_day_deadline_minute), 0, MINUTES_A_DAY - 1},
    {24, WIRE_BOOL, SHARD_AT(keep_case), 0, 1},
    {25, WIRE_I64, SHARD_AT(probe_before_ms), 0, PROBE_BEFORE_MAX_MS},
    {26, WIRE_SPAN, SHARD_AT(reference), 0, REFERENCE_SIZE_MAX},
    {27, WIRE_BOOL, SHARD_AT(without_filler), 0, 1},
    {28, WIRE_BOOL, SHARD_AT(base64), 0, 1},
    {29, WIRE_U32, SHARD_AT(prenote_wait_days), 0, PRENOTE_WAIT_DAYS_MAX},
    {30, WIRE_U32, SHARD_AT(credit_later_days), 0, LEAD_DAYS_CREDIT},
    {31, WIRE_U32, SHARD_AT(debit_later_days), 0, LEAD_DAYS_DEBIT},
    {32, WIRE_U32, SHARD_AT(max_ahead_days), 0, MAX_AHEAD_DAYS_MAX},
    {33, WIRE_SPANS, SHARD_AT(hold), 0, SHARD_ORIGINATORS_MAX, .beside = SHARD_AT(hold_count)},
    {34, WIRE_MANY, SHARD_AT(exposure), 0, EXPOSURES_MAX, &exposure_settings_message,
     SHARD_AT(exposure_count)},
    {35, WIRE_MANY, SHARD_AT(hold_when), 0, HOLD_RULES_MAX, &hold_rule_message, SHARD_AT(hold_when_count)},
    {36, WIRE_U64, SHARD_AT(founded), 0, UINT64_MAX},
    {37, WIRE_U64, SHARD_AT(moved), 0, UINT64_MAX},
    {38, WIRE_SPAN, SHARD_AT(preferred_else), 0, NAME_SIZE_MAX},
    {40, WIRE_MANY, SHARD_AT(streams), 0, STREAMS_MAX, &stream_settings_message, SHARD_AT(streams_count)},
    {41, WIRE_ONE, SHARD_AT(screening), 0, 1, &screening_settings_message, SHARD_AT(screening.way.url)},
    {44, WIRE_BOOL, SHARD_AT(pass_foreign), 0, 1},
    {45, WIRE_BOOL, SHARD_AT(keep_traces), 0, 1},
    {50, WIRE_BOOL, SHARD_AT(retired), 0, 1},
    {51, WIRE_BOOL, SHARD_AT(test), 0, 1},
    {52, WIRE_MANY, SHARD_AT(inbound), 0, INBOUNDS_MAX, &inbound_settings_message, SHARD_AT(inbound_count)},
    {53, WIRE_SPANS, SHARD_AT(refuse_after), 0, REFUSE_AFTER_MAX, .beside = SHARD_AT(refuse_after_count)},
    {54, WIRE_MANY, SHARD_AT(ack_forms), 0, ACK_FORMS_MAX, &ack_form_message, SHARD_AT(ack_forms_count)},
    {55, WIRE_U32, SHARD_AT(inbound_strict), 0, SLIPS_ALL},
    {60, WIRE_U32, SHARD_AT(return_rates[RATE_UNAUTHORIZED]), 0, RATE_MAX},
    {61, WIRE_U32, SHARD_AT(return_rates[RATE_ADMINISTRATIVE]), 0, RATE_MAX},
    {62, WIRE_U32, SHARD_AT(return_rates[RATE_OVERALL]), 0, RATE_MAX},
    {63, WIRE_ENUM, SHARD_AT(made_for), 0, UNKNOWN_PARK},
    {64, WIRE_U64, SHARD_AT(floor), 0, INT64_MAX},
};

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
    return settings_is_text(s->endpoint) && settings_is_text(s->destination_name) &&
           settings_is_text(s->origin) && settings_is_text(s->origin_name) && is_odfi(s->odfi) &&
           settings_is_text(s->preferred) && settings_is_text(s->preferred_else) &&
           settings_is_text(s->zone) && settings_is_text(s->calendar) && settings_is_text(s->file_name) &&
           settings_is_text(s->reference) && are_names(s->originators, s->originators_count) &&
           are_names(s->replicas, s->replicas_count) && are_names(s->hold, s->hold_count) &&
           are_exposures(s->exposure, s->exposure_count) && are_rules(s->hold_when, s->hold_when_count);
}

static const struct wire_message shard_message = {
    &shardgate__v1__shard_settings__descriptor,
    WIRE_TABLE(shard_fields),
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
    {4, WIRE_ONE, SETTINGS_AT(shard), 1, 1, &shard_message},
    {5, WIRE_ONE, SETTINGS_AT(endpoint), 0, 1, &endpoint_message, SETTINGS_AT(endpoint.name)},
    {6, WIRE_MANY, SETTINGS_AT(originators), 0, SHARD_ORIGINATORS_MAX, &originator_message,
     SETTINGS_AT(originators_count)},
    {7, WIRE_ONE, SETTINGS_AT(calendar), 0, 1, &calendar_message, SETTINGS_AT(calendar.name)},
    {8, WIRE_U32, SETTINGS_AT(retention_days), 0, RETENTION_MAX_DAYS},
    {9, WIRE_SPAN, SETTINGS_AT(rdfi.file), 0, PATH_SIZE_MAX},
    {10, WIRE_ENUM, SETTINGS_AT(rdfi.unknown), RDFI_UNSET, RDFI_REFUSE},
    {15, WIRE_MANY, SETTINGS_AT(hooks), 0, HOOKS_MAX, &hook_settings_message, SETTINGS_AT(hooks_count)},
    {16, WIRE_MANY, SETTINGS_AT(stream_endpoints), 0, STREAMS_MAX, &endpoint_message,
     SETTINGS_AT(stream_endpoints_count)},
    {20, WIRE_ENUM, SETTINGS_AT(exported), EXPORT_UNSET, EXPORT_NONE},
};

static bool settings_are_valid(const void *in)
{
    const struct settings *s = in;
    return settings_is_text(s->cluster);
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
    wire_encode(&endpoint_message, s, out);
}

enum sg_err endpoint_settings_decode(struct span data, struct arena *a, struct endpoint_settings *out)
{
    return wire_decode(&endpoint_message, data, WIRE_KNOWN, a, out, NULL);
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
    wire_encode(&shard_message, s, out);
}

enum sg_err shard_settings_decode(struct span data, struct arena *a, struct shard_settings *out)
{
    return wire_decode(&shard_message, data, WIRE_KNOWN, a, out, NULL);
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
