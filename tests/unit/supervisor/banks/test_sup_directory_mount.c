/* Mounts that see what others do late, or rename in two steps. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <fcntl.h>
#include <string.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "supervisor/banks/directory/directory_mount.h"

static const char mountinfo[] =
    "22 1 254:1 / / rw,relatime shared:1 - ext4 /dev/vda1 rw\n"
    "40 22 0:52 / /srv/a rw,relatime shared:2 master:1 - nfs4 bank:/a rw,vers=4.2,hard,proto=tcp\n"
    "41 22 0:53 / /srv/b rw,relatime - nfs4 bank:/b rw,vers=4.2,hard,lookupcache=pos,proto=tcp\n"
    "42 22 0:54 / /srv/c rw,relatime - nfs bank:/c rw,vers=3,lookupcache=none\n"
    "43 22 0:55 / /srv/d rw,relatime - nfs bank:/d rw,noac,vers=3\n"
    "44 22 0:56 / /srv/with\\040blank rw,relatime - fuse.s3fs s3fs rw,user_id=0\n"
    "45 22 0:5 / /srv/e rw - fuse.sshfs bank:/ rw\n"
    "46 22 0:57 / /srv/f rw";

static void test_mounts(void **state)
{
    (void)state;
    static const struct {
        unsigned major, minor;
        enum bank_class most;
        const char *why; /* "": nothing is said. */
    } rows[] = {
        {254, 1, BANK_CLASS_FULL, ""}, {0, 52, BANK_CLASS_FULL, "lookupcache=positive"},
        {0, 53, BANK_CLASS_FULL, ""},  {0, 54, BANK_CLASS_FULL, ""},
        {0, 55, BANK_CLASS_FULL, ""},  {0, 56, BANK_CLASS_HOLD, "a rename is a copy"},
        {0, 5, BANK_CLASS_FULL, ""},   {0, 57, BANK_CLASS_FULL, ""}, /* A line that was cut off. */
        {0, 99, BANK_CLASS_FULL, ""},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct directory_mount m =
            directory_mount_judge(span_str(mountinfo), makedev(rows[i].major, rows[i].minor));
        assert_int_equal(m.most, rows[i].most);
        assert_int_equal(m.why[0] == '\0', rows[i].why[0] == '\0');
        assert_non_null(strstr(m.why, rows[i].why));
    }
}

static void test_this_machine(void **state)
{
    (void)state;
    int fd = open("/proc", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_true(fd >= 0);
    struct directory_mount m = directory_mount_of(fd);
    assert_int_equal(m.most, BANK_CLASS_FULL);
    assert_string_equal(m.why, "");
    (void)close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_mounts),
        cmocka_unit_test(test_this_machine),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
