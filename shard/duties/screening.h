/* Asking a program of others about payments (settings: screening). Private to shard/.
 *
 * They are accepted as held, and its answer lets them go, refuses them or leaves them to a person: by a SCREEN each,
 * which is applied only if nobody has decided before. When its deadline is over, what the settings say stands in the
 * place of an answer. */
#ifndef SHARD_DUTIES_SCREENING_H
#define SHARD_DUTIES_SCREENING_H

#include "shard/duties/duty.h"

struct screening_job;

struct screening {
    struct duty_env *env;
    struct task timer;
    bool is_reported;          /* The present outage has its open item. */
    int64_t led_since_ms;      /* Unix time. */
    struct screening_job *job; /* At work; NULL: none. */
    size_t noted_count;        /* Commands under way. */
    bool is_woken;             /* Meanwhile something happened. */
    bool has_failed;           /* One of those commands. */
    uint64_t after;            /* No payment up to this number is being screened. */
    uint64_t ask_ms;           /* Not before this: the last one got no answer. */
    uint32_t tries;            /* Failures in a row. */
    uint32_t refusals;         /* The same of noting what was decided. */
};

void screening_init(struct screening *s, struct duty_env *env);
void screening_start(struct screening *s);
void screening_stop(struct screening *s);
/* Payments may have come, or the settings changed. */
void screening_look(struct screening *s);

#endif
