/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/child.h"

#include "base/base.h"
#include "base/clock.h"
#include "base/file.h"
#include "runtime/common/process.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    LOOK_MS = 100,
    ENDING_MS = 5, /* between looks once it has closed its output */
    PIPE_BYTES = 64 << 10,
};

/* One read takes all that a pipe holds. False at its end. */
static bool take_output(int fd, struct buf *out)
{
    ssize_t n = read(fd, buf_reserve(out, PIPE_BYTES), PIPE_BYTES);
    if (n > 0 && out->len < CHILD_OUTPUT_MAX)
        out->len += (size_t)n;
    out->data[out->len] = '\0';
    return n != 0;
}

static int wait_end(pid_t pid, int fd, int64_t timeout_ms, const atomic_bool *cancel,
                    struct buf *out, struct err *err)
{
    int64_t deadline_ms = clock_boot_ms() + timeout_ms;
    struct pollfd output = {.fd = fd, .events = POLLIN};
    int status = 0;
    while (waitpid(pid, &status, WNOHANG) == 0) {
        bool late = clock_boot_ms() > deadline_ms;
        if (late || (cancel && *cancel)) {
            kill(-pid, SIGKILL);
            TEMP_FAILURE_RETRY(waitpid(pid, NULL, 0));
            return late ? err_set(err, ERR_TIMEOUT, "it took more than %" PRId64 " s",
                                  timeout_ms / 1000)
                        : err_set(err, ERR_CANCELED, "canceled");
        }
        if (poll(&output, 1, output.fd < 0 ? ENDING_MS : LOOK_MS) > 0 && !take_output(fd, out))
            output.fd = -1;
    }
    take_output(fd, out);
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

int child_run(const char *const *argv, const char *input, int64_t timeout_ms,
              const atomic_bool *cancel, struct buf *out, struct err *err)
{
    int ends[2];
    cleanup_close int input_fd = memfd_create("wherry-input", MFD_CLOEXEC);
    if (input_fd < 0 || fd_write_all(input_fd, input, strlen(input)) < 0 ||
        pipe2(ends, O_CLOEXEC) < 0)
        return err_errno(err, errno, "start %s", argv[0]);
    cleanup_close int output_fd = ends[0];
    fcntl(output_fd, F_SETFL, O_NONBLOCK);
    struct process process = {.argv = argv, .out_fd = ends[1], .keep_fds = &input_fd, .keep_n = 1};
    pid_t pid = process_start(&process, 0, err);
    close(ends[1]);
    if (pid < 0)
        return pid;
    /* A thread that began late has the raised priority of the loop, and passes it on. */
    if (getpriority(PRIO_PROCESS, (id_t)pid) < 0)
        setpriority(PRIO_PGRP, (id_t)pid, 0);
    return wait_end(pid, output_fd, timeout_ms, cancel, out, err);
}
