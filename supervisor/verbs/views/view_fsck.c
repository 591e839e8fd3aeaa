/* All that a replica has of a routing number, read once. */
#include <inttypes.h>
#include <stdio.h>

#include "shard/engine/group.h"
#include "storage/log.h"
#include "supervisor/verbs/views/view_parts.h"

/* err: of reading; why: what it was about. */
static void checked(const struct view *v, json_t *list, const char *what, uint64_t count, enum sg_err err,
                    const char *why)
{
    char aba[ABA_TEXT_SIZE];
    char text[512] = "";
    if (err != SG_OK) {
        (void)snprintf(text, sizeof text, "%s: %s", why, err == SG_CORRUPT ? kv_damage() : sg_err_text(err));
    }
    view_append(list, json_pack("{s:s,s:s,s:o,s:b,s:o}", "routing_number", aba_text(v->routing_number, aba),
                                "what", what, "count", view_number(count), "ok", err == SG_OK, "text",
                                view_text(span_str(text))));
}

static void check_log(const struct view *v, json_t *list)
{
    const struct rows *r = v->rows;
    struct log_bounds bounds = {.first = 1};
    uint64_t count = 0;
    uint64_t term = 0;
    char why[64] = "the first and last index of the Raft log";
    enum sg_err err = log_bounds(r->kv, r->txn, r->group, &bounds);
    for (uint64_t i = bounds.first; err == SG_OK && i <= bounds.last; i++) {
        struct log_entry e;
        (void)snprintf(why, sizeof why, "entry %" PRIu64, i);
        err = log_get(r->kv, r->txn, r->group, i, &e);
        err = err == SG_OK && e.term < term ? SG_CORRUPT : err;
        term = err == SG_OK ? e.term : term;
        count += err == SG_OK;
    }
    checked(v, list, "entries of the log", count, err, why);
}

/* Each row is read with its checksum; one that is missing shows in the set. */
static void check_rows(const struct view *v, json_t *list)
{
    struct applied_row applied = {.index = 0};
    uint64_t set = 0;
    enum sg_err err = applied_row_get(v->rows, &applied);
    err = err == SG_OK ? rows_set_of(v->rows, &set) : err;
    err = err == SG_NOTFOUND ? SG_OK : err; /* Nothing was applied yet. */
    bool is_other = err == SG_OK && applied.has_set && applied.set != set;
    checked(v, list, "rows, up to entry", applied.index, is_other ? SG_CONFLICT : err,
            is_other ? "the replica's database has missing or extra records"
                     : "a row of the replica's database");
}

static void check_files(struct view *v, json_t *list)
{
    struct page page = {.rows_max = LIST_ROWS_DEFAULT, .more = true};
    struct bytes data = BYTES_NONE;
    uint64_t count = 0;
    bool needs_key = false;
    char why[320] = "";
    enum sg_err err = SG_OK;
    while (err == SG_OK && page.more) {
        struct arena a = ARENA_INIT;
        struct file_row *files;
        size_t found = 0;
        err = state_files_page(v->rows, &page, &a, &files, &found);
        for (size_t i = 0; err == SG_OK && i < found; i++) {
            char text[256] = "";
            bytes_clear(&data);
            err = state_file_bytes(v->rows, files[i].seal.file, &data, text, sizeof text);
            (void)snprintf(why, sizeof why, "file %" PRIu64 " differs from the sealed file%s%s",
                           files[i].seal.file, text[0] == '\0' ? "" : ": ", text);
            count += err == SG_OK;
            needs_key = needs_key || err == SG_NOKEY;
            err = err == SG_NOKEY ? SG_OK : err;
        }
        page.after = page.next;
        arena_release(&a);
    }
    bytes_release(&data);
    checked(v, list,
            needs_key ? "files against their seals; others need --key-file" : "files against their seals",
            count, err, why);
}

json_t *view_fsck(struct view *v)
{
    json_t *list = json_array();
    check_log(v, list);
    check_rows(v, list);
    check_files(v, list);
    return json_pack("{s:i,s:o}", "v", 1, "checked", list);
}
