#include "proto/receiver.h"
#include "shard/state/families.h"
#include "shard/state/transfers/receiver.h"

/* A key that is new is used at once for what is accepted, and what was there before is encrypted
 * with it by and by: the leader reads some transfers, in the order of their numbers, encrypts
 * them, and a REKEY puts that in place of what is in their rows. apply needs no key for it.
 *
 * The row that keeps an id's answer stands for a digest of the content as it is encrypted (so
 * nobody can try accounts against it), which changes in the same command. Meanwhile the leader
 * says of an id that comes again what its row says (command_known).
 *
 * What was removed after its retention is passed over, and the rows of its ids stay under the key
 * that they had: a leader that still has that key can compare. */

enum sg_err apply_key(struct apply *a, uint32_t key)
{
    char aba[ABA_TEXT_SIZE];
    struct counters_row *c = &a->counters;
    if (key <= c->key) {
        return SG_OK;
    }
    c->key = key;
    c->rekey_last = c->next_seq - 1;
    c->rekeyed = 0;
    return apply_event(a, EVENT_KEY_CHANGED, span_str(aba_text((struct aba){(uint32_t)a->rows->group}, aba)),
                       EVENT_FIELDS(event_number("key", key), event_number("older", c->rekey_last)));
}

/* A transfer that is left out must have been removed. */
static enum sg_err judge_left_out(struct apply *a, const char **why)
{
    const struct command *c = a->command;
    enum sg_err err = SG_OK;
    for (size_t i = 0; err == SG_OK && i < c->rekey.ciphers_count; i++) {
        bool is_there = false;
        if (c->rekey.ciphers[i].n == 0) {
            struct transfer_row row;
            err = store_get_transfer(a->rows, c->rekey.after + 1 + i, a->arena, &row);
            is_there = err == SG_OK;
            err = err == SG_NOTFOUND ? SG_OK : err;
        }
        *why = is_there ? "one step of the background re-encryption was ignored, because it left out a "
                          "payment. No payment was changed"
                        : *why;
    }
    return err;
}

static const char *judge(const struct apply *a)
{
    const struct command *c = a->command;
    uint64_t done = c->rekey.key > a->counters.key ? 0 : a->counters.rekeyed;
    uint64_t last = c->rekey.key > a->counters.key ? a->counters.next_seq - 1 : a->counters.rekey_last;
    if (c->rekey.key < a->counters.key) {
        return "one step of the background re-encryption was ignored, because a newer key is now in use. No "
               "payment was changed";
    }
    if (c->rekey.after != done || c->rekey.ciphers_count > last - done) {
        return "one step of the background re-encryption was ignored, because it arrived out of order. No "
               "payment was changed";
    }
    for (size_t i = 0; i < c->rekey.ciphers_count; i++) {
        struct span s = c->rekey.ciphers[i];
        if (s.n == 0) {
            continue;
        }
        if (keyring_number(s) != c->rekey.key || s.n > CIPHER_OVERHEAD_BYTES + TRANSFER_CIPHER_SIZE_MAX) {
            return "one step of the background re-encryption was ignored, because its data has the wrong key "
                   "or size. No payment was changed";
        }
    }
    return NULL;
}

/* Of the transfer at this place; empty: no rule has asked for its receiver. */
static struct span receiver_at(const struct command *c, size_t place)
{
    struct span all = c->rekey.receivers;
    size_t at = place * RECEIVER_SIZE;
    return at + RECEIVER_SIZE <= all.n && all.p[at] != 0 ? span_of(all.p + at, RECEIVER_SIZE) : SPAN_NONE;
}

static enum sg_err put_cipher(struct apply *a, size_t place, struct arena *scratch, struct bytes *encoded)
{
    const struct command *c = a->command;
    uint64_t seq = c->rekey.after + 1 + place;
    struct transfer_row row;
    struct transfer t;
    struct fold_row fold;
    enum sg_err err = store_get_transfer(a->rows, seq, scratch, &row);
    if (err == SG_NOTFOUND) {
        return SG_OK; /* It was removed, perhaps since its leader has read it. */
    }
    err = err == SG_OK ? store_content(a->rows, &row, scratch, &t) : err;
    if (err != SG_OK) {
        return err;
    }
    struct state_key id = key_text(TABLE_FOLDS, t.id);
    err = store_must(a->rows, &id, store_get_fold(a->rows, t.id, &fold));
    if (err == SG_OK && fold.seq != seq) {
        err = store_corrupt(a->rows, &id,
                            "the stored index of payment IDs is damaged: the ID belongs to another payment");
    }
    if (err != SG_OK) {
        return err;
    }
    bool was_clear = transfer_key(&t) == 0;
    transfer_seal(&t, c->rekey.ciphers[place], scratch);
    bytes_clear(encoded);
    transfer_encode(&t, encoded);
    row.encoded = span_bytes(encoded);
    bool has_content = !digest_is_none(&fold.content);
    fold.content = digest_of(row.encoded);
    err = was_clear ? receiver_rekey(a, &row, receiver_at(c, place)) : SG_OK; /* Made without a key, too. */
    err = err == SG_OK ? store_put_transfer(a->rows, &row, &a->scratch) : err;
    return err == SG_OK && has_content ? store_put_fold(a->rows, t.id, &fold) : err;
}

enum sg_err apply_rekey(struct apply *a)
{
    const struct command *c = a->command;
    struct counters_row *counters = &a->counters;
    struct arena scratch = ARENA_INIT;
    struct bytes encoded = BYTES_NONE;
    if (c->rekey.inbound != 0) {
        return apply_rekey_inbound(a);
    }
    const char *why = judge(a);
    enum sg_err err = why == NULL ? judge_left_out(a, &why) : SG_OK;
    if (err != SG_OK || why != NULL) {
        return err != SG_OK ? err : apply_refuse(a, SG_CONFLICT, "%s", why);
    }
    err = apply_key(a, c->rekey.key);
    for (size_t i = 0; err == SG_OK && i < c->rekey.ciphers_count; i++) {
        err = put_cipher(a, i, &scratch, &encoded);
        arena_reset(&scratch);
    }
    if (err == SG_OK && c->rekey.ciphers_count == 0 && counters->rekeyed == counters->rekey_last) {
        err = receivers_forget(a, REKEY_TRANSFERS);
    }
    bytes_release(&encoded);
    arena_release(&scratch);
    a->has_effect = true;
    counters->rekeyed += c->rekey.ciphers_count;
    if (err != SG_OK || counters->rekeyed < counters->rekey_last || c->rekey.ciphers_count == 0) {
        return err;
    }
    char aba[ABA_TEXT_SIZE];
    struct span subject = span_str(aba_text((struct aba){(uint32_t)a->rows->group}, aba));
    struct event_field key = event_number("key", counters->key);
    return apply_event(a, EVENT_KEY_DONE, subject,
                       EVENT_FIELDS(key, event_number("count", counters->rekey_last)));
}

/* --- At the leader ------------------------------------------------------------------ */

enum sg_err state_known(struct rows *r, const struct transfer *t, struct digest *content)
{
    struct arena a = ARENA_INIT;
    struct bytes now = BYTES_NONE;
    struct bytes then = BYTES_NONE;
    struct fold_row fold;
    struct transfer_row row;
    struct transfer first;
    struct state_key key = key_text(TABLE_FOLDS, t->id);
    enum sg_err err = store_get_fold(r, t->id, &fold);
    if (err == SG_OK && fold.seq == 0) {
        return SG_NOTFOUND; /* Cancelled before it came: there is no content. */
    }
    if (err == SG_OK) {
        err = store_must(r, &key, store_get_transfer(r, fold.seq, &a, &row));
        err = err == SG_OK ? store_content(r, &row, &a, &first) : err;
    }
    if (err == SG_OK) {
        transfer_encode(t, &now);
        transfer_encode(&first, &then);
        *content = digest_is_none(&fold.content) ? digest_of(row.encoded) : fold.content;
        err = span_eq(span_bytes(&now), span_bytes(&then)) ? SG_OK : SG_NOTFOUND;
    }
    bytes_release(&now);
    bytes_release(&then);
    arena_release(&a);
    return err;
}

enum sg_err state_rekey(struct rows *r, uint32_t key, struct arena *a, struct command *c)
{
    struct counters_row counters;
    size_t size = 0;
    enum sg_err err = store_get_counters(r, &counters);
    if (err != SG_OK) {
        return err;
    }
    bool is_new = key > counters.key;
    uint64_t last = is_new ? counters.next_seq - 1 : counters.rekey_last;
    *c = (struct command){.kind = COMMAND_REKEY};
    c->rekey.key = key;
    c->rekey.after = is_new ? 0 : counters.rekeyed;
    c->rekey.ciphers = arena_array(a, REKEY_TRANSFERS, sizeof(*c->rekey.ciphers));
    uint8_t *prints = arena_array(a, REKEY_TRANSFERS, RECEIVER_SIZE);
    for (uint64_t seq = c->rekey.after + 1;
         err == SG_OK && seq <= last && c->rekey.ciphers_count < REKEY_TRANSFERS &&
         size < REKEY_SIZE_SOFT_BYTES;
         seq++) {
        struct transfer_row row;
        struct transfer t;
        err = store_get_transfer(r, seq, a, &row);
        if (err == SG_NOTFOUND) {
            c->rekey.ciphers[c->rekey.ciphers_count++] = SPAN_NONE;
            err = SG_OK;
            continue;
        }
        err = err == SG_OK ? store_content(r, &row, a, &t) : err;
        if (err == SG_OK && row.receiver.n > 0 && row.receiver.p[0] == 0) {
            receiver_print(&t, r->keys, key, prints + c->rekey.ciphers_count * RECEIVER_SIZE);
            c->rekey.receivers = span_of(prints, (c->rekey.ciphers_count + 1) * RECEIVER_SIZE);
        }
        if (err == SG_OK) {
            transfer_encrypt(&t, r->keys, key, a);
            c->rekey.ciphers[c->rekey.ciphers_count++] = t.cipher;
            size += t.cipher.n;
        }
    }
    return err == SG_OK && !is_new && c->rekey.ciphers_count == 0 ? receivers_left(r) : err;
}
