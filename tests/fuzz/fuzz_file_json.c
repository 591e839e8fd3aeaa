/* Files as JSON objects: what is taken is whole records in whole blocks, and no text begins one of its own. */
#include "proto/base/limits.h"
#include "supervisor/input/ach_json.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct bytes out = BYTES_NONE;
    char why[512] = "";

    fuzz_begin();
    if (ach_json_read(span_of(data, size), day_of(2026, 11, 23), &out, why, sizeof why) == SG_OK) {
        const size_t line = ACH_RECORD_SIZE + 1;
        CHECK(out.n > 0);
        CHECK(out.n % (line * ACH_BLOCKING_FACTOR) == 0);
        for (size_t i = 0; i < out.n; i++) {
            CHECK((out.p[i] == '\n') == (i % line == ACH_RECORD_SIZE));
        }
    } else {
        CHECK(why[0] != '\0');
    }
    bytes_release(&out);
    return 0;
}
