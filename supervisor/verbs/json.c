#include "supervisor/verbs/json.h"
#include "supervisor/base/json_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/node/requests/rights.h"

/* Takes the document; free() gives the text back to jansson's own allocator. */
static char *compact(json_t *document)
{
    CHECK(document != NULL);
    char *text = json_text(document, JSON_COMPACT);
    json_decref(document);
    CHECK(text != NULL);
    return text;
}

void call_document(struct call *c, json_t *document)
{
    char *json = compact(document);
    call_json(c, span_str(json));
    free(json);
}

void call_document_told(struct call *c, json_t *document, struct span text)
{
    char *json = compact(document);
    const struct reply r = {.err = SG_OK, .text = text, .json = span_str(json)};
    call_reply(c, &r);
    free(json);
}

json_t *texts_json(const struct span *texts, size_t count)
{
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        view_append(list, view_text(texts[i]));
    }
    return list;
}

json_t *lines_json(struct span text)
{
    json_t *list = json_array();
    while (text.n > 0) {
        const uint8_t *end = memchr(text.p, '\n', text.n);
        size_t n = end == NULL ? text.n : (size_t)(end - text.p);
        view_append(list, view_text(span_of(text.p, n)));
        n += end == NULL ? 0 : 1;
        text = span_of(text.p + n, text.n - n);
    }
    return list;
}

static const char *view_node_name(void *impl, uint64_t id)
{
    const struct founder *f = node_founder(impl, id);
    return f == NULL ? NULL : f->name;
}

bool call_view_init(struct call *c, struct call_view *v, struct lane *lane, uint64_t group)
{
    uint64_t limit;

    if (!call_number(c, "limit", LIST_ROWS_DEFAULT, &limit)) {
        return false;
    }
    if (limit < 1 || limit > LIST_ROWS_MAX) {
        call_fail(c, SG_INVALID, "limit: %llu is out of range. Use 1 to %d", (unsigned long long)limit,
                  LIST_ROWS_MAX);
        return false;
    }
    memset(v, 0, sizeof *v);
    v->kv = lane->kv;
    v->keys = c->node->keys;
    v->rows.group = group;
    v->view = (struct view){.routing_number = c->request.routing_number,
                            .reveal = call_flag(c, "reveal"),
                            .limit = limit,
                            .node = c->node->self->name,
                            .now_ms = loop_wall_ms(lane->loop),
                            .zone = c->node->options.zone,
                            .zone_impl = c->node->options.zone_impl,
                            .batch_cache = c->node->batch_cache,
                            .node_name = view_node_name,
                            .impl = c->node};
    return true;
}

enum sg_err call_view_begin(struct call_view *v)
{
    struct kv_txn *txn;
    enum sg_err err = kv_begin(v->kv, false, &txn);

    if (err != SG_OK) {
        v->view.err = err;
        (void)snprintf(v->view.why, sizeof v->view.why,
                       "cannot read this node's store (its database). Try another node");
        return err;
    }
    rows_init(&v->rows, v->kv, txn, v->rows.group);
    v->rows.keys = v->keys;
    v->view.rows = &v->rows;
    return SG_OK;
}

void call_view_end(struct call_view *v)
{
    rows_release(&v->rows);
    kv_abort(v->kv, v->rows.txn);
}

bool call_number(struct call *c, const char *name, uint64_t fallback, uint64_t *out)
{
    struct span text = request_arg(&c->request, name);
    char digits[21];
    char *end;

    *out = fallback;
    if (text.n == 0) {
        return true;
    }
    *out = strtoull(span_cstr(text, digits, sizeof digits), &end, 10);
    if (text.n >= sizeof digits || digits[0] < '0' || digits[0] > '9' || *end != '\0') {
        call_fail(c, SG_INVALID, "%s: %s is not a number", name, digits);
        return false;
    }
    return true;
}

bool call_flag(const struct call *c, const char *name)
{
    return request_flag(&c->request, name);
}

uint64_t verb_file_number(struct call *c, struct lane_slot *s)
{
    struct call_view v;
    uint64_t number = 0;

    if (!call_view_init(c, &v, s->lane, s->group)) {
        return 0;
    }
    if (call_view_begin(&v) == SG_OK) {
        number = view_file_number(&v.view, request_arg(&c->request, "file"));
        call_view_end(&v);
    }
    if (number == 0) {
        call_fail(c, v.view.err, "%s", v.view.why);
    }
    return number;
}

void console_add_zone(const struct call *c, json_t *answer)
{
    struct aba number;
    struct sight sight;

    if (c->node->model == NULL || (c->roles & (1u << RIGHT_READ | 1u << RIGHT_ADMIN)) == 0 ||
        aba_parse(request_arg(&c->request, "zone_of"), &number, NULL) != SG_OK) {
        return;
    }
    const struct catalog_shard *shard = catalog_model_shard(c->node->model, number);
    rights_sight(c, &sight);
    if (shard != NULL && sight_has(&sight, number)) {
        view_add(answer, "zone", view_text(shard->settings.zone));
    }
}
