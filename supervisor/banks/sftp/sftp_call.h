/* Packets of SFTP and requests that wait for their answers. For sftp_codec.c and
 * sftp_together.c only. */
#ifndef SUPERVISOR_BANKS_SFTP_SFTP_CALL_H
#define SUPERVISOR_BANKS_SFTP_SFTP_CALL_H

#include "supervisor/banks/sftp/sftp_codec.h"

/* draft-ietf-secsh-filexfer-02, and OpenSSH's PROTOCOL for the extensions. */
enum {
    FXP_INIT = 1,
    FXP_VERSION = 2,
    FXP_OPEN = 3,
    FXP_CLOSE = 4,
    FXP_READ = 5,
    FXP_WRITE = 6,
    FXP_LSTAT = 7,
    FXP_FSTAT = 8,
    FXP_FSETSTAT = 10,
    FXP_OPENDIR = 11,
    FXP_READDIR = 12,
    FXP_REMOVE = 13,
    FXP_MKDIR = 14,
    FXP_REALPATH = 16,
    FXP_STAT = 17,
    FXP_RENAME = 18, /* Two steps at OpenSSH: only where a file is pushed once in its life. */
    FXP_STATUS = 101,
    FXP_HANDLE = 102,
    FXP_DATA = 103,
    FXP_NAME = 104,
    FXP_ATTRS = 105,
    FXP_EXTENDED = 200,
    FXP_EXTENDED_REPLY = 201
};

/* A request that was sent; the caller's, until it is done. */
struct sftp_call {
    struct sftp_call *next;
    uint32_t id;
    uint8_t wants; /* Kind of a good answer beside a status; 0: SFTP_OK is. */
    bool is_done;
    enum sftp_status status;
    void (*take)(struct sftp_call *c, struct span *body); /* Sets body->p to NULL when it is malformed. */
    void *out;
    size_t size; /* Of out, where it may be filled in part; then what it was filled with. */
};

/* Marks the connection as one that nothing can be asked over any more. The first reason stays. */
enum sftp_status sftp_broken(struct sftp *s, const char *why);

/* Fields of a packet from the front of *in. Past its end, in->p is NULL from then on and
 * what comes out is 0 or empty. */
struct span sftp_take(struct span *in, size_t n);
uint32_t sftp_take_u32(struct span *in);
uint64_t sftp_take_u64(struct span *in);
struct span sftp_take_string(struct span *in);

/* Fields of the packet that is being made. */
void sftp_put_u32(struct sftp *s, uint32_t v);
void sftp_put_u64(struct sftp *s, uint64_t v);
void sftp_put_string(struct sftp *s, struct span v);
void sftp_put_path(struct sftp *s, const char *path);
void sftp_put_handle(struct sftp *s, const struct sftp_handle *h);

/* word is the id, or the version. */
void sftp_packet_begin(struct sftp *s, uint8_t kind, uint32_t word);
void sftp_packet_send(struct sftp *s);
/* The next packet: its kind, and body as all that follows it, valid until the next one.
 * false: the connection is broken. */
bool sftp_packet_receive(struct sftp *s, uint8_t *kind, struct span *body);

/* A request: begin (kind, or the name of an extension), its fields, then send and wait, or
 * ask, which is both. c must stay in place until it was waited for. */
void sftp_call_begin(struct sftp *s, struct sftp_call *c, uint8_t kind);
void sftp_extended_begin(struct sftp *s, struct sftp_call *c, const char *name);
void sftp_call_send(struct sftp *s, struct sftp_call *c);
enum sftp_status sftp_call_wait(struct sftp *s, struct sftp_call *c);
enum sftp_status sftp_call_ask(struct sftp *s, struct sftp_call *c);

/* The requests of sftp_codec.h, sent and not waited for. What out points to must stay, too. */
void sftp_create_send(struct sftp *s, struct sftp_call *c, const char *path, uint32_t permissions,
                      struct sftp_handle *out);
void sftp_open_send(struct sftp *s, struct sftp_call *c, const char *path, struct sftp_handle *out);
void sftp_close_send(struct sftp *s, struct sftp_call *c, const struct sftp_handle *h);
void sftp_fsync_send(struct sftp *s, struct sftp_call *c, const struct sftp_handle *h);
void sftp_fstat_send(struct sftp *s, struct sftp_call *c, const struct sftp_handle *h,
                     struct sftp_attrs *out);
void sftp_lstat_send(struct sftp *s, struct sftp_call *c, const char *path, struct sftp_attrs *out);
void sftp_stat_send(struct sftp *s, struct sftp_call *c, const char *path, struct sftp_attrs *out);
void sftp_set_mode_send(struct sftp *s, struct sftp_call *c, const struct sftp_handle *h,
                        uint32_t permissions);

#endif
