#include "supervisor/banks/directory/directory_mount.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#define READ_BYTES 4096

static const struct directory_mount nothing_known = {BANK_CLASS_FULL, ""};

/* Renaming copies there and deletes: another leader may find both names, or half a file. */
static const char *const object_stores[] = {"fuse.s3fs",     "fuse.mount-s3", "fuse.mountpoint-s3",
                                            "fuse.goofys",   "fuse.gcsfuse",  "fuse.rclone",
                                            "fuse.blobfuse", "fuse.blobfuse2"};

static struct span next_word(struct span *line, char end)
{
    const uint8_t *at = line->n > 0 ? memchr(line->p, end, line->n) : NULL;
    struct span word = span_of(line->p, at == NULL ? line->n : (size_t)(at - line->p));
    size_t gone = at == NULL ? line->n : word.n + 1;
    *line = span_of(line->p + gone, line->n - gone);
    return word;
}

/* "pos" is how the kernel writes positive. Without attributes in the cache names are asked for, too. */
static bool is_caching_absence(struct span options)
{
    while (options.n > 0) {
        struct span option = next_word(&options, ',');
        if (span_is(option, "lookupcache=pos") || span_is(option, "lookupcache=positive") ||
            span_is(option, "lookupcache=none") || span_is(option, "noac")) {
            return false;
        }
    }
    return true;
}

static struct directory_mount judge(struct span type, struct span options)
{
    for (size_t i = 0; i < sizeof object_stores / sizeof object_stores[0]; i++) {
        if (span_is(type, object_stores[i])) {
            return (struct directory_mount){
                BANK_CLASS_HOLD, "the file system is an object store, where a rename is a copy and is not "
                                 "atomic, so an interrupted upload may need an operator's decision"};
        }
    }
    if ((span_is(type, "nfs") || span_is(type, "nfs4")) && is_caching_absence(options)) {
        return (struct directory_mount){BANK_CLASS_FULL,
                                        "NFS caches failed lookups, so a node may miss a file that another "
                                        "node wrote. Mount it with lookupcache=positive on every node"};
    }
    return nothing_known;
}

/* "36 35 0:52 / /mount options optional... - type source options" */
struct directory_mount directory_mount_judge(struct span mountinfo, dev_t device)
{
    char wanted[32];
    (void)snprintf(wanted, sizeof wanted, "%u:%u", major(device), minor(device));
    while (mountinfo.n > 0) {
        struct span line = next_word(&mountinfo, '\n');
        (void)next_word(&line, ' ');
        (void)next_word(&line, ' ');
        if (!span_is(next_word(&line, ' '), wanted)) {
            continue;
        }
        while (line.n > 0 && !span_is(next_word(&line, ' '), "-")) {
        }
        struct span type = next_word(&line, ' ');
        (void)next_word(&line, ' ');
        return judge(type, line);
    }
    return nothing_known;
}

struct directory_mount directory_mount_of(int dir)
{
    struct directory_mount found = nothing_known;
    struct bytes text = BYTES_NONE;
    struct stat st;
    FILE *f = fopen("/proc/self/mountinfo", "re");
    if (f == NULL) {
        return found;
    }
    for (size_t got = 1; got > 0 && text.n < MOUNTINFO_MAX_BYTES;) {
        got = fread(bytes_extend(&text, READ_BYTES), 1, READ_BYTES, f);
        text.n -= READ_BYTES - got;
    }
    if (fstat(dir, &st) == 0) {
        found = directory_mount_judge(span_bytes(&text), st.st_dev);
    }
    bytes_release(&text);
    (void)fclose(f);
    return found;
}
