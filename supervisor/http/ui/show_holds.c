/* What waits for a person: files that nobody can know about with what to ask the bank, and what people hold. */
#include <stdio.h>
#include <string.h>

#include "supervisor/http/ui/views.h"

static void show_answer(struct bytes *out, const char *what, const char *command)
{
    if (command[0] != '\0') {
        html_put(out, "<dt>%s<dd>", what);
        ui_command(out, "%s", command);
    }
}

static void show_file(struct bytes *out, const char *aba, const json_t *file)
{
    html_put(out, "<article class=\"hold\"><h3><a href=\"/ui/files/%s/%lld\">%s</a></h3>\n<p>%s</p>\n", aba,
             ui_number(file, "id"), ui_text(file, "name"), ui_text(file, "reason"));
    if (ui_text(file, "ask_the_bank")[0] != '\0') {
        html_put(out, "<blockquote><p>%s</p></blockquote>\n", ui_text(file, "ask_the_bank"));
    }
    html_put(out, "<dl class=\"answers\">");
    show_answer(out, "The bank has the file", ui_text(file, "if_it_has_it"));
    show_answer(out, "The bank does not have it: resend it", ui_text(file, "if_not_send_again"));
    show_answer(out, "The bank does not have it: abandon it", ui_text(file, "if_not_give_up"));
    show_answer(out, "Release it for upload", ui_text(file, "to_send"));
    html_put(out, "</dl></article>\n");
}

/* Of people, with an end. */
static void show_kept(struct bytes *out, const char *aba, struct ui_clock clock, const json_t *shard)
{
    static const char *const heads[] = {"Paused", "By", "Reason", "Until", "To release"};
    const json_t *rows = json_object_get(shard, "holds");
    struct ui_table t;
    size_t i;
    json_t *row;

    if (json_array_size(rows) == 0) {
        return;
    }
    ui_table_begin(&t, out, "Uploads paused by an operator", heads, 5);
    json_array_foreach(rows, i, row)
    {
        bool is_shard = strcmp(ui_text(row, "what"), "shard") == 0;
        char file[24];
        bool is_file = json_object_get(row, "file") != NULL;
        (void)snprintf(file, sizeof file, "%lld", (long long)ui_number(row, "file"));
        ui_row(&t);
        ui_cell(&t);
        html_put(out, "%s %s", is_shard ? "all uploads" : ui_text(row, "what"),
                 is_file ? file : ui_text(row, "window"));
        ui_cell(&t);
        html_put(out, "%s", ui_text(row, "by"));
        ui_cell(&t);
        html_put(out, "%s", ui_text(row, "reason"));
        ui_cell(&t);
        ui_deadline(out, clock, ui_text(row, "until"));
        ui_cell(&t);
        if (is_file) {
            ui_command(out, "shardgate files release %s --shard %s", file, aba);
        } else {
            ui_command(out, is_shard ? "shardgate shards release %s" : "shardgate windows release %s", aba);
        }
    }
    ui_table_end(&t);
}

static void show_payments(struct bytes *out, const char *aba, const json_t *shard)
{
    const json_t *held = json_object_get(shard, "held");
    if (ui_number(held, "entries") == 0) {
        return;
    }
    html_put(out, "<p>Held payments: ");
    ui_count(out, ui_number(held, "entries"));
    html_put(out, ", debit ");
    ui_money(out, ui_number(held, "debit_cents"));
    html_put(out, ", credit ");
    ui_money(out, ui_number(held, "credit_cents"));
    html_put(out, " ");
    ui_command(out, "shardgate transfers list %s --state held", aba);
    html_put(out, "</p>\n");
}

void ui_show_holds(struct bytes *out, const struct ui_shard *shards, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct ui_shard *s = &shards[i];
        html_put(out, "<section><h2>On hold: <a href=\"/ui/shards/%s\">%s</a></h2>\n", s->routing_number,
                 s->routing_number);
        ui_show_why(out, s);
        for (size_t k = 0; k < s->holds_count; k++) {
            show_file(out, s->routing_number, s->holds[k]);
        }
        show_kept(out, s->routing_number, s->clock, s->shard);
        show_payments(out, s->routing_number, s->shard);
        html_put(out, "</section>\n");
    }
    if (count == 0) {
        html_put(out, "<p>Nothing is on hold.</p>\n");
    }
}
