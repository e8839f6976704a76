/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_program - find restic and the other binaries that backups need, and check its version.
 * Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_PROGRAM_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_PROGRAM_H

#include <stdbool.h>

struct err;

/* The path of "restic", "ssh", "sftp" or "curl", which the caller frees. NULL if it is not
 * installed, with RESTIC_MISSING and the package to install. */
char *restic_program_find(const char *name, struct err *err);

/* True when the installed restic is @version ("0.17") or newer. It is run again only after it was
 * replaced. */
bool restic_program_is_at_least(const char *version);

#endif
