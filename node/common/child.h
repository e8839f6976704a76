/* SPDX-License-Identifier: Apache-2.0 */
/*
 * child - run a program whose input is secret, with a time limit and a way to
 * cancel it.
 *
 * The program reads the input from an in-memory file at descriptor 3, so the input appears in no
 * argument, environment variable or directory. This blocks, so call it on a worker thread (job.h).
 */
#ifndef WHERRY_NODE_COMMON_CHILD_H
#define WHERRY_NODE_COMMON_CHILD_H

#include <stdatomic.h>
#include <stdint.h>

struct buf;
struct err;

enum {
    CHILD_OUTPUT_MAX = 2 << 20, /* at most this many bytes of the program's output are kept */
};

/* Run @argv, append its stdout to @out and its stderr to @errors (which may be the same buffer),
 * and return its exit status, or 128 plus the signal's number if a signal ended it. The program and
 * its children are killed when the time @timeout_ms is over (ERR_TIMEOUT), or once *@cancel is true
 * (ERR_CANCELED). @cancel may be NULL. */
int child_run(const char *const *argv, const char *input, int64_t timeout_ms,
              const atomic_bool *cancel, struct buf *out, struct buf *errors, struct err *err);

#endif
