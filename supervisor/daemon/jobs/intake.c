#define _GNU_SOURCE /* strerrordesc_np() */
#include "supervisor/daemon/jobs/intake.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "proto/client.h"
#include "proto/level.h"
#include "shard/ach/import/intake.h"
#include "supervisor/daemon/jobs/intake_csv.h"
#include "supervisor/daemon/jobs/intake_overlap.h"
#include "supervisor/daemon/jobs/intake_places.h"
#include "supervisor/input/ach_submission.h"
#include "supervisor/node/bank_dirs.h"

enum ending {
    ENDING_NONE,   /* It goes on. */
    ENDING_DONE,   /* Every payment was accepted, now or before. */
    ENDING_FAILED, /* A person must look; why says what for. */
    ENDING_LATER   /* It stays where it is. */
};

struct intake {
    const struct node_config *config;
    struct loop *loop;
    struct node *node;
    struct task look;
    struct work work;
    char waits[512];        /* The last file that waits in this round, and why; "": none does. */
    char told[512];         /* Of the round before. */
    unsigned refused_count; /* Reasons in failed_dir. */
    bool is_stuck;          /* In this round a file was gone through and could not be moved. */
    int64_t now_s;          /* As this look began. */
    struct bytes bank_dirs; /* From node_bank_dirs(), as this look began. */

    /* The file under way. Of the work while there is one, else of the loop. */
    char name[INTAKE_NAME_SIZE]; /* The next look is for one behind it. */
    bool is_there;               /* false: there is none behind it. */
    struct stat st;              /* As it was read. */
    struct bytes text;
    struct arena arena;
    bool is_csv;
    struct intake_csv csv;
    struct ach_intake payments; /* Of a CSV file it has only the id, the count and the destination. */
    struct bytes settings;      /* The leader's answer. */
    size_t sent_count;          /* Of its payments; */
    size_t piece_count;         /* those in the request, */
    struct bytes request;       /* which is encoded here, */
    struct bytes answer;        /* and what came back. */
    size_t accepted_count;
    bool is_id_foreign; /* Its id belongs to another company's file. */
    enum ending ending;
    struct bytes why;   /* Lines. */
    struct bytes notes; /* Lines about accepted entries that were changed, or are reversals. */
};

static void finish(struct intake *x);

static void found(void *impl, const struct ach_finding *f)
{
    struct intake *x = impl;
    if (x->payments.findings_count <= ACH_FINDINGS_MAX) {
        bytes_printf(&x->why, "line %" PRIu64, f->line);
        if (f->column != 0) {
            bytes_printf(&x->why, ", column %u", f->column);
        }
        bytes_printf(&x->why, ": %s: %s\n", ach_rule_name(f->rule), f->text);
    }
    x->ending = ENDING_FAILED;
}

static void elsewhere(struct intake *x, void (*run)(struct work *w), void (*done)(struct work *w))
{
    x->work = (struct work){.run = run, .done = done};
    loop_elsewhere(x->loop, WORKER_BANK, &x->work);
}

/* All had their turn: what waits is logged once until it is another, and shown as long as it is so. */
static void tell_round(struct intake *x)
{
    const struct log_scope scope = {.node = x->config->node};
    char text[sizeof x->waits + 64] = "";
    if (x->waits[0] != '\0' && strcmp(x->waits, x->told) != 0) {
        LOG(INTAKE_WAITS, &scope, "why=%s", LOG_TEXT(x->waits));
    }
    if (x->waits[0] != '\0') {
        (void)snprintf(text, sizeof text, "files are waiting for intake, and the node keeps retrying: %s",
                       x->waits);
    } else if (x->refused_count > 0) {
        (void)snprintf(
            text, sizeof text,
            "%u rejected %s in %.200s. Read each .reason file, fix the problem, then remove both files",
            x->refused_count, x->refused_count == 1 ? "file is" : "files are", x->config->intake.failed_dir);
    }
    node_intake_trouble(x->node, text);
    memcpy(x->told, x->waits, sizeof x->told);
    x->waits[0] = '\0';
}

static void wait_for(struct intake *x)
{
    char why[256];
    if (x->why.n > 0) {
        (void)snprintf(x->waits, sizeof x->waits, "%s%s%s", x->is_there ? x->name : "",
                       x->is_there ? ": " : "", span_cstr(span_bytes(&x->why), why, sizeof why));
    }
}

/* --- Finding one (on a worker) ----------------------------------------------------------------- */

/* Names that begin with a dot are those of programs that are still writing. */
static bool is_next(const struct intake *x, const struct dirent *e, const char *best)
{
    return e->d_name[0] != '.' && strlen(e->d_name) < INTAKE_NAME_SIZE && strcmp(e->d_name, x->name) > 0 &&
           (best[0] == '\0' || strcmp(e->d_name, best) < 0);
}

static bool next_name(struct intake *x)
{
    char best[INTAKE_NAME_SIZE] = "";
    DIR *dir = opendir(x->config->intake.dir);
    const struct dirent *e;
    if (dir == NULL) {
        bytes_printf(&x->why, "%s: %s", x->config->intake.dir, strerrordesc_np(errno));
        return false;
    }
    while ((e = readdir(dir)) != NULL) {
        if (is_next(x, e, best)) {
            (void)snprintf(best, sizeof best, "%s", e->d_name);
        }
    }
    (void)closedir(dir);
    (void)snprintf(x->name, sizeof x->name, "%s", best);
    return best[0] != '\0';
}

/* false: it is no file, is gone, or can't be read, which why says. */
static bool read_text(struct intake *x)
{
    struct stat *st = &x->st;
    char path[INTAKE_PATH_SIZE];
    (void)snprintf(path, sizeof path, "%s/%s", x->config->intake.dir, x->name);
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    ssize_t n = -1;
    if (fd < 0 || fstat(fd, st) != 0 || !S_ISREG(st->st_mode)) {
        if (fd < 0 && errno != ENOENT) { /* Another node was faster. */
            bytes_printf(&x->why, "%s: %s", path, strerrordesc_np(errno));
        }
        goto out;
    }
    if (st->st_size > (off_t)INTAKE_SIZE_MAX_BYTES) {
        n = 0; /* It is refused unread. */
        goto out;
    }
    do {
        uint8_t *room = bytes_extend(&x->text, INTAKE_READ_BYTES);
        n = read(fd, room, INTAKE_READ_BYTES);
        x->text.n -= INTAKE_READ_BYTES - (size_t)(n > 0 ? n : 0);
    } while (n > 0 && x->text.n <= INTAKE_SIZE_MAX_BYTES);
    if (n < 0) {
        bytes_printf(&x->why, "%s: %s", path, strerrordesc_np(errno));
    }

out:
    if (fd >= 0) {
        (void)close(fd);
    }
    return n == 0;
}

static bool is_fresh(const struct intake *x)
{
    /* Programs date a file as they like, also ahead; its last change is dated by the file system. */
    int64_t written_s = x->st.st_mtime <= x->now_s ? x->st.st_mtime : x->st.st_ctime;
    return x->now_s - written_s < INTAKE_SETTLE_S;
}

/* What is right is complete, as it ends with its totals and the rest of its last block. What is not, or is
 * forgiven that, may still be written. */
static bool may_grow(const struct intake *x)
{
    const ach_rule_set ends = 1u << ACH_RULE_BLOCKING | 1u << ACH_RULE_LENGTH;
    return (x->ending != ENDING_NONE || (x->payments.used & ends) != 0) && is_fresh(x);
}

static void next_csv_request(struct intake *x)
{
    if (intake_csv_request(&x->csv, &x->request)) {
        x->ending = ENDING_NONE;
        return;
    }
    enum sg_err err = intake_csv_end(&x->csv, &x->accepted_count, &x->why);
    x->ending = err == SG_OK ? ENDING_DONE : err == SG_INVALID ? ENDING_FAILED : ENDING_LATER;
    if (x->accepted_count > 0) {
        intake_csv_notes(&x->csv, &x->notes);
    }
}

/* Nothing in a CSV file marks its end, so it is read only when it has stopped changing. */
static void open_csv(struct intake *x)
{
    if (is_fresh(x)) {
        return;
    }
    if (!intake_csv_open(&x->csv, &x->config->intake.csv, span_bytes(&x->text), &x->why)) {
        x->ending = ENDING_FAILED;
        return;
    }
    (void)snprintf(x->payments.id, sizeof x->payments.id, "%s", x->csv.file.id);
    x->payments.count = x->csv.file.count;
    x->payments.destination = x->csv.all.list.items[0].transfer.routing_number;
    next_csv_request(x);
}

static void find_run(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    x->ending = ENDING_LATER;
    x->is_there = intake_places_check(&x->config->intake, &x->why) &&
                  intake_is_apart(&x->config->intake, span_bytes(&x->bank_dirs), &x->why) && next_name(x);
    if (!x->is_there) {
        x->refused_count = intake_reasons_count(&x->config->intake);
        return;
    }
    if (!read_text(x)) {
        return;
    }
    x->is_csv = x->text.n > 0 && intake_csv_is_csv(&x->config->intake.csv, x->name, span_bytes(&x->text));
    if (x->is_csv) {
        open_csv(x);
        return;
    }
    if (x->st.st_size > (off_t)INTAKE_SIZE_MAX_BYTES) {
        bytes_printf(&x->why,
                     "the file is larger than the intake limit of %u MiB. Submit it with 'shardgate "
                     "transfers submit FILE'\n",
                     INTAKE_SIZE_MAX_BYTES >> 20);
        x->ending = ENDING_FAILED;
    } else {
        enum sg_err err = ach_intake_open(&x->payments, (struct ach_content){.all = span_bytes(&x->text)},
                                          x->config->intake.lenient, found, x);
        x->ending = err == SG_OK ? ENDING_NONE : ENDING_FAILED;
    }
    if (may_grow(x)) {
        x->ending = ENDING_LATER;
        bytes_clear(&x->why);
    } else if (x->ending == ENDING_NONE && x->payments.destination.n == 0) {
        found(x, &(struct ach_finding){.line = 1,
                                       .column = FH_DESTINATION_AT + 1,
                                       .rule = ACH_RULE_DESTINATION,
                                       .text = "the immediate destination is not a routing number"});
    }
}

/* --- Submitting it ---------------------------------------------------------------------------------- */

/* As the service whose payments they are: it may submit what an admin lets it, and no more. */
static void send(struct intake *x, void (*reply)(void *token, struct bytes *reply))
{
    const char *as = x->config->intake.as;
    node_request(x->node, as[0] != '\0' ? as : NULL, "", span_bytes(&x->request), reply, x);
}

static void ask(struct intake *x, const struct request *r, void (*reply)(void *token, struct bytes *reply))
{
    bytes_clear(&x->request);
    request_encode(r, &x->request);
    send(x, reply);
}

/* The first payment alone: it claims the file's id. */
static void piece_run(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    struct transfer *t = x->payments.transfers + x->sent_count;
    size_t left = x->payments.count - x->sent_count;
    size_t size = 0;
    size_t n = 0;
    while (n < left && request_has_room(&t[n], n, &size) && (x->sent_count > 0 || n == 0)) {
        n++;
    }
    const struct request r = {.kind = REQUEST_SUBMIT,
                              .routing_number = x->payments.destination,
                              .timeout_ms = INTAKE_REQUEST_MS,
                              .transfers = t,
                              .transfers_count = n};
    x->piece_count = n;
    bytes_clear(&x->request);
    request_encode(&r, &x->request);
}

/* What was not taken is told with its line. If the first one is cancelled, by itself or with the file that it went
 * into, the file is. One that was refused for itself is decided about, and told of by its event. */
static void look_at_results(struct intake *x, const struct reply *r)
{
    for (size_t i = 0; i < r->results_count; i++) {
        const struct submit_result *one = &r->results[i];
        bool is_taken = one->outcome == OUTCOME_ACCEPTED || one->outcome == OUTCOME_FOLDED;
        bool is_over = one->state != SUBMIT_STATE_NONE && !one->refused;
        x->accepted_count += is_taken && !is_over ? 1 : 0;
        x->is_id_foreign |= one->code == REJECT_ID_USED && ach_is_other_company(one->more_errors);
        if (!is_taken || is_over) {
            bytes_printf(&x->why, "line %" PRIu64 ": %s: %.*s\n", x->payments.lines[x->sent_count + i],
                         is_taken ? submit_state_name(one->state) : "rejected", (int)one->reason.n,
                         (const char *)one->reason.p);
        }
        const struct transfer *t = &x->payments.transfers[x->sent_count + i];
        if (one->note.n > 0 && (t->rewritten != 0 || transfer_is_file_reversal(t))) {
            bytes_printf(&x->notes, "line %" PRIu64 ": " SPAN_FMT "\n", x->payments.lines[x->sent_count + i],
                         SPAN_ARG(one->note));
        }
    }
}

static void piece_done(struct work *w);

/* There may be thousands of answers: they are read where the next piece is made. */
static void answer_run(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    struct arena a = ARENA_INIT;
    struct reply r;
    char text[256];
    enum sg_err err = reply_decode(span_bytes(&x->answer), &a, &r);
    err = err == SG_OK ? r.err : err;
    if (err != SG_OK || r.results_count != x->piece_count) {
        x->ending = ENDING_LATER; /* What was accepted folds the next time. */
        bytes_printf(&x->why, "%s",
                     err == SG_OK
                         ? "the cluster's response has the wrong number of results for the payments submitted"
                         : span_cstr(r.text, text, sizeof text));
    } else {
        look_at_results(x, &r);
        x->sent_count += x->piece_count;
        bool is_over = x->sent_count == x->payments.count || x->accepted_count == 0;
        x->ending = !is_over ? ENDING_NONE : x->why.n > 0 ? ENDING_FAILED : ENDING_DONE;
    }
    arena_release(&a);
    bytes_release(&x->answer);
    if (x->ending == ENDING_NONE) {
        piece_run(w);
    }
}

static void csv_answer_run(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    intake_csv_take(&x->csv, span_bytes(&x->answer));
    bytes_release(&x->answer);
    next_csv_request(x);
}

static void answer_done(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    if (x->ending == ENDING_NONE) {
        piece_done(w);
    } else {
        finish(x);
    }
}

static void on_submitted(void *token, struct bytes *reply)
{
    struct intake *x = token;
    x->answer = *reply;
    *reply = BYTES_NONE;
    elsewhere(x, x->is_csv ? csv_answer_run : answer_run, answer_done);
}

static void piece_done(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    send(x, on_submitted);
}

/* --- By the leader's settings --------------------------------------------------------------------------- */

static void judge_run(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    struct settings s;
    struct reply r;
    CHECK(reply_decode(span_bytes(&x->settings), &x->arena, &r) == SG_OK); /* It was, on the loop. */
    if (!ach_submission_settings(&r, &x->arena, &s)) {
        x->ending = ENDING_LATER;
        bytes_printf(&x->why, "cannot validate the file on this node, because the shard's leader runs a "
                              "newer version. Upgrade this node");
        return;
    }
    if (ach_intake_payments(&x->payments, &s, &x->arena) == SG_OK) {
        piece_run(w);
    }
}

static void judge_done(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    if (x->ending == ENDING_NONE) {
        piece_done(w);
    } else {
        finish(x);
    }
}

static void on_settings(void *token, struct bytes *reply)
{
    struct intake *x = token;
    struct arena a = ARENA_INIT;
    struct reply r;
    char text[256];
    enum sg_err err = reply_decode(span_bytes(reply), &a, &r);
    err = err == SG_OK ? r.err : err;
    if (err == SG_OK) {
        bytes_set(&x->settings, span_bytes(reply));
        elsewhere(x, judge_run, judge_done);
    } else {
        bytes_printf(&x->why, "%s", span_cstr(r.text, text, sizeof text));
        x->ending = err == SG_NOTFOUND ? ENDING_FAILED : ENDING_LATER;
        finish(x);
    }
    arena_release(&a);
    bytes_release(reply);
}

static void find_done(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    const struct request r = {.kind = REQUEST_SHARDS_SETTINGS,
                              .routing_number = x->payments.destination,
                              .timeout_ms = INTAKE_REQUEST_MS};
    if (x->ending == ENDING_NONE && x->is_csv) {
        send(x, on_submitted);
    } else if (x->ending == ENDING_NONE) {
        ask(x, &r, on_settings);
    } else {
        finish(x);
    }
}

/* --- Its end -------------------------------------------------------------------------------------------------- */

/* Who reads it corrects the file and takes another modifier: what is in already must be cancelled before. */
static void say_what_is_in(struct intake *x)
{
    if (x->accepted_count > 0) {
        bytes_printf(&x->why, "payments accepted: %zu of %zu\n", x->accepted_count, x->payments.count);
    } else {
        bytes_printf(&x->why, "this attempt accepted no payments\n");
    }
    if (x->is_id_foreign) {
        bytes_printf(&x->why, ACH_OTHER_COMPANY "\n");
    } else if (ach_intake_is_file(span_str(x->payments.id))) {
        bytes_printf(&x->why, ACH_INTAKE_BEFORE, x->payments.id, x->payments.id);
    }
}

/* Write text next to the moved file. If that fails, x->why says so. */
static void write_beside(struct intake *x, const char *moved, const char *suffix, struct span text)
{
    char path[INTAKE_PATH_SIZE + sizeof INTAKE_REASON + sizeof INTAKE_NOTES];
    (void)snprintf(path, sizeof path, "%s%s", moved, suffix);
    FILE *f = fopen(path, "we");
    bool is_written = f != NULL && fwrite(text.p, 1, text.n, f) == text.n;
    if (f == NULL || fclose(f) != 0 || !is_written) {
        bytes_printf(&x->why, "%s: %s", path, strerrordesc_np(errno));
    }
}

static void end_run(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    const struct intake_config *c = &x->config->intake;
    const char *to = x->ending == ENDING_DONE ? c->done_dir : c->failed_dir;
    char moved[INTAKE_PATH_SIZE];
    struct bytes stuck = BYTES_NONE;
    enum sg_err err = intake_move(c, to, x->name, &x->st, moved, &stuck);
    if (err == SG_OK && x->notes.n > 0) {
        write_beside(x, moved, INTAKE_NOTES, span_bytes(&x->notes));
    }
    if (err == SG_OK && x->ending == ENDING_FAILED) {
        say_what_is_in(x);
        write_beside(x, moved, INTAKE_REASON, span_bytes(&x->why));
    } else if (err == SG_NOTFOUND && x->accepted_count == 0) {
        x->ending = ENDING_NONE; /* Another node has moved it, and tells. */
    } else if (err == SG_IO) {
        bytes_set(&x->why, span_bytes(&stuck));
        x->ending = ENDING_LATER;
        x->is_stuck = true;
    }
    bytes_release(&stuck);
}

static void forget(struct intake *x)
{
    bytes_release(&x->text);
    bytes_release(&x->settings);
    bytes_release(&x->request);
    bytes_release(&x->why);
    bytes_release(&x->notes);
    arena_release(&x->arena);
    x->arena = ARENA_INIT;
    x->payments = (struct ach_intake){.count = 0};
    intake_csv_release(&x->csv);
    x->is_csv = false;
    x->sent_count = 0;
    x->is_id_foreign = false;
    x->accepted_count = 0;
}

/* The next one; after the last of them the first has its turn again. Each round submits a stuck file once more,
 * which changes nothing and fills the log: so there are few. */
static void go_on(struct intake *x)
{
    uint64_t pause_ms = x->is_there ? 0 : x->is_stuck ? INTAKE_STUCK_MS : INTAKE_LOOK_MS;
    if (!x->is_there) {
        tell_round(x);
        x->name[0] = '\0';
        x->is_stuck = false;
    }
    forget(x);
    loop_after(x->loop, &x->look, pause_ms);
}

static void end_done(struct work *w)
{
    struct intake *x = CONTAINER_OF(w, struct intake, work);
    const struct log_scope scope = {
        .node = x->config->node, .group = x->payments.destination.n, .has_group = 1};
    char text[256];
    (void)span_cstr(span_bytes(&x->why), text, sizeof text);
    if (x->ending == ENDING_DONE) {
        LOG(INTAKE_TAKEN, &scope, "file=%s id=%s entries=%zu", LOG_TEXT(x->name), LOG_TEXT(x->payments.id),
            x->payments.count);
    } else if (x->ending == ENDING_FAILED) {
        LOG(INTAKE_FAILED, &scope, "file=%s accepted=%zu why=%s", LOG_TEXT(x->name), x->accepted_count,
            LOG_TEXT(text));
    }
    if (x->ending == ENDING_LATER) {
        wait_for(x);
    }
    go_on(x);
}

static void finish(struct intake *x)
{
    if (x->ending == ENDING_LATER) {
        wait_for(x);
        go_on(x);
    } else {
        elsewhere(x, end_run, end_done);
    }
}

static void look_run(struct task *t)
{
    struct intake *x = CONTAINER_OF(t, struct intake, look);
    x->now_s = loop_wall_ms(x->loop) / 1000;
    node_bank_dirs(x->node, &x->bank_dirs);
    elsewhere(x, find_run, find_done);
}

struct intake *intake_begin(const struct node_config *config, struct loop *loop, struct node *node)
{
    if (config->intake.dir[0] == '\0') {
        return NULL;
    }
    struct intake *x = mem_zalloc(1, sizeof *x);
    x->config = config;
    x->loop = loop;
    x->node = node;
    x->arena = ARENA_INIT;
    x->look.run = look_run;
    loop_after(loop, &x->look, INTAKE_LOOK_MS);
    return x;
}

void intake_free(struct intake *x)
{
    loop_cancel(x->loop, &x->look);
    forget(x);
    bytes_release(&x->bank_dirs);
    mem_free(x);
}
