/* SPDX-License-Identifier: Apache-2.0 */
/*
 * container_options - a container's privileges, devices, limits and other runtime settings.
 *
 * They are a record (record.h) that mirrors a Compose service, and are the same whoever starts the
 * container.
 */
#ifndef WHERRY_BASE_CONTAINER_CONTAINER_OPTIONS_H
#define WHERRY_BASE_CONTAINER_CONTAINER_OPTIONS_H

#include "base/record/pair.h"
#include "base/record/record.h"

/* A device of the task's node. */
struct device_spec {
    char *source; /* absolute path on the node */
    char *target; /* in the container; "": as on the node */
    char *access; /* of "rwm"; "": all */
} RECORD_AS(device_spec, "device");

/* GPUs or CDI devices, as in Docker's DeviceRequest (device_request.h). */
struct device_request {
    char *driver;  /* "nvidia", "amd" or "cdi"; "": any GPU */
    int64_t count; /* -1: all; 0: those in @ids */
    char **ids;    /* "0", a UUID, or a CDI name */
    size_t ids_n;
    char **capabilities;
    size_t capabilities_n;
} RECORD(device_request);

/* A device that a node has. */
struct node_device {
    char *name;  /* a CDI name, "nvidia.com/gpu=0", or a path below /dev */
    char *file;  /* the CDI file that describes it */
    char *error; /* why it cannot be used; "": it can */
} RECORD(node_device);

struct device_inventory {
    struct node_device *devices; /* sorted by name */
    size_t devices_n;
    char **cdi_errors; /* "FILE: CAUSE" of each CDI file that cannot be read */
    size_t cdi_errors_n;
} RECORD(device_inventory);

/* A limit of setrlimit(2) by its short name, "nofile"; -1 is unlimited. */
struct ulimit_spec {
    char *name;
    int64_t soft;
    int64_t hard;
} RECORD_AS(ulimit_spec, "ulimit");

/* A file system in memory. */
struct tmpfs_spec {
    char *target;
    int64_t size_bytes; /* 0: half of the memory, as the kernel has it */
    int64_t mode;       /* permission bits; 0: 1777 */
    char **options;     /* further ones of mount(8): "noexec", "uid=1000" */
    size_t options_n;
} RECORD_AS(tmpfs_spec, "tmpfs");

/* A limit or weight of one block device of the task's node. */
struct io_spec {
    char *path;
    int64_t value; /* bytes or operations a second, or a weight */
} RECORD_AS(io_spec, "io");

struct blkio_spec {
    int64_t weight; /* 10 to 1000; 0: not given */
    struct io_spec *weights;
    size_t weights_n;
    struct io_spec *read_bps;
    size_t read_bps_n;
    struct io_spec *write_bps;
    size_t write_bps_n;
    struct io_spec *read_iops;
    size_t read_iops_n;
    struct io_spec *write_iops;
    size_t write_iops_n;
} RECORD_AS(blkio_spec, "blkio");

enum io_kind {
    IO_WEIGHT,
    IO_READ_BPS,
    IO_WRITE_BPS,
    IO_READ_IOPS,
    IO_WRITE_IOPS,
    IO_KINDS,
};

/* Where the output of a task goes. */
struct logging_spec {
    char *driver;         /* "" and "json-file": kept by the node; "none": thrown away */
    struct pair *options; /* "max-size" in bytes, "max-file": decimal numbers */
    size_t options_n;
} RECORD_AS(logging_spec, "logging");

enum init_choice {
    INIT_DEFAULT, /* of the node: no */
    INIT_YES,     /* a small init is process 1 of the container, reaping and passing signals on */
    INIT_NO,
} WORDS(init_choice);

/* The fields correspond to the Compose service keys of the same names. Empty means the default
 * everywhere. */
struct container_options {
    char **group_add; /* names or numbers */
    size_t group_add_n;
    char *domainname;
    char **extra_hosts; /* "NAME ADDRESS"; the address "host-gateway" is the task's node's */
    size_t extra_hosts_n;
    char **dns; /* servers for names outside the cluster, instead of the node's */
    size_t dns_n;
    char **dns_search;
    size_t dns_search_n;
    char **dns_opt;
    size_t dns_opt_n;
    struct tmpfs_spec *tmpfs;
    size_t tmpfs_n;
    int64_t shm_bytes;
    char **cap_add; /* "NET_ADMIN", "ALL" */
    size_t cap_add_n;
    char **cap_drop;
    size_t cap_drop_n;
    bool privileged;
    struct device_spec *devices;
    size_t devices_n;
    char **device_rules; /* "c 1:3 rwm" */
    size_t device_rules_n;
    bool no_new_privileges;
    char *seccomp;  /* "": the default profile; "unconfined"; else the profile's JSON */
    char *apparmor; /* "": the default profile; "unconfined"; else a profile's name */
    struct pair *sysctls;
    size_t sysctls_n;
    struct ulimit_spec *ulimits;
    size_t ulimits_n;
    enum init_choice init;
    bool stdin_open;
    bool tty;
    char *pid;              /* "": its own; "host" */
    char *ipc;              /* "": its own; "private", "host", "none" */
    char *uts;              /* "": its own; "host" */
    char *userns;           /* "": the node's, none; "host": none; "auto": a range of its own */
    char *cgroup;           /* "": its own with cgroup v2 only; "host", "private" */
    int64_t memswap_bytes;  /* memory and swap together; 0: as the memory limit; -1: unlimited */
    int64_t swappiness_set; /* 1 + mem_swappiness (0 to 100); 0: not given */
    int64_t reserved_bytes; /* soft limit of memory */
    char *cpuset;           /* "0-3,7" */
    int64_t cpu_shares;
    struct blkio_spec blkio;
    int64_t oom_score_adj;
    bool oom_kill_disable;
    struct logging_spec logging;
    char *runtime;         /* "": the node's; "runc", "crun", or one of the node's by name */
    int64_t storage_bytes; /* of the writable layer; 0: no limit */
    struct pair *annotations;
    size_t annotations_n;
    bool network_host; /* the node's network instead of networks of the stack */
    struct device_request *device_requests FIELD(.since = 10);
    size_t device_requests_n;
    char **unset_env FIELD(.since = 10); /* names of the image's variables that it does not get */
    size_t unset_env_n;
} RECORD_AS(container_options, "options");

enum {
    OPTIONS_CAPABILITIES_MAX = 64, /* elements of these lists */
    OPTIONS_GROUPS_MAX = 64,
    OPTIONS_HOSTS_MAX = 256,
    OPTIONS_NAMESERVERS_MAX = 3, /* as many as a resolver asks */
    OPTIONS_SEARCH_MAX = 32,
    OPTIONS_RESOLVER_MAX = 16,
    OPTIONS_TMPFS_MAX = 64,
    OPTIONS_TMPFS_OPTIONS_MAX = 32,
    OPTIONS_DEVICES_MAX = 256,
    OPTIONS_SYSCTLS_MAX = 128,
    OPTIONS_ULIMITS_MAX = 32,
    OPTIONS_IO_MAX = 64,
    OPTIONS_ANNOTATIONS_MAX = 256,
    OPTIONS_ANNOTATION_BYTES_MAX = 16 * 1024, /* of a value */
    OPTIONS_SECCOMP_BYTES_MAX = 256 * 1024,
    OPTIONS_CPU_SHARES_MIN = 2, /* cgroup-v1's range, which Compose means */
    OPTIONS_CPU_SHARES_MAX = 262144,
    OPTIONS_IO_WEIGHT_MIN = 10,
    OPTIONS_IO_WEIGHT_MAX = 1000,
    OPTIONS_OOM_SCORE_MAX = 1000,
    OPTIONS_LOG_BYTES_MIN = 4096, /* of one log file */
    OPTIONS_LOG_FILES_MAX = 64,
    OPTIONS_SHM_BYTES_MIN = 4096,
};

/* Check the options of a container with @hostname (or none) and a limit of @memory_bytes (0: none)
 * for syntax, bounds and conflicts. The store also calls this when it applies a change, so the
 * result may change only with a new feature level (option_syntax.h). ERR_INVALID names the Compose
 * key: "cap_add: \"FLY\" is not a capability of Linux, …". */
int container_options_check(const struct container_options *options, const char *hostname,
                            int64_t memory_bytes, struct err *err);

/* True when the container has a user namespace: its IDs map to different ones on the host. */
bool options_have_userns(const struct container_options *options);

/* The devices that have a limit or weight of @kind, and how many. Borrowed. */
const struct io_spec *blkio_list(const struct blkio_spec *blkio, enum io_kind kind, size_t *ret_n);

/* The value of the logging option @key, or 0 if it is missing or not a number. */
int64_t logging_number(const struct logging_spec *logging, const char *key);

#endif
