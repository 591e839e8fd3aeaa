/* What of a shard's windows a person should look at, from the rows alone. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "shard/ach/calendar/deadline.h"
#include "shard/state/rows/effect.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/rows/modifier.h"
#include "shard/state/rows/reason_show.h"
#include "shard/state/rows/store.h"

struct attention_list {
    struct rows *rows;
    struct arena *arena;
    const struct zone *zone;
    int64_t now_ms;
    bool is_deliberate; /* Of what is added now. */
    struct bytes found; /* struct attention */
    struct hold_row *holds;
    size_t holds_count;
};

static void PRINTF_LIKE(4, 5)
    add(struct attention_list *l, const char *kind, const struct window_id *window, const char *fmt, ...)
{
    struct attention a = {.kind = kind, .is_deliberate = l->is_deliberate};
    char day[DAY_TEXT_SIZE];
    int n = window == NULL
                ? 0
                : snprintf(a.text, sizeof a.text, "window %s/%s ", day_text(window->day, day), window->name);
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(a.text + n, sizeof a.text - (size_t)n, fmt, args);
    va_end(args);
    bytes_append(&l->found, &a, sizeof a);
}

static const char *deadline(const struct attention_list *l, int64_t at_ms)
{
    char text[DEADLINE_TEXT_SIZE];
    return arena_printf(l->arena, "%s", deadline_text(l->zone, at_ms, l->now_ms, text));
}

/* Return "2 payments ($1,250.00)". */
static const char *counted(const struct attention_list *l, struct money m, const char *noun)
{
    char dollars[DOLLARS_TEXT_SIZE];
    return arena_printf(l->arena, "%" PRIu64 " %s%s (%s)", m.count, noun, m.count == 1 ? "" : "s",
                        dollars_text((struct cents){m.debit.n + m.credit.n}, dollars));
}

/* The operator's reason comes last, because a long text is cut off. */
static void add_hold(struct attention_list *l, const struct hold_row *h, const char *aba)
{
    struct arena *a = l->arena;
    const struct window_id *met = NULL;
    const char *what, *command;
    if (h->file != 0) {
        what = arena_printf(a, "the upload of file %" PRIu64 " is", h->file);
        command = arena_printf(a, "files release %" PRIu64 " --shard %s", h->file, aba);
    } else if (h->is_shard && h->streams_count > 0) {
        what = arena_printf(a, "uploads of stream " SPAN_FMT " are", SPAN_ARG(h->streams[0]));
        command = arena_printf(a, "shards release %s --stream " SPAN_FMT, aba, SPAN_ARG(h->streams[0]));
    } else if (h->is_shard) {
        what = "all uploads are";
        command = arena_printf(a, "shards release %s", aba);
    } else {
        met = h->closed.name[0] != '\0' ? &h->closed : NULL;
        const char *window = met != NULL ? met->name : h->window;
        const char *blank = window[0] != '\0' ? " " : "";
        what = met != NULL ? "is closed, and its uploads are"
                           : arena_printf(a, "uploads of the next %s%swindow are", window, blank);
        command =
            arena_printf(a, "windows release %s%s%s", aba, window[0] != '\0' ? " --window " : "", window);
    }
    add(l, "hold", met, "%s paused%s" SPAN_FMT " until %s. To resume, run 'shardgate %s'. Reason: " SPAN_FMT,
        what, h->by.n > 0 ? " by " : "", SPAN_ARG(h->by), deadline(l, h->expires_ms), command,
        SPAN_ARG(h->reason));
}

/* What people hold, who it was, and until when. */
static enum sg_err add_holds(struct attention_list *l)
{
    char aba[ABA_TEXT_SIZE];
    enum sg_err err = state_holds(l->rows, l->arena, &l->holds, &l->holds_count);
    for (size_t i = 0; err == SG_OK && i < l->holds_count; i++) {
        add_hold(l, &l->holds[i], aba_text((struct aba){(uint32_t)l->rows->group}, aba));
    }
    return err;
}

/* Payments that a person holds go by themselves: status says so beforehand. */
static enum sg_err add_held_payments(struct attention_list *l)
{
    char aba[ABA_TEXT_SIZE];
    uint64_t seq;
    int64_t until_ms;
    enum sg_err err = state_first_held(l->rows, &seq, &until_ms);
    if (err == SG_OK) {
        add(l, "hold", NULL,
            "a held payment will be released automatically at %s. To see all held payments, run 'shardgate "
            "transfers list %s --state held'",
            deadline(l, until_ms), aba_text((struct aba){(uint32_t)l->rows->group}, aba));
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* By add_holds(). */
static bool is_told(const struct attention_list *l, const struct window_id *w)
{
    bool is_told = false;
    for (size_t i = 0; i < l->holds_count; i++) {
        const struct window_id *met = &l->holds[i].closed;
        is_told = is_told || (met->day.n == w->day.n && strcmp(met->name, w->name) == 0);
    }
    return is_told;
}

/* Whose files wait for a person: until they are made, and while one is on hold. */
static enum sg_err add_held(struct attention_list *l, const struct window_row *w,
                            const struct file_row *files, size_t files_count)
{
    char aba[ABA_TEXT_SIZE];
    struct money held = {.count = 0};
    for (size_t i = 0; i < files_count; i++) {
        const struct window_id *id = &files[i].seal.window;
        bool is_its = id->day.n == w->id.day.n && strcmp(id->name, w->id.name) == 0;
        if (is_its && file_is_held_with_window(&files[i])) {
            held.count++;
            held.debit.n += files[i].totals_of == 0 ? files[i].seal.totals.debit.n : 0;
            held.credit.n += files[i].totals_of == 0 ? files[i].seal.totals.credit.n : 0;
        }
    }
    if (w->state == WINDOW_CLOSED || held.count > 0) {
        add(l, "hold", &w->id,
            "missed its cutoff and is on hold with %s. To resume uploads, run 'shardgate windows release %s "
            "--window %s'",
            held.count > 0 ? counted(l, held, "file") : "no files yet",
            aba_text((struct aba){(uint32_t)l->rows->group}, aba), w->id.name);
    }
    return SG_OK;
}

/* A missed window needs no attention while no payment is pending. */
static void add_missed(struct attention_list *l, const struct window_row *w, const struct counters_row *c,
                       const char *aba)
{
    const struct money pending = {.count = c->pending_count - c->held.count,
                                  .debit = {c->pending_debit.n - c->held.debit.n},
                                  .credit = {c->pending_credit.n - c->held.credit.n}};
    if (pending.count > 0) {
        add(l, "window", &w->id,
            "missed its cutoff. %s will wait for the next window. To send now, run 'shardgate windows close "
            "%s'",
            counted(l, pending, "payment"), aba);
    }
}

/* Newest first: a missed window is of interest until a later one has taken what it
 * left, and only the newest that is done tells what still lies there. */
static enum sg_err add_windows(struct attention_list *l, const struct file_row *files, size_t files_count)
{
    struct window_row *w = NULL;
    size_t count = 0;
    char aba[ABA_TEXT_SIZE];
    bool is_later_done = false;
    struct counters_row c;
    enum sg_err err = store_get_counters(l->rows, &c);
    err = err == SG_OK ? state_windows(l->rows, ATTENTION_WINDOWS_MAX, l->arena, &w, &count) : err;
    (void)aba_text((struct aba){(uint32_t)l->rows->group}, aba);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        if (w[i].state == WINDOW_MISSED && !is_later_done) {
            add_missed(l, &w[i], &c, aba);
        }
        if (w[i].left_behind_count > 0 && !is_later_done && c.pending_count > c.held.count) {
            add(l, "left behind", &w[i].id,
                "left %" PRIu64 " due payment%s behind. Run 'shardgate events %s' to see why, then fix the "
                "cause or cancel %s",
                w[i].left_behind_count, w[i].left_behind_count == 1 ? "" : "s", aba,
                w[i].left_behind_count == 1 ? "it" : "them");
        }
        if (w[i].hold && !is_told(l, &w[i].id)) {
            err = add_held(l, &w[i], files, files_count);
        }
        is_later_done = is_later_done || w[i].state == WINDOW_SEALED;
    }
    return err;
}

/* A closed window that waits because the newest file's creation day has no modifier
 * left. When that day is over, it goes on by itself. */
static enum sg_err add_modifiers(struct attention_list *l)
{
    struct window_row *open;
    struct file_row *newest;
    size_t open_count;
    size_t count = 0;
    char modifier = 0;
    char day[DAY_TEXT_SIZE];
    enum sg_err err = state_windows_open_work(l->rows, l->arena, &open, &open_count);
    if (err == SG_OK && open_count > 0) {
        err = state_files(l->rows, 1, l->arena, &newest, &count);
    }
    if (err != SG_OK || count == 0) {
        return err;
    }
    err = state_modifier(l->rows, newest->seal.creation_day, &modifier);
    if (err == SG_OK && modifier == 0) {
        add(l, "modifiers", &open[0].id,
            "is waiting because all %d file ID modifiers of %s are used. Its remaining payments go into the "
            "next day's files. Raise limits.max_lines to need fewer files",
            FILE_MODIFIERS, day_text(newest->seal.creation_day, day));
    }
    return err;
}

/* Programs of others that miss what happens. */
static enum sg_err add_hooks(struct attention_list *l)
{
    struct hook_row *h;
    size_t count;
    char aba[ABA_TEXT_SIZE];
    char since[DEADLINE_TEXT_SIZE];
    enum sg_err err = state_hooks(l->rows, l->arena, &h, &count);
    (void)aba_text((struct aba){(uint32_t)l->rows->group}, aba);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        char why[160];
        char name[NAME_SIZE_MAX + 1];
        (void)span_cstr(h[i].name, name, sizeof name);
        (void)span_cstr(h[i].why, why, sizeof why);
        if (h[i].lost_count > 0) {
            add(l, "webhook", NULL,
                "%s missed %" PRIu64
                " event%s. To resend, run 'shardgate webhooks reset %s %s --from %" PRIu64 "'",
                name, h[i].lost_count, h[i].lost_count == 1 ? "" : "s", aba, name, h[i].lost_first - 1);
        } else if (h[i].failing_ms != 0) {
            add(l, "webhook", NULL, "event delivery to %s has been failing since %s: %s", name,
                local_time_text(l->zone, h[i].failing_ms, l->now_ms, since), why);
        }
    }
    return err;
}

/* A file of the bank's that failed may hold returns. The bank has mended it when its name has a newer file. */
static enum sg_err add_failed(struct attention_list *l, const char *aba)
{
    struct page page = {.rows_max = ATTENTION_FILES_MAX};
    struct inbound_row *f;
    size_t count = 0;
    enum sg_err err = state_inbound_page(l->rows, &page, l->arena, &f, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        struct inbound_row newest = {.number = 0};
        if (f[i].state == INBOUND_FAILED && f[i].ended_ms > l->now_ms - INBOUND_TROUBLE_MS) {
            err = state_inbound_named(l->rows, f[i].dir, f[i].name, l->arena, &newest);
            err = err == SG_NOTFOUND ? SG_OK : err;
        }
        if (newest.number == f[i].number) {
            add(l, "inbound", NULL,
                "cannot process inbound file %" PRIu64 " (see 'shardgate inbound show %s %" PRIu64 "'): %s",
                f[i].number, aba, f[i].number, reason_shown(f[i].reason, l->arena));
        }
    }
    return err;
}

/* Payments that the bank has not made, until a person has sent the file again or put payments into the next one. */
static enum sg_err add_rejected(struct attention_list *l, const char *aba)
{
    struct file_row *f;
    size_t count = 0;
    enum sg_err err = state_files(l->rows, ATTENTION_FILES_MAX, l->arena, &f, &count);
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        bool is_rejected = f[i].answer == FILE_ANSWER_REJECTED || f[i].answer == FILE_ANSWER_PARTLY;
        if (is_rejected && f[i].state == FILE_UPLOADED && f[i].requeued.count == 0 &&
            f[i].answered_ms > l->now_ms - INBOUND_TROUBLE_MS) {
            char dollars[DOLLARS_TEXT_SIZE];
            const struct command_seal *seal = &f[i].seal;
            add(l, "rejected", NULL,
                "the bank rejected %sfile %" PRIu64 " (%s). To see why, run 'shardgate files show %" PRIu64
                " --shard %s'. To send the payments in the next file, run 'shardgate files requeue %" PRIu64
                " --shard %s%s'",
                f[i].answer == FILE_ANSWER_PARTLY ? "some payments of " : "", seal->file,
                dollars_text((struct cents){seal->totals.debit.n + seal->totals.credit.n}, dollars),
                seal->file, aba, seal->file, aba,
                f[i].answer == FILE_ANSWER_PARTLY ? " --entries ID[,ID...]" : "");
        }
    }
    return err;
}

/* From LEVEL_STATUS on these are open items. */
static enum sg_err add_inbound(struct attention_list *l)
{
    struct counters_row c;
    char aba[ABA_TEXT_SIZE];
    enum sg_err err = store_get_counters(l->rows, &c);
    if (err != SG_OK || c.inbound_count == 0 || state_level(&c) >= LEVEL_STATUS) {
        return err;
    }
    (void)aba_text((struct aba){(uint32_t)l->rows->group}, aba);
    err = add_rejected(l, aba);
    return err == SG_OK ? add_failed(l, aba) : err;
}

enum sg_err state_attention_list(struct rows *r, const struct file_row *files, size_t files_count,
                                 const struct zone *zone, int64_t now_ms, struct arena *a,
                                 struct attention **out, size_t *count)
{
    struct attention_list l = {
        .rows = r, .arena = a, .zone = zone, .now_ms = now_ms, .is_deliberate = true, .found = BYTES_NONE};
    enum sg_err err = add_holds(&l);
    if (err == SG_OK) {
        err = add_held_payments(&l);
    }
    l.is_deliberate = false;
    if (err == SG_OK) {
        err = add_modifiers(&l);
    }
    if (err == SG_OK) {
        err = add_windows(&l, files, files_count);
    }
    if (err == SG_OK) {
        err = add_hooks(&l);
    }
    if (err == SG_OK) {
        err = add_inbound(&l);
    }
    *count = err == SG_OK ? l.found.n / sizeof **out : 0;
    *out = arena_array(a, *count, sizeof **out);
    if (*count > 0) {
        memcpy(*out, l.found.p, l.found.n);
    }
    bytes_release(&l.found);
    return err;
}
