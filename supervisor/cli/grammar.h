/* The command line's grammar: which verb the words name, and whether its words and options fit its row of verbs.def. */
#ifndef SUPERVISOR_CLI_GRAMMAR_H
#define SUPERVISOR_CLI_GRAMMAR_H

#include "supervisor/cli/cli.h"

/* The options of every verb, and those of verbs that can read a data directory. */
extern const struct verb_arg common_args[];
extern const struct verb_arg offline_args[];

/* Return the verb that the first one or two words name, or NULL. *name is its name or alias, as typed, and *used the number of
 * words in it. */
const struct verb_spec *grammar_find(const char *const *words, size_t count, const char **name, size_t *used);
/* Write why the words name no verb, with the nearest one. */
void grammar_explain(const char *const *words, size_t count, char *why, size_t why_size);

/* Return the argument that this option gives to the verb, common ones included, or NULL. */
const struct verb_arg *grammar_option(const struct verb_spec *v, enum verb_option option);
/* Write the verb's words as its usage line has them, such as "ABA ID...". Return out. */
/* The values of an ARG_STATE. */
#define GRAMMAR_STATES "pending|in_file|cancelled|held|quarantined|returned|prenote_failed|changed|reconciled"

#define GRAMMAR_WORDS_SIZE 64
const char *grammar_words(const struct verb_spec *v, char out[GRAMMAR_WORDS_SIZE]);

/* Move each argument in c->args that may be given as a word or as an option to the place where the verb reads it, then check
 * them all. Return CLI_DONE, or CLI_USAGE after printing why. */
enum cli_exit grammar_check(struct cli *c);

#endif
