#include "shard/duties/dry_run.h"

#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "storage/over_kv.h"

struct dry_run {
    struct duty_env *env;
    struct kv view;
    struct duty_read read;
    struct digester digester; /* Rows take no writes without one. */
    uint64_t applied_index;   /* Of the real log. */
    uint64_t commands_count;
};

enum sg_err dry_run_open(struct duty_env *e, struct dry_run **out)
{
    struct dry_run *d = mem_zalloc(1, sizeof *d);
    over_kv_open(e->kv, NULL, &d->view);
    enum sg_err err = duty_read_begin(&d->read, &d->view, e->routing_number.n);
    if (err != SG_OK) {
        kv_close(&d->view);
        mem_free(d);
        return err;
    }
    d->env = e;
    d->applied_index = e->applied(e->impl);
    digester_init(&d->digester);
    d->read.rows.digester = &d->digester;
    *out = d;
    return SG_OK;
}

enum sg_err dry_run_apply(struct dry_run *d, struct span command, struct bytes *result)
{
    d->commands_count++;
    enum sg_err err =
        state_apply(&d->read.rows, d->applied_index + d->commands_count, d->env->term, command, result);
    duty_judge(d->env, err, kv_damage());
    return err;
}

bool dry_run_made(const struct dry_run *d, uint64_t index)
{
    return index > d->applied_index;
}

struct span dry_run_reason(const struct dry_run *d, struct span reason, struct arena *a)
{
    static const char cited[] = "at log index ";
    if (reason.n == 0) {
        return reason;
    }
    const char *text = arena_cstr(a, reason);
    const char *at = strstr(text, cited);
    char *rest = NULL;

    if (at == NULL || !dry_run_made(d, strtoull(at + strlen(cited), &rest, 10))) {
        return span_str(text);
    }
    return span_str(arena_printf(a, "%.*searlier in this dry run%s", (int)(at - text), text, rest));
}

void dry_run_close(struct dry_run *d)
{
    if (d != NULL) {
        duty_read_end(&d->read);
        kv_close(&d->view);
        mem_free(d);
    }
}
