/* Banks lay files down for us: at once or piece by piece, some of them larger than one log entry, and now and then
 * one that came before under another name, or an archive. Of each shard they stay, go or are moved away once they are stored.
 * Some can be read only once.
 *
 * Checked here (I-36): of files with the same bytes one counts and no more, and in the end each that a bank had. A file
 * that opening removes can be lost, and then must have a row that reports it. */
#include <inttypes.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/state/inbound/inbound.h"
#include "tests/sim/bank.h"
#include "tests/sim/inbound.h"
#include "tests/sim/rows.h"
#include "tests/sim/books.h"

#define GROW_US 200000 /* Sooner than anybody takes a file for still. */
#define SMALL_BYTES 3000
#define ROWS 10000

struct laid {
    struct sim *sim;
    char name[BANK_NAME_SIZE];
    unsigned shard, bank;
    struct bytes data; /* What it is to become. */
    struct sha256 sha256;
    struct sha256 inside; /* Of what is in an archive; else the same. */
    bool is_whole;
    enum bank_mailbox mailbox;
    struct laid *next;
};

/* An archive here is a file behind this, which the bank's node takes off. */
static const char packed[] = "PK\3\4";
#define PACKED_SIZE (sizeof packed - 1)

void bank_unpack(struct span data, struct bytes *out)
{
    CHECK(data.n > PACKED_SIZE);
    CHECK(memcmp(data.p, packed, PACKED_SIZE) == 0);
    bank_member_add(out, "", span_of(data.p + PACKED_SIZE, data.n - PACKED_SIZE));
}

void inbound_content(struct sim *s, unsigned shard, struct bytes *out)
{
    static const char *const after[] = {"keep", "delete", "move /bank/seen"};
    char aba[ABA_TEXT_SIZE];
    if (s->plan.inbound_every_ms > 0 && (levels_are_raised(s) || books_have_payments(s))) {
        bytes_printf(out,
                     "    inbound: [{dir: /bank/out, match: \"%s-*\", after: %s, unpack: true, every: 2s}]\n",
                     aba_text(sim_shard_aba(shard), aba), after[shard % 3]);
    }
}

/* --- The bank's part ------------------------------------------------------------------------- */

static void grow(void *arg)
{
    struct laid *l = arg;
    struct bank_file *f = *bank_find(&l->sim->banks[l->bank], BANK_INBOUND, l->name);
    if (f == NULL) {
        return; /* The bank went back to a backup. */
    }
    size_t n = f->data.n + 1 + sim_below(l->sim, l->data.n);
    l->is_whole = n >= l->data.n;
    bytes_set(&f->data, span_of(l->data.p, l->is_whole ? l->data.n : n));
    f->changed_ms = (int64_t)(l->sim->now_us / 1000);
    if (!l->is_whole) {
        (void)sim_at(l->sim, NULL, GROW_US, grow, l);
    }
}

static void write_content(struct sim *s, struct laid *l)
{
    size_t size =
        1 + sim_below(s, sim_below(s, 5) == 0 ? 2 * INBOUND_PIECE_BYTES + SMALL_BYTES : SMALL_BYTES);
    if (l->next != NULL && sim_below(s, 5) == 0) { /* The last one once more. */
        bytes_set(&l->data, span_bytes(&l->next->data));
        return;
    }
    if (sim_below(s, 5) == 0) {
        bytes_append(&l->data, packed, PACKED_SIZE);
    }
    do { /* An archive holds something. */
        bytes_printf(&l->data, "%s line %zu\n", l->name, l->data.n);
    } while (l->data.n < size);
}

static struct laid *laid_new(struct sim *s, unsigned shard, const char *ending)
{
    char aba[ABA_TEXT_SIZE];
    struct laid *l = mem_zalloc(1, sizeof *l);
    *l =
        (struct laid){.sim = s, .next = s->laid, .shard = shard, .bank = bank_of_stream(s, shard, SPAN_NONE)};
    (void)snprintf(l->name, sizeof l->name, "%s-%" PRIu64 ".%s", aba_text(sim_shard_aba(shard), aba),
                   s->now_us, ending);
    l->mailbox = shard % 3 != 0 && s->now_us % 2 == 0 ? MAILBOX_REMOVES_AT_CLOSE : MAILBOX_KEEPS;
    return l;
}

static void lay_down(struct sim *s, struct laid *l)
{
    l->sha256 = sha256_of(span_bytes(&l->data));
    bool is_packed = l->data.n > PACKED_SIZE && memcmp(l->data.p, packed, PACKED_SIZE) == 0;
    l->inside = is_packed ? sha256_of(span_of(l->data.p + PACKED_SIZE, l->data.n - PACKED_SIZE)) : l->sha256;
    l->is_whole = sim_below(s, 2) == 0;
    s->laid = l;
    struct bank_file *f = bank_file_add(&s->banks[l->bank], BANK_INBOUND, l->name,
                                        l->is_whole ? span_bytes(&l->data) : SPAN_NONE);
    f->mailbox = l->mailbox;
    if (!l->is_whole) {
        (void)sim_at(s, NULL, GROW_US, grow, l);
    }
}

void inbound_lay(struct sim *s, unsigned shard, struct span file)
{
    struct laid *l = laid_new(s, shard, "ach");
    bytes_set(&l->data, file);
    lay_down(s, l);
}

static bool announces(struct sim *s, unsigned shard)
{
    struct counters_row counters;
    struct rows_read r;
    struct sim_host *h = rows_reference(s, shard);
    if (h == NULL || !rows_read_begin(&r, h, shard)) {
        return false;
    }
    bool is_so = state_counters(&r.rows, &counters) == SG_OK && counters.level >= LEVEL_READ_ONCE;
    rows_read_end(&r);
    return is_so;
}

static void lay(void *arg)
{
    struct sim *s = arg;
    if (s->people.resting) {
        return;
    }
    struct laid *l = laid_new(s, (unsigned)sim_below(s, s->plan.shards), "txt");
    write_content(s, l);
    if (l->shard % 3 != 0 && s->now_us % 2 == 1 && announces(s, l->shard)) {
        l->mailbox = MAILBOX_REMOVES_AT_OPEN;
    }
    lay_down(s, l);
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.inbound_every_ms), lay, s);
}

void inbound_begin(struct sim *s)
{
    if (s->plan.inbound_every_ms > 0) {
        (void)sim_at(s, NULL, sim_gap_us(s, s->plan.inbound_every_ms), lay, s);
    }
}

/* --- Ours ---------------------------------------------------------------------------------------- */

/* It was stored; be it that nobody understands it: then its bytes are kept for another try. */
static bool counts(const struct inbound_row *f)
{
    return f->state == INBOUND_STORED || f->state == INBOUND_READING || f->state == INBOUND_DONE ||
           (f->state == INBOUND_FAILED && f->size_bytes > 0 && f->kept_bytes == f->size_bytes);
}

static bool is_equal(const struct sha256 *a, const struct sha256 *b)
{
    return memcmp(a, b, sizeof *a) == 0;
}

static size_t read_rows(struct rows_read *r, struct inbound_row **out)
{
    struct page page = {.rows_max = ROWS};
    size_t count = 0;
    return state_inbound_page(&r->rows, &page, &r->arena, out, &count) == SG_OK ? count : 0;
}

void inbound_check(struct rows_read *r)
{
    struct sim *s = r->host->sim;
    struct inbound_row *rows = NULL;
    size_t count = s->plan.inbound_every_ms > 0 ? read_rows(r, &rows) : 0;
    for (size_t i = 0; i < count; i++) {
        for (size_t k = 0; k < i && counts(&rows[i]); k++) {
            if (counts(&rows[k]) && is_equal(&rows[i].sha256, &rows[k].sha256)) {
                sim_fail(s, "I-36",
                         "%s, shard %u: inbound files %" PRIu64 " and %" PRIu64 " have the same bytes",
                         r->host->name, r->shard, rows[i].number, rows[k].number);
            }
        }
    }
}

static bool has_bytes(const struct inbound_row *rows, size_t count, const struct sha256 *sha256)
{
    size_t i = 0;
    while (i < count && !(counts(&rows[i]) && is_equal(&rows[i].sha256, sha256))) {
        i++;
    }
    return i < count;
}

/* A row that is still fetching fails after INBOUND_GIVE_UP_MS, which is longer than a run. */
static bool is_reported_lost(const struct inbound_row *rows, size_t count, const struct laid *l)
{
    if (l->mailbox != MAILBOX_REMOVES_AT_OPEN ||
        *bank_find(&l->sim->banks[l->bank], BANK_INBOUND, l->name) != NULL) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        if (span_is(rows[i].name, l->name) &&
            (rows[i].state == INBOUND_FAILED || rows[i].state == INBOUND_FETCHING)) {
            return true;
        }
    }
    return false;
}

/* What went after its retention was there; and a bank that went back to a backup may have lost it. */
static bool is_owed(struct sim *s, const struct laid *l, unsigned shard)
{
    return l->shard == shard && s->plan.day_ms == 0 && l->is_whole && !bank_broke_its_word(s, l->bank);
}

/* The first file for this shard without a row of its bytes, or of what is in it; NULL: all are fetched. The rows are read
 * once: there may be a thousand files, and this is asked again and again. */
static const struct laid *first_unfetched(struct sim *s, unsigned shard)
{
    const struct laid *l = s->laid;
    struct inbound_row *rows = NULL;
    struct settings settings;
    struct rows_read r;

    while (l != NULL && !is_owed(s, l, shard)) {
        l = l->next;
    }
    struct sim_host *h = l == NULL ? NULL : rows_reference(s, shard);
    if (h == NULL || !rows_read_begin(&r, h, shard)) {
        return l;
    }
    /* The level may have been raised after the last configuration, which then could not ask for it. */
    bool is_unasked =
        state_settings(&r.rows, 0, &r.arena, &settings) == SG_OK && settings.shard.inbound_count == 0;
    size_t count = read_rows(&r, &rows);
    while (l != NULL && (is_unasked || !is_owed(s, l, shard) || is_reported_lost(rows, count, l) ||
                         (has_bytes(rows, count, &l->sha256) && has_bytes(rows, count, &l->inside)))) {
        l = l->next;
    }
    rows_read_end(&r);
    return l;
}

uint64_t inbound_laid(const struct sim *s)
{
    uint64_t count = 0;
    for (const struct laid *l = s->laid; l != NULL; l = l->next) {
        count++;
    }
    return count;
}

bool inbound_is_fetched(struct sim *s, char *why, size_t why_size)
{
    for (unsigned shard = 0; shard < s->plan.shards; shard++) {
        const struct laid *l = first_unfetched(s, shard);
        if (l != NULL) {
            (void)snprintf(why, why_size, "%s of bank %u was not fetched", l->name, l->bank);
            return false;
        }
    }
    return true;
}
