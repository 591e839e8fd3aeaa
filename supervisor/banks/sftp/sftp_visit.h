/* A bank request on its way through an SFTP server. Private to this folder. */
#ifndef SUPERVISOR_BANKS_SFTP_SFTP_VISIT_H
#define SUPERVISOR_BANKS_SFTP_SFTP_VISIT_H

#include "shard/ports/bank.h"
#include "supervisor/banks/common/one_folder.h"
#include "supervisor/banks/sftp/sftp_together.h"

#define SFTP_VISIT_PATH_SIZE (SFTP_PATH_SIZE_MAX + 1)

CHECK_STATIC(PATH_SIZE_MAX + 1 + ONE_FOLDER_NAME_SIZE <= SFTP_PATH_SIZE_MAX,
             "SFTP_PATH_SIZE_MAX must fit a directory and a file name");

struct sftp_visit {
    struct bank_request *request;
    struct sftp *s;
    char staging[PATH_SIZE_MAX + 1];
    char drop[PATH_SIZE_MAX + 1];
    unsigned seen_count;      /* LIST: names, whether they match or not. */
    enum sftp_status refusal; /* The last one that sftp_visit_say() reported. */
    bool is_stored;           /* CREATE made a file, and did not remove it again. */
};

void sftp_visit_answer(struct bank_request *r, enum bank_answer a, const char *text);
/* Return BANK_FAILED for a refusal that cannot have changed anything, else BANK_DOUBT. */
enum bank_answer sftp_visit_answer_for(enum sftp_status status);
/* What was tried, what the server said and what to do. A connection that broke is doubt,
 * whatever a says. */
void sftp_visit_say(struct sftp_visit *w, enum bank_answer a, enum sftp_status status, const char *what,
                    const char *where);
/* After a general refusal to write: a better text when the server's disk is full. */
void sftp_visit_explain(struct sftp_visit *w, enum bank_place place);

const char *sftp_visit_dir(const struct sftp_visit *w, enum bank_place place);
/* out has SFTP_VISIT_PATH_SIZE. */
void sftp_visit_path(const struct sftp_visit *w, enum bank_place place, const char *name, char *out);
/* false: the request is answered; key says which directory it is. */
bool sftp_visit_is_dir_there(struct sftp_visit *w, const char *key, const char *dir);
/* false: the request is answered. */
bool sftp_visit_make_staging(struct sftp_visit *w);
/* Makes last what was created, renamed or removed in dir; as the server says it. */
enum sftp_status sftp_visit_flush(struct sftp_visit *w, const char *dir);
/* The same as the sender needs it: with class hold what can't be flushed is not. */
enum sftp_status sftp_visit_flush_dir(struct sftp_visit *w, const char *dir);
enum sftp_status sftp_visit_judge_flush(const struct sftp_visit *w, enum sftp_status status);
/* Return true below class full, where the request relies on no flush and no atomic rename. */
bool sftp_visit_is_best_effort(const struct sftp_visit *w);
bool sftp_visit_flushes_files(const struct sftp_visit *w);
/* By the best rename that the server has; only an atomic one where the sender relies on it. */
enum sftp_status sftp_visit_rename(struct sftp_visit *w, const char *from, const char *to);

/* Answer BANK_LIST, BANK_READ and BANK_CLOSE. */
void sftp_visit_list(struct sftp_visit *w);
void sftp_visit_read(struct sftp_visit *w);
void sftp_visit_close(struct sftp_visit *w);

/* BANK_CREATE with BANK_WRITE, and BANK_PROBE; both answer the request. The probe executes its
 * test upload with upload_step. */
void sftp_visit_create(struct sftp_visit *w);
void sftp_visit_probe(struct sftp_visit *w, void (*upload_step)(struct sftp_visit *w));

#endif
