/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swap_out - swap out a frozen container, and report how much memory is left for containers.
 *
 * It uses memory.reclaim on cgroup v2 (Linux 5.19), and memory.force_empty on v1. Everything
 * blocks; any thread.
 */
#ifndef WHERRY_RUNTIME_SWAP_SWAP_OUT_H
#define WHERRY_RUNTIME_SWAP_SWAP_OUT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct runtime;

struct memory_room {
    int64_t total_bytes;     /* 0: not known */
    int64_t available_bytes; /* without swapping */
    int64_t swap_free_bytes;
};

/* Read the machine's memory, or that of a cgroup around all containers if it has less left. */
struct memory_room memory_room_read(const struct runtime *rt);

/* Let container @id have as much in swap as its memory limit, for the rest of its run. */
void container_allow_swap(const struct runtime *rt, const char *id);

/* Move the memory of container @id to swap, and drop its file cache, except for its working set
 * (working_set.h). Returns when nothing more can be freed, or within some ten milliseconds after
 * *@cancel is set. */
void container_swap_out(const struct runtime *rt, const char *id, const atomic_bool *cancel);

/* Begin to read from swap what container @id needs now that it is thawed: its working set, or
 * while that is not known all of its memory, if it is small and the node has room. */
void container_swap_in(const struct runtime *rt, const char *id);

#endif
