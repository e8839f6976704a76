/* SPDX-License-Identifier: Apache-2.0 */
/* restic_sandbox - how restic and the other programs that work for backups are started. */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_SANDBOX_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_SANDBOX_H

#include "base/sandbox/sandbox.h"

struct runtime;

/*
 * Initialize @box as a sandbox for the program @name, with the machine's libraries and devices. The
 * working directory is /tmp, which the caller must add to @box.
 */
void restic_sandbox_init(struct sandbox *box, const char *name);

/*
 * Start @argv in @box with sandbox_start(), at a lower priority than services for CPU, disk and
 * memory. @stdio is its stdin, stdout and stderr. Returns its pid, or a negative error code.
 */
pid_t restic_sandbox_start(struct sandbox *box, const struct runtime *rt, char *const *argv,
                           const int stdio[3], struct sandbox_rights rights, struct err *err);

#endif
