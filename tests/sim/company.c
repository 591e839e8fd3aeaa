/* What companies' own systems hand in.
 *
 * NACHA files: two nodes find the same one at the same time, with other line ends, and take it as the tool does: the
 * first payment alone, then the rest, unless the file was cancelled meanwhile. Any of them may die in between. People
 * cancel whole files. In the calm each file comes once more, and then all of it is there, once.
 *
 * From level 3 on they have descriptive dates, discretionary data, payment types, mixed batches, offsets of their own and
 * reversals, and the bank compares what it gets with what the company wrote.
 *
 * Prenotes, and payments that wait for their days. Files that are taken back as a whole. Balanced files. */
#include "tests/sim/company.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/level.h"
#include "shard/ach/build/build.h"
#include "shard/ach/calendar/calendar.h"
#include "shard/ach/import/intake.h"
#include "shard/ach/build/order.h"
#include "shard/ach/calendar/zone.h"
#include "shard/state/state.h"
#include "tests/sim/streams.h"

#define TRIES 6u
#define TRIES_CALM 400u
#define PAYMENTS_MAX 12u
#define COPY_MAX_MS 4000u
#define FILES_A_MINUTE 26u
#define BATCH_FILE_LINES 4u /* Of a file of one batch, besides its entries. */
#define OWN "OWN"           /* Originators' own accounts: this, and their company id (config.c). */

/* A file, as its company has it. */
struct paper {
    struct sim *sim;
    unsigned shard;
    uint64_t number;
    char id[ACH_INTAKE_ID_SIZE];
    struct bytes text;
    struct promise *payments[PAYMENTS_MAX]; /* In the order of the file. */
    size_t count;
    uint32_t level;   /* That it was written for, and is read at. */
    bool is_balanced; /* It is one batch, whose last entry is the company's offset. */
    struct span descriptive_date, company_data,
        payment_type;  /* As written, in all its batches and WEB entries. */
    bool is_cancelled; /* Somebody has asked for that. */
    bool is_void;      /* Who handed it in heard that its first payment is not paid: nobody sends the rest. */
    bool keeps_traces, meets_balanced; /* By the settings that it was first read with. */
    struct paper *next;
};

struct company {
    struct paper *papers;
    uint64_t papers_count;
    struct promise *prenotes[SIM_SHARDS_MAX]; /* The last one. */
};

static struct company *company_of(struct sim *s)
{
    if (s->company == NULL) {
        s->company = mem_zalloc(1, sizeof *s->company);
    }
    return s->company;
}

/* --- A file is written ----------------------------------------------------------------------- */

static void draw_texts(struct paper *p)
{
    static const char *const dates[] = {"", "DEC 26", " JAN", "SD1700"};
    static const char *const data[] = {"", "RUN 26", "  run 27"};
    static const char *const types[] = {"", "R", "S", "ST"};

    p->descriptive_date = span_str(dates[sim_below(p->sim, sizeof dates / sizeof *dates)]);
    p->company_data = span_str(data[sim_below(p->sim, sizeof data / sizeof *data)]);
    p->payment_type = span_str(types[sim_below(p->sim, sizeof types / sizeof *types)]);
    for (size_t i = 0; i < p->count; i++) {
        struct transfer *t = &p->payments[i]->transfer;
        t->descriptive_date = p->descriptive_date;
        t->company_data = p->company_data;
        t->sec =
            t->sec == SEC_PPD && t->side == SIDE_DEBIT && p->payments[i]->original == NULL ? SEC_WEB : t->sec;
        t->discretionary = t->sec == SEC_WEB ? p->payment_type : SPAN_NONE;
    }
}

/* Put all payments into one batch. With an offset, they are credits and the last one is the debit for their sum. */
static void draw_batch(struct paper *p, bool has_offset)
{
    const struct transfer first = p->payments[0]->transfer;
    int64_t sum = 0;

    p->is_balanced = has_offset;
    for (size_t i = 0; i < p->count; i++) {
        struct transfer *t = &p->payments[i]->transfer;
        bool is_last = i + 1 == p->count;
        t->id = first.id;
        t->originator = first.originator;
        t->sec = SEC_CCD;
        t->entry_description = first.entry_description;
        t->batch_first = 1;
        if (has_offset) {
            t->side = is_last ? SIDE_DEBIT : SIDE_CREDIT;
            t->amount.n = is_last ? sum : t->amount.n;
            sum += t->amount.n;
            p->payments[i]->may_wait = true; /* For the others, of which one may be canceled or never come. */
        }
    }
}

/* Each payment becomes the reversal of a credit that the bank has. Several may be of the same one. */
static void draw_reversals(struct paper *p)
{
    struct people *w = &p->sim->people;

    for (size_t i = 0; i < p->count; i++) {
        struct promise *one = p->payments[i];
        struct promise *original = w->of[p->shard][sim_below(p->sim, w->count[p->shard])];
        const struct transfer *t = &original->transfer;
        if (original->files == 0 || original->is_register || original->original != NULL ||
            t->side != SIDE_CREDIT || t->amount.n == 0) {
            continue;
        }
        one->original = original;
        one->may_wait = true;
        one->transfer = (struct transfer){.id = one->transfer.id,
                                          .originator = t->originator,
                                          .sec = t->sec,
                                          .entry_description = span_str("REVERSAL"),
                                          .side = SIDE_DEBIT,
                                          .account_type = t->account_type,
                                          .rdfi = t->rdfi,
                                          .account = t->account,
                                          .amount = t->amount,
                                          .name = t->name,
                                          .individual_id = one->transfer.individual_id};
    }
}

static void paper_draw(struct paper *p)
{
    const struct sim_plan *plan = &p->sim->plan;
    uint64_t kind = sim_below(p->sim, 4);
    /* An offset goes with the stream of its entries, and the checkers know streams by their side. */
    bool may_balance =
        p->count + BATCH_FILE_LINES <= plan->max_lines - plan->max_lines % ACH_BLOCKING_FACTOR &&
        !streams_name(p->sim, p->shard, 0, &(struct request_arg){.value = SPAN_NONE});

    if (kind < 2 && p->count > 1) {
        draw_batch(p, kind == 0 && may_balance);
    } else if (kind == 2 && plan->reverse > 0 && plan->day_ms == 0) {
        draw_reversals(p);
    }
    draw_texts(p);
}

/* By the system of a company, which knows nothing of our balanced files, or of how ours end their lines. */
static void paper_write(struct paper *p, const struct settings *settings)
{
    struct sim *s = p->sim;
    struct settings plain = *settings;
    struct ach_entry entries[PAYMENTS_MAX];
    struct ach_totals totals;
    struct day today = zone_local(host_zone(NULL, span_str("America/New_York")), sim_wall_begin_ms(s)).day;
    const struct ach_file_header header = {.modifier = (char)('A' + p->number % FILES_A_MINUTE),
                                           .creation_day = today,
                                           .creation_minute = (int)(p->number / FILES_A_MINUTE),
                                           .trace_start = 1 + (uint32_t)(p->number % 5)};
    size_t wanted = 1 + sim_below(s, PAYMENTS_MAX);
    p->level = settings->level;
    plain.shard.balanced = false;
    plain.shard.base64 = false;
    plain.shard.line_ends = LINE_ENDS_LF;
    for (size_t i = 0; i < wanted; i++) {
        struct promise *one = people_new(s, p->shard);
        if (!one->bad) { /* Such a one is sent by itself, or its file would be refused as a whole. */
            one->paper = p;
            entries[p->count] = (struct ach_entry){.transfer = &one->transfer,
                                                   .seq = p->count + 1,
                                                   .effective = calendar_next(&plain.calendar, today, 1)};
            p->payments[p->count++] = one;
        }
    }
    if (p->count > 0 && settings->level >= LEVEL_AS_SUBMITTED && s->plan.earlier == 0) {
        paper_draw(p);
    }
    if (p->count > 0) {
        ach_order(&plain, entries, p->count);
        CHECK(ach_build(&plain, &header, entries, p->count, &p->text, &totals) == SG_OK);
    }
}

/* --- It is taken in -------------------------------------------------------------------------- */

/* One node, or person, who has the file. */
struct copy {
    struct paper *paper;
    unsigned tries;
    bool is_crlf, is_again; /* In the calm. */
    bool has_first;         /* Its first payment is in, and no more. */
};

static void found(void *impl, const struct ach_finding *f)
{
    sim_fail(impl, "I-13", "a good file is refused, line %" PRIu64 ", column %u: %s", f->line, f->column,
             f->text);
}

/* Whoever reads it first names its payments; everybody must read the same. */
static void paper_name(struct paper *p, struct transfer *t, size_t i)
{
    struct sim *s = p->sim;
    struct promise *one = people_promise_of_individual(s, t->individual_id);
    struct bytes now = BYTES_NONE;
    struct bytes before = BYTES_NONE;
    CHECK(one != NULL);
    t->reverses =
        one->original != NULL ? span_str(one->original->id) : SPAN_NONE; /* The leader must find this. */
    if (p->id[0] != '\0') {
        transfer_encode(t, &now);
        transfer_encode(&one->transfer, &before);
        if (p->payments[i] != one || !span_eq(span_bytes(&now), span_bytes(&before))) {
            sim_fail(s, "I-5", "file %s with other line ends has other payments", p->id);
        }
        bytes_release(&now);
        bytes_release(&before);
        return;
    }
    (void)span_cstr(t->id, one->id, sizeof one->id);
    one->transfer = *t;
    one->transfer.id = span_str(one->id);
    p->payments[i] = one;
}

static void copy_read(struct copy *c, const struct settings *settings, struct arena *a)
{
    struct paper *p = c->paper;
    struct ach_intake in;
    struct bytes *text = mem_zalloc(1, sizeof *text);
    bytes_append_span(text, span_str(c->is_crlf ? "\xef\xbb\xbf" : "")); /* As Windows saves it. */
    for (size_t i = 0; i < p->text.n; i++) {
        if (c->is_crlf && p->text.p[i] == '\n') {
            bytes_append(text, "\r", 1);
        }
        bytes_append(text, &p->text.p[i], 1);
    }
    bytes_append_span(text, span_str(c->is_crlf ? "\r\n\x1a" : ""));
    /* The level is raised while files are handed in, and only then the setting comes. */
    struct settings first = *settings;
    p->keeps_traces = p->id[0] == '\0' ? settings->shard.keep_traces : p->keeps_traces;
    first.shard.keep_traces = p->keeps_traces;
    p->meets_balanced = p->id[0] == '\0' ? settings->shard.balanced : p->meets_balanced;
    first.shard.balanced = p->meets_balanced;
    first.level = p->level;
    if (ach_intake_open(&in, (struct ach_content){.all = span_bytes(text)}, 0, found, p->sim) != SG_OK ||
        ach_intake_payments(&in, &first, a) != SG_OK || in.count != p->count) {
        sim_fail(p->sim, "I-13", "a good file of %zu payments is read as %zu", p->count, in.count);
    }
    for (size_t i = 0; i < in.count; i++) {
        paper_name(p, &in.transfers[i], i);
    }
    (void)snprintf(p->id, sizeof p->id, "%s", in.id);
    bytes_release(text);
    mem_free(text);
}

static void copy_send(struct copy *c, size_t from, size_t count);

static void copy_sent(struct client_call *call, const struct reply *r)
{
    struct copy *c = call->impl;
    struct paper *p = c->paper;
    struct promise *first = p->payments[0];
    size_t from = c->has_first ? 1 : 0;
    if (r == NULL || r->err != SG_OK) { /* It gave up; the file comes again. */
        mem_free(c);
        return;
    }
    for (size_t i = 0; i < r->results_count; i++) {
        const struct people_item item = {.promise = p->payments[from + i]};
        people_heard(p->sim, &item, &r->results[i]);
    }
    bool is_unpaid = !c->has_first && r->results[0].state != SUBMIT_STATE_NONE;
    if (!c->has_first && !is_unpaid && first->cancel == CANCEL_DONE && call->began_us > first->cancelled_us &&
        !rot_spoils(p->sim, p->shard + 1)) {
        sim_fail(p->sim, "I-5", "file %s was cancelled, and who hands it in again is not told", p->id);
    }
    p->is_void = p->is_void || is_unpaid;
    bool dies = !c->is_again && sim_below(p->sim, 4) == 0;
    if (c->has_first || is_unpaid || dies || p->count == 1) {
        mem_free(c);
        return;
    }
    c->has_first = true;
    copy_send(c, 1, p->count - 1);
}

static void copy_send(struct copy *c, size_t from, size_t count)
{
    struct paper *p = c->paper;
    struct transfer transfers[PAYMENTS_MAX];
    struct request r = {.kind = REQUEST_SUBMIT,
                        .routing_number = sim_shard_aba(p->shard),
                        .transfers = transfers,
                        .transfers_count = count};
    for (size_t i = 0; i < count; i++) {
        transfers[i] = people_transfer(p->sim, &(struct people_item){.promise = p->payments[from + i]});
    }
    (void)client_send(p->sim, &r, c->tries, false, copy_sent, c);
}

/* By the settings and the level of who leads. */
static void copy_judged(struct client_call *call, const struct reply *r)
{
    struct copy *c = call->impl;
    struct paper *p = c->paper;
    struct arena *a = mem_zalloc(1, sizeof *a); /* As copy_read() says. */
    struct settings settings;
    char json[256];
    const char *level =
        r == NULL || r->err != SG_OK ? NULL : strstr(span_cstr(r->json, json, sizeof json), "shard_level");
    if (level == NULL || settings_decode(arena_dup(a, r->data), a, &settings) != SG_OK) {
        mem_free(c);
        return;
    }
    settings.level = (uint32_t)strtoul(level + strcspn(level, "0123456789"), NULL, 10);
    if (p->text.n == 0) {
        paper_write(p, &settings);
    }
    if (p->count == 0) {
        mem_free(c);
        return;
    }
    copy_read(c, &settings, a);
    copy_send(c, 0, 1);
}

static void copy_begin(void *arg)
{
    struct copy *c = arg;
    struct request r = {.kind = REQUEST_SHARDS_SETTINGS, .routing_number = sim_shard_aba(c->paper->shard)};
    (void)client_send(c->paper->sim, &r, c->tries, false, copy_judged, c);
    c->paper->sim->people.calls_open--;
}

static void hand_in(struct paper *p, bool is_crlf, bool is_again, uint64_t after_us)
{
    struct copy *c = mem_zalloc(1, sizeof *c);
    *c = (struct copy){
        .paper = p, .tries = is_again ? TRIES_CALM : TRIES, .is_crlf = is_crlf, .is_again = is_again};
    p->sim->people.calls_open++; /* It has no answer, though nobody has asked yet. */
    (void)sim_at(p->sim, NULL, after_us, copy_begin, c);
}

static void hand_in_one(void *arg)
{
    struct sim *s = arg;
    struct company *w = company_of(s);
    struct paper *p;
    if (s->people.resting || s->people.total >= s->plan.accept_max) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.intake_every_ms), hand_in_one, s);
    p = mem_zalloc(1, sizeof *p);
    *p = (struct paper){.sim = s, .shard = people_shard(s), .number = w->papers_count++, .next = w->papers};
    w->papers = p;
    hand_in(p, false, false, 1);
    hand_in(p, true, false, 1 + 1000 * sim_below(s, COPY_MAX_MS));
}

void company_repeat_all(struct sim *s)
{
    for (struct paper *p = company_of(s)->papers; p != NULL; p = p->next) {
        if (p->text.n > 0) {
            hand_in(p, p->number % 2 == 0, true, 1);
        }
    }
}

/* --- Whole files are cancelled, and taken back ------------------------------------------------- */

static void payment_cancelled(struct client_call *c, const struct reply *r)
{
    if (r != NULL && r->err != SG_NOTFOUND) { /* It has not come, and may come yet. */
        people_cancelled(c, c->impl, r);
    }
}

/* Its first payment first: with it nobody begins to take the file any more. */
static void paper_cancel(struct paper *p, unsigned tries)
{
    p->is_cancelled = true;
    for (size_t i = 0; i < p->count; i++) {
        struct request_arg arg = {span_str("id"), span_str(p->payments[i]->id)};
        struct request r = {
            .kind = REQUEST_CANCEL, .routing_number = sim_shard_aba(p->shard), .args = &arg, .args_count = 1};
        (void)client_send(p->sim, &r, tries, false, payment_cancelled, p->payments[i]);
    }
}

static void cancel_one(void *arg)
{
    struct sim *s = arg;
    struct company *w = company_of(s);
    struct paper *p = w->papers;
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, 4 * s->plan.intake_every_ms), cancel_one, s);
    for (uint64_t back = sim_below(s, 3); p != NULL && back > 0; back--) {
        p = p->next;
    }
    if (p != NULL && p->id[0] != '\0') {
        paper_cancel(p, TRIES);
    }
}

void company_cancel_again(struct sim *s)
{
    for (struct paper *p = company_of(s)->papers; p != NULL; p = p->next) {
        if (p->is_cancelled) {
            paper_cancel(p, TRIES_CALM);
        }
    }
}

static void answered(struct client_call *c, const struct reply *r)
{
    (void)c;
    (void)r;
}

/* Of a file that the bank does not have yet, or that is being taken back, it is refused or folds. */
static void take_back_one(void *arg)
{
    struct sim *s = arg;
    unsigned shard = people_shard(s);
    char file[24];
    struct request_arg a = {span_str("file"), SPAN_NONE};
    struct request r = {
        .kind = REQUEST_FILES_REVERSE, .routing_number = sim_shard_aba(shard), .args = &a, .args_count = 1};
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.take_back_every_ms), take_back_one, s);
    (void)snprintf(file, sizeof file, "%" PRIu64, rows_sealed_file(s, shard));
    a.value = span_str(file);
    (void)client_send(s, &r, TRIES, false, answered, NULL);
}

void company_begin(struct sim *s)
{
    if (s->plan.intake_every_ms > 0) {
        (void)sim_at(s, NULL, 2000000 + sim_gap_us(s, s->plan.intake_every_ms), hand_in_one, s);
        (void)sim_at(s, NULL, 3000000 + sim_gap_us(s, s->plan.intake_every_ms), cancel_one, s);
    }
    if (s->plan.take_back_every_ms > 0) {
        (void)sim_at(s, NULL, 4000000 + sim_gap_us(s, s->plan.take_back_every_ms), take_back_one, s);
    }
}

/* --- Prenotes -------------------------------------------------------------------------------------- */

void company_prenote(struct sim *s, struct promise *p)
{
    if (s->plan.prenote == 0 || p->bad || p->original != NULL || !sim_chance(s, s->plan.prenote)) {
        return;
    }
    struct promise **last = &company_of(s)->prenotes[p->shard];
    p->transfer.effective_date = DAY_NONE;
    p->transfer.hold = false;
    if (*last == NULL || sim_below(s, 3) == 0) {
        p->transfer.prenote = true;
        p->transfer.amount.n = 0;
        *last = p;
        return;
    }
    int64_t cents = p->transfer.amount.n;
    p->prenote = *last;
    p->may_wait = true;
    p->transfer = (*last)->transfer;
    p->transfer.id = span_str(p->id);
    p->transfer.individual_id = span_str(p->individual_id);
    p->transfer.prenote = false;
    p->transfer.amount.n = cents;
    p->transfer.metadata = SPAN_NONE;
    p->transfer.after_prenote = span_str((*last)->id);
}

/* --- What others ask ---------------------------------------------------------------------------------- */

struct promise *company_promise(struct sim *s, unsigned shard, struct span id)
{
    char text[sizeof(((struct promise *)0)->id)];
    (void)span_cstr(id, text, sizeof text);
    for (struct paper *p = company_of(s)->papers; p != NULL; p = p->next) {
        size_t n = strlen(p->id);
        if (p->shard == shard && n > 0 && strncmp(text, p->id, n) == 0 && text[n] == '-') {
            size_t place = strtoul(text + n + 1, NULL, 10);
            return place >= 1 && place <= p->count ? p->payments[place - 1] : NULL;
        }
    }
    return NULL;
}

bool company_is_reversal(const struct sim *s, struct span id)
{
    return s->plan.take_back_every_ms > 0 && id.n > 9 && memcmp(id.p, "reversal-", 9) == 0;
}

bool company_is_void(const struct promise *p)
{
    return p->paper != NULL && p->paper->is_void;
}

/* --- What banks get --------------------------------------------------------------------------------------- */

bool company_is_offset(const struct ach_parsed_entry *e)
{
    return span_is(e->name, "OFFSET") && e->individual_id.n == 0;
}

static void offset_check(struct sim *s, const struct delivery *d, const struct ach_parsed_batch *b,
                         int64_t cents)
{
    const struct ach_parsed_entry *offset = &b->entries[b->entries_count - 1];
    char account[32];
    char company[COMPANY_ID_SIZE_MAX + 1];
    for (size_t i = 0; i + 1 < b->entries_count; i++) {
        cents += b->entries[i].amount.n;
    }
    (void)snprintf(account, sizeof account, OWN "%s", span_cstr(b->company_id, company, sizeof company));
    if (offset->amount.n != cents || !span_is(offset->account, account)) {
        sim_fail(s, "I-9",
                 "in %s batch %" PRIu32 " of %" PRId64 " cents is balanced by %" PRId64
                 ", which is not all from the account of its company",
                 d->name, b->number, cents, offset->amount.n);
    }
}

/* The batch has all entries of a file with its own offset, and no other. */
static void own_offset_check(struct sim *s, const struct delivery *d, const struct ach_parsed_batch *b,
                             const struct paper *p)
{
    if (b->entries_count != p->count || b->control_debit.n != b->control_credit.n ||
        b->service_class != 200) {
        sim_fail(s, "I-9", "file %s has %zu entries with its offset, and batch %" PRIu32 " of %s has %zu",
                 p->id, p->count, b->number, d->name, b->entries_count);
    }
}

/* Return true if the batch came with its company's own offset. */
static bool as_submitted_check(struct sim *s, const struct delivery *d, const struct ach_parsed_batch *b)
{
    bool is_balanced = false;

    for (size_t i = 0; i < b->entries_count; i++) {
        const struct ach_parsed_entry *e = &b->entries[i];
        const struct promise *one = people_promise_of_individual(s, e->individual_id);
        const struct paper *p = one == NULL ? NULL : one->paper;
        if (p == NULL || !span_eq(b->description, one->transfer.entry_description)) {
            continue; /* Or it takes that payment back. */
        }
        if (!span_eq(b->descriptive_date, p->descriptive_date) ||
            !span_eq(b->discretionary, p->company_data) ||
            (span_is(b->sec, "WEB") && !span_eq(e->discretionary, p->payment_type))) {
            sim_fail(s, "I-9",
                     "%s has another descriptive date, discretionary data or payment type than transfer %s "
                     "came with",
                     d->name, one->id);
        }
        if (p->is_balanced) {
            own_offset_check(s, d, b, p);
            is_balanced = true;
        }
    }
    return is_balanced;
}

void company_check_file(struct sim *s, const struct delivery *d, const struct ach_parsed *file)
{
    size_t balanced = 0;
    size_t others = 0;
    for (size_t i = 0; i < file->batches_count; i++) {
        const struct ach_parsed_batch *b = &file->batches[i];
        if (as_submitted_check(s, d, b)) {
            continue;
        }
        if (company_is_offset(&b->entries[b->entries_count - 1])) {
            offset_check(s, d, b, 0);
            balanced++;
        } else if (i + 1 < file->batches_count && company_is_offset(&b[1].entries[0])) {
            offset_check(s, d, &b[1], b->control_debit.n + b->control_credit.n);
            balanced++;
            i++;
        } else {
            others += b->control_debit.n + b->control_credit.n > 0 ? 1 : 0;
        }
    }
    if (balanced > 0 && others > 0) {
        sim_fail(s, "I-9", "in %s %zu batches are balanced, and %zu are not", d->name, balanced, others);
    }
}

bool company_takes_back(struct sim *s, const struct delivery *d, const struct ach_parsed_batch *b,
                        const struct ach_parsed_entry *e, struct promise *p)
{
    bool is_own = p->transfer.reverses.n > 0; /* Somebody submitted this one by itself. */
    if (s->plan.take_back_every_ms == 0 || is_own || !span_is(b->description, "REVERSAL")) {
        return false;
    }
    if (e->amount.n != p->transfer.amount.n) {
        sim_fail(s, "I-31", "%s takes %" PRId64 " cents back of transfer %s of %" PRId64, d->name,
                 e->amount.n, p->id, p->transfer.amount.n);
    }
    if (d->taken == 1 && ++p->taken_back > 1) {
        sim_fail(s, "I-31", "transfer %s is taken back twice, the second time by %s", p->id, d->name);
    }
    return true;
}

/* --- The account --------------------------------------------------------------------------------------------- */

static void prenote_settle(struct sim *s, struct rows *rows, const struct promise *p,
                           const struct transfer_row *row, struct arena *a)
{
    const struct calendar_settings federal = {.federal_reserve = true};
    struct transfer_row prenote;
    if (p->prenote == NULL || row->state != TRANSFER_SEALED ||
        state_transfer_by_id(rows, span_str(p->prenote->id), a, &prenote) != SG_OK) {
        return;
    }
    if (prenote.file == 0 ||
        row->effective.n < calendar_next(&federal, prenote.effective, SIM_PRENOTE_DAYS).n) {
        sim_fail(s, "I-31", "transfer %s did not wait for the days of its prenote %s", p->id, p->prenote->id);
    }
}

void company_settle(struct sim *s, struct rows *rows, const struct promise *p, const struct transfer_row *row,
                    struct arena *a)
{
    bool broke = bank_broke_its_word_to(s, p->shard);
    prenote_settle(s, rows, p, row, a);
    if (p->taken_back > 0 && p->files == 0 && !broke) {
        sim_fail(s, "I-31", "transfer %s was taken back with its file, and never paid", p->id);
    }
    if (p->transfer.reverses.n > 0 && p->files > 0 && p->original->taken_back > 0) {
        sim_fail(s, "I-31", "transfer %s was taken back with its file, and by %s", p->original->id, p->id);
    }
}
