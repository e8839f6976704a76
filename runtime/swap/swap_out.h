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
#include <stdint.h>

struct runtime;

struct memory_room {
    int64_t total_bytes;     /* 0: not known */
    int64_t available_bytes; /* what can be allocated without swapping */
    int64_t swap_free_bytes;
};

/* Return the total and available memory and the free swap of the machine. If a cgroup that contains
 * all containers has less, return the cgroup's figures instead. */
struct memory_room swap_out_read_room(const struct runtime *rt);

/* Allow container @id to use as much swap as its memory limit, until the container stops. */
void swap_out_allow(const struct runtime *rt, const char *id);

/* Move the memory of container @id to swap, and drop its file cache, except for its working set:
 * the pages that it needs first when it wakes up (working_set.h). Returns when nothing more can be
 * freed, or within tens of milliseconds after
 * *@cancel is set. */
void swap_out_container(const struct runtime *rt, const char *id, const atomic_bool *cancel);

/* Start reading the working set of the thawed container @id back from swap. If the working set is
 * not known yet, read all of the container's memory, provided that it is small and the node has
 * room. */
void swap_out_undo(const struct runtime *rt, const char *id);

#endif
