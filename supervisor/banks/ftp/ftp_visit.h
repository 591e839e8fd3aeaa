/* A bank request on its way through an FTP server. Private to this folder. */
#ifndef SUPERVISOR_BANKS_FTP_FTP_VISIT_H
#define SUPERVISOR_BANKS_FTP_FTP_VISIT_H

#include "shard/ports/bank.h"
#include "supervisor/banks/common/one_folder.h"
#include "supervisor/banks/ftp/ftp_line.h"

#define FTP_VISIT_PATH_SIZE (FTP_PATH_SIZE_MAX + 1)
#define FTP_COMMAND_SIZE (FTP_VISIT_PATH_SIZE + 8)

CHECK_STATIC(2 * PATH_SIZE_MAX + 2 + ONE_FOLDER_NAME_SIZE <= FTP_PATH_SIZE_MAX,
             "FTP_PATH_SIZE_MAX must fit the home directory, a directory and a file name");

struct ftp_visit {
    struct bank_request *request;
    struct ftp_line *line; /* NULL after it ended and could not be made anew. */
    const struct bank_node *node;
    char staging[FTP_VISIT_PATH_SIZE]; /* Absolute. */
    char drop[FTP_VISIT_PATH_SIZE];
    struct ftp_reply refusal; /* The last one that ftp_visit_say() reported. */
    bool is_rename_refused;   /* That reply was to RNFR or RNTO. */
    bool is_stored;           /* A STOR may have made a file, which was not removed again. */
};

/* What a request leaves behind where nothing else is said: BANK_DOUBT, and the line may have ended. */
void ftp_work(struct ftp_visit *w);

/* The line, made anew when it ended, for what must be seen or taken away after a failure. false:
 * there is none. */
bool ftp_visit_again(struct ftp_visit *w);

const char *ftp_visit_dir(const struct ftp_visit *w, enum bank_place place);
/* Write the absolute path of a file to out, which has FTP_VISIT_PATH_SIZE bytes. */
void ftp_visit_path(const struct ftp_visit *w, enum bank_place place, const char *name, char *out);
bool ftp_visit_is_connected(const struct ftp_visit *w);
void ftp_visit_answer(struct bank_request *r, enum bank_answer a, const char *text);
/* What was tried, what the server said and what to do; without an answer of its own it is doubt,
 * whatever a says. */
void ftp_visit_say(struct ftp_visit *w, enum bank_answer a, const struct ftp_reply *reply, const char *what,
                   const char *where);

/* Send one command about an absolute path. The reply has code 0 if there is no connection. */
struct ftp_reply ftp_visit_ask_path(struct ftp_visit *w, const char *verb, const char *path);
/* One command, "SIZE /in/name". */
struct ftp_reply ftp_visit_ask(struct ftp_visit *w, const char *command, enum bank_place place,
                               const char *name);
/* Like ftp_line_names(), also for a server that refuses NLST in an empty directory. May reconnect. */
void ftp_visit_names(struct ftp_visit *w, const char *dir, ftp_take *take, void *arg,
                     struct ftp_reply replies[static 2]);
/* Sets the answer: BANK_OK with the size, BANK_ABSENT, or what hinders. */
void ftp_visit_look(struct ftp_visit *w, enum bank_place place, const char *name);
/* A new file, of the right size. false: the request is answered, and nothing of it is left as far as
 * that is known. */
bool ftp_visit_store(struct ftp_visit *w, enum bank_place place, const char *name, struct span data);
/* RNFR and RNTO. */
void ftp_visit_rename(struct ftp_visit *w, enum bank_place from, const char *name, enum bank_place to,
                      const char *to_name, struct ftp_reply replies[static 2]);
/* Is it a directory that can be gone to? If not, staging is made, where drop_dir is there. false: the
 * request is answered. */
bool ftp_visit_staging(struct ftp_visit *w);
bool ftp_visit_drop(struct ftp_visit *w);

/* Answer a BANK_PROBE. Its test upload is executed with upload_step. */
void ftp_visit_probe(struct ftp_visit *w, void (*upload_step)(struct ftp_visit *w));

#endif
