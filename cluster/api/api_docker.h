/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_docker - the records that set up access to a node for Docker's tools. Included by api.h.
 *
 * The methods, as request -> reply:
 *
 *     docker.link     docker_link_request -> empty
 *     docker.inspect  empty -> docker_access
 */
#ifndef WHERRY_CLUSTER_API_API_DOCKER_H
#define WHERRY_CLUSTER_API_API_DOCKER_H

#include "base/record/record.h"

struct docker_link_request {
    char *path; /* of a link to the socket, made again at each start; "": none */
} RECORD(docker_link_request);

struct docker_access {
    char *address; /* of the TLS port, "10.0.0.1:2376"; "": there is none */
    char *ca;      /* PEM */
} RECORD(docker_access);

#endif
