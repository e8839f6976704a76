/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pod_log - a container's log at pod_options.log_path, which the caller rotates.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_INSPECT_POD_LOG_H
#define WHERRY_RUNTIME_CONTAINER_INSPECT_POD_LOG_H

struct container_spec;
struct err;
struct runtime;

/* Make the shim of container @id open its log path again. On success the file exists, and nothing
 * more goes to the old one. A line that is being written in parts may take a second to end in the
 * old file. ERR_NOTFOUND if the container is not running, and then no file is created. After any
 * other error the old file stays in use. */
int container_reopen_log(struct runtime *rt, const char *id, struct err *err);

/*
 * Call this before a start. It creates the log file of @spec and writes its path into @state_dir,
 * where the shim (the process that supervises the container) reads it. Does nothing if @spec has no
 * log path. ERR_INVALID if the log is not a regular file.
 */
int pod_log_prepare(const struct container_spec *spec, const char *state_dir, struct err *err);

#endif
