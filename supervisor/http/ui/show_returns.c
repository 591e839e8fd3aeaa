/* What came back from the bank: first what a person must decide about, with what to do. */
#include <string.h>

#include "supervisor/http/ui/views.h"

static void show_item(struct ui_table *t, const char *aba, const json_t *item, const char *last)
{
    ui_row(t);
    ui_cell(t);
    ui_time(t->out, ui_text(item, "time"));
    ui_cell(t);
    html_put(t->out, "%s", ui_text(item, "transfer"));
    ui_cell(t);
    html_put(t->out, "%s %s", ui_text(item, "code"), ui_text(item, "reason"));
    ui_cell(t);
    ui_money(t->out, ui_number(item, "amount"));
    ui_cell(t);
    if (last != NULL) {
        html_put(t->out, "%s; ", ui_text(item, "why"));
        ui_advice(t->out, ui_text(item, last));
        html_put(t->out, " ");
    } else if (strcmp(ui_text(item, "state"), "matched") != 0) {
        html_put(t->out, "An exception (%s): %s ", ui_text(item, "state"), ui_text(item, "why"));
    }
    ui_command(t->out, "shardgate returns show %s %lld", aba, ui_number(item, "item"));
}

/* last: what its last cell says beside the command; NULL: nothing. */
static void show_list(struct bytes *out, const char *aba, const char *caption, const json_t *list,
                      const char *last)
{
    static const char *const heads[] = {"Time", "Payment", "The bank says", "Amount", "More"};
    struct ui_table t;
    size_t i;
    json_t *item;
    if (json_array_size(list) == 0) {
        return;
    }
    ui_table_begin(&t, out, caption, heads, 5);
    json_array_foreach(list, i, item)
    {
        show_item(&t, aba, item, last);
    }
    ui_table_end(&t);
}

static void show_inbound(struct bytes *out, const char *aba, const json_t *list)
{
    static const char *const heads[] = {"Time", "File", "State", "Items", "More"};
    struct ui_table t;
    size_t i;
    json_t *file;
    if (json_array_size(list) == 0) {
        return;
    }
    ui_table_begin(&t, out, "Files from the bank", heads, 5);
    json_array_foreach(list, i, file)
    {
        ui_row(&t);
        ui_cell(&t);
        ui_time(out, ui_text(file, "begun_at"));
        ui_cell(&t);
        html_put(out, "%s", ui_text(file, "name"));
        ui_cell(&t);
        ui_state(out, ui_text(file, "state"));
        ui_cell(&t);
        ui_count(out, ui_number(file, "items") + ui_number(file, "odd"));
        ui_cell(&t);
        html_put(out, "%s ", ui_text(file, "reason"));
        ui_command(out, "shardgate inbound show %s %lld", aba, ui_number(file, "id"));
    }
    ui_table_end(&t);
}

void ui_show_returns(struct bytes *out, const struct ui_shard *shards, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct ui_shard *s = &shards[i];
        const json_t *open = json_object_get(s->exceptions, "exceptions");
        const json_t *returns = json_object_get(s->returns, "returns");
        const json_t *changes = json_object_get(s->changes, "changes");
        const json_t *inbound = json_object_get(s->inbound, "inbound");
        if (s->why == NULL && json_array_size(inbound) == 0 &&
            json_array_size(open) + json_array_size(returns) + json_array_size(changes) == 0) {
            continue;
        }
        html_put(out, "<section><h2>Came back: <a href=\"/ui/shards/%s\">%s</a></h2>\n", s->routing_number,
                 s->routing_number);
        ui_show_why(out, s);
        show_list(out, s->routing_number, "A person must decide", open, "advice");
        show_list(out, s->routing_number, "Payments that came back", returns, NULL);
        show_list(out, s->routing_number, "To be changed before the next payment", changes, NULL);
        show_inbound(out, s->routing_number, inbound);
        html_put(out, "</section>\n");
    }
    html_put(out, "<p>How many of each originator's debits come back: ");
    ui_command(out, "shardgate returns rates");
    html_put(out, "</p>\n");
}
