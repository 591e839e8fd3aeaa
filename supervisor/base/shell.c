#include "supervisor/base/shell.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/check.h"

static bool is_plain(unsigned char c)
{
    return c > 0x7f || (c >= '0' && c <= '9') || (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') ||
           strchr("-_.,:/@+", c) != NULL;
}

const char *shell_word(const char *word, char *out, size_t size)
{
    size_t n = 0;
    CHECK(size >= SHELL_WORD_SIZE(1));
    if (word[0] == '\0' || SHELL_WORD_SIZE(strlen(word)) > size) {
        (void)snprintf(out, size, "%s", word[0] == '\0' ? "\"\"" : "...");
        return out;
    }
    for (const unsigned char *c = (const unsigned char *)word; *c != '\0'; c++) {
        if (!is_plain(*c)) {
            out[n++] = '\\';
        }
        out[n++] = (char)(*c < ' ' || *c == 0x7f ? '?' : *c);
    }
    out[n] = '\0';
    return out;
}
