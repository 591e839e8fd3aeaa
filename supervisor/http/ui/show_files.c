/* Files and their way to the bank, step by step. */
#include <string.h>

#include "supervisor/http/ui/views.h"

static void show_totals(struct ui_table *t, const json_t *file)
{
    ui_cell(t);
    ui_count(t->out, ui_number(file, "entries"));
    ui_cell(t);
    ui_money(t->out, ui_number(file, "debit_cents"));
    ui_cell(t);
    ui_money(t->out, ui_number(file, "credit_cents"));
}

/* A file that is uploaded may be rejected all the same. */
static void show_state(struct bytes *out, const json_t *file)
{
    ui_state(out, ui_text(file, "state"));
    if (ui_text(file, "answer")[0] != '\0') {
        html_put(out, " ");
        ui_state(out, ui_text(file, "answer"));
    }
}

static void show_row(struct ui_table *t, const struct ui_shard *s, const json_t *file)
{
    const char *aba = s->routing_number;
    struct bytes *out = t->out;
    long long id = ui_number(file, "id");
    ui_row(t);
    ui_cell(t);
    html_put(out, "<a href=\"/ui/files/%s/%lld\">%s</a>", aba, id, ui_text(file, "name"));
    ui_cell(t);
    html_put(out, "%s", ui_text(file, "window"));
    ui_cell(t);
    show_state(out, file);
    if (json_is_true(json_object_get(file, "overdue"))) {
        html_put(out, " ");
        ui_state(out, "late");
    }
    show_totals(t, file);
    ui_cell(t);
    ui_time(out, s->clock, ui_text(file, "uploaded_at"));
    ui_cell(t);
    ui_command(out, "shardgate files show %lld --shard %s", id, aba);
}

void ui_show_files(struct bytes *out, const struct ui_shard *shards, size_t count)
{
    static const char *const heads[] = {"File",  "Window", "State",    "Payments",
                                        "Debit", "Credit", "Uploaded", "Command"};
    for (size_t i = 0; i < count; i++) {
        const struct ui_shard *s = &shards[i];
        const json_t *rows = json_object_get(s->files, "files");
        struct ui_table t;
        size_t k;
        json_t *file;
        html_put(out, "<section><h2>Files of <a href=\"/ui/files/%s\">%s</a></h2>\n", s->routing_number,
                 s->routing_number);
        ui_show_why(out, s);
        if (json_array_size(rows) == 0) {
            html_put(out, s->why == NULL ? "<p>No files yet.</p></section>\n" : "</section>\n");
            continue;
        }
        ui_table_begin(&t, out, "Newest first", heads, 8);
        json_array_foreach(rows, k, file)
        {
            show_row(&t, s, file);
        }
        ui_table_end(&t);
        if (json_is_true(json_object_get(s->files, "more"))) {
            html_put(out, "<p><a rel=\"next\" href=\"/ui/files/%s?from=%lld\">Older files</a></p>\n",
                     s->routing_number, ui_number(s->files, "next"));
        }
        html_put(out, "</section>\n");
    }
}

/* --- One of them: its way ----------------------------------------------------------------------------------- */

/* A step that was taken, is being taken, or lies ahead. */
static void show_step(struct bytes *out, struct ui_clock clock, bool is_done, bool is_now, const char *what,
                      const char *time, const char *more)
{
    html_put(out,
             is_done  ? "<li class=\"done\"><span class=\"mark\">done</span> <strong>%s</strong> "
             : is_now ? "<li class=\"current\" aria-current=\"step\"><span class=\"mark\">now</span> "
                        "<strong>%s</strong> "
                      : "<li><span class=\"mark\">to do</span> <strong>%s</strong> ",
             what);
    if (time[0] != '\0') {
        ui_time(out, clock, time);
    }
    html_put(out, " %s\n", more);
}

/* The states of the upload in their order; hold and abandoned are ends of another kind. */
static int rank_of(const char *state)
{
    static const char *const order[] = {"sealed", "claimed", "staged", "uploaded"};
    int rank = 0;
    while (rank < 4 && strcmp(order[rank], state) != 0) {
        rank++;
    }
    return rank;
}

static void show_way(struct bytes *out, struct ui_clock clock, const json_t *f)
{
    const char *state = ui_text(f, "state");
    const char *confirmation = ui_text(f, "confirmation");
    bool is_uploaded = ui_text(f, "uploaded_at")[0] != '\0';
    int rank = is_uploaded ? 3 : rank_of(state);
    bool is_stopped = rank == 4;

    html_put(out, "<section><h2>Upload progress</h2>\n<ol class=\"way\">");
    show_step(out, clock, true, false, "Built and sealed", ui_text(f, "sealed_at"), ui_text(f, "window"));
    if (!is_stopped) {
        show_step(out, clock, rank > 0, rank == 0, "Claimed by the leader", "", ui_text(f, "claimed_by"));
        show_step(out, clock, rank > 1, rank == 1, "Staged at the bank under a temporary name",
                  ui_text(f, "pushing_since"), "");
        show_step(out, clock, is_uploaded, rank == 2, "Delivered under its final name",
                  ui_text(f, "uploaded_at"), ui_text(f, "evidence"));
    } else {
        show_step(out, clock, false, true,
                  strcmp(state, "abandoned") == 0 ? "Abandoned" : "On hold for an operator's decision",
                  ui_text(f, "abandoned_at"), ui_text(f, "reason"));
    }
    if (ui_text(f, "answer")[0] != '\0') {
        show_step(out, clock, true, false, "Answered by the bank", ui_text(f, "answered_at"),
                  ui_text(f, "answer_reason"));
    }
    if (confirmation[0] != '\0') {
        bool is_confirmed = strcmp(confirmation, "confirmed") == 0;
        show_step(out, clock, is_confirmed, is_uploaded && !is_confirmed, "Confirmed by the bank",
                  ui_text(f, is_confirmed ? "confirmed_at" : "confirm_by"), ui_text(f, "confirmed_why"));
    }
    html_put(out, "</ol></section>\n");
}

static void show_facts(struct bytes *out, struct ui_clock clock, const json_t *f)
{
    const json_t *returned = json_object_get(f, "returned");
    html_put(out, "<dl class=\"figures\"><div><dt>State<dd>");
    show_state(out, f);
    html_put(out, "</div><div><dt>Payments<dd>");
    ui_count(out, ui_number(f, "entries"));
    html_put(out, "</div><div><dt>Debit<dd>");
    ui_money(out, ui_number(f, "debit_cents"));
    html_put(out, "</div><div><dt>Credit<dd>");
    ui_money(out, ui_number(f, "credit_cents"));
    html_put(out, "</div><div><dt>Bytes<dd>");
    ui_count(out, ui_number(f, "size_bytes"));
    html_put(out, "</div><div><dt>Attempts<dd>");
    ui_count(out, ui_number(f, "attempts"));
    html_put(out, "</div><div><dt>Returned<dd>");
    ui_count(out, ui_number(returned, "entries"));
    html_put(out, "</div><div><dt>Requeued<dd>");
    ui_count(out, ui_number(json_object_get(f, "requeued"), "entries"));
    html_put(out, "</div></dl>\n<p>Upload deadline: ");
    bool is_over = ui_text(f, "uploaded_at")[0] != '\0' || ui_text(f, "abandoned_at")[0] != '\0';
    (is_over ? ui_time : ui_deadline)(out, clock, ui_text(f, "upload_by"));
    html_put(out, ". SHA-256 <code>%s</code></p>\n", ui_text(f, "sha256"));
}

void ui_show_file(struct bytes *out, const struct ui_shard *shard, const json_t *file)
{
    const char *routing_number = shard->routing_number;
    const json_t *holds[] = {file};
    const struct ui_shard s = {
        .routing_number = routing_number, .clock = shard->clock, .holds = holds, .holds_count = 1};
    long long id = ui_number(file, "id");
    bool is_late = json_is_true(json_object_get(file, "overdue"));
    const char *waits = json_string_value(json_object_get(file, "waits"));
    if (is_late || waits != NULL) {
        html_put(out, "<section><h2>%s</h2>\n<p>", is_late ? "This file is late" : "This file is waiting");
        if (is_late) {
            ui_state(out, "late");
        }
        html_put(out, " %s</p></section>\n", waits != NULL ? waits : "Its deadline has passed.");
    }
    show_facts(out, shard->clock, file);
    if (strcmp(ui_text(file, "state"), "hold") == 0) {
        ui_show_holds(out, &s, 1);
    }
    show_way(out, shard->clock, file);
    html_put(out,
             "<section><h2>Commands</h2>\n<ul class=\"commands\"><li>Show the control totals for the bank: ");
    ui_command(out, "shardgate files totals %lld --shard %s", id, routing_number);
    html_put(out, "<li>Verify the file: ");
    ui_command(out, "shardgate files verify %lld --shard %s", id, routing_number);
    html_put(out, "<li>List its payments: ");
    ui_command(out, "shardgate files show %lld --members --shard %s", id, routing_number);
    html_put(out, "</ul></section>\n");
}
