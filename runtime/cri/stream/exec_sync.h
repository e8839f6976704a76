/* SPDX-License-Identifier: Apache-2.0 */
/*
 * exec_sync - run a command in a container and collect its output, as probes and hooks need it.
 *
 * The command has the container's user, environment and working directory, and no input. The
 * command is finished when its own process exits. Any background processes that it started keep
 * running, but their output is closed. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_STREAM_EXEC_SYNC_H
#define WHERRY_RUNTIME_CRI_STREAM_EXEC_SYNC_H

#include "base/buf.h"

#include <stdint.h>

struct err;
struct runtime;

enum {
    /* The limit for each of stdout and stderr. Both together must fit in the 16 MiB that a kubelet
     * accepts as a response. */
    EXEC_SYNC_OUTPUT_MAX = (8 << 20) - 4096,
};

struct exec_sync_result {
    struct buf out, errors; /* stdout and stderr, each cut off at EXEC_SYNC_OUTPUT_MAX */
    int exit_code;
};

void exec_sync_result_release(struct exec_sync_result *result);

/* Run @argv in the container whose ID in Wherry's runtime is @id. After @timeout_ms (0 means no
 * limit), kills the command and its children and returns ERR_TIMEOUT. If @cancel_fd becomes
 * readable, kills them and returns ERR_CANCELED. Returns ERR_FAILED if the program cannot be
 * executed. An exit code other than 0 is not an error. */
int exec_sync(struct runtime *rt, const char *id, const char *const *argv, int64_t timeout_ms,
              int cancel_fd, struct exec_sync_result *ret, struct err *err);

#endif
