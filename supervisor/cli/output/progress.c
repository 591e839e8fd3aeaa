#include "supervisor/cli/output/progress.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define QUIET_MS 700 /* What is over by then needs no bar. */
#define EVERY_MS 200
#define BAR_SIZE 24
#define MB 1000000u
#define WIPE "\r\x1b[K" /* To the beginning of the line, and away with the rest. */

/* stderr belongs to the process, so this does. */
static struct {
    enum progress_of of;
    bool is_terminal;
    _Atomic bool is_begun;
    _Atomic uint64_t total, done;
    uint64_t began_ms;
    pthread_mutex_t lock; /* Of what follows: one thread writes at a time. */
    uint64_t next_ms;
    bool is_shown;
} progress = {.lock = PTHREAD_MUTEX_INITIALIZER};

static uint64_t now_ms(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / 1000000;
}

/* "1,234,567", or bytes as "1.2 MB" */
#define AMOUNT_SIZE 32
static const char *amount(enum progress_of of, uint64_t n, char out[AMOUNT_SIZE])
{
    if (of == PROGRESS_BYTES) {
        (void)snprintf(out, AMOUNT_SIZE, "%" PRIu64 ".%" PRIu64 " MB", n / MB, n % MB / (MB / 10));
        return out;
    }
    char digits[AMOUNT_SIZE];
    int count = snprintf(digits, sizeof digits, "%" PRIu64, n);
    char *at = out;
    for (int i = 0; i < count; i++) {
        if (i > 0 && (count - i) % 3 == 0) {
            *at++ = ',';
        }
        *at++ = digits[i];
    }
    *at = '\0';
    return out;
}

static const char *how_much(enum progress_of of, uint64_t done, uint64_t total, char out[PROGRESS_TEXT_SIZE])
{
    char a[AMOUNT_SIZE], b[AMOUNT_SIZE];
    (void)snprintf(out, PROGRESS_TEXT_SIZE, "%s%s%s%s", amount(of, done, a), total == 0 ? "" : " of ",
                   total == 0 ? "" : amount(of, total, b), of == PROGRESS_PAYMENTS ? " payments" : "");
    return out;
}

void progress_line(enum progress_of of, uint64_t done, uint64_t total, uint64_t took_ms,
                   char out[PROGRESS_TEXT_SIZE])
{
    static const char full[BAR_SIZE + 1] = "########################";
    char much[PROGRESS_TEXT_SIZE], rate[AMOUNT_SIZE];
    uint64_t a_second = took_ms == 0 ? 0 : done * 1000 / took_ms;
    bool has_end = total > 0 && a_second > 0;

    done = total > 0 && done > total ? total : done;
    int bar = total == 0 ? 0 : (int)(done * BAR_SIZE / total);
    int n = snprintf(out, PROGRESS_TEXT_SIZE, "[%-*.*s] %s, %s per second", BAR_SIZE, bar, full,
                     how_much(of, done, total, much), amount(of, a_second, rate));
    if (has_end && n > 0 && n < PROGRESS_TEXT_SIZE) {
        uint64_t left_s = (total - done) / a_second;
        (void)snprintf(out + n, PROGRESS_TEXT_SIZE - (size_t)n, ", %" PRIu64 ":%02" PRIu64 " left",
                       left_s / 60, left_s % 60);
    }
}

void progress_begin(enum progress_of of, uint64_t total)
{
    progress.of = of;
    progress.is_terminal = isatty(STDERR_FILENO) == 1;
    progress.began_ms = now_ms();
    progress.next_ms = progress.began_ms + QUIET_MS;
    atomic_store(&progress.total, total);
    atomic_store(&progress.done, 0);
    atomic_store(&progress.is_begun, true);
}

void progress_more(uint64_t total)
{
    atomic_fetch_add(&progress.total, total);
}

void progress_add(uint64_t done)
{
    char line[PROGRESS_TEXT_SIZE];
    uint64_t all = atomic_fetch_add(&progress.done, done) + done;

    if (!progress.is_terminal || pthread_mutex_trylock(&progress.lock) != 0) {
        return;
    }
    uint64_t now = now_ms();
    if (now >= progress.next_ms && atomic_load(&progress.is_begun)) {
        progress.next_ms = now + EVERY_MS;
        progress.is_shown = true;
        progress_line(progress.of, all, atomic_load(&progress.total), now - progress.began_ms, line);
        (void)fprintf(stderr, WIPE "%s", line);
    }
    (void)pthread_mutex_unlock(&progress.lock);
}

void progress_output_begins(void)
{
    if (isatty(STDOUT_FILENO) == 1) {
        progress_end();
    }
}

void progress_end(void)
{
    atomic_store(&progress.is_begun, false);
    (void)pthread_mutex_lock(&progress.lock);
    if (progress.is_shown) {
        (void)fputs(WIPE, stderr);
        progress.is_shown = false;
    }
    (void)pthread_mutex_unlock(&progress.lock);
}

bool progress_text(char out[PROGRESS_TEXT_SIZE])
{
    if (!atomic_load(&progress.is_begun)) {
        return false;
    }
    (void)how_much(progress.of, atomic_load(&progress.done), atomic_load(&progress.total), out);
    return true;
}
