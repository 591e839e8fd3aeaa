/* A bank that keeps account balances. It accepts, pends and rejects files, in whole or in part, accepts a rejected file
 * after all, returns entries, sends NOCs, contests dishonors and passes on those of other banks.
 * It books at once, and its notices take time to arrive. */
#include "tests/sim/books.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/format/records.h"
#include "shard/ach/verify/verify_part.h"
#include "shard/engine/engine.h"
#include "tests/sim/returned.h"
#include "shard/state/inbound/returns.h"
#include "shard/state/open/items.h"

#define NOTICE_DELAY_MAX_US 1500000u
#define LOOK_US 50000u
#define RECENT 12u
#define TRIES_CALM 400u
#define CONTEST_CODE "R76"
#define LINE (ACH_RECORD_SIZE + 1)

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
    struct client_files client_files;
    bool is_closed;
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

struct book_file *books_file_at(struct sim *s, size_t place)
{
    return place < count_of(&s->books->files) ? item_at(&s->books->files, place) : NULL;
}

struct client_files *books_client_files(struct sim *s)
{
    return &s->books->client_files;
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
           (strcmp(n->code, CONTEST_CODE) == 0 ? row.is_contested
                                               : (n->code[0] == 'C' ? row.changed : row.returned) != 0);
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
    static const char *const kinds[] = {"payment", "reversal", "retry", "dishonor", "contest"};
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
    bool is_change_of_mind = f->answer == FILE_ANSWER_REJECTED;
    f->answer = answer;
    for (size_t i = 0; i < f->entries_count; i++) {
        /* If it was canceled after the rejection, its repeated file was a new instruction to pay. */
        struct intent *p = f->entries[i].intent;
        p->is_excused = p->is_excused || (is_change_of_mind && p->is_repeated);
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
    out.kind = p->is_foreign ? ENTRY_CONTEST : out.kind;
    if (out.kind == ENTRY_REVERSAL && !p->is_replaced && out.effective.n < p->effective.n) {
        sim_fail(s, "I-47", "the reversal of %s is dated before the payment", p->id);
    }
    p->is_replaced = p->is_replaced || out.kind == ENTRY_RETRY || span_is(e->account, RETURNED_NEW_ACCOUNT);
    p->effective = out.kind == ENTRY_PAYMENT && !p->is_replaced ? out.effective : p->effective;
    return out;
}

/* Return the offset of the entry record at this place of a file. */
static size_t entry_offset(const struct bytes *file, size_t place)
{
    size_t at = 0;
    while (file->p[at] != '6' || place-- > 0) {
        at += LINE;
        CHECK(at + LINE <= file->n);
    }
    return at;
}

static void read_original_traces(struct book_file *f)
{
    for (size_t i = 0; i < f->entries_count; i++) {
        if (f->entries[i].kind == ENTRY_DISHONOR) {
            const uint8_t *addenda = f->data.p + entry_offset(&f->data, i) + LINE;
            uint64_t trace = verify_number(addenda + AG_ORIGINAL_TRACE_AT, AG_ORIGINAL_TRACE_SIZE);
            f->entries[i].original_trace = (uint32_t)(trace % ((uint64_t)TRACE_SEQUENCE_MAX + 1));
        }
    }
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
    read_original_traces(f);
    decide(s, f, answers[s->books->is_closed ? 0 : sim_below(s, sizeof answers / sizeof answers[0])]);
}

/* --- What the bank does later -------------------------------------------------------------------- */

/* The receiving bank takes the money back again. Its notice names the original entry. */
static void contest(struct sim *s, struct book_entry *dishonor)
{
    struct book_file *f;
    for (size_t place = 0; (f = books_file_at(s, place)) != NULL; place++) {
        for (size_t i = 0; i < f->entries_count; i++) {
            if (f->entries[i].trace == dishonor->original_trace) {
                if (f->entries[i].is_contested) {
                    return; /* A late acceptance booked the dishonor twice. A second notice would look like a copy. */
                }
                f->entries[i].is_contested = true;
                dishonor->is_returned = true;
                dishonor->intent->balance_cents -= dishonor->cents;
                bytes_printf(&dishonor->intent->statement, " contested");
                notify(s, (struct notice){.file = f, .entry = &f->entries[i], .code = CONTEST_CODE});
                return;
            }
        }
    }
    sim_fail(s, "I-47", "the dishonor of %s names an entry that the bank never got", dishonor->intent->id);
}

static void contest_some(struct sim *s, struct book_file *f)
{
    for (size_t i = 0; i < f->entries_count; i++) {
        struct book_entry *e = &f->entries[i];
        if (e->kind == ENTRY_DISHONOR && e->is_booked && !e->is_returned && sim_below(s, 3) == 0) {
            contest(s, e);
        }
    }
}

/* Another bank dishonors a return of our bank, and the notice comes in two files. An entry of f serves as its pattern. */
static void pass_on_dishonor(struct sim *s, const struct book_file *f)
{
    struct bytes pattern = BYTES_NONE;
    struct intent *p = books_new_intent(s, f->entries[0].cents);
    p->is_foreign = true;
    bytes_set(&pattern, span_bytes(&f->data));
    uint8_t *id = pattern.p + entry_offset(&pattern, 0) + ED_INDIVIDUAL_ID_AT;
    memset(id, ' ', ED_INDIVIDUAL_ID_SIZE);
    memcpy(id, p->individual_id, strlen(p->individual_id));
    returned_dishonor_twice(s, BOOKS_SHARD, span_bytes(&pattern), count_of(&s->books->intents));
    bytes_release(&pattern);
}

static void answer_entry(struct sim *s, struct book_file *f, struct book_entry *e)
{
    static const char *const codes[] = {"R01", "R01", "R03", "R10"};
    struct intent *p = e->intent;
    if (!e->is_booked || e->is_returned || (e->kind != ENTRY_PAYMENT && e->kind != ENTRY_RETRY) ||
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
    } else if (sim_below(s, 40) == 0) {
        pass_on_dishonor(s, f);
    } else {
        contest_some(s, f);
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
    if (p->is_repeated && strstr(status, "\"cancelled\"") == status) {
        return; /* The repeated file may have paid it under another ID. */
    }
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

/* --- The ledger ---------------------------------------------------------------------------------- */

void books_close(struct sim *s)
{
    struct book_file *f;
    s->books->is_closed = true;
    for (size_t place = 0; (f = books_file_at(s, place)) != NULL; place++) {
        if (f->answer == FILE_ANSWER_PENDED) {
            decide(s, f, sim_below(s, 2) == 0 ? FILE_ANSWER_ACKNOWLEDGED : FILE_ANSWER_REJECTED);
        }
    }
    for (struct notice *n = s->books->notices; n != NULL; n = n->next) {
        send_notice(n);
    }
}

/* Return the text of the value that first follows this key in the ledger's JSON. */
static const char *value_of(struct sim *s, const char *json, const char *key)
{
    char quoted[32];
    (void)snprintf(quoted, sizeof quoted, "\"%s\":", key);
    const char *at = strstr(json, quoted);
    if (at == NULL) {
        sim_fail(s, "I-9", "the ledger is not shown, or has no %s", key);
    }
    at += strlen(quoted);
    return at + strspn(at, " ");
}

/* Return a line of the ledger as the receivers see it: credits less debits. */
static int64_t net_of(struct sim *s, const char *ledger, const char *line)
{
    const char *money = value_of(s, ledger, line);
    return strtoll(value_of(s, money, "credit_cents"), NULL, 10) -
           strtoll(value_of(s, money, "debit_cents"), NULL, 10);
}

/* Return the net that only open items and exceptions show: requeued payments whose rejected file the bank accepted
 * after all, less what came back as an exception and is not in the ledger yet. */
static int64_t open_net(struct sim *s)
{
    struct rows_read r;
    struct open_item *items = NULL;
    struct item_row row;
    size_t count = 0;
    int64_t net = 0;
    CHECK(rows_read_begin(&r, rows_reference(s, BOOKS_SHARD), BOOKS_SHARD));
    CHECK(state_open_items(&r.rows, &r.arena, &items, &count) == SG_OK);
    for (size_t i = 0; i < count; i++) {
        net += items[i].kind == OPEN_CONTRADICTED ? items[i].money.credit.n - items[i].money.debit.n : 0;
    }
    for (uint64_t number = 1; state_item(&r.rows, number, &r.arena, &row) == SG_OK; number++) {
        if (s->verbose && row.fault != ITEM_FAULT_NONE) {
            (void)fprintf(stderr,
                          "           (exception %" PRIu64 " of %" PRId64 " cents: %s, %s " SPAN_FMT ")\n",
                          number, row.item.amount.n, item_kind_name(row.item.kind),
                          item_fault_name(row.fault), SPAN_ARG(row.item.why));
        }
        if (row.item.kind == ITEM_RETURN && row.fault != ITEM_FAULT_NONE && row.dishonored_by == 0) {
            net -= row.item.side == SIDE_DEBIT ? -row.item.amount.n : row.item.amount.n;
        }
    }
    rows_read_end(&r);
    return net;
}

static void ledger_shown(struct client_call *c, const struct reply *r)
{
    struct sim *s = c->sim;
    char text[4096];
    const char *ledger = r == NULL || r->err != SG_OK ? "" : span_cstr(r->json, text, sizeof text);
    int64_t booked = 0;
    if (value_of(s, ledger, "adds_up")[0] != 't') {
        sim_fail(s, "I-9", "the ledger does not add up");
    }
    int64_t net = net_of(s, ledger, "in_files") - net_of(s, ledger, "abandoned") -
                  net_of(s, ledger, "requeued") - net_of(s, ledger, "rejected") -
                  net_of(s, ledger, "returned");
    for (size_t i = 0; i < count_of(&s->books->intents); i++) {
        const struct intent *p = item_at(&s->books->intents, i);
        booked += p->balance_cents;
        if (s->verbose) {
            (void)fprintf(stderr, "           (%s of %" PRId64 " cents:" SPAN_FMT ")\n", p->id,
                          p->meant_cents, SPAN_ARG(span_bytes(&p->statement)));
        }
    }
    int64_t open = open_net(s);
    if (net + open != booked) {
        sim_fail(s, "I-9",
                 "the ledger's net is %" PRId64 " cents and %" PRId64
                 " more are in open items, but the bank's is %" PRId64 ": %" PRId64 " are missing",
                 net, open, booked, booked - net - open);
    }
}

void books_compare_net(struct sim *s)
{
    struct request r = {.kind = REQUEST_LEDGER, .routing_number = sim_shard_aba(BOOKS_SHARD)};
    (void)client_send(s, &r, TRIES_CALM, false, ledger_shown, NULL);
}
