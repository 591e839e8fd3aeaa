/* SFTP version 3, a client's part, over any pair of functions that write and read.
 *
 * What the upload protocol needs and no packaged library sends: posix-rename and
 * fsync, exclusive creation, several writes under way at once, never more in one
 * than the server's own limits allow. Nothing here knows SSH, sockets or time.
 *
 * Calling sequence: sftp_init(), sftp_begin(), any requests, sftp_release(). One
 * thread at a time. Every function waits for the answer; how long is the stream's
 * business, which fails when it has waited enough.
 *
 * What the server sends is a stranger's: lengths, ids and kinds are checked before
 * they are used, and no answer makes this take more memory than one packet. An
 * answer that makes no sense ends the connection (SFTP_BROKEN), because what comes
 * behind it could be taken for the answer to something else. */
#ifndef SUPERVISOR_BANKS_SFTP_SFTP_CODEC_H
#define SUPERVISOR_BANKS_SFTP_SFTP_CODEC_H

#include <stdbool.h>

#include "proto/base/bytes.h"
#include "proto/base/limits.h"

/* Both block. After a failure neither is called again. */
struct sftp_stream {
    /* All n bytes. false: failed, and nobody knows how many went. */
    bool (*write)(void *impl, const void *p, size_t n);
    /* At least one byte, at most n; how many. 0: failed, or the other side ended it. */
    size_t (*read)(void *impl, void *p, size_t n);
    void *impl;
    void (*answered)(void *impl); /* NULL, or called after each whole answer: for who counts time. */
};

enum sftp_status {
    SFTP_OK,
    SFTP_EOF,
    SFTP_NO_SUCH_FILE,
    SFTP_PERMISSION_DENIED,
    SFTP_FAILURE, /* Also what OpenSSH says of a name that exists, a full disk, another file system. */
    SFTP_BAD_MESSAGE,
    SFTP_UNSUPPORTED,
    SFTP_OTHER,  /* A status with another number. */
    SFTP_BROKEN, /* No answer, or none that can be understood: what was asked may have been done or not. */
};

/* What the server can do beside version 3. */
enum sftp_extension {
    SFTP_POSIX_RENAME = 1,
    SFTP_FSYNC = 2,
    SFTP_STATVFS = 4,
    SFTP_LIMITS = 8,
};

struct sftp_call;

struct sftp_handle {
    uint8_t p[SFTP_HANDLE_SIZE_MAX];
    uint32_t n;
};

struct sftp {
    struct sftp_stream stream;
    struct sftp_call *calls; /* Sent and not answered, in order. */
    uint32_t next_id;
    unsigned extensions;  /* enum sftp_extension */
    uint32_t write_bytes; /* The most in one WRITE, and in one READ. */
    uint32_t read_bytes;
    uint32_t packet_bytes; /* The longest packet that the server takes. */
    bool is_broken;
    char text[SFTP_TEXT_SIZE]; /* Of the last status that was not SFTP_OK: the server's words, printable.
                                * Of SFTP_BROKEN: ours. */
    struct bytes out, in;
    bool has_open_file; /* A read has left open_file open for a later request. */
    struct sftp_handle open_file;
};

struct sftp_attrs {
    bool has_size, has_permissions;
    uint64_t size_bytes;
    uint32_t permissions; /* As st_mode. */
    int64_t changed_s;    /* Unix time; 0: not told. */
};

struct sftp_space {
    uint64_t block_bytes, free_blocks; /* What this user may still fill. */
    uint64_t file_system_id;
    bool is_read_only;
};

void sftp_init(struct sftp *s, struct sftp_stream stream);
/* Sends nothing: the end of the stream closes what was open. */
void sftp_release(struct sftp *s);

/* INIT, then what the server's limits are. SFTP_OK or SFTP_BROKEN: text says what is
 * wrong with the server. */
enum sftp_status sftp_begin(struct sftp *s);

/* Paths are the server's, at most SFTP_PATH_SIZE_MAX bytes (CHECK). Anything but
 * SFTP_OK and SFTP_BROKEN: the server says that it did nothing. */
enum sftp_status sftp_create(struct sftp *s, const char *path, uint32_t permissions, struct sftp_handle *out);
/* For reading; OpenSSH opens a directory, too, which is the way to flush it. */
enum sftp_status sftp_open(struct sftp *s, const char *path, struct sftp_handle *out);
enum sftp_status sftp_open_dir(struct sftp *s, const char *path, struct sftp_handle *out);
/* The next names of a directory that was opened, each given to take() with whether it is surely one of a
 * directory; SFTP_EOF after the last. */
typedef void sftp_take_name(void *arg, struct span name, bool is_dir);
enum sftp_status sftp_read_dir(struct sftp *s, const struct sftp_handle *h, sftp_take_name *take, void *arg);
enum sftp_status sftp_close(struct sftp *s, const struct sftp_handle *h);
/* The bytes from offset on, fewer than n (*got) only where the file ends. */
enum sftp_status sftp_read(struct sftp *s, const struct sftp_handle *h, uint64_t offset, uint8_t *room,
                           size_t n, size_t *got);
enum sftp_status sftp_lstat(struct sftp *s, const char *path, struct sftp_attrs *out);
/* Follows symbolic links. */
enum sftp_status sftp_stat(struct sftp *s, const char *path, struct sftp_attrs *out);
enum sftp_status sftp_remove(struct sftp *s, const char *path);
/* That of version 3, which nobody promises to be atomic; onto a name that is there it fails. */
enum sftp_status sftp_rename(struct sftp *s, const char *from, const char *to);
enum sftp_status sftp_mkdir(struct sftp *s, const char *path, uint32_t permissions);
/* The path without links and dots, final zero included, cut to size. */
enum sftp_status sftp_realpath(struct sftp *s, const char *path, char *out, size_t size);

/* Where the server did not offer the extension: SFTP_UNSUPPORTED, and nothing is sent. */
enum sftp_status sftp_posix_rename(struct sftp *s, const char *from, const char *to);
enum sftp_status sftp_fsync(struct sftp *s, const struct sftp_handle *h);
enum sftp_status sftp_statvfs(struct sftp *s, const char *path, struct sftp_space *out);

bool sftp_is_dir(const struct sftp_attrs *a);

#endif
