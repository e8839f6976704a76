/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replication_size - how large the copies of a replicated volume are made.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_REPLICATION_REPLICATION_SIZE_H
#define WHERRY_STORE_REPLICATION_REPLICATION_SIZE_H

#include "store/model.h"

/* What a volume's Compose file allows. 0 means no bound, and the limit wins over the minimum. */
struct copy_bounds {
    int64_t min_bytes, limit_bytes;
};

/* Return the bounds of @volume. */
struct copy_bounds copy_bounds_of(const struct volume *volume);

/*
 * Return the size in bytes for a new volume that is to hold @used_bytes, with room to grow, within
 * @bounds.
 */
int64_t copy_first_size(int64_t used_bytes, struct copy_bounds bounds);

/*
 * Return the size that a volume of @size_bytes should have now, within @bounds. It grows when
 * @free_bytes, the space left in it, runs low.
 */
int64_t copy_next_size(int64_t size_bytes, int64_t free_bytes, struct copy_bounds bounds);

/* The bytes that each copy of the replicated @volume has, or will have if it starts empty. */
int64_t copy_planned_size(const struct volume *volume);

#endif
