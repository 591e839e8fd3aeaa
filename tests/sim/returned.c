/* Banks send payments back, some of them twice, and some with another amount. Somebody brings each file to a shard,
 * in two requests, or its bank lays it down where the shard has `inbound`; leaders come and go meanwhile. What came back did so once, with its own cents (I-37). Other texts say
 * what became of our files, now this and now that: what counts more stands (I-21). */
#include "tests/sim/returned.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/format/records.h"
#include "shard/ach/verify/verify_part.h"
#include "shard/state/inbound/inbound.h"
#include "tests/sim/bank.h"
#include "tests/sim/inbound.h"
#include "tests/support/ach_returned.h"

#define TRIES 8u
#define ASKED_MAX 5u
#define ASKED_AGAIN_US 1000000u
#define ANSWERS_MAX 5u
#define LINE (ACH_RECORD_SIZE + 1)
#define RETURN_NAMED \
    "   09100001077000106301" /* Of a dishonor or contest: the return's trace number, day and code. */
#define FOREIGN_TRACES UINT64_C(91000019000000)

/* That a bank has said so of the payment with this trace number. */
struct told {
    unsigned shard;
    uint32_t trace;
    bool is_right; /* With its own amount. */
};

/* What a bank has said of one of our files. */
struct verdict {
    char name[BANK_NAME_SIZE];
    bool is_said[FILE_ANSWERS];
    enum file_answer seen; /* In the rows of anybody: the one that counts most. */
};

struct returned {
    struct bytes told;     /* struct told */
    struct bytes verdicts; /* struct verdict */
};

/* A file on its way to its shard. */
struct envelope {
    struct sim *sim;
    unsigned shard;
    struct bytes data;
    struct sha256 sha256;
    char name[24];  /* Its first request's mark, by which the audit trail knows it. */
    unsigned asked; /* How often it had to wait for a second person. */
};

/* --- What the bank writes ---------------------------------------------------------------------------- */

struct choice {
    struct sim *sim;
    unsigned seen;
    struct bytes file;         /* One of ours that the bank has, as it reads it, */
    char name[BANK_NAME_SIZE]; /* and how it is called. */
};

/* Any of them, each as likely as the others. Those without line ends are left out: the bank can read them, and
 * ach_send_back() can't. */
static void choose(void *impl, const struct delivery *d)
{
    struct choice *c = impl;
    struct bytes clear = BYTES_NONE;
    if (d->published == 0 || d->lost) {
        return;
    }
    bank_clear(span_bytes(&d->data), &clear);
    bool is_plain = clear.n > LINE && memcmp(clear.p, "101", 3) == 0 && clear.p[ACH_RECORD_SIZE] == '\n' &&
                    clear.n % LINE == 0;
    if (is_plain && sim_below(c->sim, ++c->seen) == 0) {
        bytes_set(&c->file, span_bytes(&clear));
        (void)snprintf(c->name, sizeof c->name, "%s", d->name);
    }
    bytes_release(&clear);
}

static const uint8_t *entry_at(struct span file, size_t place, struct day *effective)
{
    for (size_t at = 0; at + LINE <= file.n; at += LINE) {
        if (file.p[at] == '5') {
            *effective = DAY_NONE;
            (void)verify_date(file.p + at + BH_EFFECTIVE_AT, effective);
        }
        if (file.p[at] == '6' && place-- == 0) {
            return file.p + at;
        }
    }
    return NULL;
}

static size_t entries_of(struct span file)
{
    size_t count = 0;
    for (size_t at = 0; at + LINE <= file.n; at += LINE) {
        count += file.p[at] == '6' ? 1 : 0;
    }
    return count;
}

/* Note what the bank says of an entry, and set *day to the entry's effective date. */
static void note_told(const struct envelope *e, struct span file, const struct sent_back *answer,
                      struct day *day)
{
    const uint8_t *entry = entry_at(file, answer->entry, day);
    const struct told told = {.shard = e->shard,
                              .trace = (uint32_t)(verify_number(entry + ED_TRACE_AT, ED_TRACE_SIZE) %
                                                  ((uint64_t)TRACE_SEQUENCE_MAX + 1)),
                              .is_right = answer->more_cents == 0};
    if (answer->code[0] == 'R') {
        bytes_append(&e->sim->returned->told, &told, sizeof told);
    }
}

static void write_answers(struct envelope *e, struct span file)
{
    static const char *const codes[] = {"R01", "R02", "R03", "R10", "C01"};
    struct sim *s = e->sim;
    struct sent_back answers[ANSWERS_MAX];
    struct day day = DAY_NONE;
    size_t count = 1 + sim_below(s, ANSWERS_MAX);
    size_t entries = entries_of(file);
    for (size_t i = 0; i < count; i++) {
        bool is_right = sim_below(s, 6) != 0;
        answers[i] = (struct sent_back){.entry = sim_below(s, entries),
                                        .code = codes[sim_below(s, sizeof codes / sizeof codes[0])],
                                        .more_cents = is_right ? 0 : 1};
        note_told(e, file, &answers[i], &day);
    }
    ach_send_back(file, answers, count, day, (unsigned)(s->now_us % BANK_SLIP_ENDS), &e->data);
    e->sha256 = sha256_of(span_bytes(&e->data));
}

/* --- What became of our files ------------------------------------------------------------------------------- */

static bool is_any_answered(const struct sim *s)
{
    return s->plan.answer_every_ms > 0 || s->plan.reject_every_ms > 0 || s->plan.repair_every_ms > 0;
}

void returned_content(struct sim *s, struct bytes *out)
{
    if (!is_any_answered(s) || !levels_are_raised(s)) {
        return;
    }
    bytes_printf(out, "    ack_forms: [{lines: [\"File: {name}\", \"Status: {answer}\"]");
    for (enum file_answer a = FILE_ANSWER_NONE + 1; a < FILE_ANSWERS; a++) {
        bytes_printf(out, ", %s: [%s]", file_answer_name(a), file_answer_name(a));
    }
    bytes_printf(out, "}]\n");
}

/* NULL: no bank has said anything of it. */
static struct verdict *verdict_of(struct sim *s, struct span name)
{
    struct verdict *v = (void *)s->returned->verdicts.p;
    size_t count = s->returned->verdicts.n / sizeof *v;
    for (size_t i = 0; i < count; i++) {
        if (span_is(name, v[i].name)) {
            return &v[i];
        }
    }
    return NULL;
}

bool returned_has_said(struct sim *s, struct span name, enum file_answer a)
{
    const struct verdict *v = s->returned != NULL ? verdict_of(s, name) : NULL;
    return v != NULL && v->is_said[a];
}

void returned_note(struct sim *s, const char *name, enum file_answer a)
{
    struct verdict *v = verdict_of(s, span_str(name));
    if (v == NULL) {
        struct verdict first = {.seen = FILE_ANSWER_NONE};
        (void)snprintf(first.name, sizeof first.name, "%s", name);
        bytes_append(&s->returned->verdicts, &first, sizeof first);
        v = verdict_of(s, span_str(name));
    }
    v->is_said[a] = true;
}

static void write_verdict(struct envelope *e, const char *name, enum file_answer a)
{
    struct sim *s = e->sim;
    returned_note(s, name, a);
    bytes_printf(&e->data, "At %" PRIu64 "\r\nFile: %s\r\nStatus: %s\r\n", s->now_us, name,
                 file_answer_name(a));
    e->sha256 = sha256_of(span_bytes(&e->data));
}

/* --- It is brought ------------------------------------------------------------------------------------ */

static void envelope_free(struct envelope *e)
{
    bytes_release(&e->data);
    mem_free(e);
}

static void brought(struct client_call *c, const struct reply *r)
{
    (void)r; /* Whoever gives up has brought half a file, which counts for nothing. */
    envelope_free(c->impl);
}

static void bring(struct envelope *e);

static void bring_again(void *arg)
{
    struct envelope *e = arg;
    if (e->sim->people.resting) {
        envelope_free(e);
    } else {
        bring(e);
    }
}

static void begun(struct client_call *c, const struct reply *r)
{
    struct envelope *e = c->impl;
    char json[512] = "";
    char size[24];
    char number[24];
    if (r != NULL && r->err == SG_OK) {
        (void)span_cstr(r->json, json, sizeof json);
    }
    const char *file = strstr(json, "\"file\"");
    if (strstr(json, "\"proposal\"") != NULL && e->asked++ < ASKED_MAX) {
        (void)sim_at(e->sim, NULL, ASKED_AGAIN_US, bring_again, e);
        return;
    }
    if (file == NULL) {
        envelope_free(e);
        return;
    }
    (void)snprintf(number, sizeof number, "%lu", strtoul(file + strcspn(file, "0123456789"), NULL, 10));
    (void)snprintf(size, sizeof size, "%zu", e->data.n);
    struct request_arg args[] = {{span_str("file"), span_str(number)},
                                 {span_str("size"), span_str(size)},
                                 {span_str("sha256"), span_of(&e->sha256, sizeof e->sha256)},
                                 {span_str("data"), span_bytes(&e->data)}};
    struct request next = {.kind = REQUEST_INBOUND_PUT,
                           .routing_number = sim_shard_aba(e->shard),
                           .args = args,
                           .args_count = sizeof args / sizeof args[0]};
    (void)client_send(e->sim, &next, TRIES, false, brought, e);
}

/* Its name is the mark that each request of the simulator has; that of the first one, when it is brought again. */
static void bring(struct envelope *e)
{
    char size[24];
    (void)snprintf(size, sizeof size, "%zu", e->data.n);
    struct request_arg args[] = {{span_str("size"), span_str(size)},
                                 {span_str("sha256"), span_of(&e->sha256, sizeof e->sha256)},
                                 {span_str("name"), span_str(e->name)}};
    struct request r = {.kind = REQUEST_INBOUND_PUT,
                        .routing_number = sim_shard_aba(e->shard),
                        .args = args,
                        .args_count = e->asked == 0 ? 2 : 3};
    struct client_call *c = client_send(e->sim, &r, TRIES, false, begun, e);
    if (e->asked == 0) {
        (void)snprintf(e->name, sizeof e->name, "%" PRIu64, c->mark);
    } else {
        c->mark = 0; /* It stands under the first one's. */
    }
}

static struct envelope *envelope_new(struct sim *s, unsigned shard)
{
    struct envelope *e = mem_zalloc(1, sizeof *e);
    *e = (struct envelope){.sim = s, .shard = shard};
    return e;
}

void returned_say(struct sim *s, unsigned shard, const char *name, enum file_answer a)
{
    struct envelope *e = envelope_new(s, shard);
    write_verdict(e, name, a);
    bring(e);
}

void returned_send_back(struct sim *s, unsigned shard, struct span file)
{
    struct envelope *e = envelope_new(s, shard);
    write_answers(e, file);
    bring(e);
}

void returned_send_entry(struct sim *s, unsigned shard, struct span file, size_t place, const char *code)
{
    struct envelope *e = envelope_new(s, shard);
    const char *information = code[1] == '7' ? RETURN_NAMED : NULL;
    const struct sent_back answer = {
        .entry = place, .code = code, .text = code[0] == 'C' ? RETURNED_NEW_ACCOUNT : information};
    struct day day = DAY_NONE;
    note_told(e, file, &answer, &day);
    ach_send_back(file, &answer, 1, day, BANK_SLIP_NONE, &e->data);
    e->sha256 = sha256_of(span_bytes(&e->data));
    bring(e);
}

void returned_dishonor_twice(struct sim *s, unsigned shard, struct span file, uint64_t number)
{
    const struct sent_back answer = {
        .code = "R68", .text = RETURN_NAMED, .original_trace = FOREIGN_TRACES + number};
    struct day day = DAY_NONE;
    (void)entry_at(file, 0, &day);
    for (unsigned slips = BANK_SLIP_NONE; slips <= BANK_SLIP_CRLF; slips++) {
        struct envelope *e = envelope_new(s, shard);
        ach_send_back(file, &answer, 1, day, slips, &e->data);
        e->sha256 = sha256_of(span_bytes(&e->data));
        bring(e);
    }
}

static void answer_one(void *arg)
{
    struct sim *s = arg;
    struct choice c = {.sim = s};
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.answer_every_ms), answer_one, s);
    bank_each(s, choose, &c);
    if (c.file.n > 0) {
        uint64_t aba = verify_number(c.file.p + FH_DESTINATION_AT + 1, FH_DESTINATION_SIZE - 1);
        struct envelope *e = envelope_new(s, sim_shard_of((uint32_t)aba));
        if (sim_below(s, 3) == 0) {
            write_verdict(e, c.name,
                          (enum file_answer)(FILE_ANSWER_NONE + 1 + sim_below(s, FILE_ANSWERS - 1)));
        } else {
            write_answers(e, span_bytes(&c.file));
        }
        if (s->plan.inbound_every_ms > 0 && e->data.p[0] == '1') {
            inbound_lay(s, e->shard, span_bytes(&e->data));
            envelope_free(e);
        } else {
            bring(e);
        }
    }
    bytes_release(&c.file);
}

void returned_begin(struct sim *s)
{
    s->returned = mem_zalloc(1, sizeof *s->returned);
    if (s->plan.answer_every_ms > 0) {
        (void)sim_at(s, NULL, sim_gap_us(s, s->plan.answer_every_ms), answer_one, s);
    }
}

/* --- The rows -------------------------------------------------------------------------------------------- */

void returned_check_row(struct rows_read *r, const struct transfer_row *row, const struct decoded *t)
{
    struct sim *s = r->host->sim;
    const struct told *told = (const void *)s->returned->told.p;
    bool is_told = false;
    if (row->returned == 0) {
        return;
    }
    for (size_t i = 0; !is_told && i < s->returned->told.n / sizeof *told; i++) {
        is_told = told[i].shard == r->shard && told[i].trace == row->trace && told[i].is_right;
    }
    if (!is_told || row->state != TRANSFER_SEALED) {
        sim_fail(s, "I-37", "%s, shard %u: transfer %" PRIu64 " is %s and came back, %s", r->host->name,
                 r->shard, row->seq, transfer_state_name(row->state),
                 is_told ? "as its bank says" : "which no bank has said");
    }
    r->returned.count++;
    r->rated += t->side == SIDE_DEBIT && t->cents > 0 && t->sec != SEC_RCK ? 1 : 0;
    r->returned.debit.n += t->side == SIDE_DEBIT ? t->cents : 0;
    r->returned.credit.n += t->side == SIDE_DEBIT ? 0 : t->cents;
}

/* Every day's: no simulation takes as long as a rate goes back. */
static void rates_check(struct rows_read *r)
{
    struct arena a = ARENA_INIT;
    struct rates *rates = NULL;
    size_t count = 0;
    uint64_t returned = 0;
    if (state_rates(&r->rows, (struct day){RATE_DAYS}, &a, &rates, &count) == SG_OK) {
        for (size_t i = 0; i < count; i++) {
            returned += rates[i].returned[RATE_OVERALL];
        }
        if (returned != r->rated) {
            sim_fail(r->host->sim, "I-9",
                     "%s, shard %u: %" PRIu64 " debits came back, and the return rates count %" PRIu64,
                     r->host->name, r->shard, r->rated, returned);
        }
    }
    arena_release(&a);
}

void returned_check_shard(struct rows_read *r, const struct counters_row *c)
{
    const struct money *all = &c->returned;
    const struct money *gone = &c->removed_returned;
    if (gone->count == 0) {
        rates_check(r);
    }
    if (all->count - gone->count != r->returned.count ||
        all->debit.n - gone->debit.n != r->returned.debit.n ||
        all->credit.n - gone->credit.n != r->returned.credit.n) {
        sim_fail(r->host->sim, "I-9",
                 "%s, shard %u: %" PRIu64 " payments came back with %" PRId64
                 " cents, and the counters say %" PRIu64 " with %" PRId64,
                 r->host->name, r->shard, r->returned.count, r->returned.debit.n + r->returned.credit.n,
                 all->count - gone->count, all->debit.n - gone->debit.n + all->credit.n - gone->credit.n);
    }
}

void returned_check_file(struct rows_read *r, const struct file_row *f)
{
    struct sim *s = r->host->sim;
    struct verdict *v = verdict_of(s, f->seal.name);
    if (f->answer != FILE_ANSWER_NONE && (v == NULL || !v->is_said[f->answer])) {
        sim_fail(s, "I-21", "%s, shard %u: file %" PRIu64 " is %s, which no bank has said", r->host->name,
                 r->shard, f->seal.file, file_answer_name(f->answer));
    }
    if (v != NULL && f->answer > v->seen) {
        v->seen = f->answer;
    }
}

/* Once nothing more comes: what somebody's rows have said stands, or what counts more. */
static void verdicts_check(struct rows_read *r)
{
    struct sim *s = r->host->sim;
    const struct verdict *v = (const void *)s->returned->verdicts.p;
    struct file_row f;
    for (size_t i = 0; i < s->returned->verdicts.n / sizeof *v; i++) {
        if (state_file_by_name(&r->rows, span_str(v[i].name), &r->arena, &f) == SG_OK &&
            f.answer < v[i].seen) {
            sim_fail(s, "I-21", "%s, shard %u: file %" PRIu64 " is \"%s\" in the end, and was %s",
                     r->host->name, r->shard, f.seal.file, file_answer_name(f.answer),
                     file_answer_name(v[i].seen));
        }
    }
}

bool returned_all_read(struct sim *s, char *why, size_t why_size)
{
    for (unsigned shard = 0; is_any_answered(s) && shard < s->plan.shards; shard++) {
        struct sim_host *h = rows_reference(s, shard);
        struct arena a = ARENA_INIT;
        struct inbound_row f;
        struct rows_read r;
        if (h == NULL || !rows_read_begin(&r, h, shard)) {
            (void)snprintf(why, why_size, "nobody has shard %u", shard);
            return false;
        }
        enum sg_err err = state_inbound_next(&r.rows, 0, &a, &f);
        if (err == SG_NOTFOUND) {
            verdicts_check(&r);
        }
        rows_read_end(&r);
        arena_release(&a);
        if (err != SG_NOTFOUND) {
            (void)snprintf(why, why_size, "an inbound file of shard %u is not read to its end", shard);
            return false;
        }
    }
    return true;
}
