/* The description of one configuration key: what a row of a settings table becomes (rows.def).
 *
 * The YAML reader and printer, the level check and the reference page all walk arrays of these rows. Pure. */
#ifndef PROTO_SETTINGS_KEYS_H
#define PROTO_SETTINGS_KEYS_H

#include "proto/base/bytes.h"

#define MINUTES_A_DAY 1440

/* How a value is written in a file, and the C type of its member. */
enum key_type {
    KEY_END,        /* Ends a table. */
    KEY_NAME,       /* First row of an item of KEY_NAMED: the item's name, a struct span. */
    KEY_CUSTOM,     /* No member of its own. */
    KEY_TEXT,       /* struct span */
    KEY_STRING,     /* char[] with a final zero */
    KEY_TEXTS,      /* struct span *, with a count */
    KEY_STRINGS,    /* char[][item_max + 1], with a count */
    KEY_NUMBER,     /* This type and those up to KEY_ABA are integers of 1, 4 or 8 bytes. */
    KEY_DAYS,       /* "60d" */
    KEY_DURATION,   /* "2s", stored in milliseconds */
    KEY_RATE,       /* "1MiB/s", stored in bytes per second */
    KEY_BYTE_COUNT, /* "64GiB", stored in bytes */
    KEY_CLOCK,      /* "HH:MM", stored as the minute of the day */
    KEY_MINUTE,     /* As KEY_CLOCK, but -1 means unset. */
    KEY_BOOL,
    KEY_CHOICE, /* One of words, stored as its index. */
    KEY_ABA,
    KEY_GROUP,  /* A map of the keys in of. Their defaults apply even when the map is absent. */
    KEY_MAP,    /* The same, but an absent map stays zero. */
    KEY_INLINE, /* A struct whose keys are written among those of its parent. */
    KEY_LIST,   /* An array of structs with a count, written as a list. */
    KEY_NAMED   /* The same, written as a map from names. */
};

/* Defined in supervisor/config/keys_yaml.h. */
struct key_input;
struct yaml_writer;

struct key {
    const char *name;
    enum key_type type;
    size_t offset, size; /* Of the member. */
    size_t count_offset; /* Of a list's size_t count. */
    size_t item_size;    /* Of one struct of KEY_LIST or KEY_NAMED. */
    const struct key *of;
    bool in_place; /* The member is the array itself, not a pointer to it. */

    /* Values. */
    uint64_t min, max;        /* Range of the stored number, length or count. */
    uint64_t least, most;     /* If not zero, these replace min and max for what a file may say. */
    size_t item_max;          /* Characters in one text of a list. */
    const char *const *words; /* NULL-terminated; "" marks a value that a file cannot choose. */
    const char *zero_alias;   /* Another spelling of words[0], which export does not use. NULL: none. */
    bool is_inverted;         /* The member holds max minus what the file says. */
    uint64_t initial;         /* Stored when the key is absent. */
    const char *initial_text;

    /* Reading. */
    bool is_required;
    bool is_selector;    /* Read first: its value decides which rows with kinds apply. */
    unsigned kinds;      /* One bit for each selector value that has this key; 0: all. */
    bool catalog_range;  /* The catalog enforces the range of this duration, not the reader. */
    const char *item;    /* What messages call an item of KEY_LIST; NULL: the key's name. */
    const char *items;   /* Its plural, for the message about too many; may be NULL. */
    const char *missing; /* Replaces the message for a required key that is absent. */
    const char
        *invalid; /* Replaces the message for an empty list, or a duration, size or time out of range. */
    bool (*read)(const struct key_input *in);  /* Replaces the type's reader. Called if the key is present. */
    bool (*check)(const struct key_input *in); /* Called after that, and also if the key is absent. */

    /* Printing. By default a key is printed if it is set, is required or has an initial value. */
    bool is_always_printed;
    bool is_flow;  /* A map on one line. */
    bool is_block; /* A list of texts with a line for each. */
    /* Replaces the type's printer, and decides whether to print. */
    void (*print)(struct yaml_writer *w, const struct key *key, const void *object);

    /* The level check. */
    uint32_t since;           /* The level (proto/level.h) needed to set this key; 0: any. */
    uint64_t since_above;     /* If not zero, only greater values need that level. */
    bool has_own_level_check; /* Other code refuses the key below that level, with a reason of its own. */
    /* Apply stores the reason for a refusal, so released keys keep their order and wording. New keys need neither. */
    unsigned rank;      /* Of several keys, the lowest rank is reported; 0: last. */
    const char *reason; /* NULL: "NAME is". */

    /* The reference page. */
    const char *form;   /* Replaces the name of the type and the range. */
    uint64_t if_zero;   /* The value that the program uses when the member is zero. */
    const char *absent; /* The default, in words. */
    const char *doc;
};

/* Access the member of a row in an object of its table's struct. */
uint64_t key_number(const struct key *key, const void *object);
void key_set_number(const struct key *key, void *object, uint64_t value);
size_t key_count(const struct key *key, const void *object);
const void *key_items(const struct key *key, const void *object);
/* Return true if the member, or for a map any of its members, is not zero or empty. */
bool key_is_set(const struct key *key, const void *object);

/* The range that a file may use. */
static inline uint64_t key_least(const struct key *key)
{
    return key->least != 0 ? key->least : key->min;
}

static inline uint64_t key_most(const struct key *key)
{
    return key->most != 0 ? key->most : key->max;
}

static inline bool key_applies(const struct key *key, unsigned kind_bit)
{
    return key->kinds == 0 || (key->kinds & kind_bit) != 0;
}

/* Return the first-ranked key that is set in object and needs more than this level, or NULL if there is none.
 * best is the result for other objects, or NULL; it wins ties. */
const struct key *keys_find_newer(const struct key *keys, const void *object, uint32_t level,
                                  const struct key *best);
/* Return true if key is NULL, or is reported after a key of this rank. */
bool key_is_outranked(const struct key *key, unsigned rank);

#endif
