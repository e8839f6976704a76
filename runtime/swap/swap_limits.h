/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swap_limits - how much of the machine's memory and swap a node's containers can use.
 *
 * That is less than the machine has if the node's cgroup parent, or a group above it, has limits.
 * Reading the limits takes a few kernel files and never waits for a disk. Any thread.
 */
#ifndef WHERRY_RUNTIME_SWAP_SWAP_LIMITS_H
#define WHERRY_RUNTIME_SWAP_SWAP_LIMITS_H

#include <stdint.h>

struct runtime;

struct swap_limits {
    int64_t memory_bytes; /* the lowest memory limit of those cgroups; INT64_MAX: no limit */
    int64_t swap_bytes;   /* the lowest swap limit of those cgroups; INT64_MAX: no limit */
    /* The kernel counts swap against cgroup limits. If not, a container can exceed its memory limit
     * by swapping. */
    bool accounted;
    const char *unusable; /* why the kernel cannot swap out one container on request, or NULL */
};

/* Read the limits that hold for all containers of @rt together. */
struct swap_limits swap_limits_read(const struct runtime *rt);

#endif
