/* SPDX-License-Identifier: Apache-2.0 */
/* The sandbox in which restic runs. Needs root. */
#include "runtime/restic/restic_sandbox.h"

#include "base/base.h"
#include "runtime/common/internal.h"

#include <fcntl.h>
#include <poll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    HOLD_MS = 300,
};

static void it_starts_although_another_child_has_inherited_a_file_of_its_root(void **state)
{
    struct restic_sandbox box;
    struct err err;
    int output[2], status;
    (void)state;
    if (geteuid() != 0)
        skip();
    restic_sandbox_init(&box);
    restic_sandbox_mount(&box, "/bin/true", "/bin/true", RESTIC_MOUNT_EXECUTE);
    restic_sandbox_write(&box, "/tmp/file", "");
    int fd = openat(box.root_fd, "tmp/file", O_WRONLY);
    assert_true(fd >= 0);
    pid_t holder = fork();
    if (holder == 0)
        _exit(poll(NULL, 0, HOLD_MS));
    close(fd);
    assert_int_equal(pipe(output), 0);
    pid_t pid =
        restic_sandbox_start(&box, &(struct runtime){0}, "test", (char *const[]){"/bin/true", NULL},
                             (const int[]){output[0], output[1], output[1]}, &err);
    assert_true(pid > 0);
    assert_int_equal(waitpid(holder, NULL, 0), holder);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    restic_sandbox_release(&box);
    close(output[0]);
    close(output[1]);
    assert_int_equal(status, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_starts_although_another_child_has_inherited_a_file_of_its_root),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
