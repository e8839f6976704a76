/* SPDX-License-Identifier: Apache-2.0 */
/*
 * routes - lists the route tables of the Engine API. Each docker_NAME_routes is defined in the file
 * that has its handlers.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_COMMON_ROUTES_H
#define WHERRY_NODE_FRONTEND_DOCKER_COMMON_ROUTES_H

#include "node/frontend/docker/common/docker_request.h"

/* clang-format off */
#define DOCKER_TABLES(X) \
    X(version) \
    /* containers */ \
    X(container_list) X(container_inspect) X(container_create) \
    X(container_life) X(container_change) X(container_wait) \
    /* what streams, and images */ \
    X(logs) X(attach) X(exec) X(files) X(stats) X(events) \
    X(images) X(image_names) X(image_archives) X(registries) X(commit) X(build) \
    /* the cluster */ \
    X(networks) X(network_change) X(volumes) X(info) X(disk_usage) \
    X(services) X(service_change) X(tasks) X(nodes) X(contents) \
    /* last: unsupported routes */ \
    X(missing)
/* clang-format on */

#define X(name) extern const struct docker_route docker_##name##_routes[];
DOCKER_TABLES(X)
#undef X

#endif
