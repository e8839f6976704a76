/* SPDX-License-Identifier: Apache-2.0 */
/* What an output file may replace. */
#include "base/base.h"
#include "base/fs/file.h"
#include "cli/text/part_file.h"

#include <glob.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

static char directory[] = "/tmp/part-file-XXXXXX";

static int setup(void **state)
{
    (void)state;
    return mkdtemp(directory) ? chdir(directory) : -1;
}

static int teardown(void **state)
{
    (void)state;
    return file_remove_tree(directory, NULL);
}

static void force_replaces_a_regular_file(void **state)
{
    struct part_file file;
    struct err err;
    struct stat st;
    (void)state;
    assert_int_equal(file_write("old", "text", 4, 0600, &err), 0);
    assert_int_equal(part_file_begin(&file, "old", false, &err), ERR_EXISTS);
    assert_int_equal(part_file_begin(&file, "old", true, &err), 0);
    assert_int_equal(part_file_end(&file, 0, &err), 0);
    assert_int_equal(stat("old", &st), 0);
    assert_int_equal(st.st_size, 0);
}

static void force_does_not_replace_a_device_pipe_directory_or_descriptor(void **state)
{
    const char *const paths[] = {"device", "pipe", "directory", "descriptor"};
    struct part_file file;
    struct err err;
    (void)state;
    assert_int_equal(symlink("/dev/null", "device"), 0);
    assert_int_equal(mkfifo("pipe", 0600), 0);
    assert_int_equal(mkdir("directory", 0700), 0);
    assert_int_equal(symlink("/proc/self/exe", "descriptor"), 0);
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        assert_int_equal(part_file_begin(&file, paths[i], true, &err), ERR_INVALID);
}

/* Returns the wait status of a process that gets the signal @number while it writes "cut". */
static int signal_writer(int number, sighandler_t disposition)
{
    struct part_file file;
    int status;
    const pid_t pid = fork();
    if (pid == 0) {
        signal(number, disposition);
        _exit(part_file_begin(&file, "cut", false, NULL) < 0 || raise(number) != 0 ||
              part_file_end(&file, 0, NULL) < 0);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return status;
}

static void a_signal_leaves_nothing_behind_unless_it_is_ignored(void **state)
{
    const int numbers[] = {SIGINT, SIGTERM, SIGHUP};
    glob_t found;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(numbers); i++) {
        const int status = signal_writer(numbers[i], SIG_DFL);
        assert_true(WIFSIGNALED(status) && WTERMSIG(status) == numbers[i]);
        assert_int_equal(glob("cut*", 0, NULL, &found), GLOB_NOMATCH);
    }
    assert_int_equal(signal_writer(SIGHUP, SIG_IGN), 0);
    assert_true(file_exists("cut"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(force_replaces_a_regular_file),
        cmocka_unit_test(force_does_not_replace_a_device_pipe_directory_or_descriptor),
        cmocka_unit_test(a_signal_leaves_nothing_behind_unless_it_is_ignored),
    };
    return cmocka_run_group_tests(tests, setup, teardown);
}
