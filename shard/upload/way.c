/* Ways to the bank: that of the shard, or one for each of its streams. Each is probed for itself, since they may lead to
 * different servers, and what is found there is known for it alone. */
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/upload/walk.h"

struct duty_settings *upload_way_today(const struct upload_way *w)
{
    struct duty_settings *settings = w->uploads->env->settings;
    return settings == NULL ? NULL : duty_settings_of(settings, span_str(w->stream));
}

struct upload_way *upload_way_of(struct uploads *us, struct span stream)
{
    struct upload_way **at = &us->ways;
    while (*at != NULL && !span_is(stream, (*at)->stream)) {
        at = &(*at)->next;
    }
    if (*at == NULL) {
        *at = mem_zalloc(1, sizeof **at);
        (*at)->uploads = us;
        (void)span_cstr(stream, (*at)->stream, sizeof(*at)->stream);
    }
    return *at;
}

void upload_ways_open(struct uploads *us)
{
    const struct shard_settings *s = &us->env->settings->s.shard;
    if (s->streams_count == 0) {
        (void)upload_way_of(us, SPAN_NONE);
    }
    for (size_t i = 0; i < s->streams_count; i++) {
        if (!s->streams[i].stays) {
            (void)upload_way_of(us, s->streams[i].name);
        }
    }
}

bool upload_way_has_files(const struct upload_way *w)
{
    const struct upload *u = w->uploads->head;
    while (u != NULL && (u->way != w || u->file == 0)) {
        u = u->next;
    }
    return u != NULL;
}

/* A new leader probes, so that people hear of a bank that can't be reached before a file is due. A node that takes over
 * thousands of shards has better things to do in that moment: behind the first ones their probes are spread. Two lanes
 * may take the same turn, which does no harm. */
uint64_t upload_way_probe_turn(const struct upload_way *w)
{
    struct duty_env *e = w->uploads->env;
    if (e->memory == NULL) {
        return 0;
    }
    uint64_t now_ms = loop_now_ms(e->loop);
    uint64_t last_ms = atomic_load(&e->memory->probed_ms);
    uint64_t turn_ms = (last_ms > now_ms ? last_ms : now_ms) + PROBE_EVERY_MS;
    atomic_store(&e->memory->probed_ms, turn_ms);
    return turn_ms <= now_ms + (uint64_t)PROBES_AT_ONCE * PROBE_EVERY_MS ? 0 : turn_ms + PROBES_LATER_MS;
}

bool upload_way_is_wanted(const struct upload_way *w)
{
    const struct shard_settings *s = &w->uploads->env->settings->s.shard;
    bool is_wanted = w->stream[0] == '\0' && s->streams_count == 0;
    for (size_t i = 0; i < s->streams_count; i++) {
        is_wanted = is_wanted || (span_is(s->streams[i].name, w->stream) && !s->streams[i].stays);
    }
    return is_wanted || upload_way_has_files(w);
}

void upload_ways_forget(struct uploads *us)
{
    while (us->ways != NULL) {
        struct upload_way *next = us->ways->next;
        bytes_release(&us->ways->markers.known);
        mem_free(us->ways);
        us->ways = next;
    }
}

/* --- Directories that change meanwhile ------------------------------------------------ */

/* How one gets to a place may change while something of ours lies there: the bank has a
 * new host key, we have a new key of our own. An attempt keeps its place, not the way to it. */
void upload_follow(struct upload *u)
{
    struct duty_settings *today = upload_way_today(u->way);
    if (u->settings != NULL && today != NULL && u->settings != today &&
        endpoint_is_same_place(&u->settings->s.endpoint, &today->s.endpoint)) {
        duty_settings_unref(u->settings);
        u->settings = duty_settings_keep(today);
    }
}

/* Under level 1 attempts knew no settings, and all names ended alike. */
void upload_place(struct upload *u, uint64_t version)
{
    u->is_placed = version != 0;
    (void)span_cstr(u->is_placed ? u->settings->s.endpoint.temp_suffix : SPAN_NONE, u->suffix,
                    sizeof u->suffix);
}

enum sg_err upload_take_settings(struct upload *u, struct duty_read *r, uint64_t version)
{
    struct duty_settings *s;
    const struct command_seal file = {.stream = span_str(u->way->stream),
                                      .settings_version =
                                          u->file != 0 ? u->made_version : u->way->made_version};
    enum sg_err err = duty_settings_to_send(u->uploads->env, r, &file, version, &s);
    if (err == SG_OK) {
        duty_settings_unref(u->settings);
        u->settings = s;
        upload_place(u, version);
        upload_follow(u);
    }
    return err;
}

/* Evidence is evidence only if all looks went to one place: T missed in one
 * directory and W found in another would be taken for an upload. An attempt that
 * knows its place stays there; before it is claimed nothing is at the bank, and the
 * newest settings count. The commands that follow from what was seen are made all
 * the same. */
bool upload_is_elsewhere(const struct upload *u)
{
    const struct duty_settings *today = upload_way_today(u->way);
    if (u->step == UPLOAD_START || u->step >= UPLOAD_UPLOADED || u->is_placed || today == NULL) {
        return false;
    }
    return !endpoint_is_same_place(&today->s.endpoint, &u->settings->s.endpoint);
}

int64_t upload_verify_window_ms(const struct upload *u)
{
    const struct duty_settings *today = upload_way_today(u->way);
    return (today != NULL ? today : u->settings)->s.endpoint.verify_window_ms;
}
