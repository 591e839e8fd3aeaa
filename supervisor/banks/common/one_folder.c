#include "supervisor/banks/common/one_folder.h"

#include <stdio.h>

static bool has_suffix(struct span name, struct span suffix)
{
    return name.n > suffix.n && span_eq(span_of(name.p + name.n - suffix.n, suffix.n), suffix);
}

const char *one_folder_name(const struct endpoint_settings *e, enum bank_place place, const char *name,
                            char out[static ONE_FOLDER_NAME_SIZE])
{
    char suffix[TEMP_SUFFIX_SIZE_MAX + 1] = "";
    if (place == BANK_STAGING && endpoint_has_one_folder(e) && !has_suffix(span_str(name), e->temp_suffix)) {
        (void)span_cstr(e->temp_suffix, suffix, sizeof suffix);
    }
    (void)snprintf(out, ONE_FOLDER_NAME_SIZE, "%.*s%s", BANK_NAME_SIZE - 1, name, suffix);
    return out;
}

void one_folder_list_add(struct bank_request *r, struct span name)
{
    const struct endpoint_settings *e = r->endpoint;
    if (r->place != BANK_STAGING || !endpoint_has_one_folder(e)) {
        bank_list_add(r, name);
    } else if (has_suffix(name, e->temp_suffix)) {
        bank_list_add(r, span_of(name.p, name.n - e->temp_suffix.n));
    }
}
