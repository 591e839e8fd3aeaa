/* Printing YAML. Everything is appended to a buffer; nothing fails. */
#ifndef SUPERVISOR_CONFIG_YAML_PRINT_H
#define SUPERVISOR_CONFIG_YAML_PRINT_H

#include "proto/base/bytes.h"

/* Print any text as a double-quoted scalar. */
void yaml_print_text(struct bytes *out, struct span s);
/* Print the line "key: value", unless value is empty. */
void yaml_print_field(struct bytes *out, const char *indent, const char *key, struct span value);

/* Writes the entries of one map: a line for each, or in flow style separated by commas. The caller writes the braces. */
struct yaml_writer {
    struct bytes *out;
    int indent;
    bool is_flow;
    bool has_entry;
};

/* Begin an entry with "key:", and end it. */
void yaml_put_key(struct yaml_writer *w, const char *key);
void yaml_put_end(struct yaml_writer *w);
/* Begin an entry of a block map whose key is a user's text. */
void yaml_put_name(struct yaml_writer *w, struct span name);
/* Return the writer for the lines below a key of a block map, after writing that key. */
struct yaml_writer yaml_put_block(struct yaml_writer *w, const char *key);

/* Each of these writes a whole entry. format is for numbers and words, not for a user's text. */
void yaml_put(struct yaml_writer *w, const char *key, const char *format, ...) PRINTF_LIKE(3, 4);
void yaml_put_clock(struct yaml_writer *w, const char *key, unsigned minute);
/* Nothing is written for an empty text. */
void yaml_put_text(struct yaml_writer *w, const char *key, struct span text);
void yaml_put_texts(struct yaml_writer *w, const char *key, const struct span *texts, size_t count);
/* A list of names[i] for each bit i of set whose name is not NULL. */
void yaml_put_set(struct yaml_writer *w, const char *key, uint32_t set, const char *const *names,
                  size_t count, bool is_quoted);

#endif
