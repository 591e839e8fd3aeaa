/* A client that pays, and an operator who runs every repair command at random: in the wrong order, on the wrong payment
 * and on the wrong file. The operator states no false fact, except where the cluster has recorded the opposite. */
#include <inttypes.h>
#include <string.h>

#include "shard/ach/calendar/zone.h"
#include "shard/state/inbound/returns.h"
#include "tests/sim/books.h"

#define TRIES 6u
#define NAMED_MAX 20u
#define ID_SIZE 48
#define WATCH_US 25000
#define TAKEN_LOOKS 60

/* Whether a command was refused does not matter: the bank's balances show what came of it. */
static void ignore(struct client_call *c, const struct reply *r)
{
    (void)c;
    (void)r;
}

static void submit(struct sim *s, struct transfer t)
{
    t.routing_number = sim_shard_aba(BOOKS_SHARD);
    struct request r = {
        .kind = REQUEST_SUBMIT, .routing_number = t.routing_number, .transfers = &t, .transfers_count = 1};
    (void)client_send(s, &r, TRIES, false, ignore, NULL);
}

/* words: names and values in turn, ended by NULL. An empty value is left out. */
static void run(struct sim *s, enum request_kind kind, const char *const *words)
{
    struct request_arg args[4];
    struct request r = {.kind = kind, .routing_number = sim_shard_aba(BOOKS_SHARD), .args = args};
    for (; words[0] != NULL; words += 2) {
        if (words[1][0] != '\0') {
            args[r.args_count++] = (struct request_arg){span_str(words[0]), span_str(words[1])};
        }
    }
    (void)client_send(s, &r, TRIES, false, ignore, NULL);
}
#define RUN(s, kind, ...) run(s, kind, (const char *const[]){__VA_ARGS__, NULL})

/* Until it does, the shard takes a submitter's word for a return, and cannot read the bank's answers. */
static bool fetches_returns(struct sim *s)
{
    struct sim_host *h = rows_reference(s, BOOKS_SHARD);
    struct rows_read r;
    struct settings settings;
    if (h == NULL || !h->up || !rows_read_begin(&r, h, BOOKS_SHARD)) {
        return false;
    }
    bool does = state_settings(&r.rows, 0, &r.arena, &settings) == SG_OK && settings.shard.inbound_count > 0;
    rows_read_end(&r);
    return does;
}

static struct transfer new_payment(struct sim *s, struct intent **out)
{
    bool is_debit = sim_below(s, 2) == 0;
    int64_t cents = 1 + (int64_t)sim_below(s, 500000);
    struct intent *p = books_new_intent(s, is_debit ? -cents : cents);
    struct day today = zone_local(host_zone(NULL, span_str("America/New_York")), sim_wall_begin_ms(s)).day;
    *out = p;
    return (struct transfer){.id = span_str(p->id),
                             .routing_number = sim_shard_aba(BOOKS_SHARD),
                             .originator = span_str("acme"),
                             .sec = SEC_PPD,
                             .entry_description = span_str("RENT"),
                             .side = is_debit ? SIDE_DEBIT : SIDE_CREDIT,
                             .account_type = ACCOUNT_CHECKING,
                             .rdfi = sim_shard_aba(1),
                             .account = span_str(p->individual_id),
                             .amount = {cents},
                             .name = span_str("RECEIVER"),
                             .individual_id = span_str(p->individual_id),
                             .effective_date =
                                 !is_debit && sim_below(s, 4) == 0 ? (struct day){today.n + 2} : DAY_NONE};
}

static void pay(void *arg)
{
    struct sim *s = arg;
    struct intent *intents[CARELESS_FILE_PAYMENTS_MAX];
    struct transfer payments[CARELESS_FILE_PAYMENTS_MAX];
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.submit_every_ms), pay, s);
    if (!fetches_returns(s)) {
        return;
    }
    if (sim_below(s, 8) != 0) {
        submit(s, new_payment(s, intents));
        return;
    }
    size_t count = 1 + sim_below(s, CARELESS_FILE_PAYMENTS_MAX);
    for (size_t i = 0; i < count; i++) {
        payments[i] = new_payment(s, &intents[i]);
    }
    careless_submit_file(s, intents, payments, count);
}

/* --- Commands about a payment -------------------------------------------------------------------- */

/* The payment's own ID, or sometimes that of a reversal, retry or correction of it. */
static const char *any_id(struct sim *s, const struct intent *p, char out[ID_SIZE])
{
    if (p->follow_ups == 0 || sim_below(s, 4) != 0) {
        return p->id;
    }
    (void)snprintf(out, ID_SIZE, "%s-%u", p->individual_id, 1 + (unsigned)sim_below(s, p->follow_ups));
    return out;
}

static void follow_up(struct sim *s, struct intent *p)
{
    char other[ID_SIZE];
    char id[ID_SIZE];
    struct span original = span_str(any_id(s, p, other));
    (void)snprintf(id, sizeof id, "%s-%u", p->individual_id, ++p->follow_ups);
    struct transfer t = {.id = span_str(id), .effective_date = DAY_NONE};
    uint64_t kind = sim_below(s, 5);
    *(kind == 0 ? &t.reverses : kind <= 2 ? &t.retries : &t.corrects) = original;
    submit(s, t);
}

/* Return the number of one of the newest items that the bank has sent, or of the last dishonor up to that one. */
static uint64_t recent_item(struct sim *s, bool wants_dishonor)
{
    struct item_row row;
    struct sim_host *h = rows_reference(s, BOOKS_SHARD);
    struct rows_read r;
    struct counters_row c = {.items_count = 0};
    if (h == NULL || !h->up || !rows_read_begin(&r, h, BOOKS_SHARD)) {
        return 1;
    }
    uint64_t count = state_counters(&r.rows, &c) == SG_OK ? c.items_count : 0;
    uint64_t number = count == 0 ? 1 : count - sim_below(s, count < 6 ? count : 6);
    while (wants_dishonor && number > 1 && state_item(&r.rows, number, &r.arena, &row) == SG_OK &&
           row.item.kind != ITEM_DISHONORED) {
        number--;
    }
    rows_read_end(&r);
    return number;
}

/* Either command on any kind of item. */
static void dishonor_or_contest(struct sim *s)
{
    static const char *const codes[] = {"R61", "R70", "R67", "R68", "R72", "R76"};
    const char *code = codes[sim_below(s, sizeof codes / sizeof codes[0])];
    bool is_contest = strcmp(code, "R70") > 0;
    char item[24];
    (void)snprintf(item, sizeof item, "%" PRIu64, recent_item(s, is_contest && sim_below(s, 4) != 0));
    RUN(s, is_contest ? REQUEST_RETURNS_CONTEST : REQUEST_RETURNS_DISHONOR, "id", item, "as", code);
}

/* --- Commands about a file ----------------------------------------------------------------------- */

enum naming { NAME_REJECTED, NAME_ACCEPTED, NAME_DELIVERED };

/* Write the trace numbers of entries that the bank has rejected, that it has accepted, or that the cluster knows to be delivered. */
static bool name_entries(const struct book_file *f, enum naming which, char out[NAMED_MAX * 8 + 1])
{
    size_t n = 0;
    out[0] = '\0';
    for (size_t i = 0; i < f->entries_count && n + 8 <= (size_t)NAMED_MAX * 8; i++) {
        if (which == NAME_DELIVERED ? f->entries[i].is_known_delivered
                                    : f->entries[i].is_booked == (which == NAME_ACCEPTED)) {
            n += (size_t)snprintf(out + n, 9, "%s%07" PRIu32, n > 0 ? "," : "", f->entries[i].trace);
        }
    }
    return n > 0;
}

static void requeue(struct sim *s, struct book_file *f)
{
    char entries[NAMED_MAX * 8 + 1];
    bool is_on_record = f->heard == f->answer;
    if (f->answer == FILE_ANSWER_PARTLY && sim_below(s, 3) != 0) {
        if (name_entries(f, sim_below(s, 2) == 0 ? NAME_REJECTED : NAME_DELIVERED, entries)) {
            RUN(s, REQUEST_FILES_REQUEUE, "file", f->name, "entries", entries);
        }
        return;
    }
    bool may_give_reason = f->answer == FILE_ANSWER_REJECTED || is_on_record;
    RUN(s, REQUEST_FILES_REQUEUE, "file", f->name, "reason",
        may_give_reason && sim_below(s, 2) == 0 ? "a call" : "");
}

/* The operator calls the bank, and records what it says. */
static void call_bank(struct sim *s, struct book_file *f)
{
    char entries[NAMED_MAX * 8 + 1] = "";
    bool is_accepted =
        f->answer == FILE_ANSWER_PARTLY ? sim_below(s, 2) == 0 : f->answer == FILE_ANSWER_ACKNOWLEDGED;
    if (f->answer == FILE_ANSWER_PENDED ||
        (f->answer == FILE_ANSWER_PARTLY &&
         !name_entries(f, is_accepted ? NAME_ACCEPTED : NAME_REJECTED, entries))) {
        return;
    }
    f->is_final = true;
    RUN(s, REQUEST_FILES_ANSWER, "file", f->name, "as", is_accepted ? "accepted" : "rejected", "entries",
        entries, "reason", "a call");
}

void careless_resolve_requeued(struct sim *s)
{
    struct rows_read r;
    struct item_row row;
    CHECK(rows_read_begin(&r, rows_reference(s, BOOKS_SHARD), BOOKS_SHARD));
    for (uint64_t number = 1; state_item(&r.rows, number, &r.arena, &row) == SG_OK; number++) {
        char item[24];
        (void)snprintf(item, sizeof item, "%" PRIu64, number);
        if (row.item.kind == ITEM_RETURN && row.fault == ITEM_FAULT_REQUEUED) {
            RUN(s, REQUEST_EXCEPTIONS_RESOLVE, "id", item, "reason", "it is about the earlier file");
        }
    }
    rows_read_end(&r);
}

void careless_record_rejections(struct sim *s)
{
    const struct book_file *f;
    for (size_t place = 0; (f = books_file_at(s, place)) != NULL; place++) {
        for (size_t i = 0; f->answer == FILE_ANSWER_PARTLY && i < f->entries_count; i++) {
            char trace[16];
            (void)snprintf(trace, sizeof trace, "%07" PRIu32, f->entries[i].trace);
            if (!f->entries[i].is_booked) {
                RUN(s, REQUEST_FILES_ANSWER, "file", f->name, "as", "rejected", "entries", trace, "reason",
                    "a call");
            }
        }
    }
}

static void repair(void *arg)
{
    struct sim *s = arg;
    struct intent *p = books_any_intent(s);
    struct book_file *f = books_any_file(s);
    char id[ID_SIZE];
    if (s->people.resting) {
        return;
    }
    (void)sim_at(s, NULL, sim_gap_us(s, s->plan.repair_every_ms), repair, s);
    if (f == NULL) {
        return;
    }
    uint64_t dice = sim_below(s, 100);
    if (dice < 57) {
        follow_up(s, f->entries[sim_below(s, f->entries_count)].intent);
    } else if (dice < 66) {
        follow_up(s, p);
    } else if (dice < 70) {
        careless_repeat_file(s);
    } else if (dice < 75) {
        RUN(s, REQUEST_CANCEL, "id", any_id(s, p, id));
    } else if (dice < 86) {
        dishonor_or_contest(s);
    } else if (dice < 92) {
        requeue(s, f);
    } else if (dice < 94) {
        call_bank(s, f);
    } else if (dice < 95) {
        RUN(s, REQUEST_FILES_REVERSE, "file", f->name);
    } else if (f->heard == f->answer && f->answer != FILE_ANSWER_REJECTED &&
               f->answer != FILE_ANSWER_PENDED) {
        RUN(s, REQUEST_FILES_RESEND, "file", f->name, "reason", "the wrong file");
    }
}

/* --- A file taken for delivery by hand (I-49) ------------------------------------------------------ */

/* The operator takes the newest file, each at most once, keeps it for a while, and gives it back. */
static void take_or_give_back(struct sim *s, const struct file_row *f)
{
    struct in_hand *hand = books_in_hand(s);
    char number[24];
    (void)snprintf(number, sizeof number, "%" PRIu64, f->seal.file);
    if (f->taken_ms == 0) {
        if (f->seal.file > hand->asked && f->state <= FILE_STAGED && !s->people.resting) {
            hand->asked = f->seal.file;
            if (hand->name[0] == '\0' && sim_below(s, 3) == 0) {
                RUN(s, REQUEST_FILES_TAKE, "file", number, "reason", "the server is slow");
            }
        }
    } else if (f->seal.file > hand->file && hand->name[0] == '\0') {
        *hand = (struct in_hand){.asked = hand->asked, .file = f->seal.file, .looks_left = TAKEN_LOOKS};
        (void)span_cstr(f->seal.name, hand->name, sizeof hand->name);
    } else if (f->seal.file <= hand->file && (f->seal.file < hand->file || hand->name[0] == '\0') &&
               sim_below(s, 20) == 0) {
        RUN(s, REQUEST_FILES_TAKE, "file", number, "undo", "true", "reason", "the server is back");
    }
}

static void watch_files(void *arg)
{
    struct sim *s = arg;
    struct sim_host *h = rows_reference(s, BOOKS_SHARD);
    struct in_hand *hand = books_in_hand(s);
    struct rows_read r;
    struct file_row *files = NULL;
    size_t count = 0;
    (void)sim_at(s, NULL, WATCH_US, watch_files, s);
    if (hand->looks_left > 0 && --hand->looks_left == 0) {
        hand->name[0] = '\0';
    }
    if (h == NULL || !h->up || !rows_read_begin(&r, h, BOOKS_SHARD)) {
        return;
    }
    count = state_files_open_work(&r.rows, &r.arena, &files, &count) == SG_OK ? count : 0;
    for (size_t i = 0; i < count; i++) {
        take_or_give_back(s, &files[i]);
    }
    rows_read_end(&r);
}

void careless_begin(struct sim *s)
{
    (void)sim_at(s, NULL, 2000000, watch_files, s);
    (void)sim_at(s, NULL, 500000, pay, s);
    (void)sim_at(s, NULL, 2000000, repair, s);
}
