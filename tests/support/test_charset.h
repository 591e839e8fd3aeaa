/* Saves text in other encodings, with the C library's converter. */
#ifndef TESTS_SUPPORT_TEST_CHARSET_H
#define TESTS_SUPPORT_TEST_CHARSET_H

#include "proto/base/bytes.h"

enum test_charset {
    TEST_UTF16_LE,
    TEST_UTF16_BE,
    TEST_UTF16_LE_MARKED,
    TEST_UTF16_BE_MARKED,
    TEST_EBCDIC,
    TEST_CHARSETS
};

/* Return UTF-8 text in this encoding. The caller releases it. */
struct bytes test_charset_encode(struct span text, enum test_charset charset);

#endif
