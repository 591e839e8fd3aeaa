/* Can a node live on this machine? */
#ifndef SUPERVISOR_MACHINE_MACHINE_H
#define SUPERVISOR_MACHINE_MACHINE_H

#include "supervisor/config/node_config.h"
#include "supervisor/machine/findings.h"

/* Looks at what the node's file names, and at what a node needs beside. Blocks, for a second or as long as the disk
 * hangs. Adds to out. */
void machine_look(const struct node_config *c, struct findings *out);
/* Add only the warnings about what is unsafe in the setup of a node that runs. Blocks on the file system. */
void machine_look_at_safety(const struct node_config *c, struct findings *out);

/* As machine_look(), for a node (struct node_options.machine): impl is its struct node_config. */
void machine_tell(const void *impl,
                  void (*found)(void *to, const char *state, const char *check, const char *text), void *to);

#endif
