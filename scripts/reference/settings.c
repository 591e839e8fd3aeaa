/* Print docs/reference/settings.md from the settings tables. */
#include <inttypes.h>
#include <stdio.h>

#include "supervisor/config/cluster_yaml.h"
#include "supervisor/config/node_config.h"

struct unit {
    const char *name;
    uint64_t factor;
};

/* The keys above a row. */
struct place {
    const char *prefix;
    const struct key *selector; /* Its words name the kinds of a row. */
};

static void print_in_unit(uint64_t value, const struct unit *units)
{
    while (units->factor > 1 && (value == 0 || value % units->factor != 0)) {
        units++;
    }
    printf("%" PRIu64 "%s", value / units->factor, units->name);
}

/* Print a stored value as a file would spell it. */
static void print_value(const struct key *key, uint64_t stored)
{
    static const struct unit times[] = {{"h", 3600000}, {"m", 60000}, {"s", 1000}, {"ms", 1}};
    static const struct unit sizes[] = {{"GiB", 1u << 30}, {"MiB", 1u << 20}, {"KiB", 1u << 10}, {"B", 1}};
    uint64_t value = key->is_inverted ? key->max - stored : stored;

    if (key->type == KEY_DURATION) {
        print_in_unit(value, times);
    } else if (key->type == KEY_BYTE_COUNT || key->type == KEY_RATE) {
        print_in_unit(value, sizes);
        printf("%s", key->type == KEY_RATE ? "/s" : "");
    } else if (key->type == KEY_BOOL) {
        printf("`%s`", value != 0 ? "true" : "false");
    } else if (key->words != NULL) {
        printf("`%s`", key->words[value]);
    } else {
        printf("%" PRIu64 "%s", value, key->type == KEY_DAYS ? "d" : "");
    }
}

static const char *type_name(const struct key *key)
{
    static const char *const names[] = {
        [KEY_CUSTOM] = "list",         [KEY_TEXT] = "text",         [KEY_STRING] = "text",
        [KEY_TEXTS] = "list",          [KEY_STRINGS] = "list",      [KEY_NUMBER] = "number",
        [KEY_DAYS] = "days",           [KEY_DURATION] = "duration", [KEY_RATE] = "rate",
        [KEY_BYTE_COUNT] = "size",     [KEY_CLOCK] = "time of day", [KEY_MINUTE] = "time of day",
        [KEY_BOOL] = "boolean",        [KEY_CHOICE] = "choice",     [KEY_ABA] = "routing number",
        [KEY_GROUP] = "map",           [KEY_MAP] = "map",           [KEY_LIST] = "list of maps",
        [KEY_NAMED] = "map from names"};
    return key->form != NULL ? key->form : names[key->type];
}

static void print_default(const struct key *key)
{
    bool zero_has_a_name =
        key->type == KEY_BOOL || key->is_inverted || (key->words != NULL && key->words[0][0] != '\0');
    if (key->absent != NULL) {
        printf("%s", key->absent);
    } else if (key->initial_text != NULL) {
        printf("`%s`", key->initial_text);
    } else if (key->initial != 0 || key->if_zero != 0) {
        print_value(key, key->initial != 0 ? key->initial : key->if_zero);
    } else if (key->is_required) {
        printf("required");
    } else if (zero_has_a_name) {
        print_value(key, 0);
    }
}

static void print_words(const char *const *words, unsigned set)
{
    const char *comma = "";
    for (unsigned i = 0; words[i] != NULL; i++) {
        if (words[i][0] != '\0' && (set >> i & 1) != 0) {
            printf("%s`%s`", comma, words[i]);
            comma = ", ";
        }
    }
}

static void print_range(const struct key *key)
{
    if (key->type == KEY_CHOICE) {
        print_words(key->words, ~0u);
    } else if (key->type == KEY_TEXT || key->type == KEY_STRING) {
        printf("up to %" PRIu64 " characters", key_most(key));
    } else if (key->count_offset != 0 && key->max != 0) {
        printf("%" PRIu64 " to %" PRIu64 " items", key_least(key), key_most(key));
    } else if (key->type >= KEY_NUMBER && key->type <= KEY_BYTE_COUNT) {
        bool is_open = key_most(key) >= INT64_MAX;
        printf("%s", is_open ? "at least " : "");
        print_value(key, key->is_inverted ? key_most(key) : key_least(key));
        if (!is_open) {
            printf(" to ");
            print_value(key, key->is_inverted ? key_least(key) : key_most(key));
        }
    }
}

static void print_conditions(const struct key *key, const struct place *place)
{
    if (key->kinds != 0) {
        CHECK(place->selector != NULL);
        printf(" Only for %s ", place->selector->name);
        print_words(place->selector->words, key->kinds);
        printf(".");
    }
    if (key->since_above != 0) {
        printf(key->type == KEY_CHOICE ? " " : " More than ");
        print_value(key, key->since_above + (key->type == KEY_CHOICE));
        printf(" needs format version %" PRIu32 ".", key->since);
    } else if (key->since != 0) {
        printf(" Needs format version %" PRIu32 ".", key->since);
    }
}

/* The objects of the cluster file and the kinds of endpoints each get a section. */
static bool has_section(const struct key *key, const struct key *table)
{
    return key->type == KEY_INLINE ||
           (table == cluster_settings_keys && key->of != NULL && key->type != KEY_GROUP);
}

static void print_rows(const struct key *keys, const struct place *place)
{
    for (const struct key *key = keys; key->type != KEY_END; key++) {
        if (key->type == KEY_NAME || key->type == KEY_INLINE) {
            continue;
        }
        printf("| `%s%s` | %s | ", place->prefix, key->name, type_name(key));
        print_default(key);
        printf(" | ");
        if (key->form == NULL) {
            print_range(key);
        }
        CHECK(key->doc != NULL);
        printf(" | %s", key->doc);
        print_conditions(key, place);
        printf(" |\n");
        if (key->of != NULL && !has_section(key, keys)) {
            char prefix[ADDRESS_SIZE_MAX];
            const char *item = key->type == KEY_LIST ? "[]" : key->type == KEY_NAMED ? ".NAME" : "";
            (void)snprintf(prefix, sizeof prefix, "%s%s%s.", place->prefix, key->name, item);
            print_rows(key->of, &(struct place){prefix, place->selector});
        }
    }
}

static void print_table(const struct key *keys, const struct key *selector)
{
    const struct key *first = keys->type == KEY_NAME ? keys + 1 : keys;
    const struct place place = {"", first->is_selector ? first : selector};

    printf("| Key | Type | Default | Range | Description |\n|---|---|---|---|---|\n");
    print_rows(keys, &place);
    for (const struct key *key = keys; key->type != KEY_END; key++) {
        if (key->type == KEY_INLINE) {
            printf("\n### %s\n\n%s", key->name, key->doc);
            print_conditions(key, &place);
            printf("\n\n");
        } else if (has_section(key, keys)) {
            printf("\n### `%s.NAME`\n\n", key->name);
        }
        if (has_section(key, keys)) {
            print_table(key->of, place.selector);
        }
    }
}

int main(void)
{
    printf("# Settings\n\n"
           "Every key of the two configuration files. [Configuration](../configuration.md) explains how they "
           "are read and has\n"
           "examples.\n\n"
           "`a.b` is the key `b` in the map `a`, and `a[].b` is that key in each item of the list `a`. A "
           "required key of a map\n"
           "is required only if the map is present. An empty default means that the key is unset. A list of "
           "texts may be written\n"
           "as a single text. A key that needs format version 2 can be changed from its default only once "
           "the cluster has\n"
           "[reached that version](../upgrade.md), which JSON calls its `level`.\n\n"
           "## Cluster file\n\nApplied with `shardgate apply -f FILE`.\n\n");
    print_table(cluster_settings_keys, NULL);
    printf("\n## Node file\n\nRead by `shardgated --config FILE` at startup.\n\n");
    print_table(node_config_keys, NULL);
    return 0;
}
