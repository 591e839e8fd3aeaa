/* A client written against the header of 0.2.0. Do not modernize it.
 *
 * usage: program ADDRESSES ABA ID      Pays ID-1 and ID-2. Exits with 3 if it must be run again. */
#include <shardgate/client.h>
#include <stdio.h>
#include <string.h>

static int pay(struct shardgate_client *client, const char *aba, const char *id)
{
    char ids[3][64];
    struct shardgate_transfer transfers[3] = {SHARDGATE_TRANSFER_INIT};
    struct shardgate_result results[3] = {SHARDGATE_RESULT_INIT};
    struct shardgate_error error = SHARDGATE_ERROR_INIT;

    for (int i = 0; i < 3; i++) {
        struct shardgate_transfer *t = &transfers[i];
        (void)snprintf(ids[i], sizeof ids[i], "%s-%d", id, i + 1);
        t->id = t->individual_id = ids[i];
        t->routing_number = aba;
        t->originator = "acme";
        t->sec = "PPD";
        t->entry_description = "SALARY";
        t->side = "credit";
        t->account_type = "checking";
        t->rdfi = i < 2 ? "091000019" : "091000018";
        t->account = "123456789";
        t->amount_cents = 501 + i;
        t->name = "Goldie Locks";
        t->traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-00"; /* The last member. */
    }
    int err = shardgate_client_submit(client, transfers, 3, results, &error);
    printf("submit: %d, error %d\n", err, error.code);
    for (int i = 0; i < 3 && err == SHARDGATE_OK; i++) {
        const struct shardgate_result *r = &results[i];
        printf("%s: outcome %d, %s index, held %d, window '%s', stream '%s'\n", ids[i], r->outcome,
               r->index > 0 ? "an" : "no", r->held, r->window, r->stream);
    }
    return err;
}

int main(int argc, char **argv)
{
    const struct shardgate_arg stale = {"stale", "true"};
    const struct shardgate_tls incomplete = SHARDGATE_TLS_INIT;
    struct shardgate_client *client = NULL;
    struct shardgate_error error = SHARDGATE_ERROR_INIT;
    char *json = NULL;

    if (argc != 4 || shardgate_version_number() < 200) {
        (void)fprintf(stderr, "usage: program ADDRESSES ABA ID (library %s)\n", shardgate_version());
        return 2;
    }
    printf("TLS without files: %d\n", shardgate_client_new_tls(argv[1], &incomplete, &client, &error));
    int err = shardgate_client_new_tls(argv[1], NULL, &client, &error);
    err = err != SHARDGATE_OK ? err : pay(client, argv[2], argv[3]);
    if (err == SHARDGATE_OK) {
        err = shardgate_client_query(client, "shards show", argv[2], &stale, 1, &json, NULL, NULL, &error);
        printf("show: %d, %s\n", err,
               json != NULL && strstr(json, "\"pending\"") != NULL ? "JSON" : "nothing");
    }
    shardgate_free(json);
    shardgate_client_free(client);
    if (err != SHARDGATE_OK) {
        (void)fprintf(stderr, "%s: %s\n", shardgate_err_text(err), error.text);
    }
    return err == SHARDGATE_OK ? 0 : err >= SHARDGATE_NOTLEADER ? 3 : 1;
}
