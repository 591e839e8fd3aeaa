/* What a daemon consists of. For daemon*.c. */
#ifndef SUPERVISOR_DAEMON_DAEMON_IMPL_H
#define SUPERVISOR_DAEMON_DAEMON_IMPL_H

#include "supervisor/banks/agent/bank_agent.h"
#include "supervisor/daemon/certificates.h"
#include "supervisor/daemon/daemon.h"
#include "supervisor/http/http.h"
#include "supervisor/daemon/jobs/intake.h"
#include "supervisor/daemon/notify.h"
#include "supervisor/daemon/jobs/participants.h"
#include "supervisor/peers/peers.h"
#include "supervisor/webhooks/posts.h"
#include "supervisor/daemon/server.h"
#include "supervisor/machine/findings.h"
#include "supervisor/net/uv_loop.h"
#include "supervisor/node/node.h"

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

bool daemon_has_tls(const struct daemon *d);
/* On lane 0: all ports take the certificates that are in the files now, if these are new and good. */
void daemon_renew_certificates(struct daemon *d);
/* The same from now on, every CERTIFICATE_LOOK_MS. */
void daemon_watch_certificates(struct daemon *d);

#endif
