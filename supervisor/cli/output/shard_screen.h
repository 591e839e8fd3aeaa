/* The text output of 'shards show'. */
#ifndef SUPERVISOR_CLI_OUTPUT_SHARD_SCREEN_H
#define SUPERVISOR_CLI_OUTPUT_SHARD_SCREEN_H

#include "supervisor/cli/cli.h"

/* Print the shard's document on one screen, with times in the shard's zone. With -o wide, print every other field, too. */
void shard_screen(const struct cli *c, const json_t *shard);

#endif
