/* Making a file at a server: three round trips with class full, however far it is.
 *
 * Below class full, an open file gets only its writes, and a mode or flush if that is wanted. Object
 * stores refuse FSTAT of an open file, and some servers discard an upload after any refused request. */
#include <stdio.h>
#include <string.h>

#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "supervisor/banks/common/pace.h"
#include "supervisor/banks/sftp/sftp_visit.h"

/* A file that is being made. */
struct making {
    struct sftp_visit *visit;
    char path[SFTP_VISIT_PATH_SIZE];
    struct sftp_handle file, dir;
    bool has_dir; /* The server opens directories: dir is to be flushed. */
    struct sftp_writer *writer;
    enum sftp_status status; /* Of writing. */
};

static uint32_t mode_of(const struct bank_request *r)
{
    return r->endpoint->mode != 0 ? r->endpoint->mode : BANK_FILE_MODE;
}

static enum sftp_status create_once(struct making *m)
{
    const struct bank_request *r = m->visit->request;
    if (sftp_visit_is_best_effort(m->visit) || r->endpoint->dir_fsync == FLUSH_OFF) {
        return sftp_create(m->visit->s, m->path, mode_of(r), &m->file);
    }
    enum sftp_status dir = SFTP_BROKEN;
    enum sftp_status status = sftp_create_in(m->visit->s, sftp_visit_dir(m->visit, r->place), m->path,
                                             mode_of(r), &m->file, &m->dir, &dir);
    m->has_dir = dir == SFTP_OK;
    if (status != SFTP_OK && status != SFTP_BROKEN && m->has_dir) {
        (void)sftp_close(m->visit->s, &m->dir);
    }
    return status;
}

static bool may_stat(const struct bank_request *r)
{
    return r->op != BANK_WRITE || !r->endpoint->write_only;
}

static bool is_taken(const struct making *m)
{
    struct sftp_attrs found;
    return may_stat(m->visit->request) && sftp_lstat(m->visit->s, m->path, &found) == SFTP_OK;
}

/* A new file, open for writing. false: the request is answered. */
static bool create_new(struct making *m)
{
    struct sftp_visit *w = m->visit;
    struct bank_request *r = w->request;
    /* Only class full has shown that the server honors an exclusive create. */
    if (sftp_visit_is_best_effort(w) && is_taken(m)) {
        sftp_visit_answer(r, BANK_EXISTS, "");
        return false;
    }
    if (pace_is_late(r)) {
        return false;
    }
    enum sftp_status status = create_once(m);
    if (status == SFTP_NO_SUCH_FILE && r->place == BANK_STAGING) {
        /* Staging is on the file system of drop_dir: where both are gone it is not mounted, and
         * what was made there would hide beneath it. */
        if (!sftp_visit_is_dir_there(w, "cannot access drop_dir", w->drop) || !sftp_visit_make_staging(w)) {
            return false;
        }
        status = create_once(m);
    }
    if (status == SFTP_OK) {
        w->is_stored = true;
        return true;
    }
    /* An open that was refused has made nothing, whatever the reason. */
    sftp_visit_say(w, BANK_FAILED, status, "cannot create a file in", sftp_visit_dir(w, r->place));
    if (status != SFTP_BROKEN && status != SFTP_NO_SUCH_FILE && is_taken(m)) {
        sftp_visit_answer(r, BANK_EXISTS, "");
    }
    return false;
}

/* Under a rate limit each part is acknowledged before the next: time is no matter then, and a
 * refusal is heard at once. */
static bool write_part(void *impl, uint64_t offset, struct span part)
{
    struct making *m = impl;
    m->status = sftp_writer_put(m->writer, offset, part);
    if (m->status == SFTP_OK && m->visit->request->endpoint->rate_limit_bytes > 0) {
        m->status = sftp_writer_settle(m->writer);
    }
    return m->status == SFTP_OK;
}

static enum sftp_status write_all(struct making *m)
{
    struct sftp *s = m->visit->s;
    m->writer = sftp_writer_new(s, &m->file);
    bool is_whole = pace_write(m->visit->request, SFTP_PART_BYTES, write_part, m);
    enum sftp_status status = sftp_writer_end(m->writer);
    if (status == SFTP_OK && !is_whole) {
        (void)snprintf(s->text, sizeof s->text, "the request was canceled before the write finished");
        status = SFTP_OTHER;
    }
    return status;
}

/* Ours alone, and nobody was told that it is whole: a full disk must not be filled further by what
 * is left of each try, and the bank must not find half a file. */
static void give_up(struct making *m, enum sftp_status status, const char *what, bool is_open)
{
    struct sftp_visit *w = m->visit;
    enum bank_place place = w->request->place;
    sftp_visit_say(w, BANK_DOUBT, status, what, sftp_visit_dir(w, place));
    if (is_open) {
        (void)sftp_close(w->s, &m->file);
    }
    if (is_open && m->has_dir) {
        (void)sftp_close(w->s, &m->dir);
    }
    /* Once every write was acknowledged, a file under its final name may be delivered. */
    bool may_be_delivered = w->request->op == BANK_WRITE && !is_open;
    if (!may_be_delivered && pace_may_remove(w->request)) {
        w->is_stored = sftp_remove(w->s, m->path) != SFTP_OK;
    }
    if (status == SFTP_FAILURE) {
        sftp_visit_explain(w, place);
    }
}

/* Forget the refusals that this request does not depend on. */
static void excuse(struct making *m, struct sftp_end *e)
{
    const struct bank_request *r = m->visit->request;
    bool is_optional = sftp_visit_is_best_effort(m->visit) && r->endpoint->fsync != FLUSH_REQUIRE;
    if (is_optional && (e->flushed == SFTP_UNSUPPORTED || e->flushed == SFTP_PERMISSION_DENIED)) {
        e->flushed = SFTP_OK;
    }
    if (r->op == BANK_WRITE && e->set != SFTP_OK && e->closed == SFTP_OK) { /* The bank has the file. */
        LOG(BANK_MODE, NULL, "path=%s why=%s", LOG_TEXT(m->path), LOG_TEXT(e->text));
        e->set = SFTP_OK;
    }
}

/* Flushed, of the right size, closed. false: the request is answered. */
static bool finish(struct making *m, struct sftp_end *e)
{
    struct sftp_visit *w = m->visit;
    const struct bank_request *r = w->request;
    if (sftp_finish(w->s, &m->file, e) != SFTP_OK) {
        sftp_visit_say(w, BANK_DOUBT, SFTP_BROKEN, "cannot fsync a file in", sftp_visit_dir(w, r->place));
        return false;
    }
    memcpy(w->s->text, e->text, sizeof e->text);
    excuse(m, e);
    bool is_wrong =
        e->by_handle == SFTP_OK && e->handle_attrs.has_size && e->handle_attrs.size_bytes != r->data.n;
    if (is_wrong) {
        (void)snprintf(w->s->text, sizeof w->s->text, "the size differs from what was written");
    }
    const struct {
        enum sftp_status status;
        const char *what;
    } steps[] = {{e->set, "cannot set the mode of a file in"},
                 {e->flushed, "cannot fsync a file in"},
                 {is_wrong ? SFTP_OTHER : SFTP_OK, "cannot confirm the size of a file in"}};
    for (size_t i = 0; i < sizeof steps / sizeof steps[0]; i++) {
        if (steps[i].status != SFTP_OK) {
            give_up(m, steps[i].status, steps[i].what, false);
            return false;
        }
    }
    if (e->closed != SFTP_OK) {
        sftp_visit_say(w, BANK_DOUBT, e->closed, "cannot close a file in", sftp_visit_dir(w, r->place));
    }
    return e->closed == SFTP_OK;
}

/* --- Confirming ------------------------------------------------------------------------- */

static bool is_content_right(struct sftp_visit *w, const char *path)
{
    struct bank_request *r = w->request;
    struct sftp_handle h;
    size_t got = 0;
    enum sftp_status status = sftp_open(w->s, path, &h);
    if (status != SFTP_OK) {
        sftp_visit_say(w, BANK_DOUBT, status, "cannot read back a file in", sftp_visit_dir(w, r->place));
        return false;
    }
    uint8_t *room = mem_alloc(r->data.n + 1); /* One more: a longer file is found out. */
    status = sftp_read(w->s, &h, 0, room, r->data.n + 1, &got);
    if (status == SFTP_OK) {
        status = sftp_close(w->s, &h);
    }
    struct sha256 sha = sha256_of(span_of(room, got));
    bool is_right = got == r->data.n && memcmp(sha.b, r->sha256.b, sizeof sha.b) == 0;
    mem_free(room);
    if (status != SFTP_OK) {
        sftp_visit_say(w, BANK_DOUBT, status, "cannot read back a file in", sftp_visit_dir(w, r->place));
    } else if (!is_right) {
        sftp_visit_answer(r, BANK_DOUBT,
                          "the data read back differs from the data written. Ask the bank to check its disk");
    }
    return status == SFTP_OK && is_right;
}

/* Size by the name. An object store has the file only after it has answered the close. */
static bool is_size_right(struct making *m, struct sftp_end *e)
{
    struct sftp_visit *w = m->visit;
    struct bank_request *r = w->request;
    if (e->path == NULL) {
        e->by_name = sftp_lstat(w->s, m->path, &e->name_attrs);
    }
    if (r->op == BANK_WRITE && (e->by_name != SFTP_OK || !e->name_attrs.has_size)) {
        return true; /* The bank may have taken it. */
    }
    if (e->by_name != SFTP_OK) {
        sftp_visit_say(w, BANK_DOUBT, e->by_name, "cannot stat a file in", sftp_visit_dir(w, r->place));
    } else if (!e->name_attrs.has_size || e->name_attrs.size_bytes != r->data.n) {
        sftp_visit_answer(r, BANK_DOUBT,
                          "the file has the wrong size after writing. Ask the bank to check its disk");
        return false;
    }
    return e->by_name == SFTP_OK;
}

static bool is_confirmed(struct making *m, struct sftp_end *e)
{
    const struct bank_request *r = m->visit->request;
    if (r->op == BANK_WRITE) { /* The file is the bank's once it is closed, so it is not read back. */
        return !may_stat(r) || r->endpoint->confirm == CONFIRM_NONE || is_size_right(m, e);
    }
    switch (r->endpoint->confirm) {
    case CONFIRM_NONE:
        return true;
    case CONFIRM_SIZE:
        return is_size_right(m, e);
    case CONFIRM_HASH: /* Servers have no hash to ask for: what is read back is hashed here. */
    case CONFIRM_READBACK:
    default:
        return is_content_right(m->visit, m->path);
    }
}

/* --- CREATE and WRITE ----------------------------------------------------------------------- */

void sftp_visit_create(struct sftp_visit *w)
{
    struct bank_request *r = w->request;
    struct making m = {.visit = w};
    sftp_visit_path(w, r->place, r->name, m.path);
    if (!create_new(&m)) {
        return;
    }
    enum sftp_status status = write_all(&m); /* All of it acknowledged, before it is flushed. */
    if (status != SFTP_OK) {
        give_up(&m, status, "cannot write a file in", true);
        return;
    }
    bool is_full = !sftp_visit_is_best_effort(w);
    struct sftp_end e = {.permissions = r->endpoint->mode,
                         .is_flushed = sftp_visit_flushes_files(w),
                         .is_measured = is_full,
                         .path = is_full && r->endpoint->confirm == CONFIRM_SIZE ? m.path : NULL,
                         .dir = m.has_dir ? &m.dir : NULL};
    if (!finish(&m, &e) || !is_confirmed(&m, &e)) {
        return;
    }
    if (r->op != BANK_WRITE) {
        const char *dir = sftp_visit_dir(w, r->place);
        status = m.has_dir ? sftp_visit_judge_flush(w, e.dir_flushed) : sftp_visit_flush_dir(w, dir);
        if (status != SFTP_OK) {
            sftp_visit_say(w, BANK_DOUBT, status, "cannot fsync", dir);
            return;
        }
    }
    r->answer = BANK_OK;
}
