/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/child.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/os/process.h"

#include <errno.h>
#include <sys/mman.h>

int child_run(const char *const *argv, const char *input, int64_t timeout_ms,
              const atomic_bool *cancel, struct buf *out, struct buf *errors, struct err *err)
{
    cleanup_close int input_fd = memfd_create("wherry-input", MFD_CLOEXEC);
    if (input_fd < 0 || fd_write_all(input_fd, input, strlen(input)) < 0)
        return err_errno(err, errno, "start %s", argv[0]);
    /* A thread that began late has the raised priority of the loop, and would pass it on. */
    struct process process = {
        .argv = argv, .normal_priority = true, .keep_fds = &input_fd, .keep_n = 1};
    struct process_io io = {.out = out, .errors = errors, .max_bytes = CHILD_OUTPUT_MAX};
    struct process_limits limits = {.timeout_ms = timeout_ms, .cancel = cancel, .kill_group = true};
    buf_puts(out, "");
    buf_puts(errors, "");
    int rv = process_communicate(&process, &io, &limits, err);
    if (rv == ERR_TIMEOUT)
        return err_set(err, ERR_TIMEOUT, "timed out after %" PRId64 " s", timeout_ms / 1000);
    return rv;
}
