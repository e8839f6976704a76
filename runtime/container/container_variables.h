/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_variables - expand $(NAME) in the variables and arguments of a container that sets
 * container_spec.expand.
 *
 * Expansion happens at each start (base/container/expansion.h). So a secret is written
 * only to the OCI bundle in the run directory, never to the container's stored spec. Blocking; any
 * thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_CONTAINER_VARIABLES_H
#define WHERRY_RUNTIME_CONTAINER_CONTAINER_VARIABLES_H

#include <stddef.h>

struct buf;
struct container_process;
struct container_spec;
struct err;
struct image;
struct runtime;

/* Fill @ret_spec with an expanded copy of @spec, whose image is @image. @secrets holds the contents
 * of spec->env_files, as bundle.file_env does. Records in @state_dir whether the arguments contain
 * a secret. Returns ERR_INVALID if a secret would be part of the program's name, because error
 * messages quote that name. */
int container_variables_expand(const struct container_spec *spec, const struct image *image,
                               const struct buf *secrets, const char *state_dir,
                               struct container_spec *ret_spec, struct err *err);

/* If the arguments of container @id contain a secret, remove the arguments from all @n @processes.
 * Call this before showing a process list. All processes are affected, because a child often has
 * the arguments of its parent. */
void container_variables_hide_arguments(struct runtime *rt, const char *id,
                                        struct container_process *processes, size_t n);

#endif
