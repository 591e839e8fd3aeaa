#define _GNU_SOURCE /* memmem() */
#include "shard/ach/import/fingerprint.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/ach/format/records.h"
#include "shard/ach/import/intake.h"

static void add_text(struct digester *d, struct span text)
{
    uint8_t size[4];

    be32_put(size, (uint32_t)text.n);
    digester_add(d, span_of(size, sizeof size));
    if (text.n > 0) {
        digester_add(d, text);
    }
}

void fingerprint_add(struct digest *sum, const struct ach_parsed_batch *b, const struct ach_parsed_entry *e)
{
    const struct span texts[] = {b->company_id, b->sec, b->effective, e->account, e->individual_id, e->name};
    uint8_t numbers[16];
    struct digester d;

    be32_put(numbers, e->code);
    be32_put(numbers + 4, e->rdfi);
    be64_put(numbers + 8, (uint64_t)e->amount.n);
    digester_init(&d);
    digester_add(&d, span_of(numbers, sizeof numbers));
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        add_text(&d, texts[i]);
    }
    for (size_t i = 0; sec_parse(b->sec) != SEC_NONE && i < e->addenda_count; i++) {
        add_text(&d, e->addenda[i].text); /* The addenda of other classes contain the trace number. */
    }
    struct digest one = digester_end(&d);
    for (size_t i = 0; i < DIGEST_SIZE; i += 8) {
        be64_put(sum->b + i, be64_get(sum->b + i) + be64_get(one.b + i));
    }
}

void fingerprint_stored(struct span hash, const struct keyring *keys, uint8_t out[BATCH_PRINT_SIZE])
{
    uint8_t keyed[KEY_SIZE];

    if (keys != NULL) {
        keyring_print(keys, hash, keyed);
        memcpy(out, keyed, BATCH_PRINT_SIZE);
    } else {
        const struct digest plain = digest_of(hash);
        memcpy(out, plain.b, BATCH_PRINT_SIZE);
    }
}

struct span fingerprint_batches(struct span file, uint32_t last_trace, const struct keyring *keys,
                                struct arena *a)
{
    uint8_t *records = arena_array(a, SEAL_BATCHES_MAX, SEAL_BATCH_SIZE);
    struct ach_walk *walk = ach_walk_new((struct ach_content){.all = ach_without_base64(file, a)});
    const struct ach_parsed_batch *batch;
    const struct ach_parsed_entry *entry;
    struct digest sum = {.b = {0}};
    char why[1]; /* Not read: the walk cannot fail. */
    char hash[2 * BATCH_PRINT_SIZE + 1];
    size_t count = 0;
    enum sg_err err = SG_OK;

    while (count < SEAL_BATCHES_MAX &&
           (err = ach_walk_next(walk, &batch, &entry, why, sizeof why)) == SG_OK) {
        uint8_t *record = records + count * SEAL_BATCH_SIZE;
        if (entry != NULL) {
            uint32_t trace = (uint32_t)(entry->trace % ((uint64_t)TRACE_SEQUENCE_MAX + 1));
            be32_put(record + 4, digest_is_none(&sum) ? trace : be32_get(record + 4));
            be32_put(record + 8, digest_is_none(&sum) || trace <= last_trace ? trace : be32_get(record + 8));
            fingerprint_add(&sum, batch, entry);
            continue;
        }
        be32_put(record, batch->number);
        fingerprint_stored(span_str(hex_text(span_of(sum.b, BATCH_PRINT_SIZE), hash)), keys,
                           record + BATCH_RANGE_SIZE);
        sum = (struct digest){.b = {0}};
        count++;
    }
    CHECK(err == SG_OK || err == SG_NOTFOUND); /* The verifier has accepted the file. */
    ach_walk_free(walk);
    return span_of(records, count * SEAL_BATCH_SIZE);
}

void fingerprint_of_records(const uint8_t *header, const uint8_t *control, char out[FINGERPRINT_FILE_SIZE])
{
    (void)snprintf(out, FINGERPRINT_FILE_SIZE, "%.*s %.*s", FH_DATE_SIZE + FH_TIME_SIZE + 1,
                   (const char *)header + FH_DATE_AT, FC_HASH_SIZE + FC_DEBIT_SIZE + FC_CREDIT_SIZE,
                   (const char *)control + FC_HASH_AT);
}

void fingerprint_of_seal(const struct command_seal *seal, char out[FINGERPRINT_FILE_SIZE])
{
    const struct file_totals t = seal_control(seal);
    char day[DAY_TEXT_SIZE];

    (void)day_text(seal->creation_day, day);
    (void)snprintf(out, FINGERPRINT_FILE_SIZE,
                   "%.2s%.2s%.2s%02d%02d%c %010" PRIu64 "%012" PRId64 "%012" PRId64, day + 2, day + 5,
                   day + 8, seal->creation_minute / 60, seal->creation_minute % 60, seal->modifier, t.hash,
                   t.debit.n, t.credit.n);
}

struct span fingerprint_in(const struct transfer *t, const char *key)
{
    char member[32];
    struct span file;
    uint64_t place;

    if (t->metadata.n == 0 || !ach_intake_split(t->id, &file, &place)) {
        return SPAN_NONE;
    }
    size_t n = (size_t)snprintf(member, sizeof member, ",\"%s\":\"", key);
    const uint8_t *at = memmem(t->metadata.p, t->metadata.n, member, n);
    const uint8_t *end =
        at == NULL ? NULL : memchr(at + n, '"', t->metadata.n - (size_t)(at + n - t->metadata.p));
    return end == NULL ? SPAN_NONE : span_of(at + n, (size_t)(end - at) - n);
}
