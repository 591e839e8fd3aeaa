#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/ach/verify/check.h"
#include "shard/ach/build/name.h"
#include "shard/ach/build/order.h"
#include "shard/ach/build/totals.h"
#include "shard/ach/calendar/window.h"
#include "shard/duties/misfits.h"
#include "shard/duties/sealing.h"
#include "shard/state/inbound/match.h"
#include "shard/state/files/member.h"
#include "shard/ach/import/fingerprint.h"

#define MINUTES_A_DAY 1440

/* What is gathered on the way to one SEAL; all in the arena or borrowed. */
struct draft {
    struct sealing_job *job;
    struct rows *rows;
    struct arena *arena;
    const struct window_row *window;
    struct settings settings;
    struct counters_row counters;
    struct file_share share;
    struct ach_entry *entries; /* Those of share, in the file's order. */
    size_t count;
    struct processing processing;
    struct file_try file;
};

static void set_error(struct sealing_job *j, enum sg_err err, const char *what)
{
    j->outcome = SEALING_ERROR;
    j->err = err;
    (void)snprintf(j->why, sizeof j->why, "%s: %s", what, err == SG_CORRUPT ? kv_damage() : sg_err_text(err));
}

static void set_broken(struct sealing_job *j, const char *what, const char *why)
{
    j->outcome = SEALING_BROKEN;
    (void)snprintf(j->why, sizeof j->why, "%s: %s", what, why);
}

static bool is_parked(const struct sealing_job *j, const struct window_id *id)
{
    for (size_t i = 0; i < j->parked_count; i++) {
        if (j->parked[i].day.n == id->day.n && strcmp(j->parked[i].name, id->name) == 0) {
            return true;
        }
    }
    return false;
}

static void begin_walk(struct sealing_job *j, const struct window_id *id)
{
    j->window = *id;
    if (j->walk_window.day.n != id->day.n || strcmp(j->walk_window.name, id->name) != 0) {
        j->walk = (struct member_walk){.after = 0};
    }
}

/* --- Choosing members --------------------------------------------------------- */

/* As many as one file holds, if there are so many. Those of a closed window stay until they are in one, so
 * each look may have a transaction of its own. Where none is found at first, other work of the lane gets a
 * turn. */
static enum sg_err gather(struct draft *d)
{
    struct member_walk *walk = &d->job->walk;
    enum sg_err err = SG_OK;
    do {
        err = state_window_file(d->rows, d->window, &d->settings, d->processing, walk, &d->share);
        d->entries = file_share_entries(&d->share, &d->count);
        if (err != SG_OK || !walk->more || d->share.is_full || d->count == 0) {
            break;
        }
        err = rows_renew(d->rows);
    } while (err == SG_OK);
    if (err == SG_OK) {
        ach_order(&d->settings, d->entries, d->count);
    }
    return err;
}

static bool choose_modifier(struct draft *d)
{
    struct sealing_job *j = d->job;
    enum sg_err err = state_modifier(d->rows, j->creation_day, &d->file.header.modifier);
    if (err != SG_OK) {
        set_error(j, err, "cannot read which file ID modifiers the day's files have used");
        return false;
    }
    if (FAULT_BUG("modifier-from-clock")) {
        d->file.header.modifier = (char)('A' + d->file.header.creation_minute % 26);
    }
    if (d->file.header.modifier == 0) {
        j->outcome = SEALING_NO_MODIFIER;
        return false;
    }
    return true;
}

/* --- The command ------------------------------------------------------------------ */

/* The first one is the job's command, the others follow it. */
static void add_command(struct sealing_job *j, const struct command *c)
{
    if (j->command.n == 0) {
        command_encode(c, &j->command);
        return;
    }
    struct bytes one = BYTES_NONE;
    command_encode(c, &one);
    be32_put(bytes_extend(&j->further, 4), (uint32_t)one.n);
    bytes_append_span(&j->further, span_bytes(&one));
    bytes_release(&one);
}

bool sealing_next(const struct bytes *further, size_t *at, struct span *command)
{
    if (*at == further->n) {
        return false;
    }
    *command = span_of(further->p + *at + 4, be32_get(further->p + *at));
    *at += 4 + command->n;
    return true;
}

/* Of a file whose members have many addenda one command judges or takes fewer. */
static void shorten_steps(struct sealing_job *j, const struct command_seal *seal)
{
    uint64_t entries = seal->totals.entries > 0 ? seal->totals.entries : 1;
    uint64_t each = 1 + seal->totals.addenda / (entries * SEAL_STEP_ADDENDA);
    j->step_members = each < j->step_members ? (uint32_t)(j->step_members / each) : 1;
}

static size_t named_at_once(const struct sealing_job *j)
{
    size_t count = (size_t)j->step_members * SEAL_NAMED_STEPS;
    return count < SEAL_MEMBERS_MAX ? count : SEAL_MEMBERS_MAX;
}

/* The members of a draft that its SEAL had no room for. */
static void add_names(struct sealing_job *j, const struct command_seal *seal, uint64_t *members, size_t count)
{
    struct command c = {
        .kind = COMMAND_SEAL_STEP, .level = j->level, .time_ms = j->time_ms, .node = span_str(j->node_name)};
    c.seal_step.file = seal->file;
    c.seal_step.count = j->step_members;
    for (size_t at = seal->members_count; at < count; at += c.seal_step.members_count) {
        c.seal_step.from = (uint32_t)at;
        c.seal_step.members = members + at;
        c.seal_step.members_count = count - at < seal->members_count ? count - at : seal->members_count;
        add_command(j, &c);
    }
}

/* All steps of a draft with so many members, from one of them on: each member is judged, then each is taken.
 * A step ends where a row of members does, and all of these but the last have as many. */
static void add_steps(struct sealing_job *j, uint64_t file, size_t count, size_t in_a_row, size_t from)
{
    struct command c = {
        .kind = COMMAND_SEAL_STEP, .level = j->level, .time_ms = j->time_ms, .node = span_str(j->node_name)};
    c.seal_step.file = file;
    while (from < 2 * count) {
        size_t at = from % count;
        size_t room = in_a_row - at % in_a_row;
        size_t left = count - at < room ? count - at : room;
        c.seal_step.from = (uint32_t)from;
        c.seal_step.count = left < j->step_members ? (uint32_t)left : j->step_members;
        add_command(j, &c);
        from += c.seal_step.count;
    }
}

static void encode_seal(struct draft *d, const char *name)
{
    struct sealing_job *j = d->job;
    struct command c = {
        .kind = COMMAND_SEAL, .level = j->level, .time_ms = j->time_ms, .node = span_str(j->node_name)};
    c.seal.window = d->window->id;
    c.seal.file = d->counters.next_file;
    c.seal.name = span_str(name);
    c.seal.modifier = d->file.header.modifier;
    c.seal.creation_day = d->file.header.creation_day;
    c.seal.creation_minute = (uint16_t)d->file.header.creation_minute;
    c.seal.trace_start = (uint32_t)(d->file.totals.trace_first % TRACE_PREFIX);
    if (d->settings.traces == FILE_TRACES_KEPT) {
        c.seal.trace_last = (uint32_t)(d->file.totals.trace_last % TRACE_PREFIX);
    }
    c.seal.settings_version = d->window->settings_version;
    c.seal.built_by = c.node;
    c.seal.stream = d->settings.stream;
    c.seal.size_bytes = d->file.file.n;
    c.seal.sha256 = sha256_of(span_bytes(&d->file.file));
    seal_totals(&c.seal, &d->file.totals, d->entries, d->count);
    if (j->level >= LEVEL_STATUS) {
        uint32_t last_trace = ach_trace_sequence(d->file.totals.trace_last) - d->file.totals.offsets_count;
        c.seal.batches = fingerprint_batches(span_bytes(&d->file.file), last_trace,
                                             j->is_encrypted ? j->keys : NULL, d->arena);
    }
    shorten_steps(j, &c.seal);
    uint64_t *members = arena_array(d->arena, d->count, sizeof *members);
    c.seal.members = members;
    c.seal.members_count = d->count;
    c.seal.same_day_over = d->processing.same_day_over;
    c.seal.in_steps = j->level >= LEVEL_SEAL_STEPS && d->count > j->step_members;
    if (j->level >= LEVEL_CONFIRM && d->settings.endpoint.confirm_by_minute != 0) {
        c.seal.confirm_by_ms =
            window_minute_after_ms(j->zone, j->time_ms, (int)d->settings.endpoint.confirm_by_minute);
    }
    for (size_t i = 0; i < d->count; i++) {
        members[i] = d->entries[i].seq;
    }
    if (c.seal.in_steps && d->count > named_at_once(j)) {
        c.seal.members_count = named_at_once(j);
    }
    add_command(j, &c);
    if (c.seal.in_steps && !FAULT_BUG("members-unnamed")) {
        add_names(j, &c.seal, members, d->count);
        add_steps(j, c.seal.file, d->count, c.seal.members_count, 0);
    }
    if (c.seal.in_steps) {
        j->file = c.seal.file;
        j->built = d->file.file;
        d->file.file = BYTES_NONE;
    }
    j->outcome = SEALING_FILE;
}

/* Those go no further that no file takes, and the window is judged anew without them: when all of them are set aside, as
 * each look at the window takes as long as making its file. */
static void encode_quarantine(struct draft *d, struct command_misfit *misfits, size_t count)
{
    struct sealing_job *j = d->job;
    char aba[ABA_TEXT_SIZE];
    struct command c = {
        .kind = COMMAND_QUARANTINE, .level = j->level, .time_ms = j->time_ms, .node = span_str(j->node_name)};
    c.quarantine.window = d->window->id;
    for (size_t at = 0; at < count; at += c.quarantine.misfits_count) {
        c.quarantine.misfits = misfits + at;
        c.quarantine.misfits_count = count - at < QUARANTINE_MISFITS ? count - at : QUARANTINE_MISFITS;
        add_command(j, &c);
    }
    j->misfits_count = count;
    j->outcome = SEALING_QUARANTINE;
    (void)snprintf(j->why, sizeof j->why,
                   "%zu accepted %s quarantined, and cannot be put into a file. The others are sent. To see "
                   "why, run 'shardgate transfers list %s --state quarantined'",
                   count, count == 1 ? "payment is" : "payments are",
                   aba_text((struct aba){(uint32_t)j->group}, aba));
}

/* A file of the first d->count entries could not be made. */
static void find_misfits(struct draft *d)
{
    struct sealing_job *j = d->job;
    struct command_misfit *misfits = NULL;
    size_t count = j->level < LEVEL_QUARANTINE || d->file.err != SG_INVALID
                       ? 0
                       : misfits_find(&d->file, d->entries, d->count, d->arena, &misfits);
    if (d->file.err != SG_INVALID) {
        set_error(j, d->file.err, "cannot read the file's payments");
    } else if (count > 0) {
        encode_quarantine(d, misfits, count);
        d->count = 0;
    } else {
        set_broken(j, "the built file is invalid, and no payment caused it", d->file.why);
    }
}

static void seal(struct draft *d)
{
    struct sealing_job *j = d->job;
    if (!choose_modifier(d)) {
        return;
    }
    uint32_t floor = member_trace_floor(&d->settings.shard);
    uint32_t next = d->counters.next_trace > floor ? d->counters.next_trace : floor;
    d->file.header.trace_start = d->settings.traces == FILE_TRACES_KEPT ? 1 : next;
    size_t found = d->count;
    d->count = ach_fit(&d->settings, d->entries, found, d->file.header.trace_start);
    if (d->count == 0 &&
        d->file.header.trace_start > floor) { /* Its last numbers are too few for one and its offset. */
        d->file.header.trace_start = floor;
        d->count = ach_fit(&d->settings, d->entries, found, d->file.header.trace_start);
    }
    if (d->count == 0) {
        struct command_misfit first = {
            .seq = d->entries[0].seq,
            .rule = span_str(ach_rule_name(ACH_RULE_PAYMENT)),
            .why = span_str(d->entries[0].is_covered ? "the payment's balanced batch exceeds a file's limits "
                                                       "(limits.max_lines and limits.max_file_cents)"
                                                     : "the payment alone exceeds a file's limits "
                                                       "(limits.max_lines and limits.max_file_cents)")};
        if (j->level < LEVEL_QUARANTINE) {
            set_broken(j, "cannot split the payments into files",
                       "the first payment alone exceeds the shard's file limits");
        } else {
            encode_quarantine(d, &first, 1);
        }
        return;
    }
    struct ach_name n = {.day = j->creation_day,
                         .minute = d->file.header.creation_minute,
                         .window = span_str(d->window->id.name),
                         .index = d->window->files_count + 1,
                         .modifier = d->file.header.modifier,
                         .sequence = d->counters.next_file};
    char name[ACH_NAME_SIZE], why[160];
    if (name_render(&d->settings.shard, &n, name, why, sizeof why) != SG_OK) {
        set_broken(j, "cannot make the file's name", why);
        return;
    }
    struct file_source source;
    file_source_init(&source, d->rows);
    d->file.source = &source.source;
    if (file_try(&d->file, d->entries, d->count)) {
        encode_seal(d, name);
    } else {
        find_misfits(d);
    }
    file_source_release(&source);
}

/* Those that the file had no room for, or that are for another one, are judged again for the next one. */
static void walk_back(struct draft *d, size_t found)
{
    struct member_walk *walk = &d->job->walk;
    if (d->share.apart != 0) {
        walk->after = d->share.apart - 1;
        walk->more = true;
    }
    for (size_t i = d->count; i < found; i++) {
        if (d->entries[i].seq <= walk->after) {
            walk->after = d->entries[i].seq - 1;
            walk->more = true;
        }
    }
}

static void encode_window_done(struct sealing_job *j)
{
    struct command c = {.kind = COMMAND_WINDOW_DONE,
                        .level = j->level,
                        .time_ms = j->time_ms,
                        .node = span_str(j->node_name)};
    c.window_done.window = j->window;
    c.window_done.left_behind_count = j->level >= LEVEL_RELEASE ? j->walk.unfit_count : 0;
    command_encode(&c, &j->command);
    j->outcome = SEALING_WINDOW_DONE;
}

/* The nearest minutes that are this shard's own among those with its immediate origin. */
static int minute_of_turn(const struct sealing_job *j, int minute)
{
    int turns = j->turns < ORIGIN_TURNS_MAX ? (int)j->turns : ORIGIN_TURNS_MAX;
    if (turns <= 1) {
        return minute;
    }
    int own = minute - minute % turns + (int)(j->turn % ORIGIN_TURNS_MAX);
    return own < MINUTES_A_DAY ? own : own - turns;
}

/* When the file is made, which its dates are counted from. */
static enum sg_err date(struct draft *d)
{
    struct sealing_job *j = d->job;
    int64_t not_before_ms = 0;
    enum sg_err err = state_sealing_not_before(d->rows, d->window, &not_before_ms);
    if (err != SG_OK) {
        return err;
    }
    j->time_ms = j->now_ms > not_before_ms || FAULT_BUG("dated-before-close") ? j->now_ms : not_before_ms;
    struct zone_time local = zone_local(j->zone, j->time_ms);
    if (local.day.n < d->window->processing_day.n) { /* The shard has another zone since the close. */
        local = (struct zone_time){.day = d->window->processing_day};
    }
    j->creation_day = local.day;
    d->file.header.creation_day = local.day;
    d->file.header.creation_minute = minute_of_turn(j, local.minute);
    d->file.header.window = j->window.name;
    if (j->level < LEVEL_WRITTEN) { /* As apply counts them: from the day of the close. */
        d->processing = (struct processing){.day = d->window->processing_day};
        return SG_OK;
    }
    d->processing.day = local.day;
    d->processing.same_day_over =
        j->time_ms > window_same_day_until_ms(&d->settings.shard, j->zone, local.day);
    return SG_OK;
}

static void work_on_window(struct sealing_job *j, struct rows *rows, struct arena *a,
                           const struct window_row *w)
{
    struct draft d = {.job = j, .rows = rows, .arena = a, .window = w};
    d.file.settings = &d.settings;
    begin_walk(j, &w->id);
    enum sg_err err = state_settings_at(rows, w->settings_version, j->level, a, &d.settings);
    if (err != SG_OK) {
        set_error(j, err, "cannot read the window's settings");
        return;
    }
    err = state_counters(rows, &d.counters);
    if (err != SG_OK) {
        set_error(j, err, "counters");
        return;
    }
    err = date(&d);
    if (err != SG_OK) {
        set_error(j, err, "cannot read the stored record of the shard's previous ACH file");
        return;
    }
    file_share_init(&d.share, a);
    /* Room for all at once: a list that grows leaves its earlier places in this thread's heap. */
    uint64_t most = d.counters.pending_count < d.settings.shard.max_lines ? d.counters.pending_count
                                                                          : d.settings.shard.max_lines;
    (void)bytes_extend(&d.share.entries, (size_t)(most + 1) * sizeof *d.entries);
    bytes_clear(&d.share.entries);
    err = gather(&d);
    size_t found = d.count;
    if (err != SG_OK) {
        set_error(j, err, "cannot read the window's payments");
    } else if (found > 0) {
        seal(&d);
        walk_back(&d, found);
    } else if (j->walk.more) {
        j->outcome = SEALING_MORE;
    } else {
        encode_window_done(j);
    }
    file_share_release(&d.share);
    bytes_release(&d.file.file);
}

/* As far as a draft has come its rows say. One whose members are not all named is given up by a step that names
 * none; one that is given up already goes on going. Both are looked at again after each step. */
static enum sg_err add_rest(struct sealing_job *j, struct rows *rows, struct arena *a,
                            const struct draft_row *draft)
{
    struct command c = {
        .kind = COMMAND_SEAL_STEP, .level = j->level, .time_ms = j->time_ms, .node = span_str(j->node_name)};
    uint64_t *members;
    size_t in_a_row = 0;
    size_t from = (size_t)draft->judged_count + draft->marked_count;
    shorten_steps(j, &draft->seal);
    if (draft->members_count == draft->seal.totals.entries && !draft->dropped) {
        enum sg_err err = state_file_members_from(rows, draft->seal.file, 0, a, &members, &in_a_row);
        if (err == SG_OK && in_a_row > 0) {
            add_steps(j, draft->seal.file, draft->members_count, in_a_row, from);
            return SG_OK;
        }
        return err == SG_OK || err == SG_NOTFOUND ? SG_CORRUPT : err;
    }
    c.seal_step.file = draft->seal.file;
    c.seal_step.from = (uint32_t)from;
    c.seal_step.count = j->step_members;
    add_command(j, &c);
    return SG_OK;
}

/* What is begun comes first, whoever began it. */
static bool go_on(struct sealing_job *j, struct rows *rows, struct arena *a)
{
    struct draft_row draft;
    enum sg_err err = state_draft(rows, a, &draft);
    if (err == SG_NOTFOUND) {
        return false;
    }
    if (err == SG_OK) {
        j->time_ms = j->now_ms > draft.time_ms ? j->now_ms : draft.time_ms;
        begin_walk(j, &draft.seal.window);
        j->outcome = SEALING_STEP;
        err = add_rest(j, rows, a, &draft);
    }
    if (err != SG_OK) {
        set_error(j, err, "cannot read the stored record of the ACH file that is being built");
    }
    return true;
}

static void choose_window(struct sealing_job *j, struct rows *rows, struct arena *a)
{
    struct window_row *windows;
    size_t count;
    enum sg_err err = state_windows_open_work(rows, a, &windows, &count);
    if (err != SG_OK) {
        set_error(j, err, "cannot read the list of cutoff windows whose files are still to be built");
        return;
    }
    for (size_t i = 0; i < count; i++) {
        if (!is_parked(j, &windows[i].id)) {
            work_on_window(j, rows, a, &windows[i]);
            return;
        }
    }
    j->outcome = SEALING_NOTHING;
}

void sealing_run(struct sealing_job *j)
{
    struct duty_read r;
    enum sg_err err = duty_read_begin(&r, j->kv, j->group);
    if (err != SG_OK) {
        set_error(j, err, "reading");
        return;
    }
    r.rows.keys = j->keys;
    struct arena a = ARENA_INIT;
    if (!go_on(j, &r.rows, &a)) {
        choose_window(j, &r.rows, &a);
    }
    arena_release(&a);
    duty_read_end(&r);
}
