/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pid_holder - process 1 of a PID namespace that the containers of a pod share.
 *
 * This process, the "holder", keeps the namespace alive, like Kubernetes' pause container. It runs
 * wherry-shim in an empty root without privileges, reaps orphans, and outlives the caller. A file
 * identifies the holder. The caller chooses the file's path, in a directory that a reboot empties,
 * and passes the path to containers as pod_options.pid_holder. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_PID_HOLDER_H
#define WHERRY_RUNTIME_CONTAINER_PID_HOLDER_H

#include <sys/types.h>

struct err;
struct runtime;

/* Paths of the pod's other namespaces, which the holder enters. If a path is NULL or "", the holder
 * stays in the caller's namespace. */
struct pid_holder_namespaces {
    const char *network;
    const char *ipc;
    const char *uts;
    const char *user; /* it then owns the PID namespace */
};

/* Start a holder, which writes @file. The file's directory must exist. Returns ERR_EXISTS if the
 * holder that @file identifies is still running. */
int pid_holder_start(struct runtime *rt, const char *file,
                     const struct pid_holder_namespaces *namespaces, struct err *err);

/* The process ID of the holder of @file, or 0 if it is not running. */
pid_t pid_holder_pid(const char *file);

/* Kill the holder and all processes in its namespace, wait up to 10 s for them to exit, and remove
 * @file. It is not an error if there is no holder. */
int pid_holder_stop(const char *file, struct err *err);

#endif
