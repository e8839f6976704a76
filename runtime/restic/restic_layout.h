/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_layout - the paths in a snapshot, as restic.h describes them. Pure.
 *
 * Every snapshot has one directory, such as /volumes/NAME. An "entry" is a path relative to that
 * directory, such as "data/app.db".
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_LAYOUT_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_LAYOUT_H

struct err;
struct restic_snapshot;

/* The file that describes a snapshot, in the snapshot's directory. */
#define RESTIC_MARKER "backup.json"

/* True when @path can be the directory of a snapshot. */
bool restic_layout_is_valid(const char *path);

/* Return the absolute path of @entry in @snapshot, without empty and "." components. The caller
 * frees it. Returns NULL and sets ERR_INVALID if @entry has a ".." component or @snapshot is
 * invalid. */
char *restic_layout_path(const struct restic_snapshot *snapshot, const char *entry,
                         struct err *err);

/* Set @err to ERR_NOTFOUND for a missing @entry, and return the code. */
int restic_layout_no_entry(const char *entry, struct err *err);

/* Return the pattern for --include or --exclude that matches only @path, as a new string. */
char *restic_layout_pattern(const char *path);

#endif
