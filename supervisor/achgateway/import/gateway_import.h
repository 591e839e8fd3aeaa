/* A configuration file of achgateway, as ours (docs/achgateway.md). Pure.
 *
 * That file knows no routing numbers, no companies and none of our secrets: where those belong stands a text that
 * 'shardgate apply' refuses, so that nothing is forgotten. So does a setting that has no equivalent. */
#ifndef SUPERVISOR_ACHGATEWAY_IMPORT_GATEWAY_IMPORT_H
#define SUPERVISOR_ACHGATEWAY_IMPORT_GATEWAY_IMPORT_H

#include <jansson.h>

#include "proto/base/bytes.h"
#include "proto/base/err.h"
#include "supervisor/config/yaml_tree.h"

struct gateway_import {
    struct bytes cluster; /* For 'shardgate apply'. */
    struct bytes node;    /* To be added to the file of each node. */
    json_t *keys;         /* Those that were found, in order: [{"key", "here" or null, "note"}]. */
};

/* source names the text in messages. SG_INVALID: it is no such file; why is a sentence, and out is to be released all the
 * same. */
MUST_USE enum sg_err gateway_import(const char *source, struct span text, struct gateway_import *out,
                                    char *why, size_t why_size);
void gateway_import_release(struct gateway_import *i);

#endif
