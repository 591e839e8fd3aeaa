/* --key-file: the key-encryption key, for verbs that read or write backups. */
#include "proto/base/keyring.h"
#include "supervisor/cli/verbs.h"
#include "supervisor/config/key_file.h"

#define WHY_SIZE 512

enum cli_exit cli_take_key(const struct cli *c, struct keyring **keys)
{
    const char *path = c->args.option[OPTION_KEY_FILE];
    uint8_t secret[KEY_SIZE];
    char why[WHY_SIZE];
    *keys = NULL;
    if (path == NULL) {
        return CLI_DONE;
    }
    enum sg_err err = key_file_read(path, secret, why, sizeof why);
    if (err != SG_OK) {
        return cli_fail_as(c, err, "%s", why);
    }
    *keys = keyring_new();
    keyring_add(*keys, KEY_OUTER, secret);
    keyring_wipe(secret, sizeof secret);
    return CLI_DONE;
}
