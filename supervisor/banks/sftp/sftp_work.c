#include "supervisor/banks/sftp/sftp_work.h"

#include <stdio.h>
#include <string.h>

#include "supervisor/banks/common/pace.h"
#include "supervisor/banks/sftp/sftp_visit.h"

/* --- STAT, RENAME, SYNC, REMOVE ------------------------------------------------------------------ */

/* "No such file" of a file in this directory: is it absent? Answers either way. */
static void answer_absent(struct sftp_visit *w, enum bank_place place, const struct sftp_look *look)
{
    bool is_there = look->before == SFTP_OK && look->after == SFTP_OK && sftp_is_dir(&look->dir_before) &&
                    sftp_is_dir(&look->dir_after);
    if (is_there) {
        w->request->answer = BANK_ABSENT;
        return;
    }
    const struct bank_dirs dirs = bank_dirs_of(w->request);
    w->request->answer = BANK_FAILED;
    (void)snprintf(
        w->request->text, sizeof w->request->text,
        "%s %.100s does not exist or is not a directory. Create it on the server, or correct the endpoint",
        bank_is_staging(place) ? dirs.staging_key : dirs.drop_key, sftp_visit_dir(w, place));
}

/* Sets the answer of a look; OK, ABSENT, or what hinders. */
static void look_at(struct sftp_visit *w, enum bank_place place, const char *name)
{
    struct bank_request *r = w->request;
    char path[SFTP_VISIT_PATH_SIZE];
    struct sftp_look look;
    sftp_visit_path(w, place, name, path);
    if (sftp_look(w->s, sftp_visit_dir(w, place), path, &look) != SFTP_OK) {
        sftp_visit_say(w, BANK_DOUBT, SFTP_BROKEN, "cannot check for a file in", sftp_visit_dir(w, place));
    } else if (look.file == SFTP_NO_SUCH_FILE) {
        answer_absent(w, place, &look);
    } else if (look.file != SFTP_OK) {
        sftp_visit_say(w, sftp_visit_answer_for(look.file), look.file, "cannot check for a file in",
                       sftp_visit_dir(w, place));
    } else if (!look.attrs.has_size) {
        sftp_visit_answer(r, BANK_DOUBT,
                          "cannot use this server: it does not report file sizes, so uploads cannot be "
                          "verified. Tell the bank");
    } else {
        r->size_bytes = look.attrs.size_bytes;
        r->changed_ms = look.attrs.changed_s * 1000;
        sftp_visit_answer(r, BANK_OK, "");
    }
}

/* posix-rename replaces what is there. Names are unique, so that nobody of ours can make
 * F between the look and the rename. */
static void do_rename(struct sftp_visit *w)
{
    struct bank_request *r = w->request;
    char from[SFTP_VISIT_PATH_SIZE];
    char to[SFTP_VISIT_PATH_SIZE];
    sftp_visit_path(w, r->place, r->name, from);
    sftp_visit_path(w, r->to_place, r->to_name, to);
    look_at(w, r->to_place, r->to_name);
    if (r->answer == BANK_OK && !(r->replaces && (w->s->extensions & SFTP_POSIX_RENAME) != 0)) {
        r->answer = BANK_EXISTS;
    }
    if (r->answer != BANK_ABSENT && r->answer != BANK_OK) {
        return;
    }
    if (pace_is_late(r)) {
        return;
    }
    enum sftp_status status = sftp_visit_rename(w, from, to);
    if (status == SFTP_OK) {
        r->answer = BANK_OK;
        return;
    }
    sftp_visit_say(w, sftp_visit_answer_for(status), status, "cannot rename a file into",
                   sftp_visit_dir(w, r->to_place));
    if (status == SFTP_NO_SUCH_FILE) {
        look_at(w, r->place, r->name);
        if (r->answer ==
            BANK_OK) { /* It is there now, and was refused: the other directory, or it came late. */
            sftp_visit_answer(r, BANK_DOUBT,
                              "the server refused the rename, but the file exists, so the upload's outcome "
                              "is not known yet. The node will check again");
        }
    }
}

static void do_sync(struct sftp_visit *w)
{
    const char *const dirs[] = {w->staging, w->drop};
    enum sftp_status statuses[2] = {SFTP_BROKEN, SFTP_BROKEN};
    (void)sftp_flush_dirs(w->s, dirs, 2, statuses);
    for (size_t i = 0; i < 2; i++) {
        enum sftp_status status = w->s->is_broken ? SFTP_BROKEN : sftp_visit_judge_flush(w, statuses[i]);
        if (status != SFTP_OK) {
            sftp_visit_say(w, BANK_DOUBT, status, "cannot fsync", dirs[i]);
            return;
        }
    }
    w->request->answer = BANK_OK;
}

static void do_remove(struct sftp_visit *w)
{
    struct bank_request *r = w->request;
    char path[SFTP_VISIT_PATH_SIZE];
    sftp_visit_path(w, r->place, r->name, path);
    enum sftp_status status = sftp_remove(w->s, path);
    if (status == SFTP_OK) {
        r->answer = BANK_OK;
        return;
    }
    sftp_visit_say(w, sftp_visit_answer_for(status), status, "cannot remove a file in",
                   sftp_visit_dir(w, r->place));
    if (status == SFTP_NO_SUCH_FILE) {
        look_at(w, r->place, r->name);
        if (r->answer == BANK_OK) {
            sftp_visit_answer(r, BANK_DOUBT,
                              "the server reported the file missing when asked to remove it, but the file "
                              "now exists. The node will check again");
        }
    }
}

static void upload_step(struct sftp_visit *w)
{
    struct bank_request *r = w->request;
    if (r->op == BANK_STAT) {
        look_at(w, r->place, r->name);
    } else if (r->op == BANK_RENAME) {
        do_rename(w);
    } else if (r->op == BANK_SYNC) {
        do_sync(w);
    } else if (r->op == BANK_REMOVE) {
        do_remove(w);
    } else {
        sftp_visit_create(w);
    }
}

/* --- One request ----------------------------------------------------------------------------------------- */

static bool is_file_name(const char *name)
{
    return name[0] != '\0' && strchr(name, '/') == NULL && strcmp(name, ".") != 0 && strcmp(name, "..") != 0;
}

static bool take_dir(struct sftp_visit *w, struct span dir, const char *key, char *out)
{
    if (dir.n == 0 || dir.n > PATH_SIZE_MAX || memchr(dir.p, 0, dir.n) != NULL) {
        w->request->answer = BANK_FAILED;
        (void)snprintf(w->request->text, sizeof w->request->text,
                       "the endpoint's %s is missing or not a valid path. Correct the endpoint", key);
        return false;
    }
    (void)span_cstr(dir, out, PATH_SIZE_MAX + 1);
    return true;
}

void sftp_work(struct bank_request *r, struct sftp *s)
{
    struct sftp_visit w = {.request = r, .s = s};
    r->text[0] = '\0';
    r->size_bytes = 0;
    r->answer = BANK_DOUBT;
    CHECK(is_file_name(r->name));
    CHECK_IMPLIES(r->op == BANK_RENAME, is_file_name(r->to_name));
    const struct bank_dirs dirs = bank_dirs_of(r);
    if (!take_dir(&w, dirs.staging, dirs.staging_key, w.staging) ||
        !take_dir(&w, dirs.drop, dirs.drop_key, w.drop)) {
        return;
    }
    switch (r->op) {
    case BANK_CREATE:
    case BANK_WRITE:
    case BANK_STAT:
    case BANK_RENAME:
    case BANK_SYNC:
    case BANK_REMOVE:
        upload_step(&w);
        break;
    case BANK_PROBE:
        sftp_visit_probe(&w, upload_step);
        break;
    case BANK_LIST:
        sftp_visit_list(&w);
        break;
    case BANK_READ:
        sftp_visit_read(&w);
        break;
    case BANK_CLOSE:
        sftp_visit_close(&w);
        break;
    case BANK_KEYS:    /* Asked before there is a connection to work on (sftp.c). */
    case BANK_ENCRYPT: /* Not asked of an endpoint (carrier.c). */
    case BANK_UNPACK:
    case BANK_OPS:
        break;
    }
    r->is_entry_fault = r->place == BANK_INBOUND && !s->is_broken;
    if (s->is_broken) { /* Whatever came before it broke. */
        r->answer = r->answer == BANK_OK ? BANK_OK : BANK_DOUBT;
    }
}
