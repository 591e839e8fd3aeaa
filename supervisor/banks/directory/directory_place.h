/* Are two directories what an endpoint needs them to be, whatever their names say? */
#ifndef SUPERVISOR_BANKS_DIRECTORY_DIRECTORY_PLACE_H
#define SUPERVISOR_BANKS_DIRECTORY_DIRECTORY_PLACE_H

#include <stdbool.h>
#include <stddef.h>

#include "supervisor/banks/common/allowed.h"

/* By device and inode, so that dots, links and mounts hide nothing: staging is neither
 * drop nor within it (the bank would take half-written files), and neither lies in a
 * node's data directory or outside of the allowed ones (NULL: all are). staging and drop
 * are open directories. false: why is a
 * sentence; nothing was changed. Blocks as the file system does. */
bool directory_places_are_sound(const struct allowed *allowed, int staging, int drop, char *why,
                                size_t why_size);
/* Is this open directory, called key, or may one be made in it, where endpoints may lie? As above. */
bool directory_place_is_allowed(const struct allowed *allowed, int dir, const char *key, char *why,
                                size_t why_size);

#endif
