#include "supervisor/webhooks/http_line.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include <curl/curl.h>

#include "proto/base/mem.h"
#include "supervisor/banks/common/curl_library.h"

struct http_line {
    CURL *curl;
    char error[CURL_ERROR_SIZE];
    /* Of the request at hand: */
    const struct networks *allowed;
    struct http_reply *reply;
    bool is_too_large;
};

#define SET(l, option, value)                                           \
    do {                                                                \
        CURLcode set_code = curl_easy_setopt((l)->curl, option, value); \
        CHECK(set_code == CURLE_OK);                                    \
    } while (0)

/* What is allowed is asked of the very address that is connected to: a name may lead elsewhere from one look to the
 * next. */
static curl_socket_t on_socket(void *arg, curlsocktype purpose, struct curl_sockaddr *to)
{
    struct http_line *l = arg;
    char address[INET6_ADDRSTRLEN] = "?";
    (void)purpose;
    if (l->allowed == NULL || networks_hold(l->allowed, &to->addr)) {
        return socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
    }
    (void)getnameinfo(&to->addr, (socklen_t)to->addrlen, address, sizeof address, NULL, 0, NI_NUMERICHOST);
    (void)snprintf(l->reply->why, sizeof l->reply->why,
                   "the server's address %s is not in this node's allowed_addresses. Add it in the node "
                   "file, or correct the URL",
                   address);
    return CURL_SOCKET_BAD;
}

static size_t on_body(char *p, size_t size, size_t count, void *arg)
{
    struct http_line *l = arg;
    size_t n = size * count;
    l->is_too_large = l->reply->body.n + n > POST_REPLY_MAX_BYTES;
    if (l->is_too_large) {
        return 0;
    }
    bytes_append(&l->reply->body, p, n);
    return n;
}

struct http_line *http_line_new(void)
{
    curl_library_prepare();
    struct http_line *l = mem_zalloc(1, sizeof *l);
    l->curl = curl_easy_init();
    mem_require(l->curl != NULL);
    SET(l, CURLOPT_NOSIGNAL, 1L);
    SET(l, CURLOPT_PROXY, "");
    SET(l, CURLOPT_PROTOCOLS_STR, "http,https");
    SET(l, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
    SET(l, CURLOPT_ERRORBUFFER, l->error);
    SET(l, CURLOPT_OPENSOCKETFUNCTION, on_socket);
    SET(l, CURLOPT_OPENSOCKETDATA, l);
    SET(l, CURLOPT_WRITEFUNCTION, on_body);
    SET(l, CURLOPT_WRITEDATA, l);
    return l;
}

void http_line_free(struct http_line *l)
{
    if (l != NULL) {
        curl_easy_cleanup(l->curl);
        mem_free(l);
    }
}

static void note_error(struct http_line *l, CURLcode code)
{
    char *why = l->reply->why;
    if (why[0] != '\0') {
        return;
    }
    (void)snprintf(why, sizeof l->reply->why, "%.180s",
                   l->is_too_large ? "the webhook receiver's response is too large for this node to accept"
                   : l->error[0] != '\0' ? l->error
                                         : curl_easy_strerror(code));
    for (char *p = why; *p != '\0'; p++) {
        *p = *p >= ' ' && *p <= '~' ? *p : '?';
    }
}

/* Sets both places that libcurl takes authorities from: the handle keeps those of the request before. */
static void trust(struct http_line *l, const char *ca)
{
    char *system_file = NULL;
    char *system_dir = NULL;
    CHECK(curl_easy_getinfo(l->curl, CURLINFO_CAINFO, &system_file) == CURLE_OK);
    CHECK(curl_easy_getinfo(l->curl, CURLINFO_CAPATH, &system_dir) == CURLE_OK);
    SET(l, CURLOPT_CAINFO, ca != NULL ? ca : system_file);
    SET(l, CURLOPT_CAPATH, ca != NULL ? NULL : system_dir);
}

/* libcurl reads both forms of the header: seconds, and a date. */
static uint32_t retry_after_ms(struct http_line *l)
{
    curl_off_t seconds = 0;
    CHECK(curl_easy_getinfo(l->curl, CURLINFO_RETRY_AFTER, &seconds) == CURLE_OK);
    seconds = seconds < POST_RETRY_AFTER_MAX_S ? seconds : POST_RETRY_AFTER_MAX_S;
    return seconds > 0 ? (uint32_t)(seconds * 1000) : 0;
}

void http_line_post(struct http_line *l, const struct http_ask *ask, struct http_reply *out)
{
    struct curl_slist *headers = NULL;
    long status = 0;
    for (size_t i = 0; i < ask->headers_count; i++) {
        headers = curl_slist_append(headers, ask->headers[i]);
    }
    headers = curl_slist_append(headers, "Expect:"); /* It would wait for a word in between. */
    *out = (struct http_reply){.status = 0};
    l->allowed = ask->allowed;
    l->reply = out;
    l->is_too_large = false;
    l->error[0] = '\0';
    SET(l, CURLOPT_URL, ask->url);
    SET(l, CURLOPT_HTTPHEADER, headers);
    SET(l, CURLOPT_POSTFIELDS, (const char *)ask->body.p);
    SET(l, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)ask->body.n);
    SET(l, CURLOPT_TIMEOUT_MS, (long)ask->timeout_ms);
    trust(l, ask->ca);
    CURLcode code = curl_easy_perform(l->curl);
    if (code == CURLE_OK) {
        (void)curl_easy_getinfo(l->curl, CURLINFO_RESPONSE_CODE, &status);
        out->status = (unsigned)status;
        out->retry_after_ms = retry_after_ms(l);
    } else {
        note_error(l, code);
    }
    SET(l, CURLOPT_HTTPHEADER, NULL);
    curl_slist_free_all(headers);
    l->reply = NULL;
}
