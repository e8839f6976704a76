/* SPDX-License-Identifier: Apache-2.0 */
/*
 * declared_network - a stack joins a network that it declares with "name:" if another stack has
 * declared it first, as in Docker Compose.
 *
 * The request then treats it as external, so the usual rules say who may join. The declaration
 * stays, and is refused, if the network is less isolated than it says, or if either stack is a
 * tenant's or a preview: those share a network only when a file says "external". Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_DECLARED_NETWORK_H
#define WHERRY_NODE_API_DEPLOY_DECLARED_NETWORK_H

struct deploy_reply;
struct deploy_request;
struct store;

/* Remove the declarations of such networks from @request, with a warning in @reply for each. */
void declared_network_join(struct store *store, struct deploy_request *request,
                           struct deploy_reply *reply);

#endif
