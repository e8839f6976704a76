/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copy_size - how large the copies of a replicated volume are made.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_REPLICATION_COPY_SIZE_H
#define WHERRY_STORE_REPLICATION_COPY_SIZE_H

#include "store/model.h"

/* The minimum and maximum size that the Compose file sets for a volume. 0 means no bound. If they
 * conflict, the maximum wins. */
struct copy_bounds {
    int64_t min_bytes, limit_bytes;
};

/* Return the bounds of @volume. */
struct copy_bounds copy_size_bounds(const struct volume *volume);

/*
 * Return the size in bytes for a new volume that is to hold @used_bytes, with room to grow, within
 * @bounds.
 */
int64_t copy_size_first(int64_t used_bytes, struct copy_bounds bounds);

/*
 * Return the size that a volume of @size_bytes should have now, within @bounds. The size grows when
 * the volume's free space, @free_bytes, runs low.
 */
int64_t copy_size_next(int64_t size_bytes, int64_t free_bytes, struct copy_bounds bounds);

/* Return the size in bytes of each copy of the replicated @volume. If no size is set yet, return
 * the size that an empty volume gets. */
int64_t copy_size_planned(const struct volume *volume);

#endif
