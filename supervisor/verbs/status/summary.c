#include "supervisor/verbs/status/summary.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "shard/ach/build/order.h"
#include "shard/ach/calendar/deadline.h"

#include "supervisor/node/node_impl.h"
#include "supervisor/verbs/views/view.h"
#include "supervisor/verbs/views/view_disagreement.h"
#include "shard/state/open/items.h"
#include "shard/state/rows/reason_show.h"

/* Every trouble is counted, the first ones are told. */
static void PRINTF_LIKE(3, 4) trouble(struct shard_summary *out, const char *kind, const char *fmt, ...)
{
    if (out->trouble_count < SUMMARY_TROUBLE_MAX) {
        struct shard_trouble *t = &out->trouble[out->trouble_count];
        va_list args;
        t->kind = kind;
        va_start(args, fmt);
        (void)vsnprintf(t->text, sizeof t->text, fmt, args);
        va_end(args);
    }
    out->trouble_count++;
}

/* Append the bank's error to the text of the newest trouble. */
static void blame_bank(struct shard_summary *out, const char *why)
{
    if (out->trouble_count <= SUMMARY_TROUBLE_MAX) {
        struct shard_trouble *t = &out->trouble[out->trouble_count - 1];
        size_t n = strlen(t->text);
        (void)snprintf(t->text + n, sizeof t->text - n, "%s", why);
        t->why_at = n;
        t->why_size = strlen(t->text + n);
    }
}

static const char *shard_text(const struct shard_summary *s, char out[ABA_TEXT_SIZE])
{
    return aba_text((struct aba){(uint32_t)s->group}, out);
}

static struct cents total_of(struct cents debit, struct cents credit)
{
    return (struct cents){debit.n + credit.n};
}

const char *summary_unsent_text(uint64_t files_count, struct cents amount, char out[UNSENT_TEXT_SIZE])
{
    char dollars[DOLLARS_TEXT_SIZE];
    out[0] = '\0';
    if (files_count > 0) {
        (void)snprintf(out, UNSENT_TEXT_SIZE, ". %llu file%s (%s) %s waiting",
                       (unsigned long long)files_count, view_plural(files_count),
                       dollars_text(amount, dollars), files_count == 1 ? "is" : "are");
    }
    return out;
}

static void add_unsent(struct shard_summary *out, const struct file_row *f)
{
    size_t i = 0;
    while (i + 1 < STREAMS_MAX && i < out->unsent_count && !span_is(f->seal.stream, out->unsent[i].stream)) {
        i++;
    }
    if (i == out->unsent_count) {
        (void)span_cstr(f->seal.stream, out->unsent[i].stream, sizeof out->unsent[i].stream);
        out->unsent_count++;
    }
    out->unsent[i].files_count++;
    out->unsent[i].amount.n += total_of(f->seal.totals.debit, f->seal.totals.credit).n;
}

/* Complete each upload failure with the shard's waiting files and the command to run. */
static void finish_uploads(struct shard_summary *out)
{
    struct unsent_summary all = {.files_count = 0};
    char aba[ABA_TEXT_SIZE];
    char waiting[UNSENT_TEXT_SIZE];

    for (size_t i = 0; i < out->unsent_count; i++) {
        all.files_count += out->unsent[i].files_count;
        all.amount.n += out->unsent[i].amount.n;
    }
    for (size_t i = 0; i < out->trouble_count && i < SUMMARY_TROUBLE_MAX; i++) {
        struct shard_trouble *t = &out->trouble[i];
        size_t n = strlen(t->text);
        if (t->why_at > 0) {
            (void)snprintf(t->text + n, sizeof t->text - n, "%s. Run 'shardgate shards show %s'",
                           summary_unsent_text(all.files_count, all.amount, waiting), shard_text(out, aba));
        }
    }
}

static void fill_uploads(struct shard_summary *out, const struct shard_status *st)
{
    char aba[ABA_TEXT_SIZE];

    out->uploads = st->uploads_total;
    if (st->audit_trouble[0] != '\0') {
        trouble(out, "audit", "this node cannot write file copies to its audit_dir: %s", st->audit_trouble);
    }
    if (st->ledger_trouble[0] != '\0') {
        trouble(out, "ledger",
                "the shard's ledger does not balance: %s. This is a bug in Shardgate. Save the output of "
                "'shardgate transfers list %s -o jsonl' and report it",
                st->ledger_trouble, shard_text(out, aba));
    }
    if (st->parked_count > 0) {
        trouble(out, "sealing",
                "cannot build the files of %zu closed window%s. For the cause, run 'shardgate events %s'",
                st->parked_count, view_plural(st->parked_count), shard_text(out, aba));
    }
    for (size_t i = 0; i < st->uploads_count; i++) {
        const struct shard_upload_status *u = &st->uploads[i];
        if (u->tries >= UPLOAD_ALERT_TRIES && u->file == 0) {
            trouble(out, "upload", "cannot upload%s%s (the endpoint probe failed %u times): ",
                    u->stream[0] != '\0' ? " stream " : "", u->stream, u->tries);
            blame_bank(out, u->last_error);
        } else if (u->tries >= UPLOAD_ALERT_TRIES) {
            trouble(out, "upload",
                    "cannot upload file %llu (step %s failed %u times): ", (unsigned long long)u->file,
                    u->step, u->tries);
            blame_bank(out, u->last_error);
        }
    }
}

static enum sg_err fill_holds(struct shard_summary *out, struct rows *rows, struct arena *a,
                              const struct zone *zone, int64_t now_ms)
{
    struct file_row *files;
    size_t count = 0;
    enum sg_err err = state_files_open_work(rows, a, &files, &count);

    for (size_t i = 0; err == SG_OK && i < count; i++) {
        char aba[ABA_TEXT_SIZE];
        char dollars[DOLLARS_TEXT_SIZE];
        bool is_on_purpose =
            file_is_held_with_window(&files[i]) && span_is(files[i].reason, FILE_HELD_BY_PERSON);
        out->held_files_count += is_on_purpose;
        out->holds_count += files[i].state == FILE_HOLD && !is_on_purpose;
        if (files[i].state == FILE_HOLD && !file_is_held_with_window(&files[i])) {
            const struct command_seal *seal = &files[i].seal;
            trouble(out, "upload",
                    "file %llu (%s) is on hold: %s. For what to ask the bank, run 'shardgate files show %llu "
                    "--shard %s'",
                    (unsigned long long)seal->file,
                    dollars_text(total_of(seal->totals.debit, seal->totals.credit), dollars),
                    reason_shown(files[i].reason, a), (unsigned long long)seal->file, shard_text(out, aba));
        }
        if (files[i].state == FILE_SEALED || files[i].state == FILE_CLAIMED ||
            files[i].state == FILE_STAGED) {
            add_unsent(out, &files[i]);
        }
    }
    finish_uploads(out);
    struct attention *list;
    err = err == SG_OK ? state_attention_list(rows, files, count, zone, now_ms, a, &list, &count) : err;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        trouble(out, list[i].kind, "%s", list[i].text);
        out->deliberate_count += list[i].is_deliberate;
        if (out->trouble_count <= SUMMARY_TROUBLE_MAX) {
            out->trouble[out->trouble_count - 1].is_deliberate = list[i].is_deliberate;
        }
    }
    return err;
}

static enum sg_err fill_open_items(struct shard_summary *out, struct rows *rows, struct arena *a)
{
    struct aba shard = {(uint32_t)rows->group};
    struct open_item *items = NULL;
    size_t count = 0;
    enum sg_err err = state_open_items(rows, a, &items, &count);
    for (size_t i = 0; i < count; i++) {
        out->open[items[i].kind].count += items[i].money.count;
        out->open[items[i].kind].cents += items[i].money.debit.n + items[i].money.credit.n;
        trouble(out, open_kinds[items[i].kind].name, "%s. Run '%s'", open_item_text(&items[i], shard, a),
                open_item_command(&items[i], shard, a));
    }
    return err;
}

static enum sg_err fill_overdue(struct shard_summary *out, struct rows *rows, struct arena *a,
                                const struct zone *zone, int64_t now_ms)
{
    struct owed *owed;
    size_t count = 0;
    enum sg_err err = state_owed(rows, a, &owed, &count);

    for (size_t i = 0; err == SG_OK && i < count; i++) {
        char text[OWED_TEXT_SIZE];
        char advice[OWED_TEXT_SIZE];
        if (owed[i].by_ms <= now_ms) {
            out->late_since_ms = out->late_since_ms == 0 || owed[i].by_ms < out->late_since_ms
                                     ? owed[i].by_ms
                                     : out->late_since_ms;
            trouble(out, "overdue", "%s%s", owed_sentence(&owed[i], zone, now_ms, text),
                    owed_advice(&owed[i], advice));
        }
    }
    return err;
}

/* Files that wait for a person or are late. */
static void fill_files(struct shard_summary *out, struct rows *rows, const struct zone *zone, int64_t now_ms)
{
    struct arena a = ARENA_INIT;
    enum sg_err err = fill_open_items(out, rows, &a);
    err = err == SG_OK ? fill_holds(out, rows, &a, zone, now_ms) : err;

    if (err == SG_OK) {
        err = fill_overdue(out, rows, &a, zone, now_ms);
    }
    if (err != SG_OK) {
        (void)snprintf(out->why, sizeof out->why, "cannot read the shard's files from this node's replica");
    }
    arena_release(&a);
}

/* A day has so many file ID modifiers, a file so many lines: more than fits waits for
 * another day, and people should hear of it while they can still change it. */
static void fill_capacity(struct shard_summary *out, struct rows *rows, const struct counters_row *counters,
                          int64_t now_ms)
{
    struct arena a = ARENA_INIT;
    struct settings s;
    bool waits = false;

    if (state_settings(rows, state_level(counters), &a, &s) == SG_OK) {
        if (state_waits_for_export(rows, &s, now_ms, &waits) == SG_OK && waits) {
            trouble(out, "retention",
                    "files are past their %u-day retention, and are kept until they are archived. Run "
                    "'shardgate archive create --out DIR'",
                    settings_retention_days(&s));
        }
        uint32_t lines = s.shard.max_lines;
        uint64_t a_day = ach_day_entries_max(lines);
        uint64_t waiting = counters->pending_count - counters->held.count;
        if (waiting > a_day) {
            struct cents amount = {total_of(counters->pending_debit, counters->pending_credit).n -
                                   total_of(counters->held.debit, counters->held.credit).n};
            char dollars[DOLLARS_TEXT_SIZE];
            trouble(out, "capacity",
                    "%llu payments (%s) are pending, but one day's %d files of %u lines hold at most %llu. "
                    "The rest will wait for another day. %s",
                    (unsigned long long)waiting, dollars_text(amount, dollars), FILE_MODIFIERS,
                    (unsigned)lines, (unsigned long long)a_day,
                    lines < FILE_LINES_MAX ? "Raise the shard's limits.max_lines"
                                           : "The shard's limits.max_lines is already at its maximum");
        }
    }
    arena_release(&a);
}

/* Held payments are the daily work of who screens them; one that nobody has looked at for a day is forgotten. */
static void fill_held(struct shard_summary *out, struct rows *rows, const struct counters_row *counters,
                      const struct zone *zone, int64_t now_ms)
{
    struct arena a = ARENA_INIT;
    struct transfer_row *oldest;
    size_t count = 0;
    char aba[ABA_TEXT_SIZE];
    char time[DEADLINE_TEXT_SIZE];
    char dollars[DOLLARS_TEXT_SIZE];

    uint64_t held = counters->held.count - counters->quarantined.count; /* Those are told of apart. */
    struct cents amount = {total_of(counters->held.debit, counters->held.credit).n -
                           total_of(counters->quarantined.debit, counters->quarantined.credit).n};
    out->held = counters->held;
    if (held > 0 && state_transfers(rows, 0, TRANSFER_HELD, 1, &a, &oldest, &count) == SG_OK && count > 0 &&
        now_ms - oldest[0].accepted_ms > HELD_TELL_MS) {
        (void)shard_text(out, aba);
        trouble(out, "held",
                "%llu payment%s (%s) %s held for review. The oldest was accepted %s. Run 'shardgate "
                "transfers list %s --state held', then 'shardgate transfers release %s ID' or 'shardgate "
                "transfers refuse %s ID --reason TEXT'",
                (unsigned long long)held, view_plural(held), dollars_text(amount, dollars),
                held == 1 ? "is" : "are", local_time_text(zone, oldest[0].accepted_ms, now_ms, time), aba,
                aba, aba);
    }
    arena_release(&a);
}

/* No file could be made with them, which should never happen: somebody mends what is wrong, or sends them anew. */
static void fill_quarantined(struct shard_summary *out, const struct money *m)
{
    char aba[ABA_TEXT_SIZE];
    char dollars[DOLLARS_TEXT_SIZE];
    if (m->count > 0) {
        (void)shard_text(out, aba);
        trouble(
            out, "quarantined",
            "%llu accepted payment%s (%s) could not be put into a file and %s quarantined. For the cause, "
            "run 'shardgate transfers list %s --state quarantined -o wide'. Then run 'shardgate transfers "
            "release %s ID', or 'shardgate transfers cancel ID --shard %s' and submit a new payment",
            (unsigned long long)m->count, view_plural(m->count),
            dollars_text(total_of(m->debit, m->credit), dollars), m->count == 1 ? "is" : "are", aba, aba,
            aba);
    }
}

/* A leader knows what has become of the others. */
static void fill_replicas(struct shard_summary *out, const struct lane_slot *s, const struct group_status *g)
{
    const struct lane *l = s->lane;
    uint64_t other = disagreement_with(g);
    char text[DISAGREEMENT_TEXT_SIZE];

    for (size_t i = 0; g->is_leader && i < g->replicas_count; i++) {
        if (g->replicas[i].is_rebuilding && !g->replicas[i].is_new) {
            const char *name = l->founders[g->replicas[i].node - 1].name;
            trouble(out, "replica",
                    "the replica on %s had bad data and is being rebuilt from the leader. Check that node's "
                    "disk, and run 'shardgate nodes log %s'",
                    name, name);
        }
    }
    if (other != 0) {
        struct aba aba = {(uint32_t)s->group};
        trouble(out, "replica", "%s",
                disagreement_text(g, aba, l->self->name, l->founders[other - 1].name, text));
    }
}

/* Of those that are heard from: one that is away has trouble of its own. */
static uint64_t lag_of(const struct group_status *g)
{
    uint64_t lag = 0;
    for (size_t i = 0; g->is_leader && i < g->replicas_count; i++) {
        const struct group_replica *r = &g->replicas[i];
        uint64_t lacks = r->is_leader || !r->is_recent ? 0 : g->last_index - r->match_index;
        lag = lacks > lag ? lacks : lag;
    }
    return lag;
}

/* Who could go on without the others. */
static void fill_leading(struct shard_summary *out, const struct lane_slot *s, const struct shard_status *st)
{
    out->fit = lane_fit(s->lane, &st->group, &out->voters);
    out->is_wanted = s->pinned != 0 || s->preferred != 0;
    out->queue_bytes = st->submit_queue_bytes;
    out->submits = lane_slot_quantiles(s);
    (void)snprintf(out->stays, sizeof out->stays, "%s", s->stays);
}

struct rebuild_cause {
    const char *text, *rest;
};

/* A replica stores why it is being rebuilt, and stored text does not change. Return the wording to show for it. */
static struct rebuild_cause rebuild_cause_of(const char *stored)
{
    static const struct {
        const char *stored, *shown;
    } prefixes[] = {
        {"its rows differ from those of the majority", "its data differs from the majority"},
        {"an operator distrusts its rows", "an operator requested the rebuild"},
        {"rows are missing or too many: they are not those that its set hash stands for",
         "its stored data does not match its checksum"},
    };
    for (size_t i = 0; i < sizeof prefixes / sizeof prefixes[0]; i++) {
        size_t n = strlen(prefixes[i].stored);
        if (strncmp(stored, prefixes[i].stored, n) == 0) {
            return (struct rebuild_cause){prefixes[i].shown, stored + n};
        }
    }
    return (struct rebuild_cause){"", stored};
}

void summary_fill_live(struct shard_summary *out, const struct lane *l, struct lane_slot *s)
{
    struct shard_status st;

    out->group = s->group;
    (void)snprintf(out->why, sizeof out->why, "%s", s->why);
    out->is_open = s->shard != NULL;
    out->is_elsewhere = s->stage == SLOT_LEAVES || s->stage == SLOT_IS_AWAY;
    if (!out->is_open) {
        return;
    }
    shard_status(s->shard, &st);
    out->leader = st.group.leader;
    out->term = st.group.term;
    out->commit_index = st.group.commit_index;
    out->applied_index = st.group.applied_index;
    out->next_close_ms = st.next_close_ms;
    if (st.group.is_rebuilding && out->why[0] == '\0') {
        out->is_rebuilding = true;
        struct rebuild_cause cause = rebuild_cause_of(st.group.why);
        (void)snprintf(out->why, sizeof out->why,
                       st.group.applied_index == 0
                           ? "the replica on %s has no data yet and is copying it from the leader: %s%s"
                           : "the replica on %s had bad data and is being rebuilt from the leader: %s%s",
                       l->self->name, cause.text, cause.rest);
    }
    out->lag = lag_of(&st.group);
    fill_leading(out, s, &st);
    fill_uploads(out, &st);
    fill_replicas(out, s, &st.group);
}

/* Return the shard's time zone, or NULL (UTC) if it has no settings yet. */
static const struct zone *zone_of(struct rows *rows, const struct node_options *o)
{
    struct arena a = ARENA_INIT;
    struct settings s;
    const struct zone *zone =
        state_settings(rows, 0, &a, &s) == SG_OK ? o->zone(o->zone_impl, s.shard.zone) : NULL;
    arena_release(&a);
    return zone;
}

/* What the rows know, also on a follower and after a restart. */
static void fill_rows(struct shard_summary *out, struct rows *rows, const struct node_options *o,
                      int64_t now_ms)
{
    struct counters_row counters;

    if (out->is_rebuilding) {
        return; /* Nothing of them is to be believed. */
    }
    rows->group = out->group;
    const struct zone *zone = zone_of(rows, o);
    fill_files(out, rows, zone, now_ms);
    if (state_counters(rows, &counters) == SG_OK) {
        out->accepted_count = counters.accepted_count;
        out->pending_count = counters.pending_count;
        out->pending_debit = counters.pending_debit;
        out->pending_credit = counters.pending_credit;
        fill_capacity(out, rows, &counters, now_ms);
        fill_held(out, rows, &counters, zone, now_ms);
        fill_quarantined(out, &counters.quarantined);
    } else if (out->why[0] == '\0' && out->applied_index > 1) {
        (void)snprintf(out->why, sizeof out->why,
                       "cannot read the shard's counters from this node's replica");
    }
}

/* Its leader knows what closes next; others reckon as it does: a window that has a row is closed, whatever its time. */
static void fill_next_close(struct shard_summary *out, struct rows *rows, const struct node_options *o,
                            int64_t now_ms)
{
    struct arena a = ARENA_INIT;
    struct settings s;
    bool has_windows = state_settings(rows, 0, &a, &s) == SG_OK;
    const struct zone *zone = has_windows ? o->zone(o->zone_impl, s.shard.zone) : NULL;
    struct window_id id;

    if (zone == NULL || view_next_window(rows, &s, zone, now_ms, &id, &out->next_close_ms) != SG_OK) {
        out->next_close_ms = 0;
    }
    arena_release(&a);
}

/* For 'shards list' with the argument day: the newest cut-off and the next one, and what people hold. */
static void fill_day(struct shard_summary *out, struct rows *rows, const struct node_options *o,
                     int64_t now_ms)
{
    struct arena a = ARENA_INIT;
    struct window_row *newest = NULL;
    struct hold_row *holds = NULL;
    size_t count = 0;

    if (out->is_rebuilding) {
        return;
    }
    if (state_windows(rows, 1, &a, &newest, &count) == SG_OK && count > 0) {
        out->window = *newest;
    }
    if (state_holds(rows, &a, &holds, &count) == SG_OK) {
        out->person_holds_count = (uint32_t)count;
    }
    if (out->next_close_ms == 0) {
        fill_next_close(out, rows, o, now_ms);
    }
    arena_release(&a);
}

static void fill_streams(struct shard_summary *out, struct rows *rows)
{
    struct arena a = ARENA_INIT;
    struct settings s;
    size_t count = state_settings(rows, 0, &a, &s) == SG_OK ? s.shard.streams_count : 0;

    for (size_t i = 0; i < count; i++) {
        struct stream_summary *one = &out->streams[out->streams_count];
        (void)span_cstr(s.shard.streams[i].name, one->name, sizeof one->name);
        out->streams_count += state_waiting(rows, s.shard.streams[i].name, &one->pending) == SG_OK;
    }
    arena_release(&a);
}

/* Where nothing has come back there is nothing to walk through. */
static void fill_rates(struct shard_summary *out, struct rows *rows, int64_t now_ms)
{
    struct arena a = ARENA_INIT;
    struct counters_row counters;
    struct settings s;
    struct rates *rates = NULL;
    size_t count = 0;
    if (state_counters(rows, &counters) != SG_OK || counters.returned.count == 0 ||
        state_settings(rows, 0, &a, &s) != SG_OK ||
        state_rates(rows, (struct day){(int32_t)(now_ms / 86400000)}, &a, &rates, &count) != SG_OK) {
        count = 0;
    }
    for (size_t i = 0; i < count; i++) {
        bool is_over = false;
        for (enum rate_kind k = 0; k < RATE_KINDS; k++) {
            uint64_t rate = rates[i].debits == 0 ? 0 : rates[i].returned[k] * 10000 / rates[i].debits;
            out->return_rates[k] = rate > out->return_rates[k] ? (uint32_t)rate : out->return_rates[k];
            is_over = is_over || rates_is_over(&s.shard, &rates[i], k);
        }
        out->rates_over_count += is_over;
    }
    arena_release(&a);
}

/* What is asked again and again, so that it must cost little: a few rows. */
static void fill_figures(struct shard_summary *out, struct rows *rows, int64_t now_ms)
{
    struct arena a = ARENA_INIT;
    struct transfer_row *oldest = NULL;
    struct window_row *window = NULL;
    struct file_row *files = NULL;
    size_t count = 0;

    if (state_transfers(rows, 0, TRANSFER_PENDING, 1, &a, &oldest, &count) == SG_OK && count > 0) {
        out->oldest_ms = oldest->accepted_ms;
    }
    if (state_windows(rows, 1, &a, &window, &count) == SG_OK && count > 0) {
        out->window = *window;
    }
    if (state_files(rows, SUMMARY_FILES_MAX, &a, &files, &count) != SG_OK) {
        count = 0;
    }
    for (size_t i = 0; i < count && out->upload_ms == 0; i++) {
        out->upload_ms = files[i].uploaded_ms == 0 ? 0 : files[i].uploaded_ms - files[i].sealed_ms;
    }
    fill_streams(out, rows);
    fill_rates(out, rows, now_ms);
    arena_release(&a);
}

void summary_fill_stored(struct shard_summary *out, struct rows *rows, const struct call *c, int64_t now_ms)
{
    fill_rows(out, rows, &c->node->options, now_ms);
    if (c->request.kind == REQUEST_METRICS) {
        fill_figures(out, rows, now_ms);
    } else if (request_flag(&c->request, "day")) {
        fill_day(out, rows, &c->node->options, now_ms);
    }
}
