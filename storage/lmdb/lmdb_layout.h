/* What LMDB 0.9 writes, on machines of 64 bits with their own order of bytes:
 *
 *   page     number(8) pad(2) flags(2) lower(2) upper(2), offsets of nodes (2 each) up to
 *            lower, free room up to upper, nodes; or, with a large value, number(8) pad(2)
 *            flags(2) pages(4) and the value
 *   node     low(2) high(2) flags(2) key_size(2) key value. low and high: size of the value;
 *            in a branch they are, with flags, the number of the page below
 *   pages    0 and 1 are written in turn, by each commit one: magic(4) version(4) address(8)
 *            map(8) free pages(48) tables(48) last page(8) transaction(8)
 *   tree     pad(4) flags(2) depth(2) pages(8 + 8 + 8) records(8) root(8) */
#ifndef STORAGE_LMDB_LMDB_LAYOUT_H
#define STORAGE_LMDB_LMDB_LAYOUT_H

#include <string.h>

#include "proto/base/bytes.h"

#define HEAD_SIZE 16u
#define NODE_SIZE 8u
#define TREE_SIZE 48u
#define ENDS 2u         /* Pages 0 and 1. */
#define CURSOR_STACK 32 /* LMDB follows a tree no deeper. */
#define NO_PAGE UINT64_MAX

enum { BRANCH = 0x01, LEAF = 0x02, LARGE = 0x04, END = 0x08 }; /* Flags of a page. */
enum { VALUE_IS_LARGE = 0x01, VALUE_IS_TREE = 0x02 };          /* Flags of a node. */

static inline uint16_t u16(const uint8_t *p)
{
    uint16_t v;
    memcpy(&v, p, sizeof v);
    return v;
}

static inline uint32_t u32(const uint8_t *p)
{
    uint32_t v;
    memcpy(&v, p, sizeof v);
    return v;
}

static inline uint64_t u64(const uint8_t *p)
{
    uint64_t v;
    memcpy(&v, p, sizeof v);
    return v;
}

static inline const uint8_t *node_at(const uint8_t *page, size_t i)
{
    return page + u16(page + HEAD_SIZE + 2 * i);
}

static inline struct span key_of(const uint8_t *node)
{
    return span_of(node + NODE_SIZE, u16(node + 6));
}

static inline size_t size_of(const uint8_t *node)
{
    return (size_t)u16(node) | (size_t)u16(node + 2) << 16;
}

/* Return what is wrong with the header of page p, or NULL if it has this number, these flags and at least one node. */
static inline const char *header_fault(const uint8_t *p, size_t page_size, uint64_t number, uint16_t flags)
{
    size_t lower = u16(p + 12);
    size_t upper = u16(p + 14);
    bool is_valid = u64(p) == number && u16(p + 10) == flags && lower > HEAD_SIZE && lower % 2 == 0 &&
                    lower <= upper && upper <= page_size;
    return is_valid ? NULL : "the page's header is invalid";
}

/* Return the number of nodes of a page whose header is valid. */
static inline size_t nodes_count(const uint8_t *p)
{
    return (u16(p + 12) - HEAD_SIZE) / 2;
}

/* Return what is wrong with the nodes of a page whose header is valid, or NULL if they exactly fill its used part. */
static inline const char *nodes_fault(const uint8_t *p, size_t page_size)
{
    size_t upper = u16(p + 14);
    size_t count = nodes_count(p);
    bool is_branch = u16(p + 10) == BRANCH;
    size_t filled = 0;
    for (size_t i = 0; i < count; i++) {
        size_t at = u16(p + HEAD_SIZE + 2 * i);
        if (at < upper || at + NODE_SIZE > page_size) {
            return "the page contains an invalid pointer";
        }
        const uint8_t *node = p + at;
        size_t value = is_branch ? 0 : (u16(node + 4) & VALUE_IS_LARGE) != 0 ? 8 : size_of(node);
        size_t size = NODE_SIZE + u16(node + 6) + value;
        if (size > page_size - at) {
            return "a record extends past the end of the page";
        }
        filled += (size + 1) & ~(size_t)1;
    }
    return filled == page_size - upper ? NULL : "the sizes of the page's records do not add up";
}

#endif
