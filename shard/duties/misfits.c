#include "shard/duties/misfits.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "shard/ach/build/build.h"
#include "shard/ach/verify/check.h"
#include "shard/ach/format/records.h"
#include "shard/ach/verify/verify.h"

/* --- One file ------------------------------------------------------------------------- */

/* Cents in equal cents out (I-9): counted from the transfers, not by the builder. */
static bool is_in_balance(const struct file_try *t, const struct ach_totals *found,
                          const struct ach_entry *entries, size_t count)
{
    int64_t sums[SIDES] = {0}; /* At most FILE_LINES_MAX amounts of ten digits. */
    for (size_t i = 0; i < count; i++) {
        bool is_debit = entries[i].transfer->side == SIDE_DEBIT;
        bool is_offset = t->settings->shard.balanced && !entries[i].is_covered;
        sums[SIDE_DEBIT] += is_debit || is_offset ? ach_amount(&entries[i]).n : 0;
        sums[SIDE_CREDIT] += !is_debit || is_offset ? ach_amount(&entries[i]).n : 0;
    }
    return found->entries == count + (t->settings->shard.balanced ? t->totals.offsets_count : 0) &&
           found->debit.n == sums[SIDE_DEBIT] && found->credit.n == sums[SIDE_CREDIT];
}

static bool fail(struct file_try *t, const char *what, const char *why)
{
    t->err = SG_INVALID;
    (void)snprintf(t->why, sizeof t->why, "%s: %s", what, why);
    return false;
}

bool file_try(struct file_try *t, const struct ach_entry *entries, size_t count)
{
    struct ach_totals found;
    char why[160];
    enum sg_err err =
        ach_build_slim(t->settings, &t->header, entries, count, t->source, &t->file, &t->totals);
    if (err == SG_INVALID || err == SG_TOOBIG) {
        return fail(t, "the file cannot be built", sg_err_text(err));
    }
    t->err = err;
    if (err != SG_OK) {
        return false;
    }
    err = ach_verify_built(t->settings, span_bytes(&t->file), &found, why, sizeof why);
    if (err != SG_OK) {
        return fail(t, "the built file failed verification", why);
    }
    if (!ach_totals_eq(&found, &t->totals)) {
        return fail(t, "the built file failed verification",
                    "its totals changed when it was read back. This is a bug; please report it");
    }
    return is_in_balance(t, &found, entries, count) ||
           fail(t, "the built file failed verification",
                "the file's totals do not match its payments. This is a bug; please report it");
}

/* --- Which rule, and which field --------------------------------------------------------- */

/* Where a payment's keys stand in its records. */
static const struct {
    char type; /* Of the record. */
    uint8_t column, size;
    const char *key;
} places[] = {
    {'5', BH_SEC_AT + 1, BH_SEC_SIZE, "sec"},
    {'5', BH_DESCRIPTION_AT + 1, BH_DESCRIPTION_SIZE, "entry_description"},
    {'5', BH_EFFECTIVE_AT + 1, BH_EFFECTIVE_SIZE, "effective_date"},
    {'5', 1, ACH_RECORD_SIZE, "originator"},
    {'6', ED_CODE_AT + 1, ED_CODE_SIZE, "account_type"},
    {'6', ED_RDFI_AT + 1, ED_RDFI_SIZE + ED_CHECK_SIZE, "rdfi"},
    {'6', ED_ACCOUNT_AT + 1, ED_ACCOUNT_SIZE, "account"},
    {'6', ED_AMOUNT_AT + 1, ED_AMOUNT_SIZE, "amount"},
    {'6', ED_INDIVIDUAL_ID_AT + 1, ED_INDIVIDUAL_ID_SIZE, "individual_id"},
    {'6', ED_NAME_AT + 1, ED_NAME_SIZE, "name"},
    {'6', ED_DISCRETIONARY_AT + 1, ED_DISCRETIONARY_SIZE, "discretionary"},
    {'7', 1, ACH_RECORD_SIZE, "addenda"},
};

struct diagnosis {
    struct span file; /* Of records that end with '\n'. */
    struct arena *arena;
    bool has_holidays;
    struct command_misfit *misfit; /* Its rule is empty before the first finding. */
};

static void on_finding(void *impl, const struct ach_finding *f)
{
    struct diagnosis *d = impl;
    size_t at = (size_t)(f->line - 1) * (ACH_RECORD_SIZE + 1);
    char type = f->line > 0 && at < d->file.n ? (char)d->file.p[at] : '\0';
    if (d->misfit->rule.n > 0 || type < '5' || type > '7' ||
        (f->rule == ACH_RULE_EFFECTIVE && !d->has_holidays)) {
        return;
    }
    d->misfit->rule = span_str(ach_rule_name(f->rule));
    d->misfit->why = span_str(arena_printf(d->arena, "%s", f->text));
    for (size_t i = 0; i < sizeof places / sizeof *places && d->misfit->field.n == 0; i++) {
        bool is_in = f->column >= places[i].column && f->column < places[i].column + places[i].size;
        d->misfit->field = type == places[i].type && is_in ? span_str(places[i].key) : SPAN_NONE;
    }
}

/* Alone in a file of plain lines, and read by the checker that names rules and columns. What that does not see is told
 * in the words of the parser. */
static void diagnose(const struct file_try *failed, const struct ach_entry *entry, struct arena *a,
                     struct command_misfit *out)
{
    struct settings plain = *failed->settings;
    struct ach_totals totals;
    struct ach_check check;
    struct bytes file = BYTES_NONE;
    plain.shard.line_ends = LINE_ENDS_LF;
    plain.shard.base64 = false;
    plain.shard.transmission_header = plain.shard.transmission_trailer = SPAN_NONE;
    *out = (struct command_misfit){.seq = entry->seq};
    if (ach_build_slim(&plain, &failed->header, entry, 1, failed->source, &file, &totals) == SG_OK) {
        struct diagnosis d = {.file = span_bytes(&file),
                              .arena = a,
                              .has_holidays = plain.calendar.federal_reserve,
                              .misfit = out};
        ach_check_begin(&check, DAY_NONE, on_finding, &d);
        ach_check_feed(&check, span_bytes(&file));
        ach_check_end(&check);
    }
    if (out->rule.n == 0) {
        out->rule = span_str(ach_rule_name(ACH_RULE_PAYMENT));
        out->why = span_str(arena_printf(a, "%s", failed->why));
    }
    bytes_release(&file);
}

/* --- Who is to blame ------------------------------------------------------------------------ */

struct search {
    struct file_try try;
    struct arena *arena;
    struct command_misfit *found;
    size_t found_count, found_max;
    bool has_good;  /* Some go. */
    bool is_unread; /* The source failed, which is nobody's fault here. */
};

/* Halves: a file of n entries with one that does not go is built twice over, whatever n is. */
static void search(struct search *s, const struct ach_entry *entries, size_t count)
{
    if (s->found_count == s->found_max || s->is_unread) {
        return;
    }
    if (file_try(&s->try, entries, count)) {
        s->has_good = true;
    } else if (s->try.err != SG_INVALID) {
        s->is_unread = true;
    } else if (count == 1) {
        diagnose(&s->try, entries, s->arena, &s->found[s->found_count++]);
    } else {
        search(s, entries, count / 2);
        search(s, entries + count / 2, count - count / 2);
    }
}

/* A payment that nobody can object to, of the same originator and for the same day. */
static bool goes_at_all(struct search *s, const struct ach_entry *like)
{
    const struct transfer control = {
        .id = span_str("control"),
        .routing_number = s->try.settings->shard.routing_number,
        .originator = like->transfer->originator,
        .sec = SEC_PPD,
        .entry_description = span_str("CONTROL"),
        .side = SIDE_CREDIT,
        .account_type = ACCOUNT_CHECKING,
        .rdfi = s->try.settings->shard.routing_number,
        .account = span_str("1"),
        .amount = {1},
        .name = span_str("CONTROL"),
    };
    struct ach_entry entry = *like;
    entry.transfer = &control;
    entry.is_slim = false;
    return file_try(&s->try, &entry, 1);
}

size_t misfits_find(struct file_try *failed, const struct ach_entry *entries, size_t count, struct arena *a,
                    struct command_misfit **out)
{
    size_t found_max = count < MISFITS_MAX ? count : MISFITS_MAX;
    struct search s = {
        .try = {.settings = failed->settings, .source = failed->source, .header = failed->header},
        .arena = a,
        .found = arena_array(a, found_max, sizeof *s.found),
        .found_max = found_max};
    *out = s.found;
    search(&s, entries, count);
    if (s.is_unread) {
        failed->err = s.try.err;
        s.found_count = 0;
    }
    if (FAULT_BUG("one-stops-all") || (s.found_count > 0 && !s.has_good && !goes_at_all(&s, &entries[0]))) {
        s.found_count = 0;
    }
    bytes_release(&s.try.file);
    return s.found_count;
}
