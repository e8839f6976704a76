/* SPDX-License-Identifier: Apache-2.0 */
/*
 * exec_sync - run a command in a container and collect its output, as probes and hooks need it.
 *
 * The command has the container's user, environment and working directory, and no input. It is over
 * when its own process exits: what it left in the background runs on, with closed output. Blocking;
 * any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_EXEC_SYNC_H
#define WHERRY_RUNTIME_CRI_STREAM_EXEC_SYNC_H

#include "base/buf.h"

#include <stdint.h>

struct err;
struct runtime;

enum {
    /* Of each stream. Both together must fit in the 16 MiB that a kubelet accepts as a response. */
    EXEC_SYNC_OUTPUT_MAX = (8 << 20) - 4096,
};

struct exec_sync_result {
    struct buf out, errors; /* what is beyond EXEC_SYNC_OUTPUT_MAX is dropped */
    int exit_code;
};

void exec_sync_result_release(struct exec_sync_result *result);

/* Run @argv in container @id of the core. After @timeout_ms (0: no limit) it is killed with its
 * children, and ERR_TIMEOUT is returned; likewise ERR_CANCELED once @cancel_fd is readable.
 * ERR_FAILED if the program cannot be executed. An exit code other than 0 is not an error. */
int exec_sync(struct runtime *rt, const char *id, const char *const *argv, int64_t timeout_ms,
              int cancel_fd, struct exec_sync_result *ret, struct err *err);

#endif
