/* GET /v1/events: what happens, as Server-Sent Events: of one routing number, or of all that this node has a replica of
 * and the caller may see.
 *
 * Replicas answer, not leaders: which of them have applied something is asked every HTTP_STREAM_LOOK_MS, and only of
 * those what it was. Questions are under way only while the connection is left alone, so that nobody is gone when
 * their answers come. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/loop.h"
#include "proto/base/mem.h"
#include "shard/state/rows/event.h"
#include "supervisor/http/http.h"
#include "supervisor/http/routes.h"
#include "supervisor/verbs/views/view.h"
#include "supervisor/base/json_text.h"

#define TYPE_EVENTS "text/event-stream"
#define LIST_SHARE 9 /* A list of many routing numbers is work: a tenth of the time, at most. */
#define THE_LAST \
    "9223372036854775807" /* Behind it there is nothing, but the answer says which is the newest. */

struct source {
    struct aba shard;
    uint64_t cursor;
    uint64_t applied;
    bool is_known; /* cursor is. */
    bool is_due;   /* Something may be behind it. */
    bool is_late;  /* It was not there at first, or still empty. */
};

struct stream {
    struct http_visit *visit;
    struct loop *loop;
    struct task look;
    struct source *sources; /* Ascending by routing number, as they are listed. */
    size_t count;
    unsigned open; /* Questions. */
    struct bytes out;
    uint64_t said_ms;
    uint64_t listed_ms, took_ms; /* The last list: asked for then, and so long. */
    struct aba only;             /* 0: all. */
    struct source resumed;       /* Where the caller was when he lost an earlier one. */
    struct hook_settings wanted;
    struct span kind;
    char begun[TIME_TEXT_SIZE];
    bool is_begun;
};

static void release(void *work)
{
    struct stream *s = work;
    if (http_loop(s->visit) != NULL) {
        loop_cancel(s->loop, &s->look);
    }
    bytes_release(&s->out);
    mem_free(s->sources);
}

static void pump(struct stream *s);

/* From now on drained() says when there is room. */
static void begin(struct stream *s)
{
    s->is_begun = true;
    http_stream(s->visit->x, TYPE_EVENTS);
}

/* --- What happened ------------------------------------------------------------------------------------ */

static uint64_t number_of(const json_t *o, const char *key)
{
    json_int_t n = json_integer_value(json_object_get(o, key));
    return n > 0 ? (uint64_t)n : 0;
}

/* A routing number that comes later is new, or its replica has moved here with all that ever happened. */
static bool is_news(const struct stream *s, const struct source *from, const json_t *event)
{
    const char *time = json_string_value(json_object_get(event, "time"));
    return !from->is_late || time == NULL || strcmp(time, s->begun) >= 0;
}

static void say(struct stream *s, const struct source *from, json_t *event)
{
    char aba[ABA_TEXT_SIZE];
    const char *kind = json_string_value(json_object_get(event, "kind"));
    if (kind == NULL || !hook_wants(&s->wanted, span_str(kind)) || !is_news(s, from, event)) {
        return;
    }
    view_add(event, "routing_number", json_string(aba_text(from->shard, aba)));
    char *text = json_text(event, JSON_COMPACT);
    CHECK(text != NULL);
    bytes_printf(&s->out, "id: %s-%" PRIu64 "\n", aba, number_of(event, "cursor"));
    if (!s->visit->route->is_page) { /* A page wants to know that there is something, whatever its name. */
        bytes_printf(&s->out, "event: %s\n", kind);
    }
    bytes_printf(&s->out, "data: %s\n\n", text);
    free(text); /* jansson's own allocator. */
}

static void on_events(struct http_visit *v, const struct reply *r, size_t number)
{
    struct stream *s = v->work;
    struct source *from = &s->sources[number];
    json_t *o = r->err == SG_OK ? json_loadb((const char *)r->json.p, r->json.n, 0, NULL) : NULL;
    s->open--;
    if (o != NULL && !from->is_known) {
        from->cursor = number_of(o, "last");
        from->is_known = true;
        from->is_late = from->cursor == 0;
    } else if (o != NULL) {
        size_t i;
        json_t *event;
        json_array_foreach(json_object_get(o, "events"), i, event)
        {
            say(s, from, event);
        }
        from->cursor = number_of(o, "next") > from->cursor ? number_of(o, "next") : from->cursor;
        from->is_due = from->is_due || json_is_true(json_object_get(o, "more"));
    }
    if (o == NULL) {
        from->applied = 0; /* It is asked again after the next list. */
    }
    json_decref(o);
    if (s->is_begun) {
        pump(s);
    } else if (r->err == SG_OK) {
        begin(s);
    } else {
        http_give_reply(v, r);
    }
}

static void ask_events(struct stream *s, size_t i)
{
    struct source *from = &s->sources[i];
    char cursor[24];
    (void)snprintf(cursor, sizeof cursor, "%" PRIu64, from->cursor);
    struct request_arg args[] = {{span_str("from"), span_str(from->is_known ? cursor : THE_LAST)},
                                 {span_str("stale"), span_str("true")}};
    const struct request r = {
        .kind = REQUEST_EVENTS, .routing_number = from->shard, .args = args, .args_count = 2};
    from->is_due = false;
    s->open++;
    http_ask(s->visit, &r, on_events, i);
}

/* Asks whoever is due, then says what there is. */
static void pump(struct stream *s)
{
    bool is_full = s->out.n >= HTTP_STREAM_PUT_BYTES;
    for (size_t i = 0; i < s->count && s->open < HTTP_STREAM_INFLIGHT_MAX && !is_full; i++) {
        if (s->sources[i].is_due) {
            ask_events(s, i);
        }
    }
    if (s->open > 0) {
        return;
    }
    uint64_t now = loop_now_ms(s->loop);
    if (s->out.n == 0 && (now - s->said_ms >= HTTP_STREAM_BEAT_MS || http_stream_is_over(s->visit->x))) {
        bytes_printf(&s->out, ":\n\n");
    }
    if (s->out.n > 0) {
        s->said_ms = now;
        http_stream_put(s->visit->x, &s->out);
    } else {
        uint64_t pause_ms = LIST_SHARE * s->took_ms;
        loop_after(s->loop, &s->look, pause_ms > HTTP_STREAM_LOOK_MS ? pause_ms : HTTP_STREAM_LOOK_MS);
    }
}

/* --- Where ----------------------------------------------------------------------------------------------- */

/* Of one that comes later all is looked at: is_news(). */
static struct source source_of(const struct stream *s, struct aba shard)
{
    for (size_t i = 0; i < s->count; i++) {
        if (s->sources[i].shard.n == shard.n) {
            return s->sources[i];
        }
    }
    if (s->resumed.shard.n == shard.n) {
        return s->resumed;
    }
    return (struct source){.shard = shard, .is_known = s->is_begun, .is_due = true, .is_late = s->is_begun};
}

static void take_list(struct stream *s, const json_t *rows)
{
    size_t count = json_array_size(rows);
    struct source *all = mem_zalloc(count + 1, sizeof *all);
    size_t n = 0;
    for (size_t i = 0; i < count; i++) {
        const json_t *row = json_array_get(rows, i);
        const char *aba = json_string_value(json_object_get(row, "routing_number"));
        const char *why;
        struct aba shard;
        if (aba != NULL && aba_parse(span_str(aba), &shard, &why) == SG_OK) {
            struct source *one = &all[n++];
            *one = source_of(s, shard);
            one->is_due = one->is_due || number_of(row, "applied_index") != one->applied;
            one->applied = number_of(row, "applied_index");
        }
    }
    mem_free(s->sources);
    s->sources = all;
    s->count = n;
}

static void on_list(struct http_visit *v, const struct reply *r, size_t number)
{
    struct stream *s = v->work;
    (void)number;
    s->took_ms = loop_now_ms(s->loop) - s->listed_ms;
    if (r->err != SG_OK && !s->is_begun) {
        http_give_reply(v, r);
        return;
    }
    json_t *o = r->err == SG_OK ? json_loadb((const char *)r->json.p, r->json.n, 0, NULL) : NULL;
    if (o != NULL) {
        take_list(s, json_object_get(o, "shards"));
    }
    json_decref(o);
    if (s->is_begun) {
        pump(s);
    } else {
        begin(s);
    }
}

static void look(struct stream *s)
{
    const struct request r = {.kind = REQUEST_SHARDS_LIST};
    if (s->only.n != 0) { /* Whoever has a replica of it. */
        s->sources[0].is_due = true;
        pump(s);
        return;
    }
    s->listed_ms = loop_now_ms(s->loop);
    http_ask(s->visit, &r, on_list, 0);
}

static void on_look(struct task *t)
{
    look(CONTAINER_OF(t, struct stream, look));
}

/* What did not fit the last time comes first. */
static void on_drained(struct http_visit *v)
{
    pump(v->work);
}

/* --- Who asks ---------------------------------------------------------------------------------------------- */

/* "231380104-17", as he heard it last. */
static struct source resumed_at(const char *id)
{
    struct source s = {.shard = {0}};
    const char *why;
    const size_t n = ABA_TEXT_SIZE - 1;
    if (id != NULL && strlen(id) > n + 1 && id[n] == '-' &&
        aba_parse(span_of(id, n), &s.shard, &why) == SG_OK) {
        s.cursor = strtoull(id + n + 1, NULL, 10);
        s.is_known = s.is_due = true;
    }
    return s;
}

void http_run_events(struct http_visit *v)
{
    struct stream *s = arena_alloc(&v->arena, sizeof *s);
    const char *why = "";
    *s = (struct stream){.visit = v, .loop = http_loop(v), .said_ms = http_now_ms(v)};
    s->look.run = on_look;
    (void)time_text(loop_wall_ms(s->loop), s->begun);
    s->resumed = resumed_at(http_header(v->x, "Last-Event-ID"));
    for (size_t i = 0; i < v->target.args_count; i++) {
        const struct request_arg *arg = &v->target.args[i];
        if (span_is(arg->name, "kind")) {
            if (!event_is_kind(arg->value)) { /* It would never say anything, which looks like good news. */
                http_fail(v, SG_INVALID,
                          "kind: unknown event kind %.*s. Give a kind, such as 'file.hold', or a family, "
                          "such as 'file'",
                          (int)arg->value.n, (const char *)arg->value.p);
                return;
            }
            s->kind = arg->value;
            s->wanted = (struct hook_settings){.kinds = &s->kind, .kinds_count = 1};
        } else if (aba_parse(arg->value, &s->only, &why) != SG_OK) {
            http_fail(v, SG_INVALID, "routing_number: %s", why);
            return;
        }
    }
    if (s->only.n != 0) {
        s->sources = mem_zalloc(1, sizeof *s->sources);
        s->sources[0] = source_of(s, s->only);
        s->count = 1;
    }
    v->work = s;
    v->release = release;
    v->drained = on_drained;
    look(s);
}
