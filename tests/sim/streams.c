/* Shards with several ways into their bank: what is debited goes a way of its own, to another bank where there is one, and
 * each originator apart in some shards. With every other change of the configuration there is one more, whose files stay
 * here, and then there is not: what waits for it goes with the others.
 *
 * Checked here: whatever a file says of its stream, each of its payments is one that this takes, and it comes to the bank of
 * that stream or to none; and what waits for each stream is what the rows of its transfers say (I-34). */
#include <inttypes.h>

#include "tests/sim/rows.h"
#include "tests/sim/streams.h"

static const char kept[] = "kept";
static const char debits[] = "debits";
static const char rest[] = "rest";
static const char *const names[SIM_STREAMS] = {kept, debits, rest};

static bool has_streams(const struct sim *s, unsigned shard)
{
    return (s->plan.streams >> shard & 1) != 0;
}

void streams_text(struct sim *s, unsigned shard, unsigned generation, struct bytes *out)
{
    if (!has_streams(s, shard) || !levels_are_raised(s)) {
        return;
    }
    bytes_printf(out, "    streams:\n");
    if ((generation + shard) % 2 == 0) {
        bytes_printf(out, "      %s: {match: {originators: [globex], sec: [CCD]}, upload: never}\n", kept);
    }
    bytes_printf(out, "      %s: {match: {side: debit}, endpoint: bank-%u%s%s}\n", debits,
                 bank_of_stream(s, shard, span_str(debits)), s->plan.windows > 1 ? ", windows: [W1]" : "",
                 (s->plan.seed + shard) % 2 == 0 ? ", merge: no" : "");
    bytes_printf(out, "      %s: {}\n", rest);
}

bool streams_name(const struct sim *s, unsigned shard, size_t i, struct request_arg *out)
{
    bool is_one = has_streams(s, shard) && i < SIM_STREAMS;
    if (is_one) {
        *out = (struct request_arg){span_str("stream"), span_str(names[i])};
    }
    return is_one;
}

unsigned bank_of_stream(const struct sim *s, unsigned shard, struct span stream)
{
    return (shard + span_is(stream, debits)) % s->plan.banks;
}

bool bank_has_shard(const struct sim *s, unsigned bank, unsigned shard)
{
    return bank == bank_of_stream(s, shard, SPAN_NONE) ||
           (has_streams(s, shard) && bank == bank_of_stream(s, shard, span_str(debits)));
}

bool bank_broke_its_word_to(const struct sim *s, unsigned shard)
{
    bool broke = false;
    for (unsigned i = 0; i < s->plan.banks; i++) {
        broke = broke || (bank_has_shard(s, i, shard) && bank_broke_its_word(s, i));
    }
    return broke;
}

/* What was accepted, or sealed, before there were any has none. */
static bool takes(struct span stream, enum side side, enum sec sec, bool is_globex)
{
    return stream.n == 0 || (span_is(stream, kept)     ? is_globex && sec == SEC_CCD
                             : span_is(stream, debits) ? side == SIDE_DEBIT
                                                       : span_is(stream, rest) && side == SIDE_CREDIT);
}

/* A reversal goes with its original's stream, or by its own side if that had none. */
static bool follows(struct span stream, enum side side, enum sec sec, bool is_globex, bool is_reversal)
{
    return takes(stream, side, sec, is_globex) ||
           (is_reversal && takes(stream, side == SIDE_DEBIT ? SIDE_CREDIT : SIDE_DEBIT, sec, is_globex));
}

void streams_check_paid(struct sim *s, const struct promise *p, const struct sealed *file, unsigned bank)
{
    const struct transfer *t = &p->transfer;
    struct span stream = span_str(file->stream);
    if (!follows(stream, t->side, t->sec, span_is(t->originator, "globex"), t->reverses.n > 0)) {
        sim_fail(s, "I-34", "transfer %s is in %s of stream %s, which takes no such payment", p->id,
                 file->name, file->stream);
    }
    if (file->stays || bank != bank_of_stream(s, p->shard, stream)) {
        sim_fail(s, "I-34", "%s of stream %s has come to bank %u", file->name, file->stream, bank);
    }
}

void streams_check_row(struct rows_read *r, const struct transfer_row *row, const struct decoded *t)
{
    char name[STREAM_NAME_SIZE_MAX + 1];
    if (!follows(row->stream, t->side, t->sec, t->is_globex, t->is_reversal)) {
        sim_fail(r->host->sim, "I-34",
                 "%s, shard %u: transfer %" PRIu64 " goes with stream %s, which takes no such payment",
                 r->host->name, r->shard, row->seq, span_cstr(row->stream, name, sizeof name));
    }
    for (size_t i = 0; row->state == TRANSFER_PENDING && i < SIM_STREAMS; i++) {
        if (span_is(row->stream, names[i])) {
            r->waiting[i].count++;
            (t->side == SIDE_DEBIT ? &r->waiting[i].debit : &r->waiting[i].credit)->n += t->cents;
        }
    }
}

void streams_check_shard(struct rows_read *r)
{
    for (size_t i = 0; i < SIM_STREAMS; i++) {
        struct money said;
        const struct money *is = &r->waiting[i];
        if (state_waiting(&r->rows, span_str(names[i]), &said) == SG_OK &&
            (said.count != is->count || said.debit.n != is->debit.n || said.credit.n != is->credit.n)) {
            sim_fail(r->host->sim, "I-34",
                     "%s, shard %u: %" PRIu64 " payments of %" PRId64 " and %" PRId64
                     " cents wait for stream %s; counted are %" PRIu64 ", %" PRId64 " and %" PRId64,
                     r->host->name, r->shard, is->count, is->debit.n, is->credit.n, names[i], said.count,
                     said.debit.n, said.credit.n);
        }
    }
}
