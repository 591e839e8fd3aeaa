/* Banks that want their files encrypted: whoever leads, dies or has no keys, each attempt sends the
 * same bytes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <string.h>

#include "tests/support/duty_world.h"

#define SECOND_MS UINT64_C(1000)
#define HOUR_MS (3600 * SECOND_MS)
#define DAY_MS (24 * HOUR_MS)

static struct span bank_key = {(const uint8_t *)"0123456789ABCDEF0123456789ABCDEF01234567", 40};
static struct span other_key = {(const uint8_t *)"FEDCBA9876543210FEDCBA9876543210FEDCBA98", 40};

static struct world *world_with_gpg(void)
{
    struct world *w = world_new(1);
    w->settings->endpoint.gpg =
        (struct gpg_settings){.encrypt_to = &bank_key, .encrypt_to_count = 1, .keys = span_str("keys")};
    world_apply_settings(w, 2);
    world_submit_samples(w, "t");
    world_close(w, "M1");
    return w;
}

/* The bytes that the log has of file 1 are those of T, or of F. */
static void assert_sent(struct world *w, const struct world_file *f)
{
    struct bytes bytes = BYTES_NONE;
    struct duty_read r;
    assert_non_null(f);
    assert_int_equal(duty_read_begin(&r, &w->kv, w->settings->shard.routing_number.n), SG_OK);
    assert_int_equal(state_encrypted_bytes(&r.rows, 1, &bytes), SG_OK);
    duty_read_end(&r);
    assert_true(bytes.n > 512); /* Several pieces. */
    assert_true(span_eq(span_bytes(&bytes), span_bytes(&f->content)));
    assert_int_equal(memcmp(bytes.p, "PGP ", 4), 0);
    bytes_release(&bytes);
}

/* All copies of file 1 in staging and the one that was delivered. */
static void assert_all_alike(struct world *w)
{
    assert_int_equal(w->taken_count, 1);
    assert_sent(w, &w->taken[0]);
    for (size_t i = 0; i < WORLD_FILES_MAX; i++) {
        if (w->files[i].place == BANK_STAGING && strstr(w->files[i].name, ".part") != NULL) {
            assert_sent(w, &w->files[i]);
        }
    }
}

static void test_encrypted_once(void **state)
{
    (void)state;
    struct world *w = world_with_gpg();
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_take(w);
    assert_all_alike(w);
    bytes_append(&w->trace, "", 1);
    assert_string_equal((char *)w->trace.p, "A:probe A:list.mark A:encrypt A:create.wit A:create.part "
                                            "A:stat.F A:stat.part A:create.mark A:rename.part A:sync "
                                            "A:stat.part A:stat.dead A:stat.wit");
    assert_int_equal(world_events(w, "file.encrypted"), 1);
    world_free(w);
}

/* At each moment of it, the next leader brings it to its end; what is whole is not made again. */
static void test_leader_dies(void **state)
{
    static const struct {
        const char *kill_at;
        size_t encrypted_count;
    } rows[] = {
        {"upload.encrypted", 2}, /* Nothing is in the log. */
        {"upload.kept", 2},      /* One piece is, and the rest is gone with its maker. */
        {"upload.claimed", 1},   /* From here on all is there. */
        {"upload.put", 1},       /* Its T becomes garbage, the next one has the same bytes. */
        {"upload.staged", 1},
    };
    (void)state;
    if (!world_has_faults()) {
        skip();
    }
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world *w = world_with_gpg();
        w->kill_at = rows[i].kill_at;
        (void)world_elect(w);
        world_run(w, SECOND_MS);
        assert_int_equal(w->passed_count, 1);
        (void)world_elect(w);
        world_run(w, 10 * SECOND_MS);
        assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
        world_must_deliver_once(w, 1);
        assert_int_equal(w->encrypted_count, rows[i].encrypted_count);
        world_take(w);
        assert_all_alike(w);
        world_free(w);
    }
}

/* One that stands still with pieces in its hands, and goes on when another one leads. */
static void test_two_leaders_encrypt(void **state)
{
    (void)state;
    struct world *w = world_with_gpg();
    struct world_leader *first = world_elect(w);
    while (w->encrypted_count == 0) {
        world_run(w, 1);
    }
    (void)world_elect(w); /* The first one goes on: its pieces go nowhere. */
    world_run(w, 10 * SECOND_MS);
    world_tell(first);
    world_forget(w);
    world_run(w, 10 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_take(w);
    assert_all_alike(w);
    world_free(w);
}

static enum world_verdict half_parts(struct world *w, const struct world_leader *l,
                                     const struct bank_request *r)
{
    (void)l;
    bool is_part = r->op == BANK_CREATE && strstr(r->name, ".part") != NULL;
    return is_part && w->passed_count++ < 2 ? WORLD_RUN_UNHEARD : WORLD_RUN;
}

/* In doubt it claims anew, and again: three copies, all the same. */
static void test_each_attempt_sends_the_same(void **state)
{
    (void)state;
    struct world *w = world_with_gpg();
    w->on_request = half_parts;
    (void)world_elect(w);
    world_run(w, 10 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    assert_int_equal(world_staged(w, ".part"), 2);
    assert_int_equal(w->encrypted_count, 1);
    world_take(w);
    assert_all_alike(w);
    world_free(w);
}

static void test_without_keys(void **state)
{
    (void)state;
    struct world *w = world_with_gpg();
    w->keyless = 'A';
    struct world_leader *first = world_elect(w);
    world_run(w, 60 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_SEALED);
    assert_int_equal(world_events(w, "alert"), 1);
    assert_int_equal(world_events(w, "file.claimed"), 0);
    world_tell(first);
    (void)world_elect(w);
    world_run(w, 10 * SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_must_deliver_once(w, 1);
    world_free(w);
}

static void say(struct world *w, enum command_kind kind, const char *reason)
{
    struct command c = {.kind = kind};
    c.file.file = 1;
    c.file.reason = span_str(reason);
    assert_int_equal(world_apply(w, &c), SG_OK);
    duties_told(&w->current->duties, kind);
}

/* The bank could not read it: with its right key it is made again; without another key it is not. */
static void test_sent_again(void **state)
{
    (void)state;
    for (int has_other = 0; has_other < 2; has_other++) {
        struct world *w = world_with_gpg();
        (void)world_elect(w);
        world_run(w, SECOND_MS);
        world_take(w);
        w->settings->endpoint.gpg.encrypt_to = has_other ? &other_key : &bank_key;
        w->settings->endpoint.gpg.passphrase = span_str("another-file");
        world_change_settings(w, 3);
        say(w, COMMAND_RESEND, "they can't read it");
        world_run(w, 10 * SECOND_MS);
        assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
        world_take(w);
        assert_int_equal(w->taken_count, 2);
        assert_sent(w, &w->taken[1]);
        assert_int_equal(w->encrypted_count, has_other ? 2 : 1);
        assert_int_equal(span_eq(span_bytes(&w->taken[0].content), span_bytes(&w->taken[1].content)),
                         !has_other);
        world_free(w);
    }
}

static void test_written_directly(void **state)
{
    (void)state;
    struct world *w = world_with_gpg();
    w->promise = BANK_CLASS_DIRECT;
    (void)world_elect(w);
    world_run(w, SECOND_MS);
    assert_int_equal(world_file_state(w, 1), FILE_UPLOADED);
    world_take(w);
    assert_all_alike(w);
    world_free(w);
}

/* Once a day, from 30 days before. */
static void test_a_key_that_ends(void **state)
{
    (void)state;
    for (int is_near = 0; is_near < 2; is_near++) {
        struct world *w = world_with_gpg();
        w->key = (struct bank_key){.until_ms = loop_wall_ms(w->loop) + (is_near ? 29 : 32) * (int64_t)DAY_MS};
        memcpy(w->key.fingerprint, bank_key.p, bank_key.n);
        (void)world_elect(w);
        world_run(w, HOUR_MS);
        assert_int_equal(world_events(w, "alert"), is_near);
        uploads_rehearse(&w->current->duties.uploads);
        world_run(w, HOUR_MS);
        assert_int_equal(world_events(w, "alert"), is_near);
        world_run(w, DAY_MS);
        uploads_rehearse(&w->current->duties.uploads);
        world_run(w, HOUR_MS);
        assert_int_equal(world_events(w, "alert"), 2 * is_near);
        world_free(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_encrypted_once),      cmocka_unit_test(test_leader_dies),
        cmocka_unit_test(test_two_leaders_encrypt), cmocka_unit_test(test_each_attempt_sends_the_same),
        cmocka_unit_test(test_without_keys),        cmocka_unit_test(test_sent_again),
        cmocka_unit_test(test_written_directly),    cmocka_unit_test(test_a_key_that_ends),
    };
    logger_set_level(LOG_ERROR);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
