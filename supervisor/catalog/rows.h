/* Row keys of the catalog: the kind's byte, then the object's name. Private. */
#ifndef SUPERVISOR_CATALOG_ROWS_H
#define SUPERVISOR_CATALOG_ROWS_H

#include <string.h>

#include "supervisor/catalog/catalog.h"

static inline uint8_t catalog_row_prefix(enum catalog_kind kind)
{
    return (uint8_t)kind; /* 0x01 and up; 0x00 is the engine's. */
}

#define CATALOG_KEY_SIZE_MAX (1 + NAME_SIZE_MAX)

/* Writes the key of an object; returns its size. name is at most NAME_SIZE_MAX. */
static inline size_t catalog_row_key(enum catalog_kind kind, struct span name,
                                     uint8_t key[CATALOG_KEY_SIZE_MAX])
{
    CHECK(name.n <= NAME_SIZE_MAX);
    key[0] = catalog_row_prefix(kind);
    if (name.n > 0) {
        memcpy(key + 1, name.p, name.n);
    }
    return 1 + name.n;
}

/* Does an object of a change decode, and is it the one it is said to be? So
 * that damage, which one replica may have met, is not taken for a bad change. */
bool catalog_is_sound(enum catalog_kind kind, struct span name, struct span encoded);

/* proposal_settings_encode(), in the arena. */
struct span catalog_proposal_encoded(const struct proposal_settings *p, struct arena *a);

/* A command that decides about a proposal gets its changes as well, if it approves. refusal is set
 * when that can't be: then c is of no use. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err catalog_decide(struct rows *rows, const struct catalog_model *m,
                                    struct catalog_command *c, struct arena *a, char *refusal,
                                    size_t refusal_size);

/* What an applied command found becomes an earlier version, if it changed the configuration. before: the row of
 * each change, empty where there was none. SG_CORRUPT, SG_IO. */
MUST_USE enum sg_err catalog_past_note(struct rows *rows, uint64_t index, const struct catalog_command *c,
                                       const struct bytes *before);

/* The object of kind CATALOG_DEFAULTS that these settings were read from. */
struct defaults_settings catalog_defaults(const struct cluster_settings *c);
/* Will there be a shard that those are made like which nobody has configured? */
bool catalog_has_template(const struct catalog_model *m, const struct cluster_settings *wanted);
/* Do shards go by something in them? Then their settings are dated by them, too. */
bool catalog_defaults_count(const struct defaults_settings *d);

/* Append a warning to a finished plan. */
void catalog_warn(struct catalog_plan *out, struct arena *a, const char *text);
/* Return true if the change gives a stream upload: never. */
bool catalog_stops_uploads(const struct shard_settings *was, const struct shard_settings *is);
/* Warn about each of out->shards whose accepted payments the change affects, and fill out->affected. after has the
 * model's shards and originators at the same indexes. */
void catalog_warn_of_impact(const struct catalog_model *m, const struct cluster_settings *after,
                            struct arena *a, struct catalog_plan *out);
/* Check that the catch-all can copy its template once the configuration is after. SG_INVALID: why. */
MUST_USE enum sg_err catalog_check_template(const struct catalog_model *m,
                                            const struct cluster_settings *after, struct arena *a,
                                            struct catalog_plan *out, char *why, size_t why_size);

/* Something of a level above rows->level_max; program: the first that speaks it, when
 * known. SG_UNSUPPORTED with kv_damage(). */
enum sg_err catalog_newer(const struct rows *rows, uint32_t level, struct span program);

/* Objects that begin with their name (a span) and ascend by it, each size bytes:
 * the place of the one with this name, or count. */
size_t catalog_find(const void *objects, size_t count, size_t size, struct span name);

#endif
