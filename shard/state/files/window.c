#include <string.h>

#include "proto/base/fault.h"
#include "shard/state/families.h"
#include "shard/state/holds/hold.h"
#include "shard/state/rows/life.h"
#include "shard/state/files/member.h"

/* Days for which every date in a file can be computed and written. */
static bool is_file_day(struct day d)
{
    return d.n >= day_of(EFFECTIVE_YEAR_MIN, 1, 1).n && d.n <= day_of(EFFECTIVE_YEAR_MAX, 11, 30).n;
}

static bool is_window_name(const char *name)
{
    for (const char *p = name; *p != 0; p++) {
        bool good = (*p >= 'A' && *p <= 'Z') || (*p >= 'a' && *p <= 'z') || (*p >= '0' && *p <= '9') ||
                    *p == '-' || *p == '_';
        if (!good) {
            return false;
        }
    }
    return name[0] != 0;
}

/* Is there no such window yet? If not, or if the id is none, the command is refused. */
static enum sg_err judge_new_window(struct apply *a, const struct window_id *id, bool *good)
{
    struct window_row row;
    *good = false;
    if (!is_window_name(id->name) || !is_file_day(id->day)) {
        return apply_refuse(
            a, SG_INVALID,
            "a window needs a date in the years 2000 to 2099 and a name made of A-Z a-z 0-9 - _");
    }
    enum sg_err err = store_get_window(a->rows, id, &row);
    if (err == SG_OK && row.state == WINDOW_MISSED && a->command->kind == COMMAND_CLOSE) {
        return apply_refuse(a, SG_CONFLICT,
                            "window %s missed its cutoff, so its payments go into the next window. To send "
                            "them now, run 'shardgate windows close ABA' without --window",
                            apply_window_text(a, id));
    }
    if (err == SG_OK && !FAULT_BUG("window-closed-again")) {
        return apply_refuse(a, SG_EXISTS, "window %s is already %s", apply_window_text(a, id),
                            window_state_name(row.state));
    }
    *good = err == SG_NOTFOUND || err == SG_OK;
    return *good ? SG_OK : err;
}

static enum sg_err store_new_window(struct apply *a, const struct window_row *row)
{
    struct state_key key = key_window(&row->id);
    struct span tail = key_window_tail(&key);
    enum sg_err err = store_put_window(a->rows, row);
    if (err == SG_OK) {
        err = store_mark(a->rows, key_number(TABLE_WINDOW_ORDER, a->index), tail);
    }
    if (err == SG_OK && row->state == WINDOW_CLOSED) {
        err = store_mark(a->rows, key_number(TABLE_WINDOW_WORK, a->index), tail);
    }
    return err;
}

/* O(1), however many transfers wait: who is in follows from last_seq. */
enum sg_err apply_close(struct apply *a)
{
    const struct command *c = a->command;
    struct day processing_day =
        c->close.processing_day.n > c->close.window.day.n ? c->close.processing_day : c->close.window.day;
    bool good = false;
    enum sg_err err = judge_new_window(a, &c->close.window, &good);
    if (err != SG_OK || !good) {
        return err;
    }
    if (!is_file_day(processing_day)) {
        return apply_refuse(a, SG_INVALID,
                            "the window was not closed, because its processing date is not in the years 2000 "
                            "to 2099. Check the leader's clock");
    }
    if (a->counters.settings_version == 0) {
        return apply_refuse(a, SG_UNAVAILABLE, "this routing number has no settings yet. Try again");
    }
    bool is_refused = false;
    err = c->close.manual ? hold_refuse_close(a, &c->close.window, &is_refused) : SG_OK;
    if (err != SG_OK || is_refused) {
        return err;
    }
    struct window_row row = {
        .id = c->close.window,
        .state = WINDOW_CLOSED,
        .index = a->index,
        .last_seq = a->counters.next_seq - 1,
        .scheduled_ms = c->close.scheduled_ms,
        .closed_ms = c->time_ms,
        .manual = c->close.manual,
        .late = c->close.late,
        .hold = c->close.hold,
        .settings_version = a->counters.settings_version,
        .processing_day = processing_day,
        .upload_by_ms = c->close.upload_by_ms,
    };
    err = hold_close(a, &row);
    if (err == SG_OK) {
        err = store_new_window(a, &row);
    }
    if (err != SG_OK) {
        return err;
    }
    struct span reason = apply_text(a, c->close.reason, REASON_SIZE_MAX);
    uint64_t pending = a->counters.pending_count - a->counters.held.count;
    return apply_event(a, EVENT_WINDOW_CLOSED, span_str(apply_window_text(a, &row.id)),
                       EVENT_FIELDS(event_number("manual", row.manual), event_number("late", row.late),
                                    event_number("hold", row.hold), event_number("pending", pending),
                                    event_span("reason", reason)));
}

static const char *missed_field(enum missed_outcome outcome)
{
    switch (outcome) {
    case MISSED_TO_NEXT:
        return "to_next";
    case MISSED_CLOSED_LATE:
        return "closed_late";
    case MISSED_HELD:
        return "held";
    }
    check_failed(__FILE__, __LINE__, "internal error: a decoded command has an unknown outcome");
}

/* A row only when the window will never close: otherwise CLOSE makes it. */
static enum sg_err store_missed(struct apply *a)
{
    const struct command *c = a->command;
    if (c->missed.outcome != MISSED_TO_NEXT) {
        return SG_OK;
    }
    struct window_row row = {
        .id = c->missed.window,
        .state = WINDOW_MISSED,
        .index = a->index,
        .closed_ms = c->time_ms,
        .settings_version = a->counters.settings_version,
        .processing_day = c->missed.window.day,
    };
    enum sg_err err = hold_missed(a, &row.id);
    return err == SG_OK ? store_new_window(a, &row) : err;
}

enum sg_err apply_missed(struct apply *a)
{
    const struct window_id *id = &a->command->missed.window;
    bool good = false;
    enum sg_err err = judge_new_window(a, id, &good);
    if (err != SG_OK || !good) {
        return err;
    }
    err = store_missed(a);
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_WINDOW_MISSED, span_str(apply_window_text(a, id)),
                       EVENT_FIELDS(event_number(missed_field(a->command->missed.outcome), 1)));
}

static enum sg_err finish_window(struct apply *a, struct window_row *row)
{
    window_move(row, WINDOW_SEALED);
    row->left_behind_count = a->command->window_done.left_behind_count;
    enum sg_err err = store_put_window(a->rows, row);
    if (err == SG_OK) {
        err = store_unmark(a->rows, key_number(TABLE_WINDOW_WORK, row->index));
    }
    if (err != SG_OK) {
        return err;
    }
    return apply_event(a, EVENT_WINDOW_SEALED, span_str(apply_window_text(a, &row->id)),
                       EVENT_FIELDS(event_number("entries", row->entries),
                                    event_number("files", row->files_count), event_cents("debit", row->debit),
                                    event_cents("credit", row->credit)));
}

enum sg_err apply_window_done(struct apply *a)
{
    const struct window_id *id = &a->command->window_done.window;
    struct window_row row;
    struct settings settings;
    bool any = false;
    enum sg_err err = store_get_window(a->rows, id, &row);
    if (err == SG_NOTFOUND) {
        return apply_refuse(
            a, SG_NOTFOUND,
            "cannot record that the files of window %s are built, because the window has not closed",
            apply_window_text(a, id));
    }
    if (err != SG_OK) {
        return err;
    }
    if (row.state == WINDOW_SEALED) {
        return apply_same(a, "all files of window %s are already built", apply_window_text(a, id));
    }
    if (row.state != WINDOW_CLOSED) {
        return apply_refuse(a, SG_CONFLICT, "window %s is %s, so its files cannot be recorded as built",
                            apply_window_text(a, id), window_state_name(row.state));
    }
    err = store_get_window_settings(a->rows, &row, a->command->level, a->arena, &settings);
    struct draft_row draft;
    enum sg_err has_draft = err == SG_OK ? store_get_draft(a->rows, a->arena, &draft) : SG_NOTFOUND;
    if (has_draft == SG_OK) {
        return apply_refuse(a, SG_CONFLICT,
                            "a large file is still being built, so this command was refused. It can run once "
                            "that file is complete");
    }
    err = has_draft == SG_NOTFOUND ? err : has_draft;
    if (err == SG_OK) {
        /* The leader has judged them all; this is a second look, and must not take longer
         * the more payments wait for another day. */
        bool is_short = a->command->level >= LEVEL_DONE_LOOK;
        err = member_any(a->rows, &row, &settings, is_short ? DONE_VISITS_MAX : SIZE_MAX, &any);
    }
    if (err != SG_OK) {
        return err;
    }
    if (any) {
        return apply_refuse(a, SG_CONFLICT,
                            "cannot record that the files of window %s are built, because some of its "
                            "payments are not in a file yet",
                            apply_window_text(a, id));
    }
    return finish_window(a, &row);
}
