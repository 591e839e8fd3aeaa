/* The command line of load.c. */
#ifndef TESTS_BENCH_LOAD_OPTIONS_H
#define TESTS_BENCH_LOAD_OPTIONS_H

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/base/mem.h"
#include "proto/client.h"
#include "tests/bench/arrivals.h"
#include "tests/bench/latency.h"

#define ADDRESSES_MAX 16
#define CONNECTIONS_MAX 1024
#define SHARDS_MAX 20000

struct options {
    const char *addresses[ADDRESSES_MAX];
    size_t addresses_count;
    struct aba *shards;
    size_t shards_count, leaders_count;
    const char *leaders; /* A digit for each shard: the place of its leader among the addresses. */
    const char *originator;
    const char *identity; /* Directory with cert.pem, key.pem and ca.pem; NULL: in clear. */
    char prefix[TRANSFER_ID_SIZE_MAX / 2];
    unsigned clients, connections, transfers;
    double seconds;
    uint64_t count;
    unsigned warmup_ms, timeout_ms;
    uint32_t rdfi;
    uint64_t salt; /* Of ids in no order, 32 digits each; 0: ids ascend for each client. */
    struct arrivals arrivals;
    FILE *times; /* Gets a line for each request: client, sent and answered in us of CLOCK_MONOTONIC. */
};

static inline int usage(const char *why)
{
    (void)fprintf(
        stderr,
        "load: %s\n"
        "usage: load --connect ADDR[,ADDR...] --shards ABA[,ABA...] [--originator NAME] [--rdfi ABA]\n"
        "            [--clients N] [--connections N] [--transfers M] [--seconds T | --count K]\n"
        "            [--warmup-ms MS] [--timeout-ms MS] [--prefix TEXT] [--identity DIR]\n"
        "            [--random-ids] [--leaders DIGITS] [--rate REQUESTS_A_SECOND] [--times FILE]\n",
        why);
    return 2;
}

static inline bool parse_shards(struct options *o, char *list)
{
    char *rest = NULL;
    o->shards = mem_zalloc(SHARDS_MAX, sizeof(*o->shards));
    for (char *text = strtok_r(list, ",", &rest); text != NULL; text = strtok_r(NULL, ",", &rest)) {
        if (o->shards_count == SHARDS_MAX ||
            aba_parse(span_str(text), &o->shards[o->shards_count++], NULL) != SG_OK) {
            return false;
        }
    }
    return o->shards_count > 0;
}

static inline void parse_addresses(struct options *o, char *list)
{
    char *rest = NULL;
    for (char *text = strtok_r(list, ",", &rest); text != NULL && o->addresses_count < ADDRESSES_MAX;
         text = strtok_r(NULL, ",", &rest)) {
        o->addresses[o->addresses_count++] = text;
    }
}

static inline bool parse_option(struct options *o, int option, char *value)
{
    struct aba rdfi;
    switch (option) {
    case 'a':
        parse_addresses(o, value);
        return o->addresses_count > 0;
    case 's':
        return o->shards == NULL && parse_shards(o, value);
    case 'l':
        o->leaders = value;
        o->leaders_count = strlen(value);
        return true;
    case 'o':
        o->originator = value;
        return true;
    case 'i':
        o->identity = value;
        return true;
    case 'r':
        o->rdfi = aba_parse(span_str(value), &rdfi, NULL) == SG_OK ? rdfi.n : 0;
        return o->rdfi != 0;
    case 'p':
        (void)snprintf(o->prefix, sizeof(o->prefix), "%s", value);
        return true;
    case 'c':
        o->clients = (unsigned)strtoul(value, NULL, 10);
        return o->clients > 0;
    case 'n':
        o->connections = (unsigned)strtoul(value, NULL, 10);
        return o->connections > 0 && o->connections <= CONNECTIONS_MAX;
    case 'm':
        o->transfers = (unsigned)strtoul(value, NULL, 10);
        return o->transfers > 0 && o->transfers <= REQUEST_TRANSFERS_MAX;
    case 't':
        o->seconds = strtod(value, NULL);
        return o->seconds > 0;
    case 'k':
        o->count = strtoull(value, NULL, 10);
        return o->count > 0;
    case 'w':
        o->warmup_ms = (unsigned)strtoul(value, NULL, 10);
        return true;
    case 'd':
        o->salt = scrambled(clock_us());
        return true;
    case 'e':
        o->arrivals.rate = strtod(value, NULL);
        return o->arrivals.rate > 0;
    case 'f':
        o->times = fopen(value, "we");
        return o->times != NULL;
    case 'x':
        o->timeout_ms = (unsigned)strtoul(value, NULL, 10);
        return o->timeout_ms > 0;
    default:
        return false;
    }
}

static inline bool parse(struct options *o, int argc, char **argv)
{
    static const struct option names[] = {
        {"connect", 1, NULL, 'a'},    {"shards", 1, NULL, 's'},      {"originator", 1, NULL, 'o'},
        {"rdfi", 1, NULL, 'r'},       {"identity", 1, NULL, 'i'},    {"prefix", 1, NULL, 'p'},
        {"clients", 1, NULL, 'c'},    {"connections", 1, NULL, 'n'}, {"transfers", 1, NULL, 'm'},
        {"seconds", 1, NULL, 't'},    {"count", 1, NULL, 'k'},       {"warmup-ms", 1, NULL, 'w'},
        {"timeout-ms", 1, NULL, 'x'}, {"random-ids", 0, NULL, 'd'},  {"rate", 1, NULL, 'e'},
        {"leaders", 1, NULL, 'l'},    {"times", 1, NULL, 'f'},       {NULL, 0, NULL, 0},
    };
    int option = 0;
    while ((option = getopt_long(argc, argv, "", names, NULL)) != -1) {
        if (!parse_option(o, option, optarg)) {
            return false;
        }
    }
    if (o->connections == 0) {
        unsigned most = 4 * (unsigned)o->addresses_count;
        o->connections = o->clients < most ? o->clients : most;
    }
    if (o->count > 0) {
        o->warmup_ms = 0; /* All of them are measured. */
    }
    return optind == argc && o->addresses_count > 0 && o->shards_count > 0;
}

#endif
