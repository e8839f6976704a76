/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/common/arena.h"

#include "base/base.h"

enum {
    BLOCK_MIN_BYTES = 960, /* most messages fit, and malloc() caches this size */
    BLOCK_MAX_BYTES = 256 << 10,
};

/* Pieces follow each other in @words, each after one word with its size in bytes. */
struct arena_block {
    struct arena_block *next;
    size_t used, capacity; /* in words */
    uint64_t words[];
};

void arena_release(struct arena *arena)
{
    while (arena->blocks) {
        struct arena_block *block = arena->blocks;
        arena->blocks = block->next;
        explicit_bzero(block->words, block->used * sizeof(uint64_t));
        free(block);
    }
    arena->total_bytes = 0;
}

static struct arena_block *add_block(struct arena *arena, size_t words)
{
    size_t usual = arena->total_bytes / 2;
    usual = usual < BLOCK_MIN_BYTES ? BLOCK_MIN_BYTES : usual;
    usual = (usual > BLOCK_MAX_BYTES ? BLOCK_MAX_BYTES : usual) / sizeof(uint64_t);
    size_t capacity = words > usual ? words : usual;
    size_t bytes = sizeof(struct arena_block) + capacity * sizeof(uint64_t);
    struct arena_block *block = mem_alloc(1, bytes);
    block->capacity = capacity;
    arena->total_bytes += bytes;
    /* A block that one piece fills goes second, so that the first one stays in use. */
    struct arena_block **place =
        words > usual && arena->blocks ? &arena->blocks->next : &arena->blocks;
    block->next = *place;
    *place = block;
    return block;
}

void *arena_alloc(struct arena *arena, size_t size)
{
    check(size < SIZE_MAX / 2);
    size_t words = 1 + (size + sizeof(uint64_t) - 1) / sizeof(uint64_t);
    struct arena_block *block = arena->blocks;
    if (!block || block->capacity - block->used < words)
        block = add_block(arena, words);
    uint64_t *header = block->words + block->used;
    block->used += words;
    *header = size;
    return header + 1;
}

void *arena_grow(struct arena *arena, void *piece, size_t size)
{
    if (!piece)
        return arena_alloc(arena, size);
    size_t old = (size_t)((uint64_t *)piece)[-1];
    if (size <= old)
        return piece;
    return memcpy(arena_alloc(arena, size > 2 * old ? size : 2 * old), piece, old);
}

void *arena_copy(struct arena *arena, const void *data, size_t len)
{
    void *copy = arena_alloc(arena, len + 1);
    return len > 0 ? memcpy(copy, data, len) : copy;
}

char *arena_string(struct arena *arena, const char *text)
{
    return arena_copy(arena, text, text ? strlen(text) : 0);
}

char *arena_printf(struct arena *arena, const char *format, ...)
{
    cleanup_buf struct buf text = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    return arena_copy(arena, text.data, text.len);
}
