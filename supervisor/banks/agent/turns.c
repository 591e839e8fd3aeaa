#include "supervisor/banks/agent/turns.h"

#include "proto/base/check.h"
#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "supervisor/banks/common/strays.h"

/* --- Endpoints and servers ----------------------------------------------------------- */

static uint64_t sum_of(struct span key)
{
    return checksum_of(key, SPAN_NONE, SPAN_NONE);
}

struct bank_endpoint *turns_find(const struct turns *t, struct span key)
{
    uint64_t sum = sum_of(key);
    struct bank_endpoint *e = t->endpoints[sum % TURNS_BUCKETS];
    while (e != NULL && !(e->key_sum == sum && span_eq(span_bytes(&e->key), key))) {
        e = e->next;
    }
    return e;
}

static struct bank_server *server_of(struct turns *t, struct span key)
{
    uint64_t sum = sum_of(key);
    struct bank_server **head = &t->servers[sum % TURNS_BUCKETS];
    for (struct bank_server *s = *head; s != NULL; s = s->next) {
        if (s->key_sum == sum && span_eq(span_bytes(&s->key), key)) {
            return s;
        }
    }
    struct bank_server *s = mem_zalloc(1, sizeof *s);
    bytes_append_span(&s->key, key);
    s->key_sum = sum;
    s->next = *head;
    *head = s;
    return s;
}

struct bank_endpoint *turns_endpoint(struct turns *t, struct span key, struct span server_key)
{
    struct bank_endpoint *e = turns_find(t, key);
    if (e != NULL) {
        return e;
    }
    e = mem_zalloc(1, sizeof *e);
    bytes_append_span(&e->key, key);
    e->key_sum = sum_of(key);
    e->server = server_of(t, server_key);
    struct bank_endpoint **head = &t->endpoints[e->key_sum % TURNS_BUCKETS];
    e->next = *head;
    *head = e;
    return e;
}

void turns_release(struct turns *t)
{
    for (size_t i = 0; i < TURNS_BUCKETS; i++) {
        while (t->endpoints[i] != NULL) {
            struct bank_endpoint *e = t->endpoints[i];
            t->endpoints[i] = e->next;
            bytes_release(&e->key);
            strays_release(&e->strays);
            mem_free(e);
        }
        while (t->servers[i] != NULL) {
            struct bank_server *s = t->servers[i];
            t->servers[i] = s->next;
            bytes_release(&s->key);
            mem_free(s);
        }
    }
}

/* --- On trial --------------------------------------------------------------------------- */

bool turns_is_on_trial(const struct bank_endpoint *e)
{
    return !e->has_answered || e->failures >= BANK_TRIAL_FAILURES;
}

void turns_judge(struct bank_endpoint *e, bool is_reached, uint64_t now_ms, uint64_t chance)
{
    if (is_reached) {
        e->has_answered = true;
        e->failures = 0;
        e->pause_end_ms = 0;
        return;
    }
    e->failures += e->failures < UINT32_MAX;
    if (e->failures < BANK_TRIAL_FAILURES) {
        return;
    }
    uint32_t doubled = e->failures - BANK_TRIAL_FAILURES;
    uint64_t pause_ms = doubled < 10 ? (uint64_t)BANK_TRIAL_PAUSE_MIN_MS << doubled : BANK_TRIAL_PAUSE_MAX_MS;
    pause_ms = pause_ms < BANK_TRIAL_PAUSE_MAX_MS ? pause_ms : BANK_TRIAL_PAUSE_MAX_MS;
    e->pause_end_ms = now_ms + pause_ms / 2 + chance % (pause_ms / 2 + 1);
}

/* A person who asks is answered by a try of its own. */
bool turns_may_wait(const struct bank_endpoint *e, const struct bank_request *r, uint64_t now_ms)
{
    return e->failures < BANK_TRIAL_FAILURES || now_ms >= e->pause_end_ms || r->is_anew;
}

/* --- Waiting ------------------------------------------------------------------------------ */

/* What has no time has all of it. */
static int64_t wanted_ms(const struct turn *turn)
{
    return turn->request->upload_by_ms != 0 ? turn->request->upload_by_ms : INT64_MAX;
}

static void wait_at_the_end(struct turns *t, struct bank_endpoint *e)
{
    struct bank_endpoint **at = &t->waiting;
    while (*at != NULL) {
        at = &(*at)->next_waiting;
    }
    e->next_waiting = NULL;
    *at = e;
}

static void wait_no_more(struct turns *t, struct bank_endpoint *e)
{
    struct bank_endpoint **at = &t->waiting;
    while (*at != e) {
        CHECK(*at != NULL); /* It waits. */
        at = &(*at)->next_waiting;
    }
    *at = e->next_waiting;
}

void turns_add(struct turns *t, struct turn *turn, unsigned connections)
{
    struct bank_endpoint *e = turn->endpoint;
    struct bank_server *s = e->server;
    CHECK(connections > 0);
    if (s->pending_count == 0 || connections < s->connections_max) {
        s->connections_max = connections; /* What nobody asks for any more limits nobody. */
    }
    s->pending_count++;
    if (e->head == NULL) {
        wait_at_the_end(t, e);
    }
    struct turn **at = &e->head;
    while (*at != NULL && wanted_ms(*at) <= wanted_ms(turn)) {
        at = &(*at)->next;
    }
    turn->next = *at;
    *at = turn;
}

static struct turn *take(struct turns *t, struct turn **at)
{
    struct turn *turn = *at;
    *at = turn->next;
    if (turn->endpoint->head == NULL) {
        wait_no_more(t, turn->endpoint);
    }
    return turn;
}

struct turn *turns_take_back(struct turns *t, struct bank_endpoint *e,
                             bool (*pick)(const struct turn *turn, const void *impl), const void *impl)
{
    for (struct turn **at = &e->head; *at != NULL; at = &(*at)->next) {
        if (pick(*at, impl)) {
            e->server->pending_count--;
            return take(t, at);
        }
    }
    return NULL;
}

/* --- The next one --------------------------------------------------------------------------- */

static bool is_limited_write(const struct bank_request *r)
{
    return known_writes_file(r) && r->endpoint->rate_limit_bytes > 0;
}

/* Of those that wait at e the first that may begin, NULL: none. */
static struct turn **startable(struct bank_endpoint *e)
{
    const struct bank_server *s = e->server;
    bool is_full =
        s->running_count + s->open_count >= s->connections_max && !FAULT_BUG("server-limit-ignored");
    if ((is_full && s->open_count == 0) || (turns_is_on_trial(e) && e->running_count > 0)) {
        return NULL;
    }
    for (struct turn **at = &e->head; *at != NULL; at = &(*at)->next) {
        const struct bank_request *r = (*at)->request;
        if (is_full ? r->op == BANK_CLOSE : !(s->is_writing && is_limited_write(r))) {
            return at;
        }
    }
    return NULL;
}

static size_t moving_count(const struct turns *t)
{
    return t->working_count - t->still_count;
}

/* Those at work that show no sign of life give their turns away, not their threads. */
static void notice_still(struct turns *t, uint64_t now_ms)
{
    for (size_t i = 0; i < t->working_count; i++) {
        struct turn *w = t->working[i];
        uint64_t sent = atomic_load(&w->request->sent_bytes);
        if (w->is_still) {
            continue;
        }
        if (sent != w->seen_bytes) {
            w->seen_bytes = sent;
            w->seen_ms = now_ms;
        } else if (now_ms - w->seen_ms >= BANK_STILL_MS) {
            w->is_still = true;
            t->still_count++;
        }
    }
}

bool turns_are_full(const struct turns *t)
{
    return t->waiting != NULL && moving_count(t) >= BANK_WORKERS && t->working_count < BANK_THREADS;
}

static struct turn *begin(struct turns *t, struct turn **at, uint64_t now_ms)
{
    struct turn *turn = take(t, at);
    struct bank_endpoint *e = turn->endpoint;
    if (e->head != NULL) { /* The others' turn. */
        wait_no_more(t, e);
        wait_at_the_end(t, e);
    }
    e->running_count++;
    e->server->running_count++;
    e->server->is_writing |= is_limited_write(turn->request);
    turn->seen_ms = now_ms;
    t->working[t->working_count++] = turn;
    return turn;
}

struct turn *turns_next(struct turns *t, uint64_t now_ms)
{
    struct turn **best = NULL;
    if (t->waiting != NULL && moving_count(t) >= BANK_WORKERS) {
        notice_still(t, now_ms);
    }
    if (moving_count(t) >= BANK_WORKERS || t->working_count >= BANK_THREADS) {
        return NULL;
    }
    for (struct bank_endpoint *e = t->waiting; e != NULL; e = e->next_waiting) {
        struct turn **at = startable(e);
        if (at != NULL && (best == NULL || wanted_ms(*at) < wanted_ms(*best))) {
            best = at;
        }
    }
    return best != NULL ? begin(t, best, now_ms) : NULL;
}

void turns_end(struct turns *t, struct turn *turn)
{
    struct bank_endpoint *e = turn->endpoint;
    size_t i = 0;
    while (t->working[i] != turn) {
        i++;
    }
    t->working[i] = t->working[--t->working_count];
    t->still_count -= turn->is_still;
    e->running_count--;
    e->server->running_count--;
    e->server->pending_count--;
    if (is_limited_write(turn->request)) {
        e->server->is_writing = false;
    }
}
