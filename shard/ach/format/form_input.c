#include "shard/ach/format/form_input.h"

#include <string.h>

/* Move bytes from *data until size of them wait. Return true if they do. */
static bool fill(struct ach_form_input *in, struct span *data, size_t size)
{
    while (in->raw_size < size && data->n > 0) {
        in->raw[in->raw_size++] = data->p[0];
        *data = span_of(data->p + 1, data->n - 1);
    }
    return in->raw_size >= size;
}

static bool detect(struct ach_form_input *in, struct span *data, bool is_last)
{
    in->is_detected = fill(in, data, CHARSET_FRONT_BYTES) || is_last;
    in->charset = charset_detect(span_of(in->raw, in->raw_size));
    return in->is_detected;
}

bool form_input_take(struct ach_form_input *in, struct span *data, bool is_last, uint16_t *out)
{
    if (!in->is_detected && !detect(in, data, is_last)) {
        return false;
    }
    size_t size = charset_unit_size(in->charset);
    if (in->ahead_count > 0) {
        *out = in->ahead[--in->ahead_count];
    } else if (in->raw_size == 0 && data->n >= size) {
        *out = charset_unit(in->charset, data->p);
        *data = span_of(data->p + size, data->n - size);
    } else if (fill(in, data, size)) {
        *out = charset_unit(in->charset, in->raw);
        in->raw_size -= size;
        memmove(in->raw, in->raw + size, in->raw_size);
    } else if (is_last && in->raw_size > 0) { /* A program has appended a byte to UTF-16, or cut one off. */
        *out = in->raw[0];
        in->raw_size = 0;
        size = 1;
    } else {
        return false;
    }
    in->offset += size;
    return true;
}

void form_input_put_back(struct ach_form_input *in, uint16_t unit)
{
    CHECK(in->ahead_count < sizeof in->ahead / sizeof in->ahead[0]);
    in->ahead[in->ahead_count++] = unit;
    in->offset -= charset_unit_size(in->charset);
}
