/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stats_cache - what statistics remember between calls: CPU readings, and the sizes of writable
 * layers.
 *
 * A layer is measured on a thread that exists only while there is work, and only after somebody
 * has asked for its size. Entries that nobody asks for are forgotten. Any thread.
 */
#ifndef WHERRY_RUNTIME_CRI_STATS_STATS_CACHE_H
#define WHERRY_RUNTIME_CRI_STATS_STATS_CACHE_H

#include <stdbool.h>
#include <stdint.h>

struct cri_history;

struct layer_size {
    int64_t bytes;
    int64_t inodes;
    int64_t wall_ms; /* when it was measured */
};

/* Return an empty history, never NULL. Free it with cri_history_free(). */
struct cri_history *cri_history_new(void);

/* Cancels a running measurement. No other call may be in progress. NULL is fine. */
void cri_history_free(struct cri_history *history);

/* Note that @id has used @cpu_ns by @now_ns (monotonic). Returns its CPU nanoseconds per second
 * between two readings that are at least a second apart, or -1 until there are two. */
int64_t cri_history_cpu_rate(struct cri_history *history, const char *id, int64_t cpu_ns,
                             int64_t now_ns);

/* The last known size of the directory @path, which is measured again if that is old. The first
 * measurement is waited for until @until_ms (monotonic); false if it takes longer. */
bool cri_history_layer_size(struct cri_history *history, const char *path, int64_t until_ms,
                            struct layer_size *ret_size);

#endif
