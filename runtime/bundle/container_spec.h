/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_spec - the settings from which a container is created.
 */
#ifndef WHERRY_RUNTIME_BUNDLE_CONTAINER_SPEC_H
#define WHERRY_RUNTIME_BUNDLE_CONTAINER_SPEC_H

#include "base/container/container_options.h"
#include "runtime/bundle/pod_options.h"

struct container_mount {
    char *source; /* absolute path on this machine */
    char *target; /* absolute path in the container */
    bool read_only;
    char *propagation; /* "rprivate", "rshared", "rslave"...; "": rprivate */
    bool fill; /* if @source is an empty volume, copy the image's files at @target into it */
    /* The owner and mode to give @source (runtime/container/mounts/mount_owner.h); the values ""
     * and 0 leave them unchanged. */
    char *uid;
    char *gid;
    int64_t mode;
    char *base;          /* the host directory that @source is a subpath of, or "" (subpath.h) */
    bool writable_below; /* @read_only does not cover what is mounted below @source */
    bool base_mounted;   /* @base must be a mount point */
    bool unmapped;       /* in a user namespace, the owners of its files are not shifted */
} RECORD(container_mount);

/* The settings of one container. container_create() borrows this struct. An empty string means the
 * default. */
struct container_spec {
    char *id;    /* [a-z0-9-], at most 32 bytes; unique on this machine */
    char *image; /* name or manifest digest; must be on this machine */
    /* If entrypoint_set is true, this replaces the image's ENTRYPOINT and clears its CMD. */
    char **entrypoint;
    size_t entrypoint_n;
    bool entrypoint_set;
    char **command; /* if command_set is true, this replaces the image's CMD */
    size_t command_n;
    bool command_set;
    char **env; /* "K=V" entries, which override the image's variables */
    size_t env_n;
    /* Files that hold one "K=V" each. @env overrides them. They are read at each start, so that the
     * values are not stored with this spec. */
    char **env_files;
    size_t env_files_n;
    /* Expand $(NAME) in @env, @entrypoint and @command at each start (expansion.h). */
    bool expand;
    struct pair *facts; /* more names for @expand, which are not put into the environment */
    size_t facts_n;
    char *hostname;
    char *user;        /* "1000:1000", or names from the image's passwd; "" for the image's user */
    char *working_dir; /* "": the image's */
    char *stop_signal; /* a signal name as in container_signal.h; "" for the image's, or else
                          SIGTERM */
    struct container_mount *mounts;
    size_t mounts_n;
    char *netns;          /* path of its network namespace; "": the host's */
    char *resolv_conf;    /* content of /etc/resolv.conf; "": the host's */
    char *hosts;          /* content of /etc/hosts; "": just localhost and hostname */
    int64_t cpu_milli;    /* limit in thousandths of a CPU, 0: none */
    int64_t memory_bytes; /* limit, 0: none */
    int64_t pids_max;     /* the process limit; 0 means 4096 */
    bool read_only;       /* read-only root */
    /* Mount Wherry's init program at SHIM_INIT_PATH, to supervise the commands of container_exec().
     */
    bool reaper;
    struct pair *labels; /* stored and shown, but without any effect */
    size_t labels_n;
    /* Its host name and network options are ignored, because the fields above set them. */
    struct container_options options;
    char *pid_of;           /* ID of the container whose PID namespace it joins */
    char *ipc_of;           /* ID of the container whose IPC namespace and /dev/shm it joins */
    struct pod_options pod; /* the settings of a container in a Kubernetes pod */
} RECORD(container_spec);

#endif
