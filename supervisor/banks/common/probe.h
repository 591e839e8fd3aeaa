/* The part of a probe that SFTP and FTP share: a test upload, and a search for settings that work.
 *
 * The test upload consists of the requests that a real upload sends, and the transport executes
 * them with the same code. Its rename stays in the staging directory, because the bank would
 * collect a test file from drop_dir. All functions block. */
#ifndef SUPERVISOR_BANKS_COMMON_PROBE_H
#define SUPERVISOR_BANKS_COMMON_PROBE_H

#include "shard/ports/bank.h"

/* How the server refused the request that ended a probe. */
enum probe_refusal {
    PROBE_NOT_REFUSED, /* The connection broke, or a check of ours failed. */
    PROBE_ERROR,       /* A general error, which a full disk also gives. */
    PROBE_DENIED,
    PROBE_UNSUPPORTED
};

struct probe {
    /* Execute a CREATE, STAT, RENAME, SYNC or REMOVE as for an upload. */
    enum probe_refusal (*execute)(struct probe *p, struct bank_request *step);
    /* Probe once with the settings in request, and answer it. On failure, set the fields below. */
    void (*attempt)(struct probe *p);
    struct bank_request *request;

    enum probe_refusal refusal;
    enum bank_op failed_op;  /* BANK_PROBE: the failure was outside the test upload. */
    bool is_staging_missing; /* The server has no staging_dir, and refuses to create it. */
    bool is_stored;          /* Set by execute() for a CREATE: it made a file, and did not remove it again. */
    bool has_written;        /* An attempt came as far as its test upload. */
    bool is_file_taken;      /* A test file vanished, so no other settings are tried with more of them. */
};

/* Answer p->request. If the server refuses something, end the text with settings that avoid it. */
void probe_run(struct probe *p);

/* Check that the server reports a missing file in drop_dir as missing, which every upload asks first.
 * Return false if it does not. The request is then answered. */
bool probe_check_drop(struct probe *p);

/* Return true if the attempt may write test files (strays.h). Otherwise the request is answered. */
bool probe_may_write(struct probe *p);

/* Remove a test file from staging_dir, as strays_discard() does. */
void probe_discard(struct probe *p, const char *name, bool was_created);

/* Create, rename and remove a test file with the guarantees of this class. Return false if a step
 * fails. The request is then answered with BANK_FAILED. */
bool probe_upload(struct probe *p, enum bank_class promise);

/* Answer the request with class direct, for an endpoint with rename: none. */
void probe_found_direct(struct probe *p);

#endif
