/* SPDX-License-Identifier: Apache-2.0 */
/*
 * written_file - track single files of a Compose project that a container has changed.
 *
 * Every node gets its own copy of a file such as ./conf.json. Most such files are mounted writable
 * but never written, and their tasks can run anywhere. Once a node reports a change to its copy
 * (node/task/storage/watch_files.h), the node becomes a "home" of that file: the tasks that
 * mount it are tied to that node, as with a host path. The homes are in a host_path row named
 * "STACK:./conf.json". A home applies only to one deployed version of the file, since a new version
 * replaces the copy. The functions call a changed file a "written file".
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_STORAGE_WRITTEN_FILE_H
#define WHERRY_STORE_STORAGE_WRITTEN_FILE_H

#include "store/storage/host_path.h"

/* A node reports that a program changed its copy of the project file @source. @digest identifies
 * the deployed version that the copy was made from. */
struct change_file_written {
    int64_t node_id;
    char *stack;
    char *source;
    char *digest;
} RECORD(change_file_written);

/* Return true if a write to @mount, which is a mount of @spec, would make the task's node a home of
 * the file. */
bool written_file_may_have_home(const struct spec *spec, const struct mount_spec *mount);

/* Return the name of the host_path row for the project file @source of @stack, as a new string. */
char *written_file_name(const char *stack, const char *source);

/* Return true if @name has the form that written_file_name() returns. No host path has that form.
 */
bool written_file_is_name(const char *name);

/* Return true if @node is a home of the version @digest of the file in @row. If @node is NULL, any
 * node counts. @row may be NULL. */
bool written_file_has_home(const struct host_path *row, const char *digest, const char *node);

#endif
