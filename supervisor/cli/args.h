/* The command line: options and words, wherever they stand.
 *
 * As getopt_long() reads them: --name VALUE, --name=VALUE, -o VALUE or -oVALUE, and
 * a long name may be cut where it stays the only one; "--" ends them; "-" is a word.
 * Which verb takes which option is the verb table's
 * business (grammar.h). */
#ifndef SUPERVISOR_CLI_ARGS_H
#define SUPERVISOR_CLI_ARGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "proto/base/err.h"
#include "proto/base/limits.h"
#include "supervisor/verbs/spec.h"

enum output { OUTPUT_TEXT, OUTPUT_JSON, OUTPUT_JSONL, OUTPUT_CSV };

struct args {
    const char *option[OPTIONS]; /* NULL: not given; a flag: "true". Of argv. */
    const char *words[COMMAND_WORDS_MAX];
    size_t words_count;
    enum output output;
    bool is_wide;        /* With OUTPUT_TEXT: all columns, and lines as long as they are. */
    uint32_t timeout_ms; /* 0: the default. */
};

/* SG_INVALID: why is a sentence, and out->output is set all the same. One thread at a time: getopt_long() has state. */
MUST_USE enum sg_err args_parse(int argc, char *const *argv, struct args *out, char *why, size_t why_size);

/* "500ms", "10s", "2m", "3h", "4d" or a number of seconds; at least 1 ms, at most 49 days. */
MUST_USE bool args_duration(const char *text, uint32_t *out_ms);
/* What to print after a duration as it was typed: "s" if it is a bare number of seconds, otherwise "". */
const char *args_implied_unit(const char *duration);
/* A decimal number of at most 19 digits and nothing else. */
MUST_USE bool args_number(const char *text, uint64_t *out);

#endif
