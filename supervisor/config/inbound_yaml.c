#include "supervisor/config/inbound_yaml.h"

#include <string.h>

#include "supervisor/config/endpoint_yaml.h"

#define MOVE "move "

/* "keep", "delete" or "move DIRECTORY". */
static bool read_after(struct yaml_reader *r, const struct yaml_node *n, struct inbound_settings *out)
{
    struct span after = span_str("keep");
    if (!yaml_text(r, n, "after", false, PATH_SIZE_MAX + sizeof MOVE, &after)) {
        return false;
    }
    size_t move = strlen(MOVE);
    if (after.n > move && memcmp(after.p, MOVE, move) == 0) {
        out->move_to = span_of(after.p + move, after.n - move);
        return true;
    }
    out->deletes = span_is(after, "delete");
    return out->deletes || span_is(after, "keep") ||
           yaml_fail(r, yaml_get(n, "after")->line,
                     "after: keep, delete or 'move DIRECTORY' is expected: what becomes of the bank's copy "
                     "once a file is stored here");
}

static bool read_one(struct yaml_reader *r, const struct yaml_node *n, struct inbound_settings *out)
{
    static const char *const known[] = {"dir", "kind", "match", "after", "every", "decrypt", "unpack", NULL};
    static const char *const kinds[] = {"auto", "returns", "reconciliation", "incoming", "acks", NULL};
    int kind = 1;

    out->every_ms = INBOUND_EVERY_MS;
    if (!yaml_keys(r, n, "inbound", known) || !yaml_text(r, n, "dir", true, PATH_SIZE_MAX, &out->dir) ||
        !yaml_choice(r, n, "kind", kinds, &kind) ||
        !yaml_text(r, n, "match", false, INBOUND_NAME_SIZE_MAX, &out->match) ||
        !yaml_text(r, n, "decrypt", false, PATH_SIZE_MAX, &out->decrypt) ||
        !yaml_bool(r, n, "unpack", &out->unpacks) || !yaml_duration(r, n, "every", &out->every_ms) ||
        !read_after(r, n, out)) {
        return false;
    }
    out->kind = (enum inbound_kind)(kind - 1);
    return out->every_ms >= INBOUND_EVERY_MIN_MS ||
           yaml_fail(r, yaml_get(n, "every")->line, "every: at least %d s", INBOUND_EVERY_MIN_MS / 1000);
}

/* The rules of 'ach check', in the order of the bits of enum inbound_slip. */
static const char *const slips[] = {"record-length", "line-end",   "blocking",
                                    "trace-number",  "characters", "check-digit"};
#define SLIPS_COUNT (sizeof slips / sizeof slips[0])
CHECK_STATIC(SLIPS_ALL == (1 << SLIPS_COUNT) - 1, "each slip has a name");

static bool read_lenient(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out)
{
    const struct yaml_node *n = yaml_get(shard, "inbound_lenient");
    struct span *names;
    size_t count = 0;
    if (n == NULL || !yaml_texts(r, shard, "inbound_lenient", SLIPS_COUNT, NAME_SIZE_MAX, &names, &count)) {
        return n == NULL;
    }
    out->inbound_strict = SLIPS_ALL;
    for (size_t i = 0; i < count; i++) {
        unsigned bit = 0;
        while (bit < SLIPS_COUNT && !span_is(names[i], slips[bit])) {
            bit++;
        }
        if (bit == SLIPS_COUNT) {
            return yaml_fail(r, n->line, "inbound_lenient: these can be forgiven: %s, %s, %s, %s, %s, %s",
                             slips[0], slips[1], slips[2], slips[3], slips[4], slips[5]);
        }
        out->inbound_strict &= ~(1u << bit);
    }
    return true;
}

static void print_lenient(const struct shard_settings *s, struct bytes *out)
{
    const char *comma = "";
    if (s->inbound_strict == 0) {
        return;
    }
    bytes_printf(out, "    inbound_lenient: [");
    for (unsigned bit = 0; bit < SLIPS_COUNT; bit++) {
        if ((s->inbound_strict & 1u << bit) == 0) {
            bytes_printf(out, "%s%s", comma, slips[bit]);
            comma = ", ";
        }
    }
    bytes_printf(out, "]\n");
}

bool inbound_yaml_read(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out)
{
    const struct yaml_node *n = yaml_get(shard, "inbound");
    if (!read_lenient(r, shard, out)) {
        return false;
    }
    if (n == NULL) {
        return true;
    }
    if (n->kind != YAML_LIST || n->count > INBOUNDS_MAX) {
        return yaml_fail(r, n->line, "inbound: a list of at most %d directories is expected", INBOUNDS_MAX);
    }
    out->inbound = arena_array(r->arena, n->count, sizeof *out->inbound);
    for (size_t i = 0; i < n->count; i++) {
        if (!read_one(r, n->items[i], &out->inbound[out->inbound_count++])) {
            return false;
        }
    }
    return true;
}

void inbound_yaml_print(const struct shard_settings *s, struct bytes *out)
{
    print_lenient(s, out);
    bytes_printf(out, "%s", s->inbound_count > 0 ? "    inbound:\n" : "");
    for (size_t i = 0; i < s->inbound_count; i++) {
        const struct inbound_settings *d = &s->inbound[i];
        bytes_printf(out, "      - {dir: ");
        yaml_print_text(out, d->dir);
        bytes_printf(out, ", kind: %s", inbound_kind_name(d->kind));
        if (d->match.n > 0) {
            bytes_printf(out, ", match: ");
            yaml_print_text(out, d->match);
        }
        if (d->move_to.n > 0) {
            struct bytes move = BYTES_NONE;
            bytes_append(&move, MOVE, strlen(MOVE));
            bytes_append_span(&move, d->move_to);
            bytes_printf(out, ", after: ");
            yaml_print_text(out, span_bytes(&move));
            bytes_release(&move);
        } else {
            bytes_printf(out, ", after: %s", d->deletes ? "delete" : "keep");
        }
        if (d->decrypt.n > 0) {
            bytes_printf(out, ", decrypt: ");
            yaml_print_text(out, d->decrypt);
        }
        bytes_printf(out, "%s, every: %lldms}\n", d->unpacks ? ", unpack: true" : "", (long long)d->every_ms);
    }
}

/* --- ack_forms ----------------------------------------------------------------------------------------- */

static bool read_form(struct yaml_reader *r, const struct yaml_node *n, struct ack_form *out)
{
    static const char *const known[] = {"lines", "pended", "rejected", "acknowledged", "partly", NULL};
    bool is_read =
        yaml_keys(r, n, "ack_forms", known) &&
        yaml_texts(r, n, "lines", ACK_LINES_MAX, ACK_PATTERN_SIZE_MAX, &out->lines, &out->lines_count);
    for (enum file_answer a = FILE_ANSWER_NONE + 1; is_read && a < FILE_ANSWERS; a++) {
        is_read = yaml_texts(r, n, file_answer_name(a), ACK_WORDS_MAX, ACK_PATTERN_SIZE_MAX, &out->words[a],
                             &out->words_count[a]);
    }
    return is_read &&
           (out->lines_count > 0 || yaml_fail(r, n->line, "ack_forms: lines: at least one is expected"));
}

bool ack_forms_yaml_read(struct yaml_reader *r, const struct yaml_node *shard, struct shard_settings *out)
{
    const struct yaml_node *n = yaml_get(shard, "ack_forms");
    if (n == NULL) {
        return true;
    }
    if (n->kind != YAML_LIST || n->count > ACK_FORMS_MAX) {
        return yaml_fail(r, n->line, "ack_forms: a list of at most %d forms is expected", ACK_FORMS_MAX);
    }
    out->ack_forms = arena_array(r->arena, n->count, sizeof *out->ack_forms);
    for (size_t i = 0; i < n->count; i++) {
        if (!read_form(r, n->items[i], &out->ack_forms[out->ack_forms_count++])) {
            return false;
        }
    }
    return true;
}

static void print_texts(const char *begin, const char *key, const struct span *texts, size_t count,
                        struct bytes *out)
{
    for (size_t i = 0; i < count; i++) {
        if (i == 0) {
            bytes_printf(out, "%s%s: [", begin, key);
        } else {
            bytes_printf(out, ", ");
        }
        yaml_print_text(out, texts[i]);
    }
    bytes_printf(out, "%s", count > 0 ? "]" : "");
}

void ack_forms_yaml_print(const struct shard_settings *s, struct bytes *out)
{
    bytes_printf(out, "%s", s->ack_forms_count > 0 ? "    ack_forms:\n" : "");
    for (size_t i = 0; i < s->ack_forms_count; i++) {
        const struct ack_form *f = &s->ack_forms[i];
        print_texts("      - {", "lines", f->lines, f->lines_count, out);
        for (enum file_answer a = FILE_ANSWER_NONE + 1; a < FILE_ANSWERS; a++) {
            print_texts(", ", file_answer_name(a), f->words[a], f->words_count[a], out);
        }
        bytes_printf(out, "}\n");
    }
}
