/* A bank's texts about our files: what is said comes in the order of its lines, names a file and an answer or else is a
 * fault, and never rejects a whole file by a line about one batch. */
#include "shard/ach/inbound/ack.h"
#include "tests/fuzz/fuzz.h"

static void read_by(struct span text, const char *const *patterns, size_t count, bool is_by_batch)
{
    struct arena a = ARENA_INIT;
    struct span lines[ACK_LINES_MAX];
    struct span words[] = {span_str("*PENDED*"), span_str("*REJECTED*"), span_str("OK"),
                           span_str("* ERRORS")};
    const struct ack_form form = {.lines = lines,
                                  .lines_count = count,
                                  .words = {NULL, &words[0], &words[1], &words[2], &words[3]},
                                  .words_count = {0, 1, 1, 1, 1}};
    struct ack_reader reader = {.form = &form, .text = text, .arena = &a};
    struct ack_said said;
    for (size_t i = 0; i < count; i++) {
        lines[i] = span_str(patterns[i]);
    }
    for (uint64_t before = 0; ack_next(&reader, &said); before = said.line) {
        CHECK(said.line > before && said.line <= text.n);
        CHECK(said.fault != NULL || said.answer != FILE_ANSWER_NONE);
        CHECK(said.fault != NULL || said.name.n > 0 || !day_is_none(said.date));
        CHECK(said.fault != NULL || !is_by_batch || said.answer != FILE_ANSWER_REJECTED);
    }
    arena_release(&a);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char *const printed[] = {"*ACKNOWLEDGEMENT*", "*STATUS: {answer}",     "*ORIGIN: {origin}",
                                          "*DATE: {date}",     "*MODIFIER: {modifier}", "I{reason}"};
    static const char *const by_batch[] = {"{name};{batch};{answer};{reason}"};
    fuzz_begin();
    read_by(span_of(data, size), printed, sizeof printed / sizeof *printed, false);
    read_by(span_of(data, size), by_batch, 1, true);
    return 0;
}
