#include "storage/memory/mem_disk.h"

#include <string.h>

#include "proto/base/mem.h"

/* A sector as it was before it was written, in the order of writing. */
struct old_sector {
    uint64_t at;
    bool is_flushed; /* A flush has begun behind it. */
    uint8_t bytes[DISK_SECTOR_BYTES];
};

struct mem_disk {
    uint8_t *content; /* No struct bytes: the simulator counts the memory of those as a node's. */
    size_t size;
    struct old_sector *old; /* Of what is not durable. */
    size_t old_count, old_cap;
    bool manual_flush;
    uint64_t generation;
    mem_disk_fault fault;
    void *fault_impl;
};

struct open_disk {
    struct mem_disk *m;
    uint64_t generation;
};

static enum sg_err ask(const struct open_disk *o, enum mem_disk_op op)
{
    if (o->generation != o->m->generation) {
        return SG_IO;
    }
    return o->m->fault == NULL ? SG_OK : o->m->fault(o->m->fault_impl, op);
}

static uint64_t mem_size(void *impl)
{
    return ((const struct open_disk *)impl)->m->size;
}

static enum sg_err mem_grow(void *impl, uint64_t size)
{
    struct mem_disk *m = ((const struct open_disk *)impl)->m;
    enum sg_err err = ask(impl, MEM_DISK_GROW);
    if (err == SG_OK && size > m->size) {
        m->content = mem_realloc(m->content, (size_t)size);
        memset(m->content + m->size, 0, (size_t)size - m->size);
        m->size = (size_t)size;
    }
    return err;
}

static enum sg_err mem_read(void *impl, uint64_t at, void *out, size_t n)
{
    const struct mem_disk *m = ((const struct open_disk *)impl)->m;
    enum sg_err err = ask(impl, MEM_DISK_READ);
    if (err == SG_OK && (at > m->size || n > m->size - at)) {
        err = SG_INVALID;
    }
    if (err == SG_OK && n > 0) {
        memcpy(out, m->content + at, n);
    }
    return err;
}

static void keep_old(struct mem_disk *m, uint64_t at)
{
    if (m->old_count == m->old_cap) {
        m->old_cap = m->old_cap == 0 ? 16 : 2 * m->old_cap;
        m->old = mem_realloc(m->old, m->old_cap * sizeof(*m->old));
    }
    struct old_sector *o = &m->old[m->old_count++];
    o->at = at;
    o->is_flushed = false;
    memcpy(o->bytes, m->content + at, DISK_SECTOR_BYTES);
}

static enum sg_err mem_write(void *impl, uint64_t at, struct span data)
{
    struct mem_disk *m = ((const struct open_disk *)impl)->m;
    enum sg_err err = ask(impl, MEM_DISK_WRITE);
    if (err != SG_OK) {
        return err;
    }
    CHECK(at % DISK_SECTOR_BYTES == 0);
    CHECK(data.n % DISK_SECTOR_BYTES == 0);
    CHECK(at + data.n <= m->size);
    for (size_t i = 0; i < data.n; i += DISK_SECTOR_BYTES) {
        keep_old(m, at + i);
    }
    memcpy(m->content + at, data.p, data.n);
    return SG_OK;
}

void mem_disk_settle(struct mem_disk *m)
{
    size_t left = 0;
    for (size_t i = 0; i < m->old_count; i++) {
        if (!m->old[i].is_flushed) {
            m->old[left++] = m->old[i];
        }
    }
    m->old_count = left;
}

static enum sg_err mem_flush(void *impl)
{
    struct mem_disk *m = ((const struct open_disk *)impl)->m;
    enum sg_err err = ask(impl, MEM_DISK_FLUSH);
    for (size_t i = 0; err == SG_OK && i < m->old_count; i++) {
        m->old[i].is_flushed = true;
    }
    if (err == SG_OK && !m->manual_flush) {
        mem_disk_settle(m);
    }
    return err;
}

static void mem_close(void *impl)
{
    mem_free(impl);
}

static const struct disk_ops mem_ops = {
    .size = mem_size,
    .grow = mem_grow,
    .read = mem_read,
    .write = mem_write,
    .flush = mem_flush,
    .close = mem_close,
};

struct mem_disk *mem_disk_new(void)
{
    return mem_zalloc(1, sizeof(struct mem_disk));
}

void mem_disk_free(struct mem_disk *m)
{
    mem_free(m->content);
    mem_free(m->old);
    mem_free(m);
}

void mem_disk_open(struct mem_disk *m, struct disk *out)
{
    struct open_disk *o = mem_zalloc(1, sizeof(*o));
    *o = (struct open_disk){m, ++m->generation};
    *out = (struct disk){&mem_ops, o};
}

void mem_disk_set_manual_flush(struct mem_disk *m, bool manual)
{
    m->manual_flush = manual;
}

/* From the newest back, so that of a sector that was written twice any state may be left. */
void mem_disk_crash(struct mem_disk *m, bool (*keep)(void *impl), void *impl)
{
    m->generation++;
    while (m->old_count > 0) {
        const struct old_sector *o = &m->old[--m->old_count];
        if (keep == NULL || !keep(impl)) {
            memcpy(m->content + o->at, o->bytes, DISK_SECTOR_BYTES);
        }
    }
}

void mem_disk_wipe(struct mem_disk *m)
{
    m->generation++;
    m->old_count = 0;
    m->size = 0;
}

void mem_disk_set_fault(struct mem_disk *m, mem_disk_fault fault, void *impl)
{
    m->fault = fault;
    m->fault_impl = impl;
}

void mem_disk_flip_bit(struct mem_disk *m, uint64_t at, unsigned bit)
{
    CHECK(at < m->size);
    m->content[at] ^= (uint8_t)(1u << (bit % 8));
}

uint64_t mem_disk_size(const struct mem_disk *m)
{
    return m->size;
}
