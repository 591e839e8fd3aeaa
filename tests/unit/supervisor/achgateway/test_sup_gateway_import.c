/* A configuration of achgateway as ours: what could be taken over is right as it stands, what could not be known is refused
 * until somebody has filled it in, and every key is told of. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "supervisor/config/cluster_yaml.h"
#include "supervisor/config/node_config.h"
#include "supervisor/achgateway/import/gateway_import.h"
#include "tests/support/test_dir.h"

static const char config[] =
    "ACHGateway:\n"
    "  Admin: {BindAddress: \":9494\"}\n"
    "  Inbound:\n"
    "    HTTP: {BindAddress: \":8484\"}\n"
    "    Kafka: {brokers: [\"kafka1:9092\"], topic: ach}\n"
    "    ODFI:\n"
    "      Interval: 10m\n"
    "      ShardNames: [SD-live]\n"
    "      Storage: {Directory: ./storage/, KeepRemoteFiles: true}\n"
    "  Events: {Webhook: {Endpoint: \"https://erp.example.com/ach\"}}\n"
    "  Sharding:\n"
    "    Shards:\n"
    "      - name: SD-live\n"
    "        cutoffs: {timezone: America/New_York, windows: [\"10:30\", \"14:00\"]}\n"
    "        uploadAgent: bank\n"
    "        outboundFilenameTemplate: 'ACME-{{ date \"20060102\" }}-{{ .ShardName }}-{{ .Index }}.ach'\n"
    "        mergable: {conditions: {maxLines: 5000}}\n"
    "      - name: other\n"
    "        cutoffs: {timezone: America/New_York, windows: [\"16:20\"], on: all-days}\n"
    "        outboundFilenameTemplate: '{{ date \"20060102\" }}-{{ date \"150405\" }}.ach'\n"
    "        output: {format: base64}\n"
    "        surprise: 1\n"
    "    Mappings:\n"
    "      - {shardKey: customer-7, shardName: SD-live}\n"
    "    Default: other\n"
    "  Upload:\n"
    "    agents:\n"
    "      - id: bank\n"
    "        sftp: {hostname: \"sftp.example.com:2222\", username: acme, clientPrivateKeyFile: /keys/id}\n"
    "        paths: {inbound: /in/, outbound: /out/, return: /returned/}\n"
    "      - id: plain\n"
    "        ftp: {hostname: ftp.example.com, username: acme, password: \"123456\", dialTimeout: 5s}\n"
    "        paths: {outbound: /out}\n"
    "    defaultAgentID: plain\n";

static void import(struct gateway_import *out)
{
    char why[512] = "";
    if (gateway_import("config.yml", span_str(config), out, why, sizeof why) != SG_OK) {
        fail_msg("%s", why);
    }
    bytes_append(&out->cluster, "", 1);
    bytes_append(&out->node, "", 1);
}

/* This comes in place of each text that begins so, up to its quote. */
static void fill(struct bytes *text, const char *begin, const char *with)
{
    struct bytes out = BYTES_NONE;
    for (const char *at = (const char *)text->p; *at != '\0';) {
        if (strncmp(at, begin, strlen(begin)) == 0) {
            bytes_printf(&out, "%s", with);
            at += strcspn(at, "\"");
        } else {
            bytes_append(&out, at++, 1);
        }
    }
    bytes_append(&out, "", 1);
    bytes_release(text);
    *text = out;
}

static void comment_out(struct bytes *text, const char *line)
{
    char *at = strstr((char *)text->p, line);
    assert_non_null(at);
    *at = '#';
}

static enum sg_err parse(const struct gateway_import *i, struct arena *a, struct cluster_settings *c,
                         char why[640])
{
    return cluster_yaml_parse(span_str((const char *)i->cluster.p), "t", a, c, why, 640);
}

static void test_the_cluster(void **state)
{
    struct gateway_import i;
    struct arena a = ARENA_INIT;
    struct cluster_settings c;
    char why[640] = "";
    (void)state;
    import(&i);
    assert_int_equal(parse(&i, &a, &c, why), SG_INVALID);
    assert_non_null(strstr(why, "FILL IN: Inbound.Kafka"));
    comment_out(&i.cluster, "\"FILL IN: Inbound.Kafka");
    assert_int_equal(parse(&i, &a, &c, why), SG_INVALID);
    assert_non_null(strstr(why, "FILL IN: Sharding.Shards"));
    comment_out(&i.cluster, "\"FILL IN: Sharding.Shards.surprise");
    assert_int_equal(parse(&i, &a, &c, why), SG_INVALID);
    assert_non_null(strstr(why, "company_name"));
    fill(&i.cluster, "FILL IN: the value", "1234567890");
    assert_int_equal(parse(&i, &a, &c, why), SG_INVALID);
    fill(&i.cluster, "FILL IN: routing number of SD-live", "231380104");
    fill(&i.cluster, "FILL IN: routing number of other", "091000019");
    if (parse(&i, &a, &c, why) != SG_OK) {
        fail_msg("%s\n%s", why, (const char *)i.cluster.p);
    }
    assert_non_null(strstr((const char *)i.cluster.p, "{date:%Y%m%d}-{date:%H%M00}.ach\" # add {sequence}:"));
    assert_int_equal(c.endpoints_count, 2);
    assert_int_equal(c.shards_count, 2);
    assert_int_equal(c.hooks_count, 1);
    assert_int_equal(c.hooks[0].form, HOOK_FORM_ACHGATEWAY);
    for (size_t k = 0; k < 2; k++) {
        const struct shard_settings *s = &c.shards[k];
        bool is_live = s->routing_number.n == 231380104;
        assert_true(span_is(s->endpoint, is_live ? "bank" : "plain"));
        assert_int_equal(s->windows_count, is_live ? 2 : 1);
        assert_int_equal(s->windows[0].close_minute, is_live ? 10 * 60 + 30 : 16 * 60 + 20);
        assert_int_equal(s->inbound_count, is_live ? 2 : 0);
        assert_int_equal(s->base64, !is_live);
        assert_true(!is_live || span_is(s->file_name, "ACME-{date:%Y%m%d}-SD-LIVE-{sequence}.ach"));
        assert_true(!is_live || s->max_lines == 5000);
    }
    arena_release(&a);
    gateway_import_release(&i);
}

static void test_the_nodes(void **state)
{
    static struct node_config c;
    struct gateway_import i;
    struct test_dir dir;
    char path[TEST_DIR_SIZE + 16];
    char why[640] = "";
    (void)state;
    import(&i);
    fill(&i.node, "FILL IN: routing", "231380104");
    test_dir_make(&dir);
    (void)snprintf(path, sizeof path, "%s/node.yaml", dir.path);
    FILE *f = fopen(path, "wb");
    assert_non_null(f);
    assert_true(fprintf(f,
                        "cluster: demo\nnode: n1\ndata_dir: var/n1\npeer: tcp://127.0.0.1:7410\n"
                        "client: tcp://127.0.0.1:7411\nnodes:\n"
                        "  n1: {peer: tcp://127.0.0.1:7410, client: tcp://127.0.0.1:7411}\n"
                        "  n2: {peer: tcp://127.0.0.1:7420, client: tcp://127.0.0.1:7421}\n%s",
                        (const char *)i.node.p) > 0);
    assert_int_equal(fclose(f), 0);
    if (node_config_load(path, &c, why, sizeof why) != SG_OK) {
        fail_msg("%s\n%s", why, (const char *)i.node.p);
    }
    assert_string_equal(c.http, "tcp://127.0.0.1:8484");
    assert_true(c.gateway.is_on);
    assert_int_equal(c.gateway.shards_count, 2);
    assert_string_equal(c.gateway.mappings[0].key, "customer-7");
    assert_int_equal(c.gateway.otherwise, 2);
    test_dir_remove(&dir);
    gateway_import_release(&i);
}

static void test_every_key_is_told(void **state)
{
    static const struct {
        const char *key, *here; /* NULL: it has no counterpart. */
    } rows[] = {{"Admin.BindAddress", "http"},
                {"Inbound.Kafka", NULL},
                {"Inbound.ODFI.Interval", "shards: inbound: every"},
                {"Sharding.Shards.cutoffs.windows", "shards: windows: at"},
                {"Sharding.Shards.surprise", NULL},
                {"Upload.agents.paths.return", "shards: inbound: dir"}};
    struct gateway_import i;
    (void)state;
    import(&i);
    for (size_t k = 0; k < sizeof rows / sizeof rows[0]; k++) {
        size_t n;
        const json_t *one;
        size_t count = 0;
        json_array_foreach(i.keys, n, one)
        {
            const char *here = json_string_value(json_object_get(one, "here"));
            if (strcmp(json_string_value(json_object_get(one, "key")), rows[k].key) == 0) {
                assert_true(here == rows[k].here ||
                            (here != NULL && rows[k].here != NULL && strcmp(here, rows[k].here) == 0));
                count++;
            }
        }
        if (count != 1) {
            fail_msg("%s: %zu times", rows[k].key, count);
        }
    }
    gateway_import_release(&i);
}

#define CONFIG(shard, agent, more)                                                             \
    "ACHGateway: {Sharding: {Shards: [{Name: live one, UploadAgent: bank, Cutoffs: {Windows: " \
    "['16:00']}" shard "}]}, "                                                                 \
    "Upload: {Agents: [{ID: bank" agent "}]}" more "}"
#define SFTP(keys) ", SFTP: {Hostname: h, Username: u" keys "}"
#define OUT ", Paths: {Outbound: /out}"
#define SHARD(keys) CONFIG(", " keys, SFTP("") OUT, "")
#define NAME(template) SHARD("OutboundFilenameTemplate: '" template "'")
#define MORE(keys) CONFIG("", SFTP("") OUT, ", " keys)
#define GPG "PreUpload: {GPG: {KeyFile: /k}}"
#define PROCESSORS(keys) \
    MORE("Events: {Webhook: {Endpoint: 'https://h/'}}, Inbound: {ODFI: {Processors: {" keys "}}}")

/* Each setting is in the output, and the file is refused exactly if an operator still has to decide something. */
static void test_nothing_is_dropped(void **state)
{
    static const struct {
        const char *config, *text;
        bool is_refused;
    } rows[] = {
        {SHARD(GPG), "    gpg:\n      encrypt_to: [\"FILL IN", true},
        {SHARD(GPG), "-{sequence}.ach.gpg\"", true},
        {SHARD("Output: {Format: encrypted-bytes}"), "      armor: true\n", true},
        {SHARD("PreUpload: {GPG: {KeyFile: /k, Signer: {KeyFile: /s}}}"), "sign_with: \"FILL IN", true},
        {SHARD(GPG ", Output: {Format: base64}"), "output: \"FILL IN", true},
        {CONFIG("}, {Name: second, UploadAgent: bank, " GPG, SFTP("") OUT, ""), "endpoint: \"bank-second\"",
         true},
        {SHARD("Output: {Format: nacha-crlf}"), "output: {line_ends: crlf, encoding: none}", false},
        {SHARD("Output: {Format: BASE64-CRLF}"), "output: {line_ends: crlf, encoding: base64}", false},
        {SHARD("Output: {Format: xml}"), "output: \"FILL IN", true},
        {SHARD("PreUpload: null"), "\"{date:%Y%m%d}-{date:%H%M00}-{routing_number}-{sequence}.ach\"", false},
        {NAME("{{.ShardName}}_{{date \"01-02-06\"}}.{{.Index}}"), "\"LIVE-ONE_{date:%m-%d-%y}.{sequence}\"",
         false},
        {NAME("a {{- lower .ShardName -}} {{.Index}}{{if .GPG}}.p{{else}}.t{{end}}"),
         "\"alive-one{sequence}.t\"", false},
        {NAME("{{ env \"BANK\" }}-{{ .Index }}"), "file_name: [\"FILL IN", true},
        {NAME("{{ date \"Jan\" }}-{{ .Index }}"), "file_name: [\"FILL IN", true},
        {CONFIG("", ", FTP: {Hostname: h, Username: u, CAFilepath: /c}" OUT, ""), "tls: implicit", false},
        {CONFIG("", ", FTP: {Hostname: h, Username: u, CAFile: /c}" OUT, ""), "kind: ftps", true},
        {CONFIG("", SFTP(", SkipDirectoryCreation: true") OUT, ""), "make_staging: false\n    mode: \"0600\"",
         false},
        {CONFIG("", SFTP("") OUT ", AllowedIPs: '192.0.2.0/24, 192.0.3.1'", ""),
         "allowed_addresses:\n  - \"192.0.2.0/24\"\n  - \"192.0.3.1\"\ncompat", false},
        {CONFIG("", SFTP("") ", Paths: {Outbound: /}", ""), "staging_dir: [\"FILL IN", true},
        {CONFIG("", SFTP("") ", Paths: {Outbound: /o, Inbound: /i/, Return: /i, Reconciliation: /i/}",
                ", Inbound: {ODFI: {ShardNames: [LIVE ONE]}}"),
         "    inbound:\n      - {kind: auto, after: delete, dir: \"/i\"}\n#", false},
        {PROCESSORS("Reconciliation: {Enabled: true, ProduceEntryEvents: true}"),
         "InvalidQueueFile, ReconciliationEntry]", false},
        {PROCESSORS("Incoming: {Enabled: true, ExcludeReturns: true}"),
         "incoming_also:\n      - CorrectionFile", false},
        {PROCESSORS("Returns: {PathMatcher: ret}"), "FILL IN: Inbound.ODFI.Processors.Returns.PathMatcher",
         true},
        {MORE("Events: {Transform: {Encryption: {AES: {Key: k}}}}"), "FILL IN: Events.Transform", true},
        {MORE("Inbound: {HTTP: {TLS: {CertFile: /c}}}"), "FILL IN: Inbound.HTTP.TLS", true},
        {SHARD("PreUpload.GPG.KeyFile: /k"), "FILL IN: Sharding.Shards.PreUpload.GPG.KeyFile", true},
    };
    (void)state;
    for (size_t k = 0; k < sizeof rows / sizeof rows[0]; k++) {
        struct gateway_import i;
        struct arena a = ARENA_INIT;
        struct cluster_settings c;
        char why[640] = "";
        assert_int_equal(gateway_import("t", span_str(rows[k].config), &i, why, sizeof why), SG_OK);
        const char *both = arena_printf(&a, SPAN_FMT SPAN_FMT, SPAN_ARG(span_bytes(&i.cluster)),
                                        SPAN_ARG(span_bytes(&i.node)));
        bytes_append(&i.cluster, "", 1);
        fill(&i.cluster, "FILL IN: the value", "1234567890");
        fill(&i.cluster, "FILL IN: routing number of live", "231380104");
        fill(&i.cluster, "FILL IN: routing number of second", "091000019");
        if ((parse(&i, &a, &c, why) != SG_OK) != rows[k].is_refused || strstr(both, rows[k].text) == NULL) {
            fail_msg("row %zu: %s\n%s", k, why, both);
        }
        arena_release(&a);
        gateway_import_release(&i);
    }
}

static void test_other_files(void **state)
{
    static const char *const texts[] = {"", "a: [", "ACHGateway: {Sharding: {}}", "shards: {}"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        struct gateway_import out;
        char why[512] = "";
        assert_int_equal(gateway_import("t", span_str(texts[i]), &out, why, sizeof why), SG_INVALID);
        assert_true(strncmp(why, "t:", 2) == 0);
        gateway_import_release(&out);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_cluster),       cmocka_unit_test(test_the_nodes),
        cmocka_unit_test(test_every_key_is_told), cmocka_unit_test(test_nothing_is_dropped),
        cmocka_unit_test(test_other_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
