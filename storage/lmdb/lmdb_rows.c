/* The checks rest on one fact: a binary search that a single wrong key leads astray ends next to that key. */
#include "storage/lmdb/lmdb_rows.h"

#include <unistd.h>

#include "proto/base/limits.h"
#include "proto/base/mem.h"
#include "storage/lmdb/lmdb_layout.h"

#define MAP_ALIGNMENT \
    4096u /* No system has smaller pages. A store's pages may be larger than the system's. */
#define NO_INDEX SIZE_MAX

/* A checked leaf. Its keys are at least low and less than high; SPAN_NONE is no bound. */
struct leaf {
    const uint8_t *page; /* NULL: none. */
    size_t count;
    struct span low, high;
    bool is_sealed[2]; /* No key of its range hides past its lower or upper end. */
    size_t damaged;    /* The record whose true key is in repaired, or NO_INDEX. */
    size_t repaired_size;
    uint8_t repaired[KEY_SIZE_MAX_BYTES + 1];
};

struct lmdb_rows {
    struct lmdb_map map;
    uint64_t pages_count;
    uint8_t *free_bits;
    uint64_t free_count;
    uint64_t root;
    unsigned depth;                  /* 0: the table is empty. */
    struct leaf fingers[KV_REGIONS]; /* The leaf that each region of keys used last. */
    struct leaf *walked;             /* The last seek returned record walked_at of this leaf; NULL: none. */
    size_t walked_at;
};

bool lmdb_map_locate(struct lmdb_map *map, const uint8_t *in_leaf, int fd)
{
    size_t step = map->page_size < MAP_ALIGNMENT ? map->page_size : MAP_ALIGNMENT;
    for (size_t back = (uintptr_t)in_leaf % step; back < map->page_size; back += step) {
        const uint8_t *page = in_leaf - back;
        uint8_t head[HEAD_SIZE];
        uint64_t number = u64(page);
        if (number < STORE_MAP_SIZE_MAX_BYTES / map->page_size && u16(page + 10) == LEAF &&
            pread(fd, head, sizeof head, (off_t)(number * map->page_size)) == sizeof head &&
            memcmp(head, page, sizeof head) == 0) {
            map->base = page - number * map->page_size;
            return true;
        }
    }
    return false;
}

/* --- The snapshot ----------------------------------------------------------------------------- */

struct lmdb_rows *lmdb_rows_new(struct lmdb_map map)
{
    struct lmdb_rows *r = mem_zalloc(1, sizeof *r);
    r->map = map;
    return r;
}

void lmdb_rows_free(struct lmdb_rows *r)
{
    if (r != NULL) {
        mem_free(r->free_bits);
        mem_free(r);
    }
}

void lmdb_rows_reset(struct lmdb_rows *r, uint64_t pages_count)
{
    mem_free(r->free_bits);
    r->free_bits = mem_zalloc(pages_count / 8 + 1, 1);
    r->free_count = 0;
    r->pages_count = pages_count;
}

bool lmdb_rows_wants_free(const struct lmdb_rows *r)
{
    return r->free_count < STORE_FREE_PAGES_CHECKED_MAX;
}

bool lmdb_rows_add_free(struct lmdb_rows *r, struct span list)
{
    if (list.n < 8 || u64(list.p) > list.n / 8 - 1) {
        return false;
    }
    for (uint64_t i = u64(list.p); i > 0 && lmdb_rows_wants_free(r); i--, r->free_count++) {
        uint64_t page = u64(list.p + 8 * i);
        if (page >= r->pages_count) {
            return false;
        }
        r->free_bits[page / 8] |= (uint8_t)(1u << page % 8);
    }
    return true;
}

/* A free page can hold an old version of a live one, which would pass every other check. */
static bool is_live(const struct lmdb_rows *r, uint64_t page)
{
    return page >= ENDS && page < r->pages_count && (r->free_bits[page / 8] >> page % 8 & 1) == 0;
}

bool lmdb_rows_begin(struct lmdb_rows *r, struct span tree)
{
    for (size_t i = 0; i < KV_REGIONS; i++) {
        r->fingers[i].page = NULL;
    }
    r->walked = NULL;
    if (tree.n != TREE_SIZE || !is_live(r, (uint64_t)(tree.p - r->map.base) / r->map.page_size)) {
        return false;
    }
    r->depth = u16(tree.p + 6);
    r->root = u64(tree.p + 40);
    return r->depth <= CURSOR_STACK && (r->depth == 0) == (r->root == NO_PAGE);
}

/* Return a live page with a valid header, or NULL. */
static const uint8_t *page_at(const struct lmdb_rows *r, uint64_t number, uint16_t flags)
{
    if (!is_live(r, number)) {
        return NULL;
    }
    const uint8_t *p = r->map.base + number * r->map.page_size;
    return header_fault(p, r->map.page_size, number, flags) == NULL ? p : NULL;
}

/* --- Records ------------------------------------------------------------------------------------ */

/* Return the value that follows a key of key_size bytes in node. It is empty if it lies outside the live pages. */
static struct span stored_of(const struct lmdb_rows *r, const uint8_t *node, size_t key_size)
{
    const uint8_t *p = node + NODE_SIZE + key_size;
    size_t size = size_of(node);
    if ((u16(node + 4) & VALUE_IS_LARGE) == 0) {
        return span_of(p, size);
    }
    uint64_t first = u64(p);
    if (!is_live(r, first) || size > RECORD_SIZE_MAX_BYTES + KV_CHECKSUM_SIZE ||
        !is_live(r, first + (HEAD_SIZE + size - 1) / r->map.page_size)) {
        return span_of(p, 0);
    }
    p = r->map.base + first * r->map.page_size + HEAD_SIZE;
    if (size > 0) {
        (void)((const volatile uint8_t *)p)[size - 1]; /* A truncated file traps here, not in the caller. */
    }
    return span_of(p, size);
}

static bool verifies(const struct lmdb_rows *r, const uint8_t *node, struct span key)
{
    struct span value;
    return kv_record_open(KV_STATE, key, stored_of(r, node, key.n), &value);
}

static struct span key_at(const struct leaf *l, size_t i)
{
    return i == l->damaged ? span_of(l->repaired, l->repaired_size) : key_of(node_at(l->page, i));
}

static struct span value_at(const struct lmdb_rows *r, const struct leaf *l, size_t i)
{
    const uint8_t *node = node_at(l->page, i);
    return i == l->damaged ? span_of(node, 0) : stored_of(r, node, key_of(node).n);
}

/* If record i fails its checksum, and passes it with one bit of its key changed, use that key from now on. Return true
 * if so. Of the bits of a key's size, only the lowest can change without nodes_fault() noticing. */
static bool repair(const struct lmdb_rows *r, struct leaf *l, size_t i)
{
    const uint8_t *node = node_at(l->page, i);
    struct span key = key_of(node);
    if (l->damaged != NO_INDEX || key.n > KEY_SIZE_MAX_BYTES + 1 || verifies(r, node, key)) {
        return false;
    }
    bool has_room = (size_t)(node - l->page) + NODE_SIZE + (key.n ^ 1) +
                        ((u16(node + 4) & VALUE_IS_LARGE) != 0 ? 8 : size_of(node)) <=
                    r->map.page_size;
    bool is_found =
        has_room && (key.n ^ 1) <= KEY_SIZE_MAX_BYTES && verifies(r, node, span_of(key.p, key.n ^ 1));
    l->repaired_size = is_found ? key.n ^ 1 : key.n;
    memcpy(l->repaired, key.p, l->repaired_size);
    for (size_t bit = 0; !is_found && bit < 8 * key.n; bit++) {
        uint8_t mask = (uint8_t)(1u << bit % 8);
        l->repaired[bit / 8] ^= mask;
        is_found = verifies(r, node, span_of(l->repaired, key.n));
        l->repaired[bit / 8] ^= is_found ? 0 : mask;
    }
    l->damaged = is_found ? i : NO_INDEX;
    return is_found;
}

/* --- From the root to a leaf ---------------------------------------------------------------------- */

static bool is_within(const struct leaf *l, struct span key)
{
    return (l->low.p == NULL || span_cmp(l->low, key) <= 0) &&
           (l->high.p == NULL || span_cmp(key, l->high) < 0);
}

/* Return the key from which child i of a branch starts; for i == count, where the branch ends. */
static struct span separator(const uint8_t *page, const struct leaf *range, size_t i)
{
    return i == 0 ? range->low : i == nodes_count(page) ? range->high : key_of(node_at(page, i));
}

/* Choose the child of a branch that has key or, with is_below, the keys just below it, and narrow l's range to that child.
 * Return false if the separators around it are out of order. */
static bool branch_step(const uint8_t *page, struct span key, bool is_below, struct leaf *l, uint64_t *child)
{
    size_t count = nodes_count(page);
    size_t low = 1;
    size_t high = count;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (span_cmp(key_of(node_at(page, middle)), key) < (is_below ? 0 : 1)) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    for (size_t i = low < 2 ? 0 : low - 2; i <= low && i < count; i++) {
        struct span a = separator(page, l, i);
        struct span b = separator(page, l, i + 1);
        if (a.p != NULL && b.p != NULL && span_cmp(a, b) >= 0) {
            return false;
        }
    }
    const uint8_t *node = node_at(page, low - 1);
    *child = (uint64_t)size_of(node) | (uint64_t)u16(node + 4) << 32;
    l->low = separator(page, l, low - 1);
    l->high = separator(page, l, low);
    return true;
}

/* A wrong pointer can lead into another table. One good checksum rules that out, and small records are tried first. */
static bool holds_rows(const struct lmdb_rows *r, struct leaf *l)
{
    for (unsigned is_large = 0; is_large <= 1; is_large++) {
        for (size_t i = 0; i < l->count; i++) {
            const uint8_t *node = node_at(l->page, i);
            if ((u16(node + 4) & VALUE_IS_LARGE) == is_large && verifies(r, node, key_of(node))) {
                return true;
            }
        }
    }
    /* A lone damaged row is a damaged record, not a damaged page, unless it belongs elsewhere. */
    const uint8_t *node = node_at(l->page, 0);
    struct span key = key_of(node);
    struct span stored = stored_of(r, node, key.n);
    struct span value;
    bool is_free_list = key.n == 8 && stored.n >= 8 && stored.n % 8 == 0 && u64(stored.p) < stored.n / 8;
    return l->count == 1 && !is_free_list && !kv_record_open(KV_META, key, stored, &value) &&
           !kv_record_open(KV_LOG, key, stored, &value);
}

static bool end_is_within(const struct lmdb_rows *r, struct leaf *l, size_t i)
{
    return is_within(l, key_at(l, i)) || (repair(r, l, i) && is_within(l, key_at(l, i)));
}

/* Load the leaf for key into l; see branch_step() for is_below. A branch can hide its last children, which matters only
 * at the end of a leaf, so its nodes are added up only with is_strict. Return false, with no leaf in l, on damage. */
static bool descend(const struct lmdb_rows *r, struct span key, bool is_below, bool is_strict, struct leaf *l)
{
    uint64_t number = r->root;
    l->page = NULL;
    l->low = l->high = SPAN_NONE;
    for (unsigned level = r->depth; level > 1; level--) {
        const uint8_t *branch = page_at(r, number, BRANCH);
        if (branch == NULL || (is_strict && nodes_fault(branch, r->map.page_size) != NULL) ||
            !branch_step(branch, key, is_below, l, &number)) {
            return false;
        }
    }
    const uint8_t *page = page_at(r, number, LEAF);
    if (page == NULL || nodes_fault(page, r->map.page_size) != NULL) {
        return false;
    }
    l->page = page;
    l->count = nodes_count(page);
    l->is_sealed[0] = l->is_sealed[1] = false;
    l->damaged = NO_INDEX;
    bool is_sound = end_is_within(r, l, 0) && end_is_within(r, l, l->count - 1) && holds_rows(r, l);
    l->page = is_sound ? page : NULL;
    return is_sound;
}

/* Return the checked leaf for key, or NULL on damage. */
static struct leaf *leaf_for(struct lmdb_rows *r, struct span key)
{
    struct leaf *l = &r->fingers[kv_region(key)];
    if (l->page != NULL && is_within(l, key)) {
        return l;
    }
    r->walked = r->walked == l ? NULL : r->walked;
    return descend(r, key, false, false, l) ? l : NULL;
}

/* Load the leaf after l (is_upper) or before it into next, whose page is NULL if there is none. A wrong separator sends a
 * search to the wrong side of it, and leaves keys outside the range of the other leaf. Return false on damage. */
static bool neighbor(const struct lmdb_rows *r, const struct leaf *l, bool is_upper, struct leaf *next)
{
    struct span bound = is_upper ? l->high : l->low;
    if (!descend(r, key_at(l, 0), false, true, next) || next->page != l->page) {
        return false;
    }
    next->page = NULL;
    return bound.p == NULL ||
           (descend(r, bound, !is_upper, true, next) && span_eq(is_upper ? next->low : next->high, bound));
}

/* A search without a match has ended before record i. Return false if that is an end of the leaf with damage past it. */
static bool ends_are_sealed(const struct lmdb_rows *r, struct leaf *l, size_t i)
{
    struct leaf next;
    bool is_upper = i == l->count;
    if ((i == 0 || is_upper) && !l->is_sealed[is_upper]) {
        l->is_sealed[is_upper] = neighbor(r, l, is_upper, &next);
        return l->is_sealed[is_upper];
    }
    return true;
}

/* --- Within a leaf ------------------------------------------------------------------------------------ */

/* Return the index of the first key that is not less than key. */
static size_t search(const struct leaf *l, struct span key, bool *is_equal)
{
    size_t low = 0;
    size_t high = l->count;
    *is_equal = false;
    while (low < high) {
        size_t middle = (low + high) / 2;
        int order = span_cmp(key_at(l, middle), key);
        if (order == 0) {
            *is_equal = true;
            return middle;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return low;
}

/* Return the index of a key that is not less than the next one, among the two records on each side of position i, or
 * NO_INDEX. */
static size_t disorder(const struct leaf *l, size_t i)
{
    for (size_t k = i < 2 ? 0 : i - 2; k <= i && k + 1 < l->count; k++) {
        if (span_cmp(key_at(l, k), key_at(l, k + 1)) >= 0) {
            return k;
        }
    }
    return NO_INDEX;
}

/* Could one wrong bit have turned a into b? */
static bool is_one_bit_away(struct span a, struct span b)
{
    unsigned bits = a.n == b.n ? 0 : 1;
    if ((a.n ^ b.n) > 1) {
        return false;
    }
    for (size_t i = a.n < b.n ? a.n : b.n; i-- > 0 && bits < 2;) {
        unsigned differing = a.p[i] ^ b.p[i];
        bits += differing == 0 ? 0 : (differing & (differing - 1)) == 0 ? 1 : 2;
    }
    return bits == 1;
}

/* Return true if key is the least key after previous, as a walk asks for it. */
static bool follows(struct span previous, struct span key)
{
    return key.n == previous.n + 1 && key.p[previous.n] == 0 && memcmp(key.p, previous.p, previous.n) == 0;
}

enum lookup { LOOKUP_EXACT, LOOKUP_FORWARD, LOOKUP_BACKWARD };

/* Could record i, next to where the search for key ended, be the wanted record under a damaged key? The caller verifies
 * the record that a seek returns, and a walk has verified the one that it continues from. */
static bool is_suspect(const struct leaf *l, size_t i, struct span key, enum lookup how, bool is_before)
{
    struct span own = key_at(l, i);
    if (how == LOOKUP_EXACT) {
        return is_one_bit_away(own, key);
    }
    return is_before == (how == LOOKUP_FORWARD) && !follows(own, key);
}

/* As search(), with a damaged key nearby repaired first. Return NO_INDEX on damage. */
static size_t find(const struct lmdb_rows *r, struct leaf *l, struct span key, enum lookup how,
                   bool *is_equal)
{
    size_t i = search(l, key, is_equal);
    if (*is_equal && how == LOOKUP_EXACT) {
        return i;
    }
    size_t k = disorder(l, i);
    bool is_repaired = k != NO_INDEX
                           ? repair(r, l, k) || repair(r, l, k + 1)
                           : (i > 0 && is_suspect(l, i - 1, key, how, true) && repair(r, l, i - 1)) ||
                                 (i < l->count && is_suspect(l, i, key, how, false) && repair(r, l, i));
    if (is_repaired) {
        i = search(l, key, is_equal);
        k = disorder(l, i);
    }
    return k == NO_INDEX && (*is_equal || ends_are_sealed(r, l, i)) ? i : NO_INDEX;
}

enum sg_err lmdb_rows_get(struct lmdb_rows *r, struct span key, struct span *value)
{
    bool is_equal = false;
    if (r->depth == 0) {
        return SG_NOTFOUND;
    }
    struct leaf *l = leaf_for(r, key);
    size_t i = l == NULL ? NO_INDEX : find(r, l, key, LOOKUP_EXACT, &is_equal);
    if (i == NO_INDEX) {
        return SG_CORRUPT;
    }
    if (is_equal) {
        *value = value_at(r, l, i);
    }
    return is_equal ? SG_OK : SG_NOTFOUND;
}

static bool is_unreadable(const struct lmdb_rows *r, const struct leaf *l, size_t i)
{
    return !verifies(r, node_at(l->page, i), key_of(node_at(l->page, i)));
}

/* A walk has reached record i. Keys out of order are tolerated only if a checksum will report one of them, so that a
 * backup of a damaged store gets past it. */
static enum sg_err arrive(const struct lmdb_rows *r, struct leaf *l, size_t i)
{
    size_t k = disorder(l, i);
    bool is_known = k == NO_INDEX || repair(r, l, k) || repair(r, l, k + 1) || is_unreadable(r, l, k) ||
                    is_unreadable(r, l, k + 1);
    return is_known ? SG_OK : SG_CORRUPT;
}

/* Replace l by the next leaf in the direction of a seek, and set *i to its nearest record. */
static enum sg_err cross(const struct lmdb_rows *r, struct leaf *l, bool backwards, size_t *i)
{
    struct leaf next;
    if (!neighbor(r, l, !backwards, &next)) {
        return SG_CORRUPT;
    }
    if (next.page == NULL) {
        return SG_NOTFOUND;
    }
    *l = next;
    *i = backwards ? l->count - 1 : 0;
    return arrive(r, l, *i);
}

/* Set r->walked and r->walked_at to the record that a seek for key finds. */
static enum sg_err place(struct lmdb_rows *r, struct span key, bool backwards)
{
    struct leaf *l = r->walked;
    size_t *i = &r->walked_at;
    bool is_equal = false;
    if (l != NULL && !backwards && follows(key_at(l, *i), key)) {
        return ++*i == l->count ? cross(r, l, false, i) : arrive(r, l, *i);
    }
    l = leaf_for(r, key);
    r->walked = l;
    *i = l == NULL ? NO_INDEX : find(r, l, key, backwards ? LOOKUP_BACKWARD : LOOKUP_FORWARD, &is_equal);
    if (*i == NO_INDEX) {
        return SG_CORRUPT;
    }
    if (!is_equal && *i == (backwards ? 0 : l->count)) {
        return cross(r, l, backwards, i);
    }
    *i -= !is_equal && backwards ? 1 : 0;
    return SG_OK;
}

enum sg_err lmdb_rows_seek(struct lmdb_rows *r, struct span key, bool backwards, struct span *found,
                           struct span *value)
{
    enum sg_err err = r->depth == 0 ? SG_NOTFOUND : place(r, key, backwards);
    if (err != SG_OK) {
        r->walked = NULL;
        return err;
    }
    *found = key_at(r->walked, r->walked_at);
    *value = value_at(r, r->walked, r->walked_at);
    return SG_OK;
}
