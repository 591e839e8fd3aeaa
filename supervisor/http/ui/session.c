#include "supervisor/http/ui/session.h"

#include <stdio.h>
#include <string.h>

static bool is_over(const struct session *one, uint64_t now_ms)
{
    return one->who[0] == '\0' || now_ms - one->used_ms >= UI_SESSION_IDLE_MS ||
           now_ms - one->begun_ms >= UI_SESSION_MAX_MS;
}

char *sessions_begin(struct sessions *s, const uint8_t random[SESSION_RANDOM_BYTES], const char *who,
                     const char *certificate, uint64_t now_ms, char out[SESSION_TEXT_SIZE])
{
    struct session *free = &s->all[0];
    for (size_t i = 0; i < UI_SESSIONS_MAX && !is_over(free, now_ms); i++) {
        if (is_over(&s->all[i], now_ms) || s->all[i].used_ms < free->used_ms) {
            free = &s->all[i];
        }
    }
    (void)hex_text(span_of(random, SESSION_RANDOM_BYTES), out);
    *free = (struct session){.id = sha256_of(span_str(out)), .begun_ms = now_ms, .used_ms = now_ms};
    (void)snprintf(free->who, sizeof free->who, "%s", who);
    (void)snprintf(free->certificate, sizeof free->certificate, "%s", certificate);
    return out;
}

static struct session *find(struct sessions *s, const struct sha256 *id, uint64_t now_ms)
{
    for (size_t i = 0; i < UI_SESSIONS_MAX; i++) {
        if (!is_over(&s->all[i], now_ms) && memcmp(&s->all[i].id, id, sizeof *id) == 0) {
            return &s->all[i];
        }
    }
    return NULL;
}

const struct session *sessions_find(struct sessions *s, struct span text, const char *certificate,
                                    bool is_person, uint64_t now_ms)
{
    struct sha256 id = sha256_of(text); /* How long a comparison takes says nothing of the text then. */
    struct session *one = find(s, &id, now_ms);
    if (one == NULL || strcmp(one->certificate, certificate) != 0) {
        return NULL;
    }
    one->used_ms = is_person ? now_ms : one->used_ms;
    return one;
}

bool sessions_has(struct sessions *s, const struct sha256 *id, uint64_t now_ms)
{
    return find(s, id, now_ms) != NULL;
}

void sessions_end(struct sessions *s, const struct sha256 *id)
{
    for (size_t i = 0; i < UI_SESSIONS_MAX; i++) {
        if (memcmp(&s->all[i].id, id, sizeof *id) == 0) {
            s->all[i] = (struct session){.used_ms = 0};
        }
    }
}
