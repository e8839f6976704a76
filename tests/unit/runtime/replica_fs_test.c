/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/drbd/drbd_copy_fs.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

#define MKFS "/usr/sbin/mkfs.xfs"

/* The real program does the work, behind a script that refuses what version 5.13 does not know. */
static void an_old_xfsprogs_creates_the_file_system(void **state)
{
    static const char script[] = "#!/bin/sh\n"
                                 "case $* in *nrext64=* | *exchange=* | *parent=*) exit 1 ;; esac\n"
                                 "exec " MKFS " \"$@\"\n";
    char dir[] = "/tmp/wherry-xfs-XXXXXX", magic[5] = "";
    struct err err;
    (void)state;
    if (!file_exists(MKFS))
        skip();
    assert_non_null(mkdtemp(dir));
    cleanup_free char *program = str_printf("%s/mkfs.xfs", dir);
    cleanup_free char *image = str_printf("%s/image", dir);
    cleanup_close int fd = open(image, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(ftruncate(fd, 320 << 20), 0);
    assert_int_equal(file_write_fast(program, script, strlen(script), 0700, &err), 0);
    setenv("PATH", dir, 1);
    const int rv = drbd_copy_fs_format(image, &err);
    file_remove_tree(dir, NULL);
    assert_int_equal(rv, 0);
    assert_int_equal(pread(fd, magic, 4, 0), 4);
    assert_string_equal(magic, "XFSB");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_old_xfsprogs_creates_the_file_system),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
