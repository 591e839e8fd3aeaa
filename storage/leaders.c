/* Keys:
 *
 *   KV_META  't' group(8)  ->  for each change: term(8) time_ms(8) leader(4) from(4) cause(1) */
#include "storage/leaders.h"

#include <string.h>

#define CHANGE_SIZE 25

static const char *const cause_names[LEADER_CAUSES] = {
    [LEADER_UNKNOWN] = "unknown",   [LEADER_STARTUP] = "startup",
    [LEADER_TIMEOUT] = "timeout",   [LEADER_DISCONNECTED] = "disconnected",
    [LEADER_HANDOVER] = "handover", [LEADER_SHUTDOWN] = "shutdown",
    [LEADER_DRAINED] = "drained",   [LEADER_OPERATOR] = "operator",
    [LEADER_PINNED] = "pinned",     [LEADER_PREFERRED] = "preferred",
    [LEADER_SPREAD] = "spread",     [LEADER_LANE] = "lane",
    [LEADER_SLOW] = "slow",         [LEADER_CLOCK] = "clock",
    [LEADER_KEY] = "key",           [LEADER_ENDPOINT] = "endpoint",
    [LEADER_SPACE] = "space",
};

const char *leader_cause_name(enum leader_cause cause)
{
    CHECK((unsigned)cause < LEADER_CAUSES);
    return cause_names[cause];
}

enum leader_cause leader_cause_named(struct span name)
{
    for (enum leader_cause cause = LEADER_UNKNOWN; cause < LEADER_CAUSES; cause++) {
        if (span_is(name, cause_names[cause])) {
            return cause;
        }
    }
    return LEADER_UNKNOWN;
}

void leaders_add(struct leaders *all, const struct leader_change *change)
{
    size_t at = 0;
    while (at < all->count && all->changes[at].term > change->term) {
        at++;
    }
    if (at < all->count && all->changes[at].term == change->term) {
        const struct leader_change *old = &all->changes[at];
        if (change->cause > old->cause || (change->cause == old->cause && change->time_ms < old->time_ms)) {
            all->changes[at] = *change;
        }
    } else if (at < LEADERS_KEPT) {
        all->count += all->count < LEADERS_KEPT;
        memmove(all->changes + at + 1, all->changes + at, (all->count - at - 1) * sizeof *change);
        all->changes[at] = *change;
    }
}

static struct span key_of(uint64_t group, uint8_t key[9])
{
    key[0] = 't';
    be64_put(key + 1, group);
    return span_of(key, 9);
}

enum sg_err leaders_read(struct kv *kv, struct kv_txn *txn, uint64_t group, struct leaders *all)
{
    uint8_t key[9];
    struct span value;
    enum sg_err err = kv_get(kv, txn, KV_META, key_of(group, key), &value);

    if (err != SG_OK) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    if (value.n % CHANGE_SIZE != 0) {
        return kv_corrupt(kv, KV_META, key_of(group, key),
                          "the stored history of the shard's leaders is damaged: it has the wrong size");
    }
    for (size_t at = 0; at < value.n; at += CHANGE_SIZE) {
        const uint8_t *p = value.p + at;
        leaders_add(all, &(struct leader_change){.term = be64_get(p),
                                                 .time_ms = (int64_t)be64_get(p + 8),
                                                 .leader = be32_get(p + 16),
                                                 .from = be32_get(p + 20),
                                                 .cause = p[24] < LEADER_CAUSES ? (enum leader_cause)p[24]
                                                                                : LEADER_UNKNOWN});
    }
    return SG_OK;
}

enum sg_err leaders_put(struct kv *kv, struct kv_txn *txn, uint64_t group, const struct leaders *all)
{
    uint8_t key[9];
    uint8_t value[LEADERS_KEPT * CHANGE_SIZE] = {0};

    for (size_t i = 0; i < all->count; i++) {
        const struct leader_change *c = &all->changes[i];
        uint8_t *p = value + i * CHANGE_SIZE;
        be64_put(p, c->term);
        be64_put(p + 8, (uint64_t)c->time_ms);
        be32_put(p + 16, c->leader);
        be32_put(p + 20, c->from);
        p[24] = (uint8_t)c->cause;
    }
    return kv_put(kv, txn, KV_META, key_of(group, key), span_of(value, all->count * CHANGE_SIZE));
}
