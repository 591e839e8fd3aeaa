/* Servers that promise less than an atomic rename (docs/design/upload.md): classes hold and direct.
 *
 * hold: a rename makes the new name and removes the old one a moment later; never, when the server's
 * process ends in between. direct: nothing is renamed, a file grows under its final name, and the
 * bank takes it when nobody writes it any more, whole or not.
 *
 * What docs/design/upload.md says that nobody can close is not done here: two requests for one copy that are
 * carried out in the same moment. Who renames a copy waits for what is half done with it. */
#include <string.h>

#include "proto/base/mem.h"
#include "tests/sim/bank.h"

/* What a request has still to do: remove the old name, or write the rest. */
struct bank_half {
    struct sim_bank *bank;
    struct sim_event *event;
    enum bank_place old_place;
    char old[BANK_NAME_SIZE]; /* Of a rename; "": a file is being written. */
    char name[BANK_NAME_SIZE];
    struct bytes rest;
    struct bank_half *next;
};

static void half_drop(struct bank_half *h)
{
    struct bank_half **at = &h->bank->halves;
    while (*at != h) {
        at = &(*at)->next;
    }
    *at = h->next;
    bytes_release(&h->rest);
    mem_free(h);
}

static void half_add(struct sim_bank *b, const struct bank_half *of, uint64_t delay_us, void (*end)(void *))
{
    struct bank_half *h = mem_zalloc(1, sizeof *h);
    *h = *of;
    h->bank = b;
    h->next = b->halves;
    b->halves = h;
    h->event = sim_at(b->sim, NULL, delay_us, end, h);
}

/* --- Renames in two steps ---------------------------------------------------------------- */

static void old_name_goes(void *arg)
{
    struct bank_half *h = arg;
    struct sim_bank *b = h->bank;
    struct bank_file **at = bank_find(b, h->old_place, h->old);
    struct delivery *d = bank_delivery_find(b, h->name);
    if (*at != NULL) {
        bank_unlink(at);
    }
    if (d != NULL) {
        d->moved_us = b->sim->now_us;
    }
    half_drop(h);
}

void lesser_rename(struct sim_bank *b, const struct bank_file *from, enum bank_place to_place,
                   const char *to_name, bool is_torn)
{
    struct bank_half half = {.old_place = from->place, .rest = BYTES_NONE};
    struct bank_file *f = bank_file_add(b, to_place, to_name, span_bytes(&from->data));
    memcpy(half.old, from->name, sizeof half.old);
    (void)snprintf(half.name, sizeof half.name, "%s", to_name);
    if (to_place == BANK_DROP) {
        bank_published(b, f);
    }
    if (is_torn) {
        sim_trace(b->sim, NULL, "bank # leaves both names of a rename", b->index, 0);
    } else {
        half_add(b, &half, sim_skewed(b->sim, 10, 400000), old_name_goes);
    }
}

void lesser_finish(struct sim_bank *b, const char *name)
{
    struct bank_half *h = b->halves;
    while (h != NULL && strcmp(h->old, name) != 0) {
        h = h->next;
    }
    if (h != NULL) {
        sim_cancel(b->sim, h->event);
        old_name_goes(h);
    }
}

/* --- Files that are written under their final name ----------------------------------------- */

static void stays_half(struct sim_bank *b, struct bank_file *f)
{
    sim_trace(b->sim, NULL, "bank # has # bytes of a file, and nobody writes it any more", b->index,
              f->data.n);
    f->is_growing = false;
    bank_fact_add(b, BANK_HALF, f->name);
    bank_pick_soon(b);
}

/* The server learns that its client has gone when it waits for more. */
static void rest_comes(void *arg)
{
    struct bank_half *h = arg;
    struct sim_bank *b = h->bank;
    struct bank_file *f = *bank_find(b, BANK_DROP, h->name);
    if (f != NULL && f->is_growing && f->writer == NULL && sim_below(b->sim, 2) == 0) {
        stays_half(b, f);
    } else if (f != NULL && f->is_growing) {
        bytes_append_span(&f->data, span_bytes(&h->rest));
        f->is_growing = false;
        f->is_half = false;
        bank_published(b, f);
    }
    half_drop(h);
}

struct bank_file *lesser_write(struct sim_bank *b, const char *name, struct span data, bool is_cut,
                               uint64_t lasts_us)
{
    size_t n = sim_below(b->sim, data.n);
    struct bank_half half = {.rest = BYTES_NONE};
    struct bank_file *f = bank_file_add(b, BANK_DROP, name, span_of(data.p, n));
    bank_check_form(b, name, data);
    f->is_half = true;
    f->is_growing = true;
    if (is_cut) {
        stays_half(b, f);
        return f;
    }
    (void)snprintf(half.name, sizeof half.name, "%s", name);
    bytes_append_span(&half.rest, span_of(data.p + n, data.n - n));
    half_add(b, &half, lasts_us, rest_comes);
    return f;
}

/* --- Power ---------------------------------------------------------------------------------- */

void lesser_power_loss(struct sim_bank *b)
{
    while (b->halves != NULL) {
        struct bank_file *f = *bank_find(b, BANK_DROP, b->halves->name);
        if (b->halves->old[0] == '\0' && f != NULL && f->is_growing) {
            stays_half(b, f);
        }
        sim_cancel(b->sim, b->halves->event);
        half_drop(b->halves);
    }
}
