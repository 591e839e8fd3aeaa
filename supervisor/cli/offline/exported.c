#include "supervisor/cli/offline/exported.h"

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "proto/base/mem.h"
#include "supervisor/cli/commands/export_out.h"
#include "supervisor/cli/offline/export_sums.h"
#include "supervisor/cli/output/table.h"
#include "supervisor/verbs/views/view.h"

#define PATH_SIZE 4096

/* A place in the lists of one name, which go on from archive to archive. */
struct place {
    size_t archive;
    off_t offset_bytes;
    json_int_t
        passed; /* What lies before it: the number of matching rows, or the highest cursor of an event. */
};

/* What the questions of one command share, so that a list is verified once and read in linear time. A command reads
 * one directory, from one thread. */
static struct {
    char *dir;
    struct arena arena;
    const char **archives;     /* Paths, the oldest first. */
    struct export_sums **sums; /* Of each; NULL until it is opened. */
    size_t archives_count;
    char list[64];      /* The list that was read last: routing number, name and file. */
    struct bytes marks; /* Places in it, ascending. */
    json_int_t last;    /* The highest cursor of its events. */
} shelf;

/* One question, and what is found for it. */
struct search {
    const char *dir;
    const struct request *request;
    char aba[ABA_TEXT_SIZE];
    struct arena *arena;
    struct reply *out;
    char damage[1024]; /* Why nothing that was read counts; empty: it does. */
};

static enum sg_err fail(struct search *s, enum sg_err err, const char *text)
{
    *s->out = (struct reply){.err = err, .text = arena_dup(s->arena, span_str(text))};
    return err;
}

/* Takes o. */
static enum sg_err answer(struct search *s, json_t *o)
{
    CHECK(o != NULL);
    char *text = json_dumps(o, JSON_COMPACT);
    CHECK(text != NULL);
    *s->out = (struct reply){.err = SG_OK, .json = arena_dup(s->arena, span_str(text))};
    free(text); /* jansson's own allocator. */
    json_decref(o);
    return SG_OK;
}

static const char *text_of(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

static json_int_t number_of(const json_t *o, const char *key)
{
    return json_integer_value(json_object_get(o, key));
}

/* --- Which there are --------------------------------------------------------------------------- */

static bool has_file(const char *dir, const char *name)
{
    char path[PATH_SIZE];
    struct stat st;
    return snprintf(path, sizeof path, "%s/%s", dir, name) < PATH_SIZE && stat(path, &st) == 0;
}

/* Also one that has lost either of the two. */
static bool is_one(const char *dir)
{
    return has_file(dir, EXPORT_ABOUT) || has_file(dir, EXPORT_SUMS);
}

static int by_text(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void clear_shelf(void)
{
    for (size_t i = 0; i < shelf.archives_count; i++) {
        if (shelf.sums[i] != NULL) {
            export_sums_close(shelf.sums[i]);
        }
    }
    arena_release(&shelf.arena);
    bytes_release(&shelf.marks);
    memset(&shelf, 0, sizeof shelf);
}

static bool is_finished(const char *name)
{
    const char *dot = strrchr(name, '.');
    return name[0] != '.' && (dot == NULL || strcmp(dot, EXPORT_UNFINISHED) != 0);
}

/* dir itself, or those that stand in it: by their names, which are days as a rule. */
static void find_archives(const char *dir)
{
    struct bytes paths = BYTES_NONE;
    struct dirent *entry;
    clear_shelf();
    shelf.dir = arena_cstr(&shelf.arena, span_str(dir));
    DIR *d = is_one(dir) ? NULL : opendir(dir);
    if (d == NULL && is_one(dir)) {
        bytes_append(&paths, &shelf.dir, sizeof shelf.dir);
    }
    while (d != NULL && (entry = readdir(d)) != NULL) {
        const char *path = arena_printf(&shelf.arena, "%s/%s", dir, entry->d_name);
        if (is_finished(entry->d_name) && is_one(path)) {
            bytes_append(&paths, &path, sizeof path);
        }
    }
    if (d != NULL) {
        (void)closedir(d);
    }
    shelf.archives_count = paths.n / sizeof(char *);
    shelf.sums = arena_array(&shelf.arena, shelf.archives_count, sizeof(struct export_sums *));
    if (paths.n > 0) {
        shelf.archives = memcpy(arena_room(&shelf.arena, paths.n), paths.p, paths.n);
        qsort(shelf.archives, shelf.archives_count, sizeof(char *), by_text);
    }
    bytes_release(&paths);
}

bool exported_is(const char *dir)
{
    if (shelf.archives_count == 0 || strcmp(shelf.dir, dir) != 0) {
        find_archives(dir);
    }
    return shelf.archives_count > 0;
}

/* Verify about.json of each archive, and each list of the routing number that is asked about. */
static bool verify(struct search *s)
{
    static const char *const names[] = {"transfers", "files", "events", "inbound", "returns"};
    for (size_t i = 0; i < shelf.archives_count; i++) {
        if (shelf.sums[i] == NULL) {
            shelf.sums[i] = export_sums_open(shelf.archives[i], s->damage, sizeof s->damage);
        }
        if (shelf.sums[i] == NULL) {
            return false;
        }
        for (size_t k = 0; s->request->routing_number.n != 0 && k < sizeof names / sizeof names[0]; k++) {
            char path[32];
            (void)snprintf(path, sizeof path, "%s/%s.jsonl", s->aba, names[k]);
            if (!export_sums_verify_list(shelf.sums[i], path, s->damage, sizeof s->damage)) {
                return false;
            }
        }
    }
    return true;
}

/* --- Lines ---------------------------------------------------------------------------------------- */

/* Gets each document of a kind of line, the oldest first; false: it has seen enough. It may keep it with json_incref(). */
typedef bool each_line(void *impl, json_t *document);

/* While look() runs, *at is the place of its line. */
static bool read_lines(struct search *s, const char *path, struct place *at, const char *part,
                       each_line *look, void *impl)
{
    FILE *f = fopen(path, "re");
    char *line = NULL;
    size_t size = 0;
    ssize_t n;
    bool is_sound = f != NULL ? fseeko(f, at->offset_bytes, SEEK_SET) == 0 : errno == ENOENT;
    bool goes_on = true;
    while (f != NULL && is_sound && goes_on && (n = getline(&line, &size, f)) > 0) {
        /* Most lines are of no interest, and reading them as documents takes long. */
        if (part == NULL || strstr(line, part) != NULL) {
            json_t *o = json_loadb(line, (size_t)n, 0, NULL);
            is_sound = o != NULL;
            goes_on = is_sound && look(impl, o);
            json_decref(o);
        }
        at->offset_bytes += n;
    }
    free(line); /* getline()'s own. */
    if (f != NULL) {
        is_sound = is_sound && (!goes_on || feof(f) != 0);
        (void)fclose(f);
    }
    if (!is_sound) {
        (void)snprintf(s->damage, sizeof s->damage, "cannot read %.900s. Use another copy of the archive",
                       path);
    }
    return is_sound && goes_on;
}

/* part: what a line that matters has in it; NULL: all matter. */
static void scan_from(struct search *s, const char *name, struct place *at, const char *part, each_line *look,
                      void *impl)
{
    char path[PATH_SIZE];
    for (; at->archive < shelf.archives_count; at->archive++, at->offset_bytes = 0) {
        (void)snprintf(path, sizeof path, "%s/%s/%s.jsonl", shelf.archives[at->archive], s->aba, name);
        if (!read_lines(s, path, at, part, look, impl)) {
            return;
        }
    }
}

static void scan(struct search *s, const char *name, const char *part, each_line *look, void *impl)
{
    scan_from(s, name, &(struct place){.archive = 0}, part, look, impl);
}

/* Return the last marked place of this list that has at most from before it. A command asks for all pages of a list
 * with the same filter. *is_new: nothing is known of the list yet. */
static struct place resume(const struct search *s, const char *name, json_int_t file, json_int_t from,
                           bool *is_new)
{
    char list[sizeof shelf.list];
    struct place found = {.archive = 0};
    (void)snprintf(list, sizeof list, "%s/%s/%" JSON_INTEGER_FORMAT, s->aba, name, file);
    *is_new = strcmp(list, shelf.list) != 0;
    if (*is_new) {
        memcpy(shelf.list, list, sizeof list);
        bytes_clear(&shelf.marks);
    }
    for (size_t end = shelf.marks.n; end > 0; end -= sizeof found) {
        memcpy(&found, shelf.marks.p + end - sizeof found, sizeof found);
        if (found.passed <= from) {
            return found;
        }
    }
    return (struct place){.archive = 0};
}

static void mark(const struct place *at)
{
    struct place last = {.passed = 0};
    if (shelf.marks.n > 0) {
        memcpy(&last, shelf.marks.p + shelf.marks.n - sizeof last, sizeof last);
    }
    if (at->passed > last.passed) {
        bytes_append(&shelf.marks, at, sizeof *at);
    }
}

/* The newest document with this value; an earlier archive may have what was exported twice. */
struct one {
    const char *key, *text; /* Its text, */
    json_int_t number;      /* or its number. */
    json_t *found;
};

static bool is_the_one(void *impl, json_t *o)
{
    struct one *one = impl;
    const json_t *value = json_object_get(o, one->key);
    bool is_it = json_is_string(value) ? one->text != NULL && strcmp(json_string_value(value), one->text) == 0
                                       : one->number != 0 && json_integer_value(value) == one->number;
    if (is_it) {
        json_decref(one->found);
        one->found = json_incref(o);
    }
    return true;
}

/* A new reference; NULL: there is none. */
static json_t *find_text(struct search *s, const char *name, const char *key, const char *text)
{
    struct one one = {.key = key, .text = text};
    bool is_escaped = strpbrk(text, "\"\\") != NULL; /* In its line it looks otherwise. */
    scan(s, name, is_escaped ? NULL : text, is_the_one, &one);
    return one.found;
}

static json_t *find_number(struct search *s, const char *name, const char *key, json_int_t number)
{
    struct one one = {.key = key, .number = number};
    scan(s, name, NULL, is_the_one, &one);
    return one.found;
}

/* --- Lists ----------------------------------------------------------------------------------------- */

struct filter {
    json_int_t file;                         /* 0: any. */
    json_int_t amount;                       /* The same. */
    const char *name, *trace, *date, *state; /* NULL or "": any. */
};

struct list {
    const struct filter *filter;
    json_t *rows;
    struct place at;
    json_int_t from, limit; /* Of those that match. */
    bool more;
    bool reveals;
};

/* In capitals or not. */
static bool has_text(const char *all, const char *part)
{
    size_t n = part == NULL ? 0 : strlen(part);
    while (n > 0 && *all != '\0' && strncasecmp(all, part, n) != 0) {
        all++;
    }
    return n == 0 || *all != '\0';
}

static bool matches(const struct filter *f, const json_t *o)
{
    const char *trace = text_of(o, "trace_number");
    size_t n = f->trace == NULL ? 0 : strlen(f->trace);
    size_t all = strlen(trace);
    return (f->file == 0 || number_of(o, "file") == f->file) &&
           (f->amount == 0 || number_of(o, "amount") == f->amount) && has_text(text_of(o, "name"), f->name) &&
           (n == 0 || (all >= n && strcmp(trace + all - n, f->trace) == 0)) &&
           (f->date == NULL || strncmp(text_of(o, "accepted_at"), f->date, strlen(f->date)) == 0) &&
           (f->state == NULL || f->state[0] == '\0' || strcmp(text_of(o, "state"), f->state) == 0);
}

/* Without the right words accounts are masked here, too. */
static void mask(json_t *o, bool reveals)
{
    const char *account = json_string_value(json_object_get(o, "account"));
    if (account != NULL && !reveals) {
        json_t *masked = view_account(span_str(account), false);
        CHECK(json_object_set_new(o, "account", masked) == 0);
    }
    json_t *corrected = json_object_get(o, "corrected"); /* By the receiver's bank. */
    if (corrected != NULL) {
        mask(corrected, reveals);
    }
}

static bool take_row(void *impl, json_t *o)
{
    struct list *l = impl;
    if (!matches(l->filter, o)) {
        return true;
    }
    if (l->at.passed >= l->from && (json_int_t)json_array_size(l->rows) == l->limit) {
        mark(&l->at);
        l->more = true;
        return false;
    }
    if (l->at.passed++ < l->from) {
        return true;
    }
    mask(o, l->reveals);
    CHECK(json_array_append(l->rows, o) == 0);
    return true;
}

static const char *argument(struct search *s, const char *name)
{
    struct span value = request_arg(s->request, name);
    return value.n == 0 ? NULL : arena_cstr(s->arena, value);
}

static json_int_t number_argument(struct search *s, const char *name, json_int_t fallback)
{
    const char *text = argument(s, name);
    return text == NULL ? fallback : (json_int_t)strtoll(text, NULL, 10);
}

/* The oldest first; next counts those that match. */
static enum sg_err list_rows(struct search *s, const char *name, const char *key, const struct filter *filter)
{
    struct list l = {.filter = filter,
                     .rows = json_array(),
                     .from = number_argument(s, "from", 0),
                     .limit = number_argument(s, "limit", LIST_ROWS_DEFAULT),
                     .reveals = request_flag(s->request, "reveal")};
    bool is_new;
    l.at = resume(s, name, filter->file, l.from, &is_new);
    scan_from(s, name, &l.at, NULL, take_row, &l);
    return answer(s, json_pack("{s:i,s:o,s:I,s:b}", "v", 1, key, l.rows, "next",
                               l.from + (json_int_t)json_array_size(l.rows), "more", l.more));
}

/* "1250" or "1250.75" as cents, as a node takes them; NULL: 0, which is any. */
static bool amount_parse(const char *dollars, json_int_t *out)
{
    static const char digits[] = "0123456789";
    size_t n = dollars == NULL ? 0 : strspn(dollars, digits);
    *out = 0;
    if (dollars == NULL) {
        return true;
    }
    bool has_cents = dollars[n] == '.' && strspn(dollars + n + 1, digits) == 2 && dollars[n + 3] == '\0';
    if (n == 0 || n > 10 || (dollars[n] != '\0' && !has_cents)) {
        return false;
    }
    *out = strtoll(dollars, NULL, 10) * 100 + (has_cents ? strtoll(dollars + n + 1, NULL, 10) : 0);
    return *out != 0;
}

/* --- Events ------------------------------------------------------------------------------------------ */

struct events {
    struct place at;
    json_int_t after, limit;
    json_t *rows;
    bool is_new; /* The first pass reads all, to find the last one and to mark places. */
    size_t seen_count;
};

static bool take_event(void *impl, json_t *o)
{
    struct events *e = impl;
    json_int_t cursor = number_of(o, "cursor");
    if (e->is_new && ++e->seen_count % LIST_ROWS_DEFAULT == 0) {
        mark(&e->at);
    }
    if (cursor > e->after && cursor > e->at.passed && (json_int_t)json_array_size(e->rows) < e->limit) {
        CHECK(json_array_append(e->rows, o) == 0);
    }
    e->at.passed = cursor > e->at.passed ? cursor : e->at.passed;
    return e->is_new || (json_int_t)json_array_size(e->rows) < e->limit;
}

static enum sg_err list_events(struct search *s)
{
    struct events e = {.after = number_argument(s, "from", 0),
                       .limit = number_argument(s, "limit", LIST_ROWS_DEFAULT),
                       .rows = json_array()};
    e.at = resume(s, "events", 0, e.after, &e.is_new);
    scan_from(s, "events", &e.at, NULL, take_event, &e);
    shelf.last = e.is_new ? e.at.passed : shelf.last;
    size_t count = json_array_size(e.rows);
    json_int_t next = count == 0 ? e.after : number_of(json_array_get(e.rows, count - 1), "cursor");
    return answer(s, json_pack("{s:i,s:o,s:I,s:b,s:I}", "v", 1, "events", e.rows, "next", next, "more",
                               next < shelf.last, "last", shelf.last));
}

/* --- One payment --------------------------------------------------------------------------------------- */

struct steps {
    const char *id, *file; /* Names that events are about. */
    json_t *list;
    json_int_t last; /* Cursor: what was exported twice counts once. */
};

static bool take_step(void *impl, json_t *o)
{
    struct steps *s = impl;
    const char *subject = text_of(o, "subject");
    const char *dot = strchr(text_of(o, "kind"), '.');
    if (number_of(o, "cursor") > s->last && subject[0] != '\0' &&
        (strcmp(subject, s->id) == 0 || strcmp(subject, s->file) == 0)) {
        json_t *step = json_pack("{s:s,s:O,s:O,s:O}", "what", dot == NULL ? text_of(o, "kind") : dot + 1,
                                 "time", json_object_get(o, "time"), "index", json_object_get(o, "index"),
                                 "text", json_object_get(o, "text"));
        CHECK(json_array_append_new(s->list, step) == 0);
        s->last = number_of(o, "cursor");
    }
    return true;
}

/* What each live node would have told, from its documents: of this year's late return a later archive tells. */
static void add_way(struct search *s, json_t *payment)
{
    static const char *const keys[][2] = {{"name", "file_name"},          {"state", "file_state"},
                                          {"window", "window"},           {"attempts", "attempts"},
                                          {"uploaded_at", "uploaded_at"}, {"sha256", "file_sha256"}};
    json_int_t number = number_of(payment, "file");
    json_t *file = number == 0 ? NULL : find_number(s, "files", "id", number);
    json_t *accepted = json_pack(
        "{s:s,s:O,s:O,s:s}", "what", "accepted", "time", json_object_get(payment, "accepted_at"), "index",
        json_object_get(payment, "index"), "text", "stored on a majority of the shard's replicas");
    struct steps steps = {.id = text_of(payment, "id"), .file = text_of(file, "name"), .list = json_array()};
    CHECK(json_array_append_new(steps.list, accepted) == 0);
    for (size_t i = 0; file != NULL && i < sizeof keys / sizeof keys[0]; i++) {
        json_t *value = json_object_get(file, keys[i][0]);
        CHECK(value == NULL || json_object_set(payment, keys[i][1], value) == 0);
    }
    scan(s, "events", NULL, take_step, &steps);
    CHECK(json_object_set_new(payment, "steps", steps.list) == 0);
    json_decref(file);
}

static enum sg_err show(struct search *s, json_t *o, const char *what)
{
    if (o == NULL) {
        return fail(
            s, SG_NOTFOUND,
            arena_printf(s->arena,
                         "%s has no %s for shard %s. It may be in another archive, or still in the cluster",
                         s->dir, what, s->aba));
    }
    mask(o, request_flag(s->request, "reveal"));
    CHECK(json_object_set_new(o, "v", json_integer(1)) == 0);
    return answer(s, o);
}

static enum sg_err show_payment(struct search *s)
{
    const char *id = argument(s, "id");
    json_t *o = id == NULL ? NULL : find_text(s, "transfers", "id", id);
    if (o != NULL && s->request->kind == REQUEST_TRANSFERS_TRACE) {
        add_way(s, o);
    }
    return show(s, o, arena_printf(s->arena, "payment %.80s", id == NULL ? "" : id));
}

/* --- Files -------------------------------------------------------------------------------------------- */

/* By number or name; a new reference. */
static json_t *find_file(struct search *s, const char *name)
{
    const char *file = argument(s, "file");
    char *end = NULL;
    json_int_t number = file == NULL ? 0 : (json_int_t)strtoll(file, &end, 10);
    return file == NULL                  ? NULL
           : number != 0 && *end == '\0' ? find_number(s, name, "id", number)
                                         : find_text(s, name, "name", file);
}

/* Its bytes stand under its number: what follows that is the name that the bank knows, for people. */
static enum sg_err get_bytes(struct search *s, const char *room, json_t *file)
{
    const char *prefix =
        arena_printf(s->arena, "%s/%s/%" JSON_INTEGER_FORMAT "-", s->aba, room, number_of(file, "id"));
    const char *path = NULL;
    enum export_found found = EXPORT_ABSENT;
    for (size_t i = 0; file != NULL && i < shelf.archives_count && found == EXPORT_ABSENT; i++) {
        found = export_sums_verify_file(shelf.sums[i], prefix, &path, s->damage, sizeof s->damage);
    }
    json_decref(file);
    if (found != EXPORT_SOUND) {
        return show(s, NULL, "such file");
    }
    uint8_t *data = arena_room(s->arena, FILE_PART_BYTES);
    FILE *f = fopen(path, "re");
    bool is_placed = f != NULL && fseeko(f, (off_t)number_argument(s, "from", 0), SEEK_SET) == 0;
    *s->out = (struct reply){.err = SG_OK,
                             .data = span_of(data, is_placed ? fread(data, 1, FILE_PART_BYTES, f) : 0)};
    if (!is_placed || ferror(f) != 0) {
        (void)snprintf(s->damage, sizeof s->damage, "cannot read %.900s. Use another copy of the archive",
                       path);
    }
    if (f != NULL) {
        (void)fclose(f);
    }
    return SG_OK;
}

/* --- Routing numbers --------------------------------------------------------------------------------------- */

/* Each once and ascending, as pages need them, whichever archive had it first. */
static enum sg_err list_shards(struct search *s)
{
    json_t *list = json_array();
    for (size_t i = 0; i < shelf.archives_count; i++) {
        json_t *about =
            json_load_file(arena_printf(s->arena, "%s/" EXPORT_ABOUT, shelf.archives[i]), 0, NULL);
        size_t k;
        json_t *row;
        json_array_foreach(json_object_get(about, "shards"), k, row)
        {
            const char *aba = text_of(row, "routing_number");
            size_t at = shards_place(list, aba);
            if (strcmp(text_of(json_array_get(list, at), "routing_number"), aba) != 0) {
                json_t *one = json_pack("{s:s,s:s}", "routing_number", aba, "state", "archived");
                CHECK(json_array_insert_new(list, at, one) == 0);
            }
        }
        json_decref(about);
    }
    return answer(s,
                  json_pack("{s:i,s:s,s:o,s:[]}", "v", 1, "answered_by", s->dir, "shards", list, "damaged"));
}

static enum sg_err find_payments(struct search *s)
{
    struct filter f = {.name = argument(s, "name"),
                       .trace = argument(s, "trace"),
                       .date = argument(s, "date"),
                       .state = argument(s, "state")};
    if (!amount_parse(argument(s, "amount"), &f.amount)) {
        return fail(s, SG_INVALID, "amount: expected dollars, such as 1250 or 1250.75");
    }
    if (request_arg(s->request, "status").n > 0) {
        return fail(s, SG_INVALID,
                    "an archive cannot be filtered by status, because older archives do not record a "
                    "payment's status. Use --state instead");
    }
    return list_rows(s, "transfers", "transfers", &f);
}

static enum sg_err show_file(struct search *s)
{
    json_t *file = find_file(s, "files");
    if (file == NULL || !request_flag(s->request, "members")) {
        return show(s, file, "such file");
    }
    const struct filter of_it = {.file = number_of(file, "id")};
    json_decref(file);
    return list_rows(s, "transfers", "members", &of_it);
}

static enum sg_err ask(struct search *s)
{
    static const struct filter all;
    switch ((unsigned)s->request->kind) {
    case REQUEST_SHARDS_LIST:
        return list_shards(s);
    case REQUEST_TRANSFERS_SHOW:
    case REQUEST_TRANSFERS_TRACE:
        return show_payment(s);
    case REQUEST_TRANSFERS_LIST:
    case REQUEST_TRANSFERS_FIND:
        return find_payments(s);
    case REQUEST_FILES_LIST:
        return list_rows(s, "files", "files", &all);
    case REQUEST_FILES_SHOW:
        return show_file(s);
    case REQUEST_FILES_GET:
        return get_bytes(s, "files", find_file(s, "files"));
    case REQUEST_EVENTS:
        return list_events(s);
    case REQUEST_INBOUND_LIST:
        return list_rows(s, "inbound", "inbound", &all);
    case REQUEST_INBOUND_SHOW:
        return show(s, find_file(s, "inbound"), "such inbound file");
    case REQUEST_INBOUND_GET:
        return get_bytes(s, "inbound", find_file(s, "inbound"));
    case REQUEST_RETURNS_LIST:
        return list_rows(s, "returns", "returns", &all);
    default:
        return fail(s, SG_UNSUPPORTED,
                    "this command cannot read an archive. Use 'transfers show|trace|find|list', 'files "
                    "list|show|get', 'events', 'inbound list|show|get' or 'returns list'");
    }
}

enum sg_err exported_call(const char *dir, const struct request *r, struct arena *a, struct reply *out)
{
    struct search s = {.dir = dir, .request = r, .arena = a, .out = out};
    (void)aba_text(r->routing_number, s.aba);
    enum sg_err err = exported_is(dir) && verify(&s)
                          ? ask(&s)
                          : fail(&s, SG_NOTFOUND,
                                 "no archive was found in that directory. Give a directory that 'shardgate "
                                 "archive create' wrote");
    return s.damage[0] != '\0' ? fail(&s, SG_CORRUPT, s.damage) : err;
}
