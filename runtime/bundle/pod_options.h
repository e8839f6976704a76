/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pod_options - what a container of a Kubernetes pod has beyond its container_spec.
 *
 * The daemon leaves all of it empty, and a stored record then has no trace of it.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_POD_OPTIONS_H
#define WHERRY_RUNTIME_BUNDLE_POD_OPTIONS_H

#include "base/record/key_value_pair.h"
#include "base/record/record.h"

struct hugepage_limit {
    char *page_size; /* as in the names of the cgroup's files: "2MB", "1GB" */
    int64_t bytes;   /* 0 allows none */
} RECORD(hugepage_limit);

struct pod_options {
    /* Required by all other fields. It also replaces these defaults of the daemon:
     * - There is no process limit unless pids_max is set, and no minimum for memory_bytes.
     * - An oom_score_adj that this process may not set is raised to its own.
     * - memswap_bytes is ignored without a memory limit, or if the kernel does not count swap.
     * - The user has the groups that the image lists for it, even if a group is given.
     * - A shared mount whose source is not shared fails the start.
     * - With the host's PID namespace, too, all processes are killed when the first one exits. */
    bool enabled;
    char *cgroup_parent; /* absolute, in cgroupfs form; "": the runtime's */
    char *cgroup_name;   /* of its own cgroup in that; "": its ID */
    /* Paths of what it shares with its pod; "": it has its own, or what its options say. */
    char *ipc_namespace;
    char *uts_namespace;
    char *shm_dir;
    char *pid_holder; /* the file of runtime/container/pid_holder.h */
    char
        *log_path; /* its log goes here, and is not rotated (runtime/container/inspect/pod_log.h) */
    /* In place of the default lists, unless both are empty. */
    char **masked_paths;
    size_t masked_paths_n;
    char **readonly_paths;
    size_t readonly_paths_n;
    bool strict_groups;               /* the user has only its own group and group_add */
    int64_t cpu_quota_us;             /* in place of cpu_milli; 0 or less: no limit */
    int64_t cpu_period_us;            /* 0: 100,000 */
    char *cpuset_mems;                /* "0-1" */
    struct hugepage_limit *hugepages; /* limits of 0 are ignored without the hugetlb controller */
    size_t hugepages_n;
    struct pair *unified; /* files of its cgroup and their values; cgroup v2 only */
    size_t unified_n;
} RECORD(pod_options);

#endif
