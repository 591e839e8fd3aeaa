#include "proto/settings/settings_wire.h"

#include "settings.pb-c.h"

#define WINDOW_AT(member) offsetof(struct window_settings, member)
static const struct wire_field window_fields[] = {
    {1, WIRE_SPAN, WINDOW_AT(name), 1, WINDOW_NAME_SIZE_MAX},
    {2, WIRE_U32, WINDOW_AT(close_minute), 0, MINUTES_A_DAY - 1},
    {3, WIRE_MINUTE, WINDOW_AT(upload_by_minute), 0, MINUTES_A_DAY},
    {4, WIRE_U32, WINDOW_AT(settles_minute), 0, MINUTES_A_DAY - 1},
};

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
    WIRE_TABLE(window_fields),
    .size = sizeof(struct window_settings),
    .is_input = true,
    .is_valid = window_is_valid,
};

#define EXPOSURE_AT(member) offsetof(struct exposure_settings, member)
static const struct wire_field exposure_fields[] = {
    {1, WIRE_SPAN, EXPOSURE_AT(name), 1, NAME_SIZE_MAX},
    {2, WIRE_SPANS, EXPOSURE_AT(originators), 0, SHARD_ORIGINATORS_MAX,
     .beside = EXPOSURE_AT(originators_count)},
    {3, WIRE_ENUM, EXPOSURE_AT(side), 0, SIDES - 1},
    {4, WIRE_U32, EXPOSURE_AT(days), 1, EXPOSURE_DAYS_MAX},
    {5, WIRE_I64, EXPOSURE_AT(soft), 0, INT64_MAX},
    {6, WIRE_I64, EXPOSURE_AT(hard), 0, INT64_MAX},
    {10, WIRE_SPAN, EXPOSURE_AT(stream), 0, STREAM_NAME_SIZE_MAX},
};

const struct wire_message exposure_settings_message = {
    &shardgate__v1__exposure_settings__descriptor,
    WIRE_TABLE(exposure_fields),
    .size = sizeof(struct exposure_settings),
    .is_input = true,
};

#define RULE_AT(member) offsetof(struct hold_rule, member)
static const struct wire_field rule_fields[] = {
    {1, WIRE_SPAN, RULE_AT(name), 1, NAME_SIZE_MAX},       {2, WIRE_I64, RULE_AT(over), 0, INT64_MAX},
    {3, WIRE_BOOL, RULE_AT(first_payment), 0, 1},          {4, WIRE_BOOL, RULE_AT(changed_account), 0, 1},
    {5, WIRE_U32, RULE_AT(a_day), 0, RECEIVERS_A_DAY_MAX}, {6, WIRE_BOOL, RULE_AT(refuses), 0, 1},
};

const struct wire_message hold_rule_message = {
    &shardgate__v1__hold_rule__descriptor,
    WIRE_TABLE(rule_fields),
    .size = sizeof(struct hold_rule),
    .is_input = true,
};

#define STREAM_AT(member) offsetof(struct stream_settings, member)
static const struct wire_field stream_fields[] = {
    {1, WIRE_SPAN, STREAM_AT(name), 1, STREAM_NAME_SIZE_MAX},
    {2, WIRE_SPAN, STREAM_AT(origin), 0, ORIGIN_SIZE_MAX},
    {3, WIRE_SPAN, STREAM_AT(endpoint), 0, NAME_SIZE_MAX},
    {4, WIRE_SPAN, STREAM_AT(file_name), 0, FILE_NAME_SIZE_MAX},
    {5, WIRE_SPANS, STREAM_AT(windows), 0, WINDOWS_MAX, .beside = STREAM_AT(windows_count)},
    {6, WIRE_SPANS, STREAM_AT(originators), 0, SHARD_ORIGINATORS_MAX, .beside = STREAM_AT(originators_count)},
    {7, WIRE_ENUM, STREAM_AT(same_day), STREAM_ANY_DAY, STREAM_SAME_DAYS - 1},
    {8, WIRE_ENUM, STREAM_AT(side), 0, SIDES - 1},
    {9, WIRE_U32, STREAM_AT(secs), 0, (1u << SECS_ALL) - 1},
    {10, WIRE_BOOL, STREAM_AT(stays), 0, 1},
    {11, WIRE_BOOL, STREAM_AT(apart), 0, 1},
};

static bool stream_is_valid(const void *in)
{
    const struct stream_settings *s = in;
    bool good = settings_is_text(s->name) && settings_is_text(s->origin) && settings_is_text(s->endpoint) &&
                settings_is_text(s->file_name);
    for (size_t i = 0; i < s->windows_count; i++) {
        good = good && s->windows[i].n <= WINDOW_NAME_SIZE_MAX && settings_is_text(s->windows[i]);
    }
    for (size_t i = 0; i < s->originators_count; i++) {
        good = good && s->originators[i].n <= NAME_SIZE_MAX && settings_is_text(s->originators[i]);
    }
    return good;
}

const struct wire_message stream_settings_message = {
    &shardgate__v1__stream_settings__descriptor,
    WIRE_TABLE(stream_fields),
    .size = sizeof(struct stream_settings),
    .is_input = true,
    .is_valid = stream_is_valid,
};

#define HOOK_AT(member) offsetof(struct hook_settings, member)
static const struct wire_field hook_fields[] = {
    {1, WIRE_SPAN, HOOK_AT(name), 1, NAME_SIZE_MAX},
    {2, WIRE_SPAN, HOOK_AT(way.url), 1, HOOK_URL_SIZE_MAX},
    {3, WIRE_SPAN, HOOK_AT(way.secret), 1, SECRET_NAME_SIZE_MAX},
    {4, WIRE_SPAN, HOOK_AT(way.ca), 0, SECRET_NAME_SIZE_MAX},
    {5, WIRE_BOOL, HOOK_AT(way.insecure), 0, 1},
    {6, WIRE_SPANS, HOOK_AT(kinds), 0, HOOK_KINDS_MAX, .beside = HOOK_AT(kinds_count)},
    {7, WIRE_SPANS, HOOK_AT(routing_numbers), 0, HOOK_SHARDS_MAX, .beside = HOOK_AT(routing_numbers_count)},
    {8, WIRE_I64, HOOK_AT(retry_for_ms), 0, HOOK_RETRY_FOR_MAX_MS},
    {9, WIRE_ENUM, HOOK_AT(form), 0, HOOK_FORMS - 1},
};

static bool way_is_valid(const struct hook_way *w)
{
    return settings_is_text(w->url) && settings_is_text(w->secret) && settings_is_text(w->ca);
}

static bool hook_is_valid(const void *in)
{
    const struct hook_settings *h = in;
    bool is_text = settings_is_text(h->name) && way_is_valid(&h->way);
    for (size_t i = 0; i < h->kinds_count; i++) {
        is_text = is_text && h->kinds[i].n <= NAME_SIZE_MAX && settings_is_text(h->kinds[i]);
    }
    for (size_t i = 0; i < h->routing_numbers_count; i++) {
        is_text =
            is_text && h->routing_numbers[i].n < ABA_TEXT_SIZE && settings_is_text(h->routing_numbers[i]);
    }
    return is_text;
}

const struct wire_message hook_settings_message = {
    &shardgate__v1__hook_settings__descriptor,
    WIRE_TABLE(hook_fields),
    .size = sizeof(struct hook_settings),
    .is_input = true,
    .is_valid = hook_is_valid,
};

#define SCREENING_AT(member) offsetof(struct screening_settings, member)
static const struct wire_field screening_fields[] = {
    {1, WIRE_SPAN, SCREENING_AT(way.url), 1, HOOK_URL_SIZE_MAX},
    {2, WIRE_SPAN, SCREENING_AT(way.secret), 1, SECRET_NAME_SIZE_MAX},
    {3, WIRE_SPAN, SCREENING_AT(way.ca), 0, SECRET_NAME_SIZE_MAX},
    {4, WIRE_BOOL, SCREENING_AT(way.insecure), 0, 1},
    {5, WIRE_I64, SCREENING_AT(deadline_ms), SCREENING_DEADLINE_MIN_MS, SCREENING_DEADLINE_MAX_MS},
    {6, WIRE_ENUM, SCREENING_AT(otherwise), SCREENING_HOLD, SCREENING_REFUSE},
};

static bool screening_is_valid(const void *in)
{
    const struct screening_settings *s = in;
    return way_is_valid(&s->way);
}

const struct wire_message screening_settings_message = {
    &shardgate__v1__screening_settings__descriptor,
    WIRE_TABLE(screening_fields),
    .size = sizeof(struct screening_settings),
    .is_input = true,
    .is_valid = screening_is_valid,
};

#define INBOUND_AT(member) offsetof(struct inbound_settings, member)
static const struct wire_field inbound_fields[] = {
    {1, WIRE_SPAN, INBOUND_AT(dir), 1, PATH_SIZE_MAX},
    {2, WIRE_ENUM, INBOUND_AT(kind), INBOUND_AUTO, INBOUND_KINDS - 1},
    {3, WIRE_SPAN, INBOUND_AT(match), 0, INBOUND_NAME_SIZE_MAX},
    {4, WIRE_SPAN, INBOUND_AT(move_to), 0, PATH_SIZE_MAX},
    {5, WIRE_BOOL, INBOUND_AT(deletes), 0, 1},
    {6, WIRE_I64, INBOUND_AT(every_ms), INBOUND_EVERY_MIN_MS, DURATION_MAX_MS},
    {7, WIRE_SPAN, INBOUND_AT(decrypt), 0, PATH_SIZE_MAX},
    {8, WIRE_BOOL, INBOUND_AT(unpacks), 0, 1},
};

static bool inbound_is_valid(const void *in)
{
    const struct inbound_settings *s = in;
    return settings_is_text(s->dir) && settings_is_text(s->match) && settings_is_text(s->move_to) &&
           settings_is_text(s->decrypt);
}

const struct wire_message inbound_settings_message = {
    &shardgate__v1__inbound_settings__descriptor,
    WIRE_TABLE(inbound_fields),
    .size = sizeof(struct inbound_settings),
    .is_input = true,
    .is_valid = inbound_is_valid,
};

#define ACK_AT(member) offsetof(struct ack_form, member)
#define ACK_WORDS(number, answer)                                                                          \
    {                                                                                                      \
        number, WIRE_SPANS, ACK_AT(words[answer]), 0, ACK_WORDS_MAX, .beside = ACK_AT(words_count[answer]) \
    }
static const struct wire_field ack_fields[] = {
    {1, WIRE_SPANS, ACK_AT(lines), 1, ACK_LINES_MAX, .beside = ACK_AT(lines_count)},
    ACK_WORDS(2, FILE_ANSWER_PENDED),
    ACK_WORDS(3, FILE_ANSWER_REJECTED),
    ACK_WORDS(4, FILE_ANSWER_ACKNOWLEDGED),
    ACK_WORDS(5, FILE_ANSWER_PARTLY),
};

const struct wire_message ack_form_message = {
    &shardgate__v1__ack_form__descriptor,
    WIRE_TABLE(ack_fields),
    .size = sizeof(struct ack_form),
    .is_input = true,
};
