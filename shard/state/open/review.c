#include "shard/state/open/review.h"

#include <stdio.h>

#include "shard/ach/calendar/forecast.h"
#include "shard/state/holds/restored.h"
#include "shard/state/inbound/answer.h"
#include "shard/state/open/items.h"
#include "shard/state/rows/counters.h"
#include "shard/state/rows/file_money.h"
#include "shard/state/rows/store.h"
#include "shard/state/transfers/recheck.h"

#define DAY_MS INT64_C(86400000)

/* One slice of a scan. */
struct slice {
    struct review_scan *scan;
    struct review_clock clock;
    struct arena arena, scratch;
    struct settings now, then; /* then: those that accepted the payments up to then_seq. */
    uint64_t then_seq;
    struct fact_reader reader;
    size_t visits_left;
};

static void count(struct review_sum *sum, const struct transfer *t, const char *why)
{
    if (sum->money.count == 0) {
        (void)snprintf(sum->why, sizeof sum->why, "%s", why);
    }
    money_count(&sum->money, t->side, t->amount);
}

static struct review_sum *sum_of_file(struct review_scan *scan, uint64_t file)
{
    for (size_t i = 0; i < scan->files_count; i++) {
        if (scan->files[i].file == file) {
            return &scan->files[i];
        }
    }
    if (scan->files_count == REVIEW_FILES_MAX) {
        return NULL;
    }
    scan->files[scan->files_count].file = file;
    return &scan->files[scan->files_count++];
}

static enum sg_err read_payment(struct slice *s, uint64_t seq, struct transfer_row *row, struct transfer *t)
{
    arena_reset(&s->scratch);
    s->visits_left -= s->visits_left > 0 ? 1 : 0;
    enum sg_err err = store_get_transfer(s->reader.rows, seq, &s->scratch, row);
    return err == SG_OK ? store_member_content(s->reader.rows, row, &s->scratch, t) : err;
}

/* --- Payments in files ---------------------------------------------------------------------------------------- */

/* The dates were checked when the file was built, and so was the company. */
static enum sg_err check_in_file(struct slice *s, const struct transfer_row *row, const struct transfer *t,
                                 const struct settings *built)
{
    struct fact_reader reader = s->reader;
    struct recheck check;
    reader.today = DAY_NONE;
    reader.settings = built;
    enum sg_err err = recheck_payment(&reader, row, t, &check);
    bool is_stopped = err == SG_OK && check.why != NULL && check.needs_person;
    struct review_sum *sum = is_stopped ? sum_of_file(s->scan, row->file) : NULL;
    if (sum != NULL) {
        count(sum, t, check.why);
    }
    return err;
}

static bool is_on_its_way(const struct file_row *f)
{
    return (f->state != FILE_UPLOADED && f->state != FILE_ABANDONED && f->state != FILE_HOLD) ||
           file_is_held_with_window(f);
}

static enum sg_err scan_members(struct slice *s, const struct file_row *f)
{
    struct review_scan *scan = s->scan;
    struct settings built;
    uint64_t *seqs = NULL;
    size_t seqs_count = 1;
    enum sg_err err = state_settings_of_file(s->reader.rows, &f->seal, 0, &s->arena, &built);
    built.shard.refuse_after_count = s->now.shard.refuse_after_count;
    while (err == SG_OK && seqs_count > 0 && s->visits_left > 0) {
        err =
            state_file_members_from(s->reader.rows, f->seal.file, scan->after, &s->arena, &seqs, &seqs_count);
        for (size_t i = 0; err == SG_OK && i < seqs_count && s->visits_left > 0; i++, scan->after++) {
            struct transfer_row row;
            struct transfer t;
            err = read_payment(s, seqs[i], &row, &t);
            err = err == SG_OK && row.file == f->seal.file ? check_in_file(s, &row, &t, &built) : err;
        }
    }
    if (seqs_count == 0) {
        scan->file++;
        scan->after = 0;
    }
    return err;
}

static enum sg_err scan_files(struct slice *s)
{
    struct review_scan *scan = s->scan;
    struct file_row *files = NULL;
    size_t files_count = 0;
    enum sg_err err = state_files_open_work(s->reader.rows, &s->arena, &files, &files_count);
    for (size_t i = 0; err == SG_OK && i < files_count && s->visits_left > 0; i++) {
        const struct file_row *f = &files[i];
        if (f->seal.file < scan->file || f->totals_of != 0 || !is_on_its_way(f)) {
            continue;
        }
        scan->after = f->seal.file == scan->file ? scan->after : 0;
        scan->file = f->seal.file;
        if (f->is_stopped) { /* It may resume, so it needs a sum even without a finding. */
            (void)sum_of_file(scan, f->seal.file);
        }
        err = scan_members(s, f);
    }
    return err == SG_OK && s->visits_left > 0 ? SG_NOTFOUND : err;
}

/* SG_NOTFOUND: this one, and so all before it, are too old. */
static enum sg_err check_sent(struct slice *s, const struct transfer_row *row, const struct transfer *t)
{
    struct payment_facts facts;
    struct file_row f;
    struct settings built;
    if (row->accepted_ms < s->clock.now_ms - REVIEW_SENT_DAYS * DAY_MS) {
        return SG_NOTFOUND;
    }
    enum sg_err err = row->state == TRANSFER_SEALED ? facts_of_payment(&s->reader, row, &facts) : SG_NOTFOUND;
    enum payment_status status = err == SG_OK ? payment_status(&facts) : PAYMENT_NONE;
    if (status != PAYMENT_SENT && status != PAYMENT_SETTLED && status != PAYMENT_PENDED) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    err = store_get_file(s->reader.rows, row->file, &s->scratch, &f);
    err = err == SG_OK ? state_settings_of_file(s->reader.rows, &f.seal, 0, &s->scratch, &built) : err;
    built.shard.refuse_after_count = 0; /* An account that is blocked after a payment went is no fault. */
    return err == SG_OK ? check_in_file(s, row, t, &built) : err;
}

/* --- Payments that wait --------------------------------------------------------------------------------------- */

static enum sg_err load_accepted_under(struct slice *s, uint64_t seq)
{
    struct store_walk walk;
    struct span value;
    if (seq <= s->then_seq) {
        return SG_OK;
    }
    store_walk(&walk, s->reader.rows, TABLE_ACCEPTED_UNDER, seq - 1);
    enum sg_err err = store_walk_next(&walk, &s->then_seq, &value);
    uint64_t version = err == SG_OK && value.n == 8 ? be64_get(value.p) : 0;
    store_walk_release(&walk);
    if (err == SG_NOTFOUND) {
        s->then = s->now;
        s->then_seq = UINT64_MAX;
        return SG_OK;
    }
    struct state_key key = key_number(TABLE_SETTINGS, version);
    return err == SG_OK ? store_must(s->reader.rows, &key,
                                     state_settings_at(s->reader.rows, version, 0, &s->arena, &s->then))
                        : err;
}

/* Set *day to the effective date that the payment gets from the first window after from_ms that was not closed before payment
 * number seq, or to DAY_NONE. */
static enum sg_err forecast_day(struct slice *s, const struct settings *settings, const struct transfer *t,
                                int64_t from_ms, uint64_t seq, struct day *day)
{
    struct forecast f;
    *day = DAY_NONE;
    while (settings->shard.windows_count > 0 &&
           forecast_transfer(settings, s->clock.zone, t, from_ms, &f) == SG_OK) {
        struct window_id id = {.day = f.window.day};
        struct window_row w;
        (void)span_cstr(settings->shard.windows[f.window.window].name, id.name, sizeof id.name);
        enum sg_err err = store_get_window(s->reader.rows, &id, &w);
        if (err != SG_OK || !w.manual || w.last_seq >= seq) {
            *day = f.effective.day;
            return err == SG_NOTFOUND ? SG_OK : err;
        }
        from_ms = f.window.close_ms + 1;
    }
    return SG_OK;
}

/* Was its submitter told a date that follows from the payment and the settings alone? */
static bool has_promise(const struct transfer_row *row, const struct transfer *t)
{
    return row->held_index != row->index && row->requeued_index == 0 && t->batch_first == 0 &&
           transfer_original(t).n == 0 && t->dishonors == 0 && transfer_restore_note(row) == RESTORE_NONE;
}

static enum sg_err check_late(struct slice *s, const struct transfer_row *row, const struct transfer *t)
{
    struct day promised = DAY_NONE;
    struct day expected = DAY_NONE;
    char days[2][DAY_TEXT_SIZE];
    enum sg_err err = load_accepted_under(s, row->seq);
    err = err == SG_OK ? forecast_day(s, &s->then, t, row->accepted_ms, row->seq, &promised) : err;
    err = err == SG_OK ? forecast_day(s, &s->now, t, s->clock.now_ms, UINT64_MAX, &expected) : err;
    if (err == SG_OK && !day_is_none(promised) && expected.n > promised.n) {
        count(&s->scan->late, t,
              arena_printf(&s->scratch,
                           "payment " SPAN_FMT " was due to settle on %s, but cannot settle before %s",
                           SPAN_ARG(t->id), day_text(promised, days[0]), day_text(expected, days[1])));
    }
    return err;
}

static enum sg_err check_waiting(struct slice *s, const struct transfer_row *row, const struct transfer *t)
{
    struct recheck check = {.why = NULL};
    enum sg_err err = row->state == TRANSFER_PENDING ? recheck_payment(&s->reader, row, t, &check) : SG_OK;
    if (check.why != NULL && check.needs_person) {
        count(&s->scan->stopped, t, check.why);
    } else if (row->state == TRANSFER_HELD && row->duplicate_of.n > 0 && row->released_index == 0) {
        count(&s->scan->duplicate, t, "");
    } else if (err == SG_OK && !s->scan->is_sealing && has_promise(row, t)) {
        err = check_late(s, row, t);
    }
    return err;
}

/* --- The scan ------------------------------------------------------------------------------------------------- */

/* SG_NOTFOUND: the table is done. */
static enum sg_err scan_table(struct slice *s, enum state_table table)
{
    struct store_walk walk;
    struct span value;
    enum sg_err err = SG_OK;
    if (table == TABLE_FOLLOW_UPS) {
        store_walk_backwards(&walk, s->reader.rows, table, s->scan->after);
    } else {
        store_walk(&walk, s->reader.rows, table, s->scan->after);
    }
    while (err == SG_OK && s->visits_left > 0 &&
           (err = store_walk_next(&walk, &s->scan->after, &value)) == SG_OK) {
        struct state_key key = key_number(table, s->scan->after);
        struct transfer_row row;
        struct transfer t = {.effective_date = DAY_NONE};
        err = store_must(s->reader.rows, &key, read_payment(s, s->scan->after, &row, &t));
        if (err == SG_OK) {
            err = table == TABLE_FOLLOW_UPS ? check_sent(s, &row, &t) : check_waiting(s, &row, &t);
        }
    }
    store_walk_release(&walk);
    return err;
}

enum sg_err review_scan(struct rows *r, struct review_clock clock, struct review_scan *scan)
{
    static const enum state_table tables[] = {
        [PHASE_SENT] = TABLE_FOLLOW_UPS, [PHASE_PENDING] = TABLE_PENDING, [PHASE_HELD] = TABLE_HELD};
    struct slice s = {.scan = scan,
                      .clock = clock,
                      .arena = ARENA_INIT,
                      .scratch = ARENA_INIT,
                      .visits_left = SEALING_VISITS_MAX};
    struct window_row *open = NULL;
    size_t open_count = 0;
    s.reader = (struct fact_reader){.rows = r,
                                    .settings = &s.now,
                                    .today = zone_local(clock.zone, clock.now_ms).day,
                                    .arena = &s.scratch};
    enum sg_err err = state_settings(r, 0, &s.arena, &s.now);
    err = err == SG_OK ? state_windows_open_work(r, &s.arena, &open, &open_count) : err;
    scan->is_sealing = scan->is_sealing || open_count > 0;
    while (err == SG_OK && scan->phase != PHASE_DONE && s.visits_left > 0) {
        err = scan->phase == PHASE_FILES ? scan_files(&s) : scan_table(&s, tables[scan->phase]);
        if (err == SG_NOTFOUND) {
            scan->phase++;
            scan->after = 0;
            s.then_seq = 0;
            err = SG_OK;
        }
    }
    arena_release(&s.arena);
    arena_release(&s.scratch);
    return err;
}

/* --- What follows from it ------------------------------------------------------------------------------------- */

enum sg_err review_file_fate(struct rows *r, const struct file_row *f, struct money money, struct arena *a,
                             enum file_fate *out)
{
    struct open_item reported;
    bool is_held = false;
    *out = money.count == 0 && f->is_stopped ? FATE_RESUME : FATE_NOTHING;
    if (money.count == 0 || f->state == FILE_ABANDONED || f->cancel_wanted || f->stays) {
        return SG_OK;
    }
    if (!is_on_its_way(f) || f->taken_ms != 0 || (f->state == FILE_STAGED && f->pushing_ms != 0) ||
        answer_tells(f)) {
        enum sg_err err = report_get(r, OPEN_NOT_WITHDRAWN, f->seal.file, a, &reported);
        *out = err == SG_OK && money.count > reported.money.count ? FATE_REPORT : FATE_NOTHING;
        return err;
    }
    enum sg_err err = state_file_is_held(r, f, &is_held);
    *out = !is_held && f->state != FILE_HOLD ? FATE_WITHDRAW : f->is_stopped ? FATE_NOTHING : FATE_STOP;
    return err;
}

static enum sg_err command_of(struct command *out, enum review_step step, enum open_kind kind,
                              uint64_t number, const struct review_sum *sum)
{
    *out = (struct command){.kind = COMMAND_REVIEW,
                            .review = {.step = step, .kind = kind, .number = number, .day = DAY_NONE}};
    if (sum != NULL) {
        out->review.money = sum->money;
        out->review.reason = span_str(sum->why);
    }
    return SG_OK;
}

static enum sg_err next_report(struct rows *r, enum open_kind kind, const struct review_sum *sum,
                               struct arena *a, struct command *out)
{
    struct open_item old;
    enum sg_err err = report_get(r, kind, 0, a, &old);
    bool is_same = old.money.count == sum->money.count && old.money.debit.n == sum->money.debit.n &&
                   old.money.credit.n == sum->money.credit.n;
    return err != SG_OK ? err : is_same ? SG_NOTFOUND : command_of(out, REVIEW_REPORT, kind, 0, sum);
}

static enum sg_err next_finding(struct rows *r, const struct review_scan *scan, struct arena *a,
                                struct command *out)
{
    for (size_t i = 0; i < scan->files_count; i++) {
        struct file_row f;
        enum file_fate fate = FATE_NOTHING;
        enum sg_err err = store_get_file(r, scan->files[i].file, a, &f);
        err = err == SG_OK ? review_file_fate(r, &f, scan->files[i].money, a, &fate) : err;
        if (err != SG_NOTFOUND && (err != SG_OK || fate != FATE_NOTHING)) {
            return err != SG_OK ? err : command_of(out, REVIEW_FILE, OPEN_NONE, f.seal.file, &scan->files[i]);
        }
    }
    enum sg_err err = next_report(r, OPEN_STOPPED, &scan->stopped, a, out);
    err = err == SG_NOTFOUND ? next_report(r, OPEN_DUPLICATE, &scan->duplicate, a, out) : err;
    return err == SG_NOTFOUND && !scan->is_sealing ? next_report(r, OPEN_LATE, &scan->late, a, out) : err;
}

static enum sg_err next_notice(struct rows *r, struct arena *a, struct command *out)
{
    struct open_item *items = NULL;
    struct open_item gone;
    size_t items_count = 0;
    enum sg_err err = state_open_items(r, a, &items, &items_count);
    for (size_t i = 0; i < items_count; i++) {
        if (!items[i].is_announced) {
            return command_of(out, REVIEW_ANNOUNCE, items[i].kind, items[i].number, NULL);
        }
    }
    err = err == SG_OK ? open_item_first_gone(r, a, &gone) : err;
    return err == SG_OK ? command_of(out, REVIEW_ANNOUNCE, gone.kind, gone.number, NULL) : err;
}

static enum sg_err next_settled(struct rows *r, struct day today, struct arena *a, struct command *out,
                                struct day *next)
{
    struct store_walk walk;
    struct span value;
    uint64_t file = 0;
    enum sg_err err = SG_OK;
    store_walk(&walk, r, TABLE_SETTLING, 0);
    while (err == SG_OK && (err = store_walk_next(&walk, &file, &value)) == SG_OK) {
        struct file_row f;
        err = store_get_file(r, file, a, &f);
        struct day day = err == SG_OK && file_is_settling(&f) ? file_first_day(&f) : DAY_NONE;
        err = err == SG_NOTFOUND ? SG_OK : err;
        if (!day_is_none(day) && day.n <= today.n) {
            err = command_of(out, REVIEW_SETTLE, OPEN_NONE, file, NULL);
            out->review.day = today;
            break;
        }
        *next = !day_is_none(day) && (day_is_none(*next) || day.n < next->n) ? day : *next;
    }
    store_walk_release(&walk);
    return err;
}

enum sg_err review_next(struct rows *r, struct review_clock clock, const struct review_scan *scan,
                        struct command *out, struct day *settle_day)
{
    struct arena a = ARENA_INIT;
    struct counters_row counters;
    *settle_day = DAY_NONE;
    enum sg_err err = scan != NULL ? next_finding(r, scan, &a, out) : SG_NOTFOUND;
    err = err == SG_NOTFOUND ? next_notice(r, &a, out) : err;
    err = err == SG_NOTFOUND ? next_settled(r, zone_local(clock.zone, clock.now_ms).day, &a, out, settle_day)
                             : err;
    arena_release(&a);
    if (err != SG_NOTFOUND) {
        return err;
    }
    err = store_get_counters(r, &counters);
    *out = (struct command){
        .kind = COMMAND_CLOSE,
        .close = {.window.day = DAY_NONE, .manual = true, .reason = span_str("to replace a withdrawn file")}};
    return err == SG_OK && !counters.wants_close ? SG_NOTFOUND : err;
}
