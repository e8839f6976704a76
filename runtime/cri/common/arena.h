/* SPDX-License-Identifier: Apache-2.0 */
/*
 * arena - memory that is handed out in pieces and freed as a whole.
 *
 * A protobuf message is a tree of many small allocations that are all freed together. A zeroed
 * struct is an empty arena. One thread at a time.
 */
#ifndef WHERRY_RUNTIME_CRI_COMMON_ARENA_H
#define WHERRY_RUNTIME_CRI_COMMON_ARENA_H

#include <stddef.h>

struct arena {
    struct arena_block *blocks;
    size_t total_bytes; /* taken from the heap */
};

/* Wipe and free all memory of @arena, and leave it empty. The memory is wiped because requests can
 * contain passwords. */
void arena_release(struct arena *arena);
#define cleanup_arena __attribute__((cleanup(arena_release)))

/* Allocate @size zeroed bytes, aligned for pointers and 64-bit numbers. */
void *arena_alloc(struct arena *arena, size_t size) __attribute__((returns_nonnull));

/* Grow @piece, which is NULL or was allocated from an arena, to at least @size bytes. Returns its
 * address, which may have changed. */
void *arena_grow(struct arena *arena, void *piece, size_t size) __attribute__((returns_nonnull));

/* Return a copy of the @len bytes at @data, followed by a zero byte. */
void *arena_copy(struct arena *arena, const void *data, size_t len)
    __attribute__((returns_nonnull));

/* Return a copy of @text, or "" if @text is NULL. */
char *arena_string(struct arena *arena, const char *text) __attribute__((returns_nonnull));

/* Return a formatted string that is allocated in @arena. */
char *arena_printf(struct arena *arena, const char *format, ...)
    __attribute__((format(printf, 2, 3), returns_nonnull));

#endif
