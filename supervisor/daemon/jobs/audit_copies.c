#include "supervisor/daemon/jobs/audit_copies.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/fault.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "shard/state/state.h"

#define RECORD ".record"

struct audit_copies {
    const struct node_config *config;
    struct loop *loop;
    struct kv *lanes[LANES_MAX];
    size_t lanes_count;
    struct task look;
    struct work work;
    int64_t before_ms; /* Unix time: older copies may go. */
    size_t removed_count;
    int error; /* errno of the first failure of a look; 0: none. */
};

/* --- On a worker ------------------------------------------------------------------------------ */

/* Of "<ABA>-<number>-<name>". false: the name is no copy's. */
static bool name_parse(const char *name, struct aba *shard, uint64_t *file, const char **file_name)
{
    const size_t digits = ABA_TEXT_SIZE - 1;
    char *end = NULL;

    if (strspn(name, "0123456789") != digits || name[digits] != '-' ||
        aba_parse(span_of(name, digits), shard, NULL) != SG_OK) {
        return false;
    }
    *file = strtoull(name + digits + 1, &end, 10);
    *file_name = end + 1;
    return *file != 0 && *end == '-';
}

/* The name must be that file's, too: a copy may be of another cluster, or of this one before a restore.
 * By the rows of any lane: rows that a move has left behind are older, and tell of fewer files. */
static bool is_removed_here(const struct audit_copies *a, struct aba shard, uint64_t file,
                            const char *file_name)
{
    bool is_removed = false;

    for (size_t i = 0; i < a->lanes_count && !is_removed; i++) {
        struct counters_row counters;
        uint64_t named = 0;
        struct kv_txn *txn;
        struct rows rows;
        if (kv_begin(a->lanes[i], false, &txn) != SG_OK) {
            continue; /* The copy stays until the next look. */
        }
        rows_init(&rows, a->lanes[i], txn, shard.n);
        is_removed = state_counters(&rows, &counters) == SG_OK && file <= counters.removed_file &&
                     state_file_number(&rows, span_str(file_name), &named) == SG_OK && named == file;
        rows_release(&rows);
        kv_abort(a->lanes[i], txn);
    }
    return is_removed;
}

/* The record first: where a record stands, its file is whole. Another node that shares the directory may be quicker. */
static void remove_copy(struct audit_copies *a, int dir, const char *name)
{
    char record[NAME_MAX + sizeof RECORD];

    (void)snprintf(record, sizeof record, "%s" RECORD, name);
    if ((unlinkat(dir, record, 0) == 0 || errno == ENOENT) && unlinkat(dir, name, 0) == 0) {
        a->removed_count++;
    } else if (errno != ENOENT && a->error == 0) {
        a->error = errno;
    }
}

static void work_run(struct work *w)
{
    struct audit_copies *a = CONTAINER_OF(w, struct audit_copies, work);
    char path[sizeof a->config->audit_dir + sizeof "/sent"];

    (void)snprintf(path, sizeof path, "%s/sent", a->config->audit_dir);
    DIR *dir = opendir(path);
    a->removed_count = 0;
    a->error = dir == NULL ? errno : 0;
    if (dir == NULL) {
        return;
    }
    for (const struct dirent *e; (e = readdir(dir)) != NULL;) {
        const char *suffix = strrchr(e->d_name, '.');
        struct stat st;
        struct aba shard;
        uint64_t file;
        const char *file_name;
        if ((suffix == NULL || strcmp(suffix, RECORD) != 0) &&
            name_parse(e->d_name, &shard, &file, &file_name) &&
            fstatat(dirfd(dir), e->d_name, &st, AT_SYMLINK_NOFOLLOW) == 0 && S_ISREG(st.st_mode) &&
            st.st_mtim.tv_sec < a->before_ms / 1000 && is_removed_here(a, shard, file, file_name)) {
            remove_copy(a, dirfd(dir), e->d_name);
        }
    }
    (void)closedir(dir);
}

/* --- On the loop ---------------------------------------------------------------------------------- */

static void work_done(struct work *w)
{
    struct audit_copies *a = CONTAINER_OF(w, struct audit_copies, work);
    struct log_scope scope = {.node = a->config->node};
    int64_t every_ms = FAULT_DAY_MS() / RETENTION_LOOKS_A_DAY;

    if (a->removed_count > 0) {
        LOG(AUDIT_PRUNED, &scope, "copies=%zu", a->removed_count);
    }
    if (a->error != 0) {
        LOG(AUDIT_NOT_PRUNED, &scope, "why=%s", LOG_TEXT(strerror(a->error)));
    }
    loop_after(a->loop, &a->look,
               every_ms > RETENTION_LOOK_MIN_MS ? (uint64_t)every_ms : RETENTION_LOOK_MIN_MS);
}

/* On a worker for banks, as the directory may hang. */
static void look_run(struct task *t)
{
    struct audit_copies *a = CONTAINER_OF(t, struct audit_copies, look);
    a->before_ms = loop_wall_ms(a->loop) - a->config->audit_retention_days * FAULT_DAY_MS();
    a->work = (struct work){.run = work_run, .done = work_done};
    loop_elsewhere(a->loop, WORKER_BANK, &a->work);
}

void audit_copies_begin(const struct node_config *config, const struct node_options *options)
{
    if (config->audit_retention_days == 0) {
        return;
    }
    struct audit_copies *a = mem_zalloc(1, sizeof *a); /* For the life of the process. */
    a->config = config;
    a->loop = options->lanes[0].loop;
    a->lanes_count = options->lanes_count;
    for (size_t i = 0; i < a->lanes_count; i++) {
        a->lanes[i] = options->lanes[i].kv;
    }
    a->look.run = look_run;
    loop_after(a->loop, &a->look, NODE_HEARTBEAT_MS);
}
