/* Pages about some routing numbers, each of which is asked about: as many as a page has room for.
 *
 * Rows are asked of any replica, so that they are there without a leader, too. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/http/pages/pages.h"
#include "supervisor/http/routes.h"

#define THE_LAST \
    "9223372036854775807" /* Behind it there is no event, but the answer says which is the newest. */

/* --- Which of them -------------------------------------------------------------------------------------- */

/* Those of this page: of each its number, and room for what will be found out. NULL: each is wanted. */
static void choose(struct http_visit *v, const json_t *list, bool (*is_wanted)(const json_t *row))
{
    struct http_page *p = http_page_of(v);
    size_t found = 0;
    size_t i;
    json_t *row;

    p->shards = arena_array(&v->arena, UI_SHARDS, sizeof *p->shards);
    p->numbers = arena_array(&v->arena, UI_SHARDS, sizeof *p->numbers);
    json_array_foreach(json_object_get(list, "shards"), i, row)
    {
        const char *aba = ui_text(row, "routing_number");
        const char *why;
        if ((is_wanted == NULL || is_wanted(row)) && found++ / UI_SHARDS == p->number &&
            aba_parse(span_str(aba), &p->numbers[p->shards_count], &why) == SG_OK) {
            p->shards[p->shards_count].clock = ui_clock_in(&p->viewer, ui_text(row, "zone"));
            p->shards[p->shards_count++].routing_number = aba;
        }
    }
    p->has_next = found > (p->number + 1) * UI_SHARDS;
}

/* The one that the address names. */
static void choose_one(struct http_visit *v)
{
    struct http_page *p = http_page_of(v);
    char text[ABA_TEXT_SIZE];
    p->shards = arena_alloc(&v->arena, sizeof *p->shards);
    p->numbers = &v->routing_number;
    p->shards_count = 1;
    p->shards[0].clock = ui_clock_in(&p->viewer, ui_text(p->viewer.ping, "zone"));
    p->shards[0].routing_number = arena_cstr(&v->arena, span_str(aba_text(v->routing_number, text)));
}

static void ask_list(struct http_visit *v, void (*done)(struct http_visit *v))
{
    struct http_page_question *q = arena_alloc(&v->arena, sizeof *q);
    uint64_t number;
    if (http_page_number(v, "page", &number)) {
        http_page_of(v)->number = (size_t)number;
        *q = http_page_list();
        http_page_ask(v, q, 1, done);
    }
}

static void add_arg(struct http_page_question *q, const char *name, struct span value)
{
    CHECK(q->args_count < HTTP_PAGE_ARGS);
    q->args[q->args_count++] = (struct request_arg){span_str(name), value};
}

static void add_number(struct http_visit *v, struct http_page_question *q, const char *name, uint64_t n)
{
    add_arg(q, name, span_str(arena_printf(&v->arena, "%" PRIu64, n)));
}

/* About number i, of any replica. */
static void question(const struct http_page *p, struct http_page_question *q, size_t i,
                     enum request_kind kind)
{
    *q = (struct http_page_question){.kind = kind, .shard = p->numbers[i]};
    add_arg(q, "stale", span_str("true"));
}

/* A list about each of them. */
static struct http_page_question *lists(struct http_visit *v, enum request_kind kind, uint64_t rows)
{
    const struct http_page *p = http_page_of(v);
    struct http_page_question *q = arena_array(&v->arena, p->shards_count + 1, sizeof *q);
    for (size_t i = 0; i < p->shards_count; i++) {
        question(p, &q[i], i, kind);
        add_number(v, &q[i], "limit", rows);
    }
    return q;
}

/* path: of the pages of a list; NULL: it is about one routing number. */
static void finish(struct http_visit *v, enum ui_view view, const char *title, const char *path,
                   void (*show)(struct bytes *out, const struct ui_shard *shards, size_t count))
{
    const struct http_page *p = http_page_of(v);
    struct bytes out = BYTES_NONE;
    ui_begin(&out, &p->viewer, view, title, path != NULL ? "" : p->shards[0].routing_number);
    show(&out, p->shards, p->shards_count);
    if (path != NULL) {
        ui_show_pages(&out, path, p->number, p->has_next);
    }
    http_page_give(v, &out);
}

/* --- Files ------------------------------------------------------------------------------------------------ */

static void take_files(struct http_page *p)
{
    for (size_t i = 0; i < p->shards_count; i++) {
        p->shards[i].files = p->questions[i].document;
        p->shards[i].why = p->questions[i].why;
    }
}

static void show_files(struct http_visit *v)
{
    take_files(http_page_of(v));
    finish(v, VIEW_FILES, "Files", "/ui/files?", ui_show_files);
}

static void listed_for_files(struct http_visit *v)
{
    const struct http_page *p = http_page_of(v);
    if (!http_page_lacks(v, &p->questions[0])) {
        choose(v, p->questions[0].document, NULL);
        http_page_ask(v, lists(v, REQUEST_FILES_LIST, UI_FILES), p->shards_count, show_files);
    }
}

void http_show_files(struct http_visit *v)
{
    ask_list(v, listed_for_files);
}

static void show_shard_files(struct http_visit *v)
{
    take_files(http_page_of(v));
    finish(v, VIEW_FILES, "Files of", NULL, ui_show_files);
}

void http_show_shard_files(struct http_visit *v)
{
    uint64_t from;
    if (http_page_number(v, "from", &from)) {
        choose_one(v);
        struct http_page_question *q = lists(v, REQUEST_FILES_LIST, UI_ROWS);
        add_number(v, q, "from", from);
        http_page_ask(v, q, 1, show_shard_files);
    }
}

static void show_file(struct http_visit *v)
{
    const struct http_page *p = http_page_of(v);
    struct bytes out = BYTES_NONE;
    if (http_page_lacks(v, &p->questions[0])) {
        return;
    }
    ui_begin(&out, &p->viewer, VIEW_FILES, "File", ui_text(p->questions[0].document, "name"));
    ui_show_file(&out, &p->shards[0], p->questions[0].document);
    http_page_give(v, &out);
}

void http_show_file(struct http_visit *v)
{
    struct http_page_question *q = arena_alloc(&v->arena, sizeof *q);
    choose_one(v);
    question(http_page_of(v), q, 0, REQUEST_FILES_SHOW);
    add_arg(q, "file", v->args[0].value);
    http_page_ask(v, q, 1, show_file);
}

/* --- One routing number -------------------------------------------------------------------------------------- */

static void show_shard(struct http_visit *v)
{
    struct http_page *p = http_page_of(v);
    struct ui_shard *s = &p->shards[0];
    if (p->questions[1].document == NULL && http_page_lacks(v, &p->questions[0])) {
        return;
    }
    s->shard = p->questions[0].document;
    s->files = p->questions[1].document;
    s->windows = p->questions[2].document;
    s->why = p->questions[0].why;
    finish(v, VIEW_SHARDS, "Shard", NULL, ui_show_shard);
}

void http_show_shard(struct http_visit *v)
{
    struct http_page_question *q = arena_array(&v->arena, 3, sizeof *q);
    choose_one(v);
    q[0] = (struct http_page_question){.kind = REQUEST_SHARDS_SHOW,
                                       .shard = v->routing_number}; /* Of its leader. */
    q[1] = *lists(v, REQUEST_FILES_LIST, UI_FILES);
    q[2] = *lists(v, REQUEST_WINDOWS_LIST, UI_EVENTS);
    http_page_ask(v, q, 3, show_shard);
}

/* --- Holds ----------------------------------------------------------------------------------------------------- */

static void show_holds(struct http_visit *v)
{
    struct http_page *p = http_page_of(v);
    size_t at = 0; /* The questions are in the order of their routing numbers. */
    for (size_t i = 0; i < p->shards_count; i++) {
        struct ui_shard *s = &p->shards[i];
        s->holds = arena_array(&v->arena, UI_HOLDS, sizeof *s->holds);
        for (; at < p->count && p->questions[at].shard.n == p->numbers[i].n; at++) {
            if (p->questions[at].document != NULL) {
                s->holds[s->holds_count++] = p->questions[at].document;
            } else {
                s->why = p->questions[at].why;
            }
        }
    }
    finish(v, VIEW_HOLDS, "Holds", "/ui/holds?", ui_show_holds);
}

/* What is known of each, and its newest files, are there: those on hold are asked about. */
static void found_holds(struct http_visit *v)
{
    struct http_page *p = http_page_of(v);
    struct http_page_question *q = arena_array(&v->arena, p->shards_count * UI_HOLDS + 1, sizeof *q);
    size_t count = 0;
    for (size_t i = 0; i < p->shards_count; i++) {
        const struct http_page_question *files = &p->questions[p->shards_count + i];
        size_t of_shard = 0;
        size_t k;
        json_t *file;
        p->shards[i].shard = p->questions[i].document;
        p->shards[i].why = files->why;
        json_array_foreach(json_object_get(files->document, "files"), k, file)
        {
            if (strcmp(ui_text(file, "state"), "hold") == 0 && of_shard < UI_HOLDS) {
                question(p, &q[count], i, REQUEST_FILES_SHOW);
                add_number(v, &q[count++], "file", (uint64_t)ui_number(file, "id"));
                of_shard++;
            }
        }
    }
    http_page_ask(v, q, count, show_holds);
}

static void listed_for_holds(struct http_visit *v)
{
    const struct http_page *p = http_page_of(v);
    if (http_page_lacks(v, &p->questions[0])) {
        return;
    }
    choose(v, p->questions[0].document, ui_is_held);
    struct http_page_question *q = arena_array(&v->arena, 2 * p->shards_count + 1, sizeof *q);
    const struct http_page_question *files = lists(v, REQUEST_FILES_LIST, UI_HOLDS_LOOKED_AT);
    for (size_t i = 0; i < p->shards_count; i++) {
        question(p, &q[i], i, REQUEST_SHARDS_SHOW);
        q[p->shards_count + i] = files[i];
    }
    http_page_ask(v, q, 2 * p->shards_count, found_holds);
}

void http_show_holds(struct http_visit *v)
{
    ask_list(v, listed_for_holds);
}

/* --- What came back ------------------------------------------------------------------------------------------------ */

static const enum request_kind back_kinds[] = {REQUEST_EXCEPTIONS_LIST, REQUEST_RETURNS_LIST,
                                               REQUEST_CHANGES_LIST, REQUEST_INBOUND_LIST};
#define BACK_KINDS (sizeof back_kinds / sizeof back_kinds[0])

static void show_returns(struct http_visit *v)
{
    struct http_page *p = http_page_of(v);
    for (size_t i = 0; i < p->shards_count; i++) {
        const struct http_page_question *q = &p->questions[i * BACK_KINDS];
        p->shards[i].exceptions = q[0].document;
        p->shards[i].returns = q[1].document;
        p->shards[i].changes = q[2].document;
        p->shards[i].inbound = q[3].document;
        p->shards[i].why = q[0].why;
    }
    finish(v, VIEW_RETURNS, "Returns", "/ui/returns?", ui_show_returns);
}

static void listed_for_returns(struct http_visit *v)
{
    const struct http_page *p = http_page_of(v);
    if (http_page_lacks(v, &p->questions[0])) {
        return;
    }
    choose(v, p->questions[0].document, NULL);
    struct http_page_question *q = arena_array(&v->arena, p->shards_count * BACK_KINDS + 1, sizeof *q);
    for (size_t i = 0; i < p->shards_count * BACK_KINDS; i++) {
        question(p, &q[i], i / BACK_KINDS, back_kinds[i % BACK_KINDS]);
        add_number(v, &q[i], "limit", UI_EVENTS);
    }
    http_page_ask(v, q, p->shards_count * BACK_KINDS, show_returns);
}

void http_show_returns(struct http_visit *v)
{
    ask_list(v, listed_for_returns);
}

/* --- Events ------------------------------------------------------------------------------------------------------ */

static void show_events(struct http_visit *v)
{
    struct http_page *p = http_page_of(v);
    for (size_t i = 0; i < p->shards_count; i++) {
        p->shards[i].events = p->questions[i].document;
        p->shards[i].why = p->questions[i].why;
    }
    if (v->routing_number.n != 0) {
        finish(v, VIEW_EVENTS, "Events of", NULL, ui_show_events);
    } else {
        finish(v, VIEW_EVENTS, "Events", "/ui/events?", ui_show_events);
    }
}

/* Which is the newest of each is known now: so many before it are shown. */
static void found_last(struct http_visit *v)
{
    const struct http_page *p = http_page_of(v);
    uint64_t rows = v->routing_number.n != 0 ? UI_ROWS : UI_EVENTS;
    struct http_page_question *q = lists(v, REQUEST_EVENTS, rows);
    for (size_t i = 0; i < p->shards_count; i++) {
        long long last = ui_number(p->questions[i].document, "last");
        add_number(v, &q[i], "from", last > (long long)rows ? (uint64_t)last - rows : 0);
    }
    http_page_ask(v, q, p->shards_count, show_events);
}

static void ask_last(struct http_visit *v)
{
    const struct http_page *p = http_page_of(v);
    struct http_page_question *q = lists(v, REQUEST_EVENTS, 1);
    for (size_t i = 0; i < p->shards_count; i++) {
        add_arg(&q[i], "from", span_str(THE_LAST));
    }
    http_page_ask(v, q, p->shards_count, found_last);
}

static void listed_for_events(struct http_visit *v)
{
    const struct http_page *p = http_page_of(v);
    if (!http_page_lacks(v, &p->questions[0])) {
        choose(v, p->questions[0].document, NULL);
        ask_last(v);
    }
}

void http_show_events(struct http_visit *v)
{
    ask_list(v, listed_for_events);
}

void http_show_shard_events(struct http_visit *v)
{
    choose_one(v);
    ask_last(v);
}
