#include "supervisor/verbs/status/summary.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "shard/ach/build/order.h"
#include "shard/ach/calendar/window.h"
#include "supervisor/node/node_impl.h"
#include "supervisor/verbs/views/view_disagreement.h"
#include "shard/state/open/items.h"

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
        t->why_at = t->text[n] != '\0' ? n : 0;
    }
}

static void fill_uploads(struct shard_summary *out, const struct shard_status *st)
{
    out->uploads = st->uploads_total;
    if (st->audit_trouble[0] != '\0') {
        trouble(out, "audit", "copies for this node's audit_dir are not made: %s", st->audit_trouble);
    }
    if (st->ledger_trouble[0] != '\0') {
        trouble(out, "ledger",
                "its ledger does not add up: %s. This is a fault of the program: keep 'shardgate transfers "
                "list -o jsonl' of it and report it",
                st->ledger_trouble);
    }
    if (st->parked_count > 0) {
        trouble(out, "sealing",
                "%zu closed windows can't be sealed: 'shardgate events' of the shard says why",
                st->parked_count);
    }
    for (size_t i = 0; i < st->uploads_count; i++) {
        const struct shard_upload_status *u = &st->uploads[i];
        if (u->tries >= UPLOAD_ALERT_TRIES && u->file == 0) {
            trouble(out, "upload",
                    "nothing%s%s goes to the bank: the probe of its endpoint failed %u times: ",
                    u->stream[0] != '\0' ? " of stream " : "", u->stream, u->tries);
            blame_bank(out, u->last_error);
        } else if (u->tries >= UPLOAD_ALERT_TRIES) {
            trouble(out, "upload", "file %llu: step %s failed %u times: ", (unsigned long long)u->file,
                    u->step, u->tries);
            blame_bank(out, u->last_error);
        }
    }
}

static enum sg_err fill_holds(struct shard_summary *out, struct rows *rows, struct arena *a, int64_t now_ms)
{
    struct file_row *files;
    size_t count = 0;
    enum sg_err err = state_files_open_work(rows, a, &files, &count);

    for (size_t i = 0; err == SG_OK && i < count; i++) {
        char reason[REASON_SIZE_MAX + 1];
        char aba[ABA_TEXT_SIZE];
        bool is_on_purpose =
            file_is_held_with_window(&files[i]) && span_is(files[i].reason, FILE_HELD_BY_PERSON);
        out->held_files_count += is_on_purpose;
        out->holds_count += files[i].state == FILE_HOLD && !is_on_purpose;
        if (files[i].state == FILE_HOLD && !file_is_held_with_window(&files[i])) {
            trouble(out, "upload",
                    "file %llu is on hold: %s: 'shardgate files show %llu --shard %s' has what to ask the "
                    "bank",
                    (unsigned long long)files[i].seal.file, span_cstr(files[i].reason, reason, sizeof reason),
                    (unsigned long long)files[i].seal.file,
                    aba_text((struct aba){(uint32_t)rows->group}, aba));
        }
    }
    struct attention *list;
    err = err == SG_OK ? state_attention(rows, files, count, now_ms, a, &list, &count) : err;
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

static enum sg_err fill_overdue(struct shard_summary *out, struct rows *rows, struct arena *a, int64_t now_ms)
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
            trouble(out, "overdue", "%s%s", owed_text(&owed[i], text), owed_advice(&owed[i], advice));
        }
    }
    return err;
}

/* Files that wait for a person or are late. */
static void fill_files(struct shard_summary *out, struct rows *rows, int64_t now_ms)
{
    struct arena a = ARENA_INIT;
    enum sg_err err = fill_open_items(out, rows, &a);
    err = err == SG_OK ? fill_holds(out, rows, &a, now_ms) : err;

    if (err == SG_OK) {
        err = fill_overdue(out, rows, &a, now_ms);
    }
    if (err != SG_OK) {
        (void)snprintf(out->why, sizeof out->why, "its files cannot be read");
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
                    "files have stood for their retention of %u days, and stay until an archive has them: "
                    "'shardgate archive create --out DIR' makes one",
                    settings_retention_days(&s));
        }
        uint32_t lines = s.shard.max_lines;
        uint64_t a_day = ach_day_entries_max(lines);
        uint64_t waiting = counters->pending_count - counters->held.count;
        if (waiting > a_day) {
            trouble(out, "capacity",
                    "%llu payments are pending, and one day's %d files of %u lines hold %llu at most: the "
                    "rest waits for another day; %s",
                    (unsigned long long)waiting, FILE_MODIFIERS, (unsigned)lines, (unsigned long long)a_day,
                    lines < FILE_LINES_MAX ? "raise limits.max_lines of the shard"
                                           : "limits.max_lines is as high as it can be");
        }
    }
    arena_release(&a);
}

/* Held payments are the daily work of who screens them; one that nobody has looked at for a day is forgotten. */
static void fill_held(struct shard_summary *out, struct rows *rows, const struct counters_row *counters,
                      int64_t now_ms)
{
    struct arena a = ARENA_INIT;
    struct transfer_row *oldest;
    size_t count = 0;
    char aba[ABA_TEXT_SIZE];
    char time[TIME_TEXT_SIZE];

    uint64_t held = counters->held.count - counters->quarantined.count; /* Those are told of apart. */
    out->held = counters->held;
    if (held > 0 && state_transfers(rows, 0, TRANSFER_HELD, 1, &a, &oldest, &count) == SG_OK && count > 0 &&
        now_ms - oldest[0].accepted_ms > HELD_TELL_MS) {
        trouble(
            out, "held",
            "%llu payments are held, the oldest was accepted %s: 'shardgate transfers list %s --state held' "
            "shows them, 'transfers release' and 'transfers refuse' decide",
            (unsigned long long)held, time_text(oldest[0].accepted_ms, time),
            aba_text((struct aba){(uint32_t)rows->group}, aba));
    }
    arena_release(&a);
}

/* No file could be made with them, which should never happen: somebody mends what is wrong, or sends them anew. */
static void fill_quarantined(struct shard_summary *out, const struct rows *rows,
                             const struct counters_row *counters)
{
    char aba[ABA_TEXT_SIZE];
    if (counters->quarantined.count > 0) {
        trouble(out, "quarantined",
                "%llu accepted payments are set aside, as no file could be made with them: 'shardgate "
                "transfers list "
                "%s --state quarantined -o wide' says why; then 'transfers release', or 'transfers cancel' "
                "and send "
                "them anew",
                (unsigned long long)counters->quarantined.count,
                aba_text((struct aba){(uint32_t)rows->group}, aba));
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
            trouble(out, "replica",
                    "the replica on %s had wrong rows and gets its leader's: look at that node's "
                    "disk and log",
                    l->founders[g->replicas[i].node - 1].name);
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
        (void)snprintf(out->why, sizeof out->why,
                       st.group.applied_index == 0
                           ? "the replica on %s has no rows yet and gets its leader's: %s"
                           : "the replica on %s had wrong rows and gets its leader's: %s",
                       l->self->name, st.group.why);
    }
    out->lag = lag_of(&st.group);
    fill_leading(out, s, &st);
    fill_uploads(out, &st);
    fill_replicas(out, s, &st.group);
}

/* What the rows know, also on a follower and after a restart. */
static void fill_rows(struct shard_summary *out, struct rows *rows, int64_t now_ms)
{
    struct counters_row counters;

    if (out->is_rebuilding) {
        return; /* Nothing of them is to be believed. */
    }
    rows->group = out->group;
    fill_files(out, rows, now_ms);
    if (state_counters(rows, &counters) == SG_OK) {
        out->accepted_count = counters.accepted_count;
        out->pending_count = counters.pending_count;
        out->pending_debit = counters.pending_debit;
        out->pending_credit = counters.pending_credit;
        fill_capacity(out, rows, &counters, now_ms);
        fill_held(out, rows, &counters, now_ms);
        fill_quarantined(out, rows, &counters);
    } else if (out->why[0] == '\0' && out->applied_index > 1) {
        (void)snprintf(out->why, sizeof out->why, "its counters cannot be read");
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
    struct window_time next = {.close_ms = now_ms};
    enum sg_err err = zone == NULL ? SG_NOTFOUND : SG_OK;

    while (err == SG_OK && window_next(&s, zone, next.close_ms, &next) == SG_OK) {
        struct window_id id = {.day = next.day};
        struct window_row row;
        (void)span_cstr(s.shard.windows[next.window].name, id.name, sizeof id.name);
        err = state_window(rows, &id, &row);
        out->next_close_ms = err == SG_NOTFOUND ? next.close_ms : 0;
        next.close_ms++;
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
    fill_rows(out, rows, now_ms);
    if (c->request.kind == REQUEST_METRICS) {
        fill_figures(out, rows, now_ms);
    } else if (request_flag(&c->request, "day")) {
        fill_day(out, rows, &c->node->options, now_ms);
    }
}
