/* The columns of verbs.def that describe a verb to its callers: names, arguments and help. */
#ifndef SUPERVISOR_VERBS_SPEC_H
#define SUPERVISOR_VERBS_SPEC_H

#include "proto/client.h"
#include "supervisor/base/verb.h"

#define OPTION_NAME(id, name, letter, placeholder) OPTION_##id,
enum verb_option {
    OPTION_NONE,
#include "supervisor/verbs/options.def"
    OPTIONS
};
#undef OPTION_NAME

struct option_name {
    const char *name;
    char letter;       /* 0: none. */
    const char *value; /* The placeholder of its value. NULL: it is a flag. */
};
/* Indexed by enum verb_option. OPTION_NONE has no name. */
extern const struct option_name option_names[OPTIONS];

enum arg_type {
    ARG_TEXT,
    ARG_FLAG,
    ARG_NUMBER,
    ARG_DURATION, /* 30m on the command line, milliseconds in a request. */
    ARG_DATE,
    ARG_PATH,
    ARG_REASON,
    ARG_STATE, /* Of a payment. */
    ARG_ABA,   /* A routing number. */
    ARG_SHARD, /* The routing number that the request is for. */
    /* Names of things that exist. The shell completes them. */
    ARG_TRANSFER, /* Without --shard, the command line searches every shard for it. */
    ARG_FILE,     /* Likewise. */
    ARG_NODE,
    ARG_ENDPOINT,
    ARG_VERSION,
    ARG_OPERATION,
    ARG_PROPOSAL,
    ARG_TOKEN,
    ARG_USER,
    ARG_SERVICE,
    ARG_OWNER /* A user or service, with its prefix. */
};

struct verb_arg {
    const char *help;        /* NULL ends a list of arguments. */
    const char *word;        /* The placeholder of a positional word. NULL: it is not one. */
    enum verb_option option; /* For a word, the option that may give it instead. */
    enum arg_type type;
    const char *value;   /* The option's placeholder, if it differs from the usual one. */
    const char *choices; /* "a|b": the only values it takes. */
    const char *wire;    /* Its name in a request and over HTTP. NULL: it is not sent. */
    const char *param;   /* Its name in a route's path, if that differs. */
    const char *fixed;   /* The value that is always sent. Callers cannot give this argument. */
    uint64_t min, max;   /* Of a number. max 0: INT64_MAX. */
    bool is_required;    /* An option that must be given. */
    bool is_optional;    /* A word that may be left out. */
    bool is_many;        /* A word that may be repeated. */
    bool is_also_word; /* An option that may be one extra word: the first for a shard, otherwise the last. */
    bool is_manual;    /* The verb's function decides when to send it. */
    bool may_be_never; /* A duration that may be "never", which is sent as 0. */
};

/* The order of 'shardgate help'. */
#define VERB_GROUP_TABLE(X)           \
    X(PAYMENTS, "Payments")           \
    X(FILES, "Files and cutoffs")     \
    X(RETURNS, "Returns and NOCs")    \
    X(MONITORING, "Monitoring")       \
    X(SHARDS, "Shards and leaders")   \
    X(NODES, "Nodes")                 \
    X(CONFIGURATION, "Configuration") \
    X(ACCESS, "Access and audit")     \
    X(STORAGE, "Backup and storage")  \
    X(TOOL, "This program")           \
    X(OLD, "Older spellings")

#define VERB_GROUP_ENUM(id, title) GROUP_##id,
/* The command line has no verbs of GROUP_HIDDEN. */
enum verb_group { VERB_GROUP_TABLE(VERB_GROUP_ENUM) GROUP_HIDDEN };
#undef VERB_GROUP_ENUM
const char *verb_group_title(enum verb_group group);

enum cli_where {
    VERB_ONLINE, /* It needs a running cluster. */
    VERB_BOTH,   /* It can also read a data directory or an archive. */
    VERB_ALONE   /* It needs no cluster. */
};

struct verb_spec {
    const char *name;  /* "shards list" */
    const char *alias; /* NULL: none. */
    enum verb_group group;
    enum request_kind kind; /* REQUEST_NONE: it sends no request. */
    enum cli_where where;
    const char *summary;
    const char *example;
    const struct verb_arg *args; /* NULL: none. Walk them with verb_arg_next(). */
    const char *sentence;        /* NULL: none. */
    enum verb_right right;       /* RIGHT_NONE: that of its request. Read it with verb_role(). */
    const char *role_note;       /* Continues "Needs the role X". NULL: none. */
    const char *verify_with;     /* NULL: none. */
};

/* In the order of verbs.def, so other tables that are made from it can share the index. */
extern const struct verb_spec verb_specs[];
extern const size_t verb_specs_count;

/* Return the command-line verb with this name or alias, or NULL. */
const struct verb_spec *verb_named(const char *name);
/* Return the first verb that sends this kind of request, or NULL. */
const struct verb_spec *verb_sending(enum request_kind kind);

/* Return the argument that follows previous, or the first one if previous is NULL. Return NULL at the end. */
const struct verb_arg *verb_arg_next(const struct verb_arg *args, const struct verb_arg *previous);
#define FOR_EACH_ARG(arg, args)                                                   \
    for (const struct verb_arg *(arg) = verb_arg_next(args, NULL); (arg) != NULL; \
         (arg) = verb_arg_next(args, arg))

/* Return the argument that this option gives, or NULL. */
const struct verb_arg *verb_option_arg(const struct verb_arg *args, enum verb_option option);
/* Return the argument that the word at this position gives, or NULL. */
const struct verb_arg *verb_word_arg(const struct verb_spec *v, size_t position);
/* Return the placeholder of an option's value, or NULL for a flag. */
const char *verb_arg_placeholder(const struct verb_arg *arg);

/* Return the value that a request carries for this argument, in the arena or in value. The name of a user or service gets its
 * prefix. A shard's proposal, "231380104-17", becomes its number, and sets *shard. */
struct span verb_arg_wire_value(const struct verb_arg *arg, struct span value, struct arena *a,
                                struct aba *shard);

/* Return the client address that goes with a peer address by default: the next port, as 'shardgate init' has it. It is
 * in the arena, or empty if there is no such port. */
struct span verb_default_client(struct span peer, struct arena *a);

#endif
