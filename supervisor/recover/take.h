/* Taking a backup: the groups of one data directory into an archive.
 *
 * Each group is read in one transaction, so its rows are those of one applied index, and what the log has behind that comes
 * along: it may be committed, and has to be taken for that. Of two groups one may be further than the other: they share
 * nothing. A replica that is damaged, or does not believe its rows, is told of and is no source. */
#ifndef SUPERVISOR_RECOVER_TAKE_H
#define SUPERVISOR_RECOVER_TAKE_H

#include "storage/kv.h"
#include "supervisor/recover/archive.h"

/* Where the groups are read. */
struct take_source {
    size_t lanes_count;
    /* A lane's store, or a view of it, and a transaction that sees what is to be taken. SG_NOTFOUND: it is not there. SG_IO,
     * SG_CORRUPT, SG_BUSY: why. */
    enum sg_err (*open)(void *impl, size_t lane, struct kv **kv, struct kv_txn **txn, char *why,
                        size_t why_size);
    void (*close)(void *impl);
    void *impl;
    /* Somebody writes there, and opening it costs nothing: it is closed and opened again between two groups, as no page that a
     * reader might want is used again meanwhile, and the store would grow for as long as all of it takes. */
    bool is_live;
};
struct take_options {
    const struct take_source *source;
    const char *path; /* Of the file; or a directory, in which it gets a name by cluster, node and time. */
    struct keyring *
        keys; /* With the cluster's key-encryption key; gets the keys that this opens. NULL: in clear, if the cluster
                            * has no keys. */
    int64_t now_ms;
    bool is_stopped; /* Nobody runs on the stores. */
};
struct take_result {
    char path[ADDRESS_SIZE_MAX + 1 + 192];
    struct archive_head head;
    size_t groups, damaged;
    unsigned lost_lane; /* One that has groups is not there, or empty, and they are not counted; 0: none. */
    uint64_t rows;
    char why[ARCHIVE_WHY_SIZE]; /* Of the first that is damaged. */
};
/* SG_OK, with damaged groups, too: then out->damaged, out->lost_lane. SG_NOKEY: the cluster has keys, and this is not theirs. SG_NOTFOUND: no
 * cluster has begun here. SG_EXISTS, SG_IO, SG_CORRUPT (a store can't be read). Unless SG_OK there is no file. why. */
MUST_USE enum sg_err take_all(const struct take_options *o, struct take_result *out, char *why,
                              size_t why_size);
/* The lanes in which groups count, a bit each, by the first lane's store. Others are left over from a start with more of
 * them. SG_NOTFOUND: no node has run on it. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err take_used_lanes(struct kv *kv, struct kv_txn *txn, uint32_t *out);
/* Of the store of such a lane: it was made in place of one that was lost, by a node that then refused to start. */
bool take_is_blank(struct kv *kv, struct kv_txn *txn);
/* A whole one of this directory was taken: 'doctor' tells when the last one was (supervisor/machine). */
void take_note(const char *data_dir);

#endif
