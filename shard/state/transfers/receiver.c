#include "shard/state/transfers/receiver.h"

#include <string.h>

#include "proto/receiver.h"
#include "shard/ach/import/intake.h"
#include "shard/ach/calendar/effective.h"

#define ACCOUNT_ROW_SIZE 9 /* Known, last day, payments of that day. */
#define SHUT_ROW_SIZE 17   /* And the item that shut it. */

static struct span account_of(struct span print)
{
    return span_of(print.p + 1, RECEIVER_PART_SIZE);
}

static struct span person_of(struct span print)
{
    return span_of(print.p + 1 + RECEIVER_PART_SIZE, RECEIVER_PART_SIZE);
}

bool receivers_begin(const struct apply *a, const struct settings *s, struct day day, struct receivers *out)
{
    const struct command *c = a->command;
    *out = (struct receivers){.shard = &s->shard, .day = day, .prints = c->submit.receivers};
    return !shard_knows_receivers(&s->shard) || out->prints.n == c->submit.transfers_count * RECEIVER_SIZE;
}

/* --- Rows -------------------------------------------------------------------------------- */

/* SG_NOTFOUND: there is none. more: another size that it may have. */
static enum sg_err get(struct apply *a, struct state_key key, size_t size, size_t more, struct span *value)
{
    enum sg_err err = rows_get(a->rows, key_span(&key), value);
    return err == SG_OK && value->n != size && value->n != more
               ? store_corrupt(a->rows, &key, "the stored record of a receiver is damaged")
               : err;
}

static enum sg_err get_account(struct apply *a, struct receivers *r)
{
    struct span value;
    r->is_known = false;
    r->last_day = r->day;
    r->last_count = 0;
    r->shut_by = 0;
    enum sg_err err =
        get(a, key_receiver(r->print.p[0], account_of(r->print)), ACCOUNT_ROW_SIZE, SHUT_ROW_SIZE, &value);
    if (err == SG_OK) {
        struct day last = {(int32_t)be32_get(value.p + 1)};
        r->is_known = value.p[0] != 0;
        r->shut_by = value.n == SHUT_ROW_SIZE ? be64_get(value.p + ACCOUNT_ROW_SIZE) : 0;
        if (last.n >= r->day.n) { /* The clock of a leader before may have been ahead. */
            r->last_day = last;
            r->last_count = be32_get(value.p + 5);
        }
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err put_account(struct apply *a, const struct receivers *r, bool is_known, uint32_t count)
{
    struct state_key key = key_receiver(r->print.p[0], account_of(r->print));
    uint8_t value[SHUT_ROW_SIZE];
    value[0] = is_known;
    be32_put(value + 1, (uint32_t)r->last_day.n);
    be32_put(value + 5, count);
    be64_put(value + ACCOUNT_ROW_SIZE, r->shut_by);
    return rows_put(a->rows, key_span(&key),
                    span_of(value, r->shut_by != 0 ? SHUT_ROW_SIZE : ACCOUNT_ROW_SIZE));
}

static enum sg_err put_person(struct apply *a, struct span print)
{
    struct state_key key = key_receiver(print.p[0], person_of(print));
    return rows_put(a->rows, key_span(&key), account_of(print));
}

/* --- Rules ---------------------------------------------------------------------------------- */

static bool is_of_receiver(const struct hold_rule *rule, const struct receivers *r)
{
    return (!rule->first_payment || !r->is_known) && (!rule->changed_account || r->has_other_account);
}

/* All that the rule sets. */
static bool is_about(const struct hold_rule *rule, const struct receivers *r, const struct transfer *t)
{
    return is_of_receiver(rule, r) && (rule->over.n == 0 || t->amount.n > rule->over.n) &&
           (rule->a_day == 0 || r->last_count >= rule->a_day) &&
           (rule->days_past == 0 || effective_days_past(t, r->day) > rule->days_past);
}

static struct span say(struct apply *a, const struct hold_rule *rule)
{
    const char *over = "";
    const char *often = "";
    const char *past =
        rule->days_past == 0 ? "" : arena_printf(a->arena, ", dated more than %u days ago", rule->days_past);
    if (rule->over.n != 0) {
        over = arena_printf(a->arena, ", more than %lld.%02lld", (long long)(rule->over.n / 100),
                            (long long)(rule->over.n % 100));
    }
    if (rule->a_day != 0) {
        often = arena_printf(a->arena, ", more than %u payments to this account in a day", rule->a_day);
    }
    return span_str(arena_printf(a->arena, "rule " SPAN_FMT "%s%s%s%s%s", SPAN_ARG(rule->name), over, past,
                                 rule->first_payment ? ", first payment to this account" : "",
                                 rule->changed_account ? ", the receiver had another account before" : "",
                                 often));
}

static const char *say_shut(struct apply *a, const struct receivers *r, const struct transfer *t)
{
    char aba[ABA_TEXT_SIZE];
    return arena_printf(a->arena,
                        "account: a payment to it came back: 'shardgate returns show %s %llu' says why, and "
                        "'receivers allow' with the same two numbers lets it be paid again",
                        aba_text(t->routing_number, aba), (unsigned long long)r->shut_by);
}

/* Of a NACHA file, which is taken as a whole, a payment can't be refused: it is held. */
static void stop(struct apply *a, const struct transfer *t, bool refuses, struct span why,
                 const char **refused, struct span *held)
{
    if (refuses && !ach_intake_is_payment(t->id)) {
        *refused = *refused == NULL ? arena_printf(a->arena, SPAN_FMT, SPAN_ARG(why)) : *refused;
    } else if (held->n == 0) {
        *held = why;
    }
}

enum sg_err receivers_judge(struct apply *a, struct receivers *r, const struct transfer *t, size_t place,
                            const char **refused, struct span *held)
{
    struct span value;
    r->print = SPAN_NONE;
    r->is_doubtful = false;
    if (!shard_knows_receivers(r->shard) || (t->amount.n == 0 && !t->prenote) || transfer_is_answer(t)) {
        return SG_OK; /* What takes a payment back goes where that one went, and in time. */
    }
    r->print = span_of(r->prints.p + place * RECEIVER_SIZE, RECEIVER_SIZE);
    r->is_prenote = t->prenote;
    if (t->prenote) {
        return SG_OK; /* No rule is about it. Its print is kept, as its return shuts the account. */
    }
    enum sg_err err = get_account(a, r);
    if (err == SG_OK) {
        err = get(a, key_receiver(r->print.p[0], person_of(r->print)), RECEIVER_PART_SIZE, RECEIVER_PART_SIZE,
                  &value);
        r->has_other_account = err == SG_OK && !span_eq(value, account_of(r->print));
        err = err == SG_NOTFOUND ? SG_OK : err;
    }
    if (err == SG_OK && r->shut_by != 0 && r->shard->refuse_after_count > 0) {
        stop(a, t, true, span_str(say_shut(a, r, t)), refused, held);
    }
    for (size_t i = 0; err == SG_OK && i < r->shard->hold_when_count; i++) {
        const struct hold_rule *rule = &r->shard->hold_when[i];
        bool asks_who = rule->first_payment || rule->changed_account;
        r->is_doubtful = r->is_doubtful || (asks_who && is_of_receiver(rule, r));
        if (is_about(rule, r, t)) {
            stop(a, t, rule->refuses, say(a, rule), refused, held);
        }
    }
    return err;
}

enum sg_err receivers_count(struct apply *a, const struct receivers *r, bool is_held)
{
    if (r->print.n == 0 || r->is_prenote) {
        return SG_OK;
    }
    bool teaches = !is_held && !r->is_doubtful;
    enum sg_err err = put_account(a, r, r->is_known || teaches, r->last_count + (r->last_count < UINT32_MAX));
    return err == SG_OK && teaches ? put_person(a, r->print) : err;
}

/* --- Prenotes --------------------------------------------------------------------------------- */

/* A prenote announces the payments of its own originator. */
static struct state_key key_prenote(struct span print, struct span originator)
{
    uint8_t part[RECEIVER_PART_SIZE + NAME_SIZE_MAX];
    CHECK(originator.n > 0 && originator.n <= NAME_SIZE_MAX);
    memcpy(part, account_of(print).p, RECEIVER_PART_SIZE);
    memcpy(part + RECEIVER_PART_SIZE, originator.p, originator.n);
    return key_receiver(print.p[0], span_of(part, RECEIVER_PART_SIZE + originator.n));
}

enum sg_err receivers_prenote(struct apply *a, const struct receivers *r, const struct transfer *t,
                              struct span *id)
{
    *id = SPAN_NONE;
    if (r->print.n == 0 || r->shard->prenote_wait_days == 0 || transfer_original(t).n > 0) {
        return SG_OK;
    }
    struct state_key key = key_prenote(r->print, t->originator);
    if (t->prenote) { /* One that is dated far ahead would stop the account until then. */
        bool is_near = t->effective_date.n <= r->day.n + PRENOTE_AHEAD_DAYS;
        return is_near ? rows_put(a->rows, key_span(&key), t->id) : SG_OK;
    }
    enum sg_err err = rows_get(a->rows, key_span(&key), id);
    if (err == SG_OK && (id->n == 0 || id->n > TRANSFER_ID_SIZE_MAX)) {
        return store_corrupt(a->rows, &key, "the stored ID of a prenote is damaged");
    }
    *id = err == SG_OK ? arena_dup(a->arena, *id) : SPAN_NONE;
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* --- What people and banks say of a receiver ---------------------------------------------------------- */

enum sg_err receiver_decided(struct apply *a, const struct transfer_row *row, bool is_good)
{
    struct receivers r = {.day = {INT32_MIN}, .print = row->receiver};
    if (r.print.n == 0 || (r.print.p[0] == 0 && a->counters.key != 0)) {
        return SG_OK; /* Without a key, and now there is one: see receivers_forget(). */
    }
    struct transfer t;
    enum sg_err err = store_content(a->rows, row, a->arena, &t);
    if (err != SG_OK || t.prenote) {
        return err; /* A decision about no money says nothing of the account. */
    }
    err = get_account(a, &r);
    if (err == SG_OK) {
        err = put_account(a, &r, is_good, r.last_count);
    }
    return err == SG_OK && is_good ? put_person(a, r.print) : err;
}

/* The account of a payment that has its print, as rules asked for it. false: it has none. */
static bool take_account(const struct transfer_row *row, struct receivers *out)
{
    *out = (struct receivers){.day = {INT32_MIN}, .print = row->receiver};
    return row->receiver.n > 0;
}

enum sg_err receiver_shut(struct apply *a, const struct settings *s, const struct transfer_row *row,
                          struct span code, uint64_t item)
{
    struct receivers r;
    bool is_asked = false;
    for (size_t i = 0; i < s->shard.refuse_after_count; i++) {
        is_asked = is_asked || span_eq(s->shard.refuse_after[i], code);
    }
    if (!is_asked || !take_account(row, &r)) {
        return SG_OK;
    }
    enum sg_err err = get_account(a, &r);
    r.shut_by = item;
    return err == SG_OK ? put_account(a, &r, r.is_known, r.last_count) : err;
}

enum sg_err receiver_blocked_by(struct rows *rows, const struct transfer_row *row, uint64_t *item)
{
    struct apply reading = {.rows = rows};
    struct receivers r;
    enum sg_err err = take_account(row, &r) ? get_account(&reading, &r) : SG_OK;
    *item = r.shut_by;
    return err;
}

enum sg_err receiver_open(struct apply *a, const struct transfer_row *row, bool *was)
{
    struct receivers r;
    *was = false;
    if (row->returned == 0 || !take_account(row, &r)) {
        return SG_OK;
    }
    enum sg_err err = get_account(a, &r);
    *was = err == SG_OK && r.shut_by == row->returned;
    r.shut_by = 0;
    return *was ? put_account(a, &r, r.is_known, r.last_count) : err;
}

enum sg_err receiver_rekey(struct apply *a, struct transfer_row *row, struct span print)
{
    struct receivers then;
    struct receivers now;
    bool has_account = take_account(row, &then);
    row->receiver = print;
    if (!has_account || row->returned == 0 || !take_account(row, &now)) {
        return SG_OK;
    }
    enum sg_err err = get_account(a, &then);
    err = err == SG_OK ? get_account(a, &now) : err;
    if (err != SG_OK || then.shut_by != row->returned || now.shut_by != 0) {
        return err;
    }
    now.shut_by = then.shut_by;
    return put_account(a, &now, now.is_known, now.last_count);
}

/* key: of the first that was made without a key. SG_NOTFOUND. */
static enum sg_err first_left(struct rows *r, struct state_key *key)
{
    struct kv_cursor c;
    struct state_key prefix = key_receiver(0, SPAN_NONE);
    rows_cursor(r, &c, key_span(&prefix));
    enum sg_err err = kv_next(&c);
    if (err == SG_OK) {
        struct span found = rows_key(&c);
        *key = key_receiver(0, span_of(found.p + prefix.n, found.n - prefix.n));
    }
    kv_cursor_release(&c);
    return err;
}

enum sg_err receivers_left(struct rows *r)
{
    struct state_key key;
    return first_left(r, &key);
}

enum sg_err receivers_forget(struct apply *a, size_t rows_count)
{
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < rows_count; i++) {
        struct state_key key;
        err = first_left(a->rows, &key);
        err = err == SG_OK ? store_unmark(a->rows, key) : err;
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}
