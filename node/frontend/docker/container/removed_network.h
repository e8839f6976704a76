/* SPDX-License-Identifier: Apache-2.0 */
/*
 * removed_network - handles the removal of a network that stopped containers are
 * connected to.
 *
 * Docker allows that, and such a container starts only once the network exists again. Here the
 * container is disconnected, and remembers its settings for that network in spec.solo.given until
 * its next start (run_networks.h). removed_network_vacate() disconnects one container
 * and then calls the handler of q->route again, until nothing is left to do. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_REMOVED_NETWORK_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_REMOVED_NETWORK_H

#include "node/api/container/run_networks.h"
#include "node/frontend/docker/common/docker_request.h"

/* Prepare the removal of network @name by disconnecting its stopped containers, unless something
 * else uses the network too. If this returns true, the handler must return: @q has been refused, or
 * the handler will be called again. */
bool removed_network_vacate(struct docker_request *q, const char *name);

/* If q->container remembers the removed network @name, start deleting that entry and return true;
 * @cb gets the result. Otherwise do nothing and return false. */
bool removed_network_forget(struct docker_request *q, const char *name, docker_reply_cb cb);

#endif
