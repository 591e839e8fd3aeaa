#include "supervisor/base/json_size.h"

bool json_has_more_values(struct span text, size_t values_max)
{
    size_t count = 1;
    bool in_string = false;
    /* Every value but the outermost follows a comma or an opening bracket. */
    for (size_t i = 0; text.n >= values_max && i < text.n && count <= values_max; i++) {
        uint8_t c = text.p[i];
        if (c == '"') {
            in_string = !in_string;
        } else if (in_string) {
            i += c == '\\' ? 1 : 0;
        } else if (c == ',' || c == '[' || c == '{') {
            count++;
        }
    }
    return count > values_max;
}
