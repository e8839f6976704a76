/* SPDX-License-Identifier: Apache-2.0 */
/*
 * malloc() for a process that has only one real thread. It is quicker than the C library's. It also
 * stands in for the sanitizers, which cannot run here: it spoils what is freed, and notices a
 * second free().
 */
#include "base/base.h"

#include <malloc.h>
#include <stdckdint.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/param.h>

enum {
    ALIGNMENT = 16,
    SMALL_MAX = 512, /* up to here, sizes go in steps of ALIGNMENT; above, in powers of two */
    CLASSES = SMALL_MAX / ALIGNMENT + 64,
    CHUNK_BYTES = 4 << 20,
    SPOILED_MAX = 256,
    SPOILED = 0xdb,
    IN_USE = 0x600d,
};

struct block {
    struct block *next; /* while it is free */
    uint16_t state;
    uint16_t size_class;
    uint32_t offset; /* from the block that an aligned one lies in */
};

static struct block *spare[CLASSES];

static int class_of(size_t bytes)
{
    if (bytes <= SMALL_MAX)
        return (int)((bytes + ALIGNMENT - 1) / ALIGNMENT);
    return SMALL_MAX / ALIGNMENT + 64 - __builtin_clzl(bytes - 1);
}

static size_t bytes_of(int size_class)
{
    const int small = SMALL_MAX / ALIGNMENT;
    return size_class <= small ? (size_t)size_class * ALIGNMENT : (size_t)1 << (size_class - small);
}

static void *map(size_t bytes)
{
    void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    check(memory != MAP_FAILED);
    return memory;
}

/* Its memory is all zeros. */
static struct block *new_block(int size_class)
{
    static char *next;
    static size_t left;
    const size_t bytes = sizeof(struct block) + bytes_of(size_class);
    if (bytes > CHUNK_BYTES / 4)
        return map(bytes);
    if (bytes > left)
        next = map(left = CHUNK_BYTES);
    left -= bytes;
    next += bytes;
    return (struct block *)(void *)(next - bytes);
}

static void *take(size_t bytes, bool zeroed)
{
    const int size_class = class_of(bytes);
    struct block *b = spare[size_class];
    if (b)
        spare[size_class] = b->next;
    if (b && zeroed)
        memset(b + 1, 0, bytes);
    b = b ? b : new_block(size_class);
    *b = (struct block){.state = IN_USE, .size_class = (uint16_t)size_class};
    return b + 1;
}

void *malloc(size_t bytes)
{
    return take(bytes, false);
}

void *calloc(size_t n, size_t size)
{
    check(!ckd_mul(&size, n, size));
    return take(size, true);
}

size_t malloc_usable_size(void *memory)
{
    const struct block *b = (const struct block *)memory - 1;
    return memory ? bytes_of(b->size_class) - b->offset : 0;
}

void free(void *memory)
{
    if (!memory)
        return;
    struct block *b = (struct block *)memory - 1;
    check(b->state == IN_USE);
    b->state = 0;
    b = (struct block *)(void *)((char *)b - b->offset);
    memset(b + 1, SPOILED, MIN(bytes_of(b->size_class), SPOILED_MAX));
    b->next = spare[b->size_class];
    spare[b->size_class] = b;
}

void *realloc(void *memory, size_t bytes)
{
    const size_t had = malloc_usable_size(memory);
    if (memory && bytes <= had)
        return memory;
    void *larger = take(bytes, false);
    if (memory)
        memcpy(larger, memory, had);
    free(memory);
    return larger;
}

void *aligned_alloc(size_t alignment, size_t bytes)
{
    char *whole = take(bytes + alignment, false);
    const size_t offset = -(uintptr_t)whole % alignment;
    struct block *b = (struct block *)(void *)(whole + offset) - 1;
    *b = ((struct block *)(void *)whole)[-1];
    b->offset = (uint32_t)offset;
    return whole + offset;
}

void *memalign(size_t alignment, size_t bytes)
{
    return aligned_alloc(alignment, bytes);
}

int posix_memalign(void **ret, size_t alignment, size_t bytes)
{
    *ret = aligned_alloc(alignment, bytes);
    return 0;
}
