#include "supervisor/machine/machine.h"

#include <errno.h>
#include <linux/magic.h>
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/timex.h>
#include <sys/vfs.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/mem.h"
#include "supervisor/base/zoneinfo.h"
#include "supervisor/config/text_file.h"
#include "supervisor/machine/disk.h"
#include "supervisor/net/tls.h"

#define PATH_SIZE (ADDRESS_SIZE_MAX + 64)
#define MIB (1u << 20)
#define DAY_S 86400
#define RENEW_CERTIFICATE                                                                              \
    "Create a new one with 'shardgate init DIR --certificate node/NAME'; the node loads it without a " \
    "restart"

/* --- The data directory ------------------------------------------------------------------------- */

/* The directory, or where it will be made: the nearest one above that is there. */
static void nearest(const char *dir, char out[PATH_SIZE])
{
    (void)snprintf(out, PATH_SIZE, "%s", dir);
    while (access(out, F_OK) != 0 && errno == ENOENT) {
        char *slash = strrchr(out, '/');
        if (slash == NULL) {
            (void)snprintf(out, PATH_SIZE, ".");
            return;
        }
        if (slash == out) { /* The root is there. */
            slash[1] = '\0';
            return;
        }
        *slash = '\0';
    }
}

static bool is_shared(const struct stat *st)
{
    return (st->st_mode & (S_IWGRP | S_IWOTH)) != 0;
}

static void warn_of_shared_directory(const char *dir, struct findings *out)
{
    findings_add(out, FINDING_WARN, "data directory",
                 "%s: other users can write to the data directory, so they could change payments. Run 'chmod "
                 "700' on it.",
                 dir);
}

static void look_at_directory(const struct node_config *c, const char *there, struct findings *out)
{
    const char *dir = c->data_dir;
    struct stat st;

    if (stat(there, &st) != 0) {
        findings_add(out, FINDING_FAIL, "data directory", "%s: %s. Create the directory, or change data_dir",
                     there, strerror(errno));
    } else if (!S_ISDIR(st.st_mode)) {
        findings_add(out, FINDING_FAIL, "data directory", "%s is not a directory. Change data_dir", there);
    } else if (access(there, W_OK | X_OK) != 0) {
        findings_add(out, FINDING_FAIL, "data directory",
                     "%s is not writable by this user. Run 'chown' to give it to the user that runs "
                     "shardgated, and run this check as that user",
                     there);
    } else if (strcmp(dir, there) != 0) {
        findings_add(out, FINDING_OK, "data directory", "%s does not exist yet, but can be created", dir);
    } else if (is_shared(&st) && c->is_legacy) {
        warn_of_shared_directory(dir, out);
    } else if (is_shared(&st)) {
        findings_add(out, FINDING_FAIL, "data directory",
                     "%s is writable by other users, so the node will not start. Run 'chmod 700' on it", dir);
    } else if ((st.st_mode & (S_IRWXG | S_IRWXO)) != 0) {
        findings_add(out, FINDING_WARN, "data directory",
                     "%s is accessible to other users, and it contains all payments. Run 'chmod 700' on it",
                     dir);
    } else {
        findings_add(out, FINDING_OK, "data directory", "%s", dir);
    }
}

/* A store maps its file into memory and trusts that a flush is one, and that a lock keeps others out. */
static void look_at_file_system(const char *there, struct findings *out)
{
    static const struct {
        long type;
        enum finding_state state;
        const char *name, *why;
    } known[] = {
        {EXT4_SUPER_MAGIC, FINDING_OK, "ext4", ""},
        {XFS_SUPER_MAGIC, FINDING_OK, "xfs", ""},
        {BTRFS_SUPER_MAGIC, FINDING_WARN, "btrfs",
         ", where copy-on-write slows the store down over time. Run 'chattr +C' on the empty directory, or "
         "use ext4 or xfs"},
        {TMPFS_MAGIC, FINDING_FAIL, "tmpfs",
         ", which is erased at reboot. A node that loses its data cannot vote again. Use a disk"},
        {RAMFS_MAGIC, FINDING_FAIL, "ramfs",
         ", which is erased at reboot. A node that loses its data cannot vote again. Use a disk"},
        {NFS_SUPER_MAGIC, FINDING_FAIL, "nfs",
         ", a network file system, which will eventually corrupt the store. Use a local disk"},
        {SMB2_SUPER_MAGIC, FINDING_FAIL, "smb",
         ", a network file system, which will eventually corrupt the store. Use a local disk"},
        {CIFS_SUPER_MAGIC, FINDING_FAIL, "cifs",
         ", a network file system, which will eventually corrupt the store. Use a local disk"},
        {OVERLAYFS_SUPER_MAGIC, FINDING_WARN, "overlayfs",
         ", which is deleted with the container. Mount a volume for data_dir"},
        {FUSE_SUPER_MAGIC, FINDING_WARN, "fuse", ", where fsync may not be durable. Use a local disk"},
    };
    struct statfs fs;

    if (statfs(there, &fs) != 0) {
        findings_add(out, FINDING_FAIL, "file system", "%s: %s", there, strerror(errno));
        return;
    }
    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if ((unsigned long)fs.f_type == (unsigned long)known[i].type) {
            findings_add(out, known[i].state, "file system", "%s is on %s%s", there, known[i].name,
                         known[i].why);
            return;
        }
    }
    findings_add(out, FINDING_OK, "file system",
                 "%s is on an unrecognized file system (type %lx). Make sure that it is a local disk with a "
                 "durable fsync",
                 there, (unsigned long)fs.f_type);
}

static void look_at_room(const char *there, struct findings *out)
{
    struct statvfs fs;

    if (statvfs(there, &fs) != 0) {
        return; /* The file system has said why. */
    }
    unsigned long long free_bytes = (unsigned long long)fs.f_bavail * fs.f_frsize;
    unsigned long long free_mib = free_bytes / MIB;
    if (free_bytes < STORE_FREE_SPACE_MIN_BYTES) {
        findings_add(
            out, FINDING_FAIL, "free space",
            "%llu MiB free. No payments are accepted below %llu MiB. Free up space, or use a larger disk",
            free_mib, STORE_FREE_SPACE_MIN_BYTES / MIB);
    } else if (free_bytes < STORE_FREE_SPACE_WARN_BYTES) {
        findings_add(out, FINDING_WARN, "free space",
                     "%llu MiB free. No payments are accepted below %llu MiB. Free up space soon", free_mib,
                     STORE_FREE_SPACE_MIN_BYTES / MIB);
    } else {
        findings_add(out, FINDING_OK, "free space", "%llu MiB free", free_mib);
    }
}

static void look_at_flushes(const char *there, struct findings *out)
{
    struct disk_pace pace;
    char why[PATH_SIZE + 128];

    if (disk_measure(there, FLUSH_LOOK_MS, FLUSH_LOOK_COUNT, &pace, why, sizeof why) != SG_OK) {
        findings_add(out, FINDING_FAIL, "disk flush", "%s. The node cannot store data there", why);
        return;
    }
    double p50 = (double)pace.p50_us / 1000;
    double worst = (double)pace.max_us / 1000;
    if (pace.p50_us >= FLUSH_SLOW_US || pace.max_us >= SLOW_MS * 1000ull) {
        findings_add(out, FINDING_WARN, "disk flush",
                     "median %.1f ms, maximum %.1f ms. Every payment waits for a flush on two nodes. Use a "
                     "dedicated SSD with power-loss protection. 'shardgate bench disk' runs a longer test",
                     p50, worst);
    } else if (pace.p50_us < FLUSH_UNREAL_US) {
        findings_add(
            out, FINDING_OK, "disk flush",
            "median %.3f ms, maximum %.1f ms. A disk this fast either has power-loss protection or ignores "
            "flushes, which can lose payments in a power failure. Check the disk's specifications",
            p50, worst);
    } else {
        findings_add(out, FINDING_OK, "disk flush", "median %.1f ms, maximum %.1f ms", p50, worst);
    }
}

/* What the lanes' files may grow to, and how far that is. */
static void look_at_stores(const struct node_config *c, struct findings *out)
{
    unsigned long long used = 0;

    for (size_t i = 0; i < c->lanes + c->own_lanes; i++) {
        char path[PATH_SIZE];
        struct stat st;
        (void)snprintf(path, sizeof path, "%s/lane-%zu/data.mdb", c->data_dir, i);
        unsigned long long bytes = stat(path, &st) == 0 ? (unsigned long long)st.st_blocks * 512 : 0;
        used = bytes > used ? bytes : used;
    }
    unsigned percent = (unsigned)(used * 100 / c->map_size_bytes);
    if (used == 0) {
        findings_add(out, FINDING_OK, "store", "not created yet");
    } else if (percent >= STORE_FULL_WARN_PERCENT) {
        findings_add(out, FINDING_WARN, "store",
                     "a lane's store uses %u%% of map_size, and it accepts no more data at 100%%. Raise "
                     "map_size in the node file and restart the node",
                     percent);
    } else {
        findings_add(out, FINDING_OK, "store", "%llu MiB, %u%% of map_size", used / MIB, percent);
    }
}

/* Whoever takes backups of this directory leaves this file behind, whose time says when. */
static void look_at_backup(const struct node_config *c, struct findings *out)
{
    char path[PATH_SIZE];
    struct stat st;

    (void)snprintf(path, sizeof path, "%s/last-backup", c->data_dir);
    if (stat(path, &st) != 0) {
        return;
    }
    long long days = (long long)(time(NULL) - st.st_mtime) / DAY_S;
    if (days >= BACKUP_OLD_DAYS) {
        findings_add(out, FINDING_WARN, "backup",
                     "the last backup is %lld days old, so losing the cluster's machines would lose all "
                     "newer data. Take one with 'shardgate backup take --data-dir DIR --out DIR'",
                     days);
    } else {
        findings_add(out, FINDING_OK, "backup", "the last backup is %lld day%s old", days,
                     days == 1 ? "" : "s");
    }
}

/* --- The machine ------------------------------------------------------------------------------------ */

static void look_at_clock(struct findings *out)
{
    struct timex t = {.modes = 0};
    int state = adjtimex(&t);

    if (state < 0) {
        findings_add(out, FINDING_WARN, "clock", "cannot determine whether the clock is synchronized: %s",
                     strerror(errno));
    } else if (state == TIME_ERROR || (t.status & STA_UNSYNC) != 0) {
        findings_add(out, FINDING_WARN, "clock",
                     "not synchronized by a time service. A node with clock skew cannot close windows or be "
                     "leader. Install chrony, and check it with 'chronyc tracking'");
    } else {
        findings_add(out, FINDING_OK, "clock", "synchronized by a time service, maximum error %.1f ms",
                     (double)t.maxerror / 1000);
    }
}

static void look_at_limits(const struct node_config *c, struct findings *out)
{
    struct rlimit files;
    struct rlimit memory;
    unsigned long long maps = (unsigned long long)(c->lanes + c->own_lanes) * c->map_size_bytes;

    if (getrlimit(RLIMIT_NOFILE, &files) != 0 || getrlimit(RLIMIT_AS, &memory) != 0) {
        findings_add(out, FINDING_WARN, "limits", "cannot read the resource limits: %s", strerror(errno));
    } else if (memory.rlim_cur != RLIM_INFINITY && memory.rlim_cur < maps) {
        findings_add(out, FINDING_FAIL, "limits",
                     "the address space limit is %llu MiB, but the stores map %llu MiB of virtual memory. "
                     "Use 'ulimit -v unlimited', LimitAS=infinity, or a smaller map_size",
                     (unsigned long long)memory.rlim_cur / MIB, maps / MIB);
    } else if (files.rlim_max < DESCRIPTORS_KEPT + CLIENT_CONNECTIONS_MAX) {
        findings_add(out, FINDING_WARN, "limits",
                     "the open file limit is %llu, so the node can serve fewer than %d clients. Raise it to "
                     "%d ('ulimit -Hn', LimitNOFILE=)",
                     (unsigned long long)files.rlim_max, CLIENT_CONNECTIONS_MAX, DESCRIPTORS_WANTED);
    } else {
        findings_add(out, FINDING_OK, "limits", "the open file limit is %llu",
                     (unsigned long long)files.rlim_max);
    }
}

static void look_at_zones(struct findings *out)
{
    if (zoneinfo_get(NULL, span_str("America/New_York")) == NULL) {
        findings_add(out, FINDING_FAIL, "time zones",
                     "the time zone America/New_York, which bank cutoffs use, is not installed. Install the "
                     "tzdata package");
    } else {
        findings_add(out, FINDING_OK, "time zones", "America/New_York is installed");
    }
}

static void warn_of_clear(const struct node_config *c, struct findings *out)
{
    findings_add(out, FINDING_WARN, "certificate",
                 "payments and passwords cross the network unencrypted, because the node file %s. Set tls "
                 "with certificates from 'shardgate init'.",
                 c->insecure ? "sets 'insecure: yes'" : "does not set tls");
}

static void look_at_node_file(const struct node_config *c, struct findings *out)
{
    char why[FINDING_SIZE];
    if (!text_file_is_guarded(c->path, why, sizeof why)) {
        findings_add(out, c->is_legacy ? FINDING_WARN : FINDING_FAIL, "node file", "%s", why);
    }
}

static void look_at_certificate(const struct node_config *c, struct findings *out)
{
    const struct tls_config *t = &c->tls;
    const struct tls_files files = {
        .cert = t->cert, .key = t->key, .ca = t->ca, .crl = t->crl[0] == '\0' ? NULL : t->crl};
    struct tls_identity *identity = NULL;
    char why[TLS_WHY_SIZE];

    if (c->is_open && !c->insecure) {
        warn_of_clear(c, out);
        return;
    }
    if (t->cert[0] == '\0') {
        findings_add(out, FINDING_OK, "certificate",
                     "none; connections are unencrypted, because the node file does not set tls");
        return;
    }
    if (tls_identity_load(&files, &identity, why, sizeof why) != SG_OK) {
        findings_add(out, FINDING_FAIL, "certificate", "%s", why);
        return;
    }
    long long days = ((long long)tls_identity_expires_s(identity) - (long long)time(NULL)) / DAY_S;
    tls_identity_unref(identity);
    if (days < 0) {
        findings_add(out, FINDING_FAIL, "certificate",
                     "has expired, so other nodes reject this node. " RENEW_CERTIFICATE);
    } else if (days < CERTIFICATE_WARN_DAYS) {
        findings_add(out, FINDING_WARN, "certificate",
                     "expires in %lld day%s, and other nodes will then reject this node. " RENEW_CERTIFICATE,
                     days, days == 1 ? "" : "s");
    } else {
        findings_add(out, FINDING_OK, "certificate", "valid for %lld days", days);
    }
}

void machine_look(const struct node_config *c, struct findings *out)
{
    char there[PATH_SIZE];

    nearest(c->data_dir, there);
    look_at_directory(c, there, out);
    look_at_file_system(there, out);
    look_at_room(there, out);
    look_at_flushes(there, out);
    look_at_stores(c, out);
    look_at_backup(c, out);
    look_at_clock(out);
    look_at_limits(c, out);
    look_at_zones(out);
    look_at_certificate(c, out);
    look_at_node_file(c, out);
}

void machine_look_at_safety(const struct node_config *c, struct findings *out)
{
    struct stat st;
    if (c->is_open) {
        warn_of_clear(c, out);
    }
    if (stat(c->data_dir, &st) == 0 && is_shared(&st)) {
        warn_of_shared_directory(c->data_dir, out);
    }
    look_at_node_file(c, out);
}

void machine_tell(const void *impl,
                  void (*found)(void *to, const char *state, const char *check, const char *text), void *to)
{
    struct findings *f = mem_zalloc(1, sizeof *f);
    machine_look(impl, f);
    for (size_t i = 0; i < f->count; i++) {
        found(to, finding_state_name(f->rows[i].state), f->rows[i].check, f->rows[i].text);
    }
    mem_free(f);
}
