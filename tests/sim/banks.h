/* What the rest of the world sees of the banks (bank.c, bank_world.c, bank_lesser.c). Their inside is in
 * bank.h. */
#ifndef TESTS_SIM_BANKS_H
#define TESTS_SIM_BANKS_H

#include <stdbool.h>
#include <stdint.h>

#include "proto/base/bytes.h"
#include "shard/ports/bank.h"

struct sim;
struct sim_host;
struct sim_lane;

struct bank bank_seam(struct sim_lane *l);
void bank_start(struct sim *s);
/* A process begins; on its own events. And it is gone. */
void bank_host_begins(struct sim_host *h);
void bank_host_ended(struct sim_host *h);
void bank_heal(struct sim *s);
void bank_purge(struct sim *s);
void bank_backup(struct sim *s);
void bank_power_loss(struct sim *s);
void bank_fill(struct sim *s, uint64_t for_us);

/* Somebody else puts a file under this name into the drop directory, for a while
 * or for good. */
void bank_stranger(struct sim *s, unsigned bank, const char *name);

/* What the bank itself did, for the names that it did it to. */
enum bank_fact_kind {
    BANK_LOST,     /* Took it out of staging: a purge, a roll-back. */
    BANK_STRANGER, /* Put a stranger's file there. */
    BANK_HALF      /* Got a part of it, under its final name. */
};
bool bank_fact(const struct sim *s, unsigned bank, enum bank_fact_kind kind, const char *name);

/* A file that the bank has, or had, under its final name. */
struct delivery {
    char name[BANK_NAME_SIZE];
    struct bytes data;
    unsigned published; /* Times it came into the drop directory. */
    uint64_t came_us;   /* The first of them. */
    unsigned taken;     /* Times the bank took it. */
    bool excused;       /* The bank's own roll-back brought it again. */
    bool lost;          /* The bank's own roll-back took it away. */
    /* Classes hold and direct: */
    unsigned pushes, resends; /* Asked of the bank; asked for by people. */
    unsigned under_way;       /* Pushes that the server has not carried out yet. */
    uint64_t whole_us;        /* Since when all of it was there; of the last push. */
    uint64_t moved_us;        /* Since when its staged copy was gone; likewise. 0: not. */
    uint64_t pushed_term;     /* Whose leader sent it. */
    uint64_t told_term;       /* Whose leader was told that all of it was written; 0: nobody. */
    struct delivery *next;
};
struct delivery *bank_delivery(struct sim *s, const char *name);
/* Made when it is not there. */
struct delivery *bank_delivery_made(struct sim *s, unsigned bank, const char *name);
void bank_each(struct sim *s, void (*f)(void *impl, const struct delivery *d), void *impl);
/* Has this bank done what no client can stand: purged, rolled back? */
bool bank_broke_its_word(const struct sim *s, unsigned bank);
/* Has any bank of this shard? */
bool bank_broke_its_word_to(const struct sim *s, unsigned shard);
/* Does one file of a bank's, and no other, say that it has accepted this one? */
bool bank_has_acknowledged(const struct sim *s, const char *name);
/* Nothing lies in a drop directory. */
bool bank_has_taken_all(const struct sim *s);
/* That of a shard's files of this stream; "": of those that are of none. */
unsigned bank_of_stream(const struct sim *s, unsigned shard, struct span stream);
/* Does one of them, or any of those of its streams, go to this bank? */
bool bank_has_shard(const struct sim *s, unsigned bank, unsigned shard);
enum bank_class bank_promise(const struct sim *s, unsigned bank);
/* It promises less than all now, or has done so. */
bool bank_is_lesser(const struct sim *s, unsigned bank);
/* Return true if no leader can see the files in its drop directory. */
bool bank_is_drop_box(const struct sim *s, unsigned bank);
/* One of them renames atomically from now on, or no more. */
void bank_change_class(struct sim *s);
/* A whole file of this name is in a drop directory. */
bool bank_lies_there(const struct sim *s, const char *name);
/* Something of this file is on its way into the drop directory, or lies there in part. */
bool bank_may_get(struct sim *s, const char *name);

#endif
