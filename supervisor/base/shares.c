#include "supervisor/base/shares.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/limits.h"
#include "proto/base/mem.h"

struct share {
    struct shares *all;
    struct share *next, **at; /* With a name only. */
    unsigned members_count, requests_count;
    char who[CALLER_SIZE];
};

/* What a name has asked for in the last second. */
struct rate {
    struct rate *next;
    uint64_t
        until_us; /* One request after the other, at the rate that is allowed, it would take until then. */
    char who[CALLER_SIZE];
};

struct share *share_join(struct shares *all, const char *who)
{
    struct share *s = who[0] == '\0' ? NULL : all->named;
    while (s != NULL && strcmp(s->who, who) != 0) {
        s = s->next;
    }
    if (s == NULL) {
        s = mem_zalloc(1, sizeof *s);
        s->all = all;
        (void)snprintf(s->who, sizeof s->who, "%s", who);
        if (who[0] != '\0') {
            s->next = all->named;
            s->at = &all->named;
            all->named = s;
        }
        if (s->next != NULL) {
            s->next->at = &s->next;
        }
    }
    s->members_count++;
    return s;
}

void share_leave(struct share *s)
{
    CHECK(s->members_count > 0);
    if (--s->members_count > 0) {
        return;
    }
    if (s->at != NULL) {
        *s->at = s->next;
        if (s->next != NULL) {
            s->next->at = s->at;
        }
    }
    mem_free(s);
}

unsigned share_members(const struct share *s)
{
    return s->members_count;
}

bool share_begin(struct share *s)
{
    if (s->requests_count >= REQUESTS_INFLIGHT_MAX - s->all->inflight) {
        return false;
    }
    s->requests_count++;
    s->all->inflight++;
    return true;
}

void share_end(struct share *s)
{
    CHECK(s->requests_count > 0);
    s->requests_count--;
    s->all->inflight--;
}

/* --- How often ------------------------------------------------------------------------------ */

#define SECOND_US UINT64_C(1000000)

/* Those that asked for nothing lately are forgotten on the way: there are no more than names of one second. */
static struct rate *rate_of(struct shares *all, const char *who, uint64_t now_us)
{
    uint32_t hash = 2166136261u; /* FNV-1a: only to find them quickly. */
    for (const char *c = who; *c != '\0'; c++) {
        hash = (hash ^ (uint8_t)*c) * 16777619u;
    }
    struct rate **at = &all->rates[hash % SHARES_RATES];
    struct rate *found = NULL;
    while (*at != NULL) {
        struct rate *r = *at;
        if (strcmp(r->who, who) == 0) {
            found = r;
        } else if (r->until_us <= now_us) {
            *at = r->next;
            mem_free(r);
            continue;
        }
        at = &r->next;
    }
    if (found == NULL) {
        found = *at = mem_zalloc(1, sizeof *found);
        (void)snprintf(found->who, sizeof found->who, "%s", who);
    }
    return found;
}

uint32_t shares_wait_ms(struct shares *all, const char *who, uint64_t now_ms, char *why, size_t why_size)
{
    if (all->per_second == 0) {
        return 0;
    }
    uint64_t now_us = now_ms * 1000;
    struct rate *r = rate_of(all, who, now_us);
    uint64_t until_us = (r->until_us > now_us ? r->until_us : now_us) + SECOND_US / all->per_second;
    if (until_us <= now_us + SECOND_US) {
        r->until_us = until_us;
        return 0;
    }
    uint32_t wait_ms = (uint32_t)((until_us - now_us - SECOND_US + 999) / 1000);
    (void)snprintf(why, why_size,
                   "rate limit exceeded: this node allows each caller %u per second (see limits in the node "
                   "file). Retry in %u ms",
                   all->per_second, wait_ms);
    return wait_ms;
}

size_t shares_rates(const struct shares *all)
{
    size_t n = 0;
    for (size_t i = 0; i < SHARES_RATES; i++) {
        for (const struct rate *r = all->rates[i]; r != NULL; r = r->next) {
            n++;
        }
    }
    return n;
}

void shares_release(struct shares *all)
{
    for (size_t i = 0; i < SHARES_RATES; i++) {
        while (all->rates[i] != NULL) {
            struct rate *r = all->rates[i];
            all->rates[i] = r->next;
            mem_free(r);
        }
    }
}
