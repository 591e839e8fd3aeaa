/* Every key of achgateway's configuration, and what has taken its place. */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisor/achgateway/import/gateway_parts.h"
#include "supervisor/verbs/views/view.h"

#define PATH_SIZE 256

enum fate {
    CARRIED,  /* The importer translates exactly this key. */
    UNNEEDED, /* This key and all below it configure something that Shardgate does not need. */
    DECIDE    /* This key and all below it get a placeholder. */
};

#define IN_SECRETS "put it in a file in secrets_dir"
#define USE_ALERTS "use the Prometheus alert rules in docs/alerts"
#define BY_CONTENT "Shardgate detects a file's type from its content; to skip files, set match under inbound"
#define PROCESSORS "Inbound.ODFI.Processors."

/* A key belongs to the longest row that matches it. */
/* clang-format off */
static const struct row {
    const char *path;
    enum fate fate;
    const char *here, *note;
} rows[] = {
    {"Admin.BindAddress", UNNEEDED, "http", "one port serves both the admin API and the submission API"},
    {"Clients", UNNEEDED, NULL, ""},
    {"Database", DECIDE, NULL, "no database is needed; copy its shard mappings to achgateway: mappings in the node file"},
    {"Telemetry", DECIDE, NULL, "metrics are at /metrics; for traces, set traces in the node file"},
    {"Telemetry.ServiceName", UNNEEDED, NULL, "metrics are at /metrics"},
    {"Inbound.HTTP.BindAddress", CARRIED, "http", ""},
    {"Inbound.HTTP.TLS", DECIDE, "tls", "set tls in every node file, or the API is unencrypted; 'shardgate init' creates certificates"},
    {"Inbound.HTTP.MaxBodyBytes", DECIDE, NULL, "the limit is 4 MiB per file"},
    {"Inbound.HTTP.Transform", DECIDE, NULL, "Shardgate does not decode or decrypt submitted files; send them as is, over TLS"},
    {"Inbound.InMem", UNNEEDED, NULL, ""},
    {"Inbound.Kafka", DECIDE, NULL, "Shardgate does not read Kafka; use a consumer that posts each file over HTTP"},
    {"Inbound.Audit", DECIDE, NULL, "submitted data stays in the cluster for as long as the retention settings say"},
    {"Inbound.ODFI.Interval", CARRIED, "shards: inbound: every", ""},
    {"Inbound.ODFI.ShardNames", CARRIED, "shards: inbound", ""},
    {PROCESSORS "Corrections.Enabled", CARRIED, "hooks: types", ""},
    {PROCESSORS "Corrections.PathMatcher", DECIDE, NULL, BY_CONTENT},
    {PROCESSORS "Incoming.Enabled", CARRIED, "hooks: types", ""},
    {PROCESSORS "Incoming.PathMatcher", DECIDE, NULL, BY_CONTENT},
    {PROCESSORS "Incoming.ExcludeCorrections", CARRIED, "hooks: incoming_also", ""},
    {PROCESSORS "Incoming.ExcludePrenotes", CARRIED, "hooks: incoming_also", ""},
    {PROCESSORS "Incoming.ExcludeReconciliations", CARRIED, "hooks: incoming_also", ""},
    {PROCESSORS "Incoming.ExcludeReturns", CARRIED, "hooks: incoming_also", ""},
    {PROCESSORS "Prenotes.Enabled", CARRIED, "hooks: types", ""},
    {PROCESSORS "Prenotes.PathMatcher", DECIDE, NULL, BY_CONTENT},
    {PROCESSORS "Reconciliation.Enabled", CARRIED, "hooks: types", ""},
    {PROCESSORS "Reconciliation.PathMatcher", DECIDE, "shards: inbound: kind", "check that these files match an item of inbound with kind: reconciliation"},
    {PROCESSORS "Reconciliation.ProduceEntryEvents", CARRIED, "hooks: types", ""},
    {PROCESSORS "Reconciliation.ProduceFileEvents", CARRIED, "hooks: types", ""},
    {PROCESSORS "Returns.Enabled", CARRIED, "hooks: types", ""},
    {PROCESSORS "Returns.PathMatcher", DECIDE, NULL, BY_CONTENT},
    {PROCESSORS "Validation", DECIDE, "shards: inbound_lenient", "check that the tolerated format errors in docs/returns.md cover your bank's files"},
    {"Inbound.ODFI.Storage.KeepRemoteFiles", CARRIED, "shards: inbound: after", ""},
    {"Inbound.ODFI.Storage.RemoveZeroByteFiles", DECIDE, NULL, "Shardgate has no separate setting for empty files"},
    {"Inbound.ODFI.Storage", UNNEEDED, NULL, "inbound files are stored in the cluster, on a quorum of nodes"},
    {"Inbound.ODFI.Audit", DECIDE, NULL, "inbound files stay in the cluster; download them with 'shardgate inbound get'"},
    {"Inbound.ODFI.Publishing", DECIDE, NULL, "use webhooks"},
    {"Events.Webhook.Endpoint", CARRIED, "hooks: url", "webhook requests are signed, so the hook needs a secret"},
    {"Events.Stream", DECIDE, NULL, "Shardgate does not publish to streams; a webhook receiver can forward events"},
    {"Events.Transform", DECIDE, NULL, "Shardgate does not encode or encrypt events; it signs them and sends them over TLS"},
    {"Sharding.Shards.Name", CARRIED, "achgateway: shards", ""},
    {"Sharding.Shards.Cutoffs.Timezone", CARRIED, "shards: windows: zone", ""},
    {"Sharding.Shards.Cutoffs.Windows", CARRIED, "shards: windows: at", ""},
    {"Sharding.Shards.Cutoffs.On", CARRIED, "shards: windows: calendar", ""},
    {"Sharding.Shards.PreUpload.GPG.KeyFile", CARRIED, "endpoints: gpg", "fill in the fingerprint, and put the key in secrets_dir"},
    {"Sharding.Shards.PreUpload.GPG.Signer.KeyFile", CARRIED, "endpoints: gpg: sign_with", "fill in the fingerprint, and put the key in secrets_dir"},
    {"Sharding.Shards.PreUpload.GPG.Signer.KeyPassword", CARRIED, "endpoints: gpg: passphrase", IN_SECRETS},
    {"Sharding.Shards.UploadAgent", CARRIED, "shards: endpoint", ""},
    {"Sharding.Shards.Mergable.Conditions.MaxLines", CARRIED, "shards: limits: max_lines", ""},
    {"Sharding.Shards.Mergable.Conditions.MaxDollarAmount", CARRIED, "shards: limits: max_file_cents", "the amount is interpreted as cents, not dollars"},
    {"Sharding.Shards.Mergable.FlattenBatches", UNNEEDED, NULL, "batches with the same header are always merged"},
    {"Sharding.Shards.OutboundFilenameTemplate", CARRIED, "shards: file_name", "the index becomes a number that never repeats, and seconds become 00"},
    {"Sharding.Shards.Output.Format", CARRIED, "shards: output", ""},
    {"Sharding.Shards.Notifications", DECIDE, NULL, USE_ALERTS},
    {"Sharding.Shards.Audit", DECIDE, "audit_dir", "set audit_dir in the node file; it is a directory, and takes no GPG key of its own"},
    {"Sharding.Mappings.ShardKey", CARRIED, "achgateway: mappings", "a key can contain the wildcard *"},
    {"Sharding.Mappings.ShardName", CARRIED, "achgateway: mappings", ""},
    {"Sharding.Mappings", DECIDE, "achgateway: mappings", "expected a list of ShardKey and ShardName; add these mappings to the node file"},
    {"Sharding.Default", CARRIED, "achgateway: default", ""},
    {"Upload.Agents.ID", CARRIED, "endpoints", ""},
    {"Upload.Agents.FTP.Hostname", CARRIED, "endpoints: host, port", ""},
    {"Upload.Agents.FTP.Username", CARRIED, "endpoints: user", ""},
    {"Upload.Agents.FTP.Password", CARRIED, "endpoints: password", IN_SECRETS},
    {"Upload.Agents.FTP.CAFile", CARRIED, "endpoints: ca", IN_SECRETS},
    {"Upload.Agents.FTP.CAFilepath", CARRIED, "endpoints: ca", IN_SECRETS},
    {"Upload.Agents.FTP.DialTimeout", CARRIED, "endpoints: connect_timeout", ""},
    {"Upload.Agents.FTP.DisabledEPSV", CARRIED, "endpoints: epsv", ""},
    {"Upload.Agents.SFTP.Hostname", CARRIED, "endpoints: host, port", ""},
    {"Upload.Agents.SFTP.Username", CARRIED, "endpoints: user", ""},
    {"Upload.Agents.SFTP.Password", CARRIED, "endpoints: password", IN_SECRETS},
    {"Upload.Agents.SFTP.ClientPrivateKey", CARRIED, "endpoints: key", IN_SECRETS},
    {"Upload.Agents.SFTP.ClientPrivateKeyFile", CARRIED, "endpoints: key", IN_SECRETS},
    {"Upload.Agents.SFTP.HostPublicKey", CARRIED, "endpoints: host_keys", "verify it with the bank"},
    {"Upload.Agents.SFTP.DialTimeout", CARRIED, "endpoints: connect_timeout", ""},
    {"Upload.Agents.SFTP.MaxConnectionsPerFile", DECIDE, NULL, "Shardgate has no such limit; test the server with 'shardgate endpoints probe'"},
    {"Upload.Agents.SFTP.MaxPacketSize", DECIDE, NULL, "the packet size is negotiated with the server; test it with 'shardgate endpoints probe'"},
    {"Upload.Agents.SFTP.SkipDirectoryCreation", CARRIED, "endpoints: make_staging", ""},
    {"Upload.Agents.SFTP.SkipChmodAfterUpload", CARRIED, "endpoints: mode", ""},
    {"Upload.Agents.Mock", UNNEEDED, NULL, "it becomes an endpoint of kind directory"},
    {"Upload.Agents.Paths.Outbound", CARRIED, "endpoints: drop_dir", "Shardgate also needs a staging_dir for partial uploads; the bank must not pick up files from it"},
    {"Upload.Agents.Paths.Inbound", CARRIED, "shards: inbound: dir", ""},
    {"Upload.Agents.Paths.Reconciliation", CARRIED, "shards: inbound: dir", ""},
    {"Upload.Agents.Paths.Return", CARRIED, "shards: inbound: dir", ""},
    {"Upload.Agents.Notifications", DECIDE, NULL, USE_ALERTS},
    {"Upload.Agents.AllowedIPs", CARRIED, "allowed_addresses", "one list in the node file covers all endpoints and webhooks"},
    {"Upload.Merging", UNNEEDED, NULL, "the nodes store pending payments"},
    {"Upload.Merging.Storage.Encryption", DECIDE, "key_file", "set key_file in every node file, or stored payments are unencrypted"},
    {"Upload.Retry", UNNEEDED, NULL, "uploads are retried until they succeed"},
    {"Upload.DefaultAgentID", CARRIED, "shards: endpoint", ""},
    {"Errors", DECIDE, NULL, USE_ALERTS},
};
/* clang-format on */

static const struct row unknown = {"", DECIDE, NULL, "unknown setting"};

static const struct row *row_of(const char *path)
{
    const struct row *best = &unknown;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        size_t n = strlen(rows[i].path);
        if (n > strlen(best->path) && strncasecmp(path, rows[i].path, n) == 0 &&
            (path[n] == '\0' || (path[n] == '.' && rows[i].fate != CARRIED))) {
            best = &rows[i];
        }
    }
    return best;
}

struct key_walk {
    json_t *keys;
    json_t *open; /* The paths that have a placeholder. */
    struct bytes *placeholders;
};

static bool is_listed(const json_t *list, const char *path)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *key = json_string_value(json_object_get(json_array_get(list, i), "key"));
        if (gateway_is_same(span_str(key), span_str(path))) {
            return true;
        }
    }
    return false;
}

static void add(struct key_walk *w, const char *path, const struct row *row, const struct yaml_node *value)
{
    if (row == &unknown && !gateway_has_value(value)) {
        return;
    }
    path = row == &unknown || row->fate == CARRIED ? path : row->path;
    json_t *key =
        json_pack("{s:o,s:s?,s:s}", "key", view_text(span_str(path)), "here", row->here, "note", row->note);
    path = json_string_value(json_object_get(key, "key"));
    if (!is_listed(w->keys, path)) {
        view_append(w->keys, json_incref(key));
    }
    if (row->fate == DECIDE && gateway_has_value(value) && !is_listed(w->open, path)) {
        char name[PATH_SIZE + 16];
        (void)snprintf(name, sizeof name, "FILL IN: %s", path);
        gateway_put(w->placeholders, "", span_str(name), "", ": ");
        gateway_put(w->placeholders, "", span_str(row->note), "", "\n");
        view_append(w->open, json_incref(key));
    }
    json_decref(key);
}

static void walk(struct key_walk *w, const struct yaml_node *n, const char *path)
{
    if (n->kind == YAML_SCALAR || n->count == 0) {
        add(w, path, row_of(path), n);
    }
    for (size_t i = 0; n->kind == YAML_LIST && i < n->count; i++) {
        walk(w, n->items[i], path);
    }
    for (size_t i = 0; n->kind == YAML_MAP && i < n->count; i++) {
        struct span key = n->pairs[i].key;
        char below[PATH_SIZE];
        char name[PATH_SIZE / 2];
        (void)snprintf(below, sizeof below, "%.126s%s%s", path, path[0] == '\0' ? "" : ".",
                       span_cstr(key, name, sizeof name));
        /* The importer reads neither a key with a dot nor the second of two that differ only in case. */
        const struct yaml_node *read = gateway_get(n, name);
        if (row_of(path) == &unknown &&
            (strchr(name, '.') != NULL || (read != NULL && read != n->pairs[i].value))) {
            add(w, below, &unknown, n->pairs[i].value);
        } else {
            walk(w, n->pairs[i].value, below);
        }
    }
}

void gateway_keys(const struct yaml_node *root, json_t *keys, struct bytes *placeholders)
{
    struct key_walk w = {.keys = keys, .open = json_array(), .placeholders = placeholders};
    walk(&w, root, "");
    json_decref(w.open);
}
