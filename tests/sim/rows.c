/* The invariants of a shard's stored state, looked at as a whole. */
#include <inttypes.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/format/parse.h"
#include "shard/ach/verify/verify.h"
#include "shard/engine/engine.h"
#include "tests/sim/books.h"
#include "tests/sim/company.h"
#include "tests/sim/fire.h"
#include "tests/sim/rejected.h"
#include "tests/sim/returned.h"
#include "tests/sim/rows.h"
#include "tests/sim/traces.h"

/* A window that was closed, by the entry that did it: none closes twice (I-15). */
struct closed {
    struct window_id id;
    uint64_t index;
    struct closed *next;
};

struct ledger {
    struct sealed *files[SIM_SHARDS_MAX]; /* By number. */
    uint64_t cap[SIM_SHARDS_MAX];
    struct decoded *transfers[SIM_SHARDS_MAX]; /* By seq. */
    uint64_t transfers_cap[SIM_SHARDS_MAX];
    struct closed *windows[SIM_SHARDS_MAX];
};

bool rows_read_begin(struct rows_read *r, struct sim_host *h, unsigned shard)
{
    *r = (struct rows_read){.host = h, .shard = shard, .arena = ARENA_INIT};
    if (kv_begin(host_kv(h, sim_shard_aba(shard).n), false, &r->txn) != SG_OK) {
        return false;
    }
    rows_init(&r->rows, host_kv(h, sim_shard_aba(shard).n), r->txn, sim_shard_aba(shard).n);
    return true;
}

void rows_read_end(struct rows_read *r)
{
    rows_release(&r->rows);
    kv_abort(r->rows.kv, r->txn);
    arena_release(&r->arena);
}

static struct ledger *ledger_of(struct sim *s)
{
    if (s->ledger == NULL) {
        s->ledger = mem_zalloc(1, sizeof *s->ledger);
    }
    return s->ledger;
}

struct sealed *rows_sealed_of(struct sim *s, unsigned shard, uint64_t file)
{
    struct ledger *l = ledger_of(s);
    while (l->cap[shard] <= file) {
        uint64_t cap = l->cap[shard] == 0 ? 64 : 2 * l->cap[shard];
        l->files[shard] = mem_realloc(l->files[shard], cap * sizeof(struct sealed));
        memset(l->files[shard] + l->cap[shard], 0, (cap - l->cap[shard]) * sizeof(struct sealed));
        l->cap[shard] = cap;
    }
    return &l->files[shard][file];
}

/* --- Files ------------------------------------------------------------------------------- */

static void sealed_note(struct sealed *out, const struct file_row *f)
{
    out->known = true;
    out->sha256 = f->seal.sha256;
    out->stays = f->stays;
    (void)span_cstr(f->seal.name, out->name, sizeof out->name);
    (void)span_cstr(f->seal.stream, out->stream, sizeof out->stream);
}

static void sealed_check(struct rows_read *r, const struct file_row *f)
{
    struct sealed *was = rows_sealed_of(r->host->sim, r->shard, f->seal.file);
    if (!was->known) {
        sealed_note(was, f);
    } else if (memcmp(&was->sha256, &f->seal.sha256, sizeof was->sha256) != 0 ||
               !span_is(f->seal.name, was->name)) {
        sim_fail(r->host->sim, "I-6",
                 "%s has another file %" PRIu64 " of shard %u than was sealed first (%s)", r->host->name,
                 f->seal.file, r->shard, was->name);
    }
    gpg_check_row(r, f);
}

/* A reason that the protocol knows (steps 5 and 10), and the evidence for it. */
static void hold_check(struct rows_read *r, const struct file_row *f, const char *name)
{
    struct sim *s = r->host->sim;
    unsigned bank = bank_of_stream(s, r->shard, f->seal.stream);
    char reason[REASON_SIZE_MAX + 1];
    char witness[BANK_NAME_SIZE];
    char aba[ABA_TEXT_SIZE];
    struct window_row w;
    bool right;

    (void)span_cstr(f->reason, reason, sizeof reason);
    (void)snprintf(witness, sizeof witness, "sim-%s-%" PRIu64 ".wit", aba_text(sim_shard_aba(r->shard), aba),
                   f->staged_attempt);
    bool is_lesser = bank_is_lesser(s, bank);
    if (is_lesser && strstr(reason, "not known whether the bank received it") != NULL) {
        right = f->pushing_ms != 0; /* pushes.c has looked at more. */
    } else if (strncmp(reason, "it was staged for an atomic rename", 34) == 0) {
        right = bank_is_lesser(s, bank);
    } else if (strncmp(reason, "staging lost", 12) == 0) {
        right = bank_fact(s, bank, BANK_LOST, witness);
    } else if (strncmp(reason, "another file", 12) == 0 ||
               (is_lesser && strstr(reason, "the file at the bank has ") != NULL)) {
        right = bank_fact(s, bank, BANK_STRANGER, name) || bank_fact(s, bank, BANK_HALF, name);
    } else if (strncmp(reason, "the bank says that it has", 25) == 0) {
        const struct delivery *d = bank_delivery(s, name);
        right = d != NULL && d->published > 0;
    } else {
        right = state_window(&r->rows, &f->seal.window, &w) == SG_OK && w.hold;
    }
    if (!right) {
        sim_fail(s, "I-12", "%s holds %s without need: %s", r->host->name, name, reason);
    }
}

/* That the totals file is there, too, is the bank's word. */
static bool has_totals(struct rows_read *r, const struct file_row *f)
{
    const struct delivery *d =
        f->totals_file == 0
            ? NULL
            : bank_delivery(r->host->sim, rows_sealed_of(r->host->sim, r->shard, f->totals_file)->name);
    return d != NULL && (d->published > 0 || d->lost);
}

/* UPLOADED needs the bank to have got it, ABANDONED that it has not. */
static void end_check(struct rows_read *r, const struct file_row *f)
{
    struct sim *s = r->host->sim;
    struct sealed *was = rows_sealed_of(s, r->shard, f->seal.file);
    const struct delivery *d = bank_delivery(s, was->name);
    bool broke = bank_broke_its_word(s, bank_of_stream(s, r->shard, f->seal.stream));

    if (f->state == FILE_UPLOADED && !was->resolved && (d == NULL || d->published == 0) && !broke) {
        sim_fail(s, "I-7", "%s says that %s is uploaded, and the bank never had it", r->host->name,
                 was->name);
    }
    if (f->state == FILE_ABANDONED && d != NULL && d->published > 0 && !broke) {
        sim_fail(s, "I-7", "%s says that %s is abandoned, and the bank has had it", r->host->name, was->name);
    }
    if (f->state == FILE_HOLD) {
        hold_check(r, f, was->name);
    }
    if (f->confirmed_ms != 0 && was->confirmed_us == 0 && !has_totals(r, f) && !broke &&
        !bank_has_acknowledged(s, was->name) && f->answer < FILE_ANSWER_ACKNOWLEDGED) {
        sim_fail(s, "I-21", "%s says that the bank has confirmed %s, and nobody heard it", r->host->name,
                 was->name);
    }
}

/* Each transfer in one file at most, and each file's members say so. */
static void members_check(struct rows_read *r, const struct file_row *f, struct seen *seen, uint64_t seqs)
{
    struct sim *s = r->host->sim;
    uint64_t *members;
    size_t count;

    if (state_file_members(&r->rows, f->seal.file, &r->arena, &members, &count) != SG_OK) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        if (rejected_has_left(r, f, members[i])) {
            continue; /* Into another file, or on its way there. */
        }
        if (members[i] == 0 || members[i] >= seqs || seen[members[i]].is_used) {
            sim_fail(s, "I-6", "%s has transfer %" PRIu64 " of shard %u in two sealed files", r->host->name,
                     members[i], r->shard);
        }
        struct seen *one = &seen[members[i]];
        one->is_used = true;
        if (one->is_known && one->file != f->seal.file) {
            sim_fail(s, "I-6", "%s: transfer %" PRIu64 " is in file %" PRIu64 " and says %" PRIu64,
                     r->host->name, members[i], f->seal.file, one->file);
        }
    }
}

static void files_check(struct rows_read *r, struct seen *seen, uint64_t seqs)
{
    struct file_row *files;
    size_t count;

    if (state_files(&r->rows, ROWS_MAX, &r->arena, &files, &count) == SG_OK) {
        for (size_t i = 0; i < count; i++) {
            sealed_check(r, &files[i]);
            end_check(r, &files[i]);
            returned_check_file(r, &files[i]);
            members_check(r, &files[i], seen, seqs);
        }
    }
}

/* Who says that it is in a file is among that one's members, or among those of the one
 * that is being sealed in steps. */
static void drafts_check(struct rows_read *r, const struct seen *seen, const struct counters_row *c)
{
    struct draft_row draft = {.index = 0};
    enum sg_err err = state_draft(&r->rows, &r->arena, &draft);
    for (uint64_t seq = 1; (err == SG_OK || err == SG_NOTFOUND) && seq < c->next_seq; seq++) {
        bool is_going = seen[seq].file <= c->removed_file; /* Its file's row went first. */
        if (!is_going && !seen[seq].is_used && seen[seq].file != draft.seal.file) {
            sim_fail(r->host->sim, "I-6",
                     "%s: transfer %" PRIu64 " of shard %u says that it is in file %" PRIu64
                     ", which has it not",
                     r->host->name, seq, r->shard, seen[seq].file);
        }
    }
}

/* --- Cents in, cents out (I-9) ----------------------------------------------------------------- */

struct sums {
    uint64_t count;
    int64_t debit, credit;
};

static const struct decoded *decoded_of(struct rows_read *r, const struct transfer_row *row, struct arena *a)
{
    struct ledger *l = ledger_of(r->host->sim);
    uint64_t had = l->transfers_cap[r->shard];
    uint64_t checksum = checksum_of(row->encoded, SPAN_NONE, SPAN_NONE);
    if (had <= row->seq) {
        uint64_t cap = row->seq < 512 ? 1024 : 2 * row->seq;
        l->transfers[r->shard] = mem_realloc(l->transfers[r->shard], cap * sizeof(struct decoded));
        memset(l->transfers[r->shard] + had, 0, (cap - had) * sizeof(struct decoded));
        l->transfers_cap[r->shard] = cap;
    }
    struct decoded *d = &l->transfers[r->shard][row->seq];
    if (d->cents == 0 || d->checksum != checksum) {
        struct transfer t;
        if (transfer_decode(row->encoded, a, &t) != SG_OK) {
            sim_fail(r->host->sim, "I-9", "%s: transfer %" PRIu64 " cannot be read", r->host->name, row->seq);
        }
        *d = (struct decoded){
            checksum,         t.amount.n,      t.side, t.sec, span_is(t.originator, "globex"),
            t.trace_sequence, t.reverses.n > 0};
    }
    return d;
}

static void sum_add(struct sums *sum, const struct decoded *t)
{
    sum->count++;
    *(t->side == SIDE_DEBIT ? &sum->debit : &sum->credit) += t->cents;
}

/* What was removed after its retention still counts. */
static void sum_removed(struct sums *sum, uint64_t count, struct cents debit, struct cents credit)
{
    sum->count += count;
    sum->debit += debit.n;
    sum->credit += credit.n;
}

static void sum_check(struct rows_read *r, const char *what, const struct sums *sum, uint64_t count,
                      struct cents debit, struct cents credit)
{
    if (sum->count != count || sum->debit != debit.n || sum->credit != credit.n) {
        sim_fail(r->host->sim, "I-9",
                 "%s, shard %u: %" PRIu64 " transfers are %s, of %" PRId64 " and %" PRId64
                 " cents; counted are %" PRIu64 ", %" PRId64 " and %" PRId64,
                 r->host->name, r->shard, sum->count, what, sum->debit, sum->credit, count, debit.n,
                 credit.n);
    }
}

static void sums_check(struct rows_read *r, const struct counters_row *c, struct seen *seen)
{
    struct sums sums[TRANSFER_STATES] = {{0, 0, 0}};
    struct transfer_row *rows;
    size_t count;
    uint64_t after = 0;
    enum sg_err err = SG_OK;

    do {
        struct arena a = ARENA_INIT;
        err = state_transfers(&r->rows, after, 0, 500, &a, &rows, &count);
        for (size_t i = 0; err == SG_OK && i < count; i++) {
            const struct decoded *t = decoded_of(r, &rows[i], &a);
            sum_add(&sums[rows[i].state], t);
            if (t->kept_trace != 0 && rows[i].trace != 0 && rows[i].trace != t->kept_trace) {
                sim_fail(r->host->sim, "I-6",
                         "%s: transfer %" PRIu64 " has lost the trace number that it keeps", r->host->name,
                         rows[i].seq);
            }
            holds_check(r, &rows[i], &a);
            traces_check(r, &rows[i], &a);
            streams_check_row(r, &rows[i], t);
            programs_check(r, &rows[i], &a);
            returned_check_row(r, &rows[i], decoded_of(r, &rows[i], &a));
            after = rows[i].seq;
            if (after < c->next_seq) {
                seen[after].is_known = true;
                seen[after].file = rows[i].file;
                seen[after].index = rows[i].index;
                seen[after].cancelled_index = rows[i].cancelled_index;
                seen[after].cents = t->cents;
                seen[after].requeued_index = rows[i].requeued_index;
            }
        }
        arena_release(&a);
    } while (err == SG_OK && count > 0);
    if (err != SG_OK) {
        return; /* Damaged: that it is noticed is checked elsewhere. */
    }
    sum_removed(&sums[TRANSFER_SEALED], c->removed_sealed_count, c->removed_sealed_debit,
                c->removed_sealed_credit);
    sum_removed(&sums[TRANSFER_CANCELLED], c->removed_cancelled_count, c->removed_cancelled_debit,
                c->removed_cancelled_credit);
    const struct sums *aside = &sums[TRANSFER_QUARANTINED];
    sum_removed(&sums[TRANSFER_HELD], aside->count, (struct cents){aside->debit},
                (struct cents){aside->credit});
    sum_check(r, "held", &sums[TRANSFER_HELD], c->held.count, c->held.debit, c->held.credit);
    sum_removed(&sums[TRANSFER_PENDING], c->held.count, c->held.debit, c->held.credit);
    sum_check(r, "pending", &sums[TRANSFER_PENDING], c->pending_count, c->pending_debit, c->pending_credit);
    sum_check(r, "in files", &sums[TRANSFER_SEALED], c->sealed_count, c->sealed_debit, c->sealed_credit);
    sum_check(r, "cancelled", &sums[TRANSFER_CANCELLED], c->cancelled_count, c->cancelled_debit,
              c->cancelled_credit);
}

static void window_check(struct rows_read *r, const struct window_row *w)
{
    struct closed **at = &ledger_of(r->host->sim)->windows[r->shard];
    while (*at != NULL && ((*at)->id.day.n != w->id.day.n || strcmp((*at)->id.name, w->id.name) != 0)) {
        at = &(*at)->next;
    }
    if (*at == NULL) {
        *at = mem_zalloc(1, sizeof **at);
        (*at)->id = w->id;
        (*at)->index = w->index;
    } else if ((*at)->index != w->index) {
        sim_fail(r->host->sim, "I-15",
                 "%s has window %s of shard %u closed by entry %" PRIu64 ", and it was %" PRIu64,
                 r->host->name, w->id.name, r->shard, w->index, (*at)->index);
    }
}

static void windows_check(struct rows_read *r)
{
    struct window_row *windows;
    size_t count;
    if (state_windows(&r->rows, ROWS_MAX, &r->arena, &windows, &count) != SG_OK) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        window_check(r, &windows[i]);
    }
}

void rows_check(struct sim_host *h, unsigned shard)
{
    struct rows_read r;
    struct counters_row c;

    if (!h->up || check_group(h, shard + 1) == NULL || check_is_excused(h, shard + 1) || h->rotted > 0 ||
        host_is_rotten(h, shard + 1) || !rows_read_begin(&r, h, shard)) {
        return;
    }
    if (state_counters(&r.rows, &c) == SG_OK) {
        struct seen *seen = mem_zalloc(c.next_seq + 1, sizeof(*seen));
        sums_check(&r, &c, seen);
        files_check(&r, seen, c.next_seq);
        drafts_check(&r, seen, &c);
        if (c.removed_sealed_count + c.removed_cancelled_count == 0) { /* It asks the rows of all. */
            ledger_check(&r, seen, c.next_seq);
        }
        retention_check(&r, &c);
        holds_check_shard(&r);
        streams_check_shard(&r);
        inbound_check(&r);
        returned_check_shard(&r, &c);
        windows_check(&r);
        mem_free(seen);
    }
    rows_read_end(&r);
}

/* --- What the bank took ------------------------------------------------------------------------------ */

/* By a replica's row of the file with this name. */
static bool sealed_by_name(struct sim *s, const char *name, struct sealed *out)
{
    bool found = false;
    for (unsigned i = 0; !found && i < s->plan.nodes; i++) {
        for (unsigned shard = 0; !found && s->hosts[i].up && shard < s->plan.shards; shard++) {
            struct rows_read r;
            struct file_row f;
            if (host_is_rotten(&s->hosts[i], shard + 1) || !rows_read_begin(&r, &s->hosts[i], shard)) {
                continue;
            }
            found = state_file_by_name(&r.rows, span_str(name), &r.arena, &f) == SG_OK;
            if (found) {
                sealed_note(out, &f);
            }
            rows_read_end(&r);
        }
    }
    return found;
}

/* file: as it was sealed; NULL: nobody who could tell is up. */
static void entry_check(struct sim *s, const struct delivery *d, const struct ach_parsed_batch *b,
                        const struct ach_parsed_entry *e, const struct sealed *file, unsigned bank)
{
    struct promise *p = people_promise_of_individual(s, e->individual_id);
    char text[32];

    if (company_is_offset(e)) {
        return;
    }

    if (p == NULL) {
        sim_fail(s, "I-9", "%s pays somebody nobody asked for: %s", d->name,
                 span_cstr(e->individual_id, text, sizeof text));
    }
    if (company_takes_back(s, d, b, e, p)) {
        return;
    }
    holds_paid(s, p);
    reversals_check_sent(s, p, e->account);
    if (file != NULL) {
        streams_check_paid(s, p, file, bank);
    }
    if (p->bad || p->transfer.amount.n != e->amount.n) {
        sim_fail(s, "I-9", "%s pays %" PRId64 " cents for transfer %s of %" PRId64 " cents", d->name,
                 e->amount.n, p->id, p->transfer.amount.n);
    }
    if (d->taken == 1 && ++p->files > 1) {
        sim_fail(s, "I-6", "transfer %s is in two files at the bank, the second is %s", p->id, d->name);
    }
}

void check_delivery(struct sim *s, const struct delivery *d, unsigned bank)
{
    struct arena a = ARENA_INIT;
    struct ach_parsed file;
    struct ach_totals totals;
    struct sealed sealed;
    bool is_known = sealed_by_name(s, d->name, &sealed);
    struct sha256 got = sha256_of(span_bytes(&d->data));
    char why[256] = "";

    fire_delivered(s, d);
    if ((d->published > 1 || d->taken > 1) && !d->excused) {
        sim_fail(s, "I-7", "the bank gets %s for the second time", d->name);
    }
    check_totals(s, d);
    if (check_is_totals(d->name)) {
        if (is_known && memcmp(&sealed.sha256, &got, sizeof got) != 0) {
            sim_fail(s, "I-6", "the bank gets other bytes than were sealed: %s", d->name);
        }
        return;
    }
    if (ach_verify(span_bytes(&d->data),
                   s->plan.earlier != 0 || !levels_are_raised(s) ? VERIFY_LATE : VERIFY_ALL, &totals, why,
                   sizeof why) != SG_OK ||
        ach_parse(span_bytes(&d->data), &a, &file, why, sizeof why) != SG_OK) {
        sim_fail(s, "I-7", "the bank gets half a file or none: %s of %zu bytes: %s", d->name, d->data.n, why);
    }
    if (is_known && memcmp(&sealed.sha256, &got, sizeof got) != 0) {
        sim_fail(s, "I-6", "the bank gets other bytes than were sealed: %s", d->name);
    }
    company_check_file(s, d, &file);
    if (books_are_kept(s)) {
        books_take(s, d, &file);
    }
    for (size_t b = 0; !books_are_kept(s) && b < file.batches_count; b++) {
        for (size_t i = 0; i < file.batches[b].entries_count; i++) {
            entry_check(s, d, &file.batches[b], &file.batches[b].entries[i], is_known ? &sealed : NULL, bank);
        }
    }
    s->stats.uploads++;
    arena_release(&a);
}

/* --- For others ------------------------------------------------------------------------------------- */

bool rows_is_as_sealed(struct sim *s, unsigned shard, uint64_t file, struct span data)
{
    const struct sealed *was = rows_sealed_of(s, shard, file);
    struct sha256 got = sha256_of(data);
    return !was->known || memcmp(&was->sha256, &got, sizeof got) == 0;
}

uint64_t rows_sealed_file(struct sim *s, unsigned shard)
{
    struct ledger *l = ledger_of(s);
    uint64_t count = 0;
    for (uint64_t i = 1; i < l->cap[shard]; i++) {
        count += l->files[shard][i].known;
    }
    uint64_t left = sim_below(s, count + 1);
    for (uint64_t i = 1; i < l->cap[shard]; i++) {
        if (l->files[shard][i].known && left-- == 0) {
            return i;
        }
    }
    return count + 1;
}
