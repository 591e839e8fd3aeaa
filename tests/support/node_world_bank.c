#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "tests/support/node_world_impl.h"

static struct world_stored *stored_find(struct node_world *w, enum bank_place place, const char *name)
{
    for (size_t i = 0; i < STORED_MAX; i++) {
        if (w->stored[i].place == place && strcmp(w->stored[i].name, name) == 0) {
            return &w->stored[i];
        }
    }
    return NULL;
}

static enum bank_answer bank_run(struct node_world *w, struct bank_request *r)
{
    struct world_stored *s = stored_find(w, r->place, r->name);
    switch (r->op) {
    case BANK_CREATE:
        if (s != NULL) {
            return BANK_EXISTS;
        }
        for (s = w->stored; s->place != 0; s++) {
            CHECK(s < w->stored + STORED_MAX - 1);
        }
        s->place = r->place;
        s->size = r->data.n;
        memcpy(s->name, r->name, sizeof s->name);
        return BANK_OK;
    case BANK_STAT:
        r->size_bytes = s == NULL ? 0 : s->size;
        return s == NULL ? BANK_ABSENT : BANK_OK;
    case BANK_RENAME:
        if (s == NULL || stored_find(w, r->to_place, r->to_name) != NULL) {
            return s == NULL ? BANK_ABSENT : BANK_EXISTS;
        }
        s->place = r->to_place;
        memcpy(s->name, r->to_name, sizeof s->name);
        return BANK_OK;
    case BANK_REMOVE:
        if (s == NULL) {
            return BANK_ABSENT;
        }
        s->place = 0;
        return BANK_OK;
    case BANK_LIST:
        bank_list_begin(r);
        for (size_t i = 0; i < STORED_MAX; i++) {
            if (w->stored[i].place == r->place) {
                bank_list_add(r, span_str(w->stored[i].name));
            }
        }
        bank_list_end(r);
        return BANK_OK;
    case BANK_PROBE:
        r->found = BANK_CLASS_FULL;
        break;
    case BANK_WRITE:
    case BANK_KEYS:
    case BANK_ENCRYPT:
    case BANK_UNPACK:
    case BANK_CLOSE:
    case BANK_READ:
    case BANK_OPS:
        return BANK_FAILED;
    case BANK_SYNC:
        break;
    }
    return BANK_OK;
}

size_t node_world_delivered(const struct node_world *w)
{
    size_t count = 0;
    for (size_t i = 0; i < STORED_MAX; i++) {
        count += w->stored[i].place == BANK_DROP;
    }
    return count;
}

struct world_request {
    struct task task;
    struct node_world *w;
    size_t index; /* Of the node. */
    struct bank_request *r;
};

static void bank_answer_run(struct task *t)
{
    struct world_request *q = CONTAINER_OF(t, struct world_request, task);
    struct bank_request *r = q->r;
    if (q->w->bank_lost_ms[q->index] != 0) {
        r->answer = BANK_FAILED;
        (void)snprintf(r->text, sizeof r->text, "no route to host");
    } else {
        r->answer = bank_run(q->w, r);
    }
    mem_free(q);
    r->done(r);
}

static void seam_bank_request(void *impl, struct bank_request *r)
{
    struct world_process *p = impl;
    struct world_request *q = mem_zalloc(1, sizeof *q);
    *q = (struct world_request){.task.run = bank_answer_run, .w = p->w, .index = p->index, .r = r};
    loop_after(test_loop_seam(p->loop), &q->task, 1);
}

const struct bank_ops node_world_bank_ops = {.request = seam_bank_request};

static bool seam_bank_report(void *impl, const struct endpoint_settings *e, struct bank_report *out)
{
    const struct world_process *p = impl;
    int64_t lost_ms = p->w->bank_lost_ms[p->index];
    (void)e;
    *out = (struct bank_report){.found = BANK_CLASS_FULL,
                                .is_reachable = lost_ms == 0,
                                .reachable_ms = lost_ms != 0 ? lost_ms : 1,
                                .probed_ms = loop_wall_ms(test_loop_seam(p->loop)),
                                .requests_count = 1};
    return true;
}

static const struct bank_ops telling_ops = {.request = seam_bank_request, .report = seam_bank_report};

void node_world_hang_disk(struct node_world *w, size_t node, bool hangs)
{
    struct test_loop *loop = w->machines[node].p->loop;
    if (hangs) {
        test_loop_hold(loop, WORKER_STORE);
    } else {
        test_loop_release(loop, WORKER_STORE);
    }
}

void node_world_lose_bank(struct node_world *w, size_t node, bool lost)
{
    for (size_t i = 0; i < w->count; i++) {
        if (w->machines[i].p != NULL) {
            w->machines[i].p->bank.ops = &telling_ops;
        }
    }
    w->bank_lost_ms[node] = lost ? loop_wall_ms(test_loop_seam(w->machines[node].p->loop)) : 0;
}
