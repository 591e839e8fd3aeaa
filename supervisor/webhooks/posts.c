#include "supervisor/webhooks/posts.h"

#include <stdio.h>
#include <string.h>

#include "proto/base/loop.h"
#include "proto/base/mem.h"
#include "supervisor/banks/common/secret.h"
#include "supervisor/webhooks/http_line.h"
#include "supervisor/webhooks/letter.h"
#include "supervisor/net/uv_loop.h"

struct post_desk {
    struct poster seam;
    struct posts *posts;
    struct loop *loop; /* The lane's. */
};

/* One request on its way: from its lane to its turn, to a worker, and back. */
struct post_job {
    struct task task;
    struct work work;
    struct post_desk *desk;
    struct post *post;
    struct place *place;
    struct http_line *line;
    struct post_job *next;
    int64_t now_ms;    /* Unix time as it began. */
    uint64_t until_ms; /* An answer that comes later is of no use; 0: it always is. */
    bool is_lost;      /* There was no answer. */
};

/* Who is reached by one address. */
struct place {
    struct place *next;
    struct post_job *head, **tail; /* That wait. */
    unsigned running_count;
    struct http_line *idle[POSTS_AT_ONCE]; /* Connections for the next ones. */
    unsigned idle_count;
    uint64_t used_ms;
    unsigned failures; /* In a row: it did not answer. */
    uint64_t pause_end_ms;
    char why[POST_TEXT_SIZE]; /* The last. */
    size_t name_size;
    char name[]; /* "https://host:port ca" */
};

struct posts {
    struct uvloop *u;
    struct loop *loop;
    const struct bank_node *node;
    struct post_desk desks[LANES_MAX];
    size_t desks_count;
    struct place *places;
    struct task sweep;
    bool has_begun;
};

/* --- Places ----------------------------------------------------------------------------------------- */

/* Connections to it are made the same way. */
static void name_of(const struct hook_way *to, struct bytes *out)
{
    size_t slashes = 0;
    for (size_t i = 0; i < to->url.n && to->url.p[i] != '?'; i++) {
        slashes += to->url.p[i] == '/';
        if (slashes == 3) {
            break;
        }
        bytes_append(out, to->url.p + i, 1);
    }
    bytes_append(out, " ", 1);
    bytes_append_span(out, to->ca);
}

static struct place *place_of(struct posts *p, const struct hook_way *to)
{
    struct bytes name = BYTES_NONE;
    struct place *at = p->places;
    name_of(to, &name);
    while (at != NULL && !span_eq(span_of(at->name, at->name_size), span_bytes(&name))) {
        at = at->next;
    }
    if (at == NULL) {
        at = mem_zalloc(1, sizeof *at + name.n);
        at->tail = &at->head;
        at->name_size = name.n;
        memcpy(at->name, name.p, name.n);
        at->next = p->places;
        p->places = at;
    }
    bytes_release(&name);
    return at;
}

static void place_hang_up(struct place *at)
{
    while (at->idle_count > 0) {
        http_line_free(at->idle[--at->idle_count]);
    }
}

/* What nobody has used for a while. */
static void on_sweep(struct task *t)
{
    struct posts *p = CONTAINER_OF(t, struct posts, sweep);
    uint64_t now = loop_now_ms(p->loop);
    for (struct place **at = &p->places; *at != NULL;) {
        struct place *old = *at;
        if (old->running_count > 0 || old->head != NULL || now - old->used_ms < POSTS_IDLE_MS) {
            at = &old->next;
            continue;
        }
        *at = old->next;
        place_hang_up(old);
        mem_free(old);
    }
    if (p->places != NULL) {
        loop_after(p->loop, t, POSTS_IDLE_MS);
    }
}

/* --- On a worker ---------------------------------------------------------------------------------------- */

static bool fail(struct post *p, const char *why)
{
    (void)snprintf(p->text, sizeof p->text, "%.250s", why);
    return false;
}

static bool sign(const struct bank_node *node, struct post *p, struct span body,
                 char headers[LETTER_HEADERS][LETTER_HEADER_SIZE], int64_t now_ms)
{
    struct secret secret;
    char why[POST_TEXT_SIZE];
    if (!secret_read(node->secrets_dir, p->to->secret, &secret, why, sizeof why)) {
        return fail(p, why);
    }
    bool is_good = letter_sign(p, body, span_of(secret.text, secret.n), now_ms, headers);
    secret_release(&secret);
    return is_good || fail(p, "the secret is not valid base64 after whsec_. Correct the webhook's secret "
                              "file in secrets_dir");
}

static void send(struct post_job *j, const struct bank_node *node, struct span body)
{
    struct post *p = j->post;
    char url[HOOK_URL_SIZE_MAX + 1];
    char ca[PATH_SIZE_MAX + SECRET_NAME_SIZE_MAX + 2];
    char why[POST_TEXT_SIZE];
    char headers[LETTER_HEADERS][LETTER_HEADER_SIZE];
    const char *lines[LETTER_HEADERS];
    struct http_reply reply;
    if (!sign(node, p, body, headers, j->now_ms)) {
        return;
    }
    if (p->to->ca.n > 0 && !secret_path(node->secrets_dir, p->to->ca, ca, sizeof ca, why, sizeof why)) {
        (void)fail(p, why);
        return;
    }
    for (size_t i = 0; i < LETTER_HEADERS; i++) {
        lines[i] = headers[i];
    }
    const struct http_ask ask = {
        .url = span_cstr(p->to->url, url, sizeof url),
        .headers = lines,
        .headers_count = LETTER_HEADERS,
        .body = body,
        .ca = p->to->ca.n > 0 ? ca : NULL,
        .allowed = node->allowed,
        .timeout_ms = p->left_ms != 0 && p->left_ms < POST_TIMEOUT_MS ? p->left_ms : POST_TIMEOUT_MS};
    http_line_post(j->line, &ask, &reply);
    j->is_lost = reply.status == 0;
    if (!j->is_lost) {
        letter_read(p, reply.status, span_bytes(&reply.body));
        p->retry_after_ms = p->is_taken ? 0 : reply.retry_after_ms;
    } else {
        (void)fail(p, reply.why);
    }
    bytes_release(&reply.body);
}

static void job_run(struct work *w)
{
    struct post_job *j = CONTAINER_OF(w, struct post_job, work);
    const struct posts *p = j->desk->posts;
    struct bytes body = BYTES_NONE;
    letter_write(j->post, p->node->name, &body);
    if (j->line == NULL) {
        j->line = http_line_new();
    }
    send(j, p->node, span_bytes(&body));
    bytes_release(&body);
    if (j->is_lost) { /* Nobody knows what state it is in. */
        http_line_free(j->line);
        j->line = NULL;
    }
}

/* --- Turns -------------------------------------------------------------------------------------------------- */

static void on_answered(struct task *t)
{
    struct post_job *j = CONTAINER_OF(t, struct post_job, task);
    struct post *p = j->post;
    mem_free(j);
    p->done(p);
}

static void job_back(struct post_job *j)
{
    j->task.run = on_answered;
    loop_post(j->desk->loop, &j->task);
}

static void job_pass(struct post_job *j, const struct place *at)
{
    (void)snprintf(j->post->text, sizeof j->post->text, "%.250s", at->why);
    job_back(j);
}

static void pump(struct posts *p, struct place *at);

static void job_done(struct work *w)
{
    struct post_job *j = CONTAINER_OF(w, struct post_job, work);
    struct posts *p = j->desk->posts;
    struct place *at = j->place;
    at->running_count--;
    at->used_ms = loop_now_ms(p->loop);
    if (!j->is_lost) {
        at->idle[at->idle_count++] = j->line;
        at->failures = 0;
    } else {
        at->failures++;
        at->pause_end_ms = at->used_ms + POSTS_PAUSE_MS;
        (void)snprintf(at->why, sizeof at->why, "%s", j->post->text);
    }
    job_back(j);
    while (at->failures > 0 && at->head != NULL) { /* What waited behind it would hear the same. */
        struct post_job *other = at->head;
        at->head = other->next;
        job_pass(other, at);
    }
    at->tail = at->head == NULL ? &at->head : at->tail;
    pump(p, at);
}

/* Its turn comes too late, behind others that are slow: who asks has to decide by himself. */
static bool job_is_late(struct post_job *j, uint64_t now)
{
    if (j->until_ms != 0 && now < j->until_ms) {
        j->post->left_ms = (uint32_t)(j->until_ms - now);
    }
    return j->until_ms != 0 && now >= j->until_ms;
}

static void pump(struct posts *p, struct place *at)
{
    unsigned most = at->failures > 0 ? 1 : POSTS_AT_ONCE;
    while (at->head != NULL && at->running_count < most) {
        struct post_job *j = at->head;
        at->head = j->next;
        at->tail = at->head == NULL ? &at->head : at->tail;
        if (job_is_late(j, loop_now_ms(p->loop))) {
            (void)fail(j->post, "the request was not sent, because it waited too long behind other requests. "
                                "Check whether the webhook receiver is slow");
            job_back(j);
            continue;
        }
        at->running_count++;
        j->line = at->idle_count > 0 ? at->idle[--at->idle_count] : NULL;
        j->work = (struct work){.run = job_run, .done = job_done};
        j->now_ms = loop_wall_ms(p->loop);
        loop_elsewhere(p->loop, WORKER_BANK, &j->work);
    }
}

static void on_arrived(struct task *t)
{
    struct post_job *j = CONTAINER_OF(t, struct post_job, task);
    struct posts *p = j->desk->posts;
    struct place *at = place_of(p, j->post->to);
    uint64_t now = loop_now_ms(p->loop);
    j->place = at;
    at->used_ms = now;
    if (at->failures > 0 && now < at->pause_end_ms) {
        job_pass(j, at);
        return;
    }
    j->next = NULL;
    j->until_ms = j->post->left_ms != 0 ? now + j->post->left_ms : 0;
    *at->tail = j;
    at->tail = &j->next;
    pump(p, at);
    if (!p->sweep.armed) {
        loop_after(p->loop, &p->sweep, POSTS_IDLE_MS);
    }
}

/* On the lane's loop. */
static void desk_send(void *impl, struct post *post)
{
    struct post_desk *d = impl;
    struct post_job *j = mem_zalloc(1, sizeof *j);
    j->desk = d;
    j->post = post;
    post->is_taken = false;
    post->text[0] = '\0';
    post->retry_after_ms = 0;
    j->task.run = on_arrived;
    loop_post(d->posts->loop, &j->task);
}

/* --- Life ------------------------------------------------------------------------------------------------------ */

struct posts *posts_new(const struct bank_node *node)
{
    struct posts *p = mem_zalloc(1, sizeof *p);
    p->node = node;
    p->u = uvloop_new("posts");
    p->loop = uvloop_seam(p->u);
    p->sweep.run = on_sweep;
    return p;
}

struct poster *posts_desk(struct posts *p, struct loop *loop)
{
    CHECK(p->desks_count < LANES_MAX);
    struct post_desk *d = &p->desks[p->desks_count++];
    *d = (struct post_desk){.posts = p, .loop = loop};
    d->seam = (struct poster){.send = desk_send, .impl = d};
    return &d->seam;
}

struct loop *posts_loop(struct posts *p)
{
    return p->loop;
}

void posts_begin(struct posts *p)
{
    p->has_begun = true;
    uvloop_start(p->u);
}

void posts_free(struct posts *p)
{
    if (p->has_begun) {
        uvloop_stop(p->u);
        uvloop_join(p->u);
    }
    uvloop_free(p->u);
    while (p->places != NULL) {
        struct place *at = p->places;
        p->places = at->next;
        place_hang_up(at);
        while (at->head != NULL) {
            struct post_job *j = at->head;
            at->head = j->next;
            mem_free(j);
        }
        mem_free(at);
    }
    mem_free(p);
}
