#include "shard/replica/keeper.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/base/fault.h"
#include "proto/base/limits.h"
#include "proto/base/logger.h"
#include "proto/base/mem.h"
#include "shard/state/inbound/inbound.h"
#include "shard/state/state.h"
#include "storage/kept.h"

/* A file that is asked of the other replicas. */
struct fetch {
    uint64_t file; /* 0: none. */
    uint64_t size_bytes;
    struct bytes got;  /* From the replica that is asked now. */
    uint64_t asked_of; /* 0: none; the next is asked when the timer runs. */
    unsigned next;     /* Which of the replicas that is. */
    uint64_t said;     /* Of this file, that none has it. */
    char why[256];     /* It is not built here. */
    struct task timer;
};

struct keeper {
    struct keeper_options o;
    struct task look;
    bool stopped;
    bool at_work;    /* A build or a write is under way. */
    bool is_woken;   /* And somebody asked to look again. */
    bool is_serving; /* Bytes are being read for another replica. */
    bool is_keyless; /* It was said that bytes are left out because a key is missing. */
    uint64_t missing;
    uint64_t rekey_left;
    uint32_t keyed;
    uint32_t newest;  /* As in struct keeping, at the last look. */
    uint64_t cleared; /* No file up to this one is kept any more. */
    uint64_t blamed;  /* The rows were given up for this file once: they are not to blame. */
    struct fetch fetch;
};

/* One file on its way: built elsewhere or fetched, then written. Or the first ones go. */
struct keeping {
    struct work work;
    struct writer_job job;
    struct keeper *keeper;
    uint64_t file;       /* 0: all are kept. */
    uint64_t removed;    /* Some files up to this one are still kept, and must not be; 0: none. */
    uint64_t cleared;    /* As in struct keeper. */
    uint64_t missing;    /* This one included. */
    uint64_t size_bytes; /* As sealed. */
    struct bytes data;
    uint32_t piece;      /* Of data, that is written next: from the last one to the first. */
    struct bytes secret; /* The same, encrypted. */
    bool is_fetched;     /* data is to be compared, not built. */
    uint32_t key;        /* What is kept is encrypted with it; 0: it is not. */
    bool is_again;       /* It is kept already, with another key. */
    uint64_t rekey_left; /* Transfers and files that are not encrypted with the newest key. */
    uint32_t newest;     /* That key, if the rows know of it; 0. */
    enum sg_err err;
    char why[256];
};

static void fetch_begin(struct keeper *k, const struct keeping *of);
static void fetch_next(struct keeper *k);
static void fetch_end(struct keeper *k);

static void again_after(struct keeper *k, uint64_t ms)
{
    if (!k->stopped) {
        loop_after(k->o.loop, &k->look, ms);
    }
}

static void end(struct keeping *f)
{
    struct keeper *k = f->keeper;
    bytes_release(&f->data);
    bytes_release(&f->secret);
    mem_free(f);
    k->at_work = false;
}

/* --- Writing ---------------------------------------------------------------------- */

static struct span piece_of(const struct keeping *f)
{
    size_t at = (size_t)f->piece * KEPT_PIECE_BYTES;
    size_t left = f->data.n - at;
    return span_of(f->data.p + at, left < KEPT_PIECE_BYTES ? left : KEPT_PIECE_BYTES);
}

/* Elsewhere: what the writer is to write of the piece. */
static void encrypt_piece(struct keeping *f)
{
    struct rows rows;
    rows_init(&rows, f->keeper->o.kv, NULL, f->keeper->o.group);
    rows.keys = f->keeper->o.keys;
    if (f->key != 0 && !FAULT_BUG("kept-in-clear")) {
        state_kept_encrypt(&rows, f->file, f->piece, f->key, piece_of(f), &f->secret);
    }
    rows_release(&rows);
}

static void piece_run(struct work *work)
{
    encrypt_piece(CONTAINER_OF(work, struct keeping, work));
}

static void piece_done(struct work *work)
{
    struct keeping *f = CONTAINER_OF(work, struct keeping, work);
    if (f->keeper->stopped) {
        end(f); /* Without its first piece it is not there, and is made anew. */
    } else {
        f->job.size_bytes = piece_of(f).n;
        writer_submit(f->keeper->o.writer, &f->job);
    }
}

static enum sg_err write_run(struct writer_job *job, struct kv *kv, struct kv_txn *txn)
{
    struct keeping *f = CONTAINER_OF(job, struct keeping, job);
    uint64_t group = f->keeper->o.group;
    if (f->removed != 0) {
        return kept_drop(kv, txn, group, f->removed, KEPT_REMOVED_AT_ONCE);
    }
    struct span value = f->secret.n > 0 ? span_bytes(&f->secret) : piece_of(f);
    return f->is_again ? kept_rekey(kv, txn, group, f->file, f->piece, value, f->key)
                       : kept_put(kv, txn, group, f->file, f->piece, value, f->key);
}

static void write_done(struct writer_job *job, enum sg_err err)
{
    struct keeping *f = CONTAINER_OF(job, struct keeping, job);
    struct keeper *k = f->keeper;
    CHECK(err == SG_OK); /* A store that fails ends the node. */
    if (f->removed == 0 && f->piece > 0) {
        f->piece--;
        f->work.run = piece_run;
        f->work.done = piece_done;
        loop_elsewhere(k->o.loop, WORKER_FILE, &f->work);
        return;
    }
    bool is_again = f->is_again || f->removed != 0;
    if (f->removed == 0) {
        k->missing = f->is_again ? 0 : f->missing - 1;
        k->is_keyless = false;
        fetch_end(k);
    }
    end(f);
    again_after(k, is_again ? REKEY_EVERY_MS : 0); /* What concerns older ones has time. */
}

/* --- Building ---------------------------------------------------------------------- */

/* How many of those up to the mark are not encrypted with the newest key; *done: up to which
 * they are. A record that is damaged is no loss: all are encrypted once more. */
static enum sg_err count_older(const struct keeping *f, struct rows *rows, uint64_t mark, uint64_t removed,
                               uint64_t *done, uint64_t *count)
{
    uint32_t key = 0;
    enum sg_err err = kept_keyed(rows->kv, rows->txn, rows->group, &key, done);
    if (err != SG_OK && err != SG_CORRUPT) {
        return err;
    }
    *done = err == SG_OK && key == f->key && *done > removed ? *done : removed;
    *count = f->key == 0 || *done > mark ? 0 : mark - *done;
    return SG_OK;
}

/* Those that the state has no more; then the next that is not kept; with all kept, the next to be
 * encrypted with a newer key. A mark that is damaged is no loss: everything is kept once more. */
static enum sg_err next_file(struct keeping *f, struct rows *rows)
{
    struct counters_row counters;
    uint64_t mark = 0;
    uint64_t first = 0;
    uint64_t done = 0;
    uint64_t older = 0;
    enum sg_err err = kept_mark(rows->kv, rows->txn, rows->group, &mark);
    if (err == SG_CORRUPT) {
        mark = 0;
        err = SG_OK;
    }
    if (err == SG_OK) {
        err = state_counters(rows, &counters);
    }
    if (err == SG_OK && counters.removed_file != f->cleared) { /* It reads a whole piece. */
        err = kept_first(rows->kv, rows->txn, rows->group, &first);
    }
    if (err == SG_OK) {
        mark = mark < counters.removed_file ? counters.removed_file : mark;
        err = count_older(f, rows, mark, counters.removed_file, &done, &older);
    }
    if (err != SG_OK) {
        return err;
    }
    bool is_removed = first != 0 && first <= counters.removed_file && !FAULT_BUG("kept-for-ever");
    f->removed = is_removed ? counters.removed_file : 0;
    f->cleared = is_removed ? f->cleared : counters.removed_file;
    bool is_newest = counters.key >= f->key;
    f->newest = is_newest ? counters.key : 0;
    uint64_t inbound = 0;
    if (f->key != 0) {
        err = state_inbound_older(rows, f->key, &inbound);
    }
    f->rekey_left =
        older + inbound + (is_newest ? counters.rekey_last - counters.rekeyed : counters.next_seq - 1);
    if (mark + 1 < counters.next_file) {
        f->file = mark + 1;
        f->missing = counters.next_file - 1 - mark;
    } else if (older > 0) {
        f->file = done + 1;
        f->is_again = true;
    }
    return err;
}

static void build_run(struct work *work)
{
    struct keeping *f = CONTAINER_OF(work, struct keeping, work);
    struct kv *kv = f->keeper->o.kv;
    struct kv_txn *txn;
    struct rows rows;
    f->err = kv_begin(kv, false, &txn);
    if (f->err != SG_OK) {
        return;
    }
    rows_init(&rows, kv, txn, f->keeper->o.group);
    rows.level_built_min = f->keeper->o.level_built_min;
    rows.keys = f->keeper->o.keys;
    uint64_t fetched = f->is_fetched ? f->file : 0;
    f->key = keyring_wanted(rows.keys); /* Asked once: there may be a newer one before we are through. */
    f->err = next_file(f, &rows);
    if (f->is_fetched) {
        f->removed = 0; /* Later: what came is kept first. */
    } else if (f->removed != 0) {
        f->file = 0;
    }
    if (f->err == SG_OK && f->file != 0 && f->key != 0 && !keyring_has(rows.keys, f->key)) {
        f->err = SG_NOKEY;
    }
    if (f->err == SG_OK && f->is_again && !f->is_fetched &&
        state_kept_read(&rows, f->file, &f->data) != SG_OK) {
        bytes_clear(&f->data); /* It is made anew. */
    }
    if (f->err == SG_OK && f->file != 0) {
        f->err = state_file_compare(&rows, f->file, span_bytes(&f->data), &f->size_bytes);
    }
    if (f->err == SG_CONFLICT && f->is_fetched) {
        /* Not what was sealed, or of a file that is kept by now: a look begins anew. */
        f->err = f->file == fetched ? SG_INVALID : SG_BUSY;
    } else if (f->err == SG_CONFLICT) {
        f->err = state_file_rebuild(&rows, f->file, &f->data, f->why, sizeof(f->why));
    }
    if (f->err == SG_CORRUPT) {
        (void)snprintf(f->why, sizeof(f->why), "%s", kv_damage());
    }
    if (f->err == SG_OK && f->file != 0) {
        f->piece = f->data.n > 0 ? (uint32_t)((f->data.n - 1) / KEPT_PIECE_BYTES) : 0;
        encrypt_piece(f);
    }
    rows_release(&rows);
    kv_abort(kv, rows.txn);
}

/* No damage: whoever gives this node the key gets them kept. Until then others have them. */
static void leave_out(struct keeper *k, const struct keeping *f)
{
    struct log_scope scope = {.group = (uint32_t)k->o.group, .has_group = true};
    if (!k->is_keyless) {
        LOG(FILE_LEFT_OUT, &scope,
            "file=%" PRIu64 " files=%" PRIu64
            " why=\"this node lacks the key that encrypts payments\" remedy=\"set key_file in its "
            "configuration to the key-encryption key\"",
            f->file, f->missing);
    }
    k->is_keyless = true;
}

static void build_done(struct work *work)
{
    struct keeping *f = CONTAINER_OF(work, struct keeping, work);
    struct keeper *k = f->keeper;
    if (k->stopped) {
        end(f);
        return;
    }
    k->missing = f->missing;
    k->cleared = f->cleared;
    k->rekey_left = f->rekey_left;
    k->newest = f->newest;
    k->keyed = k->rekey_left == 0 ? f->newest : 0;
    bool is_room = k->o.kv->ops->free_bytes(k->o.kv->impl) >= STORE_FREE_SPACE_MIN_BYTES;
    if (f->is_fetched && f->err != SG_INVALID && (f->err != SG_OK || !is_room)) {
        fetch_end(k); /* From the beginning, later. */
    }
    if (f->err == SG_NOKEY) {
        leave_out(k, f);
        fetch_end(k);
        end(f);
        again_after(k, KEEPER_RETRY_MS);
    } else if (f->err == SG_UNSUPPORTED || (f->err == SG_CONFLICT && k->blamed == f->file)) {
        fetch_begin(k, f);
        end(f);
    } else if (f->err == SG_INVALID) {
        end(f);
        fetch_next(k);
    } else if (f->err == SG_CONFLICT || f->err == SG_CORRUPT) {
        char why[384];
        (void)snprintf(why, sizeof(why),
                       "file %" PRIu64 " cannot be rebuilt from this replica's data as it was sealed: %s",
                       f->file, f->why);
        k->blamed = f->err == SG_CONFLICT ? f->file : k->blamed;
        end(f);
        k->o.damaged(k->o.impl, why);
    } else if (f->err != SG_OK || (f->file != 0 && !is_room)) {
        end(f);
        again_after(k, KEEPER_RETRY_MS); /* No reader is free, or no room. */
    } else if (f->file != 0 || f->removed != 0) {
        f->job.size_bytes = f->removed != 0 ? 0 : piece_of(f).n;
        writer_submit(k->o.writer, &f->job);
    } else {
        bool again = k->is_woken;
        end(f);
        if (again) {
            again_after(k, 0);
        }
    }
}

static struct keeping *keeping_new(struct keeper *k)
{
    struct keeping *f = mem_zalloc(1, sizeof(*f));
    f->keeper = k;
    f->cleared = k->cleared;
    f->work.run = build_run;
    f->work.done = build_done;
    f->job.run = write_run;
    f->job.done = write_done;
    return f;
}

static void look_run(struct task *task)
{
    struct keeper *k = CONTAINER_OF(task, struct keeper, look);
    if (k->at_work || k->stopped || k->fetch.file != 0) {
        return; /* Files are kept in their order: those behind one that is fetched wait for it. */
    }
    if (k->o.must_yield(k->o.impl)) {
        again_after(k, KEEPER_YIELD_MS);
        return;
    }
    k->at_work = true;
    k->is_woken = false;
    loop_elsewhere(k->o.loop, WORKER_FILE, &keeping_new(k)->work);
}

/* --- Asking others ------------------------------------------------------------------ */

static void ask(struct keeper *k)
{
    struct fetch *f = &k->fetch;
    struct message m = {.kind = MESSAGE_KEPT, .group = k->o.group};
    m.kept = (struct message_kept){.file = f->file, .offset = f->got.n};
    k->o.send(k->o.impl, f->asked_of, &m);
    loop_after(k->o.loop, &f->timer, KEEPER_ANSWER_MS);
}

/* The next replica from its first byte on; behind the last one a pause. */
static void fetch_next(struct keeper *k)
{
    struct fetch *f = &k->fetch;
    bytes_clear(&f->got);
    f->asked_of = k->o.replica(k->o.impl, f->next++);
    if (f->asked_of != 0) {
        ask(k);
        return;
    }
    f->next = 0;
    if (!FAULT_BUG("files-asked-once")) {
        loop_after(k->o.loop, &f->timer, KEEPER_RETRY_MS);
    }
    if (f->said == f->file) {
        return;
    }
    f->said = f->file;
    struct log_scope scope = {.group = (uint32_t)k->o.group, .has_group = true};
    LOG(FILE_NOT_KEPT, &scope,
        "file=%" PRIu64 " why=%s remedy=\"no reachable replica has the file. Start a node that has it\"",
        f->file, LOG_TEXT(f->why));
}

static void fetch_run(struct task *task)
{
    struct keeper *k = CONTAINER_OF(task, struct keeper, fetch.timer);
    if (!k->stopped && k->fetch.file != 0 && k->fetch.next == 0) {
        fetch_end(k); /* None had it, and it may have been removed since: look anew. */
        again_after(k, 0);
    } else if (!k->stopped && k->fetch.file != 0) {
        fetch_next(k);
    }
}

static void fetch_end(struct keeper *k)
{
    struct fetch *f = &k->fetch;
    f->file = 0;
    f->asked_of = 0;
    bytes_release(&f->got);
    loop_cancel(k->o.loop, &f->timer);
}

static void fetch_begin(struct keeper *k, const struct keeping *of)
{
    struct fetch *f = &k->fetch;
    f->file = of->file;
    f->size_bytes = of->size_bytes;
    f->next = 0;
    (void)snprintf(f->why, sizeof(f->why), "%s", of->why);
    fetch_next(k);
}

static void recv_bytes(struct keeper *k, const struct message_kept *m)
{
    struct fetch *f = &k->fetch;
    if (m->offset != f->got.n) {
        return; /* Came twice. */
    }
    if (m->size != f->size_bytes || m->data.n == 0 || m->data.n > f->size_bytes - f->got.n) {
        fetch_next(k);
        return;
    }
    bytes_append_span(&f->got, m->data);
    if (f->got.n < f->size_bytes) {
        ask(k);
        return;
    }
    loop_cancel(k->o.loop, &f->timer);
    struct keeping *whole = keeping_new(k);
    whole->is_fetched = true;
    whole->file = f->file;
    whole->data = f->got;
    f->got = BYTES_NONE;
    f->asked_of = 0;
    k->at_work = true;
    loop_elsewhere(k->o.loop, WORKER_FILE, &whole->work);
}

/* --- Answering ----------------------------------------------------------------------- */

struct serving {
    struct work work;
    struct keeper *keeper;
    uint64_t to;
    uint64_t file, offset, size;
    struct bytes data;
};

static void serve_run(struct work *work)
{
    struct serving *s = CONTAINER_OF(work, struct serving, work);
    struct kv *kv = s->keeper->o.kv;
    struct kv_txn *txn;
    struct rows rows;
    struct arena arena = ARENA_INIT;
    struct file_row file;
    if (kv_begin(kv, false, &txn) != SG_OK) {
        return;
    }
    rows_init(&rows, kv, txn, s->keeper->o.group);
    rows.keys = s->keeper->o.keys;
    if (state_file(&rows, s->file, &arena, &file) == SG_OK &&
        state_kept_part(&rows, s->file, s->offset, KEPT_CHUNK_BYTES, &s->data) == SG_OK) {
        s->size = file.seal.size_bytes;
    }
    arena_release(&arena);
    rows_release(&rows);
    kv_abort(kv, txn);
}

static void serve_done(struct work *work)
{
    struct serving *s = CONTAINER_OF(work, struct serving, work);
    struct keeper *k = s->keeper;
    struct message m = {.kind = MESSAGE_KEPT, .group = k->o.group};
    m.kept = (struct message_kept){.file = s->file,
                                   .offset = s->offset,
                                   .size = s->size,
                                   .data = span_bytes(&s->data),
                                   .is_answer = true};
    k->is_serving = false;
    if (!k->stopped) {
        k->o.send(k->o.impl, s->to, &m);
    }
    bytes_release(&s->data);
    mem_free(s);
}

/* One at a time: who asks while another is served asks again. */
static void serve(struct keeper *k, uint64_t to, const struct message_kept *m)
{
    if (k->is_serving) {
        return;
    }
    struct serving *s = mem_zalloc(1, sizeof(*s));
    s->work.run = serve_run;
    s->work.done = serve_done;
    s->keeper = k;
    s->to = to;
    s->file = m->file;
    s->offset = m->offset;
    k->is_serving = true;
    loop_elsewhere(k->o.loop, WORKER_FILE, &s->work);
}

/* --- From outside ------------------------------------------------------------------- */

struct keeper *keeper_new(const struct keeper_options *options)
{
    struct keeper *k = mem_zalloc(1, sizeof(*k));
    k->o = *options;
    k->look.run = look_run;
    k->fetch.timer.run = fetch_run;
    k->missing = 1; /* Until it has looked. */
    return k;
}

void keeper_look(struct keeper *k)
{
    k->is_woken = true;
    if (!k->at_work) {
        again_after(k, 0);
    }
}

void keeper_receive(struct keeper *k, uint64_t from, const struct message_kept *m)
{
    bool is_replica = false;
    for (unsigned n = 0; !is_replica && k->o.replica(k->o.impl, n) != 0; n++) {
        is_replica = k->o.replica(k->o.impl, n) == from;
    }
    if (k->stopped || !is_replica) {
        return; /* Payments are for the group's own replicas only. */
    }
    if (!m->is_answer) {
        serve(k, from, m);
    } else if (from == k->fetch.asked_of && m->file == k->fetch.file) {
        recv_bytes(k, m);
    }
}

uint64_t keeper_missing(const struct keeper *k)
{
    return k->missing;
}

uint64_t keeper_rekey_left(const struct keeper *k)
{
    return k->rekey_left;
}

uint32_t keeper_keyed(const struct keeper *k)
{
    return k->keyed;
}

bool keeper_awaits_key(const struct keeper *k)
{
    return k->newest < keyring_wanted(k->o.keys);
}

void keeper_stop(struct keeper *k)
{
    k->stopped = true;
    loop_cancel(k->o.loop, &k->look);
    fetch_end(k);
}

bool keeper_is_idle(const struct keeper *k)
{
    return !k->at_work && !k->is_serving;
}

void keeper_free(struct keeper *k)
{
    CHECK(k->stopped);
    CHECK(keeper_is_idle(k));
    mem_free(k);
}
