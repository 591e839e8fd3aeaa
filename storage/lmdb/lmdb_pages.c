#define _GNU_SOURCE /* SEEK_DATA */
#include "storage/lmdb/lmdb_pages.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/base/limits.h"
#include "proto/base/mem.h"
#include "storage/lmdb/lmdb_layout.h"

#define MAGIC 0xBEEFC0DEu
#define VERSION 1u
#define SMALLEST_PAGE_BYTES 512u
#define LARGEST_PAGE_BYTES 32768u /* LMDB uses no larger page, whatever the system's size is. */
#define PAGES_PROBED 8
/* Pages that one transaction frees again were perhaps never written; they are 131071 at most. */
#define LONG_HOLE_BYTES (1ll << 30)

enum { KEYS_ARE_NUMBERS = 0x08 };                                   /* A flag of a tree. */
enum { AT_FREE = HEAD_SIZE + 24, AT_TABLES = AT_FREE + TREE_SIZE }; /* In pages 0 and 1. */
enum { AT_LAST = AT_TABLES + TREE_SIZE, AT_TRANSACTION = AT_LAST + 8 };

/* The names carry the format: a store of another one has other tables. */
const char *const lmdb_table_names[KV_TABLES] = {
    [KV_META] = "meta.1",
    [KV_LOG] = "log.1",
    [KV_STATE] = "state.1",
};

/* Where the last byte lies that LMDB wrote in good order. A damaged number of a page makes it, or whoever fills a file
 * that seems too short, reach far behind that, and nobody could read so many zeros. What was written there is lost like
 * any page. */
static off_t written_end(int fd, off_t size)
{
    off_t end = 0;
    off_t at;
    while (end < size && (at = lseek(fd, end, SEEK_DATA)) >= 0) {
        if (at - end > LONG_HOLE_BYTES) {
            return end;
        }
        off_t hole = lseek(fd, at, SEEK_HOLE);
        if (hole <= at) {
            return size;
        }
        end = hole;
    }
    return end == 0 || (end < size && errno != ENXIO) ? size : end;
}

/* A store keeps the page size that it was created with, and page 0 records it. If that field is damaged, the size is the
 * one at which some page starts with its own number. */
static size_t page_size_of(int fd)
{
    uint8_t field[8];
    size_t size = pread(fd, field, sizeof field, AT_FREE) == sizeof field ? u32(field) : 0;
    if (size >= SMALLEST_PAGE_BYTES && size <= LARGEST_PAGE_BYTES && (size & (size - 1)) == 0) {
        return size;
    }
    for (uint64_t page = 1; page < PAGES_PROBED; page++) {
        for (size = LARGEST_PAGE_BYTES; size >= SMALLEST_PAGE_BYTES; size /= 2) {
            if (pread(fd, field, sizeof field, (off_t)(page * size)) == sizeof field && u64(field) == page) {
                return size;
            }
        }
    }
    size = (size_t)sysconf(_SC_PAGESIZE);
    return size < LARGEST_PAGE_BYTES ? size : LARGEST_PAGE_BYTES;
}

enum sg_err lmdb_pages_open(const char *dir, struct lmdb_pages *out, char *why, size_t why_size)
{
    char path[PATH_MAX];
    struct stat st;
    int n = snprintf(path, sizeof path, "%s/data.mdb", dir);
    int fd = n < (int)sizeof path ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    if (fd < 0 || fstat(fd, &st) != 0) {
        int code = errno;
        (void)snprintf(why, why_size, "%s: cannot read the store's data file", path);
        if (fd >= 0) {
            (void)close(fd);
        }
        return code == ENOENT ? SG_NOTFOUND : SG_IO;
    }
    *out = (struct lmdb_pages){.n = (size_t)written_end(fd, st.st_size), .page_size = page_size_of(fd)};
    if (out->n < ENDS * out->page_size) {
        (void)close(fd);
        (void)snprintf(why, why_size, "%s: the store's data file is empty or truncated", path);
        return SG_NOTFOUND;
    }
    void *map = mmap(NULL, out->n, PROT_READ, MAP_PRIVATE, fd, 0);
    (void)close(fd);
    if (map == MAP_FAILED) {
        (void)snprintf(why, why_size, "%s: cannot map the store's data file into memory", path);
        return SG_IO;
    }
    out->p = map;
    return SG_OK;
}

void lmdb_pages_close(struct lmdb_pages *f)
{
    CHECK(munmap((void *)(uintptr_t)f->p, f->n) == 0);
    *f = (struct lmdb_pages){0};
}

/* --- Is it whole? ------------------------------------------------------------------------ */

static enum sg_err explain(char *why, size_t why_size, const char *what, uint64_t page)
{
    (void)snprintf(why, why_size, "page %" PRIu64 " of the store is damaged: %s", page, what);
    return SG_CORRUPT;
}

static enum sg_err ends_agree(const struct lmdb_pages *f, char *why, size_t why_size)
{
    uint64_t transactions[ENDS];
    for (uint64_t i = 0; i < ENDS; i++) {
        const uint8_t *page = f->p + i * f->page_size;
        transactions[i] = u64(page + AT_TRANSACTION);
        if (u64(page) != i || u16(page + 10) != END || u32(page + HEAD_SIZE) != MAGIC ||
            u32(page + HEAD_SIZE + 4) != VERSION || u32(page + AT_FREE) != f->page_size) {
            return explain(why, why_size, "the page is not a valid LMDB meta page", i);
        }
        /* Else the commit before the last one would pass for the last. */
        if (transactions[i] != 0 && transactions[i] % ENDS != i) {
            return explain(why, why_size, "the LMDB meta page has the wrong transaction ID", i);
        }
    }
    uint64_t greater = transactions[0] > transactions[1] ? transactions[0] : transactions[1];
    if (greater > transactions[0] + 1 || greater > transactions[1] + 1) {
        return explain(why, why_size, "the transaction IDs in the two LMDB meta pages are not consecutive",
                       0);
    }
    return SG_OK;
}

/* That of the last commit. */
static const uint8_t *newer_end(const struct lmdb_pages *f)
{
    const uint8_t *second = f->p + f->page_size;
    return u64(second + AT_TRANSACTION) > u64(f->p + AT_TRANSACTION) ? second : f->p;
}

enum tree_kind { FREE_PAGES, TABLES, RECORDS };

struct walk {
    const struct lmdb_pages *f;
    enum tree_kind kind;  /* Of the tree that is being walked. */
    uint64_t pages;       /* That LMDB knows of. */
    uint64_t taken;       /* Of them. */
    uint64_t records;     /* Of the tree that is being walked. */
    uint64_t transaction; /* The last one. */
    uint8_t *used;        /* A byte a page. */
    const char *what;
    uint64_t page; /* That what is about. */
    bool is_lost;  /* No record on it can be read. */
    bool whole_tables[KV_TABLES];
};

static bool wrong(struct walk *w, const char *what, uint64_t page)
{
    w->what = what;
    w->page = page;
    return false;
}

static bool take(struct walk *w, uint64_t page, uint64_t count)
{
    if (page < ENDS || page >= w->pages || count > w->pages - page) {
        return wrong(w, "the page is referenced but is outside the store", page);
    }
    for (uint64_t i = page; i < page + count; i++) {
        if (w->used[i] != 0) {
            return wrong(w, "the page is referenced twice", i);
        }
        w->used[i] = 1;
    }
    w->taken += count;
    return true;
}

/* Of pages that are read: LMDB may never have written those that it has freed again. */
static bool take_written(struct walk *w, uint64_t page, uint64_t count)
{
    if (!take(w, page, count)) {
        return false;
    }
    w->is_lost = (page + count) * w->f->page_size > w->f->n;
    return !w->is_lost || wrong(w, "the page is past the end of the store's file", page);
}

/* Keys of a page lie from low on and before high; without bytes: there is no bound. */
struct bounds {
    struct span low, high;
};

static int compare(const struct walk *w, struct span a, struct span b)
{
    if (w->kind == FREE_PAGES && a.n == 8 && b.n == 8) { /* Transactions. */
        return u64(a.p) < u64(b.p) ? -1 : u64(a.p) > u64(b.p);
    }
    return span_cmp(a, b);
}

static bool is_within(const struct walk *w, struct span key, struct bounds b)
{
    return (b.low.p == NULL || compare(w, b.low, key) <= 0) &&
           (b.high.p == NULL || compare(w, key, b.high) < 0);
}

/* Are header and nodes within the page, and do the nodes fill what is not free? */
static bool page_fits(struct walk *w, uint64_t page, uint16_t flags)
{
    const uint8_t *p = w->f->p + page * w->f->page_size;
    const char *fault = header_fault(p, w->f->page_size, page, flags);
    fault = fault != NULL ? fault : nodes_fault(p, w->f->page_size);
    return fault == NULL || wrong(w, fault, page);
}

static bool is_table(struct span name)
{
    for (size_t i = 0; i < KV_TABLES; i++) {
        if (span_eq(name, span_str(lmdb_table_names[i]))) {
            return true;
        }
    }
    return false;
}

/* A store that has some of our tables and not all is ours, and a name in it is damaged: LMDB would say
 * that the table is not there. One without any is a foreign one, or new. */
static enum sg_err names_check(const struct lmdb_pages *f, char *why, size_t why_size)
{
    const uint8_t *tables = newer_end(f) + AT_TABLES;
    uint64_t root = u64(tables + 40);
    struct walk w = {.f = f};
    size_t known = 0;
    if (u16(tables + 6) != 1 || root >= f->n / f->page_size || !page_fits(&w, root, LEAF)) {
        return SG_OK; /* Nothing can be said here. */
    }
    const uint8_t *p = f->p + root * f->page_size;
    size_t count = (u16(p + 12) - HEAD_SIZE) / 2;
    for (size_t i = 0; i < count; i++) {
        known += is_table(key_of(node_at(p, i)));
    }
    return known == 0 || (known == KV_TABLES && count == known)
               ? SG_OK
               : explain(why, why_size, "the name of a table is damaged", root);
}

enum sg_err lmdb_pages_check_ends(const struct lmdb_pages *f, char *why, size_t why_size)
{
    enum sg_err err = ends_agree(f, why, why_size);
    return err == SG_OK ? names_check(f, why, why_size) : err;
}

/* Takes the pages of a large one. */
static bool value_get(struct walk *w, const uint8_t *node, struct span *out)
{
    struct span key = key_of(node);
    *out = span_of(key.p + key.n, size_of(node));
    if ((u16(node + 4) & VALUE_IS_LARGE) == 0) {
        return true;
    }
    /* A shorter value may have taken the place of a longer one, and has all its pages. */
    uint64_t first = u64(out->p);
    uint64_t needed = (HEAD_SIZE + out->n + w->f->page_size - 1) / w->f->page_size;
    if (first >= w->f->n / w->f->page_size) {
        return take_written(w, first, needed); /* No, and it says why. */
    }
    const uint8_t *head = w->f->p + first * w->f->page_size;
    uint64_t count = u32(head + 12);
    out->p = head + HEAD_SIZE;
    if (u64(head) != first || u16(head + 10) != LARGE || count < needed) {
        return wrong(w, "the page should contain a large record, but is not a valid overflow page", first);
    }
    return take_written(w, first, count);
}

/* Count and numbers of pages that nobody uses, from the greatest down: LMDB takes several that follow each
 * other by the first and the last, and would write over what is in use. The key is the transaction that freed them. */
static bool free_take(struct walk *w, uint64_t page, struct span key, struct span list)
{
    uint64_t count = list.n < 8 ? UINT64_MAX : u64(list.p);
    if (key.n != 8 || u64(key.p) == 0 || u64(key.p) > w->transaction || count > list.n / 8 - 1) {
        return wrong(w, "the page has an invalid list of free pages", page);
    }
    for (uint64_t i = 1; i <= count; i++) {
        if (i > 1 && u64(list.p + 8 * i) >= u64(list.p + 8 * (i - 1))) {
            return wrong(w, "the page's list of free pages is not in order", page);
        }
        if (!take(w, u64(list.p + 8 * i), 1)) {
            return false;
        }
    }
    return true;
}

static bool tree_walk(struct walk *w, const uint8_t *tree, enum tree_kind kind);

static bool table_walk(struct walk *w, struct span name, const uint8_t *tree)
{
    bool is_whole = tree_walk(w, tree, RECORDS);
    for (size_t i = 0; i < KV_TABLES; i++) {
        w->whole_tables[i] |= is_whole && span_is(name, lmdb_table_names[i]);
    }
    return is_whole;
}

static bool record_take(struct walk *w, uint64_t page, const uint8_t *node)
{
    struct span value;
    uint16_t flags = u16(node + 4);
    if ((flags & ~VALUE_IS_LARGE) != (w->kind == TABLES ? VALUE_IS_TREE : 0)) {
        return wrong(w, "a record on the page has an unknown type", page);
    }
    if (!value_get(w, node, &value)) {
        return false;
    }
    w->records++;
    switch (w->kind) {
    case FREE_PAGES:
        return free_take(w, page, key_of(node), value);
    case TABLES:
        if (value.n != TREE_SIZE) {
            return wrong(w, "the page has an invalid description of a table", page);
        }
        return table_walk(w, key_of(node), value.p);
    case RECORDS:
    default:
        /* A size that rotted becomes a true one when LMDB moves the record to another page: it takes as many
         * pages as the size asks for, and copies what happens to lie behind the value. */
        return (key_of(node).n > 0 && key_of(node).n <= KEY_SIZE_MAX_BYTES &&
                value.n <= RECORD_SIZE_MAX_BYTES + KV_CHECKSUM_SIZE) ||
               wrong(w, "a record on the page exceeds the maximum size", page);
    }
}

static bool leaf_walk(struct walk *w, uint64_t page, struct bounds bounds)
{
    const uint8_t *p = w->f->p + page * w->f->page_size;
    size_t count = (u16(p + 12) - HEAD_SIZE) / 2;
    for (size_t i = 0; i < count; i++) {
        const uint8_t *node = node_at(p, i);
        if (!is_within(w, key_of(node), bounds) ||
            (i > 0 && compare(w, key_of(node_at(p, i - 1)), key_of(node)) >= 0)) {
            return wrong(w, "the page's keys are not in order", page);
        }
        if (!record_take(w, page, node)) {
            return false;
        }
    }
    return true;
}

bool lmdb_pages_record(const struct lmdb_pages *f, size_t at, struct span *key, struct span *stored)
{
    const uint8_t *p = f->p + at;
    size_t room = f->page_size - at % f->page_size;
    if (room < NODE_SIZE || f->n - at < room) {
        return false;
    }
    *key = key_of(p);
    if (key->n == 0 || key->n > KEY_SIZE_MAX_BYTES || NODE_SIZE + key->n > room) {
        return false;
    }
    room -= NODE_SIZE + key->n;
    *stored = span_of(key->p + key->n, size_of(p));
    if (stored->n > RECORD_SIZE_MAX_BYTES + KV_CHECKSUM_SIZE) {
        return false;
    }
    if ((u16(p + 4) & VALUE_IS_LARGE) == 0) {
        return stored->n <= room;
    }
    if (room < 8 || u64(stored->p) >= f->n / f->page_size) {
        return false;
    }
    size_t value_at = (size_t)u64(stored->p) * f->page_size + HEAD_SIZE;
    stored->p = f->p + value_at;
    return stored->n <= f->n - value_at;
}

/* Of a leaf that makes no sense: was it never there, or cut off? Of a file that was cut short and filled with zeros,
 * many pages are so. A record ends where its page does, and with a checksum or the number of a page. Where a damaged
 * pointer leads to, nothing is missing. */
static bool is_lost(const struct walk *w, uint64_t page)
{
    const uint8_t *p = w->f->p + page * w->f->page_size;
    bool is_blank = p[0] == 0 && memcmp(p, p + 1, w->f->page_size - 1) == 0;
    return is_blank || (u64(p) == page && u16(p + 10) == LEAF && u64(p + w->f->page_size - 8) == 0);
}

/* levels: from here down to the leaves, 1 for a leaf. The first key of a branch is not used. */
static bool page_walk(struct walk *w, uint64_t page, unsigned levels, struct bounds bounds)
{
    if (!take_written(w, page, 1)) {
        return false;
    }
    if (!page_fits(w, page, levels == 1 ? LEAF : BRANCH)) {
        w->is_lost = levels == 1 && w->kind == RECORDS && is_lost(w, page);
        return false;
    }
    if (levels == 1) {
        return leaf_walk(w, page, bounds);
    }
    const uint8_t *p = w->f->p + page * w->f->page_size;
    size_t count = (u16(p + 12) - HEAD_SIZE) / 2;
    if (count == 1 && w->kind != FREE_PAGES) { /* LMDB aborts. */
        return wrong(w, "the page is a B-tree branch with only one child, which LMDB does not allow", page);
    }
    for (size_t i = 0; i < count; i++) {
        const uint8_t *node = node_at(p, i);
        struct bounds below = {i == 0 ? bounds.low : key_of(node),
                               i + 1 == count ? bounds.high : key_of(node_at(p, i + 1))};
        uint64_t child = (uint64_t)size_of(node) | (uint64_t)u16(node + 4) << 32;
        if (i > 0 && !is_within(w, below.low, bounds)) {
            return wrong(w, "the page's keys are not in order", page);
        }
        if (!page_walk(w, child, levels - 1, below)) {
            return false;
        }
    }
    return true;
}

static bool tree_walk(struct walk *w, const uint8_t *tree, enum tree_kind kind)
{
    enum tree_kind above = w->kind;
    uint64_t records_above = w->records;
    unsigned depth = u16(tree + 6);
    uint64_t root = u64(tree + 40);
    if (u16(tree + 4) != (kind == FREE_PAGES ? KEYS_ARE_NUMBERS : 0)) {
        return wrong(w, "the B-tree that starts at this page has an unknown key order", root);
    }
    if (root == NO_PAGE && depth == 0) {
        return u64(tree + 32) == 0 || wrong(w, "an empty B-tree claims to contain records", root);
    }
    if (depth == 0 || depth > CURSOR_STACK) {
        return wrong(w, "the B-tree that starts at this page has an invalid depth", root);
    }
    w->kind = kind;
    w->records = 0;
    if (!page_walk(w, root, depth, (struct bounds){SPAN_NONE, SPAN_NONE})) {
        return false;
    }
    /* They vanish when a page that hides some is written anew. */
    if (w->records != u64(tree + 32)) {
        return wrong(w, "the B-tree that starts at this page is missing records", root);
    }
    w->kind = above;
    w->records = records_above;
    return true;
}

/* Each page is in a tree or free, and once. */
static bool nothing_is_left(struct walk *w)
{
    if (w->taken == w->pages - ENDS) {
        return true;
    }
    const uint8_t *left = memchr(w->used + ENDS, 0, w->pages - ENDS);
    return wrong(w, "the page is neither in use nor listed as free", (uint64_t)(left - w->used));
}

/* A damaged pointer may lead to a page that was freed before it was ever written: then nothing is missing. */
static bool is_free(const struct walk *failed)
{
    struct walk w = {
        .f = failed->f, .pages = failed->pages, .transaction = failed->transaction, .used = failed->used};
    memset(w.used, 0, w.pages);
    return tree_walk(&w, newer_end(w.f) + AT_FREE, FREE_PAGES) && w.used[failed->page] != 0;
}

enum sg_err lmdb_pages_check(const struct lmdb_pages *f, char *why, size_t why_size)
{
    enum sg_err err = lmdb_pages_check_ends(f, why, why_size);
    if (err != SG_OK) {
        return err;
    }
    const uint8_t *end = newer_end(f);
    struct walk w = {.f = f, .pages = u64(end + AT_LAST) + 1, .transaction = u64(end + AT_TRANSACTION)};
    if (w.pages < ENDS || w.pages > (STORE_MAP_SIZE_MAX_BYTES / f->page_size)) {
        return explain(why, why_size, "the LMDB meta page has an invalid page count",
                       (uint64_t)(end != f->p));
    }
    w.used = mem_zalloc(w.pages, 1);
    if (!tree_walk(&w, end + AT_TABLES, TABLES) || !tree_walk(&w, end + AT_FREE, FREE_PAGES) ||
        !nothing_is_left(&w)) {
        err = explain(why, why_size, w.what, w.page);
        /* Lost rows come back from other replicas. Their table is walked last, because its name sorts last. */
        bool has_promises = w.whole_tables[KV_META] && w.whole_tables[KV_LOG];
        err = w.is_lost && !has_promises && !is_free(&w) ? SG_UNKNOWN : err;
    }
    mem_free(w.used);
    return err;
}

/* --- What is on it? ---------------------------------------------------------------------- */

bool lmdb_pages_is_room(const struct lmdb_pages *f, size_t at)
{
    const uint8_t *p = f->p + at / f->page_size * f->page_size;
    size_t lower = u16(p + 12);
    size_t upper = u16(p + 14);
    bool is_leaf = u64(p) == at / f->page_size && u16(p + 10) == LEAF && lower >= HEAD_SIZE &&
                   lower <= upper && upper <= f->page_size;
    return is_leaf && at % f->page_size >= lower && at % f->page_size < upper;
}

void lmdb_pages_each(const struct lmdb_pages *f,
                     void (*found)(void *impl, struct span key, struct span stored), void *impl)
{
    for (size_t at = ENDS * f->page_size; at < f->n; at += 2) {
        struct span key;
        struct span stored;
        if (lmdb_pages_record(f, at, &key, &stored)) {
            found(impl, key, stored);
        }
    }
}
