/* What stands in the catalog's log (group 0) and rows, versioned by
 * proto/catalog.proto. */
#ifndef PROTO_CATALOG_H
#define PROTO_CATALOG_H

#include "proto/frame.h"
#include "proto/level.h"
#include "proto/settings/settings.h"

/* Numbers are in the log and in row keys: append only. */
enum catalog_kind {
    CATALOG_NONE,
    CATALOG_NODE,
    CATALOG_ENDPOINT,
    CATALOG_ORIGINATOR,
    CATALOG_CALENDAR,
    CATALOG_SHARD,
    CATALOG_DEFAULTS,
    CATALOG_LEVEL,
    CATALOG_USER,
    CATALOG_TOKEN,
    CATALOG_REMOVED, /* One row, which no command names: the version of the last removal. */
    CATALOG_PROPOSAL,
    CATALOG_KEY,       /* From LEVEL_CIPHER on. */
    CATALOG_OPERATION, /* From LEVEL_MOVES on. */
    /* struct steering_settings, from LEVEL_STEERING on. */
    CATALOG_DRAIN, /* Named by its node. */
    CATALOG_PIN,   /* By its routing number. */
    CATALOG_PAUSE,
    CATALOG_PAST, /* From LEVEL_HISTORY on. Applying writes them: no command names one. */
    CATALOG_KINDS
};
const char *catalog_kind_name(enum catalog_kind kind); /* "node", "endpoint", ... */

struct catalog_change {
    enum catalog_kind kind;
    struct span name; /* Key of the object: its name, a shard's routing number, "" for defaults and level. */
    struct span encoded; /* The object as its own encoding says; empty: it is removed (LEVEL_ACCESS). */
};

/* A set of changes, taken as a whole or not at all. */
struct catalog_command {
    uint32_t level; /* By whose rules it is taken; that of the catalog when it was made. */
    int64_t time_ms;
    struct span node;      /* Proposer's name. */
    uint64_t base_version; /* Refused unless the catalog still has this version. */
    struct catalog_change *changes;
    size_t changes_count;
    struct span
        by; /* Who asked for it, "user/alice"; "": the cluster itself, or (before LEVEL_HISTORY) not told. */
};

struct catalog_result {
    enum sg_err err;
    struct span reason;
    uint64_t version; /* Afterwards. */
};

/* One object as it is stored. */
struct catalog_row {
    uint64_t version; /* Log index of its last change. */
    struct span encoded;
};

/* Numbers are stored: append only. */
enum node_stage {
    NODE_STAYS,
    NODE_JOINS,      /* It has no data directory yet. */
    NODE_LEAVES,     /* Its replicas go to other nodes. */
    NODE_IS_REMOVED, /* Its id stays its own, and nobody hears it. */
    NODE_STAGES
};

struct node_settings {
    uint64_t id;
    struct span name;
    struct span peer, client; /* Addresses. */
    struct identity identity; /* Of its data directory; zeros: that is lost, and the next one not known. */
    uint64_t since; /* Version of the catalog that identity was changed from; 0: it is the first one. */
    /* What the program that it runs says of itself; 0 and "": written at level 1. */
    uint32_t level_min, level_max;
    struct span program;
    struct span zone; /* What fails with it: a rack, a room; "": nothing else does. */
    enum node_stage stage;
    bool is_later; /* It came when the cluster ran: no other node's file names it. */
    /* Versions of the catalog that peer and client were changed from (0: files say them), and stage. */
    uint64_t moved, staged;
    bool is_standby; /* On another site: it gets everything, and counts in no majority. */
};

struct defaults_settings {
    enum unknown_policy unknown_routing_number;
    struct aba template;       /* 0: none. */
    int64_t finalize_after_ms; /* 0: FINALIZE_AFTER_MS. */
    enum audit_need audit;
    uint32_t four_eyes;      /* A bit for each enum eyes_class (proto/proposal.h). */
    uint32_t retention_days; /* 0: RETENTION_DAYS. */
    enum export_need exported;
    struct rdfi_settings rdfi;
    struct hook_settings *hooks; /* By name. */
    size_t hooks_count;
    bool has_hooks; /* There were some, or are. */
};

/* What a person wants of who leads, for a while. It stands until somebody ends it, or the catalog's leader does,
 * when its time is over: nobody else goes by a clock here. */
struct steering_settings {
    struct span name;   /* A drain: the node. A pin: the routing number. "": leaders stay where they are. */
    struct span to;     /* Of a pin: the node that should lead. */
    struct span reason; /* For people. */
    struct span by;     /* "user/alice"; "": nobody is known. */
    int64_t made_ms, expires_ms;
    bool force; /* Of a drain: leadership goes also near a cut-off, and while a file is on its way. */
};

struct level_settings {
    uint32_t level;
    struct span program; /* The first that speaks it. */
};

/* Named by its number. Once it is there only retiring changes it, which takes the key away. */
struct key_settings {
    uint32_t number;
    struct span wrapped; /* keyring_encrypt() with KEY_OUTER; empty: retired. */
    int64_t created_ms, retired_ms;
};

/* What a change of the configuration found, so that it can be shown and undone. */
struct past_settings {
    struct span name; /* The version that it made, PAST_NAME_SIZE digits: they ascend as versions do. */
    struct span by;   /* "user/alice"; "": nobody is known. */
    int64_t made_ms;
    struct catalog_change *before; /* The objects that it changed, as they were; not encoded: new ones. */
    size_t before_count;
    bool is_cut; /* They were more than CONFIG_PAST_MAX_BYTES: there are none, and no earlier versions. */
};
#define PAST_NAME_SIZE 20

/* Deterministic encodings; append to out. Decoders answer SG_INVALID for
 * anything malformed or out of range, SG_UNSUPPORTED for what is of a level that this
 * program does not speak (of a command, out->level says which); spans and arrays point into the arena. */
void catalog_command_encode(const struct catalog_command *c, struct bytes *out);
MUST_USE enum sg_err catalog_command_decode(struct span data, struct arena *a, struct catalog_command *out);
void catalog_result_encode(const struct catalog_result *r, struct bytes *out);
MUST_USE enum sg_err catalog_result_decode(struct span data, struct arena *a, struct catalog_result *out);
void catalog_row_encode(const struct catalog_row *r, struct bytes *out);
MUST_USE enum sg_err catalog_row_decode(struct span data, struct arena *a, struct catalog_row *out);
void node_settings_encode(const struct node_settings *n, struct bytes *out);
MUST_USE enum sg_err node_settings_decode(struct span data, struct arena *a, struct node_settings *out);
void defaults_settings_encode(const struct defaults_settings *d, struct bytes *out);
void steering_settings_encode(const struct steering_settings *s, struct bytes *out);
MUST_USE enum sg_err steering_settings_decode(struct span data, struct arena *a,
                                              struct steering_settings *out);
void past_settings_encode(const struct past_settings *p, struct bytes *out);
MUST_USE enum sg_err past_settings_decode(struct span data, struct arena *a, struct past_settings *out);
void level_settings_encode(const struct level_settings *l, struct bytes *out);
MUST_USE enum sg_err level_settings_decode(struct span data, struct arena *a, struct level_settings *out);
void key_settings_encode(const struct key_settings *k, struct bytes *out);
MUST_USE enum sg_err key_settings_decode(struct span data, struct arena *a, struct key_settings *out);
MUST_USE enum sg_err defaults_settings_decode(struct span data, struct arena *a,
                                              struct defaults_settings *out);

#endif
