/* What the bank should have by a time, and does not have yet. */
#include <inttypes.h>
#include <stdio.h>

#include "shard/ach/calendar/deadline.h"
#include "shard/state/files/member.h"
#include "shard/state/rows/store.h"

static struct owed owed_of(const struct rows *r, const struct file_row *f, int64_t by_ms)
{
    return (struct owed){.window = f->seal.window,
                         .shard = {(uint32_t)r->group},
                         .by_ms = by_ms,
                         .is_unconfirmed = f->state == FILE_UPLOADED,
                         .file = f->seal.file,
                         .name = f->seal.name,
                         .state = f->state,
                         .amount = {f->seal.totals.debit.n + f->seal.totals.credit.n}};
}

static enum sg_err owed_files(struct rows *r, const struct file_row *files, size_t files_count,
                              struct owed *list, size_t *count)
{
    for (size_t i = 0; i < files_count; i++) {
        const struct file_row *f = &files[i];
        struct state_key key = key_window(&f->seal.window);
        struct window_row w;
        if (file_is_unconfirmed(f) && file_confirm_by_ms(f) > 0) {
            list[(*count)++] = owed_of(r, f, file_confirm_by_ms(f));
        }
        if (f->state == FILE_UPLOADED || f->state == FILE_ABANDONED) {
            continue; /* Only looked after still. */
        }
        enum sg_err err = store_must(r, &key, store_get_window(r, &f->seal.window, &w));
        if (err != SG_OK) {
            return err;
        }
        if (w.upload_by_ms > 0) {
            list[(*count)++] = owed_of(r, f, w.upload_by_ms);
        }
    }
    return SG_OK;
}

/* Set *has if the oldest open window still has payments to put into files, or if too many are pending to tell. */
static enum sg_err has_payments(struct rows *r, const struct window_row *w, struct arena *a, bool *has)
{
    struct counters_row c;
    struct draft_row draft;
    struct settings s;
    enum sg_err err = store_get_draft(r, a, &draft);
    *has = true;
    if (err != SG_NOTFOUND) {
        return err;
    }
    err = store_get_counters(r, &c);
    if (err != SG_OK || c.pending_count - c.held.count > DONE_VISITS_MAX) {
        return err;
    }
    err = store_get_window_settings(r, w, state_level(&c), a, &s);
    return err == SG_OK ? member_any(r, w, &s, DONE_VISITS_MAX, has) : err;
}

enum sg_err state_owed(struct rows *r, struct arena *a, struct owed **out, size_t *count)
{
    struct file_row *files;
    struct window_row *windows;
    size_t files_count;
    size_t windows_count;
    enum sg_err err = state_files_open_work(r, a, &files, &files_count);
    *count = 0;
    if (err == SG_OK) {
        err = state_windows_open_work(r, a, &windows, &windows_count);
    }
    if (err != SG_OK) {
        return err;
    }
    *out = arena_array(a, files_count + windows_count, sizeof **out);
    err = owed_files(r, files, files_count, *out, count);
    for (size_t i = 0; err == SG_OK && i < windows_count; i++) {
        /* A window that closed after its deadline is late at once, but owes nothing if it is empty. That shows only
         * when the windows before it have taken their payments. */
        bool is_owed = windows[i].upload_by_ms > windows[i].closed_ms;
        if (!is_owed && windows[i].upload_by_ms > 0 && i == 0) {
            err = has_payments(r, &windows[i], a, &is_owed);
        }
        if (is_owed) {
            (*out)[(*count)++] = (struct owed){
                .window = windows[i].id, .shard = {(uint32_t)r->group}, .by_ms = windows[i].upload_by_ms};
        }
    }
    return err;
}

static const char *progress(enum file_state state)
{
    return state == FILE_HOLD      ? "is on hold"
           : state == FILE_STAGED  ? "is staged but not delivered"
           : state == FILE_CLAIMED ? "has not finished uploading"
                                   : "is built but not uploaded";
}

char *owed_sentence(const struct owed *o, const struct zone *zone, int64_t now_ms, char out[OWED_TEXT_SIZE])
{
    char day[DAY_TEXT_SIZE];
    char time[DEADLINE_TEXT_SIZE];
    char amount[DOLLARS_TEXT_SIZE];
    char aba[ABA_TEXT_SIZE];
    const char *deadline = local_time_text(zone, o->by_ms, now_ms, time);
    const char *dollars = dollars_text(o->amount, amount);
    (void)day_text(o->window.day, day);
    (void)aba_text(o->shard, aba);
    if (o->is_unconfirmed) {
        (void)snprintf(
            out, OWED_TEXT_SIZE,
            "File %" PRIu64 " (%s) was not confirmed by its %s deadline. Give the bank the totals from "
            "'shardgate files totals %" PRIu64 " --shard %s', then run 'shardgate files confirm %" PRIu64
            " --shard %s --reason TEXT'",
            o->file, dollars, deadline, o->file, aba, o->file, aba);
    } else if (o->file == 0) {
        (void)snprintf(out, OWED_TEXT_SIZE,
                       "Window %s/%s missed its %s deadline and is overdue. Its files are not all built yet",
                       day, o->window.name, deadline);
    } else {
        (void)snprintf(out, OWED_TEXT_SIZE,
                       "File %" PRIu64 " (%s) missed its %s deadline and is overdue for window %s/%s. It %s",
                       o->file, dollars, deadline, day, o->window.name, progress(o->state));
    }
    return out;
}

char *owed_advice(const struct owed *o, char out[OWED_TEXT_SIZE])
{
    char aba[ABA_TEXT_SIZE];
    (void)aba_text(o->shard, aba);
    if (o->file == 0) {
        (void)snprintf(out, OWED_TEXT_SIZE, ". Run: shardgate events %s", aba);
    } else if (o->is_unconfirmed) {
        out[0] = '\0';
    } else if (o->state == FILE_HOLD) {
        (void)snprintf(out, OWED_TEXT_SIZE, ". Run: shardgate files show %" PRIu64 " --shard %s", o->file,
                       aba);
    } else {
        (void)snprintf(out, OWED_TEXT_SIZE,
                       ". If the bank's server is down, run: shardgate files take %" PRIu64
                       " --shard %s --out FILE --reason TEXT",
                       o->file, aba);
    }
    return out;
}
