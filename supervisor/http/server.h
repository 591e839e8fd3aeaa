/* The HTTP server's state. http.c admits requests, and visit.c takes their questions to the node. */
#ifndef SUPERVISOR_HTTP_SERVER_H
#define SUPERVISOR_HTTP_SERVER_H

#include "supervisor/http/http.h"
#include "supervisor/http/ui/session.h"
#include "supervisor/http/visit.h"

struct question;

struct http {
    struct http_options options;
    struct uvloop *u;
    struct loop *loop;
    struct http_port *port;
    bool is_sealed;  /* Under TLS. */
    bool is_private; /* Only this machine reaches it. */
    bool has_begun;
    bool is_leaving;
    struct task leave, give_up;
    size_t visits_count;
    struct question *open; /* All that have no answer yet. */
    struct sessions sessions;
    /* On the loop of the node. */
    struct question *head, **tail;
    struct task drain;
};

void http_questions_init(struct http *h);
/* Free the questions that have no answer yet. The server's loop must have stopped. */
void http_questions_release(struct http *h);

#endif
