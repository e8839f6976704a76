/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_program - find restic and the other binaries that backups need, and check restic's
 * version. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_PROGRAM_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_PROGRAM_H

struct err;

/* Return the path of the program @name: "restic", "ssh", "sftp" or "curl". The caller frees the
 * path. If the program is not installed, return NULL and set @err, with the reason RESTIC_MISSING
 * and the package to install. */
char *restic_program_find(const char *name, struct err *err);

/* True when the installed restic is @version ("0.17") or newer. The version is cached until the
 * restic binary is replaced. */
bool restic_program_is_at_least(const char *version);

#endif
