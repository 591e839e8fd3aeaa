/* A client written against the header of 0.1.0, whose structures have no struct_size. Do not modernize it.
 *
 * usage: program ADDRESSES ABA ID      Pays ID-1 and ID-2. Exits with 3 if it must be run again. */
#include <shardgate/client.h>
#include <stdio.h>
#include <string.h>

static int pay(struct shardgate_client *client, const char *aba, const char *id)
{
    char ids[3][64];
    struct shardgate_transfer transfers[3];
    struct shardgate_result results[3];
    struct shardgate_error error;

    /* 0.1.0 asks for no initialization of what the library fills in. */
    memset(results, 0x5a, sizeof results);
    memset(&error, 0x5a, sizeof error);
    for (int i = 0; i < 3; i++) {
        (void)snprintf(ids[i], sizeof ids[i], "%s-%d", id, i + 1);
        transfers[i] = (struct shardgate_transfer){.id = ids[i],
                                                   .routing_number = aba,
                                                   .originator = "acme",
                                                   .sec = "PPD",
                                                   .entry_description = "SALARY",
                                                   .side = "credit",
                                                   .account_type = "checking",
                                                   .rdfi = i < 2 ? "091000019" : "091000018",
                                                   .account = "123456789",
                                                   .amount_cents = 501 + i,
                                                   .name = "Goldie Locks",
                                                   .individual_id = ids[i]};
    }
    int err = shardgate_client_submit(client, transfers, 3, results, &error);
    printf("submit: %d, error %d\n", err, error.code);
    for (int i = 0; i < 3 && err == SHARDGATE_OK; i++) {
        printf("%s: outcome %d, %s index, %s reason\n", ids[i], results[i].outcome,
               results[i].index > 0 ? "an" : "no", results[i].reason[0] != '\0' ? "a" : "no");
    }
    return err;
}

static int ask(struct shardgate_client *client, const char *aba)
{
    const struct shardgate_arg limit = {"limit", "1"};
    struct shardgate_error error = {0};
    char *json = NULL;

    int err = shardgate_client_query(client, "shards show", "091000019", NULL, 0, &json, NULL, NULL, &error);
    printf("unknown shard: %d, error %d, %s text\n", err, error.code, error.text[0] != '\0' ? "a" : "no");
    err = shardgate_client_query(client, "transfers list", aba, &limit, 1, &json, NULL, NULL, &error);
    printf("list: %d, %s\n", err, json != NULL && strstr(json, "\"transfers\"") != NULL ? "JSON" : "nothing");
    shardgate_free(json);
    return err;
}

int main(int argc, char **argv)
{
    struct shardgate_client *client = NULL;
    struct shardgate_error error = {0};

    if (argc != 4 || shardgate_client_new(argv[1], &client, &error) != SHARDGATE_OK) {
        (void)fprintf(stderr, "usage: program ADDRESSES ABA ID\n%s\n", error.text);
        return 2;
    }
    shardgate_client_set_timeout_ms(client, 10000);
    int err = pay(client, argv[2], argv[3]);
    err = err != SHARDGATE_OK ? err : ask(client, argv[2]);
    shardgate_client_free(client);
    if (err != SHARDGATE_OK) {
        (void)fprintf(stderr, "%s\n", shardgate_err_text(err));
    }
    return err == SHARDGATE_OK ? 0 : err >= SHARDGATE_NOTLEADER ? 3 : 1;
}
