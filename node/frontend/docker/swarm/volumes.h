/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volumes - the cluster's named volumes in Docker's form. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_SWARM_VOLUMES_H
#define WHERRY_NODE_FRONTEND_DOCKER_SWARM_VOLUMES_H

#include "node/frontend/docker/common/request.h"

/* Those that the caller sees and that pass q->filters, as a new array. Status.Node is the home. */
json_t *docker_volumes(struct docker_request *q);

#endif
