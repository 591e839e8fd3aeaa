/* Print docs/reference/log.md from log_events.def. */
#include <stdio.h>

#include "proto/base/logger.h"

#define LOG_EVENT(id, name, level, description) description,
static const char *const descriptions[LOG_EVENTS] = {
#include "proto/base/log_events.def"
};

int main(void)
{
    static const char *const levels[] = {
        [LOG_DEBUG] = "debug", [LOG_INFO] = "info", [LOG_WARN] = "warn", [LOG_ERROR] = "error"};

    (void)printf("# Log events\n\n[Operations](../operations.md#logs) describes the format of a "
                 "line.\n\n| event | level | meaning |\n|---|---|---|\n");
    for (size_t i = 0; i < LOG_EVENTS; i++) {
        (void)printf("| `%s` | %s | %s |\n", log_events[i].name, levels[log_events[i].level],
                     descriptions[i]);
    }
    return 0;
}
