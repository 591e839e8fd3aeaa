/* events: the newest, those behind a cursor, or as they come. What journals have. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "proto/base/mem.h"
#include "shard/state/rows/event.h"
#include "supervisor/base/drill_note.h"
#include "supervisor/cli/each.h"
#include "supervisor/cli/pages.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/base/words.h"
#include "supervisor/verbs/views/view.h"

#define FOLLOW_MS 250
#define FOLLOW_ALL_MS 1000 /* A list of many shards is work for a node. */
#define TAIL_DEFAULT 100
#define PAGE_ROWS 1000
#define SINCE_SIZE 32
#define BAD_SINCE \
    "invalid --since %.40s: expected a value such as 30m, 2h, 2026-11-30 or 2026-11-30T10:00Z (UTC)"

/* Which events are wanted. */
struct wanted {
    struct aba shard;
    const char *kind;       /* "file.hold", or "file" for all of its family; NULL: all. */
    const char *drill;      /* Only events of this drill, or with "" of any drill. NULL: all. */
    char since[SINCE_SIZE]; /* In UTC, as events have it, or the first part of that; "": always. */
    uint64_t tail;
};

static const char *text_of(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

static bool is_early(const struct wanted *w, const json_t *row)
{
    return w->since[0] != '\0' && strcmp(text_of(row, "time"), w->since) < 0;
}

static bool is_wanted(const struct wanted *w, const json_t *row)
{
    const char *kind = text_of(row, "kind");
    struct span drill = span_str(text_of(json_object_get(row, "fields"), "drill"));
    if (drill.n == 0) { /* Nodes before 0.3.0 give only the stored text. */
        drill = drill_note_name(span_str(text_of(row, "text")));
    }
    size_t n = w->kind == NULL ? 0 : strlen(w->kind);
    return !is_early(w, row) &&
           (w->drill == NULL || (drill.n > 0 && (w->drill[0] == '\0' || span_is(drill, w->drill)))) &&
           (n == 0 || (strncmp(kind, w->kind, n) == 0 && (kind[n] == '\0' || kind[n] == '.')));
}

/* Up to limit events behind a cursor. */
static enum cli_exit fetch(struct cli *c, struct aba shard, uint64_t from, uint64_t limit, json_t **out)
{
    struct request r = {.kind = REQUEST_EVENTS, .routing_number = shard};

    cli_argument(c, &r, "from", arena_printf(&c->arena, "%" PRIu64, from));
    cli_argument(c, &r, "limit", arena_printf(&c->arena, "%" PRIu64, limit));
    return cli_fetch(c, &r, out);
}

static uint64_t number_of(const json_t *document, const char *key)
{
    json_int_t n = json_integer_value(json_object_get(document, key));
    return n > 0 ? (uint64_t)n : 0;
}

/* All events behind from, up to end, in one document: a node may answer in parts. */
static enum cli_exit fetch_all(struct cli *c, struct aba shard, uint64_t from, uint64_t end, json_t **out)
{
    enum cli_exit status = fetch(c, shard, from, end - from, out);
    uint64_t at = number_of(*out, "next");

    while (status == CLI_DONE && at > from && at < end) {
        json_t *part;
        status = fetch(c, shard, at, end - at, &part);
        if (status == CLI_DONE) {
            from = at;
            at = number_of(part, "next");
            CHECK(json_array_extend(json_object_get(*out, "events"), json_object_get(part, "events")) == 0);
        }
        json_decref(part);
    }
    return status;
}

/* Takes document; shows what of it is wanted. */
static void show(struct cli *c, const struct wanted *w, json_t *document)
{
    json_t *rows = json_object_get(document, "events");

    for (size_t i = json_array_size(rows); i > 0; i--) {
        if (!is_wanted(w, json_array_get(rows, i - 1))) {
            (void)json_array_remove(rows, i - 1);
        }
    }
    if (!c->is_continued || json_array_size(rows) > 0) {
        cli_show(c, document);
        (void)fflush(stdout);
        c->is_continued = true;
    }
    json_decref(document);
}

/* --- The newest -------------------------------------------------------------------------- */

/* The wanted ones of a page, up to the cursor end, in front of those that were found before. Returns
 * whether the page reaches back far enough. */
static bool prepend(const struct wanted *w, const json_t *page, uint64_t end, json_t *found)
{
    const json_t *rows = json_object_get(page, "events");

    for (size_t i = json_array_size(rows); i > 0; i--) {
        json_t *row = json_array_get(rows, i - 1);
        if (is_early(w, row) || json_array_size(found) == w->tail) {
            return true;
        }
        if (number_of(row, "cursor") <= end && is_wanted(w, row)) {
            CHECK(json_array_insert(found, 0, row) == 0);
        }
    }
    return json_array_size(found) == w->tail;
}

/* Of the first event of an answer; UINT64_MAX: it has none. */
static uint64_t first_cursor(const json_t *document)
{
    const json_t *row = json_array_get(json_object_get(document, "events"), 0);
    return row == NULL ? UINT64_MAX : number_of(row, "cursor");
}

/* *end becomes the cursor of the newest event up to it, by halving. There is one at low. */
static enum cli_exit cross_gap(struct cli *c, struct aba shard, uint64_t low, uint64_t *end)
{
    enum cli_exit status = CLI_DONE;
    while (status == CLI_DONE && low < *end) {
        json_t *document = NULL;
        uint64_t middle = low + (*end - low) / 2;
        status = fetch(c, shard, middle, 1, &document);
        if (first_cursor(document) <= *end && first_cursor(document) > middle) {
            low = first_cursor(document);
        } else {
            *end = middle;
        }
        json_decref(document);
    }
    return status;
}

/* The newest are found by counting back, a page at a time. Cursors have no gaps but where the shard was restored, and the oldest
 * go after their retention. last: the newest cursor; left: not 0 if events lie before those that were looked at. */
static enum cli_exit find_newest(struct cli *c, const struct wanted *w, json_t *found, uint64_t *last,
                                 uint64_t *left)
{
    json_t *document = NULL;
    enum cli_exit status = fetch(c, w->shard, 0, 1, &document);
    uint64_t end = number_of(document, "last");
    uint64_t oldest = first_cursor(document);
    bool enough = w->tail == 0;
    uint64_t page = w->tail < PAGE_ROWS && w->kind == NULL && w->since[0] == '\0' ? w->tail : PAGE_ROWS;

    if (status == CLI_DONE && oldest != UINT64_MAX && json_object_get(document, "last") == NULL) {
        end = UINT32_MAX; /* A node of 0.1.0 does not say which is the newest. */
        status = cross_gap(c, w->shard, oldest, &end);
    }
    json_decref(document);
    *last = end;
    while (status == CLI_DONE && end >= oldest && !enough) {
        uint64_t from = end > page ? end - page : 0;
        status = fetch_all(c, w->shard, from, end, &document);
        if (status == CLI_DONE) {
            bool is_gap = first_cursor(document) > end;
            enough = prepend(w, document, end, found);
            end = from;
            status = is_gap ? cross_gap(c, w->shard, oldest, &end) : status;
        }
        json_decref(document);
    }
    *left = end >= oldest ? end : 0;
    return status;
}

static enum cli_exit tail(struct cli *c, const struct wanted *w, uint64_t *last)
{
    json_t *found = json_array();
    uint64_t end;
    enum cli_exit status = find_newest(c, w, found, last, &end);

    if (status == CLI_DONE) {
        json_t *document = json_pack("{s:i,s:O,s:I,s:I}", "v", 1, "events", found, "next", (json_int_t)*last,
                                     "last", (json_int_t)*last);
        CHECK(document != NULL);
        show(c, w, document);
    }
    if (status == CLI_DONE && c->args.output == OUTPUT_TEXT && json_array_size(found) == w->tail && end > 0) {
        cli_note(c, "showing the latest %" PRIu64 ". Use --tail N or --since TIME for more", w->tail);
    }
    json_decref(found);
    return status;
}

/* --- As they come ------------------------------------------------------------------------ */

static enum cli_exit follow(struct cli *c, const struct wanted *w, uint64_t cursor)
{
    bool more = true;
    enum cli_exit status = CLI_DONE;

    while (status == CLI_DONE && (more || cli_wait(FOLLOW_MS))) {
        json_t *document;
        cli_begin_time(c);
        status = fetch(c, w->shard, cursor, PAGE_ROWS, &document);
        if (status != CLI_DONE) {
            return cursor == 0 ? status
                               : cli_fail(c, status,
                                          "the event stream stopped. To continue where it ended, run the "
                                          "command again with --from %" PRIu64,
                                          cursor);
        }
        more = json_array_size(json_object_get(document, "events")) > 0;
        cursor = number_of(document, "next") > cursor ? number_of(document, "next") : cursor;
        if (more) {
            show(c, w, document);
        } else {
            json_decref(document);
        }
        arena_reset(&c->arena);
    }
    return status;
}

static enum cli_exit check_follow(const struct cli *c)
{
    if (c->args.option[OPTION_DATA_DIR] != NULL) {
        return cli_fail(c, CLI_USAGE, "--follow needs a running node. Use --connect");
    }
    if (c->args.output == OUTPUT_JSON) {
        return cli_fail(c, CLI_USAGE,
                        "--follow streams events, so it cannot print a single JSON document. Use -o jsonl");
    }
    return CLI_DONE;
}

/* --- Of every shard, as they come ------------------------------------------------------------- */

struct source {
    struct aba shard;
    uint64_t cursor, applied;
    bool is_known; /* cursor is. */
};

static struct source source_of(const struct source *all, size_t count, struct aba shard, bool is_first)
{
    for (size_t i = 0; i < count; i++) {
        if (all[i].shard.n == shard.n) {
            return all[i];
        }
    }
    return (struct source){.shard = shard,
                           .is_known = !is_first}; /* A new one is shown from its beginning. */
}

/* What one has behind its cursor; at first only where that is. */
static void take_events(struct cli *c, const struct wanted *w, struct source *s, const struct question *q,
                        json_t *all)
{
    char aba[ABA_TEXT_SIZE];
    json_t *document = q->reply.err == SG_OK ? cli_document(c, &q->reply) : NULL;
    size_t i;
    json_t *row;
    if (document == NULL) {
        s->applied = 0; /* It is asked again. */
        return;
    }
    json_array_foreach(json_object_get(document, "events"), i, row)
    {
        if (s->is_known && is_wanted(w, row)) {
            json_t *with_shard = json_pack("{s:s}", "routing_number", aba_text(s->shard, aba));
            CHECK(with_shard != NULL && json_object_update(with_shard, row) == 0);
            CHECK(json_array_append_new(all, with_shard) == 0);
        }
    }
    s->applied = json_is_true(json_object_get(document, "more")) && s->is_known ? 0 : s->applied;
    s->cursor = s->is_known ? number_of(document, "next") : number_of(document, "last");
    s->is_known = true;
    json_decref(document);
}

/* Those that have applied something since the last time are asked, at once. */
static enum cli_exit look_at_all(struct cli *c, const struct wanted *w, struct source **sources,
                                 size_t *count)
{
    json_t *document;
    enum cli_exit status = cli_fetch_shards(c, &document);
    const json_t *rows = json_object_get(document, "shards");
    size_t n = json_array_size(rows);
    struct source *now = mem_zalloc(n + 1, sizeof *now);
    struct question *questions = arena_array(&c->arena, n, sizeof *questions);
    size_t *due = arena_array(&c->arena, n, sizeof *due);
    size_t due_count = 0;
    for (size_t i = 0; i < n; i++) {
        const json_t *row = json_array_get(rows, i);
        const char *why;
        struct aba shard = {0};
        if (aba_parse(span_str(text_of(row, "routing_number")), &shard, &why) != SG_OK) {
            continue;
        }
        now[i] = source_of(*sources, *count, shard, *sources == NULL);
        if (now[i].applied != number_of(row, "applied_index")) {
            now[i].applied = number_of(row, "applied_index");
            questions[due_count] =
                (struct question){.request = {.kind = REQUEST_EVENTS, .routing_number = shard}};
            cli_argument(c, &questions[due_count].request, "from",
                         arena_printf(&c->arena, "%" PRIu64, now[i].is_known ? now[i].cursor : INT64_MAX));
            due[due_count++] = i;
        }
    }
    json_t *all = json_array();
    questions_ask(c, questions, due_count);
    for (size_t i = 0; i < due_count; i++) {
        take_events(c, w, &now[due[i]], &questions[i], all);
    }
    questions_release(questions, due_count);
    json_decref(document);
    mem_free(*sources);
    *sources = now;
    *count = n;
    document = json_pack("{s:i,s:o}", "v", 1, "events", all);
    CHECK(document != NULL);
    if (json_array_size(all) > 0) {
        cli_show(c, document);
        (void)fflush(stdout);
        c->is_continued = true;
    }
    json_decref(document);
    return status;
}

static enum cli_exit follow_all(struct cli *c, const struct wanted *w)
{
    struct source *sources = NULL;
    size_t count = 0;
    struct reply reply;
    enum cli_exit status = CLI_DONE;
    if (cli_connect(c, &reply) != SG_OK) {
        return cli_fail_err(c, reply.err, reply.text);
    }
    c->layout = &layout_events_all;
    while (status == CLI_DONE) {
        cli_begin_time(c);
        status = look_at_all(c, w, &sources, &count);
        arena_reset(&c->arena);
        if (!cli_wait(FOLLOW_ALL_MS)) {
            break;
        }
    }
    mem_free(sources);
    return status;
}

/* --- events ------------------------------------------------------------------------------ */

/* "2h" back from now, or a time in UTC: "2026-11-30", "2026-11-30T10:00Z". */
static bool since_parse(const char *text, char out[SINCE_SIZE])
{
    size_t n = strlen(text);
    struct day day;
    uint32_t back_ms;
    struct tm tm;
    time_t at;

    if (args_duration(text, &back_ms)) {
        at = time(NULL) - (time_t)(back_ms / 1000);
        return gmtime_r(&at, &tm) != NULL && strftime(out, SINCE_SIZE, "%Y-%m-%dT%H:%M:%S", &tm) > 0;
    }
    if (n < 10 || n >= SINCE_SIZE || day_parse(span_of(text, 10), &day) != SG_OK ||
        (n > 10 && (text[10] != 'T' || text[n - 1] != 'Z'))) {
        return false;
    }
    (void)snprintf(out, SINCE_SIZE, "%.*s", (int)(n > 10 ? n - 1 : n), text);
    return true;
}

/* --- What can't be found ------------------------------------------------------------------------ */

/* A filter with a typing mistake finds nothing, which looks like good news. Only told: a node of a later
 * version may know more. */
static void warn_of_unknown(const struct cli *c, const char *option, const char *word,
                            const char *const *known, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(word, known[i]) == 0) {
            return;
        }
    }
    const char *near = words_nearest(word, known, count);
    (void)cli_fail(c, CLI_DONE, "warning: %s %.64s is unknown to this version%s%s%s", option, word,
                   near == NULL ? "" : ". Did you mean '", near == NULL ? "" : near,
                   near == NULL ? "" : "'?");
}

static void check_verb(const struct cli *c, const char *verb)
{
    const char *known[REQUEST_KINDS];
    size_t count = 0;
    for (unsigned k = REQUEST_NONE + 1; k < REQUEST_KINDS; k++) {
        known[count++] = request_kind_name((enum request_kind)k);
    }
    warn_of_unknown(c, "--verb", verb, known, count);
}

/* "file.hold", or the family "file". */
static void check_kind(const struct cli *c, const char *kind)
{
    const char *known[EVENT_KINDS];
    size_t count = 0;
    size_t n = strlen(kind);
    for (const char *name; count < EVENT_KINDS && (name = event_kind(count)) != NULL;) {
        if (strncmp(name, kind, n) == 0 && name[n] == '.') {
            return;
        }
        known[count++] = name;
    }
    warn_of_unknown(c, "--kind", kind, known, count);
}

enum cli_exit run_audit_list(struct cli *c)
{
    const char *since = c->args.option[OPTION_SINCE];
    const char *by = c->args.option[OPTION_BY];
    char at[SINCE_SIZE];

    if (by != NULL && !view_is_caller(span_str(by))) {
        return cli_fail(c, CLI_USAGE,
                        "invalid --by %.64s: expected user/%.64s or service/%.64s, or '%s' for a caller on "
                        "the node itself",
                        by, by, by, CALLER_LOCAL);
    }
    if (c->args.option[OPTION_VERB] != NULL) {
        check_verb(c, c->args.option[OPTION_VERB]);
    }
    if (since != NULL && !since_parse(since, at)) {
        return cli_fail(c, CLI_USAGE, BAD_SINCE, since);
    }
    c->args.option[OPTION_SINCE] = since != NULL ? at : NULL;
    enum cli_exit status = pages_show(c, (struct aba){0});
    c->args.option[OPTION_SINCE] = since;
    return status;
}

/* Without a routing number. */
static enum cli_exit follow_of_all(struct cli *c, const struct wanted *w)
{
    const char *const *o = c->args.option;
    if (o[OPTION_FOLLOW] == NULL || o[OPTION_FROM] != NULL || o[OPTION_TAIL] != NULL ||
        o[OPTION_SINCE] != NULL || o[OPTION_LIMIT] != NULL) {
        return cli_fail(c, CLI_USAGE,
                        "give a routing number. To watch new events on all shards, run 'shardgate events "
                        "--follow', optionally with --kind");
    }
    return follow_all(c, w);
}

enum cli_exit run_events(struct cli *c)
{
    const char *const *o = c->args.option;
    struct wanted w = {.kind = o[OPTION_KIND], .since = "", .tail = TAIL_DEFAULT};
    uint64_t cursor = 0;
    enum cli_exit status = o[OPTION_FOLLOW] == NULL ? CLI_DONE : check_follow(c);

    if (w.kind != NULL) {
        check_kind(c, w.kind);
    }
    if (status == CLI_DONE && c->args.words_count == 0) {
        return follow_of_all(c, &w);
    }
    if (status != CLI_DONE || !cli_aba(c, c->args.words[0], &w.shard)) {
        return CLI_USAGE;
    }
    if (o[OPTION_FROM] != NULL &&
        (o[OPTION_TAIL] != NULL || o[OPTION_KIND] != NULL || o[OPTION_SINCE] != NULL)) {
        return cli_fail(
            c, CLI_USAGE,
            "--from reads forward from a cursor and cannot be combined with --tail, --kind or --since");
    }
    if (o[OPTION_LIMIT] != NULL && o[OPTION_FROM] == NULL) {
        if (o[OPTION_TAIL] != NULL || o[OPTION_KIND] != NULL || o[OPTION_SINCE] != NULL) {
            return cli_fail(c, CLI_USAGE,
                            "--limit counts from the oldest event, and cannot be combined with --tail, "
                            "--kind or --since. Use --tail for the latest events");
        }
        c->args.option[OPTION_FROM] = "0";
    }
    if (o[OPTION_SINCE] != NULL && !since_parse(o[OPTION_SINCE], w.since)) {
        return cli_fail(c, CLI_USAGE, BAD_SINCE, o[OPTION_SINCE]);
    }
    if (o[OPTION_TAIL] != NULL) {
        CHECK(args_number(o[OPTION_TAIL], &w.tail)); /* cli.c has looked. */
    } else if (o[OPTION_SINCE] != NULL) {
        w.tail = LIST_ROWS_MAX;
    }
    if (o[OPTION_FROM] == NULL) {
        status = tail(c, &w, &cursor);
    } else {
        CHECK(args_number(o[OPTION_FROM], &cursor));
        if (o[OPTION_FOLLOW] == NULL) {
            return pages_show(c, w.shard);
        }
    }
    return status == CLI_DONE && o[OPTION_FOLLOW] != NULL ? follow(c, &w, cursor) : status;
}

enum cli_exit run_drill_history(struct cli *c)
{
    struct wanted w = {.kind = "alert", .drill = "", .tail = LIST_ROWS_MAX};
    uint64_t last;
    return cli_aba(c, c->args.words[0], &w.shard) ? tail(c, &w, &last) : CLI_USAGE;
}

enum cli_exit cli_last_drill(struct cli *c, struct aba shard, const char *what, char time[TIME_TEXT_SIZE])
{
    const struct wanted w = {.shard = shard, .kind = "alert", .drill = what, .tail = 1};
    json_t *found = json_array();
    uint64_t last;
    uint64_t left;
    enum cli_exit status = find_newest(c, &w, found, &last, &left);
    (void)snprintf(time, TIME_TEXT_SIZE, "%s", text_of(json_array_get(found, 0), "time"));
    json_decref(found);
    return status;
}

enum cli_exit run_leader_history(struct cli *c)
{
    c->args.option[OPTION_KIND] = "leader";
    return run_events(c);
}
