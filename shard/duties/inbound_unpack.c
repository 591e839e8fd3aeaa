/* Files of the bank's that are encrypted, or archives. Such a file is stored as it came. Then what is in it is taken: each
 * file there gets a row of its own, as one that a person brings. So a leader that dies in between leaves nothing half done:
 * the next one unpacks once more, and the same bytes count once. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "shard/duties/inbound_errand.h"

/* --- Its end ---------------------------------------------------------------------------------------- */

static void on_ended(void *owner, enum sg_err err, const struct command_result *result)
{
    struct inbound *k = owner;
    if (err != SG_OK || result->err != SG_OK) {
        errand_put_off(k->errand,
                       err != SG_OK
                           ? sg_err_text(err)
                           : "the shard refused to record the unpacked file; the leader will try again");
    } else {
        errand_next(k->errand);
    }
}

/* It counts as read when all that is in it is in the log. why: it can't be unpacked; people hear of it, and can have it
 * tried again. NULL: all is well. */
static void end_packed(struct inbound_errand *x, const char *why)
{
    struct command c = {.kind = COMMAND_RETURNS};
    c.returns.inbound = x->unpacked;
    c.returns.is_last = why == NULL;
    c.returns.failed = why == NULL ? SPAN_NONE : span_str(why);
    x->unpacked = 0;
    duty_propose(x->owner->env, &c, on_ended, x->owner);
}

/* --- What is in it ------------------------------------------------------------------------------------ */

static void name_member(const struct inbound_errand *x, const char *own, char out[INBOUND_NAME_SIZE_MAX + 1])
{
    (void)span_cstr(own[0] != '\0' ? span_str(own) : bank_unpacked_name(span_str(x->packed_name)), out,
                    INBOUND_NAME_SIZE_MAX + 1);
    for (char *c = out; *c != '\0'; c++) {
        *c = *c > ' ' && *c <= '~' ? *c : '_';
    }
}

static void on_member(void *owner, enum sg_err err, const struct command_result *result)
{
    struct inbound *k = owner;
    struct inbound_errand *x = k->errand;
    char why[REASON_SIZE_MAX];
    if (err != SG_OK) {
        errand_put_off(x, sg_err_text(err));
    } else if (result->err == SG_OK) {
        errand_go_on(x, result->file);
    } else {
        end_packed(x, span_cstr(result->reason, why, sizeof why));
    }
}

void errand_take_member(struct inbound_errand *x)
{
    struct bank_member m;
    char name[INBOUND_NAME_SIZE_MAX + 1];
    char by[CALLER_SIZE];
    if (!bank_member_next(&x->rest, &m)) {
        end_packed(x, NULL);
        return;
    }
    if (m.data.n == 0) {
        errand_take_member(x); /* At most INBOUND_PACKED_FILES_MAX of them. */
        return;
    }
    name_member(x, m.name, name);
    (void)snprintf(by, sizeof by, "inbound file %" PRIu64, x->unpacked);
    bytes_set(&x->part, m.data);
    x->size_bytes = m.data.n;
    x->sha256 = m.sha256;
    struct command c = {.kind = COMMAND_INBOUND, .by = span_str(by), .inbound.step = INBOUND_STEP_BEGIN};
    c.inbound.name = span_str(name);
    c.inbound.kind = x->kind;
    c.inbound.size_bytes = m.data.n;
    c.inbound.sha256 = x->sha256;
    duty_propose(x->owner->env, &c, on_member, x->owner);
}

/* --- Unpacking -------------------------------------------------------------------------------------------- */

static void unpacked(struct bank_request *r)
{
    struct inbound_errand *x = CONTAINER_OF(r, struct inbound_errand, request);
    if (!errand_is_back(x)) {
        return;
    }
    if (r->answer == BANK_OK) {
        bytes_release(&x->content);
        x->content = r->content;
        r->content = BYTES_NONE;
        x->rest = span_bytes(&x->content);
        errand_take_member(x);
    } else if (r->answer == BANK_FAILED) {
        end_packed(x, r->text);
    } else {
        errand_put_off(x, r->text);
    }
}

static void read_run(struct work *w)
{
    struct inbound_errand *x = CONTAINER_OF(w, struct inbound_errand, work);
    const struct duty_env *e = x->owner->env;
    struct arena a = ARENA_INIT;
    struct duty_read r;
    struct inbound_row row;
    x->err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (x->err == SG_OK) {
        r.rows.keys = e->keys;
        x->err = state_inbound(&r.rows, x->unpacked, &a, &row);
        while (x->err == SG_OK && x->content.n < row.size_bytes) {
            x->err = state_inbound_read(&r.rows, &row, x->content.n, &x->content);
        }
        duty_read_end(&r);
    }
    arena_release(&a);
}

static void read_done(struct work *w)
{
    struct inbound_errand *x = CONTAINER_OF(w, struct inbound_errand, work);
    struct duty_env *e = x->owner->env;
    if (!errand_is_back(x)) {
        return;
    }
    if (x->err == SG_NOTFOUND) {
        end_packed(x, "the file's content is no longer stored. Load the file again with 'shardgate inbound "
                      "put ABA FILE'");
        return;
    }
    if (x->err != SG_OK) {
        duty_judge(e, x->err, "an inbound file");
        errand_put_off(x, sg_err_text(x->err));
        return;
    }
    x->request = (struct bank_request){.op = BANK_UNPACK,
                                       .endpoint = &x->settings->s.endpoint,
                                       .inbound = x->source,
                                       .data = span_bytes(&x->content),
                                       .done = unpacked};
    errand_send_request(x);
}

void errand_unpack(struct inbound_errand *x, const struct inbound_row *packed)
{
    x->unpacked = packed->number;
    x->kind = packed->kind;
    (void)span_cstr(packed->name, x->packed_name, sizeof x->packed_name);
    x->source = errand_source(x, packed->dir, packed->name);
    if (packed->size_bytes > INBOUND_PACKED_MAX_BYTES) {
        char why[REASON_SIZE_MAX];
        (void)snprintf(why, sizeof why,
                       "the file's size is %" PRIu64
                       " MiB, and the limit for unpacking is %u MiB. Ask the bank to split it",
                       packed->size_bytes >> 20, INBOUND_PACKED_MAX_BYTES >> 20);
        end_packed(x, why);
        return;
    }
    x->work = (struct work){.run = read_run, .done = read_done};
    x->is_away = true;
    x->owner->env->outstanding_count++;
    loop_elsewhere(x->owner->env->loop, WORKER_FILE, &x->work);
}
