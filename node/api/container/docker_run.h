/* SPDX-License-Identifier: Apache-2.0 */
/*
 * docker_run - the API calls for standalone containers, which `docker run` creates in the
 * cluster (store/spec/docker_run.h). Identifiers call such a container "solo". Loop thread.
 */
#ifndef WHERRY_NODE_API_CONTAINER_DOCKER_RUN_H
#define WHERRY_NODE_API_CONTAINER_DOCKER_RUN_H

#include "node/api/api.h"

/* Propose @change (an action on a container, such as start or stop), which is borrowed, and answer
 * @c when the container's node has carried it out. */
void docker_run_act(struct api_call *c, const struct change_solo_act *change);

/* Complete the @spec of a new container: set its id, name and host name, and pin it to a node if
 * the scheduler must not choose freely. Fails with ERR_EXISTS if this node already has a container
 * with the same name, and with ERR_INVALID if the label SOLO_NODE_LABEL names an unknown node. */
int docker_run_prepare(struct daemon *d, struct spec *spec, struct err *err);

/* Handle the API method container.create: create a standalone container from @r, and answer @c. */
void docker_run_create(struct api_call *c, const struct container_create_request *r);

/* Fill *@ret from Docker's policy @name: "no" (also NULL or ""), "on-failure", "always" or
 * "unless-stopped". @retries counts only for "on-failure". Any other name fails with
 * ERR_INVALID. */
int docker_run_restart_policy(const char *name, int64_t retries, struct restart_policy *ret,
                              struct err *err);

#endif
