/* The functions that the rows of proto/settings/shard.def name. */
#include "supervisor/config/shard_yaml.h"

#include <string.h>

#include "proto/level.h"
#include "proto/settings/settings.h"
#include "supervisor/config/endpoint_yaml.h"

static bool read_routing_number(const struct key_input *in)
{
    struct shard_settings *s = in->object;
    const char *why = "";
    char text[32];
    s->line = (uint32_t)in->pair->line;
    return aba_parse(in->pair->key, &s->routing_number, &why) == SG_OK ||
           yaml_fail(in->r, in->pair->line, "shard %s: %s", span_cstr(in->pair->key, text, sizeof text), why);
}

static void print_routing_number(struct yaml_writer *w, const struct key *key, const void *object)
{
    char text[ABA_TEXT_SIZE];
    yaml_put_name(w, span_str(aba_text((struct aba){(uint32_t)key_number(key, object)}, text)));
}

/* One node, or a list of two, of which the second leads while the first can't. */
static bool read_preferred(const struct key_input *in)
{
    struct shard_settings *s = in->object;
    struct span *names = NULL;
    size_t count = 0;
    if (!yaml_texts(in->r, in->map, "preferred", 2, NAME_SIZE_MAX, &names, &count)) {
        return false;
    }
    s->preferred = count > 0 ? names[0] : SPAN_NONE;
    s->preferred_else = count > 1 ? names[1] : SPAN_NONE;
    return true;
}

static void print_preferred(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct shard_settings *s = object;
    if (s->preferred_else.n > 0) {
        yaml_put_texts(w, key->name, (const struct span[]){s->preferred, s->preferred_else}, 2);
    } else {
        yaml_put_text(w, key->name, s->preferred);
    }
}

/* --- Windows -------------------------------------------------------------------------------------- */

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

static bool check_window_name(const struct key_input *in)
{
    const struct window_settings *window = in->object;
    char name[NAME_SIZE_MAX + 1];
    return !is_name_by_hand(window->name) ||
           yaml_fail(in->r, in->node->line,
                     "window %s: M followed by a number is reserved for manual closes. Choose another name, "
                     "such as SD1 or ND",
                     span_cstr(window->name, name, sizeof name));
}

/* "upload_late_until 17:00", "next_window" or "hold". */
static bool read_missed(const struct key_input *in)
{
    struct shard_settings *s = in->object;
    static const char late[] = "upload_late_until ";
    struct span text = in->node->text;
    if (span_is(text, "next_window")) {
        return true;
    }
    if (span_is(text, "hold")) {
        s->missed = MISSED_HOLD;
        return true;
    }
    if (text.n != sizeof late - 1 + 5 || memcmp(text.p, late, sizeof late - 1) != 0 ||
        !yaml_clock_text(span_of(text.p + sizeof late - 1, 5), &s->late_until_minute)) {
        return yaml_fail(in->r, in->node->line,
                         "missed_window: expected next_window, hold or \"upload_late_until HH:MM\"");
    }
    s->missed = MISSED_UPLOAD_LATE_UNTIL;
    return true;
}

static void print_missed(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct shard_settings *s = object;
    if (s->missed == MISSED_UPLOAD_LATE_UNTIL) {
        yaml_put(w, key->name, "upload_late_until %02d:%02d", s->late_until_minute / 60,
                 s->late_until_minute % 60);
    } else {
        yaml_put(w, key->name, "%s", s->missed == MISSED_HOLD ? "hold" : "next_window");
    }
}

/* --- Limits --------------------------------------------------------------------------------------- */

static bool check_all_originators(const struct key_input *in)
{
    struct exposure_settings *e = in->object;
    if (e->originators_count == 1 && span_is(e->originators[0], "all")) {
        e->originators_count = 0;
    }
    return true;
}

/* "0.5" is 50 hundredths of a percent. */
static bool read_percent(const struct key_input *in)
{
    struct span text = SPAN_NONE;
    uint32_t number = 0;
    size_t digits = 0, behind = 0;
    bool has_dot = false;
    bool good = yaml_text(in->r, in->map, in->key->name, true, 5, &text);
    for (size_t i = 0; good && i < text.n; i++) {
        bool is_dot = text.p[i] == '.' && !has_dot && digits > 0;
        bool is_digit = text.p[i] >= '0' && text.p[i] <= '9' && behind < 2;
        number = is_digit ? number * 10 + (uint32_t)(text.p[i] - '0') : number;
        digits += is_digit;
        behind += is_digit && has_dot;
        has_dot = has_dot || is_dot;
        good = is_dot || is_digit;
    }
    for (; behind < 2; behind++) {
        number *= 10;
    }
    *(uint32_t *)in->member = number;
    return (good && number > 0 && number <= RATE_MAX) ||
           yaml_fail(in->r, in->node->line, "return_rates: %s: expected a percentage from 0.01 to 100",
                     in->key->name);
}

static void print_percent(struct yaml_writer *w, const struct key *key, const void *object)
{
    unsigned rate = (unsigned)key_number(key, object);
    if (rate > 0) {
        yaml_put(w, key->name, "%u.%02u", rate / 100, rate % 100);
    }
}

/* --- Streams -------------------------------------------------------------------------------------- */

static bool check_stream_name(const struct key_input *in)
{
    return in->pair->key.n <= STREAM_NAME_SIZE_MAX ||
           yaml_fail(in->r, in->pair->line, "streams: a name can have at most %d characters",
                     STREAM_NAME_SIZE_MAX);
}

bool secs_yaml_read(const struct key_input *in)
{
    uint32_t *out = in->member;
    struct span *names = NULL;
    size_t count = 0;

    if (!yaml_texts(in->r, in->map, "sec", SECS_ALL, NAME_SIZE_MAX, &names, &count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        enum sec sec = sec_parse(names[i]);
        sec = sec != SEC_NONE ? sec : sec_parse_passed(names[i]);
        if (sec == SEC_NONE) {
            return yaml_fail(in->r, in->node->line,
                             "sec: expected one or more of " SECS_TEXT
                             ". With foreign_batches: pass, " SECS_PASSED_TEXT " are also allowed");
        }
        *out |= 1u << sec;
    }
    return count > 0 || yaml_fail(in->r, in->node->line, "%s", in->key->invalid);
}

void secs_yaml_print(struct yaml_writer *w, const struct key *key, const void *object)
{
    const char *names[SECS_ALL] = {NULL};
    for (unsigned i = SEC_NONE + 1; i < SECS_ALL; i++) {
        names[i] = sec_name((enum sec)i);
    }
    if (key_is_set(key, object)) {
        yaml_put_set(w, key->name, (uint32_t)key_number(key, object), names, SECS_ALL, true);
    }
}

/* --- Inbound files -------------------------------------------------------------------------------- */

#define MOVE "move "

static bool check_signed_by(const struct key_input *in)
{
    struct inbound_settings *d = in->object;
    for (size_t i = 0; i < d->signed_by_count; i++) {
        if (!endpoint_read_fingerprint(in, "signed_by", &d->signed_by[i])) {
            return false;
        }
    }
    return d->signed_by_count == 0 || d->decrypt.n > 0 ||
           yaml_fail(in->r, in->node->line,
                     "signed_by needs the bank's public key. Set decrypt to the directory in secrets_dir "
                     "that has it");
}

/* "keep", "delete" or "move DIRECTORY". */
static bool read_after(const struct key_input *in)
{
    struct inbound_settings *out = in->object;
    struct span after = SPAN_NONE;
    if (!yaml_text(in->r, in->map, "after", false, PATH_SIZE_MAX + sizeof MOVE, &after)) {
        return false;
    }
    size_t move = strlen(MOVE);
    if (after.n > move && memcmp(after.p, MOVE, move) == 0) {
        out->move_to = span_of(after.p + move, after.n - move);
        return true;
    }
    out->deletes = span_is(after, "delete");
    return out->deletes || span_is(after, "keep") ||
           yaml_fail(in->r, in->node->line,
                     "after: expected keep, delete or 'move DIRECTORY' (what to do with the bank's copy once "
                     "a file is stored)");
}

static void print_after(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct inbound_settings *d = object;
    struct bytes move = BYTES_NONE;
    if (d->move_to.n == 0) {
        yaml_put(w, key->name, "%s", d->deletes ? "delete" : "keep");
        return;
    }
    bytes_append_span(&move, span_str(MOVE));
    bytes_append_span(&move, d->move_to);
    yaml_put_text(w, key->name, span_bytes(&move));
    bytes_release(&move);
}

/* The rules of 'ach check', in the order of the bits of enum inbound_slip. */
static const char *const slips[] = {"record-length", "line-end",   "blocking",
                                    "trace-number",  "characters", "check-digit"};
#define SLIPS_COUNT (sizeof slips / sizeof slips[0])
CHECK_STATIC(SLIPS_ALL == (1 << SLIPS_COUNT) - 1,
             "every rule of inbound_lenient must have a name in slips[]");

static bool read_lenient(const struct key_input *in)
{
    struct shard_settings *s = in->object;
    struct span *names;
    size_t count = 0;
    if (!yaml_texts(in->r, in->map, "inbound_lenient", SLIPS_COUNT, NAME_SIZE_MAX, &names, &count)) {
        return false;
    }
    s->inbound_strict = SLIPS_ALL;
    for (size_t i = 0; i < count; i++) {
        unsigned bit = 0;
        while (bit < SLIPS_COUNT && !span_is(names[i], slips[bit])) {
            bit++;
        }
        if (bit == SLIPS_COUNT) {
            return yaml_fail(in->r, in->node->line,
                             "inbound_lenient: unknown rule; expected %s, %s, %s, %s, %s or %s", slips[0],
                             slips[1], slips[2], slips[3], slips[4], slips[5]);
        }
        s->inbound_strict &= ~(1u << bit);
    }
    return true;
}

static void print_lenient(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct shard_settings *s = object;
    if (s->inbound_strict != 0) {
        yaml_put_set(w, key->name, ~s->inbound_strict, slips, SLIPS_COUNT, false);
    }
}

#define ROWS_AS_KEYS
#include "proto/settings/hook.def"
#include "proto/settings/shard.def"
