/* Find the class of an FTP server. */
#include <stdio.h>
#include <string.h>

#include "proto/base/loop.h"
#include "supervisor/banks/common/probe.h"
#include "supervisor/banks/ftp/ftp_visit.h"

struct ftp_probe {
    struct probe probe;
    struct ftp_visit *visit;
    void (*upload_step)(struct ftp_visit *w);
    struct ftp_reply rename_refusal;
};

static enum probe_refusal refusal_of(const struct ftp_visit *w)
{
    int code = w->refusal.code;
    if (code < 450) { /* Lower codes are about the connection. */
        return PROBE_NOT_REFUSED;
    }
    if (w->is_rename_refused) {
        return PROBE_UNSUPPORTED;
    }
    return code == 451 || code == 452 || code == 552 ? PROBE_ERROR : PROBE_DENIED;
}

/* Turn the visit to another request. Return false, with r answered, if there is no connection. */
static bool begin(struct ftp_visit *w, struct bank_request *r)
{
    w->request = r;
    w->refusal = (struct ftp_reply){.code = 0};
    w->is_rename_refused = false;
    w->is_stored = false;
    if (!ftp_visit_again(w)) {
        ftp_visit_answer(r, BANK_FAILED,
                         "the connection closed during the probe. The node retries automatically");
    }
    return w->line != NULL;
}

static enum probe_refusal execute(struct probe *p, struct bank_request *step)
{
    struct ftp_probe *x = CONTAINER_OF(p, struct ftp_probe, probe);
    if (begin(x->visit, step)) {
        x->upload_step(x->visit);
    }
    if (x->visit->is_rename_refused) {
        x->rename_refusal = x->visit->refusal;
    }
    p->is_stored = x->visit->is_stored;
    x->visit->request = p->request;
    return refusal_of(x->visit);
}

/* Where the server says that the two are, whatever links their names go through. */
static bool are_apart(struct ftp_visit *w)
{
    char staging[FTP_VISIT_PATH_SIZE], drop[FTP_VISIT_PATH_SIZE];
    char to_staging[FTP_COMMAND_SIZE], to_drop[FTP_COMMAND_SIZE];
    const char *const commands[] = {to_staging, "PWD", to_drop, "PWD"};
    struct ftp_reply replies[4];
    if (endpoint_has_one_folder(w->request->endpoint)) {
        return true;
    }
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

static void probe_staged(struct probe *p, struct ftp_visit *w)
{
    struct bank_request *r = p->request;
    p->is_staging_missing = !ftp_visit_staging(w);
    if (p->is_staging_missing || !are_apart(w)) {
        p->refusal = refusal_of(w);
        return;
    }
    if (!probe_check_drop(p) || !probe_may_write(p)) {
        return;
    }
    if (probe_upload(p, BANK_CLASS_HOLD)) {
        bank_found(r, BANK_CLASS_HOLD,
                   "FTP does not guarantee that a rename is atomic or survives a power failure, so after an "
                   "interrupted upload an operator may have to ask the bank");
    } else if (p->refusal == PROBE_UNSUPPORTED) {
        char why[BANK_TEXT_SIZE];
        const struct ftp_reply *reply = &CONTAINER_OF(p, struct ftp_probe, probe)->rename_refusal;
        (void)snprintf(
            why, sizeof why,
            "the server does not allow renames (\"%d %.60s\"), so files are written directly to drop_dir",
            reply->code, reply->text);
        bank_found(r, BANK_CLASS_DIRECT, why);
    }
}

static void warn_of_clear_text(struct ftp_visit *w)
{
    struct bank_request *r = w->request;
    size_t n = strlen(r->text);
    if (r->endpoint->ftp.tls == FTP_TLS_NONE) {
        (void)snprintf(r->text + n, sizeof r->text - n, "; the password and payments are sent unencrypted");
    }
}

static void attempt(struct probe *p)
{
    struct ftp_visit *w = CONTAINER_OF(p, struct ftp_probe, probe)->visit;
    struct bank_request *r = p->request;
    if (!begin(w, r) || !ftp_visit_drop(w)) {
        return;
    }
    if (r->endpoint->rename != RENAME_NONE) {
        probe_staged(p, w);
    } else if (r->endpoint->write_only || probe_check_drop(p)) { /* The bank would collect a test file. */
        probe_found_direct(p);
    }
}

void ftp_visit_probe(struct ftp_visit *w, void (*upload_step)(struct ftp_visit *w))
{
    struct bank_request *r = w->request;
    struct ftp_probe x = {.probe = {.execute = execute, .attempt = attempt, .request = r},
                          .visit = w,
                          .upload_step = upload_step};
    probe_run(&x.probe);
    w->request = r;
    if (r->answer == BANK_OK) {
        warn_of_clear_text(w);
    }
}
