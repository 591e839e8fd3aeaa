#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisor/banks/common/pace.h"
#include "supervisor/banks/ftp/ftp_visit.h"

/* --- CREATE and WRITE -------------------------------------------------------------------------------- */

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
    ftp_visit_path(w, r->place, r->name, path);
    ftp_line_read(w->line, path, 0, read_part, &x, &reply);
    if (!x.is_right || (ftp_is_done(&reply) && x.wanted.n > 0)) {
        ftp_visit_answer(r, BANK_DOUBT,
                         "the data read back differs from the data written. Ask the bank to check its disk");
        return false;
    }
    if (!ftp_is_done(&reply)) {
        ftp_visit_say(w, BANK_DOUBT, &reply, "cannot read back a file in", ftp_visit_dir(w, r->place));
    }
    return ftp_is_done(&reply);
}

/* Found out after a file was refused only: it is there for all but the first. true: it is now. */
static bool was_staging_missing(struct ftp_visit *w)
{
    struct ftp_reply reply = {.code = 0};
    if (ftp_visit_again(w)) {
        reply = ftp_visit_ask_path(w, "CWD", w->staging);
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
        if (!ftp_visit_is_connected(w)) {
            ftp_visit_say(w, BANK_DOUBT, &reply, "cannot check for a file in", w->staging);
        }
    } else if (r->op == BANK_WRITE && r->endpoint->write_only) {
        r->answer = BANK_ABSENT; /* Nothing can be checked. */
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
    w->is_rename_refused = refused->code >= 400;
    bool is_untouched = replies[0].code >= 400 || !replies[1].is_asked;
    ftp_visit_say(w, is_untouched ? BANK_FAILED : BANK_DOUBT, refused, "cannot rename a file into",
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
        ftp_visit_say(w, BANK_FAILED, &reply, "cannot remove a file in", ftp_visit_dir(w, r->place));
    }
}

static void upload_step(struct ftp_visit *w)
{
    struct bank_request *r = w->request;
    if (r->op == BANK_STAT) {
        ftp_visit_look(w, r->place, r->name);
    } else if (r->op == BANK_RENAME) {
        do_rename(w);
    } else if (r->op == BANK_SYNC) { /* FTP has no way to ask for it, which the class says. */
        r->answer = BANK_OK;
    } else if (r->op == BANK_REMOVE) {
        do_remove(w);
    } else {
        do_create(w);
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
    one_folder_list_add(x->request, name);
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
    ftp_visit_names(w, dir, list_part, &x, replies);
    ftp_names_end(&x.names);
    if (!ftp_is_done(&replies[0]) || !ftp_is_done(&replies[1]) || !ftp_visit_is_connected(w)) {
        bank_list_drop(r);
        ftp_visit_say(w, BANK_FAILED, &replies[ftp_is_done(&replies[0]) ? 1 : 0], "cannot list", dir);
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
    ftp_visit_path(w, r->place, r->name, path);
    r->is_cut = false;
    ftp_line_read(w->line, path, r->from, content_part, r, &reply);
    if (!ftp_is_done(&reply) && !r->is_cut) { /* Cut off by us: that is all that is wanted. */
        bytes_release(&r->content);
        ftp_visit_say(w, BANK_FAILED, &reply, "cannot read a file in", ftp_visit_dir(w, r->place));
        r->is_entry_fault = r->place == BANK_INBOUND && reply.code >= 450; /* A refusal ends the line. */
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
                       "the endpoint's %s is missing or not a valid path. Correct the endpoint", key);
        return false;
    }
    (void)span_cstr(dir, text, sizeof text);
    if (text[0] != '/' && home[0] != '/') {
        (void)snprintf(r->text, sizeof r->text,
                       "the server does not report the user's home directory. Set %s to an absolute path",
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
    case BANK_RENAME:
    case BANK_SYNC:
    case BANK_REMOVE:
        upload_step(w);
        break;
    case BANK_STAT:
        upload_step(w);
        if (r->answer == BANK_OK && r->place == BANK_INBOUND) {
            struct ftp_reply reply = ftp_visit_ask(w, "MDTM", r->place, r->name);
            r->changed_ms = ftp_is_done(&reply) ? ftp_time_read(reply.text) : 0;
        } else if (r->answer == BANK_DOUBT && r->place == BANK_INBOUND && ftp_visit_is_connected(w)) {
            struct ftp_reply reply = ftp_visit_ask(w, "CWD", r->place, r->name);
            r->is_directory = ftp_is_done(&reply);
            r->answer = r->is_directory ? BANK_ABSENT : BANK_DOUBT;
        }
        break;
    case BANK_PROBE:
        ftp_visit_probe(w, upload_step);
        break;
    case BANK_LIST:
        do_list(w);
        break;
    case BANK_READ:
        do_read(w);
        break;
    case BANK_KEYS:
        ftp_visit_answer(r, BANK_FAILED,
                         "an FTP server has no host key. FTPS identifies the server by its certificate");
        break;
    case BANK_ENCRYPT: /* Not asked of an endpoint (carrier.c). */
    case BANK_UNPACK:
    case BANK_CLOSE: /* FTP cannot leave a file open. */
    case BANK_OPS:
        break;
    }
}
