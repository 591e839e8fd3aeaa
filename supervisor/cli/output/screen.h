/* The whole terminal, for a while.
 *
 * What was on it, and how it treats keys, is there again after screen_end(), which Ctrl-C and a signal that ends the
 * tool call as well. A terminal is one, so this is, too. */
#ifndef SUPERVISOR_CLI_OUTPUT_SCREEN_H
#define SUPERVISOR_CLI_OUTPUT_SCREEN_H

#include <stdbool.h>
#include <stddef.h>

#include "proto/base/bytes.h"

/* false: standard input or output is no terminal; nothing was done. Before there are threads: they inherit that a
 * change of the window's size is for this one. */
bool screen_begin(void);
/* In place of what is shown. Lines end with '\n'; what does not fit the window is left out. Colours and the like are
 * not: the text is printable. */
void screen_show(struct span text);
/* As wide as the window is now. */
size_t screen_width(void);
/* Until the time is over. false: somebody has pressed q, or the terminal is gone. After a change of the window's size
 * what is shown is fitted into it. */
bool screen_wait(int ms);
/* From any thread, and twice as well as once. */
void screen_end(void);

#endif
