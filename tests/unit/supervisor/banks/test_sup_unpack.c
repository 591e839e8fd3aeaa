/* Files of the bank's that are encrypted or packed, made by the programs that banks use, come out as they were; and what is
 * damaged, too large or not for us is told in words. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "proto/base/mem.h"
#include "shard/ach/inbound/wrapping.h"
#include "supervisor/banks/common/gpg.h"
#include "supervisor/banks/common/unpack.h"
#include "tests/support/gpg_home.h"
#include "tests/support/test_dir.h"

static struct test_dir dir;
static char home[TEST_DIR_SIZE + 16];
static struct bank_node node = {.secrets_dir = home};

#define SMALL "101 RETURNS\n9000001\n"

/* Archives that are small and have much in them: one file of 30 MiB under 20 names, and 500 empty archives. */
static const char much[] =
    "python3 - <<'END'\n"
    "import zipfile\n"
    "with zipfile.ZipFile('same.zip', 'w') as z:\n"
    "    z.writestr('x', b'6' * (30 << 20))\n"
    "data = open('same.zip', 'rb').read()\n"
    "end = data.rindex(b'PK\\5\\6')\n"
    "at = int.from_bytes(data[end + 16:end + 20], 'little')\n"
    "size = (20 * (end - at)).to_bytes(4, 'little')\n"
    "count = (20).to_bytes(2, 'little')\n"
    "data = data[:at] + 20 * data[at:end] + data[end:end + 8] + 2 * count + size + data[end + 16:]\n"
    "open('same.zip', 'wb').write(data)\n"
    "empty = b'PK\\3\\4' + bytes(26) + b'PK\\5\\6' + bytes(18)\n"
    "with zipfile.ZipFile('empty.zip', 'w') as z:\n"
    "    for i in range(500):\n"
    "        z.writestr(str(i), empty)\n"
    "END\n";

/* The bank "bank" signs, "old" has a key with SHA-1 self-signatures, and "stranger" is unknown to us. */
static const char signatures[] =
    "umask 077; make bank '' never; make stranger '' never\n"
    "o='--passphrase= --cert-digest-algo SHA1 --allow-weak-key-signatures'\n"
    "g $o --quick-gen-key 'old <old@example.com>' rsa1024 sign,encr never\n"
    "for k in bank other old; do g --export $k@ >keys/$k.pub; print $k@ | head -n 1 | tr -d '\\n' >$k.print; "
    "done\n"
    "cp keys/plain flat_ours\n"
    "e='-r plain --encrypt'\n"
    "g -u bank@ --sign $e --output signed.pgp RET.zip\n"
    "g -u bank@ --sign --output only.pgp RET.ach\n"
    "g -u bank@ --clearsign --output clear.asc RET.ach\n"
    "g $e --output nested.pgp only.pgp\n"
    "g -u bank@ -u stranger --sign $e --output both.pgp RET.ach\n"
    "g -u stranger --sign $e --output stranger.pgp RET.ach\n"
    "g -u stranger --sign --output stranger-only.pgp RET.ach\n"
    "g -u other --sign $e --output unlisted.pgp RET.ach\n"
    "g $o -u old@ --digest-algo SHA1 --sign $e --output old.pgp RET.ach\n"
    "g --store --output literal.pgp RET.ach\n"
    "sed s/9000001/9000002/ clear.asc >altered.asc\n"
    "python3 -m zipfile -c mixed.zip only.pgp RET.ach\n"
    "g -R plain --encrypt --output hidden.pgp RET.ach\n"
    "g -R acme --armor --encrypt --output hidden.asc RET.ach\n"
    "(cat RET.pgp; head -c 100 /dev/zero) >padded.pgp\n"
    "(g -z 0 $e <LARGE.ach; head -c 100 /dev/zero) >streamed.pgp\n"
    "(printf '\\357\\273\\277\\r\\n'; cat RET.asc) >marked.asc\n"
    "head -c 150 RET.pgp >cut.pgp\n"
    "python3 -c \"import zipfile; z = zipfile.ZipFile('64.zip', 'w'); zipfile.ZIP64_LIMIT = 1;"
    " z.write('RET.ach'); z.close()\"\n";

/* Several messages or archives in one file, and armor as transfers leave it. */
static const char rows_and_forms[] =
    "printf '101 OTHERS\\n9000002\\n' >2.ach\n"
    "two() { n=$1; shift; g \"$@\" <RET.ach >1.$n; g \"$@\" <2.ach >2.$n; cat 1.$n 2.$n >two.$n; }\n"
    "s='-u bank@ --sign'\n"
    "two asc $s -r plain --encrypt --armor; two pgp $s -r plain --encrypt; two clear -u bank@ --clearsign\n"
    "for a in zip zlib bzip2 none; do two $a.sig $s --compress-algo $a; done\n"
    "python3 -m zipfile -c 2.zip 2.ach; cat stored.zip 2.zip >two.zip\n"
    "(head -c -1 1.asc; printf '\\032\\357\\273\\277'; cat 2.asc) >tight.asc\n"
    "(cat 1.pgp; head -c 99 /dev/zero; cat 2.asc) >mixed.pgp\n"
    "h='$$ADD ID=X BID=Y'\n"
    "for n in asc pgp; do (echo \"$h\"; cat 1.$n; echo \"$h\"; cat 2.$n; echo '$$END') >headers.$n; done\n"
    "for c in UTF-16 UTF-16BE; do sed 's/$/\\r/' headers.asc | iconv -t $c >$c.asc; done\n"
    "iconv -t IBM037 two.asc | tr '\\045' '\\025' >ebcdic.asc\n"
    "cat 1.pgp 2.ach >tail.pgp\n"
    "(cat 1.asc; g -r plain --encrypt --armor <2.ach) >half-signed.asc\n"
    "(cat 1.asc; head -n 4 2.asc) >half.asc\n"
    "cat 1.pgp cut.pgp >half.pgp\n";

/* Keys of ours with a passphrase and without, one of somebody else, and files as banks make them. */
static int set_up(void **state)
{
    (void)state;
    hash_init();
    test_dir_make(&dir);
    (void)snprintf(home, sizeof home, "%s/h", dir.path);
    gpg_home_run(dir.path, "mkdir -m 700 h");
    gpg_home_run(home,
                 "make acme secret never; make plain '' never; make other '' never\n"
                 "umask 077; mkdir keys; echo secret >acme.pass\n"
                 "g --passphrase secret --export-secret-keys acme >keys/acme\n"
                 "g --passphrase '' --export-secret-keys plain >keys/plain\n"
                 "printf '101 RETURNS\\n9000001\\n' >RET.ach\n"
                 "for i in $(seq 20000); do printf '%094d\\n' $i; done >LARGE.ach\n"
                 "gzip -k RET.ach\n"
                 "cat RET.ach.gz RET.ach.gz >twice.gz\n"
                 "head -c 40 RET.ach.gz >cut.gz\n"
                 "cp RET.ach.gz filled.gz; head -c 900 /dev/zero >>filled.gz\n"
                 "(cat filled.gz; echo more) >behind.gz\n"
                 "mkdir out; cp RET.ach out/B.ach\n"
                 "python3 -m zipfile -c RET.zip LARGE.ach out\n"
                 "python3 -c \"import zipfile; z = zipfile.ZipFile('stored.zip', 'w'); z.write('RET.ach')\"\n"
                 "head -c 200 RET.zip >cut.zip\n"
                 "g -r plain --output RET.pgp --encrypt RET.ach\n"
                 "g -r acme --armor --output RET.asc --encrypt RET.zip\n"
                 "g -r other --output other.pgp --encrypt RET.ach\n");
    gpg_home_run(home, much);
    gpg_home_run(home, signatures);
    gpg_home_run(home, rows_and_forms);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    gpg_home_end(home);
    test_dir_remove(&dir);
    return 0;
}

static void read_file(const char *name, struct bytes *out)
{
    char path[TEST_DIR_SIZE + 64];
    (void)snprintf(path, sizeof path, "%s/%s", home, name);
    FILE *f = fopen(path, "re");
    assert_non_null(f);
    for (size_t n = 1; n > 0;) {
        uint8_t *at = bytes_extend(out, 65536);
        n = fread(at, 1, 65536, f);
        out->n -= 65536 - n;
    }
    assert_int_equal(fclose(f), 0);
}

static struct endpoint_settings endpoint;
static struct inbound_settings inbound = {.unpacks = true};

static void run(const char *name, const char *keys, struct bank_request *r, struct bytes *data)
{
    endpoint.gpg.passphrase = span_str("acme.pass");
    inbound.decrypt = span_str(keys);
    read_file(name, data);
    *r = (struct bank_request){
        .op = BANK_UNPACK, .endpoint = &endpoint, .inbound = &inbound, .data = span_bytes(data)};
    unpack(r, &node);
}

static void test_what_comes_out(void **state)
{
    static const struct {
        const char *file, *keys, *names; /* "" is one without a name. */
    } rows[] = {
        {"RET.ach", "", "()"},
        {"RET.ach.gz", "", "()"},
        {"RET.zip", "", "(LARGE.ach)(B.ach)"},
        {"stored.zip", "", "(RET.ach)"},
        {"RET.pgp", "keys", "()"},
        {"RET.asc", "keys", "(LARGE.ach)(B.ach)"},
        {"filled.gz", "", "()"},
        {"64.zip", "", "(RET.ach)"},
        {"hidden.pgp", "keys", "()"},
        {"hidden.asc", "keys", "()"},
        {"padded.pgp", "keys", "()"},
        {"marked.asc", "keys", "(LARGE.ach)(B.ach)"},
        {"RET.pgp", "flat", "()"},
        {"stranger.pgp", "keys", "()"},
    };
    struct bytes large = BYTES_NONE;
    (void)state;
    read_file("LARGE.ach", &large);
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes data = BYTES_NONE;
        struct bank_request r;
        struct bank_member m;
        struct bytes names = BYTES_NONE;
        run(rows[i].file, rows[i].keys, &r, &data);
        if (r.answer != BANK_OK) {
            fail_msg("%s: %s", rows[i].file, r.text);
        }
        struct span rest = span_bytes(&r.content);
        while (bank_member_next(&rest, &m)) {
            const struct sha256 sha256 = sha256_of(m.data);
            assert_memory_equal(&m.sha256, &sha256, sizeof sha256);
            bytes_printf(&names, "(%s)", m.name);
            assert_true(strcmp(m.name, "LARGE.ach") == 0 ? span_eq(m.data, span_bytes(&large))
                                                         : span_is(m.data, SMALL));
        }
        assert_int_equal(rest.n, 0);
        assert_true(span_is(span_bytes(&names), rows[i].names));
        bytes_release(&names);
        bytes_release(&r.content);
        bytes_release(&data);
    }
    bytes_release(&large);
}

static void test_what_hinders(void **state)
{
    static const struct {
        const char *file, *keys, *part;
    } rows[] = {
        {"cut.gz", "", "damaged or truncated"},
        {"behind.gz", "", "damaged or truncated"},
        {"cut.zip", "", "truncated"},
        {"same.zip", "", "more than 256 MiB"},
        {"empty.zip", "", "more than 100 files"},
        {"RET.pgp", "", "no 'decrypt' setting with your keys"},
        {"RET.pgp", "nowhere", "the key directory nowhere"},
        {"other.pgp", "keys", "cannot decrypt the file with the keys in keys: it is encrypted to key "},
        {"cut.pgp", "keys", "damaged or truncated"},
        {"half.pgp", "keys", "damaged or truncated"},
        {"half.asc", "keys", "damaged or truncated"},
        {"UTF-16.asc", "", "no 'decrypt' setting with your keys"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes data = BYTES_NONE;
        struct bank_request r;
        run(rows[i].file, rows[i].keys, &r, &data);
        if (r.answer != BANK_FAILED || strstr(r.text, rows[i].part) == NULL || r.content.n > 0) {
            fail_msg("%s: %s", rows[i].file, r.text);
        }
        bytes_release(&data);
    }
}

static void test_nothing_behind_the_first_message_is_lost(void **state)
{
    static const char *const files[] = {"two.asc",      "two.pgp",       "two.clear",    "two.zip.sig",
                                        "two.zlib.sig", "two.bzip2.sig", "two.none.sig", "two.zip",
                                        "tight.asc",    "mixed.pgp",     "headers.asc",  "headers.pgp",
                                        "UTF-16.asc",   "UTF-16BE.asc",  "ebcdic.asc",   "tail.pgp"};
    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        struct bytes data = BYTES_NONE, found = BYTES_NONE;
        struct bank_request r;
        struct bank_member m;
        run(files[i], "keys", &r, &data);
        for (struct span rest = span_bytes(&r.content); bank_member_next(&rest, &m);) {
            bytes_printf(&found, "(" SPAN_FMT ")", SPAN_ARG(m.data));
        }
        if (!span_is(span_bytes(&found), "(" SMALL ")(101 OTHERS\n9000002\n)")) {
            fail_msg("%s: %s " SPAN_FMT, files[i], r.text, SPAN_ARG(span_bytes(&found)));
        }
        bytes_release(&found);
        bytes_release(&r.content);
        bytes_release(&data);
    }
}

static void test_an_archive_needs_its_setting(void **state)
{
    static const char *const files[] = {"RET.zip", "RET.ach.gz", "RET.asc"};
    (void)state;
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        struct bytes data = BYTES_NONE;
        struct bank_request r;
        bool is_encrypted = i == 2; /* An archive inside a message is always opened. */
        inbound.unpacks = false;
        run(files[i], "keys", &r, &data);
        inbound.unpacks = true;
        assert_int_equal(r.answer, is_encrypted ? BANK_OK : BANK_FAILED);
        assert_true(is_encrypted || strstr(r.text, "lacks 'unpack: true'") != NULL);
        bytes_release(&r.content);
        bytes_release(&data);
    }
}

static void test_padding_behind_partial_lengths(void **state)
{
    struct bytes data = BYTES_NONE, large = BYTES_NONE;
    struct bank_request r;
    struct bank_member m;
    (void)state;
    read_file("LARGE.ach", &large);
    run("streamed.pgp", "keys", &r, &data);
    struct span rest = span_bytes(&r.content);
    assert_true(bank_member_next(&rest, &m));
    assert_true(span_eq(m.data, span_bytes(&large)));
    bytes_release(&r.content);
    bytes_release(&data);
    bytes_release(&large);
}

static void test_signed_by(void **state)
{
    static const struct {
        const char *file, *signer;
        bool is_legacy;
        const char *part; /* Of the refusal; NULL: the file is taken. */
    } rows[] = {
        {"signed.pgp", "bank.print", false, NULL},
        {"only.pgp", "bank.print", false, NULL},
        {"clear.asc", "bank.print", false, NULL},
        {"nested.pgp", "bank.print", false, NULL},
        {"both.pgp", "bank.print", false, NULL},
        {"RET.ach", "bank.print", false, "is not signed"},
        {"RET.pgp", "bank.print", false, "is not signed"},
        {"literal.pgp", "bank.print", false, "is not signed"},
        {"mixed.zip", "bank.print", false, "is not signed"},
        {"half-signed.asc", "bank.print", false, "is not signed"},
        {"tail.pgp", "bank.print", false, "is not signed"},
        {"two.asc", "bank.print", false, NULL},
        {"two.none.sig", "bank.print", false, NULL},
        {"stranger.pgp", "bank.print", false, "is not in the decrypt directory"},
        {"stranger-only.pgp", "bank.print", false, "is not in the decrypt directory"},
        {"unlisted.pgp", "bank.print", false, "is not in signed_by"},
        {"altered.asc", "bank.print", false, "may have been altered"},
        {"old.pgp", "old.print", true, NULL},
        {"old.pgp", "old.print", false, "SHA-1"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct bytes data = BYTES_NONE, print = BYTES_NONE;
        struct bank_request r;
        read_file(rows[i].signer, &print);
        struct span signer = span_bytes(&print);
        inbound = (struct inbound_settings){
            .signed_by = &signer, .signed_by_count = 1, .has_legacy_keys = rows[i].is_legacy};
        run(rows[i].file, "keys", &r, &data);
        inbound = (struct inbound_settings){.unpacks = true};
        bool is_right = rows[i].part == NULL ? r.answer == BANK_OK && r.content.n > 0
                                             : r.answer == BANK_FAILED && r.content.n == 0 &&
                                                   strstr(r.text, rows[i].part) != NULL;
        if (!is_right) {
            fail_msg("%s: %s", rows[i].file, r.text);
        }
        bytes_release(&r.content);
        bytes_release(&data);
        bytes_release(&print);
    }
}

/* GnuPG reads what is encrypted to a legacy key, and finds the cipher and the file name. */
static void test_encrypting_to_a_legacy_key(void **state)
{
    struct bytes print = BYTES_NONE;
    char path[TEST_DIR_SIZE + 64];
    (void)state;
    read_file("old.print", &print);
    struct span old = span_bytes(&print);
    struct endpoint_settings e = {
        .gpg = {.encrypt_to = &old, .encrypt_to_count = 1, .keys = span_str("keys")}};
    struct bank_request r = {
        .op = BANK_ENCRYPT, .endpoint = &e, .name = "PAY.ach.pgp", .is_named = true, .data = span_str(SMALL)};
    gpg_encrypt(&r, &node);
    assert_int_equal(r.answer, BANK_FAILED);
    assert_non_null(strstr(r.text, "SHA-1"));
    assert_non_null(strstr(r.text, "legacy_keys: true"));
    e.gpg.has_legacy_keys = true;
    e.gpg.cipher = GPG_3DES;
    gpg_encrypt(&r, &node);
    assert_int_equal(r.answer, BANK_OK);
    (void)snprintf(path, sizeof path, "%s/sent.pgp", home);
    FILE *f = fopen(path, "we");
    assert_non_null(f);
    assert_int_equal(fwrite(r.content.p, 1, r.content.n, f), r.content.n);
    assert_int_equal(fclose(f), 0);
    gpg_home_run(home, "g --status-file status --decrypt sent.pgp | cmp - RET.ach\n"
                       "grep -q 'DECRYPTION_INFO 2 2' status\n"
                       "grep -q 'PLAINTEXT .* PAY.ach$' status\n");
    bytes_release(&r.content);
    bytes_release(&print);
}

/* An archive may have more than files for us, and these are no reason to refuse it. */
static void test_what_is_encrypted(void **state)
{
    static const struct {
        const char *text;
        bool is_message;
    } rows[] = {
        {"\205\002\014\003 for a key, as gpg has it", true},
        {"\301\300\114\003 for a key, as others have it", true},
        {"-----BEGIN PGP MESSAGE-----", true},
        {"-----BEGIN PGP PUBLIC KEY BLOCK-----", false},
        {"101 091000019 1221052782611231305A", false},
        {"\357\273\277File Name: with a byte order mark", false},
        {"\303\211tat du fichier: accept\303\251", false},
        {"\301\303\310\100\331\305\327\326\331\343 is ACH REPORT in EBCDIC", false},
        {"\211PNG, a letterhead with all its parts", false},
        {"\320\317\021\340 a spreadsheet as they were", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        if ((wrapping_of(span_str(rows[i].text)) != WRAPPING_NONE) != rows[i].is_message) {
            fail_msg("%s", rows[i].text);
        }
    }
}

/* Each byte of an archive is wrong once: nothing but words comes of it, or what was there. */
static void test_any_damage(void **state)
{
    struct bytes data = BYTES_NONE;
    static const struct endpoint_settings e;
    (void)state;
    read_file("stored.zip", &data);
    for (size_t i = 0; i < data.n; i++) {
        struct bank_request r = {.op = BANK_UNPACK, .endpoint = &e, .data = span_bytes(&data)};
        data.p[i] ^= 0xff;
        unpack(&r, &node);
        data.p[i] ^= 0xff;
        assert_true(r.answer == BANK_OK || (r.answer == BANK_FAILED && r.text[0] != '\0'));
        bytes_release(&r.content);
    }
    bytes_release(&data);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_comes_out),
        cmocka_unit_test(test_what_hinders),
        cmocka_unit_test(test_nothing_behind_the_first_message_is_lost),
        cmocka_unit_test(test_an_archive_needs_its_setting),
        cmocka_unit_test(test_padding_behind_partial_lengths),
        cmocka_unit_test(test_signed_by),
        cmocka_unit_test(test_encrypting_to_a_legacy_key),
        cmocka_unit_test(test_what_is_encrypted),
        cmocka_unit_test(test_any_damage),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
