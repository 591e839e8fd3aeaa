/* Upload agents become endpoints. achgateway encrypts per shard and Shardgate per endpoint, so a shard that encrypts
 * differently from the first shard of its agent gets an endpoint of its own.
 *
 * A placeholder for a key that takes any text is written as a list, which 'shardgate apply' refuses. */
#include <string.h>

#include "supervisor/achgateway/import/gateway_parts.h"

#define IN_SECRETS " # in secrets_dir\n"

static struct span agent_id(const struct yaml_node *gateway, const struct yaml_node *shard)
{
    struct span id = gateway_text(shard, "UploadAgent");
    return id.n > 0 ? id : gateway_text(gateway, "Upload.DefaultAgentID");
}

const struct yaml_node *gateway_agent(const struct yaml_node *gateway, const struct yaml_node *shard)
{
    const struct yaml_node *agents = gateway_get(gateway, "Upload.Agents");
    for (size_t i = 0; i < gateway_count(agents); i++) {
        if (span_eq(gateway_text(agents->items[i], "ID"), agent_id(gateway, shard))) {
            return agents->items[i];
        }
    }
    return NULL;
}

/* Return the first shard that uses the agent with this ID, or NULL. */
static const struct yaml_node *first_shard(const struct yaml_node *gateway, struct span id)
{
    const struct yaml_node *shards = gateway_get(gateway, "Sharding.Shards");
    for (size_t i = 0; i < gateway_count(shards); i++) {
        if (span_eq(agent_id(gateway, shards->items[i]), id)) {
            return shards->items[i];
        }
    }
    return NULL;
}

bool gateway_encrypts(const struct yaml_node *shard)
{
    return gateway_get(shard, "PreUpload.GPG") != NULL ||
           gateway_is_same(gateway_text(shard, "Output.Format"), span_str("encrypted-bytes"));
}

static bool needs_own_endpoint(const struct yaml_node *gateway, const struct yaml_node *shard)
{
    const struct yaml_node *first = first_shard(gateway, agent_id(gateway, shard));
    return gateway_encrypts(shard) != gateway_encrypts(first) ||
           !span_eq(gateway_text(shard, "PreUpload.GPG.KeyFile"),
                    gateway_text(first, "PreUpload.GPG.KeyFile")) ||
           !span_eq(gateway_text(shard, "PreUpload.GPG.Signer.KeyFile"),
                    gateway_text(first, "PreUpload.GPG.Signer.KeyFile"));
}

void gateway_put_endpoint_name(struct bytes *out, const struct yaml_node *gateway,
                               const struct yaml_node *shard)
{
    struct bytes name = BYTES_NONE;
    bytes_append_span(&name, agent_id(gateway, shard));
    if (needs_own_endpoint(gateway, shard)) {
        bytes_append(&name, "-", 1);
        bytes_append_span(&name, gateway_text(shard, "Name"));
    }
    gateway_put(out, "", span_bytes(&name), "", "");
    bytes_release(&name);
}

/* --- Servers ---------------------------------------------------------------------------------- */

static void put_login(struct bytes *out, const struct yaml_node *server)
{
    struct span host = gateway_text(server, "Hostname");
    size_t n = host.n;
    while (n > 0 && host.p[n - 1] >= '0' && host.p[n - 1] <= '9') {
        n--;
    }
    bool is_ipv6 = n > 3 && host.p[0] == '[' && host.p[n - 2] == ']';
    bool has_port =
        n > 1 && n < host.n && host.p[n - 1] == ':' && (is_ipv6 || memchr(host.p, ':', n - 1) == NULL);
    struct span name = !has_port ? host : is_ipv6 ? span_of(host.p + 1, n - 3) : span_of(host.p, n - 1);
    gateway_put(out, "    host: ", name, "", "\n");
    if (has_port) {
        bytes_printf(out, "    port: %.*s\n", (int)(host.n - n), (const char *)host.p + n);
    }
    gateway_put(out, "    user: ", gateway_text(server, "Username"), "", "\n");
    if (gateway_is_set(server, "DialTimeout")) {
        gateway_put(out, "    connect_timeout: ", gateway_text(server, "DialTimeout"), "", "\n");
    }
}

static void put_sftp(struct bytes *out, struct span id, const struct yaml_node *sftp)
{
    bool has_key = gateway_is_set(sftp, "ClientPrivateKey") || gateway_is_set(sftp, "ClientPrivateKeyFile");
    bytes_printf(out, "    kind: sftp\n");
    put_login(out, sftp);
    if (has_key) {
        gateway_put(out, "    key: ", id, ".key", IN_SECRETS);
    }
    if (!has_key || gateway_text(sftp, "Password").n > 0) {
        gateway_put(out, "    password: ", id, ".password", IN_SECRETS);
    }
    if (gateway_is_set(sftp, "HostPublicKey")) {
        gateway_put(out, "    host_keys: [", gateway_text(sftp, "HostPublicKey"), "", "]\n");
    } else {
        bytes_printf(out, "    host_keys: [] # get them with 'shardgate endpoints learn-host-key'\n");
    }
    if (gateway_is_set(sftp, "SkipDirectoryCreation")) {
        bytes_printf(out, "    make_staging: false\n");
    }
    if (!gateway_is_set(sftp, "SkipChmodAfterUpload")) {
        bytes_printf(out, "    mode: \"0600\"\n");
    }
}

/* achgateway's code reads CAFilepath, and then starts with TLS. Its documentation says CAFile, which has no such effect. */
static void put_ftp(struct bytes *out, struct span id, const struct yaml_node *ftp)
{
    bool is_implicit = gateway_is_set(ftp, "CAFilepath");
    bool has_tls = is_implicit || gateway_is_set(ftp, "CAFile");
    bytes_printf(out, "    kind: %s\n", has_tls ? "ftps" : "ftp");
    put_login(out, ftp);
    gateway_put(out, "    password: ", id, ".password", IN_SECRETS);
    if (has_tls) {
        bytes_printf(out, "    tls: %s\n",
                     is_implicit ? "implicit"
                                 : "\"FILL IN: explicit or implicit, as the bank's server expects\"");
        gateway_put(out, "    ca: ", id, ".pem", IN_SECRETS);
    } else {
        bytes_printf(out, "    insecure: true # FTP is unencrypted: ask the bank for FTPS or SFTP\n");
    }
    if (gateway_is_set(ftp, "DisabledEPSV")) {
        bytes_printf(out, "    epsv: false\n");
    }
}

/* --- Endpoints -------------------------------------------------------------------------------- */

static void put_directories(struct bytes *out, struct span dir)
{
    while (dir.n > 1 && dir.p[dir.n - 1] == '/') {
        dir.n--;
    }
    gateway_put(out, "    drop_dir: ", dir.n > 0 ? dir : span_str("."), "", "\n");
    if (dir.n == 0 || span_is(dir, "/") || span_is(dir, ".")) {
        bytes_printf(out, "    staging_dir: [\"FILL IN: a directory where the bank does not pick up files\"]"
                          " # see docs/endpoints.md if there is none\n");
    } else {
        gateway_put(out, "    staging_dir: ", dir, "-staging",
                    " # next to drop_dir, where the bank does not pick up files\n");
    }
}

static void put_gpg(struct bytes *out, struct span id, const struct yaml_node *shard)
{
    const struct yaml_node *signer = gateway_get(shard, "PreUpload.GPG.Signer");
    bytes_printf(out, "    gpg:\n");
    gateway_put(out, "      encrypt_to: [\"FILL IN: fingerprint of the bank's key\"] # gpg --show-keys ",
                gateway_text(shard, "PreUpload.GPG.KeyFile"), "", "\n");
    if (signer != NULL) {
        gateway_put(out, "      sign_with: \"FILL IN: fingerprint of your key\" # gpg --show-keys ",
                    gateway_text(signer, "KeyFile"), "", "\n");
    }
    if (gateway_text(signer, "KeyPassword").n > 0) {
        gateway_put(out, "      passphrase: ", id, ".passphrase", IN_SECRETS);
    }
    gateway_put(out, "      keys: ", id, "-keys", " # a directory in secrets_dir\n      armor: true\n");
}

/* shard is NULL for an agent that no shard uses. */
static void put_endpoint(struct bytes *out, const struct yaml_node *agent, const struct yaml_node *shard)
{
    struct span id = gateway_text(agent, "ID");
    if (gateway_get(agent, "SFTP") != NULL) {
        put_sftp(out, id, gateway_get(agent, "SFTP"));
    } else if (gateway_get(agent, "FTP") != NULL) {
        put_ftp(out, id, gateway_get(agent, "FTP"));
    } else {
        bytes_printf(out, "    kind: directory\n");
    }
    put_directories(out, gateway_text(agent, "Paths.Outbound"));
    if (gateway_encrypts(shard)) {
        put_gpg(out, id, shard);
    }
}

void gateway_put_endpoints(struct bytes *out, const struct yaml_node *gateway)
{
    const struct yaml_node *agents = gateway_get(gateway, "Upload.Agents");
    const struct yaml_node *shards = gateway_get(gateway, "Sharding.Shards");
    bytes_printf(out, "endpoints:\n");
    for (size_t i = 0; i < gateway_count(agents); i++) {
        struct span id = gateway_text(agents->items[i], "ID");
        gateway_put(out, "  ", id, "", ":\n");
        put_endpoint(out, agents->items[i], first_shard(gateway, id));
    }
    /* Also for a shard whose agent is missing: its encryption must not get lost when the agent is added. */
    for (size_t i = 0; i < gateway_count(shards); i++) {
        const struct yaml_node *shard = shards->items[i];
        const struct yaml_node *agent = gateway_agent(gateway, shard);
        bool is_first = first_shard(gateway, agent_id(gateway, shard)) == shard;
        if (!needs_own_endpoint(gateway, shard) && !(agent == NULL && is_first)) {
            continue;
        }
        bytes_printf(out, "  ");
        gateway_put_endpoint_name(out, gateway, shard);
        bytes_printf(out, ":\n");
        if (agent != NULL) {
            put_endpoint(out, agent, shard);
            continue;
        }
        bytes_printf(out, "    kind: \"FILL IN: Upload.Agents has no agent with this ID\"\n");
        if (gateway_encrypts(shard)) {
            put_gpg(out, span_str("bank"), shard);
        }
    }
}
