/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deleted_files - disk space of files that a container has deleted but still has open.
 *
 * No directory lists them, so they are found through /proc/PID/fd (proc(5)). That does not disturb
 * a frozen process. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_INSPECT_DELETED_FILES_H
#define WHERRY_RUNTIME_CONTAINER_INSPECT_DELETED_FILES_H

struct runtime;
struct tree_size;

/*
 * Add to @size the deleted files that container @id still has open, if they are in its writable
 * layer or on the volumes' file system. Each file counts once. Errors are ignored.
 */
void deleted_files_add(struct runtime *rt, const char *id, struct tree_size *size);

#endif
