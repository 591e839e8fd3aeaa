/* What shards and endpoints may not have in common: an ODFI, and a place where
 * their files would meet. */
#include <stdlib.h>
#include <string.h>

#include "shard/ach/rules/stream.h"
#include "shard/ach/build/totals.h"
#include "shard/ach/rules/validate.h"
#include "supervisor/catalog/check.h"

/* --- ODFIs ------------------------------------------------------------------------- */

struct odfi_row {
    char odfi[9];
    struct aba shard;
};

static int by_odfi(const void *a, const void *b)
{
    const struct odfi_row *x = a;
    const struct odfi_row *y = b;
    int order = strcmp(x->odfi, y->odfi);
    return order != 0 ? order : (x->shard.n > y->shard.n) - (x->shard.n < y->shard.n);
}

/* Trace numbers are unique for an ODFI, and each shard counts its own. */
static enum sg_err check_odfis(struct judge *j)
{
    size_t count = j->c->shards_count;
    struct odfi_row *rows = arena_array(j->a, count, sizeof *rows);

    for (size_t i = 0; i < count; i++) {
        ach_odfi(&j->c->shards[i], rows[i].odfi);
        rows[i].shard = j->c->shards[i].routing_number;
    }
    if (count > 0) {
        qsort(rows, count, sizeof *rows, by_odfi);
    }
    for (size_t i = 1; i < count; i++) {
        char a[ABA_TEXT_SIZE];
        char b[ABA_TEXT_SIZE];
        if (strcmp(rows[i - 1].odfi, rows[i].odfi) == 0) {
            return judge_refuse(j,
                                "shards %s and %s both use ODFI %s, so their trace numbers would collide. "
                                "Give each its own odfi",
                                aba_text(rows[i - 1].shard, a), aba_text(rows[i].shard, b), rows[i].odfi);
        }
    }
    return SG_OK;
}

/* --- Directories ----------------------------------------------------------------------- */

/* One writing of a path: no "//", no "/./", nothing behind the last name. Links
 * and ".." are not looked through. */
static struct span plain_path(struct arena *a, struct span path)
{
    struct bytes out = BYTES_NONE;
    struct span plain;

    for (size_t i = 0; i < path.n;) {
        const uint8_t *slash = memchr(path.p + i, '/', path.n - i);
        size_t size = slash == NULL ? path.n - i : (size_t)(slash - (path.p + i));
        struct span name = span_of(path.p + i, size);
        if (i == 0 && size == 0) {
            bytes_append(&out, "/", 1);
        } else if (size > 0 && !span_is(name, ".")) {
            if (out.n > 0 && out.p[out.n - 1] != '/') {
                bytes_append(&out, "/", 1);
            }
            bytes_append_span(&out, name);
        }
        i += size + 1;
    }
    plain = arena_dup(a, span_bytes(&out));
    bytes_release(&out);
    return plain;
}

/* A directory, and at which server, so that equal places are equal texts: no plain path has
 * "//" in it. Another user of a server may see other directories under the same names. */
static struct span place(struct arena *a, const struct endpoint_settings *e, struct span dir)
{
    struct span path = plain_path(a, dir);
    if (e->kind == ENDPOINT_DIRECTORY) {
        return path;
    }
    if (e->kind == ENDPOINT_PROGRAM) { /* Each has names of its own. */
        return span_str(arena_printf(a, "program://%.*s %.*s", (int)e->name.n, (const char *)e->name.p,
                                     (int)path.n, (const char *)path.p));
    }
    bool is_sftp = e->kind == ENDPOINT_SFTP;
    struct span user = is_sftp ? e->sftp.user : e->ftp.user;
    struct span host = is_sftp ? e->sftp.host : e->ftp.host;
    return span_str(arena_printf(a, "%s://%.*s@%.*s:%u %.*s", is_sftp ? "sftp" : "ftp", (int)user.n,
                                 (const char *)user.p, (int)host.n, (const char *)host.p,
                                 is_sftp ? e->sftp.port : e->ftp.port, (int)path.n, (const char *)path.p));
}

struct dir_row {
    struct span dir;
    const struct endpoint_settings *endpoint;
    bool is_drop;
};

static int by_dir(const void *a, const void *b)
{
    const struct dir_row *x = a;
    const struct dir_row *y = b;
    int order = span_cmp(x->dir, y->dir);
    return order != 0 ? order : (int)x->is_drop - (int)y->is_drop;
}

static bool has_one_folder(const struct judge *j, const struct dir_row *row)
{
    return j->level >= LEVEL_DROP_BOXES && endpoint_has_one_folder(row->endpoint);
}

/* A bank takes whatever it finds in its drop directory, except for names with an agreed suffix. */
static enum sg_err check_dirs(struct judge *j)
{
    size_t count = 2 * j->c->endpoints_count;
    struct dir_row *rows = arena_array(j->a, count, sizeof *rows);

    for (size_t i = 0; i < count; i++) {
        const struct endpoint_settings *e = &j->c->endpoints[i / 2];
        bool is_drop = i % 2 == 0;
        rows[i] = (struct dir_row){place(j->a, e, is_drop ? e->drop_dir : e->staging_dir), e, is_drop};
    }
    if (count > 0) {
        qsort(rows, count, sizeof *rows, by_dir);
    }
    for (size_t i = 1; i < count; i++) {
        const struct endpoint_settings *staging = rows[i - 1].endpoint;
        const struct endpoint_settings *drop = rows[i].endpoint;
        if (!span_eq(rows[i - 1].dir, rows[i].dir)) {
            continue;
        }
        if (has_one_folder(j, &rows[i - 1]) || has_one_folder(j, &rows[i])) {
            if (has_one_folder(j, &rows[i - 1]) && has_one_folder(j, &rows[i]) &&
                span_eq(staging->temp_suffix, drop->temp_suffix)) {
                continue;
            }
            return judge_refuse(j,
                                "endpoints " SPAN_FMT " and " SPAN_FMT
                                " share a folder that is both staging_dir "
                                "and drop_dir. Give both the same staging_dir, drop_dir and temp_suffix",
                                SPAN_ARG(staging->name), SPAN_ARG(drop->name));
        }
        if (!rows[i - 1].is_drop && rows[i].is_drop) {
            bool can_share = j->level >= LEVEL_DROP_BOXES && staging == drop &&
                             drop->kind != ENDPOINT_DIRECTORY && drop->kind != ENDPOINT_PROGRAM;
            return judge_refuse(
                j,
                "endpoint %.*s: staging_dir must not be the drop_dir%s%.*s, or the bank "
                "could pick up partly written files%s",
                (int)staging->name.n, (const char *)staging->name.p, staging == drop ? "" : " of endpoint ",
                staging == drop ? 0 : (int)drop->name.n, (const char *)drop->name.p,
                can_share ? ". If the bank ignores a suffix such as .part, set temp_suffix and "
                            "write both directories alike"
                          : "");
        }
    }
    return SG_OK;
}

/* --- What banks have for us ------------------------------------------------------------ */

struct fetch_row {
    struct span dir, match;
    struct aba shard; /* 0: our own files go there. */
    bool takes_away;
    bool is_shared; /* With the catch-all's template, so that files stay until all have fetched them. */
};

static int by_dir_and_match(const void *a, const void *b)
{
    const struct fetch_row *x = a;
    const struct fetch_row *y = b;
    int order = span_cmp(x->dir, y->dir);
    order = order != 0 ? order : (x->shard.n != 0) - (y->shard.n != 0);
    order = order != 0 ? order : span_cmp(x->match, y->match);
    return order != 0 ? order : (x->shard.n > y->shard.n) - (x->shard.n < y->shard.n);
}

static size_t add_inbound(struct judge *j, const struct shard_settings *s, struct fetch_row *rows)
{
    const struct endpoint_settings *e = &j->c->endpoints[catalog_index_find(&j->endpoints, s->endpoint)];
    for (size_t i = 0; i < s->inbound_count; i++) {
        const struct inbound_settings *d = &s->inbound[i];
        rows[i] = (struct fetch_row){place(j->a, e, d->dir), d->match.n > 0 ? d->match : span_str("*"),
                                     s->routing_number, d->deletes || d->move_to.n > 0, false};
    }
    return s->inbound_count;
}

/* Of two that fetch the same files one sees nothing of what the other has taken away. */
static enum sg_err judge_inbound(struct judge *j, const struct fetch_row *x, const struct fetch_row *y)
{
    char a[ABA_TEXT_SIZE];
    char b[ABA_TEXT_SIZE];
    if (!span_eq(x->dir, y->dir) || y->shard.n == 0 || x->shard.n == y->shard.n) {
        return SG_OK;
    }
    if (x->shard.n == 0) {
        return judge_refuse(j,
                            "shard %s: inbound: dir: this directory is used for outgoing files. Use the "
                            "directory where the bank puts its files for you",
                            aba_text(y->shard, a));
    }
    return !span_eq(x->match, y->match) || !(x->takes_away || y->takes_away) || (x->is_shared && y->is_shared)
               ? SG_OK
               : judge_refuse(
                     j,
                     "shards %s and %s: inbound: both fetch the same files, so one would miss the files that "
                     "the other moves or deletes. Give each its own match, or set after: keep",
                     aba_text(x->shard, a), aba_text(y->shard, b));
}

/* Of a file that is stored here only its directory is known: that must say with which keys it is read. rows: of s. */
static enum sg_err judge_keys(struct judge *j, const struct shard_settings *s, const struct fetch_row *rows)
{
    char aba[ABA_TEXT_SIZE];
    for (size_t i = 0; i < s->inbound_count; i++) {
        for (size_t k = 0; k < i; k++) {
            struct span x = s->inbound[i].decrypt;
            struct span y = s->inbound[k].decrypt;
            if (x.n > 0 && y.n > 0 && !span_eq(x, y) && span_eq(rows[i].dir, rows[k].dir)) {
                return judge_refuse(j,
                                    "shard %s: inbound: decrypt: two entries with the same dir use different "
                                    "key directories. Put all OpenPGP keys in one directory, and set decrypt "
                                    "to it in both entries",
                                    aba_text(s->routing_number, aba));
            }
        }
    }
    return SG_OK;
}

static enum sg_err check_inbound(struct judge *j)
{
    const struct shard_settings *template = NULL;
    size_t count = 2 * j->c->endpoints_count;
    for (size_t i = 0; i < j->c->shards_count; i++) {
        count += j->c->shards[i].inbound_count;
        template = j->c->shards[i].routing_number.n == j->c->template.n ? &j->c->shards[i] : template;
    }
    if (count == 2 * j->c->endpoints_count) {
        return SG_OK;
    }
    struct fetch_row *rows = arena_array(j->a, count, sizeof *rows);
    enum sg_err err = SG_OK;
    count = 0;
    for (size_t i = 0; i < j->c->endpoints_count; i++) {
        const struct endpoint_settings *e = &j->c->endpoints[i];
        rows[count++] = (struct fetch_row){.dir = place(j->a, e, e->drop_dir)};
        rows[count++] = (struct fetch_row){.dir = place(j->a, e, e->staging_dir)};
    }
    for (size_t i = 0; err == SG_OK && i < j->c->shards_count; i++) {
        size_t n = add_inbound(j, &j->c->shards[i], &rows[count]);
        err = judge_keys(j, &j->c->shards[i], &rows[count]);
        for (size_t k = 0; k < n; k++) {
            rows[count++].is_shared = catalog_shares_inbound(j->level, template, &j->c->shards[i]);
        }
    }
    qsort(rows, count, sizeof *rows, by_dir_and_match);
    for (size_t i = 1; err == SG_OK && i < count; i++) {
        err = judge_inbound(j, &rows[i - 1], &rows[i]);
    }
    return err;
}

/* The bank's word about our files. */
struct ack_row {
    struct span dir, name;
};

static int by_ack_dir(const void *a, const void *b)
{
    return span_cmp(((const struct ack_row *)a)->dir, ((const struct ack_row *)b)->dir);
}

/* May one name be both? What stands before the first "*" (or placeholder) and behind the last one tells. */
static bool may_be_ack(struct span match, struct span ack)
{
    size_t n = match.n < ack.n ? match.n : ack.n;
    bool is_same = true;
    for (size_t i = 0; is_same && i < n && match.p[i] != '*' && ack.p[i] != '*' && ack.p[i] != '{'; i++) {
        is_same = match.p[i] == ack.p[i];
    }
    for (size_t i = 1; is_same && i <= n; i++) {
        uint8_t m = match.p[match.n - i];
        uint8_t k = ack.p[ack.n - i];
        if (m == '*' || k == '*' || k == '}') {
            break;
        }
        is_same = m == k;
    }
    return is_same;
}

/* acks: ascending by directory. */
static enum sg_err judge_acks(struct judge *j, const struct ack_row *acks, size_t count,
                              const struct fetch_row *x)
{
    char aba[ABA_TEXT_SIZE];
    size_t from = 0;
    size_t end = count;
    while (from < end) {
        size_t middle = from + (end - from) / 2;
        bool is_before = span_cmp(acks[middle].dir, x->dir) < 0;
        from = is_before ? middle + 1 : from;
        end = is_before ? end : middle;
    }
    for (; x->takes_away && from < count && span_eq(acks[from].dir, x->dir); from++) {
        if (may_be_ack(x->match, acks[from].name)) {
            return judge_refuse(j,
                                "shard %s: inbound: after: this could move or delete the bank's "
                                "acknowledgments in an endpoint's receipt_dir before Shardgate reads them. "
                                "Set a match that excludes ack.name, or set after: keep",
                                aba_text(x->shard, aba));
        }
    }
    return SG_OK;
}

static enum sg_err check_acks(struct judge *j)
{
    struct ack_row *acks = arena_array(j->a, j->c->endpoints_count, sizeof *acks);
    struct fetch_row fetched[INBOUNDS_MAX];
    enum sg_err err = SG_OK;
    size_t count = 0;
    for (size_t i = 0; i < j->c->endpoints_count; i++) {
        const struct endpoint_settings *e = &j->c->endpoints[i];
        if (e->receipt_dir.n > 0) {
            acks[count++] = (struct ack_row){place(j->a, e, e->receipt_dir), e->ack_name};
        }
    }
    if (count > 0) {
        qsort(acks, count, sizeof *acks, by_ack_dir);
    }
    for (size_t i = 0; err == SG_OK && count > 0 && i < j->c->shards_count; i++) {
        size_t n = add_inbound(j, &j->c->shards[i], fetched);
        for (size_t k = 0; err == SG_OK && k < n; k++) {
            err = judge_acks(j, acks, count, &fetched[k]);
        }
    }
    return err;
}

/* --- File names ------------------------------------------------------------------------ */

struct name_row {
    struct span dir, file_name;
    struct aba shard;
};

static int by_dir_and_name(const void *a, const void *b)
{
    const struct name_row *x = a;
    const struct name_row *y = b;
    int order = span_cmp(x->dir, y->dir);
    if (order == 0) {
        order = span_cmp(x->file_name, y->file_name);
    }
    return order != 0 ? order : (x->shard.n > y->shard.n) - (x->shard.n < y->shard.n);
}

static enum sg_err refuse_names(struct judge *j, const struct name_row *x, const struct name_row *y)
{
    char a[ABA_TEXT_SIZE];
    char b[ABA_TEXT_SIZE];
    return judge_refuse(
        j,
        "shards %s and %s share the drop_dir %.*s and could produce the same file name. Start both file_name "
        "templates with {routing_number}, or give each shard its own drop_dir",
        aba_text(x->shard, a), aba_text(y->shard, b), (int)x->dir.n, (const char *)x->dir.p);
}

/* Rows of one directory, ascending by template: shards with one template are
 * alike, so that it is enough to hold templates against each other. */
static enum sg_err check_one_dir(struct judge *j, const struct name_row *rows, size_t count)
{
    size_t alone = 1;
    while (alone < count && rows[alone].shard.n == rows[0].shard.n) {
        alone++;
    }
    if (alone == count) {
        return SG_OK; /* A shard's own names are looked at when it seals. */
    }
    for (size_t i = 0; i < count; i++) {
        bool again = i > 0 && span_eq(rows[i - 1].file_name, rows[i].file_name);
        if (again && name_may_clash(rows[i].file_name, rows[i].file_name)) {
            return refuse_names(j, &rows[i - 1], &rows[i]);
        }
        for (size_t k = 0; !again && k < i; k++) {
            bool first = k == 0 || !span_eq(rows[k - 1].file_name, rows[k].file_name);
            if (first && name_may_clash(rows[k].file_name, rows[i].file_name)) {
                return refuse_names(j, &rows[k], &rows[i]);
            }
        }
    }
    return SG_OK;
}

/* The totals of one file must not be called as another file is, be that of another stream: the second to come could not
 * be sealed. */
static enum sg_err check_own_names(struct judge *j, const struct shard_settings *s, struct span totals)
{
    char aba[ABA_TEXT_SIZE];
    bool may_meet = name_may_meet(s, s->file_name, totals);
    for (size_t i = 0; i < s->streams_count; i++) {
        struct span other = s->streams[i].file_name;
        may_meet = may_meet || (other.n > 0 && name_may_meet(s, other, totals));
    }
    if (!may_meet) {
        return SG_OK;
    }
    return judge_refuse(j,
                        "shard %s, endpoint %.*s: a totals file could get the same name as another file. "
                        "Give totals_file.name a different ending than file_name, such as {file_name}.totals",
                        aba_text(s->routing_number, aba), (int)s->endpoint.n, (const char *)s->endpoint.p);
}

/* Of a shard, or of one of its streams, whose endpoint and file_name are in s then. */
static enum sg_err add_names(struct judge *j, const struct shard_settings *s, struct name_row *rows,
                             size_t *count)
{
    const struct endpoint_settings *e = &j->c->endpoints[catalog_index_find(&j->endpoints, s->endpoint)];
    struct span dir = place(j->a, e, e->drop_dir);
    rows[(*count)++] = (struct name_row){dir, s->file_name, s->routing_number};
    if (e->confirm_with != CONFIRM_WITH_TOTALS_FILE) {
        return SG_OK;
    }
    struct bytes name = BYTES_NONE;
    totals_name_template(e, s, &name);
    rows[(*count)++] = (struct name_row){dir, arena_dup(j->a, span_bytes(&name)), s->routing_number};
    bytes_release(&name);
    return check_own_names(j, s, rows[*count - 1].file_name);
}

static enum sg_err check_names(struct judge *j)
{
    size_t count = j->c->shards_count;
    for (size_t i = 0; i < j->c->shards_count; i++) {
        count += j->c->shards[i].streams_count;
    }
    struct name_row *rows = arena_array(j->a, 2 * count, sizeof *rows);
    enum sg_err err = SG_OK;

    count = 0;
    for (size_t i = 0; err == SG_OK && i < j->c->shards_count; i++) {
        const struct shard_settings *s = &j->c->shards[i];
        err = s->streams_count == 0 ? add_names(j, s, rows, &count) : SG_OK;
        for (size_t k = 0; err == SG_OK && k < s->streams_count; k++) {
            struct settings way = {.shard = *s};
            if (!s->streams[k].stays && stream_take(&way, s->streams[k].name)) {
                err = add_names(j, &way.shard, rows, &count);
            }
        }
    }
    if (err == SG_OK && count > 0) {
        qsort(rows, count, sizeof *rows, by_dir_and_name);
    }
    for (size_t i = 0; err == SG_OK && i < count;) {
        size_t n = 1;
        while (i + n < count && span_eq(rows[i].dir, rows[i + n].dir)) {
            n++;
        }
        err = check_one_dir(j, rows + i, n);
        i += n;
    }
    return err;
}

enum sg_err check_shared(struct judge *j)
{
    enum sg_err err = check_odfis(j);
    if (err == SG_OK) {
        err = check_dirs(j);
    }
    if (err == SG_OK) {
        err = check_inbound(j);
    }
    if (err == SG_OK) {
        err = check_acks(j);
    }
    return err == SG_OK ? check_names(j) : err;
}
