#include "shard/duties/duty.h"

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/ach/rules/stream.h"

struct log_scope duty_scope(const struct duty_env *e)
{
    return (struct log_scope){
        .node = e->node_name, .group = e->routing_number.n, .has_group = 1, .term = e->term};
}

static struct duty_clock_view compared(const struct duty_env *e)
{
    return e->clock == NULL || FAULT_BUG("clock-trusted")
               ? (struct duty_clock_view){.verdict = DUTY_CLOCK_GOOD}
               : e->clock(e->names_impl);
}

int64_t duty_now_ms(const struct duty_env *e)
{
    return loop_wall_ms(e->loop) - compared(e).back_ms;
}

int64_t duty_latest_ms(const struct duty_env *e)
{
    return duty_stamp_ms(e) + compared(e).apart_ms;
}

bool duty_clock_serves(const struct duty_env *e, const char **why)
{
    enum duty_clock clock = compared(e).verdict;
    *why = !duty_time_is_sane(loop_wall_ms(e->loop))
               ? "the leader's clock shows an implausible date. Correct it"
           : clock == DUTY_CLOCK_OFF ? "the leader's clock differs from the other nodes' clocks. Correct it"
           : clock == DUTY_CLOCK_UNKNOWN
               ? "the leader has not compared its clock with the other nodes yet. Wait a second"
               : NULL;
    return *why == NULL;
}

bool duty_clock_is_unsure(const struct duty_env *e)
{
    return compared(e).verdict == DUTY_CLOCK_UNSURE;
}

int64_t duty_stamp_ms(const struct duty_env *e)
{
    int64_t now_ms = duty_now_ms(e);
    return now_ms > 0 ? now_ms : 1;
}

enum sg_err duty_key(const struct duty_env *e, uint32_t *number)
{
    uint32_t wanted = keyring_wanted(e->keys);
    *number = wanted > e->key ? wanted : e->key; /* The catalog may be behind the log here. */
    if (*number == 0 || e->level < LEVEL_CIPHER) {
        *number = 0;
        return SG_OK;
    }
    return keyring_has(e->keys, *number) ? SG_OK : SG_NOKEY;
}

enum sg_err duty_read_begin(struct duty_read *r, struct kv *kv, uint64_t group)
{
    struct kv_txn *txn;
    enum sg_err err = kv_begin(kv, false, &txn);
    if (err == SG_OK) {
        rows_init(&r->rows, kv, txn, group);
    }
    return err;
}

void duty_read_end(struct duty_read *r)
{
    rows_release(&r->rows);
    kv_abort(r->rows.kv, r->rows.txn);
}

void duty_judge(struct duty_env *e, enum sg_err err, const char *why)
{
    if (err == SG_CORRUPT) {
        e->damaged(e->impl, why);
    }
}

/* s->s is there. */
static void settings_complete(struct duty_env *e, struct duty_settings *s)
{
    size_t count = s->s.stream.n == 0 ? s->s.shard.streams_count : 0;
    s->zone = e->zone(e->names_impl, s->s.shard.zone);
    s->streams = count > 0 ? arena_array(&s->arena, count, sizeof *s->streams) : NULL;
    for (size_t i = 0; i < count; i++) {
        s->streams[i] = (struct duty_settings){.s = s->s, .zone = s->zone, .whole = s};
        CHECK(stream_take(&s->streams[i].s, s->s.shard.streams[i].name));
    }
}

enum sg_err duty_settings_load(struct duty_env *e)
{
    struct duty_read r;
    enum sg_err err = duty_read_begin(&r, e->kv, e->routing_number.n);
    if (err != SG_OK) {
        return err;
    }
    struct counters_row counters;
    err = state_counters(&r.rows, &counters);
    if (err != SG_OK) {
        duty_read_end(&r);
        return err;
    }
    e->level = state_level(&counters);
    e->key = counters.key;
    e->has_inbound = counters.inbound_count > 0;
    e->has_requeued = counters.requeued.count > 0;
    e->has_payments =
        state_level(&counters) >= LEVEL_STATUS && counters.held.count + counters.sealed_count > 0;
    struct duty_settings *s = mem_zalloc(1, sizeof *s);
    s->refs_count = 1;
    err = state_settings(&r.rows, e->level, &s->arena, &s->s);
    duty_read_end(&r);
    if (err != SG_OK) {
        duty_settings_unref(s);
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    settings_complete(e, s);
    duty_settings_drop(e);
    e->settings = s;
    if (e->participant != NULL) {
        (void)e->participant(e->names_impl, s->s.rdfi.file, (struct aba){0});
    }
    return SG_OK;
}

struct duty_settings *duty_settings_ref(struct duty_env *e)
{
    CHECK(e->settings != NULL);
    return duty_settings_keep(e->settings);
}

struct duty_settings *duty_settings_keep(struct duty_settings *s)
{
    struct duty_settings *whole = s->whole != NULL ? s->whole : s;
    whole->refs_count++;
    return s;
}

struct duty_settings *duty_settings_of(struct duty_settings *s, struct span stream)
{
    struct duty_settings *found = stream.n == 0 ? s : NULL;
    for (size_t i = 0; found == NULL && s->streams != NULL && i < s->s.shard.streams_count; i++) {
        const struct stream_settings *one = &s->s.shard.streams[i];
        found = span_eq(one->name, stream) && !one->stays ? &s->streams[i] : NULL;
    }
    return found;
}

enum sg_err duty_settings_at(struct duty_env *e, struct duty_read *r, uint64_t version,
                             struct duty_settings **out)
{
    *out = NULL;
    if (version == 0 || version == e->settings->s.version) {
        *out = duty_settings_ref(e);
        return SG_OK;
    }
    struct duty_settings *s = mem_zalloc(1, sizeof *s);
    s->refs_count = 1;
    enum sg_err err = state_settings_at(&r->rows, version, e->level, &s->arena, &s->s);
    if (err != SG_OK) {
        duty_settings_unref(s);
        return err == SG_NOTFOUND ? SG_CORRUPT : err; /* Settings are kept. */
    }
    settings_complete(e, s);
    *out = s;
    return SG_OK;
}

enum sg_err duty_settings_to_send(struct duty_env *e, struct duty_read *r, const struct command_seal *file,
                                  uint64_t version, struct duty_settings **out)
{
    struct duty_settings *s;
    enum sg_err err = duty_settings_at(e, r, version, &s);
    *out = err == SG_OK ? duty_settings_of(s, file->stream) : NULL;
    if (err != SG_OK || *out != NULL) {
        return err;
    }
    version = s->s.version;
    duty_settings_unref(s);
    s = mem_zalloc(1, sizeof *s);
    s->refs_count = 1;
    err = state_settings_to_send(&r->rows, file, version, e->level, &s->arena, &s->s);
    if (err != SG_OK) {
        duty_settings_unref(s);
        return err;
    }
    settings_complete(e, s);
    *out = s;
    return SG_OK;
}

void duty_settings_unref(struct duty_settings *s)
{
    if (s == NULL) {
        return;
    }
    s = s->whole != NULL ? s->whole : s;
    CHECK(s->refs_count > 0);
    if (--s->refs_count == 0) {
        arena_release(&s->arena);
        mem_free(s);
    }
}

void duty_settings_drop(struct duty_env *e)
{
    duty_settings_unref(e->settings);
    e->settings = NULL;
}

/* One proposal under way, freed when it is answered. */
struct duty_call {
    struct duty_env *env;
    struct proposal proposal;
    struct task refused; /* Brings a refusal from a later turn. */
    enum sg_err err;
    uint64_t term;
    duty_done done;
    void *owner;
    enum command_kind kind;
};

void duty_wake_review(struct duty_env *e, enum command_kind kind)
{
    static const unsigned woken[COMMAND_KINDS] = {[COMMAND_CANCEL] = DUTY_REVIEW,
                                                  [COMMAND_SETTINGS] = DUTY_REVIEW,
                                                  [COMMAND_MISSED] = DUTY_REVIEW,
                                                  [COMMAND_WINDOW_DONE] = DUTY_REVIEW,
                                                  [COMMAND_FILE_CANCEL] = DUTY_REVIEW,
                                                  [COMMAND_RESOLVE] = DUTY_REVIEW,
                                                  [COMMAND_LEVEL] = DUTY_REVIEW,
                                                  [COMMAND_RELEASE] = DUTY_REVIEW | DUTY_RETURNS,
                                                  [COMMAND_RESEND] = DUTY_REVIEW,
                                                  [COMMAND_SCREEN] = DUTY_REVIEW,
                                                  [COMMAND_RETURNS] = DUTY_REVIEW,
                                                  [COMMAND_DECIDE] = DUTY_REVIEW,
                                                  [COMMAND_REQUEUE] = DUTY_REVIEW,
                                                  [COMMAND_ANSWER] = DUTY_REVIEW,
                                                  [COMMAND_BULK] = DUTY_REVIEW | DUTY_RETURNS,
                                                  [COMMAND_TAKE] = DUTY_REVIEW,
                                                  [COMMAND_UPLOADED] = DUTY_ANNOUNCE,
                                                  [COMMAND_INBOUND] = DUTY_ANNOUNCE,
                                                  [COMMAND_ABANDONED] = DUTY_ANNOUNCE | DUTY_RETURNS};
    if (woken[kind] != 0 && (e->level >= LEVEL_STATUS || kind == COMMAND_LEVEL)) {
        duty_wake(e, woken[kind]);
    }
}

static void call_end(struct duty_call *c, enum sg_err err, const struct command_result *result)
{
    struct duty_env *e = c->env;
    duty_done done = c->done;
    void *owner = c->owner;
    bool wanted = done != NULL && duty_is_current(e, c->term);
    CHECK(e->outstanding_count > 0);
    e->outstanding_count--;
    mem_free(c);
    if (wanted) {
        done(owner, err, result);
    }
}

static void call_refused(struct task *t)
{
    struct duty_call *c = CONTAINER_OF(t, struct duty_call, refused);
    call_end(c, c->err, NULL);
}

static void call_done(struct proposal *p, enum sg_err err)
{
    struct duty_call *c = CONTAINER_OF(p, struct duty_call, proposal);
    if (err != SG_OK) {
        call_end(c, err, NULL);
        return;
    }
    struct arena a = ARENA_INIT;
    struct command_result result;
    err = command_result_decode(p->result, &a, &result);
    CHECK(err == SG_OK); /* Our own apply wrote it. */
    if (result.err == SG_OK && !p->is_early && duty_is_current(c->env, c->term)) {
        duty_wake_review(c->env, c->kind);
    }
    call_end(c, SG_OK, &result);
    arena_release(&a);
}

/* Its err says whether it was taken. */
static struct duty_call *call_begin(struct duty_env *e, struct span command, bool is_early, duty_done done,
                                    void *owner)
{
    struct duty_call *c = mem_zalloc(1, sizeof *c);
    c->env = e;
    c->term = e->term;
    c->done = done;
    c->owner = owner;
    c->kind = command_kind_ahead(command);
    c->proposal.command = command;
    c->proposal.is_early = is_early;
    c->proposal.done = call_done;
    e->outstanding_count++;
    c->err = e->propose(e->impl, &c->proposal);
    return c;
}

static void call_refuse(struct duty_call *c)
{
    c->refused.run = call_refused;
    loop_after(c->env->loop, &c->refused, 0);
}

static void propose(struct duty_env *e, struct command *command, bool is_early, duty_done done, void *owner)
{
    if (command->time_ms == 0) {
        command->time_ms = duty_stamp_ms(e);
    }
    if (command->level == 0) {
        command->level = e->level;
    }
    command->node = span_str(e->node_name);
    struct bytes encoded = BYTES_NONE;
    command_encode(command, &encoded);
    struct duty_call *c = call_begin(e, span_bytes(&encoded), is_early, done, owner);
    if (c->err != SG_OK) {
        call_refuse(c);
    }
    bytes_release(&encoded);
}

void duty_propose(struct duty_env *e, struct command *command, duty_done done, void *owner)
{
    propose(e, command, false, done, owner);
}

void duty_propose_early(struct duty_env *e, struct command *command, duty_done done, void *owner)
{
    propose(e, command, true, done, owner);
}

bool duty_propose_encoded(struct duty_env *e, struct span command, bool is_early, duty_done done, void *owner)
{
    struct duty_call *c = call_begin(e, command, is_early, done, owner);
    if (c->err == SG_BUSY) {
        e->outstanding_count--;
        mem_free(c);
        return false;
    }
    if (c->err != SG_OK) {
        call_refuse(c);
    }
    return true;
}

void duty_alert(struct duty_env *e, uint64_t file, const char *reason)
{
    struct log_scope scope = duty_scope(e);
    LOG(ALERT, &scope, "file=%llu reason=%s", (unsigned long long)file, LOG_TEXT(reason));
    struct command c = {.kind = COMMAND_ALERT};
    c.file.file = file;
    c.file.reason = span_str(reason);
    duty_propose(e, &c, NULL, NULL);
}

uint64_t duty_backoff_ms(struct duty_env *e, uint32_t tries)
{
    uint64_t wait_ms = UPLOAD_RETRY_MIN_MS;
    for (uint32_t i = 1; i < tries && wait_ms < UPLOAD_RETRY_MAX_MS; i++) {
        wait_ms *= 2;
    }
    if (wait_ms > UPLOAD_RETRY_MAX_MS) {
        wait_ms = UPLOAD_RETRY_MAX_MS;
    }
    return wait_ms / 2 + loop_random(e->loop) % (wait_ms / 2 + 1);
}
