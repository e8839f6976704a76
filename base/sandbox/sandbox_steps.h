/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_steps - the steps into a sandbox. They call nothing but the kernel, because a child takes
 * them before its exec, and other threads of its parent may have held any lock.
 *
 * Each returns NULL, or what it could not do with errno set.
 */
#ifndef WHERRY_BASE_SANDBOX_SANDBOX_STEPS_H
#define WHERRY_BASE_SANDBOX_SANDBOX_STEPS_H

#include "base/sandbox/sandbox.h"

/* Put the root together in a new mount namespace, and make it the current directory. The
 * descriptors of @box are not needed afterwards. */
const char *sandbox_attach_root(const struct sandbox *box);

/* Mount the new file systems, and leave the machine's root behind. */
const char *sandbox_change_root(const struct sandbox *box);

/* Refuse the system calls that an intruder would want, except for @calls (enum sandbox_calls). */
const char *sandbox_filter_calls(unsigned calls);

#endif
