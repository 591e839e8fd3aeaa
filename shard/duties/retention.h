/* What was sent stands for its retention, and then goes: the leader looks now and then whether
 * anything may, and removes it some rows at a time (shard/state/admin/retention.c). Private to shard/. */
#ifndef SHARD_DUTIES_RETENTION_H
#define SHARD_DUTIES_RETENTION_H

#include "shard/duties/duty.h"

struct retention {
    struct duty_env *env;
    struct task timer;
    bool busy; /* A look elsewhere or a command is under way. */
    uint32_t tries;
};

void retention_init(struct retention *r, struct duty_env *env);
void retention_start(struct retention *r);
void retention_stop(struct retention *r);
/* Has anything stood long enough? */
void retention_look(struct retention *r);

#endif
