/* What a shard's leader is doing with files, as its status shows it. */
#ifndef SHARD_UPLOAD_STATUS_H
#define SHARD_UPLOAD_STATUS_H

#include <stdatomic.h>
#include <stdint.h>

#include "proto/base/limits.h"

struct shard_upload_status {
    uint64_t file;                         /* 0: the endpoint is probed. */
    char stream[STREAM_NAME_SIZE_MAX + 1]; /* Whose way to the bank it is; "": the shard's own. */
    const char *step;                      /* As in docs/design/upload.md: "claim", "witness", "put", ... */
    uint32_t tries;                        /* Failures in a row. */
    const char *last_error;                /* Of the bank; "" when none. */
    uint64_t sent_bytes;                   /* Of the file, to the bank's server, by this attempt. */
    uint64_t size_bytes;                   /* Of the file. */
    int64_t next_try_ms;                   /* Wall clock; 0: now. */
};

/* Of all files that should go out and have not yet. */
struct shard_upload_totals {
    uint64_t files_count, sent_bytes, size_bytes;
};

/* What the shards of a node share: bytes of files in memory, and the pace of probes. Any thread. */
struct shard_memory {
    _Atomic uint64_t uploads;                /* On their way to banks that answer. */
    _Atomic uint64_t copies;                 /* To the audit directory: they hold up no upload. */
    _Atomic uint64_t banks[NODE_BANK_PARTS]; /* On their way to banks, by a hash of the bank's place. */
    _Atomic uint64_t probed_ms; /* Monotonic: the turn of the newest probe that no file waits for. */
};

#endif
