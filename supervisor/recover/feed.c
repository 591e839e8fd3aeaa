#include "supervisor/recover/feed.h"

#include <inttypes.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/engine/group.h"
#include "shard/replica/restore.h"
#include "shard/state/rows/keys.h"
#include "supervisor/catalog/rows.h"

#define ENTRY_HEAD_SIZE 9 /* Of ARCHIVE_ENTRY: term and type. */
#define COMMAND_ROWS 256  /* What applying a command counts for, among the rows of a piece. */

struct feed {
    const char *path;
    const struct keyring *keys;
    struct archive_head head;
    struct archive_group group;
    struct counters_row counters;
    struct bytes identities; /* Of the nodes that its catalog knows. */
    uint32_t oldest_key;     /* That was not retired then; 0: not known. */
    struct bytes chain;      /* struct digest of each piece with all behind it, and zeros at the end. */
    uint64_t size_bytes;
    struct archive_reader *reader;
    uint64_t within;       /* The group whose records are being read. */
    bool is_over;          /* The shard's last piece was read. */
    uint64_t pieces_count; /* Read by this reader. */
    struct bytes piece;
    char number[24];
};

/* The rows alone are enough: what the log has behind them makes no node unknown, and retires no key that the shard needs. */
static void note_catalog(struct feed *f, const struct archive_record *r)
{
    struct arena a = ARENA_INIT;
    struct catalog_row row;
    struct node_settings node;
    struct key_settings key;
    bool is_object = r->key.n > 0 && r->key.p[0] != 0 && catalog_row_decode(r->value, &a, &row) == SG_OK;
    if (is_object && r->key.p[0] == catalog_row_prefix(CATALOG_NODE) &&
        node_settings_decode(row.encoded, &a, &node) == SG_OK) {
        bytes_append(&f->identities, node.identity.b, IDENTITY_SIZE);
    }
    if (is_object && r->key.p[0] == catalog_row_prefix(CATALOG_KEY) &&
        key_settings_decode(row.encoded, &a, &key) == SG_OK && key.retired_ms == 0 &&
        (f->oldest_key == 0 || key.number < f->oldest_key)) {
        f->oldest_key = key.number;
    }
    arena_release(&a);
}

/* Barriers and configurations were the old group's. Returns for how many rows it counts. */
static size_t add(struct feed *f, const struct archive_record *r)
{
    const struct state_key counters = key_table(TABLE_COUNTERS);
    uint8_t key[16];
    if (r->kind == ARCHIVE_ROW && span_eq(r->key, key_span(&counters)) &&
        counters_row_decode(r->value, &f->counters) != SG_OK) {
        f->counters = (struct counters_row){.key = 0}; /* Of a later program: the nodes say so. */
    }
    if (r->kind != ARCHIVE_ENTRY) {
        restore_record_add(&f->piece, r->kind == ARCHIVE_ROW ? RESTORE_ROW : RESTORE_KEPT, r->key, r->value);
        return 1;
    }
    if (strcmp(group_entry_type_name(r->value.p[8]), "command") != 0) {
        return 0;
    }
    memcpy(key, r->key.p, 8);
    memcpy(key + 8, r->value.p, 8);
    restore_record_add(&f->piece, RESTORE_COMMAND, span_of(key, sizeof key),
                       span_of(r->value.p + ENTRY_HEAD_SIZE, r->value.n - ENTRY_HEAD_SIZE));
    return COMMAND_ROWS;
}

static enum sg_err take(struct feed *f, const struct archive_record *r, size_t *rows, char *why,
                        size_t why_size)
{
    struct archive_group g;
    bool is_ours = f->within == f->group.id && !f->is_over;
    bool is_whole_entry = r->kind == ARCHIVE_ENTRY && r->key.n == 8 && r->value.n >= ENTRY_HEAD_SIZE;
    if (r->kind == ARCHIVE_GROUP && archive_group_decode(r->key, r->value, &g) == SG_OK) {
        f->within = g.id;
        f->group = g.id == f->group.id && !f->is_over ? g : f->group;
    } else if (r->kind == ARCHIVE_GROUP_END && is_ours && r->value.n > 0) {
        (void)snprintf(why, why_size,
                       "the shard's replica on %s could not be backed up (%.*s). Use another node's backup, "
                       "or an earlier one",
                       f->head.node, (int)r->value.n, (const char *)r->value.p);
        return SG_CORRUPT;
    } else if (r->kind == ARCHIVE_GROUP_END) {
        f->is_over = f->is_over || is_ours;
    } else if (r->kind != ARCHIVE_ROW && r->kind != ARCHIVE_KEPT && !is_whole_entry) {
        (void)snprintf(why, why_size,
                       "the backup has records that are invalid or from a newer version. Use another backup, "
                       "or the version of shardgate that took this one");
        return SG_UNSUPPORTED;
    } else if (is_ours) {
        *rows += add(f, r);
    } else if (f->within == 0 && r->kind == ARCHIVE_ROW && f->chain.n == 0) {
        note_catalog(f, r);
    }
    return SG_OK;
}

/* Into f->piece. Behind the last one, or if there is none: SG_NOTFOUND, at the end of the file. */
static enum sg_err read_piece(struct feed *f, char *why, size_t why_size)
{
    struct archive_record r;
    bool was_over = f->is_over;
    size_t rows = 0;
    enum sg_err err = SG_OK;
    bytes_clear(&f->piece);
    while (err == SG_OK && f->is_over == was_over && rows < INSTALL_SLICE_ROWS &&
           f->piece.n < INSTALL_SLICE_BYTES) {
        err = archive_next(f->reader, &r, why, why_size);
        err = err == SG_OK ? take(f, &r, &rows, why, why_size) : err;
    }
    f->pieces_count += err == SG_OK;
    return err;
}

static enum sg_err begin(struct feed *f, char *why, size_t why_size)
{
    archive_reader_free(f->reader);
    f->reader = NULL;
    f->is_over = false;
    f->pieces_count = 0;
    return archive_open(f->path, f->keys, &f->head, &f->reader, why, why_size);
}

static enum sg_err read_all(struct feed *f, char *why, size_t why_size)
{
    struct bytes digests = BYTES_NONE;
    char aba[ABA_TEXT_SIZE];
    enum sg_err err;
    while ((err = read_piece(f, why, why_size)) == SG_OK) {
        const struct digest own = digest_of(span_bytes(&f->piece));
        bytes_append(&digests, &own, sizeof own);
        f->size_bytes += f->piece.n;
    }
    memset(bytes_extend(&digests, sizeof(struct digest)), 0, sizeof(struct digest));
    f->chain = digests;
    struct digest *chain = (void *)f->chain.p;
    for (uint64_t i = f->pieces_count; i-- > 0;) {
        chain[i] = restore_chain(&chain[i], &chain[i + 1]);
    }
    if (err == SG_NOTFOUND && !f->is_over) {
        (void)snprintf(why, why_size,
                       "%s does not contain shard %s. Use the backup of a node that had a replica of it",
                       f->path, aba_text((struct aba){(uint32_t)f->group.id}, aba));
        return err;
    }
    return err == SG_NOTFOUND ? SG_OK : err;
}

enum sg_err feed_open(const char *path, const struct keyring *keys, struct aba shard, struct feed **out,
                      char *why, size_t why_size)
{
    struct feed *f = mem_zalloc(1, sizeof *f);
    *f = (struct feed){.path = path, .keys = keys, .group.id = shard.n};
    enum sg_err err = begin(f, why, why_size);
    err = err == SG_OK ? read_all(f, why, why_size) : err;
    if (err != SG_OK) {
        feed_free(f);
        return err;
    }
    *out = f;
    return SG_OK;
}

void feed_free(struct feed *f)
{
    if (f != NULL) {
        archive_reader_free(f->reader);
        bytes_release(&f->identities);
        bytes_release(&f->chain);
        bytes_release(&f->piece);
        mem_free(f);
    }
}

const struct archive_head *feed_head(const struct feed *f)
{
    return &f->head;
}

uint64_t feed_size_bytes(const struct feed *f)
{
    return f->size_bytes;
}

static struct request_arg number_arg(struct arena *a, const char *name, uint64_t number)
{
    return (struct request_arg){span_str(name), span_str(arena_printf(a, "%" PRIu64, number))};
}

void feed_describe(const struct feed *f, struct arena *a, struct request_arg out[FEED_ARGS])
{
    const struct counters_row *c = &f->counters;
    const struct archive_group *g = &f->group;
    out[0] = (struct request_arg){span_str("backup"), span_of(f->chain.p, DIGEST_SIZE)};
    out[1] = (struct request_arg){span_str("cluster"), span_str(f->head.cluster)};
    out[2] = (struct request_arg){span_str("identities"), span_bytes(&f->identities)};
    out[3] = number_arg(a, "term", g->term > g->last_term ? g->term : g->last_term);
    out[4] = number_arg(a, "last", g->last);
    out[5] = number_arg(a, "oldest_key", c->rekeyed < c->rekey_last ? f->oldest_key : c->key);
    out[6] = number_arg(a, "newest_key", c->key);
}

enum sg_err feed_piece(struct feed *f, uint64_t number, struct request_arg out[FEED_PIECE_ARGS], char *why,
                       size_t why_size)
{
    if (number >= f->chain.n / DIGEST_SIZE - 1) {
        (void)snprintf(why, why_size,
                       "cannot restore: the node asked for a part beyond the end of the backup, which has no "
                       "chunk %" PRIu64,
                       number);
        return SG_INVALID;
    }
    enum sg_err err = number < f->pieces_count || f->reader == NULL ? begin(f, why, why_size) : SG_OK;
    while (err == SG_OK && f->pieces_count <= number) {
        err = read_piece(f, why, why_size);
    }
    if (err != SG_OK) {
        (void)snprintf(why, why_size,
                       "%s changed or became unreadable during the restore. Check the file with 'shardgate "
                       "backup verify FILE'",
                       f->path);
        return err;
    }
    (void)snprintf(f->number, sizeof f->number, "%" PRIu64, number);
    out[0] = (struct request_arg){span_str("piece"), span_str(f->number)};
    out[1] =
        (struct request_arg){span_str("next"), span_of(f->chain.p + (number + 1) * DIGEST_SIZE, DIGEST_SIZE)};
    out[2] = (struct request_arg){span_str("data"), span_bytes(&f->piece)};
    return SG_OK;
}
