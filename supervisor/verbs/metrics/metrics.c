#include "supervisor/verbs/metrics/metrics.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

void metrics_family(struct bytes *out, const char *name, const char *type, const char *help)
{
    bytes_printf(out, "# HELP shardgate_%s %s\n# TYPE shardgate_%s %s\n", name, help, name, type);
}

void metrics_counter(struct bytes *out, bool is_open, const char *name, const char *help)
{
    const char *end = is_open ? "" : "_total";
    bytes_printf(out, "# HELP shardgate_%s%s %s\n# TYPE shardgate_%s%s counter\n", name, end, help, name,
                 end);
}

void metrics_gauge(struct bytes *out, const char *name, int64_t value, const char *help)
{
    metrics_family(out, name, "gauge", help);
    bytes_printf(out, "shardgate_%s %" PRId64 "\n", name, value);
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

/* There may be a hundred thousand lines: nothing here is parsed as a format. */
static void put(const struct chosen *c, const char *text)
{
    bytes_append_span(c->out, span_str(text));
}

static void sample(const struct chosen *c, const struct shard_summary *s, const char *name, const char *more)
{
    char aba[ABA_TEXT_SIZE];
    put(c, "shardgate_");
    put(c, name);
    put(c, "{routing_number=\"");
    put(c, aba_text((struct aba){(uint32_t)s->group}, aba));
    put(c, "\"");
    put(c, more);
    put(c, "}");
}

static void number(const struct chosen *c, int64_t n)
{
    put(c, n < 0 ? " -" : " ");
    bytes_append_number(c->out, n < 0 ? 0 - (uint64_t)n : (uint64_t)n);
    put(c, "\n");
}

static void write_money(const struct chosen *c)
{
    metrics_family(c->out, "pending_entries", "gauge", "Payments that wait for the next cut-off.");
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], "pending_entries", "");
        number(c, (int64_t)pending(c->list[i]).count);
    }
    metrics_family(c->out, "pending_cents", "gauge", "Their money.");
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], "pending_cents", ",side=\"debit\"");
        number(c, (int64_t)pending(c->list[i]).debit.n);
        sample(c, c->list[i], "pending_cents", ",side=\"credit\"");
        number(c, (int64_t)pending(c->list[i]).credit.n);
    }
    metrics_family(c->out, "held_entries", "gauge", "Payments that wait until somebody lets them go.");
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], "held_entries", "");
        number(c, (int64_t)c->list[i]->held.count);
    }
    metrics_family(c->out, "holds", "gauge", "Files on hold: a person must say what the bank has.");
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], "holds", "");
        number(c, (int64_t)c->list[i]->holds_count);
    }
    metrics_family(c->out, "held_files", "gauge", "Files that a person holds here with their window.");
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], "held_files", "");
        number(c, (int64_t)c->list[i]->held_files_count);
    }
}

/* The rules limit them for each originator; 'returns rates' shows which it is. */
static void write_rates(const struct chosen *c)
{
    metrics_family(c->out, "return_rate", "gauge",
                   "Share of an originator's debits that came back within 60 days; the highest of all.");
    for (size_t i = 0; i < c->count; i++) {
        for (enum rate_kind k = 0; k < RATE_KINDS; k++) {
            char label[48];
            uint32_t rate = c->list[i]->return_rates[k];
            (void)snprintf(label, sizeof label, ",kind=\"%s\"", rate_kind_name(k));
            sample(c, c->list[i], "return_rate", label);
            bytes_printf(c->out, " %u.%04u\n", rate / 10000, rate % 10000);
        }
    }
}

/* Of routing numbers with several streams: what pending_entries and pending_cents are made of. */
static void write_streams(const struct chosen *c)
{
    char label[STREAM_NAME_SIZE_MAX + 32];
    size_t count = 0;
    for (size_t i = 0; i < c->count; i++) {
        count += c->list[i]->streams_count;
    }
    if (count == 0) {
        return;
    }
    metrics_family(c->out, "stream_pending_entries", "gauge", "Payments that wait, by stream.");
    for (size_t i = 0; i < c->count; i++) {
        for (size_t k = 0; k < c->list[i]->streams_count; k++) {
            const struct stream_summary *one = &c->list[i]->streams[k];
            (void)snprintf(label, sizeof label, ",stream=\"%s\"", one->name);
            sample(c, c->list[i], "stream_pending_entries", label);
            number(c, (int64_t)one->pending.count);
        }
    }
    metrics_family(c->out, "stream_pending_cents", "gauge", "Their money.");
    for (size_t i = 0; i < c->count; i++) {
        for (size_t k = 0; k < c->list[i]->streams_count; k++) {
            const struct stream_summary *one = &c->list[i]->streams[k];
            (void)snprintf(label, sizeof label, ",stream=\"%s\",side=\"debit\"", one->name);
            sample(c, c->list[i], "stream_pending_cents", label);
            number(c, (int64_t)one->pending.debit.n);
            (void)snprintf(label, sizeof label, ",stream=\"%s\",side=\"credit\"", one->name);
            sample(c, c->list[i], "stream_pending_cents", label);
            number(c, (int64_t)one->pending.credit.n);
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
        const char *name;
        moment *of;
        const char *help;
    } families[] = {
        {"cutoff_seconds_left", cutoff_left, "Until the next cut-off."},
        {"oldest_pending_seconds", oldest_pending,
         "Since the oldest pending payment was accepted; 0: none is pending."},
        {"file_lateness_seconds", lateness,
         "Since the first overdue file should have been at the bank; 0: none is."},
        {"upload_seconds", upload, "From the sealing of the newest uploaded file until the bank had it."},
    };
    for (size_t f = 0; f < sizeof families / sizeof families[0]; f++) {
        metrics_family(c->out, families[f].name, "gauge", families[f].help);
        for (size_t i = 0; i < c->count; i++) {
            int64_t ms = 0;
            if (families[f].of(c->list[i], c->now_ms, &ms)) {
                sample(c, c->list[i], families[f].name, "");
                metrics_seconds(c->out, ms);
            }
        }
    }
}

static void write_windows(const struct chosen *c)
{
    metrics_family(c->out, "window_state", "gauge", "1 for the state that the newest closed window is in.");
    for (size_t i = 0; i < c->count; i++) {
        const struct window_row *w = &c->list[i]->window;
        for (enum window_state s = WINDOW_CLOSED; w->state != 0 && s < WINDOW_STATES; s++) {
            char label[48];
            (void)snprintf(label, sizeof label, ",state=\"%s\"", window_state_name(s));
            sample(c, c->list[i], "window_state", label);
            number(c, w->state == s);
        }
    }
}

static void write_raft(const struct chosen *c)
{
    metrics_family(c->out, "raft_term", "gauge", "Its term: grows with each election.");
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], "raft_term", "");
        number(c, (int64_t)c->list[i]->term);
    }
    metrics_family(c->out, "replica_lag_entries", "gauge", "Log entries that a replica lacks, at most.");
    for (size_t i = 0; i < c->count; i++) {
        sample(c, c->list[i], "replica_lag_entries", "");
        number(c, (int64_t)c->list[i]->lag);
    }
    metrics_family(c->out, "apply_lag_entries", "gauge",
                   "Log entries that are committed and not applied yet.");
    for (size_t i = 0; i < c->count; i++) {
        const struct shard_summary *s = c->list[i];
        sample(c, s, "apply_lag_entries", "");
        number(c, (int64_t)(s->commit_index > s->applied_index ? s->commit_index - s->applied_index : 0));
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
            all.lag = one->lag > all.lag ? one->lag : all.lag;
            late += one->late_since_ms != 0;
            all.rates_over_count += one->rates_over_count;
        }
    }
    metrics_gauge(out, "shards_without_leader", leaderless,
                  "Routing numbers of this node that have no leader, as far as it knows.");
    metrics_gauge(out, "led_pending_entries", (int64_t)all.pending_count,
                  "Pending payments of all routing numbers that this node leads.");
    metrics_family(out, "led_pending_cents", "gauge", "Their money.");
    bytes_printf(out, "shardgate_led_pending_cents{side=\"debit\"} %" PRId64 "\n", all.pending_debit.n);
    bytes_printf(out, "shardgate_led_pending_cents{side=\"credit\"} %" PRId64 "\n", all.pending_credit.n);
    metrics_gauge(out, "led_holds", all.holds_count, "Files on hold of all that it leads.");
    metrics_gauge(out, "led_late", late,
                  "Routing numbers that it leads with a file that should be at the bank and is not.");
    metrics_gauge(out, "led_return_rates_over", all.rates_over_count,
                  "Originators of whom more debits come back than their limit allows.");
    metrics_gauge(out, "led_lag_entries", (int64_t)all.lag,
                  "Log entries that a replica of any of them lacks, at most.");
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
    metrics_gauge(out, "led_without_figures", (int64_t)(led - chosen.count),
                  "Routing numbers that it leads and that have no figures of their own here.");
    arena_release(&a);
}
