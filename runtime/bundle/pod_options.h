/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pod_options - the extra settings, in container_spec.pod, of a container in a Kubernetes pod.
 *
 * Only wherry-cri, the runtime for Kubernetes, sets them. Wherry's own daemon leaves them empty,
 * and empty settings are omitted when the container's spec is stored.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_POD_OPTIONS_H
#define WHERRY_RUNTIME_BUNDLE_POD_OPTIONS_H

#include "base/record/pair.h"
#include "base/record/record.h"

struct hugepage_limit {
    char *page_size; /* as in the names of the cgroup's files: "2MB", "1GB" */
    int64_t bytes;   /* the limit; 0 allows no huge pages of this size */
} RECORD(hugepage_limit);

struct pod_options {
    /* Must be true if any other field is set. It also changes the daemon's defaults as follows:
     * - There is no process limit unless pids_max is set, and no minimum for memory_bytes.
     * - An oom_score_adj that this process may not set is raised to this process's own value.
     * - memswap_bytes is ignored without a memory limit, or if the kernel does not count swap.
     * - The user has the groups that the image lists for it, even if a group is given.
     * - A shared mount whose source is not shared fails the start.
     * - When the first process exits, all others are killed, even in the host's PID namespace. */
    bool enabled;
    char *cgroup_parent; /* an absolute cgroupfs path; "" means the runtime's parent cgroup */
    /* The container's cgroup in cgroup_parent; "" means its ID. If the name is "PREFIX-NAME.scope",
     * then cgroup_parent must be a slice, and systemd creates the cgroup. */
    char *cgroup_name;
    /* The path of the pod's user namespace, or "". It requires options.userns, and must own the
     * pod's other namespaces. It maps @ids_n user and group IDs, from 0 on, to the node's IDs from
     * @first_id on. */
    char *user_namespace;
    int64_t first_id;
    int64_t ids_n;
    /* Paths of the namespaces and the /dev/shm that the container shares with its pod. If a path is
     * "", the container gets a private one, unless its other options say otherwise. */
    char *ipc_namespace;
    char *uts_namespace;
    char *shm_dir;
    /* The file that identifies process 1 of the pod (runtime/container/pid_holder.h). */
    char *pid_holder;
    /* The ID of the container that holds the pod's gVisor sandbox or virtual machine
     * (runtime/container/oci/pod_guest.h), or "". That container names itself, and has no image. */
    char *guest;
    bool shares_guest_pids; /* it runs in the PID namespace of that container */
    /* The container's log file, which Wherry does not rotate (runtime/container/inspect/pod_log.h).
     */
    char *log_path;
    /* Paths to hide, and paths to make read-only. These lists replace the default lists, unless
     * both are empty and the pod has no user namespace. */
    char **masked_paths;
    size_t masked_paths_n;
    char **readonly_paths;
    size_t readonly_paths_n;
    bool strict_groups;               /* the user gets only its primary group and group_add */
    int64_t cpu_quota_us;             /* replaces cpu_milli; 0 or less means no limit */
    int64_t cpu_period_us;            /* 0 means 100,000 */
    char *cpuset_mems;                /* the allowed NUMA memory nodes, such as "0-1" */
    struct hugepage_limit *hugepages; /* limits of 0 are ignored without the hugetlb controller */
    size_t hugepages_n;
    struct pair *unified; /* cgroup file names and the values to write to them; cgroup v2 only */
    size_t unified_n;
} RECORD(pod_options);

#endif
