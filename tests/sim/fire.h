/* All machines are lost, and another cluster goes on with what a backup has (docs/backup.md). */
#ifndef TESTS_SIM_FIRE_H
#define TESTS_SIM_FIRE_H

#include <stdbool.h>
#include <stddef.h>

struct delivery;
struct sim;

/* Somebody takes a backup in the storm, if the plan has a fire. */
void fire_start(struct sim *s);
/* People submit payments that no backup has. */
void fire_pay(struct sim *s);
/* The machines burn in the middle of that, and new ones begin with the backup. */
void fire_burn(struct sim *s);
/* A bank has taken a file: I-38. */
void fire_delivered(struct sim *s, const struct delivery *d);
/* People have asked the banks what they have, decide about all that is held, and submit what nobody has. */
void fire_ask(struct sim *s);
/* Is each payment at its bank, once, that nobody had cancelled? */
bool fire_is_over(struct sim *s, char *why, size_t why_size);

#endif
