#include "supervisor/banks/sftp/sftp_visit.h"

#include <stdio.h>

void sftp_visit_answer(struct bank_request *r, enum bank_answer a, const char *text)
{
    r->answer = a;
    (void)snprintf(r->text, sizeof r->text, "%s", text);
}

static const char *advice(enum sftp_status status)
{
    switch (status) {
    case SFTP_NO_SUCH_FILE:
        return "Create it on the server, or correct the endpoint";
    case SFTP_PERMISSION_DENIED:
        return "Ask the bank for permission, or correct the endpoint";
    case SFTP_FAILURE:
        return "Check that the server's disk is not full and that staging_dir and drop_dir share a file "
               "system";
    case SFTP_UNSUPPORTED:
        return "This server lacks an operation that exactly-once uploads need. Tell the bank";
    case SFTP_OK:
    case SFTP_EOF:
    case SFTP_BAD_MESSAGE:
    case SFTP_OTHER:
    case SFTP_BROKEN:
        break;
    }
    return "Ask the bank. The node retries automatically";
}

/* What a refusal means where it is not looked into: the general one may have come after
 * something was changed. */
enum bank_answer sftp_visit_answer_for(enum sftp_status status)
{
    switch (status) {
    case SFTP_NO_SUCH_FILE:
    case SFTP_PERMISSION_DENIED:
    case SFTP_UNSUPPORTED:
        return BANK_FAILED;
    case SFTP_OK:
    case SFTP_EOF:
    case SFTP_FAILURE:
    case SFTP_BAD_MESSAGE:
    case SFTP_OTHER:
    case SFTP_BROKEN:
        break;
    }
    return BANK_DOUBT;
}

void sftp_visit_say(struct sftp_visit *w, enum bank_answer a, enum sftp_status status, const char *what,
                    const char *where)
{
    struct bank_request *r = w->request;
    w->refusal = status;
    r->answer = status == SFTP_BROKEN ? BANK_DOUBT : a;
    if (status == SFTP_BROKEN) {
        (void)snprintf(r->text, sizeof r->text, "%s %.100s: %s", what, where, w->s->text);
    } else {
        (void)snprintf(r->text, sizeof r->text, "%s %.80s: the server replied \"%.48s\". %s", what, where,
                       w->s->text, advice(status));
    }
}

/* --- The two directories ----------------------------------------------------------- */

const char *sftp_visit_dir(const struct sftp_visit *w, enum bank_place place)
{
    return bank_is_staging(place) ? w->staging : w->drop;
}

void sftp_visit_path(const struct sftp_visit *w, enum bank_place place, const char *name, char *out)
{
    char stored[ONE_FOLDER_NAME_SIZE];
    (void)snprintf(out, SFTP_VISIT_PATH_SIZE, "%s/%s", sftp_visit_dir(w, place),
                   one_folder_name(w->request->endpoint, place, name, stored));
}

bool sftp_visit_is_best_effort(const struct sftp_visit *w)
{
    return w->request->promise == BANK_CLASS_HOLD || w->request->op == BANK_WRITE;
}

enum sftp_status sftp_visit_flush(struct sftp_visit *w, const char *dir)
{
    enum sftp_status status = SFTP_BROKEN;
    enum sftp_status answered = sftp_flush_dirs(w->s, &dir, 1, &status);
    return answered == SFTP_OK ? status : answered;
}

enum sftp_status sftp_visit_judge_flush(const struct sftp_visit *w, enum sftp_status status)
{
    bool is_gone = status == SFTP_NO_SUCH_FILE || status == SFTP_BROKEN;
    bool is_left = sftp_visit_is_best_effort(w) || w->request->endpoint->dir_fsync == FLUSH_OFF;
    return is_left && !is_gone ? SFTP_OK : status;
}

enum sftp_status sftp_visit_flush_dir(struct sftp_visit *w, const char *dir)
{
    bool is_left = w->request->endpoint->dir_fsync == FLUSH_OFF ||
                   (sftp_visit_is_best_effort(w) && (w->s->extensions & SFTP_FSYNC) == 0);
    return is_left ? SFTP_OK : sftp_visit_judge_flush(w, sftp_visit_flush(w, dir));
}

bool sftp_visit_flushes_files(const struct sftp_visit *w)
{
    bool is_offered = (w->s->extensions & SFTP_FSYNC) != 0;
    return w->request->endpoint->fsync != FLUSH_OFF && (is_offered || !sftp_visit_is_best_effort(w));
}

enum sftp_status sftp_visit_rename(struct sftp_visit *w, const char *from, const char *to)
{
    bool is_offered = (w->s->extensions & SFTP_POSIX_RENAME) != 0;
    bool is_plain = !is_offered || w->request->endpoint->rename == RENAME_V3;
    return is_plain && sftp_visit_is_best_effort(w) ? sftp_rename(w->s, from, to)
                                                    : sftp_posix_rename(w->s, from, to);
}

bool sftp_visit_is_dir_there(struct sftp_visit *w, const char *key, const char *dir)
{
    struct sftp_attrs found;
    enum sftp_status status = sftp_stat(w->s, dir, &found);
    if (status == SFTP_OK && !sftp_is_dir(&found)) {
        (void)snprintf(w->s->text, sizeof w->s->text, "not a directory");
        status = SFTP_NO_SUCH_FILE;
    }
    if (status != SFTP_OK) {
        sftp_visit_say(w, BANK_FAILED, status, key, dir);
    }
    return status == SFTP_OK;
}

bool sftp_visit_make_staging(struct sftp_visit *w)
{
    if (w->request->endpoint->sftp.without_mkdir) {
        w->request->answer = BANK_FAILED;
        (void)snprintf(
            w->request->text, sizeof w->request->text,
            "staging_dir %.100s does not exist, and make_staging is false. Ask the bank to create it",
            w->staging);
        return false;
    }
    enum sftp_status status = sftp_mkdir(w->s, w->staging, 0700);
    if (status == SFTP_OK) {
        return true;
    }
    sftp_visit_say(w, status == SFTP_FAILURE ? BANK_FAILED : sftp_visit_answer_for(status), status,
                   "cannot create staging_dir", w->staging);
    struct sftp_attrs found;
    if (status == SFTP_BROKEN || sftp_stat(w->s, w->staging, &found) != SFTP_OK) {
        return false;
    }
    w->refusal = SFTP_OK; /* Another node has just created it. */
    sftp_visit_answer(w->request, BANK_DOUBT, "");
    return true;
}

/* The general refusal to a write is mostly one thing, which the server can be asked about. */
void sftp_visit_explain(struct sftp_visit *w, enum bank_place place)
{
    struct sftp_space space;
    if (sftp_statvfs(w->s, sftp_visit_dir(w, place), &space) == SFTP_OK && space.free_blocks == 0) {
        (void)snprintf(
            w->request->text, sizeof w->request->text,
            "cannot write a file in %.100s: the server's disk is full. Ask the bank to free up space",
            sftp_visit_dir(w, place));
    }
}
