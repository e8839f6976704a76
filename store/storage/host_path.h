/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_path - track the absolute paths and devices that services mount from their nodes.
 *
 * Every node reports what it has at each such path (node/task/storage/watch_paths.h), and the
 * scheduler uses these reports to place tasks (scheduler/placement/affinity.h). The node where a
 * service may have written to a path is its home for that path:
 *
 *     no home ──a task is placed──► home ──the node reports data──► home that held data
 *        ▲                           │                                  │
 *        ├──the node reports it empty, and no task there writes to it   │
 *        └───────────────────────────────────────── 'wherry volume abandon' ───┘
 *
 * A home ties the service to its node from the start, since a node may fail before it has reported
 * what a task wrote.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_STORAGE_HOST_PATH_H
#define WHERRY_STORE_STORAGE_HOST_PATH_H

#include "store/model.h"

enum {
    HOST_PATH_LEVEL = 10, /* the feature level from which nodes report paths */
    /* The feature level from which a home can tell its node from a later node of the same name. */
    HOME_IDENTITY_LEVEL = 11,
    PATH_IDENTITY_NETWORK = 1, /* the path_status.identity of any path on a network file system */
    PATH_REPORT_MAX = 128,     /* observations in one report */
};

enum path_state {
    PATH_UNKNOWN, /* nothing is known; in a report: no service mounts the path any more */
    PATH_MISSING,
    PATH_EMPTY,        /* a directory without entries, or a file without bytes */
    PATH_DATA,         /* any other directory or file */
    PATH_SPECIAL,      /* a device, socket or FIFO */
    PATH_UNRESPONSIVE, /* the check of the path hung or failed */
} WORDS(path_state);

/* What one node has at a path. */
struct path_status {
    int64_t node_id;
    enum path_state state;
    int64_t identity; /* equal on nodes that see the same files; 0: not known */
} RECORD(path_status);

/* A home of a path. It outlasts a restore of the cluster and the removal of its node. A later node
 * of the same name takes over the home once that node is seen to have the data. */
struct path_home {
    /* The service that the home belongs to, such as "app.web", which may have been removed since.
     * It is "" if a user set the home before any service ran. */
    char *service;
    char *node;
    bool held_data; /* the node has reported data at the path, or a user chose this home */
    char *digest;   /* for a project file (written_file.h): the version that was changed */
    /* When the node joined, which tells it from other nodes of the same name. 0 means not known. */
    int64_t node_joined_ms FIELD(.since = 11);
} RECORD(path_home);

/* What is known about one path. The row exists while the path has a status or a home. */
struct host_path {
    int64_t id;
    char *path; /* as host_path_clean() or written_file_name() returns it */
    struct path_status *statuses;
    size_t statuses_n;
    struct path_home *homes; /* the oldest first */
    size_t homes_n;
    int64_t created_index;
    int64_t modified_index;
} RECORD(host_path);

struct path_observation {
    char *path;
    enum path_state state;
    int64_t identity;
    bool in_use; /* when the check began, a task on the node could write to it */
} RECORD(path_observation);

/* A node reports what it has at these paths. If one of its tasks writes to such a path and has no
 * home there, because an older release placed the task, the node becomes the home. */
struct change_path_report {
    int64_t node_id;
    struct path_observation *observations;
    size_t observations_n;
} RECORD(change_path_report);

/* Make @node the only home of @path and of the paths inside it. If @node is "", remove their homes.
 * Fails with ERR_CONFLICT while a task mounts one of the paths on another node that is up. The
 * homes of a project file can only be removed. */
struct change_path_home {
    char *path;
    char *node;
} RECORD(change_path_home);

enum path_kind {
    PATH_KIND_DATA,    /* it may hold data that must be kept */
    PATH_KIND_RUNTIME, /* below /run: services may share it, but nothing in it lasts */
    PATH_KIND_SYSTEM,  /* every node has its own: /etc/localtime, devices */
};

/* A path that a spec needs on its node. */
struct path_use {
    char *path; /* normalized by host_path_clean() */
    enum path_kind kind;
    bool writable;
    bool create; /* the path is created if it is missing */
};

struct path_uses {
    struct path_use *list;
    size_t n;
};

/* Return @path without repeated or trailing slashes and without "." components, as a new string.
 * This header calls such a path "clean". */
char *host_path_clean(const char *path);

/* Return the kind of the clean @path, judging only by its name. */
enum path_kind host_path_kind(const char *path);

/* True when two clean paths are equal, or one lies inside the other. */
bool host_paths_overlap(const char *a, const char *b);

/* Return the host paths of the bind mounts and devices of @spec, each path once. Docker's socket is
 * left out, because every node provides it. The list is empty for a standalone container, because
 * that is pinned to its node anyway. */
struct path_uses path_uses_of(const struct spec *spec);

/* Free the list and zero it. */
void path_uses_release(struct path_uses *uses);
#define cleanup_path_uses __attribute__((cleanup(path_uses_release)))

/* Return the entry of @uses for the clean @path, or NULL. */
const struct path_use *path_uses_find(const struct path_uses *uses, const char *path);

/* Return true if tasks of @spec get homes and are placed together with services that share their
 * data. Returns false for a global service, a standalone container, and a service with no_affinity.
 */
bool spec_has_affinity(const struct spec *spec);

/* Return true if data written through @use would be lost when @node reboots. Wherry's OS image
 * keeps /etc and /tmp only in memory. */
bool path_use_is_in_memory(const struct path_use *use, const struct node *node);

/* True when a task of @spec makes its node a home of the path of @use. */
bool path_use_gives_home(const struct spec *spec, const struct path_use *use);

/* Return what the node @node_id has reported for the path of @row. The state is PATH_UNKNOWN if the
 * node has reported nothing, or if @row is NULL. */
struct path_status host_path_status(const struct host_path *row, int64_t node_id);

/* True if a node has a device, socket or FIFO at the path of @row, which may be NULL. */
bool host_path_is_special(const struct host_path *row);

/* True if @home is on @node, and not merely on a node of that name. */
bool path_home_is_on(const struct path_home *home, const struct node *node);

/* True if @home was given to @service. */
bool path_home_belongs_to(const struct path_home *home, const struct service *service);

/* If several nodes see the same files at the path of @row, as on a network file system, return the
 * identity of those files. Otherwise return 0. A node is ignored if it lacks the path, or if it has
 * an empty mount point while other nodes have data. */
int64_t host_path_shared_identity(const struct host_path *row);

/* True when reporting @seen for the node with @node_id and @node_name would change @row, which may
 * be NULL. */
bool host_path_is_outdated(const struct host_path *row, int64_t node_id, const char *node_name,
                           const struct path_observation *seen);

#endif
