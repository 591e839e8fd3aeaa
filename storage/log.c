/* Keys, integers big-endian, so that the entries of a group lie together and
 * in order:
 *
 *   KV_LOG   group(8) index(8)  ->  term(8) type(1) data
 *   KV_META  'h' group(8)       ->  term(8) voted_for(8)
 *   KV_LOG   group(8)           ->  the same, with the group's highest bit set
 *   KV_META  'm' group(8)       ->  index(8) term(8) conf_index(8) conf
 *   KV_META  'd' group(8)       ->  applied(8) why
 *   KV_META  'l' group(8)       ->  last(8) term(8) why
 *   KV_META  'o' group(8)       ->  index(8): entries before it are of an older log
 *   KV_META  'u' group(8)       ->  nothing: the log is unverified
 *   KV_META  'n' name           ->  value
 *   KV_META  'c' name           ->  a copy of it
 *   KV_META  'f' ...            see kept.c
 *   KV_META  't' group(8)       see leaders.c
 */
#include "storage/log.h"

#include <string.h>

#include "proto/base/limits.h"
#include "proto/base/logger.h"

#define ENTRY_KEY_SIZE 16
#define ENTRY_HEAD_SIZE 9
#define META_KEY_SIZE 9
#define HARD_STATE_SIZE 16
#define HARD_STATE_COPY (1ull << 63) /* Of no group: routing numbers are smaller. */
#define MARK_HEAD_SIZE 24
#define LOSS_HEAD_SIZE 16

CHECK_STATIC(ENTRY_HEAD_SIZE + ENTRY_SIZE_MAX_BYTES <= RECORD_SIZE_MAX_BYTES,
             "an entry and its head are one record");
CHECK_STATIC(1 + NAME_SIZE_MAX <= KEY_SIZE_MAX_BYTES, "a name is a key");

static struct span entry_key(uint8_t buffer[ENTRY_KEY_SIZE], uint64_t group, uint64_t index)
{
    be64_put(buffer, group);
    be64_put(buffer + 8, index);
    return span_of(buffer, ENTRY_KEY_SIZE);
}

static struct span meta_key(uint8_t buffer[META_KEY_SIZE], char kind, uint64_t group)
{
    buffer[0] = (uint8_t)kind;
    be64_put(buffer + 1, group);
    return span_of(buffer, META_KEY_SIZE);
}

static enum sg_err append_one(struct kv *kv, struct kv_txn *txn, uint64_t group,
                              const struct log_entry *entry, struct bytes *value)
{
    CHECK(entry->index > 0);
    CHECK(entry->data.n <= RECORD_SIZE_MAX_BYTES - ENTRY_HEAD_SIZE);
    uint8_t key[ENTRY_KEY_SIZE];
    bytes_clear(value);
    uint8_t *head = bytes_extend(value, ENTRY_HEAD_SIZE);
    be64_put(head, entry->term);
    head[8] = entry->type;
    bytes_append_span(value, entry->data);
    return kv_put(kv, txn, KV_LOG, entry_key(key, group, entry->index), span_bytes(value));
}

#ifdef SHARDGATE_FAULTS
static enum sg_err check_follows(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t index)
{
    struct log_bounds bounds = {1, 0};
    enum sg_err err = log_bounds(kv, txn, group, &bounds);
    if (err == SG_OK && index != bounds.last + 1) {
        uint8_t key[ENTRY_KEY_SIZE];
        return kv_corrupt(kv, KV_LOG, entry_key(key, group, bounds.last + 1),
                          "the Raft log is damaged: it has a gap before the appended entries");
    }
    return err;
}
#endif

enum sg_err log_append(struct kv *kv, struct kv_txn *txn, uint64_t group, const struct log_entry *entries,
                       size_t entries_count)
{
    enum sg_err err = SG_OK;
    if (entries_count == 0) {
        return SG_OK;
    }
#ifdef SHARDGATE_FAULTS
    err = check_follows(kv, txn, group, entries[0].index);
#endif
    struct bytes value = BYTES_NONE;
    for (size_t i = 0; i < entries_count && err == SG_OK; i++) {
        CHECK(entries[i].index == entries[0].index + i);
        err = append_one(kv, txn, group, &entries[i], &value);
    }
    bytes_release(&value);
    return err;
}

enum sg_err log_entry_put(struct kv *kv, struct kv_txn *txn, uint64_t group, const struct log_entry *entry)
{
    struct bytes value = BYTES_NONE;
    enum sg_err err = append_one(kv, txn, group, entry, &value);
    bytes_release(&value);
    return err;
}

enum sg_err log_cut(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t from, uint64_t to)
{
    for (uint64_t index = from; index <= to; index++) {
        uint8_t key[ENTRY_KEY_SIZE];
        enum sg_err err = kv_del(kv, txn, KV_LOG, entry_key(key, group, index));
        if (err != SG_OK) {
            return err;
        }
    }
    return SG_OK;
}

enum sg_err log_truncate(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t from)
{
    CHECK(from > 0);
    struct log_bounds bounds = {1, 0};
    enum sg_err err = log_bounds(kv, txn, group, &bounds);
    if (err != SG_OK) {
        return err;
    }
    return log_cut(kv, txn, group, from > bounds.first ? from : bounds.first, bounds.last);
}

/* How far the state rows go; 0 without a mark. */
static enum sg_err mark_index(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *index)
{
    struct log_mark mark = {0};
    enum sg_err err = log_mark_get(kv, txn, group, &mark);
    *index = mark.index;
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err log_trim(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t upto, size_t max,
                     size_t *removed)
{
    struct log_bounds bounds = {1, 0};
    uint64_t mark = 0;
    enum sg_err err = log_bounds(kv, txn, group, &bounds);
    if (err == SG_OK) {
        err = mark_index(kv, txn, group, &mark);
    }
    if (err != SG_OK) {
        return err;
    }
    CHECK(upto <= mark);
    uint64_t last = upto < bounds.last ? upto : bounds.last;
    uint64_t count = last >= bounds.first ? last - bounds.first + 1 : 0;
    count = count < max ? count : max;
    if (removed != NULL) {
        *removed = (size_t)count;
    }
    return log_cut(kv, txn, group, bounds.first, bounds.first + count - 1);
}

enum sg_err log_get(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t index, struct log_entry *out)
{
    uint8_t buffer[ENTRY_KEY_SIZE];
    struct span key = entry_key(buffer, group, index);
    struct span value = SPAN_NONE;
    enum sg_err err = kv_get(kv, txn, KV_LOG, key, &value);
    if (err != SG_OK) {
        return err;
    }
    if (value.n < ENTRY_HEAD_SIZE) {
        return kv_corrupt(kv, KV_LOG, key, "the stored Raft log entry is damaged: it is too short");
    }
    out->index = index;
    out->term = be64_get(value.p);
    out->type = value.p[8];
    out->data = span_of(value.p + ENTRY_HEAD_SIZE, value.n - ENTRY_HEAD_SIZE);
    return SG_OK;
}

/* Entries before *index don't count any more: their log was replaced. 0: there are none. */
static enum sg_err old_index(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *index)
{
    uint8_t buffer[META_KEY_SIZE];
    struct span key = meta_key(buffer, 'o', group);
    struct span value = SPAN_NONE;
    enum sg_err err = kv_get(kv, txn, KV_META, key, &value);
    if (err == SG_OK && value.n != 8) {
        return kv_corrupt(kv, KV_META, key, "a stored Raft log index is damaged: it has the wrong size");
    }
    *index = err == SG_OK ? be64_get(value.p) : 0;
    return err == SG_NOTFOUND ? SG_OK : err;
}

/* The first index from `from` on that has an entry, or the last of all. SG_NOTFOUND: none has. */
static enum sg_err end_index(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t from, bool last,
                             uint64_t *index)
{
    uint8_t prefix[8];
    uint8_t key[ENTRY_KEY_SIZE];
    be64_put(prefix, group);
    struct kv_cursor c;
    kv_cursor_init(&c, kv, txn, KV_LOG, span_of(prefix, sizeof(prefix)));
    if (last) {
        kv_cursor_backwards(&c);
    } else if (from > 0) {
        kv_cursor_from(&c, entry_key(key, group, from));
    }
    enum sg_err err = kv_next(&c);
    if (err == SG_OK && c.key.n != ENTRY_KEY_SIZE) {
        err = kv_corrupt(kv, KV_LOG, c.key, "the key of a stored Raft log entry is damaged");
    } else if (err == SG_OK) {
        *index = be64_get(c.key.p + 8);
        CHECK(*index > 0); /* As it was when it was put; its checksum is right. */
    }
    kv_cursor_release(&c);
    return err;
}

enum sg_err log_bounds(struct kv *kv, struct kv_txn *txn, uint64_t group, struct log_bounds *out)
{
    uint64_t from = 0;
    enum sg_err err = old_index(kv, txn, group, &from);
    if (err == SG_OK) {
        err = end_index(kv, txn, group, from, false, &out->first);
    }
    if (err == SG_OK) {
        return end_index(kv, txn, group, 0, true, &out->last);
    }
    if (err != SG_NOTFOUND) {
        return err;
    }
    err = mark_index(kv, txn, group, &out->last);
    out->first = out->last + 1;
    return err;
}

/* A group that has anything here has a term and vote here: without them it
 * would vote twice. */
static enum sg_err check_never_stored(struct kv *kv, struct kv_txn *txn, uint64_t group, struct span key)
{
    uint64_t first;
    struct log_mark mark;
    enum sg_err err = end_index(kv, txn, group, 0, false, &first);
    if (err == SG_NOTFOUND) {
        err = log_mark_get(kv, txn, group, &mark);
    }
    return err == SG_OK ? kv_corrupt(kv, KV_META, key,
                                     "the Raft term and vote record is missing although the log exists")
                        : err;
}

enum sg_err log_hard_state_get(struct kv *kv, struct kv_txn *txn, uint64_t group, struct log_hard_state *out)
{
    uint8_t buffer[META_KEY_SIZE];
    struct span key = meta_key(buffer, 'h', group);
    struct span value = SPAN_NONE;
    enum sg_err err = kv_get(kv, txn, KV_META, key, &value);
    if (err != SG_OK) {
        return err == SG_NOTFOUND ? check_never_stored(kv, txn, group, key) : err;
    }
    if (value.n != HARD_STATE_SIZE) {
        return kv_corrupt(kv, KV_META, key,
                          "the Raft term and vote record is damaged: it has the wrong size");
    }
    *out = (struct log_hard_state){.term = be64_get(value.p), .voted_for = be64_get(value.p + 8)};
    return SG_OK;
}

static struct span copy_key(uint8_t buffer[8], uint64_t group)
{
    be64_put(buffer, group | HARD_STATE_COPY);
    return span_of(buffer, 8);
}

enum sg_err log_hard_state_put(struct kv *kv, struct kv_txn *txn, uint64_t group, struct log_hard_state hs)
{
    uint8_t key[META_KEY_SIZE];
    uint8_t value[HARD_STATE_SIZE];
    be64_put(value, hs.term);
    be64_put(value + 8, hs.voted_for);
    enum sg_err err = kv_put(kv, txn, KV_META, meta_key(key, 'h', group), span_of(value, sizeof(value)));
    return err == SG_OK ? kv_put(kv, txn, KV_LOG, copy_key(key, group), span_of(value, sizeof(value))) : err;
}

/* Both records are written and removed in one transaction, so a sound copy is as new as the record was. */
static enum sg_err repair_from_copy(struct kv *kv, struct kv_txn *txn, struct span key, struct span copy)
{
    if (key.n != 8 || copy.n != HARD_STATE_SIZE) {
        return SG_OK;
    }
    uint64_t group = be64_get(key.p) & ~HARD_STATE_COPY;
    uint8_t value[HARD_STATE_SIZE];
    memcpy(value, copy.p, sizeof(value));
    struct log_hard_state stored;
    enum sg_err err = log_hard_state_get(kv, txn, group, &stored);
    if (err != SG_CORRUPT) {
        return err == SG_NOTFOUND ? SG_OK : err;
    }
    const struct log_scope scope = {.group = (uint32_t)group, .has_group = 1};
    LOG(REPLICA_VOTE_REPAIRED, &scope, "store=%s", kv->name);
    uint8_t buffer[META_KEY_SIZE];
    return kv_put(kv, txn, KV_META, meta_key(buffer, 'h', group), span_of(value, sizeof(value)));
}

/* Walk the copies, because a record with a damaged key is not found under its group. */
static enum sg_err repair_from_copies(struct kv *kv, struct kv_txn *txn)
{
    static const uint8_t prefix[1] = {HARD_STATE_COPY >> 56};
    struct kv_cursor c;
    enum sg_err err;
    kv_cursor_init(&c, kv, txn, KV_LOG, span_of(prefix, sizeof(prefix)));
    while ((err = kv_next(&c)) == SG_OK || (err == SG_CORRUPT && c.key.n > 0)) {
        err = err == SG_OK ? repair_from_copy(kv, txn, c.key, c.value) : SG_OK;
        if (err != SG_OK) {
            break;
        }
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND || err == SG_CORRUPT ? SG_OK
                                                   : err; /* Whoever opens a group reports its damage. */
}

enum sg_err log_hard_states_keep(struct kv *kv, struct kv_txn *txn)
{
    struct bytes groups = BYTES_NONE;
    enum sg_err err = repair_from_copies(kv, txn);
    err = err == SG_OK ? log_groups(kv, txn, &groups) : err;
    for (size_t i = 0; err == SG_OK && i < groups.n; i += sizeof(uint64_t)) {
        uint8_t key[META_KEY_SIZE];
        uint64_t group;
        struct span copy = SPAN_NONE;
        struct log_hard_state hs = {.term = 0};
        memcpy(&group, groups.p + i, sizeof(group));
        err = log_hard_state_get(kv, txn, group, &hs);
        if (err != SG_OK) {
            err = err == SG_CORRUPT ? SG_OK : err; /* Whoever opens the group says so. */
            continue;
        }
        err = kv_get(kv, txn, KV_LOG, copy_key(key, group), &copy);
        if (err == SG_NOTFOUND || err == SG_CORRUPT ||
            (err == SG_OK && (copy.n != HARD_STATE_SIZE || be64_get(copy.p) != hs.term ||
                              be64_get(copy.p + 8) != hs.voted_for))) {
            err = log_hard_state_put(kv, txn, group, hs);
        }
    }
    bytes_release(&groups);
    return err;
}

enum sg_err log_mark_get(struct kv *kv, struct kv_txn *txn, uint64_t group, struct log_mark *out)
{
    uint8_t buffer[META_KEY_SIZE];
    struct span key = meta_key(buffer, 'm', group);
    struct span value = SPAN_NONE;
    enum sg_err err = kv_get(kv, txn, KV_META, key, &value);
    if (err != SG_OK) {
        return err;
    }
    if (value.n < MARK_HEAD_SIZE) {
        return kv_corrupt(kv, KV_META, key,
                          "the stored position of the last snapshot is damaged: it is too short");
    }
    out->index = be64_get(value.p);
    out->term = be64_get(value.p + 8);
    out->conf_index = be64_get(value.p + 16);
    out->conf = span_of(value.p + MARK_HEAD_SIZE, value.n - MARK_HEAD_SIZE);
    return SG_OK;
}

enum sg_err log_mark_put(struct kv *kv, struct kv_txn *txn, uint64_t group, const struct log_mark *mark)
{
    CHECK(mark->conf_index <= mark->index);
    uint8_t key[META_KEY_SIZE];
    struct bytes value = BYTES_NONE;
    uint8_t *head = bytes_extend(&value, MARK_HEAD_SIZE);
    be64_put(head, mark->index);
    be64_put(head + 8, mark->term);
    be64_put(head + 16, mark->conf_index);
    bytes_append_span(&value, mark->conf);
    enum sg_err err = kv_put(kv, txn, KV_META, meta_key(key, 'm', group), span_bytes(&value));
    bytes_release(&value);
    return err;
}

/* --- A log that is replaced ----------------------------------------------------------------- */

enum sg_err log_replace(struct kv *kv, struct kv_txn *txn, uint64_t group, const struct log_mark *mark)
{
    struct log_bounds bounds = {1, 0};
    uint8_t key[META_KEY_SIZE];
    uint8_t value[8];
    enum sg_err err = log_truncate(kv, txn, group, mark->index + 1);
    if (err == SG_OK) {
        err = log_bounds(kv, txn, group, &bounds);
    }
    if (err == SG_OK && bounds.first <= bounds.last) {
        be64_put(value, mark->index + 1);
        err = kv_put(kv, txn, KV_META, meta_key(key, 'o', group), span_of(value, sizeof(value)));
    }
    return err == SG_OK ? log_mark_put(kv, txn, group, mark) : err;
}

enum sg_err log_sweep(struct kv *kv, struct kv_txn *txn, uint64_t group, size_t max, size_t max_bytes,
                      size_t *removed)
{
    struct kv_cursor c;
    uint8_t prefix[8];
    uint8_t key[META_KEY_SIZE];
    uint64_t upto = 0;
    size_t bytes = 0;
    enum sg_err err = old_index(kv, txn, group, &upto);
    *removed = 0;
    if (err != SG_OK || upto == 0) {
        return err;
    }
    be64_put(prefix, group);
    kv_cursor_init(&c, kv, txn, KV_LOG, span_of(prefix, sizeof(prefix)));
    while (*removed < max && bytes < max_bytes &&
           ((err = kv_next(&c)) == SG_OK || (err == SG_CORRUPT && c.key.n > 0))) {
        bool is_old = c.key.n != ENTRY_KEY_SIZE || be64_get(c.key.p + 8) < upto;
        bytes += c.value.n;
        err = is_old ? kv_del(kv, txn, KV_LOG, c.key) : SG_NOTFOUND;
        if (err != SG_OK) {
            break;
        }
        ++*removed;
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? kv_del(kv, txn, KV_META, meta_key(key, 'o', group)) : err;
}

enum sg_err log_has_old(struct kv *kv, struct kv_txn *txn, uint64_t group, bool *has_old)
{
    uint64_t upto = 0;
    enum sg_err err = old_index(kv, txn, group, &upto);
    *has_old = upto != 0;
    return err;
}

enum sg_err log_distrust_get(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *applied,
                             struct span *why)
{
    uint8_t buffer[META_KEY_SIZE];
    struct span key = meta_key(buffer, 'd', group);
    struct span value = SPAN_NONE;
    enum sg_err err = kv_get(kv, txn, KV_META, key, &value);
    if (err != SG_OK) {
        return err;
    }
    if (value.n < 8) {
        return kv_corrupt(
            kv, KV_META, key,
            "the stored record that says this replica is being rebuilt is damaged: it is too short");
    }
    *applied = be64_get(value.p);
    *why = span_of(value.p + 8, value.n - 8);
    return SG_OK;
}

enum sg_err log_distrust_put(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t applied,
                             struct span why)
{
    uint8_t key[META_KEY_SIZE];
    struct bytes value = BYTES_NONE;
    be64_put(bytes_extend(&value, 8), applied);
    bytes_append_span(&value, why);
    enum sg_err err = kv_put(kv, txn, KV_META, meta_key(key, 'd', group), span_bytes(&value));
    bytes_release(&value);
    return err;
}

enum sg_err log_distrust_del(struct kv *kv, struct kv_txn *txn, uint64_t group)
{
    uint8_t key[META_KEY_SIZE];
    return kv_del(kv, txn, KV_META, meta_key(key, 'd', group));
}

enum sg_err log_loss_get(struct kv *kv, struct kv_txn *txn, uint64_t group, struct log_loss *out)
{
    uint8_t buffer[META_KEY_SIZE];
    struct span key = meta_key(buffer, 'l', group);
    struct span value = SPAN_NONE;
    enum sg_err err = kv_get(kv, txn, KV_META, key, &value);
    if (err != SG_OK) {
        return err;
    }
    if (value.n < LOSS_HEAD_SIZE) {
        return kv_corrupt(
            kv, KV_META, key,
            "the stored record that says this replica lost Raft log entries is damaged: it is too short");
    }
    *out = (struct log_loss){be64_get(value.p), be64_get(value.p + 8),
                             span_of(value.p + LOSS_HEAD_SIZE, value.n - LOSS_HEAD_SIZE)};
    return SG_OK;
}

enum sg_err log_loss_put(struct kv *kv, struct kv_txn *txn, uint64_t group, const struct log_loss *loss)
{
    uint8_t key[META_KEY_SIZE];
    struct bytes value = BYTES_NONE;
    uint8_t *head = bytes_extend(&value, LOSS_HEAD_SIZE);
    be64_put(head, loss->last);
    be64_put(head + 8, loss->term);
    bytes_append_span(&value, loss->why);
    enum sg_err err = kv_put(kv, txn, KV_META, meta_key(key, 'l', group), span_bytes(&value));
    bytes_release(&value);
    return err;
}

enum sg_err log_loss_del(struct kv *kv, struct kv_txn *txn, uint64_t group)
{
    uint8_t key[META_KEY_SIZE];
    return kv_del(kv, txn, KV_META, meta_key(key, 'l', group));
}

enum sg_err log_unverified_get(struct kv *kv, struct kv_txn *txn, uint64_t group, bool *is_unverified)
{
    uint8_t key[META_KEY_SIZE];
    struct span value = SPAN_NONE;
    enum sg_err err = kv_get(kv, txn, KV_META, meta_key(key, 'u', group), &value);
    *is_unverified = err != SG_NOTFOUND;
    return err == SG_NOTFOUND || err == SG_CORRUPT ? SG_OK : err;
}

enum sg_err log_unverified_put(struct kv *kv, struct kv_txn *txn, uint64_t group)
{
    uint8_t key[META_KEY_SIZE];
    return kv_put(kv, txn, KV_META, meta_key(key, 'u', group), span_str(""));
}

enum sg_err log_unverified_put_all(struct kv *kv, struct kv_txn *txn, size_t *count)
{
    struct bytes groups = BYTES_NONE;
    enum sg_err err = log_groups(kv, txn, &groups);
    *count = groups.n / sizeof(uint64_t);
    for (size_t i = 0; err == SG_OK && i < *count; i++) {
        uint64_t group;
        memcpy(&group, groups.p + i * sizeof group, sizeof group);
        err = log_unverified_put(kv, txn, group);
    }
    bytes_release(&groups);
    return err;
}

enum sg_err log_unverified_del(struct kv *kv, struct kv_txn *txn, uint64_t group)
{
    uint8_t key[META_KEY_SIZE];
    return kv_del(kv, txn, KV_META, meta_key(key, 'u', group));
}

/* An entry whose key rotted stands elsewhere, perhaps it was the last one. */
static void drop_note(struct span key, bool is_damaged, uint64_t *next, uint64_t *strays)
{
    uint64_t index = key.n == ENTRY_KEY_SIZE ? be64_get(key.p + 8) : 0;
    if (is_damaged && (key.n != ENTRY_KEY_SIZE || (*next != 0 && index != *next))) {
        ++*strays;
    } else if (index >= *next) {
        *next = index + 1;
    }
}

enum sg_err log_drop(struct kv *kv, struct kv_txn *txn, uint64_t group, uint64_t *last)
{
    struct kv_cursor c;
    uint8_t prefix[8];
    uint8_t key[META_KEY_SIZE];
    uint64_t next = 0;
    uint64_t strays = 0;
    enum sg_err err;
    be64_put(prefix, group);
    kv_cursor_init(&c, kv, txn, KV_LOG, span_of(prefix, sizeof(prefix)));
    while ((err = kv_next(&c)) == SG_OK || (err == SG_CORRUPT && c.key.n > 0)) {
        drop_note(c.key, err == SG_CORRUPT, &next, &strays);
        err = kv_del(kv, txn, KV_LOG, c.key);
        if (err != SG_OK) {
            break;
        }
    }
    kv_cursor_release(&c);
    *last = (next == 0 ? 0 : next - 1) + strays;
    return err == SG_NOTFOUND ? kv_del(kv, txn, KV_META, meta_key(key, 'o', group)) : err;
}

enum sg_err log_forget(struct kv *kv, struct kv_txn *txn, uint64_t group)
{
    uint8_t key[META_KEY_SIZE];
    enum sg_err err = kv_del(kv, txn, KV_LOG, copy_key(key, group));
    for (const char *kind = "mdlouh"; err == SG_OK && *kind != '\0'; kind++) {
        err = kv_del(kv, txn, KV_META, meta_key(key, *kind, group));
    }
    return err;
}

enum sg_err log_verify(struct kv *kv, struct kv_txn *txn, uint64_t group)
{
    struct kv_cursor c;
    uint8_t prefix[8];
    uint8_t from[ENTRY_KEY_SIZE];
    uint64_t next = 0;
    uint64_t old = 0;
    enum sg_err err = old_index(kv, txn, group, &old);
    if (err != SG_OK) {
        return err;
    }
    be64_put(prefix, group);
    kv_cursor_init(&c, kv, txn, KV_LOG, span_of(prefix, sizeof(prefix)));
    kv_cursor_from(&c, entry_key(from, group, old));
    while ((err = kv_next(&c)) == SG_OK) {
        uint64_t index = c.key.n == ENTRY_KEY_SIZE ? be64_get(c.key.p + 8) : 0;
        if (index == 0 || (next != 0 && index != next)) {
            err =
                kv_corrupt(kv, KV_LOG, c.key, "the Raft log is damaged: an entry is missing before this one");
            break;
        }
        next = index + 1;
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err log_groups(struct kv *kv, struct kv_txn *txn, struct bytes *out)
{
    struct kv_cursor c;
    kv_cursor_init(&c, kv, txn, KV_META, span_str("h"));
    enum sg_err err;
    while ((err = kv_next(&c)) == SG_OK || (err == SG_CORRUPT && c.key.n > 0)) {
        if (c.key.n != META_KEY_SIZE) {
            err = kv_corrupt(kv, KV_META, c.key, "the stored key of a shard's Raft metadata is damaged");
            break;
        }
        uint64_t group = be64_get(c.key.p + 1);
        bytes_append(out, &group, sizeof(group));
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static struct span name_key(uint8_t buffer[1 + NAME_SIZE_MAX], char kind, const char *name)
{
    struct span text = span_str(name);
    CHECK(text.n > 0);
    CHECK(text.n <= NAME_SIZE_MAX);
    buffer[0] = (uint8_t)kind;
    memcpy(buffer + 1, text.p, text.n);
    return span_of(buffer, 1 + text.n);
}

enum sg_err meta_get(struct kv *kv, struct kv_txn *txn, const char *name, struct span *value)
{
    uint8_t key[1 + NAME_SIZE_MAX];
    enum sg_err err = kv_get(kv, txn, KV_META, name_key(key, 'n', name), value);
    bool may_have_copy = err == SG_NOTFOUND || err == SG_CORRUPT;
    return may_have_copy && kv_get(kv, txn, KV_META, name_key(key, 'c', name), value) == SG_OK ? SG_OK : err;
}

enum sg_err meta_put(struct kv *kv, struct kv_txn *txn, const char *name, struct span value)
{
    uint8_t key[1 + NAME_SIZE_MAX];
    return kv_put(kv, txn, KV_META, name_key(key, 'n', name), value);
}

enum sg_err meta_keep(struct kv *kv, struct kv_txn *txn, const char *name, struct span value)
{
    uint8_t key[1 + NAME_SIZE_MAX];
    enum sg_err err = kv_put(kv, txn, KV_META, name_key(key, 'c', name), value);
    return err == SG_OK ? meta_put(kv, txn, name, value) : err;
}
