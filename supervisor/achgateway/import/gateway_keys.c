/* Every key of achgateway's configuration, and what has taken its place. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisor/achgateway/import/gateway_import.h"
#include "supervisor/verbs/views/view.h"

#define PATH_SIZE 256

/* The longest path that a key begins with is its row. here NULL: there is nothing of the kind, and note says why or what
 * does it instead. */
static const struct row {
    const char *path, *here, *note;
} rows[] = {
    {"Admin.BindAddress", "http", "one port serves both the admin API and the submission API"},
    {"Clients", NULL, ""},
    {"Database", NULL, "the nodes store all data, so no database is needed"},
    {"Telemetry", NULL, "metrics are at /metrics"},
    {"Inbound.HTTP.BindAddress", "http", ""},
    {"Inbound.HTTP.TLS", "tls", "'shardgate init' creates certificates"},
    {"Inbound.HTTP.MaxBodyBytes", NULL, "the limit is 4 MiB per file"},
    {"Inbound.HTTP.Transform", NULL,
     "Shardgate does not decode or decrypt submitted files; send them as is, over TLS"},
    {"Inbound.InMem", NULL, ""},
    {"Inbound.Kafka", NULL, "Shardgate does not read Kafka; use a consumer that posts each file over HTTP"},
    {"Inbound.Audit", NULL, "submitted data stays in the cluster for as long as the retention settings say"},
    {"Inbound.ODFI.Interval", "shards: inbound: every", ""},
    {"Inbound.ODFI.ShardNames", "shards: inbound", ""},
    {"Inbound.ODFI.Processors", "shards: inbound: kind",
     "file types are detected automatically; events report returns and NOCs"},
    {"Inbound.ODFI.Storage.KeepRemoteFiles", "shards: inbound: after", ""},
    {"Inbound.ODFI.Storage", NULL, "inbound files are stored in the cluster, on a quorum of nodes"},
    {"Inbound.ODFI.Audit", NULL,
     "inbound files stay in the cluster; download them with 'shardgate inbound get'"},
    {"Inbound.ODFI.Publishing", NULL, "use webhooks"},
    {"Events.Webhook.Endpoint", "hooks: url", "webhook requests are signed, so the hook needs a secret"},
    {"Events.Stream", NULL, "Shardgate does not publish to streams; a webhook receiver can forward events"},
    {"Events.Transform", NULL, "events are sent as is, signed and over TLS"},
    {"Sharding.Shards.Name", "achgateway: shards", ""},
    {"Sharding.Shards.Cutoffs.Timezone", "shards: windows: zone", ""},
    {"Sharding.Shards.Cutoffs.Windows", "shards: windows: at", ""},
    {"Sharding.Shards.Cutoffs.On", "shards: windows: calendar", ""},
    {"Sharding.Shards.PreUpload.GPG", "endpoints: gpg",
     "configure it manually, with the keys in secrets_dir"},
    {"Sharding.Shards.UploadAgent", "shards: endpoint", ""},
    {"Sharding.Shards.Mergable.Conditions.MaxLines", "shards: limits: max_lines", ""},
    {"Sharding.Shards.Mergable.Conditions.MaxDollarAmount", "shards: limits: max_file_cents",
     "the amount is interpreted as cents, not dollars"},
    {"Sharding.Shards.Mergable", NULL, "batches with the same header are always merged"},
    {"Sharding.Shards.OutboundFilenameTemplate", "shards: file_name",
     "check that the bank still accepts the name"},
    {"Sharding.Shards.Output.Format", "shards: output", "for encrypted files, set gpg on the endpoint"},
    {"Sharding.Shards.Notifications", NULL, "use the Prometheus alert rules in docs/alerts"},
    {"Sharding.Shards.Audit", "audit_dir", "set it in the node file"},
    {"Sharding.Mappings", "achgateway: mappings", "a key can contain the wildcard *"},
    {"Sharding.Default", "achgateway: default", ""},
    {"Upload.Agents.ID", "endpoints", ""},
    {"Upload.Agents.FTP.Hostname", "endpoints: host, port", ""},
    {"Upload.Agents.FTP.Username", "endpoints: user", ""},
    {"Upload.Agents.FTP.Password", "endpoints: password", "put it in a file in secrets_dir"},
    {"Upload.Agents.FTP.CAFile", "endpoints: ca", "put it in a file in secrets_dir"},
    {"Upload.Agents.FTP.DialTimeout", "endpoints: connect_timeout", ""},
    {"Upload.Agents.FTP.DisabledEPSV", "endpoints: epsv", ""},
    {"Upload.Agents.SFTP.Hostname", "endpoints: host, port", ""},
    {"Upload.Agents.SFTP.Username", "endpoints: user", ""},
    {"Upload.Agents.SFTP.Password", "endpoints: password", "put it in a file in secrets_dir"},
    {"Upload.Agents.SFTP.ClientPrivateKey", "endpoints: key", "put it in a file in secrets_dir"},
    {"Upload.Agents.SFTP.HostPublicKey", "endpoints: host_keys", "verify it with the bank"},
    {"Upload.Agents.SFTP.DialTimeout", "endpoints: connect_timeout", ""},
    {"Upload.Agents.SFTP.MaxConnectionsPerFile", NULL,
     "Shardgate has no such limit; an endpoint's connections setting is not equivalent"},
    {"Upload.Agents.SFTP.MaxPacketSize", NULL, "the packet size is negotiated with the server"},
    {"Upload.Agents.SFTP.SkipDirectoryCreation", "endpoints: make_staging", ""},
    {"Upload.Agents.SFTP.SkipChmodAfterUpload", "endpoints: mode", ""},
    {"Upload.Agents.Mock", NULL, "use an endpoint of kind directory"},
    {"Upload.Agents.Paths.Outbound", "endpoints: drop_dir",
     "Shardgate also needs a staging_dir for partial uploads; the bank must not pick up files from it"},
    {"Upload.Agents.Paths", "shards: inbound: dir", ""},
    {"Upload.Agents.Notifications", NULL, "use the Prometheus alert rules in docs/alerts"},
    {"Upload.Agents.AllowedIPs", "allowed_addresses", "set them in the node file"},
    {"Upload.Merging", NULL, "the nodes store pending payments, encrypted with key_file"},
    {"Upload.Retry", NULL, "uploads are retried until they succeed"},
    {"Upload.DefaultAgentID", "shards: endpoint", ""},
    {"Errors", NULL, "use the Prometheus alert rules in docs/alerts"},
};

static const struct row *row_of(const char *path)
{
    const struct row *best = NULL;
    size_t size = 0;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        size_t n = strlen(rows[i].path);
        if (n > size && strncasecmp(path, rows[i].path, n) == 0) {
            best = &rows[i];
            size = n;
        }
    }
    return best;
}

static void add(json_t *keys, const char *path)
{
    const struct row *row = row_of(path);
    bool is_gone = row != NULL && row->here == NULL; /* With all that it has. */
    size_t i;
    const json_t *before;
    path = is_gone ? row->path : path;
    json_array_foreach(keys, i, before)
    {
        if (strcasecmp(json_string_value(json_object_get(before, "key")), path) == 0) {
            return; /* Of another shard, say. */
        }
    }
    view_append(keys, json_pack("{s:o,s:s?,s:s}", "key", view_text(span_str(path)), "here",
                                row == NULL ? NULL : row->here, "note",
                                row == NULL ? "unknown setting" : row->note));
}

static void walk(const struct yaml_node *n, const char *path, json_t *keys)
{
    for (size_t i = 0; n->kind == YAML_LIST && i < n->count; i++) {
        walk(n->items[i], path, keys);
    }
    for (size_t i = 0; n->kind == YAML_MAP && i < n->count; i++) {
        char below[PATH_SIZE];
        (void)snprintf(below, sizeof below, "%s%s%.*s", path, path[0] == '\0' ? "" : ".",
                       (int)n->pairs[i].key.n, (const char *)n->pairs[i].key.p);
        if (n->pairs[i].value->kind == YAML_SCALAR || n->pairs[i].value->count == 0) {
            add(keys, below);
        } else {
            walk(n->pairs[i].value, below, keys);
        }
    }
    if (n->kind == YAML_SCALAR) { /* Of a list. */
        add(keys, path);
    }
}

void gateway_keys(const struct yaml_node *root, json_t *keys)
{
    walk(root, "", keys);
}

const struct yaml_node *gateway_get(const struct yaml_node *map, const char *key)
{
    for (size_t i = 0; map != NULL && map->kind == YAML_MAP && i < map->count; i++) {
        struct span k = map->pairs[i].key;
        if (k.n == strlen(key) && strncasecmp((const char *)k.p, key, k.n) == 0) {
            return map->pairs[i].value;
        }
    }
    return NULL;
}
