/* SPDX-License-Identifier: Apache-2.0 */
/*
 * inner_mounts - tracks the file systems that are mounted inside a directory that is backed up.
 *
 * If such a file system is no longer mounted, a new backup would lack its files but look complete.
 * The retention policy would then in time delete the older backups that still have the files.
 * Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_INNER_MOUNTS_H
#define WHERRY_NODE_BACKUP_OFFSITE_INNER_MOUNTS_H

#include "store/offsite/offsite.h"

/* Replace run->mounts with the mount points inside @dir, relative to it. Fails if one of the
 * mounted file systems does not respond. */
int inner_mounts_read(const char *dir, struct offsite_run *run, struct err *err);

/* Fail with REASON_STORAGE_MISSING if a mount that the earlier backup @before listed is missing
 * from @now. @item names what is backed up, for the error. */
int inner_mounts_check(const char *item, const struct offsite_run *before,
                       const struct offsite_run *now, struct err *err);

#endif
