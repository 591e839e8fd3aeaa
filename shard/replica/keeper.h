/* Every replica keeps the bytes of every sealed file. Private to shard/.
 *
 * A file is built once by each replica, from its own rows and by the rules of the file's
 * level, soon after its SEAL is applied; later reads, uploads and verifications take what
 * was kept. So a program needs to build by the rules of a level only as long as the
 * level is in force: 'upgrade finalize' waits until every file stands everywhere.
 *
 * Building runs on WORKER_READ, keeping is a job of the store's writer, one file at a
 * time. What was sealed while nobody looked (a restart, a snapshot, a program before
 * this one) is found by the mark.
 *
 * A file that comes out otherwise than it was sealed means that this replica's rows are not
 * what they were: damaged() is called, and they become the leader's. If it comes out
 * otherwise from those rows, too, this program builds other files than the one that sealed
 * it. Such a file, and one of a level that this program builds no more, is asked of the
 * other replicas, one after the other, in pieces; what comes is compared with the sealed
 * SHA-256. While none has it, the log says so and the asking goes on.
 *
 * What was removed from the state after its retention is kept no more, some files at a time.
 *
 * With keys they are kept encrypted, and encrypted anew, one after the other, when there is
 * a newer key. A node without the key leaves them out, in words: the others have them. */
#ifndef SHARD_REPLICA_KEEPER_H
#define SHARD_REPLICA_KEEPER_H

#include "proto/base/loop.h"
#include "proto/frame.h"
#include "storage/writer.h"

struct keeper;

struct keeper_options {
    struct loop *loop;
    struct kv *kv;
    struct writer *writer;
    uint64_t group;
    uint32_t level_built_min;   /* As in struct rows. */
    const struct keyring *keys; /* The same. */
    /* The n-th other replica, from 0; 0: there are no more. And a message to it. */
    uint64_t (*replica)(void *impl, unsigned n);
    void (*send)(void *impl, uint64_t node, const struct message *m);
    void (*damaged)(void *impl, const char *why);
    bool (*must_yield)(
        void *impl); /* To a leader that seals large files: the bank's cut-off waits for those. */
    void *impl;
};

struct keeper *keeper_new(const struct keeper_options *options);
/* Something may have been sealed: look, at the end of the turn. */
void keeper_look(struct keeper *k);
/* A replica of the group asks for a file's bytes, or sends them. */
void keeper_receive(struct keeper *k, uint64_t from, const struct message_kept *m);
/* Sealed files whose bytes are not kept yet, as it last saw; 1 before it has looked. */
uint64_t keeper_missing(const struct keeper *k);
/* Transfers and files of this replica that are not encrypted with the newest key, as it last
 * saw; and the key that it was when there were none of them; 0: there were. */
uint64_t keeper_rekey_left(const struct keeper *k);
uint32_t keeper_keyed(const struct keeper *k);
/* As it last saw, the rows did not know of the newest key. Any payment may bring it there, and where nothing older is
 * left no REKEY follows. */
bool keeper_awaits_key(const struct keeper *k);
void keeper_stop(struct keeper *k);
/* Nothing of it is elsewhere. */
bool keeper_is_idle(const struct keeper *k);
/* It must be stopped and idle. */
void keeper_free(struct keeper *k);

#endif
