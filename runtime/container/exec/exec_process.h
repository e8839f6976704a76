/* SPDX-License-Identifier: Apache-2.0 */
/*
 * exec_process - build the OCI "process" object for a command in a container (OCI runtime
 * specification, config.md). It is the container's own, with the requested fields overridden.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_EXEC_EXEC_PROCESS_H
#define WHERRY_RUNTIME_CONTAINER_EXEC_EXEC_PROCESS_H

#include <sys/types.h>

struct buf;
struct container_options;
struct err;
struct exec_spec;

/* Append the JSON for @spec. The container has @options, and its config.json is at @config_path.
 * User and group names are looked up in its root @root_fd, which may be -1 if @spec has no user.
 * ERR_INVALID for invalid UTF-8, a path that is not absolute, or a variable that is not KEY=VALUE.
 * ERR_NOTFOUND for an unknown user or group. */
int exec_process_json(const char *config_path, const struct container_options *options,
                      const struct exec_spec *spec, int root_fd, struct buf *out, struct err *err);

#endif
