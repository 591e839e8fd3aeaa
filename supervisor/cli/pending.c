/* The pending payments of the shards that a configuration change affects. */
#include "proto/catalog.h"
#include "supervisor/cli/cli.h"
#include "supervisor/cli/output/table.h"

#define SHOW_ANSWER_MS 1000 /* A shard without a leader must not use up the time of the change itself. */

static void count_shard(struct cli *c, const char *name, json_t *warnings)
{
    struct request r = {.kind = REQUEST_SHARDS_SHOW, .timeout_ms = SHOW_ANSWER_MS};
    struct reply reply;
    if (aba_parse(span_str(name), &r.routing_number, NULL) != SG_OK) {
        return;
    }
    json_t *shard = cli_ask(c, &r, &reply) == SG_OK ? cli_document(c, &reply) : NULL;
    const json_t *pending = json_object_get(shard, "pending");
    json_int_t count = json_integer_value(json_object_get(pending, "entries"));
    struct bytes text = BYTES_NONE;
    if (pending == NULL) {
        bytes_printf(&text, "shard %s: cannot count its pending payments. Run: shardgate shards show %s",
                     name, name);
    } else if (count > 0) {
        bytes_printf(&text, "shard %s: %" JSON_INTEGER_FORMAT " %s there now (debits ", name, count,
                     count == 1 ? "payment waits" : "payments wait");
        table_cell(json_object_get(pending, "debit_cents"), CELL_CENTS, &text);
        bytes_printf(&text, ", credits ");
        table_cell(json_object_get(pending, "credit_cents"), CELL_CENTS, &text);
        bytes_printf(&text, "). To send what is due before the change, first run: shardgate windows close %s",
                     name);
    }
    if (text.n > 0) {
        CHECK(json_array_append_new(warnings, table_json(span_bytes(&text))) == 0);
    }
    bytes_release(&text);
    json_decref(shard);
}

static void add_name(json_t *names, const char *name)
{
    if (name != NULL && json_object_size(names) < PENDING_TOLD_MAX) {
        CHECK(json_object_set_new(names, name, json_true()) == 0);
    }
}

static bool is_text(const json_t *value, const char *text)
{
    return json_is_string(value) && span_is(span_str(json_string_value(value)), text);
}

void cli_count_pending(struct cli *c, json_t *plan)
{
    json_t *warnings = json_object_get(plan, "warnings");
    json_t *names = json_object();
    json_t *value;
    const char *name;
    size_t i;
    json_array_foreach(json_object_get(plan, "objects"), i, value)
    {
        if (is_text(json_object_get(value, "object_kind"), catalog_kind_name(CATALOG_SHARD)) &&
            is_text(json_array_get(json_object_get(plan, "risks"), i), "stops")) {
            add_name(names, json_string_value(json_object_get(value, "name")));
        }
    }
    json_array_foreach(json_object_get(plan, "affected_shards"), i, value)
    {
        add_name(names, json_string_value(value));
    }
    json_object_foreach(names, name, value)
    {
        if (json_is_array(warnings)) { /* An older node sends none. */
            count_shard(c, name, warnings);
        }
    }
    json_decref(names);
}
