/* SPDX-License-Identifier: Apache-2.0 */
/* Filling a volume from an image, while other containers use it and after a crash. */
#include "runtime/container/mounts/volume_fill.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "tests/unit/obstacle.h"

#include <fcntl.h>
#include <glob.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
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
    umount2(volume, MNT_DETACH);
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

/* As driver_opts do it. */
static void mount_volume(void)
{
    if (mount(volume, volume, NULL, MS_BIND, NULL) < 0)
        skip(); /* not root */
}

/* The kernel kills a fill when it writes the second half of a large file. */
static void crash_while_copying(void)
{
    static char data[8192];
    struct err err;
    int status;
    cleanup_free char *large = str_printf("%s/image/data/large", top);
    assert_int_equal(file_write_fast(large, data, sizeof(data), 0644, &err), 0);
    pid_t pid = fork();
    if (pid == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        setrlimit(RLIMIT_FSIZE, &(struct rlimit){sizeof(data) / 2, sizeof(data) / 2});
        signal(SIGXFSZ, SIG_DFL);
        _exit(volume_fill(image_fd, "/data", volume, &err) < 0);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    if (!WIFSIGNALED(status))
        skip(); /* the file system shares blocks instead of writing them */
}

static size_t count_staged(void)
{
    cleanup_free char *pattern = str_printf("%s/.wherry*", volume);
    glob_t found = {0};
    size_t n = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    globfree(&found);
    return n;
}

static void a_mounted_volume_is_filled_again_after_a_crash(void **state)
{
    struct err err;
    struct stat st;
    (void)state;
    mount_volume();
    crash_while_copying();
    assert_int_equal(volume_fill(image_fd, "/data", volume, &err), 0);
    assert_true(exists(top_fd, "v/one") && exists(top_fd, "v/sub/two"));
    assert_int_equal(fstatat(top_fd, "v/large", &st, 0), 0);
    assert_int_equal(st.st_size, 8192);
    assert_int_equal(stat(volume, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0750);
    assert_int_equal(count_staged(), 0);
}

static void files_put_into_a_mounted_volume_after_a_crash_are_left_alone(void **state)
{
    struct err err;
    (void)state;
    mount_volume();
    crash_while_copying();
    touch("v/mine");
    assert_int_equal(volume_fill(image_fd, "/data", volume, &err), 0);
    assert_true(exists(top_fd, "v/mine"));
    assert_false(exists(top_fd, "v/large"));
    assert_int_equal(count_staged(), 0);
}

static void an_interrupted_move_inside_a_mounted_volume_is_finished(void **state)
{
    struct err err;
    (void)state;
    mount_volume();
    cleanup_free char *journal = str_printf("%s/.journal-v", top);
    assert_int_equal(file_write_fast(journal, ".wherry-fill-1", 15, 0600, &err), 0);
    assert_int_equal(mkdirat(top_fd, "v/.wherry-fill-1", 0750), 0);
    touch("v/first");
    touch("v/.wherry-fill-1/rest");
    assert_int_equal(volume_fill(image_fd, "/data", volume, &err), 0);
    assert_true(exists(top_fd, "v/first") && exists(top_fd, "v/rest"));
    assert_int_equal(count_staged(), 0);
}

static void parallel_starts_on_a_mounted_volume_all_get_a_whole_copy(void **state)
{
    mount_volume();
    parallel_starts_all_get_a_whole_copy(state);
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
        TEST(a_mounted_volume_is_filled_again_after_a_crash),
        TEST(files_put_into_a_mounted_volume_after_a_crash_are_left_alone),
        TEST(an_interrupted_move_inside_a_mounted_volume_is_finished),
        TEST(parallel_starts_on_a_mounted_volume_all_get_a_whole_copy),
    };
    if (obstacle_reported())
        return 0;
    if (unshare(CLONE_NEWNS) == 0) /* a failed case must leave no mount behind */
        mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
