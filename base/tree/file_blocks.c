/* SPDX-License-Identifier: Apache-2.0 */
#include "base/tree/file_blocks.h"

#include "base/base.h"
#include "base/tree/block_hasher.h"

#include <errno.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    BLOCKS_PER_CALL = 64,
};

struct file_block {
    int64_t offset, end;
    unsigned char hash[BLOCK_HASH_BYTES];
};

struct file_blocks {
    struct block_hasher hasher;
    int fd;
    int64_t size, offset;
    int64_t data_end; /* there is no hole from @offset up to here */
    const struct block_list *old;
    size_t cursor; /* in @old */
    struct block_list *now;
    char data[TREE_BLOCK_BYTES];
};

struct file_blocks *file_blocks_new(void)
{
    return mem_alloc(1, sizeof(struct file_blocks));
}

void file_blocks_free(struct file_blocks *b)
{
    block_hasher_release(&b->hasher);
    free(b);
}

void file_blocks_begin(struct file_blocks *b, int fd, int64_t size, const struct block_list *old,
                       struct block_list *now)
{
    b->fd = fd;
    b->size = size;
    b->offset = b->data_end = 0;
    b->old = old;
    b->cursor = 0;
    b->now = now;
}

/* The first old block that ends after the current offset, or NULL. */
static const struct file_block *next_old(struct file_blocks *b)
{
    for (; b->old && b->cursor < b->old->n; b->cursor++)
        if (b->old->list[b->cursor].end > b->offset)
            return &b->old->list[b->cursor];
    return NULL;
}

static void pass_hole(struct file_blocks *b, int64_t end, struct tree_item *ret)
{
    const struct file_block *old = next_old(b);
    if (end > b->offset && old && old->offset < end)
        *ret = (struct tree_item){.kind = TREE_HOLE, .offset = b->offset, .size = end - b->offset};
    b->offset = end;
}

/* Where the file system cannot tell, all of the file is data. */
static void find_data(struct file_blocks *b, struct tree_item *ret)
{
    int64_t begin = lseek(b->fd, b->offset, SEEK_DATA);
    if (begin < b->offset)
        begin = begin < 0 && errno == ENXIO ? b->size : b->offset;
    const int64_t end = lseek(b->fd, begin, SEEK_HOLE);
    b->data_end = end > begin ? MIN(end, b->size) : b->size;
    pass_hole(b, MIN(begin, b->size), ret);
}

static int read_block(struct file_blocks *b, struct tree_item *ret)
{
    const struct file_block *old = next_old(b);
    struct block_list *now = b->now;
    const int64_t want =
        MIN(b->data_end - b->offset, TREE_BLOCK_BYTES - b->offset % TREE_BLOCK_BYTES);
    const ssize_t n = TEMP_FAILURE_RETRY(pread(b->fd, b->data, (size_t)want, b->offset));
    if (n == 0) /* the file has become shorter */
        pass_hole(b, b->size, ret);
    if (n <= 0)
        return (int)n;
    struct file_block block = {.offset = b->offset, .end = b->offset + n};
    if (old || now)
        block_hasher_run(&b->hasher, b->data, (size_t)n, block.hash);
    if (now && (now->n & (now->n - 1)) == 0) /* grow at powers of two */
        now->list = mem_resize(now->list, now->n ? 2 * now->n : 1, sizeof(*now->list));
    if (now)
        now->list[now->n++] = block;
    if (!old || memcmp(old, &block, sizeof(block)) != 0)
        *ret = (struct tree_item){
            .kind = TREE_DATA, .offset = block.offset, .data = b->data, .len = (size_t)n};
    b->offset = block.end;
    return 0;
}

int file_blocks_next(struct file_blocks *b, struct tree_item *ret)
{
    for (int i = 0; ret->kind == TREE_END && b->offset < b->size; i++) {
        if (i == BLOCKS_PER_CALL)
            ret->kind = TREE_DATA;
        else if (b->offset >= b->data_end)
            find_data(b, ret);
        else if (read_block(b, ret) < 0)
            return -1;
    }
    return 0;
}
