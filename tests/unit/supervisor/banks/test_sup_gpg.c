/* Files for banks, encrypted and signed by us, and read by the gpg program. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "supervisor/banks/common/gpg.h"
#include "tests/support/gpg_home.h"
#include "tests/support/test_dir.h"

#define LINES 400
#define LINE_SIZE 95
#define THREADS 4
#define DAY_S 86400

/* Made once for all tests: home with gpg's keys, and beside it what a node has. */
static struct test_dir dir;
static char home[TEST_DIR_SIZE + 8], secrets[TEST_DIR_SIZE + 16];
static struct bank_node node;
static char file[LINES * LINE_SIZE];

struct key {
    char fingerprint[GPG_FINGERPRINT_SIZE + 1];
};
static struct key bank, other, acme, old, gone, mute, subkey;

static int set_up(void **state)
{
    (void)state;
    hash_init();
    for (size_t i = 0; i < sizeof file; i++) {
        file[i] = i % LINE_SIZE == LINE_SIZE - 1 ? '\n' : (char)('0' + i * i % 10);
    }
    test_dir_make(&dir);
    (void)snprintf(home, sizeof home, "%s/h", dir.path);
    (void)snprintf(secrets, sizeof secrets, "%s/secrets", dir.path);
    node = (struct bank_node){.name = "n1", .secrets_dir = secrets};
    gpg_home_run(dir.path, "mkdir -m 700 h secrets secrets/keys secrets/none secrets/bad");
    gpg_home_run(home,
                 "make bank '' 90d; make other '' never; make acme secret 60d\n"
                 "make old '' 30d --faked-system-time 20200101T000000\n"
                 "make gone '' never; g --passphrase '' --quick-gen-key 'mute <mute@example.com>' ed25519 "
                 "sign never\n"
                 "printf 'secret\\n' > ../secrets/acme.pass; printf 'secrets\\n' > ../secrets/wrong.pass\n"
                 "chmod 600 ../secrets/*.pass; umask 077; k=../secrets/keys\n"
                 "g --armor --export bank > $k/bank.asc; g --export other > $k/other.gpg\n"
                 "g --export old mute > $k/old.gpg\n"
                 "g --passphrase secret --armor --export-secret-keys acme > $k/acme.asc\n"
                 "sed 's/^:---/---/' openpgp-revocs.d/$(print gone | head -n 1).rev | g --import\n"
                 "g --export gone > $k/gone.gpg\n"
                 "echo 'not a key' > ../secrets/bad/readme; g --export other > $k/.hidden");
    gpg_home_fingerprint(home, "bank", false, bank.fingerprint);
    gpg_home_fingerprint(home, "bank", true, subkey.fingerprint);
    gpg_home_fingerprint(home, "other", false, other.fingerprint);
    gpg_home_fingerprint(home, "acme", false, acme.fingerprint);
    gpg_home_fingerprint(home, "old", false, old.fingerprint);
    gpg_home_fingerprint(home, "gone", false, gone.fingerprint);
    gpg_home_fingerprint(home, "mute", false, mute.fingerprint);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    gpg_home_end(home);
    test_dir_remove(&dir);
    return 0;
}

static void encrypt(struct bank_request *r, const struct endpoint_settings *e)
{
    *r = (struct bank_request){.op = BANK_ENCRYPT, .endpoint = e, .data = span_of(file, sizeof file)};
    gpg_encrypt(r, &node);
}

static void write_file(const char *name, struct span data)
{
    char path[TEST_DIR_SIZE + 32];
    (void)snprintf(path, sizeof path, "%s/%s", home, name);
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    assert_int_equal(fwrite(data.p, 1, data.n, f), data.n);
    assert_int_equal(fclose(f), 0);
}

/* gpg decrypts it with this key alone, and finds our signature good. */
static void assert_read_by(const char *name, const struct bank_request *r, bool is_signed)
{
    char script[1024];
    write_file("sent", span_bytes(&r->content));
    write_file("clear", r->data);
    (void)snprintf(script, sizeof script,
                   "g --try-secret-key %s --status-file status --yes --output got --decrypt sent 2>log\n"
                   "cmp got clear; grep -q DECRYPTION_OKAY status\n"
                   "%s grep -q 'VALIDSIG %s' status",
                   name, is_signed ? "" : "!", acme.fingerprint);
    gpg_home_run(home, script);
}

static void test_gpg_reads_it(void **state)
{
    struct span to[] = {span_str(bank.fingerprint), span_str(other.fingerprint)};
    (void)state;
    for (int i = 0; i < 4; i++) {
        bool is_signed = i % 2 == 0;
        struct endpoint_settings e = {.gpg = {.encrypt_to = to,
                                              .encrypt_to_count = 2,
                                              .sign_with = span_str(is_signed ? acme.fingerprint : ""),
                                              .keys = span_str("keys"),
                                              .passphrase = span_str(is_signed ? "acme.pass" : ""),
                                              .armor = i >= 2}};
        struct bank_request r;
        encrypt(&r, &e);
        assert_int_equal(r.answer, BANK_OK);
        struct sha256 sha256 = sha256_of(span_bytes(&r.content));
        assert_memory_equal(&sha256, &r.sha256, sizeof sha256);
        assert_true(r.content.n < sizeof file); /* It is packed. */
        assert_int_equal(memcmp(r.content.p, "-----BEGIN PGP MESSAGE-----", 27) == 0, e.gpg.armor);
        assert_read_by("bank", &r, is_signed);
        assert_read_by("other", &r, is_signed);
        bytes_release(&r.content);
    }
}

static void test_says_what_is_missing(void **state)
{
    static const struct {
        const char *to, *by, *keys, *passphrase, *part;
    } rows[] = {
        {"0123456789ABCDEF0123456789ABCDEF01234567", "", "keys", "",
         "key 0123456789ABCDEF0123456789ABCDEF01234567 is not in"},
        {bank.fingerprint, "", "bad", "", "readme is not a key in the format of 'gpg --export'"},
        {bank.fingerprint, "", "none", "", "is not in none"},
        {bank.fingerprint, "", "nowhere", "", "the key directory nowhere"},
        {old.fingerprint, "", "keys", "", "expired at 2020-01-31"},
        {gone.fingerprint, "", "keys", "", "was revoked"},
        {mute.fingerprint, "", "keys", "", "cannot encrypt, or its subkey"},
        {subkey.fingerprint, "", "keys", "", "is a subkey"},
        {bank.fingerprint, other.fingerprint, "keys", "", "has no secret key"},
        {bank.fingerprint, acme.fingerprint, "keys", "", "needs a passphrase"},
        {bank.fingerprint, acme.fingerprint, "keys", "wrong.pass", "cannot be unlocked with the passphrase"},
        {bank.fingerprint, acme.fingerprint, "keys", "no.pass", "secret no.pass in secrets_dir"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct span to = span_str(rows[i].to);
        struct endpoint_settings e = {.gpg = {.encrypt_to = &to,
                                              .encrypt_to_count = 1,
                                              .sign_with = span_str(rows[i].by),
                                              .keys = span_str(rows[i].keys),
                                              .passphrase = span_str(rows[i].passphrase)}};
        struct bank_request r;
        struct bank_request probe = {
            .op = BANK_PROBE, .endpoint = &e, .answer = BANK_OK, .found = BANK_CLASS_FULL};
        encrypt(&r, &e);
        gpg_probe(&probe, &node);
        if (r.answer != BANK_FAILED || strstr(r.text, rows[i].part) == NULL) {
            fail_msg("row %zu: \"%s\" does not say \"%s\"", i, r.text, rows[i].part);
        }
        assert_null(r.content.p);
        assert_int_equal(probe.answer, BANK_FAILED);
        assert_int_equal(probe.found, BANK_CLASS_UNKNOWN);
        assert_string_equal(probe.text, r.text);
    }
}

static void test_the_first_key_to_end(void **state)
{
    struct span to[] = {span_str(bank.fingerprint), span_str(other.fingerprint)};
    struct endpoint_settings e = {.gpg = {.encrypt_to = to, .encrypt_to_count = 2, .keys = span_str("keys")}};
    struct bank_request r = {.op = BANK_PROBE, .endpoint = &e, .answer = BANK_OK, .found = BANK_CLASS_FULL};
    int64_t now_s = (int64_t)time(NULL);
    (void)state;
    gpg_probe(&r, &node);
    assert_int_equal(r.answer, BANK_OK);
    assert_string_equal(r.key.fingerprint, bank.fingerprint);
    assert_in_range(r.key.until_ms / 1000, now_s + 89l * DAY_S, now_s + 91l * DAY_S);
    e.gpg.sign_with = span_str(acme.fingerprint);
    e.gpg.passphrase = span_str("acme.pass");
    gpg_probe(&r, &node);
    assert_int_equal(r.answer, BANK_OK);
    assert_string_equal(r.key.fingerprint, acme.fingerprint);
    e.gpg.sign_with = SPAN_NONE;
    e.gpg.encrypt_to = &to[1];
    e.gpg.encrypt_to_count = 1;
    gpg_probe(&r, &node);
    assert_int_equal(r.answer, BANK_OK);
    assert_int_equal(r.key.until_ms, 0);
}

static void *encrypt_some(void *endpoint)
{
    for (int i = 0; i < 5; i++) {
        struct bank_request r;
        encrypt(&r, endpoint);
        CHECK(r.answer == BANK_OK);
        bytes_release(&r.content);
    }
    return NULL;
}

/* Lanes encrypt at once, each with keys of its own. */
static void test_many_at_once(void **state)
{
    struct span to = span_str(bank.fingerprint);
    struct endpoint_settings e = {.gpg = {.encrypt_to = &to,
                                          .encrypt_to_count = 1,
                                          .sign_with = span_str(acme.fingerprint),
                                          .passphrase = span_str("acme.pass"),
                                          .keys = span_str("keys")}};
    pthread_t threads[THREADS];
    (void)state;
    for (int i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_create(&threads[i], NULL, encrypt_some, &e), 0);
    }
    for (int i = 0; i < THREADS; i++) {
        assert_int_equal(pthread_join(threads[i], NULL), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_gpg_reads_it),
        cmocka_unit_test(test_says_what_is_missing),
        cmocka_unit_test(test_the_first_key_to_end),
        cmocka_unit_test(test_many_at_once),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
