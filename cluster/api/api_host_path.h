/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_host_path - requests and replies about the host paths that services mount
 * (store/storage/host_path.h).
 *
 * The homes of a path are the nodes on which services may have written to it.
 *
 * The methods, as request -> reply:
 *
 *     path.list   empty -> path_list_reply
 *     path.home   path_home_request -> empty
 *     path.check  path_check_request -> path_check_reply
 */
#ifndef WHERRY_CLUSTER_API_API_HOST_PATH_H
#define WHERRY_CLUSTER_API_API_HOST_PATH_H

#include "store/storage/host_path.h"

struct path_node_info {
    char *node;
    enum path_state state; /* what @node has at the path */
} RECORD(path_node_info);

struct path_info {
    char *path;
    char **homes; /* node names; empty if the path is shared */
    size_t homes_n;
    bool held_data; /* the path has held data on one of its homes */
    bool shared;    /* the nodes see the same files, as on a network file system */
    struct path_node_info *nodes;
    size_t nodes_n;
    char **services; /* the services that mount the path */
    size_t services_n;
} RECORD(path_info);

/* The reply of path.list. The method fails with ERR_UNSUPPORTED until all nodes report their paths.
 */
struct path_list_reply {
    struct path_info *paths;
    size_t paths_n;
} RECORD(path_list_reply);

/* path.home: make @node the only home of @path and of the paths inside it. If @node is "", the
 * paths are left without a home. The method fails with ERR_CONFLICT while a task mounts one of the
 * paths on another node that is up. */
struct path_home_request {
    char *path;
    char *node;
} RECORD(path_home_request);

/* path.check: ask the called node what it currently has at these paths. */
struct path_check_request {
    char **paths;
    size_t paths_n;
} RECORD(path_check_request);

struct path_check_reply {
    struct path_observation *observations;
    size_t observations_n;
} RECORD(path_check_reply);

#endif
