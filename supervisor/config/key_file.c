#include "supervisor/config/key_file.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "proto/base/hash.h"
#include "supervisor/config/text_file.h"

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

bool key_text_parse(struct span text, uint8_t secret[KEY_SIZE])
{
    struct bytes decoded = BYTES_NONE;
    while (text.n > 0 && is_blank(text.p[0])) {
        text = span_of(text.p + 1, text.n - 1);
    }
    while (text.n > 0 && is_blank(text.p[text.n - 1])) {
        text.n--;
    }
    bool is_key = base64_decode(text, &decoded) == SG_OK && decoded.n == KEY_SIZE;
    if (is_key) {
        memcpy(secret, decoded.p, KEY_SIZE);
        keyring_wipe(decoded.p, decoded.n);
    }
    bytes_release(&decoded);
    return is_key;
}

enum sg_err key_file_read(const char *path, uint8_t secret[KEY_SIZE], char *why, size_t why_size)
{
    struct stat st;
    struct bytes text = BYTES_NONE;
    if (stat(path, &st) == 0 && (st.st_mode & S_IRWXO) != 0) {
        (void)snprintf(why, why_size, "%s: other users can read this key. Run 'chmod 400' on it", path);
        return SG_REFUSED;
    }
    enum sg_err err = text_file_read(path, &text, why, why_size);
    if (err == SG_OK && !key_text_parse(span_bytes(&text), secret)) {
        (void)snprintf(why, why_size,
                       "%s: expected 32 bytes in base64, as 'openssl rand -base64 32' prints them", path);
        err = SG_INVALID;
    }
    if (text.n > 0) {
        keyring_wipe(text.p, text.n);
    }
    bytes_release(&text);
    return err;
}
