/* SPDX-License-Identifier: Apache-2.0 */
/*
 * expand_variables - expand $(NAME) in the variables and arguments of a container that sets
 * container_spec.expand.
 *
 * They are expanded at each start (base/container/variable_expansion.h), so a secret gets only into
 * the bundle in the run directory, and not into the container's record. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_EXPAND_VARIABLES_H
#define WHERRY_RUNTIME_CONTAINER_EXPAND_VARIABLES_H

#include <stdbool.h>
#include <stddef.h>

struct buf;
struct container_process;
struct container_spec;
struct err;
struct image;
struct runtime;

/* Fill @ret_spec with an expanded copy of @spec, which runs @image and has @secrets as in
 * bundle.file_env. Notes in @state_dir whether its arguments have a secret. ERR_INVALID if a secret
 * would be in the program's name, which error messages quote. */
int container_expand(const struct container_spec *spec, const struct image *image,
                     const struct buf *secrets, const char *state_dir,
                     struct container_spec *ret_spec, struct err *err);

/* If the arguments of container @id have a secret, remove the arguments from all its @n @processes.
 * Call it before you show them: a child often gets the arguments of its parent. */
void container_hide_arguments(struct runtime *rt, const char *id,
                              struct container_process *processes, size_t n);

#endif
