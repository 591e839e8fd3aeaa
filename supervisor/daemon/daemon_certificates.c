/* Certificates that change while the node runs. */
#include "proto/base/logger.h"
#include "supervisor/daemon/daemon_impl.h"

bool daemon_has_tls(const struct daemon *d)
{
    return d->config->tls.cert[0] != '\0';
}

void daemon_renew_certificates(struct daemon *d)
{
    struct log_scope scope = {.node = d->config->node};
    char why[512];
    enum sg_err err = certificates_renew(&d->certificates, why, sizeof why);
    if (err == SG_OK) {
        peers_identity(d->peers, d->certificates.nodes);
        server_identity(d->server, d->certificates.clients);
        if (d->http != NULL) {
            http_identity(d->http, d->certificates.clients);
        }
        node_certificate(d->node, tls_identity_expires_s(d->certificates.nodes), "");
        logger_line(LOG_INFO, &scope, "tls.renewed", "cert=%s", LOG_TEXT(d->config->tls.cert));
    } else if (err != SG_EXISTS) {
        node_certificate(d->node, tls_identity_expires_s(d->certificates.nodes), why);
        logger_line(LOG_WARN, &scope, "tls.not_renewed", "why=%s", LOG_TEXT(why));
    }
}

static void on_renew(struct task *t)
{
    struct daemon *d = CONTAINER_OF(t, struct daemon, renew);
    daemon_renew_certificates(d);
    loop_after(uvloop_seam(d->lanes[0].loop), t, CERTIFICATE_LOOK_MS);
}

void daemon_watch_certificates(struct daemon *d)
{
    if (daemon_has_tls(d)) {
        node_certificate(d->node, tls_identity_expires_s(d->certificates.nodes), "");
        d->renew.run = on_renew;
        loop_after(uvloop_seam(d->lanes[0].loop), &d->renew, CERTIFICATE_LOOK_MS);
    }
}
