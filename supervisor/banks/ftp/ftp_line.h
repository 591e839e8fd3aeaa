/* A connection to an FTP server. The only part of the program that knows libcurl.
 *
 * A server of kind ftps is known by its certificate, for its name and by whom the endpoint or
 * the system trusts; nothing is sent before that is settled, and nothing at all in clear.
 * Secrets are read from files at each login; no text of this module holds one, not even one
 * that a server repeats. Data connections are passive and go to the address of the server.
 *
 * libcurl would make a lost connection anew by itself, in the middle of what is asked. Here it
 * may not: what was begun over one connection ends with it.
 *
 * Calling sequence: ftp_line_open(), any number of requests while ftp_line_stands(),
 * ftp_line_close(). A line belongs to one thread at a time; it may move between threads. All of
 * them block. */
#ifndef SUPERVISOR_BANKS_FTP_FTP_LINE_H
#define SUPERVISOR_BANKS_FTP_FTP_LINE_H

#include "shard/ports/bank.h"
#include "supervisor/banks/agent/bank_node.h"
#include "supervisor/banks/ftp/ftp_text.h"

struct ftp_line;

/* Connects and logs in, within s->connect_timeout_ms. NULL: nothing was done at the server but
 * trying to log in; why is a sentence for people: what was tried, what came of it, what to do.
 * s is not kept, node is. */
struct ftp_line *ftp_line_open(const struct ftp_settings *s, const struct bank_node *node, char *why,
                               size_t why_size);
void ftp_line_close(struct ftp_line *l);

/* The directory where the server put the user; "" when it does not say. */
const char *ftp_line_home(const struct ftp_line *l);
/* false: it ended, and what was asked last may have been done or not. */
bool ftp_line_stands(const struct ftp_line *l);
/* Why it ended, or why a transfer failed though it stands. Valid as long as the line. */
const char *ftp_line_why(const struct ftp_line *l);

/* In each of these, no answer for request_timeout while nothing moves ends the line. */

/* All commands, one after the other, whatever is answered: replies has one for each. Names in
 * them have no line ends. */
void ftp_line_ask(struct ftp_line *l, const char *const *commands, size_t count, struct ftp_reply *replies);

/* STOR: all of data to an absolute path, as pace_begin() gives it for r. The reply is the server's last
 * word, and no proof: one whose data connection broke may say that all is well. */
void ftp_line_store(struct ftp_line *l, const char *path, struct bank_request *r, struct span data,
                    struct ftp_reply *reply);

/* What arrives over a data connection; false: enough, which ends the line. */
typedef bool ftp_take(void *arg, struct span part);
/* RETR of an absolute path, from this byte on (REST), which must be there. */
void ftp_line_read(struct ftp_line *l, const char *path, uint64_t from, ftp_take *take, void *arg,
                   struct ftp_reply *reply);
/* CWD to an absolute path, then NLST there: replies has one for each. */
void ftp_line_names(struct ftp_line *l, const char *dir, ftp_take *take, void *arg,
                    struct ftp_reply replies[static 2]);
/* The same with LIST, whose lines have no standard form. */
void ftp_line_details(struct ftp_line *l, const char *dir, ftp_take *take, void *arg,
                      struct ftp_reply replies[static 2]);
/* Return true if ftp_line_details() was used on this line. */
bool ftp_line_has_listed_details(const struct ftp_line *l);

#endif
