/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_docker_access - the records that set up access to a node for Docker's tools. Included by
 * api.h.
 *
 * The methods, as request -> reply:
 *
 *     docker.link     docker_link_request -> empty
 *     docker.inspect  empty -> docker_access
 */
#ifndef WHERRY_CLUSTER_API_API_DOCKER_ACCESS_H
#define WHERRY_CLUSTER_API_API_DOCKER_ACCESS_H

#include "base/record/record.h"

struct docker_link_request {
    /* The path of a link to the Docker API socket. The daemon creates the link again at each start.
     * "" means no link. */
    char *path;
} RECORD(docker_link_request);

struct docker_access {
    char *address; /* the Docker API's TLS address, such as "10.0.0.1:2376"; "": none */
    char *ca;      /* the cluster's CA certificate, in PEM */
} RECORD(docker_access);

#endif
