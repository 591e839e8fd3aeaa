/* An HTTP port with nothing behind it but a function, and a client that says what it is told to. */
#ifndef TESTS_SUPPORT_WEB_H
#define TESTS_SUPPORT_WEB_H

#include <pthread.h>

#include "proto/client.h"
#include "supervisor/http/http.h"
#include "tests/support/ports.h"

struct web {
    char address[TEST_ADDRESS_SIZE];
    struct tls_identity *tls; /* NULL: in clear. Set it, and the next ones, before web_open(). */
    /* On the node's loop. What r points to must last, or lie in a. */
    void (*answer)(struct web *w, const struct request *request, struct reply *r, struct arena *a);
    size_t connections_max;               /* 0: 64. */
    uint32_t patience_ms;                 /* As in struct http_options. */
    enum request_kind keeps;              /* Requests of this kind have no answer, until web_close(). */
    uint32_t per_second;                  /* Requests of one caller; 0: any number. */
    bool knows_nobody;                    /* Every token is a stranger's. */
    bool is_public;                       /* Other machines reach it, too. */
    void *impl;                           /* Of answer. */
    const struct gateway_config *gateway; /* As in struct http_options. */
    /* The rest is the web's own. */
    struct uvloop *home;
    struct http *http;
    bool has_left;
    struct shares shares;
    pthread_mutex_t lock; /* Of the next two: the last request. */
    char who[CALLER_SIZE];
    struct bytes asked;
};

void web_open(struct web *w);
void web_close(struct web *w);
/* The node ends, and then the port in its own time, as in the daemon. web_close() is due all the same. */
void web_leave(struct web *w);
/* What the node was last asked since this was called, as text: "transfers list 231380104 from=5", "" nothing;
 * and by whom. Returns out. */
#define WEB_ASKED_SIZE 512
char *web_asked(struct web *w, char out[WEB_ASKED_SIZE], char who[CALLER_SIZE]);
/* Sends it and reads until the other side closes. */
struct bytes web_say(const struct web *w, struct span request);
/* The same under TLS, as who has this identity. Empty: he was not let in. */
struct bytes web_say_as(const struct web *w, struct tls_identity *identity, struct span request);
/* Of what they returned; 0: it is no answer. */
unsigned web_status(struct span answer);

#endif
