#include "shard/duties/tracing.h"

#include <string.h>

#include "proto/base/mem.h"
#include "shard/ports/tracer.h"

struct tracing {
    struct work work;
    struct duty_env *env; /* Of the loop. */
    struct kv *kv;
    struct tracer tracer;
    struct aba shard;
    uint64_t file;
    uint64_t next_id;
    size_t told_count;
};

void tracing_committed(struct duty_env *e, struct span trace, int64_t proposed_ms, enum sg_err err)
{
    if (e->tracer == NULL || !trace_is_sampled(trace)) {
        return;
    }
    struct traced_step s = {.id = loop_random(e->loop) | 1,
                            .name = "commit",
                            .begun_ms = proposed_ms,
                            .ended_ms = loop_wall_ms(e->loop),
                            .routing_number = e->routing_number,
                            .err = err};
    memcpy(s.trace, trace.p, TRACE_SIZE);
    e->tracer->step(e->tracer->impl, &s);
}

/* --- Of a file ------------------------------------------------------------------------------- */

static void tell(struct tracing *t, struct traced_step *s, const char *name, int64_t begun_ms,
                 int64_t ended_ms)
{
    s->id = t->next_id++ | 1;
    t->next_id++;
    s->name = name;
    s->begun_ms = begun_ms;
    s->ended_ms = ended_ms > begun_ms ? ended_ms : begun_ms; /* Two nodes' clocks. */
    t->tracer.step(t->tracer.impl, s);
}

/* Some of the members, from a place on. false: there are no more, or enough were told. */
static bool tell_some(struct tracing *t, struct rows *rows, const struct file_row *f, int64_t closed_ms,
                      uint64_t *place)
{
    struct arena a = ARENA_INIT;
    struct traced_step s = {.routing_number = t->shard};
    uint64_t *members = NULL;
    size_t count = 0;
    enum sg_err err = state_file_members_from(rows, t->file, *place, &a, &members, &count);
    (void)span_cstr(f->seal.name, s.subject, sizeof s.subject);
    for (size_t i = 0; err == SG_OK && i < count && t->told_count < TRACED_PAYMENTS_MAX; i++) {
        struct transfer_row row;
        err = state_transfer_by_seq(rows, members[i], &a, &row);
        if (err == SG_OK && trace_is_sampled(row.traced)) {
            memcpy(s.trace, row.traced.p, TRACE_SIZE);
            tell(t, &s, "seal", closed_ms, f->sealed_ms);
            tell(t, &s, "upload", f->sealed_ms, f->uploaded_ms);
            t->told_count++;
        }
    }
    *place += count;
    arena_release(&a);
    return err == SG_OK && count > 0 && t->told_count < TRACED_PAYMENTS_MAX;
}

static void run(struct work *work)
{
    struct tracing *t = CONTAINER_OF(work, struct tracing, work);
    struct duty_read read;
    struct arena a = ARENA_INIT;
    struct file_row f;
    struct window_row w;
    uint64_t place = 0;
    if (duty_read_begin(&read, t->kv, t->shard.n) != SG_OK) {
        return;
    }
    if (state_file(&read.rows, t->file, &a, &f) == SG_OK &&
        state_window(&read.rows, &f.seal.window, &w) == SG_OK) {
        /* A file may have a million payments, none of them traced. */
        while (tell_some(t, &read.rows, &f, w.closed_ms, &place) && rows_renew(&read.rows) == SG_OK) {
        }
    }
    arena_release(&a);
    duty_read_end(&read);
}

static void done(struct work *work)
{
    struct tracing *t = CONTAINER_OF(work, struct tracing, work);
    t->env->outstanding_count--;
    mem_free(t);
}

void tracing_uploaded(struct duty_env *e, uint64_t file)
{
    if (e->tracer == NULL || e->level < LEVEL_TRACED) {
        return;
    }
    struct tracing *t = mem_alloc(sizeof *t);
    *t = (struct tracing){.work = {.run = run, .done = done},
                          .env = e,
                          .kv = e->kv,
                          .tracer = *e->tracer,
                          .shard = e->routing_number,
                          .file = file,
                          .next_id = loop_random(e->loop)};
    e->outstanding_count++;
    loop_elsewhere(e->loop, WORKER_FILE, &t->work);
}
