/* Fixed-width stores into a record, for build.c. The record is filled with
 * blanks before. Widths are compile-time constants, so the loops unroll. */
#ifndef SHARD_ACH_FORMAT_PUT_H
#define SHARD_ACH_FORMAT_PUT_H

#include <string.h>

#include "proto/base/bytes.h"

/* Nothing is cut off. What does not fit fills its field with a character that no field takes: ach_verify() refuses
 * the record by its line, and no leader after the other dies of one payment. */
#define PUT_MISFIT 0x7F

/* The eight digits of n, below 100,000,000, as they lie in memory. One multiplication divides all parts of the word:
 * two halves by 100, then four quarters by 10. */
static inline uint64_t put_eight_digits(uint32_t n)
{
    uint64_t fours = n / 10000 | (uint64_t)(n % 10000) << 32;
    uint64_t hundreds = (fours * 10486 >> 20) & 0x0000007F0000007Fu; /* Exact below 10,000. */
    uint64_t twos = hundreds | (fours - 100 * hundreds) << 16;
    uint64_t tens = (twos * 103 >> 10) & 0x000F000F000F000Fu; /* Exact below 100. */
    return (tens | (twos - 10 * tens) << 8) + 0x3030303030303030u;
}

/* size digits, 16 at most, with leading zeros. */
static inline __attribute__((always_inline)) void put_digits(uint8_t *p, size_t size, uint64_t n)
{
    uint64_t limit = 1;
#pragma GCC unroll 16
    for (size_t i = 0; i < size; i++) {
        limit *= 10;
    }
    if (n >= limit) {
        memset(p, PUT_MISFIT, size);
        return;
    }
    const size_t low_size = size < 8 ? size : 8;
    const uint64_t low = put_eight_digits((uint32_t)(n % 100000000)) >> 8 * (8 - low_size);
    memcpy(p + size - low_size, &low, low_size);
    if (size > 8) {
        const uint64_t high = put_eight_digits((uint32_t)(n / 100000000)) >> 8 * (16 - size);
        memcpy(p, &high, size - 8);
    }
}

/* A text, left justified. Most have 8 to 16 characters: two moves that overlap cost less than a call. */
static inline void put_text(uint8_t *p, size_t size, struct span s)
{
    if (s.n > size) {
        memset(p, PUT_MISFIT, size);
    } else if (s.n >= 8 && s.n <= 16) {
        memcpy(p, s.p, 8);
        memcpy(p + s.n - 8, s.p + s.n - 8, 8);
    } else if (s.n > 0) {
        memcpy(p, s.p, s.n);
    }
}

/* The same without its blanks. */
static inline void put_packed(uint8_t *p, size_t size, struct span s)
{
    size_t n = 0;
    if (s.n == 0 || memchr(s.p, ' ', s.n) == NULL) {
        put_text(p, size, s);
        return;
    }
    for (size_t i = 0; i < s.n; i++) {
        if (s.p[i] != ' ' && n < size) {
            p[n++] = s.p[i];
        } else if (s.p[i] != ' ') {
            memset(p, PUT_MISFIT, size);
        }
    }
}

/* Upper case of eight characters: a letter a to z, and nothing else, has its bit 0x20 cleared. */
static inline void put_upper_eight(uint8_t *p, const uint8_t *from)
{
    uint64_t x;
    memcpy(&x, from, 8);
    uint64_t low = x & 0x7F7F7F7F7F7F7F7Fu;
    uint64_t from_a = low + 0x1F1F1F1F1F1F1F1Fu;  /* Top bit: at least 'a'. */
    uint64_t above_z = low + 0x0505050505050505u; /* Top bit: over 'z'. */
    x ^= (from_a & ~above_z & ~x & 0x8080808080808080u) >> 2;
    memcpy(p, &x, 8);
}

/* n characters in upper case. from is p itself, or does not overlap it. */
static inline void put_upper_of(uint8_t *p, const uint8_t *from, size_t n)
{
    size_t i = 0;
    for (; i + 8 <= n; i += 8) {
        put_upper_eight(p + i, from + i);
    }
    if (i < n && n >= 8) { /* The last eight, some of them once more. */
        put_upper_eight(p + n - 8, from + n - 8);
        return;
    }
    for (; i < n; i++) {
        p[i] = (uint8_t)(from[i] >= 'a' && from[i] <= 'z' ? from[i] - 0x20 : from[i]);
    }
}

static inline void put_upper(uint8_t *p, size_t n)
{
    put_upper_of(p, p, n);
}

/* By name of the field: PUT_DIGITS(record, BC_COUNT, 7). */
#define PUT_DIGITS(record, field, n) put_digits((record) + field##_AT, field##_SIZE, (n))
#define PUT_TEXT(record, field, s) put_text((record) + field##_AT, field##_SIZE, (s))

#endif
