/* SPDX-License-Identifier: Apache-2.0 */
/*
 * trash - delete large trees in the background.
 *
 * A tree is renamed into DATA_DIR/trash, which a thread empties; the thread exists only while there
 * is something to delete. If a restart interrupts a deletion, the deletion resumes afterwards. Any
 * thread.
 */
#ifndef WHERRY_RUNTIME_COMMON_TRASH_H
#define WHERRY_RUNTIME_COMMON_TRASH_H

struct err;
struct trash;

/* Open the trash of @data_dir, and begin to delete what is in it. */
struct trash *trash_open(const char *data_dir);

/* Stop deleting and free @trash. NULL is fine. */
void trash_close(struct trash *trash);

/* Remove the tree at @path, as file_remove_tree() does, but in the background if possible. The tree
 * is deleted before this returns if it is small, if its file system is nearly full, if it is on a
 * different file system than the trash, or if @trash is NULL. */
int trash_remove(struct trash *trash, const char *path, struct err *err);

#endif
