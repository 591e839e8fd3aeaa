#include "supervisor/cli/leads.h"

#include <string.h>

#define LEADS_ANSWER_MS 5000 /* It looks into the rows of all that it leads, which may be 20,000 shards. */

const char *leads_text(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

bool leads_has(const json_t *list, const char *name)
{
    size_t i;
    json_t *one;
    json_array_foreach(list, i, one)
    {
        const char *text = json_string_value(one);
        if (text != NULL && strcmp(text, name) == 0) {
            return true;
        }
    }
    return false;
}

static enum cli_exit ask(struct cli *c, const char *only, bool needs_all, struct leads *out)
{
    const struct request list = {.kind = REQUEST_NODES_LIST};
    const struct request leaders = {.kind = REQUEST_LEADERS, .timeout_ms = LEADS_ANSWER_MS};
    json_t *wanted = json_array();
    json_t *document;
    size_t i;
    json_t *row;
    enum cli_exit status = cli_fetch(c, &list, &document);

    if (status == CLI_DONE && needs_all) {
        status = cli_check_sees_all(c, document);
    }
    if (status == CLI_DONE) {
        json_array_foreach(json_object_get(document, "nodes"), i, row)
        {
            if (only == NULL || strcmp(leads_text(row, "name"), only) == 0) {
                CHECK(json_array_append(wanted, row) == 0);
            }
        }
        out->nodes = wanted;
        out->count = nodes_ask(c, wanted, "", &leaders, out->answers);
    } else {
        json_decref(wanted);
    }
    json_decref(document);
    return status;
}

enum cli_exit leads_ask(struct cli *c, const char *only, struct leads *out)
{
    return ask(c, only, false, out);
}

enum cli_exit leads_ask_whole(struct cli *c, struct leads *out)
{
    return ask(c, NULL, true, out);
}

void leads_release(struct leads *l)
{
    for (size_t i = 0; i < l->count; i++) {
        json_decref(l->answers[i].document);
    }
    json_decref(l->nodes);
}

const json_t *leads_of(const struct leads *l, size_t i)
{
    const json_t *groups = json_object_get(l->answers[i].document, "leads");
    return json_is_array(groups) ? groups : NULL;
}
