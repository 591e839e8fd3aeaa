/* What shardgated --config reads (docs: files people write).
 *
 * Unknown keys are an error that names the line and the nearest known key. */
#ifndef SUPERVISOR_CONFIG_NODE_CONFIG_H
#define SUPERVISOR_CONFIG_NODE_CONFIG_H

#include <stdbool.h>
#include <stddef.h>

#include "proto/base/check.h"
#include "proto/base/err.h"
#include "proto/base/logger.h"
#include "shard/ach/import/intake.h"
#include "supervisor/achgateway/settings/gateway.h"
#include "supervisor/base/network.h"
#include "supervisor/config/founder.h"
#include "supervisor/config/traces_yaml.h"

/* Key tls: files of this node's certificates (supervisor/net/tls.h says what is in them). */
struct tls_config {
    char cert[ADDRESS_SIZE_MAX + 1]; /* "": the key tls is absent, and connections are in clear. */
    char key[ADDRESS_SIZE_MAX + 1];
    char ca[ADDRESS_SIZE_MAX + 1];        /* Of the nodes. */
    char client_ca[ADDRESS_SIZE_MAX + 1]; /* Of people and programs; as ca when not given. */
    char crl[ADDRESS_SIZE_MAX + 1];       /* "": none. */
};

/* Key audit_export: copies of the audit trail. */
struct audit_export_config {
    char file[ADDRESS_SIZE_MAX + 1];   /* "": none. */
    char syslog[ADDRESS_SIZE_MAX + 1]; /* "/dev/log" or "udp://HOST:PORT"; "": none. */
    uint64_t size_bytes, keep;         /* Of a file, and how many older ones stay beside it. */
};

/* Key intake: a directory that NACHA files are put into. */
struct intake_config {
    char dir[ADDRESS_SIZE_MAX + 1]; /* "": the key is absent. */
    char done_dir[ADDRESS_SIZE_MAX + 1], failed_dir[ADDRESS_SIZE_MAX + 1];
    ach_rule_set lenient;
    char as[CALLER_SIZE]; /* Whose payments they are, "service/payroll"; "": this machine's. */
};

/* Key backup: taken by the node itself. */
struct backup_config {
    char dir[ADDRESS_SIZE_MAX + 1]; /* "": the key is absent. */
    int64_t every_ms;
    uint64_t keep; /* So many of this node stay. */
};

struct node_config {
    char path[ADDRESS_SIZE_MAX + 1]; /* Of the file itself. */
    char cluster[NAME_SIZE_MAX + 1];
    char node[NAME_SIZE_MAX + 1];
    char zone[NAME_SIZE_MAX + 1]; /* What fails with it: a rack, a room; "" when absent. */
    bool joins;                   /* Key join: it is no founder, and a running cluster takes it in. */
    char data_dir[ADDRESS_SIZE_MAX + 1];
    char secrets_dir[ADDRESS_SIZE_MAX + 1];                    /* "" when absent. */
    char audit_dir[ADDRESS_SIZE_MAX + 1];                      /* "" when absent. */
    uint32_t audit_retention_days;                             /* Of the copies there; 0: they stay. */
    char allowed_dirs[ALLOWED_DIRS_MAX][ADDRESS_SIZE_MAX + 1]; /* Where endpoints may lie. */
    size_t allowed_dirs_count;                                 /* 0: the key is absent. */
    struct networks allowed_addresses; /* Where endpoints' servers may be; none: anywhere. */
    struct tls_config tls;
    struct traces_config traces;
    struct log_settings log; /* What the file says; the rest is the daemon's. */
    struct audit_export_config audit_export;
    struct intake_config intake;
    struct backup_config backup;
    /* Where the key-encryption key comes from: a path, or the name of a file in secrets_dir; or a program
     * and its words, which prints it. Both empty: this node has none. */
    char key_file[ADDRESS_SIZE_MAX + 1];
    char key_command[KEY_COMMAND_WORDS_MAX][ADDRESS_SIZE_MAX + 1];
    size_t key_command_count;
    bool is_legacy;                  /* 0.1.0 created its data directory (legacy.h). */
    bool insecure;                   /* Connections in clear may leave this machine, on purpose, */
    bool is_open;                    /* and do: an address of this node is not of this machine. */
    char peer[ADDRESS_SIZE_MAX + 1]; /* Own listen address for nodes. */
    char clients[SERVER_ADDRESSES_MAX][ADDRESS_SIZE_MAX + 1];
    size_t clients_count;
    char http[ADDRESS_SIZE_MAX + 1]; /* Key http, as "tcp://ADDR:PORT"; "" when absent. */
    struct gateway_config gateway;   /* Keys compat and achgateway. */
    size_t metrics_shards;           /* Key metrics: per_shard; default METRICS_SHARDS. */
    uint32_t requests_per_second;    /* Key limits: of one caller; 0: any number. */
    struct founder founders[NODES_MAX];
    size_t founders_count;
    size_t lanes;                 /* That routing numbers are spread over. Default 1. */
    size_t own_lanes;             /* More, each for one routing number alone. Default 0; LANES_MAX in all. */
    uint64_t trailing_entries;    /* Key trailing_entries; default TRAILING_ENTRIES_DEFAULT. */
    int64_t clock_tolerance_ms;   /* Key clock_tolerance ("2s"); default in limits.h. */
    unsigned election_timeout_ms; /* Key election_timeout ("1200ms", "2s"); default in limits.h. */
    unsigned heartbeat_ms;        /* Key heartbeat. */
    uint64_t scrub_every_ms;      /* Key scrub_every. */
    uint64_t
        map_size_bytes; /* Key map_size ("64GiB"): what a lane's store may grow to; default in limits.h. */
};

/* SG_NOTFOUND, SG_IO (the file), SG_INVALID: why is one sentence with file and
 * line, what is wrong, what to do. Without tls all addresses must be of this machine, or
 * insecure be set, or the data directory be one of 0.1.0. */
MUST_USE enum sg_err node_config_load(const char *path, struct node_config *out, char *why, size_t why_size);
/* The same of a text (SG_INVALID); source is what why calls it, as a file's path. */
MUST_USE enum sg_err node_config_read(const char *source, struct span text, struct node_config *out,
                                      char *why, size_t why_size);
/* Load the file of a node that is about to run. As node_config_load(), and SG_INVALID if everyone may write the file. */
MUST_USE enum sg_err node_config_load_guarded(const char *path, struct node_config *out, char *why,
                                              size_t why_size);
/* Return this node's client address as its entry under nodes has it, or else the first one that it listens on. */
const char *node_config_advertised(const struct node_config *c);

#endif
