/* A file on hold, for the one who telephones the bank: what is known, what to ask, and the
 * command for each answer. */
#include <stdio.h>

#include "shard/ach/calendar/deadline.h"
#include "supervisor/verbs/views/view_parts.h"

static void add_money(struct bytes *out, const char *what, struct cents n)
{
    char dollars[DOLLARS_TEXT_SIZE];
    bytes_printf(out, ", %s %s", what, dollars_text(n, dollars));
}

/* All that a person at the bank can compare without our words for it. */
static json_t *question(const struct view *v, const struct file_row *f)
{
    struct bytes text = BYTES_NONE;
    char time[DEADLINE_TEXT_SIZE];
    const struct file_totals t = seal_control(&f->seal);

    bytes_printf(&text, "Have you received a file named ");
    bytes_append_span(&text, f->seal.name);
    bytes_printf(&text, " of %llu bytes, with %u %s in %u %s", (unsigned long long)f->seal.size_bytes,
                 t.entries, t.entries == 1 ? "entry" : "entries", t.batches,
                 t.batches == 1 ? "batch" : "batches");
    add_money(&text, "debit", t.debit);
    add_money(&text, "credit", t.credit);
    bytes_printf(&text, ", after %s? Is it complete, and will you process it?",
                 local_time_text(view_zone(v), f->pushing_ms != 0 ? f->pushing_ms : f->sealed_ms, 0, time));
    json_t *o = view_text(span_bytes(&text));
    bytes_release(&text);
    return o;
}

static json_t *command(const struct view *v, const struct file_row *f, const char *verb, const char *option)
{
    char aba[ABA_TEXT_SIZE];
    return json_sprintf("shardgate files %s %llu --shard %s%s --reason \"WHO SAID IT, WHEN\"", verb,
                        (unsigned long long)f->seal.file, aba_text(v->routing_number, aba), option);
}

void view_hold(const struct view *v, const struct file_row *f, json_t *o)
{
    char aba[ABA_TEXT_SIZE];
    if (f->state != FILE_HOLD) {
        return;
    }
    if (f->attempts_count == 0) { /* With its window: the bank knows nothing of it. */
        view_add(o, "to_send",
                 json_sprintf("shardgate windows release %s --window %s", aba_text(v->routing_number, aba),
                              f->seal.window.name));
        return;
    }
    view_add(o, "ask_the_bank", question(v, f));
    view_add(o, "if_it_has_it", command(v, f, "resolve", " --as uploaded"));
    view_add(o, "if_not_send_again", command(v, f, "resend", ""));
    view_add(o, "if_not_give_up", command(v, f, "resolve", " --as abandoned"));
}
