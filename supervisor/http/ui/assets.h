/* Files that the program has in it, made of those in this directory when it is built (supervisor/CMakeLists.txt). */
#ifndef SUPERVISOR_HTTP_UI_ASSETS_H
#define SUPERVISOR_HTTP_UI_ASSETS_H

#include <stddef.h>
#include <stdint.h>

struct ui_asset {
    const char *name; /* "page.css" */
    const uint8_t *data;
    size_t size;
};
extern const struct ui_asset ui_assets[];
extern const size_t ui_assets_count;

#endif
