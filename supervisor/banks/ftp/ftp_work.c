#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "proto/base/mem.h"
#include "supervisor/banks/ftp/ftp_visit.h"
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
        return "is the server's disk full? ask the bank to free space";
    case 425:
    case 426:
    case 522:
        return "does the server want data connections to continue the TLS session? ask the bank for TLS 1.2";
    case 550:
    case 553:
        return "ask the bank for the directory or the right, or correct the endpoint";
    default:
        return "ask the bank, then it goes on by itself";
    }
}

void ftp_visit_say(struct ftp_visit *w, enum bank_answer a, const struct ftp_reply *reply, const char *what,
                   const char *where)
{
    struct bank_request *r = w->request;
    if (reply->code == 0) {
        const char *why = w->line != NULL ? ftp_line_why(w->line) : "";
        r->answer = reply->is_asked ? BANK_DOUBT : a;
        (void)snprintf(r->text, sizeof r->text, "%s %.80s: %.120s", what, where,
                       why[0] != '\0' ? why : "the connection ended");
        return;
    }
    r->answer = a;
    (void)snprintf(r->text, sizeof r->text, "%s %.60s: the server says \"%d %.48s\": %s", what, where,
                   reply->code, reply->text, advice(reply->code));
}

/* --- Names and commands ------------------------------------------------------------------- */

const char *ftp_visit_dir(const struct ftp_visit *w, enum bank_place place)
{
    return bank_is_staging(place) ? w->staging : w->drop; /* Or what is in its place. */
}

static void path_of(const struct ftp_visit *w, enum bank_place place, const char *name, char *out)
{
    const char *dir = ftp_visit_dir(w, place);
    (void)snprintf(out, FTP_VISIT_PATH_SIZE, "%s%s%s", dir, dir[1] == '\0' ? "" : "/", name);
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

static bool does_stand(const struct ftp_visit *w)
{
    return w->line != NULL && ftp_line_stands(w->line);
}

static struct ftp_reply ask(struct ftp_visit *w, const char *verb, const char *path)
{
    struct ftp_reply reply = {.code = 0};
    char line[FTP_COMMAND_SIZE];
    const char *const commands[] = {line};
    (void)snprintf(line, sizeof line, "%s %s", verb, path);
    if (does_stand(w)) {
        ftp_line_ask(w->line, commands, 1, &reply);
    }
    return reply;
}

struct ftp_reply ftp_visit_ask(struct ftp_visit *w, const char *command, enum bank_place place,
                               const char *name)
{
    char path[FTP_VISIT_PATH_SIZE];
    path_of(w, place, name, path);
    return ask(w, command, path);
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
    struct search s = {.wanted = name};
    struct ftp_reply replies[2];
    const char *dir = ftp_visit_dir(w, place);
    s.names.take = search_take;
    s.names.arg = &s;
    ftp_line_names(w->line, dir, search_part, &s, replies);
    ftp_names_end(&s.names);
    if (!ftp_is_done(&replies[0])) {
        ftp_visit_say(w, BANK_FAILED, &replies[0],
                      place == BANK_DROP ? "going to drop_dir" : "going to staging_dir", dir);
    } else if (!ftp_is_done(&replies[1]) || !ftp_line_stands(w->line)) {
        ftp_visit_say(w, BANK_FAILED, &replies[1], "listing", dir);
    } else if (s.is_found) {
        ftp_visit_answer(w->request, BANK_DOUBT,
                         "the server lists the file and does not tell its size: it is looked at again");
    } else {
        w->request->answer = BANK_ABSENT;
    }
}

void ftp_visit_look(struct ftp_visit *w, enum bank_place place, const char *name)
{
    struct bank_request *r = w->request;
    struct ftp_reply reply = ftp_visit_ask(w, "SIZE", place, name);
    r->text[0] = '\0';
    if (!does_stand(w)) {
        ftp_visit_say(w, BANK_DOUBT, &reply, "looking for a file in", ftp_visit_dir(w, place));
    } else if (!ftp_is_done(&reply)) {
        look_closer(w, place, name);
    } else if (!ftp_size_read(reply.text, &r->size_bytes)) {
        ftp_visit_answer(r, BANK_DOUBT,
                         "the server tells a size that is no number: this server can't be used");
    } else {
        r->answer = BANK_OK;
    }
}

/* --- The two directories ------------------------------------------------------------------------- */

bool ftp_visit_drop(struct ftp_visit *w)
{
    struct ftp_reply reply = ask(w, "CWD", w->drop);
    if (!ftp_is_done(&reply)) {
        ftp_visit_say(w, BANK_FAILED, &reply, "going to drop_dir", w->drop);
    }
    return ftp_is_done(&reply);
}

bool ftp_visit_staging(struct ftp_visit *w)
{
    struct ftp_reply reply = ask(w, "CWD", w->staging);
    if (ftp_is_done(&reply)) {
        return true;
    }
    /* Staging is on the file system of drop_dir: where both are gone it is not mounted, and what
     * was made there would hide beneath it. */
    if (reply.code != 0 && !ftp_visit_drop(w)) {
        return false;
    }
    if (reply.code != 0) {
        reply = ask(w, "MKD", w->staging);
    }
    if (!ftp_is_done(&reply)) {
        ftp_visit_say(w, BANK_FAILED, &reply, "making staging_dir", w->staging);
    }
    return ftp_is_done(&reply);
}

/* --- CREATE and WRITE -------------------------------------------------------------------------------- */

/* Ours alone, and nobody was told that it is whole: a full disk must not be filled further by what is
 * left of each try, and the bank must not find half a file. */
static void take_away(struct ftp_visit *w, enum bank_place place, const char *name)
{
    if (ftp_visit_again(w) && pace_may_remove(w->request)) {
        (void)ftp_visit_ask(w, "DELE", place, name);
    }
}

bool ftp_visit_store(struct ftp_visit *w, enum bank_place place, const char *name, struct span data)
{
    struct bank_request *r = w->request;
    struct ftp_reply reply;
    char path[FTP_VISIT_PATH_SIZE];
    uint64_t size_bytes = 0;
    path_of(w, place, name, path);
    ftp_line_store(w->line, path, r, data, &reply);
    if (!ftp_is_done(&reply) || !ftp_line_stands(w->line)) {
        ftp_visit_say(w, reply.is_asked ? BANK_DOUBT : BANK_FAILED, &reply, "writing a file in",
                      ftp_visit_dir(w, place));
        if (reply.is_asked) {
            take_away(w, place, name);
        }
        return false;
    }
    /* The answer is no proof: one whose data connection was cut may say that all is well. */
    reply = ask(w, "SIZE", path);
    if (r->op == BANK_WRITE && reply.code >= 500) {
        return true; /* The bank has taken it. */
    }
    if (!ftp_is_done(&reply) || !ftp_size_read(reply.text, &size_bytes)) {
        ftp_visit_say(w, BANK_DOUBT, &reply, "asking for the size of a file in", ftp_visit_dir(w, place));
        return false;
    }
    if (size_bytes != data.n) {
        r->answer = BANK_DOUBT;
        (void)snprintf(r->text, sizeof r->text,
                       "writing a file in %.80s: the server said that all came and has %llu of %zu bytes: it "
                       "is sent again by itself",
                       ftp_visit_dir(w, place), (unsigned long long)size_bytes, data.n);
        take_away(w, place, name);
        return false;
    }
    return true;
}

struct reading {
    struct span wanted; /* What is still to come. */
    bool is_right;
};

static bool read_part(void *arg, struct span part)
{
    struct reading *x = arg;
    x->is_right = x->is_right && part.n <= x->wanted.n && memcmp(part.p, x->wanted.p, part.n) == 0;
    if (x->is_right) {
        x->wanted = span_of(x->wanted.p + part.n, x->wanted.n - part.n);
    }
    return x->is_right;
}

/* Servers have no hash to ask for: hash reads back, too. */
static bool is_content_right(struct ftp_visit *w)
{
    struct bank_request *r = w->request;
    struct reading x = {.wanted = r->data, .is_right = true};
    struct ftp_reply reply;
    char path[FTP_VISIT_PATH_SIZE];
    if (r->endpoint->confirm != CONFIRM_HASH && r->endpoint->confirm != CONFIRM_READBACK) {
        return true;
    }
    path_of(w, r->place, r->name, path);
    ftp_line_read(w->line, path, 0, read_part, &x, &reply);
    if (!x.is_right || (ftp_is_done(&reply) && x.wanted.n > 0)) {
        ftp_visit_answer(r, BANK_DOUBT,
                         "what was written and what is read back differ: ask the bank about its disk");
        return false;
    }
    if (!ftp_is_done(&reply)) {
        ftp_visit_say(w, BANK_DOUBT, &reply, "reading back a file in", ftp_visit_dir(w, r->place));
    }
    return ftp_is_done(&reply);
}

/* Found out after a file was refused only: it is there for all but the first. true: it is now. */
static bool was_staging_missing(struct ftp_visit *w)
{
    struct ftp_reply reply = {.code = 0};
    if (ftp_visit_again(w)) {
        reply = ask(w, "CWD", w->staging);
    }
    return reply.code >= 500 && ftp_visit_staging(w);
}

/* FTP has no way to say "only if it is new": the look before is all there is. Names of ours come
 * once, so that it is other people's files that it keeps. */
static void do_create(struct ftp_visit *w)
{
    struct bank_request *r = w->request;
    bool is_staging = r->place == BANK_STAGING;
    if (is_staging) {
        struct ftp_reply reply = ftp_visit_ask(w, "SIZE", r->place, r->name);
        r->answer = ftp_is_done(&reply) ? BANK_EXISTS : BANK_ABSENT;
        if (!does_stand(w)) {
            ftp_visit_say(w, BANK_DOUBT, &reply, "looking for a file in", w->staging);
        }
    } else {
        ftp_visit_look(w, r->place, r->name);
        r->answer = r->answer == BANK_OK ? BANK_EXISTS : r->answer;
    }
    if (r->answer != BANK_ABSENT || pace_is_late(r)) {
        return;
    }
    bool is_stored = ftp_visit_store(w, r->place, r->name, r->data);
    if (!is_stored && is_staging && was_staging_missing(w)) {
        is_stored = ftp_visit_store(w, r->place, r->name, r->data);
    }
    if (is_stored && (r->op == BANK_WRITE || is_content_right(w))) {
        r->answer = BANK_OK;
    }
}

/* --- RENAME, SYNC, REMOVE ------------------------------------------------------------------------------- */

void ftp_visit_rename(struct ftp_visit *w, enum bank_place from, const char *name, enum bank_place to,
                      const char *to_name, struct ftp_reply replies[static 2])
{
    char path[FTP_VISIT_PATH_SIZE];
    char first[FTP_COMMAND_SIZE];
    char second[FTP_COMMAND_SIZE];
    const char *const commands[] = {first, second};
    path_of(w, from, name, path);
    (void)snprintf(first, sizeof first, "RNFR %s", path);
    path_of(w, to, to_name, path);
    (void)snprintf(second, sizeof second, "RNTO %s", path);
    ftp_line_ask(w->line, commands, 2, replies);
}

static void do_rename(struct ftp_visit *w)
{
    struct bank_request *r = w->request;
    struct ftp_reply replies[2];
    ftp_visit_look(w, r->to_place, r->to_name);
    if (r->answer == BANK_OK) {
        r->answer = BANK_EXISTS;
    }
    if (r->answer != BANK_ABSENT || pace_is_late(r)) {
        return;
    }
    ftp_visit_rename(w, r->place, r->name, r->to_place, r->to_name, replies);
    if (ftp_is_done(&replies[1])) {
        r->answer = BANK_OK;
        return;
    }
    const struct ftp_reply *refused = replies[0].code >= 400 ? &replies[0] : &replies[1];
    ftp_visit_look(w, r->place, r->name);
    if (r->answer == BANK_ABSENT && replies[0].code >= 400) {
        return;
    }
    /* Some servers rename by copying: what was refused halfway is not known to have changed nothing. */
    bool is_untouched = replies[0].code >= 400 || !replies[1].is_asked;
    ftp_visit_say(w, is_untouched ? BANK_FAILED : BANK_DOUBT, refused, "renaming into",
                  ftp_visit_dir(w, r->to_place));
}

static void do_remove(struct ftp_visit *w)
{
    struct bank_request *r = w->request;
    struct ftp_reply reply = ftp_visit_ask(w, "DELE", r->place, r->name);
    if (ftp_is_done(&reply)) {
        r->answer = BANK_OK;
        return;
    }
    if (reply.code != 0) {
        ftp_visit_look(w, r->place, r->name);
    }
    if (reply.code == 0 || r->answer == BANK_OK) {
        ftp_visit_say(w, BANK_FAILED, &reply, "removing a file in", ftp_visit_dir(w, r->place));
    }
}

/* --- LIST and READ ----------------------------------------------------------------------------------------------- */

struct list {
    struct ftp_names names;
    struct bank_request *request;
    size_t size_bytes;
};

static void list_take(void *arg, struct span name)
{
    struct list *x = arg;
    bank_list_add(x->request, name);
}

static bool list_part(void *arg, struct span part)
{
    struct list *x = arg;
    x->size_bytes += part.n;
    ftp_names_take(&x->names, part);
    return x->size_bytes <= FTP_LISTING_MAX_BYTES;
}

/* A directory whose name matches is among them: NLST does not tell. */
static void do_list(struct ftp_visit *w)
{
    struct bank_request *r = w->request;
    struct list x = {.request = r};
    struct ftp_reply replies[2];
    const char *dir = ftp_visit_dir(w, r->place);
    x.names.take = list_take;
    x.names.arg = &x;
    bank_list_begin(r);
    ftp_line_names(w->line, dir, list_part, &x, replies);
    ftp_names_end(&x.names);
    if (!ftp_is_done(&replies[0]) || !ftp_is_done(&replies[1]) || !does_stand(w)) {
        bank_list_drop(r);
        ftp_visit_say(w, BANK_FAILED, &replies[ftp_is_done(&replies[0]) ? 1 : 0], "listing", dir);
        return;
    }
    bank_list_end(r);
    r->answer = BANK_OK;
}

static bool content_part(void *arg, struct span part)
{
    struct bank_request *r = arg;
    size_t room = bank_read_max(r) - r->content.n;
    r->is_cut = part.n > room;
    bytes_append(&r->content, part.p, r->is_cut ? room : part.n);
    return !r->is_cut;
}

static void do_read(struct ftp_visit *w)
{
    struct bank_request *r = w->request;
    struct ftp_reply reply;
    char path[FTP_VISIT_PATH_SIZE];
    ftp_visit_look(w, r->place, r->name);
    if (r->answer != BANK_OK) {
        return;
    }
    path_of(w, r->place, r->name, path);
    r->is_cut = false;
    ftp_line_read(w->line, path, r->from, content_part, r, &reply);
    if (!ftp_is_done(&reply) && !r->is_cut) { /* Cut off by us: that is all that is wanted. */
        bytes_release(&r->content);
        ftp_visit_say(w, BANK_FAILED, &reply, "reading a file in", ftp_visit_dir(w, r->place));
    }
}

/* --- One request -------------------------------------------------------------------------------------------- */

static bool is_file_name(const char *name)
{
    return name[0] != '\0' && strchr(name, '/') == NULL && strcmp(name, ".") != 0 && strcmp(name, "..") != 0;
}

/* Relative ones begin where the server puts the user: said in full, so that it does not matter where
 * the connection has been since. */
static bool take_dir(struct ftp_visit *w, struct span dir, const char *key, char *out)
{
    struct bank_request *r = w->request;
    char text[PATH_SIZE_MAX + 1];
    const char *home = ftp_line_home(w->line);
    r->answer = BANK_FAILED;
    if (dir.n == 0 || dir.n > PATH_SIZE_MAX || memchr(dir.p, 0, dir.n) != NULL) {
        (void)snprintf(r->text, sizeof r->text,
                       "the endpoint's %s is missing or no path: correct the endpoint", key);
        return false;
    }
    (void)span_cstr(dir, text, sizeof text);
    if (text[0] != '/' && home[0] != '/') {
        (void)snprintf(r->text, sizeof r->text,
                       "the server does not say where it puts the user: give %s as a path that begins with /",
                       key);
        return false;
    }
    bool is_whole = text[0] == '/';
    size_t n = (size_t)snprintf(out, FTP_VISIT_PATH_SIZE, "%s%s%s", is_whole ? "" : home,
                                is_whole || home[1] == '\0' ? "" : "/", text);
    while (n > 1 && out[n - 1] == '/') {
        out[--n] = '\0';
    }
    r->answer = BANK_DOUBT;
    return true;
}

void ftp_work(struct ftp_visit *w)
{
    struct bank_request *r = w->request;
    CHECK(is_file_name(r->name));
    CHECK_IMPLIES(r->op == BANK_RENAME, is_file_name(r->to_name));
    const struct bank_dirs dirs = bank_dirs_of(r);
    if (!take_dir(w, dirs.staging, dirs.staging_key, w->staging) ||
        !take_dir(w, dirs.drop, dirs.drop_key, w->drop)) {
        return;
    }
    switch (r->op) {
    case BANK_CREATE:
    case BANK_WRITE:
        do_create(w);
        break;
    case BANK_STAT:
        ftp_visit_look(w, r->place, r->name);
        if (r->answer == BANK_OK && r->place == BANK_INBOUND) {
            struct ftp_reply reply = ftp_visit_ask(w, "MDTM", r->place, r->name);
            r->changed_ms = ftp_is_done(&reply) ? ftp_time_read(reply.text) : 0;
        } else if (r->answer == BANK_DOUBT && r->place == BANK_INBOUND && does_stand(w)) {
            struct ftp_reply reply = ftp_visit_ask(w, "CWD", r->place, r->name);
            r->answer = ftp_is_done(&reply) ? BANK_ABSENT : BANK_DOUBT; /* A directory is no file. */
        }
        break;
    case BANK_RENAME:
        do_rename(w);
        break;
    case BANK_SYNC: /* FTP has no way to ask for it, which the class says. */
        r->answer = BANK_OK;
        break;
    case BANK_REMOVE:
        do_remove(w);
        break;
    case BANK_PROBE:
        ftp_visit_probe(w);
        break;
    case BANK_LIST:
        do_list(w);
        break;
    case BANK_READ:
        do_read(w);
        break;
    case BANK_KEYS:
        ftp_visit_answer(r, BANK_FAILED, "an FTP server has no host key: ftps knows it by its certificate");
        break;
    case BANK_ENCRYPT: /* Not asked of an endpoint (carrier.c). */
    case BANK_UNPACK:
    case BANK_OPS:
        break;
    }
}
