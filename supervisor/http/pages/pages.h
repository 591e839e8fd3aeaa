/* What a page is made of: documents that the node is asked for, several at a time. */
#ifndef SUPERVISOR_HTTP_PAGES_PAGES_H
#define SUPERVISOR_HTTP_PAGES_PAGES_H

#include "supervisor/http/ui/views.h"
#include "supervisor/http/visit.h"

#define HTTP_PAGE_ARGS 3

struct http_page_question {
    enum request_kind kind;
    struct aba shard; /* 0: none. */
    struct request_arg args[HTTP_PAGE_ARGS];
    size_t args_count;
    /* The answer; NULL: none, and err and why say why not. They last until the visit is over. */
    const json_t *document;
    enum sg_err err;
    const char *why;
};

struct http_page {
    struct ui_viewer viewer;
    char now[TIME_TEXT_SIZE], since[TIME_TEXT_SIZE]; /* As the viewer has them. */
    json_t *documents; /* All that were given, so that views may point into them. */
    struct http_page_question *questions;
    size_t count, asked, open;
    void (*done)(struct http_visit *v);
    /* Of a page about several routing numbers: the list, and those of it that are shown. */
    const json_t *list;
    size_t number; /* Of the page, from 0. */
    bool has_next;
    struct ui_shard *shards;
    struct aba *numbers;
    size_t shards_count;
};

/* The visit's page, from http_run_page() on. */
struct http_page *http_page_of(struct http_visit *v);
/* questions lie in the visit's arena. done is called once all have been answered, well or not; at once if there is none. */
void http_page_ask(struct http_visit *v, struct http_page_question *questions, size_t count,
                   void (*done)(struct http_visit *v));
/* All routing numbers that the visitor may see, and how their day is. */
struct http_page_question http_page_list(void);
/* An argument of the visit; "": it was not given. */
const char *http_page_arg(struct http_visit *v, const char *name);
/* The same as a number from 0; false: it is none, and the visit has been answered. */
MUST_USE bool http_page_number(struct http_visit *v, const char *name, uint64_t *out);
/* Was there no answer? Then why not has been said to the visitor, as there is nothing to show. */
MUST_USE bool http_page_lacks(struct http_visit *v, const struct http_page_question *q);
/* out has the view; what stands below it is added. */
void http_page_give(struct http_visit *v, struct bytes *out);

#endif
