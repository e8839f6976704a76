/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pod_spec - a task's init containers and scratch directories. Part of model.h.
 *
 * The init containers of a task are its steps, numbered from 1; step 0 is the main container. What
 * a step mounts is in the lists of its service's spec, marked with its number. So placement,
 * permissions and backups cover it without knowing of steps. pre_start.h has the functions.
 */
#ifndef WHERRY_STORE_SPEC_POD_SPEC_H
#define WHERRY_STORE_SPEC_POD_SPEC_H

#include "base/record/record.h"

enum {
    PRE_START_MAX = 16,
    SCRATCH_MOUNTS_MAX = 256,
};

/* An init container. What is empty here is as in the service's spec. */
struct pre_start {
    char *name; /* for messages */
    char *image;
    char *image_digest; /* of @image, as in the spec */
    char **entrypoint;
    size_t entrypoint_n;
    bool entrypoint_set;
    char **command;
    size_t command_n;
    char **environment; /* "K=V", over the service's */
    size_t environment_n;
    char *user;
    char *working_dir;
    bool per_replica; /* else one task runs it for all */
    /* It gets none of the service's variables, mounts, files, user and permissions. */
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

/* A mount of a directory that a task shares with its steps and sidecars, and that goes with it. */
struct scratch_mount {
    char *name;
    char *target;
    char *subpath;
    bool read_only;
    bool memory;        /* it is a tmpfs */
    int64_t size_bytes; /* of that; 0: the memory limit, or else half of the memory */
    char *gid;          /* the group of new files in it; "": their creator's */
    int64_t step;
} RECORD_AS(scratch_mount, "scratch");

#endif
