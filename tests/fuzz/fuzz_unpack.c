/* A bank's archives: whole files come out, within the limits, or a sentence that says why not. */
#include "supervisor/banks/common/unpack.h"
#include "tests/fuzz/fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct endpoint_settings endpoint = {.name = span_str("bank")};
    struct bank_request r = {.op = BANK_UNPACK, .endpoint = &endpoint, .data = span_of(data, size)};
    struct bank_member member;
    size_t total = 0;
    fuzz_begin();
    unpack(&r, &bank_node_bare);
    struct span rest = span_bytes(&r.content);
    while (bank_member_next(&rest, &member)) {
        total += member.data.n;
    }
    CHECK(rest.n == 0 && total <= INBOUND_SIZE_MAX_BYTES);
    CHECK(r.answer == BANK_OK || (r.answer == BANK_FAILED && r.text[0] != '\0' && total == 0));
    bytes_release(&r.content);
    return 0;
}
