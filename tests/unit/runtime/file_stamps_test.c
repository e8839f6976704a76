/* SPDX-License-Identifier: Apache-2.0 */
/* When two copies of a directory may be compared by the sizes and times of their files. */
#include "runtime/common/file_stamps.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    LATER_MS = 60000,
};

static char top[64];
static struct file_stamps before;

/* In place, and always with the same modification time. */
static void put(const char *path, const char *text)
{
    const struct timespec times[] = {{.tv_sec = 1000}, {.tv_sec = 1000}};
    cleanup_close int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    struct stat old = {0}, st = {0};
    assert_int_equal(fstat(fd, &old), 0);
    assert_int_equal(fd_write_all(fd, text, strlen(text)), 0);
    do /* until the file system's clock has ticked */
        assert_true(futimens(fd, times) == 0 && fstat(fd, &st) == 0);
    while (st.st_ctim.tv_nsec == old.st_ctim.tv_nsec && st.st_ctim.tv_sec == old.st_ctim.tv_sec);
}

static bool agrees(void)
{
    struct file_stamps now;
    file_stamps_read(top, clock_wall_ms() + LATER_MS, &now);
    bool agree = file_stamps_agree(&before, &now);
    free(now.files);
    return agree;
}

static int setup(void **state)
{
    (void)state;
    str_fill(top, sizeof(top), "/tmp/file-stamps-XXXXXX");
    assert_true(mkdtemp(top) && chdir(top) == 0);
    assert_true(mkdir("current", 0700) == 0 && mkdir("next", 0700) == 0);
    put("current/f", "old");
    put("next/f", "new");
    file_stamps_read(top, clock_wall_ms() + LATER_MS, &before);
    return 0;
}

static int teardown(void **state)
{
    struct err err;
    (void)state;
    free(steal(&before.files));
    return chdir("/") < 0 ? -1 : file_remove_tree(top, &err);
}

static void changes_that_a_copy_shows_agree(void **state)
{
    (void)state;
    assert_true(agrees());
    put("current/f", "longer");
    put("another", "new");
    assert_int_equal(unlink("next/f"), 0);
    assert_true(agrees());
}

static void a_change_that_keeps_size_and_time_disagrees(void **state)
{
    (void)state;
    put("current/f", "new");
    assert_false(agrees());
}

static void a_renamed_directory_with_similar_files_disagrees(void **state)
{
    (void)state;
    assert_true(rename("current", "previous") == 0 && rename("next", "current") == 0);
    assert_false(agrees());
}

static void a_file_that_had_just_changed_is_not_trusted(void **state)
{
    (void)state;
    free(before.files);
    file_stamps_read(top, clock_wall_ms() - LATER_MS, &before);
    assert_false(agrees());
    assert_false(file_stamps_agree(&before, &before));
}

static void a_directory_that_cannot_be_read_disagrees(void **state)
{
    (void)state;
    free(before.files);
    file_stamps_read("missing", clock_wall_ms(), &before);
    assert_false(agrees());
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(changes_that_a_copy_shows_agree),
        TEST(a_change_that_keeps_size_and_time_disagrees),
        TEST(a_renamed_directory_with_similar_files_disagrees),
        TEST(a_file_that_had_just_changed_is_not_trusted),
        TEST(a_directory_that_cannot_be_read_disagrees),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
