/* Routing numbers and who leads them; one of them with its replicas and windows. */
#include <string.h>

#include "proto/base/limits.h"
#include "supervisor/http/ui/views.h"

#define MINUTE 16

static const char *leader_of(const json_t *row)
{
    const char *leader = ui_text(row, "leader");
    return leader[0] == '\0' ? "none" : leader;
}

static bool is_wanted(const json_t *row, const struct ui_filter *f)
{
    return strncmp(ui_text(row, "routing_number"), f->find, strlen(f->find)) == 0 &&
           (f->node[0] == '\0' || strcmp(leader_of(row), f->node) == 0) &&
           (f->close[0] == '\0' || strncmp(ui_text(row, "next_close"), f->close, MINUTE) == 0);
}

bool ui_is_held(const json_t *row)
{
    return ui_number(row, "holds") + ui_number(row, "held_files") + ui_number(row, "person_holds") +
               ui_number(row, "held_entries") >
           0;
}

/* Who leads how many, each a way to these. There are as many nodes as a cluster may have, and "none". */
static void show_leaders(struct bytes *out, const json_t *rows, const struct ui_filter *f)
{
    json_t *counts = json_object();
    const char *name;
    size_t i;
    json_t *row;

    json_array_foreach(rows, i, row)
    {
        const char *leader = leader_of(row);
        CHECK(json_object_set_new(counts, leader, json_integer(ui_number(counts, leader) + 1)) == 0);
    }
    html_put(out, "<nav class=\"leaders\" aria-label=\"Leaders\"><ul><li>");
    html_put(out, f->node[0] == '\0' ? "<a href=\"/ui/shards\" aria-current=\"true\">All</a>"
                                     : "<a href=\"/ui/shards\">All</a>");
    json_object_foreach(counts, name, row)
    {
        html_put(out, "<li><a href=\"/ui/shards?node=");
        html_put_url(out, name);
        html_put(out, strcmp(name, f->node) == 0 ? "\" aria-current=\"true\">%s leads " : "\">%s leads ",
                 name);
        ui_count(out, json_integer_value(row));
        html_put(out, "</a>");
    }
    html_put(out, "</ul></nav>\n");
    json_decref(counts);
}

static void show_row(struct ui_table *t, const struct ui_viewer *v, const json_t *row)
{
    struct bytes *out = t->out;
    const char *aba = ui_text(row, "routing_number");
    ui_row(t);
    ui_cell(t);
    html_put(out, "<a href=\"/ui/shards/%s\">%s</a>", aba, aba);
    ui_cell(t);
    ui_state(out, ui_text(row, "state"));
    if (ui_text(row, "late_since")[0] != '\0') {
        html_put(out, " ");
        ui_state(out, "late");
    }
    if (ui_is_held(row)) {
        html_put(out, " ");
        ui_state(out, "hold");
    }
    if (ui_text(row, "why")[0] != '\0') {
        html_put(out, " ");
        html_put(out, "%s", ui_text(row, "why"));
    }
    ui_cell(t);
    html_put(out, "%s", leader_of(row));
    ui_cell(t);
    ui_count(out, ui_number(row, "pending_entries"));
    ui_cell(t);
    ui_money(out, ui_number(row, "pending_debit_cents"));
    ui_cell(t);
    ui_money(out, ui_number(row, "pending_credit_cents"));
    ui_cell(t);
    ui_deadline(out, ui_clock_in(v, ui_text(row, "zone")), ui_text(row, "next_close"));
    ui_cell(t);
    ui_command(out, "shardgate shards show %s", aba);
}

/* Where another page of the same choice is. */
static void put_path(struct bytes *out, const struct ui_filter *f)
{
    bytes_printf(out, "/ui/shards?");
    const char *const names[] = {"find", "node", "close"};
    const char *const values[] = {f->find, f->node, f->close};
    for (size_t i = 0; i < 3; i++) {
        if (values[i][0] != '\0') {
            bytes_printf(out, "%s=", names[i]);
            html_put_url(out, values[i]);
            bytes_printf(out, "&");
        }
    }
    bytes_append(out, "", 1);
}

void ui_show_shards(struct bytes *out, const struct ui_viewer *v, const json_t *list,
                    const struct ui_filter *f)
{
    static const char *const heads[] = {"Routing number", "State",  "Leader",      "Pending",
                                        "Debit",          "Credit", "Next cutoff", "Command"};
    const json_t *rows = json_object_get(list, "shards");
    struct bytes path = BYTES_NONE;
    struct ui_table t;
    size_t found = 0;
    size_t i;
    json_t *row;

    show_leaders(out, rows, f);
    html_put(
        out,
        "<form class=\"find\" method=\"get\" action=\"/ui/shards\"><label for=\"find\">Routing number begins "
        "with</label><input id=\"find\" name=\"find\" inputmode=\"numeric\" maxlength=\"9\" value=\"%s\">"
        "<button>Find</button></form>\n",
        f->find);
    ui_table_begin(&t, out, "Routing numbers with a replica on this node", heads, 8);
    json_array_foreach(rows, i, row)
    {
        if (is_wanted(row, f) && found++ / UI_ROWS == f->page) {
            show_row(&t, v, row);
        }
    }
    ui_table_end(&t);
    html_put(out, "<p>%zu found", found);
    size_t elsewhere = json_array_size(json_object_get(list, "elsewhere"));
    if (elsewhere > 0) {
        html_put(out,
                 "; %zu more have replicas on other nodes only. Open the console of those nodes, or run ",
                 elsewhere);
        ui_command(out, "shardgate shards list");
    }
    html_put(out, "</p>\n");
    put_path(&path, f);
    ui_show_pages(out, (const char *)path.p, f->page, found > (f->page + 1) * UI_ROWS);
    bytes_release(&path);
}

/* --- One of them ----------------------------------------------------------------------------------------- */

static void show_replicas(struct bytes *out, const char *aba, const json_t *shard)
{
    static const char *const heads[] = {"Node", "Role", "Lag", "State", "Make leader"};
    struct ui_table t;
    size_t i;
    json_t *row;

    html_put(out, "<section><h2>Replicas</h2>\n");
    ui_table_begin(&t, out, "Each replica's role, and its lag in log entries", heads, 5);
    json_array_foreach(json_object_get(shard, "replicas"), i, row)
    {
        bool is_leader = strcmp(ui_text(row, "role"), "leader") == 0;
        ui_row(&t);
        ui_cell(&t);
        html_put(out, "%s", ui_text(row, "node"));
        ui_cell(&t);
        html_put(out, "%s", ui_text(row, "role"));
        ui_cell(&t);
        if (json_is_integer(json_object_get(row, "lag"))) {
            ui_count(out, ui_number(row, "lag"));
        } else {
            html_put(out, "unknown");
        }
        ui_cell(&t);
        ui_state(out, ui_text(row, "state"));
        ui_cell(&t);
        if (!is_leader) {
            ui_command(out, "shardgate leader transfer %s --to %s", aba, ui_text(row, "node"));
        }
    }
    ui_table_end(&t);
    html_put(out, "</section>\n");
}

static void show_windows(struct bytes *out, const char *aba, struct ui_clock clock, const json_t *windows)
{
    static const char *const heads[] = {"Window", "Closed", "State",          "Payments",
                                        "Debit",  "Credit", "Upload deadline"};
    struct ui_table t;
    size_t i;
    json_t *row;

    html_put(out, "<section><h2>Past cutoffs</h2>\n");
    ui_table_begin(&t, out, "Newest first", heads, 7);
    json_array_foreach(json_object_get(windows, "windows"), i, row)
    {
        ui_row(&t);
        ui_cell(&t);
        html_put(out, "%s %s", ui_text(row, "day"), ui_text(row, "name"));
        ui_cell(&t);
        ui_time(out, clock, ui_text(row, "closed_at"));
        ui_cell(&t);
        ui_state(out, ui_text(row, "state"));
        ui_cell(&t);
        ui_count(out, ui_number(row, "entries"));
        ui_cell(&t);
        ui_money(out, ui_number(row, "debit_cents"));
        ui_cell(&t);
        ui_money(out, ui_number(row, "credit_cents"));
        ui_cell(&t);
        ui_time(out, clock, ui_text(row, "upload_by"));
    }
    ui_table_end(&t);
    html_put(out, "<p>List all windows: ");
    ui_command(out, "shardgate windows list %s", aba);
    html_put(out, "</p></section>\n");
}

static void show_next(struct bytes *out, const char *aba, struct ui_clock clock, const json_t *shard)
{
    const json_t *next = json_object_get(shard, "next_window");
    const json_t *pending = json_object_get(shard, "pending");
    html_put(out, "<dl class=\"figures\"><div><dt>Leader<dd>%s</div><div><dt>Next cutoff<dd>%s ",
             leader_of(shard), ui_text(next, "name"));
    ui_deadline(out, clock, ui_text(next, "closes_at"));
    html_put(out, "</div><div><dt>Pending<dd>");
    ui_count(out, ui_number(pending, "entries"));
    html_put(out, "</div><div><dt>Debit<dd>");
    ui_money(out, ui_number(pending, "debit_cents"));
    html_put(out, "</div><div><dt>Credit<dd>");
    ui_money(out, ui_number(pending, "credit_cents"));
    html_put(out, "</div><div><dt>Endpoint<dd>%s</div></dl>\n<p>Cut off now: ", ui_text(shard, "endpoint"));
    ui_command(out, "shardgate windows close %s", aba);
    html_put(out, " Pause uploads: ");
    ui_command(out, "shardgate shards hold %s --reason \"WHY\"", aba);
    html_put(out, "</p>\n");
}

void ui_show_shard(struct bytes *out, const struct ui_shard *shards, size_t count)
{
    for (const struct ui_shard *s = shards; s < shards + count; s++) {
        ui_show_why(out, s);
        if (s->shard != NULL) {
            show_next(out, s->routing_number, s->clock, s->shard);
            show_replicas(out, s->routing_number, s->shard);
        }
        if (s->files != NULL) {
            ui_show_files(out, s, 1);
        }
        if (s->windows != NULL) {
            show_windows(out, s->routing_number, s->clock, s->windows);
        }
        html_put(out, "<p><a href=\"/ui/events/%s\">Events of %s</a></p>\n", s->routing_number,
                 s->routing_number);
    }
}
