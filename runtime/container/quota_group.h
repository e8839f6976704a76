/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_group - cgroups (v1 or v2) that enforce a quota on several containers together.
 *
 * A group is named by its path below PARENT/container, and each part of it begins with
 * QUOTA_GROUP_PREFIX, which no container's ID does. A container enters its group when it starts.
 * One that runs cannot be moved, because its memory would stay charged where it is. It can only be
 * capped: given a lower limit of its own.
 *
 * All functions block. One thread at a time may call them for the same group or container.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_QUOTA_GROUP_H
#define WHERRY_RUNTIME_CONTAINER_QUOTA_GROUP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;

#define QUOTA_GROUP_PREFIX "quota."

/* 0: none. */
struct group_limits {
    int64_t memory_bytes; /* version 1: with swap. Version 2: as much again may be in swap */
    int64_t cpu_milli;
    int64_t processes;
};

struct group_usage {
    int64_t memory_bytes; /* with tmpfs and swap, without files that the kernel can read again */
    int64_t processes;
    int64_t throttled_periods; /* of 100 ms, so far */
};

/* Create @group if it is missing, and set its limits. On version 1 a CPU limit fails if it is above
 * the parent's or below a child's. ERR_UNSUPPORTED: a controller is missing. ERR_CONFLICT: only
 * the memory limit could not be lowered. After an error the other limits are set all the same. */
int quota_group_limit(struct runtime *rt, const char *group, const struct group_limits *limits,
                      struct err *err);

/* Remove the limits of @group, if it exists. */
void quota_group_lift(struct runtime *rt, const char *group);

/* Zero for a group that does not exist. */
struct group_usage quota_group_usage(struct runtime *rt, const char *group);

/* Remove the groups that @is_wanted rejects, or lift their limits while they have containers.
 * Without @is_wanted, only remove those that are empty. */
void quota_groups_sweep(struct runtime *rt, bool (*is_wanted)(void *arg, const char *group),
                        void *arg);

/* The next runs of container @id are in @group; "": in none. Nothing changes while it runs. */
int container_set_quota_group(struct runtime *rt, const char *id, const char *group,
                              struct err *err);

/* The group that container @id runs in, "" for none, as a new string. NULL: it does not run. */
char *container_quota_group(struct runtime *rt, const char *id);

/* What the running container @id uses. */
struct group_usage container_quota_usage(struct runtime *rt, const char *id);

/* Lower the limits of the running container @id to @cap. Those that are 0 or above its own become
 * its own again. A virtual machine is left as it is. Errors as of quota_group_limit(). */
int container_cap(struct runtime *rt, const char *id, const struct group_limits *cap,
                  struct err *err);

#endif
