/* What banks send back: items come in the order of their lines, the same however the bytes are cut and
 * wherever another leader goes on; and every entry of a file that the parser reads as a whole is one of them. */
#include <stdio.h>
#include <string.h>

#include "shard/ach/inbound/inbound.h"
#include "shard/ach/format/parse.h"
#include "tests/fuzz/fuzz.h"

struct reading {
    struct digester items;
    uint64_t line, entries, unreadable;
};

static void note(struct reading *r, const struct ach_item *item)
{
    char text[160];
    int n = snprintf(text, sizeof text, "%d %llu %llu %llu %llu %lld %d", (int)item->kind,
                     (unsigned long long)item->line, (unsigned long long)item->offset,
                     (unsigned long long)item->trace, (unsigned long long)item->original_trace,
                     (long long)item->amount.n, item->settled.n);
    CHECK(item->line > r->line);
    CHECK((item->kind == ITEM_UNREADABLE) == (item->why != NULL));
    CHECK(item->amount.n >= 0 && item->amount.n <= AMOUNT_MAX_CENTS);
    CHECK(item->trace <= TRACE_MAX && item->original_trace <= TRACE_MAX);
    CHECK(item->reason.n == 0 || item->reason.n == ITEM_REASON_SIZE);
    r->line = item->line;
    r->entries += item->kind != ITEM_UNREADABLE ? 1 : 0;
    r->unreadable += item->kind == ITEM_UNREADABLE ? 1 : 0;
    digester_add(&r->items, span_of(text, (size_t)n));
}

static struct span part(struct span file, uint64_t from, size_t size)
{
    size_t left = from < file.n ? file.n - (size_t)from : 0;
    return span_of(file.p + (file.n - left), left < size ? left : size);
}

/* again: behind each item somebody else goes on. */
static struct digest read_in_pieces(struct span file, bool uses_form, size_t piece, bool again,
                                    struct reading *out)
{
    struct ach_inbound r;
    struct ach_item item;
    *out = (struct reading){.line = 0};
    digester_init(&out->items);
    ach_inbound_begin(&r);
    if (uses_form) {
        ach_inbound_use_form(&r);
    }
    r.strict = (uint32_t)file.n & SLIPS_ALL;
    for (size_t at = 0; at < file.n || at == 0; at += piece) {
        bool is_last = file.n - at <= piece;
        size_t end = is_last ? file.n : at + piece;
        struct span data = part(file, at, end - at);
        while (ach_inbound_next(&r, &data, is_last, &item)) {
            note(out, &item);
            struct inbound_place place = ach_inbound_place(&r);
            CHECK(place.offset <= file.n);
            if (again && place.offset < file.n) {
                ach_inbound_resume(&r, &place, part(file, 0, ACH_INBOUND_FRONT_BYTES),
                                   part(file, place.batch, ACH_INBOUND_FRONT_BYTES));
                r.strict = (uint32_t)file.n & SLIPS_ALL;
                data = part(file, place.offset, end - (size_t)place.offset);
            }
        }
        CHECK(data.n == 0);
    }
    return digester_end(&out->items);
}

static bool is_same(struct digest a, struct digest b)
{
    return span_eq(span_of(a.b, DIGEST_SIZE), span_of(b.b, DIGEST_SIZE));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct span file = span_of(data, size);
    struct arena a = ARENA_INIT;
    struct ach_parsed parsed;
    struct reading whole;
    struct reading cut;
    char why[256];
    uint64_t entries = 0;

    fuzz_begin();
    struct digest legacy = read_in_pieces(file, false, size + 1, false, &whole);
    CHECK(is_same(legacy, read_in_pieces(file, false, 1 + size % 97, false, &cut)));
    struct digest items = read_in_pieces(file, true, size + 1, false, &whole);
    CHECK(is_same(items, read_in_pieces(file, true, 1 + size % 97, false, &cut)));
    bool is_ach = size >= 3 && memcmp(data, "101", 3) == 0;
    if (is_ach && ach_parse(file, &a, &parsed, why, sizeof why) == SG_OK) {
        for (size_t i = 0; i < parsed.batches_count; i++) {
            entries += parsed.batches[i].entries_count;
        }
        CHECK(whole.entries <= entries);
        CHECK(whole.entries + whole.unreadable >= entries);
        CHECK(is_same(items, read_in_pieces(file, true, size + 1, true, &cut)));
    }
    arena_release(&a);
    return 0;
}
