/* Detecting and converting the encodings of text files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/base/charset.h"
#include "tests/support/test_charset.h"

static void assert_plain(struct span file, const char *wanted)
{
    struct bytes buffer = BYTES_NONE;
    assert_true(span_is(charset_plain(file, &buffer), wanted));
    bytes_release(&buffer);
}

static void test_printable_ascii_survives_every_encoding(void **state)
{
    struct bytes text = BYTES_NONE;
    (void)state;
    bytes_printf(&text, "101 123000000 0710003\r\n");
    for (int c = ' '; c <= '~'; c++) {
        bytes_printf(&text, "%c", c);
    }
    bytes_append(&text, "", 1);
    for (enum test_charset c = TEST_UTF16_LE; c < TEST_CHARSETS; c++) {
        struct bytes file = test_charset_encode(span_of(text.p, text.n - 1), c);
        assert_plain(span_bytes(&file), (const char *)text.p);
        bytes_release(&file);
    }
    bytes_release(&text);
}

static void test_pieces_never_split_a_character(void **state)
{
    static const char text[] = "Zo\xc3\xab \xe2\x82\xac \xf0\x9f\x98\x80.";
    struct bytes file = test_charset_encode(span_str(text), TEST_UTF16_BE);
    (void)state;
    for (size_t piece = 1; piece <= file.n; piece++) {
        struct bytes out = BYTES_NONE;
        for (struct span rest = span_bytes(&file); rest.n > 0;) {
            charset_decode(CHARSET_UTF16_BE, &rest, piece, &out);
        }
        assert_true(span_is(span_bytes(&out), text));
        bytes_release(&out);
    }
    bytes_release(&file);
}

static void test_edges(void **state)
{
    (void)state;
    assert_plain(SPAN_NONE, "");
    assert_plain(span_str("\xef\xbb\xbfid\r\n\x1a\r\n"), "id\r\n");
    assert_plain(span_of("\xff\xfeg\0\x1a", 5), "g");
    assert_plain(span_of("\xff\xfe\x3d\xd8g\0h", 7), "\xef\xbf\xbdg\xef\xbf\xbd"); /* Two halves. */
    assert_plain(span_str("\xf1\xf0\xf1\x40\xf0\xf9\xf1\xf0\xf0\xf0\xf0\xf1\xf9\x40\xf0\xf2\xad\x5f\xbd\x15"),
                 "101 091000019 02[^]\n"); /* Code page 1047. */
}

static void test_other_text_is_not_taken_for_ebcdic(void **state)
{
    static const char *const texts[] = {"[[1]]", "\xc9\xc8\xd1 2026", "\xd0\x98\xd0\xbc\xd1\x8f,id",
                                        "Pr\xe9nom;Soci\xe9t\xe9"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_int_equal(charset_detect(span_str(texts[i])), CHARSET_ASCII);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_printable_ascii_survives_every_encoding),
        cmocka_unit_test(test_pieces_never_split_a_character),
        cmocka_unit_test(test_edges),
        cmocka_unit_test(test_other_text_is_not_taken_for_ebcdic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
