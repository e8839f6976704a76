/* SPDX-License-Identifier: Apache-2.0 */
/*
 * changed_blocks - find the blocks of a file that have changed since it was last read.
 *
 * Blocks are compared by Poly1305 (RFC 8439), which is several times faster than SHA-256. Its
 * random key and its results never leave this process, so nobody can write two blocks that seem
 * equal. Blocking; one thread at a time.
 */
#ifndef WHERRY_BASE_TREE_CHANGED_BLOCKS_H
#define WHERRY_BASE_TREE_CHANGED_BLOCKS_H

#include "base/tree/tree_item.h"

struct file_blocks;

/* The blocks of a file that had data, by offset. The owner frees @list. */
struct block_list {
    struct file_block *list;
    size_t n;
};

/* Create a reader. Only the lists that one reader has made can be compared. */
struct file_blocks *file_blocks_new(void);

/* Free @blocks. */
void file_blocks_free(struct file_blocks *blocks);

/* Begin to read @size bytes of @fd, which had the blocks @old, and to note its blocks in the empty
 * list @now. All three are borrowed until the file's end, and both lists may be NULL. */
void file_blocks_begin(struct file_blocks *blocks, int fd, int64_t size,
                       const struct block_list *old, struct block_list *now);

/* Set *@ret to the next TREE_DATA or TREE_HOLE, or leave it alone at the end. Long unchanged parts
 * give an empty TREE_DATA now and then, so that no call takes long. Returns -1 and sets errno if it
 * fails. */
int file_blocks_next(struct file_blocks *blocks, struct tree_item *ret);

#endif
