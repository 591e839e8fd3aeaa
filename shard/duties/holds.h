/* Holds end when their time is over (shard/state/holds/hold.h). Private to shard/.
 *
 * As ready leader, by a clock that the others confirm: a RELEASE that names the hold, or that asks for payments. apply looks at the
 * time that this command says, and at nobody's clock. */
#ifndef SHARD_DUTIES_HOLDS_H
#define SHARD_DUTIES_HOLDS_H

#include "shard/duties/duty.h"

struct holds {
    struct duty_env *env;
    struct task timer;
    bool busy;      /* A command is under way. */
    uint32_t tries; /* Failures in a row. */
};

void holds_init(struct holds *h, struct duty_env *env);
void holds_start(struct holds *h);
void holds_stop(struct holds *h);
/* End what is over, and wait for what is next. */
void holds_look(struct holds *h);

#endif
