/* SPDX-License-Identifier: Apache-2.0 */
/*
 * changed_project_file - track single files of a Compose project that a container has changed.
 *
 * Every node gets its own copy of a file such as ./conf.json. Most are mounted writable but never
 * written, and their tasks can run anywhere. Once a node reports a change to its copy
 * (node/task/storage/watch_files.h), it is a home of that file: the tasks that mount it are tied to
 * that node, as with a host path. The homes are in a host_path row named "STACK:./conf.json". Each
 * holds for one deployed version of the file, since a new version replaces the copy.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_STORAGE_CHANGED_PROJECT_FILE_H
#define WHERRY_STORE_STORAGE_CHANGED_PROJECT_FILE_H

#include "store/storage/host_path.h"

/* A program changed the copy of @source that the node made from the file set @digest. */
struct change_file_written {
    int64_t node_id;
    char *stack;
    char *source;
    char *digest;
} RECORD(change_file_written);

/* True when a write to @mount, which is one of @spec, gives the file a home. */
bool written_file_may_have_home(const struct spec *spec, const struct mount_spec *mount);

/* The name of the row for @source in @stack, as a new string. */
char *written_file_name(const char *stack, const char *source);

/* True for the names that written_file_name() makes, which no host path has. */
bool written_file_is_name(const char *name);

/* True when @row, which may be NULL, has a home for @digest on @node; with @node NULL, anywhere. */
bool written_file_has_home(const struct host_path *row, const char *digest, const char *node);

#endif
