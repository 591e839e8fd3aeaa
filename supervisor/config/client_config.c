#include "supervisor/config/client_config.h"

#include <stdio.h>
#include <string.h>

#include "supervisor/config/text_file.h"
#include "supervisor/config/yaml_tree.h"

/* As it stands, or in the directory of the file that names it. */
static bool read_path(struct yaml_reader *r, const struct yaml_node *map, const char *key,
                      char out[PATH_SIZE_MAX])
{
    struct span text = SPAN_NONE;
    const char *slash = strrchr(r->source, '/');
    char name[PATH_SIZE_MAX];

    if (!yaml_text(r, map, key, false, PATH_SIZE_MAX - 1, &text)) {
        return false;
    }
    if (text.n == 0) {
        return true;
    }
    (void)span_cstr(text, name, sizeof name);
    int folder = name[0] == '/' || slash == NULL ? 0 : (int)(slash - r->source) + 1;
    int n = snprintf(out, PATH_SIZE_MAX, "%.*s%s", folder, r->source, name);
    return n < PATH_SIZE_MAX || yaml_fail(r, map->line, "%s: the path is too long", key);
}

static bool read_cluster(struct yaml_reader *r, const struct yaml_node *n, struct client_config *out)
{
    static const char *const known[] = {"addresses", "ca", "cert", "key", "token", NULL};
    struct span *addresses = NULL;
    size_t count = 0;
    size_t used = 0;

    if (!yaml_keys(r, n, "cluster", known) ||
        !yaml_texts(r, n, "addresses", CLIENT_ADDRESSES_MAX, ADDRESS_SIZE_MAX, &addresses, &count) ||
        !read_path(r, n, "ca", out->ca) || !read_path(r, n, "cert", out->cert) ||
        !read_path(r, n, "key", out->key) || !read_path(r, n, "token", out->token)) {
        return false;
    }
    if (count == 0) {
        return yaml_fail(r, n->line, "addresses: list at least one node, such as tcp://10.1.0.1:7411");
    }
    bool is_somebody = out->cert[0] != '\0' || out->token[0] != '\0';
    if ((out->ca[0] != '\0') != is_somebody || (out->cert[0] == '\0') != (out->key[0] == '\0')) {
        return yaml_fail(
            r, n->line,
            "set ca, cert and key together, or ca and token. Omit all of them to connect without TLS");
    }
    for (size_t i = 0; i < count; i++) {
        used += (size_t)snprintf(out->addresses + used, sizeof out->addresses - used, "%s%.*s",
                                 i == 0 ? "" : ",", (int)addresses[i].n, (const char *)addresses[i].p);
    }
    return true;
}

static bool read_all(struct yaml_reader *r, const struct yaml_node *root, const char *cluster,
                     struct client_config *out)
{
    static const char *const known[] = {"current", "confirm", "clusters", NULL};
    const struct yaml_node *clusters = yaml_get(root, "clusters");
    struct span current = SPAN_NONE;

    if (!yaml_keys(r, root, "client configuration", known) ||
        !yaml_text(r, root, "current", false, NAME_SIZE_MAX, &current) ||
        !yaml_bool(r, root, "confirm", &out->confirms)) {
        return false;
    }
    if (clusters == NULL || clusters->kind != YAML_MAP || clusters->count == 0) {
        return yaml_fail(r, root->line, "clusters: list at least one cluster with its addresses");
    }
    if (cluster == NULL && current.n == 0 && clusters->count > 1) {
        return yaml_fail(r, root->line,
                         "the file lists several clusters. Choose one with --cluster, or set current");
    }
    struct span wanted = cluster != NULL ? span_str(cluster)
                         : current.n > 0 ? current
                                         : clusters->pairs[0].key;
    (void)span_cstr(wanted, out->cluster, sizeof out->cluster);
    const struct yaml_node *n = yaml_get(clusters, out->cluster);
    if (n == NULL) {
        return yaml_fail(r, clusters->line,
                         "the file has no cluster named %s. Check --cluster, or the key current",
                         out->cluster);
    }
    return read_cluster(r, n, out);
}

enum sg_err client_config_load(const char *path, const char *cluster, struct client_config *out, char *why,
                               size_t why_size)
{
    struct arena a = ARENA_INIT;
    struct bytes text = BYTES_NONE;
    struct yaml_reader r = {
        .source = path, .arena = &a, .why = why, .why_size = why_size, .takes_utf8 = true};

    memset(out, 0, sizeof *out);
    enum sg_err err = text_file_read(path, &text, why, why_size);
    if (err == SG_OK) {
        const struct yaml_node *root = yaml_load(&r, span_bytes(&text));
        err = root != NULL && read_all(&r, root, cluster, out) ? SG_OK : SG_INVALID;
    }
    if (err == SG_NOTFOUND) {
        (void)snprintf(why, why_size,
                       "%s: the client configuration file does not exist. Create it with 'shardgate init', "
                       "or give a node's address with --connect",
                       path);
    }
    bytes_release(&text);
    arena_release(&a);
    return err;
}
