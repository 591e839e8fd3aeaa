/* What the bank says of payments: the leader reads inbound files that are stored, some entries at a time, and has each
 * matched (shard/state/inbound/returns.h). It reads on while commands are under way, up to RETURNS_AT_ONCE: each names the place
 * where it begins, so one that is lost lets none behind it in, and then all begins anew from what the rows say. Private to
 * shard/. */
#ifndef SHARD_DUTIES_RETURNS_H
#define SHARD_DUTIES_RETURNS_H

#include "shard/duties/duty.h"
#include "shard/state/inbound/returns.h"

struct returns {
    struct duty_env *env;
    struct task timer;
    bool is_reading;                /* A look elsewhere is under way. */
    bool again;                     /* Meanwhile something came that it may not see. */
    uint32_t commands_count;        /* Under way. */
    struct returns_reading reading; /* Up to the last one of them. */
    bool is_file_over;              /* That was the last one of its file, */
    const char *lost; /* or one of them was lost, and why: none follows before all have come to their end. */
    uint32_t tries;
};

void returns_init(struct returns *r, struct duty_env *env);
void returns_start(struct returns *r);
void returns_stop(struct returns *r);
/* Is there anything that nobody has read? */
void returns_look(struct returns *r);

#endif
