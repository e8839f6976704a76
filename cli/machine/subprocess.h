/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subprocess - run a program until it exits, with given input, and collect its output. Blocking;
 * any thread.
 */
#ifndef WHERRY_CLI_MACHINE_SUBPROCESS_H
#define WHERRY_CLI_MACHINE_SUBPROCESS_H

#include "base/buf.h"

struct err;

/* Make a NULL-terminated array of strings, as a compound literal. */
#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})

struct subprocess {
    const char *const *argv; /* the program is looked up in PATH */
    struct buf input;
    struct buf out, errors; /* standard output and error, each truncated at a megabyte */
    int status;             /* the exit status, as in the shell's $? */
};

/* Run the program, with a timeout of 30 minutes. Returns 0 if it ran to its end, whatever its exit
 * status. */
int subprocess_run(struct subprocess *child, struct err *err);

/* Free the buffers. The input is wiped. */
void subprocess_release(struct subprocess *child);
#define cleanup_subprocess __attribute__((cleanup(subprocess_release)))

/* A private temporary directory. A helper process removes it however this process ends, and also
 * closes the ssh connections whose control sockets (ssh.*) are in the directory. */
struct scratch {
    char *path;
    int fd, pid; /* a pipe to the helper process, and the helper's process ID */
};

/* Create the directory in $TMPDIR, or else in /var/tmp. */
int scratch_init(struct scratch *scratch, struct err *err);

/* Remove the directory now. Does nothing if @scratch is zeroed. */
void scratch_release(struct scratch *scratch);
#define cleanup_scratch __attribute__((cleanup(scratch_release)))

#endif
