#include "supervisor/config/keys_yaml.h"

#include <inttypes.h>
#include <string.h>

/* A table without a selector has no kinds, so all of its rows apply. */
#define ALL_KINDS (~0u)

static void *member_of(const struct key *key, void *object)
{
    return (uint8_t *)object + key->offset;
}

static uint64_t invert(const struct key *key, uint64_t value)
{
    return key->is_inverted ? key->max - value : value;
}

/* --- Reading values ----------------------------------------------------------------------------- */

static bool fail_range(const struct key_input *in, const char *unit)
{
    const struct key *key = in->key;
    if (key->invalid != NULL) {
        return yaml_fail(in->r, in->node->line, "%s", key->invalid);
    }
    return yaml_fail(in->r, in->node->line, "%s: must be from %" PRIu64 " to %" PRIu64 " %s", key->name,
                     key_least(key), key_most(key), unit);
}

static bool is_in_range(const struct key_input *in, uint64_t value, const char *unit)
{
    return (value >= key_least(in->key) && value <= key_most(in->key)) || fail_range(in, unit);
}

static bool read_aba(const struct key_input *in, uint64_t *out)
{
    struct span text = SPAN_NONE;
    struct aba aba = {0};
    const char *why = "";
    bool ok = yaml_text(in->r, in->map, in->key->name, true, ABA_TEXT_SIZE, &text) &&
              (aba_parse(text, &aba, &why) == SG_OK ||
               yaml_fail(in->r, in->node->line, "%s: %s", in->key->name, why));
    *out = aba.n;
    return ok;
}

static bool read_integer(const struct key_input *in)
{
    const struct key *key = in->key;
    uint64_t value = 0;
    int64_t ms = 0;
    uint32_t days = 0;
    int small = 0;
    bool flag = false;

    if (key->type == KEY_NUMBER) {
        (void)yaml_number(in->r, in->map, key->name, key_least(key), key_most(key), &value);
    } else if (key->type == KEY_DAYS) {
        (void)yaml_days(in->r, in->map, key->name, (uint32_t)key_least(key), (uint32_t)key_most(key), &days);
        value = days;
    } else if (key->type == KEY_DURATION) {
        (void)(yaml_duration(in->r, in->map, key->name, &ms) &&
               (key->catalog_range || is_in_range(in, (uint64_t)ms, "milliseconds")));
        value = (uint64_t)ms;
    } else if (key->type == KEY_RATE) {
        (void)yaml_rate(in->r, in->map, key->name, &value);
    } else if (key->type == KEY_BYTE_COUNT) {
        (void)(yaml_size(in->r, in->map, key->name, &value) && is_in_range(in, value, "bytes"));
    } else if (key->type == KEY_CLOCK || key->type == KEY_MINUTE) {
        (void)(yaml_clock(in->r, in->map, key->name, true, &small) &&
               is_in_range(in, (uint64_t)small, "minutes after midnight"));
        value = (uint64_t)small;
    } else if (key->type == KEY_BOOL) {
        (void)yaml_bool(in->r, in->map, key->name, &flag);
        value = flag;
    } else if (key->type == KEY_CHOICE) {
        const struct yaml_node *given = yaml_get(in->map, key->name);
        bool is_alias = key->zero_alias != NULL && given != NULL && span_is(given->text, key->zero_alias);
        value =
            !is_alias && yaml_choice(in->r, in->map, key->name, key->words, &small) ? (uint64_t)small - 1 : 0;
    } else {
        CHECK(key->type == KEY_ABA);
        (void)read_aba(in, &value);
    }
    key_set_number(key, in->object, invert(key, value));
    return !in->r->failed;
}

static bool read_text(const struct key_input *in)
{
    struct span text = SPAN_NONE;
    if (!yaml_text(in->r, in->map, in->key->name, true, key_most(in->key), &text)) {
        return false;
    }
    if (in->key->type == KEY_STRING) {
        (void)span_cstr(text, in->member, in->key->size);
    } else {
        *(struct span *)in->member = text;
    }
    return true;
}

/* Give the member of a list this many zeroed items, and return the first. */
static void *make_items(const struct key_input *in, size_t count, size_t item_size)
{
    void *items = in->member;
    if (in->key->in_place) {
        CHECK(count * item_size <= in->key->size);
    } else {
        items = arena_array(in->r->arena, count, item_size);
        memcpy(in->member, (const void *)&items, sizeof items);
    }
    memcpy((uint8_t *)in->object + in->key->count_offset, &count, sizeof count);
    return items;
}

static bool read_texts(const struct key_input *in)
{
    const struct key *key = in->key;
    size_t size = key->type == KEY_STRINGS ? key->item_max + 1 : sizeof(struct span);
    struct span *texts = NULL;
    size_t count = 0;

    if (!yaml_texts(in->r, in->map, key->name, key_most(key), key->item_max, &texts, &count)) {
        return false;
    }
    if (count < key_least(key)) {
        return fail_range(in, "items");
    }
    void *items = make_items(in, count, size);
    for (size_t i = 0; i < count; i++) {
        if (key->type == KEY_STRINGS) {
            (void)span_cstr(texts[i], (char *)items + i * size, size);
        } else {
            ((struct span *)items)[i] = texts[i];
        }
    }
    return true;
}

/* --- Reading maps -------------------------------------------------------------------------------- */

static bool read_list(const struct key_input *in)
{
    const struct key *key = in->key;
    const struct yaml_node *n = in->node;
    if (n->kind != YAML_LIST || n->count > key->max) {
        return yaml_fail(in->r, n->line, "%s: expected a list of at most %" PRIu64 " %s", key->name, key->max,
                         key->items != NULL ? key->items : "items");
    }
    uint8_t *items = make_items(in, n->count, key->item_size);
    for (size_t i = 0; i < n->count && !in->r->failed; i++) {
        (void)keys_read(in->r, n->items[i], key->item != NULL ? key->item : key->name, key->of,
                        items + i * key->item_size);
    }
    return !in->r->failed;
}

static bool read_named_item(struct yaml_reader *r, const struct yaml_pair *pair, const struct key *keys,
                            void *item)
{
    const struct key_input in = {.r = r,
                                 .key = keys,
                                 .map = pair->value,
                                 .pair = pair,
                                 .object = item,
                                 .member = member_of(keys, item)};
    CHECK(keys->type == KEY_NAME);
    if (keys->read == NULL) {
        *(struct span *)in.member = pair->key;
    }
    return (keys->read == NULL || keys->read(&in)) && (keys->check == NULL || keys->check(&in)) &&
           keys_read(r, pair->value, keys->name, keys + 1, item);
}

static bool read_named(const struct key_input *in)
{
    const struct key *key = in->key;
    const struct yaml_node *n = in->node;
    if (n->kind != YAML_MAP && key->max == 0) {
        return yaml_fail(in->r, n->line, "%s: expected a map from names to settings", key->name);
    }
    if (n->kind != YAML_MAP || (key->max != 0 && n->count > key->max)) {
        return yaml_fail(in->r, n->line,
                         "%s: expected a map of at most %" PRIu64 " names to their settings, or {} for none",
                         key->name, key->max);
    }
    uint8_t *items = make_items(in, n->count, key->item_size);
    for (size_t i = 0; i < n->count && !in->r->failed; i++) {
        (void)read_named_item(in->r, &n->pairs[i], key->of, items + i * key->item_size);
    }
    return !in->r->failed;
}

static bool read_value(const struct key_input *in)
{
    const struct key *key = in->key;
    if (key->read != NULL) {
        return key->read(in);
    }
    if (key->type == KEY_TEXT || key->type == KEY_STRING) {
        return read_text(in);
    }
    if (key->type == KEY_TEXTS || key->type == KEY_STRINGS) {
        return read_texts(in);
    }
    if (key->type == KEY_GROUP || key->type == KEY_MAP) {
        return keys_read(in->r, in->node, key->name, key->of, in->member);
    }
    if (key->type == KEY_LIST) {
        return read_list(in);
    }
    if (key->type == KEY_NAMED) {
        return read_named(in);
    }
    return key->type == KEY_CUSTOM || read_integer(in);
}

static void set_default(const struct key *key, void *object)
{
    if (key->initial != 0 || key->type == KEY_MINUTE) {
        key_set_number(key, object, key->type == KEY_MINUTE ? UINT32_MAX : key->initial);
    }
    if (key->initial_text != NULL) {
        *(struct span *)member_of(key, object) = span_str(key->initial_text);
    }
    for (const struct key *inner = key->of; key->type == KEY_GROUP && inner->type != KEY_END; inner++) {
        set_default(inner, member_of(key, object));
    }
}

static bool read_rows(struct yaml_reader *r, const struct yaml_node *map, const struct key *keys,
                      unsigned kind, void *object);

static bool read_row(struct yaml_reader *r, const struct yaml_node *map, const struct key *key, unsigned kind,
                     void *object)
{
    const struct key_input in = {.r = r,
                                 .key = key,
                                 .map = map,
                                 .node = yaml_get(map, key->name),
                                 .object = object,
                                 .member = member_of(key, object)};
    bool ok = true;

    set_default(key, object);
    if (key->type == KEY_INLINE) {
        ok = read_rows(r, map, key->of, kind, in.member);
    } else if (in.node != NULL) {
        ok = read_value(&in);
    } else if (key->is_required) {
        ok = key->missing != NULL ? yaml_fail(r, map->line, "%s", key->missing)
                                  : yaml_fail(r, map->line, "missing required key %s", key->name);
    }
    return ok && (key->check == NULL || key->check(&in));
}

static bool read_rows(struct yaml_reader *r, const struct yaml_node *map, const struct key *keys,
                      unsigned kind, void *object)
{
    for (const struct key *key = keys; key->type != KEY_END; key++) {
        if (key_applies(key, kind) && !read_row(r, map, key, kind, object)) {
            return false;
        }
    }
    return true;
}

/* Append a pointer to the name of each key that a map of this kind may have. */
static void list_names(const struct key *keys, unsigned kind, struct bytes *out)
{
    for (const struct key *key = keys; key->type != KEY_END; key++) {
        if (key_applies(key, kind) && key->type == KEY_INLINE) {
            list_names(key->of, kind, out);
        } else if (key_applies(key, kind)) {
            bytes_append(out, (const void *)&key->name, sizeof key->name);
        }
    }
}

bool keys_read(struct yaml_reader *r, const struct yaml_node *map, const char *what, const struct key *keys,
               void *object)
{
    const char *const end = NULL;
    struct bytes names = BYTES_NONE;
    unsigned kind = ALL_KINDS;

    if (keys->is_selector && map->kind == YAML_MAP) {
        if (!read_row(r, map, keys, kind, object)) {
            return false;
        }
        kind = 1u << key_number(keys, object);
    }
    list_names(keys, kind, &names);
    bytes_append(&names, (const void *)&end, sizeof end);
    bool ok = yaml_keys(r, map, what, (const char *const *)(const void *)names.p);
    bytes_release(&names);
    return ok && read_rows(r, map, keys, kind, object);
}

/* --- Printing ------------------------------------------------------------------------------------ */

static void print_integer(struct yaml_writer *w, const struct key *key, const void *object)
{
    uint64_t value = invert(key, key_number(key, object));
    char aba[ABA_TEXT_SIZE];

    if (key->type == KEY_CLOCK || key->type == KEY_MINUTE) {
        yaml_put_clock(w, key->name, (unsigned)value);
    } else if (key->type == KEY_BOOL) {
        yaml_put(w, key->name, "%s", value != 0 ? "true" : "false");
    } else if (key->type == KEY_CHOICE) {
        yaml_put(w, key->name, "%s", key->words[value]);
    } else if (key->type == KEY_ABA) {
        yaml_put(w, key->name, "\"%s\"", aba_text((struct aba){(uint32_t)value}, aba));
    } else {
        static const char *const units[KEY_ABA] = {[KEY_NUMBER] = "",
                                                   [KEY_DAYS] = "d",
                                                   [KEY_DURATION] = "ms",
                                                   [KEY_RATE] = "B/s",
                                                   [KEY_BYTE_COUNT] = "B"};
        CHECK(key->type >= KEY_NUMBER && key->type <= KEY_BYTE_COUNT);
        yaml_put(w, key->name, "%" PRIu64 "%s", value, units[key->type]);
    }
}

static void print_texts(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct span *texts = key_items(key, object);
    if (!key->is_block) {
        yaml_put_texts(w, key->name, texts, key_count(key, object));
        return;
    }
    struct yaml_writer list = yaml_put_block(w, key->name);
    for (size_t i = 0; i < key_count(key, object); i++) {
        bytes_printf(w->out, "%*s- ", list.indent, "");
        yaml_print_text(w->out, texts[i]);
        yaml_put_end(&list);
    }
}

/* Print a map as the value of the entry that w has begun. */
static void print_map(struct yaml_writer *w, bool is_flow, const struct key *keys, const void *object)
{
    struct yaml_writer inner = {.out = w->out, .indent = w->indent + 2, .is_flow = is_flow || w->is_flow};
    bytes_printf(w->out, "%s", inner.is_flow ? " {" : "\n");
    keys_print(&inner, keys, object);
    if (inner.is_flow) {
        bytes_printf(w->out, "}");
        yaml_put_end(w);
    }
}

static void print_items(struct yaml_writer *w, const struct key *key, const void *object)
{
    struct yaml_writer list = yaml_put_block(w, key->name);
    const struct key *name = key->of;
    for (size_t i = 0; i < key_count(key, object); i++) {
        const uint8_t *item = (const uint8_t *)key_items(key, object) + i * key->item_size;
        if (key->type == KEY_LIST) {
            bytes_printf(w->out, "%*s-", list.indent, "");
            print_map(&list, true, key->of, item);
            continue;
        }
        if (name->print != NULL) {
            name->print(&list, name, item);
        } else {
            yaml_put_name(&list, *(const struct span *)(const void *)(item + name->offset));
        }
        print_map(&list, key->is_flow, name + 1, item);
    }
}

static void print_value(struct yaml_writer *w, const struct key *key, const void *object)
{
    const void *member = (const uint8_t *)object + key->offset;
    if (key->type == KEY_TEXT) {
        yaml_put_text(w, key->name, *(const struct span *)member);
    } else if (key->type == KEY_TEXTS) {
        print_texts(w, key, object);
    } else if (key->type == KEY_GROUP || key->type == KEY_MAP) {
        yaml_put_key(w, key->name);
        print_map(w, key->is_flow, key->of, member);
    } else if (key->type == KEY_INLINE) {
        keys_print(w, key->of, member);
    } else if (key->type == KEY_LIST || key->type == KEY_NAMED) {
        print_items(w, key, object);
    } else {
        print_integer(w, key, object);
    }
}

static bool is_printed(const struct key *key, const void *object)
{
    /* Zero must be spelled out if a file can say it and the default is something else. */
    bool zero_is_a_value = key->initial != 0 && (key->type != KEY_CHOICE || key->words[0][0] != '\0');
    return key->is_always_printed || key->is_required || zero_is_a_value || key_is_set(key, object);
}

void keys_print(struct yaml_writer *w, const struct key *keys, const void *object)
{
    for (const struct key *key = keys; key->type != KEY_END; key++) {
        if (key->print != NULL) {
            key->print(w, key, object);
        } else if (is_printed(key, object)) {
            print_value(w, key, object);
        }
    }
}
