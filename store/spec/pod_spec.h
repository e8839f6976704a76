/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pod_spec - a task's init containers and scratch directories. Part of model.h.
 *
 * An init container runs to completion before the task's main container starts, as in a Kubernetes
 * pod. Compose files list them under pre_start. The init containers of a task are its steps,
 * numbered from 1; step 0 is the main container. The mounts of a step are in the lists of the
 * service's spec, marked with the step's number. So placement, permissions and backups cover those
 * mounts without knowing about steps. pre_start.h has the functions.
 */
#ifndef WHERRY_STORE_SPEC_POD_SPEC_H
#define WHERRY_STORE_SPEC_POD_SPEC_H

#include "base/record/record.h"

enum {
    PRE_START_MAX = 16,
    SCRATCH_MOUNTS_MAX = 256,
};

/* An init container. An empty field takes its value from the service's spec. */
struct pre_start {
    char *name; /* for messages */
    char *image;
    char *image_digest; /* the digest that @image resolved to, as in struct spec */
    char **entrypoint;
    size_t entrypoint_n;
    bool entrypoint_set;
    char **command;
    size_t command_n;
    char **environment; /* "K=V"; these override the service's variables */
    size_t environment_n;
    char *user;
    char *working_dir;
    bool per_replica; /* every task runs this step; otherwise one task runs it for all */
    /* The step inherits none of the service's variables, mounts, files, user and permissions. */
    bool separate;
    bool privileged;
    char **cap_add;
    size_t cap_add_n;
    char **cap_drop;
    size_t cap_drop_n;
    char **group_add;
    size_t group_add_n;
    bool no_new_privileges;
    char *seccomp;
    char *apparmor;
    bool read_only;
    int64_t cpu_milli;
    int64_t memory_bytes;
} RECORD(pre_start);

/* A mount of a scratch directory, like a Kubernetes emptyDir. A task shares the directory with its
 * init containers and sidecars, and the directory is deleted with the task. */
struct scratch_mount {
    char *name;
    char *target;
    char *subpath;
    bool read_only;
    bool memory;        /* the directory is a tmpfs */
    int64_t size_bytes; /* the size of the tmpfs; 0: the memory limit, or else half of the RAM */
    char *gid;          /* the group of new files; "": the group of their creator */
    int64_t step;       /* the container that has this mount; 0: the main container */
    /* The directory is the container's own, and has only the configs and secrets that are mounted
     * in it. They are links through "..data", as in a volume that the kubelet fills. */
    bool links FIELD(.since = 11);
} RECORD_AS(scratch_mount, "scratch");

#endif
