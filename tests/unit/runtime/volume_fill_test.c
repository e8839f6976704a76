/* SPDX-License-Identifier: Apache-2.0 */
/* Filling a volume from an image, while other containers use it and after a crash. */
#include "runtime/container/volume_fill.h"

#include "base/base.h"
#include "base/file.h"

#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cmocka.h>

static char top[64], volume[96];
static int top_fd, image_fd;

static void touch(const char *path)
{
    cleanup_close int fd = openat(top_fd, path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    assert_true(fd >= 0);
}

static bool exists(int dir, const char *path)
{
    return faccessat(dir, path, F_OK, 0) == 0;
}

static int setup(void **state)
{
    (void)state;
    str_fill(top, sizeof(top), "/var/tmp/wherry-fill-XXXXXX");
    assert_non_null(mkdtemp(top));
    top_fd = open(top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const char *const folders[] = {"image", "image/empty", "image/data", "image/data/sub", "v"};
    for (size_t i = 0; i < ARRAY_SIZE(folders); i++)
        assert_int_equal(mkdirat(top_fd, folders[i], 0750), 0);
    assert_int_equal(fchmodat(top_fd, "v", 0700, 0), 0);
    touch("image/data/one");
    touch("image/data/sub/two");
    image_fd = openat(top_fd, "image", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    snprintf(volume, sizeof(volume), "%s/v", top);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    close(image_fd);
    close(top_fd);
    return file_remove_tree(top, NULL);
}

static void whoever_has_the_volume_open_sees_the_copy(void **state)
{
    struct err err;
    struct stat st;
    (void)state;
    cleanup_close int mounted = open(volume, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(volume_fill(image_fd, "/empty", volume, &err), 0);
    assert_int_equal(volume_fill(image_fd, "/data", volume, &err), 0);
    assert_true(exists(mounted, "one") && exists(mounted, "sub/two"));
    assert_int_equal(fstat(mounted, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0750);
    assert_false(exists(top_fd, ".fill-v"));
}

static void *start_container(void *arg)
{
    struct err err;
    *(bool *)arg = volume_fill(image_fd, "/data", volume, &err) == 0 && exists(top_fd, "v/one") &&
                   exists(top_fd, "v/sub/two");
    return NULL;
}

static void parallel_starts_all_get_a_whole_copy(void **state)
{
    pthread_t threads[8];
    bool whole[ARRAY_SIZE(threads)];
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        assert_int_equal(pthread_create(&threads[i], NULL, start_container, &whole[i]), 0);
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        pthread_join(threads[i], NULL);
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        assert_true(whole[i]);
}

static void an_interrupted_move_is_finished_without_overwriting(void **state)
{
    struct err err;
    (void)state;
    if (setxattr(volume, "trusted.wherry.filling", "", 0, 0) < 0)
        skip(); /* not root */
    assert_int_equal(mkdirat(top_fd, ".fill-v", 0750), 0);
    assert_int_equal(mkdirat(top_fd, "v/written", 0750), 0);
    touch(".fill-v/rest");
    touch(".fill-v/written");
    assert_int_equal(volume_fill(image_fd, "/data", volume, &err), 0);
    assert_true(exists(top_fd, "v/rest") && exists(top_fd, "v/written/"));
    assert_false(exists(top_fd, ".fill-v"));
    assert_true(getxattr(volume, "trusted.wherry.filling", NULL, 0) < 0);
}

static void a_partial_copy_is_discarded(void **state)
{
    struct err err;
    (void)state;
    assert_int_equal(mkdirat(top_fd, ".fill-v", 0700), 0);
    touch(".fill-v/partial");
    assert_int_equal(volume_fill(image_fd, "/data", volume, &err), 0);
    assert_true(exists(top_fd, "v/one"));
    assert_false(exists(top_fd, "v/partial"));
}

static void an_interrupted_move_is_finished_without_the_image(void **state)
{
    struct err err;
    (void)state;
    if (setxattr(volume, "trusted.wherry.filling", "", 0, 0) < 0)
        skip(); /* not root */
    assert_int_equal(mkdirat(top_fd, ".fill-v", 0750), 0);
    touch("v/first");
    touch(".fill-v/rest");
    assert_int_equal(volume_fill_finish(volume, &err), 0);
    assert_true(exists(top_fd, "v/first") && exists(top_fd, "v/rest"));
    assert_false(exists(top_fd, ".fill-v"));
}

static void finishing_deletes_a_partial_copy_instead_of_using_it(void **state)
{
    struct err err;
    (void)state;
    assert_int_equal(mkdirat(top_fd, ".fill-v", 0700), 0);
    touch(".fill-v/partial");
    assert_int_equal(volume_fill_finish(volume, &err), 0);
    assert_false(exists(top_fd, "v/partial") || exists(top_fd, ".fill-v"));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(whoever_has_the_volume_open_sees_the_copy),
        TEST(parallel_starts_all_get_a_whole_copy),
        TEST(an_interrupted_move_is_finished_without_overwriting),
        TEST(a_partial_copy_is_discarded),
        TEST(an_interrupted_move_is_finished_without_the_image),
        TEST(finishing_deletes_a_partial_copy_instead_of_using_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
