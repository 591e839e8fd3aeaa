/* Files to an SFTP server, over the requests that an upload makes, without a cluster around them:
 *
 *   sftp_put PORT USER HOST_KEY DIR CONNECTIONS FILES BYTES
 *
 * DIR has the secret "key", and staging and inbox. Prints the seconds from the first login to the last file. */
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "proto/base/mem.h"
#include "supervisor/banks/sftp/sftp.h"
#include "supervisor/banks/common/tcp_connect.h"

#define WITNESS "which file, which attempt\n"

struct bench {
    struct endpoint_settings endpoint;
    struct bank_node node;
    struct span data;
    struct sha256 sha256;
    unsigned files;
    atomic_uint next;
};

static void ask(const struct bench *b, void **session, struct bank_request *r, enum bank_answer wanted)
{
    r->endpoint = &b->endpoint;
    sftp_execute(r, session, &b->node);
    if (r->answer != wanted) {
        (void)fprintf(stderr, "sftp_put: request %d: %s: %s\n", (int)r->op, bank_answer_name(r->answer),
                      r->text);
        exit(1);
    }
}

static void name_it(char *out, unsigned file, const char *suffix)
{
    (void)snprintf(out, BANK_NAME_SIZE, "%u.%s", file, suffix);
}

/* As shard/upload: W, T, both looks, the rename, the flush, T, D and W. */
static void deliver(const struct bench *b, void **session, unsigned file)
{
    struct bank_request w = {.op = BANK_CREATE, .place = BANK_STAGING, .data = span_str(WITNESS)};
    struct bank_request t = {.op = BANK_CREATE,
                             .place = BANK_STAGING,
                             .data = b->data,
                             .sha256 = b->sha256,
                             .to_place = BANK_DROP};
    struct bank_request f = {.op = BANK_STAT, .place = BANK_DROP};
    struct bank_request d = {.op = BANK_STAT, .place = BANK_STAGING};
    name_it(w.name, file, "wit");
    name_it(t.name, file, "part");
    name_it(t.to_name, file, "ach");
    name_it(f.name, file, "ach");
    name_it(d.name, file, "dead");
    ask(b, session, &w, BANK_OK);
    ask(b, session, &t, BANK_OK);
    ask(b, session, &f, BANK_ABSENT);
    t.op = BANK_STAT;
    ask(b, session, &t, BANK_OK);
    t.op = BANK_RENAME;
    ask(b, session, &t, BANK_OK);
    t.op = BANK_SYNC;
    ask(b, session, &t, BANK_OK);
    t.op = BANK_STAT;
    ask(b, session, &t, BANK_ABSENT);
    ask(b, session, &d, BANK_ABSENT);
    w.op = BANK_STAT;
    ask(b, session, &w, BANK_OK);
}

static void *work(void *arg)
{
    struct bench *b = arg;
    void *session = NULL;
    for (unsigned file = atomic_fetch_add(&b->next, 1); file < b->files;
         file = atomic_fetch_add(&b->next, 1)) {
        deliver(b, &session, file);
    }
    if (session != NULL) {
        sftp_hang_up(session);
    }
    return NULL;
}

int main(int argc, char **argv)
{
    pthread_t threads[BANK_WORKERS];
    char staging[256], drop[256];
    if (argc != 8) {
        (void)fputs("usage: sftp_put PORT USER HOST_KEY DIR CONNECTIONS FILES BYTES\n", stderr);
        return 2;
    }
    unsigned connections = (unsigned)strtoul(argv[5], NULL, 10);
    size_t bytes = strtoul(argv[7], NULL, 10);
    struct auth_settings auth = {.kind = AUTH_KEY, .secret = span_str("key")};
    struct span host_key = span_str(argv[3]);
    uint8_t *data = mem_alloc(bytes);
    memset(data, 'x', bytes);
    (void)snprintf(staging, sizeof staging, "%s/staging", argv[4]);
    (void)snprintf(drop, sizeof drop, "%s/inbox", argv[4]);
    struct bench b = {.node = {.name = "n1", .secrets_dir = argv[4]},
                      .data = span_of(data, bytes),
                      .files = (unsigned)strtoul(argv[6], NULL, 10)};
    b.endpoint = (struct endpoint_settings){.kind = ENDPOINT_SFTP,
                                            .staging_dir = span_str(staging),
                                            .drop_dir = span_str(drop),
                                            .confirm = CONFIRM_SIZE,
                                            .sftp = {.host = span_str("127.0.0.1"),
                                                     .port = (uint32_t)strtoul(argv[1], NULL, 10),
                                                     .user = span_str(argv[2]),
                                                     .auth = &auth,
                                                     .auth_count = 1,
                                                     .host_keys = &host_key,
                                                     .host_keys_count = 1,
                                                     .connect_timeout_ms = BANK_TIMEOUT_MAX_MS,
                                                     .request_timeout_ms = BANK_TIMEOUT_MAX_MS,
                                                     .connections = connections}};
    CHECK(connections >= 1);
    CHECK(connections <= BANK_WORKERS);
    hash_init();
    b.sha256 = sha256_of(b.data);
    uint64_t begun_ms = tcp_now_ms();
    for (unsigned i = 0; i < connections; i++) {
        CHECK(pthread_create(&threads[i], NULL, work, &b) == 0);
    }
    for (unsigned i = 0; i < connections; i++) {
        CHECK(pthread_join(threads[i], NULL) == 0);
    }
    (void)printf("%.3f\n", (double)(tcp_now_ms() - begun_ms) / 1000);
    mem_free(data);
    return 0;
}
