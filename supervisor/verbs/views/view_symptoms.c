#include "supervisor/verbs/views/view_symptoms.h"

#include <string.h>

#include "supervisor/verbs/views/view.h"

void symptoms_init(struct symptoms *all)
{
    *all = (struct symptoms){.list = json_array(), .causes = json_object(), .signs = json_object()};
}

/* The text without its subject, which stands in the command that helps, too. */
static void append_masked(struct bytes *out, const char *text, const char *subject)
{
    size_t n = strlen(subject);
    const char *at = n > 0 ? strstr(text, subject) : NULL;
    while (at != NULL) {
        bytes_append(out, text, (size_t)(at - text));
        bytes_append(out, "*", 1);
        text = at + n;
        at = strstr(text, subject);
    }
    bytes_append(out, text, strlen(text));
}

static struct bytes cause_of(const struct symptom *s)
{
    struct bytes out = BYTES_NONE;
    if (s->cause != NULL) {
        bytes_printf(&out, "%s", s->cause);
    } else {
        bytes_printf(&out, "%s\n", s->kind);
        append_masked(&out, s->text, s->subject);
    }
    bytes_append(&out, "", 1);
    return out;
}

/* false: it was there. */
static bool is_first(struct symptoms *all, const struct symptom *s)
{
    struct bytes key = BYTES_NONE;
    bytes_printf(&key, "%s\n%s\n%s", s->kind, s->subject, s->text);
    bytes_append(&key, "", 1);
    bool is_new = json_object_get(all->signs, (const char *)key.p) == NULL;
    int rv = json_object_set_new_nocheck(all->signs, (const char *)key.p, json_true());
    CHECK(rv == 0);
    bytes_release(&key);
    return is_new;
}

static json_t *sign_json(const struct symptom *s)
{
    struct bytes text = BYTES_NONE;
    if (s->says != NULL) {
        bytes_printf(&text, "%s reports: ", s->says);
    }
    bytes_printf(&text, "%s", s->text);
    json_t *o = json_pack("{s:s,s:s,s:o}", "kind", s->kind, "subject", s->subject, "text",
                          view_text(span_bytes(&text)));
    CHECK(o != NULL);
    bytes_release(&text);
    return o;
}

static void add_more(json_t *row, const struct symptom *s)
{
    json_t *more = json_object_get(row, "more");
    if (more == NULL) {
        more = json_array();
        view_add(row, "more", more);
    }
    if (json_array_size(more) < SYMPTOMS_MORE_MAX) {
        view_append(more, sign_json(s));
    }
}

void symptoms_add(struct symptoms *all, const struct symptom *s)
{
    struct bytes cause = cause_of(s);
    json_t *row = json_object_get(all->causes, (const char *)cause.p);
    json_int_t stands_for = s->count == 0 ? 1 : (json_int_t)s->count;
    bool is_new = is_first(all, s);
    json_int_t count = json_integer_value(json_object_get(row, "count")) + (is_new ? 1 : 0);
    if (row == NULL) {
        row = sign_json(s);
        if (s->cause != NULL) {
            view_add(row, "cause", view_text(span_str(s->cause)));
        }
        if (s->is_deliberate) {
            view_add(row, "deliberate", json_true());
        }
        view_append(all->list, row);
        int rv = json_object_set_nocheck(all->causes, (const char *)cause.p, row);
        CHECK(rv == 0);
    } else if (is_new) {
        add_more(row, s);
    }
    view_add(row, "count", json_integer(count > stands_for ? count : stands_for));
    bytes_release(&cause);
}

static const char *field(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text == NULL ? "" : text;
}

void symptoms_join(struct symptoms *all, const json_t *rows, const char *says,
                   bool (*is_view)(const char *kind))
{
    size_t i;
    json_t *row;

    json_array_foreach(rows, i, row)
    {
        size_t k;
        json_t *more;
        struct symptom s = {.kind = field(row, "kind"),
                            .subject = field(row, "subject"),
                            .text = field(row, "text"),
                            .cause = json_string_value(json_object_get(row, "cause"))};
        if (says != NULL && s.cause != NULL &&
            strncmp(s.cause, SYMPTOM_STARTING, strlen(SYMPTOM_STARTING)) == 0) {
            continue;
        }
        s.is_deliberate = json_is_true(json_object_get(row, "deliberate"));
        s.says = says != NULL && is_view(s.kind) ? says : NULL;
        symptoms_add(all, &s);
        json_array_foreach(json_object_get(row, "more"), k, more)
        {
            struct symptom one = {.kind = field(more, "kind"),
                                  .subject = field(more, "subject"),
                                  .text = field(more, "text"),
                                  .cause = s.cause,
                                  .is_deliberate = s.is_deliberate};
            one.says = says != NULL && is_view(one.kind) ? says : NULL;
            symptoms_add(all, &one);
        }
        s.count = (size_t)json_integer_value(json_object_get(row, "count"));
        symptoms_add(all, &s); /* There may be more than it names. */
    }
}

bool symptoms_are_ill(const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        if (strcmp(field(row, "kind"), "insecure") != 0 &&
            !json_is_true(json_object_get(row, "deliberate"))) {
            return true;
        }
    }
    return false;
}

json_t *symptoms_end(struct symptoms *all)
{
    json_t *list = all->list;
    json_decref(all->causes);
    json_decref(all->signs);
    *all = (struct symptoms){.list = NULL};
    return list;
}
