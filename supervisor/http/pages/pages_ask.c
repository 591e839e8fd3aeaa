#include "supervisor/http/pages/pages.h"

#include "supervisor/verbs/views/view.h"

struct http_page *http_page_of(struct http_visit *v)
{
    return v->work;
}

static void go_on(struct http_visit *v);

static void answered(struct http_visit *v, const struct reply *r, size_t number)
{
    struct http_page *p = http_page_of(v);
    struct http_page_question *q = &p->questions[number];
    json_t *document = r->err == SG_OK ? json_loadb((const char *)r->json.p, r->json.n, 0, NULL) : NULL;
    q->err = r->err != SG_OK ? r->err : document == NULL ? SG_CORRUPT : SG_OK;
    if (document != NULL) {
        q->document = document;
        view_append(p->documents, document);
    } else {
        q->why = r->err == SG_OK
                     ? "the console cannot read the node's response. Reload the page, or try another node"
                     : arena_cstr(&v->arena, r->text);
    }
    p->open--;
    go_on(v);
}

static void go_on(struct http_visit *v)
{
    struct http_page *p = http_page_of(v);
    while (p->asked < p->count && p->open < UI_INFLIGHT_MAX) {
        struct http_page_question *q = &p->questions[p->asked];
        const struct request r = {.kind = q->kind,
                                  .routing_number = q->shard,
                                  .timeout_ms = UI_PATIENCE_MS,
                                  .args = q->args,
                                  .args_count = q->args_count};
        p->open++;
        http_ask(v, &r, answered, p->asked++);
    }
    if (p->open == 0) {
        p->done(v);
    }
}

void http_page_ask(struct http_visit *v, struct http_page_question *questions, size_t count,
                   void (*done)(struct http_visit *v))
{
    struct http_page *p = http_page_of(v);
    p->questions = questions;
    p->count = count;
    p->asked = 0;
    p->done = done;
    go_on(v);
}

const char *http_page_arg(struct http_visit *v, const char *name)
{
    for (size_t i = 0; i < v->target.args_count; i++) {
        if (span_is(v->target.args[i].name, name)) {
            return arena_cstr(&v->arena, v->target.args[i].value);
        }
    }
    return "";
}
