#include "supervisor/daemon/logging.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A process has one stderr. */
static struct {
    const struct node_config *config;
    struct loop *loop;
    struct task tell;
} logging;

static struct log_scope scope(void)
{
    return (struct log_scope){.node = logging.config->node};
}

/* systemd names the file that it reads (systemd.exec(5), JOURNAL_STREAM): is stderr still that one? */
static bool is_journal(void)
{
    const char *name = getenv("JOURNAL_STREAM");
    char own[64];
    struct stat st;

    if (name == NULL || fstat(STDERR_FILENO, &st) != 0) {
        return false;
    }
    (void)snprintf(own, sizeof own, "%" PRIuMAX ":%" PRIuMAX, (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
    return strcmp(name, own) == 0;
}

static void take(const struct log_settings *wanted)
{
    struct log_settings settings = *wanted;
    settings.has_priority = is_journal();
    settings.same_max = LOG_SAME_MAX;
    logger_set(&settings);
}

void logging_begin(const struct node_config *config)
{
    logging.config = config;
    take(&config->log);
}

static void tell_run(struct task *t)
{
    const struct log_scope s = scope();
    logger_tell_dropped(&s);
    loop_after(logging.loop, t, LOG_SAME_EVERY_MS);
}

void logging_watch(struct loop *loop)
{
    logging.loop = loop;
    logging.tell.run = tell_run;
    loop_after(loop, &logging.tell, LOG_SAME_EVERY_MS);
}

void logging_renew(void)
{
    const struct log_scope s = scope();
    struct node_config config;
    char why[640];

    if (node_config_load(logging.config->path, &config, why, sizeof why) != SG_OK) {
        LOG(LOG_UNCHANGED, &s, "why=%s", LOG_TEXT(why));
        return;
    }
    take(&config.log);
    LOG(LOG_RENEWED, &s, "format=%s parts=%zu", config.log.is_json ? "json" : "text", config.log.parts_count);
}
