#include "supervisor/banks/sftp/sftp_together.h"

#include <string.h>

#include "proto/base/mem.h"
#include "supervisor/banks/sftp/sftp_call.h"

/* --- Writing -------------------------------------------------------------------------- */

struct sftp_writer {
    struct sftp *s;
    const struct sftp_handle *handle;
    struct sftp_call calls[SFTP_UNDERWAY_MAX]; /* Those from done to sent, round and round. */
    size_t sent, done;
    enum sftp_status worst;
};

struct sftp_writer *sftp_writer_new(struct sftp *s, const struct sftp_handle *h)
{
    struct sftp_writer *w = mem_zalloc(1, sizeof *w);
    w->s = s;
    w->handle = h;
    return w;
}

static void await_one(struct sftp_writer *w)
{
    enum sftp_status status = sftp_call_wait(w->s, &w->calls[w->done++ % SFTP_UNDERWAY_MAX]);
    w->worst = w->worst == SFTP_OK ? status : w->worst;
}

enum sftp_status sftp_writer_put(struct sftp_writer *w, uint64_t offset, struct span data)
{
    while (data.n > 0 && w->worst == SFTP_OK) {
        if (w->sent - w->done == SFTP_UNDERWAY_MAX) {
            await_one(w);
            continue;
        }
        struct sftp_call *c = &w->calls[w->sent++ % SFTP_UNDERWAY_MAX];
        size_t n = data.n < w->s->write_bytes ? data.n : w->s->write_bytes;
        *c = (struct sftp_call){.wants = 0};
        sftp_call_begin(w->s, c, FXP_WRITE);
        sftp_put_handle(w->s, w->handle);
        sftp_put_u64(w->s, offset);
        sftp_put_string(w->s, span_of(data.p, n));
        sftp_call_send(w->s, c);
        offset += n;
        data.p += n;
        data.n -= n;
    }
    return w->worst;
}

enum sftp_status sftp_writer_settle(struct sftp_writer *w)
{
    while (w->done < w->sent) { /* Whatever came of the part before it. */
        await_one(w);
    }
    return w->s->is_broken ? SFTP_BROKEN : w->worst;
}

enum sftp_status sftp_writer_end(struct sftp_writer *w)
{
    enum sftp_status status = sftp_writer_settle(w);
    mem_free(w);
    return status;
}

enum sftp_status sftp_write(struct sftp *s, const struct sftp_handle *h, uint64_t offset, struct span data)
{
    struct sftp_writer *w = sftp_writer_new(s, h);
    (void)sftp_writer_put(w, offset, data);
    return sftp_writer_end(w);
}

/* --- Several requests ------------------------------------------------------------------- */

enum sftp_status sftp_look(struct sftp *s, const char *dir, const char *path, struct sftp_look *out)
{
    struct sftp_call before, file, after;
    memset(out, 0, sizeof *out);
    sftp_stat_send(s, &before, dir, &out->dir_before);
    sftp_lstat_send(s, &file, path, &out->attrs);
    sftp_stat_send(s, &after, dir, &out->dir_after);
    out->before = sftp_call_wait(s, &before);
    out->file = sftp_call_wait(s, &file);
    out->after = sftp_call_wait(s, &after);
    return s->is_broken ? SFTP_BROKEN : SFTP_OK;
}

enum sftp_status sftp_create_in(struct sftp *s, const char *dir, const char *path, uint32_t permissions,
                                struct sftp_handle *file, struct sftp_handle *dir_handle,
                                enum sftp_status *dir_status)
{
    struct sftp_call create, open;
    sftp_create_send(s, &create, path, permissions, file);
    sftp_open_send(s, &open, dir, dir_handle);
    enum sftp_status status = sftp_call_wait(s, &create);
    char text[SFTP_TEXT_SIZE];
    memcpy(text, s->text, sizeof text);
    *dir_status = sftp_call_wait(s, &open);
    if (status != SFTP_OK && !s->is_broken) {
        memcpy(s->text, text, sizeof text);
    }
    return s->is_broken ? SFTP_BROKEN : status;
}

/* One answer, whose words are kept if they are the first of a refusal. */
static enum sftp_status collect(struct sftp *s, struct sftp_call *c, char text[static SFTP_TEXT_SIZE])
{
    enum sftp_status status = sftp_call_wait(s, c);
    if (status != SFTP_OK && text[0] == '\0') {
        memcpy(text, s->text, SFTP_TEXT_SIZE);
    }
    return status;
}

enum sftp_status sftp_finish(struct sftp *s, const struct sftp_handle *file, struct sftp_end *e)
{
    struct sftp_call set, flush, look, end, named, dir_flush, dir_end;
    e->set = e->flushed = e->by_handle = e->by_name = e->dir_flushed = SFTP_OK;
    e->text[0] = '\0';
    if (e->permissions != 0) {
        sftp_set_mode_send(s, &set, file, e->permissions);
    }
    if (e->is_flushed) {
        sftp_fsync_send(s, &flush, file);
    }
    if (e->is_measured) {
        sftp_fstat_send(s, &look, file, &e->handle_attrs);
    }
    sftp_close_send(s, &end, file);
    if (e->path != NULL) {
        sftp_lstat_send(s, &named, e->path, &e->name_attrs);
    }
    if (e->dir != NULL) {
        sftp_fsync_send(s, &dir_flush, e->dir);
        sftp_close_send(s, &dir_end, e->dir);
    }
    if (e->permissions != 0) {
        e->set = collect(s, &set, e->text);
    }
    if (e->is_flushed) {
        e->flushed = collect(s, &flush, e->text);
    }
    if (e->is_measured) {
        e->by_handle = sftp_call_wait(s, &look);
    }
    e->closed = collect(s, &end, e->text);
    if (e->path != NULL) {
        e->by_name = collect(s, &named, e->text);
    }
    if (e->dir != NULL) {
        e->dir_flushed = collect(s, &dir_flush, e->text);
        (void)collect(s, &dir_end, e->text); /* It holds nothing. */
    }
    return s->is_broken ? SFTP_BROKEN : SFTP_OK;
}

enum sftp_status sftp_flush_dirs(struct sftp *s, const char *const *dirs, size_t count,
                                 enum sftp_status *statuses)
{
    struct sftp_call calls[SFTP_DIRS_MAX], ends[SFTP_DIRS_MAX];
    struct sftp_handle handles[SFTP_DIRS_MAX];
    CHECK(count <= SFTP_DIRS_MAX);
    for (size_t i = 0; i < count; i++) {
        sftp_open_send(s, &calls[i], dirs[i], &handles[i]);
    }
    for (size_t i = 0; i < count; i++) {
        statuses[i] = sftp_call_wait(s, &calls[i]);
    }
    for (size_t i = 0; i < count; i++) {
        if (statuses[i] != SFTP_OK && !s->is_broken) { /* Some open a directory only as one. */
            statuses[i] = sftp_open_dir(s, dirs[i], &handles[i]);
        }
    }
    for (size_t i = 0; i < count; i++) {
        if (statuses[i] == SFTP_OK) {
            sftp_fsync_send(s, &calls[i], &handles[i]);
            sftp_close_send(s, &ends[i], &handles[i]);
        }
    }
    char text[SFTP_TEXT_SIZE] = "";
    for (size_t i = 0; i < count; i++) {
        if (statuses[i] == SFTP_OK) {
            statuses[i] = collect(s, &calls[i], text);
            (void)sftp_call_wait(s, &ends[i]);
        }
    }
    if (text[0] != '\0' && !s->is_broken) {
        memcpy(s->text, text, sizeof text);
    }
    return s->is_broken ? SFTP_BROKEN : SFTP_OK;
}
