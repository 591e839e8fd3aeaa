#include <stdio.h>
#include <string.h>

#include "supervisor/banks/ftp/ftp_visit.h"

#define PROBE_BYTES 4096

/* It was looked at, and can't be used. */
static bool refuse(struct ftp_visit *w, const char *text)
{
    w->request->found = BANK_CLASS_NONE;
    ftp_visit_answer(w->request, BANK_FAILED, text);
    return false;
}

/* Where the server says that the two are, whatever links their names go through. */
static bool are_apart(struct ftp_visit *w)
{
    char staging[FTP_VISIT_PATH_SIZE], drop[FTP_VISIT_PATH_SIZE];
    char to_staging[FTP_COMMAND_SIZE], to_drop[FTP_COMMAND_SIZE];
    const char *const commands[] = {to_staging, "PWD", to_drop, "PWD"};
    struct ftp_reply replies[4];
    (void)snprintf(to_staging, sizeof to_staging, "CWD %s", w->staging);
    (void)snprintf(to_drop, sizeof to_drop, "CWD %s", w->drop);
    ftp_line_ask(w->line, commands, 4, replies);
    if (!ftp_is_done(&replies[0]) || !ftp_is_done(&replies[2])) {
        bool is_drop = ftp_is_done(&replies[0]);
        ftp_visit_say(w, BANK_FAILED, &replies[is_drop ? 2 : 0],
                      is_drop ? "cannot open drop_dir" : "cannot open staging_dir",
                      is_drop ? w->drop : w->staging);
        return false;
    }
    if (!ftp_path_read(replies[1].text, staging, sizeof staging) ||
        !ftp_path_read(replies[3].text, drop, sizeof drop)) {
        return true; /* It does not say; their names differ. */
    }
    size_t n = strlen(drop);
    n -= n > 0 && drop[n - 1] == '/'; /* The root, which all lies in. */
    if (strncmp(staging, drop, n) == 0 && (staging[n] == '\0' || staging[n] == '/')) {
        ftp_visit_answer(w->request, BANK_FAILED,
                         "staging_dir is the same as drop_dir or inside it, so the bank could pick up "
                         "partial files. Put it next to drop_dir");
        return false;
    }
    return true;
}

/* Looks are what all rests on: they must find what is there, and miss what is not. */
static bool can_look(struct ftp_visit *w, enum bank_place place, const char *name)
{
    ftp_visit_look(w, place, name);
    if (w->request->answer == BANK_ABSENT) {
        return true;
    }
    if (w->request->answer == BANK_OK) {
        return refuse(w, "cannot use this server: it reports a file that was removed or never created, so "
                         "uploads cannot be verified. Tell the bank");
    }
    return false;
}

/* Sets the class. false: the request is answered otherwise. */
static bool probe_rename(struct ftp_visit *w, const char *name, const char *to)
{
    struct bank_request *r = w->request;
    struct ftp_reply replies[2];
    ftp_visit_rename(w, BANK_STAGING, name, BANK_STAGING, to, replies);
    if (!ftp_line_stands(w->line)) {
        ftp_visit_say(w, BANK_FAILED, &replies[1], "cannot rename a file in", w->staging);
        return false;
    }
    if (!ftp_is_done(&replies[1])) {
        const struct ftp_reply *refused = replies[0].code >= 400 ? &replies[0] : &replies[1];
        r->found = BANK_CLASS_DIRECT;
        (void)snprintf(
            r->text, sizeof r->text,
            "the server does not allow renames (\"%d %.60s\"), so files are written directly to drop_dir",
            refused->code, refused->text);
        return true;
    }
    if (!can_look(w, BANK_STAGING, name)) {
        return false;
    }
    ftp_visit_look(w, BANK_STAGING, to);
    if (r->answer != BANK_OK || r->size_bytes != PROBE_BYTES) {
        return refuse(
            w, "cannot use this server: the file is missing after a rename in a test upload. Tell the bank");
    }
    r->found = BANK_CLASS_HOLD;
    ftp_visit_answer(r, BANK_OK,
                     "FTP does not guarantee that a rename is atomic or survives a power failure, so after "
                     "an interrupted upload an operator may have to ask the bank");
    return true;
}

static void warn_of_clear_text(struct ftp_visit *w)
{
    struct bank_request *r = w->request;
    size_t n = strlen(r->text);
    if (r->endpoint->ftp.tls == FTP_TLS_NONE) {
        (void)snprintf(r->text + n, sizeof r->text - n, "; the password and payments are sent unencrypted");
    }
}

void ftp_visit_probe(struct ftp_visit *w)
{
    static const uint8_t block[PROBE_BYTES];
    struct bank_request *r = w->request;
    char to[BANK_NAME_SIZE];
    (void)snprintf(to, sizeof to, "%.*s.2", BANK_NAME_SIZE - 3, r->name);
    if (r->endpoint->rename == RENAME_NONE) { /* Every file that is tried there is taken for one of ours. */
        if (can_look(w, BANK_DROP, r->name)) {
            bank_found(r, BANK_CLASS_DIRECT,
                       "files are written directly to drop_dir, because the endpoint's rename setting turns "
                       "renames off");
            warn_of_clear_text(w);
        }
        return;
    }
    if (!ftp_visit_drop(w) || !ftp_visit_staging(w) || !are_apart(w)) {
        return;
    }
    /* Left by a probe that died. */
    (void)ftp_visit_ask(w, "DELE", BANK_STAGING, r->name);
    (void)ftp_visit_ask(w, "DELE", BANK_STAGING, to);
    bool passed = can_look(w, BANK_STAGING, r->name) && can_look(w, BANK_DROP, r->name) &&
                  ftp_visit_store(w, BANK_STAGING, r->name, span_of(block, sizeof block)) &&
                  probe_rename(w, r->name, to);
    if (ftp_visit_again(w)) {
        (void)ftp_visit_ask(w, "DELE", BANK_STAGING, r->name);
        (void)ftp_visit_ask(w, "DELE", BANK_STAGING, to);
    }
    r->size_bytes = 0;
    if (passed) {
        bank_found(r, r->found, r->text);
        warn_of_clear_text(w);
    }
}
