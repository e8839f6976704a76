/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_layout - the paths in a snapshot, as restic.h describes them. Pure.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_LAYOUT_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_LAYOUT_H

#include <stdbool.h>

struct err;
struct restic_snapshot;

#define RESTIC_MARKER "backup.json"

/* True when @path can be the directory of a snapshot. */
bool restic_layout_is_valid(const char *path);

/* The absolute path of @entry in @snapshot, without empty and "." parts. The caller frees it. NULL
 * with ERR_INVALID if it has "..", or if @snapshot is invalid. */
char *restic_layout_path(const struct restic_snapshot *snapshot, const char *entry,
                         struct err *err);

/* Set @err to ERR_NOTFOUND for a missing @entry, and return that. */
int restic_layout_no_entry(const char *entry, struct err *err);

/* Return the pattern for --include or --exclude that matches only @path, as a new string. */
char *restic_layout_pattern(const char *path);

#endif
