#include "supervisor/verbs/metrics/metrics.h"

#include <inttypes.h>
#include <stdlib.h>

#define METRIC(id, name, type, labels, help) \
    [METRIC_##id] = {name, METRIC_##type, METRIC_LABELS labels, help},
const struct metric_row metric_rows[METRIC_COUNT] = {
#include "supervisor/verbs/metrics/metrics.def"
};
#undef METRIC

const char *metric_type_name(enum metric_type type)
{
    static const char *const names[] = {
        [METRIC_GAUGE] = "gauge", [METRIC_COUNTER] = "counter", [METRIC_HISTOGRAM] = "histogram"};
    return names[type];
}

static void write_family(struct bytes *out, const struct metric_row *m, const char *suffix)
{
    bytes_printf(out, "# HELP shardgate_%s%s %s\n# TYPE shardgate_%s%s %s\n", m->name, suffix, m->help,
                 m->name, suffix, metric_type_name(m->type));
}

void metrics_family(struct bytes *out, enum metric id)
{
    CHECK(metric_rows[id].type != METRIC_COUNTER);
    write_family(out, &metric_rows[id], "");
}

void metrics_counter(struct bytes *out, bool is_open, enum metric id)
{
    CHECK(metric_rows[id].type == METRIC_COUNTER);
    write_family(out, &metric_rows[id], is_open ? "" : "_total");
}

/* There may be a hundred thousand samples, so they are written without parsing a format. */
static void put(struct bytes *out, const char *text)
{
    bytes_append_span(out, span_str(text));
}

static void put_label(struct bytes *out, bool is_first, const char *name, const char *value)
{
    put(out, is_first ? "{" : ",");
    put(out, name);
    put(out, "=\"");
    put(out, value);
    put(out, "\"");
}

void metrics_histogram_sample(struct bytes *out, enum metric id, const char *const *values,
                              const char *suffix, const char *le)
{
    const struct metric_row *m = &metric_rows[id];
    size_t i = 0;
    put(out, "shardgate_");
    put(out, m->name);
    put(out, suffix);
    for (; m->labels[i] != NULL; i++) {
        CHECK(values[i] != NULL);
        put_label(out, i == 0, m->labels[i], values[i]);
    }
    CHECK(values[i] == NULL);
    if (le != NULL) {
        put_label(out, i++ == 0, "le", le);
    }
    put(out, i > 0 ? "}" : "");
}

void metrics_sample(struct bytes *out, enum metric id, const char *const *values)
{
    metrics_histogram_sample(out, id, values, metric_rows[id].type == METRIC_COUNTER ? "_total" : "", NULL);
}

void metrics_number(struct bytes *out, int64_t n)
{
    put(out, n < 0 ? " -" : " ");
    bytes_append_number(out, n < 0 ? 0 - (uint64_t)n : (uint64_t)n);
    put(out, "\n");
}

void metrics_gauge(struct bytes *out, enum metric id, int64_t value)
{
    metrics_family(out, id);
    metrics_sample(out, id, METRIC_LABELS(NULL));
    metrics_number(out, value);
}

void metrics_seconds(struct bytes *out, int64_t ms)
{
    uint64_t n = ms < 0 ? 0 - (uint64_t)ms : (uint64_t)ms;
    bytes_printf(out, " %s%" PRIu64 ".%03" PRIu64 "\n", ms < 0 ? "-" : "", n / 1000, n % 1000);
}

/* Those that have figures of their own. */
struct chosen {
    const struct shard_summary **list;
    size_t count;
    int64_t now_ms;
    struct bytes *out;
};

/* What the next cut-off takes: nobody holds it. */
static struct money pending(const struct shard_summary *s)
{
    return (struct money){.count = s->pending_count - s->held.count,
                          .debit = {s->pending_debit.n - s->held.debit.n},
                          .credit = {s->pending_credit.n - s->held.credit.n}};
}

/* It is among what alerts ring for: then people want to know which it is. */
static bool is_in_trouble(const struct shard_summary *s)
{
    return s->holds_count > 0 || s->late_since_ms != 0 || s->lag > METRICS_LAG_ENTRIES ||
           s->rates_over_count > 0;
}

static int by_need(const void *a, const void *b)
{
    const struct shard_summary *x = *(const struct shard_summary *const *)a;
    const struct shard_summary *y = *(const struct shard_summary *const *)b;
    if (is_in_trouble(x) != is_in_trouble(y)) {
        return is_in_trouble(x) ? -1 : 1;
    }
    if (pending(x).count != pending(y).count) {
        return pending(x).count > pending(y).count ? -1 : 1;
    }
    return x->group < y->group ? -1 : x->group > y->group;
}

/* Begin a sample of a shard. a and b are the values of its other labels, or NULL. */
static void sample(const struct chosen *c, const struct shard_summary *s, enum metric id, const char *a,
                   const char *b)
{
    char aba[ABA_TEXT_SIZE];
    metrics_sample(c->out, id, METRIC_LABELS(aba_text((struct aba){(uint32_t)s->group}, aba), a, b));
}

static void write_money(const struct chosen *c)
{
    metrics_family(c->out, METRIC_PENDING_ENTRIES);
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], METRIC_PENDING_ENTRIES, NULL, NULL);
        metrics_number(c->out, (int64_t)pending(c->list[i]).count);
    }
    metrics_family(c->out, METRIC_PENDING_CENTS);
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], METRIC_PENDING_CENTS, "debit", NULL);
        metrics_number(c->out, (int64_t)pending(c->list[i]).debit.n);
        sample(c, c->list[i], METRIC_PENDING_CENTS, "credit", NULL);
        metrics_number(c->out, (int64_t)pending(c->list[i]).credit.n);
    }
    metrics_family(c->out, METRIC_HELD_ENTRIES);
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], METRIC_HELD_ENTRIES, NULL, NULL);
        metrics_number(c->out, (int64_t)c->list[i]->held.count);
    }
    metrics_family(c->out, METRIC_HOLDS);
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], METRIC_HOLDS, NULL, NULL);
        metrics_number(c->out, (int64_t)c->list[i]->holds_count);
    }
    metrics_family(c->out, METRIC_HELD_FILES);
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], METRIC_HELD_FILES, NULL, NULL);
        metrics_number(c->out, (int64_t)c->list[i]->held_files_count);
    }
}

/* The rules limit them for each originator; 'returns rates' shows which it is. */
static void write_rates(const struct chosen *c)
{
    metrics_family(c->out, METRIC_RETURN_RATE);
    for (size_t i = 0; i < c->count; i++) {
        for (enum rate_kind k = 0; k < RATE_KINDS; k++) {
            uint32_t rate = c->list[i]->return_rates[k];
            sample(c, c->list[i], METRIC_RETURN_RATE, rate_kind_name(k), NULL);
            bytes_printf(c->out, " %u.%04u\n", rate / 10000, rate % 10000);
        }
    }
}

/* Of routing numbers with several streams: what pending_entries and pending_cents are made of. */
static void write_streams(const struct chosen *c)
{
    size_t count = 0;
    for (size_t i = 0; i < c->count; i++) {
        count += c->list[i]->streams_count;
    }
    if (count == 0) {
        return;
    }
    metrics_family(c->out, METRIC_STREAM_ENTRIES);
    for (size_t i = 0; i < c->count; i++) {
        for (size_t k = 0; k < c->list[i]->streams_count; k++) {
            const struct stream_summary *one = &c->list[i]->streams[k];
            sample(c, c->list[i], METRIC_STREAM_ENTRIES, one->name, NULL);
            metrics_number(c->out, (int64_t)one->pending.count);
        }
    }
    metrics_family(c->out, METRIC_STREAM_CENTS);
    for (size_t i = 0; i < c->count; i++) {
        for (size_t k = 0; k < c->list[i]->streams_count; k++) {
            const struct stream_summary *one = &c->list[i]->streams[k];
            sample(c, c->list[i], METRIC_STREAM_CENTS, one->name, "debit");
            metrics_number(c->out, (int64_t)one->pending.debit.n);
            sample(c, c->list[i], METRIC_STREAM_CENTS, one->name, "credit");
            metrics_number(c->out, (int64_t)one->pending.credit.n);
        }
    }
}

/* What a family of seconds is made of; false: this routing number has none. */
typedef bool moment(const struct shard_summary *s, int64_t now_ms, int64_t *ms);

static bool cutoff_left(const struct shard_summary *s, int64_t now_ms, int64_t *ms)
{
    *ms = s->next_close_ms - now_ms;
    return s->next_close_ms != 0;
}

static bool oldest_pending(const struct shard_summary *s, int64_t now_ms, int64_t *ms)
{
    *ms = s->oldest_ms == 0 ? 0 : now_ms - s->oldest_ms;
    return true;
}

static bool lateness(const struct shard_summary *s, int64_t now_ms, int64_t *ms)
{
    *ms = s->late_since_ms == 0 ? 0 : now_ms - s->late_since_ms;
    return true;
}

static bool upload(const struct shard_summary *s, int64_t now_ms, int64_t *ms)
{
    (void)now_ms;
    *ms = s->upload_ms;
    return s->upload_ms != 0;
}

static void write_times(const struct chosen *c)
{
    static const struct {
        enum metric id;
        moment *of;
    } families[] = {
        {METRIC_CUTOFF_LEFT, cutoff_left},
        {METRIC_OLDEST_PENDING, oldest_pending},
        {METRIC_FILE_LATENESS, lateness},
        {METRIC_UPLOAD, upload},
    };
    for (size_t f = 0; f < sizeof families / sizeof families[0]; f++) {
        metrics_family(c->out, families[f].id);
        for (size_t i = 0; i < c->count; i++) {
            int64_t ms = 0;
            if (families[f].of(c->list[i], c->now_ms, &ms)) {
                sample(c, c->list[i], families[f].id, NULL, NULL);
                metrics_seconds(c->out, ms);
            }
        }
    }
}

static void write_windows(const struct chosen *c)
{
    metrics_family(c->out, METRIC_WINDOW_STATE);
    for (size_t i = 0; i < c->count; i++) {
        const struct window_row *w = &c->list[i]->window;
        for (enum window_state s = WINDOW_CLOSED; w->state != 0 && s < WINDOW_STATES; s++) {
            sample(c, c->list[i], METRIC_WINDOW_STATE, window_state_name(s), NULL);
            metrics_number(c->out, w->state == s);
        }
    }
}

static void write_raft(const struct chosen *c)
{
    metrics_family(c->out, METRIC_RAFT_TERM);
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], METRIC_RAFT_TERM, NULL, NULL);
        metrics_number(c->out, (int64_t)c->list[i]->term);
    }
    metrics_family(c->out, METRIC_REPLICA_LAG);
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], METRIC_REPLICA_LAG, NULL, NULL);
        metrics_number(c->out, (int64_t)c->list[i]->lag);
    }
    metrics_family(c->out, METRIC_APPLY_LAG);
    for (size_t i = 0; i < c->count; i++) {
        const struct shard_summary *s = c->list[i];
        sample(c, s, METRIC_APPLY_LAG, NULL, NULL);
        metrics_number(
            c->out, (int64_t)(s->commit_index > s->applied_index ? s->commit_index - s->applied_index : 0));
    }
}

/* Of all that this node leads, be they among the chosen or not. */
static void write_sums(struct bytes *out, const struct summary *s, uint64_t self)
{
    struct shard_summary all = {.is_open = true};
    int64_t leaderless = 0, late = 0;
    for (size_t i = 0; i < s->shards_count; i++) {
        const struct shard_summary *one = &s->shards[i];
        leaderless += one->leader == 0 && one->why[0] == '\0'; /* And not as its replica here stopped. */
        if (one->leader == self) {
            all.pending_count += pending(one).count;
            all.pending_debit.n += pending(one).debit.n;
            all.pending_credit.n += pending(one).credit.n;
            all.holds_count += one->holds_count;
            for (enum open_kind k = OPEN_REJECTED; k < OPEN_KINDS; k++) {
                all.open[k].count += one->open[k].count;
                all.open[k].cents += one->open[k].cents;
            }
            all.lag = one->lag > all.lag ? one->lag : all.lag;
            late += one->late_since_ms != 0;
            all.rates_over_count += one->rates_over_count;
        }
    }
    metrics_gauge(out, METRIC_WITHOUT_LEADER, leaderless);
    metrics_gauge(out, METRIC_LED_ENTRIES, (int64_t)all.pending_count);
    metrics_family(out, METRIC_LED_CENTS);
    metrics_sample(out, METRIC_LED_CENTS, METRIC_LABELS("debit"));
    metrics_number(out, all.pending_debit.n);
    metrics_sample(out, METRIC_LED_CENTS, METRIC_LABELS("credit"));
    metrics_number(out, all.pending_credit.n);
    metrics_gauge(out, METRIC_LED_HOLDS, all.holds_count);
    metrics_family(out, METRIC_OPEN_PAYMENTS);
    for (enum open_kind k = OPEN_REJECTED; k < OPEN_KINDS; k++) {
        metrics_sample(out, METRIC_OPEN_PAYMENTS, METRIC_LABELS(open_kinds[k].name));
        metrics_number(out, (int64_t)all.open[k].count);
    }
    metrics_family(out, METRIC_OPEN_CENTS);
    for (enum open_kind k = OPEN_REJECTED; k < OPEN_KINDS; k++) {
        metrics_sample(out, METRIC_OPEN_CENTS, METRIC_LABELS(open_kinds[k].name));
        metrics_number(out, all.open[k].cents);
    }
    metrics_gauge(out, METRIC_LED_LATE, late);
    metrics_gauge(out, METRIC_LED_RATES_OVER, all.rates_over_count);
    metrics_gauge(out, METRIC_LED_LAG, (int64_t)all.lag);
}

/* As many of the first ones as there is room for. They are of about the same size. */
static void write_chosen(struct chosen *c)
{
    struct bytes *out = c->out;
    size_t begin = out->n;
    CHECK(begin < METRICS_SIZE_MAX_BYTES);
    for (;;) {
        write_times(c);
        write_money(c);
        write_streams(c);
        write_rates(c);
        write_windows(c);
        write_raft(c);
        if (out->n <= METRICS_SIZE_MAX_BYTES || c->count == 0) {
            return;
        }
        size_t fit = c->count * (METRICS_SIZE_MAX_BYTES - begin) / (out->n - begin);
        c->count = fit < c->count ? fit : c->count - 1;
        out->n = begin;
    }
}

void metrics_shards(const struct summary *s, uint64_t self, int64_t now_ms, size_t limit, struct bytes *out)
{
    struct arena a = ARENA_INIT;
    struct chosen chosen = {
        .list = arena_array(&a, s->shards_count + 1, sizeof *chosen.list), .now_ms = now_ms, .out = out};
    size_t led = 0;
    for (size_t i = 0; i < s->shards_count; i++) {
        if (s->shards[i].leader == self) {
            chosen.list[led++] = &s->shards[i];
        }
    }
    qsort(chosen.list, led, sizeof *chosen.list, by_need);
    chosen.count = led < limit ? led : limit;
    write_sums(out, s, self);
    write_chosen(&chosen);
    metrics_gauge(out, METRIC_LED_LEFT_OUT, (int64_t)(led - chosen.count));
    arena_release(&a);
}
