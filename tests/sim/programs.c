/* Programs of others: two that hear of events, and one that screens payments. They are slow, refuse, and take what
 * they then give no answer about. Each must hear of every event in its order, whoever leads, and of one event
 * always the same; and no payment is taken that was not screened (I-35). */
#include <inttypes.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ports/poster.h"
#include "tests/sim/books.h"
#include "tests/sim/programs.h"
#include "tests/sim/rows.h"

#define LATE 20000u /* In a million: a request that is long on its way. */
#define LATE_US 4000000
#define USUAL_US 30000

enum program { HEARS_ALL, HEARS_FILES, SCREENS, PROGRAMS };

static const char *const urls[PROGRAMS] = {"http://all/", "http://files/", "http://screen/"};
static struct span file_kinds[] = {{(const uint8_t *)"file", 4}, {(const uint8_t *)"window", 6}};
static const struct hook_settings hooks[] = {
    [HEARS_ALL] = {.name = {(const uint8_t *)"all", 3}},
    [HEARS_FILES] = {.name = {(const uint8_t *)"files", 5}, .kinds = file_kinds, .kinds_count = 2},
};

/* What the programs know of a shard. */
struct told {
    struct told_event {
        struct digest content;
        bool is_known, is_heard[SCREENS];
    } * events; /* By cursor. */
    size_t cap;
    uint64_t first;         /* That anybody has heard of, which is that of the settings; 0: none. */
    uint64_t named_index;   /* Of the log entry that it is of. */
    uint64_t last[SCREENS]; /* The same of each, the last. */
};

struct programs {
    bool are_named; /* In the configuration. */
    struct told told[SIM_SHARDS_MAX];
};

/* One request on its way, and back. */
struct letter {
    struct sim_lane *lane;
    uint64_t life;
    struct post *post; /* Of the process that sent it. */
    enum program to;
    unsigned shard;
    bool is_taken;
    size_t count;
    struct letter_event {
        uint64_t cursor, index;
        struct digest content;
    } * events;
};

static struct programs *programs_of(struct sim *s)
{
    if (s->programs == NULL) {
        s->programs = mem_zalloc(1, sizeof *s->programs);
    }
    return s->programs;
}

/* --- What people write ------------------------------------------------------------------------- */

/* Once they are, they stay, whether or not a node is up that knows of the level. */
static bool are_named(struct sim *s)
{
    struct programs *p = programs_of(s);
    p->are_named = p->are_named || (s->plan.programs > 0 && levels_are_raised(s));
    return p->are_named;
}

void programs_text(struct sim *s, struct bytes *out)
{
    if (are_named(s)) {
        bytes_printf(out,
                     "hooks:\n  all: {url: \"%s\", secret: s, insecure: true}\n"
                     "  files: {url: \"%s\", secret: s, insecure: true, kinds: [file, window]}\n",
                     urls[HEARS_ALL], urls[HEARS_FILES]);
    }
}

void programs_shard_text(struct sim *s, struct bytes *out)
{
    if (are_named(s)) {
        bytes_printf(out, "    screening: {url: \"%s\", secret: s, insecure: true, deadline: 5s}\n",
                     urls[SCREENS]);
    }
}

/* --- What they hear ------------------------------------------------------------------------------ */

static struct told *told_of(struct sim *s, unsigned shard)
{
    return &programs_of(s)->told[shard];
}

static struct told_event *event_of(struct told *t, uint64_t cursor)
{
    if (cursor >= t->cap) {
        size_t cap = 2 * (size_t)cursor + 64;
        t->events = mem_realloc(t->events, cap * sizeof *t->events);
        memset(t->events + t->cap, 0, (cap - t->cap) * sizeof *t->events);
        t->cap = cap;
    }
    return &t->events[cursor];
}

static void hear(struct sim *s, const struct letter *l, const struct letter_event *e)
{
    struct told *t = told_of(s, l->shard);
    struct told_event *known = event_of(t, e->cursor);
    uint64_t last = t->last[l->to];
    if (known->is_known && memcmp(&known->content, &e->content, sizeof e->content) != 0) {
        sim_fail(s, "I-35", "event %" PRIu64 " of shard %u is told with other content than before", e->cursor,
                 l->shard);
    }
    if (e->cursor <= last && !known->is_heard[l->to]) {
        sim_fail(s, "I-35", "%s hears of event %" PRIu64 " of shard %u after event %" PRIu64, urls[l->to],
                 e->cursor, l->shard, last);
    }
    if (l->to == HEARS_ALL && last != 0 && e->cursor > last + 1) {
        sim_fail(s, "I-35", "%s hears of event %" PRIu64 " of shard %u, and has heard up to %" PRIu64,
                 urls[l->to], e->cursor, l->shard, last);
    }
    known->is_known = true;
    known->content = e->content;
    known->is_heard[l->to] = true;
    if (t->first == 0 || e->cursor < t->first) {
        t->first = e->cursor;
        t->named_index = e->index;
    }
    t->last[l->to] = e->cursor > last ? e->cursor : last;
}

/* Most go; some are left to people, and of some nothing is said. */
static void screen(struct sim *s, unsigned shard, struct post_question *q)
{
    uint64_t roll = s->calm ? 9 : sim_below(s, 10);
    struct promise careless = {.is_let_go = false}; /* That operator's payments are in the books instead. */
    struct promise *p = books_are_kept(s) ? &careless : people_promise(s, shard, q->transfer.id);
    if (p == NULL) {
        sim_fail(s, "I-35", "shard %u has a payment screened that nobody has asked for", shard);
    }
    if (roll > 1) {
        p->is_let_go = true;
        q->verdict = SCREEN_RELEASE;
    } else if (roll == 1) {
        q->verdict = SCREEN_HOLD;
        (void)snprintf(q->reason, sizeof q->reason, "a name like one on a list");
    }
}

/* --- There and back -------------------------------------------------------------------------------- */

static void letter_free(void *arg)
{
    struct letter *l = arg;
    mem_free(l->events);
    mem_free(l);
}

/* On the loop that sent it. */
static void answer(void *arg)
{
    struct letter *l = arg;
    struct post *p = l->post;
    p->is_taken = l->is_taken;
    for (size_t i = 0; p->is_taken && i < p->questions_count; i++) {
        screen(l->lane->host->sim, l->shard, &p->questions[i]);
    }
    if (!p->is_taken) {
        (void)snprintf(p->text, sizeof p->text, "503 Service Unavailable");
    }
    letter_free(l);
    p->done(p);
}

static uint64_t way_us(struct sim *s)
{
    return 1 + (!s->calm && sim_chance(s, LATE) ? sim_below(s, LATE_US) : sim_skewed(s, 200, USUAL_US));
}

static void arrive(void *arg)
{
    struct letter *l = arg;
    struct sim *s = l->lane->host->sim;
    bool is_refused = !s->calm && sim_chance(s, s->plan.programs);
    bool is_answer_lost = !s->calm && sim_chance(s, s->plan.programs / 4);
    for (size_t i = 0; i < l->count && !is_refused; i++) {
        hear(s, l, &l->events[i]);
    }
    l->is_taken = !is_refused && !is_answer_lost;
    if (l->lane->host->life == l->life) {
        sim_at_lane(l->lane, way_us(s), answer, l)->drop = letter_free;
    } else {
        letter_free(l); /* Who sent it has died. */
    }
}

static enum program program_at(struct sim *s, struct span url)
{
    for (unsigned i = 0; i < PROGRAMS; i++) {
        if (span_is(url, urls[i])) {
            return (enum program)i;
        }
    }
    sim_fail(s, "I-35", "a request goes to an address that nobody has written");
}

static void send(void *impl, struct post *p)
{
    struct sim_lane *lane = impl;
    struct sim *s = lane->host->sim;
    struct letter *l = mem_zalloc(1, sizeof *l);
    struct bytes encoded = BYTES_NONE;
    *l = (struct letter){.lane = lane,
                         .life = lane->host->life,
                         .post = p,
                         .to = program_at(s, p->to->url),
                         .shard = sim_shard_of(p->routing_number.n),
                         .count = p->events_count,
                         .events = mem_zalloc(p->events_count + 1, sizeof *l->events)};
    for (size_t i = 0; i < p->events_count; i++) {
        bytes_clear(&encoded);
        event_row_encode(&p->events[i], &encoded);
        l->events[i] =
            (struct letter_event){p->events[i].cursor, p->events[i].index, digest_of(span_bytes(&encoded))};
    }
    bytes_release(&encoded);
    (void)sim_at(s, NULL, way_us(s), arrive, l);
}

struct poster programs_seam(struct sim_lane *l)
{
    return (struct poster){.send = send, .impl = l};
}

/* --- The rows -------------------------------------------------------------------------------------- */

void programs_check(struct rows_read *r, const struct transfer_row *row, struct arena *a)
{
    struct sim *s = r->host->sim;
    struct transfer t;
    uint64_t from = s->plan.programs > 0 ? told_of(s, r->shard)->named_index : 0;
    if (from != 0 && row->index > from && row->held_index == 0 &&
        transfer_decode(row->encoded, a, &t) == SG_OK && t.reverses.n == 0 && t.dishonors == 0) {
        sim_fail(s, "I-35", "%s, shard %u: transfer %" PRIu64 " was taken without being screened",
                 r->host->name, r->shard, row->seq);
    }
}

/* What is in the rows and one of them has not heard of; 0: nothing. */
static uint64_t unheard(struct rows_read *r, enum program who)
{
    struct told *t = told_of(r->host->sim, r->shard);
    struct hook_events found = {.last = t->first - 1, .more = true}; /* Both hear from the same event on. */
    while (found.more && state_hook_events(&r->rows, &hooks[who], found.last, &r->arena, &found) == SG_OK) {
        for (size_t i = 0; i < found.count; i++) {
            if (!event_of(t, found.events[i].cursor)->is_heard[who]) {
                return found.events[i].cursor;
            }
        }
    }
    return 0;
}

bool programs_heard_all(struct sim *s, char *why, size_t why_size)
{
    for (unsigned shard = 0; s->plan.programs > 0 && shard < s->plan.shards; shard++) {
        struct sim_host *h = rows_reference(s, shard);
        struct rows_read r;
        if (h == NULL || !rows_read_begin(&r, h, shard)) {
            (void)snprintf(why, why_size, "nobody has shard %u", shard);
            return false;
        }
        for (unsigned who = 0; who < SCREENS; who++) {
            uint64_t cursor = told_of(s, shard)->first == 0 ? 0 : unheard(&r, (enum program)who);
            if (cursor != 0) {
                (void)snprintf(why, why_size, "%s has not heard of event %" PRIu64 " of shard %u", urls[who],
                               cursor, shard);
                rows_read_end(&r);
                return false;
            }
        }
        rows_read_end(&r);
    }
    return true;
}
