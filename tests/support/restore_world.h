/* A world of nodes in which one shard (ABA_A) is lost, and is restored as the tool does it. */
#ifndef TESTS_SUPPORT_RESTORE_WORLD_H
#define TESTS_SUPPORT_RESTORE_WORLD_H

#include "supervisor/recover/feed.h"
#include "tests/support/node_check.h"
#include "tests/support/recover_world.h"

struct restore_world {
    struct node_world *w;
    size_t count; /* Of nodes. */
    struct test_dir dir;
    char path[PATH_SIZE];
    unsigned backups_count;
    struct feed *feed; /* Of the last backup. */
    size_t asked;      /* The node that requests go to. */
};

/* So many nodes serve ABA_A and ABA_B. key: as node_world_set_key(), or NULL. */
void restore_world_begin(struct restore_world *r, size_t count, const uint8_t *key);
void restore_world_end(struct restore_world *r);
size_t restore_world_leader(struct restore_world *r);
void restore_world_pay(struct restore_world *r, const char *id);
/* A window closes, and its file has time to go. */
void restore_world_cut_off(struct restore_world *r);
void restore_world_take(struct restore_world *r, size_t node, struct keyring *key);
/* It ends, and its replica loses its log and its rows. */
void restore_world_spoil(struct restore_world *r, size_t node);
/* REQUEST_BACKUP_RESTORE of the last backup. flag: NULL, or an argument that is "true". */
const struct reply *restore_world_ask(struct restore_world *r, const char *flag);
/* The piece that the node wants next; negative: none. */
int64_t restore_world_wants(struct restore_world *r, size_t node);
const struct reply *restore_world_give(struct restore_world *r, size_t node, uint64_t piece);
/* All that the node wants, once it does. */
void restore_world_feed(struct restore_world *r, size_t node);
/* Is an operation open, after a while? */
bool restore_world_goes_on(struct restore_world *r);
/* Of the node's replica; 0: none runs. */
uint64_t restore_world_term(struct restore_world *r, size_t node);

#endif
