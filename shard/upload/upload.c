#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/state/rows/life.h"
#include "shard/upload/walk.h"

static void proceed(struct uploads *us);

static void on_timer(struct task *t)
{
    proceed(CONTAINER_OF(t, struct uploads, timer));
}

void uploads_init_with(struct uploads *us, struct duty_env *env, const struct upload_step_ops *const *steps)
{
    *us = (struct uploads){.env = env, .steps = steps};
    us->timer.run = on_timer;
}

void uploads_start(struct uploads *us)
{
    uploads_stop(us);
}

static const struct upload_step_ops *step_of(const struct upload *u)
{
    return u->uploads->steps[u->step];
}

/* --- The list ----------------------------------------------------------------- */

/* way: of a probe; of a file it is known. */
static struct upload *find(struct uploads *us, const struct upload_way *way, uint64_t file)
{
    struct upload *u = us->head;
    while (u != NULL && (u->file != file || (file == 0 && u->way != way))) {
        u = u->next;
    }
    return u;
}

static struct upload *add(struct upload_way *way, uint64_t file)
{
    struct uploads *us = way->uploads;
    struct upload *u = mem_zalloc(1, sizeof *u);
    u->uploads = us;
    u->way = way;
    u->file = file;
    u->step = UPLOAD_START;
    struct upload **at = &us->head;
    while (*at != NULL && (*at)->file < file) {
        at = &(*at)->next;
    }
    CHECK(*at == NULL || (*at)->file != file || file == 0);
    u->next = *at;
    *at = u;
    us->count++;
    return u;
}

static void drop(struct uploads *us, struct upload *u)
{
    struct upload **at = &us->head;
    while (*at != u) {
        at = &(*at)->next;
    }
    *at = u->next;
    us->count--;
    bytes_release(&u->data);
    upload_leave_room(u);
    duty_settings_unref(u->settings);
    mem_free(u->garbage);
    mem_free(u);
}

void uploads_stop(struct uploads *us)
{
    loop_cancel(us->env->loop, &us->timer);
    while (us->head != NULL) {
        if (us->head->asked != NULL && !upload_is_push(us->head->asked)) {
            bank_withdraw(us->env->bank, us->head->asked); /* Of an old term: nobody looks at the answer. */
        }
        drop(us, us->head);
    }
    us->under_way_count = 0;
    us->has_more = false;
    upload_ways_forget(us);
}

void uploads_need_probe(struct upload_way *w)
{
    struct upload *u = find(w->uploads, w, 0);
    w->is_probed = false;
    if (u == NULL) {
        (void)add(w, 0);
    } else if (u->tries == 0) {
        u->due_ms = 0; /* It may have been put off. */
    }
}

/* --- Which step runs next -------------------------------------------------------- */

static bool is_waiting_for_probe(const struct upload *u)
{
    return u->step == UPLOAD_PROBE && u->file != 0 && !u->way->is_probed;
}

/* I-17: nothing is done at a bank, and no claim made, on the word of rows that only
 * this replica may have. A majority must have had the same ones when the decision
 * was read (start) or when the command it follows from was applied. A look at the
 * rows is always allowed, and so are the further pieces of what was encrypted then. */
static bool is_confirmed(struct upload *u)
{
    struct duty_env *e = u->uploads->env;
    uint64_t now_ms = loop_now_ms(e->loop);
    bool is_free =
        u->step == UPLOAD_START || u->step == UPLOAD_ENDED || (u->step == UPLOAD_KEEP && u->kept_index != 0);
    if (is_free || FAULT_BUG("act-unconfirmed") || e->confirm(e->impl, u->decided) >= u->decided) {
        u->waits_ms = 0;
        return true;
    }
    u->waits_ms = u->waits_ms == 0 ? now_ms : u->waits_ms;
    if (now_ms - u->waits_ms >= CONFIRM_SLOW_MS && !u->alerted) {
        u->alerted = true;
        (void)snprintf(u->last_error, sizeof u->last_error,
                       "the upload waits until a majority of replicas confirm the leader's data, to rule out "
                       "damage (step %s). Check that the nodes are up",
                       upload_step_name(u->step));
        duty_alert(e, u->file, u->last_error);
    }
    return false;
}

/* A request that is not answered can't be taken back: it may still be carried out. So nothing
 * else of its file is begun, but people learn of it. */
static void tell_slow(struct upload *u)
{
    struct duty_env *e = u->uploads->env;
    if (atomic_load(&u->asked->is_waiting)) {
        (void)snprintf(u->last_error, sizeof u->last_error,
                       "the upload is queued because the bank's server limits concurrent requests");
        u->slow_ms = loop_now_ms(e->loop) + BANK_SLOW_MS;
        return;
    }
    u->slow_ms = UINT64_MAX;
    u->is_reported_down = u->file == 0;
    upload_leave_node(u);
    (void)snprintf(u->last_error, sizeof u->last_error,
                   "the bank's directory or server does not answer (step %s)", upload_step_name(u->step));
    if (!u->alerted) {
        u->alerted = true;
        duty_alert(e, u->file, u->last_error);
    }
}

static struct upload *pick(struct uploads *us)
{
    uint64_t now_ms = loop_now_ms(us->env->loop);
    for (struct upload *u = us->head; u != NULL; u = u->next) {
        if (!u->is_under_way && u->due_ms <= now_ms && !is_waiting_for_probe(u) && upload_has_room(u) &&
            (upload_is_elsewhere(u) || is_confirmed(u))) {
            return u;
        }
    }
    return NULL;
}

/* When the next file is due, or something lasts too long. */
static void arm_timer(struct uploads *us)
{
    uint64_t now_ms = loop_now_ms(us->env->loop);
    uint64_t next_ms = UINT64_MAX;
    for (struct upload *u = us->head; u != NULL; u = u->next) {
        uint64_t at_ms = u->asked != NULL           ? u->slow_ms
                         : u->is_under_way          ? UINT64_MAX
                         : u->due_ms > now_ms       ? u->due_ms
                         : upload_waits_for_node(u) ? now_ms + FILE_ROOM_LOOK_MS
                         : u->waits_ms != 0         ? now_ms + CONFIRM_SLOW_MS
                                                    : UINT64_MAX;
        next_ms = at_ms < next_ms ? at_ms : next_ms;
    }
    if (next_ms != UINT64_MAX) {
        loop_after(us->env->loop, &us->timer, next_ms > now_ms ? next_ms - now_ms : 0);
    } else {
        loop_cancel(us->env->loop, &us->timer);
    }
}

/* Run steps until nothing more can be begun. */
static void proceed(struct uploads *us)
{
    uint64_t now_ms = loop_now_ms(us->env->loop);
    struct upload *u;
    for (u = us->head; u != NULL; u = u->next) {
        if (u->asked != NULL && u->slow_ms <= now_ms) {
            tell_slow(u);
        }
    }
    for (size_t n = 0; us->env->is_ready && us->under_way_count < UPLOADS_AT_ONCE && (u = pick(us)) != NULL;
         n++) {
        if (n == UPLOAD_STEPS_TURN_MAX) {
            loop_after(us->env->loop, &us->timer, 0);
            return;
        }
        if (u->step == UPLOAD_ENDED) {
            drop(us, u);
            if (us->has_more) {
                duty_wake(us->env, DUTY_UPLOADS);
            }
            continue;
        }
        if (upload_is_elsewhere(u)) {
            upload_move(u, UPLOAD_START);
            continue;
        }
        upload_follow(u);
        step_of(u)->enter(u);
    }
    if (us->env->is_ready) {
        arm_timer(us);
    }
}

void uploads_confirmed(struct uploads *us)
{
    proceed(us);
}

void upload_move(struct upload *u, enum upload_step next)
{
    CHECK(upload_may_follow(u->step, next));
    CHECK_IMPLIES(next > UPLOAD_CLAIM && next<UPLOAD_CLEAN, u->attempt> 0);
    CHECK_IMPLIES(next == UPLOAD_PUT || next == UPLOAD_WRITE, u->data.p != NULL);
    if (next == UPLOAD_START) {
        bytes_release(&u->data); /* Every attempt builds its bytes anew. */
        mem_free(u->garbage);
        u->garbage = NULL;
        u->names_cleaned = 0;
        u->may_push = false;
        u->is_settled = false;
        u->must_look = false;
    }
    u->step = next;
    u->due_ms = 0;
    if (u->data.p == NULL) {
        upload_leave_room(u);
    }
}

void upload_retry(struct upload *u, enum upload_step next, const char *why)
{
    struct duty_env *e = u->uploads->env;
    struct log_scope scope = duty_scope(e);
    (void)snprintf(u->last_error, sizeof u->last_error, "%s", why);
    u->tries++;
    LOG(UPLOAD_RETRY, &scope, "file=%" PRIu64 " step=%s tries=%u why=%s", u->file, upload_step_name(u->step),
        u->tries, LOG_TEXT(u->last_error));
    bool is_time = u->tries >= UPLOAD_ALERT_TRIES || u->file == 0;
    if (is_time && !u->alerted) {
        char text[BANK_TEXT_SIZE + 64];
        u->alerted = true;
        (void)snprintf(text, sizeof text, "the upload is stuck at step %s: %s", upload_step_name(u->step),
                       why);
        duty_alert(e, u->file, text);
    }
    if (next != u->step) {
        upload_move(u, next);
    }
    u->due_ms = loop_now_ms(e->loop) + duty_backoff_ms(e, u->tries);
}

/* --- What takes time ----------------------------------------------------------------- */

static void begin(struct upload *u)
{
    CHECK(!u->is_under_way);
    u->is_under_way = true;
    u->uploads->under_way_count++;
}

static void end(struct upload *u)
{
    CHECK(u->is_under_way);
    u->is_under_way = false;
    u->asked = NULL;
    u->uploads->under_way_count--;
}

/* --- Bank requests ------------------------------------------------------------------ */

struct bank_call {
    struct uploads *uploads;
    const struct upload_way *way;
    uint64_t term, file;
    struct duty_settings *settings;
    struct bytes data;
    struct bank_request request;
};

static void bank_done(struct bank_request *r)
{
    struct bank_call *c = CONTAINER_OF(r, struct bank_call, request);
    struct uploads *us = c->uploads;
    us->env->outstanding_count--;
    /* I-8: an answer that comes after this replica lost its office is not looked at. */
    bool wanted = duty_is_current(us->env, c->term);
    if (wanted) {
        struct upload *u = find(us, c->way, c->file);
        CHECK(u != NULL);
        CHECK(u->asked == r);
        end(u);
        step_of(u)->answered(u, r);
        if (u->must_look) {
            upload_move(u, UPLOAD_START);
        }
    }
    duty_settings_unref(c->settings);
    bytes_release(&c->data);
    bytes_release(&r->content);
    mem_free(r->names);
    mem_free(c);
    if (wanted) {
        proceed(us);
    }
}

void upload_name(const struct upload *u, uint64_t attempt, const char *suffix, char out[BANK_NAME_SIZE])
{
    const struct duty_env *e = u->uploads->env;
    char aba[ABA_TEXT_SIZE];
    if (u->suffix[0] != '\0' && strcmp(suffix, ".part") == 0) {
        suffix = u->suffix;
    }
    int n = snprintf(out, BANK_NAME_SIZE, "%s-%s-%" PRIu64 "%s", e->cluster, aba_text(e->routing_number, aba),
                     attempt, suffix);
    CHECK(n > 0 && n < BANK_NAME_SIZE);
}

bool upload_is_push(const struct bank_request *r)
{
    return r->not_after_ms != 0 || r->op == BANK_WRITE;
}

struct bank_request *upload_request(struct upload *u, enum bank_op op, const char *suffix)
{
    struct uploads *us = u->uploads;
    struct bank_call *c = mem_zalloc(1, sizeof *c);
    c->uploads = us;
    c->way = u->way;
    c->term = us->env->term;
    c->file = u->file;
    c->settings = duty_settings_keep(u->settings);
    c->request.op = op;
    c->request.endpoint = &c->settings->s.endpoint;
    c->request.done = bank_done;
    c->request.promise = u->way->found > BANK_CLASS_FULL ? BANK_CLASS_HOLD : u->promise;
    /* All that is to be claimed waits for the probe; nothing waits for what is looked at later. */
    c->request.upload_by_ms = u->file == 0             ? duty_stamp_ms(us->env)
                              : u->step < UPLOAD_CLEAN ? u->upload_by_ms
                                                       : 0;
    if (suffix != NULL) {
        c->request.place = BANK_STAGING;
        upload_name(u, u->attempt, suffix, c->request.name);
    } else {
        c->request.place = BANK_DROP;
        (void)snprintf(c->request.name, sizeof c->request.name, "%s", u->name);
    }
    return &c->request;
}

static uint64_t slow_ms(const struct bank_request *r)
{
    uint64_t rate = r->endpoint->rate_limit_bytes;
    return BANK_SLOW_MS + (rate > 0 ? (uint64_t)r->data.n * 1000 / rate : 0);
}

void upload_send(struct upload *u, struct bank_request *r, struct bytes *data)
{
    struct bank_call *c = CONTAINER_OF(r, struct bank_call, request);
    struct uploads *us = u->uploads;
    if (data != NULL) {
        c->data = *data;
        *data = BYTES_NONE;
        r->data = span_bytes(&c->data);
    }
    begin(u);
    u->asked = r;
    u->slow_ms = loop_now_ms(us->env->loop) + slow_ms(r);
    us->env->outstanding_count++;
    bank_send(us->env->bank, r);
}

/* --- Commands ------------------------------------------------------------------------ */

static void on_applied(void *owner, enum sg_err err, const struct command_result *result)
{
    struct upload *u = owner; /* Of this term, and kept while something of it is under way. */
    struct uploads *us = u->uploads;
    end(u);
    if (err != SG_OK) {
        /* What was seen at the bank is known to this leader alone: it says so again. */
        upload_retry(u, u->step == UPLOAD_UPLOADED ? UPLOAD_UPLOADED : UPLOAD_START, sg_err_text(err));
    } else if (result->err != SG_OK) {
        char why[BANK_TEXT_SIZE];
        upload_retry(u, UPLOAD_START, span_cstr(result->reason, why, sizeof why));
    } else {
        u->decided = result->index;
        step_of(u)->applied(u, result);
    }
    proceed(us);
}

void upload_commit(struct upload *u, struct command *c)
{
    begin(u);
    if (c->kind != COMMAND_REVIEW) {
        c->file.file = u->file;
    }
    duty_propose(u->uploads->env, c, on_applied, u);
}

/* --- Rebuilding ------------------------------------------------------------------------- */

struct upload_build {
    struct work work;
    struct uploads *uploads;
    struct kv *kv;
    uint64_t group, term, file;
    uint32_t level_built_min;
    bool is_encrypted;
    const struct keyring *keys;
    enum sg_err err;
    struct bytes data;
    char why[BANK_TEXT_SIZE];
};

static void rebuild_run(struct work *work)
{
    struct upload_build *b = CONTAINER_OF(work, struct upload_build, work);
    struct duty_read r;
    b->err = duty_read_begin(&r, b->kv, b->group);
    if (b->err != SG_OK) {
        return;
    }
    r.rows.level_built_min = b->level_built_min;
    r.rows.keys = b->keys;
    b->err = b->is_encrypted ? state_encrypted_bytes(&r.rows, b->file, &b->data)
                             : state_file_confirm(&r.rows, b->file, &b->data, b->why, sizeof b->why);
    if (b->err == SG_CORRUPT) {
        (void)snprintf(b->why, sizeof b->why, "%s", kv_damage());
    }
    duty_read_end(&r);
}

static void rebuild_done(struct work *work)
{
    struct upload_build *b = CONTAINER_OF(work, struct upload_build, work);
    struct uploads *us = b->uploads;
    us->env->outstanding_count--;
    bool wanted = duty_is_current(us->env, b->term);
    if (wanted) {
        struct upload *u = find(us, NULL, b->file);
        CHECK(u != NULL);
        end(u);
        u->data = b->data;
        b->data = BYTES_NONE;
        step_of(u)->rebuilt(u, b->err, b->why);
    }
    bytes_release(&b->data);
    mem_free(b);
    if (wanted) {
        proceed(us);
    }
}

void upload_rebuild(struct upload *u)
{
    struct uploads *us = u->uploads;
    CHECK(u->data.p == NULL);
    struct upload_build *b = mem_alloc(sizeof *b);
    *b = (struct upload_build){.work = {.run = rebuild_run, .done = rebuild_done}, .uploads = us};
    b->data = u->is_encrypted ? BYTES_NONE : duty_take_built(us->env, u->file);
    b->kv = us->env->kv;
    b->group = us->env->routing_number.n;
    b->level_built_min = us->env->level_built_min;
    b->keys = us->env->keys;
    b->term = us->env->term;
    b->file = u->file;
    b->is_encrypted = u->is_encrypted;
    begin(u);
    upload_take_room(u);
    us->env->outstanding_count++;
    loop_elsewhere(us->env->loop, WORKER_FILE, &b->work);
}

/* --- Taking up files ----------------------------------------------------------------------- */

/* Files that have not ended come first, and half of the places are theirs alone;
 * those that only wait for the end of verify_window may wait for a place. */
static enum sg_err take_up(struct uploads *us, struct rows *rows, const struct file_row *files, size_t count,
                           bool ended)
{
    size_t limit = ended ? UPLOADS_OPEN_MAX : 2 * UPLOADS_OPEN_MAX;
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < count; i++) {
        const struct file_row *f = &files[i];
        bool has_ended = f->state == FILE_UPLOADED || f->state == FILE_ABANDONED;
        bool is_held = false;
        if (f->state == FILE_HOLD || f->verified || (!has_ended && file_waits(f)) || has_ended != ended ||
            find(us, NULL, f->seal.file) != NULL) {
            continue;
        }
        if (us->count >= limit) {
            us->has_more = true;
            break;
        }
        err = state_file_is_held(rows, f, &is_held);
        if (err == SG_OK && !is_held) {
            struct upload_way *way = upload_way_of(us, f->seal.stream);
            way->made_version = f->seal.settings_version;
            struct upload *u = add(way, f->seal.file);
            u->made_version = f->seal.settings_version;
            u->size_bytes = f->seal.size_bytes;
        }
    }
    return err;
}

static enum sg_err refresh(struct uploads *us)
{
    struct duty_read r;
    enum sg_err err = duty_read_begin(&r, us->env->kv, us->env->routing_number.n);
    if (err != SG_OK) {
        return err;
    }
    struct arena a = ARENA_INIT;
    struct file_row *files;
    size_t count;
    err = state_files_open_work(&r.rows, &a, &files, &count);
    if (err == SG_OK) {
        us->has_more = false;
        err = take_up(us, &r.rows, files, count, false);
        err = err == SG_OK ? take_up(us, &r.rows, files, count, true) : err;
    }
    arena_release(&a);
    duty_read_end(&r);
    return err;
}

void uploads_look(struct uploads *us)
{
    if (!us->env->is_ready || us->env->settings == NULL) {
        return;
    }
    enum sg_err err = refresh(us);
    if (err != SG_OK) {
        struct log_scope scope = duty_scope(us->env);
        duty_judge(us->env, err, kv_damage());
        LOG(UPLOAD_UNREADABLE, &scope, "why=%s", LOG_TEXT(sg_err_text(err)));
    }
    upload_ways_open(us);
    for (struct upload_way *w = us->ways; w != NULL; w = w->next) {
        if (!w->is_probed && upload_way_has_files(w)) {
            uploads_need_probe(w);
        } else if (!w->is_probed && upload_way_is_wanted(w) && find(us, w, 0) == NULL) {
            add(w, 0)->due_ms = upload_way_probe_turn(w);
        }
    }
    proceed(us);
}

void uploads_retry(struct uploads *us)
{
    if (!us->env->is_ready) {
        return;
    }
    for (struct upload_way *w = us->ways; w != NULL; w = w->next) {
        w->is_probed = false;
    }
    for (struct upload *u = us->head; u != NULL; u = u->next) {
        /* Who may push and has not is not asked again: the next look at the rows would see a
         * push that nobody can tell from one that was sent. */
        if (!u->is_under_way && !u->may_push && u->step != UPLOAD_UPLOADED) {
            upload_move(u, UPLOAD_START);
        }
        /* One that has ended would go on looking after it, and may have to be sent again. The others
         * come to where a word counts by themselves. */
        u->must_look = u->is_under_way && u->asked != NULL && u->step >= UPLOAD_CLEAN;
    }
    uploads_look(us);
}

void uploads_rehearse(struct uploads *us)
{
    if (!us->env->is_ready || us->env->settings == NULL) {
        return;
    }
    upload_ways_open(us);
    for (struct upload_way *w = us->ways; w != NULL; w = w->next) {
        if (upload_way_is_wanted(w)) {
            uploads_need_probe(w);
        }
    }
    proceed(us);
}
