#include "supervisor/daemon/daemon.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "supervisor/banks/agent/bank_agent.h"
#include "supervisor/base/zoneinfo.h"
#include "supervisor/config/legacy.h"
#include "supervisor/daemon/certificates.h"
#include "supervisor/daemon/data_dir.h"
#include "supervisor/daemon/descriptors.h"
#include "supervisor/daemon/idle.h"
#include "supervisor/daemon/jobs/audit_copies.h"
#include "supervisor/daemon/jobs/backups.h"
#include "supervisor/daemon/jobs/exporter.h"
#include "supervisor/daemon/jobs/intake.h"
#include "supervisor/daemon/jobs/participants.h"
#include "supervisor/daemon/key_source.h"
#include "supervisor/daemon/logging.h"
#include "supervisor/daemon/notify.h"
#include "supervisor/daemon/program.h"
#include "supervisor/daemon/server.h"
#include "supervisor/daemon/store.h"
#include "supervisor/http/http.h"
#include "supervisor/machine/findings.h"
#include "supervisor/machine/machine.h"
#include "supervisor/net/uv_loop.h"
#include "supervisor/node/node.h"
#include "supervisor/peers/peers.h"
#include "supervisor/verbs/table.h"
#include "supervisor/webhooks/posts.h"
#include "supervisor/webhooks/tracing.h"

#define PATH_SIZE (ADDRESS_SIZE_MAX + 32)

struct daemon_lane {
    struct uvloop *loop;
    struct kv kv; /* ops NULL: neither it nor the journal is open. */
    struct disk journal;
    struct bank *bank;
    struct poster *poster;
    struct task give_up, freeze;
    struct daemon *daemon;
};

struct daemon {
    const struct node_config *config;
    const struct daemon_host *host; /* NULL: the process is the node's. */
    struct daemon_lane lanes[LANES_MAX];
    size_t lanes_count;
    struct bank_agent *banks; /* On the loop of lane 0, which runs longest. */
    struct posts *posts;      /* To programs of others, on a loop of its own. */
    const struct tracer *tracer;
    struct peers *peers;
    struct server *server;
    struct http *http; /* NULL: the key http is absent. */
    struct node *node;
    char spool_dir[PATH_SIZE];
    struct allowed allowed;
    struct findings warnings; /* What is unsafe in the node's setup, as of its start. */
    struct bank_node bank_node;
    struct certificates certificates; /* With the key tls. */
    struct task renew;
    struct notify notify;
    struct participants participants;
    struct intake *intake;
    _Atomic bool is_frozen;
};

static bool daemon_has_tls(const struct daemon *d)
{
    return d->config->tls.cert[0] != '\0';
}

/* On lane 0: all ports take the certificates that are in the files now, if these are new and good. */
static void daemon_renew_certificates(struct daemon *d)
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
        LOG(TLS_RENEWED, &scope, "cert=%s", LOG_TEXT(d->config->tls.cert));
    } else if (err != SG_EXISTS) {
        node_certificate(d->node, tls_identity_expires_s(d->certificates.nodes), why);
        LOG(TLS_NOT_RENEWED, &scope, "why=%s", LOG_TEXT(why));
    }
}

static void on_renew(struct task *t)
{
    struct daemon *d = CONTAINER_OF(t, struct daemon, renew);
    daemon_renew_certificates(d);
    loop_after(uvloop_seam(d->lanes[0].loop), t, CERTIFICATE_LOOK_MS);
}

/* The same from now on, every CERTIFICATE_LOOK_MS. */
static void daemon_watch_certificates(struct daemon *d)
{
    if (daemon_has_tls(d)) {
        node_certificate(d->node, tls_identity_expires_s(d->certificates.nodes), "");
        d->renew.run = on_renew;
        loop_after(uvloop_seam(d->lanes[0].loop), &d->renew, CERTIFICATE_LOOK_MS);
    }
}

static bool failed(const struct daemon *d, const char *what, const char *why)
{
    struct log_scope scope = {.node = d->config->node};
    LOG(DAEMON_FAILED, &scope, "what=%s why=%s", LOG_TEXT(what), LOG_TEXT(why));
    if (d->host != NULL) {
        d->host->refused(d->host->impl, what, why);
    }
    return false;
}

/* --- The node's callbacks -------------------------------------------------------------- */

static _Noreturn void stand_still(void)
{
    for (;;) {
        (void)pause();
    }
}

static void freeze_run(struct task *t)
{
    (void)t;
    stand_still();
}

/* Already logged. Nothing may run over a failed store, on no thread: no destructors, no flushes. So the process
 * ends; where it is not ours to end all loops stand still, which for the other nodes is the same. */
static void on_fatal(void *impl, enum sg_err err, const char *why)
{
    struct daemon *d = impl;
    (void)err;
    if (d->host == NULL) {
        _exit(EXIT_FAILURE);
    }
    if (!atomic_exchange(&d->is_frozen, true)) {
        for (size_t i = 0; i < d->lanes_count; i++) {
            d->lanes[i].freeze.run = freeze_run;
            loop_post(uvloop_seam(d->lanes[i].loop), &d->lanes[i].freeze);
        }
        d->host->failed(d->host->impl, why);
    }
    stand_still();
}

static void on_leads(void *impl, struct aba shard, bool leads)
{
    const struct daemon *d = impl;
    d->host->leads(d->host->impl, shard, leads);
}

static void on_left(void *impl)
{
    struct daemon *d = impl;
    for (size_t i = 0; i < d->lanes_count; i++) {
        uvloop_stop(d->lanes[i].loop);
    }
}

/* Everything acknowledged is durable, and an upload that is cut off is what its
 * protocol is for: ending here loses nothing. */
static void give_up_run(struct task *t)
{
    struct daemon_lane *l = CONTAINER_OF(t, struct daemon_lane, give_up);
    struct log_scope scope = {.node = l->daemon->config->node};
    LOG(DAEMON_ENDS_EARLY, &scope, "waited_ms=%d", LEAVE_MAX_MS);
    _exit(EXIT_SUCCESS);
}

static void give_up_arm(struct task *t)
{
    struct daemon_lane *l = CONTAINER_OF(t, struct daemon_lane, give_up);
    l->give_up.run = give_up_run;
    loop_after(uvloop_seam(l->loop), &l->give_up, LEAVE_MAX_MS);
}

static void on_signal(void *impl, int signo)
{
    struct daemon *d = impl;
    if (signo == SIGHUP) {
        logging_renew();
        if (daemon_has_tls(d)) {
            daemon_renew_certificates(d);
        }
        return;
    }
    struct log_scope scope = {.node = d->config->node};
    LOG(DAEMON_SIGNAL, &scope, "signal=%d", signo);
    notify_stopping(&d->notify);
    for (size_t i = 0; i < d->lanes_count && d->lanes[i].give_up.run == NULL; i++) {
        d->lanes[i].give_up.run = give_up_arm;
        loop_post(uvloop_seam(d->lanes[i].loop), &d->lanes[i].give_up);
    }
    node_leave(d->node);
}

static void on_reply(void *token, struct bytes *reply)
{
    server_reply(token, reply);
}

/* Over a local socket: root and the user that this runs as could read the store itself. */
static bool owns_store(const char *who)
{
    char own[32];
    if (strncmp(who, "uid/", 4) != 0) {
        return false;
    }
    (void)snprintf(own, sizeof own, "uid/%u", (unsigned)geteuid());
    return strcmp(who, "uid/0") == 0 || strcmp(who, own) == 0;
}

static void on_request(void *impl, struct server_call *call, struct span data)
{
    struct daemon *d = impl;
    const char *who = server_caller(call);
    node_request(d->node, owns_store(who) ? NULL : who, server_caller_host(call), data, on_reply, call);
}

static enum sg_err on_login(void *impl, const char *who, char *why, size_t why_size)
{
    const struct daemon *d = impl;
    return node_login(d->node, who, why, why_size);
}

static uint64_t on_frame(void *impl, uint64_t from, struct bytes *frame)
{
    struct daemon *d = impl;
    return node_frame(d->node, from, frame);
}

static void on_peer_up(void *impl, uint64_t node)
{
    struct daemon *d = impl;
    node_peer_up(d->node, node);
}

static void on_peer_down(void *impl, uint64_t node)
{
    struct daemon *d = impl;
    node_peer_down(d->node, node);
}

static const struct link_events link_events = {
    .frame = on_frame, .peer_up = on_peer_up, .peer_down = on_peer_down};

/* --- Opening ------------------------------------------------------------------------------ */

/* Before anything listens. */
static bool certificates_make(struct daemon *d)
{
    char why[512];
    if (daemon_has_tls(d) && certificates_open(&d->config->tls, &d->certificates, why, sizeof why) != SG_OK) {
        return failed(d, "tls", why);
    }
    return true;
}

static bool lane_make(struct daemon *d, unsigned i)
{
    struct daemon_lane *l = &d->lanes[i];
    char dir[PATH_SIZE];
    char name[16];
    char why[512];
    struct lmdb_options options = {.dir = dir, .name = name, .map_size_bytes = d->config->map_size_bytes};

    l->daemon = d;
    (void)snprintf(name, sizeof name, "lane-%u", i);
    (void)snprintf(dir, sizeof dir, "%s/%s", d->config->data_dir, name);
    if (store_open(&options, d->config->node, &l->kv, &l->journal, why, sizeof why) != SG_OK) {
        return failed(d, dir, why);
    }
    l->loop = uvloop_new(name);
    if (i == 0) {
        struct carrier *carrier = carrier_new(uvloop_seam(l->loop), &d->bank_node);
        carrier_confine(carrier, &d->allowed);
        d->banks = bank_agent_new(uvloop_seam(l->loop), &carrier_real, carrier);
        d->posts = posts_new(&d->bank_node);
    }
    l->bank = bank_agent_desk(d->banks, uvloop_seam(l->loop));
    l->poster = posts_desk(d->posts, uvloop_seam(l->loop));
    return true;
}

static bool link_open(struct daemon *d)
{
    const struct node_config *c = d->config;
    struct peers_member members[NODES_MAX];
    struct peers_options options = {.loop = d->lanes[0].loop,
                                    .sink = {.events = &link_events, .impl = d},
                                    .self = NODE_ID_JOINS, /* Unless it is a founder. */
                                    .listen = c->peer,
                                    .tls = d->certificates.nodes,
                                    .cluster = c->cluster,
                                    .name = c->node,
                                    .members = members,
                                    .members_count = c->founders_count};
    char why[512];
    for (size_t i = 0; i < c->founders_count; i++) {
        uint64_t id = 1; /* By the order of names, as the node gives them. */
        for (size_t k = 0; k < c->founders_count; k++) {
            id += strcmp(c->founders[k].name, c->founders[i].name) < 0;
        }
        members[i] =
            (struct peers_member){.node = id, .name = c->founders[i].name, .address = c->founders[i].peer};
        if (strcmp(c->founders[i].name, c->node) == 0) {
            options.self = id;
        }
    }
    if (peers_open(&options, &d->peers, why, sizeof why) != SG_OK) {
        return failed(d, c->peer, why);
    }
    return true;
}

static bool place_is_allowed(void *impl, struct span path, char *why, size_t why_size)
{
    const struct daemon *d = impl;
    return allowed_name(&d->allowed, path, why, why_size);
}

static struct participant on_participant(void *impl, struct span file, struct aba rdfi)
{
    struct daemon *d = impl;
    return participants_ask(&d->participants, file, rdfi);
}

static void on_participants_trouble(void *impl, const char *why)
{
    const struct daemon *d = impl;
    node_participants_trouble(d->node, why);
}

static bool on_sign(void *impl, struct span data, struct bytes *signature, struct bytes *certificate)
{
    const struct daemon *d = impl;
    return daemon_has_tls(d) && tls_identity_sign(d->certificates.nodes, data, signature, certificate);
}

/* The node runs, so nothing in them counts. But they take room, and have payments that no retention and no new key reaches. */
static void tell_unused_lanes(const struct daemon *d)
{
    struct log_scope scope = {.node = d->config->node};
    char path[ADDRESS_SIZE_MAX + 16];
    for (size_t i = d->lanes_count; i < LANES_MAX; i++) {
        (void)snprintf(path, sizeof path, "%s/lane-%zu", d->config->data_dir, i);
        if (access(path, F_OK) == 0) {
            LOG(LANE_UNUSED, &scope,
                "dir=%s remedy=\"remove this unused directory: it is left over from a run with a higher "
                "lanes setting\"",
                LOG_TEXT(path));
        }
    }
}

static bool node_make(struct daemon *d)
{
    const struct node_config *c = d->config;
    uint8_t key[KEY_SIZE];
    char why[512];
    enum sg_err err = key_source_read(c, d->bank_node.secrets_dir, key, why, sizeof why);
    if (err != SG_OK && err != SG_NOTFOUND) {
        return failed(d, "key-encryption key", why);
    }
    d->tracer = tracing_begin(&(struct tracing_options){c->traces.url, c->traces.ca, c->cluster, c->node},
                              posts_loop(d->posts));
    struct node_options options = {
        .cluster = c->cluster,
        .name = c->node,
        .founders = c->founders,
        .founders_count = c->founders_count,
        .joins = c->joins,
        .node_zone = c->zone,
        .lanes_count = d->lanes_count,
        .own_lanes_count = c->own_lanes,
        .link = peers_link(d->peers),
        .verbs = verbs_table(),
        .zone = zoneinfo_get,
        .place = place_is_allowed,
        .machine = machine_tell,
        .machine_impl = c,
        .participant = on_participant,
        .sign = on_sign,
        .tracer = d->tracer,
        .tolerates_places = allowed_tolerates(&d->allowed),
        .is_legacy = c->is_legacy,
        .spool_dir = d->spool_dir,
        .audit_dir = c->audit_dir,
        .trailing_entries = c->trailing_entries,
        .scrub_every_ms = c->scrub_every_ms,
        .election_timeout_ms = c->election_timeout_ms,
        .clock_off_max_ms = c->clock_tolerance_ms,
        .heartbeat_ms = c->heartbeat_ms,
        .build = d->host == NULL ? program_digest() : (struct digest){{0}}, /* Another's program. */
        .key = err == SG_OK ? key : NULL,
        .on_fatal = on_fatal,
        .on_left = on_left,
        .leads = d->host != NULL ? on_leads : NULL,
        .impl = d,
    };

    for (size_t i = 0; i < d->warnings.count; i++) {
        options.warnings[options.warnings_count++] = d->warnings.rows[i].text;
    }
    for (size_t i = 0; i < d->lanes_count; i++) {
        options.lanes[i] = (struct lane_seams){.loop = uvloop_seam(d->lanes[i].loop),
                                               .kv = &d->lanes[i].kv,
                                               .bank = d->lanes[i].bank,
                                               .poster = d->lanes[i].poster,
                                               .journal = &d->lanes[i].journal};
    }
    participants_begin(&d->participants, uvloop_seam(d->lanes[0].loop), on_participants_trouble, d);
    err = node_new(&options, &d->node, why, sizeof why);
    if (err == SG_OK) {
        tell_unused_lanes(d);
        backups_begin(c, &options, d->node);
        audit_copies_begin(c, &options);
    }
    keyring_wipe(key, sizeof key);
    return err == SG_OK || failed(d, c->data_dir, why);
}

static void on_http(void *impl, const char *who, const char *from, struct span request,
                    void (*reply)(void *token, struct bytes *reply), void *token)
{
    const struct daemon *d = impl;
    node_request(d->node, who, from, request, reply, token);
}

static bool http_port_make(struct daemon *d, size_t connections)
{
    const struct node_config *c = d->config;
    const struct http_options options = {.address = c->http,
                                         .advertised = node_config_advertised(c),
                                         .cluster = c->cluster,
                                         .node = c->node,
                                         .tls = d->certificates.clients,
                                         .connections_max = connections,
                                         .gateway = c->gateway.is_on ? &c->gateway : NULL,
                                         .metrics_shards = c->metrics_shards,
                                         .tracer = d->tracer,
                                         .home = uvloop_seam(d->lanes[0].loop),
                                         .shares = server_shares(d->server),
                                         .request = on_http,
                                         .login = on_login,
                                         .impl = d};
    char why[512];
    return http_open(&options, &d->http, why, sizeof why) == SG_OK || failed(d, "http", why);
}

static bool port_open(struct daemon *d)
{
    const struct node_config *c = d->config;
    const char *addresses[SERVER_ADDRESSES_MAX];
    size_t connections = descriptors_for_clients(c->node);
    size_t for_http = c->http[0] == '\0' ? 0 : connections / HTTP_CONNECTIONS_SHARE;
    struct server_options options = {.loop = d->lanes[0].loop,
                                     .request = on_request,
                                     .login = on_login,
                                     .impl = d,
                                     .addresses = addresses,
                                     .connections_max = connections - for_http,
                                     .requests_per_second = c->requests_per_second,
                                     .name = c->node,
                                     .tls = d->certificates.clients,
                                     .cluster = c->cluster,
                                     .addresses_count = c->clients_count};
    char why[512];
    for (size_t i = 0; i < c->clients_count; i++) {
        addresses[i] = c->clients[i];
    }
    if (server_open(&options, &d->server, why, sizeof why) != SG_OK) {
        return failed(d, c->clients[0], why);
    }
    return for_http == 0 || http_port_make(d, for_http);
}

static bool daemon_open(struct daemon *d)
{
    const char *data_dir = d->config->data_dir;
    char why[512];
    (void)snprintf(d->spool_dir, sizeof d->spool_dir, "%s/spool", data_dir);
    if (!data_dir_make(data_dir, why, sizeof why) ||
        (d->config->is_legacy ? legacy_mark_dir(data_dir, why, sizeof why) != SG_OK
                              : !data_dir_is_private(data_dir, d->config->node, why, sizeof why))) {
        return failed(d, data_dir, why);
    }
    if (!allowed_init(&d->allowed, d->config->allowed_dirs, d->config->allowed_dirs_count,
                      d->config->data_dir)) {
        return failed(d, "allowed_dirs", "cannot determine the working directory, or a path is too long");
    }
    d->allowed.is_legacy = d->config->is_legacy;
    machine_look_at_safety(d->config, &d->warnings);
    d->bank_node = (struct bank_node){
        .name = d->config->node,
        .secrets_dir = key_source_dir(d->config),
        .allowed = d->config->allowed_addresses.count > 0 ? &d->config->allowed_addresses : NULL,
        .programs = d->host != NULL ? d->host->endpoints : NULL,
        .programs_count = d->host != NULL ? d->host->endpoints_count : 0};
    struct span audit_dir = span_str(d->config->audit_dir);
    if (audit_dir.n > 0 && !allowed_name(&d->allowed, audit_dir, why, sizeof why)) {
        return failed(d, "audit_dir",
                      why); /* Whether it is there is looked at when it is used: it may hang. */
    }
    for (unsigned i = 0; i < d->lanes_count; i++) {
        if (!lane_make(d, i)) {
            return false;
        }
    }
    /* Not before the stores have their journals: a spool without a journal is the sign of 0.1.0 (legacy.h). */
    if (!data_dir_make(d->spool_dir, why, sizeof why)) {
        return failed(d, data_dir, why);
    }
    return certificates_make(d) && link_open(d) && node_make(d) && port_open(d);
}

static void daemon_close(struct daemon *d)
{
    if (d->http != NULL) {
        http_close(d->http);
    }
    if (d->server != NULL) {
        server_close(d->server);
    }
    if (d->peers != NULL) {
        peers_close(d->peers);
    }
    if (d->intake != NULL) {
        intake_free(d->intake);
    }
    if (d->node != NULL) {
        node_free(d->node);
    }
    participants_end(&d->participants);
    certificates_close(&d->certificates);
    if (d->banks != NULL) {
        bank_agent_free(d->banks);
    }
    if (d->posts != NULL) {
        posts_free(d->posts);
    }
    for (size_t i = 0; i < d->lanes_count; i++) {
        if (d->lanes[i].loop != NULL) {
            uvloop_free(d->lanes[i].loop);
        }
        if (d->lanes[i].kv.ops != NULL) {
            d->lanes[i].kv.ops->close(d->lanes[i].kv.impl);
            d->lanes[i].journal.ops->close(d->lanes[i].journal.impl);
        }
    }
}

/* A service manager that was promised to and hears nothing would end the node when its time is over. */
static bool manager_open(struct daemon *d)
{
    struct loop *loops[LANES_MAX];
    for (size_t i = 0; i < d->lanes_count; i++) {
        loops[i] = uvloop_seam(d->lanes[i].loop);
    }
    return notify_open(&d->notify, loops, d->lanes_count) || failed(d, "NOTIFY_SOCKET", strerror(errno));
}

/* Up to here nothing was promised to anybody. */
static void begin(struct daemon *d)
{
    struct loop *loop = uvloop_seam(d->lanes[0].loop);
    daemon_watch_certificates(d);
    exporter_begin(d->config, loop, d->node);
    d->intake = intake_begin(d->config, loop, d->node);
    posts_begin(d->posts);
    node_start(d->node);
    for (size_t i = 1; i < d->lanes_count; i++) {
        uvloop_start(d->lanes[i].loop);
    }
    if (d->http != NULL) {
        http_begin(d->http);
    }
}

/* Until the node has left. */
static void turn(struct daemon *d)
{
    uvloop_run(d->lanes[0].loop);
    for (size_t i = 1; i < d->lanes_count; i++) {
        uvloop_join(d->lanes[i].loop);
    }
    if (d->http != NULL) {
        http_leave(d->http); /* On its way may be the answer to a payment that was accepted last. */
    }
}

int daemon_run(const struct node_config *config)
{
    static const int signals[] = {SIGTERM, SIGINT, SIGHUP};
    struct daemon d = {.config = config, .lanes_count = config->lanes + config->own_lanes};
    struct idle idle;
    logging_begin(config);
    if (!daemon_open(&d) || !manager_open(&d)) {
        daemon_close(&d);
        return EXIT_FAILURE;
    }
    uvloop_on_signals(d.lanes[0].loop, signals, 3, on_signal, &d);
    logging_watch(uvloop_seam(d.lanes[0].loop));
    idle_watch(&idle, uvloop_seam(d.lanes[0].loop));
    begin(&d);
    notify_ready(&d.notify);
    turn(&d);
    /* All writes are durable, and the end of the process closes the rest. To close
     * the sockets of NNG 1.5.2 while the other nodes close theirs hung once. */
    _exit(EXIT_SUCCESS);
}

bool daemon_run_within(const struct node_config *config, const struct daemon_host *host)
{
    struct daemon *d = mem_zalloc(1, sizeof *d);
    d->config = config;
    d->lanes_count = config->lanes + config->own_lanes;
    d->host = host;
    bool is_open = daemon_open(d);
    if (is_open) {
        begin(d);
        host->up(host->impl, d->node, uvloop_seam(d->lanes[0].loop));
        turn(d);
        host->down(host->impl);
    }
    daemon_close(d);
    mem_free(d);
    return is_open;
}
