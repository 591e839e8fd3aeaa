#include <stdio.h>

#include "shard/ach/rules/validate.h"
#include "shard/state/families.h"
#include "shard/state/holds/hold.h"
#include "shard/state/admin/hook.h"
#include "shard/ach/rules/stream.h"

#define WHY_SIZE 256

/* Can files be built by these settings, and are they this shard's? */
static bool is_fit(struct apply *a, struct settings *s, char *why, size_t why_size)
{
    s->level = a->command->level;
    if (s->version == 0 || s->shard.routing_number.n != a->rows->group) {
        (void)snprintf(why, why_size, "the settings belong to another routing number or have no version");
        return false;
    }
    return ach_settings_check(s, why, why_size) == SG_OK;
}

static enum sg_err store_settings(struct apply *a, uint64_t version)
{
    char aba[ABA_TEXT_SIZE];
    struct state_key key = key_number(TABLE_SETTINGS, version);
    enum sg_err err = rows_put(a->rows, key_span(&key), a->command->settings.encoded);
    if (err != SG_OK) {
        return err;
    }
    a->counters.settings_version = version;
    a->counters.settings_ms = a->command->level >= LEVEL_SETTINGS_TIME ? a->command->time_ms : 0;
    return apply_event(a, EVENT_SETTINGS_CHANGED,
                       span_str(aba_text((struct aba){(uint32_t)a->rows->group}, aba)),
                       EVENT_FIELDS(event_number("version", version)));
}

/* Keep what the review of open items must know about the settings that accepted the waiting payments. */
static enum sg_err note_waiting(struct apply *a, const struct settings *next)
{
    struct state_key key = key_number(TABLE_ACCEPTED_UNDER, a->counters.next_seq - 1);
    struct settings before;
    uint8_t version[8];
    bool is_noted = false;
    if (a->command->level < LEVEL_STATUS || a->counters.pending_count == 0) {
        return SG_OK;
    }
    enum sg_err err = state_settings(a->rows, a->command->level, a->arena, &before);
    for (size_t i = 0; err == SG_OK && i < next->shard.streams_count; i++) {
        const struct stream_settings *was = stream_find(&before.shard, next->shard.streams[i].name);
        if (next->shard.streams[i].stays && (was == NULL || !was->stays)) {
            a->counters.live_until_seq = a->counters.next_seq;
        }
    }
    be64_put(version, a->counters.settings_version);
    err = err == SG_OK ? store_has(a->rows, key, &is_noted) : err;
    return err == SG_OK && !is_noted ? store_mark(a->rows, key, span_of(version, sizeof version)) : err;
}

enum sg_err apply_settings(struct apply *a)
{
    char why[WHY_SIZE] = "the settings cannot be decoded";
    struct settings s;
    uint64_t current = a->counters.settings_version;
    if (a->command->settings.encoded.n > SETTINGS_SIZE_MAX_BYTES) {
        return apply_refuse(a, SG_TOOBIG, "the settings are larger than %u bytes, so they were not applied",
                            SETTINGS_SIZE_MAX_BYTES);
    }
    enum sg_err err = settings_decode(a->command->settings.encoded, a->arena, &s);
    if (err == SG_UNSUPPORTED) {
        (void)snprintf(why, sizeof(why), "the settings in log entry %llu", (unsigned long long)a->index);
        return state_newer(a->rows, why, 0, SPAN_NONE);
    }
    if (err != SG_OK || !is_fit(a, &s, why, sizeof(why))) {
        return apply_refuse(a, SG_INVALID, "invalid settings: %s", why);
    }
    if (s.version < current) {
        return apply_refuse(
            a, SG_CONFLICT,
            "settings version %llu is older than the current version, %llu, so it was not applied",
            (unsigned long long)s.version, (unsigned long long)current);
    }
    if (s.version == current) {
        return apply_same(a, "settings version %llu is already in effect, so nothing changed",
                          (unsigned long long)current);
    }
    err = hold_settings(a, &s);
    err = err == SG_OK ? note_waiting(a, &s) : err;
    err = err == SG_OK ? hook_settings_follow(a, &s) : err;
    return err == SG_OK ? store_settings(a, s.version) : err;
}

/* --- For those that come often ------------------------------------------------------- */

struct decoded {
    struct span encoded;
    struct settings settings;
};

/* Nearly every command is a SUBMIT under the settings of the one before, and decoding them costs what several payments do. */
static enum sg_err decode(struct rows *r, struct span encoded, struct arena *a, const struct decoded **out)
{
    struct rows_memory *m = r->memory;
    const struct decoded *last = m != NULL ? m->what : NULL;
    *out = last;
    if (last != NULL && span_eq(last->encoded, encoded)) {
        return SG_OK;
    }
    if (m != NULL) {
        a = &m->arena;
        m->what = NULL;
        arena_reset(a);
    }
    struct decoded *d = arena_alloc(a, sizeof *d);
    d->encoded = arena_dup(a, encoded);
    enum sg_err err = settings_decode(d->encoded, a, &d->settings);
    if (m != NULL && err == SG_OK) {
        m->what = d;
    }
    *out = d;
    return err;
}

enum sg_err apply_settings_now(struct apply *a, struct settings *out)
{
    struct state_key key = key_number(TABLE_SETTINGS, a->counters.settings_version);
    const struct decoded *d;
    struct span value;
    if (a->counters.settings_version == 0) {
        return SG_NOTFOUND;
    }
    enum sg_err err = store_must(a->rows, &key, rows_get(a->rows, key_span(&key), &value));
    if (err == SG_OK) {
        err = store_decoded(a->rows, &key, "settings", decode(a->rows, value, a->arena, &d));
    }
    if (err == SG_OK) {
        *out = d->settings;
        out->level = a->command->level;
    }
    return err;
}
