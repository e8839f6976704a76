/* SPDX-License-Identifier: Apache-2.0 */
/* network_container - look up "network_mode: container:NAME" in other stacks. Loop thread. */
#ifndef WHERRY_NODE_API_DEPLOY_NETWORK_CONTAINER_H
#define WHERRY_NODE_API_DEPLOY_NETWORK_CONTAINER_H

struct caller;
struct deploy_request;
struct err;
struct store;

/* Replace each SPEC_ANY_STACK in @request by the stack and service of the container that has this
 * name, among those that @caller sees. ERR_NOTFOUND; ERR_INVALID if its network cannot be shared.
 */
int network_container_resolve(struct store *store, const struct caller *caller,
                              struct deploy_request *request, struct err *err);

#endif
