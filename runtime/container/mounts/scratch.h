/* SPDX-License-Identifier: Apache-2.0 */
/*
 * scratch - named temporary directories that belong to one container, and that other
 * containers may mount too.
 *
 * A scratch directory survives restarts of its container, and is removed with the container. It is
 * either on disk or, if @memory is true, a tmpfs below the run directory. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_SCRATCH_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_SCRATCH_H

#include <stdint.h>

struct err;
struct runtime;

/* The subdirectory of a container's data directory that holds everything the container writes,
 * apart from its writable layer and its log. */
#define CONTAINER_DIR_TEMP "temp"

/* Return the path of the scratch directory @name of container @id. The caller frees the path. */
char *scratch_path(const struct runtime *rt, const char *id, const char *name, bool memory);

/* Create the scratch directory @name of container @id unless it exists. @size_bytes limits a tmpfs;
 * 0 means the kernel's default. Returns ERR_NOTFOUND if the container does not exist. */
int scratch_ensure(const struct runtime *rt, const char *id, const char *name, bool memory,
                   int64_t size_bytes, struct err *err);

/* Create CONTAINER_DIR_TEMP of container @id unless it is there. */
int scratch_make_parent(const struct runtime *rt, const char *id, struct err *err);

/* Unmount the tmpfs scratch directories of container @id. */
void scratch_sweep(const struct runtime *rt, const char *id);

#endif
