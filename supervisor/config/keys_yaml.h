/* The reader and the printer of the settings tables (proto/settings/keys.h). */
#ifndef SUPERVISOR_CONFIG_KEYS_YAML_H
#define SUPERVISOR_CONFIG_KEYS_YAML_H

#include "proto/settings/keys.h"
#include "supervisor/config/yaml_print.h"
#include "supervisor/config/yaml_tree.h"

/* What the read and check functions of a row get. They return false after yaml_fail(). */
struct key_input {
    struct yaml_reader *r;
    const struct key *key;
    const struct yaml_node *map;  /* The map that has, or lacks, the key. */
    const struct yaml_node *node; /* The key's value; NULL if it is absent. */
    const struct yaml_pair *pair; /* For a KEY_NAME row: the name. */
    void *object;                 /* The rows above this one have been read into it. */
    void *member;
};

/* Read a map into a zeroed object, filling in defaults. what names the map in messages. Texts and lists live in the
 * reader's arena. Return false after the first error, which the reader keeps. */
bool keys_read(struct yaml_reader *r, const struct yaml_node *map, const char *what, const struct key *keys,
               void *object);
/* Print the entries that keys_read() turns into an equal object. */
void keys_print(struct yaml_writer *w, const struct key *keys, const void *object);

#endif
