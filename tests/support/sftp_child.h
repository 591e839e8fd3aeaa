/* The distribution's sftp-server as a child, over a pair of sockets: a real server of
 * the codec without SSH or a network. */
#ifndef TESTS_SUPPORT_SFTP_CHILD_H
#define TESTS_SUPPORT_SFTP_CHILD_H

#include <sys/types.h>

#include "supervisor/banks/sftp/sftp_codec.h"

struct sftp_child {
    pid_t pid;
    int fd; /* -1 once it was cut. */
    struct sftp_stream stream;
    unsigned writes_left; /* Packets that may still be sent before the line is cut; 0: all. */
    unsigned writes_count;
    unsigned waits_count; /* How often an answer was awaited after something was sent. */
    bool has_sent;
    const char *remove_dir; /* NULL, or an empty directory that goes before packet remove_at. */
    unsigned remove_at;
};

/* read_only: the server refuses every change. Aborts when it can't be started: package
 * openssh-sftp-server (scripts/deps). */
void sftp_child_start(struct sftp_child *c, bool read_only);
/* Ends the connection as a broken line does; what was sent is still carried out. */
void sftp_child_cut(struct sftp_child *c);
/* Cuts and waits for the end of the server, which comes by itself. */
void sftp_child_end(struct sftp_child *c);

#endif
