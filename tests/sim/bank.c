/* Endpoints as banks are: slow, dropping the line before or after they acted,
 * carrying out requests whose sender is long gone, taking files at once.
 *
 * One endpoint is two directories of one file system. A request travels, is
 * carried out at the server at some moment whether or not its sender still
 * lives, and its answer travels back, or is lost (BANK_DOUBT). */
#include <string.h>

#include "proto/base/fault.h"
#include "proto/base/mem.h"
#include "tests/sim/bank.h"

#define SHORT_PAGE_NAMES 7

struct errand {
    struct sim_host *host;
    struct sim_lane *lane;
    uint64_t life;
    struct sim_bank *bank;
    struct bank_request *request; /* The sender's memory: not to be touched when it died. */
    struct bank_errand *agents;   /* The same of its bank agent's; NULL: the lane asked by itself. */
    /* Copies, since the server goes on without the sender. */
    enum bank_op op;
    enum bank_place place, to_place;
    char name[BANK_NAME_SIZE], to_name[BANK_NAME_SIZE];
    struct bytes data;
    bool needs_atomic; /* RENAME: in two steps won't do. */
    bool is_late;      /* It waits at the server for longer than its sender. */
    bool answer_lost;
    uint64_t from; /* READ: this part, */
    size_t max;
    bool is_cut;  /* and there is more. */
    bool is_open; /* READ: it is asked to leave the file open, and then has done so. */
    enum bank_answer answer;
    uint64_t size;
    int64_t changed_ms;
    struct bank_request list; /* LIST: what it found. */
    uint64_t back_us;         /* From now until the answer arrives. */
};

struct bank_file **bank_find(struct sim_bank *b, enum bank_place place, const char *name)
{
    struct bank_file **p = &b->files;
    while (*p != NULL && ((*p)->place != place || strcmp((*p)->name, name) != 0)) {
        p = &(*p)->next;
    }
    return p;
}

static void file_free(struct bank_file *f)
{
    bytes_release(&f->data);
    mem_free(f);
}

void bank_unlink(struct bank_file **at)
{
    struct bank_file *f = *at;
    *at = f->next;
    file_free(f);
}

/* --- The bank's own process ---------------------------------------------------------------------- */

struct delivery *bank_delivery_find(struct sim_bank *b, const char *name)
{
    struct delivery *d = b->deliveries;
    while (d != NULL && strcmp(d->name, name) != 0) {
        d = d->next;
    }
    return d;
}

struct delivery *bank_delivery_of(struct sim_bank *b, const char *name)
{
    struct delivery *d = bank_delivery_find(b, name);
    if (d == NULL) {
        d = mem_zalloc(1, sizeof *d);
        (void)snprintf(d->name, sizeof d->name, "%s", name);
        d->next = b->deliveries;
        b->deliveries = d;
    }
    return d;
}

/* What it has, it says; and once in a while it says it twice, or something that is no yes. */
static void acknowledge(struct sim_bank *b, const struct delivery *d)
{
    char name[BANK_NAME_SIZE];
    unsigned kind = (unsigned)sim_below(b->sim, 8);
    (void)snprintf(name, sizeof name, "%.150s.%u.ack", d->name, d->taken);
    if (b->sim->plan.confirm_every_ms == 0 || *bank_find(b, BANK_RECEIPTS, name) != NULL) {
        return;
    }
    (void)bank_file_add(b, BANK_RECEIPTS, name, span_str(kind == 0 ? "REJECTED\n" : "ACCEPTED\n"));
    if (kind == 1) {
        (void)snprintf(name, sizeof name, "%.150s.again.ack", d->name);
        (void)bank_file_add(b, BANK_RECEIPTS, name, span_str("ACCEPTED\n"));
    }
}

static void pick(void *arg)
{
    struct sim_bank *b = arg;
    struct bank_file **p = &b->files;

    b->picking = false;
    while (*p != NULL) {
        struct bank_file *f = *p;
        struct delivery *d;
        if (f->place != BANK_DROP || f->is_stranger || f->is_growing) {
            p = &f->next;
            continue;
        }
        if (f->is_half) {
            sim_trace(b->sim, NULL, "a bank throws # bytes of half a file away", f->data.n, 0);
            bank_unlink(p);
            continue;
        }
        d = bank_delivery_of(b, f->name);
        d->taken++;
        bank_clear(span_bytes(&f->data), &d->data);
        sim_trace(b->sim, NULL, "a bank takes a file of # bytes, for the #. time", f->data.n, d->taken);
        check_delivery(b->sim, d, b->index);
        bank_unlink(p);
        acknowledge(b, d);
    }
}

void bank_pick_soon(struct sim_bank *b)
{
    if (!b->picking) {
        b->picking = true;
        (void)sim_at(b->sim, NULL, sim_skewed(b->sim, 0, b->sim->plan.take_us), pick, b);
    }
}

void bank_published(struct sim_bank *b, const struct bank_file *f)
{
    struct delivery *d = bank_delivery_of(b, f->name);
    d->whole_us = b->sim->now_us;
    d->came_us = d->published == 0 ? b->sim->now_us : d->came_us;
    d->published++;
    d->excused |= f->is_ghost;
    bank_clear(span_bytes(&f->data), &d->data);
    sim_trace(b->sim, NULL, "a file comes into the drop directory of bank #, for the #. time", b->index,
              d->published);
    bank_pick_soon(b);
}

/* --- Requests at the server ---------------------------------------------------------------------------- */

struct bank_file *bank_file_add(struct sim_bank *b, enum bank_place place, const char *name, struct span data)
{
    struct bank_file *f = mem_zalloc(1, sizeof *f);
    (void)snprintf(f->name, sizeof f->name, "%s", name);
    f->place = place;
    f->changed_ms = (int64_t)(b->sim->now_us / 1000);
    bytes_append_span(&f->data, data);
    f->next = b->files;
    b->files = f;
    return f;
}

static void do_create(struct errand *e)
{
    struct sim *s = e->bank->sim;
    struct bank_file *f;
    bool is_full = e->bank->full_until_us > s->now_us;
    size_t n = e->data.n;

    bank_check_form(e->bank, e->name, span_bytes(&e->data));
    if (*bank_find(e->bank, e->place, e->name) != NULL) {
        e->answer = BANK_EXISTS;
        return;
    }
    /* The line may break in the middle, or the disk be full: part of it is
     * there. */
    if (n > 0 && (is_full || (e->answer_lost && sim_chance(s, 500000)))) {
        n = sim_below(s, n);
    }
    f = bank_file_add(e->bank, e->place, e->name, span_of(e->data.p, n));
    f->writer = e;
    f->written_us = s->now_us + sim_below(s, e->back_us + 1);
    e->size = n;
    e->answer = n == e->data.n ? BANK_OK : BANK_DOUBT;
    if (f->place == BANK_DROP) {
        bank_published(e->bank, f);
    }
}

static void do_rename(struct errand *e)
{
    struct sim_bank *b = e->bank;
    if (b->promise == BANK_CLASS_HOLD) {
        lesser_finish(b, e->name);
    }
    struct bank_file *f = *bank_find(b, e->place, e->name);
    bool is_refused = b->promise == BANK_CLASS_DIRECT || (b->promise == BANK_CLASS_HOLD && e->needs_atomic);

    if (is_refused) {
        e->answer = BANK_FAILED;
        return;
    }
    if (f == NULL) {
        e->answer = BANK_ABSENT;
        return;
    }
    if (*bank_find(e->bank, e->to_place, e->to_name) != NULL) {
        e->answer = BANK_EXISTS;
        return;
    }
    e->answer = BANK_OK;
    if (b->promise == BANK_CLASS_HOLD || b->sim->plan.rename_in_two_steps || FAULT_BUG("v3-rename")) {
        /* The server's process may end with the line; one that is late has no line. */
        bool is_torn = b->promise == BANK_CLASS_HOLD && e->answer_lost && !e->is_late && b->late_pushes == 0;
        lesser_rename(b, f, e->to_place, e->to_name, is_torn && sim_below(b->sim, 2) == 0);
        return;
    }
    f->is_unsynced = true;
    f->old_place = f->place;
    memcpy(f->old_name, f->name, sizeof f->old_name);
    f->place = e->to_place;
    memcpy(f->name, e->to_name, sizeof f->name);
    if (f->place == BANK_DROP) {
        bank_published(b, f);
    }
}

static void do_write(struct errand *e)
{
    struct sim *s = e->bank->sim;
    bool is_full = e->bank->full_until_us > s->now_us;
    if (*bank_find(e->bank, BANK_DROP, e->name) != NULL) {
        e->answer = BANK_EXISTS;
        return;
    }
    bool is_cut = is_full || (e->answer_lost && sim_chance(s, 500000));
    struct bank_file *f =
        lesser_write(e->bank, e->name, span_bytes(&e->data), is_cut, sim_below(s, e->back_us + 1));
    f->writer = e;
    e->answer = is_cut ? BANK_DOUBT : BANK_OK;
}

static void do_sync(struct errand *e)
{
    for (struct bank_file *f = e->bank->files; f != NULL; f = f->next) {
        f->is_unsynced = false;
    }
    e->answer = BANK_OK;
}

static void do_stat(struct errand *e)
{
    struct bank_file **at = bank_find(e->bank, e->place, e->name);
    e->answer = *at == NULL ? BANK_ABSENT : BANK_OK;
    e->size = *at == NULL ? 0 : (*at)->data.n;
    e->changed_ms = *at == NULL ? 0 : (*at)->changed_ms;
}

static void do_remove(struct errand *e)
{
    struct bank_file **at = bank_find(e->bank, e->place, e->name);
    e->answer = *at == NULL ? BANK_ABSENT : BANK_OK;
    if (*at != NULL) {
        bank_unlink(at);
    }
}

static void do_list(struct errand *e)
{
    memcpy(e->list.name, e->name, sizeof e->name);
    e->list.after = span_bytes(&e->data);
    bank_list_begin(&e->list);
    for (const struct bank_file *f = e->bank->files; f != NULL; f = f->next) {
        if (f->place == e->place) {
            bank_list_add(&e->list, span_str(f->name));
        }
    }
    bank_list_end(&e->list);
    /* Few seeds lay out a whole page of files, so every other seed has short pages. */
    if (e->place == BANK_INBOUND && e->bank->sim->plan.seed % 2 == 0 &&
        e->list.names_count > SHORT_PAGE_NAMES) {
        e->list.names_count = SHORT_PAGE_NAMES;
        e->list.has_more = true;
    }
    e->answer = BANK_OK;
}

static void do_read(struct errand *e)
{
    struct bank_file **at = bank_find(e->bank, e->place, e->name);
    e->answer = *at == NULL ? BANK_ABSENT : BANK_OK;
    if (*at != NULL) {
        size_t all = (*at)->data.n;
        size_t from = e->from < all ? (size_t)e->from : all;
        e->is_cut = all - from > e->max;
        bytes_set(&e->data, span_of((*at)->data.p + from, e->is_cut ? e->max : all - from));
    }
    if (*at != NULL && (*at)->mailbox == MAILBOX_REMOVES_AT_OPEN) {
        e->is_open = false;
        bank_unlink(at);
    }
}

static void do_close(struct errand *e)
{
    struct bank_file **at = bank_find(e->bank, e->place, e->name);
    e->answer = BANK_OK;
    if (*at != NULL && (*at)->mailbox == MAILBOX_REMOVES_AT_CLOSE) {
        bank_unlink(at);
    }
}

static const char *const op_names[BANK_OPS] = {
    [BANK_CREATE] = "create", [BANK_STAT] = "stat",   [BANK_RENAME] = "rename",   [BANK_REMOVE] = "remove",
    [BANK_SYNC] = "sync",     [BANK_PROBE] = "probe", [BANK_WRITE] = "write",     [BANK_LIST] = "list",
    [BANK_KEYS] = "keys",     [BANK_READ] = "read",   [BANK_ENCRYPT] = "encrypt", [BANK_UNPACK] = "unpack",
    [BANK_CLOSE] = "close",
};

static void carry_out(struct errand *e)
{
    switch (e->op) {
    case BANK_CREATE:
        do_create(e);
        break;
    case BANK_STAT:
        do_stat(e);
        break;
    case BANK_RENAME:
        do_rename(e);
        break;
    case BANK_REMOVE:
        do_remove(e);
        break;
    case BANK_SYNC:
        do_sync(e);
        break;
    case BANK_PROBE:
    case BANK_ENCRYPT: /* At its own node, as it asked (bank_travel). */
    case BANK_UNPACK:
        e->answer = BANK_OK;
        break;
    case BANK_LIST:
        do_list(e);
        break;
    case BANK_READ:
        do_read(e);
        break;
    case BANK_CLOSE:
        do_close(e);
        break;
    case BANK_WRITE:
        do_write(e);
        break;
    case BANK_KEYS:
    case BANK_OPS:
        break;
    }
    CHECK(e->op < BANK_OPS);
    sim_trace_words(e->bank->sim, NULL, "bank # carries out \"$\" for n#: $", op_names[e->op],
                    bank_answer_name(e->answer), e->bank->index, e->host->index + 1);
}

/* --- Travel ------------------------------------------------------------------------------------------------- */

static void errand_free(void *arg)
{
    struct errand *e = arg;
    for (struct bank_file *f = e->bank->files; f != NULL; f = f->next) {
        f->writer = f->writer == e ? NULL : f->writer;
    }
    bytes_release(&e->data);
    bank_list_drop(&e->list);
    mem_free(e);
}

/* Its sender has ended. */
static void errand_drop(void *arg)
{
    struct errand *e = arg;
    sim_buried(e->request);
    errand_free(e);
}

static void errand_answer(void *arg)
{
    struct errand *e = arg;
    struct bank_request *r = e->request;
    r->answer = e->answer_lost ? BANK_DOUBT : e->answer;
    r->size_bytes = e->size;
    r->changed_ms = e->changed_ms;
    r->is_cut = e->is_cut;
    r->found = e->op == BANK_PROBE && r->answer == BANK_OK ? e->bank->promise : BANK_CLASS_UNKNOWN;
    if (r->answer == BANK_OK) {
        r->names = e->list.names;
        r->names_count = e->list.names_count;
        r->has_more = e->list.has_more;
        bank_list_begin(&e->list); /* They are the sender's now. */
    }
    if (r->answer == BANK_OK && (e->op == BANK_READ || bank_is_of_node(e->op))) {
        bytes_set(&r->content, span_bytes(&e->data));
        r->sha256 = sha256_of(span_bytes(&r->content));
    }
    (void)snprintf(r->text, sizeof r->text, "simulated bank: %s", bank_answer_name(r->answer));
    if (e->op == BANK_WRITE && r->answer == BANK_OK) {
        pushes_told(e->host, check_shard_in_name(r->name), r->name);
    }
    struct bank_errand *agents = e->agents;
    struct sim_host *host = e->host;
    unsigned bank = e->bank->index;
    bool is_for_server = !bank_is_of_node(e->op);
    bool is_open = e->is_open && r->answer == BANK_OK;
    errand_free(e);
    if (agents != NULL) {
        host->asked[bank] -= is_for_server && !is_open; /* An open file keeps its connection. */
        agents->held = is_open ? &host->asked[bank] : NULL;
        agents->done(agents);
    } else {
        r->ticket = is_open ? 1 : 0;
        r->done(r);
    }
}

/* Pushes that wait at the server, or no more. */
static void waits(struct errand *e, int more)
{
    bool is_push =
        e->answer == 0 && e->op == (e->bank->promise == BANK_CLASS_HOLD ? BANK_RENAME : BANK_WRITE);
    if (is_push && e->op == BANK_WRITE) {
        bank_delivery_of(e->bank, e->name)->under_way += (unsigned)more;
    } else if (is_push && e->is_late && e->to_place == BANK_DROP) {
        e->bank->late_pushes += (unsigned)more;
    }
}

static void errand_arrive(void *arg)
{
    struct errand *e = arg;
    struct sim *s = e->bank->sim;
    struct sim_event *back;

    e->back_us = sim_skewed(s, s->plan.bank_min_us, s->plan.bank_max_us);
    waits(e, -1);
    if (e->answer != BANK_FAILED && e->answer != BANK_DOUBT) {
        carry_out(e);
    }
    if (!e->host->up || e->host->life != e->life) {
        errand_drop(e);
        return;
    }
    back = sim_at_lane(e->lane, e->back_us, errand_answer, e);
    back->drop = errand_drop;
}

unsigned bank_index(const struct bank_request *r)
{
    /* "/bank/N/in": the digit says which. */
    CHECK(r->endpoint->drop_dir.n > 6);
    return (unsigned)(r->endpoint->drop_dir.p[6] - '0');
}

/* An old request that comes to life again, long after: as a queue at the
 * server, or a retransmission, may do it. */
static void late_copy(struct errand *e)
{
    struct sim *s = e->bank->sim;
    struct errand *copy = mem_zalloc(1, sizeof *copy);
    *copy = *e;
    copy->data = BYTES_NONE;
    bytes_append_span(&copy->data, span_bytes(&e->data));
    copy->life = UINT64_MAX; /* Nobody waits for it. */
    (void)sim_at(s, NULL, 1000 * sim_skewed(s, 10, 8000), errand_arrive, copy);
}

void bank_travel(struct sim_lane *l, struct bank_request *r, struct bank_errand *agents)
{
    struct sim_host *h = l->host;
    struct sim *s = h->sim;
    const struct sim_plan *p = &s->plan;
    struct errand *e = mem_zalloc(1, sizeof *e);
    uint64_t delay = sim_skewed(s, p->bank_min_us, p->bank_max_us);

    *e = (struct errand){.host = h,
                         .lane = l,
                         .life = h->life,
                         .bank = &s->banks[bank_index(r)],
                         .request = r,
                         .agents = agents,
                         .op = r->op,
                         .needs_atomic = r->promise != BANK_CLASS_HOLD,
                         .from = r->from,
                         .max = bank_read_max(r),
                         .is_open = r->op == BANK_READ && r->keeps_open,
                         .place = r->place,
                         .to_place = r->to_place};
    memcpy(e->name, r->name, sizeof e->name);
    memcpy(e->to_name, r->to_name, sizeof e->to_name);
    if (r->op == BANK_ENCRYPT) {
        bank_encrypt(s, r->endpoint, r->data, &e->data);
    } else if (r->op == BANK_UNPACK) {
        bank_unpack(r->data, &e->data);
    } else {
        bytes_append_span(&e->data, r->op == BANK_LIST ? r->after : r->data);
    }
    /* Its address is on no list of the bank's, or it has no keys for it. */
    bool is_unlisted = p->bank_lost == h->index + 1 ||
                       (p->gpgless == h->index + 1 && (r->op == BANK_PROBE || r->op == BANK_ENCRYPT));
    /* As supervisor/banks/common/pace.h: its sender stood still before it came here. */
    bool is_too_late = r->not_after_ms != 0 && loop_now_ms(&l->loop) > r->not_after_ms;
    bool may_fail = r->op != BANK_UNPACK; /* Who has the keys has them for each try. */
    if (is_unlisted || is_too_late || (!s->calm && may_fail && sim_chance(s, p->bank_fails))) {
        e->answer = BANK_FAILED;
    } else if (!s->calm && sim_chance(s, p->line_drop_before)) {
        e->answer = BANK_DOUBT; /* Never carried out. */
        e->answer_lost = true;
    } else if (!s->calm && sim_chance(s, p->line_drop_after)) {
        e->answer_lost = true;
        /* Sometimes the sender gives up long before the server acts. */
        e->is_late = sim_chance(s, p->late_execution);
        delay += e->is_late ? 1000 * sim_below(s, 5000) : 0;
    }
    if (!s->calm && sim_chance(s, p->late_execution) && r->op == BANK_RENAME && e->answer_lost &&
        e->answer == 0 && e->bank->promise == BANK_CLASS_FULL) {
        late_copy(e);
    }
    waits(e, 1);
    (void)sim_at(s, NULL, delay, errand_arrive, e);
}

void bank_take_request(void *impl, struct bank_request *r)
{
    struct sim_lane *l = impl;
    check_lane(l, "the bank");
    check_bank_request(l, bank_index(r), r);
    if (l->desk != NULL) {
        bank_send(l->desk, r);
    } else {
        bank_travel(l, r, NULL);
    }
}

static const struct bank_ops bank_sim_ops = {.request = bank_take_request};

struct bank bank_seam(struct sim_lane *l)
{
    return (struct bank){.ops = l->host->sim->plan.agents ? &bank_desk_ops : &bank_sim_ops, .impl = l};
}

/* --- Power --------------------------------------------------------------------------------------- */

/* Nobody was told yet that it is there: it is gone, or ends somewhere, or has
 * its length and zeros for bytes. */
static void tear(struct sim_bank *b, struct bank_file **at)
{
    struct bank_file *f = *at;
    size_t n = sim_below(b->sim, f->data.n + 1);

    sim_trace(b->sim, NULL, "bank # has # bytes left of a file that was being written", b->index, n);
    switch (sim_below(b->sim, 3)) {
    case 0:
        bank_unlink(at);
        break;
    case 1:
        f->data.n = n;
        break;
    default:
        if (n < f->data.n) {
            memset(f->data.p + n, 0, f->data.n - n);
        }
    }
}

void bank_tear(struct sim_bank *b)
{
    struct bank_file **p = &b->files;
    for (struct bank_file *f = b->files; f != NULL; f = f->next) {
        if (f->is_growing && f->writer != NULL) {
            f->writer->answer = BANK_DOUBT;
        }
    }
    lesser_power_loss(b);
    while (*p != NULL) {
        struct bank_file *f = *p;
        if (f->written_us > b->sim->now_us) {
            f->written_us = 0;
            if (f->writer != NULL) {
                f->writer->answer = BANK_DOUBT; /* The line broke before it was done. */
            }
            tear(b, p);
        }
        if (*p == f) {
            p = &f->next;
        }
    }
}
