/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tree_writer - build a directory tree from items (tree_item.h).
 *
 * The items are untrusted: whatever they say, no link is followed, and nothing outside the
 * directory is changed. Nobody else may write to the directory meanwhile. Nothing is synced.
 * Blocking; one thread at a time.
 */
#ifndef WHERRY_BASE_TREE_TREE_WRITER_H
#define WHERRY_BASE_TREE_TREE_WRITER_H

#include "base/tree/tree_item.h"

struct tree_writer;

/* Create a writer into the directory @fd, which is borrowed until the writer is freed. If @is_exact
 * is set, entries inherit no ACLs, and writing fails if the file system cannot store an ACL or an
 * application's extended attribute. Otherwise such attributes are skipped. */
struct tree_writer *tree_writer_new(int fd, bool is_exact);

/* Free @writer, which may be NULL. */
void tree_writer_free(struct tree_writer *writer);

/* Apply @item to the tree. Missing parent directories are created. */
int tree_writer_put(struct tree_writer *writer, const struct tree_item *item, struct err *err);

/* Apply all items that are encoded in @data. */
int tree_writer_put_encoded(struct tree_writer *writer, const void *data, size_t len,
                            struct err *err);

/* Make the file that was just created a reflink copy of the file @fd. Returns false if the file
 * system cannot do that. */
bool tree_writer_clone(struct tree_writer *writer, int fd);

/* Set the owner, mode, times and extended attributes of the last file and of all directories. Call
 * it once, after the last pass. */
int tree_writer_finish(struct tree_writer *writer, struct err *err);

#endif
