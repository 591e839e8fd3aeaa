/* Copies of what went to the bank, in a directory of this node. Private to shard/.
 *
 * Every replica keeps the bytes and the record of each file anyway; an auditor wants them
 * where no program of ours has to run. So each replica whose node has an audit_dir copies
 * the files that have ended as uploaded there, with a record of who sent them, when and on
 * what evidence: `sent/<ABA>-<number>-<name>` and the same with `.record`.
 *
 * It reads the replicated events and remembers how far it has come, so nothing is left out
 * by a restart, and a directory that is named later gets all there is. It goes the way of
 * requests to banks, because a directory may hang: it then holds a worker of its own and
 * nothing else. What fails is tried again for ever, and said in status and log; no payment
 * waits for it. */
#ifndef SHARD_REPLICA_AUDITOR_H
#define SHARD_REPLICA_AUDITOR_H

#include <stdatomic.h>

#include "proto/base/loop.h"
#include "shard/ports/bank.h"
#include "storage/writer.h"

struct auditor;

struct auditor_options {
    struct loop *loop;
    struct kv *kv;
    struct writer *writer;
    struct bank *bank;
    uint64_t group;
    uint32_t level_built_min;   /* As in struct rows. */
    const struct keyring *keys; /* The same. */
    const char *dir;            /* NULL or "": nothing is copied. */
    const char *node_name;
    _Atomic uint64_t *copies_bytes; /* In memory, of all shards of the node; NULL: nobody counts them. */
};

/* NULL when there is no directory; every function here takes that, and does nothing. */
struct auditor *auditor_new(const struct auditor_options *options);
/* A file may have ended: look, at the end of the turn. */
void auditor_look(struct auditor *a);
/* Why the next copy is not made; "" when nothing is wrong. Borrowed until the loop goes on. */
const char *auditor_trouble(const struct auditor *a);
void auditor_stop(struct auditor *a);
/* Nothing of it is elsewhere. */
bool auditor_is_idle(const struct auditor *a);
/* It must be stopped and idle. */
void auditor_free(struct auditor *a);

#endif
