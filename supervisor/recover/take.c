#include "supervisor/recover/take.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "shard/engine/group.h"
#include "storage/log.h"
#include "storage/own_lanes.h"
#include "supervisor/catalog/catalog.h"
#include "supervisor/node/cluster/identity.h"

struct taking {
    struct archive_writer *w;
    struct kv *kv;
    struct kv_txn *txn;
    struct archive_group group;
    struct applied_row applied;
    uint64_t rows;
    char damage[ARCHIVE_WHY_SIZE]; /* "": the replica is good. */
};

static void note_damage(struct taking *t, const char *why)
{
    if (t->damage[0] == '\0') {
        (void)snprintf(t->damage, sizeof t->damage, "%s", why);
    }
}

/* SG_CORRUPT is of this replica alone, and noted. */
static enum sg_err judged(struct taking *t, enum sg_err err)
{
    if (err == SG_CORRUPT) {
        note_damage(t, kv_damage());
    }
    return err == SG_CORRUPT || err == SG_NOTFOUND ? SG_OK : err;
}

/* What the replica says of itself. */
static enum sg_err look(struct taking *t)
{
    struct log_hard_state hard_state = {0};
    struct log_bounds bounds = {0};
    struct log_entry last;
    struct log_loss loss;
    struct span why;
    struct rows rows;
    uint64_t id = t->group.id;
    uint64_t at;
    enum sg_err err = judged(t, log_hard_state_get(t->kv, t->txn, id, &hard_state));
    rows_init(&rows, t->kv, t->txn, id);
    err = err == SG_OK ? judged(t, applied_row_get(&rows, &t->applied)) : err;
    rows_release(&rows);
    err = err == SG_OK ? judged(t, log_bounds(t->kv, t->txn, id, &bounds)) : err;
    t->group.term = hard_state.term;
    t->group.applied = t->applied.index;
    t->group.last = t->applied.index;
    t->group.last_term = t->applied.term;
    if (err == SG_OK && bounds.last > t->applied.index) {
        err = log_get(t->kv, t->txn, id, bounds.last, &last);
        t->group.last = bounds.last;
        t->group.last_term = err == SG_OK ? last.term : 0;
        err = judged(t, err);
    }
    if (err == SG_OK && log_distrust_get(t->kv, t->txn, id, &at, &why) != SG_NOTFOUND) {
        note_damage(t, "the replica's data is damaged, and is being copied from the other replicas");
    }
    if (err == SG_OK && log_loss_get(t->kv, t->txn, id, &loss) != SG_NOTFOUND) {
        note_damage(t, "the replica's Raft log was damaged, and is being copied from the other replicas");
    }
    return err;
}

/* Damaged rows are passed over, and the set hash tells of those that have vanished. */
static enum sg_err put_rows(struct taking *t)
{
    struct kv_cursor c;
    struct rows rows;
    uint8_t prefix[8];
    uint64_t place = 0;
    uint64_t set = 0;
    rows_init(&rows, t->kv, t->txn, t->group.id);
    enum sg_err err = rows_place(&rows, &place);
    rows_release(&rows);
    if (err != SG_OK) {
        return judged(t, err);
    }
    be64_put(prefix, place);
    kv_cursor_init(&c, t->kv, t->txn, KV_STATE, span_of(prefix, sizeof prefix));
    while ((err = kv_next(&c)) == SG_OK || err == SG_CORRUPT) {
        if (err == SG_CORRUPT) {
            note_damage(t, kv_damage());
            continue;
        }
        struct span key = rows_key(&c);
        set += key.p[0] != 0 ? row_hash(t->group.id, key, c.value) : 0;
        archive_put(t->w, ARCHIVE_ROW, key, c.value);
        t->rows++;
    }
    kv_cursor_release(&c);
    if (err == SG_NOTFOUND && t->applied.has_set && set != t->applied.set) {
        note_damage(t, "the replica's stored data has missing or extra records");
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err put_entries(struct taking *t)
{
    struct bytes value = BYTES_NONE;
    enum sg_err err = SG_OK;
    for (uint64_t i = t->group.applied + 1; err == SG_OK && i <= t->group.last; i++) {
        struct log_entry e;
        uint8_t index[8];
        err = log_get(t->kv, t->txn, t->group.id, i, &e);
        if (err != SG_OK) {
            note_damage(t,
                        err == SG_NOTFOUND ? "an entry of the replica's Raft log is missing" : kv_damage());
            err = judged(t, err);
            break;
        }
        be64_put(index, i);
        bytes_clear(&value);
        be64_put(bytes_extend(&value, 8), e.term);
        bytes_append(&value, &e.type, 1);
        bytes_append_span(&value, e.data);
        archive_put(t->w, ARCHIVE_ENTRY, span_of(index, sizeof index), span_bytes(&value));
    }
    bytes_release(&value);
    return err;
}

/* The bytes of sealed files: a later program may build them no more. Damaged ones are built anew or asked for (shard/replica/keeper.h).
 * How far this node has copied events to its audit_dir is its own. */
static enum sg_err put_kept(struct taking *t)
{
    struct kv_cursor c;
    uint8_t prefix[9] = {'f'};
    enum sg_err err;
    be64_put(prefix + 1, t->group.id);
    kv_cursor_init(&c, t->kv, t->txn, KV_META, span_of(prefix, sizeof prefix));
    while ((err = kv_next(&c)) == SG_OK || err == SG_CORRUPT) {
        bool is_cursor = err == SG_OK && c.key.n == sizeof prefix + 1 && c.key.p[sizeof prefix] == 'c';
        if (err == SG_OK && !is_cursor) {
            archive_put(t->w, ARCHIVE_KEPT, span_of(c.key.p + sizeof prefix, c.key.n - sizeof prefix),
                        c.value);
        }
    }
    kv_cursor_release(&c);
    return err == SG_NOTFOUND ? SG_OK : err;
}

static enum sg_err take_group(struct taking *t)
{
    struct bytes value = BYTES_NONE;
    uint8_t id[8];
    enum sg_err err = look(t);
    be64_put(id, t->group.id);
    archive_group_encode(&t->group, &value);
    archive_put(t->w, ARCHIVE_GROUP, span_of(id, sizeof id), span_bytes(&value));
    bytes_release(&value);
    err = err == SG_OK ? put_rows(t) : err;
    err = err == SG_OK ? put_entries(t) : err;
    err = err == SG_OK ? put_kept(t) : err;
    archive_put(t->w, ARCHIVE_GROUP_END, SPAN_NONE, span_str(t->damage));
    return err;
}

/* The newest state of the lane, before the next group. SG_NOTFOUND: that has been moved to another node since. */
static enum sg_err renew(const struct take_source *source, size_t lane, struct taking *t, char *why,
                         size_t why_size)
{
    struct log_hard_state hard_state;
    source->close(source->impl);
    enum sg_err err = source->open(source->impl, lane, &t->kv, &t->txn, why, why_size);
    if (err != SG_OK) {
        t->txn = NULL;
        return err;
    }
    return log_hard_state_get(t->kv, t->txn, t->group.id, &hard_state) == SG_NOTFOUND ? SG_NOTFOUND : SG_OK;
}

/* *txn: NULL if it is closed already. */
static enum sg_err take_lane(struct archive_writer *w, const struct take_source *source, size_t lane,
                             struct kv *kv, struct kv_txn **txn, const struct own_lanes *own,
                             struct take_result *out, char *why, size_t why_size)
{
    struct bytes groups = BYTES_NONE;
    enum sg_err err = log_groups(kv, *txn, &groups);
    for (size_t i = 0; err == SG_OK && i < groups.n; i += sizeof(uint64_t)) {
        struct taking t = {.w = w, .kv = kv, .txn = *txn};
        memcpy(&t.group.id, groups.p + i, sizeof t.group.id);
        if (i > 0 && source->is_live) {
            err = renew(source, lane, &t, why, why_size);
            *txn = t.txn;
            if (*txn == NULL) {
                bytes_release(&groups);
                return err;
            }
            if (err == SG_NOTFOUND) {
                err = SG_OK;
                continue;
            }
        }
        if (!own_lanes_counts(own, (unsigned)lane, t.group.id)) {
            continue;
        }
        err = take_group(&t);
        out->groups++;
        out->rows += t.rows;
        if (t.damage[0] != '\0' && out->damaged++ == 0) {
            (void)snprintf(out->why, sizeof out->why, "group %" PRIu64 ": %.400s", t.group.id, t.damage);
        }
    }
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "%s: %s", kv->name, err == SG_CORRUPT ? kv_damage() : sg_err_text(err));
    }
    bytes_release(&groups);
    return err;
}

/* --- Whose it is ------------------------------------------------------------------------------ */

/* Of "cluster/node/lanes". */
static enum sg_err read_owner(struct kv *kv, struct kv_txn *txn, struct archive_head *head)
{
    struct span owner;
    enum sg_err err = meta_get(kv, txn, META_OWNER, &owner);
    const uint8_t *end = err == SG_OK ? memchr(owner.p, '/', owner.n) : NULL;
    const uint8_t *last = end == NULL ? NULL : memchr(end + 1, '/', owner.n - (size_t)(end + 1 - owner.p));
    if (last == NULL) {
        return err == SG_OK ? SG_CORRUPT : err;
    }
    (void)span_cstr(span_of(owner.p, (size_t)(end - owner.p)), head->cluster, sizeof head->cluster);
    (void)span_cstr(span_of(end + 1, (size_t)(last - end - 1)), head->node, sizeof head->node);
    err = meta_get(kv, txn, META_IDENTITY, &owner);
    if (err == SG_OK && owner.n == IDENTITY_SIZE) {
        (void)hex_text(owner, head->identity);
    }
    return err;
}

/* The catalog says what there is to be kept, and by which key. Whoever restores needs the key that the payments are encrypted with anyway: so no backup has another one. */
static enum sg_err judge_catalog(struct kv *kv, struct kv_txn *txn, struct keyring *keys, char *why,
                                 size_t why_size)
{
    struct catalog_model *m = catalog_model_new();
    struct rows rows;
    rows_init(&rows, kv, txn, 0);
    enum sg_err err = catalog_model_load(m, &rows);
    rows_release(&rows);
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "cannot read the catalog (the cluster's configuration): %s",
                       kv_damage());
    } else if (m->nodes_count == 0) {
        (void)snprintf(why, why_size,
                       "%s: the node's cluster has not formed yet, so there is nothing to back up", kv->name);
        err = SG_NOTFOUND;
    } else if (m->keys_count > 0 && keys == NULL) {
        (void)snprintf(why, why_size,
                       "the cluster encrypts its payments, so its backups must be encrypted too. Give the "
                       "nodes' key-encryption key with --key-file");
        err = SG_NOKEY;
    } else if (keys != NULL && catalog_keys_open(m, keys) != 0) {
        (void)snprintf(why, why_size,
                       "this is not the cluster's key-encryption key. Give the nodes' key with --key-file");
        err = SG_NOKEY;
    }
    catalog_model_free(m);
    return err;
}

/* "payments-n1-20261224T131500Z.sgbackup": names in the order of time. */
static void name_file(const struct take_options *o, struct take_result *out)
{
    struct stat st;
    char time[TIME_TEXT_SIZE];
    char stamp[TIME_TEXT_SIZE];
    size_t n = 0;
    if (stat(o->path, &st) != 0 || !S_ISDIR(st.st_mode)) {
        (void)snprintf(out->path, sizeof out->path, "%s", o->path);
        return;
    }
    (void)time_text(o->now_ms, time);
    for (const char *p = time; *p != '\0' && *p != '.'; p++) {
        if (*p != '-' && *p != ':') {
            stamp[n++] = *p;
        }
    }
    stamp[n] = '\0';
    (void)snprintf(out->path, sizeof out->path, "%s/%s-%s-%sZ" ARCHIVE_SUFFIX, o->path, out->head.cluster,
                   out->head.node, stamp);
}

static enum sg_err begin(const struct take_options *o, struct kv *kv, struct kv_txn *txn,
                         struct take_result *out, struct archive_writer **w, char *why, size_t why_size)
{
    out->head = (struct archive_head){.taken_ms = o->now_ms, .is_stopped = o->is_stopped};
    enum sg_err err = read_owner(kv, txn, &out->head);
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "%s: %s", kv->name,
                       err == SG_NOTFOUND ? "no node has used this data directory yet" : kv_damage());
        return err;
    }
    err = judge_catalog(kv, txn, o->keys, why, why_size);
    if (err == SG_OK) {
        name_file(o, out);
        err = archive_create(out->path, o->keys, &out->head, w, why, why_size);
    }
    return err;
}

/* The number behind "cluster/node/". */
static enum sg_err shared_by_owner(struct kv *kv, struct kv_txn *txn, uint64_t *out)
{
    struct span owner = SPAN_NONE;
    enum sg_err err = meta_get(kv, txn, META_OWNER, &owner);
    size_t at = owner.n;
    while (at > 0 && owner.p[at - 1] != '/') {
        at--;
    }
    for (*out = 0; at < owner.n && owner.p[at] >= '0' && owner.p[at] <= '9'; at++) {
        *out = 10 * *out + (uint64_t)(owner.p[at] - '0');
    }
    return err;
}

enum sg_err take_used_lanes(struct kv *kv, struct kv_txn *txn, uint32_t *out)
{
    struct own_lanes own;
    enum sg_err err = own_lanes_get(kv, txn, &own);
    err = err == SG_OK && own.generation == 0 ? shared_by_owner(kv, txn, &own.shared) : err;
    *out = 1;
    for (unsigned i = 1; err == SG_OK && i < LANES_MAX; i++) {
        *out |= i < own.shared || own.group[i] != 0 ? 1u << i : 0;
    }
    return err;
}

bool take_is_blank(struct kv *kv, struct kv_txn *txn)
{
    struct span identity;
    return meta_get(kv, txn, META_IDENTITY, &identity) == SG_NOTFOUND;
}

/* Who has a lane of its own, by the first lane's store. */
static enum sg_err read_own_lanes(struct kv *kv, struct kv_txn *txn, struct own_lanes *out, uint32_t *used,
                                  char *why, size_t why_size)
{
    enum sg_err err = own_lanes_get(kv, txn, out);
    err = err == SG_OK ? take_used_lanes(kv, txn, used) : err;
    if (err != SG_OK) {
        (void)snprintf(why, why_size, "%s: %s", kv->name, err == SG_CORRUPT ? kv_damage() : sg_err_text(err));
    }
    return err;
}

/* The lanes are read one after the other: what went from one to another meanwhile would be missing. */
static enum sg_err nothing_moved(const struct take_source *source, const struct own_lanes *own, char *why,
                                 size_t why_size)
{
    struct own_lanes now = {.generation = 0};
    uint32_t used;
    struct kv *kv;
    struct kv_txn *txn;
    enum sg_err err = source->open(source->impl, 0, &kv, &txn, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    err = read_own_lanes(kv, txn, &now, &used, why, why_size);
    source->close(source->impl);
    if (err == SG_OK && now.generation != own->generation) {
        (void)snprintf(why, why_size,
                       "a shard moved to another lane (worker thread) of the node during the backup. Take "
                       "the backup again");
        return SG_BUSY;
    }
    return err;
}

enum sg_err take_all(const struct take_options *o, struct take_result *out, char *why, size_t why_size)
{
    const struct take_source *source = o->source;
    struct archive_writer *w = NULL;
    struct own_lanes own = {.generation = 0};
    uint32_t used = 1;
    enum sg_err err = SG_OK;
    *out = (struct take_result){.groups = 0};
    for (unsigned i = 0; err == SG_OK && i < LANES_MAX; i++) {
        struct kv *kv;
        struct kv_txn *txn;
        if ((used >> i & 1) == 0) {
            continue;
        }
        err = i < source->lanes_count ? source->open(source->impl, i, &kv, &txn, why, why_size) : SG_NOTFOUND;
        if (i > 0 && (err == SG_NOTFOUND || (err == SG_OK && take_is_blank(kv, txn)))) {
            out->lost_lane = i; /* The others may be all that is left of their groups. */
        }
        if (err == SG_OK) {
            err = i == 0 ? begin(o, kv, txn, out, &w, why, why_size) : SG_OK;
            err = err == SG_OK && i == 0 ? read_own_lanes(kv, txn, &own, &used, why, why_size) : err;
            err = err == SG_OK ? take_lane(w, source, i, kv, &txn, &own, out, why, why_size) : err;
            if (txn != NULL) {
                source->close(source->impl);
            }
        } else if (err == SG_NOTFOUND && i > 0) {
            err = SG_OK;
        }
    }
    err = err == SG_OK ? nothing_moved(source, &own, why, why_size) : err;
    if (w != NULL) {
        enum sg_err closed = archive_close(w, err == SG_OK, why, why_size);
        err = err == SG_OK ? closed : err;
    }
    return err;
}

void take_note(const char *data_dir)
{
    char path[ADDRESS_SIZE_MAX + 32];
    bool fits = (size_t)snprintf(path, sizeof path, "%s/last-backup", data_dir) < sizeof path;
    int fd = fits ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
    if (fd >= 0) {
        (void)futimens(fd, NULL);
        (void)close(fd);
    }
}
