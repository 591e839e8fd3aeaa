/* Names that clients of achgateway use for our routing numbers (docs/achgateway.md).
 *
 * A client hands each file in under a shard key, often that of a customer. Keys are mapped to shards by name, and a shard
 * there is a routing number here, or one of its streams. */
#ifndef SUPERVISOR_ACHGATEWAY_SETTINGS_GATEWAY_H
#define SUPERVISOR_ACHGATEWAY_SETTINGS_GATEWAY_H

#include "proto/base/units.h"
#include "shard/ach/import/intake.h"

struct gateway_shard {
    char name[NAME_SIZE_MAX + 1];
    struct aba routing_number;
    char stream[STREAM_NAME_SIZE_MAX + 1]; /* "": whichever takes a payment. */
};

struct gateway_mapping {
    char key[ACH_INTAKE_KEY_SIZE_MAX + 1]; /* "*" stands for any characters. */
    size_t shard;                          /* Its place. */
};

/* Keys compat and achgateway of a node's file. */
struct gateway_config {
    bool is_on;
    struct gateway_shard shards[GATEWAY_SHARDS_MAX];
    size_t shards_count;
    struct gateway_mapping mappings[GATEWAY_MAPPINGS_MAX];
    size_t mappings_count;
    size_t otherwise;      /* Place of the shard for all other keys, plus one; 0: there is none. */
    ach_rule_set forgiven; /* Of files that are handed in. */
};

/* The shard of this name; a routing number is one by itself. false: there is none. */
bool gateway_shard(const struct gateway_config *c, struct span name, struct gateway_shard *out);
/* The shard that files under this key go to: by the first mapping that fits, else that of this name, else the one for all
 * others. false: there is none. */
bool gateway_find(const struct gateway_config *c, struct span key, struct gateway_shard *out);

#endif
