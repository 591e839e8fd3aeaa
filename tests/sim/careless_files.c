/* NACHA files in the books: the client writes some, and the careless operator submits them, and the files that the cluster
 * built, a second time. The operator releases no duplicate, so no receiver may be paid twice (I-47). */
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/build/build.h"
#include "shard/ach/build/order.h"
#include "shard/ach/calendar/calendar.h"
#include "shard/ach/calendar/zone.h"
#include "shard/ach/format/records.h"
#include "shard/ach/import/intake.h"
#include "tests/sim/books.h"

#define TRIES 6u
#define RECENT 6u

/* The shard's settings, and the rows in whose arena they lie. */
struct desk {
    struct rows_read read;
    struct settings settings;
};

static bool desk_open(struct sim *s, struct desk *d)
{
    struct sim_host *h = rows_reference(s, BOOKS_SHARD);
    if (h == NULL || !h->up || !rows_read_begin(&d->read, h, BOOKS_SHARD)) {
        return false;
    }
    if (state_settings(&d->read.rows, 0, &d->read.arena, &d->settings) != SG_OK) {
        rows_read_end(&d->read);
        return false;
    }
    return true;
}

/* The bank's balances show what came of a submission. */
static void ignore_reply(struct client_call *c, const struct reply *r)
{
    (void)c;
    (void)r;
}

static void ignore_finding(void *impl, const struct ach_finding *f)
{
    (void)impl;
    (void)f;
}

/* Give the file a creation time and modifier of its own, and submit it. Return false if the intake refuses it. */
static bool submit_restamped(struct sim *s, struct desk *d, struct span file, struct ach_intake *in)
{
    unsigned stamp = books_client_files(s)->stamps++;
    uint8_t *copy = arena_alloc(&d->read.arena, file.n);
    char time[8];
    memcpy(copy, file.p, file.n);
    (void)snprintf(time, sizeof time, "%02u%02u", 5 + stamp / 60 % 4, stamp % 60); /* No run is that early. */
    memcpy(copy + FH_TIME_AT, time, FH_TIME_SIZE);
    copy[FH_MODIFIER_AT] = (uint8_t)('A' + stamp / 240 % 26);
    if (ach_intake_open(in, (struct ach_content){.all = span_of(copy, file.n)}, 0, ignore_finding, NULL) !=
            SG_OK ||
        ach_intake_payments(in, &d->settings, &d->read.arena) != SG_OK) {
        return false;
    }
    struct request r = {.kind = REQUEST_SUBMIT,
                        .routing_number = sim_shard_aba(BOOKS_SHARD),
                        .transfers = in->transfers,
                        .transfers_count = in->count};
    (void)client_send(s, &r, TRIES, false, ignore_reply, NULL);
    return true;
}

void careless_submit_file(struct sim *s, struct intent *const *intents, const struct transfer *payments,
                          size_t count)
{
    struct day today = zone_local(host_zone(NULL, span_str("America/New_York")), sim_wall_begin_ms(s)).day;
    const struct ach_file_header header = {.modifier = 'A', .creation_day = today, .trace_start = 1};
    struct ach_entry entries[CARELESS_FILE_PAYMENTS_MAX];
    struct ach_totals totals;
    struct ach_intake in;
    struct desk d;
    if (!desk_open(s, &d)) {
        return;
    }
    struct book_file f = {.entries = mem_zalloc(count, sizeof *f.entries), .entries_count = count};
    for (size_t i = 0; i < count; i++) {
        entries[i] = (struct ach_entry){.transfer = &payments[i],
                                        .seq = i + 1,
                                        .effective = calendar_next(&d.settings.calendar, today, 1)};
    }
    ach_order(&d.settings, entries, count);
    CHECK(ach_build(&d.settings, &header, entries, count, &f.data, &totals) == SG_OK);
    if (!submit_restamped(s, &d, span_bytes(&f.data), &in) || in.count != count) {
        sim_fail(s, "I-13", "a good file of %zu payments is refused", count);
    }
    for (size_t i = 0; i < count; i++) {
        struct intent *p = intents[entries[i].seq - 1];
        f.entries[i].intent = p;
        (void)span_cstr(in.transfers[i].id, p->id, sizeof p->id);
    }
    bytes_append(&books_client_files(s)->list, &f, sizeof f);
    rows_read_end(&d.read);
}

void careless_repeat_file(struct sim *s)
{
    const struct bytes *list = &books_client_files(s)->list;
    const struct book_file *written = (const void *)list->p;
    size_t count = list->n / sizeof *written;
    const struct book_file *f = count == 0 || sim_below(s, 4) == 0
                                    ? books_any_file(s)
                                    : &written[count - 1 - sim_below(s, count < RECENT ? count : RECENT)];
    struct ach_intake in;
    struct desk d;
    if (f == NULL || !desk_open(s, &d)) {
        return;
    }
    bool is_submitted = submit_restamped(s, &d, span_bytes(&f->data), &in);
    for (size_t i = 0; is_submitted && i < f->entries_count; i++) {
        f->entries[i].intent->is_repeated = true;
    }
    rows_read_end(&d.read);
}
