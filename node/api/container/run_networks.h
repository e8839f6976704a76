/* SPDX-License-Identifier: Apache-2.0 */
/*
 * run_networks - before a container starts, connect it to the networks that were
 * removed while it was stopped (node/frontend/docker/container/removed_network.h). Loop
 * thread.
 */
#ifndef WHERRY_NODE_API_CONTAINER_RUN_NETWORKS_H
#define WHERRY_NODE_API_CONTAINER_RUN_NETWORKS_H

struct api_call;
struct change_solo_act;
struct service;

/* The key in the JSON of spec.solo.given that lists the container's removed networks. */
#define REMOVED_NETWORKS "WherryRemovedNetworks"

/* If @change starts or restarts the container @service, and the container was in a network that has
 * been removed, take over @c, propose the next step of reconnecting it, and return true. Otherwise
 * do nothing and return false. Once the step is applied, docker_run_act() is called again with
 * @change. If the step fails, @c fails too, with ERR_NOTFOUND if the network has not been created
 * again. */
bool run_networks_reconnect(struct api_call *c, const struct change_solo_act *change,
                            const struct service *service);

#endif
