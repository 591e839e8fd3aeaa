/* Printing random settings and reading them back gives the same settings.
 *
 * The settings are drawn by walking the tables, so a new regular key is covered without a change here. They are compared
 * by their encodings, which include every stored field whether or not the printer knows it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "supervisor/config/cluster_yaml.h"
#include "supervisor/config/endpoint_yaml.h"
#include "supervisor/config/shard_yaml.h"
#include "tests/support/test_random.h"

#define SEEDS 1000
#define YAML_NUMBER_MOST 999999999999999999u /* The reader takes 18 digits. */

struct draw {
    struct test_random random;
    struct arena arena;
};

static bool coin(struct draw *d)
{
    return test_random_below(&d->random, 2) == 0;
}

/* Half of the results are at one end of the range. */
static uint64_t between(struct draw *d, uint64_t least, uint64_t most)
{
    if (coin(d)) {
        return coin(d) ? least : most;
    }
    return least + test_random_below(&d->random, most - least + 1);
}

static struct span text_from(struct draw *d, size_t size, const char *alphabet)
{
    uint8_t *p = arena_alloc(&d->arena, size);
    for (size_t i = 0; i < size; i++) {
        p[i] = (uint8_t)alphabet[test_random_below(&d->random, strlen(alphabet))];
    }
    return span_of(p, size);
}

static struct span any_text(struct draw *d, size_t most)
{
    return text_from(d, between(d, 1, most), "xyZ09 \"\\'#:,{}[]&*!|>%@`-?~");
}

static struct span fingerprint(struct draw *d)
{
    return text_from(d, GPG_FINGERPRINT_SIZE, "0123456789ABCDEF");
}

static void draw_rows(struct draw *d, const struct key *keys, unsigned kind, void *object);

static void draw_list(struct draw *d, const struct key *key, void *object)
{
    size_t size = key->type == KEY_TEXTS ? sizeof(struct span) : key->item_size;
    size_t count = between(d, key_least(key), key->max < 3 ? key->max : 3);
    uint8_t *items = (uint8_t *)object + key->offset;

    if (!key->in_place) {
        uint8_t *array = arena_array(&d->arena, count, size);
        memcpy(items, (const void *)&array, sizeof array);
        items = array;
    }
    memcpy((uint8_t *)object + key->count_offset, &count, sizeof count);
    for (size_t i = 0; i < count; i++) {
        if (key->type == KEY_TEXTS) {
            struct span text = any_text(d, key->item_max);
            memcpy(items + i * size, &text, sizeof text);
        } else {
            draw_rows(d, key->of, ~0u, items + i * size);
        }
    }
}

static uint64_t draw_number(struct draw *d, const struct key *key)
{
    uint64_t value = 0;
    if (key->type == KEY_CLOCK || key->type == KEY_MINUTE) {
        return between(d, key_least(key), MINUTES_A_DAY - 1);
    }
    do {
        value =
            between(d, key_least(key), key_most(key) < YAML_NUMBER_MOST ? key_most(key) : YAML_NUMBER_MOST);
    } while (key->type == KEY_CHOICE && key->words[value][0] == '\0');
    return value;
}

static void draw_key(struct draw *d, const struct key *key, unsigned kind, void *object)
{
    void *member = (uint8_t *)object + key->offset;
    bool is_set =
        key->is_required || key->min > 0 || key->initial != 0 || key->initial_text != NULL || coin(d);

    if (key->type == KEY_NAME) {
        *(struct span *)member = text_from(d, 12, "abcdefgh");
    } else if (key->type == KEY_GROUP || key->type == KEY_INLINE || (key->type == KEY_MAP && is_set)) {
        draw_rows(d, key->of, kind, member);
    } else if (!is_set) {
        if (key->type == KEY_MINUTE) {
            key_set_number(key, object, UINT32_MAX);
        }
    } else if (key->type == KEY_TEXT) {
        *(struct span *)member = any_text(d, key_most(key));
    } else if (key->count_offset != 0) {
        draw_list(d, key, object);
    } else {
        key_set_number(key, object, draw_number(d, key));
    }
}

/* Keys with their own printer are left to the functions below. */
static void draw_rows(struct draw *d, const struct key *keys, unsigned kind, void *object)
{
    for (const struct key *key = keys; key->type != KEY_END; key++) {
        if (key_applies(key, kind) && key->print == NULL && key->type != KEY_CUSTOM) {
            draw_key(d, key, kind, object);
            kind = key->is_selector ? 1u << key_number(key, object) : kind;
        }
    }
}

static void draw_route(struct draw *d, struct span *all, struct node_address **each, size_t *count,
                       struct proxy_settings *proxy)
{
    if (coin(d)) {
        *all = any_text(d, NAME_SIZE_MAX);
    } else if (coin(d)) {
        *each = arena_alloc(&d->arena, sizeof **each);
        **each = (struct node_address){any_text(d, NAME_SIZE_MAX), any_text(d, NAME_SIZE_MAX)};
        *count = 1;
    }
    proxy->password = proxy->user.n > 0 ? any_text(d, SECRET_NAME_SIZE_MAX) : SPAN_NONE;
}

static void draw_sftp(struct draw *d, struct sftp_settings *s)
{
    s->auth_count = between(d, 1, AUTH_MAX);
    s->auth = arena_array(&d->arena, s->auth_count, sizeof *s->auth);
    for (struct auth_settings *a = s->auth; a < s->auth + s->auth_count; a++) {
        a->kind = (enum auth_kind)between(d, AUTH_KEY, AUTH_KEYBOARD);
        a->secret = any_text(d, SECRET_NAME_SIZE_MAX);
        a->passphrase = a->kind == AUTH_KEY && coin(d) ? any_text(d, SECRET_NAME_SIZE_MAX) : SPAN_NONE;
        a->certificate = a->kind == AUTH_KEY && coin(d) ? any_text(d, SECRET_NAME_SIZE_MAX) : SPAN_NONE;
    }
    s->legacy = (uint32_t)between(d, 0, SSH_LEGACY_ALL);
    draw_route(d, &s->source_address, &s->source_addresses, &s->source_addresses_count, &s->proxy);
}

/* The keys that confirm_with requires or forbids. */
static void draw_confirmation(struct draw *d, struct endpoint_settings *e)
{
    if (e->confirm_with != CONFIRM_WITH_NONE && coin(d)) {
        e->confirm_by_minute = (uint32_t)between(d, 1, MINUTES_A_DAY - 1);
    } else if (e->confirm_with != CONFIRM_WITH_NONE) {
        e->confirm_within_ms = (int64_t)between(d, 1, DURATION_MAX_MS);
    }
    e->receipt_dir = any_text(d, ADDRESS_SIZE_MAX);
    if (e->confirm_with != CONFIRM_WITH_ACK) {
        e->receipt_dir = e->ack_name = e->ack_text = SPAN_NONE;
    }
    e->totals_name = any_text(d, FILE_NAME_SIZE_MAX);
    if (e->totals_lines_count == 0) {
        e->totals_lines = &e->drop_dir;
        e->totals_lines_count = 1;
    }
    if (e->confirm_with != CONFIRM_WITH_TOTALS_FILE) {
        e->totals_name = SPAN_NONE;
        e->totals_lines_count = 0;
        e->totals_first = false;
    }
}

static void draw_endpoint(struct draw *d, struct endpoint_settings *e)
{
    draw_rows(d, endpoint_settings_keys, ~0u, e);
    draw_confirmation(d, e);
    e->temp_suffix = e->temp_suffix.n > 0 ? span_str(".tmp") : SPAN_NONE;
    e->write_only = e->write_only && e->rename == RENAME_NONE;
    for (size_t i = 0; i < e->gpg.encrypt_to_count; i++) {
        e->gpg.encrypt_to[i] = fingerprint(d);
    }
    e->gpg.sign_with = e->gpg.sign_with.n + e->gpg.passphrase.n > 0 ? fingerprint(d) : SPAN_NONE;
    if ((e->kind == ENDPOINT_DIRECTORY || e->kind == ENDPOINT_SFTP) && coin(d)) {
        e->mode = 0600 | ((uint32_t)test_random_next(&d->random) & 066);
    }
    if (e->kind == ENDPOINT_SFTP) {
        draw_sftp(d, &e->sftp);
    } else if (e->ftp.host.n > 0) {
        draw_route(d, &e->ftp.source_address, &e->ftp.source_addresses, &e->ftp.source_addresses_count,
                   &e->ftp.proxy);
    }
}

static void draw_shard(struct draw *d, struct shard_settings *s)
{
    draw_rows(d, shard_settings_keys, ~0u, s);
    s->routing_number.n = 91000019;
    s->preferred = coin(d) ? any_text(d, NAME_SIZE_MAX) : SPAN_NONE;
    s->preferred_else = s->preferred.n > 0 && coin(d) ? any_text(d, NAME_SIZE_MAX) : SPAN_NONE;
    s->missed = (enum missed_policy)between(d, MISSED_NEXT_WINDOW, MISSED_HOLD);
    s->late_until_minute = s->missed == MISSED_UPLOAD_LATE_UNTIL ? (int)between(d, 0, MINUTES_A_DAY - 1) : 0;
    s->inbound_strict = (uint32_t)between(d, 0, SLIPS_ALL);
    for (size_t i = 0; i < RATE_KINDS; i++) {
        s->return_rates[i] = (uint32_t)between(d, 0, RATE_MAX - 1);
    }
    for (size_t i = 0; i < s->streams_count; i++) {
        s->streams[i].secs = (uint32_t)between(d, 0, (1u << SECS_ALL) - 1) & ~(1u << SEC_NONE);
    }
    for (size_t i = 0; i < s->inbound_count; i++) {
        s->inbound[i].deletes = coin(d);
        s->inbound[i].move_to = !s->inbound[i].deletes && coin(d) ? any_text(d, PATH_SIZE_MAX) : SPAN_NONE;
        s->inbound[i].signed_by_count = s->inbound[i].decrypt.n > 0 ? s->inbound[i].signed_by_count : 0;
        for (size_t k = 0; k < s->inbound[i].signed_by_count; k++) {
            s->inbound[i].signed_by[k] = fingerprint(d);
        }
    }
}

static void encode(const struct cluster_settings *c, struct bytes *out)
{
    const struct settings all = {
        .shard = c->shards[0], .endpoint = c->endpoints[0], .hooks = c->hooks, .hooks_count = c->hooks_count};
    settings_encode(&all, out);
}

static void printed_settings_read_back_the_same(void **state)
{
    (void)state;
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct draw d = {.random = {seed}, .arena = ARENA_INIT};
        struct endpoint_settings endpoint = {.line = 0};
        struct shard_settings shard = {.line = 0};
        struct hook_settings hook = {.kinds_count = 0};
        const struct cluster_settings drawn = {.endpoints = &endpoint,
                                               .endpoints_count = 1,
                                               .shards = &shard,
                                               .shards_count = 1,
                                               .hooks = &hook,
                                               .hooks_count = 1};
        struct cluster_settings back;
        struct bytes text = BYTES_NONE, before = BYTES_NONE, after = BYTES_NONE;
        char why[512];

        draw_endpoint(&d, &endpoint);
        draw_shard(&d, &shard);
        draw_rows(&d, hook_settings_keys, ~0u, &hook);
        cluster_yaml_print(&drawn, &text);
        if (cluster_yaml_parse(span_bytes(&text), "export", &d.arena, &back, why, sizeof why) != SG_OK) {
            fail_msg("seed %u: %s", (unsigned)seed, why);
        }
        encode(&drawn, &before);
        encode(&back, &after);
        if (!span_eq(span_bytes(&before), span_bytes(&after))) {
            fail_msg("seed %u reads back differently:\n%.*s", (unsigned)seed, (int)text.n,
                     (const char *)text.p);
        }
        bytes_release(&text);
        bytes_release(&before);
        bytes_release(&after);
        arena_release(&d.arena);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(printed_settings_read_back_the_same)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
