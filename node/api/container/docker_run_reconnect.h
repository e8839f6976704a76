/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_run_reconnect - before a container starts, connect it to the networks that were removed
 * while it was stopped (node/frontend/docker/container/removed_networks.h). Loop thread.
 */
#ifndef WHERRY_NODE_API_CONTAINER_DOCKER_RUN_RECONNECT_H
#define WHERRY_NODE_API_CONTAINER_DOCKER_RUN_RECONNECT_H

#include <stdbool.h>

struct api_call;
struct change_solo_act;
struct service;

#define REMOVED_NETWORKS "WherryRemovedNetworks" /* the key in solo.given */

/* Return false, and do nothing, unless @change starts or restarts @service and that was in a
 * removed network. Otherwise take over @c, submit one change toward reconnecting it, and return
 * true. Once that is applied, docker_run_act() is called again with @change, or @c fails: with
 * ERR_NOTFOUND if the network is still gone. */
bool docker_run_reconnect(struct api_call *c, const struct change_solo_act *change,
                          const struct service *service);

#endif
