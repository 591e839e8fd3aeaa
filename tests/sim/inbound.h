/* What banks have for us (inbound.c). */
#ifndef TESTS_SIM_INBOUND_H
#define TESTS_SIM_INBOUND_H

#include "tests/sim/sim.h"

void inbound_begin(struct sim *s);
/* Of a shard's configuration. */
void inbound_content(struct sim *s, unsigned shard, struct bytes *out);
/* The shard's bank lays this file into its directory for us. */
void inbound_lay(struct sim *s, unsigned shard, struct span file);
/* All that banks have laid down counts somewhere. */
bool inbound_is_fetched(struct sim *s, char *why, size_t why_size);
/* How many files banks have laid out. */
uint64_t inbound_laid(const struct sim *s);

#endif
