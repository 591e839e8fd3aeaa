/* settings: a shard's settings as a script writes them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/support/ach_sample.h"
#include "tests/support/state_script.h"

#define SAMPLE_ORIGINATORS 2

static struct hook_way sample_way(void)
{
    return (struct hook_way){.url = span_str("https://pay.example.com/"), .secret = span_str("hook.key")};
}

/* hook=NAME and other_hook=NAME: programs that hear of events. */
static size_t take_hooks(struct script *s, struct hook_settings out[2])
{
    static const char *const names[] = {"hook", "other_hook"};
    size_t count = 0;
    for (size_t i = 0; i < 2; i++) {
        if (script_arg(s, names[i]) != NULL) {
            out[count++] =
                (struct hook_settings){.name = script_text(script_arg(s, names[i])), .way = sample_way()};
        }
    }
    return count;
}

/* shut=R02: a return with this code shuts its account. inbound=KIND: what the bank has for us. */
static void take_returns(struct script *s, struct shard_settings *out)
{
    out->refuse_after = arena_array(&s->arena, 1, sizeof *out->refuse_after);
    out->refuse_after[0] = script_text(script_arg(s, "shut"));
    out->refuse_after_count = out->refuse_after[0].n > 0 ? 1 : 0;
    script_inbound_dir(s, out);
}

static void take_confirm(struct script *s, struct settings *settings)
{
    if (script_arg(s, "confirm_within") != NULL || script_arg(s, "confirm_by") != NULL) {
        settings->endpoint.confirm_with = CONFIRM_WITH_MANUAL;
        settings->endpoint.confirm_within_ms = (int64_t)script_number(s, "confirm_within", 0);
        settings->endpoint.confirm_by_minute = (uint32_t)script_number(s, "confirm_by", 0);
    }
}

void script_settings(struct script *s)
{
    struct settings *settings = state_rig_sample_settings(script_number(s, "version", 1));
    struct bytes encoded = BYTES_NONE;
    settings->shard.originators_count = script_number(s, "originators", SAMPLE_ORIGINATORS);
    settings->shard.max_lines = (uint32_t)script_number(s, "max_lines", FILE_LINES_DEFAULT);
    settings->retention_days = (uint32_t)script_number(s, "retention", 0);
    settings->exported = script_arg(s, "export") != NULL ? EXPORT_NONE : EXPORT_UNSET; /* export=none */
    settings->shard.balanced = script_arg(s, "balanced") != NULL;
    settings->shard.retired = script_arg(s, "retired") != NULL;
    struct span held = script_text(script_arg(s, "hold"));
    settings->shard.hold = &held;
    settings->shard.hold_count = held.n > 0 ? 1 : 0;
    const char *side = script_arg(s, "side");
    struct exposure_settings limit = {.name = span_str("enough"),
                                      .side = side == NULL ? SIDE_NONE : side_parse(span_str(side)),
                                      .stream = script_text(script_arg(s, "of")),
                                      .days = (uint32_t)script_number(s, "days", 1),
                                      .soft = {(int64_t)script_number(s, "soft", 0)},
                                      .hard = {(int64_t)script_number(s, "hard", 0)}};
    settings->shard.exposure = &limit;
    settings->shard.exposure_count = limit.soft.n + limit.hard.n > 0 ? 1 : 0;
    struct hold_rule rule = {.name = span_str("look"),
                             .over = {(int64_t)script_number(s, "over", 0)},
                             .first_payment = script_arg(s, "new") != NULL,
                             .changed_account = script_arg(s, "moved") != NULL,
                             .a_day = (uint32_t)script_number(s, "often", 0),
                             .refuses = script_arg(s, "refuse") != NULL};
    bool holds = rule.over.n > 0 || rule.first_payment || rule.changed_account || rule.a_day > 0;
    settings->shard.hold_when = &rule;
    settings->shard.hold_when_count = holds ? 1 : 0;
    take_returns(s, &settings->shard);
    settings->shard.prenote_wait_days = (uint32_t)script_number(s, "prenote_wait", 0);
    s->has_rules = shard_knows_receivers(&settings->shard);
    settings->shard.routing_number.n = (uint32_t)script_number(s, "aba", STATE_RIG_GROUP);
    take_confirm(s, settings);
    struct span line = span_str("{file_name} {entries} {credit} {hash}");
    if (script_arg(s, "totals") != NULL) {
        settings->endpoint.confirm_with = CONFIRM_WITH_TOTALS_FILE;
        settings->endpoint.totals_name = script_text(script_arg(s, "totals"));
        settings->endpoint.totals_lines = &line;
        settings->endpoint.totals_lines_count = 1;
        settings->endpoint.totals_first = script_arg(s, "first") != NULL;
    }
    char key[GPG_FINGERPRINT_SIZE];
    struct span keys = span_of(key, sizeof key);
    if (script_arg(s, "gpg") != NULL) { /* One character of its fingerprint. */
        memset(key, script_arg(s, "gpg")[0], sizeof key);
        settings->endpoint.gpg =
            (struct gpg_settings){.encrypt_to = &keys, .encrypt_to_count = 1, .keys = span_str("keys")};
    }
    script_streams(s, settings);
    struct hook_settings hooks[2];
    settings->hooks = hooks;
    settings->hooks_count = take_hooks(s, hooks);
    if (script_arg(s, "screening") != NULL) {
        settings->shard.screening = (struct screening_settings){
            .way = sample_way(), .deadline_ms = 5000, .otherwise = SCREENING_HOLD};
    }
    settings_encode(settings, &encoded);
    if (script_arg(s, "garbage") != NULL) {
        encoded.n /= 2;
    }
    struct command c = {.kind = COMMAND_SETTINGS, .settings = {.encoded = span_bytes(&encoded)}};
    script_apply(s, &c);
    bytes_release(&encoded);
}
