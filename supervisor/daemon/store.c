#include "supervisor/daemon/store.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/logger.h"
#include "shard/engine/group.h"
#include "storage/journal/file_disk.h"
#include "storage/lmdb/lmdb_lock.h"
#include "storage/lmdb/lmdb_trap.h"
#include "storage/lmdb/remains.h"
#include "supervisor/node/cluster/identity.h"

#define DATA_NAME "data.mdb" /* LMDB's names. */
#define READERS_NAME "lock.mdb"
#define OLD_NAME "damaged.mdb"
#define NEW_DIR "anew"
#define WHY_SIZE 256

struct names {
    char data[PATH_MAX], readers[PATH_MAX], old[PATH_MAX], suspect[PATH_MAX], distrusted[PATH_MAX];
    char new_dir[PATH_MAX], new_data[PATH_MAX];
};

static bool names_make(const char *dir, struct names *out)
{
    int n = snprintf(out->new_data, PATH_MAX, "%s/%s/%s", dir, NEW_DIR, DATA_NAME); /* The longest. */
    (void)snprintf(out->data, PATH_MAX, "%s/%s", dir, DATA_NAME);
    (void)snprintf(out->readers, PATH_MAX, "%s/%s", dir, READERS_NAME);
    (void)snprintf(out->old, PATH_MAX, "%s/%s", dir, OLD_NAME);
    (void)snprintf(out->suspect, PATH_MAX, "%s/%s", dir, LMDB_SUSPECT_NAME);
    (void)snprintf(out->distrusted, PATH_MAX, "%s/%s", dir, LMDB_DISTRUST_NAME);
    (void)snprintf(out->new_dir, PATH_MAX, "%s/%s", dir, NEW_DIR);
    return n < PATH_MAX;
}

static enum sg_err failed(const char *path, char *why, size_t why_size)
{
    char text[128];
    if (strerror_r(errno, text, sizeof text) != 0) {
        text[0] = '\0';
    }
    (void)snprintf(why, why_size, "%s: %s", path, text);
    return SG_IO;
}

/* --- The new one ------------------------------------------------------------------------ */

/* Every group as one whose log was damaged: it has promised what its remains say, has
 * nothing, and gets all from the others before it votes freely (shard/engine/salvage.c). */
static enum sg_err groups_write(struct kv *kv, struct kv_txn *txn, const struct remains *r,
                                const char *damage)
{
    char text[WHY_SIZE + 64];
    enum sg_err err = SG_OK;
    (void)snprintf(text, sizeof text, "the store was damaged and was recreated: %s", damage);
    for (size_t i = 0; err == SG_OK && i < r->count; i++) {
        const struct group_known known = {.last_index = r->groups[i].last};
        err = group_salvage(kv, txn, r->groups[i].id, &known, text);
    }
    return err;
}

/* Without them the directory would pass for a new one, which has promised nothing. The
 * catalog is there from the moment on that the cluster is formed. */
static enum sg_err names_check(struct kv *kv, struct kv_txn *txn, const struct remains *r, char *why,
                               size_t why_size)
{
    struct span value;
    bool has_catalog = r->count > 0 && r->groups[0].id == 0;
    enum sg_err err = meta_get(kv, txn, META_IDENTITY, &value);
    err = err == SG_OK && has_catalog ? meta_get(kv, txn, META_MEMBERS, &value) : err;
    if (err == SG_NOTFOUND) {
        (void)snprintf(why, why_size,
                       "the store is damaged, and the data directory's identity cannot be read. Treat this "
                       "node as one that lost its disk: see 'shardgate help nodes replace'");
        return SG_CORRUPT;
    }
    return err;
}

static enum sg_err fill(const struct lmdb_pages *old, struct disk *journal, struct kv *kv, const char *damage,
                        size_t *groups_count, char *why, size_t why_size)
{
    struct remains remains;
    struct kv_txn *txn;
    enum sg_err err = kv_begin(kv, true, &txn);
    if (err != SG_OK) {
        (void)snprintf(
            why, why_size,
            "cannot write to the new store that replaces the damaged one. Check the disk and its free space");
        return err;
    }
    err = remains_copy(old, journal, kv, txn, &remains, why, why_size);
    err = err == SG_OK ? names_check(kv, txn, &remains, why, why_size) : err;
    if (err == SG_OK) {
        (void)snprintf(
            why, why_size,
            "cannot write to the new store that replaces the damaged one. Check the disk and its free space");
        err = groups_write(kv, txn, &remains, damage);
    }
    *groups_count = remains.count;
    remains_release(&remains);
    if (err != SG_OK) {
        kv_abort(kv, txn);
        return err;
    }
    return kv_commit(kv, txn);
}

/* What an earlier try left is in nobody's way. */
static enum sg_err make_new(const struct names *names, const struct lmdb_options *options,
                            const struct lmdb_pages *old, const char *damage, size_t *groups_count, char *why,
                            size_t why_size)
{
    struct lmdb_options new_options = *options;
    struct disk journal;
    struct kv kv;
    if (unlink(names->new_data) != 0 && errno != ENOENT) {
        return failed(names->new_data, why, why_size);
    }
    enum sg_err err = file_disk_open(options->dir, JOURNAL_NAME, true, &journal, why, why_size);
    bool has_journal = err == SG_OK;
    if (!has_journal && err != SG_NOTFOUND) {
        return err;
    }
    new_options.dir = names->new_dir;
    err = lmdb_kv_open(&new_options, &kv, why, why_size);
    if (err == SG_OK) {
        err = fill(old, has_journal ? &journal : NULL, &kv, damage, groups_count, why, why_size);
        kv_close(&kv);
    }
    if (has_journal) {
        journal.ops->close(journal.impl);
    }
    return err;
}

/* --- Taking the old one's place ----------------------------------------------------------- */

static enum sg_err sync_names(const char *dir, char *why, size_t why_size)
{
    int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0 || fsync(fd) != 0) {
        enum sg_err err = failed(dir, why, why_size);
        if (fd >= 0) {
            (void)close(fd);
        }
        return err;
    }
    (void)close(fd);
    return SG_OK;
}

/* At each moment one of the two whole files has the name. Readers of the old one keep it,
 * and their table with it. */
static enum sg_err exchange(const char *dir, const struct names *names, char *why, size_t why_size)
{
    if (unlink(names->old) != 0 && errno != ENOENT) {
        return failed(names->old, why, why_size);
    }
    if (link(names->data, names->old) != 0) {
        return failed(names->old, why, why_size);
    }
    if (rename(names->new_data, names->data) != 0) {
        return failed(names->new_data, why, why_size);
    }
    if (unlink(names->readers) != 0 && errno != ENOENT) {
        return failed(names->readers, why, why_size);
    }
    return sync_names(dir, why, why_size);
}

/* --- Is it damaged? ------------------------------------------------------------------------- */

/* SG_OK: the store may be opened, as it was or anew. */
static enum sg_err mend(const struct lmdb_options *options, const struct names *names, const char *node,
                        bool is_suspect, char *why, size_t why_size)
{
    struct log_scope scope = {.node = node};
    struct lmdb_pages pages;
    char damage[WHY_SIZE];
    size_t groups_count = 0;
    enum sg_err err = lmdb_pages_open(options->dir, &pages, why, why_size);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err; /* A new directory. */
    }
    err = is_suspect ? lmdb_pages_check(&pages, damage, sizeof damage)
                     : lmdb_pages_check_ends(&pages, damage, sizeof damage);
    if (err == SG_OK && is_suspect && access(names->distrusted, F_OK) == 0) {
        /* The others have all that it had (supervisor/node/lane/lane.c). */
        (void)snprintf(damage, sizeof damage,
                       "the database (LMDB) reported damage, although all its pages passed the check");
        err = SG_CORRUPT;
    }
    if (err == SG_UNKNOWN) { /* Opened as it is, what is missing reads as damage. */
        LOG(STORE_DAMAGED, &scope, "store=%s why=%s", options->name, LOG_TEXT(damage));
        err = SG_OK;
    }
    if (err == SG_CORRUPT) {
        LOG(STORE_DAMAGED, &scope, "store=%s why=%s", options->name, LOG_TEXT(damage));
        err = make_new(names, options, &pages, damage, &groups_count, why, why_size);
        if (err == SG_OK) {
            err = exchange(options->dir, names, why, why_size);
        }
        if (err == SG_OK) {
            LOG(STORE_MADE_ANEW, &scope, "store=%s groups=%zu old=%s", options->name, groups_count,
                LOG_TEXT(names->old));
        }
    }
    lmdb_pages_close(&pages);
    return err;
}

/* is_suspect: all of it was looked at. */
static enum sg_err look(const struct lmdb_options *options, const struct names *names, const char *node,
                        bool is_suspect, char *why, size_t why_size)
{
    struct lmdb_lock *lock;
    if (access(names->data, F_OK) != 0) {
        return SG_OK;
    }
    enum sg_err err = lmdb_lock_take(options->dir, LMDB_LOCK_NAME, true, &lock, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    err = mend(options, names, node, is_suspect, why, why_size);
    if (err == SG_OK && unlink(names->distrusted) != 0 && errno != ENOENT) {
        err = failed(names->distrusted, why, why_size);
    }
    if (err == SG_OK && is_suspect && unlink(names->suspect) != 0) {
        err = failed(names->suspect, why, why_size);
    }
    lmdb_lock_release(lock);
    return err;
}

enum sg_err store_open(const struct lmdb_options *options, const char *node, struct kv *out,
                       struct disk *journal, char *why, size_t why_size)
{
    struct names names;
    if (!names_make(options->dir, &names)) {
        (void)snprintf(why, why_size,
                       "%.80s...: the path is too long. Set a shorter data_dir in the node file",
                       options->dir);
        return SG_IO;
    }
    bool is_suspect = access(names.suspect, F_OK) == 0;
    enum sg_err err = look(options, &names, node, is_suspect, why, why_size);
    if (err == SG_OK) {
        err = lmdb_kv_open(options, out, why, why_size);
    }
    if (err == SG_CORRUPT && !is_suspect && access(names.suspect, F_OK) == 0) {
        /* LMDB has just met something that it never writes. */
        is_suspect = true;
        err = look(options, &names, node, is_suspect, why, why_size);
        err = err == SG_OK ? lmdb_kv_open(options, out, why, why_size) : err;
    }
    if (err == SG_OK) {
        out->was_looked_at = is_suspect;
        err = file_disk_open(options->dir, JOURNAL_NAME, false, journal, why, why_size);
        if (err != SG_OK) {
            kv_close(out);
        }
    }
    return err;
}
