/* SPDX-License-Identifier: Apache-2.0 */
/*
 * exec_process - the OCI process of a command in a container (OCI runtime specification, config.md,
 * "process"): the container's own with what is asked for in its place.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_EXEC_EXEC_PROCESS_H
#define WHERRY_RUNTIME_CONTAINER_EXEC_EXEC_PROCESS_H

#include <sys/types.h>

struct buf;
struct container_options;
struct err;
struct exec_spec;

/* Append the JSON for @spec in the container with @options whose bundle's config.json is
 * @config_path and whose root is @root_fd: names of users and groups are looked up there; -1 will
 * do for an exec without a user. ERR_INVALID for what is no UTF-8, no absolute path, no KEY=VALUE;
 * ERR_NOTFOUND for a user or group. */
int exec_process_json(const char *config_path, const struct container_options *options,
                      const struct exec_spec *spec, int root_fd, struct buf *out, struct err *err);

#endif
