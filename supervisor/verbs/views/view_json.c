#include "supervisor/verbs/views/view_json.h"

#include "supervisor/verbs/views/view.h"

static void put(struct json_out *o, const char *key, json_t *value)
{
    CHECK(value != NULL);
    CHECK(json_object_set_new(o->tree, key, value) == 0);
}

/* Keys are this program's own, and plain. */
static void text_key(struct json_out *o, const char *key)
{
    if (o->text->n > 0 && o->text->p[o->text->n - 1] != '{') {
        bytes_append(o->text, ",", 1);
    }
    bytes_append(o->text, "\"", 1);
    bytes_append_span(o->text, span_str(key));
    bytes_append(o->text, "\":", 2);
}

struct json_out json_out_begin(struct json_out *in, const char *key)
{
    struct json_out o = *in;
    if (in->text != NULL) {
        text_key(in, key);
        bytes_append(in->text, "{", 1);
    } else {
        o.tree = json_object();
        put(in, key, o.tree);
    }
    return o;
}

void json_out_end(struct json_out *object)
{
    if (object->text != NULL) {
        bytes_append(object->text, "}", 1);
    }
}

struct json_out json_out_begin_list(struct json_out *in, const char *key)
{
    struct json_out list = *in;
    if (in->text != NULL) {
        text_key(in, key);
        bytes_append(in->text, "[", 1);
    } else {
        list.tree = json_array();
        put(in, key, list.tree);
    }
    return list;
}

struct json_out json_out_item(struct json_out *list)
{
    struct json_out o = *list;
    if (list->text != NULL) {
        bytes_append_span(list->text, span_str(list->text->p[list->text->n - 1] == '[' ? "{" : ",{"));
    } else {
        o.tree = json_object();
        view_append(list->tree, o.tree);
    }
    return o;
}

void json_out_end_list(struct json_out *list)
{
    if (list->text != NULL) {
        bytes_append(list->text, "]", 1);
    }
}

void json_out_text(struct json_out *o, const char *key, struct span value)
{
    if (o->text == NULL) {
        put(o, key, view_text(value));
        return;
    }
    text_key(o, key);
    bytes_append(o->text, "\"", 1);
    for (size_t from = 0, at = 0; from < value.n; from = ++at) {
        while (at < value.n && value.p[at] >= ' ' && value.p[at] <= '~' && value.p[at] != '"' &&
               value.p[at] != '\\') {
            at++;
        }
        bytes_append(o->text, value.p + from, at - from);
        if (at < value.n) {
            bool is_printable = value.p[at] == '"' || value.p[at] == '\\';
            const char escaped[2] = {'\\', (char)value.p[at]};
            bytes_append(o->text, is_printable ? escaped : "?", is_printable ? 2 : 1);
        }
    }
    bytes_append(o->text, "\"", 1);
}

void json_out_null(struct json_out *o, const char *key)
{
    if (o->text == NULL) {
        put(o, key, json_null());
        return;
    }
    text_key(o, key);
    bytes_append(o->text, "null", 4);
}

void json_out_number(struct json_out *o, const char *key, uint64_t value)
{
    if (o->text == NULL) {
        put(o, key, json_integer((json_int_t)value));
        return;
    }
    text_key(o, key);
    bytes_append_number(o->text, value);
}
