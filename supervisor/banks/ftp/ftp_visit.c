#include "supervisor/banks/ftp/ftp_visit.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisor/banks/common/pace.h"

/* --- Answers ---------------------------------------------------------------------------- */

void ftp_visit_answer(struct bank_request *r, enum bank_answer a, const char *text)
{
    r->answer = a;
    (void)snprintf(r->text, sizeof r->text, "%s", text);
}

static const char *advice(int code)
{
    switch (code) {
    case 452:
    case 552:
        return "The server's disk may be full. Ask the bank to free up space";
    case 425:
    case 426:
    case 522:
        return "The server may require TLS session reuse on data connections. Ask the bank for TLS 1.2";
    case 550:
    case 553:
        return "Ask the bank for the directory or for permission, or correct the endpoint";
    default:
        return "Ask the bank. The node retries automatically";
    }
}

void ftp_visit_say(struct ftp_visit *w, enum bank_answer a, const struct ftp_reply *reply, const char *what,
                   const char *where)
{
    struct bank_request *r = w->request;
    w->refusal = *reply;
    if (reply->code == 0) {
        const char *why = w->line != NULL ? ftp_line_why(w->line) : "";
        r->answer = reply->is_asked ? BANK_DOUBT : a;
        (void)snprintf(r->text, sizeof r->text, "%s %.80s: %.120s", what, where,
                       why[0] != '\0' ? why : "the connection closed");
        return;
    }
    r->answer = a;
    (void)snprintf(r->text, sizeof r->text, "%s %.60s: the server replied \"%d %.48s\". %s", what, where,
                   reply->code, reply->text, advice(reply->code));
}

/* --- Names and commands ------------------------------------------------------------------- */

const char *ftp_visit_dir(const struct ftp_visit *w, enum bank_place place)
{
    return bank_is_staging(place) ? w->staging : w->drop; /* Or what is in its place. */
}

void ftp_visit_path(const struct ftp_visit *w, enum bank_place place, const char *name, char *out)
{
    const char *dir = ftp_visit_dir(w, place);
    char stored[ONE_FOLDER_NAME_SIZE];
    (void)snprintf(out, FTP_VISIT_PATH_SIZE, "%s%s%s", dir, dir[1] == '\0' ? "" : "/",
                   one_folder_name(w->request->endpoint, place, name, stored));
}

bool ftp_visit_again(struct ftp_visit *w)
{
    char why[BANK_TEXT_SIZE];
    if (w->line != NULL && !ftp_line_stands(w->line)) {
        ftp_line_close(w->line);
        w->line = ftp_line_open(&w->request->endpoint->ftp, w->node, why, sizeof why);
    }
    return w->line != NULL;
}

bool ftp_visit_is_connected(const struct ftp_visit *w)
{
    return w->line != NULL && ftp_line_stands(w->line);
}

struct ftp_reply ftp_visit_ask_path(struct ftp_visit *w, const char *verb, const char *path)
{
    struct ftp_reply reply = {.code = 0};
    char line[FTP_COMMAND_SIZE];
    const char *const commands[] = {line};
    (void)snprintf(line, sizeof line, "%s %s", verb, path);
    if (ftp_visit_is_connected(w)) {
        ftp_line_ask(w->line, commands, 1, &reply);
    }
    return reply;
}

struct ftp_reply ftp_visit_ask(struct ftp_visit *w, const char *command, enum bank_place place,
                               const char *name)
{
    char path[FTP_VISIT_PATH_SIZE];
    ftp_visit_path(w, place, name, path);
    return ftp_visit_ask_path(w, command, path);
}

/* --- Listing ---------------------------------------------------------------------------------- */

struct details {
    struct ftp_names lines;
    bool has_file;
    size_t size_bytes;
};

static void details_take(void *arg, struct span line)
{
    struct details *d = arg;
    d->has_file |= !ftp_details_is_no_file(line);
}

static bool details_part(void *arg, struct span part)
{
    struct details *d = arg;
    d->size_bytes += part.n;
    ftp_names_take(&d->lines, part);
    return d->size_bytes <= FTP_LISTING_MAX_BYTES;
}

enum listing { LISTING_FAILED, LISTING_EMPTY, LISTING_HAS_FILES };

/* Find out by LIST whether a directory has files. Set replies only if it has none. */
static enum listing list_details(struct ftp_visit *w, const char *dir, struct ftp_reply replies[static 2])
{
    struct details d = {.lines = {.take = details_take, .arg = &d, .has_details = true}};
    struct ftp_reply got[2];
    ftp_line_details(w->line, dir, details_part, &d, got);
    ftp_names_end(&d.lines);
    if (!ftp_is_done(&got[0]) || !ftp_is_done(&got[1]) || !ftp_line_stands(w->line)) {
        return LISTING_FAILED;
    }
    if (d.has_file) {
        return LISTING_HAS_FILES;
    }
    memcpy(replies, got, sizeof got);
    return LISTING_EMPTY;
}

/* The codes 450 and 550 also mean "forbidden", so LIST must confirm that the directory is empty. A refused
 * NLST costs the connection, which is why the next listing starts with LIST. */
void ftp_visit_names(struct ftp_visit *w, const char *dir, ftp_take *take, void *arg,
                     struct ftp_reply replies[static 2])
{
    replies[0] = replies[1] = (struct ftp_reply){.code = 0};
    if (ftp_line_has_listed_details(w->line) &&
        (list_details(w, dir, replies) == LISTING_EMPTY || !ftp_visit_again(w))) {
        return;
    }
    for (unsigned i = 0; i < FTP_LISTING_TRIES; i++) { /* A file may arrive between the two commands. */
        ftp_line_names(w->line, dir, take, arg, replies);
        bool is_refused = replies[1].code == 450 || replies[1].code == 550;
        if (!is_refused || !ftp_visit_again(w) || list_details(w, dir, replies) != LISTING_HAS_FILES) {
            return;
        }
    }
}

/* --- Looking ---------------------------------------------------------------------------------- */

struct search {
    struct ftp_names names;
    const char *wanted;
    bool is_found; /* Also under capitals: there are servers that don't tell them apart. */
    size_t size_bytes;
};

static void search_take(void *arg, struct span name)
{
    struct search *s = arg;
    s->is_found |= name.n == strlen(s->wanted) && strncasecmp((const char *)name.p, s->wanted, name.n) == 0;
}

static bool search_part(void *arg, struct span part)
{
    struct search *s = arg;
    s->size_bytes += part.n;
    ftp_names_take(&s->names, part);
    return s->size_bytes <= FTP_LISTING_MAX_BYTES;
}

/* The code that refuses SIZE is the same for a name that is not there, for one that may not be seen
 * and for a directory that is not mounted. So a name is absent when its size can't be told, its
 * directory can be gone to, and a whole listing of it is without the name: both, since a listing whose
 * connection was cut may pass for a whole one. */
static void look_closer(struct ftp_visit *w, enum bank_place place, const char *name)
{
    char stored[ONE_FOLDER_NAME_SIZE];
    struct search s = {.wanted = one_folder_name(w->request->endpoint, place, name, stored)};
    struct ftp_reply replies[2];
    const char *dir = ftp_visit_dir(w, place);
    s.names.take = search_take;
    s.names.arg = &s;
    ftp_visit_names(w, dir, search_part, &s, replies);
    ftp_names_end(&s.names);
    if (!ftp_is_done(&replies[0])) {
        ftp_visit_say(w, BANK_FAILED, &replies[0],
                      place == BANK_DROP ? "cannot open drop_dir" : "cannot open staging_dir", dir);
    } else if (!ftp_is_done(&replies[1]) || !ftp_visit_is_connected(w)) {
        ftp_visit_say(w, BANK_FAILED, &replies[1], "cannot list", dir);
    } else if (s.is_found) {
        ftp_visit_answer(w->request, BANK_DOUBT,
                         "the server lists the file but does not report its size. The node will check again");
    } else {
        w->request->answer = BANK_ABSENT;
    }
}

void ftp_visit_look(struct ftp_visit *w, enum bank_place place, const char *name)
{
    struct bank_request *r = w->request;
    struct ftp_reply reply = ftp_visit_ask(w, "SIZE", place, name);
    r->text[0] = '\0';
    if (!ftp_visit_is_connected(w)) {
        ftp_visit_say(w, BANK_DOUBT, &reply, "cannot check for a file in", ftp_visit_dir(w, place));
    } else if (!ftp_is_done(&reply)) {
        look_closer(w, place, name);
    } else if (!ftp_size_read(reply.text, &r->size_bytes)) {
        ftp_visit_answer(r, BANK_DOUBT,
                         "cannot use this server: it reports a file size that is not a number, so uploads "
                         "cannot be verified. Tell the bank");
    } else {
        r->answer = BANK_OK;
    }
}

/* --- The two directories ------------------------------------------------------------------------- */

bool ftp_visit_drop(struct ftp_visit *w)
{
    struct ftp_reply reply = ftp_visit_ask_path(w, "CWD", w->drop);
    if (!ftp_is_done(&reply)) {
        ftp_visit_say(w, BANK_FAILED, &reply, "cannot open drop_dir", w->drop);
    }
    return ftp_is_done(&reply);
}

bool ftp_visit_staging(struct ftp_visit *w)
{
    struct ftp_reply reply = ftp_visit_ask_path(w, "CWD", w->staging);
    if (ftp_is_done(&reply)) {
        return true;
    }
    /* Staging is on the file system of drop_dir: where both are gone it is not mounted, and what
     * was made there would hide beneath it. */
    if (reply.code != 0 && !ftp_visit_drop(w)) {
        return false;
    }
    if (reply.code != 0) {
        reply = ftp_visit_ask_path(w, "MKD", w->staging);
    }
    if (reply.code >= 400) { /* Another node may have just created it. */
        struct ftp_reply again = ftp_visit_ask_path(w, "CWD", w->staging);
        reply = ftp_is_done(&again) ? again : reply;
    }
    if (!ftp_is_done(&reply)) {
        ftp_visit_say(w, BANK_FAILED, &reply, "cannot create staging_dir", w->staging);
    }
    return ftp_is_done(&reply);
}

/* --- Storing and renaming ---------------------------------------------------------- */

/* A STOR whose reply was lost may have delivered the file. Only a short size shows that it did not. */
static bool is_partial(struct ftp_visit *w, enum bank_place place, const char *name)
{
    uint64_t size_bytes = 0;
    if (w->request->endpoint->write_only) {
        return false;
    }
    struct ftp_reply reply = ftp_visit_ask(w, "SIZE", place, name);
    return ftp_is_done(&reply) && ftp_size_read(reply.text, &size_bytes) && size_bytes < w->request->data.n;
}

/* Ours alone, and nobody was told that it is whole: a full disk must not be filled further by what is
 * left of each try, and the bank must not find half a file. */
static void take_away(struct ftp_visit *w, enum bank_place place, const char *name)
{
    const struct bank_request *r = w->request;
    if (ftp_visit_again(w) && (r->op != BANK_WRITE || is_partial(w, place, name)) && pace_may_remove(r)) {
        struct ftp_reply reply = ftp_visit_ask(w, "DELE", place, name);
        w->is_stored = w->is_stored && !ftp_is_done(&reply);
    }
}

bool ftp_visit_store(struct ftp_visit *w, enum bank_place place, const char *name, struct span data)
{
    struct bank_request *r = w->request;
    struct ftp_reply reply;
    char path[FTP_VISIT_PATH_SIZE];
    uint64_t size_bytes = 0;
    ftp_visit_path(w, place, name, path);
    ftp_line_store(w->line, path, r, data, &reply);
    w->is_stored = reply.is_asked && (reply.code < 400 || reply.code == 451); /* 451: it failed afterward. */
    if (!ftp_is_done(&reply) || !ftp_line_stands(w->line)) {
        ftp_visit_say(w, reply.is_asked ? BANK_DOUBT : BANK_FAILED, &reply, "cannot write a file in",
                      ftp_visit_dir(w, place));
        if (reply.is_asked) {
            take_away(w, place, name);
        }
        return false;
    }
    if (r->op == BANK_WRITE && r->endpoint->write_only) {
        return true; /* The reply is all that such a server gives. */
    }
    /* The answer is no proof: one whose data connection was cut may say that all is well. */
    reply = ftp_visit_ask_path(w, "SIZE", path);
    if (r->op == BANK_WRITE && reply.code >= 500) {
        return true; /* The bank has taken it. */
    }
    if (!ftp_is_done(&reply) || !ftp_size_read(reply.text, &size_bytes)) {
        ftp_visit_say(w, BANK_DOUBT, &reply, "cannot get the size of a file in", ftp_visit_dir(w, place));
        return false;
    }
    if (size_bytes != data.n) {
        r->answer = BANK_DOUBT;
        (void)snprintf(r->text, sizeof r->text,
                       "cannot write a file in %.80s: the server reported success but has %llu of %zu bytes. "
                       "The node retries automatically",
                       ftp_visit_dir(w, place), (unsigned long long)size_bytes, data.n);
        take_away(w, place, name);
        return false;
    }
    return true;
}

void ftp_visit_rename(struct ftp_visit *w, enum bank_place from, const char *name, enum bank_place to,
                      const char *to_name, struct ftp_reply replies[static 2])
{
    char path[FTP_VISIT_PATH_SIZE];
    char first[FTP_COMMAND_SIZE];
    char second[FTP_COMMAND_SIZE];
    const char *const commands[] = {first, second};
    ftp_visit_path(w, from, name, path);
    (void)snprintf(first, sizeof first, "RNFR %s", path);
    ftp_visit_path(w, to, to_name, path);
    (void)snprintf(second, sizeof second, "RNTO %s", path);
    ftp_line_ask(w->line, commands, 2, replies);
}
