#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "proto/base/hash.h"
#include "proto/settings/host_key.h"
#include "tests/support/test_mutate.h"

#define ED25519 "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNG7cZBbhB7o+hR77mv2NU2WlsQZRGdfIxL3FaDBnQ0"

/* Made and shown by OpenSSH's ssh-keygen. */
static const struct {
    const char *text, *fingerprint;
} good[] = {
    {"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNG7cZBbhB7o+hR77mv2NU2WlsQZRGdfIxL3FaDBnQ0",
     "SHA256:+SGWHf8pUlhmJdFmP6lK9LQW5q37onC0bk35Tel+rtM"},
    {"ecdsa-sha2-nistp256 AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBBDeF/Z6N89pD/TCGLG"
     "ZMarJOVCX7C38M9ztmXKN12aasvQGl3F61xLa3K6DhgKx5wyfY7qXOHZnpWK23lJ39ASo=",
     "SHA256:TfPk9u3KP+BDL52QMTAR1kx4arjwL1hbbWarktBveXE"},
    {"ecdsa-sha2-nistp384 AAAAE2VjZHNhLXNoYTItbmlzdHAzODQAAAAIbmlzdHAzODQAAABhBF28VRf/uqblQZv0/A"
     "qZHfbCE/wOwB0jSEjEDIG5tKHRu3tj5+Mdz6baYI8Cg1PWVuyLwaaDkH64gkmkF/j4FVn06W14A5aug6c14T4/HtjR"
     "fABf1L6S06SlJPg6/fT/BQ==",
     "SHA256:Dd8LozB4Ck331ZxZxLPh4sKb8wT+gXID5qpXspvv4mU"},
    {"ecdsa-sha2-nistp521 AAAAE2VjZHNhLXNoYTItbmlzdHA1MjEAAAAIbmlzdHA1MjEAAACFBAD2NHkeX5rQ0dGi/C"
     "ge8Qnr/ouyk61aUwBkgsPAoWI0BIABvg/EvO1yiARwhQspMpsaLFAwGZINy/y6XWyXMC4h5wHYEEtbOjzyAN05fMb0"
     "rURMyKYAjansbkDWe1HlP3rcBaopWlPBNpl3gETlfCtpfb1bOJQzrhRn8N+NzgVOwiXK7Q==",
     "SHA256:fDEmt8RaCPKPNY8QGivSeokjH4udwHlg/I7HmjHHpaA"},
    {"ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAABAQDIlNzQLgfawQUAQGdLTgM5pXkoRVZxUoitAjXUOnyEwLjEclxCG3"
     "YFspYzG1Uaz3H7lji6nG+WFFnYIMcE0ukM89AxlC++2vqIh1/R9zAQVReqSbtrHISyvIbGrBju3fTiOiE+AoMy94eE"
     "hoGMGtphMKUYv2X4KUq5dQt8YMzwwq+vWIbrkM2PWKLvRkV+1pKFF6tREtaqrU5RFbE2Q0IjDDKnTjTmqOrP6PC6Vy"
     "0pudqckrc0aG8KbTmh2SSgnpVb0n3mOkKIp6Ov1PtzR+oRhitREsxan8l5bbX1KSYAiJhEskfEFpa+32Jtf6Dpc2Ki"
     "e63/xT0ZjJnjBd500o4J",
     "SHA256:N21o6DAyI+MVa7Xotzi6xpVkhQIs+64s8eYOvH5Ihk8"},
    {"ssh-rsa AAAAB3NzaC1yc2EAAAADAQABAAAAgQC1seNZMLSECjHc7+9hMW+WAhE3meDMG6zoxSi8Vo0xM2pF5IyRCU"
     "cmVJv7Av3s0eAwIFenyGiLRWe5txK06xLznEh3ZSv/3/4nNXABkxNCrbMI3XgsKkhGufPojL9s3Omj4//tXM8VqAgb"
     "cr77Y8tqV/8oZB4LpI9nePsd4WXMVw==",
     "SHA256:8Ppo78gpohTYNHuLAzwRN4r4Ua4ngsahLIpnLgTKUiM"},
};

static void takes_what_openssh_makes(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        struct host_key key;
        struct bytes fingerprint = BYTES_NONE;
        char why[256] = "";
        if (host_key_parse(span_str(good[i].text), &key, why, sizeof why) != SG_OK) {
            fail_msg("row %zu: %s", i, why);
        }
        assert_memory_equal(key.type.p, good[i].text, key.type.n);
        host_key_fingerprint(&key, &fingerprint);
        assert_true(span_is(span_bytes(&fingerprint), good[i].fingerprint));
        bytes_release(&fingerprint);
        host_key_release(&key);
    }
}

static void says_what_is_wrong(void **state)
{
    static const struct {
        const char *text, *part;
    } bad[] = {
        {"", "a key type and a key"},
        {"ssh-ed25519", "a key type and a key"},
        {"ssh-ed25519 ", "does not match its stated type"},
        {"bank.example.net " ED25519, "the key type must be"},
        {"ssh-dss AAAA", "the key type must be"},
        {" ", "the key type must be"},
        {ED25519 " root@bank", "remove the text after them"},
        {"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIMNG7cZBbhB7o+hR77mv2NU2WlsQZRGdfIxL3FaDBnQ", "base64"},
        {"ssh-ed25519 AAAA\nAAAA", "base64"},
        {"ssh-ed25519 AAA=AAAA", "base64"},
        {"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5", "damaged"}, /* No point. */
        {"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFheA==",
         "damaged"}, /* A byte behind it. */
        {"ssh-ed25519 AAAAC3NzaC1lZDI1NTE5/////2FhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFh",
         "damaged"}, /* A size beyond its end. */
        {"ecdsa-sha2-nistp256 AAAAC3NzaC1lZDI1NTE5AAAAIMNG7cZBbhB7o+hR77mv2NU2WlsQZRGdfIxL3FaDBnQ0",
         "does not match its stated type"},
        {"ecdsa-sha2-nistp256 "
         "AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAyNTYAAABBAmFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWF"
         "hYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWE=",
         "damaged"}, /* A compressed point. */
        {"ecdsa-sha2-nistp256 "
         "AAAAE2VjZHNhLXNoYTItbmlzdHAyNTYAAAAIbmlzdHAzODQAAABBBGFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWF"
         "hYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWFhYWE=",
         "damaged"}, /* On another curve. */
        {"ssh-rsa "
         "AAAAB3NzaC1yc2EAAAADAQABAAAAYQDDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8P"
         "Dw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8PDw8M=",
         "fewer than 1024"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        struct host_key key;
        char why[256] = "";
        if (host_key_parse(span_str(bad[i].text), &key, why, sizeof why) != SG_INVALID ||
            strstr(why, bad[i].part) == NULL) {
            fail_msg("row %zu: \"%s\" is not in \"%s\"", i, bad[i].part, why);
        }
        assert_null(key.blob.p);
    }
}

static void parse_damaged(struct span data, void *arg)
{
    struct host_key key;
    char why[256];
    unsigned *taken = arg;
    if (host_key_parse(data, &key, why, sizeof why) == SG_OK) {
        ++*taken;
        host_key_release(&key);
    }
}

static void survives_damage(void **state)
{
    unsigned taken = 0;
    (void)state;
    for (size_t i = 0; i < sizeof good / sizeof good[0]; i++) {
        test_mutate(span_str(good[i].text), parse_damaged, &taken, 5000, 5);
    }
    assert_int_not_equal(taken, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(takes_what_openssh_makes),
        cmocka_unit_test(says_what_is_wrong),
        cmocka_unit_test(survives_damage),
    };
    hash_init();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
