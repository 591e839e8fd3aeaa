#include "shard/ach/build/totals.h"

#include <stdio.h>
#include <string.h>

#include "shard/ach/format/records.h"
#include "shard/ach/build/template.h"

void seal_totals(struct command_seal *seal, const struct ach_totals *built, const struct ach_entry *entries,
                 size_t count)
{
    seal->totals = (struct file_totals){.batches = built->batches,
                                        .entries = (uint32_t)count,
                                        .addenda = built->addenda,
                                        .lines = built->lines,
                                        .hash = (built->hash + ENTRY_HASH_MODULUS - built->offsets_hash) %
                                                ENTRY_HASH_MODULUS};
    seal->covered.n = 0;
    for (size_t i = 0; i < count; i++) {
        bool is_debit = entries[i].transfer->side == SIDE_DEBIT;
        (is_debit ? &seal->totals.debit : &seal->totals.credit)->n += ach_amount(&entries[i]).n;
        seal->covered.n += is_debit && entries[i].is_covered ? ach_amount(&entries[i]).n : 0;
    }
    seal->offsets_count = built->offsets_count;
    seal->offsets_hash = built->offsets_hash;
}

static const char file_name_key[] = "{file_name}";

/* A name that holds the file's own holds its date and modifier. */
static enum sg_err put_file_name(struct rendering *r, struct span key)
{
    const struct command_seal *seal = r->more_of;
    if (!span_is(key, "file_name")) {
        return SG_NOTFOUND;
    }
    r->has_date = true;
    r->has_modifier = true;
    return template_span(r, seal->name);
}

static enum sg_err put_money(struct rendering *r, struct cents n)
{
    char text[32];
    (void)snprintf(text, sizeof text, "%lld.%02lld", (long long)n.n / 100, (long long)n.n % 100);
    return template_span(r, span_str(text));
}

static enum sg_err put_total(struct rendering *r, struct span key)
{
    const struct command_seal *seal = r->more_of;
    const struct file_totals control = seal_control(seal);
    const struct file_totals *t = &control;
    const struct {
        const char *key;
        int width;
        uint64_t n;
    } numbers[] = {
        {"batches", 1, t->batches},
        {"entries", 1, t->entries},
        {"addenda", 1, t->addenda},
        {"entries_and_addenda", 1, (uint64_t)t->entries + t->addenda},
        {"blocks", 1, ((uint64_t)t->lines + ACH_BLOCKING_FACTOR - 1) / ACH_BLOCKING_FACTOR},
        {"debit_cents", 1, (uint64_t)t->debit.n},
        {"credit_cents", 1, (uint64_t)t->credit.n},
        {"hash", 10, t->hash},
        {"size", 1, seal->size_bytes},
    };
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (span_is(key, numbers[i].key)) {
            return template_number(r, numbers[i].width, numbers[i].n);
        }
    }
    if (span_is(key, "debit") || span_is(key, "credit")) {
        return put_money(r, span_is(key, "debit") ? t->debit : t->credit);
    }
    if (span_is(key, "sha256")) {
        char text[2 * SHA256_SIZE + 1];
        return template_span(r, span_str(hex_text(span_of(&seal->sha256, SHA256_SIZE), text)));
    }
    return put_file_name(r, key);
}

static struct ach_name name_of(const struct command_seal *seal)
{
    return (struct ach_name){.day = seal->creation_day,
                             .minute = seal->creation_minute,
                             .window = span_str(seal->window.name),
                             .modifier = seal->modifier,
                             .sequence = seal->file};
}

enum sg_err totals_name(const struct settings *s, const struct command_seal *seal, char out[ACH_NAME_SIZE],
                        char *why, size_t why_size)
{
    struct ach_name name = name_of(seal);
    struct rendering r = {.settings = &s->shard,
                          .name = &name,
                          .key = "totals_file.name",
                          .more = put_file_name,
                          .more_known = ", file_name",
                          .more_of = seal,
                          .out = out,
                          .size_max = FILE_NAME_SIZE_MAX,
                          .why = why,
                          .why_size = why_size};
    enum sg_err err = template_put(&r, s->endpoint.totals_name);
    if (err == SG_OK && !(r.has_date && r.has_modifier) && !r.has_sequence) {
        (void)snprintf(why, why_size,
                       "totals_file.name: names would repeat, so two totals files could get the same name. "
                       "Include {file_name}, {sequence}, or both a full {date} and {modifier}");
        err = SG_INVALID;
    }
    out[err == SG_OK ? r.n : 0] = '\0';
    if (err == SG_OK && span_eq(seal->name, span_str(out))) {
        (void)snprintf(why, why_size, "totals_file.name: must differ from the name of the ACH file");
        out[0] = '\0';
        err = SG_INVALID;
    }
    return err;
}

static enum sg_err put_line(const struct settings *s, const struct command_seal *seal, struct span line,
                            struct bytes *out, char *why, size_t why_size)
{
    struct ach_name name = name_of(seal);
    char text[TOTALS_LINE_SIZE_MAX];
    struct rendering r = {.settings = &s->shard,
                          .name = &name,
                          .key = "totals_file.lines",
                          .is_line = true,
                          .more = put_total,
                          .more_known =
                              ", file_name, batches, entries, addenda, entries_and_addenda, blocks, "
                              "debit, credit, debit_cents, credit_cents, hash, size, sha256",
                          .more_of = seal,
                          .out = text,
                          .size_max = sizeof text,
                          .why = why,
                          .why_size = why_size};
    enum sg_err err = template_put(&r, line);
    if (err == SG_OK) {
        bytes_append(out, text, r.n);
        bytes_append(out, &"\r\n"[s->shard.line_ends == LINE_ENDS_CRLF ? 0 : 1],
                     s -> shard.line_ends == LINE_ENDS_CRLF ? 2 : 1);
    }
    return err;
}

enum sg_err totals_text(const struct settings *s, const struct command_seal *seal, struct bytes *out,
                        char *why, size_t why_size)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < s->endpoint.totals_lines_count; i++) {
        err = put_line(s, seal, s->endpoint.totals_lines[i], out, why, why_size);
    }
    return err;
}

/* With the longest of all values. */
enum sg_err totals_check(const struct settings *s, char *why, size_t why_size)
{
    struct command_seal seal = {.window = {.day = day_of(9999, 12, 31), .name = "WWWWWWWWWWWWWWWW"},
                                .file = UINT64_MAX,
                                .modifier = 'A',
                                .creation_day = day_of(9999, 12, 31),
                                .size_bytes = UINT64_MAX,
                                .totals = {.batches = UINT32_MAX,
                                           .entries = UINT32_MAX,
                                           .addenda = UINT32_MAX,
                                           .lines = UINT32_MAX,
                                           .debit = {FILE_CENTS_MAX},
                                           .credit = {FILE_CENTS_MAX},
                                           .hash = UINT64_MAX}};
    struct ach_name name = name_of(&seal);
    name.index = 1;
    char file_name[ACH_NAME_SIZE];
    char own[ACH_NAME_SIZE];
    struct bytes text = BYTES_NONE;
    enum sg_err err = name_render(&s->shard, &name, file_name, why, why_size);
    seal.name = span_str(file_name);
    if (err == SG_OK) {
        err = totals_name(s, &seal, own, why, why_size);
    }
    if (err == SG_OK) {
        err = totals_text(s, &seal, &text, why, why_size);
    }
    bytes_release(&text);
    return err;
}

/* The template with name in the place of {file_name}. */
static void put_own_name(struct span text, struct span name, struct bytes *out)
{
    size_t size = sizeof file_name_key - 1;
    for (size_t i = 0; i < text.n;) {
        bool is_key = text.n - i >= size && memcmp(text.p + i, file_name_key, size) == 0;
        bytes_append_span(out, is_key ? name : span_of(text.p + i, 1));
        i += is_key ? size : 1;
    }
}

void totals_name_template(const struct endpoint_settings *e, const struct shard_settings *s,
                          struct bytes *out)
{
    put_own_name(e->totals_name, s->file_name, out);
}

enum sg_err ack_check(const struct endpoint_settings *e, char *why, size_t why_size)
{
    size_t size = sizeof file_name_key - 1;
    size_t count = 0;
    for (size_t i = 0; i < e->ack_name.n; i++) {
        bool is_key = e->ack_name.n - i >= size && memcmp(e->ack_name.p + i, file_name_key, size) == 0;
        uint8_t c = e->ack_name.p[i];
        if (!is_key && (c == '{' || c == '}' || c == '/' || c <= ' ' || c > '~')) {
            (void)snprintf(
                why, why_size,
                "ack.name: expected a file name, with {file_name} for the uploaded file and * as a wildcard");
            return SG_INVALID;
        }
        count += is_key ? 1 : 0;
        i += is_key ? size - 1 : 0;
    }
    if (count != 1) {
        (void)snprintf(why, why_size,
                       "ack.name: must contain {file_name} exactly once, to identify the uploaded file");
        return SG_INVALID;
    }
    return SG_OK;
}

void ack_pattern(const struct endpoint_settings *e, struct span file_name, char *out, size_t size)
{
    struct bytes text = BYTES_NONE;
    put_own_name(e->ack_name, file_name, &text);
    CHECK(text.n < size);
    (void)span_cstr(span_bytes(&text), out, size);
    bytes_release(&text);
}
