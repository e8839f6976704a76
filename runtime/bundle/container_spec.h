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
    bool fill;         /* a volume: if it is empty, it gets the image's files at @target */
    /* The owner and mode to give @source (runtime/container/mounts/mount_owner.h); "" and 0: leave
     * them unchanged. */
    char *uid;
    char *gid;
    int64_t mode;
    char *base;          /* the host directory that @source is a subpath of, or "" (subpath.h) */
    bool writable_below; /* @read_only does not cover what is mounted below @source */
    bool base_mounted;   /* @base must be a mount point */
} RECORD(container_mount);

/* What to run: a record, that container_create() borrows. An empty string means the default. */
struct container_spec {
    char *id;          /* [a-z0-9-], at most 32 bytes; unique on this machine */
    char *image;       /* name or manifest digest; must be on this machine */
    char **entrypoint; /* with entrypoint_set: instead of the image's, whose cmd it clears */
    size_t entrypoint_n;
    bool entrypoint_set;
    char **command; /* with command_set: instead of the image's cmd */
    size_t command_n;
    bool command_set;
    char **env; /* "K=V", over the image's */
    size_t env_n;
    /* Files that hold one "K=V" each, under @env. They are read at each start, so that the values
     * are not stored with this spec. */
    char **env_files;
    size_t env_files_n;
    /* Expand $(NAME) in @env, @entrypoint and @command at each start (variable_expansion.h). */
    bool expand;
    struct pair *facts; /* more names for that, which are not variables of the container */
    size_t facts_n;
    char *hostname;
    char *user;        /* "": the image's; "1000:1000", or names of its passwd */
    char *working_dir; /* "": the image's */
    char *stop_signal; /* "": the image's, else SIGTERM; as in signals.h */
    struct container_mount *mounts;
    size_t mounts_n;
    char *netns;          /* path of its network namespace; "": the host's */
    char *resolv_conf;    /* content of /etc/resolv.conf; "": the host's */
    char *hosts;          /* content of /etc/hosts; "": just localhost and hostname */
    int64_t cpu_milli;    /* limit in thousandths of a CPU, 0: none */
    int64_t memory_bytes; /* limit, 0: none */
    int64_t pids_max;     /* 0: 4096 */
    bool read_only;       /* read-only root */
    bool reaper;          /* has SHIM_INIT_PATH, for the commands of container_exec() */
    struct pair *labels;  /* kept and shown, without effect */
    size_t labels_n;
    struct container_options options; /* except names and networks, which are set above */
    char *pid_of;                     /* ID of the container whose PID namespace it joins */
    char *ipc_of;                     /* the same for its IPC namespace and /dev/shm */
    struct pod_options pod;
} RECORD(container_spec);

#endif
