/* A NACHA file of anybody's making and of any size, read entry by entry, as often as needed: `ach show`, `ach diff`. */
#ifndef SUPERVISOR_CLI_NACHA_ACH_INPUT_H
#define SUPERVISOR_CLI_NACHA_ACH_INPUT_H

#include <jansson.h>

#include "shard/ach/format/parse.h"
#include "supervisor/cli/nacha/scratch.h"

struct ach_input {
    const struct cli *cli;
    struct input input;
    size_t at; /* Bytes that the walk has read; they count as progress. */
    struct ach_walk *walk;
    /* What was read last, as ach_walk_next() gives it. */
    const struct ach_parsed_batch *batch;
    const struct ach_parsed_entry *entry;
};

/* In any form that shard/ach/format/form.h reads, or in base64. Not done: why was said. Close it in either case. */
enum cli_exit ach_input_open(const struct cli *c, const char *path, struct ach_input *out);
void ach_input_close(struct ach_input *f);
/* From its beginning once more. */
void ach_input_rewind(struct ach_input *f);
/* The next entry, or the end of a batch. false: the end of the file; or, with *status, what is wrong was said. */
bool ach_input_next(struct ach_input *f, enum cli_exit *status);
/* The same of entries alone. */
bool ach_input_next_entry(struct ach_input *f, enum cli_exit *status);

/* An entry as a row; accounts masked, unless --reveal. A new reference. */
json_t *ach_entry_json(const struct cli *c, const struct ach_parsed_batch *b,
                       const struct ach_parsed_entry *e);

#endif
