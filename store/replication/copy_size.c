/* SPDX-License-Identifier: Apache-2.0 */
#include "store/replication/copy_size.h"

#include "store/spec/options.h"

#define MIB ((int64_t)1 << 20)
#define GIB ((int64_t)1 << 30)

struct copy_bounds copy_size_bounds(const struct volume *volume)
{
    return (struct copy_bounds){volume->min_bytes, volume_size(volume->options, volume->options_n)};
}

static int64_t within(int64_t bytes, struct copy_bounds bounds)
{
    if (bytes < bounds.min_bytes)
        bytes = bounds.min_bytes;
    if (bounds.limit_bytes > 0 && bytes > bounds.limit_bytes)
        bytes = bounds.limit_bytes;
    return bytes / MIB * MIB;
}

/* How much is kept free, and how much is added when it is not. */
static int64_t margin(int64_t bytes)
{
    return bytes / 4 < GIB ? GIB : bytes / 4 > 16 * GIB ? 16 * GIB : bytes / 4;
}

int64_t copy_size_first(int64_t used_bytes, struct copy_bounds bounds)
{
    return within(used_bytes + 2 * margin(used_bytes), bounds);
}

int64_t copy_size_next(int64_t size_bytes, int64_t free_bytes, struct copy_bounds bounds)
{
    if (free_bytes >= margin(size_bytes))
        return within(size_bytes, bounds);
    return within(size_bytes + margin(size_bytes), bounds);
}

int64_t copy_size_planned(const struct volume *volume)
{
    if (volume->replication.wanted_bytes > 0)
        return volume->replication.wanted_bytes;
    return copy_size_first(0, copy_size_bounds(volume));
}
