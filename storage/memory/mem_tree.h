/* An ordered map of bytes to bytes whose copies are free: mem_kv's table.
 *
 * A treap with reference-counted nodes. mem_tree_ref() shares all of it; a
 * change copies the nodes on its path that are shared and changes the others
 * in place. A node's priority is a hash of its key, so the same content has
 * the same shape whatever its history. Not thread-safe. */
#ifndef STORAGE_MEMORY_MEM_TREE_H
#define STORAGE_MEMORY_MEM_TREE_H

#include "proto/base/bytes.h"

struct mem_node;

/* Ways that are longer are not remembered: a treap of 2^20 keys is about 50 deep. */
#define MEM_PATH_DEPTH 64

/* One pair. Shared by every tree that holds it. */
struct mem_cell {
    uint32_t refs_count;
    uint32_t key_n;
    uint32_t value_n;
    bool is_checked; /* mem_kv's: the value has been, and did not change since. */
    uint8_t data[];  /* Key, then value. */
};

static inline struct span mem_cell_key(const struct mem_cell *c)
{
    return span_of(c->data, c->key_n);
}
static inline struct span mem_cell_value(const struct mem_cell *c)
{
    return span_of(c->data + c->key_n, c->value_n);
}

/* All zero is an empty tree. */
struct mem_tree {
    struct mem_node *root;
    size_t count;
    uint64_t size_bytes; /* Of keys and values. */
};

/* Another tree with the same content. */
struct mem_tree mem_tree_ref(const struct mem_tree *t);
/* t is empty afterwards. */
void mem_tree_release(struct mem_tree *t);

/* Adds or replaces; key and value are copied and may lie in the tree. */
void mem_tree_put(struct mem_tree *t, struct span key, struct span value);
/* false: was not there. */
bool mem_tree_del(struct mem_tree *t, struct span key);

/* The cells belong to the tree and are valid until it changes. NULL: none. */
struct mem_cell *mem_tree_find(const struct mem_tree *t, struct span key);
/* The first with a key >= key or, backwards, the last with a key <= key. */
struct mem_cell *mem_tree_seek(const struct mem_tree *t, struct span key, bool backwards);
/* Where a walk forwards stands: the way from the root to the cell found last. All
 * zero stands nowhere. Valid for one tree, until that tree changes. */
struct mem_path {
    size_t depth; /* 0: stands nowhere. */
    const struct mem_node *at[MEM_PATH_DEPTH];
};
/* As mem_tree_seek() forwards, and leaves path at the cell found. Where key lies
 * between that of path and the next, which is what a cursor asks for, this takes
 * one step instead of a search. */
struct mem_cell *mem_tree_seek_on(const struct mem_tree *t, struct span key, struct mem_path *path);
/* The n-th in order, from 0. Walks n cells. */
struct mem_cell *mem_tree_at(const struct mem_tree *t, size_t n);

#endif
