#include "supervisor/machine/disk.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "proto/base/mem.h"

#define PAGE 4096
#define PAGES 64 /* Of the file: a store writes here and there. */

static uint64_t now_us(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

static int ascending(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static bool flush_page(int fd, size_t page, uint8_t with)
{
    uint8_t bytes[PAGE];
    memset(bytes, with, sizeof bytes);
    return pwrite(fd, bytes, sizeof bytes, (off_t)(page * PAGE)) == PAGE && fdatasync(fd) == 0;
}

static enum sg_err failed(const char *dir, const char *step, char *why, size_t why_size)
{
    (void)snprintf(why, why_size, "%s: %s: %s", dir, step, strerror(errno));
    return SG_IO;
}

enum sg_err disk_measure(const char *dir, uint64_t for_ms, size_t count, struct disk_pace *out, char *why,
                         size_t why_size)
{
    char path[ADDRESS_SIZE_MAX + 64];
    uint64_t *took_us = mem_zalloc(count, sizeof *took_us);
    enum sg_err err = SG_OK;

    *out = (struct disk_pace){.count = 0};
    (void)snprintf(path, sizeof path, "%s/flush-%ld.tmp", dir, (long)getpid());
    int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        err = failed(dir, "cannot create a test file", why, why_size);
        goto out;
    }
    (void)unlink(path); /* Nothing stays, whatever happens. */
    for (size_t i = 0; i < PAGES && err == SG_OK; i++) {
        uint8_t bytes[PAGE] = {0};
        if (pwrite(fd, bytes, sizeof bytes, (off_t)(i * PAGE)) != PAGE) {
            err = failed(dir, "writing", why, why_size);
        }
    }
    if (err == SG_OK && fsync(fd) != 0) {
        err = failed(dir, "flushing", why, why_size);
    }
    for (uint64_t began = now_us(), at = began;
         err == SG_OK && out->count < count && (out->count == 0 || at - began < for_ms * 1000);) {
        if (!flush_page(fd, out->count % PAGES, (uint8_t)(out->count + 1))) {
            err = failed(dir, "flushing", why, why_size);
            break;
        }
        uint64_t then = now_us();
        took_us[out->count++] = then - at;
        at = then;
    }
    (void)close(fd);
    if (err == SG_OK) {
        qsort(took_us, out->count, sizeof *took_us, ascending);
        out->p50_us = took_us[out->count / 2];
        out->p99_us = took_us[out->count * 99 / 100];
        out->max_us = took_us[out->count - 1];
    }
out:
    mem_free(took_us);
    return err;
}
