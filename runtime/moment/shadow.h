/* SPDX-License-Identifier: Apache-2.0 */
/*
 * shadow - the contents that one file had at some time, while its program goes on changing it.
 *
 * A shadow knows the checksum of each block. It keeps the block itself in a sparse file of its own,
 * unless the block is in a draft (moment.h). Such a block is read from the original for as long as
 * that has it, and afterwards from the draft. So a large file of which little changes needs little
 * room. Blocking; one thread at a time.
 */
#ifndef WHERRY_RUNTIME_MOMENT_SHADOW_H
#define WHERRY_RUNTIME_MOMENT_SHADOW_H

#include <stddef.h>
#include <stdint.h>

struct block_hasher;
struct err;
struct shadow;
struct tree_guard;

enum {
    SHADOW_BLOCK_BYTES = 16 << 10,
};

/* Create the shadow of an empty file, which stores its blocks at @path. It borrows @hasher. */
struct shadow *shadow_new(const char *path, struct block_hasher *hasher);

/* Free @shadow, which may be NULL. Its file stays. */
void shadow_free(struct shadow *shadow);

/* Return how many bytes the shadow's file takes. */
int64_t shadow_bytes(const struct shadow *shadow);

/* Record that the draft has the @len bytes @data at @offset. Set @is_end if the file ends there. */
void shadow_note_draft(struct shadow *shadow, const char *data, size_t len, int64_t offset,
                       bool is_end);

/* Bring @shadow up to date with the first @size bytes of the file @fd. @guard is asked for each
 * block, with @writes if the block takes new space. After a failure, @shadow can only be freed. */
int shadow_update(struct shadow *shadow, int fd, int64_t size, const struct tree_guard *guard,
                  struct err *err);

/* Where the blocks of a draft can be found. */
struct shadow_sources {
    int original_fd; /* -1 if the file is gone */
    /* Read exactly @len bytes at @offset from the draft's copy of the file. */
    int (*read_draft)(void *arg, char *ret, size_t len, int64_t offset, struct err *err);
    void *arg;
};

/* Read up to @len bytes at @offset of the contents as of the last shadow_update(). Returns their
 * number, which is less than @len only at the end, or a negative error code. */
int64_t shadow_read(struct shadow *shadow, const struct shadow_sources *sources, char *ret,
                    size_t len, int64_t offset, struct err *err);

#endif
