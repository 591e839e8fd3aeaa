/* init: what a new cluster begins with.
 *
 *     DIR/ca.pem, ca.key            the CA of this cluster: the key belongs on no node
 *     DIR/storage.key               opens what the nodes store encrypted: the same on all of them
 *     DIR/nodes/n1/node.yaml ...    for each node: its file, certificate and keys
 *     DIR/users/admin/config.yaml   for the tool: addresses, certificate and key
 *
 * What is there stays as it is, so the command may be repeated; --certificate makes one
 * certificate anew, and --revoke takes one back in each node's list. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/hash.h"
#include "proto/base/keyring.h"
#include "supervisor/base/address.h"
#include "supervisor/base/network.h"
#include "supervisor/base/shell.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/config/yaml_print.h"
#include "supervisor/config/text_file.h"
#include "supervisor/net/tls_make.h"

#define DAY_S 86400
#define CA_DAYS 3650
#define CERTIFICATE_DAYS 825
#define PORT 7410 /* Of nodes; clients have the next one. On one machine each node has ten further on. */
#define PATH_SIZE (PATH_SIZE_MAX + 64)
/* On a machine of its own a node has these, as the unit of the service says. */
#define MACHINE_DIR "/etc/shardgate"
#define MACHINE_STATE_DIR "/var/lib/shardgate"

struct init_node {
    char name[NAME_SIZE_MAX + 1];
    char host[HOST_SIZE_MAX + 1];
    unsigned port;
};

struct init {
    struct cli *cli;
    const char *dir;
    char cluster[NAME_SIZE_MAX + 1];
    struct init_node nodes[REPLICAS_MAX];
    size_t nodes_count;          /* 0: those of an earlier run. */
    struct client_config before; /* What that run told the tool; empty: there was none. */
    struct tls_pair ca;
    unsigned made_count;
};

/* --- Files ----------------------------------------------------------------------------------- */

static enum cli_exit failed(const struct init *i, const char *path, int error)
{
    return cli_fail(i->cli, CLI_FAILED, "%s: %s", path, strerror(error));
}

/* DIR/what, and the directories above it. */
static enum cli_exit place(const struct init *i, const char *what, char path[PATH_SIZE])
{
    if (snprintf(path, PATH_SIZE, "%s/%s", i->dir, what) >= PATH_SIZE) {
        return cli_fail(i->cli, CLI_USAGE, "%s: the path is too long. Choose a shorter directory path",
                        i->dir);
    }
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        if (mkdir(path, 0700) != 0 && errno != EEXIST) {
            return failed(i, path, errno);
        }
        *slash = '/';
    }
    return CLI_DONE;
}

/* Replaced as a whole, so that a node that reads it meanwhile has the old or the new one. */
static enum cli_exit put(struct init *i, const char *what, struct span data, bool is_anew)
{
    char path[PATH_SIZE];
    char next[PATH_SIZE + 8];
    enum cli_exit status = place(i, what, path);

    if (status != CLI_DONE || (!is_anew && access(path, F_OK) == 0)) {
        return status;
    }
    (void)snprintf(next, sizeof next, "%s.new", path);
    (void)unlink(next);
    int fd = open(next, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return failed(i, next, errno);
    }
    bool is_written = write(fd, data.p, data.n) == (ssize_t)data.n && fsync(fd) == 0;
    int error = errno;
    (void)close(fd);
    if (!is_written || rename(next, path) != 0) {
        error = is_written ? errno : error;
        (void)unlink(next);
        return failed(i, path, error);
    }
    i->made_count++;
    return CLI_DONE;
}

/* SG_NOTFOUND: there is none. Other errors are said. */
static enum sg_err get(const struct init *i, const char *what, struct bytes *out)
{
    char path[PATH_SIZE];
    char why[PATH_SIZE + 100] = "";

    (void)snprintf(path, sizeof path, "%s/%s", i->dir, what);
    enum sg_err err = text_file_read(path, out, why, sizeof why);
    if (err != SG_OK && err != SG_NOTFOUND) {
        (void)cli_fail(i->cli, CLI_FAILED, "%s", why);
    }
    return err;
}

/* --- Certificates ------------------------------------------------------------------------------- */

static void pair_release(struct tls_pair *p)
{
    bytes_release(&p->cert);
    bytes_release(&p->key);
}

static enum cli_exit take_ca(struct init *i)
{
    char name[NAME_SIZE_MAX + 8];
    char why[256];
    int64_t now_s = (int64_t)time(NULL);
    enum sg_err err = get(i, "ca.pem", &i->ca.cert);

    if (err == SG_OK) {
        err = get(i, "ca.key", &i->ca.key);
        return err == SG_OK ? CLI_DONE
                            : cli_fail(i->cli, CLI_FAILED,
                                       "cannot sign certificates without %s/ca.key, the private key of the "
                                       "cluster's CA. Copy it back from where you keep it",
                                       i->dir);
    }
    if (err != SG_NOTFOUND) {
        return CLI_FAILED;
    }
    (void)snprintf(name, sizeof name, "%s CA", i->cluster);
    const struct tls_subject subject = {
        .name = name, .from_s = now_s - DAY_S, .until_s = now_s + (int64_t)CA_DAYS * DAY_S};
    if (tls_make(&subject, NULL, &i->ca, why, sizeof why) != SG_OK) {
        return cli_fail(i->cli, CLI_FAILED, "%s", why);
    }
    enum cli_exit status = put(i, "ca.key", span_bytes(&i->ca.key), false);
    return status != CLI_DONE ? status : put(i, "ca.pem", span_bytes(&i->ca.cert), false);
}

/* owner: "node/n1". host: NULL, or what browsers and others look at; a new one in the place of another has that one's. */
static enum cli_exit certify(struct init *i, const char *owner, const char *host, bool is_anew)
{
    char uri[2 * NAME_SIZE_MAX + 40];
    char folder[NAME_SIZE_MAX + 16];
    char file[NAME_SIZE_MAX + 32];
    char path[PATH_SIZE];
    char why[256];
    int64_t now_s = (int64_t)time(NULL);
    struct tls_pair own = {BYTES_NONE, BYTES_NONE};
    struct bytes before = BYTES_NONE;
    const char *name = strchr(owner, '/') + 1;

    (void)snprintf(uri, sizeof uri, "shardgate://%s/%s", i->cluster, owner);
    (void)snprintf(folder, sizeof folder, "%.*ss/%s", (int)(name - 1 - owner), owner, name);
    (void)snprintf(file, sizeof file, "%s/cert.pem", folder);
    enum cli_exit status = place(i, file, path);
    if (status != CLI_DONE || (!is_anew && access(path, F_OK) == 0)) {
        return status;
    }
    (void)get(i, file, &before); /* What can't be read has been said, and is replaced. */
    const struct tls_subject subject = {.name = owner,
                                        .uri = uri,
                                        .hosts = &host,
                                        .hosts_count = host != NULL,
                                        .before = span_bytes(&before),
                                        .from_s = now_s - DAY_S,
                                        .until_s = now_s + (int64_t)CERTIFICATE_DAYS * DAY_S};
    enum sg_err err = tls_make(&subject, &i->ca, &own, why, sizeof why);
    bytes_release(&before);
    if (err != SG_OK) {
        return cli_fail(i->cli, CLI_FAILED, "%s", why);
    }
    (void)snprintf(file, sizeof file, "%s/key.pem", folder);
    status = put(i, file, span_bytes(&own.key), true);
    if (status == CLI_DONE) {
        (void)snprintf(file, sizeof file, "%s/ca.pem", folder);
        status = put(i, file, span_bytes(&i->ca.cert), true);
    }
    if (status == CLI_DONE) { /* Last: it says that all is there. */
        (void)snprintf(file, sizeof file, "%s/cert.pem", folder);
        status = put(i, file, span_bytes(&own.cert), true);
    }
    pair_release(&own);
    return status;
}

/* The key-encryption key, made once. */
static enum cli_exit take_storage_key(struct init *i, struct bytes *out)
{
    uint8_t chance[KEY_SIZE];
    enum sg_err err = get(i, "storage.key", out);
    if (err != SG_NOTFOUND) {
        return err == SG_OK ? CLI_DONE : CLI_FAILED;
    }
    if (getrandom(chance, sizeof chance, 0) != (ssize_t)sizeof chance) {
        return failed(i, "getrandom", errno);
    }
    base64_text(span_of(chance, sizeof chance), out);
    bytes_append(out, "=\n", 2); /* 32 bytes leave one place of padding. */
    keyring_wipe(chance, sizeof chance);
    return put(i, "storage.key", span_bytes(out), false);
}

static enum cli_exit give_storage_key(struct init *i)
{
    struct bytes key = BYTES_NONE;
    char file[NAME_SIZE_MAX + 32];
    enum cli_exit status = take_storage_key(i, &key);
    for (size_t k = 0; k < i->nodes_count && status == CLI_DONE; k++) {
        (void)snprintf(file, sizeof file, "nodes/%s/storage.key", i->nodes[k].name);
        status = put(i, file, span_bytes(&key), false);
    }
    if (key.n > 0) {
        keyring_wipe(key.p, key.n);
    }
    bytes_release(&key);
    return status;
}

/* The list of revoked certificates to every node; cert empty: as it is. */
static enum cli_exit spread_revoked(struct init *i, struct span cert)
{
    struct bytes list = BYTES_NONE;
    char why[256];
    char file[NAME_MAX + 32];
    char folder[PATH_SIZE];
    enum cli_exit status = CLI_DONE;
    enum sg_err err = get(i, "crl.pem", &list);

    if (err != SG_OK && err != SG_NOTFOUND) {
        return CLI_FAILED;
    }
    if (err == SG_NOTFOUND || cert.n > 0) {
        if (tls_revoke(&i->ca, cert, (int64_t)time(NULL), &list, why, sizeof why) != SG_OK) {
            bytes_release(&list);
            return cli_fail(i->cli, CLI_FAILED, "%s", why);
        }
        status = put(i, "crl.pem", span_bytes(&list), true);
    }
    (void)snprintf(folder, sizeof folder, "%s/nodes", i->dir);
    DIR *nodes = opendir(folder);
    for (struct dirent *e = nodes == NULL ? NULL : readdir(nodes); e != NULL && status == CLI_DONE;
         e = readdir(nodes)) {
        if (catalog_is_name(span_str(e->d_name))) {
            (void)snprintf(file, sizeof file, "nodes/%s/crl.pem", e->d_name);
            status = put(i, file, span_bytes(&list), cert.n > 0);
        }
    }
    if (nodes != NULL) {
        (void)closedir(nodes);
    }
    bytes_release(&list);
    return status;
}

/* --- What people read --------------------------------------------------------------------------- */

static bool is_here(const char *host)
{
    return net_host_is_loopback(host);
}

/* Appends head, the node's address as a YAML scalar, and tail. Clients have the port behind that for nodes. */
static void print_address(struct bytes *out, const char *head, const struct init_node *n, bool is_client,
                          const char *tail)
{
    struct net_address a = {.is_local = false};
    char text[NET_ADDRESS_TEXT_SIZE];

    (void)snprintf(a.host, sizeof a.host, "%s", n->host);
    (void)snprintf(a.port, sizeof a.port, "%u", (uint16_t)(n->port + is_client));
    bytes_printf(out, "%s", head);
    yaml_print_text(out, span_str(net_address_text(&a, text)));
    bytes_printf(out, "%s", tail);
}

static void print_path(struct bytes *out, const char *key, const char *dir, const char *name)
{
    struct bytes path = BYTES_NONE;
    bytes_printf(&path, "%s/%s", dir, name);
    yaml_print_field(out, "", key, span_bytes(&path));
    bytes_release(&path);
}

static enum cli_exit write_node(struct init *i, const struct init_node *n)
{
    struct bytes text = BYTES_NONE;
    char file[NAME_SIZE_MAX + 32];
    char home[PATH_SIZE] = MACHINE_DIR; /* Where the node finds what is made here. */

    if (is_here(n->host)) {
        (void)snprintf(home, sizeof home, "%s/nodes/%s", i->dir, n->name);
    }
    bytes_printf(
        &text,
        "# Written by 'shardgate init'. See docs/configuration.md for all settings.\ncluster: %s\nnode: %s\n",
        i->cluster, n->name);
    print_path(&text, "data_dir", is_here(n->host) ? home : MACHINE_STATE_DIR, "data");
    print_address(&text, "peer: ", n, false, "\n");
    print_address(&text, "client: ", n, true, "\ntls:\n");
    print_path(&text, "  cert", home, "cert.pem");
    print_path(&text, "  key", home, "key.pem");
    print_path(&text, "  ca", home, "ca.pem");
    print_path(&text, "  crl", home, "crl.pem");
    print_path(&text, "key_file", home, "storage.key");
    bytes_printf(&text, "nodes:\n");
    for (size_t k = 0; k < i->nodes_count; k++) {
        bytes_printf(&text, "  %s: ", i->nodes[k].name);
        print_address(&text, "{peer: ", &i->nodes[k], false, "");
        print_address(&text, ", client: ", &i->nodes[k], true, "}\n");
    }
    (void)snprintf(file, sizeof file, "nodes/%s/node.yaml", n->name);
    enum cli_exit status = put(i, file, span_bytes(&text), false);
    bytes_release(&text);
    return status;
}

/* folder: "users/admin". */
static enum cli_exit write_tool(struct init *i, const char *folder)
{
    struct bytes text = BYTES_NONE;
    char file[NAME_SIZE_MAX + 32];

    bytes_printf(
        &text,
        "# Written by 'shardgate init'. Point SHARDGATE_CONFIG here, or use "
        "~/.config/shardgate/config.yaml.\ncurrent: %s\nconfirm: yes\nclusters:\n  %s:\n    addresses:\n",
        i->cluster, i->cluster);
    for (size_t k = 0; k < i->nodes_count; k++) {
        print_address(&text, "      - ", &i->nodes[k], true, "\n");
    }
    for (const char *at = i->nodes_count == 0 ? i->before.addresses : ""; *at != '\0';) {
        size_t n = strcspn(at, ",");
        bytes_printf(&text, "      - ");
        yaml_print_text(&text, span_of(at, n));
        bytes_printf(&text, "\n");
        at += n + (at[n] == ',');
    }
    bytes_printf(&text, "    ca: ca.pem\n    cert: cert.pem\n    key: key.pem\n");
    (void)snprintf(file, sizeof file, "%s/config.yaml", folder);
    enum cli_exit status = put(i, file, span_bytes(&text), false);
    bytes_release(&text);
    return status;
}

/* --- The command ----------------------------------------------------------------------------------- */

/* Reads HOST, HOST:PORT, an IPv6 address, or one in brackets with or without a port. The port is 0 if there is none. */
static bool take_host(struct span text, struct init_node *node)
{
    static const char name_characters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.";
    struct net_address a = {.port = "0"};
    char whole[ADDRESS_SIZE_MAX + 1];
    uint64_t port = 0;

    bool is_bracketed = text.n > 2 && text.p[0] == '[' && text.p[text.n - 1] == ']';
    struct span host = is_bracketed ? span_of(text.p + 1, text.n - 2) : text;
    if (network_is_address(host) || memchr(host.p, ':', host.n) == NULL) {
        (void)span_cstr(host, a.host, sizeof a.host);
    } else if (!net_address_parse_host_port(span_cstr(text, whole, sizeof whole), &a)) {
        return false;
    }
    host = span_str(a.host);
    (void)span_cstr(host, node->host, sizeof node->host);
    bool has_port = args_number(a.port, &port);
    node->port = (unsigned)port;
    return has_port && port < UINT16_MAX && host.n > 0 && host.n <= HOST_SIZE_MAX &&
           (network_is_address(host) || strspn(a.host, name_characters) == host.n);
}

/* "n1=10.0.0.1,n2=db2.example.net:7500,n3=[2001:db8::3]" */
static enum cli_exit take_nodes(struct init *i)
{
    const char *at = i->cli->args.option[OPTION_NODES];

    at = at != NULL ? at : "n1=127.0.0.1,n2=127.0.0.1,n3=127.0.0.1";
    while (*at != '\0') {
        size_t n = strcspn(at, ",");
        const char *equals = memchr(at, '=', n);
        struct init_node *node = &i->nodes[i->nodes_count];
        if (i->nodes_count == REPLICAS_MAX || equals == NULL || equals == at ||
            !catalog_is_name(span_of(at, (size_t)(equals - at)))) {
            return cli_fail(i->cli, CLI_USAGE,
                            "--nodes: expected %d to %d nodes as NAME=HOST[:PORT], separated by commas",
                            REPLICAS_MIN, REPLICAS_MAX);
        }
        (void)span_cstr(span_of(at, (size_t)(equals - at)), node->name, sizeof node->name);
        if (!take_host(span_of(equals + 1, n - (size_t)(equals + 1 - at)), node)) {
            return cli_fail(
                i->cli, CLI_USAGE,
                "--nodes: %s: expected a host name or an IP address, and optionally a port from 1 to "
                "65534, as in db1.example.net:7410 or [2001:db8::1]:7410",
                node->name);
        }
        if (node->port == 0) {
            node->port = PORT + (is_here(node->host) ? (unsigned)(10 * i->nodes_count) : 0);
        }
        for (size_t k = 0; k < i->nodes_count; k++) {
            const struct init_node *o = &i->nodes[k];
            unsigned apart = o->port > node->port ? o->port - node->port : node->port - o->port;
            if (strcmp(o->host, node->host) == 0 && apart < 2) {
                return cli_fail(
                    i->cli, CLI_USAGE,
                    "--nodes: %s and %s would share a port: a node listens on PORT for nodes and on "
                    "PORT+1 for clients",
                    o->name, node->name);
            }
        }
        i->nodes_count++;
        at += n + (at[n] == ',');
    }
    return i->nodes_count >= REPLICAS_MIN
               ? CLI_DONE
               : cli_fail(i->cli, CLI_USAGE, "--nodes: at least %d nodes are required", REPLICAS_MIN);
}

/* The cluster's name and nodes as an earlier run left them. */
static enum cli_exit take_cluster(struct init *i)
{
    const char *named = i->cli->args.option[OPTION_CLUSTER];
    const char *slash = strrchr(i->dir, '/');
    char path[PATH_SIZE];
    char why[512];

    (void)snprintf(path, sizeof path, "%s/users/admin/config.yaml", i->dir);
    enum sg_err err = client_config_load(path, NULL, &i->before, why, sizeof why);
    if (err != SG_OK && err != SG_NOTFOUND) {
        return cli_fail(i->cli, CLI_FAILED, "%s", why);
    }
    if (err == SG_OK && named != NULL && strcmp(named, i->before.cluster) != 0) {
        return cli_fail(i->cli, CLI_USAGE,
                        "%s already belongs to cluster %s. Omit --cluster, or choose another directory for "
                        "the new cluster",
                        i->dir, i->before.cluster);
    }
    named = err == SG_OK ? i->before.cluster : named != NULL ? named : slash != NULL ? slash + 1 : i->dir;
    if (!catalog_is_name(span_str(named))) {
        return cli_fail(i->cli, CLI_USAGE,
                        "name the cluster with --cluster, using letters, digits and - _ .");
    }
    (void)snprintf(i->cluster, sizeof i->cluster, "%s", named);
    return err == SG_OK && i->cli->args.option[OPTION_NODES] == NULL ? CLI_DONE : take_nodes(i);
}

static bool is_owner(const char *text)
{
    static const char *const kinds[] = {"user/", "service/", "node/"};
    for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
        size_t n = strlen(kinds[k]);
        if (strncmp(text, kinds[k], n) == 0) {
            return catalog_is_name(span_str(text + n));
        }
    }
    return false;
}

/* host: NULL, or a name or address to add to a node's certificate. */
static enum cli_exit make_one(struct init *i, const char *owner, const char *host)
{
    char folder[NAME_SIZE_MAX + 16];
    char path[PATH_SIZE + NAME_SIZE_MAX + 32];
    const char *name = strchr(owner, '/') + 1;
    bool is_node = strncmp(owner, "node/", 5) == 0;

    (void)snprintf(folder, sizeof folder, "%.*ss/%s", (int)(name - 1 - owner), owner, name);
    (void)snprintf(path, sizeof path, "%s/%s/cert.pem", i->dir, folder);
    bool is_renewal = access(path, F_OK) == 0;
    enum cli_exit status = certify(i, owner, host, true);
    if (status == CLI_DONE) {
        status = is_node ? spread_revoked(i, SPAN_NONE) : write_tool(i, folder);
    }
    if (status != CLI_DONE) {
        return status;
    }
    (void)printf(
        "%s/%s has a new certificate for %s, valid for %d days%s\n", i->dir, folder, owner, CERTIFICATE_DAYS,
        !is_node     ? ""
        : is_renewal ? ". Copy only cert.pem and key.pem to the node, which loads them within a minute."
                     : ". Copy cert.pem, key.pem, ca.pem and crl.pem to the node.");
    if (is_node && !is_renewal && host == NULL) {
        (void)printf("The certificate names no host, so HTTPS clients will reject it. To add one, repeat the "
                     "command with --address tcp://HOST:7410\n");
    }
    return CLI_DONE;
}

static enum cli_exit revoke_one(struct init *i, const char *owner)
{
    char file[NAME_SIZE_MAX + 32];
    struct bytes cert = BYTES_NONE;
    const char *name = strchr(owner, '/') + 1;

    (void)snprintf(file, sizeof file, "%.*ss/%s/cert.pem", (int)(name - 1 - owner), owner, name);
    enum sg_err err = get(i, file, &cert);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? cli_fail(i->cli, CLI_USAGE,
                                             "%s/%s: no such certificate, so nothing was revoked. Check the "
                                             "name that you gave with --revoke",
                                             i->dir, file)
                                  : CLI_FAILED;
    }
    enum cli_exit status = spread_revoked(i, span_bytes(&cert));
    bytes_release(&cert);
    if (status == CLI_DONE) {
        (void)printf("revoked the certificate of %s. Copy %s/crl.pem to each node (tls: crl), which loads it "
                     "within a minute\n",
                     owner, i->dir);
    }
    return status;
}

static void say_next(const struct init *i)
{
    const char *name = i->nodes[0].name;
    const char *host = i->nodes[0].host;
    bool is_ipv6 = strchr(host, ':') != NULL;
    char dir[SHELL_WORD_SIZE(PATH_SIZE_MAX)];

    (void)shell_word(i->dir, dir, sizeof dir);
    (void)printf("%s now holds the configuration and keys for cluster %s. ", i->dir, i->cluster);
    if (is_here(i->nodes[0].host)) {
        (void)printf("Start each node:\n  shardgated --config %s/nodes/%s/node.yaml\n", dir, name);
    } else {
        (void)printf("Copy each node's files to its machine:\n  scp %s/nodes/%s/* root@%s%s%s:" MACHINE_DIR
                     "/\nand run there:\n  systemd-tmpfiles --create shardgated.conf && systemctl restart "
                     "shardgated\n",
                     dir, name, is_ipv6 ? "\\[" : "", host, is_ipv6 ? "\\]" : "");
    }
    (void)printf("Then run here:\n  export SHARDGATE_CONFIG=%s/users/admin/config.yaml\n  shardgate "
                 "status\nKeep %s/ca.key off the nodes: anyone who has it can impersonate any user or "
                 "node.\nBack up storage.key: the nodes' data cannot be read without it.\n",
                 dir, i->dir);
}

static enum cli_exit make_all(struct init *i)
{
    enum cli_exit status = CLI_DONE;
    char owner[NAME_SIZE_MAX + 8];

    for (size_t k = 0; k < i->nodes_count && status == CLI_DONE; k++) {
        (void)snprintf(owner, sizeof owner, "node/%s", i->nodes[k].name);
        status = certify(i, owner, i->nodes[k].host, false);
        status = status == CLI_DONE ? write_node(i, &i->nodes[k]) : status;
    }
    status = status == CLI_DONE ? give_storage_key(i) : status;
    status = status == CLI_DONE ? spread_revoked(i, SPAN_NONE) : status;
    status = status == CLI_DONE ? certify(i, "user/admin", NULL, false) : status;
    status = status == CLI_DONE ? write_tool(i, "users/admin") : status;
    if (status == CLI_DONE && i->made_count == 0) {
        (void)printf("%s is already complete. Nothing was changed\n", i->dir);
    } else if (status == CLI_DONE && i->nodes_count == 0) {
        (void)printf("%s: restored the missing files\n", i->dir);
    } else if (status == CLI_DONE) {
        say_next(i);
    }
    return status;
}

/* What is written names the files for programs that start in other directories. */
static bool absolute(const char *path, char out[PATH_SIZE])
{
    char here[PATH_SIZE] = "";
    if (path[0] != '/' && getcwd(here, sizeof here - 1) == NULL) {
        return false;
    }
    errno = ENAMETOOLONG;
    return snprintf(out, PATH_SIZE, "%s%s%s", here, path[0] == '/' ? "" : "/", path) < PATH_SIZE;
}

enum cli_exit run_init(struct cli *c)
{
    struct init i = {.cli = c};
    char dir[PATH_SIZE];
    const char *one = c->args.option[OPTION_CERTIFICATE];
    const char *revoked = c->args.option[OPTION_REVOKE];
    const char *address = c->args.option[OPTION_ADDRESS];
    struct init_node node = {.port = 0};
    enum cli_exit status;

    if (!absolute(c->args.words[0], dir)) {
        return cli_fail(c, CLI_FAILED, "%s: %s", c->args.words[0], strerror(errno));
    }
    i.dir = dir;
    if (strlen(i.dir) > PATH_SIZE_MAX - 1 || (one != NULL && revoked != NULL)) {
        return cli_fail(c, CLI_USAGE,
                        "the path is too long, or both --certificate and --revoke were given. Use a shorter "
                        "directory path, and only one of the two options");
    }
    if ((one != NULL && !is_owner(one)) || (revoked != NULL && !is_owner(revoked))) {
        return cli_fail(c, CLI_USAGE,
                        "invalid --certificate or --revoke: expected user/NAME, service/NAME or node/NAME");
    }
    if (address != NULL && (one == NULL || strncmp(one, "node/", 5) != 0)) {
        return cli_fail(c, CLI_USAGE, "--address needs --certificate node/NAME");
    }
    const char *scheme_end = address == NULL ? NULL : strstr(address, "://");
    if (address != NULL && !take_host(span_str(scheme_end != NULL ? scheme_end + 3 : address), &node)) {
        return cli_fail(c, CLI_USAGE,
                        "--address: expected a host name or an IP address, as in tcp://10.0.0.4:7410");
    }
    status = take_cluster(&i);
    status = status == CLI_DONE ? take_ca(&i) : status;
    if (status == CLI_DONE) {
        status = one != NULL       ? make_one(&i, one, address != NULL ? node.host : NULL)
                 : revoked != NULL ? revoke_one(&i, revoked)
                                   : make_all(&i);
    }
    pair_release(&i.ca);
    return status;
}
