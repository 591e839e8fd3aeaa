#include "supervisor/cli/output/shard_screen.h"

#include <string.h>
#include <time.h>

#include "shard/ach/calendar/deadline.h"
#include "supervisor/base/zoneinfo.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/verbs/views/view.h"

struct screen {
    const json_t *shard;
    const char *aba;
    const struct zone *zone; /* NULL: UTC. */
    int64_t now_ms;
    bool is_offline;
    size_t width; /* As table_render() takes it. */
    struct bytes out;
};

static const char *field(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

static uint64_t number(const json_t *o, const char *key)
{
    return (uint64_t)json_integer_value(json_object_get(o, key));
}

static void put(struct screen *s, const char *before, const json_t *o, const char *key, enum cell_kind kind)
{
    bytes_printf(&s->out, "%s", before);
    table_cell(json_object_get(o, key), kind, &s->out);
}

/* Return "4:15 PM ET, in 12 minutes" for a time in the document, or "" if there is none. */
static const char *when(const struct screen *s, const json_t *time, char out[DEADLINE_TEXT_SIZE])
{
    int64_t ms;
    return table_time_ms(time, &ms) ? deadline_text(s->zone, ms, s->now_ms, out) : "";
}

/* --- The summary --------------------------------------------------------------------------- */

static void put_money(struct screen *s, const char *label, const json_t *money)
{
    uint64_t count = number(money, "entries");
    bytes_printf(&s->out, "%s%llu payment%s", label, (unsigned long long)count, view_plural(count));
    put(s, ", debits ", money, "debit_cents", CELL_CENTS);
    put(s, ", credits ", money, "credit_cents", CELL_CENTS);
    bytes_printf(&s->out, "\n");
}

static void put_leader(struct screen *s)
{
    if (s->is_offline) {
        put(s, "leader       unknown (read from the disk of ", s->shard, "node", CELL_TEXT);
        put(s, ", term ", s->shard, "term", CELL_NUMBER);
        bytes_printf(&s->out, ")\n");
        return;
    }
    if (field(s->shard, "leader")[0] == '\0') {
        bytes_printf(&s->out, "leader       none");
    } else {
        put(s, "leader       ", s->shard, "leader", CELL_TEXT);
    }
    put(s, ", term ", s->shard, "term", CELL_NUMBER);
    if (strcmp(field(s->shard, "leader"), field(s->shard, "node")) != 0) {
        put(s, " (as seen by ", s->shard, "node", CELL_TEXT);
        bytes_printf(&s->out, ")");
    }
    bytes_printf(&s->out, "\n");
}

static void put_summary(struct screen *s)
{
    const json_t *cutoff = json_object_get(s->shard, "next_cutoff");
    const json_t *held = json_object_get(s->shard, "held");
    char time[DEADLINE_TEXT_SIZE];

    put(s, "shard        ", s->shard, "routing_number", CELL_TEXT);
    bytes_printf(&s->out, "%s%s\n", json_is_true(json_object_get(s->shard, "test")) ? " (test)" : "",
                 json_is_true(json_object_get(s->shard, "retired")) ? " (retired)" : "");
    put_leader(s);
    put(s, "endpoint     ", s->shard, "endpoint", CELL_TEXT);
    put(s, ", class ", s->shard, "endpoint_class", CELL_TEXT);
    if (field(s->shard, "endpoint_class_why")[0] != '\0') {
        put(s, ": ", s->shard, "endpoint_class_why", CELL_TEXT);
    }
    if (json_is_object(cutoff)) {
        put(s, "\nnext cutoff  ", cutoff, "name", CELL_TEXT);
        bytes_printf(&s->out, " at %s\n", when(s, json_object_get(cutoff, "closes_at"), time));
        put_money(s, "pending      ", json_object_get(cutoff, "pending"));
    } else {
        bytes_printf(&s->out, "\nnext cutoff  none\n");
        put_money(s, number(held, "entries") > 0 ? "with held    " : "pending      ",
                  json_object_get(s->shard, "pending"));
    }
    if (number(held, "entries") > 0) {
        put_money(s, "held         ", held);
    }
}

/* --- The tables ---------------------------------------------------------------------------- */

static const struct column replicas[] = {
    {"REPLICA", "node", CELL_TEXT},
    {"ROLE", "role", CELL_TEXT},
    {"TERM", "term", CELL_NUMBER},
    {"MATCH", "match_index", CELL_NUMBER, true},
    {"LAST", "last_index", CELL_NUMBER},
    {"COMMIT", "commit_index", CELL_NUMBER},
    {"APPLIED", "applied_index", CELL_NUMBER},
    {"LAG", "lag", CELL_NUMBER},
    {"LANE", "lane", CELL_NUMBER},
    {"SIZE", "size", CELL_NUMBER},
    {"STATE", "state", CELL_TEXT},
};
static const struct column changes[] = {
    {"TERM", "term", CELL_NUMBER}, {"WHEN", "time", CELL_TEXT},  {"FROM", "from", CELL_TEXT},
    {"TO", "leader", CELL_TEXT},   {"CAUSE", "text", CELL_TEXT},
};
static const struct column waiting[] = {
    {"FILE", "file", CELL_NUMBER},
    {"STATE", "state", CELL_TEXT},
    {"WINDOW", "window", CELL_TEXT, true},
    {"DEBIT", "debit_cents", CELL_CENTS},
    {"CREDIT", "credit_cents", CELL_CENTS},
    {"DEADLINE", "upload_by", CELL_TEXT},
    {"WHY", "why", CELL_TEXT},
};

static json_t *size_text(const json_t *row)
{
    static const char *const units[] = {"KiB", "MiB", "GiB"};
    const char *sign = json_is_true(json_object_get(row, "size_is_partial")) ? ">" : "";
    uint64_t tenths = number(row, "size_bytes") * 10 / 1024;
    size_t unit = 0;

    if (!json_is_integer(json_object_get(row, "size_bytes"))) {
        return json_null();
    }
    for (; tenths >= 10240 && unit + 1 < sizeof units / sizeof units[0]; unit++) {
        tenths /= 1024;
    }
    return json_sprintf("%s%llu.%llu %s", sign, (unsigned long long)(tenths / 10),
                        (unsigned long long)(tenths % 10), units[unit]);
}

/* A follower counts every other replica as unreachable, because only a leader tracks them. */
static void show_replica(const struct screen *s, json_t *row)
{
    bool is_from_leader = strcmp(field(s->shard, "leader"), field(s->shard, "node")) == 0;
    bool has_answered = json_object_get(row, "lane") != NULL;

    view_add(row, "size", size_text(row));
    if (s->is_offline) {
        view_add(row, "state", json_string(has_answered ? "this disk" : "unknown"));
    } else if (!is_from_leader) {
        view_add(row, "state", json_string(has_answered ? "answered" : "no answer"));
        view_add(row, "lag", json_null());
        view_add(row, "match_index", json_null());
    }
}

static void show_time(const struct screen *s, json_t *o, const char *key)
{
    char time[DEADLINE_TEXT_SIZE];
    if (json_is_string(json_object_get(o, key))) {
        view_add(o, key, json_string(when(s, json_object_get(o, key), time)));
    }
}

/* Print a list of the document unless it is empty, with its deadlines in the shard's zone. */
static void put_list(struct screen *s, const struct layout_list *list)
{
    static const char *const times[] = {"time", "upload_by", "until", "next_try"};
    json_t *rows = json_deep_copy(json_object_get(s->shard, list->key));
    size_t i;
    json_t *row;

    json_array_foreach(rows, i, row)
    {
        for (size_t k = 0; k < sizeof times / sizeof times[0]; k++) {
            show_time(s, row, times[k]);
        }
        show_time(s, json_object_get(row, "next_window"), "closes_at");
        if (list->columns == replicas) {
            show_replica(s, row);
        }
    }
    if (json_array_size(rows) > 0) {
        bytes_printf(&s->out, "\n%s\n", list->title);
        table_render(list->columns, list->columns_count, rows, true, s->width, &s->out);
    }
    json_decref(rows);
}

/* --- What the screen cannot show ----------------------------------------------------------- */

static void put_notes(struct screen *s)
{
    const json_t *history = json_object_get(s->shard, "leader_changes");
    uint64_t shown = json_array_size(json_object_get(s->shard, "waiting"));
    uint64_t total = number(s->shard, "waiting_count");
    size_t before = s->out.n;
    size_t i;
    json_t *row;

    bytes_printf(&s->out, "\n");
    if (total > shown) {
        bytes_printf(&s->out,
                     "Only the oldest %llu of %llu waiting files are shown. Run 'shardgate files list %s'.\n",
                     (unsigned long long)shown, (unsigned long long)total, s->aba);
    }
    json_array_foreach(json_object_get(s->shard, "replicas"), i, row)
    {
        if (json_is_null(json_object_get(row, "size_bytes"))) {
            put(s, "The replica on ", row, "node", CELL_TEXT);
            bytes_printf(&s->out, " has a record that cannot be read, so the replica's size is unknown.\n");
        } else if (!s->is_offline && json_object_get(row, "lane") == NULL) {
            put(s, "", row, "node", CELL_TEXT);
            bytes_printf(&s->out, " did not report its term, indexes, lane and size.\n");
        }
    }
    if (json_array_size(history) == 0) {
        bytes_printf(&s->out, "%s. 'shardgate leader history %s' lists leaders without causes.\n",
                     json_is_null(history) ? "The record of leader changes cannot be read"
                                           : "No leader change is recorded here",
                     s->aba);
    }
    if (s->is_offline) {
        bytes_printf(&s->out, "This was read from a disk, so it cannot show the current leader, what is "
                              "committed,\nother replicas, the progress of uploads, or anything after the "
                              "disk's last write. The cause\nof another node's leadership transfer may be "
                              "missing. The next cutoff uses this machine's clock.\n");
    }
    s->out.n = s->out.n == before + 1 ? before : s->out.n;
}

void shard_screen(const struct cli *c, const json_t *shard)
{
    static const struct layout_list own[] = {{"replicas", "replicas", COLUMNS(replicas)},
                                             {"leader_changes", "leader changes", COLUMNS(changes)},
                                             {"waiting", "waiting files", COLUMNS(waiting)}};
    char aba[ABA_TEXT_SIZE];
    struct screen s = {.shard = shard,
                       .zone = zoneinfo_get(NULL, span_str(field(shard, "zone"))),
                       .now_ms = (int64_t)time(NULL) * 1000,
                       .is_offline = c->args.option[OPTION_DATA_DIR] != NULL,
                       .width = c->args.is_wide ? 0 : table_width(),
                       .out = BYTES_NONE};

    table_clean(span_str(field(shard, "routing_number")), &s.out);
    s.aba = span_cstr(span_bytes(&s.out), aba, sizeof aba);
    bytes_clear(&s.out);
    put_summary(&s);
    for (size_t i = 0; i < sizeof own / sizeof own[0]; i++) {
        put_list(&s, &own[i]);
    }
    for (size_t i = 0; i < layout_shard.lists_count; i++) {
        if (strcmp(layout_shard.lists[i].key, "replicas") != 0) {
            put_list(&s, &layout_shard.lists[i]);
        }
    }
    if (c->args.is_wide) {
        bytes_printf(&s.out, "\n");
        table_record(shard, false, &s.out);
    }
    put_notes(&s);
    cli_write(span_bytes(&s.out));
    bytes_release(&s.out);
}
