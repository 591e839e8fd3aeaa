#include "supervisor/achgateway/import/gateway_import.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "supervisor/config/yaml_print.h"

/* What a person must fill in: longer than its key may be, or no routing number, so that it is refused until then. */
#define IN_SECRETS " # in secrets_dir\n"
#define FILL_IN "\"FILL IN: the value that the bank gave you\""

static struct span text_of(const struct yaml_node *map, const char *key)
{
    const struct yaml_node *n = gateway_get(map, key);
    return n != NULL && n->kind == YAML_SCALAR ? n->text : SPAN_NONE;
}

static bool is_true(const struct yaml_node *map, const char *key)
{
    struct span text = text_of(map, key);
    return text.n == 4 && strncasecmp((const char *)text.p, "true", 4) == 0;
}

static bool is_word(struct span text, const char *word)
{
    return text.n == strlen(word) && strncasecmp((const char *)text.p, word, text.n) == 0;
}

static void put(struct bytes *out, const char *head, struct span text, const char *tail)
{
    bytes_printf(out, "%s", head);
    yaml_print_text(out, text);
    bytes_printf(out, "%s", tail);
}

/* --- Endpoints ---------------------------------------------------------------------------------- */

/* "host:22" */
static void put_host(struct bytes *out, struct span host)
{
    size_t n = host.n;
    while (n > 0 && host.p[n - 1] >= '0' && host.p[n - 1] <= '9') {
        n--;
    }
    bool has_port = n > 1 && n < host.n && host.p[n - 1] == ':' && memchr(host.p, ':', n - 1) == NULL;
    put(out, "    host: ", has_port ? span_of(host.p, n - 1) : host, "\n");
    if (has_port) {
        bytes_printf(out, "    port: %.*s\n", (int)(host.n - n), (const char *)host.p + n);
    }
}

/* "HEAD: \"TEXTMORE\"" */
static void put_with(struct bytes *out, const char *head, struct span text, const char *more,
                     const char *tail)
{
    struct bytes all = BYTES_NONE;
    bytes_append_span(&all, text);
    bytes_printf(&all, "%s", more);
    put(out, head, span_bytes(&all), tail);
    bytes_release(&all);
}

static void put_server(struct bytes *out, const struct yaml_node *agent, const struct yaml_node *way,
                       bool is_sftp)
{
    struct span id = text_of(agent, "ID");
    struct span ca = text_of(way, "CAFilepath");
    struct span host_key = text_of(way, "HostPublicKey");
    struct span timeout = text_of(way, "DialTimeout");
    bool has_key = text_of(way, "ClientPrivateKey").n > 0 || text_of(way, "ClientPrivateKeyFile").n > 0;
    bytes_printf(out, "    kind: %s\n", is_sftp ? "sftp" : ca.n > 0 ? "ftps" : "ftp");
    put_host(out, text_of(way, "Hostname"));
    put(out, "    user: ", text_of(way, "Username"), "\n");
    if (is_sftp && has_key) {
        put_with(out, "    key: ", id, ".key", IN_SECRETS);
    }
    if (!is_sftp || !has_key || text_of(way, "Password").n > 0) {
        put_with(out, "    password: ", id, ".password", IN_SECRETS);
    }
    if (is_sftp && host_key.n > 0) {
        put(out, "    host_keys: [", host_key, "]\n");
    } else if (is_sftp) {
        bytes_printf(out, "    host_keys: [] # get them with 'shardgate endpoints learn-host-key'\n");
    } else if (ca.n > 0) {
        put_with(out, "    ca: ", id, ".pem", IN_SECRETS);
    } else {
        bytes_printf(out, "    insecure: true # FTP is unencrypted: ask the bank for FTPS or SFTP\n");
    }
    if (timeout.n > 0) {
        put(out, "    connect_timeout: ", timeout, "\n");
    }
    if (is_true(way, "DisabledEPSV")) {
        bytes_printf(out, "    epsv: false\n");
    }
}

static void put_agent(struct bytes *out, const struct yaml_node *agent)
{
    const struct yaml_node *sftp = gateway_get(agent, "SFTP");
    const struct yaml_node *ftp = gateway_get(agent, "FTP");
    struct span dir = text_of(gateway_get(agent, "Paths"), "Outbound");
    while (dir.n > 1 && dir.p[dir.n - 1] == '/') {
        dir.n--;
    }
    put(out, "  ", text_of(agent, "ID"), ":\n");
    if (sftp != NULL || ftp != NULL) {
        put_server(out, agent, sftp != NULL ? sftp : ftp, sftp != NULL);
    } else {
        bytes_printf(out, "    kind: directory\n");
    }
    put(out, "    drop_dir: ", dir, "\n");
    put_with(out, "    staging_dir: ", dir, "-staging",
             " # next to drop_dir, where the bank does not pick up files\n");
}

/* --- Shards ---------------------------------------------------------------------------------------- */

/* The pieces that most templates have; others stay, and are refused. */
static void put_file_name(struct bytes *out, struct span template, struct span shard)
{
    static const struct {
        const char *there, *here;
    } pieces[] = {{"{{ date \"20060102\" }}", "{date:%Y%m%d}"}, {"{{ date \"150405\" }}", "{date:%H%M}"},
                  {"{{ date \"1504\" }}", "{date:%H%M}"},       {"{{ date \"060102\" }}", "{date:%y%m%d}"},
                  {"{{ .RoutingNumber }}", "{routing_number}"}, {"{{ .Index }}", "{sequence}"},
                  {"{{ if .GPG }}.gpg{{ end }}", ""},           {"{{ .ShardName }}", NULL}};
    struct bytes name = BYTES_NONE;
    bool is_numbered = false;
    for (size_t at = 0; at < template.n;) {
        size_t i = 0;
        size_t n = 0;
        for (; i < sizeof pieces / sizeof pieces[0]; i++) {
            n = strlen(pieces[i].there);
            if (template.n - at >= n && memcmp(template.p + at, pieces[i].there, n) == 0) {
                break;
            }
        }
        if (i == sizeof pieces / sizeof pieces[0]) {
            bytes_append(&name, template.p + at++, 1);
            continue;
        }
        bytes_append_span(&name, pieces[i].here == NULL ? shard : span_str(pieces[i].here));
        is_numbered |= strcmp(pieces[i].there, "{{ .Index }}") == 0;
        at += n;
    }
    if (name.n > 0) {
        put(out, "    file_name: ", span_bytes(&name),
            is_numbered ? "\n" : " # add {sequence}: with the time alone, two files can get the same name\n");
    }
    bytes_release(&name);
}

/* Weekdays, holidays or not. */
static bool is_all_days(const struct yaml_node *shard)
{
    return is_word(text_of(gateway_get(shard, "Cutoffs"), "On"), "all-days");
}

static void put_windows(struct bytes *out, const struct yaml_node *shard)
{
    const struct yaml_node *cutoffs = gateway_get(shard, "Cutoffs");
    const struct yaml_node *at = gateway_get(cutoffs, "Windows");
    put(out, "    windows:\n      zone: ", text_of(cutoffs, "Timezone"), "\n");
    if (is_all_days(shard)) {
        bytes_printf(out, "      calendar: weekdays\n");
    }
    bytes_printf(out, "      at:\n");
    for (size_t i = 0; at != NULL && at->kind == YAML_LIST && i < at->count; i++) {
        bytes_printf(out, "        - {name: W%zu", i + 1);
        put(out, ", close_at: ", at->items[i]->text, "}\n");
    }
}

static void put_limits(struct bytes *out, const struct yaml_node *shard)
{
    const struct yaml_node *c = gateway_get(gateway_get(shard, "Mergable"), "Conditions");
    struct span lines = text_of(c, "MaxLines");
    struct span cents = text_of(c, "MaxDollarAmount");
    if (lines.n + cents.n > 0) {
        bytes_printf(out, "    limits: {");
        put(out, lines.n > 0 ? "max_lines: " : "max_file_cents: ", lines.n > 0 ? lines : cents, "");
        if (lines.n > 0 && cents.n > 0) {
            put(out, ", max_file_cents: ", cents, "");
        }
        bytes_printf(out, "}\n");
    }
    if (is_word(text_of(gateway_get(shard, "Output"), "Format"), "base64")) {
        bytes_printf(out, "    output: {encoding: base64}\n");
    }
}

static const struct yaml_node *named(const struct yaml_node *list, const char *key, struct span name)
{
    for (size_t i = 0; list != NULL && list->kind == YAML_LIST && i < list->count; i++) {
        if (span_eq(text_of(list->items[i], key), name)) {
            return list->items[i];
        }
    }
    return NULL;
}

/* Of shards whose files are fetched there: the agent's directories, but for the one that ours go to. */
static void put_inbound(struct bytes *out, const struct yaml_node *odfi, const struct yaml_node *agent,
                        struct span shard)
{
    static const char *const dirs[][2] = {
        {"Inbound", "auto"}, {"Return", "returns"}, {"Reconciliation", "reconciliation"}};
    const struct yaml_node *names = gateway_get(odfi, "ShardNames");
    struct span every = text_of(odfi, "Interval");
    bool keeps = is_true(gateway_get(odfi, "Storage"), "KeepRemoteFiles");
    bool is_meant = false;
    const char *head = "    inbound:\n";
    for (size_t i = 0; names != NULL && names->kind == YAML_LIST && i < names->count; i++) {
        is_meant = is_meant || span_eq(names->items[i]->text, shard);
    }
    for (size_t i = 0; is_meant && i < sizeof dirs / sizeof dirs[0]; i++) {
        struct span dir = text_of(gateway_get(agent, "Paths"), dirs[i][0]);
        if (dir.n == 0) {
            continue;
        }
        bytes_printf(out, "%s      - {kind: %s, after: %s", head, dirs[i][1], keeps ? "keep" : "delete");
        head = "";
        put(out, ", dir: ", dir, "");
        if (every.n > 0) {
            put(out, ", every: ", every, "");
        }
        bytes_printf(out, "}\n");
    }
}

/* Of a shard there: nobody but its owner knows it. */
static void put_number(struct bytes *out, const char *head, struct span name, const char *tail)
{
    struct bytes text = BYTES_NONE;
    bytes_printf(&text, "FILL IN: routing number of ");
    bytes_append_span(&text, name);
    put(out, head, span_bytes(&text), tail);
    bytes_release(&text);
}

static void put_shard(struct bytes *out, const struct yaml_node *gateway, const struct yaml_node *shard)
{
    const struct yaml_node *upload = gateway_get(gateway, "Upload");
    struct span name = text_of(shard, "Name");
    struct span agent = text_of(shard, "UploadAgent");
    agent = agent.n > 0 ? agent : text_of(upload, "DefaultAgentID");
    put_number(out, "  ", name, ":\n");
    put(out, "    endpoint: ", agent, "\n");
    bytes_printf(out, "    destination_name: " FILL_IN "\n    origin: " FILL_IN "\n    origin_name: " FILL_IN
                      "\n    originators: [company]\n");
    put_windows(out, shard);
    put_file_name(out, text_of(shard, "OutboundFilenameTemplate"), name);
    put_limits(out, shard);
    put_inbound(out, gateway_get(gateway_get(gateway, "Inbound"), "ODFI"),
                named(gateway_get(upload, "Agents"), "ID", agent), name);
}

static void put_cluster(struct bytes *out, const struct yaml_node *gateway)
{
    const struct yaml_node *agents = gateway_get(gateway_get(gateway, "Upload"), "Agents");
    const struct yaml_node *shards = gateway_get(gateway_get(gateway, "Sharding"), "Shards");
    struct span url = text_of(gateway_get(gateway_get(gateway, "Events"), "Webhook"), "Endpoint");
    bytes_printf(out, "# Written by 'shardgate import achgateway'. Complete each marked value, then run "
                      "'shardgate apply -f FILE --check'.\n# Merge shards that share a routing number into "
                      "one shard with streams: see docs/achgateway.md\nendpoints:\n");
    bool has_all_days = false;
    for (size_t i = 0; i < shards->count; i++) {
        has_all_days = has_all_days || is_all_days(shards->items[i]);
    }
    for (size_t i = 0; agents != NULL && agents->kind == YAML_LIST && i < agents->count; i++) {
        put_agent(out, agents->items[i]);
    }
    bytes_printf(out,
                 "originators:\n  company: # one for each company in your files\n    company_name: " FILL_IN
                 "\n    company_id: " FILL_IN "\n%sshards:\n",
                 has_all_days ? "calendars:\n  weekdays: {holidays: none}\n" : "");
    for (size_t i = 0; i < shards->count; i++) {
        put_shard(out, gateway, shards->items[i]);
    }
    if (url.n > 0) {
        bool is_clear = url.n > 7 && strncasecmp((const char *)url.p, "http://", 7) == 0;
        put(out, "hooks:\n  achgateway:\n    url: ", url, "\n");
        bytes_printf(out, "    secret: achgateway.key # in secrets_dir\n    form: achgateway\n%s",
                     is_clear ? "    insecure: true\n" : "");
    }
}

/* --- Nodes ------------------------------------------------------------------------------------------- */

static void put_node(struct bytes *out, const struct yaml_node *gateway)
{
    const struct yaml_node *sharding = gateway_get(gateway, "Sharding");
    const struct yaml_node *shards = gateway_get(sharding, "Shards");
    const struct yaml_node *mappings = gateway_get(sharding, "Mappings");
    struct span otherwise = text_of(sharding, "Default");
    struct span address = text_of(gateway_get(gateway_get(gateway, "Inbound"), "HTTP"), "BindAddress");
    bool has_host = address.n > 0 && address.p[0] != ':';
    bytes_printf(out, "# Written by 'shardgate import achgateway'. Add this to every node file.\n");
    struct bytes http = BYTES_NONE;
    bytes_printf(&http, "%s", has_host ? "" : "127.0.0.1");
    bytes_append_span(&http, address.n > 0 ? address : span_str(":8484"));
    put(out, "http: ", span_bytes(&http), "\ncompat: achgateway\nachgateway:\n  shards:\n");
    bytes_release(&http);
    for (size_t i = 0; i < shards->count; i++) {
        struct span name = text_of(shards->items[i], "Name");
        put(out, "    ", name, ": ");
        put_number(out, "{routing_number: ", name, "}\n");
    }
    bool has_any = mappings != NULL && mappings->kind == YAML_LIST && mappings->count > 0;
    bytes_printf(out, "%s", has_any ? "  mappings:\n" : "");
    for (size_t i = 0; has_any && i < mappings->count; i++) {
        put(out, "    ", text_of(mappings->items[i], "ShardKey"), ": ");
        put(out, "", text_of(mappings->items[i], "ShardName"), "\n");
    }
    if (otherwise.n > 0) {
        put(out, "  default: ", otherwise, "\n");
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
    const struct yaml_node *shards = gateway_get(gateway_get(gateway, "Sharding"), "Shards");
    bool is_good = root != NULL && shards != NULL && shards->kind == YAML_LIST;
    if (is_good) {
        gateway_keys(gateway, out->keys);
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
