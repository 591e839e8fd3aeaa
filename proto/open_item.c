#include "proto/open_item.h"

#include <string.h>

#define OPEN_KIND_ROW(id, name, what, command) [OPEN_##id] = {name, what, command},
const struct open_kind_info open_kinds[OPEN_KINDS] = {[OPEN_NONE] = {"", "", ""},
                                                      OPEN_KIND_TABLE(OPEN_KIND_ROW)};

bool open_item_parse(struct span id, enum open_kind *kind, uint64_t *number)
{
    const uint8_t *dash = id.n == 0 ? NULL : memchr(id.p, '-', id.n);
    struct span name = dash == NULL ? id : span_of(id.p, (size_t)(dash - id.p));
    *number = 0;
    for (size_t i = name.n + 1; i < id.n; i++) {
        if (id.p[i] < '0' || id.p[i] > '9' || *number > UINT32_MAX) {
            return false;
        }
        *number = *number * 10 + (uint64_t)(id.p[i] - '0');
    }
    for (*kind = OPEN_REJECTED; *kind < OPEN_KINDS; ++*kind) {
        if (span_is(name, open_kinds[*kind].name)) {
            return true;
        }
    }
    return false;
}
