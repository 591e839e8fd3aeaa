#include "supervisor/config/cluster_yaml.h"

#include <stdlib.h>
#include <string.h>

#include "proto/level.h"
#include "proto/proposal.h"
#include "proto/settings/token.h"
#include "supervisor/base/verb.h"
#include "supervisor/config/calendar_yaml.h"
#include "supervisor/config/endpoint_yaml.h"
#include "supervisor/config/shard_yaml.h"

extern const struct key user_settings_keys[];

static bool check_name(const struct key_input *in)
{
    const char *what = arena_printf(in->r->arena, "%s ", in->key->name);
    return yaml_is_name(in->r, in->pair->line, what, in->pair->key);
}

/* --- Originators ---------------------------------------------------------------------------------- */

static bool read_sides(const struct key_input *in)
{
    uint32_t *out = in->member;
    struct span *names = NULL;
    size_t count = 0;
    bool is_good = true;

    if (!yaml_texts(in->r, in->map, "sides", SIDES, NAME_SIZE_MAX, &names, &count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        bool is_credit = span_is(names[i], side_name(SIDE_CREDIT));
        is_good = is_good && (is_credit || span_is(names[i], side_name(SIDE_DEBIT)));
        *out |= 1u << (is_credit ? SIDE_CREDIT : SIDE_DEBIT);
    }
    return (is_good && count > 0) ||
           yaml_fail(in->r, in->node->line, "sides: expected credit, debit or both");
}

static void print_sides(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct originator_settings *o = object;
    const char *const names[SIDES] = {
        [SIDE_CREDIT] = side_name(SIDE_CREDIT), [SIDE_DEBIT] = side_name(SIDE_DEBIT)};
    if (o->sides != 0) {
        yaml_put_set(w, key->name, o->sides, names, SIDES, true);
    }
}

/* --- Access --------------------------------------------------------------------------------------- */

static bool read_roles(const struct key_input *in)
{
    struct user_settings *user = in->object;
    struct span *roles = NULL;
    size_t count = 0;
    char name[NAME_SIZE_MAX + 1];

    if (!yaml_texts(in->r, in->map, "roles", RIGHTS, NAME_SIZE_MAX, &roles, &count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        enum verb_right right = verb_right_of(roles[i]);
        if (right == RIGHT_NONE) {
            return yaml_fail(in->r, in->node->line,
                             "roles: unknown role %s; expected submit, read, reveal, operate, release, "
                             "configure, audit or admin",
                             span_cstr(roles[i], name, sizeof name));
        }
        user->roles |= 1u << right;
    }
    return true;
}

static void print_roles(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct user_settings *user = object;
    const char *names[RIGHTS] = {NULL};
    for (unsigned right = RIGHT_NONE + 1; right < RIGHTS; right++) {
        names[right] = verb_right_name((enum verb_right)right);
    }
    yaml_put_set(w, key->name, user->roles, names, RIGHTS, false);
}

/* The sections users and services fill one array, in which names begin with "user/" or "service/". */
static const char *user_kind(const struct key *section)
{
    return strcmp(section->name, "users") == 0 ? "user" : "service";
}

static bool read_user(struct yaml_reader *r, const struct yaml_pair *pair, const char *kind,
                      struct user_settings *out)
{
    char name[NAME_SIZE_MAX + 1];
    if (!yaml_is_name(r, pair->line, arena_printf(r->arena, "%s ", kind), pair->key) ||
        !keys_read(r, pair->value, kind, user_settings_keys, out)) {
        return false;
    }
    out->line = (uint32_t)pair->line;
    out->name = span_str(arena_printf(r->arena, "%s/%s", kind, span_cstr(pair->key, name, sizeof name)));
    return out->name.n <= NAME_SIZE_MAX || yaml_fail(r, pair->line, "%s: the name is too long", name);
}

static bool read_users(const struct key_input *in)
{
    struct cluster_settings *c = in->object;
    const struct yaml_node *n = in->node;
    if (n->kind != YAML_MAP) {
        return yaml_fail(in->r, n->line, "%s: expected a map from names to settings", in->key->name);
    }
    struct user_settings *all = arena_array(in->r->arena, c->users_count + n->count, sizeof *all);
    for (size_t i = 0; i < c->users_count; i++) {
        all[i] = c->users[i];
    }
    c->users = all;
    for (size_t i = 0; i < n->count && !in->r->failed; i++) {
        (void)read_user(in->r, &n->pairs[i], user_kind(in->key), &all[c->users_count++]);
    }
    return !in->r->failed;
}

static void print_users(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct cluster_settings *c = object;
    const char *kind = user_kind(key);
    size_t n = strlen(kind);
    struct yaml_writer section = {.out = NULL};

    for (size_t i = 0; i < c->users_count; i++) {
        struct span name = c->users[i].name;
        if (name.n <= n + 1 || memcmp(name.p, kind, n) != 0 || name.p[n] != '/') {
            continue;
        }
        section = section.out == NULL ? yaml_put_block(w, key->name) : section;
        yaml_put_name(&section, span_of(name.p + n + 1, name.n - n - 1));
        yaml_put_end(&section);
        keys_print(&(struct yaml_writer){.out = w->out, .indent = section.indent + 2}, user_settings_keys,
                   &c->users[i]);
    }
}

static bool begin_token(const struct key_input *in)
{
    struct token_settings *token = in->object;
    token->line = (uint32_t)in->pair->line;
    return true;
}

static bool read_hash(const struct key_input *in)
{
    struct token_settings *token = in->object;
    struct span hash = SPAN_NONE;
    return yaml_text(in->r, in->map, "hash", true, 2 * (size_t)SHA256_SIZE, &hash) &&
           ((token_is_id(token->name) && token_hash_read(hash, &token->hash)) ||
            yaml_fail(in->r, token->line,
                      "tokens: expected an ID of %d hexadecimal digits and a hash of %d, as 'shardgate "
                      "config export' prints them. To create a token, use 'shardgate tokens create'",
                      TOKEN_ID_SIZE - 1, 2 * SHA256_SIZE));
}

static void print_hash(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct token_settings *token = object;
    char hash[2 * SHA256_SIZE + 1];
    yaml_put(w, key->name, "\"%s\"", hex_text(span_of(token->hash.b, SHA256_SIZE), hash));
}

static bool read_expires(const struct key_input *in)
{
    struct token_settings *token = in->object;
    struct span last = SPAN_NONE;
    return yaml_text(in->r, in->map, "expires", true, DAY_TEXT_SIZE, &last) &&
           (day_parse(last, &token->last) == SG_OK ||
            yaml_fail(in->r, token->line, "expires: expected a date as YYYY-MM-DD"));
}

static void print_expires(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct token_settings *token = object;
    char last[DAY_TEXT_SIZE];
    yaml_put(w, key->name, "%s", day_text(token->last, last));
}

/* four_eyes: [apply, users] */
static bool read_four_eyes(const struct key_input *in)
{
    struct cluster_settings *c = in->object;
    struct span *names = NULL;
    size_t count = 0;
    char name[NAME_SIZE_MAX + 1];

    c->has_four_eyes = true;
    if (!yaml_texts(in->r, in->map, "four_eyes", EYES_CLASSES, NAME_SIZE_MAX, &names, &count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        unsigned k = 0;
        while (k < EYES_CLASSES && !span_is(names[i], eyes_class_name((enum eyes_class)k))) {
            k++;
        }
        if (k == EYES_CLASSES) {
            return yaml_fail(in->r, in->node->line,
                             "four_eyes: unknown action %s; expected apply, release, keys, cancel or users",
                             span_cstr(names[i], name, sizeof name));
        }
        c->four_eyes |= 1u << k;
    }
    return true;
}

static void print_four_eyes(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct cluster_settings *c = object;
    const char *names[EYES_CLASSES];
    for (unsigned k = 0; k < EYES_CLASSES; k++) {
        names[k] = eyes_class_name((enum eyes_class)k);
    }
    if (c->four_eyes != 0) {
        yaml_put_set(w, key->name, c->four_eyes, names, EYES_CLASSES, false);
    }
}

/* --- Other keys of the cluster -------------------------------------------------------------------- */

/* rdfi_directory: {file: PATH, unknown: hint}, or off. */
static bool read_rdfi(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    struct rdfi_settings *out = &((struct cluster_settings *)in->object)->rdfi;
    static const char *const known[] = {"file", "unknown", NULL};
    static const char *const policies[] = {"hint", "refuse", NULL};
    const struct yaml_node *n = in->node;
    int policy = 1;

    if (n->kind == YAML_SCALAR && span_is(n->text, "off")) {
        out->unknown = RDFI_OFF;
        return true;
    }
    if (n->kind == YAML_SCALAR && n->text.n > 0 && n->text.p[0] == '/') {
        out->unknown = RDFI_HINT;
        return yaml_text(r, in->map, "rdfi_directory", true, PATH_SIZE_MAX, &out->file);
    }
    if (n->kind != YAML_MAP) {
        return yaml_fail(
            r, n->line,
            "rdfi_directory: expected an absolute path, {file: PATH, unknown: hint or refuse}, or off");
    }
    if (!yaml_keys(r, n, "rdfi_directory", known) ||
        !yaml_text(r, n, "file", true, PATH_SIZE_MAX, &out->file) ||
        !yaml_choice(r, n, "unknown", policies, &policy)) {
        return false;
    }
    out->unknown = policy == 1 ? RDFI_HINT : RDFI_REFUSE;
    return true;
}

static void print_rdfi(struct yaml_writer *w, const struct key *key, const void *object)
{
    const struct cluster_settings *c = object;
    if (c->rdfi.unknown == RDFI_OFF) {
        yaml_put(w, key->name, "off");
    } else if (c->rdfi.unknown != RDFI_UNSET) {
        yaml_put_key(w, key->name);
        bytes_printf(w->out, " {file: ");
        yaml_print_text(w->out, c->rdfi.file);
        bytes_printf(w->out, ", unknown: %s}\n", c->rdfi.unknown == RDFI_HINT ? "hint" : "refuse");
    }
}

static int by_name(const void *a, const void *b)
{
    return span_cmp(((const struct hook_settings *)a)->name, ((const struct hook_settings *)b)->name);
}

static bool sort_hooks(const struct key_input *in)
{
    struct cluster_settings *c = in->object;
    c->has_hooks = in->node != NULL;
    if (c->hooks_count > 0) {
        qsort(c->hooks, c->hooks_count, sizeof *c->hooks, by_name);
    }
    return true;
}

static void print_unknown(struct yaml_writer *w, const struct key *key, const void *object)
{
    yaml_put(w, key->name, "%s",
             key->words[key_is_set(key, object) ? key_number(key, object) : key->if_zero]);
}

#define ROWS_AS_KEYS
#include "supervisor/config/cluster.def"

/* --- The file ------------------------------------------------------------------------------------- */

static int by_key_and_line(const void *a, const void *b)
{
    const struct yaml_pair *x = *(const struct yaml_pair *const *)a;
    const struct yaml_pair *y = *(const struct yaml_pair *const *)b;
    int order = span_cmp(x->key, y->key);
    return order != 0 ? order : (x->line > y->line) - (x->line < y->line);
}

static bool names_once_in(struct yaml_reader *r, const struct yaml_node *section)
{
    const struct yaml_pair **sorted = arena_array(r->arena, section->count, sizeof(*sorted));

    for (size_t i = 0; i < section->count; i++) {
        sorted[i] = &section->pairs[i];
    }
    if (section->count > 0) {
        qsort(sorted, section->count, sizeof(*sorted), by_key_and_line);
    }
    for (size_t i = 1; i < section->count; i++) {
        char name[NAME_SIZE_MAX + 1];
        if (span_eq(sorted[i - 1]->key, sorted[i]->key)) {
            return yaml_fail(r, sorted[i]->line, "%s is defined twice (first on line %zu)",
                             span_cstr(sorted[i]->key, name, sizeof name), sorted[i - 1]->line);
        }
    }
    return true;
}

/* Names twice under one section come as a map with a key twice. */
static bool names_once(struct yaml_reader *r, const struct yaml_node *root)
{
    for (size_t s = 0; s < root->count; s++) {
        const struct yaml_node *section = root->pairs[s].value;
        if (section->kind == YAML_MAP && !names_once_in(r, section)) {
            return false;
        }
    }
    return true;
}

enum sg_err cluster_yaml_parse(struct span text, const char *source, struct arena *a,
                               struct cluster_settings *out, char *why, size_t why_size)
{
    struct yaml_reader r = {.source = source, .arena = a, .why = why, .why_size = why_size};
    const struct yaml_node *root = yaml_load(&r, text);

    /* Callers may pass an empty section to memcpy() or qsort(), so none is NULL. */
    void *empty = arena_alloc(a, 1);
    *out = (struct cluster_settings){.endpoints = empty,
                                     .originators = empty,
                                     .calendars = empty,
                                     .users = empty,
                                     .tokens = empty,
                                     .shards = empty};
    if (root == NULL || !keys_read(&r, root, "cluster configuration", cluster_settings_keys, out) ||
        !names_once(&r, root)) {
        return SG_INVALID;
    }
    return SG_OK;
}

void cluster_yaml_print(const struct cluster_settings *c, struct bytes *out)
{
    keys_print(&(struct yaml_writer){.out = out}, cluster_settings_keys, c);
}
