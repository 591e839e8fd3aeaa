/* A one-shot timer on the monotonic clock, with its own thread.
 *
 * NNG 1.5.2 times its sleeps and timeouts by the wall clock, so setting that clock back would lengthen them. */
#ifndef SUPERVISOR_PEERS_ALARM_H
#define SUPERVISOR_PEERS_ALARM_H

#include <pthread.h>
#include <stdint.h>

struct alarm;

/* The owner's lock guards the alarm. ring() runs on the alarm's thread with that lock held. */
struct alarm *alarm_new(pthread_mutex_t *lock, void (*ring)(void *impl), void *impl);
/* Wait for the thread to end. Call without the lock. */
void alarm_free(struct alarm *a);

/* Ring once after ms, in place of any earlier setting. Call with the lock held. */
void alarm_set(struct alarm *a, uint32_t ms);
/* Do not ring. Call with the lock held. */
void alarm_clear(struct alarm *a);

#endif
