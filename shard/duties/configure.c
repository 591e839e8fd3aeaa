#include "shard/duties/configure.h"

#include <stdio.h>

static void on_timer(struct task *t)
{
    configure_look(CONTAINER_OF(t, struct configure, timer));
}

static void on_watch(struct task *t)
{
    configure_look(CONTAINER_OF(t, struct configure, watch));
}

void configure_init(struct configure *c, struct duty_env *env, struct windows *windows)
{
    *c = (struct configure){.env = env, .windows = windows};
    c->timer.run = on_timer;
    c->watch.run = on_watch;
}

void configure_start(struct configure *c)
{
    configure_stop(c);
    c->refused_version = 0;
    c->tries = 0;
    c->is_stale = false;
}

void configure_stop(struct configure *c)
{
    loop_cancel(c->env->loop, &c->timer);
    loop_cancel(c->env->loop, &c->watch);
    c->busy = false;
}

static void refused(struct configure *c, const struct command_result *result)
{
    char reason[160], text[256];
    (void)snprintf(text, sizeof text, "cannot apply settings version %llu: %s",
                   (unsigned long long)c->proposed_version, span_cstr(result->reason, reason, sizeof reason));
    c->refused_version = c->proposed_version;
    duty_alert(c->env, 0, text);
}

static void try_again(struct configure *c)
{
    c->tries++;
    loop_after(c->env->loop, &c->timer, duty_backoff_ms(c->env, c->tries));
}

/* What the log now says. A store that does not answer now is asked again: the old
 * settings must not stay. */
static bool reload(struct configure *c)
{
    enum sg_err err = duty_settings_load(c->env);
    c->is_stale = err != SG_OK;
    if (c->is_stale) {
        struct log_scope scope = duty_scope(c->env);
        LOG(SETTINGS_UNREADABLE, &scope, "why=%s", LOG_TEXT(sg_err_text(err)));
        try_again(c);
        duty_judge(c->env, err, kv_damage());
        return false;
    }
    c->tries = 0;
    return true;
}

/* New settings: the other duties work by them. */
static bool follow(struct configure *c)
{
    if (!reload(c)) {
        return false;
    }
    windows_settings_changed(c->windows);
    windows_go_on(c->windows);
    duty_wake(c->env, DUTY_SEALING | DUTY_UPLOADS | DUTY_RETRY | DUTY_SUBMIT | DUTY_SCREENING | DUTY_HOOKS |
                          DUTY_INBOUND | DUTY_REKEY);
    return true;
}

static void on_applied(void *owner, enum sg_err err, const struct command_result *result)
{
    struct configure *c = owner;
    c->busy = false;
    if (err != SG_OK) {
        windows_go_on(c->windows);
        try_again(c);
        return;
    }
    c->tries = 0;
    if (result->err != SG_OK) {
        windows_go_on(c->windows);
        refused(c, result);
        return;
    }
    (void)follow(c); /* Where they can't be read windows wait on: the old ones are not in force any more. */
}

static void on_level(void *owner, enum sg_err err, const struct command_result *result)
{
    struct configure *c = owner;
    c->busy = false;
    if (err != SG_OK) {
        try_again(c);
        return;
    }
    CHECK(result->err == SG_OK); /* A level is never refused. */
    c->tries = 0;
    if (reload(c)) {
        duty_wake(c->env, DUTY_SEALING | DUTY_RETRY | DUTY_REKEY |
                              DUTY_INBOUND); /* What can't be sealed by the old rules may be by these. */
        configure_look(c);
    }
}

/* Is a level on its way, or to be? */
static bool look_at_level(struct configure *c)
{
    struct duty_env *e = c->env;
    struct span program = SPAN_NONE;
    uint32_t level = e->catalog_level != NULL ? e->catalog_level(e->names_impl, &program) : 0;
    if (level <= e->level) {
        return false;
    }
    c->busy = true;
    struct command command = {.kind = COMMAND_LEVEL};
    command.level_change.to = level;
    command.level_change.program = program;
    duty_propose(e, &command, on_level, c);
    return true;
}

void configure_look(struct configure *c)
{
    struct duty_env *e = c->env;
    if (c->timer.armed) {
        return; /* What failed is tried again then, whoever wakes us: windows that go on do it each time. */
    }
    if (!e->is_ready || c->busy || (c->is_stale && !follow(c)) || look_at_level(c)) {
        return;
    }
    uint64_t version = 0;
    struct span encoded = e->catalog_settings(e->names_impl, e->routing_number, &version);
    uint64_t applied = e->settings != NULL ? e->settings->s.version : 0;
    if (encoded.n == 0 || version <= applied || version == c->refused_version) {
        return;
    }
    /* The windows wake this duty when they have caught up. The node only samples its clock's verdict, so a doubt that
     * begins and ends between two samples wakes nobody. */
    if (!windows_none_overdue(c->windows)) {
        loop_after(e->loop, &c->watch, SETTINGS_LOOK_MS);
        return;
    }
    c->busy = true;
    c->proposed_version = version;
    struct command command = {.kind = COMMAND_SETTINGS, .time_ms = duty_latest_ms(e)};
    command.settings.encoded = encoded;
    windows_wait(c->windows);
    duty_propose(e, &command, on_applied, c);
}
