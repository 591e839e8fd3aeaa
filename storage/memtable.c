#include "storage/memtable.h"

#include <string.h>

#include "proto/base/arena.h"
#include "proto/base/mem.h"

enum { FANOUT = 32, HEAD_WORDS = 3, DEPTH_MAX = 16 };

struct change {
    uint32_t key_n, value_n;
    uint32_t value_cap; /* A later value that fits takes this one's place. */
    uint8_t data[];     /* Key, then value. */
};

/* A key as the tree compares it. Its first bytes stand in the node, as numbers and filled up with zeros: they tell
 * nearly all keys apart (group, table, and a number or most of an id) without a look at other memory. */
struct slot {
    uint64_t head[HEAD_WORDS];
    struct change *change;
};

struct tree_node {
    unsigned count;
    struct tree_node *behind;  /* Of a leaf: the next one. */
    struct slot slots[FANOUT]; /* Of a branch: the least key below each child; the first is not looked at. */
    struct tree_node *children[]; /* Of a branch. */
};

struct tree {
    struct tree_node *root;                /* NULL: empty. */
    unsigned depth;                        /* Branches above a leaf. */
    struct tree_node *fingers[KV_REGIONS]; /* The leaf that a key of this region led to last, or NULL. */
};

struct memtable {
    struct arena arena;
    struct tree trees[KV_TABLES];
};

/* Where a key is, or would be. */
struct position {
    struct slot slot;                   /* Of the key. */
    struct tree_node *nodes[DEPTH_MAX]; /* From the leaf up, as far as the search has come down, */
    unsigned at[DEPTH_MAX];             /* and the first slot of each that is greater than the key. */
    bool is_found;                      /* It is the leaf's slot before that one. */
};

static struct span key_of(const struct change *c)
{
    return span_of(c->data, c->key_n);
}

static struct span value_of(const struct change *c)
{
    return c->value_n == 0 ? SPAN_NONE : span_of(c->data + c->key_n, c->value_n);
}

static int compare(const struct slot *own, struct span key, const struct slot *other)
{
    for (size_t i = 0; i < HEAD_WORDS; i++) {
        if (own->head[i] != other->head[i]) {
            return own->head[i] < other->head[i] ? -1 : 1;
        }
    }
    return span_cmp(key, key_of(other->change));
}

/* Each leaf but the first begins with the least key that leads to it. A leaf that one more key would split is reached from
 * the root, as its branches change then. */
static bool leads_to(const struct tree_node *leaf, const struct slot *own, struct span key)
{
    return leaf != NULL && leaf->count > 0 && leaf->count < FANOUT - 1 &&
           compare(own, key, &leaf->slots[0]) >= 0 &&
           (leaf->behind == NULL || compare(own, key, &leaf->behind->slots[0]) < 0);
}

/* The tree is not empty. */
static void locate(struct tree *t, struct span key, struct position *p)
{
    uint8_t head[HEAD_WORDS * 8] = {0};
    if (key.n > 0) {
        memcpy(head, key.p, key.n < sizeof head ? key.n : sizeof head);
    }
    for (size_t i = 0; i < HEAD_WORDS; i++) {
        p->slot.head[i] = be64_get(head + 8 * i);
    }
    struct tree_node **finger = &t->fingers[kv_region(key)];
    bool is_near = leads_to(*finger, &p->slot, key);
    struct tree_node *node = is_near ? *finger : t->root;
    for (unsigned level = is_near ? 0 : t->depth;; level--) {
        unsigned low = level > 0 ? 1 : 0;
        unsigned high = node->count;
        p->is_found = false;
        /* Keys in no order meet a leaf that is in no cache: one wait for all of it, and not one a comparison. */
        for (unsigned i = 1; level == 0 && !is_near && i < FANOUT * 3 / 4; i += 2) {
            __builtin_prefetch(&node->slots[i]);
        }
        while (low < high && !p->is_found) {
            unsigned middle = (low + high) / 2;
            int order = compare(&p->slot, key, &node->slots[middle]);
            p->is_found = order == 0;
            low = order >= 0 ? middle + 1 : low;
            high = order < 0 ? middle : high;
        }
        p->nodes[level] = node;
        p->at[level] = low;
        if (level == 0) {
            *finger = node;
            return;
        }
        node = node->children[low - 1];
    }
}

static struct tree_node *node_new(struct memtable *m, unsigned level)
{
    struct tree_node *node = arena_room(&m->arena, sizeof *node + (level > 0 ? FANOUT * sizeof(void *) : 0));
    node->count = 0;
    node->behind = NULL;
    return node;
}

/* child: NULL in a leaf. */
static void node_insert(struct tree_node *node, unsigned at, const struct slot *slot, struct tree_node *child)
{
    memmove(node->slots + at + 1, node->slots + at, (node->count - at) * sizeof *slot);
    node->slots[at] = *slot;
    if (child != NULL) {
        memmove(node->children + at + 1, node->children + at, (node->count - at) * sizeof(void *));
        node->children[at] = child;
    }
    node->count++;
}

/* The upper half of a full node goes into a new one behind it, which is returned. */
static struct tree_node *node_split(struct memtable *m, struct tree_node *node, unsigned level)
{
    struct tree_node *next = node_new(m, level);
    node->count = next->count = FANOUT / 2;
    memcpy(next->slots, node->slots + FANOUT / 2, FANOUT / 2 * sizeof next->slots[0]);
    if (level > 0) {
        memcpy(next->children, node->children + FANOUT / 2, FANOUT / 2 * sizeof(void *));
        return next;
    }
    next->behind = node->behind;
    node->behind = next;
    return next;
}

/* A new key into its leaf. A node that is full then is split, and its parent gets the new half. */
static void tree_insert(struct memtable *m, struct tree *t, const struct position *p)
{
    struct slot slot = p->slot;
    struct tree_node *child = NULL;
    for (unsigned level = 0; level <= t->depth; level++) {
        node_insert(p->nodes[level], p->at[level], &slot, child);
        if (p->nodes[level]->count < FANOUT) {
            return;
        }
        child = node_split(m, p->nodes[level], level);
        slot = child->slots[0];
    }
    CHECK(t->depth + 1 < DEPTH_MAX);
    struct tree_node *root = node_new(m, ++t->depth);
    node_insert(root, 0, &slot, t->root);
    node_insert(root, 1, &slot, child);
    t->root = root;
}

struct memtable *memtable_new(void)
{
    return mem_zalloc(1, sizeof(struct memtable));
}

void memtable_free(struct memtable *m)
{
    if (m != NULL) {
        arena_release(&m->arena);
        mem_free(m);
    }
}

size_t memtable_size_bytes(const struct memtable *m)
{
    return m->arena.total_bytes;
}

void memtable_put(struct memtable *m, enum kv_table table, struct span key, struct span value)
{
    struct tree *t = &m->trees[table];
    struct position p;
    CHECK(key.n > 0);
    if (t->root == NULL) {
        t->root = node_new(m, 0);
    }
    locate(t, key, &p);
    struct slot *slot = p.is_found ? &p.nodes[0]->slots[p.at[0] - 1] : &p.slot;
    if (!p.is_found || slot->change->value_cap < value.n) {
        /* A branch may go on pointing to the change that this one replaces: it reads the key alone. */
        slot->change = arena_room(&m->arena, sizeof(struct change) + key.n + value.n);
        slot->change->key_n = (uint32_t)key.n;
        slot->change->value_cap = (uint32_t)value.n;
        memcpy(slot->change->data, key.p, key.n);
    }
    slot->change->value_n = (uint32_t)value.n;
    if (value.n > 0) {
        memmove(slot->change->data + key.n, value.p, value.n);
    }
    if (!p.is_found) {
        tree_insert(m, t, &p);
    }
}

bool memtable_get(struct memtable *m, enum kv_table table, struct span key, struct span *value)
{
    struct position p;
    if (m->trees[table].root == NULL) {
        return false;
    }
    locate(&m->trees[table], key, &p);
    if (p.is_found) {
        *value = value_of(p.nodes[0]->slots[p.at[0] - 1].change);
    }
    return p.is_found;
}

bool memtable_seek(struct memtable *m, enum kv_table table, struct span key, bool backwards,
                   struct span *found, struct span *value)
{
    struct position p;
    if (m->trees[table].root == NULL) {
        return false;
    }
    locate(&m->trees[table], key, &p);
    const struct tree_node *leaf = p.nodes[0];
    unsigned at = p.at[0];
    if (backwards || p.is_found) {
        if (at-- == 0) {
            return false; /* Each leaf but the first begins with a key that led here. */
        }
    } else if (at == leaf->count) {
        leaf = leaf->behind;
        at = 0;
    }
    if (leaf != NULL) {
        *found = key_of(leaf->slots[at].change);
        *value = value_of(leaf->slots[at].change);
    }
    return leaf != NULL;
}

enum sg_err memtable_write(const struct memtable *m, struct kv *kv, struct kv_txn *txn)
{
    for (enum kv_table table = 0; table < KV_TABLES; table++) {
        const struct tree_node *leaf = m->trees[table].root;
        for (unsigned level = m->trees[table].depth; level > 0; level--) {
            leaf = leaf->children[0];
        }
        for (; leaf != NULL; leaf = leaf->behind) {
            for (unsigned i = 0; i < leaf->count; i++) {
                const struct change *c = leaf->slots[i].change;
                enum sg_err err = c->value_n == 0
                                      ? kv->ops->del(kv->impl, txn, table, key_of(c))
                                      : kv->ops->put(kv->impl, txn, table, key_of(c), value_of(c));
                if (err != SG_OK) {
                    return err;
                }
            }
        }
    }
    return SG_OK;
}
