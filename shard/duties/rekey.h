/* After a new key: what the shard has is encrypted with it, some transfers at a time
 * (shard/state/admin/rekey.c). Private to shard/. */
#ifndef SHARD_DUTIES_REKEY_H
#define SHARD_DUTIES_REKEY_H

#include "shard/duties/submit.h"

struct rekey {
    struct duty_env *env;
    struct submitter *submitter;
    struct task timer;
    bool busy;     /* Work elsewhere or a command is under way. */
    uint32_t done; /* All is encrypted with this key. */
    uint32_t tries;
};

void rekey_init(struct rekey *r, struct duty_env *env, struct submitter *submitter);
void rekey_start(struct rekey *r);
void rekey_stop(struct rekey *r);
/* Is there a key that not all is encrypted with? Go on. */
void rekey_look(struct rekey *r);

#endif
