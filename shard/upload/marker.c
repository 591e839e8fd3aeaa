/* Upload markers: evidence at the bank that a shard's history has gone further than its disks say
 * (shard/state/holds/rollback.h, docs/design/upload.md).
 *
 *   compare  lists the shard's markers, and reports one that the rows cannot account for.
 *   mark     creates the attempt's marker, once the log allows the delivery and before it happens.
 *   prune    removes the markers that were listed before the attempt began. A copy of the disks that lacks one of those
 *            lacks this attempt, too.
 *
 * None of these steps keeps a file from the bank when its request fails. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/state/holds/rollback.h"
#include "shard/upload/steps.h"

/* Without "./" before it and "/" after it. */
static struct span plain_path(struct span path)
{
    while (path.n >= 2 && path.p[0] == '.' && path.p[1] == '/') {
        path = span_of(path.p + 2, path.n - 2);
    }
    while (path.n > 0 && path.p[path.n - 1] == '/') {
        path.n--;
    }
    return path;
}

/* A marker stays for long, so it never goes into the drop directory or below it. With `rename: none`, no probe has checked
 * the staging directory. */
static bool has_markers(const struct upload *u)
{
    const struct endpoint_settings *e = &u->settings->s.endpoint;
    struct span staging = plain_path(e->staging_dir);
    struct span drop = plain_path(e->drop_dir);
    bool is_within = staging.n >= drop.n && span_eq(span_of(staging.p, drop.n), drop) &&
                     (staging.n == drop.n || staging.p[drop.n] == '/');
    return u->uploads->env->level >= LEVEL_ROLLBACK && e->rename != RENAME_NONE && !is_within;
}

/* Write "CLUSTER-ABA-" and end. */
static void name_of(const struct upload *u, const char *end, char out[BANK_NAME_SIZE])
{
    const struct duty_env *e = u->uploads->env;
    char aba[ABA_TEXT_SIZE];
    int n = snprintf(out, BANK_NAME_SIZE, "%s-%s-%s", e->cluster, aba_text(e->routing_number, aba), end);
    CHECK(n > 0 && n < BANK_NAME_SIZE);
}

static struct bank_request *marker_request(struct upload *u, enum bank_op op, const char *end)
{
    struct bank_request *r = upload_request(u, op, MARKER_SUFFIX);
    name_of(u, end, r->name);
    r->is_optional = true;
    return r;
}

static void log_failure(const struct upload *u, const struct bank_request *r)
{
    struct log_scope scope = duty_scope(u->uploads->env);
    LOG(UPLOAD_MARKER_FAILED, &scope, "file=%" PRIu64 " step=%s why=%s", u->file, upload_step_name(u->step),
        LOG_TEXT(r->text[0] != '\0' ? r->text : bank_answer_name(r->answer)));
}

/* --- compare ------------------------------------------------------------------------------------ */

static enum upload_step after_compare(const struct upload *u)
{
    return u->attempt != 0 ? UPLOAD_LOOK_FINAL : UPLOAD_REBUILD;
}

void upload_compare_first(struct upload *u)
{
    const struct upload_markers *m = &u->way->markers;
    bool is_fresh = m->is_listed && loop_now_ms(u->uploads->env->loop) - m->listed_ms < MARKERS_FRESH_MS;
    u->marker_tries = 0;
    upload_move(u, has_markers(u) && !is_fresh ? UPLOAD_COMPARE : after_compare(u));
}

static void compare_enter(struct upload *u)
{
    upload_send(u, marker_request(u, BANK_LIST, "*" MARKER_SUFFIX), NULL);
}

/* Keep the known markers for pruning. *foreign: the newest of the others; its file is 0 if there is nothing to report. */
static enum sg_err sort_markers(struct upload *u, struct rows *rows, const struct bank_request *r,
                                struct upload_marker *foreign)
{
    struct upload_markers *m = &u->way->markers;
    char prefix[BANK_NAME_SIZE];
    bool is_pending = false;
    name_of(u, "", prefix);
    size_t skip = strlen(prefix);
    enum sg_err err = rollback_is_pending(rows, &is_pending);
    bytes_clear(&m->known);
    for (size_t i = 0; err == SG_OK && !is_pending && i < r->names_count; i++) {
        struct upload_marker found;
        bool is_known = false;
        if (strncmp(r->names[i].text, prefix, skip) != 0 || !marker_parse(r->names[i].text + skip, &found)) {
            continue;
        }
        err = rollback_knows(rows, &found, &is_known);
        if (is_known) {
            bytes_append(&m->known, &found, sizeof found);
        } else if (found.generation > foreign->generation ||
                   (found.generation == foreign->generation && found.file > foreign->file)) {
            *foreign = found;
        }
    }
    return err;
}

static void compare_answered(struct upload *u, const struct bank_request *r)
{
    struct duty_env *e = u->uploads->env;
    struct upload_markers *m = &u->way->markers;
    struct upload_marker foreign = {.file = 0};
    struct duty_read read;
    if (r->answer != BANK_OK) {
        m->is_listed = false;
        if (++u->marker_tries == MARKER_TRIES) {
            log_failure(u, r);
            upload_move(u, after_compare(u));
        }
        return;
    }
    enum sg_err err = duty_read_begin(&read, e->kv, e->routing_number.n);
    if (err == SG_OK) {
        err = sort_markers(u, &read.rows, r, &foreign);
        duty_read_end(&read);
    }
    m->is_listed = err == SG_OK && foreign.file == 0;
    m->listed_ms = loop_now_ms(e->loop);
    m->listed_index = e->applied(e->impl);
    m->is_full = r->has_more;
    if (err != SG_OK) {
        duty_judge(e, err, kv_damage());
        upload_retry(u, UPLOAD_START, sg_err_text(err));
    } else if (foreign.file != 0) {
        char text[MARKER_TEXT_SIZE];
        struct command c = {
            .kind = COMMAND_REVIEW,
            .review = {.step = REVIEW_MARKER, .reason = span_str(marker_text(&foreign, text))}};
        upload_commit(u, &c);
    } else {
        upload_move(u, after_compare(u));
    }
}

static void compare_applied(struct upload *u, const struct command_result *result)
{
    duty_wake(u->uploads->env, DUTY_ANNOUNCE);
    upload_back_to_start(u, result);
}

/* --- mark ---------------------------------------------------------------------------------------- */

static enum upload_step delivery_step(const struct upload *u)
{
    return u->promise == BANK_CLASS_DIRECT ? UPLOAD_WRITE : UPLOAD_RENAME;
}

/* Markers that cannot be listed or removed would pile up. */
void upload_mark_first(struct upload *u)
{
    const struct upload_markers *m = &u->way->markers;
    bool is_wanted = has_markers(u) && m->is_listed && !m->is_full && u->marked_attempt != u->attempt;
    u->marker_tries = 0;
    upload_move(u, is_wanted ? UPLOAD_MARK : delivery_step(u));
}

static void mark_enter(struct upload *u)
{
    struct duty_env *e = u->uploads->env;
    struct rollback_row row;
    struct duty_read read;
    enum sg_err err = duty_read_begin(&read, e->kv, e->routing_number.n);
    if (err == SG_OK) {
        err = rollback_get(&read.rows, &row);
        duty_read_end(&read);
    }
    if (err != SG_OK) {
        duty_judge(e, err, kv_damage());
        upload_retry(u, UPLOAD_MARK, sg_err_text(err));
        return;
    }
    char end[MARKER_TEXT_SIZE];
    struct bytes text = BYTES_NONE;
    const struct upload_marker marker = {u->attempt, u->file, row.generation};
    struct bank_request *r = marker_request(u, BANK_CREATE, marker_text(&marker, end));
    bytes_printf(&text, "shardgate upload marker, do not remove\n%s\n", u->name);
    r->sha256 = sha256_of(span_bytes(&text));
    upload_send(u, r, &text);
}

/* The permission for a single push expires, so that gets one try. */
static void mark_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer == BANK_OK || r->answer == BANK_EXISTS) {
        u->marked_attempt = u->attempt;
    } else if (++u->marker_tries < MARKER_TRIES && !u->may_push) {
        return;
    } else {
        log_failure(u, r);
    }
    upload_move(u, delivery_step(u));
}

/* --- prune --------------------------------------------------------------------------------------- */

bool upload_may_prune(const struct upload *u)
{
    const struct upload_markers *m = &u->way->markers;
    return m->known.n > 0 && (u->marked_attempt > m->listed_index || m->is_full);
}

static void prune_enter(struct upload *u)
{
    struct bytes *known = &u->way->markers.known;
    struct upload_marker marker;
    char end[MARKER_TEXT_SIZE];
    if (!upload_may_prune(u)) { /* Another file was quicker. */
        upload_move(u, UPLOAD_CLEAN);
        return;
    }
    known->n -= sizeof marker;
    memcpy(&marker, known->p + known->n, sizeof marker);
    upload_send(u, marker_request(u, BANK_REMOVE, marker_text(&marker, end)), NULL);
}

/* After a failure the rest waits for the next listing. */
static void prune_answered(struct upload *u, const struct bank_request *r)
{
    if (r->answer != BANK_OK && r->answer != BANK_ABSENT) {
        log_failure(u, r);
        bytes_clear(&u->way->markers.known);
    }
    upload_move(u, UPLOAD_CLEAN);
}

const struct upload_step_ops upload_compare_ops = {
    .enter = compare_enter, .answered = compare_answered, .applied = compare_applied};
const struct upload_step_ops upload_mark_ops = {.enter = mark_enter, .answered = mark_answered};
const struct upload_step_ops upload_prune_ops = {.enter = prune_enter, .answered = prune_answered};
