/* Pages: who asks for one, and those about the whole cluster. */
#include "supervisor/http/pages/pages.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/base/zoneinfo.h"
#include "supervisor/http/http.h"
#include "supervisor/http/routes.h"
#include "supervisor/http/ui/assets.h"

/* --- What belongs to pages -------------------------------------------------------------------------- */

void http_run_asset(struct http_visit *v)
{
    const char *name = strrchr(v->route->path, '/') + 1;
    struct bytes content = BYTES_NONE;
    size_t i = 0;
    while (strcmp(ui_assets[i].name, name) != 0) {
        i++;
        CHECK(i < ui_assets_count);
    }
    bytes_append(&content, ui_assets[i].data, ui_assets[i].size);
    http_give(v, 200, v->route->type, &content);
}

void http_run_to_page(struct http_visit *v)
{
    http_give_location(v, "/ui/");
}

static void release(void *work)
{
    struct http_page *p = work;
    json_decref(p->documents);
}

static bool may_read(const json_t *ping)
{
    size_t i;
    json_t *role;
    json_array_foreach(json_object_get(ping, "roles"), i, role)
    {
        if (strcmp(json_string_value(role), "read") == 0) {
            return true;
        }
    }
    return false;
}

static void met(struct http_visit *v)
{
    struct http_page *p = http_page_of(v);
    const struct http_page_question *ping = &p->questions[0];
    p->viewer.ping = ping->document;
    if (ping->document == NULL) {
        http_fail(v, ping->err, "%s", ping->why);
    } else if (may_read(ping->document)) {
        v->route->show(v);
    } else if (v->who[0] == '\0') {
        http_send_to_login(v);
    } else {
        http_fail(v, SG_REFUSED,
                  "%s is not authorized: the console needs the role read. An admin can grant it with "
                  "'shardgate apply -f FILE'",
                  ui_text(ping->document, "caller"));
    }
}

void http_run_page(struct http_visit *v)
{
    struct http_page *p = arena_alloc(&v->arena, sizeof *p);
    struct http_page_question *ping = arena_alloc(&v->arena, sizeof *ping);
    *ping = (struct http_page_question){
        .kind = REQUEST_PING, .args = {{span_str("caller"), span_str("true")}}, .args_count = 1};
    if (v->routing_number.n != 0) {
        char *aba = arena_alloc(&v->arena, ABA_TEXT_SIZE);
        ping->args[ping->args_count++] =
            (struct request_arg){span_str("zone_of"), span_str(aba_text(v->routing_number, aba))};
    }
    p->documents = json_array();
    int64_t now_ms = loop_wall_ms(http_loop(v));
    p->viewer = (struct ui_viewer){.has_session = v->has_session,
                                   .now = time_text(now_ms, p->now),
                                   .since = time_text(now_ms - UI_PAST_MS, p->since),
                                   .now_ms = now_ms,
                                   .zone = zoneinfo_get};
    v->work = p;
    v->release = release;
    http_page_ask(v, ping, 1, met);
}

void http_page_give(struct http_visit *v, struct bytes *out)
{
    ui_end(out, &http_page_of(v)->viewer);
    http_give_page(v, 200, out);
}

bool http_page_lacks(struct http_visit *v, const struct http_page_question *q)
{
    if (q->document == NULL) {
        http_fail(v, q->err, "%s", q->why);
    }
    return q->document == NULL;
}

bool http_page_number(struct http_visit *v, const char *name, uint64_t *out)
{
    const char *text = http_page_arg(v, name);
    char *end;
    *out = strtoull(text, &end, 10);
    if (text[0] != '\0' && (strspn(text, "0123456789") != strlen(text) || *out > UI_NUMBER_MAX)) {
        http_fail(v, SG_INVALID, "%s: must be a number of at most %llu", name,
                  (unsigned long long)UI_NUMBER_MAX);
        return false;
    }
    return true;
}

struct http_page_question http_page_list(void)
{
    return (struct http_page_question){
        .kind = REQUEST_SHARDS_LIST, .args = {{span_str("day"), span_str("true")}}, .args_count = 1};
}

/* --- Of all routing numbers --------------------------------------------------------------------------- */

static void show_today(struct http_visit *v)
{
    const struct http_page *p = http_page_of(v);
    struct bytes out = BYTES_NONE;
    if (http_page_lacks(v, &p->questions[0])) {
        return;
    }
    ui_begin(&out, &p->viewer, VIEW_TODAY, "Today", "");
    ui_show_today(&out, &p->viewer, p->questions[0].document, p->count < 2 ? NULL : p->questions[1].document);
    http_page_give(v, &out);
}

void http_show_today(struct http_visit *v)
{
    struct http_page_question *q = arena_array(&v->arena, 2, sizeof *q);
    bool sees_all = json_is_true(json_object_get(http_page_of(v)->viewer.ping, "sees_all"));
    q[0] = http_page_list();
    q[1].kind = REQUEST_STATUS;
    http_page_ask(v, q, sees_all ? 2 : 1, show_today);
}

static void show_shards(struct http_visit *v)
{
    const struct http_page *p = http_page_of(v);
    const struct ui_filter filter = {.find = http_page_arg(v, "find"),
                                     .node = http_page_arg(v, "node"),
                                     .close = http_page_arg(v, "close"),
                                     .page = p->number};
    struct bytes out = BYTES_NONE;
    if (http_page_lacks(v, &p->questions[0])) {
        return;
    }
    ui_begin(&out, &p->viewer, VIEW_SHARDS, "Shards", "");
    ui_show_shards(&out, &p->viewer, p->questions[0].document, &filter);
    http_page_give(v, &out);
}

void http_show_shards(struct http_visit *v)
{
    struct http_page_question *q = arena_alloc(&v->arena, sizeof *q);
    uint64_t number;
    if (http_page_number(v, "page", &number)) {
        http_page_of(v)->number = (size_t)number;
        *q = http_page_list();
        http_page_ask(v, q, 1, show_shards);
    }
}

static void show_nodes(struct http_visit *v)
{
    const struct http_page *p = http_page_of(v);
    struct bytes out = BYTES_NONE;
    if (http_page_lacks(v, &p->questions[0]) || http_page_lacks(v, &p->questions[1])) {
        return;
    }
    ui_begin(&out, &p->viewer, VIEW_NODES, "Nodes", "");
    ui_show_nodes(&out, &p->viewer, p->questions[0].document, p->questions[1].document);
    http_page_give(v, &out);
}

void http_show_nodes(struct http_visit *v)
{
    struct http_page_question *q = arena_array(&v->arena, 2, sizeof *q);
    q[0].kind = REQUEST_NODES_LIST;
    q[1].kind = REQUEST_NODES_SHOW;
    http_page_ask(v, q, 2, show_nodes);
}
