#include "shard/duties/inbound_errand.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"

void errand_free(struct inbound_errand *x)
{
    duty_settings_unref(x->settings);
    bank_list_drop(&x->request);
    bytes_release(&x->request.content);
    bytes_release(&x->part);
    bytes_release(&x->content);
    mem_free(x->names);
    mem_free(x);
}

void errand_send(struct inbound_errand *x, enum bank_op op, void (*done)(struct bank_request *r))
{
    struct duty_env *e = x->owner->env;
    const struct inbound_settings *d = errand_dir(x);
    x->request = (struct bank_request){.op = op,
                                       .endpoint = &x->settings->s.endpoint,
                                       .place = BANK_INBOUND,
                                       .dir = d->dir,
                                       .after = span_str(x->pass.after.text),
                                       .from = x->from,
                                       .max_bytes = BANK_PART_MAX_BYTES,
                                       .done = done};
    if (op == BANK_LIST) {
        (void)span_cstr(d->match.n > 0 ? d->match : span_str("*"), x->request.name, sizeof x->request.name);
    } else {
        (void)snprintf(x->request.name, sizeof x->request.name, "%s", errand_name(x));
    }
    if (op == BANK_RENAME) {
        x->request.to_place = BANK_TAKEN;
        x->request.to_dir = d->move_to;
        x->request.promise = BANK_CLASS_HOLD; /* In two steps will do: nobody else moves it. */
        (void)snprintf(x->request.to_name, sizeof x->request.to_name,
                       x->is_name_taken ? "%.160s.%" PRIu64 : "%s", errand_name(x), x->number);
    }
    x->is_away = true;
    e->outstanding_count++;
    bank_send(e->bank, &x->request);
}

bool errand_is_back(struct inbound_errand *x)
{
    struct duty_env *e = x->owner->env;
    x->is_away = false;
    e->outstanding_count--;
    if (duty_is_current(e, x->term) && x->owner->errand == x) {
        return true;
    }
    errand_free(x);
    return false;
}

void errand_leave(struct inbound_errand *x, uint64_t next_ms)
{
    struct inbound *k = x->owner;
    CHECK(k->errand == x);
    k->due_ms[x->dir] = loop_now_ms(k->env->loop) + next_ms;
    k->errand = NULL;
    errand_free(x);
    duty_wake(k->env, DUTY_INBOUND);
}

/* why, which may lie in x: it came to nothing. NULL: all went well, and the directory is due in so long. */
void errand_end(struct inbound_errand *x, const char *why, uint64_t next_ms)
{
    struct inbound *k = x->owner;
    struct log_scope scope = duty_scope(k->env);
    uint32_t *failures = &k->failures[x->dir];
    *failures = why != NULL ? *failures + 1 : 0;
    if (why != NULL) {
        uint64_t backoff_ms = duty_backoff_ms(k->env, *failures);
        next_ms =
            next_ms != 0 && next_ms < backoff_ms ? next_ms : backoff_ms; /* One bad file delays no other. */
        LOG(INBOUND_RETRY, &scope, "why=%s tries=%u", LOG_TEXT(why), *failures);
    }
    if (why != NULL && *failures % UPLOAD_ALERT_TRIES == 0 && k->passes != NULL &&
        x->dir != INBOUND_BY_HAND) {
        k->passes[x->dir] =
            (struct inbound_pass){.is_soon = false}; /* A page that always fails hides none before it. */
    }
    if (*failures == UPLOAD_ALERT_TRIES) { /* What nobody can read may be returns. */
        char text[BANK_TEXT_SIZE + 96];
        (void)snprintf(text, sizeof text,
                       "cannot download or remove inbound files at the bank: %s. The leader keeps trying",
                       why);
        duty_alert(k->env, 0, text);
    }
    errand_leave(x, next_ms);
}

void errand_put_off(struct inbound_errand *x, const char *why)
{
    errand_end(x, why, 0);
}

void errand_refused(struct inbound_errand *x, const struct bank_request *r)
{
    (void)snprintf(x->pass.why, sizeof x->pass.why, "%.60s: %.190s", errand_name(x),
                   r->text[0] != '\0' ? r->text : bank_answer_name(r->answer));
    if (r->answer == BANK_FAILED || r->answer == BANK_EXISTS) {
        errand_next(x);
    } else {
        errand_put_off(x, x->pass.why);
    }
}

static void on_failed(void *owner, enum sg_err err, const struct command_result *result)
{
    struct inbound *k = owner;
    (void)result; /* Refused: it is no more as it was. */
    if (err != SG_OK) {
        errand_put_off(k->errand, sg_err_text(err));
    } else {
        errand_next(k->errand);
    }
}

void errand_fail(struct inbound_errand *x, uint64_t number, const char *reason)
{
    struct command c = {.kind = COMMAND_INBOUND, .inbound.step = INBOUND_STEP_FAILED};
    c.inbound.number = number;
    c.inbound.reason = span_str(reason);
    if (number == 0) {
        const struct inbound_settings *d = errand_dir(x);
        c.inbound.dir = d->dir;
        c.inbound.kind = d->kind;
        c.inbound.name = span_str(errand_name(x));
        c.inbound.size_bytes = x->size_bytes;
        c.inbound.changed_ms = x->changed_ms;
    }
    duty_propose(x->owner->env, &c, on_failed, x->owner);
}

/* --- Files that may still be growing ----------------------------------------------- */

struct inbound_watch *errand_watch_of(struct inbound *k, size_t dir, const char *name)
{
    struct inbound_watch *all = (void *)k->watched.p;
    for (size_t i = 0; i < k->watched.n / sizeof *all; i++) {
        if (all[i].dir == dir && strcmp(all[i].name, name) == 0) {
            return &all[i];
        }
    }
    return NULL;
}

struct inbound_watch *errand_watched(struct inbound_errand *x)
{
    struct inbound *k = x->owner;
    struct inbound_watch *w = errand_watch_of(k, x->dir, errand_name(x));
    if (w == NULL && k->watched.n >= BANK_LIST_MAX * sizeof *w) {
        return NULL;
    }
    if (w == NULL) {
        w = (void *)bytes_extend(&k->watched, sizeof *w);
        *w = (struct inbound_watch){.dir = x->dir, .size_bytes = UINT64_MAX};
        (void)snprintf(w->name, sizeof w->name, "%s", errand_name(x));
    }
    if (w->size_bytes != x->size_bytes || w->changed_ms != x->changed_ms) {
        w->size_bytes = x->size_bytes;
        w->changed_ms = x->changed_ms;
        w->since_ms = loop_now_ms(k->env->loop);
        w->is_half = false;
    }
    return w;
}

uint64_t errand_wait_ms(const struct inbound_errand *x)
{
    uint64_t every_ms = (uint64_t)errand_dir(x)->every_ms;
    return every_ms < INBOUND_STILL_MS ? every_ms : INBOUND_STILL_MS;
}

uint64_t errand_still_ms(const struct inbound_errand *x, const struct inbound_watch *w)
{
    return loop_now_ms(x->owner->env->loop) - w->since_ms;
}

bool errand_is_packed(const struct inbound_settings *d, struct span front)
{
    const uint8_t *p = front.p;
    if (front.n < 4) {
        return false;
    }
    bool is_gzip = p[0] == 0x1f && p[1] == 0x8b;
    bool is_zip = memcmp(p, "PK\3\4", 4) == 0;
    return (d->unpacks && (is_gzip || is_zip)) || (d->decrypt.n > 0 && bank_is_message(front));
}
