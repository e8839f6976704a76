/* SPDX-License-Identifier: Apache-2.0 */
/*
 * removed_networks - networks that were removed while stopped containers were in them.
 *
 * Docker allows that, and such a container starts only once the network exists again. Here the
 * container is disconnected, and remembers its endpoint in solo.given until its next start
 * (docker_run_reconnect.h). Each function does one step and then calls the handler of q->route
 * again, until nothing is left to do. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_REMOVED_NETWORKS_H
#define WHERRY_NODE_FRONTEND_DOCKER_CONTAINER_REMOVED_NETWORKS_H

#include "node/api/container/docker_run_reconnect.h"
#include "node/frontend/docker/common/request.h"

/* Disconnect the stopped containers from network @name, unless something else uses it too. True: @q
 * was refused, or its handler will be called again. */
bool docker_network_vacate(struct docker_request *q, const char *name);

/* If @name is a removed network of q->container, forget it and call @cb. False: it is not. */
bool docker_network_forget(struct docker_request *q, const char *name, docker_reply_cb cb);

#endif
