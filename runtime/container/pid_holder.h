/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pid_holder - process 1 of a PID namespace that the containers of a pod share.
 *
 * It is wherry-shim in an empty root, without privileges. It reaps orphans and outlives the caller.
 * A file names it: the caller chooses the path, in a directory that a reboot empties, and passes it
 * to containers as pod_options.pid_holder. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_PID_HOLDER_H
#define WHERRY_RUNTIME_CONTAINER_PID_HOLDER_H

#include <sys/types.h>

struct err;
struct runtime;

/* Paths of the pod's other namespaces, which it enters; NULL or "": the caller's. */
struct pid_holder_namespaces {
    const char *network;
    const char *ipc;
    const char *uts;
};

/* Start a holder, which writes @file. The directory must exist. ERR_EXISTS if that of @file is
 * still running. */
int pid_holder_start(struct runtime *rt, const char *file,
                     const struct pid_holder_namespaces *namespaces, struct err *err);

/* The process ID of the holder of @file, or 0 if it is not running. */
pid_t pid_holder_pid(const char *file);

/* Kill the holder, and with it all processes in its namespace, wait up to 10 s for that, and remove
 * @file. Fine if there is none. */
int pid_holder_stop(const char *file, struct err *err);

#endif
