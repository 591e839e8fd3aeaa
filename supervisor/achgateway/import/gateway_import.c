#include "supervisor/achgateway/import/gateway_import.h"

#include <string.h>

#include "shard/ports/poster.h"
#include "supervisor/achgateway/import/gateway_parts.h"

/* Longer than any value of the keys that it stands for, so 'shardgate apply' refuses it. */
#define FILL_IN "\"FILL IN: the value that the bank gave you\""

static bool starts_with(struct span text, const char *word)
{
    return text.n >= strlen(word) && gateway_is_same(span_of(text.p, strlen(word)), span_str(word));
}

/* --- Shards ---------------------------------------------------------------------------------------- */

/* Weekdays, holidays or not. */
static bool is_all_days(const struct yaml_node *shard)
{
    return gateway_is_same(gateway_text(shard, "Cutoffs.On"), span_str("all-days"));
}

static void put_windows(struct bytes *out, const struct yaml_node *shard)
{
    const struct yaml_node *at = gateway_get(shard, "Cutoffs.Windows");
    struct span zone = gateway_text(shard, "Cutoffs.Timezone");
    gateway_put(out, "    windows:\n      zone: ", zone.n > 0 ? zone : span_str("UTC"), "", "\n");
    if (is_all_days(shard)) {
        bytes_printf(out, "      calendar: weekdays\n");
    }
    bytes_printf(out, "      at:%s\n", gateway_count(at) > 0 ? "" : " \"FILL IN: a list of cutoffs\"");
    for (size_t i = 0; i < gateway_count(at); i++) {
        bytes_printf(out, "        - {name: W%zu", i + 1);
        gateway_put(out, ", close_at: ", at->items[i]->text, "", "}\n");
    }
}

static void put_limits(struct bytes *out, const struct yaml_node *shard)
{
    static const char *const limits[][2] = {{"MaxLines", "max_lines"}, {"MaxDollarAmount", "max_file_cents"}};
    const struct yaml_node *conditions = gateway_get(shard, "Mergable.Conditions");
    const char *head = "    limits:\n";
    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++) {
        if (gateway_is_set(conditions, limits[i][0])) {
            bytes_printf(out, "%s      %s", head, limits[i][1]);
            gateway_put(out, ": ", gateway_text(conditions, limits[i][0]), "", "\n");
            head = "";
        }
    }
}

static void put_output(struct bytes *out, const struct yaml_node *shard)
{
    struct span format = gateway_text(shard, "Output.Format");
    bool is_base64 = starts_with(format, "base64");
    bool is_crlf = format.n > 5 && gateway_is_same(span_of(format.p + format.n - 5, 5), span_str("-crlf"));
    if (is_base64 && gateway_encrypts(shard)) {
        bytes_printf(
            out, "    output: \"FILL IN: Shardgate cannot encode an encrypted file in base64. Remove this "
                 "line if the bank takes ASCII armor\"\n");
    } else if (is_base64 || starts_with(format, "nacha")) {
        bytes_printf(out, "    output: {line_ends: %s, encoding: %s}\n", is_crlf ? "crlf" : "lf",
                     is_base64 ? "base64" : "none");
    } else if (format.n > 0 && !gateway_is_same(format, span_str("encrypted-bytes"))) {
        gateway_put(out, "    output: \"FILL IN: unknown format\" # was ", format, "", "\n");
    }
}

static struct span inbound_dir(const struct yaml_node *agent, const char *path)
{
    struct span dir = gateway_text(agent, path);
    while (dir.n > 1 && dir.p[dir.n - 1] == '/') {
        dir.n--;
    }
    return dir;
}

/* A directory that serves several purposes is fetched once, and its files are told apart by content. */
static void put_inbound(struct bytes *out, const struct yaml_node *odfi, const struct yaml_node *agent,
                        struct span shard)
{
    static const char *const dirs[][2] = {
        {"Paths.Inbound", "auto"}, {"Paths.Return", "returns"}, {"Paths.Reconciliation", "reconciliation"}};
    const size_t count = sizeof dirs / sizeof dirs[0];
    const struct yaml_node *names = gateway_get(odfi, "ShardNames");
    bool is_fetched = names != NULL && gateway_is_same(gateway_text(odfi, "ShardNames"), shard);
    const char *head = "    inbound:\n";
    for (size_t i = 0; names != NULL && i < gateway_count(names); i++) {
        is_fetched = is_fetched || gateway_is_same(names->items[i]->text, shard);
    }
    for (size_t i = 0; is_fetched && i < count; i++) {
        struct span dir = inbound_dir(agent, dirs[i][0]);
        bool is_first = dir.n > 0;
        bool is_shared = false;
        for (size_t k = 0; k < count; k++) {
            bool is_same = k != i && span_eq(dir, inbound_dir(agent, dirs[k][0]));
            is_first = is_first && !(is_same && k < i);
            is_shared = is_shared || is_same;
        }
        if (!is_first) {
            continue;
        }
        bytes_printf(out, "%s      - {kind: %s, after: %s", head, is_shared ? "auto" : dirs[i][1],
                     gateway_is_set(odfi, "Storage.KeepRemoteFiles") ? "keep" : "delete");
        head = "";
        gateway_put(out, ", dir: ", dir, "", "");
        if (gateway_is_set(odfi, "Interval")) {
            gateway_put(out, ", every: ", gateway_text(odfi, "Interval"), "", "");
        }
        bytes_printf(out, "}\n");
    }
}

/* achgateway's configuration has no routing numbers. */
static void put_number(struct bytes *out, const char *head, struct span name, const char *tail)
{
    struct bytes text = BYTES_NONE;
    bytes_printf(&text, "FILL IN: routing number of ");
    bytes_append_span(&text, name);
    gateway_put(out, head, span_bytes(&text), "", tail);
    bytes_release(&text);
}

static void put_shard(struct bytes *out, const struct yaml_node *gateway, const struct yaml_node *shard)
{
    struct span name = gateway_text(shard, "Name");
    put_number(out, "  ", name, ":\n    endpoint: ");
    gateway_put_endpoint_name(out, gateway, shard);
    bytes_printf(out, "\n    destination_name: " FILL_IN "\n    origin: " FILL_IN
                      "\n    origin_name: " FILL_IN "\n    originators: [company]\n");
    put_windows(out, shard);
    gateway_put_file_name(out, shard);
    put_limits(out, shard);
    put_output(out, shard);
    put_inbound(out, gateway_get(gateway, "Inbound.ODFI"), gateway_agent(gateway, shard), name);
}

/* --- Events ------------------------------------------------------------------------------------------ */

static void put_types(struct bytes *out, const struct yaml_node *processors)
{
    const struct yaml_node *recon = gateway_get(processors, "Reconciliation");
    bool reconciles = gateway_is_set(recon, "Enabled");
    /* Versions without the two keys always produce file events. */
    bool chooses =
        gateway_get(recon, "ProduceFileEvents") != NULL || gateway_get(recon, "ProduceEntryEvents") != NULL;
    const struct {
        enum receipt_kind kind;
        bool is_sent;
        const char *exclusion;
    } types[] = {
        {RECEIPT_RETURNS, gateway_is_set(processors, "Returns.Enabled"), "Incoming.ExcludeReturns"},
        {RECEIPT_CORRECTIONS, gateway_is_set(processors, "Corrections.Enabled"),
         "Incoming.ExcludeCorrections"},
        {RECEIPT_PRENOTES, gateway_is_set(processors, "Prenotes.Enabled"), "Incoming.ExcludePrenotes"},
        {RECEIPT_RECONCILIATION, reconciles && (!chooses || gateway_is_set(recon, "ProduceFileEvents")),
         "Incoming.ExcludeReconciliations"},
        {RECEIPT_ENTRY, reconciles && gateway_is_set(recon, "ProduceEntryEvents"), NULL},
        {RECEIPT_INCOMING, gateway_is_set(processors, "Incoming.Enabled"), NULL}};
    const char *head = "    incoming_also:\n";

    bytes_printf(out, "    types: [%s, %s, %s", receipt_type(RECEIPT_UPLOADED),
                 receipt_type(RECEIPT_CANCELLED), receipt_type(RECEIPT_INVALID));
    for (size_t i = 0; i < sizeof types / sizeof types[0]; i++) {
        if (types[i].is_sent) {
            bytes_printf(out, ", %s", receipt_type(types[i].kind));
        }
    }
    bytes_printf(out, "]\n");
    for (size_t i = 0; gateway_is_set(processors, "Incoming.Enabled") && i < sizeof types / sizeof types[0];
         i++) {
        if (types[i].exclusion != NULL && !gateway_is_set(processors, types[i].exclusion)) {
            bytes_printf(out, "%s      - %s\n", head, receipt_type(types[i].kind));
            head = "";
        }
    }
}

static void put_hook(struct bytes *out, const struct yaml_node *gateway)
{
    struct span url = gateway_text(gateway, "Events.Webhook.Endpoint");
    if (url.n == 0) {
        return;
    }
    gateway_put(out, "hooks:\n  achgateway:\n    url: ", url, "", "\n");
    bytes_printf(out, "    secret: achgateway.key # in secrets_dir\n    form: achgateway\n");
    /* Events that achgateway encrypts must not go over plain HTTP. */
    if (starts_with(url, "http://") && !gateway_is_set(gateway, "Events.Transform.Encryption")) {
        bytes_printf(out, "    insecure: true\n");
    }
    if (gateway_get(gateway, "Inbound.ODFI") != NULL) {
        put_types(out, gateway_get(gateway, "Inbound.ODFI.Processors"));
    }
}

/* --- The cluster file ---------------------------------------------------------------------------------- */

static void put_head(struct bytes *out, const struct yaml_node *gateway, json_t *keys)
{
    struct bytes placeholders = BYTES_NONE;
    bytes_printf(out, "# Written by 'shardgate import achgateway'. Complete each marked value, then run "
                      "'shardgate apply -f FILE --check'.\n# Merge shards that share a routing number into "
                      "one shard with streams: see docs/achgateway.md\n");
    gateway_keys(gateway, keys, &placeholders);
    if (placeholders.n > 0) {
        bytes_printf(out,
                     "\n# These settings were not carried over. Act on each line, and then delete it.\n");
        bytes_append_span(out, span_bytes(&placeholders));
        bytes_printf(out, "\n");
    }
    bytes_release(&placeholders);
}

static void put_cluster(struct bytes *out, const struct yaml_node *gateway)
{
    const struct yaml_node *shards = gateway_get(gateway, "Sharding.Shards");
    bool has_all_days = false;
    for (size_t i = 0; i < shards->count; i++) {
        has_all_days = has_all_days || is_all_days(shards->items[i]);
    }
    gateway_put_endpoints(out, gateway);
    bytes_printf(out,
                 "originators:\n  company: # one for each company in your files\n    company_name: " FILL_IN
                 "\n    company_id: " FILL_IN "\n%sshards:\n",
                 has_all_days ? "calendars:\n  weekdays: {holidays: none}\n" : "");
    for (size_t i = 0; i < shards->count; i++) {
        put_shard(out, gateway, shards->items[i]);
    }
    put_hook(out, gateway);
}

/* --- The node file --------------------------------------------------------------------------------------- */

/* Each agent has its own list there. Here one list covers every outgoing connection. */
static void put_allowed(struct bytes *out, const struct yaml_node *gateway)
{
    const struct yaml_node *agents = gateway_get(gateway, "Upload.Agents");
    bool has_others = gateway_is_set(gateway, "Events.Webhook.Endpoint");
    const char *head = "allowed_addresses:\n";
    for (size_t i = 0; i < gateway_count(agents); i++) {
        struct span list = gateway_text(agents->items[i], "AllowedIPs");
        has_others = has_others || list.n == 0;
        for (size_t from = 0, at = 0; at <= list.n; at++) {
            if (at < list.n && list.p[at] != ',' && list.p[at] != ' ') {
                continue;
            }
            if (at > from) {
                bytes_printf(out, "%s", head);
                gateway_put(out, "  - ", span_of(list.p + from, at - from), "", "\n");
                head = "";
            }
            from = at + 1;
        }
    }
    if (head[0] == '\0' && has_others) {
        bytes_printf(out, "  - \"FILL IN: the addresses of all other endpoints and webhooks\"\n");
    }
}

static void put_node(struct bytes *out, const struct yaml_node *gateway)
{
    const struct yaml_node *shards = gateway_get(gateway, "Sharding.Shards");
    const struct yaml_node *mappings = gateway_get(gateway, "Sharding.Mappings");
    struct span otherwise = gateway_text(gateway, "Sharding.Default");
    struct span address = gateway_text(gateway, "Inbound.HTTP.BindAddress");
    bool has_host = address.n > 0 && address.p[0] != ':';
    struct bytes http = BYTES_NONE;

    bytes_printf(out, "# Written by 'shardgate import achgateway'. Add this to every node file.\n");
    bytes_printf(&http, "%s", has_host ? "" : "127.0.0.1");
    bytes_append_span(&http, address.n > 0 ? address : span_str(":8484"));
    gateway_put(out, "http: ", span_bytes(&http), "",
                has_host ? "\n" : " # to serve other machines, change the host and set tls\n");
    bytes_release(&http);
    put_allowed(out, gateway);
    bytes_printf(out, "compat: achgateway\nachgateway:\n  shards:\n");
    for (size_t i = 0; i < shards->count; i++) {
        struct span name = gateway_text(shards->items[i], "Name");
        gateway_put(out, "    ", name, "", ": ");
        put_number(out, "{routing_number: ", name, "}\n");
    }
    for (size_t i = 0; i < gateway_count(mappings); i++) {
        gateway_put(out, i == 0 ? "  mappings:\n    " : "    ", gateway_text(mappings->items[i], "ShardKey"),
                    "", ": ");
        gateway_put(out, "", gateway_text(mappings->items[i], "ShardName"), "", "\n");
    }
    if (otherwise.n > 0) {
        gateway_put(out, "  default: ", otherwise, "", "\n");
    }
}

enum sg_err gateway_import(const char *source, struct span text, struct gateway_import *out, char *why,
                           size_t why_size)
{
    struct arena a = ARENA_INIT;
    struct yaml_reader r = {
        .source = source, .arena = &a, .why = why, .why_size = why_size, .takes_aliases = true};
    *out = (struct gateway_import){.keys = json_array()};
    const struct yaml_node *root = yaml_load(&r, text);
    const struct yaml_node *gateway = gateway_get(root, "ACHGateway");
    const struct yaml_node *shards = gateway_get(gateway, "Sharding.Shards");
    bool is_good = root != NULL && shards != NULL && shards->kind == YAML_LIST;
    if (is_good) {
        put_head(&out->cluster, gateway, out->keys);
        put_cluster(&out->cluster, gateway);
        put_node(&out->node, gateway);
    } else if (root != NULL) {
        (void)yaml_fail(
            &r, root->line,
            "ACHGateway: Sharding: Shards is missing. Check that this is an achgateway configuration");
    }
    arena_release(&a);
    return is_good ? SG_OK : SG_INVALID;
}

void gateway_import_release(struct gateway_import *i)
{
    bytes_release(&i->cluster);
    bytes_release(&i->node);
    json_decref(i->keys);
}
