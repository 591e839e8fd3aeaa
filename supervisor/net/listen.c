#include "supervisor/net/listen.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "proto/base/check.h"
#include "supervisor/net/lookup.h"

#define EVERY_INTERFACE "0.0.0.0"
#define DEBIAN_OWN_NAME "127.0.1.1"

/* The port of the address must be 0, so that the test takes no port that is wanted. */
static bool is_own(const struct addrinfo *at)
{
    int fd = socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is_bound = fd >= 0 && bind(fd, at->ai_addr, at->ai_addrlen) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return is_bound;
}

static const struct addrinfo *first_own(const struct addrinfo *found, int family)
{
    while (found != NULL && !(found->ai_family == family && is_own(found))) {
        found = found->ai_next;
    }
    return found;
}

enum sg_err listen_resolve(struct net_address *a, char *why, size_t why_size)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    char host[LOOKUP_HOST_SIZE];

    if (!a->is_local && strcmp(a->host, NET_HOST_ANY) == 0) {
        (void)snprintf(a->host, sizeof a->host, EVERY_INTERFACE);
    }
    if (!lookup_is_needed(a)) {
        return SG_OK;
    }
    int rc = getaddrinfo(a->host, NULL, &hints, &found);
    if (rc != 0) {
        (void)snprintf(why, why_size,
                       "cannot listen on %s: the name does not resolve (%s). Check DNS or /etc/hosts.",
                       a->host, gai_strerror(rc));
        return SG_INVALID;
    }
    const struct addrinfo *own = first_own(found, AF_INET);
    own = own != NULL ? own : first_own(found, AF_INET6);
    lookup_host_text(own != NULL ? own : found, host);
    freeaddrinfo(found);
    if (own == NULL) {
        (void)snprintf(
            why, why_size,
            "cannot listen on %s: it resolves to %s, which is not an address of this machine. Correct the "
            "name, or listen on 0.0.0.0.",
            a->host, host);
        return SG_INVALID;
    }
    bool is_placeholder = strcmp(host, DEBIAN_OWN_NAME) == 0 && !net_host_is_loopback(a->host);
    (void)snprintf(a->host, sizeof a->host, "%s", is_placeholder ? EVERY_INTERFACE : host);
    return SG_OK;
}

/* Returns the socket; -1: errno says why. */
static int listen_at(const struct addrinfo *at)
{
    const int yes = 1;
    int fd = socket(at->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd >= 0 && (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) != 0 ||
                    bind(fd, at->ai_addr, at->ai_addrlen) != 0 || listen(fd, STREAM_BACKLOG) != 0)) {
        int why = errno;
        (void)close(fd);
        errno = why;
        return -1;
    }
    return fd;
}

enum sg_err listen_tcp(const char *text, int *fd, char *why, size_t why_size)
{
    struct net_address a;
    if (!net_address_parse(text, &a) || a.is_local) {
        (void)snprintf(why, why_size, "%s: expected an address of this machine and a port", text);
        return SG_INVALID;
    }
    enum sg_err err = listen_resolve(&a, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    struct addrinfo *found = lookup_numeric(&a);
    CHECK(found != NULL); /* The address is numeric by now. */
    *fd = listen_at(found);
    int problem = *fd < 0 ? errno : 0;
    freeaddrinfo(found);
    if (problem == 0) {
        return SG_OK;
    }
    (void)snprintf(why, why_size, "%s: %s", text,
                   problem == EADDRINUSE
                       ? "the address is in use. Check whether another process listens there"
                       : strerror(problem));
    return problem == EADDRINUSE ? SG_EXISTS : problem == EADDRNOTAVAIL ? SG_INVALID : SG_IO;
}

bool listen_path_is_taken(const char *path)
{
    struct stat st;
    return stat(path, &st) == 0 && !S_ISSOCK(st.st_mode);
}

void listen_remove_stale(const struct net_address *a)
{
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    if (listen_path_is_taken(a->host)) {
        return; /* The system refuses connections to any other file, too. */
    }
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return;
    }
    memcpy(to.sun_path, a->host, strlen(a->host));
    if (connect(fd, (const struct sockaddr *)&to, sizeof to) != 0 && errno == ECONNREFUSED) {
        (void)unlink(a->host);
    }
    (void)close(fd);
}
