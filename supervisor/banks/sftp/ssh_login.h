/* Knowing a server and being let in. For ssh_line.c and ssh_login.c only, which share libssh. */
#ifndef SUPERVISOR_BANKS_SFTP_SSH_LOGIN_H
#define SUPERVISOR_BANKS_SFTP_SSH_LOGIN_H

#include "supervisor/banks/agent/bank_node.h"
#include "supervisor/banks/sftp/ssh_line.h"

#define SSH_WHY_SIZE 160

struct ssh_session_struct;
struct ssh_channel_struct;

struct ssh_line {
    struct ssh_session_struct *session;
    struct ssh_channel_struct *channel;
    int fd;        /* For waiting. */
    int fd_of_ssh; /* Its duplicate, which libssh works on. */
    uint64_t deadline_ms;
    uint64_t request_timeout_ms;
    char why[SSH_WHY_SIZE];
};

/* One login at work. */
struct ssh_login {
    struct ssh_line *line;
    const struct sftp_settings *settings;
    const struct bank_node *node;
    char *why;
    size_t why_size;
    char where[HOST_SIZE_MAX + 16]; /* "host port 22", for people. */
};

/* libssh never blocks here: what it can't do at once is tried again when the socket is
 * ready. false: the time is over. */
bool ssh_line_wait(struct ssh_line *l);
/* Write the last error of libssh or the server to out, as one printable line. */
void ssh_line_error_text(const struct ssh_line *l, char *out, size_t size);
/* Always false, with what libssh or the server says as the reason. */
bool ssh_login_failed(const struct ssh_login *g, const char *what, const char *advice);

/* Which methods may be agreed on. only: the one type of host key that is asked for, or NULL.
 * Before connecting. false with why. */
bool ssh_login_set_methods(const struct ssh_login *g, const char *only);
/* Is the server's key one of those that are pinned? Asked before anything secret is sent. */
bool ssh_login_knows_server(const struct ssh_login *g);
/* Its key as a line, "ssh-ed25519 AAAA..."; appended to out. */
void ssh_login_show_server(const struct ssh_login *g, struct bytes *out);
/* By the ways of settings->auth, in their order. */
bool ssh_login_do(const struct ssh_login *g);

#endif
