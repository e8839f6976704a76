/* SPDX-License-Identifier: Apache-2.0 */
/*
 * trash - delete large trees in the background.
 *
 * A tree is renamed into DATA_DIR/trash, which a thread empties; the thread exists only while there
 * is something to delete. What a restart interrupts is finished after it. Any thread.
 */
#ifndef WHERRY_RUNTIME_COMMON_TRASH_H
#define WHERRY_RUNTIME_COMMON_TRASH_H

struct err;
struct trash;

/* Open the trash of @data_dir, and begin to delete what is in it. */
struct trash *trash_open(const char *data_dir);

/* Stop deleting and free @trash. NULL is fine. */
void trash_close(struct trash *trash);

/* Make the tree at @path disappear, as file_remove_tree() does. It is deleted before this returns
 * if it is small, if its file system is nearly full or another one, or if @trash is NULL. */
int trash_remove(struct trash *trash, const char *path, struct err *err);

#endif
