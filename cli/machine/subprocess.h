/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subprocess - run a program until it exits, with given input, and collect its output. Blocking;
 * any thread.
 */
#ifndef WHERRY_CLI_MACHINE_SUBPROCESS_H
#define WHERRY_CLI_MACHINE_SUBPROCESS_H

#include "base/buf.h"

struct err;

/* A NULL-terminated list of texts, in place. */
#define LIST(...) ((const char *const[]){__VA_ARGS__, NULL})

struct subprocess {
    const char *const *argv; /* the program is looked up in PATH */
    struct buf input;
    struct buf out, errors; /* each is cut at a megabyte */
    int status;             /* as a shell has it */
};

/* Run it, for half an hour at most. 0 when it ran, whatever its status. */
int subprocess_run(struct subprocess *child, struct err *err);

/* Free the buffers. The input is wiped. */
void subprocess_release(struct subprocess *child);
#define cleanup_subprocess __attribute__((cleanup(subprocess_release)))

/* A private temporary folder. However this process ends, the folder is removed, and the ssh
 * connections whose control sockets are called ssh.* in it are closed. */
struct scratch {
    char *path;
    int fd, pid; /* of the process that waits to clean up */
};

/* Make the folder in $TMPDIR, else in /var/tmp. */
int scratch_init(struct scratch *scratch, struct err *err);

/* Remove it now. A zeroed one is fine. */
void scratch_release(struct scratch *scratch);
#define cleanup_scratch __attribute__((cleanup(scratch_release)))

#endif
