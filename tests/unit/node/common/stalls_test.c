/* SPDX-License-Identifier: Apache-2.0 */
/* An interrupted sleep counts as a stall, so the end of a worker's child must not interrupt it. */
#include "node/common/stalls.h"

#include "base/base.h"
#include "base/os/thread.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

#include <cmocka.h>

static int done_fd;

static void *run_a_child(void *arg)
{
    usleep(50000); /* until the loop's thread sleeps */
    pid_t pid = fork();
    if (pid == 0)
        _exit(0);
    check(waitpid(pid, NULL, 0) == pid);
    usleep(50000);
    check(eventfd_write(done_fd, 1) == 0);
    return arg;
}

static void the_end_of_a_child_does_not_wake_the_loop(void **state)
{
    (void)state;
    uv_loop_t loop;
    assert_int_equal(uv_loop_init(&loop), 0);
    struct stalls *stalls = stalls_new(&loop);
    cleanup_close int poll_fd = epoll_create1(EPOLL_CLOEXEC);
    struct epoll_event event = {.events = EPOLLIN};
    done_fd = eventfd(0, EFD_CLOEXEC);
    assert_int_equal(epoll_ctl(poll_fd, EPOLL_CTL_ADD, done_fd, &event), 0);
    assert_true(thread_start(run_a_child, NULL));
    assert_int_equal(epoll_wait(poll_fd, &event, 1, -1), 1);
    stalls_free(stalls);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_end_of_a_child_does_not_wake_the_loop),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
