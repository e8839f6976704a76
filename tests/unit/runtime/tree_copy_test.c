/* SPDX-License-Identifier: Apache-2.0 */
/* Copies of sparse files, within a file system and to another one. */
#include "runtime/common/tree_copy.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    MIB = 1 << 20,
    FILE_BYTES = 64 * MIB,
    DATA_AT = 20 * MIB + 1,
    DATA_BYTES = 2 * MIB + 3, /* more than one chunk */
};

static void check_copy(char *target)
{
    char source[] = "/var/tmp/wherry-sparse-XXXXXX";
    cleanup_free char *expected = mem_alloc(FILE_BYTES, 1);
    cleanup_free char *got = mem_alloc(FILE_BYTES + 1, 1);
    struct stat st;
    struct err err;
    assert_non_null(mkdtemp(source));
    assert_non_null(mkdtemp(target));
    cleanup_close int from = open(source, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int to = open(target, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int file = openat(from, "disk", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    random_bytes(expected + DATA_AT, DATA_BYTES);
    assert_int_equal(pwrite(file, expected + DATA_AT, DATA_BYTES, DATA_AT), DATA_BYTES);
    assert_int_equal(ftruncate(file, FILE_BYTES), 0);

    assert_int_equal(tree_copy(from, to, &err), 0);
    cleanup_close int copy = openat(to, "disk", O_RDONLY | O_CLOEXEC);
    assert_int_equal(fstat(copy, &st), 0);
    assert_int_equal(read(copy, got, FILE_BYTES + 1), FILE_BYTES);
    file_remove_tree(source, NULL);
    file_remove_tree(target, NULL);
    assert_int_equal(memcmp(got, expected, FILE_BYTES), 0);
    assert_in_range(st.st_blocks * 512, DATA_BYTES, 8 * MIB);
}

static void holes_stay_holes_within_a_file_system(void **state)
{
    (void)state;
    check_copy((char[]){"/var/tmp/wherry-sparse-XXXXXX"});
}

static void holes_stay_holes_on_another_file_system(void **state)
{
    (void)state;
    check_copy((char[]){"/dev/shm/wherry-sparse-XXXXXX"});
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(holes_stay_holes_within_a_file_system),
        cmocka_unit_test(holes_stay_holes_on_another_file_system),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
