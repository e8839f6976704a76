/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_volumes - the cluster's named volumes in Docker's form. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_SWARM_DOCKER_VOLUMES_H
#define WHERRY_NODE_FRONTEND_DOCKER_SWARM_DOCKER_VOLUMES_H

#include "node/frontend/docker/common/docker_request.h"

/* Return the volumes that the client of @q may see and that pass q->filters, as a JSON array that
 * the caller owns. Each volume's Status.Node is the node that stores its data. */
json_t *docker_volumes(struct docker_request *q);

#endif
