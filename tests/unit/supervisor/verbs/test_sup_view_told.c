/* What people see of those who hear of events, and of what banks tell. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "proto/level.h"
#include "shard/state/inbound/inbound.h"
#include "tests/support/view_rig.h"

static void assert_webhook(struct view_rig *s, size_t i, const char *state, json_int_t behind)
{
    view_rig_begin(s);
    json_t *o = view_webhooks(&s->view);
    json_t *row = view_rig_item(o, "webhooks", i);
    assert_string_equal(view_rig_text(row, "state"), state);
    assert_int_equal(view_rig_number(row, "behind"), behind);
    json_decref(o);
    view_rig_end(s);
}

/* The cursor of one that wants files alone stands before other events: it is not behind for these. */
static void a_webhook_is_behind_with_what_it_wants(void **state)
{
    static struct span file;
    const struct hook_way way = {.url = span_str("https://a.example"), .secret = span_str("a.key")};
    struct hook_settings hooks[] = {
        {.name = span_str("all"), .way = way},
        {.name = span_str("files"), .way = way, .kinds = &file, .kinds_count = 1}};
    struct view_rig s;
    (void)state;
    file = span_str("file");
    view_rig_open(&s, 0);
    view_rig_end(&s);
    struct command level = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_HOOKS}};
    (void)view_rig_apply(&s, &level);
    s.rig.level = LEVEL_HOOKS;
    struct settings *settings = state_rig_sample_settings(8);
    settings->hooks = hooks;
    settings->hooks_count = 2;
    state_rig_settings(&s.rig, settings, SG_OK);
    assert_webhook(&s, 0, "behind", 2); /* That the settings name it, and who leads. */
    assert_webhook(&s, 1, "level", 0);
    struct command c = view_rig_file_command(COMMAND_CLAIM, 1, 0, "");
    (void)view_rig_apply(&s, &c);
    assert_webhook(&s, 0, "behind", 3);
    assert_webhook(&s, 1, "behind", 1);
    view_rig_begin(&s);
    view_rig_close(&s);
}

/* What a change asks for may be an account, also where the change was refused. */
static void hides_what_a_refused_change_says(void **state)
{
    static const char file[] =
        "621122105278770091           0000000000EMP0002        KEN ITO                 1091000010000079\n"
        "798C61122105270000002      0114015377-0092                                     091000010000079\n";
    struct view_rig s;
    struct bytes piece = BYTES_NONE;
    struct command_item item = {
        .kind = ITEM_CHANGE_REFUSED, .line = 1, .reason = span_str("C61"), .day = DAY_NONE};
    (void)state;
    view_rig_open(&s, 0);
    view_rig_end(&s);
    struct command c = {.kind = COMMAND_LEVEL, .level_change = {.to = LEVEL_RETURNS}};
    (void)view_rig_apply(&s, &c);
    s.rig.level = LEVEL_RETURNS;
    c = (struct command){.kind = COMMAND_INBOUND, .inbound = {.step = INBOUND_STEP_BEGIN}};
    c.inbound.name = span_str("RET");
    c.inbound.size_bytes = strlen(file);
    c.inbound.sha256 = sha256_of(span_str(file));
    (void)view_rig_apply(&s, &c);
    state_inbound_pack(NULL, 0, STATE_RIG_GROUP, &c.inbound.sha256, 0, span_str(file), &piece);
    c.inbound.step = INBOUND_STEP_PIECE;
    c.inbound.number = 1;
    c.inbound.data = span_bytes(&piece);
    (void)view_rig_apply(&s, &c);
    c.inbound.step = INBOUND_STEP_STORED;
    (void)view_rig_apply(&s, &c);
    c = (struct command){.kind = COMMAND_RETURNS,
                         .returns = {.inbound = 1, .items = &item, .items_count = 1}};
    c.returns.upto = (struct inbound_place){.offset = strlen(file), .line = 2};
    (void)view_rig_apply(&s, &c);
    view_rig_begin(&s);
    json_t *o = view_item(&s.view, span_str("1"));
    assert_string_equal(view_rig_text(o, "account"), "******");
    assert_null(json_object_get(o, "information"));
    json_decref(o);
    s.view.reveal = true;
    o = view_item(&s.view, span_str("1"));
    assert_string_equal(view_rig_text(o, "information"), "77-0092");
    json_decref(o);
    bytes_release(&piece);
    view_rig_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_webhook_is_behind_with_what_it_wants),
        cmocka_unit_test(hides_what_a_refused_change_says),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
