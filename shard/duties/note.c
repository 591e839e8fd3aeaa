#include "shard/duties/note.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "shard/ach/import/intake.h"
#include "shard/ach/build/order.h"
#include "shard/ach/rules/stream.h"
#include "shard/ach/calendar/window.h"
#include "shard/state/transfers/recheck.h"
#include "shard/state/transfers/reversal.h"
#include "shard/ach/calendar/effective.h"
#include "shard/duties/reversal.h"
#include "shard/state/transfers/unit.h"

static bool starts_with(struct span text, const char *word)
{
    return text.n >= strlen(word) && strncasecmp((const char *)text.p, word, strlen(word)) == 0;
}

static bool starts_with_any(struct span text, const char *const *words)
{
    while (*words != NULL && !starts_with(text, *words)) {
        words++;
    }
    return *words != NULL;
}

/* Nacha requires PAYROLL on PPD credits for wages, and PURCHASE on debits for online purchases. Only the originator knows
 * what a payment is for, so a missing one is noted only if the description suggests it. */
static unsigned note_description(const struct transfer *t)
{
    static const char *const wages[] = {"PAYROLL", "SALAR", "WAGE", "PAYCHECK", "BONUS", NULL};
    static const char *const purchases[] = {"PURCHASE", "ORDER", "CHECKOUT", "SHOP", NULL};
    struct span d = t->entry_description;
    bool is_credit = t->side == SIDE_CREDIT;

    if (is_credit && t->sec == SEC_PPD && starts_with_any(d, wages)) {
        return d.n >= strlen("PAYROLL") && memcmp(d.p, "PAYROLL", strlen("PAYROLL")) == 0
                   ? 0
                   : NOTE_PAYROLL_MISSING;
    }
    if (!is_credit && t->sec == SEC_WEB && starts_with_any(d, purchases)) {
        return starts_with(d, "PURCHASE") ? 0 : NOTE_PURCHASE_MISSING;
    }
    if (is_credit) {
        return starts_with(d, "PURCHASE") ? NOTE_PURCHASE_MISUSED : 0;
    }
    /* A debit of a company's account, or in its NACHA file, is usually what funds the payroll. */
    bool may_fund = t->sec == SEC_CCD || t->sec == SEC_CTX || ach_intake_is_payment(t->id);
    return starts_with(d, "PAYROLL") && !may_fund ? NOTE_PAYROLL_MISUSED : 0;
}

unsigned note_content(const struct submitter *q, const struct transfer *t)
{
    const struct zone *zone = q->env->settings->zone;
    bool is_stale = zone != NULL && !day_is_none(t->effective_date) &&
                    effective_days_past(t, zone_local(zone, duty_now_ms(q->env)).day) > STALE_DAYS;
    unsigned match = t->reverses.n > 0 ? NOTE_MATCHED : NOTE_UNMATCHED;

    return t->rewritten * NOTE_REWRITTEN | (transfer_is_file_reversal(t) ? match : 0u) |
           (transfer_is_zero_dollar(t) ? NOTE_NO_MONEY : 0u) | (is_stale ? NOTE_STALE : 0u) |
           (t->dishonors == 0 ? note_description(t) : 0u);
}

/* A forecast, of which the last one is kept: payments come in thousands, and most of them go when
 * the one before does. */
static enum sg_err ask(struct submitter *q, const struct transfer *t, struct span stream,
                       struct day not_before, struct forecast *out)
{
    const struct duty_settings *d = q->env->settings;
    int64_t open_ms = windows_open_ms(q->windows);
    int64_t first_ms = day_is_none(not_before) ? open_ms : zone_unix_ms(d->zone, not_before, 0);
    struct submit_outlook *last = &q->outlook;
    struct submit_outlook now = {.version = d->s.version,
                                 .open_ms = first_ms > open_ms ? first_ms : open_ms,
                                 .closed = q->windows->closed,
                                 .wanted = t->effective_date,
                                 .side = day_is_none(t->effective_date) ? SIDE_NONE : t->side,
                                 .same_day = effective_wants_same_day(&d->s, t),
                                 .stream = stream_of(&d->s, stream, t)};
    if (now.version != last->version || now.open_ms != last->open_ms || now.closed != last->closed ||
        now.wanted.n != last->wanted.n || now.side != last->side || now.same_day != last->same_day ||
        now.stream != last->stream) {
        int64_t from_ms = now.open_ms;
        do {
            now.err = forecast_in_stream(&d->s, d->zone, t, now.stream, from_ms, &now.forecast);
            from_ms = now.forecast.window.close_ms + 1;
        } while (now.err == SG_OK && windows_is_closed(q->windows, &now.forecast.window));
        *last = now;
    }
    *out = last->forecast;
    return last->err;
}

/* Where windows are closed by hand: now is the earliest, and a later day has its own deadline. */
static bool is_past_same_day(const struct submitter *q, const struct transfer *t)
{
    const struct duty_settings *d = q->env->settings;
    int64_t now_ms = duty_now_ms(q->env);
    struct day today = zone_local(d->zone, now_ms).day;
    return t->effective_date.n <= today.n && now_ms > window_same_day_until_ms(&d->s.shard, d->zone, today);
}

/* Date t by the day on which its prenote has settled or will. *not_before: the first day
 * on which it may be sent. false: nobody can tell, as the prenote is held. */
static bool date_behind_prenote(struct submitter *q, struct arena *a, struct transfer *t,
                                struct day *not_before)
{
    struct duty_read r;
    struct transfer_row row;
    struct transfer prenote;
    struct forecast f;
    if (duty_read_begin(&r, q->env->kv, q->env->routing_number.n) != SG_OK) {
        return false;
    }
    enum sg_err err = state_transfer_by_id(&r.rows, t->after_prenote, a, &row);
    duty_read_end(&r);
    if (err == SG_OK && row.state == TRANSFER_PENDING) {
        err = transfer_decode(row.encoded, a, &prenote);
        err = err == SG_OK ? ask(q, &prenote, row.stream, DAY_NONE, &f) : err;
        row.state = TRANSFER_SEALED;
        row.effective = err == SG_OK ? f.effective.day : DAY_NONE;
    }
    if (err != SG_OK || row.state != TRANSFER_SEALED) {
        return false;
    }
    *not_before = recheck_prenote_day(&q->env->settings->s, &row);
    return reversal_is_due(&q->env->settings->s, &row, t);
}

unsigned note_outlook(struct submitter *q, const struct transfer *t, struct arena *a, struct submit_result *r)
{
    const struct duty_settings *d = q->env->settings;
    struct forecast f;
    struct transfer dated;
    struct day not_before = DAY_NONE;
    if (d->zone == NULL) {
        return 0;
    }
    struct span stream = SPAN_NONE;
    if (t->batch_first != 0 && t->reverses.n == 0) {
        const struct stream_settings *own = stream_of(&d->s, SPAN_NONE, t);
        stream = own != NULL ? own->name : SPAN_NONE;
        dated = *t;
        unit_date(&d->s, false, &dated);
        t = &dated;
    } else if (transfer_is_answer(t) || t->retries.n > 0) {
        dated = *t;
        t = &dated;
        if (reversal_follow(q->env, &dated, a, &stream) != SG_OK) {
            return 0;
        }
    } else if (t->after_prenote.n > 0) {
        dated = *t;
        t = &dated;
        if (d->s.shard.windows_count == 0 || !date_behind_prenote(q, a, &dated, &not_before)) {
            return 0;
        }
    }
    bool is_known = d->s.shard.windows_count > 0 && ask(q, t, stream, not_before, &f) == SG_OK &&
                    duty_time_is_sane(f.window.close_ms);
    if (is_known) {
        r->window = arena_dup(a, d->s.shard.windows[f.window.window].name);
        r->closes_ms = f.window.close_ms;
        r->effective_day = (uint32_t)f.effective.day.n;
    }
    if (!t->same_day) {
        return 0;
    }
    if (!effective_wants_same_day(&d->s, t)) {
        return NOTE_OVER_MAX;
    }
    bool is_late = is_known ? !f.effective.same_day : is_past_same_day(q, t);
    return is_late ? NOTE_SAME_DAY_LATE : 0;
}

void note_behind_prenote(struct submitter *q, const struct transfer *t, struct arena *a,
                         struct submit_result *r)
{
    struct transfer waiting = *t;
    waiting.after_prenote = r->prenote;
    r->window = SPAN_NONE;
    r->closes_ms = 0;
    r->effective_day = 0;
    if (q->env->is_ready && q->env->settings != NULL) {
        (void)note_outlook(q, &waiting, a, r);
    }
}

void note_participant(const struct submitter *q, const struct transfer *t, struct arena *a,
                      struct submit_result *r, struct rejection *out)
{
    const struct duty_env *e = q->env;
    const struct rdfi_settings *s = &e->settings->s.rdfi;
    char now[ABA_TEXT_SIZE];
    if (s->file.n == 0 || e->participant == NULL) {
        return;
    }
    struct participant p = e->participant(e->names_impl, s->file, t->rdfi);
    if (p.state == PARTICIPANT_MOVED) {
        r->note = span_str(arena_printf(
            a,
            "rdfi: the Federal Reserve's directory lists %s as this bank's new routing number. Use that one",
            aba_text(p.now, now)));
    }
    if (p.state != PARTICIPANT_ABSENT) {
        return;
    }
    static const char absent[] =
        "rdfi: this routing number is not in the Federal Reserve's directory of ACH participants";
    /* A NACHA file is taken as a whole, and who judged it has not seen this directory. */
    if (s->unknown == RDFI_REFUSE && !transfer_is_answer(t) && !ach_intake_is_payment(t->id)) {
        rejection_add(out, FIELD_RDFI, "%s (rdfi_directory)", absent);
    } else {
        r->note = span_str(absent);
    }
}

/* Why not all that is pending can go out today, whoever sent it; "": it can, or the rows can't tell. */
const char *note_crowd(const struct submitter *q)
{
    const struct duty_settings *d = q->env->settings;
    struct duty_read r;
    struct counters_row counters;
    char modifier = 0;
    if (d == NULL || d->zone == NULL || duty_read_begin(&r, q->env->kv, q->env->routing_number.n) != SG_OK) {
        return "";
    }
    struct day today = zone_local(d->zone, duty_now_ms(q->env)).day;
    bool is_known =
        state_counters(&r.rows, &counters) == SG_OK && state_modifier(&r.rows, today, &modifier) == SG_OK;
    duty_read_end(&r);
    if (!is_known) {
        return "";
    }
    if (modifier == 0) {
        return "today's file ID modifiers are used up, so the payment goes into a later day's file";
    }
    return counters.pending_count - counters.held.count > ach_day_entries_max(d->s.shard.max_lines)
               ? "more payments are pending than one day's files can hold, so some go out on a later day "
                 "(limits.max_lines)"
               : "";
}

/* Return the notes about an entry of a NACHA file as one text, or "". */
static const char *file_notes(unsigned notes, struct arena *a)
{
    static const struct {
        unsigned bit;
        const char *text;
    } rows[] = {
        {NOTE_MATCHED,
         "the reversal was matched to its original payment ('reverses' in 'shardgate transfers show ID')"},
        {NOTE_UNMATCHED,
         "no original payment was found, so the reversal is sent without a check against one"},
        {NOTE_REWRITTEN * REWRITE_CASE, "a name or the entry description is sent in upper case"},
        {NOTE_REWRITTEN * REWRITE_COMPANY_NAME,
         "the company name is replaced with the originator's company_name"},
        {NOTE_REWRITTEN * REWRITE_COMPANY_DATA,
         "the blank company discretionary data is filled in from the originator's settings"},
        {NOTE_REWRITTEN * REWRITE_ODFI, "the originating DFI is replaced with the shard's odfi"},
        {NOTE_REWRITTEN * REWRITE_OFFSET_MOVED, "the offset is sent in a CCD batch right after its entries, "
                                                "because their SEC code does not allow it"},
        {NOTE_REWRITTEN * REWRITE_SPLIT,
         "the batch's debits and credits are sent in separate batches, each with an offset (balanced)"},
        {NOTE_REWRITTEN * REWRITE_DATE,
         "the effective entry date is not a banking day, so the payment gets the next possible date"},
    };
    const char *text = "";

    for (size_t i = 0; notes >= NOTE_MATCHED && i < sizeof rows / sizeof *rows; i++) {
        if ((notes & rows[i].bit) != 0) {
            text = arena_printf(a, "%s%s%s", text, text[0] != '\0' ? "; " : "", rows[i].text);
        }
    }
    return text;
}

/* "": there is nothing to say. */
struct span note_text(struct submitter *q, unsigned notes, uint64_t twin_hash, const struct submit_result *r,
                      const char *crowd, struct arena *a)
{
    char twin[128] = "";
    char bank[288];
    uint64_t earlier = 0;
    const struct duty_settings *d = q->env->settings;
    if (r->outcome == OUTCOME_REJECTED) {
        return SPAN_NONE;
    }
    /* A payment of a dry run has no index, and must not be remembered. */
    if (r->outcome == OUTCOME_ACCEPTED && r->index != 0 && twin_hash != 0 && d != NULL && d->zone != NULL) {
        struct day today = zone_local(d->zone, duty_now_ms(q->env)).day;
        earlier = twins_meet(&q->twins, today, twin_hash, r->index);
    }
    if (earlier != 0) {
        (void)snprintf(twin, sizeof twin,
                       "possible duplicate: a payment accepted at log index %llu has the same originator, "
                       "receiver, amount and date",
                       (unsigned long long)earlier);
    }
    const char *const parts[] = {
        file_notes(notes, a),
        (notes & NOTE_BLANKS) != 0 ? "spaces were removed from the account number" : "",
        (notes & NOTE_NO_MONEY) != 0 ? "the amount is 0, so the entry carries its addenda and moves no money"
                                     : "",
        (notes & NOTE_STALE) != 0 && r->outcome == OUTCOME_ACCEPTED
            ? "effective_date is more than a week in the past, so the payment gets the next possible date"
            : "",
        (notes & NOTE_PAYROLL_MISSING) != 0
            ? "Nacha requires the description PAYROLL, in upper case, on PPD credits for wages"
            : "",
        (notes & NOTE_PAYROLL_MISUSED) != 0
            ? "the description PAYROLL is for credits, and this is a debit. Check the description"
            : "",
        (notes & NOTE_PURCHASE_MISSING) != 0
            ? "Nacha requires the description PURCHASE on debits for online purchases of goods"
            : "",
        (notes & NOTE_PURCHASE_MISUSED) != 0
            ? "the description PURCHASE is for debits, and this is a credit. Check the description"
            : "",
        (notes & NOTE_OVER_MAX) != 0
            ? "the amount is over limits.same_day_max_cents, so the payment settles on the next banking day"
            : "",
        (notes & NOTE_SAME_DAY_LATE) != 0 && !r->held
            ? "the same-day deadline has passed, so the payment is dated the next banking day"
            : "",
        r->outcome == OUTCOME_ACCEPTED && !r->held ? crowd : "",
        twin,
        span_cstr(r->note, bank, sizeof bank)};
    char text[2048] = "";
    size_t n = 0;
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        if (parts[i][0] != '\0') {
            int more = snprintf(text + n, sizeof text - n, "%s%s", n > 0 ? "; " : "", parts[i]);
            CHECK(more > 0 && (size_t)more < sizeof text - n);
            n += (size_t)more;
        }
    }
    return n > 0 ? arena_dup(a, span_of(text, n)) : SPAN_NONE;
}
