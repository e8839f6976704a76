/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_scan - measure what one stack has on this node's disk, and set the kernel's limit for it.
 *
 * A stack's data is a set of parts: its volumes, and each container's writable layer, logs and
 * project files. Where the file system has project quotas, volumes and layers
 * join the stack's project just before a task starts on them, and the kernel counts them. All other
 * parts are walked. The project's limit is what those others leave of the allowance.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_NODE_STORAGE_USAGE_DISK_SCAN_H
#define WHERRY_NODE_STORAGE_USAGE_DISK_SCAN_H

#include "runtime/common/tree_size.h"
#include "store/quota/disk_balance.h"

struct runtime;

struct scanned_task {
    int64_t id;
    bool runs;
    bool waits; /* for this scan, before it starts */
};

struct disk_part {
    char *path;
    struct tree_size size; /* zero if it is joined */
    int64_t *writers;      /* tasks */
    size_t writers_n;
    bool may_join; /* it is the stack's own volume, or a layer */
    bool is_layer;
    bool in_use, awaited; /* by a task that runs, and by one that waits */
    bool joined;
};

struct disk_parts {
    struct disk_part *all;
    size_t n;
};

struct disk_scan {
    struct runtime *runtime;
    const char *data_dir;
    atomic_bool cancel;
    char *stack;
    struct scanned_task *tasks;
    size_t tasks_n;
    char **volumes; /* names of its named volumes, wherever they are */
    size_t volumes_n;
    uint32_t project;             /* its project ID; 0: the stack has no quota */
    struct disk_amount allowance; /* on this node */
    struct disk_amount margin;
    /* In: skip the scan if the tasks' CPU time is still this; -1: never. Out: what it is. */
    int64_t cpu_ns;

    bool skipped; /* then the rest is not set */
    bool project_quotas;
    bool watched; /* a running task can write where the kernel does not limit it, logs aside */
    struct disk_amount used;
    struct disk_parts parts;
};

/* True when the kernel can limit the containers and volumes in @data_dir together. */
bool disk_scan_has_project_quotas(const char *data_dir);

/* Fill in the results. */
void disk_scan_run(struct disk_scan *scan);

/* Free @scan and what it owns. */
void disk_scan_free(struct disk_scan *scan);

/* The part at @path, or NULL. Borrowed. */
struct disk_part *disk_parts_find(const struct disk_parts *parts, const char *path);

/* Free what @parts owns and zero it. */
void disk_parts_release(struct disk_parts *parts);

#endif
