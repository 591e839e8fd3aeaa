#include "supervisor/config/node_config.h"

#include <stdio.h>
#include <string.h>

#include "proto/transfer_field.h"
#include "supervisor/base/address.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/achgateway/settings/gateway_yaml.h"
#include "supervisor/config/keys_yaml.h"
#include "supervisor/config/legacy.h"
#include "supervisor/config/log_yaml.h"
#include "supervisor/config/text_file.h"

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

/* These names appear in file names, logs and JSON. */
static bool check_name(const struct key_input *in)
{
    return in->node == NULL ||
           yaml_is_name(in->r, in->node->line, arena_printf(in->r->arena, "%s: ", in->key->name),
                        in->node->text);
}

/* --- Addresses and members ------------------------------------------------------------------------ */

static bool address_is_good(struct yaml_reader *r, size_t line, const char *key, const char *address)
{
    if (strncmp(address, "tls+tcp://", 10) == 0) {
        return yaml_fail(r, line,
                         "%s: %s: use tcp:// instead. With the key tls set, every tcp:// address uses TLS",
                         key, address);
    }
    bool is_peer = strcmp(key, "peer") == 0;
    if (strncmp(address, "tcp://", 6) != 0 && strncmp(address, "ipc://", 6) != 0 &&
        !(is_peer && strncmp(address, "uv://", 5) == 0)) {
        return yaml_fail(r, line, "%s: %s: expected an address such as tcp://HOST:PORT%s or ipc:///PATH", key,
                         address, is_peer ? ", uv://HOST:PORT" : "");
    }
    return true;
}

static bool check_peer(const struct key_input *in)
{
    return address_is_good(in->r, in->node->line, "peer", in->member);
}

static bool read_founder(struct yaml_reader *r, const struct yaml_pair *pair, struct founder *out)
{
    static const char *const known[] = {"peer", "client", NULL};

    if (!yaml_is_name(r, pair->line, "nodes: ", pair->key)) {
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
        return yaml_fail(r, line, "nodes: %s is listed twice", f->name);
    }
    if (strcmp(f->peer, other->peer) == 0 || strcmp(f->peer, other->client) == 0) {
        return yaml_fail(r, line,
                         "nodes: %s and %s have the same address %s. Each node needs its own peer address",
                         other->name, f->name, f->peer);
    }
    /* Nodes may share their client address: a load balancer, or the same local socket on each machine. */
    if (strcmp(f->client, other->peer) == 0) {
        return yaml_fail(r, line,
                         "nodes: %s and %s have the same address %s. Each node needs its own peer address",
                         other->name, f->name, f->client);
    }
    return true;
}

static bool read_founders(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    struct node_config *out = in->object;
    const struct yaml_node *n = in->node;

    if (n->kind != YAML_MAP || n->count < REPLICAS_MIN || n->count > REPLICAS_MAX) {
        return yaml_fail(r, n->line, "nodes: expected %d to %d nodes, each with peer and client",
                         REPLICAS_MIN, REPLICAS_MAX);
    }
    for (size_t i = 0; i < n->count; i++) {
        struct founder *f = &out->founders[out->founders_count];
        if (!read_founder(r, &n->pairs[i], f)) {
            return false;
        }
        if (strcmp(f->peer, f->client) == 0) {
            return yaml_fail(r, n->pairs[i].line,
                             "nodes: %s uses %s as both its peer and its client address. The two must differ",
                             f->name, f->peer);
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
static bool check_self(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    const struct node_config *c = in->object;
    bool is_founder = false;
    for (size_t i = 0; i < c->founders_count; i++) {
        is_founder = is_founder || strcmp(c->founders[i].name, c->node) == 0;
    }
    if (is_founder && c->joins) {
        return yaml_fail(
            r, in->node->line,
            "join: %s is an initial member (listed under nodes:), so it cannot join. Remove the key join",
            c->node);
    }
    return is_founder || c->joins ||
           yaml_fail(r, yaml_get(in->map, "node")->line,
                     "node: %s is not listed under nodes:. To join a running cluster, set 'join: yes'",
                     c->node);
}

static bool check_clients(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    const struct node_config *c = in->object;
    const struct yaml_node *n = in->node;

    for (size_t i = 0; i < c->clients_count; i++) {
        if (!address_is_good(r, n->line, "client", c->clients[i])) {
            return false;
        }
        if (strcmp(c->clients[i], c->peer) == 0) {
            return yaml_fail(r, n->line, "client: %s is also the peer address. Use a different address",
                             c->peer);
        }
        for (size_t k = 0; k < i; k++) {
            if (strcmp(c->clients[i], c->clients[k]) == 0) {
                return yaml_fail(r, n->line, "client: %s is listed twice", c->clients[i]);
            }
        }
    }
    return true;
}

/* "ADDR:PORT": what listens there speaks HTTP, whatever is written in front of it. */
static bool read_http(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    struct node_config *out = in->object;
    const struct yaml_node *n = in->node;
    char text[ADDRESS_SIZE_MAX - 8];

    if (!copy_text(r, in->map, "http", false, text, sizeof text)) {
        return false;
    }
    const char *colon = strrchr(text, ':');
    if (strstr(text, "://") != NULL || colon == NULL || colon == text || colon[1] == '\0') {
        return yaml_fail(r, n->line, "http: %s: expected an address such as 127.0.0.1:7480", text);
    }
    (void)snprintf(out->http, sizeof out->http, "tcp://%s", text);
    for (size_t i = 0; i < out->clients_count; i++) {
        if (strcmp(out->http, out->clients[i]) == 0 || strcmp(out->http, out->peer) == 0) {
            return yaml_fail(r, n->line, "http: %s is also a peer or client address. Use a different port",
                             text);
        }
    }
    return true;
}

static bool read_gateway(const struct key_input *in)
{
    struct node_config *c = in->object;
    return gateway_yaml_read(in->r, in->map, c->http[0] != '\0', &c->gateway);
}

static bool read_allowed_addresses(const struct key_input *in)
{
    struct yaml_reader *r = in->r;
    struct networks *out = in->member;
    struct span *texts = NULL;
    const struct yaml_node *n = in->node;

    if (!yaml_texts(r, in->map, "allowed_addresses", ALLOWED_ADDRESSES_MAX, NAME_SIZE_MAX, &texts,
                    &out->count)) {
        return false;
    }
    if (out->count == 0) {
        return yaml_fail(
            r, n->line,
            "allowed_addresses: list at least one network, or omit the key to allow all addresses");
    }
    for (size_t i = 0; i < out->count; i++) {
        if (!network_parse(texts[i], &out->list[i])) {
            return yaml_fail(r, n->line,
                             "allowed_addresses: %.*s: expected an IP address or a CIDR network with no host "
                             "bits set, such as 192.0.2.0/24 or 2001:db8::/32",
                             (int)texts[i].n, (const char *)texts[i].p);
        }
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

static bool check_cleartext(const struct key_input *in)
{
    struct node_config *c = in->object;
    const char *open = is_private(c->peer) ? NULL : c->peer;

    for (size_t i = 0; i < c->clients_count && open == NULL; i++) {
        open = is_private(c->clients[i]) ? NULL : c->clients[i];
    }
    open = open != NULL || c->http[0] == '\0' || is_private(c->http) ? open : c->http;
    c->is_open = open != NULL && c->tls.cert[0] == '\0';
    c->is_legacy = legacy_is_dir(c->data_dir);
    return !c->is_open || c->insecure || c->is_legacy ||
           yaml_fail(in->r, in->map->line,
                     "payments would cross the network unencrypted (%s). Set tls with certificates from "
                     "'shardgate init', or set 'insecure: yes' to allow this",
                     open);
}

/* --- Numbers -------------------------------------------------------------------------------------- */

static bool read_per_shard(const struct key_input *in)
{
    struct node_config *c = in->object;
    uint64_t shards = METRICS_SHARDS_MAX;
    bool ok = span_is(in->node->text, "all") ||
              yaml_number(in->r, in->map, "per_shard", 0, METRICS_SHARDS_MAX, &shards);
    c->metrics_shards = (size_t)shards;
    return ok;
}

static bool read_own_lanes(const struct key_input *in)
{
    struct node_config *c = in->object;
    uint64_t lanes = 0;
    bool ok = yaml_number(in->r, in->map, "own_lanes", 0, LANES_MAX - c->lanes, &lanes);
    c->own_lanes = (size_t)lanes;
    return ok;
}

static bool check_heartbeat(const struct key_input *in)
{
    const struct node_config *c = in->object;
    const struct yaml_node *n = yaml_get(in->map, "election_timeout");
    return c->heartbeat_ms * 4 <= c->election_timeout_ms ||
           yaml_fail(in->r, (n != NULL ? n : in->node)->line, "%s", in->key->invalid);
}

/* --- Keys, logs and background jobs --------------------------------------------------------------- */

static bool default_client_ca(const struct key_input *in)
{
    struct tls_config *tls = in->object;
    if (in->node == NULL) {
        memcpy(tls->client_ca, tls->ca, sizeof tls->ca);
    }
    return true;
}

static bool check_key_command(const struct key_input *in)
{
    const struct node_config *c = in->object;
    if (in->node == NULL) {
        return true;
    }
    if (c->key_file[0] != '\0') {
        return yaml_fail(in->r, in->node->line,
                         "key_command: cannot be combined with key_file. Remove one of them");
    }
    return c->key_command[0][0] == '/' || yaml_fail(in->r, in->node->line, "%s", in->key->invalid);
}

static bool read_log(const struct key_input *in)
{
    struct node_config *c = in->object;
    return log_yaml_read(in->r, in->map, &c->log);
}

static bool begins(struct span text, const char *with)
{
    return text.n > strlen(with) && memcmp(text.p, with, strlen(with)) == 0;
}

static bool check_traces_url(const struct key_input *in)
{
    return begins(in->node->text, "http://") || begins(in->node->text, "https://") ||
           yaml_fail(
               in->r, in->map->line,
               "traces: url: expected the URL of an OTLP collector, such as http://127.0.0.1:4318/v1/traces");
}

static bool check_audit_retention(const struct key_input *in)
{
    const struct node_config *c = in->object;
    return in->node == NULL || c->audit_dir[0] != '\0' ||
           yaml_fail(in->r, in->map->line,
                     "audit_retention applies to the copies in audit_dir. Set audit_dir too");
}

static bool check_audit_targets(const struct key_input *in)
{
    const struct audit_export_config *c = in->object;
    const char *udp = strncmp(c->syslog, "udp://", 6) == 0 ? c->syslog + 6 : NULL;
    if (c->syslog[0] != '\0' && c->syslog[0] != '/' &&
        (udp == NULL || strrchr(udp, ':') == NULL || strrchr(udp, ':') == udp)) {
        return yaml_fail(in->r, in->map->line, "audit_export: syslog: expected /dev/log or udp://HOST:PORT");
    }
    return c->file[0] != '\0' || c->syslog[0] != '\0' ||
           yaml_fail(in->r, in->map->line, "audit_export: set file, syslog or both");
}

static bool check_intake_dirs(const struct key_input *in)
{
    const struct intake_config *c = in->object;
    return (strcmp(c->dir, c->done_dir) != 0 && strcmp(c->dir, c->failed_dir) != 0) ||
           yaml_fail(in->r, in->map->line, "intake: dir: must differ from done_dir and failed_dir");
}

static bool read_lenient(const struct key_input *in)
{
    struct intake_config *c = in->object;
    struct span *rules = NULL;
    size_t count = 0;
    char why[512];

    if (!yaml_texts(in->r, in->map, "lenient", ACH_RULES_COUNT, NAME_SIZE_MAX, &rules, &count)) {
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        ach_rule_set one = 0;
        if (ach_leniencies_parse(rules[i], &one, why, sizeof why) != SG_OK) {
            return yaml_fail(in->r, in->map->line, "intake: lenient: %s", why);
        }
        c->lenient |= one;
    }
    return true;
}

/* Append text as part of a quoted CSV cell. */
static void append_quoted(struct bytes *out, struct span text)
{
    for (size_t i = 0; i < text.n; i++) {
        bytes_append(out, text.p[i] == '"' ? "\"" : "", text.p[i] == '"');
        bytes_append(out, text.p + i, 1);
    }
}

/* Write a map of payment fields as the list that the command line takes: "FIELD=TEXT","FIELD=TEXT". */
static bool read_csv_fields(const struct key_input *in, const char *key, char out[CSV_OPTION_SIZE_MAX + 1])
{
    const struct yaml_node *map = yaml_get(in->map, key);
    struct bytes list = BYTES_NONE;
    bool is_valid = map == NULL || map->kind == YAML_MAP ||
                    yaml_fail(in->r, map->line, "intake: csv: %s: expected a map of payment fields", key);

    for (size_t i = 0; is_valid && map != NULL && i < map->count; i++) {
        const struct yaml_pair *pair = &map->pairs[i];
        bool is_ignore = strcmp(key, "columns") == 0 && span_is(pair->key, "ignore");
        bool is_list = is_ignore && pair->value->kind == YAML_LIST;
        for (size_t k = 0; is_valid && k < (is_list ? pair->value->count : 1); k++) {
            const struct yaml_node *value = is_list ? pair->value->items[k] : pair->value;
            if ((transfer_field_find(pair->key) == NULL && !is_ignore) || value->kind != YAML_SCALAR) {
                is_valid = yaml_fail(in->r, pair->line,
                                     "intake: csv: %s: " SPAN_FMT ": expected a payment field with one value",
                                     key, SPAN_ARG(pair->key));
                break;
            }
            bytes_printf(&list, "%s\"" SPAN_FMT "=", list.n == 0 ? "" : ",", SPAN_ARG(pair->key));
            append_quoted(&list, value->text);
            bytes_printf(&list, "\"");
            is_valid = list.n <= CSV_OPTION_SIZE_MAX ||
                       yaml_fail(in->r, pair->line, "intake: csv: %s: must have at most %d characters in all",
                                 key, CSV_OPTION_SIZE_MAX);
        }
    }
    (void)span_cstr(span_bytes(&list), out, CSV_OPTION_SIZE_MAX + 1);
    bytes_release(&list);
    return is_valid;
}

static bool read_csv_columns(const struct key_input *in)
{
    return read_csv_fields(in, "columns", ((struct intake_csv_config *)in->object)->columns);
}

static bool read_csv_defaults(const struct key_input *in)
{
    return read_csv_fields(in, "defaults", ((struct intake_csv_config *)in->object)->defaults);
}

static bool check_csv_unit(const struct key_input *in)
{
    int choice = 0;
    return yaml_choice(in->r, in->map, "unit", (const char *const[]){"dollars", "cents", NULL}, &choice);
}

static bool check_csv_date_order(const struct key_input *in)
{
    int choice = 0;
    return yaml_choice(in->r, in->map, "date_order", (const char *const[]){"mdy", "dmy", NULL}, &choice);
}

static bool read_service(const struct key_input *in)
{
    struct intake_config *c = in->object;
    struct span service = SPAN_NONE;
    if (!yaml_text(in->r, in->map, "as", true, NAME_SIZE_MAX, &service)) {
        return false;
    }
    (void)snprintf(c->as, sizeof c->as, "service/%.*s", (int)service.n, (const char *)service.p);
    return catalog_is_name(service) ||
           yaml_fail(in->r, in->map->line, "intake: as: expected the name of one of the cluster's services");
}

#define ROWS_AS_KEYS
#include "supervisor/config/node.def"

/* --- The file ------------------------------------------------------------------------------------- */

enum sg_err node_config_read(const char *source, struct span text, struct node_config *out, char *why,
                             size_t why_size)
{
    struct arena a = ARENA_INIT;
    struct yaml_reader r = {
        .source = source, .arena = &a, .why = why, .why_size = why_size, .takes_utf8 = true};

    memset(out, 0, sizeof *out);
    const struct yaml_node *root = yaml_load(&r, text);
    bool is_good = root != NULL && keys_read(&r, root, "node configuration", node_config_keys, out);
    arena_release(&a);
    return is_good ? SG_OK : SG_INVALID;
}

enum sg_err node_config_load(const char *path, struct node_config *out, char *why, size_t why_size)
{
    struct bytes text = BYTES_NONE;
    enum sg_err err = text_file_read(path, &text, why, why_size);
    memset(out, 0, sizeof *out);
    if (err == SG_NOTFOUND) {
        (void)snprintf(why, why_size,
                       "%s: the file does not exist. Give the path of this node's configuration file", path);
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
