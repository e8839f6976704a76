/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_check - what a container's spec may say on any machine. Pure.
 *
 * What depends on the machine is machine.h's.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_CONTAINER_CHECK_H
#define WHERRY_RUNTIME_BUNDLE_CONTAINER_CHECK_H

#include <stdbool.h>

struct container_spec;
struct err;

/* ERR_INVALID with the field's name for what cannot be honoured anywhere, or not together: the
 * options as container_options_check() has it. */
int container_check(const struct container_spec *spec, struct err *err);

/* ERR_INVALID, beginning with @what, unless @path is absolute and has no "." or "..". */
int container_check_path(const char *what, const char *path, struct err *err);

/* True if @spec has a user namespace that is its own, and not its pod's. Such a namespace does not
 * own the container's network namespace. */
bool container_owns_userns(const struct container_spec *spec);

#endif
