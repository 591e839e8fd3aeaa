/* A connection of a load generator to a server of HTTP/2: TCP, or TLS on it that shows a certificate and checks none. */
#ifndef TESTS_BENCH_LINE_H
#define TESTS_BENCH_LINE_H

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <gnutls/gnutls.h>

struct line {
    int fd;
    gnutls_session_t tls; /* NULL: in clear. */
    gnutls_certificate_credentials_t credentials;
};

static inline bool line_greet(struct line *l, const char *identity)
{
    static unsigned char h2[] = "h2";
    const gnutls_datum_t protocol = {h2, 2};
    char cert[300], key[300];
    (void)snprintf(cert, sizeof cert, "%s/cert.pem", identity);
    (void)snprintf(key, sizeof key, "%s/key.pem", identity);
    bool is_ready =
        gnutls_certificate_allocate_credentials(&l->credentials) == 0 &&
        gnutls_certificate_set_x509_key_file(l->credentials, cert, key, GNUTLS_X509_FMT_PEM) >= 0 &&
        gnutls_init(&l->tls, GNUTLS_CLIENT) == 0 && gnutls_set_default_priority(l->tls) == 0 &&
        gnutls_credentials_set(l->tls, GNUTLS_CRD_CERTIFICATE, l->credentials) == 0 &&
        gnutls_alpn_set_protocols(l->tls, &protocol, 1, 0) == 0;
    if (is_ready) {
        gnutls_transport_set_int(l->tls, l->fd);
    }
    return is_ready && gnutls_handshake(l->tls) == 0;
}

/* endpoint: "127.0.0.1:2379". identity: a directory with cert.pem and key.pem; NULL: in clear. Blocks; nothing else does. */
static inline bool line_open(struct line *l, const char *endpoint, const char *identity)
{
    struct sockaddr_in to = {.sin_family = AF_INET};
    const char *colon = strrchr(endpoint, ':');
    char host[64];
    int one = 1;
    if (colon == NULL) {
        return false;
    }
    (void)snprintf(host, sizeof(host), "%.*s", (int)(colon - endpoint), endpoint);
    to.sin_port = htons((uint16_t)strtoul(colon + 1, NULL, 10));
    *l = (struct line){.fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
    return l->fd >= 0 && inet_pton(AF_INET, host, &to.sin_addr) == 1 &&
           connect(l->fd, (const struct sockaddr *)&to, sizeof(to)) == 0 &&
           setsockopt(l->fd, IPPROTO_TCP, TCP_NODELAY, &one, sizeof(one)) == 0 &&
           (identity == NULL || line_greet(l, identity)) && fcntl(l->fd, F_SETFL, O_NONBLOCK) == 0;
}

static inline ssize_t line_result(ssize_t n)
{
    errno = n == GNUTLS_E_AGAIN ? EAGAIN : EPROTO;
    return n < 0 ? -1 : n;
}

/* As send() and recv(). */
static inline ssize_t line_send(struct line *l, const void *data, size_t n)
{
    return l->tls == NULL ? send(l->fd, data, n, MSG_NOSIGNAL)
                          : line_result(gnutls_record_send(l->tls, data, n));
}

static inline ssize_t line_recv(struct line *l, void *data, size_t n)
{
    return l->tls == NULL ? recv(l->fd, data, n, 0) : line_result(gnutls_record_recv(l->tls, data, n));
}

static inline void line_close(struct line *l)
{
    if (l->tls != NULL) {
        gnutls_deinit(l->tls);
        gnutls_certificate_free_credentials(l->credentials);
    }
    (void)close(l->fd);
}

#endif
