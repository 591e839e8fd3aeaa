/* What the bank should have by a time, and does not have yet. */
#include <inttypes.h>
#include <stdio.h>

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
        if (windows[i].upload_by_ms > 0) {
            (*out)[(*count)++] = (struct owed){
                .window = windows[i].id, .shard = {(uint32_t)r->group}, .by_ms = windows[i].upload_by_ms};
        }
    }
    return err;
}

char *owed_text(const struct owed *o, char out[OWED_TEXT_SIZE])
{
    char day[DAY_TEXT_SIZE];
    char time[TIME_TEXT_SIZE];
    char what[64] = "";
    char aba[ABA_TEXT_SIZE];
    if (o->is_unconfirmed) {
        (void)snprintf(out, OWED_TEXT_SIZE,
                       "file %" PRIu64
                       " is at the bank, which should have confirmed it by %s: read it 'shardgate "
                       "files totals %" PRIu64 " --shard %s', then say 'files confirm'",
                       o->file, time_text(o->by_ms, time), o->file, aba_text(o->shard, aba));
        return out;
    }
    if (o->file != 0) {
        (void)snprintf(what, sizeof what, "file %" PRIu64 " of ", o->file);
    }
    (void)snprintf(out, OWED_TEXT_SIZE,
                   "%swindow %s/%s is overdue (upload_late): it should be at the bank by %s and is %s", what,
                   day_text(o->window.day, day), o->window.name, time_text(o->by_ms, time),
                   o->file == 0 ? "not all in files yet" : file_state_name(o->state));
    return out;
}

char *owed_advice(const struct owed *o, char out[OWED_TEXT_SIZE])
{
    char aba[ABA_TEXT_SIZE];
    char text[DOLLARS_TEXT_SIZE];
    const char *dollars = dollars_text(o->amount, text);
    (void)aba_text(o->shard, aba);
    if (o->file == 0) {
        (void)snprintf(out, OWED_TEXT_SIZE, ". Run: shardgate events %s", aba);
    } else if (o->is_unconfirmed) {
        (void)snprintf(out, OWED_TEXT_SIZE, " (%s)", dollars);
    } else if (o->state == FILE_HOLD) {
        (void)snprintf(out, OWED_TEXT_SIZE, " (%s). Run: shardgate files show %" PRIu64 " --shard %s",
                       dollars, o->file, aba);
    } else {
        (void)snprintf(out, OWED_TEXT_SIZE,
                       " (%s). If the bank's server is down, run: shardgate files take %" PRIu64
                       " --shard %s --out FILE --reason TEXT",
                       dollars, o->file, aba);
    }
    return out;
}
