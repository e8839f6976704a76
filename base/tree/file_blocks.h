/* SPDX-License-Identifier: Apache-2.0 */
/*
 * file_blocks - find the blocks of a file that have changed since it was last read.
 *
 * Blocks are compared by their checksums (block_hasher.h). Blocking; one thread at a time.
 */
#ifndef WHERRY_BASE_TREE_FILE_BLOCKS_H
#define WHERRY_BASE_TREE_FILE_BLOCKS_H

#include "base/tree/tree_item.h"

struct file_blocks;

/* The checksums of a file's data blocks (not its holes), sorted by offset. The owner frees @list.
 */
struct block_list {
    struct file_block *list;
    size_t n;
};

/* Create a reader (struct file_blocks), which reads one file at a time. Block lists can be compared
 * only if the same reader made them. */
struct file_blocks *file_blocks_new(void);

/* Free @blocks. */
void file_blocks_free(struct file_blocks *blocks);

/* Begin to read @size bytes of the file @fd. @old is the file's block list from the previous read,
 * and the empty list @now receives the current blocks. Either list may be NULL. @fd and the lists
 * are borrowed until the whole file has been read. */
void file_blocks_begin(struct file_blocks *blocks, int fd, int64_t size,
                       const struct block_list *old, struct block_list *now);

/* Set *@ret to the next changed part of the file, as a TREE_DATA or TREE_HOLE item (tree_item.h).
 * At the end of the file, *@ret is left unchanged. Long unchanged parts give an empty TREE_DATA now
 * and then, so that no call takes long. Returns -1 and sets errno if it fails. */
int file_blocks_next(struct file_blocks *blocks, struct tree_item *ret);

#endif
