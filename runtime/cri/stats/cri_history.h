/* SPDX-License-Identifier: Apache-2.0 */
/*
 * cri_history - a cache (struct cri_history) of CPU readings and of the sizes of writable layers,
 * kept between the CRI's statistics calls.
 *
 * A layer is measured on a thread that exists only while there is work, and only after somebody
 * has asked for its size. Entries that nobody asks for are forgotten. Any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_STATS_CRI_HISTORY_H
#define WHERRY_RUNTIME_CRI_STATS_CRI_HISTORY_H

#include <stdint.h>

struct cri_history;

struct layer_size {
    int64_t bytes;
    int64_t inodes;
    int64_t wall_ms; /* when it was measured */
};

/* Return an empty history, never NULL. Free it with cri_history_free(). */
struct cri_history *cri_history_new(void);

/* Free @history, and cancel any running measurement. No other call may be in progress. NULL is
 * fine. */
void cri_history_free(struct cri_history *history);

/* Record that @id has used a total of @cpu_ns of CPU time at the monotonic time @now_ns. Returns
 * the CPU nanoseconds used per second between two readings that are at least a second apart, or -1
 * until there are two such readings. */
int64_t cri_history_cpu_rate(struct cri_history *history, const char *id, int64_t cpu_ns,
                             int64_t now_ns);

/* Set *@ret_size to the last known size of the directory @path, and start a new measurement if that
 * size is old. If no size is known yet, wait for it until the monotonic time @until_ms. Returns
 * false if the size is still unknown then. */
bool cri_history_layer_size(struct cri_history *history, const char *path, int64_t until_ms,
                            struct layer_size *ret_size);

#endif
