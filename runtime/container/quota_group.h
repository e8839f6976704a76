/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_group - cgroups (v1 or v2) that enforce a quota on several containers together.
 *
 * A group is named by its path below the cgroup CGROUP_PARENT/container. Each component of that
 * path begins with QUOTA_GROUP_PREFIX, so it cannot clash with a container ID. A container enters
 * its group when it starts. A running container cannot be moved, because its memory would stay
 * charged to the old cgroup. It can only be "capped", which means that its own limits are lowered.
 *
 * All functions block. One thread at a time may call them for the same group or container.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_QUOTA_GROUP_H
#define WHERRY_RUNTIME_CONTAINER_QUOTA_GROUP_H

#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;

#define QUOTA_GROUP_PREFIX "quota."

/* In each field, 0 means no limit. */
struct group_limits {
    /* On cgroup v1, this limits memory and swap together. On v2, memory and swap each get this
     * limit. */
    int64_t memory_bytes;
    int64_t cpu_milli;
    int64_t processes;
};

struct group_usage {
    int64_t memory_bytes; /* includes tmpfs and swap, but not reclaimable page cache */
    int64_t processes;
    int64_t throttled_periods; /* the total number of 100 ms periods with CPU throttling */
};

/* Create @group if it is missing, and set its limits. On cgroup v1, a CPU limit fails if it is
 * above the parent's or below a child's. Returns ERR_UNSUPPORTED if a controller is missing, and
 * ERR_CONFLICT if the memory limit could not be lowered. If one limit fails, the others are still
 * set. */
int quota_group_limit(struct runtime *rt, const char *group, const struct group_limits *limits,
                      struct err *err);

/* Remove the limits of @group, if it exists. */
void quota_group_lift(struct runtime *rt, const char *group);

/* Return what @group uses. All fields are 0 if the group does not exist. */
struct group_usage quota_group_usage(struct runtime *rt, const char *group);

/* Remove the groups for which @is_wanted returns false. If such a group still has containers, only
 * its limits are removed. If @is_wanted is NULL, remove only the empty groups. */
void quota_group_sweep(struct runtime *rt, bool (*is_wanted)(void *arg, const char *group),
                       void *arg);

/* Put container @id into @group from its next start, or into no group if @group is "". Nothing
 * changes if the container is running. */
int quota_group_set(struct runtime *rt, const char *id, const char *group, struct err *err);

/* Return the group that container @id runs in, as a new string. Returns "" if the container is in
 * no group, and NULL if it is not running. */
char *quota_group_of_container(struct runtime *rt, const char *id);

/* Return the memory, processes and CPU throttling of the running container @id. */
struct group_usage quota_group_container_usage(struct runtime *rt, const char *id);

/* Lower the limits of the running container @id to @cap. Where a field of @cap is 0 or above the
 * container's configured limit, the configured limit is restored. Does nothing for a virtual
 * machine. Fails as quota_group_limit() does. */
int quota_group_cap_container(struct runtime *rt, const char *id, const struct group_limits *cap,
                              struct err *err);

#endif
