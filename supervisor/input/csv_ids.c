#include "supervisor/input/csv_ids.h"

#include <ctype.h>
#include <stdlib.h>

#include "shard/ach/import/intake.h"
#include "shard/ach/rules/validate.h"

static int compare_batches(const void *a, const void *b)
{
    const struct transfer *x = *(struct transfer *const *)a;
    const struct transfer *y = *(struct transfer *const *)b;

    if (x->sec != y->sec) {
        return x->sec < y->sec ? -1 : 1;
    }
    if (x->effective_date.n != y->effective_date.n) {
        return x->effective_date.n < y->effective_date.n ? -1 : 1;
    }
    return span_cmp(x->originator, y->originator);
}

/* Exports differ in case and spacing. */
static struct span folded(struct span text, struct arena *a)
{
    uint8_t *out = arena_room(a, text.n);
    size_t n = 0;

    for (size_t i = 0; i < text.n; i++) {
        if (text.p[i] != ' ') {
            out[n++] = (uint8_t)toupper(text.p[i]);
        }
    }
    return span_of(out, n);
}

static void add_payment(struct digest *sum, const struct transfer *t, struct arena *scratch)
{
    char day[DAY_TEXT_SIZE];
    const struct ach_parsed_batch batch = {.company_id = t->originator,
                                           .sec = span_str(sec_name(t->sec)),
                                           .effective = span_str(day_text(t->effective_date, day))};
    struct ach_parsed_addenda addenda = {.text = t->addenda_count > 0 ? folded(t->addenda[0], scratch)
                                                                      : SPAN_NONE};
    struct span original = transfer_original(t); /* Such a payment may say nothing else. */
    const struct ach_parsed_entry entry = {.code = ach_transaction_code(t),
                                           .rdfi = t->rdfi.n,
                                           .account = folded(t->account, scratch),
                                           .amount = t->amount,
                                           .individual_id =
                                               original.n > 0 ? original : folded(t->individual_id, scratch),
                                           .name = folded(t->name, scratch),
                                           .addenda = &addenda,
                                           .addenda_count = t->addenda_count > 0};

    fingerprint_add(sum, &batch, &entry);
    arena_reset(scratch);
}

static void add_metadata(const char *id, struct transfer_list *list, struct arena *a)
{
    struct transfer **sorted = arena_array(a, list->count, sizeof(struct transfer *));
    struct arena scratch = ARENA_INIT;
    char hash[2 * BATCH_PRINT_SIZE + 1];

    for (size_t i = 0; i < list->count; i++) {
        sorted[i] = &list->items[i].transfer;
    }
    qsort((void *)sorted, list->count, sizeof(struct transfer *), compare_batches);
    for (size_t from = 0, to = 0; from < list->count; from = to) {
        struct digest sum = {.b = {0}};
        for (;
             to < list->count && compare_batches((const void *)&sorted[from], (const void *)&sorted[to]) == 0;
             to++) {
            add_payment(&sum, sorted[to], &scratch);
        }
        const char *metadata =
            arena_printf(a, "{\"csv_file\":\"%s\",\"entries\":%zu,\"" FINGERPRINT_BATCH_KEY "\":\"%s\"}", id,
                         list->count, hex_text(span_of(sum.b, BATCH_PRINT_SIZE), hash));
        for (size_t i = from; i < to; i++) {
            sorted[i]->metadata = span_str(metadata);
        }
    }
    arena_release(&scratch);
}

const char *csv_ids_assign(struct span text, struct transfer_list *list, struct arena *a)
{
    struct bytes encoded = BYTES_NONE;
    struct digester d;
    char digits[ACH_INTAKE_CSV_DIGITS + 1];

    digester_init(&d);
    digester_add(&d, text);
    for (size_t i = 0; i < list->count; i++) {
        if (list->items[i].reason.n == 0) {
            bytes_clear(&encoded);
            transfer_encode(&list->items[i].transfer, &encoded);
            digester_add(&d, span_bytes(&encoded));
        }
    }
    bytes_release(&encoded);
    const struct digest content = digester_end(&d);
    const char *id = arena_printf(a, ACH_INTAKE_CSV_PREFIX "%s",
                                  hex_text(span_of(content.b, ACH_INTAKE_CSV_DIGITS / 2), digits));
    for (size_t i = 0; i < list->count; i++) {
        list->items[i].transfer.id = span_str(arena_printf(a, "%s-%zu", id, i + 1));
    }
    add_metadata(id, list, a);
    return id;
}
