#include "supervisor/verbs/views/view_spoken.h"

#include "proto/base/check.h"

static const char *const small[] = {"zero",    "one",     "two",       "three",    "four",
                                    "five",    "six",     "seven",     "eight",    "nine",
                                    "ten",     "eleven",  "twelve",    "thirteen", "fourteen",
                                    "fifteen", "sixteen", "seventeen", "eighteen", "nineteen"};
static const char *const tens[] = {"",      "",      "twenty",  "thirty", "forty",
                                   "fifty", "sixty", "seventy", "eighty", "ninety"};

/* The alphabet of radio and telephone. */
static const char *const letters[] = {
    "Alfa",    "Bravo", "Charlie", "Delta",  "Echo",     "Foxtrot", "Golf",   "Hotel",  "India",
    "Juliett", "Kilo",  "Lima",    "Mike",   "November", "Oscar",   "Papa",   "Quebec", "Romeo",
    "Sierra",  "Tango", "Uniform", "Victor", "Whiskey",  "X-ray",   "Yankee", "Zulu"};

/* 1 to 999. */
static void below_thousand(unsigned n, struct bytes *out)
{
    if (n >= 100) {
        bytes_printf(out, "%s hundred%s", small[n / 100], n % 100 > 0 ? " " : "");
        n %= 100;
    }
    if (n >= 20) {
        bytes_printf(out, "%s%s%s", tens[n / 10], n % 10 > 0 ? "-" : "", n % 10 > 0 ? small[n % 10] : "");
    } else if (n > 0) {
        bytes_printf(out, "%s", small[n]);
    }
}

void spoken_number(uint64_t n, struct bytes *out)
{
    static const struct {
        uint64_t unit;
        const char *name;
    } groups[] = {{1000000000000000000, " quintillion"},
                  {1000000000000000, " quadrillion"},
                  {1000000000000, " trillion"},
                  {1000000000, " billion"},
                  {1000000, " million"},
                  {1000, " thousand"},
                  {1, ""}};
    if (n == 0) {
        bytes_printf(out, "%s", small[0]);
    }
    for (size_t i = 0; i < sizeof groups / sizeof groups[0]; i++) {
        if (n >= groups[i].unit && n > 0) {
            below_thousand((unsigned)(n / groups[i].unit), out);
            n %= groups[i].unit;
            bytes_printf(out, "%s%s", groups[i].name, n > 0 ? " " : "");
        }
    }
}

void spoken_cents(int64_t cents, struct bytes *out)
{
    CHECK(cents >= 0);
    uint64_t dollars = (uint64_t)cents / 100;
    uint64_t rest = (uint64_t)cents % 100;
    spoken_number(dollars, out);
    bytes_printf(out, dollars == 1 ? " dollar and " : " dollars and ");
    spoken_number(rest, out);
    bytes_printf(out, rest == 1 ? " cent" : " cents");
}

void spoken_each(struct span text, struct bytes *out)
{
    for (size_t i = 0; i < text.n; i++) {
        char c = (char)text.p[i];
        bytes_printf(out, "%s", i == 0 ? "" : ", ");
        if (c >= '0' && c <= '9') {
            bytes_printf(out, "%s", small[c - '0']);
        } else if (c >= 'A' && c <= 'Z') {
            bytes_printf(out, "%c as in %s", c, letters[c - 'A']);
        } else {
            bytes_printf(out, "%c", c);
        }
    }
}
