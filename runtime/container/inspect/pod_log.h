/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pod_log - create and reopen the log file of a Kubernetes container (pod_options.log_path).
 *
 * The log is written by the shim, the process that supervises the container. The caller is
 * responsible for rotating it. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_INSPECT_POD_LOG_H
#define WHERRY_RUNTIME_CONTAINER_INSPECT_POD_LOG_H

struct container_spec;
struct err;
struct runtime;

/* Make the shim of container @id open its log path again. On success the file exists, and nothing
 * more goes to the old file. If a line is partly written, the shim may take a second to finish it
 * in the old file. Returns ERR_NOTFOUND, and creates no file, if the container is not running.
 * After any other error the old file stays in use. */
int container_reopen_log(struct runtime *rt, const char *id, struct err *err);

/* Create the log file of @spec, and write its path into @state_dir for the shim to read. Call this
 * before a start. Does nothing if @spec has no log path. Returns ERR_INVALID if the log is not a
 * regular file. */
int pod_log_prepare(const struct container_spec *spec, const char *state_dir, struct err *err);

#endif
