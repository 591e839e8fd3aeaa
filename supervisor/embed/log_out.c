#include "supervisor/embed/log_out.h"

#include <pthread.h>

#include "proto/base/check.h"
#include "proto/base/logger.h"
#include "shardgate/node.h"

CHECK_STATIC((int)SHARDGATE_LOG_DEBUG == (int)LOG_DEBUG,
             "the SHARDGATE_LOG_ levels in the public header must equal the internal LOG_ levels");
CHECK_STATIC((int)SHARDGATE_LOG_ERROR == (int)LOG_ERROR,
             "the SHARDGATE_LOG_ levels in the public header must equal the internal LOG_ levels");

/* A process has one log. */
static struct {
    pthread_mutex_t lock; /* Held while log() runs, so that none runs after log_out_close(). */
    void (*log)(void *impl, int level, const char *line);
    void *impl;
} out = {.lock = PTHREAD_MUTEX_INITIALIZER};

static void on_line(void *impl, enum log_level level, const char *line)
{
    (void)impl;
    logger_keep(line); /* 'nodes log' shows them. */
    (void)pthread_mutex_lock(&out.lock);
    if (out.log != NULL) {
        out.log(out.impl, (int)level, line);
    }
    (void)pthread_mutex_unlock(&out.lock);
}

/* The process ends now, whoever has the lock. */
static void on_check(const char *text)
{
    if (out.log != NULL) {
        out.log(out.impl, SHARDGATE_LOG_ERROR, text);
    }
}

void log_out_open(void (*log)(void *impl, int level, const char *line), void *impl)
{
    (void)pthread_mutex_lock(&out.lock);
    out.log = log;
    out.impl = impl;
    (void)pthread_mutex_unlock(&out.lock);
    logger_set_sink(on_line, NULL, NULL);
    check_set_listener(on_check);
}

void log_out_close(void)
{
    (void)pthread_mutex_lock(&out.lock);
    out.log = NULL;
    (void)pthread_mutex_unlock(&out.lock);
}
