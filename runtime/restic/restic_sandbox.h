/* SPDX-License-Identifier: Apache-2.0 */
/* restic_sandbox - how restic and the other programs that work for backups are started. */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_SANDBOX_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_SANDBOX_H

#include "base/sandbox/sandbox.h"

struct runtime;

/* Start a root for the program @name, with the machine's libraries and devices. The program will
 * start in /tmp, which the caller adds. */
void restic_sandbox_init(struct sandbox *box, const char *name);

/* Call sandbox_start() for a program that yields to services for CPU, disk and memory. */
pid_t restic_sandbox_start(struct sandbox *box, const struct runtime *rt, char *const *argv,
                           const int stdio[3], struct sandbox_rights rights, struct err *err);

#endif
