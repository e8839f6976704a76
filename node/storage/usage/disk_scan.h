/* SPDX-License-Identifier: Apache-2.0 */
/*
 * disk_scan - measure what one stack has on this node's disk, and set the kernel's
 * limit for it.
 *
 * A stack's data is a set of "parts": its volumes, and each container's writable layer, logs and
 * files from the Compose directory. If the file system has project quotas (the kernel's limits for
 * a set of directories, as in XFS and ext4), volumes and layers "join" the stack's quota project
 * just before a task starts on them, and the kernel counts them. All other parts are measured by
 * walking their directories. The project's limit is the stack's allowance minus the size of those
 * other parts.
 *
 * Blocking; any thread.
 */
#ifndef WHERRY_NODE_STORAGE_USAGE_DISK_SCAN_H
#define WHERRY_NODE_STORAGE_USAGE_DISK_SCAN_H

#include "runtime/common/tree_size.h"
#include "store/quota/disk_balance.h"

struct runtime;

/* A task of the stack on this node. */
struct scanned_task {
    int64_t id;
    bool runs;
    bool waits; /* the task waits for this scan before it starts */
};

struct disk_part {
    char *path;
    struct tree_size size; /* zero if the part has joined the project */
    int64_t *writers;      /* the IDs of the tasks that can write to it */
    size_t writers_n;
    bool may_join; /* it is the stack's own volume, or a layer */
    bool is_layer;
    bool in_use, awaited; /* a running task uses it; a waiting task will write to it */
    bool joined;          /* it is in the stack's quota project */
};

struct disk_parts {
    struct disk_part *all;
    size_t n;
};

/* One measurement of a stack. The caller sets the fields up to @cpu_ns; the rest are results. */
struct disk_scan {
    struct runtime *runtime;
    const char *data_dir;
    atomic_bool cancel;
    char *stack;
    struct scanned_task *tasks;
    size_t tasks_n;
    char **volumes; /* the names of the stack's named volumes, on any node */
    size_t volumes_n;
    uint32_t project; /* the ID of the stack's quota project; 0 if the stack has no quota */
    struct disk_amount allowance; /* how much the stack may use on this node */
    struct disk_amount margin;    /* no part joins unless this much of the allowance is free */
    /* The scan is skipped if the total CPU time of the tasks still equals this value. Set it to -1
     * to force a scan. The scan stores the current CPU time here. */
    int64_t cpu_ns;

    bool skipped;        /* the scan was skipped, so the fields below are not set */
    bool project_quotas; /* the file system has project quotas */
    /* A running task can write to a part, other than its logs, that the kernel does not limit. */
    bool watched;
    struct disk_amount used;
    struct disk_parts parts;
};

/* True when the kernel can limit the containers and volumes in @data_dir together. */
bool disk_scan_has_project_quotas(const char *data_dir);

/* Measure the stack of @scan, update the kernel's limit, and store the results in @scan. */
void disk_scan_run(struct disk_scan *scan);

/* Free @scan and what it owns. */
void disk_scan_free(struct disk_scan *scan);

/* Return the part at @path, or NULL. The result is borrowed. */
struct disk_part *disk_parts_find(const struct disk_parts *parts, const char *path);

/* Free what @parts owns and zero it. */
void disk_parts_release(struct disk_parts *parts);

#endif
