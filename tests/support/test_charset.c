#include "tests/support/test_charset.h"

#include <iconv.h>

struct bytes test_charset_encode(struct span text, enum test_charset charset)
{
    static const char *const names[TEST_CHARSETS] = {"UTF-16LE", "UTF-16BE", "UTF-16LE", "UTF-16BE",
                                                     "IBM037"};
    struct bytes out = BYTES_NONE;
    if (charset == TEST_UTF16_LE_MARKED || charset == TEST_UTF16_BE_MARKED) {
        bytes_append(&out, charset == TEST_UTF16_LE_MARKED ? "\xff\xfe" : "\xfe\xff", 2);
    }
    iconv_t converter = iconv_open(names[charset], "UTF-8");
    CHECK((intptr_t)converter != -1);
    size_t room = 2 * text.n;
    char *from = (char *)(uintptr_t)text.p;
    char *to = (char *)bytes_extend(&out, room);
    CHECK(iconv(converter, &from, &text.n, &to, &room) == 0);
    CHECK(iconv_close(converter) == 0);
    out.n -= room;
    return out;
}
