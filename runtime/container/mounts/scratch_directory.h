/* SPDX-License-Identifier: Apache-2.0 */
/*
 * scratch_directory - named directories that belong to a container, and that others may mount too.
 *
 * They last through its runs and are removed with it. One in memory is a tmpfs below the run
 * directory. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_SCRATCH_DIRECTORY_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_SCRATCH_DIRECTORY_H

#include <stdbool.h>
#include <stdint.h>

struct err;
struct runtime;

/* Among a container's files: all that it writes besides its layer and its log. */
#define CONTAINER_DIR_TEMP "temp"

/* Where scratch directory @name of container @id is. The caller frees it. */
char *scratch_path(const struct runtime *rt, const char *id, const char *name, bool memory);

/* Create it unless it is there. @size_bytes limits one in memory; 0 is the kernel's default.
 * ERR_NOTFOUND without the container. */
int scratch_ensure(const struct runtime *rt, const char *id, const char *name, bool memory,
                   int64_t size_bytes, struct err *err);

/* Create CONTAINER_DIR_TEMP of container @id unless it is there. */
int scratch_make_parent(const struct runtime *rt, const char *id, struct err *err);

/* Unmount those of container @id that are in memory. */
void scratch_sweep(const struct runtime *rt, const char *id);

#endif
