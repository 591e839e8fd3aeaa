/* Writes users' text into commands that we suggest, so that a shell takes it as one word and evaluates nothing. */
#ifndef SUPERVISOR_BASE_SHELL_H
#define SUPERVISOR_BASE_SHELL_H

#include <stddef.h>

/* The size that holds any word of up to n bytes. */
#define SHELL_WORD_SIZE(n) (2 * (n) + 3)

/* Escape word into out, and return out. Backslashes are used instead of quotes, because messages put quotes around
 * whole commands. A control character becomes "\?". A word that does not fit becomes "...": part of a word would
 * name something else. size must be at least SHELL_WORD_SIZE(1). */
const char *shell_word(const char *word, char *out, size_t size);

#endif
