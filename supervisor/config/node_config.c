#include "supervisor/config/node_config.h"

#include <stdio.h>
#include <string.h>

#include "supervisor/base/address.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/achgateway/settings/gateway_yaml.h"
#include "supervisor/config/legacy.h"
#include "supervisor/config/log_yaml.h"
#include "supervisor/config/text_file.h"
#include "supervisor/config/traces_yaml.h"
#include "supervisor/config/yaml_tree.h"

static bool copy_text(struct yaml_reader *r, const struct yaml_node *map, const char *key, bool required,
                      char *out, size_t size)
{
    struct span text = SPAN_NONE;
    if (!yaml_text(r, map, key, required, size - 1, &text)) {
        return false;
    }
    (void)span_cstr(text, out, size);
    return true;
}

/* A cluster's and a node's name stand in file names, logs and JSON. */
static bool name_is_good(struct yaml_reader *r, size_t line, const char *key, struct span name)
{
    char text[NAME_SIZE_MAX + 1];
    return catalog_is_name(name) ||
           yaml_fail(r, line,
                     "%s: %s: a name has 1 to %d of A-Z a-z 0-9 - _ . and begins with a letter or digit", key,
                     span_cstr(name, text, sizeof text), NAME_SIZE_MAX);
}

static bool copy_name(struct yaml_reader *r, const struct yaml_node *map, const char *key, char *out,
                      size_t size)
{
    return copy_text(r, map, key, true, out, size) &&
           name_is_good(r, yaml_get(map, key)->line, key, span_str(out));
}

static bool address_is_good(struct yaml_reader *r, size_t line, const char *key, const char *address)
{
    if (strncmp(address, "tls+tcp://", 10) == 0) {
        return yaml_fail(r, line, "%s: %s: write tcp://, with the key tls all of them are under TLS", key,
                         address);
    }
    bool is_peer = strcmp(key, "peer") == 0;
    if (strncmp(address, "tcp://", 6) != 0 && strncmp(address, "ipc://", 6) != 0 &&
        !(is_peer && strncmp(address, "uv://", 5) == 0)) {
        return yaml_fail(r, line, "%s: %s: an address as tcp://HOST:PORT%s or ipc:///PATH is expected", key,
                         address, is_peer ? ", uv://HOST:PORT" : "");
    }
    return true;
}

static bool read_founder(struct yaml_reader *r, const struct yaml_pair *pair, struct founder *out)
{
    static const char *const known[] = {"peer", "client", NULL};

    if (!name_is_good(r, pair->line, "nodes", pair->key)) {
        return false;
    }
    (void)span_cstr(pair->key, out->name, sizeof out->name);
    return yaml_keys(r, pair->value, "node", known) &&
           copy_text(r, pair->value, "peer", true, out->peer, sizeof out->peer) &&
           copy_text(r, pair->value, "client", true, out->client, sizeof out->client) &&
           address_is_good(r, pair->line, "peer", out->peer) &&
           address_is_good(r, pair->line, "client", out->client);
}

/* Two that listen at one address: one of them could not start, or would answer for the other. */
static bool stands_alone(struct yaml_reader *r, size_t line, const struct founder *f,
                         const struct founder *other)
{
    if (strcmp(f->name, other->name) == 0) {
        return yaml_fail(r, line, "nodes: %s stands here for the second time", f->name);
    }
    if (strcmp(f->peer, other->peer) == 0 || strcmp(f->peer, other->client) == 0) {
        return yaml_fail(r, line, "nodes: %s and %s have the same address %s", other->name, f->name, f->peer);
    }
    /* Nodes may share their client address: a load balancer, or the same local socket on each machine. */
    if (strcmp(f->client, other->peer) == 0) {
        return yaml_fail(r, line, "nodes: %s and %s have the same address %s", other->name, f->name,
                         f->client);
    }
    return true;
}

static bool read_founders(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    const struct yaml_node *n = yaml_get(root, "nodes");

    if (n == NULL) {
        return yaml_fail(r, root->line,
                         "the key nodes is missing: name the founding members, the same on every node");
    }
    if (n->kind != YAML_MAP || n->count < REPLICAS_MIN || n->count > REPLICAS_MAX) {
        return yaml_fail(r, n->line, "nodes: %d to %d nodes with peer and client are expected", REPLICAS_MIN,
                         REPLICAS_MAX);
    }
    for (size_t i = 0; i < n->count; i++) {
        struct founder *f = &out->founders[out->founders_count];
        if (!read_founder(r, &n->pairs[i], f)) {
            return false;
        }
        if (strcmp(f->peer, f->client) == 0) {
            return yaml_fail(r, n->pairs[i].line, "nodes: %s has %s for its peers and for clients", f->name,
                             f->peer);
        }
        for (size_t k = 0; k < out->founders_count; k++) {
            if (!stands_alone(r, n->pairs[i].line, f, &out->founders[k])) {
                return false;
            }
        }
        out->founders_count++;
    }
    return true;
}

/* A founder is named there. Another node says that it joins, so that a slip in a name founds or joins nothing. */
static bool self_is_there(struct yaml_reader *r, const struct yaml_node *root, const struct node_config *c)
{
    bool is_founder = false;
    for (size_t i = 0; i < c->founders_count; i++) {
        is_founder = is_founder || strcmp(c->founders[i].name, c->node) == 0;
    }
    if (is_founder && c->joins) {
        return yaml_fail(
            r, yaml_get(root, "join")->line,
            "join: %s is one of the founding members under nodes:, which join nobody: leave it out", c->node);
    }
    return is_founder || c->joins ||
           yaml_fail(
               r, yaml_get(root, "node")->line,
               "node: %s is not named under nodes:; a node that joins a running cluster has 'join: yes'",
               c->node);
}

static bool read_zone(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    return copy_text(r, root, "zone", false, out->zone, sizeof out->zone) &&
           (out->zone[0] == '\0' ||
            name_is_good(r, yaml_get(root, "zone")->line, "zone", span_str(out->zone)));
}

static bool read_clients(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    struct span *texts = NULL;
    const struct yaml_node *n = yaml_get(root, "client");

    if (n == NULL) {
        return yaml_fail(r, root->line, "the key client is missing: the address that clients connect to");
    }
    if (!yaml_texts(r, root, "client", SERVER_ADDRESSES_MAX, ADDRESS_SIZE_MAX, &texts, &out->clients_count)) {
        return false;
    }
    if (out->clients_count == 0) {
        return yaml_fail(r, n->line, "client: at least one address is expected");
    }
    for (size_t i = 0; i < out->clients_count; i++) {
        (void)span_cstr(texts[i], out->clients[i], sizeof out->clients[i]);
        if (!address_is_good(r, n->line, "client", out->clients[i])) {
            return false;
        }
        if (strcmp(out->clients[i], out->peer) == 0) {
            return yaml_fail(r, n->line, "client: %s is the address for peers, too: it needs one of its own",
                             out->peer);
        }
        for (size_t k = 0; k < i; k++) {
            if (strcmp(out->clients[i], out->clients[k]) == 0) {
                return yaml_fail(r, n->line, "client: %s stands there twice", out->clients[i]);
            }
        }
    }
    return true;
}

/* "ADDR:PORT": what listens there speaks HTTP, whatever is written in front of it. */
static bool read_http(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    const struct yaml_node *n = yaml_get(root, "http");
    char text[ADDRESS_SIZE_MAX - 8];

    text[0] = '\0';
    if (n == NULL) {
        return true;
    }
    if (!copy_text(r, root, "http", false, text, sizeof text)) {
        return false;
    }
    const char *colon = strrchr(text, ':');
    if (strstr(text, "://") != NULL || colon == NULL || colon == text || colon[1] == '\0') {
        return yaml_fail(r, n->line, "http: %s: an address as 127.0.0.1:7480 is expected", text);
    }
    (void)snprintf(out->http, sizeof out->http, "tcp://%s", text);
    for (size_t i = 0; i < out->clients_count; i++) {
        if (strcmp(out->http, out->clients[i]) == 0 || strcmp(out->http, out->peer) == 0) {
            return yaml_fail(r, n->line, "http: %s has another use already: it needs a port of its own",
                             text);
        }
    }
    return true;
}

static bool read_metrics(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    static const char *const known[] = {"per_shard", NULL};
    const struct yaml_node *n = yaml_get(root, "metrics");
    uint64_t shards = METRICS_SHARDS;
    struct span text = SPAN_NONE;

    out->metrics_shards = METRICS_SHARDS;
    if (n == NULL) {
        return true;
    }
    if (!yaml_keys(r, n, "metrics", known) || !yaml_text(r, n, "per_shard", true, NAME_SIZE_MAX, &text)) {
        return false;
    }
    if (span_is(text, "all")) {
        out->metrics_shards = METRICS_SHARDS_MAX;
        return true;
    }
    if (!yaml_number(r, n, "per_shard", 0, METRICS_SHARDS_MAX, &shards)) {
        return false;
    }
    out->metrics_shards = (size_t)shards;
    return true;
}

static bool read_limits(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    static const char *const known[] = {"requests_per_second", NULL};
    const struct yaml_node *n = yaml_get(root, "limits");
    uint64_t requests = 0;

    if (n != NULL && (!yaml_keys(r, n, "limits", known) ||
                      !yaml_number(r, n, "requests_per_second", 1, REQUESTS_PER_SECOND_MAX, &requests))) {
        return false;
    }
    out->requests_per_second = (uint32_t)requests;
    return true;
}

static bool read_allowed_dirs(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    struct span *texts = NULL;
    const struct yaml_node *n = yaml_get(root, "allowed_dirs");

    if (n == NULL) {
        return true;
    }
    if (!yaml_texts(r, root, "allowed_dirs", ALLOWED_DIRS_MAX, ADDRESS_SIZE_MAX, &texts,
                    &out->allowed_dirs_count)) {
        return false;
    }
    if (out->allowed_dirs_count == 0) {
        return yaml_fail(r, n->line,
                         "allowed_dirs: name at least one directory, or leave the key out for the default");
    }
    for (size_t i = 0; i < out->allowed_dirs_count; i++) {
        (void)span_cstr(texts[i], out->allowed_dirs[i], sizeof out->allowed_dirs[i]);
    }
    return true;
}

static bool read_allowed_addresses(struct yaml_reader *r, const struct yaml_node *root, struct networks *out)
{
    struct span *texts = NULL;
    const struct yaml_node *n = yaml_get(root, "allowed_addresses");

    if (n == NULL) {
        return true;
    }
    if (!yaml_texts(r, root, "allowed_addresses", ALLOWED_ADDRESSES_MAX, NAME_SIZE_MAX, &texts,
                    &out->count)) {
        return false;
    }
    if (out->count == 0) {
        return yaml_fail(r, n->line,
                         "allowed_addresses: name at least one network, or leave the key out to allow all");
    }
    for (size_t i = 0; i < out->count; i++) {
        if (!network_parse(texts[i], &out->list[i])) {
            return yaml_fail(
                r, n->line,
                "allowed_addresses: %.*s: an address or a network is expected, as 192.0.2.0/24 or "
                "2001:db8::/32, without bits behind its length",
                (int)texts[i].n, (const char *)texts[i].p);
        }
    }
    return true;
}

static bool read_map_size(struct yaml_reader *r, const struct yaml_node *root, uint64_t *out)
{
    const struct yaml_node *n = yaml_get(root, "map_size");

    *out = STORE_MAP_SIZE_BYTES;
    if (!yaml_size(r, root, "map_size", out)) {
        return false;
    }
    if (*out < STORE_MAP_SIZE_MIN_BYTES || *out > STORE_MAP_SIZE_MAX_BYTES) {
        return yaml_fail(r, n->line,
                         "map_size: from 1GiB to 16384GiB (it is room, and takes none by itself)");
    }
    return true;
}

static bool read_tls(struct yaml_reader *r, const struct yaml_node *root, struct tls_config *out)
{
    static const char *const known[] = {"cert", "key", "ca", "client_ca", "crl", NULL};
    const struct yaml_node *n = yaml_get(root, "tls");

    if (n == NULL) {
        return true;
    }
    if (!yaml_keys(r, n, "tls", known) || !copy_text(r, n, "cert", true, out->cert, sizeof out->cert) ||
        !copy_text(r, n, "key", true, out->key, sizeof out->key) ||
        !copy_text(r, n, "ca", true, out->ca, sizeof out->ca) ||
        !copy_text(r, n, "client_ca", false, out->client_ca, sizeof out->client_ca) ||
        !copy_text(r, n, "crl", false, out->crl, sizeof out->crl)) {
        return false;
    }
    if (out->client_ca[0] == '\0') {
        memcpy(out->client_ca, out->ca, sizeof out->ca);
    }
    return true;
}

static bool read_audit_export(struct yaml_reader *r, const struct yaml_node *root,
                              struct audit_export_config *out)
{
    static const char *const known[] = {"file", "size", "keep", "syslog", NULL};
    const struct yaml_node *n = yaml_get(root, "audit_export");

    out->size_bytes = AUDIT_FILE_SIZE_BYTES;
    out->keep = AUDIT_FILES_KEPT;
    if (n == NULL) {
        return true;
    }
    if (!yaml_keys(r, n, "audit_export", known) ||
        !copy_text(r, n, "file", false, out->file, sizeof out->file) ||
        !copy_text(r, n, "syslog", false, out->syslog, sizeof out->syslog) ||
        !yaml_size(r, n, "size", &out->size_bytes) ||
        !yaml_number(r, n, "keep", 1, AUDIT_FILES_KEPT_MAX, &out->keep)) {
        return false;
    }
    const char *udp = strncmp(out->syslog, "udp://", 6) == 0 ? out->syslog + 6 : NULL;
    if (out->syslog[0] != '\0' && out->syslog[0] != '/' &&
        (udp == NULL || strrchr(udp, ':') == NULL || strrchr(udp, ':') == udp)) {
        return yaml_fail(r, n->line, "audit_export: syslog: /dev/log or udp://HOST:PORT is expected");
    }
    if (out->file[0] == '\0' && out->syslog[0] == '\0') {
        return yaml_fail(r, n->line, "audit_export: name a file, a syslog, or both");
    }
    return out->size_bytes >= AUDIT_FILE_SIZE_MIN_BYTES ||
           yaml_fail(r, n->line, "audit_export: size: %u KiB at least", AUDIT_FILE_SIZE_MIN_BYTES >> 10);
}

static bool read_audit_dir(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    return copy_text(r, root, "audit_dir", false, out->audit_dir, sizeof out->audit_dir) &&
           yaml_days(r, root, "audit_retention", AUDIT_RETENTION_MIN_DAYS, RETENTION_MAX_DAYS,
                     &out->audit_retention_days) &&
           (out->audit_retention_days == 0 || out->audit_dir[0] != '\0' ||
            yaml_fail(r, root->line, "audit_retention is for the copies in an audit_dir: name that, too"));
}

static bool read_backup(struct yaml_reader *r, const struct yaml_node *root, struct backup_config *out)
{
    static const char *const known[] = {"dir", "every", "keep", NULL};
    const struct yaml_node *n = yaml_get(root, "backup");

    out->every_ms = BACKUP_EVERY_MS;
    out->keep = BACKUPS_KEPT;
    if (n == NULL) {
        return true;
    }
    return yaml_keys(r, n, "backup", known) && copy_text(r, n, "dir", true, out->dir, sizeof out->dir) &&
           yaml_duration(r, n, "every", &out->every_ms) &&
           yaml_number(r, n, "keep", 1, BACKUPS_KEPT_MAX, &out->keep) &&
           (out->every_ms >= BACKUP_LOOK_MS || yaml_fail(r, n->line, "backup: every: 1m at least"));
}

static bool read_intake(struct yaml_reader *r, const struct yaml_node *root, struct intake_config *out)
{
    static const char *const known[] = {"dir", "done_dir", "failed_dir", "lenient", "as", NULL};
    const struct yaml_node *n = yaml_get(root, "intake");
    struct span service = SPAN_NONE;
    struct span *rules = NULL;
    size_t count = 0;
    char why[512];

    if (n == NULL) {
        return true;
    }
    if (!yaml_keys(r, n, "intake", known) || !copy_text(r, n, "dir", true, out->dir, sizeof out->dir) ||
        !copy_text(r, n, "done_dir", true, out->done_dir, sizeof out->done_dir) ||
        !copy_text(r, n, "failed_dir", true, out->failed_dir, sizeof out->failed_dir) ||
        (yaml_get(n, "lenient") != NULL &&
         !yaml_texts(r, n, "lenient", ACH_RULES_COUNT, NAME_SIZE_MAX, &rules, &count)) ||
        !yaml_text(r, n, "as", false, NAME_SIZE_MAX, &service)) {
        return false;
    }
    if (service.n > 0 && !catalog_is_name(service)) {
        return yaml_fail(r, n->line, "intake: as: the name of one of the cluster's services is expected");
    }
    if (service.n > 0) {
        (void)snprintf(out->as, sizeof out->as, "service/%.*s", (int)service.n, (const char *)service.p);
    }
    for (size_t i = 0; i < count; i++) {
        ach_rule_set one = 0;
        if (ach_leniencies_parse(rules[i], &one, why, sizeof why) != SG_OK) {
            return yaml_fail(r, n->line, "intake: lenient: %s", why);
        }
        out->lenient |= one;
    }
    return (strcmp(out->dir, out->done_dir) != 0 && strcmp(out->dir, out->failed_dir) != 0) ||
           yaml_fail(r, n->line, "intake: dir: files leave it for done_dir or failed_dir, which are others");
}

static bool read_key(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    struct span *words = NULL;
    const struct yaml_node *n = yaml_get(root, "key_command");

    if (!copy_text(r, root, "key_file", false, out->key_file, sizeof out->key_file)) {
        return false;
    }
    if (n == NULL) {
        return true;
    }
    if (out->key_file[0] != '\0') {
        return yaml_fail(r, n->line, "key_command: the key comes from one place: leave this or key_file out");
    }
    if (!yaml_texts(r, root, "key_command", KEY_COMMAND_WORDS_MAX, ADDRESS_SIZE_MAX, &words,
                    &out->key_command_count)) {
        return false;
    }
    if (out->key_command_count == 0 || words[0].n == 0 || words[0].p[0] != '/') {
        return yaml_fail(r, n->line,
                         "key_command: a program by its whole path and its words are expected, as "
                         "[/usr/local/bin/unwrap-key, shardgate]");
    }
    for (size_t i = 0; i < out->key_command_count; i++) {
        (void)span_cstr(words[i], out->key_command[i], sizeof out->key_command[i]);
    }
    return true;
}

/* Return true if only this machine can reach the address. */
static bool is_private(const char *address)
{
    struct net_address a;
    return strncmp(address, "ipc://", 6) == 0 ||
           (net_address_parse_host_port(strstr(address, "://") + 3, &a) && net_host_is_loopback(a.host));
}

static bool clear_is_meant(struct yaml_reader *r, const struct yaml_node *root, struct node_config *c)
{
    const char *open = is_private(c->peer) ? NULL : c->peer;

    for (size_t i = 0; i < c->clients_count && open == NULL; i++) {
        open = is_private(c->clients[i]) ? NULL : c->clients[i];
    }
    open = open != NULL || c->http[0] == '\0' || is_private(c->http) ? open : c->http;
    c->is_open = open != NULL && c->tls.cert[0] == '\0';
    c->is_legacy = legacy_is_dir(c->data_dir);
    return !c->is_open || c->insecure || c->is_legacy ||
           yaml_fail(
               r, root->line,
               "payments would go over the network in clear (%s): 'shardgate init' makes certificates for "
               "the key tls; 'insecure: yes' leaves it so",
               open);
}

static bool read_numbers(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    uint64_t lanes = 1;
    uint64_t own_lanes = 0;
    int64_t election = ELECTION_TIMEOUT_MS;
    int64_t heartbeat = HEARTBEAT_MS;
    int64_t scrub = SCRUB_EVERY_MS;
    int64_t tolerance = CLOCK_OFF_MAX_MS;

    out->trailing_entries = TRAILING_ENTRIES_DEFAULT;
    if (!yaml_number(r, root, "lanes", 1, LANES_MAX, &lanes) ||
        !yaml_number(r, root, "own_lanes", 0, LANES_MAX - lanes, &own_lanes) ||
        !yaml_number(r, root, "trailing_entries", TRAILING_ENTRIES_MIN, 1u << 20, &out->trailing_entries) ||
        !yaml_duration(r, root, "clock_tolerance", &tolerance) ||
        !yaml_duration(r, root, "election_timeout", &election) ||
        !yaml_duration(r, root, "heartbeat", &heartbeat) || !yaml_duration(r, root, "scrub_every", &scrub) ||
        !read_map_size(r, root, &out->map_size_bytes)) {
        return false;
    }
    if (scrub < 1000 || scrub > 86400ll * 1000) {
        return yaml_fail(r, yaml_get(root, "scrub_every")->line, "scrub_every must be 1s to 24h");
    }
    out->scrub_every_ms = (uint64_t)scrub;
    if (heartbeat < 10 || heartbeat * 4 > election || election > 60000) {
        const struct yaml_node *n = yaml_get(root, "election_timeout");
        n = n != NULL ? n : yaml_get(root, "heartbeat");
        return yaml_fail(
            r, n != NULL ? n->line : root->line,
            "election_timeout must be at least four times heartbeat (10ms or more) and at most 60s");
    }
    out->lanes = (size_t)lanes;
    out->own_lanes = (size_t)own_lanes;
    out->election_timeout_ms = (unsigned)election;
    if (tolerance < 500 || tolerance > 60000) {
        return yaml_fail(r, yaml_get(root, "clock_tolerance")->line, "clock_tolerance: from 500ms to 60s");
    }
    out->clock_tolerance_ms = tolerance;
    out->heartbeat_ms = (unsigned)heartbeat;
    return true;
}

static bool read_config(struct yaml_reader *r, const struct yaml_node *root, struct node_config *out)
{
    /* clang-format off */
    static const char *const known[] = {
        "cluster", "node", "data_dir", "peer", "client", "http", "nodes", "lanes", "own_lanes",
        "secrets_dir", "tls", "trailing_entries", "election_timeout", "heartbeat", "map_size",
        "scrub_every", "allowed_dirs", "clock_tolerance", "allowed_addresses", "insecure", "log",
        "audit_dir", "audit_retention", "audit_export", "traces", "key_file", "key_command", "intake",
        "metrics", "backup", "limits", "join", "zone", "compat", "achgateway", NULL};
    /* clang-format on */

    if (!yaml_keys(r, root, "node configuration", known)) {
        return false;
    }
    return copy_name(r, root, "cluster", out->cluster, sizeof out->cluster) &&
           copy_name(r, root, "node", out->node, sizeof out->node) &&
           copy_text(r, root, "data_dir", true, out->data_dir, sizeof out->data_dir) &&
           copy_text(r, root, "secrets_dir", false, out->secrets_dir, sizeof out->secrets_dir) &&
           read_audit_dir(r, root, out) && copy_text(r, root, "peer", true, out->peer, sizeof out->peer) &&
           address_is_good(r, yaml_get(root, "peer")->line, "peer", out->peer) &&
           read_allowed_dirs(r, root, out) && read_allowed_addresses(r, root, &out->allowed_addresses) &&
           read_clients(r, root, out) && read_http(r, root, out) &&
           gateway_yaml_read(r, root, out->http[0] != '\0', &out->gateway) && read_metrics(r, root, out) &&
           read_limits(r, root, out) && read_founders(r, root, out) &&
           yaml_bool(r, root, "join", &out->joins) && self_is_there(r, root, out) &&
           read_zone(r, root, out) && read_numbers(r, root, out) && read_tls(r, root, &out->tls) &&
           read_key(r, root, out) && log_yaml_read(r, root, &out->log) &&
           traces_yaml_read(r, root, &out->traces) && read_audit_export(r, root, &out->audit_export) &&
           read_intake(r, root, &out->intake) && read_backup(r, root, &out->backup) &&
           yaml_bool(r, root, "insecure", &out->insecure) && clear_is_meant(r, root, out);
}

enum sg_err node_config_read(const char *source, struct span text, struct node_config *out, char *why,
                             size_t why_size)
{
    struct arena a = ARENA_INIT;
    struct yaml_reader r = {
        .source = source, .arena = &a, .why = why, .why_size = why_size, .takes_utf8 = true};

    memset(out, 0, sizeof *out);
    const struct yaml_node *root = yaml_load(&r, text);
    bool is_good = root != NULL && read_config(&r, root, out);
    arena_release(&a);
    return is_good ? SG_OK : SG_INVALID;
}

enum sg_err node_config_load(const char *path, struct node_config *out, char *why, size_t why_size)
{
    struct bytes text = BYTES_NONE;
    enum sg_err err = text_file_read(path, &text, why, why_size);
    memset(out, 0, sizeof *out);
    if (err == SG_NOTFOUND) {
        (void)snprintf(why, why_size, "%s: there is no such file: name the one that describes this node",
                       path);
    }
    if (err == SG_OK) {
        err = node_config_read(path, span_bytes(&text), out, why, why_size);
    }
    (void)snprintf(out->path, sizeof out->path, "%s", path);
    bytes_release(&text);
    return err;
}

enum sg_err node_config_load_guarded(const char *path, struct node_config *out, char *why, size_t why_size)
{
    enum sg_err err = node_config_load(path, out, why, why_size);
    /* With key_command, anyone who can write the file could run a program. */
    bool is_tolerated = err == SG_OK && out->is_legacy && out->key_command_count == 0;
    return err != SG_OK || is_tolerated || text_file_is_guarded(path, why, why_size) ? err : SG_INVALID;
}

const char *node_config_advertised(const struct node_config *c)
{
    for (size_t i = 0; i < c->founders_count; i++) {
        if (strcmp(c->founders[i].name, c->node) == 0) {
            return c->founders[i].client;
        }
    }
    return c->clients[0];
}
