/* What came in on a day, and what became of it. */
#include <inttypes.h>
#include <stdio.h>

#include "supervisor/verbs/views/view_parts.h"
#include "shard/state/rows/file_money.h"

static bool is_same(struct money a, struct money b)
{
    return a.count == b.count && a.debit.n == b.debit.n && a.credit.n == b.credit.n;
}

/* From one state of the shard's money to a later one. */
struct day_ledger {
    struct money before; /* Pending as it began. */
    struct money accepted, cancelled, in_files;
    struct money pending;     /* As it ended, */
    struct money held;        /* of those what was held, */
    struct money quarantined; /* and of those what was set aside. */
    struct money abandoned, returned;
    struct money requeued; /* Of a rejected file: pending once more. */
};

static struct day_ledger ledger_between(const struct ledger_row *a, const struct ledger_row *b)
{
    struct money abandoned = money_minus(b->abandoned, a->abandoned);
    struct money requeued = money_minus(b->requeued, a->requeued);
    return (struct day_ledger){
        .before = a->pending,
        .accepted = money_minus(b->accepted, a->accepted),
        .cancelled = money_minus(money_minus(b->cancelled, a->cancelled), abandoned),
        .in_files = money_plus(money_plus(money_minus(b->sealed, a->sealed), abandoned), requeued),
        .pending = b->pending,
        .held = b->held,
        .quarantined = b->quarantined,
        .abandoned = abandoned,
        .returned = money_plus(money_minus(b->returned, a->returned),
                               money_minus(b->returned_apart, a->returned_apart)),
        .requeued = requeued,
    };
}

/* The files that were sealed between the two, by their own rows. *sum is not known (false) while one is
 * being sealed in steps, which has taken some of its payments, and of very many files. */
static enum sg_err sum_files(struct view *v, const struct ledger_row *from, const struct ledger_row *until,
                             struct money *sum, bool *is_known)
{
    struct arena a = ARENA_INIT;
    struct draft_row draft;
    enum sg_err err = until->index != 0 ? SG_NOTFOUND : state_draft(v->rows, &a, &draft);
    *sum = (struct money){.count = 0};
    *is_known = err == SG_NOTFOUND && until->next_file - from->next_file <= LIST_VISITS_MAX;
    err = err == SG_NOTFOUND ? SG_OK : err;
    for (uint64_t file = from->next_file; err == SG_OK && *is_known && file < until->next_file; file++) {
        struct file_row f;
        err = state_file(v->rows, file, &a, &f);
        if (err == SG_NOTFOUND) { /* Removed after its retention: the counters alone tell. */
            *is_known = false;
            err = SG_OK;
        } else if (err == SG_OK && f.totals_of == 0) { /* Those tell the totals of one of the others. */
            const struct file_totals *t = &f.seal.totals;
            *sum = money_plus(*sum, (struct money){t->entries, t->debit, t->credit});
        }
        arena_reset(&a);
    }
    arena_release(&a);
    return err;
}

/* Those of them that nobody knows the bank to have. */
static enum sg_err sum_holds(struct view *v, const struct ledger_row *from, const struct ledger_row *until,
                             struct money *sum)
{
    struct arena a = ARENA_INIT;
    struct file_row *files = NULL;
    size_t count = 0;
    enum sg_err err = state_files_open_work(v->rows, &a, &files, &count);
    *sum = (struct money){.count = 0};
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        const struct command_seal *seal = &files[i].seal;
        if (files[i].state == FILE_HOLD && files[i].totals_of == 0 && seal->file >= from->next_file &&
            seal->file < until->next_file) {
            *sum = money_plus(*sum,
                              (struct money){seal->totals.entries, seal->totals.debit, seal->totals.credit});
        }
    }
    arena_release(&a);
    return err;
}

/* Those that the bank has rejected, and that are still in their files. Only the newest LIST_VISITS_MAX files count. */
static enum sg_err sum_rejected(struct view *v, const struct ledger_row *from, const struct ledger_row *until,
                                struct money *sum)
{
    struct arena a = ARENA_INIT;
    enum sg_err err = SG_OK;
    *sum = (struct money){.count = 0};
    for (uint64_t next = until->next_file;
         err == SG_OK && next > from->next_file && until->next_file - next < LIST_VISITS_MAX; next--) {
        struct file_row f;
        err = state_file(v->rows, next - 1, &a, &f);
        *sum = err == SG_OK ? money_plus(*sum, file_rejected(&f)) : *sum;
        arena_reset(&a);
    }
    arena_release(&a);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static void add_money(json_t *o, const char *key, struct money m)
{
    view_add(o, key, view_money(m));
}

bool view_day(struct view *v, struct span date, int64_t *from_ms, int64_t *until_ms)
{
    struct arena a = ARENA_INIT;
    struct settings s;
    struct day day;
    char text[32];
    const struct zone *zone = NULL;
    enum sg_err err = SG_OK;

    if (date.n == 0) {
        *from_ms = 0;
        *until_ms = INT64_MAX;
        return true;
    }
    if (day_parse(date, &day) != SG_OK) {
        return view_fail(v, SG_INVALID, "date: %s is not a date such as 2026-11-30",
                         span_cstr(date, text, sizeof text));
    }
    err = state_settings(v->rows, 0, &a, &s);
    if (err == SG_OK) {
        zone = v->zone == NULL ? NULL : v->zone(v->zone_impl, s.shard.zone);
    }
    if (zone != NULL) {
        *from_ms = zone_unix_ms(zone, day, 0);
        day.n++;
        *until_ms = zone_unix_ms(zone, day, 0);
    }
    arena_release(&a);
    if (err != SG_OK) {
        return view_fail(v, err,
                         "cannot read the shard's settings from this node's replica" VIEW_CHECK_DAMAGE);
    }
    return zone != NULL ||
           view_fail(v, SG_INVALID,
                     "the shard's time zone is not installed on this machine. Install the tzdata package");
}

static bool ledger_read(struct view *v, int64_t *from_ms, int64_t until_ms, json_t *o)
{
    struct ledger_row from = {.next_file = 1};
    struct ledger_row until;
    struct money filed, on_hold, rejected;
    bool is_known = false;
    int64_t since_ms = 0;
    enum sg_err err = state_ledger_since(v->rows, &since_ms);
    /* The counters go back to the beginning, although single days are known only since since_ms. */
    bool spans_upgrade = since_ms != 0 && until_ms == INT64_MAX;
    *from_ms = since_ms > *from_ms && !spans_upgrade ? since_ms : *from_ms;
    if (err == SG_OK && !spans_upgrade) {
        err = state_ledger_at(v->rows, *from_ms, &from);
    }
    if (err == SG_OK) {
        err = state_ledger_at(v->rows, until_ms > *from_ms ? until_ms : *from_ms, &until);
    }
    if (err == SG_OK) {
        err = sum_files(v, &from, &until, &filed, &is_known);
    }
    if (err == SG_OK) {
        err = sum_holds(v, &from, &until, &on_hold);
    }
    err = err == SG_OK ? sum_rejected(v, &from, &until, &rejected) : err;
    if (err != SG_OK) {
        return view_fail(
            v, err,
            "cannot read the ledger (the shard's payment totals) from this node's replica" VIEW_CHECK_DAMAGE);
    }
    is_known = is_known && !spans_upgrade; /* Level 1 did not count abandoned files apart. */
    struct day_ledger l = ledger_between(&from, &until);
    bool adds_up = is_same(money_plus(money_plus(l.before, l.accepted), l.requeued),
                           money_plus(money_plus(l.cancelled, l.in_files), l.pending)) &&
                   (!is_known || is_same(filed, l.in_files));
    view_add(o, "since", view_time(since_ms));
    view_add(o, "adds_up", json_boolean(adds_up));
    add_money(o, "pending_before", l.before);
    add_money(o, "accepted", l.accepted);
    add_money(o, "cancelled", l.cancelled);
    add_money(o, "in_files", l.in_files);
    add_money(o, "pending", l.pending);
    add_money(o, "held", l.held);
    add_money(o, "quarantined", l.quarantined);
    add_money(o, "on_hold", on_hold);
    add_money(o, "abandoned", l.abandoned);
    add_money(o, "returned", l.returned);
    add_money(o, "requeued", l.requeued);
    add_money(o, "rejected", rejected);
    add_money(o, "paid_elsewhere", money_minus(until.paid_elsewhere, from.paid_elsewhere));
    return true;
}

json_t *view_ledger(struct view *v, struct span date)
{
    int64_t from_ms = 0;
    int64_t until_ms = 0;
    json_t *o = json_pack("{s:i,s:o}", "v", 1, "date", date.n == 0 ? json_null() : view_text(date));
    if (!view_day(v, date, &from_ms, &until_ms) || !ledger_read(v, &from_ms, until_ms, o)) {
        json_decref(o);
        return NULL;
    }
    view_add(o, "from", view_time(from_ms));
    view_add(o, "until", until_ms == INT64_MAX ? json_null() : view_time(until_ms));
    return o;
}
