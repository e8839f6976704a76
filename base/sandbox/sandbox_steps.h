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

/* Put the root together in a new mount namespace, and make it the current directory. The
 * descriptors of @box are not needed afterwards. */
const char *sandbox_attach_root(const struct sandbox *box);

/* Mount the new file systems, and leave the machine's root behind. */
const char *sandbox_change_root(const struct sandbox *box);

/* Refuse the system calls that an intruder would want, except for @calls (enum sandbox_calls). */
const char *sandbox_filter_calls(unsigned calls);

#endif
