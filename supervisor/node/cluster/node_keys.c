#include "supervisor/node/cluster/node_keys.h"

#include <inttypes.h>
#include <stdio.h>

#include "supervisor/node/node_impl.h"
#include "supervisor/node/cluster/upgrade.h"

void node_keys_load(struct node *n)
{
    struct log_scope scope = node_scope(n);
    uint32_t before = keyring_wanted(n->keys);
    uint32_t foreign = catalog_keys_open(n->model, n->keys);
    if (keyring_wanted(n->keys) == before) {
        return;
    }
    if (foreign != 0) {
        LOG(KEY_NOT_OPENED, &scope,
            "key=%" PRIu32 " why=\"this node's key-encryption key cannot decrypt it\" remedy=\"give this "
            "node the same key as the others (key_file or key_command) and restart it\"",
            foreign);
    }
    node_keys_judge(n);
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        lane_keys(&n->lanes[i]);
    }
}

/* --- What the nodes have -------------------------------------------------------------- */

static bool has_newest(const struct node *n, uint64_t id)
{
    uint32_t wanted = keyring_wanted(n->keys);
    return wanted == 0 ||
           (id == n->self->id ? keyring_has(n->keys, wanted) : n->members[id - 1].status.key >= wanted);
}

void node_keys_judge(struct node *n)
{
    uint32_t keyless = 0;
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        keyless |= has_newest(n, id) ? 0 : 1u << (id - 1);
    }
    atomic_store(&n->keyless, keyless);
}

void node_keys_tell(const struct node *n, struct message_node_status *status)
{
    uint32_t wanted = keyring_wanted(n->keys);
    status->key = wanted != 0 && keyring_has(n->keys, wanted) ? wanted : 0;
    status->key_check = keyring_check(n->keys);
    status->keyed = wanted;
    for (size_t i = 0; i < n->options.lanes_count; i++) {
        uint32_t keyed = atomic_load(&n->lanes[i].keyed);
        status->keyed = keyed < status->keyed ? keyed : status->keyed;
        status->rekey_left += atomic_load(&n->lanes[i].rekey_left);
    }
}

static bool is_heard(const struct node *n, uint64_t id)
{
    return id == n->self->id || (n->members[id - 1].has_status && member_is_alive(n, id));
}

static uint64_t check_of(const struct node *n, uint64_t id)
{
    return id == n->self->id ? keyring_check(n->keys) : n->members[id - 1].status.key_check;
}

/* Before the first key there is one key-encryption key, or nothing is encrypted: the first node that has
 * one says which. NULL: this node has the same, or nobody has any. */
static const char *differs_from(const struct node *n, uint64_t id)
{
    for (uint64_t first = node_after(n, 0); first != 0; first = node_after(n, first)) {
        if (is_heard(n, first) && check_of(n, first) != 0) {
            return check_of(n, id) != check_of(n, first) ? n->founders[first - 1].name : NULL;
        }
    }
    return NULL;
}

void node_keys_trouble(const struct node *n, uint64_t id, char *text, size_t text_size)
{
    text[0] = '\0';
    if (!is_heard(n, id)) {
        return;
    }
    uint64_t check = check_of(n, id);
    if (keyring_wanted(n->keys) == 0) {
        const char *other = differs_from(n, id);
        if (other != NULL) {
            (void)snprintf(text, text_size,
                           "the node has %s key-encryption key, and %s has one. Payments are encrypted only "
                           "when a majority of nodes share a key. Give it the key of %s (key_file or "
                           "key_command) and restart it",
                           check == 0 ? "no" : "another", other, other);
        }
        return;
    }
    if (has_newest(n, id)) {
        return;
    }
    (void)snprintf(text, text_size,
                   "the node %s. It replicates and votes, but cannot lead shards or store files. Give it the "
                   "same key as the other nodes (key_file or key_command) and restart it",
                   check == 0 ? "has no key-encryption key" : "has the wrong key-encryption key");
}

/* --- Changes ------------------------------------------------------------------------------ */

static struct catalog_change change_of(uint32_t number, struct bytes *key, struct arena *a)
{
    struct catalog_change c = {.kind = CATALOG_KEY,
                               .name = span_str(arena_printf(a, "%" PRIu32, number)),
                               .encoded = arena_dup(a, span_bytes(key))};
    bytes_release(key);
    return c;
}

bool node_keys_may_rotate(const struct node *n, char *why, size_t why_size)
{
    uint64_t own = keyring_check(n->keys);
    size_t same_count = 0;
    const char *other = "";
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        if (node_is_standby(n, id)) {
            continue; /* It could not take over. */
        }
        bool is_same = id == n->self->id || (is_heard(n, id) && check_of(n, id) == own);
        same_count += is_same ? 1 : 0;
        other = is_same ? other : n->founders[id - 1].name;
    }
    why[0] = '\0';
    if (n->model->level.level < LEVEL_CIPHER) {
        (void)snprintf(why, why_size,
                       "encrypting payments needs format version %u of Shardgate's data, but the cluster is "
                       "at version %u. Run 'shardgate upgrade status'",
                       LEVEL_CIPHER, n->model->level.level);
    } else if (own == 0) {
        (void)snprintf(why, why_size,
                       "node %s leads the catalog, so it creates the encryption keys, but it has no "
                       "key-encryption key. Set key_file on every node, and restart the nodes one at a time",
                       n->self->name);
    } else if (same_count <= node_members_count(n) / 2) {
        (void)snprintf(why, why_size,
                       "only %zu of %zu nodes are known to have the key-encryption key of %s, and a majority "
                       "must have it. Check that %s is up and has that key",
                       same_count, node_members_count(n), n->self->name, other);
    } else if (catalog_keys_newest(n->model) >= KEYS_MAX) {
        (void)snprintf(why, why_size,
                       "the cluster has reached its lifetime limit of %d keys, so the encryption key cannot "
                       "be rotated again",
                       KEYS_MAX);
    }
    return why[0] == '\0';
}

struct catalog_change node_keys_next(const struct node *n, struct arena *a)
{
    uint32_t number = catalog_keys_newest(n->model) + 1;
    int64_t now_ms = loop_wall_ms(n->lanes[0].loop);
    struct bytes once = BYTES_NONE;
    struct bytes key = BYTES_NONE;
    /* Clusters that share a key-encryption key, and one that is founded anew, get others. */
    bytes_printf(&once, "%s %" PRIu32 " %" PRIu64 " %" PRId64 " ", n->cluster, number, n->model->version,
                 now_ms);
    bytes_append(&once, &n->identity, sizeof n->identity);
    catalog_key_make(n->keys, number, span_bytes(&once), now_ms > 0 ? now_ms : 1, &key);
    bytes_release(&once);
    return change_of(number, &key, a);
}

enum sg_err node_keys_may_retire(const struct node *n, char *why, size_t why_size)
{
    uint32_t newest = keyring_wanted(n->keys);
    struct message_node_status own = {.started_ms = 0};
    node_keys_tell(n, &own);
    for (size_t i = 0; i < n->model->operations_count; i++) {
        const struct operation_settings *o = &n->model->operations[i];
        if (o->kind == OPERATION_RESTORE && operation_is_open(o)) {
            (void)snprintf(why, why_size,
                           "cannot retire keys yet: a shard is being restored from a backup that may need "
                           "older keys. See 'shardgate op list'");
            return SG_REFUSED;
        }
    }
    for (uint64_t id = node_after(n, 0); id != 0; id = node_after(n, id)) {
        const struct message_node_status *s = id == n->self->id ? &own : &n->members[id - 1].status;
        if (!is_heard(n, id)) {
            (void)snprintf(why, why_size,
                           "node %s is unreachable, so the keys it still needs are unknown. Start that node, "
                           "and try again",
                           n->founders[id - 1].name);
            return SG_REFUSED;
        }
        if (s->keyed != newest) {
            (void)snprintf(why, why_size,
                           "node %s has payments and files (%" PRIu64
                           " in all) that are not yet encrypted with key %u. Follow the progress with "
                           "'shardgate keys list'",
                           n->founders[id - 1].name, s->rekey_left, newest);
            return s->rekey_left > 0 ? SG_REFUSED : SG_UNAVAILABLE;
        }
    }
    return SG_OK;
}

struct catalog_change node_keys_without(const struct node *n, uint32_t number, struct arena *a)
{
    int64_t now_ms = loop_wall_ms(n->lanes[0].loop);
    struct key_settings retired = {.number = number, .retired_ms = now_ms > 0 ? now_ms : 1};
    struct bytes key = BYTES_NONE;
    for (size_t i = 0; i < n->model->keys_count; i++) {
        retired.created_ms =
            n->model->keys[i].number == number ? n->model->keys[i].created_ms : retired.created_ms;
    }
    key_settings_encode(&retired, &key);
    return change_of(number, &key, a);
}

/* Who leads the catalog makes the keys: one that has what it takes. */
static void hand_catalog_over(struct node *n)
{
    struct group_status status;
    if (!n->catalog_ready || keyring_check(n->keys) != 0) {
        return;
    }
    group_status(n->catalog, &status);
    for (size_t i = 0; i < status.replicas_count && status.transferee == 0; i++) {
        const struct group_replica *r = &status.replicas[i];
        if (r->is_voter && r->is_recent && is_heard(n, r->node) &&
            n->members[r->node - 1].status.key_check != 0 && !n->members[r->node - 1].status.leaving) {
            struct log_scope scope = node_scope(n);
            enum sg_err err = group_transfer(n->catalog, r->node);
            LOG(CATALOG_NO_KEY, &scope, "to=%s err=%s", n->founders[r->node - 1].name, sg_err_name(err));
            return;
        }
    }
}

bool node_keys_is_due(const struct node *n)
{
    char why[320];
    return n->model->keys_count == 0 && keyring_check(n->keys) != 0 &&
           node_keys_may_rotate(n, why, sizeof why);
}

void node_keys_tick(struct node *n)
{
    struct bytes command = BYTES_NONE;
    hand_catalog_over(n);
    if (!n->catalog_ready || n->catalog_registering || n->model->nodes_count == 0 || !node_keys_is_due(n)) {
        return;
    }
    struct log_scope scope = node_scope(n);
    struct arena a = ARENA_INIT;
    struct catalog_change first = node_keys_next(n, &a);
    LOG(KEY_FIRST, &scope, "key=%" PRIu32, catalog_keys_newest(n->model) + 1);
    upgrade_encode_changes(n, &first, 1, &command);
    upgrade_propose(n, &command);
    bytes_release(&command);
    arena_release(&a);
}
