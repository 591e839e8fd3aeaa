/* Texts with {placeholders}: names of files, and lines that tell their totals. For
 * shard/ach only; what stands for what is in name.h. */
#ifndef SHARD_ACH_BUILD_TEMPLATE_H
#define SHARD_ACH_BUILD_TEMPLATE_H

#include "shard/ach/build/name.h"

/* A text under construction. The first thing that goes wrong says why. */
struct rendering {
    const struct shard_settings *settings;
    const struct ach_name *name;
    const char *key; /* Of the configuration, which messages begin with. */
    bool is_line;    /* Of a text; else a name, which has no blank and no slash. */
    /* Further placeholders, and their names as ", a, b". SG_NOTFOUND: it is none of them.
     * NULL: there are none. */
    enum sg_err (*more)(struct rendering *r, struct span placeholder);
    const char *more_known;
    const void *more_of;
    char *out; /* size_max characters, without a final zero. */
    size_t n, size_max;
    bool has_date, has_modifier, has_sequence; /* Were in it. */
    bool has_later;                            /* So was something of LEVEL_TIMES. */
    char *why;
    size_t why_size;
};

/* Append what the template says; SG_INVALID with why. */
MUST_USE enum sg_err template_put(struct rendering *r, struct span text);
/* Append a value. */
MUST_USE enum sg_err template_span(struct rendering *r, struct span s);
MUST_USE enum sg_err template_number(struct rendering *r, int width, uint64_t n);

#endif
