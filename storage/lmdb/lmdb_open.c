#include "storage/lmdb/lmdb_kv.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include <lmdb.h>

#include "proto/base/limits.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "storage/lmdb/lmdb_pages.h"
#include "storage/lmdb/lmdb_store.h"
#include "storage/lmdb/lmdb_trap.h"

#define DATA_NAME "data.mdb" /* LMDB's. */

static void on_assert(MDB_env *env, const char *message)
{
    struct lmdb_store *s = mdb_env_get_userctx(env);
    LOG(STORE_DAMAGED, NULL, "store=%s dir=%s assertion=%s", s->name, LOG_TEXT(s->dir), LOG_TEXT(message));
    lmdb_suspect(&s->place);
}

struct why {
    char *text;
    size_t size;
};

static enum sg_err explain(struct why why, const char *dir, const char *what, const char *reason,
                           enum sg_err err)
{
    (void)snprintf(why.text, why.size, "%s%s%s: %s", dir, what[0] == '\0' ? "" : "/", what, reason);
    return err;
}

static enum sg_err explain_mdb(struct why why, const char *dir, int rc)
{
    bool foreign = rc == MDB_INVALID || rc == MDB_VERSION_MISMATCH || rc == MDB_CORRUPTED ||
                   rc == MDB_PAGE_NOTFOUND || rc == MDB_INCOMPATIBLE;
    return explain(why, dir, DATA_NAME, mdb_strerror(rc), foreign ? SG_CORRUPT : SG_IO);
}

static enum sg_err prepare_dir(const struct lmdb_options *options, struct why why)
{
    if (!options->read_only) {
        if (mkdir(options->dir, 0700) != 0 && errno != EEXIST) {
            return explain(why, options->dir, "", mdb_strerror(errno), SG_IO);
        }
        return SG_OK;
    }
    char path[PATH_MAX];
    struct stat st;
    if (!lmdb_join_path(path, options->dir, DATA_NAME)) {
        return explain(why, options->dir, DATA_NAME, mdb_strerror(ENAMETOOLONG), SG_IO);
    }
    if (stat(path, &st) != 0) {
        bool absent = errno == ENOENT || errno == ENOTDIR;
        return explain(why, options->dir, DATA_NAME, mdb_strerror(errno), absent ? SG_NOTFOUND : SG_IO);
    }
    return st.st_size > 0 ? SG_OK : explain(why, options->dir, DATA_NAME, "empty", SG_NOTFOUND);
}

static int open_env(struct lmdb_store *s, const struct lmdb_options *options, unsigned more_flags)
{
    size_t map_size = options->map_size_bytes != 0 ? options->map_size_bytes : STORE_MAP_SIZE_BYTES;
    int rc = mdb_env_set_userctx(s->env, s);
    rc = rc != 0 ? rc : mdb_env_set_assert(s->env, on_assert);
    rc = rc != 0 ? rc : mdb_env_set_maxreaders(s->env, STORE_READERS_MAX);
    rc = rc != 0 ? rc : mdb_env_set_maxdbs(s->env, KV_TABLES);
    rc = rc != 0 ? rc : mdb_env_set_mapsize(s->env, map_size);
    unsigned flags = MDB_NOTLS | more_flags | (options->read_only ? (unsigned)MDB_RDONLY : 0);
    lmdb_trap_begin(&s->place, "open", KV_TABLES, SPAN_NONE);
    rc = rc != 0 ? rc : mdb_env_open(s->env, options->dir, flags, 0600);
    lmdb_trap_end();
    return rc;
}

static int extend_short_file(struct lmdb_store *s)
{
    int fd;
    struct stat st;
    int rc = mdb_env_get_fd(s->env, &fd);
    if (rc != 0) {
        return rc;
    }
    off_t size = (off_t)lmdb_store_used_bytes(s);
    if (fstat(fd, &st) != 0) {
        return errno;
    }
    if (st.st_size >= size) {
        return 0;
    }
    /* Also so, and harmless, when the last pages were freed before they were written. */
    LOG(STORE_SHORT_FILE, NULL, "store=%s size_bytes=%lld expected_bytes=%lld", s->name,
        (long long)st.st_size, (long long)size);
    return ftruncate(fd, size) == 0 ? 0 : errno;
}

/* Which file it is, to find out whether it is still the one under its name. */
static int note_place(struct lmdb_store *s)
{
    char path[PATH_MAX];
    int fd;
    struct stat st;
    int rc = mdb_env_get_fd(s->env, &fd);
    if (rc != 0) {
        return rc;
    }
    if (fstat(fd, &st) != 0) {
        return errno;
    }
    if (!lmdb_join_path(path, s->dir, DATA_NAME)) {
        return ENAMETOOLONG;
    }
    s->data_path = mem_strdup(path);
    s->device = st.st_dev;
    s->inode = st.st_ino;
    return 0;
}

static int has_tables(MDB_txn *txn, bool *out)
{
    MDB_dbi unnamed;
    MDB_stat stat;
    int rc = mdb_dbi_open(txn, NULL, 0, &unnamed);
    rc = rc != 0 ? rc : mdb_stat(txn, unnamed, &stat);
    *out = rc == 0 && stat.ms_entries > 0;
    return rc;
}

/* LMDB does not say where it has mapped the file, but every record that it returns lies there. */
static int locate_map(struct lmdb_store *s)
{
    const char *table = lmdb_table_names[KV_STATE];
    MDB_val name = {.mv_size = strlen(table), .mv_data = (void *)(uintptr_t)table};
    MDB_val record = {0};
    MDB_stat stat = {0};
    MDB_txn *txn = NULL;
    MDB_dbi unnamed;
    int fd;
    int rc = mdb_env_get_fd(s->env, &fd);
    rc = rc != 0 ? rc : mdb_env_stat(s->env, &stat);
    rc = rc != 0 ? rc : mdb_txn_begin(s->env, NULL, MDB_RDONLY, &txn);
    if (rc != 0) {
        return rc;
    }
    s->map.page_size = stat.ms_psize;
    rc = mdb_dbi_open(txn, NULL, 0, &unnamed);
    rc = rc != 0 ? rc : mdb_get(txn, unnamed, &name, &record);
    rc = rc == 0 && !lmdb_map_locate(&s->map, record.mv_data, fd) ? MDB_CORRUPTED : rc;
    mdb_txn_abort(txn);
    return rc;
}

/* Made only in an empty store: one that has tables has ours or is foreign. */
static enum sg_err open_tables(struct lmdb_store *s, bool read_only, const char *dir, struct why why)
{
    MDB_txn *txn;
    int rc = mdb_txn_begin(s->env, NULL, read_only ? MDB_RDONLY : 0, &txn);
    if (rc != 0) {
        return explain_mdb(why, dir, rc);
    }
    bool used = false;
    rc = has_tables(txn, &used);
    unsigned flags = used || read_only ? 0 : MDB_CREATE;
    for (int i = 0; rc == 0 && i < KV_TABLES; i++) {
        rc = mdb_dbi_open(txn, lmdb_table_names[i], flags, &s->tables[i]);
    }
    if (rc != 0) {
        mdb_txn_abort(txn);
        if (rc != MDB_NOTFOUND) {
            return explain_mdb(why, dir, rc);
        }
        return used ? explain(why, dir, DATA_NAME,
                              "the store belongs to another program or has a different format. Check the "
                              "data directory's path",
                              SG_CORRUPT)
                    : explain(why, dir, DATA_NAME, "empty", SG_NOTFOUND);
    }
    rc = mdb_txn_commit(txn);
    rc = rc != 0 ? rc : locate_map(s);
    return rc == 0 ? SG_OK : explain_mdb(why, dir, rc);
}

/* LMDB syncs its files but not the names under which they are found. */
static int sync_dir(const char *dir, const char *below)
{
    char path[PATH_MAX];
    if (!lmdb_join_path(path, dir, below)) {
        return ENAMETOOLONG;
    }
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return errno;
    }
    int rc = fsync(fd) == 0 ? 0 : errno;
    (void)close(fd);
    return rc;
}

static int make_writable(struct lmdb_store *s)
{
    int rc = extend_short_file(s);
    rc = rc != 0 ? rc : sync_dir(s->dir, ".");
    return rc != 0 ? rc : sync_dir(s->dir, "..");
}

static struct lmdb_store *store_new(const struct lmdb_options *options)
{
    struct lmdb_store *s = mem_zalloc(1, sizeof(*s));
    s->readers = lmdb_readers_new();
    s->name = mem_strdup(options->name);
    s->dir = mem_strdup(options->dir);
    char path[PATH_MAX];
    if (!options->read_only && lmdb_join_path(path, options->dir, LMDB_SUSPECT_NAME)) {
        s->suspect = mem_strdup(path);
    }
    s->place = (struct lmdb_place){s->name, s->suspect};
    return s;
}

enum sg_err lmdb_kv_open(const struct lmdb_options *options, struct kv *out, char *why_text, size_t why_size)
{
    struct why why = {why_text, why_size};
    enum sg_err err = prepare_dir(options, why);
    if (err != SG_OK) {
        return err;
    }
    struct lmdb_store *s = store_new(options);
    err = lmdb_lock_take(options->dir, LMDB_LOCK_NAME, !options->read_only, &s->lock, why_text, why_size);
    if (err != SG_OK) {
        goto err_after_new;
    }
    int rc = mdb_env_create(&s->env);
    if (rc != 0) {
        err = explain_mdb(why, s->dir, rc);
        goto err_after_lock;
    }
    rc = open_env(s, options, 0);
    rc = rc != 0 ? rc : note_place(s);
    if (rc == 0 && !options->read_only) {
        rc = make_writable(s);
    }
    err = rc == 0 ? open_tables(s, options->read_only, s->dir, why) : explain_mdb(why, s->dir, rc);
    if (err != SG_OK) {
        if (err == SG_CORRUPT) {
            lmdb_suspect(&s->place);
        }
        goto err_after_env;
    }
    memset(out, 0, sizeof(*out));
    out->ops = &lmdb_store_ops;
    out->impl = s;
    out->name = s->name;
    if (!options->read_only) {
        lmdb_trap_watch(&s->place);
    }
    return SG_OK;

err_after_env:
    mdb_env_close(s->env); /* Also required after a failed open. */
err_after_lock:
    lmdb_lock_release(s->lock);
err_after_new:
    lmdb_readers_free(s->readers);
    lmdb_store_free(s);
    CHECK(err != SG_OK);
    return err;
}

enum sg_err lmdb_kv_open_scratch(int fd, struct kv *out, char *why_text, size_t why_size)
{
    struct why why = {why_text, why_size};
    char path[32];
    struct stat st = {.st_ino = 0};
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    struct rlimit limit;
    bool is_limited = getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur / 2 < STORE_MAP_SIZE_BYTES;
    const struct lmdb_options options = {
        .dir = path, .name = "scratch", .map_size_bytes = is_limited ? limit.rlim_cur / 2 >> 20 << 20 : 0};
    struct lmdb_store *s = store_new(&options);
    int rc = fstat(fd, &st) == 0 ? mdb_env_create(&s->env) : errno;
    rc = rc != 0 ? rc : open_env(s, &options, MDB_NOSUBDIR | MDB_NOLOCK | MDB_NOSYNC);
    s->data_path = mem_strdup(path);
    s->device = st.st_dev;
    s->inode = st.st_ino;
    enum sg_err err = rc == 0 ? open_tables(s, false, path, why) : explain_mdb(why, path, rc);
    if (err != SG_OK) {
        lmdb_store_close(s);
        return SG_IO;
    }
    *out = (struct kv){.ops = &lmdb_store_ops, .impl = s, .name = s->name};
    return SG_OK;
}

/* --- Compacting ------------------------------------------------------------------------------------ */

#define COMPACT_NAME "compact"  /* A directory in the store's, as LMDB wants one. */
#define READERS_NAME "lock.mdb" /* LMDB's, too. */

static bool flush_path(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_flushed = fd >= 0 && fsync(fd) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return is_flushed;
}

/* A copy has no page that LMDB does not find, and new numbers on all others: nobody could see any more that something is
 * missing, or get it from the old pages (storage/lmdb/remains.h). So what is damaged is left to the node, which looks at all of it
 * when it starts. */
static enum sg_err is_whole_store(const char *dir, struct why why)
{
    static const char advice[] = "start its node once to repair the store";
    struct lmdb_pages pages;
    char suspect[PATH_MAX];
    char text[256];
    if (!lmdb_join_path(suspect, dir, LMDB_SUSPECT_NAME)) {
        return explain(why, dir, DATA_NAME, mdb_strerror(ENAMETOOLONG), SG_IO);
    }
    if (access(suspect, F_OK) == 0) {
        return explain(why, dir, LMDB_SUSPECT_NAME, advice, SG_CORRUPT);
    }
    enum sg_err err = lmdb_pages_open(dir, &pages, why.text, why.size);
    if (err != SG_OK) {
        return err;
    }
    err = lmdb_pages_check(&pages, text, sizeof text);
    lmdb_pages_close(&pages);
    if (err != SG_OK) {
        lmdb_suspect(&(struct lmdb_place){.name = dir, .suspect = suspect});
        (void)snprintf(why.text, why.size, "%s/" DATA_NAME ": %s: %s", dir, text, advice);
    }
    return err == SG_OK ? SG_OK : SG_CORRUPT;
}

static int copy_compact(const char *dir, const char *to)
{
    MDB_env *env;
    int rc = mdb_env_create(&env);
    if (rc != 0) {
        return rc;
    }
    rc = mdb_env_set_maxdbs(env, KV_TABLES);
    rc = rc != 0 ? rc : mdb_env_open(env, dir, MDB_RDONLY | MDB_NOTLS, 0600);
    rc = rc != 0 ? rc : mdb_env_copy2(env, to, MDB_CP_COMPACT);
    mdb_env_close(env);
    return rc;
}

/* LMDB makes the copy for everybody, and for whoever asks: who has a node's disk mended is root as a rule, and the node
 * is not. */
static int keep_owner(const char *old, const char *new)
{
    struct stat was;
    struct stat is;
    bool is_done =
        stat(old, &was) == 0 && stat(new, &is) == 0 && chmod(new, was.st_mode & 0777) == 0 &&
        ((was.st_uid == is.st_uid && was.st_gid == is.st_gid) || chown(new, was.st_uid, was.st_gid) == 0);
    return is_done ? 0 : errno;
}

/* Transactions begin at 1 again. Who still reads the old file has a table of readers that tells another number, by which
 * the next writer would take the wrong one of the two ends, an empty one: so that table goes with the old file. */
static int take_place(const char *dir, const char *new, const char *old)
{
    char readers[PATH_MAX];
    bool is_done = lmdb_join_path(readers, dir, READERS_NAME) && flush_path(new) && rename(new, old) == 0 &&
                   (unlink(readers) == 0 || errno == ENOENT) && flush_path(dir);
    return is_done ? 0 : errno;
}

static uint64_t size_of(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 ? (uint64_t)st.st_size : 0;
}

enum sg_err lmdb_kv_compact(const char *dir, uint64_t *before_bytes, uint64_t *after_bytes, char *why_text,
                            size_t why_size)
{
    struct why why = {why_text, why_size};
    struct lmdb_lock *lock;
    char old[PATH_MAX];
    char new[PATH_MAX];
    char place[PATH_MAX];
    if (!lmdb_join_path(old, dir, DATA_NAME) || !lmdb_join_path(place, dir, COMPACT_NAME) ||
        !lmdb_join_path(new, dir, COMPACT_NAME "/" DATA_NAME)) {
        return explain(why, dir, DATA_NAME, mdb_strerror(ENAMETOOLONG), SG_IO);
    }
    if (access(old, F_OK) != 0) {
        return explain(why, dir, DATA_NAME, mdb_strerror(errno), SG_NOTFOUND);
    }
    enum sg_err err = lmdb_lock_take(dir, LMDB_LOCK_NAME, true, &lock, why_text, why_size);
    if (err != SG_OK) {
        return err;
    }
    err = is_whole_store(dir, why);
    if (err != SG_OK) {
        lmdb_lock_release(lock);
        return err;
    }
    (void)unlink(new); /* What an earlier try left. */
    int rc = mkdir(place, 0700) != 0 && errno != EEXIST ? errno : 0;
    rc = rc != 0 ? rc : copy_compact(dir, place);
    *before_bytes = size_of(old);
    *after_bytes = size_of(new);
    rc = rc != 0 ? rc : keep_owner(old, new);
    rc = rc != 0 ? rc : take_place(dir, new, old);
    if (rc != 0) {
        err = explain_mdb(why, dir, rc);
    }
    (void)unlink(new);
    (void)rmdir(place);
    lmdb_lock_release(lock);
    return err;
}
