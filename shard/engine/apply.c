/* Committed entries to the machine, in the writer's transaction (I-2). One job
 * of a group runs at a time; what commits meanwhile makes the next one. */
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "shard/engine/engine.h"

struct apply_item {
    struct cache_entry *entry; /* A reference; NULL: to be read from the log. */
    uint64_t term;             /* Once applied. */
    uint64_t state;            /* After it. */
    size_t result_at, result_size;
};

struct apply_job {
    struct group_job base;
    struct apply_job *next_unanswered;
    uint64_t first;
    bool wants_results;
    bool wants_changes; /* scrub.c does. */
    struct bytes changes;
    struct applied_row row; /* After the newest entry. */
    struct bytes conf;      /* Its configuration. */
    struct bytes read;      /* An entry's payload, read from the log. */
    struct bytes result;    /* Of one entry. */
    struct bytes results;   /* Of all. */
    size_t items_count;
    size_t ran_count; /* Of them, from the first: the others are left to the next job. */
    struct apply_item items[];
};

static enum sg_err apply_entry(struct apply_job *job, struct rows *rows, struct apply_item *item,
                               const struct log_entry *e, struct applied_row *row)
{
    struct machine *machine = &job->base.g->o.machine;
    struct digester digester;
    uint8_t head[17];
    enum sg_err err = SG_OK;
    be64_put(head, e->index);
    be64_put(head + 8, e->term);
    head[16] = e->type;
    digester_init(&digester);
    digester_add(&digester, span_of(row->digest.b, DIGEST_SIZE));
    digester_add(&digester, span_of(head, sizeof(head)));
    bytes_clear(&job->result);
    if (e->type == RAFT_COMMAND) {
        rows->digester = &digester;
        rows->is_summed = row->has_set;
        rows->set = row->set;
        err = machine->ops->apply(machine->impl, rows, e->index, e->term, e->data, &job->result);
        rows->digester = NULL;
        row->set = rows->set;
        if (err == SG_OK && row->has_set && rows->level < LEVEL_COMPARE) {
            uint8_t key[8]; /* No level falls. Without the set hash nobody would miss what else is gone. */
            be64_put(key, rows->group);
            err = kv_corrupt(rows->kv, KV_STATE, span_of(key, sizeof(key)),
                             "the format version record is missing from this replica's stored data");
        }
        row->has_set = rows->level >= LEVEL_COMPARE;
    } else if (e->type == RAFT_CHANGE) {
        digester_add(&digester, e->data);
        bytes_set(&job->conf, e->data);
        row->conf_index = e->index;
    }
    row->index = e->index;
    row->term = e->term;
    row->digest = digester_end(&digester);
    item->term = e->term;
    item->state = compare_state(&row->digest, row->set);
    item->result_at = job->results.n;
    item->result_size = job->wants_results ? job->result.n : 0;
    bytes_append(&job->results, job->result.p, item->result_size);
    return err;
}

static enum sg_err take_entry(struct apply_job *job, struct rows *rows, size_t i, struct log_entry *out)
{
    struct cache_entry *e = job->items[i].entry;
    if (e != NULL) {
        *out = (struct log_entry){job->first + i, e->term, e->type, cache_entry_data(e)};
        return SG_OK;
    }
    enum sg_err err = log_get(rows->kv, rows->txn, rows->group, job->first + i, out);
    if (err == SG_OK) {
        bytes_set(&job->read, out->data);
        out->data = span_bytes(&job->read);
    }
    return err == SG_NOTFOUND ? SG_CORRUPT : err;
}

/* The row of the newest applied entry; zeros before the first. Under a level whose
 * programs know no set hash it is not in the row: this process remembers it from the
 * apply before, or finds it by a walk. */
static enum sg_err read_applied(struct apply_job *job, struct rows *rows, struct applied_row *row)
{
    *row = (struct applied_row){0};
    enum sg_err err = applied_row_get(rows, row);
    if (err != SG_OK && err != SG_NOTFOUND) {
        return err;
    }
    const struct group *g = job->base.g;
    if (!row->has_set && g->set_known_at == row->index && row->index > 0) {
        row->set = g->set_known;
    } else if (!row->has_set) {
        enum sg_err walked = rows_set_of(rows, &row->set);
        if (walked != SG_OK) {
            return walked;
        }
    }
    bytes_set(&job->conf, row->conf);
    if (row->index + 1 != job->first) {
        uint8_t key[8];
        be64_put(key, rows->group);
        return kv_corrupt(rows->kv, KV_STATE, span_of(key, sizeof(key)),
                          "the record of the last applied Raft log entry has an unexpected value");
    }
    return SG_OK;
}

/* The first entry, and as many more as a job's size and time allow: how large one is that
 * must be read, and how much it asks for, is known only here. A job ends behind bulk work, as other
 * groups' payments wait for the writer. Where a job ends means nothing to the rows. */
static enum sg_err apply_all(struct apply_job *job, struct rows *rows)
{
    struct loop *loop = job->base.g->o.loop;
    struct applied_row *row = &job->row;
    uint64_t begun_us = loop_stamp(loop).cpu_us;
    size_t size = 0;
    bool is_told = job->base.job.told; /* It runs again, and the next job begins where this one ended. */
    size_t count = is_told ? job->ran_count : job->items_count;
    enum sg_err err = read_applied(job, rows, row);
    for (job->ran_count = 0; job->ran_count < count && err == SG_OK; job->ran_count++) {
        struct log_entry e;
        err = take_entry(job, rows, job->ran_count, &e);
        size += err == SG_OK ? e.data.n : 0;
        if (err == SG_OK && job->ran_count > 0 && !is_told &&
            (rows->is_bulk || size > APPLY_SIZE_MAX_BYTES ||
             loop_stamp(loop).cpu_us - begun_us > APPLY_CPU_US)) {
            break;
        }
        if (err == SG_OK) {
            err = apply_entry(job, rows, &job->items[job->ran_count], &e, row);
        }
    }
    row->conf = span_bytes(&job->conf);
    if (err == SG_OK) {
        job->base.g->set_known_at = row->index;
        job->base.g->set_known = row->set;
    }
    return err == SG_OK ? applied_row_put(rows, row) : err; /* I-2 */
}

static enum sg_err apply_run(struct writer_job *writer_job, struct kv *kv, struct kv_txn *txn)
{
    struct apply_job *job = (struct apply_job *)(void *)writer_job;
    struct rows rows;
    if (group_job_refused(&job->base)) {
        return SG_OK;
    }
    FAULT_POINT("engine.before-apply");
    bytes_clear(&job->results);
    bytes_clear(&job->changes);
    rows_init(&rows, kv, txn, job->base.g->o.id);
    rows.memory = job->base.g->o.memory;
    rows.is_unasked = !job->wants_results;
    rows.changes = job->wants_changes ? &job->changes : NULL;
    enum sg_err err = apply_all(job, &rows);
    writer_job->is_bulk = rows.is_bulk;
    rows_release(&rows);
    FAULT_POINT("engine.after-apply");
    return group_job_result(&job->base, err);
}

/* Those of the job's proposals that are first in the queue; only_early: up to
 * the first that must be durable here. */
static void answer(struct group *g, struct apply_job *job, bool only_early)
{
    while (g->waiting.head != NULL && g->waiting.head->index < job->first + job->ran_count &&
           (g->waiting.head->is_early || !only_early)) {
        struct proposal *p = proposal_pop(&g->waiting);
        CHECK(p->index >= job->first);
        struct apply_item *item = &job->items[p->index - job->first];
        /* Another entry took the place of the proposal's. */
        enum sg_err err = item->term == p->term ? SG_OK : SG_UNKNOWN;
        p->result = err == SG_OK ? span_of(job->results.p + item->result_at, item->result_size) : SPAN_NONE;
        p->done(p, err);
    }
}

/* Answers keep the order of the log. So one that must be durable here holds back the early ones of later jobs, which
 * run meanwhile. ended: a job that is done, and so the oldest; or NULL. */
static void answer_early(struct group *g, const struct apply_job *ended)
{
    while (g->unanswered != NULL) {
        struct apply_job *job = g->unanswered;
        if (job != ended && !g->stopped) {
            if (job->base.job.err != SG_OK) {
                return; /* It ran again, and met damage. */
            }
            answer(g, job, true);
            if (g->waiting.head != NULL && g->waiting.head->index < job->first + job->ran_count) {
                return;
            }
        }
        g->unanswered = job->next_unanswered;
    }
}

static void apply_job_free(struct apply_job *job)
{
    for (size_t i = 0; i < job->items_count; i++) {
        if (job->items[i].entry != NULL) {
            cache_entry_unref(job->items[i].entry);
        }
    }
    bytes_release(&job->conf);
    bytes_release(&job->read);
    bytes_release(&job->result);
    bytes_release(&job->results);
    bytes_release(&job->changes);
    mem_free(job);
}

/* Applied, and not flushed here yet: enough for the next job and for answers
 * that rest on the quorum's logs alone. */
static void apply_ran(struct writer_job *writer_job)
{
    struct apply_job *job = (struct apply_job *)(void *)writer_job;
    struct group *g = job->base.g;
    g->applying = g->applying == job ? NULL : g->applying;
    if (g->stopped || job->base.refused) {
        return;
    }
    g->ran = job->first + job->ran_count - 1;
    g->apply_ms = job->ran_count < job->items_count ? 0 : g->apply_ms; /* The rest has waited already. */
    for (size_t i = 0; i < job->ran_count; i++) {
        compare_note(g, job->first + i, job->items[i].state);
    }
    *(g->unanswered == NULL ? &g->unanswered : &g->unanswered_last->next_unanswered) = job;
    g->unanswered_last = job;
    answer_early(g, NULL);
    group_later(g);
}

static void apply_done(struct writer_job *writer_job, enum sg_err err)
{
    struct apply_job *job = (struct apply_job *)(void *)writer_job;
    struct group *g = job->base.g;
    g->applying = g->applying == job ? NULL : g->applying;
    if (group_job_ok(&job->base, err)) {
        g->applied = job->first + job->ran_count - 1;
        g->digest = job->row.digest;
        g->set = job->row.set;
        g->has_set = true;
        scrub_applied(g, span_bytes(&job->changes));
        apply_evict(g);
        compare_look(g);
        if (!g->stopped) {
            answer(g, job, false);
        }
        if (!g->stopped) {
            g->o.machine.ops->applied(g->o.machine.impl, job->first + job->ran_count - 1);
        }
        group_later(g);
    }
    if (g->unanswered == job && (err != SG_OK || job->base.refused)) {
        g->unanswered = NULL; /* The group or its rows have ended: the turn tells all that wait. */
    }
    answer_early(g, job);
    apply_job_free(job);
    group_job_end(g);
}

/* Does anybody wait until entries up to last are applied durably: a proposal
 * that is not early, a leader that may not act before (I-8), or the owner, whom a store with
 * a journal would let wait for long? */
static bool waits_for_flush(const struct group *g, uint64_t last)
{
    if (g->o.is_acted_on && writer_has_journal(g->o.writer) != NULL) {
        return true;
    }
    if (g->raft.state == RAFT_LEADER && g->applied < role_inherited(g) &&
        writer_has_journal(g->o.writer) == NULL) {
        return true; /* With a journal: apply_inherit(). */
    }
    for (const struct proposal *p = g->waiting.head; p != NULL && p->index <= last; p = p->next) {
        if (!p->is_early) {
            return true;
        }
    }
    return false;
}

/* Nobody waits for a follower's rows, and a job costs as much as some entries: it takes several at a time. The next
 * entry or heartbeat makes a turn that looks again. */
static bool may_wait(const struct group *g)
{
    const struct cache_entry *first = cache_get(&g->cache, g->ran + 1);
    return g->raft.state == RAFT_FOLLOWER && !g->o.is_acted_on && !group_is_asleep(g) &&
           g->compare.question.index == 0 && g->waiting.head == NULL &&
           writer_has_journal(g->o.writer) != NULL && first != NULL &&
           g->commit - g->ran < APPLY_ENTRIES_MAX / 2 &&
           first->size * (g->commit - g->ran) < APPLY_GATHER_BYTES &&
           loop_now_ms(g->o.loop) < g->apply_ms + APPLY_GATHER_MS;
}

void apply_start(struct group *g)
{
    struct apply_item items[APPLY_ENTRIES_MAX];
    size_t size = 0;
    size_t n = 0;
    if (g->rebuild.is_on || g->applying != NULL || g->installing != NULL || g->raft.snapshot.installing ||
        g->ran >= g->commit || may_wait(g)) {
        return;
    }
    g->apply_ms = loop_now_ms(g->o.loop);
    for (; n < APPLY_ENTRIES_MAX && g->ran + n < g->commit; n++) {
        struct cache_entry *e = cache_get(&g->cache, g->ran + n + 1);
        /* Of one that must be read the size is not known before the job has it. */
        size_t entry_size = e == NULL ? APPLY_SIZE_MAX_BYTES / 8 : e->size;
        if (n > 0 && size + entry_size > APPLY_SIZE_MAX_BYTES) {
            break;
        }
        size += entry_size;
        items[n] = (struct apply_item){.entry = e == NULL ? NULL : cache_entry_ref(e)};
    }
    struct apply_job *job = mem_zalloc(1, sizeof(*job) + n * sizeof(struct apply_item));
    job->base.g = g;
    job->base.needs_rows = true;
    job->base.job.run = apply_run;
    job->base.job.ran = apply_ran;
    job->base.job.done = apply_done;
    job->base.job.lazy = !waits_for_flush(g, g->ran + n);
    job->first = g->ran + 1;
    job->wants_results = g->waiting.head != NULL;
    job->wants_changes = g->scrub.is_active;
    job->items_count = n;
    memcpy(job->items, items, n * sizeof(struct apply_item));
    g->applying = job;
    group_job_submit(g, &job->base, size);
}

/* Once, and only when the last of them has run: a commit under way would hold up the one that counts. An heir's commit
 * goes on during its election. */
void apply_inherit(struct group *g)
{
    uint64_t last = role_inherited(g);
    if (g->applied < last && g->ran >= last && g->flush_asked < last) {
        g->flush_asked = last;
        writer_flush(g->o.writer);
    }
}

/* The lowest index a peer that answers may still be sent. */
static uint64_t lowest_match(const struct group *g)
{
    uint64_t lowest = UINT64_MAX;
    for (size_t i = 0; i < g->peers_count && g->raft.state == RAFT_LEADER; i++) {
        const struct peer *p = &g->peers[i];
        raft_index match = 0;
        if (peer_is_heard(g, p) && raft_match_index(&g->raft, p->node, &match) == 0 && match < lowest) {
            lowest = match;
        }
    }
    return lowest;
}

void apply_evict(struct group *g)
{
    uint64_t match = lowest_match(g);
    uint64_t stored = g->appends_head != NULL ? g->appends_head->logs[0].index - 1 : g->last_index;
    uint64_t upto = stored < g->applied ? stored : g->applied;
    while (g->cache.count > 0 && !FAULT_BUG("cache-kept") && g->cache.first <= upto &&
           (g->cache.first <= match || g->cache.size_bytes > CACHE_SIZE_MAX_BYTES)) {
        cache_evict(&g->cache);
    }
}
