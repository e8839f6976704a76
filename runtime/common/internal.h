/* SPDX-License-Identifier: Apache-2.0 */
/*
 * internal - an open runtime, as the folders of runtime/ see it. Not for other rooms.
 */
#ifndef WHERRY_RUNTIME_COMMON_INTERNAL_H
#define WHERRY_RUNTIME_COMMON_INTERNAL_H

#include "runtime/common/cgroup.h"
#include "runtime/common/peers.h"
#include "runtime/common/registry.h"

#include <stdint.h>
#include <sys/types.h>

struct err;
struct index;
struct oci_list;
struct seccomp_cache;
struct seccomp_profile;
struct trash;

enum cgroup_mode {
    CGROUP_V1,     /* controllers on v1 hierarchies, no cgroup2 mount */
    CGROUP_HYBRID, /* controllers on v1, an empty cgroup2 at unified/ */
    CGROUP_V2,
};

struct runtime {
    char *data_dir;
    char *run_dir;
    char *cgroup_parent;
    char *program_dir;
    char **plain_http;              /* NULL-terminated or NULL */
    char **cdi_dirs;                /* NULL-terminated; a later one takes precedence */
    registry_access_cb on_registry; /* how registries are reached; NULL: anonymously */
    void *on_registry_arg;
    int registry_stall_s; /* without bytes so long a registry stalls; 0: the usual */
    char *exits_dir;      /* run_dir/exits */
    struct oci_list *oci; /* the OCI runtimes (oci.h) */
    enum cgroup_mode cgroup_mode;
    struct cgroup_mount cgroup_mounts[CGROUP_MOUNTS_MAX];
    size_t cgroup_mounts_n;
    struct seccomp_cache *seccomp_cache;
    struct seccomp_profile *seccomp; /* the default for containers, NULL: the built-in one */
    uint32_t userns_base;            /* first id of the ranges for user namespaces (idmap.h) */
    char boot_id[40];                /* /proc/sys/kernel/random/boot_id */
    struct index *index;             /* images/index.db, thread-safe by its own lock */
    struct trash *trash;
    int lock_fd;
    struct runtime_peers peers; /* zero: none */
};

/* Paths of container @id; the caller frees them. */
char *container_data_dir(const struct runtime *rt, const char *id);
char *container_state_dir(const struct runtime *rt, const char *id);
char *container_group(const struct runtime *rt, const char *id);

/* A symbolic link in a container's state directory, to the name of its quota's group. */
#define CONTAINER_GROUP_LINK "quota-group"

/* A symbolic link in its data directory, to its cgroup if that is in a pod's
 * (pod_options.cgroup_parent). */
#define CONTAINER_POD_LINK "pod-cgroup"

/* The name of its quota's group, or "" without one. The caller frees it. */
char *container_group_parent(const struct runtime *rt, const char *id);

#endif
