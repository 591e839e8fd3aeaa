#include "supervisor/daemon/jobs/participants.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/limits.h"
#include "proto/base/logger.h"

/* --- On a worker --------------------------------------------------------------------------------- */

static void say(struct participants *p, const char *why)
{
    (void)snprintf(p->why, sizeof p->why, "rdfi_directory: %s: %.200s", p->path, why);
}

static uint64_t stamp_of(const struct stat *st)
{
    const uint64_t parts[] = {(uint64_t)st->st_ino, (uint64_t)st->st_size, (uint64_t)st->st_mtim.tv_sec,
                              (uint64_t)st->st_mtim.tv_nsec};
    uint64_t stamp = 1;
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        stamp = (stamp ^ parts[i]) * 0x100000001b3u; /* FNV-1a, by words. */
    }
    return stamp != 0 ? stamp : 1;
}

static enum sg_err read_whole(struct participants *p, int fd, struct bytes *out)
{
    ssize_t n;
    do {
        uint8_t piece[64u << 10];
        n = read(fd, piece, sizeof piece);
        if (n > 0) {
            bytes_append(out, piece, (size_t)n);
        }
    } while (n > 0 && out->n <= PARTICIPANTS_SIZE_MAX_BYTES);
    if (n != 0) {
        say(p, n < 0 ? strerror(errno) : "the file is too large to be a FedACH participant directory");
        return SG_IO;
    }
    return SG_OK;
}

/* SG_EXISTS: it is as it was. SG_BUSY: it may still be written. */
static enum sg_err read_file(struct participants *p, int fd)
{
    struct bytes text = BYTES_NONE;
    struct stat st;
    char why[256];
    if (fstat(fd, &st) != 0 || !S_ISREG(st.st_mode)) {
        say(p, "it is not a regular file");
        return SG_IO;
    }
    uint64_t now = stamp_of(&st);
    p->same_ms = now == p->new_stamp ? p->same_ms : p->look_ms;
    p->new_stamp = now;
    if (now == p->stamp) {
        return SG_EXISTS;
    }
    if (p->look_ms - p->same_ms < PARTICIPANTS_LOOK_MS) {
        return SG_BUSY;
    }
    enum sg_err err = read_whole(p, fd, &text);
    if (err == SG_OK && (fstat(fd, &st) != 0 || stamp_of(&st) != now)) {
        err = SG_BUSY;
    }
    if (err == SG_OK) {
        err = participants_read(span_bytes(&text), &p->new_table, why, sizeof why);
        if (err != SG_OK) {
            say(p, why);
        }
    }
    bytes_release(&text);
    return err;
}

static void work_run(struct work *w)
{
    struct participants *p = CONTAINER_OF(w, struct participants, work);
    int fd = open(p->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* A pipe must not hold us. */
    if (fd < 0) {
        say(p, strerror(errno));
        p->err = SG_IO;
        return;
    }
    p->err = read_file(p, fd);
    (void)close(fd);
}

/* --- On the loop ---------------------------------------------------------------------------------- */

/* A file that is missing is looked for again and again: the log has it once. */
static void note(struct participants *p)
{
    struct log_scope scope = {.node = NULL};
    if (p->err == SG_OK) {
        p->logged[0] = '\0';
        LOG(PARTICIPANTS_READ, &scope, "file=%s", LOG_TEXT(p->path));
    } else if (strcmp(p->logged, p->why) != 0) {
        memcpy(p->logged, p->why, sizeof p->logged);
        LOG(PARTICIPANTS_UNREAD, &scope, "why=%s", LOG_TEXT(p->why));
    }
}

/* The new table is in force, or why not. What was read before stays while it is the same file's. */
static void take(struct participants *p)
{
    struct participant_table old = {.count = 0};
    (void)pthread_mutex_lock(&p->lock);
    bool is_wanted = strcmp(p->path, p->wanted) == 0;
    /* The copy of a file may also have ended in its middle: what lost half of its banks is not believed. */
    bool is_half = p->err == SG_OK && p->new_table.count < p->table.count / 2;
    if (p->err == SG_OK && is_wanted && !is_half) {
        old = p->table;
        p->table = p->new_table;
        p->new_table = (struct participant_table){.count = 0};
    }
    (void)pthread_mutex_unlock(&p->lock);
    participants_release(&old);
    participants_release(&p->new_table);
    if (is_half) {
        say(p, "the new file has fewer than half as many participants as the previous FedACH directory, so "
               "the previous list stays in effect. Restart the node to accept the new file");
        p->err = SG_INVALID;
    }
    if (is_wanted && p->err != SG_EXISTS && p->err != SG_BUSY) {
        p->stamp = p->err == SG_IO ? 0 : p->new_stamp; /* One that is wrong is read again when it changes. */
        p->trouble(p->impl, p->err == SG_OK ? "" : p->why);
        note(p);
    }
}

static void work_done(struct work *w)
{
    struct participants *p = CONTAINER_OF(w, struct participants, work);
    p->is_busy = false;
    take(p);
    loop_after(p->loop, &p->look, p->is_again ? 0 : PARTICIPANTS_LOOK_MS);
    p->is_again = false;
}

static void look(struct participants *p)
{
    char wanted[sizeof p->wanted];
    if (p->is_busy) {
        p->is_again = true;
        return;
    }
    (void)pthread_mutex_lock(&p->lock);
    memcpy(wanted, p->wanted, sizeof wanted);
    bool is_dropped = p->is_dropped;
    p->is_dropped = false;
    p->is_woken = false;
    (void)pthread_mutex_unlock(&p->lock);
    if (strcmp(p->path, wanted) != 0) {
        memcpy(p->path, wanted, sizeof p->path);
        p->trouble(p->impl, "");
    }
    p->stamp = is_dropped ? 0 : p->stamp;
    if (p->path[0] != '\0') {
        p->is_busy = true;
        p->look_ms = loop_now_ms(p->loop);
        loop_elsewhere(p->loop, WORKER_BANK, &p->work); /* Its place may be at another machine, and hang. */
    }
}

static void on_look(struct task *t)
{
    look(CONTAINER_OF(t, struct participants, look));
}

static void on_wake(struct task *t)
{
    look(CONTAINER_OF(t, struct participants, wake));
}

void participants_begin(struct participants *p, struct loop *loop,
                        void (*trouble)(void *impl, const char *why), void *impl)
{
    *p = (struct participants){.loop = loop, .trouble = trouble, .impl = impl};
    CHECK(pthread_mutex_init(&p->lock, NULL) == 0);
    p->look.run = on_look;
    p->wake.run = on_wake;
    p->work = (struct work){.run = work_run, .done = work_done};
}

void participants_end(struct participants *p)
{
    if (p->loop != NULL) {
        participants_release(&p->table);
        participants_release(&p->new_table);
        (void)pthread_mutex_destroy(&p->lock);
    }
}

/* --- On any thread -------------------------------------------------------------------------------- */

struct participant participants_ask(struct participants *p, struct span file, struct aba rdfi)
{
    struct participant answer = {.state = PARTICIPANT_UNASKED};
    struct participant_table old = {.count = 0};
    bool wakes = false;
    (void)pthread_mutex_lock(&p->lock);
    if (span_is(file, p->wanted)) {
        answer = rdfi.n != 0 && p->table.count > 0 ? participants_find(&p->table, rdfi) : answer;
    } else if (file.n < sizeof p->wanted) {
        (void)span_cstr(file, p->wanted, sizeof p->wanted);
        old = p->table;
        p->table = (struct participant_table){.count = 0};
        p->is_dropped = true;
        wakes = !p->is_woken;
        p->is_woken = true;
    }
    (void)pthread_mutex_unlock(&p->lock);
    participants_release(&old);
    if (wakes) {
        loop_post(p->loop, &p->wake);
    }
    return answer;
}
