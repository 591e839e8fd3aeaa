/* The sentence that reports a change, and the advice for a change whose outcome is unknown.
 *
 * A template is the SAYS() of a verb in verbs.def. A name in it is a word of the command line by its position (0), an option
 * (--ttl), or a key of the answer (.text).
 *
 *   {NAME}, {NAME:default}  its value; of a list, the first element
 *   {verify}                the verb's VERIFY() command, quoted and ready to paste
 *   [NAME?yes|no]           yes if it has a value other than false, otherwise no. "|no" is optional. These do not nest. */
#ifndef SUPERVISOR_CLI_OUTPUT_SENTENCE_H
#define SUPERVISOR_CLI_OUTPUT_SENTENCE_H

#include "supervisor/cli/cli.h"

/* Append the verb's sentence and a line end. Return false, and append nothing, if it has none for this answer. */
bool cli_sentence(const struct cli *c, const json_t *answer, struct bytes *out);

/* Write what to do when the outcome of the verb's change is unknown; nothing if it only reads. Return out. */
#define CLI_LOOK_SIZE 512
const char *cli_look(const struct cli *c, char out[CLI_LOOK_SIZE]);

/* Sentences that a template cannot express, for SAYS_BY(). */
void say_leader_transfer(const struct cli *c, const json_t *answer, struct bytes *out);
void say_rebuild(const struct cli *c, const json_t *answer, struct bytes *out);
void say_drain(const struct cli *c, const json_t *answer, struct bytes *out);

#endif
