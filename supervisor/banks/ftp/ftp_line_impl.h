/* What a line is made of. For ftp_line.c and ftp_login.c only. */
#ifndef SUPERVISOR_BANKS_FTP_FTP_LINE_IMPL_H
#define SUPERVISOR_BANKS_FTP_FTP_LINE_IMPL_H

#include <curl/curl.h>

#include "supervisor/banks/ftp/ftp_line.h"
#include "supervisor/banks/common/pace.h"

struct ftp_line {
    CURL *curl;
    CURLM *multi;
    char host[HOST_SIZE_MAX + 3]; /* As it stands in a URL. */
    const char *scheme;
    unsigned port;
    char home[PATH_SIZE_MAX + 1];
    char error[CURL_ERROR_SIZE];
    char why[CURL_ERROR_SIZE + 64];
    bool stands;
    bool has_listed_details;

    /* Connecting. */
    int control; /* Connected, until libcurl takes it; then -1. */
    int taken;   /* The same since then; -1: it is closed. */
    const struct bank_node *node;
    struct sftp_settings server; /* How it is reached, in memory of ours: for data, too. */
    struct arena memory;
    bool may_connect;   /* The server was asked for a port for data, */
    bool is_port_known; /* and has named one. */

    /* Time. */
    bool is_login; /* All of it has one deadline. */
    uint64_t deadline_ms, timeout_ms;
    curl_off_t moved; /* Over a data connection, in both directions. */

    struct ftp_talk talk;

    /* A transfer. */
    struct pace pace;
    int data; /* The socket of a STOR, or -1. */
    ftp_take *take;
    void *take_arg;
};

#define SET(l, option, value)                                           \
    do {                                                                \
        CURLcode set_code = curl_easy_setopt((l)->curl, option, value); \
        CHECK(set_code == CURLE_OK);                                    \
    } while (0)

/* Ready to log in: until l->deadline_ms, and without a connection. */
struct ftp_line *ftp_line_new(const struct ftp_settings *s);
/* The server with this path, whatever stands in it; "": none. */
void ftp_line_url(struct ftp_line *l, const char *path);
/* What was set. Anything but CURLE_OK ends the line, with l->why. */
CURLcode ftp_line_perform(struct ftp_line *l, const char *const *commands, size_t count,
                          struct ftp_reply *replies);

#endif
