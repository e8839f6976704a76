/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_steps - the low-level steps of entering a sandbox.
 *
 * They make only system calls, because a child runs them before its exec, when another thread of
 * its parent may have held any lock. Each returns NULL on success. On failure it sets errno and
 * returns a description of what failed.
 */
#ifndef WHERRY_BASE_SANDBOX_SANDBOX_STEPS_H
#define WHERRY_BASE_SANDBOX_SANDBOX_STEPS_H

#include "base/sandbox/sandbox.h"

/* Assemble the sandbox's root directory in a new mount namespace, and make it the current
 * directory. The descriptors of @box are not needed afterwards. */
const char *sandbox_steps_attach_root(const struct sandbox *box);

/* Mount the file systems from sandbox_mount_new(), switch to the sandbox's root with pivot_root(2),
 * and detach the machine's root. */
const char *sandbox_steps_change_root(const struct sandbox *box);

/* Install a seccomp filter that refuses dangerous system calls, except for @calls (enum
 * sandbox_calls). */
const char *sandbox_steps_filter_calls(unsigned calls);

#endif
