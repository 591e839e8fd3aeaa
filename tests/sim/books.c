/* A bank that keeps account balances. It accepts, pends and rejects files, in whole or in part, accepts a rejected file
 * after all, returns entries and sends NOCs. It books at once, and its notices take time to arrive. */
#include "tests/sim/books.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/verify/verify_part.h"
#include "shard/engine/engine.h"
#include "tests/sim/returned.h"
#include "shard/state/open/items.h"

#define NOTICE_DELAY_MAX_US 1500000u
#define LOOK_US 50000u
#define RECENT 12u
#define TRIES_CALM 400u

/* What the bank has done and the cluster has yet to record. */
struct notice {
    struct sim *sim;
    struct book_file *file;
    enum file_answer answer;  /* About the file, or */
    struct book_entry *entry; /* about one entry: */
    const char *code;         /* its return or change code. */
    struct notice *next;
};

struct books {
    struct in_hand hand;
    struct bytes intents; /* struct intent * */
    struct bytes files;   /* struct book_file * */
    struct notice *notices;
};

bool books_are_kept(const struct sim *s)
{
    return s->plan.repair_every_ms > 0;
}

static size_t count_of(const struct bytes *list)
{
    return list->n / sizeof(void *);
}

static void *item_at(const struct bytes *list, size_t i)
{
    return ((void **)(void *)list->p)[i];
}

static void add_item(struct bytes *list, void *item)
{
    bytes_append(list, (const void *)&item, sizeof item);
}

static void *any_of(struct sim *s, const struct bytes *list, size_t recent)
{
    size_t count = count_of(list);
    size_t among = count > recent && sim_below(s, 3) != 0 ? recent : count;
    return count == 0 ? NULL : item_at(list, count - 1 - sim_below(s, among));
}

struct intent *books_any_intent(struct sim *s)
{
    return any_of(s, &s->books->intents, RECENT);
}

struct book_file *books_any_file(struct sim *s)
{
    return any_of(s, &s->books->files, 3);
}

struct intent *books_new_intent(struct sim *s, int64_t meant_cents)
{
    struct intent *p = mem_zalloc(1, sizeof *p);
    size_t number = count_of(&s->books->intents);
    *p = (struct intent){.meant_cents = meant_cents, .effective = DAY_NONE};
    (void)snprintf(p->id, sizeof p->id, "pay-%u", (unsigned)number);
    (void)snprintf(p->individual_id, sizeof p->individual_id, "B%u", (unsigned)number);
    add_item(&s->books->intents, p);
    return p;
}

/* --- Notices ------------------------------------------------------------------------------------- */

/* Each payment that the notice is about gets change more unheard notices. */
static void count_unheard(const struct notice *n, int change, uint64_t index)
{
    struct book_entry *first = n->entry != NULL ? n->entry : n->file->entries;
    size_t count = n->entry != NULL ? 1 : n->file->entries_count;
    for (size_t i = 0; i < count; i++) {
        struct intent *p = first[i].intent;
        p->unheard = (unsigned)((int)p->unheard + change);
        p->heard_index = index > p->heard_index ? index : p->heard_index;
    }
}

static void send_notice(void *arg)
{
    const struct notice *n = arg;
    if (n->entry == NULL) {
        returned_say(n->sim, BOOKS_SHARD, n->file->name, n->answer);
    } else {
        returned_send_entry(n->sim, BOOKS_SHARD, span_bytes(&n->file->data),
                            (size_t)(n->entry - n->file->entries), n->code);
    }
}

static void notify(struct sim *s, struct notice what)
{
    struct notice *n = mem_zalloc(1, sizeof *n);
    *n = what;
    n->sim = s;
    n->next = s->books->notices;
    s->books->notices = n;
    count_unheard(n, 1, 0);
    if (n->entry == NULL) {
        returned_note(s, n->file->name, n->answer);
    }
    (void)sim_at(s, NULL, sim_skewed(s, 1, NOTICE_DELAY_MAX_US), send_notice, n);
}

static bool is_recorded(struct rows_read *r, const struct notice *n)
{
    struct file_row f;
    struct transfer_row row;
    uint64_t seq = 0;
    if (state_file_by_name(&r->rows, span_str(n->file->name), &r->arena, &f) != SG_OK) {
        return false;
    }
    if (n->entry == NULL) {
        return f.answer >= n->answer;
    }
    return state_member_of_trace(&r->rows, &f.seal, n->entry->trace, &seq) == SG_OK && seq != 0 &&
           state_transfer_by_seq(&r->rows, seq, &r->arena, &row) == SG_OK && row.trace == n->entry->trace &&
           (n->code[0] == 'C' ? row.changed : row.returned) != 0;
}

static void look_for_notices(void *arg)
{
    struct sim *s = arg;
    struct sim_host *h = rows_reference(s, BOOKS_SHARD);
    struct rows_read r;
    (void)sim_at(s, NULL, LOOK_US, look_for_notices, s);
    if (s->books->notices == NULL || h == NULL || !h->up || !rows_read_begin(&r, h, BOOKS_SHARD)) {
        return;
    }
    for (struct notice **at = &s->books->notices; *at != NULL;) {
        struct notice *n = *at;
        if (!is_recorded(&r, n)) {
            at = &n->next;
            continue;
        }
        count_unheard(n, -1, check_committed(s, BOOKS_SHARD));
        if (n->entry != NULL) {
            n->entry->is_known_delivered = true;
        } else if (n->answer > n->file->heard) {
            n->file->heard = n->answer;
        }
        *at = n->next; /* It is not freed: the bank may not have sent it yet, if the operator called first. */
    }
    rows_read_end(&r);
}

/* --- Booking ------------------------------------------------------------------------------------- */

/* Return the log index at which the file was built, or 0 if no replica can tell now. */
static uint64_t built_at(struct sim *s, const struct book_file *f)
{
    struct sim_host *h = rows_reference(s, BOOKS_SHARD);
    struct rows_read r;
    struct file_row row = {.seal_index = 0};
    if (h == NULL || !h->up || !rows_read_begin(&r, h, BOOKS_SHARD)) {
        return 0;
    }
    bool is_found = state_file_by_name(&r.rows, span_str(f->name), &r.arena, &row) == SG_OK;
    rows_read_end(&r);
    return is_found ? row.seal_index : 0;
}

static void book(struct sim *s, const struct book_file *f, struct book_entry *e)
{
    static const char *const kinds[] = {"payment", "reversal", "retry", "dishonor"};
    struct intent *p = e->intent;
    e->is_booked = true;
    p->balance_cents += e->cents;
    bytes_printf(&p->statement, " %s", kinds[e->kind]);
    if (p->is_excused || p->balance_cents == 0 || p->balance_cents == p->meant_cents) {
        return;
    }
    if (p->unheard > 0 || built_at(s, f) <= p->heard_index) {
        p->is_excused = true;
        return;
    }
    sim_fail(s, "I-47",
             "%s leaves the receiver of %s with %" PRId64 " cents, and %" PRId64
             " were meant; booked:" SPAN_FMT,
             f->name, p->id, p->balance_cents, p->meant_cents, SPAN_ARG(span_bytes(&p->statement)));
}

static void decide(struct sim *s, struct book_file *f, enum file_answer answer)
{
    f->answer = answer;
    for (size_t i = 0; i < f->entries_count; i++) {
        if (answer == FILE_ANSWER_ACKNOWLEDGED || (answer == FILE_ANSWER_PARTLY && sim_below(s, 3) != 0)) {
            book(s, f, &f->entries[i]);
        }
    }
    notify(s, (struct notice){.file = f, .answer = answer});
}

static struct book_entry read_entry(struct sim *s, const struct ach_parsed_batch *b,
                                    const struct ach_parsed_entry *e)
{
    char text[32];
    size_t number = strtoul(span_cstr(e->individual_id, text, sizeof text) + 1, NULL, 10);
    if (text[0] != 'B' || number >= count_of(&s->books->intents)) {
        sim_fail(s, "I-9", "the bank gets an entry for %s, which nobody asked for", text);
    }
    struct book_entry out = {.intent = item_at(&s->books->intents, number),
                             .kind = e->code % 5 == 1                        ? ENTRY_DISHONOR
                                     : span_is(b->description, "REVERSAL")   ? ENTRY_REVERSAL
                                     : span_is(b->description, "RETRY PYMT") ? ENTRY_RETRY
                                                                             : ENTRY_PAYMENT,
                             .cents = e->code % 10 >= 5 ? -e->amount.n : e->amount.n,
                             .trace = (uint32_t)(e->trace % ((uint64_t)TRACE_SEQUENCE_MAX + 1))};
    CHECK(verify_date(b->effective.p, &out.effective));
    struct intent *p = out.intent;
    if (out.kind == ENTRY_REVERSAL && !p->is_replaced && out.effective.n < p->effective.n) {
        sim_fail(s, "I-47", "the reversal of %s is dated before the payment", p->id);
    }
    p->is_replaced = p->is_replaced || out.kind == ENTRY_RETRY || span_is(e->account, RETURNED_NEW_ACCOUNT);
    p->effective = out.kind == ENTRY_PAYMENT && !p->is_replaced ? out.effective : p->effective;
    return out;
}

bool books_have_payments(const struct sim *s)
{
    return s->books != NULL && count_of(&s->books->intents) > 0;
}

struct in_hand *books_in_hand(struct sim *s)
{
    return &s->books->hand;
}

void books_take(struct sim *s, const struct delivery *d, const struct ach_parsed *file)
{
    if (s->books->hand.name[0] != '\0' && strcmp(d->name, s->books->hand.name) == 0) {
        sim_fail(s, "I-49", "a leader has delivered file %s, which is taken for delivery by hand", d->name);
    }
    static const enum file_answer answers[] = {FILE_ANSWER_ACKNOWLEDGED, FILE_ANSWER_ACKNOWLEDGED,
                                               FILE_ANSWER_ACKNOWLEDGED, FILE_ANSWER_ACKNOWLEDGED,
                                               FILE_ANSWER_REJECTED,     FILE_ANSWER_REJECTED,
                                               FILE_ANSWER_PENDED,       FILE_ANSWER_PARTLY};
    struct book_file *f = mem_zalloc(1, sizeof *f);
    struct bytes entries = BYTES_NONE;
    (void)snprintf(f->name, sizeof f->name, "%s", d->name);
    bytes_set(&f->data, span_bytes(&d->data));
    for (size_t b = 0; b < file->batches_count; b++) {
        for (size_t i = 0; i < file->batches[b].entries_count; i++) {
            const struct book_entry e = read_entry(s, &file->batches[b], &file->batches[b].entries[i]);
            bytes_append(&entries, &e, sizeof e);
        }
    }
    f->entries = (struct book_entry *)(void *)entries.p;
    f->entries_count = entries.n / sizeof *f->entries;
    add_item(&s->books->files, f);
    decide(s, f, answers[sim_below(s, sizeof answers / sizeof answers[0])]);
}

/* --- What the bank does later -------------------------------------------------------------------- */

static void answer_entry(struct sim *s, struct book_file *f, struct book_entry *e)
{
    static const char *const codes[] = {"R01", "R01", "R03", "R10"};
    struct intent *p = e->intent;
    if (!e->is_booked || e->is_returned || e->kind == ENTRY_DISHONOR || e->kind == ENTRY_REVERSAL ||
        p->balance_cents != p->meant_cents) {
        return;
    }
    if (!e->has_noc && sim_below(s, 3) == 0) {
        e->has_noc = true;
        notify(s, (struct notice){.file = f, .entry = e, .code = "C01"});
    }
    if (sim_below(s, 3) != 0) {
        e->is_returned = true;
        p->balance_cents -= e->cents;
        bytes_printf(&p->statement, " return");
        notify(s, (struct notice){.file = f, .entry = e, .code = codes[sim_below(s, 4)]});
    }
}

static void act_later(void *arg)
{
    struct sim *s = arg;
    struct book_file *f = books_any_file(s);
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, 4 * s->plan.repair_every_ms), act_later, s);
    if (f == NULL) {
        return;
    }
    if (f->answer == FILE_ANSWER_PENDED && sim_below(s, 4) == 0) {
        decide(s, f, sim_below(s, 2) == 0 ? FILE_ANSWER_ACKNOWLEDGED : FILE_ANSWER_REJECTED);
    } else if (f->answer == FILE_ANSWER_REJECTED && !f->is_final && sim_below(s, 5) == 0) {
        decide(s, f, FILE_ANSWER_ACKNOWLEDGED);
    } else {
        answer_entry(s, f, &f->entries[sim_below(s, f->entries_count)]);
    }
}

void books_begin(struct sim *s)
{
    if (books_are_kept(s)) {
        s->books = mem_zalloc(1, sizeof *s->books);
        (void)sim_at(s, NULL, LOOK_US, look_for_notices, s);
        (void)sim_at(s, NULL, LOOK_US, act_later, s);
        careless_begin(s);
    }
}

/* --- At the end ---------------------------------------------------------------------------------- */

/* I-50: what the bank has rejected or pended stands in an open item of its file. */
static void check_is_open(struct sim *s, const struct intent *p)
{
    struct sim_host *h = rows_reference(s, BOOKS_SHARD);
    struct rows_read r;
    struct transfer_row row;
    struct open_item *items = NULL;
    size_t count = 0;
    if (h == NULL || !h->up || !rows_read_begin(&r, h, BOOKS_SHARD)) {
        return;
    }
    bool is_silent = state_transfer_by_id(&r.rows, span_str(p->id), &r.arena, &row) == SG_OK &&
                     row.file != 0 && state_open_items(&r.rows, &r.arena, &items, &count) == SG_OK;
    for (size_t i = 0; is_silent && i < count; i++) {
        is_silent = items[i].number != row.file;
    }
    rows_read_end(&r);
    if (is_silent) {
        sim_fail(s, "I-50", "%s is not paid, and no open item names its file", p->id);
    }
}

static void shown(struct client_call *c, const struct reply *r)
{
    static const struct {
        const char *json;
        bool has_moved;
    } claims[] = {{"\"sent\"", true},       {"\"settled\"", true},    {"\"disputed\"", true},
                  {"\"scheduled\"", false}, {"\"cancelled\"", false}, {"\"rejected\"", false},
                  {"\"returned\"", false},  {"\"reversed\"", false}};
    const struct intent *p = c->impl;
    char text[512];
    const char *status =
        r == NULL || r->err != SG_OK ? NULL : strstr(span_cstr(r->json, text, sizeof text), "\"status\":");
    if (status == NULL || p->is_excused || p->is_replaced || p->unheard > 0) {
        return;
    }
    status += strlen("\"status\":");
    status += strspn(status, " ");
    if (strstr(status, "\"rejected\"") == status || strstr(status, "\"pended\"") == status) {
        check_is_open(c->sim, p);
    }
    for (size_t i = 0; i < sizeof claims / sizeof claims[0]; i++) {
        if (strncmp(status, claims[i].json, strlen(claims[i].json)) == 0 &&
            claims[i].has_moved != (p->balance_cents != 0)) {
            sim_fail(c->sim, "I-48",
                     "%s has the status %s, and its receiver's balance is %" PRId64
                     " cents; booked:" SPAN_FMT,
                     p->id, claims[i].json, p->balance_cents, SPAN_ARG(span_bytes(&p->statement)));
        }
    }
}

void books_compare(struct sim *s)
{
    for (size_t i = 0; i < count_of(&s->books->intents); i++) {
        struct intent *p = item_at(&s->books->intents, i);
        struct request_arg id = {span_str("id"), span_str(p->id)};
        struct request r = {.kind = REQUEST_TRANSFERS_SHOW,
                            .routing_number = sim_shard_aba(BOOKS_SHARD),
                            .args = &id,
                            .args_count = 1};
        (void)client_send(s, &r, TRIES_CALM, false, shown, p);
    }
}
