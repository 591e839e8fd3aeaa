/* Banks decide about files that they have: they accept one, or reject it, or some of its payments, and never say another
 * thing later. People have what was rejected put into the next file, and ask for it where nothing was, too. Now and then a
 * bank sends back a payment by the number that it had in the rejected file. A payment is paid once (I-6). */
#include "shard/state/inbound/returns.h"
#include "tests/sim/rejected.h"

#include <inttypes.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/format/parse.h"
#include "shard/ach/format/records.h"
#include "shard/ach/verify/verify_part.h"
#include "tests/sim/bank.h"
#include "tests/sim/books.h"
#include "tests/sim/returned.h"

#define TRIES 8u
#define TRIES_CALM 400u
#define LINE (ACH_RECORD_SIZE + 1)
#define NAMED_MAX 20u /* Payments that people name at once. */

struct decision {
    char name[BANK_NAME_SIZE];
    unsigned shard;
    enum file_answer answer;
    struct bytes file;   /* As the bank reads it. */
    struct bytes traces; /* uint32_t: of those that it does not take. */
    bool is_asked;       /* In the calm: for these, and nobody has answered yet. */
    bool is_refused;     /* A requeue of it was refused. */
};

struct rejected {
    struct bytes decisions; /* struct decision * */
};

static struct decision **decisions(struct sim *s, size_t *count)
{
    *count = s->rejected->decisions.n / sizeof(struct decision *);
    return (struct decision **)(void *)s->rejected->decisions.p;
}

static struct decision *decision_of(struct sim *s, struct span name)
{
    size_t count;
    struct decision **all = decisions(s, &count);
    for (size_t i = 0; i < count; i++) {
        if (span_is(name, all[i]->name)) {
            return all[i];
        }
    }
    return NULL;
}

/* --- The bank decides ------------------------------------------------------------------------------- */

struct choice {
    struct sim *sim;
    unsigned seen;
    struct decision *decision; /* NULL: there is none to decide about. */
};

static void choose(void *impl, const struct delivery *d)
{
    struct choice *c = impl;
    struct bytes clear = BYTES_NONE;
    if (d->taken == 0 || d->lost || decision_of(c->sim, span_str(d->name)) != NULL) {
        return;
    }
    bank_clear(span_bytes(&d->data), &clear);
    bool is_plain = clear.n > LINE && memcmp(clear.p, "101", 3) == 0 && clear.p[ACH_RECORD_SIZE] == '\n' &&
                    clear.n % LINE == 0;
    if (is_plain && sim_below(c->sim, ++c->seen) == 0) {
        bytes_set(&c->decision->file, span_bytes(&clear));
        (void)snprintf(c->decision->name, sizeof c->decision->name, "%s", d->name);
    }
    bytes_release(&clear);
}

/* What it does not take is not paid by this file. */
static void decide(struct sim *s, struct decision *d)
{
    struct arena a = ARENA_INIT;
    struct ach_parsed file;
    char why[256];
    uint64_t dice = sim_below(s, 4);
    d->answer = dice < 2 ? FILE_ANSWER_REJECTED : dice == 2 ? FILE_ANSWER_PARTLY : FILE_ANSWER_ACKNOWLEDGED;
    if (ach_parse(span_bytes(&d->file), &a, &file, why, sizeof why) != SG_OK) {
        sim_fail(s, "I-7", "the bank can't read %s: %s", d->name, why);
    }
    for (size_t b = 0; b < file.batches_count; b++) {
        for (size_t i = 0; i < file.batches[b].entries_count; i++) {
            const struct ach_parsed_entry *e = &file.batches[b].entries[i];
            struct promise *p = people_promise_of_individual(s, e->individual_id);
            bool is_rejected = d->answer == FILE_ANSWER_REJECTED ||
                               (d->answer == FILE_ANSWER_PARTLY && sim_below(s, 3) == 0);
            if (is_rejected && p != NULL) {
                uint32_t trace = (uint32_t)(e->trace % ((uint64_t)TRACE_SEQUENCE_MAX + 1));
                bytes_append(&d->traces, &trace, sizeof trace);
                p->files--;
            }
        }
    }
    arena_release(&a);
}

static void reject_one(void *arg)
{
    struct sim *s = arg;
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.reject_every_ms), reject_one, s);
    struct choice c = {.sim = s, .decision = mem_zalloc(1, sizeof *c.decision)};
    bank_each(s, choose, &c);
    if (c.seen == 0) {
        mem_free(c.decision);
        return;
    }
    uint64_t aba = verify_number(c.decision->file.p + FH_DESTINATION_AT + 1, FH_DESTINATION_SIZE - 1);
    c.decision->shard = sim_shard_of((uint32_t)aba);
    decide(s, c.decision);
    bytes_append(&s->rejected->decisions, &c.decision, sizeof c.decision);
    returned_say(s, c.decision->shard, c.decision->name, c.decision->answer);
}

/* --- What people do about it -------------------------------------------------------------------------- */

static void asked(struct client_call *c, const struct reply *r)
{
    struct decision *d = c->impl;
    if (d != NULL) {
        d->is_asked = false;
        d->is_refused = d->is_refused || (r != NULL && r->err == SG_CONFLICT);
    }
}

/* entries: "" for all. */
static void ask(struct sim *s, enum request_kind kind, unsigned shard, const char *file, const char *entries,
                const char *reason, struct decision *d)
{
    struct request_arg args[] = {{span_str("file"), span_str(file)},
                                 {span_str("entries"), span_str(entries)},
                                 {span_str("reason"), span_str(reason)}};
    struct request r = {.kind = kind,
                        .routing_number = sim_shard_aba(shard),
                        .args = args,
                        .args_count = reason[0] == '\0' ? 2 : 3};
    (void)client_send(s, &r, d != NULL ? TRIES_CALM : TRIES, false, asked, d);
}

/* Some of those that the bank does not take, from one on. */
static void name_entries(const struct decision *d, size_t from, char out[NAMED_MAX * 8 + 1])
{
    const uint32_t *traces = (const void *)d->traces.p;
    size_t count = d->traces.n / sizeof *traces;
    size_t n = 0;
    out[0] = '\0';
    for (size_t i = from; i < count && i - from < NAMED_MAX; i++) {
        n += (size_t)snprintf(out + n, 9, "%s%07" PRIu32, i > from ? "," : "", traces[i]);
    }
}

/* Of a file that its bank has rejected, or of any: then it must stay where it is. */
static void requeue_one(void *arg)
{
    struct sim *s = arg;
    char entries[NAMED_MAX * 8 + 1] = "";
    char number[24];
    size_t count;
    struct decision **all = decisions(s, &count);
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.reject_every_ms), requeue_one, s);
    if (count == 0 || sim_below(s, 3) == 0) {
        (void)snprintf(number, sizeof number, "%" PRIu64, 1 + sim_below(s, 12));
        ask(s, REQUEST_FILES_REQUEUE, (unsigned)sim_below(s, s->plan.shards), number, "", "", NULL);
        return;
    }
    const struct decision *d = all[sim_below(s, count)];
    if (d->answer == FILE_ANSWER_PARTLY) {
        name_entries(d, 0, entries);
    }
    ask(s, REQUEST_FILES_REQUEUE, d->shard, d->name, entries, "", NULL);
}

/* All of a file is elsewhere. The bank sends something back that it has not taken, by the old numbers; or somebody has
 * not heard of it, and wants the file sent again. */
static void mix_up_one(void *arg)
{
    struct sim *s = arg;
    size_t count;
    struct decision **all = decisions(s, &count);
    struct rows_read r;
    struct file_row f = {.state = 0};
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, 2 * s->plan.reject_every_ms), mix_up_one, s);
    struct decision *d = count == 0 ? NULL : all[sim_below(s, count)];
    struct sim_host *h = d == NULL ? NULL : rows_reference(s, d->shard);
    if (h == NULL || !h->up || !rows_read_begin(&r, h, d->shard)) {
        return;
    }
    bool has_left =
        state_file_by_name(&r.rows, span_str(d->name), &r.arena, &f) == SG_OK && file_is_requeued(&f);
    rows_read_end(&r);
    if (has_left && sim_below(s, 2) == 0) {
        returned_send_back(s, d->shard, span_bytes(&d->file));
    } else if (has_left) {
        ask(s, REQUEST_FILES_RESEND, d->shard, d->name, "", "the bank has mended it", NULL);
    }
}

void rejected_begin(struct sim *s)
{
    s->rejected = mem_zalloc(1, sizeof *s->rejected);
    if (s->plan.reject_every_ms > 0) {
        (void)sim_at(s, NULL, sim_gap_us(s, s->plan.reject_every_ms), reject_one, s);
        (void)sim_at(s, NULL, sim_gap_us(s, s->plan.reject_every_ms), requeue_one, s);
        (void)sim_at(s, NULL, sim_gap_us(s, s->plan.reject_every_ms), mix_up_one, s);
    }
}

/* The first of those that are still in the file; as many as it does not take: all have left. */
static size_t first_left(struct rows_read *r, const struct decision *d, const struct file_row *f)
{
    const uint32_t *traces = (const void *)d->traces.p;
    size_t count = d->traces.n / sizeof *traces;
    for (size_t i = 0; i < count; i++) {
        struct transfer_row row;
        uint64_t seq = 0;
        enum sg_err err = state_member_of_trace(&r->rows, &f->seal, traces[i], &seq);
        err = err == SG_OK && seq != 0 ? state_transfer_by_seq(&r->rows, seq, &r->arena, &row) : SG_NOTFOUND;
        struct transfer t;
        if (err == SG_OK && row.file == f->seal.file && row.changed != 0 &&
            transfer_decode(row.encoded, &r->arena, &t) == SG_OK) {
            /* With its NOC the bank says that it has paid it, from a former file. So it must stay. */
            people_promise(r->host->sim, r->shard, t.id)->files = 1;
        } else if (err == SG_OK && row.file == f->seal.file) {
            return i;
        }
    }
    return count;
}

static void ignore_reply(struct client_call *c, const struct reply *r)
{
    (void)c;
    (void)r; /* An exception that is still open is dismissed again. */
}

/* A return by a former trace number keeps a payment in its file, until an operator dismisses that exception. */
static void dismiss_exceptions(struct sim *s, struct rows_read *r, const struct file_row *f)
{
    struct page page = {.rows_max = OPEN_ITEM_VISITS_MAX};
    struct item_row *items = NULL;
    size_t count = 0;
    count = state_items_page(&r->rows, &page, ITEMS_OPEN, &r->arena, &items, &count) == SG_OK ? count : 0;
    for (size_t i = 0; i < count; i++) {
        struct transfer_row row;
        char number[24];
        if (items[i].item.seq == 0 ||
            state_transfer_by_seq(&r->rows, items[i].item.seq, &r->arena, &row) != SG_OK ||
            row.file != f->seal.file || row.doubts_count == 0) {
            continue;
        }
        (void)snprintf(number, sizeof number, "%" PRIu64, items[i].number);
        struct request_arg args[] = {{span_str("id"), span_str(number)},
                                     {span_str("reason"), span_str("sent in error")}};
        struct request dismissal = {.kind = REQUEST_EXCEPTIONS_RESOLVE,
                                    .routing_number = sim_shard_aba(r->shard),
                                    .args = args,
                                    .args_count = 2};
        (void)client_send(s, &dismissal, 1, false, ignore_reply, NULL);
    }
}

bool rejected_all_left(struct sim *s, char *why, size_t why_size)
{
    size_t count;
    struct decision **all = decisions(s, &count);
    bool is_over = true;
    for (size_t i = 0; i < count; i++) {
        struct decision *d = all[i];
        struct sim_host *h = rows_reference(s, d->shard);
        struct rows_read r;
        struct file_row f;
        char entries[NAMED_MAX * 8 + 1] = "";
        if (h == NULL || !rows_read_begin(&r, h, d->shard)) {
            continue;
        }
        bool is_there = state_file_by_name(&r.rows, span_str(d->name), &r.arena, &f) == SG_OK;
        size_t left = is_there ? first_left(&r, d, &f) : d->traces.n;
        if (left * sizeof(uint32_t) < d->traces.n && !d->is_asked) {
            dismiss_exceptions(s, &r, &f);
        }
        rows_read_end(&r);
        if (left * sizeof(uint32_t) < d->traces.n) {
            (void)snprintf(why, why_size, "payments of %s are in it still, which its bank has rejected",
                           d->name);
            is_over = false;
        }
        if (left * sizeof(uint32_t) < d->traces.n && !d->is_asked) {
            d->is_asked = true;
            if (d->answer == FILE_ANSWER_PARTLY || d->is_refused) {
                name_entries(d, left, entries);
            }
            if (d->is_refused) { /* One at a time, so that a payment that must stay does not stop the others. */
                entries[strcspn(entries, ",")] = '\0';
            }
            ask(s, REQUEST_FILES_REQUEUE, d->shard, d->name, entries, "the bank has said so by telephone", d);
        }
    }
    return is_over;
}

/* --- The rows ------------------------------------------------------------------------------------------ */

bool rejected_has_left(struct rows_read *r, const struct file_row *f, uint64_t seq)
{
    struct transfer_row row;
    struct transfer_row then;
    if (f->requeued.count == 0 || state_transfer_by_seq(&r->rows, seq, &r->arena, &row) != SG_OK ||
        row.file == f->seal.file) {
        return false;
    }
    if (books_are_kept(r->host->sim)) {
        return true; /* That bank may accept a file that it has rejected. Its balances show what is paid twice. */
    }
    const struct decision *d = decision_of(r->host->sim, f->seal.name);
    const uint32_t *traces = d == NULL ? NULL : (const void *)d->traces.p;
    if (d == NULL && f->is_withdrawn && f->state == FILE_ABANDONED) {
        return true; /* The checks of abandoned files show that no bank has it. */
    }
    /* A payment may be canceled after one of the acknowledgments of returned.c has rejected its file. */
    bool is_rejected = d == NULL && row.state == TRANSFER_CANCELLED &&
                       returned_has_said(r->host->sim, f->seal.name, FILE_ANSWER_REJECTED);
    struct transfer t;
    if (is_rejected && transfer_decode(row.encoded, &r->arena, &t) == SG_OK) {
        struct promise *p = people_promise(r->host->sim, r->shard, t.id);
        if (p != NULL) {
            p->files = 0; /* The bank does not pay what it has rejected. */
        }
    }
    if (state_member(&r->rows, f->seal.file, seq, &r->arena, &then) != SG_OK) {
        sim_fail(r->host->sim, "I-6", "%s: transfer %" PRIu64 " of shard %u was never in file %" PRIu64,
                 r->host->name, seq, r->shard, f->seal.file);
    }
    for (size_t i = 0; d != NULL && i < d->traces.n / sizeof *traces; i++) {
        is_rejected = is_rejected || traces[i] == then.trace;
    }
    if (!is_rejected) {
        sim_fail(r->host->sim, "I-40",
                 "%s: transfer %" PRIu64 " of shard %u has left %s, whose bank has not rejected it",
                 r->host->name, seq, r->shard, d == NULL ? "a file" : d->name);
    }
    return true;
}

uint64_t rejected_file_at(struct rows_read *r, uint64_t seq, uint64_t index)
{
    struct arena a = ARENA_INIT;
    struct former_row *formers = NULL;
    size_t count = 0;
    uint64_t file = 0;
    if (state_formers(&r->rows, seq, &a, &formers, &count) == SG_OK) {
        for (size_t i = count; i > 0 && formers[i - 1].index >= index; i--) {
            file = formers[i - 1].file;
        }
    }
    arena_release(&a);
    return file;
}
