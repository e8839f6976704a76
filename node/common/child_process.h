/* SPDX-License-Identifier: Apache-2.0 */
/*
 * child_process - run a program whose input is secret, with a time limit and a way to give up.
 *
 * The input is a file in memory at descriptor 3, so it shows in no argument, environment or
 * directory. Blocking: for jobs (job.h).
 */
#ifndef WHERRY_NODE_COMMON_CHILD_PROCESS_H
#define WHERRY_NODE_COMMON_CHILD_PROCESS_H

#include <stdatomic.h>
#include <stdint.h>

struct buf;
struct err;

enum {
    CHILD_OUTPUT_MAX = 2 << 20, /* bytes that are kept of what it prints */
};

/* Run @argv, append its stdout to @out and its stderr to @errors (which may be the same buffer),
 * and return its exit status (128 + a signal). It is killed, with its own children, after
 * @timeout_ms (ERR_TIMEOUT) or once *@cancel is true (ERR_CANCELED). @cancel may be NULL. */
int child_run(const char *const *argv, const char *input, int64_t timeout_ms,
              const atomic_bool *cancel, struct buf *out, struct buf *errors, struct err *err);

#endif
