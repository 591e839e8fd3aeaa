/* Requests of SFTP that are under way together, so that a far server costs one round trip for
 * several of them.
 *
 * A server answers those about one file as if they had been asked one after the other (the
 * protocol's draft, 4.1). What must be known before something else may be asked is still waited for:
 * no flush before every write was acknowledged. */
#ifndef SUPERVISOR_BANKS_SFTP_SFTP_TOGETHER_H
#define SUPERVISOR_BANKS_SFTP_SFTP_TOGETHER_H

#include "supervisor/banks/sftp/sftp_codec.h"

/* A file's data, of which many parts may be under way. Each function that answers a status says that of
 * the first part that was refused; then any of the data may be written. */
struct sftp_writer;
/* h is borrowed until the end. */
struct sftp_writer *sftp_writer_new(struct sftp *s, const struct sftp_handle *h);
/* Sends data; waits only where too many parts are without an answer. */
enum sftp_status sftp_writer_put(struct sftp_writer *w, uint64_t offset, struct span data);
/* Waits until all that was sent is acknowledged. */
enum sftp_status sftp_writer_settle(struct sftp_writer *w);
/* The same, and frees w. */
enum sftp_status sftp_writer_end(struct sftp_writer *w);
/* All of data from offset on, acknowledged. */
enum sftp_status sftp_write(struct sftp *s, const struct sftp_handle *h, uint64_t offset, struct span data);

/* A look at a file that is worth nothing without its directory: STAT of dir, LSTAT of
 * path, STAT of dir again, under way together. A directory that was not there before
 * or after makes "no such file" of no meaning. */
struct sftp_look {
    enum sftp_status before, file, after;
    struct sftp_attrs dir_before, attrs, dir_after;
};
/* SFTP_BROKEN unless all three were answered. */
enum sftp_status sftp_look(struct sftp *s, const char *dir, const char *path, struct sftp_look *out);

/* sftp_create() of path and sftp_open() of the directory that it lies in, to flush it later.
 * *dir_status is that of the second; where one of them is refused the other may stand. */
enum sftp_status sftp_create_in(struct sftp *s, const char *dir, const char *path, uint32_t permissions,
                                struct sftp_handle *file, struct sftp_handle *dir_handle,
                                enum sftp_status *dir_status);

/* The end of a file whose every write was acknowledged. */
struct sftp_end {
    /* What is wanted. */
    uint32_t permissions;          /* Set whatever the server's umask; 0: as they are. */
    bool is_flushed;               /* fsync of the file. */
    bool is_measured;              /* FSTAT before the close. */
    const char *path;              /* Looked at when it is closed; NULL: not. */
    const struct sftp_handle *dir; /* Flushed and closed, too; NULL: there is none. */
    /* What came of each; SFTP_OK where it was not wanted. */
    enum sftp_status set, flushed, by_handle, closed, by_name, dir_flushed;
    struct sftp_attrs handle_attrs, name_attrs;
    char text[SFTP_TEXT_SIZE]; /* The server's words to the first that was refused. */
};
/* SFTP_OK: all were answered. */
enum sftp_status sftp_finish(struct sftp *s, const struct sftp_handle *file, struct sftp_end *e);

/* Makes last what was created, renamed or removed in these directories, at most SFTP_DIRS_MAX; each has
 * its status, and s->text is the server's word to the last that was refused. SFTP_BROKEN unless all
 * were answered. */
enum sftp_status sftp_flush_dirs(struct sftp *s, const char *const *dirs, size_t count,
                                 enum sftp_status *statuses);

#endif
