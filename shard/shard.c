#include "shard/shard.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/ach/calendar/deadline.h"
#include "shard/duties.h"
#include "shard/replica/auditor.h"
#include "shard/replica/keeper.h"
#include "shard/duties/dry_run.h"

struct shard {
    struct shard_options options;
    struct group *group; /* NULL while opening. */
    bool stopped;
    struct duties duties;
    struct keeper *keeper;
    struct auditor *auditor;
    /* The writer's, but in machine_ops.applied(). The newest entry that sealed, encrypted anew or removed a file, for the
     * keeper; and that may have ended one, for the auditor. 0: they have seen it. */
    uint64_t sealed_index, ended_index;
    struct shard_command *refused; /* Not proposed: done() is due. */
    struct shard_command **refused_tail;
    struct task answer;
    size_t commands_count; /* Proposed, not yet answered. */
};

/* --- The state machine's side (machine_ops) ----------------------------------------- */

static enum sg_err machine_apply(void *impl, struct rows *rows, uint64_t index, uint64_t term,
                                 struct span command, struct bytes *result)
{
    struct shard *s = impl; /* On the writer: its options never change. */
    if (s->options.level_max != 0) {
        rows->level_max = s->options.level_max;
    }
    enum command_kind kind = command_kind_ahead(command);
    if (kind == COMMAND_SEAL || kind == COMMAND_SEAL_STEP || kind == COMMAND_REKEY ||
        kind == COMMAND_EXPIRE) {
        s->sealed_index = index;
    } else if (kind == COMMAND_UPLOADED || kind == COMMAND_RESOLVE || kind == COMMAND_ABANDONED ||
               kind == COMMAND_HOLD) { /* The last three may end a hold. */
        s->ended_index = index;
    }
    return state_apply(rows, index, term, command, result);
}

/* The writer runs ahead of what readers of the rows see: an entry is news until they see it. */
static bool has_news(uint64_t *news_index, uint64_t applied_index)
{
    bool has = *news_index != 0;
    *news_index = *news_index <= applied_index ? 0 : *news_index;
    return has;
}

/* The duties learn from the answers to commands: while this replica leads,
 * everything that is applied was proposed here. */
static void machine_applied(void *impl, uint64_t index)
{
    struct shard *s = impl;
    submitter_applied(&s->duties.submitter, index);
    duties_applied(&s->duties);
    if (!s->stopped && (has_news(&s->sealed_index, index) || keeper_awaits_key(s->keeper))) {
        keeper_look(s->keeper);
    }
    if (!s->stopped && has_news(&s->ended_index, index)) {
        auditor_look(s->auditor);
    }
}

/* Its files, too. */
static void machine_installed(void *impl, uint64_t index)
{
    struct shard *s = impl;
    (void)index;
    if (!s->stopped) {
        keeper_look(s->keeper);
        auditor_look(s->auditor);
    }
}

static void tell_changed(struct shard *s)
{
    if (s->group != NULL && s->options.changed != NULL) {
        s->options.changed(s->options.impl, s);
    }
}

static void machine_role(void *impl, bool is_leader, uint64_t term, uint64_t leader)
{
    struct shard *s = impl;
    if (!s->stopped) {
        duties_role(&s->duties, leader == s->options.group.node, is_leader, term);
    }
    tell_changed(s);
}

static void machine_failed(void *impl, enum sg_err err, const char *why)
{
    struct shard *s = impl;
    struct log_scope scope = duty_scope(&s->duties.env);
    LOG(SHARD_STOPPED, &scope, "err=%s why=%s", sg_err_name(err), LOG_TEXT(why));
    duties_role(&s->duties, false, false, 0);
    tell_changed(s);
}

static void machine_confirmed(void *impl, uint64_t index)
{
    struct shard *s = impl;
    (void)index;
    duties_confirmed(&s->duties);
}

/* A damaged disk is a matter for a person, though nothing is left to do for the money. */
static void machine_helps(void *impl, uint64_t node)
{
    struct shard *s = impl;
    char text[NAME_SIZE_MAX + 128];
    if (!s->duties.env.is_ready) {
        return;
    }
    (void)snprintf(text, sizeof text,
                   "the replica on %s had bad data and is being rebuilt from the leader. Check that node's "
                   "disk and log",
                   s->options.name_of(s->options.impl, node));
    duty_alert(&s->duties.env, 0, text);
}

static void machine_woken(void *impl)
{
    struct shard *s = impl;
    if (s->options.woken != NULL) {
        s->options.woken(s->options.impl);
    }
}

static const struct machine_ops machine_ops = {
    .apply = machine_apply,
    .applied = machine_applied,
    .installed = machine_installed,
    .role = machine_role,
    .confirmed = machine_confirmed,
    .helps = machine_helps,
    .woken = machine_woken,
    .failed = machine_failed,
};

/* --- Life ---------------------------------------------------------------------------- */

static enum sg_err propose(void *impl, struct proposal *p)
{
    struct shard *s = impl;
    return group_propose(s->group, p);
}

static void answer_run(struct task *t);

static void damaged(void *impl, const char *why)
{
    struct shard *s = impl;
    group_damaged(s->group, SG_CORRUPT, why);
}

static bool is_sealing(void *impl)
{
    return sealing_needs_room(&((struct shard *)impl)->duties.sealing);
}

static uint64_t replica(void *impl, unsigned n)
{
    struct shard *s = impl;
    return s->group == NULL ? 0 : group_replica(s->group, n);
}

static void send_to(void *impl, uint64_t node, const struct message *m)
{
    struct shard *s = impl;
    transport_send(s->options.group.transport, node, m);
}

static uint64_t applied(void *impl)
{
    struct shard *s = impl;
    return group_ran(s->group);
}

static uint64_t confirm(void *impl, uint64_t index)
{
    struct shard *s = impl;
    /* Programs of a lower level don't answer; while one may be there nobody is asked. */
    return s->duties.env.level >= LEVEL_COMPARE ? group_confirm(s->group, index) : index;
}

static void flush(void *impl)
{
    struct shard *s = impl;
    writer_flush(s->options.group.writer);
}

static struct shard *shard_new(const struct shard_options *o)
{
    struct shard *s = mem_zalloc(1, sizeof *s);
    s->options = *o;
    s->options.group.machine = (struct machine){&machine_ops, s};
    s->refused_tail = &s->refused;
    s->answer.run = answer_run;
    struct duty_env env = {
        .loop = o->group.loop,
        .kv = o->group.kv,
        .bank = o->bank,
        .poster = o->poster,
        .tracer = o->tracer,
        .level_built_min = o->level_built_min,
        .keys = o->keys,
        .memory = o->memory,
        .seal_step_members = o->seal_step_members == 0 ? SEAL_STEP_USUAL : o->seal_step_members,
        .encrypted_piece_bytes =
            o->encrypted_piece_bytes == 0 ? ENCRYPTED_PIECE_BYTES : o->encrypted_piece_bytes,
        .count_every_ms = o->group.scrub_every_ms,
        .routing_number = {(uint32_t)o->group.id},
        .cluster = o->cluster,
        .node_name = o->group.node_name,
        .propose = propose,
        .applied = applied,
        .confirm = confirm,
        .flush = flush,
        .damaged = damaged,
        .zone = o->zone,
        .catalog_settings = o->settings,
        .origin_turn = o->origin_turn,
        .inbound_sharers = o->inbound_sharers,
        .participant = o->participant,
        .catalog_level = o->level,
        .clock = o->clock,
        .impl = s,
        .names_impl = o->impl,
    };
    duties_init(&s->duties, &env);
    s->keeper = keeper_new(&(struct keeper_options){
        .loop = o->group.loop,
        .kv = o->group.kv,
        .writer = o->group.writer,
        .group = o->group.id,
        .level_built_min = o->level_built_min,
        .keys = o->keys,
        .replica = replica,
        .send = send_to,
        .damaged = damaged,
        .must_yield = is_sealing,
        .impl = s,
    });
    s->auditor = auditor_new(&(struct auditor_options){
        .loop = o->group.loop,
        .kv = o->group.kv,
        .writer = o->group.writer,
        .bank = o->bank,
        .group = o->group.id,
        .level_built_min = o->level_built_min,
        .keys = o->keys,
        .dir = o->audit_dir,
        .copies_bytes = o->memory == NULL ? NULL : &o->memory->copies,
        .node_name = o->group.node_name,
    });
    return s;
}

enum sg_err shard_open(const struct shard_options *options, struct shard **out, char *why, size_t why_size)
{
    CHECK(options->group.id > 0 && options->group.id <= UINT32_MAX);
    if (strlen(options->cluster) > NAME_SIZE_MAX || strchr(options->cluster, '/') != NULL) {
        (void)snprintf(
            why, why_size,
            "the cluster name %s cannot be part of a file name. Use at most %d characters and no slash",
            options->cluster, NAME_SIZE_MAX);
        if (options->group.stored != NULL) {
            group_stored_free(options->group.stored);
        }
        return SG_INVALID;
    }
    struct shard *s = shard_new(options);
    enum sg_err err = group_open(&s->options.group, &s->group, why, why_size);
    s->options.group.stored = NULL; /* The group's, or gone. */
    if (err != SG_OK) {
        goto err_after_new;
    }
    if (!FAULT_BUG("kept-not-resumed")) {
        keeper_look(s->keeper); /* Sealed before this process. */
    }
    auditor_look(s->auditor);
    *out = s;
    return SG_OK;

err_after_new:
    keeper_stop(s->keeper);
    keeper_free(s->keeper);
    auditor_stop(s->auditor);
    auditor_free(s->auditor);
    duties_release(&s->duties);
    mem_free(s);
    CHECK(err != SG_OK);
    return err;
}

uint64_t shard_files_missing(const struct shard *s)
{
    return keeper_missing(s->keeper);
}

uint64_t shard_rekey_left(const struct shard *s)
{
    return keeper_rekey_left(s->keeper);
}

uint32_t shard_keyed(const struct shard *s)
{
    return keeper_keyed(s->keeper);
}

uint32_t shard_level(const struct shard *s)
{
    return s->duties.env.is_ready ? s->duties.env.level : 0;
}

uint64_t shard_settings_version(const struct shard *s)
{
    const struct duty_env *e = &s->duties.env;
    return e->is_ready && e->settings != NULL ? e->settings->s.version : 0;
}

void shard_receive(struct shard *s, uint64_t from, const struct message *m)
{
    if (m->kind == MESSAGE_KEPT) {
        keeper_receive(s->keeper, from, &m->kept);
    } else {
        group_receive(s->group, from, m);
    }
}

struct group *shard_group(struct shard *s)
{
    return s->group;
}

void shard_settings_changed(struct shard *s)
{
    duty_wake(&s->duties.env, DUTY_CONFIGURE);
}

void shard_keys_changed(struct shard *s)
{
    duty_wake(&s->duties.env, DUTY_SUBMIT | DUTY_SEALING | DUTY_REKEY);
    keeper_look(s->keeper);
}

uint32_t shard_key_missing(const struct shard *s)
{
    uint32_t key = 0;
    return s->duties.env.is_ready && duty_key(&s->duties.env, &key) != SG_OK ? key : 0;
}

void shard_clock_changed(struct shard *s)
{
    duty_wake(&s->duties.env, DUTY_WINDOWS | DUTY_CONFIGURE | DUTY_SEALING | DUTY_OVERDUE | DUTY_RETENTION);
}

void shard_stop(struct shard *s)
{
    s->stopped = true;
    duties_stop(&s->duties);
    keeper_stop(s->keeper);
    auditor_stop(s->auditor);
    group_stop(s->group);
}

bool shard_is_idle(const struct shard *s)
{
    return s->commands_count == 0 && s->refused == NULL && keeper_is_idle(s->keeper) &&
           auditor_is_idle(s->auditor) && duties_are_idle(&s->duties) && group_is_idle(s->group);
}

void shard_free(struct shard *s)
{
    CHECK(s->stopped);
    CHECK(shard_is_idle(s));
    group_free(s->group);
    keeper_free(s->keeper);
    auditor_free(s->auditor);
    duties_release(&s->duties);
    mem_free(s);
}

/* --- Submissions and commands ---------------------------------------------------------- */

void shard_submit(struct shard *s, struct shard_submit *submit)
{
    submitter_add(&s->duties.submitter, submit);
}

void shard_submit_keep(struct shard_submit *submit)
{
    submitter_keep(submit);
}

void shard_submit_release(struct shard_submit *submit)
{
    submitter_release(submit);
}

static void answer_run(struct task *t)
{
    struct shard *s = CONTAINER_OF(t, struct shard, answer);
    struct shard_command *c = s->refused;
    s->refused = NULL;
    s->refused_tail = &s->refused;
    while (c != NULL) {
        struct shard_command *next = c->next;
        struct command_result result = {.err = c->err, .reason = span_str(c->why)};
        bool has_reason = c->why[0] != '\0';
        struct arena a = ARENA_INIT;
        if (c->err == SG_OK) { /* A dry run. */
            enum sg_err decoded = command_result_decode(span_bytes(&c->encoded), &a, &result);
            CHECK(decoded == SG_OK);
            has_reason = true;
        }
        bytes_release(&c->encoded);
        c->done(c, has_reason ? SG_OK : c->err, has_reason ? &result : NULL);
        arena_release(&a);
        c = next;
    }
}

/* Not proposed. With a text in why the answer is a refusal for people. */
static void refuse(struct shard *s, struct shard_command *c, enum sg_err err)
{
    c->err = err;
    c->next = NULL;
    *s->refused_tail = c;
    s->refused_tail = &c->next;
    loop_after(s->options.group.loop, &s->answer, 0);
}

/* Of a file that a person brings more is to come: nobody needs to look yet. */
static bool is_midway(const struct command *c)
{
    return c->kind == COMMAND_INBOUND && c->inbound.step == INBOUND_STEP_PIECE &&
           c->inbound.from + INBOUND_PIECE_BYTES < c->inbound.size_bytes;
}

static void command_done(struct proposal *p, enum sg_err err)
{
    struct shard_command *c = CONTAINER_OF(p, struct shard_command, proposal);
    struct shard *s = c->shard;
    struct arena a = ARENA_INIT;
    struct command_result result;
    s->commands_count--;
    bytes_release(&c->encoded);
    if (err == SG_OK) {
        enum sg_err decoded = command_result_decode(p->result, &a, &result);
        CHECK(decoded == SG_OK); /* Our own apply wrote it. */
        if (result.err == SG_OK) {
            if (c->command.kind == COMMAND_CLOSE) {
                FAULT_POINT("window.closed");
            }
            if (!is_midway(&c->command)) {
                duties_told(&s->duties, c->command.kind);
            }
        }
    }
    c->done(c, err == SG_STOPPED ? SG_UNKNOWN : err, err == SG_OK ? &result : NULL);
    arena_release(&a);
}

/* That a person's command needs. */
static uint32_t level_of(const struct command *c)
{
    if (c->kind >= COMMAND_ANSWER ||
        (c->kind == COMMAND_SCREEN && c->screen.verdict == SCREEN_PAID_ELSEWHERE)) {
        return LEVEL_STATUS;
    }
    if (c->kind == COMMAND_PROPOSE || c->proposal != 0) {
        return LEVEL_ACCESS;
    }
    if (c->kind == COMMAND_SCREEN || c->kind == COMMAND_SUSPEND) {
        return LEVEL_HOLDS;
    }
    if (c->kind == COMMAND_RELEASE) {
        return LEVEL_RELEASE;
    }
    if (c->kind == COMMAND_HOOK) {
        return LEVEL_HOOKS;
    }
    if (c->kind == COMMAND_INBOUND) {
        return LEVEL_INBOUND;
    }
    if (c->kind == COMMAND_RESEND) {
        return LEVEL_CLASSES;
    }
    if (c->kind == COMMAND_DECIDE) {
        return LEVEL_RETURNS;
    }
    if (c->kind == COMMAND_REQUEUE) {
        return LEVEL_REQUEUE;
    }
    if (c->kind == COMMAND_EXPIRE) {
        return LEVEL_RETENTION;
    }
    if (c->kind == COMMAND_CANCEL && c->cancel.ahead) {
        return LEVEL_CANCEL_AHEAD;
    }
    return c->kind == COMMAND_RESOLVE && c->file.confirmed ? LEVEL_CONFIRM : LEVEL_MIN;
}

/* Put the command's result in the place of its encoding. It is answered as a refusal is. */
static void try_command(struct shard *s, struct shard_command *c)
{
    struct dry_run *d = NULL;
    struct bytes result = BYTES_NONE;
    enum sg_err err = dry_run_open(&s->duties.env, &d);
    err = err == SG_OK ? dry_run_apply(d, span_bytes(&c->encoded), &result) : err;
    dry_run_close(d);
    bytes_release(&c->encoded);
    c->encoded = result;
    refuse(s, c, err == SG_OK ? SG_OK : SG_BUSY);
}

void shard_command(struct shard *s, struct shard_command *c)
{
    struct duty_env *e = &s->duties.env;
    c->shard = s;
    c->encoded = BYTES_NONE;
    c->why[0] = '\0';
    if (!e->is_ready) {
        refuse(s, c, SG_NOTLEADER);
        return;
    }
    uint32_t level = level_of(&c->command);
    if (e->level < level) {
        (void)snprintf(c->why, sizeof c->why,
                       "this command needs format version %u, but the shard is at format version %u. Run "
                       "'shardgate upgrade status'",
                       level, e->level);
        refuse(s, c, SG_REFUSED);
        return;
    }
    if (c->command.kind == COMMAND_CLOSE) {
        enum sg_err err = windows_manual(&s->duties.windows, &c->command, c->why, sizeof c->why);
        if (err != SG_OK) {
            refuse(s, c, err);
            return;
        }
    }
    const char *wrong;
    bool has_end = c->command.kind == COMMAND_SUSPEND ||
                   (c->command.kind == COMMAND_SCREEN && c->command.screen.for_ms != 0);
    if (has_end && !duty_clock_serves(e, &wrong)) { /* When would it end? */
        (void)snprintf(c->why, sizeof c->why, "%s, then try again", wrong);
        refuse(s, c, SG_UNAVAILABLE);
        return;
    }
    c->command.time_ms = duty_stamp_ms(e);
    c->command.level = e->level;
    c->command.node = span_str(e->node_name);
    struct bytes packed = BYTES_NONE;
    if (c->command.kind == COMMAND_INBOUND && inbound_pack(e, &c->command, &packed) != SG_OK) {
        refuse(s, c, SG_NOTLEADER); /* Who has the key leads in a moment. */
        return;
    }
    command_encode(&c->command, &c->encoded);
    bytes_release(&packed);
    if (c->is_dry_run) {
        try_command(s, c);
        return;
    }
    c->proposal = (struct proposal){.command = span_bytes(&c->encoded), .done = command_done};
    enum sg_err err = group_propose(s->group, &c->proposal);
    if (err != SG_OK) {
        refuse(s, c, err);
        return;
    }
    s->commands_count++;
}

void shard_alert(struct shard *s, const char *text)
{
    if (s->duties.env.is_ready) {
        duty_alert(&s->duties.env, 0, text);
    }
}

void shard_look_inbound(struct shard *s)
{
    duties_told(&s->duties, COMMAND_INBOUND);
}

/* --- Status ------------------------------------------------------------------------ */

static void settings_status(struct shard *s, struct shard_status *out)
{
    const struct duty_env *e = &s->duties.env;
    if (e->is_ready) {
        out->has_settings = e->settings != NULL;
        out->settings_version = e->settings != NULL ? e->settings->s.version : 0;
        out->level = e->level;
        return;
    }
    struct duty_read r;
    struct counters_row counters;
    if (duty_read_begin(&r, e->kv, e->routing_number.n) != SG_OK) {
        return; /* The group's status says what is wrong with the store. */
    }
    if (state_counters(&r.rows, &counters) == SG_OK) {
        out->has_settings = counters.settings_version > 0;
        out->settings_version = counters.settings_version;
        out->level = state_level(&counters);
    }
    duty_read_end(&r);
}

bool shard_is_near_cutoff(struct shard *s, char *why, size_t why_size)
{
    const struct duties *d = &s->duties;
    const struct duty_settings *settings = d->env.settings;
    uint64_t file = uploads_under_way(&d->uploads);
    char name[WINDOW_NAME_SIZE_MAX + 1];
    char close[DEADLINE_TEXT_SIZE];

    if (file != 0) {
        (void)snprintf(why, why_size, "file %" PRIu64 " is being uploaded", file);
        return true;
    }
    if (sealing_is_under_way(&d->sealing)) {
        (void)snprintf(why, why_size, "the file of a closed window is being built");
        return true;
    }
    if (!d->env.is_ready || settings == NULL || !d->windows.has_next ||
        d->windows.next.close_ms - duty_now_ms(&d->env) >= CUTOFF_NEAR_MS) {
        return false;
    }
    (void)snprintf(why, why_size, "window %s closes at %s",
                   span_cstr(settings->s.shard.windows[d->windows.next.window].name, name, sizeof name),
                   deadline_text(settings->zone, d->windows.next.close_ms, duty_now_ms(&d->env), close));
    return true;
}

void shard_status(struct shard *s, struct shard_status *out)
{
    struct duties *d = &s->duties;
    *out = (struct shard_status){.next_window = {.day = DAY_NONE}};
    group_status(s->group, &out->group);
    settings_status(s, out);
    if (d->env.is_ready && d->windows.has_next && d->env.settings != NULL) {
        const struct window_time *next = &d->windows.next;
        out->next_window.day = next->day;
        (void)span_cstr(d->env.settings->s.shard.windows[next->window].name, out->next_window.name,
                        sizeof out->next_window.name);
        out->next_close_ms = next->close_ms;
    }
    out->uploads_count =
        uploads_status(&d->uploads, out->uploads, sizeof out->uploads / sizeof out->uploads[0]);
    out->uploads_total = uploads_totals(&d->uploads);
    out->parked_count = d->sealing.parked_count;
    out->submit_queue_bytes = d->submitter.queue_bytes;
    out->ledger_trouble = s->duties.recount.trouble;
    out->audit_trouble = auditor_trouble(s->auditor);
}

/* Not before the shard's next window: those before it are closed, also by hand. */
void shard_streams_status(const struct shard *s, struct shard_status *out)
{
    const struct duties *d = &s->duties;
    const struct duty_settings *settings = d->env.settings;
    const struct shard_settings *of = settings == NULL ? NULL : &settings->s.shard;
    bool is_leader = d->env.is_ready && d->windows.has_next && of != NULL;
    out->streams_count = is_leader ? of->streams_count : 0;
    for (size_t i = 0; i < out->streams_count; i++) {
        struct shard_stream_status *stream = &out->streams[i];
        struct window_time next;
        (void)span_cstr(of->streams[i].name, stream->name, sizeof stream->name);
        if (windows_next_of(&d->windows, &of->streams[i], d->windows.next.close_ms, &next) == SG_OK) {
            (void)span_cstr(of->windows[next.window].name, stream->next_window, sizeof stream->next_window);
            stream->next_close_ms = next.close_ms;
        }
    }
}
