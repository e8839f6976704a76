/* SPDX-License-Identifier: Apache-2.0 */
/*
 * host_path - track the absolute paths and devices that services mount from their nodes.
 *
 * Every node reports what it has at each such path (node/task/storage/watch_paths.h), and the
 * scheduler places by that (scheduler/placement/affinity.h). The node where a service may have
 * written to a path is its home for that path:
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
    HOST_PATH_LEVEL = 10,      /* the feature level from which nodes report paths */
    HOME_IDENTITY_LEVEL = 11,  /* that from which a home tells a node from its namesake */
    PATH_IDENTITY_NETWORK = 1, /* the identity of whatever is on a network file system */
    PATH_REPORT_MAX = 128,     /* observations in one report */
};

enum path_state {
    PATH_UNKNOWN, /* in a report: no service mounts it any more */
    PATH_MISSING,
    PATH_EMPTY,   /* a directory without entries, or a file without bytes */
    PATH_DATA,    /* any other directory or file */
    PATH_SPECIAL, /* a device, socket or FIFO */
    PATH_UNRESPONSIVE,
} WORDS(path_state);

/* What one node has at a path. */
struct path_status {
    int64_t node_id;
    enum path_state state;
    int64_t identity; /* equal on nodes that see the same files; 0: not known */
} RECORD(path_status);

/* A home outlasts a restore and the removal of its node. A later node of that name takes it over
 * once it is seen to have the data. */
struct path_home {
    char *service; /* "app.web"; it may have been removed since. "": set by a user before any ran */
    char *node;
    bool held_data; /* or a user chose it */
    char *digest;   /* of a project file (changed_project_file.h): the version that was changed */
    int64_t node_joined_ms FIELD(.since = 11); /* with the name, the identity; 0: not known */
} RECORD(path_home);

/* A row exists while it has a status or a home. */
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

/* A node reports what it has. Its tasks that write to one of these paths get their home there if
 * they have none: they were placed by an older release. */
struct change_path_report {
    int64_t node_id;
    struct path_observation *observations;
    size_t observations_n;
} RECORD(change_path_report);

/* Make @node the only home of @path and of the paths inside it; with "", they have none. Refused
 * (ERR_CONFLICT) while a task mounts one of them on another node that is up. The homes of a project
 * file can only be removed. */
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
    char *path; /* clean */
    enum path_kind kind;
    bool writable;
    bool create; /* it is created where it is missing */
};

struct path_uses {
    struct path_use *list;
    size_t n;
};

/* @path without repeated or trailing slashes and "." components, as a new string. */
char *host_path_clean(const char *path);

/* The kind of the clean @path, by its name. */
enum path_kind host_path_kind(const char *path);

/* True when two clean paths are equal, or one lies inside the other. */
bool host_paths_overlap(const char *a, const char *b);

/* The bind mounts and devices of @spec, each path once. Left out are Docker's socket, which every
 * node provides, and all of a standalone container, which is pinned to its node. */
struct path_uses path_uses_of(const struct spec *spec);

/* Free the list and zero it. */
void path_uses_release(struct path_uses *uses);
#define cleanup_path_uses __attribute__((cleanup(path_uses_release)))

/* The entry for the clean @path, or NULL. */
const struct path_use *path_uses_find(const struct path_uses *uses, const char *path);

/* False when tasks of @spec have no homes and are kept with no others: a global service, a
 * standalone container, or one that opted out. */
bool spec_has_affinity(const struct spec *spec);

/* True when @use can write data that @node keeps only in memory because it runs the OS image. */
bool path_use_is_in_memory(const struct path_use *use, const struct node *node);

/* True when a task of @spec makes its node a home of the path of @use. */
bool path_use_gives_home(const struct spec *spec, const struct path_use *use);

/* What node @node_id has reported: PATH_UNKNOWN if nothing, or if @row is NULL. */
struct path_status host_path_status(const struct host_path *row, int64_t node_id);

/* True if a node has a device, socket or FIFO at the path of @row, which may be NULL. */
bool host_path_is_special(const struct host_path *row);

/* True if @home is on @node, and not merely on a node of that name. */
bool path_home_is_on(const struct path_home *home, const struct node *node);

/* True if @home was given to @service. */
bool path_home_belongs_to(const struct path_home *home, const struct service *service);

/* The identity of the files if the nodes share them, as on a network file system; else 0. Nodes
 * that lack the path, or have an empty mount point while others have data, do not count. */
int64_t host_path_shared_identity(const struct host_path *row);

/* True when reporting @seen for the node with @node_id and @node_name would change @row, which may
 * be NULL. */
bool host_path_is_outdated(const struct host_path *row, int64_t node_id, const char *node_name,
                           const struct path_observation *seen);

#endif
