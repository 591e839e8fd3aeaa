/* Which cluster a command means, and how its nodes are spoken to.
 *
 * Addresses that are named (--connect, SHARDGATE_CONNECT) are spoken to in clear, unless a
 * cluster is named, too, whose certificate then serves: addresses alone say nothing of a CA.
 * Without any, the tool's configuration says all. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "supervisor/cli/cli.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/net/tls.h"

static const char *given(const struct cli *c, enum verb_option option, const char *variable)
{
    const char *text = c->args.option[option] != NULL ? c->args.option[option] : getenv(variable);
    return text == NULL || text[0] == '\0' ? NULL : text;
}

const char *cli_addresses(const struct cli *c)
{
    const char *named = given(c, OPTION_CONNECT, "SHARDGATE_CONNECT");
    return named != NULL ? named : c->config.addresses[0] != '\0' ? c->config.addresses : NULL;
}

const struct client_access *cli_access(const struct cli *c)
{
    return c->access.tls != NULL ? &c->access : NULL;
}

/* false: the system has no home for this user. */
static bool config_path(char out[PATH_SIZE_MAX])
{
    const char *file = getenv("SHARDGATE_CONFIG");
    const char *folder = getenv("XDG_CONFIG_HOME");
    const char *home = getenv("HOME");
    int n;

    if (file != NULL && file[0] != '\0') {
        n = snprintf(out, PATH_SIZE_MAX, "%s", file);
    } else if (folder != NULL && folder[0] != '\0') {
        n = snprintf(out, PATH_SIZE_MAX, "%s/shardgate/config.yaml", folder);
    } else {
        n = home == NULL ? -1 : snprintf(out, PATH_SIZE_MAX, "%s/.config/shardgate/config.yaml", home);
    }
    return n > 0 && n < PATH_SIZE_MAX;
}

enum cli_exit cli_choose(struct cli *c)
{
    const char *cluster = given(c, OPTION_CLUSTER, "SHARDGATE_CLUSTER");
    char path[PATH_SIZE_MAX];
    char why[512];
    enum sg_err err;

    /* A verb that asks nobody needs a certificate only to sign with it. */
    bool needs_none = c->verb->kind == REQUEST_NONE && strcmp(c->verb->name, "recover approve") != 0;
    if (c->args.option[OPTION_DATA_DIR] != NULL || needs_none ||
        (cluster == NULL && given(c, OPTION_CONNECT, "SHARDGATE_CONNECT") != NULL) || !config_path(path)) {
        return CLI_DONE;
    }
    err = client_config_load(path, cluster, &c->config, why, sizeof why);
    if (err == SG_NOTFOUND && cluster == NULL && getenv("SHARDGATE_CONFIG") == NULL) {
        return CLI_DONE;
    }
    if (err != SG_OK) {
        return cli_fail(c, CLI_USAGE, "%s", why);
    }
    if (c->config.ca[0] == '\0') {
        return CLI_DONE;
    }
    bool has_cert = c->config.cert[0] != '\0';
    const struct tls_files files = {
        .cert = has_cert ? c->config.cert : NULL, .key = has_cert ? c->config.key : NULL, .ca = c->config.ca};
    err = tls_identity_load(&files, &c->access.tls, why, sizeof why);
    if (err == SG_OK && c->config.token[0] != '\0') {
        err = token_file_read(c->config.token, c->token, why, sizeof why);
        c->access.token = c->token;
    }
    return err == SG_OK ? CLI_DONE : cli_fail(c, CLI_USAGE, "%s", why);
}
