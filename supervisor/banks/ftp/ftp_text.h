/* What FTP servers write: pure reading of it, of whatever length and content. */
#ifndef SUPERVISOR_BANKS_FTP_FTP_TEXT_H
#define SUPERVISOR_BANKS_FTP_FTP_TEXT_H

#include <stdbool.h>

#include "proto/base/bytes.h"
#include "proto/base/limits.h"

/* The last line of an answer. */
struct ftp_reply {
    int code;                 /* 200 to 599; 0: none came. */
    char text[FTP_TEXT_SIZE]; /* What follows the code, printable. */
    bool is_asked;            /* The command was sent. */
};

/* One line of an answer, its end included: is it the last of a final one? Not so "213-..." in the
 * middle and "150 ..." before a transfer. */
bool ftp_reply_read(struct span line, struct ftp_reply *out);
/* The path in an answer to PWD, "257 "/in" is ...": quotes in it are doubled. false: there is none. */
bool ftp_path_read(const char *text, char *out, size_t size);

/* Did the server do what it was asked? */
static inline bool ftp_is_done(const struct ftp_reply *r)
{
    return r->code >= 200 && r->code < 300;
}

/* What goes back and forth over a control connection, to tell the answers to what is asked from
 * those to a library's own commands. Each command has one final answer, in the order of the commands:
 * so it stays right where the library itself is a step behind, as after a refused transfer. */
struct ftp_talk {
    const char *const *commands; /* What is asked, in this order, and where the answers go. */
    struct ftp_reply *replies;
    size_t count, at;
    struct ftp_reply
        *waiting[FTP_WAITING_MAX]; /* Sent and not answered, the oldest first; NULL: a library's own. */
    size_t waiting_count;
    bool is_lost;  /* More waited than is kept: nothing is known any more. */
    bool is_ascii; /* The type of transfers that was set last. */
};
/* Forgets what was before, except the type. */
void ftp_talk_begin(struct ftp_talk *t, const char *const *commands, size_t count, struct ftp_reply *replies);
/* One line that was sent, and one that came. */
void ftp_talk_sent(struct ftp_talk *t, struct span line);
void ftp_talk_came(struct ftp_talk *t, struct span line);
/* All that was sent is answered. */
static inline bool ftp_talk_is_even(const struct ftp_talk *t)
{
    return t->waiting_count == 0 && !t->is_lost;
}

/* The text of an answer to SIZE: digits, perhaps with something behind a blank. */
bool ftp_size_read(const char *text, uint64_t *out);

/* The same to MDTM, "20261224134500" in UTC, perhaps with fractions: Unix time in ms. 0: it is none. */
int64_t ftp_time_read(const char *text);

/* Return true if a line of a LIST is a total or a directory. Any other line may be a file. */
bool ftp_details_is_no_file(struct span line);

/* A listing of names (NLST), as it arrives in parts. */
struct ftp_names {
    void (*take)(void *arg, struct span name); /* Each without its directory, if the server writes one. */
    void *arg;
    bool has_details; /* Set for a LIST: take() gets whole lines, and the start of one that does not fit. */
    char line[FTP_LINE_SIZE_MAX];
    size_t n;
    bool is_long; /* The line at hand does not fit: none of ours, and left out. */
};
void ftp_names_take(struct ftp_names *names, struct span part);
/* After the last part: a last line may have no end. */
void ftp_names_end(struct ftp_names *names);

#endif
