/* TLS over memory: what came from the other side goes in, what is to be sent comes out.
 *
 * No sockets and no blocking, so that one adapter serves the client port, its clients and
 * the link between nodes. GnuTLS does the work; TLS 1.3, and 1.2 for those who have no
 * better. Both sides show a certificate (a client may do without where the server's rules say
 * so), and each certificate must come from the identity's CA and name its owner as one URI
 * (subject alternative name; NAME without '/' and blanks):
 *
 *     shardgate://CLUSTER/node/NAME    shardgate://CLUSTER/user/NAME    .../service/NAME
 *
 * Names of hosts are not looked at: nodes have addresses of many kinds, and who may
 * speak for a node is what the CA says.
 *
 * Calling sequence: tls_identity_load(); for each connection tls_new(), tls_begin(), then
 * tls_take() with all that comes and, from TLS_UP on, tls_give(); tls_free(). */
#ifndef SUPERVISOR_NET_TLS_H
#define SUPERVISOR_NET_TLS_H

#include "proto/base/bytes.h"
#include "proto/base/err.h"
#include "proto/base/limits.h"

#define TLS_WHY_SIZE 320

/* Certificate, key and CA of one side. Shared by its connections, on any threads. */
struct tls_identity;

struct tls_files {
    const char *cert, *key; /* PEM. cert may hold the chain up to the CA. NULL: a client without one. */
    const char *ca;         /* Of those who may speak to us. */
    const char *crl;        /* Certificates that the CA has taken back; NULL: none. */
};

/* Reads the files anew each time. SG_INVALID, SG_IO: why names the file and what to do; out
 * is as it was. */
MUST_USE enum sg_err tls_identity_load(const struct tls_files *files, struct tls_identity **out, char *why,
                                       size_t why_size);
/* A new owner of i; returns i. */
struct tls_identity *tls_identity_ref(struct tls_identity *i);
/* NULL is allowed. Connections keep it as long as they need it. */
void tls_identity_unref(struct tls_identity *i);
/* Unix time in seconds at which the own certificate expires. */
int64_t tls_identity_expires_s(const struct tls_identity *i);
/* Signs data with the own key; appends the signature, and the certificate (DER) by which others judge it.
 * false: there is no key, or it signs nothing. */
MUST_USE bool tls_identity_sign(const struct tls_identity *i, struct span data, struct bytes *signature,
                                struct bytes *certificate);
/* Did a node of this cluster sign data, by a certificate that the identity's CA vouches for, or did when
 * it was valid? who gets "node/n2". false: why says why not. */
MUST_USE bool tls_identity_judges(const struct tls_identity *i, const char *cluster, struct span data,
                                  struct span signature, struct span certificate, char who[CALLER_SIZE],
                                  char *why, size_t why_size);

/* Appends the certificate (DER) at this place of the own chain, 0 being the own one. false: there is none. */
MUST_USE bool tls_identity_certificate(const struct tls_identity *i, unsigned place, struct bytes *out);
/* Whose the own certificate says that it is, "user/alice". false: of no user or service of this cluster. */
MUST_USE bool tls_identity_owner(const struct tls_identity *i, const char *cluster, char who[CALLER_SIZE]);

struct tls_signed {
    const char *cluster;
    struct span data, signature;
    struct span chain[SIGNER_CHAIN_MAX]; /* DER, the signer's first. */
    size_t chain_count;                  /* At least 1. */
};
/* Did a user or a service of this cluster sign data, by a certificate that the client port would take now? who and why as
 * of tls_identity_judges(). */
MUST_USE bool tls_identity_judges_person(const struct tls_identity *i, const struct tls_signed *s,
                                         char who[CALLER_SIZE], char *why, size_t why_size);

/* One connection. Belongs to one thread. */
struct tls;

struct tls_rules {
    bool is_server;
    const char *cluster; /* Of the other side's certificate; NULL: any that the CA signed. */
    bool wants_node;     /* The other side is a node; else a user or a service. */
    bool takes_nobody;   /* Of a server: who shows no certificate is let in, too, as nobody. */
};

enum tls_state {
    TLS_SHAKING, /* Hands are being shaken: goes on. */
    TLS_UP,
    TLS_ENDED, /* The other side has ended it properly. */
    TLS_FAILED
};

/* rules is copied, its cluster too. */
struct tls *tls_new(struct tls_identity *i, const struct tls_rules *rules);
/* For a library that shakes hands itself: its session, a gnutls_session_t of a server whose handshake has not
 * begun, goes by our certificates and rules. tls_why() and tls_peer() tell of it; nothing else is to be called
 * but tls_free(), once the library has ended the session. */
struct tls *tls_lend(struct tls_identity *i, const struct tls_rules *rules, void *session);
void tls_free(struct tls *t);
/* A client speaks first: its greeting is appended to raw. */
void tls_begin(struct tls *t, struct bytes *raw);
/* came: any piece of what the other side sent. Its clear text is appended to clear, what must
 * be sent because of it (also when it fails: an alert) to raw. */
enum tls_state tls_take(struct tls *t, struct span came, struct bytes *clear, struct bytes *raw);
/* Only while TLS_UP. */
void tls_give(struct tls *t, struct span clear, struct bytes *raw);
/* A sentence on why it failed, and what to do. */
const char *tls_why(const struct tls *t);
/* From TLS_UP on: who the other side is: "node/n2", "user/alice", "service/payroll"; "" nobody. */
const char *tls_peer(const struct tls *t);

/* Compute SHA-1, for identifiers that other software derives from it. It protects nothing. */
#define TLS_SHA1_SIZE 20
void tls_sha1(struct span data, uint8_t out[TLS_SHA1_SIZE]);

#endif
