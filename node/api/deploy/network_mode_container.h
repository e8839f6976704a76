/* SPDX-License-Identifier: Apache-2.0 */
/* network_mode_container - look up "network_mode: container:NAME" in other stacks. Loop thread. */
#ifndef WHERRY_NODE_API_DEPLOY_NETWORK_MODE_CONTAINER_H
#define WHERRY_NODE_API_DEPLOY_NETWORK_MODE_CONTAINER_H

struct caller;
struct deploy_request;
struct err;
struct store;

/* Resolve each "container:NAME" in @request that has not been looked up yet (and so is marked with
 * SPEC_ANY_STACK): find the container NAME in the other stacks that @caller may see, and write its
 * stack and service into the spec. Fails with ERR_NOTFOUND if there is no such container, and with
 * ERR_INVALID if there are several or if the container's network cannot be shared. */
int network_container_resolve(struct store *store, const struct caller *caller,
                              struct deploy_request *request, struct err *err);

#endif
